//! Tests of a quorum of one voter: its log, snapshots and restarts.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use parking_lot::RwLock;
use uuid::Uuid;

use super::{QuorumOptions, RaftNode, Timeouts};
use crate::config::{BrokerConfig, Props};
use crate::controller::Controller;
use crate::metadata::log::MetadataLogConfig;
use crate::metadata::quorum::Voter;
use crate::metadata::record::RegisterBroker;
use crate::metadata::{MetadataRecord, snapshot};
use crate::tasks::clock::Clock;

fn config() -> MetadataLogConfig {
    MetadataLogConfig {
        segment_bytes: 2000,
        segment_ms: i64::MAX,
        bytes_between_snapshots: 1000,
        retention_bytes: 20_000,
    }
}

async fn open(log_dir: &Path, clean_shutdown: bool) -> std::io::Result<Controller> {
    let me = Voter::new(1, Uuid::from_u128(1), Vec::new());
    let quorum = RaftNode::open(&QuorumOptions {
        log_dir,
        me: me.clone(),
        cluster_id: "c",
        voters: vec![me],
        clean_shutdown,
        clock: Clock::default(),
        log: config(),
        timeouts: Timeouts {
            election_ms: 1000,
            election_backoff_max_ms: 1000,
            fetch_ms: 2000,
        },
        seed: 1,
    })?;
    quorum.campaign();
    let config = Arc::new(RwLock::new(Arc::new(BrokerConfig::new(Props::new()).unwrap())));
    let controller = Controller::new(quorum.into(), config, log_dir.to_owned(), Clock::default());
    controller.begin_term(-1).await.unwrap();
    Ok(controller)
}

async fn add_topic(controller: &Controller, n: u128) {
    let name = format!("t{n}");
    let topic_id = Uuid::from_u128(n);
    let record = MetadataRecord::Topic { name, topic_id };
    controller.change(|_| Ok((vec![record], ()))).await.unwrap();
}

/// Its own broker is running, but has not sent a heartbeat yet.
#[tokio::test]
async fn a_new_controller_takes_only_earlier_runs_of_its_broker_out_of_service() {
    let dir = tempfile::tempdir().unwrap();
    let controller = open(dir.path(), false).await.unwrap();
    let registration = RegisterBroker {
        broker_id: 1,
        broker_epoch: 7,
        ..RegisterBroker::default()
    };
    let records = vec![MetadataRecord::RegisterBroker(registration)];
    controller.change(|_| Ok((records, ()))).await.unwrap();
    for (own_epoch, is_fenced) in [(7, false), (8, true)] {
        controller.begin_term(own_epoch).await.unwrap();
        controller.fence_silent_brokers(&[]).await.unwrap();
        assert_eq!(controller.quorum().image().brokers[&1].fenced, is_fenced, "{own_epoch}");
    }
}

#[tokio::test]
async fn the_log_stays_small_and_snapshots_replace_deleted_segments() {
    let dir = tempfile::tempdir().unwrap();
    let log_dir = dir.path().join("__cluster_metadata-0");
    let controller = open(dir.path(), false).await.unwrap();
    for n in 0..200 {
        add_topic(&controller, n).await;
    }
    let before = controller.quorum().image();
    drop(controller);
    let size: u64 = fs::read_dir(&log_dir)
        .unwrap()
        .map(|f| f.unwrap().metadata().unwrap().len())
        .sum();
    assert!(size < 40_000, "{size} bytes left");
    assert!(!log_dir.join("00000000000000000000.log").exists());

    let controller = open(dir.path(), false).await.unwrap();
    assert_eq!(
        snapshot::records(&controller.quorum().image()),
        snapshot::records(&before)
    );
    drop(controller);
    // A damaged snapshot is skipped, and the one before it used.
    let newest = snapshot::list(&log_dir).unwrap().remove(0);
    fs::write(&newest.path, "damaged").unwrap();
    let controller = open(dir.path(), false).await.unwrap();
    assert_eq!(
        snapshot::records(&controller.quorum().image()),
        snapshot::records(&before)
    );
    add_topic(&controller, 999).await;
    drop(controller);
    for snapshot in snapshot::list(&log_dir).unwrap() {
        fs::write(&snapshot.path, "damaged").unwrap();
    }
    let error = open(dir.path(), true).await.unwrap_err().to_string();
    assert!(error.contains("no snapshot"), "{error}");
}

#[tokio::test]
async fn an_unfinished_transaction_changes_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let controller = open(dir.path(), false).await.unwrap();
    add_topic(&controller, 1).await;
    let begin = vec![MetadataRecord::BeginTransaction { name: "x".into() }];
    controller.change(|_| Ok((begin, ()))).await.unwrap();
    add_topic(&controller, 2).await;
    drop(controller);
    for _ in 0..2 {
        let controller = open(dir.path(), false).await.unwrap();
        let image = controller.quorum().image();
        assert!(image.topic("t1").is_some() && image.topic("t2").is_none());
    }
}
