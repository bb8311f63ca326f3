//! Unfolds a blueprint into makers. What may be left out and cannot be made is left out, which also ends recursion.

mod scalars;

use std::collections::{BTreeSet, HashMap};
use std::ops::RangeInclusive;

use kt_records::path::{Part, Step};
use kt_schemas::blueprint::{Blueprint, Branch, Field, Form, FormId, List, Presence, Size, quoted};

use crate::maker::{Maker, Slot};
use crate::{Error, Random, Result, Rule, Setting};

/// Below this depth, and after so many values, only what is required is made.
const AMPLE_DEPTH: usize = 8;
const AMPLE_VALUES: usize = 3000;
const MAX_DEPTH: usize = 120;
const MAX_VALUES: usize = 200_000;
const MAX_ITEMS: usize = 100_000;
const ENDLESS: &str = "it contains itself recursively, without a base case";

pub struct Compiled {
    pub maker: Maker,
    /// Whether the maker may break the schema.
    pub needs_check: bool,
    /// Whether it writes the key's number, so that different numbers give different results.
    pub is_numbered: bool,
    /// Why fields are always left out, or may repeat.
    pub notes: Vec<String>,
}

pub struct Task<'a> {
    pub blueprint: &'a Blueprint,
    pub part: Part,
    /// What the schema calls its records.
    pub name: &'a str,
    pub settings: Vec<&'a Setting>,
    /// A field that every record must have.
    pub required: Option<&'a [Step]>,
    /// The most records, or keys.
    pub count: u64,
}

struct Compiler<'a> {
    task: &'a Task<'a>,
    random: Random,
    path: Vec<Step>,
    /// The forms that the current one is in.
    around: Vec<FormId>,
    values: usize,
    /// The settings whose fields exist, by their text.
    used: BTreeSet<&'a str>,
    /// Whether a field has the key's number.
    is_numbered: bool,
    needs_check: bool,
    notes: Vec<String>,
    /// For the error about a field that does not exist.
    fields: Vec<String>,
}

pub fn compile(task: &Task<'_>, random: Random) -> Result<Compiled> {
    let mut compiler = Compiler {
        task,
        random,
        path: Vec::new(),
        around: Vec::new(),
        values: 0,
        used: BTreeSet::new(),
        is_numbered: false,
        needs_check: task.blueprint.is_partial,
        notes: Vec::new(),
        fields: Vec::new(),
    };
    let maker = compiler.value(task.blueprint.root)?;
    if let Some(unused) = task
        .settings
        .iter()
        .find(|setting| !compiler.used.contains(setting.text.as_str()))
    {
        return Err(unused.error(match compiler.fields.is_empty() {
            true => format!("the {} has no fields", compiler.field()),
            false => format!(
                "there is no such field, or another --set covers it; there are {}",
                compiler.fields.join(", ")
            ),
        }));
    }
    Ok(Compiled {
        maker,
        needs_check: compiler.needs_check,
        is_numbered: compiler.is_numbered,
        notes: compiler.notes,
    })
}

impl<'a> Compiler<'a> {
    fn field(&self) -> String {
        let mut text = if self.task.part == Part::Key { "key" } else { "value" }.to_owned();
        for step in &self.path {
            match step {
                Step::Field(name) => text.extend([".", name]),
                Step::Each | Step::Index(_) => text.push_str("[]"),
            }
        }
        text
    }

    fn refuse(&self, why: impl Into<String>) -> Error {
        Error::Unsatisfiable {
            field: self.field(),
            why: why.into(),
        }
    }

    fn setting(&self) -> Option<&'a Setting> {
        self.task
            .settings
            .iter()
            .copied()
            .find(|setting| setting.steps == self.path)
    }

    /// Whether a setting is about this value or a part of it.
    fn is_set(&self) -> bool {
        let paths = self.task.settings.iter().map(|setting| &setting.steps[..]);
        paths.chain(self.task.required).any(|path| path.starts_with(&self.path))
    }

    fn is_ample(&self) -> bool {
        (self.path.len() > AMPLE_DEPTH || self.values > AMPLE_VALUES) && !self.is_set()
    }

    fn at<T>(&mut self, step: Step, work: impl FnOnce(&mut Self) -> T) -> T {
        self.path.push(step);
        let result = work(self);
        self.path.pop();
        result
    }

    fn value(&mut self, id: FormId) -> Result<Maker> {
        self.values += 1;
        if self.values > MAX_VALUES || self.around.len() > MAX_DEPTH {
            return Err(self.refuse("the record would have too many values"));
        }
        let form = &self.task.blueprint.forms[id];
        // A type is in itself once, and a choice on the way there gets another turn to end that.
        let turns = if matches!(form, Form::Choice(_)) { 3 } else { 2 };
        if self.around.iter().filter(|outer| **outer == id).count() >= turns {
            return Err(self.refuse(ENDLESS));
        }
        self.around.push(id);
        let made = match (form, self.setting()) {
            (Form::Choice(branches), _) => self.choice(branches),
            (_, Some(setting)) => {
                self.used.insert(&setting.text);
                self.by_rule(form, &setting.rule).map_err(|why| setting.error(why))
            }
            (Form::Object(fields), None) => self.object(fields),
            (Form::List(list), None) => self.list(list),
            (Form::Map { keys, values, size }, None) => self.map(*keys, *values, *size),
            (_, None) => self.scalar(form).map_err(|why| self.refuse(why)),
        };
        self.around.pop();
        made
    }

    /// `None` if a value that is not required is left out.
    fn unless_left_out(&mut self, id: FormId, is_required: bool) -> Result<Option<Maker>> {
        if is_required || self.is_set() {
            return self.value(id).map(Some);
        }
        if self.is_ample() || matches!(self.task.blueprint.forms[id], Form::Impossible(_)) {
            return Ok(None);
        }
        Ok(self.value(id).map_err(|e| self.note(&e)).ok())
    }

    fn note(&mut self, e: &Error) {
        if let Error::Unsatisfiable { field, why } = e
            && why != ENDLESS
            && self.notes.len() < 10
        {
            self.notes.push(format!("skipping {field}: {why}"));
        }
    }

    fn choice(&mut self, branches: &[Branch]) -> Result<Maker> {
        let is_null = |branch: &&Branch| matches!(self.task.blueprint.forms[branch.form], Form::Null);
        let (nulls, others): (Vec<_>, Vec<_>) = branches.iter().partition(is_null);
        let wants_null = self.setting().is_some_and(|setting| matches!(setting.rule, Rule::Null));
        if let Some(null) = nulls
            .first()
            .filter(|_| wants_null || others.is_empty() || self.is_ample())
        {
            return self.value(null.form);
        }
        let (mut makers, mut failure) = (Vec::new(), None);
        for branch in others {
            match (self.value(branch.form), &branch.name) {
                (Ok(maker), Some(name)) => makers.push(Maker::Object(vec![Slot {
                    fields: vec![(quoted(name) + ":", maker)],
                    is_optional: false,
                }])),
                (Ok(maker), None) => makers.push(maker),
                (Err(e), _) => failure = Some(e),
            }
            if !makers.is_empty() && self.is_ample() {
                break;
            }
        }
        let may_be_null = !nulls.is_empty() && !self.is_set();
        let maker = match (makers.len(), failure) {
            (0, Some(e)) if may_be_null => {
                self.note(&e);
                return Ok(Maker::constant("null"));
            }
            (0, failure) => return Err(failure.unwrap_or_else(|| self.refuse("its types contradict each other"))),
            (1, _) => makers.remove(0),
            _ => Maker::Choice(makers),
        };
        Ok(if may_be_null && self.varies() {
            Maker::Nullable(Box::new(maker))
        } else {
            maker
        })
    }

    /// Keys stay whole, so that they differ, and so do whole values and their ids.
    fn varies(&self) -> bool {
        self.task.part == Part::Value && !self.path.is_empty() && !self.is_id()
    }

    fn is_id(&self) -> bool {
        matches!(&self.path[..], [Step::Field(name)] if name.eq_ignore_ascii_case("id"))
    }

    fn object(&mut self, fields: &[Field]) -> Result<Maker> {
        let step = |field: &Field| Step::Field(field.name.clone());
        let are_set = Vec::from_iter(fields.iter().map(|field| self.at(step(field), |own| own.is_set())));
        let chosen = Vec::from_iter(
            fields
                .iter()
                .zip(&are_set)
                .filter(|(_, is_set)| **is_set)
                .map(|(field, _)| field.presence),
        );
        let (mut slots, mut oneofs) = (Vec::<Slot>::new(), HashMap::new());
        for (field, is_set) in fields.iter().zip(are_set) {
            if matches!(field.presence, Presence::OneOf(_)) && chosen.contains(&field.presence) && !is_set {
                continue;
            }
            let Some(maker) = self.at(step(field), |own| own.member(field))? else {
                continue;
            };
            let place = match field.presence {
                Presence::OneOf(oneof) => *oneofs.entry(oneof).or_insert(slots.len()),
                Presence::Required | Presence::Optional => slots.len(),
            };
            if place == slots.len() {
                let is_optional =
                    field.presence == Presence::Optional && !is_set && self.at(step(field), |own| own.varies());
                slots.push(Slot {
                    fields: Vec::new(),
                    is_optional,
                });
            }
            slots[place].fields.push((quoted(&field.name) + ":", maker));
        }
        Ok(Maker::Object(slots))
    }

    fn member(&mut self, field: &Field) -> Result<Option<Maker>> {
        if self.fields.len() < 40 && !self.fields.contains(&self.field()) {
            self.fields.push(self.field());
        }
        let is_required = field.presence == Presence::Required;
        let wants_null = self.setting().is_some_and(|setting| matches!(setting.rule, Rule::Null));
        match self.unless_left_out(field.form, is_required) {
            Err(_) if wants_null && !is_required => Ok(None),
            made => made,
        }
    }

    /// From `usual` on, as far as that is allowed.
    fn sizes(&self, size: Size, usual: usize) -> Result<RangeInclusive<usize>> {
        if size.min > size.max.min(MAX_ITEMS) {
            return Err(self.refuse(format!(
                "it needs {} items, but may have only {}",
                size.min,
                size.max.min(MAX_ITEMS)
            )));
        }
        let min = usual.clamp(size.min, size.max);
        Ok(min..=size.max.min(min + 2))
    }

    fn list(&mut self, list: &List) -> Result<Maker> {
        let (mut items, mut size) = (Vec::new(), list.size);
        if !list.first.is_empty() {
            size.max = size.max.min(list.first.len().max(size.min));
        }
        for id in list.first.iter().chain([&list.rest]).take(size.max) {
            let Some(item) = self.at(Step::Each, |own| own.unless_left_out(*id, items.len() < size.min))? else {
                size.max = items.len();
                break;
            };
            items.push(item);
        }
        Ok(Maker::List {
            size: self.sizes(size, list.first.len().max(1))?,
            items,
            is_unique: list.is_unique,
        })
    }

    fn map(&mut self, keys: FormId, values: FormId, size: Size) -> Result<Maker> {
        let keys = self.at(Step::Field("(keys)".to_owned()), |own| {
            own.unless_left_out(keys, size.min > 0)
        })?;
        let values = self.at(Step::Each, |own| own.unless_left_out(values, size.min > 0))?;
        Ok(match keys.zip(values) {
            Some((keys, values)) => Maker::Map {
                keys: Box::new(keys),
                values: Box::new(values),
                size: self.sizes(size, 1)?,
            },
            None => Maker::constant("{}"),
        })
    }
}
