//! Replaces timestamps by texts that sort in the order of time. Other text is its own key.

use std::borrow::Cow;
use std::sync::Arc;

use chrono::SecondsFormat;
use datafusion::arrow::array::{ArrayRef, AsArray, StringArray};
use datafusion::arrow::datatypes::DataType;
use datafusion::logical_expr::{ColumnarValue, ScalarUDF, Volatility, create_udf};
use kt_common::time::parse_instant;

const KEY_BYTES: usize = "2026-03-01T09:00:00.000000000Z".len();

/// A quick test that rules out most other text.
fn may_be_time(text: &str) -> bool {
    matches!(text.as_bytes(), [_, _, _, _, b'-', _, _, b'-', _, _, b'T' | b' ', ..])
}

fn key_of(text: &str) -> Option<String> {
    let time = parse_instant(text)?;
    Some(time.to_rfc3339_opts(SecondsFormat::Nanos, true)).filter(|key| key.len() == KEY_BYTES)
}

fn map_times(array: &ArrayRef, map: impl Fn(&str) -> Cow<'_, str>) -> ArrayRef {
    let texts = array.as_string::<i32>();
    if !texts.iter().flatten().any(may_be_time) {
        return array.clone();
    }

    let convert = |text| if may_be_time(text) { map(text) } else { text.into() };
    Arc::new(texts.iter().map(|text| text.map(convert)).collect::<StringArray>())
}

/// Two spellings of the same time get the same key.
pub fn keys(texts: &ArrayRef) -> ArrayRef {
    map_times(texts, |text| key_of(text).map_or(text.into(), Cow::Owned))
}

/// Each is the key, a zero byte and the text, or else the text and two zero bytes.
pub fn reversible_keys(texts: &ArrayRef) -> ArrayRef {
    map_times(texts, |text| match key_of(text) {
        Some(key) if !text.ends_with('\0') => format!("{key}\0{text}").into(),
        _ => format!("{text}\0\0").into(),
    })
}

/// The inverse of [`reversible_keys`].
pub fn texts(keys: &ArrayRef) -> ArrayRef {
    map_times(keys, |key| {
        key.strip_suffix("\0\0").unwrap_or_else(|| &key[KEY_BYTES + 1..]).into()
    })
}

/// Text that is no time gives null.
pub fn time_keys(texts: &ArrayRef) -> ArrayRef {
    Arc::new(
        texts
            .as_string::<i32>()
            .iter()
            .map(|text| key_of(text?))
            .collect::<StringArray>(),
    )
}

pub fn text_function(name: &str, convert: fn(&ArrayRef) -> ArrayRef) -> ScalarUDF {
    let call = move |arguments: &[ColumnarValue]| Ok(convert(&ColumnarValue::values_to_arrays(arguments)?[0]).into());
    create_udf(
        name,
        vec![DataType::Utf8],
        DataType::Utf8,
        Volatility::Immutable,
        Arc::new(call),
    )
}
