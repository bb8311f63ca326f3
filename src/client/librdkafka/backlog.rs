//! Lets another thread count or discard the records that a librdkafka producer has not delivered yet. Feature
//! `librdkafka`.

use std::sync::{Arc, Weak};

use rdkafka::producer::{Producer, ProducerContext, PurgeConfig};

use crate::librdkafka::partitioner::Partitioner;
#[doc(inline)]
pub use crate::producer::backlog::Backlog;

impl Backlog {
    pub(crate) fn of<C: ProducerContext<Partitioner>, P: Producer<C, Partitioner> + Send + Sync + 'static>(
        producer: &Arc<P>,
    ) -> Self {
        // The references are weak, so that a backlog does not keep its producer alive.
        let counted: Weak<P> = Arc::downgrade(producer);
        let purged: Weak<P> = Arc::downgrade(producer);
        let count = |producer: Arc<P>| usize::try_from(producer.in_flight_count()).unwrap_or(0);
        let discard = move || {
            if let Some(producer) = purged.upgrade() {
                producer.purge(PurgeConfig::default().queue().inflight().non_blocking());
            }
        };

        Self::new(move || counted.upgrade().map_or(0, count), discard)
    }
}
