//! Consumer instances.

use serde_json::{Value, json};

use super::{Proxy, column};
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;

/// The group's offset in the first partition of `t`.
fn committed(user: &User, group: &str) -> String {
    let columns = "awk '$2 == \"t\" && $3 == 0 { printf $4 }'";
    user.succeed(&format!("kt consumer-groups --describe --group {group} | {columns}"))
}

#[test]
fn a_member_reads_commits_and_seeks() {
    for release in ["4.3", "2.8"] {
        let (user, _broker) = User::with_broker(&format!("--as-version {release} --topic t --topic other"));
        let proxy = Proxy::start(&user, "");
        proxy.write("t", 0..10);
        proxy.write("other", 0..1);
        let instance = proxy.instance("g", "json", false);
        let post = |what: &str, body| proxy.succeed(&format!("POST {instance}/{what}"), body);
        let at = |offset: i64| json!({ "offsets": [{ "topic": "t", "partition": 0, "offset": offset }] });
        let partitions = json!({ "partitions": [{ "topic": "t", "partition": 0 }] });
        assert_eq!(proxy.fail(&format!("GET {instance}/records"), Value::Null), 40903);
        post("subscription", json!({ "topic_pattern": "t.*" }));
        assert_eq!(
            column(&proxy.read(&instance, "max_bytes=3", 1), "value"),
            json!([0, 1, 2])
        );
        assert_eq!(
            proxy.succeed(&format!("GET {instance}/assignments"), Value::Null),
            partitions
        );
        assert_eq!(
            proxy.fail(&format!("POST {instance}/assignments"), partitions.clone()),
            40903
        );

        // Not what has been read ahead.
        post("offsets", Value::Null);
        assert_eq!(committed(&user, "g"), "3", "{release}");
        post("offsets", at(5));
        assert_eq!(committed(&user, "g"), "6");
        post("positions", at(8));
        assert_eq!(column(&proxy.read(&instance, "", 2), "offset"), json!([8, 9]));
        post("positions/beginning", partitions);
        assert_eq!(proxy.read(&instance, "", 10)[0]["offset"], 0);

        proxy.succeed(&format!("DELETE {instance}"), Value::Null);
        assert_eq!(proxy.fail(&format!("GET {instance}/records"), Value::Null), 40403);
        assert_eq!(committed(&user, "g"), "6");
    }
}

#[test]
fn members_share_partitions_and_hand_over_their_positions() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let mut proxy = Proxy::start(&user, "heartbeat.interval.ms=100\nauto.commit.interval.ms=600000");
    let write = |values: [i64; 2]| {
        let records = json!([{ "partition": 0, "value": values[0] }, { "partition": 1, "value": values[1] }]);
        proxy.succeed("POST /topics/t", json!({ "records": records }));
    };
    let join = || {
        let instance = proxy.instance("g", "json", true);
        proxy.succeed(&format!("POST {instance}/subscription"), json!({ "topics": ["t"] }));
        instance
    };
    write([1, 2]);
    let first = join();
    proxy.read(&first, "", 2);
    // The first one makes no request meanwhile.
    let second = join();
    wait_until(LIMIT, "the second one gets a partition", || {
        proxy.succeed(&format!("GET {second}/assignments"), Value::Null)["partitions"] != json!([])
    });
    write([3, 4]);
    let mut values = [first, second].map(|instance| column(&proxy.read(&instance, "", 1), "value").to_string());
    values.sort();
    assert_eq!(values, ["[3]", "[4]"]);

    proxy.process.signal(libc::SIGTERM);
    assert_eq!(proxy.process.finish().0, 0);
    assert_eq!(committed(&user, "g"), "2");
}

#[test]
fn a_record_of_another_format_is_reported_and_not_skipped() {
    let (user, _broker) = User::with_broker("--topic t");
    let proxy = Proxy::start(&user, "");
    user.succeed(r"printf '1\nno json\n3\n' | kt console-producer t");
    let instance = proxy.instance("g", "json", true);
    let post = |what: &str, body| proxy.succeed(&format!("POST {instance}/{what}"), body);
    post(
        "assignments",
        json!({ "partitions": [{ "topic": "t", "partition": 0 }] }),
    );
    assert_eq!(column(&proxy.read(&instance, "", 1), "value"), json!([1]));
    for _ in 0..2 {
        let (status, answer) = proxy.ask_in("json", &format!("GET {instance}/records?timeout=100000"), &Value::Null);
        assert!(
            status == 422 && answer.to_string().contains("t-0 at offset 1"),
            "{answer}"
        );
    }
    post(
        "positions",
        json!({ "offsets": [{ "topic": "t", "partition": 0, "offset": 2 }] }),
    );
    assert_eq!(column(&proxy.read(&instance, "", 1), "value"), json!([3]));
    proxy.succeed(&format!("DELETE {instance}"), Value::Null);
    assert_eq!(committed(&user, "g"), "3");
}

#[test]
fn instances_are_limited_and_expire() {
    let (user, _broker) = User::with_broker("");
    let proxy = Proxy::start(&user, "rest.proxy.consumer.instances.max=1");
    proxy.succeed("POST /consumers/g", json!({ "name": "a" }));
    assert_eq!(proxy.fail("POST /consumers/g", json!({ "name": "a" })), 40902);
    assert_eq!(proxy.fail("POST /consumers/g", json!({ "name": "b" })), 429);

    let mut proxy = Proxy::start(&user, "rest.proxy.consumer.instance.timeout.ms=50");
    let instance = proxy.instance("g", "json", true);
    proxy.process.wait_for("has expired");
    assert_eq!(proxy.fail(&format!("GET {instance}/subscription"), Value::Null), 40403);
}

#[test]
fn a_consumer_gets_headers_and_other_keys_and_keeps_its_metadata() {
    let (user, _broker) = User::with_broker("--topic t");
    let proxy = Proxy::start(&user, "");
    user.succeed("echo 'ann:[1]' | kt produce t -K : -H shop=web");
    let partitions = json!({ "partitions": [{ "topic": "t", "partition": 0 }] });
    for (way, body) in [
        ("subscription", json!({ "topics": ["t"] })),
        ("assignments", partitions.clone()),
    ] {
        let settings = json!({
            "name": "i", "format": "json", "key.format": "string", "include.headers": true,
            "auto.offset.reset": "earliest", "auto.commit.enable": false
        });
        proxy.succeed(&format!("POST /consumers/{way}"), settings);
        let instance = format!("/consumers/{way}/instances/i");
        proxy.succeed(&format!("POST {instance}/{way}"), body);
        let record = &proxy.read(&instance, "", 1)[0];
        assert_eq!(
            json!([record["key"], record["value"], record["headers"]]),
            json!(["ann", [1], [{ "name": "shop", "value": "d2Vi" }]])
        );
        let at = |offset: i64| json!({ "offsets": [{ "topic": "t", "partition": 0, "offset": offset, "metadata": "batch-7" }] });
        proxy.succeed(&format!("POST {instance}/offsets"), at(0));
        assert_eq!(
            proxy.succeed(&format!("GET {instance}/offsets"), partitions.clone()),
            at(1)
        );
    }
}
