//! Kafka's error codes (`org.apache.kafka.common.protocol.Errors`): number, name, Java exception class,
//! default message, and whether the error is retriable.
//!
//! As in Kafka, an unknown code from a newer broker keeps its number but reads as `UNKNOWN_SERVER_ERROR`.

use std::fmt;

/// The `error_code` of a response. Each code of Kafka is an associated constant with Kafka's name.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Default)]
pub struct ErrorCode(i16);

struct Row {
    code: i16,
    name: &'static str,
    exception: &'static str,
    retriable: bool,
    message: &'static str,
}

macro_rules! error_codes {
    ($($code:literal $name:ident, $exception:literal, $retriable:literal, $message:literal;)*) => {
        #[allow(missing_docs)]
        impl ErrorCode {
            $(pub const $name: ErrorCode = ErrorCode($code);)*
        }
        static TABLE: &[Row] = &[$(Row {
            code: $code,
            name: stringify!($name),
            exception: $exception,
            retriable: $retriable,
            message: $message,
        }),*];
    };
}

#[rustfmt::skip]
error_codes! {
    -1 UNKNOWN_SERVER_ERROR, "UnknownServerException", false, "The server experienced an unexpected error when processing the request.";
    0 NONE, "", false, "NONE";
    1 OFFSET_OUT_OF_RANGE, "OffsetOutOfRangeException", false, "The requested offset is not within the range of offsets maintained by the server.";
    2 CORRUPT_MESSAGE, "CorruptRecordException", true, "This message has failed its CRC checksum, exceeds the valid size, has a null key for a compacted topic, or is otherwise corrupt.";
    3 UNKNOWN_TOPIC_OR_PARTITION, "UnknownTopicOrPartitionException", true, "This server does not host this topic-partition.";
    4 INVALID_FETCH_SIZE, "InvalidFetchSizeException", false, "The requested fetch size is invalid.";
    5 LEADER_NOT_AVAILABLE, "LeaderNotAvailableException", true, "There is no leader for this topic-partition as we are in the middle of a leadership election.";
    6 NOT_LEADER_OR_FOLLOWER, "NotLeaderOrFollowerException", true, "For requests intended only for the leader, this error indicates that the broker is not the current leader. For requests intended for any replica, this error indicates that the broker is not a replica of the topic partition.";
    7 REQUEST_TIMED_OUT, "TimeoutException", true, "The request timed out.";
    8 BROKER_NOT_AVAILABLE, "BrokerNotAvailableException", false, "The broker is not available.";
    9 REPLICA_NOT_AVAILABLE, "ReplicaNotAvailableException", true, "The replica is not available for the requested topic-partition. Produce/Fetch requests and other requests intended only for the leader or follower return NOT_LEADER_OR_FOLLOWER if the broker is not a replica of the topic-partition.";
    10 MESSAGE_TOO_LARGE, "RecordTooLargeException", false, "The request included a message larger than the max message size the server will accept.";
    11 STALE_CONTROLLER_EPOCH, "ControllerMovedException", false, "The controller moved to another broker.";
    12 OFFSET_METADATA_TOO_LARGE, "OffsetMetadataTooLarge", false, "The metadata field of the offset request was too large.";
    13 NETWORK_EXCEPTION, "NetworkException", true, "The server disconnected before a response was received.";
    14 COORDINATOR_LOAD_IN_PROGRESS, "CoordinatorLoadInProgressException", true, "The coordinator is loading and hence can't process requests.";
    15 COORDINATOR_NOT_AVAILABLE, "CoordinatorNotAvailableException", true, "The coordinator is not available.";
    16 NOT_COORDINATOR, "NotCoordinatorException", true, "This is not the correct coordinator.";
    17 INVALID_TOPIC_EXCEPTION, "InvalidTopicException", false, "The request attempted to perform an operation on an invalid topic.";
    18 RECORD_LIST_TOO_LARGE, "RecordBatchTooLargeException", false, "The request included message batch larger than the configured segment size on the server.";
    19 NOT_ENOUGH_REPLICAS, "NotEnoughReplicasException", true, "Messages are rejected since there are fewer in-sync replicas than required.";
    20 NOT_ENOUGH_REPLICAS_AFTER_APPEND, "NotEnoughReplicasAfterAppendException", true, "Messages are written to the log, but to fewer in-sync replicas than required.";
    21 INVALID_REQUIRED_ACKS, "InvalidRequiredAcksException", false, "Produce request specified an invalid value for required acks.";
    22 ILLEGAL_GENERATION, "IllegalGenerationException", false, "Specified group generation id is not valid.";
    23 INCONSISTENT_GROUP_PROTOCOL, "InconsistentGroupProtocolException", false, "The group member's supported protocols are incompatible with those of existing members or first group member tried to join with empty protocol type or empty protocol list.";
    24 INVALID_GROUP_ID, "InvalidGroupIdException", false, "The group id is invalid.";
    25 UNKNOWN_MEMBER_ID, "UnknownMemberIdException", false, "The coordinator is not aware of this member.";
    26 INVALID_SESSION_TIMEOUT, "InvalidSessionTimeoutException", false, "The session timeout is not within the range allowed by the broker (as configured by group.min.session.timeout.ms and group.max.session.timeout.ms).";
    27 REBALANCE_IN_PROGRESS, "RebalanceInProgressException", false, "The group is rebalancing, so a rejoin is needed.";
    28 INVALID_COMMIT_OFFSET_SIZE, "InvalidCommitOffsetSizeException", false, "The committing offset data size is not valid.";
    29 TOPIC_AUTHORIZATION_FAILED, "TopicAuthorizationException", false, "Topic authorization failed.";
    30 GROUP_AUTHORIZATION_FAILED, "GroupAuthorizationException", false, "Group authorization failed.";
    31 CLUSTER_AUTHORIZATION_FAILED, "ClusterAuthorizationException", false, "Cluster authorization failed.";
    32 INVALID_TIMESTAMP, "InvalidTimestampException", false, "The timestamp of the message is out of acceptable range.";
    33 UNSUPPORTED_SASL_MECHANISM, "UnsupportedSaslMechanismException", false, "The broker does not support the requested SASL mechanism.";
    34 ILLEGAL_SASL_STATE, "IllegalSaslStateException", false, "Request is not valid given the current SASL state.";
    35 UNSUPPORTED_VERSION, "UnsupportedVersionException", false, "The version of API is not supported.";
    36 TOPIC_ALREADY_EXISTS, "TopicExistsException", false, "Topic with this name already exists.";
    37 INVALID_PARTITIONS, "InvalidPartitionsException", false, "Number of partitions is below 1.";
    38 INVALID_REPLICATION_FACTOR, "InvalidReplicationFactorException", false, "Replication factor is below 1 or larger than the number of available brokers.";
    39 INVALID_REPLICA_ASSIGNMENT, "InvalidReplicaAssignmentException", false, "Replica assignment is invalid.";
    40 INVALID_CONFIG, "InvalidConfigurationException", false, "Configuration is invalid.";
    41 NOT_CONTROLLER, "NotControllerException", true, "This is not the correct controller for this cluster.";
    42 INVALID_REQUEST, "InvalidRequestException", false, "This most likely occurs because of a request being malformed by the client library or the message was sent to an incompatible broker. See the broker logs for more details.";
    43 UNSUPPORTED_FOR_MESSAGE_FORMAT, "UnsupportedForMessageFormatException", false, "The message format version on the broker does not support the request.";
    44 POLICY_VIOLATION, "PolicyViolationException", false, "Request parameters do not satisfy the configured policy.";
    45 OUT_OF_ORDER_SEQUENCE_NUMBER, "OutOfOrderSequenceException", false, "The broker received an out of order sequence number.";
    46 DUPLICATE_SEQUENCE_NUMBER, "DuplicateSequenceException", false, "The broker received a duplicate sequence number.";
    47 INVALID_PRODUCER_EPOCH, "InvalidProducerEpochException", false, "Producer attempted to produce with an old epoch.";
    48 INVALID_TXN_STATE, "InvalidTxnStateException", false, "The producer attempted a transactional operation in an invalid state.";
    49 INVALID_PRODUCER_ID_MAPPING, "InvalidPidMappingException", false, "The producer attempted to use a producer id which is not currently assigned to its transactional id.";
    50 INVALID_TRANSACTION_TIMEOUT, "InvalidTxnTimeoutException", false, "The transaction timeout is larger than the maximum value allowed by the broker (as configured by transaction.max.timeout.ms).";
    51 CONCURRENT_TRANSACTIONS, "ConcurrentTransactionsException", true, "The producer attempted to update a transaction while another concurrent operation on the same transaction was ongoing.";
    52 TRANSACTION_COORDINATOR_FENCED, "TransactionCoordinatorFencedException", false, "Indicates that the transaction coordinator sending a WriteTxnMarker is no longer the current coordinator for a given producer.";
    53 TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "TransactionalIdAuthorizationException", false, "Transactional Id authorization failed.";
    54 SECURITY_DISABLED, "SecurityDisabledException", false, "Security features are disabled.";
    55 OPERATION_NOT_ATTEMPTED, "OperationNotAttemptedException", false, "The broker did not attempt to execute this operation. This may happen for batched RPCs where some operations in the batch failed, causing the broker to respond without trying the rest.";
    56 KAFKA_STORAGE_ERROR, "KafkaStorageException", true, "Disk error when trying to access log file on the disk.";
    57 LOG_DIR_NOT_FOUND, "LogDirNotFoundException", false, "The user-specified log directory is not found in the broker config.";
    58 SASL_AUTHENTICATION_FAILED, "SaslAuthenticationException", false, "SASL Authentication failed.";
    59 UNKNOWN_PRODUCER_ID, "UnknownProducerIdException", false, "This exception is raised by the broker if it could not locate the producer metadata associated with the producerId in question. This could happen if, for instance, the producer's records were deleted because their retention time had elapsed. Once the last records of the producerId are removed, the producer's metadata is removed from the broker, and future appends by the producer will return this exception.";
    60 REASSIGNMENT_IN_PROGRESS, "ReassignmentInProgressException", false, "A partition reassignment is in progress.";
    61 DELEGATION_TOKEN_AUTH_DISABLED, "DelegationTokenDisabledException", false, "Delegation Token feature is not enabled.";
    62 DELEGATION_TOKEN_NOT_FOUND, "DelegationTokenNotFoundException", false, "Delegation Token is not found on server.";
    63 DELEGATION_TOKEN_OWNER_MISMATCH, "DelegationTokenOwnerMismatchException", false, "Specified Principal is not valid Owner/Renewer.";
    64 DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, "UnsupportedByAuthenticationException", false, "Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels and on delegation token authenticated channels.";
    65 DELEGATION_TOKEN_AUTHORIZATION_FAILED, "DelegationTokenAuthorizationException", false, "Delegation Token authorization failed.";
    66 DELEGATION_TOKEN_EXPIRED, "DelegationTokenExpiredException", false, "Delegation Token is expired.";
    67 INVALID_PRINCIPAL_TYPE, "InvalidPrincipalTypeException", false, "Supplied principalType is not supported.";
    68 NON_EMPTY_GROUP, "GroupNotEmptyException", false, "The group is not empty.";
    69 GROUP_ID_NOT_FOUND, "GroupIdNotFoundException", false, "The group id does not exist.";
    70 FETCH_SESSION_ID_NOT_FOUND, "FetchSessionIdNotFoundException", true, "The fetch session ID was not found.";
    71 INVALID_FETCH_SESSION_EPOCH, "InvalidFetchSessionEpochException", true, "The fetch session epoch is invalid.";
    72 LISTENER_NOT_FOUND, "ListenerNotFoundException", true, "There is no listener on the leader broker that matches the listener on which metadata request was processed.";
    73 TOPIC_DELETION_DISABLED, "TopicDeletionDisabledException", false, "Topic deletion is disabled.";
    74 FENCED_LEADER_EPOCH, "FencedLeaderEpochException", true, "The leader epoch in the request is older than the epoch on the broker.";
    75 UNKNOWN_LEADER_EPOCH, "UnknownLeaderEpochException", true, "The leader epoch in the request is newer than the epoch on the broker.";
    76 UNSUPPORTED_COMPRESSION_TYPE, "UnsupportedCompressionTypeException", false, "The requesting client does not support the compression type of given partition.";
    77 STALE_BROKER_EPOCH, "StaleBrokerEpochException", false, "Broker epoch has changed.";
    78 OFFSET_NOT_AVAILABLE, "OffsetNotAvailableException", true, "The leader high watermark has not caught up from a recent leader election so the offsets cannot be guaranteed to be monotonically increasing.";
    79 MEMBER_ID_REQUIRED, "MemberIdRequiredException", false, "The group member needs to have a valid member id before actually entering a consumer group.";
    80 PREFERRED_LEADER_NOT_AVAILABLE, "PreferredLeaderNotAvailableException", true, "The preferred leader was not available.";
    81 GROUP_MAX_SIZE_REACHED, "GroupMaxSizeReachedException", false, "The group has reached its maximum size.";
    82 FENCED_INSTANCE_ID, "FencedInstanceIdException", false, "The broker rejected this static consumer since another consumer with the same group.instance.id has registered with a different member.id.";
    83 ELIGIBLE_LEADERS_NOT_AVAILABLE, "EligibleLeadersNotAvailableException", true, "Eligible topic partition leaders are not available.";
    84 ELECTION_NOT_NEEDED, "ElectionNotNeededException", true, "Leader election not needed for topic partition.";
    85 NO_REASSIGNMENT_IN_PROGRESS, "NoReassignmentInProgressException", false, "No partition reassignment is in progress.";
    86 GROUP_SUBSCRIBED_TO_TOPIC, "GroupSubscribedToTopicException", false, "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.";
    87 INVALID_RECORD, "org.apache.kafka.common.InvalidRecordException", false, "This record has failed the validation on broker and hence will be rejected.";
    88 UNSTABLE_OFFSET_COMMIT, "UnstableOffsetCommitException", true, "There are unstable offsets that need to be cleared.";
    89 THROTTLING_QUOTA_EXCEEDED, "ThrottlingQuotaExceededException", true, "The throttling quota has been exceeded.";
    90 PRODUCER_FENCED, "ProducerFencedException", false, "There is a newer producer with the same transactionalId which fences the current one.";
    91 RESOURCE_NOT_FOUND, "ResourceNotFoundException", false, "A request illegally referred to a resource that does not exist.";
    92 DUPLICATE_RESOURCE, "DuplicateResourceException", false, "A request illegally referred to the same resource twice.";
    93 UNACCEPTABLE_CREDENTIAL, "UnacceptableCredentialException", false, "Requested credential would not meet criteria for acceptability.";
    94 INCONSISTENT_VOTER_SET, "InconsistentVoterSetException", false, "Indicates that the either the sender or recipient of a voter-only request is not one of the expected voters.";
    95 INVALID_UPDATE_VERSION, "InvalidUpdateVersionException", false, "The given update version was invalid.";
    96 FEATURE_UPDATE_FAILED, "FeatureUpdateFailedException", false, "Unable to update finalized features due to an unexpected server error.";
    97 PRINCIPAL_DESERIALIZATION_FAILURE, "PrincipalDeserializationException", false, "Request principal deserialization failed during forwarding. This indicates an internal error on the broker cluster security setup.";
    98 SNAPSHOT_NOT_FOUND, "SnapshotNotFoundException", false, "Requested snapshot was not found.";
    99 POSITION_OUT_OF_RANGE, "PositionOutOfRangeException", false, "Requested position is not greater than or equal to zero, and less than the size of the snapshot.";
    100 UNKNOWN_TOPIC_ID, "UnknownTopicIdException", true, "This server does not host this topic ID.";
    101 DUPLICATE_BROKER_REGISTRATION, "DuplicateBrokerRegistrationException", false, "This broker ID is already in use.";
    102 BROKER_ID_NOT_REGISTERED, "BrokerIdNotRegisteredException", false, "The given broker ID was not registered.";
    103 INCONSISTENT_TOPIC_ID, "InconsistentTopicIdException", true, "The log's topic ID did not match the topic ID in the request.";
    104 INCONSISTENT_CLUSTER_ID, "InconsistentClusterIdException", false, "The clusterId in the request does not match that found on the server.";
    105 TRANSACTIONAL_ID_NOT_FOUND, "TransactionalIdNotFoundException", false, "The transactionalId could not be found.";
    106 FETCH_SESSION_TOPIC_ID_ERROR, "FetchSessionTopicIdException", true, "The fetch session encountered inconsistent topic ID usage.";
    107 INELIGIBLE_REPLICA, "IneligibleReplicaException", false, "The new ISR contains at least one ineligible replica.";
    108 NEW_LEADER_ELECTED, "NewLeaderElectedException", false, "The AlterPartition request successfully updated the partition state but the leader has changed.";
    109 OFFSET_MOVED_TO_TIERED_STORAGE, "OffsetMovedToTieredStorageException", false, "The requested offset is moved to tiered storage.";
    110 FENCED_MEMBER_EPOCH, "FencedMemberEpochException", false, "The member epoch is fenced by the group coordinator. The member must abandon all its partitions and rejoin.";
    111 UNRELEASED_INSTANCE_ID, "UnreleasedInstanceIdException", false, "The instance ID is still used by another member in the consumer group. That member must leave first.";
    112 UNSUPPORTED_ASSIGNOR, "UnsupportedAssignorException", false, "The assignor or its version range is not supported by the consumer group.";
    113 STALE_MEMBER_EPOCH, "StaleMemberEpochException", false, "The member epoch is stale. The member must retry after receiving its updated member epoch via the ConsumerGroupHeartbeat API.";
    114 MISMATCHED_ENDPOINT_TYPE, "MismatchedEndpointTypeException", false, "The request was sent to an endpoint of the wrong type.";
    115 UNSUPPORTED_ENDPOINT_TYPE, "UnsupportedEndpointTypeException", false, "This endpoint type is not supported yet.";
    116 UNKNOWN_CONTROLLER_ID, "UnknownControllerIdException", false, "This controller ID is not known.";
    117 UNKNOWN_SUBSCRIPTION_ID, "UnknownSubscriptionIdException", false, "Client sent a push telemetry request with an invalid or outdated subscription ID.";
    118 TELEMETRY_TOO_LARGE, "TelemetryTooLargeException", false, "Client sent a push telemetry request larger than the maximum size the broker will accept.";
    119 INVALID_REGISTRATION, "InvalidRegistrationException", false, "The controller has considered the broker registration to be invalid.";
    120 TRANSACTION_ABORTABLE, "TransactionAbortableException", false, "The server encountered an error with the transaction. The client can abort the transaction to continue using this transactional ID.";
    121 INVALID_RECORD_STATE, "InvalidRecordStateException", false, "The record state is invalid. The acknowledgement of delivery could not be completed.";
    122 SHARE_SESSION_NOT_FOUND, "ShareSessionNotFoundException", true, "The share session was not found.";
    123 INVALID_SHARE_SESSION_EPOCH, "InvalidShareSessionEpochException", true, "The share session epoch is invalid.";
    124 FENCED_STATE_EPOCH, "FencedStateEpochException", false, "The coordinator rejected the request because the state epoch did not match.";
    125 INVALID_VOTER_KEY, "InvalidVoterKeyException", false, "The voter key doesn't match the receiving replica's key.";
    126 DUPLICATE_VOTER, "DuplicateVoterException", false, "The voter is already part of the set of voters.";
    127 VOTER_NOT_FOUND, "VoterNotFoundException", false, "The voter is not part of the set of voters.";
    128 INVALID_REGULAR_EXPRESSION, "InvalidRegularExpression", false, "The regular expression is not valid.";
    129 REBOOTSTRAP_REQUIRED, "RebootstrapRequiredException", false, "Client metadata is stale. The client should rebootstrap to obtain new metadata.";
    130 STREAMS_INVALID_TOPOLOGY, "StreamsInvalidTopologyException", false, "The supplied topology is invalid.";
    131 STREAMS_INVALID_TOPOLOGY_EPOCH, "StreamsInvalidTopologyEpochException", false, "The supplied topology epoch is invalid.";
    132 STREAMS_TOPOLOGY_FENCED, "StreamsTopologyFencedException", false, "The supplied topology epoch is outdated.";
    133 SHARE_SESSION_LIMIT_REACHED, "ShareSessionLimitReachedException", true, "The limit of share sessions has been reached.";
    134 GROUP_DELETION_FAILED, "GroupDeletionFailedException", false, "DeleteGroups could not complete; see the error message on the per-group result for details.";
    135 STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED, "StreamsTopologyDescriptionUpdateFailedException", false, "The broker could not process the topology description update; see the error message for details.";
    136 CONTROLLER_ID_NOT_REGISTERED, "ControllerIdNotRegisteredException", false, "The given controller ID was not registered.";
}

impl ErrorCode {
    /// Returns the number on the wire.
    pub const fn code(self) -> i16 {
        self.0
    }

    pub const fn is_none(self) -> bool {
        self.0 == 0
    }

    pub const fn is_error(self) -> bool {
        self.0 != 0
    }

    /// Returns the name in Kafka's `Errors`, such as `UNKNOWN_TOPIC_OR_PARTITION`.
    pub fn name(self) -> &'static str {
        self.row().name
    }

    /// Returns the simple name of the Java exception, such as `UnknownTopicOrPartitionException`. Empty for `NONE`.
    pub fn exception(self) -> &'static str {
        let full = self.row().exception;
        full.rsplit('.').next().unwrap_or(full)
    }

    /// Returns the full class name of the Java exception. Empty for `NONE`.
    pub fn exception_class(self) -> String {
        match self.row().exception {
            "" => String::new(),
            full if full.contains('.') => full.to_string(),
            simple => format!("org.apache.kafka.common.errors.{simple}"),
        }
    }

    /// Returns Kafka's default message.
    pub fn message(self) -> &'static str {
        self.row().message
    }

    /// Whether Kafka's exception is a `RetriableException`.
    pub fn is_retriable(self) -> bool {
        self.row().retriable
    }

    /// Looks up a code by its name in Kafka's `Errors`.
    pub fn by_name(name: &str) -> Option<ErrorCode> {
        TABLE.iter().find(|row| row.name == name).map(|row| ErrorCode(row.code))
    }

    /// Returns all known codes in ascending order.
    pub fn all() -> impl Iterator<Item = ErrorCode> {
        TABLE.iter().map(|row| ErrorCode(row.code))
    }

    /// Returns `Ok(())` for `NONE` and the code as an error otherwise.
    pub fn into_result(self) -> Result<(), ErrorCode> {
        if self.is_none() { Ok(()) } else { Err(self) }
    }

    /// Whether it is in the table. A newer broker may send others, which have the name of `UNKNOWN_SERVER_ERROR`, as in Java.
    #[doc(hidden)]
    pub fn is_known(self) -> bool {
        self.row().code == self.0
    }

    fn row(self) -> &'static Row {
        // The table starts at -1 and has no gaps (tested), so the index is the code plus one.
        let index = i32::from(self.0) + 1;
        usize::try_from(index)
            .ok()
            .and_then(|i| TABLE.get(i))
            .unwrap_or(&TABLE[0])
    }
}

impl From<i16> for ErrorCode {
    fn from(code: i16) -> Self {
        ErrorCode(code)
    }
}

impl From<ErrorCode> for i16 {
    fn from(code: ErrorCode) -> Self {
        code.0
    }
}

impl fmt::Debug for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}({})", self.name(), self.0)
    }
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_known() {
            true => f.write_str(self.name()),
            false => write!(f, "error code {}", self.0),
        }
    }
}

impl std::error::Error for ErrorCode {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_has_no_gaps() {
        for (i, row) in TABLE.iter().enumerate() {
            assert_eq!(i as i32 - 1, i32::from(row.code), "{}", row.name);
        }
        assert_eq!(TABLE.last().map(|r| r.code), Some(136));
    }

    #[test]
    fn names_classes_and_messages_match_kafka() {
        let code = ErrorCode::from(3);
        assert_eq!(code.name(), "UNKNOWN_TOPIC_OR_PARTITION");
        assert_eq!(code.exception(), "UnknownTopicOrPartitionException");
        assert_eq!(code.message(), "This server does not host this topic-partition.");
        assert!(code.is_retriable());
        assert_eq!(
            ErrorCode::INVALID_RECORD.exception_class(),
            "org.apache.kafka.common.InvalidRecordException"
        );
        assert_eq!(
            ErrorCode::REQUEST_TIMED_OUT.exception_class(),
            "org.apache.kafka.common.errors.TimeoutException"
        );
    }

    #[test]
    fn an_unknown_code_keeps_its_number() {
        for code in [9999, i16::MAX, i16::MIN, -2] {
            let unknown = ErrorCode::from(code);
            assert_eq!(unknown.code(), code);
            assert_eq!(unknown.name(), "UNKNOWN_SERVER_ERROR");
        }
    }
}
