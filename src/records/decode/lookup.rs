//! Looks up schemas by id for decoders that can continue without them, and collects those decoders' warnings.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kt_schemas::Schema;
use kt_schemas::client::{Client, ClientError};
use kt_schemas::framing::SchemaId;
use parking_lot::Mutex;

use crate::DecodingWarning;

/// How many failed ids are remembered. Binary data can begin like any id.
const MAX_FAILURES: usize = 100_000;
/// The first schemas that are used go into a list of this size, the *fast cache*. Decoders look up a
/// schema for each record, and the list finds it without hashing its subject.
const MAX_FAST_SCHEMAS: usize = 32;

/// Why the schema of an id is not available.
#[derive(Debug, Clone)]
pub enum Missing {
    NoRegistry,
    /// The registry does not know the id.
    Unknown,
    Failed(String),
}

#[derive(Debug)]
struct CachedSchema {
    id: SchemaId,
    subject: Option<String>,
    schema: Arc<Schema>,
}

/// Requests each id from the registry only once. After the registry has been unreachable, it sends no more requests.
#[derive(Debug)]
pub(super) struct Lookup {
    /// The registry, or the reason why there is none.
    client: Result<Client, Missing>,
    fast_cache: Mutex<Vec<CachedSchema>>,
    /// The failed lookups, by id and subject.
    failures: Mutex<HashMap<(SchemaId, Option<String>), Missing>>,
    /// The failure after which no more requests are sent. Schemas that the client already has are still used.
    unreachable: Mutex<Option<Missing>>,
}

impl Lookup {
    pub fn new(client: Result<Client, Missing>) -> Self {
        Self {
            client,
            fast_cache: Mutex::default(),
            failures: Mutex::default(),
            unreachable: Mutex::default(),
        }
    }

    pub fn client(&self) -> Option<&Client> {
        self.client.as_ref().ok()
    }

    /// How many lookups have failed.
    pub fn failures(&self) -> usize {
        self.failures.lock().len()
    }

    /// Returns a schema from the fast cache, or else calls `fetch`.
    pub fn cached_or<E>(
        &self,
        id: &SchemaId,
        subject: Option<&str>,
        fetch: impl FnOnce() -> Result<Arc<Schema>, E>,
    ) -> Result<Arc<Schema>, E> {
        let is_match = |cached: &&CachedSchema| cached.id == *id && cached.subject.as_deref() == subject;
        if let Some(cached) = self.fast_cache.lock().iter().find(is_match) {
            return Ok(cached.schema.clone());
        }

        let schema = fetch()?;
        let mut fast_cache = self.fast_cache.lock();
        if fast_cache.len() < MAX_FAST_SCHEMAS {
            fast_cache.push(CachedSchema {
                id: id.clone(),
                subject: subject.map(str::to_owned),
                schema: schema.clone(),
            });
        }
        Ok(schema)
    }

    pub fn schema(&self, id: &SchemaId, subject: Option<&str>) -> Result<Arc<Schema>, Missing> {
        self.cached_or(id, subject, || self.fetch(id, subject))
    }

    fn fetch(&self, id: &SchemaId, subject: Option<&str>) -> Result<Arc<Schema>, Missing> {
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
            let missing = match &e {
                // A registry has a code of its own for an unknown schema. A plain 404 is about the path.
                ClientError::Refused { url, code: 404, .. } => Missing::Failed(format!(
                    "{url} does not serve schemas (HTTP 404); check the path of the URL"
                )),
                e if e.is_not_found() => Missing::Unknown,
                e => Missing::Failed(e.to_string()),
            };

            // An unknown id, an invalid schema or denied access may concern only this id. Others are still requested.
            let is_about_this_id =
                e.is_not_found() || matches!(e, ClientError::Schema { .. } | ClientError::Credentials { .. });
            if !is_about_this_id {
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

/// The warnings for the user. Each kind of warning is reported only once.
#[derive(Debug, Default)]
pub(super) struct Warnings {
    seen_kinds: Mutex<HashSet<&'static str>>,
    pending: Mutex<Vec<DecodingWarning>>,
    /// Lets [`Self::take`] return without locking in the usual case, because readers call it after each record.
    has_ever_warned: AtomicBool,
}

impl Warnings {
    /// Adds a warning, unless one of the same `kind` has been added before.
    pub fn add_once(&self, kind: &'static str, text: impl FnOnce() -> String) {
        if self.seen_kinds.lock().insert(kind) {
            self.push(DecodingWarning::failure(text()));
        }
    }

    /// Adds the warning about a record that only seems to begin with a schema id.
    pub fn add_look_alike(&self, text: impl FnOnce() -> String) {
        if self.seen_kinds.lock().insert("look-alike") {
            self.push(DecodingWarning::look_alike(text()));
        }
    }

    fn push(&self, warning: DecodingWarning) {
        self.pending.lock().push(warning);
        self.has_ever_warned.store(true, Ordering::Relaxed);
    }

    /// Adds the warnings that a Protobuf schema has collected while it decoded records.
    pub fn collect_from(&self, schema: &Schema) {
        if let Schema::Protobuf(schema) = schema {
            while let Some(warning) = schema.take_warning() {
                self.push(DecodingWarning::failure(warning));
            }
        }
    }

    /// Joins the waiting warnings into one, which is a failure if any of them is.
    pub fn take(&self) -> Option<DecodingWarning> {
        if !self.has_ever_warned.load(Ordering::Relaxed) {
            return None;
        }
        let pending = std::mem::take(&mut *self.pending.lock());
        pending.into_iter().reduce(|earlier, later| DecodingWarning {
            text: format!("{}\n{}", earlier.text, later.text),
            is_failure: earlier.is_failure || later.is_failure,
        })
    }
}
