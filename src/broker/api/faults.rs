//! Faults of the APIs that clients call, for tests: errors, lost answers and late answers.
//!
//! An injected error comes in the API's own format, because its own handler writes it: the handler sees a client
//! without any rights, and reports the injected code instead of the missing permission. So a request that fails has no
//! effect, and no API needs code for this.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;
use parking_lot::Mutex;

pub use super::fault_rule::{Action, ApiFault, Phase};
use super::fault_rule::{ArmedRule, Barrier, HoldEnd};
use super::traffic::Recorder;
use crate::control::ControlError;

/// The `client.id` of `kt broker-ctl`, which faults spare.
pub const CLIENT_ID: &str = "kt-broker-ctl";

/// The `client.id` of kt's tools that only watch. They do not use up the faults that a test has counted out for its
/// application.
pub const OBSERVER_CLIENT_ID: &str = "kt-observer";

/// How many faults keep their counts after they have ended.
const MAX_ENDED: usize = 100;

/// What happens to a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// It is refused with this error.
    Fail(ErrorCode),
    /// It takes effect, but the connection closes without an answer.
    Drop,
    /// Its answer is late.
    Delay(Duration),
}

/// What decides whether a fault applies to a request.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    pub api: ApiKey,
    pub client_id: &'a str,
    /// Whether it came through a controller's listener.
    pub is_to_controller: bool,
    pub has_topic: &'a dyn Fn(&str) -> bool,
}

/// How often a fault has fired.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FaultCount {
    /// As it was set.
    pub command: String,
    pub fired: u32,
    /// The requests that it holds now.
    pub held: usize,
}

/// The API faults of a cluster. All of its nodes share them.
#[derive(Debug, Default)]
pub struct ApiFaults {
    /// Whether there are any, so that a healthy cluster only pays for one atomic load per request.
    is_active: AtomicBool,
    faults: Mutex<Vec<ArmedRule>>,
    pub(crate) recorder: Recorder,
}

/// APIs whose answers to a client without rights contain no error.
const WITHOUT_ERRORS: &[ApiKey] = &[
    ApiKey::ApiVersions,
    ApiKey::DescribeCluster,
    ApiKey::ListGroups,
    ApiKey::ListTransactions,
    ApiKey::SaslAuthenticate,
    ApiKey::SaslHandshake,
];

impl ApiFaults {
    /// Adds a fault. If several affect a request, the oldest wins.
    ///
    /// # Errors
    /// The API has no place for the error in its answers.
    pub fn add(&self, rule: ApiFault) -> Result<(), ControlError> {
        if matches!(rule.action, Action::Effect(Effect::Fail(_))) && WITHOUT_ERRORS.contains(&rule.api) {
            return Err(ControlError::Refused(format!(
                "responses to {:?} cannot carry an error; use drop instead of fail",
                rule.api
            )));
        }

        let mut faults = self.faults.lock();
        // A request that is about to be held shares the barrier already.
        let has_ended = |fault: &ArmedRule| !fault.is_active() && Barrier::strong_count(&fault.barrier) == 1;
        if faults.len() >= MAX_ENDED
            && let Some(oldest) = faults.iter().position(has_ended)
        {
            faults.remove(oldest);
        }

        faults.push(ArmedRule::new(rule));
        self.is_active.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Ends the faults of one API, or of all. Requests that are held continue.
    pub fn clear(&self, api: Option<ApiKey>) {
        self.end(HoldEnd::Release, |rule| api.is_none_or(|api| api == rule.api));
    }

    pub(crate) fn end_holds(&self, api: Option<ApiKey>, how: HoldEnd) {
        self.end(how, |rule| {
            matches!(rule.action, Action::Hold(_)) && api.is_none_or(|api| api == rule.api)
        });
    }

    fn end(&self, how: HoldEnd, is_chosen: impl Fn(&ApiFault) -> bool) {
        let faults = self.faults.lock();
        faults
            .iter()
            .filter(|fault| is_chosen(&fault.rule))
            .for_each(|fault| fault.end(how));
        self.is_active
            .store(faults.iter().any(ArmedRule::is_active), Ordering::Relaxed);
    }

    /// The faults that have not ended, oldest first.
    pub fn all(&self) -> Vec<ApiFault> {
        self.faults
            .lock()
            .iter()
            .filter(|fault| fault.is_active())
            .map(ArmedRule::remainder)
            .collect()
    }

    /// Oldest first, also of faults that have ended.
    pub fn counts(&self) -> Vec<FaultCount> {
        let count = |fault: &ArmedRule| FaultCount {
            command: fault.rule.to_string(),
            fired: fault.fired,
            held: fault.held(),
        };
        self.faults.lock().iter().map(count).collect()
    }

    pub(crate) fn holds(&self, api: ApiKey) -> bool {
        self.faults
            .lock()
            .iter()
            .any(|fault| fault.rule.api == api && fault.held() > 0)
    }

    /// Decides what happens to a request.
    pub(crate) fn trigger(&self, call: Call<'_>) -> Option<(Action, Barrier)> {
        if !self.is_active.load(Ordering::Relaxed) {
            return None;
        }

        let mut faults = self.faults.lock();
        let mut fire_first = |among_delays: bool| {
            faults
                .iter_mut()
                .position(|fault| fault.rule.is_permanent_delay() == among_delays && fault.fire(call))
        };
        let at = fire_first(false).or_else(|| fire_first(true))?;

        self.is_active
            .store(faults.iter().any(ArmedRule::is_active), Ordering::Relaxed);
        Some((faults[at].rule.action, faults[at].barrier.clone()))
    }
}
