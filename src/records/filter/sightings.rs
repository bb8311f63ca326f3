//! Remembers whether any record has had the fields that a filter names.
//!
//! A missing field counts as null, so a mistyped one is no error: `!=` lets through what it should keep out, and `=`
//! passes over what it should find.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kt_common::harm::{Harm, HarmId};
use memchr::memmem;

use super::names::{FieldNames, may_be_in};
use super::{Condition, Field, Filter, Test, bytes_of};
use crate::Received;
use crate::jq::NamedFields;
use crate::path::{Part, Path, Step};

#[derive(Debug)]
pub(super) struct Sightings {
    /// Whether any record has been tested that could have had the fields.
    was_tried: AtomicBool,
    /// Whether any record has had the condition's field.
    has_seen_field: AtomicBool,
    /// The condition's field, if it is a plain path.
    path: Option<Path>,
    /// The names in a condition in jq.
    names: FieldNames,
    has_negated_match: AtomicBool,
}

impl Sightings {
    pub fn of(condition: &Condition, text: &str) -> Self {
        let mut names = Vec::new();
        let mut is_field_known = true;

        if let Test::Jq(_) = condition.test {
            names = NamedFields::of(text).last;

            // The condition's field is only the path at the start of the text, which may go on as `."a"` or `.[0].a`.
            is_field_known = match &condition.field {
                Field::Inside(_, fields) => {
                    matches!(fields.steps.last(), Some(Step::Field(name)) if names.contains(name))
                }
                Field::Whole(_) | Field::Header(_) => false,
            };
        }

        Self {
            was_tried: AtomicBool::new(false),
            has_seen_field: AtomicBool::new(!is_field_known),
            path: condition.name.parse().ok(),
            names: FieldNames::new(names),
            has_negated_match: AtomicBool::new(false),
        }
    }

    pub fn note_negated_match(&self) {
        if !self.has_seen_field.load(Relaxed) {
            self.has_negated_match.store(true, Relaxed);
        }
    }

    fn has_seen_all(&self) -> bool {
        self.has_seen_field.load(Relaxed) && self.names.first_unseen().is_none()
    }
}

impl Filter {
    #[inline]
    pub(super) fn note_field_presence(&self, record: &Received<'_>) {
        let sightings = &self.sightings;
        if sightings.has_seen_all() {
            return;
        }

        // A tombstone does not show whether its topic's values have the field.
        let is_in_value = matches!(self.condition.field, Field::Inside(Part::Value, _)) || !sightings.names.is_empty();
        if is_in_value && record.value.is_none() {
            return;
        }

        sightings.was_tried.store(true, Relaxed);
        sightings.names.look_in(record.value.unwrap_or_default());

        if !sightings.has_seen_field.load(Relaxed)
            && (self.condition.field.is_in(record) || self.has_null_field(record))
        {
            sightings.has_seen_field.store(true, Relaxed);
        }
    }

    /// A path gives null also for a missing field, so this looks at the JSON itself.
    fn has_null_field(&self, record: &Received<'_>) -> bool {
        let Field::Inside(part, _) = self.condition.field else {
            return false;
        };
        let bytes = bytes_of(record, part).unwrap_or_default();
        if memmem::find(bytes, b"null").is_none() {
            return false;
        }

        let Some(path) = &self.sightings.path else {
            return false;
        };
        if let Some(Step::Field(name)) = path.steps.last()
            && !may_be_in(name, bytes)
        {
            return false;
        }
        serde_json::from_slice(bytes).is_ok_and(|json| path.is_in(&json))
    }

    /// The harm of writing or committing by a filter with a field that was in none of the records so far.
    pub fn unmatched_field<'a>(filters: impl IntoIterator<Item = &'a Self>) -> Option<Harm> {
        let is_unmatched = |filter: &&Self| filter.sightings.was_tried.load(Relaxed) && !filter.has_matched_field();
        let filter = filters.into_iter().find(is_unmatched)?;

        Some(Harm::new(
            HarmId::UNMATCHED_GUARD,
            format!(
                "the filter '{}' may be mistyped: no record has {}",
                filter.text,
                filter.unseen_field()
            ),
            "correct the name",
        ))
    }

    /// Whether [`Self::unmatched_field`] can find no harm in this filter any more, whatever records follow.
    pub fn has_matched_field(&self) -> bool {
        let names_no_field = matches!(self.condition.field, Field::Whole(_)) && self.sightings.names.is_empty();

        names_no_field || self.sightings.has_seen_all()
    }

    /// Whether a condition with `!=` or `!~` has accepted a record before any had its field.
    pub fn has_accepted_blindly(&self) -> bool {
        self.sightings.has_negated_match.load(Relaxed)
    }

    /// A note for each filter with a field that was in none of the records so far.
    pub fn unseen_fields(filters: &[Self]) -> impl Iterator<Item = String> {
        let is_unseen = |filter: &&Self| filter.sightings.was_tried.load(Relaxed) && !filter.sightings.has_seen_all();
        let note = |filter: &Self| format!("filter '{}': no record had {}", filter.text, filter.unseen_field());

        filters.iter().filter(is_unseen).map(note)
    }

    fn unseen_field(&self) -> String {
        if self.sightings.has_seen_field.load(Relaxed)
            && let Some(name) = self.sightings.names.first_unseen()
        {
            return format!("JSON with the field {name}");
        }

        match &self.condition.field {
            Field::Whole(Part::Key) => "a key".to_owned(),
            Field::Whole(Part::Value) => "a value".to_owned(),
            Field::Inside(..) => format!("JSON with the field {}", self.condition.name),
            Field::Header(name) => format!("the header {name}"),
        }
    }
}
