//! The `Krb5LoginModule`s of a JAAS configuration, and the rules by which Java's `LoginContext` combines them.

use std::path::Path;

use kt_formats::wire::file_url;
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::jaas::file::ControlFlag;

use super::super::Environment;
use super::config::Config;
use super::gssapi::{Api, Credential};
use super::{keytab, with_advice};

pub(super) const NO_SOURCE: &str =
    "Krb5LoginModule needs useTicketCache=true and a ticket from kinit, or useKeyTab=true, keyTab and principal";

pub(super) struct Module {
    pub flag: ControlFlag,
    principal: Option<String>,
    /// `None` without `useTicketCache`.
    pub cache: Option<TicketCache>,
    /// The path of the keytab. `None` without `useKeyTab`.
    pub keytab: Option<String>,
}

/// Where `kinit` has stored the user's ticket.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum TicketCache {
    Default,
    Named(String),
}

impl Module {
    pub fn new(flag: ControlFlag, entry: &JaasEntry, environment: &Environment, config: &Config) -> Self {
        let is_on = |key: &str| {
            entry
                .option(key)
                .is_some_and(|value| value.eq_ignore_ascii_case("true"))
        };
        let file = |key: &str| {
            entry
                .option(key)
                .map(|name| file_url::path(name).unwrap_or(name.to_owned()))
        };

        let principal = environment
            .system
            .get("sun.security.krb5.principal")
            .or(entry.option("principal"));
        let cache = file("ticketCache").map_or(TicketCache::Default, TicketCache::Named);
        let keytab = file("keyTab").unwrap_or_else(|| default_keytab(environment, config));

        Self {
            flag,
            principal: principal.map(str::to_owned),
            cache: is_on("useTicketCache").then_some(cache),
            keytab: is_on("useKeyTab").then_some(keytab),
        }
    }

    /// Whether the module can get a ticket. Java would otherwise ask for a password, which Kafka's clients refuse.
    pub fn has_source(&self) -> bool {
        self.cache.is_some() || (self.keytab.is_some() && self.principal.is_some())
    }

    /// Uses the ticket in the cache, or else gets a ticket with the keytab.
    pub fn credential(&self, api: &'static Api, config: &Config) -> Result<Credential, String> {
        if !self.has_source() {
            return Err(NO_SOURCE.to_owned());
        }
        let mut reasons = Vec::new();

        if let Some(cache) = &self.cache {
            let store = match cache {
                TicketCache::Default => Vec::new(),
                TicketCache::Named(name) => vec![("ccache", name.as_str())],
            };
            let principal = self.principal.as_deref().map(|name| api.principal(name)).transpose();

            match principal.and_then(|principal| api.credential(principal.as_ref(), &store)) {
                Ok(credential) => return Ok(credential),
                Err(e) => {
                    let why = with_advice(&e, config, "Get one with kinit");
                    reasons.push(format!("no valid ticket in the cache: {why}"));
                }
            }
        }

        if let (Some(keytab), Some(principal)) = (&self.keytab, &self.principal) {
            match keytab::credential(api, keytab, principal, config) {
                Ok(credential) => return Ok(credential),
                Err(why) => reasons.push(format!("no ticket with keytab {keytab}: {why}")),
            }
        }

        let who = self
            .principal
            .as_ref()
            .map(|name| format!(" as {name}"))
            .unwrap_or_default();
        Err(format!("Kerberos login{who} failed: {}", reasons.join("; ")))
    }
}

fn default_keytab(environment: &Environment, config: &Config) -> String {
    if let Some(name) = environment.variable("KRB5_KTNAME") {
        return keytab::path_of(name).to_owned();
    }
    if let Some(path) = config.default_keytab() {
        return path;
    }

    if let Some(home) = environment.system.get("user.home") {
        let path = format!("{home}/krb5.keytab");
        if Path::new(&path).exists() {
            return path;
        }
    }
    "/etc/krb5.keytab".to_owned()
}

/// Runs the modules' logins in order, as far as their flags require. Returns the first success, whose principal Kafka's
/// clients use, or else the reasons of all failures.
pub(super) fn first_login<T>(logins: impl Iterator<Item = (ControlFlag, Result<T, String>)>) -> Result<T, String> {
    let mut first_success = None;
    let mut reasons = Vec::new();

    for (flag, login) in logins {
        match login {
            Ok(success) => {
                first_success.get_or_insert(success);
                if flag == ControlFlag::Sufficient {
                    break;
                }
            }
            Err(reason) => {
                reasons.push(reason);

                // Java goes on after a `required` module, but the login has failed whatever the others do.
                if matches!(flag, ControlFlag::Required | ControlFlag::Requisite) {
                    return Err(reasons.join("; "));
                }
            }
        }
    }
    first_success.ok_or_else(|| reasons.join("; "))
}

#[cfg(test)]
mod tests {
    use ControlFlag::{Optional, Required, Requisite, Sufficient};

    use super::*;

    #[test]
    fn flags_decide_which_module_logs_in() {
        for (logins, expected) in [
            ([(Sufficient, Err("a")), (Required, Ok("b"))], Ok("b")),
            ([(Sufficient, Ok("a")), (Required, Err("b"))], Ok("a")),
            ([(Optional, Err("a")), (Optional, Ok("b"))], Ok("b")),
            ([(Required, Ok("a")), (Required, Ok("b"))], Ok("a")),
            ([(Required, Ok("a")), (Optional, Err("b"))], Ok("a")),
            ([(Optional, Ok("a")), (Required, Err("b"))], Err("b")),
            ([(Required, Err("a")), (Sufficient, Ok("b"))], Err("a")),
            ([(Requisite, Err("a")), (Optional, Ok("b"))], Err("a")),
            ([(Sufficient, Err("a")), (Optional, Err("b"))], Err("a; b")),
        ] {
            let owned = logins.map(|(flag, login)| (flag, login.map_err(str::to_owned)));
            let result = first_login(owned.into_iter());
            assert_eq!(result, expected.map_err(str::to_owned), "{logins:?}");
        }
    }
}
