//! A node's side of [`TransactionServices`].

use std::sync::{Arc, Weak};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use super::services::TransactionServices;
use crate::node::Node;
use crate::replica::TxnMarker;
use crate::txn::markers::{WriteResults, fail_all, send_markers};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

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
