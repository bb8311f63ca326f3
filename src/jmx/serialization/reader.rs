//! Parses a stream while it arrives. RMI sends no lengths, so only the grammar says where a response ends.

use std::io;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncReadExt};

use super::graph::{Class, Field, Graph, Item, Node, Object};
use super::{FIRST_HANDLE, HEADER, MAX_DEPTH, StreamError, flag, tag};
use crate::Exception;

type Result<T> = std::result::Result<T, StreamError>;

/// A declared length reserves at most this much memory before its data has arrived.
const MAX_RESERVATION: usize = 4096;

pub struct Reader<'a> {
    input: &'a mut (dyn AsyncRead + Send + Unpin),
    graph: Graph,
    /// The bytes of memory that the graph may still take. Every loop spends some, so this also limits the time.
    budget: usize,
    depth: usize,
}

impl<'a> Reader<'a> {
    pub async fn open(input: &'a mut (dyn AsyncRead + Send + Unpin), budget: usize) -> Result<Self> {
        if input.read_u32().await?.to_be_bytes() != HEADER {
            return Err(StreamError::Malformed("it is not a Java object stream"));
        }

        Ok(Self {
            input,
            graph: Graph::default(),
            budget,
            depth: 0,
        })
    }

    pub fn into_graph(self) -> Graph {
        self.graph
    }

    /// Reads the next object or block of data.
    pub async fn item(&mut self) -> Result<Item> {
        let tag = self.input.read_u8().await?;
        self.nested(tag).await
    }

    /// All recursion passes through here.
    fn nested(&mut self, tag: u8) -> BoxFuture<'_, Result<Item>> {
        Box::pin(async move {
            if self.depth == MAX_DEPTH {
                return Err(StreamError::TooDeep);
            }
            self.spend(size_of::<Item>())?;

            self.depth += 1;
            let item = self.content(tag).await;
            self.depth -= 1;
            item
        })
    }

    async fn content(&mut self, tag: u8) -> Result<Item> {
        match tag {
            tag::NULL => Ok(Item::Null),
            tag::REFERENCE => {
                let index = self.input.read_u32().await?.wrapping_sub(FIRST_HANDLE) as usize;
                if index >= self.graph.nodes.len() {
                    return Err(StreamError::Malformed("a reference has no target"));
                }
                Ok(Item::Handle(index))
            }
            tag::BLOCK_DATA => {
                let length = self.input.read_u8().await?;
                self.bytes(length.into()).await.map(Item::Block)
            }
            tag::BLOCK_DATA_LONG => {
                let length = self.input.read_u32().await?;
                self.bytes(length.into()).await.map(Item::Block)
            }
            tag::STRING => {
                let text = self.utf().await?;
                self.add(Node::Text(text)).map(Item::Handle)
            }
            tag::LONG_STRING => {
                let length = self.input.read_u64().await?;
                let text = decode_utf(self.bytes(length).await?)?;
                self.add(Node::Text(text)).map(Item::Handle)
            }
            tag::CLASS_DESC | tag::PROXY_CLASS_DESC => self.class_descriptor(tag).await,
            tag::OBJECT | tag::ARRAY | tag::ENUM | tag::CLASS => self.instance(tag).await,
            tag::EXCEPTION => {
                // The writer failed in the middle of an object, and numbers its handles from the start.
                self.graph.nodes.clear();
                let thrown = self.item().await?;

                let exception = Exception::of(&self.graph, &thrown);
                Err(exception.map_or(StreamError::Malformed("it was aborted"), StreamError::Aborted))
            }
            _ => Err(StreamError::Malformed("it has an unknown tag")),
        }
    }

    async fn class_descriptor(&mut self, tag: u8) -> Result<Item> {
        let handle = self.add(Node::Pending)?;
        self.spend(size_of::<Class>())?;

        let mut class = Class::default();
        if tag == tag::PROXY_CLASS_DESC {
            class.name = "a dynamic proxy".to_owned();
            for _ in 0..self.input.read_u32().await? {
                let _interface = self.utf().await?;
            }
        } else {
            class.name = self.utf().await?;
            let _serial_version_uid = self.input.read_u64().await?;
            class.flags = self.input.read_u8().await?;
            for _ in 0..self.input.read_u16().await? {
                class.fields.push(self.field().await?);
            }
        }

        // RMI writes here where the class can be downloaded, which kt never does.
        self.annotations(&mut Vec::new()).await?;

        class.superclass = self.class().await?;
        if class.hierarchy().count() > MAX_DEPTH {
            return Err(StreamError::TooDeep);
        }

        self.graph.nodes[handle] = Node::Class(Arc::new(class));
        Ok(Item::Handle(handle))
    }

    async fn field(&mut self) -> Result<Field> {
        let type_code = self.input.read_u8().await?;
        let name = self.utf().await?;

        if matches!(type_code, b'L' | b'[') {
            let _type_name = self.item().await?;
        }
        Ok(Field { type_code, name })
    }

    /// A class that is still being read is refused, so none can be its own superclass.
    async fn class(&mut self) -> Result<Option<Arc<Class>>> {
        let item = self.item().await?;

        match (&item, self.graph.node(&item)) {
            (Item::Null, _) => Ok(None),
            (_, Some(Node::Class(class))) => Ok(Some(class.clone())),
            _ => Err(StreamError::Malformed("a class descriptor is missing")),
        }
    }

    async fn instance(&mut self, tag: u8) -> Result<Item> {
        let class = self.class().await?;
        let class = class.ok_or(StreamError::Malformed("an object has no class"))?;
        let handle = self.add(Node::Pending)?;

        self.graph.nodes[handle] = match tag {
            tag::OBJECT => self.object(class).await?,
            tag::ARRAY => self.array(class).await?,
            tag::ENUM => Node::Enum {
                constant: self.item().await?,
            },
            _ => Node::Class(class),
        };
        Ok(Item::Handle(handle))
    }

    async fn object(&mut self, class: Arc<Class>) -> Result<Node> {
        let mut values = Vec::new();
        let mut annotations = Vec::new();

        if class.flags & flag::EXTERNALIZABLE == 0 {
            let hierarchy: Vec<&Class> = class.hierarchy().collect();
            for level in hierarchy.into_iter().rev() {
                for field in &level.fields {
                    values.push(self.typed(field.type_code).await?);
                }
                if level.flags & flag::WRITE_METHOD != 0 {
                    self.annotations(&mut annotations).await?;
                }
            }
        } else if class.flags & flag::BLOCK_DATA != 0 {
            self.annotations(&mut annotations).await?;
        } else {
            return Err(StreamError::Malformed("an externalizable object has no end marker"));
        }

        values.shrink_to_fit();
        annotations.shrink_to_fit();
        Ok(Node::Object(Object {
            class,
            values,
            annotations,
        }))
    }

    async fn array(&mut self, class: Arc<Class>) -> Result<Node> {
        let &[b'[', type_code, ..] = class.name.as_bytes() else {
            return Err(StreamError::Malformed("an array has no element type"));
        };

        let mut elements = Vec::new();
        for _ in 0..self.input.read_u32().await? {
            elements.push(self.typed(type_code).await?);
        }
        Ok(Node::Array { class, elements })
    }

    async fn annotations(&mut self, items: &mut Vec<Item>) -> Result<()> {
        loop {
            match self.input.read_u8().await? {
                tag::END_BLOCK_DATA => return Ok(()),
                tag => items.push(self.nested(tag).await?),
            }
        }
    }

    async fn typed(&mut self, type_code: u8) -> Result<Item> {
        if matches!(type_code, b'L' | b'[') {
            return self.item().await;
        }

        self.spend(size_of::<Item>())?;
        Ok(match type_code {
            b'Z' => Item::Boolean(self.input.read_u8().await? != 0),
            b'C' => Item::Char(self.input.read_u16().await?),
            b'B' => Item::Integer(self.input.read_i8().await?.into()),
            b'S' => Item::Integer(self.input.read_i16().await?.into()),
            b'I' => Item::Integer(self.input.read_i32().await?.into()),
            b'J' => Item::Integer(self.input.read_i64().await?),
            b'F' => Item::Float(self.input.read_f32().await?),
            b'D' => Item::Double(self.input.read_f64().await?),
            _ => return Err(StreamError::Malformed("a field has an unknown type")),
        })
    }

    async fn utf(&mut self) -> Result<String> {
        self.spend(size_of::<String>())?;

        let length = self.input.read_u16().await?;
        decode_utf(self.bytes(length.into()).await?)
    }

    async fn bytes(&mut self, length: u64) -> Result<Vec<u8>> {
        let size = usize::try_from(length).map_err(|_| StreamError::TooLarge)?;
        self.spend(size)?;

        let mut bytes = Vec::with_capacity(size.min(MAX_RESERVATION));
        if (&mut self.input).take(length).read_to_end(&mut bytes).await? < size {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        Ok(bytes)
    }

    fn add(&mut self, node: Node) -> Result<usize> {
        self.spend(size_of::<Node>())?;

        self.graph.nodes.push(node);
        Ok(self.graph.nodes.len() - 1)
    }

    fn spend(&mut self, bytes: usize) -> Result<()> {
        self.budget = self.budget.checked_sub(bytes).ok_or(StreamError::TooLarge)?;
        Ok(())
    }
}

/// Java's modified UTF-8 encodes each UTF-16 unit by itself, and NUL as two bytes.
fn decode_utf(bytes: Vec<u8>) -> Result<String> {
    let bytes = match String::from_utf8(bytes) {
        Ok(text) => return Ok(text),
        Err(e) => e.into_bytes(),
    };

    let low_bits = |byte: u8| u16::from(byte & 0x3f);
    let mut units = Vec::new();
    let mut rest = bytes.as_slice();

    while !rest.is_empty() {
        let (unit, length) = match *rest {
            [a @ ..0x80, ..] => (u16::from(a), 1),
            [a @ 0xc0..0xe0, b @ 0x80..0xc0, ..] => (low_bits(a) << 6 | low_bits(b), 2),
            [a @ 0xe0..0xf0, b @ 0x80..0xc0, c @ 0x80..0xc0, ..] => {
                (u16::from(a & 0xf) << 12 | low_bits(b) << 6 | low_bits(c), 3)
            }
            _ => return Err(StreamError::Malformed("a string is not in modified UTF-8")),
        };
        units.push(unit);
        rest = &rest[length..];
    }
    Ok(String::from_utf16_lossy(&units))
}
