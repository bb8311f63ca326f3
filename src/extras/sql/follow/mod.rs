//! Queries that follow a topic. DataFusion plans them, and evaluates their expressions and aggregates. But its operators
//! expect an end, and keep no state that outlives them, so a [`pipeline`] takes their place, a few batches at a time.

mod aggregate;
mod bad_rows;
pub mod checkpoint;
mod explode;
mod feed;
mod feeders;
mod fit;
pub mod job;
pub mod jobs;
mod lookup;
pub mod mapping;
pub mod pipeline;
pub mod push;
mod resume;
mod schema;
pub mod sink;
pub mod state;

use std::sync::Arc;

use datafusion::common::tree_node::{TreeNode, TreeNodeRecursion};
use datafusion::datasource::source_as_provider;
use datafusion::execution::SessionState;
use datafusion::logical_expr::{Expr, JoinType, LogicalPlan, TableScan, Volatility};
use datafusion::optimizer::Optimizer;
use kt_common::harm::Consent;

use self::feeders::Feeder;
use self::mapping::{From, Mapping};
use self::pipeline::Pipeline;
use crate::error::{Result, refuse};
use crate::run::Run;
use crate::session::Options;
use crate::syntax::query::{Emit, Query, Window};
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

/// What becomes of a record without a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tombstones {
    /// A row of nulls, as in a query that ends.
    Rows,
    /// It deletes its key in the target, too.
    Passed,
    /// The job's keys are others.
    Skipped,
}

/// A plan that follows a topic, and what it takes to make its pipeline again.
pub struct Following {
    state: SessionState,
    plan: LogicalPlan,
    pub source: TopicTable,
    pub run: Arc<Run>,
    /// With its grace period.
    window: Option<Window>,
    tombstones: Tombstones,
    pub starts_at_end: bool,
    /// One of so many rows is shown.
    pub interval: usize,
    /// Whether an aggregate emits a row for each record, and not for each batch.
    pub emits_each_update: bool,
    /// The running jobs that write the tables of its joins.
    pub feeders: Vec<Arc<Feeder>>,
    consent: Consent,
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
        let (source, grace_ms) = (source(&plan)?, if is_final { 0 } else { DEFAULT_GRACE_MS });
        Ok(Self {
            // The aggregates of a table are about all its rows.
            starts_at_end: source.cluster.starts_at_end() && !(source.layout.is_table && has_groups(&plan)),
            source,
            state,
            plan,
            run,
            window: query.window.map(|window| Window {
                grace_ms: window.grace_ms.or(Some(grace_ms)),
                ..window
            }),
            tombstones: Tombstones::Rows,
            interval: 1,
            emits_each_update: false,
            feeders: Vec::new(),
            consent: options.consent.clone(),
            is_final,
            memory_bytes: options.memory_bytes,
            stops_at_end: options.stops_at_end,
        })
    }

    pub async fn pipeline(&self) -> Result<Pipeline> {
        Pipeline::new(self, &self.plan).await
    }

    /// The topics in which its joins look rows up.
    pub fn tables(&self) -> Vec<String> {
        self.tables_of(|_| true)
    }

    /// Those of its tables in which a record must find a row, or else is dropped.
    pub fn inner_tables(&self) -> Vec<String> {
        self.tables_of(|kind| kind == JoinType::Inner)
    }

    fn tables_of(&self, is_meant: fn(JoinType) -> bool) -> Vec<String> {
        let joined = spine(&self.plan).into_iter().filter_map(|node| match node {
            LogicalPlan::Join(join) if is_meant(join.join_type) => source(&join.right).ok(),
            _ => None,
        });

        joined.map(|table| table.layout.topic.clone()).collect()
    }

    /// Waits until the jobs that write its tables have caught up. `reader` is what the user calls this query.
    async fn wait_for_tables(&self, reader: &str) -> Result {
        for feeder in &self.feeders {
            self.run.tell(&format!(
                "{reader} waits until job {} has filled {}",
                feeder.id, feeder.target
            ));
            feeder.caught_up(self.source.cluster.admin().await?).await?;
        }
        Ok(())
    }

    /// Refuses what would mean something else after each restart. `written` is the plan before it was optimized.
    pub fn become_job(&mut self, written: &LogicalPlan, mapping: &Mapping) -> Result {
        let is_table = self.source.layout.is_table;
        self.tombstones = match (&mapping.key, &mapping.value) {
            _ if has_groups(written) => Tombstones::Rows,
            (From::Source, _) => Tombstones::Passed,
            _ if is_table => refuse!("the rows of a table keep their keys; GROUP BY makes a table with others"),
            // The value is copied, so a tombstone stays one. It needs only its new key.
            (From::Column(key), From::Bytes(_)) if !self.column_needs_value(written, *key) => Tombstones::Rows,
            _ => Tombstones::Skipped,
        };
        self.starts_at_end &= !is_table;

        check_repeatable(written)
    }

    fn column_needs_value(&self, plan: &LogicalPlan, index: usize) -> bool {
        match plan {
            LogicalPlan::Projection(projection) => self.source.needs_value(&projection.expr[index]),
            _ => true,
        }
    }
}

fn check_repeatable(plan: &LogicalPlan) -> Result {
    let mut problem = None;

    plan.apply(|node| {
        if let LogicalPlan::Limit(_) = node {
            problem = Some("a job has no end, so it takes no LIMIT; --stop-at-end ends it".to_owned());
        }

        node.apply_expressions(|expr| {
            expr.apply(|part| {
                if let Expr::ScalarFunction(call) = part
                    && call.func.signature().volatility == Volatility::Stable
                    && ["now", "current_date", "current_time"].contains(&call.name())
                {
                    problem = Some(format!(
                        "in a job, {}() would stay at the time of its start; use _timestamp",
                        call.name()
                    ));
                }
                Ok(TreeNodeRecursion::Continue)
            })
        })
    })?;

    problem.map_or(Ok(()), |why| refuse!("{why}"))
}

fn topic_of(scan: &TableScan) -> Option<TopicTable> {
    source_as_provider(&scan.source).ok()?.downcast_ref().cloned()
}

/// The steps of a plan from its end back to its first table.
fn spine(plan: &LogicalPlan) -> Vec<&LogicalPlan> {
    std::iter::successors(Some(plan), |node| node.inputs().first().copied()).collect()
}

fn has_groups(plan: &LogicalPlan) -> bool {
    spine(plan).iter().any(|node| matches!(node, LogicalPlan::Aggregate(_)))
}

/// The topic that a plan follows.
pub fn source(plan: &LogicalPlan) -> Result<TopicTable> {
    match spine(plan).last() {
        Some(LogicalPlan::TableScan(scan)) if let Some(table) = topic_of(scan) => Ok(table),
        _ => refuse!("there is nothing to follow; the first name after FROM has to be a topic or a stream"),
    }
}
