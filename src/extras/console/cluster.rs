//! A cluster of the console, and its clients.

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use kt_apply::connect::{self, Workers};
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};
use kt_common::liveness;
use kt_common::origin::Origin;
use kt_records::{Decoder, Spelling};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::OnceCell;

use crate::cache::Cache;
use crate::change::moves::Run;
use crate::page::{Failure, reason};
use crate::views::records::export;
use crate::views::{brokers, explanation, topic};
use crate::watch::Watch;

/// How long a page waits to learn whether its cluster is there.
const PRESENCE_LIMIT: Duration = Duration::from_millis(1500);
/// How long each question of a page may take.
pub const QUESTION_LIMIT: Duration = Duration::from_secs(4);

#[derive(Debug)]
pub struct Cluster {
    /// In URLs.
    pub name: String,
    /// Its properties may also name a schema registry and Connect workers.
    pub connect: ConnectConfig,
    /// Where the journal says that changes were made. The commands on the pages name the same place.
    pub origin: Origin,
    /// Whether it is known to take no changes. [`Host::check_protection`] has the last word.
    pub is_protected: bool,
    pub host: Arc<dyn Host>,
    /// Only a cluster in this process has them.
    pub nodes: Option<Arc<dyn Nodes>>,
}

/// What the program around the console decides. The calls may block.
pub trait Host: Debug + Send + Sync {
    /// Asked before each change of these brokers or workers.
    ///
    /// # Errors
    /// Why the change is refused.
    fn check_protection(&self, brokers: Option<&ConnectConfig>, workers: Option<&Workers>) -> Result<(), String>;
}

#[cfg(feature = "schemas")]
fn registry_of(props: &Properties) -> Result<Option<kt_schemas::client::Client>, kt_schemas::client::ClientError> {
    let is_named = props.contains_key("schema.registry.url");
    is_named
        .then(|| kt_schemas::client::Client::from_properties(props))
        .transpose()
}

/// The nodes of an embedded cluster.
pub trait Nodes: Debug + Send + Sync {
    /// Runs a command of `kt broker-ctl`, and returns the answer of its HTTP endpoint.
    fn run<'a>(&'a self, command: &'a str) -> BoxFuture<'a, Result<Value, String>>;
}

#[derive(Debug)]
pub struct Opened {
    pub given: Cluster,
    pub watch: Watch,
    pub topic_parts: topic::Caches,
    pub broker_parts: brokers::Caches,
    pub observations: Cache<explanation::Observation>,
    pub exports: export::Outcomes,
    /// The reassignment that was last started here.
    pub run: Mutex<Option<Arc<Run>>>,
    is_read_only: bool,
    admin: OnceCell<Admin>,
    /// A broker answers the requests of a connection in turn, so a slow one must not stand before this one's.
    probe: OnceCell<Admin>,
}

impl Opened {
    pub fn new(given: Cluster, is_read_only: bool) -> Arc<Self> {
        Arc::new(Self {
            given,
            watch: Watch::default(),
            topic_parts: topic::Caches::default(),
            broker_parts: brokers::Caches::default(),
            observations: Cache::on_polling_thread(),
            exports: export::Outcomes::default(),
            run: Mutex::default(),
            is_read_only,
            admin: OnceCell::new(),
            probe: OnceCell::new(),
        })
    }

    pub async fn admin(&self) -> Result<Admin, ApiError> {
        let admin = self
            .admin
            .get_or_try_init(|| Admin::connect(&self.given.connect))
            .await?;
        let admin = admin
            .with_timeout(QUESTION_LIMIT)
            .with_unknown_topic_limit(Duration::from_millis(300));
        Ok(if self.is_read_only { admin.read_only() } else { admin })
    }

    /// Returns the cluster's id. A login that takes longer than the limit goes on, for the next page.
    pub async fn check_presence(self: &Arc<Self>) -> Result<Option<String>, Failure> {
        let cluster = self.clone();
        let asked = tokio::spawn(async move {
            let probe = cluster
                .probe
                .get_or_try_init(|| Admin::connect(&cluster.given.connect))
                .await?;
            liveness::presence(&probe.with_timeout(QUESTION_LIMIT * 2)).await
        });
        let servers = &self.given.origin.servers;
        match tokio::time::timeout(PRESENCE_LIMIT, asked).await {
            Ok(Ok(Ok(id))) => Ok(id),
            Ok(Ok(Err(e))) => Err(Failure::away(
                "The cluster cannot be used",
                format!("{servers}: {}", reason(&e)),
            )),
            _ => Err(Failure::away(
                "The cluster does not respond",
                format!(
                    "No broker has responded at {servers}. Check that one runs, and that this machine can reach it."
                ),
            )),
        }
    }

    pub fn consumer_props(&self) -> Properties {
        let mut props = self.given.connect.props.clone();
        props.set("bootstrap.servers", &self.given.origin.servers);
        props.set("allow.auto.create.topics", "false");
        props
    }

    /// `None` if the properties name none.
    pub fn workers(&self) -> Result<Option<Workers>, connect::Error> {
        let props = &self.given.connect.props;
        let workers = props
            .contains_key(connect::URL)
            .then(|| Workers::from_properties(props));
        Ok(workers.transpose()?.map(|workers| workers.limited_to(QUESTION_LIMIT)))
    }

    /// `None` if the properties name none.
    #[cfg(feature = "schemas")]
    pub fn registry(&self) -> Result<Option<kt_schemas::client::Client>, kt_schemas::client::ClientError> {
        registry_of(&self.given.connect.props)
    }

    /// What decodes records with the schemas of its registry, if it has one.
    #[cfg(feature = "schemas")]
    pub fn schema_decoders(&self, spelling: Spelling) -> Result<Vec<Box<dyn Decoder>>, Failure> {
        use kt_records::decode::SchemaDecoder;
        use kt_schemas::record::Dialect;

        let Some(registry) = self.registry().map_err(|e| Failure::invalid(e.to_string()))? else {
            return Ok(Vec::new());
        };
        let dialect = match spelling {
            Spelling::Standard => Dialect::Exact,
            _ => Dialect::Readable,
        };
        Ok(vec![Box::new(SchemaDecoder::automatic(registry, dialect))])
    }

    #[cfg(not(feature = "schemas"))]
    pub fn schema_decoders(&self, _: Spelling) -> Result<Vec<Box<dyn Decoder>>, Failure> {
        Ok(Vec::new())
    }
}
