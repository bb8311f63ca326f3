//! Maps that are walked in the order of Java's, because that order shows in JSON and in files.

use indexmap::{Equivalent, IndexMap};
use kt_java::hash::{JavaHash, hash_map_order_with_capacity};

use super::Value;

/// Java's `HashMap` or `LinkedHashMap`.
#[derive(Debug, Clone)]
pub struct Map {
    /// In the order of insertion, which decides among the keys of one bucket.
    entries: IndexMap<Value, Value>,
    /// How many buckets Java's table has; `None` if the map is linked.
    buckets: Option<usize>,
}

impl Equivalent<Value> for str {
    fn equivalent(&self, key: &Value) -> bool {
        key.as_str() == Some(self)
    }
}

impl Default for Map {
    fn default() -> Self {
        Self::with_buckets(16)
    }
}

impl PartialEq for Map {
    fn eq(&self, other: &Self) -> bool {
        self.entries == other.entries
    }
}

impl Map {
    /// Java's `new HashMap<>(capacity)`.
    pub(crate) fn with_buckets(capacity: usize) -> Self {
        Self {
            entries: IndexMap::new(),
            buckets: Some(capacity.next_power_of_two()),
        }
    }

    /// One that keeps the order of insertion.
    pub fn linked() -> Self {
        Self {
            entries: IndexMap::new(),
            buckets: None,
        }
    }

    /// What Java's `new HashMap<>(this)` makes: a table that just fits, filled in this map's order.
    pub(crate) fn rehashed(mut self) -> Self {
        self.sort();
        let capacity = if self.is_empty() { 16 } else { self.len() * 4 / 3 + 1 };
        Self {
            buckets: Some(capacity.next_power_of_two()),
            ..self
        }
    }

    fn sort(&mut self) {
        if let Some(buckets) = self.buckets {
            self.entries.sort_by_cached_key(|key, _| {
                let hash = key.java_hash().cast_unsigned();
                (hash ^ (hash >> 16)) as usize & (buckets - 1)
            });
        }
    }

    pub(super) fn class(&self) -> &'static str {
        if self.buckets.is_some() {
            "java.util.HashMap"
        } else {
            "java.util.LinkedHashMap"
        }
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn reserve(&mut self, more: usize) {
        self.entries.reserve(more);
    }

    /// The value of a key that is a string; null if there is none.
    pub fn get(&self, key: &str) -> &Value {
        self.entries.get(key).unwrap_or(&Value::Null)
    }

    pub fn insert(&mut self, key: impl Into<Value>, value: impl Into<Value>) {
        self.entries.insert(key.into(), value.into());
        if let Some(buckets) = &mut self.buckets
            && self.entries.len() * 4 > *buckets * 3
        {
            *buckets *= 2;
        }
    }

    pub(crate) fn remove(&mut self, key: &str) -> Value {
        self.entries.shift_remove(key).unwrap_or_default()
    }

    /// The entries in Java's order.
    pub fn iter(&self) -> impl Iterator<Item = (&Value, &Value)> {
        let entries: Vec<_> = self.entries.iter().collect();
        match self.buckets {
            Some(buckets) => hash_map_order_with_capacity(buckets, entries, |entry| entry.0).into_iter(),
            None => entries.into_iter(),
        }
    }

    /// The entries in Java's order.
    pub(crate) fn into_entries(mut self) -> impl Iterator<Item = (Value, Value)> {
        self.sort();
        self.entries.into_iter()
    }

    pub(crate) fn unordered(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.entries.iter()
    }
}
