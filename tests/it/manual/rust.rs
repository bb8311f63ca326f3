//! The Rust examples of the manual, word for word.

use std::error::Error;

use crate::support::process::run_kt;

#[tokio::test(flavor = "multi_thread")]
async fn a_broker_in_a_test() -> Result<(), Box<dyn Error>> {
    let cluster = kt_broker::Cluster::builder().topic("orders", 3).start().await?;
    let servers = cluster.bootstrap_servers();
    let listed = run_kt(&["topics", "list", "--bootstrap-server", servers], b"");
    assert_eq!(listed.out(), "orders\n");
    cluster.stop().await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fault_in_a_test() -> Result<(), Box<dyn Error>> {
    let cluster = kt_broker::Cluster::builder().nodes(3).start().await?;
    cluster.run("kill 2").await?;
    assert_eq!(cluster.nodes().count(), 2);
    cluster.stop().await;
    Ok(())
}
