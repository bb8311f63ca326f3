//! The record that comes nearest to passing the filters.

use kt_formats::check::Truth;
use kt_records::{Filter, Received, Record};

use super::tree::MISSING;
use super::{Compared, Evidence, document};
use crate::{excerpt, place_of};

/// After so many records, only one that passes more filters is looked at closely.
const MAX_CLOSE_LOOKS: u32 = 20_000;

#[derive(Debug, Default)]
pub struct Nearest {
    passed: usize,
    likeness: f64,
    close_looks: u32,
    pub evidence: Option<Evidence>,
}

impl Nearest {
    pub fn consider(&mut self, filters: &[Filter], raw: &Record<'_>, r: &Received<'_>) {
        let passes = |filter: &Filter| filter.evaluate(r) == Truth::Yes;
        let passed = filters.iter().filter(|filter| passes(filter)).count();
        if passed < self.passed || passed == self.passed && self.close_looks >= MAX_CLOSE_LOOKS {
            return;
        }
        self.close_looks += 1;
        let likeness = filters
            .iter()
            .filter(|filter| !passes(filter))
            .map(|filter| likeness(filter, r))
            .sum();
        if self.evidence.is_some() && passed == self.passed && likeness <= self.likeness {
            return;
        }
        let compared = |filter: &Filter| {
            let found = filter.found(r);
            let (field, condition) = filter.field_and_condition();
            Compared {
                field: excerpt(field, 200),
                expected: excerpt(condition.trim_start_matches(['=', ' ']), 200),
                found: if found.is_empty() {
                    MISSING.to_owned()
                } else {
                    excerpt(&found.join(", "), 200)
                },
                is_met: passes(filter),
            }
        };
        (self.passed, self.likeness) = (passed, likeness);
        self.evidence = Some(Evidence {
            title: format!("nearest is {}", place_of(r)),
            record: document::shown(&document::of(raw, r)),
            fields: filters.iter().map(compared).collect(),
        });
    }
}

/// 0 without the field, and else from 1 to 2.
fn likeness(filter: &Filter, r: &Received<'_>) -> f64 {
    let wanted = filter.wanted().unwrap_or_default();
    let of = |found: &String| match (found.parse::<f64>(), wanted.parse::<f64>()) {
        (Ok(found), Ok(wanted)) => 1.0 + 1.0 / (1.0 + (found - wanted).abs()),
        _ => {
            1.0 + strsim::normalized_levenshtein(
                &format!("{found:.64}").to_lowercase(),
                &format!("{wanted:.64}").to_lowercase(),
            )
        }
    };
    filter.found(r).iter().map(of).fold(0.0, f64::max)
}
