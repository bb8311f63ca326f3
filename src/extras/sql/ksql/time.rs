//! ksqlDB's functions for times.

use super::pattern::{at, from_local};
use super::scalar::Type::{Text, Time, Whole};
use super::scalar::{Outcome, Row, Scalar};
use crate::syntax::cursor::UNITS;
use crate::types::UTC;

pub const ALL: &[Scalar] = &[
    Scalar::new("kt_add_time", &[Text, Whole, Time], Time, add),
    Scalar::new("kt_convert_zone", &[Time, Text, Text], Time, convert_zone),
    Scalar::new("kt_format_time", &[Time, Text, Text], Text, |row| {
        Ok(row.pattern(1)?.format(row.whole(0), row.text(2))?.into())
    }),
    Scalar::new("kt_parse_time", &[Text, Text, Text], Time, |row| {
        Ok(row.pattern(1)?.parse(row.text(0), row.text(2))?.into())
    }),
    Scalar::new("kt_time", &[Time], Time, |row| Ok(row.whole(0).into())),
];

fn add(row: &mut Row<'_>) -> Outcome {
    let unit = UNITS
        .iter()
        .find(|(name, _)| name.eq_ignore_ascii_case(row.text(0).trim_end_matches(['s', 'S'])));
    let (_, unit_ms) = unit.ok_or_else(|| {
        format!(
            "{} is not a unit; use MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS",
            row.text(0)
        )
    })?;
    let sum = row
        .whole(1)
        .checked_mul(*unit_ms)
        .and_then(|more| more.checked_add(row.whole(2)));
    Ok(sum.ok_or("a time is outside the range of timestamps")?.into())
}

/// From what a clock shows in one zone to what it shows in another.
fn convert_zone(row: &mut Row<'_>) -> Outcome {
    let instant = from_local(at(row.whole(0), UTC)?.naive_local(), row.text(1))?;
    Ok(at(instant, row.text(2))?
        .naive_local()
        .and_utc()
        .timestamp_millis()
        .into())
}
