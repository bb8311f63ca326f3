//! The options of `kafka-topics.sh`, their valid combinations, and their values (Kafka: `TopicCommandOptions`).

use std::collections::BTreeMap;

use crate::{CliError, CliResult, Opt, Parsed, Ui};
use kt_client::ApiError;
use kt_java::lang;

crate::options! {
    ALTER = Opt::flag("alter").help("Add partitions to a topic. 'kt topics' also changes configs and the replication factor."),
    AT_MIN_ISR_PARTITIONS = Opt::flag("at-min-isr-partitions").help("With --describe: only partitions whose number of in-sync replicas equals min.insync.replicas."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to").help("REQUIRED: the Kafka servers to connect to, host:port, comma-separated."),
    COMMAND_CONFIG = Opt::value("command-config", "String: command config property file").help("A properties file for the Admin client."),
    CONFIG = Opt::value("config", "String: name=value").short('c').help("A config of the new topic, such as cleanup.policy, retention.ms, retention.bytes, min.insync.replicas or \
        max.message.bytes. May be repeated. 'kt topics' takes units (7d, 1GiB), and also sets it with alter."),
    CREATE = Opt::flag("create").help("Create a topic."),
    DELETE = Opt::flag("delete").help("Delete topics."),
    DELETE_CONFIG = Opt::value("delete-config", "String: name").help("With 'kt topics alter': return a config to its default. In Kafka's script, it has no effect since 4.0."),
    DESCRIBE = Opt::flag("describe").help("Show topics, their configurations and their partitions."),
    DRY_RUN = *crate::args::opts::DRY_RUN,
    EXCLUDE_INTERNAL = Opt::flag("exclude-internal").help("With --list, --describe or --purge: exclude Kafka's internal topics."),
    HELP = Opt::flag("help").help("Show this help."),
    IF_EXISTS = Opt::flag("if-exists").help("With --alter, --delete or --describe: ignore topics that do not exist."),
    IF_NOT_EXISTS = Opt::flag("if-not-exists").help("With --create: do nothing if the topic already exists."),
    LIST = Opt::flag("list").help("List the names of all topics."),
    PARTITION_SIZE_LIMIT_PER_RESPONSE = Opt::value("partition-size-limit-per-response", "Integer: maximum number of partitions per response").help("Maximum number of partitions in a DescribeTopicPartitions response."),
    PARTITIONS = Opt::value("partitions", "Integer: # of partitions").short('p').help("Number of partitions for --create (by default the broker's num.partitions), or new total for --alter. Adding partitions changes which partition a key maps to."),
    PURGE = Opt::flag("purge").extension().help("Delete all records of topics, and keep the topics."),
    REPLICA_ASSIGNMENT = Opt::value("replica-assignment", "String: broker_id_for_part1_replica1 : broker_id_for_part1_replica2 , broker_id_for_part2_replica1 : broker_id_for_part2_replica2 , ...").help("Brokers for the replicas of each partition. By default, Kafka chooses them."),
    REPLICATION_FACTOR = Opt::value("replication-factor", "Integer: replication factor").short('r').help("Number of replicas of each partition of the new topic. By default the broker's default.replication.factor. 'kt topics alter' also changes it, and waits for the copies."),
    THROTTLE = *crate::shared::moving::THROTTLE,
    TOPIC = Opt::value("topic", "String: topic").help("Topic name. Except with --create, this can be a regular expression, or several separated by commas."),
    TOPIC_ID = Opt::value("topic-id", "String: topic-id").help("With --describe: id of the topic."),
    TOPICS_WITH_OVERRIDES = Opt::flag("topics-with-overrides").help("With --describe: only topics that override configurations, without their partitions."),
    UNAVAILABLE_PARTITIONS = Opt::flag("unavailable-partitions").help("With --describe: only partitions without a live leader."),
    UNDER_MIN_ISR_PARTITIONS = Opt::flag("under-min-isr-partitions").help("With --describe: only partitions with fewer in-sync replicas than min.insync.replicas."),
    UNDER_REPLICATED_PARTITIONS = Opt::flag("under-replicated-partitions").help("With --describe: only partitions with out-of-sync replicas."),
    VERSION = Opt::flag("version").help("Show Kafka's version."),
}

/// The action to perform, named like Kafka's flag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Create,
    List,
    Alter,
    Describe,
    Delete,
    Purge,
}

impl Action {
    const ALL: [(Action, &'static Opt); 6] = [
        (Action::Create, opt::CREATE),
        (Action::List, opt::LIST),
        (Action::Alter, opt::ALTER),
        (Action::Describe, opt::DESCRIBE),
        (Action::Delete, opt::DELETE),
        (Action::Purge, opt::PURGE),
    ];

    pub fn is_change(self) -> bool {
        matches!(self, Self::Create | Self::Alter | Self::Delete | Self::Purge)
    }
}

/// Flags that select partitions by state.
const STATE_FILTERS: [&Opt; 4] = [
    opt::UNDER_REPLICATED_PARTITIONS,
    opt::UNDER_MIN_ISR_PARTITIONS,
    opt::AT_MIN_ISR_PARTITIONS,
    opt::UNAVAILABLE_PARTITIONS,
];

/// The actions that each option can be used with. The error for any other action names the option and the action.
const ONLY_WITH: [(&Opt, &[&Opt]); 12] = [
    (opt::CONFIG, &[opt::ALTER, opt::CREATE]),
    (opt::PARTITIONS, &[opt::ALTER, opt::CREATE]),
    (opt::REPLICATION_FACTOR, &[opt::CREATE]),
    (opt::REPLICA_ASSIGNMENT, &[opt::ALTER, opt::CREATE]),
    (STATE_FILTERS[0], &[opt::DESCRIBE]),
    (STATE_FILTERS[1], &[opt::DESCRIBE]),
    (STATE_FILTERS[2], &[opt::DESCRIBE]),
    (STATE_FILTERS[3], &[opt::DESCRIBE]),
    (opt::TOPICS_WITH_OVERRIDES, &[opt::DESCRIBE]),
    (opt::IF_EXISTS, &[opt::ALTER, opt::DELETE, opt::DESCRIBE, opt::PURGE]),
    (opt::IF_NOT_EXISTS, &[opt::CREATE]),
    (opt::EXCLUDE_INTERNAL, &[opt::LIST, opt::DESCRIBE, opt::PURGE]),
];

/// Checks the command line in Kafka's order.
///
/// # Errors
/// Not exactly one action, a missing option, or conflicting options.
pub fn check(ui: &mut Ui, p: &Parsed) -> CliResult<Action> {
    let actions: Vec<Action> = Action::ALL
        .iter()
        .filter(|(_, name)| p.has(name))
        .map(|(a, _)| *a)
        .collect();
    let &[action] = actions.as_slice() else {
        return Err(CliError::usage_with_help(
            "Command must include exactly one action: --list, --describe, --create, --alter or --delete",
        ));
    };
    if super::extensions::alters_configs(p) {
        p.require(&[opt::TOPIC])?;
        p.forbid(opt::CONFIG, &[opt::REPLICATION_FACTOR, opt::THROTTLE])?;
        if p.has(opt::REPLICA_ASSIGNMENT) {
            p.require(&[opt::PARTITIONS])?;
        }
        check_excluded(p)?;
        return Ok(action);
    }

    if p.has(opt::DELETE_CONFIG) {
        ui.print_err(
            "delete-config option is no longer supported and deprecated since version 4.0. \
             The config will be fully removed in future releases.",
        )?;
        ui.note("to remove a config, run 'kt topics alter TOPIC --delete-config NAME' on its own")?;
    }
    if action == Action::Alter && p.has(opt::REPLICATION_FACTOR) && !p.has_as_script(opt::REPLICATION_FACTOR) {
        p.require(&[opt::TOPIC])?;
        p.forbid(
            opt::REPLICATION_FACTOR,
            &[opt::PARTITIONS, opt::REPLICA_ASSIGNMENT, opt::CONFIG],
        )?;
        return Ok(action);
    }
    if p.has(opt::THROTTLE) {
        return Err(CliError::usage("--throttle is for 'alter' with --replication-factor"));
    }
    check_required(ui, p, action)?;
    check_excluded(p)?;
    Ok(action)
}

fn check_required(ui: &mut Ui, p: &Parsed, action: Action) -> CliResult {
    if p.lacks(opt::BOOTSTRAP_SERVER) {
        return Err(CliError::usage("--bootstrap-server must be specified"));
    }
    let (by_name, by_id) = (p.has(opt::TOPIC), p.has(opt::TOPIC_ID));
    if action == Action::Describe && p.has(opt::IF_EXISTS) {
        if !by_name && !by_id {
            return Err(CliError::usage_with_help(
                "--topic or --topic-id is required to describe a topic",
            ));
        }
        if by_name && by_id {
            writeln!(
                ui.out(),
                "Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID"
            )?;
        }
    }
    if action.is_change() {
        p.require(&[opt::TOPIC])?;
    }
    if action == Action::Alter {
        if p.has(opt::BOOTSTRAP_SERVER) && p.has(opt::CONFIG) {
            return Err(CliError::usage_with_help(
                "Option combination \"[[config], [bootstrap-server]]\" can't be used with option \"[alter]\" \
                 (To alter topic configurations, the kafka-configs tool can be used.)",
            ));
        }
        p.require(&[opt::PARTITIONS]).map_err(|e| {
            e.with_plain_message("specify --partitions, --config, --delete-config or --replication-factor")
        })?;
    }
    Ok(())
}

fn check_excluded(p: &Parsed) -> CliResult {
    for (option, actions) in ONLY_WITH {
        let others: Vec<&Opt> = Action::ALL
            .iter()
            .map(|(_, name)| *name)
            .filter(|n| !actions.contains(n))
            .collect();
        p.forbid(option, &others)?;
        if STATE_FILTERS.contains(&option) {
            p.forbid(option, &[opt::TOPICS_WITH_OVERRIDES])?;
        }
        if option == opt::REPLICA_ASSIGNMENT && p.has(opt::CREATE) {
            p.forbid(option, &[opt::PARTITIONS, opt::REPLICATION_FACTOR])?;
        }
    }
    Ok(())
}

/// The arguments of `--create` and `--alter` (Kafka: `CommandTopicPartition`).
#[derive(Debug, PartialEq, Eq)]
pub struct TopicArgs {
    pub name: String,
    pub partitions: Option<i32>,
    pub replication_factor: Option<i32>,
    /// Replicas by partition. Empty to let Kafka choose.
    pub assignment: BTreeMap<i32, Vec<i32>>,
    pub configs: Vec<(String, String)>,
}

impl TopicArgs {
    /// Reads the values, in Kafka's order.
    ///
    /// # Errors
    /// A value does not parse or was given twice.
    pub fn read(p: &Parsed) -> CliResult<Self> {
        let assignment = match p.value(opt::REPLICA_ASSIGNMENT)? {
            None | Some("") => None,
            Some(text) => Some(text),
        };
        Ok(Self {
            name: p.value(opt::TOPIC)?.unwrap_or_default().to_string(),
            partitions: p.parsed(opt::PARTITIONS)?,
            replication_factor: p.parsed(opt::REPLICATION_FACTOR)?,
            assignment: assignment.map(parse_assignment).transpose()?.unwrap_or_default(),
            configs: parse_configs(p.values(opt::CONFIG))?,
        })
    }
}

/// Parses `1:2,2:3`: the replicas of partition 0, then those of partition 1.
fn parse_assignment(text: &str) -> Result<BTreeMap<i32, Vec<i32>>, ApiError> {
    let mut all: BTreeMap<i32, Vec<i32>> = BTreeMap::new();
    for (partition, list) in (0i32..).zip(lang::split(text, ',')) {
        let brokers = lang::split(list, ':')
            .into_iter()
            .map(|id| lang::parse_int(id.trim_matches(|c: char| c <= ' ')))
            .collect::<Result<Vec<i32>, String>>()
            .map_err(|e| ApiError::with_class("java.lang.NumberFormatException", e))?;
        let duplicates: std::collections::BTreeSet<i32> = brokers
            .iter()
            .copied()
            .filter(|b| brokers.iter().filter(|o| *o == b).count() > 1)
            .collect();
        if !duplicates.is_empty() {
            let duplicates: Vec<String> = duplicates.iter().map(i32::to_string).collect();
            return Err(ApiError::with_class(
                "org.apache.kafka.tools.AdminCommandFailedException",
                format!(
                    "Partition replica lists may not contain duplicate entries: {}",
                    duplicates.join(",")
                ),
            ));
        }
        if all.get(&0).is_some_and(|first| first.len() != brokers.len()) {
            let brokers: Vec<String> = brokers.iter().map(i32::to_string).collect();
            return Err(ApiError::with_class(
                "org.apache.kafka.tools.AdminOperationException",
                format!(
                    "Partition {partition} has different replication factor: [{}]",
                    brokers.join(", ")
                ),
            ));
        }
        all.insert(partition, brokers);
    }
    Ok(all)
}

/// Parses `name=value` pairs and trims white space. The last value of a name wins.
fn parse_configs<'a>(given: impl Iterator<Item = &'a str>) -> Result<Vec<(String, String)>, ApiError> {
    let pairs: Vec<Vec<&str>> = given.map(split_pair).collect();
    let mut configs: Vec<(String, String)> = Vec::new();
    for pair in pairs {
        let [name, value] = pair.as_slice() else {
            return Err(ApiError::with_class(
                "java.lang.IllegalArgumentException",
                "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".",
            ));
        };
        let (name, value) = ((*name).to_string(), (*value).to_string());
        match configs.iter_mut().find(|(n, _)| *n == name) {
            Some(entry) => entry.1 = value,
            None => configs.push((name, value)),
        }
    }
    Ok(configs)
}

/// Java's `split("\\s*=\\s*")` with trimmed parts. Drops empty parts at the end.
fn split_pair(s: &str) -> Vec<&str> {
    let mut parts: Vec<&str> = s.split('=').map(str::trim).collect();
    while parts.len() > 1 && parts.last().is_some_and(|p| p.is_empty()) {
        parts.pop();
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignments_parse_as_in_kafka() {
        let all = parse_assignment("1:2, 2 : 3,").unwrap();
        assert_eq!(all.into_iter().collect::<Vec<_>>(), [(0, vec![1, 2]), (1, vec![2, 3])]);
        let error = |s: &str| parse_assignment(s).unwrap_err().text().to_string();
        assert_eq!(error("a:b"), "For input string: \"a\"");
        assert_eq!(error("1:2,3"), "Partition 1 has different replication factor: [3]");
        assert_eq!(
            error("1:1"),
            "Partition replica lists may not contain duplicate entries: 1"
        );
        assert!(parse_assignment(",").unwrap().is_empty());
    }

    #[test]
    fn configs_are_pairs_and_the_last_one_wins() {
        let read = |all: &[&str]| parse_configs(all.iter().copied());
        let want = vec![("retention.ms".to_string(), "2".to_string())];
        assert_eq!(read(&["retention.ms=1", "retention.ms = 2"]), Ok(want));
        for bad in ["retention.ms", "retention.ms= ", "retention.ms=1=2", "="] {
            assert!(
                read(&[bad]).unwrap_err().text().ends_with("in the format \"key=val\"."),
                "{bad}"
            );
        }
    }
}
