//! Handles the settings that name Java classes. kt has built-in equivalents for some of Kafka's own classes, and
//! reports an error or a warning for any other class.
//!
//! The classes of `sasl.*` and `ssl.*` belong to [`super::security`]. Serializers have no effect, because the tools
//! replace them, as Kafka's do.

use super::config_def;
use super::error::ApiError;
use super::props::Properties;

pub(crate) const ROUND_ROBIN_PARTITIONER: &str = "org.apache.kafka.clients.producer.RoundRobinPartitioner";

/// Says that `class` cannot be run. `advice` is a sentence that says what to do.
pub fn cannot_run(class: &str, advice: &str) -> String {
    format!("{class} is a Java class, which kt cannot run, because it has no JVM. {advice}")
}

/// The `ConfigException` for a setting that names a class which kt cannot run.
pub fn in_setting(key: &str, class: &str, advice: &str) -> ApiError {
    config_def::invalid(key, class, &cannot_run(class, advice))
}

/// Returns a warning for each interceptor and metrics reporter in the properties. kt's clients run without them.
pub fn left_out(props: &Properties) -> Vec<String> {
    /// This reporter needs no warning, because it only offers metrics to those who connect to the JVM.
    const JMX_REPORTER: &str = "org.apache.kafka.common.metrics.JmxReporter";
    let mut warnings = Vec::new();
    for (key, advice) in [
        (
            "interceptor.classes",
            "It is ignored. Remove the setting, or use Kafka's own script if the records need the class.",
        ),
        (
            "metric.reporters",
            "It is ignored. Remove the setting; it does not affect the records.",
        ),
    ] {
        let classes = config_def::list(props.get(key).unwrap_or_default());
        let ignored = classes.iter().filter(|class| *class != JMX_REPORTER);
        warnings.extend(ignored.map(|class| format!("{key}: {}", cannot_run(class, advice))));
    }
    warnings
}

/// Fails if a setting names a partitioner class that kt cannot run. Other settings pass.
pub(crate) fn check(key: &str, value: &str) -> Result<(), ApiError> {
    if key != "partitioner.class" {
        return Ok(());
    }

    for class in config_def::list(value) {
        let advice = match class.as_str() {
            // kt has a built-in equivalent of this class.
            ROUND_ROBIN_PARTITIONER => continue,
            "org.apache.kafka.clients.producer.internals.DefaultPartitioner" => {
                "Kafka 4.0 dropped it, too. Remove the setting: the default partitioner replaces it."
            }
            "org.apache.kafka.clients.producer.UniformStickyPartitioner" => {
                "Kafka 4.0 dropped it, too. Set partitioner.ignore.keys=true instead."
            }
            _ => {
                "Remove the setting to partition by key, or give each record its partition with \
                 'kt console-producer --input-format jsonl'."
            }
        };
        return Err(in_setting(key, &class, advice));
    }
    Ok(())
}

/// The assignors of classic groups that are built in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Assignor {
    Range,
    RoundRobin,
    /// Both of Kafka's sticky assignors. It rebalances cooperatively, because librdkafka has no eager sticky assignor.
    Sticky,
}

/// Finds an assignor by its class, or by librdkafka's name for it.
///
/// # Errors
/// It is not one of Kafka's.
pub fn assignor(class: &str) -> Result<Assignor, ApiError> {
    match class
        .strip_prefix("org.apache.kafka.clients.consumer.")
        .unwrap_or(class)
    {
        "RangeAssignor" | "range" => Ok(Assignor::Range),
        "RoundRobinAssignor" | "roundrobin" => Ok(Assignor::RoundRobin),
        "StickyAssignor" | "CooperativeStickyAssignor" | "cooperative-sticky" => Ok(Assignor::Sticky),
        _ => Err(in_setting(
            "partition.assignment.strategy",
            class,
            "Use RangeAssignor, RoundRobinAssignor or CooperativeStickyAssignor of org.apache.kafka.clients.consumer.",
        )),
    }
}
