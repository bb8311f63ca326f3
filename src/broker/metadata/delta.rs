//! Which topics differ between two images (Kafka: `MetadataDelta`), so that a change need not look at the others.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::image::config_resource;
use super::{MetadataImage, TopicImage};

/// The names of the topics that may differ between two images. All others are the same in both.
#[derive(Debug, Default)]
pub struct Delta {
    /// Topics that were created or deleted, or whose partitions changed.
    pub(crate) topics: BTreeSet<Arc<str>>,
    /// Topics whose configs changed.
    pub(crate) topic_configs: BTreeSet<Arc<str>>,
}

impl Delta {
    /// Compares all topics of two images.
    pub fn between(old: &MetadataImage, new: &MetadataImage) -> Self {
        let is_same = |name: &str| {
            old.topic(name)
                .zip(new.topic(name))
                .is_some_and(|(a, b)| Arc::ptr_eq(a, b))
        };
        let topics = old.topics.keys().chain(new.topics.keys());
        let resources = old.configs.keys().chain(new.configs.keys());
        let configured =
            resources.filter(|key| key.0 == config_resource::TOPIC && old.configs.get(*key) != new.configs.get(*key));
        Self {
            topics: topics.filter(|name| !is_same(name)).cloned().collect(),
            topic_configs: configured.map(|(_, name)| name.as_str().into()).collect(),
        }
    }

    /// The topics of `old` that `new` lacks. A topic with the same name and another id is another topic.
    pub(crate) fn deleted<'a>(
        &'a self,
        old: &'a MetadataImage,
        new: &'a MetadataImage,
    ) -> impl Iterator<Item = &'a Arc<TopicImage>> {
        let before = self.topics.iter().filter_map(|name| old.topic(name));
        before.filter(|topic| new.topic_by_id(topic.id).is_none())
    }
}
