//! What the transaction coordinator needs from its node besides `__transaction_state`. Simulations have their own time
//! and tasks.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use super::markers::{WriteResults, fail_all, send_markers};
use crate::node::Node;
use crate::replica::TxnMarker;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// Producer ids, and the partitions of transactions.
pub trait TransactionServices: Send + Sync + 'static {
    /// The cluster's `transaction.version`.
    fn transaction_version(&self) -> i16;

    /// Allocates an unused producer id.
    fn next_producer_id(&self) -> BoxFuture<'static, Result<i64, ErrorCode>>;

    /// Writes the marker that ends a transaction to its partitions, on any broker, and returns the answers. Partitions
    /// that no longer exist are left out.
    fn send_markers(&self, partitions: Vec<TopicPartition>, marker: TxnMarker) -> BoxFuture<'static, WriteResults>;

    /// Runs a task in the background.
    fn spawn(&self, task: BoxFuture<'static, ()>) {
        tokio::spawn(task);
    }

    fn sleep(&self, time: Duration) -> BoxFuture<'static, ()> {
        tokio::time::sleep(time).boxed()
    }
}

/// The services of a node. The reference is weak because the node owns the coordinator.
#[derive(Debug)]
pub struct NodeServices(pub Weak<Node>);

impl NodeServices {
    fn node(&self) -> Result<Arc<Node>, ErrorCode> {
        self.0.upgrade().ok_or(ErrorCode::NOT_LEADER_OR_FOLLOWER)
    }
}

impl TransactionServices for NodeServices {
    fn transaction_version(&self) -> i16 {
        let Ok(node) = self.node() else { return 0 };
        node.image().features.get("transaction.version").copied().unwrap_or(0)
    }

    fn next_producer_id(&self) -> BoxFuture<'static, Result<i64, ErrorCode>> {
        let node = self.node();
        async move { node?.next_producer_id().await.map_err(|error| error.code) }.boxed()
    }

    fn send_markers(&self, partitions: Vec<TopicPartition>, marker: TxnMarker) -> BoxFuture<'static, WriteResults> {
        let node = self.node();
        async move {
            match node {
                Ok(node) => {
                    let image = node.image();
                    let exists = |tp: &TopicPartition| image.partition(&tp.topic, tp.partition).is_some();
                    let existing = partitions.into_iter().filter(exists).collect();
                    send_markers(&node, existing, marker).await
                }
                Err(error) => fail_all(partitions, error),
            }
        }
        .boxed()
    }
}
