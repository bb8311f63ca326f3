//! Reads as a member of a consumer group, and commits only what has been delivered.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::fetch::membership::{Change, Member};
use kt_client::fetch::{FetchSettings, Start};
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use tokio::sync::mpsc;

use super::chunk::Chunk;
use super::reader::{self, Event, Reader};
use super::record::Record;
use super::topics::{Pattern, Topics};

/// The shortest time between two searches for a pattern's topics.
const MIN_REFRESH: Duration = Duration::from_millis(100);

/// Where records go.
pub trait Sink {
    fn take(&mut self, record: &Record<'_>) -> Taken;

    /// Passes on what it has taken. Returns false if that failed.
    fn flush(&mut self) -> bool;
}

/// What a [`Sink`] did with a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    Yes,
    /// It took this one, and wants no more.
    Last,
    /// It did not take this one, and wants no more.
    No,
}

impl Taken {
    /// Whether the sink wants more.
    pub fn flow(self) -> ControlFlow<()> {
        match self {
            Self::Yes => ControlFlow::Continue(()),
            Self::Last | Self::No => ControlFlow::Break(()),
        }
    }
}

/// A member of the group `group.id`.
#[derive(Debug)]
pub struct Subscription {
    member: Member,
    reader: Reader,
    settings: FetchSettings,
    /// The topics that match the pattern, whenever they change.
    matches: mpsc::Receiver<Result<Vec<String>, ApiError>>,
    /// `max.poll.records`: how many records are delivered between two flushes.
    slice: usize,
    /// The positions, if no other member can move them.
    own_positions: Option<HashMap<TopicPartition, i64>>,
}

impl Subscription {
    /// Joins the group. If it `is_private`, nobody else reads in it, so positions outlast rebalances without commits.
    ///
    /// # Errors
    /// Kafka's `ConfigException`.
    pub fn join(props: &Properties, topics: Topics, is_private: bool) -> Result<Self, ApiError> {
        let settings = reader::settings(props);
        let number = |key| props.get(key).and_then(|v| v.parse::<u32>().ok());
        let (found, matches) = mpsc::channel(1);
        let member = match topics {
            Topics::Named(name) => Member::join(props, &[&name], settings.reset)?,
            Topics::Matching(pattern) => {
                let mut props = props.clone();
                // Otherwise a topic that is deleted would come back.
                props.set("allow.auto.create.topics", "false");
                let member = Member::join(&props, &[], settings.reset)?;
                let interval = Duration::from_millis(number("metadata.max.age.ms").unwrap_or(300_000).into());
                tokio::spawn(async move {
                    tokio::select! {
                        () = found.closed() => {}
                        Err(e) = watch(&pattern, &props, interval.max(MIN_REFRESH), &found) => drop(found.send(Err(e)).await),
                    }
                });
                member
            }
        };
        Ok(Self {
            member,
            reader: Reader::of(None, Vec::new()),
            settings,
            matches,
            slice: number("max.poll.records").map_or(500, |n| n.max(1) as usize),
            own_positions: is_private.then(HashMap::new),
        })
    }

    /// Waits for what comes next, which is never [`Event::End`]. Cancel safe.
    ///
    /// # Errors
    /// Errors that are fatal to Java's consumer.
    pub async fn next(&mut self) -> Result<Event, ApiError> {
        loop {
            tokio::select! {
                biased;
                change = self.member.changed() => match change {
                    Some(Change::Assigned(starts)) => self.assign(starts)?,
                    Some(Change::Failed(e)) => return Err(e),
                    None => return Err(ApiError::kafka("The group's thread has stopped.")),
                },
                Some(names) = self.matches.recv() => {
                    self.member.subscribe(&names?.iter().map(String::as_str).collect::<Vec<_>>())?;
                }
                event = self.reader.next() => return event,
            }
        }
    }

    fn assign(&mut self, mut starts: Vec<(TopicPartition, Start)>) -> Result<(), ApiError> {
        if let Some(positions) = &mut self.own_positions {
            for (partition, start) in &mut starts {
                match (positions.get(partition), *start) {
                    (Some(offset), _) => *start = Start::Offset(*offset),
                    (None, Start::Offset(offset)) => drop(positions.insert(partition.clone(), offset)),
                    (None, _) => {}
                }
            }
        }
        let fetcher = self.member.fetch_with(self.settings.clone(), starts.clone())?;
        self.reader = Reader::of(fetcher, starts);
        Ok(())
    }

    /// Gives the records of a chunk to a sink. The group's position moves past a record only after the sink has flushed it.
    /// Stops early if the group rebalances: [`Subscription::next`] then returns the rest again, or another member gets it.
    ///
    /// # Errors
    /// A batch is corrupt. The records before it have been delivered.
    pub fn deliver(&mut self, chunk: &Chunk, sink: &mut dyn Sink) -> Result<(), ApiError> {
        let Some(turn) = self.member.turn() else { return Ok(()) };
        let mut settle = |sink: &mut dyn Sink, next: i64| {
            let is_delivered = !self.member.commits() || sink.flush();
            if is_delivered {
                let epoch = chunk.fetched.leader_epoch_at(next - 1);
                self.member.set_position_in_epoch(chunk.partition(), next, epoch);
                if let Some(positions) = &mut self.own_positions {
                    positions.insert(chunk.partition().clone(), next);
                }
            }
            is_delivered
        };
        let (mut next, mut count, mut is_stopped, mut is_broken) = (chunk.fetched.from, 0, false, false);
        let visited = chunk.visit(&mut |record| {
            let taken = sink.take(record);
            next = record.received.offset + i64::from(taken != Taken::No);
            count += 1;
            is_stopped = taken != Taken::Yes;
            if !is_stopped && count % self.slice == 0 {
                is_broken = !settle(sink, next);
                is_stopped = is_broken || turn.is_over();
            }
            if is_stopped {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        if !is_broken {
            settle(
                sink,
                visited.as_ref().ok().filter(|_| !is_stopped).copied().unwrap_or(next),
            );
        }
        visited.map(drop)
    }

    /// Commits, unless `enable.auto.commit` is off, and leaves the group. For a process that is about to exit.
    ///
    /// # Errors
    /// The commit failed.
    pub fn close(self) -> Result<(), ApiError> {
        drop(self.reader);
        self.member.close_at_exit()
    }
}

/// Sends the topics that match, whenever they change. librdkafka's own patterns have another syntax than Java's.
async fn watch(
    pattern: &Pattern,
    props: &Properties,
    interval: Duration,
    found: &mpsc::Sender<Result<Vec<String>, ApiError>>,
) -> Result<(), ApiError> {
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?.read_only();
    let mut known = Vec::new();
    loop {
        let pause = match pattern.find(&admin, props).await {
            Ok(names) => {
                if names != known {
                    known.clone_from(&names);
                    // Fails only if the subscription has ended.
                    let _ = found.send(Ok(names)).await;
                }
                interval
            }
            Err(e) if e.is_retriable() => MIN_REFRESH,
            Err(e) => return Err(e),
        };
        tokio::time::sleep(pause).await;
    }
}
