//! How to run a proxy.

use std::sync::Arc;
use std::time::Duration;

use kt_client::props::Properties;
use kt_client::{ApiError, Bootstrap, ConnectConfig};
use kt_http::{Protection, User};
use rustls::ServerConfig;

/// The prefix of the proxy's settings, which are among those of its Kafka client.
pub const PREFIX: &str = kt_client::rest::PROXY_PREFIX;

/// How to run a proxy.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ProxyOptions {
    /// The cluster. Its properties also name the schema registry, as `schema.registry.url`.
    pub connect: ConnectConfig,
    /// The address to listen on. 127.0.0.1 by default.
    pub host: String,
    /// 0, the default, stands for any free port.
    pub port: u16,
    /// The start of the URLs of consumer instances. By default, that of the request which creates one.
    pub advertised_url: Option<String>,
    /// Answers over HTTPS.
    pub tls: Option<Arc<ServerConfig>>,
    /// Who may use the proxy. Everybody, if it is empty.
    pub users: Vec<User>,
    pub limits: Limits,
}

/// What clients may cost a proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Limits {
    /// `request.max.bytes`: the size of a request's body, or of one record in a stream.
    pub request_bytes: usize,
    /// `consumer.instances.max`: consumer instances at a time.
    pub instances: usize,
    /// `consumer.instance.timeout.ms`: an instance without a request is closed after this time.
    pub idle_time: Duration,
    /// `consumer.request.timeout.ms`: how long a request for records waits, unless it says otherwise.
    pub poll_time: Duration,
    /// `consumer.request.max.bytes`: the keys and values in one answer.
    pub answer_bytes: usize,
}

impl ProxyOptions {
    /// Reads what the client's properties say about the proxy, under [`PREFIX`]: `ssl.keystore.location` and its siblings
    /// for HTTPS, `basic.auth.user.info=NAME:PASSWORD,...` for its users, `advertised.listeners`, and the [`Limits`].
    ///
    /// # Errors
    /// The key store cannot be read, a user has no password, or a setting is unknown or invalid.
    pub fn new(connect: ConnectConfig) -> Result<Self, ApiError> {
        let mut own = below(&connect.props, PREFIX);
        let mut number = |name: &str, default: u32| match own.remove(name) {
            None => Ok(default),
            Some(text) => text
                .trim()
                .parse()
                .ok()
                .filter(|n| (1..1 << 31).contains(n))
                .ok_or_else(|| {
                    ApiError::config(format!(
                        "{PREFIX}{name} must be a number from 1 to {}, not '{text}'",
                        i32::MAX
                    ))
                }),
        };
        let limits = Limits {
            request_bytes: number("request.max.bytes", 16 << 20)? as usize,
            instances: number("consumer.instances.max", 100)? as usize,
            idle_time: Duration::from_millis(number("consumer.instance.timeout.ms", 300_000)?.into()),
            poll_time: Duration::from_millis(number("consumer.request.timeout.ms", 1000)?.into()),
            answer_bytes: number("consumer.request.max.bytes", 8 << 20)? as usize,
        };
        let advertised_url = own.remove("advertised.listeners");
        // A misspelled setting must not leave the proxy open.
        let known = ["producer.", "consumer."];
        if let Some((key, _)) = own
            .iter()
            .find(|(key, _)| !Protection::has_setting(key) && !known.iter().any(|start| key.starts_with(start)))
        {
            return Err(ApiError::config(format!(
                "{PREFIX}{key} is not a setting of the REST proxy; 'kt rest-proxy --help' lists them"
            )));
        }
        let Protection { tls, users } =
            Protection::read(&Vec::from_iter(own.iter()), PREFIX).map_err(ApiError::config)?;
        Ok(Self {
            host: "127.0.0.1".to_owned(),
            port: 0,
            advertised_url: advertised_url.map(|url| url.trim().trim_end_matches('/').to_owned()),
            tls,
            users,
            limits,
            connect,
        })
    }

    /// The settings of one kind of client: those for all, and over them those that start with [`PREFIX`] and `kind`.
    pub(crate) fn client(&self, kind: &str) -> ConnectConfig {
        let mut props = self.connect.props.clone();
        if !kind.is_empty() {
            props.override_with(&below(&self.connect.props, &format!("{PREFIX}{kind}")));
        }
        if let Bootstrap::Servers(servers) = &self.connect.bootstrap {
            props.set("bootstrap.servers", servers);
        }
        props.set_default("client.id", "kt-rest-proxy");
        ConnectConfig {
            bootstrap: self.connect.bootstrap.clone(),
            props,
        }
    }
}

fn below(props: &Properties, prefix: &str) -> Properties {
    let stripped = props
        .iter()
        .filter_map(|(key, value)| Some((key.strip_prefix(prefix)?, value)));
    stripped.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(props: &[(&str, &str)]) -> Result<ProxyOptions, ApiError> {
        ProxyOptions::new(ConnectConfig {
            props: props.iter().copied().collect(),
            ..ConnectConfig::default()
        })
    }

    #[test]
    fn wrong_settings_are_refused_without_their_secrets() {
        for (key, value) in [
            ("rest.proxy.basic.auth.user.info", "alice:a,hunter2"),
            ("rest.proxy.basic.auth.userinfo", "alice:hunter2"),
            ("rest.proxy.ssl.client.auth", "required"),
            ("rest.proxy.consumer.instances.max", "0"),
        ] {
            let error = options(&[(key, value)]).unwrap_err().to_string();
            assert!(error.contains(key) && !error.contains("hunter2"), "{error}");
        }
    }

    #[test]
    fn a_kind_of_client_can_have_settings_of_its_own() {
        let options = options(&[("client.id", "all"), ("rest.proxy.producer.client.id", "mine")]).unwrap();
        assert_eq!(options.client("producer.").props.get("client.id"), Some("mine"));
        assert_eq!(options.client("consumer.").props.get("client.id"), Some("all"));
    }
}
