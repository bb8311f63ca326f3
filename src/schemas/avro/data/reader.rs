//! From Avro's bytes to JSON.

use std::borrow::Cow;
use std::fmt::Write;

use super::union::has_twin;
use super::{Fault, Result};
use crate::avro::Schema;
use crate::avro::logical::Logical;
use crate::avro::model::{Field, Shape, TypeId};
use crate::record::{Decoded, Dialect};
use crate::value::{MAX_DEPTH, push_f64, push_string};
use crate::varint;

/// How many values a record may have for each byte, and beyond those. Nulls and records take no bytes themselves.
const VALUES_PER_BYTE: usize = 16;
const EXTRA_VALUES: usize = 100_000;

/// Writes JSON while it reads a record, without building values in memory.
pub struct Reader<'a> {
    pub(super) schema: &'a Schema,
    pub(super) bytes: &'a [u8],
    pub(super) json: String,
    is_readable: bool,
    /// The first thing that Java's reader lets pass, although no writer makes it.
    flaw: Option<&'static str>,
    depth: usize,
    values_left: usize,
}

impl<'a> Reader<'a> {
    pub fn new(schema: &'a Schema, bytes: &'a [u8], dialect: Dialect) -> Self {
        Self::with_capacity(schema, bytes, dialect, 2 * bytes.len() + 64)
    }

    /// `capacity` is the size that the JSON is expected to have.
    pub fn with_capacity(schema: &'a Schema, bytes: &'a [u8], dialect: Dialect, capacity: usize) -> Self {
        Self {
            schema,
            bytes,
            json: String::with_capacity(capacity),
            is_readable: dialect == Dialect::Readable,
            flaw: None,
            depth: 0,
            values_left: bytes.len().saturating_mul(VALUES_PER_BYTE).saturating_add(EXTRA_VALUES),
        }
    }

    pub fn finish(self) -> Decoded {
        let flaw = match self.bytes.len() {
            0 => self.flaw.map(str::to_owned),
            1 => Some("1 byte is left after the last value".to_owned()),
            left => Some(format!("{left} bytes are left after the last value")),
        };
        Decoded { json: self.json, flaw }
    }

    /// This function recurses, so it does little itself, to keep its stack frame small.
    pub fn value(&mut self, id: TypeId) -> Result<()> {
        self.enter()?;
        let schema = self.schema;
        match &schema.types[id].shape {
            Shape::Union(branches) => self.union(branches),
            Shape::Record(record) => self.record(&record.fields, &schema.keys[id]),
            Shape::Array(items) => self.blocks(['[', ']'], |reader| reader.value(*items)),
            Shape::Map(values) => self.blocks(['{', '}'], |reader| reader.value(*values)),
            simple => self.simple(simple, simple, schema.logical[id].filter(|_| self.is_readable)),
        }?;
        self.leave();
        Ok(())
    }

    pub(super) fn enter(&mut self) -> Result<()> {
        if self.values_left == 0 || self.depth > MAX_DEPTH || self.json.len() > super::MAX_BYTES {
            return Err(super::too_large());
        }
        self.values_left -= 1;
        self.depth += 1;
        Ok(())
    }

    pub(super) fn leave(&mut self) {
        self.depth -= 1;
    }

    /// A value that contains no others. It is `shown` as its own type, or as one that it can be promoted to.
    pub(super) fn simple(&mut self, written: &Shape, shown: &Shape, logical: Option<Logical>) -> Result<()> {
        match written {
            Shape::Boolean => {
                let [byte] = self.array()?;
                self.flaw = self.flaw.or((byte > 1).then_some("a boolean is neither 0 nor 1"));
                self.json.push_str(if byte == 1 { "true" } else { "false" });
            }
            Shape::Int | Shape::Long => {
                let number = self.long()?;
                if matches!(written, Shape::Int) && i32::try_from(number).is_err() {
                    return Err(Fault::new(format_args!("{number} does not fit into an int")));
                }
                match (shown, logical.and_then(|logical| logical.time_text(number))) {
                    (Shape::Float, _) => self.push_float(number as f32),
                    (Shape::Double, _) => self.push_double(number as f64),
                    (_, Some(time)) => push_string(&mut self.json, &time),
                    _ => self.json.push_str(itoa::Buffer::new().format(number)),
                }
            }
            Shape::Float => match (f32::from_le_bytes(self.array()?), shown) {
                (number, Shape::Double) => self.push_double(number.into()),
                (number, _) => self.push_float(number),
            },
            Shape::Double => {
                let number = f64::from_le_bytes(self.array()?);
                self.push_double(number);
            }
            Shape::Bytes | Shape::String | Shape::Fixed(_) => {
                let bytes = match written {
                    Shape::Fixed(fixed) => self.take(fixed.size)?,
                    _ => self.length_prefixed()?,
                };
                match (written, shown, logical) {
                    (_, Shape::String, _) => self.push_text(bytes),
                    (Shape::Bytes | Shape::Fixed(_), _, Some(logical)) => logical.push_bytes(&mut self.json, bytes)?,
                    _ => self.push_bytes(bytes),
                }
            }
            Shape::Enum(symbols) => {
                let index = self.symbol_index(symbols.symbols.len())?;
                push_string(&mut self.json, &symbols.symbols[index]);
            }
            _ => self.json.push_str("null"),
        }
        Ok(())
    }

    fn record(&mut self, fields: &[Field], keys: &[String]) -> Result<()> {
        let mut before = '{';
        for (field, key) in fields.iter().zip(keys) {
            self.json.push(before);
            self.json.push_str(key);
            if let Err(fault) = self.value(field.schema) {
                return Err(fault.inside(&field.name));
            }
            before = ',';
        }
        self.json.push_str(if fields.is_empty() { "{}" } else { "}" });
        Ok(())
    }

    fn union(&mut self, branches: &[TypeId]) -> Result<()> {
        let (schema, branch) = (self.schema, branches[self.branch_index(branches.len())?]);
        let is_named = match self.is_readable {
            true => has_twin(schema, branches, branch),
            false => !matches!(schema.types[branch].shape, Shape::Null),
        };
        let name = is_named.then(|| schema.branches[branch].as_str());
        self.wrap(name, |reader| reader.value(branch))
    }

    /// Puts `{"name":` and `}` around a value, if there is a name.
    pub(super) fn wrap(&mut self, name: Option<&str>, value: impl FnOnce(&mut Self) -> Result<()>) -> Result<()> {
        let Some(name) = name else { return value(self) };
        self.json.push('{');
        push_string(&mut self.json, name);
        self.json.push(':');
        value(self)?;
        self.json.push('}');
        Ok(())
    }

    pub(super) fn branch_index(&mut self, count: usize) -> Result<usize> {
        self.index(count, "union", "types")
    }

    pub(super) fn symbol_index(&mut self, count: usize) -> Result<usize> {
        self.index(count, "enum", "symbols")
    }

    fn index(&mut self, count: usize, kind: &str, choices: &str) -> Result<usize> {
        let index = self.long()?;
        usize::try_from(index)
            .ok()
            .filter(|index| *index < count)
            .ok_or_else(|| {
                Fault::new(format_args!(
                    "{kind} index {index} is not below the number of {choices}, {count}"
                ))
            })
    }

    /// The items of an array or a map. They come in blocks, which may state their size in bytes.
    pub(super) fn blocks(&mut self, [open, close]: [char; 2], item: impl Fn(&mut Self) -> Result<()>) -> Result<()> {
        self.json.push(open);
        let mut index = 0;
        loop {
            let mut left = self.long()?;
            if left == 0 {
                self.json.push(close);
                return Ok(());
            }
            if left < 0 {
                self.long()?;
            }
            while left != 0 {
                if index > 0 {
                    self.json.push(',');
                }
                if open == '{' {
                    let key = self.length_prefixed()?;
                    self.push_text(key);
                    self.json.push(':');
                }
                if let Err(fault) = item(self) {
                    return Err(fault.inside_item(index));
                }
                index += 1;
                left -= left.signum();
            }
        }
    }

    pub(super) fn take(&mut self, length: usize) -> Result<&'a [u8]> {
        let (taken, rest) = self
            .bytes
            .split_at_checked(length)
            .ok_or_else(|| Fault::new("the record ends too early"))?;
        self.bytes = rest;
        Ok(taken)
    }

    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let (taken, rest) = self
            .bytes
            .split_first_chunk()
            .ok_or_else(|| Fault::new("the record ends too early"))?;
        self.bytes = rest;
        Ok(*taken)
    }

    pub(super) fn length_prefixed(&mut self) -> Result<&'a [u8]> {
        let length = self.long()?;
        let length = usize::try_from(length).map_err(|_| Fault::new(format_args!("a length is negative: {length}")))?;
        self.take(length)
    }

    pub(super) fn long(&mut self) -> Result<i64> {
        let Some((number, rest)) = varint::read(self.bytes) else {
            return Err(Fault::new(match self.bytes.len() >= 10 {
                true => "a number has more than 64 bits",
                false => "the record ends too early",
            }));
        };
        self.bytes = rest;
        Ok(varint::unzigzag(number))
    }

    fn push_float(&mut self, number: f32) {
        match self.is_readable && number.is_finite() {
            true => drop(write!(self.json, "{number:?}")),
            // Java converts it to a double before it prints it.
            false => push_f64(&mut self.json, number.into()),
        }
    }

    fn push_double(&mut self, number: f64) {
        match self.is_readable && number.is_finite() {
            true => drop(write!(self.json, "{number:?}")),
            false => push_f64(&mut self.json, number),
        }
    }

    fn push_text(&mut self, bytes: &[u8]) {
        // The lossy conversion reads even valid text byte by byte.
        let text = std::str::from_utf8(bytes).map(Cow::Borrowed).unwrap_or_else(|_| {
            self.flaw.get_or_insert("a string is not UTF-8");
            String::from_utf8_lossy(bytes)
        });
        // Characters outside the Basic Multilingual Plane begin with a byte from 0xf0 on.
        if self.is_readable || bytes.is_ascii() || bytes.iter().max() < Some(&0xf0) {
            push_string(&mut self.json, &text);
        } else {
            self.push_with_surrogate_pairs(&text);
        }
    }

    /// Java's encoder writes characters outside the Basic Multilingual Plane as two escape sequences.
    fn push_with_surrogate_pairs(&mut self, text: &str) {
        let start = self.json.len();
        push_string(&mut self.json, text);
        let plain = self.json.split_off(start);
        for letter in plain.chars() {
            match letter.encode_utf16(&mut [0; 2]) {
                [high, low] => drop(write!(self.json, "\\u{high:04X}\\u{low:04X}")),
                _ => self.json.push(letter),
            }
        }
    }

    fn push_bytes(&mut self, bytes: &[u8]) {
        match std::str::from_utf8(bytes) {
            Ok(text) if bytes.is_ascii() => push_string(&mut self.json, text),
            _ => push_string(
                &mut self.json,
                &bytes.iter().map(|&byte| char::from(byte)).collect::<String>(),
            ),
        }
    }
}
