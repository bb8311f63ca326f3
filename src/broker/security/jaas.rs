//! The options of a listener's login modules.

use std::collections::BTreeMap;
use std::io;

use crate::config::BrokerConfig;
use crate::security::tls::{invalid, setting};
use kt_formats::wire::jaas::JaasEntry;

/// Returns the options of a listener's login module for a mechanism. Without a module, there are none.
///
/// # Errors
/// The setting is malformed.
pub(crate) fn jaas_options(
    config: &BrokerConfig,
    listener: &str,
    mechanism: &str,
) -> io::Result<BTreeMap<String, String>> {
    let key = format!("{}.sasl.jaas.config", mechanism.to_ascii_lowercase());
    let Some(text) = setting(config, listener, &key).or_else(|| setting(config, listener, "sasl.jaas.config")) else {
        return Ok(BTreeMap::new());
    };
    let entry = JaasEntry::parse(text).map_err(|e| invalid(format!("listener {listener}, {key}: {e}")))?;
    Ok(entry.options.into_iter().collect())
}
