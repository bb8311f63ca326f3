//! A cluster as the source and as the target.

pub(crate) mod groups;
mod history;
mod ledger;
pub(crate) mod prepare;
mod recover;
mod relatives;
pub(crate) mod survey;
pub(crate) mod write;

pub(crate) use history::Present;
pub(crate) use prepare::Prepared;
pub(crate) use write::Writer;
