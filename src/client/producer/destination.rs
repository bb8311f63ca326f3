//! The topics that producers write to, remembered for `metadata.max.age.ms`, and the choice of a partition.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::Error;
use super::settings::{flag, millis};
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::metadata::{Answer, Metadata, Topic, TopicScope};

/// For how long writes go on without seeing new partitions, unless `metadata.max.age.ms` says so.
const MAX_AGE: Duration = Duration::from_secs(2);
/// An answer has to outlast the step that has asked for it.
const SHORTEST_AGE: Duration = Duration::from_millis(100);
/// A topic that takes longer to appear is logged.
const SLOW_CREATION: Duration = Duration::from_secs(3);

/// The partition, of so many, that Java's producer chooses for a key.
#[inline]
pub fn partition_of(key: &[u8], count: usize) -> usize {
    ((murmur2::murmur2(key, murmur2::KAFKA_SEED) & 0x7fff_ffff) % count as u32) as usize
}

/// A topic that exists.
#[derive(Clone, Debug)]
pub struct Destination {
    pub(super) name: Arc<str>,
    pub(super) topic: Arc<Topic>,
    /// The partition for records without a key. It has a leader if any has.
    pub(super) any: i32,
    pub(super) ignores_keys: bool,
}

impl Destination {
    pub fn partitions(&self) -> usize {
        self.topic.leaders.len()
    }

    /// The partition that is `wanted`, or else that of the key as Java's producer chooses it, or else any.
    ///
    /// # Errors
    /// There is no such partition.
    #[inline]
    pub fn choose(&self, wanted: Option<i32>, key: Option<&[u8]>) -> Result<i32, Error> {
        match (wanted, key.filter(|_| !self.ignores_keys)) {
            (Some(partition), _) if (0..self.topic.partitions()).contains(&partition) => Ok(partition),
            (Some(partition), _) => Err(Error::NoPartition(TopicPartition::new(self.name.clone(), partition))),
            (None, Some(key)) => Ok(i32::try_from(partition_of(key, self.partitions())).unwrap_or(0)),
            (None, None) => Ok(self.any),
        }
    }
}

#[derive(Debug)]
struct Known {
    admin: Admin,
    max_age: Duration,
    ignores_keys: bool,
    /// Lets records without a key take turns among the partitions, one destination after the other.
    turn: AtomicUsize,
}

/// Clones share what they know.
#[derive(Clone, Debug)]
pub struct Destinations(Arc<Known>);

impl Destinations {
    pub fn new(admin: &Admin) -> Self {
        // The only class that kt accepts is the one that takes turns.
        let has_class = admin
            .property("partitioner.class")
            .is_some_and(|class| !class.is_empty());
        Self(Arc::new(Known {
            admin: admin.clone(),
            max_age: millis(admin, "metadata.max.age.ms")
                .unwrap_or(MAX_AGE)
                .max(SHORTEST_AGE),
            ignores_keys: has_class || flag(admin, "partitioner.ignore.keys") == Some(true),
            turn: AtomicUsize::new(rand::random::<u16>().into()),
        }))
    }

    pub(super) fn cached(&self, name: &str) -> Option<Arc<Topic>> {
        self.0.admin.router.cache().topic(name, self.0.max_age)
    }

    /// Makes the next write ask the cluster.
    pub(super) fn forget(&self, name: &str) {
        self.0.admin.router.cache().invalidate_topic(name);
    }

    pub(super) fn switch_broker(&self) {
        self.0.admin.router.switch_broker();
    }

    pub(super) async fn look_up(&self, names: &[Arc<str>], creates: bool) -> Result<Metadata, ApiError> {
        let wanted = if creates {
            TopicScope::NamedOrNew(names)
        } else {
            TopicScope::Named(names)
        };
        Metadata::fetch(&self.0.admin, wanted).await
    }

    /// Asks the cluster again once what is known now has become too old.
    pub(super) fn renew(&self, name: &Arc<str>) -> BoxFuture<'static, ()> {
        self.renew_after(name, self.0.max_age)
    }

    pub(super) fn renew_after(&self, name: &Arc<str>, wait: Duration) -> BoxFuture<'static, ()> {
        let (known, name) = (self.clone(), name.clone());
        async move {
            tokio::time::sleep(wait).await;
            // After an error, the next write asks again and reports it.
            let _ = known.look_up(&[name], false).await;
        }
        .boxed()
    }

    /// Waits up to `patience` until the brokers know a topic. If it `creates`, those with `auto.create.topics.enable`
    /// create it. What is remembered only counts if it has `partition`.
    pub fn find(
        &self,
        name: &Arc<str>,
        partition: Option<i32>,
        creates: bool,
        patience: Duration,
    ) -> BoxFuture<'static, Result<Destination, Error>> {
        let (known, name) = (self.clone(), name.clone());
        async move {
            let has_it = |topic: &Arc<Topic>| partition.is_none_or(|partition| partition < topic.partitions());
            let topic = match known.cached(&name).filter(has_it) {
                Some(topic) => topic,
                None => known.wait_for(&name, creates, patience).await?,
            };
            Ok(known.destination(name, topic))
        }
        .boxed()
    }

    async fn wait_for(&self, name: &Arc<str>, creates: bool, patience: Duration) -> Result<Arc<Topic>, Error> {
        let failed = |cause| Error::Lookup {
            topic: name.clone(),
            cause,
        };
        let (since, mut backoff, mut is_logged) = (Instant::now(), self.0.admin.backoff().for_polling(), false);
        loop {
            let mut metadata = self
                .look_up(std::slice::from_ref(name), creates)
                .await
                .map_err(failed)?;
            match metadata.topics.remove(name).unwrap_or(Answer::Pending) {
                Answer::Exists(topic) => return Ok(Arc::new(topic)),
                Answer::Refused(cause) => return Err(failed(cause)),
                Answer::Absent if since.elapsed() >= patience => return Err(Error::NoTopic(name.clone())),
                Answer::Pending if since.elapsed() >= self.0.admin.timeout() => {
                    return Err(failed(ErrorCode::LEADER_NOT_AVAILABLE.into()));
                }
                Answer::Absent | Answer::Pending => {}
            }
            if creates && since.elapsed() > SLOW_CREATION && !std::mem::replace(&mut is_logged, true) {
                tracing::warn!("waiting for topic {name}, which the broker does not create; create it");
            }
            backoff.wait().await;
        }
    }

    pub(super) fn destination(&self, name: Arc<str>, topic: Arc<Topic>) -> Destination {
        let turn = self.0.turn.fetch_add(1, Ordering::Relaxed) % topic.leaders.len();
        let turn = i32::try_from(turn).unwrap_or(0);
        let mut in_turn = (turn..topic.partitions()).chain(0..turn);
        Destination {
            name,
            any: in_turn
                .find(|partition| topic.leader(*partition).is_some())
                .unwrap_or(turn),
            topic,
            ignores_keys: self.0.ignores_keys,
        }
    }
}
