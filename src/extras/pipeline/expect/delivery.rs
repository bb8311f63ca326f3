//! Compares what an application wrote under faults with what it wrote without them, for `kt chaos`.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;

use kt_records::{Received, Record};

use super::document::{self, Ignored};
use super::tree::Tree;
use crate::excerpt;

const SHOWN_LENGTH: usize = 300;

#[derive(Clone, Debug)]
pub struct Delivered {
    topic: String,
    partition: i32,
    key: Option<Vec<u8>>,
    content: Tree,
    /// Equal for records with the same topic and content.
    identity: String,
}

impl Delivered {
    pub fn of_record(stored: &Received<'_>, decoded: &Received<'_>, ignored: &[Ignored]) -> Self {
        let mut raw = Record::default();
        raw.received = stored.clone();
        let content = document::content(&document::without(ignored, document::of(&raw, decoded)), false);

        let mut canonical = content.clone();
        canonical.canonicalize();
        Self {
            topic: stored.topic.to_owned(),
            partition: stored.partition,
            key: stored.key.map(<[u8]>::to_vec),
            identity: format!("{} {canonical}", stored.topic),
            content,
        }
    }

    /// A line that a command has printed. It counts as a value without a key or a topic.
    pub fn of_line(line: &str, ignored: &[Ignored]) -> Self {
        let record = Received {
            value: Some(line.as_bytes()),
            ..Received::default()
        };
        Self::of_record(&record, &record, ignored)
    }

    /// Empty for a line.
    pub fn topic(&self) -> &str {
        &self.topic
    }

    pub fn key(&self) -> Option<&[u8]> {
        self.key.as_deref()
    }

    /// The key, value and headers, in full and with numbers as they were written.
    pub fn text(&self) -> String {
        self.content.to_string()
    }
}

impl fmt::Display for Delivered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self.content.get("value") {
            Some(Tree::Text(line)) if self.topic.is_empty() => line.clone(),
            Some(line) if self.topic.is_empty() => line.to_string(),
            _ => format!("{} {}", self.topic, self.content),
        };
        f.write_str(&excerpt(&text, SHOWN_LENGTH))
    }
}

/// The records of one run. Those of a partition are in the order of their offsets.
#[derive(Clone, Debug, Default)]
pub struct Output {
    pub records: Vec<Delivered>,
}

#[derive(Debug, Default)]
pub struct Differences<'a> {
    pub lost: Vec<&'a Delivered>,
    pub duplicated: Vec<&'a Delivered>,
    pub unexpected: Vec<&'a Delivered>,
}

impl Output {
    fn by_key(&self) -> BTreeMap<(&str, &[u8]), Vec<&Delivered>> {
        let mut by_key = BTreeMap::<_, Vec<_>>::new();
        for record in &self.records {
            if let Some(key) = record.key.as_deref() {
                by_key.entry((record.topic.as_str(), key)).or_default().push(record);
            }
        }
        by_key
    }

    pub fn has_topic(&self, topic: &str) -> bool {
        self.records.iter().any(|record| record.topic == topic)
    }

    /// Keeps the last record of each key, and all records without one.
    pub fn compact(&mut self) {
        let mut seen = BTreeSet::new();

        self.records.reverse();
        self.records
            .retain(|record| record.key.is_none() || seen.insert((record.topic.clone(), record.key.clone())));
        self.records.reverse();
    }

    /// `self` is what was expected. Equal records are counted.
    pub fn differences<'a>(&'a self, found: &'a Self) -> Differences<'a> {
        let mut missing = HashMap::<&str, usize>::new();
        for record in &self.records {
            *missing.entry(&record.identity).or_default() += 1;
        }

        let mut differences = Differences::default();
        for record in &found.records {
            match missing.get_mut(record.identity.as_str()) {
                None => differences.unexpected.push(record),
                Some(0) => differences.duplicated.push(record),
                Some(count) => *count -= 1,
            }
        }

        for record in &self.records {
            if let Some(count) = missing.get_mut(record.identity.as_str()).filter(|count| **count > 0) {
                *count -= 1;
                differences.lost.push(record);
            }
        }
        differences
    }

    /// For each key whose order has changed, the first record that came too early. No record may be lost.
    ///
    /// A replay repeats records, so the expected order only has to appear among the found ones.
    pub fn reordered(&self, found: &Self, is_ordered: impl Fn(&[u8]) -> bool) -> Vec<&Delivered> {
        let has_one_partition =
            |records: &[&Delivered]| records.windows(2).all(|pair| pair[0].partition == pair[1].partition);
        let found_by_key = found.by_key();
        let mut early = Vec::new();

        for ((topic, key), expected) in self.by_key() {
            let Some(found) = found_by_key.get(&(topic, key)) else {
                continue;
            };
            if is_ordered(key) && has_one_partition(&expected) && has_one_partition(found) {
                let mut rest = found.iter();
                early.extend(
                    expected
                        .into_iter()
                        .find(|wanted| !rest.any(|record| record.identity == wanted.identity)),
                );
            }
        }
        early
    }
}

impl Differences<'_> {
    pub fn is_empty(&self) -> bool {
        self.lost.is_empty() && self.duplicated.is_empty() && self.unexpected.is_empty()
    }

    /// Whether each lost record has a stand-in on its topic, as when a count or a value derived from an offset differs.
    pub fn are_only_values_changed(&self) -> bool {
        let on_topic =
            |records: &[&Delivered], topic: &str| records.iter().filter(|record| record.topic == topic).count();
        let topics: BTreeSet<_> = self.lost.iter().map(|record| &record.topic).collect();

        !topics.is_empty()
            && topics
                .iter()
                .all(|topic| on_topic(&self.unexpected, topic) >= on_topic(&self.lost, topic))
    }

    /// The fields in which lost records differ from the most similar unexpected ones.
    pub fn varying_fields(&self) -> BTreeSet<String> {
        const SAMPLE: usize = 20;

        let differing = |one: &Delivered, other: &Delivered| {
            let mut fields = Vec::new();
            one.content.compare(Some(&other.content), "", &mut fields);
            one.content.extra_fields(&other.content, "", &mut fields);
            fields.retain(|field| !field.is_met);
            fields
        };
        let fewest = |lost: &&Delivered| {
            self.unexpected
                .iter()
                .map(|other| differing(lost, other))
                .min_by_key(Vec::len)
        };

        self.lost
            .iter()
            .take(SAMPLE)
            .filter_map(fewest)
            .flatten()
            .map(|compared| compared.field)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All with the same key.
    fn output(values: &str) -> Output {
        let record = |value| Delivered {
            key: Some(b"k".to_vec()),
            ..Delivered::of_line(value, &[])
        };
        Output {
            records: values.split(' ').map(record).collect(),
        }
    }

    fn text(records: &[&Delivered]) -> String {
        records.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn equal_records_are_counted() {
        let expected = output("a a b c");
        let found = output("a b b c x");
        let Differences {
            lost,
            duplicated,
            unexpected,
        } = expected.differences(&found);

        assert_eq!(
            [lost, duplicated, unexpected].map(|records| text(&records)),
            ["a", "b", "x"]
        );
    }

    #[test]
    fn a_record_on_another_topic_does_not_replace_a_lost_one() {
        let expected = output("a b");
        let mut found = output("a x");
        assert!(expected.differences(&found).are_only_values_changed());

        found.records[1].topic = "dlq".to_owned();
        assert!(!expected.differences(&found).are_only_values_changed());
    }

    #[test]
    fn a_replay_is_not_a_reordering() {
        for (found, early) in [("a b a b c", ""), ("a c b c", ""), ("a b c a", ""), ("a c b", "c")] {
            assert_eq!(
                text(&output("a b c").reordered(&output(found), |_| true)),
                early,
                "{found}"
            );
        }
    }

    #[test]
    fn only_fields_with_other_values_vary() {
        let first = output(r#"{"id":1,"at":5} {"id":2,"at":6} {"id":3,"at":7}"#);
        let second = output(r#"{"at":9,"id":2} {"at":8,"id":1} {"at":7.0,"id":3}"#);
        let differences = first.differences(&second);

        assert_eq!(differences.lost.len(), 2);
        assert_eq!(differences.varying_fields(), ["value.at".to_owned()].into());
    }
}
