//! The Unix socket `.kt-control` in every log directory, for `kt broker-ctl`. A request is a line, `kill 2` or
//! `{"command": "kill 2"}`, and the response is a line of JSON. Only the broker's own user can connect.
//!
//! Only a running broker can name its log directories. So while a node is down, a [`StandIn`] offers the same socket
//! under the node's address.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinHandle;

use super::{run_text, to_json};
use crate::cluster::Nodes;
use crate::config::BrokerConfig;
use crate::node::Node;

const SOCKET_FILE: &str = ".kt-control";

/// Maximum length of a request.
const LIMIT_BYTES: u64 = 4096;

/// Connects to the broker that uses this log directory.
pub fn connect(log_dir: &Path) -> io::Result<impl Read + Write> {
    std::os::unix::net::UnixStream::connect(log_dir.join(SOCKET_FILE))
}

/// Connects to the cluster whose node at this address is down.
pub fn connect_to_stand_in(host: &str, port: u16) -> io::Result<impl Read + Write + use<>> {
    std::os::unix::net::UnixStream::connect(stand_in_path(host, port)?)
}

fn stand_in_path(host: &str, port: u16) -> io::Result<PathBuf> {
    let is_local = match host.parse::<std::net::IpAddr>() {
        Ok(ip) => ip.is_loopback() || ip.is_unspecified(),
        Err(_) => host.is_empty(),
    };
    let host = if is_local { "localhost" } else { host }.to_ascii_lowercase();
    Ok(kt_formats::files::create_private_dir()?.join(format!("down-{host}-{port}")))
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
            .filter_map(|endpoint| stand_in_path(&endpoint.host, endpoint.port).ok())
            .collect();
        paths
            .into_iter()
            .filter_map(|path| Self::bind(path, nodes.clone()).ok())
            .collect()
    }

    fn bind(path: PathBuf, nodes: Weak<Nodes>) -> io::Result<Self> {
        // A killed process may have left it.
        let _ = fs::remove_file(&path);
        let listener = UnixListener::bind(&path)?;
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let nodes = nodes.clone();
                // A separate task, because a restart of the node ends this one. Only the client can cause an error.
                tokio::spawn(async move { drop(serve(&nodes, stream).await) });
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
    listener: UnixListener,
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
        let listener = match UnixListener::bind(&path) {
            Err(e) if e.kind() == io::ErrorKind::InvalidInput => return Ok(None),
            listener => listener?,
        };
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600))?;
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
                if let Err(e) = serve(&nodes, stream).await {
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

async fn serve(nodes: &Weak<Nodes>, mut stream: UnixStream) -> io::Result<()> {
    let (read, mut write) = stream.split();
    let mut line = String::new();
    BufReader::new(read.take(LIMIT_BYTES)).read_line(&mut line).await?;
    let Some(nodes) = nodes.upgrade() else {
        return Ok(());
    };
    let mut reply = to_json(&run_text(&nodes, &line).await).to_string();
    reply.push('\n');
    write.write_all(reply.as_bytes()).await
}
