//! How connectors and their tasks are, and why they have failed.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::definition::{CLASS, config_of};
use super::{Error, Workers, if_found, path};

/// How long the line with a cause may be.
const MAX_CAUSE_CHARS: usize = 400;

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum State {
    /// Also before a worker has reported on it.
    #[default]
    Unassigned,
    Running,
    Paused,
    Stopped,
    Restarting,
    Failed,
    #[serde(untagged)]
    Other(String),
}

impl std::fmt::Display for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Other(name) => f.write_str(name),
            known => f.write_str(&format!("{known:?}").to_uppercase()),
        }
    }
}

/// A task, or the connector itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Instance {
    /// `None` for the connector.
    #[serde(rename = "id")]
    pub task: Option<u32>,
    pub state: State,
    #[serde(rename = "worker_id")]
    pub worker: Option<String>,
    pub trace: Option<String>,
}

impl Instance {
    /// Why it has failed, in one line.
    pub fn cause(&self) -> Option<String> {
        let cause = || {
            self.trace
                .as_deref()
                .and_then(cause)
                .unwrap_or_else(|| "the worker gives no reason".to_owned())
        };
        (self.state == State::Failed).then(cause)
    }

    /// `task 0`
    pub fn name(&self) -> String {
        self.task
            .map_or_else(|| "the connector".to_owned(), |task| format!("task {task}"))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Status {
    pub connector: Instance,
    pub tasks: Vec<Instance>,
}

impl Status {
    pub fn instances(&self) -> impl Iterator<Item = &Instance> {
        std::iter::once(&self.connector).chain(&self.tasks)
    }

    pub fn failed(&self) -> impl Iterator<Item = &Instance> {
        self.instances().filter(|instance| instance.state == State::Failed)
    }

    /// What has failed, and why the first of them has: `tasks 0, 2: IOException: disk full`.
    pub fn failure(&self) -> Option<String> {
        let first = self.failed().next()?;
        let tasks = Vec::from_iter(self.failed().filter_map(|instance| instance.task));
        let who = match first.task.is_some() && tasks.len() > 1 {
            true => format!("tasks {}", kt_client::wording::brief(&tasks)),
            false => first.name(),
        };
        Some(format!("{who}: {}", first.cause()?))
    }
}

/// A connector, without secrets.
#[derive(Clone, Debug, Default)]
pub struct Connector {
    pub name: String,
    /// `source` or `sink`
    pub kind: Option<String>,
    pub class: Option<String>,
    pub status: Status,
    /// How many tasks it should have. Those that have never started have no status.
    pub task_count: usize,
}

#[derive(Deserialize)]
struct Info {
    config: BTreeMap<String, Option<String>>,
    tasks: Vec<Value>,
    #[serde(rename = "type")]
    kind: Option<String>,
}

impl Workers {
    /// With secrets in its traces.
    pub(super) fn status(&self, name: &str) -> Result<Status, Error> {
        Ok(if_found(self.get(&path(name, "/status")))?.unwrap_or_default())
    }

    /// All connectors, by name.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn connectors(&self) -> Result<Vec<Connector>, Error> {
        let mut expanded: Value = self.get("/connectors?expand=info&expand=status")?;
        let mut all = Vec::new();
        // That leaves out those without a status, and workers before 2.3 do not expand.
        for name in self.names()? {
            let found = expanded.get_mut(&name).map(Value::take).unwrap_or_default();
            match (Info::deserialize(&found["info"]), Status::deserialize(&found["status"])) {
                (Ok(info), Ok(status)) => all.push(self.assemble(&name, info, status)?),
                _ => all.extend(if_found(self.read_connector(&name))?),
            }
        }
        Ok(all)
    }

    /// # Errors
    /// There is no such connector, or the workers do not answer.
    pub fn connector(&self, name: &str) -> Result<Connector, Error> {
        let found = match name.trim() {
            "" => None,
            _ => if_found(self.read_connector(name))?,
        };
        found.ok_or_else(|| self.missing(name))
    }

    fn read_connector(&self, name: &str) -> Result<Connector, Error> {
        let status = self.status(name)?;
        self.assemble(name, self.get(&path(name, ""))?, status)
    }

    fn assemble(&self, name: &str, info: Info, mut status: Status) -> Result<Connector, Error> {
        let config = config_of(info.config);
        if status.instances().any(|instance| instance.trace.is_some()) {
            let secrets = self.secrets([&config])?;
            for instance in status.tasks.iter_mut().chain([&mut status.connector]) {
                instance.trace = instance.trace.take().map(|trace| secrets.hide_in(&trace));
            }
        }
        status.tasks.sort_by_key(|task| task.task);
        Ok(Connector {
            name: name.to_owned(),
            kind: info.kind,
            class: config.get(CLASS).cloned(),
            task_count: info.tasks.len().max(status.tasks.len()),
            status,
        })
    }

    /// The topics that a connector has used. `None` if the workers do not tell.
    pub fn topics(&self, name: &str) -> Option<Vec<String>> {
        let answer: Value = self.get(&path(name, "/topics")).ok()?;
        let mut topics = Vec::<String>::deserialize(&answer[name]["topics"]).ok()?;
        topics.sort();
        Some(topics)
    }
}

/// What `kt status` reports about Connect.
#[derive(Debug)]
pub struct Health {
    pub urls: String,
    pub connectors: Result<Vec<Connector>, Error>,
}

impl Workers {
    pub fn health(&self) -> Health {
        Health {
            urls: self.urls(),
            connectors: self.connectors(),
        }
    }
}

/// The innermost exception of a Java stack trace, after the nearest message that says what was going on.
fn cause(trace: &str) -> Option<String> {
    // The class and the message of each exception, the outermost first.
    let mut chain: Vec<(&str, String)> = Vec::new();
    let mut is_in_message = false;
    for line in trace.trim().lines() {
        if let Some(head) = line.strip_prefix("Caused by: ").or(chain.is_empty().then_some(line)) {
            let (class, message) = head.split_once(": ").unwrap_or((head, ""));
            let is_class = !class.contains(' ');
            chain.push(match is_class {
                true => (class.rsplit('.').next().unwrap_or(class), message.trim().to_owned()),
                false => ("", head.to_owned()),
            });
            is_in_message = true;
        } else if ["\tat ", "\t...", "\tSuppressed: "]
            .iter()
            .any(|start| line.starts_with(start))
        {
            is_in_message = false;
        } else if let Some((_, message)) = chain.last_mut().filter(|_| is_in_message) {
            message.push(' ');
            message.push_str(line.trim());
        }
    }
    let (class, message) = chain.pop()?;
    let root = Vec::from_iter([class, message.trim()].into_iter().filter(|part| !part.is_empty())).join(": ");
    // The worker's own wrappers say nothing, and others only repeat their cause.
    let says_more = |outer: &&str| {
        let wrappers = [
            "Tolerance exceeded in error handler",
            "Exiting WorkerSinkTask due to",
            "Unrecoverable exception",
        ];
        !outer.is_empty()
            && !outer.contains(class)
            && *outer != message
            && !wrappers.iter().any(|w| outer.starts_with(w))
    };
    let mut outer = chain.iter().map(|(_, outer)| outer.trim_end_matches([':', '.', ' ']));
    let line = match outer.find(says_more) {
        Some(outer) => format!("{}: {root}", shortened(outer, MAX_CAUSE_CHARS / 2)),
        None => root,
    };
    Some(kt_formats::printable::line(&shortened(&line, MAX_CAUSE_CHARS)).into_owned())
}

fn shortened(text: &str, chars: usize) -> String {
    match text.char_indices().nth(chars) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cause_is_the_innermost_exception_and_what_was_going_on() {
        let trace = "a.ConnectException: Tolerance exceeded in error handler\n\tat a.B.c(B.java:1)\n\
                     Caused by: a.DataException: Converting failed: \n\tat a.B.d(B.java:2)\n\t... 3 more\n\
                     Caused by: a.SerializationException: b.ParseException: Bad token\n at [line: 1]\n\tat x\n\
                     Caused by: b.ParseException: Bad token\n at [line: 1]\n\tat y\n\
                     \tSuppressed: c.Other: no\n\tCaused by: c.Inner: no\n";
        assert_eq!(
            cause(trace).unwrap(),
            "Converting failed: ParseException: Bad token at [line: 1]"
        );
        let bare = "java.lang.RuntimeException: java.lang.NullPointerException\r\n\tat x\r\n\
                    Caused by: java.lang.NullPointerException\r\n\tat y";
        assert_eq!(cause(bare).unwrap(), "NullPointerException");
        assert_eq!(cause("It broke: badly").unwrap(), "It broke: badly");
        assert_eq!(cause(" \n"), None);
        assert_eq!(cause(&"é".repeat(1000)).unwrap().chars().count(), MAX_CAUSE_CHARS + 3);
    }
}
