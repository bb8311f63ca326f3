//! The ways in which `kt TOOL` acts differently from Kafka's script. What it only says differently is in `ui::voice`.
//!
//! These rules are for the rarer scripts, which have one front under both names, and for the way to a cluster. The main
//! tools have two fronts, and each of their differences is a field of the request.

use kt_client::consumer::Policy;

use crate::{Invocation, Ui};

/// How a tool acts.
#[derive(Debug)]
pub struct Rules {
    /// Takes more than Kafka's tool does: more options, prefixes of their names, the options of earlier releases, and
    /// words without dashes. Also `quit` in `metadata-shell`.
    pub has_extensions: bool,
    /// Chooses values that Kafka's tool requires: the `client.id` of a tool that only reads.
    /// Without this, a command line without words prints the help.
    pub has_defaults: bool,
    /// Needs no option to find a cluster: it knows contexts and `KT_CLIENT_CONFIG`, which may hold the settings of a
    /// schema registry as well.
    pub finds_cluster: bool,
    /// Waits for a cluster as long as `--wait` says, and only briefly for an unknown topic. Ctrl-C ends the wait.
    pub limits_waits: bool,
    /// Changes a protected cluster only with `--yes`, notes changes in the journal, only shows them with `--dry-run`,
    /// and cannot make any through a client that was opened to read.
    pub guards_changes: bool,
    /// Reads files, lines, times and durations as Java does, even where it misreads them. Otherwise files are read as
    /// they were saved and mistakes in them are refused, times may be words such as `2h ago`,
    /// and `metadata-shell` runs a last line that has no newline.
    pub reads_like_java: bool,
    /// Fails before it starts if what the command line names is not there: a topic to read (which it never creates),
    /// an MBean, a client metrics subscription to delete, or a valid time or plan to
    /// reset an application to.
    pub checks_first: bool,
    /// Consumers read a new partition, a new topic and a recreated one from their starts, whatever `auto.offset.reset`
    /// says.
    pub accounts_for_records: bool,
    /// A closed pipe ends a consumer at once, and not only at its next record.
    pub stops_cleanly: bool,
    /// On a terminal, prints tables, uses a pager, escapes control characters, and decodes records with schemas.
    pub adapts_to_terminal: bool,
    /// Does what Kafka's tool does although nobody wants it:
    ///
    /// - `metadata-shell` crashes at a default quota, and `replica-verification` at a partition without a record after
    ///   `--time`.
    /// - `connect-internal-topics` says that a topic exists if it may not create it.
    /// - `console-share-consumer` leaves deserializers to Kafka's formatter, with its ways with nulls and errors.
    /// - `delegation-tokens --describe` shows nothing unless an owner is named.
    /// - `jmx` reads `false` as true, accepts any report format, retries a wrong password, drops nulls from a row, does
    ///   not verify host names, and prints nothing if an attribute is missing.
    /// - `metadata-shell` refuses the files of a running broker.
    /// - `streams-application-reset` misses a running application with the streams protocol, and removes members in
    ///   a dry run.
    /// - `metadata-shell` hides configs that only a newer cluster knows.
    pub keeps_faults: bool,
}

impl Rules {
    /// Under a script's name.
    pub const SCRIPT: &Self = &Self {
        has_extensions: false,
        has_defaults: false,
        finds_cluster: false,
        limits_waits: false,
        guards_changes: false,
        reads_like_java: true,
        checks_first: false,
        accounts_for_records: false,
        stops_cleanly: false,
        adapts_to_terminal: false,
        keeps_faults: true,
    };

    /// As `kt TOOL`, and in `kt`'s own commands.
    pub const KT: &Self = &Self {
        has_extensions: true,
        has_defaults: true,
        finds_cluster: true,
        limits_waits: true,
        guards_changes: true,
        reads_like_java: false,
        checks_first: true,
        accounts_for_records: true,
        stops_cleanly: true,
        adapts_to_terminal: true,
        keeps_faults: false,
    };
}

impl Rules {
    /// What a consumer does about records that it has not been told a start for. It is part of `accounts_for_records`.
    pub(crate) fn reading_policy(&self) -> Policy {
        if self.accounts_for_records {
            Policy::SkipNothing
        } else {
            Policy::AsKafka
        }
    }
}

impl Invocation {
    pub fn rules(self) -> &'static Rules {
        match self {
            Self::Script => Rules::SCRIPT,
            Self::Kt => Rules::KT,
        }
    }
}

impl Ui {
    /// How the command has to act.
    pub fn rules(&self) -> &'static Rules {
        self.invocation.rules()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    /// The compiler cannot check this, because `Ui::invocation` is public for programs that use `kt` as a library.
    #[test]
    fn no_command_asks_how_it_was_called() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut paths = Vec::from(
            [
                "cluster", "commands", "process", "records", "scripts", "server", "shared", "tools",
            ]
            .map(|d| root.join(d)),
        );
        let mut asking = Vec::new();
        while let Some(path) = paths.pop() {
            if path.is_dir() {
                paths.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
            } else if path.extension().is_some_and(|e| e == "rs") && !path.ends_with("tests.rs") {
                let text = fs::read_to_string(&path).unwrap();
                let code = text.lines().take_while(|line| *line != "mod tests {");
                let questions = ["Invocation", ".invocation", "worded(true", "worded(false"];
                let found = code.filter(|line| questions.iter().any(|q| line.contains(q)));
                asking.extend(found.map(|line| format!("{}: {}", path.display(), line.trim())));
            }
        }
        assert!(asking.is_empty(), "use ui::voice or a rule instead: {asking:#?}");
    }
}
