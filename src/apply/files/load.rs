//! Finds the files below the paths given to `kt apply`, and parses the YAML and JSON files among them.
//!
//! Start at [`Loaded::of`]. What becomes of a file that cannot be parsed depends on its text:
//!
//! - If it evidently defines Kafka resources, it is a [`Fault`], which stops the apply.
//! - If it may define some, it is an [`UnreadInput`], which keeps `kt apply` from deleting resources.
//! - Otherwise it is ignored, unless there is nothing else to apply.
//!
//! Files of other formats, such as Terraform's, are only scanned for signs of definitions.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_formats::text;
use serde_saphyr::Spanned;

use super::super::desired_state::UnreadInput;
use super::super::{Fault, Place, saved};
use super::foreign::{self, NAME_THE_FILES};
use super::kustomize;
use super::yaml::{self, Yaml};

/// A parsed file: its path, and its YAML documents.
pub type File = (Arc<Path>, Vec<Spanned<Yaml>>);

/// Stands for standard input among the paths.
pub const STDIN: &str = "-";
/// The extensions of the files that are parsed. JSON is a subset of YAML.
const YAML_EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];
/// The extensions of files that may quote a definition without being one.
const PROSE: [&str; 13] = [
    "md", "markdown", "txt", "adoc", "rst", "html", "log", "bak", "orig", "rej", "swp", "patch", "diff",
];
/// Files of other formats are not scanned if they are larger than this.
const MAX_OTHER_BYTES: usize = 4 << 20;

#[derive(Debug, Default)]
pub struct Loaded {
    pub files: Vec<File>,
    /// The errors that stop the apply.
    pub faults: Vec<Fault>,
    /// The files and directories that kt has not understood, but that may define resources.
    pub unread_inputs: Vec<UnreadInput>,
    /// The faults of saved plans, and of unparsable files that do not evidently define Kafka resources. Unlike
    /// `faults`, they are reported only if no other file has a document that kt recognizes.
    pub unparsed: Vec<Fault>,
}

fn extension(path: &Path) -> String {
    path.extension()
        .unwrap_or_default()
        .to_string_lossy()
        .to_ascii_lowercase()
}

/// Returns the canonical path of a file, or the path itself if that fails.
pub fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Returns a place that refers to a file, and to no line in it.
fn whole_file(path: &Path) -> Place {
    Place {
        file: path.into(),
        line: 0,
    }
}

/// Whether an entry is an empty directory. In a git checkout, that is a sign of a submodule that is not checked out.
fn is_empty_directory(entry: &walkdir::DirEntry) -> bool {
    entry.file_type().is_dir()
        && std::fs::read_dir(entry.path())
            .is_ok_and(|entries| entries.flatten().all(|entry| entry.file_name() == ".git"))
}

/// The files in and below a directory, except hidden ones, or the file itself. Also returns the empty directories.
fn walk(path: &Path) -> Result<Vec<walkdir::DirEntry>, Fault> {
    let is_hidden =
        |entry: &walkdir::DirEntry| entry.depth() > 0 && entry.file_name().to_string_lossy().starts_with('.');
    let walk = walkdir::WalkDir::new(path).follow_links(true).sort_by_file_name();

    let mut files = Vec::new();
    for entry in walk.into_iter().filter_entry(|entry| !is_hidden(entry)) {
        let entry = entry.map_err(|e| {
            let why = e.io_error().map_or_else(|| e.to_string(), ToString::to_string);
            Fault(format!("{}: {why}", e.path().unwrap_or(path).display()))
        })?;

        // A path that the user has named may also be a pipe, as with `kt apply <(helm template .)`.
        let is_named_directly = entry.depth() == 0 && !entry.file_type().is_dir();
        if is_empty_directory(&entry) || entry.file_type().is_file() || is_named_directly {
            files.push(entry);
        }
    }
    Ok(files)
}

/// A file that the user has named directly is parsed whatever its extension.
fn should_parse(entry: &walkdir::DirEntry) -> bool {
    let is_yaml = YAML_EXTENSIONS.contains(&extension(entry.path()).as_str());
    entry.depth() == 0 || is_yaml || kustomize::is_file(entry.path())
}

/// Returns a name for standard input, and its text.
fn read_stdin() -> Result<(PathBuf, String), Fault> {
    let text = text::read_stdin().map_err(|e| Fault(e.to_string()))?;

    Ok((PathBuf::from(text::stdin::NAME), text))
}

impl Loaded {
    /// Reads and parses the files at or below `paths`.
    ///
    /// # Errors
    /// A path does not exist or has no YAML or JSON file, or all files are empty.
    pub fn of(paths: &[PathBuf]) -> Result<Self, Fault> {
        let mut loaded = Self::default();
        let mut seen = BTreeSet::new();
        let mut texts = Vec::new();

        for path in paths {
            if path.as_os_str() == STDIN {
                texts.push(read_stdin()?);
            } else {
                texts.extend(loaded.read_path(path, &mut seen)?);
            }
        }

        // A failed export or rendering leaves only empty files, and every cluster would match those.
        if let Some((first, _)) = texts.first()
            && texts.iter().all(|(_, text)| text.is_empty())
        {
            return Err(whole_file(first).fault("it is empty"));
        }

        for (path, text) in texts {
            loaded.add(&path, &text);
        }
        Ok(loaded)
    }

    /// Returns the texts of the files to parse at or below `path`, and records others that may define resources.
    /// `seen` has the canonical paths of the files so far, so that each file is read only once.
    fn read_path(&mut self, path: &Path, seen: &mut BTreeSet<PathBuf>) -> Result<Vec<(PathBuf, String)>, Fault> {
        let (empty_directories, files): (Vec<_>, Vec<_>) =
            walk(path)?.into_iter().partition(|entry| entry.file_type().is_dir());
        for directory in empty_directories {
            let advice = "it is an empty directory, like a git submodule that is not checked out; \
                          run 'git submodule update --init', or remove it";
            self.unread_inputs.push(foreign::may_define_anything(
                whole_file(directory.path()),
                advice.to_owned(),
            ));
        }

        let (to_parse, others): (Vec<_>, Vec<_>) = files.into_iter().partition(should_parse);
        if to_parse.is_empty() {
            return Err(whole_file(path).fault("there is no .yaml, .yml or .json file in it"));
        }

        let mut is_new = |path: &PathBuf| seen.insert(canonical(path));
        let mut texts = Vec::new();
        for path in to_parse
            .into_iter()
            .map(walkdir::DirEntry::into_path)
            .filter(&mut is_new)
        {
            match text::read_file(&path) {
                Ok(text) => texts.push((path, text)),
                Err(e) => self.faults.push(Fault(e.to_string())),
            }
        }
        for path in others.into_iter().map(walkdir::DirEntry::into_path).filter(&mut is_new) {
            self.unread_inputs.extend(inspect_other_format(&path));
        }
        Ok(texts)
    }

    /// Parses a file, and records it as a parsed file, a fault or an unread input.
    fn add(&mut self, path: &Path, text: &str) {
        if saved::is_plan(text) {
            self.unparsed
                .push(whole_file(path).fault("it is a saved plan; use --from-plan"));
            return;
        }

        // An empty file and a Helm chart are valid YAML, but may stand for definitions that kt does not see.
        if text.is_empty() {
            let advice =
                "it is empty, which may mean that the tool that wrote it failed; write a comment in it, or remove it";
            self.unread_inputs
                .push(foreign::may_define_anything(whole_file(path), advice.to_owned()));
        }
        if path.file_name().is_some_and(|name| name == "Chart.yaml") {
            let dir = path.parent().unwrap_or(path).display();
            let advice = format!("kt does not render Helm charts; use 'helm template {dir} | kt apply -'");
            self.unread_inputs
                .push(foreign::may_define_anything(whole_file(path), advice));
        }

        match parse(path, text) {
            Ok(file) => self.files.push(file),
            Err(fault) => self.add_unparsable(path, text, fault),
        }
    }

    /// Records a file that cannot be parsed. How serious that is depends on what its text suggests.
    fn add_unparsable(&mut self, path: &Path, text: &str, fault: Fault) {
        if !foreign::kinds_in_text(text).is_empty() || kustomize::is_file(path) {
            self.faults.push(fault);
            return;
        }

        let lower = text.to_lowercase();
        let may_be_about_kafka = ["kafka", "topic", "jikkou", "include"]
            .iter()
            .any(|word| lower.contains(word));

        // A file that declares a `kind` is some other Kubernetes resource, because Kafka's kinds were handled above.
        if may_be_about_kafka && foreign::declared_kinds(text).is_empty() {
            let advice = format!("kt cannot parse it; fix or render it, {NAME_THE_FILES}");
            self.unread_inputs
                .push(foreign::may_define_anything(whole_file(path), advice));
        }
        self.unparsed.push(fault);
    }
}

/// Checks whether a file of another format may define resources, as a template, Jsonnet, Terraform, or a connector's
/// properties might.
fn inspect_other_format(path: &Path) -> Option<UnreadInput> {
    let extension = extension(path);
    if PROSE.contains(&extension.as_str()) || extension.ends_with('~') {
        return None;
    }

    // For example, `users.yaml.gpg` has the inner extension `yaml`.
    let inner_extension = self::extension(Path::new(path.file_stem()?));
    let is_encrypted = ["enc", "gpg", "age", "asc"].contains(&extension.as_str());
    if is_encrypted && YAML_EXTENSIONS.contains(&inner_extension.as_str()) {
        let advice = format!("it is encrypted; decrypt it and remove it, {NAME_THE_FILES}");
        return Some(foreign::may_define_anything(whole_file(path), advice));
    }

    let bytes = match text::read_bytes(path, MAX_OTHER_BYTES) {
        Err(e) if e.kind() == std::io::ErrorKind::PermissionDenied => {
            return Some(foreign::may_define_anything(
                whole_file(path),
                format!("it cannot be read: {e}"),
            ));
        }
        // Any other file that cannot be read is ignored, for example one that is too large.
        Err(_) => return None,
        Ok(bytes) => bytes,
    };
    let text = text::decode(&bytes).ok().filter(|text| !saved::is_plan(text))?;
    let kinds = foreign::kinds_in_text(&text);
    (!kinds.is_empty()).then(|| UnreadInput {
        place: whole_file(path),
        kinds,
        is_certain: false,
        advice: format!("kt reads only .yaml, .yml and .json files; render it and use 'kt apply -', {NAME_THE_FILES}"),
    })
}

/// Reads and parses a single file.
pub fn load(path: &Path) -> Result<File, Fault> {
    parse(path, &text::read_file(path).map_err(|e| Fault(e.to_string()))?)
}

/// Whether a text contains template syntax. Except in Jikkou's files, a bare `{{` does not count, because plugins of
/// Kafka Connect use `{{topic}}` themselves.
pub fn has_template(text: &str, is_jikkou: bool) -> bool {
    let marks: &[&str] = if is_jikkou {
        &["{{", "{%"]
    } else {
        &["{{ ", "{{-", "{{.", "{% ", "{%-"]
    };
    marks.iter().any(|mark| text.contains(mark))
}

pub fn is_json(path: &Path) -> bool {
    extension(path) == "json"
}

pub fn template_fault(place: &Place) -> Fault {
    place.fault_with_example(
        "it is a Jinja or Helm template; render it first",
        "'helm template DIR | kt apply -' or 'jikkou prepare'",
    )
}

pub fn parse_json(path: &Path, text: &str) -> Result<File, Fault> {
    // The text is checked as JSON first, because the YAML parser accepts more and has less helpful errors.
    text::json::check(text).map_err(|e| whole_file(path).fault(e))?;

    let file: Arc<Path> = path.into();
    Ok((file.clone(), yaml::parse(&file, text)?))
}

/// Parses a text as JSON if `path` has that extension, and otherwise as YAML.
pub fn parse(path: &Path, text: &str) -> Result<File, Fault> {
    if is_json(path) {
        return parse_json(path, text);
    }

    let file: Arc<Path> = path.into();
    // Jikkou's files refer to their own directory like this. kt resolves relative paths there first.
    let text = text.replace("{{ resource.directoryPath }}", ".");

    if let Some(place) = find_line(&file, &text, has_non_ascii_indentation) {
        return Err(place.fault("it is indented with a no-break space or an invisible character; use plain spaces"));
    }

    let fault = match yaml::parse(&file, &text) {
        Ok(documents) => return Ok((file, documents)),
        Err(fault) => fault,
    };

    // If the file is a template, saying so helps more than the parser's error.
    let is_jikkou = text.contains("jikkou.io");
    match find_line(&file, &text, |line| has_template(line, is_jikkou)) {
        Some(place) => Err(template_fault(&place)),
        None => Err(fault),
    }
}

/// Returns the place of the first line that is not a comment, and for which `matches` is true.
fn find_line(file: &Arc<Path>, text: &str, matches: impl Fn(&str) -> bool) -> Option<Place> {
    for (number, line) in (1..).zip(text.lines()) {
        let is_comment = line.trim_start().starts_with('#');
        if !is_comment && matches(line) {
            return Some(Place {
                file: file.clone(),
                line: number,
            });
        }
    }
    None
}

/// YAML treats non-ASCII whitespace as a part of a key or value, not as indentation.
fn has_non_ascii_indentation(line: &str) -> bool {
    let is_indentation = |c: &char| c.is_whitespace() || *c == '-' || text::is_invisible(*c);
    line.chars().take_while(is_indentation).any(|c| !c.is_ascii())
}
