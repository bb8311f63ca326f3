//! Starts the application, and restarts it when it exits, as Kubernetes would.

use std::time::{Duration, Instant};

use crate::instance::{Instance, Signal, exit_code};
use crate::run::Run;
use crate::{Error, Result};

/// After this many exits without progress, the application is in a crash loop. No fault causes as many.
pub const MAX_CRASHES: u32 = 7;

/// It doubles with each crash.
const RESTART_DELAY: Duration = Duration::from_millis(25);

impl Run<'_> {
    /// Instances are numbered from 1.
    pub fn launch(&mut self, number: u8) -> Result {
        let state_dir = self.state_dir.path().join(number.to_string());
        std::fs::create_dir_all(&state_dir)?;

        let words = &self.experiment.options.command;
        let output = self.log.pipe()?;
        let mut command = self.client.sandbox.command(words[0].as_ref());
        command.args(&words[1..]).stdout(output.try_clone()?).stderr(output);
        command
            .env("KT_CHAOS_INSTANCE", number.to_string())
            .env("KT_CHAOS_STATE_DIR", state_dir);

        let instance = Instance::spawn(command).map_err(|cause| Error::Launch {
            program: words[0].clone(),
            cause,
        })?;
        self.instances.insert(number, instance);
        Ok(())
    }

    pub fn signal(&mut self, number: u8, signal: Signal) -> Result {
        Ok(self
            .instances
            .get_mut(&number)
            .map_or(Ok(()), |instance| instance.signal(signal))?)
    }

    /// Sends SIGTERM.
    pub fn terminate(&mut self) -> Result {
        Ok(self.instances.values_mut().try_for_each(Instance::terminate)?)
    }

    pub async fn kill(&mut self) -> Result {
        while let Some((_, instance)) = self.instances.pop_first() {
            instance.kill().await?;
        }

        self.recovery_at = Some(Instant::now() + RESTART_DELAY);
        self.note("killed the application");
        Ok(())
    }

    pub fn is_in_crash_loop(&self) -> bool {
        self.crashes >= MAX_CRASHES
    }

    pub async fn supervise(&mut self) -> Result {
        let mut exits = Vec::new();
        for (number, instance) in &mut self.instances {
            exits.extend(instance.try_wait()?.map(|status| (*number, status)));
        }

        for (number, status) in exits {
            self.instances.remove(&number);
            self.exits += 1;
            self.note(format!("instance {number} exited with code {}", exit_code(status)));

            // A batch job ends whenever it has nothing to do.
            if !status.success() || self.startup.is_none() {
                self.crashes += 1;
            }
            self.recovery_at = Some(Instant::now() + RESTART_DELAY * 2_u32.pow(self.crashes));
        }

        if !self.is_in_crash_loop() && self.recovery_at.take_if(|at| *at <= Instant::now()).is_some() {
            self.recover().await?;
        }
        Ok(())
    }

    /// Does at once what the cluster would do after the dead instance's timeouts.
    async fn recover(&mut self) -> Result {
        if self.probe.has_open_transaction {
            // Beyond the default transaction.max.timeout.ms.
            self.control("step 16m").await?;
        }

        // Of two instances, the other one carries on. If they share a transactional id, a restart would fence it.
        if self.instances.is_empty() {
            self.disrupt_groups("evict").await;
            self.launch(1)?;
            self.note_with_positions("restarted it");
        } else {
            self.evict_dead_members().await;
        }
        Ok(())
    }

    async fn evict_dead_members(&self) {
        let has_first_died = !self.instances.contains_key(&1);

        for group in &self.probe.groups {
            for member in group
                .members
                .iter()
                .filter(|id| self.first_members.contains(*id) == has_first_died)
            {
                // It may have left by itself.
                let _ = self.control_with(["evict", &group.name, member]).await;
            }
        }
    }
}
