//! Copies the schemas of topics from one schema registry to another. That covers the subjects `TOPIC-key` and
//! `TOPIC-value`, and any other schema whose id appears in a record.
//!
//! `collect` reads schemas from the source's registry, and `register` registers them in the target's. `copier` uses
//! both during a copy, to translate the schema id of each record.

mod collect;
mod copier;
mod register;

use kt_schemas::client::{Client, ClientError};

pub use self::copier::{Route, SchemaCopier};
pub(crate) use self::register::{Mode, Registrar};
use crate::catalog::{Catalog, Side};
use crate::error::{Error, Result, refused};
use crate::inventory::Topic;

impl From<ClientError> for Error {
    fn from(e: ClientError) -> Self {
        refused(e.to_string())
    }
}

fn subject_of(topic: &str, side: Side) -> String {
    format!("{topic}-{side}")
}

/// Reads the key and value subjects of a topic into `topic.schemas`.
///
/// # Errors
/// The registry does not respond.
pub fn read(registry: &Client, topic: &mut Topic) -> Result {
    let mut catalog = Catalog::default();
    for side in Side::BOTH {
        catalog.add_subject(registry, &subject_of(&topic.name, side))?;
    }
    topic.schemas = Some(catalog.schemas);
    Ok(())
}
