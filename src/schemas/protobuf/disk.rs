//! Schemas in `.proto` files, which import others by their paths. They are read and checked as by `protoc`.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use super::pool::Resolved;
use super::protoc::{self, Fault, Lines, Strictness};
use super::{Schema, descriptor, known, parser, print, tree};
use crate::{Dependency, InvalidSchema};

/// How long a chain of imports may be.
const MAX_DEPTH: usize = 100;

/// A `.proto` file.
#[derive(Debug)]
pub struct Source {
    /// What imports call it.
    name: String,
    /// What errors call it.
    place: String,
    text: String,
    file: tree::File,
    lines: Lines,
    is_built_in: bool,
}

impl Source {
    fn new(name: &str, place: String, mut text: String, is_built_in: bool) -> Result<Self, InvalidSchema> {
        if let Some(file) = descriptor::read(&text) {
            text = print::print(&file);
        }
        let (file, lines) = protoc::parse(&text).map_err(|why| InvalidSchema(format!("{place}:{why}")))?;
        Ok(Self {
            name: name.to_owned(),
            place,
            text,
            file,
            lines,
            is_built_in,
        })
    }

    /// The name that imports have for the file.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The files that it imports, without those that every registry has built in.
    pub fn references(&self) -> impl Iterator<Item = &str> {
        let names = self.file.all_imports().map(String::as_str);
        names.filter(|name| known::text(name).is_none())
    }

    /// The text to register. It is the file's own, unless a registry would refuse or misread that: `010` is 8 for
    /// `protoc`, but 10 for a registry.
    pub fn registry_text(&self) -> String {
        let plain = print::print(&self.file);
        match parser::parse(&self.text) {
            Ok(file) if print::print(&file) == plain => self.text.clone(),
            _ => plain,
        }
    }
}

/// A `.proto` file and all that it imports.
#[derive(Debug)]
pub struct Sources {
    root: Source,
    /// Each after those that it imports.
    imports: Vec<Source>,
}

/// Reads a file. The error names it.
type ReadFile<'a> = &'a dyn Fn(&Path) -> Result<String, String>;

impl Sources {
    /// Reads a file and all that it imports, with `read`. Looks for imports among `given`, then in `directories`, the
    /// file's own directory and its parents, then among the built-in files.
    ///
    /// # Errors
    /// A file is missing or has a syntax error, or files import each other.
    pub fn load(
        path: &Path,
        directories: &[PathBuf],
        given: &[Dependency],
        read: ReadFile<'_>,
    ) -> Result<Self, InvalidSchema> {
        let root = Source::new(
            "",
            path.display().to_string(),
            read(path).map_err(InvalidSchema)?,
            false,
        )?;
        let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        let directories = directories.iter().map(PathBuf::as_path);
        let mut loader = Loader {
            directories: directories.chain(absolute.ancestors().skip(1)).collect(),
            given,
            read,
            open: Vec::new(),
            seen: HashSet::new(),
            done: Vec::new(),
        };
        loader.imports_of(&root)?;
        Ok(Self {
            root,
            imports: loader.done,
        })
    }

    /// The file itself.
    pub fn root(&self) -> &Source {
        &self.root
    }

    /// The imported files that a registry needs as references, each after those that it imports.
    pub fn references(&self) -> impl Iterator<Item = &Source> {
        self.imports.iter().filter(|source| known::text(&source.name).is_none())
    }

    /// Checks all rules of `protoc`.
    ///
    /// # Errors
    /// `protoc` refuses one of the files.
    pub fn check(&self) -> Result<(), InvalidSchema> {
        self.resolve(Strictness::All).map(drop)
    }

    /// The schema, to read and write records with.
    ///
    /// # Errors
    /// As for [`Sources::check`], but for a few rules that do not bear on records: custom options need no declaration,
    /// imports may have `..` in their paths, and the entries of maps may be spelled out.
    pub fn schema(&self) -> Result<Schema, InvalidSchema> {
        let resolved = self.resolve(Strictness::Records)?;
        let others = self
            .imports
            .iter()
            .map(|source| (source.name.clone(), source.file.clone()));
        Schema::new(self.root.file.clone(), others.collect(), resolved)
            .map_err(|invalid| InvalidSchema(format!("{}: {invalid}", self.root.place)))
    }

    fn resolve(&self, strictness: Strictness) -> Result<Resolved, InvalidSchema> {
        let sources: Vec<_> = self.imports.iter().chain([&self.root]).collect();
        let files = sources.iter().map(|source| protoc::Input {
            name: &source.name,
            file: &source.file,
            is_trusted: source.is_built_in,
        });
        protoc::check(files.collect(), strictness).map_err(|(index, Fault { name, why })| {
            let Source { place, file, lines, .. } = sources[index];
            let local = name
                .strip_prefix(file.package())
                .and_then(|rest| rest.strip_prefix('.'));
            InvalidSchema(match lines.get(local.unwrap_or(&name)) {
                _ if name.is_empty() => format!("{place}: {why}"),
                Some(line) => format!("{place}:{line}: {name}: {why}"),
                None => format!("{place}: {name}: {why}"),
            })
        })
    }
}

struct Loader<'a> {
    directories: Vec<&'a Path>,
    given: &'a [Dependency],
    read: ReadFile<'a>,
    /// The chain of imports that leads to the current file.
    open: Vec<String>,
    seen: HashSet<String>,
    done: Vec<Source>,
}

impl Loader<'_> {
    fn imports_of(&mut self, importer: &Source) -> Result<(), InvalidSchema> {
        let place = &importer.place;
        for name in importer.file.all_imports() {
            if let Some(start) = self.open.iter().position(|open| open == name) {
                let chain = self.open[start..].join(" -> ");
                return Err(InvalidSchema(format!(
                    "{place}: a file imports itself: {chain} -> {name}"
                )));
            }
            if !self.seen.insert(name.clone()) {
                continue;
            }
            if self.open.len() == MAX_DEPTH {
                return Err(InvalidSchema(format!(
                    "{place}: imports are nested more than {MAX_DEPTH} files deep"
                )));
            }
            let source = self.find(name)?.ok_or_else(|| {
                InvalidSchema(format!(
                    "{place} imports {name}, which is in none of its directories; name the directory that has it with \
                     --proto-path"
                ))
            })?;
            self.open.push(name.clone());
            self.imports_of(&source)?;
            self.open.pop();
            self.done.push(source);
        }
        Ok(())
    }

    fn find(&self, name: &str) -> Result<Option<Source>, InvalidSchema> {
        let mut paths = self.directories.iter().map(|directory| directory.join(name));
        let given = self.given.iter().find(|given| given.name == name);
        let given = given.or_else(|| self.given.iter().find(|given| Path::new(&given.name).ends_with(name)));
        let source = if let Some(given) = given {
            Source::new(name, name.to_owned(), given.text.clone(), false)
        } else if let Some(path) = paths.find(|path| path.is_file()) {
            Source::new(
                name,
                path.display().to_string(),
                (self.read)(&path).map_err(InvalidSchema)?,
                false,
            )
        } else if let Some(text) = known::text(name) {
            Source::new(name, name.to_owned(), text.to_owned(), true)
        } else {
            return Ok(None);
        };
        source.map(Some)
    }
}

impl Schema {
    /// Reads a file in UTF-8 and all that it imports. See [`Sources::load`] and [`Sources::schema`].
    pub fn read(path: &Path, directories: &[PathBuf]) -> Result<Self, InvalidSchema> {
        let read = |path: &Path| std::fs::read_to_string(path).map_err(|e| format!("{}: {e}", path.display()));
        Sources::load(path, directories, &[], &read)?.schema()
    }
}
