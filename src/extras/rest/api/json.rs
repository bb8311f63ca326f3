//! What the JSON of all requests has in common.

use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;

use serde::de::{Deserialize, Deserializer, Error, SeqAccess, Visitor};
use serde_json::value::RawValue;

/// An entry of three bytes takes a hundred once it is parsed, so the size of a body is not limit enough.
const MAX_ENTRIES: usize = 100_000;

/// An array of limited length.
#[derive(Debug)]
pub struct List<T>(pub Vec<T>);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for List<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Entries(PhantomData))
    }
}

struct Entries<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for Entries<T> {
    type Value = List<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut entries: A) -> Result<List<T>, A::Error> {
        let mut all = Vec::new();
        while let Some(entry) = entries.next_element()? {
            if all.len() == MAX_ENTRIES {
                return Err(A::Error::custom(format!(
                    "an array has more than {MAX_ENTRIES} entries"
                )));
            }
            all.push(entry);
        }
        Ok(List(all))
    }
}

/// A number or a boolean, with or without quotes: clients send both.
#[derive(Debug, Clone, Copy)]
pub struct Loose<T>(pub T);

impl<'de, T: FromStr<Err: fmt::Display>> Deserialize<'de> for Loose<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <&RawValue>::deserialize(deserializer)?.get();
        let parsed = text.trim_matches('"').parse();
        parsed
            .map(Loose)
            .map_err(|e| D::Error::custom(format!("{text:.40}: {e}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_may_be_quoted_and_arrays_are_limited() {
        let read = |json: &str| {
            serde_json::from_str::<List<Loose<i32>>>(json).map(|list| list.0.iter().map(|n| n.0).sum::<i32>())
        };
        assert_eq!(read(r#"[1, "2"]"#).unwrap(), 3);
        assert!(read("[1.5]").is_err());
        assert!(read(&format!("[{}1]", "1,".repeat(MAX_ENTRIES))).is_err());
    }
}
