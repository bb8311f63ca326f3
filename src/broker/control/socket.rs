//! The socket `.kt-control` in every log directory, for `kt broker-ctl`. A request is a line, `kill 2` or
//! `{"command": "kill 2"}`, and the response is a line of JSON. Only the broker's own user can connect.
//!
//! Only a running broker can name its log directories. So while a node is down, a [`StandIn`] offers the same socket
//! under the node's address. A proxy has one for each of its ports.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::task::JoinHandle;

use super::{Subject, local, run_text, to_json};
use crate::cluster::Nodes;
use crate::config::BrokerConfig;
use crate::node::Node;

const SOCKET_FILE: &str = ".kt-control";

/// Maximum length of a request.
const LIMIT_BYTES: u64 = 4096;

/// Connects to the broker that uses this log directory.
pub fn connect(log_dir: &Path) -> io::Result<impl Read + Write> {
    local::connect(&log_dir.join(SOCKET_FILE))
}

/// Connects to the cluster whose node at this address is down.
pub fn connect_to_stand_in(host: &str, port: u16) -> io::Result<impl Read + Write + use<>> {
    local::connect(&stand_in_path("down", host, port)?)
}

/// Connects to the `kt proxy` that has this address.
pub fn connect_to_proxy(host: &str, port: u16) -> io::Result<impl Read + Write + use<>> {
    local::connect(&stand_in_path("proxy", host, port)?)
}

fn stand_in_path(kind: &str, host: &str, port: u16) -> io::Result<PathBuf> {
    let is_local = match host.parse::<std::net::IpAddr>() {
        Ok(ip) => ip.is_loopback() || ip.is_unspecified(),
        Err(_) => host.is_empty(),
    };
    let host = if is_local { "localhost" } else { host }.to_ascii_lowercase();
    Ok(kt_formats::files::create_private_dir()?.join(format!("{kind}-{}-{port}", host.replace(':', "_"))))
}

/// The socket for one address of a node that is down. Dropping this removes the file.
#[derive(Debug)]
pub(crate) struct StandIn {
    task: JoinHandle<()>,
    path: PathBuf,
}

impl StandIn {
    /// Creates a socket for each address of the node, as far as possible: only `kt broker-ctl` needs them.
    pub(crate) fn for_node(config: &BrokerConfig, nodes: &Weak<Nodes>) -> Vec<Self> {
        let endpoints = config.endpoints().unwrap_or_default().into_iter();
        let paths: BTreeSet<PathBuf> = endpoints
            .flat_map(<[_; 2]>::from)
            .filter_map(|endpoint| stand_in_path("down", &endpoint.host, endpoint.port).ok())
            .collect();
        paths
            .into_iter()
            .filter_map(|path| Self::bind(path, Subject::Cluster(nodes.clone())).ok())
            .collect()
    }

    pub(super) fn for_proxy(address: SocketAddr, proxy: Subject) -> io::Result<Self> {
        Self::bind(
            stand_in_path("proxy", &address.ip().to_string(), address.port())?,
            proxy,
        )
    }

    fn bind(path: PathBuf, subject: Subject) -> io::Result<Self> {
        // A killed process may have left it.
        let _ = fs::remove_file(&path);
        let listener = local::bind(&path)?;
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let subject = subject.clone();
                // A separate task, because a restart of the node ends this one. Only the client can cause an error.
                tokio::spawn(async move { drop(serve(&subject, stream).await) });
            }
        });
        Ok(Self { task, path })
    }
}

impl Drop for StandIn {
    fn drop(&mut self) {
        self.task.abort();
        let _ = fs::remove_file(&self.path);
    }
}

/// The socket of one log directory. Dropping this removes the file.
#[derive(Debug)]
pub(crate) struct ControlSocket {
    listener: local::Listener,
    path: PathBuf,
}

impl ControlSocket {
    /// Creates the socket, replacing an old one. The directory must be locked. Returns `None` if the path is too long
    /// for a socket.
    pub(crate) fn bind(log_dir: &Path) -> io::Result<Option<Self>> {
        let path = log_dir.join(SOCKET_FILE);
        match fs::remove_file(&path) {
            Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
            _ => {}
        }
        let listener = match local::bind(&path) {
            Err(e) if e.kind() == io::ErrorKind::InvalidInput => return Ok(None),
            listener => listener?,
        };
        Ok(Some(Self { listener, path }))
    }

    /// Serves requests until the node stops.
    pub(crate) async fn run(self, node: Arc<Node>, nodes: Weak<Nodes>) {
        let mut shutdown = node.shutdown_signal();
        loop {
            let stream = tokio::select! {
                accepted = self.listener.accept() => accepted.map(|(stream, _)| stream),
                () = shutdown.begun() => return,
            };
            let Ok(stream) = stream else { continue };
            let (node, nodes, path) = (node.clone(), nodes.clone(), self.path.clone());
            // A separate task, because it must outlive this node if the request kills the node.
            tokio::spawn(async move {
                if let Err(e) = serve(&Subject::Cluster(nodes), stream).await {
                    node.log(&format!("{}: {e}", path.display()));
                }
            });
        }
    }
}

impl Drop for ControlSocket {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
    }
}

async fn serve(subject: &Subject, mut stream: local::Stream) -> io::Result<()> {
    let (read, mut write) = stream.split();
    let mut line = String::new();
    BufReader::new(read.take(LIMIT_BYTES)).read_line(&mut line).await?;
    let mut reply = to_json(&run_text(subject, &line).await).to_string();
    reply.push('\n');
    write.write_all(reply.as_bytes()).await
}
