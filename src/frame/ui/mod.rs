//! All output of commands: data on stdout, everything else on stderr.
//!
//! Names and messages come from other clients, so control characters are escaped on their way to a terminal. Only a
//! script's stdout stays as Kafka's. What `kt` draws itself goes through [`Ui::write_styled`].

mod advice;
pub mod changes;
pub mod edits;
pub mod error;
mod jq;
pub(crate) mod labels;
pub mod layout;
pub mod live;
mod older;
pub(crate) mod pager;
pub mod progress;
mod questions;
pub mod stdout;
mod suggestions;
pub mod tabbed;
pub mod table;
pub mod terminal;
pub(crate) mod voice;
mod wrapping;

use std::cell::{Cell, RefCell};
use std::fmt;
use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::sync::Arc;

use indexmap::IndexSet;
pub use kt_common::words::count;
use kt_records::jq::Query;
use parking_lot::Mutex;

use super::{CliError, CliResult};
use crate::args::opts::Parsed;
use crate::process::system;
use crate::ui::jq::Filtered;
pub use crate::ui::pager::Screen;
use crate::ui::pager::{Output, Pager};
use crate::ui::terminal::Escaping;

/// How a tool was called, which determines its words, exit codes, help and behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Invocation {
    /// As a script (`kafka-topics.sh`): behaves exactly like Kafka's, even where that exits 0 after a failure.
    Script,
    /// As `kt TOOL`: the same stdout, but every failure exits non-zero, and there are more options.
    Kt,
}

/// How a command prints its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Kafka's own text.
    Kafka,
    Table,
    Json,
    Jsonl,
    Csv,
}

/// A command's output streams.
pub struct Ui {
    pub invocation: Invocation,
    /// The options that every `kt TOOL` has: `--context`, `--yes` and `--wait`.
    pub common: Parsed,
    /// The words after `kt`.
    pub typed_line: Vec<String>,
    /// The name and the canonical arguments of the clap command that runs.
    pub command_line: Vec<String>,
    /// The options with which the user has chosen the cluster.
    pub connection_options: Vec<String>,
    /// What the command line has given in other ways, such as `--producer-props`, as options that any command takes.
    pub(crate) resolved_connection: std::cell::RefCell<Vec<String>>,
    /// Those of `kt batch`, which apply to its lines that name no cluster.
    pub(crate) connection_options_of_batch: Vec<String>,
    /// The options of the command line that only earlier releases of Kafka had.
    pub(crate) removed_options: Vec<String>,
    /// Whether the rows that it prints are those of a dry run.
    pub(crate) is_dry_run: Cell<bool>,
    /// See [`Ui::set_silent`].
    is_silent: bool,
    /// The real stdout, while [`Ui::out`] leads nowhere.
    muted: Option<(Filtered<Escaping<Output>>, Option<Pager>)>,
    out: Filtered<Escaping<Output>>,
    /// In a cell, so that code which must not change the output can still [warn](Ui::warn).
    err: RefCell<Box<dyn Write + Send>>,
    out_is_stdout: bool,
    /// The size of the terminal that `out` writes to. `None` if it is not a terminal.
    screen: Option<Screen>,
    err_is_terminal: bool,
    /// For output that is longer than the screen.
    pager: Option<Pager>,
    format: Option<Format>,
    /// While a command runs for several names: the rows so far, which become one document.
    held_sheets: Option<Vec<table::Sheet>>,
    /// See [`Ui::add_hints`].
    hints: RefCell<IndexSet<String>>,
    /// The questions about harms that the user has answered with yes.
    accepted_questions: Arc<Mutex<IndexSet<String>>>,
}

/// Drops what nobody reads any more. A broken pipe would end the command with exit code 0.
struct Stderr(Escaping<io::Stderr>);

impl Write for Stderr {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.0.write(bytes) {
            Err(e) if e.kind() == io::ErrorKind::BrokenPipe => Ok(bytes.len()),
            written => written,
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl fmt::Debug for Ui {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ui")
            .field("invocation", &self.invocation)
            .field("format", &self.format)
            .finish_non_exhaustive()
    }
}

impl Ui {
    /// Uses the process's stdout (buffered until [`Ui::flush`]) and stderr.
    pub fn stdio(invocation: Invocation) -> Self {
        crate::process::system::prepare_terminal();
        let screen = Screen::of_stdout();
        let adapts = invocation.dialect().has_extensions();
        let out = Output::new(Box::new(stdout::Buffered::open()));
        Self {
            invocation,
            common: Parsed::default(),
            typed_line: Vec::new(),
            command_line: Vec::new(),
            connection_options: Vec::new(),
            resolved_connection: Default::default(),
            connection_options_of_batch: Vec::new(),
            removed_options: Vec::new(),
            is_dry_run: Cell::new(false),
            is_silent: false,
            muted: None,
            out: Filtered::new(Escaping::new(out, screen.is_some() && adapts)),
            err: RefCell::new(Box::new(Stderr(terminal::stderr()))),
            out_is_stdout: true,
            screen,
            err_is_terminal: io::stderr().is_terminal(),
            pager: adapts.then(Pager::from_env).flatten(),
            format: None,
            held_sheets: None,
            hints: RefCell::default(),
            accepted_questions: Arc::default(),
        }
    }

    /// Uses the given streams, for tests. Neither counts as a terminal.
    pub fn with_streams(invocation: Invocation, out: Box<dyn Write + Send>, err: Box<dyn Write + Send>) -> Self {
        Self {
            invocation,
            common: Parsed::default(),
            typed_line: Vec::new(),
            command_line: Vec::new(),
            connection_options: Vec::new(),
            resolved_connection: Default::default(),
            connection_options_of_batch: Vec::new(),
            removed_options: Vec::new(),
            is_dry_run: Cell::new(false),
            is_silent: false,
            muted: None,
            out: Filtered::new(Escaping::new(Output::new(out), false)),
            err: RefCell::new(err),
            out_is_stdout: false,
            screen: None,
            err_is_terminal: false,
            pager: None,
            format: None,
            held_sheets: None,
            hints: RefCell::default(),
            accepted_questions: Arc::default(),
        }
    }

    /// The stream for data.
    pub fn out(&mut self) -> &mut (dyn Write + Send) {
        &mut self.out
    }

    /// The expression that [`Ui::out`] applies.
    pub fn query(&self) -> Option<&Arc<Query>> {
        self.out.jq.as_ref()
    }

    /// The stream for data that has been through the [`Ui::query`] already.
    pub fn out_after_query(&mut self) -> &mut (dyn Write + Send) {
        &mut self.out.inner
    }

    /// [`Ui::query`] and [`Ui::out_after_query`] together.
    pub fn query_with_out(&mut self) -> Option<(&Query, &mut (dyn Write + Send))> {
        Some((self.out.jq.as_deref()?, &mut self.out.inner))
    }

    /// Prints text with `kt`'s own escape sequences, such as colours. Users' text in it must be escaped already.
    ///
    /// # Errors
    /// Writing failed.
    pub fn write_styled(&mut self, text: &str) -> io::Result<()> {
        self.out.inner.inner.write_all(text.as_bytes())
    }

    /// Lets escape sequences through [`Ui::out`] from now on, for a command that colours records and escapes them itself.
    pub fn allow_styles(&mut self) {
        self.out.inner.is_on = false;
    }

    /// Runs `print`, and shows its output in a pager if that is longer than the screen. For commands that print and
    /// end, not for those that wait for more.
    ///
    /// # Errors
    /// Those of `print`.
    pub fn paged(&mut self, print: impl FnOnce(&mut Self) -> CliResult) -> CliResult {
        let (Some(screen), Some(pager)) = (self.screen, &self.pager) else {
            return print(self);
        };
        if self.out.inner.inner.is_in_page() {
            return print(self);
        }
        self.out.inner.inner.begin_page(pager.clone(), screen.height);
        let end = print(self);
        let shown = self.out.inner.inner.end_page();
        end?;
        Ok(shown?)
    }

    /// Discards what is printed to stdout from now on.
    pub fn mute(&mut self) {
        if self.muted.is_none() {
            let nowhere = Filtered::new(Escaping::new(Output::new(Box::new(io::sink())), false));
            self.muted = Some((std::mem::replace(&mut self.out, nowhere), self.pager.take()));
        }
    }

    pub fn unmute(&mut self) {
        if let Some(real) = self.muted.take() {
            (self.out, self.pager) = real;
        }
    }

    /// A silent `Ui` is muted, asks no questions, and drops notes and notices. It still prints warnings and errors.
    pub(crate) fn set_silent(&mut self, is_silent: bool) {
        self.is_silent = is_silent;

        if is_silent {
            self.mute();
        } else {
            self.unmute();
        }
    }

    /// Prints what a command is about to do, at once and without a pager.
    ///
    /// # Errors
    /// Those of `print`.
    pub fn announce(&mut self, print: impl FnOnce(&mut Self) -> CliResult) -> CliResult {
        let pager = self.pager.take();
        let printed = print(self).and_then(|()| self.flush());
        self.pager = pager;

        printed
    }

    /// Lets the command end, with exit code 0, once nobody reads its output. This is only for commands that do nothing but
    /// print records or samples. All others finish their work, and keep their verdict.
    pub fn stop_at_closed_pipe(&mut self) {
        self.out.inner.inner.fails_if_closed = true;
    }

    /// Forgets the options of a command, for the next one.
    pub(crate) fn reset(&mut self) {
        (self.common, self.format, self.out.jq, self.pager) = (Parsed::default(), None, None, None);
        self.out.inner.inner.fails_if_closed = false;
    }

    /// The error for a command line that lacks something. A person is also shown their line with `missing` added.
    pub fn incomplete(&self, message: &str, missing: &str) -> CliError {
        if self.err_is_terminal {
            let line = crate::args::argv::for_shell(&self.typed_line);
            self.add_hints([format!("For example: {line} {missing}")]);
        }

        CliError::usage(message)
    }

    /// `--no-pager`
    pub fn disable_pager(&mut self) {
        self.pager = None;
    }

    /// Returns stdout as a file if it is redirected to one. Call [`Ui::flush`] first to keep the output in order.
    ///
    /// # Errors
    /// The process is out of file descriptors.
    pub fn out_file(&self) -> io::Result<Option<File>> {
        if !self.out_is_stdout || self.out.jq.is_some() {
            return Ok(None);
        }
        let file = system::stdout_file()?;
        Ok(system::is_on_disk(&file).then_some(file))
    }

    /// The stream for everything else. Does not flush stdout.
    pub fn err(&mut self) -> &mut (dyn Write + Send) {
        &mut **self.err.get_mut()
    }

    pub fn flush(&mut self) -> CliResult {
        self.out.flush()?;
        self.err().flush()?;
        Ok(())
    }

    pub fn out_is_terminal(&self) -> bool {
        self.screen.is_some()
    }

    /// Whether stdout is a terminal, and the command may print what is easier to read there than Kafka's text.
    pub fn out_is_for_people(&self) -> bool {
        self.out_is_terminal() && self.dialect().has_extensions()
    }

    /// Whether a person gets tables, which may have other rows and columns than the data for programs.
    pub fn shows_tables(&self) -> bool {
        self.out_is_for_people() && self.format() == Format::Table
    }

    /// How long lines may be. `None` if stdout is not a terminal.
    pub fn screen_width(&self) -> Option<usize> {
        self.screen.map(|s| s.width)
    }

    /// Whether stdout is a terminal that may show colours.
    pub fn out_has_colour(&self) -> bool {
        self.out_is_terminal() && labels::allows_colour()
    }

    /// Waits until nobody can read stdout any more, as in `kt ... | head -1`. Never returns for terminals and files,
    /// nor for a script, which notices it when it next writes.
    pub fn out_closed(&self) -> impl Future<Output = ()> + use<> {
        let is_pipe = self.out_is_stdout && !self.out_is_terminal() && self.dialect().has_safeguards();
        async move {
            match is_pipe {
                true => system::stdout_closed().await,
                false => std::future::pending().await,
            }
        }
    }

    /// Whether progress bars and colours may be shown on stderr.
    pub fn err_is_terminal(&self) -> bool {
        self.err_is_terminal
    }

    /// Prints a line to stderr. Flushes stdout first to keep the output in order. `kt TOOL` leaves out the names of
    /// Java's exceptions.
    pub fn print_err(&mut self, line: &str) -> CliResult {
        let line = self.worded(line.to_owned(), error::plain(line));
        // Text on stderr would garble the pager's screen.
        if self.err_is_terminal && self.out.inner.inner.is_in_page() {
            return Ok(self.write_styled(&labels::styled(&line))?);
        }
        // If stdout's disk is full, the line may say just that.
        let flushed = self.out.flush();
        if flushed.as_ref().is_err_and(|e| e.kind() == io::ErrorKind::BrokenPipe) {
            return Ok(flushed?);
        }
        self.warn(&line)?;
        Ok(flushed?)
    }

    /// Prints a line to stderr without flushing stdout.
    pub fn warn(&self, line: &str) -> CliResult {
        if self.err_is_terminal {
            return Ok(labels::write_to_stderr(line)?);
        }

        Ok(writeln!(self.err.borrow_mut(), "{line}")?)
    }

    /// Prints a line that Kafka's tools print to stdout although it is not data, such as a warning or progress. Uses
    /// stderr if stdout is not in Kafka's format.
    pub fn print_notice(&mut self, line: &str) -> CliResult {
        match self.format() {
            _ if self.is_silent => Ok(()),
            Format::Kafka => Ok(writeln!(self.out, "{line}")?),
            _ => self.print_err(line),
        }
    }

    /// The output format set by `-o`. The default is a table for `kt TOOL` on a terminal, and Kafka's text otherwise.
    pub fn format(&self) -> Format {
        match self.format {
            Some(f) => f,
            None if self.out_is_for_people() => Format::Table,
            None => Format::Kafka,
        }
    }

    /// Whether `-o` asks for data. Without it, some commands print sentences even on a terminal.
    pub fn wants_data(&self) -> bool {
        !matches!(self.format, None | Some(Format::Kafka))
    }

    /// Sets the output format from the value of `-o`.
    pub fn set_format(&mut self, name: &str) -> CliResult {
        self.format = Some(match name {
            "kafka" | "text" => Format::Kafka,
            "table" => Format::Table,
            "json" => Format::Json,
            "jsonl" => Format::Jsonl,
            "csv" => Format::Csv,
            other => {
                return Err(CliError::usage(format!(
                    "unknown output format '{other}'; use kafka, table, json, jsonl or csv"
                )));
            }
        });
        self.check_jq()
    }

    /// Passes the JSON output through an expression. Sets the format to `default`, unless `-o` has set one.
    ///
    /// # Errors
    /// The expression is invalid, or the format is not JSON.
    pub fn set_jq(&mut self, expression: &str, default: Format) -> CliResult {
        let query = Query::compile(expression, self.out_is_terminal())
            .map_err(|why| CliError::usage(format!("--jq '{expression}': {why}")))?;

        self.out.jq = Some(Arc::new(query));
        self.format.get_or_insert(default);
        self.check_jq()
    }

    fn check_jq(&self) -> CliResult {
        match self.out.jq.is_none() || matches!(self.format, Some(Format::Json | Format::Jsonl)) {
            true => Ok(()),
            false => Err(CliError::usage("--jq reads JSON; use -o json or -o jsonl, or omit -o")),
        }
    }
}

/// The output options of `kt`'s own commands. Tools have them in their option tables.
#[derive(Debug, Default, clap::Args)]
pub struct OutputArgs {
    /// Output format: table, json, jsonl or csv.
    #[arg(short, long, value_name = "FORMAT", global = true)]
    output: Option<String>,
    /// Pass the JSON output through an expression in jq's language.
    #[arg(long, value_name = "EXPRESSION", global = true)]
    jq: Option<String>,
    /// Do not use a pager for output that is longer than the screen.
    #[arg(long, global = true)]
    no_pager: bool,
}

impl OutputArgs {
    /// `jq_format` applies if there is `--jq` but no `-o`.
    pub(crate) fn apply(&self, ui: &mut Ui, jq_format: Format) -> CliResult {
        if self.no_pager {
            ui.disable_pager();
        }
        self.output.iter().try_for_each(|format| ui.set_format(format))?;
        self.jq.iter().try_for_each(|jq| ui.set_jq(jq, jq_format))
    }
}
