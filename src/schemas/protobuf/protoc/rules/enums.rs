//! The rules for enums.

use std::collections::HashMap;

use super::options::Target;
use super::ranges::Ranges;
use super::style::{self, Case};
use super::{Checked, Checker, Fault, refuse};
use crate::protobuf::features::Features;
use crate::protobuf::pool::joined;
use crate::protobuf::tree::{Enum, is_set, option};

impl Checker<'_> {
    pub(super) fn enumeration(&self, scope: &str, one: &Enum, features: Features) -> Checked {
        let name = joined(scope, &one.name);
        self.options(&name, scope, Target::Enum, &one.options)?;
        let features = features.with(&one.options);
        style::check(features, &name, Case::Title)?;
        let first = one
            .values
            .first()
            .ok_or_else(|| Fault::new(&name, "an enum needs a value"))?;
        refuse(
            !features.is_closed && first.number != 0,
            &name,
            "the first value of an open enum must be 0",
        )?;
        let reserved = Ranges::new(&name, one.reserved.iter().flatten(), i32::MIN..=i32::MAX, i32::MAX)?;
        let allows_aliases = is_set(&one.options, "allow_alias");
        let is_proto2 = !self.file.is_proto3() && self.file.edition.is_none();
        let may_clash = is_proto2 && is_set(&one.options, "deprecated_legacy_json_field_conflicts");
        let (mut numbers, mut short_names) = (HashMap::new(), HashMap::new());
        for value in &one.values {
            let (full_name, number) = (joined(scope, &value.name), value.number);
            self.options(&full_name, scope, Target::EnumValue, &value.options)?;
            style::check(features.with(&value.options), &full_name, Case::UpperSnake)?;
            reserved.check_free(&full_name, &value.name, number)?;
            if let Some(other) = numbers.insert(number, &value.name) {
                let why = format!("{other} has the number {number} too; if that is meant, set allow_alias = true");
                refuse(!allows_aliases, &full_name, &why)?;
            }
            let other = short_names.entry(short_name(&one.name, &value.name)).or_insert(value);
            let why = format!(
                "it differs from {} only in case or in the enum's name before it",
                other.name
            );
            refuse(other.number != number && !may_clash, &full_name, &why)?;
        }
        let is_needless = option(&one.options, "allow_alias").is_some() && numbers.len() == one.values.len();
        refuse(is_needless, &name, "no two values share a number: remove allow_alias")
    }
}

/// What generated code may call a value: `Dark` for `COLOR_DARK` of `Color`.
fn short_name(enumeration: &str, value: &str) -> String {
    let mut letters = enumeration.chars().filter(|c| *c != '_');
    let rest = letters.try_fold(value, |rest, letter| {
        rest.trim_start_matches('_')
            .strip_prefix(|c: char| c.eq_ignore_ascii_case(&letter))
    });
    let rest = rest
        .map(|rest| rest.trim_start_matches('_'))
        .filter(|rest| !rest.is_empty());
    let words = rest
        .unwrap_or(value)
        .split('_')
        .filter_map(|word| word.split_at_checked(1));
    words
        .map(|(first, rest)| first.to_uppercase() + &rest.to_lowercase())
        .collect()
}
