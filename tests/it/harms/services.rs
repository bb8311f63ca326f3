//! The harms of `kt apply`, the schema registry, dead letters and SQL jobs.

use super::Row;
use crate::support::free_ports;
use crate::support::session::Session;
use crate::support::user::User;

/// Each topic has a record that is a month old. The files change these topics, or add an ACL.
const ADOPTED: &str = r#"kt topics create log --config retention.ms=-1
    kt topics create table --config cleanup.policy=compact --config retention.ms=-1
    for name in log table; do
        echo "{\"key\":\"k\",\"value\":{\"n\":1},\"timestamp\":$((($(date +%s) - 2592000) * 1000))}" | kt produce $name --input-format jsonl
    done
    kt configs unset table retention.ms
    file() { echo "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: $2}, spec: {$3}}" > $1.yaml; }
    file whole log 'config: {retention.ms: -1, compression.type: zstd}'
    file no-retention log 'config: {compression.type: zstd}'
    file named log 'config: {retention.ms: 604800000}'
    file no-policy table 'partitions: 1'
    file grown table 'partitions: 2, config: {cleanup.policy: compact}'
    user() { echo "{apiVersion: kafka.strimzi.io/v1, kind: KafkaUser, metadata: {name: shop}, spec: {authorization:
        {type: simple, acls: [{resource: {type: topic, name: '$2'}, operations: [Read], type: deny}]}}}" > $1.yaml; }
    user exact pii
    user glob 'pii*'"#;

const CONFIGS: &str = "kt configs describe --entity-type topics";

/// The key of each dead letter has a newer value. `closed` is compacted, and may be written, but not read.
const DEAD_LETTERS: &str = r#"kt topics create prices closed --config cleanup.policy=compact
    for name in plain prices closed; do
        printf 'k:old\nk:new\n' | kt produce $name -K :
        echo k:old | kt produce dlq -K : -H dead-letter-topic=$name -H dead-letter-partition=0 -H dead-letter-offset=0
    done
    kt acls add --topic plain --topic closed --allow-principal User:ANONYMOUS --operation Write --operation DescribeConfigs"#;

const WITHOUT_SUPER_USER: &str =
    "--topic plain --topic dlq --override super.users=User:nobody --override allow.everyone.if.no.acl.found=true";

const SUBJECT: &str = r#"echo '{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}' > a.avsc
    kt schema register orders-value a.avsc"#;

pub const ROWS: &[Row] = &[
    // The record is too young to be deleted at once.
    Row {
        id: "unnamed-retention",
        broker: "",
        setup: r#"kt topics create young empty --config retention.ms=-1; echo v | kt produce young
            for name in young empty; do
                echo "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: $name}, spec: {partitions: 1}}" > $name.yaml
            done"#,
        harmful: "kt apply young.yaml",
        has_dry_run: true,
        state: CONFIGS,
        healthy: "kt apply empty.yaml",
    },
    Row {
        id: "unnamed-retention",
        broker: "",
        setup: ADOPTED,
        harmful: "kt apply no-retention.yaml",
        has_dry_run: true,
        state: CONFIGS,
        healthy: "kt apply whole.yaml",
    },
    Row {
        id: "unnamed-retention",
        broker: "",
        setup: ADOPTED,
        harmful: "kt apply no-policy.yaml",
        has_dry_run: true,
        state: CONFIGS,
        healthy: "kt apply named.yaml",
    },
    Row {
        id: "split-keys",
        broker: "",
        setup: ADOPTED,
        harmful: "kt apply grown.yaml",
        has_dry_run: true,
        state: "kt topics describe table",
        healthy: "kt apply whole.yaml",
    },
    Row {
        id: "useless-acl",
        broker: "",
        setup: ADOPTED,
        harmful: "kt apply glob.yaml",
        has_dry_run: true,
        state: "kt acls list",
        healthy: "kt apply exact.yaml",
    },
    Row {
        id: "unmatched-guard",
        broker: "",
        setup: ADOPTED,
        harmful: "kt apply named.yaml --keep-config retention.ms,segment.ms",
        has_dry_run: true,
        state: CONFIGS,
        healthy: "kt apply no-retention.yaml --keep-config 'retention.*' --keep-config segment.ms",
    },
    Row {
        id: "overwritten-values",
        broker: WITHOUT_SUPER_USER,
        setup: DEAD_LETTERS,
        harmful: "kt dead-letters resend dlq --origin closed",
        has_dry_run: true,
        state: "kt get-offsets --topic closed",
        healthy: "kt dead-letters resend dlq --origin plain",
    },
    Row {
        id: "expired-records",
        broker: "--topic week --topic kept:1:retention.ms=-1",
        setup: ADOPTED,
        harmful: "kt sql --stop-at-end 'INSERT INTO week SELECT * FROM log'",
        has_dry_run: false,
        state: "kt get-offsets --topic week",
        healthy: "kt sql --stop-at-end 'INSERT INTO kept SELECT * FROM log;
            CREATE STREAM day WITH (RETENTION_MS=86400000) AS SELECT * FROM log'",
    },
    Row {
        id: "different-topic",
        broker: "--topic t --topic week",
        setup: r#"echo '{"n":1}' | kt produce t"#,
        harmful: "kt sql --stop-at-end 'CREATE STREAM week WITH (RETENTION_MS=-1) AS SELECT * FROM t'",
        has_dry_run: false,
        state: "kt get-offsets --topic week",
        healthy: "kt sql --stop-at-end 'CREATE STREAM ever WITH (RETENTION_MS=-1) AS SELECT * FROM t'",
    },
    Row {
        id: "unfilled-table",
        broker: "--topic t --topic people",
        setup: r#"echo 'k:{"n":1}' | kt produce t -K :
            echo "CREATE TABLE p (n BIGINT) WITH (KAFKA_TOPIC='people', VALUE_FORMAT='JSON');" | tee inner.sql > left.sql
            echo 'CREATE STREAM named AS SELECT t.n FROM t JOIN p ON t.n = p.n' >> inner.sql
            echo 'CREATE STREAM strangers AS SELECT t.n FROM t LEFT JOIN p ON t.n = p.n WHERE p.n IS NULL' >> left.sql"#,
        harmful: "kt sql --stop-at-end -f inner.sql",
        has_dry_run: false,
        state: "kt topics list",
        healthy: "kt sql --stop-at-end -f left.sql",
    },
];

#[test]
fn each_harm_is_refused_unless_accepted() {
    for row in ROWS {
        if cfg!(feature = "sql") || !row.harmful.starts_with("kt sql") {
            super::walk(std::slice::from_ref(row));
        }
    }
}

#[test]
fn apply_asks_once_before_a_loss_that_its_file_names() {
    let (user, _broker) = User::with_broker("");
    user.succeed(ADOPTED);
    let before = user.succeed(CONFIGS);

    user.fail(
        "kt apply no-retention.yaml --plan plan.json",
        "write retention.ms: 604800000 there",
    );
    assert!(!user.path("plan.json").exists());

    let mut session = Session::start(user.command("kt apply named.yaml"));
    let shown = session.wait_for("This cannot be undone. Continue?");
    assert_eq!(shown.matches("loses 1 record").count(), 1, "{shown}");

    session.press("n\n");
    session.wait_for("nothing was changed");
    assert_eq!(user.succeed(CONFIGS), before);
}

#[test]
fn a_replay_without_the_topics_configs_sends_what_has_no_newer_value() {
    let (user, _broker) = User::with_broker(WITHOUT_SUPER_USER);
    user.succeed(DEAD_LETTERS);
    user.succeed(
        "echo other:v | kt produce prices -K : &&
         echo other:v | kt produce dlq -K : -H dead-letter-topic=prices -H dead-letter-partition=0 -H dead-letter-offset=2 &&
         kt acls add --topic prices --allow-principal User:ANONYMOUS --operation Write --operation Read",
    );

    user.fail(
        "kt dead-letters resend dlq --origin prices",
        "--accept overwritten-values",
    );
    assert_eq!(user.succeed("kt consume prices --jq .value"), "old\nnew\nv\nv\n");
}

#[test]
fn a_check_of_a_mistyped_subject_fails_and_a_new_subject_passes() {
    let port = free_ports(1)[0];
    let (user, _broker) = User::with_broker(&format!("--schema-registry={port}"));
    let run = |line: &str| format!("export SCHEMA_REGISTRY_URL=http://127.0.0.1:{port}; {line}");
    user.succeed(&run(SUBJECT));

    for subject in ["orders", "ordres", "order-value", "Orders_value"] {
        let check = run(&format!("kt schema check a.avsc --subject {subject}"));

        user.fail(&check, "Did you mean orders-value?");
        user.succeed(&format!("{check} --accept unmatched-guard"));
    }
    for subject in ["orders-value", "orders-key", "orders-v2-value", "payments-value"] {
        user.succeed(&run(&format!("kt schema check a.avsc --subject {subject}")));
    }

    user.fail(&run("kt schema config orders --set FULL"), "--accept unmatched-guard");
    user.succeed(&run("kt schema config payments-value --set FULL"));
    user.fail("kt schema check a.avsc --against missing.avsc a.avsc", "missing.avsc");
}

#[test]
fn an_expectation_with_a_mistyped_field_fails() {
    let (user, _broker) = User::with_broker("--topic t --topic empty");
    user.succeed(r#"echo '{"status":"failed","ship":{"city":"Bonn"},"note":null}' | kt produce t -H trace=1"#);

    for filter in [
        "value.stauts=failed",
        "value.ship.cty=Bonn",
        "value.city=Bonn",
        "value.ship.status=failed",
        "key.status=failed",
        r#".city == "Bonn""#,
        "header.Trace=1",
        r#".ship.city == "Bonn" and .statuss == "failed""#,
    ] {
        let line = format!("kt expect t --none --filter '{filter}'");

        user.fail(&line, "--accept unmatched-guard");
        user.succeed(&format!("{line} --accept unmatched-guard"));
    }
    user.fail("kt expect t --filter 'value.stauts!=failed'", "Did you mean status?");
    user.fail(
        "kt expect t --none --filter value.city=Bonn",
        "Did you mean value.ship.city?",
    );

    for filter in [
        "value.error=1",
        "value.error.city=Bonn",
        r#".ship | .city == "Kiel""#,
        "value.note=1",
        "value.status=paid",
        r#".status == "a.stauts""#,
    ] {
        user.succeed(&format!("kt expect t --none --filter '{filter}'"));
    }
    user.succeed("kt expect empty --none --filter value.stauts=failed");
}

#[test]
fn apply_counts_no_offsets_that_compaction_has_emptied_and_keeps_an_omitted_policy() {
    let (user, _broker) = User::with_broker("");
    user.succeed(
        "kt topics create c --config cleanup.policy=compact && printf 'a:1\\na:2\\na:3\\n' | kt produce c -K : && \
         kt broker-ctl compact c",
    );
    let file = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata:\n  name: c\nspec:\n  partitions: 1\n  \
                config:\n    retention.ms: 2592000000\n";

    user.write("c.yaml", file);
    user.fail("kt apply c.yaml --dry-run", "omits the cleanup.policy of topic c");

    user.write("c.yaml", format!("{file}    cleanup.policy: delete\n"));
    let output = user.succeed("kt apply c.yaml --dry-run 2>&1");
    assert!(!output.contains("loses"), "{output}");
}

#[test]
fn apply_keeps_the_history_that_an_omitted_compaction_lag_protects() {
    let (user, _broker) = User::with_broker("");
    user.succeed(
        "kt topics create c --config cleanup.policy=compact --config min.compaction.lag.ms=365d && \
         printf 'a:1\\na:2\\n' | kt produce c -K :",
    );
    let file = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata:\n  name: c\nspec:\n  partitions: 1\n  \
                config:\n    cleanup.policy: compact\n";

    user.write("c.yaml", file);
    user.fail("kt apply c.yaml", "write min.compaction.lag.ms: 0");
    user.fail("kt configs unset c min.compaction.lag.ms", "--accept unnamed-retention");

    user.write("c.yaml", format!("{file}    min.compaction.lag.ms: 0\n"));
    user.succeed("kt apply c.yaml");
}
