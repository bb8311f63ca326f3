//! The clients that make no progress. The log, `/health` and the status of a task report them.

use std::collections::BTreeMap;

use kt_client::props::Properties;
use kt_common::stalls::StallWatch;
use parking_lot::Mutex;
use serde_json::{Value as Json, json};

/// Whose client it is.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    Worker,
    Task { connector: String, number: usize },
}

/// The last error of each, by its owner and its kind: `consumer`, `producer` or `admin`.
#[derive(Debug, Default)]
pub(crate) struct Stalls(Mutex<BTreeMap<(Owner, &'static str), String>>);

/// One kind of client of an owner.
pub(crate) struct WatchedClient {
    owner: Owner,
    kind: &'static str,
    watch: StallWatch,
    /// Whether it lacks the `security.protocol` that the worker has. Kafka does not pass that on to tasks.
    lacks_security: bool,
}

/// Removes a stall when its client ends.
struct Entry<'a> {
    stalls: &'a Stalls,
    key: (Owner, &'static str),
}

impl Drop for Entry<'_> {
    fn drop(&mut self) {
        self.stalls.0.lock().remove(&self.key);
    }
}

impl WatchedClient {
    pub fn new(owner: Owner, kind: &'static str, props: &mut Properties, is_worker_secured: bool) -> Self {
        Self {
            owner,
            kind,
            lacks_security: is_worker_secured && !props.contains_key("security.protocol"),
            watch: StallWatch::attach(props),
        }
    }

    /// With `is_needed`, a client that cannot connect is reported before its first request has waited.
    pub fn needed(mut self, is_needed: bool) -> Self {
        self.watch.probes_first = is_needed;
        self
    }

    pub async fn run(self, stalls: &Stalls) -> ! {
        let kind = self.kind;
        let name = match &self.owner {
            Owner::Worker => "the worker".to_owned(),
            Owner::Task { connector, number } => format!("task {connector}-{number}"),
        };
        let advice = match self.lacks_security {
            true => format!("; repeat the worker's security settings with the prefix {kind}."),
            false => String::new(),
        };
        let entry = Entry {
            stalls,
            key: (self.owner, kind),
        };

        let report = |cause: Option<String>| match cause {
            Some(cause) => {
                tracing::warn!("the {kind} client of {name} makes no progress: {cause}{advice}");
                let error = format!("its {kind} client: {cause}{advice}");
                stalls.0.lock().insert(entry.key.clone(), error);
            }
            None => {
                tracing::info!("the {kind} client of {name} works again");
                stalls.0.lock().remove(&entry.key);
            }
        };
        self.watch.run(report).await
    }
}

impl Stalls {
    pub fn of(&self, owner: &Owner) -> Option<String> {
        let stalls = self.0.lock();
        let (_, error) = stalls.iter().find(|((other, _), _)| other == owner)?;
        Some(error.clone())
    }

    pub fn tasks_of(&self, name: &str) -> Vec<usize> {
        let stalls = self.0.lock();
        let numbers = stalls.keys().filter_map(|(owner, _)| match owner {
            Owner::Task { connector, number } if connector == name => Some(*number),
            _ => None,
        });
        numbers.collect()
    }

    /// The status code and the body of `/health`.
    ///
    /// A restart of the worker would not mend the config of one task, so a stalled task must not fail a liveness probe.
    pub fn health(&self) -> (u16, Json) {
        if let Some(error) = self.of(&Owner::Worker) {
            let message = format!("Worker cannot use its Kafka cluster: {error}");
            return (500, json!({"status": "unhealthy", "message": message}));
        }

        let mut message = "Worker has completed startup and is ready to handle requests.".to_owned();
        let mut stalled = Vec::new();
        for ((owner, _), error) in self.0.lock().iter() {
            if let Owner::Task { connector, number } = owner {
                stalled.push(json!({"connector": connector, "task": number, "error": error}));
            }
        }
        if stalled.is_empty() {
            return (200, json!({"status": "healthy", "message": message}));
        }

        message.push_str(" Some tasks make no progress.");
        (
            200,
            json!({"status": "healthy", "message": message, "stalled_tasks": stalled}),
        )
    }
}
