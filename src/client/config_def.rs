//! The keys of AdminClientConfig, ProducerConfig and ConsumerConfig in Kafka, with their types and validators.

use kt_java::config_def::ConfigType::{
    Boolean as Bool, Class, Double, Int, List, Long, Password, Short, String as Str,
};
use kt_java::config_def::Valid::{Any, AtLeast, Between, BetweenOr, Fraction, ListOf, NonEmpty, OneOf, OneOfAnyCase};
use kt_java::config_def::{self, ConfigError, ConfigType, Valid};

use super::error::ApiError;
use super::offset_reset::OffsetReset;
use super::props::Properties;
use super::{config_providers, java_class};
use crate::net::route;

pub use kt_java::config_def::split_list as list;

/// The clients that a key belongs to, as a bit set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Client(u8);

impl Client {
    pub const ADMIN: Client = Client(1);
    pub const PRODUCER: Client = Client(2);
    pub const CONSUMER: Client = Client(4);

    fn overlaps(self, other: Client) -> bool {
        self.0 & other.0 != 0
    }
}

struct Key {
    name: &'static str,
    ty: ConfigType,
    clients: Client,
    valid: Valid,
}

const fn key(name: &'static str, ty: ConfigType, clients: u8, valid: Valid) -> Key {
    Key {
        name,
        ty,
        clients: Client(clients),
        valid,
    }
}

// The bits of `Client` as plain numbers, so that the table below can combine them with `|`.
const ADMIN: u8 = 1;
const PRODUCER: u8 = 2;
const CONSUMER: u8 = 4;
const ALL: u8 = 7;

/// `ListOf` always rejects an empty item. Without a set of allowed names, it accepts every other item.
const NO_EMPTY_ITEM: Valid = ListOf(&[]);

/// Each row has a key's name, its type, the clients that have it, and its valid values. The rows are sorted by name,
/// for the binary search.
#[rustfmt::skip]
static KEYS: &[Key] = &[
    key("acks", Str, PRODUCER, OneOf(&["all", "-1", "0", "1"])),
    key("allow.auto.create.topics", Bool, CONSUMER, Any),
    key("auto.commit.interval.ms", Int, CONSUMER, AtLeast(0)),
    key("auto.offset.reset", Str, CONSUMER, Any),
    key("batch.size", Int, PRODUCER, AtLeast(0)),
    key("bootstrap.controllers", List, ADMIN, NO_EMPTY_ITEM),
    key("bootstrap.resolve.timeout.ms", Long, ALL, AtLeast(0)),
    key("bootstrap.servers", List, ALL, NO_EMPTY_ITEM),
    key("buffer.memory", Long, PRODUCER, AtLeast(0)),
    key("buffer.memory.allocation.strategy", Str, PRODUCER, OneOfAnyCase(&["FULL", "INCREMENTAL"])),
    key("check.crcs", Bool, CONSUMER, Any),
    key("client.dns.lookup", Str, ALL, OneOf(&["use_all_dns_ips", "resolve_canonical_bootstrap_servers_only"])),
    key("client.id", Str, ALL, Any),
    key("client.rack", Str, PRODUCER | CONSUMER, Any),
    key("compression.gzip.level", Int, PRODUCER, BetweenOr(1, 9, -1)),
    key("compression.lz4.level", Int, PRODUCER, Between(1, 17)),
    key("compression.type", Str, PRODUCER, OneOf(&["none", "gzip", "snappy", "lz4", "zstd"])),
    key("compression.zstd.level", Int, PRODUCER, Between(-131072, 22)),
    key("config.providers", List, ALL, NO_EMPTY_ITEM),
    key("connections.max.idle.ms", Long, ALL, Any),
    key("default.api.timeout.ms", Int, ADMIN | CONSUMER, AtLeast(0)),
    key("delivery.timeout.ms", Int, PRODUCER, AtLeast(0)),
    key("enable.auto.commit", Bool, CONSUMER, Any),
    key("enable.idempotence", Bool, PRODUCER, Any),
    key("enable.metrics.push", Bool, ALL, Any),
    key("exclude.internal.topics", Bool, CONSUMER, Any),
    key("fetch.max.bytes", Int, CONSUMER, AtLeast(0)),
    key("fetch.max.wait.ms", Int, CONSUMER, AtLeast(0)),
    key("fetch.min.bytes", Int, CONSUMER, AtLeast(0)),
    key("group.id", Str, CONSUMER, Any),
    key("group.instance.id", Str, CONSUMER, NonEmpty),
    key("group.protocol", Str, CONSUMER, OneOfAnyCase(&["CONSUMER", "CLASSIC"])),
    key("group.remote.assignor", Str, CONSUMER, Any),
    key("heartbeat.interval.ms", Int, CONSUMER, Any),
    key("interceptor.classes", List, PRODUCER | CONSUMER, NO_EMPTY_ITEM),
    key("internal.throw.on.fetch.stable.offset.unsupported", Bool, CONSUMER, Any),
    key("isolation.level", Str, CONSUMER, OneOf(&["read_committed", "read_uncommitted"])),
    key("key.deserializer", Class, CONSUMER, Any),
    key("key.serializer", Class, PRODUCER, Any),
    key("linger.ms", Long, PRODUCER, AtLeast(0)),
    key("max.block.ms", Long, PRODUCER, AtLeast(0)),
    key("max.in.flight.requests.per.connection", Int, PRODUCER, AtLeast(1)),
    key("max.partition.fetch.bytes", Int, CONSUMER, AtLeast(0)),
    key("max.poll.interval.ms", Int, CONSUMER, AtLeast(1)),
    key("max.poll.records", Int, CONSUMER, AtLeast(1)),
    key("max.request.size", Int, PRODUCER, AtLeast(0)),
    key("metadata.cluster.check.enable", Bool, ALL, Any),
    key("metadata.max.age.ms", Long, ALL, AtLeast(0)),
    key("metadata.max.idle.ms", Long, PRODUCER, AtLeast(5000)),
    key("metadata.recovery.rebootstrap.trigger.ms", Long, ALL, AtLeast(0)),
    key("metadata.recovery.strategy", Str, ALL, OneOfAnyCase(&["REBOOTSTRAP", "NONE"])),
    key("metric.reporters", List, ALL, NO_EMPTY_ITEM),
    key("metrics.num.samples", Int, ALL, AtLeast(1)),
    key("metrics.recording.level", Str, ALL, OneOf(&["INFO", "DEBUG", "TRACE"])),
    key("metrics.sample.window.ms", Long, ALL, AtLeast(0)),
    key("partition.assignment.strategy", List, CONSUMER, NO_EMPTY_ITEM),
    key("partitioner.adaptive.partitioning.enable", Bool, PRODUCER, Any),
    key("partitioner.availability.timeout.ms", Long, PRODUCER, AtLeast(0)),
    key("partitioner.class", Class, PRODUCER, Any),
    key("partitioner.ignore.keys", Bool, PRODUCER, Any),
    key("partitioner.rack.aware", Bool, PRODUCER, Any),
    key("receive.buffer.bytes", Int, ALL, AtLeast(-1)),
    key("reconnect.backoff.max.ms", Long, ALL, AtLeast(0)),
    key("reconnect.backoff.ms", Long, ALL, AtLeast(0)),
    key("request.timeout.ms", Int, ALL, AtLeast(0)),
    key("retries", Int, ADMIN | PRODUCER, Between(0, 2147483647)),
    key("retry.backoff.max.ms", Long, ALL, AtLeast(0)),
    key("retry.backoff.ms", Long, ALL, AtLeast(0)),
    key("sasl.client.callback.handler.class", Class, ALL, Any),
    key("sasl.jaas.config", Password, ALL, Any),
    key("sasl.kerberos.kinit.cmd", Str, ALL, Any),
    key("sasl.kerberos.min.time.before.relogin", Long, ALL, Any),
    key("sasl.kerberos.service.name", Str, ALL, Any),
    key("sasl.kerberos.ticket.renew.jitter", Double, ALL, Any),
    key("sasl.kerberos.ticket.renew.window.factor", Double, ALL, Any),
    key("sasl.login.callback.handler.class", Class, ALL, Any),
    key("sasl.login.class", Class, ALL, Any),
    key("sasl.login.connect.timeout.ms", Int, ALL, Any),
    key("sasl.login.read.timeout.ms", Int, ALL, Any),
    key("sasl.login.refresh.buffer.seconds", Short, ALL, Between(0, 3600)),
    key("sasl.login.refresh.min.period.seconds", Short, ALL, Between(0, 900)),
    key("sasl.login.refresh.window.factor", Double, ALL, Fraction(0.5, 1.0)),
    key("sasl.login.refresh.window.jitter", Double, ALL, Fraction(0.0, 0.25)),
    key("sasl.login.retry.backoff.max.ms", Long, ALL, Any),
    key("sasl.login.retry.backoff.ms", Long, ALL, Any),
    key("sasl.mechanism", Str, ALL, Any),
    key("sasl.oauthbearer.allow.unverified.audience", Bool, ALL, Any),
    key("sasl.oauthbearer.allow.unverified.issuer", Bool, ALL, Any),
    key("sasl.oauthbearer.assertion.algorithm", Str, ALL, OneOfAnyCase(&["ES256", "RS256"])),
    key("sasl.oauthbearer.assertion.claim.aud", Str, ALL, Any),
    key("sasl.oauthbearer.assertion.claim.exp.seconds", Int, ALL, Between(0, 86400)),
    key("sasl.oauthbearer.assertion.claim.iss", Str, ALL, Any),
    key("sasl.oauthbearer.assertion.claim.jti.include", Bool, ALL, Any),
    key("sasl.oauthbearer.assertion.claim.nbf.seconds", Int, ALL, Between(0, 3600)),
    key("sasl.oauthbearer.assertion.claim.sub", Str, ALL, Any),
    key("sasl.oauthbearer.assertion.file", Str, ALL, Any),
    key("sasl.oauthbearer.assertion.private.key.file", Str, ALL, Any),
    key("sasl.oauthbearer.assertion.private.key.passphrase", Password, ALL, Any),
    key("sasl.oauthbearer.assertion.template.file", Str, ALL, Any),
    key("sasl.oauthbearer.client.credentials.client.id", Str, ALL, Any),
    key("sasl.oauthbearer.client.credentials.client.secret", Password, ALL, Any),
    key("sasl.oauthbearer.clock.skew.seconds", Int, ALL, Any),
    key("sasl.oauthbearer.expected.audience", List, ALL, Any),
    key("sasl.oauthbearer.expected.issuer", Str, ALL, Any),
    key("sasl.oauthbearer.header.urlencode", Bool, ALL, Any),
    key("sasl.oauthbearer.jwks.endpoint.refresh.ms", Long, ALL, Any),
    key("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", Long, ALL, Any),
    key("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", Long, ALL, Any),
    key("sasl.oauthbearer.jwks.endpoint.url", Str, ALL, Any),
    key("sasl.oauthbearer.jwt.retriever.class", Class, ALL, Any),
    key("sasl.oauthbearer.jwt.validator.class", Class, ALL, Any),
    key("sasl.oauthbearer.scope", Str, ALL, Any),
    key("sasl.oauthbearer.scope.claim.name", Str, ALL, Any),
    key("sasl.oauthbearer.sub.claim.name", Str, ALL, Any),
    key("sasl.oauthbearer.token.endpoint.url", Str, ALL, Any),
    key("security.protocol", Str, ALL, OneOfAnyCase(&["SASL_SSL", "PLAINTEXT", "SSL", "SASL_PLAINTEXT"])),
    key("security.providers", Str, ALL, Any),
    key("send.buffer.bytes", Int, ALL, AtLeast(-1)),
    key("session.timeout.ms", Int, CONSUMER, Any),
    key("share.acknowledgement.mode", Str, CONSUMER, OneOf(&["implicit", "explicit"])),
    key("share.acquire.mode", Str, CONSUMER, Any),
    key("socket.connection.setup.timeout.max.ms", Long, ALL, Any),
    key("socket.connection.setup.timeout.ms", Long, ALL, Any),
    key("ssl.cipher.suites", List, ALL, Any),
    key("ssl.enabled.protocols", List, ALL, Any),
    key("ssl.endpoint.identification.algorithm", Str, ALL, Any),
    key("ssl.engine.factory.class", Class, ALL, Any),
    key("ssl.key.password", Password, ALL, Any),
    key("ssl.keymanager.algorithm", Str, ALL, Any),
    key("ssl.keystore.certificate.chain", Password, ALL, Any),
    key("ssl.keystore.key", Password, ALL, Any),
    key("ssl.keystore.location", Str, ALL, Any),
    key("ssl.keystore.password", Password, ALL, Any),
    key("ssl.keystore.type", Str, ALL, Any),
    key("ssl.protocol", Str, ALL, Any),
    key("ssl.provider", Str, ALL, Any),
    key("ssl.secure.random.implementation", Str, ALL, Any),
    key("ssl.trustmanager.algorithm", Str, ALL, Any),
    key("ssl.truststore.certificates", Password, ALL, Any),
    key("ssl.truststore.location", Str, ALL, Any),
    key("ssl.truststore.password", Password, ALL, Any),
    key("ssl.truststore.type", Str, ALL, Any),
    key("transaction.timeout.ms", Int, PRODUCER, Any),
    key("transaction.two.phase.commit.enable", Bool, PRODUCER, Any),
    key("transactional.id", Str, PRODUCER, NonEmpty),
    key("value.deserializer", Class, CONSUMER, Any),
    key("value.serializer", Class, PRODUCER, Any),
];

/// Prefixes of plugin and Kafka keys that are read from the same file but missing from every `ConfigDef`.
const KNOWN_PREFIXES: [&str; 3] = ["metrics.context.", "config.providers.", "kt.jmx."];

/// The keys that only kt's clients have. They can start programs, so they must come from the user, never over a
/// network.
#[doc(hidden)]
pub const OWN_KEYS: [&str; 3] = [route::VIA, route::MAP, crate::oauth::TOKEN_COMMAND];

fn find(name: &str) -> Option<&'static Key> {
    KEYS.binary_search_by(|k| k.name.cmp(name)).ok().map(|i| &KEYS[i])
}

/// The keys of Kafka's clients.
#[doc(hidden)]
pub fn names() -> impl Iterator<Item = &'static str> {
    KEYS.iter().map(|key| key.name)
}

/// The keys of one of Kafka's clients.
#[doc(hidden)]
pub fn names_of(client: Client) -> Vec<&'static str> {
    let keys = KEYS.iter().filter(|key| key.clients.overlaps(client));
    keys.map(|key| key.name).collect()
}

/// Whether one of Kafka's clients has this key.
pub fn is_defined(name: &str) -> bool {
    find(name).is_some()
}

/// The secrets that Kafka's clients do not define: those of librdkafka, of HTTP services, and of kt itself.
const OTHER_SECRETS: [&str; 9] = [
    "bearer.auth.token",
    "client.secret",
    "key.passphrase",
    "key.pem",
    crate::oauth::TOKEN_COMMAND,
    "password",
    "sasl.oauthbearer.config",
    "ssl_key",
    "user.info",
];

/// Whether the key's value is a secret. The key may have a prefix such as `listener.name.X.`, and may be librdkafka's.
pub fn is_password(name: &str) -> bool {
    let defined = KEYS.iter().filter(|key| key.ty == Password).map(|key| key.name);
    let mut prefixes = defined
        .chain(OTHER_SECRETS)
        .filter_map(|secret| name.strip_suffix(secret));

    // Any header for an HTTP service can hold an API key.
    let is_header = name.starts_with("request.header.") || name.contains(".request.header.");

    is_header
        || name.starts_with("azure.credential.")
        || prefixes.any(|prefix| prefix.is_empty() || prefix.ends_with('.'))
}

/// Returns the keys unknown to every Kafka client, in file order. Kafka's `logUnused` reports them.
pub fn unknown_keys(props: &Properties) -> Vec<String> {
    let is_known = |key: &str| {
        find(key).is_some() || OWN_KEYS.contains(&key) || KNOWN_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
    };

    props
        .iter()
        .map(|(key, _)| key)
        .filter(|key| !is_known(key))
        .map(str::to_string)
        .collect()
}

/// Returns the properties as every client uses them: with the variables of config providers resolved, and the values
/// trimmed. Calling it again on the result changes nothing.
///
/// # Errors
/// See [`config_providers::resolve`].
pub fn effective(props: &Properties) -> Result<Properties, ApiError> {
    let mut props = config_providers::resolve(props)?;
    props.trim_values();
    Ok(props)
}

/// Validates every key of `client`, as Kafka does when it creates the client's config.
///
/// # Errors
/// The `ConfigException` for the first invalid value, by key name.
pub fn validate(props: &Properties, client: Client) -> Result<(), ApiError> {
    for key in KEYS.iter().filter(|k| k.clients.overlaps(client)) {
        if let Some(value) = props.get(key.name) {
            let parsed = config_def::parse(key.name, key.ty, key.valid, value.trim());
            let checked = parsed.and_then(|_| check_with_own_validator(key.name, value.trim()));
            checked.map_err(|e| ApiError::config(e.0))?;
            java_class::check(key.name, value)?;
        }
    }
    Ok(())
}

/// `Invalid value VALUE for configuration NAME: WHY`.
pub fn invalid(name: &str, value: &str, why: &str) -> ApiError {
    ApiError::config(ConfigError::invalid(name, value, why).0)
}

/// Checks the keys whose rule the table cannot express. Kafka has a separate validator class for each of them.
fn check_with_own_validator(name: &str, value: &str) -> Result<(), ConfigError> {
    let rule = match name {
        "auto.offset.reset" if OffsetReset::parse(value).is_none() => {
            "The value must be either 'earliest', 'latest', 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'."
        }
        "share.acquire.mode" if !matches!(value.to_ascii_lowercase().as_str(), "batch_optimized" | "record_limit") => {
            "The value must either be 'batch_optimized' or 'record_limit'."
        }
        _ => return Ok(()),
    };
    Err(ConfigError::invalid_mode(name, value, rule))
}

/// Whether a property may decide where a client connects to, or how it authenticates. Keys that Kafka does not define
/// count as well, because they configure tunnels and the login modules of cloud providers.
#[doc(hidden)]
pub fn is_for_connecting(key: &str) -> bool {
    const PREFIXES: [&str; 6] = ["bootstrap.", "client.id", "client.dns.", "sasl.", "security.", "ssl."];

    !is_defined(key) || PREFIXES.iter().any(|prefix| key.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn text(client: Client, name: &str, value: &str) -> Option<String> {
        let props: Properties = [(name, value)].into_iter().collect();
        validate(&props, client).err().map(|e| e.text().to_string())
    }

    #[test]
    fn keys_are_sorted_for_binary_search() {
        assert!(KEYS.windows(2).all(|w| w[0].name < w[1].name));
    }

    #[test]
    fn errors_for_invalid_values_match_kafka() {
        let cases = [
            (
                "request.timeout.ms",
                "abc",
                "Invalid value abc for configuration request.timeout.ms: Not a number of type INT",
            ),
            (
                "request.timeout.ms",
                "-1",
                "Invalid value -1 for configuration request.timeout.ms: Value must be at least 0",
            ),
            (
                "enable.metrics.push",
                "yes",
                "Invalid value yes for configuration enable.metrics.push: Expected value to be either true or false",
            ),
            (
                "security.protocol",
                "FOO",
                "Invalid value FOO for configuration security.protocol: String must be one of (case insensitive): \
                 SASL_SSL, PLAINTEXT, SSL, SASL_PLAINTEXT",
            ),
            (
                "sasl.login.refresh.window.factor",
                "0.1",
                "Invalid value 0.1 for configuration sasl.login.refresh.window.factor: Value must be at least 0.5",
            ),
            (
                "bootstrap.servers",
                "a,,b",
                "Configuration 'bootstrap.servers' values must not be empty.",
            ),
        ];
        for (name, value, want) in cases {
            assert_eq!(text(Client::ADMIN, name, value).as_deref(), Some(want));
        }
        let acks = "Invalid value banana for configuration acks: String must be one of: all, -1, 0, 1";
        assert_eq!(text(Client::PRODUCER, "acks", "banana").as_deref(), Some(acks));
        assert_eq!(
            text(Client::ADMIN, "acks", "banana"),
            None,
            "not a key of the admin client"
        );
        assert_eq!(text(Client::ADMIN, "request.timeout.ms", " 15 "), None);
        assert_eq!(text(Client::CONSUMER, "auto.offset.reset", "by_duration:PT1H"), None);
    }

    #[test]
    fn only_keys_that_no_client_knows_are_unknown() {
        let props: Properties = [("foo", "1"), ("acks", "1"), ("group.id", "g"), ("bar.baz", "")]
            .into_iter()
            .collect();
        assert_eq!(unknown_keys(&props), ["foo", "bar.baz"]);
    }
}
