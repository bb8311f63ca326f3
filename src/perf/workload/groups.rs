//! The consumer groups of a workload.

use std::sync::Arc;
use std::time::Instant;

use futures_util::future::join_all;
use kt_client::consumer::Settings;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::WorkloadTest;
use super::audit::{AUDIT_BYTES, Arrival, Audit};
use super::measurements::Measurements;
use super::resources::Resources;
use crate::member::{Listener, Member, Slice};
use crate::meter::Meter;
use crate::records::Shape;
use crate::stamp::Timing;
use crate::threads::Threads;
use crate::{Error, Host, Result, library};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Reading,
    Paused,
    Closing,
}

/// Of all groups, since the start.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Arrivals {
    /// Each record once for each group.
    pub received: u64,
    pub reordered: u64,
    pub duplicated: u64,
    pub redelivered: u64,
}

#[derive(Debug)]
struct Shared {
    host: Arc<dyn Host>,
    meter: Arc<Meter<Measurements>>,
    shape: Shape,
    /// Whether other producers may write to the topic, also in transactions.
    is_shared: bool,
    /// One for each group.
    audits: Vec<Mutex<Audit>>,
    arrivals: Mutex<Arrivals>,
    /// The first error of a consumer.
    failure: Mutex<Option<Error>>,
}

#[derive(Debug)]
pub(super) struct Groups {
    shared: Arc<Shared>,
    mode: watch::Sender<Mode>,
    /// Each returns the sum of its throttle times.
    members: Vec<JoinHandle<f64>>,
    threads: Option<Threads>,
}

impl Groups {
    pub fn new(test: &WorkloadTest, meter: Arc<Meter<Measurements>>, host: Arc<dyn Host>) -> Self {
        let layout = &test.workload.layout;
        let count = layout.topics * layout.groups;
        let audits =
            (0..count).map(|_| Mutex::new(Audit::new(layout.partitions, layout.producers, AUDIT_BYTES / count)));

        Self {
            shared: Arc::new(Shared {
                host,
                meter,
                shape: test.shape.clone(),
                is_shared: layout.existing_topic.is_some(),
                audits: audits.collect(),
                arrivals: Mutex::default(),
                failure: Mutex::default(),
            }),
            mode: watch::Sender::new(Mode::Reading),
            members: Vec::new(),
            threads: None,
        }
    }

    /// The topics must exist.
    pub fn join(&mut self, test: &WorkloadTest, resources: &Resources) -> Result {
        let layout = &test.workload.layout;
        let threads = self.threads.insert(Threads::start(layout.all_consumers())?);
        let _entered = threads.handle.enter();

        for (group_index, group) in resources.groups.iter().enumerate() {
            let props = properties(test, &group.name);
            let topics = std::slice::from_ref(&resources.topics[group.topic]);

            for _ in 0..layout.consumers {
                let props = library::of_client(&props, layout.all_consumers(), self.members.len());
                let member = Member::subscribe(test.workload.library, Settings::new(&props), topics)?;
                let auditor = Auditor {
                    shared: self.shared.clone(),
                    group: group_index,
                    runs: Vec::new(),
                };
                self.members
                    .push(tokio::spawn(consume(member, auditor, self.mode.subscribe())));
            }
        }
        Ok(())
    }

    pub fn pause(&self) {
        self.mode.send_replace(Mode::Paused);
    }

    pub fn resume(&self) {
        self.mode.send_replace(Mode::Reading);
    }

    pub fn arrivals(&self) -> Arrivals {
        *self.shared.arrivals.lock()
    }

    pub fn check(&self) -> Result {
        self.shared.failure.lock().take().map_or(Ok(()), Err)
    }

    /// How many offsets all groups have passed, whether they found records there or not.
    pub fn offsets_passed(&self) -> u64 {
        self.shared
            .audits
            .iter()
            .map(|audit| audit.lock().offsets_passed())
            .sum()
    }

    /// How many offsets all groups have left before these ends, which are by topic and partition.
    pub fn lag(&self, resources: &Resources, ends: &[Vec<i64>]) -> u64 {
        let groups = resources.groups.iter().zip(&self.shared.audits);
        groups.map(|(group, audit)| audit.lock().lag(&ends[group.topic])).sum()
    }

    /// Makes all members leave. Returns the sum of their throttle times in milliseconds. Cancel safe.
    pub async fn close(&mut self) -> f64 {
        self.mode.send_replace(Mode::Closing);

        join_all(std::mem::take(&mut self.members))
            .await
            .into_iter()
            .flatten()
            .sum()
    }
}

fn properties(test: &WorkloadTest, group: &str) -> Properties {
    let mut props = test.props.consumer.clone();
    props.set("group.id", group);
    props.set("auto.offset.reset", "earliest");
    props.set_default("client.id", kt_java::perf_clients::CONSUMER);

    // Another producer's open transaction must not hold the groups back.
    if test.workload.layout.existing_topic.is_some() {
        props.set_default("isolation.level", "read_uncommitted");
    }

    // A topic must not come back after the test has deleted it.
    props.set("allow.auto.create.topics", "false");

    // Without auto-commit, the consumers of OpenMessaging Benchmark commit after every poll. This comes close.
    if props
        .get("enable.auto.commit")
        .is_some_and(|value| value.eq_ignore_ascii_case("false"))
    {
        props.set("enable.auto.commit", "true");
        props.set("auto.commit.interval.ms", "100");
    }

    // A member must stay in its group while the backlog builds up.
    if test.workload.backlog.is_some() {
        props.set_default("max.poll.interval.ms", "86400000");
    }
    props
}

/// Returns the sum of the member's throttle times.
async fn consume(mut member: Member, mut auditor: Auditor, mode: watch::Receiver<Mode>) -> f64 {
    if let Err(e) = read(&mut member, &mut auditor, mode).await {
        auditor.shared.failure.lock().get_or_insert(e);
    }

    let statistics = member.close().await;
    statistics.map_or(0.0, |statistics| statistics.throttle_ms.sum)
}

async fn read(member: &mut Member, auditor: &mut Auditor, mut mode: watch::Receiver<Mode>) -> Result {
    let mut current = Mode::Reading;

    loop {
        tokio::select! {
            biased;
            changed = mode.changed() => {
                current = if changed.is_ok() { *mode.borrow_and_update() } else { Mode::Closing };
                if current == Mode::Closing {
                    return Ok(());
                }
                member.set_paused(current == Mode::Paused)?;
            }
            polled = member.poll(auditor), if current == Mode::Reading => polled?,
        }
    }
}

/// New records that were sent at the same moment.
struct Run {
    timing: Timing,
    records: u64,
    bytes: u64,
}

/// Checks and measures what one member reads.
struct Auditor {
    shared: Arc<Shared>,
    group: usize,
    /// Kept for its memory.
    runs: Vec<Run>,
}

impl Auditor {
    fn record(&mut self, now: Instant, found: Arrivals) {
        let meter = &self.shared.meter;
        let now_us = meter.clock.micros_at(now);

        let mut readings = meter.lock();
        for Run { timing, records, bytes } in self.runs.drain(..) {
            readings
                .gauge
                .note_consumed(now, records, bytes, timing.since_sent(now_us), timing.since_due(now_us));
        }
        drop(readings);

        let mut arrivals = self.shared.arrivals.lock();
        arrivals.received += found.received;
        arrivals.reordered += found.reordered;
        arrivals.duplicated += found.duplicated;
        arrivals.redelivered += found.redelivered;
    }
}

impl Listener for Auditor {
    fn awaits_ends(&self) -> bool {
        self.shared.is_shared
    }

    fn records(&mut self, slice: &Slice<'_>) -> Result<i64> {
        let now = Instant::now();
        let partition = slice.partition.partition as usize;
        let mut found = Arrivals::default();

        let shared = self.shared.clone();
        let mut audit = shared.audits[self.group].lock();

        let next = audit.read(slice, &shared.shape, |arrival, new| {
            found.reordered += u64::from(arrival == Arrival::Reordered);
            found.duplicated += u64::from(arrival == Arrival::Duplicated);
            found.redelivered += u64::from(arrival == Arrival::Redelivered);

            if let Some(record) = new {
                found.received += 1;
                add_to_runs(&mut self.runs, record.timing, record.bytes);
            }
        })?;

        // Whoever sees that the group has come this far must also see the counts.
        self.record(now, found);
        audit.advance(partition, next);
        Ok(next)
    }

    fn reached(&mut self, partition: &TopicPartition, offset: i64) {
        // This stands for an unknown position, which the group's previous member has reported.
        if offset == i64::MAX {
            return;
        }

        let mut audit = self.shared.audits[self.group].lock();
        audit.advance(partition.partition as usize, offset);
    }

    fn tell(&self, line: &str) {
        self.shared.host.tell(line);
    }
}

#[inline]
fn add_to_runs(runs: &mut Vec<Run>, timing: Timing, bytes: u64) {
    match runs.last_mut() {
        Some(last) if last.timing == timing => {
            last.records += 1;
            last.bytes += bytes;
        }
        _ => runs.push(Run {
            timing,
            records: 1,
            bytes,
        }),
    }
}
