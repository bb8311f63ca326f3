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
    /// The next offset of each partition, and whether it is known to have more.
    pub positions: BTreeMap<i32, (i64, bool)>,
}

impl Feed {
    /// Each span has the end that its partition has now. Without `stops`, reading goes on beyond it.
    pub fn new(run: &Arc<Run>, partitions: Partitions, mut spans: Vec<Span>, stops: bool) -> Result<Self> {
        let positions = spans
            .iter()
            .map(|span| (span.partition.partition, (span.start, span.end > Some(span.start))))
            .collect();
        for span in &mut spans {
            span.end = span.end.filter(|_| stops).map(|end| run.end(&span.partition, end));
        }
        Ok(Self {
            reader: Reader::of_spans(partitions, spans, stops)?,
            run: run.clone(),
            positions,
        })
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
            let (next, has_more) = self.positions.entry(chunk.partition().partition).or_default();
            *next = chunk.offsets().end;
            if !chunk.is_empty() {
                *has_more = chunk.has_more();
            }
        }
        Ok(Some(chunks))
    }

    /// The partitions that have records which were not read yet.
    pub fn behind(&self) -> impl Iterator<Item = i32> {
        self.positions
            .iter()
            .filter(|(_, (_, has_more))| *has_more)
            .map(|(partition, _)| *partition)
    }
}
