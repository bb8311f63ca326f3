//! What `protoc` refuses in a file whose syntax is right.

mod declarations;
mod enums;
mod fields;
mod messages;
mod options;
mod ranges;
mod style;

use std::collections::{HashMap, HashSet};

use self::options::Target;
use self::style::Case;
use super::symbols::{Defined, Symbol, Symbols, Visible};
use super::{Fault, Input, Strictness};
use crate::protobuf::features::{Features, Presence};
use crate::protobuf::pool::{Resolved, joined};
use crate::protobuf::tree::{File, Service, TypeName, Value, option};
use crate::protobuf::{groups, known};

type Checked<T = ()> = Result<T, Fault>;

/// Fails if `is_wrong`.
fn refuse(is_wrong: bool, name: &str, why: &str) -> Checked {
    if is_wrong { Err(Fault::new(name, why)) } else { Ok(()) }
}

/// Checks files, each of which comes after those that it imports. A fault has the index of its file.
pub fn check(inputs: Vec<Input<'_>>, strictness: Strictness) -> Result<Resolved, (usize, Fault)> {
    let files: Vec<File> = inputs
        .iter()
        .map(|input| groups::separated(input.file.clone()))
        .collect();
    let places: HashMap<&str, usize> = inputs
        .iter()
        .zip(0..)
        .map(|(input, index)| (input.name, index))
        .collect();
    let (descriptor, _) = super::parse(known::text(known::DESCRIPTOR).unwrap_or_default()).unwrap_or_default();
    let mut standard = Symbols::default();
    standard
        .add_file(known::DESCRIPTOR, &descriptor)
        .map_err(|fault| (0, fault))?;
    let (mut symbols, mut resolved) = (Symbols::default(), Resolved::new());
    for (index, (input, file)) in inputs.into_iter().zip(&files).enumerate() {
        symbols.add_file(input.name, file).map_err(|fault| (index, fault))?;
        if input.is_trusted {
            continue;
        }
        let for_types = file.all_imports().filter(|name| !file.option_imports.contains(name));
        let mut checker = Checker {
            file,
            index,
            strictness,
            symbols: &symbols,
            standard: &standard,
            for_types: visible(index, for_types.collect(), &files, &places),
            for_options: visible(index, file.all_imports().collect(), &files, &places),
            extensions: HashMap::new(),
            resolved: &mut resolved,
        };
        let imported = file
            .all_imports()
            .filter_map(|name| Some((name, &files[*places.get(name.as_str())?])));
        checker
            .imports(imported)
            .and_then(|()| checker.file())
            .map_err(|fault| (index, fault))?;
    }
    Ok(resolved)
}

/// A file sees itself, what it imports, and what those files import publicly.
fn visible<'a>(
    own: usize,
    mut wanted: Vec<&'a String>,
    files: &'a [File],
    places: &HashMap<&str, usize>,
) -> Visible<'a> {
    let mut visible = Visible {
        files: HashSet::from([own]),
        packages: vec![files[own].package()],
    };
    while let Some(name) = wanted.pop() {
        if let Some(&index) = places.get(name.as_str())
            && visible.files.insert(index)
        {
            visible.packages.push(files[index].package());
            wanted.extend(&files[index].public_imports);
        }
    }
    visible
}

/// Checks one file.
struct Checker<'a> {
    file: &'a File,
    index: usize,
    strictness: Strictness,
    symbols: &'a Symbols<'a>,
    /// Those of `descriptor.proto`, which declares the standard options whether it is imported or not.
    standard: &'a Symbols<'a>,
    for_types: Visible<'a>,
    for_options: Visible<'a>,
    /// The file's extensions, by the message that they extend and their number.
    extensions: HashMap<(&'a str, i32), String>,
    resolved: &'a mut Resolved,
}

impl<'a> Checker<'a> {
    fn imports<'f>(&self, imported: impl Iterator<Item = (&'f String, &'f File)>) -> Checked {
        let is_lite = |file: &File| matches!(option(&file.options, "optimize_for"), Some(Value::Word(mode)) if mode == "LITE_RUNTIME");
        let mut seen = HashSet::new();
        for (name, file) in imported {
            refuse(!seen.insert(name), "", &format!("{name} is imported twice"))?;
            if self.strictness == Strictness::All {
                let is_odd = name.contains('\\') || name.split('/').any(|part| matches!(part, "" | "." | ".."));
                let why =
                    format!("the import {name} must be a plain path below a --proto-path, without '..', '.' or '\\'");
                refuse(is_odd, "", &why)?;
                let why = format!("{name} is optimized for LITE_RUNTIME, so a file that imports it must be too");
                refuse(is_lite(file) && !is_lite(self.file), "", &why)?;
            }
        }
        Ok(())
    }

    fn file(&mut self) -> Checked {
        let (file, features) = (self.file, Features::of(self.file));
        let package = file.package();
        self.options("", package, Target::File, &file.options)?;
        refuse(
            features.presence == Presence::Required,
            "",
            "LEGACY_REQUIRED can only be set for a single field",
        )?;
        let is_replaced = file.edition.is_some() && option(&file.options, "java_string_check_utf8").is_some();
        refuse(
            is_replaced,
            "",
            "editions have features.(pb.java).utf8_validation for java_string_check_utf8",
        )?;
        for part in package.split('.').filter(|part| !part.is_empty()) {
            style::check(features, part, Case::LowerSnake)?;
        }
        for message in &file.messages {
            self.message(package, message, features)?;
        }
        for one in &file.enums {
            self.enumeration(package, one, features)?;
        }
        for extend in &file.extends {
            self.extend(package, extend, features)?;
        }
        file.services
            .iter()
            .try_for_each(|service| self.service(service, features))
    }

    fn service(&mut self, service: &Service, features: Features) -> Checked {
        let scope = joined(self.file.package(), &service.name);
        self.options(&scope, self.file.package(), Target::Service, &service.options)?;
        let features = features.with(&service.options);
        style::check(features, &scope, Case::Title)?;
        for method in &service.methods {
            let name = joined(&scope, &method.name);
            self.options(&name, &scope, Target::Method, &method.options)?;
            style::check(features.with(&method.options), &name, Case::Title)?;
            for kind in [&method.request, &method.response] {
                if let TypeName::Plain(kind) = kind {
                    let found = self.find(&name, &scope, kind, false)?;
                    let is_message = matches!(found.symbol, Symbol::Message(_) | Symbol::Entry);
                    refuse(!is_message, &name, &format!("{kind} is not a message"))?;
                }
            }
        }
        Ok(())
    }

    /// What `user`, which is declared in `scope`, means by a name.
    fn find(&mut self, user: &str, scope: &str, name: &str, only_types: bool) -> Checked<&'a Defined<'a>> {
        let symbols = self.symbols;
        let Some(found) = symbols.find(scope, name, Some(&self.for_types), only_types) else {
            let why = match symbols
                .find(scope, name, None, only_types)
                .or_else(|| symbols.get(name))
            {
                Some(found) if self.for_types.files.contains(&found.file) => {
                    format!("{name} is looked for in the innermost scope that has its first part: write .{name}")
                }
                Some(found) => format!(
                    "{name} is defined in {}, which is not imported",
                    symbols.file_name(found)
                ),
                None => format!("the type {name} is not defined"),
            };
            return Err(Fault::new(user, why));
        };
        if found.is_local && found.file != self.index {
            let why = format!("{name} is local to {}: mark it with 'export'", symbols.file_name(found));
            return Err(Fault::new(user, why));
        }
        self.resolved
            .insert((scope.to_owned(), name.to_owned()), found.name.clone());
        Ok(found)
    }
}
