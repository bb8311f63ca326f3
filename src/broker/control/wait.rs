//! Waits for a state of the cluster.

use std::time::Duration;

use tokio::time::Instant;

use super::command::Condition;
use super::survey::Survey;
use super::words::duration_text;
use super::{ControlError, consumed};
use crate::cluster::Nodes;
use crate::metadata::PartitionImage;

/// How often to look. Conditions depend on several nodes, which come and go, so no single event covers them.
const INTERVAL: Duration = Duration::from_millis(10);

impl Nodes {
    /// Waits until a condition is met.
    ///
    /// # Errors
    /// It is not met in time. The error says what is missing.
    pub(super) async fn wait(&self, condition: &Condition, timeout: Duration) -> Result<(), ControlError> {
        self.wait_until(timeout, || condition.check(&Survey::new(self))).await
    }

    /// Waits until no node that clients may ask names these stopped brokers any more.
    pub(super) async fn wait_until_gone(&self, ids: &[i32]) {
        const LIMIT: Duration = Duration::from_secs(2);
        let check = || {
            let images = Survey::new(self).images();
            let mut brokers = images.iter().flat_map(|image| image.brokers.values());
            match brokers.find(|b| ids.contains(&b.id) && !b.fenced) {
                Some(b) => Err(format!("broker {} is still registered as live", b.id)),
                None => Ok(()),
            }
        };
        // A broker that could not reach the controller has stopped all the same.
        let _ = self.wait_until(LIMIT, check).await;
    }

    pub(super) async fn wait_until(
        &self,
        timeout: Duration,
        check: impl Fn() -> Result<(), String>,
    ) -> Result<(), ControlError> {
        let deadline = Instant::now() + timeout;
        loop {
            let Err(missing) = check() else { return Ok(()) };
            if Instant::now() >= deadline {
                let text = format!("after {}, {missing}", duration_text(timeout));
                return Err(ControlError::TimedOut(text));
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }
}

impl Condition {
    /// Says what is missing.
    fn check(&self, now: &Survey) -> Result<(), String> {
        match self {
            Self::Leader(topic) => check_partitions(now, topic.as_deref(), |p, is_alive| match is_alive(p.leader) {
                true => Ok(()),
                false => Err("has no running leader".to_owned()),
            }),
            Self::InSync(topic) => check_partitions(now, topic.as_deref(), |p, is_alive| {
                let is_in_sync = |id: &i32| p.isr.contains(id) && is_alive(*id);
                let late: Vec<String> = p
                    .replicas
                    .iter()
                    .filter(|id| !is_in_sync(id))
                    .map(i32::to_string)
                    .collect();
                match late.is_empty() {
                    true if p.is_reassigning() => Err("is still moving".to_owned()),
                    true => Ok(()),
                    false => Err(format!("is not in sync on {}", late.join(", "))),
                }
            }),
            Self::Stable { group, members } => check_stable(now, group, *members),
            Self::Consumed { group, topic } => consumed::check(now, group, topic.as_slice()).map_err(|e| e.to_string()),
            Self::Empty(topic) => {
                let partitions = now.partition_states(Some(topic)).map_err(|e| e.to_string())?;
                let full = partitions
                    .iter()
                    .find(|p| p.log_start_offset.is_none() || p.log_start_offset != p.high_watermark);
                full.map_or(Ok(()), |p| Err(format!("{topic}-{} still has records", p.partition)))
            }
        }
    }
}

/// Checks the partitions of one topic, or of all, on every connected node, because clients may ask any of them.
fn check_partitions(
    now: &Survey,
    topic: Option<&str>,
    check: impl Fn(&PartitionImage, &dyn Fn(i32) -> bool) -> Result<(), String>,
) -> Result<(), String> {
    let images = now.images();
    if images.is_empty() {
        return Err("no running node can reach a majority of the controllers".to_owned());
    }
    for image in images {
        if let Some(name) = topic.filter(|name| image.topic(name).is_none()) {
            return Err(format!("there is no topic {name}"));
        }
        for found in image
            .topics
            .values()
            .filter(|t| topic.is_none_or(|name| name == &*t.name))
        {
            for (index, partition) in found.partitions.iter().enumerate() {
                check(partition, &|id| now.is_alive(&image, id))
                    .map_err(|why| format!("{}-{index} {why}", found.name))?;
            }
        }
    }
    Ok(())
}

fn check_stable(now: &Survey, name: &str, members: Option<usize>) -> Result<(), String> {
    let groups = now.group_states();
    let group = groups
        .iter()
        .find(|g| g.group == name)
        .ok_or_else(|| format!("there is no group {name}"))?;
    if group.state != "Stable" {
        return Err(format!("group {name} is in state {}", group.state));
    }
    match members {
        Some(members) if members != group.members => Err(format!("group {name} has {} members", group.members)),
        _ => Ok(()),
    }
}
