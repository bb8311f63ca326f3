//! The search for records.

use super::*;

/// Follows a search to its end, a page after the other. Returns the values.
fn values(console: &Console, query: &str) -> Vec<i64> {
    let (mut found, mut rest) = (Vec::new(), String::new());
    loop {
        let events = console.page(&format!("records/events?topic=t&{query}{rest}"));
        let updates = Vec::from_iter(
            all(r"data: (.*)", &events)
                .iter()
                .map(|data| serde_json::from_str::<Value>(data).unwrap()),
        );
        let last = updates.last().unwrap();
        assert!(last["done"] == true && last["error"].is_null(), "{last}");
        found.extend(
            all(r"<code>n(\d+)</code>", &events)
                .iter()
                .map(|n| n.parse::<i64>().unwrap()),
        );
        match last["rest"].as_str().unwrap() {
            "" => return found,
            cursor => rest = format!("&rest={cursor}"),
        }
    }
}

#[test]
fn a_search_is_in_the_order_of_time_and_goes_on_without_a_gap() {
    let (user, _broker) = User::with_broker("--topic t:4");
    let now_ms = chrono::Utc::now().timestamp_millis() - 10_000;
    // The partitions differ in size, and one is empty.
    let line = |n: i64| {
        format!(
            "{{\"partition\":{},\"timestamp\":{},\"value\":\"n{n}\"}}\n",
            (n * n / 7 % 11).min(2),
            now_ms + n
        )
    };
    user.write("records", String::from_iter((0..2000).map(line)));
    user.succeed("kt produce t --input-format jsonl < records");
    let console = Console::of(&user, "");
    assert_eq!(values(&console, "limit=700"), Vec::from_iter((0..2000).rev()));
    assert_eq!(values(&console, "limit=700&order=oldest"), Vec::from_iter(0..2000));
    let rare = Vec::from_iter((77..2000).step_by(100));
    assert_eq!(values(&console, "limit=7&order=oldest&filter=value~77$"), rare);
    assert_eq!(
        values(&console, "limit=7&filter=value~77$"),
        Vec::from_iter(rare.into_iter().rev())
    );
    assert_eq!(
        values(&console, &format!("from={}&until={}", now_ms + 500, now_ms + 503)),
        [502, 501, 500]
    );
    for (page, status) in [
        ("records?topic=t&filter=value~(", 400),
        ("records?topic=t&offset=3", 400),
        ("record?topic=t&partition=0&offset=99999", 404),
        ("record?topic=t&partition=9&offset=0", 404),
        ("records/export?topic=none", 404),
    ] {
        assert_eq!(console.ask("GET", page, "").status, status, "{page}");
    }
}

#[test]
fn a_search_gives_no_json_without_its_registry() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(r"printf '\0\0\0\0\1\2' | kt produce t");
    let port = crate::support::free_ports(1)[0];
    user.write("client", format!("schema.registry.url=http://127.0.0.1:{port}"));
    let console = Console::of(&user, "--command-config client");
    let answer = ask_with(
        &console.url,
        &format!("GET {}/records?topic=t&format=json", console.root),
        &format!("Authorization: Bearer {}\r\n", console.token),
        "",
    )
    .expect("an answer");
    assert!(
        answer.status >= 500 && text(&answer).contains(&port.to_string()),
        "{}: {}",
        answer.status,
        text(&answer)
    );
}

#[cfg(feature = "schemas")]
#[test]
fn the_form_and_the_export_keep_messages_and_key_formats() {
    let port = crate::support::free_ports(1)[0];
    let (user, _broker) = User::with_broker(&format!("--topic t:1 --schema-registry={port}"));
    user.write("client", format!("schema.registry.url=http://127.0.0.1:{port}"));
    user.write(
        "e.proto",
        r#"syntax = "proto3"; message Paid { int32 cents = 1; } message Refunded { int32 cents = 1; }"#,
    );
    user.succeed(
        r#"echo '{"cents":5}' | kt produce t -k 1 --key-format long --proto e.proto --message Refunded --command-config client"#,
    );
    let console = Console::of(&user, "--command-config client");

    for (choice, message) in [("", "Refunded"), ("&value_message=Paid", "Paid")] {
        let form = format!("topic=t&key=258&key_format=long&value=%7B%22cents%22:7%7D{choice}");
        let (_, page) = console.post("records/produce", &form);

        assert!(page.contains(&format!("as the message {message}")), "{page}");
        user.succeed(&super::command(&page));
        console.post("records/produce", &super::plan(&page));
    }
    let raw = |topic: &str| user.succeed(&format!("kt consume {topic} -K : --key-format hex --value-format hex"));
    let written = raw("t");
    let lines: Vec<_> = written.lines().collect();
    assert_eq!(lines[1..3], ["0000000000000102:000000000102020807"; 2]);
    assert_eq!(lines[3..], ["0000000000000102:0000000001000807"; 2]);

    for (index, decoder) in ["long", "hex", "base64"].into_iter().enumerate() {
        let chunked = console.page(&format!("records/export?topic=t&key_as={decoder}"));
        let records: Vec<_> = chunked.lines().filter(|line| line.starts_with('{')).collect();
        user.write("export", records.join("\n"));
        user.succeed(&format!(
            "kt produce copy{index} --input-format jsonl --file export --command-config client"
        ));

        assert_eq!(raw(&format!("copy{index}")), written, "{decoder}");
    }
}

#[cfg(feature = "schemas")]
#[test]
fn an_export_keeps_the_branches_of_unions_and_filters_as_the_page_does() {
    let port = crate::support::free_ports(1)[0];
    let (user, _broker) = User::with_broker(&format!("--topic t:1 --topic copy:1 --schema-registry={port}"));
    user.write("client", format!("schema.registry.url=http://127.0.0.1:{port}"));
    user.write(
        "r.avsc",
        r#"{"type":"record","name":"R","fields":[
            {"name":"n","type":["null","int","long"]}, {"name":"b","type":["string","bytes"]}]}"#,
    );
    user.write(
        "lines",
        r#"{"n":{"long":5},"b":{"bytes":"ab"}}
           {"n":{"int":1},"b":{"string":"ab"}}"#,
    );
    user.succeed("kt produce t --avsc r.avsc --avro-json standard --file lines --command-config client");
    let console = Console::of(&user, "--command-config client");

    let chunked = console.page("records/export?topic=t&filter=value.n%3E2");
    let records: Vec<_> = chunked.lines().filter(|line| line.starts_with('{')).collect();
    user.write("export", records.join("\n"));
    user.succeed("kt produce copy --input-format jsonl --file export --command-config client");

    assert_eq!(
        user.succeed("kt consume copy --value-format hex"),
        user.succeed("kt consume t --value-format hex -n 1")
    );
}

#[test]
fn an_export_that_fails_at_once_is_an_error_with_its_reason() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("echo text | kt produce t");
    let console = Console::of(&user, "");

    let answer = console.ask("GET", "records/export?topic=t&value_as=long&attempt=a", "");
    assert!(answer.status == 502 && text(&answer).contains("do not fit the decoder"));
    assert_eq!(
        console.json("records/export/outcome?topic=t&attempt=a")["state"],
        "failed"
    );
}

#[test]
fn the_command_in_the_footer_finds_what_each_control_of_the_form_finds() {
    let (user, _broker) = User::with_broker("--topic t:2");
    let start_ms = chrono::Utc::now().timestamp_millis() - 60_000;
    let line = |n: i64| {
        let key = ["Ann", "bob"][n as usize % 2];
        let value = format!(r#"{{"n":{n},"city":"New York {n}"}}"#);
        let record = serde_json::json!({"partition": n / 6, "timestamp": start_ms + n, "key": key, "value": value});
        format!("{record}\n")
    };
    user.write("records", String::from_iter((0..10).map(line)));
    user.succeed("kt produce t --input-format jsonl < records");
    let console = Console::of(&user, "");

    let from = format!("from={}", start_ms + 3);
    let until = format!("until={}", start_ms + 8);
    let times = |records: &[Value]| {
        let mut times = Vec::from_iter(records.iter().map(|record| record["timestamp"].to_string()));
        times.sort();
        times
    };

    for (search, count) in [
        (from.as_str(), 7),
        (&until, 8),
        (&format!("{from}&{until}&limit=2"), 2),
        (&format!("{from}&{until}&order=oldest"), 5),
        (&format!("{from}&partition=0&offset=1"), 3),
        ("partition=1", 4),
        ("partition=0&offset=2&limit=3", 3),
        ("key=bob", 5),
        ("key=41+6e+6e&key_as=hex", 5),
        ("key=416E6E&key_as=hex", 5),
        ("key=QW5u&key_as=base64", 5),
        ("filter=41+6e&key_as=hex", 5),
        ("filter=new+york+3&key_as=hex", 1),
        ("filter=aNN", 5),
        ("filter=NEW+york+3&value_as=text", 1),
        ("where=value.n%3D4&column=value.city", 1),
        ("aborted=hide&limit=4", 4),
    ] {
        let page = format!("records?topic=t&{search}");
        let shown = console.json(&page);
        let shown = shown.as_array().unwrap();
        let printed = user.rows(&command(&console.page(&page)));

        assert_eq!(shown.len(), count, "{search}");
        assert_eq!(times(&printed), times(shown), "{search}");
    }

    let mut live = user.start(&command(&console.page(&format!("records?topic=t&order=live&{from}"))));
    let _writer = user.start("while echo new | kt produce t; do sleep 0.1; done");
    assert!(live.wait_for("new").is_empty());
    assert_eq!(
        console
            .ask("GET", &format!("records?topic=t&order=live&{until}"), "")
            .status,
        400
    );
}
