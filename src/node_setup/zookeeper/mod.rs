//! A stand-in for ZooKeeper, for courses and Compose files from before Kafka 4. [`Server`] runs a KRaft controller on
//! ZooKeeper's port, and [`configure_broker`] lets a broker with `zookeeper.connect` join it.
//!
//! A [`Reader`] reads the nodes of the stand-in or of a real ZooKeeper, and [`find_brokers`] finds a cluster through them.
//!
//! Such a broker (`BrokerConfig::is_for_zookeeper`) differs from a KRaft broker in four ways. It keeps the controller's
//! configured address, accepts a dynamic `advertised.listeners`, places a new topic's first partition on the second
//! broker, and limits the default replicas of internal topics to the running brokers.

mod broker;
mod controller;
mod handshake;
mod lookup;
mod nodes;
mod reader;
mod server;
pub(crate) mod settings;
mod stored;

use std::io;
use std::path::PathBuf;

use kt_java::config_def::ConfigError;

pub use broker::{Mode, Obstacle, configure_broker};
pub use controller::DIRECTORY;
pub use lookup::{LookupError, find_brokers};
pub use reader::{ReadError, Reader};
pub use server::{Config, InvalidConfig, Server};
pub use settings::CONNECT;

/// The script that runs a [`Server`].
pub const START_SCRIPT: &str = "zookeeper-server-start";

type Result<T = (), E = Error> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("cannot listen on {address}: {cause}")]
    Listen { address: String, cause: io::Error },
    #[error("dataDir: {}: {cause}", .dir.display())]
    DataDir { dir: PathBuf, cause: io::Error },
    /// The file in which a controller or a broker remembers its cluster cannot be read or written.
    #[error("{}: {cause}", .path.display())]
    State { path: PathBuf, cause: io::Error },
    #[error("{}: a later kt has written it; use that one", .0.display())]
    NewerState(PathBuf),
    /// A broker has brought invalid settings for the controller.
    #[error(transparent)]
    Settings(#[from] ConfigError),
    #[error(transparent)]
    ControllerStart(io::Error),
    /// The controller has refused this broker with this message.
    #[error("{0}")]
    Refused(String),
    #[error("{0}, and this broker belongs to its cluster; start it first")]
    ControllerUnavailable(Obstacle),
    #[error("{obstacle}, and {setting} needs several brokers; start a controller for them first, or set it to 1")]
    NeedsCluster { obstacle: Obstacle, setting: &'static str },
    #[error(
        "{} belongs to cluster {stored}, but the controller has cluster {offered}; restore the controller's dataDir, or \
         use an empty log.dirs",
        .dir.display()
    )]
    OtherCluster {
        dir: PathBuf,
        stored: String,
        offered: String,
    },
}
