//! kt's one consumer. A [`Consumer`] reads the partitions that it is assigned, or those that its group gives it, and
//! tells what happens to their topics meanwhile.
//!
//! ```no_run
//! # async fn demo(props: kt_client::props::Properties) -> Result<(), kt_client::ApiError> {
//! use std::ops::ControlFlow;
//! use kt_client::consumer::{Assignment, Event, Consumer, Scope, Settings, Start};
//! let start = Assignment::new(kt_formats::TopicPartition::new("orders", 0), Start::Earliest);
//! let mut consumer = Consumer::assigned(Settings::new(&props), vec![start], Scope::Topics, &[])?;
//! loop {
//!     match consumer.next().await? {
//!         Event::Records(chunk) => drop(chunk.visit(&mut |record| {
//!             println!("{}", record.received.offset);
//!             ControlFlow::Continue(())
//!         })?),
//!         Event::NewPartition(change) | Event::NewTopic(change) => eprintln!("{change}"),
//!         Event::Recreated(change) | Event::Deleted(change) => eprintln!("{change}"),
//!         Event::Gap(gap) => eprintln!("{gap}"),
//!         Event::Assigned(_) => {}
//!         Event::End => return Ok(()),
//!     }
//! }
//! # }
//! ```
//!
//! Nothing is skipped in silence: each offset is part of a [`Chunk`], of a [`Gap`], or of an error.
//!
//! - `background` is the consumer's thread. It runs [`fetch`], and looks at the topics from time to time.
//! - `catalog` compares what either sees with what was known, and tells the lives of a topic apart.
//! - `ledger` has the positions, each of which belongs to one such life, and turns all news into events.
//! - `group` adds librdkafka's group membership.

pub(crate) mod background;
pub(crate) mod catalog;
mod chunk;
mod event;
pub mod fetch;
mod gap;
#[cfg(feature = "librdkafka")]
mod group;
mod ledger;
mod polling;
mod record;
mod settings;
mod topics;
#[cfg(feature = "librdkafka")]
mod workers;

pub use catalog::KnownTopic;
pub use chunk::{Chunk, Times};
pub use event::{Assignment, Event, TopicChange};
pub use fetch::Start;
#[doc(hidden)]
pub use fetch::is_corrupt;
pub use gap::{Cause, Gap};
#[cfg(feature = "librdkafka")]
pub use group::{GroupSettings, Turn, Unprocessed};
pub use polling::Consumer;
pub use record::{Decoded, OwnedRecord, Received, Record, Timestamp};
pub use settings::{Policy, Scope, Settings};
pub use topics::{Pattern, Topics};
#[cfg(feature = "librdkafka")]
pub use workers::WorkGroup;

/// The name that releases had for [`Consumer`].
#[doc(hidden)]
pub use polling::Consumer as Follower;
