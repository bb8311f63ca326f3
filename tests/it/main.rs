//! The integration tests: the real binary, real sockets, real files.
//!
//! `support` starts and stops brokers, tools and clusters. `golden` runs the recorded scenarios of tests/golden. The
//! other tests are grouped by subject: `cli` (the tools), `every_tool` (what all of them must do, on sick clusters too),
//! `every_stream` (what all followers and writers must do while a topic changes),
//! `every_check` (no check passes on what it has not seen), `harms` (what `kt` refuses to do),
//! `older` (the tools on older releases), `releases` (following Kafka's newest one),
//! `api` (the protocol), `cluster` (the broker's guarantees), `registry` (schemas),
//! `settings` (client properties), `ops` (the library under the commands), `changes` (moves, undo and apply), `lag`, `jmx`,
//! `dispatch` (the spellings of all commands), `layout` (the product needs no extra), `interop`
//! (other clients), `pipeline` (expect, datagen, dead letters, analyze), `reach` (tunnels and `kt proxy`) and `manual` (the examples of the docs).
//!
//! The subjects of the extras need the feature `extra-tests`, which tests/extended turns on.
#![cfg_attr(
    not(feature = "extra-tests"),
    allow(dead_code, reason = "some helpers serve only the extras")
)]
#![expect(clippy::disallowed_methods, reason = "tests of the producers use them directly")]
#![allow(
    unsafe_code,
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "clippy does not count helpers as tests"
)]

mod api;
mod changes;
mod cli;
mod cluster;
#[cfg(feature = "extra-tests")]
mod connectors;
#[cfg(feature = "extra-tests")]
mod console;
#[cfg(feature = "extra-tests")]
mod copy;
mod dispatch;
#[cfg(feature = "schemas")]
mod every_check;
mod every_stream;
mod every_tool;
mod golden;
mod harms;
mod hermetic;
mod hosted;
mod interop;
mod jmx;
mod lag;
mod layout;
mod log_directory;
#[cfg(feature = "schemas")]
mod manual;
mod older;
mod ops;
#[cfg(feature = "extra-tests")]
mod pipeline;
mod promises;
mod reach;
#[cfg(feature = "schemas")]
mod records;
mod registry;
mod releases;
#[cfg(feature = "extra-tests")]
mod rest;
mod settings;
mod sql;
mod support;
#[cfg(feature = "extra-tests")]
mod worker;

use kt_test_env as _;
