//! From a descriptor, in the JSON form of `google.protobuf.FileDescriptorProto`, to a file.

use super::part::Part;
use crate::protobuf::forms::fold_maps;
use crate::protobuf::pool::camel_case;
use crate::protobuf::tree::{
    Enum, EnumValue, Extend, Extensions, Field, File, Group, LAST_NUMBER, Label, Message, Method, Oneof, Range,
    Service, Setting, TypeName, Value as Written,
};
use crate::value::Value;

pub fn file(descriptor: &Value) -> Option<File> {
    let part = Part(descriptor);
    let all = part.texts("dependency");
    let public: Vec<_> = part
        .list("public_dependency")
        .filter_map(|one| one.0.as_number()?.as_i64())
        .collect();
    let (public, imports): (Vec<_>, Vec<_>) = all
        .into_iter()
        .enumerate()
        .partition(|(place, _)| public.contains(&(*place as i64)));
    let without_place = |names: Vec<(usize, String)>| names.into_iter().map(|(_, name)| name).collect();
    // Text that is not a descriptor may happen to be valid base64, but it does not name a file.
    part.text("name")?;
    let syntax = part.text("syntax").unwrap_or("proto2");
    let edition = match syntax {
        "editions" => Some(part.text("edition")?.strip_prefix("EDITION_")?.parse().ok()?),
        _ => None,
    };
    let proto2 = syntax == "proto2";
    let mut messages = part
        .list("message_type")
        .map(|message| read_message(&message, proto2))
        .collect();
    Some(File {
        syntax: edition.is_none().then(|| syntax.to_owned()),
        edition,
        package: part.text("package").map(str::to_owned),
        imports: without_place(imports),
        public_imports: without_place(public),
        options: part.options(),
        extends: extends(&part, proto2, &mut messages),
        messages,
        enums: part.list("enum_type").map(|one| enumeration(&one)).collect(),
        services: part.list("service").map(|one| service(&one)).collect(),
        ..File::default()
    })
}

fn read_message(part: &Part<'_>, proto2: bool) -> Message {
    let mut nested = part
        .list("nested_type")
        .map(|nested| read_message(&nested, proto2))
        .collect();
    let mut oneofs: Vec<_> = part
        .list("oneof_decl")
        .map(|oneof| Oneof {
            name: oneof.name(),
            options: oneof.options(),
            fields: Vec::new(),
            groups: Vec::new(),
        })
        .collect();
    let mut message = Message {
        name: part.name(),
        reserved: reserved(part, 1),
        options: part.options(),
        extends: extends(part, proto2, &mut nested),
        extensions: extensions(part),
        enums: part.list("enum_type").map(|one| enumeration(&one)).collect(),
        ..Message::default()
    };
    for one in part.list("field") {
        // A field with `optional` has a oneof of its own, which the text does not show.
        let is_member = one.get("oneof_index").is_some() && !one.is("proto3_optional");
        let mut field = read_field(&one, proto2);
        let (fields, groups) = match oneofs.get_mut(one.number("oneof_index") as usize).filter(|_| is_member) {
            Some(oneof) => {
                field.label = None;
                (&mut oneof.fields, &mut oneof.groups)
            }
            None => (&mut message.fields, &mut message.groups),
        };
        add_member(&one, field, &mut nested, fields, groups);
    }
    oneofs.retain(|oneof| !oneof.is_empty());
    message.oneofs = oneofs;
    message.messages = nested;
    // Clients that register a descriptor count the entries of maps when they say which nested message a record is.
    // Where that makes a difference, the text keeps the entries in their places.
    if message.messages.is_sorted_by_key(Message::is_map_entry) {
        fold_maps(&mut message);
    }
    message
}

/// Adds a field to `fields`, or if it is a group, to `groups` with its message, which is taken from `nested`.
fn add_member(
    part: &Part<'_>,
    field: Field,
    nested: &mut Vec<Message>,
    fields: &mut Vec<Field>,
    groups: &mut Vec<Group>,
) {
    let name = last_name(part).filter(|_| is_group(part));
    match name.and_then(|name| nested.iter().position(|message| message.name == name)) {
        Some(place) => groups.push(Group {
            label: field.label,
            number: field.number,
            options: field.options,
            body: nested.remove(place),
        }),
        None => fields.push(field),
    }
}

fn is_group(field: &Part<'_>) -> bool {
    field.text("type") == Some("TYPE_GROUP")
}

/// The name of a field's type without its scope.
fn last_name<'a>(field: &Part<'a>) -> Option<&'a str> {
    field.text("type_name")?.rsplit('.').next()
}

fn type_name(field: &Part<'_>) -> TypeName {
    let scalar = || {
        field
            .text("type")
            .unwrap_or_default()
            .trim_start_matches("TYPE_")
            .to_lowercase()
    };
    TypeName::Plain(field.text("type_name").map_or_else(scalar, str::to_owned))
}

fn label(field: &Part<'_>, proto2: bool) -> Option<Label> {
    match field.text("label") {
        Some("LABEL_REPEATED") => Some(Label::Repeated),
        Some("LABEL_REQUIRED") => Some(Label::Required),
        _ if !proto2 && !field.is("proto3_optional") => None,
        _ => Some(Label::Optional),
    }
}

fn read_field(part: &Part<'_>, proto2: bool) -> Field {
    let (name, mut options) = (part.name(), part.options());
    if let Some(value) = part.text("default_value") {
        let is_text = matches!(part.text("type"), Some("TYPE_STRING" | "TYPE_BYTES"));
        let value = if is_text {
            Written::Text(value.to_owned())
        } else {
            Written::Word(value.to_owned())
        };
        options.push(Setting {
            name: "default".to_owned(),
            value,
        });
    }
    if let Some(json_name) = part
        .text("json_name")
        .filter(|json_name| *json_name != camel_case(&name))
    {
        options.push(Setting {
            name: "json_name".to_owned(),
            value: Written::Text(json_name.to_owned()),
        });
    }
    Field {
        label: label(part, proto2),
        kind: type_name(part),
        name,
        number: part.number("number"),
        options,
        is_group: false,
    }
}

/// Extensions of one type that follow each other are one declaration.
fn extends(part: &Part<'_>, proto2: bool, nested: &mut Vec<Message>) -> Vec<Extend> {
    let mut extends: Vec<Extend> = Vec::new();
    for extension in part.list("extension") {
        let name = extension.text("extendee").unwrap_or_default();
        let mut extend = extends.pop_if(|extend| extend.name == name).unwrap_or_else(|| Extend {
            name: name.to_owned(),
            fields: Vec::new(),
            groups: Vec::new(),
        });
        let field = read_field(&extension, proto2);
        add_member(&extension, field, nested, &mut extend.fields, &mut extend.groups);
        extends.push(extend);
    }
    extends
}

/// `beyond` is 1 if the end of a range is exclusive, otherwise 0.
fn range(part: &Part<'_>, beyond: i32) -> Range {
    let (start, end) = (part.number("start"), part.number("end").saturating_sub(beyond));
    match end {
        _ if start == end => Range::One(start),
        LAST_NUMBER | i32::MAX => Range::Span(start, None),
        _ => Range::Span(start, Some(end)),
    }
}

fn reserved(part: &Part<'_>, beyond: i32) -> Vec<Vec<Range>> {
    let ranges: Vec<_> = part.list("reserved_range").map(|one| range(&one, beyond)).collect();
    let names: Vec<_> = part.texts("reserved_name").into_iter().map(Range::Name).collect();
    [ranges, names].into_iter().filter(|list| !list.is_empty()).collect()
}

fn extensions(part: &Part<'_>) -> Vec<Extensions> {
    let one = |one: Part<'_>| Extensions {
        ranges: vec![range(&one, 1)],
        options: Vec::new(),
    };
    part.list("extension_range").map(one).collect()
}

fn enumeration(part: &Part<'_>) -> Enum {
    let value = |value: Part<'_>| EnumValue {
        name: value.name(),
        number: value.number("number"),
        options: value.options(),
    };
    Enum {
        name: part.name(),
        reserved: reserved(part, 0),
        options: part.options(),
        values: part.list("value").map(value).collect(),
        visibility: None,
    }
}

fn service(part: &Part<'_>) -> Service {
    let kind = |method: &Part<'_>, name| TypeName::Plain(method.text(name).unwrap_or_default().to_owned());
    let method = |method: Part<'_>| Method {
        name: method.name(),
        request: kind(&method, "input_type"),
        request_is_stream: method.is("client_streaming"),
        response: kind(&method, "output_type"),
        response_is_stream: method.is("server_streaming"),
        options: method.options(),
    };
    Service {
        name: part.name(),
        options: part.options(),
        methods: part.list("method").map(method).collect(),
    }
}
