//! Decides which letters are meant, and what can become of each.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use kt_client::producer::KeyPlacement;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_records::{Received, Selection, SelectionError};
use uuid::Uuid;

use super::evidence::Evidence;
use super::headers::{Custom, Told};
use super::ledger::{self, Ledger, LetterId, Original};
use crate::{Result, Source};

pub const DEFAULT_MAX_ATTEMPTS: u32 = 3;

#[derive(Debug, Default)]
pub struct Choice {
    pub selection: Selection,
    /// A part of the exception's class or message, in any case.
    pub cause: Option<String>,
    pub origin: Option<String>,
    pub headers: Custom,
    pub max_attempts: u32,
    /// Whether the chosen records will be replayed. A filter that cannot be evaluated is an error then.
    pub is_for_replay: bool,
    /// The topic to replay to, in place of each record's origin.
    pub to: Option<String>,
    /// Whether a replay may replace newer values in a compacted topic.
    pub overwrites_newer: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Fate {
    Waiting,
    /// A run ended while it was sending this one.
    Unconfirmed,
    Resent,
    /// The ledger cannot be read.
    Unknown,
    NoOrigin,
    UnknownOrigin,
    OwnOrigin,
    NoCopy,
    Exhausted,
    /// Another dead letter stands for the same record.
    Duplicate,
    /// Its key has a newer value in a compacted topic.
    Superseded,
    /// Its compacted topic cannot be searched for a newer value at the moment.
    Unchecked,
    /// The user lacks the permissions to tell whether it would replace a newer value.
    Forbidden,
}

impl Fate {
    pub fn name(self) -> &'static str {
        match self {
            Self::Waiting => "waiting",
            Self::Unconfirmed => "unconfirmed",
            Self::Resent => "resent",
            Self::Unknown => "unknown",
            Self::NoOrigin => "no-origin",
            Self::UnknownOrigin | Self::OwnOrigin => "bad-origin",
            Self::NoCopy => "no-copy",
            Self::Exhausted => "exhausted",
            Self::Duplicate => "duplicate",
            Self::Superseded => "superseded",
            Self::Unchecked | Self::Forbidden => "unchecked",
        }
    }

    /// Why such a letter cannot be sent.
    pub fn obstacle(self) -> Option<&'static str> {
        Some(match self {
            Self::Waiting | Self::Unconfirmed | Self::Resent | Self::Unknown | Self::Duplicate => return None,
            Self::Superseded => {
                "the compacted topic has a newer value for the key, or has deleted it; --accept overwritten-values \
                 replays it anyway"
            }
            Self::Forbidden => {
                "it may replace a newer value if its topic is compacted, and checking that needs Read and \
                 DescribeConfigs on the topic; --accept overwritten-values replays it anyway"
            }
            Self::Unchecked => "the compacted topic cannot be checked for newer values now; try again later",
            Self::NoOrigin => "no header names the origin; if one does, name it with --topic-header, or else use --to",
            Self::UnknownOrigin => "the origin does not exist, or you are not allowed to describe it",
            Self::OwnOrigin => "the origin is this topic itself, or an internal one",
            Self::NoCopy => "it has no value, and the origin does not show that the record was a tombstone",
            Self::Exhausted => "it has failed again after earlier replays; --max-attempts allows more",
        })
    }
}

#[derive(Debug)]
struct Origin {
    name: Arc<str>,
    id: Uuid,
    partitions: usize,
}

/// Where a letter goes.
#[derive(Debug)]
pub struct Address {
    pub partition: TopicPartition,
    /// Whether the key has chosen the partition, because the headers name none of this topic.
    pub is_by_key: bool,
    pub topic_id: Uuid,
    pub attempt: u32,
    pub original: Option<Original>,
}

#[derive(Debug)]
pub struct Sorter {
    pub choice: Choice,
    pub ledger: Ledger,
    topic: String,
    origins: HashMap<String, Origin>,
    /// For the letters whose headers name no partition.
    key_placement: KeyPlacement,
    pub evidence: Evidence,
    /// The records that a dead letter has been chosen for in this pass.
    pub claimed: BTreeSet<Original>,
}

impl Sorter {
    pub async fn new(source: &Source, mut choice: Choice, ledger: Ledger) -> Result<Self> {
        choice.cause = choice.cause.map(|cause| cause.to_lowercase());
        let mut origins = HashMap::new();
        for topic in kt_common::identity::metadata(&source.admin, None).await?.topics {
            if let Some(name) = topic.name.filter(|_| !topic.partitions.is_empty()) {
                origins.insert(
                    name.to_string(),
                    Origin {
                        name: name.to_string().into(),
                        id: topic.topic_id,
                        partitions: topic.partitions.len(),
                    },
                );
            }
        }

        if let Some(to) = &choice.to
            && !origins.contains_key(to)
        {
            return Err(crate::Error::Unread(format!(
                "--to: there is no topic '{to}', or you are not allowed to describe it"
            )));
        }

        Ok(Self {
            choice,
            evidence: Evidence::default(),
            claimed: BTreeSet::new(),
            ledger,
            topic: source.topic.clone(),
            origins,
            key_placement: KeyPlacement::of(&source.admin.connect_config().props)?,
        })
    }

    /// `None` if the letter is not meant.
    pub fn choose(&self, r: &Received<'_>) -> Result<Option<Told>> {
        let Choice {
            selection,
            cause,
            origin,
            headers,
            ..
        } = &self.choice;
        let told = headers.read(r);
        let has_cause = |cause: &String| {
            told.class
                .iter()
                .chain(&told.message)
                .any(|text| text.to_lowercase().contains(cause))
        };
        // The run that began to send it has decided that.
        if self.ledger.unconfirmed.contains(&LetterId::of(r)) {
            return Ok(Some(told));
        }
        if !cause.as_ref().is_none_or(has_cause) || origin.is_some() && *origin != told.topic {
            return Ok(None);
        }

        if self.choice.is_for_replay {
            return match selection.evaluate(r) {
                Truth::Yes => Ok(Some(told)),
                Truth::No => Ok(None),
                Truth::Unknown(reason) => Err(crate::Error::Unread(reason)),
            };
        }

        let mut passes = selection.filters.is_empty();
        if !passes {
            match selection.apply(r, &mut |_| passes = true) {
                // Many are dead letters for just that reason.
                Err(SelectionError::Undecodable(_)) => {
                    passes = kt_records::Filter::test_all(&selection.filters, r).map_err(crate::Error::Unread)?
                }
                other => other?,
            }
        }
        Ok(passes.then_some(told))
    }

    /// Returns the fate of a letter that is not waiting as the error. Call it once for each letter of a pass.
    pub fn address(&mut self, r: &Received<'_>, told: &Told) -> Result<Address, Fate> {
        let id = LetterId::of(r);
        if self.ledger.sent.contains(&id) {
            if self.ledger.lacks_originals {
                self.ledger
                    .replayed
                    .extend(original(r, told, told.topic.as_deref().unwrap_or_default()));
            }
            return Err(Fate::Resent);
        }
        if self.ledger.unconfirmed.contains(&id) {
            return Err(Fate::Unconfirmed);
        }

        let to = self.destination(r, told)?;
        if to
            .original
            .is_some_and(|original| self.ledger.replayed.contains(&original) || self.claimed.contains(&original))
        {
            return Err(Fate::Duplicate);
        }

        let is_tombstone = |(partition, offset)| self.evidence.is_tombstone(&partition, offset, r);
        if r.value.is_none() && !self.place_of_original(told).is_some_and(is_tombstone) {
            return Err(Fate::NoCopy);
        }
        if to.attempt > self.choice.max_attempts {
            return Err(Fate::Exhausted);
        }
        if !self.choice.overwrites_newer {
            self.check_newer_values(r, told, &to.partition)?;
        }

        self.claimed.extend(to.original);
        Ok(to)
    }

    /// In a compacted topic, a replay replaces the value of its key.
    fn check_newer_values(&self, r: &Received<'_>, told: &Told, to: &TopicPartition) -> Result<(), Fate> {
        let evidence = &self.evidence;
        let topic = &*to.topic;
        if r.key.is_none() || !evidence.compacted.contains(topic) {
            return Ok(());
        }

        if evidence.forbidden.contains(topic) {
            return Err(Fate::Forbidden);
        }
        if evidence.unavailable.contains_key(topic) {
            return Err(Fate::Unchecked);
        }
        if !evidence.is_superseded(to, self.offset_in(to, told), r) {
            return Ok(());
        }

        if evidence.without_configs.contains(topic) {
            return Err(Fate::Forbidden);
        }
        Err(Fate::Superseded)
    }

    /// Notes what has to be read before the fate of a letter is known.
    pub fn ask_for_evidence(&mut self, r: &Received<'_>, told: &Told) {
        let Ok(to) = self.destination(r, told) else { return };
        if self.ledger.sent.contains(&LetterId::of(r)) {
            return;
        }

        if !self.choice.overwrites_newer {
            let partition_count = self.origins[&*to.partition.topic].partitions;
            self.evidence.ask_for_key(&to.partition, partition_count, r);
        }
        if r.value.is_none()
            && let Some((partition, offset)) = self.place_of_original(told)
        {
            self.evidence.ask_for_tombstone(&partition, offset, r);
        }
    }

    fn place_of_original(&self, told: &Told) -> Option<(TopicPartition, i64)> {
        let origin = self.origins.get(told.topic.as_ref()?)?;
        let number = told.partition.filter(|number| (*number as usize) < origin.partitions)?;

        Some((TopicPartition::new(origin.name.clone(), number), told.offset?))
    }

    fn offset_in(&self, partition: &TopicPartition, told: &Told) -> Option<i64> {
        let (origin, offset) = self.place_of_original(told)?;
        (origin == *partition).then_some(offset)
    }

    fn earlier_attempts(&self, told: &Told) -> Option<u32> {
        let origin = self.origins.get(told.topic.as_ref()?)?;
        self.ledger
            .attempts_at(&origin.name, origin.id, told.partition.zip(told.offset)?)
    }

    fn destination(&self, r: &Received<'_>, told: &Told) -> Result<Address, Fate> {
        let name = self
            .choice
            .to
            .as_deref()
            .or(told.topic.as_deref())
            .ok_or(Fate::NoOrigin)?;
        if name.starts_with("__") || [&self.topic, ledger::TOPIC, "_schemas"].contains(&name) {
            return Err(Fate::OwnOrigin);
        }
        let topic = self.origins.get(name).ok_or(Fate::UnknownOrigin)?;

        let is_origin = told.topic.as_deref() == Some(name);
        let named = told
            .partition
            .filter(|number| is_origin && (*number as usize) < topic.partitions);
        let by_key = || i32::try_from(self.key_placement.partition(r.key, topic.partitions)?).ok();
        let number = named.or_else(by_key).unwrap_or(r.partition % topic.partitions as i32);

        Ok(Address {
            partition: TopicPartition::new(topic.name.clone(), number),
            is_by_key: named.is_none() && r.key.is_some(),
            topic_id: topic.id,
            attempt: told
                .attempts
                .max(self.earlier_attempts(told).unwrap_or(0))
                .saturating_add(1),
            original: original(r, told, name),
        })
    }
}

/// `None` if the headers do not say where the record was.
fn original(r: &Received<'_>, told: &Told, destination: &str) -> Option<Original> {
    let mut checksum = crc32fast::Hasher::new();

    // Some frameworks keep the first origin when a replayed record fails again. That is a new failure.
    let names = format!("{} {destination} {} ", told.topic.as_ref()?, told.attempts);
    for part in [Some(names.as_bytes()), r.key, r.value] {
        checksum.update(part.unwrap_or_default());
    }

    Some(Original {
        partition: told.partition?,
        offset: told.offset?,
        checksum: checksum.finalize(),
    })
}
