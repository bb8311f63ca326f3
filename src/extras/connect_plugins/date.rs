//! Dates as Connect prints them. They are in UTC.

use std::sync::LazyLock;

pub(crate) use kt_java::date_format::{DAY, JavaDateFormat};

use crate::{Error, Result, class};

pub(crate) fn pattern(text: &str) -> Result<JavaDateFormat> {
    JavaDateFormat::new(text).map_err(|why| Error::new(class::ILLEGAL_ARGUMENT, why))
}

/// How dates, times and timestamps are written in headers.
pub(crate) static ISO: LazyLock<[JavaDateFormat; 3]> = LazyLock::new(|| {
    ["yyyy-MM-dd", "HH:mm:ss.SSS'Z'", "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'"]
        .map(|text| JavaDateFormat::new(text).unwrap_or_default())
});

/// A time, a date or a timestamp, whichever the value looks like (Kafka: `Values.dateFormatFor`).
pub(crate) fn to_iso(millis: i64) -> String {
    let [date, time, timestamp] = &*ISO;
    match millis {
        ..DAY => time.format_utc(millis),
        _ if millis % DAY == 0 => date.format_utc(millis),
        _ => timestamp.format_utc(millis),
    }
}

/// Java's `Date.toString()`.
pub(crate) fn to_string(millis: i64) -> String {
    static FORMAT: LazyLock<JavaDateFormat> =
        LazyLock::new(|| JavaDateFormat::new("EEE MMM dd HH:mm:ss z y").unwrap_or_default());
    FORMAT.format_utc(millis)
}
