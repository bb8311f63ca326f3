//! The shop's consumers, and the dead letters that they have left.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::Duration;

use kt_changes::topics;
use kt_client::admin::{Admin, IsolationLevel, OffsetAndMetadata, OffsetSpec};
use kt_client::consumer::{Consumer, Event, GroupSettings, Settings, Topics};
use kt_client::producer::{Options, Outgoing, Producer};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_records::storage;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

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
            topics::description::partitions(admin, topic).await?,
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

/// Leaving a group blocks for as long as its coordinator is away, so a member does that on a thread of its own.
struct Member {
    consumer: Option<Consumer>,
    /// Dropped when it has left.
    presence: mpsc::Sender<()>,
}

impl Drop for Member {
    fn drop(&mut self) {
        let leaving = (self.consumer.take(), self.presence.clone());
        std::thread::spawn(move || drop(leaving));
    }
}

/// Starts one member of each group. The channel closes when all have left, which they do when their tasks end.
pub fn join(props: &Properties, tasks: &mut JoinSet<()>) -> Result<mpsc::Receiver<()>> {
    let (presence, all_left) = mpsc::channel(1);

    for (group, topic, percent) in GROUPS {
        let mut props = props.clone();
        props.set("group.id", group);
        props.set("client.id", format!("{group}-1"));
        props.set("auto.commit.interval.ms", COMMIT_INTERVAL.as_millis().to_string());

        let topics = [Topics::Named(topic.to_owned())];
        let mut member = Member {
            consumer: Some(Consumer::in_group(
                Settings::new(&props),
                &topics,
                GroupSettings::default(),
            )?),
            presence: presence.clone(),
        };

        tasks.spawn(async move {
            if let Err(e) = consume(&mut member, percent).await {
                tracing::warn!("--demo stops consuming in group {group}: {e}");
            }
        });
    }
    Ok(all_left)
}

async fn consume(member: &mut Member, percent: i64) -> Result {
    let Some(consumer) = &mut member.consumer else {
        return Ok(());
    };
    let mut starts: HashMap<TopicPartition, i64> = HashMap::new();

    loop {
        match consumer.next().await? {
            Event::Assigned(_) => starts.clear(),
            Event::Records(chunk) => {
                let start = *starts.entry(chunk.partition().clone()).or_insert(chunk.offsets().start);
                if let Some(turn) = consumer.turn() {
                    turn.set_position(chunk.partition(), start.max(chunk.offsets().end * percent / 100));
                }
            }
            _ => {}
        }
    }
}

/// Writes a few orders to the topic of dead letters, with the headers of Kafka Connect.
#[expect(clippy::disallowed_methods, reason = "the demo has created its topics")]
pub async fn give_up_on_some(admin: &Admin, props: &Properties) -> Result {
    let mut producer = Producer::start(admin.clone(), Options::default()).await?;
    let (mut outbox, to) = (
        producer.outbox(),
        producer.destination(&DEAD_LETTERS.into(), None).await?,
    );
    let extents = storage::settled_extents(admin, &topics::description::partitions(admin, ORDERS).await?)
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
