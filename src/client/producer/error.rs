//! The producer's [`Error`], and the table that says what each broker error code means for a batch (`classify`).

use std::sync::Arc;

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

use super::record;
use crate::error::ApiError;
use crate::wording;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// A broker refuses a record for what is in it, such as its size.
    #[error("partition {partition} refuses a record{}", explain_refusal(.cause))]
    Record { partition: TopicPartition, cause: ApiError },
    #[error("a record for {topic} has {bytes} bytes, more than the producer's max.request.size of {limit}")]
    ExceedsRequestSize {
        topic: Arc<str>,
        bytes: usize,
        limit: usize,
    },
    /// The delivery timeout has passed, and `cause` is the last error. The records may have been written.
    #[error("partition {partition} does not accept records: {}", wording::obstacle(.cause))]
    TimedOut { partition: TopicPartition, cause: ApiError },
    #[error("topic {0} does not exist")]
    NoTopic(Arc<str>),
    #[error("topic {} has no partition {}", .0.topic, .0.partition)]
    NoPartition(TopicPartition),
    #[error("topic {0} was deleted and created again")]
    TopicRecreated(Arc<str>),
    /// Any other error of a broker, such as a missing ACL, or a producer that has been fenced.
    #[error("cannot write to partition {partition}: {}", .cause.full_text())]
    Refused {
        partition: TopicPartition,
        cause: ApiError,
        may_be_written: bool,
    },
    #[error("cannot look up topic {topic}: {}", .cause.full_text())]
    Lookup { topic: Arc<str>, cause: ApiError },
    #[error("cannot get a producer id: {}{}", .0.full_text(), explain_no_id(.0))]
    NoProducerId(ApiError),
    #[error("cannot write as {transactional_id}: {}", .cause.full_text())]
    Transaction { transactional_id: String, cause: ApiError },
    /// The transaction may have been committed.
    #[error("cannot commit a transaction: {}", .0.full_text())]
    Commit(ApiError),
    #[error("cannot commit offsets of group {group}: {}", .cause.full_text())]
    Offsets { group: String, cause: ApiError },
}

fn explain_refusal(cause: &ApiError) -> String {
    match cause.code {
        ErrorCode::MESSAGE_TOO_LARGE => ": it is too large; raise the topic's max.message.bytes".to_owned(),
        _ => format!(": {}", cause.full_text()),
    }
}

fn explain_no_id(cause: &ApiError) -> &'static str {
    match cause.code {
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED => {
            "; this user needs the Write permission on the topic. Before Kafka 2.8, it also needs IdempotentWrite on \
             the cluster, or enable.idempotence=false, which may write a record twice"
        }
        _ => "",
    }
}

impl Error {
    /// The underlying error of the cluster or the connection, if there is one.
    pub fn cause(&self) -> Option<&ApiError> {
        match self {
            Self::Record { cause, .. }
            | Self::TimedOut { cause, .. }
            | Self::Refused { cause, .. }
            | Self::Lookup { cause, .. }
            | Self::Transaction { cause, .. }
            | Self::Offsets { cause, .. }
            | Self::NoProducerId(cause)
            | Self::Commit(cause) => Some(cause),
            Self::ExceedsRequestSize { .. } | Self::NoTopic(_) | Self::NoPartition(_) | Self::TopicRecreated(_) => None,
        }
    }

    /// The error that Java's producer has for the same cause.
    pub(super) fn to_java_error(&self) -> ApiError {
        match self {
            Self::TimedOut { cause, .. } => {
                record::expired().caused_by(ApiError::with_text(cause.code, wording::obstacle(cause)))
            }
            Self::NoPartition(_) => record::unknown_partition(),
            Self::NoTopic(_) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into(),
            // Only the code is kept, so that the text is Kafka's standard message for it.
            Self::Record { cause, .. } if self.is_too_large() => cause.code.into(),
            other => other.cause().cloned().unwrap_or_else(|| other.clone().into()),
        }
    }

    /// Whether the record itself is at fault. In that case it was not written, and other records can still be.
    pub fn is_about_the_record(&self) -> bool {
        matches!(self, Self::Record { .. } | Self::ExceedsRequestSize { .. })
    }

    pub fn is_too_large(&self) -> bool {
        match self {
            Self::Record { cause, .. } => classify(cause) == ErrorClass::TooLarge,
            other => matches!(other, Self::ExceedsRequestSize { .. }),
        }
    }

    /// Whether another producer has taken over, or the broker has lost track of this one. Besides fencing in Kafka's
    /// sense, this includes an unknown producer id and sequence errors.
    pub fn is_fenced(&self) -> bool {
        self.cause().is_some_and(is_about_the_producer)
    }

    /// Whether it may help to start again with a new producer and fresh metadata.
    pub fn is_retriable(&self) -> bool {
        match self {
            Self::Record { .. } | Self::ExceedsRequestSize { .. } => false,
            Self::TimedOut { .. } | Self::NoTopic(_) | Self::NoPartition(_) | Self::TopicRecreated(_) => true,
            _ => self.is_fenced() || self.cause().is_some_and(ApiError::is_retriable),
        }
    }
}

impl From<Error> for ApiError {
    /// Uses the error code that the broker has returned, or would return for the same problem.
    fn from(e: Error) -> Self {
        let code = match &e {
            Error::ExceedsRequestSize { .. } => ErrorCode::MESSAGE_TOO_LARGE,
            Error::NoTopic(_) | Error::NoPartition(_) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
            Error::TopicRecreated(_) => ErrorCode::UNKNOWN_TOPIC_ID,
            _ => e.cause().map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |cause| cause.code),
        };
        Self::with_text(code, e.to_string())
    }
}

/// What a broker's error says about a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ErrorClass {
    /// The batch was not written. Smaller batches may be accepted.
    TooLarge,
    /// The batch was not written, because one of its records is invalid.
    BadRecord,
    /// The batch can be sent again unchanged.
    Retriable {
        may_be_written: bool,
    },
    /// The broker has forgotten the producer, as Kafka before 2.4 does once retention has removed its records.
    UnknownProducerId,
    /// The broker expects another sequence number, or another producer epoch.
    OutOfOrderSequence,
    /// The broker has seen these sequence numbers, but no longer knows their offsets.
    DuplicateSequence,
    /// The transaction cannot continue.
    Fenced,
    Fatal {
        may_be_written: bool,
    },
}

impl ErrorClass {
    pub fn may_be_written(self) -> bool {
        match self {
            Self::Retriable { may_be_written } | Self::Fatal { may_be_written } => may_be_written,
            _ => false,
        }
    }
}

pub(super) fn classify(error: &ApiError) -> ErrorClass {
    use ErrorCode as E;
    match error.code {
        E::MESSAGE_TOO_LARGE | E::RECORD_LIST_TOO_LARGE => ErrorClass::TooLarge,
        // Older brokers return CORRUPT_MESSAGE for a record without a key in a compacted topic.
        E::INVALID_RECORD | E::INVALID_TIMESTAMP | E::CORRUPT_MESSAGE => ErrorClass::BadRecord,
        E::UNKNOWN_PRODUCER_ID => ErrorClass::UnknownProducerId,
        E::OUT_OF_ORDER_SEQUENCE_NUMBER | E::INVALID_PRODUCER_EPOCH => ErrorClass::OutOfOrderSequence,
        E::PRODUCER_FENCED | E::INVALID_PRODUCER_ID_MAPPING | E::INVALID_TXN_STATE | E::TRANSACTION_ABORTABLE => {
            ErrorClass::Fenced
        }
        E::DUPLICATE_SEQUENCE_NUMBER => ErrorClass::DuplicateSequence,
        // The broker returns these errors before it appends the batch.
        E::UNKNOWN_TOPIC_OR_PARTITION | E::UNKNOWN_TOPIC_ID | E::NOT_ENOUGH_REPLICAS => {
            ErrorClass::Retriable { may_be_written: false }
        }
        _ if error.is_retriable() => ErrorClass::Retriable { may_be_written: true },
        // An unexpected error in the broker can also occur after it has appended the batch.
        code => ErrorClass::Fatal {
            may_be_written: code == E::UNKNOWN_SERVER_ERROR,
        },
    }
}

/// Whether an error is about the producer's id, epoch or transaction, so that a new producer would not get it.
pub fn is_about_the_producer(error: &ApiError) -> bool {
    matches!(
        classify(error),
        ErrorClass::UnknownProducerId
            | ErrorClass::OutOfOrderSequence
            | ErrorClass::DuplicateSequence
            | ErrorClass::Fenced
    )
}
