//! How long to wait for a cluster that does not answer, and what to say about it.
//!
//! A [`Watch`] listens to the connection attempts of one cluster's clients. After a second without an answer, it asks
//! the servers itself, and after two seconds it tells what they say. Once the time is up, or if waiting cannot help, it
//! gives up.
//!
//! While the cluster answers, it names the brokers, partitions and coordinators that calls have been waiting for.

use std::collections::{HashMap, HashSet};
use std::convert::Infallible;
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
/// How long nothing is told. Most clusters answer within milliseconds.
const SILENCE: Duration = Duration::from_secs(2);
/// The pause before the servers are asked again.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// How long the servers may take to answer when they are asked again. The first time, they have until `SILENCE` ends.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
/// How long failed connections are ignored while the cluster works. One of its brokers may be down for days.
const FAILURE_COOLDOWN: Duration = Duration::from_secs(10);

/// How long a call waits before it is reported. A new leader is usually there sooner.
const SLOW_CALL: Duration = Duration::from_secs(3);
/// How often the calls are looked at.
const LOOK_INTERVAL: Duration = Duration::from_millis(500);
/// How long nobody must have waited for something until it is reported again.
const REPEAT_AFTER: Duration = Duration::from_secs(30);

/// Takes lines for the user that belong together.
pub type Tell<'a> = &'a (dyn Fn(&[String]) + Sync);

/// Why a cluster was given up: what has not been told yet, and what to do.
#[derive(Debug)]
pub struct GaveUp(pub Vec<String>);

/// While it exists, the clients of an observer wait for their cluster's first answer. Once it is dropped, they fail by
/// their own timeouts.
#[derive(Debug)]
pub struct Watch {
    observer: Observer,
    reports: UnboundedReceiver<Report>,
    limit: Duration,
}

/// What the reports of outages and of slow calls tell each other.
#[derive(Default)]
struct Outage {
    suspicion: Notify,
    last_seen: Mutex<Option<Instant>>,
}

impl Outage {
    /// It may have ended just before the next survey, and calls take a moment to notice that.
    fn explains_slow_calls(&self) -> bool {
        self.last_seen
            .lock()
            .is_some_and(|at| at.elapsed() < SILENCE + SLOW_CALL)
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

    /// Returns only if the cluster never works. An outage of one that did is told, and waited out.
    pub async fn run(&mut self, tell: Tell<'_>) -> GaveUp {
        let servers = loop {
            if let Some(Report::Started(servers)) = self.reports.recv().await {
                break servers;
            }
        };
        let begin = Instant::now();
        if let Err(end) = self.wait_for_cluster(&servers, begin, tell).await {
            return end;
        }
        let observer = self.observer.clone();
        let outage = Outage::default();
        let outages = async {
            loop {
                if let Err(end) = self.report_outage(&servers, begin, &outage, tell).await {
                    break end;
                }
            }
        };
        let checks = async {
            dependencies::keep_checking(&observer, &servers).await;
            std::future::pending().await
        };
        tokio::select! {
            end = outages => end,
            never = report_waits(&observer, &servers, &outage, tell) => match never {},
            end = checks => end,
        }
    }

    /// Returns once the cluster has answered.
    async fn wait_for_cluster(&mut self, servers: &Servers, begin: Instant, tell: Tell<'_>) -> Result<(), GaveUp> {
        let (tell_at, end_at) = (begin + SILENCE, begin + self.limit);
        let route = self.observer.route();
        // A failure is a reason to ask the servers at once.
        if let Some(Report::Reached) = self.next_before(begin + SILENCE.min(self.limit) / 2).await {
            return Ok(());
        }
        let mut told = Vec::new();
        loop {
            if let Some(rejection) = self.observer.rejected_credentials() {
                return Err(give_up(&Finding::Down(vec![rejection]), &route, &told, None));
            }

            let until = if told.is_empty() {
                tell_at
            } else {
                Instant::now() + ANSWER_TIMEOUT
            };
            let finding = tokio::select! {
                () = self.wait_until_reached() => return Ok(()),
                finding = servers.survey_by(&route, until.min(end_at)) => finding,
            };
            if let Finding::Up(_) = finding {
                self.observer.reached();
                return Ok(());
            }
            if finding.is_final() {
                return Err(give_up(&finding, &self.observer.route(), &told, None));
            }
            let again_at = Instant::now() + RETRY_DELAY;
            if told.is_empty() && again_at >= tell_at && tell_at < end_at {
                if timeout_at(tell_at, self.wait_until_reached()).await.is_ok() {
                    return Ok(());
                }
                told = finding.lines();
                tell(&told);
                let rest = humantime::format_duration(end_at - tell_at);
                tell(&[format!("trying for another {rest}")]);
            }
            if timeout_at(again_at.min(end_at), self.wait_until_reached())
                .await
                .is_ok()
            {
                return Ok(());
            }
            if Instant::now() >= end_at {
                return Err(give_up(&finding, &self.observer.route(), &told, Some(self.limit)));
            }
        }
    }

    /// Waits until connections fail or there is a `suspicion`, and says so once. Returns when the cluster answers again.
    async fn report_outage(
        &mut self,
        servers: &Servers,
        begin: Instant,
        outage: &Outage,
        tell: Tell<'_>,
    ) -> Result<(), GaveUp> {
        tokio::select! {
            () = async { while !matches!(self.reports.recv().await, Some(Report::Failed)) {} } => {}
            () = outage.suspicion.notified() => {}
        }
        // If connections fail this early, only the bootstrap servers have answered so far.
        let never_worked = begin.elapsed() < SILENCE;
        let end_at = begin + self.limit.max(SILENCE);
        sleep(SILENCE).await;
        let mut told = Vec::new();
        loop {
            let finding = survey(&self.observer, servers).await;
            self.forget_reports();
            let is_misconfigured = match &finding {
                Finding::Up(_) => break,
                Finding::BrokersUnreachable { .. } => never_worked,
                Finding::Down(_) => false,
            };
            *outage.last_seen.lock() = Some(Instant::now());

            if told.is_empty() {
                told = finding.lines();
                tell(&told);
                tell(&["no connection to the cluster, still trying".to_owned()]);
            }
            if is_misconfigured && Instant::now() >= end_at {
                return Err(give_up(&finding, &self.observer.route(), &told, Some(self.limit)));
            }
            let again_at = Instant::now() + SILENCE;
            sleep_until(if is_misconfigured {
                again_at.min(end_at)
            } else {
                again_at
            })
            .await;
        }
        if !told.is_empty() {
            tell(&["connected to the cluster again".to_owned()]);
        }
        sleep(FAILURE_COOLDOWN).await;
        self.forget_reports();
        Ok(())
    }

    /// Clients go on reporting their failures during an outage, which may last for days.
    fn forget_reports(&mut self) {
        while self.reports.try_recv().is_ok() {}
    }

    /// Returns the next success or failure before `at`.
    async fn next_before(&mut self, at: Instant) -> Option<Report> {
        loop {
            match timeout_at(at, self.reports.recv()).await.ok().flatten() {
                Some(Report::Started(_)) => {}
                other => return other,
            }
        }
    }

    async fn wait_until_reached(&mut self) {
        while !matches!(self.reports.recv().await, Some(Report::Reached) | None) {}
    }
}

/// Asks the servers. If none of them answers, also asks the brokers that the clients know.
async fn survey(observer: &Observer, servers: &Servers) -> Finding {
    let limit = SILENCE + observer.time_to_connect();
    let finding = servers.survey_by(&observer.route(), Instant::now() + limit).await;

    let mut addresses = observer.known_brokers();
    addresses.retain(|address| !servers.addresses.contains(address));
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

/// Says once what slow calls wait for. If the whole cluster is away, raises a `suspicion` instead.
async fn report_waits(observer: &Observer, servers: &Servers, outage: &Outage, tell: Tell<'_>) -> Infallible {
    let mut last_seen: HashMap<String, Instant> = HashMap::new();
    loop {
        sleep(LOOK_INTERVAL).await;
        if outage.explains_slow_calls() {
            continue;
        }

        let slow_call = SLOW_CALL + observer.time_to_connect();
        last_seen.retain(|_, at| at.elapsed() < REPEAT_AFTER);
        let is_new = |awaited: &Awaited| !last_seen.contains_key(&awaited.subject);
        if observer.waits_older_than(slow_call).iter().any(is_new)
            && !matches!(survey(observer, servers).await, Finding::Up(_))
        {
            outage.suspicion.notify_one();
            while !matches!(survey(observer, servers).await, Finding::Up(_)) {
                sleep(SILENCE).await;
            }
            // The calls are about to notice, too.
            sleep(SLOW_CALL).await;
            continue;
        }
        for Awaited { subject, why } in observer.waits_older_than(slow_call) {
            let line = format!("waiting for {subject}: {why}");
            if last_seen.insert(subject, Instant::now()).is_none() {
                tell(&[line]);
            }
        }
    }
}

/// Says what has not been `told` yet, and what to do.
fn give_up(finding: &Finding, route: &Route, told: &[String], waited: Option<Duration>) -> GaveUp {
    let mut lines = finding.lines();
    lines.retain(|line| !told.contains(line));
    let why = match waited {
        Some(time) => format!(
            "no connection to the cluster after {}",
            humantime::format_duration(time)
        ),
        None => "cannot connect to the cluster".to_owned(),
    };
    lines.push(format!("{why}: {}", advice(finding, route)));
    GaveUp(lines)
}

/// What the user can do.
fn advice(finding: &Finding, route: &Route) -> String {
    const FILE: &str = "with -X, or in a properties file for --command-config";
    let answers = match finding {
        Finding::Up(_) => return String::new(),
        Finding::BrokersUnreachable { server, view, .. } => return way_to_brokers(server, view),
        Finding::Down(answers) => answers,
    };
    let Some(answer) = answers.iter().find(|a| a.refusal.is_final()).or(answers.first()) else {
        return "set --bootstrap-server".to_owned();
    };
    match &answer.refusal {
        Refusal::Expects(SecurityProtocol::Ssl, _) => format!("set security.protocol=SSL (or SASL_SSL) {FILE}"),
        Refusal::Expects(protocol, mechanisms) if protocol.is_sasl() => {
            let mechanisms = match mechanisms.as_slice() {
                [] => String::new(),
                [only] => format!("={only}"),
                some => format!(" (one of {})", some.join(", ")),
            };
            let protocol = protocol.name();
            format!("set security.protocol={protocol}, sasl.mechanism{mechanisms} and sasl.jaas.config {FILE}")
        }
        Refusal::Expects(protocol, _) => format!("set security.protocol={} {FILE}", protocol.name()),
        Refusal::Tls(why) if why.contains("CertificateRequired") => {
            "set ssl.keystore.location to your certificate in the client properties".to_owned()
        }
        Refusal::Tls(why) if why.contains("UnknownIssuer") || why.contains("BadSignature") => {
            "set ssl.truststore.location to the certificate of the CA that signed the broker's certificate".to_owned()
        }
        Refusal::Tls(_) => "check the ssl.* settings in the client properties".to_owned(),
        Refusal::Login(_) => "check sasl.mechanism and sasl.jaas.config in the client properties".to_owned(),
        _ if route.diverts(&answer.address) => "check --via and --map, and that the cluster is up".to_owned(),
        Refusal::Refused if is_local(&answer.address) => format!(
            "start a broker with 'kt broker --port {}', or set --bootstrap-server",
            answer.address.port
        ),
        Refusal::InvalidName | Refusal::Unresolved | Refusal::NotKafka => "check --bootstrap-server".to_owned(),
        _ => "check that the cluster is up, or set --bootstrap-server".to_owned(),
    }
}

/// What to type if a bootstrap server answers, but not the brokers that it names.
#[doc(hidden)]
pub fn way_to_brokers(server: &Address, view: &View) -> String {
    const AT_THE_BROKERS: &str = "set advertised.listeners of the brokers to addresses that this machine can reach";
    let brokers = Vec::from_iter(view.nodes.values().map(|node| node.address()));
    // The advice is pasted into a shell.
    let Some(first) = brokers.first().filter(|first| route::is_plain_host(&first.host)) else {
        return AT_THE_BROKERS.to_owned();
    };
    let ports = HashSet::<u16>::from_iter(brokers.iter().map(|broker| broker.port));
    let option = if brokers.len() == 1 {
        format!("add --map '{first}={server}'")
    } else if let Some(namespace) = route::kubernetes_namespace(&first.host) {
        format!("use --via kubectl://{namespace} --bootstrap-server {first}")
    } else if ports.len() == brokers.len() && ports.contains(&server.port) && !server.host.contains(':') {
        format!("add --map '*={}'", server.host)
    } else {
        format!("add --map '{first}=HOST:PORT' and the like for each broker, or --via ssh://HOST")
    };
    format!("{option}, or {AT_THE_BROKERS}")
}

fn is_local(address: &Address) -> bool {
    let ip = address.host.parse::<std::net::IpAddr>();
    address.host.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}
