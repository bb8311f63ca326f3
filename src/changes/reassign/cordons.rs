//! Kafka's rule for cordoned brokers (KIP-1066). Everything that sends a list of replicas checks it here first.
//!
//! A broker is *cordoned* if all its log directories are. The controller then places no new partition on it. From Kafka
//! 4.4 on, the controller also refuses every list of replicas that names the broker, even if the replica is already
//! there. Only a cancellation, which sends no list, can return a partition to it.

use std::collections::BTreeSet;
use std::fmt;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::wording::brief;
use kt_common::liveness::answer_limit;
use kt_formats::features::METADATA_VERSION;
use kt_formats::wire::ErrorCode;
use kt_formats::{TopicPartition, boxed};
use serde::{Deserialize, Serialize};

use super::planner::Move;
use super::survey::live_brokers;

pub const CONFIG: &str = "cordoned.log.dirs";

/// The first level of `metadata.version` that Kafka 4.4 has added.
const LEVEL_OF_4_4: i16 = 31;

/// Its JSON form is a part of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cordons {
    /// Only a running broker tells whether it is cordoned.
    pub brokers: BTreeSet<i32>,
    /// Whether the cluster also refuses a replica that stays where it is. Kafka 4.3 refuses no list, but kt gives a
    /// cordoned broker no new replica there either.
    #[serde(default)]
    pub refuses_existing: bool,
}

/// Partitions that cannot get their new replicas because of one broker's cordon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    broker: i32,
    partitions: Vec<TopicPartition>,
    /// Whether the broker would get a replica. Otherwise it would only keep those that it has.
    gains: bool,
}

impl Cordons {
    #[boxed]
    pub async fn read(admin: &Admin) -> Result<Self, ApiError> {
        let live: Vec<i32> = live_brokers(admin).await?.into_keys().collect();
        let quick_admin = admin.with_timeout(answer_limit(admin)).once();

        let brokers = quick_admin.cordoned_brokers(&live).await;
        let Some(&first) = brokers.first() else {
            return Ok(Self::default());
        };

        // If the release is unknown, the stricter rule is the safe one.
        let is_older = quick_admin.describe_features(Some(first)).await.is_ok_and(|features| {
            let mut supported = features.supported.iter();
            supported.any(|(name, _, highest)| name == METADATA_VERSION && *highest < LEVEL_OF_4_4)
        });
        Ok(Self {
            brokers: brokers.into_iter().collect(),
            refuses_existing: !is_older,
        })
    }

    /// The broker that keeps a partition from going from the replicas `before` to those `after`.
    pub fn obstacle(&self, before: &[i32], after: &[i32]) -> Option<i32> {
        let mut cordoned = after.iter().copied().filter(|id| self.brokers.contains(id));

        cordoned.find(|id| self.refuses_existing || !before.contains(id))
    }

    pub fn check<'a>(&self, moves: impl IntoIterator<Item = &'a Move>) -> Result<(), Violation> {
        let mut found: Option<Violation> = None;

        for planned in moves {
            let Some(broker) = self.obstacle(&planned.from, &planned.to) else {
                continue;
            };
            let violation = found.get_or_insert(Violation {
                broker,
                partitions: Vec::new(),
                gains: false,
            });

            if violation.broker == broker {
                violation.partitions.push(planned.topic_partition());
                violation.gains |= !planned.from.contains(&broker);
            }
        }
        found.map_or(Ok(()), Err)
    }
}

/// The advice to lift a broker's cordon.
pub fn lift(broker: i32) -> String {
    format!("lift the cordon by unsetting the config {CONFIG} of broker {broker}")
}

/// Whether the controller has refused a list of replicas because of a cordon. Kafka has no error code for that.
pub(super) fn is_refusal(error: &ApiError) -> bool {
    error.code == ErrorCode::INVALID_REPLICA_ASSIGNMENT && error.text().contains("cordoned")
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let broker = self.broker;
        let partitions = brief(&self.partitions);

        if self.gains {
            return write!(
                f,
                "broker {broker} is cordoned, so it cannot take {partitions}; {}",
                lift(broker)
            );
        }
        write!(
            f,
            "broker {broker} is cordoned, and Kafka refuses every new list of replicas that names it, as those of \
             {partitions} would; include it in a drain, or {}",
            lift(broker)
        )
    }
}

impl std::error::Error for Violation {}

impl From<Violation> for ApiError {
    fn from(violation: Violation) -> Self {
        Self::kafka(violation.to_string())
    }
}
