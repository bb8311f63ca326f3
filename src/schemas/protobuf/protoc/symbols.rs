//! Everything that has a name, and what a name means in a place.

use std::collections::{HashMap, HashSet};

use super::Fault;
use crate::protobuf::features::{Exports, Features};
use crate::protobuf::pool::{entry_name, joined};
use crate::protobuf::tree::{Enum, Extend, Field, File, Message, Visibility};

#[derive(Debug, Clone, Copy)]
pub enum Symbol<'a> {
    Package,
    Message(&'a Message),
    /// The message that a map declares for its entries.
    Entry,
    Enum {
        declared: &'a Enum,
        is_closed: bool,
    },
    Extension(&'a Extend, &'a Field),
    Service,
    /// A field, a oneof, a value of an enum, or a method.
    Member,
}

impl Symbol<'_> {
    fn is_type(self) -> bool {
        matches!(self, Self::Message(_) | Self::Entry | Self::Enum { .. })
    }

    fn has_members(self) -> bool {
        self.is_type() || matches!(self, Self::Package | Self::Service)
    }
}

#[derive(Debug, Clone)]
pub struct Defined<'a> {
    /// With the package.
    pub name: String,
    pub symbol: Symbol<'a>,
    /// The index of its file.
    pub file: usize,
    /// Whether other files may not use it.
    pub is_local: bool,
}

/// The files that a file may use names from, as indexes, and their packages.
#[derive(Debug, Default)]
pub struct Visible<'a> {
    pub files: HashSet<usize>,
    pub packages: Vec<&'a str>,
}

impl Visible<'_> {
    fn has(&self, defined: &Defined<'_>) -> bool {
        let is_inside = |package: &&str| {
            let rest = package.strip_prefix(&defined.name);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        match defined.symbol {
            Symbol::Package => self.packages.iter().any(is_inside),
            _ => self.files.contains(&defined.file),
        }
    }
}

#[derive(Debug, Default)]
pub struct Symbols<'a> {
    all: HashMap<String, Defined<'a>>,
    /// What imports call the files that were added.
    files: Vec<&'a str>,
}

impl<'a> Symbols<'a> {
    /// Adds the names of the next file, whose groups are separated.
    pub fn add_file(&mut self, name: &'a str, file: &'a File) -> Result<(), Fault> {
        self.files.push(name);
        let mut package = String::new();
        for part in file.package.iter().flat_map(|package| package.split('.')) {
            package = joined(&package, part);
            if !matches!(
                self.get(&package),
                Some(Defined {
                    symbol: Symbol::Package,
                    ..
                })
            ) {
                self.add(package.clone(), Symbol::Package, false)?;
            }
        }
        self.add_types(
            &package,
            (&file.messages, &file.enums, &file.extends),
            Features::of(file),
            true,
        )?;
        for service in &file.services {
            let name = joined(&package, &service.name);
            self.add(name.clone(), Symbol::Service, false)?;
            for method in &service.methods {
                self.add(joined(&name, &method.name), Symbol::Member, false)?;
            }
        }
        Ok(())
    }

    fn add_types(
        &mut self,
        scope: &str,
        (messages, enums, extends): (&'a [Message], &'a [Enum], &'a [Extend]),
        features: Features,
        is_top_level: bool,
    ) -> Result<(), Fault> {
        let is_exported = features.exports == Exports::All || features.exports == Exports::TopLevel && is_top_level;
        let is_local = |given: Option<Visibility>| given.map_or(!is_exported, |given| given == Visibility::Local);
        for message in messages {
            let name = joined(scope, &message.name);
            self.add(name.clone(), Symbol::Message(message), is_local(message.visibility))?;
            for oneof in &message.oneofs {
                self.add(joined(&name, &oneof.name), Symbol::Member, false)?;
            }
            for field in message.all_fields() {
                self.add(joined(&name, &field.name), Symbol::Member, false)?;
                if field.is_map() {
                    self.add(joined(&name, &entry_name(&field.name)), Symbol::Entry, false)?;
                }
            }
            let nested = (&message.messages[..], &message.enums[..], &message.extends[..]);
            self.add_types(&name, nested, features.with(&message.options), false)?;
        }
        for declared in enums {
            let is_closed = features.with(&declared.options).is_closed;
            self.add(
                joined(scope, &declared.name),
                Symbol::Enum { declared, is_closed },
                is_local(declared.visibility),
            )?;
            for value in &declared.values {
                self.add(joined(scope, &value.name), Symbol::Member, false)
                    .map_err(|mut fault| {
                        fault.why += "; the values of an enum share the scope around it";
                        fault
                    })?;
            }
        }
        for extend in extends {
            for field in &extend.fields {
                self.add(joined(scope, &field.name), Symbol::Extension(extend, field), false)?;
            }
        }
        Ok(())
    }

    fn add(&mut self, name: String, symbol: Symbol<'a>, is_local: bool) -> Result<(), Fault> {
        let file = self.files.len() - 1;
        let why = match self.all.get(&name) {
            None => {
                self.all.insert(
                    name.clone(),
                    Defined {
                        name,
                        symbol,
                        file,
                        is_local,
                    },
                );
                return Ok(());
            }
            Some(other) if other.file != file => format!("the name is already defined in {}", self.files[other.file]),
            Some(other) if matches!(other.symbol, Symbol::Entry) || matches!(symbol, Symbol::Entry) => {
                "the name is needed for the entries of a map".to_owned()
            }
            Some(_) => "the name is already defined".to_owned(),
        };
        Err(Fault::new(&name, why))
    }

    pub fn get(&self, full_name: &str) -> Option<&Defined<'a>> {
        self.all.get(full_name)
    }

    pub fn file_name(&self, defined: &Defined<'_>) -> &str {
        self.files[defined.file]
    }

    /// What a name means inside `scope`. Its first part is looked for from the inside out, and the rest must be in what
    /// is found first. With `only_types`, a name of one part passes over what is not a type. Without `visible`, all
    /// files count.
    pub fn find(
        &self,
        scope: &str,
        name: &str,
        visible: Option<&Visible<'_>>,
        only_types: bool,
    ) -> Option<&Defined<'a>> {
        let get = |name: &str| {
            self.get(name)
                .filter(|defined| visible.is_none_or(|visible| visible.has(defined)))
        };
        if let Some(full) = name.strip_prefix('.') {
            return get(full);
        }
        let first = name.split('.').next().unwrap_or_default();
        let mut scope = scope;
        while !scope.is_empty() {
            match get(&joined(scope, first)) {
                Some(found) if first != name && found.symbol.has_members() => return get(&joined(scope, name)),
                Some(found) if first == name && (found.symbol.is_type() || !only_types) => return Some(found),
                _ => scope = outer(scope),
            }
        }
        get(name)
    }
}

/// The scope that a full name is declared in.
pub fn outer(name: &str) -> &str {
    name.rsplit_once('.').map_or("", |(outer, _)| outer)
}
