//! The interactive shell (Kafka: `InteractiveShell`): edits lines on a terminal, and also reads commands from a pipe.

use std::io::{self, BufRead, IsTerminal, Read};

use kt_formats::text::MAX_LINE_BYTES;
use kt_frame::{CliError, CliResult, Ui};
use kt_metadata_shell::command::{self, Action, COMMANDS, Request};
use kt_metadata_shell::lines::{self, History};
use kt_metadata_shell::{Found, Session};
use rustyline::completion::{Completer, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::MemHistory;
use rustyline::validate::Validator;
use rustyline::{CompletionType, Config, Context, Editor, Helper};

use super::shell_failed;

const PROMPT: &str = ">> ";

/// Runs commands until `exit` or the end of the input.
pub fn run(ui: &mut Ui, session: &Session<'_>) -> CliResult {
    writeln!(ui.out(), "[ Kafka Metadata Shell ]")?;
    let mut input = Input::open(ui, session)?;
    let mut history = History::default();
    loop {
        let line = match input.read(ui)? {
            InputEvent::Line(line) => history.expand(&line),
            InputEvent::Interrupt => {
                writeln!(ui.out(), "^C")?;
                continue;
            }
            InputEvent::End => return Ok(()),
        };
        history.add(&line);
        let words = lines::words(&line);
        if ui.dialect().has_extensions() && words == ["quit"] {
            return Ok(());
        }
        match command::parse(&words, true) {
            Ok(Request::Nothing) => {}
            Ok(Request::Help(command)) => command.print_help(ui.out())?,
            Ok(Request::Run(command, arguments)) => match command.action {
                Action::Exit => return Ok(()),
                Action::History => {
                    // A negative number means none.
                    let count = arguments.first().map_or(Ok(usize::MAX), |n| n.parse()).unwrap_or(0);
                    for (number, line) in history.last(count) {
                        writeln!(ui.out(), "{:>5}  {line}", format!(" {number}"))?;
                    }
                }
                _ => {
                    session
                        .run(ui.out(), command, &arguments, input.width())
                        .map_err(shell_failed)?;
                }
            },
            Err(message) => writeln!(ui.out(), "{message}")?,
        }
    }
}

enum InputEvent {
    Line(String),
    Interrupt,
    End,
}

enum Input<'s> {
    Terminal(Box<Editor<Completion<'s>, MemHistory>>),
    Lines(io::StdinLock<'static>),
}

impl<'s> Input<'s> {
    fn open(ui: &Ui, session: &'s Session<'s>) -> CliResult<Self> {
        if !ui.out_is_terminal() || !io::stdin().is_terminal() {
            return Ok(Self::Lines(io::stdin().lock()));
        }
        let config = Config::builder().completion_type(CompletionType::List).build();
        let history = MemHistory::with_config(&config);
        let mut editor = Editor::with_history(config, history).map_err(failure)?;
        editor.set_helper(Some(Completion(session)));
        Ok(Self::Terminal(Box::new(editor)))
    }

    fn read(&mut self, ui: &mut Ui) -> CliResult<InputEvent> {
        match self {
            Self::Terminal(editor) => {
                ui.flush()?;
                match editor.readline(PROMPT) {
                    Ok(line) => {
                        editor.add_history_entry(&line).map_err(failure)?;
                        Ok(InputEvent::Line(line))
                    }
                    Err(ReadlineError::Interrupted) => Ok(InputEvent::Interrupt),
                    Err(ReadlineError::Eof) => Ok(InputEvent::End),
                    Err(e) => Err(failure(e)),
                }
            }
            Self::Lines(input) => {
                write!(ui.out(), "{PROMPT}")?;
                ui.flush()?;
                let mut line = Vec::new();
                input
                    .by_ref()
                    .take(MAX_LINE_BYTES as u64)
                    .read_until(b'\n', &mut line)?;
                if line.len() == MAX_LINE_BYTES {
                    return Err(CliError::failed("a line of standard input is too long for a command"));
                }
                let is_whole = line.pop_if(|last| *last == b'\n').is_some();
                line.pop_if(|last| *last == b'\r');
                // Kafka's shell ignores a last line without a newline.
                if !is_whole && (line.is_empty() || ui.dialect().keeps_quirks()) {
                    return Ok(InputEvent::End);
                }
                Ok(InputEvent::Line(String::from_utf8_lossy(&line).into_owned()))
            }
        }
    }

    /// The width of the terminal in characters.
    fn width(&mut self) -> Option<usize> {
        match self {
            Self::Terminal(editor) => editor.dimensions().map(|(columns, _)| usize::from(columns)),
            Self::Lines(_) => None,
        }
    }
}

fn failure(e: ReadlineError) -> CliError {
    match e {
        ReadlineError::Io(e) => e.into(),
        other => CliError::failed(format!("cannot read from the terminal: {other}")),
    }
}

/// Completes the names of commands and paths.
struct Completion<'s>(&'s Session<'s>);

impl Completer for Completion<'_> {
    type Candidate = Pair;

    fn complete(&self, line: &str, cursor: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let before = &line[..cursor];
        let start = before.rfind(char::is_whitespace).map_or(0, |at| at + 1);
        let (earlier, word) = before.split_at(start);
        let earlier = lines::words(earlier);
        if earlier.is_empty() || earlier == ["man"] {
            let names = COMMANDS.iter().map(|c| c.name).filter(|name| name.starts_with(word));
            let pair = |name: &str| Pair {
                display: name.to_owned(),
                replacement: format!("{name} "),
            };
            return Ok((start, names.map(pair).collect()));
        }
        let in_directory = word.rfind('/').map_or(0, |at| at + 1);
        let (directory, beginning) = word.split_at(in_directory);
        let found = self.0.find(if directory.is_empty() { "." } else { directory });
        let children = found.iter().flatten().flat_map(|found| found.children());
        let pair = |child: Found<'_>| {
            let name = child.name();
            let end = if child.entry.is_directory() { '/' } else { ' ' };
            // The editor writes to the terminal by itself.
            let is_printable = !name.contains(kt_formats::printable::is_control);
            (is_printable && name.starts_with(beginning)).then(|| Pair {
                display: format!("{name}{end}"),
                replacement: format!("{name}{end}"),
            })
        };
        Ok((start + in_directory, children.filter_map(pair).collect()))
    }
}

impl Helper for Completion<'_> {}
impl Highlighter for Completion<'_> {}
impl Validator for Completion<'_> {}
impl Hinter for Completion<'_> {
    type Hint = String;
}
