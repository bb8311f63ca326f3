//! This package has no code. Its manifest turns on the features that tests and the feature `sql` would otherwise add to
//! the dependencies of `kt`.
//!
//! Cargo compiles a crate again when its features change, and also every crate above it. With the same features,
//! `cargo test` and `--features sql` reuse the build of `cargo run`. `.ci/same-features` names any that are missing here.
//!
//! Only the binary depends on this package, so a program that uses `kt-broker` does not compile any of it.
