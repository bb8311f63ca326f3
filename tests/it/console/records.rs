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
