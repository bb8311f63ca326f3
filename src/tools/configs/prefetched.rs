//! Reads the configurations of many topics in few requests, for the commands that then handle one topic at a time.

use std::collections::HashMap;

use kt_client::admin::{Admin, ConfigEntry};
use kt_frame::args::configs::entity::{Entity, EntityType};

use super::describe::{TOPICS_PER_REQUEST, entries_of};

/// All configurations of the topics that could be described. The others are left to a request of their own, whose
/// error the command reports as it does for a single topic.
pub(super) struct Prefetched(HashMap<String, Vec<ConfigEntry>>);

impl Prefetched {
    pub async fn read(admin: &Admin, entities: &[Entity]) -> Self {
        let topics = entities.iter().filter(|entity| entity.has(EntityType::Topics));
        let names: Vec<_> = topics.flat_map(|entity| entity.names.clone()).collect();

        let mut by_topic = HashMap::new();
        if names.len() < 2 {
            return Self(by_topic);
        }

        for names in names.chunks(TOPICS_PER_REQUEST) {
            let includes_defaults = true;
            let Ok(described) = entries_of(admin, EntityType::Topics, names, includes_defaults).await else {
                break;
            };

            for (name, entries) in names.iter().zip(described) {
                if let Ok(entries) = entries {
                    by_topic.insert(name.clone(), entries);
                }
            }
        }
        Self(by_topic)
    }

    pub fn of(&self, entity: &Entity) -> Option<&[ConfigEntry]> {
        self.0.get(entity.names.first()?).map(Vec::as_slice)
    }
}
