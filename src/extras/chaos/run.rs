//! One run: a fresh cluster, the application, and what has happened so far.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use kt_broker::control::{ControlError, Instruction, Probe};
use kt_common::words::count;
use kt_formats::files::ScratchDir;
use kt_records::Selection;

use crate::client::{Client, Layout};
use crate::driver::Driver;
use crate::experiment::Experiment;
use crate::instance::{Instance, Log};
use crate::{Error, Host, Result};

/// Faults hold the request at the exact moment, so this only adds to a run's duration.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

const MAX_TIMELINE: usize = 10;

/// What a run leaves for the report.
#[derive(Default)]
pub struct Story {
    pub timeline: Vec<String>,
    /// The end of the application's output.
    pub log: Vec<String>,
}

pub struct Run<'a> {
    pub experiment: &'a Experiment,
    /// Dropped before the cluster.
    pub instances: BTreeMap<u8, Instance>,
    pub driver: Option<Driver>,
    pub client: Client,
    pub decoding: Selection,
    pub state_dir: ScratchDir,
    pub log: Log,
    timeline: Vec<String>,

    /// How often an instance has ended without SIGKILL.
    pub exits: u32,
    /// Since the last progress.
    pub crashes: u32,
    /// When to clean up after an instance that has exited.
    pub recovery_at: Option<Instant>,
    /// The group members from before a second instance started.
    pub first_members: BTreeSet<String>,

    /// The cluster at the last poll.
    pub probe: Probe,
    pub started: Instant,
    /// How long the application took until it first fetched, or confirmed a request.
    pub startup: Option<Duration>,
    pub has_had_members: bool,
    /// How many groups are known to read without ever committing.
    pub tolerated_laggards: usize,
    /// The last new input, commit of a higher offset, or confirmed request.
    pub last_progress: Instant,
    /// The last progress, or write to any topic.
    pub last_change: Instant,
    /// The longest time that a running application has taken to make progress.
    pub commit_interval: Duration,
    /// The sum of the committed offsets, or the number of confirmed requests.
    highest_position: i64,
}

impl<'a> Run<'a> {
    /// Starts the cluster, but not yet the application.
    pub async fn start(host: &mut dyn Host, experiment: &'a Experiment, layout: Layout) -> Result<Self> {
        let client = Client::start(host, layout).await?;
        experiment.input.preload(&client).await?;

        let now = Instant::now();
        let mut run = Self {
            experiment,
            instances: BTreeMap::new(),
            driver: experiment.options.drive.as_deref().map(Driver::new),
            decoding: host.decoding(&client.props)?,
            client,
            state_dir: ScratchDir::new("chaos")?,
            log: Log::default(),
            timeline: Vec::new(),
            exits: 0,
            crashes: 0,
            recovery_at: None,
            first_members: BTreeSet::new(),
            probe: Probe::default(),
            started: now,
            startup: None,
            has_had_members: false,
            tolerated_laggards: 0,
            last_progress: now,
            last_change: now,
            commit_interval: Duration::ZERO,
            highest_position: 0,
        };

        run.reset().await?;
        run.refresh();
        Ok(run)
    }

    /// Writes the staged records at these positions, or makes as many requests.
    pub async fn feed(&mut self, positions: &[usize]) -> Result {
        if let Some(driver) = &mut self.driver {
            driver.add(positions.len());
        } else if let Some(staged) = &self.experiment.input.staged
            && !positions.is_empty()
        {
            let records: Vec<_> = positions.iter().map(|at| staged.records[*at].clone()).collect();
            self.client.write(&staged.topic, &records).await?;
        }

        self.refresh();
        self.last_progress = Instant::now();
        Ok(())
    }

    pub async fn control(&self, command: &str) -> Result {
        self.control_with(command.split(' '))
            .await
            .map_err(|cause| Error::Control {
                command: command.to_owned(),
                cause,
            })
    }

    /// For words that may need quotes.
    pub async fn control_with(&self, words: impl IntoIterator<Item = &str>) -> Result<(), ControlError> {
        let instruction = Instruction::from_words(words.into_iter().map(str::to_owned))?;
        self.client
            .sandbox
            .cluster()
            .controls()
            .run(&instruction.to_string())
            .await
            .map(drop)
    }

    /// Runs `evict` or `rebalance`. Returns whether any group had members.
    pub async fn disrupt_groups(&mut self, verb: &str) -> bool {
        let mut has_fired = false;
        for group in &self.probe.groups {
            has_fired |= self.control_with([verb, &group.name]).await.is_ok();
        }

        self.refresh();
        has_fired
    }

    pub fn refresh(&mut self) {
        let mut probe = self.client.sandbox.cluster().controls().probe();
        probe.groups.retain(|group| group.is_consuming);
        let now = Instant::now();

        let (has_started, position) = match &self.driver {
            Some(driver) => (!driver.confirmed.is_empty(), driver.confirmed.len() as i64),
            None => (
                !probe.traffic.fetched_topics.is_empty(),
                probe.groups.iter().flat_map(|group| group.committed.values()).sum(),
            ),
        };

        if has_started && self.startup.is_none() {
            self.startup = Some(now - self.started);
            self.last_progress = now;
        }
        if position > self.highest_position {
            self.highest_position = position;
            self.commit_interval = self.commit_interval.max(now - self.last_progress);
            self.last_progress = now;
            self.last_change = now;
            self.crashes = 0;
        }
        if probe.end_offsets != self.probe.end_offsets {
            self.last_change = now;
        }

        self.probe = probe;
        self.has_had_members |= !self.members().is_empty();
    }

    pub async fn poll(&mut self) -> Result {
        tokio::time::sleep(POLL_INTERVAL).await;

        if let Some(driver) = &mut self.driver {
            driver.poll(&*self.client.sandbox)?;
        }
        self.refresh();
        self.supervise().await
    }

    /// Keeps the application running meanwhile. Returns whether the condition came true.
    pub async fn wait_for(&mut self, limit: Duration, condition: impl Fn(&Self) -> bool) -> Result<bool> {
        let started = Instant::now();
        self.refresh();

        while !condition(self) {
            if started.elapsed() >= limit || self.is_in_crash_loop() {
                return Ok(false);
            }
            self.poll().await?;
        }
        Ok(true)
    }

    pub fn members(&self) -> BTreeSet<String> {
        self.probe
            .groups
            .iter()
            .flat_map(|group| group.members.clone())
            .collect()
    }

    pub fn committing_groups(&self) -> usize {
        self.probe
            .groups
            .iter()
            .filter(|group| !group.committed.is_empty())
            .count()
    }

    /// The number of groups whose members have input left, and have committed nothing yet. That of a retry topic is one while
    /// its first record waits.
    pub fn laggards(&self) -> usize {
        let groups = self.probe.groups.iter();
        groups
            .filter(|group| group.committed.is_empty() && !group.members.is_empty() && !group.has_caught_up)
            .count()
    }

    /// Whether every group has committed all of its input, or every request is confirmed.
    pub fn has_caught_up(&self) -> bool {
        if let Some(driver) = &self.driver {
            return driver.is_done();
        }

        let mut committing = self.probe.groups.iter().filter(|group| !group.committed.is_empty());
        self.committing_groups() > 0
            && committing.all(|group| group.has_caught_up)
            && self.laggards() <= self.tolerated_laggards
            && !self.probe.has_open_transaction
    }

    /// The topics that have records, except Kafka's internal ones.
    pub fn written_topics(&self) -> BTreeSet<String> {
        let written = self.probe.end_offsets.iter().filter(|(_, end)| **end > 0);
        written.map(|(topic, _)| topic.clone()).collect()
    }

    /// `billing has committed orders-0:18, orders-1:7`
    fn positions(&self) -> String {
        if let Some(driver) = &self.driver {
            return format!("it has confirmed {}", count(driver.confirmed.len(), "request"));
        }

        let mut groups = Vec::new();
        for group in self.probe.groups.iter().filter(|group| !group.committed.is_empty()) {
            let offsets: Vec<_> = group
                .committed
                .iter()
                .map(|(partition, offset)| format!("{partition}:{offset}"))
                .collect();
            groups.push(format!("{} has committed {}", group.name, offsets.join(", ")));
        }

        if groups.is_empty() {
            "nothing is committed".to_owned()
        } else {
            groups.join("; ")
        }
    }

    /// Adds a line to the timeline. A crash loop appears only once.
    pub fn note(&mut self, event: impl Into<String>) {
        let event = event.into();
        if self.timeline.len() < MAX_TIMELINE && !self.timeline.contains(&event) {
            self.timeline.push(event);
        }
    }

    pub fn note_with_positions(&mut self, event: &str) {
        self.refresh();
        self.note(format!("{event}; {}", self.positions()));
    }

    pub async fn finish(mut self) -> Story {
        // The next run may need their ports and files.
        while let Some((_, instance)) = self.instances.pop_first() {
            let _ = instance.kill().await;
        }

        self.timeline.push(format!("in the end, {}", self.positions()));
        self.client.sandbox.kill().await;
        Story {
            timeline: self.timeline,
            log: self.log.last_lines(),
        }
    }
}
