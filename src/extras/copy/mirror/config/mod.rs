//! Parses an `mm2.properties` file into flows, like Kafka's `MirrorMakerConfig` and the configs of its connectors.
//!
//! A *flow* mirrors from one cluster to another, and its keys have a prefix such as `a->b.`. This file maps the keys to
//! the fields of a [`Flow`]. `keys` looks up and parses single values, `clients` builds the settings of the Kafka
//! clients, and `connector` builds a flow from a connector's config instead of a file.

mod clients;
mod connector;
mod keys;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use kt_client::props::Properties;
use kt_client::{ApiError, config_def};
use kt_common::harm::Consent;
use kt_formats::record::Compression;

pub(super) use self::clients::Side;
use self::keys::{Keys, Scope};
use super::hosted::Host;
use super::names::{Filter, Names};
use super::share::Share;
use crate::meter::Gauge;
use crate::mirror::Result;

const DEFAULT_POLICY: &str = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy";
const IDENTITY_POLICY: &str = "org.apache.kafka.connect.mirror.IdentityReplicationPolicy";
const OFFSETS_FACTOR: &str = "offset.storage.replication.factor";
const EXCLUDED_CONFIGS: &str = "follower.replication.throttled.replicas, leader.replication.throttled.replicas, \
    message.timestamp.difference.max.ms, log.message.timestamp.before.max.ms, log.message.timestamp.after.max.ms, \
    message.timestamp.type, unclean.leader.election.enable, min.insync.replicas";

/// A parsed `mm2.properties` file.
#[derive(Debug)]
pub struct Config {
    /// The flows that are enabled, or that at least write heartbeats.
    pub flows: Vec<Flow>,
    /// The keys of the file that have no effect.
    pub ignored: Vec<String>,
}

/// A compacted topic that a flow creates for itself.
#[derive(Clone, Debug)]
pub(super) struct InternalTopic {
    pub name: String,
    pub partitions: i32,
    pub replication_factor: i16,
    /// The config key that sets the replication factor, for error messages.
    pub factor_key: String,
    /// Whether superseded records are still useful. If not, the topic gets small segments, to be compacted sooner.
    pub keeps_history: bool,
}

/// How often some periodic work is done. `None` means that it is disabled.
pub(super) type Interval = Option<Duration>;

/// An enabled flow, as an edge in the graph of clusters that [`Flow::is_circular`] searches.
///
/// `from` and `to` are the names in the `clusters` list. The aliases in `names` may differ from them.
#[derive(Clone, Debug)]
struct Link {
    from: String,
    to: String,
    names: Names,
}

/// The settings for mirroring from one cluster to another.
#[derive(Debug)]
pub struct Flow {
    /// Whether the flow copies topics. A flow that is not enabled only writes heartbeats.
    pub is_enabled: bool,
    /// The Connect worker, if the flow runs as a connector.
    pub(super) host: Option<Host>,
    /// The partitions to copy, if the flow is one task of a source connector.
    pub(super) task_partitions: Option<Share>,
    /// The groups to translate, if the flow is one task of a checkpoint connector.
    pub(super) task_groups: Option<Share>,
    pub(super) names: Names,
    /// All enabled flows of the file.
    links: Vec<Link>,
    /// A hash of the settings that select and name the topics. All processes in a group must have the same hash.
    pub(super) topics_hash: u32,
    pub gauge: Gauge,
    /// The harms that the user accepts.
    pub consent: Consent,
    pub(super) source: Side,
    pub(super) target: Side,
    /// The consumer group in the target, through which the processes of the flow divide the source's partitions.
    pub(super) group_id: String,

    pub(super) is_exactly_once: bool,
    /// Whether a partition without a position starts at its end (`auto.offset.reset=latest`).
    pub(super) starts_at_end: bool,
    pub(super) codec: Option<Compression>,
    pub(super) replication_factor: i16,
    /// Selects the groups whose offsets are translated.
    pub(super) groups: Filter,
    /// Selects the topic configs that are copied.
    pub(super) configs: Filter,

    /// The topic that stores the positions, which say how far each partition has been copied.
    pub(super) offsets: InternalTopic,
    pub(super) checkpoints: InternalTopic,
    pub(super) heartbeats: InternalTopic,
    /// The offset-syncs topic, unless offset syncs are disabled.
    pub(super) syncs: Option<InternalTopic>,
    pub(super) has_syncs_in_target: bool,

    pub(super) refresh_topics: Interval,
    pub(super) sync_configs: Interval,
    pub(super) sync_acls: Interval,
    /// Whether copies get the ACLs of their source, even if another task of the connector repeats the sync.
    pub(super) copies_acls: bool,
    pub(super) emit_heartbeats: Interval,
    pub(super) emit_checkpoints: Interval,
    pub(super) sync_groups: Interval,
}

impl Config {
    /// Parses the properties. If `targets` is not empty, only the flows to those clusters are kept.
    ///
    /// # Errors
    /// A value is invalid or names a Java class, a cluster is unknown or has no servers, or there is nothing to do.
    pub fn new(props: &Properties, targets: &[String]) -> Result<Self> {
        let keys = Keys::new(config_def::effective(props)?);
        let aliases = cluster_aliases(&keys, targets)?;
        keys.refuse_classes()?;

        let mut flows = Vec::new();
        for source in &aliases {
            for target in aliases.iter().filter(|target| *target != source) {
                flows.push(Flow::new(&keys, source, target)?);
            }
        }

        // The links also include the flows that `targets` excludes, because another process may run them.
        let links: Vec<_> = flows
            .iter()
            .filter(|flow| flow.is_enabled)
            .map(|flow| Link {
                from: flow.source.alias.clone(),
                to: flow.target.alias.clone(),
                names: flow.names.clone(),
            })
            .collect();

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
            let source = &aliases[0];
            let target = &aliases[1];
            return Err(ApiError::kafka(format!(
                "no flow is enabled; for example: {source}->{target}.enabled = true"
            )));
        }
        let ignored = keys.ignored();
        Ok(Self { flows, ignored })
    }
}

/// Returns the distinct names in `clusters`. Fails if an enabled flow or `targets` names any other cluster.
fn cluster_aliases(keys: &Keys, targets: &[String]) -> Result<Vec<String>> {
    let mut aliases = config_def::list(keys.get("clusters").unwrap_or_default());
    let mut seen = HashSet::new();
    aliases.retain(|alias| !alias.is_empty() && seen.insert(alias.clone()));
    if aliases.len() < 2 {
        return Err(ApiError::kafka(
            "mirroring needs at least two clusters, for example: clusters = a, b",
        ));
    }

    let mut mentioned = keys.clusters_of_flows().chain(targets.iter().map(String::as_str));
    if let Some(unknown) = mentioned.find(|alias| !seen.contains(*alias)) {
        let known = aliases.join(", ");
        return Err(ApiError::kafka(format!(
            "'{unknown}' is not among the clusters: {known}"
        )));
    }
    Ok(aliases)
}

/// Hashes the settings that select and name the topics. The order within a list does not matter.
fn topics_hash(flow_keys: &Scope<'_>, names: &Names) -> u32 {
    let lists = [
        flow_keys.text("topics", ".*"),
        flow_keys.text("topics.exclude", ""),
        // The name of any one copy, such as `a.*`, shows the prefix that the copies get.
        names.remote("*"),
    ];
    let sets: [BTreeSet<_>; 3] = lists.map(|list| config_def::list(&list).into_iter().collect());
    crc32c::crc32c(serde_json::json!(sets).to_string().as_bytes())
}

/// Describes an internal topic with one partition. `kind` starts the key of its replication factor.
fn internal_topic(flow_keys: &Scope<'_>, name: String, kind: &str) -> Result<InternalTopic> {
    let factor_key = format!("{kind}.topic.replication.factor");
    Ok(InternalTopic {
        name,
        partitions: 1,
        replication_factor: flow_keys.count(&factor_key, 3)?,
        factor_key,
        keeps_history: false,
    })
}

/// Describes the topic that stores how far each partition has been copied.
fn offsets_topic(storage_keys: &Scope<'_>, source: &str) -> Result<InternalTopic> {
    Ok(InternalTopic {
        name: storage_keys.text("offset.storage.topic", &format!("mm2-offsets.{source}.internal")),
        partitions: storage_keys.count("offset.storage.partitions", 25)?,
        replication_factor: storage_keys.count(OFFSETS_FACTOR, 3)?,
        factor_key: OFFSETS_FACTOR.to_owned(),
        keeps_history: false,
    })
}

fn group_filter(flow_keys: &Scope<'_>) -> Result<Filter> {
    Ok(Filter {
        include: flow_keys.patterns("groups", ".*")?,
        exclude: flow_keys.patterns("groups.exclude", "console-consumer-.*, connect-.*, __.*")?,
    })
}

fn config_filter(flow_keys: &Scope<'_>) -> Result<Filter> {
    Ok(Filter {
        // No key sets this pattern, so there is no key to name in an error.
        include: keys::patterns("", ".*")?,
        exclude: flow_keys.patterns("config.properties.exclude", EXCLUDED_CONFIGS)?,
    })
}

impl Flow {
    /// Reads the flow from the cluster named `source` to the one named `target`. The defaults are MirrorMaker 2's.
    fn new(keys: &Keys, source: &str, target: &str) -> Result<Self> {
        let prefix = format!("{source}->{target}.");

        // Each of these looks up a name under the first prefix, and then under the second. So `a->b.topics` wins over
        // `topics`.
        let flow_keys = keys.within([prefix.clone(), String::new()]);

        // The settings of MirrorMaker 2's workers belong to the target. A key with the target's prefix wins, except for
        // the storage topics, where MirrorMaker 2 prefers the key without a prefix.
        let worker_keys = keys.within([format!("{target}."), String::new()]);
        let storage_keys = keys.within([String::new(), format!("{target}.")]);

        // These aliases appear in topic names and positions. They do not rename the group or the offsets topic.
        let source_alias = flow_keys.text("source.cluster.alias", source);
        let target_alias = flow_keys.text("target.cluster.alias", target);
        let names = Self::names(&flow_keys, &source_alias, &target_alias)?;
        let topics_hash = topics_hash(&flow_keys, &names);

        let has_syncs_in_target = flow_keys.choice("offset-syncs.topic.location", &["source", "target"])? == "target";
        // The offset-syncs topic is named after the cluster that does not store it.
        let syncs_name = if has_syncs_in_target {
            names.offset_syncs(&names.source)
        } else {
            names.offset_syncs(&names.target)
        };
        let syncs = InternalTopic {
            keeps_history: true,
            ..internal_topic(&flow_keys, syncs_name, "offset-syncs")?
        };
        let has_syncs = flow_keys.boolean("emit.offset-syncs.enabled", true)?;

        let support = worker_keys.choice("exactly.once.source.support", &["disabled", "preparing", "enabled"])?;
        let is_exactly_once = support == "enabled";
        let mut source_side = Side::new(keys, &prefix, "source", source);
        let starts_at_end = source_side.prepare_reading(is_exactly_once);
        let target_side = Side::new(keys, &prefix, "target", target);
        let group_id = worker_keys.text("group.id", &format!("{source}-mm2"));

        let sync_acls = flow_keys.interval_seconds("sync.topic.acls", true, 600)?;
        let emit_checkpoints = flow_keys.interval_seconds("emit.checkpoints", true, 60)?;
        let sync_groups = flow_keys.interval_seconds("sync.group.offsets", false, 60)?;
        if !has_syncs && sync_groups.is_some() {
            return Err(ApiError::kafka(format!(
                "{prefix}sync.group.offsets.enabled needs emit.offset-syncs.enabled"
            )));
        }

        Ok(Self {
            is_enabled: keys.within([prefix]).boolean("enabled", false)?,
            host: None,
            task_partitions: None,
            task_groups: None,
            links: Vec::new(),
            topics_hash,
            gauge: Gauge::default(),
            consent: Consent::default(),
            group_id,
            is_exactly_once,
            starts_at_end,
            codec: target_side.codec(),
            source: source_side,
            target: target_side,
            replication_factor: flow_keys.count("replication.factor", 2)?,
            groups: group_filter(&flow_keys)?,
            configs: config_filter(&flow_keys)?,
            offsets: offsets_topic(&storage_keys, source)?,
            checkpoints: internal_topic(&flow_keys, names.checkpoints(), "checkpoints")?,
            heartbeats: internal_topic(&flow_keys, super::names::HEARTBEATS.to_owned(), "heartbeats")?,
            syncs: has_syncs.then_some(syncs),
            has_syncs_in_target,
            refresh_topics: flow_keys.interval_seconds("refresh.topics", true, 600)?,
            sync_configs: flow_keys.interval_seconds("sync.topic.configs", true, 600)?,
            sync_acls,
            copies_acls: sync_acls.is_some(),
            emit_heartbeats: flow_keys.interval_seconds("emit.heartbeats", true, 1)?,
            emit_checkpoints,
            sync_groups,
            names,
        })
    }

    fn names(flow_keys: &Scope<'_>, source: &str, target: &str) -> Result<Names> {
        let separator = flow_keys.text("replication.policy.separator", ".");
        // With an empty alias and an empty separator, the prefix is empty, so the copies keep their names.
        let has_empty_prefix = source.is_empty() && separator.is_empty();
        if !separator.is_empty() && source.contains(&separator) {
            return Err(ApiError::kafka(format!(
                "the name of cluster '{source}' must not contain replication.policy.separator ('{separator}'), \
                 or records could be copied in a loop"
            )));
        }

        let applies_to_internal_topics =
            flow_keys.boolean("replication.policy.internal.topic.separator.enabled", true)?;
        let internal_separator = if applies_to_internal_topics {
            separator.clone()
        } else {
            ".".to_owned()
        };

        Ok(Names {
            source: source.to_owned(),
            target: target.to_owned(),
            internal_separator,
            // Without a prefix, the separator is still needed to recognize names such as `a.heartbeats`.
            separator: if has_empty_prefix { ".".to_owned() } else { separator },
            keeps_names: has_empty_prefix
                || flow_keys.text("replication.policy.class", DEFAULT_POLICY) == IDENTITY_POLICY,
            topics: Filter {
                include: flow_keys.patterns("topics", ".*")?,
                exclude: flow_keys.patterns("topics.exclude", r"mm2.*\.internal, .*\.replica, __.*")?,
            },
            exclusions: config_def::list(&flow_keys.text("topics.exclude", "")),
            copies_heartbeats: flow_keys.boolean("heartbeats.replication.enabled", true)?,
        })
    }

    /// Whether other flows would bring the records of a topic back to the source, where this flow would copy them
    /// again. That can happen if the copies keep their names, or if aliases hide where a topic comes from.
    pub(super) fn is_circular(&self, topic: &str) -> bool {
        // The search follows the topic from cluster to cluster, with the name that it has in each.
        let mut visited = HashSet::from([&self.target.alias]);
        let mut pending = vec![(&self.target.alias, self.names.remote(topic))];

        while let Some((cluster, name)) = pending.pop() {
            for link in &self.links {
                if link.from != *cluster || !link.names.copies(&name) {
                    continue;
                }

                let next_name = link.names.remote(&name);
                if link.to == self.source.alias {
                    if self.names.copies(&next_name) {
                        return true;
                    }
                } else if visited.insert(&link.to) {
                    pending.push((&link.to, next_name));
                }
            }
        }
        false
    }

    /// The name of the connector in the keys of the positions.
    pub(super) fn connector(&self) -> &str {
        self.host
            .as_ref()
            .map_or("MirrorSourceConnector", |host| &host.connector)
    }

    /// Tells the worker, if there is one, that the flow writes to a topic.
    pub(super) fn report_topic_use(&self, topic: &str) {
        if let Some(host) = &self.host {
            host.hooks.uses(topic);
        }
    }

    /// Tells the worker, if there is one, that the flow has written a heartbeat or a checkpoint. `partition` is the
    /// Connect source partition, for which the worker then stores an offset.
    pub(super) fn report_written(&self, partition: serde_json::Value) {
        if let Some(host) = &self.host {
            host.hooks.has_written(partition);
        }
    }

    /// How often a checkpoint connector polls for new topics and groups.
    pub(super) fn checkpoint_interval(&self) -> Duration {
        const LONGEST: Duration = Duration::from_secs(60);
        [self.emit_checkpoints, self.sync_groups]
            .into_iter()
            .flatten()
            .fold(LONGEST, Duration::min)
    }

    /// The cluster that has the offset syncs.
    pub(super) fn side_of_syncs(&self) -> &Side {
        if self.has_syncs_in_target {
            &self.target
        } else {
            &self.source
        }
    }

    /// Prefixes an error with the name of the flow.
    pub(super) fn with_name(&self, e: &crate::Error) -> ApiError {
        ApiError::kafka(format!("{self}: {e}"))
    }
}

impl std::fmt::Display for Flow {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}->{}", self.source.alias, self.target.alias)
    }
}
