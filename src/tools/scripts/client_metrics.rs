//! `kafka-client-metrics.sh` (Kafka: `ClientMetricsCommand`, KIP-714): manages subscriptions to the metrics that clients
//! push to brokers.
//!
//! With `-o json|jsonl|csv|table` (only as `kt client-metrics`), `--list` prints rows of `NAMES`, `--describe` of
//! `SUBSCRIPTIONS`, and `--alter` and `--delete` one of `CHANGES`.

use std::future::Future;
use std::time::Duration;

use kt_changes::configs::changes::AlterConfigs;
use kt_changes::plan;
use kt_client::ApiError;
use kt_client::admin::{
    Admin, AlterConfigOp, ConfigEntry, ConfigResource, DescribeConfigsOptions, Items, ResourceType,
};
use kt_formats::internal_topic::uuid_text;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Session, Target, log_client_error};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Parsed, Tool, Ui};
use kt_java::hash::hash_map_order;
use kt_java::lang::parse_int;
use serde_json::{Value, json};
use uuid::Uuid;

pub static TOOL: Tool = Tool {
    script: "kafka-client-metrics",
    names: &["client-metrics"],
    about: "This tool helps to manipulate and describe client metrics configurations.",
    opts: opt::TABLE,
    help_after_error: true,
    run: kt_frame::runs!(run),
    summary: "Choose which metrics clients send to the brokers",
    purpose: Purpose::Cluster,
    scopes: &[
        (&["generate-name", "interval", "match", "metrics"], &["alter"]),
        (&["name"], &["alter", "delete", "describe"]),
    ],
    verbs: &[opt::LIST, opt::DESCRIBE, opt::ALTER, opt::DELETE],
    subjects: &[opt::NAME],
    examples: &[
        (
            "kt client-metrics alter producers --metrics org.apache.kafka.producer. --interval 60000",
            "Let all clients send their producer metrics every minute",
        ),
        ("kt client-metrics describe", "Show all subscriptions"),
        ("kt client-metrics delete producers", "End a subscription"),
    ],
    shapes: &[&NAMES, &SUBSCRIPTIONS, &CHANGES],
    ..Tool::DEFAULT
};

kt_frame::options! {
    ALTER = Opt::flag("alter").help("Create a subscription, or change it."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to")
        .help("REQUIRED: Brokers to connect to."),
    COMMAND_CONFIG = Opt::value("command-config", "String: command config property file").help("Client properties file."),
    DELETE = Opt::flag("delete").help("Delete a subscription."),
    DESCRIBE = Opt::flag("describe").help("Show the settings of one subscription, or of all."),
    GENERATE_NAME = Opt::flag("generate-name").help("With --alter: create a subscription with a random name."),
    DRY_RUN = *kt_frame::args::opts::DRY_RUN,
    HELP = Opt::flag("help").help("Print this help."),
    INTERVAL = Opt::value("interval", "String: push interval")
        .help("Milliseconds between two pushes of a client. '' restores the default."),
    LIST = Opt::flag("list").help("List the names of all subscriptions."),
    MATCH = Opt::value("match", "String: k1=v1,k2=v2").help(
        "Only clients for which all these regular expressions match: client_id, client_instance_id, \
         client_software_name, client_software_version, client_source_address, client_source_port. '' selects all.",
    ),
    METRICS = Opt::value("metrics", "String: m1,m2").help("Prefixes of the names of metrics to send."),
    NAME = Opt::value("name", "String: name").help("Name of the subscription."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

static NAMES: Shape = Shape {
    action: "--list",
    columns: &[table::text("name", "name of the subscription")],
};

static SUBSCRIPTIONS: Shape = Shape {
    action: "--describe",
    columns: &[
        table::text("name", "name of the subscription"),
        table::duration("interval_ms", "time between two pushes of a client"),
        table::list("match", "conditions that clients must meet"),
        table::list("metrics", "prefixes of the metrics to send"),
    ],
};

static CHANGES: Shape = Shape {
    action: "--alter, --delete",
    columns: &[table::text("name", "name of the subscription"), table::ERROR],
};

const CLASS: &str = "org.apache.kafka.tools.ClientMetricsCommand";

/// How long Kafka's tool waits for each request, regardless of the client's timeouts.
const TIMEOUT: Duration = Duration::from_secs(30);

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    check(p)?;
    let access = session.begin_action(ui, p.has(opt::ALTER) || p.has(opt::DELETE), p.has(opt::DRY_RUN));
    let target = Target::open(ui, session, p, access)?;
    let end = act(ui, p, &target).await;
    if let Err(CliError::Exception(e) | CliError::Request(e)) = &end {
        log_client_error(ui, &target.connect, e)?;
    }
    ui.end_with_exception(end, "client metrics", CLASS)
}

async fn act(ui: &mut Ui, p: &Parsed, target: &Target) -> CliResult {
    let admin = target.admin(ui).await?;
    match () {
        () if p.has(opt::ALTER) => alter(ui, &admin, p).await,
        () if p.has(opt::DESCRIBE) => describe(ui, &admin, p).await,
        () if p.has(opt::DELETE) => delete(ui, &admin, p).await,
        () => list(ui, &admin).await,
    }
}

/// Kafka's `checkArgs`.
fn check(p: &Parsed) -> CliResult {
    const ACTIONS: [&Opt; 4] = [opt::ALTER, opt::DELETE, opt::DESCRIBE, opt::LIST];
    if ACTIONS.iter().filter(|action| p.has(action)).count() != 1 {
        return Err(CliError::usage_with_help(
            "Command must include exactly one action: --alter, --delete, --describe or --list.",
        ));
    }
    let refuse = |why: &str| Err(CliError::illegal_argument(why));
    if p.lacks(opt::BOOTSTRAP_SERVER) {
        return refuse("--bootstrap-server must be specified.");
    }
    let settings = [opt::GENERATE_NAME, opt::INTERVAL, opt::MATCH, opt::METRICS];
    p.forbid(opt::DELETE, &settings)?;
    p.forbid(opt::DESCRIBE, &settings)?;
    p.forbid(opt::LIST, &[&[opt::NAME], settings.as_slice()].concat())?;
    if p.has(opt::ALTER) {
        if p.has(opt::NAME) == p.has(opt::GENERATE_NAME) {
            return refuse("One of --name or --generate-name must be specified with --alter.");
        }
        let interval = p.value(opt::INTERVAL)?.unwrap_or_default();
        if !interval.is_empty() && parse_int(interval).is_err() {
            return refuse("Invalid interval value. Enter an integer, or leave empty to reset.");
        }
    }
    if p.has(opt::DELETE) && !p.has(opt::NAME) {
        return refuse("A client metrics resource name must be specified with --delete.");
    }
    Ok(())
}

async fn list(ui: &mut Ui, admin: &Admin) -> CliResult {
    let names = names(admin).await?;
    if ui.format() == Format::Kafka {
        return Ok(writeln!(ui.out(), "{}", names.join("\n"))?);
    }
    let mut sheet = Sheet::new(&NAMES);
    names.into_iter().for_each(|name| sheet.push(vec![name.into()]));
    sheet.print(ui)
}

async fn describe(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let mut names = names(admin).await?;
    if let Some(name) = p.value(opt::NAME)? {
        if !names.iter().any(|n| n == name) {
            let text = format!("The client metric resource {name} doesn't exist and doesn't have dynamic config.");
            if ui.format() != Format::Kafka {
                return Err(CliError::failed(text));
            }
            writeln!(ui.out(), "{text}")?;
            return Err(CliError::reported_with_exit_zero());
        }
        names = vec![name.to_string()];
    }
    let mut sheet = Sheet::new(&SUBSCRIPTIONS);
    for name in names {
        if ui.format() == Format::Kafka {
            writeln!(ui.out(), "Client metrics configs for {name} are:")?;
        }
        let configs = configs(admin, &name).await?;
        if ui.format() == Format::Kafka {
            for config in &configs {
                writeln!(
                    ui.out(),
                    "  {}={}",
                    config.name,
                    config.value.as_deref().unwrap_or("null")
                )?;
            }
            continue;
        }
        let value = |key: &str| configs.iter().find(|c| c.name == key).and_then(|c| c.value.as_deref());
        let items = |key: &str| -> Value {
            let items = value(key).unwrap_or_default().split(',');
            items.filter(|item| !item.is_empty()).collect()
        };
        let interval_ms: Option<i64> = value("interval.ms").and_then(|ms| ms.parse().ok());
        sheet.push(vec![json!(name), json!(interval_ms), items("match"), items("metrics")]);
    }
    match ui.format() {
        Format::Kafka => Ok(()),
        _ => sheet.print(ui),
    }
}

async fn alter(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let name = match p.value(opt::NAME)? {
        Some(name) => name.to_string(),
        None => random_name(),
    };
    let mut settings = Vec::new();
    settings.extend(p.value(opt::INTERVAL)?.map(|value| ("interval.ms", value.to_string())));
    for (key, option) in [("metrics", opt::METRICS), ("match", opt::MATCH)] {
        settings.extend(p.has(option).then(|| (key, joined(p.values(option)))));
    }
    let ops = settings.into_iter().map(|(key, value)| match value.as_str() {
        "" => AlterConfigOp::delete(key),
        _ => AlterConfigOp::set(key, value),
    });
    let outcome = change(admin, &name, ops.collect()).await;
    report(ui, "Altered", &name, outcome)
}

async fn delete(ui: &mut Ui, admin: &Admin, p: &Parsed) -> CliResult {
    let name = p.value(opt::NAME)?.unwrap_or_default();
    // Kafka's script reports success even for a name that does not exist.
    if ui.dialect().has_safeguards() && !names(admin).await?.iter().any(|n| n == name) {
        return Err(CliError::failed(format!(
            "there is no client metrics subscription '{name}'"
        )));
    }
    let configs = configs(admin, name).await?;
    let ops = configs.into_iter().map(|config| AlterConfigOp::delete(config.name));
    let outcome = change(admin, name, ops.collect()).await;
    report(ui, "Deleted", name, outcome)
}

fn report(ui: &mut Ui, done: &str, name: &str, outcome: CliResult) -> CliResult {
    if ui.format() == Format::Kafka {
        outcome?;
        return Ok(writeln!(ui.out(), "{done} client metrics config for {name}.")?);
    }
    let error = outcome.as_ref().err().map(ToString::to_string);
    let mut sheet = Sheet::new(&CHANGES);
    sheet.push(vec![json!(name), json!(error)]);
    sheet.print(ui)?;
    outcome.map_err(|_| CliError::reported())
}

async fn names(admin: &Admin) -> CliResult<Vec<String>> {
    let resources = with_timeout(admin.list_config_resources(&[ResourceType::ClientMetrics])).await??;
    Ok(resources.into_iter().map(|r| r.name).collect())
}

/// The settings of a subscription, in the order of Java's maps.
async fn configs(admin: &Admin, name: &str) -> CliResult<Vec<ConfigEntry>> {
    let resource = [ConfigResource::new(ResourceType::ClientMetrics, name)];
    let described = with_timeout(admin.describe_configs(&resource, DescribeConfigsOptions::default())).await?;
    Ok(hash_map_order(only(described)?, |config| &config.name))
}

async fn change(admin: &Admin, name: &str, ops: Vec<AlterConfigOp>) -> CliResult {
    let resource = ConfigResource::new(ResourceType::ClientMetrics, name);
    Ok(with_timeout(plan::apply(admin, AlterConfigs { resource, ops })).await??)
}

/// The value of the only item.
fn only<V: Default>(items: Items<ConfigResource, V>) -> CliResult<V> {
    Ok(items
        .into_iter()
        .next()
        .map_or(Ok(V::default()), |(_, outcome)| outcome)?)
}

/// Java's `future.get(30, SECONDS)`.
async fn with_timeout<T>(call: impl Future<Output = T>) -> CliResult<T> {
    let late = || ApiError::with_class("java.util.concurrent.TimeoutException", "null");
    Ok(tokio::time::timeout(TIMEOUT, call).await.map_err(|_| late())?)
}

/// Joins the items of all values with commas. Drops empty items unless a value has no others, as
/// jopt-simple does for options with a separator.
fn joined<'a>(values: impl Iterator<Item = &'a str>) -> String {
    let mut items = Vec::new();
    for value in values {
        let before = items.len();
        items.extend(value.split(',').filter(|item| !item.is_empty()));
        if items.len() == before {
            items.push(value);
        }
    }
    items.join(",")
}

/// Kafka's `Uuid.randomUuid()`, which never begins with a dash.
fn random_name() -> String {
    loop {
        let name = uuid_text(Uuid::new_v4().as_bytes());
        if !name.starts_with('-') {
            return name;
        }
    }
}

#[cfg(test)]
mod tests {
    use kt_frame::Invocation;
    use kt_frame::args::opts::parse;

    use super::*;

    #[test]
    fn lists_are_joined_as_jopt_simple_splits_them() {
        for (values, want) in [
            (vec!["a,b", "c"], "a,b,c"),
            (vec!["a,,b,"], "a,b"),
            (vec![""], ""),
            (vec![","], ","),
        ] {
            assert_eq!(joined(values.clone().into_iter()), want, "{values:?}");
        }
    }

    #[test]
    fn errors_match_kafkas() {
        for (line, want) in [
            (
                "--list --alter",
                "Command must include exactly one action: --alter, --delete, --describe or --list.",
            ),
            (
                "--list --name x",
                "Option \"[list]\" can't be used with option \"[name]\"",
            ),
            (
                "--alter",
                "One of --name or --generate-name must be specified with --alter.",
            ),
            (
                "--alter --name x --generate-name",
                "One of --name or --generate-name must be specified with --alter.",
            ),
            (
                "--alter --name x --interval 1.5",
                "Invalid interval value. Enter an integer, or leave empty to reset.",
            ),
            (
                "--delete",
                "A client metrics resource name must be specified with --delete.",
            ),
        ] {
            let words: Vec<String> = format!("--bootstrap-server b {line}")
                .split(' ')
                .map(str::to_string)
                .collect();
            let p = parse(opt::TABLE, Invocation::Script, &words).unwrap();
            assert_eq!(check(&p).unwrap_err().to_string(), want);
        }
    }
}
