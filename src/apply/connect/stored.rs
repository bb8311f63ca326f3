//! Hides the secrets in the records of Connect's config topic, when that topic is consumed.

use kt_records::{Decoder, Received};
use serde_json::Value;

use super::Config;
use super::secrets::Secrets;

/// A decoder that hides secrets. The config topic may have any name, so its records are recognized by their shape. No
/// worker is available to say which keys are passwords, so secrets are recognized only by their keys and values.
#[derive(Clone, Copy, Debug)]
pub struct HideSecrets;

impl HideSecrets {
    /// Returns the record's value with its secrets hidden. `None` if the record is not a config, or has no secrets.
    pub fn value(record: &Received<'_>) -> Option<String> {
        let key = record.key?;
        if !key.starts_with(b"connector-") && !key.starts_with(b"task-") {
            return None;
        }

        let mut value: Value = serde_json::from_slice(record.value?).ok()?;
        let properties = value.get_mut("properties")?.as_object_mut()?;
        let config: Config = properties
            .iter()
            .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())))
            .collect();

        let mut secrets = Secrets::default();
        let declared_passwords = [];
        secrets.add(&config, declared_passwords);
        let shown = secrets.shown_config(&config);
        if shown == config {
            return None;
        }

        properties.extend(shown.into_iter().map(|(key, text)| (key, text.into())));
        Some(value.to_string())
    }
}

impl Decoder for HideSecrets {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        match Self::value(record) {
            Some(value) => then(&Received {
                value: Some(value.as_bytes()),
                ..record.clone()
            }),
            None => then(record),
        }
        Ok(())
    }
}
