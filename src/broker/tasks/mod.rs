//! What all of a node's tasks share: the time, the signal to stop, and planted bugs.

pub mod clock;
pub(crate) mod planted;
pub mod shutdown;
