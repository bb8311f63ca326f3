//! A web page can neither change nor read a registry on loopback.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::json;

use super::Registry;
use crate::support::broker::Broker;
use crate::support::http::ask_with;

#[test]
fn a_foreign_origin_or_host_is_refused() {
    let broker = Broker::start();
    let registry = Registry::start(broker.bootstrap(), 0);
    let (origin, schema) = ("Origin: http://page.example\r\n", r#"{"schema":"\"int\""}"#);
    let posted = ask_with(&registry.url, "POST /subjects/s/versions", origin, schema).unwrap();
    assert_eq!((posted.status, &posted.json()["error_code"]), (403, &json!(403)));
    assert_eq!(registry.get("/subjects"), (200, json!([])));
    for (host, status) in [("page.example:8081", 403), ("localhost:8081", 200)] {
        let mut stream = TcpStream::connect(registry.url.trim_start_matches("http://")).unwrap();
        write!(
            stream,
            "GET /subjects HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"
        )
        .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        assert!(answer.starts_with(&format!("HTTP/1.1 {status}")), "{answer}");
    }
}
