//! `kt broker --demo`: a small shop, with an hour of history and traffic that goes on.

mod consumers;

use std::sync::Arc;
use std::time::Duration;

use kt_client::ConnectConfig;
use kt_client::admin::{Admin, NewTopic};
use kt_client::producer::{self, Producer};
use kt_client::props::Properties;
use kt_java::lang::now_ms;
use kt_schemas::client::{Client, SchemaText};
use kt_schemas::record::Encoder;
use kt_schemas::{SchemaType, value};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use crate::{Clock, Generator, Model, Options, Pace, Result, invalid, write};

const HISTORY: Duration = Duration::from_secs(3600);
/// How long the consumers get to leave their groups.
const LEAVE_LIMIT: Duration = Duration::from_secs(1);
const ORDERS: &str = "orders";
const DEAD_LETTERS: &str = "orders.dlq";

struct Stream {
    topic: &'static str,
    partitions: i32,
    is_compacted: bool,
    /// Without one, the text is a sample.
    kind: Option<SchemaType>,
    text: &'static str,
    keys: Option<u64>,
    skew: f64,
    settings: &'static [&'static str],
    history: u32,
    /// In a second.
    rate: f64,
}

const EVENTS: Stream = Stream {
    topic: "",
    partitions: 3,
    is_compacted: false,
    kind: Some(SchemaType::Avro),
    text: "",
    keys: None,
    skew: 0.0,
    settings: &[],
    history: 7200,
    rate: 2.0,
};

static STREAMS: [Stream; 5] = [
    Stream {
        topic: "customers",
        is_compacted: true,
        text: include_str!("customer.avsc"),
        keys: Some(100),
        history: 1000,
        rate: 0.3,
        ..EVENTS
    },
    Stream {
        topic: "products",
        partitions: 1,
        is_compacted: true,
        kind: Some(SchemaType::Json),
        text: include_str!("product.json"),
        keys: Some(40),
        history: 360,
        rate: 0.1,
        ..EVENTS
    },
    Stream {
        topic: ORDERS,
        text: include_str!("order.avsc"),
        settings: &[
            "customer_id=1..100",
            "items[].product_id=1..40",
            "status=choice:PLACED,PAID,PAID,SHIPPED,SHIPPED,SHIPPED,CANCELLED",
        ],
        ..EVENTS
    },
    Stream {
        topic: "payments",
        kind: Some(SchemaType::Protobuf),
        text: include_str!("payment.proto"),
        settings: &["order_id=key"],
        history: 7100,
        ..EVENTS
    },
    Stream {
        topic: "clicks",
        partitions: 6,
        kind: None,
        text: r#"{"customer_id":1,"page":"/","device":"phone","at":"2026-01-01T00:00:00Z"}"#,
        keys: Some(100),
        skew: 1.4,
        settings: &[
            "customer_id=key",
            "page=choice:/,/,/search,/product,/product,/cart",
            "device=choice:phone,phone,laptop",
        ],
        history: 10_800,
        rate: 3.0,
        ..EVENTS
    },
];

impl Stream {
    /// Registers the schema, which blocks.
    fn generator(&self, registry: &Client) -> Result<Generator> {
        let model = match self.kind {
            Some(kind) => {
                let text = SchemaText {
                    kind,
                    text: self.text.to_owned(),
                    references: Vec::new(),
                };
                let id = registry.register(&format!("{}-value", self.topic), &text, false)?;
                Model::of(Encoder::new(registry.parse(self.topic, &text)?, Some(id), None).map_err(invalid)?)?
            }
            None => Model::Sample(value::read_exact(self.text).map_err(invalid)?),
        };
        let options = Options {
            keys: self.keys,
            skew: self.skew,
            tombstones: if self.topic == "customers" { 0.02 } else { 0.0 },
            clock: Clock::Steps {
                start_ms: now_ms() - HISTORY.as_millis() as i64,
                step: HISTORY / self.history,
                sets_timestamps: true,
            },
            settings: self.settings.iter().map(|text| text.parse()).collect::<Result<_>>()?,
            ..Options::default()
        };
        Generator::new(Model::Text, model, options)
    }
}

/// The traffic ends when this is dropped.
#[derive(Debug)]
pub struct Demo {
    traffic: JoinSet<()>,
    consumers_left: mpsc::Receiver<()>,
}

impl Demo {
    /// Returns once the history is there. `props` are a client's, with a schema registry.
    ///
    /// # Errors
    /// One of its topics exists.
    #[expect(clippy::disallowed_methods, reason = "the demo has created its topics")]
    pub async fn start(props: &Properties, brokers: usize) -> Result<Self> {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
        create_topics(&admin, brokers.min(3) as i16).await?;
        let (registry, mut traffic) = (Arc::new(Client::from_properties(props)?), JoinSet::new());
        // Nodes are killed for practice, and the shop waits for them.
        let patient = producer::Options {
            timeout: Some(24 * HISTORY),
            follows_recreated: true,
            ..producer::Options::default()
        };
        for stream in &STREAMS {
            let (registry, topic) = (registry.clone(), Arc::from(stream.topic));
            let generator = tokio::task::spawn_blocking(move || stream.generator(&registry))
                .await
                .map_err(invalid)??;
            let mut producer = Producer::start(admin.clone(), patient.clone()).await?;
            let mut generator = write(
                generator,
                &mut producer,
                &topic,
                Pace::new(Some(stream.history.into()), None),
                drop,
            )
            .await?;
            generator.set_clock(Clock::Wall);
            traffic.spawn(async move {
                if let Err(e) = write(
                    generator,
                    &mut producer,
                    &topic,
                    Pace::new(None, Some(stream.rate)),
                    drop,
                )
                .await
                {
                    tracing::warn!("--demo stops writing to {topic}: {e}");
                }
            });
        }
        consumers::give_up_on_some(&admin, props).await?;
        consumers::commit(&admin).await?;
        let consumers_left = consumers::join(props, &mut traffic)?;
        Ok(Self {
            traffic,
            consumers_left,
        })
    }

    /// To be called while the cluster still runs, so that the consumers can leave their groups.
    pub async fn stop(mut self) {
        self.traffic.abort_all();
        let _ = tokio::time::timeout(LEAVE_LIMIT, self.consumers_left.recv()).await;
    }
}

async fn create_topics(admin: &Admin, replicas: i16) -> Result {
    let topic = |stream: &Stream| NewTopic {
        name: stream.topic.to_owned(),
        partitions: Some(stream.partitions),
        replication_factor: Some(replicas),
        configs: Vec::from_iter(
            stream
                .is_compacted
                .then(|| ("cleanup.policy".to_owned(), "compact".to_owned())),
        ),
        ..NewTopic::default()
    };
    let topics = Vec::from_iter(
        STREAMS
            .iter()
            .chain([&Stream {
                topic: DEAD_LETTERS,
                partitions: 1,
                ..EVENTS
            }])
            .map(topic),
    );
    for only_validates in [true, false] {
        for (_, created) in admin.create_topics(&topics, only_validates).await {
            created.map_err(|e| e.about("it needs a cluster without its topics"))?;
        }
    }
    Ok(())
}
