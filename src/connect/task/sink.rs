//! Reads as a member of the connector's group, and commits only what the sink has taken (Kafka: `WorkerSinkTask`).

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::fetch::membership::{Change, Member};
use kt_client::fetch::{self, FetchSettings, Fetched, Fetcher, Start};
use kt_client::props::Properties;
use kt_connect_plugins::{Error, Props, Record, Result};
use kt_formats::{TopicPartition, record, topic_name};
use kt_java::regex::JavaRegex;
use kt_ops::records::Pattern;
use tokio::time::Instant;

use super::Task;
use super::dead_letters::DeadLetters;
use super::pipeline::Pipeline;
use crate::connectors::SinkTask;
use crate::error::client_error;
use crate::output;
use crate::storage::configs::Target;
use crate::storage::status::State;

/// How much is fetched ahead.
const BUFFER_BYTES: i32 = 4 << 20;
/// How often topics are matched against `topics.regex`, unless `metadata.max.age.ms` says so.
const SEARCH_INTERVAL: Duration = Duration::from_secs(10);
/// Stands for the start of a partition without a committed offset. Unlike the real start, a member does not commit it.
const UNCOMMITTED: Start = Start::Offset(-1);

/// Follows the topics that match `topics.regex`.
struct Search {
    pattern: Pattern,
    admin: Admin,
    interval: Duration,
    due: Instant,
    found: Vec<String>,
}

impl Search {
    /// Cancel safe.
    async fn changed(&mut self, props: &Properties) -> std::result::Result<(), ApiError> {
        loop {
            tokio::time::sleep_until(self.due).await;
            let found = self.pattern.find(&self.admin, props).await;
            self.due = Instant::now() + self.interval;
            match found {
                Ok(names) if names != self.found => {
                    self.found = names;
                    return Ok(());
                }
                Err(e) if !e.is_retriable() => return Err(e),
                _ => {}
            }
        }
    }
}

struct Reader<'a> {
    task: &'a Task,
    pipeline: Pipeline,
    sink: Box<dyn SinkTask>,
    dead_letters: Option<DeadLetters>,
    /// `max.poll.records`: how many records the sink gets at a time.
    slice: usize,
    records: Vec<Record>,
    /// Whether a record of the current fetch has been converted, which makes its topic one that the connector uses.
    is_used: bool,
    /// Where partitions start. As in Kafka, these are committed only once there is something else to commit.
    starts: HashMap<TopicPartition, i64>,
    has_delivered: bool,
}

fn consumer_props(task: &Task) -> Properties {
    let mut props = task.clients.consumer.clone();
    props.set("enable.auto.commit", "true");
    let interval = task.shared.settings.flush_interval.max(Duration::from_millis(1));
    props.set("auto.commit.interval.ms", interval.as_millis().to_string());
    props.set_default("fetch.max.bytes", BUFFER_BYTES.to_string());
    if props.has_classic_protocol() && !props.contains_key("heartbeat.interval.ms") {
        // The task of a killed worker keeps its partitions for so long. Kafka's default is 45 s.
        props.set_default("session.timeout.ms", "10000");
    }
    props
}

pub(super) async fn run(task: &Task, pipeline: Pipeline, start: fn(&Props) -> Result<Box<dyn SinkTask>>) -> Result<()> {
    if !task.may_run().await {
        return Ok(());
    }
    let Some(dead_letters) = task
        .unless_stopped(DeadLetters::new(task, &pipeline.config))
        .await
        .transpose()?
    else {
        return Ok(());
    };
    let mut props = consumer_props(task);
    let number = |props: &Properties, name| props.get(name).and_then(|text| text.trim().parse::<u32>().ok());
    let mut search = None;
    if let Some(regex) = pipeline.config.text("topics.regex").filter(|regex| !regex.is_empty()) {
        let regex = JavaRegex::new(regex).map_err(Error::config)?;
        let age = number(&props, "metadata.max.age.ms").map(|ms| Duration::from_millis(ms.max(100).into()));
        // Otherwise a topic that is deleted would come back.
        props.set("allow.auto.create.topics", "false");
        search = Some(Search {
            pattern: Pattern::new(move |name| regex.try_matches(name)),
            admin: output::connect(&props).await.map_err(client_error)?,
            interval: age.unwrap_or(SEARCH_INTERVAL),
            due: Instant::now(),
            found: Vec::new(),
        });
    }
    let sink = start(&task.own_config)?;
    let topics = Vec::from_iter(pipeline.config.list("topics").iter().map(String::as_str));
    topics
        .iter()
        .try_for_each(|name| topic_name::validate(name))
        .map_err(Error::config)?;
    let fallback = FetchSettings::from_props(&props).reset.map(|_| UNCOMMITTED);
    let mut member = Member::join(&props, &topics, fallback).map_err(client_error)?;
    let slice = number(&props, "max.poll.records").map_or(500, |count| count.max(1) as usize);
    let mut reader = Reader {
        task,
        pipeline,
        sink,
        dead_letters,
        slice,
        records: Vec::new(),
        is_used: false,
        starts: HashMap::new(),
        has_delivered: false,
    };
    let end = reader.follow(&mut member, search, &props).await;
    if let Err(e) = member.close() {
        tracing::warn!(
            "task {} could not commit its offsets, and will repeat records: {}",
            task.id(),
            e.text()
        );
    }
    end
}

/// The next result of something that may be missing.
async fn or_never<T>(work: Option<impl Future<Output = T>>) -> T {
    match work {
        Some(work) => work.await,
        None => std::future::pending().await,
    }
}

impl Reader<'_> {
    async fn follow(&mut self, member: &mut Member, mut search: Option<Search>, props: &Properties) -> Result<()> {
        let mut settings = FetchSettings::from_props(props);
        settings.buffer_bytes = settings.response_bytes.max(BUFFER_BYTES).unsigned_abs() as usize;
        let start = |(partition, start): (TopicPartition, Start)| match (start, settings.reset) {
            (UNCOMMITTED, Some(reset)) => (partition, reset),
            _ => (partition, start),
        };
        let mut fetcher: Option<Fetcher> = None;
        while self.task.may_run().await {
            self.task.report(State::Running);
            loop {
                tokio::select! {
                    biased;
                    () = self.task.leaves(Target::Started) => break,
                    change = member.changed() => match change {
                        Some(Change::Assigned(starts)) => {
                            self.starts.clear();
                            let starts = starts.into_iter().map(start).collect();
                            fetcher = member.fetch_with(settings.clone(), starts).map_err(client_error)?;
                        }
                        Some(Change::Failed(e)) => return Err(client_error(e)),
                        None => return Err(Error::connect("The consumer has stopped")),
                    },
                    changed = or_never(search.as_mut().map(|search| search.changed(props))) => {
                        let names = Vec::from_iter(search.iter().flat_map(|search| &search.found).map(String::as_str));
                        changed.and_then(|()| member.subscribe(&names)).map_err(client_error)?;
                    }
                    fetched = or_never(fetcher.as_mut().map(Fetcher::next_step)) => {
                        let fetched = fetched.ok_or_else(|| Error::connect("The fetcher has stopped"))?;
                        self.deliver(member, &fetched.map_err(client_error)?).await?;
                    }
                }
            }
        }
        Ok(())
    }

    /// A rebalance waits for this, and then commits what it has delivered.
    async fn deliver(&mut self, member: &Member, fetched: &Fetched) -> Result<()> {
        let Some(_turn) = member.turn() else { return Ok(()) };
        let partition = &fetched.partition;
        if fetched.size_in_bytes() == 0 {
            match self.has_delivered {
                true => member.set_position(partition, fetched.next_offset),
                false => drop(self.starts.insert(partition.clone(), fetched.next_offset)),
            }
            return Ok(());
        }
        // The offset after the last record that is converted, and after the last that the sink has.
        let (mut converted, mut delivered) = (None, None);
        let (mut count, mut end) = (0, Ok(()));
        let visited = fetched.visit(|raw| {
            count += 1;
            converted = Some(raw.offset + 1);
            end = self.convert(partition, raw);
            if end.is_ok() && count % self.slice == 0 {
                end = self.put();
                delivered = if end.is_ok() { converted } else { delivered };
            }
            if end.is_ok() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        let end = end.and_then(|()| self.put());
        if std::mem::take(&mut self.is_used) {
            self.task.tracker.used(&partition.topic);
        }
        if let Some(dead_letters) = &mut self.dead_letters {
            dead_letters.flush().await?;
        }
        if let Some(next) = if end.is_ok() { converted } else { delivered } {
            self.starts
                .drain()
                .for_each(|(partition, offset)| member.set_position(&partition, offset));
            self.has_delivered = true;
            tracing::debug!("task {} has reached offset {next} of {partition}", self.task.id());
            member.set_position_in_epoch(partition, next, fetched.leader_epoch_at(next - 1));
        }
        let corrupt = |e| client_error(fetch::corrupt(partition, converted.unwrap_or(fetched.from), e));
        end.and(visited.map(drop).map_err(corrupt))
    }

    fn convert(&mut self, partition: &TopicPartition, raw: &record::Record<'_>) -> Result<()> {
        let decoded = self.pipeline.decode(&partition.topic, partition.partition, raw);
        self.is_used |= decoded.is_ok();
        match decoded.and_then(|record| self.pipeline.transform(record)) {
            Ok(record) => self.records.extend(record),
            Err(fault) => {
                if let Some(dead_letters) = &mut self.dead_letters {
                    dead_letters.add(partition, raw, &fault);
                }
                self.pipeline
                    .tolerate(&fault, format_args!("offset {} of partition {partition}", raw.offset))?;
            }
        }
        Ok(())
    }

    fn put(&mut self) -> Result<()> {
        self.sink.put(&self.records)?;
        self.records.clear();
        Ok(())
    }
}
