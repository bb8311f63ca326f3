//! One consumer instance: its partitions, its positions and its commits.
//!
//! With a subscription, a [`Member`] takes part in the group by itself, also between requests. Either way, a [`Fetcher`]
//! reads ahead, and a position moves only when records are put into an answer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_client::ConnectConfig;
use kt_client::admin::{Admin, OffsetAndMetadata, OffsetSpec};
use kt_client::fetch::membership::{Change, Member};
use kt_client::fetch::{FetchSettings, Fetched, Fetcher, Start};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::regex::JavaRegex;
use tokio::sync::oneshot;

use super::Held;
use crate::failure::{Failure, INVALID, KAFKA, Result, WRONG_STATE, blocking};
use crate::format::Format;

/// What an instance reads ahead, and the most that it asks a broker for at a time.
const BUFFER_BYTES: usize = 8 << 20;
const RESPONSE_BYTES: i32 = 2 << 20;
/// The shortest time between two searches for a pattern's topics.
const SEARCH_INTERVAL: Duration = Duration::from_secs(2);

/// What a client has chosen for its instance.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    pub format: Format,
    /// How long a request for records waits.
    pub poll_time: Duration,
    /// It returns earlier once there are this many bytes.
    pub min_bytes: Option<usize>,
}

#[derive(Debug)]
pub enum Subscription {
    Named(Vec<String>),
    Matching(Arc<JavaRegex>),
}

#[derive(Debug)]
pub struct Instance {
    pub settings: Settings,
    group: String,
    connect: ConnectConfig,
    admin: Admin,
    fetch: FetchSettings,
    /// `auto.commit.interval.ms`, if positions are committed without being asked.
    commit_interval: Option<Duration>,
    committed: Instant,
    subscription: Option<Subscription>,
    /// The topics of the subscription, and when its pattern last found them.
    topics: Vec<String>,
    searched: Option<Instant>,
    pub(super) member: Option<Member>,
    /// The assigned partitions, and where each goes on. `None` if there is neither a commit nor a rule.
    pub(super) positions: BTreeMap<TopicPartition, Option<Start>>,
    fetcher: Option<Fetcher>,
    /// What has been fetched and not yet returned.
    pub(super) buffer: VecDeque<Fetched>,
}

fn exclusive() -> Failure {
    let why = "An instance has either a subscription or an assignment. Delete its subscription first, which ends both.";
    Failure::new(WRONG_STATE, why)
}

impl Instance {
    pub(super) fn new(group: String, settings: Settings, connect: ConnectConfig, admin: Admin) -> Self {
        let get = |key| connect.props.get(key).map(str::trim);
        let commits = get("enable.auto.commit").is_none_or(|on| on.eq_ignore_ascii_case("true"));
        let interval_ms = get("auto.commit.interval.ms").and_then(|ms| ms.parse().ok());
        let mut fetch = FetchSettings::from_props(&connect.props);
        fetch.buffer_bytes = BUFFER_BYTES;
        fetch.response_bytes = fetch.response_bytes.min(RESPONSE_BYTES);
        Self {
            commit_interval: commits.then(|| Duration::from_millis(interval_ms.unwrap_or(5000))),
            committed: Instant::now(),
            settings,
            group,
            connect,
            admin,
            fetch,
            subscription: None,
            topics: Vec::new(),
            searched: None,
            member: None,
            positions: BTreeMap::new(),
            fetcher: None,
            buffer: VecDeque::new(),
        }
    }

    pub fn topics(&self) -> &[String] {
        &self.topics
    }

    pub fn partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.positions.keys()
    }

    pub fn is_assigned(&self, partition: &TopicPartition) -> bool {
        self.positions.contains_key(partition)
    }

    pub fn has_source(&self) -> bool {
        self.subscription.is_some() || !self.positions.is_empty()
    }

    pub async fn subscribe(&mut self, subscription: Subscription) -> Result<()> {
        if self.subscription.is_none() && !self.positions.is_empty() {
            return Err(exclusive());
        }
        (self.subscription, self.searched) = (Some(subscription), None);
        self.catch_up().await
    }

    /// Ends the subscription or the assignment. Commits first, unless that is the client's business.
    pub async fn release(&mut self) {
        self.commit_quietly().await;
        self.subscription = None;
        self.topics.clear();
        if let Err(e) = self.leave().await {
            self.warn(&e);
        }
    }

    async fn leave(&mut self) -> Result<()> {
        self.positions.clear();
        self.stop_fetching();
        let Some(member) = self.member.take() else {
            return Ok(());
        };
        // It blocks while the coordinator is away, and the runtime's own threads would hold up the end of the process.
        let (done, closed) = oneshot::channel();
        let thread = std::thread::Builder::new().spawn(move || done.send(member.close()));
        thread.map_err(|e| Failure::new(500, e))?;
        Ok(closed.await.map_err(|e| Failure::new(500, e))??)
    }

    pub async fn assign(&mut self, partitions: Vec<TopicPartition>) -> Result<()> {
        if self.subscription.is_some() {
            return Err(exclusive());
        }
        self.commit_quietly().await;
        let (kept, new): (Vec<_>, Vec<_>) = partitions.into_iter().partition(|p| self.is_assigned(p));
        let mut positions: BTreeMap<_, _> = new.iter().map(|partition| (partition.clone(), None)).collect();
        for (partition, committed) in self.committed(new).await? {
            positions.insert(partition, Some(Start::Offset(committed.offset)));
        }
        if let Some(reset) = self.fetch.reset {
            // Right now, or a reader of the latest records would miss those before its first request.
            let open = positions.iter().filter(|(_, start)| start.is_none());
            let found = self
                .look_up(open.map(|(partition, _)| (partition.clone(), reset)).collect())
                .await?;
            positions.extend(
                found
                    .into_iter()
                    .map(|(partition, offset)| (partition, Some(Start::Offset(offset)))),
            );
        }
        positions.extend(
            kept.into_iter()
                .map(|partition| (partition.clone(), self.positions[&partition])),
        );
        self.positions = positions;
        self.stop_fetching();
        Ok(())
    }

    async fn look_up(&self, starts: Vec<(TopicPartition, Start)>) -> Result<Vec<(TopicPartition, i64)>> {
        let (mut offsets, mut open) = (Vec::new(), Vec::new());
        for (partition, start) in starts {
            match start {
                Start::Offset(offset) => offsets.push((partition, offset)),
                Start::Earliest => open.push((partition, OffsetSpec::Earliest)),
                Start::Latest => open.push((partition, OffsetSpec::Latest)),
            }
        }
        if !open.is_empty() {
            for (partition, found) in self.admin.list_offsets(&open, self.fetch.isolation).await {
                let offset = found.map_err(|e| Failure::from(e).at(&partition))?.offset;
                offsets.push((partition, offset));
            }
        }
        Ok(offsets)
    }

    pub async fn seek(&mut self, starts: Vec<(TopicPartition, Start)>) -> Result<()> {
        self.catch_up().await?;
        if let Some((partition, _)) = starts.iter().find(|(p, _)| !self.is_assigned(p)) {
            let why = format!("The partition {partition} is not assigned to this instance.");
            return Err(Failure::new(WRONG_STATE, why));
        }
        let offsets = self.look_up(starts).await?;
        let turn = self
            .member
            .as_ref()
            .map(|member| member.turn().ok_or_else(rebalancing))
            .transpose()?;
        for (partition, offset) in offsets {
            self.member
                .iter()
                .for_each(|member| member.set_position(&partition, offset));
            self.positions.insert(partition, Some(Start::Offset(offset)));
        }
        drop(turn);
        self.stop_fetching();
        Ok(())
    }

    /// The group's offsets in those of the partitions that have one.
    pub async fn committed(&self, partitions: Vec<TopicPartition>) -> Result<Vec<(TopicPartition, OffsetAndMetadata)>> {
        let mut all = Vec::new();
        if !partitions.is_empty() {
            let asked = [(self.group.clone(), Some(partitions))];
            for (_, offsets) in self.admin.list_group_offsets(&asked, false).await {
                all.extend(
                    offsets?
                        .into_iter()
                        .filter_map(|(partition, offset)| Some((partition, offset?))),
                );
            }
        }
        Ok(all)
    }

    fn offsets(&self) -> Vec<(TopicPartition, i64)> {
        let known = self.positions.iter().filter_map(|(partition, start)| match start {
            Some(Start::Offset(offset)) => Some((partition.clone(), *offset)),
            _ => None,
        });
        known.collect()
    }

    /// The automatic commit of an instance that is no member. A member does that itself.
    async fn commit_assigned(&mut self) -> Result<()> {
        if self.commit_interval.is_none() || self.subscription.is_some() {
            return Ok(());
        }
        self.committed = Instant::now();
        self.commit_from_outside(self.offsets()).await
    }

    async fn commit_from_outside(&self, offsets: Vec<(TopicPartition, i64)>) -> Result<()> {
        if offsets.is_empty() {
            return Ok(());
        }
        let offsets: Vec<_> = offsets
            .into_iter()
            .map(|(p, offset)| (p, OffsetAndMetadata::new(offset)))
            .collect();
        for (partition, result) in self.admin.alter_group_offsets(&self.group, &offsets).await? {
            result.map_err(|e| match e.code {
                ErrorCode::UNKNOWN_MEMBER_ID => Failure::new(
                    WRONG_STATE,
                    format!("The group {} has members, so only they can commit.", self.group),
                ),
                _ => Failure::from(e).at(partition),
            })?;
        }
        Ok(())
    }

    /// Does what is due: joins the group, looks for a pattern's topics, and takes new assignments.
    pub async fn catch_up(&mut self) -> Result<()> {
        let Some(subscription) = &self.subscription else {
            return Ok(());
        };
        let is_due = self.searched.is_none_or(|at| at.elapsed() >= SEARCH_INTERVAL);
        let found = match subscription {
            _ if !is_due => None,
            Subscription::Named(names) => Some(names.clone()),
            Subscription::Matching(pattern) => {
                let (pattern, topics) = (pattern.clone(), self.admin.list_topics(false).await?);
                let search = move || {
                    let matching = topics
                        .into_iter()
                        .filter_map(|topic| match pattern.try_matches(&topic.name) {
                            Ok(matches) => matches.then_some(Ok(topic.name)),
                            Err(why) => Some(Err(Failure::new(INVALID, why).at("topic_pattern"))),
                        });
                    matching.collect()
                };
                Some(blocking(search).await?)
            }
        };
        let mut is_changed = self.member.is_none();
        if let Some(topics) = found {
            is_changed |= topics != self.topics;
            (self.topics, self.searched) = (topics, Some(Instant::now()));
        }
        let member = match &mut self.member {
            Some(member) => member,
            none => none.insert(Member::join(&self.connect.props, &[], self.fetch.reset)?),
        };
        if is_changed {
            member.subscribe(&self.topics.iter().map(String::as_str).collect::<Vec<_>>())?;
        }
        while let Some(member) = self.member.as_mut().filter(|member| member.has_news()) {
            let change = member.changed().await;
            self.apply(change).await?;
        }
        Ok(())
    }

    async fn apply(&mut self, change: Option<Change>) -> Result<()> {
        let failure = match change {
            Some(Change::Assigned(starts)) => {
                self.positions = starts
                    .into_iter()
                    .map(|(partition, start)| (partition, Some(start)))
                    .collect();
                self.stop_fetching();
                return Ok(());
            }
            Some(Change::Failed(e)) => e.into(),
            None => Failure::new(KAFKA, "The instance has lost its group."),
        };
        // The next request joins again.
        let _ = self.leave().await;
        Err(failure)
    }

    /// Drops what has been read ahead. Reading starts again at the positions.
    pub(super) fn stop_fetching(&mut self) {
        self.fetcher = None;
        self.buffer.clear();
    }

    /// Commits what earlier answers have returned, if that is due.
    pub(super) async fn commit_if_due(&mut self) {
        if self
            .commit_interval
            .is_some_and(|interval| self.committed.elapsed() >= interval)
        {
            self.commit_quietly().await;
        }
    }

    /// As in Kafka's consumer, an automatic commit that fails is only logged. Its records will be read again.
    async fn commit_quietly(&mut self) {
        if let Err(e) = self.commit_assigned().await {
            self.warn(&e);
        }
    }

    fn warn(&self, why: &Failure) {
        tracing::warn!(
            "a consumer instance of group {} did not commit: {}",
            self.group,
            why.message
        );
    }

    /// Waits for more records, or for a new assignment. Cancel safe.
    pub(super) async fn receive(&mut self) -> Result<()> {
        if self.fetcher.is_none() && !self.positions.is_empty() {
            let start = |(partition, start): (&TopicPartition, &Option<Start>)| {
                let why =
                    || format!("The group has no offset in {partition}, and auto.offset.reset is none: seek first.");
                Ok((
                    partition.clone(),
                    start.ok_or_else(|| Failure::new(WRONG_STATE, why()))?,
                ))
            };
            let starts = self.positions.iter().map(start).collect::<Result<_>>()?;
            self.fetcher = Some(Fetcher::start(&self.connect, self.fetch.clone(), starts)?);
        }
        let (member, fetcher) = (self.member.as_mut(), self.fetcher.as_mut());
        let step = tokio::select! {
            biased;
            Some(change) = async { Some(member?.changed().await) } => return self.apply(change).await,
            Some(step) = async { Some(fetcher?.next_step().await) } => step,
            else => std::future::pending().await,
        };
        match step {
            Some(Ok(fetched)) => self.buffer.push_back(fetched),
            failed => {
                self.stop_fetching();
                let failure = failed.and_then(std::result::Result::err).map(Failure::from);
                return Err(failure.unwrap_or_else(|| Failure::new(KAFKA, "Reading has stopped.")));
            }
        }
        Ok(())
    }
}

fn rebalancing() -> Failure {
    Failure::new(WRONG_STATE, "The group is rebalancing: ask for records, and try again.")
}

impl Held {
    /// Commits these offsets, or else the positions.
    pub async fn commit(mut self, offsets: Option<Vec<(TopicPartition, i64)>>) -> Result<()> {
        self.catch_up().await?;
        let offsets = offsets.unwrap_or_else(|| self.offsets());
        if self.member.is_none() {
            return self.commit_from_outside(offsets).await;
        }
        blocking(move || {
            let Some(member) = &self.member else { return Ok(()) };
            // Otherwise, old positions could overwrite the commits of the partitions' next owner.
            let _turn = member.turn().ok_or_else(rebalancing)?;
            Ok(member.commit_sync(&offsets)?)
        })
        .await
    }
}
