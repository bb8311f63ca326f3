//! Completes decided transactions: sends their markers until every partition has one (Kafka:
//! `TransactionMarkerChannelManager`, `DelayedTxnMarker`).

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::join_all;
use tokio::sync::oneshot;

use super::coordinator::TransactionCoordinator;
use super::shard::DecidedTransaction;
use crate::coordinator::Commit;
use crate::replica::TxnMarker;
use crate::tasks::planted::{Bug, is_planted};
use kt_formats::wire::ErrorCode;

/// How long to wait before sending markers again to a partition that did not accept them.
const MARKER_RETRY: Duration = Duration::from_millis(100);

impl TransactionCoordinator {
    /// Completes transactions once their decision is committed, even if the request that caused it is dropped. The
    /// receiver gets the result after the markers were sent once, or have taken too long.
    pub(super) fn complete_all(
        self: &Arc<Self>,
        (partition, epoch): (i32, i32),
        committed: Commit,
        decided: Vec<DecidedTransaction>,
    ) -> oneshot::Receiver<Result<(), ErrorCode>> {
        let (sender, receiver) = oneshot::channel();
        let this = self.clone();
        let completion = async move {
            if let Err(error) = committed.await {
                // Nobody receives this if the client has disconnected.
                let _ = sender.send(Err(error));
                return;
            }
            let mut sends = Vec::with_capacity(decided.len());
            for transaction in decided {
                sends.push(this.send_markers(partition, epoch, transaction));
            }
            let mut sending = join_all(sends);
            let sent = this.with_timeout(&mut sending).await;
            let _ = sender.send(Ok(()));
            let remaining = match sent {
                Some(remaining) => remaining,
                None => sending.await,
            };
            let mut retries = Vec::new();
            for transaction in remaining.into_iter().flatten() {
                retries.push(this.retry_markers(partition, epoch, transaction));
            }
            join_all(retries).await;
        };
        self.services.spawn(completion.boxed());
        receiver
    }

    /// Writes the markers of a decided transaction, and completes it once every partition has its marker. If something
    /// fails, returns the transaction with the remaining partitions, of which there may be none.
    async fn send_markers(
        self: &Arc<Self>,
        partition: i32,
        coordinator_epoch: i32,
        mut transaction: DecidedTransaction,
    ) -> Option<DecidedTransaction> {
        let marker = TxnMarker {
            producer_id: transaction.producer.id,
            producer_epoch: transaction.producer.epoch,
            coordinator_epoch,
            committed: transaction.committed,
            transaction_version: transaction.client_version,
        };
        let partitions = std::mem::take(&mut transaction.partitions);
        let mut remaining = Vec::new();
        for (tp, written) in self.services.send_markers(partitions, marker).await {
            match written {
                Ok(()) | Err(ErrorCode::UNSUPPORTED_FOR_MESSAGE_FORMAT) => {}
                // A later coordinator or producer has taken over.
                Err(ErrorCode::INVALID_PRODUCER_EPOCH | ErrorCode::TRANSACTION_COORDINATOR_FENCED) => return None,
                Err(_) if is_planted(Bug::SendMarkerOnce) => {}
                Err(_) => remaining.push(tp),
            }
        }
        if !remaining.is_empty() {
            transaction.partitions = remaining;
            return Some(transaction);
        }
        let completed = self.runtime.run_in_epoch(partition, Some(coordinator_epoch), |slot| {
            self.run_event(&mut slot.shard, |shard, turn| shard.complete(turn, &transaction))
        });
        match completed {
            Ok(outcome) => {
                let _ = outcome.committed.await;
                None
            }
            // The transaction is still decided, and nobody else completes it.
            Err(_) => Some(transaction),
        }
    }

    /// Sends markers until the transaction is complete or this node is no longer the coordinator.
    async fn retry_markers(
        self: &Arc<Self>,
        partition: i32,
        coordinator_epoch: i32,
        mut transaction: DecidedTransaction,
    ) {
        loop {
            self.services.sleep(MARKER_RETRY).await;
            if !self.runtime.is_current(partition, coordinator_epoch) {
                return;
            }
            match self.send_markers(partition, coordinator_epoch, transaction).await {
                Some(remaining) => transaction = remaining,
                None => return,
            }
        }
    }
}
