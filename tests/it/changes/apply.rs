//! `kt apply` and `kt export`.

use rand::SeedableRng;
use rand::rngs::StdRng;

use super::User;
use super::undo::any_change;

fn topic(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nmetadata:\n  name: {name}\nspec: {{{spec}}}\n"
    )
}

const ALICE: &str = "
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: alice}
spec:
  authentication: {type: scram-sha-512}
  quotas: {producerByteRate: 1024}
  authorization:
    type: simple
    acls:
      - resource: {type: topic, name: shop-, patternType: prefix}
        operations: [Read]
";

#[test]
fn only_real_changes_are_made_also_on_kafka_2_8() {
    for release in ["", "--as-version 2.8"] {
        let (user, _broker) = User::with_broker(&format!("--nodes 2 --topic shop-old --topic other {release}"));
        user.write(
            "k/topics.yaml",
            topic(
                "shop-orders",
                "partitions: 2, replicas: 1, config: {retention.ms: 5000, preallocate: 'TRUE'}",
            ),
        );
        user.write("k/users/alice.yml", ALICE);
        user.fail("kt apply k", "k/users/alice.yml, line 6: user alice needs a password");
        user.write("secrets/alice/password", "secret\n");
        let expected = "+ topic shop-orders: 2 partitions, 1 replica, preallocate=TRUE, retention.ms=5000\n\
                        + quota producer_byte_rate of user alice: 1024\n\
                        + password SCRAM-SHA-512 of user alice: (secret)\n\
                        + acl ALLOW User:alice READ of topic prefix shop-\n";
        let empty = user.state();
        assert_eq!(user.succeed("kt apply k --secrets secrets --dry-run"), expected);
        user.fail(
            "kt apply k --secrets secrets --check",
            "differs from the files by 4 changes",
        );
        assert_eq!(user.succeed("kt apply k --secrets secrets"), expected);
        assert_eq!(user.succeed("kt apply k && kt apply k --check"), "");
        user.succeed("kt undo");
        assert_eq!(user.state(), empty);
        user.succeed("kt undo 2 --dry-run; kt apply k --secrets secrets");

        user.write(
            "k/topics.yaml",
            topic(
                "shop-orders",
                "partitions: 3, replicas: 2, config: {retention.ms: 6000}",
            ),
        );
        let kinds = user.succeed("kt apply k --jq '.[].kind'");
        assert_eq!(kinds, "replicas\nreplicas\nconfig\nconfig\npartitions\n");
        user.succeed("kt apply k --check");

        user.succeed("kt acls add --topic x --allow-principal User:alice --allow-principal User:bob --operation Write");
        user.fail("kt apply k --prune", "--prune and a scope");
        let pruned = user.succeed("kt apply k --prune --topics 'shop-.*' --users alice --jq '.[].name'");
        assert_eq!(pruned, "shop-old\ntopic shop-old\ntopic x\n");
        assert_eq!(
            user.succeed("kt topics list; kt acls list x --jq '.[].principal'"),
            "other\nshop-orders\nUser:bob\n"
        );
    }
}

#[test]
fn a_bad_file_is_named_with_its_line_and_nothing_is_applied() {
    let (user, _broker) = User::with_broker("--topic wide:3");
    user.write("k/good.yaml", topic("good", ""));
    for (text, why) in [
        (
            topic("bad", "partitons: 2"),
            "k/z.yaml, line 6: spec has no key 'partitons'; did you mean 'partitions'?",
        ),
        (
            topic("bad", "config: {retention.ms: soon}"),
            "k/z.yaml, line 5: topic bad: Invalid value soon",
        ),
        (topic("bad", "replicas: 2"), "k/z.yaml, line 5: topic bad"),
        (
            topic("wide", "partitions: 2"),
            "k/z.yaml, line 5: topic wide has 3 partitions",
        ),
        (topic("wide", "replicas: 2"), "wide: a replication factor of 2"),
        (topic("good", ""), "is also in k/good.yaml, line 5"),
    ] {
        user.write("k/z.yaml", text);
        user.fail("kt apply k", why);
    }
    assert_eq!(user.succeed("kt topics list"), "wide\n");
}

#[test]
fn an_export_applies_without_a_change_and_rebuilds_a_cluster() {
    for seed in 0..2 {
        let (user, _broker) = User::with_broker("--nodes 2 --topic a:1:1 --topic b:2:2");
        let mut rng = StdRng::seed_from_u64(seed);
        let changes = Vec::from_iter((0..45).map(|_| format!("kt {}", any_change(&mut rng))));
        user.run(&changes.join("; "));
        let everything = "--prune --topics '.*' --users '.*'";
        assert_eq!(
            user.succeed(&format!("kt export k && kt apply k --check {everything}")),
            "",
            "seed {seed}"
        );
        user.fail("kt export k", "exists already");

        // Passwords cannot be exported.
        user.succeed(
            "kt export --topics '.*' > only.yaml && kt apply only.yaml --prune --users 'new-.*' && kt export k --force",
        );
        let (copy, _broker) = User::with_broker("--nodes 2");
        copy.succeed(&format!("kt apply {}", user.path("k").display()));
        assert_eq!(copy.succeed("kt export"), user.succeed("kt export"), "seed {seed}");
    }
}

/// A controller that loses its quorum for a moment, as on a busy machine, makes a change without answering.
#[test]
fn a_change_whose_answer_is_lost_counts_as_made() {
    let (user, _broker) = User::with_broker("--topic grown:1 --topic gone:1");
    user.succeed("kt configs alter --user old --add-config 'SCRAM-SHA-256=[password=p]'");
    let topic = |name: &str| {
        format!(
            "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {{name: {name}}}\n\
             spec: {{partitions: 2, replicas: 1, config: {{retention.ms: 60000}}}}\n"
        )
    };
    user.write("topics.yaml", topic("new") + &topic("grown"));
    for api in [
        "CreateTopics",
        "CreatePartitions",
        "DeleteTopics",
        "AlterUserScramCredentials",
    ] {
        user.succeed(&format!("kt broker-ctl drop {api} probability=0.7"));
    }
    let apply = "kt apply topics.yaml --prune --topics '.*' --users old";
    user.succeed(&format!("{apply} && kt broker-ctl heal && {apply} --check"));
    assert_eq!(user.succeed("kt topics list"), "grown\nnew\n");
}

#[test]
fn more_than_one_request_takes_is_applied() {
    let (user, _broker) = User::with_broker("");
    let rule = |n| format!("      - {{resource: {{type: group, name: g{n}}}, operations: [Read, Describe]}}\n");
    user.write(
        "alice.yaml",
        ALICE.replace("  authentication: {type: scram-sha-512}\n", "") + &String::from_iter((0..5100).map(rule)),
    );
    assert_eq!(
        user.succeed("kt apply alice.yaml --jq length && kt apply alice.yaml --check"),
        "10202\n"
    );
}

#[cfg(feature = "schemas")]
#[test]
fn schemas_are_registered_after_those_that_they_refer_to() {
    let port = crate::support::free_port_range(1);
    let (user, _broker) = User::with_broker(&format!("--schema-registry={port}"));
    let kt = |line: &str| format!("SCHEMA_REGISTRY_URL=http://127.0.0.1:{port} kt {line}");
    let subject = |name: &str, spec: &str| {
        format!(
            "---\napiVersion: schemaregistry.jikkou.io/v1\nkind: SchemaRegistrySubject\nmetadata: {{name: {name}}}\nspec: {spec}\n"
        )
    };
    let order = subject(
        "a-order",
        "\n  schema: '[\"null\", \"Id\"]'\n  references: [{name: Id, subject: z-id, version: 1}]",
    );
    user.write(
        "k/s.yaml",
        order + &subject("z-id", "\n  compatibilityLevel: full\n  schema: {$ref: id.avsc}"),
    );
    user.write("k/id.avsc", r#"{"type":"fixed","name":"Id","size":4}"#);
    let expected =
        "~ compatibility z-id: BACKWARD -> FULL\n+ schema z-id: a first version\n+ schema a-order: a first version\n";
    assert_eq!(user.succeed(&kt("apply k")), expected);
    user.succeed(
        &[
            kt("apply k --check"),
            kt("export out"),
            kt("apply out --check --prune --subjects '.*'"),
        ]
        .join(" && "),
    );
    user.write("k/id.avsc", "\"string\"");
    user.fail(&kt("apply k"), "k/s.yaml, line 11: the schema is not compatible");
    user.write("t.yaml", topic("t", ""));
    user.succeed(&kt("apply t.yaml --prune --subjects '.*'"));
    assert_eq!(user.succeed(&kt("schema list --jq length")), "0\n");
}
