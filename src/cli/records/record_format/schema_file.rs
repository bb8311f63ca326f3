//! The files with the schemas that records are read and written with.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::{Path, PathBuf};

use kt_formats::text;
use kt_schemas::client::{Client, Reference, SchemaText};
use kt_schemas::value::{self, Comments};
use kt_schemas::{Dependency, Schema, SchemaType, json};

use crate::commands::schema::file;
use crate::{CliError, CliResult};

/// How many files a JSON Schema may refer to, directly or not.
const MAX_FILES: usize = 10_000;

/// Reads a file. If it must be JSON and is not, says where and why.
pub(crate) fn read(path: &Path, kind: SchemaType) -> CliResult<String> {
    let text = text::read_file(path).map_err(|e| CliError::failed(e.to_string()))?;
    let checked = match kind {
        SchemaType::Avro => value::read(&text, Comments::Allowed),
        SchemaType::Json => value::read(&text, Comments::Refused),
        SchemaType::Protobuf => return Ok(text),
    };
    let Err(own) = checked else { return Ok(text) };
    // The common check explains more, but it stops at comments and allows less nesting.
    let is_own = |cause: &str| own.0.contains("nested") || kind == SchemaType::Avro && cause.contains("comment");
    let explained = text::json::check(&text).err().filter(|e| !is_own(&e.cause));
    let why = explained.map_or(own.0, |e| e.to_string());
    Err(CliError::failed(format!("{}: {why}", path.display())))
}

/// Parses the schema in a file as leniently as [`Schema::parse_lenient`], with the files that it refers to.
pub(super) fn parse(path: &Path, kind: SchemaType, proto_path: &[PathBuf]) -> CliResult<Schema> {
    if kind == SchemaType::Protobuf {
        return file::parse_with(path, kind, &[], proto_path);
    }
    let text = read(path, kind)?;
    let dependencies = match kind {
        SchemaType::Json => referenced(path, &text)?,
        _ => Vec::new(),
    };
    Schema::parse_lenient(kind, &text, &dependencies).map_err(|e| CliError::failed(format!("{}: {e}", path.display())))
}

/// The files that a JSON Schema refers to, directly or not. Those that do not exist are left out, and whatever needs
/// them reports the reference.
pub(crate) fn referenced(path: &Path, text: &str) -> CliResult<Vec<Dependency>> {
    let directory = path.parent().unwrap_or(Path::new(""));
    let (mut found, mut seen) = (Vec::new(), HashSet::new());
    let mut unread = Vec::from_iter(json::referenced_files("", text).into_values());
    while let Some(name) = unread.pop() {
        let file = directory.join(name.replace("%20", " "));
        if !seen.insert(name.clone()) || !file.is_file() {
            continue;
        }
        if found.len() == MAX_FILES {
            let path = path.display();
            return Err(CliError::failed(format!(
                "{path} refers to more than {MAX_FILES} files"
            )));
        }
        let text = read(&file, SchemaType::Json)?;
        unread.extend(json::referenced_files(&name, &text).into_values());
        found.push(Dependency { name, text });
    }
    Ok(found)
}

/// Gives the files that a JSON Schema refers to a version in the registry, each under its path as the subject. Returns the
/// schema's references. Unless `may_register`, the versions must exist.
pub(super) fn references(registry: &Client, path: &Path, text: &str, may_register: bool) -> CliResult<Vec<Reference>> {
    let files = referenced(path, text)?;
    let names: HashSet<_> = files.iter().map(|file| file.name.as_str()).collect();
    let needs = |name: &str, text: &str| {
        let mut needed = json::referenced_files(name, text);
        needed.retain(|_, name| names.contains(name.as_str()));
        needed
    };
    // The order is found first, so that nothing is registered if there is none.
    let mut waiting: Vec<_> = files.iter().map(|file| (file, needs(&file.name, &file.text))).collect();
    let (mut order, mut placed) = (Vec::new(), HashSet::new());
    while let Some((first, _)) = waiting.first() {
        let is_ready = |(_, needed): &(_, BTreeMap<String, String>)| needed.values().all(|name| placed.contains(name));
        let Some(next) = waiting.iter().rposition(is_ready) else {
            return Err(CliError::failed(format!(
                "{}: {} leads to files that refer to each other, which a registry cannot store; move them into $defs",
                path.display(),
                first.name
            )));
        };
        placed.insert(waiting[next].0.name.clone());
        order.push(waiting.remove(next));
    }
    let mut versions = HashMap::new();
    let to_references = |names: BTreeMap<String, String>, versions: &HashMap<&str, i64>| -> Vec<Reference> {
        let reference = |(name, subject): (String, String)| Reference {
            version: versions[subject.as_str()],
            subject,
            name,
        };
        names.into_iter().map(reference).collect()
    };
    for (file, needed) in order {
        let schema = SchemaText {
            kind: SchemaType::Json,
            text: file.text.clone(),
            references: to_references(needed, &versions),
        };
        if may_register {
            registry.register(&file.name, &schema, false)?;
        }
        versions.insert(
            file.name.as_str(),
            registry.look_up(&file.name, &schema, false)?.version,
        );
    }
    Ok(to_references(needs("", text), &versions))
}
