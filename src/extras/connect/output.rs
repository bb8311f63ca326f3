//! Writes records as Java's producer does, but only when asked to, which costs much less.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::producer::{Destination, Error, Identity, OnRefusal, Options, Outbox, Outgoing, Producer};
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};

/// The patience of a client that never gives up.
pub(crate) const FOR_EVER: Duration = Duration::from_secs(365 * 24 * 3600);

pub(crate) async fn connect(props: &Properties) -> Result<Admin, ApiError> {
    Admin::connect(&ConnectConfig::of_client(props)).await
}

pub(crate) struct Output {
    producer: Producer,
    outbox: Outbox,
    /// The topics of the records in the outbox.
    destinations: HashMap<Arc<str>, Destination>,
}

impl Output {
    /// With a transactional id, this fences its earlier producers. A call fails once it has taken `patience`.
    #[expect(
        clippy::disallowed_methods,
        reason = "a worker writes what its connectors say, as Kafka's does"
    )]
    pub async fn new(
        props: &Properties,
        transactional_id: Option<String>,
        patience: Duration,
    ) -> Result<Self, ApiError> {
        let mut props = props.clone();
        props.set_default("max.request.size", "1048576");
        let options = Options {
            identity: transactional_id.map_or(Identity::Own, Identity::Transactional),
            timeout: Some(patience),
            creates_topics: Some(patience),
            follows_recreated: true,
            ..Options::default()
        };
        let producer = Producer::start(connect(&props).await?, options).await?;
        Ok(Self {
            outbox: producer.outbox(),
            producer,
            destinations: HashMap::new(),
        })
    }

    /// Adds a record to those that [`Self::flush`] writes. Waits until its topic is there, which the broker may create.
    pub async fn push(&mut self, topic: &Arc<str>, record: Outgoing<'_>) -> Result<(), Error> {
        let destination = match self.destinations.get(topic) {
            Some(known)
                if record
                    .partition
                    .is_none_or(|number| known.choose(Some(number), None).is_ok()) =>
            {
                known
            }
            _ => {
                let found = self.producer.destination(topic, record.partition).await?;
                self.destinations.entry(topic.clone()).insert_entry(found).into_mut()
            }
        };
        self.outbox.add(destination, &record).map(drop)
    }

    /// Returns once the brokers have the records, with an error for each that they do not take.
    pub async fn flush(&mut self, on_refusal: OnRefusal) -> Vec<Error> {
        self.destinations.clear();
        let outbox = std::mem::replace(&mut self.outbox, self.producer.outbox());
        let receipts = self.producer.write(outbox, on_refusal, None).await;
        receipts
            .into_iter()
            .filter_map(|receipt| receipt.result.err())
            .collect()
    }

    /// Flushes, and commits the open transaction if there is one. After an error, the output must not be used again.
    pub async fn commit(&mut self) -> Result<(), Error> {
        match self.flush(OnRefusal::Stop).await.into_iter().next() {
            Some(e) => Err(e),
            None => self.producer.commit().await,
        }
    }
}
