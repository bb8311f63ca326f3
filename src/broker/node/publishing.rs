//! Applies each new metadata image to a node's configuration, replicas and coordinators (Kafka: `BrokerMetadataPublisher`).

use std::sync::Arc;

use super::Node;
use crate::config::Props;
use crate::metadata::image::config_resource;
use crate::metadata::{Delta, MetadataImage, names};
use crate::raft::Publisher;

impl Node {
    /// Takes over the partitions that the metadata assigns to this broker, and follows all later changes.
    pub(crate) fn follow_metadata(self: &Arc<Self>) {
        self.adopt_config(&self.image());
        self.replicas
            .throttles()
            .configure(&self.config(), &self.image(), self.id);
        let publisher: Arc<dyn Publisher> = self.clone();
        self.quorum.subscribe(&publisher);
    }

    /// Whether the settings for this broker, or for all brokers, differ between two images.
    fn changes_config(&self, old: &MetadataImage, new: &MetadataImage) -> bool {
        let own = |name: &str| (config_resource::BROKER, name.to_owned());
        let mine = [own(""), own(&self.id.to_string())];
        !Arc::ptr_eq(&old.configs, &new.configs) && mine.iter().any(|k| old.configs.get(k) != new.configs.get(k))
    }

    fn adopt_config(&self, image: &MetadataImage) {
        let none = Props::new();
        let props_of = |name: &str| image.config(config_resource::BROKER, name).unwrap_or(&none);
        let (current, default, own) = (self.config(), props_of(""), props_of(&self.id.to_string()));
        if (current.dynamic_default(), current.dynamic_broker()) != (default, own) {
            *self.config.write() = Arc::new(current.with_dynamic(default, own));
        }
    }
}

impl Publisher for Node {
    fn prepare(&self, old: &MetadataImage, new: &Arc<MetadataImage>) {
        self.prepare_delta(old, new, &Delta::between(old, new));
    }

    fn publish(&self, old: &MetadataImage, new: &Arc<MetadataImage>) {
        self.publish_delta(old, new, &Delta::between(old, new));
    }

    fn prepare_delta(&self, old: &MetadataImage, new: &Arc<MetadataImage>, delta: &Delta) {
        if self.changes_config(old, new) {
            self.adopt_config(new);
        }
        let problems = self
            .replicas
            .apply_delta(&self.config(), (old, new), delta, self.now_ms());
        problems.iter().for_each(|p| self.log(p));
    }

    fn publish_delta(&self, old: &MetadataImage, new: &Arc<MetadataImage>, delta: &Delta) {
        self.groups.on_delta(old, new, delta);
        if old.topic(names::TRANSACTION_STATE) != new.topic(names::TRANSACTION_STATE) {
            self.transactions.on_leadership_changed();
        }
        self.shares.on_delta(old, new, delta);
        if Arc::ptr_eq(&old.configs, &new.configs) {
            return;
        }
        let config = self.config();
        if self.changes_config(old, new) {
            self.replicas.notify_dirs_changed();
            self.replicas.update_configs(&config, new, |_| true);
        } else {
            let topics = delta.topic_configs.iter().filter_map(|name| new.topic(name));
            topics.for_each(|topic| self.replicas.update_topic_config(&config, new, topic));
        }
        self.replicas.throttles().configure(&config, new, self.id);
    }
}
