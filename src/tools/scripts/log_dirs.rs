//! `kafka-log-dirs.sh` (Kafka: `org.apache.kafka.tools.LogDirsCommand`): lists the replicas on each broker.
//!
//! `-o json|jsonl|csv|table` (only as `kt log-dirs`) prints a row of `REPLICAS` per replica. A directory that cannot
//! be read has a row with `error` set and nulls from `topic` on. `size` is in bytes, `offset_lag` in records.

use serde_json::{Value, json};

use kt_client::admin::{ClusterDescription, DescribeClusterOptions, LogDirDescription};
use kt_client::{AdminError, ApiError};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Parsed, Tool, Ui, runs};
use kt_java::hash::{hash_map_order, hash_map_order_with_capacity};
use kt_java::lang::parse_int;

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: The server(s) to use for bootstrapping").help("REQUIRED: the Kafka servers to connect to, host:port, comma-separated."),
    BROKER_LIST = Opt::value("broker-list", "String: Broker list").default("").help("Ids of the brokers to query: 0,1,2. Empty means all."),
    COMMAND_CONFIG = Opt::value("command-config", "String: Admin client property file").help("A properties file for the Admin client."),
    DESCRIBE = Opt::flag("describe").help("Show the log directories and their replicas."),
    HELP = Opt::flag("help").help("Show this help."),
    TOPIC_LIST = Opt::value("topic-list", "String: Topic list").kind(OptionKind::List(",")).default("").help("Topics to show: topic1,topic2. Empty means all."),
    VERSION = Opt::flag("version").help("Show Kafka's version."),
}

pub static TOOL: Tool = Tool {
    script: "kafka-log-dirs",
    names: &["log-dirs"],
    about: "This tool helps to query log directory usage on the specified brokers.",
    opts: opt::TABLE,
    run: runs!(run),
    summary: "Show how much disk space partitions use",
    purpose: Purpose::Cluster,
    subjects: &[opt::TOPIC_LIST],
    verbs: &[opt::DESCRIBE],
    shapes: &[&REPLICAS],
    examples: &[(
        "kt log-dirs --topic-list orders",
        "Show the size of a topic on each broker",
    )],
    ..Tool::DEFAULT
};

static REPLICAS: Shape = Shape {
    action: "",
    columns: &[
        table::number("broker", "id of the broker").above(),
        table::text("log_dir", "path of the directory").above(),
        table::text("error", "why the directory cannot be used").above(),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("size", "bytes on disk"),
        table::number(
            "offset_lag",
            "records behind the leader, or behind the current replica for a future one",
        )
        .headed("LAG"),
        table::boolean("is_future", "whether the replica is moving into this directory").headed("FUTURE"),
    ],
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    p.require(&[opt::BOOTSTRAP_SERVER])?;
    p.require(&[opt::DESCRIBE])?;
    let mut target = Target::open(ui, session, p, Access::Read)?;
    target.connect.props.set_default("client.id", "log-dirs-tool");
    let admin = target.admin(ui).await?;
    let topics = list(p, opt::TOPIC_LIST)?;
    let cluster = match admin.describe_cluster(DescribeClusterOptions::default()).await {
        Ok(cluster) => cluster,
        Err(e) => {
            log_client_error(ui, &target.connect, &e)?;
            return Err(execution_error(e));
        }
    };
    let brokers = chosen_brokers(&cluster, p)?;
    let as_text = ui.format() == Format::Kafka;
    if as_text {
        writeln!(ui.out(), "Querying brokers for log directories information")?;
    }
    let mut found = Vec::new();
    for (broker, outcome) in admin.describe_log_dirs(&brokers).await {
        let dirs = outcome.map_err(execution_error)?;
        found.push((
            broker,
            dirs.into_iter()
                .map(|dir| retain_topics(dir, &topics))
                .collect::<Vec<_>>(),
        ));
    }
    if !as_text {
        return sheet(&found).print(ui);
    }
    let queried = joined(&brokers);
    writeln!(ui.out(), "Received log directory information from brokers {queried}")?;
    writeln!(ui.out(), "{}", as_json(found))?;
    Ok(())
}

/// A failed request, as the message of Java's `ExecutionException`.
fn execution_error(e: AdminError) -> CliError {
    CliError::failed(e.to_string())
}

/// The items of a comma-separated option, without empty ones.
fn list(p: &Parsed, option: &Opt) -> CliResult<Vec<String>> {
    let items = p.value(option)?.unwrap_or_default().split(',');
    Ok(items.filter(|item| !item.is_empty()).map(str::to_string).collect())
}

/// The brokers of `--broker-list`, or all, in the order of Java's sets.
fn chosen_brokers(cluster: &ClusterDescription, p: &Parsed) -> CliResult<Vec<i32>> {
    let known = hash_map_order(cluster.nodes.iter().map(|n| n.id).collect(), |id: &i32| id);
    let mut requested = Vec::new();
    for id in list(p, opt::BROKER_LIST)? {
        let id = parse_int(&id).map_err(CliError::failed)?;
        if !requested.contains(&id) {
            requested.push(id);
        }
    }
    let (existing, missing): (Vec<i32>, Vec<i32>) = requested.into_iter().partition(|id| known.contains(id));
    if !missing.is_empty() {
        let missing = hash_map_order(missing, |id: &i32| id);
        return Err(CliError::failed(format!(
            "ERROR: The given brokers do not exist from --broker-list: {}. Current existent brokers: {}",
            joined(&missing),
            joined(&known)
        )));
    }
    Ok(if existing.is_empty() {
        known
    } else {
        hash_map_order(existing, |id: &i32| id)
    })
}

fn joined(ids: &[i32]) -> String {
    ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",")
}

/// Keeps only the replicas of these topics, or all if `topics` is empty. Orders them like the client's map, because
/// that is the order in which Kafka's tool inserts them into the printed map.
fn retain_topics(mut dir: LogDirDescription, topics: &[String]) -> LogDirDescription {
    dir.replicas = hash_map_order(dir.replicas, |(tp, _)| tp);
    dir.replicas
        .retain(|(tp, _)| topics.is_empty() || topics.iter().any(|t| **t == *tp.topic));
    dir
}

fn error_class(dir: &LogDirDescription) -> Value {
    dir.error.as_ref().map(ApiError::exception_class).into()
}

/// One line of JSON, in the order of the Java maps that Kafka's tool prints.
fn as_json(found: Vec<(i32, Vec<LogDirDescription>)>) -> Value {
    let brokers: Vec<Value> = hash_map_order_with_capacity(found.len(), found, |(id, _)| id)
        .into_iter()
        .map(|(id, dirs)| {
            let dirs = hash_map_order_with_capacity(dirs.len(), dirs, |dir| dir.log_dir.as_str());
            json!({ "broker": id, "logDirs": dirs.into_iter().map(dir_json).collect::<Vec<_>>() })
        })
        .collect();
    json!({ "brokers": brokers, "version": 1 })
}

fn dir_json(dir: LogDirDescription) -> Value {
    let error = error_class(&dir);
    let replicas = hash_map_order(dir.replicas, |(tp, _)| tp);
    let partitions: Vec<Value> = replicas
        .iter()
        .map(|(tp, replica)| {
            json!({
                "partition": tp.to_string(),
                "size": replica.size,
                "offsetLag": replica.offset_lag,
                "isFuture": replica.is_future,
            })
        })
        .collect();
    json!({ "partitions": partitions, "error": error, "logDir": dir.log_dir })
}

fn sheet(found: &[(i32, Vec<LogDirDescription>)]) -> Sheet {
    let mut sheet = Sheet::new(&REPLICAS);
    for (broker, dirs) in found {
        for dir in dirs {
            let mut replicas: Vec<_> = dir.replicas.iter().collect();
            replicas.sort_by(|a, b| a.0.cmp(&b.0));
            let path = dir.log_dir.as_str();
            if dir.error.is_some() {
                let mut row = vec![(*broker).into(), path.into(), error_class(dir)];
                row.resize(REPLICAS.columns.len(), Value::Null);
                sheet.push(row);
            }
            for (tp, replica) in replicas {
                sheet.push(vec![
                    (*broker).into(),
                    path.into(),
                    error_class(dir),
                    (*tp.topic).into(),
                    tp.partition.into(),
                    replica.size.into(),
                    replica.offset_lag.into(),
                    replica.is_future.into(),
                ]);
            }
        }
    }
    sheet
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_client::admin::ReplicaInfo;
    use kt_formats::TopicPartition;
    use kt_formats::wire::ErrorCode;

    fn dir(path: &str, error: Option<ErrorCode>, topics: &[&str]) -> LogDirDescription {
        let replica = ReplicaInfo {
            size: 7,
            offset_lag: 0,
            is_future: false,
        };
        LogDirDescription {
            log_dir: path.to_string(),
            error: error.map(ApiError::from),
            replicas: topics.iter().map(|t| (TopicPartition::new(*t, 0), replica)).collect(),
            total_bytes: None,
            usable_bytes: None,
        }
    }

    #[test]
    fn json_is_identical_to_kafkas() {
        let dirs = vec![
            retain_topics(dir("/a", None, &["mv", "t"]), &["mv".to_string()]),
            dir("/b", Some(ErrorCode::KAFKA_STORAGE_ERROR), &[]),
        ];
        let want = concat!(
            r#"{"brokers":[{"broker":1,"logDirs":[{"partitions":[{"partition":"mv-0","size":7,"offsetLag":0,"#,
            r#""isFuture":false}],"error":null,"logDir":"/a"},{"partitions":[],"#,
            r#""error":"org.apache.kafka.common.errors.KafkaStorageException","logDir":"/b"}]}],"version":1}"#
        );
        assert_eq!(as_json(vec![(1, dirs)]).to_string(), want);
    }
}
