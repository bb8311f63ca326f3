//! Reads the load of each broker, which Kafka reports only over JMX.
//!
//! The client properties `kt.jmx.*` say how to reach JMX. Without `kt.jmx.port`, [`read`] returns nothing.
//!
//! This file connects to the brokers and assembles a [`Load`]. `readings` fetches the MBean attributes, `network`
//! interprets those of the network threads, and `errors` those of the error meters.

mod errors;
mod network;
mod readings;

use std::time::Duration;

use errors::ErrorMeters;
pub(crate) use errors::ErrorRate;
use futures_util::future::join_all;
use kt_client::ApiError;
use kt_client::admin::{Admin, DescribeClusterOptions, NodeInfo};
use kt_client::props::Properties;
use kt_formats::boxed;
use kt_jmx::{BrokerPorts, Client, ObjectName, ServiceUrl, Settings};
pub(crate) use network::FailedAuthentications;
use network::Listeners;
use readings::{Readings, Request};
use serde::Serialize;

use crate::findings::refusals::is_refusal;

/// How long reading one broker may take, unless `kt.jmx.timeout.ms` is set.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A thread pool that is idle for less than this share of its time is saturated.
pub const SATURATED_BELOW: f64 = 0.2;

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
    /// The same for the network threads of the busiest listener.
    pub network_idle: Option<f64>,
    /// Since the broker started.
    pub isr_shrinks: Option<i64>,
    pub isr_shrinks_per_sec: Option<f64>,
    pub heap_used_bytes: Option<i64>,
    pub heap_max_bytes: Option<i64>,
    #[serde(skip)]
    pub faults: Vec<Fault>,
    #[serde(skip)]
    pub(crate) errors: Vec<ErrorRate>,
    #[serde(skip)]
    pub(crate) failed_authentications: Vec<FailedAuthentications>,
}

/// A count that is zero on a healthy broker. It prints as `dead log cleaner threads: 1`.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Fault {
    pub what: &'static str,
    pub count: i64,
}

/// The metric that counts one kind of fault.
#[derive(Clone, Copy)]
struct FaultMetric<'a> {
    mbean: &'a str,
    /// The one attribute that has the count.
    attribute: &'static [&'static str; 1],
    what: &'static str,
}

const FAULTS: [FaultMetric<'static>; 4] = [
    FaultMetric {
        mbean: "kafka.log:type=LogCleaner,name=DeadThreadCount",
        attribute: &["Value"],
        what: "dead log cleaner threads",
    },
    FaultMetric {
        mbean: "kafka.server:type=ReplicaFetcherManager,name=DeadThreadCount,clientId=Replica",
        attribute: &["Value"],
        what: "dead replica fetcher threads",
    },
    FaultMetric {
        mbean: "kafka.server:type=ReplicaFetcherManager,name=FailedPartitionsCount,clientId=Replica",
        attribute: &["Value"],
        what: "partitions that it has stopped replicating",
    },
    FaultMetric {
        mbean: "kafka.server:type=broker-metadata-metrics",
        attribute: &["metadata-apply-error-count"],
        what: "errors in applying metadata",
    },
];
const UNCLEANABLE: &str = "kafka.log:type=LogCleanerManager,name=uncleanable-partitions-count,logDirectory=*";

const BYTES_IN: &str = "kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec";
const BYTES_OUT: &str = "kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec";
/// The older metric for the request handlers. [`BROKER_HANDLERS`] is preferred where it exists.
const HANDLERS: &str = "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent";
const BROKER_HANDLERS: &str = "kafka.server:type=KafkaRequestHandlerPool,name=BrokerRequestHandlerAvgIdlePercent";
const SHRINKS: &str = "kafka.server:type=ReplicaManager,name=IsrShrinksPerSec";
const PRODUCE: &str = "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Produce";
const FETCH: &str = "kafka.network:type=RequestMetrics,name=TotalTimeMs,request=FetchConsumer";
const MEMORY: &str = "java.lang:type=Memory";
/// Only a node that is also a controller has this MBean.
const CONTROLLER: &str = "kafka.server:type=ControllerServer,name=ClusterId";

/// The MBeans that are read from every broker, in groups that have the same attributes.
const METRICS: [(&[&str], &[&str]); 4] = [
    (
        &[BYTES_IN, BYTES_OUT, HANDLERS, BROKER_HANDLERS, SHRINKS],
        &["Count", "OneMinuteRate", "MeanRate"],
    ),
    (&[PRODUCE, FETCH], &["Count", "99thPercentile"]),
    (&[MEMORY], &["HeapMemoryUsage"]),
    (&[CONTROLLER], &["Value"]),
];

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
    #[error(
        "JMX at {0} was not read within {1:?}; allow more time with kt.jmx.timeout.ms, or with --wait in kt brokers and kt status"
    )]
    Timeout(kt_client::config::Address, Duration),
}

/// Whether the properties name a JMX port.
pub fn is_configured(props: &Properties) -> bool {
    BrokerPorts::are_in(props)
}

/// `kt.jmx.timeout.ms`, or else 5 seconds.
pub fn default_timeout(props: &Properties) -> Duration {
    match Settings::of(props) {
        Ok(settings) if props.contains_key("kt.jmx.timeout.ms") => settings.timeout,
        _ => TIMEOUT,
    }
}

/// The cluster's brokers, including fenced ones, sorted by id.
///
/// Kafka lists fenced brokers since 4.0 (KIP-1073). Before that, those of `known` that are missing count as fenced.
///
/// # Errors
/// The cluster cannot be described.
#[boxed]
pub async fn all_brokers(admin: &Admin, known: &[NodeInfo]) -> Result<Vec<NodeInfo>, ApiError> {
    let with_fenced = DescribeClusterOptions {
        include_fenced_brokers: true,
        ..DescribeClusterOptions::default()
    };
    match admin.describe_cluster(with_fenced).await {
        // The cluster is too old for the option, or refuses it. The live brokers are listed below instead.
        Err(e) if admin.tolerates(&e) || !e.is_retriable() => {}
        cluster => return Ok(cluster?.nodes),
    }

    let mut brokers = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;
    for broker in known {
        if brokers.iter().all(|live| live.id != broker.id) {
            brokers.push(NodeInfo {
                is_fenced: true,
                ..broker.clone()
            });
        }
    }

    brokers.sort_by_key(|broker| broker.id);
    Ok(brokers)
}

/// Reads all brokers at the same time, each within `timeout` or else [`default_timeout`]. The result is sorted by id,
/// and empty without a JMX port.
#[boxed]
pub async fn read(props: &Properties, brokers: &[NodeInfo], timeout: Option<Duration>) -> Vec<BrokerLoad> {
    if !is_configured(props) {
        return Vec::new();
    }

    let timeout = timeout.unwrap_or_else(|| default_timeout(props));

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
    let mut settings = Settings::of(props)?;
    let url = BrokerPorts::of(props)?.url(broker)?;

    // The timeout of a single JMX call is raised, so that the timeout for the whole read expires first.
    settings.timeout = settings.timeout.saturating_add(timeout);

    // The client lives outside the future, so that it can be closed even after a timeout.
    let mut session = None;
    let reading = async {
        let client = session.insert(connect(&url, &settings, broker.id).await?);
        Ok::<_, LoadError>(Load::read(client).await?)
    };
    let load = tokio::time::timeout(timeout, reading).await;

    if let Some(client) = session {
        client.close().await;
    }
    load.map_err(|_| LoadError::Timeout(url.address, timeout))?
}

/// Connects to a broker's JVM.
///
/// # Errors
/// The connection fails, or the JVM is not that broker, as happens when one port is given for several brokers on a
/// host.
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

    async fn read(client: &mut Client) -> Result<Self, kt_jmx::Error> {
        // The MBeans to read are collected first, so that all of them can be read concurrently.
        let listeners = Listeners::find(client).await?;
        let mut requests = listeners.requests();
        for (mbeans, attributes) in METRICS {
            requests.extend(mbeans.iter().map(|mbean| Request {
                mbean: (*mbean).to_owned(),
                attributes,
            }));
        }

        // The log cleaner has one metric for each log directory.
        let cleaners = client.query_names(Some(&ObjectName::parse(UNCLEANABLE)?)).await?;
        let cleaners: Vec<String> = cleaners.iter().map(ToString::to_string).collect();
        let mut fault_metrics: Vec<FaultMetric<'_>> = FAULTS.to_vec();
        for mbean in &cleaners {
            fault_metrics.push(FaultMetric {
                mbean,
                attribute: &["Value"],
                what: "partitions that it cannot compact",
            });
        }
        for metric in &fault_metrics {
            requests.push(Request {
                mbean: metric.mbean.to_owned(),
                attributes: metric.attribute,
            });
        }

        // Only the errors that the findings report as refused requests are read.
        let error_meters = ErrorMeters::find(client, is_refusal).await?;
        requests.extend(error_meters.requests());

        let readings = Readings::read(client, &requests).await?;
        let faults = fault_metrics.iter().filter_map(|metric| metric.fault(&readings));
        let integer = |mbean: &str, path: &str| readings.number(mbean, path).map(|number| number as i64);

        Ok(Self {
            bytes_in_per_sec: readings.rate(BYTES_IN),
            bytes_out_per_sec: readings.rate(BYTES_OUT),
            produce_p99_ms: readings.p99(PRODUCE),
            fetch_p99_ms: readings.p99(FETCH),
            handler_idle: handler_idle(&readings).map(|idle| idle.min(1.0)),
            network_idle: listeners.least_idle(&readings),
            isr_shrinks: integer(SHRINKS, "Count"),
            isr_shrinks_per_sec: readings.number(SHRINKS, "OneMinuteRate"),
            heap_used_bytes: integer(MEMORY, "HeapMemoryUsage.used"),
            heap_max_bytes: integer(MEMORY, "HeapMemoryUsage.max"),
            faults: faults.collect(),
            errors: error_meters.rates(&readings),
            failed_authentications: listeners.failed_authentications(&readings),
        })
    }
}

/// The share of time that the broker's request handler threads are idle.
fn handler_idle(readings: &Readings) -> Option<f64> {
    if let Some(idle) = readings.rate(BROKER_HANDLERS) {
        return Some(idle);
    }

    // On a node that is also a controller, the older metric is the sum of both pools (KAFKA-19606). The controller's
    // threads are nearly always idle.
    let controller_share = if readings.has(CONTROLLER) { 1.0 } else { 0.0 };
    let idle = readings.rate(HANDLERS)?;
    Some((idle - controller_share).max(0.0))
}

impl FaultMetric<'_> {
    /// Returns the fault if the broker reports a count above zero.
    fn fault(&self, readings: &Readings) -> Option<Fault> {
        let count = readings.number(self.mbean, self.attribute[0])?;

        (count > 0.0).then_some(Fault {
            what: self.what,
            count: count as i64,
        })
    }
}

impl std::fmt::Display for Saturation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} threads are {:.0}% idle", self.threads, self.idle * 100.0)
    }
}

impl std::fmt::Display for Fault {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.what, self.count)
    }
}
