//! Writes messages with random contents as their field tables say, without the code that the tests check.

use bytes::{BufMut, BytesMut};

use crate::schema::{DefaultValue, Field, Kind, Schema};

/// A source of random numbers (xorshift).
pub struct Random(pub u64);

impl Random {
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) % limit
    }
}

pub fn message(schema: &Schema, version: i16, random: &mut Random) -> BytesMut {
    let mut sample = Sample {
        out: BytesMut::new(),
        version,
        flexible: schema.is_flexible(version),
        random,
    };
    sample.fields(schema.fields);
    sample.out
}

struct Sample<'a> {
    out: BytesMut,
    version: i16,
    flexible: bool,
    random: &'a mut Random,
}

impl Sample<'_> {
    fn varint(&mut self, mut value: u32) {
        while value >= 0x80 {
            self.out.put_u8(value as u8 | 0x80);
            value >>= 7;
        }
        self.out.put_u8(value as u8);
    }

    fn fields(&mut self, fields: &[Field]) {
        let version = self.version;
        let present = fields.iter().filter(|field| field.versions.contains(version));
        let (tagged, plain): (Vec<&Field>, Vec<_>) = present.partition(|field| field.tag.is_some());
        for field in plain {
            self.field(field);
        }
        if !self.flexible {
            return;
        }
        let mut tagged: Vec<_> = tagged.into_iter().filter(|_| self.random.below(2) == 0).collect();
        tagged.sort_by_key(|field| field.tag);
        self.varint(tagged.len() as u32);
        for field in tagged {
            let mut value = Sample {
                out: BytesMut::new(),
                version,
                flexible: true,
                random: self.random,
            };
            value.field(field);
            let value = value.out;
            self.varint(field.tag.unwrap_or_default().into());
            self.varint(value.len() as u32);
            self.out.extend_from_slice(&value);
        }
    }

    fn field(&mut self, field: &Field) {
        let is_tagged = field.tag.is_some();
        // A tagged field with its default is not written.
        let may_be_null = field.nullable && !(is_tagged && field.default == DefaultValue::Null);
        let is_null = may_be_null && self.random.below(3) == 0;
        match field.kind {
            Kind::Struct(_) if is_null => self.out.put_i8(if is_tagged { 0 } else { -1 }),
            Kind::Struct(fields) => {
                if field.nullable {
                    self.out.put_i8(1);
                }
                self.fields(fields);
            }
            kind if is_null => self.length(kind, None),
            kind => self.value(kind, usize::from(is_tagged)),
        }
    }

    fn length(&mut self, kind: Kind, length: Option<usize>) {
        match (self.flexible, kind) {
            (true, _) => self.varint(length.map_or(0, |length| length as u32 + 1)),
            (false, Kind::Text) => self.out.put_i16(length.map_or(-1, |length| length as i16)),
            (false, _) => self.out.put_i32(length.map_or(-1, |length| length as i32)),
        }
    }

    /// Writes any value but the usual defaults 0 and -1, with at least `least` items if it is an array.
    fn value(&mut self, kind: Kind, least: usize) {
        let number = self.random.below(u64::MAX >> 11) & !2 | 1;
        match kind {
            Kind::Bool => self.out.put_u8(1),
            Kind::Int8 => self.out.put_u8(number as u8),
            Kind::Int16 | Kind::UInt16 => self.out.put_u16(number as u16),
            Kind::Int32 | Kind::UInt32 => self.out.put_u32(number as u32),
            Kind::Int64 => self.out.put_u64(number),
            Kind::Float64 => self.out.put_f64(number as f64),
            Kind::Uuid => self.out.put_u128(number.into()),
            Kind::Text | Kind::Bytes => {
                let text = "Zeichen für Text ".repeat(1 + (number % 9) as usize);
                self.length(kind, Some(text.len()));
                self.out.put_slice(text.as_bytes());
            }
            Kind::Struct(fields) => self.fields(fields),
            Kind::Array(item) => {
                let count = least + (number % 7 / 2) as usize;
                self.length(kind, Some(count));
                for _ in 0..count {
                    self.value(*item, 0);
                }
            }
        }
    }
}
