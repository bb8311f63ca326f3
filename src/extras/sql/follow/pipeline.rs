//! The steps of a plan, for records as they arrive. Each row knows which record or group it comes from.

use std::sync::Arc;

use datafusion::arrow::array::{Array, ArrayRef, AsArray, BooleanArray, RecordBatch, UInt32Array};
use datafusion::arrow::compute::{concat, filter, filter_record_batch, not, take};
use datafusion::common::DFSchema;
use datafusion::logical_expr::utils::split_conjunction;
use datafusion::logical_expr::{Expr, FetchType, LogicalPlan, SkipType};
use datafusion::physical_expr::PhysicalExpr;
use kt_formats::TopicPartition;
use kt_records::Chunk;

use super::aggregate::Aggregate;
use super::explode::Explode;
use super::feed::Feed;
use super::lookup::Lookup;
use super::{Following, Tombstones, bad_rows, has_groups, spine, topic_of};
use crate::decode::Decoding;
use crate::error::{Error, Result, refuse};
use crate::rows::batch;
use crate::run::LeftOut;
use crate::topic::TopicTable;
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
    formulas.iter().map(|formula| evaluate_one(formula, rows)).collect()
}

/// Fails only if a row fails on its own. For several rows, `y <> 0 AND x / y > 0` may divide by the zeros, too.
fn evaluate_one(formula: &Formula, rows: &RecordBatch) -> Result<ArrayRef> {
    let count = rows.num_rows();

    match formula.evaluate(rows) {
        Ok(value) => Ok(value.into_array(count)?),
        Err(e) if count <= 1 => Err(e.into()),
        Err(_) => {
            let first = evaluate_one(formula, &rows.slice(0, count / 2))?;
            let second = evaluate_one(formula, &rows.slice(count / 2, count - count / 2))?;
            Ok(concat(&[&first, &second])?)
        }
    }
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

    pub fn slice(&self, start: usize, length: usize) -> Self {
        Self {
            rows: self.rows.slice(start, length),
            origins: self.origins.slice(start, length),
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
    pub partition: TopicPartition,
    pub offsets: ArrayRef,
    pub keys: ArrayRef,
    pub times: ArrayRef,
    pub headers: ArrayRef,
    /// In an output, these records have no row.
    pub tombstones: BooleanArray,
}

#[derive(Debug)]
pub enum Origin {
    Records(Carried),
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
    Explode(Explode),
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
            Step::Explode(explode) => explode.apply(&flow)?,
        };
    }
    Ok(flow)
}

pub struct Pipeline {
    pub decoding: Decoding,
    tombstones: Tombstones,
    /// The conditions that a tombstone has to meet to be passed on.
    for_tombstones: Vec<Step>,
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
            Source::Offset,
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
            tombstones: of.tombstones,
            for_tombstones: conditions_without_values(of, &table, nodes.last().copied())?,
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
                LogicalPlan::Join(_) | LogicalPlan::Unnest(_)
                    if table.layout.is_table && (of.tombstones == Tombstones::Passed || has_groups(plan)) =>
                {
                    return Err(Error::for_flink(
                        "kt filters, reshapes and groups a table, but does not follow its JOIN or EXPLODE",
                    ));
                }
                LogicalPlan::Unnest(own) if pipeline.aggregate.is_none() => Step::Explode(Explode::new(own)?),
                LogicalPlan::Join(own) => Step::Lookup(Box::new(Box::pin(Lookup::new(of, own)).await?)),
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
        if of.window.is_some() && pipeline.aggregate.is_none() && std::ptr::eq(plan, &of.plan) {
            refuse!("a WINDOW needs an aggregate, such as count(*)");
        }
        Ok(pipeline)
    }

    pub fn has_only_row_steps(&self) -> bool {
        self.aggregate.is_none()
            && self.limit.is_none()
            && !self
                .before
                .iter()
                .any(|step| matches!(step, Step::Lookup(_) | Step::Explode(_)))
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

    /// The records of a chunk in batches, with a row for each.
    pub fn read(&self, chunk: &Chunk) -> Result<Vec<(Carried, Flow)>> {
        let mut all = Vec::new();
        for decoded in self.decoding.batches(chunk)? {
            let [columns @ .., offsets, keys, times, headers, tombstones] = decoded.columns() else {
                continue;
            };
            let carried = Carried {
                partition: chunk.partition().clone(),
                offsets: offsets.clone(),
                keys: keys.clone(),
                times: times.clone(),
                headers: headers.clone(),
                tombstones: tombstones.as_boolean().clone(),
            };
            all.push((carried, Flow::new(batch(columns.to_vec(), decoded.num_rows())?)));
        }
        Ok(all)
    }

    /// Takes rows through the steps before the aggregate.
    pub fn rows(&self, flow: Flow) -> Result<Flow> {
        apply(&self.before, flow)
    }

    /// The output for the records that `feed` has just given. An aggregate has a row for each group that they have
    /// changed. `finish` makes of each output what the caller needs, and fails for a row that it cannot use.
    pub fn step<T>(&mut self, chunks: &[Chunk], feed: &Feed, finish: impl Fn(Output) -> Result<T>) -> Result<Vec<T>> {
        let run = self.decoding.run.clone();
        let mut finished = Vec::new();
        let mut of_groups = Vec::new();

        for chunk in chunks {
            for (mut carried, flow) in self.read(chunk)? {
                let Some(aggregate) = &mut self.aggregate else {
                    if self.tombstones == Tombstones::Skipped {
                        run.leave_out(LeftOut::Tombstone, carried.tombstones.true_count());
                    }
                    finished.push(bad_rows::of_records(&run, &mut carried, &flow, |carried, flow| {
                        finish(self.pass_on(carried, flow)?)
                    })?);
                    continue;
                };

                let flow = aggregate.in_windows(&self.decoding, &carried, flow)?;
                let inputs = bad_rows::of_records(&run, &mut carried, &flow, |_, flow| {
                    aggregate.inputs(apply(&self.before, flow)?)
                })?;
                of_groups.extend(aggregate.add(&carried, &inputs, |flow| apply(&self.after, flow))?);
            }
        }

        if let Some(aggregate) = &mut self.aggregate {
            of_groups.extend(aggregate.emit(feed, |flow| apply(&self.after, flow))?);
        }
        for output in of_groups {
            finished.push(finish(output)?);
        }
        Ok(finished)
    }

    fn pass_on(&self, carried: &Carried, all: Flow) -> Result<Output> {
        let (flow, deleted) = self.rows_and_deletions(carried, all)?;

        let mut records = Vec::from_iter(flow.origins.values().iter().map(|place| (*place, false)));
        records.extend(deleted.into_iter().map(|place| (place, true)));
        records.sort_unstable();

        let (places, tombstones): (Vec<u32>, Vec<bool>) = records.into_iter().unzip();
        let places = UInt32Array::from(places);
        Ok(Output {
            rows: flow.rows,
            origin: Origin::Records(Carried {
                partition: carried.partition.clone(),
                offsets: take(&carried.offsets, &places, None)?,
                keys: take(&carried.keys, &places, None)?,
                times: take(&carried.times, &places, None)?,
                headers: take(&carried.headers, &places, None)?,
                tombstones: tombstones.into(),
            }),
        })
    }

    /// The rows of some records, and the records for which the target gets a tombstone.
    fn rows_and_deletions(&self, carried: &Carried, all: Flow) -> Result<(Flow, Vec<u32>)> {
        if self.tombstones == Tombstones::Rows {
            return Ok((self.rows(all)?, Vec::new()));
        }

        let is_tombstone = take(&carried.tombstones, &all.origins, None)?;
        let is_tombstone = is_tombstone.as_boolean();
        let flow = self.rows(all.keep(&not(is_tombstone)?)?)?;
        if self.tombstones == Tombstones::Skipped {
            return Ok((flow, Vec::new()));
        }
        if !self.decoding.layout.is_table {
            let passed = apply(&self.for_tombstones, all.keep(is_tombstone)?)?;
            return Ok((flow, passed.origins.values().to_vec()));
        }

        // A row that no longer meets the conditions leaves the table.
        let has_key = |place: &u32| carried.keys.is_valid(*place as usize);
        let flow = flow.keep(&flow.origins.values().iter().map(has_key).collect::<Vec<_>>().into())?;

        let mut deleted = all.origins.values().to_vec();
        deleted.retain(|place| has_key(place) && flow.origins.values().binary_search(place).is_err());
        Ok((flow, deleted))
    }
}

/// The parts of `WHERE` that ask only for the key, the place, the timestamp or the headers. `first` is the step after the scan.
fn conditions_without_values(of: &Following, table: &TopicTable, first: Option<&LogicalPlan>) -> Result<Vec<Step>> {
    let Some(LogicalPlan::Filter(filter)) = first else {
        return Ok(Vec::new());
    };

    let mut conditions = split_conjunction(&filter.predicate);
    conditions.retain(|condition| !table.needs_value(condition));
    conditions
        .into_iter()
        .map(|condition| compile(of, [condition], filter.input.schema()).map(Step::Filter))
        .collect()
}

fn in_sql(node: &LogicalPlan) -> &'static str {
    match node {
        LogicalPlan::Sort(_) => "ORDER BY",
        LogicalPlan::Distinct(_) => "DISTINCT",
        LogicalPlan::Window(_) => "a function with OVER",
        LogicalPlan::Union(_) => "UNION",
        LogicalPlan::Unnest(_) => "EXPLODE after GROUP BY",
        LogicalPlan::Aggregate(_) => "a second GROUP BY",
        LogicalPlan::Limit(_) => "OFFSET, or an inner LIMIT",
        LogicalPlan::Explain(_) | LogicalPlan::Analyze(_) => "EXPLAIN",
        _ => "this clause",
    }
}
