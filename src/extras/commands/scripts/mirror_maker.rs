//! `connect-mirror-maker.sh` (Kafka: `MirrorMaker`): keeps topics of one cluster in another, as an mm2.properties says.

use kt_copy::mirror::{self, Config};
use kt_frame::args::argparse::Spec;
use kt_frame::args::extensions::take_value;
use kt_frame::args::help;
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::cluster::properties_file;
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::server::LogArgs;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Ui, runs};
use serde_json::json;

use crate::copy_metrics::Listener;

pub static TOOL: Tool = Tool {
    script: "connect-mirror-maker",
    names: &["mirror", "connect-mirror-maker"],
    about: "Mirrors topics, their configs and ACLs, and the offsets of groups between clusters, as MirrorMaker 2 does. \
            It takes that one's properties file, and runs until it is stopped.",
    opts: opt::TABLE,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Mirror topics between clusters, with an mm2.properties",
    purpose: Purpose::Records,
    examples: &[
        (
            "kt mirror FILE --dry-run",
            "Check an mm2.properties, and list the topics that it would copy",
        ),
        (
            "kt mirror FILE --clusters NAME",
            "Run the flows that lead to one cluster",
        ),
    ],
    shapes: &[&LISTED],
    ..Tool::DEFAULT
};

kt_frame::options! {
    CLUSTERS = Opt::value("clusters", "CLUSTER [CLUSTER ...]").help("Only run the flows that lead to these clusters."),
    DRY_RUN = Opt::flag("dry-run").extension().help("List the topics that would be copied, and change nothing."),
    METRICS = Opt::value("metrics", "[HOST:]PORT").extension().help("Serve lag, rates and errors to Prometheus. The host is 127.0.0.1 by default."),
}

static LISTED: Shape = Shape {
    action: "--dry-run",
    columns: &[
        table::text("flow", "such as `a->b`"),
        table::text("topic", "name of the topic in the source"),
        table::number("partitions", "how many it has"),
        table::text("remote_topic", "its name in the target"),
        table::number(
            "remote_partitions",
            "how many it has there, null if it would be created",
        ),
    ],
};

const SPEC: Spec = Spec {
    prog: "connect-mirror-maker",
    usage: &[
        "connect-mirror-maker [-h] [--clusters CLUSTER [CLUSTER ...]]",
        "                     mm2.properties",
    ],
    opts: opt::TABLE,
    many: &[opt::CLUSTERS],
    words: Some("mm2.properties"),
    ..Spec::DEFAULT
};

/// The script's exit code for its help, and for a command line that it refuses.
const USAGE_EXIT: u8 = 255;
/// The same for a file that it refuses.
const CONFIG_EXIT: u8 = 2;

struct Options {
    file: String,
    targets: Vec<String>,
    is_dry_run: bool,
    metrics: Option<Listener>,
}

impl Options {
    /// Returns `None` for `--help`.
    fn parse(ui: &mut Ui, mut words: Vec<String>) -> CliResult<Option<Self>> {
        let (mut is_dry_run, mut metrics) = (false, None);
        if ui.dialect().has_extensions() {
            is_dry_run = words.extract_if(.., |word| word == "--dry-run").count() > 0;
            if let Some(address) = take_value(&mut words, &["--metrics"])? {
                metrics = Some(Listener::parse(&address).map_err(|why| CliError::usage(format!("--metrics: {why}")))?);
            }
            if let Some(format) = take_value(&mut words, &["--output", "-o"])? {
                ui.set_format(&format)?;
            }
        }
        let Some(given) = SPEC.parse(&words)? else {
            return Ok(None);
        };
        let file = match given.words.as_slice() {
            [] => {
                let plain = "name the properties file first: kt mirror mm2.properties";
                return Err(SPEC.error("too few arguments").with_plain_message(plain));
            }
            [file] => file.clone(),
            [_, more @ ..] => return Err(SPEC.error(&format!("unrecognized arguments: '{}'", more.join(" ")))),
        };
        if let Err(e) = std::fs::File::open(&file) {
            let text = format!("argument config: Insufficient permissions to read file: '{file}'");
            return Err(SPEC.error(&text).with_plain_message(format!("{file}: {e}")));
        }
        let targets = given.values(opt::CLUSTERS).unwrap_or_default().to_vec();
        Ok(Some(Self {
            file,
            targets,
            is_dry_run,
            metrics,
        }))
    }
}

async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let options = match Options::parse(ui, line.words) {
        Ok(Some(options)) => options,
        Ok(None) => {
            help::print(ui, line.tool)?;
            return Err(CliError::Exit(ui.worded(USAGE_EXIT, 0)));
        }
        Err(e) => {
            return ui.end_as_in_kafka(Err(e), |ui, e| {
                ui.print_err(&e.to_string())?;
                Err(CliError::Exit(USAGE_EXIT))
            });
        }
    };
    let mut props = properties_file::read(ui.dialect(), &options.file)?;
    props.override_with(&kt_frame::cluster::route::properties(&ui.common)?);
    let mut config = Config::new(&props, &options.targets).map_err(|e| CliError::Failed {
        message: format!("{}: {}", options.file, e.text()),
        script_exit: CONFIG_EXIT,
    })?;
    for flow in &mut config.flows {
        // A question would hold up all flows.
        flow.consent = ui.consent().asking(None);
    }

    LogArgs::default().install()?;
    if !config.ignored.is_empty() {
        tracing::warn!(
            "{}: these keys have no effect: {}",
            options.file,
            config.ignored.join(", ")
        );
    }
    if !config.flows.iter().any(|flow| flow.is_enabled) {
        tracing::warn!("only heartbeats are written, since no flow has a line such as SOURCE->TARGET.enabled = true");
    }
    if options.is_dry_run {
        return list(ui, &config).await;
    }
    let enabled = config.flows.iter().filter(|flow| flow.is_enabled);
    let _meter = match &options.metrics {
        Some(listener) => Some(
            listener
                .serve(ui, enabled.map(|flow| (flow.to_string(), flow.gauge.clone())).collect())
                .await?,
        ),
        None => None,
    };
    let mut signal = ShutdownSignal::listen()?;
    let end = mirror::run(&config, async { drop(signal.requested().await) }).await;
    end.map_err(|e| CliError::failed(e.text()))
}

async fn list(ui: &mut Ui, config: &Config) -> CliResult {
    let mut sheet = Sheet::new(&LISTED);
    for flow in config.flows.iter().filter(|flow| flow.is_enabled) {
        for topic in mirror::dry_run(flow).await.map_err(|e| CliError::failed(e.text()))? {
            sheet.push(vec![
                json!(flow.to_string()),
                json!(topic.name),
                json!(topic.partitions),
                json!(topic.remote_name),
                json!(topic.remote_partitions),
            ]);
        }
    }
    sheet.print(ui)
}
