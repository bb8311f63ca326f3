//! The order of the checks. Start at [`WriteGate::admit_from`].
//!
//! A file is judged as a whole with its first block, so a refusal leaves the topic as it was. Any other input is judged
//! block by block.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::producer;
use kt_client::props::Properties;
use kt_common::command::Command;
use kt_common::harm::{Consent, Harm, HarmId, Refused};
use kt_formats::boxed;
use kt_records::path::Part;

use super::imports::Logs;
use super::topic::TargetTopic;
use super::{Admission, Block, Feed, Input, InputError, Note, Outline, Test, TopicState};
use crate::plan::Gate;

/// Why records must not be sent.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Harm(#[from] Refused),
    #[error(transparent)]
    Misfit(Box<Note>),
    #[error(transparent)]
    Input(#[from] InputError),
    #[error("{}", .0.text())]
    Request(#[from] ApiError),
    #[error(transparent)]
    Producer(#[from] producer::Error),
}

pub(super) type Result<T = ()> = std::result::Result<T, Error>;

/// What a writer knows before its first record.
#[derive(Debug, Default)]
pub struct Writer {
    /// Whether it has seen that the topic exists. Otherwise the gate looks it up.
    pub has_found_topic: bool,
    /// Whether it has created the topic itself, which then has no keys that could be split.
    pub has_new_topic: bool,
    /// How long the brokers get to create a missing topic for [`WriteGate::admit`].
    pub creation_timeout: Option<Duration>,
    /// Whether the user means old records to expire, as one who names the retention does.
    pub expects_expiry: bool,
    /// Whether it may run for longer than the retention, so that its earlier records keep no later ones.
    pub is_job: bool,
    /// Whether it saves the records for a missing partition, like any others that fail.
    pub saves_failures: bool,
    /// Whether its records have keys. Their check then shares the first round trip.
    pub expects_keys: bool,
    /// Whether its producer needs a producer id, which then shares the first round trip, too.
    pub prefetches_producer_id: bool,
    /// Set if the records are made up.
    pub test: Option<Test>,
}

#[derive(Debug)]
pub struct WriteGate {
    pub(super) topic: TargetTopic,
    pub(super) writer: Writer,
    pub(super) consent: Consent,
    /// The user is asked only once about each kind.
    pub(super) accepted: BTreeSet<HarmId>,
    /// `None` until the topic itself has been checked.
    is_topic_missing: Option<bool>,
    has_tried_creation: bool,
    pub(super) logs: Logs,
}

impl WriteGate {
    /// For a writer that has an admin client. The plans that create or change the topic pass that client's [`Gate`].
    pub fn new(admin: &Admin, topic: &str, writer: Writer, consent: Consent) -> Self {
        Self::of(TargetTopic::new(admin, topic), writer, consent)
    }

    /// For a writer that has not connected yet. The gate's first request fetches what its producer needs.
    pub fn of_client(
        props: &Properties,
        plan_gate: Option<Arc<Gate>>,
        topic: &str,
        writer: Writer,
        consent: Consent,
    ) -> Self {
        let mut topic = TargetTopic::of_client(props, topic);
        topic.plan_gate = plan_gate;

        Self::of(topic, writer, consent)
    }

    fn of(topic: TargetTopic, writer: Writer, consent: Consent) -> Self {
        Self {
            topic,
            writer,
            consent,
            accepted: BTreeSet::new(),
            is_topic_missing: None,
            has_tried_creation: false,
            logs: Logs::default(),
        }
    }

    /// Like [`Self::admit_from`], for a writer that has only this block at a time.
    #[boxed]
    pub async fn admit(&mut self, block: &mut Block) -> Result<Admission> {
        let mut feed = SingleBlock {
            admin: self.topic.admin().await?,
            topic: self.topic.topic.as_str().into(),
            creation_timeout: self.writer.creation_timeout,
            is_created: self.topic.is_created,
        };

        self.admit_topic().await?;
        self.admit_from(&mut feed, block).await
    }

    /// Makes all checks, and fails if the block must not be sent. It may change the partitions of its records, and read
    /// ahead in the feed.
    pub async fn admit_from(&mut self, feed: &mut impl Feed, block: &mut Block) -> Result<Admission> {
        let input = feed.input();
        if self.is_topic_missing.is_none() {
            self.writer.expects_keys = block.has_keys();
        }

        self.check_content(block).await?;
        if block.is_empty() {
            return Ok(Admission(()));
        }

        self.logs.begin_block(block, self.writer.is_job);
        let needs_facts = block.has_timestamps() || block.has_partitions() || self.logs.is_large_file(input);

        if self.is_topic_missing() {
            self.create_topic(feed, block, needs_facts).await?;

            // Only a topic that exists has partitions and configs. The producer reports one that it cannot create.
            if feed.topic_state() == TopicState::Unknown {
                return Ok(Admission(()));
            }
        }
        self.note_creation(feed.topic_state());

        if needs_facts {
            self.topic.request_facts().await;
        }
        self.check_timestamp(input).await?;
        self.check_file(feed, block).await?;
        if needs_facts || self.is_time_to_count(input).await {
            self.check_against_logs(feed, block).await?;
        }

        // The records have their final partitions only now.
        self.check_keys(block).await?;
        self.check_schema_ids(block).await?;

        Ok(Admission(()))
    }

    /// Like [`Self::admit`], for a performance test. It makes up its records later, so `test` describes them.
    pub async fn admit_test(&mut self, test: Test) -> Result<Admission> {
        self.writer.test = Some(test);
        self.admit_topic().await?;

        Ok(Admission(()))
    }

    /// Makes the checks that need no record. [`Self::admit`] begins with them. Call this earlier only before anything
    /// else that creates the topic or registers its subject.
    #[boxed]
    pub async fn admit_topic(&mut self) -> Result {
        if self.is_topic_missing.is_some() {
            return Ok(());
        }

        let checks_keys = self.writer.expects_keys && self.checks(HarmId::SPLIT_KEYS);
        let prefetches_producer_id = self.writer.prefetches_producer_id;
        let is_missing = !self.writer.has_found_topic && self.topic.connect(prefetches_producer_id, checks_keys).await;
        self.is_topic_missing = Some(is_missing);

        if self.checks(HarmId::TEST_ON_LIVE_DATA)
            && let Some(test) = &self.writer.test
        {
            let harm = self.topic.check_live_data(test).await;
            self.permit(harm)?;
        }
        if is_missing && self.checks(HarmId::MISSPELLED_NAME) {
            let mut harm = self.topic.check_name().await;

            // A test often names its cluster in properties, so its advice spells the command out.
            if self.writer.test.is_some() {
                let command = Command::new("topics create").word(&self.topic.topic);
                harm = harm.map(|harm| harm.with_command(command));
            }
            self.permit(harm)?;
        }
        Ok(())
    }

    /// Whether the topic did not exist when the gate looked it up.
    pub fn is_topic_missing(&self) -> bool {
        self.is_topic_missing == Some(true)
    }

    /// Takes a block that has been sent. The first one should have created a missing topic.
    pub fn after_sending(&mut self, block: Block, state: TopicState) {
        if self.is_topic_missing() && state == TopicState::Unknown && !block.is_empty() {
            let topic = self.topic.topic.clone();
            let command = self.consent.on_cluster(Command::new("topics create").word(&topic));

            self.topic.report(Note::NotCreated { topic, command });
        }

        self.note_creation(state);
        self.logs.keep_until_counted(block);
    }

    /// Returns what the user should know, since the last call.
    pub fn take_notes(&mut self) -> Vec<Note> {
        self.topic.take_notes()
    }

    /// Asks for the user's consent to harms that the writer has found itself, once for each kind.
    pub fn permit(&mut self, harms: impl IntoIterator<Item = Harm>) -> Result {
        for harm in harms {
            let id = harm.id();

            if self.checks(id) {
                self.consent.permit(harm)?;
                self.accepted.insert(id);
            }
        }
        Ok(())
    }

    pub(super) fn checks(&self, id: HarmId) -> bool {
        self.consent.checks(id) && !self.accepted.contains(&id)
    }

    fn note_creation(&mut self, state: TopicState) {
        if state == TopicState::Created {
            self.topic.set_created();
        }
    }

    /// The checks that do not need the topic, and so come before a missing one is created.
    pub(super) async fn check_content(&mut self, block: &mut Block) -> Result {
        self.permit(std::mem::take(&mut block.harms))?;
        if block.is_empty() {
            return Ok(());
        }

        self.admit_topic().await?;

        for part in [Part::Value, Part::Key] {
            if block.has_text(part) && self.checks(HarmId::MISSING_SCHEMA) {
                let harm = self.topic.check_text(part).await;
                self.permit(harm)?;
            }
        }
        Ok(())
    }

    /// Creates the topic by a plan if the brokers' defaults do not suit the records, and otherwise through the producer.
    async fn create_topic(&mut self, feed: &mut impl Feed, block: &Block, needs_facts: bool) -> Result {
        let is_import = feed.input().is_import;

        if (is_import || block.has_timestamps()) && !self.has_tried_creation {
            self.has_tried_creation = true;

            let needs = self.needs(feed, block).await?;
            self.topic.create_for(needs).await?;
        }
        if is_import || needs_facts {
            feed.create_topic(&Admission(())).await?;
        }
        Ok(())
    }

    async fn check_timestamp(&mut self, input: Input) -> Result {
        if input.fixed_timestamp.is_some()
            && let Some(facts) = self.topic.facts().await
            && facts.limits.has_append_time
        {
            let topic = self.topic.topic.clone();
            return Err(Error::Misfit(Box::new(Note::ReplacedTimestamp { topic })));
        }
        Ok(())
    }

    pub(super) async fn check_keys(&mut self, block: &Block) -> Result {
        // A record that is sent again goes to where its key is.
        if let Some(offset) = block.repeated_offset {
            let harm = self.topic.check_repetition(block, offset).await;
            return self.permit(harm);
        }

        // A new topic has no keys that could be split.
        if !self.checks(HarmId::SPLIT_KEYS) || self.is_topic_missing() || self.writer.has_new_topic {
            return Ok(());
        }

        let is_returned = block.has_partitions() && self.logs.placement.returns_to_source(&self.topic.topic);
        let is_checked = |record: &Outline<'_>| record.key.is_some() && (!is_returned || record.partition.is_none());
        let keyed = block.outlines().filter(is_checked).collect();

        let harm = self.topic.check_keys(keyed).await;
        self.permit(harm)
    }

    async fn check_schema_ids(&mut self, block: &Block) -> Result {
        for part in [Part::Value, Part::Key] {
            if self.checks(HarmId::MISSING_SCHEMA) && !self.is_topic_missing() && block.has_text(part) {
                let harm = self.topic.check_schema_ids(part, block.has_json(part)).await;
                self.permit(harm)?;
            }
        }
        Ok(())
    }
}

/// The feed of [`WriteGate::admit`].
struct SingleBlock {
    admin: Admin,
    topic: Arc<str>,
    creation_timeout: Option<Duration>,
    is_created: bool,
}

impl Feed for SingleBlock {
    async fn create_topic(&mut self, admission: &Admission) -> std::result::Result<(), producer::Error> {
        let options = producer::Options {
            creates_topics: self.creation_timeout,
            ..producer::Options::default()
        };

        let producer = admission.start_producer(&self.admin, options).await?;
        producer.destination(&self.topic, None).await?;

        self.is_created = true;
        Ok(())
    }

    fn topic_state(&self) -> TopicState {
        if self.is_created {
            TopicState::Created
        } else {
            TopicState::Unknown
        }
    }
}
