//! Gets a producer's id, and commits its transactions. They use the protocol from before KIP-890, which all brokers
//! support.

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::settings::{Identity, Settings};
use super::{Error, Producer, ProducerId};
use crate::admin::{Admin, Transactor};
use crate::error::ApiError;

/// How long an abort waits for the requests in flight, and then for the coordinator.
const ABORT_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn new_id(admin: &Admin) -> Result<ProducerId, Error> {
    let (id, epoch) = admin.new_producer().await.map_err(Error::NoProducerId)?;
    Ok(ProducerId { id, epoch })
}

/// The id that a producer starts with, if it needs one.
pub(super) async fn initial_id(admin: &Admin, settings: &Settings) -> Result<Option<ProducerId>, Error> {
    match &settings.identity {
        Identity::Own if settings.is_idempotent => new_id(admin).await.map(Some),
        // A producer without idempotence needs no id.
        Identity::Own => Ok(None),
        // The caller sets the id of each partition with `Producer::resume`.
        Identity::Given => Ok(None),
        Identity::Transactional(name) => {
            // Fencing is an InitProducerId request, which also returns the id and the new epoch.
            let (_, fenced) = admin.fence_producers(std::slice::from_ref(name)).await.remove(0);
            let (id, epoch) = fenced.map_err(|cause| match cause.code {
                // The admin client only calls this an unexpected error. The standard message names the limit.
                ErrorCode::INVALID_TRANSACTION_TIMEOUT => transaction_error(name, cause.code.into()),
                _ => transaction_error(name, cause),
            })?;
            Ok(Some(ProducerId { id, epoch }))
        }
    }
}

fn transaction_error(transactional_id: &str, cause: ApiError) -> Error {
    Error::Transaction {
        transactional_id: transactional_id.to_owned(),
        cause,
    }
}

/// What a request to the transaction coordinator needs. It owns its data, so that a pending request does not borrow the
/// producer.
pub(super) struct Transaction {
    admin: Admin,
    transactional_id: String,
    producer: ProducerId,
}

impl Transaction {
    fn transactor(&self) -> Transactor<'_> {
        Transactor {
            transactional_id: &self.transactional_id,
            producer_id: self.producer.id,
            epoch: self.producer.epoch,
        }
    }

    pub async fn add(&self, partitions: &[TopicPartition]) -> Result<(), Error> {
        let added = self.admin.add_to_transaction(self.transactor(), partitions).await;
        added.map_err(|cause| transaction_error(&self.transactional_id, cause))
    }

    async fn commit(&self) -> Result<(), Error> {
        let committed = self.admin.commit_transaction(self.transactor()).await;
        committed.map_err(Error::Commit)
    }
}

impl Producer {
    /// `None` unless the producer has both a transactional id and a producer id.
    pub(super) fn transaction(&self) -> Option<Transaction> {
        Some(Transaction {
            admin: self.admin.clone(),
            transactional_id: self.settings.transactional_id()?.to_owned(),
            producer: self.id?,
        })
    }

    /// Whether the producer has a transactional id. After any error that is not about a record, the caller has to
    /// replace a transactional producer, which aborts its transaction.
    pub fn is_transactional(&self) -> bool {
        self.settings.transactional_id().is_some()
    }

    /// Commits the open transaction, if there is one. The caller must first wait for the outcome of every batch.
    pub fn commit(&mut self) -> BoxFuture<'_, Result<(), Error>> {
        async move {
            if !self.partitions_in_transaction.is_empty()
                && let Some(transaction) = self.transaction()
            {
                transaction.commit().await?;
                self.partitions_in_transaction.clear();
            }
            Ok(())
        }
        .boxed()
    }

    /// Drops all batches, and aborts the open transaction if there is one. The producer must not be used again.
    pub(super) async fn abort(&mut self) -> Result<(), Error> {
        // Before Kafka 3.6, a batch that arrives after the abort would begin a transaction that never ends. An abort
        // that comes too early is still better than none, so the wait is limited.
        self.discard_queued();
        let _ = tokio::time::timeout(ABORT_TIMEOUT, self.flush()).await;
        self.abandon();

        let is_open = !self.partitions_in_transaction.is_empty();
        let Some(transaction) = self.transaction().filter(|_| is_open) else {
            return Ok(());
        };

        let admin = transaction.admin.with_timeout(ABORT_TIMEOUT);
        let aborted = admin.end_transaction(transaction.transactor(), false).await;
        aborted.map_err(|cause| transaction_error(&transaction.transactional_id, cause))
    }

    /// Like [`Self::commit_with_offsets`], with the same metadata for each offset.
    #[doc(hidden)]
    pub fn commit_with_metadata<'a>(
        &'a mut self,
        group: &'a str,
        offsets: &'a [(TopicPartition, i64)],
        metadata: &'a str,
    ) -> BoxFuture<'a, Result<(), Error>> {
        let offsets_error = |cause| Error::Offsets {
            group: group.to_owned(),
            cause,
        };
        async move {
            let no_id = || offsets_error(ApiError::config("offsets need a transactional id"));
            let transaction = self.transaction().ok_or_else(no_id)?;

            let admin = &transaction.admin;
            let added = admin.add_offsets_with_metadata(transaction.transactor(), group, offsets, metadata);
            added.await.map_err(offsets_error)?;

            transaction.commit().await?;
            self.partitions_in_transaction.clear();
            Ok(())
        }
        .boxed()
    }
}
