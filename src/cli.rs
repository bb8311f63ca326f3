//! The command line. [`main`] runs it.

use std::ffi::OsString;

use kt_frame::parts::Part;

#[cfg(feature = "cli")]
static PARTS: &[&Part] = &[&kt_tools::PART, &kt_extra_commands::PART];
#[cfg(not(feature = "cli"))]
static PARTS: &[&Part] = &[&kt_tools::PART, &kt_tools::MISSING_EXTRAS];

/// Runs the command that `argv` names, and returns its exit code. The first word is the program's name.
pub fn main(argv: Vec<OsString>) -> u8 {
    kt_frame::dispatch::multicall::main(PARTS, argv)
}
