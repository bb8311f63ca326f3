use std::fmt::{self, Write};

/// A number as it was written.
#[derive(Debug, Clone, PartialEq)]
pub struct Number(String);

impl Number {
    pub(super) fn new(text: &str) -> Self {
        // An integer has no negative zero.
        Self(if text == "-0" { "0".to_owned() } else { text.to_owned() })
    }

    /// Keeps the sign of `-0`, too.
    pub(super) fn exact(text: &str) -> Self {
        Self(text.to_owned())
    }

    /// The digits, if there is neither a point nor an exponent.
    pub fn integer(&self) -> Option<&str> {
        (!self.0.contains(['.', 'e', 'E'])).then_some(&self.0)
    }

    pub fn as_i64(&self) -> Option<i64> {
        self.0.parse().ok()
    }

    pub fn as_f64(&self) -> f64 {
        self.0.parse().unwrap_or(f64::NAN)
    }

    pub(crate) fn as_f32(&self) -> f32 {
        self.0.parse().unwrap_or(f32::NAN)
    }

    /// What Java's `BigDecimal.toString` makes of it.
    pub(super) fn decimal(&self) -> String {
        let (sign, digits, scale) = self.parts();
        let exponent = (digits.len() as i64 - 1).saturating_sub(scale);
        let mut text = sign.to_owned();
        if scale == 0 {
            text.push_str(&digits);
        } else if scale > 0 && exponent >= -6 {
            let whole = digits.len() as i64 - scale;
            if whole > 0 {
                let (whole, fraction) = digits.split_at(whole as usize);
                let _ = write!(text, "{whole}.{fraction}");
            } else {
                let _ = write!(text, "0.{}{digits}", "0".repeat(-whole as usize));
            }
        } else {
            let (first, rest) = digits.split_at(1);
            let point = if rest.is_empty() { "" } else { "." };
            let _ = write!(text, "{first}{point}{rest}E{exponent:+}");
        }
        text
    }

    /// Sign, digits without leading zeros, and how many of them are after the point.
    pub(crate) fn parts(&self) -> (&str, String, i64) {
        let (mantissa, exponent) = self.0.split_once(['e', 'E']).unwrap_or((&self.0, "0"));
        let (sign, unsigned) = mantissa.strip_prefix('-').map_or(("", mantissa), |rest| ("-", rest));
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let all = format!("{whole}{fraction}");
        let digits = match all.trim_start_matches('0') {
            "" => "0",
            digits => digits,
        };
        let beyond = if exponent.starts_with('-') { i64::MIN } else { i64::MAX };
        let exponent = exponent.parse().unwrap_or(beyond);
        (
            if digits == "0" { "" } else { sign },
            digits.to_owned(),
            (fraction.len() as i64).saturating_sub(exponent),
        )
    }
}

impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl From<f64> for super::Value {
    fn from(number: f64) -> Self {
        // `{}` would print whole numbers without a point.
        Self::Number(Number(format!("{number:?}")))
    }
}

/// Prints a number as Java's `Double.toString` does. Like Jackson, puts quotes around NaN and infinity.
pub fn push_f64(text: &mut String, number: f64) {
    // Here neither has an exponent, and the library is several times as fast as `write!`.
    if (1e-3..1e7).contains(&number.abs()) {
        return text.push_str(zmij::Buffer::new().format_finite(number));
    }
    let quote = if number.is_finite() { "" } else { "\"" };
    text.push_str(quote);
    kt_java::number::push(text, number);
    text.push_str(quote);
}

/// Prints a number as Java's `Float.toString` does.
pub fn push_f32(text: &mut String, number: f32) {
    match number.is_finite() {
        true => kt_java::number::push(text, number),
        false => push_f64(text, number.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_printed_as_java_does() {
        for (text, double, decimal) in [
            ("1e3", "1000.0", "1E+3"),
            ("1.50", "1.5", "1.50"),
            ("-0.0", "-0.0", "0.0"),
            ("0.001", "0.001", "0.001"),
            ("0.00012", "1.2E-4", "0.00012"),
            ("1e-7", "1.0E-7", "1E-7"),
            ("1.25E-9", "1.25E-9", "1.25E-9"),
            ("9999999.5", "9999999.5", "9999999.5"),
            ("1e7", "1.0E7", "1E+7"),
            ("12345678.9", "1.23456789E7", "12345678.9"),
            ("123e1", "1230.0", "1.23E+3"),
            ("1e999", "\"Infinity\"", "1E+999"),
        ] {
            let number = Number::new(text);
            let mut printed = String::new();
            push_f64(&mut printed, number.as_f64());
            assert_eq!(
                (printed.as_str(), number.decimal().as_str()),
                (double, decimal),
                "{text}"
            );
        }
    }
}
