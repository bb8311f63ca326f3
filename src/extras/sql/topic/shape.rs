//! The types of JSON values that have no schema.

use indexmap::IndexMap;
use jiter::{Jiter, JiterResult, Peek};
use kt_schemas::kind::{Kind, MAX_DEPTH};

use crate::decode::delimited::is_number;
use crate::decode::number::Room;

/// An inner object with more fields is a map. The value itself may have [`MAX_COLUMNS`].
const MAX_FIELDS: usize = 200;
pub const MAX_COLUMNS: usize = 2000;

/// Like a [`Kind`], but quick to merge for any number of fields.
#[derive(Debug)]
pub enum Shape {
    Plain(Kind),
    Numbers(Room),
    /// Strings that all spell numbers. Beside numbers, they count as such.
    Digits(Room),
    List(Box<Shape>),
    Map(Box<Shape>),
    Object(IndexMap<String, Shape>),
}

impl Shape {
    pub fn read(json: &mut Jiter<'_>, next: Peek, depth: usize) -> JiterResult<Self> {
        let start = json.current_index();
        if next == Peek::Object && depth < MAX_DEPTH {
            let (mut fields, mut key) = (IndexMap::new(), json.known_object()?.map(str::to_owned));
            while let Some(name) = key {
                let next = json.peek()?;
                fields.insert(name, Self::read(json, next, depth + 1)?);
                key = json.next_key()?.map(str::to_owned);
            }
            let mut shape = Self::Object(IndexMap::new());
            shape.merge(Self::Object(fields), depth);
            return Ok(shape);
        }
        if next == Peek::Array && depth < MAX_DEPTH {
            let (mut items, mut item) = (Self::Plain(Kind::Null), json.known_array()?);
            while let Some(next) = item {
                items.merge(Self::read(json, next, depth + 1)?, depth + 1);
                item = json.array_step()?;
            }
            return Ok(Self::List(Box::new(items)));
        }
        json.known_skip(next)?;
        let text = String::from_utf8_lossy(json.slice_to_current(start));
        let inner = text.trim_matches('"');
        Ok(match next {
            Peek::Null => Self::Plain(Kind::Null),
            Peek::True | Peek::False => Self::Plain(Kind::Bool),
            Peek::String
                if is_number(inner.as_bytes())
                    && let Some(room) = Room::of(inner) =>
            {
                Self::Digits(room)
            }
            Peek::String => Self::Plain(Kind::Text),
            _ => Room::of(&text).map_or(Self::Plain(Kind::Any), Self::Numbers),
        })
    }

    pub fn merge(&mut self, other: Self, depth: usize) {
        match (&mut *self, other) {
            (_, Self::Plain(Kind::Null)) => {}
            (Self::Plain(Kind::Null), other) => *self = other,
            (Self::Digits(own), Self::Digits(other)) => *own = own.merge(other),
            (Self::Numbers(own) | Self::Digits(own), Self::Numbers(other) | Self::Digits(other)) => {
                *self = Self::Numbers(own.merge(other))
            }
            (Self::Digits(_), Self::Plain(Kind::Text)) | (Self::Plain(Kind::Text), Self::Digits(_)) => {
                *self = Self::Plain(Kind::Text)
            }
            (Self::Plain(own), Self::Plain(other)) => *own = std::mem::replace(own, Kind::Null).merge(other),
            (Self::List(own), Self::List(other)) | (Self::Map(own), Self::Map(other)) => own.merge(*other, depth + 1),
            (Self::Map(own), Self::Object(fields)) => {
                fields.into_values().for_each(|field| own.merge(field, depth + 1))
            }
            (Self::Object(_), map @ Self::Map(_)) => {
                let object = std::mem::replace(self, map);
                self.merge(object, depth);
            }
            (Self::Object(own), Self::Object(fields)) => {
                for (name, field) in fields {
                    own.entry(name)
                        .or_insert(Self::Plain(Kind::Null))
                        .merge(field, depth + 1);
                }
                if own.len() > if depth == 0 { MAX_COLUMNS } else { MAX_FIELDS } {
                    self.merge(Self::Map(Box::new(Self::Plain(Kind::Null))), depth);
                }
            }
            _ => *self = Self::Plain(Kind::Any),
        }
    }

    pub fn kind(self, depth: usize) -> Kind {
        match self {
            Self::Plain(kind) => kind,
            Self::Numbers(room) => room.kind(),
            Self::Digits(_) => Kind::Text,
            Self::List(item) => Kind::List(Box::new(item.kind(depth + 1))),
            Self::Map(value) => Kind::Map(Box::new(value.kind(depth + 1))),
            Self::Object(fields) if fields.is_empty() && depth > 0 => Kind::Map(Box::new(Kind::Any)),
            Self::Object(fields) => Kind::Struct(
                fields
                    .into_iter()
                    .map(|(name, field)| (name, field.kind(depth + 1)))
                    .collect(),
            ),
        }
    }
}
