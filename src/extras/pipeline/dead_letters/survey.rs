//! The letters of a topic, in groups of one origin, cause and fate.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};

use kt_changes::writes::{Block, Outline};
use kt_common::harm::Harm;
use kt_common::words::count;
use kt_records::{Filter, NothingJudged};
use serde_json::{Value, json};

use super::evidence::Evidence;
use super::headers::Told;
use super::ledger::Ledger;
use super::sorter::{Choice, Fate, Sorter};
use crate::{Error, Pass, Progress, Result, Source, excerpt, pass};

/// Further causes are counted as one.
const MAX_GROUPS: usize = 1000;

#[derive(Clone, Debug)]
pub struct Group {
    pub origin: Option<String>,
    pub fate: Fate,
    pub count: usize,
    pub first_ms: Option<i64>,
    pub last_ms: Option<i64>,
    pub class: Option<String>,
    /// These are of its first letter.
    pub message: Option<String>,
    pub writer: Option<&'static str>,
    pub partition: i32,
    pub offset: i64,
}

impl Group {
    pub fn row(&self) -> Value {
        json!({
            "origin": self.origin,
            "count": self.count,
            "state": self.fate.name(),
            "first_timestamp": self.first_ms,
            "last_timestamp": self.last_ms,
            "exception": self.class,
            "message": self.message,
            "writer": self.writer,
            "partition": self.partition,
            "offset": self.offset,
        })
    }
}

#[derive(Debug)]
pub struct Survey {
    /// The largest first.
    pub groups: Vec<Group>,
    pub pass: Pass,
    /// Why it is not known what has been sent.
    pub ledger_error: Option<Error>,
    pub(super) source: Source,
    pub(super) sorter: Sorter,
    /// For each compacted topic, the waiting letters that their keys place in it.
    pub(super) hashed_keys: BTreeMap<String, Block>,
    filter_notes: Vec<String>,
}

impl Survey {
    /// # Errors
    /// The topic cannot be read.
    pub async fn take(source: Source, choice: Choice, progress: Progress<'_>) -> Result<Self> {
        let pass = Pass::over(&source).await?;
        let (ledger, ledger_error) = match Ledger::load(&source, pass.topic_id()).await {
            Ok(ledger) => (ledger, None),
            Err(e) => (Ledger::empty(&source.topic, pass.topic_id()), Some(e)),
        };
        let sorter = Sorter::new(&source, choice, ledger).await?;

        let mut survey = Self {
            groups: Vec::new(),
            hashed_keys: BTreeMap::new(),
            filter_notes: Vec::new(),
            pass,
            ledger_error,
            source,
            sorter,
        };
        survey.count(progress).await?;
        survey.filter_notes = Filter::notes(&survey.sorter.choice.selection.filters).collect();

        if survey.gather_evidence(progress).await? {
            survey.count(progress).await?;
        }
        survey.pass.gaps.sort();
        survey.pass.gaps.dedup();
        Ok(survey)
    }

    /// Returns whether any was needed.
    async fn gather_evidence(&mut self, progress: Progress<'_>) -> Result<bool> {
        let destinations = self.destinations(&[Fate::Waiting, Fate::NoCopy]).into_keys().collect();
        self.sorter.evidence = Evidence::about(&self.source, destinations).await?;

        let may_have_tombstones = self.groups.iter().any(|group| group.fate == Fate::NoCopy);
        if self.sorter.evidence.compacted.is_empty() && !may_have_tombstones {
            return Ok(false);
        }

        let sorter = &mut self.sorter;
        let mut ask = |record: &kt_records::Record<'_>| {
            if let Some(told) = sorter.choose(&record.received)? {
                sorter.ask_for_evidence(&record.received, &told);
            }
            Ok(())
        };
        self.pass.read(progress, |chunk| pass::visit(chunk, &mut ask)).await?;

        sorter.evidence.read(&self.source).await?;
        Ok(true)
    }

    async fn count(&mut self, progress: Progress<'_>) -> Result {
        let Self { sorter, pass, .. } = self;
        let mut groups = HashMap::new();
        let mut hashed_keys = BTreeMap::<_, Block>::new();
        let unsent = if self.ledger_error.is_some() {
            Fate::Unknown
        } else {
            Fate::Waiting
        };
        let mut count = |r: &kt_records::Received<'_>| {
            let Some(mut told) = sorter.choose(r)? else {
                return Ok(());
            };
            let address = sorter.address(r, &told);

            if let Ok(to) = &address
                && to.is_by_key
                && sorter.choice.is_for_replay
                && sorter.evidence.compacted.contains(&*to.partition.topic)
            {
                let value = r.value.unwrap_or_default();
                hashed_keys
                    .entry(to.partition.topic.to_string())
                    .or_default()
                    .push_placed(Outline {
                        key: r.key,
                        // One byte tells a value from a tombstone.
                        value: &value[..value.len().min(1)],
                        ..Outline::default()
                    });
            }

            let fate = address.err().unwrap_or(unsent);
            let key = |told: &Told| {
                (
                    told.topic.clone(),
                    fate,
                    told.class.clone(),
                    told.message.as_deref().map(gist),
                )
            };
            if groups.len() >= MAX_GROUPS && !groups.contains_key(&key(&told)) {
                told = Told {
                    topic: told.topic.filter(|_| fate != Fate::UnknownOrigin),
                    message: Some("(other causes)".to_owned()),
                    ..Told::default()
                };
            }
            let (time, shown) = (r.timestamp.ms(), |text: String| {
                excerpt(text.lines().next().unwrap_or_default(), 300)
            });
            let group = groups.entry(key(&told)).or_insert_with(|| Group {
                origin: told.topic.map(shown),
                fate,
                count: 0,
                first_ms: time,
                last_ms: time,
                class: told.class.map(shown),
                message: told.message.map(shown),
                writer: told.writer,
                partition: r.partition,
                offset: r.offset,
            });
            group.count += 1;
            (group.first_ms, group.last_ms) = (group.first_ms.min(time), group.last_ms.max(time));
            Ok(())
        };
        pass.read(progress, |chunk| pass::visit(chunk, |record| count(&record.received)))
            .await?;
        let mut groups = Vec::from_iter(groups.into_values());
        groups.sort_by_key(|group| {
            (
                group.fate == Fate::Resent,
                Reverse(group.count),
                group.partition,
                group.offset,
            )
        });

        self.groups = groups;
        self.hashed_keys = hashed_keys;
        sorter.claimed.clear();
        Ok(())
    }

    /// How many letters a resend would send or confirm, by topic.
    pub fn due(&self) -> BTreeMap<&str, usize> {
        self.destinations(&[Fate::Waiting, Fate::Unconfirmed])
    }

    fn destinations(&self, fates: &[Fate]) -> BTreeMap<&str, usize> {
        let mut all = BTreeMap::new();
        for group in self.groups.iter().filter(|group| fates.contains(&group.fate)) {
            let topic = self.sorter.choice.to.as_deref().or(group.origin.as_deref());
            *all.entry(topic.unwrap_or_default()).or_default() += group.count;
        }
        all
    }

    /// A sentence for each kind of letter that cannot be sent.
    pub fn obstacles(&self) -> Vec<String> {
        let mut by_fate: BTreeMap<Fate, (usize, &Group)> = BTreeMap::new();
        for group in &self.groups {
            by_fate.entry(group.fate).or_insert((0, group)).0 += group.count;
        }
        let sentence = |(fate, (letters, first)): (Fate, (usize, &Group))| {
            Some(format!(
                "{} cannot be replayed, such as offset {} of partition {}: {}",
                count(letters, "dead letter"),
                first.offset,
                first.partition,
                fate.obstacle()?
            ))
        };
        by_fate.into_iter().filter_map(sentence).collect()
    }

    /// # Errors
    /// It is unknown which dead letters match the filters.
    pub fn ensure_judged(&self) -> Result<(), NothingJudged> {
        Filter::ensure_judged(&self.sorter.choice.selection.filters)
    }

    /// What keeps the letters from being replayed by their filters.
    pub fn unmatched_field(&self) -> Option<Harm> {
        Filter::unmatched_field(&self.sorter.choice.selection.filters)
    }

    /// What may explain the list.
    pub fn notes(&self) -> Vec<String> {
        let selection = &self.sorter.choice.selection;
        let warnings = selection.decoders.iter().filter_map(|decoder| decoder.take_warning());

        let unavailable = self.sorter.evidence.unavailable.iter();
        let unchecked = unavailable.map(|(topic, error)| format!("warning: cannot read topic {topic}: {error}"));

        warnings
            .chain(self.filter_notes.iter().cloned())
            .chain(unchecked)
            .chain(self.pass.open_transactions())
            .collect()
    }
}

/// A message without the words that have digits, which mostly name the record. Status codes stay.
fn gist(message: &str) -> String {
    let first_line = message.lines().next().unwrap_or_default();
    let words = first_line
        .split(|letter: char| letter.is_whitespace() || letter == '=')
        .filter(|word| !word.is_empty());

    let mut kept = String::new();
    let mut previous = "";
    for word in words.take(40) {
        if !word.contains(|letter: char| letter.is_ascii_digit()) || is_status_code(previous, word) {
            kept += word;
        }
        previous = word;
    }
    kept.chars().take(300).collect()
}

fn is_status_code(previous: &str, word: &str) -> bool {
    const LABELS: [&str; 7] = ["http", "status", "code", "error", "exception", "response", "returned"];

    let digits = word.trim_matches(|letter: char| letter.is_ascii_punctuation());
    let previous = previous.to_lowercase();
    matches!(digits.parse(), Ok(300..600))
        && (previous.is_empty() || LABELS.iter().any(|label| previous.contains(label)))
}
