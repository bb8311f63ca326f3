//! Reads the bodies of requests as Jackson does. Like Kafka, it answers one of the wrong shape with status 500.

use std::collections::BTreeMap;

use kt_java::hash::hash_map_order;
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::connectors::Offset;
use crate::error::{Answer, Refused};
use crate::storage::configs::Target;
use crate::validation::Given;

/// The fields of an object as they were written, because `1.50` in a config is not `1.5`.
type Fields<'a> = BTreeMap<String, &'a RawValue>;

pub(crate) fn no_body() -> Refused {
    Refused::new(500, "Cannot invoke this endpoint without a JSON object as its body")
}

fn misshapen(what: &str, shape: &str) -> Refused {
    Refused::new(500, format!("Cannot deserialize {what}: it must be {shape}"))
}

/// `None` for nothing and for null.
fn object<'a>(bytes: &'a [u8], what: &str) -> Answer<Option<Fields<'a>>> {
    let text = std::str::from_utf8(bytes).map_err(|e| Refused::new(500, format!("Invalid UTF-8 in the body: {e}")))?;
    let text = text.trim_start_matches('\u{feff}');
    if text.trim().is_empty() {
        return Ok(None);
    }
    serde_json::from_str(text).map_err(|e| match kt_java::jackson::parse(text) {
        Err(syntax) => Refused::new(500, syntax.message),
        Ok(_) if e.is_data() => misshapen(what, "an object"),
        Ok(_) => misshapen(what, "one object and nothing after it"),
    })
}

fn refuse_others(fields: &Fields<'_>, known: &[&str]) -> Answer {
    match fields.keys().find(|name| !known.contains(&name.as_str())) {
        Some(name) => Err(Refused::new(
            500,
            format!("Unrecognized field \"{name}\"; known are {}", known.join(", ")),
        )),
        None => Ok(()),
    }
}

/// Numbers and booleans count as their text.
fn text(name: &str, value: &RawValue) -> Answer<Option<String>> {
    match serde_json::from_str(value.get()) {
        Ok(text) => Ok(text),
        Err(_) if value.get().starts_with(['{', '[', '"']) => Err(misshapen(name, "a string")),
        Err(_) => Ok(Some(value.get().to_owned())),
    }
}

/// An object of strings.
pub(super) fn config(bytes: &[u8]) -> Answer<Option<Given>> {
    let Some(fields) = object(bytes, "the config")? else {
        return Ok(None);
    };
    let mut given = Given::default();
    for (name, value) in fields {
        match text(&name, value)? {
            Some(value) => drop(given.props.insert(name, value)),
            None => given.nulls.push(name),
        }
    }
    Ok(Some(given))
}

/// The body of `POST /connectors`.
pub(super) struct Creation {
    pub name: String,
    pub config: Given,
    pub target: Option<Target>,
}

pub(super) fn creation(bytes: &[u8]) -> Answer<Creation> {
    let fields = object(bytes, "the request")?.ok_or_else(no_body)?;
    refuse_others(&fields, &["name", "config", "initial_state"])?;
    let field = |name| fields.get(name).map_or(Ok(None), |value| text(name, value));
    let target = field("initial_state")?.map(|state| match state.to_uppercase().as_str() {
        "RUNNING" => Ok(Target::Started),
        "PAUSED" => Ok(Target::Paused),
        "STOPPED" => Ok(Target::Stopped),
        _ => Err(misshapen("initial_state", "RUNNING, PAUSED or STOPPED")),
    });
    let config = fields
        .get("config")
        .map_or(Ok(None), |raw| config(raw.get().as_bytes()))?;
    Ok(Creation {
        name: kt_java::lang::trim(&field("name")?.unwrap_or_default()).to_owned(),
        target: target.transpose()?,
        config: config.ok_or_else(|| Refused::new(500, "Cannot invoke this endpoint without the field \"config\""))?,
    })
}

/// The body of `PATCH /connectors/NAME/offsets`.
pub(super) fn offsets(bytes: &[u8]) -> Answer<Vec<Offset>> {
    let fields = object(bytes, "the request")?.ok_or_else(no_body)?;
    refuse_others(&fields, &["offsets"])?;
    let all: Option<Vec<Fields<'_>>> = serde_json::from_str(fields.get("offsets").map_or("null", |raw| raw.get()))
        .map_err(|_| misshapen("offsets", "a list of objects"))?;
    let all = all.filter(|all| !all.is_empty());
    let all =
        all.ok_or_else(|| Refused::bad("Partitions / offsets need to be provided for an alter offsets request"))?;
    let offset = |fields: Fields<'_>| {
        refuse_others(&fields, &["partition", "offset"])?;
        let field = |name| {
            let value: Option<Json> = fields
                .get(name)
                .map_or(Some(Json::Null), |raw| serde_json::from_str(raw.get()).ok());
            match value {
                Some(Json::Null) => Ok(Json::Null),
                // The order is part of the key that Kafka stores.
                Some(Json::Object(fields)) => {
                    Ok(Json::from_iter(hash_map_order(Vec::from_iter(fields), |(name, _)| {
                        name.as_str()
                    })))
                }
                _ => Err(misshapen(name, "an object")),
            }
        };
        Ok(Offset {
            partition: field("partition")?,
            offset: field("offset")?,
        })
    };
    all.into_iter().map(offset).collect()
}
