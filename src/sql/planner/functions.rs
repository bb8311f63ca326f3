//! ksqlDB's functions that DataFusion lacks, or has under another name.

use std::sync::Arc;

use datafusion::arrow::array::{AsArray, StringArray};
use datafusion::arrow::datatypes::DataType;
use datafusion::common::exec_datafusion_err;
use datafusion::error::Result;
use datafusion::logical_expr::{
    ColumnarValue, ScalarFunctionArgs, ScalarUDF, ScalarUDFImpl, Signature, Volatility, create_udf,
};
use serde_json::Value;

use crate::encode::{self, Bytes};

/// The SQL for a call with one argument, for which `NULL` stands. A query that follows a topic sees its records in order.
pub fn in_datafusion(name: &str, follows: bool) -> Option<String> {
    let order = if follows { "" } else { " ORDER BY _offset" };
    Some(match name {
        "latest_by_offset" => format!("last_value(NULL{order}) IGNORE NULLS"),
        "earliest_by_offset" => format!("first_value(NULL{order}) IGNORE NULLS"),
        "count_distinct" => "count(DISTINCT NULL)".to_owned(),
        "collect_list" => format!("array_agg(NULL{order})"),
        "collect_set" => "array_agg(DISTINCT NULL)".to_owned(),
        "ucase" => "upper(NULL)".to_owned(),
        "lcase" => "lower(NULL)".to_owned(),
        "len" => "character_length(NULL)".to_owned(),
        "explode" => "unnest(NULL)".to_owned(),
        "as_value" => "(NULL)".to_owned(),
        _ => return None,
    })
}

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
        let steps = path
            .strip_prefix('$')
            .ok_or_else(|| exec_datafusion_err!("'{path}' is no path such as '$.items[0].name'"))?;
        let pointer = steps
            .replace('~', "~0")
            .replace('/', "~1")
            .replace(['.', '['], "/")
            .replace(']', "");
        Ok(
            match serde_json::from_str::<Value>(json)
                .unwrap_or_default()
                .pointer(&pointer)
            {
                None | Some(Value::Null) => None,
                Some(Value::String(text)) => Some(text.clone()),
                Some(other) => Some(other.to_string()),
            },
        )
    };
    let found = arrays[0]
        .as_string::<i32>()
        .iter()
        .zip(arrays[1].as_string::<i32>())
        .map(one);
    Ok(ColumnarValue::Array(Arc::new(found.collect::<Result<StringArray>>()?)))
}
