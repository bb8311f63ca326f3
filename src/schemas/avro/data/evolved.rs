//! The aliases and defaults by which a schema reads older records.

use super::Result;
use super::reader::Reader;
use super::writer::{self, Syntax};
use crate::avro::Schema;
use crate::avro::model::{Shape, TypeId};
use crate::kind::{Kind, Walk};
use crate::record::Dialect;
use crate::value::Value;

/// A field that has an alias or a default, or contains one that has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Evolved {
    pub name: String,
    pub aliases: Vec<String>,
    /// In [`Dialect::Readable`], unless it is null.
    pub default: Option<String>,
    /// Also through lists, maps and unions.
    pub inner: Vec<Evolved>,
}

impl Schema {
    #[doc(hidden)]
    pub fn evolved(&self) -> Vec<Evolved> {
        self.evolved_in(self.root, &mut Walk::default())
    }

    fn evolved_in(&self, id: TypeId, walk: &mut Walk) -> Vec<Evolved> {
        let mut all = Vec::new();
        walk.enter(id, |walk| {
            match &self.types[id].shape {
                Shape::Array(inner) | Shape::Map(inner) => all = self.evolved_in(*inner, walk),
                Shape::Union(branches) => all.extend(branches.iter().flat_map(|branch| self.evolved_in(*branch, walk))),
                Shape::Record(record) => {
                    for field in &record.fields {
                        let default = field
                            .default
                            .as_ref()
                            .and_then(|value| self.default_json(field.schema, value, Dialect::Readable).ok());
                        all.push(Evolved {
                            name: field.name.clone(),
                            aliases: field.aliases.clone(),
                            default: default.filter(|json| json != "null"),
                            inner: self.evolved_in(field.schema, walk),
                        });
                    }
                }
                _ => {}
            }
            Kind::Any
        });
        all.retain(|field| field.default.is_some() || !field.aliases.is_empty() || !field.inner.is_empty());
        all
    }

    pub(super) fn default_json(&self, id: TypeId, default: &Value, dialect: Dialect) -> Result<String> {
        let bytes = writer::write(self, id, default, 0, Syntax::Defaults)?;
        let mut reader = Reader::new(self, &bytes, dialect);
        reader.value(id)?;
        Ok(reader.json)
    }
}
