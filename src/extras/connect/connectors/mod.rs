//! The built-in connectors, and what the worker asks of one.

mod file_sink;
mod file_source;
mod followed_file;
mod mirror;
mod rotated;

use futures_util::future::LocalBoxFuture;
use kt_client::java_class;
use kt_connect_plugins::{ConfigDef, Error, Props, Record, Result};
use kt_records::storage::Topic;
use serde_json::Value as Json;

pub(crate) use self::followed_file::Fingerprint;
use crate::settings::Clients;
use crate::task::Stop;

/// Sorted by class.
#[rustfmt::skip] // one per line
pub(crate) static ALL: &[&Connector] = &[
    &file_sink::CONNECTOR,
    &file_source::CONNECTOR,
    &mirror::CHECKPOINT,
    &mirror::HEARTBEAT,
    &mirror::SOURCE,
];

/// A connector of Kafka's that is built in.
#[derive(Debug)]
pub(crate) struct Connector {
    pub class: &'static str,
    pub task_class: &'static str,
    /// Its own keys.
    pub definition: fn() -> ConfigDef,
    pub kind: Kind,
    pub division: Division,
    /// What else is wrong with a config: keys, each with a message.
    pub faults: fn(&Props) -> Vec<(String, String)>,
    /// Whether a source with this config can deliver exactly once. `None` if it does not say.
    pub is_exact: fn(&Props) -> Option<bool>,
    /// Checks the offsets that a user wants to give a source.
    pub check_offsets: fn(&Props, &[Offset]) -> Result<()>,
}

/// How many tasks a connector has.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Division {
    /// That follows from its config and `tasks.max`.
    Fixed(fn(&Props, usize) -> usize),
    /// It divides what it finds in a cluster.
    Found(&'static Finder),
}

/// Looks for work until it fails. It gets the connector's config, the worker's clients, and what takes the items.
pub(crate) type Watch = for<'a> fn(&'a Props, Clients, &'a dyn Fn(Vec<String>)) -> LocalBoxFuture<'a, Error>;

#[derive(Debug)]
pub(crate) struct Finder {
    /// The key of a task's config that lists its items.
    pub key: &'static str,
    pub watch: Watch,
    /// Divides items among so many tasks.
    pub divide: fn(&[String], usize) -> Vec<Vec<String>>,
}

/// How a connector's tasks run. Each has a thread of its own, and may block it.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    Source(StartSource),
    Sink(fn(&Props) -> Result<Box<dyn SinkTask>>),
    /// A source that writes its records and offsets itself. To pause it, the worker stops it.
    Job(StartJob),
}

pub(crate) type StartJob = fn(Job) -> LocalBoxFuture<'static, Result<()>>;

/// Starts a task with its config and the connector's stored offsets, each with its fingerprint.
pub(crate) type StartSource = fn(&Props, &[(Offset, Option<Fingerprint>)]) -> Result<Box<dyn SourceTask>>;

/// A place in a source's input.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Position {
    pub bytes: u64,
    pub file: Option<Fingerprint>,
}

/// How far a source has come in one of its partitions. An `offset` of null deletes it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Offset {
    pub partition: Json,
    pub offset: Json,
}

pub(crate) trait SourceTask {
    /// Adds the records that are there now, each with the position after it.
    fn poll(&mut self, records: &mut Vec<(Record, Position)>) -> Result<()>;

    /// A position as it is stored.
    fn offset(&self, position: u64) -> Offset;
}

pub(crate) trait SinkTask {
    /// Once this returns, the records' offsets may be committed.
    fn put(&mut self, records: &[Record]) -> Result<()>;
}

/// What a [`Kind::Job`] gets.
#[derive(Debug)]
pub(crate) struct Job {
    /// The connector's config, with its `name`. Variables are resolved.
    pub config: Props,
    /// Without one, it does all of the connector's work.
    pub share: Option<kt_copy::mirror::Share>,
    /// For the worker's cluster, with the connector's overrides.
    pub clients: Clients,
    /// Where its offsets belong. A standalone worker has no such topic.
    pub offsets_topic: Option<Topic>,
    /// With exactly-once.
    pub transactional_id: Option<String>,
    pub stop: Stop,
    /// Its transforms and converters, and what takes the topics that it writes to.
    pub hooks: std::rc::Rc<dyn kt_copy::mirror::Hooks>,
    /// Whether those may change keys or values, and not only headers.
    pub rewrites_values: bool,
}

impl Connector {
    pub fn is_sink(&self) -> bool {
        matches!(self.kind, Kind::Sink(_))
    }

    pub fn uses_files(&self) -> bool {
        [file_sink::CONNECTOR.class, file_source::CONNECTOR.class].contains(&self.class)
    }

    /// Its `type` in the REST API.
    pub fn type_name(&self) -> &'static str {
        if self.is_sink() { "sink" } else { "source" }
    }
}

/// Finds a connector by its class, that without the package, or that without `Connector`.
pub(crate) fn find(name: &str) -> Result<&'static Connector> {
    let is_meant = |connector: &&Connector| {
        let simple = connector.class.rsplit('.').next().unwrap_or_default();
        [connector.class, simple, simple.trim_end_matches("Connector")].contains(&name)
    };
    ALL.iter().copied().find(is_meant).ok_or_else(|| {
        let all = Vec::from_iter(ALL.iter().map(|connector| connector.class)).join(", ");
        Error::connect(format!(
            "Failed to find any class that implements Connector and which name matches {name}, available connectors \
             are: {all}. {}",
            java_class::cannot_run(name, USE_KAFKAS)
        ))
    })
}

/// The connector that a config names.
pub(crate) fn of(config: &Props) -> Result<&'static Connector> {
    find(config.get("connector.class").map_or("", String::as_str))
}

/// What to do about a plugin that is not built in.
pub(crate) const USE_KAFKAS: &str = "For plugins in jars, run Apache Kafka's worker, which takes over kt's connectors.";
