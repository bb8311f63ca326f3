//! The records that a producer still has to deliver, as another thread sees them. Feature `librdkafka`.

use std::sync::{Arc, Weak};

use rdkafka::producer::{Producer, ProducerContext, PurgeConfig};

use crate::librdkafka::partitioner::Partitioner;

/// A handle to a producer's queue. It does not keep the producer alive.
pub struct Backlog {
    records: Box<dyn Fn() -> usize + Send + Sync>,
    discard: Box<dyn Fn() + Send + Sync>,
}

impl std::fmt::Debug for Backlog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Backlog").field("records", &self.records()).finish()
    }
}

impl Backlog {
    pub(crate) fn new(
        records: impl Fn() -> usize + Send + Sync + 'static,
        discard: impl Fn() + Send + Sync + 'static,
    ) -> Self {
        Self {
            records: Box::new(records),
            discard: Box::new(discard),
        }
    }

    pub(crate) fn of<C: ProducerContext<Partitioner>, P: Producer<C, Partitioner> + Send + Sync + 'static>(
        producer: &Arc<P>,
    ) -> Self {
        let (counted, purged): (Weak<P>, Weak<P>) = (Arc::downgrade(producer), Arc::downgrade(producer));
        let count = |producer: Arc<P>| usize::try_from(producer.in_flight_count()).unwrap_or(0);
        Self {
            records: Box::new(move || counted.upgrade().map_or(0, count)),
            discard: Box::new(move || {
                if let Some(producer) = purged.upgrade() {
                    producer.purge(PurgeConfig::default().queue().inflight().non_blocking());
                }
            }),
        }
    }

    /// The number of records that are neither acknowledged nor failed.
    pub fn records(&self) -> usize {
        (self.records)()
    }

    /// Fails all these records, which ends the calls that wait for them. Those in flight may still be written.
    pub fn discard(&self) {
        (self.discard)();
    }
}
