//! A cluster as the source and as the target.

mod groups;
mod ledger;
mod prepare;
mod recover;
pub(crate) mod survey;
mod write;

pub(crate) use prepare::Prepared;
pub(crate) use write::Writer;
