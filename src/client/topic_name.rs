//! Validates topic names (Kafka: `Topic.validate`).

/// Whether a name is a valid topic name, or is empty.
///
/// The empty name passes because Java's consumers reject it earlier, with another error than `Invalid topics`. A caller
/// that must reject the empty name checks for it separately.
pub fn is_legal(name: &str) -> bool {
    name.is_empty() || kt_formats::topic_name::validate(name).is_ok()
}
