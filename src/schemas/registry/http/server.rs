//! What all requests have in common: authentication, types, limits, compression, and where changes are made.

use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{HeaderMap, Method, StatusCode};
use hyper_util::rt::TokioIo;
use kt_formats::record::Compression;
use kt_formats::wire::http_guard::HttpGuard;
use serde_json::{Value, json};

use super::forward::{self, Forwarder};
use super::listener::Listener;
use super::media;
use super::routes::{self, Reply};
use super::users::{User, admits};
use crate::registry::state::Refusal;
use crate::registry::topic::Store;

/// The maximum size of a request. Kafka's own limit for records is a mebibyte by default.
const BODY_BYTES: usize = 16 << 20;

/// Shorter answers are not worth compressing.
const MIN_GZIP_BYTES: usize = 32;

const REQUEST_ID: &str = "x-request-id";

type Request = hyper::Request<Incoming>;
type Response = hyper::Response<Full<Bytes>>;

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
    pub users: Vec<User>,
    pub forwarder: Forwarder,
}

impl Server {
    /// Answers the listener's connections, until the future is dropped.
    pub async fn serve(self, mut listener: Listener) -> Infallible {
        let server = Arc::new(self);
        loop {
            let stream = listener.accept().await;
            let (server, guard) = (server.clone(), listener.guard.clone());
            tokio::spawn(async move {
                let respond = service_fn(|request| respond(&server, &guard, request));
                // Fails only if the client has left or does not speak HTTP.
                let _ = http1::Builder::new()
                    .serve_connection(TokioIo::new(stream), respond)
                    .await;
            });
        }
    }

    async fn answer(&self, request: Request, is_acceptable: bool) -> Result<Answer, Refusal> {
        let (parts, body) = request.into_parts();
        if !admits(&self.users, text(&parts.headers, &header::AUTHORIZATION)) {
            return Err(Refusal::new(401, "Unauthorized"));
        }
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
        let body = Limited::new(body, BODY_BYTES)
            .collect()
            .await
            .map_err(too_large)?
            .to_bytes();
        let reply = endpoint(&self.store, &request.with_body(body.clone()));
        let is_forwarded = parts.headers.contains_key(forward::FORWARDED);
        if !is_forwarded
            && !is_final(&reply)
            && let Some(writer) = self.store.other_writer()
        {
            match self.forwarder.send(&writer.url, parts, body).await {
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

/// Answers a request, and adds the headers that all answers have.
async fn respond(server: &Server, guard: &HttpGuard, request: Request) -> Result<Response, Infallible> {
    let headers = request.headers();
    let accepted = media::answer_type(text(headers, &header::ACCEPT));
    let accepts_gzip = text(headers, &header::ACCEPT_ENCODING).is_some_and(accepts_gzip);
    let is_forwarded = headers.contains_key(forward::FORWARDED);
    let id = headers.get(REQUEST_ID).cloned();
    let id = id.or_else(new_id);
    let bytes = |name: HeaderName| headers.get(name).map(HeaderValue::as_bytes);
    let answered = match guard.check(bytes(header::HOST), bytes(header::ORIGIN)) {
        Ok(()) => server.answer(request, accepted.is_some()).await,
        Err(why) => Err(Refusal::new(403, why)),
    };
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
    let content_type = content_type.or_else(|| accepted.map(HeaderValue::from_static));
    if let Some(content_type) = content_type.filter(|_| is_typed) {
        headers.insert(header::CONTENT_TYPE, content_type);
    }
    if status == StatusCode::UNAUTHORIZED {
        headers.insert(
            header::WWW_AUTHENTICATE,
            HeaderValue::from_static("Basic realm=\"schema-registry\""),
        );
    }
    headers.extend(id.map(|id| (HeaderName::from_static(REQUEST_ID), id)));
    if is_forwarded {
        headers.insert(forward::TOPIC_END, HeaderValue::from(server.store.end()));
    }
    if accepts_gzip && body.len() >= MIN_GZIP_BYTES {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        headers.insert(header::VARY, HeaderValue::from_static("Accept-Encoding"));
        body = gzip(&body);
    }
    *response.body_mut() = Full::from(body);
    Ok(response)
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
