//! What the gate has read about its topic. The checks are further methods of [`TargetTopic`], each in its own file.
//!
//! The cluster is asked only when the records give a reason, so a few lines of text cost no request. A lookup that fails
//! or lacks a permission finds nothing, except that a retention that cannot be read counts as Kafka's default.

use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{AclOperation, Admin, ConfigResource, DescribeConfigsOptions, ResourceType, TopicDescription};
use kt_client::props::Properties;
use kt_client::{ApiError, Bootstrap, ConnectConfig};
#[cfg(not(feature = "schemas"))]
use kt_common::harm::Harm;
use kt_common::visibility::allows;
use kt_formats::record::Compression;
use kt_records::path::Part;
use tokio::task::JoinHandle;

use super::key_homes::KeyHomes;
use super::sample::Sampled;
use super::{Limits, Note};
use crate::plan::Gate;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(30);

/// What the cluster says about a topic.
#[derive(Clone, Copy, Debug)]
pub(super) struct Facts {
    pub partitions: usize,
    /// They are [assumed](Limits::is_assumed) if this user may not read the topic's configs.
    pub limits: Limits,
    /// False if the cluster says that this user may not read the records.
    pub may_read: bool,
    /// Whether the writer has a tombstone, and so takes the topic for compacted.
    pub gets_tombstones: bool,
}

impl Facts {
    /// Whether a key can get into a second partition, where it does not replace its old value.
    pub fn can_split_keys(&self) -> bool {
        let may_be_compacted = self.limits.is_compacted || (self.limits.is_assumed && self.gets_tombstones);

        may_be_compacted && self.partitions > 1
    }
}

#[derive(Debug)]
pub(super) enum Lookup {
    Unneeded,
    Running(JoinHandle<Option<Facts>>),
    Done(Option<Facts>),
}

#[derive(Debug)]
pub(super) struct TargetTopic {
    pub topic: String,
    /// Those of the writer's client.
    pub props: Properties,
    pub admin: Option<Admin>,
    /// The gate of the plans that create or change the topic, unless `admin` has brought it along.
    pub plan_gate: Option<Arc<Gate>>,
    /// The topic as the search for its name has found it.
    pub description: Option<TopicDescription>,
    pub lookup: Lookup,
    #[cfg(feature = "schemas")]
    pub subjects: Vec<super::subjects::SubjectLookup>,
    /// Whether the writer has created the topic, and so may choose its retention.
    pub is_created: bool,
    /// Whether it was created with `retention.ms=-1`, which the writer may be unable to read back.
    pub keeps_old_records: bool,
    /// The keys or values that are text by default, and about which no registry can be asked.
    pub unregistered_parts: Vec<Part>,
    /// `None` until the topic has been read.
    pub sample: Option<Sampled>,
    /// `None` unless the topic is compacted, and its sample has keys with values.
    pub key_homes: Option<KeyHomes>,
    notes: Vec<Note>,
    /// How many of the notes the writer has taken.
    taken_notes: usize,
}

impl TargetTopic {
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
            plan_gate: None,
            description: None,
            lookup: Lookup::Unneeded,
            #[cfg(feature = "schemas")]
            subjects: Vec::new(),
            is_created: false,
            keeps_old_records: false,
            unregistered_parts: Vec::new(),
            sample: None,
            key_homes: None,
            notes: Vec::new(),
            taken_notes: 0,
        }
    }

    #[must_use]
    pub fn with_admin(mut self, admin: &Admin) -> Self {
        self.admin = Some(admin.with_timeout(LOOKUP_TIMEOUT));
        self
    }

    /// Records that the brokers have created the topic for this writer.
    pub fn set_created(&mut self) {
        if std::mem::replace(&mut self.is_created, true) {
            return;
        }

        let topic = self.topic.clone();
        self.report(Note::Created { topic });
    }

    /// Adds a note, unless the same one was found before.
    pub fn report(&mut self, note: Note) {
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Returns the notes since the last call.
    pub fn take_notes(&mut self) -> Vec<Note> {
        let first = std::mem::replace(&mut self.taken_notes, self.notes.len());

        self.notes[first..].to_vec()
    }

    /// Begins to look up the topic, which must exist, beside the writer's other requests.
    pub async fn request_facts(&mut self) {
        if !matches!(self.lookup, Lookup::Unneeded) {
            return;
        }

        self.lookup = match self.admin().await {
            Ok(admin) => Lookup::Running(tokio::spawn(look_up(
                admin,
                self.topic.clone(),
                self.description.clone(),
            ))),
            Err(_) => Lookup::Done(None),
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

    #[cfg(not(feature = "schemas"))]
    pub fn find_subject(&mut self) -> impl Future<Output = Option<String>> + use<> {
        std::future::ready(None)
    }

    pub async fn admin(&mut self) -> Result<Admin, ApiError> {
        if let Some(admin) = &self.admin {
            return Ok(admin.clone());
        }

        let admin = Admin::connect(&ConnectConfig::of_client(&self.props)).await?;
        Ok(self.admin.insert(admin.with_timeout(LOOKUP_TIMEOUT)).clone())
    }

    /// A client whose plans are reviewed and journaled like those of any other command.
    pub async fn admin_for_plans(&mut self) -> Result<Admin, ApiError> {
        let admin = self.admin().await?;

        Ok(match &self.plan_gate {
            Some(gate) => gate.guard(&admin),
            None => admin,
        })
    }

    /// The compression of the writer's batches.
    pub fn compression(&self) -> Compression {
        let name = self.props.get("compression.type");

        name.and_then(Compression::from_name).unwrap_or(Compression::None)
    }
}

/// Whether the authorized operations of a resource include one, or are unknown.
///
/// It is worth asking before a request, because a denied one would show up in the cluster's audit log.
pub(super) fn may(operations: i32, operation: AclOperation) -> bool {
    operations == i32::MIN || allows(operations, operation)
}

pub(super) async fn look_up(admin: Admin, topic: String, described: Option<TopicDescription>) -> Option<Facts> {
    let described = match described {
        Some(described) => described,
        None => admin.describe_for_producer(&topic).await?,
    };

    let prefetched = admin.take_prefetched_configs(&topic);
    let mut limits = prefetched.map(|entries| Limits::of_entries(&entries));

    let operations = described.authorized_operations;
    if limits.is_none() && may(operations, AclOperation::DescribeConfigs) {
        limits = read_limits(&admin, &topic).await;
    }

    Some(Facts {
        partitions: described.partitions.len(),
        limits: limits.unwrap_or_else(Limits::assumed),
        may_read: may(operations, AclOperation::Read),
        gets_tombstones: false,
    })
}

async fn read_limits(admin: &Admin, topic: &str) -> Option<Limits> {
    let resources = [ConfigResource::new(ResourceType::Topic, topic)];
    let configs = admin.describe_configs(&resources, DescribeConfigsOptions::default());
    let (_, entries) = configs.await.pop()?;

    Some(Limits::of_entries(&entries.ok()?))
}
