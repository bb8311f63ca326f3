//! `kt broker --metrics`: a monitor that is a client of the cluster like any other.

use std::time::Duration;

use kt_client::props::Properties;
use kt_client::{Bootstrap, ConnectConfig};
use kt_monitor::{Cluster, Monitor};

use crate::CliResult;
use crate::commands::monitor;

/// Tests and lessons do not wait ten seconds.
const INTERVAL: Duration = Duration::from_secs(1);

/// `client_config` is the text of a properties file.
pub async fn serve(client_config: &str, (host, port): (&str, u16)) -> CliResult<Monitor> {
    let mut connect = ConnectConfig {
        bootstrap: Bootstrap::FromProps,
        props: Properties::parse(client_config.as_bytes())?,
    };
    connect
        .props
        .set_default("client.id", kt_broker::control::OBSERVER_CLIENT_ID);

    let cluster = Cluster {
        name: "local".to_owned(),
        connect,
        interval: INTERVAL,
        lag: kt_ops::lag::Options::default(),
    };
    monitor::start(
        host,
        port,
        vec![cluster],
        Default::default(),
        Default::default(),
        Default::default(),
    )
    .await
}
