//! Respells the patterns and addresses that Java's, Python's and browsers' libraries take, and ours does not.

use std::fmt::Write;

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::Value;

const NOT_IN_ADDRESSES: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'<')
    .add(b'>')
    .add(b'[')
    .add(b'\\')
    .add(b']')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');

/// Java's names for classes of ASCII characters.
const CLASSES: [(&str, &str); 11] = [
    ("ASCII", r"\x00-\x7F"),
    ("Alnum", "0-9A-Za-z"),
    ("Alpha", "A-Za-z"),
    ("Blank", r" \t"),
    ("Digit", "0-9"),
    ("Graph", "!-~"),
    ("Lower", "a-z"),
    ("Print", " -~"),
    ("Punct", r"!-/:-@\x5B-`\x7B-~"),
    ("Upper", "A-Z"),
    ("XDigit", "0-9A-Fa-f"),
];

/// Respells a schema and those inside it. The values that records are compared with stay as they are.
pub fn schema(json: &mut Value) {
    let mut unvisited = vec![json];
    while let Some(json) = unvisited.pop() {
        let object = match json {
            Value::Object(object) => object,
            Value::Array(schemas) => {
                unvisited.extend(schemas);
                continue;
            }
            _ => continue,
        };
        for (keyword, value) in object {
            match (keyword.as_str(), value) {
                ("$ref" | "$id" | "id", Value::String(text)) => *text = address(text),
                ("pattern", Value::String(text)) => *text = pattern(text),
                ("patternProperties", Value::Object(schemas)) => {
                    let old = std::mem::take(schemas).into_iter();
                    schemas.extend(old.map(|(key, schema)| (pattern(&key), schema)));
                    unvisited.extend(schemas.values_mut());
                }
                (
                    "properties" | "definitions" | "$defs" | "dependencies" | "dependentSchemas",
                    Value::Object(schemas),
                ) => {
                    unvisited.extend(schemas.values_mut());
                }
                ("const" | "enum", _) => {}
                (_, value) => unvisited.push(value),
            }
        }
    }
}

pub fn address(text: &str) -> String {
    utf8_percent_encode(text, NOT_IN_ADDRESSES).to_string()
}

pub fn pattern(text: &str) -> String {
    let (mut new, mut rest) = (String::new(), text);
    let (mut in_class, mut follows_class) = (false, false);
    while let Some(letter) = rest.chars().next() {
        let is_hyphen = in_class && letter == '-' && (follows_class || begins_with_class(&rest[1..]));
        follows_class = begins_with_class(rest);
        let length = match letter {
            '\\' => escape(rest, in_class, &mut new),
            '[' if !in_class && rest.starts_with("[^]") && !rest.starts_with("[^]]") => replace(&mut new, r"[\s\S]", 3),
            '[' if !in_class => {
                in_class = true;
                let start = if rest.starts_with("[^") { 2 } else { 1 };
                new.push_str(&rest[..start]);
                // A closing bracket that comes first stands for itself.
                start
                    + if rest[start..].starts_with(']') {
                        literal(']', &mut new)
                    } else {
                        0
                    }
            }
            ']' if in_class => {
                in_class = false;
                replace(&mut new, "]", 1)
            }
            '{' if !in_class && quantifier(rest).is_some() => {
                let whole = quantifier(rest).unwrap_or("{");
                replace(&mut new, whole, whole.len())
            }
            '{' | '}' | ']' => literal(letter, &mut new),
            '-' if is_hyphen => literal(letter, &mut new),
            _ => replace(&mut new, &rest[..letter.len_utf8()], letter.len_utf8()),
        };
        rest = &rest[length..];
    }
    new
}

/// Adds a text for `length` bytes of the old pattern, and returns that length.
fn replace(new: &mut String, text: &str, length: usize) -> usize {
    new.push_str(text);
    length
}

fn literal(letter: char, new: &mut String) -> usize {
    match letter.is_ascii() {
        true => drop(write!(new, r"\x{:02X}", u32::from(letter))),
        false => new.push(letter),
    }
    letter.len_utf8()
}

fn escape(text: &str, in_class: bool, new: &mut String) -> usize {
    match text[1..].chars().next() {
        None => replace(new, text, 1),
        Some('A') if !in_class => replace(new, "^", 2),
        Some('Z' | 'z') if !in_class => replace(new, "$", 2),
        Some(kind @ ('p' | 'P' | 'u' | 'x')) if text[2..].starts_with('{') => {
            let length = text.find('}').map_or(text.len(), |end| end + 1);
            let name = text[3..length].trim_end_matches('}');
            match CLASSES.iter().find(|(known, _)| kind == 'p' && *known == name) {
                Some((_, ranges)) if in_class => replace(new, ranges, length),
                Some((_, ranges)) => replace(new, &format!("[{ranges}]"), length),
                None => replace(new, &text[..length], length),
            }
        }
        Some(letter) if letter.is_ascii_alphanumeric() => replace(new, &text[..2], 2),
        Some(letter) => 1 + literal(letter, new),
    }
}

/// Whether a text begins with an escape such as `\w`, beside which a hyphen makes no range.
fn begins_with_class(text: &str) -> bool {
    text.strip_prefix('\\')
        .is_some_and(|rest| rest.starts_with(['d', 'D', 's', 'S', 'w', 'W', 'p', 'P']))
}

/// The start of a text, if it is like `{2}` or `{2,3}`.
fn quantifier(text: &str) -> Option<&str> {
    let end = 1 + text[1..].find(|letter: char| !letter.is_ascii_digit() && letter != ',')?;
    (text[end..].starts_with('}') && text[1..].starts_with(|first: char| first.is_ascii_digit())).then(|| &text[..=end])
}
