//! Logical types as people write them: decimals, dates, times, timestamps and UUIDs.
//!
//! Nothing is rounded. A value with more digits than its type has is refused.

use std::fmt::Write;

use chrono::{DateTime, NaiveDate, NaiveDateTime, NaiveTime, Timelike};
use num_bigint::BigInt;
use uuid::Uuid;

use super::model::{Shape, Type};
use crate::fault::{Fault, Result};
use crate::value::{self, Comments, Number, Value};
use crate::varint;

/// The most digits of a decimal, before or after the point.
const MAX_DIGITS: i64 = 1000;
const SECONDS_PER_DAY: i64 = 86_400;
const NANOS_DIGITS: u32 = 9;

/// The times have the number of digits in their fraction of a second.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Logical {
    Decimal {
        precision: i64,
        scale: i64,
    },
    /// Each value has a scale of its own.
    BigDecimal,
    Date,
    Time(u32),
    Timestamp(u32),
    LocalTimestamp(u32),
    Uuid,
}

impl Logical {
    /// As the specification demands, an unknown or invalid logical type is none.
    pub fn of(schema: &Type) -> Option<Self> {
        let attribute = |name: &str| schema.attributes.iter().find(|(key, _)| key == name).map(|(_, v)| v);
        let integer = |value: &Value| value.as_number().and_then(Number::as_i64);
        Some(match (attribute("logicalType")?.as_str()?, &schema.shape) {
            ("decimal", Shape::Bytes | Shape::Fixed(_)) => {
                let precision = integer(attribute("precision")?).filter(|precision| *precision > 0)?;
                let scale = attribute("scale").map_or(Some(0), integer)?;
                let is_valid = (0..=precision.min(MAX_DIGITS)).contains(&scale);
                is_valid.then_some(Self::Decimal { precision, scale })?
            }
            ("big-decimal", Shape::Bytes) => Self::BigDecimal,
            ("date", Shape::Int) => Self::Date,
            ("time-millis", Shape::Int) => Self::Time(3),
            ("time-micros", Shape::Long) => Self::Time(6),
            ("timestamp-millis", Shape::Long) => Self::Timestamp(3),
            ("timestamp-micros", Shape::Long) => Self::Timestamp(6),
            ("timestamp-nanos", Shape::Long) => Self::Timestamp(9),
            ("local-timestamp-millis", Shape::Long) => Self::LocalTimestamp(3),
            ("local-timestamp-micros", Shape::Long) => Self::LocalTimestamp(6),
            ("local-timestamp-nanos", Shape::Long) => Self::LocalTimestamp(9),
            ("uuid", Shape::String) => Self::Uuid,
            ("uuid", Shape::Fixed(fixed)) if fixed.size == 16 => Self::Uuid,
            _ => return None,
        })
    }

    pub fn is_decimal(self) -> bool {
        matches!(self, Self::Decimal { .. } | Self::BigDecimal)
    }

    /// Whether the same bytes mean the same in both types.
    pub fn has_unit_of(self, other: Self) -> bool {
        match (self, other) {
            (Self::Decimal { scale: own, .. }, Self::Decimal { scale, .. }) => own == scale,
            _ => self == other,
        }
    }

    /// A date or a time as text. `None` if the number is beyond the calendar or the day.
    pub fn time_text(self, number: i64) -> Option<String> {
        let (format, digits, zone) = match self {
            Self::Date => {
                let midnight = DateTime::from_timestamp(number.checked_mul(SECONDS_PER_DAY)?, 0)?;
                return Some(midnight.format("%Y-%m-%d").to_string());
            }
            Self::Time(digits) if (0..SECONDS_PER_DAY * 10_i64.pow(digits)).contains(&number) => {
                ("%H:%M:%S", digits, "")
            }
            Self::Timestamp(digits) => ("%Y-%m-%dT%H:%M:%S", digits, "Z"),
            Self::LocalTimestamp(digits) => ("%Y-%m-%dT%H:%M:%S", digits, ""),
            _ => return None,
        };
        let (unit, width) = (10_i64.pow(digits), digits as usize);
        let seconds = DateTime::from_timestamp(number.div_euclid(unit), 0)?.format(format);
        Some(format!("{seconds}.{:0width$}{zone}", number.rem_euclid(unit)))
    }

    /// The number that stands for a date or a time. It may also be given as that number.
    pub fn time_number(self, json: &Value) -> Result<i64> {
        let expected = match self {
            Self::Date => "a date such as \"2026-11-21\"",
            Self::Time(_) => "a time such as \"09:30:00\"",
            Self::Timestamp(_) => "a time with its zone, such as \"2026-11-21T09:30:00Z\"",
            _ => "a time without a zone, such as \"2026-11-21T09:30:00\"",
        };
        let wrong = || Fault::new(format_args!("expected {expected}, not {}", json.excerpt()));
        let Value::String(text) = json else {
            let number = json.as_number().and_then(Number::as_i64).ok_or_else(wrong)?;
            // As a number of days, 20261121 is in the year 57443.
            let is_written_date = self == Self::Date && (10_000_101..=29_991_231).contains(&number);
            return if is_written_date { Err(wrong()) } else { Ok(number) };
        };
        let (time, digits) = self.parse_time(text).ok_or_else(wrong)?;
        let fraction = text.split_once('.').map_or("", |(_, after)| after);
        let mut excess = fraction.bytes().take_while(u8::is_ascii_digit).skip(digits as usize);
        if excess.any(|digit| digit != b'0') {
            return Err(Fault::new(format_args!(
                "{text} has more than {digits} digits after the point"
            )));
        }
        let seconds = i128::from(time.and_utc().timestamp());
        let number = match self {
            Self::Date => seconds / i128::from(SECONDS_PER_DAY),
            _ => seconds * 10_i128.pow(digits) + i128::from(time.nanosecond() / 10_u32.pow(NANOS_DIGITS - digits)),
        };
        i64::try_from(number).map_err(|_| Fault::new(format_args!("{text} is too far from 1970 for its type")))
    }

    /// Returns the time in UTC, and how many digits its fraction may have.
    fn parse_time(self, text: &str) -> Option<(NaiveDateTime, u32)> {
        // chrono would take 21-11-26 for a day in the year 21.
        let has_year = text.trim_start_matches(['+', '-']).find('-').is_some_and(|at| at >= 4);
        let joined = text.replace(" UTC", "Z").replacen(' ', "T", 1);
        let clocks = ["%H:%M:%S%.f", "%H:%M"].into_iter();
        let (time, digits) = match self {
            Self::Time(digits) => {
                let mut times = clocks.filter_map(|clock| NaiveTime::parse_from_str(text, clock).ok());
                (DateTime::UNIX_EPOCH.date_naive().and_time(times.next()?), digits)
            }
            Self::Date if has_year => (NaiveDate::parse_from_str(text, "%Y-%m-%d").ok()?.into(), 0),
            Self::Timestamp(digits) if has_year => {
                let parse = |clock| DateTime::parse_from_str(&joined, &format!("%Y-%m-%dT{clock}%#z")).ok();
                (clocks.filter_map(parse).next()?.naive_utc(), digits)
            }
            Self::LocalTimestamp(digits) if has_year => {
                let parse = |clock| NaiveDateTime::parse_from_str(&joined, &format!("%Y-%m-%dT{clock}")).ok();
                (clocks.filter_map(parse).next()?, digits)
            }
            _ => return None,
        };
        // Avro has no leap seconds.
        (time.nanosecond() < 10_u32.pow(NANOS_DIGITS)).then_some((time, digits))
    }

    /// Adds the JSON for the bytes of a decimal or a UUID.
    pub fn push_bytes(self, json: &mut String, bytes: &[u8]) -> Result<()> {
        match self {
            Self::Decimal { scale, .. } => push_decimal(json, bytes, scale),
            Self::BigDecimal => {
                let (unscaled, scale) =
                    split_big_decimal(bytes).ok_or_else(|| Fault::new("a big-decimal is broken"))?;
                push_decimal(json, unscaled, scale)
            }
            _ => {
                let uuid = Uuid::from_slice(bytes).map_err(Fault::new)?;
                // Writing to a string cannot fail.
                let _ = write!(json, "\"{uuid}\"");
                Ok(())
            }
        }
    }

    /// The bytes of a decimal or a UUID. `size` is that of a fixed.
    pub fn bytes(self, json: &Value, size: Option<usize>) -> Result<Vec<u8>> {
        if self == Self::Uuid {
            let uuid = json.as_str().and_then(|text| Uuid::try_parse(text).ok());
            let uuid = uuid.ok_or_else(|| Fault::new(format_args!("expected a UUID, not {}", json.excerpt())))?;
            return Ok(uuid.as_bytes().to_vec());
        }
        let quoted = json.as_str().and_then(|text| value::read(text, Comments::Refused).ok());
        let Some(number) = quoted.as_ref().unwrap_or(json).as_number() else {
            return Err(Fault::new(format_args!(
                "expected a decimal such as 12.5, not {}",
                json.excerpt()
            )));
        };
        if let Self::Decimal { precision, scale } = self {
            let bytes = unscaled(number, precision, scale)?;
            return size.map_or(Ok(bytes.clone()), |size| extend_sign(&bytes, size, number));
        }
        let scale = number.parts().2.clamp(-MAX_DIGITS, MAX_DIGITS);
        let (digits, mut bytes) = (unscaled(number, MAX_DIGITS, scale)?, Vec::new());
        varint::push(&mut bytes, varint::zigzag(digits.len() as i64));
        bytes.extend(digits);
        varint::push(&mut bytes, varint::zigzag(scale));
        Ok(bytes)
    }
}

fn split_big_decimal(bytes: &[u8]) -> Option<(&[u8], i64)> {
    let (length, rest) = varint::read(bytes)?;
    let (unscaled, rest) = rest.split_at_checked(usize::try_from(varint::unzigzag(length)).ok()?)?;
    Some((unscaled, varint::unzigzag(varint::read(rest)?.0)))
}

fn push_decimal(json: &mut String, unscaled: &[u8], scale: i64) -> Result<()> {
    if unscaled.len() as i64 > MAX_DIGITS {
        return Err(Fault::new(format_args!("a decimal has more than {MAX_DIGITS} bytes")));
    }
    let text = BigInt::from_signed_bytes_be(unscaled).to_string();
    let (sign, digits) = text.split_at(usize::from(text.starts_with('-')));
    // Writing to a string cannot fail.
    let _ = match scale {
        0 => write!(json, "{text}"),
        1..=MAX_DIGITS => {
            let padded = format!("{digits:0>width$}", width = scale as usize + 1);
            let (whole, fraction) = padded.split_at(padded.len() - scale as usize);
            write!(json, "{sign}{whole}.{fraction}")
        }
        _ => write!(json, "{text}E{}", scale.saturating_neg()),
    };
    Ok(())
}

/// The number times ten to the power of `scale`, in two's complement.
fn unscaled(number: &Number, precision: i64, scale: i64) -> Result<Vec<u8>> {
    let (sign, all, own_scale) = number.parts();
    let digits = all.trim_end_matches('0');
    if digits.is_empty() {
        return Ok(vec![0]);
    }
    let zeros = (scale + (all.len() - digits.len()) as i64).saturating_sub(own_scale);
    if zeros < 0 {
        return Err(Fault::new(format_args!(
            "{number} has more than {scale} digits after the point"
        )));
    }
    let precision = precision.min(2 * MAX_DIGITS);
    if zeros > precision - digits.len() as i64 {
        return Err(Fault::new(format_args!(
            "{number} has more than {} digits before the point",
            precision - scale
        )));
    }
    let text = format!("{sign}{digits}{}", "0".repeat(zeros as usize));
    Ok(text.parse::<BigInt>().map_err(Fault::new)?.to_signed_bytes_be())
}

fn extend_sign(bytes: &[u8], size: usize, number: &Number) -> Result<Vec<u8>> {
    let missing = size.checked_sub(bytes.len()).filter(|_| size as i64 <= MAX_DIGITS);
    let missing = missing.ok_or_else(|| Fault::new(format_args!("{number} cannot be written in {size} bytes")))?;
    let is_negative = bytes.first().is_some_and(|first| *first >= 0x80);
    let mut all = vec![if is_negative { 0xff } else { 0 }; missing];
    all.extend(bytes);
    Ok(all)
}
