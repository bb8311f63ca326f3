//! From JSON to rules, as in everit's library, which the registry uses.
//!
//! Keywords that do not belong to the `type` make schemas of their own, which must all match. So `{"type": "string",
//! "enum": ["a"]}` is a combination of two schemas, and this shows when schemas are compared.

use std::collections::HashMap;

use super::documents::{Place, Places, Scope};
use super::keywords::{self, Draft, Kind, invalid};
use super::model::{
    Additional, ArrayRules, Combination, NumberRules, ObjectRules, Rules, Subschema, SubschemaId, Subschemas,
};
use super::pattern::check_pattern;
use crate::InvalidSchema;
use crate::value::{Object, Value};

/// The maximum number of schemas and `enum` values. References to overlapping parts of a schema multiply them.
const MAX_SIZE: usize = 400_000;

/// Loads schemas. Nested ones are loaded later, because a recursive loader would need too much stack.
pub struct Loader<'a> {
    places: &'a Places<'a>,
    /// That of the schema which is being loaded.
    draft: Draft,
    subschemas: Subschemas,
    /// How many values `enum` has, in all schemas.
    values: usize,
    /// What references lead to. The schema itself is loaded once more if it refers to itself, as in the registry.
    targets: HashMap<*const Value, SubschemaId>,
    unread: Vec<(SubschemaId, Place<'a>)>,
}

type Loaded<T> = Result<T, InvalidSchema>;

impl<'a> Loader<'a> {
    pub fn new(places: &'a Places<'a>) -> Self {
        Self {
            places,
            draft: Draft::Seven,
            subschemas: Vec::new(),
            values: 0,
            targets: HashMap::new(),
            unread: Vec::new(),
        }
    }

    /// Loads a schema and all that it refers to. Its rules are the first.
    pub fn load(mut self, root: Place<'a>) -> Loaded<Subschemas> {
        self.defer(root);
        while let Some((id, place)) = self.unread.pop() {
            if self.subschemas.len() + self.values > MAX_SIZE {
                return invalid("The schema is too large, because its references overlap");
            }
            self.draft = place.scope.draft;
            self.subschemas[id].rules = match place.json {
                Value::Bool(true) => Rules::Anything,
                Value::Bool(false) => Rules::Nothing,
                Value::Object(object) => {
                    keywords::check_annotations(object, self.draft)?;
                    self.subschemas[id].has_default = object.contains("default");
                    self.object(object, &place.scope)?
                }
                other => return invalid(format!("A schema must be an object or a boolean, not {}", other.kind())),
            };
        }
        Ok(self.subschemas)
    }

    fn defer(&mut self, place: Place<'a>) -> SubschemaId {
        let id = self.add(Rules::Anything);
        self.unread.push((id, place));
        id
    }

    fn schema(&mut self, json: &'a Value, scope: &Scope<'a>) -> SubschemaId {
        self.defer(scope.place(json))
    }

    fn reference(&mut self, reference: &str, scope: &Scope<'a>) -> Loaded<Rules> {
        let Some(place) = self.places.find(scope, reference) else {
            return invalid(format!("Cannot resolve the reference {reference}"));
        };
        let address = std::ptr::from_ref(place.json);
        let target = match self.targets.get(&address) {
            Some(&target) => target,
            None => self.defer(place),
        };
        self.targets.insert(address, target);
        Ok(Rules::Reference(target))
    }

    /// The rules of an object: one, or a combination of several.
    fn object(&mut self, object: &'a Object, scope: &Scope<'a>) -> Loaded<Rules> {
        let mut parts = Vec::new();
        if let Some(reference) = keywords::reference(object)? {
            let reference = self.reference(reference, scope)?;
            if !self.draft.is_newer() {
                return Ok(reference);
            }
            parts.push(reference);
        }
        if self.draft.is_newer() {
            self.schemas(object, "$defs", scope)?;
        }
        if let Some(values) = keywords::list(object, "enum")? {
            self.values += values.len();
            parts.push(Rules::Enum(values.to_vec()));
        }
        for combination in [Combination::All, Combination::Any, Combination::One] {
            if let Some(schemas) = keywords::list(object, combination.keyword())? {
                let schemas = schemas.iter().map(|json| self.schema(json, scope)).collect();
                parts.push(Rules::Combined(combination, schemas));
            }
        }
        if let Some(json) = object.get("not") {
            parts.push(Rules::Not(self.schema(json, scope)));
        }
        if let Some(value) = object.get("const").filter(|_| self.draft > Draft::Four) {
            parts.push(Rules::Const(value.clone()));
        }
        parts.extend(self.typed_parts(object, scope)?);
        let conditions: Vec<_> = ["if", "then", "else"]
            .iter()
            .filter_map(|keyword| object.get(keyword))
            .collect();
        let has_conditions = match self.draft {
            Draft::Four | Draft::Six => false,
            Draft::Seven => !conditions.is_empty(),
            Draft::Nineteen | Draft::Twenty => object.contains("if"),
        };
        if has_conditions {
            for json in conditions {
                self.schema(json, scope);
            }
            parts.push(Rules::Conditional);
        }
        Ok(match parts.len() {
            0 | 1 => parts.pop().unwrap_or(Rules::Anything),
            _ => Rules::Combined(
                Combination::All,
                parts.into_iter().map(|rules| self.add(rules)).collect(),
            ),
        })
    }

    /// The rules of the `type`, and those of keywords that belong to other types.
    fn typed_parts(&mut self, object: &'a Object, scope: &Scope<'a>) -> Loaded<Vec<Rules>> {
        let kinds = keywords::kinds(object)?;
        let mut parts = kinds
            .iter()
            .map(|&kind| self.typed(kind, object, scope))
            .collect::<Loaded<Vec<_>>>()?;
        if matches!(object.get("type"), Some(Value::Array(_))) {
            let types = parts.into_iter().map(|rules| self.add(rules)).collect();
            parts = vec![Rules::Combined(Combination::Any, types)];
        }
        for kind in [Kind::Array, Kind::Object, Kind::Number, Kind::String] {
            let is_covered = kinds.contains(&kind) || kind == Kind::Number && kinds.contains(&Kind::Integer);
            if !is_covered && kind.keywords(self.draft).any(|keyword| object.contains(keyword)) {
                parts.push(self.typed(kind, object, scope)?);
            }
        }
        Ok(parts)
    }

    fn add(&mut self, rules: Rules) -> SubschemaId {
        self.subschemas.push(Subschema {
            rules,
            has_default: false,
        });
        self.subschemas.len() - 1
    }

    fn typed(&mut self, kind: Kind, object: &'a Object, scope: &Scope<'a>) -> Loaded<Rules> {
        let limits = keywords::limits(object, kind, self.draft)?;
        Ok(match kind {
            Kind::Boolean => Rules::Boolean,
            Kind::Null => Rules::Null,
            Kind::String => Rules::String(limits, keywords::pattern(object)?),
            Kind::Number | Kind::Integer => {
                let multiple_of = keywords::number(object, "multipleOf")?;
                if multiple_of == Some(0.0) {
                    return invalid("multipleOf must not be 0");
                }
                Rules::Number(
                    limits,
                    NumberRules {
                        integer: kind == Kind::Integer,
                        multiple_of,
                    },
                )
            }
            Kind::Object => Rules::Object(limits, Box::new(self.object_rules(object, scope)?)),
            Kind::Array => Rules::Array(limits, Box::new(self.array_rules(object, scope)?)),
        })
    }

    fn object_rules(&mut self, object: &'a Object, scope: &Scope<'a>) -> Loaded<ObjectRules> {
        let mut rules = ObjectRules {
            properties: self.schemas(object, "properties", scope)?,
            patterns: self.schemas(object, "patternProperties", scope)?,
            additional: self.additional(object, "additionalProperties", scope)?,
            required: keywords::names(object, "required")?,
            ..ObjectRules::default()
        };
        rules
            .patterns
            .iter()
            .try_for_each(|(pattern, _)| check_pattern(pattern))?;
        if self.draft > Draft::Four {
            rules.names = object.get("propertyNames").map(|json| self.schema(json, scope));
        }
        let dependencies: &[_] = if self.draft.is_newer() {
            &["dependentRequired", "dependentSchemas"]
        } else {
            &["dependencies"]
        };
        for keyword in dependencies {
            for (name, dependency) in keywords::object(object, keyword)?.into_iter().flat_map(Object::iter) {
                match dependency {
                    Value::Array(names) => {
                        rules
                            .dependent_names
                            .push((name.to_owned(), keywords::strings(names, keyword)?));
                    }
                    json => rules
                        .dependent_schemas
                        .push((name.to_owned(), self.schema(json, scope))),
                }
            }
        }
        rules.dependent_names.retain(|(_, names)| !names.is_empty());
        Ok(rules)
    }

    fn array_rules(&mut self, object: &'a Object, scope: &Scope<'a>) -> Loaded<ArrayRules> {
        // Before `prefixItems` existed, `items` could list the schemas of the first items.
        let (first, others) = match (self.draft, object.get("items")) {
            (draft, Some(Value::Array(first))) if draft < Draft::Twenty => (Some(first.as_slice()), "additionalItems"),
            (draft, _) if draft.is_newer() => (keywords::list(object, "prefixItems")?, "items"),
            _ => (None, "additionalItems"),
        };
        let mut rules = ArrayRules {
            unique: keywords::boolean(object, "uniqueItems")?.unwrap_or_default(),
            ..ArrayRules::default()
        };
        match first {
            None => rules.all = object.get("items").map(|json| self.schema(json, scope)),
            Some(first) => rules.first = first.iter().map(|json| self.schema(json, scope)).collect(),
        }
        if first.is_some() || !self.draft.is_newer() {
            rules.additional = self.additional(object, others, scope)?;
        }
        if let Some(json) = object.get("contains").filter(|_| self.draft > Draft::Four) {
            self.schema(json, scope);
        }
        Ok(rules)
    }

    fn schemas(&mut self, object: &'a Object, keyword: &str, scope: &Scope<'a>) -> Loaded<Vec<(String, SubschemaId)>> {
        let schemas = keywords::object(object, keyword)?.into_iter().flat_map(Object::iter);
        schemas
            .map(|(name, json)| Ok((name.to_owned(), self.schema(json, scope))))
            .collect()
    }

    fn additional(&mut self, object: &'a Object, keyword: &str, scope: &Scope<'a>) -> Loaded<Additional> {
        Ok(match object.get(keyword) {
            None | Some(Value::Bool(true)) => Additional::Anything,
            Some(Value::Bool(false)) => Additional::Nothing,
            Some(json) => Additional::Schema(self.schema(json, scope)),
        })
    }
}
