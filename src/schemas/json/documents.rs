//! Where references lead.

use std::collections::HashMap;
use std::rc::Rc;

use percent_encoding::percent_decode_str;

use super::address::resolve;
use super::keywords::Draft;
use crate::value::{Object, Value};

/// A schema somewhere in a document.
#[derive(Clone)]
pub struct Place<'a> {
    pub json: &'a Value,
    /// The scope inside the schema.
    pub scope: Scope<'a>,
}

/// What references are relative to.
#[derive(Clone)]
pub struct Scope<'a> {
    /// The whole document, and the address that it was added under.
    document: (&'a Value, Rc<str>),
    /// The nearest schema with an address of its own, or else the document.
    resource: &'a Value,
    address: Rc<str>,
    pub draft: Draft,
}

impl<'a> Scope<'a> {
    /// The place of a schema in this scope. It may have an address and a draft of its own.
    pub fn place(&self, json: &'a Value) -> Place<'a> {
        let mut scope = self.clone();
        if let Some(id) = id(json).filter(|id| !id.is_empty()) {
            scope.address = resolve(&self.address, id).into();
            if !id.starts_with('#') {
                scope.resource = json;
                scope.draft = Draft::named(json).unwrap_or(self.draft);
            }
        }
        Place { json, scope }
    }
}

/// All schemas that have an address or a name.
#[derive(Default)]
pub struct Places<'a> {
    named: HashMap<String, Place<'a>>,
}

impl<'a> Places<'a> {
    /// Adds a document under a name, and the named schemas inside it. It is of `draft` unless it names another.
    pub fn add(&mut self, name: &str, json: &'a Value, draft: Draft) -> Place<'a> {
        let place = document(json, name.into(), draft);
        self.named.entry(name.to_owned()).or_insert_with(|| place.clone());
        self.add_inside(&place);
        place
    }

    fn add_inside(&mut self, place: &Place<'a>) {
        self.add_names(place);
        let items = place.json.as_array().unwrap_or_default().iter();
        let values = place.json.as_object().into_iter().flat_map(Object::values);
        for json in items.chain(values) {
            self.add_inside(&place.scope.place(json));
        }
    }

    fn add_names(&mut self, place: &Place<'a>) {
        let Some(object) = place.json.as_object() else { return };
        let address = &place.scope.address;
        let own = id(place.json).map(|_| address.trim_end_matches('#').to_owned());
        let anchors = ["$anchor", "$dynamicAnchor"].iter().filter_map(|key| text(object, key));
        for name in own
            .into_iter()
            .chain(anchors.map(|anchor| resolve(address, &format!("#{anchor}"))))
        {
            self.named.entry(name).or_insert_with(|| place.clone());
        }
    }

    pub fn find(&self, from: &Scope<'a>, reference: &str) -> Option<Place<'a>> {
        if let Some(pointer) = reference.strip_prefix('#').filter(|pointer| pointer.starts_with('/')) {
            let resource = Place {
                json: from.resource,
                scope: from.clone(),
            };
            // Many schemas mean the file, although they have an `$id` on the way.
            let (json, name) = &from.document;
            return follow(resource, pointer).or_else(|| follow(document(json, name.clone(), from.draft), pointer));
        }
        // A registry knows a schema by the name in the reference, wherever the schema with the reference is.
        let as_written = || self.at(reference).filter(|_| !reference.starts_with('#'));
        self.at(&resolve(&from.address, reference)).or_else(as_written)
    }

    fn at(&self, address: &str) -> Option<Place<'a>> {
        if let Some(place) = self.named.get(address.trim_end_matches('#')) {
            return Some(place.clone());
        }
        let (name, pointer) = address.split_once('#')?;
        follow(self.named.get(name)?.clone(), pointer)
    }
}

fn document(json: &Value, name: Rc<str>, draft: Draft) -> Place<'_> {
    let around = Scope {
        document: (json, name.clone()),
        resource: json,
        address: name,
        draft: Draft::named(json).unwrap_or(draft),
    };
    around.place(json)
}

/// Visits a value's objects at all depths.
pub fn each_object<'a>(json: &'a Value, visit: &mut impl FnMut(&'a Object)) {
    let mut unvisited = vec![json];
    while let Some(json) = unvisited.pop() {
        unvisited.extend(json.as_array().unwrap_or_default());
        if let Some(object) = json.as_object() {
            visit(object);
            unvisited.extend(object.values());
        }
    }
}

pub fn id(json: &Value) -> Option<&str> {
    let object = json.as_object()?;
    text(object, "$id").or_else(|| text(object, "id"))
}

fn text<'a>(object: &'a Object, key: &str) -> Option<&'a str> {
    object.get(key).and_then(Value::as_str)
}

fn follow<'a>(start: Place<'a>, pointer: &str) -> Option<Place<'a>> {
    if !pointer.starts_with('/') {
        return None;
    }
    pointer.split('/').skip(1).try_fold(start, |place, step| {
        let step = percent_decode_str(step)
            .decode_utf8_lossy()
            .replace("~1", "/")
            .replace("~0", "~");
        let inner = match place.json {
            Value::Object(object) => object.get(&step),
            Value::Array(items) => items.get(step.parse::<usize>().ok()?),
            _ => None,
        };
        Some(place.scope.place(inner?))
    })
}
