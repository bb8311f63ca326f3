//! The consumer instances of a proxy: their names, their number, and their expiry.

mod instance;
mod poll;

use std::collections::HashMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use kt_client::{ApiError, ConnectConfig};
use parking_lot::Mutex;
use tokio::sync::{OwnedMutexGuard, watch};
use tokio::time::Instant;

pub use self::instance::{Instance, Settings, Subscription};
pub use self::poll::poll;
use crate::Limits;
use crate::failure::{Failure, INVALID_SETTING, NAME_TAKEN, NO_INSTANCE, Result, TOO_MANY};

/// How long a proxy that stops waits for its instances to commit and leave.
const CLOSING_TIME: Duration = Duration::from_secs(5);

/// A group, and the name of an instance in it.
pub type Name = (String, String);

#[derive(Debug)]
struct Slot {
    instance: Arc<tokio::sync::Mutex<Instance>>,
    is_closed: watch::Sender<bool>,
    /// When its last request ended.
    used: Mutex<Instant>,
}

/// An instance while a request has it. Other requests for it wait.
#[derive(Debug)]
pub struct Held {
    instance: OwnedMutexGuard<Instance>,
    slot: Arc<Slot>,
}

impl Held {
    /// Resolves when somebody wants to close the instance.
    fn closing(&self) -> impl Future<Output = ()> + use<> {
        let mut is_closed = self.slot.is_closed.subscribe();
        async move { drop(is_closed.wait_for(|is_closed| *is_closed).await) }
    }
}

impl Deref for Held {
    type Target = Instance;

    fn deref(&self) -> &Instance {
        &self.instance
    }
}

impl DerefMut for Held {
    fn deref_mut(&mut self) -> &mut Instance {
        &mut self.instance
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        *self.slot.used.lock() = Instant::now();
    }
}

#[derive(Debug)]
pub struct Instances {
    connect: ConnectConfig,
    limits: Limits,
    slots: Mutex<HashMap<Name, Arc<Slot>>>,
}

impl Instances {
    pub fn new(mut connect: ConnectConfig, limits: Limits) -> std::result::Result<Self, ApiError> {
        // Reading must not bring a deleted topic back.
        connect.props.set("allow.auto.create.topics", "false");

        connect.props.set("group.id", "any");
        kt_client::librdkafka::consumer(&connect.props)?;
        let slots = Mutex::default();
        Ok(Self { connect, limits, slots })
    }

    /// `props` are settings of Kafka's consumer.
    pub fn create(
        &self,
        name: Name,
        settings: Settings,
        props: &[(&str, String)],
        admin: &kt_client::admin::Admin,
    ) -> Result<()> {
        let mut connect = self.connect.clone();
        connect.props.set("group.id", &name.0);
        props.iter().for_each(|(key, value)| connect.props.set(*key, value));
        let checked = kt_client::librdkafka::consumer(&connect.props);
        checked.map_err(|e| Failure::new(INVALID_SETTING, e.text()))?;
        let mut slots = self.slots.lock();
        if slots.contains_key(&name) {
            let why = format!("The group {} has a consumer instance {} already.", name.0, name.1);
            return Err(Failure::new(NAME_TAKEN, why));
        }
        if slots.len() >= self.limits.instances {
            let why = format!(
                "The proxy has {} consumer instances already: delete one, or raise {}consumer.instances.max.",
                slots.len(),
                crate::PREFIX
            );
            return Err(Failure::new(TOO_MANY, why));
        }
        let instance = Instance::new(name.0.clone(), settings, connect, admin.clone());
        let slot = Slot {
            instance: Arc::new(tokio::sync::Mutex::new(instance)),
            is_closed: watch::Sender::new(false),
            used: Mutex::new(Instant::now()),
        };
        slots.insert(name, Arc::new(slot));
        Ok(())
    }

    fn missing(&self, (group, name): &Name) -> Failure {
        let ms = self.limits.idle_time.as_millis();
        let why = format!(
            "Consumer instance {name} of group {group} not found. Instances expire after {ms} ms without a request."
        );
        Failure::new(NO_INSTANCE, why)
    }

    pub async fn hold(&self, name: &Name) -> Result<Held> {
        let slot = self.slots.lock().get(name).cloned().ok_or_else(|| self.missing(name))?;
        let instance = slot.instance.clone().lock_owned().await;
        if *slot.is_closed.borrow() {
            return Err(self.missing(name));
        }
        Ok(Held { instance, slot })
    }

    pub async fn delete(&self, name: &Name) -> Result<()> {
        let slot = self.slots.lock().remove(name).ok_or_else(|| self.missing(name))?;
        // In a task, so that the instance leaves its group even if the client hangs up.
        let closed = tokio::spawn(close(slot)).await;
        closed.map_err(|e| Failure::new(500, e))
    }

    /// Closes idle instances, for ever.
    pub async fn expire(&self) {
        let idle_time = self.limits.idle_time;
        loop {
            tokio::time::sleep((idle_time / 4).min(Duration::from_secs(5))).await;
            let is_idle = |slot: &Slot| slot.instance.try_lock().is_ok() && slot.used.lock().elapsed() >= idle_time;
            for (name, slot) in self.slots.lock().extract_if(|_, slot| is_idle(slot)) {
                tracing::info!("consumer instance {} of group {} has expired", name.1, name.0);
                tokio::spawn(close(slot));
            }
        }
    }

    pub async fn close_all(&self) {
        let slots = std::mem::take(&mut *self.slots.lock());
        let closed = join_all(slots.into_values().map(close));
        if tokio::time::timeout(CLOSING_TIME, closed).await.is_err() {
            tracing::warn!("not all consumer instances could commit and leave their groups");
        }
    }
}

async fn close(slot: Arc<Slot>) {
    slot.is_closed.send_replace(true);
    slot.instance.lock().await.release().await;
}
