//! Flow control for the Produce requests to one leader: their size, how many are in flight, and their order on a
//! connection.
//!
//! The producer has one [`FlowControl`] for each leader. A request that is too large for a slow network would time out
//! on every attempt. So the request size starts small, and adapts to the latency of the responses. With the default
//! `request.timeout.ms` of 30 s, a request should take 3.75 s. If 240 KiB took 7.5 s, the next request gets 120 KiB.
//!
//! With [`Pacing::ByRequests`], nothing adapts. Only the number of requests is limited, as in Java's producer.

use std::time::Duration;

use indexmap::IndexSet;
use kt_formats::TopicPartition;
use tokio::sync::oneshot;

use super::settings::{Pacing, Settings};
use crate::error::ApiError;

/// The slowest uplink over which the first request arrives within `request.timeout.ms`.
const SLOWEST_BYTES_PER_SECOND: f64 = 8192.0;
/// Requests do not shrink below Kafka's default `batch.size`.
const MIN_REQUEST_BYTES: usize = 16 << 10;
/// A request should take this share of `request.timeout.ms`, which leaves room for other brokers on the same uplink.
const SHARE_OF_TIMEOUT: f64 = 0.125;
/// How many requests of full size may be in flight.
const WINDOW_REQUESTS: usize = 12;
/// The same limit on a slow network, where this many requests take most of `request.timeout.ms`.
const SLOW_WINDOW_REQUESTS: usize = 6;
/// A leader gets a second connection only after this many bytes have been delivered to it.
const SECOND_CONNECTION_BYTES: usize = 2 << 20;

/// The leader and the connection that a partition's batches are sent to. A partition changes its connection only while
/// none of its batches is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LeaderConnection {
    pub leader: i32,
    /// 0 or 1. A broker handles one request of a connection at a time. With two, it reads one while it appends another.
    pub index: usize,
}

/// A request's place in the order of its connection. Each request is a separate future, so it waits for a signal from
/// the previous request before it is sent.
pub(super) struct SendOrder {
    /// Resolves when the previous request has been sent, or could not be sent.
    pub previous: Option<oneshot::Receiver<Result<(), ApiError>>>,
    /// Gives the same signal to the next request.
    pub sent: oneshot::Sender<Result<(), ApiError>>,
}

/// The limits on the requests to one leader, and how much of them is used.
#[derive(Debug)]
pub(super) struct FlowControl {
    /// How many bytes one request should carry at the network's current speed.
    pub request_bytes: usize,
    pub bytes_in_flight: usize,
    pub requests_in_flight: usize,
    /// The limit on the requests in flight. `None` if the bytes in flight are limited instead.
    max_requests: Option<usize>,
    /// The partitions that wait for room, the oldest first.
    pub blocked: IndexSet<TopicPartition>,
    max_request_bytes: usize,
    /// How long a request should take.
    target_time: Duration,
    delivered_bytes: usize,
    /// For each connection, the signal of its latest request.
    last_sent: [Option<oneshot::Receiver<Result<(), ApiError>>>; 2],
    /// How many partitions have been given one of the two connections.
    assigned_partitions: usize,
}

impl FlowControl {
    pub fn new(settings: &Settings) -> Self {
        let initial_bytes = settings.request_timeout.as_secs_f64() * SLOWEST_BYTES_PER_SECOND;

        let mut flow = Self {
            request_bytes: 0,
            bytes_in_flight: 0,
            requests_in_flight: 0,
            max_requests: (settings.pacing == Pacing::ByRequests).then_some(settings.max_in_flight),
            blocked: IndexSet::new(),
            max_request_bytes: settings.request_bytes(),
            target_time: settings.request_timeout.mul_f64(SHARE_OF_TIMEOUT),
            delivered_bytes: 0,
            last_sent: [None, None],
            assigned_partitions: 0,
        };
        flow.set_request_bytes(initial_bytes as usize);
        flow
    }

    /// Sets the request size, within its bounds. With [`Pacing::ByRequests`], the size is always the maximum.
    fn set_request_bytes(&mut self, bytes: usize) {
        let is_paced_by_requests = self.max_requests.is_some();
        self.request_bytes = if is_paced_by_requests {
            self.max_request_bytes
        } else {
            bytes.max(MIN_REQUEST_BYTES).min(self.max_request_bytes)
        };
    }

    /// Whether another request may be sent now.
    pub fn has_room(&self) -> bool {
        if let Some(max_requests) = self.max_requests {
            return self.requests_in_flight < max_requests;
        }

        let full_request_bytes = self.request_bytes.max(MIN_REQUEST_BYTES);
        let full_requests = if self.is_limited_by_network() {
            SLOW_WINDOW_REQUESTS
        } else {
            WINDOW_REQUESTS
        };
        self.bytes_in_flight < full_request_bytes.saturating_mul(full_requests)
    }

    /// Whether a response has arrived, so that the request size is no longer a guess.
    pub fn is_measured(&self) -> bool {
        self.delivered_bytes > 0
    }

    /// Whether the network's speed, and not the configuration, limits the size of requests.
    pub fn is_limited_by_network(&self) -> bool {
        self.request_bytes < self.max_request_bytes
    }

    /// Whether the leader gets enough data, over a network that is fast enough, to gain from a second connection.
    pub fn is_busy_and_fast(&self) -> bool {
        self.delivered_bytes >= SECOND_CONNECTION_BYTES && !self.is_limited_by_network()
    }

    /// Returns the connection for one more partition, alternating between the two.
    pub fn assign_connection(&mut self) -> usize {
        self.assigned_partitions += 1;
        (self.assigned_partitions - 1) % 2
    }

    /// Returns the place of a new request on a connection, which is behind that connection's latest request.
    pub fn next_send_order(&mut self, connection_index: usize) -> SendOrder {
        let (sent, sent_receiver) = oneshot::channel();
        let mut previous = self.last_sent[connection_index].replace(sent_receiver);

        // There is no need to wait for a request that has already signalled. If it has failed, its error must not fail
        // its own retry.
        if let Some(receiver) = &mut previous {
            let is_pending = receiver.try_recv() == Err(oneshot::error::TryRecvError::Empty);
            if !is_pending {
                previous = None;
            }
        }
        SendOrder { previous, sent }
    }

    /// Adapts the size of requests to a response. `bytes` were in flight up to and including its request.
    pub fn note_response(&mut self, bytes: usize, latency: Duration) {
        self.delivered_bytes = self.delivered_bytes.saturating_add(bytes);
        let bytes_in_target_time = (bytes as f64 * self.target_time.div_duration_f64(latency)) as usize;

        // Only a slow response may shrink the size. A quick response to a small request gives a low estimate too, but
        // does not show that the network is slow.
        let was_slow = latency > self.target_time;
        let would_grow = bytes_in_target_time > self.request_bytes;
        if was_slow || would_grow {
            self.set_request_bytes(bytes_in_target_time);
        }
    }
}
