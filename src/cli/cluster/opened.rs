//! The clusters that a command has opened, and what their clients have found out for the end of the command.

use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::reach::Observer;
use kt_client::{AdminError, ConnectConfig};
use parking_lot::Mutex;

use super::ServerArgs;
use super::connect_deadline::{self, AfterGivingUp, Watching};

/// Nobody waits for them any more once this is dropped.
#[derive(Debug, Default)]
pub(crate) struct Opened {
    clusters: Mutex<Vec<(ConnectConfig, Option<Watching>)>>,
    /// Only in a batch.
    pub pool: Option<Arc<Pool>>,
}

/// What the commands of a batch share.
#[derive(Debug)]
pub(crate) struct Pool {
    pub options: ServerArgs,
    admins: Mutex<Vec<(ConnectConfig, Admin)>>,
}

fn is_same(a: &ConnectConfig, b: &ConnectConfig) -> bool {
    a.bootstrap == b.bootstrap && a.props == b.props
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
    /// Without a `limit`, the clients of the cluster wait by their own timeouts. In a batch, a cluster that is open
    /// already keeps its observer.
    pub fn add(&self, connect: &mut ConnectConfig, limit: Option<Duration>, after: AfterGivingUp) {
        let mut all = self.clusters.lock();
        match all.iter().find(|(other, watching)| {
            self.pool.is_some() && is_same(other, connect) && watching.is_some() == limit.is_some()
        }) {
            Some((known, _)) => connect.clone_from(known),
            None => all.push((
                connect.clone(),
                limit.and_then(|limit| connect_deadline::start(&connect.props.observer(), limit, after)),
            )),
        }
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
