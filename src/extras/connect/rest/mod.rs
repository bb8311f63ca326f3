//! Connect's REST API, with Kafka's answers and errors.

mod body;
mod connectors;
mod listener;
mod loggers;
mod plugins;

use std::fmt;
use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::FutureExt;
use futures_util::future::join_all;
use kt_connect_plugins::catalog::VERSION;
use kt_http::Refusal;
use percent_encoding::percent_decode_str;
use serde_json::{Value as Json, json};

use crate::error::{Answer, Refused};
use crate::herder::Herder;
use crate::storage::configs::Target;
pub(crate) use body::no_body;
pub use listener::Access;
pub(crate) use listener::Listener;
pub(crate) use loggers::Loggers;

/// Each path with its methods. `*` stands for a name, and `#` for a number.
const PATHS: &[(&str, &str)] = &[
    ("", "GET"),
    ("health", "GET"),
    ("connectors", "GET POST"),
    ("connectors/*", "GET DELETE"),
    ("connectors/*/config", "GET PUT PATCH"),
    ("connectors/*/status", "GET"),
    ("connectors/*/topics", "GET"),
    ("connectors/*/topics/reset", "PUT"),
    ("connectors/*/restart", "POST"),
    ("connectors/*/pause", "PUT"),
    ("connectors/*/resume", "PUT"),
    ("connectors/*/stop", "PUT"),
    ("connectors/*/fence", "PUT"),
    ("connectors/*/offsets", "GET PATCH DELETE"),
    ("connectors/*/tasks", "GET POST"),
    ("connectors/*/tasks/#/status", "GET"),
    ("connectors/*/tasks/#/restart", "POST"),
    ("connector-plugins", "GET"),
    ("connector-plugins/*/config", "GET"),
    ("connector-plugins/*/config/validate", "PUT"),
    ("admin/loggers", "GET"),
    ("admin/loggers/*", "GET PUT"),
];

pub(crate) struct Api {
    pub herder: Herder,
    cluster_id: Option<String>,
    loggers: Arc<Loggers>,
}

impl fmt::Debug for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Api").finish_non_exhaustive()
    }
}

/// What a listener serves.
#[derive(Clone)]
struct Door {
    api: Arc<Api>,
    url: String,
    is_general: bool,
    is_admin: bool,
}

/// A request with a known path.
struct Call {
    /// The scheme and the authority by which the client knows the worker.
    base: String,
    /// What stands for the `*` and the `#` of the path.
    name: String,
    number: i32,
    query: Vec<(String, String)>,
    body: Bytes,
}

impl Call {
    fn values(&self, name: &str) -> Vec<&str> {
        self.query
            .iter()
            .filter(|(key, _)| key == name)
            .map(|(_, value)| value.as_str())
            .collect()
    }

    fn value(&self, name: &str) -> Option<&str> {
        self.values(name).first().copied()
    }

    fn flag(&self, name: &str) -> Option<bool> {
        self.value(name)
            .filter(|value| !value.is_empty())
            .map(|value| value.eq_ignore_ascii_case("true"))
    }
}

fn reply(status: u16, body: &Json) -> Response {
    let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    match body {
        Json::Null => status.into_response(),
        body => (status, [(header::CONTENT_TYPE, "application/json")], body.to_string()).into_response(),
    }
}

fn refusal(Refused { status, message }: Refused) -> Response {
    reply(status, &json!({"error_code": status, "message": message}))
}

/// The answer to `OPTIONS`, in the order that Kafka's has.
fn options(methods: &str) -> Response {
    let mut allowed = vec!["HEAD", "DELETE", "POST", "GET", "OPTIONS", "PUT", "PATCH"];
    allowed.retain(|method| match *method {
        "OPTIONS" => true,
        "HEAD" => methods.contains("GET"),
        other => methods.contains(other),
    });
    ([(header::ALLOW, allowed.join(","))], allowed.join(", ")).into_response()
}

fn plain(status: StatusCode) -> Refused {
    Refused::new(status.as_u16(), format!("HTTP {status}"))
}

impl From<Refusal> for Refused {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.status().as_u16(), refusal.to_string())
    }
}

/// Answers until `stop`.
pub(crate) async fn serve(listeners: Vec<Listener>, api: &Arc<Api>, stop: impl Future<Output = ()>) {
    let stop = stop.shared();
    let serve = |Listener {
                     server,
                     url,
                     is_general,
                     is_admin,
                     ..
                 }| {
        let door = Door {
            api: api.clone(),
            url,
            is_general,
            is_admin,
        };
        let router = Router::new().fallback(async move |request: Request| {
            // A change goes on to its end even if the client leaves.
            let answered = tokio::spawn(door.answer(request)).await;
            answered
                .unwrap_or_else(|_| Err(plain(StatusCode::INTERNAL_SERVER_ERROR)))
                .unwrap_or_else(refusal)
        });
        server
            .refusals(|_, why| refusal(why.into()))
            .serve(router, stop.clone())
    };
    join_all(listeners.into_iter().map(serve)).await;
}

impl Door {
    async fn answer(self, request: Request) -> Answer<Response> {
        let (head, body) = request.into_parts();
        let path = head.uri.path().strip_prefix('/').unwrap_or_default();
        let segments = Vec::from_iter(path.strip_suffix('/').unwrap_or(path).split('/'));
        let fits =
            |(wanted, given): (&str, &&str)| wanted == *given || ["*", "#"].contains(&wanted) && !given.is_empty();
        let is_meant =
            |path: &str| path.split('/').count() == segments.len() && path.split('/').zip(&segments).all(fits);
        let is_served = |path: &str| {
            if path.starts_with("admin") {
                self.is_admin
            } else {
                self.is_general
            }
        };
        let found = PATHS.iter().find(|(path, _)| is_meant(path) && is_served(path));
        let &(path, methods) = found.ok_or_else(|| plain(StatusCode::NOT_FOUND))?;
        let method = match head.method.as_str() {
            "HEAD" => "GET",
            "OPTIONS" => return Ok(options(methods)),
            method => method,
        };
        if !methods.split(' ').any(|allowed| allowed == method) {
            return Err(plain(StatusCode::METHOD_NOT_ALLOWED));
        }
        if !is_json(&head) {
            return Err(plain(StatusCode::UNSUPPORTED_MEDIA_TYPE));
        }
        let part = |mark| {
            path.split('/')
                .zip(&segments)
                .find_map(|(wanted, given)| (wanted == mark).then_some(*given))
        };
        let host = head.headers.get(header::HOST).and_then(|host| host.to_str().ok());
        let call = Call {
            base: host
                .zip(self.url.split_once("://"))
                .map_or(self.url.clone(), |(host, url)| format!("{}://{host}", url.0)),
            name: percent_decode_str(part("*").unwrap_or_default())
                .decode_utf8_lossy()
                .into_owned(),
            number: part("#")
                .map_or(Ok(0), str::parse)
                .map_err(|_| plain(StatusCode::NOT_FOUND))?,
            query: form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes())
                .into_owned()
                .collect(),
            body: kt_http::read_body(body).await?,
        };
        self.api.dispatch(method, path, &call).await
    }
}

/// Whether the body is JSON, or of no type.
fn is_json(head: &Parts) -> bool {
    head.headers.get(header::CONTENT_TYPE).is_none_or(|kind| {
        let kind = kind.to_str().unwrap_or_default().split(';').next().unwrap_or_default();
        ["application/json", "application/*", "*/*"]
            .iter()
            .any(|json| json.eq_ignore_ascii_case(kind.trim()))
    })
}

impl Api {
    pub fn new(herder: Herder, cluster_id: Option<String>, loggers: Arc<Loggers>) -> Self {
        Self {
            herder,
            cluster_id,
            loggers,
        }
    }

    async fn dispatch(&self, method: &str, path: &str, call: &Call) -> Answer<Response> {
        let (herder, name) = (&self.herder, call.name.as_str());
        let empty = |status| move |()| reply(status, &Json::Null);
        let shown = match (method, path) {
            (_, "") => {
                json!({"version": VERSION, "commit": kt_java::CONNECT_COMMIT, "kafka_cluster_id": self.cluster_id})
            }
            (_, "health") => {
                let (status, body) = herder.shared.stalls.health();
                return Ok(reply(status, &body));
            }
            ("GET", "connectors") => self.list(call),
            (_, "connectors") => return self.create(call).await,
            ("GET", "connectors/*") => herder.info(name)?,
            (_, "connectors/*") => return herder.delete(name).await.map(empty(204)),
            ("GET", "connectors/*/config") => herder.stored(name)?.config.to_json(),
            ("PUT", "connectors/*/config") => return self.put(call).await,
            (_, "connectors/*/config") => herder.patch(name, body::config(&call.body)?).await?,
            (_, "connectors/*/status") => herder.status(name)?,
            (_, "connectors/*/topics") => self.topics(name)?,
            (_, "connectors/*/topics/reset") => return self.reset_topics(name).map(empty(202)),
            (_, "connectors/*/restart") => return self.restart(call).await,
            (_, "connectors/*/pause") => return herder.set_target(name, Target::Paused).await.map(empty(202)),
            (_, "connectors/*/resume") => return herder.set_target(name, Target::Started).await.map(empty(202)),
            (_, "connectors/*/stop") => return herder.set_target(name, Target::Stopped).await.map(empty(204)),
            ("GET", "connectors/*/offsets") => self.offsets(name).await?,
            ("PATCH", "connectors/*/offsets") => herder.alter_offsets(name, Some(body::offsets(&call.body)?)).await?,
            (_, "connectors/*/offsets") => herder.alter_offsets(name, None).await?,
            ("GET", "connectors/*/tasks") => self.tasks(name)?,
            (_, "connectors/*/tasks/#/status") => self.task_status(call)?,
            (_, "connectors/*/tasks/#/restart") => return herder.restart_task(name, call.number).await.map(empty(204)),
            (_, "connector-plugins") => {
                plugins::list(call.flag("connectorsOnly").unwrap_or(true), &herder.shared.settings)
            }
            (_, "connector-plugins/*/config") => plugins::definition(name, call.value("version"))?,
            (_, "connector-plugins/*/config/validate") => plugins::validate(name, &call.body, &herder.shared.settings)?,
            (_, "admin/loggers") => self.loggers.all(),
            ("GET", "admin/loggers/*") => self.loggers.get(name)?,
            (_, "admin/loggers/*") => return self.set_level(call).await,
            // What is left is how Kafka's workers talk to their leader.
            _ => return Err(Refused::bad("Internal request missing required signature")),
        };
        Ok(reply(200, &shown))
    }
}
