//! Reads the usual line of `kt consume -o jsonl` in one pass. All other lines, and all errors, are left to
//! [`crate::json_record`].

use std::ops::Range;

use serde::Deserialize;

use crate::json_record::{ByteHeaders, JsonRecord};
use crate::producer::Record;

/// A line whose key and value have been appended to a buffer.
pub(crate) struct Line {
    pub key: Option<Range<usize>>,
    pub value: Option<Range<usize>>,
    pub partition: i32,
    pub timestamp: i64,
    pub headers: ByteHeaders,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    key: String,
    value: Option<String>,
}

/// Unescapes the key and the value straight into `out`, which may have grown even if the result is `None`.
pub(crate) fn append(text: &str, out: &mut Vec<u8>) -> Option<Line> {
    let mut rest = Rest(text.as_bytes());

    rest.skip(br#"{"topic":"#)?;
    rest.skip_string(out)?;
    rest.skip(br#","partition":"#)?;
    let partition = rest.number()?.try_into().ok()?;
    rest.skip(br#","offset":"#)?;
    rest.number()?;

    // With its type, the timestamp is in milliseconds, however odd.
    rest.skip(br#","timestamp":"#)?;
    let timestamp = rest.number()?;
    rest.skip(br#","timestamp_type":"#)?;
    rest.skip_string(out)?;

    rest.skip(br#","key":"#)?;
    let key = rest.nullable_string(out)?;
    rest.skip(br#","value":"#)?;
    let value = rest.nullable_string(out)?;
    rest.skip(br#","headers":"#)?;

    Some(Line {
        key,
        value,
        partition,
        timestamp,
        headers: headers(rest.0.strip_suffix(b"}")?)?,
    })
}

pub(crate) fn parse(text: &str) -> Option<JsonRecord> {
    let mut bytes = Vec::new();
    let line = append(text, &mut bytes)?;

    Some(JsonRecord {
        record: Record {
            key: line.key.map(|place| bytes[place].to_vec()),
            value: line.value.map(|place| bytes[place].to_vec()),
            headers: Vec::new(),
            partition: Some(line.partition),
            timestamp: Some(line.timestamp),
        },
        headers: line.headers,
        key_label: None,
        value_label: None,
    })
}

fn headers(json: &[u8]) -> Option<ByteHeaders> {
    if json == b"[]" {
        return Some(Vec::new());
    }

    let headers: Vec<Header> = serde_json::from_slice(json).ok()?;
    let as_bytes = |header: Header| (header.key.into_bytes(), header.value.map(String::into_bytes));
    Some(headers.into_iter().map(as_bytes).collect())
}

/// What is left of a line.
struct Rest<'a>(&'a [u8]);

impl Rest<'_> {
    #[inline]
    fn skip<const N: usize>(&mut self, expected: &[u8; N]) -> Option<()> {
        self.0 = self.0.strip_prefix(expected)?;
        Some(())
    }

    /// Reads a whole number that is not negative.
    #[inline]
    fn number(&mut self) -> Option<i64> {
        const SAFE_DIGITS: usize = 18;

        let length = self.0.iter().position(|byte| !byte.is_ascii_digit())?;
        let (digits, rest) = self.0.split_at(length);
        if matches!(digits, [] | [b'0', _, ..]) || length > SAFE_DIGITS {
            return None;
        }

        self.0 = rest;
        Some(
            digits
                .iter()
                .fold(0, |number, digit| number * 10 + i64::from(digit - b'0')),
        )
    }

    #[inline]
    fn skip_string(&mut self, scratch: &mut Vec<u8>) -> Option<()> {
        let place = self.string(scratch)?;

        scratch.truncate(place.start);
        Some(())
    }

    #[inline]
    fn nullable_string(&mut self, out: &mut Vec<u8>) -> Option<Option<Range<usize>>> {
        match self.skip(b"null") {
            Some(()) => Some(None),
            None => self.string(out).map(Some),
        }
    }

    /// A value that is JSON has an escape every few bytes, so this copies words of eight bytes and takes back the excess.
    /// No string ends within the last word of the line, because the field `headers` follows.
    fn string(&mut self, out: &mut Vec<u8>) -> Option<Range<usize>> {
        let start = out.len();
        let mut rest = self.0.strip_prefix(b"\"")?;

        loop {
            let word = rest.first_chunk::<8>()?;
            let plain = plain_bytes(*word);
            let length = out.len() + plain;
            out.extend_from_slice(word);
            out.truncate(length);

            rest = &rest[plain..];
            if plain == word.len() {
                continue;
            }

            match rest {
                [b'"', after @ ..] => {
                    self.0 = after;
                    return Some(start..out.len());
                }
                [b'\\', byte @ (b'"' | b'\\'), after @ ..] => {
                    out.push(*byte);
                    rest = after;
                }
                _ => {
                    out.truncate(start);
                    return self.unusual_string(out);
                }
            }
        }
    }

    /// Leaves a string with other escapes, or with a mistake, to serde.
    fn unusual_string(&mut self, out: &mut Vec<u8>) -> Option<Range<usize>> {
        let mut strings = serde_json::Deserializer::from_slice(self.0).into_iter::<String>();
        let string = strings.next()?.ok()?;
        self.0 = &self.0[strings.byte_offset()..];

        let start = out.len();
        out.extend_from_slice(string.as_bytes());
        Some(start..out.len())
    }
}

/// Counts the bytes before the first quote, backslash or control character.
#[inline]
fn plain_bytes(word: [u8; 8]) -> usize {
    const ONES: u64 = u64::from_le_bytes([1; 8]);

    // A byte gets its high bit from a borrow if it is below the limit. Only bytes after that one can be marked wrongly.
    let below = |bytes: u64, limit: u8| bytes.wrapping_sub(ONES * u64::from(limit)) & !bytes & (ONES << 7);
    let equal = |bytes: u64, byte: u8| below(bytes ^ (ONES * u64::from(byte)), 1);

    let bytes = u64::from_le_bytes(word);
    let marks = equal(bytes, b'"') | equal(bytes, b'\\') | below(bytes, b' ');
    marks.trailing_zeros() as usize / 8
}

#[cfg(test)]
mod tests {
    use crate::json_record;

    #[test]
    fn the_result_is_that_of_the_general_reader() {
        let start = r#"{"topic":"t","partition":1,"offset":7,"timestamp":5,"timestamp_type":"create","#;

        for (rest, is_usual) in [
            (r#""key":"k\n","value":"\u00e9\"","headers":[]}"#, true),
            (
                r#""key":null,"value":null,"headers":[{"key":"a","value":"1"},{"key":"a"}]}"#,
                true,
            ),
            (r#""key":"","value":"{\"größe\":\"12345678\\\\\"}","headers":[]}"#, true),
            (r#""key":"k","headers":[]}"#, false),
            (r#""key":"k","value":"a","value":"b","headers":[]}"#, false),
            (r#""key":"k","value":{"a":1},"headers":[]}"#, false),
            (r#""key":"k","value":"\ud800","headers":[]}"#, false),
            ("\"key\":\"k\",\"value\":\"a\tb\",\"headers\":[]}", false),
            (r#""key":"k","value":"1","value_format":"long","headers":[]}"#, false),
            (r#""key":"k","value":"v","headers":[]}}"#, false),
        ] {
            let line = format!("{start}{rest}");
            let general = json_record::parse_line(&format!(" {line}"), (false, false));

            let usual = super::parse(&line);

            assert_eq!(usual.is_some(), is_usual, "{line}");
            if is_usual {
                assert_eq!(format!("{usual:?}"), format!("{:?}", general.unwrap()));
            }
        }
    }
}
