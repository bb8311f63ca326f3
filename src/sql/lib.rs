//! SQL over topics. Apache DataFusion plans and runs the queries; this package gives it topics as tables, and runs the
//! plans that follow a topic.
//!
//! ```no_run
//! # async fn demo(options: kt_sql::Options) -> Result<(), kt_sql::Error> {
//! let mut session = kt_sql::Session::new(options)?;
//! for statement in kt_sql::parse("select country, count(*) from orders group by 1")? {
//!     if let kt_sql::Answer::Rows(mut rows) = session.run(statement).await? {
//!         while let Some(page) = rows.next().await? {
//!             println!("{:?}", page.cells()?);
//!         }
//!     }
//! }
//! # Ok(()) }
//! ```
//!
//! It needs a runtime with several threads, whose stacks have [`STACK_BYTES`]. No type of DataFusion is part of its interface.

#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod cluster;
mod decode;
mod encode;
mod error;
mod files;
mod flink;
mod follow;
mod ksql;
mod planner;
mod rows;
mod run;
mod session;
mod syntax;
mod topic;
mod types;

#[doc(hidden)]
pub use cluster::Access;
pub use error::Error;
pub use rows::{Heading, Page, Rows};
pub use run::Progress;
pub use session::{Answer, Options, Session};
pub use syntax::{Statement, is_complete, parse};

/// For the deepest statement that [`parse`] takes, in a build without optimization.
pub const STACK_BYTES: usize = 64 << 20;
