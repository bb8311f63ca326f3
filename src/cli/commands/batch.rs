//! `kt batch`: runs the commands in a file over one set of connections.

use std::sync::Arc;

use crate::cluster::ServerArgs;
use crate::cluster::opened::Pool;
use crate::dispatch::lookup::{self, Command};
use crate::dispatch::multicall;
use crate::process::runtime;
use crate::{CliError, CliResult, Ui};
use kt_formats::text;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The commands, one in each line. '-' is standard input.
    #[arg(value_hint = clap::ValueHint::FilePath)]
    file: String,
    #[command(flatten)]
    server: ServerArgs,
}

/// Servers do not end, and the others would not know that they are in a batch.
const REFUSED: &[&str] = &[
    "batch",
    "broker",
    "connect-distributed",
    "connect-mirror-maker",
    "connect-standalone",
    "mirror",
    "rest-proxy",
    "dev",
    "monitor",
    "schema-registry",
    "server-start",
    "sql",
    "tour",
    "ui",
    "undo",
];

/// # Errors
/// A line is no command, in which case none runs, or a command fails.
pub fn run(ui: &mut Ui, args: &Args) -> CliResult {
    let (name, text) = match args.file.as_str() {
        "-" => {
            let bytes = text::read_to_limit(std::io::stdin(), text::MAX_FILE_BYTES)?;
            (
                "standard input",
                text::decode(&bytes).map_err(|e| e.in_file("standard input"))?,
            )
        }
        file => (file, text::read_file(file)?),
    };
    let commands =
        parse(&text).map_err(|(line, why)| CliError::failed(format!("{name}, line {line}: {why}\nnothing was run")))?;
    ui.clusters.pool = Some(Arc::new(Pool::new(args.server.clone())));
    runtime::sharing(|| {
        for (n, (line, words)) in commands.iter().enumerate() {
            ui.reset();
            args.server.hand_down(words, &mut ui.common);
            let Err(e) = multicall::run_line(ui, words) else {
                continue;
            };
            // Stdout may be what has failed.
            ui.mute();
            let code = ui.exit_code(&e);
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

/// With the number of its line.
type Numbered<T> = (usize, T);

/// The words of each command with its line, or the line that is no command and why.
fn parse(text: &str) -> Result<Vec<Numbered<Vec<String>>>, Numbered<String>> {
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
    let (name, options) = match lookup::find(&words).map_err(|e| e.to_string())? {
        Command::Tool(tool, words) => (tool.names[0].to_owned(), words),
        Command::Native(words) => (words[0].clone(), words),
        _ => return Ok(words),
    };
    match REFUSED.contains(&name.as_str()) && !options.iter().any(|word| word == "--help") {
        true => Err(format!("'kt {name}' cannot be a part of a batch")),
        false => Ok(words),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_read_as_a_shell_would() {
        let text = "# topics \\\nkt topics create 'a$b' \\ \n  -p 3 # three; no more\n\nkafka-topics.sh --list\n";
        let commands = parse(text).unwrap();
        assert_eq!(
            commands[0],
            (2, ["topics", "create", "a$b", "-p", "3"].map(String::from).into())
        );
        assert_eq!((commands[1].0, commands.len()), (5, 2));
    }

    #[test]
    fn what_would_be_misread_is_refused() {
        for (line, why) in [
            ("topics create $NAME", "only a shell"),
            ("topics create \"`date`\"", "only a shell"),
            ("topics list | wc", "only a shell"),
            ("topics create “a”", "only a shell"),
            ("topics create 'a", "not closed"),
            ("tpoics list", "did you mean"),
            ("broker", "cannot be a part"),
        ] {
            let (number, text) = parse(&format!("topics list\n{line}")).unwrap_err();
            assert!(number == 2 && text.contains(why), "{line}: {text}");
        }
    }
}
