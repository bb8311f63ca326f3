//! Finds the files, and gives each document to the reader of its format.

mod common;
mod connectors;
mod jikkou;
mod strimzi;
#[cfg(test)]
mod tests;
mod topicctl;
mod yaml;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_saphyr::Spanned;

use super::wanted::Wanted;
use super::{Fault, Place};
pub use connectors::one_connector;
use yaml::{Node, Yaml};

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

type File = (Arc<Path>, Vec<Spanned<Yaml>>);

/// A resource, which may be an item of a list.
#[derive(Clone, Copy, Debug)]
struct Document<'a> {
    /// `kafka.strimzi.io`. Empty for Kubernetes' own kinds and for topicctl.
    group: &'a str,
    /// Empty for topicctl.
    kind: &'a str,
    node: Node<'a>,
}

impl<'a> Document<'a> {
    fn name(self) -> Node<'a> {
        self.node.get("metadata").get("name")
    }

    fn annotation(self, key: &'a str) -> Node<'a> {
        self.node.get("metadata").get("annotations").get(key)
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
type Named<'a> = BTreeMap<(&'a str, &'a str), Node<'a>>;

/// Reads files, and in and below directories the `.yaml` and `.yml` files, and the `.json` files with connectors.
///
/// # Errors
/// The first fault of each document.
pub fn read(paths: &[PathBuf], reading: &Reading) -> Result<Wanted, Vec<Fault>> {
    let mut faults = Vec::new();
    let found = find(paths).map_err(|fault| vec![fault])?;
    // As a failed export leaves it. Every cluster would match.
    let is_empty = |path: &PathBuf| path.metadata().is_ok_and(|file| file.is_file() && file.len() == 0);
    if let Some(first) = found.first().filter(|_| found.iter().all(is_empty)) {
        return Err(vec![Fault(format!("{}: it is empty", first.display()))]);
    }
    let files = Vec::from_iter(
        found
            .iter()
            .filter_map(|path| load(path).map_err(|fault| faults.push(fault)).ok()),
    );
    let mut documents = Vec::new();
    for (file, all) in &files {
        let roots = all.iter().filter_map(|document| Node::root(file, document).given());
        faults.extend(roots.filter_map(|root| flatten(root, None, &mut documents).err()));
    }
    faults.extend(connectors::choose_cluster(&mut documents, reading).err());
    faults.extend(choose_cluster(&mut documents, reading.cluster.as_deref()).err());
    let mut named = Named::new();
    for document in documents
        .iter()
        .filter(|d| ["Secret", "ConfigMap", "KafkaPrincipalRole"].contains(&d.kind))
    {
        let other = document
            .name()
            .text()
            .ok()
            .and_then(|name| named.insert((document.kind, name), document.node));
        faults.extend(other.map(|other| {
            document
                .node
                .fault(format!("this {} is also in {}", document.kind, other.place()))
        }));
    }
    let (mut wanted, mut skipped) = (Wanted::default(), BTreeSet::new());
    let mut clusters = topicctl::Clusters::among(&documents);
    for document in documents {
        let read = match (document.group, document.kind) {
            (_, "") => topicctl::read(document.node, &mut clusters, &mut wanted),
            (_, "Secret" | "ConfigMap" | "KafkaPrincipalRole") => Ok(()),
            ("kafka.strimzi.io", connectors::STRIMZI) | ("", connectors::REST) => {
                connectors::read(document, &mut wanted)
            }
            ("kafka.strimzi.io", kind) if !strimzi::OTHER_KINDS.contains(&kind) => {
                strimzi::read(document, &named, reading, &mut wanted)
            }
            (group, _) if group.ends_with("jikkou.io") => jikkou::read(document, &named, &mut wanted),
            (group, "KafkaTopic" | "KafkaUser") => Err(document.node.get("apiVersion").fault(format!(
                "kt reads the {} of kafka.strimzi.io and kafka.jikkou.io, not that of '{group}'",
                document.kind
            ))),
            (_, kind) => {
                skipped.insert(kind);
                Ok(())
            }
        };
        faults.extend(read.err());
    }
    if !skipped.is_empty() {
        wanted.notes.push(format!(
            "left out, because kt does not apply them: {}",
            Vec::from_iter(skipped).join(", ")
        ));
    }
    if faults.is_empty() { Ok(wanted) } else { Err(faults) }
}

fn find(paths: &[PathBuf]) -> Result<Vec<PathBuf>, Fault> {
    let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
    for path in paths {
        let is_hidden =
            |entry: &walkdir::DirEntry| entry.depth() > 0 && entry.file_name().to_string_lossy().starts_with('.');
        let walk = walkdir::WalkDir::new(path).follow_links(true).sort_by_file_name();
        let mut count = 0;
        for entry in walk.into_iter().filter_entry(|entry| !is_hidden(entry)) {
            let entry = entry.map_err(|e| {
                let why = e.io_error().map_or_else(|| e.to_string(), ToString::to_string);
                Fault(format!("{}: {why}", e.path().unwrap_or(path).display()))
            })?;
            let extension = entry.path().extension().map(std::ffi::OsStr::to_ascii_lowercase);
            let is_meant = |extension: std::ffi::OsString| {
                extension == "yaml"
                    || extension == "yml"
                    || (extension == "json" && connectors::is_in_file(entry.path()))
            };
            if !entry.file_type().is_dir() && (entry.depth() == 0 || extension.is_some_and(is_meant)) {
                count += 1;
                let real = entry.path().canonicalize().unwrap_or_else(|_| entry.path().to_owned());
                found.extend(seen.insert(real).then(|| entry.into_path()));
            }
        }
        if count == 0 {
            return Err(Fault(format!(
                "{}: there is no .yaml or .yml file in it, and no .json file with a connector",
                path.display()
            )));
        }
    }
    Ok(found)
}

fn load(path: &Path) -> Result<File, Fault> {
    parse(
        path,
        &kt_formats::text::read_file(path).map_err(|e| Fault(e.to_string()))?,
    )
}

fn parse(path: &Path, text: &str) -> Result<File, Fault> {
    let file: Arc<Path> = path.into();
    // YAML would accept more, and explain less. Braces in its strings are no template.
    if path
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("json"))
    {
        kt_formats::text::json::check(text).map_err(|e| Fault(format!("{}: {e}", path.display())))?;
        return Ok((file.clone(), yaml::parse(&file, text)?));
    }
    // Jikkou's files name their own directory like this, which is where kt looks first.
    let text = text.replace("{{ resource.directoryPath }}", ".");
    let marks: &[&str] = if text.contains("jikkou.io") {
        &["{{", "{%"]
    } else {
        &["{{ ", "{{-", "{% ", "{%-"]
    };
    for (line, content) in (1..)
        .zip(text.lines())
        .filter(|(_, content)| !content.trim_start().starts_with('#'))
    {
        let place = || Place {
            file: file.clone(),
            line,
        };
        if marks.iter().any(|mark| content.contains(mark)) {
            return Err(place().fault(
                "it is a Jinja or Helm template; render it first, as with 'jikkou prepare' or 'helm template'",
            ));
        }
        // YAML takes these for a part of a key or value.
        let mut indentation = content
            .chars()
            .take_while(|c| c.is_whitespace() || *c == '-' || kt_formats::text::is_invisible(*c));
        if indentation.any(|c| !c.is_ascii()) {
            return Err(
                place().fault("it is indented with a no-break space or an invisible character; use plain spaces")
            );
        }
    }
    let documents = yaml::parse(&file, &text)?;
    Ok((file, documents))
}

/// Adds a document, or the items of a list.
fn flatten<'a>(node: Node<'a>, list: Option<Document<'a>>, all: &mut Vec<Document<'a>>) -> Result<(), Fault> {
    node.entries()?;
    if list.is_none() && node.get("meta").given().is_some() {
        all.push(Document {
            group: "",
            kind: "",
            node,
        });
        return Ok(());
    }
    if list.is_none() && connectors::is_rest(node) {
        all.push(Document {
            group: "",
            kind: connectors::REST,
            node,
        });
        return Ok(());
    }
    let group = node
        .get("apiVersion")
        .optional_text()?
        .map(|version| version.split_once('/').map_or("", |(group, _)| group));
    let of_items = list.and_then(|list| list.kind.strip_suffix("List"));
    let kind = node
        .get("kind")
        .optional_text()?
        .or(of_items)
        .filter(|kind| !kind.is_empty());
    let (Some(group), Some(kind)) = (group.or(list.map(|list| list.group)), kind) else {
        return Err(node.fault("it needs apiVersion and kind, as for Strimzi and Jikkou, or meta, as for topicctl"));
    };
    let document = Document { group, kind, node };
    if !kind.ends_with("List") {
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
