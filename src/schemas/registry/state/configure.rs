//! Reads and changes configurations and modes: of a subject, of a context, or with an empty scope, of everything.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use super::{Config, Mode, Planned, Record, Refusal, State, VersionFilter, names};

/// What a client wants to change in a configuration: fields of [`Config`] with new values, or `null` to remove them.
pub type ConfigChange = Map<String, Value>;

impl State {
    /// The configuration of a scope, or with `is_effective`, the one that applies to it.
    ///
    /// # Errors
    /// The scope has none of its own.
    pub fn config_of(&self, scope: &str, is_effective: bool) -> Result<Value, Refusal> {
        if scope.is_empty() {
            return Ok(json!(self.global_config()));
        }
        if !is_effective && !self.configs.contains_key(scope) {
            let text = format!("Subject '{scope}' does not have subject-level compatibility configured");
            return Err(Refusal::new(40408, text));
        }
        Ok(json!(Config {
            compatibility_level: Some(self.level(scope)),
            ..self.config(scope)
        }))
    }

    /// Plans to change the configuration of a scope.
    ///
    /// # Errors
    /// The scope is read-only.
    pub fn set_config(&self, scope: &str, change: &ConfigChange) -> Result<Planned, Refusal> {
        self.check_writable(scope)?;
        let mut fields = match json!(self.configs.get(scope).cloned().unwrap_or_default()) {
            Value::Object(fields) => fields,
            _ => Map::new(),
        };
        for (name, value) in change {
            match value {
                Value::Null => fields.shift_remove(name),
                value => fields.insert(name.clone(), value.clone()),
            };
        }
        let config: Config = serde_json::from_value(Value::Object(fields)).unwrap_or_default();
        let mut answer = json!(config);
        // Clients write the level under one name and read it under another.
        if let Some(fields) = answer.as_object_mut()
            && let Some(level) = fields.shift_remove("compatibilityLevel")
        {
            fields.insert("compatibility".to_owned(), level);
        }
        Ok(Planned {
            records: vec![Record::Config {
                subject: named(scope),
                value: Some(config),
            }],
            answer,
        })
    }

    /// Plans to remove the configuration of a scope. The answer is the old one.
    ///
    /// # Errors
    /// The scope has none, or is read-only.
    pub fn delete_config(&self, scope: &str) -> Result<Planned, Refusal> {
        if !scope.is_empty() && !self.configs.contains_key(scope) {
            return Err(Refusal::no_subject(scope));
        }
        self.check_writable(scope)?;
        Ok(Planned {
            answer: self.config_of(scope, false)?,
            records: vec![Record::Config {
                subject: named(scope),
                value: None,
            }],
        })
    }

    /// The mode of a scope, or with `is_effective`, the one that applies to it.
    ///
    /// # Errors
    /// The scope has none of its own.
    pub fn mode_of(&self, scope: &str, is_effective: bool) -> Result<Value, Refusal> {
        if scope.is_empty() || is_effective {
            return Ok(json!({ "mode": self.mode(scope) }));
        }
        let own = self.modes.get(scope).map(|mode| json!({ "mode": mode }));
        own.ok_or_else(|| {
            let text = format!("Subject '{scope}' does not have subject-level mode configured");
            Refusal::new(40409, text)
        })
    }

    /// Plans to change the mode of a scope, or with `None`, to remove it. The answer is `asked`, which is how the
    /// client wrote the mode.
    ///
    /// # Errors
    /// The mode does not exist for the scope, or there are schemas that an import could overwrite.
    pub fn set_mode(
        &self,
        scope: &str,
        mode: Option<Mode>,
        asked: &Value,
        is_forced: bool,
    ) -> Result<Planned, Refusal> {
        if mode == Some(Mode::Forward) && !scope.is_empty() {
            return Err(Refusal::new(42204, "Forward mode only supported on global level"));
        }
        let begins_import = mode == Some(Mode::Import) && self.mode(scope) != Mode::Import;
        let mut records = Vec::new();
        if begins_import && !is_forced {
            if !self.subjects_in(scope, VersionFilter::Live).is_empty() {
                return Err(Refusal::not_permitted("Cannot import since found existing subjects"));
            }
            // Imported schemas bring their ids, which soft-deleted ones may still have.
            for subject in self.subjects_in(scope, VersionFilter::All) {
                records.extend(self.tombstones(subject)?);
            }
        }
        records.push(Record::Mode {
            subject: named(scope),
            value: mode,
        });
        Ok(Planned {
            records,
            answer: json!({ "mode": asked }),
        })
    }

    /// Plans to remove the mode of a scope. The answer is the old one.
    ///
    /// # Errors
    /// The scope has none.
    pub fn delete_mode(&self, scope: &str) -> Result<Planned, Refusal> {
        if !scope.is_empty() && !self.modes.contains_key(scope) {
            return Err(Refusal::no_subject(scope));
        }
        Ok(Planned {
            answer: self.mode_of(scope, false)?,
            records: vec![Record::Mode {
                subject: named(scope),
                value: None,
            }],
        })
    }

    fn subjects_in(&self, scope: &str, which: VersionFilter) -> Vec<&Arc<str>> {
        let prefix = if scope.is_empty() { names::ALL_CONTEXTS } else { scope };
        let is_context = names::context_of(scope) == scope;
        let mut found = self.subjects(prefix, which);
        found.retain(|subject| is_context || subject.as_ref() == scope);
        found
    }
}

/// The subject in a record. Global settings have none.
fn named(scope: &str) -> Option<String> {
    (!scope.is_empty()).then(|| scope.to_owned())
}
