//! Whether everything that matches one schema also matches another one, by the registry's rules.
//!
//! They are stricter than logic in some places and more lenient in others: `if` and `format` do not count, for example.

mod array;
mod combined;
mod fault;
mod object;

use std::collections::{HashMap, HashSet};

use fancy_regex::Regex;

use self::fault::Change;
use super::model::{Limits, NumberRules, Rules, Subschema, SubschemaId, Subschemas};
use crate::Direction;
use crate::value::{Numbers, Value};

/// After this many steps, a pair of schemas with a reference is not compared a second time.
const MAX_STEPS_WITH_REPEATS: usize = 100_000;
/// Schemas that take more steps are refused.
const MAX_STEPS: usize = 1_000_000;
const MAX_DEPTH: usize = 1000;

/// Compares a writer's schema with a reader's.
pub struct Comparison<'a> {
    reader: &'a Subschemas,
    writer: &'a Subschemas,
    direction: Direction,
    /// The keywords and names that lead to the current place.
    path: Vec<String>,
    faults: Vec<String>,
    /// Whether the reader's and the writer's schema are swapped.
    is_swapped: bool,
    /// Pairs of schemas with a reference that were compared, and whether they are still being compared.
    references: HashMap<(bool, SubschemaId, SubschemaId), bool>,
    /// Schemas under `not` that were compared. Without this, each level of nesting would double the work.
    forbidden: HashMap<(bool, SubschemaId, SubschemaId), bool>,
    patterns: HashMap<String, Option<Regex>>,
    depth: usize,
    steps: usize,
}

impl<'a> Comparison<'a> {
    pub fn new(reader: &'a Subschemas, writer: &'a Subschemas, direction: Direction) -> Self {
        Self {
            reader,
            writer,
            direction,
            path: Vec::new(),
            faults: Vec::new(),
            is_swapped: false,
            references: HashMap::new(),
            forbidden: HashMap::new(),
            patterns: HashMap::new(),
            depth: 0,
            steps: 0,
        }
    }

    pub fn faults(mut self) -> Vec<String> {
        self.compare(0, 0);
        if self.is_exhausted() {
            return vec!["The schemas are too large to be compared".to_owned()];
        }
        self.faults
    }

    fn is_exhausted(&self) -> bool {
        self.steps > MAX_STEPS
    }

    /// Adds the faults of a pair of schemas. References are followed, but not back into a pair that is still being
    /// compared.
    fn compare(&mut self, old: SubschemaId, new: SubschemaId) {
        self.steps += 1;
        if self.is_exhausted() || self.depth > MAX_DEPTH {
            return;
        }
        let is_reference =
            |subschemas: &Subschemas, id: SubschemaId| matches!(subschemas[id].rules, Rules::Reference(_));
        let key = (self.is_swapped, old, new);
        let has_reference = is_reference(self.writer, old) || is_reference(self.reader, new);
        if has_reference {
            match self.references.insert(key, true) {
                Some(true) => return,
                Some(false) if self.steps > MAX_STEPS_WITH_REPEATS => {
                    self.references.insert(key, false);
                    return;
                }
                _ => {}
            }
        }
        self.depth += 1;
        self.compare_rules(target(self.writer, old), target(self.reader, new));
        self.depth -= 1;
        if has_reference {
            self.references.insert(key, false);
        }
    }

    fn compare_rules(&mut self, old: SubschemaId, new: SubschemaId) {
        let (writer, reader) = (self.writer, self.reader);
        match (&writer[old].rules, &reader[new].rules) {
            (Rules::Combined(how, parts), Rules::Combined(new_how, new_parts)) => {
                self.combined((*how, parts), (*new_how, new_parts));
            }
            (_, Rules::Combined(how, parts)) if self.can_become_combined((*how, parts), old) => {}
            (Rules::Combined(how, parts), _) if self.can_become_plain((*how, parts), new) => {}
            (Rules::Nothing, _) | (_, Rules::Anything | Rules::Reference(_)) => {}
            (Rules::Boolean, Rules::Boolean) | (Rules::Null, Rules::Null) => {}
            (Rules::Conditional, Rules::Conditional) => {}
            (Rules::String(limits, pattern), Rules::String(new_limits, new_pattern)) => {
                self.limits(limits, new_limits);
                match (pattern, new_pattern) {
                    (None, Some(_)) => self.fault("pattern", "PATTERN_ADDED", Change::Added),
                    (Some(old), Some(new)) if old != new => self.fault("pattern", "PATTERN_CHANGED", Change::Value),
                    _ => {}
                }
            }
            (Rules::Number(limits, old), Rules::Number(new_limits, new)) => {
                self.limits(limits, new_limits);
                self.numbers(old, new);
            }
            (Rules::Object(limits, old), Rules::Object(new_limits, new)) => {
                self.limits(limits, new_limits);
                self.objects(old, new);
            }
            (Rules::Array(limits, old), Rules::Array(new_limits, new)) => {
                self.limits(limits, new_limits);
                self.arrays(old, new);
            }
            (Rules::Enum(old), Rules::Enum(new)) => {
                self.steps += old.len() + new.len();
                let texts = |values: &[Value]| values.iter().map(|value| value.text(Numbers::Decimals)).collect();
                let (old, new): (HashSet<_>, HashSet<_>) = (texts(old), texts(new));
                match (new.is_superset(&old), old.is_superset(&new)) {
                    (true, _) => {}
                    (false, true) => self.fault("enum", "ENUM_ARRAY_NARROWED", Change::Fewer),
                    (false, false) => self.fault("enum", "ENUM_ARRAY_CHANGED", Change::Type),
                }
            }
            (Rules::Const(old), Rules::Const(new)) => {
                if old != new {
                    self.fault("const", "ENUM_ARRAY_CHANGED", Change::Type);
                }
            }
            (Rules::Not(old), Rules::Not(new)) => {
                if self.forbids_more(*old, *new) {
                    self.fault("not", "NOT_TYPE_EXTENDED", Change::More);
                }
            }
            _ => self.fault("", "TYPE_CHANGED", Change::Type),
        }
    }

    /// Whether a schema can replace another one. Its faults are not kept.
    fn fits(&mut self, old: SubschemaId, new: SubschemaId) -> bool {
        let before = self.faults.len();
        self.compare(old, new);
        let fits = self.faults.len() == before;
        self.faults.truncate(before);
        fits
    }

    /// Like [`Comparison::fits`], but the faults are kept, at a step from here.
    fn fits_at(&mut self, step: &str, old: SubschemaId, new: SubschemaId) -> bool {
        let before = self.faults.len();
        self.compare_at(step, old, new);
        self.faults.len() == before
    }

    /// Whether a schema under `not` has become wider: the new one could replace the old one, but not vice versa.
    fn forbids_more(&mut self, old: SubschemaId, new: SubschemaId) -> bool {
        let key = (self.is_swapped, old, new);
        if let Some(&known) = self.forbidden.get(&key) {
            return known;
        }
        let fits = self.fits(old, new);
        self.swap();
        let fits_back = self.fits(new, old);
        self.swap();
        self.forbidden.insert(key, fits && !fits_back);
        fits && !fits_back
    }

    /// Swaps the reader's and the writer's schema.
    fn swap(&mut self) {
        std::mem::swap(&mut self.reader, &mut self.writer);
        self.is_swapped = !self.is_swapped;
    }

    fn compare_at(&mut self, step: &str, old: SubschemaId, new: SubschemaId) {
        self.path.push(step.to_owned());
        self.compare(old, new);
        self.path.pop();
    }

    /// Compares schemas that may be missing. A new one is a fault.
    fn compare_optional(&mut self, step: &str, old: Option<SubschemaId>, new: Option<SubschemaId>) {
        match (old, new) {
            (Some(old), Some(new)) => self.compare_at(step, old, new),
            (None, Some(_)) => self.fault(step, "SCHEMA_ADDED", Change::Added),
            (_, None) => {}
        }
    }

    fn limits(&mut self, old: &Limits, new: &Limits) {
        for &(keyword, limit) in new {
            let is_upper = keyword.to_lowercase().contains("max");
            let change = match old.iter().find(|(known, _)| *known == keyword) {
                None => Change::Added,
                Some((_, old)) if is_upper && limit < *old => Change::Less,
                Some((_, old)) if !is_upper && limit > *old => Change::Greater,
                Some(_) => continue,
            };
            let suffix = match change {
                Change::Less => "DECREASED",
                Change::Greater => "INCREASED",
                _ => "ADDED",
            };
            self.fault(keyword, &format!("{}_{suffix}", screaming_snake_case(keyword)), change);
        }
    }

    fn numbers(&mut self, old: &NumberRules, new: &NumberRules) {
        if new.integer && !old.integer {
            self.fault("", "TYPE_NARROWED", Change::Type);
        }
        match (old.multiple_of, new.multiple_of) {
            (None, Some(_)) => self.fault("multipleOf", "MULTIPLE_OF_ADDED", Change::Added),
            (Some(old), Some(new)) if old % new != 0.0 => {
                if new % old == 0.0 {
                    self.fault("multipleOf", "MULTIPLE_OF_EXPANDED", Change::Greater);
                } else {
                    self.fault("multipleOf", "MULTIPLE_OF_CHANGED", Change::Value);
                }
            }
            _ => {}
        }
    }
}

/// What a reference leads to, maybe through others. One that leads only to itself allows anything.
fn target(subschemas: &Subschemas, id: SubschemaId) -> SubschemaId {
    let mut target = id;
    for _ in 0..MAX_DEPTH {
        match subschemas.get(target) {
            Some(Subschema {
                rules: Rules::Reference(next),
                ..
            }) => target = *next,
            _ => return target,
        }
    }
    target
}

/// `maxLength` as it is in the names of faults: `MAX_LENGTH`.
fn screaming_snake_case(keyword: &str) -> String {
    let words = keyword.chars().map(|letter| match letter.is_uppercase() {
        true => format!("_{letter}"),
        false => letter.to_uppercase().to_string(),
    });
    words.collect()
}
