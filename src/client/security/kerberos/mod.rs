//! The SASL mechanism GSSAPI (RFC 4752), with the options of Java's `Krb5LoginModule`. This file reads the options and
//! runs the SASL exchange, and `gssapi` wraps the Kerberos library.

mod gssapi;

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::IpAddr;
use std::path::Path;

use kt_formats::wire::file_url;
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::login::{Conversation, Mechanism};
use kt_formats::wire::sasl::SaslError;
use kt_formats::wire::system_properties::SystemProperties;
use parking_lot::Mutex;

use super::{Environment, classes};
use crate::error::ApiError;
use crate::props::Properties;
use gssapi::{Api, Context, Credential, Name};

pub(super) const GSSAPI: &str = "GSSAPI";

const CONFIG_PROPERTY: &str = "java.security.krb5.conf";

/// The bit for the SASL security layer "none". Kafka protects its data with TLS or not at all.
const NO_SECURITY_LAYER: u8 = 1;

/// Lets only one thread at a time contact the KDC, so that the other threads find its tickets in the cache.
static KDC_LOCK: Mutex<()> = Mutex::new(());

/// Returns the environment variable that replaces `-Djava.security.krb5.conf` in `KAFKA_OPTS`, if that is set. The
/// Kerberos library reads only the variable. The caller has to set it, because that is only safe before any threads
/// start.
pub fn kerberos_variable() -> Option<(&'static str, String)> {
    Some((
        "KRB5_CONFIG",
        SystemProperties::from_env().get(CONFIG_PROPERTY)?.to_owned(),
    ))
}

pub(super) struct Kerberos {
    service: String,
    principal: Option<String>,
    /// `None` without `useTicketCache`.
    cache: Option<TicketCache>,
    /// The path of the keytab. `None` without `useKeyTab`.
    keytab: Option<String>,
}

/// Where `kinit` has stored the user's ticket.
#[derive(Debug, PartialEq, Eq)]
enum TicketCache {
    Default,
    Named(String),
}

impl Kerberos {
    pub fn new(entry: &JaasEntry, props: &Properties, environment: &Environment) -> Result<Self, ApiError> {
        // A custom callback handler is a Java class, which kt cannot run. So only Kafka's default is accepted.
        let handlers = ["DefaultLoginCallbackHandler"];
        classes::known_class(
            props,
            "sasl.login.callback.handler.class",
            &handlers,
            classes::advice(GSSAPI),
        )?;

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
        let login = Self {
            service: service_name(entry, props)?,
            principal: principal.map(str::to_owned),
            cache: is_on("useTicketCache").then_some(cache),
            keytab: is_on("useKeyTab").then(|| file("keyTab").unwrap_or_else(|| default_keytab(environment))),
        };

        let invalid = |text: String| Err(ApiError::with_class("javax.security.auth.login.LoginException", text));
        let can_use_keytab = login.keytab.is_some() && login.principal.is_some();
        if login.cache.is_none() && !can_use_keytab {
            return invalid(
                "Krb5LoginModule needs useTicketCache=true and a ticket from kinit, or useKeyTab=true, \
                 keyTab and principal"
                    .into(),
            );
        }
        match environment.system.get(CONFIG_PROPERTY) {
            Some(path) if !Path::new(path).exists() => invalid(format!("-D{CONFIG_PROPERTY}={path}: no such file")),
            _ => Ok(login),
        }
    }

    /// Uses the ticket in the cache, or else gets a ticket with the keytab. The library renews a keytab's ticket by
    /// itself.
    fn credential(&self, api: &'static Api) -> Result<Credential, SaslError> {
        let principal = self.principal.as_deref().map(|name| api.principal(name)).transpose()?;
        let mut reasons = Vec::new();

        if let Some(cache) = &self.cache {
            let store = match cache {
                TicketCache::Default => Vec::new(),
                TicketCache::Named(name) => vec![("ccache", name.as_str())],
            };
            match api.credential(principal.as_ref(), &store) {
                Ok(credential) => return Ok(credential),
                Err(e) => reasons.push(format!("no valid ticket in the cache: {}. Get one with kinit", e.text)),
            }
        }

        if let (Some(keytab), Some(principal)) = (&self.keytab, &principal) {
            match self.credential_from_keytab(api, keytab, principal) {
                Ok(credential) => return Ok(credential),
                Err(why) => reasons.push(format!("no ticket with keytab {keytab}: {why}")),
            }
        }

        let who = self
            .principal
            .as_ref()
            .map(|name| format!(" as {name}"))
            .unwrap_or_default();
        Err(SaslError(format!("Kerberos login{who} failed: {}", reasons.join("; "))))
    }

    fn credential_from_keytab(&self, api: &'static Api, keytab: &str, principal: &Name) -> Result<Credential, String> {
        // A keytab that cannot be read is reported with the system's error.
        std::fs::File::open(keytab).map_err(|e| e.to_string())?;

        // As in Java, the user's cache stays untouched. The ticket goes into an in-memory cache for this keytab and
        // principal.
        let mut hash = DefaultHasher::new();
        (keytab, &self.principal).hash(&mut hash);
        let cache = format!("MEMORY:kt-{:x}", hash.finish());

        let keytab = format!("FILE:{keytab}");
        let store = [("client_keytab", keytab.as_str()), ("ccache", cache.as_str())];
        api.credential(Some(principal), &store).map_err(with_advice)
    }
}

fn with_advice(e: gssapi::Error) -> String {
    let advice = if e.is_kdc_unreachable {
        "Check that the KDC is up, and its address in krb5.conf"
    } else {
        "Check principal in sasl.jaas.config against `klist -k`"
    };
    format!("{}. {advice}", e.text)
}

fn service_name(entry: &JaasEntry, props: &Properties) -> Result<String, ApiError> {
    let invalid = |text: String| Err(ApiError::with_class("java.lang.IllegalArgumentException", text));
    match (
        entry.option("serviceName"),
        props.get("sasl.kerberos.service.name").map(str::trim),
    ) {
        (Some(option), Some(setting)) if option != setting => invalid(format!(
            "Conflicting serviceName values found in JAAS and Kafka configs value in JAAS file {option}, \
             value in Kafka config {setting}"
        )),
        (Some(name), _) | (_, Some(name)) => Ok(name.to_owned()),
        (None, None) => invalid(
            "No serviceName defined in either JAAS or Kafka config. Set sasl.kerberos.service.name, usually to kafka"
                .into(),
        ),
    }
}

fn default_keytab(environment: &Environment) -> String {
    if let Some(name) = environment.variable("KRB5_KTNAME") {
        return name.trim_start_matches("FILE:").to_owned();
    }

    if let Some(home) = environment.system.get("user.home") {
        let path = format!("{home}/krb5.keytab");
        if Path::new(&path).exists() {
            return path;
        }
    }
    "/etc/krb5.keytab".to_owned()
}

impl From<gssapi::Error> for SaslError {
    fn from(e: gssapi::Error) -> Self {
        Self(format!("Kerberos login failed: {}", e.text))
    }
}

impl Mechanism for Kerberos {
    fn name(&self) -> &'static str {
        GSSAPI
    }

    fn prepare(&self) -> Result<(), SaslError> {
        let _kdc_lock = KDC_LOCK.lock();
        self.credential(gssapi::api().map_err(SaslError)?).map(drop)
    }

    /// Gets a service ticket for the broker, trying several names for its principal.
    ///
    /// The first name is Java's: the host name as it is, or the name that an IP address resolves to. The rules of MIT's
    /// library come second. They know the realms of other domains, but they follow DNS aliases, which may lead to
    /// another principal's name.
    fn begin(&self, host: &str) -> Result<(Vec<u8>, Box<dyn Conversation>), SaslError> {
        let api = gssapi::api().map_err(SaslError)?;
        let name = host_name(host);
        let principal = format!("{}/{name}", self.service);
        let mut candidates = vec![api.principal(&principal), api.service(&self.service, &name)];
        if name != host {
            candidates.push(api.service(&self.service, host));
        }

        let _kdc_lock = KDC_LOCK.lock();
        let mut first_error = None;
        for service in candidates {
            let credential = self.credential(api)?;
            let started = service.and_then(|service| {
                let mut context = Context::new(credential, service);
                Ok((context.step(&[])?, context))
            });

            match started {
                Ok((token, context)) => {
                    let exchange = Exchange {
                        context,
                        is_done: false,
                    };
                    return Ok((token, Box::new(exchange)));
                }
                // An unreachable KDC does not mean that the name is wrong, so no other name is tried.
                Err(e) if e.is_kdc_unreachable => {
                    return Err(SaslError(format!(
                        "No Kerberos ticket for {principal}: {}",
                        with_advice(e)
                    )));
                }
                Err(e) => first_error = first_error.or(Some(e.text)),
            }
        }
        Err(SaslError(format!(
            "No Kerberos ticket for {principal}: {}. Check sasl.kerberos.service.name, and that the broker is called \
             by the name in its principal",
            first_error.unwrap_or_default()
        )))
    }
}

/// Returns a host's name in lower case and without a final dot. An IP address is resolved to its name, if it has one.
fn host_name(host: &str) -> String {
    let resolved = host
        .parse::<IpAddr>()
        .ok()
        .and_then(|ip| dns_lookup::lookup_addr(&ip).ok());
    resolved
        .as_deref()
        .unwrap_or(host)
        .trim_end_matches('.')
        .to_ascii_lowercase()
}

/// The SASL exchange with one broker. It establishes the security context, and then agrees on the security layer.
struct Exchange {
    context: Context,
    is_done: bool,
}

impl Conversation for Exchange {
    fn respond(&mut self, message: &[u8]) -> Result<Option<Vec<u8>>, SaslError> {
        if self.is_done {
            return Ok(None);
        }
        if !self.context.is_established {
            return Ok(Some(self.context.step(message)?));
        }

        // The broker's last message has a bit mask of the security layers that it offers, and three bytes with a
        // maximum message size.
        let offer = self.context.unwrap(message)?;
        let allows_no_layer = offer.len() == 4 && offer[0] & NO_SECURITY_LAYER != 0;
        if !allows_no_layer {
            return Err(SaslError("No common protection layer between client and server".into()));
        }

        // The response has the same layout, with the chosen layer and no maximum size.
        self.is_done = true;
        Ok(Some(self.context.wrap(&[NO_SECURITY_LAYER, 0, 0, 0])?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(options: &str, service: Option<&str>) -> Result<Kerberos, String> {
        let entry = JaasEntry::parse(&format!("a.Krb5LoginModule required {options};")).unwrap();
        let props = service
            .map(|name| ("sasl.kerberos.service.name", name))
            .into_iter()
            .collect();
        let environment = Environment::of(&[("KRB5_KTNAME", "FILE:/own.keytab")]);
        Kerberos::new(&entry, &props, &environment).map_err(|e| e.text().to_owned())
    }

    #[test]
    fn options_name_the_service_and_where_tickets_come_from() {
        let login = read(
            "useKeyTab=true keyTab=\"file:/a.keytab\" principal=a serviceName=b",
            None,
        )
        .unwrap();
        assert_eq!(
            (login.service.as_str(), login.keytab.as_deref(), login.cache),
            ("b", Some("/a.keytab"), None)
        );
        let login = read("useTicketCache=TRUE useKeyTab=true", Some("kafka")).unwrap();
        assert_eq!(
            (login.keytab.as_deref(), login.cache),
            (Some("/own.keytab"), Some(TicketCache::Default))
        );
        for (options, service, start) in [
            ("useTicketCache=true", None, "No serviceName defined"),
            (
                "useTicketCache=true serviceName=a",
                Some("b"),
                "Conflicting serviceName values",
            ),
            (
                "keyTab=k principal=a",
                Some("b"),
                "Krb5LoginModule needs useTicketCache=true",
            ),
            (
                "useKeyTab=true keyTab=k",
                Some("b"),
                "Krb5LoginModule needs useTicketCache=true",
            ),
        ] {
            let e = read(options, service).err().unwrap();
            assert!(e.starts_with(start), "{e}");
        }
    }
}
