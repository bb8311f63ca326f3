paths!(internal_topic:
    DecodeError, KeyedError, RecordType, Schema, control, decode, java_utf8, json, keyed, metadata, parse_uuid, record,
    remote_log, uuid_text,
);
paths!(internal_topic::DecodeError: Malformed, Underflow);
paths!(internal_topic::KeyedError: Frame, Malformed, Message, TooShort, UnknownType);
paths!(internal_topic::control: ControlType, decode_value, read_value, write_value);
paths!(internal_topic::control::ControlType:
    Abort, Commit, KRaftVersion, KRaftVoters, LeaderChange, SnapshotFooter, SnapshotHeader, Unknown,
);
paths!(internal_topic::java_utf8: append, decode);
paths!(internal_topic::json: java_double, to_text, write, write_string);
paths!(internal_topic::keyed:
    KeyedError, decode_key, decode_value, read_key, read_value, schemas, split_version, write_key, write_value,
);
paths!(internal_topic::metadata: RawRecord, Record, decode_value, open_value, record_type, write_value);
paths!(internal_topic::record: control, group, metadata, remote_log, share, txn);
paths!(internal_topic::record::control:
    EndTxnMarker, KRaftVersionRecord, LeaderChangeMessage, SnapshotFooterRecord, SnapshotHeaderRecord, VotersRecord,
    end_txn_marker, k_raft_version_record, leader_change_message, snapshot_footer_record, snapshot_header_record,
    voters_record,
);
paths!(internal_topic::record::control::voters_record: KRaftVersionFeature);
paths!(internal_topic::record::group:
    ConsumerGroupCurrentMemberAssignmentKey, ConsumerGroupCurrentMemberAssignmentValue, ConsumerGroupMemberMetadataKey,
    ConsumerGroupMemberMetadataValue, ConsumerGroupMetadataKey, ConsumerGroupMetadataValue,
    ConsumerGroupPartitionMetadataKey, ConsumerGroupPartitionMetadataValue, ConsumerGroupRegularExpressionKey,
    ConsumerGroupRegularExpressionValue, ConsumerGroupTargetAssignmentMemberKey,
    ConsumerGroupTargetAssignmentMemberValue, ConsumerGroupTargetAssignmentMetadataKey,
    ConsumerGroupTargetAssignmentMetadataValue, GroupMetadataKey, GroupMetadataValue, LegacyOffsetCommitKey,
    LegacyOffsetCommitValue, OffsetCommitKey, OffsetCommitValue, ShareGroupCurrentMemberAssignmentKey,
    ShareGroupCurrentMemberAssignmentValue, ShareGroupMemberMetadataKey, ShareGroupMemberMetadataValue,
    ShareGroupMetadataKey, ShareGroupMetadataValue, ShareGroupStatePartitionMetadataKey,
    ShareGroupStatePartitionMetadataValue, ShareGroupTargetAssignmentMemberKey, ShareGroupTargetAssignmentMemberValue,
    ShareGroupTargetAssignmentMetadataKey, ShareGroupTargetAssignmentMetadataValue,
    StreamsGroupCurrentMemberAssignmentKey, StreamsGroupCurrentMemberAssignmentValue, StreamsGroupMemberMetadataKey,
    StreamsGroupMemberMetadataValue, StreamsGroupMetadataKey, StreamsGroupMetadataValue,
    StreamsGroupTargetAssignmentMemberKey, StreamsGroupTargetAssignmentMemberValue,
    StreamsGroupTargetAssignmentMetadataKey, StreamsGroupTargetAssignmentMetadataValue, StreamsGroupTopologyKey,
    StreamsGroupTopologyValue, consumer_group_current_member_assignment_key,
    consumer_group_current_member_assignment_value, consumer_group_member_metadata_key,
    consumer_group_member_metadata_value, consumer_group_metadata_key, consumer_group_metadata_value,
    consumer_group_partition_metadata_key, consumer_group_partition_metadata_value,
    consumer_group_regular_expression_key, consumer_group_regular_expression_value,
    consumer_group_target_assignment_member_key, consumer_group_target_assignment_member_value,
    consumer_group_target_assignment_metadata_key, consumer_group_target_assignment_metadata_value, group_metadata_key,
    group_metadata_value, legacy_offset_commit_key, legacy_offset_commit_value, offset_commit_key, offset_commit_value,
    share_group_current_member_assignment_key, share_group_current_member_assignment_value,
    share_group_member_metadata_key, share_group_member_metadata_value, share_group_metadata_key,
    share_group_metadata_value, share_group_state_partition_metadata_key, share_group_state_partition_metadata_value,
    share_group_target_assignment_member_key, share_group_target_assignment_member_value,
    share_group_target_assignment_metadata_key, share_group_target_assignment_metadata_value,
    streams_group_current_member_assignment_key, streams_group_current_member_assignment_value,
    streams_group_member_metadata_key, streams_group_member_metadata_value, streams_group_metadata_key,
    streams_group_metadata_value, streams_group_target_assignment_member_key,
    streams_group_target_assignment_member_value, streams_group_target_assignment_metadata_key,
    streams_group_target_assignment_metadata_value, streams_group_topology_key, streams_group_topology_value,
);
paths!(internal_topic::record::group::share_group_current_member_assignment_value: TopicPartitions);
paths!(internal_topic::record::group::share_group_target_assignment_member_value: TopicPartition);
paths!(internal_topic::record::group::streams_group_member_metadata_value: Endpoint, KeyValue);
paths!(internal_topic::record::group::streams_group_target_assignment_member_value: TaskIds);
paths!(internal_topic::record::group::streams_group_topology_value: CopartitionGroup);
paths!(internal_topic::record::metadata:
    AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord, BrokerRegistrationChangeRecord,
    ClearElrRecord, ClientQuotaRecord, ConfigRecord, DelegationTokenRecord, EndTransactionRecord, FeatureLevelRecord,
    FenceBrokerRecord, NoOpRecord, PartitionChangeRecord, PartitionRecord, ProducerIdsRecord, RegisterBrokerRecord,
    RegisterControllerRecord, RemoveAccessControlEntryRecord, RemoveDelegationTokenRecord, RemoveTopicRecord,
    RemoveUserScramCredentialRecord, TopicRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
    UserScramCredentialRecord, ZkMigrationStateRecord, abort_transaction_record, access_control_entry_record,
    begin_transaction_record, broker_registration_change_record, clear_elr_record, client_quota_record, config_record,
    delegation_token_record, end_transaction_record, feature_level_record, fence_broker_record, no_op_record,
    partition_change_record, partition_record, producer_ids_record, register_broker_record, register_controller_record,
    remove_access_control_entry_record, remove_delegation_token_record, remove_topic_record,
    remove_user_scram_credential_record, topic_record, unfence_broker_record, unregister_broker_record,
    user_scram_credential_record, zk_migration_state_record,
);
paths!(internal_topic::record::metadata::client_quota_record: EntityData);
paths!(internal_topic::record::remote_log:
    RemoteLogSegmentMetadataRecord, RemoteLogSegmentMetadataSnapshotRecord, RemoteLogSegmentMetadataUpdateRecord,
    RemotePartitionDeleteMetadataRecord, remote_log_segment_metadata_record,
    remote_log_segment_metadata_snapshot_record, remote_log_segment_metadata_update_record,
    remote_partition_delete_metadata_record,
);
paths!(internal_topic::record::remote_log::remote_log_segment_metadata_snapshot_record: SegmentLeaderEpochEntry);
paths!(internal_topic::record::remote_log::remote_log_segment_metadata_update_record:
    RemoteLogSegmentIdEntry, TopicIdPartitionEntry,
);
paths!(internal_topic::record::remote_log::remote_partition_delete_metadata_record: TopicIdPartitionEntry);
paths!(internal_topic::record::share:
    ShareSnapshotKey, ShareSnapshotValue, ShareUpdateKey, ShareUpdateValue, share_snapshot_key, share_snapshot_value,
    share_update_key, share_update_value,
);
paths!(internal_topic::record::share::share_snapshot_value: StateBatch);
paths!(internal_topic::record::share::share_update_value: StateBatch);
paths!(internal_topic::record::txn: TransactionLogKey, TransactionLogValue, transaction_log_key, transaction_log_value);
paths!(internal_topic::remote_log: decode_value, record_type);
paths!(log:
    AbortedTxn, ActiveProducer, AppendInfo, AppendOptions, AppendOrigin, CleanedSegments, CleanerStats, CleaningPlan,
    EpochEntry, FetchData, FileSlice, FirstBatch, FlushJob, LogConfig, LogError, OpenOptions, PartitionLog,
    TimestampMatch, TimestampOffset, VerificationGuard, checkpoint, disk, file_offset, inspect, log_dir, offset_file,
    producer_snapshot,
);
paths!(log::AppendOrigin: Client, Coordinator, RaftLeader, Replication);
paths!(log::LogError: Api, Corrupt, Io);
paths!(log::checkpoint:
    CLEANER_OFFSET_FILE, LEADER_EPOCH_FILE, LOG_START_OFFSET_FILE, RECOVERY_POINT_FILE, REPLICATION_OFFSET_FILE,
    read_epochs, read_offsets, replace_file, write_epochs, write_offsets,
);
paths!(log::disk: Change, Disk, rename, replace, write_file);
paths!(log::disk::Change: Create, Flush, Remove, Rename, SetLength);
paths!(log::inspect:
    BatchCursor, BatchHead, Chunk, FileBatch, Format, IndexEntry, InspectError, LogFile, OffsetIndexFile, ProducerEntry,
    TimeIndexEntry, TimeIndexFile, TxnIndexEntry, read_producer_snapshot, read_txn_index,
);
paths!(log::inspect::Format: Default, Legacy);
paths!(log::inspect::InspectError: Corrupt, Io);
paths!(log::log_dir:
    CLEAN_SHUTDOWN_FILE, DELETE_DIR_SUFFIX, DirLock, FUTURE_DIR_SUFFIX, LOCK_FILE, META_PROPERTIES_FILE, MetaProperties,
    PARTITION_METADATA_FILE, PartitionDir, STRAY_DIR_SUFFIX, delete_dir_name, future_dir_name, mark_clean_shutdown,
    partition_dirs, read_partition_metadata, stray_dir_name, take_clean_shutdown, uuid_from_text, uuid_to_text,
    write_partition_metadata,
);
paths!(log::log_dir::PartitionDir: Delete, Future, Live, Stray);
paths!(log::producer_snapshot: SnapshotEntry, read);
paths!(record:
    Batch, BatchHeader, BatchOptions, Batches, Compression, Header, Headers, NO_PARTITION_LEADER_EPOCH,
    NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, NO_TIMESTAMP, Record, RecordBatchBuilder, RecordError, RecordMeta,
    RecordReader, TimestampType, batch, builder, codec, control, legacy, reader, validate, varint,
);
paths!(record::Compression: Gzip, Lz4, None, Snappy, Zstd);
paths!(record::RecordError: Corrupt, Invalid, UnknownCompression);
paths!(record::TimestampType: CreateTime, LogAppendTime);
paths!(record::batch:
    ATTRIBUTES_OFFSET, Batch, BatchHeader, Batches, LEGACY_OVERHEAD, LOG_OVERHEAD, MAGIC_OFFSET, MIN_RECORD_SIZE,
    RECORD_BATCH_OVERHEAD, TimestampType, batch_size, decrement_sequence, increment_sequence,
);
paths!(record::builder: BatchOptions, RecordBatchBuilder);
paths!(record::codec: Compression);
paths!(record::control: ControlRecordType, EndTxnMarker);
paths!(record::control::ControlRecordType:
    Abort, Commit, KRaftVersion, KRaftVoters, LeaderChange, SnapshotFooter, SnapshotHeader, Unknown,
);
paths!(record::legacy: LegacyBatch, LegacyRecord, LegacyRecords);
paths!(record::legacy::LegacyRecords: Inner, One);
paths!(record::reader: Header, Headers, Record, RecordMeta, RecordReader);
paths!(record::validate: Rejection, Rules, Validated, validate);
paths!(record::varint: read, read_long, read_unsigned, size_of, size_of_long, write, write_long, write_unsigned);
paths!(wire: ErrorCode, SecurityProtocol, api, error, frame, http, jaas, login, messages, oauth, protocol, sasl, tls);
paths!(wire::SecurityProtocol: Plaintext, SaslPlaintext, SaslSsl, Ssl);
paths!(wire::api: ApiKey, VersionRange, constant_name);
paths!(wire::error: ErrorCode);
paths!(wire::frame:
    AnyRequest, FrameError, MAX_RESPONSE_BYTES, correlation_id, decode, decode_request_header, decode_response, encode,
    encode_request, encode_response, read_content, read_frame, read_length,
);
paths!(wire::frame::FrameError: Decode, Encode, Io, NegativeLength, TooLarge, UnknownApi);
paths!(wire::http: agent, tls_for);
paths!(wire::jaas: JaasEntry, JaasError, modules_of_section, option);
paths!(wire::login: Credentials, LoginError, SendRequest, Tokens);
paths!(wire::login::Credentials: OauthBearer, Plain, Scram);
paths!(wire::messages:
    AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse,
    AddRaftVoterRequest, AddRaftVoterResponse, AllocateProducerIdsRequest, AllocateProducerIdsResponse,
    AlterClientQuotasRequest, AlterClientQuotasResponse, AlterConfigsRequest, AlterConfigsResponse,
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse, AlterPartitionRequest,
    AlterPartitionResponse, AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, AlterShareGroupOffsetsRequest,
    AlterShareGroupOffsetsResponse, AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse,
    ApiVersionsRequest, ApiVersionsResponse, AssignReplicasToDirsRequest, AssignReplicasToDirsResponse,
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerId,
    BrokerRegistrationRequest, BrokerRegistrationResponse, ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse,
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ConsumerProtocolAssignment,
    ConsumerProtocolSubscription, ControllerRegistrationRequest, ControllerRegistrationResponse, CreateAclsRequest,
    CreateAclsResponse, CreateDelegationTokenRequest, CreateDelegationTokenResponse, CreatePartitionsRequest,
    CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse, DefaultPrincipalData, DeleteAclsRequest,
    DeleteAclsResponse, DeleteGroupsRequest, DeleteGroupsResponse, DeleteRecordsRequest, DeleteRecordsResponse,
    DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, DeleteShareGroupStateRequest,
    DeleteShareGroupStateResponse, DeleteTopicsRequest, DeleteTopicsResponse, DescribeAclsRequest, DescribeAclsResponse,
    DescribeClientQuotasRequest, DescribeClientQuotasResponse, DescribeClusterRequest, DescribeClusterResponse,
    DescribeConfigsRequest, DescribeConfigsResponse, DescribeDelegationTokenRequest, DescribeDelegationTokenResponse,
    DescribeGroupsRequest, DescribeGroupsResponse, DescribeLogDirsRequest, DescribeLogDirsResponse,
    DescribeProducersRequest, DescribeProducersResponse, DescribeQuorumRequest, DescribeQuorumResponse,
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse, DescribeTopicPartitionsRequest,
    DescribeTopicPartitionsResponse, DescribeTransactionsRequest, DescribeTransactionsResponse,
    DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse, ElectLeadersRequest,
    ElectLeadersResponse, EndQuorumEpochRequest, EndQuorumEpochResponse, EndTxnMarker, EndTxnRequest, EndTxnResponse,
    EnvelopeRequest, EnvelopeResponse, ExpireDelegationTokenRequest, ExpireDelegationTokenResponse, FetchRequest,
    FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse, FindCoordinatorRequest, FindCoordinatorResponse,
    GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse, GroupId, HeartbeatRequest, HeartbeatResponse,
    IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse, InitProducerIdRequest, InitProducerIdResponse,
    InitializeShareGroupStateRequest, InitializeShareGroupStateResponse, JoinGroupRequest, JoinGroupResponse,
    KRaftVersionRecord, LeaderChangeMessage, LeaveGroupRequest, LeaveGroupResponse, ListConfigResourcesRequest,
    ListConfigResourcesResponse, ListGroupsRequest, ListGroupsResponse, ListOffsetsRequest, ListOffsetsResponse,
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, ListTransactionsRequest,
    ListTransactionsResponse, MetadataRequest, MetadataResponse, OffsetCommitRequest, OffsetCommitResponse,
    OffsetDeleteRequest, OffsetDeleteResponse, OffsetFetchRequest, OffsetFetchResponse, OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse, ProduceRequest, ProduceResponse, ProducerId, PushTelemetryRequest,
    PushTelemetryResponse, ReadShareGroupStateRequest, ReadShareGroupStateResponse, ReadShareGroupStateSummaryRequest,
    ReadShareGroupStateSummaryResponse, RemoveRaftVoterRequest, RemoveRaftVoterResponse, RenewDelegationTokenRequest,
    RenewDelegationTokenResponse, RequestHeader, ResponseHeader, SaslAuthenticateRequest, SaslAuthenticateResponse,
    SaslHandshakeRequest, SaslHandshakeResponse, ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest,
    ShareFetchResponse, ShareGroupDescribeRequest, ShareGroupDescribeResponse, ShareGroupHeartbeatRequest,
    ShareGroupHeartbeatResponse, SnapshotFooterRecord, SnapshotHeaderRecord, StreamsGroupDescribeRequest,
    StreamsGroupDescribeResponse, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, SyncGroupRequest,
    SyncGroupResponse, TopicName, TransactionalId, TxnOffsetCommitRequest, TxnOffsetCommitResponse,
    UnregisterBrokerRequest, UnregisterBrokerResponse, UpdateFeaturesRequest, UpdateFeaturesResponse,
    UpdateRaftVoterRequest, UpdateRaftVoterResponse, VoteRequest, VoteResponse, VotersRecord,
    WriteShareGroupStateRequest, WriteShareGroupStateResponse, WriteTxnMarkersRequest, WriteTxnMarkersResponse,
    add_offsets_to_txn_request, add_offsets_to_txn_response, add_partitions_to_txn_request,
    add_partitions_to_txn_response, add_raft_voter_request, add_raft_voter_response, allocate_producer_ids_request,
    allocate_producer_ids_response, alter_client_quotas_request, alter_client_quotas_response, alter_configs_request,
    alter_configs_response, alter_partition_reassignments_request, alter_partition_reassignments_response,
    alter_partition_request, alter_partition_response, alter_replica_log_dirs_request, alter_replica_log_dirs_response,
    alter_share_group_offsets_request, alter_share_group_offsets_response, alter_user_scram_credentials_request,
    alter_user_scram_credentials_response, api_versions_request, api_versions_response, assign_replicas_to_dirs_request,
    assign_replicas_to_dirs_response, begin_quorum_epoch_request, begin_quorum_epoch_response, broker_heartbeat_request,
    broker_heartbeat_response, broker_registration_request, broker_registration_response,
    consumer_group_describe_request, consumer_group_describe_response, consumer_group_heartbeat_request,
    consumer_group_heartbeat_response, consumer_protocol_assignment, consumer_protocol_subscription,
    controller_registration_request, controller_registration_response, create_acls_request, create_acls_response,
    create_delegation_token_request, create_delegation_token_response, create_partitions_request,
    create_partitions_response, create_topics_request, create_topics_response, default_principal_data,
    delete_acls_request, delete_acls_response, delete_groups_request, delete_groups_response, delete_records_request,
    delete_records_response, delete_share_group_offsets_request, delete_share_group_offsets_response,
    delete_share_group_state_request, delete_share_group_state_response, delete_topics_request, delete_topics_response,
    describe_acls_request, describe_acls_response, describe_client_quotas_request, describe_client_quotas_response,
    describe_cluster_request, describe_cluster_response, describe_configs_request, describe_configs_response,
    describe_delegation_token_request, describe_delegation_token_response, describe_groups_request,
    describe_groups_response, describe_log_dirs_request, describe_log_dirs_response, describe_producers_request,
    describe_producers_response, describe_quorum_request, describe_quorum_response,
    describe_share_group_offsets_request, describe_share_group_offsets_response, describe_topic_partitions_request,
    describe_topic_partitions_response, describe_transactions_request, describe_transactions_response,
    describe_user_scram_credentials_request, describe_user_scram_credentials_response, elect_leaders_request,
    elect_leaders_response, end_quorum_epoch_request, end_quorum_epoch_response, end_txn_marker, end_txn_request,
    end_txn_response, envelope_request, envelope_response, expire_delegation_token_request,
    expire_delegation_token_response, fetch_request, fetch_response, fetch_snapshot_request, fetch_snapshot_response,
    find_coordinator_request, find_coordinator_response, get_telemetry_subscriptions_request,
    get_telemetry_subscriptions_response, heartbeat_request, heartbeat_response, incremental_alter_configs_request,
    incremental_alter_configs_response, init_producer_id_request, init_producer_id_response,
    initialize_share_group_state_request, initialize_share_group_state_response, join_group_request,
    join_group_response, k_raft_version_record, leader_change_message, leave_group_request, leave_group_response,
    list_config_resources_request, list_config_resources_response, list_groups_request, list_groups_response,
    list_offsets_request, list_offsets_response, list_partition_reassignments_request,
    list_partition_reassignments_response, list_transactions_request, list_transactions_response, metadata_request,
    metadata_response, offset_commit_request, offset_commit_response, offset_delete_request, offset_delete_response,
    offset_fetch_request, offset_fetch_response, offset_for_leader_epoch_request, offset_for_leader_epoch_response,
    produce_request, produce_response, push_telemetry_request, push_telemetry_response, read_share_group_state_request,
    read_share_group_state_response, read_share_group_state_summary_request, read_share_group_state_summary_response,
    remove_raft_voter_request, remove_raft_voter_response, renew_delegation_token_request,
    renew_delegation_token_response, request_header, response_header, sasl_authenticate_request,
    sasl_authenticate_response, sasl_handshake_request, sasl_handshake_response, share_acknowledge_request,
    share_acknowledge_response, share_fetch_request, share_fetch_response, share_group_describe_request,
    share_group_describe_response, share_group_heartbeat_request, share_group_heartbeat_response,
    snapshot_footer_record, snapshot_header_record, streams_group_describe_request, streams_group_describe_response,
    streams_group_heartbeat_request, streams_group_heartbeat_response, sync_group_request, sync_group_response,
    txn_offset_commit_request, txn_offset_commit_response, unregister_broker_request, unregister_broker_response,
    update_features_request, update_features_response, update_raft_voter_request, update_raft_voter_response,
    vote_request, vote_response, voters_record, write_share_group_state_request, write_share_group_state_response,
    write_txn_markers_request, write_txn_markers_response,
);
paths!(wire::messages::add_raft_voter_request: Listener);
paths!(wire::messages::alter_client_quotas_request: EntityData);
paths!(wire::messages::alter_client_quotas_response: EntityData);
paths!(wire::messages::assign_replicas_to_dirs_request: PartitionData);
paths!(wire::messages::begin_quorum_epoch_response: NodeEndpoint);
paths!(wire::messages::consumer_group_heartbeat_response: TopicPartitions);
paths!(wire::messages::consumer_protocol_assignment: TopicPartition);
paths!(wire::messages::consumer_protocol_subscription: TopicPartition);
paths!(wire::messages::controller_registration_request: Feature, Listener);
paths!(wire::messages::delete_share_group_state_response: PartitionResult);
paths!(wire::messages::describe_topic_partitions_response: Cursor);
paths!(wire::messages::end_quorum_epoch_request: LeaderEndpoint);
paths!(wire::messages::end_quorum_epoch_response: NodeEndpoint, PartitionData, TopicData);
paths!(wire::messages::fetch_response: LeaderIdAndEpoch, NodeEndpoint);
paths!(wire::messages::fetch_snapshot_response: NodeEndpoint, SnapshotId);
paths!(wire::messages::incremental_alter_configs_response: AlterConfigsResourceResponse);
paths!(wire::messages::read_share_group_state_summary_request: PartitionData);
paths!(wire::messages::share_acknowledge_request: AcknowledgementBatch);
paths!(wire::messages::share_acknowledge_response: LeaderIdAndEpoch, NodeEndpoint);
paths!(wire::messages::share_fetch_response: NodeEndpoint);
paths!(wire::messages::share_group_describe_response: Assignment, TopicPartitions);
paths!(wire::messages::share_group_heartbeat_response: Assignment, TopicPartitions);
paths!(wire::messages::streams_group_describe_response: Endpoint, KeyValue, TaskIds, TaskOffset, TopicInfo);
paths!(wire::messages::streams_group_heartbeat_response: Endpoint, TaskIds);
paths!(wire::messages::update_raft_voter_request: Listener);
paths!(wire::messages::voters_record: KRaftVersionFeature);
paths!(wire::messages::write_share_group_state_request: StateBatch);
paths!(wire::messages::write_share_group_state_response: PartitionResult);
paths!(wire::oauth: Token, unsecured);
paths!(wire::protocol:
    Decodable, Encodable, HeaderVersion, Message, MessageError, Request, StrBytes, VersionRange, constant_name,
);
paths!(wire::protocol::MessageError: Malformed, NotInVersion, TooLong, UnknownVersion);
paths!(wire::sasl:
    MAX_ITERATIONS, MIN_ITERATIONS, OAUTHBEARER, OAUTHBEARER_GIVE_UP, PLAIN, SaslError, ScramClient, ScramCredential,
    ScramMechanism, ScramServer, constant_time_eq, oauthbearer_message, parse_oauthbearer, parse_plain, plain_message,
    random_text,
);
paths!(wire::sasl::ScramMechanism: Sha256, Sha512);
paths!(wire::tls:
    ClientAuth, Der, Identity, SettingsError, TlsError, TlsMaterial, common_name, dotted, has_dns_names, pkcs12,
    server_config, store, subject,
);
paths!(wire::tls::ClientAuth: None, Requested, Required);
paths!(wire::tls::SettingsError: EngineFactory, Invalid, Undecryptable, Unreadable);
paths!(wire::tls::pkcs12: key_store, trust_store);
paths!(wire::tls::store: Contents, read);

methods!(internal_topic::Schema: is_flexible);
methods!(internal_topic::control::ControlType: from_id, from_key, id, key, name, schema);
methods!(log::AbortedTxn: parse);
methods!(log::CleaningPlan: run);
methods!(log::FetchData: is_empty, len, records);
methods!(log::FileSlice: read, read_part);
methods!(log::FlushJob: run);
methods!(log::LogError: code, is_out_of_files);
methods!(log::PartitionLog:
    aborted_in, aborted_transactions, active_base_offset, active_producers, advance_log_start, append_as_follower,
    append_copied, begin_epoch, begin_verification, cleaner_offset, close, close_files, compact, config, copy_batches,
    delete_old_segments, dir, epoch_end_offset, epoch_entries, epoch_for_offset, failure, finish_cleaning, finish_flush,
    flush, flush_due, high_watermark, last_stable_offset, latest_epoch, log_end_offset, log_start_offset, mark_deleted,
    max_timestamp_offset, offset_for_timestamp, open, open_files, open_future, plan_cleaning, plan_flush, read,
    read_for_copy, recovery_point, release_files, remove_deleted_files, remove_expired_producers, rename_dir,
    replace_with, roll_active, segment_count, set_cleaner_offset, set_config, set_high_watermark, set_producer_rules,
    size_bytes, topic_id, topic_partition, truncate_fully_and_start_at, truncate_to,
);
methods!(log::inspect::BatchCursor: next, next_chunk, next_head, position, rewind_to);
methods!(log::inspect::Chunk: batches, is_empty);
methods!(log::inspect::FileBatch: as_default, is_valid, new);
methods!(log::inspect::LogFile: batches, head_at, open, path, size, slice_end);
methods!(log::inspect::OffsetIndexFile: entry, is_empty, len, lookup, open, sanity_check, used);
methods!(log::inspect::TimeIndexFile: entry, is_empty, len, open, sanity_check, used);
methods!(log::log_dir::DirLock: acquire);
methods!(log::log_dir::MetaProperties: read, write);
methods!(log::log_dir::PartitionDir: parse);
methods!(record::Batch: body, bytes, computed_crc, ensure_valid, is_valid, of_any_magic, parse, records, stored);
methods!(record::BatchHeader:
    compression, delete_horizon_ms, has_producer_id, is_control, is_legacy, is_transactional, last_offset,
    last_sequence, legacy, next_offset, parse, set_max_timestamp, size_in_bytes, timestamp_type, update_crc, write,
);
methods!(record::Batches: new, remaining);
methods!(record::Compression: ALL, compress, decoder, decompress, from_id, from_name, id, name, valid_level);
methods!(record::Headers: is_empty, len);
methods!(record::RecordBatchBuilder:
    append, append_record, append_record_with_offset, append_with_headers, build, build_ending_at, estimated_size, new,
    record_count,
);
methods!(record::RecordError: code);
methods!(record::RecordReader: new, next, next_meta, visit);
methods!(record::TimestampType: name);
methods!(record::control::ControlRecordType: from_id, id, key, parse);
methods!(record::control::EndTxnMarker: parse, to_batch);
methods!(record::legacy::LegacyBatch:
    check_magic, compression, crc, is_valid, last_offset, magic, new, records, size_in_bytes, timestamp, timestamp_type,
);
methods!(record::legacy::LegacyRecord: key, value);
methods!(wire::ErrorCode:
    all, by_name, code, exception, exception_class, into_result, is_error, is_none, is_retriable, message, name,
);
methods!(wire::SecurityProtocol: ALL, by_id, by_name, is_sasl, is_tls, name, new);
methods!(wire::api::VersionRange: ALL, contains, intersect, is_empty);
methods!(wire::frame::AnyRequest: encode, name);
methods!(wire::jaas::JaasEntry: option, parse);
methods!(wire::protocol::StrBytes: as_str, copy_from, from_static_str, from_string, into_bytes, new);
methods!(wire::sasl::ScramClient: finish, first, last, new);
methods!(wire::sasl::ScramCredential: from_salted, new);
methods!(wire::sasl::ScramMechanism: by_code, by_name, code, name, salted_password);
methods!(wire::sasl::ScramServer: challenge, extensions, new, username, verify);
methods!(wire::tls::Der: expect, expect_oid_sequence, next, values);
methods!(wire::tls::SettingsError: with_cause);
methods!(wire::tls::TlsMaterial: client_config, read);
