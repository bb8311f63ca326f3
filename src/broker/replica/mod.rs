//! The partitions on this broker: their logs, waiting requests and fetch sessions (Kafka: `ReplicaManager`,
//! `Partition`).
//!
//! Each partition's log has its own lock, which is never held across an await. The locks of a partition are taken in
//! the order `leadership`, `log`, `progress`.
//!
//! A leader tracks its followers' offsets and moves the high watermark (`progress`), and asks the controller to change
//! the ISR (`isr`). A follower copies from its leader in `fetcher`, and keeps idle partitions
//! out of the way of busy ones with `lanes`.
//!
//! A replica belongs to the log directory that contains its files. To move one, `mover` copies it into a `-future` log
//! and swaps the two under the log's lock. Closed segments are opened on demand, and partitions close their files if
//! the process runs out of descriptors (`open_files`).

pub(crate) mod checkpoints;
pub(crate) mod cleaner;
pub mod dir_health;
pub mod fetch;
pub mod fetch_session;
pub(crate) mod fetcher;
pub(crate) mod isr;
mod lanes;
pub mod manager;
pub(crate) mod mover;
mod open_files;
pub mod partition;
mod placement;
pub mod preferred;
mod progress;
pub mod replication;
pub mod throttle;
pub(crate) mod tiering;
pub(crate) mod truncation;
mod txn;
pub mod waiters;

pub use manager::ReplicaManager;
pub use partition::Partition;
pub use txn::{TxnMarker, TxnProducer};
pub use waiters::Waiter;
