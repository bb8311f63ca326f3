//! The iteration order of `java.util.HashMap`, in which several of Kafka's tools print their output.

use std::collections::HashSet;
use std::hash::Hash;

use indexmap::IndexSet;

/// Java's `hashCode()`.
pub trait JavaHash {
    fn java_hash(&self) -> i32;
}

/// Java's `String.hashCode()`, which also determines the partition of a key in a coordinator's topic.
pub fn java_hash(text: &str) -> i32 {
    text.encode_utf16()
        .fold(0i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

impl JavaHash for str {
    fn java_hash(&self) -> i32 {
        java_hash(self)
    }
}

impl JavaHash for String {
    fn java_hash(&self) -> i32 {
        self.as_str().java_hash()
    }
}

impl JavaHash for i32 {
    fn java_hash(&self) -> i32 {
        *self
    }
}

impl JavaHash for i64 {
    fn java_hash(&self) -> i32 {
        (self ^ (self.cast_unsigned() >> 32).cast_signed()) as i32
    }
}

/// Sorts items from insertion order into the iteration order of a default `HashMap`. Keys must be distinct.
pub fn hash_map_order<T, K: JavaHash + ?Sized>(items: Vec<T>, key: impl Fn(&T) -> &K) -> Vec<T> {
    hash_map_order_with_capacity(16, items, key)
}

/// Like [`hash_map_order`], for a map created with `new HashMap<>(capacity)`, whose table can be smaller.
pub fn hash_map_order_with_capacity<T, K: JavaHash + ?Sized>(
    capacity: usize,
    mut items: Vec<T>,
    key: impl Fn(&T) -> &K,
) -> Vec<T> {
    let mut capacity = capacity.max(1).next_power_of_two();
    while items.len() * 4 > capacity * 3 {
        capacity *= 2;
    }
    // Keys in the same bucket stay in insertion order, even when the table grows, so the sort must be stable.
    items.sort_by_cached_key(|item| {
        let h = key(item).java_hash().cast_unsigned();
        (h ^ (h >> 16)) as usize & (capacity - 1)
    });
    items
}

/// The items that occur more than once, without repetition, in the order of Java's sets.
pub fn duplicates<'a, T: Eq + Hash + JavaHash>(all: impl Iterator<Item = &'a T>) -> Vec<&'a T> {
    let (mut seen, mut repeated) = (HashSet::new(), IndexSet::new());
    for item in all {
        if !seen.insert(item) {
            repeated.insert(item);
        }
    }
    hash_map_order(repeated.into_iter().collect(), |item| *item)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hash_codes_are_javas() {
        assert_eq!("".java_hash(), 0);
        assert_eq!("hello".java_hash(), 99_162_322);
        assert_eq!("Aa".java_hash(), "BB".java_hash());
        assert_eq!(
            (7_i64.java_hash(), (1_i64 << 32).java_hash(), (-1_i64).java_hash()),
            (7, 1, 0)
        );
    }

    #[test]
    fn keys_are_walked_by_bucket() {
        // The order of `new HashMap<>()` on Java 17.
        let walked = [
            "/t/a.index",
            "/t/c.index",
            "/t/00000000000000000000.index",
            "/t/b.index",
        ];
        let inserted = vec![walked[3], walked[0], walked[1], walked[2]];
        assert_eq!(hash_map_order(inserted, |s| *s), walked);
    }

    #[test]
    fn a_presized_map_orders_topics_as_kafka_does() {
        // From recordings of topics --describe.
        let all: [&[&str]; 2] = [
            &["solo3", "under", "unclean"],
            &[
                "__share_group_state",
                "defaults",
                "cfg",
                "__transaction_state",
                "orders",
                "t1",
                "__consumer_offsets",
                "t2",
                "users_events",
                "tmp.a",
            ],
        ];
        for want in all {
            let mut sorted = want.to_vec();
            sorted.sort_unstable();
            assert_eq!(hash_map_order_with_capacity(want.len(), sorted, |s| *s), want);
        }
    }

    #[test]
    fn groups_are_in_kafkas_order() {
        // From recordings of --delete --all-groups.
        let mut groups: Vec<String> = [
            "g-consumer",
            "cg-words",
            "g-classic",
            "cg-sys",
            "cg-new",
            "g-two",
            "g-prop",
            "cg-sigterm",
            "g-reset",
        ]
        .map(String::from)
        .to_vec();
        let printed = groups.clone();
        groups.sort();
        assert_eq!(hash_map_order(groups, |g| g), printed);
    }
}
