//! Reads the `.properties` files that a command line names. Scripts read them as Java does, even where it misreads a
//! file. `kt TOOL` reads them as they were saved.

use std::path::Path;

use super::Invocation;
use kt_client::props::{Encoding, Properties};
use kt_client::{ApiError, config_def};

/// Reads the settings of a client, a formatter or a line reader.
///
/// # Errors
/// See [`Properties::load_as`].
pub fn load(invocation: Invocation, path: impl AsRef<Path>) -> Result<Properties, ApiError> {
    let encoding = match invocation {
        Invocation::Script => Encoding::Latin1,
        Invocation::Kt => Encoding::Detected,
    };
    Properties::load_as(path, encoding)
}

/// Returns client properties as the client will use them, for what a tool decides by them. If a config provider fails,
/// they stay as they are, and the client reports that where Kafka's does.
pub fn effective(props: Properties) -> Properties {
    config_def::effective(&props).unwrap_or(props)
}
