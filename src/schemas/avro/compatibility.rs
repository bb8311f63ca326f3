//! Whether records of one schema can be read with another.
//!
//! The rules are those of Apache Avro, down to a quirk: when a pair of types is compared again, its faults keep the
//! path of the first time.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::model::{Enum, Field, Names, Record, Shape, TypeId, Types};
use crate::Direction;
use crate::value::MAX_DEPTH;

/// The maximum number of faults to report. A type that is used in many places repeats its faults in each.
const MAX_FAULTS: usize = 1000;
/// Schemas with more pairs of types to compare are refused. Large unions have very many.
const MAX_PAIRS: usize = 200_000;

pub struct Comparison<'a> {
    reader: &'a Types,
    writer: &'a Types,
    direction: Direction,
    /// The faults of pairs. Pairs that are still being compared have none.
    known: HashMap<(TypeId, TypeId), Faults>,
    path: Vec<String>,
    depth: usize,
}

type Faults = Rc<[Fault]>;

enum Fault {
    Here(String),
    /// The faults of a nested pair of types.
    Inside(Faults),
}

impl<'a> Comparison<'a> {
    pub fn new(reader: &'a Types, writer: &'a Types, direction: Direction) -> Self {
        Self {
            reader,
            writer,
            direction,
            known: HashMap::new(),
            path: Vec::new(),
            depth: 0,
        }
    }

    pub fn faults(mut self, reader: TypeId, writer: TypeId) -> Vec<String> {
        let faults = self.pair(reader, writer);
        if self.known.len() > MAX_PAIRS {
            return vec!["The schemas are too large to be compared".to_owned()];
        }
        let mut texts = Vec::new();
        collect(&faults, &mut texts);
        texts
    }

    fn pair(&mut self, reader: TypeId, writer: TypeId) -> Faults {
        if let Some(known) = self.known.get(&(reader, writer)) {
            return known.clone();
        }
        // Two recursive schemas can have very many pairs inside each other.
        if self.depth > MAX_DEPTH || self.known.len() > MAX_PAIRS {
            return Rc::default();
        }
        self.known.insert((reader, writer), Rc::default());
        self.depth += 1;
        let faults: Faults = self.compare(reader, writer).into();
        self.depth -= 1;
        self.known.insert((reader, writer), faults.clone());
        faults
    }

    /// The faults of types nested in the current ones.
    fn inside(&mut self, step: &str, reader: TypeId, writer: TypeId) -> Vec<Fault> {
        self.path.push(step.to_owned());
        let faults = self.pair(reader, writer);
        self.path.pop();
        if faults.is_empty() {
            Vec::new()
        } else {
            vec![Fault::Inside(faults)]
        }
    }

    /// Whether a type can be read. Faults inside it are not reported, so their path does not matter.
    fn can_read(&mut self, reader: TypeId, writer: TypeId) -> bool {
        let path = std::mem::take(&mut self.path);
        let faults = self.pair(reader, writer);
        self.path = path;
        faults.is_empty()
    }

    /// This function recurses, so it does little itself, to keep its stack frame small.
    fn compare(&mut self, reader: TypeId, writer: TypeId) -> Vec<Fault> {
        let (readers, writers) = (self.reader, self.writer);
        match (&readers[reader].shape, &writers[writer].shape) {
            (Shape::Union(_), Shape::Union(branches)) => self.branches(reader, branches),
            (_, Shape::Union(branches)) => {
                let mut faults = Vec::new();
                for (index, &branch) in branches.iter().enumerate() {
                    faults.extend(self.inside(&index.to_string(), reader, branch));
                }
                faults
            }
            (Shape::Union(branches), _) => {
                let is_read = branches.iter().any(|&branch| self.can_read(branch, writer));
                if is_read {
                    Vec::new()
                } else {
                    vec![self.missing_branch(None, writer)]
                }
            }
            (Shape::Array(new), Shape::Array(old)) => self.inside("items", *new, *old),
            (Shape::Map(new), Shape::Map(old)) => self.inside("values", *new, *old),
            (Shape::Record(new), Shape::Record(old)) => self.records(new, old, writer),
            (new, old) => self.simple(new, old),
        }
    }

    /// Types that contain no others.
    fn simple(&self, reader: &Shape, writer: &Shape) -> Vec<Fault> {
        match (reader, writer) {
            (Shape::Fixed(new), Shape::Fixed(old)) => {
                let mut faults = Vec::from_iter(self.names(&new.names, &old.names));
                if new.size != old.size {
                    let (a, b) = (self.direction.reader(), self.direction.writer());
                    let path = self.path_to("size");
                    let description = format!(
                        "The size of FIXED type field at path '{path}' in the {a} schema does not match with the {b} schema"
                    );
                    let sizes = format!("expected: {}, found: {}", old.size, new.size);
                    faults.push(fault("FIXED_SIZE_MISMATCH", &description, &sizes));
                }
                faults
            }
            (Shape::Enum(new), Shape::Enum(old)) => self
                .names(&new.names, &old.names)
                .into_iter()
                .chain(self.symbols(new, old))
                .collect(),
            (new, old) if new.type_name() == old.type_name() || promotes(old, new) => Vec::new(),
            (new, old) => {
                let description = format!(
                    "The type (path '{}') of a field in the {} schema does not match with the {} schema",
                    self.path_here(),
                    self.direction.reader(),
                    self.direction.writer()
                );
                let (new, old) = (new.type_name().to_uppercase(), old.type_name().to_uppercase());
                let types = format!("reader type: {new} not compatible with writer type: {old}");
                vec![fault("TYPE_MISMATCH", &description, &types)]
            }
        }
    }

    /// Two unions. The reader's must accept each branch of the writer's.
    fn branches(&mut self, reader: TypeId, branches: &[TypeId]) -> Vec<Fault> {
        let mut faults = Vec::new();
        for (index, &branch) in branches.iter().enumerate() {
            if !self.can_read(reader, branch) {
                faults.push(self.missing_branch(Some(index), branch));
            }
        }
        faults
    }

    fn records(&mut self, reader: &Record, writer: &Record, id: TypeId) -> Vec<Fault> {
        let mut faults = Vec::from_iter(self.names(&reader.names, &writer.names));
        let written: HashMap<_, _> = writer.fields.iter().map(|field| (&field.name, field.schema)).collect();
        self.path.push("fields".to_owned());
        for (index, field) in reader.fields.iter().enumerate() {
            self.path.push(index.to_string());
            faults.extend(self.field(field, &written, id));
            self.path.pop();
        }
        self.path.pop();
        faults
    }

    fn field(&mut self, field: &Field, written: &HashMap<&String, TypeId>, record: TypeId) -> Vec<Fault> {
        let (a, b) = (self.direction.reader(), self.direction.writer());
        let names = std::iter::once(&field.name).chain(&field.aliases);
        let mut matching = names.filter_map(|name| written.get(name));
        match (matching.next(), matching.next()) {
            (Some(&written), None) => self.inside("type", field.schema, written),
            (Some(_), Some(_)) => {
                vec![Fault::Here(format!(
                    "The field '{}' in the {a} schema matches several fields in the {b} schema",
                    field.name
                ))]
            }
            _ if field.default.is_some() => Vec::new(),
            // Avro takes an enum's default for the field's, but then compares the enum with the whole record.
            _ if matches!(&self.reader[field.schema].shape, Shape::Enum(symbols) if symbols.default.is_some()) => {
                self.inside("type", field.schema, record)
            }
            _ => {
                let (name, path) = (&field.name, self.path_here());
                let description = format!(
                    "The field '{name}' at path '{path}' in the {a} schema has no default value and is missing in the {b} schema"
                );
                vec![fault("READER_FIELD_MISSING_DEFAULT_VALUE", &description, name)]
            }
        }
    }

    fn names(&self, reader: &Names, writer: &Names) -> Option<Fault> {
        let expected = writer.name.full();
        let is_alias = reader
            .aliases
            .iter()
            .any(|alias| alias.full() == expected && (alias.namespace.is_some() || reader.name.namespace.is_none()));
        if reader.name.short == writer.name.short || is_alias {
            return None;
        }
        let description = format!("The name of the schema has changed (path '{}')", self.path_to("name"));
        Some(fault("NAME_MISMATCH", &description, &format!("expected: {expected}")))
    }

    fn symbols(&self, reader: &Enum, writer: &Enum) -> Option<Fault> {
        let read: BTreeSet<_> = reader.symbols.iter().map(String::as_str).collect();
        let written: BTreeSet<_> = writer.symbols.iter().map(String::as_str).collect();
        let missing: Vec<_> = written.difference(&read).copied().collect();
        if missing.is_empty() || reader.default.is_some() {
            return None;
        }
        let missing = format!("[{}]", missing.join(", "));
        let description = format!(
            "The {} schema is missing enum symbols '{missing}' at path '{}' in the {} schema",
            self.direction.reader(),
            self.path_to("symbols"),
            self.direction.writer()
        );
        Some(fault("MISSING_ENUM_SYMBOLS", &description, &missing))
    }

    fn missing_branch(&self, index: Option<usize>, branch: TypeId) -> Fault {
        let path = index.map_or_else(|| self.path_here(), |index| self.path_to(&index.to_string()));
        let description = format!(
            "The {} schema is missing a type inside a union field at path '{path}' in the {} schema",
            self.direction.reader(),
            self.direction.writer()
        );
        let lacking = self.writer[branch].shape.type_name().to_uppercase();
        fault(
            "MISSING_UNION_BRANCH",
            &description,
            &format!("reader union lacking writer type: {lacking}"),
        )
    }

    fn path_here(&self) -> String {
        format!("/{}", self.path.join("/"))
    }

    fn path_to(&self, step: &str) -> String {
        if self.path.is_empty() {
            format!("/{step}")
        } else {
            format!("{}/{step}", self.path_here())
        }
    }
}

fn fault(kind: &str, description: &str, information: &str) -> Fault {
    Fault::Here(format!(
        "{{errorType:'{kind}', description:'{description}', additionalInfo:'{information}'}}"
    ))
}

fn collect(faults: &[Fault], texts: &mut Vec<String>) {
    for fault in faults {
        match fault {
            _ if texts.len() >= MAX_FAULTS => return,
            Fault::Here(text) => texts.push(text.clone()),
            Fault::Inside(faults) => collect(faults, texts),
        }
    }
}

/// Whether Avro converts a primitive while it reads.
fn promotes(written: &Shape, read: &Shape) -> bool {
    matches!(
        (written, read),
        (Shape::Int, Shape::Long | Shape::Float | Shape::Double)
            | (Shape::Long, Shape::Float | Shape::Double)
            | (Shape::Float, Shape::Double)
            | (Shape::String, Shape::Bytes)
            | (Shape::Bytes, Shape::String)
    )
}
