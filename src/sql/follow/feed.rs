//! The records of a topic as they arrive, and how far each partition has been read.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::FutureExt;
use kt_ops::records::{Chunk, Partitions, Reader, Span};

use crate::error::Result;
use crate::run::Run;
use crate::topic::scan::next_chunk;

/// For one step, and so for one transaction.
const MAX_CHUNKS: usize = 1000;

pub struct Feed {
    reader: Reader,
    run: Arc<Run>,
    positions: BTreeMap<i32, Position>,
}

struct Position {
    next: i64,
    /// The end that the partition is known to have.
    end: i64,
}

impl Feed {
    /// Each span has the end that its partition has now. Without `stops`, reading goes on beyond it.
    pub fn new(run: &Arc<Run>, partitions: Partitions, mut spans: Vec<Span>, stops: bool) -> Result<Self> {
        let position = |span: &Span| {
            (
                span.partition.partition,
                Position {
                    next: span.start,
                    end: span.end.unwrap_or(0),
                },
            )
        };
        let positions = spans.iter().map(position).collect();
        for span in &mut spans {
            span.end = span.end.filter(|_| stops).map(|end| run.end(&span.partition, end));
        }
        Ok(Self {
            reader: Reader::of_spans(partitions, spans, stops)?,
            run: run.clone(),
            positions,
        })
    }

    /// For a feed that does not stop: also reads those of these partitions that are new, from their starts.
    pub fn widen(&mut self, partitions: Partitions, mut spans: Vec<Span>) -> Result {
        if spans.len() > self.positions.len() {
            for span in &mut spans {
                span.start = self
                    .positions
                    .get(&span.partition.partition)
                    .map_or(span.start, |known| known.next);
            }
            *self = Self::new(&self.run, partitions, spans, false)?;
        }
        Ok(())
    }

    /// The next offset of each partition.
    pub fn positions(&self) -> BTreeMap<i32, i64> {
        self.positions
            .iter()
            .map(|(partition, own)| (*partition, own.next))
            .collect()
    }

    pub fn has_reached(&self, span: &Span) -> bool {
        self.positions.get(&span.partition.partition).map(|own| own.next) >= span.end
    }

    /// Waits for records, and returns all that have arrived. `None` at the end. Cancel safe.
    pub async fn next(&mut self) -> Result<Option<Vec<Chunk>>> {
        let Some(first) = next_chunk(&mut self.reader, &self.run).await? else {
            return Ok(None);
        };
        let mut chunks = vec![first];
        while chunks.len() < MAX_CHUNKS
            && let Some(Some(chunk)) = next_chunk(&mut self.reader, &self.run).now_or_never().transpose()?
        {
            chunks.push(chunk);
        }
        for chunk in &chunks {
            if let Some(own) = self.positions.get_mut(&chunk.partition().partition) {
                (own.next, own.end) = (chunk.offsets().end, own.end.max(chunk.high_watermark()));
            }
        }
        Ok(Some(chunks))
    }

    /// The partitions that have records which were not read yet.
    pub fn behind(&self) -> impl Iterator<Item = i32> {
        self.positions
            .iter()
            .filter(|(_, own)| own.next < own.end)
            .map(|(partition, _)| *partition)
    }
}
