//! `--replica-assignment`: the brokers for the replicas of each partition.

use std::collections::BTreeSet;

pub(crate) use kt_changes::topics::Assignment;
use kt_java::lang;

/// The last two are worded as in Kafka.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AssignmentError {
    #[error("'{0}' is not the id of a broker; write the replicas of each partition like 1:2,2:3")]
    NotAnId(String),
    #[error("Partition replica lists may not contain duplicate entries: {}", joined(.0, ","))]
    Duplicates(Vec<i32>),
    #[error("Partition {partition} has different replication factor: [{}]", joined(.replicas, ", "))]
    DifferentFactor { partition: i32, replicas: Vec<i32> },
}

fn joined(ids: &[i32], separator: &str) -> String {
    ids.iter().map(i32::to_string).collect::<Vec<_>>().join(separator)
}

/// Parses `1:2,2:3`: the replicas of partition 0, then those of partition 1.
pub(crate) fn parse(text: &str) -> Result<Assignment, AssignmentError> {
    let mut assignment = Assignment::new();

    for (partition, list) in (0..).zip(lang::split(text, ',')) {
        let replicas = parse_replicas(list)?;

        if assignment.get(&0).is_some_and(|first| first.len() != replicas.len()) {
            return Err(AssignmentError::DifferentFactor { partition, replicas });
        }
        assignment.insert(partition, replicas);
    }
    Ok(assignment)
}

fn parse_replicas(list: &str) -> Result<Vec<i32>, AssignmentError> {
    let mut replicas = Vec::new();
    let mut duplicates = BTreeSet::new();

    for id in lang::split(list, ':') {
        let id = id.trim_matches(|letter| letter <= ' ');
        let id = lang::parse_int(id).map_err(|_| AssignmentError::NotAnId(id.to_owned()))?;

        if replicas.contains(&id) {
            duplicates.insert(id);
        }
        replicas.push(id);
    }

    if !duplicates.is_empty() {
        return Err(AssignmentError::Duplicates(duplicates.into_iter().collect()));
    }
    Ok(replicas)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignments_parse_as_in_kafka() {
        let all = parse("1:2, 2 : 3,").unwrap();
        assert_eq!(Vec::from_iter(all), [(0, vec![1, 2]), (1, vec![2, 3])]);
        assert!(parse(",").unwrap().is_empty());

        let error = |text: &str| parse(text).unwrap_err().to_string();
        assert!(error("a:b").starts_with("'a' is not the id of a broker"));
        assert_eq!(error("1:2,3"), "Partition 1 has different replication factor: [3]");
        assert_eq!(
            error("1:1"),
            "Partition replica lists may not contain duplicate entries: 1"
        );
    }
}
