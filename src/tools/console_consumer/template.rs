//! `--format`: prints records with a format string that uses kcat's letters.

use std::io::Write;

use chrono::{DateTime, SecondsFormat};
use kt_frame::args::escapes::escaped;
use kt_records::{Received, Record};

use super::safe_text;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(Vec<u8>),
    Topic,
    Partition,
    Offset,
    Timestamp,
    DateTime,
    Key,
    KeySize,
    Value,
    ValueSize,
    Headers,
}

/// A parsed format string.
#[derive(Debug)]
pub struct Template {
    parts: Vec<Part>,
    /// Whether to escape what could control a terminal.
    is_terminal: bool,
}

impl Template {
    /// # Errors
    /// An unknown letter or escape. The message lists the valid ones.
    pub fn new(text: &str, is_terminal: bool) -> Result<Self, String> {
        Ok(Self {
            parts: parse(text)?,
            is_terminal,
        })
    }

    /// Writes `r`, which is `raw` after decoding. The sizes are those of `raw`.
    ///
    /// # Errors
    /// A failed write.
    pub fn write(&self, raw: &Record<'_>, r: &Received<'_>, out: &mut dyn Write) -> std::io::Result<()> {
        for part in &self.parts {
            match part {
                Part::Text(text) => out.write_all(text)?,
                Part::Topic => out.write_all(r.topic.as_bytes())?,
                Part::Partition => write!(out, "{}", r.partition)?,
                Part::Offset => write!(out, "{}", r.offset)?,
                Part::Timestamp => write!(out, "{}", r.timestamp.ms().unwrap_or(-1))?,
                Part::DateTime => match r.timestamp.ms().and_then(DateTime::from_timestamp_millis) {
                    Some(time) => out.write_all(time.to_rfc3339_opts(SecondsFormat::Millis, true).as_bytes())?,
                    None => out.write_all(b"-")?,
                },
                Part::Key => self.write_bytes(r.key.unwrap_or_default(), out)?,
                Part::Value => self.write_bytes(r.value.unwrap_or_default(), out)?,
                Part::KeySize => write_size(raw.received.key, out)?,
                Part::ValueSize => write_size(raw.received.value, out)?,
                Part::Headers => {
                    for (i, (_, value)) in r.headers.iter().enumerate() {
                        out.write_all(if i > 0 { b"," } else { b"" })?;
                        self.write_bytes(raw.header_name(i), out)?;
                        out.write_all(b"=")?;
                        self.write_bytes(value.unwrap_or(b"NULL"), out)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn write_bytes(&self, bytes: &[u8], out: &mut dyn Write) -> std::io::Result<()> {
        if self.is_terminal {
            out.write_all(safe_text::escape(bytes).as_bytes())
        } else {
            out.write_all(bytes)
        }
    }
}

/// -1 stands for null.
fn write_size(bytes: Option<&[u8]>, out: &mut dyn Write) -> std::io::Result<()> {
    match bytes {
        Some(bytes) => write!(out, "{}", bytes.len()),
        None => out.write_all(b"-1"),
    }
}

fn parse(text: &str) -> Result<Vec<Part>, String> {
    let mut parts = Vec::new();
    let mut literal = Vec::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        let part = match c {
            '%' => match chars.next() {
                Some('%') => {
                    literal.push(b'%');
                    continue;
                }
                Some('t') => Part::Topic,
                Some('p') => Part::Partition,
                Some('o') => Part::Offset,
                Some('T') => Part::Timestamp,
                Some('d') => Part::DateTime,
                Some('k') => Part::Key,
                Some('K') => Part::KeySize,
                Some('s') => Part::Value,
                Some('S') => Part::ValueSize,
                Some('h') => Part::Headers,
                other => {
                    let given = other.map(String::from).unwrap_or_default();
                    return Err(format!(
                        "unknown field '%{given}': use %t topic, %p partition, %o offset, %T timestamp, %d date and time, \
                         %k key, %s value, %h headers, %K and %S sizes, or %%"
                    ));
                }
            },
            '\\' => {
                literal.push(escaped(&mut chars)?);
                continue;
            }
            c => {
                literal.extend(c.encode_utf8(&mut [0; 4]).bytes());
                continue;
            }
        };
        if !literal.is_empty() {
            parts.push(Part::Text(std::mem::take(&mut literal)));
        }
        parts.push(part);
    }
    if !literal.is_empty() {
        parts.push(Part::Text(literal));
    }
    Ok(parts)
}

#[cfg(test)]
mod tests {
    use super::super::formatter::Timestamp;
    use super::*;

    fn print(text: &str, is_terminal: bool, r: &Received<'_>) -> Vec<u8> {
        let mut out = Vec::new();
        let template = Template::new(text, is_terminal).unwrap();
        template.write(&r.clone().into(), r, &mut out).unwrap();
        out
    }

    #[test]
    fn every_letter_has_its_field() {
        let mut r = Received {
            topic: "t",
            partition: 1,
            offset: 42,
            timestamp: Timestamp::Create(5),
            key: Some(b"k\xff"),
            value: None,
            headers: vec![("a", Some(b"1")), ("b", None)],
            ..Received::default()
        };
        let all = print(r"%t %p %o %T %K %S %h 100%%\t\x41é\n", false, &r);
        assert_eq!(String::from_utf8(all).unwrap(), "t 1 42 5 2 -1 a=1,b=NULL 100%\tAé\n");
        assert_eq!(print("%k|%s", false, &r), b"k\xff|");
        assert_eq!(print("%k|%s", true, &r), b"k\\xff|");
        assert_eq!(print("%d", false, &r), b"1970-01-01T00:00:00.005Z");
        r.timestamp = Timestamp::None;
        assert_eq!(print("%T", false, &r), b"-1");
    }

    #[test]
    fn errors_name_the_unknown_part() {
        for (text, start) in [
            ("%x", "'%x'"),
            ("a%", "'%'"),
            (r"\q", r"'\q'"),
            (r"\x+1", r"'\x+1'"),
            ("\\", r"'\'"),
        ] {
            assert!(parse(text).unwrap_err().contains(start), "{text}");
        }
    }
}
