//! What has happened to each offset of the source: it was copied once, skipped by a rule of the user's, or lost.
//!
//! An [`account`] holds that for one partition, as [`ranges`] of offsets. [`lineage`] checks that an account still belongs to
//! the log that is there now. Whatever was not copied although it should have been is a [`shortfall`].

pub(crate) mod account;
pub(crate) mod lineage;
pub(crate) mod ranges;
pub(crate) mod shortfall;
