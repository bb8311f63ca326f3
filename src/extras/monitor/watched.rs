//! The rounds of one cluster, and what they have found last.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use kt_client::admin::{Admin, ConfigResource, DescribeConfigsOptions, ResourceType};
use kt_client::props::Properties;
use kt_client::{ApiError, Bootstrap, wording};
use kt_common::lag_policy::Policy;
use kt_common::survey;
use kt_common::visibility::Visibility;
use kt_health::broker_load::{self, BrokerLoad};
use kt_health::findings::{self, Ignored, Snapshot, StatusFinding};
use kt_health::lag::{self, Report, Rules, Tracker};
use kt_health::status::{self, Status};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior};

use crate::Cluster;
use crate::alerts::{Alerts, Receivers};

/// Disks, the quorum and topics' configs change slowly, and take more work.
pub const SLOW_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub struct Watched {
    pub name: String,
    pub servers: Vec<String>,
    pub interval: Duration,
    pub rules: Rules,
    latest: Mutex<Latest>,
    round_ended: Notify,
    /// Groups, or their topics, for the tracker to forget.
    to_forget: Mutex<Vec<(String, Option<String>)>>,
}

#[derive(Clone, Debug, Default)]
pub struct Latest {
    /// `None` before the first round, and while the cluster is away: an old lag of 0 must not pass for the present one.
    pub report: Option<Arc<Report>>,
    /// Why the cluster is away.
    pub error: Option<String>,
    /// When the last round that succeeded ended, and how long it took.
    pub round: Option<(Instant, Duration)>,
    pub slow: Option<Arc<Slow>>,
    /// Empty without a JMX port.
    pub loads: Arc<[BrokerLoad]>,
}

impl Latest {
    /// `None` until the cluster has been read.
    pub fn findings(&self) -> Option<Vec<StatusFinding>> {
        let report = self.report.as_deref()?;
        let snapshot = Snapshot {
            loads: &self.loads,
            ..Snapshot::of(&self.slow.as_deref()?.status).with_groups(report)
        };

        Some(findings::find(snapshot, &Ignored::default()))
    }
}

#[derive(Debug)]
pub struct Slow {
    pub status: Status,
    pub cleanup_policies: HashMap<String, String>,
}

/// What each round shows of the brokers' health.
#[derive(Clone, Copy)]
struct Outline {
    brokers: usize,
    offline: usize,
    under_replicated: usize,
    has_failed_requests: bool,
}

impl Outline {
    fn of(report: &Report) -> Self {
        Self {
            brokers: report.survey.brokers.len(),
            offline: report.survey.topics.iter().map(survey::Topic::offline).sum(),
            under_replicated: report.survey.topics.iter().map(survey::Topic::under_replicated).sum(),
            has_failed_requests: report.survey.failure.is_some(),
        }
    }

    /// Whether to read the status again at once. While a broker catches up, every round has fewer lagging replicas, and
    /// the cluster is busy enough.
    fn is_news_since(self, last: Self) -> bool {
        let has_caught_up = self.under_replicated == 0 && last.under_replicated > 0;

        has_caught_up
            || self.under_replicated > last.under_replicated
            || self.brokers != last.brokers
            || self.offline != last.offline
            || self.has_failed_requests != last.has_failed_requests
    }
}

impl Watched {
    pub fn of(cluster: &Cluster) -> Self {
        let servers = match &cluster.connect.bootstrap {
            Bootstrap::Servers(list) | Bootstrap::Controllers(list) => list.as_str(),
            Bootstrap::FromProps => cluster.connect.props.get("bootstrap.servers").unwrap_or_default(),
        };
        Self {
            name: cluster.name.clone(),
            servers: servers.split(',').map(|server| server.trim().to_owned()).collect(),
            interval: cluster.interval,
            rules: cluster.lag.rules,
            latest: Mutex::default(),
            round_ended: Notify::new(),
            to_forget: Mutex::default(),
        }
    }

    pub fn latest(&self) -> Latest {
        self.latest.lock().clone()
    }

    /// Leaves a group, or its topic, out until it commits again.
    pub fn forget(&self, name: &str, topic: Option<&str>) {
        let mut latest = self.latest.lock();
        let Some(report) = latest.report.as_mut().filter(|report| report.group(name).is_some()) else {
            return;
        };
        Arc::make_mut(report).groups.retain_mut(|group| {
            group
                .partitions
                .retain(|p| group.name != name || topic.is_some_and(|topic| *p.partition.topic != *topic));
            group.name != name || !group.partitions.is_empty()
        });
        let (mut open, request) = (self.to_forget.lock(), (name.to_owned(), topic.map(str::to_owned)));
        if !open.contains(&request) {
            open.push(request);
        }
    }

    pub async fn run(self: Arc<Self>, cluster: Cluster, policy: Arc<Policy>, receivers: Receivers) {
        let mut alerts = Alerts::new(&self.name, self.interval, receivers);
        let admin = loop {
            match Admin::connect(&cluster.connect).await {
                Ok(admin) => break admin.read_only(),
                Err(e) => self.away(&e, &mut alerts),
            }
            tokio::time::sleep(self.interval).await;
        };
        let tracker = Tracker::new(
            &admin,
            &cluster.connect,
            lag::Options {
                is_monitor: true,
                ..cluster.lag
            },
        );
        let tracker = tracker.with_policy(policy).with_burrows_verdicts();
        tokio::join!(
            self.follow_lag(tracker, alerts),
            self.follow_status(&cluster.connect),
            self.follow_load(&admin, &cluster.connect.props)
        );
    }

    fn away(&self, e: &ApiError, alerts: &mut Alerts) {
        let why = if e.is_retriable() {
            wording::obstacle(e)
        } else {
            e.chain().last().unwrap_or(e).text().to_owned()
        };
        alerts.update(Err(&why));
        let mut latest = self.latest.lock();
        if latest.error.is_none() {
            tracing::warn!("cluster {} does not respond: {why}", self.name);
        }
        (latest.report, latest.slow, latest.error) = (None, None, Some(why));
    }

    async fn follow_lag(&self, mut tracker: Tracker, mut alerts: Alerts) {
        let (mut ticks, mut visibility) = (ticks(self.interval), Visibility::default());
        let mut told = (false, Vec::new());
        loop {
            ticks.tick().await;
            std::mem::take(&mut *self.to_forget.lock())
                .iter()
                .for_each(|(group, topic)| tracker.forget(group, topic.as_deref()));
            let began = Instant::now();
            let round = tracker.round().await;
            self.round_ended.notify_waiters();
            let report = match round {
                Ok(report) => report,
                Err(e) => {
                    self.away(&e, &mut alerts);
                    continue;
                }
            };
            alerts.update(Ok(&report));
            if std::mem::replace(&mut visibility, report.survey.visibility) != report.survey.visibility
                && let Some(caveat) = visibility.caveat()
            {
                tracing::warn!("cluster {}: {caveat}", self.name);
            }
            if report.is_sampled && !told.0 {
                tracing::info!(
                    "cluster {}: __consumer_offsets cannot be read, so commits are sampled",
                    self.name
                );
            }
            report
                .survey
                .gaps
                .iter()
                .filter(|gap| !told.1.contains(*gap))
                .for_each(|gap| tracing::warn!("cluster {}: {gap}", self.name));
            told = (report.is_sampled, report.survey.gaps.clone());
            let mut latest = self.latest.lock();
            if latest.error.take().is_some() {
                tracing::info!("cluster {} responds again", self.name);
            }
            (latest.report, latest.round) = (Some(Arc::new(report)), Some((Instant::now(), began.elapsed())));
        }
    }

    /// Keeps reading the last known brokers while rounds fail, because their load may be the reason.
    async fn follow_load(&self, admin: &Admin, props: &Properties) {
        if !broker_load::is_configured(props) {
            return;
        }

        let mut ticks = ticks(self.interval);
        let timeout = broker_load::default_timeout(props).max(self.interval);
        let mut brokers = Vec::new();
        loop {
            if brokers.is_empty()
                && let Some(report) = self.latest().report
            {
                brokers.clone_from(&report.survey.brokers);
            }
            if brokers.is_empty() {
                self.round_ended.notified().await;
                continue;
            }

            ticks.tick().await;

            // A fenced broker stays in the list, so that its `kt_broker_jmx_up` does not vanish.
            let listed = tokio::time::timeout(timeout, broker_load::all_brokers(admin, &brokers)).await;
            if let Ok(Ok(listed)) = listed {
                brokers = listed;
            }
            let loads = broker_load::read(props, &brokers, Some(timeout)).await;

            let previous = self.latest().loads;
            for entry in &loads {
                let is_logged = previous
                    .iter()
                    .any(|old| old.broker == entry.broker && old.load.is_err());
                if !is_logged && let Err(e) = &entry.load {
                    tracing::warn!(
                        "cluster {}: the load of broker {} is not known: {e}",
                        self.name,
                        entry.broker
                    );
                }
            }
            self.latest.lock().loads = loads.into();
        }
    }

    /// With a client of its own, because a broker answers the requests of a connection in order.
    async fn follow_status(&self, connect: &kt_client::ConnectConfig) {
        let mut asked_at = None::<Instant>;
        let mut client = None;
        let mut last_outline = None;

        loop {
            // Between two rounds, so that they do not need their memory at the same time.
            self.round_ended.notified().await;

            let outline = self.latest().report.as_deref().map(Outline::of);
            let has_changed = outline
                .zip(last_outline)
                .is_none_or(|(now, last)| now.is_news_since(last));
            last_outline = outline;

            let is_old = asked_at.is_none_or(|at| at.elapsed() >= SLOW_INTERVAL);
            let is_due = has_changed || is_old || self.latest.lock().slow.is_none();

            if client.is_none() {
                client = Admin::connect(connect)
                    .await
                    .ok()
                    .map(|admin| admin.read_only().with_timeout(SLOW_INTERVAL / 4));
            }
            if is_due && let Some(admin) = &client {
                asked_at = Some(Instant::now());
                let slow = ask_slowly(admin, connect).await.ok().map(Arc::new);
                self.latest.lock().slow = slow;
            }
        }
    }
}

fn ticks(interval: Duration) -> tokio::time::Interval {
    let mut ticks = tokio::time::interval(interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

async fn ask_slowly(admin: &Admin, connect: &kt_client::ConnectConfig) -> Result<Slow, ApiError> {
    let mut status = status::for_services(admin, connect).await?;
    status::check_new_connections(admin, &mut status).await;

    let mut cleanup_policies = HashMap::new();
    // In parts, because each topic has dozens of configs.
    for topics in admin.list_topics(true).await?.chunks(200) {
        let resources = Vec::from_iter(
            topics
                .iter()
                .map(|topic| ConfigResource::new(ResourceType::Topic, &topic.name)),
        );
        for (resource, entries) in admin
            .describe_configs(&resources, DescribeConfigsOptions::default())
            .await
        {
            let policy = entries
                .into_iter()
                .flatten()
                .find(|entry| entry.name == "cleanup.policy");
            cleanup_policies.extend(policy.and_then(|entry| Some((resource.name, entry.value?))));
        }
    }
    Ok(Slow {
        status,
        cleanup_policies,
    })
}

#[test]
fn replicas_that_catch_up_are_news_only_at_the_end() {
    let outline = |under_replicated| Outline {
        brokers: 3,
        offline: 0,
        under_replicated,
        has_failed_requests: false,
    };

    for (last, now, is_news) in [(0, 0, false), (0, 9, true), (9, 5, false), (5, 6, true), (5, 0, true)] {
        assert_eq!(outline(now).is_news_since(outline(last)), is_news, "{last} {now}");
    }
}
