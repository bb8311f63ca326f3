//! topicctl's topics and ACLs, and the check that they belong to their `cluster.yaml`.

use std::collections::HashMap;
use std::path::PathBuf;

use super::super::desired_state::DesiredState;
use super::super::{Fault, Place};
use super::Document;
use super::common::{self, Rule};
use super::load::load;
use super::yaml::Node;
use crate::plan::topics::Definition;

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

#[derive(Debug)]
pub struct Clusters {
    given: Option<Cluster>,
    /// By the path at which topicctl would look.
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

pub fn read(node: Node<'_>, clusters: &mut Clusters, wanted: &mut DesiredState) -> Result<(), Fault> {
    let (meta, spec) = (node.only(&["meta", "spec"])?.get("meta"), node.get("spec"));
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
            let own = meta.get(key).optional_text()?.unwrap_or_default();
            if own != expected {
                return Err(meta.get(key).fault(format!(
                    "{key} is '{own}', but '{expected}' in {}",
                    cluster.place.file.display()
                )));
            }
        }
        if let Some(id) = &cluster.id {
            wanted.cluster_id = Some((cluster.place.clone(), id.clone()));
        }
    }
    match spec.get("acls").given() {
        Some(_) => spec
            .only(&["acls"])?
            .get("acls")
            .items()?
            .into_iter()
            .try_for_each(|acl| add_acl(acl, wanted)),
        None => topic(meta.get("name"), spec, wanted),
    }
}

fn topic(name: Node<'_>, spec: Node<'_>, wanted: &mut DesiredState) -> Result<(), Fault> {
    spec.only(&[
        "partitions",
        "replicationFactor",
        "retentionMinutes",
        "settings",
        "placement",
        "migration",
    ])?;
    let required = |key| spec.fault(format!("{key} is missing"));
    let mut definition = Definition {
        partitions: Some(
            spec.get("partitions")
                .number(1)?
                .ok_or_else(|| required("partitions"))?,
        ),
        replication_factor: Some(
            spec.get("replicationFactor")
                .number(1)?
                .ok_or_else(|| required("replicationFactor"))?,
        ),
        replicas: Vec::new(),
        configs: common::configs(spec.get("settings"))?,
    };
    let minutes = spec.get("retentionMinutes");
    if let Some(ms) = minutes.number(0_i32)?.filter(|n| *n > 0).map(|n| i64::from(n) * 60_000)
        && definition
            .configs
            .insert("retention.ms".to_owned(), ms.to_string())
            .is_some()
    {
        return Err(minutes.fault("retention.ms is in the settings, too; keep one of them"));
    }
    let placement =
        spec.get("placement")
            .only(&["strategy", "picker", "staticAssignments", "staticRackAssignments"])?;
    for brokers in placement.get("staticAssignments").items()? {
        let ids = brokers.items()?.into_iter().filter_map(|id| id.number(0).transpose());
        definition.replicas.push(ids.collect::<Result<_, _>>()?);
    }
    let fits = |count: usize, wanted: Option<i64>| i64::try_from(count).ok() == wanted;
    let is_whole = fits(definition.replicas.len(), definition.partitions.map(i64::from))
        && definition
            .replicas
            .iter()
            .all(|ids| fits(ids.len(), definition.replication_factor.map(i64::from)));
    if !definition.replicas.is_empty() && !is_whole {
        return Err(placement
            .get("staticAssignments")
            .fault("it needs a list for each partition, and a broker for each replica"));
    }
    match placement.get("strategy").optional_text()? {
        None | Some("any") => {}
        Some("static") => wanted.notes.push(format!(
            "{}: kt follows it only when it creates the topic",
            placement.place()
        )),
        Some(other) => wanted.notes.push(format!(
            "{}: kt ignores '{other}', and lets Kafka place the replicas",
            placement.place()
        )),
    }
    // topicctl warns of the configs that a file lacks, and leaves them.
    wanted.reach.partial_topics.insert(name.text()?.to_owned());
    common::add_topic(name, definition, wanted)
}

fn add_acl(acl: Node<'_>, wanted: &mut DesiredState) -> Result<(), Fault> {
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
    rule.add(common::principal(resource.get("principal"))?, wanted)
}
