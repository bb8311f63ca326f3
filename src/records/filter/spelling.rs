//! Chooses which JSON form, or *spelling*, of an Avro record a filter is tested against. The same record can be:
//!
//! - *logical*, with readable decimals and dates, and unions without wrappers: `{"city":"Oslo","day":"2024-01-01"}`
//! - *standard*, which is Avro's own JSON encoding: `{"city":{"string":"Oslo"},"day":19723}`
//!
//! A filter sees the logical spelling, unless it is evidently written for the standard one.

use kt_formats::check::Truth;
use memchr::memmem;

use super::{Field, Filter, Test, bytes_of};
use crate::Received;

impl Filter {
    /// Whether the filter is written for the standard spelling. Examples are `value.city.string=Oslo`, which names the
    /// branch of a union, and `value.at>1700000000000`, which cannot be compared with a date.
    pub(crate) fn prefers_standard(&self, logical: &Received<'_>, standard: &Received<'_>) -> bool {
        let condition = &self.condition;
        let (Field::Whole(part) | Field::Inside(part, _)) = condition.field else {
            // A header is not Avro, so it has only one spelling.
            return false;
        };
        let logical_json = bytes_of(logical, part).unwrap_or_default();
        let standard_json = bytes_of(standard, part).unwrap_or_default();
        if logical_json == standard_json {
            return false;
        }

        // jq code can name fields anywhere in its text. Any other filter names them before its operator.
        let path = if self.has_code() { &self.text } else { &condition.name };
        // A union's branch is a key that only the standard spelling has.
        let names_union_branch =
            field_names(path).any(|name| has_key(standard_json, name) && !has_key(logical_json, name));

        // A filter that does not fit the logical spelling gets the standard one, if it can be evaluated there.
        let can_evaluate = |record: &Received<'_>| !matches!(condition.evaluate(record), Truth::Unknown(_));
        if names_union_branch || !can_evaluate(logical) {
            return can_evaluate(standard);
        }

        // The filter fits the logical spelling. But a search should find what either spelling contains, so it gets the
        // standard one if its operand is found there. A negation is ignored, so that `!=` chooses as `=` does.
        let is_found = |record: &Received<'_>| condition.evaluate(record) == Truth::known(!condition.is_negated);
        match (&condition.field, &condition.test) {
            (Field::Whole(_), Test::Matches(_)) => is_found(standard),
            // Within a field, only a number counts, as in `value.day=19723`. Otherwise the filter could match a
            // decimal's bytes or a union's wrapper.
            (Field::Inside(_, fields), Test::Matches(_) | Test::Equals { .. }) => {
                is_found(standard) && fields.values(standard_json).any(|field| field.is_number())
            }
            _ => false,
        }
    }
}

/// Returns the field names in a path or in jq code: the words after a dot or a bracket.
fn field_names(path: &str) -> impl Iterator<Item = &str> {
    let steps = path.split(['.', '[']).skip(1).map(|step| step.trim_start_matches('"'));
    let names = steps.filter_map(|step| step.split(|c: char| !c.is_alphanumeric() && c != '_').next());

    names.filter(|name| !name.is_empty())
}

/// Whether the JSON has a key `name`. The key of a union's branch may have a namespace before the name.
fn has_key(json: &[u8], name: &str) -> bool {
    memmem::find_iter(json, name)
        .any(|at| matches!(json[..at], [.., b'"' | b'.']) && json[at + name.len()..].starts_with(b"\":"))
}
