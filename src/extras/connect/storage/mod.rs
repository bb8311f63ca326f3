//! What a worker keeps, in Kafka's formats: in three compacted topics, or for a standalone worker's offsets in a file.

pub(crate) mod configs;
mod fingerprints;
pub(crate) mod log;
pub(crate) mod offsets;
mod offsets_file;
pub(crate) mod status;

/// Splits `NAME-7`.
fn task_of(id: &str) -> Option<(&str, usize)> {
    let (connector, number) = id.rsplit_once('-')?;
    Some((connector, number.parse().ok()?))
}
