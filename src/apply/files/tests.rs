//! Tests that the files of `kt apply` are read correctly. Each test writes files to a temporary directory, reads them,
//! and compares a description of the result: one line for each resource and note, or else one for each fault.

use kt_changes::plan::Resource;

use super::*;

/// Writes `files` to a directory, and reads it. Returns a line for each resource and note, or else for each fault.
fn lines_of(files: &[(&str, &[u8])], reading: &Reading) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    for (name, bytes) in files {
        std::fs::create_dir_all(dir.path().join(name).parent().unwrap()).unwrap();
        std::fs::write(dir.path().join(name), bytes).unwrap();
    }

    let lines: Vec<String> = match read(&[dir.path().to_owned()], reading) {
        Ok(desired) => describe(&desired),
        Err(faults) => faults.iter().map(ToString::to_string).collect(),
    };
    lines
        .iter()
        .map(|line| line.replace(&format!("{}/", dir.path().display()), ""))
        .collect()
}

fn describe(desired: &DesiredState) -> Vec<String> {
    let mut lines = Vec::new();

    for (name, (_, topic)) in &desired.topics {
        lines.push(format!("{name} {}", topic.state()));
    }
    for acl in desired.acls.keys() {
        lines.push(Resource::Acl { acl: acl.clone() }.to_string());
    }
    for (entity, (_, quotas)) in &desired.quotas {
        for (key, value) in quotas {
            let Some(value) = value else { continue };
            let quota = Resource::Quota {
                entity: entity.clone(),
                key: key.clone(),
            };
            lines.push(format!("{quota} {value}"));
        }
    }
    for ((user, mechanism), (_, credential)) in &desired.credentials {
        lines.push(format!("{user} {mechanism} {:?}", credential.password.as_ref().ok()));
    }

    lines.extend(desired.notes.iter().cloned());
    lines
}

/// Like [`lines_of`], for a single file `f.yaml`.
fn lines(text: &str) -> Vec<String> {
    lines_of(&[("f.yaml", text.as_bytes())], &Reading::default())
}

const STRIMZI: &str = "\
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: my-topic
spec:
  topicName: My_Topic
  partitions: 3
  config:
    retention.ms: 8.64e7
    cleanup.policy: [compact, delete]
---
apiVersion: v1
kind: List
items:
  - apiVersion: kafka.strimzi.io/v1
    kind: KafkaUser
    metadata: {name: no}
    spec:
      authentication: {type: tls}
      quotas: {requestPercentage: 55}
      authorization:
        type: simple
        acls:
          - resource: {type: transactionalId, name: 007, patternType: prefix}
            operation: DescribeConfigs
            type: deny
          - resource: {type: cluster}
            operations: [Alter]
            host: 10.0.0.1
  - apiVersion: kafka.strimzi.io/v1
    kind: KafkaUser
    metadata: {name: bob}
    spec:
      authentication:
        type: scram-sha-512
        password: {valueFrom: {secretKeyRef: {name: logins, key: bob}}}
  - {apiVersion: v1, kind: Secret, metadata: {name: logins}, data: {bob: c2VjcmV0}}
  - {apiVersion: kafka.strimzi.io/v1, kind: Kafka}
---
";

#[test]
fn strimzis_files_are_read_however_they_were_saved() {
    let expected = [
        r#"My_Topic {"partitions":3,"configs":{"cleanup.policy":"compact,delete","retention.ms":"86400000"}}"#,
        "acl ALLOW User:CN=no ALTER from 10.0.0.1 of cluster kafka-cluster",
        "acl DENY User:CN=no DESCRIBE_CONFIGS of transactional id prefix 007",
        "quota request_percentage of user CN=no 55",
        r#"bob SCRAM-SHA-512 Some("secret")"#,
        "skipped, because kt does not apply them: Kafka",
    ];
    assert_eq!(lines(STRIMZI), expected);

    // Windows adds a byte order mark and CRLF, and may use UTF-16. Hidden and unrelated files are ignored.
    let windows = format!("\u{feff}{}", STRIMZI.replace('\n', "\r\n"));
    let utf16: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [windows.as_bytes(), &utf16] {
        assert_eq!(
            lines_of(
                &[("F.YML", bytes), (".git/x.yaml", b"]"), ("notes.txt", b"]")],
                &Reading::default()
            ),
            expected
        );
    }
}

#[test]
fn jikkous_files_are_read() {
    let text = "\
apiVersion: kafka.jikkou.io/v1
kind: KafkaTopicList
items:
  - metadata: {name: t}
    spec: {partitions: -1, replicas: 2, configs: {flush.ms: 1, segment.ms: 2}, configMapRefs: [Common]}
---
{apiVersion: core.jikkou.io/v1, kind: ConfigMap, metadata: {name: Common}, data: {flush.ms: 3} }
---
apiVersion: kafka.jikkou.io/v1
kind: KafkaPrincipalRole
metadata: {name: Reader}
spec:
  acls:
    - {type: ALLOW, operations: [READ], resource: {type: topic, pattern: t, patternType: PREFIXED} }
---
{apiVersion: kafka.jikkou.io/v1, kind: KafkaPrincipalAuthorization, metadata: {name: 'User:a'}, spec: {roles: [Reader]} }
---
apiVersion: kafka.jikkou.io/v1
kind: KafkaClientQuota
spec: {type: USER_ALL_CLIENTS, entity: {user: a}, configs: {producerByteRate: 9} }
";
    let expected = [
        r#"t {"replication_factor":2,"configs":{"flush.ms":"3","segment.ms":"2"}}"#,
        "acl ALLOW User:a READ of topic prefix t",
        "quota producer_byte_rate of user a with default client-id 9",
    ];
    assert_eq!(lines(text), expected);
}

#[test]
fn topicctls_files_must_belong_to_their_cluster() {
    let topic = |cluster, region| {
        format!(
            "meta: {{name: t, cluster: {cluster}, region: {region}}}\nspec: {{partitions: 1, replicationFactor: 1, retentionMinutes: 2}}"
        )
    };
    let cluster = b"meta: {name: prod, region: eu}\nspec: {bootstrapAddrs: ['kafka:9092']}";
    let read = |topics: &[String], chosen: Option<&str>| {
        let files = ["topics/a.yaml", "topics/b.yaml"]
            .into_iter()
            .zip(topics.iter().map(String::as_bytes));
        let reading = Reading {
            cluster: chosen.map(str::to_owned),
            ..Reading::default()
        };
        let files: Vec<_> = files.chain([("cluster.yaml", &cluster[..])]).collect();
        lines_of(&files, &reading)
    };

    let expected = [r#"t {"partitions":1,"replication_factor":1,"configs":{"retention.ms":"120000"}}"#];
    assert_eq!(read(&[topic("prod", "eu")], None), expected);
    assert!(read(&[topic("prod", "us")], None)[0].starts_with("topics/a.yaml, line 1: region is 'us', but 'eu' in"));

    let both = [topic("prod", "eu"), topic("test", "eu")];
    assert!(read(&both, None)[0].contains("several clusters (prod, test)"));
    assert_eq!(read(&both, Some("prod")), expected);
}

#[test]
fn faults_name_their_line() {
    // Each case replaces one piece of the valid file.
    for (old, new, fault) in [
        (
            "partitions: 3",
            "partitions: 0",
            "line 7: partitions must be a number of at least 1",
        ),
        (
            "partitions: 3",
            "partitions: 3\n  partitions: 4",
            "line 8: it is not valid YAML",
        ),
        (
            "  partitions",
            "\u{a0}\u{a0}partitions",
            "line 7: it is indented with a no-break space",
        ),
        ("My_Topic", "my topic", "line 6: "),
        ("My_Topic", "1.10", "line 6: topicName must be text"),
        ("My_Topic", "{{ name }}", "line 6: it is a Jinja or Helm template"),
        ("8.64e7", "", "line 9: retention.ms has no value"),
        (
            "  config:",
            "  configs:",
            "line 8: spec has no key 'configs'; did you mean 'config'?",
        ),
        (
            "kind: KafkaTopic",
            "kind: KafkaTopics",
            "line 2: kind cannot be 'KafkaTopics'",
        ),
        (
            "[Alter]",
            "[Altr]",
            "line 28: operations cannot be 'Altr'; did you mean 'ALTER'?",
        ),
        ("name: 007", "name: “007”", "line 24: name has curly quotes"),
        ("c2VjcmV0", "hunter2!", "line 37: bob is not text in base64"),
    ] {
        let faults = lines(&STRIMZI.replacen(old, new, 1));
        assert!(
            faults.len() == 1 && faults[0].starts_with(&format!("f.yaml, {fault}")),
            "{new}: {faults:?}"
        );
    }
}

const TOPIC: &str = "{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: t}}";

/// Reads `files` together with a valid topic file. Returns the notes or the faults that `files` have caused.
fn beside_a_topic(files: &[(&str, &str)]) -> String {
    let mut all: Vec<_> = files.iter().map(|(name, text)| (*name, text.as_bytes())).collect();
    all.push(("t.yaml", TOPIC.as_bytes()));
    let mut lines = lines_of(&all, &Reading::default());
    lines.retain(|line| line != "t {}" && !line.starts_with("skipped"));
    lines.join("\n")
}

#[test]
fn files_about_something_else_do_not_get_in_the_way() {
    let secret = "{apiVersion: v1, kind: Secret, metadata: {name: tls}}";
    for files in [
        &[(
            "alerts.yaml",
            "{apiVersion: monitoring.coreos.com/v1, kind: PrometheusRule, spec: {a: '{{ $labels.topic }}'}}",
        )][..],
        &[(
            "app.yaml",
            "apiVersion: apps/v1\nkind: Deployment\nspec: {{ .Values.kafka }}",
        )],
        &[("compose.yaml", "services: {kafka: {image: apache/kafka}}")],
        &[("play.yml", "- hosts: all\n  tasks: []")],
        &[("app.yml", "config: {kafka: {topics: [orders, payments]}}")],
        &[("model.yml", "meta: {owner: data}")],
        &[("allow.yaml", "{apiVersion: traefik.io/v1, kind: IPAllowList, spec: {}}")],
        &[(
            "role.yaml",
            "{apiVersion: kyverno.io/v1, kind: Policy, spec: {match: {kind: KafkaTopic}}}",
        )],
        &[(
            "order.json",
            r#"{"type": "object", "properties": {"topics": {"items": {"type": "string"}}}}"#,
        )],
        &[("tsconfig.json", "{ // a comment\n}")],
        &[("README.md", TOPIC), ("t.yaml.bak", TOPIC)],
        &[("a.yaml", secret), ("b.yaml", secret)],
        &[(
            "kustomization.yaml",
            "resources: [t.yaml]\nnamespace: kafka\npatches: [{target: {kind: Deployment}, patch: x}]",
        )],
        &[
            ("app/kustomization.yaml", "resources: [s.yaml]\nnamePrefix: a-"),
            ("app/s.yaml", secret),
        ],
    ] {
        assert_eq!(beside_a_topic(files), "", "{files:?}");
    }
}

#[test]
fn what_may_define_something_is_named() {
    let embedded = format!("apiVersion: v1\nkind: ConfigMap\ndata:\n  t.yaml: |\n    {TOPIC}");
    for (name, text, expected) in [
        ("map.yaml", embedded.as_str(), "it defines topics"),
        (
            "r.yaml",
            "{apiVersion: cluster.redpanda.com/v1alpha2, kind: User}",
            "it defines users",
        ),
        (
            "h.yaml",
            "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, spec: {values: {topics: {a: {}}}}}",
            "it may define topics",
        ),
        ("sink.properties", "connector.class=Db", "it may define connectors"),
        ("Chart.yaml", "{apiVersion: v2, name: kafka}", "helm template"),
        ("all.yaml", "{{ include \"resources\" . }}", "kt cannot parse it"),
        ("rendered.yaml", "", "it is empty"),
        ("users.yaml.gpg", "?", "it is encrypted"),
        (
            "kustomization.yaml",
            "resources: [t.yaml, https://example.org/base]",
            "has not read this resource",
        ),
        (
            "kustomization.yaml",
            "resources: [t.yaml]\nnameSuffix: -prod",
            "line 2: nameSuffix changes what the files mean",
        ),
        (
            "kustomization.yaml",
            "resources: [t.yaml]\npatches: [{target: {kind: KafkaTopic}, patch: x}]",
            "| kt apply -",
        ),
    ] {
        let found = beside_a_topic(&[(name, text)]);
        assert!(found.starts_with(name) && found.contains(expected), "{name}: {found}");
    }
    let nested = [
        ("base/kustomization.yaml", "resources: [../t.yaml]"),
        ("prod/kustomization.yaml", "resources: [../base]\nnamePrefix: p-"),
    ];
    assert!(beside_a_topic(&nested).starts_with("prod/kustomization.yaml, line 2: namePrefix"));
}

#[test]
fn a_placeholder_is_no_name_and_no_password() {
    let faults = lines(&STRIMZI.replace("name: 007", "name: '${TEAM}-'"));
    assert!(
        faults[0].starts_with("f.yaml, line 24: name is ${TEAM}, a placeholder"),
        "{faults:?}"
    );
    // The second is ${PASSWORD} in base64.
    for data in [
        "'ENC[AES256_GCM,data:c2VjcmV0]'",
        "JHtQQVNTV09SRH0=",
        "'<path:kafka#bob>'",
    ] {
        assert!(
            lines(&STRIMZI.replace("c2VjcmV0", data)).contains(&"bob SCRAM-SHA-512 None".to_owned()),
            "{data}"
        );
    }
}

#[test]
fn the_items_of_jikkous_lists_inherit_its_annotations() {
    let text = "\
apiVersion: kafka.jikkou.io/v1
kind: KafkaTopicList
metadata: {annotations: {jikkou.io/ignore: true}}
items:
  - metadata: {name: ignored}
  - metadata: {name: own, annotations: {jikkou.io/ignore: false}}
";
    assert_eq!(lines(text), ["own {}"]);
}

#[test]
fn a_known_key_in_the_wrong_place_is_refused() {
    let start = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata:\n  name: t\n";

    for (rest, fault) in [
        ("  spec:\n    partitions: 3", "line 5: 'spec' belongs beside metadata"),
        ("  config: {retention.ms: -1}", "line 5: 'config' belongs under spec"),
        (
            "  labels:\n    spec: {partitions: 3}",
            "line 6: 'spec' belongs beside metadata",
        ),
        (
            "status:\n  spec: {partitions: 3}",
            "line 6: 'spec' belongs beside metadata",
        ),
    ] {
        let found = lines(&format!("{start}{rest}"));
        assert!(found[0].contains(fault), "{found:?}");
    }

    let healthy = format!("{start}  labels: {{config: blue}}\nspec: {{partitions: 3}}\nstatus: {{topicName: t}}");
    assert_eq!(lines(&healthy), [r#"t {"partitions":3}"#]);
}
