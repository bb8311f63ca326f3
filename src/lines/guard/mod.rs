//! Stops a block of records before it is sent, if it would do harm.
//!
//! A file is judged as a whole with its first block, so a refusal leaves the topic as it was. A pipe is judged block by
//! block.

mod read_ahead;
mod rereadable;

use std::collections::BTreeSet;
use std::sync::Arc;

use kt_ops::harm::{Consent, Harm, HarmId, Refused};
use kt_ops::operations::Command;
use kt_ops::records::path::Part;
use kt_ops::write_target::{
    EarlyRecords, Facts, Finding, Fit, KeyHomes, KeyPartitioner, Needs, Placement, Retention, Target,
};

use self::read_ahead::ReadAhead;
pub use self::rereadable::Rereadable;
use crate::producer::{self, Blocks, Parser, Records, Sender, Skimmed};

/// Retention deletes whole segments, and Kafka's smallest segment has this size.
const SMALLEST_SEGMENT_BYTES: u64 = 1 << 20;

/// Why records must not be sent.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Harm(#[from] Refused),
    #[error(transparent)]
    Misfit(Box<Finding>),
    #[error(transparent)]
    Input(#[from] producer::Error),
}

type Result<T = ()> = std::result::Result<T, Error>;

#[derive(Debug)]
pub struct Guard {
    target: Target,
    consent: Consent,
    /// The user is asked only once about each kind.
    accepted: BTreeSet<HarmId>,
    pub prefetches_producer_id: bool,
    /// Whether the partitioner will get keys, as far as that is known before the cluster is asked.
    pub expects_keys: bool,
    /// With `--failed-lines`, the records for a missing partition are saved like any others that fail.
    pub saves_failures: bool,
    /// `None` until the cluster has been asked.
    is_topic_missing: Option<bool>,
    has_tried_creation: bool,
    /// The input, until it has been judged as a whole.
    file: Option<Rereadable>,
    is_file: bool,
    /// The size of the keys and values so far.
    bytes: u64,
    has_sampled_keys: bool,
    /// `None` unless the topic has keys that the partitioner would put elsewhere.
    key_homes: Option<KeyHomes>,
    placement: Placement,
    by_keys: Option<KeyPartitioner>,
    /// Whether `by_keys` rests on a source with one partition, which later records can disprove.
    assumes_one_partition: bool,
    /// The records of JSON that were sent before there was a `retention`.
    early: EarlyRecords,
    retention: Option<Retention>,
    /// Whether `retention` has all records of the input.
    has_previewed: bool,
}

impl Guard {
    pub fn new(target: Target, consent: Consent) -> Self {
        Self {
            target,
            consent,
            accepted: BTreeSet::new(),
            prefetches_producer_id: false,
            expects_keys: false,
            saves_failures: false,
            is_topic_missing: None,
            has_tried_creation: false,
            file: None,
            is_file: false,
            bytes: 0,
            has_sampled_keys: false,
            key_homes: None,
            placement: Placement::default(),
            by_keys: None,
            assumes_one_partition: false,
            early: EarlyRecords::default(),
            retention: None,
            has_previewed: false,
        }
    }

    pub fn set_file(&mut self, file: Option<Rereadable>) {
        self.is_file = file.is_some();
        self.file = file;
    }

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

    fn checks(&self, id: HarmId) -> bool {
        self.consent.checks(id) && !self.accepted.contains(&id)
    }

    /// Must come before anything that creates the topic, or registers its subject.
    pub async fn check_name(&mut self) -> Result {
        if self.is_topic_missing.is_some() {
            return Ok(());
        }

        let checks_keys = self.expects_keys && self.checks(HarmId::SPLIT_KEYS);
        let is_missing = self.target.connect(self.prefetches_producer_id, checks_keys).await;
        self.is_topic_missing = Some(is_missing);

        if is_missing && self.checks(HarmId::MISSPELLED_NAME) {
            let harm = self.target.check_name().await;
            self.permit(harm)?;
        }
        Ok(())
    }

    /// Returns the lines for the user since the last call.
    pub fn take_notes(&mut self, sender: &Sender) -> Vec<String> {
        if sender.producer.is_topic_new() {
            self.target.set_created();
        }

        self.target.take_findings().iter().map(Finding::line).collect()
    }

    /// Call this after sending `records`, because the first one should have created a missing topic.
    pub fn check_creation(&mut self, sender: &Sender, records: &Records) {
        let is_still_missing = self.is_topic_missing == Some(true) && !sender.has_found_topic();

        if is_still_missing && !records.is_empty() && !sender.producer.is_topic_new() {
            let topic = self.target.topic().to_owned();
            let command = self.consent.on_cluster(Command::new("topics create").word(&topic));

            self.target.report(Finding::NotCreated { topic, command });
        }
    }

    /// Returns an error if the records must not be sent. It may change their partitions, and read ahead in `blocks`.
    pub async fn admit(&mut self, sender: &mut Sender, blocks: &mut Blocks, records: &mut Records) -> Result {
        if self.is_topic_missing.is_none() {
            self.expects_keys = records.has_unplaced_keys();
        }

        let parser = blocks.parser();
        self.check_content(&parser, records).await?;
        if records.is_empty() {
            return Ok(());
        }

        self.bytes += records.bytes();
        let scatters_keys =
            self.target.ignores_keys() && self.checks(HarmId::SPLIT_KEYS) && records.has_unplaced_keys();
        let needs_facts = records.has_timestamps() || records.has_partitions() || self.is_large_file() || scatters_keys;

        if self.is_topic_missing == Some(true) && parser.is_json && !self.has_tried_creation {
            self.has_tried_creation = true;

            let needs = self.needs(&parser, blocks, records).await?;
            self.target.create_for(needs).await;
        }

        // Only a topic that exists has partitions and configs. The sender reports one that it cannot create.
        if self.is_topic_missing == Some(true) && (needs_facts || parser.is_json) {
            sender.prepare_topic().await;
        }
        if self.is_topic_missing == Some(true) && !sender.has_found_topic() {
            return Ok(());
        }
        if sender.producer.is_topic_new() {
            self.target.set_created();
        }
        if needs_facts {
            self.target.request_facts().await;
        }
        if scatters_keys {
            let harm = self.target.check_ignored_keys().await;
            self.permit(harm)?;
        }

        self.check_chosen_partition(&parser, records).await?;
        self.check_partitioner(&parser, records).await?;

        if let Some(file) = self.file.take() {
            self.check_file(&parser, &file, records).await?;
        }
        if needs_facts || self.retention.is_some() {
            return self.check_against_topic(&parser, blocks, records).await;
        }

        // Less than a segment cannot be too much, but it counts once more follows.
        if parser.is_json && self.early.bytes() <= SMALLEST_SEGMENT_BYTES {
            self.early.add(records.outlines());
            records.is_counted = true;
        }

        // A stream of text never waits for the topic's configs.
        if self.bytes > SMALLEST_SEGMENT_BYTES {
            self.target.request_facts().await;
        }
        if self.target.has_facts() || self.early.bytes() > SMALLEST_SEGMENT_BYTES {
            self.check_against_topic(&parser, blocks, records).await?;
        }
        Ok(())
    }

    async fn check_chosen_partition(&mut self, parser: &Parser, records: &Records) -> Result {
        let Some(partition) = parser.fixed.partition else {
            return Ok(());
        };

        // A new topic has no keys that could be split, and records without keys cost no request.
        let may_split = self.checks(HarmId::SPLIT_KEYS) && self.is_topic_missing != Some(true);
        if !may_split || records.outlines().all(|record| record.key.is_none()) {
            return Ok(());
        }

        let harm = self.target.check_chosen_partition(partition, records.outlines()).await;
        self.permit(harm)
    }

    /// Compares the partitions that the partitioner chooses with those in which a compacted topic has its keys.
    async fn check_partitioner(&mut self, parser: &Arc<Parser>, records: &Records) -> Result {
        if !self.checks(HarmId::SPLIT_KEYS) || self.is_topic_missing == Some(true) {
            return Ok(());
        }

        if !self.has_sampled_keys && records.has_unplaced_keys() {
            self.has_sampled_keys = true;
            self.key_homes = self.target.key_homes().await;
        }
        let Some(homes) = &self.key_homes else {
            return Ok(());
        };

        let mut harm = homes.check(records.outlines());
        if let Some(file) = &self.file {
            let mut blocks = file.open()?.spawn(parser.clone(), None);

            while harm.is_none()
                && let Some(Ok((later, _))) = blocks.next().await
            {
                harm = homes.check(later.outlines());

                if later.is_last() {
                    break;
                }
            }
        }
        self.permit(harm)
    }

    /// What an import needs of a new topic, as far as its input can be seen. `first` are its first records.
    async fn needs(&mut self, parser: &Arc<Parser>, blocks: &mut Blocks, first: &Records) -> Result<Needs> {
        let mut needs = Needs::default();
        needs.add(first.outlines());

        if let Some(file) = &self.file {
            let skimmed = file.skim().await?;
            needs.highest_partition = needs.highest_partition.max(skimmed.highest_partition);

            // The timestamp that was skimmed may be a field of a value.
            let at_most = Needs {
                oldest_ms: skimmed.oldest_ms,
                ..needs
            };
            if at_most.has_old_records() && !needs.has_old_records() {
                let mut blocks = file.open()?.spawn(parser.clone(), None);
                while let Some(Ok((records, _))) = blocks.next().await {
                    needs.add(records.outlines());
                }
            }
        } else if first.has_partitions() {
            first.add_to_placement(&mut self.placement);

            let mut ahead = ReadAhead::new(first.is_last());
            while let Some(later) = ahead.next(blocks).await {
                later.add_to_placement(&mut self.placement);
                needs.add(later.outlines());
            }
        }

        if !parser.keeps_partitions() {
            needs.highest_partition = None;
        }
        if !self.checks(HarmId::EXPIRED_RECORDS) {
            needs.oldest_ms = None;
        }
        Ok(needs)
    }

    fn is_large_file(&self) -> bool {
        let file_bytes = self.file.as_ref().map_or(0, Rereadable::bytes);

        self.is_file && file_bytes.max(self.bytes) > SMALLEST_SEGMENT_BYTES
    }

    /// The checks that do not need the topic, and so come before a missing one is created.
    async fn check_content(&mut self, parser: &Parser, records: &mut Records) -> Result {
        self.permit(std::mem::take(&mut records.harms))?;
        self.permit(parser.writer.harms())?;
        if records.is_empty() {
            return Ok(());
        }

        self.check_name().await?;

        for part in [Part::Value, Part::Key] {
            if records.has_text(part) && self.checks(HarmId::MISSING_SCHEMA) {
                let harm = self.target.check_text(part).await;
                self.permit(harm)?;
            }
        }
        Ok(())
    }

    async fn check_against_topic(&mut self, parser: &Parser, blocks: &mut Blocks, records: &mut Records) -> Result {
        let Some(facts) = self.target.facts().await else {
            return Ok(());
        };
        let is_last = records.is_last();

        records.add_to_placement(&mut self.placement);
        self.look_at_content(facts).await;

        let mut ahead = ReadAhead::new(is_last);
        while self.would_assume_one_partition(facts)
            && let Some(later) = ahead.next(blocks).await
        {
            later.add_to_placement(&mut self.placement);
        }
        while let Some(harm) = self.place(facts).await? {
            match ahead.next(blocks).await {
                Some(later) => later.add_to_placement(&mut self.placement),
                None => self.permit([harm])?,
            }
        }

        self.count(parser, facts, records);
        while let Some(harm) = self.check_age().await {
            let can_be_kept = !self.has_previewed && self.retention.as_ref().is_some_and(Retention::can_be_kept);
            let later = if can_be_kept { ahead.next(blocks).await } else { None };

            match later {
                Some(later) => {
                    later.add_to_placement(&mut self.placement);
                    self.count(parser, facts, later);
                }
                None => self.permit([harm])?,
            }
        }
        self.check_size(parser).await
    }

    async fn look_at_content(&mut self, facts: Facts) {
        if self.by_keys.is_none() && self.placement.needs_content(self.target.topic(), facts) {
            self.placement.content = Some(self.target.content(facts).await);
        }
    }

    /// An export from several partitions also begins with the records of the first.
    fn would_assume_one_partition(&self, facts: Facts) -> bool {
        let may_move = self.checks(HarmId::SPLIT_KEYS);

        self.by_keys.is_none()
            && self.placement.has_only_first_partition()
            && matches!(self.placement.fit(self.target.topic(), facts, may_move), Fit::ByKeys(_))
    }

    /// Decides whether records keep their partitions. Returns a harm that more of the input may clear.
    async fn place(&mut self, facts: Facts) -> Result<Option<Harm>> {
        self.look_at_content(facts).await;

        let topic = self.target.topic().to_owned();
        let partitions = facts.partitions;
        let may_move = self.checks(HarmId::SPLIT_KEYS);

        if self.assumes_one_partition && !self.placement.has_only_first_partition() {
            self.permit([Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "the export has several partitions after all, and a custom partitioner, but its first records were \
                     placed in topic {topic} by their keys"
                ),
                "save the export in a file, and import that into a new topic",
            )])?;
        }
        if self.by_keys.is_some() {
            return Ok(None);
        }

        match self.placement.fit(&topic, facts, may_move) {
            Fit::Fits => {}
            Fit::Unknown(harm) => return Ok(Some(harm)),
            Fit::ByKeys(partitioner) => {
                self.by_keys = Some(partitioner);
                self.assumes_one_partition = self.placement.has_only_first_partition();
                self.target.report(Finding::PlacedByKeys { topic, partitions });
            }
            Fit::Missing(_) if self.saves_failures => {}
            Fit::Missing(partition) => {
                let missing = Finding::MissingPartition {
                    topic,
                    partition,
                    partitions,
                    may_move_keys: self.placement.may_move_keys(facts),
                };
                return Err(Error::Misfit(Box::new(missing)));
            }
        }
        Ok(None)
    }

    /// Gives the records their final partitions, and adds them to the model of the logs.
    fn count(&mut self, parser: &Parser, facts: Facts, records: &mut Records) {
        if let Some(partitioner) = self.by_keys {
            records.place_by_keys(partitioner);
        }

        let retention = self.retention.get_or_insert_with(|| {
            let mut retention = self.target.retention(facts);
            retention.add(std::mem::take(&mut self.early).outlines());
            retention
        });
        let is_counted = std::mem::replace(&mut records.is_counted, true) || self.has_previewed;

        // Lines of text have no timestamps, and are too many to look at without a reason.
        if !is_counted && (parser.is_json || facts.limits.retention_bytes.is_some()) {
            retention.add(records.outlines());
        }
    }

    async fn check_age(&mut self) -> Option<Harm> {
        if !self.checks(HarmId::EXPIRED_RECORDS) {
            return None;
        }

        self.target.check_age(self.retention.as_mut()?).await
    }

    async fn check_size(&mut self, parser: &Parser) -> Result {
        if !self.checks(HarmId::OVER_RETENTION) {
            return Ok(());
        }
        let Some(retention) = &mut self.retention else {
            return Ok(());
        };

        if self.is_file || parser.is_json {
            let harm = self.target.check_size(retention).await;
            return self.permit(harm);
        }

        // A stream may never end, and a topic with a size limit is meant to drop its old records.
        if retention.is_too_large() {
            let topic = self.target.topic().to_owned();
            self.target.report(Finding::Rolling { topic });
        }
        Ok(())
    }

    /// Reads the whole file if anything in it could be refused. `first` are its first records.
    async fn check_file(&mut self, parser: &Arc<Parser>, file: &Rereadable, first: &Records) -> Result {
        let mut skimmed = Skimmed::default();
        if parser.is_json {
            skimmed = file.skim().await?;
        }

        let highest_partition = if parser.keeps_partitions() {
            skimmed.highest_partition
        } else {
            None
        };
        if highest_partition.is_none() && skimmed.oldest_ms.is_none() && file.bytes() <= SMALLEST_SEGMENT_BYTES {
            return Ok(());
        }
        let Some(facts) = self.target.facts().await else {
            return Ok(());
        };

        first.add_to_placement(&mut self.placement);
        if let Some(partition) = highest_partition {
            self.placement.add(partition, None);
        }
        let harm = self.place(facts).await?;
        self.permit(harm)?;

        let now_ms = kt_java::lang::now_ms();
        let may_expire = skimmed.oldest_ms.is_some_and(|ms| facts.limits.has_expired(ms, now_ms));
        if !may_expire && facts.limits.retention_bytes.is_none() && !parser.writer.has_raw_ids() {
            return Ok(());
        }

        // The run itself reports a line that cannot be read, and sends nothing after it.
        let mut blocks = file.open()?.spawn(parser.clone(), None);
        while let Some(Ok((mut records, _))) = blocks.next().await {
            self.check_content(parser, &mut records).await?;
            self.count(parser, facts, &mut records);

            if records.is_last() {
                break;
            }
        }
        self.has_previewed = true;

        if self.checks(HarmId::OVER_RETENTION)
            && let Some(retention) = &mut self.retention
        {
            self.target.add_earlier_records(retention).await;
        }

        let harm = self.check_age().await;
        self.permit(harm)?;
        self.check_size(parser).await
    }
}
