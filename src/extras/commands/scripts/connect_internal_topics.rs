//! `connect-internal-topics.sh` (Kafka: `ConnectInternalTopics`): creates the topics of a distributed Connect worker, for
//! workers that may not do so themselves.

use kt_changes::plan;
use kt_client::ApiError;
use kt_client::admin::{Admin, NewTopic};
use kt_client::props::Properties;
use kt_formats::wire::ErrorCode;
use kt_frame::args::argparse::{Command, Invoked, Program, Spec};
use kt_frame::args::opts::{BOOTSTRAP_SERVER, DRY_RUN};
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::{ConnectionOptions, Session, properties_file};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Tool, Ui, runs};
use kt_records::storage::Topic;
use serde_json::json;

pub static TOOL: Tool = Tool {
    script: PROG,
    names: &[PROG],
    about: "Creates the topics in which distributed Connect workers keep offsets, configs and status.",
    commands: PROGRAM.commands,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "Create the internal topics of Connect workers",
    purpose: Purpose::Cluster,
    examples: &[(
        "kt connect-internal-topics create --worker-config FILE",
        "Create the topics that a worker's properties name",
    )],
    shapes: &[&CREATED],
    ..Tool::DEFAULT
};

const WORKER_CONFIG: &Opt = &Opt::value("worker-config", "WORKER_CONFIG")
    .help("A worker's properties file, which names the cluster and the topics.");

static CREATED: Shape = Shape {
    action: "create",
    columns: &[
        table::text("topic", "name of the topic"),
        table::text("kind", "`offset`, `config` or `status`"),
        table::boolean("created", "false if it was there already, and is left as it is"),
        table::ERROR,
    ],
};

const PROG: &str = "connect-internal-topics";

static PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &["connect-internal-topics [-h] {create} ..."],
        ..Spec::DEFAULT
    },
    commands: &[Command {
        name: "create",
        about: "Create those of the three topics that are missing.",
        spec: Spec {
            prog: PROG,
            usage: &["connect-internal-topics create [-h] [--worker-config WORKER_CONFIG]"],
            opts: &[*WORKER_CONFIG, BOOTSTRAP_SERVER.extension(), *DRY_RUN],
            ..Spec::DEFAULT
        },
    }],
    help_exit: 1,
    expand_files: false,
    terse_errors: false,
};

fn misconfigured(message: String) -> CliError {
    CliError::Failed {
        message,
        script_exit: 2,
    }
}

fn unexpected(ui: &Ui, why: &str) -> CliError {
    CliError::Failed {
        message: ui.worded(format!("Unexpected error: {why}"), why.to_owned()),
        script_exit: 3,
    }
}

/// Prints a line that only Kafka's text has.
fn say(ui: &mut Ui, line: &str) -> CliResult {
    if ui.format() == Format::Kafka {
        writeln!(ui.out(), "{line}")?;
    }
    Ok(())
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let Invoked { options, .. } = PROGRAM.read(ui, &line)?;
    let Some(file) = options.value(WORKER_CONFIG).filter(|file| !file.trim().is_empty()) else {
        return Err(PROGRAM.refuse(ui, "--worker-config must be specified and non-blank")?);
    };
    let access = session.begin_action(ui, true, options.has(DRY_RUN));
    let props = properties_file::read(ui.dialect(), file)
        .map_err(|e| misconfigured(ui.worded(format!("Unable to read worker config at {file}"), e.full_text())))?;
    say(ui, "Parsed arguments and loaded worker properties\nSubcommand: create")?;
    let topics = kt_connect::internal_topics(&props).map_err(|e| misconfigured(e.text().to_owned()))?;
    say(
        ui,
        "Running create command for internal topics\nAdmin properties loaded for topic admin",
    )?;

    let given = ConnectionOptions {
        servers: options.value(BOOTSTRAP_SERVER).or(props.get("bootstrap.servers")),
        controllers: None,
        config_file: Some(file),
        overrides: Properties::new(),
    };
    if given.servers.is_none() && !ui.dialect().has_extensions() {
        return Err(unexpected(
            ui,
            "Failed to create new KafkaAdminClient: the worker's properties have no bootstrap.servers",
        ));
    }
    let target = session.choose_with(ui, given)?.open(ui, session, access)?;
    let admin = target
        .admin_without_warnings()
        .await
        .map_err(|e| unexpected(ui, &e.full_text()))?;
    let mut sheet = Sheet::new(&CREATED);
    for (kind, topic) in &topics {
        tell_ignored(ui, kind, &props)?;
        let created = create(ui, &admin, topic).await;
        let name = &topic.name;
        match &created {
            Ok(true) => say(ui, &format!("Created internal topic: {name}"))?,
            Ok(false) => say(ui, &format!("Internal topic already exists: {name}"))?,
            Err(e) if ui.format() == Format::Kafka => {
                return Err(unexpected(
                    ui,
                    &format!("Unable to create topic(s) '{name}': {}", e.text()),
                ));
            }
            Err(_) => {}
        }
        sheet.push(vec![
            json!(name),
            json!(kind),
            json!(created.as_ref().ok()),
            json!(created.as_ref().err().map(ApiError::text)),
        ]);
    }
    match ui.format() {
        Format::Kafka => say(ui, "Command executed successfully"),
        _ => sheet.print_changes(ui),
    }
}

fn tell_ignored(ui: &mut Ui, kind: &str, props: &Properties) -> CliResult {
    if let Some(count) = props.get("config.storage.partitions").filter(|_| kind == "config") {
        ui.print_notice(&format!(
            "Ignoring 'config.storage.partitions={count}' setting, since config topic partitions is always 1"
        ))?;
    }
    let key = format!("{kind}.storage.cleanup.policy");
    if let Some(policy) = props.get(&key) {
        ui.print_notice(&format!(
            "Ignoring '{key}={policy}' setting, since compaction is always used"
        ))?;
    }
    Ok(())
}

/// Returns false if the topic is there already.
async fn create(ui: &Ui, admin: &Admin, topic: &Topic) -> Result<bool, ApiError> {
    let new = NewTopic {
        name: topic.name.clone(),
        partitions: Some(topic.partitions).filter(|count| *count > 0),
        replication_factor: Some(topic.replication_factor).filter(|factor| *factor > 0),
        configs: topic.configs.clone(),
        ..NewTopic::default()
    };
    let Err(e) = plan::apply(admin, new).await else {
        return Ok(true);
    };
    match e.code {
        ErrorCode::TOPIC_ALREADY_EXISTS => Ok(false),
        ErrorCode::TOPIC_AUTHORIZATION_FAILED
        | ErrorCode::CLUSTER_AUTHORIZATION_FAILED
        | ErrorCode::UNSUPPORTED_VERSION => {
            // Kafka's tool takes it for granted.
            let names = std::slice::from_ref(&topic.name);
            let exists = ui.dialect().keeps_quirks() || admin.describe_topics(names, false).await.remove(0).1.is_ok();
            if exists { Ok(false) } else { Err(e) }
        }
        _ => Err(e),
    }
}
