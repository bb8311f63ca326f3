//! The order in which the jobs of a session begin.
//!
//! A join looks each record up once, and drops it if the table has no row for it yet. So a query waits for the jobs
//! that fill its tables. A query knows only jobs that were started before it, so no two wait for each other.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_client::admin::{Admin, IsolationLevel, OffsetAndMetadata, OffsetSpec};
use kt_client::net::metadata::is_other_topic;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_records::storage;
use tokio::sync::watch;
use uuid::Uuid;

use crate::error::{Result, refuse};

/// A running job, as the readers of its target see it.
#[derive(Debug)]
pub struct Feeder {
    pub id: String,
    pub group: String,
    pub source: String,
    pub target: String,
    /// See [`super::job::Job::has_begun`].
    pub has_begun: watch::Receiver<bool>,
    /// The jobs that write its source.
    pub upstream: Vec<Arc<Feeder>>,
    /// The id that its target had when a join first read it.
    pub target_id: OnceLock<Uuid>,
}

impl Feeder {
    /// A job fills a new topic only when it starts or gets a record. Until then, a join would drop its rows.
    pub fn check_target(&self, now: Uuid) -> Result {
        if is_other_topic(*self.target_id.get_or_init(|| now), now) {
            refuse!(
                "table {} was deleted and created again; start job {} again to fill it, and then this one",
                self.target,
                self.id
            );
        }
        Ok(())
    }

    /// Waits until the target has the rows for all records that are in the source, or on their way to it.
    pub fn caught_up<'a>(&'a self, admin: &'a Admin) -> BoxFuture<'a, Result> {
        async move {
            for feeder in &self.upstream {
                feeder.caught_up(admin).await?;
            }

            // If the job has ended before it began, only its offsets are left to go by.
            let _ = self.has_begun.clone().wait_for(|has_begun| *has_begun).await;

            let source = partitions_of(admin, &self.source).await?;
            let ends = storage::offsets(admin, source, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
            let ends: Vec<_> = ends.into_iter().collect();
            wait_for_commits(admin, &self.group, &ends).await?;

            // The markers of a transaction reach its partitions one by one, so the offsets can show before the rows.
            storage::settled_extents(admin, &partitions_of(admin, &self.target).await?).await?;
            Ok(())
        }
        .boxed()
    }
}

async fn partitions_of(admin: &Admin, topic: &str) -> Result<Vec<TopicPartition>> {
    let described = storage::describe_new(admin, &[topic.to_owned()]).await?.remove(0);
    let numbers = (0..).take(described.partitions.len());

    Ok(numbers.map(|number| TopicPartition::new(topic, number)).collect())
}

/// A group's offsets in the partitions of one topic. With `is_stable`, waits for those in open transactions.
pub async fn committed(
    admin: &Admin,
    group: &str,
    partitions: Vec<TopicPartition>,
    is_stable: bool,
) -> Result<BTreeMap<i32, OffsetAndMetadata>> {
    let request = [(group.to_owned(), Some(partitions))];
    let mut offsets = admin.list_group_offsets(&request, is_stable).await.remove(0).1;

    // Before Kafka 2.5. The fencing has ended the transactions there, too.
    if matches!(&offsets, Err(e) if e.code == ErrorCode::UNSUPPORTED_VERSION) {
        offsets = admin.list_group_offsets(&request, false).await.remove(0).1;
    }

    let known = offsets?
        .into_iter()
        .filter_map(|(partition, offset)| Some((partition.partition, offset?)));
    Ok(known.filter(|(_, committed)| committed.offset >= 0).collect())
}

/// Waits until a group has committed these ends, whichever member has the partitions.
pub async fn wait_for_commits(admin: &Admin, group: &str, ends: &[(TopicPartition, i64)]) -> Result {
    let partitions: Vec<_> = ends.iter().map(|(partition, _)| partition.clone()).collect();

    // Kafka has no event for a commit.
    let mut backoff = admin.backoff().for_polling();
    loop {
        let offsets = committed(admin, group, partitions.clone(), false).await?;
        let has_reached = ends.iter().all(|(partition, end)| {
            let committed = offsets.get(&partition.partition);
            committed.is_some_and(|committed| committed.offset >= *end)
        });

        if has_reached {
            return Ok(());
        }
        backoff.wait().await;
    }
}
