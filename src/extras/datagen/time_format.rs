//! Recognizes dates and times in the strings of a sample. Random digits in their place would give month 46.

use std::sync::LazyLock;

use fancy_regex::Regex;

const YEAR: &str = r"(?:19|20)\d\d";
const MONTH: &str = "(?:0?[1-9]|1[0-2])";
const DAY: &str = r"(?:0?[1-9]|[12]\d|3[01])";
const MONTH_NAME: &str = "(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)";

/// What to find, and its `strftime` format. `${1}` is the separator.
static PARTS: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
    let compact_date = format!(r"^{YEAR}(?=\d{{4}}){MONTH}(?=\d\d){DAY}");
    let parts = [
        (format!("^{YEAR}([-/.]){MONTH}[-/.]{DAY}"), "%Y${1}%m${1}%d"),
        (format!("^{MONTH}/{DAY}/{YEAR}"), "%m/%d/%Y"),
        (format!("^{DAY}([-/.]){MONTH}[-/.]{YEAR}"), "%d${1}%m${1}%Y"),
        (format!("^[A-Z][a-z][a-z], {DAY} {MONTH_NAME} {YEAR}"), "%a, %d %b %Y"),
        (format!("^{DAY}([-/ ]){MONTH_NAME}[-/ ]{YEAR}"), "%d${1}%b${1}%Y"),
        (format!("^{MONTH_NAME} {DAY}, {YEAR}"), "%b %d, %Y"),
        (format!(r"{compact_date}(T?)\d{{6}}"), "%Y%m%d${1}%H%M%S"),
        (format!("{compact_date}$"), "%Y%m%d"),
        (format!("^{YEAR}-{MONTH}$"), "%Y-%m"),
        (r"(?<![-+\d])\d?\d:[0-5]\d:[0-5]\d [AP]M".to_owned(), "%I:%M:%S %p"),
        (r"(?<![-+\d])\d?\d:[0-5]\d [AP]M".to_owned(), "%I:%M %p"),
        (r"(^|[T ]|%Y:)[0-2]?\d:[0-5]\d:[0-5]\d(?!:)".to_owned(), "${1}%H:%M:%S"),
        (r"(^|[T ])[0-2]?\d:[0-5]\d(?!:)".to_owned(), "${1}%H:%M"),
    ];

    let compile = |(pattern, format)| {
        (
            Regex::new(&format!(r"{pattern}(?!\d)")).expect("a valid pattern"),
            format,
        )
    };
    parts.into_iter().map(compile).collect()
});

/// The `strftime` format of a string that begins with a date or a time. Its fraction and zone stay as they are.
pub fn of(example: &str) -> Option<String> {
    const MAX_BYTES: usize = 100;

    if example.contains('%') || example.len() > MAX_BYTES || !example.contains(|letter: char| letter.is_ascii_digit()) {
        return None;
    }

    let format = PARTS.iter().fold(example.to_owned(), |text, (part, format)| {
        part.replace(&text, *format).into_owned()
    });
    format.starts_with('%').then_some(format)
}

#[cfg(test)]
mod tests {
    #[test]
    fn common_spellings_are_recognized() {
        for (example, format) in [
            ("2026-03-01T10:15:00.123+0000", Some("%Y-%m-%dT%H:%M:%S.123+0000")),
            ("2026-03-01 10:15+02:00", Some("%Y-%m-%d %H:%M+02:00")),
            ("31.12.2026", Some("%d.%m.%Y")),
            ("12/31/2026 9:05 PM", Some("%m/%d/%Y %I:%M %p")),
            ("Sun, 01 Mar 2026 10:15:00 GMT", Some("%a, %d %b %Y %H:%M:%S GMT")),
            ("10/Oct/2026:13:55:36 -0700", Some("%d/%b/%Y:%H:%M:%S -0700")),
            ("20260301T101500Z", Some("%Y%m%dT%H%M%SZ")),
            ("20260301", Some("%Y%m%d")),
            ("10:15:00", Some("%H:%M:%S")),
            ("00:11:22:33:44:55", None),
            ("2026-4619", None),
            ("ord-1", None),
        ] {
            assert_eq!(super::of(example).as_deref(), format, "{example}");
        }
    }
}
