//! The parts of a descriptor in its JSON form.

use crate::protobuf::pool::Kind;
use crate::protobuf::tree::{Setting, Value as Written};
use crate::value::{Numbers, Object, Value};

/// A JSON object with short methods to get its fields.
pub struct Part<'a>(pub &'a Value);

impl<'a> Part<'a> {
    pub fn get(&self, name: &str) -> Option<&'a Value> {
        self.0.as_object()?.get(name)
    }

    pub fn text(&self, name: &str) -> Option<&'a str> {
        self.get(name)?.as_str()
    }

    pub fn name(&self) -> String {
        self.text("name").unwrap_or_default().to_owned()
    }

    pub fn number(&self, name: &str) -> i32 {
        let number = self
            .get(name)
            .and_then(Value::as_number)
            .and_then(|number| number.as_i64());
        number.and_then(|number| number.try_into().ok()).unwrap_or_default()
    }

    pub fn is(&self, name: &str) -> bool {
        self.get(name).and_then(Value::as_bool) == Some(true)
    }

    pub fn list(&self, name: &str) -> impl Iterator<Item = Part<'a>> + use<'a> {
        self.get(name)
            .and_then(Value::as_array)
            .unwrap_or_default()
            .iter()
            .map(Part)
    }

    pub fn texts(&self, name: &str) -> Vec<String> {
        self.list(name)
            .filter_map(|part| part.0.as_str().map(str::to_owned))
            .collect()
    }

    pub fn options(&self) -> Vec<Setting> {
        let mut settings = Vec::new();
        let mut add = |name: String, value| settings.push(Setting { name, value });
        for (name, value) in self
            .get("options")
            .and_then(Value::as_object)
            .into_iter()
            .flat_map(Object::iter)
        {
            match value {
                _ if name == "uninterpreted_option" => {}
                Value::Object(features) if name == "features" => {
                    for (name, value) in features.iter() {
                        add(format!("features.{name}"), option_value(name, value));
                    }
                }
                Value::Array(values) => values
                    .iter()
                    .for_each(|value| add(name.to_owned(), option_value(name, value))),
                value => add(name.to_owned(), option_value(name, value)),
            }
        }
        settings
    }
}

fn option_value(name: &str, value: &Value) -> Written {
    match value {
        Value::String(text) if is_enum(name) => Written::Word(text.clone()),
        Value::String(text) => Written::Text(text.clone()),
        Value::Object(fields) => {
            let field = |(name, value): (&str, &Value)| (name.to_owned(), option_value(name, value));
            Written::Map(fields.iter().map(field).collect())
        }
        other => Written::Word(other.text(Numbers::Decimals)),
    }
}

/// Whether the values of an option, or of a part of one, are those of an enum.
fn is_enum(name: &str) -> bool {
    let messages = super::types().into_iter().flat_map(|(pool, _)| &pool.messages);
    let options = messages.filter(|message| message.name.contains("Options") || message.name.ends_with("FeatureSet"));
    let mut fields = options.flat_map(|message| &message.fields);
    fields.any(|field| field.name == name && matches!(field.kind, Kind::Enum(_)))
}
