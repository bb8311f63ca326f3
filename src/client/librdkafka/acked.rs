//! A producer that reports the outcome of every record: its partition and offset, or the error. Feature `librdkafka`.
//!
//! It is slower than [`crate::librdkafka::bulk`], which only counts records. [`crate::librdkafka::produce`] reports
//! only failures.

use std::sync::Arc;

use rdkafka::message::{DeliveryResult, Message as _};
use rdkafka::producer::{Producer as _, ProducerContext, ThreadedProducer};
use tokio::sync::mpsc;

use crate::error::ApiError;
use crate::librdkafka::backlog::Backlog;
use crate::librdkafka::destination::batch_bytes;
use crate::librdkafka::produce::{
    Destination, OutgoingRecord, ProducerCallbacks, SendRules, check_acknowledged, enqueue, flush, to_api_error,
};
use crate::librdkafka::producer::send_one_request_at_a_time;
use crate::librdkafka::{self, DataConfig, partitioner::Partitioner};
use crate::props::Properties;

/// The outcome of a record.
#[derive(Clone, Debug)]
pub struct Report {
    /// The tag passed to [`AckedProducer::send`].
    pub tag: usize,
    /// Partition and offset. The offset is -1 with `acks=0`.
    pub result: Result<(i32, i64), ApiError>,
}

/// The reports of an [`AckedProducer`], in order of completion.
pub type Reports = mpsc::UnboundedReceiver<Report>;

type Context = ProducerCallbacks<mpsc::UnboundedSender<Report>>;

impl ProducerContext<Partitioner> for Context {
    type DeliveryOpaque = usize;

    fn get_custom_partitioner(&self) -> Option<&Partitioner> {
        Some(&self.rules().partitioner)
    }

    fn delivery(&self, result: &DeliveryResult<'_>, tag: usize) {
        let result = match result {
            Ok(message) => {
                // SAFETY: the message is alive, and is that of a delivery report.
                let acknowledged = unsafe { check_acknowledged(message.ptr()) };
                acknowledged.map(|()| (message.partition(), message.offset()))
            }
            Err((e, _)) => Err(to_api_error(e)),
        };

        let report_sender = self.extra();
        // Fails only if the receiver of the reports has been dropped.
        let _ = report_sender.send(Report { tag, result });
    }
}

/// A producer that preserves the order of its records.
pub struct AckedProducer {
    inner: Arc<ThreadedProducer<Context, Partitioner>>,
    /// Reports the records that cannot be queued, for which librdkafka never calls `delivery`.
    report_sender: mpsc::UnboundedSender<Report>,
}

impl std::fmt::Debug for AckedProducer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AckedProducer").finish_non_exhaustive()
    }
}

impl AckedProducer {
    /// Creates a producer from Java's producer properties, including `bootstrap.servers`. Does not connect yet.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting.
    pub fn new(props: &Properties) -> Result<(Self, Reports), ApiError> {
        let (report_sender, reports) = mpsc::unbounded_channel();

        Ok((Self::create(librdkafka::producer(props)?, report_sender)?, reports))
    }

    fn create(mut config: DataConfig, report_sender: mpsc::UnboundedSender<Report>) -> Result<Self, ApiError> {
        send_one_request_at_a_time(&mut config);

        let context = Context::new(config.context()?, SendRules::new(&mut config), report_sender.clone());
        let inner = config.create(context, |producer: &ThreadedProducer<Context, Partitioner>| {
            producer.client()
        })?;

        Ok(Self {
            inner: Arc::new(inner),
            report_sender,
        })
    }

    /// Replaces the client if its batches could exceed the limit of a topic. To be called before the first record, and
    /// with the properties of [`Self::new`]. An earlier [`Self::backlog`] does not see the new client.
    ///
    /// # Errors
    /// Those of [`Self::new`].
    pub fn fit_batches(&mut self, props: &Properties, destination: Destination) -> Result<(), ApiError> {
        let mut config = librdkafka::producer(props)?;

        if batch_bytes(&config) > destination.fit_batches(&mut config) {
            *self = Self::create(config, self.report_sender.clone())?;
        }
        Ok(())
    }

    /// Queues a record, blocking while the buffer is full. Its report carries `tag`.
    pub fn send(&self, record: OutgoingRecord<'_>, tag: usize) {
        if let Err(e) = enqueue(&self.inner, &record, record.headers, tag, &|| false) {
            let result = Err(e);
            // Fails only if the receiver of the reports has been dropped.
            let _ = self.report_sender.send(Report { tag, result });
        }
    }

    /// A handle to the records that are not acknowledged yet.
    pub fn backlog(&self) -> Backlog {
        Backlog::of(&self.inner)
    }

    /// Sends the records that are waiting for `linger.ms`. Unlike [`AckedProducer::flush`], it blocks for 50 ms at
    /// most.
    pub fn hurry(&self) {
        // SAFETY: the client lives as long as `self`.
        unsafe { rdkafka_sys::rd_kafka_flush(self.inner.client().native_ptr(), 50) };
    }

    /// Waits until every record has been reported, at most `delivery.timeout.ms`.
    pub fn flush(&self) {
        flush(&self.inner);
    }
}
