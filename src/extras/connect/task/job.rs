//! Runs a source that writes its records itself.

use std::collections::HashSet;
use std::rc::Rc;

use kt_connect_plugins::Result;
use serde_json::{Value as Json, json};
use tokio::sync::mpsc;

use super::pipeline::Pipeline;
use super::rewrite::Rewriter;
use super::topic_creation::Groups;
use super::{Stop, Task};
use crate::connectors::{Job, Offset, StartJob};
use crate::storage::offsets::Offsets;
use crate::storage::status::State;

pub(super) async fn run(task: &Task, pipeline: Pipeline, start: StartJob) -> Result<()> {
    let groups = Groups::new(&task.config, &task.shared.settings)?;
    let (sender, written) = mpsc::unbounded_channel();
    let rewriter = Rc::new(Rewriter::new(task, pipeline, groups, sender));
    let Some(offsets) = task.unless_stopped(task.offsets()).await.transpose()? else {
        return Ok(());
    };
    let offsets_topic = &offsets.topic;
    let work = async move {
        while task.may_run().await {
            task.report(State::Running);
            let job = Job {
                config: task.config.clone(),
                share: task.share.clone(),
                clients: task.clients.clone(),
                offsets_topic: offsets_topic.clone(),
                transactional_id: task.transactional_id(),
                stop: Stop(task.orders.clone()),
                hooks: rewriter.clone(),
                rewrites_values: !rewriter.keeps_values,
            };
            let mut orders = task.orders.clone();
            orders.mark_unchanged();
            start(job).await?;
            // One that has nothing to do ends by itself.
            let _ = orders.changed().await;
        }
        Ok(())
    };
    // Storing ends once the work has dropped the rewriter.
    tokio::join!(work, store_zeros(task, &offsets, written)).0
}

/// Heartbeats and checkpoints have no position. Like Kafka, it stores the offset 0 for each source partition of theirs.
async fn store_zeros(task: &Task, offsets: &Offsets, mut written: mpsc::UnboundedReceiver<Json>) {
    let (mut stored, mut partitions) = (HashSet::new(), Vec::new());
    while written.recv_many(&mut partitions, usize::MAX).await > 0 {
        let new = partitions
            .drain(..)
            .filter(|partition| stored.insert(partition.to_string()));
        let zeros = Vec::from_iter(new.map(|partition| Offset {
            partition,
            offset: json!({"offset": 0}),
        }));
        if !zeros.is_empty()
            && let Err(e) = offsets.write(&zeros).await
        {
            tracing::warn!("task {} cannot store its offsets: {}", task.id(), e.full_text());
            stored.clear();
        }
    }
}
