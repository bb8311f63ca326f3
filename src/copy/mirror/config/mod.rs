//! Reads an `mm2.properties` (Kafka: `MirrorMakerConfig`, and the configs of the three connectors).

mod clients;
mod connector;
mod keys;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use kt_client::props::Properties;
use kt_client::{ApiError, config_def};
use kt_formats::record::Compression;

pub(super) use self::clients::Side;
use self::keys::Keys;
use super::hosted::Host;
use super::names::{Filter, Names};
use super::share::Share;
use crate::Result;
use crate::meter::Gauge;

const DEFAULT_POLICY: &str = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy";
const IDENTITY_POLICY: &str = "org.apache.kafka.connect.mirror.IdentityReplicationPolicy";
const OFFSETS_FACTOR: &str = "offset.storage.replication.factor";
const EXCLUDED_CONFIGS: &str = "follower.replication.throttled.replicas, leader.replication.throttled.replicas, \
    message.timestamp.difference.max.ms, log.message.timestamp.before.max.ms, log.message.timestamp.after.max.ms, \
    message.timestamp.type, unclean.leader.election.enable, min.insync.replicas";

#[derive(Debug)]
pub struct Config {
    /// Those that are enabled or have heartbeats.
    pub flows: Vec<Flow>,
    /// The keys of the file that have no effect.
    pub ignored: Vec<String>,
}

/// A compacted topic that a flow creates for itself.
#[derive(Clone, Debug)]
pub(super) struct Internal {
    pub name: String,
    pub partitions: i32,
    pub replication_factor: i16,
    /// The key that sets it.
    pub factor_key: String,
    /// Whether old records are of use, so that compaction should not be hastened.
    pub keeps_history: bool,
}

/// How often something is done. `None` is never.
pub(super) type Every = Option<Duration>;

/// A flow, between the clusters as the file calls them. `names` may have other aliases.
#[derive(Clone, Debug)]
struct Link {
    from: String,
    to: String,
    names: Names,
}

/// From one cluster to another.
#[derive(Debug)]
pub struct Flow {
    /// Otherwise it only writes heartbeats.
    pub is_enabled: bool,
    /// The worker, if it is a connector.
    pub(super) host: Option<Host>,
    /// What a task is limited to.
    pub(super) own_partitions: Option<Share>,
    pub(super) own_groups: Option<Share>,
    pub(super) names: Names,
    /// All enabled flows of the file.
    links: Vec<Link>,
    /// Stands for the keys that choose and name its topics. Processes that share a group must have the same.
    pub(super) choice: u32,
    #[doc(hidden)]
    pub gauge: Gauge,
    pub(super) source: Side,
    pub(super) target: Side,
    pub(super) group_id: String,

    pub(super) is_exactly_once: bool,
    pub(super) starts_at_end: bool,
    pub(super) codec: Option<Compression>,
    pub(super) replication_factor: i16,
    pub(super) groups: Filter,
    pub(super) configs: Filter,
    pub(super) offsets: Internal,
    pub(super) checkpoints: Internal,
    pub(super) heartbeats: Internal,
    pub(super) syncs: Option<Internal>,
    pub(super) has_syncs_in_target: bool,
    pub(super) refresh_topics: Every,
    pub(super) sync_configs: Every,
    pub(super) sync_acls: Every,
    pub(super) emit_heartbeats: Every,
    pub(super) emit_checkpoints: Every,
    pub(super) sync_groups: Every,
}

impl Config {
    /// With `targets`, it only has the flows to those clusters.
    ///
    /// # Errors
    /// A value is invalid or names a Java class, a cluster is unknown or has no servers, or there is nothing to do.
    pub fn new(props: &Properties, targets: &[String]) -> Result<Self> {
        let keys = Keys::new(config_def::effective(props)?);
        let mut aliases = config_def::list(keys.get("clusters").unwrap_or_default());
        let mut seen = HashSet::new();
        aliases.retain(|alias| !alias.is_empty() && seen.insert(alias.clone()));
        if aliases.len() < 2 {
            return Err(ApiError::kafka(
                "mirroring needs at least two clusters, for example: clusters = a, b",
            ));
        }
        let named = keys.clusters_of_flows().chain(targets.iter().map(String::as_str));
        if let Some(unknown) = named.into_iter().find(|alias| !seen.contains(*alias)) {
            let known = aliases.join(", ");
            return Err(ApiError::kafka(format!(
                "'{unknown}' is not among the clusters: {known}"
            )));
        }
        keys.refuse_classes()?;
        let mut flows = Vec::new();
        for source in &aliases {
            for target in aliases.iter().filter(|target| *target != source) {
                flows.push(Flow::new(&keys, source, target)?);
            }
        }
        let link = |flow: &Flow| Link {
            from: flow.source.alias.clone(),
            to: flow.target.alias.clone(),
            names: flow.names.clone(),
        };
        let links = Vec::from_iter(flows.iter().filter(|flow| flow.is_enabled).map(link));
        flows.retain(|flow| flow.is_enabled || flow.emit_heartbeats.is_some());
        flows.retain(|flow| targets.is_empty() || targets.contains(&flow.target.alias));
        for flow in &mut flows {
            flow.links.clone_from(&links);
            flow.target.validate()?;
            if flow.is_enabled {
                flow.source.validate()?;
            }
        }
        if flows.is_empty() {
            let (a, b) = (&aliases[0], &aliases[1]);
            return Err(ApiError::kafka(format!(
                "no flow is enabled; for example: {a}->{b}.enabled = true"
            )));
        }
        let ignored = keys.ignored();
        Ok(Self { flows, ignored })
    }
}

impl Flow {
    fn new(keys: &Keys, source: &str, target: &str) -> Result<Self> {
        let prefix = format!("{source}->{target}.");
        let own = keys.within([prefix.clone(), String::new()]);
        // These belong to the target. Only for the storage topics, MirrorMaker 2 prefers a key without a cluster.
        let worker = keys.within([format!("{target}."), String::new()]);
        let storage = keys.within([String::new(), format!("{target}.")]);
        // They rename topics and positions, but not what belongs to the workers: their group and their storage.
        let aliases = [
            own.text("source.cluster.alias", source),
            own.text("target.cluster.alias", target),
        ];
        let names = Self::names(&own, &aliases[0], &aliases[1])?;
        let choice = [
            own.text("topics", ".*"),
            own.text("topics.exclude", ""),
            names.remote("*"),
        ];
        let choice = choice.map(|list| BTreeSet::from_iter(config_def::list(&list)));
        let internal = |name: String, key: &str| -> Result<_> {
            let factor_key = format!("{key}.topic.replication.factor");
            Ok(Internal {
                name,
                partitions: 1,
                replication_factor: own.count(&factor_key, 3)?,
                factor_key,
                keeps_history: false,
            })
        };
        let has_syncs_in_target = own.choice("offset-syncs.topic.location", &["source", "target"])? == "target";
        let syncs = names.offset_syncs(if has_syncs_in_target {
            &names.source
        } else {
            &names.target
        });
        let syncs = Internal {
            keeps_history: true,
            ..internal(syncs, "offset-syncs")?
        };
        let has_syncs = own.switch("emit.offset-syncs.enabled", true)?;
        let support = worker.choice("exactly.once.source.support", &["disabled", "preparing", "enabled"])?;
        let (mut from, to) = (
            Side::new(keys, &prefix, "source", source),
            Side::new(keys, &prefix, "target", target),
        );
        let group_id = worker.text("group.id", &format!("{source}-mm2"));
        let emit_checkpoints = own.every("emit.checkpoints", true, 60)?;
        let sync_groups = own.every("sync.group.offsets", false, 60)?;
        if !has_syncs && sync_groups.is_some() {
            return Err(ApiError::kafka(format!(
                "{prefix}sync.group.offsets.enabled needs emit.offset-syncs.enabled"
            )));
        }
        Ok(Self {
            is_enabled: keys.within([prefix]).switch("enabled", false)?,
            host: None,
            own_partitions: None,
            own_groups: None,
            links: Vec::new(),
            choice: crc32c::crc32c(serde_json::json!(choice).to_string().as_bytes()),
            gauge: Gauge::default(),
            group_id,
            is_exactly_once: support == "enabled",
            starts_at_end: from.prepare_reading(support == "enabled"),
            codec: to.codec(),
            source: from,
            target: to,
            replication_factor: own.count("replication.factor", 2)?,
            groups: Filter {
                include: own.patterns("groups", ".*")?,
                exclude: own.patterns("groups.exclude", "console-consumer-.*, connect-.*, __.*")?,
            },
            configs: Filter {
                include: keys::patterns("", ".*")?,
                exclude: own.patterns("config.properties.exclude", EXCLUDED_CONFIGS)?,
            },
            offsets: Internal {
                name: storage.text("offset.storage.topic", &format!("mm2-offsets.{source}.internal")),
                partitions: storage.count("offset.storage.partitions", 25)?,
                replication_factor: storage.count(OFFSETS_FACTOR, 3)?,
                factor_key: OFFSETS_FACTOR.to_owned(),
                keeps_history: false,
            },
            checkpoints: internal(names.checkpoints(), "checkpoints")?,
            heartbeats: internal(super::names::HEARTBEATS.to_owned(), "heartbeats")?,
            syncs: has_syncs.then_some(syncs),
            has_syncs_in_target,
            refresh_topics: own.every("refresh.topics", true, 600)?,
            sync_configs: own.every("sync.topic.configs", true, 600)?,
            sync_acls: own.every("sync.topic.acls", true, 600)?,
            emit_heartbeats: own.every("emit.heartbeats", true, 1)?,
            emit_checkpoints,
            sync_groups,
            names,
        })
    }

    fn names(own: &keys::Scope<'_>, source: &str, target: &str) -> Result<Names> {
        let separator = own.text("replication.policy.separator", ".");
        // With neither, names stay as they are.
        let is_bare = source.is_empty() && separator.is_empty();
        if !separator.is_empty() && source.contains(&separator) {
            return Err(ApiError::kafka(format!(
                "the name of cluster '{source}' must not contain replication.policy.separator ('{separator}'), \
                 or records could be copied in a loop"
            )));
        }
        let is_everywhere = own.switch("replication.policy.internal.topic.separator.enabled", true)?;
        Ok(Names {
            source: source.to_owned(),
            target: target.to_owned(),
            internal_separator: if is_everywhere { &separator } else { "." }.to_owned(),
            separator: if is_bare { ".".to_owned() } else { separator },
            keeps_names: is_bare || own.text("replication.policy.class", DEFAULT_POLICY) == IDENTITY_POLICY,
            topics: Filter {
                include: own.patterns("topics", ".*")?,
                exclude: own.patterns("topics.exclude", r"mm2.*\.internal, .*\.replica, __.*")?,
            },
            copies_heartbeats: own.switch("heartbeats.replication.enabled", true)?,
        })
    }

    /// Whether the file's flows would bring the records of a topic back to the source, for this flow to copy them again. That
    /// happens if names are kept, or if aliases hide where a topic comes from.
    pub(super) fn is_circular(&self, topic: &str) -> bool {
        let mut reached = HashSet::from([&self.target.alias]);
        let mut open = vec![(&self.target.alias, self.names.remote(topic))];
        while let Some((cluster, name)) = open.pop() {
            for link in self
                .links
                .iter()
                .filter(|link| link.from == *cluster && link.names.copies(&name))
            {
                let name = link.names.remote(&name);
                if link.to != self.source.alias {
                    open.extend(reached.insert(&link.to).then_some((&link.to, name)));
                } else if self.names.copies(&name) {
                    return true;
                }
            }
        }
        false
    }

    /// The connector that the positions are stored for.
    pub(super) fn connector(&self) -> &str {
        self.host
            .as_ref()
            .map_or("MirrorSourceConnector", |host| &host.connector)
    }

    /// Tells the worker about a topic that is written to.
    pub(super) fn uses(&self, topic: &str) {
        self.host.iter().for_each(|host| host.hooks.uses(topic));
    }

    /// Tells the worker about a heartbeat or a checkpoint that is written.
    pub(super) fn has_written(&self, partition: serde_json::Value) {
        if let Some(host) = &self.host {
            host.hooks.has_written(partition);
        }
    }

    /// How often a connector for checkpoints looks for new topics and groups.
    pub(super) fn checkpoint_interval(&self) -> Duration {
        const LONGEST: Duration = Duration::from_secs(60);
        [self.emit_checkpoints, self.sync_groups]
            .into_iter()
            .flatten()
            .fold(LONGEST, Duration::min)
    }

    /// The cluster that has the offset syncs.
    pub(super) fn side_of_syncs(&self) -> &Side {
        match self.has_syncs_in_target {
            true => &self.target,
            false => &self.source,
        }
    }

    pub(super) fn blame(&self, e: &crate::Error) -> ApiError {
        ApiError::kafka(format!("{self}: {e}"))
    }
}

impl std::fmt::Display for Flow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}->{}", self.source.alias, self.target.alias)
    }
}
