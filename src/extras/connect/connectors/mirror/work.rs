//! Finds the work of a Mirror connector, and divides it as Kafka's does.

use std::rc::Rc;

use kt_client::ApiError;
use kt_connect_plugins::{Error, Props};
use kt_copy::mirror::{self, Hooks, Rewritten, Role};
use kt_formats::TopicPartition;
use kt_formats::record::Record;
use kt_records::storage::Topic;

use super::{host, properties};
use crate::connectors::Finder;
use crate::error::client_error;
use crate::settings::Clients;

pub(super) static PARTITIONS: Finder = Finder {
    key: "task.assigned.partitions",
    watch: |config, clients, found| Box::pin(watch(Role::Source, config, clients, found)),
    divide: in_turn,
};

pub(super) static GROUPS: Finder = Finder {
    key: "task.assigned.groups",
    watch: |config, clients, found| Box::pin(watch(Role::Checkpoint, config, clients, found)),
    divide: in_runs,
};

fn in_turn(items: &[String], tasks: usize) -> Vec<Vec<String>> {
    (0..tasks)
        .map(|task| items.iter().skip(task).step_by(tasks).cloned().collect())
        .collect()
}

fn in_runs(items: &[String], tasks: usize) -> Vec<Vec<String>> {
    let mut rest = items.iter().cloned();
    let length = |task| items.len() / tasks + usize::from(task < items.len() % tasks);
    (0..tasks)
        .map(|task| rest.by_ref().take(length(task)).collect())
        .collect()
}

/// For a flow that copies nothing.
#[derive(Debug)]
struct NoRecords;

impl Hooks for NoRecords {
    /// Only the tasks know, so it is theirs to refuse what needs a transform.
    fn rewrites(&self) -> bool {
        true
    }

    fn rewrite(&self, _: &TopicPartition, _: &Record<'_>, _: &mut Rewritten) -> Result<(), ApiError> {
        Ok(())
    }

    fn new_topic(&self, _: &str) -> Result<Option<Topic>, ApiError> {
        Ok(None)
    }

    fn uses(&self, _: &str) {}
}

async fn watch(role: Role, config: &Props, clients: Clients, found: &dyn Fn(Vec<String>)) -> Error {
    let host = host(config, clients, Rc::new(NoRecords));
    let Err(e) = mirror::watch_work(role, &properties(config), host, found).await;
    client_error(e)
}
