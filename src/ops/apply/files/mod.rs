//! Gives each document to the reader of its format, and notes what no reader has understood.

mod common;
mod connectors;
mod foreign;
mod jikkou;
mod kustomize;
mod load;
mod placeholders;
mod strimzi;
#[cfg(test)]
mod tests;
mod topicctl;
mod yaml;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::Fault;
use super::desired_state::DesiredState;
pub use connectors::one_connector;
#[doc(hidden)]
pub use connectors::pasted_connector;
use load::Loaded;
use yaml::Node;

/// Stands in for the kind of a document that has none, and is about something else.
const UNKNOWN: &str = "unknown";
const KUSTOMIZATION: &str = "Kustomization";
/// The kinds that others refer to.
const REFERRED: [&str; 3] = ["Secret", "ConfigMap", "KafkaPrincipalRole"];

/// How the files are read.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// If the files name several clusters, the one whose documents count.
    pub cluster: Option<String>,
    /// The same for the Connect clusters of Strimzi's connectors.
    pub connect_cluster: Option<String>,
    /// A directory with a file `SECRET/KEY` for each password, as Kubernetes mounts them.
    pub secrets: Option<PathBuf>,
}

/// A resource, which may be an item of a list.
#[derive(Clone, Copy, Debug)]
struct Document<'a> {
    /// `kafka.strimzi.io`. Empty for Kubernetes' own kinds and for topicctl.
    group: &'a str,
    /// Empty for topicctl.
    kind: &'a str,
    node: Node<'a>,
    /// The annotations of Jikkou's list that it is in.
    inherited: Option<Node<'a>>,
}

impl<'a> Document<'a> {
    fn name(self) -> Node<'a> {
        self.node.get("metadata").get("name")
    }

    fn annotation(self, key: &'a str) -> Node<'a> {
        let own = self.node.get("metadata").get("annotations").get(key);
        own.given().or(self.inherited.map(|list| list.get(key))).unwrap_or(own)
    }

    /// Refuses a document that is still a template. Braces may be meant in JSON, in a schema, and in remarks.
    fn check_rendered(self) -> Result<(), Fault> {
        if load::is_json(&self.node.place().file) {
            return Ok(());
        }
        let metadata = self.node.get("metadata");
        let parts = match self.kind {
            "" | connectors::REST => vec![
                self.node.get("meta").get("name"),
                self.node.get("config"),
                self.node.get("spec"),
            ],
            _ => vec![
                metadata.get("name"),
                metadata.get("labels").get("strimzi.io/cluster"),
                self.node.get("spec"),
            ],
        };
        let is_jikkou = self.group.ends_with("jikkou.io");
        let is_template = |node: &Node<'_>| {
            let is_schema = self.kind == "SchemaRegistrySubject" && node.name() == "schema";
            let text = node.text().unwrap_or_default();
            if is_schema {
                text.trim_start().starts_with("{{")
            } else {
                load::has_template(text, is_jikkou)
            }
        };
        match parts.into_iter().flat_map(Node::descendants).find(is_template) {
            Some(node) => Err(load::template_fault(&node.place())),
            None => Ok(()),
        }
    }

    fn strimzi_cluster(self) -> Option<&'a str> {
        self.node
            .get("metadata")
            .get("labels")
            .get("strimzi.io/cluster")
            .text()
            .ok()
    }

    fn connect_cluster(self) -> Option<&'a str> {
        self.strimzi_cluster().filter(|_| self.kind == connectors::STRIMZI)
    }

    fn cluster(self) -> Option<&'a str> {
        match self.kind {
            "" if topicctl::is_cluster(self.node) => self.node.get("meta").get("name").text().ok(),
            "" => self.node.get("meta").get("cluster").text().ok(),
            "KafkaTopic" | "KafkaUser" => self.strimzi_cluster(),
            _ => None,
        }
    }
}

/// The documents that others refer to, by kind and name.
#[derive(Default)]
struct Named<'a>(BTreeMap<(&'a str, &'a str), Vec<Node<'a>>>);

impl<'a> Named<'a> {
    fn among(documents: &[Document<'a>]) -> Self {
        let mut named = Self::default();
        for document in documents.iter().filter(|document| REFERRED.contains(&document.kind)) {
            if let Ok(name) = document.name().text() {
                named.0.entry((document.kind, name)).or_default().push(document.node);
            }
        }
        named
    }

    /// Two of a name do no harm until somebody refers to them.
    fn get(&self, kind: &'a str, name: &'a str) -> Result<Option<Node<'a>>, Fault> {
        match self.0.get(&(kind, name)).map(Vec::as_slice) {
            Some([first, second, ..]) => Err(second.fault(format!("this {kind} is also in {}", first.place()))),
            found => Ok(found.and_then(|found| found.first().copied())),
        }
    }
}

/// Reads files, standard input for `-`, and the `.yaml`, `.yml` and `.json` files in and below directories.
///
/// # Errors
/// The first fault of each document.
pub fn read(paths: &[PathBuf], reading: &Reading) -> Result<DesiredState, Vec<Fault>> {
    let Loaded {
        files,
        mut faults,
        doubts,
        mut unparsed,
    } = Loaded::of(paths).map_err(|fault| vec![fault])?;
    let mut documents = Vec::new();
    for (file, all) in &files {
        let roots = all.iter().filter_map(|document| Node::root(file, document).given());
        faults.extend(roots.filter_map(|root| flatten(root, None, &mut documents).err()));
    }
    let mut wanted = DesiredState::default();
    wanted.reach.doubts = doubts;
    let names: Vec<&Path> = files.iter().map(|(file, _)| &**file).collect();
    faults.extend(kustomize::check(&documents, &names, &mut wanted));
    if !faults.is_empty() && documents.iter().any(|document| document.kind == KUSTOMIZATION) {
        // Its patches would be taken for second definitions.
        return Err(faults);
    }
    faults.extend(connectors::choose_cluster(&mut documents, reading).err());
    faults.extend(choose_cluster(&mut documents, reading.cluster.as_deref()).err());
    let (named, mut clusters) = (Named::among(&documents), topicctl::Clusters::among(&documents));
    let (mut skipped, mut has_any) = (BTreeSet::new(), false);
    for document in documents {
        let Some(format) = Format::of(document) else {
            wanted.reach.doubts.extend(foreign::doubt(document));
            match document.kind {
                UNKNOWN => unparsed.push(document.node.fault(NEEDS_KIND)),
                kind if REFERRED.contains(&kind) => {}
                kind => drop(skipped.insert(kind)),
            }
            continue;
        };
        has_any = true;
        wanted.reach.kinds.extend(foreign::kind_of(document.kind));
        let read = document.check_rendered().and_then(|()| match format {
            Format::Topicctl => topicctl::read(document.node, &mut clusters, &mut wanted),
            Format::Connector => connectors::read(document, &mut wanted),
            Format::Strimzi => strimzi::read(document, &named, reading, &mut wanted),
            Format::Jikkou => jikkou::read(document, &named, &mut wanted),
            Format::Alien => Err(document.node.get("apiVersion").fault(format!(
                "kt reads the {} of kafka.strimzi.io and kafka.jikkou.io, not that of '{}'",
                document.kind, document.group
            ))),
        });
        faults.extend(read.err());
    }
    if !has_any && faults.is_empty() {
        // Then these must be what the user means.
        faults.extend(wanted.reach.doubts.iter().map(|doubt| Fault(doubt.to_string())));
        faults.extend(unparsed);
    }
    if !skipped.is_empty() {
        let kinds = Vec::from_iter(skipped).join(", ");
        wanted
            .notes
            .push(format!("skipped, because kt does not apply them: {kinds}"));
    }
    wanted.notes.extend(wanted.reach.doubts.iter().map(ToString::to_string));
    if faults.is_empty() { Ok(wanted) } else { Err(faults) }
}

#[derive(Clone, Copy)]
enum Format {
    Topicctl,
    Connector,
    Strimzi,
    Jikkou,
    /// Another tool's, with the name of one of Strimzi's kinds.
    Alien,
}

impl Format {
    fn of(document: Document<'_>) -> Option<Self> {
        match (document.group, document.kind) {
            (_, "") => Some(Self::Topicctl),
            (_, kind) if REFERRED.contains(&kind) => None,
            ("kafka.strimzi.io", connectors::STRIMZI) | ("", connectors::REST) => Some(Self::Connector),
            ("kafka.strimzi.io", kind) if !strimzi::OTHER_KINDS.contains(&kind) => Some(Self::Strimzi),
            (group, _) if group.ends_with("jikkou.io") => Some(Self::Jikkou),
            (_, "KafkaTopic" | "KafkaUser" | connectors::STRIMZI) => Some(Self::Alien),
            _ => None,
        }
    }
}

const NEEDS_KIND: &str = "it needs apiVersion and kind, as for Strimzi and Jikkou, or meta, as for topicctl";

/// Adds a document, or the items of a list.
fn flatten<'a>(node: Node<'a>, list: Option<Document<'a>>, all: &mut Vec<Document<'a>>) -> Result<(), Fault> {
    let version = node.get("apiVersion").text().ok();
    let group = version.map(|version| version.split_once('/').map_or("", |(group, _)| group));
    let group = group.or(list.map(|list| list.group));
    let of_items = list.and_then(|list| list.kind.strip_suffix("List"));
    let kind = node
        .get("kind")
        .text()
        .ok()
        .or(of_items)
        .filter(|kind| !kind.is_empty());
    let is_our_group = group.is_some_and(|group| group == "kafka.strimzi.io" || group.ends_with("jikkou.io"));
    let is_ours = is_our_group || kind.and_then(foreign::kind_of).is_some();
    let is_topicctl =
        node.get("meta").is_map() && (node.get("spec").is_map() || node.get("meta").get("cluster").given().is_some());
    let (group, kind) = match (group, kind) {
        _ if kustomize::is_file(&node.place().file) => ("", KUSTOMIZATION),
        _ if list.is_none() && is_topicctl => ("", ""),
        _ if list.is_none() && connectors::is_connector(node) => ("", connectors::REST),
        (Some(group), Some(kind)) => (group, kind),
        _ if is_ours || node.get("spec").get("partitions").given().is_some() => return Err(node.fault(NEEDS_KIND)),
        _ => ("", UNKNOWN),
    };
    let of_list = list.filter(|list| list.group.ends_with("jikkou.io"));
    let document = Document {
        group,
        kind,
        node,
        inherited: of_list.map(|list| list.node.get("metadata").get("annotations")),
    };
    if !(kind.ends_with("List") && (is_ours || kind == "List" || node.get("items").is_list())) {
        if is_ours {
            node.entries()?;
        }
        all.push(document);
        return Ok(());
    }
    let items = node
        .only(&["apiVersion", "kind", "metadata", "items"])?
        .get("items")
        .items()?;
    items
        .into_iter()
        .try_for_each(|item| flatten(item, Some(document), all))
}

/// Files for several clusters must not end up in one.
fn choose_cluster(documents: &mut Vec<Document<'_>>, chosen: Option<&str>) -> Result<(), Fault> {
    let named: BTreeSet<&str> = documents.iter().filter_map(|document| document.cluster()).collect();
    let names = Vec::from_iter(named.iter().copied()).join(", ");
    match chosen {
        Some(name) if !named.contains(name) => {
            Err(Fault(format!("no file is for cluster '{name}'; they name: {names}")))
        }
        None if named.len() > 1 => Err(Fault(format!(
            "the files are for several clusters ({names}); choose one with --cluster"
        ))),
        _ => {
            documents.retain(|document| chosen.zip(document.cluster()).is_none_or(|(chosen, own)| chosen == own));
            Ok(())
        }
    }
}
