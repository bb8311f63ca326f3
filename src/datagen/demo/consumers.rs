//! What the shop's consumers leave behind: commits, and dead letters.

use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::admin::{Admin, IsolationLevel, OffsetAndMetadata, OffsetSpec};
use kt_client::producer::{Options, Outgoing, Producer};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_ops::{storage, topics};

use super::{DEAD_LETTERS, ORDERS};
use crate::{Result, invalid};

/// Each group with its topic, and the percentage of the records that it has read.
const GROUPS: [(&str, &str, i64); 3] = [
    ("shipping", ORDERS, 100),
    ("billing", ORDERS, 80),
    ("analytics", "clicks", 100),
];
const COMMIT_INTERVAL: Duration = Duration::from_secs(1);

pub async fn commit(admin: &Admin) -> Result {
    for (group, topic, percent) in GROUPS {
        let ends = storage::offsets(
            admin,
            topics::partitions(admin, topic).await?,
            OffsetSpec::Latest,
            IsolationLevel::ReadCommitted,
        )
        .await?;
        let offset = |(partition, end): (TopicPartition, i64)| (partition, OffsetAndMetadata::new(end * percent / 100));
        admin
            .alter_group_offsets(group, &Vec::from_iter(ends.into_iter().map(offset)))
            .await?;
    }
    Ok(())
}

pub async fn keep_committing(admin: Admin) {
    loop {
        tokio::time::sleep(COMMIT_INTERVAL).await;
        if let Err(e) = commit(&admin).await {
            tracing::debug!("--demo cannot commit: {e}");
        }
    }
}

/// Writes a few orders to the topic of dead letters, with the headers of Kafka Connect.
pub async fn give_up_on_some(admin: &Admin, props: &Properties) -> Result {
    let mut producer = Producer::start(admin.clone(), Options::default()).await?;
    let (mut outbox, to) = (
        producer.outbox(),
        producer.destination(&DEAD_LETTERS.into(), None).await?,
    );
    let extents = storage::settled_extents(admin, &topics::partitions(admin, ORDERS).await?)
        .await
        .map_err(invalid)?;
    let mut added = Ok(0);
    let reading = storage::read_committed(props, extents, |order| {
        let (class, message) = match order.offset {
            300 | 900 | 1500 => (
                "java.net.SocketTimeoutException",
                "The warehouse did not respond within 30 s",
            ),
            1800 => ("java.lang.IllegalArgumentException", "The address has no postcode"),
            _ => return ControlFlow::Continue(()),
        };
        let (partition, offset) = (order.partition.to_string(), order.offset.to_string());
        let headers = [
            ("__connect.errors.topic", ORDERS),
            ("__connect.errors.partition", &partition),
            ("__connect.errors.offset", &offset),
            ("__connect.errors.exception.class.name", class),
            ("__connect.errors.exception.message", message),
        ];
        let headers = &headers.map(|(name, text)| (name, Some(text.as_bytes())));
        added = outbox.add(
            &to,
            &Outgoing {
                timestamp: order.timestamp.ms(),
                headers,
                ..Outgoing::new(order.key, order.value)
            },
        );
        if added.is_ok() {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    });
    reading.await.map_err(invalid)?;
    added?;
    Ok(producer.write_all(outbox).await?)
}
