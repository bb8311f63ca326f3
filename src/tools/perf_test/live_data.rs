//! Keeps a test away from the data and the groups of applications.
//!
//! A test that writes passes the [`WriteGate`]. One that reads must not take records from an application's group.

use std::time::Duration;

use kt_changes::groups::TEST_MARK;
use kt_changes::groups::applications::{Applications, MEMBER_MARK, commits_in, is_id_of_test, is_named_like_a_test};
use kt_changes::writes::{Admission, Test, WriteGate, Writer};
use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::produce::max_block;
use kt_client::props::Properties;
use kt_common::command::Command;
use kt_common::harm::{Consent, Harm, HarmId};
use kt_common::spelling::slip_of;
use kt_formats::record::Record;
use kt_formats::wire::ErrorCode;
use kt_frame::{CliResult, Ui};
use kt_java::perf_clients;
use kt_perf::payloads::{Payload, TEST_HEADER, is_generated};
use kt_records::ends;

use super::new_topic::MissingTopic;

/// For each lookup, once the cluster has responded. The test itself reports a broker that is down.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// The header that lets later tests recognize these records. Values that look like an application's need it, because a
/// payload file may be a dump of the topic.
///
/// A test that skips the check gets none: its records must not make a live topic look like a test's.
pub(super) fn record_mark(ui: &Ui, values: &Payload) -> Option<(String, Vec<u8>)> {
    let is_needed = ui.consent().checks(HarmId::TEST_ON_LIVE_DATA) && !values.is_recognizable();

    is_needed.then(|| (TEST_HEADER.to_owned(), Vec::new()))
}

/// Lets other tests recognize a member that has the user's `client.id`. That id stays, because quotas go by it.
pub(super) fn mark_member(ui: &Ui, props: &mut Properties) {
    if ui.dialect().has_safeguards() && !props.get("client.id").is_some_and(is_id_of_test) {
        props.set_default("client.rack", MEMBER_MARK);
    }
}

/// Refuses a load that would harm the topic. Also returns the topic if the test is about to create it.
pub(super) async fn admit(
    ui: &Ui,
    props: &Properties,
    topic: &str,
    has_keys: bool,
) -> CliResult<(Admission, Option<MissingTopic>)> {
    match Checks::connect(ui, props).await? {
        Some(checks) => checks.before_writing(topic, has_keys).await,
        None => Ok((Admission::of_script(), None)),
    }
}

/// The checks before a test.
pub(super) struct Checks {
    admin: Admin,
    props: Properties,
    consent: Consent,
}

impl Checks {
    /// Returns `None` for Kafka's scripts.
    pub async fn connect(ui: &Ui, props: &Properties) -> CliResult<Option<Self>> {
        if !ui.dialect().has_safeguards() {
            return Ok(None);
        }

        // The lookups must not use up the faults that a `kt broker` has in store for the test.
        let mut props = props.clone();
        if props.get("client.id").is_none_or(|id| perf_clients::ALL.contains(&id)) {
            props.set("client.id", kt_broker::control::OBSERVER_CLIENT_ID);
        }

        // A cluster that is still starting must not escape the checks, so this waits as long as the test would.
        let admin = Admin::connect(&ConnectConfig::of_client(&props)).await?;
        admin.with_timeout(max_block(&props)).cluster().await?;

        Ok(Some(Self {
            admin: admin.with_timeout(LOOKUP_TIMEOUT + admin.time_to_connect()),
            props,
            consent: ui.consent(),
        }))
    }

    async fn before_writing(&self, name: &str, has_keys: bool) -> CliResult<(Admission, Option<MissingTopic>)> {
        let test = Test {
            is_own: is_generated,
            is_unstructured: true,
            has_keys,
        };

        let mut gate = WriteGate::new(&self.admin, name, Writer::default(), self.consent.clone());
        #[cfg(feature = "schemas")]
        self.look_for_subjects(&mut gate, has_keys);
        let admission = gate.admit_test(test).await?;

        let missing = gate.is_topic_missing().then(|| MissingTopic::new(&self.admin, name));
        Ok((admission, missing))
    }

    #[cfg(feature = "schemas")]
    fn look_for_subjects(&self, gate: &mut WriteGate, has_keys: bool) {
        use kt_frame::records::registry;
        use kt_records::path::Part;

        let Some(url) = registry::known_url(&self.props) else {
            return;
        };
        let mut props = self.props.clone();
        props.set(registry::URL, url);

        let parts: &[Part] = if has_keys {
            &[Part::Value, Part::Key]
        } else {
            &[Part::Value]
        };
        if self.consent.checks(HarmId::TEST_ON_LIVE_DATA)
            && let Ok(registry) = registry::connect(&props)
        {
            let is_named = false;
            gate.ask_registry(registry, parts, is_named);
        }
    }

    /// Refuses a misspelled topic. Returns the topic if it does not exist.
    pub async fn before_reading(&self, name: &str) -> CliResult<Option<MissingTopic>> {
        let described = self.admin.describe_topics(&[name.to_owned()], false).await;
        if !matches!(&described[..], [(_, Err(e))] if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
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

    /// Refuses to take records from an application's group. Returns the group if no application has used it.
    pub async fn before_joining(&self, group: &str, topics: &[String], commits: bool) -> CliResult<Option<NewGroup>> {
        if !self.consent.checks(HarmId::TEST_ON_LIVE_DATA) || is_named_like_a_test(group) {
            return Ok(None);
        }
        let Some(found) = Applications::find(&self.admin, topics, Some(group)).await else {
            return Ok(None);
        };
        let Some(used) = found.first_used() else {
            return Ok(Some(NewGroup::new(&self.admin, group, topics)));
        };

        let effect = if !used.members.is_empty() {
            format!("group {group} has running consumers, from which the test would take records")
        } else if commits && self.has_foreign_records(&found.unread(used)).await {
            format!("the test would commit for group {group}, whose application would then never get those records")
        } else {
            return Ok(None);
        };

        let safe_way = "omit --group, and the test uses a group of its own";
        self.consent
            .permit(Harm::new(HarmId::TEST_ON_LIVE_DATA, effect, safe_way))?;
        Ok(None)
    }

    async fn has_foreign_records(&self, extents: &ends::Extents) -> bool {
        if extents.is_empty() {
            return false;
        }

        let is_of_test = |record: &Record<'_>| is_generated(record) || ends::is_from_datagen(record);
        let are_of_tests = ends::sample(&self.props, extents, LOOKUP_TIMEOUT, is_of_test).await;

        are_of_tests.contains(&false)
    }
}

/// A consumer group that the user has named, and that only tests have used.
pub(super) struct NewGroup {
    admin: Admin,
    name: String,
    topics: Vec<String>,
}

impl NewGroup {
    fn new(admin: &Admin, name: &str, topics: &[String]) -> Self {
        Self {
            admin: admin.clone(),
            name: name.to_owned(),
            topics: topics.to_vec(),
        }
    }

    /// Marks the test's commits, so that the next test recognizes the group.
    pub async fn mark(self) {
        let listed = self.admin.list_group_offsets(&[(self.name.clone(), None)], false).await;
        let offsets = listed.into_iter().flat_map(|(_, offsets)| offsets.unwrap_or_default());

        let mut commits = commits_in(&self.topics, offsets.collect());
        for (_, commit) in &mut commits {
            TEST_MARK.clone_into(&mut commit.metadata);
        }

        // The coordinator refuses this while the group has members. If those are tests, the last one marks it.
        if !commits.is_empty() {
            let _ = self.admin.alter_group_offsets(&self.name, &commits).await;
        }
    }
}
