//! Reads the status of connectors and their tasks, and condenses the stack trace of a failure to one line.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::definition::{CLASS, config_of};
use super::{Error, TargetState, Workers, if_found, path};

/// How long the line with a cause may be.
const MAX_CAUSE_CHARS: usize = 400;
/// The state that kt gives a connector or task whose worker is gone. The workers still report its last one.
pub(super) const UNREACHABLE: &str = "UNREACHABLE";

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum State {
    /// This is also the state before any worker has reported a status.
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
    /// Why it has failed, is unreachable, or makes no progress, in one line.
    pub fn cause(&self) -> Option<String> {
        if self.state != State::Failed && !self.is_unreachable() && !self.is_stalled() {
            return None;
        }

        let summary = self.trace.as_deref().and_then(summarize_trace);
        Some(summary.unwrap_or_else(|| "the worker gives no reason".to_owned()))
    }

    /// A paused one does not count: it does what it should, even if its worker is gone.
    pub(super) fn is_on_worker(&self) -> bool {
        matches!(self.state, State::Running | State::Restarting)
    }

    pub(super) fn is_unreachable(&self) -> bool {
        matches!(&self.state, State::Other(name) if name == UNREACHABLE)
    }

    /// kt's own worker reports what the clients of a running task are waiting for.
    pub(super) fn is_stalled(&self) -> bool {
        self.state == State::Running && self.trace.as_deref().is_some_and(|trace| !trace.trim().is_empty())
    }

    /// Returns `task 0` or `the connector`.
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

    /// Workers report only the actual state, so the target is inferred. The tasks of a failed connector still follow
    /// the target.
    pub(super) fn target(&self) -> TargetState {
        let has_paused_task = self.tasks.iter().any(|task| task.state == State::Paused);

        match self.connector.state {
            State::Paused => TargetState::Paused,
            State::Stopped => TargetState::Stopped,
            State::Running => TargetState::Running,
            _ if has_paused_task => TargetState::Paused,
            _ => TargetState::Running,
        }
    }

    /// Names the failed instances, with the cause of the first one: `tasks 0, 2: IOException: disk full`.
    pub fn failure(&self) -> Option<String> {
        let first = self.failed().next()?;
        let tasks: Vec<_> = self.failed().filter_map(|instance| instance.task).collect();
        let who = if first.task.is_some() && tasks.len() > 1 {
            format!("tasks {}", kt_client::wording::brief(&tasks))
        } else {
            first.name()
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
    /// The number of configured tasks. It can exceed those in `status`, because a task that never started has no
    /// status.
    pub task_count: usize,
}

/// The response to `GET /connectors/NAME`.
#[derive(Deserialize)]
struct Info {
    config: BTreeMap<String, Option<String>>,
    tasks: Vec<Value>,
    #[serde(rename = "type")]
    kind: Option<String>,
}

impl Workers {
    /// Reads the status of a connector. Its stack traces may still contain secrets.
    pub(super) fn status(&self, name: &str) -> Result<Status, Error> {
        Ok(if_found(self.get(&path(name, "/status")))?.unwrap_or_default())
    }

    /// All connectors, by name.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn connectors(&self) -> Result<Vec<Connector>, Error> {
        let mut expanded: Value = self.get("/connectors?expand=info&expand=status")?;
        let mut connectors = Vec::new();

        // The expanded list omits connectors without a status, and workers before 2.3 ignore `expand`. Such
        // connectors are read individually.
        for name in self.names()? {
            let found = expanded.get_mut(&name).map(Value::take).unwrap_or_default();
            match (Info::deserialize(&found["info"]), Status::deserialize(&found["status"])) {
                (Ok(info), Ok(status)) => connectors.push(self.assemble(&name, info, status)?),
                _ => connectors.extend(if_found(self.read_connector(&name))?),
            }
        }
        Ok(connectors)
    }

    /// # Errors
    /// There is no such connector, or the workers do not respond.
    pub fn connector(&self, name: &str) -> Result<Connector, Error> {
        // With a blank name, the request would not address a connector.
        let found = match name.trim() {
            "" => None,
            _ => if_found(self.read_connector(name))?,
        };
        found.ok_or_else(|| self.not_found_error(name))
    }

    fn read_connector(&self, name: &str) -> Result<Connector, Error> {
        let status = self.status(name)?;
        self.assemble(name, self.get(&path(name, ""))?, status)
    }

    /// Combines the responses about a connector, and hides the secrets in its stack traces.
    fn assemble(&self, name: &str, info: Info, mut status: Status) -> Result<Connector, Error> {
        let config = config_of(info.config);
        if status.instances().any(|instance| instance.trace.is_some()) {
            let secrets = self.secrets([&config])?;
            for instance in status.tasks.iter_mut().chain([&mut status.connector]) {
                instance.trace = instance.trace.take().map(|trace| secrets.hide_in(&trace));
            }
        }

        self.mark_unreachable(&mut status);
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
        let response: Value = self.get(&path(name, "/topics")).ok()?;
        let mut topics = Vec::<String>::deserialize(&response[name]["topics"]).ok()?;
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
            connectors: self.settled_connectors(),
        }
    }
}

/// Condenses a Java stack trace to its root cause, preceded by the outermost message that adds context.
fn summarize_trace(trace: &str) -> Option<String> {
    const WORKER_WRAPPERS: [&str; 3] = [
        "Tolerance exceeded in error handler",
        "Exiting WorkerSinkTask due to",
        "Unrecoverable exception",
    ];

    let mut chain = exception_chain(trace);
    let (class, message) = chain.pop()?;
    let parts: Vec<_> = [class, message.trim()]
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect();
    let root = parts.join(": ");

    // The worker's own wrapper exceptions add nothing, and some others only repeat their cause.
    let adds_context = |outer: &&str| {
        let repeats_root = outer.contains(class) || *outer == message;
        let is_wrapper = WORKER_WRAPPERS.iter().any(|wrapper| outer.starts_with(wrapper));
        !outer.is_empty() && !repeats_root && !is_wrapper
    };
    let mut outer_messages = chain.iter().map(|(_, outer)| outer.trim_end_matches([':', '.', ' ']));
    let line = match outer_messages.find(adds_context) {
        Some(outer) => format!("{}: {root}", shortened(outer, MAX_CAUSE_CHARS / 2)),
        None => root,
    };
    Some(kt_formats::printable::line(&shortened(&line, MAX_CAUSE_CHARS)).into_owned())
}

/// Returns the simple class name and the message of each exception in a stack trace, the outermost first.
fn exception_chain(trace: &str) -> Vec<(&str, String)> {
    const AFTER_MESSAGE: [&str; 3] = ["\tat ", "\t...", "\tSuppressed: "];

    let mut chain: Vec<(&str, String)> = Vec::new();
    let mut is_in_message = false;

    for line in trace.trim().lines() {
        let cause = line.strip_prefix("Caused by: ");
        if cause.is_some() || chain.is_empty() {
            chain.push(split_exception(cause.unwrap_or(line)));
            is_in_message = true;
        } else if AFTER_MESSAGE.iter().any(|prefix| line.starts_with(prefix)) {
            is_in_message = false;
        } else if is_in_message && let Some((_, message)) = chain.last_mut() {
            // The message has several lines.
            message.push(' ');
            message.push_str(line.trim());
        }
    }
    chain
}

/// Splits `java.io.IOException: disk full` into `IOException` and its message. The class is empty if there is none.
fn split_exception(line: &str) -> (&str, String) {
    let (class, message) = line.split_once(": ").unwrap_or((line, ""));
    if class.contains(' ') {
        return ("", line.to_owned());
    }

    let simple_name = class.rsplit('.').next().unwrap_or(class);
    (simple_name, message.trim().to_owned())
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
            summarize_trace(trace).unwrap(),
            "Converting failed: ParseException: Bad token at [line: 1]"
        );
        let bare = "java.lang.RuntimeException: java.lang.NullPointerException\r\n\tat x\r\n\
                    Caused by: java.lang.NullPointerException\r\n\tat y";
        assert_eq!(summarize_trace(bare).unwrap(), "NullPointerException");
        assert_eq!(summarize_trace("It broke: badly").unwrap(), "It broke: badly");
        assert_eq!(summarize_trace(" \n"), None);
        assert_eq!(
            summarize_trace(&"é".repeat(1000)).unwrap().chars().count(),
            MAX_CAUSE_CHARS + 3
        );
    }
}
