//! From JSON to Avro's bytes without a tree in between. Only a value that takes a closer look becomes one: a map, bytes, a
//! logical type, a string with escapes, or a union whose branch has to be guessed.

use super::writer::Writer;
use crate::avro::Schema;
use crate::avro::model::{Field, Shape, TypeId};
use crate::record::Dialect;
use crate::value::{Cursor, Pieces, insert_varint, push_string};
use crate::varint;

pub fn keys_of(shape: &Shape) -> Vec<String> {
    let Shape::Record(record) = shape else {
        return Vec::new();
    };
    let key = |field: &Field| {
        let mut key = String::new();
        push_string(&mut key, &field.name);
        key + ":"
    };
    record.fields.iter().map(key).collect()
}

pub fn write_directly(schema: &Schema, json: &str, dialect: Dialect, out: &mut Vec<u8>) -> Option<()> {
    let mut writer = Writer::new(schema, dialect.into(), json.len(), std::mem::take(out));
    let mut cursor = Cursor::new(json, dialect != Dialect::Confluent);
    let written = writer.direct(schema.root, &mut cursor);
    *out = writer.record;
    written.filter(|()| cursor.peek().is_none() && writer.values_left > 0)
}

impl Writer<'_> {
    #[inline]
    fn direct(&mut self, id: TypeId, json: &mut Cursor<'_>) -> Option<()> {
        let before = *json;
        if self.logical(id).is_none() && self.plain(id, json).is_some() {
            return Some(());
        }
        *json = before;
        self.nested(id, json)
    }

    #[inline]
    fn plain(&mut self, id: TypeId, json: &mut Cursor<'_>) -> Option<()> {
        match &self.schema.types[id].shape {
            Shape::Null => json.expect("null")?,
            Shape::Boolean => self.record.push(json.boolean()?.into()),
            Shape::Int => self.long(i32::try_from(json.integer()?).ok()?.into()),
            Shape::Long => self.long(json.integer()?),
            Shape::Float => self.record.extend(
                json.decimal()?
                    .parse::<f32>()
                    .ok()
                    .filter(|number| number.is_finite())?
                    .to_le_bytes(),
            ),
            Shape::Double => self.record.extend(json.decimal()?.parse::<f64>().ok()?.to_le_bytes()),
            Shape::String => self.length_prefixed(json.string()?.as_bytes()),
            Shape::Enum(all) => {
                let symbol = json.string()?;
                self.long(all.symbols.iter().position(|known| known == symbol)? as i64);
            }
            _ => return None,
        }
        Some(())
    }

    fn nested(&mut self, id: TypeId, json: &mut Cursor<'_>) -> Option<()> {
        (self.depth < Cursor::MAX_DEPTH).then_some(())?;
        self.depth += 1;
        let schema = self.schema;
        match &schema.types[id].shape {
            Shape::Record(record) => self.direct_fields(&record.fields, &schema.keys[id], json)?,
            Shape::Array(inner) => {
                let start = self.record.len();
                let count = json.items(["[", "]"], |json| self.direct(*inner, json))?;
                if count > 0 {
                    insert_varint(&mut self.record, start, varint::zigzag(count as i64));
                }
                self.record.push(0);
            }
            Shape::Union(branches) if self.is_standard() => self.direct_branch(branches, json)?,
            _ => self.value(id, &json.tree()?).ok()?,
        }
        self.depth -= 1;
        Some(())
    }

    fn direct_branch(&mut self, branches: &[TypeId], json: &mut Cursor<'_>) -> Option<()> {
        let is_wrapped = json.takes("{");
        let name = if is_wrapped {
            json.key()?
        } else {
            json.peek().filter(|byte| *byte == b'n').and(Some("null"))?
        };
        let index = branches.iter().position(|id| self.schema.branches[*id] == name)?;
        self.long(index as i64);
        self.direct(branches[index], json)?;
        (!is_wrapped || json.takes("}")).then_some(())
    }

    fn direct_fields(&mut self, fields: &[Field], keys: &[String], json: &mut Cursor<'_>) -> Option<()> {
        let (mut in_order, mut others) = (0, Pieces::default());
        let given = json.items(["{", "}"], |json| {
            if others.is_empty() && json.takes(keys.get(in_order)?) {
                in_order += 1;
                return self.direct(fields[in_order - 1].schema, json);
            }
            let (name, start) = (json.key()?, self.record.len());
            let index = (in_order..fields.len()).find(|index| fields[*index].name == name)?;
            self.direct(fields[index].schema, json)?;
            others.add(index, start..self.record.len());
            Some(())
        })?;
        for (index, field) in fields.iter().enumerate().skip(in_order) {
            if given < fields.len() && !others.has(index) {
                let start = self.record.len();
                field.default.as_ref().filter(|_| !self.is_standard())?;
                self.default(field).ok()?;
                others.add(index, start..self.record.len());
            }
        }
        others.sort(&mut self.record)
    }
}
