//! Reads records: a [`Range`] of partitions, offsets and times, the [`last`] ones, or those that a [`Subscription`] gets
//! from its group. A [`Selection`] decodes and filters them.
//!
//! ```no_run
//! # async fn demo(props: kt_client::props::Properties) -> Result<(), kt_client::ApiError> {
//! use std::ops::ControlFlow;
//! use kt_ops::records::{Event, Partitions, Patience, Range, Reader, Topics};
//! let partitions = Partitions::find(&props, &Topics::Named("orders".into()), None, Patience::default()).await?;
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
//! Nothing is skipped in silence: each offset of a range is visited, is known to hold no visible record, or is part of a
//! [`Gap`] or an error.

mod chunk;
mod filter;
mod gap;
pub mod json;
pub mod last;
mod ledger;
mod partitions;
mod reader;
mod record;
pub mod scan;
pub mod search;
mod selection;
mod subscription;
mod topics;

pub use chunk::{Chunk, Times};
pub use filter::Filter;
pub use gap::{Cause, Gap};
pub use partitions::{Partitions, Patience};
pub use reader::{Event, Range, Reader, Span};
pub use record::{Decoded, OwnedRecord, Received, Record, Timestamp};
pub use selection::{Decoder, Selection, SelectionError};
pub use subscription::{Sink, Subscription, Taken};
pub use topics::{Pattern, Topics};
