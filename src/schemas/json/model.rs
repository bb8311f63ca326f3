//! What a JSON Schema requires. Schemas refer to each other by their index in a list, because they may contain
//! themselves.

use std::collections::BTreeSet;

use crate::value::Value;

/// The index of a schema in [`Subschemas`].
pub type SubschemaId = usize;

pub type Subschemas = Vec<Subschema>;

#[derive(Debug, Clone)]
pub struct Subschema {
    pub rules: Rules,
    pub has_default: bool,
}

#[derive(Debug, Clone)]
pub enum Rules {
    Anything,
    Nothing,
    Boolean,
    Null,
    String(Limits, Option<String>),
    Number(Limits, NumberRules),
    Object(Limits, Box<ObjectRules>),
    Array(Limits, Box<ArrayRules>),
    Enum(Vec<Value>),
    Const(Value),
    Not(SubschemaId),
    /// `if`, `then` and `else`, which do not count when schemas are compared.
    Conditional,
    Combined(Combination, Vec<SubschemaId>),
    Reference(SubschemaId),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Combination {
    All,
    Any,
    One,
}

impl Combination {
    pub fn keyword(self) -> &'static str {
        match self {
            Self::All => "allOf",
            Self::Any => "anyOf",
            Self::One => "oneOf",
        }
    }
}

/// The keywords that limit a value from one side, such as `maxLength`, with their numbers.
pub type Limits = Vec<(&'static str, f64)>;

#[derive(Debug, Clone, Default)]
pub struct NumberRules {
    pub integer: bool,
    pub multiple_of: Option<f64>,
}

#[derive(Debug, Clone, Default)]
pub struct ObjectRules {
    pub properties: Vec<(String, SubschemaId)>,
    pub required: BTreeSet<String>,
    pub patterns: Vec<(String, SubschemaId)>,
    pub additional: Additional,
    pub names: Option<SubschemaId>,
    pub dependent_names: Vec<(String, BTreeSet<String>)>,
    pub dependent_schemas: Vec<(String, SubschemaId)>,
}

#[derive(Debug, Clone, Default)]
pub struct ArrayRules {
    /// The schema of all items.
    pub all: Option<SubschemaId>,
    /// The schemas of the first items.
    pub first: Vec<SubschemaId>,
    pub additional: Additional,
    pub unique: bool,
}

/// What is allowed beyond the properties or items that a schema names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Additional {
    #[default]
    Anything,
    Nothing,
    Schema(SubschemaId),
}
