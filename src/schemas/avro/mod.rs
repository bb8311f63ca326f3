//! Avro's schemas, as Apache Avro for Java reads, prints and compares them.

mod attributes;
mod blueprint;
mod compatibility;
mod data;
mod defaults;
mod definitions;
mod kind;
mod logical;
mod model;
mod parser;
mod printer;
#[cfg(test)]
mod tests;

use std::collections::HashSet;

use crate::record::{Decoded, Dialect};
use crate::value::{Comments, read};
use crate::{Dependency, Direction, InvalidData, InvalidSchema};
use compatibility::Comparison;
#[doc(hidden)]
pub use data::Evolved;
pub use data::{Datum, Resolution};
use logical::Logical;
use model::{Shape, TypeId, Types};
use parser::Parser;
use printer::Printer;

#[derive(Debug, Clone)]
pub struct Schema {
    types: Types,
    root: TypeId,
    /// The names of the dependencies. The text does not repeat their definitions.
    dependencies: HashSet<String>,
    /// What each type is called in a union.
    branches: Vec<String>,
    /// The logical type of each type.
    logical: Vec<Option<Logical>>,
    /// For each type that is a record, how its fields begin in JSON: `"name":`.
    keys: Vec<Vec<String>>,
}

impl Schema {
    pub fn parse(text: &str, dependencies: &[Dependency]) -> Result<Self, InvalidSchema> {
        Self::read(text, dependencies, false)
    }

    /// Like [`Schema::parse`], but takes all that records can be read and written with: any names, defaults that do not
    /// fit, and definitions that are repeated. Other languages' libraries and older registries allow these.
    pub fn parse_lenient(text: &str, dependencies: &[Dependency]) -> Result<Self, InvalidSchema> {
        Self::read(text, dependencies, true)
    }

    fn read(text: &str, dependencies: &[Dependency], is_lenient: bool) -> Result<Self, InvalidSchema> {
        let others = dependencies.iter().map(|dependency| dependency.text.as_str());
        let texts = others
            .chain([text])
            .map(|text| read(text, Comments::Allowed))
            .collect::<Result<Vec<_>, _>>()?;
        let mut parser = Parser::new(is_lenient);
        let mut roots = texts
            .iter()
            .map(|json| parser.parse(json))
            .collect::<Result<Vec<_>, _>>()?;
        let root = roots.pop().unwrap_or_default();
        let types = parser.into_types();
        let dependencies = roots.into_iter().map(|root| types[root].shape.branch_name()).collect();
        let branches = types.iter().map(|schema| schema.shape.branch_name()).collect();
        let schema = Self {
            logical: types.iter().map(Logical::of).collect(),
            keys: types.iter().map(|own| data::keys_of(&own.shape)).collect(),
            types,
            root,
            dependencies,
            branches,
        };
        // A type may be defined after its first use. So a flat text can become one that is nested too deeply to be read
        // again.
        for known in [HashSet::new(), schema.dependencies.clone()] {
            read(&schema.print(known, false), Comments::Refused)?;
        }
        Ok(schema)
    }

    pub fn text(&self) -> String {
        self.print(self.dependencies.clone(), false)
    }

    pub fn normalized(&self) -> String {
        self.print(self.dependencies.clone(), true)
    }

    /// `resolved` includes the definitions of the dependencies.
    pub fn formatted(&self, format: &str) -> String {
        if format == "resolved" {
            self.print(HashSet::new(), false)
        } else {
            self.text()
        }
    }

    fn print(&self, known: HashSet<String>, sorted: bool) -> String {
        let mut printer = Printer::new(&self.types, known, sorted);
        printer.schema(self.root, None);
        printer.text
    }

    pub fn faults(&self, writer: &Self, direction: Direction) -> Vec<String> {
        Comparison::new(&self.types, &writer.types, direction).faults(self.root, writer.root)
    }

    /// Converts a record to JSON, as Avro's `JsonEncoder` writes it.
    pub fn to_json(&self, record: &[u8]) -> Result<String, InvalidData> {
        self.decode(record, Dialect::Exact).map(|decoded| decoded.json)
    }

    /// Converts JSON, as [`Schema::to_json`] writes it, to a record.
    pub fn from_json(&self, json: &str) -> Result<Vec<u8>, InvalidData> {
        self.encode(json, Dialect::Exact)
    }

    /// Converts a record to JSON.
    pub fn decode(&self, record: &[u8], dialect: Dialect) -> Result<Decoded, InvalidData> {
        data::read(self, record, dialect)
    }

    /// Converts JSON to a record.
    pub fn encode(&self, json: &str, dialect: Dialect) -> Result<Vec<u8>, InvalidData> {
        data::write(self, json, dialect)
    }

    /// Appends a record without building its JSON in memory. After `None`, `out` has a part of it.
    pub(crate) fn encode_directly(&self, json: &str, dialect: Dialect, out: &mut Vec<u8>) -> Option<()> {
        data::write_directly(self, json, dialect, out)
    }

    /// `length` is that of the JSON.
    pub(crate) fn encode_leniently(&self, json: &crate::value::Value, length: usize) -> Result<Vec<u8>, InvalidData> {
        data::write_leniently(self, json, length)
    }

    pub(crate) fn is_union(&self) -> bool {
        matches!(self.types[self.root].shape, Shape::Union(_))
    }

    /// Whether readable JSON can differ from Avro's own JSON encoding.
    #[doc(hidden)]
    pub fn has_two_spellings(&self) -> bool {
        self.logical.iter().any(Option::is_some) || self.types.iter().any(|one| matches!(one.shape, Shape::Union(_)))
    }

    /// Whether a union has branches that readable JSON may not tell apart, such as `int` and `long`.
    #[doc(hidden)]
    pub fn has_ambiguous_union(&self) -> bool {
        self.types.iter().any(|one| {
            let Shape::Union(branches) = &one.shape else {
                return false;
            };
            let numbers = branches.iter().filter(|id| self.reads_as_number(**id));
            let strings = branches.iter().filter(|id| self.reads_as_string(**id));

            numbers.count() > 1 || strings.count() > 1
        })
    }

    /// Whether readable JSON may have a value of this type as a number.
    fn reads_as_number(&self, id: TypeId) -> bool {
        let is_decimal = self.logical[id].is_some_and(Logical::is_decimal);

        is_decimal
            || matches!(
                self.types[id].shape,
                Shape::Int | Shape::Long | Shape::Float | Shape::Double
            )
    }

    /// Whether readable JSON usually has a value of this type as a string, as it does a date.
    fn reads_as_string(&self, id: TypeId) -> bool {
        let shape = &self.types[id].shape;

        self.logical[id].is_some() || matches!(shape, Shape::String | Shape::Bytes | Shape::Fixed(_) | Shape::Enum(_))
    }

    /// Whether a whole record is of the type `bytes`.
    pub(crate) fn is_bytes(&self) -> bool {
        matches!(self.types[self.root].shape, Shape::Bytes)
    }

    /// Whether the JSON of a record is never an object, a list or a decimal, whose digits are not its bytes.
    pub(crate) fn is_scalar(&self) -> bool {
        let is_scalar = |id: &TypeId| {
            let is_container = matches!(
                self.types[*id].shape,
                Shape::Record(_) | Shape::Map(_) | Shape::Array(_)
            );
            !is_container && !self.logical[*id].is_some_and(Logical::is_decimal)
        };
        match &self.types[self.root].shape {
            Shape::Union(branches) => branches.iter().all(is_scalar),
            _ => is_scalar(&self.root),
        }
    }
}
