//! JSON whose numbers keep all their digits, and how two such values differ.

use std::fmt;

use indexmap::IndexMap;
use kt_records::members::Members;
use kt_records::path::Step;
use serde_json::value::RawValue;

use super::Compared;
use crate::excerpt;

/// What is deeper is compared as text.
const MAX_DEPTH: usize = 100;
const SHOWN_LENGTH: usize = 200;
pub const MISSING: &str = "(missing)";

#[derive(Clone, Debug)]
pub enum Tree {
    /// A number, `true`, `false` or `null`, as it was written.
    Word(String),
    Text(String),
    List(Vec<Tree>),
    Object(IndexMap<String, Tree>),
}

impl Tree {
    pub fn null() -> Self {
        Self::Word("null".to_owned())
    }

    pub fn is_null(&self) -> bool {
        matches!(self, Self::Word(word) if word == "null")
    }

    pub fn parse(json: &str) -> Option<Self> {
        Self::of(serde_json::from_str(json).ok()?, 0)
    }

    fn of(raw: &RawValue, depth: usize) -> Option<Self> {
        let (json, inner) = (raw.get(), |raw| Self::of(raw, depth + 1));
        Some(match json.as_bytes().first()? {
            _ if depth > MAX_DEPTH => Self::Word(json.to_owned()),
            b'"' => Self::Text(serde_json::from_str(json).ok()?),
            b'[' => Self::List(
                serde_json::from_str::<Vec<&RawValue>>(json)
                    .ok()?
                    .into_iter()
                    .map(inner)
                    .collect::<Option<_>>()?,
            ),
            b'{' => {
                let Members(fields) = serde_json::from_str(json).ok()?;
                Self::Object(
                    fields
                        .into_iter()
                        .map(|(name, raw)| Some((name, inner(raw)?)))
                        .collect::<Option<_>>()?,
                )
            }
            _ => Self::Word(json.to_owned()),
        })
    }

    pub fn get(&self, name: &str) -> Option<&Self> {
        if let Self::Object(fields) = self {
            fields.get(name)
        } else {
            None
        }
    }

    /// Takes a field out. An item of a list becomes null, so that the others keep their places.
    pub fn remove(&mut self, steps: &[Step]) {
        match (self, steps) {
            (own, []) => *own = Self::null(),
            (Self::Object(fields), [Step::Field(name)]) => drop(fields.shift_remove(name)),
            (Self::Object(fields), [Step::Field(name), rest @ ..]) => {
                fields.get_mut(name).into_iter().for_each(|field| field.remove(rest))
            }
            (Self::Object(fields), [Step::Each, rest @ ..]) => fields.values_mut().for_each(|field| field.remove(rest)),
            (Self::List(items), [Step::Each, rest @ ..]) => items.iter_mut().for_each(|item| item.remove(rest)),
            (Self::List(items), [Step::Index(index), rest @ ..]) => {
                let index = usize::try_from(*index).ok().or(items.len().checked_add_signed(*index));
                index
                    .and_then(|index| items.get_mut(index))
                    .into_iter()
                    .for_each(|item| item.remove(rest));
            }
            _ => {}
        }
    }

    /// The same for all trees with the same fields and lengths of lists.
    pub fn outline(&self) -> Self {
        match self {
            Self::List(items) => Self::List(items.iter().map(Self::outline).collect()),
            Self::Object(fields) => Self::Object(
                fields
                    .iter()
                    .map(|(name, field)| (name.clone(), field.outline()))
                    .collect(),
            ),
            Self::Word(_) | Self::Text(_) => Self::null(),
        }
    }

    /// Equal trees print the same after this, whatever their order of fields and spelling of numbers.
    pub fn canonicalize(&mut self) {
        match self {
            Self::Word(word) => *word = canonical(word),
            Self::Text(_) => {}
            Self::List(items) => items.iter_mut().for_each(Self::canonicalize),
            Self::Object(fields) => {
                fields.sort_keys();
                fields.values_mut().for_each(Self::canonicalize);
            }
        }
    }

    /// Appends the values that an outline names, so that equal values give equal text. `None` if one is missing.
    pub fn project(&self, outline: &Self, text: &mut String) -> Option<()> {
        match (outline, self) {
            (Self::Object(wanted), Self::Object(own)) => wanted
                .iter()
                .try_for_each(|(name, inner)| own.get(name)?.project(inner, text))?,
            (Self::List(wanted), Self::List(own)) if wanted.len() == own.len() => own
                .iter()
                .zip(wanted)
                .try_for_each(|(item, inner)| item.project(inner, text))?,
            (Self::Word(_), Self::Word(word)) => text.push_str(&canonical(word)),
            (Self::Word(_), Self::Text(_)) => text.push_str(&self.to_string()),
            _ => return None,
        }
        text.push(',');
        Some(())
    }

    /// Adds the fields of `found` that this tree lacks. At the top level, only the parts that it names are examined.
    pub fn extra_fields(&self, found: &Self, path: &str, all: &mut Vec<Compared>) {
        match (self, found) {
            (Self::Object(wanted), Self::Object(fields)) => {
                for (name, field) in fields {
                    match (wanted.get(name), path) {
                        (Some(inner), "") => inner.extra_fields(field, name, all),
                        (Some(inner), _) => inner.extra_fields(field, &format!("{path}.{name}"), all),
                        (None, "") => {}
                        (None, _) => all.push(Compared {
                            field: excerpt(&format!("{path}.{name}"), SHOWN_LENGTH),
                            expected: MISSING.to_owned(),
                            found: excerpt(&field.to_string(), SHOWN_LENGTH),
                            is_met: false,
                        }),
                    }
                }
            }
            (Self::List(wanted), Self::List(items)) => {
                for (index, (inner, item)) in wanted.iter().zip(items).enumerate() {
                    inner.extra_fields(item, &format!("{path}[{index}]"), all);
                }
            }
            _ => {}
        }
    }

    /// Compares each of its values with that of another tree.
    pub fn compare(&self, found: Option<&Self>, field: &str, all: &mut Vec<Compared>) {
        let is_met = match (self, found) {
            (Self::Object(wanted), Some(Self::Object(own))) => {
                for (name, inner) in wanted {
                    inner.compare(own.get(name), format!("{field}.{name}").trim_start_matches('.'), all);
                }
                return;
            }
            (Self::List(wanted), Some(Self::List(own))) if wanted.len() == own.len() => {
                for (index, inner) in wanted.iter().enumerate() {
                    inner.compare(own.get(index), &format!("{field}[{index}]"), all);
                }
                return;
            }
            (Self::Word(wanted), Some(Self::Word(own))) => canonical(wanted) == canonical(own),
            (Self::Text(wanted), Some(Self::Text(own))) => wanted == own,
            _ => false,
        };
        let (expected, found) = (self.to_string(), found.map_or(MISSING.to_owned(), Self::to_string));
        // Long values are shown from where they part.
        let common = expected
            .chars()
            .zip(found.chars())
            .take_while(|(one, other)| one == other)
            .count();
        let shown = |text: &str| match !is_met && common > SHOWN_LENGTH / 2 {
            true => format!(
                "...{}",
                excerpt(&String::from_iter(text.chars().skip(common - 20)), SHOWN_LENGTH)
            ),
            false => excerpt(text, SHOWN_LENGTH),
        };
        all.push(Compared {
            field: excerpt(field, SHOWN_LENGTH),
            expected: shown(&expected),
            found: shown(&found),
            is_met,
        });
    }
}

/// `1.50`, `1.5` and `15e-1` give the same.
fn canonical(word: &str) -> String {
    let (mantissa, exponent) = word.split_once(['e', 'E']).unwrap_or((word, "0"));
    let (sign, unsigned) = mantissa.split_at(usize::from(mantissa.starts_with('-')));
    let (Ok(exponent), true) = (
        exponent.parse::<i32>(),
        unsigned.starts_with(|first: char| first.is_ascii_digit()),
    ) else {
        return word.to_owned();
    };
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let all = format!("{whole}{fraction}");
    let exponent = i64::from(exponent) + whole.len() as i64 - all.trim_end_matches('0').len() as i64;
    match all.trim_matches('0') {
        "" => "0".to_owned(),
        digits => format!("{sign}{digits}e{exponent}"),
    }
}

impl fmt::Display for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = |text: &str| serde_json::Value::from(text);
        match self {
            Self::Word(word) => f.write_str(word),
            Self::Text(text) => quoted(text).fmt(f),
            Self::List(items) => write!(f, "[{}]", Vec::from_iter(items.iter().map(Self::to_string)).join(",")),
            Self::Object(fields) => write!(
                f,
                "{{{}}}",
                Vec::from_iter(fields.iter().map(|(name, field)| format!("{}:{field}", quoted(name)))).join(",")
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::canonical;

    #[test]
    fn numbers_are_equal_by_their_exact_values() {
        for (one, other) in [("1.50", "15e-1"), ("100", "1.0E2"), ("-0.0", "0"), ("0.010", "1e-2")] {
            assert_eq!(canonical(one), canonical(other));
        }
        for (one, other) in [
            ("9007199254740993", "9007199254740992.0"),
            ("10", "1"),
            ("-1", "1"),
            ("true", "false"),
        ] {
            assert_ne!(canonical(one), canonical(other));
        }
    }
}
