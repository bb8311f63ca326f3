//! One `kubectl port-forward` for each address that is needed.

use std::collections::HashMap;
use std::io;
use std::net::IpAddr;
use std::process::Command;
use std::sync::Arc;

use parking_lot::Mutex;

use super::program::{LastOutput, Program, StartError, Tunnel};
use crate::config::Address;
use crate::security::system::stdout_of;
use crate::tie;

#[derive(Debug)]
pub(super) struct Kubectl {
    namespace: String,
    /// Once it is looked up, it stays. The user may switch to another cluster while a command runs.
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

    pub fn port(&self, target: &Address) -> io::Result<u16> {
        let tunnel = self.tunnels.lock().entry(target.clone()).or_default().clone();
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
        tie::leave_terminal(forward.args(["--", &resource, &format!(":{}", target.port)]));
        Program::start(forward, LastOutput::default(), |line| {
            line.strip_prefix("Forwarding from 127.0.0.1:")?
                .split(' ')
                .next()?
                .parse()
                .ok()
        })
    }
}

struct Pod<'a> {
    name: &'a str,
    ip: &'a str,
    /// The first label of its DNS name.
    hostname: &'a str,
    /// The headless service that gives it that name.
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

    /// DNS also knows a pod by its address, with dashes.
    fn has_ip_label(&self, label: &str) -> bool {
        self.ip.replace(['.', ':'], "-") == label
    }

    fn has_name(&self, label: &str, service: &str) -> bool {
        self.has_ip_label(label) || (self.hostname == label && self.subdomain.is_none_or(|name| name == service))
    }
}

/// The pod or service that a host stands for. `pods` is kubectl's table.
fn resource(host: &str, namespace: &str, pods: &str) -> Option<String> {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    let labels: Vec<&str> = host.split('.').collect();

    let pod = |matches: &dyn Fn(&Pod<'_>) -> bool| {
        let matching = pods.lines().filter_map(Pod::parse).filter(matches);
        let best = matching.min_by_key(|pod| pod.subdomain.is_none())?;
        Some(format!("pod/{}", best.name))
    };
    let service = |name: &str| Some(format!("service/{name}"));

    if host.parse::<IpAddr>().is_ok() {
        return pod(&|pod| pod.ip == host);
    }

    // Another namespace may have a cluster with the very same names.
    match *labels.split(|label| *label == "svc").next()? {
        [label, space, "pod", ..] if space == namespace => pod(&|pod| pod.has_ip_label(label)),
        [label, subdomain, space] if space == namespace => pod(&|pod| pod.has_name(label, subdomain)),
        [name] => pod(&|pod| pod.name == name)
            .or_else(|| pod(&|pod| pod.hostname == name))
            .or(service(name)),
        [first, second] => {
            let by_subdomain = pod(&|pod| labels.len() == 2 && pod.has_name(first, second));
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
