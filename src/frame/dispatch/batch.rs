//! `kt batch`: runs the commands in a file over one set of connections.

use std::sync::Arc;

use super::line::Meaning;
use super::registry::Target;
use super::{line, trial};
use crate::args::opts;
use crate::args::tool::Purpose;
use crate::cluster::Session;
use crate::cluster::opened::Pool;
use crate::definition::{Command, Effect, Runtime, Verb};
use crate::process::runtime;
use crate::{CliError, CliResult, Ui};
use kt_formats::text;

pub static COMMAND: Command = Command {
    name: "batch",
    about: "Run the commands in a file over one set of connections\n\n\
        Each line is a command, with or without 'kt', quoted as in a shell. The first one that fails ends the \
        batch. The options here apply to all lines that name no cluster. In the journal, the batch is one \
        change.",
    purpose: Purpose::Cluster,
    examples: &[(
        "kt batch FILE --context staging",
        "Run the commands in a file, and authenticate only once",
    )],
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        let end = run(ui, session, &args);

        // The file may have been refused before any of its lines ran.
        if end.is_err() && !args.dry_run {
            session.changes().begin_attempt(None);
        }
        end
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// File with one command per line. '-' is standard input.
    #[arg(value_hint = clap::ValueHint::FilePath)]
    file: String,
    /// Show what each line would change, and change nothing.
    #[arg(long)]
    dry_run: bool,
}

/// # Errors
/// A line is no valid command, in which case none runs, or a command fails.
pub fn run(ui: &mut Ui, session: &Session, args: &Args) -> CliResult {
    let (name, text) = match args.file.as_str() {
        "-" => (text::stdin::NAME, text::read_stdin()?),
        file => (file, text::read_file(file)?),
    };
    let refusal =
        |(line, why): Numbered<String>| CliError::failed(format!("{name}, line {line}: {why}\nnothing was run"));
    let commands = parse(&text).map_err(refusal)?;

    session.share_clients(Arc::new(Pool::new(session.options().clone())));
    let trials = Arc::new(Pool::new(session.options().clone()));
    let accepted_harms: Vec<_> = ui.common.values(opts::ACCEPT).map(str::to_owned).collect();
    ui.connection_options_of_batch = ui.connection_options.clone();

    runtime::sharing(|| {
        check(&trials, &commands).map_err(refusal)?;

        for (n, (line, words)) in commands.iter().enumerate() {
            ui.reset();
            session.options().hand_down(words, &mut ui.common);
            accepted_harms.iter().try_for_each(|id| ui.accept(id))?;

            let end = match args.dry_run {
                true => dry_run(ui, session, &trials, &format!("{name}, line {line}"), words),
                false => line::run(ui, session, words),
            };
            let Err(e) = end else {
                continue;
            };
            // Stdout may be what has failed.
            ui.mute();
            let code = ui.exit_code(&e);
            if args.dry_run {
                ui.print_err(&format!(
                    "{name}, line {line}: the command would fail; nothing was changed"
                ))?;
                return Err(CliError::Exit(code.max(1)));
            }
            let what = if code == 0 {
                "stdout was closed"
            } else {
                "the command failed"
            };
            let rest = commands.len() - n - 1;
            ui.print_err(&format!(
                "{name}, line {line}: {what}; {n} before it succeeded, and {rest} after it did not run"
            ))?;
            return Err(CliError::Exit(code.max(1)));
        }
        Ok(())
    })?
}

fn target(words: &[String]) -> Option<Target> {
    match super::line::meaning(words) {
        Ok(Meaning::Command(line)) => Some(line.target()),
        _ => None,
    }
}

fn manages_cluster(words: &[String]) -> bool {
    target(words).is_some_and(|target| target.effect() == Effect::Plans)
}

/// Finds the first line whose command would refuse it before it asks the cluster.
fn check(trials: &Arc<Pool>, commands: &[Numbered<Vec<String>>]) -> Result<(), Numbered<String>> {
    // Other commands may write the files and contexts that later lines read.
    let mut may_have_written = false;
    for (line, words) in commands {
        // It can be read only once.
        let reads_stdin = words.iter().any(|word| word.ends_with("/dev/stdin"));
        match (!reads_stdin).then(|| trial::read(trials, words)) {
            Some(Err(e)) if !may_have_written || matches!(e, CliError::Usage { .. }) => {
                let why = match &e {
                    CliError::Usage { plain: Some(plain), .. } => plain.clone(),
                    other => other.plain_text(),
                };
                return Err((*line, why));
            }
            _ => {
                may_have_written |= !manages_cluster(words) || words.iter().any(|word| word.starts_with("--undo-file"))
            }
        }
    }
    Ok(())
}

/// The dry run of a line, as far as it has one.
fn dry_run(ui: &mut Ui, session: &Session, trials: &Arc<Pool>, place: &str, words: &[String]) -> CliResult {
    let mut dry = words.to_vec();
    dry.extend((!words.iter().any(|word| word == "--dry-run")).then(|| "--dry-run".to_owned()));
    let is_managing = manages_cluster(words);
    if !is_managing && trial::read(trials, &dry).is_err() {
        return ui.print_err(&format!("{place}: not tried, because the command has no dry run"));
    }
    let mut names = words.iter().flat_map(|word| word.split([':', ',', '=', '|']));
    let is_acls = target(words).is_some_and(|target| target.name().starts_with("acls"));
    if let Some(name) = names.find(|name| !is_acls && session.would_have_changed(name)) {
        return ui.print_err(&format!("{place}: not tried, because an earlier line changes {name}"));
    }
    ui.print_err(&format!("{place}:"))?;
    if is_managing {
        session.begin_dry_run(ui);
    }
    line::run(ui, session, if is_managing { words } else { &dry })
}

/// With the number of its line.
type Numbered<T> = (usize, T);

/// The words of each command with its line, or the line that is no command and why.
pub fn parse(text: &str) -> Result<Vec<Numbered<Vec<String>>>, Numbered<String>> {
    let (mut commands, mut lines) = (Vec::new(), (1..).zip(text.lines()));
    while let Some((number, first)) = lines.next() {
        let mut line = first.to_owned();
        while !first.trim_start().starts_with('#') && line.trim_end().ends_with('\\') {
            line.truncate(line.trim_end().len() - 1);
            line.push_str(lines.next().map_or("", |(_, next)| next));
        }
        let words = words(&line).map_err(|why| (number, why))?;
        commands.extend((!words.is_empty()).then_some((number, words)));
    }
    Ok(commands)
}

fn words(line: &str) -> Result<Vec<String>, String> {
    if let Some(c) = needs_shell(line) {
        return Err(format!(
            "only a shell understands {c:?}; put it in single quotes if it is meant as text"
        ));
    }
    let mut words = shlex::split(line).ok_or("a quote is not closed")?;
    if words.first().is_some_and(|first| first == "kt") {
        words.remove(0);
    }
    if words.is_empty() {
        return Ok(words);
    }

    match super::line::meaning(&words).map_err(|refusal| refusal.to_string())? {
        Meaning::Command(line) if line.target().effect() == Effect::Exclusive && !line.asks_for_help() => {
            Err(format!("'kt {}' cannot be a part of a batch", line.target().name()))
        }
        _ => Ok(words),
    }
}

/// The first character that a shell would not take as text, or that a word processor has put there.
fn needs_shell(line: &str) -> Option<char> {
    let (mut quote, mut previous, mut chars) = (None, ' ', line.chars());
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (Some('\''), _) => {}
            (_, '\\') => drop(chars.next()),
            (_, '$' | '`') | (None, '|' | '&' | ';' | '<' | '>') => return Some(c),
            (None, '#') if previous.is_whitespace() => break,
            (None, '\'' | '"') => quote = Some(c),
            (None, c) if text::CURLY_QUOTES.contains(&c) || text::is_invisible(c) => return Some(c),
            _ => {}
        }
        previous = c;
    }
    None
}
