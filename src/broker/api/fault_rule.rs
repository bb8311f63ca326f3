//! A fault of one API: the requests that it affects, and how often it has fired.

use std::fmt;
use std::sync::Arc;

use kt_formats::wire::api::ApiKey;
use tokio::sync::watch;

use super::faults::{CLIENT_ID, Call, Effect, OBSERVER_CLIENT_ID};
use crate::control::words::quoted;
use crate::link::NODE_CLIENT_ID;

/// Where a request is held: before it has any effect, or after.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Request,
    Response,
}

/// What a fault does to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    Effect(Effect),
    Hold(Phase),
}

/// How a hold ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HoldEnd {
    Release,
    Discard,
}

/// Which requests a fault affects, and how.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ApiFault {
    pub api: ApiKey,
    pub action: Action,
    /// Only requests with this client id. `None` means all clients except other nodes and `kt broker-ctl`, which must
    /// be able to end the fault.
    pub client: Option<String>,
    pub topic: Option<String>,
    /// The number of matching requests that pass first.
    pub after: u32,
    /// The fault ends after this many requests.
    pub times: Option<u32>,
    /// The share of requests that it affects, from 0 to 1.
    pub probability: f64,
}

impl ApiFault {
    /// Affects every request of all clients.
    pub fn new(api: ApiKey, effect: Effect) -> Self {
        Self {
            api,
            action: Action::Effect(effect),
            client: None,
            topic: None,
            after: 0,
            times: None,
            probability: 1.0,
        }
    }

    /// Whether it stands for a slow network, and so must not hide the faults that are set later.
    pub(super) fn is_permanent_delay(&self) -> bool {
        matches!(self.action, Action::Effect(Effect::Delay(_))) && self.times.is_none()
    }

    fn matches(&self, call: Call<'_>) -> bool {
        let is_node = call.client_id.starts_with(NODE_CLIENT_ID);
        let is_for_the_application = self.times.is_some() || self.after > 0 || matches!(self.action, Action::Hold(_));
        let is_meant = match &self.client {
            Some(client) => call.client_id == client,
            None if [OBSERVER_CLIENT_ID, "GetOffsetShell"].contains(&call.client_id) => !is_for_the_application,
            None => !is_node && call.client_id != CLIENT_ID,
        };

        // The broker that forwarded a client's request to the controller has already decided about it.
        let is_forwarded = call.is_to_controller && !is_node;
        call.api == self.api
            && is_meant
            && !is_forwarded
            && self.topic.as_ref().is_none_or(|topic| (call.has_topic)(topic))
    }
}

impl fmt::Display for ApiFault {
    /// The command that sets it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let api = self.api;
        match self.action {
            Action::Effect(Effect::Fail(error)) => write!(f, "fail {api:?} {}", error.name())?,
            Action::Effect(Effect::Drop) => write!(f, "drop {api:?}")?,
            Action::Effect(Effect::Delay(delay)) => write!(f, "delay {api:?} {}ms", delay.as_millis())?,
            Action::Hold(Phase::Request) => write!(f, "hold request {api:?}")?,
            Action::Hold(Phase::Response) => write!(f, "hold response {api:?}")?,
        }

        if let Some(topic) = &self.topic {
            write!(f, " topic={}", quoted(topic))?;
        }
        if self.after > 0 {
            write!(f, " after={}", self.after)?;
        }
        if let Some(times) = self.times {
            write!(f, " times={times}")?;
        }
        if self.probability < 1.0 {
            write!(f, " probability={}", self.probability)?;
        }
        if let Some(client) = &self.client {
            write!(f, " client={}", quoted(client))?;
        }
        Ok(())
    }
}

/// Where the requests of one rule wait. Each has a receiver meanwhile.
pub(crate) type Barrier = Arc<watch::Sender<Option<HoldEnd>>>;

/// A rule with its counts, which outlive it.
#[derive(Debug)]
pub(super) struct ArmedRule {
    pub rule: ApiFault,
    pub barrier: Barrier,
    pub fired: u32,
    passed: u32,
}

impl ArmedRule {
    pub fn new(rule: ApiFault) -> Self {
        Self {
            rule,
            barrier: Barrier::default(),
            fired: 0,
            passed: 0,
        }
    }

    pub fn is_active(&self) -> bool {
        self.barrier.borrow().is_none() && self.rule.times.is_none_or(|times| self.fired < times.max(1))
    }

    pub fn held(&self) -> usize {
        if self.barrier.borrow().is_some() {
            0
        } else {
            self.barrier.receiver_count()
        }
    }

    pub fn end(&self, how: HoldEnd) {
        self.barrier.send_modify(|end| *end = end.or(Some(how)));
    }

    /// The rule that would have the same effect from now on.
    pub fn remainder(&self) -> ApiFault {
        ApiFault {
            after: self.rule.after - self.passed,
            times: self.rule.times.map(|times| times.saturating_sub(self.fired)),
            ..self.rule.clone()
        }
    }

    /// Counts a request, and returns whether the rule fires for it.
    pub fn fire(&mut self, call: Call<'_>) -> bool {
        if !self.is_active() || !self.rule.matches(call) {
            return false;
        }
        if self.passed < self.rule.after {
            self.passed += 1;
            return false;
        }

        let fires = rand::random::<f64>() < self.rule.probability;
        self.fired = self.fired.saturating_add(fires.into());
        fires
    }
}
