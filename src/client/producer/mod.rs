//! The Kafka producer that all of kt's services write with. It sends whole batches, and reports the outcome of each
//! record.
//!
//! ```no_run
//! # async fn demo(admin: kt_client::admin::Admin) -> Result<(), kt_client::producer::Error> {
//! use kt_client::producer::{Options, Outgoing, Producer};
//! let mut producer = Producer::start(admin, Options::default()).await?;
//! let orders = producer.destination(&"orders".into(), None).await?;
//! let mut outbox = producer.outbox();
//! outbox.add(&orders, &Outgoing::new(Some(b"alice"), Some(b"apples")))?;
//! producer.write_all(outbox).await
//! # }
//! ```
//!
//! A request carries one batch for each partition of a leader, and an idempotent producer has up to five batches per
//! partition in flight. Retries and splits keep the order of a partition's records. The producer uses `acks=all`. It
//! has no thread of its own, and only makes progress while [`Producer::next`] is polled.
//!
//! To follow a record through the producer, read the modules in this order:
//!
//! - `outbox` puts records into batches. A caller that already has batches, such as `kt copy`, uses [`Producer::push`].
//! - `batch` and `queue` hold the state of one batch and of one partition. `destination` looks up topics and leaders.
//! - `dispatch` groups the batches into requests, `link` limits the requests to each leader, and `request` sends them.
//! - `responses` handles each response, using the table in `error`. `retries` backs off or fails the batches.
//! - `doubt` resolves the batches whose responses were lost, with the evidence that `inquiry` gets from the cluster.
//! - `transaction` gets producer ids and commits transactions.
//!
//! Two front ends take single records. `stream` serves `kt produce`, and `native` batches and pipelines exactly as
//! Java's producer does, for load tests. The modules `backlog`, `burst`, `record`, `record_size`, `statistics` and
//! `topic_wait` are shared with the producers that are built on librdkafka.

#[doc(hidden)]
pub mod arrivals;
pub mod backlog;
mod batch;
pub(crate) mod batch_limit;
pub mod burst;
mod destination;
mod dispatch;
mod doubt;
mod error;
pub(crate) mod inquiry;
mod key_placement;
mod link;
pub mod native;
mod outbox;
mod queue;
pub mod record;
pub mod record_size;
pub(crate) mod request;
mod responses;
mod retries;
mod settings;
pub mod statistics;
pub mod stream;
pub(crate) mod topic_wait;
mod transaction;

use std::collections::{HashMap, HashSet};
use std::future::poll_fn;
use std::ops::Range;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use indexmap::IndexSet;
use kt_formats::TopicPartition;
use uuid::Uuid;

use self::batch::Batch;
pub use self::destination::{Destination, Destinations};
pub use self::error::{Error, is_about_the_producer};
pub use self::key_placement::{KeyPlacement, crc32_partition_of, fnv1a_partition_of, partition_of};
use self::link::FlowControl;
pub use self::outbox::{OnRefusal, Outbox, Outgoing, Receipt};
use self::queue::Queue;
use self::responses::Response;
use self::settings::Settings;
pub use self::settings::{Identity, Options};
use self::statistics::Traffic;
use crate::admin::Admin;

/// An idle producer with more queues than this drops them all to bound its memory, if it can rebuild their state.
const MAX_IDLE_QUEUES: usize = 10_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerId {
    pub id: i64,
    pub epoch: i16,
}

/// The producer id and base sequence of a batch. A broker uses them to discard a retry of a batch that it already has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sequence {
    pub producer: ProducerId,
    /// The sequence number of the batch's first record.
    pub number: i32,
}

/// Identifies a batch that was passed to [`Producer::push`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct BatchId(u64);

/// A pushed batch, or a range of its records if the producer had to split it. The parts of a partition are reported in
/// order.
#[derive(Clone, Debug)]
pub struct Part {
    pub batch: BatchId,
    pub partition: TopicPartition,
    /// The indexes of these records in the batch that was pushed.
    pub records: Range<usize>,
    /// An encoded batch that contains only these records.
    pub bytes: Bytes,
}

/// The broker's acknowledgement of a [`Part`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Written {
    /// The offset of the part's first record. See [`Written::known_offset`].
    pub offset: i64,
    /// The broker's timestamp, which replaces those of the records in a topic with `LogAppendTime`.
    pub log_append_time_ms: Option<i64>,
}

impl Written {
    const UNKNOWN_OFFSET: i64 = -1;
    const AT_UNKNOWN_OFFSET: Self = Self {
        offset: Self::UNKNOWN_OFFSET,
        log_append_time_ms: None,
    };

    /// `None` if the broker has only confirmed that a retry was a duplicate. `offset` is then -1, as in Java.
    pub fn known_offset(&self) -> Option<i64> {
        (self.offset != Self::UNKNOWN_OFFSET).then_some(self.offset)
    }
}

/// An entry of a response's `record_errors` (KIP-467).
#[derive(Clone, Debug)]
struct InvalidRecord {
    /// The index of the record within its [`Part`].
    index: usize,
    message: Option<String>,
}

/// The final result of writing a [`Part`].
#[derive(Clone, Debug)]
pub struct Outcome {
    pub part: Part,
    pub result: Result<Written, Error>,
    /// Whether the topic may have the records despite an error, for example because a response was lost.
    pub may_be_written: bool,
    record_errors: Vec<InvalidRecord>,
}

impl Outcome {
    fn written(part: Part, written: Written) -> Self {
        Self {
            part,
            result: Ok(written),
            may_be_written: true,
            record_errors: Vec::new(),
        }
    }
}

/// A part and the sequence number that it will be sent with. Without idempotence, `sequence` is `None`.
#[derive(Clone, Debug)]
pub struct Numbered {
    pub part: Part,
    pub sequence: Option<Sequence>,
}

/// What [`Producer::next`] reports.
#[derive(Debug)]
pub enum Progress {
    /// These parts have sequence numbers now, and the next call of [`Producer::next`] sends them. A caller that has to
    /// find them in the topic after a crash can save the numbers first.
    Numbered(Vec<Numbered>),
    /// These parts were written or have failed. Nothing that follows a failed part is written before the next call of
    /// [`Producer::next`]. If a broker has refused a record, the partition's other batches continue. After any other
    /// error, all batches that were queued for the partition fail too.
    Done(Vec<Outcome>),
    /// The outcomes of all pushed batches have been reported.
    Idle,
}

/// Queues batches by partition, and sends them to the partitions' leaders.
pub struct Producer {
    admin: Admin,
    /// A client with separate connections. It is set if the producer may open a second connection to a leader.
    second_admin: Option<Admin>,
    /// The limits on the requests to each leader, by broker id.
    flow_controls: HashMap<i32, FlowControl>,
    settings: Settings,
    destinations: Destinations,
    /// The producer id for partitions that have no sequence yet. A partition that has a sequence keeps its own id.
    id: Option<ProducerId>,
    /// The cluster that has issued the producer ids.
    cluster_id: Option<String>,
    queues: HashMap<TopicPartition, Queue>,
    /// The partitions that may be able to send.
    ready: IndexSet<TopicPartition>,
    /// The requests in flight and the running backoff timers.
    pending: FuturesUnordered<BoxFuture<'static, Response>>,
    partitions_in_transaction: HashSet<TopicPartition>,
    /// The parts for the next [`Progress::Numbered`].
    numbered: Vec<Numbered>,
    /// The outcomes for the next [`Progress::Done`].
    outcomes: Vec<Outcome>,
    last_batch_id: u64,
    traffic: Traffic,
}

impl std::fmt::Debug for Producer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Producer").field("id", &self.id).finish_non_exhaustive()
    }
}

impl Producer {
    /// Starts a producer and gets its producer id. With a transactional id, this fences the earlier producers with that
    /// id and aborts their open transaction.
    ///
    /// The client's properties set `enable.idempotence`, `max.request.size`, `delivery.timeout.ms`, `compression.type`,
    /// `partitioner.ignore.keys` and `metadata.max.age.ms`.
    pub fn start(admin: Admin, options: Options) -> BoxFuture<'static, Result<Self, Error>> {
        async move {
            let settings = Settings::new(&admin, &options);
            let admin = admin.with_timeout(settings.timeout);
            let id = transaction::initial_id(&admin, &settings).await?;

            Ok(Self {
                destinations: options.destinations.unwrap_or_else(|| Destinations::new(&admin)),
                cluster_id: admin.router.cache().cluster_id(),
                admin,
                settings,
                id,
                queues: HashMap::new(),
                ready: IndexSet::new(),
                second_admin: None,
                flow_controls: HashMap::new(),
                pending: FuturesUnordered::new(),
                partitions_in_transaction: HashSet::new(),
                numbered: Vec::new(),
                outcomes: Vec::new(),
                last_batch_id: 0,
                traffic: Traffic::default(),
            })
        }
        .boxed()
    }

    /// Looks up a topic, and waits until the brokers know it. Cached metadata is used only if it includes `partition`.
    pub fn destination(
        &self,
        topic: &Arc<str>,
        partition: Option<i32>,
    ) -> BoxFuture<'static, Result<Destination, Error>> {
        let missing = self.settings.missing_topics;
        self.destinations
            .find(topic, partition, missing.creates, missing.timeout)
    }

    /// Returns the queue of a partition, and creates it on first use.
    fn queue(&mut self, partition: &TopicPartition) -> &mut Queue {
        let backoff = self.admin.backoff();
        let queue = self.queues.entry(partition.clone());
        queue.or_insert_with(|| Queue::new(backoff, self.settings.max_in_flight))
    }

    /// Makes writes to a partition fail if its topic has another id than `topic_id`. By default, the producer expects
    /// the id that the topic has at the first write.
    pub fn expect_topic(&mut self, partition: &TopicPartition, topic_id: Uuid) {
        self.queue(partition).topic_id = topic_id;
    }

    /// Resumes the sequence of an earlier producer, whose last batch may still be in flight.
    pub fn resume(&mut self, partition: &TopicPartition, sequence: Sequence) {
        self.resume_with_unconfirmed(partition, sequence, 1);
    }

    /// Like [`Self::resume`], if the earlier producer may still have batches with up to `records` records in flight.
    pub fn resume_with_unconfirmed(&mut self, partition: &TopicPartition, sequence: Sequence, records: usize) {
        let queue = self.queue(partition);
        queue.sequence = Some(sequence);
        queue.resumed_unconfirmed_records = records;
    }

    /// Lets the producer open a second connection to a nearby leader that gets much data.
    pub fn allow_second_connections(&mut self) {
        self.second_admin = Some(self.admin.with_separate_connections());
    }

    /// Queues a batch of magic 2. Nothing is sent before [`Producer::next`].
    pub fn push(&mut self, partition: &TopicPartition, bytes: Bytes) -> BatchId {
        if self.queues.len() > MAX_IDLE_QUEUES && self.is_idle() {
            self.forget_partitions();
        }

        self.last_batch_id += 1;
        let id = BatchId(self.last_batch_id);

        let queue = self.queue(partition);
        queue.batches.push_back(Batch::new(id, bytes));
        if !queue.is_waiting {
            self.ready.insert(partition.clone());
        }
        id
    }

    /// Queues a batch in the place of one that has just failed.
    fn push_front(&mut self, partition: &TopicPartition, id: BatchId, bytes: Bytes) {
        self.queue(partition).batches.push_front(Batch::new(id, bytes));
        self.ready.insert(partition.clone());
    }

    /// Removes and returns the unsent batches that are queued behind a refused record, in order. They get no outcomes.
    fn withdraw(&mut self, partition: &TopicPartition) -> Vec<Part> {
        let withdrawn = self.queue(partition).take_unsent();
        withdrawn.iter().map(|batch| batch.part(partition)).collect()
    }

    /// Whether a part that has failed because its topic was created again can be written to the new one.
    fn may_resend_to_new_topic(&self, outcome: &Outcome) -> bool {
        // Without idempotence, the user has accepted that a retry may duplicate records.
        !outcome.may_be_written || !self.settings.is_idempotent
    }

    /// Drops all queues, unless they hold state that the producer cannot rebuild: sequence numbers that the caller or a
    /// transaction depends on, or the topic ids that writes are checked against.
    fn forget_partitions(&mut self) {
        if self.settings.may_renew_producer_id() && self.settings.follows_recreated {
            self.queues.clear();
            self.id = None;
        }
    }

    pub fn is_idle(&self) -> bool {
        self.ready.is_empty() && self.pending.is_empty() && self.outcomes.is_empty()
    }

    /// Drops the batches that have not been sent. They get no outcomes.
    pub fn discard_queued(&mut self) {
        for queue in self.queues.values_mut() {
            queue.take_unsent();
        }

        // A batch that waits for a retry stays queued, because the producer still has to find out whether it was
        // written.
        self.ready
            .retain(|partition| !self.queues[partition].batches.is_empty());
    }

    /// Drops all batches, also those that were just numbered. The producer must not be used again.
    pub fn abandon(&mut self) {
        self.pending.clear();
        self.ready.clear();
        self.queues.clear();
    }

    /// Sends the batches that are ready, and waits until there is progress to report. Cancel safe.
    pub async fn next(&mut self) -> Progress {
        poll_fn(|context| self.poll_next(context)).await
    }

    fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Progress> {
        loop {
            if !self.outcomes.is_empty() {
                return Poll::Ready(Progress::Done(std::mem::take(&mut self.outcomes)));
            }

            // `dispatch` only creates the requests' futures. Nothing is sent until they are polled below, so the caller
            // sees the sequence numbers first.
            self.dispatch();
            if !self.numbered.is_empty() {
                return Poll::Ready(Progress::Numbered(std::mem::take(&mut self.numbered)));
            }
            // `dispatch` may have failed batches, or left partitions ready. Both are handled before waiting.
            if !self.outcomes.is_empty() || !self.ready.is_empty() {
                continue;
            }

            match ready!(self.pending.poll_next_unpin(context)) {
                Some(response) => self.handle(response),
                None => return Poll::Ready(Progress::Idle),
            }
        }
    }

    /// With `acks=0`, waits until the leaders have read all records, so that closing the connections loses none. A
    /// broker handles the requests of a connection in order, so the response to one more request proves that.
    async fn wait_until_leaders_have_read(&mut self) {
        if self.settings.acks == request::Acks::None {
            let admin = self.admin.once();
            futures_util::future::join_all(self.flow_controls.keys().map(|leader| admin.ping(*leader))).await;
        }
    }

    /// Sends all that was pushed, and returns the outcomes. After the first error, it only waits for the batches in
    /// flight.
    pub fn flush(&mut self) -> BoxFuture<'_, Vec<Outcome>> {
        async move {
            let mut collected = Vec::new();
            loop {
                match self.next().await {
                    Progress::Numbered(_) => {}
                    Progress::Done(outcomes) => {
                        if outcomes.iter().any(|outcome| outcome.result.is_err()) {
                            self.discard_queued();
                        }
                        collected.extend(outcomes);
                    }
                    Progress::Idle => return collected,
                }
            }
        }
        .boxed()
    }
}
