//! Gets and renews tickets with a keytab, and backs off after a failure.
//!
//! The library could renew them itself. But it hides why a renewal has failed, and once the ticket has expired, it asks
//! the KDC again for every connection. After a key change, that many failed logins would lock the account.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::time::{Duration, Instant};

use kt_formats::Backoff;
use parking_lot::Mutex;

use super::config::Config;
use super::gssapi::{self, Api, Cause, Credential, Name};
use super::with_advice;

/// A keytab without keys, which keeps the library from renewing a ticket.
const NO_KEYTAB: &str = "MEMORY:kt-no-keys";

/// The logins of this process, by keytab and principal. They are process-wide like the library's caches that they name.
static LOGINS: Mutex<BTreeMap<(String, String), Login>> = Mutex::new(BTreeMap::new());

/// Removes the type from a keytab's name, such as `FILE:/etc/krb5.keytab`.
pub(super) fn path_of(name: &str) -> &str {
    let types = ["FILE:", "WRFILE:", "ANY:FILE:"];

    types.iter().find_map(|kind| name.strip_prefix(kind)).unwrap_or(name)
}

/// Returns a valid ticket of the principal. The error says why the latest login has failed, and what to do.
pub(super) fn credential(
    api: &'static Api,
    keytab: &str,
    principal: &str,
    config: &Config,
) -> Result<Credential, String> {
    let name = api
        .principal(principal)
        .map_err(|e| with_advice(&e, config, CHECK_PRINCIPAL))?;

    let mut logins = LOGINS.lock();
    let login = logins.entry((keytab.to_owned(), principal.to_owned())).or_default();

    // As in Java, the user's own cache stays untouched.
    let current = login.ticket.as_ref().and_then(|ticket| ticket.read(api, &name).ok());
    let is_fresh = |credential: &Credential| credential.seconds_left > login.renew_at_seconds_left;
    match current {
        Some(credential) if is_fresh(&credential) => Ok(credential),
        // A ticket that cannot be renewed stays in use until it expires.
        Some(credential) => Ok(login.renew(api, keytab, &name, config).unwrap_or(credential)),
        None => login.renew(api, keytab, &name, config),
    }
}

const CHECK_PRINCIPAL: &str = "Check principal in sasl.jaas.config against `klist -k`";

/// The name of an in-memory cache that holds a ticket.
struct Ticket(String);

impl Ticket {
    /// Logs in. Only with an empty cache does the library report a failure, so each ticket gets a new cache.
    fn obtain(api: &'static Api, keytab: &str, principal: &Name) -> Result<Self, gssapi::Error> {
        let cache = format!("MEMORY:kt-{}", uuid::Uuid::from_u128(rand::random()));
        let keytab = format!("FILE:{keytab}");

        api.credential(Some(principal), &[("client_keytab", &keytab), ("ccache", &cache)])?;
        Ok(Self(cache))
    }

    fn read(&self, api: &'static Api, principal: &Name) -> Result<Credential, gssapi::Error> {
        api.credential(Some(principal), &[("client_keytab", NO_KEYTAB), ("ccache", &self.0)])
    }
}

#[derive(Default)]
struct Login {
    ticket: Option<Ticket>,
    /// Half of the ticket's lifetime. The ticket's own clock decides, because it also runs while the machine sleeps.
    renew_at_seconds_left: u32,
    failure: Option<Failure>,
}

impl Login {
    fn renew(
        &mut self,
        api: &'static Api,
        keytab: &str,
        principal: &Name,
        config: &Config,
    ) -> Result<Credential, String> {
        // A keytab that cannot be read is reported with the system's error.
        let mut hasher = DefaultHasher::new();
        std::fs::read(keytab).map_err(|e| e.to_string())?.hash(&mut hasher);
        let keytab_hash = hasher.finish();

        // A new keytab is tried at once.
        self.failure.take_if(|failure| failure.keytab_hash != keytab_hash);
        if let Some(failure) = &self.failure
            && failure.at.elapsed() < pause_after(failure.cause, failure.earlier_failures)
        {
            return Err(failure.reason.clone());
        }

        let obtained = Ticket::obtain(api, keytab, principal);
        match obtained.and_then(|ticket| Ok((ticket.read(api, principal)?, ticket))) {
            Ok((credential, ticket)) => {
                *self = Self {
                    ticket: Some(ticket),
                    renew_at_seconds_left: credential.seconds_left / 2,
                    failure: None,
                };
                Ok(credential)
            }
            Err(e) => {
                let reason = with_advice(&e, config, CHECK_PRINCIPAL);
                let previous = self.failure.take().filter(|failure| failure.cause == e.cause);

                self.failure = Some(Failure {
                    reason: reason.clone(),
                    cause: e.cause,
                    at: Instant::now(),
                    earlier_failures: previous.map_or(0, |failure| failure.earlier_failures + 1),
                    keytab_hash,
                });
                Err(reason)
            }
        }
    }
}

/// The latest login, which has failed.
struct Failure {
    reason: String,
    cause: Cause,
    at: Instant,
    /// How many logins in a row had failed for the same cause before.
    earlier_failures: u32,
    keytab_hash: u64,
}

/// A wrong key counts towards locking the account, and helps only while a new key is still on its way to this KDC. So
/// it is repeated far less often than a login that has found no KDC.
fn pause_after(cause: Cause, earlier_failures: u32) -> Duration {
    let backoff = match cause {
        Cause::WrongKey => Backoff::new(Duration::from_secs(60), Duration::from_secs(3600)),
        _ => Backoff::new(Duration::from_secs(1), Duration::from_secs(30)),
    };

    backoff.before(earlier_failures)
}
