//! What all of a node's tasks share: the time, pauses between attempts, the signal to stop, and planted bugs.

pub(crate) mod backoff;
pub mod clock;
pub(crate) mod planted;
pub mod shutdown;
