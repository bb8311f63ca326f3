//! Java's `BigDecimal`, as far as Connect uses it.

use std::fmt;
use std::str::FromStr;

use kt_java::hash::JavaHash;
use num_bigint::{BigInt, Sign};

use crate::{Error, Result, class};

/// An integer of any size, divided by ten to the power of the scale. `1.0` and `1.00` differ.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Decimal {
    unscaled: BigInt,
    scale: i32,
}

impl Decimal {
    /// From big-endian two's complement.
    pub(crate) fn from_bytes(bytes: &[u8], scale: i32) -> Result<Self> {
        if bytes.is_empty() {
            return Err(Error::new(class::NUMBER_FORMAT, "Zero length BigInteger"));
        }
        Ok(Self {
            unscaled: BigInt::from_signed_bytes_be(bytes),
            scale,
        })
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        self.unscaled.to_signed_bytes_be()
    }

    /// Reads `-1.50` or `1e3`.
    pub fn parse(text: &str) -> Option<Self> {
        let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        let digits = [whole.strip_prefix(['+', '-']).unwrap_or(whole), fraction].concat();
        if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let scale = i32::try_from(fraction.len())
            .ok()?
            .checked_sub(exponent.parse().ok()?)?;
        let size = BigInt::from_str(&digits).ok()?;
        Some(Self {
            unscaled: if whole.starts_with('-') { -size } else { size },
            scale,
        })
    }

    pub fn scale(&self) -> i32 {
        self.scale
    }

    /// The whole part, and whether that is all. From 10^64 on, only its lowest 64 bits are right.
    fn whole(&self) -> (BigInt, bool) {
        let ten = BigInt::from(10);
        match u32::try_from(self.scale) {
            // The limits keep `1e-999999999` and `1e999999999` cheap.
            Ok(scale) if u64::from(scale) > self.unscaled.bits() => (BigInt::ZERO, self.unscaled == BigInt::ZERO),
            Ok(scale) => {
                let divisor = ten.pow(scale);
                (&self.unscaled / &divisor, &self.unscaled % &divisor == BigInt::ZERO)
            }
            Err(_) => (&self.unscaled * ten.pow(self.scale.unsigned_abs().min(64)), true),
        }
    }

    /// The lowest 64 bits of the whole part.
    pub(crate) fn to_i64(&self) -> i64 {
        let (whole, _) = self.whole();
        let low = whole.iter_u64_digits().next().unwrap_or(0).cast_signed();
        if whole.sign() == Sign::Minus {
            low.wrapping_neg()
        } else {
            low
        }
    }

    pub(crate) fn to_exact_i64(&self) -> Option<i64> {
        let (whole, is_all) = self.whole();
        i64::try_from(whole).ok().filter(|_| is_all)
    }

    /// The nearest `f32` or `f64`.
    pub(crate) fn to_float<F: FromStr + Default>(&self) -> F {
        format!("{}e{}", self.unscaled, -i64::from(self.scale))
            .parse()
            .unwrap_or_default()
    }
}

impl JavaHash for Decimal {
    fn java_hash(&self) -> i32 {
        let words = self.unscaled.iter_u32_digits().rev();
        let size = words.fold(0_i32, |hash, word| {
            hash.wrapping_mul(31).wrapping_add(word.cast_signed())
        });
        let signed = if self.unscaled.sign() == Sign::Minus {
            size.wrapping_neg()
        } else {
            size
        };
        signed.wrapping_mul(31).wrapping_add(self.scale)
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.unscaled.sign() == Sign::Minus { "-" } else { "" };
        let digits = self.unscaled.magnitude().to_string();
        let exponent = digits.len() as i64 - 1 - i64::from(self.scale);
        let point = |rest: &str| if rest.is_empty() { "" } else { "." };
        if self.scale < 0 || exponent < -6 {
            let (first, rest) = digits.split_at(1);
            write!(f, "{sign}{first}{}{rest}E{exponent:+}", point(rest))
        } else if exponent < 0 {
            write!(f, "{sign}0.{}{digits}", "0".repeat(-exponent as usize - 1))
        } else {
            let (whole, fraction) = digits.split_at(exponent as usize + 1);
            write!(f, "{sign}{whole}{}{fraction}", point(fraction))
        }
    }
}
