//! The contexts file: clusters with names, and how to connect to them.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use toml_edit::{DocumentMut, Item, Table, Value};

use super::choice::variable;
use super::kcat;
use super::properties_file;
use crate::process::files::write_atomically;
use crate::{CliError, CliResult, Dialect};
use anyhow::Context as _;
use kt_client::config::{Address, parse_addresses};
use kt_client::config_def;
use kt_client::props::Properties;
use kt_formats::text::{CURLY_QUOTES, is_invisible, read_settings};

/// The environment variable with the context of one shell. It takes the place of the current context.
pub const CONTEXT_VARIABLE: &str = "KT_CONTEXT";

/// `$KT_CONFIG`, else `kt/config.toml` in `$XDG_CONFIG_HOME` or `~/.config`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Contexts {
    /// The context used without `--context`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current: Option<String>,
    #[serde(default)]
    pub contexts: BTreeMap<String, Context>,
}

/// A cluster and how to connect to it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Context {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bootstrap_server: Option<String>,
    /// A Java-style properties file. The path may be relative to the contexts file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command_config: Option<PathBuf>,
    /// Whether changes need `--yes`.
    #[serde(default)]
    pub protected: bool,
    /// The cluster's id, from the first connection to a protected context.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// Client properties, overriding those of `command_config`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub properties: BTreeMap<String, String>,
}

impl Contexts {
    /// The path of the contexts file, which may not exist.
    pub fn path() -> Option<PathBuf> {
        if let Some(p) = std::env::var_os("KT_CONFIG") {
            return Some(p.into());
        }
        let base = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from);
        base.or_else(|| Some(kt_formats::files::home()?.join(".config")))
            .map(|b| b.join("kt/config.toml"))
    }

    /// Reads the contexts file. A missing file counts as empty.
    ///
    /// # Errors
    /// The file cannot be read or parsed.
    pub fn load() -> CliResult<Self> {
        match Self::path() {
            Some(path) => Self::parse(&path, &read(&path)?),
            None => Ok(Self::default()),
        }
    }

    fn parse(path: &Path, text: &str) -> CliResult<Self> {
        // The `Display` text of the error quotes the line, which may contain a password.
        toml_edit::de::from_str(text).map_err(|e| {
            let before = e.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
            let line = before.matches('\n').count() + 1;
            let faulty = text.lines().nth(line - 1).unwrap_or_default();
            let cause = if faulty.contains(CURLY_QUOTES) {
                "; the line has curly quotes"
            } else if faulty.contains(is_invisible) {
                "; the line has a no-break space or an invisible character"
            } else {
                ""
            };
            CliError::failed(format!("{}, line {line}: {}{cause}", path.display(), e.message()))
        })
    }

    /// The context of a command that names none: that of `KT_CONTEXT`, or else the current one.
    pub fn default_name(&self) -> Option<String> {
        variable(CONTEXT_VARIABLE).or_else(|| self.current.clone())
    }

    /// Returns the named context, or else that of [`Self::default_name`]. `None` if there is neither.
    ///
    /// # Errors
    /// The context does not exist.
    pub fn pick(&self, name: Option<&str>) -> CliResult<Option<(String, Context)>> {
        let is_from_variable = name.is_none() && variable(CONTEXT_VARIABLE).is_some();
        let Some(name) = name.map(str::to_owned).or_else(|| self.default_name()) else {
            return Ok(None);
        };

        match self.contexts.get(&name) {
            Some(context) => Ok(Some((name, context.clone()))),
            None if is_from_variable => Err(CliError::failed(format!(
                "{CONTEXT_VARIABLE}: context '{name}' does not exist; see 'kt context list'"
            ))),
            None => Err(CliError::failed(format!(
                "context '{name}' does not exist; see 'kt context list'"
            ))),
        }
    }
}

impl Context {
    /// The properties in `command_config`, overridden by the context's own.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn client_properties(&self) -> CliResult<Properties> {
        let mut props = Properties::new();
        if let Some(file) = &self.command_config {
            let base = Contexts::path().and_then(|p| p.parent().map(|d| d.join(file)));
            props.override_with(&properties_file::read(Dialect::Kt, base.as_ref().unwrap_or(file))?);
        }
        for (key, value) in &self.properties {
            props.set(key, value);
        }
        kcat::rename_in_file(&mut props);
        Ok(props)
    }

    /// The addresses of its servers, without invalid ones.
    pub fn addresses(&self) -> Vec<Address> {
        let props = properties_file::effective(self.client_properties().unwrap_or_default());
        let lists = [self.bootstrap_server.as_deref(), props.get("bootstrap.servers")];
        let addresses = |list| parse_addresses(&config_def::list(list)).unwrap_or_default();
        lists.into_iter().flatten().flat_map(addresses).collect()
    }
}

fn read(path: &Path) -> CliResult<String> {
    match read_settings(path) {
        Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(String::new()),
        // The file may protect a cluster, so one that cannot be read does not count as empty.
        Err(e) if e.kind() == ErrorKind::PermissionDenied => Err(inaccessible(path, &e)),
        read => Ok(read.with_context(|| path.display().to_string())?),
    }
}

fn inaccessible(path: &Path, error: &io::Error) -> CliError {
    CliError::failed(format!(
        "cannot use the contexts file {}: {error}\nset HOME to a directory that this user can read and write, or \
         KT_CONFIG to a file in one",
        path.display()
    ))
}

/// Makes other processes wait with their edits. The lock has a file of its own, because an edit replaces the other.
fn lock(path: &Path) -> io::Result<File> {
    if let Some(dir) = path.parent() {
        std::fs::create_dir_all(dir)?;
    }

    let mut name = path.as_os_str().to_owned();
    name.push(".lock");

    let file = File::options().create(true).write(true).truncate(false).open(name)?;
    file.lock()?;
    Ok(file)
}

/// Changes the contexts file. Keeps comments and the order of entries. The file is private, as it may hold passwords.
///
/// # Errors
/// The file cannot be read or written, or `change` fails.
pub fn edit(change: impl FnOnce(&Contexts, &mut Table) -> CliResult) -> CliResult {
    let no_place = || CliError::failed("cannot choose a directory for the contexts file: set KT_CONFIG or HOME");
    let path = Contexts::path().ok_or_else(no_place)?;
    // Keep a symbolic link to the file.
    let path = path.canonicalize().unwrap_or(path);
    let failed = |e: String| CliError::failed(format!("{}: {e}", path.display()));

    let _lock = lock(&path).map_err(|e| inaccessible(&path, &e))?;
    let text = read(&path)?;
    let contexts = Contexts::parse(&path, &text)?;
    let mut document: DocumentMut = text
        .parse()
        .map_err(|e: toml_edit::TomlError| failed(e.message().to_owned()))?;
    change(&contexts, document.as_table_mut())?;
    let text = document.to_string();
    Contexts::parse(&path, &text)?;

    write_atomically(&path, &text).map_err(|e| inaccessible(&path, &e))
}

/// Stores the id of a context's cluster.
///
/// # Errors
/// See [`edit`].
pub fn set_cluster_id(context: &str, id: &str) -> CliResult {
    edit(|_, root| {
        set(table(contexts_table(root), context), "cluster-id", id);
        Ok(())
    })
}

/// The table that holds a table for each context.
pub fn contexts_table(root: &mut Table) -> &mut Table {
    const NAME: &str = "contexts";
    if !root.contains_key(NAME) {
        let mut empty = Table::new();
        // It needs no header of its own.
        empty.set_implicit(true);
        root.insert(NAME, Item::Table(empty));
    }
    table(root, NAME)
}

/// Returns a table in `parent`. Creates it if it is missing, and expands an inline table.
pub fn table<'a>(parent: &'a mut Table, key: &str) -> &'a mut Table {
    let item = parent.entry(key).or_insert_with(toml_edit::table);
    if !item.is_table() {
        let expanded = std::mem::take(item).into_table();
        *item = Item::Table(expanded.unwrap_or_default());
    }
    item.as_table_mut().expect("replaced by a table above")
}

/// Sets a value. Keeps the comments around an old one.
pub fn set(table: &mut Table, key: &str, value: impl Into<Value>) {
    let mut value = value.into();
    match table.get_mut(key) {
        Some(Item::Value(old)) => {
            *value.decor_mut() = old.decor().clone();
            *old = value;
        }
        _ => drop(table.insert(key, Item::Value(value))),
    }
}
