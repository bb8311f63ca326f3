//! The cluster's metadata: an immutable [`MetadataImage`], the records that change it, and their log (KIP-500, KIP-631).
//!
//! Committed records produce a new image, which shares the unchanged parts with the previous one (`builder`).
//! `placement` places replicas, also for `reassign-partitions`.

pub mod bootstrap;
pub(crate) mod builder;
pub mod config_rules;
pub mod configs;
mod delta;
mod error;
pub mod image;
pub(crate) mod log;
pub mod names;
pub mod placement;
pub mod quorum;
pub mod record;
pub(crate) mod snapshot;
pub mod topics;

pub use delta::Delta;
pub use error::RequestError;
pub use image::{MetadataImage, PartitionImage, TopicImage};
pub use record::MetadataRecord;
