//! Schemas, and which values fit them.

use std::fmt;
use std::sync::{Arc, LazyLock};

use indexmap::IndexMap;

use super::{Decimal, Value};
use crate::date::DAY;
use crate::{Error, Result, class};

/// Records of one shape share their schema, so that comparing schemas is mostly comparing addresses.
pub type SchemaRef = Arc<Schema>;

/// The type of a schema. It prints as Java's `Schema.Type` does: `INT8`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Int8,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Boolean,
    String,
    Bytes,
    Array,
    Map,
    Struct,
}

impl Kind {
    pub(crate) const ALL: [Self; 12] = {
        use Kind::*;
        [
            Int8, Int16, Int32, Int64, Float32, Float64, Boolean, String, Bytes, Array, Map, Struct,
        ]
    };

    pub(crate) fn is_number(self) -> bool {
        self as u8 <= Self::Float64 as u8
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format!("{self:?}").to_uppercase())
    }
}

/// A meaning that a schema has by its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Logical {
    Decimal,
    Date,
    Time,
    Timestamp,
}

impl Logical {
    /// A required schema. That of a decimal still lacks the parameter `scale`.
    pub fn schema(self) -> Schema {
        let kind = match self {
            Self::Decimal => Kind::Bytes,
            Self::Date | Self::Time => Kind::Int32,
            Self::Timestamp => Kind::Int64,
        };
        Schema {
            name: Some(format!("org.apache.kafka.connect.data.{self:?}")),
            version: Some(1),
            ..Schema::new(kind)
        }
    }

    /// The days or milliseconds that stand for a [`Value::Date`].
    pub(crate) fn number_of(self, millis: i64) -> Result<i64> {
        match self {
            Self::Date if millis % DAY != 0 => Err(Error::data(
                "Kafka Connect Date type should not have any time fields set to non-zero values.",
            )),
            Self::Date => Ok(i64::from((millis / DAY) as i32)),
            Self::Time if !(0..=DAY).contains(&millis) => Err(Error::data(
                "Kafka Connect Time type should not have any date fields set to non-zero values.",
            )),
            _ => Ok(millis),
        }
    }

    /// The reverse of [`Self::number_of`].
    pub(crate) fn date_of(self, number: i64) -> Result<Value> {
        match self {
            Self::Date => Ok(Value::Date(number.wrapping_mul(DAY))),
            Self::Time if !(0..=DAY).contains(&number) => Err(Error::data(
                "Time values must use number of milliseconds greater than 0 and less than 86400000",
            )),
            _ => Ok(Value::Date(number)),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Field {
    pub name: String,
    pub schema: SchemaRef,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schema {
    pub kind: Kind,
    pub optional: bool,
    /// Null if there is none.
    pub default: Value,
    pub name: Option<String>,
    pub version: Option<i32>,
    pub doc: Option<String>,
    pub parameters: IndexMap<String, String>,
    /// Of a map. Only a map that was parsed from a header can lack it.
    pub keys: Option<SchemaRef>,
    /// Of a map or an array. Only one that was parsed from a header can lack it.
    pub values: Option<SchemaRef>,
    fields: Vec<Field>,
    positions: IndexMap<String, usize>,
}

impl Schema {
    /// A required schema without a name.
    pub fn new(kind: Kind) -> Self {
        Self {
            kind,
            optional: false,
            default: Value::Null,
            name: None,
            version: None,
            doc: None,
            parameters: IndexMap::new(),
            keys: None,
            values: None,
            fields: Vec::new(),
            positions: IndexMap::new(),
        }
    }

    /// The shared required schema of a type, such as Kafka's `Schema.STRING_SCHEMA`.
    pub fn of(kind: Kind) -> SchemaRef {
        static ALL: LazyLock<[SchemaRef; 12]> = LazyLock::new(|| Kind::ALL.map(|kind| Schema::new(kind).into()));
        ALL[kind as usize].clone()
    }

    /// The shared optional schema of a type, such as Kafka's `Schema.OPTIONAL_STRING_SCHEMA`.
    pub fn optional(kind: Kind) -> SchemaRef {
        static ALL: LazyLock<[SchemaRef; 12]> =
            LazyLock::new(|| Kind::ALL.map(|kind| Schema::new(kind).optional_if(true).into()));
        ALL[kind as usize].clone()
    }

    pub fn decimal(scale: i32) -> Self {
        Self {
            parameters: [("scale".to_owned(), scale.to_string())].into(),
            ..Logical::Decimal.schema()
        }
    }

    /// An array, or with `keys` a map.
    pub fn collection(kind: Kind, keys: Option<SchemaRef>, values: Option<SchemaRef>) -> Self {
        Self {
            keys,
            values,
            ..Self::new(kind)
        }
    }

    #[must_use]
    pub fn optional_if(self, optional: bool) -> Self {
        Self { optional, ..self }
    }

    /// A required schema of a type, with the name, version, documentation and parameters of this one.
    pub(crate) fn basics(&self, kind: Kind) -> Self {
        Self {
            name: self.name.clone(),
            version: self.version,
            doc: self.doc.clone(),
            parameters: self.parameters.clone(),
            ..Self::new(kind)
        }
    }

    /// Adds a field to a struct.
    ///
    /// # Errors
    /// The name is empty or taken.
    pub fn add_field(&mut self, name: &str, schema: SchemaRef) -> Result<()> {
        let refuse = |why| Err(Error::new(class::SCHEMA_BUILDER, why));
        if name.is_empty() {
            return refuse("fieldName cannot be null.".to_owned());
        }
        if self.positions.contains_key(name) {
            return refuse(format!("Cannot create field because of field name duplication {name}"));
        }
        self.positions.insert(name.to_owned(), self.fields.len());
        self.fields.push(Field {
            name: name.to_owned(),
            schema,
        });
        Ok(())
    }

    /// Sets the default, which must fit. As in Kafka, no struct does.
    pub(crate) fn set_default(&mut self, value: Value) -> Result<()> {
        let fits = match &value {
            Value::Struct(_) if self.kind == Kind::Struct => Err(Error::data("Struct schemas do not match.")),
            _ => self.check(&value, &"value"),
        };
        fits.map_err(|cause| Error::new(class::SCHEMA_BUILDER, "Invalid default value").caused_by(cause))?;
        self.default = value;
        Ok(())
    }

    /// Empty unless this is a struct.
    pub fn fields(&self) -> &[Field] {
        &self.fields
    }

    /// Where a field is among [`Self::fields`].
    pub fn position(&self, name: &str) -> Option<usize> {
        self.positions.get(name).copied()
    }

    pub(crate) fn struct_fields(&self) -> Result<&[Field]> {
        match self.kind {
            Kind::Struct => Ok(&self.fields),
            _ => Err(Error::data("Cannot list fields on non-struct type")),
        }
    }

    pub fn logical(&self) -> Option<Logical> {
        Some(
            match self.name.as_deref()?.strip_prefix("org.apache.kafka.connect.data.")? {
                "Decimal" => Logical::Decimal,
                "Date" => Logical::Date,
                "Time" => Logical::Time,
                "Timestamp" => Logical::Timestamp,
                _ => return None,
            },
        )
    }

    /// The scale of a decimal.
    pub(crate) fn scale(&self) -> Result<i32> {
        if self.parameters.is_empty() {
            let call = "org.apache.kafka.connect.data.Schema.parameters()";
            return Err(Error::null_result("java.util.Map.get(Object)", call));
        }
        let text = self.parameters.get("scale");
        let text = text.ok_or_else(|| Error::data("Invalid Decimal schema: scale parameter not found."))?;
        kt_java::lang::parse_int(text).map_err(|why| {
            Error::data("Invalid scale parameter found in Decimal schema: ")
                .caused_by(Error::new(class::NUMBER_FORMAT, why))
        })
    }

    /// The bytes of a decimal, which must have this schema's scale.
    pub(crate) fn decimal_bytes(&self, decimal: &Decimal) -> Result<Vec<u8>> {
        match self.scale()? {
            scale if scale == decimal.scale() => Ok(decimal.to_bytes()),
            scale => Err(Error::data(format!(
                "Decimal value has mismatching scale for given Decimal schema. Schema has scale {scale}, value has \
                 scale {}.",
                decimal.scale()
            ))),
        }
    }

    /// Whether a value fits (Kafka: `ConnectSchema.validateValue`). `place` names it in errors.
    pub(crate) fn check(&self, value: &Value, place: &dyn fmt::Display) -> Result<()> {
        let kind = self.kind;
        let fits = match (value, self.logical()) {
            (Value::Null, _) if self.optional => return Ok(()),
            (Value::Null, _) => {
                return Err(Error::data(format!(
                    "Invalid value: null used for required {place}, schema type: {kind}"
                )));
            }
            (_, Some(Logical::Decimal)) => matches!(value, Value::Decimal(_)),
            (_, Some(_)) => matches!(value, Value::Date(_)),
            (_, None) => value.kind() == Some(kind),
        };
        if !fits {
            let name = self
                .name
                .as_ref()
                .map(|name| format!(" \"{name}\""))
                .unwrap_or_default();
            let class = value.class();
            return Err(Error::data(format!(
                "Invalid Java object for schema{name} with type {kind}: class {class} for {place}"
            )));
        }
        let inner = |schema: &Option<SchemaRef>, part: &str, value: &Value| match schema {
            Some(schema) => schema.check(value, &format_args!("{part} {place}")),
            None => Err(Error::data(format!("No schema defined for {part} {place}"))),
        };
        match value {
            Value::Struct(inner) if !inner.has_schema(self) => Err(Error::data("Struct schemas do not match.")),
            Value::Struct(inner) => inner.check(),
            Value::Array(items) => items
                .iter()
                .try_for_each(|item| inner(&self.values, "element of array", item)),
            Value::Map(map) => map.unordered().try_for_each(|(key, value)| {
                inner(&self.keys, "key of map", key)?;
                inner(&self.values, "value of map", value)
            }),
            _ => Ok(()),
        }
    }
}

impl Field {
    pub(super) fn check(&self, value: &Value) -> Result<()> {
        self.schema.check(value, &format_args!("field: \"{}\"", self.name))
    }
}

impl fmt::Display for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.name {
            Some(name) => write!(f, "Schema{{{name}:{}}}", self.kind),
            None => write!(f, "Schema{{{}}}", self.kind),
        }
    }
}
