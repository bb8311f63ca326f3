//! Days and dates as Java's `GregorianCalendar` counts them: Julian before 15 October 1582.

/// The first Gregorian day, counted from 1970.
const REFORM: i64 = -141_427;

/// The day, counted from 1970, of a date. The year 0 is 1 BC. Months and days beyond their ranges carry over.
pub(super) fn day_of(year: i64, month: i64, day: i64) -> i64 {
    // Years that start in March end with their leap day.
    let months = year * 12 + month - 3;
    let (year, month) = (months.div_euclid(12), months.rem_euclid(12));
    let julian = year * 365 + year.div_euclid(4) + (153 * month + 2) / 5 + day - 719_471;
    let gregorian = julian + 2 - year.div_euclid(100) + year.div_euclid(400);
    if gregorian >= REFORM { gregorian } else { julian }
}

/// The year, month and day of a day.
pub(super) fn date_of(day: i64) -> (i64, i64, i64) {
    let (centuries, rest) = if day >= REFORM {
        let quarters = 4 * (day + 719_468) + 3;
        (quarters.div_euclid(146_097), quarters.rem_euclid(146_097) / 4)
    } else {
        (0, day + 719_470)
    };
    let (year, in_year) = (
        centuries * 100 + (4 * rest + 3).div_euclid(1461),
        (4 * rest + 3).rem_euclid(1461) / 4,
    );
    let month = (5 * in_year + 2) / 153;
    (
        year + month / 10,
        (month + 2) % 12 + 1,
        in_year - (153 * month + 2) / 5 + 1,
    )
}

/// 0 is Sunday.
pub(super) fn weekday(day: i64) -> i64 {
    (day + 4).rem_euclid(7)
}

/// The Sunday that starts the week of a day. As in the United States, the first week of a year or month is the one
/// with its first day.
pub(super) fn sunday(day: i64) -> i64 {
    day - weekday(day)
}
