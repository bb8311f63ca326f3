//! The keywords of several schemas that all hold for one value.

use std::collections::BTreeSet;

use super::{Address, address};
use crate::blueprint::{Fixed, Form, Numbers, ONE, Size, Text, Time, fixed};
use crate::json::documents::Place;
use crate::json::spelling;
use crate::value::Value;

/// The keywords that suggest a type where none is named.
const IMPLIED: [(&str, &[&str]); 4] = [
    (
        "object",
        &[
            "properties",
            "required",
            "additionalProperties",
            "patternProperties",
            "propertyNames",
        ],
    ),
    (
        "array",
        &[
            "items",
            "prefixItems",
            "contains",
            "minItems",
            "maxItems",
            "uniqueItems",
        ],
    ),
    (
        "number",
        &[
            "minimum",
            "maximum",
            "exclusiveMinimum",
            "exclusiveMaximum",
            "multipleOf",
        ],
    ),
    ("string", &["minLength", "maxLength", "pattern"]),
];

#[derive(Clone, Default)]
pub struct All<'a> {
    pub schemas: Vec<Place<'a>>,
    /// The choices of which one way is among the schemas.
    pub decided: BTreeSet<Address>,
}

pub fn inner<'a>(place: &Place<'a>, key: &str) -> Option<Place<'a>> {
    Some(place.scope.place(place.json.as_object()?.get(key)?))
}

pub fn items<'a>(list: &Place<'a>) -> Vec<Place<'a>> {
    list.json
        .as_array()
        .unwrap_or_default()
        .iter()
        .map(|item| list.scope.place(item))
        .collect()
}

pub fn matching(pattern: &str) -> Form {
    Form::Text(Text {
        patterns: vec![spelling::pattern(pattern)],
        ..Text::default()
    })
}

impl<'a> All<'a> {
    pub fn each(&self, key: &str) -> impl Iterator<Item = Place<'a>> {
        self.schemas.iter().filter_map(move |place| inner(place, key))
    }

    pub fn has(&self, key: &str) -> bool {
        self.each(key).next().is_some()
    }

    /// Marks the next open choice as decided, and returns the schemas that each of its ways adds.
    pub fn decide(&mut self) -> Option<Vec<Vec<Place<'a>>>> {
        for place in &self.schemas {
            for key in ["oneOf", "anyOf", "if"] {
                let Some(choice) = inner(place, key).filter(|choice| self.decided.insert(address(choice.json))) else {
                    continue;
                };
                return Some(match key {
                    "if" => vec![
                        inner(place, "then").into_iter().chain([choice]).collect(),
                        Vec::from_iter(inner(place, "else")),
                    ],
                    _ => items(&choice).into_iter().map(|way| vec![way]).collect(),
                });
            }
        }
        None
    }

    fn allows(&self, name: &str) -> bool {
        let covers = |own: &Value| {
            own.as_str()
                .is_some_and(|own| own == name || (own, name) == ("number", "integer"))
        };
        self.each("type")
            .all(|types| covers(types.json) || types.json.as_array().unwrap_or_default().iter().any(covers))
    }

    pub fn implied_type(&self) -> Option<&'static str> {
        IMPLIED
            .iter()
            .find(|(_, keys)| keys.iter().any(|key| self.has(key)))
            .map(|(name, _)| *name)
    }

    pub fn types(&self) -> Vec<&'static str> {
        if !self.has("type") && !self.has("not") {
            return vec![self.implied_type().unwrap_or("string")];
        }
        let number = if self.allows("number") { "number" } else { "integer" };
        ["null", "boolean", number, "string", "array", "object"]
            .into_iter()
            .filter(|name| self.allows(name))
            .collect()
    }

    /// The values that `enum` and `const` leave.
    pub fn listed(&self) -> Option<Vec<String>> {
        let constants = self.each("const").map(|one| std::slice::from_ref(one.json));
        let lists = Vec::from_iter(constants.chain(self.each("enum").filter_map(|values| values.json.as_array())));
        let (first, others) = lists.split_first()?;
        let is_left = |value: &&Value| self.allows(type_of(value)) && others.iter().all(|list| list.contains(value));
        Some(first.iter().filter(is_left).map(Value::exact_text).collect())
    }

    pub fn size(&self, min: &str, max: &str) -> Size {
        let count = |place: Place<'_>| Some(place.json.as_number()?.as_f64() as usize);
        Size {
            min: self.each(min).filter_map(count).max().unwrap_or(0),
            max: self.each(max).filter_map(count).min().unwrap_or(usize::MAX),
        }
    }

    pub fn text(&self) -> Form {
        let format = self
            .each("format")
            .chain(self.each("contentEncoding"))
            .find_map(|name| name.json.as_str());
        let text = Text {
            length: self.size("minLength", "maxLength"),
            format: format.map(str::to_owned),
            patterns: self
                .each("pattern")
                .filter_map(|pattern| pattern.json.as_str())
                .map(spelling::pattern)
                .collect(),
            example: None,
        };
        match format.filter(|_| text.patterns.is_empty() && text.length == Size::default()) {
            Some("date-time") => Form::Time(Time::IsoTimestamp),
            Some("date") => Form::Time(Time::IsoDate),
            Some("time") => Form::Time(Time::IsoTime),
            _ => Form::Text(text),
        }
    }

    pub fn numbers(&self, is_integer: bool) -> Form {
        let mut numbers = Numbers {
            step: if is_integer { ONE } else { 1 },
            ..Numbers::ANY
        };
        for factor in self.each("multipleOf").filter_map(|factor| factor.json.as_number()) {
            match fixed(factor)
                .filter(|factor| *factor > 0)
                .and_then(|factor| common_multiple(numbers.step, factor))
            {
                Some(step) => numbers.step = step,
                None => return Form::Impossible(format!("multipleOf {factor} has too many digits")),
            }
        }
        for place in &self.schemas {
            numbers.min = bounds(place, "minimum", "exclusiveMinimum", 1)
                .into_iter()
                .fold(numbers.min, Fixed::max);
            numbers.max = bounds(place, "maximum", "exclusiveMaximum", -1)
                .into_iter()
                .fold(numbers.max, Fixed::min);
        }
        Form::Number(numbers)
    }

    /// The schemas that hold for a property.
    pub fn of_property(&self, name: &str) -> Vec<Place<'a>> {
        let matches = |pattern: &str| {
            fancy_regex::Regex::new(&spelling::pattern(pattern))
                .is_ok_and(|regex| regex.is_match(name).unwrap_or(false))
        };
        let mut found = Vec::new();
        for place in &self.schemas {
            let before = found.len();
            found.extend(inner(place, "properties").and_then(|properties| inner(&properties, name)));
            if let Some(patterns) = inner(place, "patternProperties").and_then(|patterns| patterns.json.as_object()) {
                found.extend(
                    patterns
                        .iter()
                        .filter(|(pattern, _)| matches(pattern))
                        .map(|(_, schema)| place.scope.place(schema)),
                );
            }
            if found.len() == before {
                found.extend(inner(place, "additionalProperties"));
            }
        }
        found
    }
}

/// The bounds on one side, both inclusive. `inwards` is the smallest step away from that side.
fn bounds(place: &Place<'_>, inclusive: &str, exclusive: &str, inwards: Fixed) -> Vec<Fixed> {
    // Draft 4 has a flag.
    let is_flagged = inner(place, exclusive).is_some_and(|flag| *flag.json == Value::Bool(true));
    [(inclusive, is_flagged), (exclusive, true)]
        .into_iter()
        .filter_map(move |(key, is_exclusive)| {
            let number = inner(place, key)?.json.as_number()?;
            Some(match fixed(number) {
                Some(exact) => exact + if is_exclusive { inwards } else { 0 },
                None => ((number.as_f64() * ONE as f64) as Fixed).clamp(Numbers::ANY.min, Numbers::ANY.max) + inwards,
            })
        })
        .collect()
}

fn common_multiple(one: Fixed, other: Fixed) -> Option<Fixed> {
    let (mut divisor, mut rest) = (one, other);
    while rest != 0 {
        (divisor, rest) = (rest, divisor % rest);
    }
    (one / divisor)
        .checked_mul(other)
        .filter(|multiple| *multiple <= Numbers::ANY.max)
}

fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(number) if number.integer().is_some() => "integer",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}
