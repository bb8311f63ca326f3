//! Reads the `.properties` files that a command line names. Scripts read them as Java does, even where it misreads a
//! file. `kt TOOL` reads them as they were saved.

use std::path::Path;

use super::Invocation;
use kt_client::props::{Encoding, Properties};
use kt_client::{ApiError, config_def};
use kt_formats::text::CURLY_QUOTES;

/// Reads the settings of a client, a formatter or a line reader.
///
/// # Errors
/// See [`Properties::load_as`].
pub fn load(invocation: Invocation, path: impl AsRef<Path>) -> Result<Properties, ApiError> {
    let encoding = match invocation {
        Invocation::Script => Encoding::Latin1,
        Invocation::Kt => Encoding::Detected,
    };
    let props = Properties::load_as(&path, encoding)?;
    // Java takes them for a part of the name or the password.
    let login = props.get("sasl.jaas.config").filter(|_| invocation == Invocation::Kt);
    let mut outside_quotes = login.unwrap_or_default().split('"').step_by(2);
    if outside_quotes.any(|part| {
        part.split('=')
            .any(|value| value.trim_start().starts_with(CURLY_QUOTES))
    }) {
        let path = path.as_ref().display();
        let why = "sasl.jaas.config has curly quotes, as word processors write them; use straight ones (\")";
        return Err(ApiError::config(format!("{path}: {why}")));
    }
    Ok(props)
}

/// Returns client properties as the client will use them, for what a tool decides by them. If a config provider fails,
/// they stay as they are, and the client reports that where Kafka's does.
pub fn effective(props: Properties) -> Properties {
    config_def::effective(&props).unwrap_or(props)
}
