//! The [`Blueprint`] of a JSON Schema. A form stands for several schemas that all hold for a value.

mod all;

use std::collections::{BTreeSet, HashMap};

use self::all::{All, inner, items};
use super::Schema;
use super::documents::{Place, Places};
use crate::InvalidSchema;
use crate::blueprint::{Blueprint, Branch, Field, Form, FormId, List, Presence};
use crate::value::Value;

const MAX_FORMS: usize = 100_000;

/// The forms make values that are likely to meet these, but not certain.
const UNTOLD: [&str; 15] = [
    "$dynamicRef",
    "$recursiveRef",
    "contains",
    "dependencies",
    "dependentRequired",
    "dependentSchemas",
    "if",
    "maxProperties",
    "minProperties",
    "not",
    "oneOf",
    "patternProperties",
    "propertyNames",
    "unevaluatedItems",
    "unevaluatedProperties",
];

/// Where a value is in memory.
type Address = usize;

fn address(json: &Value) -> Address {
    std::ptr::from_ref(json).addr()
}

struct Builder<'a> {
    places: &'a Places<'a>,
    blueprint: Blueprint,
    /// By the schemas and the decided choices.
    known: HashMap<(BTreeSet<Address>, BTreeSet<Address>), FormId>,
    unread: Vec<(FormId, All<'a>)>,
}

impl Schema {
    pub(crate) fn blueprint(&self) -> Result<Blueprint, InvalidSchema> {
        let (places, root) = self.places()?;
        let mut builder = Builder {
            places: &places,
            blueprint: Blueprint::default(),
            known: HashMap::new(),
            unread: Vec::new(),
        };
        builder.blueprint.root = builder.of([root]);
        while let Some((id, all)) = builder.unread.pop() {
            if builder.blueprint.forms.len() > MAX_FORMS {
                return Err(InvalidSchema(format!(
                    "its allOf, anyOf and oneOf make more than {MAX_FORMS} combinations"
                )));
            }
            builder.blueprint.forms[id] = builder.form(all);
        }
        Ok(builder.blueprint)
    }
}

impl<'a> Builder<'a> {
    fn of(&mut self, schemas: impl IntoIterator<Item = Place<'a>>) -> FormId {
        self.with(All::default(), schemas)
    }

    fn with(&mut self, mut all: All<'a>, more: impl IntoIterator<Item = Place<'a>>) -> FormId {
        let mut seen = BTreeSet::from_iter(all.schemas.iter().map(|place| address(place.json)));
        let mut more = std::collections::VecDeque::from_iter(more);
        while let Some(place) = more.pop_front() {
            if !seen.insert(address(place.json)) {
                continue;
            }
            let references = ["$ref", "$dynamicRef", "$recursiveRef"].into_iter();
            for reference in references.filter_map(|key| inner(&place, key)?.json.as_str()) {
                match self.places.find(&place.scope, reference) {
                    Some(target) => more.push_back(target),
                    None => {
                        return self.blueprint.add(Form::Impossible(format!(
                            "its reference {reference} cannot be resolved"
                        )));
                    }
                }
            }
            more.extend(inner(&place, "allOf").iter().flat_map(items));
            all.schemas.push(place);
        }
        *self.known.entry((seen, all.decided.clone())).or_insert_with(|| {
            let id = self.blueprint.add(Form::Null);
            self.unread.push((id, all));
            id
        })
    }

    fn form(&mut self, mut all: All<'a>) -> Form {
        if all.schemas.iter().any(|place| *place.json == Value::Bool(false)) {
            return Form::Impossible("its schema is false".to_owned());
        }
        self.blueprint.is_partial |= UNTOLD.iter().any(|key| all.has(key));
        if let Some(ways) = all.decide() {
            let branches = ways.into_iter().map(|more| Branch {
                name: None,
                form: self.with(all.clone(), more),
            });
            return Form::Choice(branches.collect());
        }
        if let Some(values) = all.listed() {
            self.blueprint.is_partial |= all.implied_type().is_some();
            return Form::Listed(values);
        }
        let mut branches = Vec::new();
        for name in all.types() {
            let form = match name {
                "null" => Form::Null,
                "boolean" => Form::boolean(),
                "integer" | "number" => all.numbers(name == "integer"),
                "array" => self.list(&all),
                "object" => self.object(&all),
                _ => all.text(),
            };
            branches.push(Branch {
                name: None,
                form: self.blueprint.add(form),
            });
        }
        Form::Choice(branches)
    }

    fn list(&mut self, all: &All<'a>) -> Form {
        let (mut tuples, mut rests) = (Vec::new(), Vec::new());
        for place in &all.schemas {
            let is_tuple = inner(place, "items").is_some_and(|items| items.json.as_array().is_some());
            let (tuple, rest) = if is_tuple {
                ("items", "additionalItems")
            } else {
                ("prefixItems", "items")
            };
            tuples.push(inner(place, tuple).as_ref().map(items).unwrap_or_default());
            rests.push(inner(place, rest));
        }
        let mut first = Vec::new();
        for index in 0..tuples.iter().map(Vec::len).max().unwrap_or(0) {
            first.push(
                self.of(tuples
                    .iter()
                    .zip(&rests)
                    .filter_map(|(tuple, rest)| tuple.get(index).or(rest.as_ref()).cloned())),
            );
        }
        let (rests, mut size) = (
            Vec::from_iter(rests.into_iter().flatten()),
            all.size("minItems", "maxItems"),
        );
        for contained in all.each("contains") {
            let count = all.size("minContains", "maxContains").min.clamp(1, MAX_FORMS);
            first.extend(std::iter::repeat_n(
                self.of(rests.iter().cloned().chain([contained])),
                count,
            ));
            size.min = size.min.max(first.len().min(size.max));
        }
        let is_unique = all.each("uniqueItems").any(|flag| *flag.json == Value::Bool(true));
        // 1 equals 1.0, and drafts differ about tuples.
        self.blueprint.is_partial |= is_unique || !first.is_empty();
        Form::List(List {
            first,
            rest: self.of(rests),
            size,
            is_unique,
        })
    }

    fn object(&mut self, all: &All<'a>) -> Form {
        let required = Vec::from_iter(
            all.each("required")
                .flat_map(|names| items(&names))
                .filter_map(|name| name.json.as_str()),
        );
        let declared = all
            .each("properties")
            .filter_map(|properties| properties.json.as_object());
        let mut names =
            Vec::from_iter(declared.flat_map(|properties| properties.iter().map(|(name, _)| name.to_owned())));
        names.extend(required.iter().map(|name| (*name).to_owned()));
        let mut seen = BTreeSet::new();
        names.retain(|name| seen.insert(name.clone()));
        let size = all.size("minProperties", "maxProperties");
        if names.is_empty() {
            let (keys, values) = match all
                .each("patternProperties")
                .find_map(|all| Some((all.json.as_object()?.iter().next()?, all.scope)))
            {
                Some(((pattern, schema), scope)) => (
                    self.blueprint.add(all::matching(pattern)),
                    self.of([scope.place(schema)]),
                ),
                None => (
                    self.of(all.each("propertyNames")),
                    self.of(all.each("additionalProperties")),
                ),
            };
            return Form::Map { keys, values, size };
        }
        names.extend((names.len()..size.min.min(MAX_FORMS)).map(|number| format!("field{number}")));
        let (needs_all, mut room) = (names.len() <= size.min, size.max.saturating_sub(required.len()));
        let mut fields = Vec::new();
        for name in names {
            let is_required = needs_all || required.contains(&name.as_str());
            if is_required || room > 0 {
                room -= usize::from(!is_required);
                let presence = if is_required {
                    Presence::Required
                } else {
                    Presence::Optional
                };
                fields.push(Field {
                    form: self.of(all.of_property(&name)),
                    name,
                    presence,
                });
            }
        }
        Form::Object(fields)
    }
}
