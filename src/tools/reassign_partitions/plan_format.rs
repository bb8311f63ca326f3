//! Parses and formats the JSON of plans and topic lists. Makes no requests.

use std::collections::BTreeMap;

use indexmap::IndexSet;
use kt_client::ApiError;
use kt_client::admin::TopicPartitionReplica;
use kt_formats::TopicPartition;
use kt_frame::args::json_value::{array, field, integer, list, missing, object, string};
use kt_frame::{CliError, CliResult};
use kt_java::hash::{duplicates, hash_map_order};
use kt_java::jackson;
use kt_java::output::Older;
use serde_json::{Value, json};

use super::{command_failed, operation_failed};

/// A plan: the new replicas of each partition, and their log directories if given.
#[derive(Debug, Default)]
pub struct Plan {
    pub partitions: Vec<(TopicPartition, Vec<i32>)>,
    pub log_dirs: BTreeMap<ReplicaKey, String>,
}

/// Sorts by broker, topic and partition, the order in which Kafka reports replicas.
pub type ReplicaKey = (i32, TopicPartition);

pub const ANY: &str = "any";

impl Plan {
    /// Parses a plan.
    ///
    /// # Errors
    /// Kafka's message for invalid JSON.
    pub fn parse(text: &str) -> CliResult<Self> {
        let value = parse_json(text)?;
        check_version(&value)?;
        let mut plan = Self::default();
        for item in items(&value, "partitions")? {
            let topic = string(field(item, "topic")?)?;
            let tp = TopicPartition::new(topic, integer(field(item, "partition")?)?);
            let replicas = list(field(item, "replicas")?)?
                .iter()
                .map(integer)
                .collect::<Result<Vec<i32>, _>>()?;
            let dirs = match item.get("log_dirs") {
                None => vec![ANY.to_string(); replicas.len()],
                Some(dirs) => list(dirs)?
                    .iter()
                    .map(|d| string(d).map(str::to_string))
                    .collect::<Result<Vec<_>, _>>()?,
            };
            if dirs.len() != replicas.len() {
                return Err(command_failed(format!(
                    "Size of replicas list {replicas:?} is different from size of log dirs list [{}] for partition {tp}",
                    dirs.join(", ")
                )));
            }
            for (replica, dir) in replicas.iter().zip(dirs).filter(|(_, d)| d != ANY) {
                plan.log_dirs.insert((*replica, tp.clone()), dir);
            }
            plan.partitions.push((tp, replicas));
        }
        Ok(plan)
    }

    /// Kafka's `parseExecuteAssignmentArgs`.
    ///
    /// # Errors
    /// An empty plan or replica list, or a duplicate partition or replica.
    pub fn check(&self) -> CliResult {
        let refuse = |text: String| Err(command_failed(text));
        if self.partitions.is_empty() {
            return refuse("Partition reassignment list cannot be empty".into());
        }
        if self.partitions.iter().any(|(_, r)| r.is_empty()) {
            return refuse("Partition replica list cannot be empty".into());
        }
        let repeated = duplicates(self.partitions.iter().map(|(tp, _)| tp));
        if !repeated.is_empty() {
            return refuse(format!(
                "Partition reassignment contains duplicate topic partitions: {}",
                joined(&repeated, ",")
            ));
        }
        let bad: Vec<String> = self
            .partitions
            .iter()
            .map(|(tp, replicas)| (tp, duplicates(replicas.iter())))
            .filter(|(_, repeated)| !repeated.is_empty())
            .map(|(tp, repeated)| format!("{tp} contains multiple entries for {}", joined(&repeated, ",")))
            .collect();
        if bad.is_empty() {
            return Ok(());
        }
        refuse(format!(
            "Partition replica lists may not contain duplicate entries: {}",
            bad.join(". ")
        ))
    }

    /// The replicas whose log directories are given.
    pub fn replicas(&self) -> Vec<(TopicPartitionReplica, String)> {
        self.log_dirs
            .iter()
            .map(|((b, tp), dir)| (replica(*b, tp), dir.clone()))
            .collect()
    }

    /// The topics, in the order of Java's sets.
    pub fn topics(&self) -> Vec<&str> {
        let names: IndexSet<&str> = self.partitions.iter().map(|(tp, _)| &*tp.topic).collect();
        hash_map_order(names.into_iter().collect(), |name| *name)
    }

    /// The brokers of the new replicas, in the order of Java's sets.
    pub fn brokers(&self) -> Vec<i32> {
        let ids: IndexSet<i32> = self.partitions.iter().flat_map(|(_, r)| r.iter().copied()).collect();
        hash_map_order(ids.into_iter().collect(), |id| id)
    }
}

pub fn replica(broker_id: i32, tp: &TopicPartition) -> TopicPartitionReplica {
    TopicPartitionReplica {
        partition: tp.clone(),
        broker_id,
    }
}

pub fn joined<T: ToString>(all: impl IntoIterator<Item = T>, separator: &str) -> String {
    all.into_iter()
        .map(|x| x.to_string())
        .collect::<Vec<_>>()
        .join(separator)
}

/// Parses the topics to move.
///
/// # Errors
/// Kafka's message for invalid JSON or duplicate topics.
pub fn parse_topics(text: &str) -> CliResult<Vec<String>> {
    let value: Value = parse_json(text).map_err(|e| match e {
        CliError::Exception(e) if e.cause().is_some() => operation_failed("The input string is not a valid JSON"),
        other => other,
    })?;
    check_version(&value)?;
    let topics = items(&value, "topics")?
        .iter()
        .map(|t| string(field(t, "topic")?).map(str::to_string));
    let topics = topics.collect::<Result<Vec<_>, _>>()?;
    let repeated = duplicates(topics.iter());
    if repeated.is_empty() {
        return Ok(topics);
    }
    Err(command_failed(format!(
        "List of topics to reassign contains duplicate entries: [{}]",
        joined(repeated, ", ")
    )))
}

/// Formats partitions, replicas and directories as one line of JSON (Kafka: `formatAsReassignmentJson`).
pub fn format(partitions: &BTreeMap<TopicPartition, Vec<i32>>, log_dirs: &BTreeMap<ReplicaKey, String>) -> String {
    let log_dir = |key: ReplicaKey| match log_dirs.get(&key) {
        Some(dir) if !Older::AnyLogDirs.applies() => dir.as_str(),
        _ => ANY,
    };

    let one = |(tp, replicas): (&TopicPartition, &Vec<i32>)| {
        let dirs: Vec<&str> = replicas.iter().map(|r| log_dir((*r, tp.clone()))).collect();
        json!({"topic": &*tp.topic, "partition": tp.partition, "replicas": replicas, "log_dirs": dirs})
    };
    json!({"version": 1, "partitions": partitions.iter().map(one).collect::<Vec<_>>()}).to_string()
}

fn parse_json(text: &str) -> CliResult<Value> {
    match jackson::parse(text) {
        Ok(value) => value.ok_or_else(missing),
        Err(e) => {
            let cause = ApiError::with_class(e.class, e.message.clone());
            let class = "org.apache.kafka.tools.AdminOperationException";
            Err(CliError::Exception(
                ApiError::with_class(class, e.message).caused_by(cause),
            ))
        }
    }
}

fn check_version(value: &Value) -> CliResult {
    match object(value)?.get("version").map(integer).transpose()? {
        None | Some(1) => Ok(()),
        Some(other) => Err(operation_failed(format!("Not supported version field value {other}"))),
    }
}

/// The items of a field that may be missing.
fn items<'a>(value: &'a Value, name: &str) -> CliResult<&'a [Value]> {
    value.get(name).map_or(Ok(&[]), array)
}

#[cfg(test)]
mod tests {
    use kt_changes::reassign::throttles::{moves, topic_throttles};

    use super::*;

    fn text(r: CliResult<Plan>) -> String {
        r.and_then(|p| p.check()).unwrap_err().to_string()
    }

    #[test]
    fn a_plan_survives_a_round_trip() {
        let line =
            r#"{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[3,1],"log_dirs":["any","/d"]}]}"#;
        let plan = Plan::parse(line).unwrap();
        assert!(plan.check().is_ok());
        assert_eq!(format(&plan.partitions.into_iter().collect(), &plan.log_dirs), line);
    }

    #[test]
    fn errors_match_kafkas() {
        let part = |s: &str| Plan::parse(&format!(r#"{{"version":1,"partitions":[{s}]}}"#));
        assert_eq!(text(part("")), "Partition reassignment list cannot be empty");
        assert_eq!(
            text(part(r#"{"topic":"a","partition":0,"replicas":[]}"#)),
            "Partition replica list cannot be empty"
        );
        let one = r#"{"topic":"mv","partition":0,"replicas":[1]}"#;
        assert_eq!(
            text(part(&format!("{one},{one}"))),
            "Partition reassignment contains duplicate topic partitions: mv-0"
        );
        assert_eq!(
            text(part(r#"{"topic":"a","partition":0,"replicas":[1,1]}"#)),
            "Partition replica lists may not contain duplicate entries: a-0 contains multiple entries for 1"
        );
        assert_eq!(
            text(part(r#"{"topic":"a","partition":0,"replicas":[1],"log_dirs":[]}"#)),
            "Size of replicas list [1] is different from size of log dirs list [] for partition a-0"
        );
        assert_eq!(text(part(r#"{"topic":"a"}"#)), "No such field exists: `partition`");
        assert!(text(Plan::parse("not json")).starts_with("Unrecognized token 'not': was expecting"));
        assert_eq!(
            text(Plan::parse(r#"{"version":2}"#)),
            "Not supported version field value 2"
        );
    }

    #[test]
    fn throttles_cover_old_and_new_brokers() {
        let tp = TopicPartition::new("t", 1);
        let now = BTreeMap::from([(tp.clone(), vec![1, 2])]);
        let m = moves(&[], &[(tp, vec![2, 3])], &now);
        assert_eq!(
            topic_throttles(&m),
            BTreeMap::from([("t", ("1:1,1:2".to_string(), "1:3".to_string()))])
        );
    }
}
