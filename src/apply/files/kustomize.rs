//! Checks whether a `kustomization.yaml` makes it unsafe for `kt apply` to use the files as they are.
//!
//! `kt` does not run Kustomize, so [`check`] distinguishes three cases:
//!
//! - A kustomization patches or renames Kafka resources. That is a [`Fault`], which stops the apply.
//! - It adds resources that `kt` has not read. That is recorded as an `UnreadInput`, which prevents deletions.
//! - Any other kustomization is harmless.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::super::Fault;
use super::super::desired_state::DesiredState;
use super::foreign::{self, declared_kinds, kind_of};
use super::load::canonical;
use super::yaml::Node;
use super::{Document, KUSTOMIZATION};

/// The keys that rename every resource, or may change it in any way.
const RENAMES: [&str; 5] = ["namePrefix", "nameSuffix", "transformers", "components", "vars"];
/// The keys whose items change the resources that they name.
const PATCHES: [&str; 4] = ["patches", "patchesStrategicMerge", "patchesJson6902", "replacements"];
/// The keys that bring resources from elsewhere.
const GENERATORS: [&str; 2] = ["helmCharts", "generators"];

pub fn is_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_ascii_lowercase();
    ["kustomization.yaml", "kustomization.yml", "kustomization"]
        .iter()
        .any(|known| name == *known)
}

fn has_content(node: Node<'_>) -> bool {
    node.descendants()
        .iter()
        .any(|inner| inner.text().is_ok_and(|text| !text.is_empty()))
}

/// Whether a patch may apply to a resource that `kt` reads. A patch that names no kind applies to all.
fn may_patch_kafka(patch: Node<'_>, dir: &Path) -> bool {
    let mut kinds = Vec::new();
    for node in patch.descendants() {
        let Ok(text) = node.text() else { continue };
        if node.name() == "kind" {
            kinds.push(text.to_owned());
        }

        // A value is either the path of a patch file, or an inline patch.
        let file = if text.contains('\n') {
            None
        } else {
            kt_formats::text::read_file(dir.join(text)).ok()
        };
        let content = file.unwrap_or_else(|| text.to_owned());
        kinds.extend(declared_kinds(&content).into_iter().map(str::to_owned));
    }

    // The target of a patch may be a regular expression, such as `Kafka.*`.
    let is_pattern = |kind: &str| !kind.chars().all(char::is_alphanumeric);
    kinds.is_empty() || kinds.iter().any(|kind| kind_of(kind).is_some() || is_pattern(kind))
}

/// Returns the first key of a kustomization that may change the resources which `kt` reads.
fn modifying_key<'a>(node: Node<'a>, dir: &Path) -> Option<Node<'a>> {
    for key in RENAMES {
        if has_content(node.get(key)) {
            return Some(node.get(key));
        }
    }

    for key in PATCHES {
        let patches = node.get(key).items().unwrap_or_default();
        if patches.iter().any(|patch| may_patch_kafka(*patch, dir)) {
            return Some(node.get(key));
        }
    }

    // Strimzi's annotations can mark a resource as unmanaged.
    let annotations = node.get("commonAnnotations").entries().unwrap_or_default();
    annotations
        .into_iter()
        .find(|annotation| annotation.name().starts_with("strimzi.io/"))
}

/// Returns the entries of a kustomization's resources, each with its path. The path is `None` if it is not a local file
/// or directory.
fn resources(kustomization: Document<'_>) -> Vec<(Node<'_>, Option<PathBuf>)> {
    let node = kustomization.node;
    let file = node.place().file;
    let items = ["resources", "bases"]
        .into_iter()
        .flat_map(|key| node.get(key).items().unwrap_or_default());
    let path = |item: Node<'_>| file.with_file_name(item.text().ok()?).canonicalize().ok();
    items.map(|item| (item, path(item))).collect()
}

/// Returns a fault for each kustomization that changes resources which `kt` has read. Adds unread inputs and notes
/// to `desired`. `files` are all files that were read.
pub fn check(documents: &[Document<'_>], files: &[&Path], desired: &mut DesiredState) -> Vec<Fault> {
    let kustomizations: Vec<Document<'_>> = documents
        .iter()
        .copied()
        .filter(|document| document.kind == KUSTOMIZATION)
        .collect();
    if kustomizations.is_empty() {
        return Vec::new();
    }

    let read_files: BTreeSet<_> = files.iter().map(|file| canonical(file)).collect();
    let kafka_files: BTreeSet<_> = documents
        .iter()
        .filter(|document| kind_of(document.kind).is_some())
        .map(file_of)
        .collect();

    let mut faults = Vec::new();
    let mut listed_anywhere = Vec::new();
    for kustomization in &kustomizations {
        let node = kustomization.node;
        let place = node.place();
        let dir = place
            .file
            .parent()
            .filter(|dir| !dir.as_os_str().is_empty())
            .unwrap_or(Path::new("."));
        let render_advice = format!("use 'kubectl kustomize {} | kt apply -'", dir.display());

        let listed = check_resources(*kustomization, &read_files, &render_advice, desired);
        listed_anywhere.extend(listed.iter().cloned());

        let included = with_nested_resources(listed, &kustomizations);
        if let Some(key) = modifying_key(node, dir)
            && kafka_files.iter().any(|file| is_within(file, &included))
        {
            let name = key.name();
            faults.push(key.fault(format!(
                "{name} changes what the files mean, and kt does not follow it; {render_advice}"
            )));
        }
    }

    // Kustomize would ignore a file in its directory that it does not list, but `kt` applies it.
    let dirs: Vec<_> = kustomizations
        .iter()
        .filter_map(|kustomization| Some(file_of(kustomization).parent()?.to_owned()))
        .collect();
    for file in &kafka_files {
        if is_within(file, &dirs) && !is_within(file, &listed_anywhere) {
            desired.notes.push(format!(
                "{}: no kustomization lists it, but kt applies it",
                file.display()
            ));
        }
    }
    faults
}

/// Records the resources and generators of a kustomization that `kt` has not read. Returns the local paths that it
/// lists. `render_advice` says how to run Kustomize.
fn check_resources(
    kustomization: Document<'_>,
    read_files: &BTreeSet<PathBuf>,
    render_advice: &str,
    desired: &mut DesiredState,
) -> Vec<PathBuf> {
    let unread_inputs = &mut desired.reach.unread_inputs;

    let mut listed = Vec::new();
    for (item, path) in resources(kustomization) {
        let was_read = path
            .as_ref()
            .is_some_and(|path| read_files.iter().any(|file| file.starts_with(path)));
        if !was_read {
            let advice = format!("kt has not read this resource of the kustomization; {render_advice}");
            unread_inputs.push(foreign::may_define_anything(item.place(), advice));
        }
        listed.extend(path);
    }

    for key in GENERATORS {
        let generator = kustomization.node.get(key);
        if has_content(generator) {
            let advice = format!("kt does not run the {key} of a kustomization; {render_advice}");
            unread_inputs.push(foreign::may_define_anything(generator.place(), advice));
        }
    }
    listed
}

/// Adds the resources of the kustomizations within `paths`, transitively.
fn with_nested_resources(mut paths: Vec<PathBuf>, kustomizations: &[Document<'_>]) -> Vec<PathBuf> {
    // Each round follows one level, and there cannot be more levels than kustomizations.
    for _ in 0..kustomizations.len() {
        let nested: Vec<PathBuf> = kustomizations
            .iter()
            .filter(|other| is_within(&file_of(other), &paths))
            .flat_map(|other| resources(*other))
            .filter_map(|(_, path)| path)
            .collect();

        paths.extend(nested);
        paths.sort();
        paths.dedup();
    }
    paths
}

fn file_of(document: &Document<'_>) -> PathBuf {
    canonical(&document.node.place().file)
}

/// Whether a file is one of `paths`, or is below one of them.
fn is_within(file: &Path, paths: &[PathBuf]) -> bool {
    paths.iter().any(|path| file.starts_with(path))
}
