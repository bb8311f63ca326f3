//! Faults of the APIs that clients call, for tests: errors, lost answers and late answers.
//!
//! An injected error comes in the API's own format, because its own handler writes it: the handler sees a client
//! without any rights, and reports the injected code instead of the missing permission. So a request that fails has no
//! effect, and no API needs code for this.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;
use parking_lot::Mutex;

use crate::link::NODE_CLIENT_ID;

/// The `client.id` of `kt broker-ctl`, which faults spare.
pub const CLIENT_ID: &str = "kt-broker-ctl";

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

/// Which requests a fault affects.
#[derive(Debug, Clone, PartialEq)]
pub struct ApiFault {
    pub api: ApiKey,
    pub effect: Effect,
    /// Only requests with this client id. `None` means all clients except other nodes and `kt broker-ctl`, which must
    /// be able to end the fault.
    pub client: Option<String>,
    /// The fault ends after this many requests.
    pub times: Option<u32>,
    /// The share of requests that it affects, from 0 to 1.
    pub probability: f64,
}

/// What decides whether a fault applies to a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call<'a> {
    pub api: ApiKey,
    pub client_id: &'a str,
    /// Whether it came through a controller's listener.
    pub is_to_controller: bool,
}

impl ApiFault {
    /// Affects every request of all clients.
    pub fn new(api: ApiKey, effect: Effect) -> Self {
        Self {
            api,
            effect,
            client: None,
            times: None,
            probability: 1.0,
        }
    }

    fn affects(&self, call: Call<'_>) -> bool {
        let is_node = call.client_id.starts_with(NODE_CLIENT_ID);
        let is_meant = match &self.client {
            Some(client) => call.client_id == client,
            None => !is_node && call.client_id != CLIENT_ID,
        };
        // The broker that forwarded a client's request to the controller has already decided about it.
        let is_forwarded = call.is_to_controller && !is_node;
        call.api == self.api && is_meant && !is_forwarded
    }
}

impl fmt::Display for ApiFault {
    /// The command that sets it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.effect {
            Effect::Fail(error) => write!(f, "fail {:?} {}", self.api, error.name())?,
            Effect::Drop => write!(f, "drop {:?}", self.api)?,
            Effect::Delay(delay) => write!(f, "delay {:?} {}ms", self.api, delay.as_millis())?,
        }
        if let Some(times) = self.times {
            write!(f, " times={times}")?;
        }
        if self.probability < 1.0 {
            write!(f, " probability={}", self.probability)?;
        }
        match &self.client {
            Some(client) => write!(f, " client={}", crate::control::words::quoted(client)),
            None => Ok(()),
        }
    }
}

/// The API faults of a cluster. All of its nodes share them.
#[derive(Debug, Default)]
pub struct ApiFaults {
    /// Whether there are any, so that a healthy cluster only pays for one atomic load per request.
    is_active: AtomicBool,
    faults: Mutex<Vec<ApiFault>>,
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
    pub fn add(&self, fault: ApiFault) -> Result<(), String> {
        if matches!(fault.effect, Effect::Fail(_)) && WITHOUT_ERRORS.contains(&fault.api) {
            return Err(format!(
                "responses to {:?} cannot carry an error; use drop instead of fail",
                fault.api
            ));
        }
        let mut faults = self.faults.lock();
        faults.push(fault);
        self.is_active.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Ends the faults of one API, or of all.
    pub fn clear(&self, api: Option<ApiKey>) {
        let mut faults = self.faults.lock();
        faults.retain(|fault| api.is_some_and(|api| api != fault.api));
        self.is_active.store(!faults.is_empty(), Ordering::Relaxed);
    }

    /// All faults that have not ended, oldest first.
    pub fn all(&self) -> Vec<ApiFault> {
        self.faults.lock().clone()
    }

    /// Decides what happens to a request.
    pub(crate) fn trigger(&self, call: Call<'_>) -> Option<Effect> {
        if !self.is_active.load(Ordering::Relaxed) {
            return None;
        }
        let mut faults = self.faults.lock();
        let is_triggered = |fault: &ApiFault| fault.affects(call) && rand::random::<f64>() < fault.probability;
        let at = faults.iter().position(is_triggered)?;
        let effect = faults[at].effect;
        if let Some(times) = &mut faults[at].times {
            *times = times.saturating_sub(1);
            if *times == 0 {
                faults.remove(at);
                self.is_active.store(!faults.is_empty(), Ordering::Relaxed);
            }
        }
        Some(effect)
    }
}
