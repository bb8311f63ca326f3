//! Topic names and the rules for them (Kafka: `Topic`).

use std::ops::Bound;

use super::{MetadataImage, RequestError};
use kt_formats::topic_name;
use kt_formats::wire::ErrorCode;

pub use kt_formats::topic_name::{CLUSTER_METADATA, GROUP_METADATA, SHARE_GROUP_STATE, TRANSACTION_STATE, is_internal};

/// Checks a topic name. The messages are Kafka's.
pub fn validate(name: &str) -> Result<(), RequestError> {
    topic_name::validate(name).map_err(|why| RequestError::new(ErrorCode::INVALID_TOPIC_EXCEPTION, why))
}

/// Rejects a name that differs from an existing one only in `.` and `_`, because metric names do not distinguish them.
pub fn check_collision(image: &MetadataImage, name: &str) -> Result<(), RequestError> {
    let exists = |prefix: &String| {
        let mut from = image
            .topics
            .range::<str, _>((Bound::Included(prefix.as_str()), Bound::Unbounded));
        from.next().is_some_and(|(first, _)| first.starts_with(prefix.as_str()))
    };
    // Follows both spellings of each separator, as long as some topic starts that way.
    let mut parts = name.split(['.', '_']);
    let mut spellings = vec![parts.next().unwrap_or_default().to_owned()];
    for part in parts {
        let longer = spellings
            .iter()
            .flat_map(|start| ['.', '_'].map(|separator| format!("{start}{separator}{part}")));
        spellings = longer.filter(exists).collect();
    }
    match spellings
        .iter()
        .find(|other| *other != name && image.topic(other).is_some())
    {
        Some(other) => Err(RequestError::new(
            ErrorCode::INVALID_TOPIC_EXCEPTION,
            format!("Topic '{name}' collides with existing topic: {other}"),
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_the_names_that_kafka_rejects() {
        assert!(validate("a.b_c-9").is_ok());
        for (name, why) in [
            ("", "the empty string is not allowed"),
            ("..", "'..' is not allowed"),
            (
                "a b",
                "'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'",
            ),
        ] {
            let text = validate(name).unwrap_err().message.unwrap();
            assert_eq!(text, format!("Topic name is invalid: {why}"));
        }
        assert!(validate(&"x".repeat(249)).is_ok() && validate(&"x".repeat(250)).is_err());
    }

    #[test]
    fn names_collide_if_they_differ_only_in_dots_and_underscores() {
        let mut image = MetadataImage::default();
        for (id, name) in (1..).zip(["a.b_c", "a_b.cd", "a.b", "x_", "plain"]) {
            let (name, topic_id) = (name.to_owned(), uuid::Uuid::from_u128(id));
            image.apply(&crate::metadata::MetadataRecord::Topic { name, topic_id });
        }
        for (name, other) in [("a_b.c", "a.b_c"), ("a.b.cd", "a_b.cd"), ("a_b", "a.b"), ("x.", "x_")] {
            let text = check_collision(&image, name).unwrap_err().text();
            assert_eq!(text, format!("Topic '{name}' collides with existing topic: {other}"));
        }
        for name in ["a.b_c", "a-b.c", "a.b.", "a.b.cde", "plain", "x", &"._".repeat(120)] {
            assert!(check_collision(&image, name).is_ok(), "{name}");
        }
    }
}
