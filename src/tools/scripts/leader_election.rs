//! `kafka-leader-election.sh` (Kafka: `LeaderElectionCommand`, KIP-460): elects new leaders for partitions.
//!
//! `-o json|jsonl|csv|table` (only as `kt leader-election`) prints a row of `ELECTIONS` per partition.

use kt_changes::plan;
use kt_changes::plan::leaders::ElectLeaders;
use kt_client::ApiError;
use kt_client::admin::{ElectionType, Items};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_frame::args::json_layouts::{Election, Partitions};
use kt_frame::args::json_value::{array, field, integer, missing, object, string};
use kt_frame::args::opts;
use kt_frame::args::opts::OptError;
use kt_frame::args::plan_file;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{ConnectionOptions, Session, Target, log_client_error};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Dialect, Opt, Parsed, Tool, Ui};
use kt_java::hash::{duplicates, hash_map_order};
use kt_java::jackson;
use serde_json::json;

pub static TOOL: Tool = Tool {
    script: "kafka-leader-election",
    names: &["leader-election"],
    about: "This tool attempts to elect a new leader for a set of topic partitions. The type of elections supported \
            are preferred replicas and unclean replicas.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "Move leadership back to the preferred replicas",
    purpose: Purpose::Cluster,
    subjects: &[opt::TOPIC],
    examples: &[
        (
            "kt leader-election --election-type preferred --all-topic-partitions",
            "Move every partition's leadership back to its preferred replica",
        ),
        (
            "kt leader-election orders --partition 0 --election-type preferred",
            "Do so for one partition",
        ),
    ],
    shapes: &[&ELECTIONS],
    ..Tool::DEFAULT
};

kt_frame::options! {
    ADMIN_CONFIG = Opt::value("admin.config", "String: config file").deprecated().help("Use --command-config instead."),
    ALL_TOPIC_PARTITIONS = Opt::flag("all-topic-partitions").help("Elect leaders for all partitions that need one."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: host:port")
        .help("REQUIRED: Brokers to connect to: host:port, comma-separated."),
    COMMAND_CONFIG = Opt::value("command-config", "String: Config file").help("Client properties file."),
    ELECTION_TYPE = Opt::value("election-type", "[PREFERRED,UNCLEAN]: election type").help(
        "REQUIRED: 'preferred' makes the first replica the leader if it is in sync. 'unclean' gives partitions without a \
         leader a replica that may lack records, which are then lost.",
    ),
    DRY_RUN = *kt_frame::args::opts::DRY_RUN,
    HELP = Opt::flag("help").help("Print this help."),
    PARTITION = Opt::value("partition", "Integer: partition id").help("With --topic: the partition. REQUIRED then."),
    PATH_TO_JSON_FILE = Opt::value("path-to-json-file", "String: Path to JSON file").help(
        "File with the partitions, in this format:\n{\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": 1},\n   \
         {\"topic\": \"foobar\", \"partition\": 2}]\n}",
    ),
    TOPIC = Opt::value("topic", "String: topic name").help("Topic of the partition."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

static ELECTIONS: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::boolean(
            "elected",
            "whether there was an election; false if the leader was right already",
        ),
        table::ERROR,
    ],
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    check(p)?;
    let election = election_type(p)?;
    let partitions = partitions(ui.dialect(), p)?;
    let target = target(ui, session, p)?;
    let admin = target.admin(ui).await?;
    let results = match plan::apply(&admin, ElectLeaders { election, partitions }).await {
        Ok(results) => hash_map_order(results, |(tp, _)| tp),
        Err(e) => {
            log_client_error(ui, &target.connect, &e)?;
            return Err(failure(ui, e)?);
        }
    };
    match ui.format() {
        Format::Kafka => print(ui, election, results),
        _ => print_sheet(ui, results),
    }
}

fn command_failed(message: impl Into<String>) -> CliError {
    CliError::exception("org.apache.kafka.tools.AdminCommandFailedException", message)
}

fn unreadable(message: String) -> CliError {
    let cause = ApiError::with_class("java.io.IOException", message);
    CliError::Exception(cause.in_runtime_exception())
}

fn operation_failed(message: impl Into<String>) -> CliError {
    CliError::exception("org.apache.kafka.tools.AdminOperationException", message)
}

/// Kafka's `validate`.
fn check(p: &Parsed) -> CliResult {
    let missing: Vec<&str> = [opt::BOOTSTRAP_SERVER, opt::ELECTION_TYPE]
        .into_iter()
        .filter(|o| p.lacks(o))
        .map(|o| o.name)
        .collect();
    if !missing.is_empty() {
        return Err(command_failed(format!(
            "Missing required option(s): {}",
            missing.join(", ")
        )));
    }
    p.forbid(opt::ADMIN_CONFIG, &[opt::COMMAND_CONFIG])?;
    let scopes = [opt::TOPIC, opt::ALL_TOPIC_PARTITIONS, opt::PATH_TO_JSON_FILE];
    if scopes.iter().filter(|o| p.has(o)).count() != 1 {
        return Err(command_failed(format!(
            "One and only one of the following options is required: {}",
            scopes.map(|o| o.name).join(", ")
        )));
    }
    match (p.has(opt::TOPIC), p.has(opt::PARTITION)) {
        (true, false) => Err(command_failed("Missing required option(s): partition")),
        (false, true) => Err(command_failed("Option partition is only allowed if topic is used")),
        _ => Ok(()),
    }
}

fn election_type(p: &Parsed) -> CliResult<ElectionType> {
    let name = p.value(opt::ELECTION_TYPE)?.unwrap_or_default();
    let mut types = [ElectionType::Preferred, ElectionType::Unclean].into_iter();
    let found = types.find(|t| t.name().eq_ignore_ascii_case(name));
    Ok(found.ok_or_else(|| OptError::CannotParse {
        value: name.to_string(),
        name: opt::ELECTION_TYPE.name,
    })?)
}

/// The partitions in the order of Java's sets, or `None` for all.
fn partitions(dialect: Dialect, p: &Parsed) -> CliResult<Option<Vec<TopicPartition>>> {
    let from_file = match p.value(opt::PATH_TO_JSON_FILE)? {
        Some(path) => {
            let text = plan_file::read_plan::<Partitions<Election>>(dialect, path, unreadable)?;
            Some(parse(&text)?)
        }
        None => None,
    };
    let one = match (p.value(opt::TOPIC)?, p.parsed(opt::PARTITION)?) {
        (Some(topic), Some(partition)) => Some(vec![TopicPartition::new(topic, partition)]),
        _ => None,
    };
    Ok(from_file.or(one))
}

/// Kafka's `parseReplicaElectionData`.
fn parse(text: &str) -> CliResult<Vec<TopicPartition>> {
    let data = jackson::parse(text).map_err(|_| operation_failed("Replica election data is empty"))?;
    let read = || -> CliResult<Option<Vec<TopicPartition>>> {
        let data = data.as_ref().ok_or_else(missing)?;
        let Some(items) = object(data)?.get("partitions") else {
            return Ok(None);
        };
        let one = |item| {
            let topic = string(field(item, "topic")?)?;
            Ok(TopicPartition::new(topic, integer(field(item, "partition")?)?))
        };
        array(items)?.iter().map(one).collect::<CliResult<_>>().map(Some)
    };
    let all = read().map_err(|e| match e {
        CliError::Exception(e) => CliError::Exception(e.in_runtime_exception()),
        other => other,
    })?;
    let all = all.ok_or_else(|| operation_failed("Replica election data is missing \"partitions\" field"))?;
    let repeated: Vec<String> = duplicates(all.iter()).iter().map(ToString::to_string).collect();
    if !repeated.is_empty() {
        return Err(operation_failed(format!(
            "Replica election data contains duplicate partitions: [{}]",
            repeated.join(", ")
        )));
    }
    Ok(hash_map_order(all, |tp| tp))
}

fn target(ui: &mut Ui, session: &Session, p: &Parsed) -> CliResult<Target> {
    let mut config_file = p.value(opt::COMMAND_CONFIG)?;
    if p.has(opt::ADMIN_CONFIG) {
        let warning = "Option --admin.config has been deprecated and will be removed in a future version. Use \
                       --command-config instead.";
        ui.print_deprecation(warning)?;
        config_file = p.value(opt::ADMIN_CONFIG)?;
    }
    let given = ConnectionOptions {
        servers: p.value(opts::BOOTSTRAP_SERVER)?,
        controllers: None,
        config_file,
        overrides: Properties::new(),
    };
    let access = session.begin_action(ui, true, p.has(opt::DRY_RUN));
    let mut target = session.choose_with(ui, given)?.open(ui, session, access)?;
    target.connect.props.set_default("default.api.timeout.ms", "30000");
    target.connect.props.set_default("request.timeout.ms", "15000");
    Ok(target)
}

/// Turns a failed request into Kafka's exception. Kafka's tool also prints some messages to stdout.
fn failure(ui: &mut Ui, e: ApiError) -> CliResult<CliError> {
    let message = match e.code {
        ErrorCode::REQUEST_TIMED_OUT => "Timeout waiting for election results",
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED => "Not authorized to perform leader election",
        _ => return Ok(CliError::Exception(e.in_execution_exception().in_runtime_exception())),
    };
    ui.as_in_kafka(|ui| Ok(writeln!(ui.out(), "{message}")?))?;
    Ok(command_failed(message))
}

type Results = Items<TopicPartition, ()>;

fn needs_no_election(outcome: &Result<(), ApiError>) -> bool {
    matches!(outcome, Err(e) if e.code == ErrorCode::ELECTION_NOT_NEEDED)
}

fn print(ui: &mut Ui, election: ElectionType, results: Results) -> CliResult {
    let election = election.name();
    let (unneeded, rest): (Results, Results) = results.into_iter().partition(|(_, o)| needs_no_election(o));
    let (failed, elected): (Results, Results) = rest.into_iter().partition(|(_, o)| o.is_err());
    let names = |results: Results| {
        let names: Vec<String> = hash_map_order(results, |(tp, _)| tp)
            .iter()
            .map(|(tp, _)| tp.to_string())
            .collect();
        names.join(", ")
    };
    if !elected.is_empty() {
        let names = names(elected);
        writeln!(
            ui.out(),
            "Successfully completed leader election ({election}) for partitions {names}"
        )?;
    }
    if !unneeded.is_empty() {
        writeln!(
            ui.out(),
            "Valid replica already elected for partitions {}",
            names(unneeded)
        )?;
    }
    if failed.is_empty() {
        return Ok(());
    }
    let count = failed.len();
    for (tp, outcome) in hash_map_order(failed, |(tp, _)| tp) {
        if let Err(e) = outcome {
            ui.print_problem(&format!(
                "Error completing leader election ({election}) for partition: {tp}: {e}"
            ))?;
        }
    }
    Err(command_failed(format!("{count} replica(s) could not be elected")))
}

fn print_sheet(ui: &mut Ui, mut results: Results) -> CliResult {
    results.sort_by(|a, b| a.0.cmp(&b.0));
    let mut sheet = Sheet::new(&ELECTIONS);
    let mut any_failed = false;
    for (tp, outcome) in results {
        let error = outcome.as_ref().err().filter(|_| !needs_no_election(&outcome));
        any_failed |= error.is_some();
        sheet.push(vec![
            json!(&*tp.topic),
            json!(tp.partition),
            json!(outcome.is_ok()),
            json!(error.map(ApiError::text)),
        ]);
    }
    sheet.print(ui)?;
    match any_failed {
        true => Err(CliError::reported()),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_partitions_is_read_in_the_order_of_javas_sets() {
        let text = r#"{"partitions": [{"topic": "mv", "partition": 0}, {"topic": "mv", "partition": 1}]} x"#;
        let names: Vec<String> = parse(text).unwrap().iter().map(ToString::to_string).collect();
        assert_eq!(names, ["mv-1", "mv-0"]);
        assert!(parse(r#"{"partitions": []}"#).unwrap().is_empty());
    }

    #[test]
    fn errors_in_the_file_match_kafkas() {
        let mapping = "com.fasterxml.jackson.databind.JsonMappingException";
        let one = r#"{"topic": "mv", "partition": 0}"#;
        for (text, want) in [
            ("", "Replica election data is empty".to_string()),
            ("{\"partitions\": 1", "Replica election data is empty".to_string()),
            (
                "{}",
                "Replica election data is missing \"partitions\" field".to_string(),
            ),
            (" ", format!("{mapping}: Expected JSON object, received ")),
            ("[1]", format!("{mapping}: Expected JSON object, received [1]")),
            (
                "{\"partitions\": 1}",
                format!("{mapping}: Expected JSON array, received 1"),
            ),
            (
                "{\"partitions\": [{}]}",
                format!("{mapping}: No such field exists: `topic`"),
            ),
            (
                &format!("{{\"partitions\": [{one}, {one}]}}"),
                "Replica election data contains duplicate partitions: [mv-0]".to_string(),
            ),
        ] {
            assert_eq!(parse(text).unwrap_err().to_string(), want, "{text}");
        }
    }
}
