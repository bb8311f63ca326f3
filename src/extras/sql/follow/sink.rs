//! From rows to records, and from those to their topic.

use datafusion::arrow::array::{Array, ArrayRef, AsArray, RecordBatch, new_null_array};
use datafusion::arrow::datatypes::{DataType, Float64Type, Int32Type, Int64Type, TimestampMillisecondType};
use kt_changes::writes::{Block, Outline};
use kt_client::producer::{Destination, Outbox, Outgoing};
use kt_records::subjects;
use kt_schemas::SchemaType;
use kt_schemas::client::{ClientError, SchemaText};
use kt_schemas::kind::Kind;
use kt_schemas::record::Encoder;

use super::fit::fit;
use super::mapping::{From, Mapping};
use super::pipeline::{Carried, Origin, Output};
use super::schema;
use crate::cluster::Cluster;
use crate::decode::Side;
use crate::error::{Error, Result, refuse};
use crate::topic::layout::{Format, Layout, Part};
use crate::{encode, types};

type Encoded = Vec<Option<Vec<u8>>>;

/// Writes keys or values.
struct Writer {
    side: Side,
    from: From,
    part: Part,
    encoder: Option<Encoder>,
}

impl Writer {
    fn new(cluster: &Cluster, target: &Layout, side: Side, from: From) -> Result<Self> {
        let (part, subject) = (
            if side == Side::Key { &target.key } else { &target.value },
            side.subject(&target.topic),
        );
        let encoder = match (part.format, &from) {
            (Format::Registry(kind), From::Column(_) | From::Fields(_)) => {
                let registry = cluster.registry()?;
                let latest = ClientError::if_found(subjects::encoder(registry, &subject))?;
                let name = if side == Side::Key { "KtKey" } else { "KtValue" };
                // A schema that somebody else has made stays the latest.
                let is_own =
                    |encoder: &Encoder| kt_schemas::record::name(encoder.schema(), &[]).as_deref() == Some(name);
                match latest.filter(|encoder| !is_own(encoder)) {
                    Some(encoder) => Some(encoder),
                    None if kind == SchemaType::Avro => {
                        let text = SchemaText {
                            kind,
                            text: schema::avro(&part.kind, name).to_string(),
                            references: Vec::new(),
                        };
                        let id = registry.register(&subject, &text, false)?;
                        let (encoder, _) = registry.encoder(registry.parse(&subject, &text)?, id, &subject, None)?;
                        Some(encoder.with_dialect(kt_schemas::record::Dialect::Readable))
                    }
                    None => refuse!(
                        "kt generates only Avro schemas; register one for {subject} with 'kt schema register', \
                         or use another format"
                    ),
                }
            }
            _ => None,
        };
        Ok(Self {
            side,
            from,
            part: part.clone(),
            encoder,
        })
    }

    /// The header that names a schema belongs to the bytes that it came with.
    fn replaces_header(&self, name: &str) -> bool {
        !matches!(self.from, From::Source | From::Bytes(_)) && name == self.side.header()
    }

    /// `None` if the bytes of the source stay.
    fn encode(&self, rows: &RecordBatch) -> Result<Option<Encoded>> {
        let as_kind = |name: &str, column: &ArrayRef, kind: &Kind| {
            fit(column, &types::arrow(kind))
                .map_err(|e| Error::Other(format!("{name} does not fit {}: {e}", types::name(kind))))
        };
        let array = match (&self.from, &self.part.kind) {
            (From::Source, _) => return Ok(None),
            (From::Bytes(place), _) => return plain(rows.column(*place)).map(Some),
            (From::Column(place), kind) => as_kind(
                if self.side == Side::Key { "the key" } else { "the value" },
                rows.column(*place),
                kind,
            )?,
            (From::Fields(places), Kind::Struct(fields)) => {
                let column = |((name, place), (_, kind)): (&(String, Option<usize>), &(String, Kind))| {
                    let absent = || Ok(new_null_array(&types::arrow(kind), rows.num_rows()));
                    Ok((
                        name.clone(),
                        place.map_or_else(absent, |place| as_kind(name, rows.column(place), kind))?,
                    ))
                };
                encode::objects(
                    places.iter().zip(fields).map(column).collect::<Result<Vec<_>>>()?,
                    rows.num_rows(),
                )?
            }
            (From::Fields(_), kind) => refuse!("a key of several columns does not fit {}", types::name(kind)),
        };
        Ok(Some(match (self.part.format, &self.encoder) {
            (_, Some(encoder)) => {
                let is_avro = encoder.schema().schema_type() == SchemaType::Avro;
                let texts = encode::json(
                    &array,
                    if is_avro {
                        encode::Bytes::Characters
                    } else {
                        encode::Bytes::Base64
                    },
                )?;
                let one = |json: String| {
                    encoder
                        .encode(&json)
                        .map_err(|e| Error::Other(format!("a row does not fit the schema of its topic: {e}")))
                };
                texts
                    .into_iter()
                    .map(|json| json.map(one).transpose())
                    .collect::<Result<_>>()?
            }
            (Format::Json, _) => encode::json(&array, encode::Bytes::Base64)?
                .into_iter()
                .map(|json| json.map(String::into_bytes))
                .collect(),
            (Format::Delimited(delimiter), _) => delimited(&array, delimiter)?,
            _ => plain(&array)?,
        }))
    }
}

/// As Kafka's own serializers write text, bytes and numbers.
fn plain(array: &ArrayRef) -> Result<Encoded> {
    Ok(match array.data_type() {
        DataType::Int32 => array
            .as_primitive::<Int32Type>()
            .iter()
            .map(|n| Some(n?.to_be_bytes().into()))
            .collect(),
        DataType::Int64 => array
            .as_primitive::<Int64Type>()
            .iter()
            .map(|n| Some(n?.to_be_bytes().into()))
            .collect(),
        DataType::Float64 => array
            .as_primitive::<Float64Type>()
            .iter()
            .map(|n| Some(n?.to_be_bytes().into()))
            .collect(),
        DataType::Binary => array
            .as_binary::<i32>()
            .iter()
            .map(|bytes| bytes.map(Into::into))
            .collect(),
        DataType::Struct(fields) if fields.len() == 1 => plain(array.as_struct().column(0))?,
        _ => encode::texts(array)?
            .into_iter()
            .map(|text| text.map(String::into_bytes))
            .collect(),
    })
}

fn delimited(array: &ArrayRef, delimiter: u8) -> Result<Encoded> {
    let columns = array
        .as_struct_opt()
        .map_or(std::slice::from_ref(array), |all| all.columns());
    let columns = columns
        .iter()
        .map(|column| encode::texts(column))
        .collect::<Result<Vec<_>>>()?;
    let line = |row: usize| {
        let mut writer = csv::WriterBuilder::new()
            .delimiter(delimiter)
            .buffer_capacity(256)
            .from_writer(Vec::new());
        writer
            .write_record(columns.iter().map(|cells| cells[row].as_deref().unwrap_or_default()))
            .ok()?;
        let mut line = writer.into_inner().ok()?;
        line.pop().map(|_| line)
    };
    Ok((0..array.len()).map(line).collect())
}

/// The records for an output.
pub struct Records {
    /// The keys of groups that have left the table.
    deleted: Encoded,
    /// `None` if they are those of `carried`.
    keys: Option<Encoded>,
    /// One for each record that is no tombstone in `carried`.
    values: Encoded,
    carried: Option<Carried>,
}

impl Records {
    /// The records for the gate, in a topic with so many partitions.
    pub fn block(all: &[Self], partitions: usize) -> Block {
        let mut block = Block::default();

        for record in all.iter().flat_map(|records| records.outgoing(partitions)) {
            block.push_placed(Outline {
                partition: record.partition,
                key: record.key,
                value: record.value.unwrap_or_default(),
                timestamp: record.timestamp,
                ..Outline::default()
            });
        }
        block
    }

    /// The tombstones of the deleted groups, and then a record for each row, without its headers.
    fn outgoing(&self, partitions: usize) -> impl Iterator<Item = Outgoing<'_>> {
        let tombstones = self.deleted.iter().map(|key| Outgoing::new(key.as_deref(), None));

        // Records without a key stay together, in their order.
        let source = usize::try_from(self.source_partition()).unwrap_or(0);
        let keyless_partition = i32::try_from(source % partitions).ok();

        let carried = self.carried.as_ref();
        let count = carried.map_or(self.values.len(), |carried| carried.keys.len());
        let mut values = self.values.iter();

        tombstones.chain((0..count).map(move |row| {
            let key = self.key(row);
            let value = if carried.is_some_and(|carried| carried.tombstones.value(row)) {
                None
            } else {
                values.next().and_then(Option::as_deref)
            };

            Outgoing {
                partition: if key.is_none() { keyless_partition } else { None },
                timestamp: carried.and_then(|carried| timestamp_at(carried, row)),
                ..Outgoing::new(key, value)
            }
        }))
    }

    fn key(&self, row: usize) -> Option<&[u8]> {
        match &self.keys {
            Some(keys) => keys[row].as_deref(),
            None => key_at(self.carried.as_ref()?, row),
        }
    }

    pub fn source_partition(&self) -> i32 {
        self.carried.as_ref().map_or(0, |carried| carried.partition.partition)
    }
}

pub struct Sink {
    pub topic: std::sync::Arc<str>,

    key: Writer,
    value: Writer,
}

impl Sink {
    /// It may register schemas, so it blocks.
    pub fn new(cluster: &Cluster, target: &Layout, mapping: Mapping) -> Result<Self> {
        Ok(Self {
            topic: target.topic.as_str().into(),

            key: Writer::new(cluster, target, Side::Key, mapping.key)?,
            value: Writer::new(cluster, target, Side::Value, mapping.value)?,
        })
    }

    /// Whether the group null has a key other than the empty one.
    pub fn marks_null(&self) -> bool {
        !self.key.part.null_key().is_empty()
    }

    fn keys_of_groups(&self, groups: &RecordBatch) -> Result<Encoded> {
        let (mut keys, null) = (self.key.encode(groups)?.unwrap_or_default(), self.key.part.null_key());
        for (row, key) in keys.iter_mut().enumerate() {
            if key.is_none()
                || (self.marks_null()
                    && matches!(self.key.from, From::Column(place) if groups.column(place).is_null(row)))
            {
                *key = Some(null.to_vec());
            } else if self.marks_null() && key.as_deref() == Some(null) {
                refuse!(
                    "a group is named {}, which is the key of the group null; use KEY_FORMAT='JSON'",
                    String::from_utf8_lossy(null)
                );
            }
        }
        Ok(keys)
    }

    pub fn encode(&self, output: Output) -> Result<Records> {
        let mut records = Records {
            deleted: Vec::new(),
            keys: self.key_of_rows(&output)?,
            values: self.value.encode(&output.rows)?.unwrap_or_default(),
            carried: None,
        };

        match output.origin {
            Origin::Records(carried) => records.carried = Some(carried),
            Origin::Groups { gone, .. } => records.deleted = self.keys_of_groups(&gone)?,
            Origin::Values => {}
        }
        Ok(records)
    }

    fn key_of_rows(&self, output: &Output) -> Result<Option<Encoded>> {
        match &output.origin {
            Origin::Groups { keys, .. } => self.keys_of_groups(keys).map(Some),
            _ => self.key.encode(&output.rows),
        }
    }

    /// Returns how many records it has added.
    pub fn add(&self, records: &Records, to: &Destination, outbox: &mut Outbox) -> Result<usize> {
        let mut added = 0_usize;

        for record in records.outgoing(to.partitions()) {
            let headers = match (&records.carried, added.checked_sub(records.deleted.len())) {
                (Some(carried), Some(row)) => self.headers_at(carried, row),
                _ => Vec::new(),
            };

            outbox.add(
                to,
                &Outgoing {
                    headers: &headers,
                    ..record
                },
            )?;
            added += 1;
        }
        Ok(added)
    }

    fn headers_at<'c>(&self, carried: &'c Carried, row: usize) -> Vec<(&'c str, Option<&'c [u8]>)> {
        let lists = carried.headers.as_list::<i32>();
        let names = lists.values().as_struct().column(0).as_string::<i32>();
        let values = lists.values().as_struct().column(1).as_binary::<i32>();

        let ends = lists.value_offsets();
        let places = (ends[row]..ends[row + 1]).map(|place| place.cast_unsigned() as usize);
        places
            .map(|place| (names.value(place), values.is_valid(place).then(|| values.value(place))))
            .filter(|(name, _)| !self.key.replaces_header(name) && !self.value.replaces_header(name))
            .collect()
    }
}

fn key_at(carried: &Carried, row: usize) -> Option<&[u8]> {
    let keys = carried.keys.as_binary::<i32>();
    keys.is_valid(row).then(|| keys.value(row))
}

fn timestamp_at(carried: &Carried, row: usize) -> Option<i64> {
    let times = carried.times.as_primitive::<TimestampMillisecondType>();
    times.is_valid(row).then(|| times.value(row)).filter(|ms| *ms >= 0)
}
