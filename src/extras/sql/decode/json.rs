//! Reads JSON into columns, and skips what has none.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jiter::{Jiter, JiterError, NumberAny, NumberInt, Peek};
use kt_schemas::kind::Kind;

use super::WRONG_TYPE;
use super::cases::Cases;
use super::column::{Column, Fields, Fit, Values};
use super::delimited;
use crate::topic::masking::PLACEHOLDER;

#[derive(Debug, Default)]
pub struct Reading {
    /// Whether the user has named the columns. Then case does not matter, and other fields are meant to be left out.
    pub is_declared: bool,
    /// Whether bytes are a character each, as in Avro's JSON, and not Base64.
    pub is_avro: bool,
    /// The fields of this record for which the table has no column, with their paths.
    pub missed: Vec<String>,
    /// Whether the types come from records, and neither from a schema nor from the user.
    pub is_inferred: bool,
    /// The fields of this record that have a number in a column of text, with their paths.
    pub mixed: Vec<String>,
    /// Whether a mask has rewritten the JSON.
    pub is_masked: bool,
}

fn invalid(e: JiterError) -> String {
    format!("it is not JSON: {e}")
}

/// Serializers for .NET begin with a byte order mark.
pub fn parser(bytes: &[u8]) -> Jiter<'_> {
    Jiter::new(bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes)).with_allow_inf_nan()
}

impl Reading {
    /// Adds a whole JSON text to a column.
    pub fn whole(&mut self, bytes: &[u8], column: &mut Column<'_>) -> Fit {
        let mut json = parser(bytes);
        let next = json.peek().map_err(invalid)?;
        self.value(&mut json, next, column)?;
        json.finish().map_err(invalid)
    }

    /// Adds the fields of an object as row number `row`. The caller adds the nulls of those that it lacks.
    pub fn whole_object(&mut self, bytes: &[u8], fields: &mut Fields<'_>, row: usize) -> Fit {
        if fields.has_plain_names && fields.evolved.is_empty() && self.usual_object(bytes, fields).is_some() {
            return Ok(());
        }
        self.missed.clear();
        self.mixed.clear();
        fields
            .columns
            .iter_mut()
            .flatten()
            .for_each(|column| column.force_size(row));
        let mut json = parser(bytes);
        match json.peek().map_err(invalid)? {
            Peek::Object => self.object(&mut json, fields, row)?,
            Peek::Null => json.known_null().map_err(invalid)?,
            _ => return Err(format!("it {WRONG_TYPE} JSON object")),
        }
        json.finish().map_err(invalid)
    }

    /// Most records have their fields in the order of the table. Comparing their names in place is much faster than
    /// parsing them. `None` for any other record, and for one that has something to report.
    fn usual_object(&mut self, bytes: &[u8], fields: &mut Fields<'_>) -> Option<()> {
        let mut rest = bytes.strip_prefix(b"{")?;
        for (column, (name, _)) in fields.columns.iter_mut().zip(fields.all) {
            let after_name = rest
                .strip_prefix(b"\"")
                .and_then(|text| text.strip_prefix(name.as_bytes())?.strip_prefix(b"\":"));
            let Some(value) = after_name else { continue };
            let mut json = Jiter::new(value).with_allow_inf_nan();
            let next = json.peek().ok()?;
            match column {
                Some(column) => self.value(&mut json, next, column).ok()?,
                None => json.known_skip(next).ok()?,
            }
            rest = match &value[json.current_index()..] {
                [b',', b' ', rest @ ..] | [b',', rest @ ..] => rest,
                b"}" if self.missed.is_empty() && self.mixed.is_empty() => return Some(()),
                _ => return None,
            };
        }
        None
    }

    fn object(&mut self, json: &mut Jiter<'_>, fields: &mut Fields<'_>, row: usize) -> Fit {
        let (mut key, mut guess, mut cases) = (json.known_object().map_err(invalid)?, 0, Cases::default());
        while let Some(name) = key {
            let place = fields.find(name, guess, self.is_declared);
            let renamed = fields.renamed(name).filter(|own| self.is_avro && Some(*own) != place);
            let missed = (place.or(renamed).is_none() && !self.is_declared).then(|| name.to_owned());
            let taken = place.filter(|place| {
                let column = fields.columns[*place].as_ref();
                column.is_some_and(|column| {
                    !self.is_declared || cases.takes(*place, fields.name(*place), name, column.len() > row)
                })
            });
            let (next, start) = (json.peek().map_err(invalid)?, json.current_index());
            match taken {
                // Of a repeated field, the last counts.
                Some(place) => self.field(fields, place, row, |own, column| own.value(json, next, column))?,
                None => {
                    json.known_skip(next).map_err(invalid)?;
                    self.missed.extend(missed.filter(|_| next != Peek::Null));
                }
            }
            if let Some(place) = renamed {
                self.fill(fields, place, row, json.slice_to_current(start))?;
            }
            guess = place.map_or(guess, |place| place + 1);
            key = json.next_key().map_err(invalid)?;
        }
        cases.finish()?;
        self.add_defaults(fields, row)
    }

    /// Replaces the value of a field, and puts its name before all that `read` reports.
    fn field(
        &mut self,
        fields: &mut Fields<'_>,
        place: usize,
        row: usize,
        read: impl FnOnce(&mut Self, &mut Column<'_>) -> Fit,
    ) -> Fit {
        let (name, known) = (fields.name(place), self.findings());
        let Some(column) = &mut fields.columns[place] else {
            return Ok(());
        };
        column.resize(row);
        read(self, column).map_err(|why| format!("{name}: {why}"))?;
        self.name_findings(known, name);
        Ok(())
    }

    #[inline]
    pub fn findings(&self) -> [usize; 2] {
        [self.missed.len(), self.mixed.len()]
    }

    /// Puts the name of a field before the paths that were found since [`Reading::findings`].
    #[inline]
    pub fn name_findings(&mut self, [missed, mixed]: [usize; 2], name: &str) {
        for path in self.missed[missed..].iter_mut().chain(&mut self.mixed[mixed..]) {
            *path = if path.is_empty() {
                name.to_owned()
            } else {
                format!("{name}.{path}")
            };
        }
    }

    /// Gives a field this JSON, unless it has a value.
    fn fill(&mut self, fields: &mut Fields<'_>, place: usize, row: usize, json: &[u8]) -> Fit {
        match fields.columns[place].as_ref().is_some_and(|column| column.len() == row) {
            true => self.field(fields, place, row, |own, column| own.whole(json, column)),
            false => Ok(()),
        }
    }

    #[inline]
    pub fn add_defaults(&mut self, fields: &mut Fields<'_>, row: usize) -> Fit {
        for n in 0..fields.evolved.len() {
            let (place, field) = fields.evolved[n];
            if let Some(json) = field.default.as_ref().filter(|_| self.is_avro) {
                self.fill(fields, place, row, json.as_bytes())?;
            }
        }
        Ok(())
    }

    /// Notes that a number is about to become text.
    #[inline]
    pub fn note_number(&mut self, column: &Column<'_>) {
        if column.is_text() && !self.is_declared {
            self.mixed.push(String::new());
        }
    }

    /// Adds a string or a cell. Unless the user has asked for a number, `007` is none.
    #[inline]
    pub fn text(&self, text: &str, column: &mut Column<'_>) -> Fit {
        if !self.is_inferred || column.is_text() {
            return column.push_text(text);
        }
        let is_number = delimited::is_number(text.as_bytes()) || ["NaN", "Infinity", "-Infinity"].contains(&text);
        match column.kind {
            Kind::Double if is_number && let Ok(nearest) = text.parse() => {
                column.push_written_float(text.as_bytes(), nearest, false)
            }
            Kind::Long | Kind::Decimal { .. } if is_number => {
                column.push_text(text).or_else(|_| column.push_written(text))
            }
            Kind::Bool => column.push_text(text),
            _ => Err(column.misfit(format_args!("{text:?}"))),
        }
    }

    fn value(&mut self, json: &mut Jiter<'_>, next: Peek, column: &mut Column<'_>) -> Fit {
        let (row, start) = (column.len(), json.current_index());
        match (next, &mut column.values) {
            (Peek::Null, _) => {
                column.push_null();
                json.known_null().map_err(invalid)
            }
            (Peek::String, _) => {
                let text = json.known_str().map_err(invalid)?;
                match column.kind {
                    // A mask can name one entry of a map, whose other entries keep their type.
                    _ if self.is_masked && text == PLACEHOLDER && !column.is_text() => {
                        column.push_null();
                        Ok(())
                    }
                    Kind::Bytes => column.push_bytes(&self.bytes(text).ok_or("the bytes are not Base64")?),
                    _ => self.text(text, column),
                }
            }
            (Peek::True | Peek::False, Values::Integers(_)) => {
                column.push_bool(json.known_bool(next).map_err(invalid)?)
            }
            (Peek::Object, Values::Struct(fields)) => self.object(json, fields, row).and_then(|()| column.close()),
            (Peek::Object, Values::Map(_, both)) => {
                let mut key = json.known_object().map_err(invalid)?;
                while let Some(name) = key {
                    both[0].push_text(name)?;
                    let next = json.peek().map_err(invalid)?;
                    self.value(json, next, &mut both[1])?;
                    key = json.next_key().map_err(invalid)?;
                }
                column.close()
            }
            (Peek::Array, Values::List(_, items)) => {
                let mut item = json.known_array().map_err(invalid)?;
                while let Some(next) = item {
                    self.value(json, next, items)?;
                    item = json.array_step().map_err(invalid)?;
                }
                column.close()
            }
            (_, Values::Floats(_)) if next.is_num() => {
                let nearest = json.known_float(next).map_err(invalid)?;
                column.push_written_float(json.slice_to_current(start), nearest, self.is_declared || self.is_avro)
            }
            (_, Values::Integers(_))
                if next.is_num()
                    && let Ok(number) = json.known_number(next) =>
            {
                match number {
                    NumberAny::Int(NumberInt::Int(number)) => column.push_integer(number),
                    NumberAny::Float(_) => column.push_written(&String::from_utf8_lossy(json.slice_to_current(start))),
                }
            }
            _ => {
                json.known_skip(next).map_err(invalid)?;
                let text = str::from_utf8(json.slice_to_current(start)).map_err(|_| "it is not UTF-8")?;
                if !column.is_text() || (self.is_inferred && *column.kind != Kind::Any) {
                    return column.push_written(text);
                }
                if next.is_num() {
                    self.note_number(column);
                }
                column.push_text(text)
            }
        }
    }

    fn bytes(&self, text: &str) -> Option<Vec<u8>> {
        match self.is_avro {
            true => text.chars().map(|c| u8::try_from(c).ok()).collect(),
            false => BASE64_STANDARD.decode(text).ok(),
        }
    }
}

#[test]
fn the_usual_order_reads_like_any_other() {
    let kind = Kind::Struct(vec![
        ("a".to_owned(), Kind::Long),
        ("b".to_owned(), Kind::List(Box::new(Kind::Text))),
        ("c".to_owned(), Kind::Text),
    ]);
    let read = |text: &[u8], is_fast: bool| {
        let (mut column, mut reading) = (Column::new(&kind), Reading::default());
        let Values::Struct(fields) = &mut column.values else {
            panic!()
        };
        fields.has_plain_names = is_fast;
        reading.whole_object(text, fields, 0).and_then(|()| column.close())?;
        Ok::<_, String>((crate::encode::texts(&column.finish().unwrap()).unwrap(), reading.missed))
    };
    let text = br#"{"a":12, "b":["x",null],"c":{"a":1},"a":3}"#;
    assert_eq!(
        read(br#"{"a":1,"c":"x"}"#, true).unwrap().0,
        [Some(r#"{"a":1,"b":null,"c":"x"}"#.to_owned())]
    );
    for (start, end) in (0..text.len()).flat_map(|start| (start..text.len()).map(move |end| (start, end))) {
        let cut = [&text[..start], &text[end..]].concat();
        assert_eq!(read(&cut, true), read(&cut, false), "{}", cut.escape_ascii());
    }
}
