//! Metadata, and producing with v2 and v3.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

use serde_json::{Value, json};

use super::{Proxy, announced, column};
use crate::support::user::{LIMIT, User};

#[test]
fn records_go_where_kafkas_producer_puts_them() {
    for release in ["4.3", "2.1"] {
        let (user, _broker) = User::with_broker(&format!("--as-version {release} --topic http:5 --topic console:5"));
        let proxy = Proxy::start(&user, "compression.type=lz4");
        let records: Value = (0..40).map(|n| json!({ "key": n, "value": { "n": n } })).collect();
        proxy.succeed("POST /topics/http", json!({ "records": records }));
        user.succeed(
            r#"seq 0 39 | sed 's/.*/&\t{"n":&}/' | kt console-producer console --reader-property parse.key=true"#,
        );
        let read = |topic| {
            let show = "--formatter-property print.partition=true --formatter-property print.key=true";
            user.succeed(&format!(
                "kt console-consumer {topic} --from-beginning --max-messages 40 {show} | sort"
            ))
        };
        assert_eq!(read("http"), read("console"), "{release}");

        assert_eq!(
            proxy
                .succeed("GET /topics", Value::Null)
                .as_array()
                .map(|all| all.contains(&json!("http"))),
            Some(true)
        );
        let topic = proxy.succeed("GET /topics/http", Value::Null);
        assert_eq!(topic["configs"]["cleanup.policy"], "delete");
        let broker = &proxy.succeed("GET /brokers", Value::Null)["brokers"][0];
        let replicas = json!([{ "broker": broker, "leader": true, "in_sync": true }]);
        assert_eq!(
            topic["partitions"][4],
            json!({ "partition": 4, "leader": broker, "replicas": replicas })
        );
    }
}

#[test]
fn a_bad_request_writes_nothing_and_a_refused_record_spares_the_others() {
    let (user, _broker) = User::with_broker("--override auto.create.topics.enable=false");
    user.succeed("kt topics create t --config max.message.bytes=500");
    let proxy = Proxy::start(&user, "rest.proxy.request.max.bytes=5000");
    for (path, second, code) in [
        ("t", json!({ "valeu": 2 }), 422),
        ("t", json!({ "partition": 1 }), 40402),
        ("t", json!({ "value": "x".repeat(5000) }), 413),
        ("t/partitions/1", json!({}), 40402),
        ("nowhere", json!({}), 40401),
    ] {
        let body = json!({ "records": [{ "value": 1 }, second] });
        assert_eq!(proxy.fail(&format!("POST /topics/{path}"), body), code);
    }
    assert_eq!(proxy.send("POST /topics/t", "text/plain", "{}").0, 415);

    let records: Value = [200, 200, 600, 200]
        .iter()
        .map(|size| json!({ "value": "x".repeat(*size) }))
        .collect();
    let answer = proxy.succeed("POST /topics/t", json!({ "records": records }));
    let offsets = answer["offsets"].as_array().expect("offsets");
    assert_eq!(column(offsets, "offset"), json!([0, 1, null, 2]));
    assert_eq!(column(offsets, "error_code"), json!([null, null, 1, null]));
    let ends = proxy.succeed("GET /topics/t/partitions/0/offsets", Value::Null);
    assert_eq!(ends, json!({ "beginning_offset": 0, "end_offset": 3 }));

    user.succeed("kt topics create keyed --config cleanup.policy=compact");
    let records = json!([{ "key": 1 }, { "value": "no key" }, { "key": 2 }]);
    let answer = proxy.succeed("POST /topics/keyed", json!({ "records": records }));
    assert_eq!(
        column(answer["offsets"].as_array().expect("offsets"), "offset"),
        json!([0, null, 1])
    );
}

#[test]
fn only_acknowledged_records_get_offsets_and_none_is_written_twice() {
    let mut user = User::of("");
    let mut broker = user.start("kt broker --port 0 --nodes 3 --topic t:1:3 --control 127.0.0.1:0");
    user.servers = announced(&mut broker, "bootstrap.servers");
    let control = announced(&mut broker, "control");
    let order = |words: &str| user.succeed(&format!("KT_CONTROL={control} kt broker-ctl {words}"));
    let proxy = Proxy::start(&user, "delivery.timeout.ms=120000");
    assert_eq!(proxy.write("t", 0..2)["offsets"][1]["offset"], 1);
    order(&format!(
        "kill {}",
        proxy.succeed("GET /topics/t/partitions/0", Value::Null)["leader"]
    ));
    assert_eq!(proxy.write("t", 2..4)["offsets"][1]["offset"], 3);
    order("drop Produce times=2");
    assert_eq!(proxy.write("t", 4..6)["offsets"][1]["offset"], 5);
    assert_eq!(user.succeed("kt get-offsets --topic t"), "t:0:6\n");

    let hasty = Proxy::start(&user, "delivery.timeout.ms=3000\nrequest.timeout.ms=2000");
    order("fail Produce NOT_ENOUGH_REPLICAS");
    let record = &hasty.write("t", 6..7)["offsets"][0];
    assert_eq!((&record["offset"], &record["error_code"]), (&Value::Null, &json!(2)));
}

#[test]
fn a_stream_gets_a_report_for_each_record_while_it_is_open() {
    let (user, _broker) = User::with_broker("");
    let proxy = Proxy::start(&user, "");
    let id = proxy.succeed("GET /v3/clusters", Value::Null)["data"][0]["cluster_id"].clone();
    let mut stream = TcpStream::connect(proxy.url.trim_start_matches("http://")).expect("a connection");
    stream.set_read_timeout(Some(LIMIT)).expect("a timeout");
    let lines = BufReader::new(stream.try_clone().expect("a socket"))
        .lines()
        .map(|line| line.expect("a line"));
    let mut reports = lines.filter_map(|line| serde_json::from_str::<Value>(&line).ok().filter(Value::is_object));
    let path = format!("/v3/clusters/{}/topics/new/records", id.as_str().expect("an id"));
    write!(
        stream,
        "POST {path} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
    )
    .expect("a head");
    let mut send = |text: &str| write!(stream, "{:x}\r\n{text}\r\n", text.len()).expect("a chunk");

    send(r#"{"key": {"type": "BINARY", "data": "aw=="}, "value": {"type": "STRING", "data": "v}"},"#);
    send(r#""headers": [{"name": "h", "value": "eA=="}], "timestamp": "2020-01-01T01:00:00+01:00"}"#);
    let expected = json!({
        "error_code": 200, "cluster_id": id, "topic_name": "new", "partition_id": 0, "offset": 0,
        "timestamp": "2020-01-01T00:00:00.000Z", "key": { "type": "BINARY", "size": 1 }, "value": { "type": "STRING", "size": 2 }
    });
    assert_eq!(reports.next(), Some(expected));
    send(r#"{"partition_id": 7} {"value": {"type": "XML"}} {"value": {"type": "JSON", "data": [1, 2]}} oops"#);
    let codes = column(&reports.take(4).collect::<Vec<_>>(), "error_code");
    assert_eq!(codes, json!([40402, 400, 200, 400]));
    let show = "--formatter-property print.key=true --formatter-property print.headers=true";
    let read = user.succeed(&format!(
        "kt console-consumer new --from-beginning --max-messages 2 {show}"
    ));
    assert_eq!(read, "h:x\tk\tv}\nNO_HEADERS\tnull\t[1,2]\n");
}

#[cfg(feature = "schemas")]
#[test]
fn records_with_schemas_are_read_as_they_were_written() {
    let user = User::of("");
    let mut process = user.start("kt broker --port 0 --schema-registry=0 --rest-proxy=0");
    let url = announced(&mut process, "rest.proxy.url");
    let proxy = Proxy { process, url };
    for (format, schema, value) in [
        (
            "avro",
            r#"{"type": "record", "name": "R", "fields": [{"name": "n", "type": ["null", "int"]}]}"#,
            json!({ "n": { "int": 1 } }),
        ),
        (
            "protobuf",
            r#"syntax = "proto3"; message R { int32 n = 1; }"#,
            json!({ "n": 1 }),
        ),
        (
            "jsonschema",
            r#"{"properties": {"n": {"type": "integer"}}}"#,
            json!({ "n": 1 }),
        ),
    ] {
        let post = |body: Value| proxy.ask_in(format, &format!("POST /topics/{format}"), &body).1;
        assert_eq!(post(json!({ "records": [{ "value": value }] }))["error_code"], 42202);
        let id = post(json!({ "value_schema": schema, "records": [{ "value": value }] }))["value_schema_id"].clone();
        let unfit = post(json!({ "value_schema_id": id, "records": [{ "value": value }, { "value": { "n": "x" } }] }));
        assert_eq!(unfit["error_code"], 42203, "{unfit}");
        post(json!({ "value_schema_id": id, "records": [{ "value": null }] }));
        let latest = json!({ "value": { "data": value } });
        let report = proxy.succeed(&format!("POST /kafka/v3/clusters/any/topics/{format}/records"), latest);
        assert_eq!(
            (&report["value"]["schema_id"], &report["value"]["schema_version"]),
            (&id, &json!(1))
        );

        let instance = proxy.instance(format, format, true);
        proxy.succeed(&format!("POST {instance}/subscription"), json!({ "topics": [format] }));
        assert_eq!(
            column(&proxy.read(&instance, "", 3), "value"),
            json!([value, null, value])
        );
    }
}

#[test]
fn a_compressed_body_has_the_same_limit_once_it_is_unpacked() {
    let (user, _broker) = User::with_broker("--topic t");
    let proxy = Proxy::start(&user, "");
    user.write("body", r#"{"records": [{"value": 7}]}"#);
    for (body, answer) in [
        ("gzip < body", r#""offset":0"#),
        ("head -c 17000000 /dev/zero | gzip", "413"),
        ("gzip < body | head -c 30", "Content-Encoding"),
    ] {
        let request = ureq::post(format!("{}/topics/t", proxy.url))
            .header("Content-Type", "application/vnd.kafka.json.v2+json")
            .header("Content-Encoding", "gzip");
        let request = request.config().http_status_as_error(false).build();

        let mut response = request.send(user.run(body).stdout).expect("a response");

        let said = response.body_mut().read_to_string().expect("a body");
        assert!(said.contains(answer), "{said}");
    }
    assert_eq!(user.succeed("kt consume t"), "7\n");
}
