//! Reads the options that a backup or an earlier copy was made with. Manifests and ledgers store them as one text,
//! which is [`Options::settings`](crate::Options::settings).

use kt_formats::TopicPartition;
use kt_formats::check::Truth;
use kt_formats::record::Record;
use kt_records::{Filter, Selection};

use crate::compare::digests::may_have_schema_id;
use crate::transfer::mask::Mask;

const OPTIONS: [&str; 7] = [
    "partition",
    "offset",
    "last",
    "from-time",
    "until-time",
    "filter",
    "mask",
];

/// The name and the value of each option.
#[derive(Debug, Default)]
pub(crate) struct MadeWith(Vec<(&'static str, String)>);

impl MadeWith {
    /// `description` has the settings after other words, as in `CLUSTER_ID --filter key=a --mask value.card`.
    pub fn parse(description: &str) -> Self {
        let mut options = Vec::<(&str, String)>::new();

        for piece in description.split(" --").skip(1) {
            let (word, value) = piece.split_once(' ').unwrap_or_default();

            if let Some(name) = OPTIONS.into_iter().find(|name| *name == word) {
                options.push((name, value.to_owned()));
            } else if let Some((_, value)) = options.last_mut() {
                // Values are not quoted, so these dashes belong to the previous one.
                value.push_str(" --");
                value.push_str(piece);
            }
        }
        Self(options)
    }

    fn values(&self, option: &'static str) -> impl Iterator<Item = &str> {
        let of_option = self.0.iter().filter(move |(name, _)| *name == option);

        of_option.map(|(_, value)| value.trim_end())
    }

    pub fn has_filters(&self) -> bool {
        self.values("filter").next().is_some()
    }

    /// Whether a filter may select one record of a key, and drop the next.
    pub fn filters_values(&self) -> bool {
        let is_about_key = |text| Filter::parse(text).is_ok_and(|filter| filter.is_about_key());

        !self.values("filter").all(is_about_key)
    }

    /// The filters, for records that `masks` may have changed since.
    pub fn filters(&self, masks: &[Mask]) -> StoredFilters {
        let mut stored = StoredFilters {
            applicable: Vec::new(),
            has_others: false,
        };

        for text in self.values("filter") {
            let selection = Selection {
                decoders: Vec::new(),
                filters: Filter::parse(text).into_iter().collect(),
            };
            let is_masked = |filter: &Filter| masks.iter().any(|mask| mask.may_affect(filter));

            if selection.filters.is_empty() || !selection.always_ends() || selection.filters.iter().any(is_masked) {
                stored.has_others = true;
            } else {
                stored.applicable.extend(selection.filters);
            }
        }
        stored
    }

    pub fn masks(&self) -> Vec<Mask> {
        self.values("mask").filter_map(|text| text.parse().ok()).collect()
    }

    pub fn has_end_time(&self) -> bool {
        self.values("until-time").next().is_some()
    }
}

/// Tells whether an earlier run has selected a record, or would have.
#[derive(Debug)]
pub(crate) struct StoredFilters {
    applicable: Vec<Filter>,
    /// Whether a filter cannot be applied again.
    has_others: bool,
}

impl StoredFilters {
    /// Drops the filters that test more than the key.
    pub fn on_keys(mut self) -> Self {
        self.applicable.retain(Filter::is_about_key);
        self
    }

    pub fn select(&self, partition: &TopicPartition, record: &Record<'_>) -> Truth<()> {
        let results = self.applicable.iter().map(|filter| {
            // The filter has seen such a record decoded, with a registry that may be gone.
            let tests_encoded_value = !filter.is_about_key() && may_have_schema_id(record.value);
            if tests_encoded_value || may_have_schema_id(record.key) {
                return Truth::Unknown(());
            }

            kt_records::Record::of(partition, record, |record| {
                filter.evaluate(&record.received).map_reason(drop)
            })
        });

        Truth::all(results.chain(self.has_others.then_some(Truth::Unknown(()))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_filters_of_a_copy_of_a_backup_keep_their_blanks_and_dashes() {
        let made_with = MadeWith::parse("backup of id --filter value~a --b c --mask value.key --filter .n > 1 ");

        assert!(made_with.values("filter").eq(["value~a --b c", ".n > 1"]));
        assert!(made_with.values("mask").eq(["value.key"]));
        assert!(!made_with.has_end_time());
    }
}
