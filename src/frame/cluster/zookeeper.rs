//! `--bootstrap-server zookeeper://HOST:PORT/CHROOT`, which is what `--zookeeper` stands for: the cluster whose brokers
//! are registered there.

use std::time::Duration;

use kt_client::net::route::Route;
use kt_client::props::Properties;
use kt_client::{Bootstrap, ConnectConfig};
use kt_node_setup::zookeeper::find_brokers;

use super::connect_deadline;
use crate::process::runtime;
use crate::{CliError, CliResult, Ui};

pub(crate) const SCHEME: &str = "zookeeper://";

/// How long Kafka's tools have waited for ZooKeeper. Init containers rely on that.
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(30);

/// Replaces the address of a ZooKeeper with that of one of its brokers.
pub(super) fn look_up(ui: &Ui, connect: &mut ConnectConfig) -> CliResult {
    let Some(address) = super::servers_of(connect).strip_prefix(SCHEME) else {
        return Ok(());
    };
    let props = &connect.props;

    // Without the tunnel, the same address may be another ZooKeeper.
    if !Route::of(props)?.is_direct() {
        return Err(CliError::usage(
            "ZooKeeper cannot be reached through a tunnel or an address map; name a broker with --bootstrap-server",
        ));
    }

    let timeout = connect_timeout(ui, props)?;

    // The caller may be in a runtime, which cannot block on another future.
    let lookup = || runtime::block_on(find_brokers(address, props, timeout));
    let found = std::thread::scope(|scope| scope.spawn(lookup).join());
    let found = found.unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;

    connect.bootstrap = Bootstrap::Servers(found.map_err(|e| CliError::failed(e.to_string()))?);
    Ok(())
}

/// How long to wait for a ZooKeeper that does not respond.
pub fn connect_timeout(ui: &Ui, props: &Properties) -> CliResult<Duration> {
    if ui.dialect().has_safeguards() {
        connect_deadline::limit(&ui.common, props)
    } else {
        Ok(SCRIPT_TIMEOUT)
    }
}
