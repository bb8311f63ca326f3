//! Whether a write would create a topic that the user has not meant.

use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::{Admin, TopicDescription};
use kt_client::net::metadata::Prefetch;
use kt_client::produce::max_block;
use kt_client::props::Properties;
use kt_common::harm::{Harm, HarmId};
use kt_common::spelling::slip_of;
use kt_formats::wire::ErrorCode;

use super::topic::TargetTopic;

/// The producer itself reports a cluster that does not respond, after its own wait.
const EXISTENCE_TIMEOUT: Duration = Duration::from_secs(10);

/// Whether the properties let a write create its topic. Java's producer ignores this property.
pub fn may_create_topics(props: &Properties) -> bool {
    let flag = props.get("allow.auto.create.topics");

    flag.is_none_or(|flag| !flag.trim().eq_ignore_ascii_case("false"))
}

async fn describe(admin: &Admin, topic: &str) -> Result<TopicDescription, ApiError> {
    let authorized_operations = true;
    let mut described = admin.describe_topics(&[topic.to_owned()], authorized_operations).await;

    described.remove(0).1
}

impl TargetTopic {
    /// Returns whether the cluster says that there is no such topic.
    ///
    /// If this is the writer's first request, it fetches what the producer would ask for, and the producer finds that in
    /// the shared cache. So a topic that exists costs no round trip. With `checks_keys`, neither do its
    /// [facts](Self::facts).
    pub async fn connect(&mut self, prefetches_producer_id: bool, checks_keys: bool) -> bool {
        let is_first_request = self.admin.is_none();
        if is_first_request {
            let topic = self.topic.as_str().into();
            let is_idempotent = prefetches_producer_id;

            self.props.observer().prefetch(if checks_keys {
                Prefetch::ProducerOfKeys { topic, is_idempotent }
            } else {
                Prefetch::Producer { topic, is_idempotent }
            });
        }

        let Ok(admin) = self.admin().await else {
            return false;
        };
        if is_first_request && admin.has_seen_partition(&self.topic, 0) {
            return false;
        }

        let timeout = max_block(&self.props).min(EXISTENCE_TIMEOUT);
        match describe(&admin.with_timeout(timeout), &self.topic).await {
            Ok(description) => {
                self.description = Some(description);
                false
            }
            Err(e) => e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        }
    }

    /// Checks the name of a missing topic, before a write creates it.
    pub async fn check_name(&mut self) -> Option<Harm> {
        let admin = self.admin().await.ok()?;
        let topic = &self.topic;

        let list_internal = false;
        let existing = admin.list_topics(list_internal).await.ok()?;
        let meant = slip_of(topic, existing.iter().map(|listing| listing.name.as_str()))?;

        Some(Harm::new(
            HarmId::MISSPELLED_NAME,
            format!("there is no topic '{topic}', and writing would create it beside '{meant}'"),
            format!("did you mean '{meant}'? Otherwise create the topic first"),
        ))
    }
}
