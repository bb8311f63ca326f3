//! Keys and values that were written with a schema: the options of `console-consumer`, `console-producer` and `dump-log`
//! that read and write them as JSON, and Confluent's classes that do the same.

pub mod options;

#[cfg(feature = "schemas")]
mod properties;
#[cfg(feature = "schemas")]
mod proto_files;
#[cfg(feature = "schemas")]
pub mod reader;
#[cfg(feature = "schemas")]
pub(crate) mod schema_file;
#[cfg(feature = "schemas")]
pub mod writer;

#[cfg(not(feature = "schemas"))]
mod without;
#[cfg(not(feature = "schemas"))]
pub use without::{reader, writer};

pub use reader::Reader;
pub use writer::Writer;

use kt_client::props::Properties;

/// The topic and the settings of a writer.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    pub topic: &'a str,
    /// The properties of the client.
    pub client: &'a Properties,
    /// The properties of the line reader.
    pub own: &'a Properties,
    /// The class of the line reader.
    pub class: &'a str,
}

/// The registry that options, properties or the environment name.
#[cfg(feature = "schemas")]
pub(crate) fn known_registry(
    options: &crate::Parsed,
    client: &Properties,
) -> crate::CliResult<Option<kt_schemas::client::Client>> {
    let sources = properties::Sources {
        options,
        client,
        own: &Properties::new(),
        is_confluent: false,
    };
    sources.known_registry()
}
