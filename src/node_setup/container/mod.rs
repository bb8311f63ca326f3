//! Derives the server of a container, and its properties file, from the container's variables (Kafka:
//! `KafkaDockerWrapper`).

mod bitnami;
mod image;
mod service;
mod settings;
mod zookeeper;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use kt_formats::{properties, text};

pub use image::Image;
pub use service::Service;
use service::{ROLE_VARIABLE, Role};
pub use settings::Container;

/// Parts of the names of settings with secrets. A file without them stays open to any user that the container runs as.
const SECRET_KEYS: [&str; 5] = ["password", "jaas.config", "secret", "ssl.keystore.key", "user.info"];

const ROLES: &str = "broker, zookeeper, schema-registry, connect or rest-proxy";

type Result<T = (), E = Error> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("there is no role '{0}': set {ROLE_VARIABLE} to {ROLES}")]
    UnknownRole(String),
    #[error("the variables are those of several servers: set {ROLE_VARIABLE} to {ROLES}")]
    AmbiguousRole,
    #[error("set {variable} to the address of a broker")]
    NoBootstrapServers { variable: String },
    /// A variable is invalid, or asks for something that kt lacks and must not go without.
    #[error("{variable}: {reason}")]
    Variable { variable: String, reason: String },
    /// The file that a variable names for a password cannot be read.
    #[error("{variable}: {}: {cause}", .path.display())]
    Password {
        variable: &'static str,
        path: PathBuf,
        cause: io::Error,
    },
    #[error("{}: {cause}", .path.display())]
    File { path: PathBuf, cause: io::Error },
}

/// The server that a container with these variables runs, or `None` for a broker. `data_dir` is for a server that has
/// no other place for its data.
///
/// # Errors
/// The variables fit several servers, or the server cannot run with them.
pub fn service(variables: &BTreeMap<String, String>, data_dir: &str) -> Result<Option<Service>> {
    match Role::of(variables)? {
        Some(role) => role.service(variables).map(Some),
        None => Ok(zookeeper::service(variables, data_dir)),
    }
}

/// Reads the server.properties that the user has mounted. Returns an empty text if there is none.
///
/// # Errors
/// The file exists, but cannot be read.
pub fn read_mounted(path: &Path) -> Result<String> {
    let read = match text::read_bytes(path, text::MAX_SETTINGS_BYTES) {
        Ok(bytes) => text::decode_detected(&bytes).map_err(|e| io::Error::other(e.to_string())),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        Err(e) => Err(e),
    };
    read.map_err(|cause| file_error(path, cause))
}

/// Writes a server's properties file. Only its owner can read one with secrets.
///
/// # Errors
/// The file cannot be written.
pub fn write_properties(path: &Path, text: &str) -> Result {
    // The scripts read it as Latin-1.
    let ascii = properties::to_ascii(text);

    let file = if SECRET_KEYS.iter().any(|part| text.contains(part)) {
        kt_formats::files::create_file_for_owner(path)
    } else {
        File::create(path)
    };
    file.and_then(|mut file| file.write_all(ascii.as_ref()))
        .map_err(|cause| file_error(path, cause))
}

fn file_error(path: &Path, cause: io::Error) -> Error {
    Error::File {
        path: path.to_owned(),
        cause,
    }
}
