//! The scenarios in which brokers change their roles, or fail.

use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use kt_broker::control::PartitionState;
use kt_formats::wire::api::ApiKey;

use super::{Fault, Miss, Script, Step, fired_if};
use crate::run::Run;
use crate::{Error, Result};

/// How long a leader that is cut off accepts writes. A correct producer gets no response, so no event can end this.
const CUT_OFF: Duration = Duration::from_millis(700);

/// How long the whole cluster is down. Clients then fail to connect several times, and report that no broker is available.
const DOWNTIME: Duration = Duration::from_secs(3);

/// The nodes of [`Script::lose_leader`].
#[derive(Clone, Copy)]
struct Roles {
    doomed: i32,
    survivor: i32,
}

fn other_node(node: i32) -> i32 {
    if node == 1 { 2 } else { 1 }
}

fn partitions_of(run: &Run<'_>, is_chosen: impl Fn(&String) -> bool) -> Vec<PartitionState> {
    let mut partitions = run.client.sandbox.cluster().state().partitions;
    partitions.retain(|partition| is_chosen(&partition.topic));
    partitions
}

fn output_partitions(run: &Run<'_>) -> Vec<PartitionState> {
    partitions_of(run, |topic| run.experiment.options.observe.contains(topic))
}

fn input_partitions(run: &Run<'_>) -> Vec<PartitionState> {
    partitions_of(run, |topic| run.experiment.input.topic() == Some(topic))
}

impl Script<'_, '_> {
    async fn move_to(&self, kind: &'static str, name: &str, node: i32) -> Result {
        let moved = self.run.control_with(["move", kind, name, &node.to_string()]).await;

        moved.map_err(|cause| Error::Move {
            kind,
            name: name.to_owned(),
            cause,
        })
    }

    /// `destination` is given each partition's leader.
    async fn move_partitions(&self, partitions: &[PartitionState], destination: impl Fn(i32) -> i32) -> Result {
        let moves = partitions.iter().map(async |state| {
            let name = format!("{}-{}", state.topic, state.partition);
            self.move_to("leader", &name, destination(state.leader.unwrap_or(1)))
                .await
        });

        try_join_all(moves).await.map(drop)
    }

    pub(super) async fn move_leaders(&mut self) -> Step {
        self.catch_at_work().await?;

        let partitions = [input_partitions(self.run), output_partitions(self.run)].concat();
        self.move_partitions(&partitions, other_node).await?;

        self.run
            .note("moved the leaders of the input and output, and released the requests");
        Ok(())
    }

    pub(super) async fn move_coordinators(&mut self) -> Step {
        self.catch_at_work().await?;
        fired_if(!self.run.probe.groups.is_empty())?;

        for group in &self.run.probe.groups {
            self.move_to("group", &group.name, other_node(group.coordinator))
                .await?;
        }
        for (id, coordinator) in &self.run.probe.transaction_coordinators {
            self.move_to("transaction", id, other_node(*coordinator)).await?;
        }

        self.run.note("moved the coordinators, and released the requests");
        Ok(())
    }

    pub(super) async fn restart_cluster(&mut self) -> Step {
        self.catch_at_work().await?;

        let nodes = self.run.client.sandbox.cluster().state().nodes;
        for node in &nodes {
            self.run.client.sandbox.cluster().kill_node(node.node);
        }
        self.run.control("release").await?;
        self.run.note("killed all brokers");

        // An instance that exits meanwhile is restarted afterwards. Otherwise, failing fast would count as a crash loop.
        tokio::time::sleep(DOWNTIME).await;

        // No node is ready before a majority of them runs.
        let restarts = nodes
            .iter()
            .map(async |node| self.run.control(&format!("restart {}", node.node)).await);
        try_join_all(restarts).await?;

        self.run.note(format!("restarted them after {DOWNTIME:?}"));
        self.run.last_progress = Instant::now();
        Ok(())
    }

    /// The leader of the output takes writes that no follower gets, and dies with them.
    pub(super) async fn lose_leader(&mut self) -> Step {
        let roles = self.choose_roles();

        // The first time, so that the application starts with the right leaders. The second, for what it has created.
        self.assign(roles).await?;
        let armed = self.arm(Fault::hold_request(ApiKey::Produce)).await?;
        self.assign(roles).await?;

        // The input has to be replicated while the node is still connected.
        self.provoke(&armed).await?;
        if output_partitions(self.run).iter().all(|state| state.replicas.len() < 2) {
            return Err(Miss::Inapplicable("its output topics have only one replica"));
        }

        let doomed = roles.doomed;
        self.run.control(&format!("isolate {doomed}")).await?;
        self.run.control("release").await?;
        self.run
            .note("cut the leader of the output off from the other brokers, and released the requests");
        self.run.wait_for(CUT_OFF, |_| false).await?;

        self.run.control(&format!("kill {doomed}")).await?;
        self.run.control(&format!("heal {doomed}")).await?;
        self.run.note("killed that broker");

        // If it came back earlier, it would lead again, with all its records.
        let is_replaced = |run: &Run<'_>| {
            let mut replicated = output_partitions(run)
                .into_iter()
                .filter(|state| state.replicas.len() > 1);
            replicated.all(|state| state.leader != Some(doomed))
        };
        fired_if(self.run.wait_for(self.timeout(), is_replaced).await?)?;

        self.run.control(&format!("restart {doomed}")).await?;
        self.run.note("restarted it when other brokers had taken over");
        Ok(())
    }

    /// The active controller survives, so that no election delays the scenario.
    fn choose_roles(&self) -> Roles {
        let nodes = self.run.client.sandbox.cluster().state().nodes;
        let survivor = nodes.iter().find(|node| node.is_controller).map_or(1, |node| node.node);

        Roles {
            doomed: other_node(survivor),
            survivor,
        }
    }

    /// The doomed node leads all output, and nothing else that the application needs. Otherwise a rebalance would repeat
    /// the input, and hide the loss.
    async fn assign(&self, Roles { doomed, survivor }: Roles) -> Result {
        self.move_partitions(&output_partitions(self.run), |_| doomed).await?;

        let unless_doomed = |leader| if leader == doomed { survivor } else { leader };
        self.move_partitions(&input_partitions(self.run), unless_doomed).await?;

        let running_groups = self.run.probe.groups.iter().map(|group| &group.name);
        for group in self.baseline.groups.iter().chain(running_groups) {
            self.move_to("group", group, survivor).await?;
        }
        Ok(())
    }
}
