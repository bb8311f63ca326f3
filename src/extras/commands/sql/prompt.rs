//! The prompt of `kt sql`. Ctrl-C cancels a statement, and Ctrl-D ends the session with its jobs.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use futures_util::FutureExt;
use kt_frame::cluster::changes;
use kt_frame::process::system;
use kt_frame::{CliError, CliResult, Ui};
use rustyline::completion::{Completer, FilenameCompleter, Pair};
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::FileHistory;
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{CompletionType, Config, Context, Editor, Helper};

use super::STATEMENTS_HELP;
use super::shell::Shell;

/// How long the prompt waits for the names of the topics.
const TOPICS_LIMIT: Duration = Duration::from_millis(300);
const HISTORY_LINES: usize = 1000;
const KEYWORDS: &str = "SELECT FROM WHERE GROUP ORDER BY HAVING LIMIT JOIN LEFT ON AS AND OR NOT NULL DISTINCT BETWEEN LIKE INTERVAL \
    SHOW TOPICS STREAMS TABLES QUERIES DESCRIBE EXPLAIN COPY CREATE STREAM TABLE VIEW WITH INSERT INTO VALUES DROP TERMINATE \
    EMIT CHANGES FINAL WINDOW TUMBLING SIZE GRACE PERIOD PARTITION KAFKA_TOPIC VALUE_FORMAT latest( raw(";

/// In the journal's directory, and off with it.
fn history_file() -> Option<PathBuf> {
    let journal = changes::journal().ok()??;
    kt_changes::journal::create_private_dir(journal.dir()).ok()?;
    Some(journal.dir().join("sql-history"))
}

fn failure(e: ReadlineError) -> CliError {
    CliError::failed(format!("cannot read from the terminal: {e}"))
}

/// A word of the prompt itself, which needs no `;`.
fn command(line: &str) -> Option<&'static str> {
    let word = line.trim().trim_end_matches(';');
    ["exit", "quit", "help"]
        .into_iter()
        .find(|candidate| candidate.eq_ignore_ascii_case(word))
}

pub async fn run(mut shell: Shell, ui: &mut Ui) -> CliResult {
    let config = Config::builder()
        .completion_type(CompletionType::List)
        .max_history_size(HISTORY_LINES)
        .map_err(failure)?;
    let mut editor =
        Editor::<Words, FileHistory>::with_config(config.history_ignore_space(true).build()).map_err(failure)?;
    let (history, mut interrupt) = (history_file(), system::interrupt()?);
    // The first session has none.
    history.iter().for_each(|file| drop(editor.load_history(file)));
    ui.print_err("End each statement with ';'. 'help' lists them, Tab completes, and Ctrl-D ends.")?;
    let mut words = BTreeSet::new();
    loop {
        words.extend(shell.session.words(TOPICS_LIMIT).await);
        editor.set_helper(Some(Words(words.clone())));
        let line = match editor.readline("kt> ") {
            Ok(line) => line,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => break,
            Err(e) => return Err(failure(e)),
        };
        if editor.add_history_entry(&line).map_err(failure)? {
            // The session works without it.
            history.iter().for_each(|file| drop(editor.append_history(file)));
        }
        while interrupt.recv().now_or_never().is_some() {}
        let done = match command(&line) {
            Some("help") => ui.print_err(STATEMENTS_HELP),
            Some(_) => break,
            None => run_line(&mut shell, ui, &line, &mut interrupt).await,
        };
        match done {
            Ok(()) => ui.flush()?,
            Err(CliError::Exit(_)) => ui.print_err("\ncancelled")?,
            Err(e @ CliError::Io(_)) => return Err(e),
            Err(e) => ui.print_err(&e.plain_text())?,
        }
    }
    tokio::select! {
        stopped = shell.session.stop() => Ok(stopped?),
        _ = interrupt.recv() => kt_frame::process::ending::end(kt_frame::process::ending::End::Signal(libc::SIGINT)),
    }
}

async fn run_line(shell: &mut Shell, ui: &mut Ui, line: &str, interrupt: &mut system::Interrupt) -> CliResult {
    let statements = kt_sql::parse(line)?;
    shell.check_protection(ui, &statements)?;
    for statement in statements {
        shell
            .run(ui, statement, interrupt.recv().map(|_| CliError::Exit(130)))
            .await?;
    }
    Ok(())
}

/// The names of topics, columns and functions.
struct Words(BTreeSet<String>);

impl Completer for Words {
    type Candidate = Pair;

    fn complete(&self, line: &str, cursor: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        let before = &line[..cursor];
        if before.matches('\'').count() % 2 == 1 {
            return FilenameCompleter::new().complete_path(line, cursor);
        }
        let is_in_name = |c: char| c.is_alphanumeric() || "_-.".contains(c);
        let whole = &before[before.trim_end_matches(is_in_name).len()..];
        // A topic may have `.` and `-` in its name. Otherwise they stand before the name.
        let candidates = |word: &str| {
            let spell = |candidate: &str| {
                if word.starts_with(char::is_lowercase) {
                    candidate.to_lowercase()
                } else {
                    candidate.to_owned()
                }
            };
            let all = self.0.iter().cloned().chain(KEYWORDS.split_whitespace().map(spell));
            // The editor writes to the terminal by itself.
            let fits = |candidate: &String| {
                candidate.to_lowercase().starts_with(&word.to_lowercase())
                    && !candidate.contains(kt_formats::printable::is_control)
            };
            (cursor - word.len(), BTreeSet::from_iter(all.filter(fits)))
        };
        let (start, found) = Some(candidates(whole))
            .filter(|(_, found)| !found.is_empty())
            .unwrap_or_else(|| candidates(whole.rsplit(['.', '-']).next().unwrap_or(whole)));
        Ok((
            start,
            found
                .into_iter()
                .map(|word| Pair {
                    display: word.clone(),
                    replacement: word,
                })
                .collect(),
        ))
    }
}

impl Validator for Words {
    fn validate(&self, context: &mut ValidationContext<'_>) -> rustyline::Result<ValidationResult> {
        Ok(
            match kt_sql::is_complete(context.input()) || command(context.input()).is_some() {
                true => ValidationResult::Valid(None),
                false => ValidationResult::Incomplete,
            },
        )
    }
}

impl Helper for Words {}
impl Highlighter for Words {}
impl Hinter for Words {
    type Hint = String;
}
