//! Reads topicctl's topics and ACLs, and checks that they match their `cluster.yaml`.

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;

use super::super::desired_state::DesiredState;
use super::super::{Fault, Place};
use super::Document;
use super::common::{self, Rule};
use super::load::load;
use super::yaml::Node;
use crate::plan::topics::Definition;

/// What a `cluster.yaml` says about its cluster.
#[derive(Clone, Debug)]
struct Cluster {
    place: Place,
    /// Its name, environment and region.
    meta: [String; 3],
    id: Option<String>,
}

impl Cluster {
    fn of(node: Node<'_>) -> Self {
        let text = |node: Node<'_>| node.text().ok().map(str::to_owned);
        Self {
            place: node.get("spec").get("clusterID").place(),
            meta: ["name", "environment", "region"].map(|key| text(node.get("meta").get(key)).unwrap_or_default()),
            id: text(node.get("spec").get("clusterID")).filter(|id| !id.is_empty()),
        }
    }
}

/// Finds the cluster file of each topic or ACL file.
#[derive(Debug)]
pub struct Clusters {
    /// The first cluster file among the files that were read. It is the fallback.
    given: Option<Cluster>,
    /// A cache of the cluster files at `../cluster.yaml`, where topicctl looks for them.
    found: HashMap<PathBuf, Option<Cluster>>,
}

pub fn is_cluster(node: Node<'_>) -> bool {
    ["bootstrapAddrs", "zkAddrs", "clusterID"]
        .iter()
        .any(|key| node.get("spec").get(key).given().is_some())
}

impl Clusters {
    pub fn among(documents: &[Document<'_>]) -> Self {
        let given = documents
            .iter()
            .find(|document| document.kind.is_empty() && is_cluster(document.node));
        Self {
            given: given.map(|document| Cluster::of(document.node)),
            found: HashMap::new(),
        }
    }

    fn of(&mut self, node: Node<'_>) -> Result<Option<&Cluster>, Fault> {
        let path = node.place().file.with_file_name("..").join("cluster.yaml");
        if !self.found.contains_key(&path) {
            let file = path.exists().then(|| load(&path)).transpose()?;
            let cluster = file.and_then(|(file, documents)| Some(Cluster::of(Node::root(&file, documents.first()?))));
            self.found.insert(path.clone(), cluster);
        }
        Ok(self.found[&path].as_ref().or(self.given.as_ref()))
    }
}

pub fn read(node: Node<'_>, clusters: &mut Clusters, desired: &mut DesiredState) -> Result<(), Fault> {
    let meta = node.only(&["meta", "spec"])?.get("meta");
    let spec = node.get("spec");
    if is_cluster(node) {
        return Ok(());
    }

    meta.only(&[
        "name",
        "cluster",
        "environment",
        "region",
        "description",
        "labels",
        "consumers",
    ])?;

    if let Some(cluster) = clusters.of(node)? {
        for (key, expected) in ["cluster", "environment", "region"].into_iter().zip(&cluster.meta) {
            let actual = meta.get(key).optional_text()?.unwrap_or_default();
            if actual != expected {
                return Err(meta.get(key).fault(format!(
                    "{key} is '{actual}', but '{expected}' in {}",
                    cluster.place.file.display()
                )));
            }
        }
        if let Some(id) = &cluster.id {
            desired.cluster_id = Some((cluster.place.clone(), id.clone()));
        }
    }

    if spec.get("acls").given().is_none() {
        return topic(meta.get("name"), spec, desired);
    }
    for acl in spec.only(&["acls"])?.get("acls").items()? {
        add_acl(acl, desired)?;
    }
    Ok(())
}

fn topic(name: Node<'_>, spec: Node<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    spec.only(&[
        "partitions",
        "replicationFactor",
        "retentionMinutes",
        "settings",
        "placement",
        "migration",
    ])?;

    let missing = |key| spec.fault(format!("{key} is missing"));
    let partitions: i32 = spec.get("partitions").number(1)?.ok_or_else(|| missing("partitions"))?;
    let factor: i16 = spec
        .get("replicationFactor")
        .number(1)?
        .ok_or_else(|| missing("replicationFactor"))?;
    let configs = topic_configs(spec)?;

    let placement =
        spec.get("placement")
            .only(&["strategy", "picker", "staticAssignments", "staticRackAssignments"])?;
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
    desired.reach.partial_topics.insert(name.text()?.to_owned());
    common::add_topic(name, definition, desired)
}

/// Reads `settings`, and adds `retentionMinutes` as `retention.ms`.
fn topic_configs(spec: Node<'_>) -> Result<BTreeMap<String, String>, Fault> {
    let mut configs = common::configs(spec.get("settings"))?;

    let retention = spec.get("retentionMinutes");
    if let Some(minutes @ 1..) = retention.number(0_i32)? {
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
        let ids = brokers.items()?.into_iter().filter_map(|id| id.number(0).transpose());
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
    let resource = acl.only(&["resource", "operations"])?.get("resource");
    resource.only(&["type", "name", "patternType", "principal", "host", "permission"])?;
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
