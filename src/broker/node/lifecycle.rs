//! A broker's life as the controller sees it: registration, heartbeats, controlled shutdown (Kafka:
//! `BrokerLifecycleManager`, `ControllerRegistrationManager`; KIP-631, KIP-919).

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kt_formats::wire::messages::{
    BrokerHeartbeatRequest, BrokerId, BrokerRegistrationRequest, ControllerRegistrationRequest,
    broker_registration_request as broker, controller_registration_request as controller,
};
use kt_formats::wire::protocol::StrBytes;
use tokio::time::Instant;

use crate::config::{Endpoint, key};
use crate::controller::brokers::BrokerState;
use crate::metadata::bootstrap::{FEATURES, KRAFT_VERSION};
use crate::metadata::{MetadataImage, RequestError};
use crate::node::Node;
use crate::replica::ReplicaManager;
use crate::tasks::planted::{Bug, is_planted};
use kt_formats::Backoff;
use kt_formats::wire::ErrorCode;

/// The longest pause before a failed registration or heartbeat is repeated.
const RETRY: Duration = Duration::from_millis(20);

/// How long a controlled shutdown may take, and how long it continues without an answer from a controller.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);
const CONTROLLER_SEARCH_TIMEOUT: Duration = Duration::from_secs(2);

fn text(s: &str) -> StrBytes {
    StrBytes::from_string(s.to_owned())
}

/// Registers the broker, opens its replicas, and waits until it is in service.
///
/// # Errors
/// The controller refuses the broker, or does not answer within `initial.broker.registration.timeout.ms`.
pub(crate) async fn join(node: &Arc<Node>) -> Result<(), RequestError> {
    let limit = u64::try_from(node.config().i64(key!("initial.broker.registration.timeout.ms"))).unwrap_or(0);
    let deadline = Instant::now() + Duration::from_millis(limit);
    let mut backoff = Backoff::up_to(RETRY);
    let mut has_warned = false;
    let epoch = loop {
        match register(node).await {
            Ok(epoch) => break epoch,
            Err(e) if Instant::now() >= deadline || !is_transient(e.code) => return Err(e),
            Err(e)
                if e.code == ErrorCode::DUPLICATE_BROKER_REGISTRATION && !has_warned && !node.roles().is_controller =>
            {
                node.log(
                    "this id is already registered; waiting for the old session to expire. Check that no \
                     other broker uses the id",
                );
                has_warned = true;
            }
            Err(e) => node.debug(|| format!("not registered yet: {}", e.text())),
        }
        backoff.pause().await;
    };
    node.registration().epoch.store(epoch, Ordering::Relaxed);
    let mut status = node.quorum().watch();
    // The broker must know its own registration before it can serve.
    let caught_up = status.wait_for(|s| s.applied > epoch);
    if tokio::time::timeout_at(deadline, caught_up).await.is_err() {
        let why = "the broker did not receive the metadata in time";
        return Err(RequestError::new(ErrorCode::REQUEST_TIMED_OUT, why));
    }
    // Not earlier: while the broker knows only part of the metadata, its replicas look like those of deleted topics.
    node.follow_metadata();
    let mut backoff = Backoff::up_to(RETRY);
    loop {
        match heartbeat(node).await {
            Ok(state) if !state.is_fenced => break,
            Err(e) if Instant::now() >= deadline || !is_transient(e.code) => return Err(e),
            _ => backoff.pause().await,
        }
    }
    let in_service = || node.image().brokers.get(&node.id()).is_some_and(|b| !b.fenced);
    while !in_service() {
        if tokio::time::timeout_at(deadline, status.changed()).await.is_err() {
            return Err(ErrorCode::REQUEST_TIMED_OUT.into());
        }
    }
    Ok(())
}

/// Whether another attempt may succeed.
fn is_transient(code: ErrorCode) -> bool {
    // An earlier run of this broker may have been killed, and still count as alive.
    code.is_retriable() || code == ErrorCode::DUPLICATE_BROKER_REGISTRATION || code == ErrorCode::NOT_CONTROLLER
}

fn advertised(node: &Node) -> Vec<Endpoint> {
    let config = node.config();
    if config.is_dynamic(key!("advertised.listeners"))
        && let Ok(pairs) = config.endpoints()
    {
        return pairs.into_iter().map(|(_, advertised)| advertised).collect();
    }
    node.advertised().to_vec()
}

async fn register(node: &Arc<Node>) -> Result<i64, RequestError> {
    let listener = |e: &Endpoint| {
        broker::Listener::default()
            .with_name(text(&e.name))
            .with_host(text(&e.host))
            .with_port(e.port)
            .with_security_protocol(e.protocol as i16)
    };
    let feature = |(name, min, max): (&str, i16, i16)| {
        broker::Feature::default()
            .with_name(text(name))
            .with_min_supported_version(min)
            .with_max_supported_version(max)
    };
    let known = FEATURES.iter().map(|(name, min, max, _)| (*name, *min, *max));
    let registration = node.registration();
    let request = BrokerRegistrationRequest::default()
        .with_broker_id(BrokerId(node.id()))
        .with_cluster_id(text(node.quorum().cluster_id()))
        .with_incarnation_id(registration.incarnation_id)
        .with_listeners(advertised(node).iter().map(listener).collect())
        .with_features(known.chain([KRAFT_VERSION]).map(feature).collect())
        .with_rack(node.config().str(key!("broker.rack")).map(text))
        .with_log_dirs(node.replicas().online_dir_ids())
        .with_previous_broker_epoch(registration.previous_epoch);
    let response = node.call_controller(&request).await?;
    ErrorCode::from(response.error_code).into_result()?;
    Ok(response.broker_epoch)
}

/// Whether the other brokers should take over, because none of this one's disks work any more. Kafka's broker exits
/// instead. In a cluster of one there is no other broker, and this one can still tell clients why.
pub(crate) fn wants_fence(replicas: &ReplicaManager, image: &MetadataImage) -> bool {
    replicas.is_offline() && image.brokers.len() > 1 && !is_planted(Bug::LeadWithoutDisk)
}

/// Sends a heartbeat.
async fn heartbeat(node: &Arc<Node>) -> Result<BrokerState, RequestError> {
    let cordoned = node.replicas().cordoned_dir_ids(&node.config());
    let image = node.image();
    let known = image.brokers.get(&node.id()).map(|b| &b.cordoned_log_dirs[..]);
    let request = BrokerHeartbeatRequest::default()
        .with_broker_id(BrokerId(node.id()))
        .with_broker_epoch(node.registration().epoch())
        .with_current_metadata_offset(node.quorum().status().applied - 1)
        .with_want_fence(wants_fence(node.replicas(), &image))
        .with_want_shut_down(node.registration().wants_shutdown.load(Ordering::Relaxed))
        .with_offline_log_dirs(node.replicas().offline_dir_ids())
        // Set only on a change, because controllers before 4.3 do not support the field.
        .with_cordoned_log_dirs(Some(cordoned).filter(|dirs| known.unwrap_or_default() != dirs));
    let response = node.call_controller(&request).await?;
    ErrorCode::from(response.error_code).into_result()?;
    Ok(BrokerState {
        is_caught_up: response.is_caught_up,
        is_fenced: response.is_fenced,
        should_stop: response.should_shut_down,
    })
}

/// Tells the controller immediately which log directories have failed or are cordoned.
pub(crate) async fn report(node: Arc<Node>) {
    match heartbeat(&node).await {
        Ok(_) => {}
        // The next heartbeat tells it.
        Err(e) if node.replicas().offline_dir_ids().is_empty() => node.debug(|| format!("no heartbeat: {}", e.text())),
        Err(e) => node.log(&format!(
            "cannot give up leadership of partitions in failed log directories: {}",
            e.text()
        )),
    }
}

/// Sends heartbeats until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut shutdown = node.shutdown_signal();
    let mut is_fenced = false;
    let mut registered = node.advertised().to_vec();
    loop {
        let interval = u64::try_from(node.config().i64(key!("broker.heartbeat.interval.ms"))).unwrap_or(0);
        let interval = match is_fenced && !node.replicas().is_offline() {
            true => RETRY,
            false => Duration::from_millis(interval.max(1)),
        };
        tokio::select! {
            () = tokio::time::sleep(interval) => {}
            () = shutdown.begun() => return,
        }

        let wanted = advertised(&node);
        if wanted != registered && register(&node).await.is_ok() {
            registered = wanted;
        }

        match heartbeat(&node).await {
            Ok(state) => is_fenced = state.is_fenced,
            Err(e) if e.code == ErrorCode::STALE_BROKER_EPOCH || e.code == ErrorCode::BROKER_ID_NOT_REGISTERED => {
                // The registration was lost or removed. Start over.
                match register(&node).await {
                    Ok(epoch) => node.registration().epoch.store(epoch, Ordering::Relaxed),
                    Err(e) => node.log(&format!("cannot register again: {}", e.text())),
                }
                is_fenced = true;
            }
            Err(e) => node.debug(|| format!("no heartbeat: {}", e.text())),
        }
    }
}

/// Hands the broker's partitions over to others, as far as possible.
///
/// # Errors
/// The controller does not answer.
pub(crate) async fn leave(node: &Arc<Node>) -> Result<(), RequestError> {
    node.registration().wants_shutdown.store(true, Ordering::Relaxed);

    let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
    let mut last_response = Instant::now();
    let mut backoff = Backoff::up_to(RETRY);
    loop {
        let heartbeat = tokio::time::timeout(CONTROLLER_SEARCH_TIMEOUT, heartbeat(node)).await;
        match heartbeat.unwrap_or(Err(ErrorCode::REQUEST_TIMED_OUT.into())) {
            Ok(state) if state.should_stop => return Ok(()),
            Ok(_) => last_response = Instant::now(),
            Err(e) if last_response.elapsed() >= CONTROLLER_SEARCH_TIMEOUT || !is_transient(e.code) => return Err(e),
            Err(_) => {}
        }

        if Instant::now() >= deadline {
            return Err(ErrorCode::REQUEST_TIMED_OUT.into());
        }
        backoff.pause().await;
    }
}

/// Registers this node as a controller, once there is an active one.
pub(crate) async fn register_controller(node: Arc<Node>) {
    let Some(endpoint) = node.controller_endpoint() else {
        return;
    };
    let listener = controller::Listener::default()
        .with_name(text(&endpoint.name))
        .with_host(text(&endpoint.host))
        .with_port(endpoint.port)
        .with_security_protocol(endpoint.protocol as i16);
    let known = FEATURES.iter().map(|(name, min, max, _)| (*name, *min, *max));
    let feature = |(name, min, max): (&str, i16, i16)| {
        controller::Feature::default()
            .with_name(text(name))
            .with_min_supported_version(min)
            .with_max_supported_version(max)
    };
    let request = ControllerRegistrationRequest::default()
        .with_controller_id(node.id())
        .with_incarnation_id(node.registration().incarnation_id)
        .with_listeners(vec![listener])
        .with_features(known.chain([KRAFT_VERSION]).map(feature).collect());
    let mut shutdown = node.shutdown_signal();
    let mut backoff = Backoff::up_to(RETRY);
    loop {
        let registered = node.call_controller(&request).await;
        if registered.is_ok_and(|response| response.error_code == 0) {
            return;
        }
        tokio::select! {
            () = backoff.pause() => {}
            () = shutdown.begun() => return,
        }
    }
}
