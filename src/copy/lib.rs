//! Copies topics from a cluster or a backup directory to another.
//!
//! A [`Source`] tells what it has in an [`Inventory`], and is read in batches. A shaper turns those into pieces that the
//! target takes, and leaves alone what need not change. [`Job::plan`] checks all that can be checked without writing,
//! and [`Job::run`] does the work. [`mirror`] is the same as a service, in the manner of MirrorMaker 2.
#![warn(unused_crate_dependencies)]

mod backup;
mod cluster;
mod inventory;
mod job;
mod mask;
pub mod mirror;
mod pump;
#[cfg(feature = "schemas")]
pub mod registry;
mod shape;
mod sink;
mod source;

use std::path::Path;

use kt_client::ApiError;

pub use inventory::{Inventory, Schema, Topic, With};
pub use job::{Job, Options, Report, Start, Target};
pub use mask::Mask;
pub use pump::{Count, Watcher};
pub use shape::SchemaIds;
pub use source::{Cluster, Source};

pub type Result<T = ()> = std::result::Result<T, ApiError>;

fn error(text: impl Into<String>) -> ApiError {
    ApiError::kafka(text)
}

/// Names the file that an error is about.
fn about<E: std::fmt::Display>(path: &Path) -> impl Fn(E) -> ApiError {
    move |e| error(format!("{}: {e}", path.display()))
}

/// Locks a file for as long as the result lives, so that no copy runs twice at a time.
fn lock(path: &Path) -> Result<std::fs::File> {
    let file = std::fs::File::create(path).map_err(about(path))?;
    let busy = |_| error(format!("the same copy is running already; it holds {}", path.display()));
    kt_formats::files::lock(&file).map_err(busy)?;
    Ok(file)
}
