//! Kafka's scripts that only make sense with a JVM, or that Kafka has replaced. They say what to use instead, and exit 1.
//!
//! They have names as `kt` commands, so that `kt trogdor` explains itself, too, but no help, completions or man pages.

use kt_frame::args::tool::{Grammar, Line, Tool};
use kt_frame::cluster::Session;
use kt_frame::dispatch::run_class::PREFERRED_ELECTION;
pub use kt_frame::dispatch::run_class::RUN_CLASS;
use kt_frame::{CliError, CliResult, Ui};

/// Sorted by name.
#[rustfmt::skip] // one per line
pub static SCRIPTS: &[&Tool] = &[
    &script("kafka-mirror-maker", &["kafka-mirror-maker"], FIRST_MIRROR_MAKER),
    &script(PREFERRED_ELECTION, &["preferred-replica-election"], USE_LEADER_ELECTION),
    &script(RUN_CLASS, &["run-class"], OTHER_CLASS),
    &script("trogdor", &["trogdor"], TROGDOR),
];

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
        run: kt_frame::runs!(explain),
        ..Tool::DEFAULT
    }
}

async fn explain(_: &mut Ui, _: &Session, line: Line) -> CliResult {
    Err(CliError::failed(format!(
        "{}.sh: {}",
        line.tool.script, line.tool.about
    )))
}
