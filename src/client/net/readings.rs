//! Keeps what a command has read, so that its plan, its checks and its journal ask each question once.
//!
//! Only the clients of [`Admin::reading_once`](crate::admin::Admin::reading_once) use it. The readings are dropped after
//! a question to the user, before a poll or a retry, and when they are old. The first change ends them, so a
//! read-back always asks the cluster.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};
use kt_formats::wire::messages::{DescribeConfigsResponse, MetadataResponse};
use parking_lot::Mutex;

use super::router::Target;

/// A command that has taken this long has waited for something, so the cluster may have changed.
const MAX_AGE: Duration = Duration::from_secs(10);
/// A larger response is one page of a long listing, which nobody asks for again.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;

/// A request without its correlation id, and where it goes.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct Question {
    pub target: Target,
    pub request: BytesMut,
}

/// The responses to [`Prefetch::Named`](super::metadata::Prefetch::Named).
#[derive(Debug)]
pub(crate) struct FirstResponses {
    /// With the topics' authorized operations.
    pub metadata: MetadataResponse,
    /// With synonyms.
    pub configs: Option<DescribeConfigsResponse>,
}

#[derive(Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Unused,
    Reading,
    /// A request may have changed the cluster.
    Changed,
}

#[derive(Debug, Default)]
struct State {
    phase: Phase,
    first: Option<(Instant, Arc<FirstResponses>)>,
    responses: HashMap<Question, (Instant, Bytes)>,
}

impl State {
    fn clear(&mut self) {
        self.first = None;
        self.responses.clear();
    }
}

#[derive(Debug, Default)]
pub(crate) struct Readings(Mutex<State>);

impl Readings {
    /// Begins a command. The lines of a batch share their clients, but not what they have read.
    pub fn begin(&self) {
        let mut state = self.0.lock();
        if state.phase != Phase::Unused {
            state.clear();
        }

        state.phase = Phase::Reading;
    }

    pub fn forget(&self) {
        self.0.lock().clear();
    }

    /// Call this before a change is sent.
    pub fn end(&self) {
        let mut state = self.0.lock();

        state.clear();
        state.phase = Phase::Changed;
    }

    pub fn has_ended(&self) -> bool {
        self.0.lock().phase == Phase::Changed
    }

    pub fn first(&self) -> Option<Arc<FirstResponses>> {
        let state = self.0.lock();
        let (at, first) = state.first.as_ref()?;

        (at.elapsed() < MAX_AGE).then(|| first.clone())
    }

    pub(super) fn set_first(&self, first: FirstResponses) {
        let mut state = self.0.lock();

        if state.phase != Phase::Changed {
            state.first = Some((Instant::now(), Arc::new(first)));
        }
    }

    pub(super) fn response(&self, question: &Question) -> Option<Bytes> {
        let state = self.0.lock();
        let (at, response) = state.responses.get(question)?;

        (at.elapsed() < MAX_AGE).then(|| response.clone())
    }

    pub(super) fn add_response(&self, question: Question, response: &Bytes) {
        let mut state = self.0.lock();
        if state.phase != Phase::Reading || response.len() > MAX_RESPONSE_BYTES {
            return;
        }

        // Old responses are evicted only when the map would otherwise have to grow.
        if state.responses.len() == state.responses.capacity() {
            state.responses.retain(|_, (at, _)| at.elapsed() < MAX_AGE);
        }
        state.responses.insert(question, (Instant::now(), response.clone()));
    }
}
