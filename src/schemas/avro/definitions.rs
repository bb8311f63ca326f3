//! Definitions of named types.

use std::collections::HashSet;

use super::attributes::{aliases, attributes, field_attributes, shorten, text};
use super::model::{Attributes, Enum, Field, Fixed, Name, Names, Order, Record, Shape, Type, TypeId};
use super::parser::{Parsed, Parser, invalid};
use crate::value::{Number, Object, Value};

/// Java's limit for the size of a fixed.
const MAX_FIXED: i64 = i32::MAX as i64 - 8;

impl<'a> Parser<'a> {
    pub(super) fn record(&mut self, id: TypeId, object: &'a Object, namespace: Option<&str>) -> Parsed<()> {
        let names = self.names(object, namespace)?;
        let full = names.name.full();
        let Some(fields) = object.get("fields").and_then(Value::as_array) else {
            return invalid(format!("The record {full} has no list of fields"));
        };
        if self.named.insert(full.clone(), id).is_some() {
            return invalid(format!("Can't redefine: {full}"));
        }
        let namespace = names.name.namespace.as_deref();
        let fields = fields
            .iter()
            .map(|field| self.field(field, namespace))
            .collect::<Parsed<Vec<_>>>()?;
        let mut seen = HashSet::new();
        if let Some(twice) = fields.iter().find(|field| !seen.insert(&field.name)) {
            return invalid(format!("Duplicate field {} in record {full}", twice.name));
        }
        let is_error = object.get("type").and_then(Value::as_str) == Some("error");
        let attributes = self.container_attributes(object)?;
        self.types[id] = Type {
            shape: Shape::Record(Record {
                names,
                is_error,
                fields,
            }),
            attributes,
        };
        Ok(())
    }

    fn field(&mut self, json: &'a Value, namespace: Option<&str>) -> Parsed<Field> {
        let Some(object) = json.as_object() else {
            return invalid(format!("A field must be an object, not {}", json.kind()));
        };
        let Some(name) = text(object, "name") else {
            return invalid(format!("No field name: {}", shorten(object)));
        };
        self.check_name(&name)?;
        let Some(schema) = object.get("type") else {
            return invalid(format!("No field type: {}", shorten(object)));
        };
        let order = match object.get("order") {
            None => Order::Ascending,
            Some(order) => match order.as_str().unwrap_or_default().to_uppercase().as_str() {
                "ASCENDING" => Order::Ascending,
                "DESCENDING" => Order::Descending,
                "IGNORE" => Order::Ignore,
                _ if self.is_lenient => Order::Ascending,
                _ => {
                    return invalid(format!(
                        "The order of field {name} must be ascending, descending or ignore"
                    ));
                }
            },
        };
        Ok(Field {
            name,
            schema: self.defer(schema, namespace),
            doc: text(object, "doc"),
            default: object.get("default").cloned(),
            order,
            aliases: self.or_lenient(aliases(object), Vec::new)?,
            attributes: field_attributes(object),
        })
    }

    pub(super) fn symbols(&mut self, id: TypeId, object: &Object, namespace: Option<&str>) -> Parsed<()> {
        let names = self.names(object, namespace)?;
        let full = names.name.full();
        let Some(list) = object.get("symbols").and_then(Value::as_array) else {
            return invalid(format!("The enum {full} has no list of symbols"));
        };
        let mut seen = HashSet::new();
        let mut symbols = Vec::with_capacity(list.len());
        for symbol in list {
            let symbol = symbol.as_str().unwrap_or_default();
            self.check_name(symbol)?;
            if !seen.insert(symbol) && !self.is_lenient {
                return invalid(format!("Duplicate enum symbol: {symbol}"));
            }
            symbols.push(symbol.to_owned());
        }
        let default = text(object, "default").filter(|default| !self.is_lenient || seen.contains(default.as_str()));
        if let Some(default) = default.as_ref().filter(|default| !seen.contains(default.as_str())) {
            return invalid(format!(
                "The default {default} of enum {full} is not one of its symbols"
            ));
        }
        let mut attributes = attributes(object);
        attributes.retain(|(key, _)| key != "default");
        self.define(
            id,
            Shape::Enum(Enum {
                names,
                symbols,
                default,
            }),
            attributes,
        )
    }

    pub(super) fn fixed(&mut self, id: TypeId, object: &Object, namespace: Option<&str>) -> Parsed<()> {
        let names = self.names(object, namespace)?;
        match object.get("size").and_then(Value::as_number).and_then(Number::as_i64) {
            Some(size @ 0..=MAX_FIXED) => self.define(
                id,
                Shape::Fixed(Fixed {
                    names,
                    size: size as usize,
                }),
                attributes(object),
            ),
            _ => invalid(format!("Invalid or no size: {}", shorten(object))),
        }
    }

    /// Defines an enum or a fixed. The same definition may be repeated.
    fn define(&mut self, id: TypeId, shape: Shape, attributes: Attributes) -> Parsed<()> {
        let full = shape.branch_name();
        if let Some(&known) = self.named.get(&full) {
            let same = match (&self.types[known].shape, &shape) {
                (Shape::Enum(known), Shape::Enum(new)) => known.symbols == new.symbols,
                (Shape::Fixed(known), Shape::Fixed(new)) => known.size == new.size,
                _ => false,
            };
            if !same || !self.types[known].attributes.is_empty() {
                return invalid(format!("Can't redefine: {full}"));
            }
        } else {
            self.named.insert(full, id);
        }
        self.types[id] = Type { shape, attributes };
        Ok(())
    }

    pub(super) fn names(&self, object: &Object, namespace: Option<&str>) -> Parsed<Names> {
        let Some(name) = text(object, "name") else {
            return invalid(format!("No name in schema: {}", shorten(object)));
        };
        let own = text(object, "namespace");
        let name = Name::new(&name, own.as_deref().or(namespace));
        self.check_name(&name.short)?;
        name.namespace
            .iter()
            .flat_map(|space| space.split('.'))
            .try_for_each(|part| self.check_name(part))?;
        if name.namespace.is_none() && Shape::primitive(&name.short).is_some() {
            return invalid(format!("Schemas may not be named after primitives: {}", name.short));
        }
        let mut known = HashSet::new();
        let aliases = self
            .or_lenient(aliases(object), Vec::new)?
            .into_iter()
            .map(|alias| Name::new(&alias, name.namespace.as_deref()));
        let aliases: Vec<_> = aliases.filter(|alias| known.insert(alias.clone())).collect();
        aliases.iter().try_for_each(|alias| self.check_name(&alias.short))?;
        Ok(Names {
            name,
            aliases,
            doc: text(object, "doc"),
        })
    }

    fn check_name(&self, name: &str) -> Parsed<()> {
        self.or_lenient(check_name(name), || ())
    }
}

fn check_name(name: &str) -> Parsed<()> {
    let mut letters = name.chars();
    match letters.next() {
        None => invalid("Empty name"),
        Some(first) if !first.is_alphabetic() && first != '_' => invalid(format!("Illegal initial character: {name}")),
        Some(_) if letters.any(|letter| !letter.is_alphanumeric() && letter != '_') => {
            invalid(format!("Illegal character in: {name}"))
        }
        Some(_) => Ok(()),
    }
}
