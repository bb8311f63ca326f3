//! Tests of calls to scripted brokers that are silent, throttle or move.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use kt_formats::wire::api::ApiKey;
use kt_formats::wire::messages::{DescribeClusterResponse, MetadataResponse};
use parking_lot::Mutex;

use crate::admin::{Admin, DescribeClusterOptions};
use crate::net::metadata::{Metadata, TopicScope};
use crate::testing::{Reply, Script, ScriptedRequest, one_broker, serve};
use crate::{Bootstrap, ConnectConfig};

/// Starts a broker and returns its port. It lists itself in its metadata, and leaves other requests to `answer`.
async fn broker(answer: impl Fn(&ScriptedRequest) -> Reply + Send + Sync + 'static) -> u16 {
    // The script needs the port, which is only known once the server is listening.
    let port = Arc::new(OnceLock::new());
    let own_port = port.clone();
    let script: Script =
        Arc::new(move |request| one_broker(request, "127.0.0.1", *own_port.wait()).unwrap_or_else(|| answer(request)));
    let listening_port = serve(None, script).await;
    *port.get_or_init(|| listening_port)
}

async fn admin(servers: String) -> Admin {
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(servers),
        // A call fails if it waits until a request times out.
        props: [("request.timeout.ms", "20000"), ("default.api.timeout.ms", "20000")]
            .into_iter()
            .collect(),
    };
    Admin::connect(&connect).await.unwrap()
}

#[tokio::test]
async fn a_silent_first_server_is_not_waited_for() {
    let silent = serve(None, Arc::new(|_| Reply::Silence)).await;
    let port = broker(|_| Reply::HangUp).await;
    let admin = admin(format!("127.0.0.1:{silent},127.0.0.1:{port}")).await;
    assert_eq!(admin.cluster().await.unwrap().nodes[&1].port, port);
}

#[tokio::test]
async fn nothing_is_sent_while_the_client_is_throttled() {
    let arrivals = Arc::new(Mutex::new(Vec::new()));
    let arrivals_in_script = arrivals.clone();
    let port = broker(move |request| {
        arrivals_in_script.lock().push(Instant::now());
        request.answer(&DescribeClusterResponse::default().with_throttle_time_ms(300))
    });
    let admin = admin(format!("127.0.0.1:{}", port.await)).await;

    for _ in 0..2 {
        admin.describe_cluster(DescribeClusterOptions::default()).await.unwrap();
    }

    let arrivals = arrivals.lock();
    assert!(arrivals[1] - arrivals[0] >= Duration::from_millis(300));
}

#[tokio::test]
async fn a_topic_lookup_shows_that_a_broker_has_moved() {
    let advertised = Arc::new(Mutex::new(0));
    let port = advertised.clone();
    let script: Script = Arc::new(move |request| one_broker(request, "127.0.0.1", *port.lock()).unwrap());
    let old_port = serve(None, script.clone()).await;
    let new_port = serve(None, script).await;

    *advertised.lock() = old_port;
    let admin = admin(format!("127.0.0.1:{old_port}")).await;
    assert_eq!(admin.cluster().await.unwrap().nodes[&1].port, old_port);
    let second_connections = admin.with_separate_connections();

    // The old address keeps responding.
    *advertised.lock() = new_port;
    Metadata::fetch(&admin, TopicScope::All).await.unwrap();

    assert_eq!(second_connections.cluster().await.unwrap().nodes[&1].port, new_port);
    assert_eq!(admin.cluster().await.unwrap().nodes[&1].port, new_port);
}

#[tokio::test]
async fn a_topic_lookup_waits_for_a_broker_that_has_just_started() {
    let port = Arc::new(OnceLock::new());
    let is_starting = Arc::new(AtomicBool::new(false));

    let own_port = port.clone();
    let is_starting_in_script = is_starting.clone();
    let script: Script = Arc::new(move |request| {
        // A broker that has just started returns metadata without any brokers. This one does so once.
        if request.key == ApiKey::Metadata && is_starting_in_script.swap(false, Ordering::Relaxed) {
            return request.answer(&MetadataResponse::default());
        }
        one_broker(request, "127.0.0.1", *own_port.wait()).unwrap()
    });
    let listening_port = serve(None, script).await;
    let admin = admin(format!("127.0.0.1:{}", port.get_or_init(|| listening_port))).await;
    Metadata::fetch(&admin, TopicScope::All).await.unwrap();

    is_starting.store(true, Ordering::Relaxed);
    let metadata = Metadata::fetch(&admin, TopicScope::All).await.unwrap();

    assert_eq!(metadata.brokers.len(), 1);
    assert!(!is_starting.load(Ordering::Relaxed));
}
