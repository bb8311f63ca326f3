//! Finds the brokers that are registered in a ZooKeeper, for the tools' `--zookeeper`.
//!
//! A registered address such as `localhost:9092` may lead to another cluster from here. So an address counts only if its
//! broker reports the cluster id that ZooKeeper has.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use kt_client::admin::Admin;
use kt_client::net::backoff::Backoff;
use kt_client::props::Properties;
use kt_client::reach::Observer;
use kt_client::{ApiError, Bootstrap, ConnectConfig};
use serde::de::DeserializeOwned;

use super::nodes::{BROKER_IDS, CLUSTER_ID, ClusterId, Registration};
use super::reader::{ReadError, Reader};

/// Scripts start a broker and create a topic on the next line. The start of the tool's JVM gave the broker some time.
const REGISTRATION_LIMIT: Duration = Duration::from_secs(10);

/// A broker registers a moment before it serves clients, so a refused connection is retried this long.
const BROKER_LIMIT: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LookupError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(
        "no broker is registered in ZooKeeper at {0}. kt works through the brokers, so start one first. If their \
         zookeeper.connect ends in a path, add that path"
    )]
    NoBrokers(String),
    #[error(
        "the brokers have no listener for {wanted}, only for {}. kt connects to the brokers, so add --command-config \
         FILE, with security.protocol={} and the client's credentials in that file",
        .offered.join(" and "),
        .offered[0]
    )]
    OtherProtocol { wanted: String, offered: Vec<String> },
    #[error(
        "none of the brokers in ZooKeeper can be used from here; name one with --bootstrap-server instead:\n{}",
        .0.join("\n")
    )]
    Unusable(Vec<String>),
}

#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error("{}", kt_client::wording::obstacle(.0))]
    Failed(#[from] ApiError),
    #[error("this address leads to another cluster")]
    OtherCluster,
}

/// Returns the address of a broker that accepts a client with these properties. `patience` is for ZooKeeper.
///
/// # Errors
/// ZooKeeper cannot be read, or has no such broker.
pub async fn find_brokers(connect: &str, props: &Properties, patience: Duration) -> Result<String, LookupError> {
    let (reader, listeners) = await_listeners(connect, props, patience).await?;
    if listeners.is_empty() {
        return Err(LookupError::NoBrokers(connect.to_owned()));
    }
    let cluster: ClusterId = read_json(&reader, CLUSTER_ID).await?;

    let wanted = props.get("security.protocol").unwrap_or("PLAINTEXT").trim();
    let (fitting, others): (Vec<_>, Vec<_>) = listeners
        .into_iter()
        .partition(|listener| listener.protocol.eq_ignore_ascii_case(wanted));
    if fitting.is_empty() {
        let offered: BTreeSet<_> = others.into_iter().map(|listener| listener.protocol).collect();
        return Err(LookupError::OtherProtocol {
            wanted: wanted.to_owned(),
            offered: offered.into_iter().collect(),
        });
    }

    let mut checks: FuturesUnordered<_> = fitting
        .iter()
        .map(|listener| async { (&listener.address, check(&listener.address, props, &cluster.id).await) })
        .collect();

    let mut obstacles = Vec::new();
    while let Some((address, checked)) = checks.next().await {
        match checked {
            Ok(()) => return Ok(address.clone()),
            Err(obstacle) => obstacles.push(format!("  {address}: {obstacle}")),
        }
    }
    Err(LookupError::Unusable(obstacles))
}

struct Listener {
    address: String,
    protocol: String,
}

/// Empty if no broker has registered within the limit.
async fn await_listeners(
    connect: &str,
    props: &Properties,
    patience: Duration,
) -> Result<(Reader, Vec<Listener>), LookupError> {
    let deadline = Instant::now() + patience.min(REGISTRATION_LIMIT);
    let mut backoff = Backoff::new(props);

    loop {
        // The stand-in sends its nodes once per connection.
        let reader = Reader::connect(connect, patience).await?;

        let found = listeners(&reader).await?;
        if !found.is_empty() || Instant::now() >= deadline {
            return Ok((reader, found));
        }
        backoff.wait().await;
    }
}

async fn listeners(reader: &Reader) -> Result<Vec<Listener>, ReadError> {
    let ids = match reader.children(BROKER_IDS).await {
        Err(ReadError::NoNode(_)) => return Ok(Vec::new()),
        ids => ids?,
    };

    let mut all = Vec::new();
    for id in ids {
        let broker: Registration = match read_json(reader, &format!("{BROKER_IDS}/{id}")).await {
            // It has just stopped.
            Err(ReadError::NoNode(_)) => continue,
            broker => broker?,
        };

        for (name, address) in broker
            .endpoints
            .iter()
            .filter_map(|endpoint| endpoint.split_once("://"))
        {
            let protocol = broker.listener_security_protocol_map.get(name);
            all.push(Listener {
                address: address.to_owned(),
                protocol: protocol.map_or(name, String::as_str).to_owned(),
            });
        }
    }
    Ok(all)
}

async fn read_json<T: DeserializeOwned>(reader: &Reader, path: &str) -> Result<T, ReadError> {
    serde_json::from_str(&reader.data(path).await?).map_err(|e| ReadError::Failed {
        path: path.to_owned(),
        cause: e.to_string(),
    })
}

async fn check(address: &str, props: &Properties, cluster_id: &str) -> Result<(), Obstacle> {
    // With an observer of its own, the client shares no connections or metadata with those of the command.
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(address.to_owned()),
        props: props.clone().observed_by(&Observer::default()),
    };
    let admin = Admin::connect(&connect).await?.with_timeout(BROKER_LIMIT);

    if admin.cluster().await?.cluster_id.as_deref() == Some(cluster_id) {
        Ok(())
    } else {
        Err(Obstacle::OtherCluster)
    }
}
