//! Dead-letter topics (KIP-1191; Kafka: `ShareGroupDLQStateManager`). The leader of a share partition writes a dead letter
//! for each record that was rejected or delivered too often, at least once.
//!
//! As in Kafka, a record whose dead letter cannot be written is archived all the same. The log then names it.

mod letters;
mod topic;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::entry::Entry;
use super::partition::Failure;
use super::runs::Run;
use super::{GroupSettings, SharePartitionManager};
use crate::node::Node;
use crate::replica::Partition;
use letters::Letters;
pub(super) use topic::are_wanted;
use topic::{Destination, Undeliverable};

/// The share partitions that have dead letters to write.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    entries: Mutex<Vec<Arc<Entry>>>,
    added: Notify,
}

impl Backlog {
    pub(super) fn add(&self, entry: &Arc<Entry>) {
        if !entry.is_archiving.swap(true, Ordering::SeqCst) {
            self.entries.lock().push(entry.clone());
            self.added.notify_one();
        }
    }
}

impl SharePartitionManager {
    /// Never returns. No share partition waits for another.
    pub(super) async fn write_dead_letters(&self) {
        let mut writing = FuturesUnordered::new();
        loop {
            let added = std::mem::take(&mut *self.dead_letters.entries.lock());
            writing.extend(added.into_iter().map(|entry| self.archive(entry)));
            tokio::select! {
                () = self.dead_letters.added.notified() => {}
                Some(_) = writing.next() => {}
            }
        }
    }

    /// Returns `None` if the share partition is lost meanwhile. Whoever loads it next goes on.
    async fn archive(&self, entry: Arc<Entry>) -> Option<()> {
        let node = self.node().ok()?;
        let key = &entry.key;
        loop {
            let state = entry.lock().await?;
            let failed = state.archiving(&GroupSettings::of(&node, &key.group_id).limits);
            if failed.is_empty() {
                // With the lock held, so that no record is added unnoticed.
                entry.is_archiving.store(false, Ordering::SeqCst);
                self.unload_if_idle(&key.group_id);
                return Some(());
            }
            drop(state);
            let source = self
                .partition((key.topic_id, key.partition))
                .inspect_err(|_| self.unload(key))
                .ok()?;
            write(&node, &entry, &source, &failed).await;
            let mut state = entry.lock().await?;
            let plan = state.archive(&failed);
            self.store_and_apply(&entry, &mut state, plan).await.ok()?;
        }
    }
}

/// Writes the dead letters of these records, and logs those that get none.
async fn write(node: &Arc<Node>, entry: &Entry, source: &Partition, failed: &[Run<Failure>]) {
    let group_id = entry.key.group_id.as_str();
    let mut first_unwritten = 0;
    let written: Result<(), Undeliverable> = async {
        let destination = Destination::find(node, group_id).await?;
        let mut letters = Letters::new(node, group_id, source, &destination, failed);
        while !entry.is_fenced()
            && let Some(batch) = letters.next_batch()
        {
            destination.append(node, source.tp.partition, batch.records).await?;
            first_unwritten = batch.last_source_offset + 1;
        }
        Ok(())
    }
    .await;
    if let Err(why) = written
        && !entry.is_fenced()
    {
        let lost = failed.iter().filter(|run| run.last >= first_unwritten);
        let lost = Vec::from_iter(lost.map(|run| format!("{}-{}", run.first.max(first_unwritten), run.last)));
        node.log(&format!(
            "share group {group_id}: no dead-letter records were written for offsets {} of {}: {why}",
            lost.join(", "),
            source.tp
        ));
    }
}
