//! A scripted HTTP server for tests. It stands in for an OAuth token endpoint or for an AWS service.

use std::collections::HashMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc;
use std::thread::JoinHandle;

#[derive(Debug)]
pub(crate) struct HttpRequest {
    /// By their names in lower case.
    pub headers: HashMap<String, String>,
    /// The fields of the query and of the body.
    pub form: HashMap<String, String>,
}

/// Stops when it is dropped.
pub(crate) struct HttpServer {
    address: SocketAddr,
    requests: mpsc::Receiver<HttpRequest>,
    thread: Option<JoinHandle<()>>,
}

impl HttpServer {
    /// Sends the responses, as status and body, in this order. Then it repeats the last.
    pub fn start(responses: &[(u16, &str)]) -> Self {
        let mut responses: Vec<_> = responses
            .iter()
            .map(|(status, body)| (*status, body.to_string()))
            .collect();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, requests) = mpsc::channel();
        let thread = std::thread::spawn(move || {
            for mut stream in listener.incoming().map(Result::unwrap) {
                let Some(request) = read_request(&stream) else { break };
                sender.send(request).unwrap();
                let (status, body) = if responses.len() > 1 {
                    responses.remove(0)
                } else {
                    responses[0].clone()
                };
                let head = format!(
                    "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {}",
                    body.len()
                );
                write!(stream, "{head}\r\n\r\n{body}").unwrap();
            }
        });
        Self {
            address,
            requests,
            thread: Some(thread),
        }
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the requests since the last call.
    pub fn requests(&self) -> Vec<HttpRequest> {
        self.requests.try_iter().collect()
    }
}

impl Drop for HttpServer {
    fn drop(&mut self) {
        // A connection without a request ends the thread.
        let is_stopping = TcpStream::connect(self.address).is_ok();
        if is_stopping && let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

/// Reads one request. Returns `None` if the client has sent nothing.
fn read_request(stream: &TcpStream) -> Option<HttpRequest> {
    let mut reader = BufReader::new(stream);
    let mut lines = reader
        .by_ref()
        .lines()
        .map_while(Result::ok)
        .take_while(|line| !line.is_empty());
    let request_line = lines.next()?;

    let header = |line: String| {
        line.split_once(": ")
            .map(|(name, value)| (name.to_lowercase(), value.to_owned()))
    };
    let headers: HashMap<_, _> = lines.filter_map(header).collect();

    let body_length: usize = headers
        .get("content-length")
        .map_or(0, |length| length.parse().unwrap());
    let mut body = vec![0; body_length];
    reader.read_exact(&mut body).unwrap();

    // The request line is `METHOD /path?query HTTP/1.1`.
    let target = request_line.split(' ').nth(1)?;
    let (_path, query) = target.split_once('?').unwrap_or_default();

    let fields = form_urlencoded::parse(query.as_bytes()).chain(form_urlencoded::parse(&body));
    let form = fields
        .map(|(name, value)| (name.into_owned(), value.into_owned()))
        .collect();
    Some(HttpRequest { headers, form })
}
