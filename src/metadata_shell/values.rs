//! Values that several kinds of metadata have in common, printed as in Java.

use std::cmp::Ordering;
use std::fmt;

use kt_formats::internal_topic::json::java_double;
use kt_formats::internal_topic::{parse_uuid, uuid_text};
use uuid::Uuid;

/// Kafka's `Uuid`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Id([u8; 16]);

impl Id {
    pub const ZERO: Self = Self([0; 16]);

    pub fn parse(text: &str) -> Option<Self> {
        parse_uuid(text).map(Self)
    }
}

/// Compares two signed halves, like Java.
impl Ord for Id {
    fn cmp(&self, other: &Self) -> Ordering {
        let halves = |id: &Self| {
            let bits = i128::from_be_bytes(id.0);
            ((bits >> 64) as i64, bits as i64)
        };
        halves(self).cmp(&halves(other))
    }
}

impl PartialOrd for Id {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&uuid_text(&self.0))
    }
}

impl From<Uuid> for Id {
    fn from(id: Uuid) -> Self {
        Self(id.into_bytes())
    }
}

impl From<Id> for Uuid {
    fn from(id: Id) -> Self {
        Uuid::from_bytes(id.0)
    }
}

pub fn ids(uuids: &[Uuid]) -> Vec<Id> {
    uuids.iter().copied().map(Id::from).collect()
}

/// Bytes, printed in hexadecimal.
#[derive(Debug)]
pub struct Hex<'a>(pub &'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// A number, printed like Java's `Double`.
#[derive(Debug, Clone, Copy)]
pub struct Double(pub f64);

impl fmt::Display for Double {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&java_double(self.0))
    }
}

/// Prints a list like Java: `[a, b]`.
#[derive(Debug)]
pub struct JavaList<'a, T>(pub &'a [T]);

impl<T: fmt::Display> fmt::Display for JavaList<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[")?;
        write_joined(f, self.0, ", ")?;
        f.write_str("]")
    }
}

/// Prints `items` with `separator` between them.
pub fn write_joined<T: fmt::Display>(
    f: &mut fmt::Formatter<'_>,
    items: impl IntoIterator<Item = T>,
    separator: &str,
) -> fmt::Result {
    for (i, item) in items.into_iter().enumerate() {
        if i > 0 {
            f.write_str(separator)?;
        }
        write!(f, "{item}")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_ordered_as_in_java() {
        let id = |first, ninth| {
            let mut bytes = [0; 16];
            (bytes[0], bytes[8]) = (first, ninth);
            Id(bytes)
        };
        let mut ids = [id(1, 0), id(0, 1), id(0, 0x80), id(0x80, 0)];
        ids.sort();
        assert_eq!(ids, [id(0x80, 0), id(0, 0x80), id(0, 1), id(1, 0)]);
    }
}
