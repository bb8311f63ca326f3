//! The clusters that a command has opened, and what their clients have found out for the end of the command.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::net::route;
use kt_client::reach::Observer;
use kt_client::{AdminError, ConnectConfig};
use parking_lot::Mutex;

use super::ServerArgs;
use super::connect_deadline::{self, AfterGivingUp, Watching};

/// Nobody waits for them any more once this is dropped.
#[derive(Debug, Default)]
pub struct Opened {
    clusters: Mutex<Vec<(ConnectConfig, Option<Watching>)>>,
}

/// What the commands of a batch share.
#[derive(Debug)]
pub struct Pool {
    pub options: ServerArgs,
    admins: Mutex<Vec<(ConnectConfig, Admin)>>,
}

fn is_same(a: &ConnectConfig, b: &ConnectConfig) -> bool {
    a.bootstrap == b.bootstrap && a.props == b.props
}

fn has_same_servers(a: &ConnectConfig, b: &ConnectConfig) -> bool {
    let has_same_route = route::KEYS.iter().all(|key| a.props.get(key) == b.props.get(key));

    a.bootstrap == b.bootstrap && has_same_route
}

impl Pool {
    pub fn new(options: ServerArgs) -> Self {
        Self {
            options,
            admins: Mutex::default(),
        }
    }

    pub async fn admin(&self, connect: &ConnectConfig) -> Result<Admin, AdminError> {
        let known = self
            .admins
            .lock()
            .iter()
            .find(|(other, _)| is_same(other, connect))
            .cloned();
        if let Some((_, admin)) = known {
            return Ok(admin);
        }
        let admin = Admin::connect(connect).await?;
        self.admins.lock().push((connect.clone(), admin.clone()));
        Ok(admin)
    }
}

impl Opened {
    /// Without a `limit`, the clients of the cluster wait by their own timeouts.
    pub fn add(&self, connect: &ConnectConfig, limit: Option<Duration>, after: AfterGivingUp) {
        let observer = connect.props.observer();
        let mut clusters = self.clusters.lock();

        // The lines of a batch open one cluster with several client ids.
        if let Some((earlier, _)) = clusters.iter().find(|(known, _)| has_same_servers(known, connect)) {
            observer.share_cluster_of(&earlier.props.observer());
        }

        let watching = limit.and_then(|limit| connect_deadline::start(&observer, limit, after));
        clusters.push((connect.clone(), watching));
    }

    /// The equal configuration that was added earlier. It has the observer that the cluster's clients report to.
    pub fn find(&self, connect: &ConnectConfig, has_limit: bool) -> Option<ConnectConfig> {
        let clusters = self.clusters.lock();

        clusters
            .iter()
            .find(|(known, watching)| is_same(known, connect) && watching.is_some() == has_limit)
            .map(|(known, _)| known.clone())
    }

    fn observers(&self) -> Vec<Observer> {
        self.clusters
            .lock()
            .iter()
            .map(|(connect, _)| connect.props.observer())
            .collect()
    }

    /// A sentence for each incomplete list of groups or transactions.
    pub fn take_gaps(&self) -> Vec<String> {
        self.observers().iter().flat_map(Observer::take_gaps).collect()
    }

    /// Names the release that the command needs, if a cluster was too old for it.
    pub fn advice(&self) -> Option<String> {
        self.observers().iter().find_map(Observer::advice)
    }
}
