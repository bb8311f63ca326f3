//! The text of a schema, in the order in which Avro prints it.

use std::borrow::Cow;
use std::collections::HashSet;

use super::model::{Attributes, Field, Name, Names, Order, Shape, TypeId, Types};
use crate::value::{MAX_DEPTH, Numbers, push_string};

pub struct Printer<'a> {
    types: &'a Types,
    /// Names that are written without their definitions.
    known: HashSet<String>,
    /// Whether attributes and aliases are sorted by name.
    sorted: bool,
    /// How many lists and objects are open.
    depth: usize,
    pub text: String,
}

impl<'a> Printer<'a> {
    pub fn new(types: &'a Types, known: HashSet<String>, sorted: bool) -> Self {
        Self {
            types,
            known,
            sorted,
            depth: 0,
            text: String::new(),
        }
    }

    /// Stops where the text has become too deep to be read.
    pub fn schema(&mut self, id: TypeId, namespace: Option<&str>) {
        if self.depth > MAX_DEPTH {
            return;
        }
        let types = self.types;
        let schema = &types[id];
        if let Some(names) = schema.shape.names() {
            if !self.known.insert(names.name.full()) {
                return push_string(&mut self.text, &names.name.within(namespace));
            }
            return self.named(id, names, namespace);
        }
        if let Shape::Union(branches) = &schema.shape {
            return self.list(branches, |printer, &branch| printer.schema(branch, namespace));
        }
        let type_name = schema.shape.type_name();
        let (inner, key) = match &schema.shape {
            Shape::Array(items) => (Some(*items), "items"),
            Shape::Map(values) => (Some(*values), "values"),
            _ => (None, ""),
        };
        if inner.is_none() && schema.attributes.is_empty() {
            return push_string(&mut self.text, type_name);
        }
        self.text.push_str("{\"type\":");
        push_string(&mut self.text, type_name);
        if let Some(inner) = inner {
            self.key(key);
            self.depth += 1;
            self.schema(inner, namespace);
            self.depth -= 1;
        }
        self.attributes(&schema.attributes);
        self.text.push('}');
    }

    fn named(&mut self, id: TypeId, names: &Names, namespace: Option<&str>) {
        let types = self.types;
        let schema = &types[id];
        let own = names.name.namespace.as_deref();
        let type_name = match &schema.shape {
            Shape::Record(record) if record.is_error => "error",
            shape => shape.type_name(),
        };
        self.text.push_str("{\"type\":");
        push_string(&mut self.text, type_name);
        self.string("name", &names.name.short);
        if own != namespace {
            self.string("namespace", own.unwrap_or_default());
        }
        self.optional("doc", names.doc.as_deref());
        match &schema.shape {
            Shape::Record(record) => {
                self.key("fields");
                self.depth += 2;
                self.list(&record.fields, |printer, field| printer.field(field, own));
                self.depth -= 2;
            }
            Shape::Enum(symbols) => {
                self.key("symbols");
                self.list(&symbols.symbols, |printer, symbol| {
                    push_string(&mut printer.text, symbol)
                });
                self.optional("default", symbols.default.as_deref());
            }
            Shape::Fixed(fixed) => {
                self.key("size");
                self.text.push_str(&fixed.size.to_string());
            }
            _ => {}
        }
        self.attributes(&schema.attributes);
        self.aliases(&names.aliases, |alias: &Name| alias.within(own));
        self.text.push('}');
    }

    fn field(&mut self, field: &Field, namespace: Option<&str>) {
        self.text.push_str("{\"name\":");
        push_string(&mut self.text, &field.name);
        self.key("type");
        self.schema(field.schema, namespace);
        self.optional("doc", field.doc.as_deref());
        if let Some(default) = &field.default {
            self.key("default");
            default.push(&mut self.text, Numbers::Doubles);
        }
        match field.order {
            Order::Ascending => {}
            Order::Descending => self.string("order", "descending"),
            Order::Ignore => self.string("order", "ignore"),
        }
        self.aliases(&field.aliases, Clone::clone);
        self.attributes(&field.attributes);
        self.text.push('}');
    }

    fn list<T>(&mut self, items: &[T], mut print: impl FnMut(&mut Self, &T)) {
        self.text.push('[');
        self.depth += 1;
        for (index, item) in items.iter().enumerate() {
            if index > 0 {
                self.text.push(',');
            }
            print(self, item);
        }
        self.depth -= 1;
        self.text.push(']');
    }

    fn aliases<T>(&mut self, aliases: &[T], name: impl Fn(&T) -> String) {
        if !aliases.is_empty() {
            self.key("aliases");
            let mut names: Vec<_> = aliases.iter().map(name).collect();
            if self.sorted {
                names.sort();
            }
            self.list(&names, |printer, name| push_string(&mut printer.text, name));
        }
    }

    fn attributes(&mut self, attributes: &Attributes) {
        let mut attributes = Cow::Borrowed(attributes);
        if self.sorted {
            attributes.to_mut().sort_by(|(left, _), (right, _)| left.cmp(right));
        }
        for (key, value) in attributes.iter() {
            self.key(key);
            value.push(&mut self.text, Numbers::Doubles);
        }
    }

    fn key(&mut self, key: &str) {
        self.text.push(',');
        push_string(&mut self.text, key);
        self.text.push(':');
    }

    fn string(&mut self, key: &str, value: &str) {
        self.key(key);
        push_string(&mut self.text, value);
    }

    fn optional(&mut self, key: &str, value: Option<&str>) {
        if let Some(value) = value {
            self.string(key, value);
        }
    }
}
