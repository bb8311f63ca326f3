//! From a file to its descriptor, in the JSON form of `google.protobuf.FileDescriptorProto`.

use crate::protobuf::features;
use crate::protobuf::forms::full_name;
use crate::protobuf::pool::{Kind, Pool, Scalar, entry_name, joined};
use crate::protobuf::tree::{
    Enum, Extend, Field, File, LAST_NUMBER, Label, Message, Method, Range, Service, Setting, TypeName, Value as Written,
};
use crate::value::{Object, Value};

#[derive(Debug, Clone, Copy)]
pub struct Writer<'a> {
    /// The types that the file can name.
    pub pool: &'a Pool,
    /// The types of descriptors.
    pub types: &'a Pool,
}

type Entries = Vec<(&'static str, Value)>;

fn object(entries: Entries) -> Value {
    Value::Object(
        entries
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect(),
    )
}

fn text(text: impl ToString) -> Value {
    Value::String(text.to_string())
}

fn list<T>(items: impl IntoIterator<Item = T>, one: impl FnMut(T) -> Value) -> Value {
    Value::Array(items.into_iter().map(one).collect())
}

fn option_value(value: &Written) -> Value {
    match value {
        Written::Word(value) | Written::Text(value) => text(value),
        Written::Bytes(bytes) => text(String::from_utf8_lossy(bytes)),
        Written::List(values) => list(values, option_value),
        Written::Map(entries) => {
            let entry = |(name, value): &(String, Written)| (name.clone(), option_value(value));
            Value::Object(entries.iter().map(entry).collect())
        }
    }
}

impl Writer<'_> {
    /// `file` has its groups separated.
    pub fn file(&self, file: &File) -> Value {
        let scope = file.package();
        let (plain, public) = (file.imports.len(), file.public_imports.len());
        let all = plain + public + file.weak_imports.len();
        let mut entries = vec![("name", text("default"))];
        entries.extend(file.package.as_ref().map(|package| ("package", text(package))));
        entries.extend([
            ("dependency", list(file.all_imports().take(all), text)),
            ("public_dependency", list(plain..plain + public, text)),
            ("weak_dependency", list(plain + public..all, text)),
            (
                "message_type",
                list(&file.messages, |message| self.message(message, scope, file.is_proto3())),
            ),
            ("enum_type", list(&file.enums, |one| self.enumeration(one))),
            ("service", list(&file.services, |service| self.service(service, scope))),
            ("extension", self.extensions(&file.extends, scope)),
        ]);
        entries.extend(self.options("FileOptions", &file.options, None));
        entries.extend(file.syntax.as_ref().map(|syntax| ("syntax", text(syntax))));
        if let Some(edition) = file.edition {
            entries.extend([
                ("syntax", text("editions")),
                ("edition", text(format!("EDITION_{edition}"))),
            ]);
        }
        object(entries)
    }

    /// The options without extensions, whose types are not known here.
    fn options(&self, kind: &str, options: &[Setting], more: Option<&str>) -> Option<(&'static str, Value)> {
        let Some(Kind::Message(index)) = self.types.find("google.protobuf", kind) else {
            return None;
        };
        let fields = &self.types.messages[index].fields;
        let mut known = Vec::new();
        for field in fields {
            let given = options.iter().filter(|option| option.name == field.name);
            let mut values: Vec<_> = given.map(|option| option_value(&option.value)).collect();
            let value = match field.name.as_str() {
                "features" => {
                    let standard = features::given(options)
                        .into_iter()
                        .filter(|(name, _)| !name.contains(['(', '[']));
                    let features: Object = standard.map(|(name, value)| (name.to_owned(), text(value))).collect();
                    (!features.is_empty()).then_some(Value::Object(features))
                }
                _ if field.label == Some(Label::Repeated) => (!values.is_empty()).then_some(Value::Array(values)),
                _ => values.pop(),
            };
            known.extend(value.map(|value| (field.name.clone(), value)));
        }
        known.extend(more.map(|name| (name.to_owned(), Value::Bool(true))));
        let options: Object = known.into_iter().collect();
        (!options.is_empty()).then_some(("options", Value::Object(options)))
    }

    fn message(&self, message: &Message, scope: &str, proto3: bool) -> Value {
        let scope = &joined(scope, &message.name);
        let mut oneofs: Vec<_> = message.oneofs.iter().map(|oneof| oneof.name.clone()).collect();
        let mut fields = Vec::new();
        for field in &message.fields {
            let mut entries = self.field(field, scope);
            if proto3 && field.label == Some(Label::Optional) {
                // Such a field is the only member of a oneof.
                entries.extend([
                    ("oneof_index", text(oneofs.len())),
                    ("proto3_optional", Value::Bool(true)),
                ]);
                oneofs.push(format!("_{}", field.name));
            }
            fields.push(object(entries));
        }
        for (number, oneof) in message.oneofs.iter().enumerate() {
            for field in &oneof.fields {
                let mut entries = self.field(field, scope);
                entries.push(("oneof_index", text(number)));
                fields.push(object(entries));
            }
        }
        let maps = message.fields.iter().filter_map(|field| self.entry(field, scope));
        let mut nested: Vec<_> = message
            .messages
            .iter()
            .map(|message| self.message(message, scope, proto3))
            .collect();
        nested.extend(maps);
        let extensions = message.extensions.iter().flat_map(|extensions| &extensions.ranges);
        let mut entries = vec![
            ("name", text(&message.name)),
            ("field", Value::Array(fields)),
            ("nested_type", Value::Array(nested)),
            ("enum_type", list(&message.enums, |one| self.enumeration(one))),
            ("extension_range", ranges(extensions, 1)),
            ("extension", self.extensions(&message.extends, scope)),
            ("oneof_decl", list(oneofs, |name| object(vec![("name", text(name))]))),
        ];
        entries.extend(self.options("MessageOptions", &message.options, None));
        entries.extend(reserved(&message.reserved, 1));
        object(entries)
    }

    fn field(&self, field: &Field, scope: &str) -> Entries {
        let mut entries = vec![("name", text(&field.name)), ("number", text(field.number))];
        let label = if matches!(field.kind, TypeName::Map(..)) {
            Some(Label::Repeated)
        } else {
            field.label
        };
        entries.extend(label.map(|label| ("label", text(format!("LABEL_{}", label.as_str().to_uppercase())))));
        match &field.kind {
            TypeName::Map(..) => {
                let entry = format!(".{scope}.{}", entry_name(&field.name));
                entries.extend([("type", text("TYPE_MESSAGE")), ("type_name", text(entry))]);
            }
            TypeName::Plain(name) if Scalar::from_name(name).is_some() => {
                entries.push(("type", text(format!("TYPE_{}", name.to_uppercase()))));
            }
            TypeName::Plain(name) => {
                let is_enum = matches!(self.pool.find(scope, name), Some(Kind::Enum(_)));
                let name = full_name(&field.kind, scope, self.pool);
                let kind = match is_enum {
                    true => "TYPE_ENUM",
                    false if field.is_group => "TYPE_GROUP",
                    false => "TYPE_MESSAGE",
                };
                entries.push(("type", text(kind)));
                entries.push(("type_name", text(name)));
            }
        }
        for option in &field.options {
            if let (Written::Text(value) | Written::Word(value), name) = (&option.value, option.name.as_str()) {
                match name {
                    "default" => entries.push(("default_value", text(value))),
                    "json_name" => entries.push(("json_name", text(value))),
                    _ => {}
                }
            }
        }
        entries.extend(self.options("FieldOptions", &field.options, None));
        entries
    }

    /// The message of a map's entries.
    fn entry(&self, field: &Field, scope: &str) -> Option<Value> {
        let TypeName::Map(key, value) = &field.kind else {
            return None;
        };
        let part = |name, number, kind| object(self.field(&Field::of_entry(name, number, kind), scope));
        let mut entries = vec![
            ("name", text(entry_name(&field.name))),
            (
                "field",
                Value::Array(vec![part("key", 1, key), part("value", 2, value)]),
            ),
        ];
        entries.extend(self.options("MessageOptions", &[], Some("map_entry")));
        Some(object(entries))
    }

    fn extensions(&self, extends: &[Extend], scope: &str) -> Value {
        let fields = extends.iter().flat_map(|extend| {
            let extendee = full_name(&TypeName::Plain(extend.name.clone()), scope, self.pool);
            extend.fields.iter().map(move |field| {
                let mut entries = self.field(field, scope);
                entries.push(("extendee", text(&extendee)));
                object(entries)
            })
        });
        Value::Array(fields.collect())
    }

    fn enumeration(&self, one: &Enum) -> Value {
        let values = list(&one.values, |value| {
            let mut entries = vec![("name", text(&value.name)), ("number", text(value.number))];
            entries.extend(self.options("EnumValueOptions", &value.options, None));
            object(entries)
        });
        let mut entries = vec![("name", text(&one.name)), ("value", values)];
        entries.extend(self.options("EnumOptions", &one.options, None));
        entries.extend(reserved(&one.reserved, 0));
        object(entries)
    }

    fn service(&self, service: &Service, scope: &str) -> Value {
        let method = |method: &Method| {
            let mut entries = vec![
                ("name", text(&method.name)),
                ("input_type", text(full_name(&method.request, scope, self.pool))),
                ("output_type", text(full_name(&method.response, scope, self.pool))),
            ];
            entries.extend(self.options("MethodOptions", &method.options, None));
            entries.extend(
                method
                    .request_is_stream
                    .then_some(("client_streaming", Value::Bool(true))),
            );
            entries.extend(
                method
                    .response_is_stream
                    .then_some(("server_streaming", Value::Bool(true))),
            );
            object(entries)
        };
        let mut entries = vec![
            ("name", text(&service.name)),
            ("method", list(&service.methods, method)),
        ];
        entries.extend(self.options("ServiceOptions", &service.options, None));
        object(entries)
    }
}

/// `beyond` is 1 if the end of a range is exclusive, otherwise 0.
fn ranges<'r>(ranges: impl Iterator<Item = &'r Range>, beyond: i32) -> Value {
    let bounds = ranges.filter_map(|range| match range {
        Range::One(number) => Some((*number, *number)),
        Range::Span(start, end) => {
            let last = if beyond == 1 { LAST_NUMBER } else { i32::MAX };
            Some((*start, end.unwrap_or(last)))
        }
        Range::Name(_) => None,
    });
    list(bounds, |(start, end)| {
        object(vec![("start", text(start)), ("end", text(end.saturating_add(beyond)))])
    })
}

fn reserved(reserved: &[Vec<Range>], beyond: i32) -> Entries {
    let names = reserved.iter().flatten().filter_map(|range| match range {
        Range::Name(name) => Some(text(name)),
        _ => None,
    });
    vec![
        ("reserved_range", ranges(reserved.iter().flatten(), beyond)),
        ("reserved_name", Value::Array(names.collect())),
    ]
}
