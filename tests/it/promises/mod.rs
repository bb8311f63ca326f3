//! The two promises: a program for the last release keeps working, and what any release stored opens whole.
//!
//! tests/releases has what each release offered and stored, and says how to add a release.

mod console;
mod interface;
mod programs;
mod stored;
mod work;
