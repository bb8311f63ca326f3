//! Copies topics between Kafka clusters and backups.
//!
//! Every offset of the source is accounted for: it is copied once, skipped by one of the user's rules, or reported as
//! lost. That account lets an interrupted copy resume. For a target cluster it is kept in a local file, the ledger, and
//! for a backup in its manifest.
//!
//! A copy has three steps:
//!
//! 1. A [`Source`] describes its topics in an [`Inventory`].
//! 2. [`Job::prepare`] plans the copy, and checks all that can be checked without writing. See the folders `planning`
//!    and `hazards`.
//! 3. [`Job::execute`] moves the batches, and rebuilds only those that have to change. See the folder `transfer`.
//!
//! The folders `cluster` and `backup` implement the two kinds of source and target, and `accounting` has the account.
//! [`mirror`] copies continuously as a service, in the manner of MirrorMaker 2.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod accounting;
pub mod backup;
mod catalog;
mod cluster;
pub mod compare;
mod error;
mod hazards;
mod inventory;
mod made_with;
pub mod meter;
pub mod mirror;
mod options;
mod planning;
#[cfg(feature = "schemas")]
pub mod registry;
pub mod restore;
mod transfer;

use std::path::Path;

pub use accounting::shortfall::Shortfall;
pub use catalog::SchemaTranslator;
pub use cluster::restore_groups;
pub use error::Error;
pub use inventory::{Inventory, Schema, Snapshot, Topic, With};
pub use kt_common::progress::Watcher;
pub use options::{Handover, NewerKeys, Options, Start};
pub use planning::job::{Job, Target};
pub use planning::look_ahead::DryRun;
pub use transfer::mask::Mask;
pub use transfer::read_loop::{Count, Ending, Summary};
pub use transfer::source::{Cluster, Source};

/// Where schema registries keep their state.
pub const SCHEMAS_TOPIC: &str = kt_formats::topic_name::SCHEMAS;

/// Locks a file until the result is dropped. Fails at once if another run holds the lock.
fn lock(path: &Path) -> error::Result<std::fs::File> {
    let file = std::fs::File::create(path).map_err(error::about(path))?;
    kt_formats::files::lock(&file).map_err(|_| Error::Running(path.to_owned()))?;
    Ok(file)
}
