//! Bounds of numbers, which are exact also for 64-bit integers and for cents.

use num_bigint::BigInt;

use crate::value::{Number, push_string};
use crate::varint;

/// A number times [`ONE`].
pub type Fixed = i128;

const DIGITS: u32 = 12;
pub const ONE: Fixed = 10_i128.pow(DIGITS);
/// Sums of two such numbers do not overflow.
const LARGEST: Fixed = 10_i128.pow(36);

#[derive(Clone, Copy, Debug)]
pub struct Numbers {
    pub min: Fixed,
    pub max: Fixed,
    /// All are multiples of this.
    pub step: Fixed,
    pub spelling: Spelling,
    pub example: Option<Fixed>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spelling {
    Digits,
    /// Digits in a string.
    Quoted,
    /// Avro's `decimal`. `size` is that of a `fixed`.
    Decimal {
        scale: u32,
        size: Option<usize>,
    },
    /// Avro's `big-decimal`.
    BigDecimal,
}

impl Numbers {
    pub const ANY: Self = Self {
        min: -LARGEST,
        max: LARGEST,
        step: 1,
        spelling: Spelling::Digits,
        example: None,
    };

    pub fn integers(min: impl Into<i128>, max: impl Into<i128>) -> Self {
        Self {
            min: min.into() * ONE,
            max: max.into() * ONE,
            step: ONE,
            ..Self::ANY
        }
    }

    pub(crate) fn decimals(precision: i64, scale: u32, size: Option<usize>) -> Self {
        let digits_in = |bytes: usize| ((8.0 * bytes as f64 - 1.0) * std::f64::consts::LOG10_2) as i64;
        let precision = precision.min(size.map_or(i64::MAX, digits_in));
        let exponent = (precision - i64::from(scale))
            .saturating_add(DIGITS.into())
            .clamp(0, LARGEST.ilog10().into());
        let max = 10_i128.pow(exponent as u32) - 1;
        Self {
            min: -max,
            max,
            step: 10_i128.pow(DIGITS.saturating_sub(scale)),
            spelling: Spelling::Decimal { scale, size },
            example: None,
        }
    }

    pub fn allows(&self, number: Fixed) -> bool {
        (self.min..=self.max).contains(&number) && number % self.step == 0
    }
}

/// `None` if it has too many digits before or after the point.
pub fn fixed(number: &Number) -> Option<Fixed> {
    let (sign, all, scale) = number.parts();
    let digits = all.trim_end_matches('0');
    if digits.is_empty() {
        return Some(0);
    }
    let zeros = (i64::from(DIGITS) + (all.len() - digits.len()) as i64).checked_sub(scale)?;
    let size = digits
        .parse::<Fixed>()
        .ok()?
        .checked_mul(10_i128.checked_pow(zeros.try_into().ok()?)?)?;
    (size <= LARGEST).then_some(if sign.is_empty() { size } else { -size })
}

/// The digits of a number, and how many of them are after the point.
pub fn digits_of(mut number: Fixed) -> (i128, u32) {
    let mut scale = DIGITS;
    while scale > 0 && number % 10 == 0 {
        (number, scale) = (number / 10, scale - 1);
    }
    (number, scale)
}

pub fn push_decimal(json: &mut String, digits: i128, scale: u32) {
    let mut buffer = itoa::Buffer::new();
    let text = match u64::try_from(digits.unsigned_abs()) {
        Ok(small) => buffer.format(small),
        Err(_) => buffer.format(digits.unsigned_abs()),
    };
    if digits < 0 {
        json.push('-');
    }
    let (whole, fraction) = text.split_at(text.len().saturating_sub(scale as usize));
    json.push_str(if whole.is_empty() { "0" } else { whole });
    if scale > 0 {
        json.push('.');
        json.extend(std::iter::repeat_n('0', scale as usize - fraction.len()));
        json.push_str(fraction);
    }
}

impl Spelling {
    /// Appends a number that its type allows.
    pub fn push(self, json: &mut String, digits: i128, own_scale: u32) {
        let mut bytes = Vec::new();
        match self {
            Self::Digits => return push_decimal(json, digits, own_scale),
            Self::Quoted => {
                json.push('"');
                push_decimal(json, digits, own_scale);
                return json.push('"');
            }
            Self::Decimal { scale, size } => {
                let unscaled = (BigInt::from(10).pow(scale.saturating_sub(own_scale)) * digits).to_signed_bytes_be();
                bytes.resize(
                    size.unwrap_or(0).saturating_sub(unscaled.len()),
                    if digits < 0 { 0xff } else { 0 },
                );
                bytes.extend(unscaled);
            }
            Self::BigDecimal => {
                let unscaled = BigInt::from(digits).to_signed_bytes_be();
                varint::push(&mut bytes, varint::zigzag(unscaled.len() as i64));
                bytes.extend(unscaled);
                varint::push(&mut bytes, varint::zigzag(own_scale.into()));
            }
        }
        push_string(json, &String::from_iter(bytes.into_iter().map(char::from)));
    }
}
