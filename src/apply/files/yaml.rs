//! A YAML tree in which every value knows its file and line, so that a [`Fault`] (an error in the files of
//! `kt apply`) can point to it.
//!
//! [`Node::get`] never fails: a missing key yields a null node with that name. So lookups can be chained, and the final
//! accessor, such as [`Node::text`], reports what is missing. For example,
//! `node.get("spec").get("topicName").text()` fails with `topics.yaml, line 5: topicName is missing`.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_saphyr::Spanned;

use super::super::{Fault, Place};

#[derive(Debug)]
pub enum Yaml {
    Null,
    Text(String),
    /// An integer or a boolean, as text. The user may mean it as a name, as in a topic called `2024`.
    Word(String),
    Float(f64),
    List(Vec<Spanned<Yaml>>),
    Map(Vec<(Spanned<String>, Spanned<Yaml>)>),
}

/// Parses all documents of a file.
pub fn parse(file: &Arc<Path>, text: &str) -> Result<Vec<Spanned<Yaml>>, Fault> {
    let options = serde_saphyr::options! {
        // A snippet may show a password.
        with_snippet: false,
        // `no` and `007` must stay strings, because they may be names.
        strict_booleans: true,
        leading_zero_numbers_as_strings: true,
        // The size of the file is limited already. The limits of depth and aliases stay.
        budget: serde_saphyr::budget! {
            max_documents: usize::MAX,
            max_nodes: 20_000_000,
            max_events: 40_000_000,
            max_total_scalar_bytes: 512 << 20,
            enforce_alias_anchor_ratio: false,
        },
    };
    serde_saphyr::from_multiple_with_options(text, options).map_err(|e| {
        let place = Place {
            file: file.clone(),
            line: e.location().map_or(0, |at| at.line()),
        };
        let text = e.render_with_formatter(&serde_saphyr::UserMessageFormatter);
        place.fault(format!(
            "it is not valid YAML: {}",
            text.split(" at line ").next().unwrap_or(&text)
        ))
    })
}

/// A value in a file, or a missing value, with its position.
#[derive(Clone, Copy, Debug)]
pub struct Node<'a> {
    file: &'a Arc<Path>,
    line: u64,
    /// Its key, for messages.
    name: &'a str,
    value: &'a Yaml,
}

impl<'a> Node<'a> {
    pub fn root(file: &'a Arc<Path>, document: &'a Spanned<Yaml>) -> Self {
        Self {
            file,
            line: document.referenced.line(),
            name: "the document",
            value: &document.value,
        }
    }

    pub fn place(self) -> Place {
        Place {
            file: self.file.clone(),
            line: self.line,
        }
    }

    pub fn name(self) -> &'a str {
        self.name
    }

    pub fn fault(self, what: impl fmt::Display) -> Fault {
        self.place().fault(what)
    }

    /// Returns the node, or `None` if its value is missing or null.
    pub fn if_present(self) -> Option<Self> {
        self.is_present().then_some(self)
    }

    pub fn is_present(self) -> bool {
        !self.is_missing()
    }

    /// Whether the key is absent, or its value is null.
    pub fn is_missing(self) -> bool {
        matches!(self.value, Yaml::Null)
    }

    pub fn is_map(self) -> bool {
        matches!(self.value, Yaml::Map(_))
    }

    pub fn is_list(self) -> bool {
        matches!(self.value, Yaml::List(_))
    }

    /// Returns this node and all nodes within it, in the order of the file.
    pub fn descendants(self) -> Vec<Self> {
        let mut nodes = Vec::new();
        let mut stack = vec![self];
        while let Some(node) = stack.pop() {
            let inner = match node.value {
                Yaml::Map(_) => node.entries(),
                Yaml::List(_) => node.items(),
                _ => Ok(Vec::new()),
            };
            stack.extend(inner.unwrap_or_default().into_iter().rev());
            nodes.push(node);
        }
        nodes
    }

    fn type_fault(self, expected: &str) -> Fault {
        match self.value {
            Yaml::Null => self.fault(format!("{} is missing", self.name)),
            _ => self.fault(format!("{} must be {expected}", self.name)),
        }
    }

    /// Returns the entries of a map. A missing value counts as an empty map.
    pub fn entries(self) -> Result<Vec<Self>, Fault> {
        let entry = |(key, value): &'a (Spanned<String>, Spanned<Yaml>)| Self {
            line: key.referenced.line(),
            name: &key.value,
            value: &value.value,
            ..self
        };
        match self.value {
            Yaml::Null => Ok(Vec::new()),
            Yaml::Map(entries) => Ok(entries.iter().map(entry).collect()),
            _ => Err(self.type_fault("keys with values; check the indentation")),
        }
    }

    /// Returns the items of a list. A missing value counts as an empty list.
    pub fn items(self) -> Result<Vec<Self>, Fault> {
        let item = |item: &'a Spanned<Yaml>| Self {
            line: item.referenced.line(),
            value: &item.value,
            ..self
        };
        match self.value {
            Yaml::Null => Ok(Vec::new()),
            Yaml::List(items) => Ok(items.iter().map(item).collect()),
            _ => Err(self.type_fault("a list")),
        }
    }

    /// Returns the value of a key. If the key is missing, or this is not a map, returns a null node.
    pub fn get(self, key: &'a str) -> Self {
        let found = self
            .entries()
            .unwrap_or_default()
            .into_iter()
            .find(|entry| entry.name == key);
        found.unwrap_or(Self {
            name: key,
            value: &Yaml::Null,
            ..self
        })
    }

    /// Fails if the map has any other key, so that a misspelled key is not silently ignored.
    pub fn allow_only_keys(self, keys: &[&str]) -> Result<Self, Fault> {
        match self.entries()?.into_iter().find(|entry| !keys.contains(&entry.name)) {
            Some(other) => Err(other.fault(format!(
                "{} has no key '{}'; {}",
                self.name,
                other.name.escape_debug(),
                hint(other.name, keys)
            ))),
            None => Ok(self),
        }
    }

    pub fn text(self) -> Result<&'a str, Fault> {
        match self.value {
            Yaml::Text(text) | Yaml::Word(text) => Ok(text),
            _ => Err(self.type_fault("text; put it in quotes")),
        }
    }

    pub fn optional_text(self) -> Result<Option<&'a str>, Fault> {
        self.if_present().map(Self::text).transpose()
    }

    pub fn is_true(self) -> bool {
        self.text().is_ok_and(|text| text == "true")
    }

    /// The value of a config. A list is joined by commas.
    pub fn config_value(self) -> Result<String, Fault> {
        match self.value {
            Yaml::Null => Err(self.fault(format!("{} has no value; write \"\" for an empty one", self.name))),
            Yaml::Float(number) => Ok(number.to_string()),
            Yaml::List(_) => Ok(self
                .items()?
                .into_iter()
                .map(Self::config_value)
                .collect::<Result<Vec<_>, _>>()?
                .join(",")),
            _ => self
                .text()
                .map(str::to_owned)
                .map_err(|_| self.type_fault("a number, text or a list")),
        }
    }

    /// Like [`Node::config_value`], but a float keeps its fraction: `1.0` stays `1.0`, and does not become `1`.
    pub fn connector_config_value(self) -> Result<String, Fault> {
        match self.value {
            Yaml::Float(number) => Ok(format!("{number:?}")),
            _ => self.config_value(),
        }
    }

    /// Parses a number that must be at least `least`. Returns `None` if the value is missing.
    pub fn number_at_least<T: std::str::FromStr + PartialOrd + fmt::Display>(
        self,
        least: T,
    ) -> Result<Option<T>, Fault> {
        if self.is_missing() {
            return Ok(None);
        }

        let text = self.config_value().ok();
        match text.and_then(|text| text.trim().parse::<T>().ok()) {
            Some(number) if number >= least => Ok(Some(number)),
            _ => Err(self.type_fault(&format!("a number of at least {least}, without a unit"))),
        }
    }

    /// Returns the choice that the value names, ignoring case, `_` and `-`.
    pub fn one_of<T: Copy>(self, choices: &[(&str, T)]) -> Result<T, Fault> {
        let text = self.text()?;
        let normalized = |name: &str| name.replace(['_', '-'], "").to_ascii_lowercase();
        let found = choices.iter().find(|(name, _)| normalized(name) == normalized(text));
        if let Some((_, choice)) = found {
            return Ok(*choice);
        }

        let names: Vec<_> = choices.iter().map(|(name, _)| *name).collect();
        Err(self.fault(format!(
            "{} cannot be '{}'; {}",
            self.name,
            text.escape_debug(),
            hint(text, &names)
        )))
    }
}

/// Suggests the known word that is closest to a misspelled one, or else lists all known words.
pub fn hint(word: &str, known: &[&str]) -> String {
    let distance = |other: &&&str| strsim::damerau_levenshtein(&word.to_lowercase(), &other.to_lowercase());
    match known
        .iter()
        .min_by_key(distance)
        .filter(|closest| distance(closest) <= 2)
    {
        Some(closest) => format!("did you mean '{closest}'?"),
        None => format!("use one of {}", known.join(", ")),
    }
}

impl<'de> Deserialize<'de> for Yaml {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(AnyValue)
    }
}

struct AnyValue;

impl<'de> Visitor<'de> for AnyValue {
    type Value = Yaml;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Yaml, E> {
        Ok(Yaml::Null)
    }

    fn visit_none<E>(self) -> Result<Yaml, E> {
        Ok(Yaml::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Yaml, E> {
        Ok(Yaml::Word(value.to_string()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Yaml, E> {
        Ok(Yaml::Word(value.to_string()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Yaml, E> {
        Ok(Yaml::Word(value.to_string()))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Yaml, E> {
        Ok(Yaml::Float(value))
    }

    fn visit_str<E>(self, value: &str) -> Result<Yaml, E> {
        Ok(Yaml::Text(value.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Yaml, A::Error> {
        std::iter::from_fn(|| items.next_element().transpose())
            .collect::<Result<_, _>>()
            .map(Yaml::List)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Yaml, A::Error> {
        std::iter::from_fn(|| entries.next_entry().transpose())
            .collect::<Result<_, _>>()
            .map(Yaml::Map)
    }
}
