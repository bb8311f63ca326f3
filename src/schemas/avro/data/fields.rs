//! Reads some fields of a record, and skips the others.

use super::reader::Reader;
use super::{Fault, Result};
use crate::InvalidData;
use crate::avro::Schema;
use crate::avro::logical::Logical;
use crate::avro::model::{Field, Shape, TypeId};
use crate::record::Dialect;

/// The value of a field.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Datum<'a> {
    Null,
    Bool(bool),
    Integer(i64),
    Float(f64),
    Text(&'a str),
    Bytes(&'a [u8]),
    /// Units since 1970, each with so many digits after the second.
    Timestamp(i64, u32),
    /// Any other value, in [`Dialect::Readable`].
    Json(&'a str),
}

impl Schema {
    fn fields(&self) -> Option<&[Field]> {
        match &self.types[self.root].shape {
            Shape::Record(record) => Some(&record.fields),
            _ => None,
        }
    }

    /// `None` unless this is the schema of a record.
    pub fn field_names(&self) -> Option<impl Iterator<Item = &str>> {
        Some(self.fields()?.iter().map(|field| field.name.as_str()))
    }

    /// Calls `each` for the fields that have a label. `labels` are in the order of [`Schema::field_names`].
    ///
    /// # Errors
    /// The record does not fit the schema, or `each` refuses a value.
    pub fn read_fields<L: Copy>(
        &self,
        record: &[u8],
        labels: &[Option<L>],
        mut each: impl FnMut(L, Datum<'_>) -> std::result::Result<(), String>,
    ) -> std::result::Result<(), InvalidData> {
        let mut reader = Reader::with_capacity(self, record, Dialect::Readable, 0);
        for (field, label) in self.fields().unwrap_or_default().iter().zip(labels) {
            let read = match label {
                Some(label) => reader
                    .datum(field.schema)
                    .and_then(|datum| each(*label, datum).map_err(Fault::new)),
                None => reader.skip(field.schema),
            };
            read.map_err(|fault| fault.inside(&field.name))?;
        }
        reader.finish().flaw.map_or(Ok(()), |flaw| Err(InvalidData(flaw)))
    }
}

impl Reader<'_> {
    fn datum(&mut self, mut id: TypeId) -> Result<Datum<'_>> {
        let (schema, start, whole) = (self.schema, self.bytes, id);
        if let Shape::Union(branches) = &schema.types[id].shape {
            id = branches[self.branch_index(branches.len())?];
        }
        Ok(match (&schema.types[id].shape, schema.logical[id]) {
            (Shape::Null, _) => Datum::Null,
            (Shape::Boolean, _) => Datum::Bool(self.array::<1>()? != [0]),
            (Shape::Int | Shape::Long, None) => Datum::Integer(self.long()?),
            (_, Some(Logical::Timestamp(digits) | Logical::LocalTimestamp(digits))) => {
                Datum::Timestamp(self.long()?, digits)
            }
            (Shape::Float, _) => Datum::Float(f32::from_le_bytes(self.array()?).into()),
            (Shape::Double, _) => Datum::Float(f64::from_le_bytes(self.array()?)),
            (Shape::String, _) => {
                let text = std::str::from_utf8(self.length_prefixed()?);
                Datum::Text(text.map_err(|_| Fault::new("a string is not UTF-8"))?)
            }
            (Shape::Enum(all), _) => Datum::Text(&all.symbols[self.symbol_index(all.symbols.len())?]),
            (Shape::Bytes, None) => Datum::Bytes(self.length_prefixed()?),
            (Shape::Fixed(fixed), None) => Datum::Bytes(self.take(fixed.size)?),
            _ => {
                // From the start, so that the choice of a union is named where it has to be.
                self.bytes = start;
                self.json.clear();
                self.value(whole)?;
                Datum::Json(&self.json)
            }
        })
    }

    #[inline]
    fn skip(&mut self, id: TypeId) -> Result<()> {
        match &self.schema.types[id].shape {
            Shape::Null => Ok(()),
            Shape::Boolean => self.take(1).map(drop),
            Shape::Int | Shape::Long | Shape::Enum(_) => self.long().map(drop),
            Shape::Float => self.take(4).map(drop),
            Shape::Double => self.take(8).map(drop),
            Shape::Bytes | Shape::String => self.length_prefixed().map(drop),
            Shape::Fixed(fixed) => self.take(fixed.size).map(drop),
            container => self.skip_container(container),
        }
    }

    fn skip_container(&mut self, shape: &Shape) -> Result<()> {
        self.enter()?;
        match shape {
            Shape::Union(branches) => self.branch_index(branches.len()).and_then(|n| self.skip(branches[n]))?,
            Shape::Record(record) => record.fields.iter().try_for_each(|field| self.skip(field.schema))?,
            Shape::Array(items) | Shape::Map(items) => loop {
                match self.long()? {
                    0 => break,
                    // Such a block states its size.
                    ..0 => drop(self.length_prefixed()?),
                    count => {
                        for _ in 0..count {
                            // Items may have no bytes, so this is what limits their number.
                            self.enter()?;
                            if matches!(shape, Shape::Map(_)) {
                                self.length_prefixed()?;
                            }
                            self.skip(*items)?;
                            self.leave();
                        }
                    }
                }
            },
            _ => {}
        }
        self.leave();
        Ok(())
    }
}

#[test]
fn only_labelled_fields_are_read() {
    let text = r#"{"type":"record","name":"R","fields":[{"name":"m","type":{"type":"map","values":["null","double"]}},
        {"name":"s","type":["null","string"]},{"name":"l","type":{"type":"array","items":"int"}},{"name":"n","type":"long"}]}"#;
    let schema = Schema::parse(text, &[]).unwrap();
    let record = schema
        .encode(
            r#"{"m":{"a":1.5,"b":null},"s":"é","l":[1,2],"n":-3}"#,
            Dialect::Readable,
        )
        .unwrap();
    let (labels, mut seen) = ([None, Some('s'), Some('l'), Some('n')], Vec::new());
    let read = schema.read_fields(&record, &labels, |label, datum| {
        seen.push(format!("{label} {datum:?}"));
        Ok(())
    });
    assert_eq!(
        (read, seen.join(", ").as_str()),
        (Ok(()), r#"s Text("é"), l Json("[1,2]"), n Integer(-3)"#)
    );
    for length in 0..record.len() {
        assert!(
            schema
                .read_fields(&record[..length], &[None::<()>; 4], |(), _| Ok(()))
                .is_err()
        );
    }
}
