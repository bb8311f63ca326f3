//! What `-v` says before a command connects: where its cluster and each client property came from.

use kt_apply::connect::secrets::hide_embedded;
use kt_client::props::Properties;
use kt_client::{config_def, request_log};
use kt_common::words::HIDDEN;

use crate::args::argv::client_secret_at;

/// The sources of a command's properties. A later one overrides an earlier one.
#[derive(Clone, Debug, Default)]
pub(super) struct Provenance {
    layers: Vec<(String, Properties)>,
}

impl Provenance {
    pub fn add(&mut self, source: impl Into<String>, props: &Properties) {
        self.layers.push((source.into(), props.clone()));
    }

    /// Logs the properties that are in effect.
    pub fn log(&self) {
        for (position, (source, props)) in self.layers.iter().enumerate() {
            let later_layers = &self.layers[position + 1..];
            let unknown_keys = config_def::unknown_keys(props);

            for (key, value) in props.iter() {
                let is_overridden = later_layers.iter().any(|(_, later)| later.contains_key(key));
                if is_overridden || ["bootstrap.servers", "bootstrap.controllers"].contains(&key) {
                    continue;
                }

                // An application's file also has its own secrets, under names that kt cannot recognize. And the
                // value of a config provider may be a secret whatever its key is.
                let shown = if props.is_provided(key) || unknown_keys.iter().any(|unknown| unknown == key) {
                    HIDDEN.to_owned()
                } else {
                    without_secrets(key, value)
                };
                request_log::write(format_args!("{key}={shown}, from {source}"));
            }
        }
    }
}

/// The value of a client property, as it may be shown.
pub fn without_secrets(key: &str, value: &str) -> String {
    if config_def::is_password(key) {
        return HIDDEN.to_owned();
    }

    // The second rule also knows a token that takes the place of a URL's user.
    let shown = hide_embedded(value);
    match client_secret_at("", value) {
        Some(start) if shown == value && !value[start..].starts_with("${") => format!("{}{HIDDEN}", &value[..start]),
        _ => shown,
    }
}
