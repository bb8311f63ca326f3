//! Scalars as JSON has them: numbers may be in strings, and bytes are base64.

use base64::Engine;
use base64::alphabet::{STANDARD, URL_SAFE};
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};

use super::{Fault, Result};
use crate::value::{Numbers, Value};

pub fn expected(what: &str, found: &Value) -> Fault {
    let found = match found {
        Value::String(_) | Value::Number(_) | Value::Bool(_) => found.text(Numbers::Decimals),
        _ => found.kind().to_owned(),
    };
    Fault::new(format!("expected {what} but found {found}"))
}

/// A number, or one in a string. `1.0` and `1e3` are integers as well.
pub fn integer<T: TryFrom<i128>>(value: &Value, kind: &str) -> Result<T> {
    let text = match value {
        Value::Number(_) => value.text(Numbers::Decimals),
        Value::String(text) => text.clone(),
        _ => return Err(expected(kind, value)),
    };
    let number = text.parse().ok().or_else(|| whole_number(&text));
    number
        .and_then(|number| T::try_from(number).ok())
        .ok_or_else(|| expected(kind, value))
}

/// Reads a number with a point or an exponent exactly. A double would round it from 2^53 on.
fn whole_number(text: &str) -> Option<i128> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all = format!("{whole}{fraction}");
    let digits = all.trim_end_matches('0');
    let exponent = i128::from(exponent.parse::<i32>().ok()?);
    if matches!(digits, "" | "-" | "+") {
        return (digits.len() < all.len()).then_some(0);
    }
    let zeros = exponent + (all.len() - digits.len()) as i128 - fraction.len() as i128;
    digits
        .parse::<i128>()
        .ok()?
        .checked_mul(10_i128.checked_pow(zeros.try_into().ok()?)?)
}

pub fn double(value: &Value) -> Result<f64> {
    let number = match value {
        Value::Number(number) => Some(number.as_f64()),
        Value::String(text) => match text.as_str() {
            "NaN" => return Ok(f64::NAN),
            "Infinity" => return Ok(f64::INFINITY),
            "-Infinity" => return Ok(f64::NEG_INFINITY),
            _ => text.parse().ok(),
        },
        _ => None,
    };
    number
        .filter(|number| number.is_finite())
        .ok_or_else(|| expected("a number", value))
}

/// A number is in range if it rounds to a float: the shortest text of the largest one is a little larger than it.
pub fn float(value: &Value) -> Result<f32> {
    let wide = double(value)?;
    let narrow = wide as f32;
    match narrow.is_finite() == wide.is_finite() {
        true => Ok(narrow),
        false => Err(expected("a number within the range of a float", value)),
    }
}

/// Both alphabets, with and without padding.
pub fn base64(value: &Value) -> Result<Vec<u8>> {
    let config = GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true);
    let text = value.as_str().ok_or_else(|| expected("bytes in base64", value))?;
    let alphabet = if text.contains(['-', '_']) { URL_SAFE } else { STANDARD };
    GeneralPurpose::new(&alphabet, config)
        .decode(text)
        .map_err(|_| expected("bytes in base64", value))
}
