//! Kafka's converters and header converters.

mod charset;
pub(crate) mod header;
pub(crate) mod json;

use bytes::Bytes;

use crate::catalog::Role::{Converter as ForData, HeaderConverter as ForHeaders};
use crate::catalog::{Build, Part, Plugin};
use crate::config::{Importance, Key, Type, Valid, Width};
use crate::{Config, ConfigDef, Converter, Data, Error, Kind, Props, Result, Schema, SchemaRef, Value, class};
use charset::Charset;

macro_rules! converter {
    ($class:literal, $definition:expr, $build:expr) => {
        Plugin {
            class: concat!("org.apache.kafka.connect.", $class),
            roles: &[ForData, ForHeaders],
            definition: $definition,
            build: Build::Converter($build),
        }
    };
}

/// By class name.
pub(crate) const ALL: &[Plugin] = &[
    converter!("converters.BooleanConverter", basic, |_, _| Binary::boxed(
        Kind::Boolean
    )),
    converter!("converters.ByteArrayConverter", basic, |_, _| Binary::boxed(
        Kind::Bytes
    )),
    converter!("converters.DoubleConverter", basic, |_, _| Binary::boxed(Kind::Float64)),
    converter!("converters.FloatConverter", basic, |_, _| Binary::boxed(Kind::Float32)),
    converter!("converters.IntegerConverter", basic, |_, _| Binary::boxed(Kind::Int32)),
    converter!("converters.LongConverter", basic, |_, _| Binary::boxed(Kind::Int64)),
    converter!("converters.ShortConverter", basic, |_, _| Binary::boxed(Kind::Int16)),
    converter!("json.JsonConverter", json::definition, json::build),
    Plugin {
        roles: &[ForHeaders],
        ..converter!("storage.SimpleHeaderConverter", ConfigDef::default, |_, _| Ok(
            Box::new(header::Simple)
        ))
    },
    converter!("storage.StringConverter", Text::definition, Text::build),
];

fn basic() -> ConfigDef {
    let about = "What is converted. The worker sets this.";
    let kinds = Valid::OneOf(&["key", "value", "header"]);
    ConfigDef::new([Key::new("converter.type", Type::String, Importance::Low, about)
        .required()
        .valid(kinds)])
}

/// The settings of a converter whose keys start with those of [`basic`].
fn configure(mut definition: ConfigDef, props: &Props) -> Result<Config> {
    definition.keys.remove(0);
    Ok(definition.parse(props)?)
}

/// Writes `toString()` of anything, and reads strings.
#[derive(Debug)]
struct Text {
    charset: Charset,
    schema: SchemaRef,
}

impl Text {
    fn definition() -> ConfigDef {
        let mut encoding = Key::new(
            "converter.encoding",
            Type::String,
            Importance::High,
            "The character set.",
        );
        (encoding.width, encoding.display_name) = (Width::Medium, "Encoding".into());
        ConfigDef::new(basic().keys.into_iter().chain([encoding.default("UTF-8")]))
    }

    fn build(props: &Props, _: Part) -> Result<Box<dyn Converter>> {
        let config = configure(Self::definition(), props)?;
        let charset = Charset::named(config.text("converter.encoding").unwrap_or_default())?;
        Ok(Box::new(Self {
            charset,
            schema: Schema::optional(Kind::String),
        }))
    }
}

impl Converter for Text {
    fn encode(&mut self, _: &str, data: &Data) -> Result<Option<Bytes>> {
        Ok(match &data.value {
            Value::Null => None,
            Value::String(text) => Some(self.charset.encode(text).into()),
            other => Some(self.charset.encode(&other.to_string()).into()),
        })
    }

    fn decode(&mut self, _: &str, bytes: Option<&Bytes>) -> Result<Data> {
        Ok(Data::new(
            self.schema.clone(),
            bytes.map(|bytes| self.charset.decode(bytes)),
        ))
    }
}

/// Bytes as they are, or a boolean or number in big-endian. Takes no other type than its own.
#[derive(Debug)]
struct Binary(SchemaRef);

impl Binary {
    fn boxed(kind: Kind) -> Result<Box<dyn Converter>> {
        Ok(Box::new(Self(Schema::optional(kind))))
    }

    /// What the converter's class is named after.
    fn name(&self) -> &'static str {
        match self.0.kind {
            Kind::Boolean => "Boolean",
            Kind::Int16 => "Short",
            Kind::Int32 => "Integer",
            Kind::Int64 => "Long",
            Kind::Float32 => "Float",
            Kind::Float64 => "Double",
            _ => "ByteArray",
        }
    }

    fn sized<const N: usize>(&self, bytes: &[u8]) -> Result<[u8; N]> {
        let why = || format!("Size of data received by {}Deserializer is not {N}", self.name());
        bytes.try_into().map_err(|_| self.unreadable(why()))
    }

    fn unreadable(&self, why: String) -> Error {
        Error::data(format!("Failed to deserialize {}: ", self.name().to_lowercase()))
            .caused_by(Error::new(class::SERIALIZATION, why))
    }
}

impl Converter for Binary {
    fn encode(&mut self, _: &str, data: &Data) -> Result<Option<Bytes>> {
        let (kind, name, found) = (self.0.kind, self.name(), data.value.class());
        if let Some(schema) = data
            .schema
            .as_ref()
            .filter(|schema| schema.kind != kind && !kind.is_number())
        {
            return Err(Error::data(format!(
                "Invalid schema type for {name}Converter: {}",
                schema.kind
            )));
        }
        let bytes = |bytes: &[u8]| Ok(Some(Bytes::copy_from_slice(bytes)));
        match (&data.value, kind) {
            (Value::Null, _) => Ok(None),
            (Value::Bytes(bytes), Kind::Bytes) => Ok(Some(bytes.clone())),
            (Value::Boolean(flag), Kind::Boolean) => bytes(&[u8::from(*flag)]),
            (Value::Int16(n), Kind::Int16) => bytes(&n.to_be_bytes()),
            (Value::Int32(n), Kind::Int32) => bytes(&n.to_be_bytes()),
            (Value::Int64(n), Kind::Int64) => bytes(&n.to_be_bytes()),
            (Value::Float32(n), Kind::Float32) => bytes(&n.to_be_bytes()),
            // Unlike that of floats, Kafka's serializer of doubles knows only one NaN.
            (Value::Float64(n), Kind::Float64) if n.is_nan() => bytes(&0x7ff8_0000_0000_0000_u64.to_be_bytes()),
            (Value::Float64(n), Kind::Float64) => bytes(&n.to_be_bytes()),
            _ if kind.is_number() => Err(Error::data(format!(
                "Failed to serialize to {} (was class {found}): ",
                name.to_lowercase()
            ))
            .caused_by(Error::class_cast(found, &format!("java.lang.{name}")))),
            _ => Err(Error::data(format!(
                "{name}Converter is not compatible with objects of type class {found}"
            ))),
        }
    }

    fn decode(&mut self, _: &str, bytes: Option<&Bytes>) -> Result<Data> {
        let Some(bytes) = bytes else {
            return Ok(Data::new(self.0.clone(), Value::Null));
        };
        let value = match self.0.kind {
            Kind::Boolean => match i8::from_be_bytes(self.sized(bytes)?) {
                byte @ (0 | 1) => Value::Boolean(byte == 1),
                byte => return Err(self.unreadable(format!("Unexpected byte received by BooleanDeserializer: {byte}"))),
            },
            Kind::Int16 => Value::Int16(i16::from_be_bytes(self.sized(bytes)?)),
            Kind::Int32 => Value::Int32(i32::from_be_bytes(self.sized(bytes)?)),
            Kind::Int64 => Value::Int64(i64::from_be_bytes(self.sized(bytes)?)),
            Kind::Float32 => Value::Float32(f32::from_be_bytes(self.sized(bytes)?)),
            Kind::Float64 => Value::Float64(f64::from_be_bytes(self.sized(bytes)?)),
            _ => Value::Bytes(bytes.clone()),
        };
        Ok(Data::new(self.0.clone(), value))
    }
}
