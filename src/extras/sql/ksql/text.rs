//! ksqlDB's functions for text.

use super::scalar::Type::{Text, TextOrNull, Texts, Whole};
use super::scalar::{Outcome, Row, Scalar, list};

pub const ALL: &[Scalar] = &[
    Scalar::new("kt_capitalize", &[Text], Text, |row| Ok(capitalize(row.text(0)).into())),
    Scalar::new("kt_find", &[Text, Text, Whole, Whole], Whole, |row| {
        Ok(find(row.text(0), row.text(1), row.whole(2), row.whole(3))
            .unwrap_or(0)
            .into())
    }),
    Scalar::new("kt_length", &[Whole], Whole, |row| {
        Ok(Some(row.whole(0)).filter(|length| *length >= 0).into())
    }),
    Scalar::new(
        "kt_mask",
        &[Text, Text, Whole, TextOrNull, TextOrNull, TextOrNull, TextOrNull],
        Text,
        mask,
    ),
    Scalar::new("kt_matches", &[Text, Text, Whole], Texts, matches),
    Scalar::new("kt_replace_matches", &[Text, Text, Text], Text, replace_matches),
    Scalar::new("kt_split", &[Text, Text], Texts, |row| {
        Ok(list(Text, split(row.text(0), row.text(1))))
    }),
    Scalar::new("kt_split_at_matches", &[Text, Text], Texts, split_at_matches),
    Scalar::new("kt_substring", &[Text, Whole, Whole], Text, |row| {
        Ok(substring(row.text(0), row.whole(1), row.whole(2)).into())
    }),
    Scalar::new("kt_trim", &[Text], Text, |row| {
        Ok(row.text(0).trim_matches(|c| c <= ' ').into())
    }),
];

/// Only whitespace ends a word.
fn capitalize(text: &str) -> String {
    let word = |word: &str| {
        let (first, rest) = word.split_at(word.ceil_char_boundary(1));
        first.to_uppercase() + &rest.to_lowercase()
    };
    text.split_inclusive(char::is_whitespace).map(word).collect()
}

/// Where `part` occurs for the `nth` time. A negative position counts from the end, and searches the text up to there backwards.
fn find(text: &str, part: &str, position: i64, nth: i64) -> Option<i64> {
    let skipped = usize::try_from(position.unsigned_abs()).ok()?.checked_sub(1)?;
    let earlier = usize::try_from(nth).ok()?.checked_sub(1)?;
    let places = (0..=text.len()).filter(|at| text.is_char_boundary(*at));
    let start = if position > 0 {
        places
            .skip(skipped)
            .filter(|at| text[*at..].starts_with(part))
            .nth(earlier)?
    } else {
        places
            .rev()
            .skip(skipped)
            .filter(|at| text[..*at].ends_with(part))
            .nth(earlier)?
            - part.len()
    };
    Some(text[..start].chars().count() as i64 + 1)
}

/// The last four arguments replace upper case, lower case, digits and the rest. A null keeps those.
fn mask(row: &mut Row<'_>) -> Outcome {
    let (text, part) = (row.text(0), row.text(1));
    let count = usize::try_from(row.whole(2)).map_err(|_| "a mask cannot have a negative length")?;
    let length = text.chars().count();
    let masked = text.chars().enumerate().map(|(n, c)| {
        let from_edge = if part.ends_with("left") { n } else { length - 1 - n };
        let class = [c.is_uppercase(), c.is_lowercase(), c.is_numeric()]
            .iter()
            .position(|is| *is)
            .unwrap_or(3);
        let is_kept = (from_edge < count) == part.starts_with("keep");
        row.text(3 + class).chars().next().filter(|_| !is_kept).unwrap_or(c)
    });
    Ok(String::from_iter(masked).into())
}

/// One group of each match.
fn matches(row: &mut Row<'_>) -> Outcome {
    let (regex, group) = (row.regex(1)?, usize::try_from(row.whole(2)).unwrap_or(usize::MAX));
    let mut all = Vec::new();
    for found in regex.captures_iter(row.text(0)) {
        all.push(found.map_err(|e| e.to_string())?.get(group).map(|part| part.as_str()));
    }
    Ok(list(Text, all))
}

fn replace_matches(row: &mut Row<'_>) -> Outcome {
    let regex = row.regex(1)?;
    let new = replacement(row.text(2), regex.captures_len()).ok_or_else(|| {
        format!(
            "in the replacement '{}', each $ needs a group, or \\ before it",
            row.text(2)
        )
    })?;
    Ok(regex
        .try_replacen(row.text(0), 0, new.as_str())
        .map_err(|e| e.to_string())?
        .into_owned()
        .into())
}

/// From Java's syntax, in which `$1a` is a group and a letter, and a backslash escapes.
fn replacement(java: &str, groups: usize) -> Option<String> {
    let (mut chars, mut out) = (java.chars().peekable(), String::new());
    while let Some(c) = chars.next() {
        match c {
            '\\' => out += &chars.next()?.to_string().replace('$', "$$"),
            '$' if chars.peek() != Some(&'{') => {
                let longer =
                    |group: usize, c: &char| Some(group * 10 + c.to_digit(10)? as usize).filter(|n| *n < groups);
                let mut group = longer(0, &chars.next()?)?;
                while let Some(next) = chars.peek().and_then(|c| longer(group, c)) {
                    group = next;
                    chars.next();
                }
                out += &format!("${{{group}}}");
            }
            _ => out.push(c),
        }
    }
    Some(out)
}

/// An empty delimiter gives each character.
fn split<'t>(text: &'t str, delimiter: &str) -> Vec<&'t str> {
    text.split(delimiter)
        .filter(|part| !delimiter.is_empty() || !part.is_empty())
        .collect()
}

fn split_at_matches(row: &mut Row<'_>) -> Outcome {
    if row.text(1).is_empty() {
        return Ok(list(Text, split(row.text(0), "")));
    }
    let parts = row.regex(1)?.split(row.text(0)).collect::<Result<Vec<_>, _>>();
    Ok(list(Text, parts.map_err(|e| e.to_string())?))
}

/// A negative position counts from the end.
fn substring(text: &str, position: i64, length: i64) -> String {
    let start = if position < 0 {
        text.chars().count() as i64 + position
    } else {
        position - 1
    };
    let [start, length] = [start, length].map(|number| usize::try_from(number).unwrap_or(0));
    text.chars().skip(start).take(length).collect()
}
