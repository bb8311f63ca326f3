//! The packages below the tools, as another program calls them: without a terminal, and with several clusters in one process.

mod plans;
mod stale;
mod two_clusters;

use kt::client::props::Properties;
use kt::client::{Bootstrap, ConnectConfig};

fn connect(servers: &str, props: Properties) -> ConnectConfig {
    ConnectConfig {
        bootstrap: Bootstrap::Servers(servers.to_owned()),
        props,
    }
}
