//! What the clients of one cluster find out does not concern those of another.

use std::time::Duration;

use kt::broker::Cluster;
use kt::client::admin::Admin;
use kt::client::props::Properties;
use kt::client::reach::Observer;
use kt_common::connect_deadline::{GaveUp, Watch};

use super::connect;

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_given_up_while_another_one_works() {
    let cluster = Cluster::builder().topic("orders", 1).start().await.unwrap();
    // Bound, so that nobody else gets the port, but not listening.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let (up, down) = (Observer::default(), Observer::default());
    let _heard = Watch::new(&up, Duration::from_secs(60)).unwrap();
    let mut watch = Watch::new(&down, Duration::from_millis(200)).unwrap();

    let working = connect(cluster.bootstrap_servers(), Properties::new().observed_by(&up));
    let working = Admin::connect(&working).await.unwrap();
    assert!(!up.is_awaited() && down.is_awaited());

    let dead = connect(
        &closed.local_addr().unwrap().to_string(),
        Properties::new().observed_by(&down),
    );
    let GaveUp { lines, .. } = tokio::select! {
        end = watch.run(&|_| {}) => end,
        _ = Admin::connect(&dead) => panic!("the client did not wait for the watch"),
    };
    assert!(
        lines
            .last()
            .unwrap()
            .starts_with("no connection to the cluster after 200ms"),
        "{lines:?}"
    );
    assert_eq!(working.list_topics(false).await.unwrap().len(), 1);
    assert_eq!((up.known_brokers().len(), down.known_brokers().len()), (1, 0));

    drop(watch);
    assert!(!down.is_awaited());
    Admin::connect(&dead)
        .await
        .expect("without a watch, a client fails by its own timeouts");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_old_cluster_is_too_old() {
    let mut observers = Vec::new();
    for builder in [
        Cluster::builder().as_version("2.8".parse().unwrap()),
        Cluster::builder(),
    ] {
        let (cluster, observer) = (builder.start().await.unwrap(), Observer::default());
        let config = connect(cluster.bootstrap_servers(), Properties::new().observed_by(&observer));
        let admin = Admin::connect(&config).await.unwrap();
        admin.describe_transactions(&["payments".to_owned()]).await;
        observers.push(observer);
    }
    assert_eq!(observers[1].advice(), None);
    assert!(
        observers[0]
            .advice()
            .unwrap()
            .starts_with("This needs Kafka 3.0 or later")
    );
}
