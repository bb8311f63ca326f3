//! What a `.proto` file says, in its own order.

#[derive(Debug, Clone, Default)]
pub struct File {
    pub syntax: Option<String>,
    /// The year. A file has this or a syntax.
    pub edition: Option<u16>,
    pub package: Option<String>,
    pub imports: Vec<String>,
    pub public_imports: Vec<String>,
    pub weak_imports: Vec<String>,
    /// Files that only options may use.
    pub option_imports: Vec<String>,
    pub options: Vec<Setting>,
    pub messages: Vec<Message>,
    pub enums: Vec<Enum>,
    pub extends: Vec<Extend>,
    pub services: Vec<Service>,
}

impl File {
    pub fn is_proto3(&self) -> bool {
        self.syntax.as_deref() == Some("proto3")
    }

    pub fn package(&self) -> &str {
        self.package.as_deref().unwrap_or_default()
    }

    pub fn all_imports(&self) -> impl Iterator<Item = &String> {
        self.imports
            .iter()
            .chain(&self.public_imports)
            .chain(&self.weak_imports)
            .chain(&self.option_imports)
    }
}

#[derive(Debug, Clone, Default)]
pub struct Message {
    pub name: String,
    pub visibility: Option<Visibility>,
    pub reserved: Vec<Vec<Range>>,
    pub options: Vec<Setting>,
    pub fields: Vec<Field>,
    pub oneofs: Vec<Oneof>,
    pub groups: Vec<Group>,
    pub extends: Vec<Extend>,
    pub extensions: Vec<Extensions>,
    pub messages: Vec<Message>,
    pub enums: Vec<Enum>,
    /// The names of the nested messages, groups and map entries as `protoc` lists them. Empty if that is not known,
    /// because the text was laid out anew.
    pub order: Vec<String>,
}

impl Message {
    /// Whether this spells out the entries of a map, as descriptors do.
    pub fn is_map_entry(&self) -> bool {
        let numbers = self.fields.iter().map(|field| field.number);
        is_set(&self.options, "map_entry") && numbers.eq([1, 2]) && self.oneofs.is_empty()
    }

    /// The fields, also those in oneofs.
    pub fn all_fields(&self) -> impl Iterator<Item = &Field> {
        let members = self.oneofs.iter().flat_map(|oneof| &oneof.fields);
        self.fields.iter().chain(members)
    }
}

/// Whether other files may use a message or an enum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Visibility {
    Export,
    Local,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Label {
    Optional,
    Required,
    Repeated,
}

impl Label {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Optional => "optional",
            Self::Required => "required",
            Self::Repeated => "repeated",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TypeName {
    /// A scalar, a message or an enum.
    Plain(String),
    Map(Box<TypeName>, Box<TypeName>),
}

#[derive(Debug, Clone)]
pub struct Field {
    pub label: Option<Label>,
    pub kind: TypeName,
    pub name: String,
    pub number: i32,
    pub options: Vec<Setting>,
    /// Whether it was declared as a [`Group`].
    pub is_group: bool,
}

impl Field {
    /// The key or the value of a map.
    pub fn of_entry(name: &str, number: i32, kind: &TypeName) -> Self {
        Self {
            label: None,
            kind: kind.clone(),
            name: name.to_owned(),
            number,
            options: Vec::new(),
            is_group: false,
        }
    }

    pub fn is_map(&self) -> bool {
        matches!(self.kind, TypeName::Map(..))
    }

    pub fn is_repeated(&self) -> bool {
        self.is_map() || self.label == Some(Label::Repeated)
    }
}

/// A field and the message that it holds, in one declaration.
#[derive(Debug, Clone)]
pub struct Group {
    pub label: Option<Label>,
    pub number: i32,
    pub options: Vec<Setting>,
    pub body: Message,
}

#[derive(Debug, Clone)]
pub struct Oneof {
    pub name: String,
    pub options: Vec<Setting>,
    pub fields: Vec<Field>,
    pub groups: Vec<Group>,
}

impl Oneof {
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty() && self.groups.is_empty()
    }
}

#[derive(Debug, Clone, Default)]
pub struct Enum {
    pub name: String,
    pub visibility: Option<Visibility>,
    pub reserved: Vec<Vec<Range>>,
    pub options: Vec<Setting>,
    pub values: Vec<EnumValue>,
}

#[derive(Debug, Clone)]
pub struct EnumValue {
    pub name: String,
    pub number: i32,
    pub options: Vec<Setting>,
}

/// One entry of `reserved` or `extensions`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Range {
    One(i32),
    /// Without an end, it goes up to `max`.
    Span(i32, Option<i32>),
    Name(String),
}

#[derive(Debug, Clone)]
pub struct Extensions {
    pub ranges: Vec<Range>,
    pub options: Vec<Setting>,
}

#[derive(Debug, Clone)]
pub struct Extend {
    pub name: String,
    pub fields: Vec<Field>,
    pub groups: Vec<Group>,
}

#[derive(Debug, Clone)]
pub struct Service {
    pub name: String,
    pub options: Vec<Setting>,
    pub methods: Vec<Method>,
}

#[derive(Debug, Clone)]
pub struct Method {
    pub name: String,
    pub request: TypeName,
    pub request_is_stream: bool,
    pub response: TypeName,
    pub response_is_stream: bool,
    pub options: Vec<Setting>,
}

/// An option and its value.
#[derive(Debug, Clone, PartialEq)]
pub struct Setting {
    /// As it is written: `deprecated`, `(my.option)`, `(my.option).part`.
    pub name: String,
    pub value: Value,
}

impl Setting {
    pub fn is_extension(&self) -> bool {
        self.name.starts_with('(')
    }
}

/// The value of an option.
pub fn option<'a>(options: &'a [Setting], name: &str) -> Option<&'a Value> {
    let found = options.iter().find(|option| option.name == name);
    found.map(|option| &option.value)
}

/// Whether an option is `true`.
pub fn is_set(options: &[Setting], name: &str) -> bool {
    matches!(option(options, name), Some(Value::Word(word)) if word == "true")
}

/// The highest number of a field.
pub const LAST_NUMBER: i32 = 536_870_911;

#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// A number, a boolean or the name of an enum's value.
    Word(String),
    Text(String),
    /// A string that is not printable text.
    Bytes(Vec<u8>),
    List(Vec<Value>),
    Map(Vec<(String, Value)>),
}
