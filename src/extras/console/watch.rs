//! Asks a cluster in rounds, so that lists need not wait for it and charts have a past. A cluster that takes long to
//! describe, or that nobody looks at, is asked less often.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::Admin;
use kt_common::survey::{self, Survey};
use kt_health::lag::{self, Group, Report, Tracker};
use kt_health::status::{self, Status};
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

use crate::cluster::{Opened, QUESTION_LIMIT};
use crate::jobs::{Jobs, Queue};
use crate::page::reason;
use crate::series::History;
use crate::team::rights::{Right, Rights};

const INTERVAL: Duration = Duration::from_secs(2);
/// Once no page has been asked for in this time.
const IDLE_INTERVAL: Duration = Duration::from_secs(30);
/// The longest pause that slow answers cause.
const MAX_PAUSE: Duration = Duration::from_secs(15);
/// How long a page waits for figures before it says that they are on their way.
const PAGE_WAIT: Duration = Duration::from_millis(800);
/// Beyond this, points are merged.
const MAX_POINTS: usize = 600;

/// `None` where the cluster did not tell.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Point {
    pub time_ms: i64,
    /// Records in a second, without Kafka's own topics.
    pub traffic: Option<f64>,
    pub lag: Option<f64>,
}

#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// Before the first round has ended, it has only brokers and topics.
    pub report: Option<Arc<Report>>,
    /// When the round of the report began.
    pub round: Option<Instant>,
    /// For each topic of the report.
    pub rates: Arc<Vec<Option<f64>>>,
    /// Without groups.
    pub status: Option<Arc<Status>>,
    pub sizes: Arc<HashMap<String, i64>>,
    pub history: Arc<Vec<Point>>,
    /// Why the last round, and the last status, have failed.
    pub troubles: [Option<String>; 2],
}

#[derive(Debug, Default)]
pub struct Watch {
    /// Of all topics and groups, whatever the user's roles.
    pub series: RwLock<History>,
    /// Runs on the thread that polls the cluster.
    pub queue: Queue,
    seen: watch::Sender<Seen>,
    visited: Mutex<Option<Instant>>,
    /// For the rounds, and for the status.
    wake: [Notify; 2],
}

impl Watch {
    /// What is known, once it `is_enough` or a page has waited long enough.
    pub async fn seen(&self, rights: &Rights, is_enough: impl Fn(&Seen) -> bool) -> Seen {
        let was_idle = self.is_idle();
        *self.visited.lock() = Some(Instant::now());
        if was_idle && self.seen.borrow().round.is_some() {
            self.refresh(PAGE_WAIT).await;
        }
        let _ = timeout(PAGE_WAIT, self.seen.subscribe().wait_for(is_enough)).await;
        let seen = self.seen.borrow().clone();
        seen.within(rights)
    }

    /// Waits for a round that begins from now on.
    pub async fn refresh(&self, limit: Duration) {
        let now = Some(Instant::now());
        self.wake.iter().for_each(Notify::notify_one);
        let _ = timeout(limit, self.seen.subscribe().wait_for(|seen| seen.round >= now)).await;
    }

    /// Adds the round that began at this time, or a gap if it has failed.
    fn record_series(&self, began: Instant) {
        let seen = self.seen.borrow().clone();

        match &seen.report {
            Some(report) if seen.round == Some(began) => self.series.write().add_report(report, &seen.rates),
            _ => self.series.write().add(chrono::Utc::now().timestamp_millis(), []),
        }
    }

    fn is_idle(&self) -> bool {
        self.visited
            .lock()
            .is_none_or(|visited| visited.elapsed() > IDLE_INTERVAL)
    }

    async fn pause(&self, which: usize, began: Instant) {
        let pause = if self.is_idle() {
            IDLE_INTERVAL
        } else {
            (began.elapsed() * 4).clamp(INTERVAL, MAX_PAUSE)
        };
        let _ = timeout(pause, self.wake[which].notified()).await;
    }
}

pub fn start(cluster: &Arc<Opened>, jobs: &Jobs) {
    *cluster.watch.visited.lock() = Some(Instant::now());
    let (cluster, for_status) = (cluster.clone(), jobs.clone());
    jobs.spawn(async move || {
        let admin = loop {
            match Admin::connect(&cluster.given.connect).await {
                Ok(admin) => break admin.read_only().with_timeout(QUESTION_LIMIT),
                Err(e) => cluster
                    .watch
                    .seen
                    .send_modify(|seen| seen.troubles[0] = Some(e.text().to_owned())),
            }
            cluster.watch.pause(0, Instant::now()).await;
        };
        tokio::join!(
            rounds(&cluster, &admin),
            statuses(&cluster, &for_status),
            cluster.watch.queue.run()
        );
    });
}

async fn rounds(cluster: &Opened, admin: &Admin) {
    let watch = &cluster.watch;
    if let Ok(report) = survey::metadata(admin).await.map(Report::of) {
        watch.seen.send_modify(|seen| seen.report = Some(Arc::new(report)));
    }
    let options = lag::Options {
        is_monitor: true,
        ..lag::Options::default()
    };
    let mut tracker = Tracker::new(admin, &cluster.given.connect, options);
    loop {
        let began = Instant::now();
        let round = tracker.round().await;
        watch.seen.send_modify(|seen| {
            seen.troubles[0] = round.as_ref().err().map(reason);
            let point = match round {
                Ok(report) => seen.take(report, began),
                Err(_) => Point {
                    time_ms: chrono::Utc::now().timestamp_millis(),
                    traffic: None,
                    lag: None,
                },
            };
            add(Arc::make_mut(&mut seen.history), point);
        });

        watch.record_series(began);
        watch.pause(0, began).await;
    }
}

async fn statuses(cluster: &Arc<Opened>, jobs: &Jobs) {
    let watch = &cluster.watch;
    // The lists come first.
    let _ = watch.seen.subscribe().wait_for(|seen| !seen.history.is_empty()).await;
    // Its own connections: it asks nodes that may never answer.
    let Ok(admin) = Admin::connect(&cluster.given.connect).await else {
        return;
    };
    let admin = admin.read_only().with_timeout(QUESTION_LIMIT * 2);
    loop {
        let (began, asked) = (Instant::now(), cluster.clone());
        let connect = jobs.spawn(async move || Some(asked.workers().ok()??.health()));
        let found = status::for_services(&admin, &cluster.given.connect).await;
        let connect = connect.await.ok().flatten().flatten();
        watch.seen.send_modify(|seen| {
            seen.troubles[1] = found.as_ref().err().map(reason);
            if let Ok(mut status) = found {
                let sizes = std::mem::take(&mut status.disks.topic_sizes);
                // A sum that lacks a broker would look like the size.
                let is_whole = status.disks.error.is_none() && status.silent_brokers.is_empty();
                seen.sizes = Arc::new(sizes.into_iter().filter(|_| is_whole).collect());
                seen.status = Some(Arc::new(Status { connect, ..status }));
            }
        });
        watch.pause(1, began).await;
    }
}

impl Seen {
    fn take(&mut self, report: Report, began: Instant) -> Point {
        let earlier = self.report.take().filter(|_| self.round.is_some());
        let rates = earlier
            .as_ref()
            .map(|earlier| report.rates_since(earlier))
            .unwrap_or_default();

        // A new topic has no rate yet. Any other unknown rate makes the sum unknown.
        let traffic = earlier.and_then(|earlier| {
            let is_counted = |name: &str| !name.starts_with("__") && earlier.topic(name).is_some();
            let topics = report.survey.topics.iter().zip(&rates);
            topics
                .filter(|(topic, _)| is_counted(&topic.name))
                .map(|(_, rate)| *rate)
                .sum()
        });
        let lag: Option<i64> = visible_groups(&report).and_then(|groups| groups.iter().map(Group::lag).sum());

        let point = Point {
            time_ms: report.time_ms,
            traffic,
            lag: lag.map(|lag| lag as f64),
        };
        (self.report, self.rates, self.round) = (Some(Arc::new(report)), Arc::new(rates), Some(began));
        point
    }

    /// Without the topics and groups that somebody may not look at, and without the history. The status stays whole.
    pub fn within(self, rights: &Rights) -> Self {
        let Some(all) = self.report.as_deref().filter(|_| !rights.allow_everywhere(Right::Look)) else {
            return self;
        };
        let is_shown = |name: &str| rights.allow(Right::Look, name);
        let incomplete = || "Some requests to the brokers failed, so data may be missing.".to_owned();
        let topics = all.survey.topics.iter().filter(|topic| is_shown(&topic.name));
        let groups = all.groups.iter().filter(|group| is_shown(&group.name));

        let report = Report {
            survey: Survey {
                topics: topics.cloned().collect(),
                groups: Vec::new(),
                gaps: Vec::from_iter(all.survey.gaps.first().map(|_| incomplete())),
                brokers: all.survey.brokers.clone(),
                cluster_id: all.survey.cluster_id.clone(),
                failure: None,
                ..all.survey
            },
            groups: groups.cloned().collect(),
            ..*all
        };
        Self {
            rates: Arc::new(
                all.survey
                    .topics
                    .iter()
                    .zip(&*self.rates)
                    .filter(|(topic, _)| is_shown(&topic.name))
                    .map(|(_, rate)| *rate)
                    .collect(),
            ),
            report: Some(Arc::new(report)),
            history: Arc::default(),
            troubles: self.troubles.map(|trouble| trouble.map(|_| incomplete())),
            ..self
        }
    }

    /// The report, once it has offsets and groups.
    pub fn whole(&self) -> Option<&Report> {
        self.report.as_deref().filter(|_| self.round.is_some())
    }
}

/// Returns `None` if there are none, but ACLs may hide some from the console's principal.
pub fn visible_groups(report: &Report) -> Option<&[Group]> {
    let may_all_be_hidden = report.groups.is_empty() && report.survey.visibility.lacks_groups;
    (!may_all_be_hidden).then_some(&report.groups)
}

/// Keeps the whole past in bounded memory: it gets coarser, and keeps its peaks.
fn add(history: &mut Vec<Point>, point: Point) {
    history.push(point);
    if history.len() > MAX_POINTS {
        let peak = |a: Option<f64>, b: Option<f64>| a.into_iter().chain(b).reduce(f64::max);
        let merge = |two: &[Point]| Point {
            time_ms: two[0].time_ms,
            traffic: peak(two[0].traffic, two[1].traffic),
            lag: peak(two[0].lag, two[1].lag),
        };
        // Those that are closest in time, so that the points stay evenly spread.
        let closest = (0..history.len() - 2)
            .min_by_key(|n| history[n + 2].time_ms - history[*n].time_ms)
            .unwrap_or(0);
        history[closest] = merge(&history[closest..]);
        history.remove(closest + 1);
    }
}

#[test]
fn a_long_history_keeps_its_start_and_its_peak() {
    let mut history = Vec::new();
    for n in 0..5000 {
        let value = Some(if n == 777 { 99.0 } else { 1.0 });
        add(
            &mut history,
            Point {
                time_ms: n * 2000,
                traffic: value,
                lag: None,
            },
        );
    }
    assert_eq!((history.len(), history[0].time_ms), (MAX_POINTS, 0));
    assert_eq!(history.iter().filter(|point| point.traffic == Some(99.0)).count(), 1);
    assert!(history.windows(2).all(|two| two[1].time_ms - two[0].time_ms <= 40_000));
}

#[test]
fn offline_partitions_and_hidden_groups_are_not_zero() {
    let mut seen = Seen::default();

    for (time_ms, end, traffic) in [(0, Some(0), None), (1000, Some(5), Some(5.0)), (2000, None, None)] {
        let topic = survey::Topic {
            name: "t".into(),
            partitions: vec![survey::Partition {
                end,
                ..Default::default()
            }],
        };
        let mut report = Report {
            time_ms,
            ..Report::default()
        };
        report.survey.topics.push(topic);
        report.survey.visibility.lacks_groups = true;

        assert_eq!(
            seen.take(report, Instant::now()),
            Point {
                time_ms,
                traffic,
                lag: None
            }
        );
    }
}
