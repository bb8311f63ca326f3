//! Finds the records that an application has set aside after a failed send. No option names their topics, so this goes by
//! the topics' names and contents.

use std::collections::{BTreeMap, BTreeSet};

use kt_common::words::count;
use kt_pipeline::expect::delivery::Differences;
use kt_records::Received;

use crate::Result;
use crate::baseline::Baseline;
use crate::run::Run;

/// Parts of the names that frameworks and teams give to such topics.
const NAMES: [&str; 10] = [
    "dlq",
    "dlt",
    "dead",
    "error",
    "fail",
    "parked",
    "parkinglot",
    "poison",
    "reject",
    RETRY,
];
const RETRY: &str = "retry";

/// A number of records for each topic.
pub type Counts = BTreeMap<String, usize>;

/// What a run has beyond the runs without faults.
#[derive(Debug, Default)]
pub struct DeadLetters {
    counts: Counts,
    /// Whether records have gone through a retry topic that the application reads itself.
    has_retries: bool,
}

pub fn is_named_for_failures(topic: &str) -> bool {
    let topic = topic
        .to_lowercase()
        .replace("parking-", "parking")
        .replace("parking_", "parking");

    // A topic such as `error-log` reports failures, but need not keep their records.
    let is_log = matches!(topic.rsplit(['-', '_', '.']).next(), Some("log" | "logs"));
    !is_log && NAMES.iter().any(|name| topic.contains(name))
}

/// Whether the application reads its failed records again from this topic.
pub fn is_retry_topic(run: &Run<'_>, topic: &str) -> bool {
    topic.to_lowercase().contains(RETRY) && run.probe.traffic.fetched_topics.contains(topic)
}

async fn count_records(run: &Run<'_>, topic: &str, is_counted: impl Fn(&Received<'_>) -> bool) -> Result<usize> {
    let mut count = 0;
    let extents = run.client.extents(topic).await?;

    run.client
        .read(extents, |record| count += usize::from(is_counted(record)))
        .await?;
    Ok(count)
}

/// The records that are set aside even without faults, such as those of invalid input.
pub async fn usual(run: &Run<'_>) -> Result<Counts> {
    let mut counts = Counts::new();

    for topic in run.written_topics() {
        if is_named_for_failures(&topic) {
            let count = count_records(run, &topic, |_| true).await?;
            counts.insert(topic, count);
        }
    }
    Ok(counts)
}

impl DeadLetters {
    pub async fn find(run: &Run<'_>, baseline: &Baseline) -> Result<Self> {
        let mut letters = Self::default();

        // Unlike a log line, a dead letter has a key, or the value of its input.
        let input = &run.experiment.input;
        let is_letter =
            |record: &Received<'_>| record.key.is_some() || record.value.is_some_and(|value| input.has_value(value));

        for topic in run.written_topics() {
            let count = if is_named_for_failures(&topic) {
                let usual = baseline.usual_letters.get(&topic).copied().unwrap_or(0);
                count_records(run, &topic, |_| true).await?.saturating_sub(usual)
            } else if baseline.has_written(&topic) || topic.starts_with('_') {
                0
            } else {
                count_records(run, &topic, is_letter).await?
            };

            if count == 0 {
                continue;
            }
            if is_retry_topic(run, &topic) {
                letters.has_retries = true;
            } else {
                letters.counts.insert(topic, count);
            }
        }
        Ok(letters)
    }

    /// Whether any record has taken a detour, and so may come late.
    pub fn changes_order(&self) -> bool {
        self.has_retries || !self.counts.is_empty()
    }

    /// `1 dead letter in orders-dlt`
    pub fn describe(&self) -> impl Iterator<Item = String> {
        let topics = self.counts.iter();
        topics.map(|(topic, letters)| format!("{} in {topic}", count(*letters, "dead letter")))
    }

    /// A record that is set aside is not lost. Each letter may stand for all the output of one input record.
    pub fn excuse(&self, differences: &mut Differences<'_>, inputs: usize, outputs: usize) {
        differences
            .unexpected
            .retain(|record| !self.counts.contains_key(record.topic()));

        if !self.explains(differences, inputs, outputs) {
            return;
        }

        // An aggregate has another value without the record.
        if differences.unexpected.len() <= differences.lost.len() {
            differences.unexpected.clear();
        }
        differences.lost.clear();
    }

    /// Which input has caused which output is not known, so this goes by the numbers of a run without faults.
    fn explains(&self, differences: &Differences<'_>, inputs: usize, outputs: usize) -> bool {
        let letters: usize = self.counts.values().sum();
        let lost = differences.lost.len();

        let keys: BTreeSet<_> = differences.lost.iter().map(|record| record.key()).collect();
        let has_letter_for_each_key = !keys.contains(&None) && keys.len() <= letters;

        if !outputs.is_multiple_of(inputs) {
            let most_per_input = outputs.saturating_sub(inputs) + 1;
            return has_letter_for_each_key || lost <= letters * most_per_input;
        }

        // The ratio may only be an average, as that of one to three outputs is two.
        let limit = letters * (2 * outputs / inputs).saturating_sub(1);

        // In a running total, all later records of the key have other values.
        let changed = if has_letter_for_each_key {
            differences.unexpected.len()
        } else {
            0
        };
        lost <= limit + changed
    }
}

#[cfg(test)]
mod tests {
    use kt_pipeline::expect::delivery::{Delivered, Output};

    use super::*;

    fn output(lines: &str) -> Output {
        Output {
            records: lines.split(' ').map(|line| Delivered::of_line(line, &[])).collect(),
        }
    }

    #[test]
    fn a_dead_letter_does_not_excuse_a_batch_of_an_application_that_fans_out() {
        let expected = output("a b c d e f g h i j");
        let letter = DeadLetters {
            counts: [("orders-dlt".to_owned(), 1)].into(),
            has_retries: false,
        };

        assert!(!letter.explains(&expected.differences(&output("a b c d e f")), 5, 10));
    }

    #[test]
    fn logs_and_similar_words_are_no_dead_letter_topics() {
        assert!(
            ["ordersDLQ", "parking-lot", "logs.failed"]
                .into_iter()
                .all(is_named_for_failures)
        );
        assert!(
            !["error-log", "parking-fees", "spark"]
                .into_iter()
                .any(is_named_for_failures)
        );
    }

    #[test]
    fn a_dead_letter_excuses_the_output_of_one_input() {
        let expected = output("a b c d");
        let letter = DeadLetters {
            counts: [("orders-dlt".to_owned(), 1)].into(),
            has_retries: false,
        };

        for (found, inputs, is_excused) in [
            ("a b c", 4, true),
            ("a b", 4, false),
            ("a b", 2, true),
            ("a b c x", 4, true),
            ("a b c d x", 4, false),
        ] {
            let found = output(found);
            let mut differences = expected.differences(&found);
            letter.excuse(&mut differences, inputs, 4);

            assert_eq!(differences.is_empty(), is_excused, "{differences:?}");
        }
    }
}
