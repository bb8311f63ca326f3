//! Turns objects of the JDK's classes into values, by their documented serialized forms.

use chrono::DateTime;
use kt_java::hash::hash_map_order_with_capacity;

use super::{DecodeError, Value, big_number};
use crate::serialization::{Graph, Item, MAX_DEPTH, Node, Object};

type Result<T> = std::result::Result<T, DecodeError>;

/// The tag of `Map.of(..)` in the serialized form that all immutable collections share.
const IMMUTABLE_MAP: i64 = 3;

/// A small graph can stand for an endless or a huge tree, so decoding has limits of its own.
pub struct Decoder<'a> {
    graph: &'a Graph,
    budget: usize,
    depth: usize,
}

impl<'a> Decoder<'a> {
    pub fn new(graph: &'a Graph, budget: usize) -> Self {
        Self {
            graph,
            budget,
            depth: 0,
        }
    }

    pub fn value(&mut self, item: &Item) -> Result<Value> {
        if self.depth == MAX_DEPTH {
            return Err(DecodeError::TooDeep);
        }
        self.spend(size_of::<Value>())?;

        self.depth += 1;
        let value = self.decode(item);
        self.depth -= 1;

        if let Ok(Value::Text(text) | Value::Array { class: text, .. }) = &value {
            self.spend(text.len())?;
        }
        value
    }

    /// Opens an object, and pays for searching its fields and annotations.
    pub fn object(&mut self, item: &Item) -> Result<&'a Object> {
        let object = self.graph.object(item)?;

        self.spend(object.class.name.len() + object.values.len() + object.annotations.len())?;
        Ok(object)
    }

    pub fn text(&mut self, object: &Object, field: &'static str) -> Result<String> {
        Ok(self.field(object, field)?.to_string())
    }

    fn decode(&mut self, item: &Item) -> Result<Value> {
        Ok(match (item, self.graph.node(item)) {
            (Item::Null, _) => Value::Null,
            (Item::Boolean(flag), _) => Value::Boolean(*flag),
            (Item::Char(unit), _) => Value::Text(String::from_utf16_lossy(&[*unit])),
            (Item::Integer(number), _) => Value::Integer(*number),
            (Item::Float(number), _) => Value::Float(*number),
            (Item::Double(number), _) => Value::Double(*number),
            (_, Some(Node::Text(text))) => Value::Text(text.clone()),
            (_, Some(Node::Enum { constant })) => self.value(constant)?,
            (_, Some(Node::Array { class, elements })) => Value::Array {
                elements: self.values(elements)?,
                class: class.name.clone(),
            },
            (_, Some(Node::Class(_))) => return Err(DecodeError::UnknownClass("java.lang.Class".to_owned())),
            _ => {
                let object = self.object(item)?;
                match object.class.name.rsplit_once('.') {
                    Some(("javax.management.openmbean", class)) => self.open_data(class, object)?,
                    Some(("java.util", "Date" | "UUID")) => self.scalar(object)?,
                    Some(("java.util" | "java.util.concurrent", class)) => self.collection(class, object)?,
                    _ => self.scalar(object)?,
                }
            }
        })
    }

    fn scalar(&mut self, object: &Object) -> Result<Value> {
        Ok(match object.class.name.as_str() {
            "java.lang.Boolean"
            | "java.lang.Byte"
            | "java.lang.Character"
            | "java.lang.Double"
            | "java.lang.Float"
            | "java.lang.Integer"
            | "java.lang.Long"
            | "java.lang.Short"
            | "java.util.concurrent.atomic.AtomicInteger"
            | "java.util.concurrent.atomic.AtomicLong" => self.field(object, "value")?,
            "java.util.concurrent.atomic.AtomicBoolean" => Value::Boolean(object.integer("value")? != 0),
            "java.math.BigInteger" => Value::Text(self.big_integer(object)?),
            "java.math.BigDecimal" => {
                let unscaled = self.object(object.field("intVal")?)?;
                let scale = object.integer("scale")? as i32;
                Value::Text(big_number::decimal(&self.big_integer(unscaled)?, scale))
            }
            "java.util.Date" => {
                let millis = object
                    .written_bytes()
                    .take(8)
                    .fold(0, |high, byte| high << 8 | i64::from(byte));
                Value::Date(DateTime::from_timestamp_millis(millis).ok_or(DecodeError::TooLarge)?)
            }
            "java.util.UUID" => {
                let high = object.integer("mostSigBits")?.cast_unsigned();
                let low = object.integer("leastSigBits")?.cast_unsigned();
                Value::Text(uuid::Uuid::from_u64_pair(high, low).to_string())
            }
            "javax.management.ObjectName" => {
                let name = object.written_objects().next();
                self.value(name.ok_or(DecodeError::Expected("an MBean's name"))?)?
            }
            _ => return Err(unknown(object)),
        })
    }

    fn big_integer(&mut self, object: &Object) -> Result<String> {
        let magnitude = self.graph.array(object.field("magnitude")?)?;
        self.spend(magnitude.len().saturating_pow(2))?;

        let bytes = magnitude.iter().map(|item| match item {
            Item::Integer(byte) => Ok(*byte as u8),
            _ => Err(DecodeError::Expected("a byte")),
        });
        let bytes: Vec<u8> = bytes.collect::<Result<_>>()?;
        Ok(big_number::integer(object.integer("signum")? < 0, &bytes))
    }

    fn collection(&mut self, class: &str, object: &Object) -> Result<Value> {
        let written = object.written_objects();
        let is_view = class.starts_with("Collections$Unmodifiable") || class.starts_with("Collections$Synchronized");

        Ok(match class {
            "CollSer" if object.integer("tag")? & 0xff == IMMUTABLE_MAP => Value::Map(pairs(self.values(written)?)),
            "ArrayDeque"
            | "ArrayList"
            | "CollSer"
            | "Collections$EmptyList"
            | "Collections$EmptySet"
            | "CopyOnWriteArrayList"
            | "LinkedHashSet"
            | "LinkedList" => Value::List(self.values(written)?),
            "HashSet" => Value::List(in_receivers_order(self.values(written)?)),
            // The comparator comes first.
            "TreeSet" => Value::List(self.values(written.skip(1))?),
            "Arrays$ArrayList" => Value::List(self.values(self.graph.array(object.field("a")?)?)?),
            "Vector" => {
                let slots = self.graph.array(object.field("elementData")?)?;
                Value::List(self.values(slots.iter().take(object.integer("elementCount")? as usize))?)
            }
            "Collections$SingletonList" | "Collections$SingletonSet" => {
                Value::List(vec![self.field(object, "element")?])
            }
            "Collections$EmptyMap" | "HashMap" | "Hashtable" | "LinkedHashMap" | "Properties" | "TreeMap" => {
                Value::Map(pairs(self.values(written)?))
            }
            "ConcurrentHashMap" => {
                let entries = written.take_while(|item| !matches!(item, Item::Null));
                Value::Map(pairs(self.values(entries)?))
            }
            "Collections$SingletonMap" => Value::Map(vec![(self.field(object, "k")?, self.field(object, "v")?)]),
            _ if is_view && class.ends_with("Map") => self.field(object, "m")?,
            _ if is_view => self.field(object, "c")?,
            _ => return Err(unknown(object)),
        })
    }

    fn open_data(&mut self, class: &str, object: &Object) -> Result<Value> {
        Ok(match class {
            "CompositeDataSupport" => Value::Composite {
                open_type: self.text(object, "compositeType")?,
                items: self.entries(object, "contents")?,
            },
            "TabularDataSupport" => Value::Table {
                open_type: self.text(object, "tabularType")?,
                rows: self.entries(object, "dataMap")?,
            },
            _ => Value::Text(self.open_type(class, object)?),
        })
    }

    /// The text that Java prints for an `OpenType`.
    fn open_type(&mut self, class: &str, object: &Object) -> Result<String> {
        let details = match class {
            "SimpleType" => String::new(),
            "ArrayType" => format!(
                ",dimension={},elementType={},primitiveArray={}",
                self.text(object, "dimension")?,
                self.text(object, "elementType")?,
                self.text(object, "primitiveArray")?,
            ),
            "CompositeType" => {
                let types = self.entries(object, "nameToType")?;
                let items: Vec<_> = types
                    .iter()
                    .map(|(name, open_type)| format!("(itemName={name},itemType={open_type})"))
                    .collect();
                format!(",items=({})", items.join(","))
            }
            "TabularType" => {
                let Value::List(names) = self.field(object, "indexNames")? else {
                    return Err(DecodeError::Expected("a list"));
                };
                let names: Vec<_> = names.iter().map(Value::to_string).collect();
                format!(
                    ",rowType={},indexNames=({})",
                    self.text(object, "rowType")?,
                    names.join(",")
                )
            }
            _ => return Err(unknown(object)),
        };

        let mut name = self.text(object, "typeName")?;
        if matches!(object.field("primitiveArray"), Ok(Item::Boolean(true))) {
            name = primitive_array_name(&name);
        }
        Ok(format!("{}(name={name}{details})", object.class.name))
    }

    fn field(&mut self, object: &Object, field: &'static str) -> Result<Value> {
        self.value(object.field(field)?)
    }

    fn entries(&mut self, object: &Object, field: &'static str) -> Result<Vec<(Value, Value)>> {
        match self.field(object, field)? {
            Value::Map(entries) => Ok(entries),
            _ => Err(DecodeError::Expected("a map")),
        }
    }

    fn values<'i>(&mut self, items: impl IntoIterator<Item = &'i Item>) -> Result<Vec<Value>> {
        items.into_iter().map(|item| self.value(item)).collect()
    }

    fn spend(&mut self, bytes: usize) -> Result<()> {
        self.budget = self.budget.saturating_sub(bytes);
        if self.budget == 0 {
            return Err(DecodeError::TooLarge);
        }
        Ok(())
    }
}

fn unknown(object: &Object) -> DecodeError {
    DecodeError::UnknownClass(object.class.name.clone())
}

/// The type of a primitive array is sent under the name of its wrapper: `[Ljava.lang.Long;` stands for `[J`.
fn primitive_array_name(name: &str) -> String {
    match name.split_once("Ljava.lang.") {
        Some((dimensions, "Long;")) => format!("{dimensions}J"),
        Some((dimensions, "Boolean;")) => format!("{dimensions}Z"),
        // The code of every other type is its initial.
        Some((dimensions, wrapper)) => format!("{dimensions}{wrapper:.1}"),
        None => name.to_owned(),
    }
}

fn pairs(keys_and_values: Vec<Value>) -> Vec<(Value, Value)> {
    let mut rest = keys_and_values.into_iter();
    std::iter::from_fn(|| rest.next().zip(rest.next())).collect()
}

/// A JVM that receives a `HashSet` gives it the smallest table that fits, which reorders its strings.
fn in_receivers_order(elements: Vec<Value>) -> Vec<Value> {
    hash_map_order_with_capacity(elements.len(), elements, |element| match element {
        Value::Text(text) => text.as_str(),
        _ => "",
    })
}
