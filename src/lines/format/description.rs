//! Decides the format of keys and of values: from the options, and else as Confluent's classes do.

use kt_records::decode::Primitive;
use kt_records::path::Part;
use kt_schemas::SchemaType;

use super::{Error, Format, Result, SchemaFile, Setup, schema_file};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Direction {
    Read,
    Write,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Description<'a> {
    /// The bytes stay as they are, unless a record itself names its format.
    Unspecified,
    Text,
    Primitive(Primitive),
    Schema(WithSchema<'a>),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct WithSchema<'a> {
    /// `None` for whatever the registry has.
    pub schema_type: Option<SchemaType>,
    pub file: Option<&'a SchemaFile>,
    pub message: Option<&'a str>,
}

impl Setup<'_> {
    pub(super) fn describe(&self, part: Part, direction: Direction) -> Result<Description<'_>> {
        let formats = self.formats;
        let (format, file, message) = match part {
            Part::Key => (formats.key, formats.key_file.as_ref(), None),
            Part::Value => (formats.value, formats.value_file.as_ref(), formats.message.as_deref()),
        };

        let format = match (format, file, direction) {
            (None | Some(Format::Auto), Some(file), _) => {
                Some(Format::of(schema_file::kind_of(&file.path, &file.text)))
            }
            (Some(Format::Text | Format::Primitive(_)), Some(_), _) => {
                return Err(Error::Setting(format!(
                    "--{}-format contradicts the schema file; omit one of them",
                    part.name()
                )));
            }
            (Some(format), ..) => Some(format),
            (None, None, Direction::Read) => self.of_formatter(part),
            (None, None, Direction::Write) => self.of_line_reader(part)?,
        };

        Ok(match format {
            None => Description::Unspecified,
            Some(Format::Text) => Description::Text,
            Some(Format::Primitive(primitive)) => Description::Primitive(primitive),
            Some(format) => Description::Schema(WithSchema {
                schema_type: format.schema_type(),
                file,
                message: message.or(self.of_part(part, "schema.full.name").map(str::trim)),
            }),
        })
    }

    fn of_formatter(&self, part: Part) -> Option<Format> {
        if self.own.contains_key(&format!("{}.deserializer", part.name())) {
            return Some(Format::Text);
        }

        let format = self.confluent?;
        if part == Part::Value || self.flag("print.key") == Some(true) {
            return Some(format);
        }

        // The keys may well be text. Under `kt`, JSON output and filters still see them.
        (!self.is_script).then_some(Format::Auto)
    }

    /// Confluent's readers have no `value.serializer`.
    fn of_line_reader(&self, part: Part) -> Result<Option<Format>> {
        if part == Part::Value || self.confluent.is_none() {
            return Ok(self.confluent);
        }
        if self.flag("parse.key") != Some(true) {
            return Ok(None);
        }

        let class = self.own.get("key.serializer").map(str::trim);
        let Some(class) = class.filter(|class| !class.starts_with("io.confluent.")) else {
            return Ok(self.confluent);
        };
        match class.rsplit('.').next() {
            Some("StringSerializer" | "ByteArraySerializer" | "UUIDSerializer") => Ok(Some(Format::Text)),
            Some("ShortSerializer") => Ok(Some(Format::Primitive(Primitive::Short))),
            Some("IntegerSerializer") => Ok(Some(Format::Primitive(Primitive::Int))),
            Some("LongSerializer") => Ok(Some(Format::Primitive(Primitive::Long))),
            _ => Err(Error::Setting(format!(
                "key.serializer={class} is not supported: use StringSerializer, LongSerializer, IntegerSerializer or ShortSerializer"
            ))),
        }
    }
}
