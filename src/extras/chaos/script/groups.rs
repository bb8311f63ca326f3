//! The scenarios that change the members of the application's groups.

use std::time::Duration;

use super::{Miss, Script, Step, fired_if};
use crate::Result;
use crate::instance::Signal;
use crate::run::Run;

/// Longer than the 3 seconds between the heartbeats from which a member learns of a rebalance.
const HEARTBEAT_WAIT: Duration = Duration::from_secs(4);

impl Script<'_, '_> {
    pub(super) async fn rebalance(&mut self) -> Step {
        self.catch_at_work().await?;

        fired_if(self.run.disrupt_groups("rebalance").await)?;
        self.run.note("forced a rebalance, and released the requests");
        self.run.control("release").await?;

        self.run.wait_for(self.timeout(), is_stable).await?;
        Ok(())
    }

    /// Returns whether it has joined a group.
    async fn start_second(&mut self) -> Result<bool> {
        self.run.first_members.extend(self.run.members());
        self.run.launch(2)?;
        self.run.note("started a second instance");

        let has_joined = |run: &Run<'_>| !run.members().is_subset(&run.first_members);
        self.run
            .wait_for(self.timeout(), |run| has_joined(run) || has_exited(run, 2))
            .await?;
        Ok(has_joined(self.run) && !has_exited(self.run, 2))
    }

    pub(super) async fn add_instance(&mut self) -> Step {
        self.warm_up().await?;

        let has_joined = self.start_second().await?;
        if has_exited(self.run, 2) {
            return Err(Miss::Inapplicable(
                "a second instance exits at its start; KT_CHAOS_INSTANCE can give it another port",
            ));
        }
        fired_if(has_joined)?;

        // The first instance works on these records while the group rebalances.
        self.feed_stage().await?;
        self.run.wait_for(self.timeout(), is_stable).await?;
        Ok(())
    }

    pub(super) async fn freeze(&mut self) -> Step {
        self.catch_at_work().await?;

        self.run.first_members = self.run.members();
        self.run.signal(1, Signal::Stop)?;
        fired_if(self.run.disrupt_groups("evict").await)?;
        self.run
            .note("froze the application, evicted it from its group, and released the requests");
        self.run.control("release").await?;

        // An application that cannot run twice still has to survive its eviction.
        if self.start_second().await? {
            self.run.wait_for(self.patience(), Run::has_caught_up).await?;
        }

        let second_members = self.run.members();
        self.run.signal(1, Signal::Cont)?;
        self.run.note_with_positions("resumed the frozen instance");

        let has_noticed = |run: &Run<'_>| has_exited(run, 1) || !run.members().is_subset(&second_members);
        self.run.wait_for(HEARTBEAT_WAIT, has_noticed).await?;
        Ok(())
    }
}

fn has_exited(run: &Run<'_>, instance: u8) -> bool {
    !run.instances.contains_key(&instance)
}

fn is_stable(run: &Run<'_>) -> bool {
    !run.members().is_empty()
        && run
            .probe
            .groups
            .iter()
            .all(|group| group.members.is_empty() || group.is_stable)
}
