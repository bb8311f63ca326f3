use super::*;
use crate::settings::tests::{props, standalone};

const SINK: &str = "name=a\nconnector.class=FileStreamSink\ntopics=t\n";

fn errors(worker: &str, lines: &str) -> Vec<String> {
    let given = Given {
        props: props(&format!("{SINK}{lines}")),
        nulls: Vec::new(),
    };
    let report = validate(&given, &standalone(worker).unwrap()).unwrap();
    report.errors().into_iter().map(str::to_owned).collect()
}

#[test]
fn each_mistake_has_kafkas_words() {
    assert_eq!(
        errors("", "transforms=a\ntransforms.a.type=Filter\nvalue.converter=Json"),
        [""; 0]
    );
    for (lines, expected) in [
        (
            "tasks.max=0",
            "Invalid value 0 for configuration tasks.max: Value must be at least 1",
        ),
        ("topics=a,a", "Configuration 'topics' values must not be duplicated."),
        (
            "key.converter=x.Y",
            "Invalid value x.Y for configuration key.converter: Class x.Y could not be found.",
        ),
        (
            "transforms=a",
            "Missing required configuration \"transforms.a.type\" which has no default value.",
        ),
        (
            "predicates=p\npredicates.p.type=Filter",
            "Class class org.apache.kafka.connect.transforms.Filter does not implement the Predicate interface",
        ),
        (
            "errors.deadletterqueue.topic.name=t",
            "The DLQ topic 't' may not be included in the list of topics ('topics=[t]') consumed by the connector",
        ),
    ] {
        assert_eq!(errors("", lines), [expected]);
    }
}

#[test]
fn so_have_the_mistakes_in_a_mirrors_own_keys() {
    for (lines, expected) in [
        (
            "topics.exclude=a,",
            "Configuration 'topics.exclude' values must not be empty.",
        ),
        (
            "replication.policy.class=x",
            "Invalid value x for configuration replication.policy.class: Class x could not be found.",
        ),
        (
            "metric.names.formats=x",
            "Invalid value x for configuration metric.names.formats: String must be one of: legacy, new",
        ),
        (
            "emit.offset-syncs.enabled=false\noffset-syncs.topic.location=target",
            "MirrorSourceConnector can't setup offset-syncs feature while emit.offset-syncs.enabled set to false",
        ),
    ] {
        assert_eq!(
            errors(
                "",
                &format!("connector.class=MirrorSource\nsource.cluster.alias=a\n{lines}")
            ),
            [expected]
        );
    }
}

#[test]
fn the_policy_decides_about_overrides() {
    let overrides = "consumer.override.sasl.mechanism=PLAIN\nconsumer.override.group.id=g";
    let refused = |policy| errors(&format!("connector.client.config.override.policy={policy}"), overrides).len();
    let listed = "Allowlist\nconnector.client.config.override.allowlist=group.id, sasl.mechanism";
    assert_eq!(
        ["All", "Principal", "None", "Allowlist", listed].map(refused),
        [0, 1, 2, 2, 0]
    );
}

#[test]
fn an_error_that_quotes_the_config_hides_its_secrets() {
    let given = Given {
        props: props("name=a\nconnection.password=hunter2"),
        nulls: Vec::new(),
    };
    let message = accept(given, &standalone("").unwrap()).unwrap_err().message.unwrap();
    assert!(
        message.contains("connection.password=[hidden]") && message.contains("name=a"),
        "{message}"
    );
}
