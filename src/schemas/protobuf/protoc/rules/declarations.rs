//! A range for extensions can declare which extensions it is for.

use std::collections::HashSet;

use super::ranges::bounds;
use super::{Checked, Fault, refuse};
use crate::protobuf::protoc::tokens::integer;
use crate::protobuf::tree::{Extensions, Field, Value, option};

/// The fields of a `declaration` option.
#[derive(Debug, Clone, Copy)]
struct Declaration<'a>(&'a [(String, Value)]);

impl<'a> Declaration<'a> {
    fn all(extensions: &'a Extensions) -> impl Iterator<Item = Self> {
        extensions.options.iter().filter_map(|option| match &option.value {
            Value::Map(entries) if option.name == "declaration" => Some(Self(entries)),
            _ => None,
        })
    }

    fn get(self, name: &str) -> Option<&'a str> {
        match self.0.iter().find(|(key, _)| key == name)? {
            (_, Value::Word(text) | Value::Text(text)) => Some(text),
            _ => None,
        }
    }

    fn is(self, name: &str) -> bool {
        matches!(self.get(name), Some("true" | "True" | "t" | "1"))
    }

    fn number(self) -> i32 {
        let number = self.get("number").and_then(integer);
        number.and_then(|number| number.try_into().ok()).unwrap_or_default()
    }
}

pub fn has_number(extensions: &Extensions, number: i32, max: i32) -> bool {
    let mut ranges = extensions.ranges.iter().filter_map(|range| bounds(range, max));
    ranges.any(|(start, end)| (start..=end).contains(&number))
}

fn is_verification(extensions: &Extensions, state: &str) -> bool {
    matches!(option(&extensions.options, "verification"), Some(Value::Word(word)) if word == state)
}

/// Checks the declarations of a range in the message `owner`.
pub fn check(owner: &str, extensions: &Extensions, max: i32) -> Checked {
    let (mut numbers, mut names) = (HashSet::new(), HashSet::new());
    for declared in Declaration::all(extensions) {
        let number = declared.number();
        let refuse =
            |is_wrong, why: &str| refuse(is_wrong, owner, &format!("the declaration of extension {number} {why}"));
        refuse(
            is_verification(extensions, "UNVERIFIED"),
            "is in a range that is UNVERIFIED",
        )?;
        refuse(!has_number(extensions, number, max), "is outside its range")?;
        refuse(!numbers.insert(number), "is there twice")?;
        match (declared.get("full_name"), declared.get("type")) {
            (Some(name), Some(_)) => {
                refuse(!name.starts_with('.'), "needs a full_name that begins with a dot")?;
                refuse(!names.insert(name), "has the full_name of another")?;
            }
            (None, None) if declared.is("reserved") => {}
            _ => refuse(true, "needs a full_name and a type")?,
        }
    }
    Ok(())
}

/// Checks an extension against the declarations of its range. `kind` is a scalar, or a full name.
pub fn check_extension(name: &str, field: &Field, kind: &str, extensions: &Extensions) -> Checked {
    let Some(declared) = Declaration::all(extensions).find(|declared| declared.number() == field.number) else {
        let is_needed = is_verification(extensions, "DECLARATION") || Declaration::all(extensions).next().is_some();
        return refuse(is_needed, name, "its range has no declaration with its number");
    };
    refuse(declared.is("reserved"), name, "its number is declared as reserved")?;
    for (key, actual) in [("full_name", name), ("type", kind)] {
        if let Some(wanted) = declared
            .get(key)
            .filter(|wanted| wanted.trim_start_matches('.') != actual)
        {
            return Err(Fault::new(name, format!("its declaration has the {key} {wanted}")));
        }
    }
    refuse(
        declared.is("repeated") != field.is_repeated(),
        name,
        "it must be repeated if, and only if, it is declared so",
    )
}
