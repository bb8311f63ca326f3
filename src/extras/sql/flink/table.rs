//! `CREATE TABLE` for Flink's Kafka connectors.

use kt_schemas::SchemaType;
use kt_schemas::kind::Kind;

use super::query::interval;
use super::{avro, quoted, text};
use crate::error::{Result, refuse};
use crate::session::Session;
use crate::syntax::query::Query;
use crate::topic::TopicTable;
use crate::topic::layout::{Format, Layout, Part, Source};

/// Flink writes a window only once its watermark has passed, so ksqlDB's day would be too long.
const DEFAULT_GRACE_MS: i64 = 5000;
/// The column that windows and joins go by.
pub const ROW_TIME: &str = "rowtime";
/// Before the columns of a key, which may be named like those of the value.
const KEY_PREFIX: &str = "key_";

pub fn type_name(kind: &Kind) -> String {
    match kind {
        Kind::Null | Kind::Text | Kind::Any => "STRING".to_owned(),
        Kind::Timestamp { digits, is_local } => format!("TIMESTAMP{}({digits})", if *is_local { "" } else { "_LTZ" }),
        Kind::Time => "TIME(3)".to_owned(),
        Kind::List(item) => format!("ARRAY<{}>", type_name(item)),
        Kind::Map(value) => format!("MAP<STRING, {}>", type_name(value)),
        Kind::Struct(fields) => format!(
            "ROW<{}>",
            Vec::from_iter(fields.iter().map(|(name, kind)| column(name, kind))).join(", ")
        ),
        other => crate::types::name(other),
    }
}

fn column(name: &str, kind: &Kind) -> String {
    format!("{} {}", quoted(name), type_name(kind))
}

/// The kind of a column in Flink, if a key or a value has it in this format.
fn kind_in(format: Format, layout: &Layout, name: &str, kind: &Kind) -> Result<Kind> {
    match format {
        Format::Registry(SchemaType::Avro) => avro::column_kind(layout, name, kind),
        _ => Ok(kind.clone()),
    }
}

struct Definition {
    columns: Vec<String>,
    options: Vec<(String, String)>,
    notes: String,
}

impl Definition {
    fn new(session: &Session, layout: &Layout) -> Self {
        let props = &session.cluster.props;
        let mut definition = Self {
            columns: Vec::new(),
            options: Vec::new(),
            notes: String::new(),
        };
        definition.set("connector", if layout.is_table { "upsert-kafka" } else { "kafka" });
        definition.set("topic", &layout.topic);
        for key in [
            "bootstrap.servers",
            "security.protocol",
            "sasl.mechanism",
            "isolation.level",
        ] {
            props
                .get(key)
                .into_iter()
                .for_each(|value| definition.set(&format!("properties.{key}"), value));
        }
        if props
            .get("security.protocol")
            .is_some_and(|protocol| !protocol.eq_ignore_ascii_case("plaintext"))
        {
            definition.notes += "-- Secrets are not printed. Add 'properties.sasl.jaas.config' and the 'properties.ssl.*' that the cluster needs.\n";
        }
        definition
    }

    fn set(&mut self, key: &str, value: &str) {
        self.options.push((key.to_owned(), value.to_owned()));
    }

    /// `side` is `key` or `value`.
    fn format(&mut self, session: &Session, side: &str, format: Format) -> Result {
        let (name, option) = match format {
            Format::Kafka | Format::Escaped => ("raw", None),
            Format::Json => ("json", Some(("timestamp-format.standard", "ISO-8601".to_owned()))),
            Format::Delimited(delimiter) => ("csv", Some(("field-delimiter", char::from(delimiter).to_string()))),
            Format::Registry(SchemaType::Avro) => {
                let mut url = url::Url::parse(session.cluster.registry()?.url())
                    .map_err(|e| crate::Error::Other(e.to_string()))?;
                // A URL without a host has no login.
                let _ = url.set_username("").and(url.set_password(None));
                (
                    "avro-confluent",
                    Some(("url", url.as_str().trim_end_matches('/').to_owned())),
                )
            }
            other => refuse!(
                "Flink has no format for {}; a job of kt can write the topic again as JSON or Avro",
                other.name()
            ),
        };
        self.set(&format!("{side}.format"), name);
        option
            .into_iter()
            .for_each(|(key, value)| self.set(&format!("{side}.{name}.{key}"), &value));
        Ok(())
    }

    fn value(&mut self, session: &Session, layout: &Layout, record: Option<&avro::Record>) -> Result {
        self.format(session, "value", layout.value.format)?;
        if let Some(record) = record {
            self.set("value.avro-confluent.schema", &record.schema);
        }
        Ok(())
    }

    fn key(&mut self, session: &Session, layout: &Layout, names: &[String], format: Format) -> Result {
        match layout.is_table {
            true => self.columns.push(format!(
                "PRIMARY KEY ({}) NOT ENFORCED",
                Vec::from_iter(names.iter().map(|name| quoted(name))).join(", ")
            )),
            false => self.set("key.fields", &names.join(";")),
        }
        self.set("value.fields-include", "EXCEPT_KEY");
        self.format(session, "key", format)
    }

    fn text(self, name: &str) -> String {
        let options = Vec::from_iter(
            self.options
                .iter()
                .map(|(key, value)| format!("{} = {}", text(key), text(value))),
        );
        let (columns, options) = (self.columns.join(",\n  "), options.join(",\n  "));
        format!(
            "{}CREATE TEMPORARY TABLE {} (\n  {columns}\n) WITH (\n  {options}\n);\n\n",
            self.notes,
            quoted(name)
        )
    }
}

/// Flink's formats take the fields of a key as columns. To keep it one column, it stays bytes.
pub fn whole_key(key: &Part) -> &Kind {
    if matches!(key.format, Format::Kafka | Format::Escaped) {
        &key.kind
    } else {
        &Kind::Bytes
    }
}

pub fn source(session: &Session, name: &str, table: &TopicTable, query: &Query, is_bounded: bool) -> Result<String> {
    let (layout, mut definition) = (&*table.layout, Definition::new(session, &table.layout));
    let needs_time = !layout.is_table && (query.window.is_some() || !query.within.is_empty());
    let mut columns = table.columns.clone();
    if needs_time && !columns.iter().any(|(_, source)| *source == Source::RowTime) {
        columns.push((ROW_TIME.to_owned(), Source::RowTime));
    }
    let (mut seen, record) = (Vec::new(), avro::Record::of(&session.cluster, layout)?);
    let exact_types = record.as_ref().map_or(&[][..], |record| &record.types);
    for (own, source) in &columns {
        let metadata = |key: &str| format!("{} METADATA FROM '{key}' VIRTUAL", column(own, layout.kind(*source)));
        definition
            .columns
            .push(match (source, columns.iter().find(|(_, other)| other == source)) {
                (_, Some((first, _))) if seen.contains(source) => format!("{} AS {}", quoted(own), quoted(first)),
                (Source::Key, _) => column(own, whole_key(&layout.key)),
                (Source::Field(n), _) if *n < exact_types.len() => format!("{} {}", quoted(own), exact_types[*n]),
                (Source::Value | Source::Field(_), _) => {
                    column(own, &kind_in(layout.value.format, layout, own, layout.kind(*source))?)
                }
                (Source::Partition, _) => metadata("partition"),
                (Source::Offset, _) => metadata("offset"),
                (Source::Timestamp, _) => metadata("timestamp"),
                (Source::Headers, _) => format!("{} MAP<STRING, BYTES> METADATA FROM 'headers' VIRTUAL", quoted(own)),
                (Source::RowTime, _) => match layout.time_field.map(|n| &layout.fields()[n]) {
                    Some((field, Kind::Text)) => {
                        refuse!("Flink gets no TIMESTAMP_FORMAT; a job of kt can write {field} as a TIMESTAMP first")
                    }
                    Some((field, Kind::Long)) => format!("{} AS TO_TIMESTAMP_LTZ({}, 3)", quoted(own), quoted(field)),
                    Some((field, _)) => format!("{} AS CAST({} AS TIMESTAMP_LTZ(3))", quoted(own), quoted(field)),
                    None => format!("{} AS `_timestamp`", quoted(own)),
                },
                _ => continue,
            });
        seen.push(*source);
    }
    if needs_time {
        let grace = interval(
            query
                .window
                .and_then(|window| window.grace_ms)
                .unwrap_or(DEFAULT_GRACE_MS),
        );
        definition
            .columns
            .push(format!("WATERMARK FOR `{ROW_TIME}` AS `{ROW_TIME}` - {grace}"));
    }
    definition.key(session, layout, std::slice::from_ref(&layout.key_name), Format::Kafka)?;
    definition.value(session, layout, record.as_ref())?;
    if !layout.is_table {
        let starts_at_end = !is_bounded && session.cluster.props.get("auto.offset.reset") == Some("latest");
        definition.set(
            "scan.startup.mode",
            if starts_at_end {
                "latest-offset"
            } else {
                "earliest-offset"
            },
        );
    }
    if is_bounded || session.options.stops_at_end {
        definition.set("scan.bounded.mode", "latest-offset");
    }
    Ok(definition.text(name))
}

/// Also returns the types of its columns: those of the key, then those of the value.
pub fn sink(session: &Session, name: &str, target: &Layout, keeps_key: bool) -> Result<(String, Vec<Kind>)> {
    let mut definition = Definition::new(session, target);
    definition
        .options
        .retain(|(key, _)| key != "properties.isolation.level");
    let (key, format) = match &target.key.kind {
        Kind::Struct(fields) if !keeps_key => (fields.clone(), target.key.format),
        _ if keeps_key || matches!(target.key.format, Format::Kafka) => {
            (vec![("0".to_owned(), whole_key(&target.key).clone())], Format::Kafka)
        }
        kind => (vec![("0".to_owned(), kind.clone())], target.key.format),
    };
    let mut key = Vec::from_iter(
        key.into_iter()
            .map(|(name, kind)| (format!("{KEY_PREFIX}{name}"), kind)),
    );
    let mut value = match &target.value.kind {
        Kind::Struct(fields) => fields.clone(),
        kind => vec![("_value".to_owned(), kind.clone())],
    };
    let record = avro::Record::of(&session.cluster, target)?;
    if record.as_ref().is_some_and(|record| !record.is_registered) {
        definition.notes +=
            "-- This schema differs from the subject's latest, so Flink will register it as a new version.\n";
    }
    for (name, kind) in &mut key {
        *kind = kind_in(format, target, name, kind)?;
        definition.columns.push(column(name, kind));
    }
    for (n, (name, kind)) in value.iter_mut().enumerate() {
        *kind = kind_in(target.value.format, target, name, kind)?;
        definition
            .columns
            .push(match record.as_ref().and_then(|record| record.types.get(n)) {
                Some(exact) => format!("{} {exact}", quoted(name)),
                None => column(name, kind),
            });
    }
    definition.key(
        session,
        target,
        &Vec::from_iter(key.iter().map(|(name, _)| name.clone())),
        format,
    )?;
    definition.set("key.fields-prefix", KEY_PREFIX);
    definition.value(session, target, record.as_ref())?;
    definition.notes += "-- To write each result once, turn on checkpoints, and set 'sink.delivery-guarantee' and 'sink.transactional-id-prefix'.\n";
    Ok((
        definition.text(name),
        key.into_iter().chain(value).map(|(_, kind)| kind).collect(),
    ))
}
