//! Splits a JSON object into its members without converting their values, so that each value stays as it was written.
//! A `serde_json::Value` would lose the original spacing and escapes, and takes much longer to build.

use std::borrow::Cow;
use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

/// An exported record has fewer members than this.
const USUAL_MEMBERS: usize = 16;

/// The members of an object. Unlike a map, it keeps a name that occurs twice.
#[derive(Debug)]
pub struct Members<'a>(pub Vec<(String, &'a RawValue)>);

/// A name that is only copied if it has escapes.
#[derive(Debug, serde::Deserialize)]
pub struct Name<'a>(#[serde(borrow)] pub Cow<'a, str>);

/// Like [`Members`], for code that runs for each record. `None` if the text is not a JSON object.
pub fn split(text: &str) -> Option<Vec<(Name<'_>, &RawValue)>> {
    let mut reader = serde_json::Deserializer::from_str(text);
    let members = reader
        .deserialize_map(Collector(Vec::with_capacity(USUAL_MEMBERS)))
        .ok()?;

    reader.end().ok()?;
    Some(members)
}

impl<'a> Deserialize<'a> for Members<'a> {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Collector(Vec::new())).map(Self)
    }
}

struct Collector<'a, N>(Vec<(N, &'a RawValue)>);

impl<'a, N: Deserialize<'a>> Visitor<'a> for Collector<'a, N> {
    type Value = Vec<(N, &'a RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<M: MapAccess<'a>>(mut self, mut map: M) -> Result<Self::Value, M::Error> {
        while let Some(member) = map.next_entry()? {
            self.0.push(member);
        }
        Ok(self.0)
    }
}
