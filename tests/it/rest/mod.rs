//! The REST proxy, as its clients see it.

mod consume;
mod embedded;
mod produce;

use serde_json::{Value, json};

use crate::support::running::{Running, announced};
use crate::support::user::{LIMIT, User};

/// A running proxy. Killed when dropped.
struct Proxy {
    process: Running,
    url: String,
}

impl Proxy {
    /// `kt rest-proxy` for the user's cluster, with these settings.
    fn start(user: &User, settings: &str) -> Self {
        user.write("proxy.properties", settings);
        let mut process = user.start("kt rest-proxy --port 0 --command-config proxy.properties");
        let url = announced(&mut process, "rest.proxy.url");
        Self { process, url }
    }

    /// Sends a request such as `GET /topics`. Returns the status and the body.
    fn send(&self, request: &str, content_type: &str, body: &str) -> (u16, String) {
        let (method, path) = request.split_once(' ').expect("a method and a path");
        let config = ureq::Agent::config_builder().http_status_as_error(false).proxy(None);
        let agent = config.timeout_global(Some(LIMIT)).build().new_agent();
        let request = ureq::http::Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.url));
        let request = request
            .header("Content-Type", content_type)
            .body(body)
            .expect("a request");
        let mut answer = agent.run(request).expect("an answer");
        (
            answer.status().as_u16(),
            answer.body_mut().read_to_string().expect("a body"),
        )
    }

    fn ask_in(&self, format: &str, request: &str, body: &Value) -> (u16, Value) {
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let (status, text) = self.send(request, &format!("application/vnd.kafka.{format}.v2+json"), &body);
        (status, serde_json::from_str(&text).unwrap_or_default())
    }

    #[track_caller]
    fn succeed(&self, request: &str, body: Value) -> Value {
        let (status, answer) = self.ask_in("json", request, &body);
        assert!(status < 300, "{request}: {status} {answer}");
        answer
    }

    /// Returns the error code.
    #[track_caller]
    fn fail(&self, request: &str, body: Value) -> u64 {
        let (status, answer) = self.ask_in("json", request, &body);
        let code = answer["error_code"].as_u64().unwrap_or_default();
        assert!(
            code.to_string().starts_with(&status.to_string()),
            "{request}: {status} {answer}"
        );
        code
    }

    /// Writes a record for each value.
    fn write(&self, topic: &str, values: impl IntoIterator<Item = i64>) -> Value {
        let records: Value = values.into_iter().map(|n| json!({ "value": n })).collect();
        self.succeed(&format!("POST /topics/{topic}"), json!({ "records": records }))
    }

    /// Creates an instance that starts at the beginning, and returns its path.
    fn instance(&self, group: &str, format: &str, commits: bool) -> String {
        let settings = json!({
            "format": format, "auto.offset.reset": "earliest", "auto.commit.enable": commits, "fetch.min.bytes": 1
        });
        let created = self.succeed(&format!("POST /consumers/{group}"), settings);
        let uri = created["base_uri"].as_str().expect("a URI");
        uri.strip_prefix(&self.url).expect("a URI of the proxy").to_owned()
    }

    /// Reads until it has that many records.
    fn read(&self, instance: &str, query: &str, count: usize) -> Vec<Value> {
        let mut all = Vec::new();
        crate::support::wait_until(LIMIT, "the records arrive", || {
            let answer = self.succeed(&format!("GET {instance}/records?{query}"), Value::Null);
            all.extend(answer.as_array().expect("an array").iter().cloned());
            all.len() >= count
        });
        all
    }
}

/// One field of each object.
fn column(objects: &[Value], field: &str) -> Value {
    objects.iter().map(|object| object[field].clone()).collect()
}
