//! Gives records to whatever takes them, and lets a group commit only what has been passed on.

use std::ops::ControlFlow;

use kt_client::ApiError;
use kt_client::consumer::Consumer;
use kt_client::props::Properties;

use super::{Chunk, Record};

/// Where records go.
pub trait Sink {
    fn take(&mut self, record: &Record<'_>) -> Taken;

    /// Passes on what it has taken. Returns false if that failed.
    fn flush(&mut self) -> bool;
}

/// What a [`Sink`] did with a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    Yes,
    /// It took this one, and wants no more.
    Last,
    /// It did not take this one, and wants no more.
    No,
}

impl Taken {
    /// Whether the sink wants more.
    pub fn flow(self) -> ControlFlow<()> {
        match self {
            Self::Yes => ControlFlow::Continue(()),
            Self::Last | Self::No => ControlFlow::Break(()),
        }
    }
}

#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    /// `max.poll.records`: how many records are delivered between two flushes.
    slice: usize,
}

impl Delivery {
    /// `props` are a consumer's.
    pub fn new(props: &Properties) -> Self {
        let slice = props.get("max.poll.records").and_then(|count| count.parse().ok());
        Self {
            slice: slice.unwrap_or(500).max(1),
        }
    }

    /// Gives the records of a chunk to a sink. A group's position moves past a record only after the sink has flushed it.
    /// Stops early if the group rebalances: the consumer then returns the rest again, or another member gets it.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been delivered.
    pub fn deliver(self, consumer: &Consumer, chunk: &Chunk, sink: &mut dyn Sink) -> Result<(), ApiError> {
        if !consumer.is_member() {
            return chunk.visit(&mut |record| sink.take(record).flow()).map(drop);
        }
        let Some(turn) = consumer.turn() else { return Ok(()) };
        let settle = |sink: &mut dyn Sink, next: i64| {
            let is_delivered = !consumer.commits() || sink.flush();
            if is_delivered {
                turn.advance(chunk, next);
            }
            is_delivered
        };
        let (mut next, mut count) = (chunk.offsets().start, 0);
        let (mut is_stopped, mut is_broken) = (false, false);
        let visited = chunk.visit(&mut |record| {
            let taken = sink.take(record);
            next = record.received.offset + i64::from(taken != Taken::No);
            count += 1;
            is_stopped = taken != Taken::Yes;
            if !is_stopped && count % self.slice == 0 {
                is_broken = !settle(sink, next);
                is_stopped = is_broken || turn.is_over();
            }
            if is_stopped {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        if let (Ok(end), false) = (&visited, is_stopped) {
            next = *end;
        }
        if !is_broken {
            settle(sink, next);
        }
        visited.map(drop)
    }
}
