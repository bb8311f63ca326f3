//! Sends a change to the registry that writes.

use std::time::Duration;

use axum::http::header;
use axum::http::request::Parts;
use bytes::Bytes;
use kt_formats::wire::http;
use kt_formats::wire::tls::TlsMaterial;
use ureq::Agent;

use super::server::Answer;
use crate::registry::state::Refusal;

/// Marks a forwarded request. The registry that gets one never forwards it again, so requests cannot loop.
pub const FORWARDED: &str = "x-forward";

/// The header with which a registry answers a forwarded request, since something else may have its address by now. Its
/// value is the end of the topic: whoever forwarded the request must have read that far before its client asks again.
pub const TOPIC_END: &str = "x-topic-end";

/// Names the topic that a forwarded request is meant for, since a registry of another cluster may have the address by now.
pub const LOG_ID: &str = "x-log-id";

/// Longer than a change may take at the other registry.
const LIMIT: Duration = Duration::from_secs(10);

/// Sends requests to other registries.
#[derive(Debug, Clone)]
pub struct Forwarder(Agent);

impl Forwarder {
    pub fn new(tls: TlsMaterial) -> Self {
        let config = Agent::config_builder()
            .http_status_as_error(false)
            .timeout_global(Some(LIMIT))
            .timeout_connect(Some(Duration::from_secs(1)))
            .proxy(None);
        Self(http::agent(config.build(), tls))
    }

    /// Sends a request. Returns the answer and the end of the topic, or `None` if no registry is there any more.
    ///
    /// # Errors
    /// The connection was lost, so it is unknown whether the change was made.
    pub async fn send(
        &self,
        url: &str,
        log_id: &str,
        request: Parts,
        body: Bytes,
    ) -> Result<Option<(Answer, i64)>, Refusal> {
        let path = request.uri.path_and_query().map_or("/", |path| path.as_str());
        let mut forwarded = ureq::http::Request::builder()
            .method(&request.method)
            .uri(format!("{url}{path}"))
            .header(FORWARDED, "true")
            .header(LOG_ID, log_id);
        for name in [header::CONTENT_TYPE, header::ACCEPT, header::AUTHORIZATION] {
            if let Some(value) = request.headers.get(&name) {
                forwarded = forwarded.header(name, value);
            }
        }
        let failed = |e: String| Refusal::new(50003, format!("Error while forwarding the request to the leader: {e}"));
        let forwarded = forwarded.body(body.to_vec()).map_err(|e| failed(e.to_string()))?;
        let agent = self.0.clone();
        let sent = tokio::task::spawn_blocking(move || {
            let mut answer = agent.run(forwarded)?;
            let body = answer.body_mut().read_to_vec()?;
            Ok::<_, ureq::Error>((answer, body))
        });
        match sent.await.map_err(|e| failed(e.to_string()))? {
            Ok((answer, body)) => {
                let end = answer
                    .headers()
                    .get(TOPIC_END)
                    .and_then(|end| end.to_str().ok()?.parse().ok());
                // Without this header, the answer is from some other program.
                Ok(end.map(|end| {
                    let answer = Answer {
                        status: answer.status(),
                        content_type: answer.headers().get(header::CONTENT_TYPE).cloned(),
                        body,
                    };
                    (answer, end)
                }))
            }
            Err(e) if is_unreachable(&e) => Ok(None),
            Err(e) => Err(failed(e.to_string())),
        }
    }
}

/// Whether the request was never sent.
fn is_unreachable(e: &ureq::Error) -> bool {
    match e {
        ureq::Error::ConnectionFailed
        | ureq::Error::HostNotFound
        | ureq::Error::Timeout(ureq::Timeout::Connect | ureq::Timeout::Resolve) => true,
        ureq::Error::Io(e) => e.kind() == std::io::ErrorKind::ConnectionRefused,
        _ => false,
    }
}
