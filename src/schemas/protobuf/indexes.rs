//! Which message of a schema a record is.
//!
//! A record names it by its place in the file, then in the message there, and so on. Java's serializer counts the
//! messages of the schema's text. Python's counts those of the descriptor, where each map and each group is a message
//! too. So the two disagree about a nested message that is declared after a map.

use std::sync::Arc;

use super::Schema;
use super::data::{self, Style};
use super::pool::{Kind, Pool, joined};
use super::tree::{Extend, File, Message};
use crate::InvalidData;

/// How many messages a record is tried with.
const MAX_CANDIDATES: usize = 64;

impl Schema {
    /// Like [`Schema::to_json`], with the indexes that a serializer put before the record. Where serializers count in
    /// different ways, the record decides: its message is one that has all of its fields.
    ///
    /// # Errors
    /// The record fits none of the messages that the indexes can mean. Or it fits several, and none of them is the one
    /// that the schema's text has at that place.
    pub fn indexed_to_json(&self, indexes: &[usize], record: &[u8], style: Style) -> Result<String, InvalidData> {
        self.show(self.choose(indexes, record)?, record, style)
    }

    /// The full name of the message that [`Schema::indexed_to_json`] takes a record for.
    ///
    /// # Errors
    /// See there.
    pub fn indexed_name(&self, indexes: &[usize], record: &[u8]) -> Result<&str, InvalidData> {
        Ok(&self.pool.messages[self.choose(indexes, record)?].name)
    }

    pub(super) fn outermost(&self, indexes: &[usize]) -> Option<usize> {
        let [index] = indexes else { return None };
        *self.outermost.get(*index)?
    }

    fn choose(&self, indexes: &[usize], record: &[u8]) -> Result<usize, InvalidData> {
        if let Some(place) = self.outermost(indexes) {
            return Ok(place);
        }
        let candidates = candidates(&self.file, &self.pool, indexes);
        if candidates.len() < 2 {
            return candidates.first().copied().ok_or_else(|| no_message(indexes));
        }
        let read = |&message: &usize| {
            let shown = data::to_json(&self.pool, message, record, Style::CONSOLE).ok()?;
            shown.unknown.is_empty().then_some((message, shown.json))
        };
        let mut fitting: Vec<_> = candidates.iter().filter_map(read).collect();
        fitting.dedup_by(|(_, one), (_, other)| one == other);
        let fitting: Vec<_> = fitting.into_iter().map(|(message, _)| message).collect();
        let name = |message: &usize| self.pool.messages[*message].name.as_str();
        let doubt = |messages: &[usize]| {
            let names = messages.iter().map(name).collect::<Vec<_>>().join(" or ");
            format!("the message indexes {indexes:?} can mean {names}, because only some serializers count maps")
        };
        let in_text = in_text(&self.file, indexes).and_then(|name| index_of(&self.pool, &name));
        match (fitting.as_slice(), in_text) {
            (&[message], _) | (&[], Some(message)) => Ok(message),
            ([], None) => Err(InvalidData(doubt(&candidates) + ", and the record fits none")),
            ([first, ..], Some(message)) if *first == message => {
                let (doubt, name) = (doubt(&fitting), name(first));
                self.warnings.add(format!(
                    "{doubt}; records that fit each are shown as {name}, as Java counts"
                ));
                Ok(message)
            }
            _ => Err(InvalidData(doubt(&fitting) + ", and the record fits each")),
        }
    }
}

/// Groups in extensions shift the messages of a file, so then the record has to decide.
pub fn outermost(file: &File, pool: &Pool) -> Arc<[Option<usize>]> {
    let certain = file.messages.iter().filter(|_| file.extends.is_empty());
    certain
        .map(|message| index_of(pool, &joined(file.package(), &message.name)))
        .collect()
}

pub fn no_message(indexes: &[usize]) -> InvalidData {
    InvalidData(format!("the schema has no message {indexes:?}"))
}

/// The messages that indexes can mean, as indexes in the pool. The one that the text has there comes first.
pub fn candidates(file: &File, pool: &Pool, indexes: &[usize]) -> Vec<usize> {
    let mut found = Vec::new();
    let names = in_text(file, indexes).into_iter().chain(in_descriptor(file, indexes));
    for index in names.filter_map(|name| index_of(pool, &name)) {
        if !found.contains(&index) {
            found.push(index);
        }
    }
    found
}

fn index_of(pool: &Pool, name: &str) -> Option<usize> {
    match pool.find("", name)? {
        Kind::Message(index) => Some(index),
        _ => None,
    }
}

fn in_text(file: &File, indexes: &[usize]) -> Option<String> {
    let (mut name, mut messages) = (file.package().to_owned(), &file.messages);
    for index in indexes {
        let message = messages.get(*index)?;
        (name, messages) = (joined(&name, &message.name), &message.messages);
    }
    Some(name)
}

fn in_descriptor(file: &File, indexes: &[usize]) -> Vec<String> {
    // The two ways to count mostly agree.
    let Some((first, rest)) = indexes
        .split_first()
        .filter(|_| indexes.len() > 1 || !file.extends.is_empty())
    else {
        return Vec::new();
    };
    let mut found: Vec<_> = shifted(&file.messages, *first, groups_in(&file.extends))
        .map(|message| (joined(file.package(), &message.name), message))
        .collect();
    for index in rest {
        let inside = found.into_iter().flat_map(|(scope, message)| {
            let nested = nested(message, *index).into_iter();
            nested.map(move |message| (joined(&scope, &message.name), message))
        });
        found = inside.take(MAX_CANDIDATES).collect();
    }
    found.into_iter().map(|(name, _)| name).collect()
}

/// The messages that can have this place in the descriptor of the one around them.
fn nested(around: &Message, index: usize) -> Vec<&Message> {
    if !around.order.is_empty() {
        let name = around.order.get(index);
        return around
            .messages
            .iter()
            .filter(|message| Some(&message.name) == name)
            .collect();
    }
    let maps = around.fields.iter().filter(|field| field.is_map()).count();
    let in_oneofs: usize = around.oneofs.iter().map(|oneof| oneof.groups.len()).sum();
    let unseen = maps + around.groups.len() + in_oneofs + groups_in(&around.extends);
    shifted(&around.messages, index, unseen).collect()
}

fn groups_in(extends: &[Extend]) -> usize {
    extends.iter().map(|extend| extend.groups.len()).sum()
}

/// The messages that can have this place if up to `unseen` others come before them.
fn shifted(messages: &[Message], index: usize, unseen: usize) -> impl Iterator<Item = &Message> {
    messages
        .iter()
        .take(index.saturating_add(1))
        .skip(index.saturating_sub(unseen))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protobuf::Sources;

    fn event(body: &str) -> String {
        format!("syntax = \"proto3\"; message Event {{ {body} }}")
    }

    fn show(schema: &Schema, index: usize, record: &[u8]) -> Result<String, String> {
        schema
            .indexed_to_json(&[0, index], record, Style::CONSOLE)
            .map_err(|e| e.0)
    }

    const ALIKE: &str = "message Paid { int32 paid = 1; } message Refunded { int32 refunded = 1; }";

    #[test]
    fn the_record_tells_how_its_serializer_counts() {
        let text =
            event("map<string, string> tags = 1; message Paid { int32 paid = 1; } message Note { string note = 1; }");
        let schema = Schema::parse(&text, &[]).unwrap();
        assert_eq!(show(&schema, 1, &[8, 5]).unwrap(), r#"{"paid":5}"#);
        assert_eq!(show(&schema, 1, &[10, 1, b'x']).unwrap(), r#"{"note":"x"}"#);
        assert_eq!(show(&schema, 2, &[10, 1, b'x']).unwrap(), r#"{"note":"x"}"#);
        assert_eq!(schema.take_warning(), None);
    }

    #[test]
    fn a_doubt_is_never_silent() {
        let schema = Schema::parse(
            &event(&format!("map<int32, int32> a = 1; map<int32, int32> b = 2; {ALIKE}")),
            &[],
        )
        .unwrap();
        assert_eq!(show(&schema, 1, &[8, 5]).unwrap(), r#"{"refunded":5}"#);
        assert!(schema.take_warning().unwrap().contains("Event.Refunded or Event.Paid"));
        assert!(
            show(&schema, 2, &[8, 5])
                .unwrap_err()
                .contains("Event.Paid or Event.Refunded")
        );
    }

    #[test]
    fn a_file_tells_where_its_maps_are() {
        let text = event(&format!("{ALIKE} map<int32, int32> a = 1;"));
        let schema = Sources::load("a".as_ref(), &[], &[], &|_| Ok(text.clone()))
            .unwrap()
            .schema()
            .unwrap();
        assert_eq!(show(&schema, 1, &[8, 5]).unwrap(), r#"{"refunded":5}"#);
        assert_eq!(schema.take_warning(), None);
    }

    #[test]
    fn a_descriptor_keeps_its_count_in_the_stored_text() {
        // What `protoc` makes of `map<string, string> tags = 1;` before and after ALIKE.
        let before = "CgdlLnByb3RvIogBCgVFdmVudBIeCgR0YWdzGAEgAygLMhAuRXZlbnQuVGFnc0VudHJ5GisKCVRhZ3NFbnRyeRILCgNrZXkYASAB\
                      KAkSDQoFdmFsdWUYAiABKAk6AjgBGhQKBFBhaWQSDAoEcGFpZBgBIAEoBRocCghSZWZ1bmRlZBIQCghyZWZ1bmRlZBgBIAEoBWIG\
                      cHJvdG8z";
        let after = "CgdlLnByb3RvIogBCgVFdmVudBIeCgR0YWdzGAEgAygLMhAuRXZlbnQuVGFnc0VudHJ5GhQKBFBhaWQSDAoEcGFpZBgBIAEoBRoc\
                     CghSZWZ1bmRlZBIQCghyZWZ1bmRlZBgBIAEoBRorCglUYWdzRW50cnkSCwoDa2V5GAEgASgJEg0KBXZhbHVlGAIgASgJOgI4AWIG\
                     cHJvdG8z";
        let text = |descriptor| Schema::parse(descriptor, &[]).unwrap().text();
        let stored = Schema::parse(&text(before), &[]).unwrap();
        assert_eq!(show(&stored, 1, &[8, 5]).unwrap(), r#"{"paid":5}"#);
        assert_eq!(show(&stored, 2, &[8, 5]).unwrap(), r#"{"refunded":5}"#);
        assert_eq!(stored.take_warning(), None);
        let record = stored.from_json(&[0], r#"{"tags":{"a":"b"}}"#).unwrap();
        assert_eq!(record, [10, 6, 10, 1, b'a', 18, 1, b'b']);
        assert!(text(after).contains("map<string, string> tags"));
    }
}
