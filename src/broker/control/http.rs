//! The commands over HTTP, for tests in any language: `curl -d 'kill 2' http://127.0.0.1:8099`. The body of a request
//! is a command, or `{"command": "kill 2"}`. The response is JSON. `GET /nodes`, `/partitions`, `/groups` and `/faults`
//! show what the `show` commands do, and `GET /` lists all commands.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use serde_json::{Map, Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::{Command, ControlError, VOCABULARY, run_text, to_json};
use crate::cluster::Nodes;
use kt_formats::wire::http_guard::HttpGuard;

/// Maximum size of a request.
const LIMIT_BYTES: usize = 16 * 1024;

const MAX_HEADERS: usize = 64;

/// How long a client may take to send its request.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Serves commands until the cluster ends.
pub(crate) async fn start(nodes: &Arc<Nodes>, address: &str) -> io::Result<SocketAddr> {
    let with_address = |e: io::Error| io::Error::new(e.kind(), format!("cannot listen on {address}: {e}"));
    let listener = TcpListener::bind(address).await.map_err(with_address)?;
    let bound = listener.local_addr()?;
    let guard = HttpGuard::new(address, bound.ip());
    let (mut end, nodes) = (nodes.end(), Arc::downgrade(nodes));
    tokio::spawn(async move {
        loop {
            let accepted = tokio::select! {
                accepted = listener.accept() => accepted,
                _ = end.wait_for(|end| *end) => return,
            };
            if let Ok((stream, _)) = accepted {
                let (nodes, guard) = (nodes.clone(), guard.clone());
                // A client that disconnects early does not want the answer.
                tokio::spawn(async move { drop(serve(&nodes, &guard, stream).await) });
            }
        }
    });
    Ok(bound)
}

/// A request that was read completely.
#[derive(Debug, Default, PartialEq, Eq)]
struct Request {
    method: String,
    path: String,
    body: String,
}

/// Why a request cannot be served: status and reason.
type Refusal = (u16, &'static str);

async fn serve(nodes: &Weak<Nodes>, guard: &HttpGuard, mut stream: TcpStream) -> io::Result<()> {
    let request = tokio::time::timeout(TIMEOUT, read(&mut stream, guard)).await;
    let (status, answer) = match request.unwrap_or(Ok(Err((408, "the request is incomplete"))))? {
        Ok(request) => respond(nodes, &request).await,
        Err((status, why)) => (status, json!({"error": why})),
    };
    let body = format!("{answer}\n");
    let head = format!(
        "HTTP/1.1 {status} {}\r\nContent-Type: application/json\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        reason(status),
        body.len()
    );
    stream.write_all(format!("{head}{body}").as_bytes()).await?;
    stream.shutdown().await
}

async fn read(stream: &mut TcpStream, guard: &HttpGuard) -> io::Result<Result<Request, Refusal>> {
    let mut bytes = Vec::new();
    loop {
        match parse(&bytes, guard) {
            Ok(None) if bytes.len() < LIMIT_BYTES => {}
            Ok(None) => return Ok(Err((413, "the request is too long"))),
            Ok(Some(request)) => return Ok(Ok(request)),
            Err(refusal) => return Ok(Err(refusal)),
        }
        if stream.read_buf(&mut bytes).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
}

/// Returns `None` until the request is complete.
fn parse(bytes: &[u8], guard: &HttpGuard) -> Result<Option<Request>, Refusal> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut request = httparse::Request::new(&mut headers);
    let status = request.parse(bytes).map_err(|_| (400, "malformed HTTP request"))?;
    let httparse::Status::Complete(head_bytes) = status else {
        return Ok(None);
    };
    let header = |name: &str| request.headers.iter().find(|h| h.name.eq_ignore_ascii_case(name));
    let value = |name| header(name).map(|h| h.value);
    guard.check(value("Host"), value("Origin")).map_err(|why| (403, why))?;
    if header("Transfer-Encoding").is_some() {
        return Err((411, "the request needs a Content-Length"));
    }
    let length = match header("Content-Length") {
        None => 0,
        Some(h) => {
            let text = std::str::from_utf8(h.value).ok();
            text.and_then(|text| text.trim().parse::<usize>().ok())
                .ok_or((400, "Content-Length is not a number"))?
        }
    };
    if length > LIMIT_BYTES {
        return Err((413, "the request is too long"));
    }
    let Some(body) = bytes[head_bytes..].get(..length) else {
        return Ok(None);
    };
    Ok(Some(Request {
        method: request.method.unwrap_or_default().to_owned(),
        path: request.path.unwrap_or_default().to_owned(),
        body: String::from_utf8_lossy(body).into_owned(),
    }))
}

async fn respond(nodes: &Weak<Nodes>, request: &Request) -> (u16, Value) {
    let Some(nodes) = nodes.upgrade() else {
        return (503, json!({"error": "the cluster has stopped"}));
    };
    let result = match (request.method.as_str(), request.path.as_str()) {
        ("GET", "/") => {
            let forms = VOCABULARY.iter().map(|(form, what)| ((*form).to_owned(), json!(what)));
            return (200, json!({"commands": forms.collect::<Map<_, _>>()}));
        }
        ("GET", path) => {
            let words = path.split('/').skip(1).map(str::to_owned);
            match Command::from_words(std::iter::once("show".to_owned()).chain(words)) {
                Ok(command) => nodes.run(&command).await,
                Err(e) => return (404, json!({"error": e.to_string()})),
            }
        }
        ("POST", "/") => run_text(&nodes, &request.body).await,
        _ => return (405, json!({"error": "send commands with POST /"})),
    };
    let status = match &result {
        Ok(_) => 200,
        Err(ControlError::Malformed(_)) => 400,
        Err(ControlError::Refused(_)) => 409,
        Err(ControlError::TimedOut(_)) => 504,
    };
    (status, to_json(&result))
}

fn reason(status: u16) -> &'static str {
    match status {
        200 => "OK",
        400 => "Bad Request",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        408 => "Request Timeout",
        409 => "Conflict",
        411 => "Length Required",
        413 => "Content Too Large",
        503 => "Service Unavailable",
        504 => "Gateway Timeout",
        _ => "Error",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(bytes: &[u8]) -> Result<Option<Request>, Refusal> {
        super::parse(bytes, &HttpGuard::new("x", [127, 0, 0, 1].into()))
    }

    #[test]
    fn a_request_is_complete_with_its_body() {
        let text = b"POST / HTTP/1.1\r\nHost: x\r\ncontent-length: 6\r\n\r\nkill 2";
        for length in 0..text.len() {
            assert_eq!(parse(&text[..length]), Ok(None), "{length}");
        }
        let request = parse(text).unwrap().unwrap();
        assert_eq!(
            (request.method.as_str(), request.path.as_str(), request.body.as_str()),
            ("POST", "/", "kill 2")
        );
    }

    #[test]
    fn dangerous_and_damaged_requests_are_refused() {
        for (text, status) in [
            ("POST / HTTP/1.1\r\nOrigin: http://evil.example\r\n\r\n", 403),
            ("GET /nodes HTTP/1.1\r\nHost: evil.example\r\n\r\n", 403),
            ("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n", 411),
            ("POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n", 400),
            ("POST / HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\n", 413),
            ("\0\0\0\x12 not HTTP\r\n\r\n", 400),
        ] {
            assert_eq!(parse(text.as_bytes()).unwrap_err().0, status, "{text}");
        }
    }
}
