//! One consumer instance: its partitions, its positions and its commits.
//!
//! A [`Consumer`] reads ahead, and with a subscription takes part in the group, also between requests. A position moves only
//! when records are put into an answer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_client::admin::{Admin, OffsetAndMetadata, OffsetSpec};
use kt_client::consumer::{self, Assignment, Chunk, Consumer, Event, GroupSettings, Pattern, Scope, Start, Topics};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::regex::JavaRegex;
use tokio::sync::oneshot;

use super::Held;
use crate::failure::{Failure, INVALID, Result, WRONG_STATE, blocking};
use crate::format::Format;

/// What an instance reads ahead, and the most that it asks a broker for at a time.
const BUFFER_BYTES: usize = 8 << 20;
const RESPONSE_BYTES: i32 = 2 << 20;

/// What a client has chosen for its instance.
#[derive(Debug, Clone, Copy)]
pub struct Settings {
    pub format: Format,
    pub key_format: Format,
    pub has_headers: bool,
    /// How long a request for records waits.
    pub poll_time: Duration,
    /// It returns earlier once there are this many bytes.
    pub min_bytes: Option<usize>,
}

#[derive(Debug)]
pub enum Subscription {
    Named(Vec<String>),
    /// With the text of the pattern.
    Matching(String, Arc<JavaRegex>),
}

impl Subscription {
    fn topics(&self) -> Vec<Topics> {
        match self {
            Self::Named(names) => names.iter().cloned().map(Topics::Named).collect(),
            Self::Matching(_, regex) => {
                let regex = regex.clone();
                vec![Topics::Matching(Pattern::new(move |name| regex.try_matches(name)))]
            }
        }
    }

    fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Named(one), Self::Named(other)) => one == other,
            (Self::Matching(one, _), Self::Matching(other, _)) => one == other,
            _ => false,
        }
    }
}

#[derive(Debug)]
pub struct Instance {
    pub settings: Settings,
    group: String,
    admin: Admin,
    reading: consumer::Settings,
    /// `auto.commit.interval.ms`, if positions are committed without being asked.
    commit_interval: Option<Duration>,
    committed: Instant,
    subscription: Option<Subscription>,
    pub(super) consumer: Option<Consumer>,
    /// An error of reading, for the next request for records.
    failure: Option<ApiError>,
    /// The assigned partitions, and where each goes on. `None` if there is neither a commit nor a rule.
    pub(super) positions: BTreeMap<TopicPartition, Option<Start>>,

    /// What has been fetched and not yet returned.
    pub(super) buffer: VecDeque<Chunk>,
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
        let mut reading = consumer::Settings::of(&connect);
        reading.fetch.buffer_bytes = BUFFER_BYTES;
        reading.fetch.response_bytes = reading.fetch.response_bytes.min(RESPONSE_BYTES);
        Self {
            commit_interval: commits.then(|| Duration::from_millis(interval_ms.unwrap_or(5000))),
            committed: Instant::now(),
            settings,
            group,
            admin,
            reading,
            subscription: None,
            consumer: None,
            failure: None,
            positions: BTreeMap::new(),
            buffer: VecDeque::new(),
        }
    }

    /// The topics of the subscription.
    pub fn topics(&self) -> Vec<String> {
        match (&self.subscription, &self.consumer) {
            (Some(Subscription::Named(names)), _) => names.clone(),
            (Some(Subscription::Matching(..)), Some(consumer)) => {
                consumer.topics().iter().map(|name| name.to_string()).collect()
            }
            _ => Vec::new(),
        }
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
        if !self.subscription.as_ref().is_some_and(|old| old.is_same(&subscription)) {
            self.release().await;
            self.subscription = Some(subscription);
        }
        self.catch_up().await
    }

    /// Ends the subscription or the assignment. Commits first, unless that is the client's business.
    pub async fn release(&mut self) {
        self.commit_quietly().await;
        self.subscription = None;

        if let Err(e) = self.leave().await {
            self.warn(&e);
        }
    }

    async fn leave(&mut self) -> Result<()> {
        self.positions.clear();
        self.buffer.clear();
        self.failure = None;
        let Some(consumer) = self.consumer.take() else {
            return Ok(());
        };
        // It blocks while the coordinator is away, and the runtime's own threads would hold up the end of the process.
        let (done, closed) = oneshot::channel();
        let thread = std::thread::Builder::new().spawn(move || done.send(consumer.close()));
        thread.map_err(|e| Failure::new(500, e))?;
        Ok(closed.await.map_err(|e| Failure::new(500, e))??)
    }

    pub async fn assign(&mut self, partitions: Vec<TopicPartition>) -> Result<()> {
        if self.subscription.is_some() {
            return Err(exclusive());
        }
        self.take_news().await?;
        self.commit_quietly().await;
        let (kept, new): (Vec<_>, Vec<_>) = partitions.into_iter().partition(|p| self.is_assigned(p));
        let mut positions: BTreeMap<_, _> = new.iter().map(|partition| (partition.clone(), None)).collect();
        for (partition, committed) in self.committed(new).await? {
            positions.insert(partition, Some(Start::Offset(committed.offset)));
        }
        if let Some(reset) = self.reading.fetch.reset {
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
        let start =
            |(partition, start): (&TopicPartition, &Option<Start>)| Some(Assignment::new(partition.clone(), (*start)?));
        let starts = positions.iter().filter_map(start).collect();
        self.consumer = Some(Consumer::assigned(self.reading.clone(), starts, Scope::Assigned, &[])?);
        self.positions = positions;
        self.buffer.clear();
        self.failure = None;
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
            for (partition, found) in self.admin.list_offsets(&open, self.reading.fetch.isolation).await {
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
        let Some(consumer) = &mut self.consumer else {
            return Ok(());
        };
        let turn = consumer.turn().ok_or_else(rebalancing)?;
        for (partition, offset) in &offsets {
            turn.set_position(partition, *offset);
        }
        drop(turn);
        for (partition, offset) in offsets {
            consumer.seek(&partition, offset);
            self.buffer.retain(|chunk| *chunk.partition() != partition);
            self.positions.insert(partition, Some(Start::Offset(offset)));
        }
        self.failure = None;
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

    /// The positions, without those in a topic that has been created again.
    async fn current_offsets(&mut self) -> Result<Vec<(TopicPartition, OffsetAndMetadata)>> {
        if let Some(consumer) = self.consumer.as_ref().filter(|_| !self.positions.is_empty()) {
            // If the cluster is away, the commit fails, too.
            let _ = tokio::time::timeout(self.admin.timeout(), consumer.refresh()).await;
        }
        self.take_news().await?;
        let offset = |(partition, start): (&TopicPartition, &Option<Start>)| {
            Some((partition.clone(), OffsetAndMetadata::new((*start)?.offset()?)))
        };
        Ok(self.positions.iter().filter_map(offset).collect())
    }

    /// The automatic commit of an instance that is no member. A member does that itself.
    async fn commit_assigned(&mut self) -> Result<()> {
        if self.commit_interval.is_none() || self.subscription.is_some() {
            return Ok(());
        }
        self.committed = Instant::now();
        let offsets = self.current_offsets().await?;
        self.commit_from_outside(offsets).await
    }

    async fn commit_from_outside(&self, offsets: Vec<(TopicPartition, OffsetAndMetadata)>) -> Result<()> {
        if offsets.is_empty() {
            return Ok(());
        }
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

    /// Does what is due: joins the group, and takes new assignments.
    pub async fn catch_up(&mut self) -> Result<()> {
        if let (Some(subscription), None) = (&self.subscription, &self.consumer) {
            let consumer = Consumer::in_group(self.reading.clone(), &subscription.topics(), GroupSettings::default())?;
            let consumer = self.consumer.insert(consumer);
            if let Subscription::Matching(..) = subscription
                && let Ok(Err(e)) = tokio::time::timeout(self.admin.timeout(), consumer.refresh()).await
            {
                let _ = self.leave().await;
                let is_undecided = !e.is_retriable() && !e.is_refusal() && !e.is_authentication();
                return Err(if is_undecided {
                    Failure::new(INVALID, e.text()).at("topic_pattern")
                } else {
                    e.into()
                });
            }
        }
        self.take_news().await
    }

    /// Takes what the consumer has, without waiting.
    async fn take_news(&mut self) -> Result<()> {
        while let Some(event) = self.consumer.as_mut().and_then(Consumer::try_next) {
            self.take(event).await?;
        }
        Ok(())
    }

    async fn take(&mut self, event: std::result::Result<Event, ApiError>) -> Result<()> {
        let is_lost = self.subscription.is_some() && !self.consumer.as_ref().is_some_and(Consumer::is_member);
        let group = &self.group;
        match event {
            Ok(Event::Records(chunk)) => self.buffer.push_back(chunk),
            Ok(Event::Assigned(assignments)) => {
                let positions = assignments.into_iter().map(|own| (own.partition, Some(own.start)));
                self.positions = positions.collect();
                self.buffer.clear();
                self.failure = None;
            }
            Ok(Event::Recreated(change)) => {
                tracing::warn!("a consumer instance of group {group}: {change}");
                let outdated = self.positions.iter_mut().filter(|(own, _)| own.topic == change.topic);
                outdated.for_each(|(_, start)| *start = start.and(Some(Start::Earliest)));
            }
            Ok(Event::NewPartition(change) | Event::NewTopic(change)) => {
                tracing::info!("a consumer instance of group {group}: {change}");
            }
            Ok(Event::Deleted(change)) => tracing::warn!("a consumer instance of group {group}: {change}"),
            Ok(Event::Gap(gap)) => tracing::warn!("a consumer instance of group {group}: {gap}"),
            Ok(Event::End) => {}
            Err(e) if is_lost => {
                // The next request joins again.
                let _ = self.leave().await;
                return Err(e.into());
            }
            Err(e) => self.failure = Some(e),
        }
        Ok(())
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
        if let Some((partition, _)) = self.positions.iter().find(|(_, start)| start.is_none()) {
            let why = format!("The group has no offset in {partition}, and auto.offset.reset is none: seek first.");
            return Err(Failure::new(WRONG_STATE, why));
        }
        if let Some(e) = self.failure.take() {
            return Err(e.into());
        }
        let Some(consumer) = &mut self.consumer else {
            return std::future::pending().await;
        };
        let event = consumer.next().await;
        self.take(event).await
    }
}

fn rebalancing() -> Failure {
    Failure::new(WRONG_STATE, "The group is rebalancing: ask for records, and try again.")
}

impl Held {
    /// Commits these offsets, or else the positions.
    pub async fn commit(mut self, offsets: Option<Vec<(TopicPartition, OffsetAndMetadata)>>) -> Result<()> {
        self.catch_up().await?;
        let offsets = match offsets {
            Some(offsets) => offsets,
            None => self.current_offsets().await?,
        };
        if self.subscription.is_none() {
            return self.commit_from_outside(offsets).await;
        }
        blocking(move || {
            let Some(consumer) = &self.consumer else { return Ok(()) };
            // Otherwise, old positions could overwrite the commits of the partitions' next owner.
            let _turn = consumer.turn().ok_or_else(rebalancing)?;
            Ok(consumer.commit_with_metadata(&offsets)?)
        })
        .await
    }
}
