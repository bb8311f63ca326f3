//! Copies topics from a cluster or a backup directory to another.
//!
//! A [`Source`] tells what it has in an [`Inventory`], and is read in batches. A shaper turns those into pieces that the
//! target takes, and leaves alone what need not change. [`Job::prepare`] checks all that can be checked without writing,
//! and [`Job::execute`] does the work. [`mirror`] is the same as a service, in the manner of MirrorMaker 2.
#![warn(unused_crate_dependencies)]

mod backup;
mod cluster;
mod error;
mod inventory;
mod job;
mod look_ahead;
mod mask;
pub mod mirror;
mod pump;
#[cfg(feature = "schemas")]
pub mod registry;
mod released;
mod shape;
mod sink;
mod source;

use std::path::Path;

#[doc(hidden)]
pub use error::Error;
pub use inventory::{Inventory, Schema, Topic, With};
#[doc(hidden)]
pub use job::{Ending, Sequel, Summary};
pub use job::{Job, Options, Start, Target};
pub use mask::Mask;
pub use pump::{Count, Watcher};
#[doc(hidden)]
pub use released::{Report, Result};
pub use shape::SchemaIds;
pub use source::{Cluster, Source};

/// Locks a file for as long as the result lives, so that no copy runs twice at a time.
fn lock(path: &Path) -> error::Result<std::fs::File> {
    let file = std::fs::File::create(path).map_err(error::about(path))?;
    kt_formats::files::lock(&file).map_err(|_| Error::Running(path.to_owned()))?;
    Ok(file)
}
