//! Options, and the values that they may have.

use super::lexer::Lexer;
use super::tree::{Setting, Value};
use crate::InvalidSchema;

/// Deeper values would exhaust the stack.
pub const MAX_DEPTH: usize = 100;

type Result<T> = std::result::Result<T, InvalidSchema>;

/// `name = value`, without the punctuation around it.
pub fn setting(lexer: &mut Lexer<'_>) -> Result<Setting> {
    let opening = lexer.peek()?;
    let mut name = match opening {
        '(' => format!("({})", lexer.name()?),
        '[' => format!("[{}]", lexer.name()?),
        _ => lexer.word()?.to_owned(),
    };
    let mut next = lexer.next()?;
    if next == '.' {
        name = format!("{name}.{}", lexer.name()?);
        next = lexer.next()?;
    }
    if next != '=' {
        return Err(lexer.error("expected '=' in option"));
    }
    Ok(Setting {
        name,
        value: value(lexer, 0)?,
    })
}

/// `[name = value, ...]` after a field or a value, if there is one.
pub fn list(lexer: &mut Lexer<'_>) -> Result<Vec<Setting>> {
    let mut settings = Vec::new();
    if !lexer.take('[')? {
        return Ok(settings);
    }
    loop {
        settings.push(setting(lexer)?);
        if lexer.take(']')? {
            return Ok(settings);
        }
        if !lexer.take(',')? {
            return Err(lexer.error("expected ',' or ']'"));
        }
    }
}

/// The registry keeps two options of a field apart from the others, and writes them last.
pub fn of_field(mut options: Vec<Setting>) -> Vec<Setting> {
    options.sort_by_key(|option| match option.name.as_str() {
        "default" => 1,
        "json_name" => 2,
        _ => 0,
    });
    options
}

fn value(lexer: &mut Lexer<'_>, depth: usize) -> Result<Value> {
    if depth > MAX_DEPTH {
        return Err(lexer.error("an option is nested too deeply"));
    }
    Ok(match lexer.peek()? {
        '{' => map(lexer, depth)?,
        '[' => {
            lexer.next()?;
            let mut values = Vec::new();
            while !lexer.take(']')? {
                values.push(value(lexer, depth + 1)?);
                if !lexer.take(',')? && lexer.peek()? != ']' {
                    return Err(lexer.error("expected ',' or ']'"));
                }
            }
            Value::List(values)
        }
        '"' | '\'' => Value::Text(lexer.quoted()?),
        _ => Value::Word(lexer.word()?.to_owned()),
    })
}

/// Protobuf's text format. The values of a repeated name become a list.
fn map(lexer: &mut Lexer<'_>, depth: usize) -> Result<Value> {
    lexer.require('{')?;
    let mut entries = Vec::new();
    while !lexer.take('}')? {
        let mut name = match lexer.peek()? {
            '[' => format!("[{}]", lexer.name()?),
            _ => lexer.name()?.to_owned(),
        };
        if lexer.take('.')? {
            name = format!("{name}.{}", lexer.name()?);
        }
        if !lexer.take(':')? && lexer.peek()? != '{' {
            return Err(lexer.error("expected ':' in option"));
        }
        entries.push((name, value(lexer, depth + 1)?));
        if !lexer.take(',')? {
            lexer.take(';')?;
        }
    }
    Ok(Value::Map(merge_repeated(entries)))
}

/// Gives each name one value: a list, if it has several.
pub fn merge_repeated(entries: Vec<(String, Value)>) -> Vec<(String, Value)> {
    let mut places = std::collections::HashMap::new();
    let mut values: Vec<(String, Vec<Value>)> = Vec::new();
    for (name, value) in entries {
        let place = *places.entry(name.clone()).or_insert(values.len());
        match values.get_mut(place) {
            Some((_, known)) => known.push(value),
            None => values.push((name, vec![value])),
        }
    }
    let flat = |value| match value {
        Value::List(values) => values,
        value => vec![value],
    };
    let one = |mut values: Vec<Value>| match values.pop() {
        Some(value) if values.is_empty() => value,
        last => Value::List(values.into_iter().chain(last).flat_map(flat).collect()),
    };
    values.into_iter().map(|(name, values)| (name, one(values))).collect()
}
