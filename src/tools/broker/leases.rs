//! The broker's side of `kt broker --shared`: it runs as long as somebody uses it.

use std::collections::hash_map::RandomState;
use std::fs::{File, TryLockError};
use std::hash::BuildHasher as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use kt_frame::process::files::write_atomically;
use kt_frame::server::Started;
use kt_frame::server::environment::Environment;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// How long the broker waits for the next user. Test runners may start one process after the other.
const IDLE: Duration = Duration::from_secs(1);

/// The file that says where a shared broker is.
#[derive(Debug, Serialize, Deserialize)]
pub struct Session {
    /// Whoever holds a connection to this address uses the broker.
    pub leases: String,
    /// The broker's greeting on these connections, as the port may belong to another program by now.
    pub token: String,
    pub started: Started,
}

impl Session {
    pub fn read(file: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(file).ok()?).ok()
    }

    /// Removes the file, and those that belong to it.
    pub fn remove(file: &Path) {
        for extension in ["json", "log", "log.env"] {
            let _ = std::fs::remove_file(file.with_extension(extension));
        }
    }
}

/// Hands out leases.
#[derive(Debug)]
pub struct Leases {
    listener: TcpListener,
    token: String,
    file: PathBuf,
}

impl Leases {
    pub async fn open(file: &Path) -> std::io::Result<Self> {
        Ok(Self {
            listener: TcpListener::bind("127.0.0.1:0").await?,
            token: format!("{:016x}", RandomState::new().hash_one(std::process::id())),
            file: file.to_owned(),
        })
    }

    /// The broker's log: the process that started the broker redirected stderr to this file.
    pub fn log(&self) -> PathBuf {
        self.file.with_extension("log")
    }

    /// Lets others find the broker.
    pub fn publish(&self, started: &Started, environment: &Environment) -> std::io::Result<()> {
        write_atomically(
            &self.file.with_extension("log.env"),
            &environment.text_for_kits(started),
        )?;

        let session = Session {
            leases: self.listener.local_addr()?.to_string(),
            token: self.token.clone(),
            started: started.clone(),
        };
        write_atomically(&self.file, &serde_json::to_string(&session)?)
    }

    /// Waits until nobody uses the broker any more, and hides it from others.
    pub async fn wait_until_unused(&self) {
        let mut holders = JoinSet::new();
        loop {
            tokio::select! {
                accepted = self.listener.accept() => if let Ok((socket, _)) = accepted {
                    holders.spawn(hold(socket, self.token.clone()));
                },
                Some(_) = holders.join_next() => {}
                () = tokio::time::sleep(IDLE), if holders.is_empty() => if self.try_unpublish() {
                    return;
                },
            }
        }
    }

    /// Removes the files, unless somebody is about to connect.
    fn try_unpublish(&self) -> bool {
        let dir = self.file.parent().unwrap_or(Path::new("."));
        let lock = match File::open(dir.join(super::shared::LOCK)) {
            Ok(lock) => lock,
            // Somebody has removed the whole directory.
            Err(_) => return true,
        };
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            return false;
        }

        Session::remove(&self.file);
        true
    }
}

/// Greets a user and waits until it leaves.
async fn hold(mut socket: TcpStream, token: String) {
    if socket.write_all(token.as_bytes()).await.is_ok() {
        let _ = socket.read(&mut [0]).await;
    }
}
