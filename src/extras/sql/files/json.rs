//! The columns of a JSON file. DataFusion would take any numbers that are not all `BIGINT` for `DOUBLE`, and round them.

use std::fmt;
use std::io::BufReader;
use std::path::Path;
use std::sync::Arc;

use datafusion::arrow::datatypes::{DataType, Field, Fields, Schema};
use kt_schemas::kind::Kind;
use serde::Deserializer as _;
use serde::de::{SeqAccess, Visitor};
use serde_json::value::RawValue;

use super::failed;
use crate::decode::json::parser;
use crate::error::Result;
use crate::topic::shape::Shape;
use crate::types;

/// What all rows so far have.
struct Rows(Shape);

impl Rows {
    fn add<E: serde::de::Error>(&mut self, row: &RawValue) -> std::result::Result<(), E> {
        let mut json = parser(row.get().as_bytes());
        let next = json.peek().map_err(E::custom)?;
        self.0.merge(Shape::read(&mut json, next, 0).map_err(E::custom)?, 0);
        Ok(())
    }
}

impl<'de> Visitor<'de> for &mut Rows {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array of objects")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut rows: A) -> std::result::Result<(), A::Error> {
        while let Some(row) = rows.next_element::<Box<RawValue>>()? {
            self.add(&row)?;
        }
        Ok(())
    }
}

/// Gives the numbers in what DataFusion has inferred the types that they would have in a topic.
pub(super) fn exact_schema(path: &Path, is_array: bool, inferred: &Schema) -> Result<Schema> {
    let file = BufReader::new(std::fs::File::open(path).map_err(failed)?);
    let (mut json, mut rows) = (
        serde_json::Deserializer::from_reader(file),
        Rows(Shape::Plain(Kind::Null)),
    );
    let read = match is_array {
        true => json.deserialize_seq(&mut rows),
        false => json.into_iter::<Box<RawValue>>().try_for_each(|row| rows.add(&row?)),
    };
    read.map_err(failed)?;
    Ok(Schema::new(exact_fields(inferred.fields(), &rows.0)))
}

fn exact_fields(inferred: &Fields, object: &Shape) -> Fields {
    let shape_of = |field: &Field| match object {
        Shape::Object(fields) => fields.get(field.name()),
        Shape::Map(values) => Some(&**values),
        _ => None,
    };
    inferred.iter().map(|field| exact(field, shape_of(field))).collect()
}

fn exact(inferred: &Field, shape: Option<&Shape>) -> Field {
    let of = match (inferred.data_type(), shape) {
        (DataType::Float64 | DataType::Utf8, Some(Shape::Numbers(room))) => types::arrow(&room.kind()),
        (DataType::List(item), Some(Shape::List(items))) => DataType::List(Arc::new(exact(item, Some(items)))),
        (DataType::Struct(fields), Some(object)) => DataType::Struct(exact_fields(fields, object)),
        (same, _) => same.clone(),
    };
    inferred.clone().with_data_type(of)
}
