use super::*;
use crate::plan::Thing;

/// What is wanted, a line each, or the faults.
fn lines_of(files: &[(&str, &[u8])], reading: &Reading) -> Vec<String> {
    let dir = tempfile::tempdir().unwrap();
    for (name, bytes) in files {
        std::fs::create_dir_all(dir.path().join(name).parent().unwrap()).unwrap();
        std::fs::write(dir.path().join(name), bytes).unwrap();
    }
    let lines = match read(&[dir.path().to_owned()], reading) {
        Err(faults) => Vec::from_iter(faults.into_iter().map(|fault| fault.0)),
        Ok(wanted) => {
            let topics = wanted
                .topics
                .iter()
                .map(|(name, (_, topic))| format!("{name} {}", topic.state()));
            let acls = wanted
                .acls
                .keys()
                .map(|acl| Thing::Acl { acl: acl.clone() }.to_string());
            let quotas = wanted.quotas.iter().flat_map(|(entity, (_, all))| {
                all.iter().filter_map(|(key, value)| {
                    Some(format!(
                        "{} {}",
                        Thing::Quota {
                            entity: entity.clone(),
                            key: key.clone()
                        },
                        (*value)?
                    ))
                })
            });
            let users = wanted
                .credentials
                .iter()
                .map(|((user, mechanism), (_, c))| format!("{user} {mechanism} {:?}", c.password.as_ref().ok()));
            topics
                .chain(acls)
                .chain(quotas)
                .chain(users)
                .chain(wanted.notes.iter().cloned())
                .collect()
        }
    };
    lines
        .iter()
        .map(|line| line.replace(&format!("{}/", dir.path().display()), ""))
        .collect()
}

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
        "left out, because kt does not apply them: Kafka",
    ];
    assert_eq!(lines(STRIMZI), expected);
    let windows = format!("\u{feff}{}", STRIMZI.replace('\n', "\r\n"));
    let utf16 = Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes));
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
        lines_of(&Vec::from_iter(files.chain([("cluster.yaml", &cluster[..])])), &reading)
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
    for (old, new, fault) in [
        (
            "partitions: 3",
            "partitions: 0",
            "line 7: partitions must be a number from 1 on",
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
