//! The checks that follow records into the logs of their topic: whether they fit its partitions, and whether its
//! retention keeps them.

use futures_util::StreamExt;
use kt_common::harm::{Harm, HarmId};

use super::creation::Needs;
use super::feed::ReadAhead;
use super::gate::Result;
use super::placement::{Fit, KeyPartitioner, Placement};
use super::retention::Retention;
use super::topic::Facts;
use super::{Block, Error, Feed, Input, Note, Skimmed, WriteGate};

/// Retention deletes whole segments, and Kafka's smallest segment has this size.
const SMALLEST_SEGMENT_BYTES: u64 = 1 << 20;
/// So many blocks are kept until the topic's configs arrive, and they are requested when half of them are there.
const MAX_UNCOUNTED_BLOCKS: usize = 128;

/// What the records so far mean for the topic's logs.
#[derive(Debug, Default)]
pub(super) struct Logs {
    /// The size of the keys and values.
    bytes: u64,
    pub placement: Placement,
    by_keys: Option<KeyPartitioner>,
    /// Whether `by_keys` rests on a source with one partition, which later records can disprove.
    assumes_one_partition: bool,
    /// The blocks that were sent before there was a `retention`.
    uncounted: Vec<Block>,
    retention: Option<Retention>,
    has_checked_file: bool,
    /// Whether `retention` has all records of the input.
    has_previewed: bool,
}

impl Logs {
    pub fn begin_block(&mut self, block: &Block, forgets_earlier: bool) {
        self.bytes += block.bytes();

        if forgets_earlier {
            self.retention = None;
        }
    }

    pub fn is_large_file(&self, input: Input) -> bool {
        input
            .file_bytes
            .is_some_and(|bytes| bytes.max(self.bytes) > SMALLEST_SEGMENT_BYTES)
    }

    pub fn keep_until_counted(&mut self, block: Block) {
        if self.retention.is_none() && !block.is_empty() && self.uncounted.len() < MAX_UNCOUNTED_BLOCKS {
            self.uncounted.push(block);
        }
    }
}

impl WriteGate {
    /// Call this when the whole input has been written. A short pipe ends before the topic's configs have arrived.
    pub async fn finish(&mut self) {
        if self.logs.bytes > SMALLEST_SEGMENT_BYTES
            && self.checks(HarmId::OVER_RETENTION)
            && let Some(facts) = self.topic.facts().await
            && self.retention(facts).is_too_large()
        {
            let topic = self.topic.topic.clone();
            self.topic.report(Note::Rolling { topic });
        }
    }

    /// Whether to compare records that need no lookup themselves with the topic's retention.
    pub(super) async fn is_time_to_count(&mut self, input: Input) -> bool {
        // Less than a segment cannot be too much, but it counts once more follows.
        let is_large = self.logs.bytes > SMALLEST_SEGMENT_BYTES;
        let uncounted = self.logs.uncounted.len();
        if is_large || uncounted >= MAX_UNCOUNTED_BLOCKS / 2 {
            self.topic.request_facts().await;
        }

        // A stream of text goes on while the topic's configs are looked up.
        self.topic.has_facts() || (is_large && input.is_import) || uncounted >= MAX_UNCOUNTED_BLOCKS
    }

    /// What the input needs of a new topic, as far as it can be seen. `first` is its first block.
    pub(super) async fn needs(&mut self, feed: &mut impl Feed, first: &Block) -> Result<Needs> {
        let input = feed.input();
        let mut needs = Needs::default();
        needs.add(first.outlines());

        if input.file_bytes.is_some() {
            let skimmed = skim(feed).await?;
            needs.highest_partition = needs.highest_partition.max(skimmed.highest_partition);

            // The timestamp that was skimmed may be a field of a value.
            let at_most = Needs {
                oldest_ms: skimmed.oldest_ms,
                ..needs
            };
            if at_most.has_old_records() && !needs.has_old_records() {
                let mut blocks = feed.reread()?;
                while let Some(block) = blocks.next().await {
                    needs.add(block.outlines());
                }
            }
        } else if first.has_partitions() {
            first.add_to_placement(&mut self.logs.placement);

            let mut ahead = ReadAhead::new(first.is_last);
            while let Some(later) = ahead.next(feed).await {
                later.add_to_placement(&mut self.logs.placement);
                needs.add(later.outlines());
            }
        }

        if !input.keeps_partitions {
            needs.highest_partition = None;
        }
        if !self.checks_age() {
            needs.oldest_ms = None;
        }
        Ok(needs)
    }

    pub(super) async fn check_against_logs(&mut self, feed: &mut impl Feed, block: &mut Block) -> Result {
        let Some(facts) = self.topic.facts().await else {
            return Ok(());
        };
        let input = feed.input();

        block.add_to_placement(&mut self.logs.placement);
        self.look_at_content(facts).await;

        let mut ahead = ReadAhead::new(block.is_last);
        while self.would_assume_one_partition(facts)
            && let Some(later) = ahead.next(feed).await
        {
            later.add_to_placement(&mut self.logs.placement);
        }
        while let Some(harm) = self.place(facts).await? {
            match ahead.next(feed).await {
                Some(later) => later.add_to_placement(&mut self.logs.placement),
                None => self.permit([harm])?,
            }
        }

        self.count(input, facts, block);
        while let Some(harm) = self.check_age().await {
            let retention = self.logs.retention.as_ref();
            let can_be_kept = !self.logs.has_previewed && retention.is_some_and(Retention::can_be_kept);
            let later = if can_be_kept { ahead.next(feed).await } else { None };

            match later {
                Some(later) => {
                    later.add_to_placement(&mut self.logs.placement);
                    self.count(input, facts, later);
                }
                None => self.permit([harm])?,
            }
        }
        self.check_size(input).await
    }

    async fn look_at_content(&mut self, facts: Facts) {
        if self.logs.by_keys.is_none() && self.logs.placement.needs_content(&self.topic.topic, facts) {
            self.logs.placement.content = Some(self.topic.content(facts).await);
        }
    }

    /// An export from several partitions also begins with the records of the first.
    fn would_assume_one_partition(&self, facts: Facts) -> bool {
        let may_move = self.checks(HarmId::SPLIT_KEYS);

        self.logs.by_keys.is_none()
            && self.logs.placement.has_only_first_partition()
            && matches!(
                self.logs.placement.fit(&self.topic.topic, facts, may_move),
                Fit::ByKeys(_)
            )
    }

    /// Decides whether records keep their partitions. Returns a harm that more of the input may clear.
    async fn place(&mut self, facts: Facts) -> Result<Option<Harm>> {
        self.look_at_content(facts).await;

        let topic = self.topic.topic.clone();
        let partitions = facts.partitions;
        let may_move = self.checks(HarmId::SPLIT_KEYS);

        if self.logs.assumes_one_partition && !self.logs.placement.has_only_first_partition() {
            self.permit([Harm::new(
                HarmId::SPLIT_KEYS,
                format!(
                    "the export has several partitions after all, and a custom partitioner, but its first records were \
                     placed in topic {topic} by their keys"
                ),
                "save the export in a file, and import that into a new topic",
            )])?;
        }
        if self.logs.by_keys.is_some() {
            return Ok(None);
        }

        match self.logs.placement.fit(&topic, facts, may_move) {
            Fit::Fits => {}
            Fit::Unknown(harm) => return Ok(Some(harm)),
            Fit::ByKeys(partitioner) => {
                self.logs.by_keys = Some(partitioner);
                self.logs.assumes_one_partition = self.logs.placement.has_only_first_partition();
                self.topic.report(Note::PlacedByKeys { topic, partitions });
            }
            Fit::LikeTopic(partitioner) => {
                self.logs.by_keys = Some(partitioner);
                self.topic.report(Note::PlacedLikeTopic { topic });
            }
            Fit::Missing(_) if self.writer.saves_failures => {}
            Fit::Missing(partition) => {
                let missing = Note::MissingPartition {
                    topic,
                    partition,
                    partitions,
                    may_move_keys: self.logs.placement.may_move_keys(facts),
                };
                return Err(Error::Misfit(Box::new(missing)));
            }
        }
        Ok(None)
    }

    /// Gives the records their final partitions, and adds them to the model of the logs.
    fn count(&mut self, input: Input, facts: Facts, block: &mut Block) {
        if let Some(partitioner) = self.logs.by_keys {
            block.place_by_keys(partitioner);
        }

        let is_counted = std::mem::replace(&mut block.is_counted, true) || self.logs.has_previewed;
        let retention = self.retention(facts);

        // Lines of text have no timestamps, and are too many to look at without a reason.
        if !is_counted && (input.is_import || block.has_timestamps() || facts.limits.retention_bytes.is_some()) {
            retention.add(block.outlines());
        }
    }

    fn retention(&mut self, facts: Facts) -> &mut Retention {
        self.logs.retention.get_or_insert_with(|| {
            let mut retention = self.topic.retention(facts);

            for block in std::mem::take(&mut self.logs.uncounted) {
                retention.add(block.outlines());
            }
            retention
        })
    }

    fn checks_age(&self) -> bool {
        self.checks(HarmId::EXPIRED_RECORDS) && !self.writer.expects_expiry
    }

    async fn check_age(&mut self) -> Option<Harm> {
        if !self.checks_age() {
            return None;
        }

        self.topic.check_age(self.logs.retention.as_mut()?).await
    }

    async fn check_size(&mut self, input: Input) -> Result {
        if !self.checks(HarmId::OVER_RETENTION) {
            return Ok(());
        }
        let Some(retention) = &mut self.logs.retention else {
            return Ok(());
        };

        if input.file_bytes.is_some() || input.is_import {
            let harm = self.topic.check_size(retention).await;
            return self.permit(harm);
        }

        // A stream may never end, and a topic with a size limit is meant to drop its old records.
        if retention.is_too_large() {
            let topic = self.topic.topic.clone();
            self.topic.report(Note::Rolling { topic });
        }
        Ok(())
    }

    /// Reads the whole file if anything in it could be refused. `first` is its first block.
    pub(super) async fn check_file(&mut self, feed: &mut impl Feed, first: &Block) -> Result {
        let input = feed.input();
        let Some(file_bytes) = input.file_bytes.filter(|_| !self.logs.has_checked_file) else {
            return Ok(());
        };
        self.logs.has_checked_file = true;

        let skimmed = skim(feed).await?;
        let highest_partition = skimmed.highest_partition.filter(|_| input.keeps_partitions);
        let is_plain = highest_partition.is_none() && skimmed.oldest_ms.is_none() && !first.has_keys();
        if is_plain && file_bytes <= SMALLEST_SEGMENT_BYTES {
            return Ok(());
        }
        let Some(facts) = self.topic.facts().await else {
            return Ok(());
        };

        first.add_to_placement(&mut self.logs.placement);
        if let Some(partition) = highest_partition {
            self.logs.placement.add(partition, None);
        }
        let harm = self.place(facts).await?;
        self.permit(harm)?;

        if !first.has_partitions() || self.logs.by_keys.is_none() {
            self.check_keys(first).await?;
        }
        let names_partitions = highest_partition.is_some() || first.fixed_partition.is_some();
        let may_split = self.checks(HarmId::SPLIT_KEYS) && self.topic.may_object_to_keys(names_partitions);

        let now_ms = kt_java::lang::now_ms();
        let may_expire = skimmed.oldest_ms.is_some_and(|ms| facts.limits.has_expired(ms, now_ms));
        if !may_split && !may_expire && facts.limits.retention_bytes.is_none() && !input.may_find_harms {
            return Ok(());
        }

        // The run itself reports a line that cannot be read, and sends nothing after it.
        let mut blocks = feed.reread()?;
        while let Some(mut block) = blocks.next().await {
            self.check_content(&mut block).await?;
            self.count(input, facts, &mut block);
            self.check_keys(&block).await?;

            if block.is_last {
                break;
            }
        }
        self.logs.has_previewed = true;

        if self.checks(HarmId::OVER_RETENTION)
            && let Some(retention) = &mut self.logs.retention
        {
            self.topic.add_earlier_records(retention).await;
        }

        let harm = self.check_age().await;
        self.permit(harm)?;
        self.check_size(input).await
    }
}

/// What the records of a file can have at most, if it is an import or they get a fixed timestamp.
async fn skim(feed: &mut impl Feed) -> Result<Skimmed> {
    let input = feed.input();
    let mut skimmed = Skimmed::default();
    if input.is_import {
        skimmed = feed.skim().await?;
    }

    skimmed.oldest_ms = input.fixed_timestamp.or(skimmed.oldest_ms);
    Ok(skimmed)
}
