//! Whether a group has committed all that its topics held at the start.

use std::collections::{BTreeSet, HashMap};

use kt_client::admin::{Admin, Ahead, IsolationLevel, OffsetSpec};
use kt_formats::TopicPartition;
use kt_ops::words::count;
use kt_ops::{storage, topics};
use tokio::time::Instant;

use super::{Compared, Evidence, Finding};
use crate::Result;

type Offsets = HashMap<TopicPartition, i64>;

/// The topics are the `named` ones. Without any, they are those that it has offsets for.
pub async fn catch_up(admin: &Admin, group: &str, named: &[String], deadline: Instant) -> Result<Finding> {
    let (mut goals, mut seen, mut backoff) = (Offsets::new(), BTreeSet::new(), admin.backoff().for_polling());
    loop {
        let (_, listed) = admin
            .list_group_offsets(&[(group.to_owned(), None)], false)
            .await
            .remove(0);
        let committed: Offsets = listed?
            .into_iter()
            .filter_map(|(partition, at)| Some((partition, at?.offset)))
            .collect();
        let own = committed
            .keys()
            .map(|partition| &*partition.topic)
            .filter(|_| named.is_empty());
        for topic in Vec::from_iter(own.chain(named.iter().map(String::as_str))) {
            if seen.insert(topic.to_owned()) {
                goals.extend(
                    storage::offsets(
                        admin,
                        topics::partitions(admin, topic).await?,
                        OffsetSpec::Latest,
                        IsolationLevel::ReadUncommitted,
                    )
                    .await?,
                );
            }
        }
        let behind = behind(admin, &committed, &goals).await?;
        let holds = !committed.is_empty() && behind.is_empty();
        if holds || Instant::now() >= deadline {
            let found = match (committed.is_empty(), behind.len()) {
                (true, _) => "it has no committed offsets".to_owned(),
                (false, 0) => format!("it has read {}", Vec::from_iter(seen).join(", ")),
                (false, n) => format!("it is not at the end of {}", count(n, "partition")),
            };
            let evidence = (!behind.is_empty()).then(|| Evidence {
                title: "its offsets".to_owned(),
                record: None,
                fields: behind,
            });
            return Ok(Finding {
                expected: format!("group {group} to catch up"),
                holds,
                found,
                evidence: Vec::from_iter(evidence),
            });
        }
        // A coordinator does not tell of commits.
        let _ = tokio::time::timeout_at(deadline, backoff.wait()).await;
    }
}

async fn behind(admin: &Admin, committed: &Offsets, goals: &Offsets) -> Result<Vec<Compared>> {
    let positions = goals
        .keys()
        .map(|partition| (partition.clone(), committed.get(partition).copied().unwrap_or(0)));
    let (mut short, ahead): (Vec<_>, Vec<_>) = positions
        .filter(|(partition, at)| *at != goals[partition])
        .partition(|(partition, at)| *at < goals[partition]);
    short.sort();
    let mut all = Vec::new();
    // What is left may be markers of transactions, and aborted records.
    for (partition, next) in admin.look_ahead(&short, IsolationLevel::ReadCommitted).await {
        let reached = next.map(
            |(Ahead::Record { offset, .. } | Ahead::Nothing { until: offset } | Ahead::Unseen { from: offset })| offset,
        );
        if !reached.is_ok_and(|offset| offset >= goals[&partition]) {
            all.push(partition);
        }
    }
    // An offset beyond the end is one of other records.
    let ends = storage::offsets(
        admin,
        ahead.into_iter().map(|(partition, _)| partition),
        OffsetSpec::Latest,
        IsolationLevel::ReadUncommitted,
    )
    .await?;
    all.extend(
        ends.into_iter()
            .filter(|(partition, end)| committed[partition] > *end)
            .map(|(partition, _)| partition),
    );
    let compared = |partition: &TopicPartition| Compared {
        field: partition.to_string(),
        expected: goals[partition].to_string(),
        found: committed.get(partition).map_or("(none)".to_owned(), i64::to_string),
        is_met: false,
    };
    Ok(all.iter().map(compared).collect())
}
