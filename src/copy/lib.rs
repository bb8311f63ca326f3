//! Copies topics from a cluster or a backup to another.
//!
//! A [`Source`] tells what it has in an [`Inventory`], and is read in batches. A shaper turns those into pieces that the
//! target takes, and leaves alone what need not change. [`Job::prepare`] checks all that can be checked without writing,
//! and [`Job::execute`] does the work. [`mirror`] is the same as a service, in the manner of MirrorMaker 2.
//!
//! Every offset of the source is accounted for: copied once, left out by a rule that the user gave, or reported as lost.
//! The target keeps that account, a cluster in a local ledger and a backup in its manifest.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod accounting;
#[doc(hidden)]
pub mod backup;
mod catalog;
mod cluster;
#[doc(hidden)]
pub mod compare;
mod error;
mod hazards;
mod inventory;
#[doc(hidden)]
pub mod meter;
pub mod mirror;
mod options;
mod planning;
#[cfg(feature = "schemas")]
pub mod registry;
mod released;
#[doc(hidden)]
pub mod restore;
mod transfer;

use std::path::Path;

#[doc(hidden)]
pub use accounting::shortfall::Shortfall;
#[doc(hidden)]
pub use catalog::Carrier;
#[doc(hidden)]
pub use cluster::restore_groups;
#[doc(hidden)]
pub use error::Error;
#[doc(hidden)]
pub use hazards::Hazard;
pub use inventory::{Inventory, Schema, Topic, With};
#[doc(hidden)]
pub use options::{NewerKeys, Order, Sequel};
pub use options::{Options, Start};
#[doc(hidden)]
pub use planning::job::Destination;
pub use planning::job::{Job, Target};
#[doc(hidden)]
pub use released::{Report, Result};
pub use transfer::mask::Mask;
pub use transfer::read_loop::{Count, Watcher};
#[doc(hidden)]
pub use transfer::read_loop::{Ending, Summary};
pub use transfer::shape::SchemaIds;
pub use transfer::source::{Cluster, Source};

/// Where schema registries keep their state.
#[doc(hidden)]
pub const SCHEMAS_TOPIC: &str = kt_formats::topic_name::SCHEMAS;

/// Locks a file for as long as the result lives, so that no copy runs twice at a time.
fn lock(path: &Path) -> error::Result<std::fs::File> {
    let file = std::fs::File::create(path).map_err(error::about(path))?;
    kt_formats::files::lock(&file).map_err(|_| Error::Running(path.to_owned()))?;
    Ok(file)
}
