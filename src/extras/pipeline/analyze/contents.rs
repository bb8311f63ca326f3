//! The schemas that records name, and the records that are not what most of their topic is.

use std::collections::BTreeMap;

use kt_records::path::Part;
use kt_records::{Chunk, Fit, Received, Selection};
use serde::de::IgnoredAny;
use uuid::Uuid;

use super::report::{Analysis, Flaw, SchemaUse};
use crate::{Result, excerpt, pass, schema_id};

/// Binary data can begin like any id.
const MAX_SCHEMAS: usize = 1000;
const EXAMPLES: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Id {
    Number(u32),
    Guid(Uuid),
}

#[derive(Debug, Default)]
struct Kind {
    count: u64,
    first: Vec<Flaw>,
}

impl Kind {
    fn add(&mut self, r: &Received<'_>, reason: impl FnOnce() -> String) {
        self.count += 1;
        if self.first.len() < EXAMPLES {
            self.first.push(Flaw {
                partition: r.partition,
                offset: r.offset,
                reason: excerpt(&reason(), 300),
            });
        }
    }
}

#[derive(Debug, Default)]
pub struct Contents {
    /// By whether they are of keys.
    schemas: BTreeMap<(bool, Id), u64>,
    fitting: u64,
    misfits: Kind,
    json: Kind,
    others: Kind,
    /// Why some records could not be judged.
    unknown: Option<String>,
}

fn id_of(r: &Received<'_>, bytes: Option<&[u8]>, header: &str) -> Option<Id> {
    match r
        .headers
        .iter()
        .rfind(|(name, _)| *name == header)
        .and_then(|(_, value)| *value)
    {
        Some([1, guid @ ..]) => Some(Id::Guid(Uuid::from_bytes(*guid.first_chunk()?))),
        header => schema_id(header.or(bytes)?).map(Id::Number),
    }
}

impl Contents {
    pub fn add(&mut self, chunk: &Chunk, selection: &Selection) -> Result {
        pass::visit(chunk, |record| {
            self.add_record(&record.received, selection);
            Ok(())
        })
    }

    fn add_record(&mut self, r: &Received<'_>, selection: &Selection) {
        match selection.fit(r, Part::Key, false) {
            Fit::Yes => self.count(true, id_of(r, r.key, "__key_schema_id")),
            Fit::No(why) => return self.misfits.add(r, || format!("the key: {why}")),
            Fit::Unknown(why) => self.unknown = Some(why),
            Fit::NoSchema => {}
        }
        let Some(value) = r.value else { return };
        let id = id_of(r, r.value, "__value_schema_id");
        self.count(false, id);
        let parse = || serde_json::from_slice::<IgnoredAny>(value);
        match selection.fit(r, Part::Value, false) {
            Fit::Yes => self.fitting += 1,
            Fit::No(why) => self.misfits.add(r, || why),
            Fit::Unknown(why) => self.unknown = Some(why),
            Fit::NoSchema if id.is_some() => drop(
                self.unknown
                    .get_or_insert_with(|| "no schema registry is known".to_owned()),
            ),
            Fit::NoSchema if matches!(value.trim_ascii_start(), [b'{' | b'[', ..]) && parse().is_ok() => self
                .json
                .add(r, || "it is plain JSON, but most values name a schema".to_owned()),
            Fit::NoSchema => self.others.add(r, || {
                "unlike most values, it neither names a schema nor is a JSON object or list".to_owned()
            }),
        }
    }

    fn count(&mut self, is_key: bool, id: Option<Id>) {
        if let Some(key) = id
            .map(|id| (is_key, id))
            .filter(|key| self.schemas.len() < MAX_SCHEMAS || self.schemas.contains_key(key))
        {
            *self.schemas.entry(key).or_default() += 1;
        }
    }

    pub fn report(self, all: &mut Analysis) {
        let used = |((is_key, id), records)| SchemaUse {
            part: if is_key { "key" } else { "value" },
            id: match id {
                Id::Number(number) => number.to_string(),
                Id::Guid(guid) => guid.to_string(),
            },
            version: None,
            records,
        };
        all.schemas = self.schemas.into_iter().map(used).collect();
        let mut flawed = vec![self.misfits];
        if self.fitting > self.json.count + self.others.count {
            flawed.extend([self.json, self.others]);
        } else if self.json.count > self.others.count {
            flawed.push(self.others);
        }
        all.undecodable_records = self
            .unknown
            .is_none()
            .then(|| flawed.iter().map(|kind| kind.count).sum());
        all.undecodable_examples = flawed.into_iter().flat_map(|kind| kind.first).take(EXAMPLES).collect();
        all.notes.extend(
            self.unknown
                .map(|why| format!("records that name a schema were not decoded: {why}")),
        );
    }
}
