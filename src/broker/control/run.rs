//! Carries out commands.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use super::command::{Command, Healed, Led, View};
use super::survey::Survey;
use super::{Answer, ClusterState, ControlError};
use crate::cluster::Nodes;
use crate::link::faults::Condition;
use crate::node::background;
use crate::node::maintenance::{Maintenance, MaintenanceResult, maintain};
use kt_formats::wire::ErrorCode;

impl Nodes {
    /// Carries out a command, unless the cluster ends first. Boxed, because this is recursive: a restarted node runs
    /// commands, too.
    ///
    /// # Errors
    /// See [`ControlError`].
    pub(crate) fn run<'a>(self: &'a Arc<Self>, command: &'a Command) -> BoxFuture<'a, Result<Answer, ControlError>> {
        let mut end = self.end();
        let done = async move {
            tokio::select! {
                done = self.execute(command) => done,
                _ = end.wait_for(|end| *end) => Err(ControlError::Refused("the cluster has stopped".to_owned())),
            }
        };
        done.boxed()
    }

    async fn execute(self: &Arc<Self>, command: &Command) -> Result<Answer, ControlError> {
        match command {
            Command::Show(View::Nodes) => return Ok(Answer::Nodes(Survey::new(self).node_states())),
            Command::Show(View::Partitions(topic)) => {
                return Ok(Answer::Partitions(
                    Survey::new(self).partition_states(topic.as_deref())?,
                ));
            }
            Command::Show(View::Groups) => return Ok(Answer::Groups(Survey::new(self).group_states())),
            Command::Show(View::Faults) => return Ok(Answer::Faults(self.fault_commands())),
            Command::Maintain(what, topic) => return Ok(Answer::Logs(self.maintain(*what, topic).await?)),
            Command::Stop(ids) => {
                self.check_all(ids)?;
                futures_util::future::join_all(ids.iter().map(|id| self.stop(*id))).await;
                self.wait_until_gone(ids).await;
            }
            Command::Kill(ids) => {
                self.check_all(ids)?;
                ids.iter().for_each(|id| self.kill(*id));
            }
            Command::Restart(ids) => self.restart_all(ids).await?,
            Command::Isolate(id) => {
                self.check(*id)?;
                self.faults().isolate(*id, self.ids());
            }
            Command::Cut { from, to } => self.change_link(*from, *to, |link| link.is_cut = true)?,
            Command::Slow { from, to, delay } => self.change_link(*from, *to, |link| link.delay = *delay)?,
            Command::Heal(Healed::All) => {
                self.faults().heal();
                self.api_faults().clear(None);
            }
            Command::Heal(Healed::Node(id)) => {
                self.check(*id)?;
                self.faults().heal_node(*id);
            }
            Command::Heal(Healed::Api(api)) => self.api_faults().clear(Some(*api)),
            Command::Break(fault) => self.api_faults().add(fault.clone())?,
            Command::Move(Led::Partition(partition), to) => self.move_leader(partition, *to).await?,
            Command::Move(Led::Group(group), to) => self.move_group(group, *to).await?,
            Command::Move(Led::Transaction(id), to) => self.move_transaction(id, *to).await?,
            Command::Step(time) => {
                self.clock().step(i64::try_from(time.as_millis()).unwrap_or(i64::MAX));
                futures_util::future::join_all(self.running().iter().map(background::catch_up)).await;

                // Timestamps count milliseconds, and the next record's must be after the step.
                tokio::time::sleep(std::time::Duration::from_millis(1)).await;
            }
            Command::Wait(condition, timeout) => self.wait(condition, *timeout).await?,
        }
        Ok(Answer::Done)
    }

    pub(crate) fn state(&self) -> ClusterState {
        let now = Survey::new(self);
        ClusterState {
            nodes: now.node_states(),
            partitions: now.partition_states(None).unwrap_or_default(),
            groups: now.group_states(),
            faults: self.fault_commands(),
        }
    }

    fn check_all(&self, ids: &[i32]) -> Result<(), ControlError> {
        Ok(ids.iter().try_for_each(|id| self.check(*id))?)
    }

    /// Restarts the nodes at the same time, because a node can only join a cluster whose controllers have a majority.
    async fn restart_all(self: &Arc<Self>, ids: &[i32]) -> Result<(), ControlError> {
        self.check_all(ids)?;
        let running: BTreeSet<i32> = self.running().iter().map(|node| node.id()).collect();
        let ids = match ids {
            [] => self.ids().filter(|id| !running.contains(id)).collect(),
            ids => ids.to_vec(),
        };
        let restarted = futures_util::future::join_all(ids.iter().map(|id| self.restart(*id))).await;
        Ok(restarted.into_iter().collect::<std::io::Result<()>>()?)
    }

    fn change_link(&self, from: i32, to: i32, change: impl FnOnce(&mut Condition)) -> Result<(), ControlError> {
        self.check_all(&[from, to])?;
        let mut link = self.faults().get(from, to);
        change(&mut link);
        self.faults().set(from, to, link);
        Ok(())
    }

    fn fault_commands(&self) -> Vec<String> {
        let mut commands = Vec::new();
        for ((from, to), link) in self.faults().all() {
            if link.is_cut {
                commands.push(Command::Cut { from, to }.to_string());
            }
            if !link.delay.is_zero() {
                let delay = link.delay;
                commands.push(Command::Slow { from, to, delay }.to_string());
            }
        }
        commands.extend(self.api_faults().all().iter().map(ToString::to_string));
        commands
    }

    /// Compacts a topic or applies its retention, on every node that has a replica.
    async fn maintain(&self, what: Maintenance, topic: &str) -> Result<Vec<MaintenanceResult>, ControlError> {
        let mut done = Vec::new();
        let mut refusal = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into();
        for node in self.running() {
            let topic = topic.to_owned();
            let result = tokio::task::spawn_blocking(move || maintain(&node, &topic, what)).await;
            match result.map_err(std::io::Error::other)? {
                Ok(logs) => done.extend(logs),
                // Not every node has a replica.
                Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => refusal = e,
                Err(e) => return Err(e.into()),
            }
        }
        match done.is_empty() {
            true => Err(refusal.into()),
            false => Ok(done),
        }
    }
}
