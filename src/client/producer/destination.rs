//! Looks up the topics that a producer writes to, and chooses the partition of each record. Metadata comes from the
//! cluster's shared cache, and is used for `metadata.max.age.ms`.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use parking_lot::Mutex;

use super::settings::{flag, millis};
use super::{Error, KeyPlacement};
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::metadata::{Answer, Metadata, Topic, TopicScope};

/// The default of `metadata.max.age.ms`: how long a producer may go on writing without noticing new partitions.
const DEFAULT_MAX_AGE: Duration = Duration::from_secs(2);
/// The lower limit of `metadata.max.age.ms`. Metadata must stay valid until the partition that has requested it can use
/// it.
const SHORTEST_MAX_AGE: Duration = Duration::from_millis(100);
/// A topic that takes longer to appear is logged.
const SLOW_CREATION: Duration = Duration::from_secs(3);

/// An existing topic, with the metadata that is needed to choose partitions.
#[derive(Clone, Debug)]
pub struct Destination {
    pub(super) name: Arc<str>,
    pub(super) topic: Arc<Topic>,
    /// The partition for records without a key. It has a leader, unless no partition has one.
    pub(super) keyless_partition: i32,
    pub(super) ignores_keys: bool,
    key_placement: KeyPlacement,
    /// With `RoundRobinPartitioner`, how many records of this topic have got a partition.
    turn: Option<Arc<AtomicUsize>>,
}

impl Destination {
    pub fn partitions(&self) -> usize {
        self.topic.leaders.len()
    }

    /// Returns the `requested` partition, or else the one that the `partitioner` chooses for the key, or else the
    /// partition for records without a key. The default partitioner is Java's.
    ///
    /// # Errors
    /// The requested partition does not exist.
    #[inline]
    pub fn choose(&self, requested: Option<i32>, key: Option<&[u8]>) -> Result<i32, Error> {
        if let Some(partition) = requested {
            if !(0..self.topic.partitions()).contains(&partition) {
                return Err(Error::NoPartition(TopicPartition::new(self.name.clone(), partition)));
            }
            return Ok(partition);
        }

        if let Some(turn) = &self.turn {
            return Ok(self.in_turn(turn.fetch_add(1, Ordering::Relaxed)));
        }

        match key {
            Some(_) if !self.ignores_keys => match self.key_placement.partition(key, self.partitions()) {
                Some(partition) => Ok(i32::try_from(partition).unwrap_or(0)),
                None => Ok(self.keyless_partition),
            },
            _ => Ok(self.keyless_partition),
        }
    }

    /// Like Java's partitioner, this skips the partitions without a leader.
    fn in_turn(&self, turn: usize) -> i32 {
        let mut available = (0..self.topic.partitions()).filter(|partition| self.topic.leader(*partition).is_some());
        let count = available.clone().count().max(1);

        available.nth(turn % count).unwrap_or(self.keyless_partition)
    }
}

#[derive(Debug)]
struct Shared {
    admin: Admin,
    max_age: Duration,
    ignores_keys: bool,
    key_placement: KeyPlacement,
    /// A round-robin counter, so that each new [`Destination`] sends its records without a key to the next partition.
    round_robin: AtomicUsize,
    /// With `RoundRobinPartitioner`, the counter of each topic.
    turns: Option<Mutex<HashMap<Arc<str>, Arc<AtomicUsize>>>>,
}

/// Finds the [`Destination`] for a topic's name. Clones share their state.
#[derive(Clone, Debug)]
pub struct Destinations(Arc<Shared>);

impl Destinations {
    pub fn new(admin: &Admin) -> Self {
        // The only partitioner class that kt accepts is `RoundRobinPartitioner`, which ignores keys.
        let has_class = admin
            .property("partitioner.class")
            .is_some_and(|class| !class.is_empty());

        Self(Arc::new(Shared {
            admin: admin.clone(),
            max_age: millis(admin, "metadata.max.age.ms")
                .unwrap_or(DEFAULT_MAX_AGE)
                .max(SHORTEST_MAX_AGE),
            ignores_keys: has_class || flag(admin, "partitioner.ignore.keys") == Some(true),
            key_placement: KeyPlacement::of(&admin.router.config().props).unwrap_or_default(),
            round_robin: AtomicUsize::new(rand::random::<u16>().into()),
            turns: has_class.then(Mutex::default),
        }))
    }

    pub(super) fn cached(&self, name: &str) -> Option<Arc<Topic>> {
        self.0.admin.router.cache().topic(name, self.0.max_age)
    }

    /// Drops a topic's cached metadata, so that the next write requests it again.
    pub(super) fn forget(&self, name: &str) {
        self.0.admin.router.cache().invalidate_topic(name);
    }

    /// Sends later metadata requests to another broker, in case the current one has stale metadata.
    pub(super) fn switch_broker(&self) {
        self.0.admin.router.switch_broker();
    }

    /// Requests the metadata of these topics. With `creates`, a broker may auto-create the missing ones.
    pub(super) async fn look_up(&self, names: &[Arc<str>], creates: bool) -> Result<Metadata, ApiError> {
        let scope = if creates {
            TopicScope::NamedOrNew(names)
        } else {
            TopicScope::Named(names)
        };
        Metadata::fetch(&self.0.admin, scope).await
    }

    /// Returns a future that waits until the current metadata is too old, and then requests it again.
    pub(super) fn refresh_when_stale(&self, name: &Arc<str>) -> BoxFuture<'static, ()> {
        self.refresh_after(name, self.0.max_age)
    }

    pub(super) fn refresh_after(&self, name: &Arc<str>, wait: Duration) -> BoxFuture<'static, ()> {
        let destinations = self.clone();
        let name = name.clone();

        async move {
            tokio::time::sleep(wait).await;
            // An error can be ignored here, because the next write repeats the request and reports it.
            let _ = destinations.look_up(&[name], false).await;
        }
        .boxed()
    }

    /// Looks up a topic, and waits up to `timeout` until the brokers know it. With `creates`, brokers with
    /// `auto.create.topics.enable` create the topic. Cached metadata is used only if it includes `partition`.
    pub fn find(
        &self,
        name: &Arc<str>,
        partition: Option<i32>,
        creates: bool,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Destination, Error>> {
        let destinations = self.clone();
        let name = name.clone();

        async move {
            let has_partition = |topic: &Arc<Topic>| partition.is_none_or(|partition| partition < topic.partitions());
            let topic = match destinations.cached(&name).filter(has_partition) {
                Some(topic) => topic,
                None => destinations.wait_for(&name, creates, timeout).await?,
            };
            Ok(destinations.destination(name, topic))
        }
        .boxed()
    }

    /// Polls the metadata until the topic exists. `timeout` limits how long the brokers may report it as unknown
    /// (`Absent`). The client's own timeout limits how long it may be `Pending`.
    async fn wait_for(&self, name: &Arc<str>, creates: bool, timeout: Duration) -> Result<Arc<Topic>, Error> {
        let lookup_error = |cause| Error::Lookup {
            topic: name.clone(),
            cause,
        };
        let since = Instant::now();
        let mut backoff = self.0.admin.backoff().for_polling();
        let mut is_logged = false;

        loop {
            let mut metadata = self
                .look_up(std::slice::from_ref(name), creates)
                .await
                .map_err(lookup_error)?;
            match metadata.topics.remove(name).unwrap_or(Answer::Pending) {
                Answer::Exists(topic) => return Ok(Arc::new(topic)),
                Answer::Refused(cause) => return Err(lookup_error(cause)),
                Answer::Absent if since.elapsed() >= timeout => return Err(Error::NoTopic(name.clone())),
                Answer::Pending if since.elapsed() >= self.0.admin.timeout() => {
                    return Err(lookup_error(ErrorCode::LEADER_NOT_AVAILABLE.into()));
                }
                Answer::Absent | Answer::Pending => {}
            }

            if creates && since.elapsed() > SLOW_CREATION && !is_logged {
                is_logged = true;
                tracing::warn!("waiting for topic {name}, which the broker does not create; create it");
            }
            backoff.wait().await;
        }
    }

    /// Creates a destination whose keyless records go to the next partition, in round-robin order, that has a leader.
    pub(super) fn destination(&self, name: Arc<str>, topic: Arc<Topic>) -> Destination {
        let first = self.0.round_robin.fetch_add(1, Ordering::Relaxed) % topic.leaders.len();
        let first = i32::try_from(first).unwrap_or(0);

        let mut candidates = (first..topic.partitions()).chain(0..first);
        let with_leader = candidates.find(|partition| topic.leader(*partition).is_some());

        let turns = self.0.turns.as_ref();
        Destination {
            turn: turns.map(|turns| turns.lock().entry(name.clone()).or_default().clone()),
            name,
            keyless_partition: with_leader.unwrap_or(first),
            topic,
            ignores_keys: self.0.ignores_keys,
            key_placement: self.0.key_placement,
        }
    }
}
