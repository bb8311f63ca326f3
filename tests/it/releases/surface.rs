//! Holds the tables of `kt` against tests/kafka/surface.txt, which `just follow-kafka` records. Each test lists all that
//! differs.

use kt::broker::config::describe::format_value;
use kt::broker::config::{BROKER_CONFIGS, GROUP_CONFIGS, TOPIC_CONFIGS, dynamic_keys};
use kt_formats::features::{Feature, MetadataVersion};
use kt_formats::wire::ErrorCode;

use crate::support::tools::java_program;

const SURFACE: &str = include_str!("../../kafka/surface.txt");

#[track_caller]
fn assert_all(kind: &str, holds: impl Fn(&[&str]) -> bool) {
    let facts = Vec::from_iter(
        SURFACE
            .lines()
            .filter_map(|line| line.strip_prefix(kind)?.strip_prefix('\t')),
    );
    assert!(!facts.is_empty(), "no {kind}");
    let lacking = facts
        .into_iter()
        .filter(|fact| !holds(&Vec::from_iter(fact.split('\t'))));
    let lacking = Vec::from_iter(lacking).join("\n");
    assert!(lacking.is_empty(), "kt lacks, of {kind}:\n{lacking}");
}

#[kt_needs::java]
#[test]
fn the_recording_is_that_of_the_followed_release() {
    let printed = java_program(&std::env::temp_dir(), "Surface.java", &[]);
    assert!(printed.out() == SURFACE, "run `just follow-kafka` {}", printed.err());
}

#[test]
fn apis() {
    let served = kt::broker::api::TABLE.iter().chain(kt::broker::api::CONTROLLER_TABLE);
    assert_all("api", |fact| {
        let mut rows = served
            .clone()
            .filter(|api| (api.key as i16).to_string() == fact[0])
            .peekable();
        // Kafka offers these only with a plugin.
        fact[1].contains("Telemetry")
            || (rows.peek().is_some() && rows.all(|api| api.versions.max.to_string() == fact[3]))
    });
}

#[test]
fn errors() {
    assert_all("error", |fact| {
        let code = ErrorCode::from(fact[0].parse::<i16>().unwrap());
        [code.name(), &code.exception_class(), code.message().trim_end()] == fact[1..]
    });
}

#[test]
fn features() {
    let version = |level: &str| MetadataVersion::from_level(level.parse().unwrap()).ok();
    assert_all("metadata", |fact| {
        version(fact[0]).is_some_and(|ours| ours.name() == fact[1] && ours.is_stable() == (fact[2] == "stable"))
    });
    assert_all("feature", |fact| {
        let both = Feature::by_name(fact[0]).zip(version(fact[2]));
        both.is_some_and(|(ours, since)| ours.default_level(since) >= fact[1].parse().unwrap())
    });
}

#[test]
fn configs_of_the_broker() {
    for (owner, table) in [
        ("broker", BROKER_CONFIGS),
        ("topic", TOPIC_CONFIGS),
        ("group", GROUP_CONFIGS),
    ] {
        assert_all(&format!("config\t{owner}"), |fact| {
            table.get(fact[0]).is_some_and(|key| {
                let default = format_value(&key.parse(key.default).unwrap());
                let is_dynamic = owner == "broker" && dynamic_keys::is_dynamic(key.name);
                format!("{:?}", key.kind).eq_ignore_ascii_case(fact[1])
                    && default.as_deref().unwrap_or("null") == fact[2]
                    && is_dynamic == fact.get(5).is_some()
            })
        });
    }
}

#[test]
fn properties_of_clients() {
    let table = include_str!("../../../src/client/config_def.rs");
    for client in ["admin", "producer", "consumer"] {
        assert_all(&format!("config\t{client}"), |fact| {
            let row = table
                .lines()
                .find(|line| line.contains(&format!("key(\"{}\"", fact[0])));
            row.is_some_and(|row| row.contains(", ALL,") || row.contains(&client.to_uppercase()))
        });
    }
}
