//! One record after the other, with keys, times and the flaws of real topics.

use std::collections::HashSet;
use std::time::Duration;

use kt_java::lang::now_ms;
use kt_records::path;
use rand::{RngExt, SeedableRng};

use crate::keys::{self, Coverage};
use crate::maker::Occasion;
use crate::part::Part;
use crate::{Header, KeyField, Model, Random, Result, Rule, Setting, invalid};

/// So many records are made and checked before the first one counts.
const REHEARSED: u64 = 100;
/// So many keys are compared to find out whether they repeat. That is more than a text field has values.
const COMPARED_KEYS: u64 = 10_000;

/// When the records happen.
#[derive(Clone, Copy, Debug, Default)]
pub enum Clock {
    #[default]
    Wall,
    Steps {
        start_ms: i64,
        step: Duration,
        /// Otherwise only the fields have these times, so that retention does not delete the records at once.
        sets_timestamps: bool,
    },
}

impl Clock {
    /// 2026-01-01T00:00:00Z
    pub const SEEDED_START_MS: i64 = 1_767_225_600_000;
}

/// Shares are from 0 to 1.
#[derive(Clone, Debug, Default)]
pub struct Options {
    pub seed: u64,
    /// `None` for no end.
    pub count: Option<u64>,
    /// How many different ones there are. By default each record has its own.
    pub keys: Option<u64>,
    /// The exponent of Zipf's law.
    pub skew: f64,
    pub tombstones: f64,
    pub duplicates: f64,
    pub late: f64,
    pub late_by: Duration,
    pub clock: Clock,
    pub settings: Vec<Setting>,
    pub headers: Vec<Header>,
    pub key_field: Option<KeyField>,
}

#[derive(Clone, Copy, Debug)]
pub struct Made<'a> {
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    /// By the [`Clock`].
    pub time_ms: i64,
    /// For Kafka.
    pub timestamp: i64,
    headers: &'a [(String, Part)],
}

impl Made<'_> {
    pub fn headers(&self) -> impl Iterator<Item = (&str, &[u8])> {
        self.headers.iter().map(|(name, part)| (name.as_str(), &part.bytes[..]))
    }
}

#[derive(Clone, Debug)]
pub struct Generator {
    options: Options,
    key: Option<Part>,
    value: Part,
    headers: Vec<(String, Part)>,
    coverage: Coverage,
    random: Random,
    /// How many records there were, without duplicates.
    records: u64,
    /// How many of them had a value.
    values: u64,
    /// Of the last one.
    is_tombstone: bool,
    time_ms: i64,
    timestamp: i64,
}

impl Generator {
    /// # Errors
    /// A schema cannot be satisfied, or a setting does not fit it.
    pub fn new(key: Model, value: Model, mut options: Options) -> Result<Self> {
        let has_keys = options.keys != Some(0);
        let needs_key = |setting: &Setting| setting.part == path::Part::Key || matches!(setting.rule, Rule::Key);
        if !has_keys && (options.tombstones > 0.0 || options.settings.iter().any(needs_key)) {
            return Err(invalid("tombstones and settings of the key need keys; omit --keys 0"));
        }
        if options.key_field.is_some() && options.settings.iter().any(needs_key) {
            return Err(invalid(
                "with --key-field, --set can neither set nor repeat the key; set that field instead",
            ));
        }

        let mut key = has_keys
            .then(|| Part::new(path::Part::Key, key, &options))
            .transpose()?;
        let value = Part::new(path::Part::Value, value, &options)?;
        let headers = options
            .headers
            .iter()
            .map(|header| header_part(header, &options))
            .collect::<Result<_>>()?;

        let mut coverage = Coverage::default();
        if options.key_field.is_none()
            && let Some(key) = key.as_mut()
        {
            note_repeated_keys(key, &options)?;

            if let Some((keys, records)) = options.keys.zip(options.count) {
                match Coverage::new(keys, records) {
                    // Forcing the rare keys in would flatten the distribution.
                    Some(_) if keys::has_rare_keys(keys, records, options.skew) => key.notes.push(format!(
                        "with --skew, the rarest of the {keys} keys may not occur in {records} records"
                    )),
                    Some(possible) => coverage = possible,
                    None => key
                        .notes
                        .push(format!("{records} records will have fewer than {keys} distinct keys")),
                }
            }
        }

        options.settings.clear();
        let generator = Self {
            key,
            value,
            headers,
            coverage,
            random: Random::seed_from_u64(options.seed),
            options,
            records: 0,
            values: 0,
            is_tombstone: false,
            time_ms: 0,
            timestamp: 0,
        };
        let mut rehearsal = generator.clone();
        rehearsal
            .key
            .iter_mut()
            .chain([&mut rehearsal.value])
            .for_each(Part::be_strict);
        for _ in 0..generator.options.count.map_or(REHEARSED, |count| count.min(REHEARSED)) {
            rehearsal.advance()?;
        }
        Ok(generator)
    }

    /// Where the records differ from what the user may expect.
    pub fn notes(&self) -> impl Iterator<Item = &String> {
        self.key.iter().chain([&self.value]).flat_map(|part| &part.notes)
    }

    pub(crate) fn set_clock(&mut self, clock: Clock) {
        self.options.clock = clock;
    }

    /// # Errors
    /// No try fits the schema.
    pub fn make(&mut self) -> Result<Made<'_>> {
        if self.coverage.is_urgent() || !self.happens(self.options.duplicates) {
            self.advance()?;
        }
        self.coverage.count_record();

        Ok(Made {
            key: self.key.as_ref().map(|key| &key.bytes[..]),
            value: (!self.is_tombstone).then_some(&self.value.bytes),
            time_ms: self.time_ms,
            timestamp: self.timestamp,
            headers: &self.headers,
        })
    }

    /// Nothing happens to the first record: it cannot repeat, delete or come after another.
    fn happens(&mut self, share: f64) -> bool {
        share > 0.0 && self.records > 0 && self.random.random_bool(share)
    }

    fn advance(&mut self) -> Result {
        self.is_tombstone = self.happens(self.options.tombstones);
        self.tick();
        let key_number = match self.options.keys {
            Some(keys @ 1..) => {
                let drawn = self.draw_key(keys);
                self.coverage.take(drawn)
            }
            _ if self.is_tombstone => self.random.random_range(1..=self.values),
            _ => self.values + 1,
        };
        if let Some(key) = &mut self.key {
            make_key(key, key_number, self.options.seed)?;
        }
        if !self.is_tombstone {
            let key = &self.key.as_ref().map(Part::text).unwrap_or_default();
            self.value.make(&mut Occasion {
                random: &mut self.random,
                index: self.values,
                key_number,
                key,
                time_ms: self.time_ms,
            })?;
            self.values += 1;
        }

        if let (Some(field), Some(key)) = (&self.options.key_field, &mut self.key) {
            key.adopt(field.json_in(&self.value.json)?)?;
        }

        for (_, header) in &mut self.headers {
            header.make(&mut Occasion {
                random: &mut self.random,
                index: self.records,
                key_number,
                key: &self.key.as_ref().map(Part::text).unwrap_or_default(),
                time_ms: self.time_ms,
            })?;
        }

        self.records += 1;
        Ok(())
    }

    fn tick(&mut self) {
        let most = i64::try_from(self.options.late_by.as_millis())
            .unwrap_or(i64::MAX)
            .max(1);
        let delay = if self.happens(self.options.late) {
            self.random.random_range(most - most / 2..=most)
        } else {
            0
        };
        let (time_ms, timestamp) = match self.options.clock {
            Clock::Wall => [now_ms(); 2].into(),
            Clock::Steps {
                start_ms,
                step,
                sets_timestamps,
            } => {
                let time_ms =
                    start_ms.saturating_add((step.as_secs_f64() * 1000.0 * self.records as f64).round() as i64);
                (time_ms, if sets_timestamps { time_ms } else { now_ms() })
            }
        };
        (self.time_ms, self.timestamp) = (
            time_ms.saturating_sub(delay).max(0),
            timestamp.saturating_sub(delay).max(0),
        );
    }

    /// Inverts the distribution whose density is `x` to the power of `-skew`, so that it needs no table.
    fn draw_key(&mut self, keys: u64) -> u64 {
        if self.options.skew == 0.0 {
            return self.random.random_range(1..=keys);
        }
        let (share, end, power) = (self.random.random::<f64>(), keys as f64 + 1.0, 1.0 - self.options.skew);
        let rank = if power.abs() < 1e-9 {
            end.powf(share)
        } else {
            (1.0 + share * (end.powf(power) - 1.0)).powf(1.0 / power)
        };
        (rank as u64).clamp(1, keys)
    }
}

fn header_part(header: &Header, options: &Options) -> Result<(String, Part)> {
    let options = Options {
        seed: options.seed,
        count: options.count,
        settings: vec![header.setting.clone()],
        ..Options::default()
    };
    Ok((
        header.name.clone(),
        Part::new(path::Part::Value, Model::Text, &options)?,
    ))
}

/// A number always gives the same key.
fn make_key(key: &mut Part, key_number: u64, seed: u64) -> Result {
    key.make(&mut Occasion {
        random: &mut Random::seed_from_u64(seed.rotate_left(32) ^ key_number),
        index: key_number - 1,
        key_number,
        key: "",
        time_ms: Clock::SEEDED_START_MS.saturating_add_unsigned(key_number),
    })
}

/// A schema or a rule may allow fewer keys than were asked for.
fn note_repeated_keys(key: &mut Part, options: &Options) -> Result {
    let is_chosen =
        |setting: &Setting| setting.part == path::Part::Key && matches!(setting.rule, Rule::Choice(_) | Rule::Range(_));
    if key.is_numbered || (options.keys.is_none() && options.settings.iter().any(is_chosen)) {
        return Ok(());
    }

    let compared = options.keys.or(options.count).unwrap_or(u64::MAX).min(COMPARED_KEYS);
    let mut distinct = HashSet::new();
    for key_number in 1..=compared {
        make_key(key, key_number, options.seed)?;
        distinct.insert(key.bytes.clone());
    }

    if distinct.len() < compared as usize {
        key.notes.push(format!(
            "keys repeat: only {} of the first {compared} are distinct, because their schema or rule does not let kt number them",
            distinct.len()
        ));
    }
    Ok(())
}
