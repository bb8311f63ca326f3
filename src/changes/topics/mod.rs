//! Describes, creates, alters, purges and deletes topics.

mod alter;
pub mod changes;
mod create;
pub(crate) mod creation;
mod delete;
pub mod description;
pub mod details;
mod existing;
mod filter;
pub(crate) mod internal;
mod patterns;
mod purge;
mod selection;

pub use self::alter::{AlterTopics, AlteredTopics, Growth, TopicChanges};
pub use self::create::{Assignment, CreateTopics, Existing};
pub use self::delete::{DeleteTopics, TopicDeletion};
pub use self::filter::TopicFilter;
pub(crate) use self::patterns::PATTERN_CHARACTERS;
pub use self::patterns::{Usage, expand_patterns, is_pattern, without_missing};
pub use self::purge::PurgeTopics;
pub use self::selection::{Selection, Term, Topics};
