//! The JSON objects of lags that `-o json` prints and the web console serves. docs/output.md explains their fields.

use serde_json::{Value, json};

use super::Group;

/// Rounds a rate to one decimal place.
fn rounded(rate: Option<f64>) -> Option<f64> {
    rate.map(|rate| (rate * 10.0).round() / 10.0)
}

pub fn group_lag(group: &Group, now_ms: i64) -> Value {
    json!({
        "group": group.name,
        "verdict": group.verdict().name(),
        // The number of members is null if the state of the group is unknown.
        "members": group.state.map(|_| group.members.len()),
        "lag": group.lag(),
        "lag_ms": group.lag_ms(),
        "rate": rounded(group.rate(now_ms)),
        "catch_up_ms": group.catch_up_ms(now_ms),
        "reason": group.reason(),
        "lost": group.lost(),
        "type": group.kind(),
        "known_lag": group.known_lag(),
    })
}

pub fn partition_lags(group: &Group, now_ms: i64) -> impl Iterator<Item = Value> {
    group.partitions.iter().map(move |row| {
        json!({
            "group": group.name,
            "topic": &*row.partition.topic,
            "partition": row.partition.partition,
            "verdict": row.verdict.name(),
            "offset": row.committed(),
            "lag": row.lag,
            "lag_ms": row.lag_ms,
            "rate": rounded(row.rate(now_ms)),
            "catch_up_ms": row.catch_up_ms(now_ms),
            "lost": group.lost_in(row),
            "reason": group.reason_in(row),
        })
    })
}
