//! The workers' plugins, their settings, and what they say about a config.

use kt_client::rest::segment;
use serde::Deserialize;
use serde_json::{Value, json};

use super::definition::CLASS;
use super::secrets::{HIDDEN, Secrets};
use super::{Config, Error, ErrorKind, Workers};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub struct Plugin {
    /// `source`, `sink`, `converter`, `transformation`, ...
    #[serde(rename = "type")]
    pub kind: Option<String>,
    pub class: String,
    pub version: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub struct Setting {
    pub name: String,
    /// `STRING`, `PASSWORD`, ...
    #[serde(rename = "type")]
    pub kind: Option<String>,
    #[serde(default)]
    pub required: bool,
    pub default_value: Option<String>,
    pub importance: Option<String>,
    pub documentation: Option<String>,
}

/// What is wrong with one key of a config.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    pub key: String,
    pub value: Option<String>,
    pub why: String,
}

impl std::fmt::Display for Mistake {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.key, self.why)
    }
}

impl Workers {
    /// The connectors, or also converters, transformations and predicates.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn plugins(&self, only_connectors: bool) -> Result<Vec<Plugin>, Error> {
        let mut all: Vec<Plugin> = self.get(&format!("/connector-plugins?connectorsOnly={only_connectors}"))?;
        all.sort();
        Ok(all)
    }

    /// # Errors
    /// There is no such plugin, or the workers do not answer.
    pub fn settings(&self, class: &str) -> Result<Vec<Setting>, Error> {
        self.get(&format!("/connector-plugins/{}/config", segment(class)))
            .map_err(|e| match e.kind {
                ErrorKind::NotFound => Error::new(
                    e.kind,
                    format!("the workers have no plugin '{class}'; see 'kt connect plugins --all'"),
                ),
                _ => e,
            })
    }

    /// The secrets in configs: by their names and forms, and by what their plugins declare.
    ///
    /// # Errors
    /// The workers do not answer.
    pub fn secrets<'a>(&self, configs: impl IntoIterator<Item = &'a Config>) -> Result<Secrets, Error> {
        let mut secrets = Secrets::default();
        for config in configs {
            let mut declared = Vec::new();
            for (key, class) in config {
                let is_step = key.starts_with("transforms.") || key.starts_with("predicates.");
                let prefix = match key.strip_suffix("type") {
                    _ if key == CLASS => String::new(),
                    _ if ["key.converter", "value.converter", "header.converter"].contains(&key.as_str()) => {
                        format!("{key}.")
                    }
                    Some(prefix) if is_step && prefix.matches('.').count() == 2 && prefix.ends_with('.') => {
                        prefix.to_owned()
                    }
                    _ => continue,
                };
                declared.extend(
                    self.passwords_of(class.trim())?
                        .iter()
                        .map(|key| format!("{prefix}{key}")),
                );
            }
            secrets.add(config, declared);
        }
        Ok(secrets)
    }

    fn passwords_of(&self, class: &str) -> Result<Vec<String>, Error> {
        if !is_class(class) {
            return Ok(Vec::new());
        }
        if let Some(known) = self.passwords.lock().get(class) {
            return Ok(known.clone());
        }
        // Workers before 3.2 do not tell.
        let settings = self
            .settings(class)
            .or_else(|e| if e.is_general() { Err(e) } else { Ok(Vec::new()) })?;
        let passwords = settings
            .into_iter()
            .filter(|setting| setting.kind.as_deref() == Some("PASSWORD"));
        let keys = Vec::from_iter(passwords.map(|setting| setting.name));
        self.passwords.lock().insert(class.to_owned(), keys.clone());
        Ok(keys)
    }

    /// Asks the connector's plugin what is wrong with a config. Changes nothing.
    ///
    /// # Errors
    /// The workers do not answer, or cannot judge it.
    pub fn validate(&self, name: &str, config: &Config) -> Result<Vec<Mistake>, Error> {
        let secrets = self.secrets([config])?;
        let mistake = |key: &str, why: &str| Mistake {
            key: key.to_owned(),
            value: config.get(key).map(|value| secrets.shown(key, value)),
            why: secrets.hide_in(why).replace('\n', " "),
        };
        let copied = config.iter().filter(|(_, value)| value.contains(HIDDEN));
        let mut all = Vec::from_iter(copied.map(|(key, _)| mistake(key, "it has [hidden] in place of the secret")));
        let unknown = || mistake(CLASS, "the workers have no such connector; see 'kt connect plugins'");
        let class = match config.get(CLASS).map(|class| class.trim()) {
            None => return Ok(vec![mistake(CLASS, "it is missing; see 'kt connect plugins'")]),
            Some(class) if !is_class(class) => return Ok(vec![unknown()]),
            Some(class) => class,
        };
        let path = format!("/connector-plugins/{}/config/validate", segment(class));
        let answer = match self.call("PUT", &path, Some(&with_name(name, config)), &secrets) {
            Err(e) if e.text.contains("Failed to find any class") => return Ok(vec![unknown()]),
            answer => answer?,
        };
        for entry in self.typed::<Vec<Value>>(answer["configs"].clone())? {
            let (key, errors) = (entry["value"]["name"].as_str(), entry["value"]["errors"].as_array());
            let errors = errors.into_iter().flatten().filter_map(Value::as_str);
            all.extend(errors.map(|why| mistake(key.unwrap_or_default(), why)));
        }
        all.dedup();
        Ok(all)
    }
}

/// Whether it can be the name of a Java class.
fn is_class(name: &str) -> bool {
    name.starts_with(char::is_alphabetic) && name.chars().all(|c| c.is_alphanumeric() || "._$".contains(c))
}

/// A config as workers take it.
pub(super) fn with_name(name: &str, config: &Config) -> Value {
    let mut config = json!(config);
    config["name"] = name.into();
    config
}
