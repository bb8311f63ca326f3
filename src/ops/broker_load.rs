//! The load of each broker, which Kafka reports only over JMX.
//!
//! The client properties `kt.jmx.*` say how to reach it. Without `kt.jmx.port`, [`read`] returns nothing.

use std::time::Duration;

use futures_util::future::join_all;
use kt_client::admin::NodeInfo;
use kt_client::props::Properties;
use kt_formats::boxed;
use kt_jmx::{BrokerPorts, Client, ObjectName, ServiceUrl, Settings};
use serde::Serialize;

/// How long a view waits for the load, which it can do without.
pub const TIMEOUT: Duration = Duration::from_secs(5);

/// A thread pool that is idle for less than this share of its time is saturated.
pub const SATURATED_BELOW: f64 = 0.2;

/// Kafka divides the network threads' idle time by at least this window, so a younger broker looks busy.
const METRICS_WINDOW_MS: f64 = 30_000.0;

/// The load of one broker, or why it is not known.
#[derive(Debug)]
#[non_exhaustive]
pub struct BrokerLoad {
    pub broker: i32,
    pub load: Result<Load, LoadError>,
}

/// A metric that the broker does not report is `None`. Rates are moving averages over one minute.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Load {
    /// From producers, without replication.
    pub bytes_in_per_sec: Option<f64>,
    /// To consumers, without replication.
    pub bytes_out_per_sec: Option<f64>,
    /// The 99th percentile of the total time of Produce requests. `None` before the first request.
    pub produce_p99_ms: Option<f64>,
    /// The same for consumers' Fetch requests. It includes their wait for records (`fetch.max.wait.ms`).
    pub fetch_p99_ms: Option<f64>,
    /// The share of time that the request handler threads are idle, from 0 to 1.
    pub handler_idle: Option<f64>,
    /// The same for the network threads.
    pub network_idle: Option<f64>,
    /// Since the broker started.
    pub isr_shrinks: Option<i64>,
    pub isr_shrinks_per_sec: Option<f64>,
    pub heap_used_bytes: Option<i64>,
    pub heap_max_bytes: Option<i64>,
}

/// A thread pool that has too little idle time. It prints as `request handler threads are 4% idle`.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Saturation {
    pub threads: &'static str,
    /// The broker config that sizes the pool.
    pub config: &'static str,
    pub idle: f64,
}

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LoadError {
    #[error(transparent)]
    Jmx(#[from] kt_jmx::Error),
    #[error("the JVM at {0} is not this broker; give each broker's port in kt.jmx.port, as in 1=9991,2=9992")]
    OtherJvm(kt_client::config::Address),
}

/// Whether the properties name a JMX port.
pub fn is_configured(props: &Properties) -> bool {
    BrokerPorts::are_in(props)
}

/// Reads all brokers at the same time, each within `timeout`. The result is sorted by id, and empty without a JMX port.
#[boxed]
pub async fn read(props: &Properties, brokers: &[NodeInfo], timeout: Duration) -> Vec<BrokerLoad> {
    if !is_configured(props) {
        return Vec::new();
    }

    let mut reads = Vec::new();
    for broker in brokers {
        reads.push(async move {
            BrokerLoad {
                broker: broker.id,
                load: read_broker(props, broker, timeout).await,
            }
        });
    }

    let mut loads = join_all(reads).await;
    loads.sort_by_key(|load| load.broker);
    loads
}

async fn read_broker(props: &Properties, broker: &NodeInfo, timeout: Duration) -> Result<Load, LoadError> {
    let url = BrokerPorts::of(props)?.url(broker)?;
    let settings = Settings::of(props)?;

    let session = async {
        let mut client = connect(&url, &settings, broker.id).await?;
        let load = Load::read(&mut client, broker.id).await;
        client.close().await;
        Ok(load?)
    };

    match tokio::time::timeout(timeout, session).await {
        Ok(load) => load,
        Err(_) => Err(kt_jmx::Error::Timeout(url.address.clone(), timeout).into()),
    }
}

/// Connects to a broker's JVM.
///
/// # Errors
/// Also if the JVM is not that broker, as happens with one port for several brokers on a host.
#[boxed]
pub async fn connect(url: &ServiceUrl, settings: &Settings, broker: i32) -> Result<Client, LoadError> {
    let mut client = Client::connect(url, settings).await?;

    let name = ObjectName::parse(&app_info(broker)).map_err(kt_jmx::Error::from)?;
    if client.query_names(Some(&name)).await?.is_empty() {
        client.close().await;
        return Err(LoadError::OtherJvm(url.address.clone()));
    }
    Ok(client)
}

/// The MBean that a broker registers when it has started.
fn app_info(broker: i32) -> String {
    format!("kafka.server:type=app-info,id={broker}")
}

impl Load {
    /// The thread pools that are saturated.
    pub fn saturation(&self) -> Vec<Saturation> {
        let pools = [
            ("request handler", "num.io.threads", self.handler_idle),
            ("network", "num.network.threads", self.network_idle),
        ];

        let saturated = pools.into_iter().filter_map(|(threads, config, idle)| {
            let idle = idle.filter(|idle| *idle < SATURATED_BELOW)?;
            Some(Saturation { threads, config, idle })
        });
        saturated.collect()
    }

    async fn read(client: &mut Client, broker: i32) -> Result<Self, kt_jmx::Error> {
        const BYTES_IN: &str = "kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec";
        const BYTES_OUT: &str = "kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec";
        const HANDLERS: &str = "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent";
        const BROKER_HANDLERS: &str =
            "kafka.server:type=KafkaRequestHandlerPool,name=BrokerRequestHandlerAvgIdlePercent";
        const SHRINKS: &str = "kafka.server:type=ReplicaManager,name=IsrShrinksPerSec";

        // On a node that is also a controller, the older metric includes the controller's threads.
        let handler_idle = match rate(client, BROKER_HANDLERS).await? {
            Some(idle) => Some(idle),
            None => rate(client, HANDLERS).await?,
        };

        let [shrinks, shrink_rate] = numbers(client, SHRINKS, ["Count", "OneMinuteRate"]).await?;
        let heap = ["HeapMemoryUsage.used", "HeapMemoryUsage.max"];
        let [heap_used, heap_max] = numbers(client, "java.lang:type=Memory", heap).await?;

        Ok(Self {
            bytes_in_per_sec: rate(client, BYTES_IN).await?,
            bytes_out_per_sec: rate(client, BYTES_OUT).await?,
            produce_p99_ms: p99(client, "Produce").await?,
            fetch_p99_ms: p99(client, "FetchConsumer").await?,
            handler_idle: handler_idle.map(|idle| idle.min(1.0)),
            network_idle: network_idle(client, broker).await?,
            isr_shrinks: shrinks.map(|count| count as i64),
            isr_shrinks_per_sec: shrink_rate,
            heap_used_bytes: heap_used.map(|bytes| bytes as i64),
            heap_max_bytes: heap_max.map(|bytes| bytes as i64),
        })
    }
}

impl std::fmt::Display for Saturation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} threads are {:.0}% idle", self.threads, self.idle * 100.0)
    }
}

async fn rate(client: &mut Client, meter: &str) -> Result<Option<f64>, kt_jmx::Error> {
    let [recent, mean] = numbers(client, meter, ["OneMinuteRate", "MeanRate"]).await?;

    // A meter's moving average is exactly 0 until its first update, which takes up to five seconds.
    Ok(if recent == Some(0.0) { mean } else { recent })
}

async fn p99(client: &mut Client, request: &str) -> Result<Option<f64>, kt_jmx::Error> {
    let histogram = format!("kafka.network:type=RequestMetrics,name=TotalTimeMs,request={request}");
    let [count, p99] = numbers(client, &histogram, ["Count", "99thPercentile"]).await?;

    Ok(if count > Some(0.0) { p99 } else { None })
}

async fn network_idle(client: &mut Client, broker: i32) -> Result<Option<f64>, kt_jmx::Error> {
    const GAUGE: &str = "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent";

    // The broker's age is taken from its own clock, which may differ from this machine's.
    let [broker_start] = numbers(client, &app_info(broker), ["StartTimeMs"]).await?;
    let [jvm_start, uptime] = numbers(client, "java.lang:type=Runtime", ["StartTime", "Uptime"]).await?;
    let age = || Some(jvm_start? + uptime? - broker_start.or(jvm_start)?);
    if age().is_some_and(|age| age < METRICS_WINDOW_MS) {
        return Ok(None);
    }

    let [idle] = numbers(client, GAUGE, ["Value"]).await?;
    Ok(idle.map(|idle| idle.min(1.0)))
}

/// Reads each `ATTRIBUTE` or `ATTRIBUTE.ITEM`. Java reports an undefined value as NaN or -1, which become `None`.
async fn numbers<const N: usize>(
    client: &mut Client,
    mbean: &str,
    paths: [&str; N],
) -> Result<[Option<f64>; N], kt_jmx::Error> {
    let paths = paths.map(|path| path.split_once('.').unwrap_or((path, "")));
    let mut names = paths.map(|(attribute, _)| attribute.to_owned()).to_vec();
    names.dedup();

    let attributes = match client.attributes(&ObjectName::parse(mbean)?, &names).await {
        Err(e) if e.is_instance_not_found() => Vec::new(),
        attributes => attributes?,
    };

    Ok(paths.map(|(name, item)| {
        let attribute = attributes.iter().find(|attribute| attribute.name == name)?;
        let value = attribute.value.as_ref().ok()?.to_json();
        let number = if item.is_empty() { &value } else { &value[item] };

        number.as_f64().filter(|number| *number >= 0.0)
    }))
}
