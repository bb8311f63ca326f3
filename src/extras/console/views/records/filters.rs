//! What the search box, the clicked fields and the columns of an address mean.

use kt_records::Filter;

use super::decoders::{self, Format};
use crate::page::Failure;
use crate::visit::Visit;

const MAX_COLUMNS: usize = 20;
/// How the filter for a plain text begins.
pub const TEXT_SEARCH: &str = "key|value~(?i)";

fn parse(visit: &Visit, text: &str) -> Result<Filter, Failure> {
    let advice = "Write a filter such as value.status=paid, or put a text with = in quotes.";
    let filter = Filter::parse(text).map_err(|why| Failure::invalid(format!("{why}\n{advice}")))?;
    if filter.has_code() && visit.caller.person.is_some() {
        return Err(Failure::invalid(format!(
            "A team's console runs no filters in jq's language. {advice}"
        )));
    }
    Ok(filter)
}

/// As `kt consume --filter` takes them.
pub fn of(visit: &Visit) -> Result<Vec<String>, Failure> {
    let params = &visit.params;
    let mut all = Vec::new();

    if let Some(key) = params.exact("key").filter(|key| !key.is_empty()) {
        let is_hex = decoders::format(visit, "key_as")? == Format::Hex;
        all.push(if is_hex { hex_key_filter(key) } else { key_filter(key) });
    }
    all.extend(params.get("filter").map(as_filter));
    all.extend(params.all("where").map(str::to_owned));
    all.iter().try_for_each(|text| parse(visit, text).map(drop))?;
    Ok(all)
}

pub fn columns(visit: &Visit) -> Result<Vec<Filter>, Failure> {
    if visit.params.all("column").count() > MAX_COLUMNS {
        return Err(Failure::invalid(format!("A list has up to {MAX_COLUMNS} columns.")));
    }
    let wrong = |path: &str| {
        Failure::invalid(format!(
            "'{path}' is not a column. Write one like value.total or header.trace."
        ))
    };
    visit
        .params
        .all("column")
        .map(|path| parse(visit, &format!("{path}=")).map_err(|_| wrong(path)))
        .collect()
}

/// Says how the search box was read, if it has a text that looks like a condition.
pub fn doubt(visit: &Visit) -> Option<String> {
    let text = visit
        .params
        .get("filter")
        .filter(|text| as_filter(text) != *text && !text.contains('"'))?;
    let has_word = text
        .split_whitespace()
        .any(|word| ["AND", "OR", "NOT", "LIKE", "contains"].contains(&word));
    let names_field = ["key.", "value.", "header."]
        .iter()
        .any(|start| text.starts_with(start));
    let is_doubtful =
        has_word || names_field || text.starts_with(char::is_alphabetic) && text.contains(['<', '>', ':', '*']);
    is_doubtful.then(|| {
        format!(
            "This searches for the literal text “{text}” in the keys and values. A condition is written like value.total>10."
        )
    })
}

/// A text without an operator is looked for in the keys and values, in any case, and so is one in quotes.
fn as_filter(text: &str) -> String {
    if let Some(inner) = text
        .strip_prefix('"')
        .and_then(|rest| rest.strip_suffix('"'))
        .filter(|inner| inner.contains(['=', '~']) && !inner.contains('"'))
    {
        return format!("{TEXT_SEARCH}{}", as_regex(inner));
    }
    if text.contains(['=', '~'])
        || text.starts_with(['.', '('])
        || (text.contains(['<', '>']) && Filter::parse(text).is_ok())
    {
        return text.to_owned();
    }
    format!("{TEXT_SEARCH}{}", as_regex(text))
}

fn as_regex(text: &str) -> String {
    let escape = |c: char| r"\.+*?()|[]{}^$".contains(c).then_some('\\');
    text.chars().flat_map(|c| escape(c).into_iter().chain([c])).collect()
}

/// A filter for exactly this key. After `=`, blanks, quotes and `null` would have a meaning.
fn key_filter(key: &str) -> String {
    match key != "null" && key.chars().all(|c| c.is_alphanumeric() || "-_.:@/".contains(c)) {
        true => format!("key={key}"),
        false => format!("key~^{}$", as_regex(key).replace('=', r"\x3d").replace(' ', r"\x20")),
    }
}

/// A filter for a key in hex, which may be typed in any case, and with or without the spaces that a page shows.
fn hex_key_filter(key: &str) -> String {
    let digits: Vec<char> = key.to_lowercase().chars().filter(|c| !c.is_whitespace()).collect();
    let bytes: Vec<String> = digits
        .chunks(2)
        .map(|pair| as_regex(&String::from_iter(pair)))
        .collect();

    format!("key~^{}$", bytes.join(" "))
}

#[test]
fn a_plain_text_is_looked_for_as_it_is() {
    let filters = ["a.b (c)", "<b>", "value.n>1", "key=a", ".paid"].map(as_filter);
    assert_eq!(
        filters,
        [
            r"key|value~(?i)a\.b \(c\)",
            "key|value~(?i)<b>",
            "value.n>1",
            "key=a",
            ".paid"
        ]
    );
    assert_eq!(
        ["a-1", " a", "null"].map(key_filter),
        ["key=a-1", r"key~^\x20a$", "key~^null$"]
    );
}
