//! Replaces the regular expressions among the names of topics and groups by their matches.

use indexmap::IndexSet;
use kt_changes::topics::Usage;
use kt_client::admin::Admin;
use kt_frame::args::configs::entity::{Entity, EntityType};
use kt_frame::{CliResult, Ui};

use crate::front::{expand_groups, expand_topics};

/// Afterwards no entity repeats, because Kafka refuses a request that has one twice. All `entities` have the same types.
pub(super) async fn expand(ui: &mut Ui, admin: &Admin, entities: &mut Vec<Entity>, usage: Usage) -> CliResult {
    let Some(first) = entities.first() else {
        return Ok(());
    };
    let ([entity_type], [_]) = (&first.types[..], &first.names[..]) else {
        return Ok(());
    };
    let entity_type = *entity_type;

    let mut names: Vec<_> = entities.iter().flat_map(|entity| entity.names.clone()).collect();
    match entity_type {
        EntityType::Topics => expand_topics(ui, admin, &mut names, usage).await?,
        EntityType::Groups => names = expand_groups(ui, admin, names).await?,
        _ => {}
    }

    let entity = |name| Entity {
        types: vec![entity_type],
        names: vec![name],
    };
    *entities = IndexSet::<String>::from_iter(names).into_iter().map(entity).collect();
    Ok(())
}
