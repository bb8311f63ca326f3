//! Lets clients with the same settings share one source of credentials, for as long as any of them lives (Kafka:
//! `LoginManager`). A tool may have several clients, and an issuer may accept an assertion or a refresh token only
//! once.

use std::any::Any;
use std::sync::{Arc, Weak};

use kt_formats::wire::jaas::JaasEntry;
use parking_lot::Mutex;

use crate::error::ApiError;
use crate::props::Properties;

/// The properties that can affect how credentials are obtained.
const RELEVANT_PREFIXES: [&str; 4] = ["sasl.", "bootstrap.", "azure.", "kt.token."];

/// What two clients must have in common to share their credentials.
#[derive(PartialEq)]
struct Settings {
    entry: JaasEntry,
    /// The relevant properties, sorted.
    props: Vec<(String, String)>,
}

impl Settings {
    fn of(entry: &JaasEntry, props: &Properties) -> Self {
        let mut relevant = Vec::new();
        for (key, value) in props.iter() {
            if RELEVANT_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) {
                relevant.push((key.to_string(), value.to_string()));
            }
        }
        relevant.sort();

        Self {
            entry: entry.clone(),
            props: relevant,
        }
    }
}

/// A source of credentials that clients are using.
struct SharedLogin {
    settings: Settings,
    /// Its type depends on the SASL mechanism. The reference is weak, so that the source ends with its last client.
    source: Weak<dyn Any + Send + Sync>,
}

static LOGINS: Mutex<Vec<SharedLogin>> = Mutex::new(Vec::new());

/// Returns the existing source of credentials for these settings, or calls `create`. `create` runs under a global lock,
/// so it must not wait for a server.
pub(crate) fn login<T: Any + Send + Sync>(
    entry: &JaasEntry,
    props: &Properties,
    create: impl FnOnce() -> Result<T, ApiError>,
) -> Result<Arc<T>, ApiError> {
    let settings = Settings::of(entry, props);

    let mut logins = LOGINS.lock();
    logins.retain(|login| login.source.strong_count() > 0);

    for login in logins.iter() {
        if login.settings == settings
            && let Some(source) = login.source.upgrade()
            && let Ok(source) = source.downcast::<T>()
        {
            return Ok(source);
        }
    }

    let source = Arc::new(create()?);
    let weak: Weak<T> = Arc::downgrade(&source);
    logins.push(SharedLogin { settings, source: weak });
    Ok(source)
}
