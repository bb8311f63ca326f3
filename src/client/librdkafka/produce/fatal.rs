//! Handles librdkafka's fatal errors, after which it purges its queues and refuses every record.
//!
//! A *sequence error* is fatal to librdkafka, although it only means that the broker and the producer disagree about
//! the producer's last batch, for example after an unclean leader election. Java's producer continues with a new epoch
//! (KIP-360). kt continues with a successor, as `deadline` describes. Any other fatal error ends the run.

use kt_formats::wire::ErrorCode;
use rdkafka::error::KafkaError;
use rdkafka::message::OwnedMessage;
use rdkafka::producer::{Producer as _, ThreadedProducer};
use rdkafka::types::RDKafkaErrorCode;

use super::reports::Tag;
use super::{Context, Producer};
use crate::error::ApiError;
use crate::librdkafka::partitioner::Partitioner;
use crate::producer::record::expired;

fn is_sequence_error(code: RDKafkaErrorCode) -> bool {
    matches!(
        code,
        RDKafkaErrorCode::OutOfOrderSequenceNumber | RDKafkaErrorCode::UnknownProducerId
    )
}

/// Whether the broker has rejected a record's last attempt with a sequence error.
pub(super) fn was_out_of_sequence(error: &KafkaError) -> bool {
    error.rdkafka_error_code().is_some_and(is_sequence_error)
}

/// Whether a fatal sequence error has stopped the producer.
pub(super) fn is_out_of_sequence(producer: &ThreadedProducer<Context, Partitioner>) -> bool {
    let fatal = producer.client().fatal_error();

    fatal.is_some_and(|(code, _)| is_sequence_error(code))
}

impl Producer {
    /// Whether librdkafka refuses all records, and a successor can send them.
    pub(super) fn awaits_successor(&self) -> bool {
        self.reports.deadline.get().is_some() && is_out_of_sequence(&self.inner)
    }

    /// Keeps a record that librdkafka has refused for the successor.
    pub(super) fn carry_refused(&self, message: &OwnedMessage, tag: Tag) {
        let deadline = self.reports.deadline.get();

        if deadline.is_some_and(|deadline| deadline.carry(message, tag)) {
            self.reports.wakeup.notify_one();
        } else {
            let may_be_written = false;
            self.reports.fail(message, tag, expired(), may_be_written);
        }
    }

    /// Why the producer can write no more records, if a successor would not help either. For a transaction, see
    /// [`Producer::is_doomed`] instead.
    #[doc(hidden)]
    pub fn fatal_error(&self) -> Option<ApiError> {
        let (code, reason) = self.inner.client().fatal_error()?;

        if code == RDKafkaErrorCode::ClusterAuthorizationFailed {
            let cause = ErrorCode::CLUSTER_AUTHORIZATION_FAILED.into();
            return Some(crate::producer::Error::NoProducerId(cause).into());
        }
        if self.rules().is_transactional || self.awaits_successor() {
            return None;
        }
        Some(ApiError::kafka(reason))
    }
}
