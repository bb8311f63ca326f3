//! Recognizes the clusters of protected contexts, however a command addresses them.

use std::sync::Arc;

use kt_changes::plan::Reviewer;
use kt_client::admin::Admin;
use kt_client::config::{Address, ConnectConfig, parse_addresses};
use kt_client::net::route;
use kt_client::props::Properties;
use kt_client::view::{NodeInfo, View};
use kt_client::{AdminError, config_def};

use super::contexts_file::{Context, Contexts};
use super::servers_of;
use crate::process::runtime;
use crate::ui::progress;
use crate::{CliError, CliResult, Ui};

/// Refuses a change to the cluster of a protected context. Connects to the cluster only if there are such contexts and
/// none of them has its address.
///
/// # Errors
/// The cluster is protected or does not answer.
pub fn check(connect: &ConnectConfig) -> CliResult {
    match protector(connect)? {
        Some(name) => Err(refusal(&name)),
        None => Ok(()),
    }
}

fn refusal(context: &str) -> CliError {
    CliError::failed(format!(
        "context '{context}' is protected and uses this cluster, so nothing was changed; add --yes to allow changes"
    ))
}

/// The reviewer of a command's changes. A protected cluster needs `--yes`, or a person's answer.
///
/// If `has_only_plans`, the gate asks, with the list of the changes. Any other command asks now.
pub(super) fn reviewer(ui: &Ui, connect: &ConnectConfig, has_only_plans: bool) -> CliResult<Reviewer> {
    let mut reviewer = Reviewer {
        consent: ui.consent(),
        ask: ui.person(),
        tell: Some(progress::tell),
        protection: None,
    };
    if ui.has_yes() {
        return Ok(reviewer);
    }
    let Some(context) = protector(connect)? else {
        return Ok(reviewer);
    };

    let question = format!("Change the protected cluster '{context}' ({})?", servers_of(connect));
    match &reviewer.ask {
        None => return Err(refusal(&context)),
        Some(_) if has_only_plans => reviewer.protection = Some(question),
        Some(ask) if ask(&question) => {}
        Some(_) => return Err(CliError::failed("nothing was changed")),
    }
    Ok(reviewer)
}

/// The name of a protected context that uses this cluster.
pub fn protector(connect: &ConnectConfig) -> CliResult<Option<String>> {
    let contexts = Contexts::load()?.contexts;
    let protected: Vec<(&String, &Context)> = contexts.iter().filter(|(_, c)| c.protected).collect();
    if protected.is_empty() {
        return Ok(None);
    }
    if let Some((name, _)) = protected.iter().find(|(name, _)| connect.props.context() == Some(name)) {
        return Ok(Some((*name).clone()));
    }

    let find = |is_same: &dyn Fn(&Context) -> bool| {
        protected
            .iter()
            .find(|(_, c)| is_same(c))
            .map(|(name, _)| (*name).clone())
    };
    let given = addresses(servers_of(connect));
    // Behind another tunnel, the same addresses may be another cluster. Then only its id can tell.
    let has_same_names = |c: &Context| {
        let has_other_route = c
            .client_properties()
            .is_ok_and(|props| !route::is_same(&props, &connect.props));
        c.cluster_id.is_none() || !has_other_route
    };
    if let Some(name) = find(&|c| has_same_names(c) && share_an_address(&c.addresses(), &given)) {
        return Ok(Some(name));
    }

    let leads_to_its_server = |c: &Context| {
        let props = c.client_properties().unwrap_or_default();
        c.addresses().iter().any(|theirs| {
            given
                .iter()
                .any(|ours| is_same_server((&connect.props, ours), (&props, theirs)))
        })
    };
    if let Some(name) = find(&leads_to_its_server) {
        return Ok(Some(name));
    }

    let cluster = identify(connect)?;
    let brokers: Vec<Address> = cluster.nodes.values().map(NodeInfo::address).collect();
    Ok(find(&|c| {
        let same_id = c.cluster_id.is_some() && c.cluster_id == cluster.cluster_id;
        same_id || (has_same_names(c) && share_an_address(&c.addresses(), &brokers))
    }))
}

/// Whether two comma-separated lists of servers have one in common.
pub(crate) fn share_a_server(ours: &str, theirs: &str) -> bool {
    share_an_address(&addresses(ours), &addresses(theirs))
}

/// Whether two addresses lead to the same server, each by the route in its properties.
pub(crate) fn is_same_server(ours: (&Properties, &Address), theirs: (&Properties, &Address)) -> bool {
    let (our_tunnel, our_address) = route::destination(ours.0, ours.1);
    let (their_tunnel, their_address) = route::destination(theirs.0, theirs.1);

    our_tunnel == their_tunnel && share_an_address(&[our_address], &[their_address])
}

fn addresses(list: &str) -> Vec<Address> {
    // The client reports invalid addresses.
    parse_addresses(&config_def::list(list)).unwrap_or_default()
}

fn share_an_address(ours: &[Address], theirs: &[Address]) -> bool {
    let host = |a: &Address| match a.host.to_ascii_lowercase() {
        name if matches!(name.as_str(), "127.0.0.1" | "::1") => "localhost".to_owned(),
        name => name,
    };
    let is_same = |a: &Address, b: &Address| a.port == b.port && host(a) == host(b);
    ours.iter().any(|a| theirs.iter().any(|b| is_same(a, b)))
}

/// Asks the cluster for its id and brokers. Runs on its own thread, because runtimes cannot be nested.
fn identify(connect: &ConnectConfig) -> CliResult<Arc<View>> {
    // The properties may be those of a producer or consumer.
    let connect = &connect.inside_client();
    let ask = || -> CliResult<Arc<View>> {
        let asked: Result<_, AdminError> =
            runtime::block_on(async { Admin::connect(&connect.inside_client()).await?.cluster().await })?;
        Ok(asked?)
    };
    let ended = std::thread::scope(|scope| scope.spawn(ask).join());
    ended.unwrap_or_else(|_| Err(CliError::failed("cannot identify the cluster")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_compared_without_case_and_loopback_names_are_equal() {
        let same = share_a_server;
        assert!(same("b1:9092,b2:9092", "x:1,B2:9092"));
        assert!(same("localhost:9092", "127.0.0.1:9092") && same("[::1]:1", "localhost:1"));
        assert!(!same("b1:9092", "b1:9093") && !same("b1:9092", "b2:9092") && !same("", "b1:1"));
    }
}
