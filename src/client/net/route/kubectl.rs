//! One `kubectl port-forward` for each address that is needed.

use std::collections::HashMap;
use std::io;
use std::net::IpAddr;
use std::process::Command;
use std::sync::Arc;

use parking_lot::Mutex;

use super::program::{Complaints, Program, Tunnel};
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

    fn start(&self, target: &Address) -> Result<Program, String> {
        let mut list = self.command(&[
            "get",
            "pods",
            "--field-selector=status.phase=Running",
            "--request-timeout=15s",
        ]);
        list.args([
            "--no-headers",
            "--output=custom-columns=NAME:.metadata.name,IP:.status.podIP",
        ]);
        let resource = resource(&target.host, &self.namespace, &stdout_of(&mut list)?)?;
        let mut forward = self.command(&["port-forward", "--address=127.0.0.1"]);
        tie::leave_terminal(forward.args(["--", &resource, &format!(":{}", target.port)]));
        Program::start(&mut forward, &Complaints::default(), |line| {
            line.strip_prefix("Forwarding from 127.0.0.1:")?
                .split(' ')
                .next()?
                .parse()
                .ok()
        })
    }
}

/// The pod or service that a host stands for. Each line of `pods` has a name and an address.
fn resource(host: &str, namespace: &str, pods: &str) -> Result<String, String> {
    let host = host.to_ascii_lowercase();
    let labels = Vec::from_iter(host.split('.'));
    let mut pods = pods.lines().filter_map(|line| line.split_once(' '));
    if host.parse::<IpAddr>().is_ok() {
        let pod = pods
            .find(|(_, ip)| ip.trim() == host)
            .map(|(name, _)| format!("pod/{name}"));
        return pod.ok_or_else(|| {
            format!("no pod in namespace {namespace} has the address {host}; name it with --map '{host}=POD'")
        });
    }
    let is_pod = pods.any(|(name, _)| name == labels[0]);
    // Another namespace may have a cluster with the very same names.
    match labels.split(|label| *label == "svc").next().unwrap_or_default() {
        [pod, _, own] if *own == namespace => Ok(format!("pod/{pod}")),
        [pod] if is_pod => Ok(format!("pod/{pod}")),
        [pod, _] if is_pod && labels.len() == 2 => Ok(format!("pod/{pod}")),
        [service] => Ok(format!("service/{service}")),
        [service, own] if *own == namespace => Ok(format!("service/{service}")),
        _ => Err(format!(
            "{host} is no running pod or service of namespace {namespace}; if it is, name it with --map '{host}=POD'"
        )),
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
        ] {
            let found = resource(host, "shop", "k-0   10.1.0.7\r\nk-1   10.1.0.8");
            assert_eq!(found.ok().as_deref(), wanted, "{host}");
        }
    }
}
