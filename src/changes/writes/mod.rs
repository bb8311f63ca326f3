//! The gate that users' records pass on their way into a topic.
//!
//! A writer says what it is in a [`Writer`], and hands each [`Block`] of records to [`WriteGate::admit`]. That makes all
//! checks in their order, and returns the [`Admission`] from which the writer gets its producer. The checks are private,
//! and `clippy.toml` refuses a producer from anywhere else.
//!
//! Start at `gate`. `topic` has what the gate has read, and each other file has one check.

mod admission;
mod block;
mod creation;
mod erasure;
mod feed;
mod gate;
mod imports;
mod key_homes;
mod key_layout;
mod limits;
mod live_data;
mod name;
mod note;
mod placement;
mod repetition;
mod retention;
mod sample;
mod schema_ids;
mod single;
#[cfg(feature = "schemas")]
mod subjects;
mod topic;

pub use self::admission::Admission;
pub use self::block::{Block, Details, Outline, Places};
pub use self::erasure::{Erasure, Miss};
pub use self::feed::{Feed, Input, InputError, Skimmed, TopicState};
pub use self::gate::{Error, WriteGate, Writer};
pub use self::limits::Limits;
pub use self::live_data::Test;
pub use self::name::may_create_topics;
pub use self::note::Note;
pub(crate) use self::sample::looks_compacted;
pub use self::single::{NewRecord, SendRecord};
