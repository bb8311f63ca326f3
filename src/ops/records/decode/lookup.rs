//! The schemas that records name, for readers that can go on without them.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use kt_schemas::Schema;
use kt_schemas::client::{Client, ClientError};
use kt_schemas::framing::SchemaId;
use parking_lot::Mutex;

/// How many failed ids are remembered. Binary data can begin like any id.
const MAX_FAILURES: usize = 100_000;

/// Why the schema of an id is not at hand.
#[derive(Debug, Clone)]
pub enum Missing {
    NoRegistry,
    /// The registry does not know the id.
    Unknown,
    Failed(String),
}

/// Asks a registry once for each id. If it does not answer, gives up.
#[derive(Debug)]
pub(super) struct Lookup {
    client: Result<Client, Missing>,
    /// By id and subject.
    failures: Mutex<HashMap<(SchemaId, Option<String>), Missing>>,
    unreachable: Mutex<Option<Missing>>,
}

impl Lookup {
    pub fn new(client: Result<Client, Missing>) -> Self {
        Self {
            client,
            failures: Mutex::default(),
            unreachable: Mutex::default(),
        }
    }

    pub fn client(&self) -> Option<&Client> {
        self.client.as_ref().ok()
    }

    /// How many ids were asked for in vain.
    pub fn failures(&self) -> usize {
        self.failures.lock().len()
    }

    pub fn schema(&self, id: &SchemaId, subject: Option<&str>) -> Result<Arc<Schema>, Missing> {
        let client = self.client.as_ref().map_err(Missing::clone)?;
        let key = (id.clone(), subject.map(str::to_owned));
        if let Some(missing) = self.failures.lock().get(&key) {
            return Err(missing.clone());
        }
        let unreachable = self.unreachable.lock().clone();
        if let Some(missing) = unreachable {
            return client.known_schema(id, subject).ok_or(missing);
        }
        client.schema_of(id, subject).map_err(|e| {
            let missing = match e.is_not_found() {
                true => Missing::Unknown,
                false => Missing::Failed(e.to_string()),
            };
            if !e.is_not_found() && !matches!(e, ClientError::Schema { .. } | ClientError::Credentials { .. }) {
                *self.unreachable.lock() = Some(missing.clone());
            }
            let mut failures = self.failures.lock();
            if failures.len() < MAX_FAILURES {
                failures.insert(key, missing.clone());
            }
            missing
        })
    }
}

/// What to tell the user. Each kind of warning is given once.
#[derive(Debug, Default)]
pub(super) struct Warnings(Mutex<(HashSet<&'static str>, Vec<String>)>);

impl Warnings {
    pub fn add(&self, kind: &'static str, text: impl FnOnce() -> String) {
        let (given, waiting) = &mut *self.0.lock();
        if given.insert(kind) {
            waiting.push(text());
        }
    }

    /// Adds what a Protobuf schema has to say about the records that were read with it.
    pub fn pass_on(&self, schema: &Schema) {
        if let Schema::Protobuf(schema) = schema {
            while let Some(warning) = schema.take_warning() {
                self.0.lock().1.push(warning);
            }
        }
    }

    pub fn take(&self) -> Option<String> {
        let waiting = std::mem::take(&mut self.0.lock().1);
        (!waiting.is_empty()).then(|| waiting.join("\n"))
    }
}
