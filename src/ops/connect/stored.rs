//! Hides the secrets in the records in which Connect workers keep their configs.

use serde_json::Value;

use super::Config;
use super::secrets::Secrets;
use crate::records::{Decoder, Received};

/// The topic may have any name, so this knows the records by their shape, and secrets only by their keys and values.
#[derive(Clone, Copy, Debug)]
pub struct HideSecrets;

impl HideSecrets {
    /// The value without its secrets. `None` if it is no config, or has none.
    pub fn value(record: &Received<'_>) -> Option<String> {
        record
            .key
            .filter(|key| key.starts_with(b"connector-") || key.starts_with(b"task-"))?;
        let mut value: Value = serde_json::from_slice(record.value?).ok()?;
        let properties = value.get_mut("properties")?.as_object_mut()?;
        let texts = properties
            .iter()
            .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())));
        let (config, mut secrets) = (Config::from_iter(texts), Secrets::default());
        secrets.add(&config, []);
        let shown = Some(secrets.shown_config(&config)).filter(|shown| *shown != config)?;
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
