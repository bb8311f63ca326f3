//! Kafka's scripts that only make sense with a JVM, or that Kafka has replaced. They say what to use instead, and exit 1.
//!
//! They have names as `kt` commands, so that `kt trogdor` explains itself, too, but no help, completions or man pages.

use crate::args::tool::{Grammar, Line, Tool};
use crate::{CliError, CliResult, Ui};

/// Sorted by name.
#[rustfmt::skip] // one per line
pub static SCRIPTS: &[&Tool] = &[
    &script("kafka-mirror-maker", &["kafka-mirror-maker"], FIRST_MIRROR_MAKER),
    &script(PREFERRED_ELECTION, &["preferred-replica-election"], USE_LEADER_ELECTION),
    &script(RUN_CLASS, &["run-class"], OTHER_CLASS),
    &script("trogdor", &["trogdor"], TROGDOR),
];

/// Runs the main classes of Kafka's scripts, see [`super::run_class`].
pub const RUN_CLASS: &str = "kafka-run-class";

/// Under this name it runs as its successor, see [`super::run_class`].
pub(super) const PREFERRED_ELECTION: &str = "kafka-preferred-replica-election";

const USE_LEADER_ELECTION: &str = "use 'kt leader-election --election-type preferred'.";

const FIRST_MIRROR_MAKER: &str = "Kafka 4 has removed the first MirrorMaker, and kt does not have it. To copy topics \
                                  under their own names, use 'kt copy --follow'.";

const OTHER_CLASS: &str = "kt cannot run Java classes, except the main classes of Kafka's scripts. 'kt --help' lists \
                           them as commands.";

const TROGDOR: &str = "Trogdor is a test framework of Java agents, which kt cannot run. To put load on a cluster, use \
                       'kt perf-test'.";

const fn script(script: &'static str, names: &'static [&'static str], about: &'static str) -> Tool {
    Tool {
        script,
        names,
        about,
        grammar: Grammar::Own,
        run: crate::runs!(explain),
        ..Tool::DEFAULT
    }
}

async fn explain(_: &mut Ui, line: Line) -> CliResult {
    Err(CliError::failed(format!(
        "{}.sh: {}",
        line.tool.script, line.tool.about
    )))
}
