//! Why the replicas cannot be compared.

use kt_client::ApiError;
use kt_formats::TopicPartition;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{}", .0.full_text())]
    Request(#[from] ApiError),
    #[error("The target time for partition {partition} is {ms}. The target time cannot be negative.")]
    NegativeTime { partition: TopicPartition, ms: i64 },
    #[error("a partition has no record at or after the start time")]
    NoRecordAtTime,
    #[error("broker {0} has replicas but is not running; start it first")]
    BrokerDown(i32),
}
