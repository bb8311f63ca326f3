//! The Unix socket `.kt-control` in every log directory, for `kt broker-ctl`. A request is a line, `kill 2` or
//! `{"command": "kill 2"}`, and the response is a line of JSON. Only the broker's own user can connect.

use std::fs;
use std::io::{self, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};

use super::{run_text, to_json};
use crate::cluster::Nodes;
use crate::node::Node;

const SOCKET_FILE: &str = ".kt-control";

/// Maximum length of a request.
const LIMIT_BYTES: u64 = 4096;

/// Connects to the broker that uses this log directory.
pub fn connect(log_dir: &Path) -> io::Result<impl Read + Write> {
    std::os::unix::net::UnixStream::connect(log_dir.join(SOCKET_FILE))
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
            kt_formats::spawn(async move {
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
