//! The settings of Confluent's client beyond [`Settings`]: retries, timeouts, proxies, headers, and logins that need more
//! than a fixed header.

use std::time::Duration;

use kt_client::net::route::Route;
use kt_client::props::Properties;
use ureq::Proxy;
use ureq::http::{HeaderName, HeaderValue};

use super::login::Login;
use super::settings::{PREFIX, URL};
use super::{ClientError, Settings};
use kt_formats::Backoff;

/// The settings that are obeyed. Each may also begin with [`PREFIX`].
const OBEYED: [&str; 19] = [
    "basic.auth.credentials.source",
    "basic.auth.user.info",
    "bearer.auth.client.id",
    "bearer.auth.client.secret",
    "bearer.auth.credentials.source",
    "bearer.auth.custom.provider.class",
    "bearer.auth.identity.pool.id",
    "bearer.auth.issuer.endpoint.url",
    "bearer.auth.logical.cluster",
    "bearer.auth.scope",
    "bearer.auth.token",
    "http.connect.timeout.ms",
    "http.read.timeout.ms",
    "max.retries",
    "proxy.host",
    "proxy.port",
    "retries.max.wait.ms",
    "retries.wait.ms",
    "url.randomize",
];
/// The beginnings of the settings after [`PREFIX`] that TLS obeys.
const OBEYED_BY_TLS: [&str; 6] = [
    "ssl.endpoint.identification.algorithm",
    "ssl.engine.factory.class",
    "ssl.key.password",
    "ssl.keymanager.algorithm",
    "ssl.keystore.",
    "ssl.truststore.",
];
/// Parts of the names of settings that tune what only Java's client has, and change no result.
const WITHOUT_EFFECT: [&str; 3] = ["cache.", ".claim.name", "use.apache.http.client"];

/// When a request is repeated.
#[derive(Debug, Clone, Copy)]
pub(super) struct Retries {
    pub count: u32,
    /// Whether they were asked for. If not, a registry that has never answered is not waited for.
    pub is_set: bool,
    first_wait: Duration,
    longest_wait: Duration,
}

impl Default for Retries {
    fn default() -> Self {
        Self {
            count: 3,
            is_set: false,
            first_wait: Duration::from_secs(1),
            longest_wait: Duration::from_secs(20),
        }
    }
}

impl Retries {
    /// The longest wait before a retry, counted from 0. The client waits a random part of it.
    pub fn longest_wait(&self, retry: u32) -> Duration {
        Backoff::new(self.first_wait, self.longest_wait).before(retry)
    }
}

#[derive(Default)]
pub(super) struct Connection {
    pub retries: Retries,
    /// The limits for connecting and for reading. Zero is none.
    pub timeouts: [Option<Duration>; 2],
    /// It is used for all URLs, instead of that of the environment.
    pub proxy: Option<Proxy>,
    pub route: Route,
    pub headers: Vec<(HeaderName, HeaderValue)>,
    pub login: Login,
    pub starts_anywhere: bool,
    /// What to tell the user about settings that are not obeyed.
    pub warnings: Vec<String>,
}

impl Connection {
    pub fn read(props: &Properties) -> Result<(Settings, Self), ClientError> {
        let duration = |name| Ok::<_, ClientError>(number(props, name)?.map(|ms| Duration::from_millis(ms.into())));
        let (count, default) = (number(props, "max.retries")?, Retries::default());
        let mut warnings = ignored(props);
        let (settings, login) = Login::read(props, &mut warnings)?;
        let connection = Self {
            retries: Retries {
                count: count.unwrap_or(default.count),
                is_set: count.is_some(),
                first_wait: duration("retries.wait.ms")?.unwrap_or(default.first_wait),
                longest_wait: duration("retries.max.wait.ms")?.unwrap_or(default.longest_wait),
            },
            timeouts: [duration("http.connect.timeout.ms")?, duration("http.read.timeout.ms")?],
            proxy: proxy(props, &mut warnings)?,
            route: Route::of(props).map_err(|e| ClientError::Settings(e.text().to_owned()))?,
            headers: headers(props, &login)?,
            login,
            starts_anywhere: setting(props, "url.randomize").is_some_and(|value| value.eq_ignore_ascii_case("true")),
            warnings,
        };
        Ok((settings, connection))
    }
}

/// A setting that is not empty, with or without [`PREFIX`].
pub(super) fn setting<'a>(props: &'a Properties, name: &str) -> Option<&'a str> {
    let get = |name: &str| props.get(name).map(str::trim).filter(|value| !value.is_empty());
    get(name).or_else(|| get(&format!("{PREFIX}{name}")))
}

fn number(props: &Properties, name: &str) -> Result<Option<u32>, ClientError> {
    let parse = |text: &str| {
        let wrong = |_| ClientError::Settings(format!("{name}={text} is not a whole number of at least 0"));
        text.parse().map_err(wrong)
    };
    setting(props, name).map(parse).transpose()
}

fn proxy(props: &Properties, warnings: &mut Vec<String>) -> Result<Option<Proxy>, ClientError> {
    // Confluent's default.
    let port = setting(props, "proxy.port").filter(|port| *port != "-1");
    let (Some(host), Some(port)) = (setting(props, "proxy.host"), port) else {
        if port.or(setting(props, "proxy.host")).is_some() {
            warnings.push("proxy.host and proxy.port are ignored unless both are set".to_owned());
        }
        return Ok(None);
    };
    let proxy = port.parse::<u16>().ok().and_then(|port| {
        let is_ipv6 = host.parse::<std::net::Ipv6Addr>().is_ok();
        Proxy::new(&if is_ipv6 {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        })
        .ok()
    });
    let wrong = || ClientError::Settings(format!("proxy.host and proxy.port={port} are not a host and a port"));
    proxy.map(Some).ok_or_else(wrong)
}

fn headers(props: &Properties, login: &Login) -> Result<Vec<(HeaderName, HeaderValue)>, ClientError> {
    let pool = setting(props, "bearer.auth.identity.pool.id").or_else(|| login.identity_pool());
    let of_login = [
        ("target-sr-cluster", setting(props, "bearer.auth.logical.cluster")),
        ("Confluent-Identity-Pool-Id", pool),
    ];
    let of_login = of_login.into_iter().filter_map(|(name, value)| Some((name, value?)));
    let own = props
        .iter()
        .filter_map(|(key, value)| Some((header_name(key)?, value.trim())));
    let parse = |(name, value): (&str, &str)| {
        let header = name.parse().ok().zip(value.parse().ok());
        header.ok_or_else(|| ClientError::Settings(format!("the header {name} has a character that HTTP forbids")))
    };
    of_login.chain(own).map(parse).collect()
}

fn header_name(key: &str) -> Option<&str> {
    key.strip_prefix(PREFIX).unwrap_or(key).strip_prefix("request.header.")
}

/// A warning for each setting that is meant for the registry's client, and that this one does not have.
fn ignored(props: &Properties) -> Vec<String> {
    let is_ignored = |(key, value): &(&str, &str)| {
        let is_login = key.starts_with("basic.auth.") || key.starts_with("bearer.auth.");
        let Some(name) = key.strip_prefix(PREFIX).or(is_login.then_some(key)) else {
            return false;
        };
        let is_known = *key == URL
            || OBEYED.contains(&name)
            || OBEYED_BY_TLS.iter().any(|start| name.starts_with(start))
            || WITHOUT_EFFECT.iter().any(|part| name.contains(part))
            || header_name(key).is_some();
        !is_known && !value.trim().is_empty()
    };
    let warning = |(key, _): (&str, &str)| match key.ends_with("protocol") || key.ends_with("protocols") {
        true => format!("{key} is ignored: kt uses TLS 1.2 or 1.3"),
        false => format!("{key} is ignored: kt's registry client has no such setting"),
    };
    props.iter().filter(is_ignored).map(warning).collect()
}
