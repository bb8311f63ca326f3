//! The clients that are built on librdkafka. kt has its own consumer and producer, and uses librdkafka for three jobs:
//! group membership, the console and verifiable producers (which must obey all of Java's settings), and load tests that
//! measure librdkafka itself.
//!
//! This file has what all these clients share: a [`DataConfig`] holds the settings, and a [`DataContext`] receives the
//! callbacks. "Data" sets these producers and consumers apart from the admin client. The clients report to the
//! [`Observer`] in their properties, through which a command learns whether the cluster responds.
//!
//! The other files, in reading order:
//!
//! - [`producer`] and [`consumer`] map Java's client properties to librdkafka's settings. Missing keys get Java's
//!   defaults. librdkafka has narrower ranges than Java, and rules between keys that Java lacks, so values are moved to
//!   the nearest that it accepts (docs/clusters/client-settings.md). `own_defaults` restores librdkafka's defaults for
//!   load tests.
//! - `tunnel` and `local` encrypt, authenticate and route the connections, because librdkafka is built without TLS and
//!   SASL.
//! - `membership` joins a group for kt's own consumer. `consume` is a whole consumer, and `unread` and `by_duration`
//!   add what it lacks compared with Java's.
//! - There are three producers: `produce` reports failures, `acked` reports every record, and `bulk` serves load tests.
//!   They share `destination`, `partitioner`, `topic` and `backlog`. `statistics` sums up librdkafka's metrics.
#![allow(unsafe_code, reason = "it calls librdkafka")]

#[doc(hidden)]
pub mod acked;
#[doc(hidden)]
pub mod backlog;
#[doc(hidden)]
pub mod bulk;
mod by_duration;
#[doc(hidden)]
pub mod consume;
mod consumer;
pub(crate) mod destination;
mod local;
#[doc(hidden)]
pub mod membership;
#[doc(hidden)]
pub mod own_defaults;
pub(super) mod partitioner;
#[doc(hidden)]
pub mod produce;
mod producer;
#[doc(hidden)]
pub mod statistics;
pub(super) mod topic;
mod tunnel;
pub(super) mod unread;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::client::{Client as NativeClient, ClientContext};
use rdkafka::config::{FromClientConfigAndContext, RDKafkaLogLevel};
use rdkafka::consumer::{BaseConsumer, Consumer as _, ConsumerContext, RebalanceProtocol};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::types::RDKafkaRespErr;
use rdkafka::{Offset, TopicPartitionList};
use tokio::sync::Notify;

#[doc(inline)]
pub use crate::producer::record_size;

use super::config::{Waits, bootstrap_addresses};
use super::config_def::{self, Client};
use super::error::ApiError;
use super::offset_reset::OffsetReset;
use super::props::Properties;
use crate::diagnostics::dependencies::Need;
use crate::net::cluster_id::{self, OnOtherCluster};
use crate::net::conn::{ConnSecurity, ConnSettings};
use crate::net::probe::Servers;
use crate::net::reach::Observer;
use crate::net::route::Route;
use kt_formats::TopicPartition;

pub use consumer::consumer;
pub(super) use consumer::exclude_internal_topics;
pub use producer::producer;
pub use tunnel::Tunnelled;
use tunnel::{Tunnel, TunnelSettings};

/// A librdkafka configuration made from Java's properties.
#[derive(Clone, Debug)]
pub struct DataConfig {
    /// Tools may still `set` keys of their own, by librdkafka's names.
    pub rdkafka: rdkafka::ClientConfig,
    /// Keys that no Kafka client knows, to be reported once.
    pub unknown_keys: Vec<String>,
    /// Java's properties, resolved and trimmed, for keys that the tool itself applies (`max.block.ms`,
    /// `max.poll.records`).
    pub props: Properties,
    /// `bootstrap.servers`, as librdkafka expects it.
    servers: String,
    /// The same servers and their connection settings, as they are reported to the [`Observer`].
    servers_for_observer: Servers,
    /// The settings of the thread that adds TLS, SASL and routes to librdkafka's connections. It also checks their
    /// cluster id. `None` if none of that is needed.
    tunnel: Option<TunnelSettings>,
}

impl DataConfig {
    /// Creates the context for a new client. Its clones share the errors they have seen.
    ///
    /// # Errors
    /// A thread cannot be started.
    pub fn context(&self) -> Result<DataContext, ApiError> {
        let callback_errors = Arc::new(Mutex::new(CallbackErrors {
            observer: self.props.observer(),
            ..CallbackErrors::default()
        }));
        let tunnel = match &self.tunnel {
            Some(settings) => {
                let tunnel = Tunnel::start(settings.clone(), Arc::clone(&callback_errors))
                    .map_err(|e| ApiError::kafka(format!("Cannot start the thread for secure connections: {e}")))?;
                Some(Arc::new(tunnel))
            }
            None => None,
        };
        Ok(DataContext {
            tunnel,
            callback_errors,
            initial_offset: Arc::default(),
            reset_by_duration_ms: match OffsetReset::of(&self.props) {
                OffsetReset::ByDuration { ms } => Some(ms),
                _ => None,
            },
            assignment_failed: Arc::default(),
            first_assigned_at: Arc::default(),
        })
    }

    /// Creates a producer or consumer of type `T`. `native` returns the librdkafka client inside it, to which the
    /// tunnel is attached.
    ///
    /// # Errors
    /// librdkafka rejects a setting.
    pub fn create<T, C>(&self, context: C, native: impl FnOnce(&T) -> &NativeClient<C>) -> Result<T, ApiError>
    where
        C: Tunnelled,
        T: FromClientConfigAndContext<C>,
    {
        let route = match &self.tunnel {
            Some(tunnel) => tunnel.route.clone(),
            None => Route::default(),
        };
        route.prepare(&self.servers_for_observer.addresses)?;

        let observer = self.props.observer();
        observer.started(&self.servers_for_observer, &route);
        let transactional_id = self.rdkafka.get("transactional.id");
        observer.need(transactional_id.map(|id| Need::Transaction(id.to_owned())));

        let client = self.rdkafka.create_with_context(context);
        let client = client.map_err(|e| ApiError::kafka(e.to_string()))?;
        if self.tunnel.is_some() {
            tunnel::attach(native(&client), &self.servers, &route)?;
        }
        Ok(client)
    }
}

/// Callbacks of a librdkafka client: secure connections, and errors as Java's client would report them.
#[derive(Clone, Debug, Default)]
pub struct DataContext {
    tunnel: Option<Arc<Tunnel>>,
    callback_errors: Arc<Mutex<CallbackErrors>>,
    /// Where a group member starts in the first partitions it gets, if not at the group's offsets.
    initial_offset: Arc<Mutex<Option<Offset>>>,
    /// The duration of `auto.offset.reset=by_duration`.
    reset_by_duration_ms: Option<i64>,
    /// Signals that a group member could not look up its start offsets. The error is in `callback_errors`.
    assignment_failed: Arc<Notify>,
    first_assigned_at: Arc<OnceLock<Instant>>,
}

/// The errors that librdkafka's callbacks and the tunnel have seen, kept until the client asks for them.
#[derive(Debug, Default)]
struct CallbackErrors {
    observer: Observer,
    fatal: Option<ApiError>,
    /// Whether the tunnel has logged in to any broker.
    has_connected: bool,
    /// The leaders and the coordinator without which a consumer cannot work.
    needs: BTreeSet<Need>,
    /// Why the last requests may not have left the tunnel before it closed.
    drain_error: Option<ApiError>,
    warnings: Vec<String>,
}

impl DataContext {
    /// Returns the error that retrying cannot fix: a wrong password, an untrusted certificate, a fenced producer.
    pub fn fatal(&self) -> Option<ApiError> {
        self.callback_errors.lock().fatal.clone()
    }

    pub(crate) fn observer(&self) -> Observer {
        self.callback_errors.lock().observer.clone()
    }

    /// Notes the leaders or the coordinator that a consumer depends on from now on.
    pub(crate) fn need(&self, needs: impl IntoIterator<Item = Need>) {
        let needs: Vec<_> = needs.into_iter().collect();

        self.observer().need(needs.iter().cloned());
        self.callback_errors.lock().needs.extend(needs);
    }

    /// Makes a group member start at `offset` in the first partitions it gets, instead of at the group's offsets.
    pub fn start_at(&self, offset: Offset) {
        *self.initial_offset.lock() = Some(offset);
    }

    /// With `auto.offset.reset=by_duration`, replaces the offsets in `partitions` that are missing or out of range.
    pub(crate) fn reset_by_duration<C: ConsumerContext>(
        &self,
        consumer: &impl rdkafka::consumer::Consumer<C>,
        partitions: &mut TopicPartitionList,
    ) -> Result<(), ApiError> {
        match self.reset_by_duration_ms {
            Some(max_age_ms) => by_duration::reset(consumer, partitions, max_age_ms),
            None => Ok(()),
        }
    }

    /// Waits until a group member cannot look up the start offsets of its new partitions, and returns that error.
    pub(crate) async fn assignment_failed(&self) -> ApiError {
        loop {
            self.assignment_failed.notified().await;
            if let Some(error) = self.fatal() {
                return error;
            }
        }
    }

    /// Records the time of the first assignment, and tells the observer which leaders the consumer now depends on.
    fn note_assigned(&self, partitions: &TopicPartitionList) {
        self.first_assigned_at.get_or_init(Instant::now);

        let elements = partitions.elements().into_iter();
        let assigned = elements.map(|element| TopicPartition::new(element.topic(), element.partition()));
        self.need(assigned.map(Need::Partition));
    }

    /// Returns newly assigned partitions with the offsets to start at. If the offsets cannot be looked up, this records
    /// a fatal error and returns no partitions, because reading from any other offset would repeat or skip records.
    fn start_offsets(&self, consumer: &BaseConsumer<Self>, partitions: &mut TopicPartitionList) -> TopicPartitionList {
        if let Some(offset) = self.initial_offset.lock().take() {
            // This fails only for an offset that librdkafka cannot represent.
            let _ = partitions.set_all_offsets(offset);
        }

        let mut starts = partitions.clone();
        if let Some(max_age_ms) = self.reset_by_duration_ms
            && let Err(e) = by_duration::resume(consumer, &mut starts, max_age_ms)
        {
            self.callback_errors.lock().fatal.get_or_insert(e);
            self.assignment_failed.notify_one();
            return TopicPartitionList::new();
        }
        starts
    }

    /// Returns the retriable errors since the last call.
    pub fn take_warnings(&self) -> Vec<String> {
        std::mem::take(&mut self.callback_errors.lock().warnings)
    }
}

/// Limits the errors kept for tools that never call [`DataContext::take_warnings`].
const MAX_WARNINGS: usize = 100;

impl CallbackErrors {
    /// Reports a connection error to the observer. Once the cluster has responded, or if no command waits for that, the
    /// error is also kept for the client. Until then, the command explains the failure itself.
    fn add_failed_connection(&mut self, error: ApiError) {
        self.observer.failed();
        if !self.observer.is_awaited() {
            self.add(error);
        }
    }

    /// Keeps the first error that is not retriable as the fatal error, and retriable errors as warnings.
    fn add(&mut self, error: ApiError) {
        if !error.is_retriable() {
            self.fatal.get_or_insert(error);
        } else if self.warnings.len() < MAX_WARNINGS {
            self.warnings.push(error.text().to_string());
        }
    }
}

impl ClientContext for DataContext {
    fn log(&self, _level: RDKafkaLogLevel, _facility: &str, _message: &str) {
        // The log is not printed, because every error that matters also reaches `error`.
    }

    fn stats_raw(&self, _statistics: &[u8]) {
        // `bulk` polls statistics itself. The default would parse them here, too.
    }

    fn error(&self, error: KafkaError, reason: &str) {
        let mut callback_errors = self.callback_errors.lock();
        match error.rdkafka_error_code() {
            Some(RDKafkaErrorCode::Fatal) => callback_errors.add(ApiError::kafka(reason)),
            _ => callback_errors.add_failed_connection(ApiError::disconnected(reason)),
        }
    }
}

impl ConsumerContext for DataContext {
    /// Like the default implementation, but applies [`DataContext::start_at`] and `auto.offset.reset=by_duration`.
    fn rebalance(&self, consumer: &BaseConsumer<Self>, event: RDKafkaRespErr, partitions: &mut TopicPartitionList) {
        let is_assignment = event == RDKafkaRespErr::RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
        let is_cooperative = matches!(consumer.rebalance_protocol(), RebalanceProtocol::Cooperative);

        // The result can be ignored, because librdkafka also reports errors through the consumer.
        let _ = if is_assignment {
            self.note_assigned(partitions);
            let starts = self.start_offsets(consumer, partitions);
            if is_cooperative {
                consumer.incremental_assign(&starts)
            } else {
                consumer.assign(&starts)
            }
        } else if is_cooperative {
            consumer.incremental_unassign(partitions)
        } else {
            consumer.unassign()
        };
    }
}

impl rdkafka::producer::ProducerContext for DataContext {
    type DeliveryOpaque = ();

    /// Only called for records that are purged on close. Producers with this context poll their own delivery reports.
    fn delivery(&self, _: &rdkafka::message::DeliveryResult<'_>, (): ()) {}
}

/// A [`DataContext`] with more callbacks for one kind of client.
#[derive(Clone, Debug)]
pub struct Callbacks<T> {
    pub data: DataContext,
    /// The state that only this kind of client needs.
    pub own: T,
}

impl<T: Send + Sync + 'static> ClientContext for Callbacks<T> {
    fn log(&self, level: RDKafkaLogLevel, facility: &str, message: &str) {
        self.data.log(level, facility, message);
    }

    fn stats_raw(&self, statistics: &[u8]) {
        self.data.stats_raw(statistics);
    }

    fn error(&self, error: KafkaError, reason: &str) {
        self.data.error(error, reason);
    }
}

impl<T: Send + Sync + 'static> Tunnelled for Callbacks<T> {
    fn data(&self) -> &DataContext {
        &self.data
    }
}

/// Sets librdkafka's keys from Java's properties.
struct Mapper<'a> {
    props: &'a Properties,
    out: rdkafka::ClientConfig,
}

impl Mapper<'_> {
    fn set(&mut self, key: &str, value: impl std::fmt::Display) {
        self.out.set(key, value.to_string());
    }

    /// Returns the value of a key, or Java's default.
    fn value(&self, key: &str, default: &str) -> String {
        self.props.get(key).map_or(default, str::trim).to_string()
    }

    fn number(&self, key: &str, default: i64) -> i64 {
        self.props
            .get(key)
            .and_then(|v| v.trim().parse().ok())
            .unwrap_or(default)
    }

    fn is_true(&self, key: &str, default: bool) -> bool {
        self.props
            .get(key)
            .map_or(default, |v| v.trim().eq_ignore_ascii_case("true"))
    }

    /// Copies a number that has the same key in both, limited to the range that librdkafka accepts.
    fn copy_clamped(&mut self, key: &str, java_default: i64, range: RangeInclusive<i64>) {
        self.copy_clamped_to(key, java_default, key, range);
    }

    /// Like [`Self::copy_clamped`], for a number that has another key in librdkafka.
    fn copy_clamped_to(&mut self, java_key: &str, java_default: i64, rdkafka_key: &str, range: RangeInclusive<i64>) {
        let value = self.number(java_key, java_default).clamp(*range.start(), *range.end());
        self.set(rdkafka_key, value);
    }

    /// Sets a time in milliseconds, limited to the range that librdkafka accepts.
    fn set_ms(&mut self, key: &str, time: Duration, range: RangeInclusive<u128>) {
        self.set(key, time.as_millis().clamp(*range.start(), *range.end()));
    }

    /// Copies a key that has the same meaning in both, if it is set.
    fn copy(&mut self, key: &str) {
        if let Some(value) = self.props.get(key).map(str::trim).filter(|v| !v.is_empty()) {
            self.out.set(key, value);
        }
    }
}

/// Validates the properties as Java's clients do, and maps those that producers and consumers share.
fn common_config(props: &Properties, client: Client, default_id: &str) -> Result<DataConfig, ApiError> {
    config_def::validate(props, client)?;

    let servers = config_def::list(props.get("bootstrap.servers").unwrap_or_default());
    if servers.is_empty() {
        let text = "Configuration 'bootstrap.servers' must not be empty. Valid values include: any non-empty value";
        return Err(ApiError::config(text));
    }
    let addresses = bootstrap_addresses(&servers, props)?;
    let servers: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    let servers = servers.join(",");

    let security = ConnSecurity::from_props(props)?;
    let client_id = props.get("client.id").filter(|id| !id.is_empty());
    let client_id = client_id.unwrap_or(default_id).to_owned();

    let mut map = Mapper {
        props,
        out: rdkafka::ClientConfig::new(),
    };
    let waits = Waits::new(props);
    map.set("client.id", &client_id);
    set_connections(&mut map, &waits);
    set_metadata_refresh(&mut map);
    map.set("enable.metrics.push", map.is_true("enable.metrics.push", true));
    map.set("log.connection.close", false);

    let servers_for_observer = Servers {
        addresses,
        are_controllers: false,
        settings: ConnSettings {
            client_id: client_id.clone(),
            setup_timeout: Duration::from_secs(10),
            request_timeout: Duration::from_secs(30),
            security: security.clone(),
        },
    };

    let route = Route::of(props)?;
    let needs_relay = !security.is_plaintext() || !route.is_direct();
    let checks_cluster =
        props.observer().other_cluster_policy() == OnOtherCluster::Fail && cluster_id::is_checked(props);

    let setup_timeout = waits.connection_setup_timeout;
    if needs_relay {
        allow_for_relay(&mut map, setup_timeout);
    }

    let tunnel = if needs_relay || checks_cluster {
        // `bootstrap.servers` stays unset, so that librdkafka cannot connect before the tunnel is attached.
        Some(TunnelSettings {
            has_unacknowledged_records: props.get("acks") == Some("0"),
            servers: servers_for_observer.clone(),
            route,
            setup_timeout,
            needs_relay,
            checks_cluster,
        })
    } else {
        map.set("bootstrap.servers", &servers);
        None
    };

    let unknown_keys = config_def::unknown_keys(props);
    Ok(DataConfig {
        rdkafka: map.out,
        unknown_keys,
        props: props.clone(),
        servers,
        servers_for_observer,
        tunnel,
    })
}

/// librdkafka's first request on each connection has to wait for the tunnel's TLS and SASL handshakes.
fn allow_for_relay(map: &mut Mapper<'_>, setup_timeout: Duration) {
    map.set_ms("api.version.request.timeout.ms", setup_timeout, 10_000..=300_000);

    // librdkafka cuts that wait to `socket.timeout.ms`.
    let request_ms = map.number("request.timeout.ms", 30_000).unsigned_abs();
    map.set_ms(
        "socket.timeout.ms",
        setup_timeout.max(Duration::from_millis(request_ms)),
        10..=300_000,
    );

    // The tunnel sets TCP_NODELAY. Its local end has no such option.
    map.set("socket.nagle.disable", false);
}

/// Maps the back-offs, timeouts and socket options.
fn set_connections(map: &mut Mapper<'_>, waits: &Waits) {
    map.set_ms("reconnect.backoff.ms", waits.reconnect_backoff, 0..=3_600_000);
    map.set_ms("reconnect.backoff.max.ms", waits.reconnect_backoff_max, 0..=3_600_000);
    map.set_ms("retry.backoff.ms", waits.retry_backoff, 1..=300_000);
    map.set_ms("retry.backoff.max.ms", waits.retry_backoff_max, 1..=300_000);

    map.set_ms(
        "socket.connection.setup.timeout.ms",
        waits.connection_setup_timeout,
        1000..=2_147_483_647,
    );
    map.copy_clamped_to("request.timeout.ms", 30_000, "socket.timeout.ms", 10..=300_000);

    // To keep idle connections open for ever, Java takes a negative value and librdkafka takes 0.
    let idle_ms = match map.number("connections.max.idle.ms", 540_000) {
        ..0 => 0,
        ms => ms.clamp(1000, 2_147_483_647),
    };
    map.set("connections.max.idle.ms", idle_ms);

    for (java, rdkafka) in [
        ("send.buffer.bytes", "socket.send.buffer.bytes"),
        ("receive.buffer.bytes", "socket.receive.buffer.bytes"),
    ] {
        // If unset, the kernel sizes the buffer, which is never slower.
        if map.props.contains_key(java) {
            map.copy_clamped_to(java, 0, rdkafka, 0..=100_000_000);
        }
    }
}

fn set_metadata_refresh(map: &mut Mapper<'_>) {
    map.copy("metadata.recovery.strategy");
    map.copy_clamped(
        "metadata.recovery.rebootstrap.trigger.ms",
        300_000,
        1000..=2_147_483_647,
    );

    // librdkafka's own `metadata.max.age.ms` only limits its cache, and is derived from the refresh interval.
    map.copy_clamped_to(
        "metadata.max.age.ms",
        300_000,
        "topic.metadata.refresh.interval.ms",
        100..=3_600_000,
    );
}
