//! The kinds of harm, by the names that `--accept` takes. Scripts depend on these names.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HarmId {
    name: &'static str,
    /// What accepting it allows, as the manual and the web console say it.
    summary: &'static str,
}

/// Declares a constant for each id, and the list of them all.
macro_rules! harms {
    ($($constant:ident = $name:literal: $summary:literal;)*) => {
        impl HarmId {
            $(pub const $constant: Self = Self { name: $name, summary: $summary };)*

            pub fn all() -> impl Iterator<Item = Self> {
                [$(Self::$constant),*].into_iter()
            }
        }
    };
}

harms! {
    EXPIRED_RECORDS = "expired-records":
        "writing records that are older than the topic's `retention.ms`";
    OVER_RETENTION = "over-retention":
        "writing a file, an import or a copy that is larger than the topic's `retention.bytes`";
    SPLIT_KEYS = "split-keys":
        "putting a key of a compacted topic into a second partition, where it no longer replaces its old value";
    KEPT_VALUES = "kept-values":
        "erasing a key with a tombstone although the topic may not be compacted, so that its values stay";
    MISSING_SCHEMA = "missing-schema":
        "writing text where consumers expect a schema, or where the schema has an encryption rule";
    WRONG_SCHEMA_ID = "wrong-schema-id":
        "importing or copying records with a schema id that may not be theirs in the target's registry";
    AMBIGUOUS_UNION = "ambiguous-union":
        "importing a readable Avro export that does not say which branch of a union a value has";
    WRONG_FORMAT = "wrong-format":
        "reading an input as the options say, although it looks like another format";
    MISSPELLED_NAME = "misspelled-name":
        "creating a topic or a group whose name looks like a slip for one that exists";
    TEST_ON_LIVE_DATA = "test-on-live-data":
        "a performance test or `kt datagen` that breaks a topic's schema, writes among an application's records, or consumes them";
    UNNAMED_RETENTION = "unnamed-retention":
        "a change of configs that deletes records by a retention or a compaction that the command does not name";
    NO_CLEANUP = "no-cleanup":
        "an empty cleanup policy, with which Kafka keeps all records forever";
    IGNORED_CONFIG = "ignored-config":
        "setting or removing a config under a name that the cluster accepts, but ignores";
    DIFFERENT_TOPIC = "different-topic":
        "keeping an existing topic whose inherited cleanup deletes records that the requested topic would keep";
    INTERNAL_TOPIC = "internal-topic":
        "a change of an internal topic that loses the cluster's state, such as the offsets of all groups";
    FEWER_REPLICAS = "fewer-replicas":
        "lowering the replication factor of a topic that the command does not name";
    BELOW_MIN_ISR = "below-min-isr":
        "a move that leaves a partition fewer replicas than `min.insync.replicas`";
    FEWER_RACKS = "fewer-racks":
        "a move that spreads a partition's replicas over fewer racks, or less evenly";
    UNFINISHED_MOVES = "unfinished-moves":
        "ending while partitions still move, although `--wait` has a duration";
    USELESS_ACL = "useless-acl":
        "adding an ACL that can never match a request";
    REMAINING_ACLS = "remaining-acls":
        "a removal of ACLs after which other ACLs of the principal still have the same effect";
    UNNAMED_DENY = "unnamed-deny":
        "removing a Deny that the command does not name, which can widen access";
    RUNNING_CONSUMER = "running-consumer":
        "resetting or deleting offsets that a running consumer with assign() will commit again";
    OFFSET_BEYOND_END = "offset-beyond-end":
        "resetting a group to the end of a partition, because its offset in a file or another group lies beyond that";
    AMBIGUOUS_TIME = "ambiguous-time":
        "reading a time without a zone as UTC in a reset or a deletion, although your local time selects other offsets";
    RUNNING_BROKER = "running-broker":
        "unregistering a broker that still runs, or a repaired copy of one of its partitions, which lacks the later records";
    OTHER_CLUSTER = "other-cluster":
        "naming a context although a properties file or the environment chooses another cluster";
    NO_UNDO = "no-undo":
        "a change whose old state cannot be read or written to the journal";
    OVERWRITTEN_VALUES = "overwritten-values":
        "restoring or replaying a key's old value over a newer one, or without being able to check that";
    COMPACTED_TARGET = "compacted-target":
        "a restore or a copy after which compaction removes the target's own records, or records that the source keeps";
    SKIPPED_INPUT = "skipped-input":
        "leaving a group's offsets past records that it has not processed in the target";
    DUPLICATE_RECORDS = "duplicate-records":
        "copying records that an earlier run has probably written already";
    REVIVED_KEYS = "revived-keys":
        "restoring or copying keys without the tombstones that have deleted them";
    OUTDATED_VALUES = "outdated-values":
        "a filtered copy of a compacted topic that keeps a key's old value, because its new one does not match";
    OPEN_TOPIC = "open-topic":
        "a restored or copied topic that more users can use than its source";
    UNENCRYPTED_COPY = "unencrypted-copy":
        "copying an encrypted backup to one that is not encrypted";
    UNMATCHED_GUARD = "unmatched-guard":
        "an exclusion, a mask, a filter or a check whose name or pattern looks mistyped, and so protects nothing";
    UNFILLED_TABLE = "unfilled-table":
        "a SQL join that runs before its table is filled";
}

impl HarmId {
    pub fn named(name: &str) -> Option<Self> {
        Self::all().find(|id| id.name == name)
    }

    pub fn name(self) -> &'static str {
        self.name
    }

    pub fn summary(self) -> &'static str {
        self.summary
    }
}

impl fmt::Display for HarmId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
