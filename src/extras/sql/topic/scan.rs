//! Reads a topic up to its end. All partitions are fetched at once, and all processors decode; the rows of each partition
//! still come out in the order of their offsets.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use datafusion::arrow::array::{RecordBatch, RecordBatchOptions};
use datafusion::common::Statistics;
use datafusion::common::stats::Precision;
use datafusion::common::tree_node::TreeNodeRecursion;
use datafusion::execution::{SendableRecordBatchStream, TaskContext};
use datafusion::physical_expr::{EquivalenceProperties, PhysicalExpr};
use datafusion::physical_plan::execution_plan::{Boundedness, EmissionType};
use datafusion::physical_plan::stream::RecordBatchStreamAdapter;
use datafusion::physical_plan::{
    DisplayAs, DisplayFormatType, ExecutionPlan, Partitioning, PlanProperties, StatisticsArgs,
};
use futures_util::{StreamExt, TryStreamExt, stream};
use kt_common::words::count;
use kt_records::open_transactions::Hidden;
use kt_records::{Chunk, Event, Partitions, Reader, Span, Times};

use super::windows::Windowing;
use crate::cluster::blocking;
use crate::decode::Decoding;
use crate::error::{Error, Result, refuse};
use crate::run::Run;
use crate::syntax::query::Window;

/// Up to this `LIMIT`, fetches are small.
const FEW_ROWS: usize = 1000;

#[derive(Debug)]
pub struct Scan {
    decoding: Arc<Decoding>,
    partitions: Partitions,
    spans: Vec<Span>,
    /// With one, the last column that is decoded is the time of the row.
    window: Option<Window>,
    properties: Arc<PlanProperties>,
}

/// Waits for the open transactions that hide committed records, without which the result would be wrong.
async fn pass_open_transactions(decoding: &Decoding, partitions: &Partitions, spans: &mut [Span]) -> Result {
    const WAIT: Duration = Duration::from_secs(10);

    let times = Times {
        from: decoding.bounds.earliest_ms(),
        until: None,
    };
    let Some(mut hidden) = Hidden::of(partitions, times, None) else {
        return Ok(());
    };

    // A condition on the offset may end a partition in front of the transaction.
    let reads_further = |span: &Span| {
        let mut wanted = Span {
            end: Some(i64::MAX),
            ..span.clone()
        };
        decoding.bounds.narrow(&mut wanted);
        wanted.end > span.end
    };
    hidden.retain(|partition| {
        spans
            .iter()
            .any(|span| span.partition == *partition && reads_further(span))
    });

    let released = hidden.wait(WAIT).await?;
    if let Some(held_back) = released.held_back {
        refuse!("{held_back}; try again when it has ended, or SET 'isolation.level' = 'read_uncommitted'");
    }
    if let Some(note) = &released.note {
        decoding.run.warn(note, || note.clone());
    }

    released.extend(spans);
    Ok(())
}

impl Scan {
    pub async fn new(decoding: Decoding, window: Option<Window>, limit: Option<usize>) -> Result<Self> {
        let Decoding {
            cluster,
            run,
            layout,
            bounds,
            schema,
            ..
        } = &decoding;
        let (mut partitions, mut spans) = cluster
            .extents(run, &layout.topic, bounds.earliest_ms(), |n| bounds.has_partition(n))
            .await?;
        match limit {
            Some(_) => run.note_open_transactions(&partitions),
            None => pass_open_transactions(&decoding, &partitions, &mut spans).await?,
        }
        super::masking::warn_of_masked_columns(&decoding);

        for span in &mut spans {
            span.end = span.end.map(|end| run.end(&span.partition, end));
            bounds.narrow(span);
        }
        spans.retain(|span| span.end > Some(span.start));
        if limit.is_some_and(|limit| limit <= FEW_ROWS) {
            partitions.set("fetch.max.bytes", "262144");
        }
        let shown = Vec::from_iter(0..schema.fields().len() - usize::from(window.is_some()));
        let properties = PlanProperties::new(
            EquivalenceProperties::new(Arc::new(schema.project(&shown)?)),
            Partitioning::UnknownPartitioning(1),
            EmissionType::Incremental,
            Boundedness::Bounded,
        );
        Ok(Self {
            decoding: Arc::new(decoding),
            partitions,
            spans,
            window,
            properties: Arc::new(properties),
        })
    }

    fn offsets(&self) -> usize {
        self.spans
            .iter()
            .filter_map(|span| usize::try_from(span.end? - span.start).ok())
            .sum()
    }
}

/// The next records of a range.
pub async fn next_chunk(reader: &mut Reader, run: &Run) -> Result<Option<Chunk>> {
    loop {
        match reader.next().await? {
            Event::Records(chunk) => return Ok(Some(chunk)),
            Event::Missing(gap) => run.missing(&gap)?,
            Event::End => return Ok(None),
        }
    }
}

impl DisplayAs for Scan {
    fn fmt_as(&self, _: DisplayFormatType, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let columns = Vec::from_iter(self.decoding.schema.fields().iter().map(|field| field.name().as_str()));
        let (offsets, partitions) = (count(self.offsets(), "offset"), count(self.spans.len(), "partition"));
        write!(
            f,
            "TopicScan: {}, {offsets} in {partitions}, columns=[{}]",
            self.decoding.layout.topic,
            columns.join(", ")
        )
    }
}

impl ExecutionPlan for Scan {
    fn name(&self) -> &'static str {
        "TopicScan"
    }

    fn properties(&self) -> &Arc<PlanProperties> {
        &self.properties
    }

    fn children(&self) -> Vec<&Arc<dyn ExecutionPlan>> {
        Vec::new()
    }

    fn apply_expressions(
        &self,
        _: &mut dyn FnMut(&Arc<dyn PhysicalExpr>) -> datafusion::error::Result<TreeNodeRecursion>,
    ) -> datafusion::error::Result<TreeNodeRecursion> {
        Ok(TreeNodeRecursion::Continue)
    }

    fn with_new_children(
        self: Arc<Self>,
        _: Vec<Arc<dyn ExecutionPlan>>,
    ) -> datafusion::error::Result<Arc<dyn ExecutionPlan>> {
        Ok(self)
    }

    /// With these, a join keeps the smaller side in memory. Not every offset has a record.
    fn statistics_from_inputs(
        &self,
        _: &[Arc<Statistics>],
        _: &StatisticsArgs,
    ) -> datafusion::error::Result<Arc<Statistics>> {
        let unknown = Statistics::new_unknown(&self.schema());
        Ok(Arc::new(unknown.with_num_rows(Precision::Inexact(self.offsets()))))
    }

    fn execute(&self, _: usize, context: Arc<TaskContext>) -> datafusion::error::Result<SendableRecordBatchStream> {
        let (decoding, run) = (self.decoding.clone(), self.decoding.run.clone());
        run.progress.add(0, self.offsets() as u64);
        let reader = Reader::of_spans(self.partitions.clone(), self.spans.clone(), true).map_err(Error::from)?;
        let chunks = stream::try_unfold((reader, run), async |(mut reader, run)| {
            Ok::<_, Error>(next_chunk(&mut reader, &run).await?.map(|chunk| (chunk, (reader, run))))
        });
        let decode = move |chunk: Chunk| {
            let decoding = decoding.clone();
            blocking(move || {
                let (batches, offsets) = (decoding.batches(&chunk)?, chunk.offsets());
                decoding.run.progress.add(offsets.end.abs_diff(offsets.start), 0);
                let partition = chunk.partition().partition;
                Ok(stream::iter(
                    batches.into_iter().map(move |rows| Ok::<_, Error>((partition, rows))),
                ))
            })
        };
        let batches = chunks
            .map_ok(decode)
            .try_buffered(context.session_config().target_partitions() + 1)
            .try_flatten();
        let (mut windowing, of, schema) = (self.window.map(Windowing::new), self.decoding.clone(), self.schema());
        let into_windows = move |decoded: Result<(i32, RecordBatch)>| {
            let (partition, rows) = decoded?;
            let (Some(windowing), [columns @ .., times]) = (&mut windowing, rows.columns()) else {
                return Result::Ok(rows);
            };
            let (columns, places) = windowing.assign(&of, partition, times, columns)?;
            Ok(RecordBatch::try_new_with_options(
                schema.clone(),
                columns,
                &RecordBatchOptions::new().with_row_count(Some(places.len())),
            )?)
        };
        Ok(Box::pin(RecordBatchStreamAdapter::new(
            self.schema(),
            batches.map(into_windows).map_err(Into::into),
        )))
    }
}
