//! ksqlDB's functions for numbers.

use super::scalar::Type::{Digits, Float, Text, Whole, Wholes};
use super::scalar::{Outcome, Row, Scalar, list};
use crate::decode::number::Number;

const MAX_SERIES: u64 = 1_000_000;

pub const ALL: &[Scalar] = &[
    Scalar::new("kt_break_tie", &[Digits, Whole], Digits, |row| {
        Ok(break_tie(row.text(0), row.whole(1)).into())
    }),
    Scalar::new("kt_cut", &[Digits, Whole], Digits, |row| {
        Ok(cut(row.text(0), row.whole(1)).into())
    }),
    Scalar::new("kt_distance", &[Float, Float, Float, Float, Text], Float, distance),
    Scalar::new("kt_series", &[Whole, Whole], Wholes, series),
];

/// ksqlDB rounds a half upwards, and DataFusion away from zero. This moves a number that is on the half a little up.
fn break_tie(text: &str, scale: i64) -> String {
    let is_tie =
        Number::parse(text).is_some_and(|number| number.digits.ends_with('5') && -number.exponent - 1 == scale);
    match text.split(['e', 'E']).next().and_then(|mantissa| mantissa.rfind('5')) {
        Some(five) if is_tie => [
            &text[..five],
            if text.starts_with('-') { "4" } else { "6" },
            &text[five + 1..],
        ]
        .concat(),
        _ => text.to_owned(),
    }
}

/// Keeps so many digits after the point. Arithmetic in binary would make 4.34 of 4.35.
fn cut(text: &str, scale: i64) -> String {
    let (mantissa, power) = text.split_at(text.find(['e', 'E']).unwrap_or(text.len()));
    let exponent: i64 = power.get(1..).and_then(|digits| digits.parse().ok()).unwrap_or(0);
    let whole_digits = mantissa
        .chars()
        .take_while(|c| *c != '.')
        .filter(char::is_ascii_digit)
        .count();
    let mut kept = scale.saturating_add(whole_digits as i64 + exponent);
    let mut out = String::new();
    for c in mantissa.chars() {
        out.push(if c.is_ascii_digit() && kept <= 0 { '0' } else { c });
        kept = kept.saturating_sub(c.is_ascii_digit().into());
    }
    out + power
}

/// On a great circle, by the haversine formula.
fn distance(row: &mut Row<'_>) -> Outcome {
    let radius = match row.text(4).to_lowercase().trim_end_matches('s') {
        "km" | "kilometer" | "kilometre" => 6371.0,
        "mi" | "mile" => 3959.0,
        _ => {
            return Err(format!(
                "'{}' is not a unit of GEO_DISTANCE; use 'KM' or 'MILES'",
                row.text(4)
            ));
        }
    };
    if let Some(n) = (0..4).find(|n| row.float(*n).abs() > [90.0, 180.0][n % 2]) {
        return Err(format!(
            "{} is not a valid {}",
            row.float(n),
            ["latitude", "longitude"][n % 2]
        ));
    }
    let [from_north, from_east, to_north, to_east] = [0, 1, 2, 3].map(|n| row.float(n).to_radians());
    let haversine = |angle: f64| (angle / 2.0).sin().powi(2);
    let share = haversine(to_north - from_north) + from_north.cos() * to_north.cos() * haversine(to_east - from_east);
    Ok((2.0 * radius * share.sqrt().clamp(0.0, 1.0).asin()).into())
}

/// Also downwards.
fn series(row: &mut Row<'_>) -> Outcome {
    let (first, last) = (row.whole(0), row.whole(1));
    if first.abs_diff(last) >= MAX_SERIES {
        return Err(format!("GENERATE_SERIES gives up to {MAX_SERIES} numbers"));
    }
    Ok(if first <= last {
        list(Whole, first..=last)
    } else {
        list(Whole, (last..=first).rev())
    })
}
