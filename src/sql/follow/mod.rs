//! Queries that follow a topic. DataFusion plans them, and evaluates their expressions and aggregates. But its operators
//! expect an end, and keep no state that outlives them, so a [`pipeline`] takes their place, a few batches at a time.

mod aggregate;
mod feed;
pub mod job;
pub mod jobs;
mod lookup;
pub mod mapping;
pub mod pipeline;
pub mod push;
mod schema;
pub mod sink;
pub mod state;

use std::sync::Arc;

use datafusion::common::tree_node::{TreeNode, TreeNodeRecursion};
use datafusion::datasource::source_as_provider;
use datafusion::execution::SessionState;
use datafusion::logical_expr::{Expr, LogicalPlan, TableScan, Volatility};
use datafusion::optimizer::Optimizer;

use self::pipeline::Pipeline;
use crate::error::{Result, refuse};
use crate::run::Run;
use crate::session::Options;
use crate::syntax::query::{Emit, Query};
use crate::topic::TopicTable;

/// The other rules of DataFusion's optimizer make plans that a pipeline has no steps for.
const RULES: [&str; 4] = [
    "simplify_expressions",
    "extract_equijoin_predicate",
    "push_down_filter",
    "optimize_projections",
];
/// As in ksqlDB. With `EMIT FINAL`, windows close at once.
const DEFAULT_GRACE_MS: i64 = 24 * 3_600_000;

/// A plan that follows a topic, and what it takes to make its pipeline again.
pub struct Following {
    state: SessionState,
    plan: LogicalPlan,
    pub source: TopicTable,
    pub run: Arc<Run>,
    /// For a query with a window.
    grace_ms: Option<i64>,
    is_final: bool,
    memory_bytes: usize,
    stops_at_end: bool,
}

impl Following {
    pub fn new(
        state: SessionState,
        plan: &LogicalPlan,
        query: &Query,
        options: &Options,
        run: Arc<Run>,
    ) -> Result<Self> {
        let analyzed = state
            .analyzer()
            .execute_and_check(plan.clone(), state.config_options(), |_, _| {})?;
        let rules = state
            .optimizers()
            .iter()
            .filter(|rule| RULES.contains(&rule.name()))
            .cloned();
        let plan = Optimizer::with_rules(rules.collect()).optimize(analyzed, &state, |_, _| {})?;
        let is_final = query.emit == Some(Emit::Final);
        Ok(Self {
            source: source(&plan)?,
            state,
            plan,
            run,
            grace_ms: query
                .window
                .map(|window| window.grace_ms.unwrap_or(if is_final { 0 } else { DEFAULT_GRACE_MS })),
            is_final,
            memory_bytes: options.memory_bytes,
            stops_at_end: options.stops_at_end,
        })
    }

    pub async fn pipeline(&self) -> Result<Pipeline> {
        Pipeline::new(self, &self.plan).await
    }

    fn starts_at_end(&self) -> bool {
        self.source
            .cluster
            .props
            .get("auto.offset.reset")
            .is_some_and(|reset| reset.trim() == "latest")
    }

    /// Refuses what would mean something else after each restart. `written` is the plan before it was optimized.
    pub fn check_for_job(&self, written: &LogicalPlan) -> Result {
        if self.source.layout.is_table {
            refuse!(
                "a job reads a stream, and can look rows up in a table with JOIN; name the topic itself after FROM"
            );
        }
        let mut wrong = None;
        written.apply(|node| {
            if let LogicalPlan::Limit(_) = node {
                wrong = Some("a job has no end, so it takes no LIMIT; --stop-at-end ends it".to_owned());
            }
            node.apply_expressions(|expr| {
                expr.apply(|part| {
                    if let Expr::ScalarFunction(call) = part
                        && call.func.signature().volatility == Volatility::Stable
                        && ["now", "current_date", "current_time"].contains(&call.name())
                    {
                        wrong = Some(format!(
                            "in a job, {}() would stay at the time of its start; use _timestamp",
                            call.name()
                        ));
                    }
                    Ok(TreeNodeRecursion::Continue)
                })
            })
        })?;
        wrong.map_or(Ok(()), |why| refuse!("{why}"))
    }
}

fn topic_of(scan: &TableScan) -> Option<TopicTable> {
    source_as_provider(&scan.source).ok()?.downcast_ref().cloned()
}

/// The steps of a plan from its end back to its first table.
fn spine(plan: &LogicalPlan) -> Vec<&LogicalPlan> {
    std::iter::successors(Some(plan), |node| node.inputs().first().copied()).collect()
}

/// The topic that a plan follows.
pub fn source(plan: &LogicalPlan) -> Result<TopicTable> {
    match spine(plan).last() {
        Some(LogicalPlan::TableScan(scan)) if let Some(table) = topic_of(scan) => Ok(table),
        _ => refuse!("there is nothing to follow; the first name after FROM has to be a topic or a stream"),
    }
}
