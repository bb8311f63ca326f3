//! Runs the shell's commands on an image.

use std::cell::RefCell;
use std::io::Write;

use super::columns::{self, Listing};
use super::command::{self, Action, COMMANDS, Command};
use super::image::Image;
use super::paths::{self, Found};
use super::tree::Entry;

use crate::{Error, Result};

#[derive(Debug)]
pub struct Session<'a> {
    root: Entry<'a>,
    directory: RefCell<String>,
    /// Whether a default quota is an error, as in Kafka's shell.
    keeps_faults: bool,
}

/// A file or a directory.
#[derive(Debug)]
pub struct Node {
    pub path: String,
    /// `None` for a directory.
    pub content: Option<String>,
}

/// The paths that a command works on: its arguments, or else the current directory.
fn targets(arguments: &[String]) -> Vec<&str> {
    let given: Vec<&str> = arguments.iter().map(String::as_str).filter(|a| !a.is_empty()).collect();
    if given.is_empty() { vec!["."] } else { given }
}

impl<'a> Session<'a> {
    pub fn new(image: &'a Image, keeps_faults: bool) -> Self {
        Self {
            root: Entry::Root(image),
            directory: RefCell::new("/".to_owned()),
            keeps_faults,
        }
    }

    /// Runs a command that needs no prompt. `width` is that of the terminal, if there is one. Returns whether all targets
    /// were found.
    pub fn run(
        &self,
        out: &mut dyn Write,
        command: &Command,
        arguments: &[String],
        width: Option<usize>,
    ) -> Result<bool> {
        let mut all_found = true;
        match command.action {
            Action::Cat | Action::Tree => {
                for target in arguments {
                    let found = self.find(target)?;
                    if found.is_empty() {
                        writeln!(out, "{}: {target}: No such file or directory.", command.name)?;
                        all_found = false;
                    }
                    for Found { entry, .. } in found {
                        if command.action == Action::Cat && entry.is_directory() {
                            writeln!(out, "cat: {target}: Is a directory")?;
                            all_found = false;
                        } else {
                            entry.print(out, 0)?;
                        }
                    }
                }
            }
            Action::Find => {
                for target in targets(arguments) {
                    let found = self.find(target)?;
                    if found.is_empty() {
                        writeln!(out, "find: {target}: no such file or directory.")?;
                        all_found = false;
                    }
                    for Found { entry, .. } in found {
                        self.print_paths(out, target, entry)?;
                    }
                }
            }
            Action::Ls => all_found = self.list(out, arguments, width)?,
            Action::Cd => self.change_directory(out, arguments.first().map_or("/", String::as_str))?,
            Action::Pwd => writeln!(out, "{}", self.directory.borrow())?,
            Action::Help => command::print_all(out)?,
            Action::Man => {
                let name = arguments.first().map_or("", String::as_str);
                match COMMANDS.iter().find(|c| c.name == name) {
                    Some(command) => command.print_manual(out)?,
                    None => writeln!(out, "man: unknown command {name}. Type help to get a list of commands.")?,
                }
            }
            Action::Exit | Action::History => {}
        }
        Ok(all_found)
    }

    /// Finds what a path or pattern matches.
    pub fn find(&self, pattern: &str) -> Result<Vec<Found<'a>>> {
        let pattern = paths::split(&self.directory.borrow(), pattern);
        paths::find(self.root, &pattern, |parent, name| {
            self.listed_child(parent, name, "class org.apache.kafka.image.node.ClientQuotasImageNode")
        })
    }

    /// Returns a child that its parent lists. Default quotas are listed but cannot be found, and Kafka's shell fails.
    fn listed_child(&self, parent: Entry<'a>, name: &str, parent_name: &str) -> Result<Option<Entry<'a>>> {
        let child = parent.child(name);
        if child.is_none() && self.keeps_faults {
            return Err(Error::failed(format!(
                "Unexpected error: Expected {name} to be a valid child of {parent_name}, but it was not."
            )));
        }
        Ok(child)
    }

    fn print_paths(&self, out: &mut dyn Write, path: &str, entry: Entry<'a>) -> Result {
        writeln!(out, "{path}")?;
        for name in entry.names() {
            if let Some(child) = self.listed_child(entry, &name, path)? {
                let separator = if path == "/" { "" } else { "/" };
                self.print_paths(out, &format!("{path}{separator}{name}"), child)?;
            }
        }
        Ok(())
    }

    fn list(&self, out: &mut dyn Write, arguments: &[String], width: Option<usize>) -> Result<bool> {
        let (mut files, mut directories) = (Vec::new(), Vec::new());
        let mut all_found = true;
        for target in targets(arguments) {
            let found = self.find(target)?;
            if found.is_empty() {
                writeln!(out, "ls: {target}: no such file or directory.")?;
                all_found = false;
            }
            for found in found {
                let name = found.name().to_owned();
                if found.entry.is_directory() {
                    let entries = found.entry.names();
                    directories.push(Listing { name, entries });
                } else {
                    files.push(name);
                }
            }
        }
        columns::print(out, width, &files, &directories)?;
        Ok(all_found)
    }

    fn change_directory(&self, out: &mut dyn Write, target: &str) -> Result {
        let found = self.find(target)?;
        if found.is_empty() {
            writeln!(out, "cd: {target}: no such directory.")?;
        }
        for found in found {
            if found.entry.is_directory() {
                *self.directory.borrow_mut() = found.absolute_path();
            } else {
                writeln!(out, "cd: {target}: not a directory.")?;
            }
        }
        Ok(())
    }

    /// Returns the result of a command as rows.
    ///
    /// # Errors
    /// A target does not exist.
    pub fn rows(&self, command: &Command, arguments: &[String]) -> Result<Vec<Node>> {
        let mut nodes = Vec::new();
        for target in targets(arguments) {
            let found = self.find(target)?;
            if found.is_empty() {
                return Err(Error::failed(format!("{target}: no such file or directory")));
            }
            for found in found {
                match command.action {
                    Action::Ls if found.entry.is_directory() => {
                        found.children().for_each(|child| push(&mut nodes, &child));
                    }
                    Action::Cat if found.entry.is_directory() => {
                        return Err(Error::failed(format!("{}: is a directory", found.absolute_path())));
                    }
                    Action::Ls | Action::Cat => push(&mut nodes, &found),
                    _ => push_all(&mut nodes, &found),
                }
            }
        }
        Ok(nodes)
    }
}

fn push(nodes: &mut Vec<Node>, found: &Found<'_>) {
    let content = match found.entry {
        Entry::File(text) => Some(text.to_string()),
        _ => None,
    };
    nodes.push(Node {
        path: found.absolute_path(),
        content,
    });
}

fn push_all(nodes: &mut Vec<Node>, found: &Found<'_>) {
    push(nodes, found);
    found.children().for_each(|child| push_all(nodes, &child));
}
