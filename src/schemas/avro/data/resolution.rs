//! Reads the records of one schema as those of another, by the rules of "Schema Resolution" in Avro's specification.
//!
//! Two schemas are compared once, which gives a step for each pair of types. A pair that does not match is a step too:
//! it fails only the records that use it.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use super::reader::Reader;
use super::union::has_twin;
use super::{Fault, Result};
use crate::InvalidData;
use crate::avro::Schema;
use crate::avro::logical::Logical;
use crate::avro::model::{Enum, Field, Names, Record, Shape, TypeId};
use crate::record::{Decoded, Dialect};
use crate::value::push_string;

/// The most pairs of types. Recursive schemas can have very many.
const MAX_STEPS: usize = 200_000;

type StepId = usize;

/// How to read the records of a writer's schema with a reader's schema.
#[derive(Debug)]
pub struct Resolution {
    writer: Schema,
    dialect: Dialect,
    /// The first is that of the whole record.
    steps: Vec<Step>,
}

#[derive(Debug)]
enum Step {
    /// Reads a type of the writer, and shows it as another.
    Simple(TypeId, Box<Shape>, Option<Logical>),
    /// For each of the writer's symbols the reader's, or why there is none.
    Symbols(Vec<std::result::Result<String, String>>),
    /// The items of an array or a map, and its brackets.
    Items(StepId, [char; 2]),
    /// A step for each branch of the writer's union.
    Branches(Vec<StepId>),
    /// A branch of the reader's union, with its name if the JSON has it.
    Branch(Option<String>, StepId),
    Record(Vec<WrittenField>, Vec<ShownField>),
    Mismatch(String),
}

#[derive(Debug)]
struct WrittenField {
    name: String,
    schema: TypeId,
    step: Option<StepId>,
}

#[derive(Debug)]
struct ShownField {
    name: String,
    source: Source,
}

#[derive(Debug)]
enum Source {
    /// The index of a field of the writer.
    Written(usize),
    /// The JSON of the default.
    Default(Arc<str>),
}

impl Resolution {
    pub fn new(writer: &Schema, reader: &Schema, dialect: Dialect) -> Self {
        let mut planner = Planner {
            writer,
            reader,
            dialect,
            pairs: Vec::new(),
            known: HashMap::new(),
            defaults: HashMap::new(),
        };
        planner.pair(writer.root, reader.root);
        let mut steps = Vec::new();
        while let Some(&(written, read)) = planner.pairs.get(steps.len()) {
            if planner.pairs.len() > MAX_STEPS {
                steps = vec![Step::Mismatch("the schemas are too large to be compared".to_owned())];
                break;
            }
            steps.push(planner.step(written, read).unwrap_or_else(Step::Mismatch));
        }
        Self {
            writer: writer.clone(),
            dialect,
            steps,
        }
    }

    pub(crate) fn writer(&self) -> &Schema {
        &self.writer
    }

    /// Converts a record of the writer's schema to the JSON of the reader's.
    ///
    /// # Errors
    /// The record does not fit the writer's schema, or has a value that the reader's cannot hold.
    pub fn decode(&self, record: &[u8]) -> std::result::Result<Decoded, InvalidData> {
        let mut reader = Reader::new(&self.writer, record, self.dialect);
        self.run(0, &mut reader)?;
        Ok(reader.finish())
    }

    /// This function recurses, so it does little itself, to keep its stack frame small.
    fn run(&self, step: StepId, reader: &mut Reader<'_>) -> Result<()> {
        // Two unions are one level, as they are without resolution.
        if let Step::Branch(name, inner) = &self.steps[step] {
            return reader.wrap(name.as_deref(), |reader| self.run(*inner, reader));
        }
        reader.enter()?;
        match &self.steps[step] {
            Step::Simple(id, shown, logical) => reader.simple(&self.writer.types[*id].shape, shown, *logical),
            Step::Symbols(symbols) => symbol(symbols, reader),
            Step::Items(inner, brackets) => reader.blocks(*brackets, |reader| self.run(*inner, reader)),
            Step::Branches(steps) => {
                let index = reader.branch_index(steps.len())?;
                self.run(steps[index], reader)
            }
            Step::Record(written, shown) => self.record(written, shown, reader),
            Step::Mismatch(why) => Err(Fault::new(why)),
            Step::Branch(..) => Ok(()),
        }?;
        reader.leave();
        Ok(())
    }

    fn record(&self, written: &[WrittenField], shown: &[ShownField], reader: &mut Reader<'_>) -> Result<()> {
        let start = reader.json.len();
        let mut spans = Vec::with_capacity(written.len());
        for field in written {
            let from = reader.json.len();
            let read = match field.step {
                Some(step) => self.run(step, reader),
                None => reader.value(field.schema),
            };
            if let Err(fault) = read {
                return Err(fault.inside(&field.name));
            }
            spans.push(from - start..reader.json.len() - start);
        }
        arrange(&mut reader.json, start, &spans, shown);
        Ok(())
    }
}

/// Replaces the values from `start` on with an object that has the reader's fields, in the reader's order.
fn arrange(json: &mut String, start: usize, spans: &[Range<usize>], fields: &[ShownField]) {
    let values = json.split_off(start);
    json.push('{');
    for (index, field) in fields.iter().enumerate() {
        if index > 0 {
            json.push(',');
        }
        push_string(json, &field.name);
        json.push(':');
        json.push_str(match &field.source {
            Source::Written(index) => &values[spans[*index].clone()],
            Source::Default(default) => default,
        });
    }
    json.push('}');
}

fn symbol(symbols: &[std::result::Result<String, String>], reader: &mut Reader<'_>) -> Result<()> {
    let symbol = symbols[reader.symbol_index(symbols.len())?].as_ref();
    push_string(&mut reader.json, symbol.map_err(Fault::new)?);
    Ok(())
}

/// Plans the steps. Nested pairs are planned later, because recursion would need too much stack.
struct Planner<'a> {
    writer: &'a Schema,
    reader: &'a Schema,
    dialect: Dialect,
    /// The types of the writer and the reader, for each step.
    pairs: Vec<(TypeId, TypeId)>,
    known: HashMap<(TypeId, TypeId), StepId>,
    /// The JSON of defaults, by the address of their field.
    defaults: HashMap<*const Field, Planned<Arc<str>>>,
}

/// The error says why two types do not match.
type Planned<T> = std::result::Result<T, String>;

impl Planner<'_> {
    fn pair(&mut self, written: TypeId, read: TypeId) -> StepId {
        *self.known.entry((written, read)).or_insert_with(|| {
            self.pairs.push((written, read));
            self.pairs.len() - 1
        })
    }

    fn step(&mut self, written: TypeId, read: TypeId) -> Planned<Step> {
        let (writer, reader) = (self.writer, self.reader);
        let (old, new) = (&writer.types[written].shape, &reader.types[read].shape);
        Ok(match (old, new) {
            (Shape::Union(branches), _) => Step::Branches(branches.iter().map(|id| self.pair(*id, read)).collect()),
            (_, Shape::Union(branches)) => self.branch(written, branches)?,
            _ if distance(old, new).is_none() => {
                return Err(format!("{} cannot be read as {}", describe(old), describe(new)));
            }
            (Shape::Array(old), Shape::Array(new)) => Step::Items(self.pair(*old, *new), ['[', ']']),
            (Shape::Map(old), Shape::Map(new)) => Step::Items(self.pair(*old, *new), ['{', '}']),
            (Shape::Record(old), Shape::Record(new)) => self.record(old, new)?,
            (Shape::Enum(old), Shape::Enum(new)) => symbols(old, new),
            _ => Step::Simple(written, Box::new(new.clone()), self.logical(written, read)?),
        })
    }

    /// Readable JSON shows what the writer meant. Avro's JSON has the bare number, which the reader would misread.
    fn logical(&self, written: TypeId, read: TypeId) -> Planned<Option<Logical>> {
        match (self.writer.logical[written], self.reader.logical[read]) {
            (old, new) if self.dialect == Dialect::Readable => Ok(old.or(new)),
            (Some(old), Some(new)) if !old.has_unit_of(new) => {
                Err("the value was written with another logical type or scale".to_owned())
            }
            _ => Ok(None),
        }
    }

    fn branch(&mut self, written: TypeId, branches: &[TypeId]) -> Planned<Step> {
        let (reader, old) = (self.reader, &self.writer.types[written].shape);
        let ranked = |id: &TypeId| Some((distance(old, &reader.types[*id].shape)?, *id));
        let Some((_, branch)) = branches.iter().filter_map(ranked).min_by_key(|(distance, _)| *distance) else {
            let names: Vec<_> = branches.iter().map(|id| reader.branches[*id].as_str()).collect();
            return Err(format!("{} cannot be read as {}", describe(old), names.join(" or ")));
        };
        let is_named = match self.dialect {
            Dialect::Readable => has_twin(reader, branches, branch),
            _ => !matches!(reader.types[branch].shape, Shape::Null),
        };
        let name = is_named.then(|| reader.branches[branch].clone());
        Ok(Step::Branch(name, self.pair(written, branch)))
    }

    fn record(&mut self, old: &Record, new: &Record) -> Planned<Step> {
        let places: HashMap<_, _> = old.fields.iter().zip(0..).map(|(field, n)| (&field.name, n)).collect();
        let skipped = |field: &Field| WrittenField {
            name: field.name.clone(),
            schema: field.schema,
            step: None,
        };
        let mut written: Vec<_> = old.fields.iter().map(skipped).collect();
        // A field's own name goes before the aliases of others.
        let mut sources: Vec<Option<usize>> = new.fields.iter().map(|f| places.get(&f.name).copied()).collect();
        for (index, field) in new.fields.iter().enumerate() {
            if sources[index].is_none() {
                let mut aliased = field.aliases.iter().filter_map(|alias| places.get(alias).copied());
                sources[index] = aliased.find(|place| !sources.contains(&Some(*place)));
            }
        }
        let mut shown = Vec::with_capacity(new.fields.len());
        for (field, place) in new.fields.iter().zip(sources) {
            let source = match place {
                Some(place) => {
                    written[place].step = Some(self.pair(old.fields[place].schema, field.schema));
                    Source::Written(place)
                }
                None => Source::Default(self.default(field)?),
            };
            shown.push(ShownField {
                name: field.name.clone(),
                source,
            });
        }
        Ok(Step::Record(written, shown))
    }

    fn default(&mut self, field: &Field) -> Planned<Arc<str>> {
        let (schema, dialect, name) = (self.reader, self.dialect, &field.name);
        let json = |default| schema.default_json(field.schema, default, dialect).map(Arc::from);
        let planned = || match &field.default {
            Some(default) => json(default).map_err(|fault| super::wrong_default(&fault).inside(name).to_string()),
            None => Err(format!("the field {name} was not written, and has no default")),
        };
        let known = self.defaults.entry(std::ptr::from_ref(field));
        known.or_insert_with(planned).clone()
    }
}

fn symbols(old: &Enum, new: &Enum) -> Step {
    let known: std::collections::HashSet<_> = new.symbols.iter().collect();
    let shown = |symbol: &String| {
        let shown = known.get(symbol).copied().or(new.default.as_ref()).cloned();
        shown.ok_or_else(|| {
            format!(
                "{} has neither the symbol {symbol} nor a default",
                new.names.name.full()
            )
        })
    };
    Step::Symbols(old.symbols.iter().map(shown).collect())
}

/// How closely the reader's type matches the writer's: 0 if it is the same. `None` if it does not match.
fn distance(old: &Shape, new: &Shape) -> Option<u8> {
    match (old, new) {
        (Shape::Fixed(old), Shape::Fixed(new)) if old.size != new.size => None,
        _ if old.type_name() == new.type_name() => match (old.names(), new.names()) {
            (Some(old), Some(new)) => name_distance(old, new),
            _ => Some(0),
        },
        (Shape::Int, Shape::Long | Shape::Float | Shape::Double)
        | (Shape::Long, Shape::Float | Shape::Double)
        | (Shape::Float, Shape::Double)
        | (Shape::String, Shape::Bytes)
        | (Shape::Bytes, Shape::String) => Some(1),
        _ => None,
    }
}

fn name_distance(old: &Names, new: &Names) -> Option<u8> {
    let matches = [
        new.name == old.name,
        new.aliases.contains(&old.name),
        new.name.short == old.name.short,
        new.aliases.iter().any(|alias| alias.short == old.name.short),
    ];
    (0..).zip(matches).find(|(_, is_match)| *is_match).map(|(n, _)| n)
}

fn describe(shape: &Shape) -> String {
    match shape {
        Shape::Fixed(fixed) => format!("{} ({} bytes)", shape.branch_name(), fixed.size),
        _ => shape.branch_name(),
    }
}
