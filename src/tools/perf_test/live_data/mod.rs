//! Keeps a test away from the data of applications.
//!
//! Repeating a test replaces, evicts and consumes records too, which harms nobody. So the checks ask whose the records
//! are (`sample`), and whose the groups (`groups`). A lookup that fails or lacks a permission finds no harm.

mod groups;
mod sample;
mod topic;
mod writing;

use std::time::Duration;

use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::produce::max_block;
use kt_client::props::Properties;
use kt_frame::{CliResult, Ui};
use kt_ops::harm::{Consent, Harm, HarmId};
use kt_ops::operations::Command;
use kt_ops::spelling::slip_of;
use kt_perf::library::{CONSUMER_ID, PRODUCER_ID, SHARE_CONSUMER_ID};

pub(super) use self::groups::{NewGroup, mark_member};
use self::topic::Topic;
pub(super) use self::writing::{Load, Values};
use super::new_topic::MissingTopic;

/// For each lookup, once the cluster has responded. The test itself reports a broker that is down.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
const TEST_CLIENT_IDS: [&str; 3] = [PRODUCER_ID, CONSUMER_ID, SHARE_CONSUMER_ID];

/// The checks before a test.
pub(super) struct Checks {
    admin: Admin,
    props: Properties,
    consent: Consent,
}

impl Checks {
    /// Returns `None` for Kafka's scripts, and if the cluster cannot be used, which the test then reports.
    pub async fn connect(ui: &Ui, props: &Properties) -> Option<Self> {
        if !ui.dialect().has_safeguards() {
            return None;
        }

        // The lookups must not use up the faults that a `kt broker` has in store for the test.
        let mut props = props.clone();
        if props.get("client.id").is_none_or(|id| TEST_CLIENT_IDS.contains(&id)) {
            props.set("client.id", kt_broker::control::OBSERVER_CLIENT_ID);
        }

        // A cluster that is still starting must not escape the checks, so this waits as long as the test would.
        let admin = Admin::connect(&ConnectConfig::of_client(&props)).await.ok()?;
        admin.with_timeout(max_block(&props)).cluster().await.ok()?;

        Some(Self {
            admin: admin.with_timeout(LOOKUP_TIMEOUT + admin.time_to_connect()),
            props,
            consent: ui.consent(),
        })
    }

    /// Refuses a load that would harm the topic. Returns the topic if the test is about to create it.
    pub async fn before_writing(&self, name: &str, load: &Load<'_>) -> CliResult<Option<MissingTopic>> {
        let find_harm = async || {
            let topic = Topic::find(&self.admin, name).await;
            let harm = match &topic {
                Ok(topic) if self.looks_for_live_data() => writing::harm(self, topic, load).await,
                Ok(_) | Err(_) => None,
            };
            (topic, harm)
        };
        let (of_subject, (topic, of_records)) = tokio::join!(self.harm_to_subject(name, load), find_harm());

        if let Some(harm) = of_subject.or(of_records) {
            self.consent.permit(harm)?;
        }
        self.check_name(name, topic.is_err_and(|e| topic::is_missing(&e))).await
    }

    /// Refuses a misspelled topic. Returns the topic if it does not exist.
    pub async fn before_reading(&self, name: &str) -> CliResult<Option<MissingTopic>> {
        let described = self.admin.describe_topics(&[name.to_owned()], false).await;

        let is_missing = matches!(&described[..], [(_, Err(e))] if topic::is_missing(e));
        self.check_name(name, is_missing).await
    }

    /// Refuses to take records from an application's group. Returns the group if no application has used it.
    pub async fn before_joining(&self, group: &str, topics: &[String], commits: bool) -> CliResult<Option<NewGroup>> {
        if !self.looks_for_live_data() || groups::is_named_like_a_test(group) {
            return Ok(None);
        }

        match groups::find(&self.admin, topics, Some(group)).await {
            Some(found) if found.first_used().is_none() => Ok(Some(NewGroup::new(&self.admin, group, topics))),
            Some(found) => {
                if let Some(harm) = found.harm_of_joining(self, commits).await {
                    self.consent.permit(harm)?;
                }
                Ok(None)
            }
            None => Ok(None),
        }
    }

    fn looks_for_live_data(&self) -> bool {
        self.consent.checks(HarmId::TEST_ON_LIVE_DATA)
    }

    async fn check_name(&self, name: &str, is_missing: bool) -> CliResult<Option<MissingTopic>> {
        if !is_missing {
            return Ok(None);
        }

        if self.consent.checks(HarmId::MISSPELLED_NAME) {
            let topics = self.admin.list_topics(false).await.unwrap_or_default();

            if let Some(meant) = slip_of(name, topics.iter().map(|topic| topic.name.as_str())) {
                let effect = format!("there is no topic {name}, and the test would create it beside {meant}");
                let harm = Harm::new(
                    HarmId::MISSPELLED_NAME,
                    effect,
                    "correct the name, or create the topic first",
                );

                self.consent
                    .permit(harm.with_command(Command::new("topics create").word(name)))?;
            }
        }
        Ok(Some(MissingTopic::new(&self.admin, name)))
    }

    #[cfg(feature = "schemas")]
    async fn harm_to_subject(&self, topic: &str, load: &Load<'_>) -> Option<Harm> {
        use kt_frame::records::registry;
        use kt_ops::records::path::Part;

        if !self.looks_for_live_data() {
            return None;
        }

        let mut props = self.props.clone();
        props.set(registry::URL, registry::known_url(&self.props)?);

        let mut parts = vec![Part::Value];
        if load.has_keys {
            parts.push(Part::Key);
        }

        let mut target = kt_ops::writes::Target::of_client(&props, topic);
        let is_named = false;
        target.ask_registry(registry::connect(&props).ok()?, &parts, is_named);

        let subject = target.find_subject().await?;
        Some(writing::refusal(format!(
            "topic {topic} has the schema of subject {subject}, and its consumers would stop at the test's records"
        )))
    }

    #[cfg(not(feature = "schemas"))]
    fn harm_to_subject(&self, _: &str, _: &Load<'_>) -> std::future::Ready<Option<Harm>> {
        std::future::ready(None)
    }
}
