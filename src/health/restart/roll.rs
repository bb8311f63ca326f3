//! The steps of a rolling restart: [`nodes`] gives the order, a [`Witness`] proves that a node's process has ended,
//! [`Return`] checks that the node is back in sync, and [`restore_leaders`] gives it its partitions back.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use kt_changes::plan::leaders::ElectLeaders;
use kt_client::ApiError;
use kt_client::admin::{Admin, DescribeClusterOptions, ElectionType, QuorumInfo};
use kt_client::config::Address;
use kt_client::net::route::is_plain_host;
use kt_client::wording::brief;
use kt_common::identity;
use kt_common::liveness::ANSWER_LIMIT;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::MetadataResponse;
use kt_formats::{TopicPartition, boxed};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

use super::Ignored;

/// How often a `Witness` replaces its connection. Brokers and load balancers close idle connections, which must not be
/// mistaken for a restart.
const RENEW_INTERVAL: Duration = Duration::from_secs(20);

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Node {
    pub id: i32,
    /// `None` for a dedicated controller before Kafka 3.9, which does not report it.
    pub address: Option<Address>,
    pub rack: Option<String>,
    pub is_broker: bool,
    /// Whether it is a broker that has replicas, but is not running.
    pub is_down: bool,
    /// Whether it is a voter of the KRaft quorum.
    pub is_controller: bool,
    pub is_active_controller: bool,
}

impl Node {
    /// The node's roles, spelled as in `process.roles`.
    pub fn roles(&self) -> &'static str {
        match (self.is_broker, self.is_controller) {
            (true, true) => "broker,controller",
            (false, _) => "controller",
            (true, false) => "broker",
        }
    }
}

/// Returns the brokers and the controllers, in the order in which to restart them.
///
/// The order is rack by rack, so that a bad release breaks only one replica of a partition before it is noticed. The
/// active controller comes last, so that the controller changes only once.
///
/// # Errors
/// The cluster or its quorum cannot be described.
#[boxed]
pub async fn nodes(admin: &Admin) -> Result<Vec<Node>, ApiError> {
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
    let quorum = match admin.describe_metadata_quorum().await {
        Ok(quorum) => Some(quorum),
        // A cluster with ZooKeeper does not support the request.
        Err(e) if admin.tolerates(&e) => None,
        Err(e) if e.is_retriable() => {
            let text = "the controllers have no quorum, or do not respond; see 'kt status'";
            return Err(ApiError::kafka(text));
        }
        Err(e) => return Err(e),
    };

    // With KRaft, the cluster's description names an arbitrary broker as the controller, so the quorum's leader is
    // used.
    let active_controller = quorum
        .as_ref()
        .map(|quorum| quorum.leader_id)
        .or(cluster.controller.map(|node| node.id));
    let voters: BTreeSet<i32> = quorum
        .iter()
        .flat_map(|quorum| &quorum.voters)
        .map(|voter| voter.replica_id)
        .collect();

    // An unusual host name is dropped, because the restart command gets the host and may pass it to a shell.
    let brokers = cluster.nodes.iter().map(|broker| Node {
        id: broker.id,
        address: Some(broker.address()).filter(|address| is_plain_host(&address.host)),
        rack: broker.rack.clone(),
        is_broker: true,
        is_down: false,
        is_controller: voters.contains(&broker.id),
        is_active_controller: active_controller == Some(broker.id),
    });
    let mut nodes: Vec<Node> = brokers.collect();

    // Metadata names a broker that is down only among the replicas.
    let with_replicas = brokers_with_replicas(&identity::metadata(admin, None).await?);

    // Add the nodes that are not running brokers: the dedicated controllers, and the brokers that are down.
    for &id in voters.union(&with_replicas) {
        if cluster.nodes.iter().any(|broker| broker.id == id) {
            continue;
        }

        nodes.push(Node {
            id,
            address: quorum.as_ref().and_then(|quorum| controller_address(quorum, id)),
            rack: None,
            is_broker: with_replicas.contains(&id),
            is_down: with_replicas.contains(&id),
            is_controller: voters.contains(&id),
            is_active_controller: active_controller == Some(id),
        });
    }

    sort_for_restart(&mut nodes);
    Ok(nodes)
}

fn brokers_with_replicas(cluster: &MetadataResponse) -> BTreeSet<i32> {
    let partitions = cluster.topics.iter().flat_map(|topic| &topic.partitions);
    partitions
        .flat_map(|partition| &partition.replica_nodes)
        .map(|id| id.0)
        .collect()
}

/// The order is the brokers rack by rack, the dedicated controllers, and the active controller. The active controller's
/// rack is the last of the racks.
fn sort_for_restart(nodes: &mut [Node]) {
    let last_rack = nodes
        .iter()
        .find(|node| node.is_active_controller)
        .and_then(|node| node.rack.clone());

    // `false` sorts first.
    nodes.sort_by_cached_key(|node| {
        let is_in_last_rack = node.rack.is_some() && node.rack == last_rack;
        (
            node.is_active_controller,
            !node.is_broker,
            is_in_last_rack,
            node.rack.clone(),
            node.id,
        )
    });
}

fn controller_address(quorum: &QuorumInfo, id: i32) -> Option<Address> {
    let endpoint = quorum
        .nodes
        .iter()
        .find(|node| node.node_id == id)?
        .endpoints
        .first()
        .filter(|endpoint| is_plain_host(&endpoint.host))?;

    Some(Address {
        host: endpoint.host.clone(),
        port: endpoint.port,
    })
}

/// An idle connection to a node. It closes when the node's process ends, which proves a restart.
///
/// Polling cannot prove that: Kafka does not report when a node was started, and a quick restart can fall between two
/// requests. A restart command may also return while the old process still runs, and is still in sync.
#[derive(Debug)]
pub struct Witness {
    admin: Admin,
    address: Address,
    connection: TcpStream,
}

impl Witness {
    /// # Errors
    /// This machine cannot reach the address.
    #[boxed]
    pub async fn open(admin: &Admin, address: &Address) -> io::Result<Self> {
        Ok(Witness {
            admin: admin.clone(),
            address: address.clone(),
            connection: connect(admin, address).await?,
        })
    }

    /// Waits until the process has ended.
    pub async fn ended(mut self) {
        loop {
            // A node sends nothing without a request, so a read returns only when the connection is closed.
            if tokio::time::timeout(RENEW_INTERVAL, self.connection.read_u8())
                .await
                .is_ok()
            {
                return;
            }

            // A machine that is switched off closes nothing, but takes no new connection either.
            let Ok(renewed) = connect(&self.admin, &self.address).await else {
                return;
            };
            // A read that would block shows that the old connection is still open. Any other result means that it was
            // closed while the new one was made.
            let read = self.connection.try_read(&mut [0]);
            let is_still_open = read.is_err_and(|e| e.kind() == io::ErrorKind::WouldBlock);
            if !is_still_open {
                return;
            }
            self.connection = renewed;
        }
    }
}

async fn connect(admin: &Admin, address: &Address) -> io::Result<TcpStream> {
    let route = admin.observer().route();

    tokio::time::timeout(ANSWER_LIMIT * 3, route.connect(address)).await?
}

/// Why a node is not back yet.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Absence {
    #[error("it does not respond: {0}")]
    Silent(String),
    #[error("it has not joined the cluster")]
    NotRegistered,
    #[error("it is not in sync for {}", brief(.0))]
    Behind(Vec<TopicPartition>),
    #[error("it has not caught up with the controller quorum")]
    BehindQuorum,
}

/// Follows a node from the end of its old process until it is in sync.
#[derive(Debug)]
pub struct Return {
    node: Node,
    /// The active controller's time at the first check. A voter that catches up after that must be the new process.
    first_check_ms: Option<i64>,
}

impl Return {
    pub fn of(node: &Node) -> Self {
        Return {
            node: node.clone(),
            first_check_ms: None,
        }
    }

    /// Checks once.
    ///
    /// # Errors
    /// Why it is not back.
    #[boxed]
    pub async fn check(&mut self, admin: &Admin, ignored: &Ignored) -> Result<(), Absence> {
        let to_absence = |e: ApiError| Absence::Silent(kt_common::survey::why(&e));

        if self.node.is_controller {
            let quorum = admin.describe_metadata_quorum().await.map_err(to_absence)?;
            self.check_voter(&quorum)?;
        }

        if self.node.is_broker {
            // Another broker may not have heard yet that this one has left the ISR, so the broker's own metadata must
            // agree.
            let cluster = identity::metadata(admin, None).await.map_err(to_absence)?;
            admin.update_cache(&cluster);
            self.check_replicas(&cluster, ignored)?;

            let its_view = identity::metadata(&admin.at_broker(self.node.id), None)
                .await
                .map_err(to_absence)?;
            self.check_replicas(&its_view, ignored)?;
        }
        Ok(())
    }

    fn check_voter(&mut self, quorum: &QuorumInfo) -> Result<(), Absence> {
        let voter = |id: i32| quorum.voters.iter().find(|voter| voter.replica_id == id);

        // The leader reports its current time as its own last fetch.
        let now_ms = voter(quorum.leader_id).and_then(|leader| leader.last_fetch_timestamp);
        self.first_check_ms = self.first_check_ms.or(now_ms);
        let caught_up_ms = voter(self.node.id).and_then(|voter| voter.last_caught_up_timestamp);

        let has_caught_up = match (self.first_check_ms, caught_up_ms) {
            (Some(first_check_ms), Some(caught_up_ms)) => caught_up_ms > first_check_ms,
            _ => false,
        };

        if quorum.leader_id == self.node.id || has_caught_up {
            return Ok(());
        }
        Err(Absence::BehindQuorum)
    }

    fn check_replicas(&self, cluster: &MetadataResponse, ignored: &Ignored) -> Result<(), Absence> {
        let id = self.node.id;
        if cluster.brokers.iter().all(|broker| broker.node_id.0 != id) {
            return Err(Absence::NotRegistered);
        }

        let mut behind = Vec::new();
        for topic in &cluster.topics {
            let name = topic.name.as_ref().map_or("", |name| name.as_str());
            if ignored.has_topic(name) {
                continue;
            }

            for partition in &topic.partitions {
                let is_replica = partition.replica_nodes.iter().any(|node| node.0 == id);
                let is_in_sync = partition.leader_id.0 >= 0 && partition.isr_nodes.iter().any(|node| node.0 == id);
                if is_replica && !is_in_sync {
                    behind.push(TopicPartition::new(name, partition.partition_index));
                }
            }
        }

        behind.sort();
        if behind.is_empty() {
            Ok(())
        } else {
            Err(Absence::Behind(behind))
        }
    }
}

/// Makes a broker the leader of the partitions that prefer it. Returns how many changed their leader.
///
/// # Errors
/// The first election that failed.
#[boxed]
pub async fn restore_leaders(admin: &Admin, broker: i32) -> Result<usize, ApiError> {
    let mut partitions = Vec::new();
    for topic in identity::metadata(admin, None).await?.topics {
        let name = topic.name.as_ref().map_or("", |name| name.as_str());
        for partition in &topic.partitions {
            let is_preferred = partition.replica_nodes.first().is_some_and(|node| node.0 == broker);
            let is_leader = partition.leader_id.0 == broker;
            let is_in_sync = partition.isr_nodes.iter().any(|node| node.0 == broker);
            if is_preferred && !is_leader && is_in_sync {
                partitions.push(TopicPartition::new(name, partition.partition_index));
            }
        }
    }
    if partitions.is_empty() {
        return Ok(0);
    }

    let election = ElectLeaders {
        election: ElectionType::Preferred,
        partitions: Some(partitions),
    };
    let mut elected = 0;
    for (_, result) in kt_changes::plan::apply(admin, election).await? {
        match result {
            Ok(()) => elected += 1,
            // The controller may have restored it by itself.
            Err(e) if e.code == ErrorCode::ELECTION_NOT_NEEDED => {}
            Err(e) => return Err(e),
        }
    }
    Ok(elected)
}
