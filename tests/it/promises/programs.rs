//! Programs as users of the last release wrote them.

use kt::client::admin::Admin;
use kt::client::props::Properties;
use kt::client::{Bootstrap, ConnectConfig};

type Outcome = Result<(), Box<dyn std::error::Error>>;

/// The example of the client's documentation.
async fn topics(servers: &str) -> Result<Vec<String>, kt::client::AdminError> {
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(servers.into()),
        props: Properties::new(),
    };
    let admin = Admin::connect(&connect).await?;
    let topics = admin.list_topics(true).await?;
    Ok(topics.into_iter().map(|topic| topic.name).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_readme_starts_a_cluster() -> Outcome {
    let cluster = kt_broker::Cluster::builder().topic("orders", 3).start().await?;
    let servers = cluster.bootstrap_servers();

    assert_eq!(topics(servers).await?, ["orders"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_on_faults_kills_a_node() -> Outcome {
    let cluster = kt_broker::Cluster::builder().nodes(3).start().await?;
    cluster.run("kill 2").await?;

    cluster.run("restart 2").await?;
    Ok(())
}

const _: fn(Vec<std::ffi::OsString>) -> u8 = kt::cli::main;
