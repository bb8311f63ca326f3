//! The converters and transforms of a task, and what it does when they fail (Kafka: `TransformationChain`,
//! `RetryWithToleranceOperator`).

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_client::java_class;
use kt_connect_plugins::catalog::{self, Part, Plugin};
use kt_connect_plugins::config::with_prefix;
use kt_connect_plugins::{Config, Converter, Data, Error, Header, Predicate, Props, Record, Result, Transform};
use kt_formats::record;

use super::{Orders, Task};
use crate::connectors::{self, USE_KAFKAS};
use crate::error::summary;
use crate::storage::configs::Target;
use crate::validation::definition;

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(300);
/// How often a task that waits to retry looks whether it should stop.
const GLANCE: Duration = Duration::from_millis(50);

/// Where a record has failed, and how.
#[derive(Debug)]
pub(super) struct Fault {
    pub stage: &'static str,
    pub class: &'static str,
    pub error: Error,
}

type Outcome<T> = std::result::Result<T, Box<Fault>>;

/// A record's key, value and headers as they are written.
pub(super) struct Encoded<'a> {
    pub key: Option<Bytes>,
    pub value: Option<Bytes>,
    pub headers: Vec<(&'a str, Option<Bytes>)>,
}

struct Codec {
    stage: &'static str,
    class: &'static str,
    converter: Box<dyn Converter>,
    /// `errors.retry.timeout`; none is for ever.
    retry_time: Option<Duration>,
    max_delay: Duration,
    orders: Orders,
}

impl Codec {
    fn new(task: &Task, config: &Config, part: Part) -> Result<Self> {
        let (key, stage) = match part {
            Part::Key => ("key.converter", "KEY_CONVERTER"),
            Part::Value => ("value.converter", "VALUE_CONVERTER"),
            Part::Header => ("header.converter", "HEADER_CONVERTER"),
        };
        // The worker's settings of a converter apply only to the worker's choice.
        let props = if task.config.contains_key(key) {
            &task.config
        } else {
            &task.shared.settings.props
        };
        let plugin = plugin(props, key)?;
        let mut own = task.shared.settings.route();
        own.extend(with_prefix(props, &format!("{key}.")));
        let millis = |name| {
            config
                .number(name)
                .and_then(|ms| ms.try_into().ok())
                .map(Duration::from_millis)
        };
        Ok(Self {
            stage,
            class: plugin.class,
            converter: plugin.converter(&own, part)?,
            retry_time: millis("errors.retry.timeout"),
            max_delay: millis("errors.retry.delay.max.ms").unwrap_or_default().max(GLANCE),
            orders: task.orders.clone(),
        })
    }

    fn is_stopped(&self) -> bool {
        self.orders.has_changed().is_err() || *self.orders.borrow() == Target::Stopped
    }

    fn attempt<T>(&mut self, work: impl Fn(&mut dyn Converter) -> Result<T>) -> Outcome<T> {
        let (mut start, mut delay) = (None, FIRST_RETRY_DELAY);
        loop {
            let error = match work(&mut *self.converter) {
                Ok(done) => return Ok(done),
                Err(error) => error,
            };
            let spent = start.get_or_insert_with(Instant::now).elapsed();
            let left = self.retry_time.map_or(Duration::MAX, |time| time.saturating_sub(spent));
            if !error.is_retriable() || left.is_zero() || self.is_stopped() {
                return Err(Box::new(Fault {
                    stage: self.stage,
                    class: self.class,
                    error,
                }));
            }
            let paused = Instant::now();
            while paused.elapsed() < delay.min(self.max_delay).min(left) && !self.is_stopped() {
                std::thread::sleep(GLANCE);
            }
            delay = delay.saturating_mul(2);
        }
    }

    fn encode(&mut self, topic: &str, data: &Data) -> Outcome<Option<Bytes>> {
        self.attempt(|converter| converter.encode(topic, data))
    }

    fn decode(&mut self, topic: &str, bytes: Option<&[u8]>) -> Outcome<Data> {
        let bytes = bytes.map(Bytes::copy_from_slice);
        self.attempt(|converter| converter.decode(topic, bytes.as_ref()))
    }
}

struct Step {
    class: &'static str,
    transform: Box<dyn Transform>,
    predicate: Option<Box<dyn Predicate>>,
    is_negated: bool,
}

impl Step {
    fn new(config: &Props, alias: &str) -> Result<Self> {
        let prefix = format!("transforms.{alias}.");
        let (class, props) = (plugin(config, &format!("{prefix}type"))?, with_prefix(config, &prefix));
        let predicate = props.get("predicate").map(|name| {
            let prefix = format!("predicates.{name}.");
            let listed = config
                .get("predicates")
                .is_some_and(|all| all.split(',').any(|one| one.trim() == name));
            if !listed {
                return Err(Error::config(format!(
                    "Transform {alias} has the predicate {name}, which 'predicates' lacks"
                )));
            }
            plugin(config, &format!("{prefix}type"))?.predicate(&with_prefix(config, &prefix))
        });
        Ok(Self {
            class: class.class,
            transform: class.transform(&props)?,
            predicate: predicate.transpose()?,
            is_negated: props
                .get("negate")
                .is_some_and(|flag| flag.eq_ignore_ascii_case("true")),
        })
    }

    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        let verdict = self
            .predicate
            .as_mut()
            .map(|predicate| predicate.test(&record))
            .transpose()?;
        match verdict == Some(self.is_negated) {
            true => Ok(Some(record)),
            false => self.transform.apply(record),
        }
    }
}

fn plugin(props: &Props, key: &str) -> Result<&'static Plugin> {
    let class = props.get(key).map_or("", |class| class.trim());
    catalog::find(class).ok_or_else(|| Error::config(java_class::in_setting(key, class, USE_KAFKAS).text()))
}

pub(super) struct Pipeline {
    /// The keys that the worker defines for the connector.
    pub config: Config,
    task: String,
    key: Codec,
    value: Codec,
    header: Codec,
    steps: Vec<Step>,
}

impl Pipeline {
    pub fn new(task: &Task) -> Result<Self> {
        let config = definition::parse(connectors::of(&task.config)?, &task.config)?;
        Ok(Self {
            task: task.id(),
            key: Codec::new(task, &config, Part::Key)?,
            value: Codec::new(task, &config, Part::Value)?,
            header: Codec::new(task, &config, Part::Header)?,
            steps: config
                .list("transforms")
                .iter()
                .map(|alias| Step::new(&task.config, alias))
                .collect::<Result<_>>()?,
            config,
        })
    }

    /// `None` if a transform drops the record.
    pub fn transform(&mut self, mut record: Record) -> Outcome<Option<Record>> {
        for step in &mut self.steps {
            match step.apply(record) {
                Ok(Some(changed)) => record = changed,
                Ok(None) => return Ok(None),
                Err(error) => {
                    return Err(Box::new(Fault {
                        stage: "TRANSFORMATION",
                        class: step.class,
                        error,
                    }));
                }
            }
        }
        Ok(Some(record))
    }

    pub fn encode<'a>(&mut self, record: &'a Record) -> Outcome<Encoded<'a>> {
        let header = |header: &'a Header| Ok((header.key.as_str(), self.header.encode(&record.topic, &header.data)?));
        Ok(Encoded {
            headers: record.headers.iter().map(header).collect::<Outcome<_>>()?,
            key: self.key.encode(&record.topic, &record.key)?,
            value: self.value.encode(&record.topic, &record.value)?,
        })
    }

    pub fn decode(&mut self, topic: &Arc<str>, partition: i32, raw: &record::Record<'_>) -> Outcome<Record> {
        let header = |header: record::Header<'_>| {
            let key = String::from_utf8_lossy(header.key).into_owned();
            Ok(Header {
                key,
                data: self.header.decode(topic, header.value)?,
            })
        };
        Ok(Record {
            topic: topic.clone(),
            partition: Some(partition),
            offset: Some(raw.offset),
            timestamp: Some(raw.timestamp).filter(|ms| *ms >= 0),
            key: self.key.decode(topic, raw.key)?,
            value: self.value.decode(topic, raw.value)?,
            headers: raw.headers.map(header).collect::<Outcome<_>>()?,
        })
    }

    /// Whether records that fail are skipped.
    pub fn is_tolerant(&self) -> bool {
        self.config.text("errors.tolerance") == Some("all")
    }

    /// Logs a fault if the connector wants that. `record` tells where the record is from, and never what is in it.
    ///
    /// # Errors
    /// The task must fail.
    pub fn tolerate(&self, fault: &Fault, record: std::fmt::Arguments<'_>) -> Result<()> {
        let Fault { stage, class, error } = fault;
        if self.config.flag("errors.log.enable") {
            let which = self
                .config
                .flag("errors.log.include.messages")
                .then(|| format!(" at {record}"));
            let which = which.unwrap_or_default();
            tracing::error!(
                "task {}: {stage} with {class} failed{which}: {}",
                self.task,
                summary(error)
            );
        }
        // A record whose retries were cut short has not failed for good.
        let was_cut_short = error.is_retriable() && self.key.is_stopped();
        match self.is_tolerant() && !was_cut_short {
            true => Ok(()),
            false => Err(Error::connect("Tolerance exceeded in error handler").caused_by(error.clone())),
        }
    }
}
