//! The shell's commands and their arguments, which Kafka parses with argparse4j (Kafka: `Commands`).

use std::io::{self, Write};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Cat,
    Cd,
    Exit,
    Find,
    Help,
    History,
    Ls,
    Man,
    Pwd,
    Tree,
}

/// A command.
#[derive(Debug)]
pub struct Command {
    pub action: Action,
    pub name: &'static str,
    about: &'static str,
    /// Whether it only exists at the prompt.
    prompt_only: bool,
    argument: Option<Argument>,
}

#[derive(Debug)]
struct Argument {
    name: &'static str,
    count: Count,
    about: &'static str,
}

#[derive(Clone, Copy, Debug)]
enum Count {
    One,
    OneOrNone,
    OneOrMore,
    Any,
}

impl Command {
    const fn new(action: Action, name: &'static str, about: &'static str) -> Self {
        Self {
            action,
            name,
            about,
            prompt_only: false,
            argument: None,
        }
    }

    const fn prompt_only(mut self) -> Self {
        self.prompt_only = true;
        self
    }

    const fn takes(mut self, count: Count, name: &'static str, about: &'static str) -> Self {
        self.argument = Some(Argument { name, count, about });
        self
    }
}

/// All commands, sorted by name.
pub static COMMANDS: [Command; 10] = [
    Command::new(Action::Cat, "cat", "Show the contents of metadata files.").takes(
        Count::OneOrMore,
        "targets",
        "Files to print.",
    ),
    Command::new(Action::Cd, "cd", "Set the current working directory.")
        .prompt_only()
        .takes(Count::OneOrNone, "target", "The new directory, / by default."),
    Command::new(Action::Exit, "exit", "Exit the metadata shell.").prompt_only(),
    Command::new(Action::Find, "find", "Search for nodes in the directory hierarchy.").takes(
        Count::Any,
        "paths",
        "Directories to search.",
    ),
    Command::new(Action::Help, "help", "Display this help message.").prompt_only(),
    Command::new(Action::History, "history", "Print command history.")
        .prompt_only()
        .takes(Count::OneOrNone, "numEntriesToShow", "Number of commands to print."),
    Command::new(Action::Ls, "ls", "List metadata nodes.").takes(Count::Any, "targets", "Paths to list."),
    Command::new(Action::Man, "man", "Show the help text for a specific command.")
        .prompt_only()
        .takes(Count::One, "cmd", "Name of the command."),
    Command::new(Action::Pwd, "pwd", "Print the current working directory.").prompt_only(),
    Command::new(
        Action::Tree,
        "tree",
        "Show the contents of metadata nodes in a tree structure.",
    )
    .takes(Count::OneOrMore, "targets", "Paths to print."),
];

/// What a command line asks for.
#[derive(Debug)]
pub enum Request {
    Nothing,
    Help(&'static Command),
    Run(&'static Command, Vec<String>),
}

/// Parses a command line.
///
/// # Errors
/// argparse4j's message for an unknown command or wrong arguments.
pub fn parse(words: &[String], at_prompt: bool) -> Result<Request, String> {
    let end = words.iter().rposition(|word| !word.is_empty()).map_or(0, |at| at + 1);
    let Some((name, words)) = words[..end].split_first() else {
        return Ok(Request::Nothing);
    };
    let unrecognized = |words: &[String]| Err(format!("unrecognized arguments: '{}'", words.join(" ")));
    match name.as_str() {
        "--" if words.is_empty() => return Err("too few arguments".to_owned()),
        "--" => return unrecognized(words),
        name if is_option(name) => return unrecognized(&[name.to_owned()]),
        _ => {}
    }
    let command = find(name, at_prompt)?;
    let (least, most) = match command.argument.as_ref().map(|a| a.count) {
        None => (0, 0),
        Some(Count::One) => (1, 1),
        Some(Count::OneOrNone) => (0, 1),
        Some(Count::OneOrMore) => (1, usize::MAX),
        Some(Count::Any) => (0, usize::MAX),
    };
    let mut arguments = Vec::new();
    let mut options_end = false;
    for (at, word) in words.iter().enumerate() {
        if word == "--" && !options_end {
            options_end = true;
        } else if is_option(word) && !options_end {
            if word.starts_with("-h") || word.len() > 2 && "--help".starts_with(word.as_str()) {
                return Ok(Request::Help(command));
            }
            return unrecognized(&words[at..=at]);
        } else if arguments.len() < most {
            arguments.push(word.clone());
        } else {
            return unrecognized(&words[at..]);
        }
    }
    if arguments.len() < least {
        return Err("too few arguments".to_owned());
    }
    if let (Action::History, Some(number)) = (command.action, arguments.first())
        && number.parse::<i32>().is_err()
    {
        return Err(format!(
            "argument numEntriesToShow: could not convert '{number}' to Integer (For input string: \"{number}\")"
        ));
    }
    if name != command.name {
        return Err(format!("invalid choice: '{name}': did you mean '{}'?", command.name));
    }
    Ok(Request::Run(command, arguments))
}

/// Finds the command with this name or, if only one matches, this prefix.
fn find(name: &str, at_prompt: bool) -> Result<&'static Command, String> {
    let known = || COMMANDS.iter().filter(|c| at_prompt || !c.prompt_only);
    if let Some(command) = known().find(|c| c.name == name) {
        return Ok(command);
    }
    let similar: Vec<&Command> = known()
        .filter(|c| !name.is_empty() && c.name.starts_with(name))
        .collect();
    let names = |commands: &[&Command]| commands.iter().map(|c| c.name).collect::<Vec<_>>();
    match similar.as_slice() {
        [one] => Ok(one),
        [] => {
            let all: Vec<String> = known().map(|c| format!("'{}'", c.name)).collect();
            Err(format!("invalid choice: '{name}' (choose from {})", all.join(", ")))
        }
        several => Err(format!(
            "ambiguous command: {name} could match {}",
            names(several).join(", ")
        )),
    }
}

/// Whether a word is `--`, or starts with a dash and is neither only dashes nor a negative number.
fn is_option(word: &str) -> bool {
    let body = word.trim_start_matches('-');
    let is_number = word.len() == body.len() + 1 && body.bytes().all(|b| b.is_ascii_digit());
    word == "--" || word.len() > body.len() && !body.is_empty() && !is_number
}

/// Prints the help of `help`.
pub fn print_all(out: &mut dyn Write) -> io::Result<()> {
    let names: Vec<&str> = COMMANDS.iter().map(|c| c.name).collect();
    let names = format!("{{{}}}", names.join(","));
    writeln!(out, "Welcome to the Apache Kafka metadata shell.\n")?;
    writeln!(out, "usage:  {names} ...\n\npositional arguments:\n  {names}")?;
    COMMANDS
        .iter()
        .try_for_each(|c| writeln!(out, "    {:21}{}", c.name, c.about))
}

impl Command {
    /// Prints the help of `man NAME`.
    pub fn print_manual(&self, out: &mut dyn Write) -> io::Result<()> {
        writeln!(
            out,
            "{}: {}\n\nusage: {}{}",
            self.name,
            self.about,
            self.name,
            self.syntax()
        )?;
        self.print_argument(out)
    }

    /// Prints the help of `NAME --help`.
    pub fn print_help(&self, out: &mut dyn Write) -> io::Result<()> {
        writeln!(out, "usage:  {} [-h]{}", self.name, self.syntax())?;
        self.print_argument(out)?;
        writeln!(out, "\noptional arguments:\n  {:23}Print this help.", "-h, --help")
    }

    fn syntax(&self) -> String {
        let Some(Argument { name, count, .. }) = &self.argument else {
            return String::new();
        };
        match count {
            Count::One => format!(" {name}"),
            Count::OneOrNone => format!(" [{name}]"),
            Count::OneOrMore => format!(" {name} [{name} ...]"),
            Count::Any => format!(" [{name} [{name} ...]]"),
        }
    }

    fn print_argument(&self, out: &mut dyn Write) -> io::Result<()> {
        match &self.argument {
            Some(argument) => writeln!(out, "\npositional arguments:\n  {:23}{}", argument.name, argument.about),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str, at_prompt: bool) -> String {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        match parse(&words, at_prompt) {
            Ok(Request::Nothing) => "nothing".to_owned(),
            Ok(Request::Help(command)) => format!("help of {}", command.name),
            Ok(Request::Run(command, arguments)) => format!("{} {arguments:?}", command.name),
            Err(e) => e,
        }
    }

    #[test]
    fn command_lines_are_parsed_as_in_argparse4j() {
        for (line, result) in [
            ("", "nothing"),
            ("ls", "ls []"),
            ("ls a b  ", r#"ls ["a", "b"]"#),
            ("ls -- -a --", r#"ls ["-a", "--"]"#),
            ("ls - -5", r#"ls ["-", "-5"]"#),
            ("cat --he", "help of cat"),
            ("ls -x", "unrecognized arguments: '-x'"),
            ("-x ls", "unrecognized arguments: '-x'"),
            ("-- ls a", "unrecognized arguments: 'ls a'"),
            ("pwd a b", "unrecognized arguments: 'a b'"),
            ("cd a b", "unrecognized arguments: 'b'"),
            ("tree", "too few arguments"),
            ("--", "too few arguments"),
            ("h", "ambiguous command: h could match help, history"),
            ("tr /", "invalid choice: 'tr': did you mean 'tree'?"),
            (
                "history x",
                "argument numEntriesToShow: could not convert 'x' to Integer (For input string: \"x\")",
            ),
        ] {
            assert_eq!(read(line, true), result, "{line}");
        }
        assert_eq!(
            read("pwd", false),
            "invalid choice: 'pwd' (choose from 'cat', 'find', 'ls', 'tree')"
        );
    }
}
