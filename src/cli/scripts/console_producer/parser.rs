//! Turns lines into records, as the options say.

use kt_client::produce::KeyAndValue;

use super::reader::{Headers, LineReader};
use crate::records::json_record::{self, JsonRecord};
use crate::records::record_format::Writer;

/// What the options of `kt produce` set for every record.
#[derive(Debug, Default)]
pub(crate) struct Fixed {
    pub key: Option<String>,
    pub partition: Option<i32>,
    /// Added to the record's own.
    pub headers: Headers,
    /// Whether a blank line, which has no key separator, is left out. In Kafka it is an error.
    pub forgives_blank_lines: bool,
}

impl Fixed {
    fn forgives(&self, line: &str) -> bool {
        self.forgives_blank_lines && line.trim().is_empty()
    }
}

pub(super) struct Parser {
    pub reader: LineReader,
    pub writer: Writer,
    pub fixed: Fixed,
    /// `--input-format jsonl`
    pub is_json: bool,
    pub ignores_partitions: bool,
    /// Whether a blank line that a schema refuses is left out.
    pub skips_blank_lines: bool,
}

impl Parser {
    /// Returns `None` for a line without a record.
    pub fn read(&mut self, line: &str) -> Result<Option<JsonRecord>, String> {
        let mut parsed = match self.is_json {
            true => match json_record::parse_line(line, self.writer.takes_json())? {
                Some(parsed) => parsed,
                None => return Ok(None),
            },
            false => match self.reader.read(line) {
                Err(_) if self.fixed.forgives(line) => return Ok(None),
                record => record?.into(),
            },
        };
        let (record, fixed) = (&mut parsed.record, &self.fixed);
        record.partition = fixed
            .partition
            .or(record.partition.filter(|_| !self.ignores_partitions));
        if let Some(key) = &fixed.key {
            record.key = Some(key.clone().into_bytes());
        }
        let headers = fixed.headers.iter().cloned();
        parsed
            .headers
            .extend(headers.map(|(name, value)| (name.into_bytes(), value)));
        match self.writer.write(record) {
            // With a schema, the lines are JSON.
            Err(_) if self.skips_blank_lines && line.trim().is_empty() => Ok(None),
            written => written.map(|()| Some(parsed)),
        }
    }

    /// Whether each record is a key and a value as they are in its line, so that [`Parser::split_all`] can read them.
    pub fn is_plain(&self) -> bool {
        let has_headers = self.reader.has_headers() || !self.fixed.headers.is_empty();
        !self.is_json && !has_headers && self.writer.takes_json() == (false, false)
    }

    /// Adds the record of each line, up to the first one that is wrong.
    pub fn split_all<'a>(
        &'a mut self,
        lines: impl Iterator<Item = &'a str>,
        records: &mut Vec<KeyAndValue<'a>>,
    ) -> Result<(), String> {
        let fixed_key = self.fixed.key.as_ref().map(String::as_bytes);
        for line in lines {
            let (_, (key, value)) = match self.reader.split(line) {
                Err(_) if self.fixed.forgives(line) => continue,
                parts => parts?,
            };
            records.push((fixed_key.or(key), value));
        }
        Ok(())
    }
}
