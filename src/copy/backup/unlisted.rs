//! Files that the manifest does not list. A run that was cut short leaves such files, and their records are copied again. But if
//! an older manifest was put back, they may be the only copy of their records.

use std::collections::{HashMap, HashSet};

use kt_client::wording::brief;
use kt_formats::TopicPartition;

use super::claim::Claim;
use super::manifest::Manifest;
use super::segment::Segment;
use super::store::Listing;
use crate::error::Result;

pub(super) struct Unlisted {
    pub name: String,
    pub partition: TopicPartition,
    pub base_offset: i64,
}

pub(super) fn find(manifest: &Manifest, mut listing: Listing) -> Vec<Unlisted> {
    let mut partitions = HashMap::new();
    for view in manifest.topics.keys().flat_map(|topic| manifest.views(topic)) {
        for segment in &view.partition.segments {
            listing.remove(&segment.name(&view.name));
        }
        partitions.insert(view.name.to_string(), view.name);
    }

    let parse = |name: String| {
        let (directory, file) = name.split_once('/').filter(|(_, file)| Segment::is_name(file))?;
        Some(Unlisted {
            partition: partitions.get(directory)?.clone(),
            base_offset: file.split(['-', '.']).next()?.parse().ok()?,
            name,
        })
    };
    listing.into_keys().filter_map(parse).collect()
}

impl Unlisted {
    /// Whether its records are in listed files, or are about to be copied again.
    fn is_redundant(&self, manifest: &Manifest) -> bool {
        let Some(view) = manifest.view(self.partition.clone()) else {
            return false;
        };
        let cleanup = manifest.topics[&*self.partition.topic].facts.cleanup;

        let is_never_compacted = cleanup.is_some_and(|cleanup| cleanup.tombstone_ms.is_none());
        let is_covered = (view.offsets.start..view.partition.goal.max(view.offsets.end)).contains(&self.base_offset);
        is_never_compacted
            && is_covered
            && view
                .partition
                .account
                .lost
                .iter()
                .all(|lost| lost.end <= self.base_offset)
    }
}

/// Deletes the redundant files, and puts the others where this run cannot overwrite them. The manifest must have this run's
/// goals and losses. `known` are the partitions that it had before: the files of others may be of an earlier topic with the same
/// name. Returns a warning if files were kept.
pub(super) fn clear(
    claim: &Claim,
    manifest: &Manifest,
    known: &HashSet<TopicPartition>,
    files: Vec<Unlisted>,
) -> Result<Option<String>> {
    let mut redundant = Vec::new();
    let mut kept = Vec::new();

    for file in files {
        if known.contains(&file.partition) && file.is_redundant(manifest) {
            redundant.push(file.name);
        } else {
            kept.push(claim.store.set_aside(&file.name, manifest.run)?.display().to_string());
        }
    }

    // A writer need not have the permission to delete. Pruning takes them in the end.
    let _ = claim.delete(&redundant);

    kept.sort();
    if kept.is_empty() {
        return Ok(None);
    }
    Ok(Some(format!(
        "warning: files that the manifest does not list may have records that the source no longer has, so they \
         were kept: {}",
        brief(&kept)
    )))
}
