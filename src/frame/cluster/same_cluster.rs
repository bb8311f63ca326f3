//! Checks that the servers in a command's properties belong to the cluster of the context that it names.

use std::time::Duration;

use futures_util::future::select_ok;
use kt_client::admin::Admin;
use kt_client::config::parse_addresses;
use kt_client::net::route::Route;
use kt_client::probe::{Finding, Servers};
use kt_client::props::Properties;
use kt_client::reach::Observer;
use kt_client::view::View;
use kt_client::{ApiError, ConnectConfig, config_def};
use kt_common::harm::{Consent, Harm, HarmId};

use super::{protection, servers_of};
use crate::process::runtime;
use crate::{CliError, CliResult};

/// How long the servers of the context may take to respond, directly and through a tunnel.
const DIRECT_LIMIT: Duration = Duration::from_secs(5);
const TUNNEL_LIMIT: Duration = Duration::from_secs(30);

/// A context whose servers the command does not use, because its properties have others.
#[derive(Clone, Debug)]
pub(super) struct OverriddenContext {
    pub name: String,
    /// The context's own servers and properties.
    pub connect: ConnectConfig,
    pub cluster_id: Option<String>,
}

impl OverriddenContext {
    /// Refuses the `chosen` servers, unless they are other addresses of the context's cluster.
    pub fn require_same_cluster(&self, chosen: &ConnectConfig, consent: &Consent) -> CliResult {
        if !consent.checks(HarmId::OTHER_CLUSTER) {
            return Ok(());
        }

        // Runtimes cannot be nested, so this needs a thread of its own.
        let ask = || runtime::block_on(self.is_cluster_of(chosen));
        let ended = std::thread::scope(|scope| scope.spawn(ask).join());
        let is_same = ended.map_err(|_| CliError::failed("cannot identify the cluster"))???;

        let name = &self.name;
        let servers = servers_of(chosen);
        let effect = match is_same {
            Some(true) => return Ok(()),
            Some(false) => {
                format!("the properties choose the cluster at {servers}, which is not that of context '{name}'")
            }
            None => format!(
                "the properties choose the cluster at {servers}, and the servers of context '{name}' do not confirm \
                 that it is theirs"
            ),
        };

        let safe_way = "remove the servers from the properties to use the context's, or omit --context";
        Ok(consent.permit(Harm::new(HarmId::OTHER_CLUSTER, effect, safe_way))?)
    }

    /// Returns `None` if that is unknown.
    async fn is_cluster_of(&self, chosen: &ConnectConfig) -> Result<Option<bool>, ApiError> {
        let of_chosen = async { Admin::connect(&chosen.inside_client()).await?.cluster().await };
        let (cluster, context_id) = tokio::join!(of_chosen, self.find_id(&chosen.props));
        let cluster = cluster?;

        if let (Some(ours), Some(theirs)) = (&cluster.cluster_id, &context_id) {
            return Ok(Some(ours == theirs));
        }
        Ok(self.names_a_broker_of(&cluster, &chosen.props).then_some(true))
    }

    fn names_a_broker_of(&self, cluster: &View, props: &Properties) -> bool {
        let addresses = parse_addresses(&config_def::list(servers_of(&self.connect))).unwrap_or_default();

        cluster.nodes.values().any(|broker| {
            addresses
                .iter()
                .any(|address| protection::is_same_server((props, &broker.address()), (&self.connect.props, address)))
        })
    }

    async fn find_id(&self, command_props: &Properties) -> Option<String> {
        if self.cluster_id.is_some() {
            return self.cluster_id.clone();
        }

        // The context may have only the servers, and the command's file the credentials for them.
        let with_file = ConnectConfig {
            bootstrap: self.connect.bootstrap.clone(),
            props: command_props.clone().observed_by(&Observer::default()),
        };
        let attempts =
            [&self.connect, &with_file].map(|connect| Box::pin(async move { probe(connect).await.ok_or(()) }));

        let (cluster, _) = select_ok(attempts).await.ok()?;
        cluster.cluster_id
    }
}

async fn probe(connect: &ConnectConfig) -> Option<View> {
    let route = Route::of(&connect.props).ok()?;
    let limit = if route.is_direct() { DIRECT_LIMIT } else { TUNNEL_LIMIT };

    let servers = Servers::from_connect(&connect.inside_client()).ok()?;
    match servers.survey_by(&route, tokio::time::Instant::now() + limit).await {
        Finding::Up(view) | Finding::BrokersUnreachable { view, .. } => Some(view),
        Finding::Down(_) => None,
    }
}
