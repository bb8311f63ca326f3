//! Lists the workers' plugins and their settings, and has plugins validate a connector's config.

use kt_client::rest::segment;
use kt_common::words::HIDDEN;
use serde::Deserialize;
use serde_json::{Value, json};

use super::definition::CLASS;
use super::secrets::Secrets;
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
    /// Lists the connector plugins. Unless `only_connectors`, also lists converters, transformations and predicates.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn plugins(&self, only_connectors: bool) -> Result<Vec<Plugin>, Error> {
        let mut plugins: Vec<Plugin> = self.get(&format!("/connector-plugins?connectorsOnly={only_connectors}"))?;
        plugins.sort();
        Ok(plugins)
    }

    /// # Errors
    /// There is no such plugin, or the workers do not respond.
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

    /// Finds the secrets in configs. A value is a secret if it or its key looks like one, or if a plugin of the config
    /// declares the key as a password.
    ///
    /// # Errors
    /// The workers do not respond.
    pub fn secrets<'a>(&self, configs: impl IntoIterator<Item = &'a Config>) -> Result<Secrets, Error> {
        let mut secrets = Secrets::default();
        for config in configs {
            let mut declared = Vec::new();
            for (key, class) in config {
                let Some(prefix) = plugin_prefix(key) else { continue };
                for password_key in self.passwords_of(class.trim())? {
                    declared.push(format!("{prefix}{password_key}"));
                }
            }
            secrets.add(config, declared);
        }
        Ok(secrets)
    }

    /// Returns the keys that a plugin declares as passwords. The result is cached.
    fn passwords_of(&self, class: &str) -> Result<Vec<String>, Error> {
        if !is_class(class) {
            return Ok(Vec::new());
        }
        if let Some(known) = self.passwords.lock().get(class) {
            return Ok(known.clone());
        }

        let settings = match self.settings(class) {
            Ok(settings) => settings,
            Err(e) if e.is_general() => return Err(e),
            // Workers before 3.2 cannot list the settings of a plugin.
            Err(_) => Vec::new(),
        };
        let passwords = settings
            .into_iter()
            .filter(|setting| setting.kind.as_deref() == Some("PASSWORD"));
        let keys: Vec<_> = passwords.map(|setting| setting.name).collect();
        self.passwords.lock().insert(class.to_owned(), keys.clone());
        Ok(keys)
    }

    /// Has the connector's plugin validate a config. Changes nothing.
    ///
    /// # Errors
    /// The workers do not respond, or cannot judge it.
    pub fn validate(&self, name: &str, config: &Config) -> Result<Vec<Mistake>, Error> {
        let secrets = self.secrets([config])?;
        let mistake = |key: &str, why: &str| Mistake {
            key: key.to_owned(),
            value: config.get(key).map(|value| secrets.shown(key, value)),
            why: secrets.hide_in(why).replace('\n', " "),
        };

        // Without a valid class, there is no plugin that could validate the other keys.
        let no_such_class = || mistake(CLASS, "the workers have no such connector; see 'kt connect plugins'");
        let class = match config.get(CLASS).map(|class| class.trim()) {
            None => return Ok(vec![mistake(CLASS, "it is missing; see 'kt connect plugins'")]),
            Some(class) if !is_class(class) => return Ok(vec![no_such_class()]),
            Some(class) => class,
        };

        let path = format!("/connector-plugins/{}/config/validate", segment(class));
        let response = match self.call("PUT", &path, Some(&with_name(name, config)), &secrets) {
            Err(e) if e.text.contains("Failed to find any class") => return Ok(vec![no_such_class()]),
            response => response?,
        };

        // A config that was copied from kt's output has placeholders instead of its secrets.
        let placeholders = config.iter().filter(|(_, value)| value.contains(HIDDEN));
        let mut mistakes: Vec<_> = placeholders
            .map(|(key, _)| mistake(key, "it has [hidden] in place of the secret"))
            .collect();

        // The response has one entry for each setting of the plugin, with the errors that the plugin has found in it.
        for entry in self.parse_as::<Vec<Value>>(response["configs"].clone())? {
            let key = entry["value"]["name"].as_str();
            let errors = entry["value"]["errors"].as_array();
            let errors = errors.into_iter().flatten().filter_map(Value::as_str);
            mistakes.extend(errors.map(|why| mistake(key.unwrap_or_default(), why)));
        }
        mistakes.dedup();
        Ok(mistakes)
    }
}

/// If the value of `key` is a plugin's class, returns the prefix of that plugin's own settings in the config. For
/// example, `transforms.mask.type` has the prefix `transforms.mask.`. The connector's own settings have no prefix.
fn plugin_prefix(key: &str) -> Option<String> {
    if key == CLASS {
        return Some(String::new());
    }
    if ["key.converter", "value.converter", "header.converter"].contains(&key) {
        return Some(format!("{key}."));
    }

    // What remains is `transforms.NAME.type` and `predicates.NAME.type`.
    let prefix = key.strip_suffix("type")?;
    let is_in_chain = key.starts_with("transforms.") || key.starts_with("predicates.");
    let has_one_name = prefix.matches('.').count() == 2 && prefix.ends_with('.');
    (is_in_chain && has_one_name).then(|| prefix.to_owned())
}

/// Whether a text can be the name of a Java class.
fn is_class(name: &str) -> bool {
    name.starts_with(char::is_alphabetic) && name.chars().all(|c| c.is_alphanumeric() || "._$".contains(c))
}

/// Returns a config with its `name` key, as the workers expect it.
pub(super) fn with_name(name: &str, config: &Config) -> Value {
    let mut config = json!(config);
    config["name"] = name.into();
    config
}
