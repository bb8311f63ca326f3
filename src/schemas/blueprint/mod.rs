//! Which values a schema allows, for those who make up records. The values are JSON in [`Dialect::Exact`].
//!
//! [`Dialect::Exact`]: crate::record::Dialect::Exact

mod numbers;

pub use numbers::{Fixed, Numbers, ONE, Spelling, digits_of, fixed, push_decimal};

use crate::{InvalidSchema, Schema};

/// An index into [`Blueprint::forms`]. Forms may contain themselves.
pub type FormId = usize;

#[derive(Clone, Debug, Default)]
pub struct Blueprint {
    pub forms: Vec<Form>,
    pub root: FormId,
    /// Whether the schema has rules that the forms do not tell, so that each record has to be validated.
    pub is_partial: bool,
}

#[derive(Clone, Debug)]
pub enum Form {
    /// With the reason.
    Impossible(String),
    Null,
    /// One of these texts of JSON.
    Listed(Vec<String>),
    Number(Numbers),
    Text(Text),
    Time(Time),
    List(List),
    Map {
        keys: FormId,
        values: FormId,
        size: Size,
    },
    Object(Vec<Field>),
    Choice(Vec<Branch>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    pub min: usize,
    pub max: usize,
}

impl Default for Size {
    fn default() -> Self {
        Self {
            min: 0,
            max: usize::MAX,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Text {
    /// In characters.
    pub length: Size,
    /// As JSON Schema names it, or `base64`, or `bytes` for a character for each byte.
    pub format: Option<String>,
    /// Each matches a part of it.
    pub patterns: Vec<String>,
    pub example: Option<String>,
}

/// How a time is written. A number of digits is that of a second's fraction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Time {
    SinceEpoch(u32),
    SinceMidnight(u32),
    Days,
    IsoTimestamp,
    IsoDate,
    IsoTime,
}

#[derive(Clone, Debug)]
pub struct List {
    pub first: Vec<FormId>,
    /// Of the items after those.
    pub rest: FormId,
    pub size: Size,
    pub is_unique: bool,
}

#[derive(Clone, Debug)]
pub struct Field {
    pub name: String,
    pub form: FormId,
    pub presence: Presence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    Required,
    Optional,
    /// At most one of the fields with this number is there.
    OneOf(usize),
}

#[derive(Clone, Debug)]
pub struct Branch {
    /// Avro writes `{"name": value}`.
    pub name: Option<String>,
    pub form: FormId,
}

impl Blueprint {
    /// `message` is where a Protobuf schema declares that of the records.
    ///
    /// # Errors
    /// There is no such message, or a JSON Schema has too many combinations.
    pub fn of(schema: &Schema, message: &[usize]) -> Result<Self, InvalidSchema> {
        match schema {
            Schema::Avro(schema) => Ok(schema.blueprint()),
            Schema::Json(schema) => schema.blueprint(),
            Schema::Protobuf(schema) => schema.blueprint(message),
        }
    }

    pub fn add(&mut self, form: Form) -> FormId {
        self.forms.push(form);
        self.forms.len() - 1
    }
}

impl Form {
    pub fn boolean() -> Self {
        Self::Listed(vec!["true".to_owned(), "false".to_owned()])
    }

    pub fn text() -> Self {
        Self::Text(Text::default())
    }

    pub fn formatted(format: &str) -> Self {
        Self::Text(Text {
            format: Some(format.to_owned()),
            ..Text::default()
        })
    }

    pub fn list(rest: FormId) -> Self {
        Self::List(List {
            first: Vec::new(),
            rest,
            size: Size::default(),
            is_unique: false,
        })
    }

    pub(crate) fn symbols<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        Self::Listed(names.into_iter().map(quoted).collect())
    }
}

/// A string as JSON.
pub fn quoted(text: &str) -> String {
    let mut json = String::with_capacity(text.len() + 2);
    crate::value::push_string(&mut json, text);
    json
}
