//! The process itself: its runtime, its signals, and what differs between operating systems.

pub mod daemon;
pub mod ending;
pub mod files;
pub mod runtime;
pub mod shutdown;
pub mod system;
