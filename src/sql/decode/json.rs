//! Reads JSON into columns, and skips what has none.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jiter::{Jiter, JiterError, NumberAny, NumberInt, Peek};
use kt_schemas::kind::Kind;

use super::column::{Column, Fields, Fit, Values};

#[derive(Debug, Default)]
pub struct Reading {
    /// Whether the user has named the columns. Then case does not matter, and other fields are meant to be left out.
    pub is_declared: bool,
    /// Whether bytes are a character each, as in Avro's JSON, and not Base64.
    pub is_avro: bool,
    /// The fields of this record for which the table has no column, with their paths.
    pub missed: Vec<String>,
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
        if fields.has_plain_names && self.usual_object(bytes, fields).is_some() {
            return Ok(());
        }
        self.missed.clear();
        fields
            .columns
            .iter_mut()
            .flatten()
            .for_each(|column| column.force_size(row));
        let mut json = parser(bytes);
        match json.peek().map_err(invalid)? {
            Peek::Object => self.object(&mut json, fields, row)?,
            Peek::Null => json.known_null().map_err(invalid)?,
            _ => return Err("it is no JSON object".to_owned()),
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
                b"}" if self.missed.is_empty() => return Some(()),
                _ => return None,
            };
        }
        None
    }

    fn object(&mut self, json: &mut Jiter<'_>, fields: &mut Fields<'_>, row: usize) -> Fit {
        let (mut key, mut guess) = (json.known_object().map_err(invalid)?, 0);
        while let Some(name) = key {
            let place = fields.find(name, guess, self.is_declared);
            let missed = (place.is_none() && !self.is_declared).then(|| name.to_owned());
            let next = json.peek().map_err(invalid)?;
            match place.and_then(|place| Some((place, fields.columns[place].as_mut()?))) {
                Some((place, column)) => {
                    // Of a repeated field, the last counts.
                    column.resize(row);
                    let known = self.missed.len();
                    let read = self.value(json, next, column);
                    read.map_err(|why| format!("{}: {why}", fields.name(place)))?;
                    self.missed[known..]
                        .iter_mut()
                        .for_each(|path| *path = format!("{}.{path}", fields.name(place)));
                }
                None => {
                    json.known_skip(next).map_err(invalid)?;
                    self.missed.extend(missed.filter(|_| next != Peek::Null));
                }
            }
            guess = place.map_or(guess, |place| place + 1);
            key = json.next_key().map_err(invalid)?;
        }
        Ok(())
    }

    fn value(&mut self, json: &mut Jiter<'_>, next: Peek, column: &mut Column<'_>) -> Fit {
        let row = column.len();
        match (next, &mut column.values) {
            (Peek::Null, _) => {
                column.push_null();
                json.known_null().map_err(invalid)
            }
            (Peek::String, _) => {
                let text = json.known_str().map_err(invalid)?;
                match column.kind {
                    Kind::Bytes => column.push_bytes(&self.bytes(text).ok_or("the bytes are not Base64")?),
                    _ => column.push_text(text),
                }
            }
            (Peek::True | Peek::False, _) => column.push_bool(json.known_bool(next).map_err(invalid)?),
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
            (_, Values::Floats(_)) if next.is_num() => column.push_float(json.known_float(next).map_err(invalid)?),
            (_, Values::Integers(_)) if next.is_num() => match json.known_number(next).map_err(invalid)? {
                NumberAny::Int(NumberInt::Int(number)) => column.push_integer(number),
                NumberAny::Float(number) => column.push_float(number),
            },
            _ => {
                let start = json.current_index();
                json.known_skip(next).map_err(invalid)?;
                let text = json.slice_to_current(start);
                match column.is_text() || matches!(column.kind, Kind::Decimal { .. }) {
                    true => column.push_bytes(text),
                    false => Err(column.misfit(String::from_utf8_lossy(text))),
                }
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
