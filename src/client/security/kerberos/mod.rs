//! The SASL mechanism GSSAPI (RFC 4752), with the options of Java's `Krb5LoginModule`.
//!
//! This file names the broker's principal and runs the SASL exchange. `module` reads the login modules, `keytab` renews
//! the tickets of a keytab, `config` reads `krb5.conf`, and `gssapi` wraps the Kerberos library.

mod config;
mod gssapi;
mod keytab;
mod module;

use std::ffi::OsString;
use std::net::IpAddr;
use std::path::Path;

use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::jaas::file::ControlFlag;
use kt_formats::wire::login::{Conversation, Mechanism};
use kt_formats::wire::sasl::SaslError;
use kt_formats::wire::system_properties::SystemProperties;
use parking_lot::Mutex;

use super::{Environment, classes};
use crate::error::ApiError;
use crate::props::Properties;
use config::Config;
use gssapi::{Api, Cause, Context, Credential, Name};
use module::Module;

pub(super) const GSSAPI: &str = "GSSAPI";

/// The bit for the SASL security layer "none". Kafka protects its data with TLS or not at all.
const NO_SECURITY_LAYER: u8 = 1;

/// Lets only one thread at a time contact the KDC, so that the other threads find its tickets in the cache.
static KDC_LOCK: Mutex<()> = Mutex::new(());

/// Returns the value of `KRB5_CONFIG` with which the Kerberos library reads the same configuration as Java, if the
/// variable has to change. That is the file of `-Djava.security.krb5.conf` in `KAFKA_OPTS`, or a trimmed copy of an
/// indented file. The caller has to set the variable, because that is only safe before any threads start.
pub fn kerberos_variable() -> Option<(&'static str, String)> {
    let property = SystemProperties::from_env().get(config::PROPERTY).map(str::to_owned);
    let files = property
        .clone()
        .map(OsString::from)
        .or(std::env::var_os(config::VARIABLE));

    let config = Config::read(files.as_deref());
    let copy = config.indented_file.as_ref().and_then(|_| config.trimmed_copy());
    Some((config::VARIABLE, copy.or(property)?))
}

pub(super) struct Kerberos {
    service: String,
    modules: Vec<Module>,
    config: Config,
}

impl Kerberos {
    pub fn new(
        entries: &[(ControlFlag, JaasEntry)],
        props: &Properties,
        environment: &Environment,
    ) -> Result<Self, ApiError> {
        // A custom callback handler is a Java class, which kt cannot run. So only Kafka's default is accepted.
        let handlers = ["DefaultLoginCallbackHandler"];
        classes::known_class(
            props,
            "sasl.login.callback.handler.class",
            &handlers,
            classes::advice(GSSAPI),
        )?;

        let service_option = entries.iter().find_map(|(_, entry)| entry.option("serviceName"));
        let service = service_name(service_option, props)?;

        let config = Config::of(environment);
        let modules: Vec<Module> = entries
            .iter()
            .map(|(flag, entry)| Module::new(*flag, entry, environment, &config))
            .collect();

        let invalid = |text: String| Err(ApiError::with_class("javax.security.auth.login.LoginException", text));
        if !modules.iter().any(Module::has_source) {
            return invalid(module::NO_SOURCE.to_owned());
        }
        if let Some(path) = environment.system.get(config::PROPERTY)
            && !Path::new(path).exists()
        {
            return invalid(format!("-D{}={path}: no such file", config::PROPERTY));
        }

        Ok(Self {
            service,
            modules,
            config,
        })
    }

    fn credential(&self, api: &'static Api) -> Result<Credential, SaslError> {
        let log_in = |module: &Module| (module.flag, module.credential(api, &self.config));

        module::first_login(self.modules.iter().map(log_in)).map_err(SaslError)
    }

    /// Returns the principal of the brokers on a host. Its realm is that of `[domain_realm]`, or else the default realm.
    fn principal_on(&self, host: &str) -> String {
        match self.config.realm_of(host) {
            Some(realm) => format!("{}/{host}@{realm}", self.service),
            None => format!("{}/{host}", self.service),
        }
    }

    /// Returns the broker's principal as Java names it, and the names to try for it, in order.
    ///
    /// Java's name comes first. The rules of MIT's library come last, because they follow DNS aliases, which may lead
    /// to another principal's name.
    fn names_of(&self, api: &'static Api, host: &str) -> (String, Vec<Result<Name, gssapi::Error>>) {
        let name = host_name(host);

        let mut principals = Vec::new();
        if self.config.canonicalizes_host_names()
            && let Some(qualified) = with_domain(&name)
        {
            principals.push(self.principal_on(&qualified));
        }
        principals.push(self.principal_on(&name));

        let mut candidates: Vec<_> = principals.iter().map(|principal| api.principal(principal)).collect();
        candidates.push(api.service(&self.service, &name));
        if name != host {
            candidates.push(api.service(&self.service, host));
        }
        (principals.swap_remove(0), candidates)
    }
}

/// Returns the library's text, and what the user can do. `otherwise` is the advice if the cause has none of its own.
fn with_advice(e: &gssapi::Error, config: &Config, otherwise: &str) -> String {
    if let (Cause::Config, Some(file)) = (e.cause, &config.indented_file) {
        return format!(
            "{}. Remove the indentation of the section headers in {}",
            e.text,
            file.display()
        );
    }

    let advice = match e.cause {
        Cause::KdcUnreachable => "Check that the KDC is up, and its address in krb5.conf",
        Cause::Config => "Check default_realm and [realms] in krb5.conf",
        Cause::WrongKey => "The keytab lacks the principal's current key, as after a key change. Get a new keytab",
        Cause::Revoked => "The account is locked or disabled. Ask the realm's administrator to enable it",
        Cause::ClockSkew => "Set this machine's clock to the KDC's time",
        Cause::Other => otherwise,
    };
    format!("{}. {advice}", e.text)
}

fn service_name(option: Option<&str>, props: &Properties) -> Result<String, ApiError> {
    let invalid = |text: String| Err(ApiError::with_class("java.lang.IllegalArgumentException", text));
    match (option, props.get("sasl.kerberos.service.name").map(str::trim)) {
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
    fn begin(&self, host: &str) -> Result<(Vec<u8>, Box<dyn Conversation>), SaslError> {
        const CHECK_NAME: &str =
            "Check sasl.kerberos.service.name, and that the broker is called by the name in its principal";

        let api = gssapi::api().map_err(SaslError)?;
        let (principal, candidates) = self.names_of(api, host);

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
                Err(e) => {
                    // An unreachable KDC does not mean that the name is wrong, so no other name is tried.
                    if e.cause == Cause::KdcUnreachable {
                        first_error = Some(e);
                        break;
                    }
                    first_error.get_or_insert(e);
                }
            }
        }

        let reason = first_error.map(|e| with_advice(&e, &self.config, CHECK_NAME));
        Err(SaslError(format!(
            "No Kerberos ticket for {principal}: {}",
            reason.unwrap_or_default()
        )))
    }
}

/// Completes a host name that has no domain, such as `kafka1` to `kafka1.data.example`. Like Java, it ignores a canonical
/// name that does not begin with the short name.
fn with_domain(host: &str) -> Option<String> {
    if host.contains(['.', ':']) {
        return None;
    }

    let ip = dns_lookup::lookup_host(host).ok()?.next()?;
    let canonical = host_name(&ip.to_string());
    canonical.starts_with(&format!("{host}.")).then_some(canonical)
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
    use super::module::TicketCache;
    use super::*;

    fn read(options: &str, service: Option<&str>) -> Result<Kerberos, String> {
        let entry = JaasEntry::parse(&format!("a.Krb5LoginModule required {options};")).unwrap();
        let props = service
            .map(|name| ("sasl.kerberos.service.name", name))
            .into_iter()
            .collect();
        let environment = Environment::of(&[("KRB5_KTNAME", "FILE:/own.keytab")]);
        Kerberos::new(&[(ControlFlag::Required, entry)], &props, &environment).map_err(|e| e.text().to_owned())
    }

    #[test]
    fn options_name_the_service_and_where_tickets_come_from() {
        let login = read(
            "useKeyTab=true keyTab=\"file:/a.keytab\" principal=a serviceName=b",
            None,
        )
        .unwrap();
        assert_eq!(
            (
                login.service.as_str(),
                login.modules[0].keytab.as_deref(),
                &login.modules[0].cache
            ),
            ("b", Some("/a.keytab"), &None)
        );
        let login = read("useTicketCache=TRUE useKeyTab=true", Some("kafka")).unwrap();
        assert_eq!(
            (login.modules[0].keytab.as_deref(), &login.modules[0].cache),
            (Some("/own.keytab"), &Some(TicketCache::Default))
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
