//! Takes the schemas of topics from one registry to another: the subjects `TOPIC-key` and `TOPIC-value`, and any other
//! schema that a record names.

mod collect;
mod copier;
mod register;

use kt_ops::plan::{Edit, Gate};
use kt_schemas::client::{Client, ClientError};

#[doc(hidden)]
pub use self::copier::{Route, SchemaCopier};
pub(crate) use self::register::{Mode, Registrar};
use crate::Result;
use crate::catalog::{Catalog, Side};
use crate::error::{Error, refused};
use crate::inventory::{Facts, Topic};
use crate::transfer::shape::SchemaIds;

impl From<ClientError> for Error {
    fn from(e: ClientError) -> Self {
        refused(e.to_string())
    }
}

fn subject_of(topic: &str, side: Side) -> String {
    format!("{topic}-{side}")
}

/// Fills in the topic's schemas.
///
/// # Errors
/// The registry does not answer.
pub fn read(registry: &Client, topic: &mut Topic) -> Result {
    let mut catalog = Catalog::default();
    for side in Side::BOTH {
        catalog.add_subject(registry, &subject_of(&topic.name, side))?;
    }
    topic.schemas = Some(catalog.schemas);
    Ok(())
}

/// Registers the schemas of a topic for its copy `name`. A dry run only returns the changes.
///
/// # Errors
/// The registry refuses a schema, or does not answer.
pub fn write(
    registry: &Client,
    topic: &Topic,
    name: &str,
    gate: Option<&Gate>,
    is_dry_run: bool,
) -> Result<(SchemaIds, Vec<Edit>)> {
    let catalog = Catalog::of(topic, &Facts::default());
    let mut registrar = Registrar::new(registry, gate, if is_dry_run { Mode::Rehearse } else { Mode::Register });
    let mut placed = Vec::new();
    registrar.place_all(&catalog, [&topic.name, name], &mut placed)?;
    let [key, value] = Side::BOTH.map(|side| {
        let subject = subject_of(&topic.name, side);
        let own = catalog
            .schemas
            .iter()
            .zip(&placed)
            .filter(|(schema, _)| schema.subject == subject);
        let ids = Vec::from_iter(own.filter_map(|(schema, there)| Some((schema.id, there.as_ref()?.id))));
        (!ids.is_empty()).then(|| ids.into_iter().collect())
    });
    Ok((SchemaIds { key, value }, registrar.edits))
}
