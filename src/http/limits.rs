//! What clients may cost a server.

use std::time::Duration;

/// The limits of a server. Answers have none, so a stream of events may go on for days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// Connections at a time. More clients wait until one has ended.
    pub connections: usize,
    /// The size of a request's first line and headers. Beyond it, or with more than 100 headers, the status is 431.
    pub head_bytes: usize,
    /// The size of a request's body. Reading a larger one fails with [`Refusal::TooLarge`](crate::Refusal::TooLarge).
    pub body_bytes: usize,
    /// The time for a TLS handshake.
    pub handshake_time: Duration,
    /// The time for a request's head, and again for its body. Idle connections are closed after it, too.
    pub read_time: Duration,
    /// The time for the answers in progress once the server shuts down.
    pub shutdown_time: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            connections: 10_000,
            head_bytes: 408 << 10,
            body_bytes: 1 << 20,
            handshake_time: Duration::from_secs(10),
            read_time: Duration::from_secs(60),
            shutdown_time: Duration::from_secs(5),
        }
    }
}
