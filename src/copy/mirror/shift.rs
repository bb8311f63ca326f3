//! Copies the partitions of some slots, from their stored positions on, until the assignment or the topics change.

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
use super::rewritten::{Detours, Rewritten};
use super::survey::Mirrored;
use super::trouble::Warnings;
use super::writer::{Parcel, Progress, Writer};
use crate::accounting::account::Epoch;
use crate::error::{Error, Result};
use crate::options::BATCH_BYTES;
use crate::transfer::shape::Shaper;
use crate::transfer::source::Load;

/// How much may be read and not yet written.
const QUEUE_KIB: u32 = 6 << 10;
/// How long a shift that ends may take to write what it has read. The next one copies the rest.
const DRAIN_LIMIT: Duration = Duration::from_secs(5);
/// How many commits may wait for their offset syncs.
const SYNC_BACKLOG: usize = 256;

/// A partition of the source.
pub(super) struct Assigned<'a> {
    pub topic: &'a Mirrored,
    pub partition: TopicPartition,
    pub remote: TopicPartition,
    /// That of its position.
    pub key: Vec<u8>,
    pub slot: i32,
}

impl<'a> Assigned<'a> {
    /// The partitions of some slots.
    pub fn all(flow: &Flow, topics: &'a [Mirrored], slots: &BTreeSet<i32>, slot_count: usize) -> Vec<Self> {
        let all = topics
            .iter()
            .flat_map(|topic| (0..topic.partitions).map(move |n| (topic, n)));
        let assigned = all.filter_map(|(topic, n)| {
            let partition = TopicPartition::new(topic.name.clone(), n);
            let key = Position::key(flow.connector(), &flow.names.source, &partition);
            let slot = Position::slot(&key, slot_count);
            let is_own = flow
                .own_partitions
                .as_ref()
                .is_none_or(|own| own.has_partition(&partition));
            (is_own && slots.contains(&slot)).then(|| Assigned {
                topic,
                partition,
                remote: TopicPartition::new(topic.remote.clone(), n),
                key,
                slot,
            })
        });
        assigned.collect()
    }
}

/// What the shifts of a flow share.
pub(super) struct Workplace<'a> {
    pub flow: &'a Flow,
    pub source: Admin,
    pub target: Admin,
    /// Asks for a survey at once.
    pub survey_now: Notify,
    /// The topics of the first survey. All other partitions are new.
    pub first_topics: OnceCell<Arc<[Mirrored]>>,
}

pub(super) struct Shift<'a> {
    pub flow: &'a Flow,
    pub place: &'a Workplace<'a>,
    topics: &'a [Mirrored],
    slots: &'a BTreeSet<i32>,
    pub slot_count: usize,
    pub assigned: Vec<Assigned<'a>>,
}

/// Where the records of a partition go.
struct Route<'a> {
    topic: &'a Mirrored,
    writer: mpsc::UnboundedSender<Parcel<'a>>,
    /// Its index among the partitions of the writer.
    index: usize,
}

type Routes<'a> = HashMap<&'a TopicPartition, Route<'a>>;

impl<'a> Shift<'a> {
    pub fn new(place: &'a Workplace<'a>, topics: &'a [Mirrored], slots: &'a BTreeSet<i32>, slot_count: usize) -> Self {
        Self {
            flow: place.flow,
            place,
            topics,
            slots,
            slot_count,
            assigned: Assigned::all(place.flow, topics, slots, slot_count),
        }
    }

    pub async fn run(&self, end: impl Future<Output = ()>) -> Result {
        let (flow, room) = (self.flow, Semaphore::new(QUEUE_KIB as usize));
        tokio::pin!(end);
        let (mut producers, mut partitions) = tokio::select! {
            biased;
            () = &mut end => return Ok(()),
            // The positions only stand still once the earlier owners are fenced.
            ready = async { Ok::<_, Error>((self.producers().await?, self.positions().await?)) } => ready?,
        };
        let start = |own: &Progress<'_>| Assignment::new(own.of.partition.clone(), own.start());
        let starts = Vec::from_iter(partitions.iter().map(start));
        tracing::info!("{flow}: mirroring {} of the source's partitions", starts.len());
        let skipped = Vec::from_iter(
            starts
                .iter()
                .filter(|own| own.start == Start::Latest)
                .map(|own| &own.partition),
        );
        if !skipped.is_empty() {
            let partitions = wording::list("partition", &skipped);
            tracing::warn!(
                "{flow}: skipping the existing records of {partitions}: there is no position, \
                 and auto.offset.reset is latest"
            );
        }
        flow.gauge.assign(
            partitions
                .iter()
                .map(|own| (own.of.partition.clone(), own.next.map(|next| next..next))),
        );

        let (syncs, unsent) = mpsc::channel(SYNC_BACKLOG);
        let (mut routes, mut writers) = (Routes::new(), Vec::new());
        while let Some((slot, mut producer)) = producers.pop_first() {
            let own = Vec::from_iter(partitions.extract_if(.., |own| slot.is_none_or(|slot| slot == own.of.slot)));
            let (sender, parcels) = mpsc::unbounded_channel();
            for (index, progress) in own.iter().enumerate() {
                let route = Route {
                    topic: progress.of.topic,
                    writer: sender.clone(),
                    index,
                };
                routes.insert(&progress.of.partition, route);
                producer.expect_topic(&progress.of.remote, progress.of.topic.ids.target);
            }
            writers.push(Writer::new(flow, producer, own, syncs.clone()).run(parcels));
        }
        drop(syncs);
        let writing = async { tokio::join!(try_join_all(writers), self.write_syncs(unsent)).0 };
        tokio::pin!(writing);
        let checkpoints = Checkpoints::new(flow, (&self.place.source, &self.place.target), &self.assigned);
        // The writers end once reading has dropped the routes.
        let read = tokio::select! {
            biased;
            () = end => Ok(()),
            Err(e) = &mut writing, if !starts.is_empty() => return Err(e),
            read = self.read(starts.clone(), routes, &room) => read,
            never = checkpoints.run() => match never {},
        };
        let written = tokio::time::timeout(DRAIN_LIMIT, writing).await;
        read.and(written.map_or(Ok(()), |written| written.map(drop)))
    }

    /// One for all, or one for each slot where transactions may pass from one process to another.
    async fn producers(&self) -> Result<BTreeMap<Option<i32>, Producer>> {
        let admin = self.flow.target.producer().await?;
        let start = |id: Option<String>| {
            let options = producer::Options {
                identity: id.map_or(Identity::Own, Identity::Transactional),
                ..producer::Options::default()
            };
            Producer::start(admin.clone(), options)
        };
        if !self.flow.is_exactly_once || self.flow.host.is_some() {
            let id = self.flow.host.as_ref().and_then(|host| host.transactional_id.clone());
            return Ok([(None, start(id).await?)].into());
        }
        // The tasks of MirrorMaker 2 have such ids, so its ACLs fit, and what it left open is aborted.
        let producers = self.slots.iter().map(async |slot| {
            let id = format!("{}-{}-{slot}", self.flow.group_id, self.flow.connector());
            Ok((Some(*slot), start(Some(id)).await?))
        });
        join_all(producers).await.into_iter().collect()
    }

    /// Only ends with an error.
    async fn read<'b>(&self, starts: Vec<Assignment>, routes: Routes<'b>, room: &'b Semaphore) -> Result {
        let flow = self.flow;
        let mut props = flow.source.consumer.clone();
        // If retention overtakes the mirror, it takes what is left.
        props.set("auto.offset.reset", "earliest");
        let known = Vec::from_iter(self.topics.iter().map(|topic| KnownTopic {
            name: topic.name.clone(),
            id: topic.ids.source,
            partitions: topic.partitions,
        }));
        let mut consumer = Consumer::assigned(Settings::new(&props), starts, Scope::Assigned, &known)?;
        let mut detours = Detours::default();
        loop {
            match consumer.next().await? {
                Event::Records(chunk) => self.pass_on(chunk, &routes, &mut detours, room).await?,
                // The next shift gets it, once the target has it, too.
                Event::NewPartition(_) | Event::NewTopic(_) => {
                    if flow.refresh_topics.is_some() {
                        self.place.survey_now.notify_one();
                    }
                }
                // The stored positions have no id either, so only this shift knows that they are those of another topic.
                Event::Recreated(change) if change.topic_id.is_nil() => {
                    tracing::warn!("{flow}: {change}");
                    self.place.survey_now.notify_one();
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

    /// Shapes records for the target, and gives them to their writer once there is room.
    async fn pass_on<'b>(
        &self,
        chunk: Chunk,
        routes: &Routes<'b>,
        detours: &mut Detours,
        room: &'b Semaphore,
    ) -> Result {
        let load = Load::of(&chunk)?;
        let Route { topic, writer, index } = &routes[&load.partition];
        let hooks = self.flow.host.as_ref().map(|host| &*host.hooks);
        let number = load.partition.partition;
        let in_target = |topic: Arc<str>| TopicPartition::new(topic, number);
        let parts = match hooks.filter(|hooks| hooks.rewrites()) {
            Some(hooks) => Rewritten::of(hooks, &in_target(topic.remote.clone()), &load)?,
            None => vec![(topic.remote.clone(), load)],
        };
        drop(chunk);
        for (name, load) in parts {
            let (to, mut limit) = (in_target(name), topic.limit);
            if let Some(hooks) = hooks.filter(|_| !load.batches.is_empty()) {
                if to.topic != topic.remote {
                    limit = detours
                        .prepare((self.flow, hooks, &self.place.target), topic, &to)
                        .await?;
                }
                hooks.uses(&to.topic);
            }
            let shaper = Shaper {
                selection: &Selection::default(),
                times: Times::ALL,
                masks: &[],
                carrier: None,
                present: HashMap::new(),
                limit,
                goal: BATCH_BYTES,
                keeps_offsets: false,
                codec: self.flow.codec,
                joins_compressed: true,
            };
            let (pieces, from) = (shaper.shape(&load, &mut [])?, load.offsets.start);
            let epochs = Epoch::of(&load);
            drop(load);
            let kib = pieces.iter().map(|piece| piece.size() / 1024 + 1).sum::<usize>();
            let kib = u32::try_from(kib).unwrap_or(u32::MAX).min(QUEUE_KIB);
            // A writer that has ended has an error to tell.
            let _ = writer.send(Parcel {
                partition: *index,
                from,
                to,
                pieces,
                epochs,
                room: room.acquire_many(kib).await.ok(),
            });
        }
        Ok(())
    }

    /// Syncs that cannot be written only make the translation of offsets less exact, so they do not hold up the records.
    async fn write_syncs(&self, mut unsent: mpsc::Receiver<Vec<Entry>>) {
        let Some(topic) = &self.flow.syncs else { return };
        let (mut topic, mut warnings) = (Appender::new(self.flow.side_of_syncs(), topic), Warnings::default());
        let (mut commits, mut backoff) = (Vec::new(), self.place.target.backoff());
        // The first round has none. It creates the topic, which may not be possible later, when a broker is down.
        loop {
            let entries = Vec::from_iter(commits.drain(..).flatten());
            while let Err(e) = topic.append(&entries).await {
                warnings.set(
                    self.flow,
                    [format!("no offset syncs, so groups are not translated: {e}")],
                );
                if unsent.is_closed() {
                    return;
                }
                backoff.wait().await;
            }
            backoff.reset();
            if unsent.recv_many(&mut commits, SYNC_BACKLOG).await == 0 {
                return;
            }
        }
    }
}
