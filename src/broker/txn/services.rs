//! What the transaction coordinator needs from its node besides `__transaction_state`. Simulations have their own time
//! and tasks.

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;

use crate::replica::TxnMarker;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// Each partition with the answer of its leader.
pub type WriteResults = Vec<(TopicPartition, Result<(), ErrorCode>)>;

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
