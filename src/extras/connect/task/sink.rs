//! Reads as a member of the connector's group, and commits only what the sink has taken (Kafka: `WorkerSinkTask`).

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::consumer::{Chunk, Consumer, Event, GroupSettings, Pattern, Settings, Topics};
use kt_client::props::Properties;
use kt_connect_plugins::{Error, Props, Record, Result};
use kt_formats::{TopicPartition, record, topic_name};
use kt_java::regex::JavaRegex;

use super::Task;
use super::dead_letters::DeadLetters;
use super::pipeline::Pipeline;
use crate::connectors::SinkTask;
use crate::error::client_error;

use crate::storage::configs::Target;
use crate::storage::status::State;

/// How much is fetched ahead.
const BUFFER_BYTES: i32 = 4 << 20;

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
    starts: HashMap<TopicPartition, Chunk>,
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
    let props = consumer_props(task);
    let mut topics = Vec::new();
    if let Some(regex) = pipeline.config.text("topics.regex").filter(|regex| !regex.is_empty()) {
        let regex = JavaRegex::new(regex).map_err(Error::config)?;
        topics.push(Topics::Matching(Pattern::new(move |name| regex.try_matches(name))));
    }
    let sink = start(&task.own_config)?;
    for name in pipeline.config.list("topics") {
        topic_name::validate(name).map_err(Error::config)?;
        topics.push(Topics::Named(name.clone()));
    }
    let mut settings = Settings::new(&props);
    settings.fetch.buffer_bytes = settings.fetch.response_bytes.max(BUFFER_BYTES).unsigned_abs() as usize;
    let group = GroupSettings {
        commits_starts: false,
        ..GroupSettings::default()
    };
    let mut consumer = Consumer::in_group(settings, &topics, group).map_err(client_error)?;
    let slice = props
        .get("max.poll.records")
        .and_then(|count| count.trim().parse().ok());
    let slice = slice.unwrap_or(500).max(1);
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
    let end = reader.follow(&mut consumer).await;
    if let Err(e) = consumer.close() {
        tracing::warn!(
            "task {} could not commit its offsets, and will repeat records: {}",
            task.id(),
            e.text()
        );
    }
    end
}

impl Reader<'_> {
    async fn follow(&mut self, consumer: &mut Consumer) -> Result<()> {
        while self.task.may_run().await {
            self.task.report(State::Running);
            loop {
                let event = tokio::select! {
                    biased;
                    () = self.task.leaves(Target::Started) => break,
                    event = consumer.next() => event.map_err(client_error)?,
                };
                let task = self.task;
                match event {
                    Event::Records(chunk) => self.deliver(consumer, chunk).await?,
                    Event::Assigned(_) => self.starts.clear(),
                    Event::NewPartition(change) | Event::NewTopic(change) => {
                        tracing::info!("task {}: {change}", task.id());
                    }
                    Event::Recreated(change) | Event::Deleted(change) => tracing::warn!("task {}: {change}", task.id()),
                    Event::Gap(gap) => tracing::warn!("task {}: {gap}", task.id()),
                    Event::End => {}
                }
            }
        }
        Ok(())
    }

    /// A rebalance waits for this, and then commits what it has delivered.
    async fn deliver(&mut self, consumer: &Consumer, chunk: Chunk) -> Result<()> {
        let Some(turn) = consumer.turn() else { return Ok(()) };
        let partition = chunk.partition();
        if chunk.is_empty() {
            match self.has_delivered {
                true => turn.advance(&chunk, chunk.offsets().end),
                false => drop(self.starts.insert(partition.clone(), chunk)),
            }
            return Ok(());
        }
        // The offset after the last record that is converted, and after the last that the sink has.
        let (mut converted, mut delivered) = (None, None);
        let (mut count, mut end) = (0, Ok(()));
        let visited = chunk.visit_raw(&mut |raw| {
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
            for (_, start) in self.starts.drain() {
                turn.advance(&start, start.offsets().end);
            }
            self.has_delivered = true;
            tracing::debug!("task {} has reached offset {next} of {partition}", self.task.id());
            turn.advance(&chunk, next);
        }
        end.and(visited.map(drop).map_err(client_error))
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
