//! Describes the brokers' log directories: whether they are online, how full they are, and which topics fill them.

use std::collections::HashMap;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::boxed;

/// A log directory, and the volume that it is on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Disk {
    pub broker: i32,
    pub log_dir: String,
    pub is_offline: bool,
    /// `None` from brokers before Kafka 3.3.
    pub total_bytes: Option<i64>,
    pub usable_bytes: Option<i64>,
    /// What its replicas take up.
    pub used_bytes: i64,
}

impl Disk {
    pub fn percent_full(&self) -> Option<i64> {
        let total = self.total_bytes.filter(|&bytes| bytes > 0)?;
        let usable = self.usable_bytes?;
        i64::try_from(i128::from(total - usable) * 100 / i128::from(total)).ok()
    }

    /// Whether it is 99% full, or 90% with less than 1 GiB left, which is one segment by default.
    pub fn is_nearly_full(&self) -> bool {
        let has_little_room = self.usable_bytes.is_some_and(|bytes| bytes < 1 << 30);
        // A disk of unknown size does not count, because `None` is less than any `Some`.
        self.percent_full() >= Some(if has_little_room { 90 } else { 99 })
    }
}

#[derive(Debug, Default)]
pub struct Disks {
    /// The fullest first.
    pub all: Vec<Disk>,
    /// The largest topics first, with the bytes of all replicas.
    pub topic_sizes: Vec<(String, i64)>,
    /// The error of a broker that did not describe its directories.
    pub error: Option<ApiError>,
}

/// Also returns the brokers that are cordoned. Both requests are sent together.
pub(super) async fn describe_with_cordons(admin: &Admin, brokers: &[i32]) -> (Disks, Vec<i32>) {
    let without_retries = admin.once();

    tokio::join!(describe(admin, brokers), without_retries.cordoned_brokers(brokers))
}

#[boxed]
pub async fn describe(admin: &Admin, brokers: &[i32]) -> Disks {
    let mut disks = Disks::default();
    let mut sizes: HashMap<String, i64> = HashMap::new();

    for (broker, dirs) in admin.describe_log_dirs(brokers).await {
        let dirs = match dirs {
            Ok(dirs) => dirs,
            Err(e) => {
                disks.error = Some(e);
                continue;
            }
        };

        for dir in dirs {
            let used_bytes = dir.replicas.iter().map(|(_, replica)| replica.size).sum();
            for (tp, replica) in dir.replicas {
                *sizes.entry(tp.topic.to_string()).or_default() += replica.size;
            }
            disks.all.push(Disk {
                broker,
                log_dir: dir.log_dir,
                is_offline: dir.error.is_some(),
                total_bytes: dir.total_bytes,
                usable_bytes: dir.usable_bytes,
                used_bytes,
            });
        }
    }

    disks.all.sort_by_key(|disk| std::cmp::Reverse(disk.percent_full()));
    disks.topic_sizes = sizes.into_iter().collect();
    disks.topic_sizes.sort_by(|a, b| (b.1, &a.0).cmp(&(a.1, &b.0)));
    disks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_disk_is_nearly_full_later_than_a_small_one() {
        const GIB: i64 = 1 << 30;
        let judge = |total_bytes, usable_bytes| {
            let disk = Disk {
                total_bytes,
                usable_bytes,
                ..Disk::default()
            };
            (disk.percent_full(), disk.is_nearly_full())
        };
        assert_eq!(judge(Some(5 * GIB), Some(GIB / 4)), (Some(95), true));
        assert_eq!(judge(Some(1000 * GIB), Some(50 * GIB)), (Some(95), false));
        assert_eq!(judge(Some(1000 * GIB), Some(5 * GIB)), (Some(99), true));
        assert_eq!(judge(Some(GIB), Some(GIB / 2)), (Some(50), false));
        assert_eq!(judge(None, None), (None, false));
    }
}
