//! ksqlDB's functions for JSON.

use std::sync::Arc;

use datafusion::arrow::array::{AsArray, StringArray};
use datafusion::arrow::datatypes::DataType;
use datafusion::common::exec_datafusion_err;
use datafusion::error::Result;
use datafusion::logical_expr::{
    ColumnarValue, ScalarFunctionArgs, ScalarUDF, ScalarUDFImpl, Signature, Volatility, create_udf,
};
use kt_records::members::Members;
use serde_json::value::RawValue;

use crate::encode::{self, Bytes};

pub fn all() -> [ScalarUDF; 2] {
    let texts = vec![DataType::Utf8; 2];
    [
        to_json_string(),
        create_udf(
            "extractjsonfield",
            texts,
            DataType::Utf8,
            Volatility::Immutable,
            Arc::new(extract),
        ),
    ]
}

pub fn to_json_string() -> ScalarUDF {
    ToJson(Signature::any(1, Volatility::Immutable)).into()
}

#[derive(Debug, PartialEq, Eq, Hash)]
struct ToJson(Signature);

impl ScalarUDFImpl for ToJson {
    fn name(&self) -> &'static str {
        "to_json_string"
    }

    fn signature(&self) -> &Signature {
        &self.0
    }

    fn return_type(&self, _: &[DataType]) -> Result<DataType> {
        Ok(DataType::Utf8)
    }

    fn invoke_with_args(&self, call: ScalarFunctionArgs) -> Result<ColumnarValue> {
        let texts = encode::json(&call.args[0].to_array(call.number_rows)?, Bytes::Base64)?;
        Ok(ColumnarValue::Array(Arc::new(StringArray::from(texts))))
    }
}

/// `extractjsonfield(text, '$.items[0].name')`. Null if the text is no JSON, or has no such field.
fn extract(arguments: &[ColumnarValue]) -> Result<ColumnarValue> {
    let arrays = ColumnarValue::values_to_arrays(arguments)?;
    let one = |(json, path): (Option<&str>, Option<&str>)| {
        let Some((json, path)) = json.zip(path) else {
            return Ok(None);
        };
        let steps =
            steps(path).ok_or_else(|| exec_datafusion_err!("'{path}' is not a path such as '$.items[0].name'"))?;
        let found = serde_json::from_str(json)
            .ok()
            .and_then(|whole| steps.into_iter().try_fold(whole, member));
        Ok(found.and_then(|found| {
            serde_json::from_str::<Option<String>>(found.get()).unwrap_or_else(|_| Some(compact(found.get())))
        }))
    };
    let found = arrays[0]
        .as_string::<i32>()
        .iter()
        .zip(arrays[1].as_string::<i32>())
        .map(one);
    Ok(ColumnarValue::Array(Arc::new(found.collect::<Result<StringArray>>()?)))
}

/// The names and numbers in `$.a[0]["b.c"]`.
fn steps(path: &str) -> Option<Vec<&str>> {
    let (mut rest, mut all) = (path.strip_prefix('$')?, Vec::new());
    while !rest.is_empty() {
        let step;
        (step, rest) = match rest.as_bytes() {
            [b'[', quote @ (b'"' | b'\''), ..] => rest[2..].split_once(char::from(*quote))?,
            [b'.' | b'[' | b']', ..] => {
                rest = &rest[1..];
                continue;
            }
            _ => rest.split_at(rest.find(['.', '[', ']']).unwrap_or(rest.len())),
        };
        all.push(step);
    }
    Some(all)
}

fn member<'j>(of: &'j RawValue, step: &str) -> Option<&'j RawValue> {
    if let Ok(Members(all)) = serde_json::from_str(of.get()) {
        return all.into_iter().rfind(|(name, _)| name == step).map(|(_, value)| value);
    }
    serde_json::from_str::<Vec<&RawValue>>(of.get())
        .ok()?
        .get(step.parse::<usize>().ok()?)
        .copied()
}

/// Without blanks between the values. Numbers keep all their digits.
fn compact(json: &str) -> String {
    let (mut is_in_text, mut is_escaped) = (false, false);
    let is_kept = |c: &char| {
        is_in_text ^= *c == '"' && !is_escaped;
        is_escaped = *c == '\\' && !is_escaped;
        is_in_text || !c.is_ascii_whitespace()
    };
    json.chars().filter(is_kept).collect()
}
