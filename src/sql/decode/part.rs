//! Reads keys or values in their format.

use std::sync::Arc;

use kt_ops::records::Received;
use kt_schemas::Schema;
use kt_schemas::avro::Datum;
use kt_schemas::framing::{KEY_HEADER, SchemaId, VALUE_HEADER};
use kt_schemas::kind::Kind;
use kt_schemas::record::{Dialect, Framed};

use super::column::{Column, Fields, Fit, Values};
use super::delimited;
use super::json::Reading;
use crate::cluster::Cluster;
use crate::error::Error;
use crate::topic::layout::{Format, Layout, Part};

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
    /// For an Avro record: the column of each field, and the fields that the table lacks.
    places: Option<(Vec<Option<usize>>, Vec<String>)>,
}

#[derive(Debug)]
pub struct PartReader<'k> {
    side: Side,
    part: &'k Part,
    topic: &'k str,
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
        let reading = Reading {
            is_declared: part.is_declared,
            ..Reading::default()
        };
        Self {
            side,
            part,
            topic: &layout.topic,
            cluster,
            column,
            reading,
            writers: Vec::new(),
        }
    }

    /// Adds one row, unless it fails.
    pub fn read(&mut self, record: &Received<'_>) -> Result<(), Fault> {
        self.reading.missed.clear();
        let Some(bytes) = self.side.of(record) else {
            self.column.push_null();
            return Ok(());
        };
        match self.part.format {
            Format::Kafka => Ok(plain(bytes, &mut self.column)?),
            Format::Escaped => Ok(self.column.push_text(&super::as_text(bytes))?),
            Format::Json => Ok(self.json(bytes)?),
            Format::Delimited(delimiter) => Ok(delimited::read(bytes, delimiter, &mut self.column)?),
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
        let (writer, reading) = (&self.writers[place], &mut self.reading);
        reading.is_avro = matches!(*writer.schema, Schema::Avro(_));
        match (&*writer.schema, &writer.places, &mut self.column.values) {
            (Schema::Avro(schema), Some((places, missed)), Values::Struct(fields)) => {
                reading.missed.extend_from_slice(missed);
                let read = schema.read_fields(framed.data(), places, |place, datum| match &mut fields.columns[place] {
                    Some(column) => push(datum, column, reading),
                    None => Ok(()),
                });
                Ok(read.map_err(|e| e.0).and_then(|()| self.column.close())?)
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
            (Schema::Avro(avro), Values::Struct(fields)) => avro.field_names().map(|names| {
                let (mut places, mut missed) = (Vec::new(), Vec::new());
                for name in names {
                    let place = fields.find(name, places.len(), self.part.is_declared);
                    missed.extend((place.is_none() && !self.part.is_declared).then(|| name.to_owned()));
                    // Two fields may differ only in case, and a column takes one value.
                    places.push(
                        place.filter(|place| fields.columns[*place].is_some() && !places.contains(&Some(*place))),
                    );
                }
                (places, missed)
            }),
            _ => None,
        };
        self.writers.push(Writer {
            id: id.clone(),
            schema,
            places,
        });
        Ok(self.writers.len() - 1)
    }

    /// What Protobuf's records have beyond their schemas.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.writers.iter().filter_map(|writer| match &*writer.schema {
            Schema::Protobuf(schema) => schema.take_warning(),
            _ => None,
        })
    }
}

#[inline]
fn push(datum: Datum<'_>, column: &mut Column<'_>, reading: &mut Reading) -> Fit {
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
