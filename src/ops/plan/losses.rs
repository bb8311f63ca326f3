//! How many records a plan deletes, and who reads them.

use std::collections::BTreeMap;
use std::fmt;

use kt_client::admin::Admin;
use kt_client::waits::list;
use kt_formats::{boxed, printable};
use serde::{Deserialize, Serialize};

use super::ways::value;
use super::{Edit, Thing};
use crate::lag::{self, Report};
use crate::words::count;

/// The records that one topic loses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    pub topic: String,
    /// Counted by their offsets. `None` if a broker did not tell.
    pub records: Option<i64>,
    /// The groups that have offsets in the topic, or are assigned a part of it.
    pub readers: Vec<String>,
    /// Whether there are certainly no others.
    pub are_readers_known: bool,
}

/// `topic orders loses 12 records, and is read by group billing`
impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let records = match self.records.and_then(|n| usize::try_from(n).ok()) {
            Some(n) => count(n, "record"),
            None => "an unknown number of records".to_owned(),
        };
        let groups = list("group", &self.readers);
        let readers = match (self.readers.is_empty(), self.are_readers_known) {
            (true, true) => "no group reads it".to_owned(),
            (true, false) => "it is not known who reads it".to_owned(),
            (false, true) => format!("is read by {groups}"),
            (false, false) => format!("is read by {groups}, and perhaps by others"),
        };
        write!(
            f,
            "topic {} loses {records}, and {}",
            self.topic,
            printable::line(&readers)
        )
    }
}

/// The losses of those edits that delete records. Only reads.
#[boxed]
pub async fn of(admin: &Admin, edits: &[Edit]) -> Vec<Loss> {
    let mut by_topic: BTreeMap<&str, Vec<&Edit>> = BTreeMap::new();
    for edit in edits.iter().filter(|edit| edit.is_change()) {
        if let Thing::Records { topic, .. } = &edit.thing {
            by_topic.entry(topic).or_default().push(edit);
        }
    }
    if by_topic.is_empty() {
        return Vec::new();
    }
    let topics = by_topic.keys().map(|topic| (*topic).to_owned()).collect();
    let report = lag::of_topics(admin, topics).await.ok();
    let knows_groups = report.as_ref().is_some_and(Report::knows_all_groups);
    let mut readers: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for group in report.iter().flat_map(|report| &report.groups) {
        for of_topic in group.partitions.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
            readers
                .entry(&of_topic[0].partition.topic)
                .or_default()
                .push(group.name.clone());
        }
    }
    let records = |edit: &&Edit| match &edit.thing {
        Thing::Records { topic, partition: None } => report.as_ref()?.topic(topic)?.offsets(),
        _ => Some(value::<i64>(&edit.after)? - value::<i64>(&edit.before)?),
    };
    let loss = |(topic, edits): (&str, Vec<&Edit>)| Loss {
        topic: topic.to_owned(),
        records: edits.iter().map(records).sum(),
        readers: readers.get(topic).cloned().unwrap_or_default(),
        are_readers_known: knows_groups,
    };
    by_topic.into_iter().map(loss).collect()
}

/// Looks again at the losses that somebody has agreed to, and returns their [`differences`].
#[boxed]
pub async fn grown_since(admin: &Admin, edits: &[Edit], agreed: &[Loss]) -> Vec<String> {
    match agreed.is_empty() {
        true => Vec::new(),
        false => differences(agreed, &of(admin, edits).await),
    }
}

/// Says where more is at stake than somebody has agreed to: a topic that was empty has records, or it has a new reader.
pub fn differences(then: &[Loss], now: &[Loss]) -> Vec<String> {
    let agreed: BTreeMap<&str, &Loss> = then.iter().map(|loss| (loss.topic.as_str(), loss)).collect();
    let mut all = Vec::new();
    for now in now {
        let (topic, Some(then)) = (&now.topic, agreed.get(now.topic.as_str())) else {
            continue;
        };
        if then.records == Some(0) && now.records != Some(0) {
            let has = if now.records.is_some() { "has" } else { "may have" };
            all.push(format!("topic {topic} was empty, but {has} records now"));
        }
        let new = Vec::from_iter(now.readers.iter().filter(|group| !then.readers.contains(group)));
        if then.are_readers_known && !new.is_empty() {
            all.push(format!("topic {topic} is now read by {}", list("group", &new)));
        }
    }
    all
}
