//! Delivers a consumer's records to a [`Sink`]. A group's position moves past a record only after the sink has taken
//! and flushed it, so the group never commits a record that was not delivered.

use std::ops::ControlFlow;

use kt_client::ApiError;
use kt_client::consumer::Consumer;
use kt_client::props::Properties;
use kt_formats::TopicPartition;

use super::{Chunk, OwnedRecord, Record};

/// How much of a chunk a sink sees in advance.
const AHEAD_RECORDS: usize = 16_384;
const AHEAD_BYTES: usize = 2 << 20;

/// Where records go.
pub trait Sink {
    fn take(&mut self, record: &Record<'_>) -> Taken;

    /// Writes out the records that the sink has taken. Returns false if that failed.
    fn flush(&mut self) -> bool;

    /// Whether the group's position must not move to this offset yet. The sink then sets it later, or never.
    fn holds_position(&mut self, _partition: &TopicPartition, _offset: i64) -> bool {
        false
    }

    /// Whether the sink has no use for a record, which it then neither takes nor sees in advance.
    fn skips(&self, _record: &Record<'_>) -> bool {
        false
    }

    /// Whether [`Self::look_ahead`] is worth a copy of each record.
    fn looks_ahead(&self) -> bool {
        false
    }

    /// Announces the records that [`Self::take`] gets next, in place of those that were announced before.
    fn look_ahead(&mut self, _records: &[OwnedRecord]) {}
}

/// What a [`Sink`] did with a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// The sink took this record, and wants more.
    Yes,
    /// The sink took this record, and wants no more.
    Last,
    /// The sink did not take this record, and wants no more.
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

/// Passes records to a sink, and advances the group's position after each flush.
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    /// `max.poll.records`: how many records are delivered between two flushes.
    records_per_flush: usize,
}

impl Delivery {
    /// `props` are consumer properties.
    pub fn new(props: &Properties) -> Self {
        let records_per_flush = props.get("max.poll.records").and_then(|count| count.parse().ok());
        Self {
            records_per_flush: records_per_flush.unwrap_or(500).max(1),
        }
    }

    /// Gives the records of a chunk to a sink. Stops early if the group rebalances: the consumer then returns the
    /// remaining records again, or another member gets them.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been delivered.
    pub fn deliver(self, consumer: &Consumer, chunk: &Chunk, sink: &mut dyn Sink) -> Result<(), ApiError> {
        // A consumer outside a group has no position to advance.
        if !consumer.is_member() {
            return visit(chunk, sink, |sink, record| sink.take(record).flow()).map(drop);
        }

        // The guard delays rebalances until it is dropped. There is none if a rebalance has already happened, so that
        // the chunk may belong to another member.
        let Some(rebalance_guard) = consumer.turn() else {
            return Ok(());
        };

        // Returns false if the flush has failed. A consumer that never commits can advance without one.
        let flush_and_advance = |sink: &mut dyn Sink, next_offset: i64| {
            let is_delivered = !consumer.commits() || sink.flush();
            let is_held = is_delivered && consumer.commits() && sink.holds_position(chunk.partition(), next_offset);

            if is_delivered && !is_held {
                rebalance_guard.advance(chunk, next_offset);
            }
            is_delivered
        };

        let mut next_offset = chunk.offsets().start;
        let mut records_offered = 0;
        let mut is_stopped = false;
        let mut has_flush_failed = false;

        let visited = visit(chunk, sink, |sink, record| {
            let taken = sink.take(record);
            next_offset = match taken {
                Taken::Yes | Taken::Last => record.received.offset + 1,
                Taken::No => record.received.offset,
            };
            records_offered += 1;

            is_stopped = taken != Taken::Yes;
            if !is_stopped && records_offered % self.records_per_flush == 0 {
                has_flush_failed = !flush_and_advance(sink, next_offset);
                // The guard "is over" once a rebalance is waiting for it.
                is_stopped = has_flush_failed || rebalance_guard.is_over();
            }

            if is_stopped {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });

        // If the sink has taken all records, the position also moves past any offsets without a visible record at the
        // end of the chunk, such as transaction markers.
        if !is_stopped && let Ok(end) = &visited {
            next_offset = *end;
        }

        if !has_flush_failed {
            flush_and_advance(sink, next_offset);
        }
        visited.map(drop)
    }
}

/// Like [`Chunk::visit`], but lets the sink look ahead.
fn visit(
    chunk: &Chunk,
    sink: &mut dyn Sink,
    mut each: impl FnMut(&mut dyn Sink, &Record<'_>) -> ControlFlow<()>,
) -> Result<i64, ApiError> {
    if !sink.looks_ahead() {
        return chunk.visit(&mut |record| {
            if sink.skips(record) {
                return ControlFlow::Continue(());
            }
            each(sink, record)
        });
    }

    let mut pass_on = |sink: &mut dyn Sink, held: &mut Vec<OwnedRecord>| {
        sink.look_ahead(held);
        let flow = held
            .drain(..)
            .try_for_each(|record| record.with(|record| each(sink, &record)));

        sink.look_ahead(&[]);
        flow
    };

    let mut held = Vec::new();
    let mut held_bytes = 0;
    let mut flow = ControlFlow::Continue(());
    let visited = chunk.visit(&mut |record| {
        if sink.skips(record) {
            return ControlFlow::Continue(());
        }

        let copy = OwnedRecord::new(record);
        held_bytes += copy.size_in_bytes();
        held.push(copy);

        if held.len() >= AHEAD_RECORDS || held_bytes >= AHEAD_BYTES {
            held_bytes = 0;
            flow = pass_on(sink, &mut held);
        }
        flow
    });

    // A sink that stops before a corrupt batch does not get to it.
    if flow.is_continue() && pass_on(sink, &mut held).is_break() {
        return Ok(chunk.offsets().start);
    }
    visited
}
