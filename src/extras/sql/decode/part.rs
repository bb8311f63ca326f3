//! Reads keys or values in their format.

use std::sync::Arc;

use kt_records::Received;
use kt_schemas::avro::Datum;
use kt_schemas::framing::{KEY_HEADER, SchemaId, VALUE_HEADER};
use kt_schemas::kind::Kind;
use kt_schemas::record::{Dialect, Framed};
use kt_schemas::{Schema, SchemaType};

use super::cases::Cases;
use super::column::{Column, Fields, Fit, Values};
use super::delimited;
use super::json::Reading;
use crate::cluster::Cluster;
use crate::error::Error;
use crate::topic::layout::{Format, Layout, Part};
use crate::topic::masking::Masking;

#[derive(Debug)]
pub enum Fault {
    /// The record is bad.
    Record(String),
    /// It may be good, but the statement cannot go on.
    Statement(Error),
}

impl From<String> for Fault {
    fn from(why: String) -> Self {
        Self::Record(why)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    Key,
    Value,
}

impl Side {
    pub fn of<'a>(self, record: &Received<'a>) -> Option<&'a [u8]> {
        if self == Self::Key { record.key } else { record.value }
    }

    pub fn header(self) -> &'static str {
        if self == Self::Key { KEY_HEADER } else { VALUE_HEADER }
    }

    pub fn subject(self, topic: &str) -> String {
        format!("{topic}-{}", if self == Self::Key { "key" } else { "value" })
    }

    /// `None` if the record names no schema.
    pub fn framed<'a>(self, record: &Received<'a>) -> Option<Framed<'a>> {
        let header = record.headers.iter().rfind(|(name, _)| *name == self.header());
        Framed::read(self.of(record)?, header.and_then(|(_, value)| *value))
    }
}

/// A schema that records were written with.
#[derive(Debug)]
struct Writer {
    id: SchemaId,
    schema: Arc<Schema>,
    /// For an Avro record.
    places: Option<Places>,
}

#[derive(Debug, Default)]
struct Places {
    /// For each field that is used: the column of its name, and the one that has it as an alias.
    columns: Vec<Option<[Option<usize>; 2]>>,
    /// The fields that the table lacks.
    missed: Vec<String>,
}

impl Places {
    fn of(names: &[&str], fields: &mut Fields<'_>, is_declared: bool) -> Result<Self, String> {
        let (mut places, mut cases) = (Self::default(), Cases::default());
        // For each column, the field that gives it its value.
        let mut givers = vec![None; fields.columns.len()];
        let found = Vec::from_iter(
            names
                .iter()
                .enumerate()
                .map(|(n, name)| [fields.find(name, n, is_declared), fields.renamed(name)]),
        );
        for (n, [own, _]) in found.iter().enumerate() {
            if let Some(place) = own.filter(|place| fields.columns[*place].is_some())
                && cases.takes(place, fields.name(place), names[n], givers[place].is_some())
            {
                givers[place] = Some(n);
            }
        }
        for (n, [own, renamed]) in found.into_iter().enumerate() {
            places
                .missed
                .extend((own.or(renamed).is_none() && !is_declared).then(|| names[n].to_owned()));
            let own = own.filter(|place| givers[*place] == Some(n));
            let renamed = renamed.filter(|place| fields.columns[*place].is_some() && givers[*place].is_none());
            renamed.into_iter().for_each(|place| givers[place] = Some(n));
            places.columns.push(own.or(renamed).map(|_| [own, renamed]));
        }
        cases.finish().map(|()| places)
    }
}

#[derive(Debug)]
pub struct PartReader<'k> {
    side: Side,
    part: &'k Part,
    topic: &'k str,
    /// The key that stands for null in a table.
    null: Option<&'static [u8]>,
    cluster: &'k Cluster,
    pub column: Column<'k>,
    pub reading: Reading,
    writers: Vec<Writer>,
}

impl<'k> PartReader<'k> {
    /// Of a value with fields, only those that are used are read.
    pub fn new(cluster: &'k Cluster, layout: &'k Layout, side: Side, is_used: impl Fn(usize) -> bool) -> Self {
        let part = if side == Side::Key { &layout.key } else { &layout.value };
        let mut column = Column::new(&part.kind);
        if let Kind::Struct(all) = &part.kind {
            column.values = Values::Struct(Fields::new(all, is_used));
        }
        column.evolve(&part.evolved, part.is_declared);
        let reading = Reading {
            is_declared: part.is_declared,
            is_inferred: !part.is_declared && !matches!(part.format, Format::Registry(_)),
            is_masked: Masking::of(cluster, &layout.topic, side).is_some(),
            ..Reading::default()
        };
        Self {
            side,
            part,
            topic: &layout.topic,
            null: (side == Side::Key && layout.is_table).then(|| part.null_key()),
            cluster,
            column,
            reading,
            writers: Vec::new(),
        }
    }

    /// Adds one row, unless it fails.
    pub fn read(&mut self, record: &Received<'_>) -> Result<(), Fault> {
        self.reading.missed.clear();
        self.reading.mixed.clear();
        let Some(bytes) = self.side.of(record).filter(|bytes| Some(*bytes) != self.null) else {
            self.column.push_null();
            return Ok(());
        };
        match self.part.format {
            Format::Kafka => Ok(plain(bytes, &mut self.column)?),
            Format::Escaped => Ok(self.column.push_text(&super::as_text(bytes))?),
            Format::Json => Ok(self.json(bytes)?),
            Format::Delimited(delimiter) => Ok(delimited::read(bytes, delimiter, &mut self.column, &mut self.reading)?),
            Format::Registry(schema_type) if self.reading.is_masked => {
                self.reading.is_avro = schema_type == SchemaType::Avro;
                Ok(self.json(bytes)?)
            }
            Format::Registry(_) => self.framed(record),
        }
    }

    fn json(&mut self, bytes: &[u8]) -> Fit {
        let row = self.column.len();
        match &mut self.column.values {
            Values::Struct(fields) => self
                .reading
                .whole_object(bytes, fields, row)
                .and_then(|()| self.column.close()),
            _ => self.reading.whole(bytes, &mut self.column),
        }
    }

    fn framed(&mut self, record: &Received<'_>) -> Result<(), Fault> {
        let framed = self
            .side
            .framed(record)
            .ok_or_else(|| "it names no schema".to_owned())?;
        let known = self.writers.iter().position(|writer| writer.id == framed.id);
        let place = known.map_or_else(|| self.look_up(&framed.id), Ok)?;
        let (writer, reading, row) = (&self.writers[place], &mut self.reading, self.column.len());
        reading.is_avro = matches!(*writer.schema, Schema::Avro(_));
        match (&*writer.schema, &writer.places, &mut self.column.values) {
            (Schema::Avro(schema), Some(places), Values::Struct(fields)) => {
                reading.missed.extend_from_slice(&places.missed);
                let read = schema.read_fields(framed.data(), &places.columns, |both, datum| {
                    for place in both.into_iter().flatten() {
                        let Some(column) = &mut fields.columns[place] else {
                            continue;
                        };
                        let known = reading.findings();
                        push(datum, column, reading)?;
                        reading.name_findings(known, fields.name(place));
                    }
                    Ok(())
                });
                read.map_err(|e| e.0)?;
                reading.add_defaults(fields, row)?;
                Ok(self.column.close()?)
            }
            (Schema::Json(_), ..) => Ok(self.json(framed.data())?),
            (schema, ..) => {
                let decoded = framed.decode(schema, Dialect::Readable).map_err(|e| e.0)?;
                decoded.flaw.map_or(Ok(()), Err)?;
                Ok(self.json(decoded.json.as_bytes())?)
            }
        }
    }

    fn look_up(&mut self, id: &SchemaId) -> Result<usize, Fault> {
        let registry = self.cluster.registry().map_err(Fault::Statement)?;
        let mut schema = registry
            .schema_of(id, Some(&self.side.subject(self.topic)))
            .map_err(|e| match e.is_not_found() {
                true => Fault::Record(format!("the registry has no schema {id}")),
                false => Fault::Statement(e.into()),
            })?;
        if let (Schema::Protobuf(whole), Values::Struct(fields)) = (&*schema, &self.column.values) {
            let unused = fields
                .all
                .iter()
                .zip(&fields.columns)
                .filter(|(_, column)| column.is_none());
            schema = Arc::new(Schema::Protobuf(
                whole.skipping(unused.map(|((name, _), _)| name.clone()).collect()),
            ));
        }
        let places = match (&*schema, &mut self.column.values) {
            (Schema::Avro(avro), Values::Struct(fields)) if let Some(names) = avro.field_names() => {
                Some(Places::of(&Vec::from_iter(names), fields, self.part.is_declared)?)
            }
            _ => None,
        };
        self.writers.push(Writer {
            id: id.clone(),
            schema,
            places,
        });
        Ok(self.writers.len() - 1)
    }

    /// What Protobuf's records have beyond their schemas, and times beyond their types.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        let unknown = self.writers.iter().filter_map(|writer| match &*writer.schema {
            Schema::Protobuf(schema) => schema.take_warning(),
            _ => None,
        });
        let cut = |field| {
            format!(
                "{field} of {} has times that are finer than its type, and are cut; CREATE STREAM can declare it TIMESTAMP(9)",
                self.topic
            )
        };
        unknown.chain(self.column.cut_time("a column").map(cut))
    }
}

#[inline]
fn push(datum: Datum<'_>, column: &mut Column<'_>, reading: &mut Reading) -> Fit {
    if let Datum::Integer(_) | Datum::Float(_) = datum {
        reading.note_number(column);
    }
    match datum {
        Datum::Null => {
            column.push_null();
            Ok(())
        }
        Datum::Bool(value) => column.push_bool(value),
        Datum::Integer(number) => column.push_integer(number),
        Datum::Float(number) => column.push_float(number),
        Datum::Text(text) => column.push_text(text),
        Datum::Bytes(bytes) => column.push_bytes(bytes),
        Datum::Timestamp(units, digits) => column.push_timestamp(units, digits),
        Datum::Json(json) => reading.whole(json.as_bytes(), column),
    }
}

/// As Kafka's own serializers write text, bytes and numbers.
fn plain(bytes: &[u8], column: &mut Column<'_>) -> Fit {
    let wrong = |column: &Column<'_>| column.misfit(format_args!("a value of {} bytes", bytes.len()));
    if let Values::Struct(fields) = &mut column.values {
        fields
            .columns
            .iter_mut()
            .flatten()
            .try_for_each(|only| plain(bytes, only))?;
        return column.close();
    }
    match column.kind {
        Kind::Int => column.push_integer(i32::from_be_bytes(bytes.try_into().map_err(|_| wrong(column))?).into()),
        Kind::Long => column.push_integer(i64::from_be_bytes(bytes.try_into().map_err(|_| wrong(column))?)),
        Kind::Double => column.push_float(f64::from_be_bytes(bytes.try_into().map_err(|_| wrong(column))?)),
        _ => column.push_bytes(bytes),
    }
}
