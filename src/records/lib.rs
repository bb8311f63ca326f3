//! Reads, decodes and filters the records of topics.
//!
//! [`Partitions`] finds the partitions to read and looks up their offsets. There are then several ways to read them:
//!
//! - [`Reader`] reads a [`Range`] of offsets or times, or keeps reading new records.
//! - [`last`] finds the newest records of all partitions together.
//! - [`latest`] finds the current value of each key.
//! - [`search`] returns matching records in timestamp order, and can be resumed.
//! - [`scan`] passes on matching records in the order in which they arrive.
//!
//! [`key`] limits a read to one key, and [`committed`] starts it at the offsets of a group.
//!
//! A range ends at the first open transaction of each partition, unless its reader waits with [`open_transactions`].
//!
//! A [`Selection`] decodes each record and applies the user's [`Filter`]s. [`json`] writes a record as JSON, and a
//! [`Sink`] is where a consumer's records go. [`jq`] runs expressions, and [`storage`] keeps the state of kt's services.
//!
//! ```no_run
//! # async fn demo(props: kt_client::props::Properties) -> Result<(), kt_client::ApiError> {
//! use std::ops::ControlFlow;
//! use kt_records::{Event, Partitions, LeaderTimeouts, Range, Reader, Topics};
//! let partitions = Partitions::find(&props, &Topics::Named("orders".into()), None, LeaderTimeouts::default()).await?;
//! let mut reader = Reader::range(partitions, Range::ALL).await?;
//! loop {
//!     match reader.next().await? {
//!         Event::Records(chunk) => drop(chunk.visit(&mut |record| {
//!             println!("{}", record.received.offset);
//!             ControlFlow::Continue(())
//!         })?),
//!         Event::Missing(gap) => eprintln!("{gap}"),
//!         Event::End => return Ok(()),
//!     }
//! }
//! # }
//! ```
//!
//! No record is skipped silently: each offset of a range is visited, is known to hold no visible record, or is reported
//! in a [`Gap`] or an error.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod commit_log;
pub mod committed;
pub mod decode;
pub mod ends;
mod filter;
pub mod jq;
pub mod json;
pub mod key;
pub mod last;
pub mod latest;
pub mod members;
pub mod open_transactions;
mod partitions;
pub mod path;
mod reader;
pub mod scan;
pub mod search;
mod selection;
mod sink;
pub mod storage;
#[cfg(feature = "schemas")]
pub mod subjects;

pub use filter::Reason as Unevaluable;
pub use filter::{FieldNames, Filter, NothingJudged};
pub use kt_client::consumer::{
    Cause, Chunk, Decoded, Gap, OwnedRecord, Pattern, Received, Record, Times, Timestamp, Topics,
};
pub use partitions::{LeaderTimeouts, Partitions};
pub use reader::{Event, Range, Reader, Span};
pub use selection::{Decoder, Selection, SelectionError};
pub use selection::{DecodingWarning, Fit, Spelling};
pub use sink::Delivery;
pub use sink::{Sink, Taken};
