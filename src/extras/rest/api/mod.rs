//! The table of routes, and what all requests have in common.

mod body;
mod consumers;
mod json;
mod media;
mod metadata;
mod produce;
mod stream;
mod unpack;

use std::borrow::Cow;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CONTENT_ENCODING, CONTENT_TYPE, HOST, HeaderName};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use kt_client::fetch::Start;
use percent_encoding::percent_decode_str;
use serde::Serialize;
use serde_json::json;

pub use self::body::Bodies;
use crate::Proxy;
use crate::failure::{Failure, Result};
use crate::format::Format;

/// Answers requests until the proxy stops.
pub async fn serve(http: kt_http::Server, proxy: &Arc<Proxy>) {
    // Streams have no end, so `Bodies` has the limits.
    let limits = kt_http::Limits {
        body_bytes: usize::MAX,
        ..kt_http::Limits::default()
    };
    let http = http
        .limits(limits)
        .streams()
        .refusals(|headers, why| refuse(headers, &why.into()));
    let router = Router::new().fallback(respond).with_state(proxy.clone());
    http.serve(router, proxy.stopping()).await;
}

fn header(headers: &HeaderMap, name: HeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

fn refuse(headers: &HeaderMap, failure: &Failure) -> Response {
    let status = StatusCode::from_u16(failure.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let content_type = media::answer_type(header(headers, ACCEPT), None).unwrap_or_else(|| media::V2.to_owned());
    (status, [(CONTENT_TYPE, content_type)], json!(failure).to_string()).into_response()
}

async fn respond(State(proxy): State<Arc<Proxy>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let call = Call {
        proxy: &proxy,
        head: &head,
    };
    let answered = call.route(body).await;
    answered.unwrap_or_else(|failure| refuse(&head.headers, &failure))
}

/// A request, apart from its body.
#[derive(Clone, Copy)]
struct Call<'a> {
    proxy: &'a Arc<Proxy>,
    head: &'a Parts,
}

impl Call<'_> {
    async fn route(self, body: Body) -> Result<Response> {
        let segments = self.head.uri.path().split('/').filter(|segment| !segment.is_empty());
        let segments: Vec<Cow<'_, str>> = segments.map(|s| percent_decode_str(s).decode_utf8_lossy()).collect();
        let path: Vec<&str> = segments.iter().map(AsRef::as_ref).collect();
        let body = unpack::unpacked(body, header(&self.head.headers, CONTENT_ENCODING))?;
        let method = self.head.method.as_str();
        if let ["v3", rest @ ..] | ["kafka", "v3", rest @ ..] = &path[..] {
            return match (method, rest) {
                ("GET", ["clusters"]) => metadata::clusters(self).await,
                ("POST", ["clusters", _, "topics", topic, "records"]) => stream::produce(self, topic, body).await,
                _ => Err(Failure::new(
                    404,
                    "Of the API v3, this proxy has only GET /v3/clusters and the producing of records.",
                )),
            };
        }
        // Before anything is changed.
        self.answer_type(None)?;
        let number = |text: &str| text.parse().map_err(|_| self.no_route());
        match (method, &path[..]) {
            ("GET", []) => self.json(&json!({})),
            ("GET", ["brokers"]) => metadata::brokers(self).await,
            ("GET", ["topics"]) => metadata::topics(self).await,
            ("GET", ["topics", topic]) => metadata::topic(self, topic).await,
            ("GET", ["topics", topic, "partitions"]) => metadata::partitions(self, topic).await,
            ("GET", ["topics", topic, "partitions", n]) => metadata::partition(self, topic, number(n)?).await,
            ("GET", ["topics", topic, "partitions", n, "offsets"]) => metadata::offsets(self, topic, number(n)?).await,
            ("POST", ["topics", topic]) => produce::produce(self, topic, None, body).await,
            ("POST", ["topics", topic, "partitions", n]) => produce::produce(self, topic, Some(number(n)?), body).await,
            ("POST", ["consumers", group]) => consumers::create(self, group, body).await,
            (_, ["consumers", group, "instances", name, rest @ ..]) => {
                let name = &((*group).to_owned(), (*name).to_owned());
                match (method, rest) {
                    ("DELETE", []) => done(self.proxy.consumers.delete(name).await),
                    ("GET", ["records"]) => consumers::records(self, name).await,
                    ("GET", ["offsets"]) => consumers::committed(self, name, body).await,
                    ("POST", ["offsets"]) => done(consumers::commit(self, name, body).await),
                    ("GET", ["subscription"]) => consumers::subscription(self, name).await,
                    ("POST", ["subscription"]) => done(consumers::subscribe(self, name, body).await),
                    ("DELETE", ["subscription"]) => done(consumers::unsubscribe(self, name).await),
                    ("GET", ["assignments"]) => consumers::assignment(self, name).await,
                    ("POST", ["assignments"]) => done(consumers::assign(self, name, body).await),
                    ("POST", ["positions"]) => done(consumers::seek(self, name, body).await),
                    ("POST", ["positions", "beginning"]) => {
                        done(consumers::seek_to(self, name, Start::Earliest, body).await)
                    }
                    ("POST", ["positions", "end"]) => done(consumers::seek_to(self, name, Start::Latest, body).await),
                    _ => Err(self.no_route()),
                }
            }
            _ => Err(self.no_route()),
        }
    }

    fn no_route(self) -> Failure {
        Failure::new(
            404,
            format!("There is no {} {}.", self.head.method, self.head.uri.path()),
        )
    }

    /// The value of a parameter in the query.
    fn parameter(&self, name: &str) -> Option<&str> {
        let mut pairs = self.head.uri.query()?.split('&');
        pairs.find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
    }

    /// Where this client reaches the proxy.
    fn base_url(self) -> String {
        let scheme = self.proxy.url.split(':').next().unwrap_or_default();
        let asked = || Some(format!("{scheme}://{}", header(&self.head.headers, HOST)?));
        let url = self.proxy.advertised_url.clone().or_else(asked);
        url.unwrap_or_else(|| self.proxy.url.clone())
    }

    /// The format of the keys and values in the body. Fails unless the body is JSON.
    fn format(self) -> Result<Format> {
        let why = "The Content-Type must be application/vnd.kafka.v2+json, or application/vnd.kafka.FORMAT.v2+json for \
                   records, where FORMAT is binary, json, avro, protobuf or jsonschema.";
        media::format_of(header(&self.head.headers, CONTENT_TYPE)).ok_or_else(|| Failure::new(415, why))
    }

    fn answer_type(self, records: Option<Format>) -> Result<String> {
        media::answer_type(header(&self.head.headers, ACCEPT), records).ok_or_else(|| match records {
            Some(format) => Failure::new(
                crate::failure::OTHER_FORMAT,
                format!(
                    "The instance has the format {0}: accept application/vnd.kafka.{0}.v2+json.",
                    format.name()
                ),
            ),
            None => Failure::new(406, format!("Accept {} or {}.", media::V2, media::JSON)),
        })
    }

    fn json(self, answer: &impl Serialize) -> Result<Response> {
        let body = serde_json::to_vec(answer).map_err(|e| Failure::new(500, e))?;
        Ok(([(CONTENT_TYPE, self.answer_type(None)?)], body).into_response())
    }
}

fn done(result: Result<()>) -> Result<Response> {
    result.map(|()| StatusCode::NO_CONTENT.into_response())
}
