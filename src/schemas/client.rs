//! A client of any schema registry: kt's, Confluent's, Karapace.
//!
//! Calls block. Schemas by id never change, so each is asked for once.

mod connection;
mod contract;
mod error;
mod http;
#[doc(hidden)]
pub mod incompatibility;
mod login;
mod model;
mod settings;
#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use kt_client::props::Properties;
use serde_json::{Value, json};
use ureq::http::Method;

use self::connection::Connection;
#[doc(hidden)]
pub use self::contract::{Contract, Rule};
pub use self::error::ClientError;
use self::http::{Http, segment};
pub use self::model::{Reference, SchemaText, Version};
pub use self::settings::Settings;
use crate::framing::SchemaId;
use crate::{Dependency, Schema, SchemaType};

/// How many entries of a list are asked for at once. Confluent's registry returns no more.
const PAGE: usize = 1000;
/// How long a chain of references may be, and how many schemas one may refer to in all.
const MAX_REFERENCE_DEPTH: usize = 200;
const MAX_REFERENCES: usize = 10_000;

/// An id, and the subject that it was asked for with.
type SchemaKey = (SchemaId, Option<String>);

/// A registry.
pub struct Client {
    http: Http,
    schemas: Mutex<HashMap<SchemaKey, Arc<Schema>>>,
    may_skip_encryption: bool,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client")
            .field("url", &self.url())
            .finish_non_exhaustive()
    }
}

type Result<T> = std::result::Result<T, ClientError>;

impl Client {
    /// Does not connect yet.
    pub fn new(settings: Settings) -> Self {
        Self::with(settings, Connection::default())
    }

    /// Obeys the settings of Confluent's client: those of [`Settings::from_properties`], and those for retries, timeouts,
    /// a proxy, headers, token issuers and inherited logins. Does not connect yet. See also [`Client::warnings`].
    ///
    /// # Errors
    /// A setting is invalid or missing.
    pub fn from_properties(props: &Properties) -> Result<Self> {
        let (settings, connection) = Connection::read(props)?;

        Ok(Self {
            may_skip_encryption: Rule::is_encryption_disabled(props),
            ..Self::with(settings, connection)
        })
    }

    fn with(settings: Settings, connection: Connection) -> Self {
        Self {
            http: Http::new(settings, connection),
            schemas: Mutex::default(),
            may_skip_encryption: false,
        }
    }

    /// The settings that the client does not obey, as sentences for the user.
    pub fn warnings(&self) -> &[String] {
        self.http.warnings()
    }

    /// The registry's URL, or that of the node which answered last.
    pub fn url(&self) -> &str {
        self.http.url()
    }

    /// The id of the Kafka cluster that stores the schemas. Not every registry reports it.
    #[doc(hidden)]
    pub fn kafka_cluster_id(&self) -> Option<String> {
        let metadata = self.get("/v1/metadata/id").ok()?;
        Some(metadata["scope"]["clusters"]["kafka-cluster"].as_str()?.to_owned())
    }

    fn get(&self, path: &str) -> Result<Value> {
        self.http.call(Method::GET, path, None)
    }

    /// All entries of a list. `path` ends with `?` or `&`.
    ///
    /// A short page need not be the last, because a registry may have a lower limit. One that does not page repeats itself.
    fn list(&self, path: &str) -> Result<Vec<Value>> {
        let (mut all, mut seen, mut offset) = (Vec::new(), HashSet::new(), 0);
        loop {
            let page = match self.get(&format!("{path}offset={offset}&limit={PAGE}"))? {
                Value::Array(page) => page,
                other => return Err(self.unexpected(&other)),
            };
            let (known, length) = (all.len(), page.len());
            let name = |entry: &Value| match entry.get("subject") {
                Some(subject) => format!("{subject} {}", entry["version"]),
                None => entry.to_string(),
            };
            all.extend(page.into_iter().filter(|entry| seen.insert(name(entry))));
            if all.len() == known || length > PAGE {
                return Ok(all);
            }
            offset += length;
        }
    }

    /// The schema with an id found in records, ready to read them.
    ///
    /// # Errors
    /// The registry does not have it, or does not answer.
    pub fn schema(&self, id: &SchemaId) -> Result<Arc<Schema>> {
        self.schema_of(id, None)
    }

    /// Like [`Client::schema`]. The subject of the records tells the registry which context the id belongs to, and which
    /// permissions apply.
    ///
    /// # Errors
    /// The registry does not have it, or does not answer.
    pub fn schema_of(&self, id: &SchemaId, subject: Option<&str>) -> Result<Arc<Schema>> {
        if let Some(schema) = self.known_schema(id, subject) {
            return Ok(schema);
        }
        let schema = Arc::new(self.parse(&id.to_string(), &self.text_of(id, subject)?)?);
        let mut known = self.schemas.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (id.clone(), subject.map(str::to_owned));
        Ok(Arc::clone(known.entry(key).or_insert(schema)))
    }

    /// What [`Client::schema_of`] has returned before. The client keeps it for good.
    pub fn known_schema(&self, id: &SchemaId, subject: Option<&str>) -> Option<Arc<Schema>> {
        let known = self.schemas.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(&(id.clone(), subject.map(str::to_owned))).cloned()
    }

    /// The text of a schema by its id.
    ///
    /// # Errors
    /// The registry does not have it, or does not answer.
    pub fn text(&self, id: &SchemaId) -> Result<SchemaText> {
        self.read_text(&self.by_id(id, None)?)
    }

    /// Like [`Client::text`], with a subject as in [`Client::schema_of`]. The references name their context.
    ///
    /// # Errors
    /// The registry does not have it, or does not answer.
    pub fn text_of(&self, id: &SchemaId, subject: Option<&str>) -> Result<SchemaText> {
        let answer = self.by_id(id, subject)?;
        let owner = answer.get("subject").and_then(Value::as_str).or(subject);
        Ok(self.read_text(&answer)?.within(owner.unwrap_or_default()))
    }

    fn by_id(&self, id: &SchemaId, subject: Option<&str>) -> Result<Value> {
        match (id, subject) {
            (SchemaId::Guid(guid), _) => self.get(&format!("/schemas/guids/{}", segment(guid))),
            (SchemaId::Id(id), None) => self.get(&format!("/schemas/ids/{id}")),
            (_, Some(subject)) => match self.get(&format!("/schemas/ids/{id}?subject={}", segment(subject))) {
                // The records may have been copied from another topic, or their subject be named after their type.
                Err(e) if e.is_not_found() || matches!(e, ClientError::Credentials { status: 403, .. }) => {
                    self.by_id(id, None)
                }
                answer => answer,
            },
        }
    }

    /// Parses a schema, as leniently as [`Schema::parse_lenient`]. Gets those it refers to from the registry.
    ///
    /// # Errors
    /// The schema or one that it refers to is invalid or missing.
    pub fn parse(&self, name: &str, schema: &SchemaText) -> Result<Schema> {
        let mut found = Found::default();
        self.collect(schema, "", 0, &mut found)?;
        let dependencies = [found.dependencies, found.aliases].concat();
        Schema::parse_lenient(schema.kind, &schema.text, &dependencies).map_err(|e| self.unreadable(name, e))
    }

    fn unreadable(&self, name: &str, why: impl fmt::Display) -> ClientError {
        ClientError::Schema {
            url: self.url().to_owned(),
            schema: name.to_owned(),
            why: why.to_string(),
        }
    }

    /// Adds the schemas that a schema refers to, each after its own dependencies. `own` is the schema's name.
    fn collect(&self, schema: &SchemaText, own: &str, depth: usize, found: &mut Found) -> Result<()> {
        for reference in &schema.references {
            let name = match schema.kind {
                SchemaType::Json => crate::json::resolve(own, &reference.name),
                _ => reference.name.clone(),
            };
            if !found.names.insert(name.clone()) {
                continue;
            }
            if depth == MAX_REFERENCE_DEPTH || found.names.len() > MAX_REFERENCES {
                let why = format!(
                    "it is more than {MAX_REFERENCE_DEPTH} references away, or one of more than {MAX_REFERENCES}"
                );
                return Err(self.unreadable(&reference.name, why));
            }
            // Stored schemas may refer to soft-deleted ones.
            let version = self.any_version(&reference.subject, reference.version)?;
            let other = version.schema.within(&reference.subject);
            self.collect(&other, &name, depth + 1, found)?;
            if name != reference.name {
                found.aliases.push(Dependency {
                    name: reference.name.clone(),
                    text: other.text.clone(),
                });
            }
            found.dependencies.push(Dependency { name, text: other.text });
        }
        Ok(())
    }

    /// The latest version of each subject, also of soft-deleted ones if `deleted` is set.
    ///
    /// # Errors
    /// The registry does not answer.
    pub fn latest(&self, deleted: bool) -> Result<Vec<Version>> {
        let all = self.list(&format!("/schemas?latestOnly=true&deleted={deleted}&"))?;
        all.iter().map(|version| self.read_version(version)).collect()
    }

    /// The numbers of a subject's versions, the oldest first.
    ///
    /// # Errors
    /// There is no such subject, or the registry does not answer.
    pub fn versions(&self, subject: &str) -> Result<Vec<i64>> {
        let all = self.list(&format!("/subjects/{}/versions?", http::segment(subject)))?;
        all.iter()
            .map(|number| number.as_i64().ok_or_else(|| self.unexpected(number)))
            .collect()
    }

    /// The highest number that a version of a subject has, also one that was deleted softly. 0 if there is none.
    ///
    /// # Errors
    /// The registry does not answer.
    #[doc(hidden)]
    pub fn highest_version(&self, subject: &str) -> Result<i64> {
        let all = self.list(&format!("/subjects/{}/versions?deleted=true&", http::segment(subject)));
        let all = ClientError::if_found(all)?.unwrap_or_default();
        Ok(all.iter().filter_map(Value::as_i64).max().unwrap_or(0))
    }

    /// A version of a subject: its number, or `latest`.
    ///
    /// # Errors
    /// There is no such version, or the registry does not answer.
    pub fn version(&self, subject: &str, version: &str) -> Result<Version> {
        self.read_version(&self.get(&version_path(subject, version))?)
    }

    /// Like [`Client::version`], also for one that was deleted softly.
    ///
    /// # Errors
    /// There is no such version, or the registry does not answer.
    #[doc(hidden)]
    pub fn any_version(&self, subject: &str, version: i64) -> Result<Version> {
        self.read_version(&self.get(&format!("{}?deleted=true", version_path(subject, &version.to_string())))?)
    }

    /// The subjects that have a schema in a version which is not deleted.
    ///
    /// # Errors
    /// There is no such schema, or the registry does not answer.
    #[doc(hidden)]
    pub fn subjects_of(&self, id: u32) -> Result<Vec<String>> {
        let versions = self.list(&format!("/schemas/ids/{id}/versions?"))?;
        self.strings(&versions.iter().map(|version| version["subject"].clone()).collect())
    }

    /// Registers a schema under a given id and version.
    ///
    /// # Errors
    /// The registry is not in the mode `IMPORT`, or has another schema there.
    #[doc(hidden)]
    pub fn import(&self, version: &Version) -> Result<()> {
        let mut body = version.schema.to_json();
        (body["id"], body["version"]) = (json!(version.id), json!(version.version));
        let path = format!("/subjects/{}/versions", segment(&version.subject));
        self.http.call(Method::POST, &path, Some(&body)).map(drop)
    }

    /// Registers a schema and returns its id. Registering it again changes nothing.
    ///
    /// # Errors
    /// The schema is invalid or not compatible with its subject, or the registry does not answer.
    pub fn register(&self, subject: &str, schema: &SchemaText, normalize: bool) -> Result<u32> {
        let path = format!("/subjects/{}/versions?normalize={normalize}", segment(subject));
        let answer = self.http.call(Method::POST, &path, Some(&schema.to_json()))?;
        self.id(&answer)
    }

    /// Finds the version of a subject that has this schema.
    ///
    /// # Errors
    /// There is none, or the registry does not answer.
    pub fn look_up(&self, subject: &str, schema: &SchemaText, normalize: bool) -> Result<Version> {
        let path = format!("/subjects/{}?normalize={normalize}", segment(subject));
        self.read_version(&self.http.call(Method::POST, &path, Some(&schema.to_json()))?)
    }

    /// Asks why a schema is not compatible with a subject, by the subject's own compatibility level. Returns `None` if
    /// it is compatible. With `version`, compares it with that version only.
    ///
    /// # Errors
    /// The schema is invalid, or the registry does not answer.
    pub fn incompatibilities(
        &self,
        subject: &str,
        version: Option<&str>,
        schema: &SchemaText,
    ) -> Result<Option<Vec<String>>> {
        let version = version.map(|v| format!("/{}", segment(v))).unwrap_or_default();
        let path = format!(
            "/compatibility/subjects/{}/versions{version}?verbose=true",
            segment(subject)
        );
        let answer = self.http.call(Method::POST, &path, Some(&schema.to_json()))?;
        match answer.get("is_compatible").and_then(Value::as_bool) {
            Some(true) => Ok(None),
            Some(false) => Ok(Some(match answer.get("messages") {
                Some(messages) => self.strings(messages)?,
                None => Vec::new(),
            })),
            None => Err(self.unexpected(&answer)),
        }
    }

    /// Deletes a subject, or one version of it, and returns the versions that are gone. A subject or version must be
    /// soft-deleted before it can be deleted permanently.
    ///
    /// # Errors
    /// There is no such version, a schema refers to it, or the registry does not answer.
    pub fn delete(&self, subject: &str, version: Option<&str>, permanent: bool) -> Result<Vec<i64>> {
        let version = version.map(|v| format!("/versions/{}", segment(v))).unwrap_or_default();
        let path = format!("/subjects/{}{version}?permanent={permanent}", segment(subject));
        match self.http.call(Method::DELETE, &path, None)? {
            Value::Number(version) => self.numbers(&json!([version])),
            versions => self.numbers(&versions),
        }
    }

    /// A setting of a subject, or the global one.
    ///
    /// # Errors
    /// The registry does not answer.
    pub fn setting(&self, setting: Setting, subject: Option<&str>) -> Result<String> {
        let answer = self.get(&format!("{}?defaultToGlobal=true", setting.path(subject)))?;
        self.setting_in(&answer)
    }

    /// # Errors
    /// The value is invalid, or the registry does not answer.
    pub fn set(&self, setting: Setting, subject: Option<&str>, value: &str) -> Result<String> {
        let body = match setting {
            Setting::Compatibility => json!({ "compatibility": value }),
            Setting::Mode => json!({ "mode": value }),
        };
        self.setting_in(&self.http.call(Method::PUT, &setting.path(subject), Some(&body))?)
    }

    /// Sets the global mode, also of a registry that has subjects.
    ///
    /// # Errors
    /// The mode is invalid, or the registry does not answer.
    #[doc(hidden)]
    pub fn force_mode(&self, mode: &str) -> Result<()> {
        self.http
            .call(Method::PUT, "/mode?force=true", Some(&json!({ "mode": mode })))
            .map(drop)
    }

    /// Removes a setting, so that the more general one applies.
    ///
    /// # Errors
    /// There is none, or the registry does not answer.
    pub fn unset(&self, setting: Setting, subject: Option<&str>) -> Result<()> {
        self.http.call(Method::DELETE, &setting.path(subject), None).map(drop)
    }

    fn setting_in(&self, answer: &Value) -> Result<String> {
        let names = ["compatibilityLevel", "compatibility", "mode"];
        let value = names.iter().find_map(|name| answer.get(name)?.as_str());
        value.map(str::to_owned).ok_or_else(|| self.unexpected(answer))
    }

    /// # Errors
    /// The registry does not answer.
    pub fn contexts(&self) -> Result<Vec<String>> {
        self.strings(&Value::Array(self.list("/contexts?")?))
    }

    fn unexpected(&self, answer: &Value) -> ClientError {
        ClientError::Unexpected {
            url: self.url().to_owned(),
            what: answer.to_string().chars().take(60).collect(),
        }
    }

    fn strings(&self, list: &Value) -> Result<Vec<String>> {
        let read = |list: &Vec<Value>| list.iter().map(|item| Some(item.as_str()?.to_owned())).collect();
        list.as_array().and_then(read).ok_or_else(|| self.unexpected(list))
    }

    fn numbers(&self, list: &Value) -> Result<Vec<i64>> {
        let read = |list: &Vec<Value>| list.iter().map(Value::as_i64).collect();
        list.as_array().and_then(read).ok_or_else(|| self.unexpected(list))
    }

    fn number(&self, answer: &Value, name: &str) -> Result<i64> {
        answer
            .get(name)
            .and_then(Value::as_i64)
            .ok_or_else(|| self.unexpected(answer))
    }

    fn id(&self, answer: &Value) -> Result<u32> {
        let id = self.number(answer, "id")?;
        u32::try_from(id).map_err(|_| self.unexpected(answer))
    }

    fn read_text(&self, answer: &Value) -> Result<SchemaText> {
        SchemaText::read(answer).ok_or_else(|| self.unexpected(answer))
    }

    fn read_version(&self, answer: &Value) -> Result<Version> {
        let subject = answer.get("subject").and_then(Value::as_str);
        Ok(Version {
            subject: subject.ok_or_else(|| self.unexpected(answer))?.to_owned(),
            version: self.number(answer, "version")?,
            id: self.id(answer)?,
            schema: self.read_text(answer)?,
        })
    }
}

/// The schemas that one refers to, directly or not.
#[derive(Default)]
struct Found {
    names: HashSet<String>,
    /// The names of JSON Schemas are relative to the first schema, so that equal names in two directories differ.
    dependencies: Vec<Dependency>,
    /// Those of them that have another name in their reference.
    aliases: Vec<Dependency>,
}

fn version_path(subject: &str, version: &str) -> String {
    format!("/subjects/{}/versions/{}", segment(subject), segment(version))
}

/// What can be set for a subject or globally.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setting {
    Compatibility,
    Mode,
}

impl Setting {
    fn path(self, subject: Option<&str>) -> String {
        let name = match self {
            Self::Compatibility => "config",
            Self::Mode => "mode",
        };
        match subject {
            Some(subject) => format!("/{name}/{}", segment(subject)),
            None => format!("/{name}"),
        }
    }
}
