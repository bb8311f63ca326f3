//! What all requests have in common: types, limits, compression, and where changes are made.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{self, HeaderName, HeaderValue};
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::Response;
use kt_formats::record::Compression;
use kt_http::Limits;
use serde_json::{Value, json};

use super::forward::{self, Forwarder};
use super::media;
use super::routes::{self, Reply};
use crate::registry::state::Refusal;
use crate::registry::topic::Store;

/// The maximum size of a request. Kafka's own limit for records is a mebibyte by default.
const BODY_BYTES: usize = 16 << 20;

/// Shorter answers are not worth compressing.
const MIN_GZIP_BYTES: usize = 32;

const REQUEST_ID: &str = "x-request-id";

/// An answer before it is compressed.
pub struct Answer {
    pub status: StatusCode,
    /// `None` stands for the type that the client prefers.
    pub content_type: Option<HeaderValue>,
    pub body: Vec<u8>,
}

/// Answers requests.
#[derive(Debug)]
pub struct Server {
    pub store: Store,
    pub forwarder: Forwarder,
}

impl Server {
    /// Answers the requests of `http` until `shutdown` resolves.
    pub async fn serve(self, http: kt_http::Server, shutdown: impl Future<Output = ()>) {
        let server = Arc::new(self);
        let limits = Limits {
            body_bytes: BODY_BYTES,
            ..Limits::default()
        };
        // `routes` reads paths as Confluent's registry does, which axum's patterns cannot.
        let router = Router::new().fallback(respond).with_state(server.clone());
        let http = http.limits(limits).refusals(move |headers, why| {
            let refusal = Refusal::new(why.status().as_u16().into(), why.to_string());
            Wishes::of(headers).response(&server.store, Err(refusal))
        });
        http.serve(router, shutdown).await;
    }

    async fn answer(&self, request: Request, is_acceptable: bool) -> Result<Answer, Refusal> {
        let (parts, body) = request.into_parts();
        let (endpoint, request) = routes::find(&parts.method, parts.uri.path(), parts.uri.query())?;
        let has_body = matches!(parts.method, Method::POST | Method::PUT);
        if has_body && !media::can_read(text(&parts.headers, &header::CONTENT_TYPE)) {
            return Err(Refusal::new(415, "HTTP 415 Unsupported Media Type"));
        }
        if !is_acceptable {
            return Err(Refusal::new(406, "HTTP 406 Not Acceptable"));
        }
        let too_large = |_| {
            Refusal::new(
                413,
                format!("The request has more than {BODY_BYTES} bytes, or is incomplete"),
            )
        };
        let body = kt_http::read_body(body).await.map_err(too_large)?;
        let reply = endpoint(&self.store, &request.with_body(body.clone()));
        let is_forwarded = parts.headers.contains_key(forward::FORWARDED);
        if !is_forwarded
            && !is_final(&reply)
            && let Some(writer) = self.store.other_writer()
        {
            match self
                .forwarder
                .send(&writer.url, &self.store.log_id(), parts, body)
                .await
            {
                Ok(Some((answer, end))) => {
                    self.store.wait_until_read(end).await;
                    return Ok(answer);
                }
                // The other registry is gone, so this one takes over.
                Ok(None) => {}
                Err(e) if matches!(reply, Ok(Reply::Change(_))) => return Err(e),
                Err(_) => {}
            }
        }
        Ok(match reply? {
            Reply::Json(value) => Answer::json(&value),
            Reply::Text(text) => Answer::ok(text.into_bytes()),
            Reply::Change(plan) => match self.store.change(plan).await? {
                Value::Null => Answer {
                    status: StatusCode::NO_CONTENT,
                    ..Answer::ok(Vec::new())
                },
                value => Answer::json(&value),
            },
        })
    }
}

/// Whether the registry that writes would give the same answer. It knows the newest records, so a request that fails
/// here may succeed there.
fn is_final(reply: &Result<Reply, Refusal>) -> bool {
    match reply {
        Ok(Reply::Change(_)) => false,
        Ok(_) => true,
        // The request itself is malformed.
        Err(refusal) => refusal.code < 1000,
    }
}

impl Answer {
    fn json(value: &Value) -> Self {
        Self::ok(value.to_string().into_bytes())
    }

    fn ok(body: Vec<u8>) -> Self {
        Self {
            status: StatusCode::OK,
            content_type: None,
            body,
        }
    }

    fn refusal(refusal: &Refusal) -> Self {
        let body = json!({ "error_code": refusal.code, "message": refusal.message });
        Self {
            status: StatusCode::from_u16(refusal.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
            ..Self::json(&body)
        }
    }
}

async fn respond(State(server): State<Arc<Server>>, request: Request) -> Response {
    let mut wishes = Wishes::of(request.headers());

    // Without the end of the topic in this answer, the sender concludes that its writer is gone, and takes over.
    let log_id = request.headers().get(forward::LOG_ID);
    if log_id.is_some_and(|id| id.as_bytes() != server.store.log_id().as_bytes()) {
        wishes.is_forwarded = false;
        let refusal = Refusal::new(50003, "The request was forwarded by a registry of another topic");
        return wishes.response(&server.store, Err(refusal));
    }

    let answered = server.answer(request, wishes.accepted.is_some()).await;
    wishes.response(&server.store, answered)
}

/// What a request's headers say about its answer.
struct Wishes {
    /// The type of the answer. `None` if the client accepts none of the registry's.
    accepted: Option<&'static str>,
    accepts_gzip: bool,
    is_forwarded: bool,
    id: Option<HeaderValue>,
}

impl Wishes {
    fn of(headers: &HeaderMap) -> Self {
        Self {
            accepted: media::answer_type(text(headers, &header::ACCEPT)),
            accepts_gzip: text(headers, &header::ACCEPT_ENCODING).is_some_and(accepts_gzip),
            is_forwarded: headers.contains_key(forward::FORWARDED),
            id: headers.get(REQUEST_ID).cloned().or_else(new_id),
        }
    }

    /// Adds the headers that all answers have.
    fn response(self, store: &Store, answered: Result<Answer, Refusal>) -> Response {
        // The router's own errors have no Content-Type.
        let is_typed = answered
            .as_ref()
            .map_or_else(|e| !matches!(e.code, 404 | 405 | 406 | 415), |a| !a.body.is_empty());
        let Answer {
            status,
            content_type,
            mut body,
        } = answered.unwrap_or_else(|refusal| Answer::refusal(&refusal));
        let mut response = Response::default();
        *response.status_mut() = status;
        let headers = response.headers_mut();
        let content_type = content_type.or_else(|| self.accepted.map(HeaderValue::from_static));
        if let Some(content_type) = content_type.filter(|_| is_typed) {
            headers.insert(header::CONTENT_TYPE, content_type);
        }
        headers.extend(self.id.map(|id| (HeaderName::from_static(REQUEST_ID), id)));
        if self.is_forwarded {
            headers.insert(forward::TOPIC_END, HeaderValue::from(store.end()));
        }
        if self.accepts_gzip && body.len() >= MIN_GZIP_BYTES {
            headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
            headers.insert(header::VARY, HeaderValue::from_static("Accept-Encoding"));
            body = gzip(&body);
        }
        *response.body_mut() = Body::from(body);
        response
    }
}

/// A random id for a request. `Uuid::new_v4` would ask the kernel each time, which costs a tenth of the throughput.
fn new_id() -> Option<HeaderValue> {
    let id = uuid::Builder::from_random_bytes(rand::random()).into_uuid();
    HeaderValue::try_from(id.to_string()).ok()
}

fn text<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

fn accepts_gzip(encodings: &str) -> bool {
    let mut all = encodings.split(',').map(|encoding| encoding.split(';').map(str::trim));
    all.any(|mut encoding| matches!(encoding.next(), Some("gzip" | "*")) && encoding.next() != Some("q=0"))
}

fn gzip(body: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(body.len() / 2);
    // Writing to memory cannot fail.
    let _ = Compression::Gzip.compress(body, Some(1), &mut out);
    out
}
