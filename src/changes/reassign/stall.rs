//! Finds moves that never finish, because clients write faster than the throttle lets the new replicas copy.
//!
//! A throttled replica fetches in bursts, so a backlog that grows for some seconds proves nothing. The write rate is
//! compared with the throttle instead.
//!
//! For example, clients write 4 MB/s to a partition that has the replicas 1 (the leader) and 2, and is adding 3. Broker
//! 1 must send 8 MB/s and broker 3 must receive 4 MB/s just to keep up. These rates are the *demands* on their
//! throttles. A move has stalled if a demand reaches its throttle, and the *backlog*, the bytes left to copy, has
//! grown.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigEntry, ResourceType};
use kt_client::wording::brief;
use kt_common::liveness::answer_limit;
use kt_common::words::size;
use kt_formats::{TopicPartition, boxed};
use tokio::time::{Instant, sleep};

use super::state::{ClusterState, Liveness};
use super::survey::{self, Copied};
use super::throttles::{FOLLOWER_RATE, LEADER_RATE};
use crate::configs;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(1500);
/// Longer than the 11 seconds over which Kafka enforces a throttle by default.
const QUOTA_WINDOW: Duration = Duration::from_secs(12);

/// How long [`find`] may watch the moves. This matters only if a broker hides the value of its throttle, so that the
/// write rate cannot be compared with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WatchTime {
    /// A hidden throttle is not examined.
    Short,
    /// A hidden throttle counts as too low if the backlog has grown after a whole quota window.
    Long,
}

#[derive(Clone, Debug, thiserror::Error)]
#[error("the move of {} makes no progress: new records alone need {}/s on one broker, which exceeds the throttle", brief(.partitions), size(*.needed_rate))]
pub struct Stall {
    pub partitions: Vec<TopicPartition>,
    needed_rate: i64,
}

impl Stall {
    /// The command for twice the needed rate, at which the backlog shrinks as fast as records arrive.
    pub fn remedy(&self) -> String {
        format!(
            "reassign-partitions throttle {}MB",
            (2 * self.needed_rate.unsigned_abs()).div_ceil(1_000_000)
        )
    }
}

/// The progress of the running moves at one moment.
struct Sample {
    at: Instant,
    copied: HashMap<TopicPartition, Copied>,
}

/// The bytes per second that newly produced records use of a broker's leader or follower throttle.
#[derive(Default)]
struct Demand {
    rate: i64,
    partitions: Vec<TopicPartition>,
}

/// A broker's leader or follower throttle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Throttle {
    BytesPerSecond(i64),
    /// The broker lists the config, but not its value.
    Hidden,
}

impl Throttle {
    /// Finds a throttle among the configs of a broker. Returns `None` if it is missing, or is not a number.
    fn find(entries: &[ConfigEntry], config_name: &str) -> Option<Self> {
        let entry = entries.iter().find(|entry| entry.name == config_name)?;
        match &entry.value {
            Some(rate) => rate.parse().ok().map(Self::BytesPerSecond),
            None => Some(Self::Hidden),
        }
    }
}

/// Samples the running moves, and returns those that the throttle keeps from finishing. Returns `None` if there are
/// none, or if the cluster cannot be read.
///
/// This takes 1.5 seconds if nothing is written to the moving partitions, and otherwise 3 seconds. With
/// `WatchTime::Long`, a hidden throttle can extend that to 15 seconds.
#[boxed]
pub async fn find(admin: &Admin, watch_time: WatchTime) -> Option<Stall> {
    let admin = &admin.with_timeout(answer_limit(admin));
    let moving = survey::moving(admin).await.ok()?;
    let topics = moving
        .iter()
        .map(|(partition, _)| partition.topic.to_string())
        .collect();
    let state = ClusterState::read(admin, Some(&topics), Liveness::ByMetadata)
        .await
        .ok()?;

    let first = Sample::after(Duration::ZERO, admin, &state).await;
    let second = Sample::after(SAMPLE_INTERVAL, admin, &state).await;
    let earlier_demands = demands(&state, &first, &second);
    if earlier_demands.is_empty() {
        // Nothing is written to the moving partitions, so every move will finish.
        return None;
    }
    let mut latest = Sample::after(SAMPLE_INTERVAL, admin, &state).await;

    let broker_configs = configs_by_broker(admin, &state).await;

    // The highest demand on any throttle, also on one that is high enough.
    let mut needed_rate = 0;
    let mut stalled = BTreeSet::new();
    for ((broker, config_name), demand) in demands(&state, &second, &latest) {
        // The lower rate of the two intervals counts, so that a single burst of writes is not taken for a steady rate.
        let steady_rate = earlier_demands
            .get(&(broker, config_name))
            .map_or(0, |earlier| earlier.rate.min(demand.rate));
        needed_rate = needed_rate.max(demand.rate);

        let Some(Ok(entries)) = broker_configs.get(&broker) else {
            continue;
        };
        let Some(throttle) = Throttle::find(entries, config_name) else {
            continue;
        };
        let may_exceed_throttle = match throttle {
            Throttle::BytesPerSecond(limit) => steady_rate >= limit,
            Throttle::Hidden => steady_rate > 0 && watch_time == WatchTime::Long,
        };
        if !may_exceed_throttle || is_catching_up(&demand, &first, &latest) {
            continue;
        }

        // With a hidden throttle, only the backlog can show a stall, and it may have grown between two bursts. So one
        // more sample is taken after a whole quota window. The remaining brokers reuse it, and do not wait again.
        let has_watched_whole_window = latest.at - first.at >= QUOTA_WINDOW;
        if throttle == Throttle::Hidden && !has_watched_whole_window {
            latest = Sample::after(QUOTA_WINDOW, admin, &state).await;
            if is_catching_up(&demand, &first, &latest) {
                continue;
            }
        }

        stalled.extend(demand.partitions);
    }

    (!stalled.is_empty()).then(|| Stall {
        partitions: stalled.into_iter().collect(),
        needed_rate,
    })
}

async fn configs_by_broker(admin: &Admin, state: &ClusterState) -> HashMap<i32, Result<Vec<ConfigEntry>, ApiError>> {
    let names: Vec<String> = state.live.iter().map(i32::to_string).collect();
    let described = configs::configs(admin, ResourceType::Broker, &names).await;

    state.live.iter().copied().zip(described).collect()
}

impl Sample {
    /// Waits for `delay`, and then takes a sample.
    async fn after(delay: Duration, admin: &Admin, state: &ClusterState) -> Self {
        sleep(delay).await;

        let moving: Vec<_> = state.moving.clone().into_iter().collect();
        let copied = survey::progress(admin, &moving).await;
        Self {
            at: Instant::now(),
            copied,
        }
    }

    fn backlog(&self, demand: &Demand) -> i64 {
        let known = demand
            .partitions
            .iter()
            .filter_map(|partition| self.copied.get(partition));

        known.map(|copied| copied.bytes_left).sum()
    }
}

/// Whether the new replicas have at least kept pace with their leaders, so that the backlog has not grown.
fn is_catching_up(demand: &Demand, before: &Sample, after: &Sample) -> bool {
    after.backlog(demand) <= before.backlog(demand)
}

/// The demand between two samples, by broker and by the name of the throttle config.
fn demands(state: &ClusterState, before: &Sample, after: &Sample) -> BTreeMap<(i32, &'static str), Demand> {
    let seconds = (after.at - before.at).as_secs_f64();
    let mut by_throttle = BTreeMap::<_, Demand>::new();

    for (partition, running) in &state.moving {
        let leader = state.partitions.get(partition).and_then(|found| found.leader);
        let (Some(old), Some(new), Some(leader)) = (before.copied.get(partition), after.copied.get(partition), leader)
        else {
            continue;
        };
        if new.bytes_total <= old.bytes_total {
            continue;
        }

        // `bytes_total` counts the partition's size once for each new replica. Dividing by their number gives the
        // growth of the partition itself.
        let write_rate = (new.bytes_total - old.bytes_total) as f64 / running.adding_replicas.len() as f64 / seconds;

        // In-sync followers are never slowed down, but their traffic counts against the leader's throttle (KIP-73).
        let followers = running.replicas.len() - 1;
        let mut add_demand = |broker: i32, config_name: &'static str, rate: f64| {
            let demand = by_throttle.entry((broker, config_name)).or_default();
            demand.rate += rate as i64;
            demand.partitions.push(partition.clone());
        };
        add_demand(leader, LEADER_RATE, write_rate * followers as f64);

        for broker in &running.adding_replicas {
            add_demand(*broker, FOLLOWER_RATE, write_rate);
        }
    }
    by_throttle
}
