//! The configuration names that `kafka-configs.sh --help` lists, by entity type.

use super::EntityType;
use crate::Ui;
use crate::args::spelling::corrected;

/// The names for entities of a type. There are none for `broker-loggers`, whose names are those of Java classes.
pub fn names_for(entity_type: EntityType) -> impl Iterator<Item = &'static str> {
    let of_type = |line: &'static str| line.strip_prefix(entity_type.name())?.strip_prefix(": ");
    let names = ADD_CONFIG_HELP.lines().find_map(of_type).unwrap_or_default();
    names.split(", ").filter(|name| !name.is_empty())
}

/// Prepares a hint for each key that Apache Kafka does not know. Only the cluster can refuse such a key, because hosted
/// services and newer releases have more.
pub fn hint_at_topic_configs<'a>(ui: &Ui, keys: impl Iterator<Item = &'a str>) {
    for key in keys.filter(|key| names_for(EntityType::Topics).all(|known| known != *key)) {
        let Some(nearest) = nearest_topic_config(key) else {
            continue;
        };

        // Whoever typed `retention.hours=1` must not go on with `retention.ms=1`.
        let unit = if nearest.ends_with(".ms") {
            " Give its value a unit, as in 12h."
        } else {
            ""
        };
        ui.add_hints([format!("The nearest topic config to '{key}' is '{nearest}'.{unit}")]);
    }
}

fn nearest_topic_config(key: &str) -> Option<&'static str> {
    let names: Vec<_> = names_for(EntityType::Topics).collect();

    nearest_config(key, &names)
}

/// The name that `key` is a typo of, or else the shortest that has all its words. Similar spelling is not enough:
/// `log.retention.ms` is the brokers' name for `retention.ms`, and not a typo of `local.retention.ms`.
pub fn nearest_config<'a>(key: &str, names: &[&'a str]) -> Option<&'a str> {
    let nearest = |key| corrected(key, names.iter().copied()).or_else(|| shortest_with_words_of(key, names));

    nearest(key).or_else(|| nearest(key.strip_prefix("log.")?))
}

fn shortest_with_words_of<'a>(key: &str, names: &[&'a str]) -> Option<&'a str> {
    let in_milliseconds = |word| match word {
        "days" | "hours" | "minutes" | "seconds" => "ms",
        other => other,
    };
    let words: Vec<_> = key.split(['.', '-', '_']).map(in_milliseconds).collect();
    let has_all_words = |name: &&str| words.iter().all(|word| name.split('.').any(|part| part == *word));

    names
        .iter()
        .copied()
        .filter(has_all_words)
        .min_by_key(|name| name.len())
}

/// The help of `--add-config`.
pub const ADD_CONFIG_HELP: &str = "\
Configurations to set: k1=v1,k2=[v1,v2],k3=v3. Values that contain commas need brackets. Names:\n\
topics: cleanup.policy, compression.gzip.level, compression.lz4.level, compression.type, \
compression.zstd.level, delete.retention.ms, file.delete.delay.ms, flush.messages, flush.ms, \
follower.replication.throttled.replicas, index.interval.bytes, leader.replication.throttled.replicas, \
local.retention.bytes, local.retention.ms, max.compaction.lag.ms, max.message.bytes, \
message.timestamp.after.max.ms, message.timestamp.before.max.ms, message.timestamp.type, \
min.cleanable.dirty.ratio, min.compaction.lag.ms, min.insync.replicas, preallocate, remote.log.copy.disable, \
remote.log.delete.on.disable, remote.storage.enable, retention.bytes, retention.ms, segment.bytes, \
segment.index.bytes, segment.jitter.ms, segment.ms, unclean.leader.election.enable\n\
brokers: background.threads, compression.gzip.level, compression.lz4.level, compression.type, \
compression.zstd.level, config.providers, cordoned.log.dirs, follower.fetch.last.tiered.offset.enable, \
follower.replication.throttled.rate, group.consumer.assignment.interval.ms, \
group.coordinator.cached.buffer.max.bytes, group.share.assignment.interval.ms, \
group.streams.assignment.interval.ms, leader.replication.throttled.rate, listener.security.protocol.map, \
listeners, log.cleaner.backoff.ms, log.cleaner.dedupe.buffer.size, log.cleaner.delete.retention.ms, \
log.cleaner.io.buffer.load.factor, log.cleaner.io.buffer.size, log.cleaner.io.max.bytes.per.second, \
log.cleaner.max.compaction.lag.ms, log.cleaner.min.cleanable.ratio, log.cleaner.min.compaction.lag.ms, \
log.cleaner.threads, log.cleanup.policy, log.flush.interval.messages, log.flush.interval.ms, \
log.index.interval.bytes, log.index.size.max.bytes, log.local.retention.bytes, log.local.retention.ms, \
log.message.timestamp.after.max.ms, log.message.timestamp.before.max.ms, log.message.timestamp.type, \
log.preallocate, log.retention.bytes, log.retention.ms, log.roll.jitter.ms, log.roll.ms, log.segment.bytes, \
log.segment.delete.delay.ms, max.connection.creation.rate, max.connections, max.connections.per.ip, \
max.connections.per.ip.overrides, message.max.bytes, metric.reporters, min.insync.replicas, num.io.threads, \
num.network.threads, num.recovery.threads.per.data.dir, num.replica.fetchers, principal.builder.class, \
producer.id.expiration.ms, remote.fetch.max.wait.ms, remote.list.offsets.request.timeout.ms, \
remote.log.index.file.cache.total.size.bytes, remote.log.manager.copier.thread.pool.size, \
remote.log.manager.copy.max.bytes.per.second, remote.log.manager.expiration.thread.pool.size, \
remote.log.manager.fetch.max.bytes.per.second, remote.log.manager.follower.thread.pool.size, \
remote.log.reader.threads, replica.alter.log.dirs.io.max.bytes.per.second, sasl.enabled.mechanisms, \
sasl.jaas.config, sasl.kerberos.kinit.cmd, sasl.kerberos.min.time.before.relogin, \
sasl.kerberos.principal.to.local.rules, sasl.kerberos.service.name, sasl.kerberos.ticket.renew.jitter, \
sasl.kerberos.ticket.renew.window.factor, sasl.login.refresh.buffer.seconds, \
sasl.login.refresh.min.period.seconds, sasl.login.refresh.window.factor, sasl.login.refresh.window.jitter, \
sasl.mechanism.inter.broker.protocol, share.coordinator.cached.buffer.max.bytes, ssl.cipher.suites, \
ssl.client.auth, ssl.enabled.protocols, ssl.endpoint.identification.algorithm, ssl.engine.factory.class, \
ssl.key.password, ssl.keymanager.algorithm, ssl.keystore.certificate.chain, ssl.keystore.key, \
ssl.keystore.location, ssl.keystore.password, ssl.keystore.type, ssl.protocol, ssl.provider, \
ssl.secure.random.implementation, ssl.trustmanager.algorithm, ssl.truststore.certificates, \
ssl.truststore.location, ssl.truststore.password, ssl.truststore.type, \
transaction.partition.verification.enable, unclean.leader.election.enable\n\
users: SCRAM-SHA-256, SCRAM-SHA-512, consumer_byte_rate, controller_mutation_rate, producer_byte_rate, \
request_percentage\n\
clients: consumer_byte_rate, controller_mutation_rate, producer_byte_rate, request_percentage\n\
ips: connection_creation_rate\n\
client-metrics: interval.ms, match, metrics\n\
groups: consumer.assignment.interval.ms, consumer.heartbeat.interval.ms, consumer.session.timeout.ms, \
share.assignment.interval.ms, share.auto.offset.reset, share.delivery.count.limit, \
share.heartbeat.interval.ms, share.isolation.level, share.partition.max.record.locks, \
share.record.lock.duration.ms, share.renew.acknowledge.enable, share.session.timeout.ms, \
streams.assignment.interval.ms, streams.heartbeat.interval.ms, streams.initial.rebalance.delay.ms, \
streams.num.standby.replicas, streams.session.timeout.ms";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_brokers_name_or_another_unit_leads_to_the_topic_config() {
        for key in ["log.retention.ms", "log.retention.hours", "retention", "retention.sm"] {
            assert_eq!(nearest_topic_config(key), Some("retention.ms"), "{key}");
        }

        assert_eq!(nearest_topic_config("log.retention.bytes"), Some("retention.bytes"));
        assert_eq!(nearest_topic_config("message.max.bytes"), Some("max.message.bytes"));
        assert_eq!(nearest_topic_config("message.format.version"), None);
    }
}
