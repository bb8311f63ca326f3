//! Which types hold a written number without changing it.

use kt_schemas::kind::{Kind, MAX_PRECISION};

/// A `DOUBLE` holds any number with so many digits.
const SAFE_DIGITS: usize = 15;
/// Programs print a `DOUBLE` with up to so many, and do not agree on the last one.
const PRINTED_DIGITS: usize = 17;

/// A number without its sign, as `digits` times ten to the `exponent`.
#[derive(Debug, PartialEq, Eq)]
pub struct Number {
    /// Without zeros at either end.
    pub digits: String,
    pub exponent: i64,
}

impl Number {
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all = [whole, fraction].concat();
        if all.is_empty() || !all.bytes().all(|b| b.is_ascii_digit()) {
            return None;
        }
        let exponent =
            i64::from(exponent.parse::<i32>().ok()?) + whole.len() as i64 - all.trim_end_matches('0').len() as i64;
        let digits = all.trim_matches('0').to_owned();
        Some(Self {
            exponent: if digits.is_empty() { 0 } else { exponent },
            digits,
        })
    }

    /// How many digits it needs after the point.
    pub fn scale(&self) -> i64 {
        (-self.exponent).max(0)
    }

    fn whole_digits(&self) -> i64 {
        (self.digits.len() as i64 + self.exponent).max(0)
    }
}

pub fn is_whole(text: &[u8]) -> bool {
    text.iter().all(|b| b.is_ascii_digit() || *b == b'-')
}

/// Whether `text` is a way to print `nearest`, which it was parsed to.
#[inline]
pub fn is_double(text: &[u8], nearest: f64) -> bool {
    let is_short = text.len() <= SAFE_DIGITS || (text.len() <= PRINTED_DIGITS + 1 && nearest.abs() < 1e12);
    (is_short && (nearest.is_normal() || text.len() <= 4)) || is_long_double(&String::from_utf8_lossy(text), nearest)
}

fn is_long_double(text: &str, nearest: f64) -> bool {
    // NaN and the infinities are words.
    let Some(number) = Number::parse(text) else { return true };
    if number.digits.len() <= PRINTED_DIGITS
        && nearest.is_normal()
        && (nearest.abs() < 1e12 || text.contains(['e', 'E']))
    {
        return true;
    }
    let places = number.digits.len().clamp(1, 1000) - 1;
    [format!("{nearest:e}"), format!("{nearest:.places$e}")]
        .iter()
        .any(|printed| Number::parse(printed).as_ref() == Some(&number))
}

/// What it takes to hold some numbers.
#[derive(Clone, Copy, Debug)]
pub struct Room {
    whole_digits: i64,
    scale: i64,
    are_whole: bool,
    are_longs: bool,
    are_doubles: bool,
}

impl Room {
    pub fn of(text: &str) -> Option<Self> {
        let (nearest, number) = (text.parse().ok()?, Number::parse(text));
        Some(Self {
            whole_digits: number.as_ref().map_or(i32::MAX.into(), Number::whole_digits),
            scale: number.as_ref().map_or(0, Number::scale),
            are_whole: is_whole(text.as_bytes()),
            are_longs: text.parse::<i64>().is_ok(),
            are_doubles: is_double(text.as_bytes(), nearest),
        })
    }

    pub fn merge(self, other: Self) -> Self {
        Self {
            whole_digits: self.whole_digits.max(other.whole_digits),
            scale: self.scale.max(other.scale),
            are_whole: self.are_whole && other.are_whole,
            are_longs: self.are_longs && other.are_longs,
            are_doubles: self.are_doubles && other.are_doubles,
        }
    }

    pub fn decimal(self) -> Kind {
        match u8::try_from(self.scale) {
            Ok(scale) if self.whole_digits + self.scale <= MAX_PRECISION.into() => Kind::Decimal {
                precision: MAX_PRECISION,
                scale,
            },
            _ => Kind::Any,
        }
    }

    pub fn kind(self) -> Kind {
        if self.are_longs {
            Kind::Long
        } else if self.are_doubles && !self.are_whole {
            Kind::Double
        } else {
            self.decimal()
        }
    }
}

#[test]
fn numbers_get_a_type_that_holds_them_all() {
    for (numbers, name) in [
        ("1 -9007199254740993", "BIGINT"),
        (
            "1 0.0 -0.000 0.30000000000000004 0.10000000000000000555 1e300 9007199254740992 NaN",
            "DOUBLE",
        ),
        ("9007199254740993 1.50", "DECIMAL(38, 1)"),
        ("20000000000000000000", "DECIMAL(38, 0)"),
        ("1.000000000000000001", "DECIMAL(38, 18)"),
        ("900719925474099.37 900719925474099.33", "DECIMAL(38, 2)"),
        ("1e400", "VARCHAR"),
        ("1e-400", "VARCHAR"),
    ] {
        let room = numbers
            .split(' ')
            .map(|text| Room::of(text).unwrap())
            .reduce(Room::merge)
            .unwrap();
        assert_eq!(crate::types::name(&room.kind()), name, "{numbers}");
    }
}
