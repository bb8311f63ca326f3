//! The `.proto` files that records are read and written with, and their imports.

use std::path::{Path, PathBuf};

use kt_schemas::client::{Client, Reference, SchemaText};

use super::options::PROTO_PATH;
use crate::commands::schema::proto::{self, Imports};
use crate::{CliResult, Parsed};

/// Where imports are looked for first.
pub(super) fn directories(options: &Parsed) -> Vec<PathBuf> {
    proto::directories(options.values(PROTO_PATH))
}

/// The schema in a file, for a registry. Imports without a `given` reference get a version there. Unless
/// `may_register`, they must have one.
pub(super) fn for_registry(
    registry: &Client,
    path: &Path,
    directories: &[PathBuf],
    given: &[Reference],
    may_register: bool,
) -> CliResult<SchemaText> {
    let sources = proto::load(path, directories, &proto::stand_ins(given))?;
    // The types of given references are known only to the registry.
    if given.is_empty() {
        sources.schema().map_err(proto::failed)?;
    }
    let imports = Imports {
        registry,
        subject: "",
        given,
        may_register,
    };
    imports.whole_schema(&sources)
}
