//! The routes: Burrow's API v3, and `/metrics`.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{FromRequestParts, Path, State};
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{delete, get};
use kt_health::lag::{Commit, Group, PartitionLag, Report, Rules, Verdict};
use serde_json::{Map, Value, json};

use crate::metrics;
use crate::watched::{SLOW_INTERVAL, Watched};

type All = Arc<[Arc<Watched>]>;

pub fn router(all: All) -> Router {
    Router::new()
        .route("/", get(async || "kt monitor: see /metrics and /v3/kafka\n"))
        .route("/metrics", get(scrape))
        .route("/burrow/admin", get(async || "GOOD"))
        .route("/healthz", get(async || "ok"))
        .route("/burrow/admin/ready", get(ready))
        .route("/v3/kafka", get(clusters))
        .route("/v3/kafka/{cluster}", get(cluster))
        .route("/v3/kafka/{cluster}/topic", get(topics))
        .route("/v3/kafka/{cluster}/topic/{topic}", get(topic))
        .route("/v3/kafka/{cluster}/topic/{topic}/consumers", get(topic_consumers))
        .route("/v3/kafka/{cluster}/consumer", get(consumers))
        .route("/v3/kafka/{cluster}/consumer/{group}", get(consumer).delete(forget))
        .route("/v3/kafka/{cluster}/consumer/{group}/topic/{topic}", delete(forget))
        .route(
            "/v3/kafka/{cluster}/consumer/{group}/lag",
            get(async |call: Call, Path((_, group)): Two| status(&call, &group, true)),
        )
        .route(
            "/v3/kafka/{cluster}/consumer/{group}/status",
            get(async |call: Call, Path((_, group)): Two| status(&call, &group, false)),
        )
        .fallback(async |call: Call| call.failure(StatusCode::NOT_FOUND, "invalid request type"))
        .with_state(all)
}

/// Burrow's name and number. It has none for a verdict that is not known, which must not pass for OK.
pub fn burrow_status(verdict: Verdict) -> (&'static str, i64) {
    match verdict {
        Verdict::Ok => ("OK", 1),
        Verdict::Warn | Verdict::Unknown => ("WARN", 2),
        Verdict::Err => ("ERR", 3),
        Verdict::Stop => ("STOP", 4),
        Verdict::Stall => ("STALL", 5),
        Verdict::Rewind => ("REWIND", 6),
    }
}

async fn scrape(State(all): State<All>) -> Response {
    let body = futures_util::stream::iter(metrics::families(&all).map(Ok::<_, !>));
    (
        [(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")],
        Body::from_stream(body),
    )
        .into_response()
}

/// Once every cluster has been tried.
async fn ready(State(all): State<All>) -> (StatusCode, &'static str) {
    match all
        .iter()
        .map(|watched| watched.latest())
        .all(|latest| latest.report.is_some() || latest.error.is_some())
    {
        true => (StatusCode::OK, "READY"),
        false => (StatusCode::SERVICE_UNAVAILABLE, "STARTING"),
    }
}

/// A request, and the cluster that its path names.
struct Call {
    request: Value,
    cluster: Option<Arc<Watched>>,
}

type Two = Path<(String, String)>;

impl FromRequestParts<All> for Call {
    type Rejection = !;

    async fn from_request_parts(parts: &mut Parts, all: &All) -> Result<Self, !> {
        let names = Path::<Vec<String>>::from_request_parts(parts, all)
            .await
            .map(|path| path.0)
            .unwrap_or_default();
        let host = parts.headers.get(header::HOST).and_then(|host| host.to_str().ok());
        Ok(Self {
            request: json!({"url": parts.uri.path(), "host": host.unwrap_or_default()}),
            cluster: all.iter().find(|watched| Some(&watched.name) == names.first()).cloned(),
        })
    }
}

impl Call {
    fn answer(&self, status: StatusCode, message: &str, field: Option<(&str, Value)>) -> Response {
        let mut body = json!({"error": field.is_none(), "message": message});
        if let Some((name, value)) = field.filter(|(name, _)| !name.is_empty()) {
            body[name] = value;
        }
        body["request"] = self.request.clone();
        (status, [(header::CONTENT_TYPE, "application/json")], body.to_string()).into_response()
    }

    fn success(&self, message: &str, field: &str, value: Value) -> Response {
        self.answer(StatusCode::OK, message, Some((field, value)))
    }

    fn failure(&self, status: StatusCode, message: &str) -> Response {
        self.answer(status, message, None)
    }

    /// Answers from the cluster's last round. `None` is something that it lacks.
    fn with_report(&self, what: &str, answer: impl FnOnce(&Watched, &Report) -> Option<Response>) -> Response {
        let Some(watched) = &self.cluster else {
            return self.failure(StatusCode::NOT_FOUND, "cluster not found");
        };
        let latest = watched.latest();
        let Some(report) = latest.report else {
            let why = latest.error.map_or_else(
                || "the first poll has not finished".to_owned(),
                |why| format!("the cluster does not respond: {why}"),
            );
            return self.failure(StatusCode::SERVICE_UNAVAILABLE, &why);
        };
        let mut response = answer(watched, &report)
            .unwrap_or_else(|| self.failure(StatusCode::NOT_FOUND, &format!("cluster or {what} not found")));
        response
            .headers_mut()
            .extend(latest.round.map(|(at, _)| (header::AGE, at.elapsed().as_secs().into())));
        response
    }
}

async fn clusters(State(all): State<All>, call: Call) -> Response {
    call.success(
        "cluster list returned",
        "clusters",
        all.iter().map(|watched| watched.name.as_str()).collect(),
    )
}

async fn cluster(call: Call) -> Response {
    let Some(watched) = &call.cluster else {
        return call.failure(StatusCode::NOT_FOUND, "cluster module not found");
    };
    let module = json!({
        "class-name": "kafka",
        "servers": watched.servers,
        "client-profile": {"name": "", "client-id": "", "kafka-version": "", "tls": null, "sasl": null},
        "topic-refresh": SLOW_INTERVAL.as_secs(),
        "offset-refresh": watched.interval.as_secs(),
    });
    call.success("cluster module detail returned", "module", module)
}

async fn topics(call: Call) -> Response {
    call.with_report("topic", |_, report| {
        Some(call.success(
            "topic list returned",
            "topics",
            report.survey.topics.iter().map(|t| &*t.name).collect(),
        ))
    })
}

async fn topic(call: Call, Path((_, name)): Two) -> Response {
    call.with_report("topic", |_, report| {
        Some(call.success(
            "topic offsets returned",
            "offsets",
            report.topic(&name)?.partitions.iter().map(|p| p.end).collect(),
        ))
    })
}

async fn topic_consumers(call: Call, Path((_, name)): Two) -> Response {
    call.with_report("topic", |_, report| {
        let readers = report
            .groups
            .iter()
            .filter(|group| group.partitions.iter().any(|p| *p.partition.topic == *name));
        Some(call.success(
            "consumers of topic returned",
            "consumers",
            readers.map(|group| group.name.as_str()).collect(),
        ))
    })
}

async fn consumers(call: Call) -> Response {
    call.with_report("consumer", |_, report| {
        Some(call.success(
            "consumer list returned",
            "consumers",
            report.groups.iter().map(|group| group.name.as_str()).collect(),
        ))
    })
}

fn commit(commit: &Commit) -> Value {
    json!({"offset": commit.offset, "timestamp": commit.time_ms, "observedAt": commit.time_ms, "lag": commit.lag})
}

/// The host and the client id.
fn owner<'a>(group: &'a Group, p: Option<&PartitionLag>) -> (&'a str, &'a str) {
    p.and_then(|p| group.members.get(p.member?))
        .map_or(("", ""), |member| (&member.host, &member.client_id))
}

async fn consumer(call: Call, Path((_, name)): Two) -> Response {
    call.with_report("consumer", |watched, report| {
        let (group, mut topics) = (report.group(&name)?, Map::new());
        for committed in group.partitions.chunk_by(|a, b| a.partition.topic == b.partition.topic) {
            let partition = |n: i32| {
                let p = committed
                    .binary_search_by_key(&n, |p| p.partition.partition)
                    .ok()
                    .map(|at| &committed[at]);
                let commits = p.map_or(&[][..], |p| &p.commits);
                let unfilled = std::iter::repeat_n(Value::Null, watched.rules.window.saturating_sub(commits.len()));
                let ((host, client_id), offsets) = (
                    owner(group, p),
                    Vec::from_iter(unfilled.chain(commits.iter().map(commit))),
                );
                json!({"offsets": offsets, "owner": host, "client_id": client_id, "current-lag": p.and_then(|p| p.lag)})
            };
            let last = &committed[committed.len() - 1].partition;
            topics.insert(last.topic.to_string(), (0..=last.partition).map(partition).collect());
        }
        Some(call.success("consumer detail returned", "topics", topics.into()))
    })
}

fn partition_status(group: &Group, p: &PartitionLag, rules: &Rules) -> Value {
    let (host, client_id) = owner(group, Some(p));
    json!({
        "topic": &*p.partition.topic,
        "partition": p.partition.partition,
        "owner": host,
        "client_id": client_id,
        "status": burrow_status(p.verdict).0,
        "start": p.commits.first().map(commit),
        "end": p.commits.last().map(commit),
        "current_lag": p.lag,
        "current_lag_ms": p.lag_ms,
    "lost": group.lost_in(p),
    "reason": group.reason_in(p),
        "complete": rules.completeness(&p.commits),
    })
}

fn status(call: &Call, name: &str, with_ok_partitions: bool) -> Response {
    call.with_report("consumer", |watched, report| {
        let (group, rules) = (report.group(name), &watched.rules);
        let all = group.map_or(&[][..], |group| &group.partitions);
        let one = |p: &PartitionLag| group.map(|group| partition_status(group, p, rules));
        let full = all.iter().filter(|p| p.commits.len() >= rules.window).count();
        let status = json!({
            "cluster": watched.name,
            "group": name,
            "status": group.map_or("NOTFOUND", |group| burrow_status(group.verdict()).0),
            "complete": if all.is_empty() { f64::from(u8::from(group.is_none())) } else { full as f64 / all.len() as f64 },
            "partitions": Vec::from_iter(all.iter().filter(|p| with_ok_partitions || p.verdict != Verdict::Ok).map(one)),
            "partition_count": all.len(),
            "maxlag": all.iter().rev().max_by_key(|p| p.lag).and_then(one),
            "totallag": group.map_or(Some(0), Group::lag),
        });
        let code = if group.is_some() { StatusCode::OK } else { StatusCode::NOT_FOUND };
        Some(call.answer(code, "consumer status returned", Some(("status", status))))
    })
}

/// Changes nothing in the cluster.
async fn forget(call: Call, Path(names): Path<Vec<String>>) -> Response {
    if let Some((watched, group)) = call.cluster.as_ref().zip(names.get(1)) {
        watched.forget(group, names.get(2).map(String::as_str));
    }
    call.success("consumer group removed", "", Value::Null)
}
