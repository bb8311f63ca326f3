//! Formats a [`Loss`] as a sentence.
//!
//! Existing sentences must not change, because a plan that was saved as Markdown has to render to the same text again.

use std::fmt;

use kt_client::wording::list;
use kt_common::time::short_duration;
use kt_common::words::count;
use kt_formats::printable;

use super::{Cause, Loss};

/// Begins the reason of a [`Cause::Unknown`] if a topic that may be compacted gets more partitions. A cause of its
/// own would change the format of saved plans.
pub(super) const HIDDEN_POLICY: &str = "its cleanup.policy cannot be read";

/// `topic orders loses 12 records, and is read by group billing`
impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let topic = &self.topic;
        let records = match self.records.and_then(|records| usize::try_from(records).ok()) {
            Some(records) => count(records, "record"),
            None => "an unknown number of records".to_owned(),
        };

        // The arms that return write a whole sentence. After the others, it goes on to name the topic's readers.
        match &self.cause {
            Cause::Deletion => write!(f, "topic {topic} loses {records}")?,
            Cause::RetentionMs(ms) => write!(
                f,
                "topic {topic} loses {records} to a retention of {}",
                short_duration(*ms)
            )?,
            Cause::RetentionBytes(bytes) => write!(
                f,
                "topic {topic} loses up to {records} to a limit of {bytes} bytes per partition"
            )?,
            Cause::Compaction => write!(f, "topic {topic} loses up to {records} to compaction")?,
            Cause::MovedKeys => {
                return write!(
                    f,
                    "topic {topic} is compacted, and its keys move to other partitions: new values and tombstones may \
                     no longer replace the {records} that it has"
                );
            }
            Cause::Unknown(reason) if reason.starts_with(HIDDEN_POLICY) => {
                return write!(
                    f,
                    "the keys of topic {topic} move to other partitions: if it is compacted, new values and tombstones \
                     may no longer replace the old ones ({})",
                    printable::line(reason)
                );
            }
            Cause::Unknown(reason) if topic.is_empty() => {
                return write!(f, "records may be lost ({})", printable::line(reason));
            }
            Cause::Unknown(reason) => write!(f, "topic {topic} may lose {records} ({})", printable::line(reason))?,
        }

        if let Some(newer_records) = self.soon_after {
            write!(f, " (and the other {newer_records} within that time)")?;
        }

        let groups = list("group", &self.readers);
        let mut readers = match (self.readers.is_empty(), self.are_readers_known) {
            // This does not claim that nobody reads the topic, because some hosted services list only running groups.
            (true, true) => "the cluster lists no group that reads it".to_owned(),
            (true, false) => "it is not known who reads it".to_owned(),
            (false, true) => format!("is read by {groups}"),
            (false, false) => format!("is read by {groups}, and perhaps by others"),
        };
        if !self.unread_by.is_empty() {
            readers += &format!("; not yet consumed by {}", list("group", &self.unread_by));
        }
        write!(f, ", and {}", printable::line(&readers))
    }
}
