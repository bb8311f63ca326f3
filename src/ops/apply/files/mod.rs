//! Reads the files of `kt apply` into one [`DesiredState`].
//!
//! **A file that is not understood does not count as empty.** If it may define resources, it is recorded as a doubt,
//! and nothing of those kinds is then deleted. Read the modules in this order:
//!
//! 1. `load` finds and parses the files, and `yaml` is the parsed tree, in which each value knows its line.
//! 2. This file splits lists into documents, selects one cluster, and passes each document to the reader of its format.
//! 3. `strimzi`, `jikkou`, `topicctl` and `connectors` are the readers. They share `common` and `placeholders`.
//! 4. `foreign` and `kustomize` decide whether something that no reader accepts is a doubt.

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

/// The kind that stands for topicctl's documents, which declare none.
const TOPICCTL: &str = "";
/// The kind of a document that declares none, and has no known format.
const UNKNOWN: &str = "unknown";
const KUSTOMIZATION: &str = "Kustomization";
/// The kinds of documents that are only read when another document refers to them.
const REFERRED: [&str; 3] = ["Secret", "ConfigMap", "KafkaPrincipalRole"];

/// How the files are read.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// The Kafka cluster whose documents are applied, if the files name several.
    pub cluster: Option<String>,
    /// The Connect cluster whose Strimzi connectors are applied, if the files name several.
    pub connect_cluster: Option<String>,
    /// A directory with a file `SECRET/KEY` for each password, as Kubernetes mounts them.
    pub secrets: Option<PathBuf>,
}

/// One resource in a file: a YAML document, or an item of a list.
#[derive(Clone, Copy, Debug)]
struct Document<'a> {
    /// The API group, such as `kafka.strimzi.io`. Empty for Kubernetes' own kinds and for topicctl.
    group: &'a str,
    /// Empty for topicctl.
    kind: &'a str,
    node: Node<'a>,
    /// The annotations of the Jikkou list that contains this document.
    inherited: Option<Node<'a>>,
}

impl<'a> Document<'a> {
    fn name(self) -> Node<'a> {
        self.node.get("metadata").get("name")
    }

    fn annotation(self, key: &'a str) -> Node<'a> {
        let annotation = self.node.get("metadata").get("annotations").get(key);
        match self.inherited {
            Some(inherited) if annotation.given().is_none() => inherited.get(key),
            _ => annotation,
        }
    }

    /// Rejects a document that still has template syntax, such as `{{ .Values.name }}`.
    ///
    /// JSON files and free-form metadata may contain such braces legitimately, so they are not checked. The same holds
    /// for a schema, which counts as a template only if it begins with `{{`.
    fn check_rendered(self) -> Result<(), Fault> {
        if load::is_json(&self.node.place().file) {
            return Ok(());
        }

        let metadata = self.node.get("metadata");
        let parts = match self.kind {
            TOPICCTL | connectors::REST => vec![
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
        if self.kind == connectors::STRIMZI {
            self.strimzi_cluster()
        } else {
            None
        }
    }

    /// The name of the Kafka cluster that the document is for, if it names one.
    fn cluster(self) -> Option<&'a str> {
        match self.kind {
            TOPICCTL if topicctl::is_cluster(self.node) => self.node.get("meta").get("name").text().ok(),
            TOPICCTL => self.node.get("meta").get("cluster").text().ok(),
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

    /// Looks up a document. Duplicate names are a fault only here, when a document refers to them.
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
    for (file, roots) in &files {
        for root in roots.iter().filter_map(|root| Node::root(file, root).given()) {
            faults.extend(flatten(root, None, &mut documents).err());
        }
    }

    let mut desired = DesiredState::default();
    desired.reach.doubts = doubts;

    let file_paths: Vec<&Path> = files.iter().map(|(file, _)| &**file).collect();
    faults.extend(kustomize::check(&documents, &file_paths, &mut desired));
    if !faults.is_empty() && documents.iter().any(|document| document.kind == KUSTOMIZATION) {
        // Reading on would report the kustomization's patches as duplicate definitions.
        return Err(faults);
    }

    faults.extend(connectors::choose_cluster(&mut documents, reading).err());
    faults.extend(choose_cluster(&mut documents, reading.cluster.as_deref()).err());

    let named = Named::among(&documents);
    let mut clusters = topicctl::Clusters::among(&documents);
    let mut skipped_kinds = BTreeSet::new();
    let mut has_known_document = false;

    for document in documents {
        let Some(format) = Format::of(document) else {
            desired.reach.doubts.extend(foreign::doubt(document));
            match document.kind {
                UNKNOWN => unparsed.push(document.node.fault(NEEDS_KIND)),
                kind if REFERRED.contains(&kind) => {}
                kind => {
                    skipped_kinds.insert(kind);
                }
            }
            continue;
        };

        has_known_document = true;
        desired.reach.kinds.extend(foreign::kind_of(document.kind));
        let read = document.check_rendered().and_then(|()| match format {
            Format::Topicctl => topicctl::read(document.node, &mut clusters, &mut desired),
            Format::Connector => connectors::read(document, &mut desired),
            Format::Strimzi => strimzi::read(document, &named, reading, &mut desired),
            Format::Jikkou => jikkou::read(document, &named, &mut desired),
            Format::OtherTool => Err(document.node.get("apiVersion").fault(format!(
                "kt reads the {} of kafka.strimzi.io and kafka.jikkou.io, not that of '{}'",
                document.kind, document.group
            ))),
        });
        faults.extend(read.err());
    }

    if !has_known_document && faults.is_empty() {
        // No document was recognized, so the user must have meant the files that were not understood.
        faults.extend(desired.reach.doubts.iter().map(|doubt| Fault(doubt.to_string())));
        faults.extend(unparsed);
    }
    if !skipped_kinds.is_empty() {
        let kinds = skipped_kinds.into_iter().collect::<Vec<_>>().join(", ");
        desired
            .notes
            .push(format!("skipped, because kt does not apply them: {kinds}"));
    }
    desired
        .notes
        .extend(desired.reach.doubts.iter().map(ToString::to_string));
    if faults.is_empty() { Ok(desired) } else { Err(faults) }
}

#[derive(Clone, Copy)]
enum Format {
    Topicctl,
    Connector,
    Strimzi,
    Jikkou,
    /// A resource of another tool that uses the name of one of Strimzi's kinds.
    OtherTool,
}

impl Format {
    fn of(document: Document<'_>) -> Option<Self> {
        match (document.group, document.kind) {
            (_, TOPICCTL) => Some(Self::Topicctl),
            (_, kind) if REFERRED.contains(&kind) => None,
            ("kafka.strimzi.io", connectors::STRIMZI) | ("", connectors::REST) => Some(Self::Connector),
            ("kafka.strimzi.io", kind) if !strimzi::OTHER_KINDS.contains(&kind) => Some(Self::Strimzi),
            (group, _) if group.ends_with("jikkou.io") => Some(Self::Jikkou),
            (_, "KafkaTopic" | "KafkaUser" | connectors::STRIMZI) => Some(Self::OtherTool),
            _ => None,
        }
    }
}

const NEEDS_KIND: &str = "it needs apiVersion and kind, as for Strimzi and Jikkou, or meta, as for topicctl";

/// Determines the group and kind of a node, and adds it to `documents`. For a list, adds its items instead. `list` is
/// the list that contains `node`. An item may omit its group and kind: in a `KafkaTopicList`, it is a `KafkaTopic`.
fn flatten<'a>(node: Node<'a>, list: Option<Document<'a>>, documents: &mut Vec<Document<'a>>) -> Result<(), Fault> {
    let version = node.get("apiVersion").text().ok();
    let group = version.map(|version| version.split_once('/').map_or("", |(group, _)| group));
    let group = group.or(list.map(|list| list.group));
    let item_kind = list.and_then(|list| list.kind.strip_suffix("List"));
    let kind = node
        .get("kind")
        .text()
        .ok()
        .or(item_kind)
        .filter(|kind| !kind.is_empty());

    let is_our_group = group.is_some_and(|group| group == "kafka.strimzi.io" || group.ends_with("jikkou.io"));
    let is_ours = is_our_group || kind.and_then(foreign::kind_of).is_some();
    let is_topicctl =
        node.get("meta").is_map() && (node.get("spec").is_map() || node.get("meta").get("cluster").given().is_some());

    // The first three formats need no `apiVersion` and `kind`, and are recognized by their file name or their keys.
    let (group, kind) = match (group, kind) {
        _ if kustomize::is_file(&node.place().file) => ("", KUSTOMIZATION),
        _ if list.is_none() && is_topicctl => ("", TOPICCTL),
        _ if list.is_none() && connectors::is_connector(node) => ("", connectors::REST),
        (Some(group), Some(kind)) => (group, kind),
        _ if is_ours || node.get("spec").get("partitions").given().is_some() => return Err(node.fault(NEEDS_KIND)),
        _ => ("", UNKNOWN),
    };

    let jikkou_list = list.filter(|list| list.group.ends_with("jikkou.io"));
    let document = Document {
        group,
        kind,
        node,
        inherited: jikkou_list.map(|list| list.node.get("metadata").get("annotations")),
    };

    let is_list = kind.ends_with("List") && (is_ours || kind == "List" || node.get("items").is_list());
    if !is_list {
        if is_ours {
            // This fails unless the document is a map.
            node.entries()?;
        }
        documents.push(document);
        return Ok(());
    }

    let items = node
        .only(&["apiVersion", "kind", "metadata", "items"])?
        .get("items")
        .items()?;
    items
        .into_iter()
        .try_for_each(|item| flatten(item, Some(document), documents))
}

/// Keeps the documents of the `chosen` cluster, and those that name none. Fails if the files are for several clusters
/// and none is chosen, because they must not all be applied to one.
fn choose_cluster(documents: &mut Vec<Document<'_>>, chosen: Option<&str>) -> Result<(), Fault> {
    let named: BTreeSet<&str> = documents.iter().filter_map(|document| document.cluster()).collect();
    let names = named.iter().copied().collect::<Vec<_>>().join(", ");
    match chosen {
        Some(name) if !named.contains(name) => {
            Err(Fault(format!("no file is for cluster '{name}'; they name: {names}")))
        }
        None if named.len() > 1 => Err(Fault(format!(
            "the files are for several clusters ({names}); choose one with --cluster"
        ))),
        _ => {
            documents.retain(|document| {
                chosen
                    .zip(document.cluster())
                    .is_none_or(|(chosen, cluster)| chosen == cluster)
            });
            Ok(())
        }
    }
}
