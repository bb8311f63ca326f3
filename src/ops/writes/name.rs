//! Whether a write would create a topic that the user has not meant.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::net::metadata::Prefetch;
use kt_client::produce::max_block;
use kt_client::props::Properties;
use kt_formats::wire::ErrorCode;

use super::Target;
use crate::harm::{Harm, HarmId};
use crate::spelling::slip_of;

/// The producer itself reports a cluster that does not respond, after its own wait.
const EXISTENCE_TIMEOUT: Duration = Duration::from_secs(10);

/// Checks the name of a topic that [is missing](Target::is_missing), before a write creates it.
pub async fn misspelled_topic(admin: &Admin, topic: &str) -> Option<Harm> {
    let list_internal = false;
    let existing = admin.list_topics(list_internal).await.ok()?;
    let meant = slip_of(topic, existing.iter().map(|listing| listing.name.as_str()))?;

    Some(Harm::new(
        HarmId::MISSPELLED_NAME,
        format!("there is no topic '{topic}', and writing would create it beside '{meant}'"),
        format!("did you mean '{meant}'? Otherwise create the topic first"),
    ))
}

impl Target {
    /// Whether the properties let a write create its topic. Java's producer ignores this property.
    pub fn may_be_created(props: &Properties) -> bool {
        let flag = props.get("allow.auto.create.topics");

        flag.is_none_or(|flag| !flag.trim().eq_ignore_ascii_case("false"))
    }

    /// Whether the cluster says that there is no such topic.
    pub async fn is_missing(admin: &Admin, topic: &str) -> bool {
        let described = admin.describe_topics(&[topic.to_owned()], false).await;

        matches!(&described[..], [(_, Err(e))] if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    }

    /// Connects in place of the producer, and returns whether the topic is missing.
    ///
    /// The first request fetches what the producer would ask for, and the producer finds it in the shared cache. So a
    /// topic that exists costs no round trip. With `checks_keys`, neither do its [facts](Self::facts).
    pub async fn connect(&mut self, prefetches_producer_id: bool, checks_keys: bool) -> bool {
        let topic = self.topic.as_str().into();
        let is_idempotent = prefetches_producer_id;

        let prefetch = if checks_keys {
            Prefetch::ProducerOfKeys { topic, is_idempotent }
        } else {
            Prefetch::Producer { topic, is_idempotent }
        };
        self.props.observer().prefetch(prefetch);

        let Some(admin) = self.admin().await else {
            return false;
        };
        if admin.has_seen_partition(&self.topic, 0) {
            return false;
        }

        let timeout = max_block(&self.props).min(EXISTENCE_TIMEOUT);
        Self::is_missing(&admin.with_timeout(timeout), &self.topic).await
    }

    /// See [`misspelled_topic`].
    pub async fn check_name(&mut self) -> Option<Harm> {
        let admin = self.admin().await?;

        misspelled_topic(&admin, &self.topic).await
    }
}
