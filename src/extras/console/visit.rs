//! A request for a page of a cluster.

use std::fmt::Display;
use std::str::FromStr;
use std::sync::Arc;

use kt_common::command::Command;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::Shared;
use crate::cluster::Opened;
use crate::login::Caller;
use crate::page::Failure;
use crate::team::Person;
use crate::team::rights::{Right, Rights};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// The fields of a query or a form, in their order.
#[derive(Clone, Debug, Default)]
pub struct Params(Vec<(String, String)>);

impl Params {
    pub fn parse(bytes: &[u8]) -> Self {
        Self(form_urlencoded::parse(bytes).into_owned().collect())
    }

    /// As it was sent, even if it is empty.
    pub fn exact(&self, name: &str) -> Option<&str> {
        self.0
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value.as_str())
    }

    /// Of a field that is repeated.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.0
            .iter()
            .filter(move |(key, _)| key == name)
            .map(|(_, value)| value.as_str())
    }

    /// The fields whose names start with `prefix`, without it.
    pub fn with_prefix(&self, prefix: &str) -> impl Iterator<Item = (&str, &str)> {
        self.0
            .iter()
            .filter_map(move |(key, value)| Some((key.strip_prefix(prefix)?, value.as_str())))
    }

    /// Trimmed. `None` if nothing is left.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.exact(name).map(str::trim).filter(|value| !value.is_empty())
    }

    pub fn required(&self, name: &str) -> Result<&str, Failure> {
        self.exact(name)
            .ok_or_else(|| Failure::invalid(format!("The address lacks the field '{name}'.")))
    }

    pub fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Failure> {
        let parse = |text: &str| {
            let refuse = |_| Failure::invalid(format!("'{text}' is not a whole number that fits the field '{name}'."));
            text.parse().map_err(refuse)
        };
        self.get(name).map(parse).transpose()
    }

    pub fn time_ms(&self, name: &str) -> Result<Option<i64>, Failure> {
        let parse = |text| kt_common::time::parse_time(text, chrono::Utc::now()).map_err(Failure::invalid);
        self.get(name).map(parse).transpose()
    }

    pub fn remove(&mut self, name: &str) -> Option<String> {
        let found = self.exact(name).map(str::to_owned);
        self.0.retain(|(key, _)| key != name);
        found
    }

    pub fn with(mut self, name: &str, value: impl Display) -> Self {
        self.remove(name);
        self.0.push((name.to_owned(), value.to_string()));
        self
    }

    pub fn keeping(&self, is_kept: impl Fn(&str, &str) -> bool) -> Self {
        Self(
            self.0
                .iter()
                .filter(|(name, value)| is_kept(name, value))
                .cloned()
                .collect(),
        )
    }

    pub fn iter(&self) -> impl Iterator<Item = &(String, String)> {
        self.0.iter()
    }

    /// With its `?`, unless it is empty.
    pub fn query(&self) -> String {
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(&self.0)
            .finish();
        if query.is_empty() { query } else { format!("?{query}") }
    }
}

#[derive(Clone)]
pub struct Visit {
    pub shared: Arc<Shared>,
    pub cluster: Arc<Opened>,
    pub caller: Caller,
    /// In this cluster.
    pub rights: Rights,
    pub path: String,
    /// From the query, or from the form that was posted. Names are never a part of the path, because they may be `..`.
    pub params: Params,
    /// `light` or `dark`, if the user has chosen.
    pub theme: Option<&'static str>,
    pub http_version: axum::http::Version,
}

impl Shared {
    pub fn root_of(&self, cluster: &Opened) -> String {
        format!(
            "{}/c/{}",
            self.site.base,
            utf8_percent_encode(&cluster.given.name, ESCAPED)
        )
    }

    pub fn rights_in(&self, cluster: &Opened, caller: &Caller) -> Rights {
        self.rights_of(caller.person.as_ref(), cluster)
    }

    pub fn rights_of(&self, person: Option<&Person>, cluster: &Opened) -> Rights {
        let rights_in = |cluster: &Opened| Rights::of(person, &self.roles, &cluster.given.name);
        let mut rights = rights_in(cluster);

        // The audit log has the searches of all clusters. Its topic is masked in each, as two may be the same brokers.
        if let Rights::Of { audit_topic, .. } = &mut rights
            && let Some(topic) = self.audit.topic()
            && !self.clusters.iter().all(|other| rights_in(other).read_everything())
        {
            *audit_topic = Some(topic.clone());
        }
        rights
    }

    /// Those that somebody has a role in.
    pub fn clusters_of(&self, caller: &Caller) -> Vec<&Arc<Opened>> {
        self.clusters
            .iter()
            .filter(|cluster| self.rights_in(cluster, caller).allow_somewhere(Right::Look))
            .collect()
    }
}

impl Visit {
    /// The address of a page of this cluster.
    pub fn url(&self, page: &str, params: &[(&str, &dyn Display)]) -> String {
        let params = params
            .iter()
            .fold(Params::default(), |all, (name, value)| all.with(name, value));
        format!("{}/{page}{}", self.shared.root_of(&self.cluster), params.query())
    }

    pub fn topic_url(&self, topic: &str) -> String {
        self.url("topic", &[("topic", &topic)])
    }

    pub fn group_url(&self, group: &str) -> String {
        self.url("group", &[("group", &group)])
    }

    /// This page, with another value of one field.
    pub fn url_with(&self, name: &str, value: impl Display) -> String {
        format!("{}{}", self.path, self.params.clone().with(name, value).query())
    }

    pub fn wants_json(&self) -> bool {
        self.params.get("format") == Some("json")
    }

    /// Whether pages offer changes. The server checks again when one is asked for.
    pub fn offers_changes(&self) -> bool {
        !self.shared.is_read_only
    }

    /// The command, for this cluster.
    pub fn here(&self, command: Command) -> Command {
        command.at(&self.cluster.given.origin)
    }

    /// The schema registry by which pages decode records. The URL has no password.
    pub fn registry_url(&self) -> Option<String> {
        #[cfg(feature = "schemas")]
        if let Ok(Some(registry)) = self.cluster.registry() {
            return Some(registry.url().to_owned());
        }
        None
    }

    /// Adds that registry to a command that decodes records. A context names it itself.
    pub fn with_registry(&self, command: Command) -> Command {
        if self.cluster.given.origin.context.is_some() {
            return command;
        }

        command.options("schema-registry", self.registry_url())
    }

    /// The same visitor with other fields.
    pub fn asking(&self, params: Params) -> Self {
        Self { params, ..self.clone() }
    }
}
