//! What a registry takes and returns.

use serde_json::{Value, json};

use crate::SchemaType;

/// A reference from one schema to another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reference {
    /// The name in the schema's text.
    pub name: String,
    pub subject: String,
    pub version: i64,
}

/// A schema as a registry takes and returns it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SchemaText {
    pub kind: SchemaType,
    pub text: String,
    pub references: Vec<Reference>,
}

/// A version of a subject.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    pub subject: String,
    pub version: i64,
    pub id: u32,
    pub schema: SchemaText,
}

impl SchemaText {
    /// Older registries leave out the type of Avro schemas.
    pub(super) fn read(answer: &Value) -> Option<Self> {
        let kind = answer.get("schemaType").and_then(Value::as_str);
        Some(Self {
            kind: kind.unwrap_or("AVRO").parse().ok()?,
            text: answer.get("schema")?.as_str()?.to_owned(),
            references: match answer.get("references") {
                Some(list) => Reference::read_all(list)?,
                None => Vec::new(),
            },
        })
    }

    /// Adds the context of the schema's own subject, such as `:.test:`, to the references that name none.
    pub(super) fn within(mut self, subject: &str) -> Self {
        let context = subject.strip_prefix(":.").and_then(|rest| rest.split_once(':'));
        if let Some((context, _)) = context {
            for reference in self.references.iter_mut().filter(|r| !r.subject.starts_with(":.")) {
                reference.subject = format!(":.{context}:{}", reference.subject);
            }
        }
        self
    }

    pub(super) fn to_json(&self) -> Value {
        let mut json = json!({ "schema": self.text });
        // Old registries that support only Avro do not know the field.
        if self.kind != SchemaType::Avro {
            json["schemaType"] = json!(self.kind.to_string());
        }
        if !self.references.is_empty() {
            let one = |r: &Reference| json!({ "name": r.name, "subject": r.subject, "version": r.version });
            json["references"] = self.references.iter().map(one).collect();
        }
        json
    }
}

impl Reference {
    /// Reads a JSON array of references. `None` if it is something else.
    pub fn read_all(list: &Value) -> Option<Vec<Self>> {
        let one = |item: &Value| {
            Some(Self {
                name: item.get("name")?.as_str()?.to_owned(),
                subject: item.get("subject")?.as_str()?.to_owned(),
                version: item.get("version")?.as_i64()?,
            })
        };
        match list {
            Value::Null => Some(Vec::new()),
            list => list.as_array()?.iter().map(one).collect(),
        }
    }
}
