//! Log levels that can be changed while the broker runs (KIP-412). The loggers are named as in Kafka's broker, so that
//! tools find the names they expect. Levels are stored but have no effect.

use std::collections::BTreeMap;

use crate::metadata::RequestError;
use crate::metadata::configs::Op;
use kt_formats::wire::ErrorCode;

const ROOT: &str = "root";
const LEVELS: &[&str] = &["DEBUG", "ERROR", "FATAL", "INFO", "TRACE", "WARN"];
const DEFAULT_LEVEL: &str = "INFO";

const LOGGERS: &[&str] = &[
    "kafka",
    "kafka.cluster.Partition",
    "kafka.coordinator.transaction.TransactionCoordinator",
    "kafka.log.LogCleaner",
    "kafka.log.LogManager",
    "kafka.network.RequestChannel$",
    "kafka.network.SocketServer",
    "kafka.request.logger",
    "kafka.server.BrokerServer",
    "kafka.server.ConfigAdminManager",
    "kafka.server.ControllerApis",
    "kafka.server.ControllerServer",
    "kafka.server.KafkaApis",
    "kafka.server.KafkaRaftServer",
    "kafka.server.KafkaRequestHandler",
    "kafka.server.ReplicaManager",
    "org.apache.kafka",
    "org.apache.kafka.clients.NetworkClient",
    "org.apache.kafka.controller",
    "org.apache.kafka.coordinator.group.GroupCoordinatorService",
    "org.apache.kafka.raft.KafkaRaftClient",
    "org.apache.kafka.storage.internals.log.UnifiedLog",
    ROOT,
    "state.change.logger",
];

/// Returns all loggers with their levels, sorted by name.
pub fn all(set: &BTreeMap<String, String>) -> Vec<(String, String)> {
    let root = set.get(ROOT).map_or(DEFAULT_LEVEL, String::as_str);
    LOGGERS
        .iter()
        .map(|name| {
            (
                (*name).to_owned(),
                set.get(*name).map_or(root, String::as_str).to_owned(),
            )
        })
        .collect()
}

/// Validates the changes, then applies all of them or none. With `validate_only` none are applied.
pub fn alter(
    set: &mut BTreeMap<String, String>,
    ops: &[(String, Op)],
    validate_only: bool,
) -> Result<(), RequestError> {
    let invalid = |why: String| Err(RequestError::new(ErrorCode::INVALID_CONFIG, why));
    let invalid_request = |why: String| Err(RequestError::new(ErrorCode::INVALID_REQUEST, why));
    for (name, op) in ops {
        let is_known = LOGGERS.contains(&name.as_str());
        match op {
            Op::Append(_) => {
                return invalid_request("APPEND operation is not allowed for the BROKER_LOGGER resource".to_owned());
            }
            Op::Subtract(_) => {
                return invalid_request("SUBTRACT operation is not allowed for the BROKER_LOGGER resource".to_owned());
            }
            _ if !is_known => return invalid(format!("Logger {name} does not exist!")),
            Op::Set(level) if !LEVELS.contains(&level.as_str()) => {
                return invalid(format!(
                    "Cannot set the log level of {name} to {level} as it is not a supported log level. Valid log \
                     levels are {}",
                    LEVELS.join(", ")
                ));
            }
            Op::Delete if name == ROOT => {
                return invalid_request("Removing the log level of the root logger is not allowed".to_owned());
            }
            Op::Set(_) | Op::Delete => {}
        }
    }
    for (name, op) in ops.iter().filter(|_| !validate_only) {
        match op {
            Op::Set(level) => drop(set.insert(name.clone(), level.clone())),
            _ => drop(set.remove(name)),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_logger_without_a_level_inherits_the_root_level() {
        let mut set = BTreeMap::new();
        let op = |name: &str, op: Op| vec![(name.to_owned(), op)];
        alter(&mut set, &op("root", Op::Set("WARN".into())), false).unwrap();
        alter(&mut set, &op("kafka.server.KafkaApis", Op::Set("DEBUG".into())), false).unwrap();
        let level = |set: &_, name: &str| all(set).into_iter().find(|(n, _)| n == name).unwrap().1;
        assert_eq!(level(&set, "kafka.server.KafkaApis"), "DEBUG");
        assert_eq!(level(&set, "kafka.log.LogManager"), "WARN");
        alter(&mut set, &op("kafka.server.KafkaApis", Op::Delete), false).unwrap();
        assert_eq!(level(&set, "kafka.server.KafkaApis"), "WARN");
        assert!(alter(&mut set, &op("nope", Op::Set("DEBUG".into())), false).is_err());
    }
}
