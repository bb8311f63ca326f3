//! Waits until groups have committed everything that their topics hold.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use kt_client::admin::{Admin, Ahead, IsolationLevel, OffsetSpec};
use kt_common::survey;
use kt_common::visibility::Visibility;
use kt_common::words::count;
use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::check::caught_up::{GroupFacts, PartitionFacts};
use kt_formats::topic_name::TRANSACTION_STATE;
use kt_formats::wire::ErrorCode;
use tokio::time::Instant;

use super::{Compared, Evidence, Finding};
use crate::Result;

/// What the groups have to read.
#[derive(Debug, Default)]
pub struct Inputs {
    /// Without any, all that a group subscribes to or has offsets in.
    pub topics: Vec<String>,
    /// Only this partition of each topic.
    pub partition: Option<i32>,
}

/// Each group has to reach the ends that its partitions have at the start of a pass, because producers may never stop.
/// One group may write the input of another meanwhile, so there is a pass for each possible link of such a chain.
///
/// Each pass may take `within`.
pub async fn catch_up(admin: &Admin, groups: &[String], inputs: &Inputs, within: Duration) -> Result<Vec<Finding>> {
    if groups.is_empty() {
        return Ok(Vec::new());
    }

    let transaction_log = [TRANSACTION_STATE.to_owned()];
    let (visibility, described) = tokio::join!(Visibility::of(admin), admin.describe_topics(&transaction_log, false));
    let may_hide_offsets = visibility?.lacks_topics;
    let has_no_markers = matches!(&described[0].1, Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);

    let mut passes = 0;
    loop {
        let deadline = Instant::now() + within;
        let mut waits: Vec<_> = groups
            .iter()
            .map(|group| GroupWait {
                admin,
                group,
                inputs,
                may_hide_offsets,
                has_no_markers,
                goals: BTreeMap::new(),
            })
            .collect();
        let findings = join_all(waits.iter_mut().map(|wait| wait.run(deadline))).await;
        let findings = findings.into_iter().collect::<Result<Vec<_>>>()?;
        passes += 1;

        let links: usize = waits.iter().map(GroupWait::stages).sum();
        if passes >= links || findings.iter().any(|finding| finding.holds != Truth::Yes) {
            return Ok(findings);
        }
    }
}

struct GroupWait<'a> {
    admin: &'a Admin,
    group: &'a str,
    inputs: &'a Inputs,
    may_hide_offsets: bool,
    has_no_markers: bool,
    /// The end of each partition when it was first seen.
    goals: BTreeMap<TopicPartition, i64>,
}

type Positions = BTreeMap<TopicPartition, PartitionFacts>;

impl GroupWait<'_> {
    /// A group may feed itself through some of its topics. Their names often show which; if not, one such step is assumed.
    fn stages(&self) -> usize {
        let topics: Vec<_> = self
            .goals
            .keys()
            .filter(|partition| partition.partition == self.inputs.partition.unwrap_or(0))
            .map(|partition| partition.topic.to_lowercase())
            .collect();
        let steps = topics
            .iter()
            .filter(|name| name.ends_with("-repartition") || name.contains("retry"))
            .count();

        topics.len().clamp(1, 1 + steps.max(1))
    }

    async fn run(&mut self, deadline: Instant) -> Result<Finding> {
        let mut backoff = self.admin.backoff().for_polling();

        loop {
            let finding = self.check().await?;
            if finding.holds == Truth::Yes || Instant::now() >= deadline {
                return Ok(finding);
            }

            // A coordinator does not announce commits.
            let _ = tokio::time::timeout_at(deadline, backoff.wait()).await;
        }
    }

    async fn check(&mut self) -> Result<Finding> {
        let expected = format!("group {} to catch up", self.group);
        let facts = GroupFacts {
            may_hide_offsets: self.may_hide_offsets,
            ..survey::groups::group_facts(self.admin, self.group).await?
        };
        let topics: Vec<String> = match facts.topics(&self.inputs.topics) {
            Ok(topics) => topics.into_iter().map(str::to_owned).collect(),
            Err(reason) => return Ok(Finding::unknown(expected, format!("it {reason}"))),
        };

        let mut positions = Positions::new();
        let mut with_leader = Vec::new();
        let mut missing = Vec::new();
        for (name, topic) in self.admin.describe_topics(&topics, false).await {
            let topic = match topic {
                Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
                    missing.push(name);
                    continue;
                }
                topic => topic.map_err(|e| e.about(format_args!("topic {name}")))?,
            };

            let is_selected = |number: i32| self.inputs.partition.is_none_or(|selected| selected == number);
            let mut selected = topic.partitions;
            selected.retain(|state| is_selected(state.partition));

            if let Some(number) = self.inputs.partition.filter(|_| selected.is_empty()) {
                return Ok(Finding::unknown(
                    expected,
                    format!("topic '{name}' has no partition {number}"),
                ));
            }

            for state in selected {
                let partition = TopicPartition::new(name.as_str(), state.partition);
                positions.entry(partition.clone()).or_default().committed = facts.committed.get(&partition).copied();
                if state.leader.is_some() {
                    with_leader.push(partition);
                }
            }
        }

        // A group may subscribe to a retry topic that has not been needed yet.
        if (!self.inputs.topics.is_empty() || positions.is_empty())
            && let Some(name) = missing.first()
        {
            return Ok(Finding::unknown(expected, format!("there is no topic '{name}'")));
        }

        self.add_logs(&with_leader, &mut positions).await;
        self.skip_markers(&mut positions).await;
        Ok(finding(expected, &topics, &positions))
    }

    async fn add_logs(&mut self, partitions: &[TopicPartition], positions: &mut Positions) {
        let list = async |spec| {
            let lookups: Vec<_> = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
            self.admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await
        };
        let (starts, ends) = tokio::join!(list(OffsetSpec::Earliest), list(OffsetSpec::Latest));

        for ((partition, start), (_, end)) in starts.into_iter().zip(ends) {
            if let (Ok(start), Ok(end), Some(position)) = (start, end, positions.get_mut(&partition)) {
                position.log = Some(start.offset..end.offset);
                position.has_no_markers = self.has_no_markers;
                position.goal = Some(*self.goals.entry(partition).or_insert(end.offset));
            }
        }
    }

    /// What is left may be the markers of transactions, and aborted records.
    async fn skip_markers(&self, positions: &mut Positions) {
        let behind: Vec<_> = positions
            .iter()
            .filter(|(_, position)| position.has_caught_up() == Truth::No)
            .map(|(partition, position)| (partition.clone(), position.next_unread()))
            .collect();

        for (partition, ahead) in self.admin.look_ahead(&behind, IsolationLevel::ReadCommitted).await {
            if let Ok(
                Ahead::Record { offset, .. } | Ahead::Nothing { until: offset } | Ahead::Unseen { from: offset },
            ) = ahead
            {
                positions.entry(partition).or_default().empty_until = Some(offset);
            }
        }
    }
}

fn finding(expected: String, topics: &[String], positions: &Positions) -> Finding {
    let holds = Truth::all(positions.iter().map(|(partition, position)| {
        position
            .has_caught_up()
            .map_reason(|reason| format!("in {partition}, {reason}"))
    }));

    let text = |offset: Option<i64>| offset.map_or("(none)".to_owned(), |offset| offset.to_string());
    let fields: Vec<_> = positions
        .iter()
        .filter(|(_, position)| position.has_caught_up() != Truth::Yes)
        .map(|(partition, position)| Compared {
            field: partition.to_string(),
            expected: text(position.goal),
            found: text(position.committed),
            is_met: false,
        })
        .collect();

    let mut finding = Finding {
        expected,
        holds,
        found: format!("it has read {}", topics.join(", ")),
        evidence: Vec::new(),
    };
    if !fields.is_empty() {
        finding.found = format!("it is not at the end of {}", count(fields.len(), "partition"));
        finding.evidence.push(Evidence {
            title: "its offsets".to_owned(),
            record: None,
            fields,
        });
    }
    finding
}
