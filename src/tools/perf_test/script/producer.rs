//! `kafka-producer-perf-test.sh` (Kafka: `ProducerPerformance`).

use kt_frame::args::help;
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Ui, runs};
use kt_perf::threshold::Scope;

use super::producer_options::{SPEC, options, plan};
use crate::perf_test::producer::{self, Conduct};
use crate::perf_test::verdict::Judging;
use crate::perf_test::{OnSignal, warn_of_debug_build};

pub static TOOL: Tool = Tool {
    script: "kafka-producer-perf-test",
    names: &["perf-test producer", "producer-perf-test"],
    about: "This tool is used to verify the producer performance.",
    opts: super::producer_options::opt::TABLE,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Measure how fast records can be written",
    purpose: Purpose::Performance,
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    warn_of_debug_build(ui)?;
    if line.words.is_empty() {
        return help::print(ui, line.tool);
    }
    let Some(given) = SPEC.parse(&line.words)? else {
        return Err(help::answer(ui, line.tool)?);
    };

    let conduct = Conduct {
        options: options(&given)?,
        judging: Judging::plain(Scope::Producers),
        on_signal: OnSignal::Exit,
        wants_progress: true,
        prints_exact_latencies: false,
    };
    let plan = plan(ui, session, &given)?;

    producer::run(ui, plan, conduct).await
}
