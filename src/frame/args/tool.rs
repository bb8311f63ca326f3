//! The definition of a tool: one of Kafka's scripts.

use std::future::Future;
use std::pin::Pin;

use crate::args::argparse::Command;
use crate::args::opts::{Opt, Parsed};
use crate::cluster::Session;
use crate::ui::Ui;
use crate::ui::error::CliResult;
use crate::ui::table::Shape;

pub use kt_java::{KAFKA_COMMIT, KAFKA_VERSION};

/// The future that a tool's run function returns.
pub type Running<'a> = Pin<Box<dyn Future<Output = CliResult> + 'a>>;

/// One of Kafka's scripts.
#[derive(Clone, Copy)]
pub struct Tool {
    /// The script's name without `.sh`: `kafka-topics`.
    pub script: &'static str,
    /// The names as a `kt` command, of one or more words: `topics`, `perf-test producer`.
    pub names: &'static [&'static str],
    /// The first line of help. Scripts that print help as an error use it as the message, so it must match Kafka's.
    pub about: &'static str,
    /// Replaces `about` when the script is run without arguments.
    pub about_without_args: Option<&'static str>,
    pub opts: &'static [Opt],
    /// Sub-commands with options of their own.
    pub commands: &'static [Command],
    /// Whether Kafka's script prints the full help after a parse error, and not just the message.
    pub help_after_error: bool,
    pub grammar: Grammar,
    pub run: for<'a> fn(&'a mut Ui, &'a Session, Line) -> Running<'a>,
    /// What the tool does, in a few plain words for `kt --help`.
    pub summary: &'static str,
    pub purpose: Purpose,
    /// The actions. A command line needs one of them. `kt TOOL` also takes them without dashes: `kt topics list`.
    pub verbs: &'static [&'static Opt],
    /// The options that only some actions obey, each set with the names of those actions.
    pub scopes: &'static [(&'static [&'static str], &'static [&'static str])],
    /// The option that a word without dashes stands for: the first of these that the action has.
    pub subjects: &'static [&'static Opt],
    /// Whether its first word begins a command with options of its own.
    pub ends_with_command: bool,
    /// Whether `kt TOOL` reads words without dashes itself.
    pub reads_words: bool,
    /// Command lines for help and man pages, each with what it does. A test runs them.
    pub examples: &'static [(&'static str, &'static str)],
    /// What the tool prints as JSON or CSV.
    pub shapes: &'static [&'static Shape],
}

impl Tool {
    /// Defaults for the fields that a tool does not need.
    pub const DEFAULT: Self = Self {
        script: "",
        names: &[],
        about: "",
        about_without_args: None,
        opts: &[],
        commands: &[],
        help_after_error: false,
        grammar: Grammar::JoptSimple,
        run: |_, _, _| Box::pin(async { Ok(()) }),
        summary: "",
        purpose: Purpose::Cluster,
        verbs: &[],
        scopes: &[],
        subjects: &[],
        ends_with_command: false,
        reads_words: false,
        examples: &[],
        shapes: &[],
    };
}

/// What a command is for. `kt --help` groups the commands by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Purpose {
    Records,
    Schemas,
    Topics,
    Groups,
    Cluster,
    Security,
    Files,
    Performance,
    Broker,
    Setup,
}

impl Purpose {
    pub const ALL: [Self; 10] = [
        Self::Records,
        Self::Schemas,
        Self::Topics,
        Self::Groups,
        Self::Cluster,
        Self::Security,
        Self::Files,
        Self::Performance,
        Self::Broker,
        Self::Setup,
    ];

    /// The heading in `kt --help`.
    pub fn heading(self) -> &'static str {
        match self {
            Self::Records => "Read and write records",
            Self::Schemas => "Work with schemas",
            Self::Topics => "Manage topics",
            Self::Groups => "Manage consumer groups and offsets",
            Self::Cluster => "Manage a cluster",
            Self::Security => "Control access",
            Self::Files => "Inspect Kafka's files",
            Self::Performance => "Measure performance",
            Self::Broker => "Run a broker for tests and learning",
            Self::Setup => "Set up kt",
        }
    }
}

impl std::fmt::Debug for Tool {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tool")
            .field("script", &self.script)
            .finish_non_exhaustive()
    }
}

/// How the tool's command line is parsed.
#[derive(Clone, Copy, Debug)]
pub enum Grammar {
    /// By [`crate::args::opts::parse`]. `--help`, `--version` and common options are handled before the tool runs.
    JoptSimple,
    /// Like `JoptSimple`, with this prefix for the parser's errors.
    JoptSimpleWithPrefix(&'static str),
    /// Like `JoptSimple`, after this function has rewritten the arguments (for tools that still accept an old syntax).
    JoptSimpleRewritten(fn(&mut Ui, Vec<String>) -> CliResult<Vec<String>>),
    /// By the tool itself, from the raw arguments (argparse4j tools and tools with positional arguments).
    Own,
}

/// A tool's command line.
#[derive(Debug)]
pub struct Line {
    pub tool: &'static Tool,
    /// The arguments after the tool's name.
    pub words: Vec<String>,
    /// The parsed options. Empty for [`Grammar::Own`].
    pub options: Parsed,
}

/// Converts an `async fn(&mut Ui, &Session, Line) -> CliResult` to the type of [`Tool`]'s `run`.
#[macro_export]
macro_rules! runs {
    ($f:path) => {
        |ui, session, line| Box::pin($f(ui, session, line))
    };
}
