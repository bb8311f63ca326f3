//! The checks of a topic that users' records are about to be written to.
//!
//! A [`Target`] answers with a [`Harm`](crate::harm::Harm), which the writer hands to its consent before it sends the records. The target
//! asks the cluster only when the records give a reason, so a few lines of text cost no request. A lookup that fails or
//! lacks a permission finds nothing, except that a retention that cannot be read counts as Kafka's default.

mod admission;
mod creation;
mod erasure;
mod key_homes;
mod key_layout;
mod limits;
mod name;
mod note;
mod placement;
mod repetition;
mod retention;
mod sample;
mod schema_ids;
pub mod single;
#[cfg(feature = "schemas")]
mod subjects;

use std::time::Duration;

use kt_client::admin::{Admin, ConfigResource, DescribeConfigsOptions, ResourceType};
use kt_client::props::Properties;
use kt_client::{Bootstrap, ConnectConfig};
use kt_formats::record::Compression;
use tokio::task::JoinHandle;

pub use self::admission::Intent;
pub use self::creation::Needs;
pub use self::erasure::{Erasure, KeySearch, Miss};
use self::key_homes::KeyHomes;
pub use self::key_layout::{KeyLayout, Partitioner};
pub use self::limits::Limits;
pub use self::name::misspelled_topic;
pub use self::note::Finding;
pub use self::placement::{Content, Fit, KeyPartitioner, Placement};
pub use self::retention::{Outline, Retention};
pub use self::sample::Extents;
use self::sample::Sampled;
#[cfg(not(feature = "schemas"))]
use crate::harm::Harm;
use crate::records::path::Part;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(30);
/// The bit of `AclOperation.DESCRIBE_CONFIGS` in a topic's authorized operations.
const DESCRIBE_CONFIGS: i32 = 1 << 10;
/// The same for `AclOperation.READ`.
const READ: i32 = 1 << 3;

/// What the cluster says about a topic.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Facts {
    pub partitions: usize,
    /// They are [assumed](Limits::is_assumed) if this user may not read the topic's configs.
    pub limits: Limits,
    /// False if the cluster says that this user may not read the records.
    may_read: bool,
    /// Whether the writer has a tombstone, and so takes the topic for compacted.
    gets_tombstones: bool,
}

impl Facts {
    /// Whether a key can get into a second partition, where it does not replace its old value.
    pub fn can_split_keys(&self) -> bool {
        let may_be_compacted = self.limits.is_compacted || (self.limits.is_assumed && self.gets_tombstones);

        may_be_compacted && self.partitions > 1
    }
}

#[derive(Debug)]
enum Lookup {
    Unneeded,
    Running(JoinHandle<Option<Facts>>),
    Done(Option<Facts>),
}

#[derive(Debug)]
pub struct Target {
    topic: String,
    /// Those of the writer's client.
    props: Properties,
    admin: Option<Admin>,
    lookup: Lookup,
    #[cfg(feature = "schemas")]
    subjects: Vec<subjects::SubjectLookup>,
    /// Whether the writer has created the topic, and so may choose its retention.
    is_created: bool,
    /// Whether it was created with `retention.ms=-1`, which the writer may be unable to read back.
    keeps_old_records: bool,
    /// The keys or values that are text by default, and about which no registry can be asked.
    unregistered_parts: Vec<Part>,
    /// `None` until the topic has been read.
    sample: Option<Sampled>,
    /// `None` unless the topic is compacted, and its sample has keys with values.
    key_homes: Option<KeyHomes>,
    findings: Vec<Finding>,
    /// How many of the findings the writer has taken.
    taken_findings: usize,
}

impl Target {
    pub fn new(admin: &Admin, topic: &str) -> Self {
        // The consumer that samples the topic connects as this client does.
        let ConnectConfig { bootstrap, mut props } = admin.connect_config();
        if let Bootstrap::Servers(servers) = bootstrap {
            props.set("bootstrap.servers", servers);
        }

        Self::of_client(&props, topic).with_admin(admin)
    }

    /// Connects only if it has to.
    pub fn of_client(props: &Properties, topic: &str) -> Self {
        Self {
            topic: topic.to_owned(),
            props: props.clone(),
            admin: None,
            lookup: Lookup::Unneeded,
            #[cfg(feature = "schemas")]
            subjects: Vec::new(),
            is_created: false,
            keeps_old_records: false,
            unregistered_parts: Vec::new(),
            sample: None,
            key_homes: None,
            findings: Vec::new(),
            taken_findings: 0,
        }
    }

    #[must_use]
    pub fn with_admin(mut self, admin: &Admin) -> Self {
        self.admin = Some(admin.with_timeout(LOOKUP_TIMEOUT));
        self
    }

    pub fn topic(&self) -> &str {
        &self.topic
    }

    /// Records that the brokers have created the topic for this writer.
    pub fn set_created(&mut self) {
        if std::mem::replace(&mut self.is_created, true) {
            return;
        }

        let topic = self.topic.clone();
        self.report(Finding::Created { topic });
    }

    /// Adds a finding, unless the same one was found before.
    pub fn report(&mut self, finding: Finding) {
        if !self.findings.contains(&finding) {
            self.findings.push(finding);
        }
    }

    /// Returns the findings since the last call.
    pub fn take_findings(&mut self) -> Vec<Finding> {
        let first = std::mem::replace(&mut self.taken_findings, self.findings.len());

        self.findings[first..].to_vec()
    }

    /// Begins to look up the topic, which must exist, beside the writer's other requests.
    pub async fn request_facts(&mut self) {
        if !matches!(self.lookup, Lookup::Unneeded) {
            return;
        }

        self.lookup = match self.admin().await {
            Some(admin) => Lookup::Running(tokio::spawn(look_up(admin, self.topic.clone()))),
            None => Lookup::Done(None),
        };
    }

    /// `None` if the topic cannot be described.
    pub async fn facts(&mut self) -> Option<Facts> {
        self.request_facts().await;

        if let Lookup::Running(task) = &mut self.lookup {
            let mut facts = task.await.ok().flatten();

            if let Some(facts) = &mut facts
                && self.keeps_old_records
            {
                facts.limits.retention_ms = None;
            }
            self.lookup = Lookup::Done(facts);
        }
        match self.lookup {
            Lookup::Done(facts) => facts,
            Lookup::Unneeded | Lookup::Running(_) => None,
        }
    }

    /// Whether [`Self::facts`] would return at once.
    pub fn has_facts(&self) -> bool {
        match &self.lookup {
            Lookup::Unneeded => false,
            Lookup::Running(task) => task.is_finished(),
            Lookup::Done(_) => true,
        }
    }

    /// Checks a key or a value that names no schema, although the user has not asked for text.
    #[cfg(not(feature = "schemas"))]
    pub fn check_text(&mut self, _: Part) -> impl Future<Output = Option<Harm>> + use<> {
        std::future::ready(None)
    }

    /// For a preview of one record. In a run of many, the broker's refusal says the same.
    pub async fn check_record(&mut self, key: Option<&[u8]>, value: Option<&[u8]>) -> Vec<Finding> {
        let Some(Facts { limits, .. }) = self.facts().await else {
            return Vec::new();
        };
        let topic = || self.topic.clone();
        let bytes = key.unwrap_or_default().len() + value.unwrap_or_default().len();

        let mut findings = Vec::new();
        if limits.is_compacted && key.is_none() {
            findings.push(Finding::WithoutKey { topic: topic() });
        }
        if let Some(limit) = limits.max_message_bytes
            && bytes > limit
        {
            findings.push(Finding::TooLarge { topic: topic(), limit });
        }
        findings
    }

    async fn admin(&mut self) -> Option<Admin> {
        if self.admin.is_none() {
            let admin = Admin::connect(&ConnectConfig::of_client(&self.props)).await.ok()?;
            self.admin = Some(admin.with_timeout(LOOKUP_TIMEOUT));
        }

        self.admin.clone()
    }

    /// The compression of the writer's batches.
    fn compression(&self) -> Compression {
        let name = self.props.get("compression.type");

        name.and_then(Compression::from_name).unwrap_or(Compression::None)
    }
}

async fn look_up(admin: Admin, topic: String) -> Option<Facts> {
    let described = admin.describe_for_producer(&topic).await?;

    let prefetched = admin.take_prefetched_configs(&topic);
    let mut limits = prefetched.map(|entries| Limits::of_entries(&entries));

    // A denied request would show up in the cluster's audit log.
    let operations = described.authorized_operations;
    if limits.is_none() && (operations == i32::MIN || operations & DESCRIBE_CONFIGS != 0) {
        limits = read_limits(&admin, &topic).await;
    }

    Some(Facts {
        partitions: described.partitions.len(),
        limits: limits.unwrap_or_else(Limits::assumed),
        may_read: operations == i32::MIN || operations & READ != 0,
        gets_tombstones: false,
    })
}

async fn read_limits(admin: &Admin, topic: &str) -> Option<Limits> {
    let resources = [ConfigResource::new(ResourceType::Topic, topic)];
    let configs = admin.describe_configs(&resources, DescribeConfigsOptions::default());
    let (_, entries) = configs.await.pop()?;

    Some(Limits::of_entries(&entries.ok()?))
}
