//! Limits how long a command waits for a cluster that does not respond, and tells the user why it is waiting.
//!
//! A [`Watch`] listens to the connection attempts of one cluster's clients. It has two phases:
//!
//! 1. Until the first connection: after a second, it probes the bootstrap servers itself, and after two seconds it
//!    reports the result. It gives up at the deadline, or at once if waiting cannot help, as with wrong credentials.
//! 2. Afterwards: it reports outages, and the brokers, partitions and coordinators that slow requests are waiting for.
//!    It gives up if another cluster has taken the place of the first, or if no node responds for as long as
//!    [`Observer::wait_limit`].
//!
//! The clients send a [`Report`] to their shared [`Observer`] when they start, when a node responds, and when a
//! connection fails. A "probe" is a connection attempt of the watch itself (`Servers::survey_by`). Its result is a
//! [`Finding`]: the cluster is up, it is down, or only its advertised brokers are unreachable.
//!
//! For example, with a limit of 10 s and a broker that is down, the user sees the cause and "trying for another 8s"
//! after 2 s, and advice after 10 s.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use kt_client::config::Address;
use kt_client::diagnostics::dependencies;
use kt_client::diagnostics::pending_calls::Awaited;
use kt_client::net::route::{self, Route};
use kt_client::probe::{Finding, Refusal, Servers};
use kt_client::reach::{Observer, Report};
use kt_client::security::SecurityProtocol;
use kt_client::view::View;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

/// The longest wait, so that no point in time overflows.
pub const MAX_LIMIT: Duration = Duration::from_secs(365 * 24 * 3600);
/// How long a problem must last before it is reported. Most clusters respond within milliseconds.
const QUIET_PERIOD: Duration = Duration::from_secs(2);
/// The pause between two probes of the bootstrap servers.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// The timeout of a probe once a problem has been reported. Earlier probes end with the quiet period.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long failed connections are ignored while the cluster works. One of its brokers may be down for days.
const FAILURE_COOLDOWN: Duration = Duration::from_secs(10);
/// How often the responses of the cluster are counted.
const SILENCE_TICK: Duration = Duration::from_millis(100);
/// The longest time without a response after which the watch checks whether the command is merely idle.
const MAX_IDLE_TIME: Duration = Duration::from_secs(6);

/// How long a request must wait before it is reported. A new leader is usually elected sooner.
const SLOW_CALL: Duration = Duration::from_secs(3);
/// How often the pending requests are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// A reported wait is reported again only if no request has had that wait for this long.
const REPEAT_AFTER: Duration = Duration::from_secs(30);

/// Receives lines for the user that belong together.
pub type Tell<'a> = &'a (dyn Fn(&[String]) + Sync);

/// Why the watch gave up.
#[derive(Debug)]
pub struct GaveUp {
    /// The lines that have not been reported yet, and advice.
    pub lines: Vec<String>,
    /// Whether the cluster has worked before, so that the command may have done a part of its work.
    pub has_worked: bool,
}

impl GaveUp {
    fn after_working(why: String) -> Self {
        Self {
            lines: vec![why],
            has_worked: true,
        }
    }
}

/// While a watch exists, the observer's clients wait for the cluster's first response without a timeout of their own.
/// Once it is dropped, their own timeouts apply again.
#[derive(Debug)]
pub struct Watch {
    observer: Observer,
    reports: UnboundedReceiver<Report>,
    /// How long to wait for the first connection.
    limit: Duration,
}

/// The state that [`Watch::report_outage`], [`report_waits`] and [`await_silence`] share.
#[derive(Default)]
struct Outage {
    /// Signals that slow requests have revealed an outage, although no connection has failed.
    suspected: Notify,
    /// When a probe last found the cluster unreachable.
    last_unreachable: Mutex<Option<Instant>>,
    /// The lines that the user has seen about the current outage.
    reported: Mutex<Vec<String>>,
}

impl Outage {
    /// Whether an outage is recent enough to explain slow requests. It may have lasted until just before the next
    /// probe, and requests take a moment to notice its end.
    fn explains_slow_calls(&self) -> bool {
        self.last_unreachable
            .lock()
            .is_some_and(|at| at.elapsed() < QUIET_PERIOD + SLOW_CALL)
    }
}

impl Watch {
    /// Returns `None` if the observer has a listener already.
    pub fn new(observer: &Observer, limit: Duration) -> Option<Self> {
        Some(Self {
            reports: observer.listen()?,
            observer: observer.clone(),
            limit: limit.min(MAX_LIMIT),
        })
    }

    /// Watches the cluster, and returns only if it gives up. Without a [`Observer::wait_limit`], an outage is reported,
    /// and waited out.
    pub async fn run(&mut self, notify: Tell<'_>) -> GaveUp {
        let servers = loop {
            if let Some(Report::Started(servers)) = self.reports.recv().await {
                break servers;
            }
        };

        let started = Instant::now();
        if let Err(gave_up) = self.wait_for_cluster(&servers, started, notify).await {
            return gave_up;
        }

        let observer = self.observer.clone();
        let outage = Outage::default();
        let outages = async {
            loop {
                if let Err(gave_up) = self.report_outage(&servers, started, &outage, notify).await {
                    break gave_up;
                }
            }
        };
        // Producers and consumers retry silently. So `keep_checking` sends admin requests to the leaders and
        // coordinators that they need, and `report_waits` reports those requests if they are slow. `keep_checking`
        // returns only if it cannot create its client, and that must not end the watch.
        let checks = async {
            dependencies::keep_checking(&observer, &servers).await;
            std::future::pending().await
        };
        tokio::select! {
            gave_up = outages => gave_up,
            never = report_waits(&observer, &servers, &outage, notify) => match never {},
            gave_up = checks => gave_up,
            gave_up = await_silence(&observer, &servers, &outage) => gave_up,
            gave_up = await_other_cluster(&observer, &servers) => gave_up,
        }
    }

    /// Waits for the first connection. Probes the bootstrap servers meanwhile, and reports once what is wrong.
    async fn wait_for_cluster(&mut self, servers: &Servers, started: Instant, notify: Tell<'_>) -> Result<(), GaveUp> {
        let report_at = started + QUIET_PERIOD;
        let deadline = started + self.limit;
        let route = self.observer.route();

        // The clients get a head start. If one of them reports a failure, probing begins at once.
        let head_start = QUIET_PERIOD.min(self.limit) / 2;
        if let Some(Report::Reached) = self.next_report_before(started + head_start).await {
            return Ok(());
        }

        // These are the lines that the user has seen. They are not repeated when the watch gives up.
        let mut reported = Vec::new();
        loop {
            if let Some(rejection) = self.observer.rejected_credentials() {
                let finding = Finding::Down(vec![rejection]);
                return Err(give_up(&finding, servers, &self.observer, &reported, None));
            }

            // A probe that hangs must not delay the report, so until then each probe ends with the quiet period.
            let has_reported = !reported.is_empty();
            let probe_until = if has_reported {
                Instant::now() + PROBE_TIMEOUT
            } else {
                report_at
            };
            let finding = tokio::select! {
                () = self.wait_until_reached() => return Ok(()),
                finding = servers.survey_by(&route, probe_until.min(deadline)) => finding,
            };
            if let Finding::Up(_) = finding {
                self.observer.reached();
                return Ok(());
            }
            if finding.is_final() {
                return Err(give_up(&finding, servers, &self.observer, &reported, None));
            }

            // The finding is reported once, when the quiet period ends, unless the deadline comes first.
            let retry_at = Instant::now() + RETRY_DELAY;
            let is_last_probe_before_report = !has_reported && retry_at >= report_at;
            if is_last_probe_before_report && report_at < deadline {
                if self.is_reached_before(report_at).await {
                    return Ok(());
                }
                reported = finding.lines();
                notify(&reported);
                let rest = humantime::format_duration(deadline - report_at);
                notify(&[format!("trying for another {rest}")]);
            }

            if self.is_reached_before(retry_at.min(deadline)).await {
                return Ok(());
            }
            if Instant::now() >= deadline {
                return Err(give_up(&finding, servers, &self.observer, &reported, Some(self.limit)));
            }
        }
    }

    /// Waits until a connection fails or an outage is suspected, and reports the outage once. Returns when the cluster
    /// has responded again and [`FAILURE_COOLDOWN`] has passed. Gives up if the brokers have never been reachable, which
    /// suggests a wrong configuration, or if the tunnel or proxy has rejected a password.
    async fn report_outage(
        &mut self,
        servers: &Servers,
        started: Instant,
        outage: &Outage,
        notify: Tell<'_>,
    ) -> Result<(), GaveUp> {
        tokio::select! {
            () = self.wait_for_failed_connection() => {}
            () = outage.suspected.notified() => {}
        }

        // A failure this soon after the start suggests that only the bootstrap servers have ever responded, and not
        // the brokers at their advertised addresses.
        let never_worked = started.elapsed() < QUIET_PERIOD;
        let deadline = started + self.limit.max(QUIET_PERIOD);
        sleep(QUIET_PERIOD).await;

        let mut reported = Vec::new();
        loop {
            let finding = probe(&self.observer, servers).await;
            self.discard_reports();
            let is_misconfigured = match &finding {
                Finding::Up(_) => break,
                Finding::BrokersUnreachable { .. } => never_worked,
                Finding::Down(_) => false,
            };
            *outage.last_unreachable.lock() = Some(Instant::now());

            if let Some(rejection) = self.observer.route().rejection() {
                return Err(GaveUp {
                    lines: vec![format!("cannot connect to the cluster: {rejection}")],
                    has_worked: false,
                });
            }

            if reported.is_empty() {
                reported = finding.lines();
                outage.reported.lock().clone_from(&reported);
                notify(&reported);
                notify(&["no connection to the cluster, still trying".to_owned()]);
            }
            if is_misconfigured && Instant::now() >= deadline {
                return Err(give_up(&finding, servers, &self.observer, &reported, Some(self.limit)));
            }

            let mut retry_at = Instant::now() + QUIET_PERIOD;
            if is_misconfigured {
                retry_at = retry_at.min(deadline);
            }
            sleep_until(retry_at).await;
        }

        // A probe takes any cluster for the right one.
        if !reported.is_empty()
            && dependencies::find_other_cluster(&self.observer, servers)
                .await
                .is_none()
        {
            notify(&["connected to the cluster again".to_owned()]);
        }
        sleep(FAILURE_COOLDOWN).await;
        self.discard_reports();
        Ok(())
    }

    /// Drains the queue of reports. Clients keep adding to it during an outage, which may last for days.
    fn discard_reports(&mut self) {
        while self.reports.try_recv().is_ok() {}
    }

    /// Returns the next success or failure before `at`.
    async fn next_report_before(&mut self, at: Instant) -> Option<Report> {
        loop {
            match timeout_at(at, self.reports.recv()).await.ok().flatten() {
                Some(Report::Started(_)) => {}
                other => return other,
            }
        }
    }

    /// Waits until a client reaches the cluster, but no longer than until `at`. Returns whether one did.
    async fn is_reached_before(&mut self, at: Instant) -> bool {
        timeout_at(at, self.wait_until_reached()).await.is_ok()
    }

    async fn wait_for_failed_connection(&mut self) {
        while !matches!(self.reports.recv().await, Some(Report::Failed)) {}
    }

    async fn wait_until_reached(&mut self) {
        while !matches!(self.reports.recv().await, Some(Report::Reached) | None) {}
    }
}

/// Builds the final message: the lines of the finding that have not been `reported` yet, and advice. `waited` is the
/// limit that has run out, or `None` if waiting cannot help.
fn give_up(
    finding: &Finding,
    servers: &Servers,
    observer: &Observer,
    reported: &[String],
    waited: Option<Duration>,
) -> GaveUp {
    let mut lines = finding.lines();
    lines.retain(|line| !reported.contains(line));
    let why = match waited {
        Some(time) => format!(
            "no connection to the cluster after {}",
            humantime::format_duration(time)
        ),
        None => "cannot connect to the cluster".to_owned(),
    };
    lines.push(match advice(finding, servers, &observer.route()).as_str() {
        "" => why,
        advice => format!("{why}: {advice}"),
    });
    GaveUp {
        lines,
        has_worked: false,
    }
}

/// Gives up once no node has responded for as long as [`Observer::wait_limit`], and ends the waits of all clients.
async fn await_silence(observer: &Observer, servers: &Servers, outage: &Outage) -> GaveUp {
    let last_finding = Mutex::new(None);

    let limit = tokio::select! {
        limit = count_silence(observer) => limit,
        never = probe_while_idle(observer, servers, &last_finding) => match never {},
    };
    observer.give_up();

    match last_finding.into_inner() {
        Some(finding @ Finding::BrokersUnreachable { .. }) if observer.responses() == 0 => {
            give_up(&finding, servers, observer, &outage.reported.lock(), Some(limit))
        }
        _ => {
            let addresses: Vec<_> = servers.addresses.iter().map(ToString::to_string).collect();
            let seconds = limit.as_secs();

            GaveUp::after_working(format!(
                "the cluster at {} has not responded for {seconds} s",
                addresses.join(",")
            ))
        }
    }
}

/// Returns the limit when it is reached. It counts ticks, so that the time does not count in which this process was
/// suspended.
async fn count_silence(observer: &Observer) -> Duration {
    let mut responses = observer.responses();
    let mut silence = Duration::ZERO;

    loop {
        sleep(SILENCE_TICK).await;
        silence += SILENCE_TICK;

        match observer.wait_limit() {
            Some(limit) if observer.responses() == responses => {
                if silence >= limit {
                    return limit;
                }
            }
            _ => {
                responses = observer.responses();
                silence = Duration::ZERO;
            }
        }
    }
}

/// A command that sends no requests gets no responses either. So this asks all known nodes in its place.
async fn probe_while_idle(observer: &Observer, servers: &Servers, last_finding: &Mutex<Option<Finding>>) -> ! {
    loop {
        let responses = observer.responses();
        let limit = observer.wait_limit();
        sleep(limit.map_or(POLL_INTERVAL, |limit| MAX_IDLE_TIME.min(limit / 4))).await;

        let Some(limit) = limit else { continue };
        while observer.responses() == responses {
            let mut nodes = servers.clone();
            nodes.addresses.extend(other_brokers(observer, servers));

            let timeout = limit.min(PROBE_TIMEOUT + observer.time_to_connect());
            match nodes.survey_by(&observer.route(), Instant::now() + timeout).await {
                Finding::Up(_) => observer.note_response(),
                finding => {
                    *last_finding.lock() = Some(finding);
                    sleep(RETRY_DELAY).await;
                }
            }
        }
    }
}

/// The brokers that the clients know, without the bootstrap servers.
fn other_brokers(observer: &Observer, servers: &Servers) -> Vec<Address> {
    let mut addresses = observer.known_brokers();
    addresses.retain(|address| !servers.addresses.contains(address));

    addresses
}

/// Probes the bootstrap servers. If none of them responds, also probes the other brokers that the clients know.
pub(crate) async fn probe(observer: &Observer, servers: &Servers) -> Finding {
    let limit = QUIET_PERIOD + observer.time_to_connect();
    let finding = servers.survey_by(&observer.route(), Instant::now() + limit).await;

    let addresses = other_brokers(observer, servers);
    if !matches!(finding, Finding::Down(_)) || addresses.is_empty() {
        return finding;
    }
    let others = Servers {
        addresses,
        ..servers.clone()
    };
    match others.survey_by(&observer.route(), Instant::now() + limit).await {
        up @ Finding::Up(_) => up,
        _ => finding,
    }
}

/// Ends a command whose clients would reconnect for ever, as librdkafka does, although their cluster has been replaced.
async fn await_other_cluster(observer: &Observer, servers: &Servers) -> GaveUp {
    loop {
        observer.other_cluster_sign().await;

        // Most commands end with the same error by themselves.
        sleep(POLL_INTERVAL).await;
        if let Some(error) = dependencies::find_other_cluster(observer, servers).await {
            return GaveUp::after_working(error.text().to_owned());
        }
    }
}

async fn is_cluster_up(observer: &Observer, servers: &Servers) -> bool {
    matches!(probe(observer, servers).await, Finding::Up(_))
}

/// Reports once what each slow request is waiting for. If the whole cluster is down, signals `outage` instead.
async fn report_waits(observer: &Observer, servers: &Servers, outage: &Outage, notify: Tell<'_>) -> ! {
    // For each broker, partition or coordinator that has been reported, this is when a request last waited for it.
    let mut last_awaited: HashMap<String, Instant> = HashMap::new();
    loop {
        sleep(POLL_INTERVAL).await;
        if outage.explains_slow_calls() {
            continue;
        }

        // A wait is reported before it times out.
        let before_limit = observer.wait_limit().map_or(Duration::MAX, |limit| limit / 2);
        let slow_call = before_limit.min(SLOW_CALL + observer.time_to_connect());
        last_awaited.retain(|_, at| at.elapsed() < REPEAT_AFTER);
        let is_new = |awaited: &Awaited| !last_awaited.contains_key(&awaited.subject);
        let has_new_wait = observer.waits_older_than(slow_call).iter().any(is_new);

        // If the whole cluster is down, `report_outage` says so once, and the single requests are not reported.
        if has_new_wait && !is_cluster_up(observer, servers).await {
            outage.suspected.notify_one();
            while !is_cluster_up(observer, servers).await {
                sleep(QUIET_PERIOD).await;
            }
            // The pending requests need a moment to notice that the cluster is back.
            sleep(SLOW_CALL).await;
            continue;
        }

        for Awaited { subject, why } in observer.waits_older_than(slow_call) {
            let line = format!("waiting for {subject}: {why}");
            if last_awaited.insert(subject, Instant::now()).is_none() {
                notify(&[line]);
            }
        }
    }
}

/// Returns what the user can do about a finding.
fn advice(finding: &Finding, servers: &Servers, route: &Route) -> String {
    const FILE: &str = "with -X, or in a properties file for --command-config";
    let failures = match finding {
        Finding::Up(_) => return String::new(),
        Finding::BrokersUnreachable { server, view, .. } => return way_to_brokers(server, view),
        Finding::Down(failures) => failures,
    };

    // A permanent failure, such as a wrong protocol, says more than a server that is merely down.
    let permanent = failures.iter().find(|failure| failure.refusal.is_final());
    let Some(failure) = permanent.or(failures.first()) else {
        return "set --bootstrap-server".to_owned();
    };
    match &failure.refusal {
        Refusal::Expects(SecurityProtocol::Ssl, _) => {
            let security = &servers.settings.security;
            let protocol = match (&security.tls, &security.credentials) {
                (Some(_), _) => "SSL, without SASL,",
                (None, Some(_)) => "SASL_SSL (or SSL)",
                (None, None) => "SSL (or SASL_SSL)",
            };
            format!("set security.protocol={protocol} {FILE}")
        }
        Refusal::Expects(protocol, mechanisms) if protocol.is_sasl() => {
            let mechanisms = match mechanisms.as_slice() {
                [] => String::new(),
                [only] => format!("={only}"),
                several => format!(" (one of {})", several.join(", ")),
            };
            let protocol = protocol.name();
            format!("set security.protocol={protocol}, sasl.mechanism{mechanisms} and sasl.jaas.config {FILE}")
        }
        Refusal::Expects(protocol, _) => format!("set security.protocol={} {FILE}", protocol.name()),
        // Its text ends with the remedy.
        Refusal::Tls(_) => String::new(),
        Refusal::Login(_) => "check sasl.mechanism and sasl.jaas.config in the client properties".to_owned(),
        _ if route.diverts(&failure.address) => "check --via and --map, and that the cluster is up".to_owned(),
        Refusal::Refused if failure.address.is_loopback() => format!(
            "start a broker with 'kt broker --port {}', or set --bootstrap-server",
            failure.address.port
        ),
        Refusal::InvalidName | Refusal::Unresolved | Refusal::NotKafka => "check --bootstrap-server".to_owned(),
        _ => "check that the cluster is up, or set --bootstrap-server".to_owned(),
    }
}

/// Returns the options to use if a bootstrap server responds, but the brokers that it advertises are unreachable.
pub fn way_to_brokers(server: &Address, view: &View) -> String {
    const AT_THE_BROKERS: &str = "set advertised.listeners of the brokers to addresses that this machine can reach";
    let brokers: Vec<_> = view.nodes.values().map(|node| node.address()).collect();

    // The user pastes the advice into a shell, so it must not contain an unusual host name from the cluster.
    let Some(first) = brokers.first().filter(|first| route::is_plain_host(&first.host)) else {
        return AT_THE_BROKERS.to_owned();
    };

    let ports: HashSet<u16> = brokers.iter().map(|broker| broker.port).collect();
    let option = if brokers.len() == 1 {
        format!("add --map '{first}={server}'")
    } else if let Some(namespace) = route::kubernetes_namespace(&first.host) {
        format!("use --via kubectl://{namespace} --bootstrap-server {first}")
    } else if ports.len() == brokers.len() && ports.contains(&server.port) && !server.host.contains(':') {
        // Each broker has its own port, and the bootstrap server uses one of them, so only the host seems wrong.
        format!("add --map '*={}'", server.host)
    } else {
        format!("add --map '{first}=HOST:PORT' and the like for each broker, or --via ssh://HOST")
    };
    format!("{option}, or {AT_THE_BROKERS}")
}
