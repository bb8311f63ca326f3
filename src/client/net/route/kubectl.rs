//! Reaches brokers in Kubernetes by running one `kubectl port-forward` for each address. The advertised host name is
//! matched against the running pods of the namespace to find the pod or service to forward to.
//!
//! For example, in the namespace `shop`, the host `k-0.brokers.shop.svc.cluster.local` leads to `pod/k-0`, and
//! `bootstrap.shop.svc` leads to `service/bootstrap`. A *label* is one of the parts of a host name between its dots.

use std::collections::HashMap;
use std::io;
use std::net::IpAddr;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

use super::program::{LocalPort, Program, START_TIMEOUT, StartError, Tunnel};
use crate::config::Address;
use crate::security::system::stdout_of;
use crate::tie;

/// How long connections must keep failing before a forward is replaced. kubectl keeps running after it has lost its
/// streams to the pod, and a new forward costs little.
const STALE_AFTER: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Kubectl {
    namespace: String,
    /// The kubectl context. It is looked up only once, because the user may switch contexts while a command runs.
    context: Mutex<Option<String>>,
    tunnels: Mutex<HashMap<Address, Arc<Tunnel>>>,
}

impl Kubectl {
    pub fn new(namespace: String, context: Option<String>) -> Self {
        Self {
            namespace,
            context: Mutex::new(context),
            tunnels: Mutex::default(),
        }
    }

    /// Returns the local port that is forwarded to `target`, and starts kubectl if necessary.
    pub fn port(&self, target: &Address) -> io::Result<LocalPort> {
        let new_tunnel = || Arc::new(Tunnel::new(STALE_AFTER));
        let tunnel = self
            .tunnels
            .lock()
            .entry(target.clone())
            .or_insert_with(new_tunnel)
            .clone();

        tunnel.port(|| self.start(target))
    }

    fn command(&self, words: &[&str]) -> Command {
        // Inside a pod there is no context, and kubectl needs none.
        let current = || stdout_of(Command::new("kubectl").args(["config", "current-context"])).unwrap_or_default();
        let mut command = Command::new("kubectl");
        command.args(words).arg(format!("--namespace={}", self.namespace));
        command.arg(format!("--context={}", self.context.lock().get_or_insert_with(current)));
        command
    }

    fn start(&self, target: &Address) -> Result<Program, StartError> {
        let mut list = self.command(&[
            "get",
            "pods",
            "--field-selector=status.phase=Running",
            "--request-timeout=15s",
        ]);
        list.args([
            "--no-headers",
            "--output=custom-columns=NAME:.metadata.name,IP:.status.podIP,HOSTNAME:.spec.hostname,SUBDOMAIN:.spec.subdomain",
        ]);
        let pods = stdout_of(&mut list).map_err(StartError::Failed)?;

        let resource = resource(&target.host, &self.namespace, &pods).ok_or_else(|| {
            StartError::Failed(format!(
                "{host} is not a running pod or service of namespace {}; if it is, name it with --map '{host}=POD'",
                self.namespace,
                host = target.host
            ))
        })?;

        let mut forward = self.command(&["port-forward", "--address=127.0.0.1"]);
        // With nothing before the colon, kubectl chooses a free local port, and prints it.
        forward.args(["--", &resource, &format!(":{}", target.port)]);
        tie::leave_terminal(&mut forward);

        Program::start(forward, START_TIMEOUT, str::to_owned, forwarded_port)
    }
}

/// Finds the local port in a line such as `Forwarding from 127.0.0.1:41234 -> 9092`.
fn forwarded_port(line: &str) -> Option<u16> {
    let rest = line.strip_prefix("Forwarding from 127.0.0.1:")?;
    rest.split(' ').next()?.parse().ok()
}

/// A row of the output of `kubectl get pods`.
struct Pod<'a> {
    name: &'a str,
    ip: &'a str,
    /// The first label of the pod's DNS name.
    hostname: &'a str,
    /// The headless service, which is the second label of the pod's DNS name.
    subdomain: Option<&'a str>,
}

impl<'a> Pod<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let mut columns = line.split_whitespace();
        let mut next = || columns.next().filter(|column| *column != "<none>");

        let name = next()?;
        Some(Self {
            name,
            ip: next().unwrap_or_default(),
            hostname: next().unwrap_or(name),
            subdomain: next(),
        })
    }

    /// Whether `label` is the pod's IP address with dashes, such as `10-1-0-8`, which Kubernetes DNS also resolves.
    fn has_ip_label(&self, label: &str) -> bool {
        self.ip.replace(['.', ':'], "-") == label
    }

    /// Whether `LABEL.SERVICE` names this pod.
    fn has_name(&self, label: &str, service: &str) -> bool {
        self.has_ip_label(label) || (self.hostname == label && self.subdomain.is_none_or(|name| name == service))
    }
}

/// Returns `pod/NAME` for the best of the `pods` that match.
fn best_pod(pods: &str, matches: &dyn Fn(&Pod<'_>) -> bool) -> Option<String> {
    let matching = pods.lines().filter_map(Pod::parse).filter(matches);

    // A pod with a matching subdomain is a better match than a pod without a subdomain, and `false` sorts first.
    let best = matching.min_by_key(|pod| pod.subdomain.is_none())?;
    Some(format!("pod/{}", best.name))
}

/// Returns the argument for `kubectl port-forward` that reaches `host`: `pod/NAME` or `service/NAME`. `pods` is the
/// output of `kubectl get pods`.
fn resource(host: &str, namespace: &str, pods: &str) -> Option<String> {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    let labels: Vec<&str> = host.split('.').collect();

    let find_pod = |matches: &dyn Fn(&Pod<'_>) -> bool| best_pod(pods, matches);
    let service = |name: &str| Some(format!("service/{name}"));

    if host.parse::<IpAddr>().is_ok() {
        return find_pod(&|pod| pod.ip == host);
    }

    // A host in another namespace never matches, because that namespace may have a Kafka cluster with the same names.
    // The suffix `.svc.cluster.local` is cut off first.
    let labels_before_svc = labels.split(|label| *label == "svc").next()?;
    match *labels_before_svc {
        // `10-1-0-8.NAMESPACE.pod.cluster.local`
        [label, host_namespace, "pod", ..] if host_namespace == namespace => find_pod(&|pod| pod.has_ip_label(label)),
        // `POD.SUBDOMAIN.NAMESPACE`
        [label, subdomain, host_namespace] if host_namespace == namespace => {
            find_pod(&|pod| pod.has_name(label, subdomain))
        }
        // A single label is a pod's name or host name, or else a service.
        [name] => find_pod(&|pod| pod.name == name)
            .or_else(|| find_pod(&|pod| pod.hostname == name))
            .or(service(name)),
        // This is either `POD.SUBDOMAIN` or `SERVICE.NAMESPACE`. If `.svc` followed, it can only be a service.
        [first, second] => {
            let had_svc_suffix = labels.len() > 2;
            let by_subdomain = find_pod(&|pod| !had_svc_suffix && pod.has_name(first, second));
            let by_namespace = if second == namespace { service(first) } else { None };
            by_subdomain.or(by_namespace)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_lead_to_pods_and_services_of_the_namespace_only() {
        for (host, wanted) in [
            ("k-0.brokers.shop.svc.cluster.local", Some("pod/k-0")),
            ("k-0.brokers.shop", Some("pod/k-0")),
            ("k-0.brokers", Some("pod/k-0")),
            ("10.1.0.8", Some("pod/k-1")),
            ("bootstrap", Some("service/bootstrap")),
            ("bootstrap.shop.svc", Some("service/bootstrap")),
            ("k-0.brokers.other.svc", None),
            ("k-0.other.svc", None),
            ("bootstrap.other", None),
            ("k-0.example.com", None),
            ("10.1.0.9", None),
            ("k-0.brokers.shop.", Some("pod/k-0")),
            ("kafka.blue.shop.svc", Some("pod/blue-7d9f")),
            ("kafka.green.shop.svc", Some("pod/green-5c2a")),
            ("kafka.red.shop.svc", None),
            ("10-1-0-8.brokers.shop.svc", Some("pod/k-1")),
            ("10-1-0-8.shop.pod.cluster.local", Some("pod/k-1")),
        ] {
            let pods = "k-0 10.1.0.7 k-0 brokers\r\nk-1 10.1.0.8 <none> <none>\n\
                        blue-7d9f 10.1.0.1 kafka blue\ngreen-5c2a 10.1.0.2 kafka green";
            let found = resource(host, "shop", pods);
            assert_eq!(found.as_deref(), wanted, "{host}");
        }
    }
}
