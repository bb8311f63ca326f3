//! What differs between proto2, proto3 and the editions. An edition sets it with options, which are passed on from the
//! file to its messages and fields.

use super::tree::{File, Setting, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// A record says whether the field was set.
    Explicit,
    /// A field with its default value is left out.
    Implicit,
    Required,
}

/// Which messages and enums other files may use, unless they are marked `export` or `local`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Exports {
    All,
    TopLevel,
    None,
    /// None, and nested ones cannot be marked `export`.
    Strict,
}

#[derive(Debug, Clone, Copy)]
#[allow(clippy::struct_excessive_bools)] // Each is a feature of its own.
pub struct Features {
    pub presence: Presence,
    /// Whether an enum has no other numbers than those of its values.
    pub is_closed: bool,
    pub is_packed: bool,
    /// Whether messages are encoded like groups.
    pub is_delimited: bool,
    /// Whether the JSON names of fields must differ.
    pub needs_json: bool,
    /// Whether names must be in the case that the style guide asks for.
    pub needs_style: bool,
    pub exports: Exports,
}

impl Features {
    pub fn of(file: &File) -> Self {
        let is_proto2 = !file.is_proto3() && file.edition.is_none();
        let is_2024 = file.edition.is_some_and(|year| year >= 2024);
        let defaults = Self {
            presence: if file.is_proto3() {
                Presence::Implicit
            } else {
                Presence::Explicit
            },
            is_closed: is_proto2,
            is_packed: !is_proto2,
            is_delimited: false,
            needs_json: !is_proto2,
            needs_style: is_2024,
            exports: if is_2024 { Exports::TopLevel } else { Exports::All },
        };
        defaults.with(&file.options)
    }

    /// The features of an element with these options, inside one with these features.
    pub fn with(mut self, options: &[Setting]) -> Self {
        for feature in given(options) {
            match feature {
                ("field_presence", "IMPLICIT") => self.presence = Presence::Implicit,
                ("field_presence", "LEGACY_REQUIRED") => self.presence = Presence::Required,
                ("field_presence", _) => self.presence = Presence::Explicit,
                ("enum_type", value) => self.is_closed = value == "CLOSED",
                ("repeated_field_encoding", value) => self.is_packed = value == "PACKED",
                ("message_encoding", value) => self.is_delimited = value == "DELIMITED",
                ("json_format", value) => self.needs_json = value == "ALLOW",
                ("enforce_naming_style", value) => self.needs_style = value != "STYLE_LEGACY",
                ("default_symbol_visibility", "EXPORT_ALL") => self.exports = Exports::All,
                ("default_symbol_visibility", "EXPORT_TOP_LEVEL") => self.exports = Exports::TopLevel,
                ("default_symbol_visibility", "LOCAL_ALL") => self.exports = Exports::None,
                ("default_symbol_visibility", _) => self.exports = Exports::Strict,
                _ => {}
            }
        }
        self
    }
}

/// The features that options set, as `features.name = VALUE` or as `features = { name: VALUE }`, with the names of
/// their values.
pub fn given(options: &[Setting]) -> Vec<(&str, &str)> {
    let mut found = Vec::new();
    for option in options {
        match (option.name.strip_prefix("features."), &option.value) {
            (Some(name), Value::Word(value)) => found.push((name, value.as_str())),
            (None, Value::Map(entries)) if option.name == "features" => {
                found.extend(entries.iter().filter_map(|(name, value)| match value {
                    Value::Word(value) => Some((name.as_str(), value_name(name, value))),
                    _ => None,
                }));
            }
            _ => {}
        }
    }
    found
}

/// In braces, the value of an enum may be given by its number.
fn value_name<'a>(feature: &str, value: &'a str) -> &'a str {
    let names: &[&str] = match feature {
        "field_presence" => &["EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"],
        "enum_type" => &["OPEN", "CLOSED"],
        "repeated_field_encoding" => &["PACKED", "EXPANDED"],
        "message_encoding" => &["LENGTH_PREFIXED", "DELIMITED"],
        "json_format" => &["ALLOW", "LEGACY_BEST_EFFORT"],
        "enforce_naming_style" => &["STYLE2024", "STYLE_LEGACY"],
        "default_symbol_visibility" => &["EXPORT_ALL", "EXPORT_TOP_LEVEL", "LOCAL_ALL", "STRICT"],
        _ => &[],
    };
    let place = value.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    place.and_then(|place| names.get(place).copied()).unwrap_or(value)
}
