//! A time without a zone is read as UTC. A user who has copied it from a clock means something else.

use chrono::{DateTime, FixedOffset, SecondsFormat, TimeZone, Utc};
use kt_client::ApiError;
use kt_client::admin::{Admin, IsolationLevel, OffsetSpec};
use kt_client::wording::list;
use kt_formats::{TopicPartition, boxed};

use super::grammar::wall_clock;
use super::parse_time;
use crate::harm::{Harm, HarmId};

/// The two meanings of a time without a zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Readings {
    /// The meaning that kt uses.
    pub utc: DateTime<Utc>,
    pub local: DateTime<FixedOffset>,
}

impl Readings {
    /// `None` unless `text` is a time that would be another one in the zone of `now`.
    pub fn of<Zone: TimeZone>(text: &str, now: &DateTime<Zone>) -> Option<Self> {
        let utc = DateTime::from_timestamp_millis(parse_time(text, now.to_utc()).ok()?)?;

        let on_clock = wall_clock(text, now.date_naive())?;
        let zone = now.timezone();

        // An hour is missing when daylight saving time begins. The present offset is the best guess for it.
        let local = match zone.from_local_datetime(&on_clock).earliest() {
            Some(local) => local.fixed_offset(),
            None => now.fixed_offset().offset().from_local_datetime(&on_clock).single()?,
        };

        (local != utc).then_some(Self { utc, local })
    }

    /// The harm of a change at this time, if the two readings select different offsets in one of the partitions.
    #[boxed]
    pub async fn harm(&self, admin: &Admin, partitions: &[TopicPartition]) -> Result<Option<Harm>, ApiError> {
        let (in_utc, in_local) = tokio::try_join!(
            offsets_at(admin, partitions, self.utc.timestamp_millis()),
            offsets_at(admin, partitions, self.local.timestamp_millis())
        )?;

        let mut differing = Vec::new();
        for ((partition, in_utc), in_local) in partitions.iter().zip(in_utc).zip(in_local) {
            if in_utc != in_local {
                differing.push(partition);
            }
        }
        if differing.is_empty() {
            return Ok(None);
        }

        Ok(Some(Harm::new(
            HarmId::AMBIGUOUS_TIME,
            format!(
                "the time has no zone, and as UTC it would select other records than as your local time, in {}",
                list("partition", &differing)
            ),
            format!(
                "Write {} for your local time, or {} for UTC",
                self.local_spelling(),
                self.utc_spelling()
            ),
        )))
    }

    /// The UTC time with its zone, as an option takes it.
    pub fn utc_spelling(&self) -> String {
        self.utc.to_rfc3339_opts(SecondsFormat::AutoSi, true)
    }

    /// The local time with its zone, as an option takes it.
    pub fn local_spelling(&self) -> String {
        self.local.to_rfc3339_opts(SecondsFormat::AutoSi, true)
    }
}

/// The offset of each partition's first record at or after a time, or -1 if it has none.
async fn offsets_at(admin: &Admin, partitions: &[TopicPartition], time_ms: i64) -> Result<Vec<i64>, ApiError> {
    // ListOffsets uses negative timestamps for "latest" and "earliest".
    let spec = OffsetSpec::Timestamp(time_ms.max(0));
    let lookups: Vec<_> = partitions.iter().map(|partition| (partition.clone(), spec)).collect();

    let found = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    found.into_iter().map(|(_, found)| Ok(found?.offset)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spellings(text: &str, now: &str) -> Option<[String; 2]> {
        let readings = Readings::of(text, &DateTime::parse_from_rfc3339(now).unwrap())?;

        Some([readings.utc_spelling(), readings.local_spelling()])
    }

    #[test]
    fn a_time_without_a_zone_has_two_readings() {
        const SEOUL: &str = "2026-11-21T03:00:00+09:00";

        for text in [
            "2026-11-21 02:00",
            "2026-11-21T02:00:00.000",
            "202611210200",
            "20261121T0200",
        ] {
            assert_eq!(
                spellings(text, SEOUL).unwrap(),
                ["2026-11-21T02:00:00Z", "2026-11-21T02:00:00+09:00"],
                "{text}"
            );
        }

        // It is still the 20th in UTC.
        assert_eq!(
            spellings("Today", SEOUL).unwrap(),
            ["2026-11-20T00:00:00Z", "2026-11-21T00:00:00+09:00"]
        );
    }

    #[test]
    fn other_times_have_one() {
        for text in [
            "2026-11-21T02:00Z",
            "2026-11-21 02:00 UTC",
            "2026-11-21 02:00 +09:00",
            "Sat, 21 Nov 2026 02:00:00 GMT",
            "2026-11-21 02:00 local",
            "2h ago",
            "now",
            "1700000000",
            "1700000000000",
            "0",
            "soon",
        ] {
            assert_eq!(spellings(text, "2026-11-21T03:00:00+09:00"), None, "{text}");
        }

        assert_eq!(spellings("2026-11-21 02:00", "2026-11-21T03:00:00Z"), None);
    }
}
