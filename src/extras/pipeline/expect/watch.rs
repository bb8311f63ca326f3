//! Gives each committed record of some topics to a judge, once.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::consumer::{Assignment, Consumer, Event, KnownTopic, Pattern, Scope, Settings, Start, Times};
use kt_client::net::metadata::is_other_topic;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::storage;
use tokio::time::Instant;

use super::judge::{Judge, State};
use crate::{Error, Result, pass};

/// Which records count.
#[derive(Clone, Debug)]
pub struct Where {
    /// They may be created later.
    pub topics: Vec<String>,
    pub partition: Option<i32>,
    pub times: Times,
    pub are_new: bool,
}

#[derive(Debug)]
pub struct Watch {
    pub(super) admin: Admin,
    pub(super) topics: Vec<String>,
    settings: Settings,
    pub(super) partition: Option<i32>,
    times: Times,
    known: BTreeMap<Arc<str>, KnownTopic>,
    /// The next offsets to judge. Partitions that came later are read from 0.
    positions: HashMap<TopicPartition, i64>,
}

impl Watch {
    /// Notes where the partitions begin, or end. `props` are a consumer's.
    ///
    /// # Errors
    /// A leader does not tell.
    pub async fn begin(admin: Admin, props: &Properties, place: Where) -> Result<Self> {
        let mut props = props.clone();
        props.set("isolation.level", "read_committed");
        props.set("auto.offset.reset", "earliest");
        props.set("exclude.internal.topics", "false");
        props.set_default("metadata.max.age.ms", "500");
        let mut watch = Self {
            admin,
            topics: place.topics,
            settings: Settings::new(&props),
            partition: place.partition,
            times: place.times,
            known: BTreeMap::new(),
            positions: HashMap::new(),
        };
        let partitions = watch.look().await?;
        let ask = async |spec| {
            storage::offsets(&watch.admin, partitions.clone(), spec, IsolationLevel::ReadUncommitted).await
        };
        let mut positions = ask(OffsetSpec::Latest).await?;
        if !place.are_new {
            let first = place
                .times
                .from
                .filter(|ms| *ms > 0)
                .map_or(OffsetSpec::Earliest, OffsetSpec::Timestamp);
            positions.extend(ask(first).await?.into_iter().filter(|(_, offset)| *offset >= 0));
        }
        watch.positions = positions;
        Ok(watch)
    }

    /// A topic that has not been seen.
    pub fn missing(&self) -> Option<&String> {
        self.topics.iter().find(|name| !self.known.contains_key(name.as_str()))
    }

    /// Records of one topic must not hide that another does not exist.
    pub(super) async fn wait_for_topics(&mut self, deadline: Instant) -> Result {
        let mut backoff = self.admin.backoff().for_polling();

        while self.missing().is_some() {
            let is_late =
                tokio::time::timeout_at(deadline, backoff.wait()).await.is_err() || Instant::now() >= deadline;
            self.look().await?;

            if is_late {
                return self.ensure_topics_exist();
            }
        }
        Ok(())
    }

    fn ensure_topics_exist(&self) -> Result {
        self.missing()
            .map_or(Ok(()), |name| Err(Error::Unread(format!("there is no topic '{name}'"))))
    }

    /// Returns the partitions that there are now.
    async fn look(&mut self) -> Result<Vec<TopicPartition>> {
        let mut all = Vec::new();
        for (name, found) in self.admin.describe_topics(&self.topics, false).await {
            let topic = match (found, self.known.get(name.as_str())) {
                (Err(e), None) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => continue,
                (Err(e), Some(_)) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => return Err(deleted(&name)),
                (Ok(now), Some(before)) if is_other_topic(before.id, now.topic_id) => return Err(deleted(&name)),
                (found, _) => found.map_err(|e| e.about(format_args!("topic {name}")))?,
            };
            let (name, partitions) = (Arc::<str>::from(name), topic.partitions.len() as i32);
            let numbers = match self.partition {
                Some(only) if !(0..partitions).contains(&only) => {
                    return Err(Error::Unread(format!("topic {name} has no partition {only}")));
                }
                Some(only) => only..only + 1,
                None => 0..partitions,
            };
            all.extend(numbers.map(|number| TopicPartition::new(name.clone(), number)));
            self.known.insert(
                name.clone(),
                KnownTopic {
                    name,
                    id: topic.topic_id,
                    partitions,
                },
            );
        }
        Ok(all)
    }

    fn position(&self, partition: &TopicPartition) -> i64 {
        self.positions.get(partition).copied().unwrap_or(0)
    }

    fn assignment(&self, partition: TopicPartition, end: Option<i64>) -> Assignment {
        Assignment {
            start: Start::Offset(self.position(&partition)),
            partition,
            end,
        }
    }

    pub(super) async fn follow(
        &mut self,
        judge: &mut Judge,
        deadline: Instant,
        is_decided: fn(State) -> bool,
    ) -> Result {
        if is_decided(judge.state()) || deadline <= Instant::now() {
            return Ok(());
        }
        let assignments = self
            .look()
            .await?
            .into_iter()
            .map(|partition| self.assignment(partition, None))
            .collect();
        let names = self.topics.clone();
        let scope = match self.missing() {
            Some(_) => Scope::Matching(Pattern::new(move |name| Ok(names.iter().any(|own| own == name)))),
            None => Scope::Topics,
        };
        let mut consumer = Consumer::assigned(
            self.settings.clone(),
            assignments,
            scope,
            &Vec::from_iter(self.known.values().cloned()),
        )?;
        while !is_decided(judge.state())
            && Instant::now() < deadline
            && let Ok(event) = tokio::time::timeout_at(deadline, consumer.next()).await
        {
            self.take(event?, judge)?;
        }
        Ok(())
    }

    /// Judges all that has been written by now. It waits for the transactions that are open in it.
    pub(super) async fn read_to_ends(&mut self, judge: &mut Judge) -> Result {
        let partitions = self.look().await?;
        self.ensure_topics_exist()?;

        let mut assignments = Vec::new();
        for extent in storage::settled_extents(&self.admin, &partitions).await? {
            if extent.offsets.end < self.position(&extent.partition) {
                return Err(Error::Changed(format!(
                    "partition {} has lost records meanwhile",
                    extent.partition
                )));
            }
            assignments.push(self.assignment(extent.partition, Some(extent.offsets.end)));
        }
        let mut consumer = Consumer::of_range(
            self.settings.clone(),
            assignments,
            &Vec::from_iter(self.known.values().cloned()),
            self.admin.timeout(),
        )?;
        while judge.state() != State::HoldsForGood {
            match consumer.next().await? {
                Event::End => break,
                event => self.take(event, judge)?,
            }
        }
        Ok(())
    }

    fn take(&mut self, event: Event, judge: &mut Judge) -> Result {
        match event {
            Event::Records(mut chunk) if self.partition.is_none_or(|only| only == chunk.partition().partition) => {
                chunk.keep_times(self.times);
                pass::visit(&chunk, |record| {
                    if judge.state() == State::HoldsForGood {
                        Ok(())
                    } else {
                        judge.take(record)
                    }
                })?;
                self.positions.insert(chunk.partition().clone(), chunk.offsets().end);
            }
            Event::NewTopic(new) => {
                self.known.insert(
                    new.topic.clone(),
                    KnownTopic {
                        name: new.topic,
                        id: new.topic_id,
                        partitions: new.partitions.end,
                    },
                );
            }
            Event::Recreated(change) | Event::Deleted(change) => return Err(deleted(&change.topic)),
            Event::Gap(gap) => return Err(Error::Unread(gap.to_string())),
            Event::Records(_) | Event::NewPartition(_) | Event::Assigned(_) | Event::End => {}
        }
        Ok(())
    }
}

fn deleted(topic: &str) -> Error {
    Error::Changed(format!(
        "topic {topic} was deleted during the check, with any records that had arrived"
    ))
}
