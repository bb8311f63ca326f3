//! The keys of the Mirror connectors, as the REST API lists them. `kt`'s mirror reads their values.

use kt_connect_plugins::ConfigDef;
use kt_connect_plugins::config::Importance::{self, High, Low, Medium};
use kt_connect_plugins::config::Type::{
    self, Boolean, Class, Double, Int, List, Long, Password, Short, String as Text,
};
use kt_connect_plugins::config::{ConfigError, Key, Setting, Valid};

use crate::validation::{definition, rules};

/// The name, the type, the importance and the default.
type Row = (&'static str, Type, Importance, Option<&'static str>);

fn key(&(name, kind, importance, default): &Row) -> Key {
    let key = Key::new(
        name,
        kind,
        importance,
        "As in MirrorMaker 2. See the page 'Mirror a cluster' of kt's manual.",
    );
    let key = default.iter().fold(key, |key, default| key.default(default));
    match name {
        "source.cluster.alias" => key.required(),
        "offset-syncs.topic.location" => key.valid(Valid::OneOf(&["source", "target"])),
        "security.protocol" => key.valid(Valid::OneOfAnyCase(&["SASL_SSL", "PLAINTEXT", "SSL", "SASL_PLAINTEXT"])),
        "sasl.login.refresh.window.factor" => key.valid(Valid::Fraction(0.5, 1.0)),
        "sasl.login.refresh.window.jitter" => key.valid(Valid::Fraction(0.0, 0.25)),
        "sasl.login.refresh.min.period.seconds" => key.valid(Valid::Between(0, 900)),
        "sasl.login.refresh.buffer.seconds" | "sasl.oauthbearer.assertion.claim.nbf.seconds" => {
            key.valid(Valid::Between(0, 3600))
        }
        "sasl.oauthbearer.assertion.claim.exp.seconds" => key.valid(Valid::Between(0, 86_400)),
        "sasl.oauthbearer.assertion.algorithm" => key.valid(Valid::OneOfAnyCase(&["ES256", "RS256"])),
        "metric.names.formats" => key.check(has_a_format).valid(Valid::ListOf(&["legacy", "new"])),
        _ if kind == List => key.distinct().check(rules::list),
        _ => key,
    }
}

fn has_a_format(key: &str, value: &Setting) -> Result<(), ConfigError> {
    match value {
        Setting::List(all) if all.is_empty() => Err(ConfigError(format!(
            "Configuration '{key}' must not be empty. Valid values include: [legacy, new]"
        ))),
        _ => Ok(()),
    }
}

/// Each definition begins with the keys that all connectors have.
pub(super) fn definition(own: &[Row]) -> ConfigDef {
    let mut keys = definition::common();
    let versions = keys.iter_mut().filter(|key| key.name == "connector.plugin.version");
    versions.for_each(|key| (key.default, key.recommended) = (None, Vec::new()));
    ConfigDef::new(keys.into_iter().chain(SHARED.iter().chain(own).map(key)))
}

#[rustfmt::skip] // a table
const SHARED: &[Row] = &[
    ("enabled", Boolean, Low, Some("true")),
    ("source.cluster.alias", Text, High, None),
    ("target.cluster.alias", Text, High, Some("target")),
    ("admin.timeout.ms", Long, Low, Some("60000")),
    ("replication.policy.class", Class, Low, Some("org.apache.kafka.connect.mirror.DefaultReplicationPolicy")),
    ("replication.policy.separator", Text, Low, Some(".")),
    ("replication.policy.internal.topic.separator.enabled", Boolean, Low, Some("true")),
    ("forwarding.admin.class", Class, Low, Some("org.apache.kafka.clients.admin.ForwardingAdmin")),
    ("metric.reporters", List, Low, Some("org.apache.kafka.common.metrics.JmxReporter")),
    ("security.protocol", Text, Medium, Some("PLAINTEXT")),
    ("config.providers", List, Low, Some("")),
    ("ssl.protocol", Text, Medium, Some("TLSv1.3")),
    ("ssl.provider", Text, Medium, None),
    ("ssl.cipher.suites", List, Low, Some("")),
    ("ssl.enabled.protocols", List, Medium, Some("TLSv1.2,TLSv1.3")),
    ("ssl.keystore.type", Text, Medium, Some("JKS")),
    ("ssl.keystore.location", Text, High, None),
    ("ssl.keystore.password", Password, High, None),
    ("ssl.key.password", Password, High, None),
    ("ssl.keystore.key", Password, High, None),
    ("ssl.keystore.certificate.chain", Password, High, None),
    ("ssl.truststore.certificates", Password, High, None),
    ("ssl.truststore.type", Text, Medium, Some("JKS")),
    ("ssl.truststore.location", Text, High, None),
    ("ssl.truststore.password", Password, High, None),
    ("ssl.keymanager.algorithm", Text, Low, Some("SunX509")),
    ("ssl.trustmanager.algorithm", Text, Low, Some("PKIX")),
    ("ssl.endpoint.identification.algorithm", Text, Low, Some("https")),
    ("ssl.secure.random.implementation", Text, Low, None),
    ("ssl.engine.factory.class", Class, Low, None),
    ("sasl.kerberos.service.name", Text, Medium, None),
    ("sasl.kerberos.kinit.cmd", Text, Low, Some("/usr/bin/kinit")),
    ("sasl.kerberos.ticket.renew.window.factor", Double, Low, Some("0.8")),
    ("sasl.kerberos.ticket.renew.jitter", Double, Low, Some("0.05")),
    ("sasl.kerberos.min.time.before.relogin", Long, Low, Some("60000")),
    ("sasl.login.refresh.window.factor", Double, Low, Some("0.8")),
    ("sasl.login.refresh.window.jitter", Double, Low, Some("0.05")),
    ("sasl.login.refresh.min.period.seconds", Short, Low, Some("60")),
    ("sasl.login.refresh.buffer.seconds", Short, Low, Some("300")),
    ("sasl.mechanism", Text, Medium, Some("GSSAPI")),
    ("sasl.jaas.config", Password, Medium, None),
    ("sasl.client.callback.handler.class", Class, Medium, None),
    ("sasl.login.callback.handler.class", Class, Medium, None),
    ("sasl.login.class", Class, Medium, None),
    ("sasl.login.connect.timeout.ms", Int, Low, None),
    ("sasl.login.read.timeout.ms", Int, Low, None),
    ("sasl.login.retry.backoff.max.ms", Long, Low, Some("10000")),
    ("sasl.login.retry.backoff.ms", Long, Low, Some("100")),
    ("sasl.oauthbearer.jwt.retriever.class", Class, Medium, Some("org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever")),
    ("sasl.oauthbearer.jwt.validator.class", Class, Medium, Some("org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator")),
    ("sasl.oauthbearer.scope", Text, Medium, None),
    ("sasl.oauthbearer.client.credentials.client.id", Text, Medium, None),
    ("sasl.oauthbearer.client.credentials.client.secret", Password, Medium, None),
    ("sasl.oauthbearer.assertion.algorithm", Text, Medium, Some("RS256")),
    ("sasl.oauthbearer.assertion.claim.aud", Text, Medium, None),
    ("sasl.oauthbearer.assertion.claim.exp.seconds", Int, Low, Some("300")),
    ("sasl.oauthbearer.assertion.claim.iss", Text, Medium, None),
    ("sasl.oauthbearer.assertion.claim.jti.include", Boolean, Medium, Some("false")),
    ("sasl.oauthbearer.assertion.claim.nbf.seconds", Int, Low, Some("60")),
    ("sasl.oauthbearer.assertion.claim.sub", Text, Medium, None),
    ("sasl.oauthbearer.assertion.file", Text, Medium, None),
    ("sasl.oauthbearer.assertion.private.key.file", Text, Medium, None),
    ("sasl.oauthbearer.assertion.private.key.passphrase", Password, Medium, None),
    ("sasl.oauthbearer.assertion.template.file", Text, Medium, None),
    ("sasl.oauthbearer.scope.claim.name", Text, Low, Some("scope")),
    ("sasl.oauthbearer.sub.claim.name", Text, Low, Some("sub")),
    ("sasl.oauthbearer.token.endpoint.url", Text, Medium, None),
    ("sasl.oauthbearer.jwks.endpoint.url", Text, Medium, None),
    ("sasl.oauthbearer.jwks.endpoint.refresh.ms", Long, Low, Some("3600000")),
    ("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", Long, Low, Some("10000")),
    ("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", Long, Low, Some("100")),
    ("sasl.oauthbearer.clock.skew.seconds", Int, Low, Some("30")),
    ("sasl.oauthbearer.expected.audience", List, High, Some("")),
    ("sasl.oauthbearer.expected.issuer", Text, High, None),
    ("sasl.oauthbearer.header.urlencode", Boolean, Low, Some("false")),
];

#[rustfmt::skip] // a table
pub(super) const SOURCE: &[Row] = &[
    ("topics", List, High, Some(".*")),
    ("topics.exclude", List, High, Some("mm2.*\\.internal,.*\\.replica,__.*")),
    ("config.properties.exclude", List, High, Some("follower.replication.throttled.replicas,leader.replication.throttled.replicas,message.timestamp.difference.max.ms,log.message.timestamp.before.max.ms,log.message.timestamp.after.max.ms,message.timestamp.type,unclean.leader.election.enable,min.insync.replicas")),
    ("topic.filter.class", Class, Low, Some("org.apache.kafka.connect.mirror.DefaultTopicFilter")),
    ("config.property.filter.class", Class, Low, Some("org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter")),
    ("consumer.poll.timeout.ms", Long, Low, Some("1000")),
    ("refresh.topics.enabled", Boolean, Low, Some("true")),
    ("refresh.topics.interval.seconds", Long, Low, Some("600")),
    ("sync.topic.configs.enabled", Boolean, Low, Some("true")),
    ("sync.topic.configs.interval.seconds", Long, Low, Some("600")),
    ("sync.topic.acls.enabled", Boolean, Low, Some("true")),
    ("sync.topic.acls.interval.seconds", Long, Low, Some("600")),
    ("replication.factor", Int, Low, Some("2")),
    ("offset-syncs.topic.replication.factor", Short, Low, Some("3")),
    ("offset.lag.max", Long, Low, Some("100")),
    ("offset-syncs.topic.location", Text, Low, Some("source")),
    ("emit.offset-syncs.enabled", Boolean, Low, Some("true")),
    ("heartbeats.replication.enabled", Boolean, Low, Some("true")),
    ("metric.names.formats", List, Low, Some("legacy")),
];

#[rustfmt::skip] // a table
pub(super) const CHECKPOINT: &[Row] = &[
    ("consumer.poll.timeout.ms", Long, Low, Some("1000")),
    ("groups", List, High, Some(".*")),
    ("groups.exclude", List, High, Some("console-consumer-.*,connect-.*,__.*")),
    ("group.filter.class", Class, Low, Some("org.apache.kafka.connect.mirror.DefaultGroupFilter")),
    ("refresh.groups.enabled", Boolean, Low, Some("true")),
    ("refresh.groups.interval.seconds", Long, Low, Some("600")),
    ("emit.checkpoints.enabled", Boolean, Low, Some("true")),
    ("emit.checkpoints.interval.seconds", Long, Low, Some("60")),
    ("sync.group.offsets.enabled", Boolean, Low, Some("false")),
    ("sync.group.offsets.interval.seconds", Long, Low, Some("60")),
    ("checkpoints.topic.replication.factor", Short, Low, Some("3")),
    ("offset-syncs.topic.location", Text, Low, Some("source")),
    ("topic.filter.class", Class, Low, Some("org.apache.kafka.connect.mirror.DefaultTopicFilter")),
    ("metric.names.formats", List, Low, Some("legacy")),
];

#[rustfmt::skip] // a table
pub(super) const HEARTBEAT: &[Row] = &[
    ("emit.heartbeats.enabled", Boolean, Low, Some("true")),
    ("emit.heartbeats.interval.seconds", Long, Low, Some("1")),
    ("heartbeats.topic.replication.factor", Short, Low, Some("3")),
];
