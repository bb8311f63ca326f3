//! Why one schema cannot read the records of another, in the registry's words.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};

use super::Schema;
use super::pool::{FieldType, Kind, MessageType, Scalar, joined};
use super::tree::{Label, Message};
use crate::Direction;

/// How far messages of imported files are followed.
const MAX_DEPTH: usize = 100;

pub fn faults(reader: &Schema, writer: &Schema, direction: Direction) -> Vec<String> {
    let mut comparison = Comparison {
        reader,
        writer,
        names: (direction.reader(), direction.writer()),
        faults: Vec::new(),
        compared: HashMap::new(),
    };
    comparison.run();
    comparison.faults
}

struct Comparison<'a> {
    reader: &'a Schema,
    writer: &'a Schema,
    /// What the descriptions of faults call the two: "new" and "old".
    names: (&'static str, &'static str),
    faults: Vec<String>,
    /// The pairs of messages that fields have led to, and whether they fit. Those still being compared do.
    compared: HashMap<(usize, usize), bool>,
}

/// The messages that a field holds, as indexes in the two pools.
struct Pair {
    path: String,
    depth: usize,
    reader: usize,
    writer: usize,
}

impl Comparison<'_> {
    fn run(&mut self) {
        let (reader, writer) = (self.reader, self.writer);
        let (read, written) = self.names;
        let (reader_package, writer_package) = (reader.file.package(), writer.file.package());
        if reader_package != writer_package {
            self.fault(
                "PACKAGE_CHANGED",
                format!("The package at '#/' in the {read} schema does not match the package in the {written} schema"),
            );
        }
        self.messages(
            "#",
            (reader_package, &reader.file.messages),
            (writer_package, &writer.file.messages),
        );
    }

    fn fault(&mut self, kind: &str, description: String) {
        self.faults
            .push(format!("{{errorType:\"{kind}\", description:\"{description}\"}}"));
    }

    /// Compares messages by their names. The strings are the scopes that contain them.
    fn messages(&mut self, path: &str, reader: (&str, &[Message]), writer: (&str, &[Message])) {
        let (read, written) = self.names;
        let readable: HashMap<_, _> = reader.1.iter().map(|message| (&message.name, message)).collect();
        for message in writer.1.iter().filter(|message| !message.is_map_entry()) {
            let path = format!("{path}/{}", message.name);
            let Some(readable) = readable.get(&message.name) else {
                let why =
                    format!("The {read} schema is missing a MESSAGE type at path '{path}' in the {written} schema");
                self.fault("MESSAGE_REMOVED", why);
                continue;
            };
            let scopes = (joined(reader.0, &message.name), joined(writer.0, &message.name));
            let places = (
                self.reader.pool.find("", &scopes.0),
                self.writer.pool.find("", &scopes.1),
            );
            if let (Some(Kind::Message(reader)), Some(Kind::Message(writer))) = places {
                self.fields(&Pair {
                    path: path.clone(),
                    depth: 0,
                    reader,
                    writer,
                });
            }
            self.messages(&path, (&scopes.0, &readable.messages), (&scopes.1, &message.messages));
        }
    }

    fn fields(&mut self, pair: &Pair) {
        let (read, written) = self.names;
        let reader = Members::new(&self.reader.pool.messages[pair.reader]);
        let writer = Members::new(&self.writer.pool.messages[pair.writer]);
        for (number, field) in &writer.outside_oneofs {
            let path = format!("{}/{number}", pair.path);
            if let Some(readable) = reader.outside_oneofs.get(number) {
                self.types(&path, pair.depth, readable, field);
            } else if field.label == Some(Label::Required) {
                let why =
                    format!("The {read} schema is missing a required field at path: '{path}' in the {written} schema");
                self.fault("REQUIRED_FIELD_REMOVED", why);
            }
        }
        for (number, field) in &reader.outside_oneofs {
            if field.label == Some(Label::Required) && !writer.outside_oneofs.contains_key(number) {
                let why = format!(
                    "A required field  at path '{}/{number}' in the {read} schema is missing in the {written} schema",
                    pair.path
                );
                self.fault("REQUIRED_FIELD_ADDED", why);
            }
        }
        for (name, members) in &reader.oneofs {
            let path = format!("{}/{name}", pair.path);
            let moved = members
                .keys()
                .filter(|number| writer.outside_oneofs.contains_key(number))
                .count();
            let was_in_oneof = |number| writer.oneofs.values().any(|members| members.contains_key(number));
            if moved > 1 {
                let why = format!(
                    "Multiple fields in the oneof at path '{path}' in the {read} schema are outside a oneof in the \
                     {written} schema"
                );
                self.fault("MULTIPLE_FIELDS_MOVED_TO_ONEOF", why);
            } else if moved == 1 && members.keys().any(was_in_oneof) {
                let why = format!(
                    "A field in the oneof at path '{path}' in the {read} schema is outside an existing oneof in the \
                     {written} schema"
                );
                self.fault("FIELD_MOVED_TO_EXISTING_ONEOF", why);
            }
            let Some(known) = writer.oneofs.get(name) else { continue };
            for (number, field) in known {
                let path = format!("{path}/{number}");
                if let Some(readable) = members.get(number) {
                    self.types(&path, pair.depth, readable, field);
                } else if let Some(readable) = reader.outside_oneofs.get(number) {
                    self.types(&path, pair.depth, readable, field);
                } else {
                    let why =
                        format!("The {read} schema is missing a oneof field at path '{path}' in the {written} schema");
                    self.fault("ONEOF_FIELD_REMOVED", why);
                }
            }
        }
    }

    fn types(&mut self, path: &str, depth: usize, reader: &FieldType, writer: &FieldType) {
        let (read, written) = self.names;
        match (reader.kind, writer.kind) {
            (Kind::Message(readable), Kind::Message(known)) => {
                let new = &self.reader.pool.messages[readable];
                let old = &self.writer.pool.messages[known];
                if new.is_entry && old.is_entry {
                    for (new, old) in new.fields.iter().zip(&old.fields) {
                        // An entry that is spelled out may have labels, which mean nothing.
                        let plain = |field: &FieldType| FieldType {
                            label: None,
                            ..field.clone()
                        };
                        if depth <= MAX_DEPTH {
                            self.types(path, depth + 1, &plain(new), &plain(old));
                        }
                    }
                } else if new.is_entry || old.is_entry {
                    self.report_kind_change(path);
                } else if without_package(&new.name, self.reader) != without_package(&old.name, self.writer)
                    || self.reader.pool.is_imported(readable) && !self.imported_fits(depth + 1, readable, known)
                {
                    let why = format!(
                        "The type of a MESSAGE field at path '{path}' in the {read} schema does not match its type in \
                         the {written} schema"
                    );
                    self.fault("FIELD_NAMED_TYPE_CHANGED", why);
                } else if reader.is_group != writer.is_group {
                    self.report_kind_change(path);
                } else if reader.is_group && !self.reader.pool.is_imported(readable) {
                    self.fits(&Pair {
                        path: path.to_owned(),
                        depth: depth + 1,
                        reader: readable,
                        writer: known,
                    });
                }
            }
            (Kind::Message(_), _) | (_, Kind::Message(_)) => self.report_kind_change(path),
            (new, old) if wire_equivalent(new) != wire_equivalent(old) => {
                let why = format!(
                    "The kind of a SCALAR field at path '{path}' in the {read} schema does not match its kind in the \
                     {written} schema"
                );
                self.fault("FIELD_SCALAR_KIND_CHANGED", why);
            }
            // A field without a label fits all. Strings and bytes are encoded alike with each label.
            (kind, _)
                if wire_equivalent(kind) != Scalar::String
                    && reader.label.zip(writer.label).is_some_and(|(new, old)| new != old) =>
            {
                let why = format!(
                    "The label for a NUMERIC field at path '{path}' in the {read} schema does not match its label in \
                     the {written} schema"
                );
                self.fault("FIELD_NUMERIC_LABEL_CHANGED", why);
            }
            _ => {}
        }
    }

    /// Compares the two versions of a message from another file. Its faults have its own name as their path.
    fn imported_fits(&mut self, depth: usize, reader: usize, writer: usize) -> bool {
        let name = &self.reader.pool.messages[reader].name;
        let path = format!("#/{}", name.rsplit('.').next().unwrap_or_default());
        self.fits(&Pair {
            path,
            depth,
            reader,
            writer,
        })
    }

    /// Adds the faults of a pair of messages, the first time only.
    fn fits(&mut self, pair: &Pair) -> bool {
        let key = (pair.reader, pair.writer);
        if let Some(fits) = self.compared.get(&key) {
            return *fits;
        }
        let before = self.faults.len();
        if pair.depth <= MAX_DEPTH {
            self.compared.insert(key, true);
            self.fields(pair);
            self.compared.insert(key, self.faults.len() == before);
        }
        self.faults.len() == before
    }

    fn report_kind_change(&mut self, path: &str) {
        let (read, written) = self.names;
        let why =
            format!("The type of a field at path '{path}' in the {read} schema does not match the {written} schema");
        self.fault("FIELD_KIND_CHANGED", why);
    }
}

/// The fields of a message by number: those outside of oneofs, and those of each oneof.
struct Members<'a> {
    outside_oneofs: BTreeMap<i32, &'a FieldType>,
    oneofs: BTreeMap<&'a str, BTreeMap<i32, &'a FieldType>>,
}

impl<'a> Members<'a> {
    fn new(message: &'a MessageType) -> Self {
        let mut members = Self {
            outside_oneofs: BTreeMap::new(),
            oneofs: BTreeMap::new(),
        };
        for field in &message.fields {
            let group = match field.oneof {
                Some(oneof) => members.oneofs.entry(&message.oneofs[oneof]).or_default(),
                None => &mut members.outside_oneofs,
            };
            group.insert(field.number, field);
        }
        members
    }
}

fn without_package<'a>(name: &'a str, schema: &Schema) -> &'a str {
    name.strip_prefix(schema.file.package())
        .and_then(|rest| rest.strip_prefix('.'))
        .unwrap_or(name)
}

/// Types that can read each other's values have one representative.
fn wire_equivalent(kind: Kind) -> Scalar {
    match kind {
        Kind::Scalar(scalar) => match scalar {
            Scalar::Int64 | Scalar::Uint64 | Scalar::Uint32 | Scalar::Bool => Scalar::Int32,
            Scalar::Sint64 => Scalar::Sint32,
            Scalar::Bytes => Scalar::String,
            Scalar::Sfixed32 => Scalar::Fixed32,
            Scalar::Sfixed64 => Scalar::Fixed64,
            other => other,
        },
        Kind::Enum(_) | Kind::Message(_) => Scalar::Int32,
    }
}
