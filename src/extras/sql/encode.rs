//! Arrow's values as JSON and as text.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use datafusion::arrow::array::{Array, ArrayRef, AsArray, StructArray};
use datafusion::arrow::compute::cast;
use datafusion::arrow::datatypes::{DataType, Field, FieldRef, Float32Type, Float64Type};
use datafusion::arrow::error::ArrowError;
use datafusion::arrow::json::writer::{Encoder, EncoderFactory, EncoderOptions, NullableEncoder, make_encoder};
use datafusion::arrow::util::display::{ArrayFormatter, FormatOptions};

use crate::error::Result;

/// How JSON spells bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bytes {
    Base64,
    /// A character each, as in Avro's JSON.
    Characters,
    /// What Arrow's reader takes.
    Hex,
}

struct With<F>(F);

impl<F: FnMut(usize, &mut Vec<u8>)> Encoder for With<F> {
    fn encode(&mut self, row: usize, out: &mut Vec<u8>) {
        self.0(row, out);
    }
}

fn put(out: &mut Vec<u8>, value: impl serde::Serialize) {
    // Neither texts and numbers nor a `Vec` can fail.
    let _ = serde_json::to_writer(out, &value);
}

/// Arrow would write null for a number that JSON lacks.
fn put_float<T: serde::Serialize + Into<f64> + Copy>(out: &mut Vec<u8>, number: T) {
    match number.into() {
        wide if wide.is_finite() => put(out, number),
        f64::INFINITY => put(out, "Infinity"),
        f64::NEG_INFINITY => put(out, "-Infinity"),
        _ => put(out, "NaN"),
    }
}

impl EncoderFactory for Bytes {
    fn make_default_encoder<'a>(
        &self,
        _: &'a FieldRef,
        array: &'a dyn Array,
        _: &'a EncoderOptions,
    ) -> std::result::Result<Option<NullableEncoder<'a>>, ArrowError> {
        let encoder: Box<dyn Encoder + 'a> = match (array.data_type(), *self) {
            (DataType::Float32, _) => Box::new(With(|row, out: &mut _| {
                put_float(out, array.as_primitive::<Float32Type>().value(row))
            })),
            (DataType::Float64, _) => Box::new(With(|row, out: &mut _| {
                put_float(out, array.as_primitive::<Float64Type>().value(row))
            })),
            (of, spelling @ (Self::Base64 | Self::Characters)) if of.is_binary() => {
                let all = cast(array, &DataType::Binary)?;
                Box::new(With(move |row, out: &mut _| {
                    match (all.as_binary::<i32>().value(row), spelling) {
                        (bytes, Self::Base64) => put(out, BASE64_STANDARD.encode(bytes)),
                        (bytes, _) => put(out, String::from_iter(bytes.iter().copied().map(char::from))),
                    }
                }))
            }
            _ => return Ok(None),
        };
        Ok(Some(NullableEncoder::new(encoder, array.nulls().cloned())))
    }
}

/// Columns as one of objects.
pub fn objects(columns: impl IntoIterator<Item = (impl Into<String>, ArrayRef)>, rows: usize) -> Result<ArrayRef> {
    let field = |(name, array): (_, ArrayRef)| (Field::new(name, array.data_type().clone(), true), array);
    let (fields, arrays): (Vec<_>, Vec<_>) = columns.into_iter().map(field).unzip();
    Ok(Arc::new(StructArray::try_new_with_length(
        fields.into(),
        arrays,
        None,
        rows,
    )?))
}

/// The JSON of each value that is not null.
pub fn json(array: &dyn Array, bytes: Bytes) -> Result<Vec<Option<String>>> {
    let field = Arc::new(Field::new("", array.data_type().clone(), true));
    let options = EncoderOptions::default()
        .with_explicit_nulls(true)
        .with_encoder_factory(Arc::new(bytes));
    let (mut encoder, nulls, mut out) = (
        make_encoder(&field, array, &options)?,
        array.logical_nulls(),
        Vec::new(),
    );
    let one = |row| {
        nulls.as_ref().is_none_or(|nulls| nulls.is_valid(row)).then(|| {
            out.clear();
            encoder.encode(row, &mut out);
            String::from_utf8_lossy(&out).into_owned()
        })
    };
    Ok((0..array.len()).map(one).collect())
}

/// Each value as a cell of a table has it. Lists and objects are JSON, and bytes are hexadecimal.
pub fn texts(array: &dyn Array) -> Result<Vec<Option<String>>> {
    if array.data_type().is_nested() {
        return json(array, Bytes::Base64);
    }
    let (options, nulls) = (
        FormatOptions::default().with_display_error(false),
        array.logical_nulls(),
    );
    let formatter = ArrayFormatter::try_new(array, &options)?;
    let one = |row| {
        nulls
            .as_ref()
            .is_none_or(|nulls| nulls.is_valid(row))
            .then(|| formatter.value(row).try_to_string())
            .transpose()
    };
    Ok((0..array.len()).map(one).collect::<std::result::Result<_, _>>()?)
}
