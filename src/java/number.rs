//! `Double.toString` and `Float.toString`: plain from 10^-3 to 10^7, else `d.dddE±n`, always with a fraction.
//!
//! They print the fewest digits that identify the number, as Java 19 and later do. Older versions sometimes print one
//! more.

use std::fmt::{Debug, UpperExp, Write};

/// `Double.toString`.
pub fn java_double(number: f64) -> String {
    let mut text = String::new();
    push(&mut text, number);
    text
}

/// `Float.toString`.
pub fn java_float(number: f32) -> String {
    let mut text = String::new();
    push(&mut text, number);
    text
}

/// Appends an `f64` as [`java_double`] prints it, or an `f32` as [`java_float`] does.
pub fn push(text: &mut String, number: impl Copy + Debug + UpperExp + Into<f64>) {
    let value: f64 = number.into();
    // Writing to a `String` cannot fail.
    if value.is_infinite() {
        text.push_str(if value > 0.0 { "Infinity" } else { "-Infinity" });
    } else if value.is_nan() || value == 0.0 || (1e-3..1e7).contains(&value.abs()) {
        let _ = write!(text, "{number:?}");
    } else {
        let start = text.len();
        let _ = write!(text, "{number:E}");
        if let Some(at) = text[start..].find(['.', 'E'])
            && text[start + at..].starts_with('E')
        {
            text.insert_str(start + at, ".0");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn java_prints_doubles_in_two_notations() {
        for (d, s) in [
            (0.0, "0.0"),
            (-0.0, "-0.0"),
            (1.0, "1.0"),
            (0.001, "0.001"),
            (0.00012, "1.2E-4"),
            (1234567.0, "1234567.0"),
            (12345678.9, "1.23456789E7"),
            (100.25, "100.25"),
            (-1e7, "-1.0E7"),
            (f64::NAN, "NaN"),
            (f64::NEG_INFINITY, "-Infinity"),
            (f64::MIN_POSITIVE, "2.2250738585072014E-308"),
        ] {
            assert_eq!(java_double(d), s);
        }
        assert_eq!([0.1, 0.001, 1e-4].map(java_float), ["0.1", "0.001", "1.0E-4"]);
    }
}
