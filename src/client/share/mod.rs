//! Share groups (KIP-932), in which brokers distribute individual records among the members of a group. Kafka:
//! `KafkaShareConsumer`, `ShareConsumeRequestManager`.
//!
//! A share group has no positions. Each leader tracks the state of every record, locks records for the member that
//! acquires them, and expects an acknowledgement. librdkafka does not support share groups, so all of it is done here:
//!
//! - `membership`: sends ShareGroupHeartbeat to the group's coordinator, which assigns partitions
//! - `session`: the share session with one leader: ShareFetch requests that carry acknowledgements, and session epochs
//! - `leader_fetcher`: one task per leader, which sends the requests
//! - `batch`: [`ShareBatch`], the fetched records, read in place
//! - `results`: [`Acknowledged`], the results of acknowledgements
//! - `stall`: ends a consumer that only fails, if its command has a limit for waits
//!
//! ```no_run
//! # async fn demo(connect: kt_client::ConnectConfig) -> Result<(), kt_client::ApiError> {
//! use kt_client::share::{AcknowledgeType, ShareConsumer, ShareSettings};
//! use std::ops::ControlFlow;
//! let settings = ShareSettings::new(&connect)?;
//! let mut consumer = ShareConsumer::join(&connect, settings, &["jobs".to_owned()]).await?;
//! let batch = consumer.next().await?;
//! batch.visit(|record, _delivery_count| { println!("{}", record.offset); ControlFlow::Continue(()) })?;
//! consumer.acknowledge(&batch, AcknowledgeType::Accept);
//! consumer.close().await;
//! # Ok(()) }
//! ```
//!
//! Records that are not acknowledged are delivered again when the broker's lock expires
//! (`share.record.lock.duration.ms`, 30 s). All tasks, including heartbeats, run on the caller's runtime, so it must
//! not block for long.

mod batch;
mod leader_fetcher;
mod membership;
mod results;
mod session;
mod settings;
mod stall;

use std::collections::{BTreeMap, HashMap};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Instant;

use crate::diagnostics::dependencies::Need;
use kt_formats::boxed;
use kt_formats::wire::messages::metadata_request::MetadataRequestTopic;
use kt_formats::wire::messages::{MetadataRequest, MetadataResponse, TopicName};
use kt_formats::wire::protocol::StrBytes;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use uuid::Uuid;

use super::admin::Admin;
use super::config::ConnectConfig;
use super::error::ApiError;
use super::topic_name;
use crate::net::router::{Target, Verdict};
use crate::wording;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use leader_fetcher::{Command, LeaderFetcher};
use membership::{AssignedTopic, Membership};
use stall::Stall;

pub use batch::ShareBatch;
pub use results::Acknowledged;
pub use settings::ShareSettings;

/// First and last offset.
pub type OffsetRange = (i64, i64);

/// Kafka: `AcknowledgeType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgeType {
    /// The record was processed.
    Accept = 1,
    /// Deliver the record again.
    Release = 2,
    /// Do not deliver the record again.
    Reject = 3,
}

/// The acknowledgement types of the protocol, including the two that callers do not choose directly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ack {
    /// The offsets have no records.
    Gap,
    /// The member is done with the records.
    Final(AcknowledgeType),
    /// The member extends its lock on the records (KIP-1222).
    Renew,
}

impl Ack {
    /// The value of the type on the wire.
    fn number(self) -> i8 {
        match self {
            Self::Gap => 0,
            Self::Final(kind) => kind as i8,
            Self::Renew => 4,
        }
    }
}

/// A partition, by topic id and by topic name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct TopicIdPartition {
    topic_id: Uuid,
    partition: TopicPartition,
}

/// Number of batches fetched ahead: one is processed while the next one arrives.
const MAX_BATCHES_AHEAD: usize = 2;

/// A member of a share group. Call [`ShareConsumer::close`] to leave: after a mere drop, the group may have to wait for
/// the session to time out.
#[derive(Debug)]
pub struct ShareConsumer {
    incoming: mpsc::Receiver<Result<ShareBatch, ApiError>>,
    commands: mpsc::UnboundedSender<DriverCommand>,
    /// The background task that sends the heartbeats and controls the fetchers.
    driver: JoinHandle<()>,
}

/// Commands from the caller to the driver.
enum DriverCommand {
    Acknowledge(AcquiredOffsets, Ack),
    Commit,
    Close,
}

/// Offsets that this member has acquired in one partition, and the leader that must receive their acknowledgement.
struct AcquiredOffsets {
    leader: i32,
    topic_partition: TopicIdPartition,
    ranges: Vec<OffsetRange>,
}

impl AcquiredOffsets {
    /// The number of offsets.
    fn count(&self) -> i64 {
        let count = |(first, last): &OffsetRange| last.saturating_sub(*first).saturating_add(1);
        self.ranges.iter().map(count).fold(0, i64::saturating_add)
    }
}

impl ShareConsumer {
    /// Starts to join the group. [`Self::next`] returns errors of the cluster.
    ///
    /// # Errors
    /// The properties are invalid, or a topic has no name.
    #[boxed]
    pub async fn join(connect: &ConnectConfig, settings: ShareSettings, topics: &[String]) -> Result<Self, ApiError> {
        if topics.iter().any(|t| t.trim().is_empty()) {
            let text = "Topic collection to subscribe to cannot contain null or empty topic";
            return Err(ApiError::with_class("java.lang.IllegalArgumentException", text));
        }

        let admin = Admin::connect(&connect.inside_client()).await?;

        // The observer learns which topics and group this client needs, for its diagnostics.
        admin.observer().need(topics.iter().cloned().map(Need::Topic));
        admin.observer().need([Need::Group(settings.group.clone())]);
        let membership = Membership::new(admin.clone(), &settings, topics);

        let (batches, incoming) = mpsc::channel(MAX_BATCHES_AHEAD);
        let (commands, inbox) = mpsc::unbounded_channel();
        let driver = Driver {
            admin,
            settings: Arc::new(settings),
            topics: topics.to_vec(),
            membership,
            assignment: Vec::new(),
            fetchers: HashMap::new(),
            batches,
            leader_changes: watch::channel(0).0,
            stall: Stall::default(),
        };
        let driver = tokio::spawn(driver.run(inbox));
        Ok(Self {
            incoming,
            commands,
            driver,
        })
    }

    /// Waits for the next records. Cancel safe.
    ///
    /// # Errors
    /// Errors that are fatal to Java's consumer, such as fencing, missing authorization, or a coordinator without
    /// support for share groups.
    #[boxed]
    pub async fn next(&mut self) -> Result<ShareBatch, ApiError> {
        let ended = || Err(ApiError::kafka("The share consumer ended unexpectedly"));
        self.incoming.recv().await.unwrap_or_else(ended)
    }

    /// Returns the next records if they have already arrived. Fails like [`Self::next`].
    pub fn try_next(&mut self) -> Option<Result<ShareBatch, ApiError>> {
        self.incoming.try_recv().ok()
    }

    /// Acknowledges all records of a batch. The acknowledgement is sent with the next fetch.
    pub fn acknowledge(&self, batch: &ShareBatch, kind: AcknowledgeType) {
        self.acknowledge_range(batch, &batch::ALL, kind);
    }

    /// Acknowledges the records of a batch with these offsets.
    pub fn acknowledge_range(&self, batch: &ShareBatch, offsets: &RangeInclusive<i64>, kind: AcknowledgeType) {
        self.send_acks(batch, offsets, Ack::Final(kind));
    }

    /// Extends the locks of these records with the next [`Self::commit`]. Their leader is not fetched from until then.
    #[doc(hidden)]
    pub fn renew_range(&self, batch: &ShareBatch, offsets: &RangeInclusive<i64>) {
        self.send_acks(batch, offsets, Ack::Renew);
    }

    /// Passes the acknowledgement of these offsets to the driver, split around the offsets that have no record. For
    /// example, rejecting 0..=9 with a transaction marker at 5 rejects 0..=4 and 6..=9, and sends 5 as a gap.
    fn send_acks(&self, batch: &ShareBatch, offsets: &RangeInclusive<i64>, kind: Ack) {
        let send = |offsets, kind| self.send(DriverCommand::Acknowledge(batch.acquired_within(&offsets), kind));
        let mut next = *offsets.start();
        let last = *offsets.end();

        // Offsets without a record are acknowledged as gaps, so that the broker writes no dead-letter record for them.
        // An accepted range cannot cause one, so it needs no splitting.
        if kind != Ack::Final(AcknowledgeType::Accept) {
            for &(gap_first, gap_last) in batch.gaps() {
                if gap_first > last || gap_last < *offsets.start() {
                    continue;
                }

                if next < gap_first {
                    send(next..=gap_first - 1, kind);
                }
                send(gap_first.max(next)..=gap_last.min(last), Ack::Gap);
                next = gap_last.saturating_add(1);
            }
        }

        if next <= last {
            send(next..=last, kind);
        }
    }

    /// Sends the acknowledgements now instead of with the next fetch (Kafka: `commitAsync`).
    pub fn commit(&self) {
        self.send(DriverCommand::Commit);
    }

    fn send(&self, command: DriverCommand) {
        // Fails only if the driver has stopped after an error, which `next` returns.
        let _ = self.commands.send(command);
    }

    /// Sends the acknowledgements, releases all other records and leaves the group. Waits for the fetches in flight
    /// (`fetch.max.wait.ms`).
    #[boxed]
    pub async fn close(mut self) {
        self.incoming.close();
        self.send(DriverCommand::Close);
        // A panic has already been printed.
        let _ = self.driver.await;
    }
}

/// The task behind a [`ShareConsumer`]. It sends the heartbeats, gives each leader's fetcher its partitions, and
/// forwards acknowledgements to the fetchers.
struct Driver {
    admin: Admin,
    settings: Arc<ShareSettings>,
    topics: Vec<String>,
    membership: Membership,
    assignment: Vec<AssignedTopic>,
    /// The fetcher of each leader, by broker id.
    fetchers: HashMap<i32, LeaderFetcher>,
    batches: mpsc::Sender<Result<ShareBatch, ApiError>>,
    /// Incremented when a fetcher finds that one of its partitions has another leader.
    leader_changes: watch::Sender<u64>,
    /// For the partitions without a leader.
    stall: Stall,
}

impl Driver {
    async fn run(mut self, mut inbox: mpsc::UnboundedReceiver<DriverCommand>) {
        let batches = self.batches.clone();
        if let Err(e) = self.drive(&mut inbox, &batches).await {
            // Fails only if the consumer has been dropped.
            let _ = batches.send(Err(e)).await;
        }
        drop(batches);
        self.close().await;
    }

    /// Sends heartbeats and looks up leaders until the caller closes the consumer, which also closes `batches`.
    async fn drive(
        &mut self,
        inbox: &mut mpsc::UnboundedReceiver<DriverCommand>,
        batches: &mpsc::Sender<Result<ShareBatch, ApiError>>,
    ) -> Result<(), ApiError> {
        if let Some(topic) = self.topics.iter().find(|t| !topic_name::is_legal(t)) {
            let text = format!("Invalid topics: [{topic}]");
            return Err(ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, text));
        }

        let mut leader_changes = self.leader_changes.subscribe();
        let mut last_leader_change = Instant::now();
        let mut needs_lookup = false;
        let mut backoff = self.admin.backoff();

        // A lookup or a heartbeat can take long, so each is abandoned once `batches` is closed. The loop then still
        // forwards the acknowledgements in `inbox`, until it reaches the `Close` behind them.
        loop {
            if needs_lookup {
                tokio::select! {
                    result = self.assign_partitions_to_fetchers() => {
                        let all_have_leaders = result?;
                        needs_lookup = !all_have_leaders;
                    }
                    () = batches.closed() => {}
                }
            }

            let next_heartbeat = self.membership.next_heartbeat();
            tokio::select! {
                biased;
                command = inbox.recv() => match command {
                    Some(DriverCommand::Acknowledge(offsets, kind)) => self.forward(offsets, kind),
                    Some(DriverCommand::Commit) => self.commit(),
                    Some(DriverCommand::Close) | None => return Ok(()),
                },
                () = tokio::time::sleep_until(next_heartbeat) => {
                    let assignment = tokio::select! {
                        assignment = self.membership.heartbeat() => assignment?,
                        () = batches.closed() => None,
                    };
                    if let Some(assignment) = assignment {
                        self.assignment = assignment;
                        needs_lookup = true;
                    }
                }
                // The fetcher of a dead leader signals again and again, so this branch must rank below the heartbeat.
                _ = leader_changes.changed() => {
                    // Signals in quick succession make the pause grow. After a quiet time, it starts small again.
                    if last_leader_change.elapsed() > self.admin.request_timeout() {
                        backoff.reset();
                    }
                    last_leader_change = Instant::now();

                    backoff.wait().await;
                    needs_lookup = true;
                }
                // A partition still has no leader, so the loop repeats the lookup after a pause.
                () = backoff.wait(), if needs_lookup => {}
            }
        }
    }

    fn commit(&self) {
        for fetcher in self.fetchers.values() {
            fetcher.send(Command::Commit);
        }
    }

    fn forward(&self, offsets: AcquiredOffsets, kind: Ack) {
        if let Some(fetcher) = self.fetchers.get(&offsets.leader) {
            fetcher.send(Command::Acknowledge(offsets, kind));
        }
    }

    /// Hands each leader's task its partitions. Returns whether every partition has a leader.
    async fn assign_partitions_to_fetchers(&mut self) -> Result<bool, ApiError> {
        let metadata = match self.metadata().await {
            Err(e) if e.is_retriable() => return Ok(false),
            result => result?,
        };

        let mut by_leader: BTreeMap<i32, Vec<TopicIdPartition>> = BTreeMap::new();
        let mut all_have_leaders = true;
        for AssignedTopic { topic_id, partitions } in &self.assignment {
            let topic = metadata.topics.iter().find(|topic| topic.topic_id == *topic_id);

            for &index in partitions {
                if let Some(topic) = topic
                    && let Some(name) = &topic.name
                    && let Some(info) = topic.partitions.iter().find(|info| info.partition_index == index)
                    && info.leader_id.0 >= 0
                {
                    by_leader.entry(info.leader_id.0).or_default().push(TopicIdPartition {
                        topic_id: *topic_id,
                        partition: TopicPartition::new(name.as_str(), index),
                    });
                } else {
                    all_have_leaders = false;
                }
            }
        }

        if all_have_leaders {
            self.stall.end();
        } else {
            let subject = || format!("a partition of {}", wording::list("topic", &self.topics));
            let cause = ErrorCode::LEADER_NOT_AVAILABLE.into();

            self.stall
                .note_failure(self.admin.observer(), Instant::now(), subject, &cause)?;
        }

        for leader in by_leader.keys() {
            if !self.fetchers.contains_key(leader) {
                let fetcher = LeaderFetcher::start(self.fetcher_context(*leader));
                self.fetchers.insert(*leader, fetcher);
            }
        }

        // A broker that no longer leads any assigned partition gets an empty list.
        for (leader, fetcher) in &self.fetchers {
            fetcher.send(Command::SetPartitions(by_leader.remove(leader).unwrap_or_default()));
        }
        Ok(all_have_leaders)
    }

    fn fetcher_context(&self, leader: i32) -> leader_fetcher::Context {
        leader_fetcher::Context {
            admin: self.admin.clone(),
            settings: self.settings.clone(),
            leader,
            member_id: self.membership.member_id().clone(),
            batches: self.batches.clone(),
            leader_changes: self.leader_changes.clone(),
        }
    }

    async fn metadata(&self) -> Result<MetadataResponse, ApiError> {
        let make_request = |_| {
            let topic = |name: &String| {
                MetadataRequestTopic::default().with_name(Some(TopicName(StrBytes::from_string(name.clone()))))
            };
            MetadataRequest::default()
                .with_topics(Some(self.topics.iter().map(topic).collect()))
                .with_allow_auto_topic_creation(false)
        };
        self.admin
            .request("share(api=METADATA)", Target::Any, make_request, |_| Verdict::Done)
            .await
    }

    /// Lets the fetchers finish, and then leaves the group.
    #[boxed]
    async fn close(self) {
        let fetchers: Vec<LeaderFetcher> = self.fetchers.into_values().collect();
        let finished = futures_util::future::join_all(fetchers.into_iter().map(LeaderFetcher::finish));
        self.admin.observer().unless_given_up(finished).await;

        self.membership.leave().await;
    }
}
