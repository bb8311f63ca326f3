//! Finds the requests that brokers keep refusing, from their JMX metrics. The metrics do not name the client.

use std::collections::BTreeSet;
use std::fmt;

use kt_client::wording::brief;
use kt_formats::printable;

use super::{Id, StatusFinding, Subjects};
use crate::broker_load::{BrokerLoad, Load};

/// The requests with which applications write, join and commit. Only these requests can raise an alarm.
const ALARM_REQUESTS: &[&str] = &[
    "Produce",
    "InitProducerId",
    "AddPartitionsToTxn",
    "AddOffsetsToTxn",
    "TxnOffsetCommit",
    "EndTxn",
    "FindCoordinator",
    "JoinGroup",
    "SyncGroup",
    "Heartbeat",
    "ConsumerGroupHeartbeat",
    "ShareGroupHeartbeat",
    "StreamsGroupHeartbeat",
    "OffsetCommit",
];

/// Read requests never raise an alarm, because tools with few permissions, including kt, have them refused all the
/// time.
const READ_REQUESTS: &[&str] = &["Metadata", "Fetch"];

const CHECK_ACLS: &str = "The brokers' authorizer log names the user and the resource.";
const CHECK_INSTANCE_IDS: &str = "Give each consumer its own group.instance.id.";
const CHECK_FENCING: &str = "Give each producer its own transactional.id, and commit within transaction.timeout.ms.";

/// Java's producer splits a batch that is too large and sends it again, so this error alone does not show a failure.
/// Its finding is only a risk.
const TOO_LARGE: &str = "MESSAGE_TOO_LARGE";

/// The errors that repeating the request does not overcome, with their usual remedies.
const ERRORS: &[(&str, &str)] = &[
    ("CLUSTER_AUTHORIZATION_FAILED", CHECK_ACLS),
    ("TOPIC_AUTHORIZATION_FAILED", CHECK_ACLS),
    ("GROUP_AUTHORIZATION_FAILED", CHECK_ACLS),
    ("TRANSACTIONAL_ID_AUTHORIZATION_FAILED", CHECK_ACLS),
    (
        "INVALID_RECORD",
        "Look for records without a key for a compacted topic. The brokers' logs name the partition.",
    ),
    (
        "INVALID_TIMESTAMP",
        "Compare the records' timestamps with the topic's message.timestamp.* limits.",
    ),
    (
        TOO_LARGE,
        "Raise the topic's max.message.bytes, or send smaller batches.",
    ),
    (
        "RECORD_LIST_TOO_LARGE",
        "Raise the topic's segment.bytes, or send smaller batches.",
    ),
    (
        "INVALID_TRANSACTION_TIMEOUT",
        "Lower transaction.timeout.ms to the brokers' transaction.max.timeout.ms.",
    ),
    ("PRODUCER_FENCED", CHECK_FENCING),
    ("INVALID_PRODUCER_EPOCH", CHECK_FENCING),
    (
        "UNSUPPORTED_ASSIGNOR",
        "Set group.remote.assignor to one of the brokers' group.consumer.assignors.",
    ),
    (
        "INVALID_REGULAR_EXPRESSION",
        "Write the subscription's pattern in RE2/J syntax.",
    ),
    (
        "INVALID_SESSION_TIMEOUT",
        "Keep session.timeout.ms within the brokers' group.*.session.timeout.ms.",
    ),
    (
        "INCONSISTENT_GROUP_PROTOCOL",
        "Give a group's members a common partition.assignment.strategy.",
    ),
    (
        "GROUP_MAX_SIZE_REACHED",
        "Run fewer consumers, or raise the brokers' limit on a group's size.",
    ),
    ("FENCED_INSTANCE_ID", CHECK_INSTANCE_IDS),
    ("UNRELEASED_INSTANCE_ID", CHECK_INSTANCE_IDS),
    (
        "OFFSET_METADATA_TOO_LARGE",
        "Commit less metadata, or raise offset.metadata.max.bytes.",
    ),
    (
        "INVALID_COMMIT_OFFSET_SIZE",
        "Raise max.message.bytes of __consumer_offsets.",
    ),
    ("UNKNOWN_SERVER_ERROR", "The brokers' logs have the exception."),
];

/// An alarm needs both this count and the rate below, so that a single mistyped command raises none. The rate alone is
/// not enough, because a new meter begins with the rate of its first five seconds.
const ALARM_COUNT: f64 = 10.0;
const ALARM_PER_MINUTE: f64 = 4.0;

/// An error counts as recent down to this rate, which is what remains of a single error after a minute and a half. The
/// threshold is low because an application in a crash loop sends few requests.
const RECENT_PER_MINUTE: f64 = 0.2;

/// Whether the rules need the metric of an error.
pub(crate) fn is_refusal(request: &str, error: &str) -> bool {
    (ALARM_REQUESTS.contains(&request) || READ_REQUESTS.contains(&request))
        && ERRORS.iter().any(|(name, _)| *name == error)
}

/// One kind of refusal, on all brokers together.
struct Refusal {
    id: Id,
    /// What is refused, in words that continue "the brokers refuse".
    what: String,
    advice: &'static str,
    command: String,
    total: Total,
}

#[derive(Default)]
struct Total {
    /// The names of the refused requests, or of the listeners on which authentication has failed.
    names: BTreeSet<String>,
    brokers: BTreeSet<i32>,
    count: f64,
    per_minute: f64,
}

impl Total {
    fn add_if_recent(&mut self, broker: i32, name: &str, count: f64, per_minute: f64) {
        if per_minute >= RECENT_PER_MINUTE {
            self.names.insert(printable::line(name).into_owned());
            self.brokers.insert(broker);
            self.count += count;
            self.per_minute += per_minute;
        }
    }

    fn names(&self) -> String {
        brief(&self.names.iter().collect::<Vec<_>>())
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:.1} per minute)", self.what, self.total.per_minute)
    }
}

pub(super) fn find(loads: &[BrokerLoad]) -> Vec<StatusFinding> {
    let mut lasting = refusals(loads, ALARM_REQUESTS);
    lasting.retain(|refusal| refusal.total.count >= ALARM_COUNT && refusal.total.per_minute >= ALARM_PER_MINUTE);

    let findings = lasting.iter().map(|refusal| {
        let brokers = Subjects::Nodes(refusal.total.brokers.iter().copied().collect());

        StatusFinding::new(refusal.id, format!("the brokers refuse {refusal}"), brokers)
            .with_advice(format!("{} This shows whether the count still rises:", refusal.advice))
            .with_command(&refusal.command)
    });
    findings.collect()
}

/// Describes every recent refusal that may concern an application. The caller excludes reads if kt's own reads have
/// been refused.
pub(crate) fn recent(loads: &[BrokerLoad], includes_reads: bool) -> Vec<String> {
    let mut requests = ALARM_REQUESTS.to_vec();
    if includes_reads {
        requests.extend(READ_REQUESTS);
    }

    refusals(loads, &requests).iter().map(ToString::to_string).collect()
}

/// All recent refusals of these requests, and the failed authentications, the most frequent first.
fn refusals(loads: &[BrokerLoad], requests: &[&str]) -> Vec<Refusal> {
    let mut found = vec![failed_authentications(loads)];
    found.extend(
        ERRORS
            .iter()
            .map(|(error, advice)| refusal_with_error(loads, requests, error, advice)),
    );

    found.retain(|refusal| !refusal.total.brokers.is_empty());
    found.sort_by(|a, b| b.total.per_minute.total_cmp(&a.total.per_minute));
    found
}

fn refusal_with_error(loads: &[BrokerLoad], requests: &[&str], error: &str, advice: &'static str) -> Refusal {
    let mut total = Total::default();
    for (broker, load) in readable_loads(loads) {
        for rate in &load.errors {
            if rate.error == error && requests.contains(&rate.request.as_str()) {
                total.add_if_recent(broker, &rate.request, rate.count, rate.per_minute);
            }
        }
    }

    Refusal {
        id: if error == TOO_LARGE {
            Id::OversizedBatches
        } else {
            Id::RefusedRequests
        },
        what: format!("{} requests with {error}", total.names()),
        advice,
        command: format!("jmx 'kafka.network:name=ErrorsPerSec,error={error},*' --attributes Count"),
        total,
    }
}

fn failed_authentications(loads: &[BrokerLoad]) -> Refusal {
    const COMMAND: &str = "jmx 'kafka.server:type=socket-server-metrics,listener=*,networkProcessor=*' \
                           --attributes failed-authentication-total";

    let mut total = Total::default();
    for (broker, load) in readable_loads(loads) {
        for failures in &load.failed_authentications {
            total.add_if_recent(broker, &failures.listener, failures.count, failures.per_minute);
        }
    }

    Refusal {
        id: Id::RefusedRequests,
        what: format!("attempts to authenticate on the listener {}", total.names()),
        advice: "The brokers' logs name the host, and the fault in its credentials or its TLS handshake.",
        command: COMMAND.to_owned(),
        total,
    }
}

fn readable_loads(loads: &[BrokerLoad]) -> impl Iterator<Item = (i32, &Load)> {
    loads
        .iter()
        .filter_map(|entry| Some((entry.broker, entry.load.as_ref().ok()?)))
}

#[test]
fn repeated_failures_to_authenticate_are_an_alarm() {
    for (count, is_alarm) in [(3.0, false), (14.0, true)] {
        let failures = crate::broker_load::FailedAuthentications {
            listener: "SASL".to_owned(),
            count,
            per_minute: count * 2.0,
        };
        let load = Ok(Load {
            failed_authentications: vec![failures],
            ..Load::default()
        });

        assert_eq!(find(&[BrokerLoad { broker: 1, load }]).len(), usize::from(is_alarm));
    }
}

#[test]
fn only_lasting_refusals_of_applications_are_an_alarm() {
    use crate::broker_load::ErrorRate;

    for (request, error, count, per_minute, is_alarm, is_recent) in [
        ("Produce", "INVALID_RECORD", 6.0, 2.5, true, true),
        ("EndTxn", "INVALID_PRODUCER_EPOCH", 160.0, 10.0, true, true),
        (
            "ConsumerGroupHeartbeat",
            "UNSUPPORTED_ASSIGNOR",
            160.0,
            10.0,
            true,
            true,
        ),
        // A producer that splits its batches.
        ("Produce", "MESSAGE_TOO_LARGE", 900.0, 60.0, false, true),
        // A single mistake, one that has been corrected, a tool, and a change of leaders.
        ("Produce", "INVALID_RECORD", 1.0, 12.0, false, true),
        ("Produce", "INVALID_RECORD", 900.0, 0.01, false, false),
        ("Metadata", "TOPIC_AUTHORIZATION_FAILED", 900.0, 60.0, false, true),
        ("Produce", "NOT_LEADER_OR_FOLLOWER", 900.0, 60.0, false, false),
    ] {
        let rate = ErrorRate {
            request: request.to_owned(),
            error: error.to_owned(),
            count,
            per_minute,
        };
        let load = Load {
            errors: vec![rate],
            ..Load::default()
        };
        let loads = [1, 2].map(|broker| BrokerLoad {
            broker,
            load: Ok(load.clone()),
        });

        let (alarms, risks): (Vec<_>, Vec<_>) = find(&loads).into_iter().partition(StatusFinding::is_problem);
        assert_eq!(alarms.len(), usize::from(is_alarm), "{load:?}");
        assert_eq!(risks.len(), usize::from(error == "MESSAGE_TOO_LARGE"), "{load:?}");
        assert_eq!(recent(&loads, true).len(), usize::from(is_recent), "{load:?}");
    }
}
