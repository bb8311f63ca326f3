//! Finds the layout of a topic from its oldest and newest records, and from the registry.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use jiter::Peek;
use kt_records::{Partitions, Reader, Received, Span};
use kt_schemas::client::ClientError;
use kt_schemas::framing::{SchemaId, read_indexes};
use kt_schemas::kind::Kind;
use kt_schemas::record::Framed;
use kt_schemas::{Schema, SchemaType};
use parking_lot::Mutex;

use super::layout::{Format, KEY, Layout, Part};
use super::masking::Masking;
use super::scan::next_chunk;
use super::shape::{MAX_COLUMNS, Shape};
use crate::cluster::{Cluster, blocking};
use crate::decode::{Side, delimited, json};
use crate::error::Result;
use crate::run::Run;

/// How many partitions a sample comes from.
const MAX_PARTITIONS: usize = 16;
/// Binary values can look like ids of any number of schemas.
const MAX_SCHEMAS: usize = 100;

/// What to look for.
#[derive(Clone, Copy, Debug, Default)]
pub struct RequestedLayout {
    /// How many records. `None` reads all.
    pub records: Option<usize>,
    /// The formats, if a statement has named them.
    pub key: Option<Format>,
    pub value: Option<Format>,
}

pub async fn layout(cluster: &Arc<Cluster>, run: &Arc<Run>, topic: &str, wanted: RequestedLayout) -> Result<Layout> {
    // A query may not need the partitions that are offline.
    let (mut partitions, mut spans, gaps) = cluster.answering(topic, None, |_| true).await?;
    spans.retain(|span| span.end > Some(span.start));
    if spans.is_empty() || wanted.records.is_none() {
        gaps.iter().try_for_each(|gap| run.missing(gap))?;
    }
    let tallies = Mutex::new([wanted.key, wanted.value].map(Tally::new));
    let count = |original: &Received<'_>, shown: &Received<'_>| {
        for (tally, side) in tallies.lock().iter_mut().zip([Side::Key, Side::Value]) {
            tally.add(side, shown);

            // A mask turns a record into JSON, but its schema still determines the types.
            if Masking::of(cluster, topic, side).is_some()
                && side.of(shown).is_some_and(|bytes| bytes.starts_with(b"{"))
                && let Some(framed) = side.framed(original)
            {
                tally.add_schema(&framed);
            }
        }
    };
    // What a mask refuses is reported when it is read.
    let add = |record: &Received<'_>| match &cluster.mask {
        Some(mask) => drop(mask.decode(record, &mut |masked| count(record, masked))),
        None => count(record, record),
    };
    match wanted.records {
        None => read(run, partitions, spans, usize::MAX, &add).await?,
        Some(records) => {
            let step = spans.len().div_ceil(MAX_PARTITIONS).max(1);
            let heads = Vec::from_iter(spans.into_iter().step_by(step));
            let each = records.div_ceil(2 * heads.len().max(1));
            let tail = |span: &Span| {
                let length = i64::try_from(each).unwrap_or(i64::MAX);
                Span {
                    start: (span.end.unwrap_or(0) - length).max(span.start.saturating_add(length)),
                    ..span.clone()
                }
            };
            let tails = heads.iter().map(tail).collect();
            partitions.set("max.partition.fetch.bytes", "131072");
            // In turn, so that the fields of old records come first.
            read(run, partitions.clone(), heads, each, &add).await?;
            read(run, partitions, tails, each, &add).await?;
        }
    }
    let ([keys, values], cluster, run, topic) = (tallies.into_inner(), cluster.clone(), run.clone(), topic.to_owned());
    blocking(move || {
        let part = |tally: Tally, side| {
            let mut part = tally.conclude(&cluster, &run, &topic, side)?;
            part.is_sampled &= wanted.records.is_some();

            if let Some(masking) = Masking::of(&cluster, &topic, side) {
                masking.retype(&mut part.kind, &[]);
            }
            Result::Ok(part)
        };
        let is_empty = values.all == 0;
        let (key, value) = (part(keys, Side::Key)?, part(values, Side::Value)?);
        Ok(Layout {
            is_unknown: is_empty && value.format == Format::Kafka,
            topic,
            key,
            key_name: KEY.to_owned(),
            value,
            time_field: None,
            time_pattern: None,
            is_table: false,
            window_ms: None,
        })
    })
    .await
}

/// Reads up to `each` records of each span.
async fn read(
    run: &Run,
    partitions: Partitions,
    spans: Vec<Span>,
    each: usize,
    add: &(dyn Fn(&Received<'_>) + Sync),
) -> Result {
    let mut open = HashMap::<_, _>::from_iter(spans.iter().map(|span| (span.partition.partition, (each, span.end))));
    let mut reader = Reader::of_spans(partitions, spans, true)?;
    while !open.is_empty()
        && let Some(chunk) = next_chunk(&mut reader, run).await?
    {
        let Some((left, end)) = open.get_mut(&chunk.partition().partition) else {
            continue;
        };
        chunk.visit(&mut |record| {
            add(&record.received);
            *left -= 1;
            if *left == 0 {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        })?;
        if *left == 0 || Some(chunk.offsets().end) >= *end {
            open.remove(&chunk.partition().partition);
        }
    }
    Ok(())
}

/// What the keys or the values of a sample look like.
#[derive(Debug, Default)]
struct Tally {
    given: Option<Format>,
    all: usize,
    binary: usize,
    framed: usize,
    /// With the bytes after each id that would be Protobuf's indexes.
    schemas: IndexMap<SchemaId, IndexSet<Vec<u8>>>,
    objects: usize,
    json: Option<Shape>,
    /// By the number of cells: how many lines have it, and the kinds of their cells.
    lines: HashMap<usize, (usize, Vec<Kind>)>,
}

impl Tally {
    fn new(given: Option<Format>) -> Self {
        Self {
            given,
            ..Self::default()
        }
    }

    fn add_schema(&mut self, framed: &Framed<'_>) {
        self.framed += 1;

        if self.schemas.len() < MAX_SCHEMAS {
            let messages = self.schemas.entry(framed.id.clone()).or_default();
            messages.extend((messages.len() < MAX_SCHEMAS).then(|| framed.indexes().to_vec()));
        }
    }

    fn add(&mut self, side: Side, record: &Received<'_>) {
        let Some(mut bytes) = side.of(record) else { return };
        self.all += 1;
        let is_text = str::from_utf8(bytes).is_ok() && !bytes.iter().any(|b| *b < b' ' && !b"\t\r\n\x1b".contains(b));
        self.binary += usize::from(!is_text);
        if let Some(framed) = side.framed(record) {
            self.add_schema(&framed);
            bytes = framed.data();
        }
        let mut parser = json::parser(bytes);
        if parser
            .peek()
            .is_ok_and(|next| next == Peek::Object || (side == Side::Key && self.given == Some(Format::Json)))
            && let Ok(next) = parser.peek()
            && let Ok(shape) = Shape::read(&mut parser, next, 0)
            && parser.finish().is_ok()
        {
            self.objects += 1;
            self.json.get_or_insert(Shape::Plain(Kind::Null)).merge(shape, 0);
        } else if is_text && side == Side::Value && !bytes.starts_with(b"[") {
            let (mut kinds, delimiter) = (
                Vec::new(),
                if let Some(Format::Delimited(own)) = self.given {
                    own
                } else {
                    b','
                },
            );
            let read = delimited::cells(bytes, delimiter, |_, cell| {
                kinds.push(delimited::kind_of(cell));
                Ok(())
            });
            if read.is_ok_and(|count| count <= MAX_COLUMNS) {
                let (lines, all) = self
                    .lines
                    .entry(kinds.len())
                    .or_insert_with(|| (0, vec![Kind::Null; kinds.len()]));
                *all = all.drain(..).zip(kinds).map(|(one, other)| one.merge(other)).collect();
                *lines += 1;
            }
        }
    }

    fn conclude(self, cluster: &Cluster, run: &Run, topic: &str, side: Side) -> Result<Part> {
        let sampled = |format, kind| Part {
            format,
            kind,
            is_declared: false,
            is_sampled: true,
            evolved: Vec::new(),
        };
        let is_most = |count: usize| count * 2 > self.all;
        let must_be_framed = matches!(self.given, Some(Format::Registry(_)));
        if must_be_framed || (self.given.is_none() && (is_most(self.framed) || self.all == 0)) {
            if (must_be_framed || cluster.has_registry())
                && let Some((kind, latest)) = self.of_registry(cluster, &side.subject(topic))?
            {
                let of = latest.schema_type();
                let more = self.json.filter(|_| of == SchemaType::Json).map(|shape| shape.kind(0));
                return Ok(Part {
                    is_sampled: false,
                    evolved: if let Schema::Avro(avro) = &*latest {
                        avro.evolved()
                    } else {
                        Vec::new()
                    },
                    ..sampled(Format::Registry(of), with_more_fields(kind, more))
                });
            }
            if self.framed > 0 && side == Side::Value {
                let why = if cluster.has_registry() {
                    "that the registry lacks"
                } else {
                    "but no registry is known (--schema-registry)"
                };
                run.warn(topic, || {
                    format!("the values of {topic} seem to name schemas {why}, so they are read as bytes")
                });
            }
        }
        let lines = self
            .lines
            .into_values()
            .max_by_key(|(lines, kinds)| (*lines, kinds.len()));
        let cells =
            |kinds: Vec<Kind>| Kind::Struct((1..).zip(kinds).map(|(n, kind)| (format!("c{n}"), kind)).collect());
        Ok(match (self.given, self.json, lines) {
            (Some(Format::Json), Some(shape), _) => sampled(Format::Json, shape.kind(0)),
            (Some(format @ Format::Delimited(_)), _, Some((_, kinds))) => sampled(format, cells(kinds)),
            (None, Some(shape), _) if side == Side::Value && is_most(self.objects) && self.framed == 0 => {
                sampled(Format::Json, shape.kind(0))
            }
            // Prose has commas, too, but not the same number in nearly every line.
            (None, _, Some((lines, kinds))) if kinds.len() > 1 && lines * 10 >= self.all * 9 => {
                sampled(Format::Delimited(b','), cells(kinds))
            }
            _ => sampled(Format::Kafka, if self.binary > 0 { Kind::Bytes } else { Kind::Text }),
        })
    }

    /// The fields of the subject's latest schema, and of those in the sample.
    fn of_registry(&self, cluster: &Cluster, subject: &str) -> Result<Option<(Kind, Arc<Schema>)>> {
        let (registry, mut found) = (cluster.registry()?, Vec::<(Arc<Schema>, Vec<usize>)>::new());
        for (id, indexes) in &self.schemas {
            if let Some(schema) = ClientError::if_found(registry.schema_of(id, Some(subject)))? {
                let told = indexes.iter().take(if schema.schema_type() == SchemaType::Protobuf {
                    MAX_SCHEMAS
                } else {
                    1
                });
                found.extend(told.map(|bytes| {
                    (
                        schema.clone(),
                        read_indexes(bytes).map(|(message, _)| message).unwrap_or_default(),
                    )
                }));
            }
        }
        if found.is_empty() && self.all > 0 {
            return Ok(None);
        }
        if let Some(latest) = ClientError::if_found(registry.version(subject, "latest"))? {
            let schema = registry.schema_of(&SchemaId::Id(latest.id), Some(subject))?;
            // The sample tells which message of a Protobuf schema is meant.
            if found.is_empty() || schema.schema_type() != SchemaType::Protobuf {
                found.insert(0, (schema, vec![0]));
            }
        }
        let kind = found
            .iter()
            .map(|(schema, message)| Kind::of(schema, message))
            .reduce(Kind::merge);
        Ok(kind.zip(found.first().map(|(schema, _)| schema.clone())))
    }
}

/// A JSON Schema usually allows fields that it does not name.
fn with_more_fields(kind: Kind, seen: Option<Kind>) -> Kind {
    match (kind, seen) {
        (Kind::Struct(named), Some(Kind::Struct(mut others))) => {
            let mut all = Vec::from_iter(named.into_iter().map(|(name, kind)| {
                let seen = others
                    .iter()
                    .position(|(own, _)| *own == name)
                    .map(|n| others.remove(n).1);
                (name, with_more_fields(kind, seen))
            }));
            all.append(&mut others);
            Kind::Struct(all)
        }
        (Kind::Struct(named), None) if named.is_empty() => Kind::Any,
        (kind, _) => kind,
    }
}
