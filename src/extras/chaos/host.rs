//! What an experiment needs from its caller.

use std::ffi::OsStr;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use kt_broker::{Cluster, ClusterBuilder};
use kt_client::props::Properties;
use kt_records::Selection;
use tokio::process::Command;

use crate::{HostError, InputFile, Outcome, Scenario};

/// Provides the clusters, and hears of the experiment's progress. The scenario `None` is the baseline.
pub trait Host {
    /// Starts an empty cluster with at least `min_nodes` brokers. `adjust` adds the settings that scenarios rely on.
    fn start_cluster(
        &mut self,
        min_nodes: u16,
        adjust: fn(ClusterBuilder) -> ClusterBuilder,
    ) -> LocalBoxFuture<'_, Result<Box<dyn Sandbox>, HostError>>;

    /// How to decode the output in the cluster that a client with `props` reaches.
    fn decoding(&self, props: &Properties) -> Result<Selection, HostError>;

    fn scenario_started(&mut self, scenario: Option<Scenario>);

    /// An error ends the experiment.
    fn scenario_finished(
        &mut self,
        scenario: Option<Scenario>,
        outcome: Outcome,
        duration: Duration,
    ) -> Result<(), HostError>;
}

/// A running cluster, with the services that the application needs.
pub trait Sandbox {
    fn cluster(&self) -> &Cluster;

    /// The text of a properties file with which a client can connect.
    fn client_config(&self) -> &str;

    /// Prepares a process with the variables by which it finds the cluster.
    fn command(&self, program: &OsStr) -> Command;

    /// Writes the records of a file to its topic, which exists.
    fn produce<'a>(&'a self, input: &'a InputFile) -> LocalBoxFuture<'a, Result<(), HostError>>;

    /// Waits until the schema registry serves what its topic has before this offset.
    fn wait_for_schemas(&self, end: i64) -> LocalBoxFuture<'_, ()>;

    /// Stops the cluster without saving its data.
    fn kill(self: Box<Self>) -> LocalBoxFuture<'static, ()>;
}
