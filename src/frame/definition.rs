//! What a command under `kt` consists of.
//!
//! A command is a clap `Args` struct that implements [`Verb`], and a static [`Command`] that names it. Parsing, help,
//! completions, man pages, `docs/output.md` and the checks of `kt batch` all derive from these two.

use clap::ArgMatches;
use clap::{Args, FromArgMatches};
use futures_util::FutureExt as _;

use crate::args::tool::{Purpose, Running};
use crate::cluster::{ServerArgs, Session};
use crate::process::runtime;
use crate::process::shutdown::interruptible;
use crate::ui::table::Shape;
use crate::ui::{Format, OutputArgs};
use crate::{CliError, CliResult, Ui};

/// The ids of these options, for `conflicts_with_all`. For a conflict with their whole group, clap would name the group's
/// first option instead of the one that was given.
pub fn option_ids<A: Args>() -> Vec<clap::Id> {
    let command = A::augment_args(clap::Command::new("options"));

    command.get_arguments().map(|option| option.get_id().clone()).collect()
}

/// A command line, and what it does.
pub(crate) type Example = (&'static str, &'static str);

/// The options of one verb, and how they become a request.
///
/// The struct has only the options that the verb obeys. The options that choose the cluster and the output format are
/// added to it.
#[allow(async_fn_in_trait, reason = "a command stays on its thread")]
pub trait Verb: Args {
    /// What the command line asks for. Kafka's script for the same work builds the same type.
    type Request;

    /// False for a command that needs no brokers. It then has no options to choose a cluster.
    const CONNECTS: bool = true;

    /// False for a command without a result. It then has no options to choose a format.
    const HAS_FORMATS: bool = true;

    const RUNTIME: Runtime = Runtime::OneThread;

    /// False for a command without a result that could be JSON. It then refuses `--jq`.
    const PRINTS_JSON: bool = true;

    /// The format that `--jq` implies: one array, or a line for each record.
    const JQ_FORMAT: Format = Format::Json;

    /// The format without `-o`, if it is not the usual one.
    fn default_format(&self) -> Option<&'static str> {
        None
    }

    /// Removes what an earlier run has left, if nobody must find that after a mistake in this command line. It runs
    /// before [`Verb::request`], but not when `kt batch` only checks a line.
    fn discard_old_results(&self) -> CliResult {
        Ok(())
    }

    /// Checks what clap cannot, and reads the files that say what to do. It may warn, but has no other effect and does
    /// not read standard input, because `kt batch` calls it for all of its lines before it runs the first.
    ///
    /// If the verb has `--dry-run`, the request says so in a field.
    fn request(self, ui: &Ui) -> CliResult<Self::Request>;

    /// Does the work. A verb that changes the cluster through plans starts with [`Session::begin_change`].
    async fn run(ui: &mut Ui, session: &Session, request: Self::Request) -> CliResult;
}

/// Where [`Verb::run`] runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runtime {
    /// On the command's thread, until it ends or Ctrl-C ends it.
    OneThread,
    /// On all processors. It handles signals itself, as a server does.
    AllThreads,
    /// On none. It never awaits, and starts the runtimes that it needs.
    None,
}

/// What running a command does. `kt batch` decides by this how it can try a line in advance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It does nothing before its first request, and changes a cluster only through plans. So it can run without a
    /// cluster up to that request, and any run can be turned into a dry run.
    Plans,
    /// It also reads or writes records or files.
    Other,
    /// It serves until it is stopped, or runs other commands, so it cannot be a part of a batch.
    Exclusive,
}

/// One command, such as `kt topics create`.
#[derive(Debug)]
pub struct Command {
    /// The words after `kt`.
    pub name: &'static str,
    /// What it does, in one line. Further paragraphs appear only in its own help.
    pub about: &'static str,
    /// The heading in `kt help --all`. A verb is listed under that of its noun.
    pub purpose: Purpose,
    /// Other names for the last word of `name`.
    pub aliases: &'static [&'static str],
    /// A test runs the examples that have no word in capitals.
    pub examples: &'static [Example],
    /// What it prints as JSON or CSV.
    pub shapes: &'static [&'static Shape],
    /// When it exits with 0, and when with 1.
    pub exit_codes: [&'static str; 2],
    pub effect: Effect,
    /// Whether the verb can also be written as an action of Kafka's: `kt topics --create`.
    pub has_long_flag: bool,
    /// Whether `kt help --all` and `docs/output.md` list the verb by itself, and not as a part of its noun.
    pub is_listed_alone: bool,
    /// Options that Kafka's script takes with this action, without any effect. They get a warning instead of an error, so
    /// list only those that cannot make the command do more than its user meant.
    pub ignores: &'static [&'static str],
    /// Hidden flags that apply if the verb is written as in Kafka: `kt topics --describe`.
    pub flags_of_kafka_form: &'static [&'static str],
    /// For a command whose options have clap's subcommands: those with output or exit codes of their own.
    pub subcommands: &'static [Subcommand],
    /// Whether help, completions and man pages omit it.
    pub is_hidden: bool,
    /// Runs if clap refuses the command line, with the options that it could read.
    pub after_refusal: Option<fn(&ArgMatches) -> CliResult>,
    /// Adds its options to a clap command.
    pub add_options: fn(clap::Command) -> clap::Command,
    pub run: fn(&mut Ui, &Session, &ArgMatches) -> CliResult,
}

#[derive(Debug)]
pub struct Subcommand {
    /// The words after `kt`.
    pub name: &'static str,
    pub shapes: &'static [&'static Shape],
    pub exit_codes: [&'static str; 2],
}

impl Subcommand {
    pub const fn printing(name: &'static str, shapes: &'static [&'static Shape]) -> Self {
        Self {
            name,
            shapes,
            exit_codes: USUAL_EXIT_CODES,
        }
    }
}

impl Command {
    /// The command that `V` implements. The caller fills in the name and the description.
    pub const fn of<V: Verb>() -> Self {
        Self {
            name: "",
            about: "",
            purpose: Purpose::Cluster,
            aliases: &[],
            examples: &[],
            shapes: &[],
            exit_codes: USUAL_EXIT_CODES,
            effect: Effect::Plans,
            has_long_flag: false,
            is_listed_alone: false,
            ignores: &[],
            flags_of_kafka_form: &[],
            subcommands: &[],
            is_hidden: false,
            after_refusal: None,
            add_options: add_options::<V>,
            run: run_verb::<V>,
        }
    }

    /// The first line of `about`.
    pub fn summary(&self) -> &'static str {
        self.about.lines().next().unwrap_or_default()
    }

    /// The first word of the name.
    pub fn noun(&self) -> &'static str {
        self.name.split(' ').next().unwrap_or_default()
    }

    pub fn last_word(&self) -> &'static str {
        self.name.rsplit(' ').next().unwrap_or_default()
    }
}

/// The commands that share a first word, such as those of `kt topics`.
#[derive(Debug)]
pub struct Noun {
    pub name: &'static str,
    pub about: &'static str,
    pub purpose: Purpose,
    pub aliases: &'static [&'static str],
    /// In the order in which the help lists them, and in which a test runs their examples.
    pub verbs: &'static [&'static Command],
}

/// Those of a command that serves until it is stopped.
pub const SERVER_EXIT_CODES: [&str; 2] = ["It was stopped by Ctrl-C or SIGTERM.", "It could not start, or failed."];

pub(crate) const USUAL_EXIT_CODES: [&str; 2] = [
    "Everything succeeded.",
    "Anything failed, or the command line is invalid. The reason is on stderr.",
];

/// The shared options come first, so that a verb can adjust one of them with `#[command(mut_arg(..))]`.
fn add_options<V: Verb>(mut command: clap::Command) -> clap::Command {
    if V::CONNECTS {
        command = ServerArgs::augment_args(command);
    }
    if V::HAS_FORMATS {
        command = OutputArgs::augment_args(command);
    }

    V::augment_args(command)
}

fn run_verb<V: Verb>(ui: &mut Ui, session: &Session, matches: &ArgMatches) -> CliResult {
    kt_java::output::Output::check_variable().map_err(CliError::failed)?;

    let servers = if V::CONNECTS {
        read::<ServerArgs>(matches)?
    } else {
        ServerArgs::default()
    };
    servers.apply(ui);

    let args = read::<V>(matches)?;
    if let Some(format) = args.default_format() {
        ui.set_format(format)?;
    }
    if V::HAS_FORMATS {
        read::<OutputArgs>(matches)?.apply(ui, V::JQ_FORMAT)?;
    }

    if !V::PRINTS_JSON && matches.contains_id("jq") {
        let name = ui.command_line.first().cloned().unwrap_or_default();
        return Err(CliError::usage(format!(
            "--jq reads JSON, which 'kt {name}' does not print"
        )));
    }

    if session.stops_before_running() {
        return args.request(ui).map(drop);
    }

    args.discard_old_results()?;
    let request = args.request(ui)?;

    let session = session.with_options(servers);
    run_to_end(V::RUNTIME, Box::pin(V::run(ui, &session, request)))
}

/// Not generic, so that the runtime and the signal handling are compiled once, and not once for each command.
fn run_to_end(runtime: Runtime, command: Running<'_>) -> CliResult {
    match runtime {
        Runtime::OneThread => runtime::block_on(interruptible(command))?,
        Runtime::AllThreads => runtime::block_on_all(command)?,
        Runtime::None => command.now_or_never().expect("a command without a runtime never waits"),
    }
}

fn read<T: FromArgMatches>(matches: &ArgMatches) -> CliResult<T> {
    T::from_arg_matches(matches).map_err(|e| CliError::usage(e.to_string()))
}
