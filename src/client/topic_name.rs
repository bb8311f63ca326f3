//! Validates topic names (Kafka: `Topic.validate`).

/// Whether a non-empty name is a valid topic name.
pub fn is_legal(name: &str) -> bool {
    name.is_empty() || kt_formats::topic_name::validate(name).is_ok()
}
