//! The JSON objects of connectors that `-o json` prints and the web console serves. docs/output.md explains their fields.

use serde_json::{Value, json};

use super::Config;
use super::status::{self, Connector, Instance};

pub fn connector(connector: &Connector) -> Value {
    let status = &connector.status;

    json!({
        "name": connector.name,
        "type": connector.kind,
        "state": connector.overall_state().to_string(),
        "tasks": connector.task_count,
        "running": status.tasks.iter().filter(|task| task.state == status::State::Running).count(),
        "cause": connector.problem(),
    })
}

fn task(task: &Instance) -> Value {
    json!({
        "task": task.task,
        "state": task.state.to_string(),
        "worker": task.worker,
        "cause": task.cause(),
        "trace": task.trace,
    })
}

/// The detailed row of a connector. `config` is included as it is, so the caller must hide its secrets.
pub fn described_connector(connector: &Connector, topics: Option<&[String]>, config: &Config) -> Value {
    let instance = &connector.status.connector;
    let tasks: Vec<_> = connector.status.tasks.iter().map(task).collect();
    json!({
        "name": connector.name,
        "type": connector.kind,
        "state": instance.state.to_string(),
        "worker": instance.worker,
        "cause": instance.cause(),
        "trace": instance.trace,
        "tasks": tasks,
        "topics": topics,
        "config": config,
    })
}
