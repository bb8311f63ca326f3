//! What a binary is composed of: the tools, and in most builds the extras.
//!
//! Each is a [`Part`] that lists its commands, scripts and services. Neither imports the other, so they compile side by
//! side, and a build can omit the extras.

use std::sync::OnceLock;

use itertools::Itertools as _;

use crate::definition::{Command, Noun};
use crate::server::backup::UnpackBackup;
use crate::server::services::Service;
use crate::{CliError, CliResult, Tool};

/// What one package adds to the binary.
#[derive(Debug)]
pub struct Part {
    pub nouns: &'static [&'static Noun],
    /// The commands that have no verbs.
    pub commands: &'static [&'static Command],
    /// Kafka's scripts.
    pub scripts: &'static [&'static Tool],
    /// Scripts that run by their names, but have no help, completions or man pages.
    pub unlisted_scripts: &'static [&'static [&'static Tool]],
    /// What `kt broker` can start beside its cluster.
    pub services: &'static [Service],
    /// For `kt broker --from-backup`.
    pub unpack_backup: Option<UnpackBackup>,
    /// For `kt perf-test --sample`.
    pub generate_values: Option<GenerateValues>,
    /// The stack of each thread, if the usual one is too small.
    pub stack_bytes: Option<usize>,
    /// Ends `kt --help`.
    pub overview_note: Option<&'static str>,
    /// The Cargo feature that has composed the binary, for `kt version`.
    pub build: Option<&'static str>,
    /// For each first word of a command, the options that need a part which the binary lacks. Help omits them.
    pub missing_options: &'static [(&'static str, &'static [&'static str])],
}

/// Generates values that resemble a sample, which is JSON or the name of a file.
pub type GenerateValues = fn(sample: &str) -> CliResult<Vec<Vec<u8>>>;

impl Part {
    /// Defaults for the fields that a part does not need.
    pub const EMPTY: Self = Self {
        nouns: &[],
        commands: &[],
        scripts: &[],
        unlisted_scripts: &[],
        services: &[],
        unpack_backup: None,
        generate_values: None,
        stack_bytes: None,
        overview_note: None,
        build: None,
        missing_options: &[],
    };
}

/// The parts of this binary, with their lists merged.
pub(crate) struct Composition {
    parts: &'static [&'static Part],
    pub nouns: Vec<&'static Noun>,
    pub commands: Vec<&'static Command>,
    pub scripts: Vec<&'static Tool>,
}

static COMPOSITION: OnceLock<Composition> = OnceLock::new();

/// Says which parts the binary consists of. Only the first call counts.
pub fn install(parts: &'static [&'static Part]) {
    COMPOSITION.get_or_init(|| Composition {
        parts,
        nouns: merge(parts, |part| part.nouns, |noun| noun.name),
        commands: merge(parts, |part| part.commands, |command| command.name),
        scripts: merge(parts, |part| part.scripts, |tool| tool.script),
    });
}

pub(crate) fn composition() -> &'static Composition {
    COMPOSITION.get().expect("`main` has installed the parts")
}

pub(crate) fn parts() -> &'static [&'static Part] {
    COMPOSITION.get().map_or(&[], |composition| composition.parts)
}

/// Interleaves the parts' lists by name, and keeps the order within each. `kt help --json` has this order.
fn merge<T>(parts: &[&Part], list: fn(&Part) -> &'static [&'static T], name: fn(&T) -> &str) -> Vec<&'static T> {
    let lists = parts.iter().map(|part| list(part).iter().copied());

    lists.kmerge_by(|a: &&T, b: &&T| name(a) < name(b)).collect()
}

/// What the first part that has it offers.
///
/// # Errors
/// No part has it. The message names `option` as what is missing.
pub fn require<T>(option: &str, offer: impl Fn(&'static Part) -> Option<T>) -> CliResult<T> {
    let found = parts().iter().find_map(|part| offer(part));

    found.ok_or_else(|| without_extras(option))
}

/// `None` if the usual stack is enough.
pub(crate) fn stack_bytes() -> Option<usize> {
    parts().iter().filter_map(|part| part.stack_bytes).max()
}

pub(crate) fn overview_note() -> Option<&'static str> {
    parts().iter().find_map(|part| part.overview_note)
}

pub(crate) fn build() -> Option<&'static str> {
    parts().iter().find_map(|part| part.build)
}

/// Whether an option of the commands that begin with `noun` needs a part which the binary lacks.
pub(crate) fn lacks_option(noun: &str, long: &str) -> bool {
    let mut missing = parts().iter().flat_map(|part| part.missing_options);

    missing.any(|(owner, options)| *owner == noun && options.contains(&long))
}

/// The error of a command or option that only the extras have.
///
/// It names no package, because anybody could register a name that is not published yet.
pub fn without_extras(missing: &str) -> CliError {
    CliError::failed(format!(
        "{missing} is one of the extras, and this kt was built without them. To install the default build, run this in \
         kt's source directory:\n  \
         cargo install --locked --path ."
    ))
}

/// The error of `kt sql` in a build without the feature `sql`.
pub fn without_sql() -> CliError {
    CliError::failed(
        "this kt was built without SQL, which is large. To install it with SQL, run this in kt's source directory:\n  \
         cargo install --locked --path . --features sql",
    )
}
