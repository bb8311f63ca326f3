//! Copies a fixed set of partitions for `kt mirror`. One such period of copying is a [`Shift`]. `flow.rs` ends it, and
//! starts another, whenever the topics or the assignment of this process change.
//!
//! ```text
//!                     +-> channel -> Writer -> producer -> records and positions in the target
//! source -> consumer -+
//!                     +-> channel -> Writer -> producer -> ...
//! ```
//!
//! A partition's *position* says how far it has been copied, and is where a shift resumes. Positions are stored in the
//! target's offsets topic, whose partitions are called *slots*. The processes of a flow divide the slots among
//! themselves, and each copies the source partitions whose positions are in its slots.
//!
//! Concurrently, a shift writes MirrorMaker 2's offset syncs, which map source offsets to target offsets, and its
//! checkpoints, which are the translated offsets of groups. A flow with a `host` runs as a Kafka Connect connector.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use kt_client::admin::Admin;
use kt_client::consumer::{Assignment, Consumer, Event, KnownTopic, Scope, Settings, Start};
use kt_client::producer::{self, Identity, Producer};
use kt_client::wording;
use kt_formats::TopicPartition;
use kt_records::{Chunk, Selection, Times};
use tokio::sync::{Notify, Semaphore, mpsc};

use super::Flow;
use super::checkpoints::Checkpoints;
use super::formats::{Entry, Position};
use super::internal::Appender;
use super::rewritten::{BatchesForTopic, Rewritten, TransformTargets};
use super::survey::MirroredTopic;
use super::trouble::Warnings;
use super::writer::{PendingWrite, Progress, Writer};
use crate::accounting::account::Epoch;
use crate::error::{Error, Result};
use crate::options::BATCH_BYTES;
use crate::transfer::shape::{Piece, Shaper};
use crate::transfer::source::FetchedBatches;

/// The limit on records that have been read but not yet written, in KiB.
const QUEUE_KIB: u32 = 6 << 10;
/// How long an ending shift may take to write the records that it has read. The next shift copies the rest.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
/// How many commits may have offset syncs waiting to be written.
const SYNC_BACKLOG: usize = 256;

/// A source partition that this process is responsible for.
pub(super) struct AssignedPartition<'a> {
    pub topic: &'a MirroredTopic,
    pub partition: TopicPartition,
    /// The partition's copy in the target.
    pub remote: TopicPartition,
    /// The key of the partition's position in the offsets topic.
    pub position_key: Vec<u8>,
    /// The partition of the offsets topic to which that key hashes.
    pub slot: i32,
}

impl<'a> AssignedPartition<'a> {
    /// Returns the partitions of `topics` that belong to `slots`. A connector's task only gets its share of them.
    pub fn in_slots(flow: &Flow, topics: &'a [MirroredTopic], slots: &BTreeSet<i32>, slot_count: usize) -> Vec<Self> {
        let task_share = flow.task_partitions.as_ref();
        let mut assigned = Vec::new();

        for topic in topics {
            for number in 0..topic.partitions {
                let partition = TopicPartition::new(topic.name.clone(), number);
                let position_key = Position::key(flow.connector(), &flow.names.source, &partition);
                let slot = Position::slot(&position_key, slot_count);

                let is_for_this_task = task_share.is_none_or(|share| share.has_partition(&partition));
                if is_for_this_task && slots.contains(&slot) {
                    assigned.push(Self {
                        topic,
                        partition,
                        remote: TopicPartition::new(topic.remote.clone(), number),
                        position_key,
                        slot,
                    });
                }
            }
        }
        assigned
    }
}

/// The clients and the state that all shifts of a flow share.
pub(super) struct FlowContext<'a> {
    pub flow: &'a Flow,
    pub source: Admin,
    pub target: Admin,
    /// Requests an immediate survey, which lists the source's topics and creates their copies in the target.
    pub survey_now: Notify,
    /// The topics of the first survey, sorted by name. Any other partition has appeared while the flow was running.
    pub first_topics: OnceCell<Arc<[MirroredTopic]>>,
}

pub(super) struct Shift<'a> {
    pub flow: &'a Flow,
    pub context: &'a FlowContext<'a>,
    topics: &'a [MirroredTopic],
    slots: &'a BTreeSet<i32>,
    /// The number of partitions of the offsets topic.
    pub slot_count: usize,
    pub assigned: Vec<AssignedPartition<'a>>,
}

/// The slots whose partitions one producer writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ProducerScope {
    AllSlots,
    Slot(i32),
}

impl ProducerScope {
    fn covers(self, slot: i32) -> bool {
        match self {
            Self::AllSlots => true,
            Self::Slot(only) => only == slot,
        }
    }
}

/// Leads the records of a source partition to its writer.
struct Route<'a> {
    topic: &'a MirroredTopic,
    writer: mpsc::UnboundedSender<PendingWrite<'a>>,
    /// The index of the partition in the writer's list.
    partition_index: usize,
}

type Routes<'a> = HashMap<&'a TopicPartition, Route<'a>>;

/// Adds a route to `writer` for each of the partitions that it writes.
fn add_routes<'a>(
    routes: &mut Routes<'a>,
    partitions: &[Progress<'a>],
    writer: &mpsc::UnboundedSender<PendingWrite<'a>>,
) {
    for (partition_index, progress) in partitions.iter().enumerate() {
        let assigned = progress.assigned;
        let route = Route {
            topic: assigned.topic,
            writer: writer.clone(),
            partition_index,
        };
        routes.insert(&assigned.partition, route);
    }
}

/// The share of [`QUEUE_KIB`] that the pieces (batches for the target) take. It is capped, because a semaphore never
/// grants more than its total.
fn queue_kib_of(pieces: &[Piece]) -> u32 {
    let kib = pieces.iter().map(|piece| piece.size() / 1024 + 1).sum::<usize>();
    u32::try_from(kib).unwrap_or(u32::MAX).min(QUEUE_KIB)
}

impl<'a> Shift<'a> {
    pub fn new(
        context: &'a FlowContext<'a>,
        topics: &'a [MirroredTopic],
        slots: &'a BTreeSet<i32>,
        slot_count: usize,
    ) -> Self {
        Self {
            flow: context.flow,
            context,
            topics,
            slots,
            slot_count,
            assigned: AssignedPartition::in_slots(context.flow, topics, slots, slot_count),
        }
    }

    /// Copies until `end` completes or an error occurs.
    pub async fn run(&self, end: impl Future<Output = ()>) -> Result {
        let flow = self.flow;
        let memory = Semaphore::new(QUEUE_KIB as usize);
        tokio::pin!(end);

        // The producers start first, because that fences the previous owners, who could still move the positions.
        let startup = async {
            let producers = self.start_producers().await?;
            let partitions = self.read_positions().await?;
            Ok::<_, Error>((producers, partitions))
        };
        let (mut producers, mut partitions) = tokio::select! {
            biased;
            () = &mut end => return Ok(()),
            started = startup => started?,
        };

        let starts: Vec<_> = partitions
            .iter()
            .map(|progress| Assignment::new(progress.assigned.partition.clone(), progress.start()))
            .collect();
        self.report_start(&starts, &partitions);

        // Each producer gets a writer, and each partition a route to the writer of its slot.
        let (sync_sender, sync_receiver) = mpsc::channel(SYNC_BACKLOG);
        let mut routes = Routes::new();
        let mut writers = Vec::new();
        while let Some((scope, mut producer)) = producers.pop_first() {
            let writer_partitions: Vec<_> = partitions
                .extract_if(.., |progress| scope.covers(progress.assigned.slot))
                .collect();
            for progress in &writer_partitions {
                producer.expect_topic(&progress.assigned.remote, progress.assigned.topic.ids.target);
            }

            let (sender, receiver) = mpsc::unbounded_channel();
            add_routes(&mut routes, &writer_partitions, &sender);

            let writer = Writer::new(flow, producer, writer_partitions, sync_sender.clone());
            writers.push(writer.run(receiver));
        }

        // `write_syncs` ends when all senders are gone, so only the writers may hold one.
        drop(sync_sender);

        let writing = async {
            let (result, ()) = tokio::join!(try_join_all(writers), self.write_syncs(sync_receiver));
            result
        };
        tokio::pin!(writing);
        let checkpoints = Checkpoints::new(flow, &self.context.source, &self.context.target, &self.assigned);

        // Without partitions, the writers end at once. `writing` is not polled here then, because it is awaited below,
        // and a future that has completed must not be polled again.
        let read_result = tokio::select! {
            biased;
            () = end => Ok(()),
            Err(e) = &mut writing, if !starts.is_empty() => return Err(e),
            result = self.read(starts.clone(), routes, &memory) => result,
            never = checkpoints.run() => match never {},
        };

        // The routes were dropped with the reader. That closes the channels, so the writers commit and end.
        match tokio::time::timeout(DRAIN_TIMEOUT, writing).await {
            Ok(write_result) => read_result.and(write_result.map(drop)),
            Err(_timed_out) => read_result,
        }
    }

    /// Tells the log and the metrics where the shift starts.
    fn report_start(&self, starts: &[Assignment], partitions: &[Progress<'_>]) {
        let flow = self.flow;
        tracing::info!("{flow}: mirroring {} of the source's partitions", starts.len());

        let skipped: Vec<_> = starts
            .iter()
            .filter(|assignment| assignment.start == Start::Latest)
            .map(|assignment| &assignment.partition)
            .collect();
        if !skipped.is_empty() {
            let partitions = wording::list("partition", &skipped);
            tracing::warn!(
                "{flow}: skipping the existing records of {partitions}: there is no position, \
                 and auto.offset.reset is latest"
            );
        }

        // The empty range tells the metrics where reading starts, and that the end is not known yet.
        flow.gauge.assign(partitions.iter().map(|progress| {
            let offsets = progress.next.map(|next| next..next);
            (progress.assigned.partition.clone(), offsets)
        }));
    }

    /// Starts the producers, and returns them by the slots that they write.
    ///
    /// With exactly-once, each slot needs a transactional producer of its own, because slots move between processes.
    /// A connector's task, and a flow without exactly-once, use a single producer.
    #[expect(clippy::disallowed_methods, reason = "a mirror writes what MirrorMaker 2 would")]
    async fn start_producers(&self) -> Result<BTreeMap<ProducerScope, Producer>> {
        let client = self.flow.target.producer().await?;
        let start = |transactional_id: Option<String>| {
            let identity = match transactional_id {
                Some(id) => Identity::Transactional(id),
                None => Identity::Own,
            };
            let options = producer::Options {
                identity,
                ..producer::Options::default()
            };
            Producer::start(client.clone(), options)
        };

        let is_connector_task = self.flow.host.is_some();
        if !self.flow.is_exactly_once || is_connector_task {
            let transactional_id = self.flow.host.as_ref().and_then(|host| host.transactional_id.clone());
            let producer = start(transactional_id).await?;
            return Ok(BTreeMap::from([(ProducerScope::AllSlots, producer)]));
        }

        // MirrorMaker 2's tasks have transactional ids of the same form. So its ACLs also cover kt, and starting these
        // producers aborts the transactions that it has left open.
        let producers = self.slots.iter().map(async |slot| {
            let transactional_id = format!("{}-{}-{slot}", self.flow.group_id, self.flow.connector());
            let producer = start(Some(transactional_id)).await?;
            Ok((ProducerScope::Slot(*slot), producer))
        });
        join_all(producers).await.into_iter().collect()
    }

    /// Consumes the source, and passes the records to the writers. This only returns with an error.
    async fn read<'b>(&self, starts: Vec<Assignment>, routes: Routes<'b>, memory: &'b Semaphore) -> Result {
        let flow = self.flow;
        let mut props = flow.source.consumer.clone();
        // If retention deletes records before they are copied, the mirror resumes at the oldest record that is left.
        props.set("auto.offset.reset", "earliest");

        let known_topics: Vec<_> = self
            .topics
            .iter()
            .map(|topic| KnownTopic {
                name: topic.name.clone(),
                id: topic.ids.source,
                partitions: topic.partitions,
            })
            .collect();
        let mut consumer = Consumer::assigned(Settings::new(&props), starts, Scope::Assigned, &known_topics)?;
        let mut transform_targets = TransformTargets::default();

        loop {
            match consumer.next().await? {
                Event::Records(chunk) => {
                    self.send_to_writer(chunk, &routes, &mut transform_targets, memory)
                        .await?
                }
                // The survey creates the partition or topic in the target, and the next shift copies it.
                Event::NewPartition(_) | Event::NewTopic(_) => {
                    if flow.refresh_topics.is_some() {
                        self.context.survey_now.notify_one();
                    }
                }
                // A recreated topic normally ends the shift, in the next arm. But without topic ids, a new shift has
                // less evidence that the stored positions belong to the deleted topic, so this one keeps running.
                Event::Recreated(change) if change.topic_id.is_nil() => {
                    tracing::warn!("{flow}: {change}");
                    self.context.survey_now.notify_one();
                }
                Event::Recreated(change) => return Err(Error::SourceRecreated(change.topic.to_string())),
                Event::Deleted(change) => {
                    flow.gauge.remove_topic(&change.topic);
                    tracing::warn!("{flow}: {change}");
                }
                Event::Gap(gap) => {
                    flow.gauge.count_errors(1);
                    tracing::warn!("{flow}: {gap}");
                }
                Event::Assigned(_) | Event::End => {}
            }
        }
    }

    /// Turns fetched records into batches for the target, and sends them to their writer once memory is available.
    async fn send_to_writer<'b>(
        &self,
        chunk: Chunk,
        routes: &Routes<'b>,
        transform_targets: &mut TransformTargets,
        memory: &'b Semaphore,
    ) -> Result {
        let fetched = FetchedBatches::of(&chunk)?;
        let route = &routes[&fetched.partition];
        let topic = route.topic;
        let number = fetched.partition.partition;
        let hooks = self.flow.host.as_ref().map(|host| &*host.hooks);
        let mark = self.mark_of(&fetched)?;

        // A worker's transforms may change the records, and spread them over several topics.
        let batches_by_topic = match hooks {
            Some(hooks) if hooks.rewrites() => {
                Rewritten::of(hooks, &TopicPartition::new(topic.remote.clone(), number), &fetched)?
            }
            _ => vec![BatchesForTopic {
                target_topic: topic.remote.clone(),
                fetched,
            }],
        };
        drop(chunk);

        for BatchesForTopic { target_topic, fetched } in batches_by_topic {
            let destination = TopicPartition::new(target_topic, number);
            let mut max_batch_bytes = topic.max_batch_bytes;
            if let Some(hooks) = hooks
                && !fetched.batches.is_empty()
            {
                if destination.topic != topic.remote {
                    max_batch_bytes = transform_targets
                        .prepare(self.flow, hooks, &self.context.target, topic, &destination)
                        .await?;
                }
                hooks.uses(&destination.topic);
            }

            let pieces = self.fit_to_target(&fetched, max_batch_bytes)?;
            let start_offset = fetched.offsets.start;
            let epochs = Epoch::of(&fetched);

            // The fetched batches are freed before the wait for memory, which may be long.
            drop(fetched);
            let memory_permit = memory.acquire_many(queue_kib_of(&pieces)).await.ok();

            // Sending only fails if the writer has ended, and then the writer returns its own error.
            let _ = route.writer.send(PendingWrite {
                partition_index: route.partition_index,
                start_offset,
                destination,
                pieces,
                epochs,
                mark,
                memory_permit,
            });
        }
        Ok(())
    }

    /// Fits the batches to the target's size limit and codec, without filtering or changing any record. Each
    /// resulting [`Piece`] is a batch, with the source offsets of its records.
    fn fit_to_target(&self, fetched: &FetchedBatches, max_batch_bytes: usize) -> Result<Vec<Piece>> {
        let shaper = Shaper {
            selection: &Selection::default(),
            times: Times::ALL,
            masks: &[],
            translator: None,
            already_in_target: HashMap::new(),
            needed_tombstones: HashMap::new(),
            limit: max_batch_bytes,
            preferred_batch_bytes: BATCH_BYTES,
            keeps_offsets: false,
            codec: self.flow.codec,
            joins_compressed: true,
        };
        shaper.shape(fetched, &mut [])
    }

    /// Writes the offset syncs of each commit, until all writers have ended.
    ///
    /// A missing sync only makes the translation of group offsets less exact, so a failure never blocks the records.
    async fn write_syncs(&self, mut receiver: mpsc::Receiver<Vec<Entry>>) {
        let Some(topic) = &self.flow.syncs else { return };
        let mut appender = Appender::new(self.flow.side_of_syncs(), topic);
        let mut warnings = Warnings::default();
        let mut commits = Vec::new();
        let mut backoff = self.context.target.backoff();

        // The first iteration only creates the topic, which may be impossible later, while a broker is down.
        loop {
            let entries: Vec<_> = commits.drain(..).flatten().collect();
            while let Err(e) = appender.append(&entries).await {
                let problem = format!("no offset syncs, so groups are not translated: {e}");
                warnings.set(self.flow, [problem]);
                if receiver.is_closed() {
                    return;
                }
                backoff.wait().await;
            }
            backoff.reset();

            if receiver.recv_many(&mut commits, SYNC_BACKLOG).await == 0 {
                return;
            }
        }
    }
}
