//! Rust paths that releases have published, and that `kt` itself no longer uses. They only forward.

pub mod console_consumer;
pub mod console_producer;
pub(crate) mod consumer_groups;
pub(crate) mod delete_records;
pub(crate) mod dispatch;
pub mod group_tools;
pub(crate) mod perf_test;
pub mod plan_moves;
pub(crate) mod reassign_partitions;
pub mod record_format;
pub(crate) mod rules;
pub(crate) mod session;
pub(crate) mod streams_groups;

use crate::Ui;
use crate::args::tool::{Line, Running};
use crate::dispatch::multicall;

/// The `run` of a released [`Tool`](crate::Tool) that is now a clap command of the same name.
fn run_command(ui: &mut Ui, line: Line) -> Running<'_> {
    let name = line.tool.names[0].split(' ').map(str::to_owned);
    let words = Vec::from_iter(name.chain(line.words));

    Box::pin(async move { multicall::run_on_own_thread(ui, &words) })
}
