//! Finds out how many nodes a data directory belongs to. One node keeps its files in the directory itself, and several
//! have `node-1`, `node-2` and so on in it. Their `meta.properties` and `quorum-state` tell how many there are, also if
//! the directory of one is lost.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::invalid;
use crate::metadata::log::stored_voters;
use kt_formats::log::log_dir::{META_PROPERTIES_FILE, MetaProperties};

/// The name of a node's directory, in a cluster of several.
pub(super) fn node_dir_name(id: u16) -> String {
    format!("node-{id}")
}

/// The numbers of nodes with which the data in `dir` opens, the likeliest first. Empty if it has no data.
pub(super) fn node_counts(dir: &Path) -> Vec<u16> {
    let mut counts = Vec::new();
    if dir.join(META_PROPERTIES_FILE).exists() {
        counts.push(1);
    }
    let nodes = nodes_of_largest_cluster(dir);
    if let Some(&(last, _)) = nodes.last() {
        let voters = nodes.iter().flat_map(|(_, dir)| stored_voters(dir)).max();
        let voters = voters.and_then(|id| u16::try_from(id).ok());
        counts.extend(
            voters.filter(|id| *id > last && !dir.join(node_dir_name(*id)).join(META_PROPERTIES_FILE).exists()),
        );
        counts.extend((last > 1).then_some(last));
    }
    counts
}

/// The directories of nodes in `dir`, by id. If they belong to different clusters, those of the one with the most.
fn nodes_of_largest_cluster(dir: &Path) -> Vec<(u16, PathBuf)> {
    let mut clusters: BTreeMap<String, Vec<(u16, PathBuf)>> = BTreeMap::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let id = name
            .to_str()
            .and_then(|name| name.strip_prefix("node-")?.parse::<u16>().ok());
        if let Some(id) = id
            && let Ok(Some(meta)) = MetaProperties::read(&entry.path())
            && meta.node_id == i32::from(id)
        {
            clusters.entry(meta.cluster_id).or_default().push((id, entry.path()));
        }
    }
    clusters.values_mut().for_each(|nodes| nodes.sort());
    let largest = clusters
        .into_values()
        .max_by_key(|nodes| (nodes.len(), std::cmp::Reverse(nodes[0].0)));
    largest.unwrap_or_default()
}

/// Refuses to start `count` nodes on the data of another number. They would not find it, or never elect a controller.
pub(super) fn check_node_count<'a>(dirs: impl Iterator<Item = &'a Path>, count: u16) -> io::Result<()> {
    let found: Vec<_> = dirs.map(|dir| (dir, node_counts(dir))).collect();
    if found.iter().any(|(_, counts)| counts.contains(&count)) {
        return Ok(());
    }
    let Some((dir, own)) = found.iter().find_map(|(dir, counts)| Some((dir, *counts.first()?))) else {
        return Ok(());
    };
    let nodes = if own == 1 { "node" } else { "nodes" };
    Err(invalid(format!(
        "{} has the data of a cluster of {own} {nodes}, not {count}. Start it with --nodes {own}, or use another directory",
        dir.display()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn format(dir: &Path, cluster: &str, node_id: i32) {
        fs::create_dir_all(dir.join("__cluster_metadata-0")).unwrap();
        let meta = MetaProperties {
            cluster_id: cluster.to_owned(),
            node_id,
            directory_id: uuid::Uuid::new_v4(),
        };
        meta.write(dir).unwrap();
    }

    #[test]
    fn the_files_tell_the_number_of_nodes() {
        let root = tempfile::tempdir().unwrap();
        let (dir, node) = (root.path(), |id| root.path().join(node_dir_name(id)));
        fs::create_dir(node(7)).unwrap();
        assert!(node_counts(dir).is_empty(), "a partition of the topic 'node'");
        (1..=3).for_each(|id| format(&node(id), "a", id.into()));
        assert_eq!(node_counts(dir), [3]);
        let voters = r#"{"currentVoters":[{"voterId":1},{"voterId":2},{"voterId":3},{"voterId":4}]}"#;
        fs::write(node(1).join("__cluster_metadata-0/quorum-state"), voters).unwrap();
        assert_eq!(node_counts(dir), [4, 3], "the directory of node 4 is lost");
        format(&node(4), "b", 4);
        assert_eq!(node_counts(dir), [3], "node 4 never belonged to the cluster");
        format(dir, "c", 1);
        assert_eq!(node_counts(dir), [1, 3], "two clusters share the directory");
    }
}
