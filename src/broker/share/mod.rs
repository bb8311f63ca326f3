//! Delivery of records to share groups (KIP-932): which members get which records of a partition, and what happens to
//! them.
//!
//! - [`manager`]: the entry point for the APIs: one share partition per partition that a group consumes, sessions, lock
//!   timeouts
//! - [`fetch`]: reads for a share group and waits until there are records to deliver
//! - [`partition`]: the records in flight of one share partition, as a state machine
//! - [`session`]: the partitions that a member fetches from
//! - [`coordinator`]: the state that survives a restart, in `__share_group_state`
//! - [`persister`]: requests to the coordinators, on whichever broker they are
//! - `dead_letters`: the topic for records that a group has given up on
//! - `latest_offsets`: the ends of partitions, wherever their leaders are
//!
//! Membership and assignments belong to the group coordinator, `group::share`.

pub mod coordinator;
mod dead_letters;
mod entry;
pub mod fetch;
mod latest_offsets;
pub mod manager;
pub mod partition;
pub mod persister;
mod runs;
pub mod session;
mod settings;

pub use latest_offsets::latest_offsets;
pub use manager::SharePartitionManager;
pub use settings::GroupSettings;
