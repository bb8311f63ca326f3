//! Child processes that last as long as this one: they outlive Ctrl-C, after which a client still commits, but not `kill -9`.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub use system::Tie;
pub(crate) use system::{ignore_interrupts, leave_terminal, shell};
