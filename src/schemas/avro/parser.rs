//! From JSON to types, with the rules of Avro's own parser for Java.

use std::collections::{HashMap, HashSet};

use super::attributes::{attributes, container_attributes, shorten};
use super::defaults::Defaults;
use super::model::{Attributes, Shape, Type, TypeId, Types};
use crate::InvalidSchema;
use crate::value::{Object, Value};

/// Reads schemas that may refer to those before them.
///
/// Nested schemas are read later, in their order, because a recursive parser would need too much stack.
#[derive(Default)]
pub struct Parser<'a> {
    /// Whether to check only what the bytes of records depend on.
    pub(super) is_lenient: bool,
    /// The text of each named type, to recognize one that is repeated.
    definitions: HashMap<String, &'a Object>,
    pub(super) types: Types,
    /// All records, enums and fixed, by their full names.
    pub(super) named: HashMap<String, TypeId>,
    /// Places that refer to a named type.
    references: HashMap<TypeId, TypeId>,
    /// Places that refer to a type which may be defined later.
    pending: Vec<(TypeId, String)>,
    unread: Vec<Unread<'a>>,
}

/// A schema inside another one, and its index in the list of types.
struct Unread<'a> {
    id: TypeId,
    json: &'a Value,
    namespace: Option<String>,
}

pub(super) type Parsed<T> = Result<T, InvalidSchema>;

pub(super) fn invalid<T>(reason: impl Into<String>) -> Parsed<T> {
    Err(InvalidSchema(reason.into()))
}

impl<'a> Parser<'a> {
    pub fn new(is_lenient: bool) -> Self {
        Self {
            is_lenient,
            ..Self::default()
        }
    }

    pub fn parse(&mut self, json: &'a Value) -> Parsed<TypeId> {
        let root = self.defer(json, None);
        while let Some(Unread { id, json, namespace }) = self.unread.pop() {
            let first = self.unread.len();
            self.read(id, json, namespace.as_deref())?;
            // The first nested schema must be read next.
            self.unread[first..].reverse();
        }
        self.resolve(root)?;
        self.check(root)?;
        Ok(self.references.get(&root).copied().unwrap_or(root))
    }

    pub fn into_types(self) -> Types {
        self.types
    }

    /// Reserves a place for a schema, which is read later.
    pub(super) fn defer(&mut self, json: &'a Value, namespace: Option<&str>) -> TypeId {
        let id = self.types.len();
        self.types.push(Type {
            shape: Shape::Null,
            attributes: Attributes::new(),
        });
        self.unread.push(Unread {
            id,
            json,
            namespace: namespace.map(str::to_owned),
        });
        id
    }

    fn read(&mut self, id: TypeId, json: &'a Value, namespace: Option<&str>) -> Parsed<()> {
        match json {
            Value::String(name) => self.name(id, name, namespace),
            Value::Object(object) => return self.object(id, object, namespace),
            Value::Array(branches) => {
                self.types[id].shape = Shape::Union(branches.iter().map(|json| self.defer(json, namespace)).collect());
            }
            other => {
                return invalid(format!(
                    "A schema must be a name, an object or a list, not {}",
                    other.kind()
                ));
            }
        }
        Ok(())
    }

    fn name(&mut self, id: TypeId, name: &str, namespace: Option<&str>) {
        if let Some(primitive) = Shape::primitive(name) {
            self.types[id].shape = primitive;
            return;
        }
        let full = match namespace {
            Some(namespace) if !name.contains('.') => format!("{namespace}.{name}"),
            _ => name.to_owned(),
        };
        match self.named.get(&full).or_else(|| self.named.get(name)) {
            Some(&known) => drop(self.references.insert(id, known)),
            None => self.pending.push((id, full)),
        }
    }

    fn object(&mut self, id: TypeId, object: &'a Object, namespace: Option<&str>) -> Parsed<()> {
        if let Some(inner @ (Value::Object(_) | Value::Array(_))) = object.get("type").filter(|_| self.is_lenient) {
            self.unread.push(Unread {
                id,
                json: inner,
                namespace: namespace.map(str::to_owned),
            });
            return Ok(());
        }
        let Some(type_name) = object.get("type").and_then(Value::as_str) else {
            return invalid(format!("No type: {}", shorten(object)));
        };
        if let Some(shape) = Shape::primitive(type_name) {
            self.types[id] = Type {
                shape,
                attributes: attributes(object),
            };
            return Ok(());
        }
        match type_name {
            "record" | "error" | "enum" | "fixed" if self.is_repeated(id, object, namespace)? => Ok(()),
            "record" | "error" => self.record(id, object, namespace),
            "enum" => self.symbols(id, object, namespace),
            "fixed" => self.fixed(id, object, namespace),
            "array" => {
                let items = self.inner(object, "items", namespace)?;
                self.types[id] = Type {
                    shape: Shape::Array(items),
                    attributes: self.container_attributes(object)?,
                };
                Ok(())
            }
            "map" => {
                let values = self.inner(object, "values", namespace)?;
                self.types[id] = Type {
                    shape: Shape::Map(values),
                    attributes: self.container_attributes(object)?,
                };
                Ok(())
            }
            name => {
                self.name(id, name, namespace);
                Ok(())
            }
        }
    }

    /// Makes a definition that equals an earlier one a reference to it, if the parser is lenient.
    fn is_repeated(&mut self, id: TypeId, object: &'a Object, namespace: Option<&str>) -> Parsed<bool> {
        if !self.is_lenient {
            return Ok(false);
        }
        let full = self.names(object, namespace)?.name.full();
        let first = *self.definitions.entry(full.clone()).or_insert(object);
        let is_same = ["type", "fields", "symbols", "size", "logicalType", "scale"]
            .iter()
            .all(|key| first.get(key) == object.get(key));
        let known = self.named.get(&full).filter(|_| is_same);
        self.references.extend(known.map(|known| (id, *known)));
        Ok(known.is_some())
    }

    pub(super) fn container_attributes(&self, object: &Object) -> Parsed<Attributes> {
        self.or_lenient(container_attributes(object), || attributes(object))
    }

    /// The result, or for a lenient parser something in place of an error.
    pub(super) fn or_lenient<T>(&self, result: Parsed<T>, instead: impl FnOnce() -> T) -> Parsed<T> {
        result.or_else(|e| if self.is_lenient { Ok(instead()) } else { Err(e) })
    }

    fn inner(&mut self, object: &'a Object, key: &str, namespace: Option<&str>) -> Parsed<TypeId> {
        match object.get(key) {
            Some(json) => Ok(self.defer(json, namespace)),
            None => invalid(format!("The {key} have no type: {}", shorten(object))),
        }
    }

    /// Replaces references to named types with the types.
    fn resolve(&mut self, first: TypeId) -> Parsed<()> {
        for (id, full) in self.pending.drain(..) {
            let Some(&definition) = self.named.get(&full) else {
                return invalid(format!("Undefined schema: {full}"));
            };
            self.references.insert(id, definition);
        }
        let replace = |id: &mut TypeId| *id = self.references.get(id).copied().unwrap_or(*id);
        for Type { shape, .. } in &mut self.types[first..] {
            match shape {
                Shape::Array(inner) | Shape::Map(inner) => replace(inner),
                Shape::Union(branches) => branches.iter_mut().for_each(replace),
                Shape::Record(record) => record.fields.iter_mut().for_each(|field| replace(&mut field.schema)),
                _ => {}
            }
        }
        Ok(())
    }

    /// Checks what needs complete types: the branches of unions, and defaults.
    fn check(&mut self, first: TypeId) -> Parsed<()> {
        for Type { shape, .. } in &self.types[first..] {
            let Shape::Union(branches) = shape else { continue };
            let mut seen = HashSet::new();
            for &branch in branches {
                let shape = &self.types[branch].shape;
                if matches!(shape, Shape::Union(_)) {
                    return invalid("A union may not be directly inside a union");
                }
                if !seen.insert(shape.branch_name()) && !self.is_lenient {
                    return invalid(format!("Duplicate in union: {}", shape.branch_name()));
                }
            }
        }
        Defaults::default().check(&mut self.types, first, self.is_lenient)
    }
}
