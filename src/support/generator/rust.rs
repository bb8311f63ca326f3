//! Writes messages as calls of the macros in `define.rs`.

use std::collections::{HashMap, HashSet};
use std::fmt::Write as _;

use crate::definition::{Field, Message, Struct, Versions};

/// Fields that keep the name that `kt` has released, and those that make way for them: struct, Kafka's name, `kt`'s name.
const RELEASED_NAMES: [(&str, &str, &str); 3] = [
    (
        "StreamsGroupHeartbeatResponse",
        "AcceptableRecoveryLag",
        "acceptable_recovery_lag_v1",
    ),
    (
        "StreamsGroupHeartbeatResponse",
        "AcceptableRecoveryLagLegacy",
        "acceptable_recovery_lag",
    ),
    ("TxnOffsetCommitRequest", "GenerationIdOrMemberEpoch", "generation_id"),
];

/// The modules written so far.
#[derive(Debug, Default)]
pub struct Modules {
    /// The path of each struct, by its definition. Messages that define a struct alike share it.
    structs: HashMap<String, String>,
    /// The definitions of structs that can be null.
    nullable: HashSet<String>,
}

impl Modules {
    /// Returns the module of a message, which belongs in the module `parent`.
    pub fn add(&mut self, parent: &str, message: &Message) -> String {
        let module = snake_case(&message.name);
        let (mut shared, mut own) = (Vec::new(), String::new());
        for part in &message.structs {
            let definition = definition(part, message);
            match definition.as_ref().and_then(|definition| self.structs.get(definition)) {
                Some(path) => shared.push(format!("    pub use {path};\n")),
                None => own += &text(part),
            }
            if let Some(definition) = definition {
                let path = format!("{parent}::{module}::{}", part.name);
                self.structs.entry(definition).or_insert(path);
            }
        }
        shared.sort_unstable();
        let blank = if shared.is_empty() { "" } else { "\n" };
        format!(
            "pub use {module}::{name};\n\npub mod {module} {{\n    use crate::prelude::*;\n{blank}{}\n    \
             messages! {{ {}-{}, flexible {flexible};\n{own}    }}\n{}}}\n",
            shared.concat(),
            message.min,
            message.max,
            self.nullable(message),
            name = message.name,
            flexible = message
                .flexible_since
                .map_or("never".to_owned(), |since| since.to_string()),
        )
    }

    /// Writes the macro call that lets structs be null, unless another message already has it.
    fn nullable(&mut self, message: &Message) -> String {
        let mut names: Vec<&str> = Vec::new();
        for part in &message.structs {
            let is_nullable = |field: &&Field| field.nullable && field.kind == part.name;
            let mut fields = message.structs.iter().flat_map(|part| &part.fields);
            let definition = definition(part, message).unwrap_or_else(|| message.name.clone() + &part.name);
            if fields.any(|field| is_nullable(&field)) && self.nullable.insert(definition) {
                names.push(&part.name);
            }
        }
        match names.is_empty() {
            true => String::new(),
            false => format!("    nullable!({});\n", names.join(" ")),
        }
    }
}

fn text(part: &Struct) -> String {
    let fields = part
        .fields
        .iter()
        .map(|field| format!("            {};\n", line(field, part)));
    format!("        {} {{\n{}        }}\n", part.name, fields.collect::<String>())
}

/// Returns a text that is the same for equal structs. A struct that depends on the message's version has none.
fn definition(part: &Struct, message: &Message) -> Option<String> {
    let mut out = text(part);
    for field in &part.fields {
        if !field.versions.include(part.min, part.max) {
            return None;
        }
        if let Some(inner) = message.structs.iter().find(|inner| inner.name == field.item()) {
            out += &definition(inner, message)?;
        }
    }
    Some(out)
}

fn line(field: &Field, part: &Struct) -> String {
    let released = RELEASED_NAMES
        .iter()
        .find(|(owner, name, _)| *owner == part.name && *name == field.name);
    let name = released.map_or_else(|| snake_case(&field.name), |(_, _, ours)| (*ours).to_owned());
    // The names of two fields are Rust keywords.
    let underscore = if ["type", "match"].contains(&name.as_str()) {
        "_"
    } else {
        ""
    };
    let mut out = format!("{underscore}{name} with_{name}: {}", kind(field));
    let default = match field.default.as_deref() {
        Some("null") => None,
        None | Some("" | "0" | "false") => field.nullable.then(|| "empty".to_owned()),
        Some("true") => Some("true".to_owned()),
        Some(number) if number.starts_with('-') => Some(format!("({number})")),
        Some(number) => Some(number.to_owned()),
    };
    if let Some(default) = default {
        let _ = write!(out, " = {default}");
    }
    if !field.versions.include(part.min, part.max) {
        let ignorable = if field.ignorable { " ignorable" } else { "" };
        let _ = write!(out, ", {}{ignorable}", versions(field.versions));
    }
    if let Some(tag) = field.tag {
        let _ = write!(out, ", tag {tag}");
    }
    if field.never_flexible {
        out.push_str(", flexible never");
    }
    out
}

fn versions(versions: Versions) -> String {
    match versions.max {
        Some(max) => format!("{}-{max}", versions.min),
        None => format!("{}+", versions.min),
    }
}

fn kind(field: &Field) -> String {
    let mut kind = match (field.item(), field.entity.as_deref()) {
        (_, Some("brokerId")) => "BrokerId",
        (_, Some("groupId")) => "GroupId",
        (_, Some("producerId")) => "ProducerId",
        (_, Some("topicName")) => "TopicName",
        (_, Some("transactionalId")) => "TransactionalId",
        ("int8", _) => "i8",
        ("int16", _) => "i16",
        ("uint16", _) => "u16",
        ("int32", _) => "i32",
        ("uint32", _) => "u32",
        ("int64", _) => "i64",
        ("float64", _) => "f64",
        ("string", _) => "StrBytes",
        ("bytes" | "records", _) => "Bytes",
        ("uuid", _) => "Uuid",
        // A struct, or bool.
        (other, _) => other,
    }
    .to_owned();
    if field.kind.starts_with("[]") {
        kind = format!("Vec<{kind}>");
    }
    match field.nullable {
        true => format!("Option<{kind}>"),
        false => kind,
    }
}

/// `FetchRequest` becomes `fetch_request`, and `Enable2Pc` becomes `enable_2_pc`.
pub fn snake_case(name: &str) -> String {
    let mut out = String::new();
    let mut before = None;
    for c in name.chars() {
        let starts_word = c.is_ascii_uppercase() || (c.is_ascii_digit() && before != Some('V'));
        if starts_word && before.is_some() {
            out.push('_');
        }
        out.push(c.to_ascii_lowercase());
        before = Some(c);
    }
    out
}
