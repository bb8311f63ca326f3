//! The steps of a plan, for records as they arrive. Each row knows which record or group it comes from.

use std::sync::Arc;

use datafusion::arrow::array::{ArrayRef, AsArray, BooleanArray, RecordBatch, UInt32Array};
use datafusion::arrow::compute::{filter, filter_record_batch, not, take};
use datafusion::common::DFSchema;
use datafusion::logical_expr::{Expr, FetchType, LogicalPlan, SkipType};
use datafusion::physical_expr::PhysicalExpr;
use kt_ops::records::Chunk;

use super::aggregate::Aggregate;
use super::lookup::Lookup;
use super::{Following, spine, topic_of};
use crate::decode::Decoding;
use crate::error::{Result, refuse};
use crate::planner::SAME_VALUE;
use crate::rows::batch;
use crate::topic::bounds::Bounds;
use crate::topic::layout::Source;

pub type Formula = Arc<dyn PhysicalExpr>;

pub fn compile<'e>(
    of: &Following,
    exprs: impl IntoIterator<Item = &'e Expr>,
    input: &DFSchema,
) -> Result<Vec<Formula>> {
    exprs
        .into_iter()
        .map(|expr| Ok(of.state.create_physical_expr(expr.clone(), input)?))
        .collect()
}

pub fn evaluate(formulas: &[Formula], rows: &RecordBatch) -> Result<Vec<ArrayRef>> {
    formulas
        .iter()
        .map(|formula| Ok(formula.evaluate(rows)?.into_array(rows.num_rows())?))
        .collect()
}

pub fn take_all(columns: &[ArrayRef], places: &UInt32Array) -> Result<Vec<ArrayRef>> {
    columns.iter().map(|column| Ok(take(column, places, None)?)).collect()
}

/// Rows, each with the place of the record or the group that it comes from.
#[derive(Clone, Debug)]
pub struct Flow {
    pub rows: RecordBatch,
    pub origins: UInt32Array,
}

impl Flow {
    pub fn new(rows: RecordBatch) -> Self {
        Self {
            origins: UInt32Array::from_iter_values((0..).take(rows.num_rows())),
            rows,
        }
    }

    pub fn keep(&self, is_kept: &BooleanArray) -> Result<Self> {
        Ok(Self {
            rows: filter_record_batch(&self.rows, is_kept)?,
            origins: filter(&self.origins, is_kept)?.as_primitive().clone(),
        })
    }
}

/// What a record has besides its columns.
#[derive(Clone, Debug)]
pub struct Carried {
    pub keys: ArrayRef,
    pub times: ArrayRef,
    pub headers: ArrayRef,
}

#[derive(Debug)]
pub enum Origin {
    Records {
        partition: i32,
        carried: Carried,
    },
    /// The columns of `GROUP BY` for each row, and for each group that has stopped passing `HAVING`.
    Groups {
        keys: RecordBatch,
        gone: RecordBatch,
    },
    Values,
}

#[derive(Debug)]
pub struct Output {
    pub rows: RecordBatch,
    pub origin: Origin,
}

enum Step {
    Filter(Vec<Formula>),
    Project(Vec<Formula>),
    Lookup(Box<Lookup>),
}

fn apply(steps: &[Step], mut flow: Flow) -> Result<Flow> {
    for step in steps {
        flow = match step {
            Step::Filter(condition) => match evaluate(condition, &flow.rows)?[0].as_boolean_opt() {
                Some(is_kept) => flow.keep(is_kept)?,
                None => flow.keep(&BooleanArray::new_null(flow.rows.num_rows()))?,
            },
            Step::Project(columns) => Flow {
                rows: batch(evaluate(columns, &flow.rows)?, flow.rows.num_rows())?,
                ..flow
            },
            Step::Lookup(lookup) => lookup.join(&flow)?,
        };
    }
    Ok(flow)
}

pub struct Pipeline {
    pub decoding: Decoding,
    /// Whether a record without a value has a row.
    keeps_tombstones: bool,
    before: Vec<Step>,
    pub aggregate: Option<Aggregate>,
    after: Vec<Step>,
    pub limit: Option<usize>,
}

impl Pipeline {
    pub async fn new(of: &Following, plan: &LogicalPlan) -> Result<Self> {
        let mut nodes = spine(plan);
        let Some((scan, Some(table))) = nodes.pop().and_then(|node| match node {
            LogicalPlan::TableScan(scan) => Some((scan, topic_of(scan))),
            _ => None,
        }) else {
            refuse!("there is nothing to follow");
        };
        let carried = [
            Source::KeyBytes,
            Source::RowTime,
            Source::HeaderBytes,
            Source::IsTombstone,
        ];
        // A record of a table replaces that of its key, whether or not it passes a condition.
        let bounds = if table.layout.is_table {
            Bounds::ALL
        } else {
            Bounds::of(&table, &scan.filters)
        };
        let mut pipeline = Self {
            decoding: table.decoding(of.run.clone(), scan.projection.as_deref(), &carried, bounds),
            keeps_tombstones: table.layout.is_table || table.columns.iter().any(|(name, _)| name == SAME_VALUE),
            before: Vec::new(),
            aggregate: None,
            after: Vec::new(),
            limit: None,
        };
        while let Some(node) = nodes.pop() {
            let step = match node {
                LogicalPlan::SubqueryAlias(_) => continue,
                LogicalPlan::Filter(own) => Step::Filter(compile(of, [&own.predicate], own.input.schema())?),
                LogicalPlan::Projection(own) => Step::Project(compile(of, &own.expr, own.input.schema())?),
                LogicalPlan::Join(own) => Step::Lookup(Box::new(Box::pin(Lookup::new(of, own)).await?)),
                LogicalPlan::Aggregate(_) if table.layout.is_table => {
                    refuse!(
                        "kt does not follow aggregates of a table, whose rows are taken back; leave out EMIT CHANGES"
                    );
                }
                LogicalPlan::Aggregate(own) if pipeline.aggregate.is_none() => {
                    pipeline.aggregate = Some(Aggregate::new(of, own)?);
                    continue;
                }
                LogicalPlan::Limit(own)
                    if nodes.is_empty()
                        && let (SkipType::Literal(0), FetchType::Literal(rows)) =
                            (own.get_skip_type()?, own.get_fetch_type()?) =>
                {
                    pipeline.limit = rows;
                    continue;
                }
                other => refuse!(
                    "a query that follows a topic cannot have {}; without EMIT CHANGES, it can",
                    in_sql(other)
                ),
            };
            if pipeline.aggregate.is_some() {
                &mut pipeline.after
            } else {
                &mut pipeline.before
            }
            .push(step);
        }
        if of.grace_ms.is_some() && pipeline.aggregate.is_none() && std::ptr::eq(plan, &of.plan) {
            refuse!("a WINDOW needs an aggregate, such as count(*)");
        }
        Ok(pipeline)
    }

    pub fn has_only_row_steps(&self) -> bool {
        self.aggregate.is_none()
            && self.limit.is_none()
            && !self.before.iter().any(|step| matches!(step, Step::Lookup(_)))
    }

    /// Reads the tables up to the ends that they have now.
    pub async fn catch_up(&mut self) -> Result {
        for step in self.before.iter_mut().chain(&mut self.after) {
            if let Step::Lookup(lookup) = step {
                lookup.catch_up().await?;
            }
        }
        Ok(())
    }

    /// Calls `each` with the records of a batch, with whether each is a tombstone, and with the rows that they give.
    pub fn rows(&self, chunk: &Chunk, mut each: impl FnMut(Carried, &BooleanArray, Flow) -> Result) -> Result {
        for decoded in self.decoding.batches(chunk)? {
            let [columns @ .., keys, times, headers, tombstones] = decoded.columns() else {
                continue;
            };
            let mut flow = Flow::new(batch(columns.to_vec(), decoded.num_rows())?);
            if !self.keeps_tombstones {
                flow = flow.keep(&not(tombstones.as_boolean())?)?;
            }
            let carried = Carried {
                keys: keys.clone(),
                times: times.clone(),
                headers: headers.clone(),
            };
            each(carried, tombstones.as_boolean(), apply(&self.before, flow)?)?;
        }
        Ok(())
    }

    /// The output for some records. An aggregate has a row for each group that they have changed. `behind` are the
    /// partitions that have more.
    pub fn step(&mut self, chunks: &[Chunk], behind: impl Iterator<Item = i32>) -> Result<Vec<Output>> {
        let (mut outputs, mut aggregate) = (Vec::new(), self.aggregate.take());
        for chunk in chunks {
            let partition = chunk.partition().partition;
            self.rows(chunk, |carried, _, flow| match &mut aggregate {
                Some(aggregate) => aggregate.add(partition, &carried.times, flow),
                None => {
                    let own = |column: &ArrayRef| take(column, &flow.origins, None);
                    let carried = Carried {
                        keys: own(&carried.keys)?,
                        times: own(&carried.times)?,
                        headers: own(&carried.headers)?,
                    };
                    outputs.push(Output {
                        rows: flow.rows,
                        origin: Origin::Records { partition, carried },
                    });
                    Ok(())
                }
            })?;
        }
        if let Some(aggregate) = &mut aggregate {
            outputs.extend(aggregate.emit(behind, |rows| apply(&self.after, Flow::new(rows)))?);
        }
        self.aggregate = aggregate;
        Ok(outputs)
    }
}

fn in_sql(node: &LogicalPlan) -> &'static str {
    match node {
        LogicalPlan::Sort(_) => "ORDER BY",
        LogicalPlan::Distinct(_) => "DISTINCT",
        LogicalPlan::Window(_) => "a function with OVER",
        LogicalPlan::Union(_) => "UNION",
        LogicalPlan::Unnest(_) => "UNNEST or EXPLODE",
        LogicalPlan::Aggregate(_) => "a second GROUP BY",
        LogicalPlan::Limit(_) => "OFFSET, or an inner LIMIT",
        LogicalPlan::Explain(_) | LogicalPlan::Analyze(_) => "EXPLAIN",
        _ => "this clause",
    }
}
