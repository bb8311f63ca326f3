//! Checks records against a JSON Schema. References lead to the schema's dependencies, never to the network.

use std::collections::HashMap;
use std::fmt;
use std::thread;

use jsonschema::{Draft, Retrieve, Uri, uri};

use super::{Schema, documents, spelling};
use crate::record::Dialect;
use crate::value::{Number, Object, Value};
use crate::{InvalidData, InvalidSchema};

/// The address that relative names start from. It has room for `../`.
const BASE: &str = "json-schema:///_/_/_/_/_/_/_/_/";
const ROOT: &str = "_root";

/// The library recurses once for each of these keywords, without going deeper into the record.
const IN_PLACE: [&str; 12] = [
    "$ref",
    "$dynamicRef",
    "$recursiveRef",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "if",
    "then",
    "else",
    "dependencies",
    "dependentSchemas",
];
/// Keywords that draft 7 would ignore.
const NEWER: [&str; 10] = [
    "$anchor",
    "$defs",
    "$dynamicRef",
    "dependentRequired",
    "dependentSchemas",
    "maxContains",
    "minContains",
    "prefixItems",
    "unevaluatedItems",
    "unevaluatedProperties",
];

/// The stack for one step of the library's recursion, with room to spare.
const STEP_BYTES: usize = 4096;
/// So many steps fit on any thread. More get a thread with a stack of their size, of which only the used part takes
/// memory.
const FEW_STEPS: usize = 200;
const MAX_STEPS: usize = 500_000;
/// Compiling recurses as deeply as a schema nests.
const COMPILE_STEPS: usize = 65_536;

/// A compiled schema.
pub struct Validator {
    compiled: jsonschema::Validator,
    /// The most steps for each level of a record.
    steps: usize,
}

impl fmt::Debug for Validator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Validator").finish_non_exhaustive()
    }
}

impl Validator {
    /// `format` is only an annotation, except that Confluent's tools check it up to draft 7.
    ///
    /// # Errors
    /// A keyword has a wrong value, or a reference leads nowhere.
    pub fn new(schema: &Schema, dialect: Dialect) -> Result<Self, InvalidSchema> {
        let mut steps = 1;
        for json in schema.dependencies.iter().map(|(_, json)| json).chain([&schema.json]) {
            documents::each_object(json, &mut |object| {
                steps += IN_PLACE.iter().filter(|key| object.contains(key)).count();
            });
        }
        let compiled = with_stack(COMPILE_STEPS, || {
            compile(schema, dialect, false).or_else(|why| compile(schema, dialect, true).map_err(|_| why))
        })
        .map_err(InvalidSchema)?;
        Ok(Self { compiled, steps })
    }

    /// # Errors
    /// The first rule that the record breaks, and where.
    pub fn check(&self, record: &Value) -> Result<(), InvalidData> {
        let check = || {
            let record = to_serde(record);
            let Err(e) = self.compiled.validate(&record) else {
                return Ok(());
            };
            let value = e.instance().to_string();
            let why = match value.len() {
                0..=80 => e.to_string(),
                _ => e.masked_with("the value").to_string(),
            };
            Err(match e.instance_path().as_str() {
                "" => format!("{why:.500}"),
                path => format!("{path}: {why:.500}"),
            })
        };
        with_stack(self.steps.saturating_mul(1 + depth(record)), check).map_err(InvalidData)
    }
}

fn with_stack<T: Send>(steps: usize, run: impl FnOnce() -> Result<T, String> + Send) -> Result<T, String> {
    match steps {
        0..=FEW_STEPS => run(),
        _ if steps > MAX_STEPS => {
            Err("the record is nested too deeply to be checked with so large a schema".to_owned())
        }
        _ => thread::scope(|scope| {
            let thread = thread::Builder::new().stack_size((steps + FEW_STEPS) * STEP_BYTES);
            let running = thread.spawn_scoped(scope, run);
            let running = running.map_err(|e| format!("there is no memory to check the record: {e}"))?;
            running.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        }),
    }
}

fn depth(json: &Value) -> usize {
    match json {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(object) => 1 + object.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

fn compile(schema: &Schema, dialect: Dialect, respells: bool) -> Result<jsonschema::Validator, String> {
    let draft = draft(&schema.json, dialect)?;
    let address = |base: &str, name: &str| {
        let mut address = uri::resolve_against(&uri::from_str(base).ok()?.borrow(), &spelling::address(name)).ok()?;
        address.set_fragment(None);
        Some(address.into_string())
    };
    let own = documents::id(&schema.json).and_then(|id| address(BASE, id));
    let mut documents = HashMap::from([(format!("{BASE}{ROOT}"), document(&schema.json, draft))]);
    for (name, json) in &schema.dependencies {
        let json_draft = named_draft(json).unwrap_or(draft);
        for name in [name.as_str()].into_iter().chain(documents::id(json)) {
            let bases = [BASE].into_iter().chain(own.as_deref());
            for address in bases.filter_map(|base| address(base, name)) {
                documents.entry(address).or_insert_with(|| document(json, json_draft));
            }
        }
    }
    if respells {
        documents.values_mut().for_each(spelling::schema);
    }
    let mut options = jsonschema::options()
        .with_draft(draft)
        .with_retriever(Documents(documents))
        .without_content_media_type_support("application/json");
    for encoding in ["base16", "base32", "base32hex", "base64", "base64url"] {
        options = options.without_content_encoding_support(encoding);
    }
    if dialect != Dialect::Confluent {
        options = options.should_validate_formats(false);
    }
    // Behind a reference, a schema need not match its meta-schema in what does not affect records. Registries store
    // such schemas.
    let built = options.build(&serde_json::json!({ "$ref": format!("{BASE}{ROOT}") }));
    built.map_err(|e| {
        let why = e.to_string().replace(BASE, "").replace(ROOT, "");
        // The library does not say where a keyword is wrong, or which.
        match schema.load() {
            Err(own) if !own.0.starts_with("Cannot resolve") => own.0,
            _ => format!("{why:.500}"),
        }
    })
}

/// The schemas that references may lead to, by address.
struct Documents(HashMap<String, serde_json::Value>);

impl Retrieve for Documents {
    fn retrieve(&self, address: &Uri<String>) -> Result<serde_json::Value, Box<dyn std::error::Error + Send + Sync>> {
        let found = self.0.get(address.as_str()).cloned();
        found.ok_or_else(|| "it is neither a reference in the registry nor a file beside the schema".into())
    }
}

/// Each draft with a part of its address, and the whole address.
const DRAFTS: [(Draft, &str, &str); 5] = [
    (Draft::Draft4, "/draft-04/", "http://json-schema.org/draft-04/schema#"),
    (Draft::Draft6, "/draft-06/", "http://json-schema.org/draft-06/schema#"),
    (Draft::Draft7, "/draft-07/", "http://json-schema.org/draft-07/schema#"),
    (
        Draft::Draft201909,
        "/draft/2019-09/",
        "https://json-schema.org/draft/2019-09/schema",
    ),
    (
        Draft::Draft202012,
        "/draft/2020-12/",
        "https://json-schema.org/draft/2020-12/schema",
    ),
];

fn meta_schema(json: &Value) -> &str {
    let address = json.as_object().and_then(|object| object.get("$schema"));
    address.and_then(Value::as_str).unwrap_or_default()
}

fn named_draft(json: &Value) -> Option<Draft> {
    let named = DRAFTS.iter().find(|(_, part, _)| meta_schema(json).contains(part));
    named.map(|(draft, ..)| *draft)
}

/// A schema that names no draft is of draft 7, as in the registry, unless its keywords show another.
fn draft(json: &Value, dialect: Dialect) -> Result<Draft, String> {
    if meta_schema(json).contains("json-schema.org/draft-03/") {
        return Err("draft 3 is not supported".to_owned());
    }
    let (mut is_four, mut is_newer, mut has_item_list) = (false, false, false);
    documents::each_object(json, &mut |object: &Object| {
        let is_flag = |key| matches!(object.get(key), Some(Value::Bool(_)));
        is_four |= is_flag("exclusiveMinimum") || is_flag("exclusiveMaximum");
        is_newer |= dialect != Dialect::Confluent && NEWER.iter().any(|key| object.contains(key));
        has_item_list |= matches!(object.get("items"), Some(Value::Array(_)));
    });
    Ok(named_draft(json).unwrap_or(match (is_four, is_newer, has_item_list) {
        (true, ..) => Draft::Draft4,
        (_, true, true) => Draft::Draft201909,
        (_, true, false) => Draft::Draft202012,
        _ => Draft::Draft7,
    }))
}

/// A schema that names its draft as the library spells it.
fn document(json: &Value, draft: Draft) -> serde_json::Value {
    let mut json = to_serde(json);
    if let (Some(object), Some((.., address))) = (json.as_object_mut(), DRAFTS.iter().find(|d| d.0 == draft)) {
        object.insert("$schema".to_owned(), (*address).into());
    }
    json
}

fn to_serde(json: &Value) -> serde_json::Value {
    match json {
        Value::Null => serde_json::Value::Null,
        Value::Bool(value) => (*value).into(),
        Value::Number(number) => number_to_serde(number),
        Value::String(text) => text.as_str().into(),
        Value::Array(items) => items.iter().map(to_serde).collect(),
        Value::Object(object) => object.iter().map(|(key, value)| (key, to_serde(value))).collect(),
    }
}

/// Integers of 64 bits are compared exactly, and other numbers as doubles. Only the check sees them so.
fn number_to_serde(number: &Number) -> serde_json::Value {
    let unsigned = || number.integer()?.parse::<u64>().ok().map(Into::into);
    let integer = number.as_i64().map(Into::into).or_else(unsigned);
    integer.unwrap_or_else(|| number.as_f64().clamp(f64::MIN, f64::MAX).into())
}
