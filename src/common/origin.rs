//! Where a command has run. The journal stores it, so its serialized form is a stored format.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The command that made an entry, and the cluster that it changed. Other options are not stored: they may be secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Origin {
    /// The name of the command, such as `configs alter`.
    pub command: String,
    /// `None` for a schema registry.
    pub cluster_id: Option<String>,
    /// The servers, or the URL of a schema registry.
    pub servers: String,
    pub context: Option<String>,
    /// The file with the client's properties.
    pub command_config: Option<PathBuf>,
    /// The entry that this entry undoes.
    pub undoes: Option<u64>,
}
