//! Kustomizations. `kt` does not follow them, so it has to know when one changes what the files mean.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::super::Fault;
use super::super::desired_state::DesiredState;
use super::foreign::{self, declared_kinds, kind_of};
use super::load::real;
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

/// Whether a patch may be for a resource that `kt` reads. One that names no kind is for all.
fn may_hit(patch: Node<'_>, dir: &Path) -> bool {
    let mut kinds = Vec::new();
    for node in patch.descendants() {
        let Ok(text) = node.text() else { continue };
        if node.name() == "kind" {
            kinds.push(text.to_owned());
        }
        let file = (!text.contains('\n')).then(|| kt_formats::text::read_file(dir.join(text)).ok());
        let content = file.flatten().unwrap_or_else(|| text.to_owned());
        kinds.extend(declared_kinds(&content).into_iter().map(str::to_owned));
    }
    let is_pattern = |kind: &str| !kind.chars().all(char::is_alphanumeric);
    kinds.is_empty() || kinds.iter().any(|kind| kind_of(kind).is_some() || is_pattern(kind))
}

/// The first key that changes what `kt` reads.
fn change<'a>(node: Node<'a>, dir: &Path) -> Option<Node<'a>> {
    let rename = RENAMES
        .iter()
        .map(|key| node.get(key))
        .find(|value| has_content(*value));
    let hits = |patches: &Node<'_>| {
        patches
            .items()
            .unwrap_or_default()
            .iter()
            .any(|patch| may_hit(*patch, dir))
    };
    let annotations = node.get("commonAnnotations").entries().unwrap_or_default();
    let annotation = annotations
        .into_iter()
        .find(|one| one.name().starts_with("strimzi.io/"));
    rename
        .or_else(|| PATCHES.iter().map(|key| node.get(key)).find(hits))
        .or(annotation)
}

/// The files and directories that a kustomization takes its resources from. `None` for one that is not on this machine.
fn resources(kustomization: Document<'_>) -> Vec<(Node<'_>, Option<PathBuf>)> {
    let (node, file) = (kustomization.node, kustomization.node.place().file);
    let items = ["resources", "bases"]
        .into_iter()
        .flat_map(|key| node.get(key).items().unwrap_or_default());
    let path = |item: Node<'_>| file.with_file_name(item.text().ok()?).canonicalize().ok();
    items.map(|item| (item, path(item))).collect()
}

/// Refuses kustomizations that change the resources which `kt` has read, and doubts those that bring others. `files` are
/// all that were read.
pub fn check(documents: &[Document<'_>], files: &[&Path], wanted: &mut DesiredState) -> Vec<Fault> {
    let all = Vec::from_iter(documents.iter().filter(|document| document.kind == KUSTOMIZATION));
    if all.is_empty() {
        return Vec::new();
    }
    let read = BTreeSet::from_iter(files.iter().map(|file| real(file)));
    let ours = documents.iter().filter(|document| kind_of(document.kind).is_some());
    let ours = BTreeSet::from_iter(ours.map(|document| real(&document.node.place().file)));
    let (mut faults, mut listed) = (Vec::new(), Vec::new());
    for kustomization in &all {
        let (node, place) = (kustomization.node, kustomization.node.place());
        let dir = place
            .file
            .parent()
            .filter(|dir| !dir.as_os_str().is_empty())
            .unwrap_or(Path::new("."));
        let render = format!("use 'kubectl kustomize {} | kt apply -'", dir.display());
        let mut paths = Vec::new();
        for (item, path) in resources(**kustomization) {
            if !path
                .as_ref()
                .is_some_and(|path| read.iter().any(|file| file.starts_with(path)))
            {
                let advice = format!("kt has not read this resource of the kustomization; {render}");
                wanted.reach.doubts.push(foreign::total_doubt(item.place(), advice));
            }
            paths.extend(path);
        }
        for generator in GENERATORS
            .iter()
            .map(|key| node.get(key))
            .filter(|value| has_content(*value))
        {
            let advice = format!("kt does not run the {} of a kustomization; {render}", generator.name());
            wanted
                .reach
                .doubts
                .push(foreign::total_doubt(generator.place(), advice));
        }
        listed.extend(paths.iter().cloned());
        // What it lists may be a kustomization that lists more.
        for _ in 0..all.len() {
            let is_listed = |other: &&&Document<'_>| {
                paths
                    .iter()
                    .any(|path| real(&other.node.place().file).starts_with(path))
            };
            let more = Vec::from_iter(all.iter().filter(is_listed).flat_map(|other| resources(**other)));
            paths.extend(more.into_iter().filter_map(|(_, path)| path));
            paths.sort();
            paths.dedup();
        }
        let has_ours = ours.iter().any(|file| paths.iter().any(|path| file.starts_with(path)));
        if let Some(key) = change(node, dir).filter(|_| has_ours) {
            let name = key.name();
            faults.push(key.fault(format!(
                "{name} changes what the files mean, and kt does not follow it; {render}"
            )));
        }
    }
    let dirs = Vec::from_iter(
        all.iter()
            .filter_map(|one| Some(real(&one.node.place().file).parent()?.to_owned())),
    );
    for file in ours.iter().filter(|file| dirs.iter().any(|dir| file.starts_with(dir))) {
        if !listed.iter().any(|path| file.starts_with(path)) {
            wanted.notes.push(format!(
                "{}: no kustomization lists it, but kt applies it",
                file.display()
            ));
        }
    }
    faults
}
