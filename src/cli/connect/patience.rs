//! How long `kt TOOL` waits for a cluster that does not answer, and what it says.
//!
//! One thread listens to the connection attempts of all clients. After a second without an answer, it asks the
//! servers itself, and after two seconds it prints what they say. Once the time is up, or if waiting cannot help, it
//! ends the process.
//!
//! While the cluster answers, the thread names the brokers, partitions and coordinators that calls have been waiting
//! for.

use std::collections::HashMap;
use std::io::Write;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use crate::args::opts::{self, Parsed};
use crate::args::time::parse_duration;
use crate::process::runtime;
use crate::{CliError, CliResult};
use kt_client::config::Address;
use kt_client::needs;
use kt_client::probe::{Finding, Refusal, Servers};
use kt_client::props::Properties;
use kt_client::reach::{self, Report};
use kt_client::security::SecurityProtocol;
use kt_client::waits::{self, Awaited};

/// How long to wait without `--wait`.
const DEFAULT_LIMIT: Duration = Duration::from_secs(10);
/// How long a command is silent. Most clusters answer within milliseconds.
const SILENCE: Duration = Duration::from_secs(2);
/// How long the thread stays out of the way. Most commands end sooner, and waking it would slow them down.
const HEAD_START: Duration = Duration::from_millis(10);
/// The pause before the servers are asked again.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// The longest wait, so that no point in time overflows.
pub const MAX_LIMIT: Duration = Duration::from_secs(365 * 24 * 3600);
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

/// Returns how long to wait: `--wait`, or the timeout in the client properties, or the default.
pub fn limit(options: &Parsed, props: &Properties) -> CliResult<Duration> {
    if let Some(limit) = given(options)? {
        return Ok(limit);
    }
    let timeout = |key| props.get(key)?.trim().parse().ok().map(Duration::from_millis);
    let set = timeout("default.api.timeout.ms").or_else(|| timeout("request.timeout.ms"));
    Ok(set.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT))
}

/// Returns the value of `--wait`.
pub fn given(options: &Parsed) -> CliResult<Option<Duration>> {
    let parse = |text| parse_duration(text).map_err(|e| CliError::usage(format!("--wait: {e}")));
    let given = options.value(opts::WAIT)?.map(parse).transpose()?;
    Ok(given.map(|limit| limit.min(MAX_LIMIT)))
}

/// Starts the thread. The clients of this process then wait for their cluster as long as the thread does.
pub fn watch(limit: Duration) {
    let Some(reports) = reach::listen() else { return };
    let run = move || {
        std::thread::sleep(HEAD_START);
        if runtime::block_on(Watch { reports, limit }.run()).is_err() {
            reach::reached();
        }
    };
    let started = std::thread::Builder::new().name("patience".to_owned()).spawn(run);
    if started.is_err() {
        // Without the thread, the wait would never end.
        reach::reached();
    }
}

struct Watch {
    reports: UnboundedReceiver<Report>,
    limit: Duration,
}

impl Watch {
    async fn run(mut self) {
        let servers = loop {
            match self.reports.recv().await {
                Some(Report::Started(servers)) => break servers,
                Some(_) => {}
                None => return,
            }
        };
        let begin = Instant::now();
        self.wait_for_cluster(&servers, begin).await;
        let suspicion = Notify::new();
        let outages = async {
            loop {
                self.report_outage(&servers, begin, &suspicion).await;
            }
        };
        tokio::join!(
            outages,
            report_waits(&servers, &suspicion),
            needs::keep_checking(&servers)
        );
    }

    /// Returns once the cluster has answered.
    async fn wait_for_cluster(&mut self, servers: &Servers, begin: Instant) {
        let (print_at, end_at) = (begin + SILENCE, begin + self.limit);
        // A failure is a reason to ask the servers at once.
        if let Some(Report::Reached) = self.next_before(begin + SILENCE.min(self.limit) / 2).await {
            return;
        }
        let mut printed = Vec::new();
        loop {
            let until = if printed.is_empty() {
                print_at
            } else {
                Instant::now() + ANSWER_TIMEOUT
            };
            let finding = tokio::select! {
                () = self.wait_until_reached() => return,
                finding = servers.survey(until.min(end_at)) => finding,
            };
            if let Finding::Up(_) = finding {
                return reach::reached();
            }
            if finding.is_final() {
                end(&finding, &printed, None);
            }
            let again_at = Instant::now() + RETRY_DELAY;
            if printed.is_empty() && again_at >= print_at && print_at < end_at {
                if timeout_at(print_at, self.wait_until_reached()).await.is_ok() {
                    return;
                }
                printed = finding.lines();
                print_lines(&printed);
                let rest = humantime::format_duration(end_at - print_at);
                print_lines(&[format!("trying for another {rest}")]);
            }
            if timeout_at(again_at.min(end_at), self.wait_until_reached())
                .await
                .is_ok()
            {
                return;
            }
            if Instant::now() >= end_at {
                end(&finding, &printed, Some(self.limit));
            }
        }
    }

    /// Waits until connections fail or there is a `suspicion`, and says so once. Returns when the cluster answers again.
    async fn report_outage(&mut self, servers: &Servers, begin: Instant, suspicion: &Notify) {
        tokio::select! {
            () = async { while !matches!(self.reports.recv().await, Some(Report::Failed)) {} } => {}
            () = suspicion.notified() => {}
        }
        // If connections fail this early, only the bootstrap servers have answered so far.
        let never_worked = begin.elapsed() < SILENCE;
        let end_at = begin + self.limit.max(SILENCE);
        sleep(SILENCE).await;
        let mut printed = Vec::new();
        loop {
            let finding = survey(servers).await;
            let is_misconfigured = match &finding {
                Finding::Up(_) => break,
                Finding::BrokersUnreachable { .. } => never_worked,
                Finding::Down(_) => false,
            };
            if printed.is_empty() {
                printed = finding.lines();
                print_lines(&printed);
                print_lines(&["no connection to the cluster, still trying".to_owned()]);
            }
            if is_misconfigured && Instant::now() >= end_at {
                end(&finding, &printed, Some(self.limit));
            }
            let again_at = Instant::now() + SILENCE;
            sleep_until(if is_misconfigured {
                again_at.min(end_at)
            } else {
                again_at
            })
            .await;
        }
        if !printed.is_empty() {
            print_lines(&["connected to the cluster again".to_owned()]);
        }
        sleep(FAILURE_COOLDOWN).await;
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
async fn survey(servers: &Servers) -> Finding {
    let finding = servers.survey(Instant::now() + SILENCE).await;
    let mut addresses = reach::known_brokers();
    addresses.retain(|address| !servers.addresses.contains(address));
    if !matches!(finding, Finding::Down(_)) || addresses.is_empty() {
        return finding;
    }
    let others = Servers {
        addresses,
        ..servers.clone()
    };
    match others.survey(Instant::now() + SILENCE).await {
        up @ Finding::Up(_) => up,
        _ => finding,
    }
}

/// Says once what slow calls wait for. If the whole cluster is away, raises a `suspicion` instead.
async fn report_waits(servers: &Servers, suspicion: &Notify) {
    let mut last_seen: HashMap<String, Instant> = HashMap::new();
    loop {
        sleep(LOOK_INTERVAL).await;
        last_seen.retain(|_, at| at.elapsed() < REPEAT_AFTER);
        let is_new = |awaited: &Awaited| !last_seen.contains_key(&awaited.subject);
        if waits::older_than(SLOW_CALL).iter().any(is_new) && !matches!(survey(servers).await, Finding::Up(_)) {
            suspicion.notify_one();
            while !matches!(survey(servers).await, Finding::Up(_)) {
                sleep(SILENCE).await;
            }
            // The calls are about to notice, too.
            sleep(SLOW_CALL).await;
            continue;
        }
        for Awaited { subject, why } in waits::older_than(SLOW_CALL) {
            let line = format!("waiting for {subject}: {why}");
            if last_seen.insert(subject, Instant::now()).is_none() {
                print_lines(&[line]);
            }
        }
    }
}

fn print_lines(lines: &[String]) {
    let _together = std::io::stderr().lock();
    let mut err = crate::ui::terminal::stderr();
    for line in lines {
        // There is no better place to report that stderr is closed.
        let _ = writeln!(err, "{line}");
    }
}

/// Says what has not been `printed` yet and what to do, and ends the process.
fn end(finding: &Finding, printed: &[String], waited: Option<Duration>) -> ! {
    let mut lines = finding.lines();
    lines.retain(|line| !printed.contains(line));
    let why = match waited {
        Some(time) => format!(
            "no connection to the cluster after {}",
            humantime::format_duration(time)
        ),
        None => "cannot connect to the cluster".to_owned(),
    };
    lines.push(format!("{why}: {}", advice(finding)));
    print_lines(&lines);
    // The command may be blocked inside a client, so it cannot be asked to end. It has no work to finish.
    std::process::exit(1)
}

/// What the user can do.
fn advice(finding: &Finding) -> String {
    const FILE: &str = "in a properties file, and pass it with --command-config";
    let answers = match finding {
        Finding::Up(_) => return String::new(),
        Finding::BrokersUnreachable { .. } => {
            return "set advertised.listeners of the brokers to addresses that this machine can reach".to_owned();
        }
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
        Refusal::Refused if is_local(&answer.address) => format!(
            "start a broker with 'kt broker --port {}', or set --bootstrap-server",
            answer.address.port
        ),
        Refusal::InvalidName | Refusal::Unresolved | Refusal::NotKafka => "check --bootstrap-server".to_owned(),
        _ => "check that the cluster is up, or set --bootstrap-server".to_owned(),
    }
}

fn is_local(address: &Address) -> bool {
    let ip = address.host.parse::<std::net::IpAddr>();
    address.host.eq_ignore_ascii_case("localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}
