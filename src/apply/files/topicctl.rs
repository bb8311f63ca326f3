//! Reads topicctl's topics and ACLs into the [`DesiredState`] of `kt apply`.
//!
//! topicctl keeps a `cluster.yaml` in the directory above a cluster's topic files. The `meta` of each topic or ACL file
//! must name the same cluster, environment and region, and `kt` checks that too. A [`Node`] is a YAML value with its
//! file and line, and a [`Fault`] is an error that points there.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};

use kt_changes::topics::changes::Definition;

use super::super::desired_state::DesiredState;
use super::super::{Fault, Place};
use super::Document;
use super::common::{self, Rule};
use super::load::load;
use super::yaml::Node;

/// What a `cluster.yaml` says about its cluster.
#[derive(Clone, Debug)]
struct Cluster {
    /// The file and line of its `clusterID`.
    place: Place,
    /// Its name, environment and region.
    meta: [String; 3],
    id: Option<String>,
}

impl Cluster {
    fn load_if_exists(path: &Path) -> Result<Option<Self>, Fault> {
        if !path.exists() {
            return Ok(None);
        }

        let (file, documents) = load(path)?;
        let Some(first) = documents.first() else {
            return Ok(None);
        };
        Ok(Some(Self::of(Node::root(&file, first))))
    }

    fn of(node: Node<'_>) -> Self {
        let text = |node: Node<'_>| node.text().ok().map(str::to_owned);
        Self {
            place: node.get("spec").get("clusterID").place(),
            meta: ["name", "environment", "region"].map(|key| text(node.get("meta").get(key)).unwrap_or_default()),
            id: text(node.get("spec").get("clusterID")).filter(|id| !id.is_empty()),
        }
    }

    /// Fails unless the `meta` of a topic or ACL file names this cluster, environment and region.
    fn check_meta(&self, meta: Node<'_>) -> Result<(), Fault> {
        for (key, expected) in ["cluster", "environment", "region"].into_iter().zip(&self.meta) {
            let actual = meta.get(key).optional_text()?.unwrap_or_default();
            if actual != expected {
                return Err(meta.get(key).fault(format!(
                    "{key} is '{actual}', but '{expected}' in {}",
                    self.place.file.display()
                )));
            }
        }
        Ok(())
    }
}

/// Finds the cluster file of each topic or ACL file.
#[derive(Debug)]
pub struct Clusters {
    /// The first cluster file among the files that were read. It is used if there is none at the usual path.
    fallback: Option<Cluster>,
    /// A cache of the cluster files at `../cluster.yaml`, where topicctl looks for them.
    by_path: HashMap<PathBuf, Option<Cluster>>,
}

/// Whether a document is a `cluster.yaml`, as opposed to a topic or a list of ACLs.
pub fn is_cluster(node: Node<'_>) -> bool {
    ["bootstrapAddrs", "zkAddrs", "clusterID"]
        .iter()
        .any(|key| node.get("spec").get(key).is_present())
}

impl Clusters {
    pub fn among(documents: &[Document<'_>]) -> Self {
        let first = documents
            .iter()
            .find(|document| document.kind == super::TOPICCTL && is_cluster(document.node));
        Self {
            fallback: first.map(|document| Cluster::of(document.node)),
            by_path: HashMap::new(),
        }
    }

    /// Returns the cluster file that belongs to the file of `node`.
    fn for_document(&mut self, node: Node<'_>) -> Result<Option<&Cluster>, Fault> {
        let path = node.place().file.with_file_name("..").join("cluster.yaml");
        if !self.by_path.contains_key(&path) {
            let cluster = Cluster::load_if_exists(&path)?;
            self.by_path.insert(path.clone(), cluster);
        }
        Ok(self.by_path[&path].as_ref().or(self.fallback.as_ref()))
    }
}

/// Adds the topic or the ACLs of one document to `desired`. A cluster document adds nothing itself: [`Clusters`] reads
/// it, for the check of the other documents.
pub fn read(node: Node<'_>, clusters: &mut Clusters, desired: &mut DesiredState) -> Result<(), Fault> {
    let meta = node.allow_only_keys(&["meta", "spec"])?.get("meta");
    let spec = node.get("spec");
    if is_cluster(node) {
        return Ok(());
    }

    meta.allow_only_keys(&[
        "name",
        "cluster",
        "environment",
        "region",
        "description",
        "labels",
        "consumers",
    ])?;

    if let Some(cluster) = clusters.for_document(node)? {
        cluster.check_meta(meta)?;
        if let Some(id) = &cluster.id {
            desired.cluster_id = Some((cluster.place.clone(), id.clone()));
        }
    }

    if spec.get("acls").is_missing() {
        return read_topic(meta.get("name"), spec, desired);
    }
    for acl in spec.allow_only_keys(&["acls"])?.get("acls").items()? {
        add_acl(acl, desired)?;
    }
    Ok(())
}

fn read_topic(name: Node<'_>, spec: Node<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    spec.allow_only_keys(&[
        "partitions",
        "replicationFactor",
        "retentionMinutes",
        "settings",
        "placement",
        "migration",
    ])?;

    let missing = |key| spec.fault(format!("{key} is missing"));
    let partitions: i32 = spec
        .get("partitions")
        .number_at_least(1)?
        .ok_or_else(|| missing("partitions"))?;
    let factor: i16 = spec
        .get("replicationFactor")
        .number_at_least(1)?
        .ok_or_else(|| missing("replicationFactor"))?;
    let configs = topic_configs(spec)?;

    let placement =
        spec.get("placement")
            .allow_only_keys(&["strategy", "picker", "staticAssignments", "staticRackAssignments"])?;
    let definition = Definition {
        partitions: Some(partitions),
        replication_factor: Some(factor),
        replicas: static_assignments(placement.get("staticAssignments"), partitions, factor)?,
        configs,
    };

    match placement.get("strategy").optional_text()? {
        None | Some("any") => {}
        Some("static") => desired.notes.push(format!(
            "{}: kt follows it only when it creates the topic",
            placement.place()
        )),
        Some(other) => desired.notes.push(format!(
            "{}: kt ignores '{other}', and lets Kafka place the replicas",
            placement.place()
        )),
    }

    // topicctl only warns about the configs that a file lacks, and does not reset them.
    desired
        .reach
        .topics_with_partial_configs
        .insert(name.text()?.to_owned());
    common::add_topic(name, definition, desired)
}

/// Reads `settings`, and adds `retentionMinutes` as `retention.ms`.
fn topic_configs(spec: Node<'_>) -> Result<BTreeMap<String, String>, Fault> {
    let mut configs = common::configs(spec.get("settings"))?;

    let retention = spec.get("retentionMinutes");
    // `retentionMinutes: 0` counts as not set.
    if let Some(minutes @ 1..) = retention.number_at_least(0_i32)? {
        if configs.contains_key("retention.ms") {
            return Err(retention.fault("retention.ms is in the settings, too; keep one of them"));
        }
        configs.insert("retention.ms".to_owned(), (i64::from(minutes) * 60_000).to_string());
    }
    Ok(configs)
}

/// Reads the brokers of each partition. The list must be either empty or complete.
fn static_assignments(node: Node<'_>, partitions: i32, factor: i16) -> Result<Vec<Vec<i32>>, Fault> {
    let mut replicas: Vec<Vec<i32>> = Vec::new();
    for brokers in node.items()? {
        let ids = brokers
            .items()?
            .into_iter()
            .filter_map(|id| id.number_at_least(0).transpose());
        replicas.push(ids.collect::<Result<_, _>>()?);
    }

    let is_complete = i32::try_from(replicas.len()) == Ok(partitions)
        && replicas.iter().all(|ids| i16::try_from(ids.len()) == Ok(factor));
    if !replicas.is_empty() && !is_complete {
        return Err(node.fault("it needs a list for each partition, and a broker for each replica"));
    }
    Ok(replicas)
}

fn add_acl(acl: Node<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    let resource = acl.allow_only_keys(&["resource", "operations"])?.get("resource");
    resource.allow_only_keys(&["type", "name", "patternType", "principal", "host", "permission"])?;
    let rule = Rule {
        resource_type: resource.get("type"),
        name: resource.get("name"),
        pattern_type: resource.get("patternType"),
        host: resource.get("host"),
        permission: resource.get("permission"),
        operations: acl.get("operations").items()?,
    };
    rule.add(common::principal(resource.get("principal"))?, desired)
}
