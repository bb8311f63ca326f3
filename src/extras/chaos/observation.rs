//! Reads what the application has delivered: the topics of `--observe`, and the lines of `--check`.

use std::collections::BTreeSet;

use kt_pipeline::expect::delivery::{Delivered, Output};
use kt_records::Received;

use crate::run::Run;
use crate::shell::{Shell, ShellResult};
use crate::{Error, Result};

#[derive(Default)]
pub struct Observation {
    pub output: Output,
    /// How `--check` has failed.
    pub failure: Option<String>,
}

impl Observation {
    pub fn equals(&self, other: &Self) -> bool {
        self.failure.is_some() == other.failure.is_some() && self.output.differences(&other.output).is_empty()
    }
}

impl Run<'_> {
    pub async fn observe(&self) -> Result<Observation> {
        let options = &self.experiment.options;
        let mut observation = Observation::default();
        let records = &mut observation.output.records;

        let mut add = |stored: &Received<'_>| {
            let mut push =
                |decoded: &Received<'_>| records.push(Delivered::of_record(stored, decoded, &options.ignore));
            // A record that cannot be decoded is compared as bytes.
            if self.decoding.apply(stored, &mut push).is_err() {
                push(stored);
            }
        };
        for topic in options.observe.iter().collect::<BTreeSet<_>>() {
            self.client.read(self.client.extents(topic).await?, &mut add).await?;
        }

        if let Some(check) = &options.check {
            match self.shell("--check", check).await? {
                ShellResult::Printed(text) => {
                    records.extend(text.lines().map(|line| Delivered::of_line(line, &options.ignore)))
                }
                ShellResult::Failed(message) => observation.failure = Some(message),
            }
        }

        if options.latest {
            observation.output.compact();
        }
        if let Some(driver) = &self.driver {
            observation.output = driver.confirmed_in(&observation.output);
        }
        Ok(observation)
    }

    pub async fn reset(&self) -> Result {
        if let Some(reset) = &self.experiment.options.reset
            && let ShellResult::Failed(message) = self.shell("--reset", reset).await?
        {
            return Err(Error::ResetFailed(message));
        }
        Ok(())
    }

    async fn shell(&self, option: &'static str, line: &str) -> Result<ShellResult> {
        let command = Shell::command(&*self.client.sandbox, line);
        Shell::spawn(option, command)?
            .wait(self.experiment.options.timeout)
            .await
    }
}
