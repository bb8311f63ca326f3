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
use kt_ops::writes::{Facts, Finding, Fit, KeyPartitioner, Needs, Placement, Retention, Target};

use self::read_ahead::ReadAhead;
pub use self::rereadable::Rereadable;
use crate::producer::{self, Blocks, Parser, Records, Sender, Skimmed};

/// Retention deletes whole segments, and Kafka's smallest segment has this size.
const SMALLEST_SEGMENT_BYTES: u64 = 1 << 20;
/// So many blocks are kept until the topic's configs arrive, and they are requested when half of them are there.
const MAX_UNCOUNTED_BLOCKS: usize = 128;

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
    /// Whether the records have keys, as far as that is known before the cluster is asked.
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
    placement: Placement,
    by_keys: Option<KeyPartitioner>,
    /// Whether `by_keys` rests on a source with one partition, which later records can disprove.
    assumes_one_partition: bool,
    /// The blocks that were sent before there was a `retention`.
    uncounted: Vec<Records>,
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
            placement: Placement::default(),
            by_keys: None,
            assumes_one_partition: false,
            uncounted: Vec::new(),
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

    /// Leaves a kind of harm to a better check of the caller's.
    pub fn skip(&mut self, id: HarmId) {
        self.accepted.insert(id);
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

    /// Call this after sending `records`. The first one should have created a missing topic.
    pub fn check_sent(&mut self, sender: &Sender, records: Records) {
        let is_still_missing = self.is_topic_missing == Some(true) && !sender.has_found_topic();

        if is_still_missing && !records.is_empty() && !sender.producer.is_topic_new() {
            let topic = self.target.topic().to_owned();
            let command = self.consent.on_cluster(Command::new("topics create").word(&topic));

            self.target.report(Finding::NotCreated { topic, command });
        }

        if self.retention.is_none() && !records.is_empty() && self.uncounted.len() < MAX_UNCOUNTED_BLOCKS {
            self.uncounted.push(records);
        }
    }

    /// Call this when the whole input has been written. A short pipe ends before the topic's configs have arrived.
    pub async fn finish(&mut self) {
        if self.bytes > SMALLEST_SEGMENT_BYTES
            && self.checks(HarmId::OVER_RETENTION)
            && let Some(facts) = self.target.facts().await
            && self.retention(facts).is_too_large()
        {
            let topic = self.target.topic().to_owned();
            self.target.report(Finding::Rolling { topic });
        }
    }

    /// Returns an error if the records must not be sent. It may change their partitions, and read ahead in `blocks`.
    pub async fn admit(&mut self, sender: &mut Sender, blocks: &mut Blocks, records: &mut Records) -> Result {
        if self.is_topic_missing.is_none() {
            self.expects_keys = records.has_keys();
        }

        let parser = blocks.parser();
        self.check_content(&parser, records).await?;
        if records.is_empty() {
            return Ok(());
        }

        self.bytes += records.bytes();
        let needs_facts = records.has_timestamps() || records.has_partitions() || self.is_large_file();

        if self.is_topic_missing == Some(true) && parser.sets_timestamps() && !self.has_tried_creation {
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
        self.check_timestamp(&parser).await?;

        if let Some(file) = self.file.take() {
            self.check_file(&parser, &file, records).await?;
        }
        if needs_facts || self.is_time_to_count(&parser).await {
            self.check_against_topic(&parser, blocks, records).await?;
        }

        // The records have their final partitions only now.
        self.check_keys(records).await?;
        self.check_schema_ids(records).await
    }

    /// Whether to compare records that need no lookup themselves with the topic's retention.
    async fn is_time_to_count(&mut self, parser: &Parser) -> bool {
        // Less than a segment cannot be too much, but it counts once more follows.
        let is_large = self.bytes > SMALLEST_SEGMENT_BYTES;
        if is_large || self.uncounted.len() >= MAX_UNCOUNTED_BLOCKS / 2 {
            self.target.request_facts().await;
        }

        // A stream of text goes on while the topic's configs are looked up.
        self.target.has_facts() || (is_large && parser.is_json) || self.uncounted.len() >= MAX_UNCOUNTED_BLOCKS
    }

    async fn check_timestamp(&mut self, parser: &Parser) -> Result {
        if parser.fixed.timestamp.is_some()
            && let Some(facts) = self.target.facts().await
            && facts.limits.has_append_time
        {
            let topic = self.target.topic().to_owned();
            return Err(Error::Misfit(Box::new(Finding::ReplacedTimestamp { topic })));
        }
        Ok(())
    }

    async fn check_keys(&mut self, records: &Records) -> Result {
        // A new topic has no keys that could be split.
        if !self.checks(HarmId::SPLIT_KEYS) || self.is_topic_missing == Some(true) {
            return Ok(());
        }

        let is_returned = records.has_partitions() && self.placement.returns_to_source(self.target.topic());
        let checked = records
            .outlines()
            .filter(|record| !is_returned || record.partition.is_none());

        let harm = self.target.check_keys(checked).await;
        self.permit(harm)
    }

    async fn check_schema_ids(&mut self, records: &Records) -> Result {
        for part in [Part::Value, Part::Key] {
            if self.checks(HarmId::MISSING_SCHEMA) && self.is_topic_missing != Some(true) && records.has_text(part) {
                let harm = self.target.check_schema_ids(part, records.has_json(part)).await;
                self.permit(harm)?;
            }
        }
        Ok(())
    }

    /// What an import needs of a new topic, as far as its input can be seen. `first` are its first records.
    async fn needs(&mut self, parser: &Arc<Parser>, blocks: &mut Blocks, first: &Records) -> Result<Needs> {
        let mut needs = Needs::default();
        needs.add(first.outlines());

        if let Some(file) = &self.file {
            let skimmed = skim(file, parser).await?;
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
            Fit::LikeTopic(partitioner) => {
                self.by_keys = Some(partitioner);
                self.target.report(Finding::PlacedLikeTopic { topic });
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

        let is_counted = std::mem::replace(&mut records.is_counted, true) || self.has_previewed;
        let retention = self.retention(facts);

        // Lines of text have no timestamps, and are too many to look at without a reason.
        if !is_counted && (parser.sets_timestamps() || facts.limits.retention_bytes.is_some()) {
            retention.add(records.outlines());
        }
    }

    fn retention(&mut self, facts: Facts) -> &mut Retention {
        self.retention.get_or_insert_with(|| {
            let mut retention = self.target.retention(facts);

            for records in std::mem::take(&mut self.uncounted) {
                retention.add(records.outlines());
            }
            retention
        })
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
        let skimmed = skim(file, parser).await?;

        let highest_partition = if parser.keeps_partitions() {
            skimmed.highest_partition
        } else {
            None
        };
        let is_plain = highest_partition.is_none() && skimmed.oldest_ms.is_none() && !first.has_keys();
        if is_plain && file.bytes() <= SMALLEST_SEGMENT_BYTES {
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

        if !first.has_partitions() || self.by_keys.is_none() {
            self.check_keys(first).await?;
        }
        let names_partitions = highest_partition.is_some() || parser.fixed.partition.is_some();
        let may_split = self.checks(HarmId::SPLIT_KEYS) && self.target.may_object_to_keys(names_partitions);

        let now_ms = kt_java::lang::now_ms();
        let may_expire = skimmed.oldest_ms.is_some_and(|ms| facts.limits.has_expired(ms, now_ms));
        if !may_split && !may_expire && facts.limits.retention_bytes.is_none() && !parser.writer.has_raw_ids() {
            return Ok(());
        }

        // The run itself reports a line that cannot be read, and sends nothing after it.
        let mut blocks = file.open()?.spawn(parser.clone(), None);
        while let Some(Ok((mut records, _))) = blocks.next().await {
            self.check_content(parser, &mut records).await?;
            self.count(parser, facts, &mut records);
            self.check_keys(&records).await?;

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

/// What the records of a file can have at most, if they are JSON or get a fixed timestamp.
async fn skim(file: &Rereadable, parser: &Parser) -> Result<Skimmed> {
    let mut skimmed = Skimmed::default();
    if parser.is_json {
        skimmed = file.skim().await?;
    }

    skimmed.oldest_ms = parser.fixed.timestamp.or(skimmed.oldest_ms);
    Ok(skimmed)
}
