//! Prints help in jopt-simple's layout: names on the left, descriptions on the right, 80 columns.

use std::io::{self, Write};

use super::argparse::Command;
use super::opts::{Arity, BOOTSTRAP_SERVER, Opt, with_common};
use crate::args::tool::Grammar;
use crate::{CliError, CliResult, Invocation, Tool, Ui};

const WIDTH: usize = 80;
const LEFT_MAX: usize = 39;
const GLOBAL_OPTIONS: &str = "Global options: -b SERVERS, -X KEY=VALUE and others; see 'kt --help'.";

/// What `kt` takes for a tool that has no table of options.
const OPTIONS_WITHOUT_TABLE: &str = "\
Global options:
  -h, --help  Print this help.
      --json  The same as -o json.";

/// Prints a tool's full help to stdout.
pub fn print(ui: &mut Ui, tool: &Tool) -> CliResult {
    let invocation = ui.invocation;
    Ok(write(ui.out(), tool, invocation)?)
}

/// Answers `--help` for a tool that uses argparse4j, and returns how it ends: Kafka's script exits 1.
pub fn answer(ui: &mut Ui, tool: &Tool) -> CliResult<CliError> {
    print(ui, tool)?;
    Ok(CliError::Exit(ui.worded(1, 0)))
}

/// Answers `--help` for a tool that has only a line of usage, which is an error to Kafka's script.
pub fn answer_with_usage(ui: &mut Ui, tool: &Tool, usage: &str) -> CliResult {
    match ui.invocation {
        Invocation::Script => Err(CliError::usage(usage)),
        Invocation::Kt => {
            let arguments = usage.find(" [").map_or("", |start| &usage[start..]);
            write_as_kt(ui.out(), tool, arguments)?;
            Ok(writeln!(ui.out(), "\n{OPTIONS_WITHOUT_TABLE}")?)
        }
    }
}

/// Writes a tool's full help.
pub fn write(out: &mut dyn Write, tool: &Tool, invocation: Invocation) -> io::Result<()> {
    if invocation == Invocation::Kt {
        return write_as_kt(out, tool, &arguments(tool));
    }

    if matches!(tool.grammar, Grammar::Own) {
        writeln!(out, "usage: {} [options]\n", tool.script)?;
    }
    writeln!(out, "{}", tool.about)?;
    options(out, tool, invocation)
}

fn write_as_kt(out: &mut dyn Write, tool: &Tool, arguments: &str) -> io::Result<()> {
    usage(out, tool, arguments)?;
    options(out, tool, Invocation::Kt)?;

    if !tool.examples.is_empty() {
        writeln!(out, "\nExamples")?;
    }
    for (line, what) in tool.examples {
        writeln!(out, "  {what}:\n    $ {line}")?;
    }
    Ok(())
}

/// What follows a tool's name in its usage: ` [list | describe] [GROUP]`.
pub(crate) fn arguments(tool: &Tool) -> String {
    let mut text = String::new();

    if !tool.verbs.is_empty() {
        let verbs: Vec<_> = tool.verbs.iter().map(|verb| verb.name).collect();
        text += &format!(" [{}]", verbs.join(" | "));
    }
    if let Some(subject) = tool.subjects.first() {
        text += &format!(" [{}]", subject.name.to_uppercase());
    }
    if tool.reads_words {
        text += if tool.subjects.is_empty() { " FILE..." } else { "..." };
    }
    text
}

/// Writes what a tool does and how to call it as `kt TOOL`.
fn usage(out: &mut dyn Write, tool: &Tool, words: &str) -> io::Result<()> {
    let name = tool.names[0];
    writeln!(out, "{}\n\nUsage: kt {name}{words} [OPTIONS]\n", tool.summary)
}

/// Writes a tool's sub-commands and the options that they share.
pub fn program(out: &mut dyn Write, tool: &Tool, invocation: Invocation) -> io::Result<()> {
    match invocation {
        Invocation::Script => writeln!(out, "{}", tool.about)?,
        Invocation::Kt => usage(out, tool, " COMMAND")?,
    }
    let commands = tool.commands.iter().map(|c| (c.name.to_owned(), c.about.to_owned()));
    table(out, "Command", &commands.collect::<Vec<_>>())?;
    writeln!(out)?;
    options(out, tool, invocation)
}

/// Writes the help of a sub-command.
pub fn command(out: &mut dyn Write, tool: &Tool, command: &Command, invocation: Invocation) -> io::Result<()> {
    writeln!(out, "{}", command.about)?;
    if invocation == Invocation::Kt {
        writeln!(out, "\nUsage: kt {} {} [OPTIONS]\n", tool.names[0], command.name)?;
    }
    let shared: &[Opt] = if invocation == Invocation::Kt { tool.opts } else { &[] };
    option_tables(out, command.spec.opts.iter().chain(shared), invocation)
}

/// Writes a tool's options, which some tools also print after an error.
pub fn options(out: &mut dyn Write, tool: &Tool, invocation: Invocation) -> io::Result<()> {
    let has_letters = invocation == Invocation::Kt || matches!(tool.grammar, Grammar::Own);
    let shown = |o: &Opt| Opt {
        short: o.short.filter(|_| has_letters),
        ..*o
    };
    let opts: Vec<Opt> = tool.opts.iter().map(shown).collect();
    option_tables(out, opts.iter(), invocation)
}

fn option_tables<'o>(
    out: &mut dyn Write,
    opts: impl Iterator<Item = &'o Opt>,
    invocation: Invocation,
) -> io::Result<()> {
    let (script_opts, extensions): (Vec<&Opt>, Vec<&Opt>) = opts.partition(|o| !o.extension);
    let has_script_opts = !script_opts.is_empty();
    let connects = script_opts
        .iter()
        .chain(&extensions)
        .any(|o| o.name == BOOTSTRAP_SERVER.name);

    // A script's option replaces a common one of the same name, as `--wait` does in kafka-jmx.sh.
    let mut extensions = with_common(extensions);
    extensions.retain(|option| !script_opts.contains(option));

    table(out, "Option", &rows(script_opts, invocation))?;
    if invocation == Invocation::Kt {
        if has_script_opts {
            writeln!(out)?;
        }
        table(out, "kt extensions", &rows(extensions, invocation))?;

        if connects {
            writeln!(out, "\n{GLOBAL_OPTIONS}")?;
        }
    }
    Ok(())
}

/// The label and the description of each option, sorted by name.
pub(crate) fn rows(mut options: Vec<&Opt>, invocation: Invocation) -> Vec<(String, String)> {
    options.sort_by_key(|option| option.name);

    options
        .into_iter()
        .map(|option| (label(option, invocation), description(option, invocation)))
        .collect()
}

/// A value's name without its Java type: `topic` from `String: topic`.
pub fn plain_value_name(name: &str) -> &str {
    name.split_once(": ").map_or(name, |(_, name)| name)
}

fn label(o: &Opt, invocation: Invocation) -> String {
    let mut s = String::new();
    let mut value_name = o.value_name;
    match invocation {
        Invocation::Script if o.required => s.push_str("* "),
        Invocation::Script => {}
        Invocation::Kt => value_name = plain_value_name(value_name),
    }
    if let Some(c) = o.short {
        s.push_str(&format!("-{c}, "));
    }
    s.push_str("--");
    s.push_str(o.name);
    match o.arity {
        Arity::Flag => {}
        Arity::Required => s.push_str(&format!(" <{value_name}>")),
        Arity::Optional => s.push_str(&format!(" [{value_name}]")),
    }
    s
}

pub(crate) fn description(o: &Opt, invocation: Invocation) -> String {
    // `kt TOOL` finds a cluster without the first, and takes files as positional arguments.
    let is_optional = invocation == Invocation::Kt && ["bootstrap-server", "files"].contains(&o.name);
    let mut text = match o.help.strip_prefix("REQUIRED: ") {
        Some(help) if is_optional => capitalized(help),
        _ => o.help.to_string(),
    };
    if o.deprecated {
        text.insert_str(0, "(DEPRECATED) ");
    }
    if let Some(d) = o.default {
        text.push_str(&format!(" (default: {d})"));
    }
    text
}

fn capitalized(text: &str) -> String {
    let (first, rest) = text.split_at(text.chars().next().map_or(0, char::len_utf8));
    format!("{}{rest}", first.to_uppercase())
}

pub(crate) fn table(out: &mut dyn Write, title: &str, rows: &[(String, String)]) -> io::Result<()> {
    if rows.is_empty() {
        return Ok(());
    }
    let widest = rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let left = widest.clamp(title.len(), LEFT_MAX);
    let right = WIDTH - left - 2;
    writeln!(out, "{title:left$}  Description")?;
    writeln!(
        out,
        "{:left$}  {}",
        "-".repeat(title.len()),
        "-".repeat("Description".len())
    )?;
    for (name, text) in rows {
        let (names, texts) = (wrap(name, left), wrap(text, right));
        for i in 0..names.len().max(texts.len()) {
            let (name, text) = (
                names.get(i).map_or("", String::as_str),
                texts.get(i).map_or("", String::as_str),
            );
            writeln!(out, "{}", format!("{name:left$}  {text}").trim_end())?;
        }
    }
    Ok(())
}

/// Breaks text into lines of at most `width` columns. Continuation lines are indented by two.
fn wrap(text: &str, width: usize) -> Vec<String> {
    let options = textwrap::Options::new(width)
        .subsequent_indent("  ")
        .break_words(false)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);

    let lines = text
        .split('\n')
        .flat_map(|part| textwrap::wrap(part.trim_start(), &options));
    lines.map(String::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_of_another_program_has_help() {
        let tool = Tool {
            names: &["custom"],
            summary: "Does its job",
            ..Tool::DEFAULT
        };
        let mut help = Vec::new();

        write(&mut help, &tool, Invocation::Kt).unwrap();
        assert!(help.starts_with(b"Does its job\n\nUsage: kt custom [OPTIONS]"));
    }
}
