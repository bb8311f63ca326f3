//! One pass over the records that a topic has now.

use std::ops::ControlFlow;

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_records::{Chunk, Event, LeaderTimeouts, Partitions, Reader, Record, Span, Times, scan};
use uuid::Uuid;

use crate::{Error, Result};

/// Takes the offsets that are read, and all of them.
pub type Progress<'a> = &'a (dyn Fn(u64, u64) + Sync);

#[derive(Clone, Debug)]
pub struct Source {
    pub admin: Admin,
    /// A consumer's.
    pub props: Properties,
    pub topic: String,
    pub partition: Option<i32>,
    pub times: Times,
    pub patience: LeaderTimeouts,
}

/// A clone reads the same offsets of the same topic, or tells why it cannot.
#[derive(Clone, Debug)]
pub struct Pass {
    partitions: Partitions,
    times: Times,
    pub(crate) spans: Vec<Span>,
    /// What it leaves out, in a sentence each.
    pub gaps: Vec<String>,
    pub(crate) incomplete: Vec<i32>,
}

impl Pass {
    /// # Errors
    /// There is no such topic, or a leader refuses.
    pub async fn over(source: &Source) -> Result<Self> {
        let mut partitions = Partitions::with(&source.admin, &source.props, &source.topic, source.patience).await?;
        partitions.retain(|number| source.partition.is_none_or(|only| only == number));
        let (spans, gaps) = scan::extents(&mut partitions, source.times).await?;
        let mut pass = Self {
            partitions,
            times: source.times,
            spans,
            gaps: Vec::new(),
            incomplete: Vec::new(),
        };
        gaps.iter().for_each(|gap| pass.note(gap));
        Ok(pass)
    }

    /// Leaves out all but the last offsets of each partition, about so many in all. Returns whether there were more.
    pub fn keep_newest(&mut self, count: u64) -> bool {
        let share = count as f64 / self.offsets().max(1) as f64;
        for span in self.spans.iter_mut().filter(|_| share < 1.0) {
            span.start += (length(span) as f64 * (1.0 - share)) as i64;
        }
        share < 1.0
    }

    fn offsets(&self) -> u64 {
        self.spans.iter().map(length).sum()
    }

    fn note(&mut self, gap: &kt_records::Gap) {
        self.gaps.push(gap.to_string());
        self.incomplete
            .extend(gap.partitions().iter().map(|partition| partition.partition));
    }

    pub(crate) fn topic_id(&self) -> Uuid {
        self.partitions.topic_id()
    }

    pub fn open_transactions(&self) -> Option<String> {
        self.partitions.open_transactions()
    }

    pub(crate) fn start(&self) -> Result<Reader> {
        Ok(Reader::of_spans(self.partitions.clone(), self.spans.clone(), true)?)
    }

    pub(crate) async fn next(&mut self, reader: &mut Reader) -> Result<Option<Chunk>> {
        loop {
            match reader.next().await? {
                Event::Records(mut chunk) => {
                    chunk.keep_times(self.times);
                    return Ok(Some(chunk));
                }
                Event::Missing(gap) => self.note(&gap),
                Event::End => return Ok(None),
            }
        }
    }

    /// # Errors
    /// Those of `each`, or the cluster refuses.
    pub async fn read(&mut self, progress: Progress<'_>, mut each: impl FnMut(&Chunk) -> Result) -> Result {
        let (mut reader, mut done, total) = (self.start()?, 0, self.offsets());
        while let Some(chunk) = self.next(&mut reader).await? {
            each(&chunk)?;
            done += chunk.offsets().end.abs_diff(chunk.offsets().start);
            progress(done, total);
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

fn length(span: &Span) -> u64 {
    span.end.unwrap_or(span.start).abs_diff(span.start)
}

/// Calls `each` until it fails.
pub(crate) fn visit(chunk: &Chunk, mut each: impl FnMut(&Record<'_>) -> Result) -> Result {
    let mut failure: Option<Error> = None;
    chunk.visit(&mut |record| match each(record) {
        Ok(()) => ControlFlow::Continue(()),
        Err(e) => {
            failure = Some(e);
            ControlFlow::Break(())
        }
    })?;
    failure.map_or(Ok(()), Err)
}
