//! Reads the files of `kt apply` into one [`DesiredState`]. They may be in the formats of Strimzi, Jikkou, topicctl and
//! Kafka Connect's REST API, and may be mixed with unrelated files. A [`Fault`] is an error in them.
//!
//! **A file that is not understood does not count as empty.** If it may define resources, it is recorded as an
//! `UnreadInput`, and nothing of those kinds is then deleted. Read the modules in this order:
//!
//! 1. `load` finds and parses the files, and `yaml` is the parsed tree, in which each value knows its line.
//! 2. This file splits lists into documents, selects one cluster, and passes each document to the reader of its format.
//! 3. `strimzi`, `jikkou`, `topicctl` and `connectors` are the readers. They share `common` and `placeholders`.
//! 4. `foreign` and `kustomize` decide whether something that no reader accepts may define resources.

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

pub use connectors::one_connector;
pub use connectors::pasted_connector;
use load::Loaded;
use yaml::Node;

use super::Fault;
use super::desired_state::DesiredState;

/// The kind that stands for topicctl's documents, which declare none.
const TOPICCTL: &str = "";
/// The kind of a document that declares none, and has no known format.
const UNKNOWN: &str = "unknown";
const KUSTOMIZATION: &str = "Kustomization";
/// The kinds of documents that are only read when another document refers to them.
const REFERENCED_KINDS: [&str; 3] = ["Secret", "ConfigMap", "KafkaPrincipalRole"];

/// The keys that a `spec` has in any of the formats with `metadata`.
const SPEC_KEYS: [&str; 19] = [
    "topicName",
    "partitions",
    "replicas",
    "config",
    "configs",
    "configMapRefs",
    "authentication",
    "authentications",
    "authorization",
    "quotas",
    "acls",
    "roles",
    "entity",
    "schemaType",
    "schema",
    "compatibilityLevel",
    "references",
    "class",
    "tasksMax",
];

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
    /// The declared kind, or a stand-in if the document declares none, such as `TOPICCTL` or `UNKNOWN`.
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
            Some(inherited) if annotation.is_missing() => inherited.get(key),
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

    /// Rejects a key of the resource that is indented under its free-form metadata, or its status. No reader looks
    /// there, so the resource would count as one without those settings.
    fn check_indentation(self) -> Result<(), Fault> {
        let metadata = self.node.get("metadata");
        let is_known = |entry: &Node<'_>| entry.name() == "spec" || SPEC_KEYS.contains(&entry.name());

        let in_metadata = metadata.entries().unwrap_or_default().into_iter().find(is_known);
        // Labels and annotations may have any name, but their values are text.
        let in_labels = ["labels", "annotations"]
            .into_iter()
            .flat_map(|key| metadata.get(key).entries().unwrap_or_default())
            .find(|entry| is_known(entry) && (entry.is_map() || entry.is_list()));
        // A status repeats keys of the spec, such as `topicName`.
        let in_status = self.node.get("status").get("spec").if_present();

        let Some(misplaced) = in_metadata.or(in_labels).or(in_status) else {
            return Ok(());
        };
        let key = misplaced.name();
        let place = if key == "spec" { "beside metadata" } else { "under spec" };
        Err(misplaced.fault(format!("'{key}' belongs {place}; check the indentation")))
    }

    /// The label `strimzi.io/cluster`. It names a Connect cluster on a connector, and a Kafka cluster otherwise.
    fn strimzi_cluster(self) -> Option<&'a str> {
        self.node
            .get("metadata")
            .get("labels")
            .get("strimzi.io/cluster")
            .text()
            .ok()
    }

    /// The name of the Connect cluster that the document is for, if it is a Strimzi connector that names one.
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

/// The documents that others refer to by name, such as the `Secret` with a user's password.
#[derive(Default)]
struct ReferencedDocuments<'a> {
    by_kind_and_name: BTreeMap<(&'a str, &'a str), Vec<Node<'a>>>,
}

impl<'a> ReferencedDocuments<'a> {
    fn among(documents: &[Document<'a>]) -> Self {
        let mut by_kind_and_name: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for document in documents
            .iter()
            .filter(|document| REFERENCED_KINDS.contains(&document.kind))
        {
            if let Ok(name) = document.name().text() {
                by_kind_and_name
                    .entry((document.kind, name))
                    .or_default()
                    .push(document.node);
            }
        }
        Self { by_kind_and_name }
    }

    /// Looks up a document. Duplicate names are a fault only here, when a document refers to them.
    fn get(&self, kind: &'a str, name: &'a str) -> Result<Option<Node<'a>>, Fault> {
        match self.by_kind_and_name.get(&(kind, name)).map(Vec::as_slice) {
            None | Some([]) => Ok(None),
            Some([only]) => Ok(Some(*only)),
            Some([first, second, ..]) => Err(second.fault(format!("this {kind} is also in {}", first.place()))),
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
        unread_inputs,
        unparsed,
    } = Loaded::of(paths).map_err(|fault| vec![fault])?;

    let mut documents = Vec::new();
    for (file, roots) in &files {
        for root in roots.iter().filter_map(|root| Node::root(file, root).if_present()) {
            faults.extend(flatten(root, None, &mut documents).err());
        }
    }

    let mut desired = DesiredState::default();
    desired.reach.unread_inputs = unread_inputs;

    let file_paths: Vec<&Path> = files.iter().map(|(file, _)| &**file).collect();
    faults.extend(kustomize::check(&documents, &file_paths, &mut desired));
    if !faults.is_empty() && documents.iter().any(|document| document.kind == KUSTOMIZATION) {
        // Reading on would report the kustomization's patches as duplicate definitions.
        return Err(faults);
    }

    // The first call selects the Connect cluster, and the second the Kafka cluster.
    faults.extend(connectors::choose_cluster(&mut documents, reading).err());
    faults.extend(choose_cluster(&mut documents, reading.cluster.as_deref()).err());

    read_documents(documents, reading, unparsed, &mut desired, &mut faults);
    desired
        .notes
        .extend(desired.reach.unread_inputs.iter().map(ToString::to_string));
    if faults.is_empty() { Ok(desired) } else { Err(faults) }
}

/// Passes each document to the reader of its format, which adds its resources to `desired`.
///
/// `unparsed` has the faults of files that seem unrelated to Kafka. They count only if no document is recognized.
fn read_documents(
    documents: Vec<Document<'_>>,
    reading: &Reading,
    mut unparsed: Vec<Fault>,
    desired: &mut DesiredState,
    faults: &mut Vec<Fault>,
) {
    let referenced = ReferencedDocuments::among(&documents);
    let mut clusters = topicctl::Clusters::among(&documents);
    let mut skipped_kinds = BTreeSet::new();
    let mut has_known_document = false;

    for document in documents {
        let Some(format) = Format::of(document) else {
            desired.reach.unread_inputs.extend(foreign::inspect_document(document));
            match document.kind {
                UNKNOWN => unparsed.push(document.node.fault(NEEDS_KIND)),
                kind if REFERENCED_KINDS.contains(&kind) => {}
                kind => {
                    skipped_kinds.insert(kind);
                }
            }
            continue;
        };

        has_known_document = true;
        desired.reach.kinds.extend(foreign::kind_of(document.kind));
        if let Err(fault) = document.check_rendered().and_then(|()| document.check_indentation()) {
            faults.push(fault);
            continue;
        }

        let result = match format {
            Format::Topicctl => topicctl::read(document.node, &mut clusters, desired),
            Format::Connector => connectors::read(document, desired),
            Format::Strimzi => strimzi::read(document, &referenced, reading, desired),
            Format::Jikkou => jikkou::read(document, &referenced, desired),
            Format::OtherTool => Err(document.node.get("apiVersion").fault(format!(
                "kt reads the {} of kafka.strimzi.io and kafka.jikkou.io, not that of '{}'",
                document.kind, document.group
            ))),
        };
        faults.extend(result.err());
    }

    if !has_known_document && faults.is_empty() {
        // No document was recognized, so the user must have meant the files that were not understood.
        faults.extend(desired.reach.unread_inputs.iter().map(|input| Fault(input.to_string())));
        faults.extend(unparsed);
    }
    if !skipped_kinds.is_empty() {
        let kinds = skipped_kinds.into_iter().collect::<Vec<_>>().join(", ");
        desired
            .notes
            .push(format!("skipped, because kt does not apply them: {kinds}"));
    }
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
    /// Returns `None` if no reader takes the document. The first arm that matches decides, so `OtherTool` gets only
    /// what is left of Strimzi's kinds.
    fn of(document: Document<'_>) -> Option<Self> {
        match (document.group, document.kind) {
            (_, TOPICCTL) => Some(Self::Topicctl),
            (_, kind) if REFERENCED_KINDS.contains(&kind) => None,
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
    let group = declared_group(node, list);
    let kind = declared_kind(node, list);

    let has_known_group = group.is_some_and(|group| group == "kafka.strimzi.io" || group.ends_with("jikkou.io"));
    let has_known_kind = kind.and_then(foreign::kind_of).is_some();
    let is_kafka_resource = has_known_group || has_known_kind;

    let meta = node.get("meta");
    let is_topicctl = meta.is_map() && (node.get("spec").is_map() || meta.get("cluster").is_present());
    let looks_like_topic = node.get("spec").get("partitions").is_present();

    // Kustomizations, topicctl's documents and connectors in the REST format need no `apiVersion` and `kind`. They are
    // recognized first, by their file name or their keys.
    let (group, kind) = match (group, kind) {
        _ if kustomize::is_file(&node.place().file) => ("", KUSTOMIZATION),
        _ if list.is_none() && is_topicctl => ("", TOPICCTL),
        _ if list.is_none() && connectors::is_connector(node) => ("", connectors::REST),
        (Some(group), Some(kind)) => (group, kind),
        _ if is_kafka_resource || looks_like_topic => return Err(node.fault(NEEDS_KIND)),
        _ => ("", UNKNOWN),
    };

    let jikkou_list = list.filter(|list| list.group.ends_with("jikkou.io"));
    let document = Document {
        group,
        kind,
        node,
        inherited: jikkou_list.map(|list| list.node.get("metadata").get("annotations")),
    };

    let is_list = kind.ends_with("List") && (is_kafka_resource || kind == "List" || node.get("items").is_list());
    if !is_list {
        if is_kafka_resource {
            // This fails unless the document is a map.
            node.entries()?;
        }
        documents.push(document);
        return Ok(());
    }

    let items = node
        .allow_only_keys(&["apiVersion", "kind", "metadata", "items"])?
        .get("items")
        .items()?;
    items
        .into_iter()
        .try_for_each(|item| flatten(item, Some(document), documents))
}

/// Returns the API group of a node, such as `kafka.strimzi.io` for `apiVersion: kafka.strimzi.io/v1`, or else its
/// list's.
fn declared_group<'a>(node: Node<'a>, list: Option<Document<'a>>) -> Option<&'a str> {
    let Ok(api_version) = node.get("apiVersion").text() else {
        return list.map(|list| list.group);
    };

    // Kubernetes' own kinds have only a version, such as `v1`.
    let (group, _version) = api_version.split_once('/').unwrap_or_default();
    Some(group)
}

/// Returns the kind of a node, or else the kind that the name of its list implies.
fn declared_kind<'a>(node: Node<'a>, list: Option<Document<'a>>) -> Option<&'a str> {
    let kind = match node.get("kind").text() {
        Ok(kind) => kind,
        Err(_) => list?.kind.strip_suffix("List")?,
    };
    if kind.is_empty() { None } else { Some(kind) }
}

/// Keeps the documents of the `chosen` cluster, and those that name none. Fails if the files are for several clusters
/// and none is chosen, because they must not all be applied to one.
fn choose_cluster(documents: &mut Vec<Document<'_>>, chosen: Option<&str>) -> Result<(), Fault> {
    let clusters: BTreeSet<&str> = documents.iter().filter_map(|document| document.cluster()).collect();
    let names = clusters.iter().copied().collect::<Vec<_>>().join(", ");

    match chosen {
        Some(name) if !clusters.contains(name) => {
            Err(Fault(format!("no file is for cluster '{name}'; they name: {names}")))
        }
        Some(name) => {
            documents.retain(|document| document.cluster().is_none_or(|cluster| cluster == name));
            Ok(())
        }
        None if clusters.len() > 1 => Err(Fault(format!(
            "the files are for several clusters ({names}); choose one with --cluster"
        ))),
        None => Ok(()),
    }
}
