//! Everything that a copy decides and checks before it writes a record.
//!
//! A [`job`] is the copy that the user has asked for. Preparing it chooses the [`offsets`] that this run has to read, up to
//! a [`horizon`]. The result is a [`read_plan`], which `transfer` carries out. [`look_ahead`] reads the same records
//! without writing them, to find what would fail halfway.

pub(crate) mod horizon;
pub(crate) mod job;
pub(crate) mod look_ahead;
pub(crate) mod offsets;
pub(crate) mod read_plan;
