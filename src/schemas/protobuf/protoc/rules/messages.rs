//! The rules for messages and their extensions.

use std::collections::HashMap;

use super::declarations;
use super::fields::Role;
use super::options::Target;
use super::ranges::Ranges;
use super::style::{self, Case};
use super::{Checked, Checker, Fault, Strictness, Symbol, refuse};
use crate::protobuf::features::{Exports, Features};
use crate::protobuf::pool::{Scalar, camel_case, joined};
use crate::protobuf::tree::{Extend, Field, LAST_NUMBER, Message, Range, Value, Visibility, is_set, option};

impl Checker<'_> {
    pub(super) fn message(&mut self, scope: &str, message: &Message, features: Features) -> Checked {
        let name = joined(scope, &message.name);
        self.options(&name, scope, Target::Message, &message.options)?;
        let features = features.with(&message.options);
        style::check(features, &name, Case::Title)?;
        let is_spelled_out = option(&message.options, "map_entry").is_some() && self.strictness == Strictness::All;
        refuse(
            is_spelled_out,
            &name,
            "map_entry cannot be set: declare the field as map<KEY, VALUE>",
        )?;
        self.numbers(&name, message)?;
        for extensions in &message.extensions {
            refuse(self.file.is_proto3(), &name, "proto3 has no extension ranges")?;
            self.options(&name, scope, Target::ExtensionRange, &extensions.options)?;
            declarations::check(&name, extensions, last_number(message))?;
        }
        for field in &message.fields {
            self.field(&name, field, Role::Plain, features)?;
        }
        for oneof in &message.oneofs {
            let full_name = joined(&name, &oneof.name);
            refuse(oneof.is_empty(), &full_name, "a oneof needs a field")?;
            self.options(&full_name, &name, Target::Oneof, &oneof.options)?;
            let features = features.with(&oneof.options);
            style::check(features, &full_name, Case::LowerSnake)?;
            for field in &oneof.fields {
                self.field(&name, field, Role::InOneof, features)?;
            }
        }
        json_names(&name, message, features)?;
        if features.exports == Exports::Strict {
            strict_exports(&name, message, scope == self.file.package())?;
        }
        for nested in &message.messages {
            self.message(&name, nested, features)?;
        }
        for one in &message.enums {
            self.enumeration(&name, one, features)?;
        }
        message
            .extends
            .iter()
            .try_for_each(|extend| self.extend(&name, extend, features))
    }

    fn numbers(&self, name: &str, message: &Message) -> Checked {
        let max = last_number(message);
        if max != LAST_NUMBER {
            refuse(self.file.is_proto3(), name, "proto3 has no message sets")?;
            refuse(
                message.all_fields().next().is_some(),
                name,
                "a message set has only extensions",
            )?;
        }
        let reserved = Ranges::new(name, message.reserved.iter().flatten(), 1..=i32::MAX - 1, max)?;
        let open = Ranges::new(name, extension_ranges(message), 1..=max, max)?;
        if let Some(number) = reserved.shared_with(&open) {
            return Err(Fault::new(
                name,
                format!("the number {number} is both reserved and open to extensions"),
            ));
        }
        let mut numbers = HashMap::new();
        for field in message.all_fields() {
            let (full_name, number) = (joined(name, &field.name), field.number);
            check_number(&full_name, number, LAST_NUMBER)?;
            reserved.check_free(&full_name, &field.name, number)?;
            refuse(
                open.has(number),
                &full_name,
                &format!("the number {number} is in a range for extensions"),
            )?;
            if let Some(other) = numbers.insert(number, &field.name) {
                return Err(Fault::new(
                    &full_name,
                    format!("the number {number} is already used by {other}"),
                ));
            }
        }
        Ok(())
    }

    pub(super) fn extend(&mut self, scope: &str, extend: &Extend, features: Features) -> Checked {
        for field in &extend.fields {
            let (name, number) = (joined(scope, &field.name), field.number);
            let extended = self.find(&name, scope, &extend.name, false)?;
            let Symbol::Message(message) = extended.symbol else {
                return Err(Fault::new(
                    &name,
                    format!("{} is not a message that can be extended", extend.name),
                ));
            };
            let is_for_options = extended.name.starts_with("google.protobuf.") && extended.name.ends_with("Options");
            refuse(
                self.file.is_proto3() && !is_for_options,
                &name,
                "in proto3, only options can be extended",
            )?;
            let max = last_number(message);
            check_number(&name, number, max)?;
            let Some(range) = message
                .extensions
                .iter()
                .find(|range| declarations::has_number(range, number, max))
            else {
                let why = format!("{} has no range for extensions with the number {number}", extended.name);
                return Err(Fault::new(&name, why));
            };
            let mut kind = field.kind.to_string();
            if Scalar::from_name(&kind).is_none() {
                kind = self.find(&name, scope, &kind, true)?.name.clone();
            }
            declarations::check_extension(&name, field, &kind, range)?;
            if let Some(other) = self.extensions.insert((&extended.name, number), name.clone()) {
                return Err(Fault::new(
                    &name,
                    format!("the number {number} is already used by {other}"),
                ));
            }
            self.field(
                scope,
                field,
                if max == LAST_NUMBER {
                    Role::Extension
                } else {
                    Role::InMessageSet
                },
                features,
            )?;
        }
        Ok(())
    }
}

fn extension_ranges(message: &Message) -> impl Iterator<Item = &Range> {
    message.extensions.iter().flat_map(|extensions| &extensions.ranges)
}

/// What `max` stands for.
fn last_number(message: &Message) -> i32 {
    if is_set(&message.options, "message_set_wire_format") {
        i32::MAX - 1
    } else {
        LAST_NUMBER
    }
}

fn check_number(name: &str, number: i32, max: i32) -> Checked {
    refuse(
        !(1..=max).contains(&number),
        name,
        &format!("the number {number} is not within 1 to {max}"),
    )?;
    refuse(
        (19_000..20_000).contains(&number),
        name,
        "the numbers 19000 to 19999 are reserved for Protobuf itself",
    )
}

/// Both the default names in JSON and the actual ones must differ. proto2 minds only two that are given.
fn json_names(name: &str, message: &Message, features: Features) -> Checked {
    if is_set(&message.options, "deprecated_legacy_json_field_conflicts") {
        return Ok(());
    }
    let given = |field: &Field| match option(&field.options, "json_name") {
        Some(Value::Text(given)) if *given != camel_case(&field.name) => Some(given.clone()),
        _ => None,
    };
    for counts_given in [false, true] {
        let mut seen = HashMap::new();
        for field in message.all_fields() {
            let given = given(field).filter(|_| counts_given);
            let is_given = given.is_some();
            let json_name = given.unwrap_or_else(|| camel_case(&field.name));
            let full_name = joined(name, &field.name);
            let is_bracketed = json_name.starts_with('[') && json_name.ends_with(']');
            refuse(
                is_bracketed,
                &full_name,
                "in JSON, names in brackets are those of extensions",
            )?;
            let (other, other_is_given) = *seen.entry(json_name.clone()).or_insert((&field.name, is_given));
            let is_clash = *other != field.name && (features.needs_json || is_given && other_is_given);
            refuse(
                is_clash,
                &full_name,
                &format!("{other} has the JSON name {json_name} too"),
            )?;
        }
    }
    Ok(())
}

/// No nested type is exported, but for an enum whose message is there only to hold it.
fn strict_exports(name: &str, message: &Message, is_top_level: bool) -> Checked {
    let is_holder = is_top_level
        && message.visibility != Some(Visibility::Export)
        && matches!(
            message.reserved.concat()[..],
            [Range::Span(1, None | Some(LAST_NUMBER))]
        );
    let enums = message.enums.iter().filter(|_| !is_holder).map(|one| one.visibility);
    let mut nested = message.messages.iter().map(|nested| nested.visibility).chain(enums);
    let is_exported = nested.any(|visibility| visibility == Some(Visibility::Export));
    refuse(
        is_exported,
        name,
        "with default_symbol_visibility = STRICT, nested types cannot be exported",
    )
}
