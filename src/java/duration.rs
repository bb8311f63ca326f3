//! Durations in ISO-8601, as Java parses them in options and settings.

/// Java's `Duration.parse` (`PnDTnHnMn.nS`), rounded down to milliseconds. Numbers may be negative.
///
/// # Errors
/// The message of Java's `DateTimeParseException`.
pub fn java_duration_ms(text: &str) -> Result<i64, String> {
    const BAD: &str = "Text cannot be parsed to a Duration";
    let upper = text.to_ascii_uppercase();
    let (negative, rest) = match upper.strip_prefix('-') {
        Some(rest) => (true, rest),
        None => (false, upper.strip_prefix('+').unwrap_or(&upper)),
    };
    let body = rest.strip_prefix('P').ok_or(BAD)?;
    let (days, time) = match body.split_once('T') {
        Some((_, "")) => return Err(BAD.to_string()),
        Some((days, time)) => (days, time),
        None => (body, ""),
    };
    if days.is_empty() && time.is_empty() {
        return Err(BAD.to_string());
    }
    let mut total: i128 = 0;
    let mut rest = days;
    for (unit, seconds, name) in [("D", 86_400, "days"), ("H", 3_600, "hours"), ("M", 60, "minutes")] {
        if unit == "H" {
            if !rest.is_empty() {
                return Err(BAD.to_string());
            }
            rest = time;
        }
        if let Some((count, after)) = rest.split_once(unit) {
            let count = signed(count).ok_or(BAD)?;
            let overflow = || format!("{BAD}: {name}");
            let part = i64::try_from(count)
                .ok()
                .and_then(|n| n.checked_mul(seconds))
                .ok_or_else(overflow)?;
            total += i128::from(part) * 1_000_000_000;
            rest = after;
        }
    }
    if let Some(count) = rest.strip_suffix('S') {
        total += seconds_nanos(count).ok_or(BAD)?;
    } else if !rest.is_empty() {
        return Err(BAD.to_string());
    }
    let nanos = if negative { -total } else { total };
    i64::try_from(nanos.div_euclid(1_000_000)).map_err(|_| format!("{BAD}: overflow"))
}

fn signed(text: &str) -> Option<i128> {
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let value: i128 = digits.parse().ok()?;
    Some(if text.starts_with('-') { -value } else { value })
}

fn seconds_nanos(text: &str) -> Option<i128> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    if fraction.len() > 9 || !fraction.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    let nanos: i128 = format!("{fraction:0<9}").parse().ok()?;
    let whole_nanos = signed(whole)?.checked_mul(1_000_000_000)?;
    Some(if whole.starts_with('-') {
        whole_nanos - nanos
    } else {
        whole_nanos + nanos
    })
}
