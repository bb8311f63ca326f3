//! Floats as Java 17 prints them, which is now and then with more digits than [`kt_java::number`] and later versions.

use std::fmt::{self, Write};

use kt_java::number::{java_double, java_float};
use num_bigint::BigUint;

pub(super) fn push_float(out: &mut impl Write, number: f32) -> fmt::Result {
    out.write_str(&unusual(number.into(), 24, -149).unwrap_or_else(|| java_float(number)))
}

pub(super) fn push_double(out: &mut impl Write, number: f64) -> fmt::Result {
    out.write_str(&unusual(number, 53, -1074).unwrap_or_else(|| java_double(number)))
}

/// The numbers on which the versions disagree: large ones, and small powers of two. `precision` is that of the type in
/// bits, and two to the power of `least` its smallest number.
fn unusual(number: f64, precision: u32, least: i32) -> Option<String> {
    let size = number.abs();
    let is_power = size.to_bits() << 12 == 0 || size.to_bits() == 1;
    let (digits, exponent) = match size as u64 {
        _ if !size.is_finite() || size == 0.0 => return None,
        whole if whole >> 63 == 1 || is_power && size < 1e-3 => generated(size, precision, least),
        // The digits of the long, rounded where they are surely noise.
        whole if whole >> precision > 0 => {
            let noise = 10_u64.pow((1_u64 << whole.ilog2().saturating_sub(precision + 1)).ilog10());
            ((whole + noise / 2) / noise * noise, 0)
        }
        _ => return None,
    };
    let digits = digits.to_string();
    let (sign, (first, rest)) = (if number < 0.0 { "-" } else { "" }, digits.split_at(1));
    Some(format!(
        "{sign}{first}.{:0<1}E{}",
        rest.trim_end_matches('0'),
        exponent + rest.len() as i32
    ))
}

/// Digits and their power of ten: at least two, and as many as bring them strictly within half a step of the number,
/// or a quarter for a power of two.
fn generated(size: f64, precision: u32, least: i32) -> (u64, i32) {
    let (fraction, biased) = (size.to_bits() << 12 >> 12, (size.to_bits() >> 52) as i32);
    let (bits, power) = if biased == 0 {
        (fraction, -1074)
    } else {
        (fraction | 1 << 52, biased - 1075)
    };
    let step = (power + bits.ilog2() as i32 + 1 - precision as i32).max(least);
    // All in units of 2^-1076, which makes them whole.
    let mut rest = BigUint::from(bits) << (power + 1076);
    let mut margin = BigUint::from(1_u8) << (step + 1075 - i32::from(bits.is_power_of_two()));
    let (mut exponent, mut unit) = (size.log10().floor() as i32, BigUint::from(1_u8) << 1076);
    let scale = BigUint::from(10_u8).pow(exponent.unsigned_abs());
    if exponent < 0 {
        (rest, margin) = (rest * &scale, margin * &scale);
    } else {
        unit *= scale;
    }
    let mut digits = 0;
    loop {
        digits = digits * 10 + u64::try_from(&rest / &unit).unwrap_or(0);
        rest %= &unit;
        let (is_low, is_high) = (rest < margin, &rest + &margin > unit);
        if digits >= 10 && (is_low || is_high) {
            let is_nearer_above = &rest * 2_u8 + digits % 2 > unit;
            return (digits + u64::from(is_high && (!is_low || is_nearer_above)), exponent);
        }
        (rest, margin, exponent) = (rest * 10_u8, margin * 10_u8, exponent - 1);
    }
}
