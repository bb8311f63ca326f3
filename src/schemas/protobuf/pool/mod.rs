//! Every message and enum that a schema can name, with the types of its fields looked up.

mod names;
mod types;

use std::collections::{HashMap, HashSet};

pub use names::{camel_case, entry_name, joined};
pub use types::{EnumType, FieldType, Kind, MessageType, Scalar, WellKnown};

use super::features::{Features, Presence};
use super::tree::{Enum, Extend, Field, File, Label, Message, TypeName, Value, is_set, option};
use super::{groups, known, parser};
use crate::InvalidSchema;

#[derive(Debug, Clone, Default)]
pub struct Pool {
    pub messages: Vec<MessageType>,
    pub enums: Vec<EnumType>,
    /// For each message, how its fields begin in JSON: `"name":`.
    pub keys: Vec<Vec<String>>,
    names: HashMap<String, Kind>,
    /// How many messages the schema itself declares. They come first.
    own: usize,
    resolved: Resolved,
}

/// The full names of types as `protoc` finds them, by the scope and the name that is written there.
pub type Resolved = HashMap<(String, String), String>;

/// Looking up a type takes longer the longer the names around it are.
const MAX_NAME: usize = 1000;
const MAX_NAME_PARTS: usize = 64;

/// A message as it is written, with its index in the pool and its features.
struct Declared<'a> {
    message: &'a Message,
    index: usize,
    features: Features,
}

impl Pool {
    /// `others` are files with the names that imports have for them. All are visible, imported or not. The files built
    /// into the registry are visible only if a file imports them.
    pub fn new(file: &File, others: Vec<(String, File)>, resolved: Resolved) -> Result<Self, InvalidSchema> {
        let mut wanted: Vec<String> = others
            .iter()
            .flat_map(|(_, other)| other.all_imports())
            .cloned()
            .collect();
        wanted.extend(file.all_imports().cloned());
        let (mut seen, mut files): (HashSet<_>, Vec<_>) = others.into_iter().unzip();
        while let Some(name) = wanted.pop() {
            if let Some(text) = known::text(&name)
                && seen.insert(name)
            {
                let file = parser::parse(text)?;
                wanted.extend(file.all_imports().cloned());
                files.push(file);
            }
        }
        let files: Vec<_> = [file.clone()].into_iter().chain(files).map(groups::separated).collect();
        let mut pool = Self {
            resolved,
            ..Self::default()
        };
        let mut declared = Vec::new();
        for (place, file) in files.iter().enumerate() {
            declared.extend(pool.declare(file.package(), &file.messages, &file.enums, Features::of(file))?);
            if place == 0 {
                pool.own = pool.messages.len();
            }
        }
        for one in &declared {
            pool.fill(one)?;
        }
        for file in &files {
            pool.services(file)?;
            for extend in &file.extends {
                pool.extend(file.package(), extend, Features::of(file))?;
            }
        }
        for one in &declared {
            for extend in &one.message.extends {
                // The registry does not check extensions inside messages. Those it cannot resolve stay unknown fields.
                let scope = pool.messages[one.index].name.clone();
                let _ = pool.extend(&scope, extend, one.features);
            }
        }
        for message in &mut pool.messages {
            message.fields.sort_by_key(|field| field.number);
            message
                .fields
                .dedup_by(|later, first| later.is_extension && later.number == first.number);
        }
        pool.keys = pool.messages.iter().map(super::data::keys_of).collect();
        Ok(pool)
    }

    pub fn is_imported(&self, message: usize) -> bool {
        message >= self.own
    }

    fn declare<'a>(
        &mut self,
        scope: &str,
        messages: &'a [Message],
        enums: &'a [Enum],
        features: Features,
    ) -> Result<Vec<Declared<'a>>, InvalidSchema> {
        for one in enums {
            let name = checked_name(joined(scope, &one.name))?;
            self.names.entry(name.clone()).or_insert(Kind::Enum(self.enums.len()));
            let mut values = one.values.clone();
            values.sort_by_key(|value| value.number);
            let is_closed = features.with(&one.options).is_closed;
            self.enums.push(EnumType {
                name,
                values,
                is_closed,
            });
        }
        let mut declared = Vec::new();
        for message in messages {
            let name = checked_name(joined(scope, &message.name))?;
            let index = self.add(name.clone(), message.is_map_entry());
            let features = features.with(&message.options);
            declared.push(Declared {
                message,
                index,
                features,
            });
            declared.extend(self.declare(&name, &message.messages, &message.enums, features)?);
        }
        Ok(declared)
    }

    fn add(&mut self, name: String, is_entry: bool) -> usize {
        let index = self.messages.len();
        self.names.entry(name.clone()).or_insert(Kind::Message(index));
        let well_known = WellKnown::from_name(&name);
        self.messages.push(MessageType {
            name,
            fields: Vec::new(),
            oneofs: Vec::new(),
            is_entry,
            well_known,
        });
        index
    }

    /// The type that `name` means inside `scope`: the innermost one.
    pub fn find(&self, scope: &str, name: &str) -> Option<Kind> {
        self.look_up(scope, name).map(|(_, kind)| kind)
    }

    /// The same type's name with the package and the messages around it.
    pub fn full_name(&self, scope: &str, name: &str) -> Option<&str> {
        self.look_up(scope, name).map(|(name, _)| name)
    }

    fn look_up(&self, scope: &str, name: &str) -> Option<(&str, Kind)> {
        let exact = |name: &str| {
            self.names
                .get_key_value(name)
                .map(|(name, kind)| (name.as_str(), *kind))
        };
        if let Some(full) = name.strip_prefix('.') {
            return exact(full);
        }
        if !scope.is_empty()
            && !self.resolved.is_empty()
            && let Some(full) = self.resolved.get(&(scope.to_owned(), name.to_owned()))
        {
            return exact(full);
        }
        let mut scope = Some(scope).filter(|scope| !scope.is_empty());
        while let Some(around) = scope {
            if let Some(found) = exact(&joined(around, name)) {
                return Some(found);
            }
            scope = around.rsplit_once('.').map(|(outer, _)| outer);
        }
        exact(name)
    }

    fn fill(
        &mut self,
        &Declared {
            message,
            index,
            mut features,
        }: &Declared<'_>,
    ) -> Result<(), InvalidSchema> {
        let scope = self.messages[index].name.clone();
        features.is_delimited &= !self.messages[index].is_entry;
        let mut fields = self.fields(&scope, &message.fields, features)?;
        for (number, oneof) in message.oneofs.iter().enumerate() {
            let mut members = self.fields(&scope, &oneof.fields, features.with(&oneof.options))?;
            members
                .iter_mut()
                .for_each(|field| (field.oneof, field.has_presence) = (Some(number), true));
            fields.extend(members);
        }
        self.messages[index].fields = fields;
        self.messages[index].oneofs = message.oneofs.iter().map(|oneof| oneof.name.clone()).collect();
        Ok(())
    }

    fn fields(&mut self, scope: &str, fields: &[Field], features: Features) -> Result<Vec<FieldType>, InvalidSchema> {
        fields
            .iter()
            .map(|field| self.field(scope, field, features.with(&field.options)))
            .collect()
    }

    fn field(&mut self, scope: &str, field: &Field, features: Features) -> Result<FieldType, InvalidSchema> {
        let kind = self.kind(scope, field, features)?;
        let is_repeated = field.is_repeated();
        let label = match features.presence {
            _ if is_repeated => Some(Label::Repeated),
            Presence::Required => Some(Label::Required),
            _ => field.label,
        };
        let can_pack = !matches!(kind, Kind::Message(_) | Kind::Scalar(Scalar::String | Scalar::Bytes));
        let wants_packed = match option(&field.options, "packed") {
            Some(_) => is_set(&field.options, "packed"),
            None => features.is_packed,
        };
        let can_delimit = matches!(kind, Kind::Message(index) if !self.messages[index].is_entry);
        let is_explicit = label.is_some() || features.presence != Presence::Implicit;
        Ok(FieldType {
            name: field.name.clone(),
            json_name: match option(&field.options, "json_name") {
                Some(Value::Text(name)) => name.clone(),
                _ => camel_case(&field.name),
            },
            number: field.number,
            kind,
            label,
            is_group: can_delimit && (field.is_group || features.is_delimited),
            is_packed: is_repeated && can_pack && wants_packed,
            oneof: None,
            has_presence: !is_repeated && (is_explicit || matches!(kind, Kind::Message(_))),
            is_extension: false,
        })
    }

    fn kind(&mut self, scope: &str, field: &Field, mut features: Features) -> Result<Kind, InvalidSchema> {
        match &field.kind {
            TypeName::Plain(name) if field.is_group => self.find("", &joined(scope, name)).ok_or_else(|| unknown(name)),
            TypeName::Plain(name) => match Scalar::from_name(name) {
                Some(scalar) => Ok(Kind::Scalar(scalar)),
                None => self.find(scope, name).ok_or_else(|| unknown(name)),
            },
            TypeName::Map(key, value) => {
                features.is_delimited = false;
                let parts = [Field::of_entry("key", 1, key), Field::of_entry("value", 2, value)];
                let fields = self.fields(scope, &parts, features)?;
                let index = self.add(joined(scope, &entry_name(&field.name)), true);
                self.messages[index].fields = fields;
                Ok(Kind::Message(index))
            }
        }
    }

    fn services(&self, file: &File) -> Result<(), InvalidSchema> {
        for method in file.services.iter().flat_map(|service| &service.methods) {
            for kind in [&method.request, &method.response] {
                if let TypeName::Plain(name) = kind
                    && Scalar::from_name(name).is_none()
                    && self.find(file.package(), name).is_none()
                {
                    return Err(unknown(name));
                }
            }
        }
        Ok(())
    }

    /// Adds extensions to the fields of the message that they extend.
    fn extend(&mut self, scope: &str, extend: &Extend, features: Features) -> Result<(), InvalidSchema> {
        let extended = self.find(scope, &extend.name).ok_or_else(|| unknown(&extend.name))?;
        let mut fields = self.fields(scope, &extend.fields, features)?;
        for field in &mut fields {
            field.name = format!("[{}]", joined(scope, &field.name));
            field.json_name.clone_from(&field.name);
            // Even an empty list is shown only if a record has it.
            (field.is_extension, field.has_presence) = (true, true);
        }
        if let Kind::Message(index) = extended
            && !self.messages[index].is_entry
            && self.messages[index].well_known.is_none()
        {
            self.messages[index].fields.extend(fields);
        }
        Ok(())
    }
}

fn checked_name(name: String) -> Result<String, InvalidSchema> {
    if name.len() > MAX_NAME || name.matches('.').count() >= MAX_NAME_PARTS {
        return Err(InvalidSchema("A type has a name that is too long".to_owned()));
    }
    Ok(name)
}

fn unknown(name: &str) -> InvalidSchema {
    InvalidSchema(format!("Could not resolve type: {name}"))
}
