//! Finds the branch of a union for a value that does not name it.

use super::writer::{Syntax, Writer, unexpected};
use super::{Fault, Result};
use crate::avro::Schema;
use crate::avro::logical::Logical;
use crate::avro::model::{Field, Shape, TypeId};
use crate::value::Value;

/// Whether the values of a branch look like those of another one. Then readable JSON names the branch, too.
pub fn has_twin(schema: &Schema, branches: &[TypeId], branch: TypeId) -> bool {
    let is_twin = |other: &TypeId| match (&schema.types[branch].shape, &schema.types[*other].shape) {
        (Shape::Record(own), Shape::Record(other)) => {
            let is_shared = |field: &Field| other.fields.iter().any(|other| other.name == field.name);
            own.fields.len() == other.fields.len() && own.fields.iter().all(is_shared)
        }
        (Shape::Record(_), Shape::Map(_)) | (Shape::Map(_), Shape::Record(_)) => true,
        _ => false,
    };
    branches.iter().filter(|other| **other != branch).any(is_twin)
}

/// A branch that took a value.
struct Fit {
    index: usize,
    bytes: Vec<u8>,
    has_defaults: bool,
}

impl Writer<'_> {
    /// Adds `null` or `{"type": value}`.
    pub(super) fn wrapped(&mut self, branches: &[TypeId], json: &Value) -> Result<()> {
        match self.named_branch(branches, json) {
            Some((index, inner)) => self.branch(branches, index, inner),
            None => Err(self.no_wrapper(branches, json)),
        }
    }

    fn no_wrapper(&self, branches: &[TypeId], json: &Value) -> Fault {
        let expected = self.wrappers(branches.iter().copied());
        match single_entry(json) {
            Some((name, _)) => Fault::new(format_args!("expected {expected}, not {{\"{name}\": ...}}")),
            None => unexpected(&expected, json),
        }
    }

    /// Adds a value as the branch that it fits.
    pub(super) fn unwrapped(&mut self, branches: &[TypeId], json: &Value) -> Result<()> {
        let named = self.named_branch(branches, json);
        let named = named.filter(|_| self.syntax == Syntax::Readable && *json != Value::Null);
        let candidates = self.candidates(branches, json);
        match (named, candidates.as_slice()) {
            (Some((index, inner)), []) => self.branch(branches, index, inner),
            (Some((index, inner)), _) if has_twin(self.schema, branches, branches[index]) => {
                self.branch(branches, index, inner)
            }
            (None, [index]) => self.branch(branches, *index, json),
            _ => {
                let (fits, faults) = self.try_all(branches, &candidates, json);
                match named.filter(|_| fits.is_empty()) {
                    Some((index, inner)) => self.branch(branches, index, inner),
                    None => self.choose(branches, fits, &faults, json),
                }
            }
        }
    }

    fn branch(&mut self, branches: &[TypeId], index: usize, json: &Value) -> Result<()> {
        self.long(index as i64);
        self.value(branches[index], json)
    }

    fn named_branch<'v>(&self, branches: &[TypeId], json: &'v Value) -> Option<(usize, &'v Value)> {
        let (name, inner) = match json {
            Value::Null => ("null", json),
            _ => single_entry(json)?,
        };
        let index = branches.iter().position(|id| self.schema.branches[*id] == name)?;
        Some((index, inner))
    }

    /// The branches that take this kind of value, the likeliest first. A default is of the first that it fits.
    fn candidates(&self, branches: &[TypeId], json: &Value) -> Vec<usize> {
        let ranked = |(index, id): (usize, &TypeId)| {
            let rank = rank(&self.schema.types[*id].shape, self.logical(*id), json)?;
            Some((if self.syntax == Syntax::Readable { rank } else { 0 }, index))
        };
        let mut candidates: Vec<_> = branches.iter().enumerate().filter_map(ranked).collect();
        candidates.sort_unstable();
        candidates.into_iter().map(|(_, index)| index).collect()
    }

    /// Writes the value as each candidate, and takes it back. Only objects go on after the first that fits.
    fn try_all(&mut self, branches: &[TypeId], candidates: &[usize], json: &Value) -> (Vec<Fit>, Vec<(usize, Fault)>) {
        let (mut fits, mut faults) = (Vec::new(), Vec::new());
        let (start, had_defaults) = (self.record.len(), self.has_defaults);
        for &index in candidates {
            self.has_defaults = false;
            let written = self.branch(branches, index, json);
            let bytes = self.record.split_off(start);
            match written {
                Err(fault) => faults.push((index, fault)),
                Ok(()) => fits.push(Fit {
                    index,
                    bytes,
                    has_defaults: self.has_defaults,
                }),
            }
            if !fits.is_empty() && (self.syntax != Syntax::Readable || json.as_object().is_none()) {
                break;
            }
        }
        self.has_defaults = had_defaults;
        (fits, faults)
    }

    /// Adds the one fit, or the one that is complete as it was given.
    fn choose(&mut self, branches: &[TypeId], fits: Vec<Fit>, faults: &[(usize, Fault)], json: &Value) -> Result<()> {
        let (complete, filled): (Vec<_>, Vec<_>) = fits.into_iter().partition(|fit| !fit.has_defaults);
        let name = |index: usize| self.schema.branches[branches[index]].as_str();
        match if complete.is_empty() {
            &filled[..]
        } else {
            &complete[..]
        } {
            [fit] => {
                self.record.extend(&fit.bytes);
                self.has_defaults |= fit.has_defaults;
                Ok(())
            }
            [] if faults.is_empty() => {
                let names: Vec<_> = (0..branches.len()).map(name).collect();
                Err(unexpected(&names.join(" or "), json))
            }
            [] => {
                let why = |(index, fault): &(usize, Fault)| format!("{} ({fault:.200})", name(*index));
                let all: Vec<_> = faults.iter().map(why).collect();
                Err(Fault::new(format_args!(
                    "the value is not of type {}",
                    all.join(" or ")
                )))
            }
            several => Err(Fault::new(format_args!(
                "the value fits several types; write {}",
                self.wrappers(several.iter().map(|fit| branches[fit.index]))
            ))),
        }
    }

    fn wrappers(&self, branches: impl Iterator<Item = TypeId>) -> String {
        let wrappers = branches.map(|branch| match self.schema.branches[branch].as_str() {
            "null" => "null".to_owned(),
            name => format!("{{\"{name}\": ...}}"),
        });
        wrappers.collect::<Vec<_>>().join(" or ")
    }
}

fn single_entry(json: &Value) -> Option<(&str, &Value)> {
    json.as_object().filter(|object| object.len() == 1)?.iter().next()
}

/// How well a type suits a value: the lower, the better it keeps what was written. `None` if it takes no such values.
fn rank(shape: &Shape, logical: Option<Logical>, json: &Value) -> Option<u8> {
    let is_decimal = logical.is_some_and(Logical::is_decimal);
    Some(match (json, shape) {
        (Value::Number(_), Shape::Int | Shape::Long) if logical.is_some() => 4,
        (Value::Number(_), Shape::Int | Shape::Long) => 0,
        (Value::Number(_), _) if is_decimal => 1,
        (Value::Number(number), Shape::Float) if number.as_f32().to_string().parse() != Ok(number.as_f64()) => 3,
        (Value::Number(_), Shape::Float | Shape::Double) => 2,
        (Value::String(_), _) if is_decimal => 2,
        (Value::String(_), _) if logical.is_some() => 0,
        (Value::String(_), Shape::String) => 1,
        (Value::String(_), Shape::Bytes | Shape::Fixed(_)) => 3,
        (Value::String(_), Shape::Float | Shape::Double) => 2,
        (Value::String(_), Shape::Enum(_))
        | (Value::Null, Shape::Null)
        | (Value::Bool(_), Shape::Boolean)
        | (Value::Array(_), Shape::Array(_))
        | (Value::Object(_), Shape::Record(_) | Shape::Map(_))
        | (_, Shape::Union(_)) => 0,
        _ => return None,
    })
}
