//! A *shift* copies a fixed set of partitions, from their stored positions until the assignment or the topics change.
//!
//! One consumer reads all the partitions, and passes the records through channels to one [`Writer`] per producer. The
//! offset syncs and the checkpoints are written concurrently.
//!
//! A partition's *position* says how far it has been copied. Its *slot* is the partition of the offsets topic that
//! stores that position. The processes of a flow divide the slots among themselves.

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
use kt_ops::records::{Chunk, Selection, Times};
use tokio::sync::{Notify, Semaphore, mpsc};

use super::Flow;
use super::checkpoints::Checkpoints;
use super::formats::{Entry, Position};
use super::internal::Appender;
use super::rewritten::{Rewritten, TransformTargets};
use super::survey::MirroredTopic;
use super::trouble::Warnings;
use super::writer::{Fetched, Progress, Writer};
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

                if task_share.is_none_or(|share| share.has_partition(&partition)) && slots.contains(&slot) {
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
    /// Requests an immediate survey of the topics.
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

/// Leads the records of a source partition to its writer.
struct Route<'a> {
    topic: &'a MirroredTopic,
    writer: mpsc::UnboundedSender<Fetched<'a>>,
    /// The index of the partition in the writer's list.
    partition_index: usize,
}

type Routes<'a> = HashMap<&'a TopicPartition, Route<'a>>;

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
        let (mut producers, mut partitions) = tokio::select! {
            biased;
            () = &mut end => return Ok(()),
            ready = async { Ok::<_, Error>((self.start_producers().await?, self.positions().await?)) } => ready?,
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
        while let Some((slot, mut producer)) = producers.pop_first() {
            let writer_partitions: Vec<_> = partitions
                .extract_if(.., |progress| slot.is_none_or(|slot| slot == progress.assigned.slot))
                .collect();
            let (sender, receiver) = mpsc::unbounded_channel();

            for (partition_index, progress) in writer_partitions.iter().enumerate() {
                let assigned = progress.assigned;
                let route = Route {
                    topic: assigned.topic,
                    writer: sender.clone(),
                    partition_index,
                };
                routes.insert(&assigned.partition, route);
                producer.expect_topic(&assigned.remote, assigned.topic.ids.target);
            }
            writers.push(Writer::new(flow, producer, writer_partitions, sync_sender.clone()).run(receiver));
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

    /// Tells the log and the gauge where the shift starts.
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

        flow.gauge.assign(partitions.iter().map(|progress| {
            let offsets = progress.next.map(|next| next..next);
            (progress.assigned.partition.clone(), offsets)
        }));
    }

    /// Starts the producers, and returns them by slot. The key `None` stands for all slots.
    ///
    /// With exactly-once, each slot needs a transactional producer of its own, because slots move between processes.
    /// A connector's task, and a flow without exactly-once, use a single producer.
    async fn start_producers(&self) -> Result<BTreeMap<Option<i32>, Producer>> {
        let client = self.flow.target.producer().await?;
        let start = |transactional_id: Option<String>| {
            let options = producer::Options {
                identity: transactional_id.map_or(Identity::Own, Identity::Transactional),
                ..producer::Options::default()
            };
            Producer::start(client.clone(), options)
        };

        if !self.flow.is_exactly_once || self.flow.host.is_some() {
            let transactional_id = self.flow.host.as_ref().and_then(|host| host.transactional_id.clone());
            return Ok([(None, start(transactional_id).await?)].into());
        }

        // MirrorMaker 2's tasks have transactional ids of the same form. So its ACLs also cover kt, and starting these
        // producers aborts the transactions that it has left open.
        let producers = self.slots.iter().map(async |slot| {
            let transactional_id = format!("{}-{}-{slot}", self.flow.group_id, self.flow.connector());
            Ok((Some(*slot), start(Some(transactional_id)).await?))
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
                // Without topic ids, a new shift could not tell that the stored positions belong to the deleted topic.
                // Only this shift knows that, so it keeps running.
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
        let load = FetchedBatches::of(&chunk)?;
        let route = &routes[&load.partition];
        let topic = route.topic;
        let number = load.partition.partition;
        let hooks = self.flow.host.as_ref().map(|host| &*host.hooks);

        // A worker's transforms may change the records, and spread them over several topics.
        let loads_by_topic = match hooks {
            Some(hooks) if hooks.rewrites() => {
                Rewritten::of(hooks, &TopicPartition::new(topic.remote.clone(), number), &load)?
            }
            _ => vec![(topic.remote.clone(), load)],
        };
        drop(chunk);

        for (target_topic, load) in loads_by_topic {
            let destination = TopicPartition::new(target_topic, number);
            let mut max_batch_bytes = topic.max_batch_bytes;
            if let Some(hooks) = hooks
                && !load.batches.is_empty()
            {
                if destination.topic != topic.remote {
                    max_batch_bytes = transform_targets
                        .prepare(self.flow, hooks, &self.context.target, topic, &destination)
                        .await?;
                }
                hooks.uses(&destination.topic);
            }

            let pieces = self.shape(&load, max_batch_bytes)?;
            let start_offset = load.offsets.start;
            let epochs = Epoch::of(&load);
            drop(load);

            // The size is capped, because the semaphore could never grant more than its total.
            let kib = pieces.iter().map(|piece| piece.size() / 1024 + 1).sum::<usize>();
            let kib = u32::try_from(kib).unwrap_or(u32::MAX).min(QUEUE_KIB);

            // Sending only fails if the writer has ended, and then the writer returns its own error.
            let _ = route.writer.send(Fetched {
                partition_index: route.partition_index,
                start_offset,
                destination,
                pieces,
                epochs,
                memory_permit: memory.acquire_many(kib).await.ok(),
            });
        }
        Ok(())
    }

    /// Fits the batches to the target's size limit and codec, without filtering or changing any record.
    fn shape(&self, load: &FetchedBatches, max_batch_bytes: usize) -> Result<Vec<Piece>> {
        let shaper = Shaper {
            selection: &Selection::default(),
            times: Times::ALL,
            masks: &[],
            translator: None,
            present: HashMap::new(),
            limit: max_batch_bytes,
            goal: BATCH_BYTES,
            keeps_offsets: false,
            codec: self.flow.codec,
            joins_compressed: true,
        };
        shaper.shape(load, &mut [])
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
