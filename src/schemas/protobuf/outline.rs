//! The fields of messages, for programs that map them to types of their own.

use super::Schema;
use super::pool::Kind;
use super::tree::Label;
use crate::InvalidData;

/// A message of a schema, or of one that it imports.
#[derive(Debug, Clone, Copy)]
pub struct Message<'a> {
    schema: &'a Schema,
    place: usize,
}

#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Field<'a> {
    pub name: &'a str,
    pub content: Content<'a>,
    /// True for a map, too.
    pub is_repeated: bool,
    /// The name of the `oneof` that it is in.
    pub oneof: Option<&'a str>,
}

#[derive(Debug, Clone)]
pub enum Content<'a> {
    /// By its keyword, such as `sint32`.
    Scalar(String),
    Enum,
    Message(Message<'a>),
}

impl<'a> Message<'a> {
    /// The message that a record names by its indexes.
    ///
    /// # Errors
    /// There is none.
    pub fn at(schema: &'a Schema, indexes: &[usize]) -> Result<Self, InvalidData> {
        schema.message(indexes).map(|place| Self { schema, place })
    }

    /// With the package and the messages around it.
    pub fn name(self) -> &'a str {
        &self.schema.pool.messages[self.place].name
    }

    /// Whether it is the entry of a map.
    pub fn is_entry(self) -> bool {
        self.schema.pool.messages[self.place].is_entry
    }

    /// In the order of their numbers.
    pub fn fields(self) -> impl Iterator<Item = Field<'a>> {
        let message = &self.schema.pool.messages[self.place];
        message.fields.iter().map(move |field| Field {
            name: &field.name,
            content: match field.kind {
                Kind::Scalar(scalar) => Content::Scalar(format!("{scalar:?}").to_lowercase()),
                Kind::Enum(_) => Content::Enum,
                Kind::Message(place) => Content::Message(Self { place, ..self }),
            },
            is_repeated: field.label == Some(Label::Repeated),
            oneof: field.oneof.and_then(|at| message.oneofs.get(at)).map(String::as_str),
        })
    }
}
