//! A query that writes its rows to a topic, each once.
//!
//! The job's consumer group hands out the partitions, but does not guard them: a member that was thrown out may not know
//! yet. So each partition has a transactional id. Its new owner first fences that id, which ends the open transaction, and
//! only then asks where to go on. Output and offsets are committed together. This needs no more than Kafka 0.11.
//!
//! A job with aggregates has one id for all partitions. The member that gets partition 0 does the work, and the others stand by.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use futures_util::future::{join_all, try_join_all};
use kt_changes::writes::{Admission, WriteGate};
use kt_client::admin::{Admin, OffsetAndMetadata};
use kt_client::consumer::{Scope, WorkGroup};
use kt_client::net::backoff::Backoff;
use kt_client::producer::{Destination, Identity, Options, Outbox, Producer};
use kt_client::wording;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::{Chunk, Span};
use parking_lot::Mutex;
use tokio::sync::watch;

use super::checkpoint::{self, Checkpoint};
use super::feed::{Fed, Feed};
use super::pipeline::Pipeline;
use super::resume::{Target, Topics};
use super::sink::{Records, Sink};
use super::state::parts::SavedParts;
use super::{Following, feeders, state};
use crate::error::{Error, Result, refuse};

pub struct Job {
    pub id: String,
    pub group: String,
    pub following: Following,
    pub sink: Sink,
    /// The rows of each step pass it.
    pub gate: tokio::sync::Mutex<WriteGate>,
    pub admission: Admission,
    pub has_aggregates: bool,
    /// False only if a job without aggregates cannot have one, for example for lack of permissions.
    pub has_state_topic: bool,
    pub fingerprint: String,
    /// The one that has shown the query to be right. The first assignment takes it.
    pub first_pipeline: Mutex<Option<Pipeline>>,
    /// Whether this process has created the target, and has committed nothing since.
    pub is_target_new: AtomicBool,
    /// How many partitions the source had when this member last looked.
    pub partition_count: AtomicUsize,
    /// Whether this member has committed a step, or stands by. Until then, the group's offsets may be those of a run
    /// whose rows are gone.
    pub has_begun: watch::Sender<bool>,
}

/// One producer's share of a step.
struct Transaction {
    outbox: Outbox,
    /// How many records it writes to the target.
    written: usize,
    offsets: Vec<(TopicPartition, i64)>,
}

/// The work on one assignment.
struct Shift {
    pipeline: Pipeline,
    feed: Feed,
    target: Target,
    /// By partition, or only that of partition 0 for all.
    producers: BTreeMap<i32, Producer>,
    /// The offsets that the group is known to have.
    committed: BTreeMap<i32, i64>,
    saved_parts: SavedParts,
}

impl Shift {
    fn topics(&self) -> Topics {
        Topics {
            source: self.feed.topic_id,
            target: self.target,
        }
    }
}

impl Job {
    fn topic(&self) -> &str {
        &self.following.source.layout.topic
    }

    pub(super) async fn admin(&self) -> Result<&Admin> {
        self.following.source.cluster.admin().await
    }

    /// The ends that the partitions had when this member first looked.
    async fn ends(&self) -> Result<Vec<(TopicPartition, i64)>> {
        let of = &self.following;
        let (_, spans) = of.source.cluster.extents(&of.run, self.topic(), None, |_| true).await?;
        let end = |span: Span| {
            let end = of.run.end(&span.partition, span.end.unwrap_or(span.start));
            (span.partition, end)
        };
        Ok(spans.into_iter().map(end).collect())
    }

    /// Fixes where a new job begins that is to skip the past: for all partitions at once, and before it joins its group.
    pub async fn mark_start(&self, saved: Checkpoint) -> Result {
        if !self.following.starts_at_end || !saved.offsets(self.topic()).is_empty() {
            return Ok(());
        }
        let ends = self.ends().await?;
        if self.has_aggregates {
            let ends = ends.iter().map(|(of, end)| (of.partition, *end));
            return state::save_start(self, &ends.collect()).await;
        }
        let partitions = ends.iter().map(|(partition, _)| partition.clone()).collect();
        if !self.committed(partitions, false).await?.is_empty() {
            return Ok(());
        }
        let offsets = Vec::from_iter(
            ends.into_iter()
                .map(|(partition, end)| (partition, OffsetAndMetadata::new(end))),
        );
        for (_, result) in self.admin().await?.alter_group_offsets(&self.group, &offsets).await? {
            match result {
                // The group has a member, which has done this before it joined.
                Err(e) if e.code == ErrorCode::UNKNOWN_MEMBER_ID => {}
                result => result?,
            }
        }
        Ok(())
    }

    /// Runs until `stop`, or a failure that is not retriable. It stops only between transactions.
    pub async fn run(&self, stop: impl Future<Output = ()>) -> Result {
        let props = &self.following.source.cluster.props;
        let (mut member, mut stop) = (WorkGroup::join(props, &self.group, self.topic())?, std::pin::pin!(stop));
        let mut backoff = Backoff::new(props);
        let (mut own, mut shift, mut trouble) = (None, None, None::<String>);
        loop {
            let next = tokio::select! {
                biased;
                () = &mut stop => return Ok(()),
                partitions = member.next_assignment() => {
                    (own, shift) = (Some(partitions?), None);
                    continue;
                }
                next = self.next(own.as_ref(), &mut shift, trouble.is_some().then_some(&mut backoff)) => next,
            };
            let done = match (next, &mut shift) {
                (Ok(Some(chunks)), Some(shift)) => self.step(shift, &chunks).await,
                (Ok(_), _) => return Ok(()),
                (Err(e), _) => Err(e),
            };
            match done {
                Ok(()) if trouble.take().is_some() => {
                    backoff.reset();
                    self.following.run.tell(&format!("job {} has resumed", self.id));
                }
                Ok(()) => {}
                Err(Error::Passing(why)) => {
                    if trouble.as_ref() != Some(&why) {
                        self.following
                            .run
                            .tell(&format!("warning: job {} keeps trying: {why}", self.id));
                    }
                    (trouble, shift) = (Some(why), None);
                }
                Err(e) => {
                    if let Some(shift) = shift {
                        // An open transaction would hold up the readers of the output. If this fails, it times out.
                        let _ = self.fence(shift.producers.into_keys()).await;
                    }
                    return Err(e);
                }
            }
        }
    }

    /// The records for the next step: none when a shift begins. `None` at the end.
    async fn next(
        &self,
        own: Option<&BTreeSet<i32>>,
        shift: &mut Option<Shift>,
        backoff: Option<&mut Backoff>,
    ) -> Result<Option<Vec<Chunk>>> {
        let Some(own) = own else {
            return std::future::pending().await;
        };
        let has_work = if self.has_aggregates {
            own.contains(&0)
        } else {
            !own.is_empty()
        };
        if let Some(shift) = shift {
            match shift.feed.next().await? {
                Fed::Chunks(chunks) => {
                    shift.pipeline.catch_up().await?;
                    return Ok(Some(chunks));
                }
                Fed::Recreated(_) if self.has_aggregates => return Err(state::recreated(self)),
                Fed::Recreated(change) => {
                    self.following.run.tell(&format!("warning: job {}: {change}", self.id));
                    shift.committed.clear();
                    return Ok(Some(Vec::new()));
                }
                Fed::End => {}
            }
        } else {
            let is_retry = backoff.is_some();
            if let Some(backoff) = backoff {
                backoff.wait().await;
            }
            if !*self.has_begun.borrow() {
                self.following.wait_for_tables(&format!("job {}", self.id)).await?;
            }

            // A member that stands by drops it, too: its files may have changed by the time it takes over.
            let first = self.first_pipeline.lock().take();
            if has_work {
                let mut begun = self.begin(own, first).await?;
                if is_retry {
                    // It has not resumed while one of its tables cannot be read.
                    begun.pipeline.catch_up().await?;
                }

                *shift = Some(begun);
                return Ok(Some(Vec::new()));
            }
            self.has_begun.send_replace(true);
        }

        match self.following.stops_at_end {
            true => self.wait_for_others().await.map(|()| None),
            false => std::future::pending().await,
        }
    }

    async fn fence(&self, partitions: impl Iterator<Item = i32>) -> Result<BTreeMap<i32, Producer>> {
        let admin = self.admin().await?;
        let fence = async |n: i32| {
            let options = Options {
                identity: Identity::Transactional(format!("{}-{n}", self.group)),
                ..Options::default()
            };
            Ok((n, self.admission.start_producer(admin, options).await?))
        };
        try_join_all(partitions.map(fence)).await.map(BTreeMap::from_iter)
    }

    async fn committed(
        &self,
        partitions: Vec<TopicPartition>,
        is_stable: bool,
    ) -> Result<BTreeMap<i32, OffsetAndMetadata>> {
        feeders::committed(self.admin().await?, &self.group, partitions, is_stable).await
    }

    pub(super) async fn has_offsets(&self) -> Result<bool> {
        let partitions = self.ends().await?.into_iter().map(|(partition, _)| partition).collect();
        Ok(!self.committed(partitions, false).await?.is_empty())
    }

    /// The group's offsets come first, so that resetting them works. The state has those that have expired.
    async fn resume_offsets(&self, partitions: Vec<TopicPartition>) -> Result<BTreeMap<i32, OffsetAndMetadata>> {
        let mut missing: BTreeSet<i32> = partitions.iter().map(|partition| partition.partition).collect();
        let mut offsets = self.committed(partitions, true).await?;

        missing.retain(|partition| !offsets.contains_key(partition));
        if missing.is_empty() || !self.has_state_topic {
            return Ok(offsets);
        }

        let mut saved = Checkpoint::load(self).await?.offsets(self.topic());
        saved.retain(|partition, _| missing.contains(partition));
        if !saved.is_empty() {
            self.warn(
                "its group has no offsets, so it resumes from its state; to start over, reset the group's offsets",
            );
        }

        offsets.extend(saved);
        Ok(offsets)
    }

    async fn begin(&self, own: &BTreeSet<i32>, pipeline: Option<Pipeline>) -> Result<Shift> {
        let of = &self.following;
        let producers = self
            .fence(own.iter().copied().filter(|n| !self.has_aggregates || *n == 0))
            .await?;
        let mut pipeline = match pipeline {
            Some(pipeline) => pipeline,
            None => of.pipeline().await?,
        };
        let (mut partitions, mut spans) = of.source.cluster.extents(&of.run, self.topic(), None, |_| true).await?;
        let known = self.partition_count.swap(spans.len(), Ordering::Relaxed);
        if !self.has_aggregates && (1..spans.len()).contains(&known) {
            let new = Vec::from_iter(spans[known..].iter().map(|span| &span.partition));
            of.run.tell(&format!(
                "topic {} has the new {}",
                self.topic(),
                wording::list("partition", &new)
            ));
        }
        let is_own = |n: i32| self.has_aggregates || own.contains(&n);
        spans.retain(|span| is_own(span.partition.partition));
        partitions.retain(is_own);
        if !self.has_aggregates {
            // The group hands out new partitions.
            partitions.set_scope(Scope::Assigned);
        }
        let topics = Topics {
            source: partitions.topic_id(),
            target: self.describe_target().await?,
        };
        let mut saved_parts = SavedParts::default();
        let starts = match &mut pipeline.aggregate {
            Some(aggregate) => {
                aggregate.shows_empty_total = true;
                state::load(self, topics, aggregate, &mut saved_parts).await?
            }
            None => {
                let own = spans.iter().map(|span| span.partition.clone()).collect();
                self.valid_offsets(self.resume_offsets(own).await?, topics)
            }
        };
        for span in &mut spans {
            let end = span.end.unwrap_or(span.start);
            // A partition that is added later is read from its start.
            if let Some(start) = starts.get(&span.partition.partition) {
                span.start = *start;
            }
            if span.start > end {
                refuse!(
                    "it has read partition {} up to offset {}, but that ends at {end}; if the topic was created again, give the job another QUERY_ID",
                    span.partition,
                    span.start
                );
            }
        }
        Ok(Shift {
            pipeline,
            feed: Feed::new(&of.run, &partitions, spans, of.stops_at_end)?,
            target: topics.target,
            producers,
            // The first step commits all, with the ids of the topics.
            committed: BTreeMap::new(),
            saved_parts,
        })
    }

    async fn step(&self, shift: &mut Shift, chunks: &[Chunk]) -> Result {
        let Some(producer) = shift.producers.values_mut().next() else {
            return Ok(());
        };
        let target = producer.destination(&self.sink.topic, None).await?;
        let state_topic = match self.has_state_topic {
            true => Some(state::destination(self, producer).await?),
            false => None,
        };

        let encoded = shift
            .pipeline
            .step(chunks, &shift.feed, |rows| self.sink.encode(rows))?;

        // After a refusal, the job's offsets stay in front of these rows.
        let mut block = Records::block(&encoded, target.partitions());
        self.gate.lock().await.admit(&mut block).await?;

        let mut work = BTreeMap::<i32, Transaction>::new();
        for records in encoded {
            let transaction = self.transaction_for(records.source_partition(), &mut work, producer);
            transaction.written += self.sink.add(&records, &target, &mut transaction.outbox)?;
        }

        let positions = shift.feed.positions();
        for (&partition, &next) in &positions {
            if shift.committed.get(&partition) != Some(&next) {
                let transaction = self.transaction_for(partition, &mut work, producer);
                transaction
                    .offsets
                    .push((TopicPartition::new(self.topic(), partition), next));
            }
        }

        let written = work.values().map(|transaction| transaction.written).sum();
        if let Some(state_topic) = &state_topic {
            self.add_state(shift, &mut work, state_topic)?;
        }
        self.commit(shift, work).await?;

        self.is_target_new.store(false, Ordering::Relaxed);
        self.has_begun.send_replace(true);
        shift.committed = positions;
        shift.target = shift.topics().after(written).target;
        Ok(())
    }

    /// The one that the rows and the offset of a source partition go into.
    fn transaction_for<'w>(
        &self,
        partition: i32,
        work: &'w mut BTreeMap<i32, Transaction>,
        producer: &Producer,
    ) -> &'w mut Transaction {
        let owner = if self.has_aggregates { 0 } else { partition };

        work.entry(owner).or_insert_with(|| Transaction {
            outbox: producer.outbox(),
            written: 0,
            offsets: Vec::new(),
        })
    }

    fn add_state(&self, shift: &mut Shift, work: &mut BTreeMap<i32, Transaction>, to: &Destination) -> Result {
        for transaction in work.values_mut() {
            let topics = shift.topics().after(transaction.written);
            let outbox = &mut transaction.outbox;

            match &shift.pipeline.aggregate {
                Some(aggregate) => {
                    state::save_groups(aggregate, &mut shift.saved_parts, to, outbox)?;
                    state::save_header(self, aggregate, &shift.feed, topics, &shift.saved_parts, to, outbox)?;
                }
                None => checkpoint::save_positions(&transaction.offsets, &topics.metadata(), to, outbox)?,
            }
        }
        Ok(())
    }

    async fn commit(&self, shift: &mut Shift, mut work: BTreeMap<i32, Transaction>) -> Result {
        let (topics, has_rows) = (shift.topics(), work.values().any(|own| own.written > 0));
        let (mut writes, mut open) = (Vec::new(), BTreeMap::new());
        for (n, producer) in &mut shift.producers {
            if let Some(own) = work.remove(n) {
                writes.push(producer.write_all(own.outbox));
                open.insert(*n, (own.offsets, topics.after(own.written)));
            }
        }
        // A length tells of a new topic only before the write. After it, an id tells where the rows have gone.
        let has_id = !shift.target.id.is_nil();
        if has_rows && !has_id {
            self.check_target(shift.target).await?;
        }
        for result in join_all(writes).await {
            result?;
        }
        if has_rows && has_id {
            self.check_target(shift.target).await?;
        }
        let commits = shift.producers.iter_mut().filter_map(|(n, producer)| {
            let (offsets, topics) = open.remove(n)?;
            Some(async move {
                match offsets.is_empty() {
                    true => Ok(producer.commit().await?),
                    false => Ok(producer
                        .commit_with_metadata(&self.group, &offsets, &topics.metadata())
                        .await?),
                }
            })
        });
        // Each to its end, so that none is left open because another has failed.
        join_all(commits).await.into_iter().collect()
    }

    /// Waits until the group has committed the ends that the partitions had when this member started.
    async fn wait_for_others(&self) -> Result {
        feeders::wait_for_commits(self.admin().await?, &self.group, &self.ends().await?).await
    }
}
