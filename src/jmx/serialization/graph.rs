//! The contents of a stream. Objects refer to each other by index, so sharing and cycles cost no memory.

use std::sync::Arc;

use crate::DecodeError;

/// Everything that has a handle, in the order of the handles.
#[derive(Debug, Default)]
pub struct Graph {
    pub(super) nodes: Vec<Node>,
}

/// The value of a field, an element of an array, or a part of what a class's `writeObject` wrote.
#[derive(Debug)]
pub enum Item {
    Null,
    Boolean(bool),
    Char(u16),
    Integer(i64),
    Float(f32),
    Double(f64),
    Block(Vec<u8>),
    Handle(usize),
}

#[derive(Debug)]
pub enum Node {
    /// It is still being read.
    Pending,
    Class(Arc<Class>),
    Text(String),
    Enum {
        constant: Item,
    },
    Array {
        class: Arc<Class>,
        elements: Vec<Item>,
    },
    Object(Object),
}

#[derive(Debug, Default)]
pub struct Class {
    pub name: String,
    pub flags: u8,
    pub fields: Vec<Field>,
    pub superclass: Option<Arc<Class>>,
}

#[derive(Debug)]
pub struct Field {
    pub type_code: u8,
    pub name: String,
}

#[derive(Debug)]
pub struct Object {
    pub class: Arc<Class>,
    /// The fields of all its classes, beginning with the topmost superclass.
    pub values: Vec<Item>,
    /// What `writeObject` methods wrote after their fields.
    pub annotations: Vec<Item>,
}

impl Graph {
    pub fn node(&self, item: &Item) -> Option<&Node> {
        match item {
            Item::Handle(index) => self.nodes.get(*index),
            _ => None,
        }
    }

    pub fn object(&self, item: &Item) -> Result<&Object, DecodeError> {
        match self.node(item) {
            Some(Node::Object(object)) => Ok(object),
            _ => Err(DecodeError::Expected("an object")),
        }
    }

    pub fn text(&self, item: &Item) -> Result<&str, DecodeError> {
        match self.node(item) {
            Some(Node::Text(text)) => Ok(text),
            _ => Err(DecodeError::Expected("a string")),
        }
    }

    pub fn array(&self, item: &Item) -> Result<&[Item], DecodeError> {
        match self.node(item) {
            Some(Node::Array { elements, .. }) => Ok(elements),
            _ => Err(DecodeError::Expected("an array")),
        }
    }
}

impl Class {
    /// This class, and then its superclasses.
    pub fn hierarchy(&self) -> impl Iterator<Item = &Class> {
        std::iter::successors(Some(self), |class| class.superclass.as_deref())
    }
}

impl Object {
    pub fn field(&self, name: &'static str) -> Result<&Item, DecodeError> {
        let fields = self.class.hierarchy().flat_map(|class| class.fields.iter().rev());
        let found = fields
            .zip(self.values.iter().rev())
            .find(|(field, _)| field.name == name);

        found.map(|(_, value)| value).ok_or(DecodeError::MissingField(name))
    }

    pub fn integer(&self, name: &'static str) -> Result<i64, DecodeError> {
        match self.field(name)? {
            Item::Integer(number) => Ok(*number),
            _ => Err(DecodeError::Expected("an integer")),
        }
    }

    /// The objects among the annotations, such as the elements of a collection.
    pub fn written_objects(&self) -> impl Iterator<Item = &Item> {
        self.annotations.iter().filter(|item| !matches!(item, Item::Block(_)))
    }

    /// The primitive data among the annotations.
    pub fn written_bytes(&self) -> impl Iterator<Item = u8> {
        let blocks = self.annotations.iter().filter_map(|item| match item {
            Item::Block(bytes) => Some(bytes),
            _ => None,
        });
        blocks.flatten().copied()
    }
}
