//! The schema registry, as its clients see it.

mod cluster;
mod rest;
mod sigkill;
mod web_pages;

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::support::http::ask;
use crate::support::kt;

/// A running `kt schema-registry`. Killed when dropped.
struct Registry {
    child: Child,
    url: String,
}

impl Registry {
    fn start(servers: &str, port: u16) -> Self {
        let port = port.to_string();
        let mut child = Command::new(kt())
            .args(["schema-registry", "--port", &port, "--bootstrap-server", servers])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .expect("kt can be started");
        let mut line = String::new();
        let output = child.stdout.take().expect("a pipe was asked for");
        BufReader::new(output)
            .read_line(&mut line)
            .expect("its output can be read");
        let url = line.trim().strip_prefix("schema.registry.url=");
        let url = url.unwrap_or_else(|| panic!("kt schema-registry did not start: {line:?}"));
        Self {
            url: url.to_owned(),
            child,
        }
    }

    fn ask(&self, request: &str, body: &Value) -> (u16, Value) {
        ask(&self.url, request, body).unwrap_or_else(|e| panic!("{request}: {e}"))
    }

    fn get(&self, path: &str) -> (u16, Value) {
        self.ask(&format!("GET {path}"), &Value::Null)
    }

    /// Returns the id of a schema.
    fn register(&self, subject: &str, schema: &Value) -> Result<i64, Value> {
        match self.ask(&format!("POST /subjects/{subject}/versions"), &body(schema)) {
            (200, answer) => Ok(answer["id"].as_i64().expect("an id")),
            (_, answer) => Err(answer),
        }
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

/// A record with these fields.
fn record(name: &str, fields: &[(&str, &str)]) -> Value {
    let fields: Vec<Value> = fields
        .iter()
        .map(|(name, kind)| json!({ "name": name, "type": kind }))
        .collect();
    json!({ "type": "record", "name": name, "fields": fields })
}

/// The body of a request with a schema.
fn body(schema: &Value) -> Value {
    json!({ "schema": schema.to_string() })
}
