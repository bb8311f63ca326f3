//! Takes records one by one, and knows whether what is expected holds so far.

use std::collections::HashMap;

use kt_common::harm::Consent;
use kt_common::words::count;
use kt_formats::check::Truth;
use kt_records::path::Part;
use kt_records::{Filter, Fit, Received, Record, Selection, SelectionError, Unevaluable};

use super::fields::FieldNames;
use super::like::Like;
use super::nearest::Nearest;
use super::{Evidence, Expected, Finding, Ignored, document};
use crate::{Error, Result, excerpt, place_of};

const SHOWN: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Amount {
    AtLeast(usize),
    Exactly(usize),
}

/// Of the records that pass the filters.
#[derive(Debug, Default)]
pub struct Expectation {
    pub amount: Option<Amount>,
    pub like: Option<Expected>,
    pub is_any_order: bool,
    /// Whether a record may have no fields beyond those of its line.
    pub is_strict: bool,
    pub ignored: Vec<Ignored>,
    pub are_valid: bool,
    pub have_unique_keys: bool,
    /// For [`Judge::as_file`].
    pub are_kept: bool,
    pub have_several_topics: bool,
    pub consent: Consent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Waiting,
    /// Another record can still break it.
    Holds,
    HoldsForGood,
    Broken,
}

/// Records that break a rule.
#[derive(Debug, Default)]
struct Offenders {
    count: usize,
    first: Vec<Evidence>,
}

impl Offenders {
    fn add(&mut self, raw: &Record<'_>, r: &Received<'_>, what: impl FnOnce() -> String) {
        self.count += 1;
        if self.first.len() < SHOWN {
            self.first.push(Evidence {
                title: format!("{} {}", place_of(r), what()),
                record: document::shown(&document::of(raw, r)),
                fields: Vec::new(),
            });
        }
    }

    fn finding(&self, expected: &str, offence: &str) -> Finding {
        Finding {
            expected: expected.to_owned(),
            holds: Truth::known(self.count == 0),
            found: format!("found {} {offence}", count(self.count, "record")),
            evidence: self.first.clone(),
        }
    }
}

/// What has been seen.
#[derive(Debug, Default)]
struct Tally {
    wanted: Expectation,
    filters: Vec<Filter>,
    field_names: FieldNames,
    like: Option<Like>,
    matched: usize,
    nearest: Nearest,
    surplus: Offenders,
    invalid: Offenders,
    repeated: Offenders,
    /// Records for which the filters could not be evaluated.
    unevaluated: Offenders,
    /// The partition and offset of each key's first record, by topic.
    keys: HashMap<String, HashMap<Vec<u8>, (i32, i64)>>,
    /// Lines for a file, each after its strand.
    kept: Vec<(String, String)>,
}

#[derive(Debug)]
pub struct Judge {
    /// Without filters.
    decoding: Selection,
    tally: Tally,
    pub looked_at: usize,
}

impl Judge {
    pub fn new(mut decoding: Selection, mut wanted: Expectation) -> Self {
        let like = wanted.like.take().map(|file| Like::new(file, &wanted));
        let filters = std::mem::take(&mut decoding.filters);
        Self {
            decoding,
            tally: Tally {
                wanted,
                field_names: FieldNames::of(&filters),
                filters,
                like,
                ..Tally::default()
            },
            looked_at: 0,
        }
    }

    pub(super) fn has_work(&self) -> bool {
        self.tally.wanted.amount.is_some() || self.tally.like.is_some()
    }

    pub fn matched(&self) -> usize {
        self.tally.matched
    }

    pub(super) fn take(&mut self, raw: &Record<'_>) -> Result {
        self.looked_at += 1;
        let misfit = if self.tally.wanted.are_valid {
            self.misfit(&raw.received)?
        } else {
            None
        };
        let has_only_defaults =
            misfit.is_none() && !self.tally.filters.is_empty() && self.decoding.is_other_message(&raw.received);

        let mut taken = Ok(());
        let decoded = self.decoding.apply(&raw.received, &mut |r| {
            if has_only_defaults && self.tally.needs_decoded_value(raw, r) {
                let reason = || "cannot be tested, because none of its fields fits the Protobuf message".to_owned();
                self.tally.unevaluated.add(raw, r, reason);
            } else {
                taken = self.tally.take(raw, r, misfit.as_deref());
            }
        });
        match (decoded, misfit) {
            (Err(SelectionError::Undecodable(_)), Some(why)) => {
                self.tally.matched += 1;
                self.tally.invalid.add(raw, &raw.received, || why);
            }
            (decoded, _) => decoded?,
        }
        taken
    }

    fn misfit(&self, r: &Received<'_>) -> Result<Option<String>> {
        for (part, name) in [(Part::Value, "value"), (Part::Key, "key")] {
            match self.decoding.fit(r, part, true) {
                Fit::Unknown(why) => return Err(Error::Unread(why)),
                Fit::No(why) => return Ok(Some(format!("has a wrong {name}: {}", excerpt(&why, 400)))),
                Fit::NoSchema if part == Part::Value && r.value.is_some() => {
                    return Ok(Some("names no schema".to_owned()));
                }
                Fit::NoSchema | Fit::Yes => {}
            }
        }
        Ok(None)
    }

    pub(super) fn state(&self) -> State {
        let Tally {
            wanted, like, matched, ..
        } = &self.tally;
        let is_lasting = like.is_none() && !wanted.are_valid && !wanted.have_unique_keys && !wanted.are_kept;

        // A record that may or may not pass cannot take back those that are found.
        let tolerates_unknown = is_lasting && matches!(wanted.amount, Some(Amount::AtLeast(1..)));

        match wanted.amount {
            _ if self.tally.unevaluated.count > 0 && !tolerates_unknown => State::Broken,
            _ if self.tally.is_broken() => State::Broken,
            _ if like.as_ref().is_some_and(|like| !like.is_complete()) => State::Waiting,
            Some(Amount::AtLeast(least) | Amount::Exactly(least)) if *matched < least => State::Waiting,
            Some(Amount::AtLeast(1..)) if is_lasting => State::HoldsForGood,
            _ => State::Holds,
        }
    }

    pub(super) fn findings(&self) -> Vec<Finding> {
        let tally = &self.tally;
        let mut all = Vec::from_iter(tally.wanted.amount.map(|amount| tally.of_amount(amount)));
        all.extend(tally.like.as_ref().map(Like::finding));
        all.extend(
            tally
                .wanted
                .are_valid
                .then(|| tally.invalid.finding("records that fit their schemas", "with a flaw")),
        );
        all.extend(
            tally
                .wanted
                .have_unique_keys
                .then(|| tally.repeated.finding("unique keys", "with an earlier key or none")),
        );

        if self.state() != State::HoldsForGood
            && let Some(reason) = tally.unevaluated_note()
        {
            let is_certainly_broken = tally.is_broken();
            for finding in all
                .iter_mut()
                .filter(|finding| finding.holds == Truth::Yes || !is_certainly_broken)
            {
                finding.holds = Truth::Unknown(reason.clone());
                finding.evidence.extend(tally.unevaluated.first.iter().cloned());
            }
        }
        all
    }

    pub(super) fn check_field_names(&self) -> Result {
        // An absent field is what `--none` and `=null` expect. It is no reason for a record to meet `!=`.
        let blind = self.tally.filters.iter().filter(|filter| filter.has_accepted_blindly());

        match self
            .tally
            .field_names
            .mistake()
            .or_else(|| Filter::unmatched_field(blind))
        {
            Some(harm) => Ok(self.tally.wanted.consent.permit(harm)?),
            None => Ok(()),
        }
    }

    /// What may explain a result, in a sentence each.
    pub fn notes(&self) -> Vec<String> {
        let warnings = self
            .decoding
            .decoders
            .iter()
            .filter_map(|decoder| decoder.take_warning());
        // In other states, the findings report these records.
        let unevaluated = match self.state() {
            State::HoldsForGood => self.tally.unevaluated_note(),
            _ => None,
        };

        warnings
            .chain(unevaluated)
            .chain(Filter::unseen_fields(&self.tally.filters))
            .collect()
    }

    /// The records as a file of expected ones. It is sorted by key, so that the same records give the same file.
    pub fn as_file(&self) -> String {
        let mut lines = Vec::from_iter(&self.tally.kept);
        lines.sort_by_key(|(strand, line)| if self.tally.wanted.is_any_order { line } else { strand });
        lines.iter().flat_map(|(_, line)| [line, "\n"]).collect()
    }
}

impl Tally {
    /// False if the filters can decide by the rest of the record, such as a header that names its type.
    fn needs_decoded_value(&self, raw: &Record<'_>, decoded: &Received<'_>) -> bool {
        let mut record = decoded.clone();
        record.value = raw.received.value;
        record.value_decoded = raw.received.value_decoded;

        matches!(Filter::evaluate_all(&self.filters, &record), Truth::Unknown(_))
    }

    fn take(&mut self, raw: &Record<'_>, r: &Received<'_>, misfit: Option<&str>) -> Result {
        self.field_names.observe(r);

        match Filter::evaluate_all(&self.filters, r) {
            Truth::Yes => {}
            Truth::No => {
                if self.wanted.amount != Some(Amount::Exactly(0)) {
                    self.nearest.consider(&self.filters, raw, r);
                }
                return Ok(());
            }
            // It fails as an invalid record below.
            Truth::Unknown(_) if misfit.is_some() => {}
            // The command line has to change, so waiting for other records would not help.
            Truth::Unknown((filter, reason @ (Unevaluable::Undecoded(_) | Unevaluable::CostlyRegex))) => {
                return Err(Error::Unread(filter.explain(r, &reason)));
            }
            Truth::Unknown((filter, reason)) => {
                self.unevaluated.add(raw, r, || {
                    format!("cannot be tested for '{}' ({reason})", filter.text())
                });
                return Ok(());
            }
        }

        self.matched += 1;
        if matches!(self.wanted.amount, Some(Amount::Exactly(most)) if self.matched > most) {
            self.surplus.add(raw, r, || "is one too many".to_owned());
        }
        if let Some(why) = misfit {
            self.invalid.add(raw, r, || why.to_owned());
        }
        if self.wanted.have_unique_keys {
            self.check_key(raw, r);
        }
        if self.like.is_some() || self.wanted.are_kept {
            let record = document::of(raw, r);
            let strand = match record
                .get("key")
                .or(record.get("key_base64"))
                .filter(|key| !key.is_null())
            {
                Some(key) => format!("{} {key} {}", r.topic, r.partition),
                None => format!("{} {}", r.topic, r.partition),
            };
            let record = document::without(&self.wanted.ignored, record);
            match &mut self.like {
                Some(like) => like.add(place_of(r), strand, record),
                None => self.kept.push((
                    strand,
                    document::content(&record, self.wanted.have_several_topics).to_string(),
                )),
            }
        }
        Ok(())
    }

    fn is_broken(&self) -> bool {
        self.surplus.count + self.invalid.count + self.repeated.count > 0
            || self.like.as_ref().is_some_and(Like::is_broken)
    }

    fn unevaluated_note(&self) -> Option<String> {
        let records = self.unevaluated.count;
        (records > 0).then(|| format!("the filters could not be evaluated for {}", count(records, "record")))
    }

    fn check_key(&mut self, raw: &Record<'_>, r: &Received<'_>) {
        let Some(key) = r.key else {
            return self.repeated.add(raw, r, || "has no key".to_owned());
        };
        let (partition, offset) = *self
            .keys
            .entry(r.topic.to_owned())
            .or_default()
            .entry(key.to_vec())
            .or_insert((r.partition, r.offset));
        if (partition, offset) != (r.partition, r.offset) {
            self.repeated.add(raw, r, || {
                format!("has the key of {}-{partition} at offset {offset}", r.topic)
            });
        }
    }

    fn of_amount(&self, amount: Amount) -> Finding {
        let (mut expected, holds) = match amount {
            Amount::Exactly(0) => ("no record".to_owned(), self.matched == 0),
            Amount::Exactly(n) => (format!("exactly {}", count(n, "record")), self.matched == n),
            Amount::AtLeast(1) => ("a record".to_owned(), self.matched > 0),
            Amount::AtLeast(n) => (format!("at least {n} records"), self.matched >= n),
        };
        if !self.filters.is_empty() {
            expected += &format!(
                " with {}",
                Vec::from_iter(self.filters.iter().map(Filter::text)).join(" and ")
            );
        }
        let evidence = match (holds, self.surplus.count) {
            (true, _) => Vec::new(),
            (false, 0) => Vec::from_iter(self.nearest.evidence.clone()),
            (false, _) => self.surplus.first.clone(),
        };
        Finding {
            expected,
            holds: Truth::known(holds),
            found: if self.matched == 0 {
                "found none".to_owned()
            } else {
                format!("found {}", self.matched)
            },
            evidence,
        }
    }
}
