//! Between Connect's schemas and Avro's.

use std::collections::HashMap;

use serde_json::{Value as Json, json};

use super::layout::{Form, Layout};
use super::scalars::{annotate, default, part};
use super::{Budget, Setup, invalid};
use crate::{Kind, Logical, Result, Schema};

const UNNAMED: &str = "io.confluent.connect.avro.ConnectDefault";
const ENTRY: &str = "io.confluent.connect.avro.MapEntry";
const UNION: &str = "io.confluent.connect.avro.Union";
const ENUM: &str = "io.confluent.connect.avro.Enum";
const PRECISION: &str = "connect.decimal.precision";
const ENHANCED: &str = "enhanced.avro.schema.support";

const PRIMITIVES: [(Kind, &str); 7] = [
    (Kind::Int32, "int"),
    (Kind::Int64, "long"),
    (Kind::Float32, "float"),
    (Kind::Float64, "double"),
    (Kind::Boolean, "boolean"),
    (Kind::String, "string"),
    (Kind::Bytes, "bytes"),
];
const LOGICAL: [(Logical, &str); 4] = [
    (Logical::Decimal, "decimal"),
    (Logical::Date, "date"),
    (Logical::Time, "time-millis"),
    (Logical::Timestamp, "timestamp-millis"),
];

pub(super) fn text(schema: &Schema, setup: &Setup) -> Result<String> {
    // A null record is a tombstone, so the whole is no union with null.
    Ok(Writer {
        setup,
        named: HashMap::new(),
        unnamed: 0,
    }
    .required(schema)?
    .to_string())
}

struct Writer<'a> {
    setup: &'a Setup,
    /// Avro defines each name once.
    named: HashMap<String, Schema>,
    unnamed: usize,
}

impl Writer<'_> {
    fn any(&mut self, schema: &Schema) -> Result<Json> {
        let mut branches = match self.required(schema)? {
            json if !schema.optional => return Ok(json),
            Json::Array(branches) => branches,
            json => vec![json],
        };
        // A default is of the first branch.
        branches.insert(
            if default(schema, self.setup).is_some() {
                branches.len()
            } else {
                0
            },
            "null".into(),
        );
        Ok(branches.into())
    }

    fn field(&mut self, name: &str, schema: &Schema) -> Result<Json> {
        let mut field = json!({"name": name, "type": self.any(schema)?});
        if let Some(default) = default(schema, self.setup).or(schema.optional.then_some(Json::Null)) {
            field["default"] = default;
        }
        Ok(field)
    }

    fn numbered(&mut self, name: &str) -> String {
        self.unnamed += 1;
        if self.unnamed > 1 {
            format!("{name}{}", self.unnamed)
        } else {
            name.to_owned()
        }
    }

    fn required(&mut self, schema: &Schema) -> Result<Json> {
        let symbols = schema.parameters.get(ENUM).filter(|_| self.setup.config.flag(ENHANCED));
        let name = symbols.or(schema
            .name
            .as_ref()
            .filter(|name| schema.kind == Kind::Struct && *name != UNION));
        if let Some(name) = name
            && let Some(known) = self.named.insert(name.clone(), schema.clone())
        {
            return match known.fields() == schema.fields() {
                true => Ok(name.as_str().into()),
                false => Err(invalid(format!("two different structs are named {name}"))),
            };
        }
        let mut json = match schema.kind {
            Kind::Int8 | Kind::Int16 => json!({"type": "int", "connect.type": schema.kind.to_string().to_lowercase()}),
            Kind::String if symbols.is_some() => {
                let all = schema
                    .parameters
                    .keys()
                    .filter_map(|key| key.strip_prefix(ENUM)?.strip_prefix('.'));
                json!({"type": "enum", "name": name, "symbols": all.collect::<Json>()})
            }
            Kind::Array => json!({"type": "array", "items": self.any(part(&schema.values)?)?}),
            Kind::Map => match (part(&schema.keys)?, part(&schema.values)?) {
                (keys, values) if keys.kind == Kind::String && !keys.optional => {
                    json!({"type": "map", "values": self.any(values)?})
                }
                (keys, values) => {
                    let is_first = self.named.insert(ENTRY.into(), schema.clone()).is_none();
                    let name = if is_first {
                        ENTRY.to_owned()
                    } else {
                        format!("{ENTRY}{}", self.named.len() + self.unnamed)
                    };
                    self.named.insert(name.clone(), schema.clone());
                    let fields = [self.field("key", keys)?, self.field("value", values)?];
                    json!({"type": "array", "items": {"type": "record", "name": name, "fields": fields}})
                }
            },
            Kind::Struct if schema.name.as_deref() == Some(UNION) => {
                return schema
                    .fields()
                    .iter()
                    .map(|field| self.required(&field.schema))
                    .collect();
            }
            Kind::Struct => {
                let name = name.cloned().unwrap_or_else(|| self.numbered(UNNAMED));
                let fields = schema
                    .fields()
                    .iter()
                    .map(|field| self.field(&field.name, &field.schema));
                json!({"type": "record", "name": name, "fields": fields.collect::<Result<Json>>()?})
            }
            kind => json!({"type": PRIMITIVES.iter().find(|known| known.0 == kind).map(|known| known.1)}),
        };
        if schema.logical() == Some(Logical::Decimal) {
            json["scale"] = schema.scale()?.into();
            json["precision"] = schema
                .parameters
                .get(PRECISION)
                .and_then(|text| text.parse().ok())
                .unwrap_or(64)
                .into();
        }
        if self.setup.config.flag("connect.meta.data") {
            schema
                .doc
                .iter()
                .for_each(|doc| json["connect.doc"] = doc.as_str().into());
            annotate(&mut json, schema);
            default(schema, self.setup)
                .into_iter()
                .for_each(|default| json["connect.default"] = default);
            schema
                .name
                .iter()
                .for_each(|name| json["connect.name"] = name.as_str().into());
        }
        LOGICAL
            .iter()
            .filter(|known| Some(known.0) == schema.logical())
            .for_each(|known| json["logicalType"] = known.1.into());
        Ok(json)
    }
}

pub(super) fn layout(text: &str, setup: &Setup) -> Result<Layout> {
    let json: Json = serde_json::from_str(text).map_err(invalid)?;
    Ok(Reader {
        setup,
        named: HashMap::new(),
        budget: Budget::default(),
    }
    .any(&json, "", 0)?
    .1)
}

struct Reader<'a> {
    setup: &'a Setup,
    named: HashMap<String, &'a Json>,
    budget: Budget,
}

fn full_name(name: &str, space: &str) -> String {
    if name.contains('.') || space.is_empty() {
        name.to_owned()
    } else {
        format!("{space}.{name}")
    }
}

impl<'a> Reader<'a> {
    /// What a union calls the type, and its layout. `space` is the namespace around it.
    fn any(&mut self, json: &'a Json, space: &str, depth: usize) -> Result<(String, Layout)> {
        self.budget.spend(depth)?;
        if let Some(branches) = json.as_array() {
            return Ok((String::new(), self.union(branches, space, depth)?));
        }
        let word = json.as_str().or(json["type"].as_str()).unwrap_or_default();
        let known = json.as_str().and_then(|_| {
            self.named
                .get_key_value(&full_name(word, space))
                .or(self.named.get_key_value(word))
        });
        if let Some((name, json)) = known {
            let space = name.rsplit_once('.').unwrap_or_default().0.to_owned();
            return self.any(json, &space, depth + 1);
        }
        let mut name = word.to_owned();
        if matches!(word, "record" | "error" | "enum" | "fixed") {
            name = full_name(
                json["name"].as_str().unwrap_or_default(),
                json["namespace"].as_str().unwrap_or(space),
            );
            self.named.insert(name.clone(), json);
        }
        let mut layout = match word {
            "record" | "error" => {
                let (space, mut fields) = (name.rsplit_once('.').unwrap_or_default().0, Vec::new());
                for field in json["fields"].as_array().into_iter().flatten() {
                    let layout = self
                        .any(&field["type"], space, depth + 1)?
                        .1
                        .with_default(&field["default"], self.setup);
                    fields.push((field["name"].as_str().unwrap_or_default(), layout));
                }
                Layout::record(
                    Some(name.as_str()).filter(|name| !name.starts_with(UNNAMED)),
                    fields,
                    Form::Record,
                )?
            }
            "array" => match self.any(&json["items"], space, depth + 1)? {
                (
                    item,
                    Layout {
                        form: Form::Record(parts),
                        ..
                    },
                ) if item.starts_with(ENTRY) => {
                    let [keys, values] = parts
                        .try_into()
                        .map_err(|_| invalid(format!("{item} needs a key and a value")))?;
                    Layout::map(keys, values, Form::Entries)
                }
                (_, items) => Layout::array(items),
            },
            "map" => {
                let keys = Layout::new(Schema::new(Kind::String), Form::Scalar);
                Layout::map(keys, self.any(&json["values"], space, depth + 1)?.1, Form::Object)
            }
            _ => Layout::new(scalar(word, &name, json), Form::Scalar),
        };
        layout.describe(json);
        let schema = layout.edit();
        // A logical name counts only with Avro's logical type, or the type that it needs.
        let name_fits = |name: &&str| {
            LOGICAL
                .iter()
                .map(|known| known.0.schema())
                .all(|it| it.name.as_deref() != Some(name) || it.kind == schema.kind)
        };
        schema.name = json["connect.name"]
            .as_str()
            .filter(name_fits)
            .map(str::to_owned)
            .or(schema.name.take());
        schema.doc = json["connect.doc"].as_str().map(str::to_owned);
        Ok((name, layout))
    }

    fn union(&mut self, all: &'a [Json], space: &str, depth: usize) -> Result<Layout> {
        let mut branches = all
            .iter()
            .map(|branch| self.any(branch, space, depth + 1))
            .collect::<Result<Vec<_>>>()?;
        branches.retain(|branch| branch.0 != "null");
        let is_optional = branches.len() < all.len();
        if branches.len() == 1 {
            let (name, mut inner) = branches.remove(0);
            inner.edit().optional |= is_optional;
            return Ok(Layout {
                schema: inner.schema.clone(),
                form: Form::Wrapped(name, inner.into()),
            });
        }
        let (names, layouts): (Vec<_>, Vec<_>) = branches.into_iter().unzip();
        let short = |name: &String| {
            if self.setup.config.flag(ENHANCED) {
                0
            } else {
                name.rfind('.').map_or(0, |dot| dot + 1)
            }
        };
        let fields = names
            .iter()
            .map(|name| &name[short(name)..])
            .zip(layouts.into_iter().map(Layout::optional))
            .collect();
        let mut union = Layout::record(Some(UNION), fields, |layouts| {
            Form::Union(names.iter().cloned().zip(layouts).collect())
        })?;
        union.edit().optional = is_optional;
        Ok(union)
    }
}

fn scalar(word: &str, name: &str, json: &Json) -> Schema {
    let kind = match (word, json["connect.type"].as_str()) {
        ("int", Some("int8")) => Kind::Int8,
        ("int", Some("int16")) => Kind::Int16,
        ("fixed", _) => Kind::Bytes,
        _ => PRIMITIVES
            .iter()
            .find(|known| known.1 == word)
            .map_or(Kind::String, |known| known.0),
    };
    let logical = LOGICAL
        .iter()
        .find(|known| json["logicalType"] == known.1 && known.0.schema().kind == kind);
    let mut schema = match logical.map(|known| known.0) {
        Some(Logical::Decimal) => Schema::decimal(json["scale"].as_i64().unwrap_or(0) as i32),
        Some(logical) => logical.schema(),
        None => Schema::new(kind).optional_if(word == "null"),
    };
    if let Some(precision) = json["precision"]
        .as_u64()
        .filter(|precision| logical.is_some() && *precision != 64)
    {
        schema.parameters.insert(PRECISION.into(), precision.to_string());
    }
    if word == "enum" {
        schema.name = Some(name.to_owned());
        schema.parameters.insert(ENUM.into(), name.to_owned());
        let symbols = json["symbols"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Json::as_str);
        schema
            .parameters
            .extend(symbols.map(|symbol| (format!("{ENUM}.{symbol}"), symbol.to_owned())));
    }
    schema
}
