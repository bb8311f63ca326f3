//! Texts of a schema other than the stored one.

use super::pool::{Pool, Scalar, joined};
use super::tree::{Enum, Extend, Field, File, Message, Oneof, Range, Setting, TypeName};

/// Returns the same file for schemas that differ only in order and in how they name their types.
pub fn normalized(file: &File, pool: &Pool) -> File {
    let mut file = file.clone();
    let scope = file.package().to_owned();
    file.imports.sort();
    file.public_imports.sort();
    file.weak_imports.sort();
    sort_options(&mut file.options);
    file.messages
        .iter_mut()
        .for_each(|message| normalize_message(message, &scope, pool));
    file.enums.iter_mut().for_each(normalize_enum);
    file.extends
        .iter_mut()
        .for_each(|extend| normalize_extend(extend, &scope, pool));
    for service in &mut file.services {
        sort_options(&mut service.options);
        for method in &mut service.methods {
            sort_options(&mut method.options);
            method.request = full_name(&method.request, &scope, pool);
            method.response = full_name(&method.response, &scope, pool);
        }
    }
    file
}

fn sort_options(options: &mut [Setting]) {
    options.sort_by(|left, right| left.name.cmp(&right.name));
}

fn normalize_message(message: &mut Message, scope: &str, pool: &Pool) {
    let scope = joined(scope, &message.name);
    split_reserved(&mut message.reserved);
    sort_options(&mut message.options);
    normalize_fields(&mut message.fields, &scope, pool);
    for Oneof {
        options,
        fields,
        groups,
        ..
    } in &mut message.oneofs
    {
        sort_options(options);
        normalize_fields(fields, &scope, pool);
        groups
            .iter_mut()
            .for_each(|group| normalize_message(&mut group.body, &scope, pool));
    }
    for group in &mut message.groups {
        normalize_message(&mut group.body, &scope, pool);
    }
    message.groups.sort_by_key(|group| group.number);
    message
        .extends
        .iter_mut()
        .for_each(|extend| normalize_extend(extend, &scope, pool));
    message
        .messages
        .iter_mut()
        .for_each(|message| normalize_message(message, &scope, pool));
    message.enums.iter_mut().for_each(normalize_enum);
}

fn normalize_extend(extend: &mut Extend, scope: &str, pool: &Pool) {
    if let Some(name) = pool.full_name(scope, &extend.name) {
        extend.name = format!(".{name}");
    }
    normalize_fields(&mut extend.fields, scope, pool);
}

fn normalize_fields(fields: &mut [Field], scope: &str, pool: &Pool) {
    fields.sort_by_key(|field| field.number);
    for field in fields {
        sort_options(&mut field.options);
        field.kind = full_name(&field.kind, scope, pool);
    }
}

fn normalize_enum(one: &mut Enum) {
    split_reserved(&mut one.reserved);
    sort_options(&mut one.options);
    one.values.sort_by_key(|value| value.number);
    one.values.iter_mut().for_each(|value| sort_options(&mut value.options));
}

fn split_reserved(reserved: &mut Vec<Vec<Range>>) {
    *reserved = reserved.drain(..).flatten().map(|range| vec![range]).collect();
    // Numbers come before names.
    reserved.sort_by_cached_key(|ranges| match &ranges[0] {
        Range::One(start) | Range::Span(start, _) => (None, *start),
        Range::Name(name) => (Some(name.clone()), 0),
    });
}

pub fn full_name(name: &TypeName, scope: &str, pool: &Pool) -> TypeName {
    match name {
        TypeName::Plain(name) if Scalar::from_name(name).is_none() => TypeName::Plain(
            pool.full_name(scope, name)
                .map_or_else(|| name.clone(), |full| format!(".{full}")),
        ),
        TypeName::Plain(_) => name.clone(),
        TypeName::Map(key, value) => TypeName::Map(
            Box::new(full_name(key, scope, pool)),
            Box::new(full_name(value, scope, pool)),
        ),
    }
}

/// Returns the file with `map<..>` in place of the messages that spell out the entries of maps. `None` if it has none.
#[cfg(feature = "registry")]
pub fn with_maps(file: &File) -> Option<File> {
    fn fold(messages: &mut [Message]) -> bool {
        let mut has_changed = false;
        for message in messages {
            has_changed |= fold_maps(message) | fold(&mut message.messages);
        }
        has_changed
    }
    let mut file = file.clone();
    fold(&mut file.messages).then_some(file)
}

/// Does the same for the fields of one message. Returns whether it had such entries.
pub fn fold_maps(message: &mut Message) -> bool {
    let (entries, others): (Vec<_>, Vec<_>) = message.messages.drain(..).partition(Message::is_map_entry);
    message.messages = others;
    for field in message.fields.iter_mut().filter(|field| field.is_repeated()) {
        let TypeName::Plain(name) = &field.kind else { continue };
        let is_its_type = |entry: &&Message| name.rsplit('.').next() == Some(entry.name.as_str());
        if let Some(entry) = entries.iter().find(is_its_type) {
            let part = |place: usize| Box::new(entry.fields[place].kind.clone());
            (field.label, field.kind) = (None, TypeName::Map(part(0), part(1)));
        }
    }
    !entries.is_empty()
}

/// Removes extensions, and options that are extensions.
pub fn without_extensions(file: &File) -> File {
    let mut file = file.clone();
    file.extends.clear();
    strip_options(&mut file.options);
    file.messages.iter_mut().for_each(strip_message);
    file.enums.iter_mut().for_each(strip_enum);
    for service in &mut file.services {
        strip_options(&mut service.options);
        service
            .methods
            .iter_mut()
            .for_each(|method| strip_options(&mut method.options));
    }
    file
}

fn strip_options(options: &mut Vec<Setting>) {
    options.retain(|option| !option.is_extension());
}

fn strip_message(message: &mut Message) {
    message.extends.clear();
    strip_options(&mut message.options);
    let oneofs = message.oneofs.iter_mut().flat_map(|oneof| {
        strip_options(&mut oneof.options);
        &mut oneof.fields
    });
    message
        .fields
        .iter_mut()
        .chain(oneofs)
        .for_each(|field| strip_options(&mut field.options));
    message.messages.iter_mut().for_each(strip_message);
    message.enums.iter_mut().for_each(strip_enum);
}

fn strip_enum(one: &mut Enum) {
    strip_options(&mut one.options);
    one.values
        .iter_mut()
        .for_each(|value| strip_options(&mut value.options));
}
