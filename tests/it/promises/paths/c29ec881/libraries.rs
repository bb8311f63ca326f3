paths!(kt_broker: net, tasks);
methods!(kt_broker::Cluster: controls);
methods!(kt_broker::Release: first_with);
methods!(kt_broker::acl::authorizer::Authorizer: is_allowed, is_allowed_on_any, new);
methods!(kt_broker::acl::binding::Acl: is_known);
methods!(kt_broker::acl::binding::AclFilter: is_known, matches);
methods!(kt_broker::acl::image::AclsImage: add, contains, contains_id, is_empty, iter, matching, of_type, remove);
paths!(kt_broker::api: faults, request);
paths!(kt_broker::api::faults: ApiFault, ApiFaults, CLIENT_ID, Effect);
methods!(kt_broker::api::faults::ApiFault: new);
methods!(kt_broker::api::faults::ApiFaults: add, all, clear);
paths!(kt_broker::api::faults::Effect: Delay, Drop, Fail);
paths!(kt_broker::api::request: ANONYMOUS, ConnectionInfo, Operation, RequestContext, Resource);
paths!(kt_broker::api::request::Operation:
    All, Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs, DescribeTokens,
    IdempotentWrite, Read, TwoPhaseCommit, Write,
);
methods!(kt_broker::api::request::RequestContext:
    authorization_error, authorize, authorized_operations, check_feature, check_token_request, client_host, client_id,
    close_connection, cluster_authorized_operations, image, is_closing, is_response_suppressed, leader, may,
    may_write_any_topic, new, principal, quota_client, record_mutation, release_memory, replicas, suppress_response,
    throttle, throttle_ms, with_body_bytes, with_memory,
);
paths!(kt_broker::api::request::Resource: Cluster, DelegationToken, Group, Topic, TransactionalId, User);
paths!(kt_broker::api_faults: CLIENT_ID);
methods!(kt_broker::cluster::Cluster:
    active_controller, api_faults, bootstrap_servers, builder, controls, data_dir, faults, ignored_configs, kill,
    kill_node, maintain, node, nodes, restart_node, schema_registry_url, serve_control, state, stop, stop_node,
);
methods!(kt_broker::cluster::ClusterBuilder:
    as_version, log_to_stderr, nodes, schema_registry, schema_registry_with, start, topic_with, verbose,
);
paths!(kt_broker::config: KAFKA_TOPIC_CONFIGS);
methods!(kt_broker::config::ConfigError: invalid_mode);
methods!(kt_broker::config::def::ConfigDef: defines, get, keys);
methods!(kt_broker::config::def::ConfigError: invalid_mode);
methods!(kt_broker::config::def::ConfigKey: is_sensitive, parse);
paths!(kt_broker::config::def::Value: Boolean, Double, List, Null, Number, Text);
paths!(kt_broker::config::topic: check_compaction_lags, check_names);
paths!(kt_broker::control: Controls, connect_to_stand_in);
methods!(kt_broker::control::Controls: run);
methods!(kt_broker::coordinator::topic::CoordinatorTopic: groups, share_states, transactions);
paths!(kt_broker::coordinator::topic::Entry: EndOfTransaction, Record);
methods!(kt_broker::group::coordinator::GroupCoordinator:
    alter_share_group_offsets, begin_share_state_deletion, commit_offsets, commit_transactional_offsets,
    complete_transaction, config, consumer_group_heartbeat, delete_group, delete_offsets, end_share_state_deletion,
    expire_offsets, heartbeat, join_group, leave_group, led_partitions, list_groups, new, on_metadata_changed,
    partition_for, report_share_initialization, run, share_group_heartbeat, share_state_partitions,
    streams_group_heartbeat, sync_group,
);
methods!(kt_broker::link::faults::Faults: all, get, heal, heal_node, set);
paths!(kt_broker::metadata: Delta, placement);
methods!(kt_broker::metadata::Delta: between);
methods!(kt_broker::metadata::image::MetadataImage:
    apply, config, has_elr, live_brokers, partition, topic, topic_by_id,
);
methods!(kt_broker::metadata::image::PartitionImage: is_reassigning);
paths!(kt_broker::metadata::placement: Placer, UsableBroker);
methods!(kt_broker::metadata::placement::Placer: in_turn);
paths!(kt_broker::metadata::record::MetadataRecord:
    AbortTransaction, AccessControlEntry, BeginTransaction, BrokerRegistrationChange, ClientQuota, Config,
    DelegationToken, EndTransaction, FeatureLevel, NoOp, Other, Partition, PartitionChange, ProducerIds, RegisterBroker,
    RegisterController, RemoveAccessControlEntry, RemoveDelegationToken, RemoveTopic, RemoveUserScramCredential, Topic,
    UnregisterBroker, UserScramCredential,
);
methods!(kt_broker::metadata::record::MetadataRecord: decode, encode);
paths!(kt_broker::net: connection, listener);
paths!(kt_broker::net::connection: ConnectionError, serve);
paths!(kt_broker::net::connection::ConnectionError: Frame, Io, Protocol);
methods!(kt_broker::net::connection::ConnectionError: is_disconnect);
paths!(kt_broker::net::listener: Connections, Listener, Permit);
methods!(kt_broker::net::listener::Listener: bind, local_addr, run, secure);
paths!(kt_broker::node: release);
methods!(kt_broker::node::Node:
    advertised, api_faults, as_version, authorizer, auto_create_topic, checkpoint_log_starts, clock, config,
    connections, controller, create_topic, fetch_sessions, groups, id, image, log, loggers, next_producer_id, now_ms,
    quorum, quotas, replicas, request_memory, roles, shares, shutdown_signal, tokens, transactions,
);
paths!(kt_broker::node::release: Release);
methods!(kt_broker::node::release::Release: feature_level, first_with, versions);
methods!(kt_broker::raft::node::RaftNode:
    add_voter, address, begin_adding, campaign, check_epoch, check_upgrade, close, cluster_id, dynamic_voters,
    has_failed, image, install_snapshot, is_active, is_ready, is_voter, is_voter_key, kraft_version, learn_address,
    local_voter, log_end, me, observe, on_begin_epoch, on_end_epoch, on_end_epoch_response, on_fetched,
    on_leader_unreachable, on_snapshot_part, on_vote_request, on_vote_response, open, prepare_metadata, progress,
    remove_voter, request_for, resign, serve_fetch, serve_snapshot, status, subscribe, successors, tick, timeouts,
    update_voter, upgrade, vote_request, voters, watch,
);
methods!(kt_broker::release::Release: feature_level, first_with, versions);
methods!(kt_broker::replica::manager::ReplicaManager:
    apply, can_open_files, check_open_files, close, dirs, dirs_changed, health, leader, move_to, new, partition,
    partitions, placement_changed, rename_stray_dirs, resume_moves, throttles,
);
methods!(kt_broker::replica::partition::Partition:
    append_marker, begin_verification, check_isr, check_leader_epoch, committed, deleted, fetch_position, future,
    future_state, health, is_leader, is_replicated, leader, leader_epoch, leadership, log, maintenance_lock, new,
    on_follower_fetch, on_isr_outcome, promote, propose_isr, replicate, restart_at, set_leadership, set_rules, take_log,
    wake, watch, write_marker,
);
methods!(kt_broker::replica::waiters::Waiter: changed, new, wake);
methods!(kt_broker::request::RequestContext:
    authorization_error, authorize, authorized_operations, check_feature, check_token_request, client_host, client_id,
    close_connection, cluster_authorized_operations, image, is_closing, is_response_suppressed, leader, may,
    may_write_any_topic, new, principal, quota_client, record_mutation, release_memory, replicas, suppress_response,
    throttle, throttle_ms, with_body_bytes, with_memory,
);
methods!(kt_broker::share::manager::SharePartitionManager:
    acknowledge, close_session, coordinator, delete_states, ensure_state_topic, fetch, new, on_connection_closed,
    on_metadata_changed, persister, release, reset_states, run, sessions, unload,
);
paths!(kt_broker::tasks: clock, shutdown);
paths!(kt_broker::tasks::clock: Clock);
methods!(kt_broker::tasks::clock::Clock: now_ms, steady_ms, step);
paths!(kt_broker::tasks::shutdown: Shutdown, ShutdownSignal);
methods!(kt_broker::tasks::shutdown::Shutdown: begin, signal);
methods!(kt_broker::tasks::shutdown::ShutdownSignal: begun, has_begun);
methods!(kt_broker::txn::coordinator::TransactionCoordinator:
    abort_timed_out, add_partitions, describe, end, expire_ids, init_producer_id, list, new, on_leadership_changed,
    partition_for, run, verify_partitions,
);
paths!(kt_client: backlog, changes, gaps, java_class, needs, offset_reset, rest, too_old, waits);
methods!(kt_client::ConnectConfig: inside_client, of_client);
methods!(kt_client::acked::AckedProducer: backlog, fit_batches, hurry);
paths!(kt_client::admin:
    AclOperation, AclPermission, AclResourceType, Delivery, GroupState, GroupType, PatternType, Transactor,
);
paths!(kt_client::admin::AclOperation:
    All, Alter, AlterConfigs, Any, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs,
    DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Unknown, Write,
);
methods!(kt_client::admin::AclOperation: ALL, from_code, name);
paths!(kt_client::admin::AclPermission: Allow, Any, Deny, Unknown);
methods!(kt_client::admin::AclPermission: ALL, from_code, name);
paths!(kt_client::admin::AclResourceType: Any, Cluster, DelegationToken, Group, Topic, TransactionalId, Unknown, User);
methods!(kt_client::admin::AclResourceType: ALL, from_code, name);
methods!(kt_client::admin::Admin:
    add_offsets_to_transaction, add_to_transaction, changes, commit_transaction, new_producer, observer, once, ping,
    produce, produce_as, read_only, tolerates, with_attachment,
);
paths!(kt_client::admin::GroupState:
    Assigning, CompletingRebalance, Dead, Empty, NotReady, PreparingRebalance, Reconciling, Stable, Unknown,
);
methods!(kt_client::admin::GroupState: name);
paths!(kt_client::admin::GroupType: Classic, Consumer, Share, Streams, Unknown);
methods!(kt_client::admin::GroupType: name);
paths!(kt_client::admin::PatternType: Any, Literal, Match, Prefixed, Unknown);
methods!(kt_client::admin::PatternType: ALL, from_code, name);
paths!(kt_client::backlog: Backlog);
methods!(kt_client::backlog::Backlog: discard, records);
methods!(kt_client::bulk::BulkProducer: backlog, fit_batches);
paths!(kt_client::changes: Changes);
methods!(kt_client::changes::Changes: answered, unanswered);
paths!(kt_client::config::Bootstrap: Controllers, FromProps, Servers);
methods!(kt_client::config::ClientConfig: for_admin);
methods!(kt_client::config::ConnectConfig: inside_client, of_client);
paths!(kt_client::config_def: effective, is_defined);
methods!(kt_client::consume::Consumer: for_pattern);
methods!(kt_client::error::ApiError:
    cause, caused_by, chain, check, exception, exception_class, in_execution_exception, in_runtime_exception,
    is_authentication, is_refusal, is_retriable, logged, reasons, text,
);
paths!(kt_client::fetch: Damage, corrupt);
methods!(kt_client::fetch::Fetched: batches, leader_epoch_at, read, topic_id);
methods!(kt_client::fetch::Fetcher: next_step, until);
paths!(kt_client::fetch::membership: Turn, for_workers);
methods!(kt_client::fetch::membership::Member:
    close_at_exit, commits, fetch, fetch_with, has_news, set_position_in_epoch, subscribe, turn,
);
methods!(kt_client::fetch::membership::Turn: is_over);
paths!(kt_client::java_class: Assignor, assignor, cannot_run, in_setting, left_out);
paths!(kt_client::java_class::Assignor: Range, RoundRobin, Sticky);
paths!(kt_client::needs: Need, add_writes, keep_checking);
paths!(kt_client::needs::Need: Group, Partition, Replicas, Topic, Transaction);
paths!(kt_client::offset_reset: OffsetReset);
paths!(kt_client::offset_reset::OffsetReset: ByDuration, Earliest, Latest, None);
methods!(kt_client::offset_reset::OffsetReset: of, parse);
paths!(kt_client::produce: Destination, KeyAndValue);
methods!(kt_client::produce::Destination: find, partitions);
methods!(kt_client::produce::Producer:
    acknowledged, backlog, failed_partitions, fit_batches, reordered_partitions, send_all,
);
paths!(kt_client::props: Encoding);
paths!(kt_client::props::Encoding: Detected, Latin1);
methods!(kt_client::props::Encoding: decode);
methods!(kt_client::props::Properties: has_classic_protocol, observed_by, observer);
paths!(kt_client::reach: Observer, process_wide);
methods!(kt_client::reach::Observer: advice, is_awaited, known_brokers, listen, reached, take_gaps, waits_older_than);
paths!(kt_client::record_size: Limits);
methods!(kt_client::record_size::Limits: error, new);
paths!(kt_client::rest: LOGINS, NoAnswer, Server, segment, share_a_server, urls);
paths!(kt_client::rest::NoAnswer: Away, Final, Lost);
methods!(kt_client::rest::Server: new, send, url);
methods!(kt_client::router::NodeInfo: address);
paths!(kt_client::security: kerberos_variable);
paths!(kt_client::too_old: member_refusal);
methods!(kt_client::view::NodeInfo: address);
methods!(kt_client::view::View: node_or_placeholder);
paths!(kt_client::waits: Awaited, brief, broker, list, obstacle);
paths!(kt_formats:
    Backoff, TopicPartition, features, files, fuzz_rounds, internal_topic, java_duration_ms, java_hash, join_all, log,
    printable, properties, record, spawn, text, topic_name, wire,
);
methods!(kt_formats::Backoff: before, due, new, pause, take_jittered, up_to);
paths!(kt_formats::features:
    ELR_VERSION, FEATURES, Feature, GROUP_VERSION, KRAFT_VERSION, METADATA_VERSION, MetadataVersion, SHARE_VERSION,
    STREAMS_VERSION,
);
methods!(kt_formats::features::Feature: by_name, default_level, requirement);
methods!(kt_formats::features::MetadataVersion:
    NEWEST, NEWEST_STABLE, OLDEST, WITH_SCRAM, from_level, is_stable, level, name, parse,
);
paths!(kt_formats::files:
    FileAt, NULL, create_dir_for_owner, create_file_for_owner, create_private_dir, is_out_of_files, lock, read_spare,
    sync_dir, temp_dir, volume_bytes,
);
paths!(kt_formats::internal_topic::keyed::KeyedError: Frame, Malformed, Message, TooShort, UnknownType);
paths!(kt_formats::log::checkpoint: replace_private_file);
paths!(kt_formats::log::log_dir: is_foreign);
paths!(kt_formats::printable: is_control, line, text);
paths!(kt_formats::properties:
    Encoding, Entries, PropertiesError, line, parse, parse_lossy, read, read_as_saved, to_ascii,
);
paths!(kt_formats::properties::Encoding: Detected, Latin1);
methods!(kt_formats::properties::Encoding: decode);
paths!(kt_formats::properties::PropertiesError: MalformedEscape, NotText);
paths!(kt_formats::record: MAX_DECOMPRESSED_BYTES);
methods!(kt_formats::record::RecordReader: decompressed);
paths!(kt_formats::record::batch: in_transaction, with_producer);
methods!(kt_formats::record::batch::Batch:
    body, bytes, computed_crc, ensure_valid, is_valid, of_any_magic, parse, records, stored,
);
methods!(kt_formats::record::batch::BatchHeader:
    compression, delete_horizon_ms, has_producer_id, is_control, is_legacy, is_transactional, last_offset,
    last_sequence, legacy, next_offset, parse, set_max_timestamp, size_in_bytes, timestamp_type, update_crc, write,
);
methods!(kt_formats::record::batch::Batches: new, remaining);
paths!(kt_formats::record::batch::TimestampType: CreateTime, LogAppendTime);
methods!(kt_formats::record::batch::TimestampType: name);
methods!(kt_formats::record::builder::RecordBatchBuilder:
    append, append_record, append_record_with_offset, append_with_headers, build, build_ending_at, estimated_size, new,
    record_count,
);
paths!(kt_formats::record::codec::Compression: Gzip, Lz4, None, Snappy, Zstd);
methods!(kt_formats::record::codec::Compression:
    ALL, compress, decoder, decompress, from_id, from_name, id, name, valid_level,
);
methods!(kt_formats::record::reader::Headers: is_empty, len);
methods!(kt_formats::record::reader::RecordReader: decompressed, new, next, next_meta, visit);
paths!(kt_formats::text:
    Block, CURLY_QUOTES, Lines, MAX_FILE_BYTES, MAX_LINE_BYTES, MAX_PAYLOAD_BYTES, MAX_SETTINGS_BYTES, Problem,
    TextError, decode, decode_keeping_line_ends, decode_or_windows_1252, is_invisible, json, read_bytes, read_file,
    read_settings, read_settings_or_windows_1252, read_to_limit, spellings,
);
methods!(kt_formats::text::Block: lines);
paths!(kt_formats::text::Problem: Foreign, Io, LongLine, NotUtf16, NotUtf8, TooLarge, ZeroByte);
paths!(kt_formats::text::json: CONTAINER_VALUES, JsonError, MAX_DEPTH, MAX_VALUES, check, explain, parse, parse_as);
paths!(kt_formats::text::spellings: of, texts);
paths!(kt_formats::topic_name:
    CLUSTER_METADATA, GROUP_METADATA, INTERNAL, SHARE_GROUP_STATE, TRANSACTION_STATE, is_internal, validate,
);
paths!(kt_formats::wire: file_url, http_guard, release, system_properties, throttle);
methods!(kt_formats::wire::ErrorCode:
    BROKER_ID_NOT_REGISTERED, BROKER_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED, CONCURRENT_TRANSACTIONS,
    COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CORRUPT_MESSAGE, DELEGATION_TOKEN_AUTHORIZATION_FAILED,
    DELEGATION_TOKEN_AUTH_DISABLED, DELEGATION_TOKEN_EXPIRED, DELEGATION_TOKEN_NOT_FOUND,
    DELEGATION_TOKEN_OWNER_MISMATCH, DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DUPLICATE_BROKER_REGISTRATION,
    DUPLICATE_RESOURCE, DUPLICATE_SEQUENCE_NUMBER, DUPLICATE_VOTER, ELECTION_NOT_NEEDED, ELIGIBLE_LEADERS_NOT_AVAILABLE,
    FEATURE_UPDATE_FAILED, FENCED_INSTANCE_ID, FENCED_LEADER_EPOCH, FENCED_MEMBER_EPOCH, FENCED_STATE_EPOCH,
    FETCH_SESSION_ID_NOT_FOUND, FETCH_SESSION_TOPIC_ID_ERROR, GROUP_AUTHORIZATION_FAILED, GROUP_ID_NOT_FOUND,
    GROUP_MAX_SIZE_REACHED, GROUP_SUBSCRIBED_TO_TOPIC, ILLEGAL_GENERATION, ILLEGAL_SASL_STATE, INCONSISTENT_CLUSTER_ID,
    INCONSISTENT_GROUP_PROTOCOL, INCONSISTENT_TOPIC_ID, INCONSISTENT_VOTER_SET, INELIGIBLE_REPLICA,
    INVALID_COMMIT_OFFSET_SIZE, INVALID_CONFIG, INVALID_FETCH_SESSION_EPOCH, INVALID_FETCH_SIZE, INVALID_GROUP_ID,
    INVALID_PARTITIONS, INVALID_PRINCIPAL_TYPE, INVALID_PRODUCER_EPOCH, INVALID_PRODUCER_ID_MAPPING, INVALID_RECORD,
    INVALID_RECORD_STATE, INVALID_REGISTRATION, INVALID_REGULAR_EXPRESSION, INVALID_REPLICATION_FACTOR,
    INVALID_REPLICA_ASSIGNMENT, INVALID_REQUEST, INVALID_REQUIRED_ACKS, INVALID_SESSION_TIMEOUT,
    INVALID_SHARE_SESSION_EPOCH, INVALID_TIMESTAMP, INVALID_TOPIC_EXCEPTION, INVALID_TRANSACTION_TIMEOUT,
    INVALID_TXN_STATE, INVALID_UPDATE_VERSION, INVALID_VOTER_KEY, KAFKA_STORAGE_ERROR, LEADER_NOT_AVAILABLE,
    LISTENER_NOT_FOUND, LOG_DIR_NOT_FOUND, MEMBER_ID_REQUIRED, MESSAGE_TOO_LARGE, MISMATCHED_ENDPOINT_TYPE,
    NETWORK_EXCEPTION, NEW_LEADER_ELECTED, NONE, NON_EMPTY_GROUP, NOT_CONTROLLER, NOT_COORDINATOR, NOT_ENOUGH_REPLICAS,
    NOT_ENOUGH_REPLICAS_AFTER_APPEND, NOT_LEADER_OR_FOLLOWER, NO_REASSIGNMENT_IN_PROGRESS, OFFSET_METADATA_TOO_LARGE,
    OFFSET_MOVED_TO_TIERED_STORAGE, OFFSET_NOT_AVAILABLE, OFFSET_OUT_OF_RANGE, OPERATION_NOT_ATTEMPTED,
    OUT_OF_ORDER_SEQUENCE_NUMBER, POLICY_VIOLATION, POSITION_OUT_OF_RANGE, PREFERRED_LEADER_NOT_AVAILABLE,
    PRINCIPAL_DESERIALIZATION_FAILURE, PRODUCER_FENCED, REASSIGNMENT_IN_PROGRESS, REBALANCE_IN_PROGRESS,
    REBOOTSTRAP_REQUIRED, RECORD_LIST_TOO_LARGE, REPLICA_NOT_AVAILABLE, REQUEST_TIMED_OUT, RESOURCE_NOT_FOUND,
    SASL_AUTHENTICATION_FAILED, SECURITY_DISABLED, SHARE_SESSION_LIMIT_REACHED, SHARE_SESSION_NOT_FOUND,
    SNAPSHOT_NOT_FOUND, STALE_BROKER_EPOCH, STALE_CONTROLLER_EPOCH, STALE_MEMBER_EPOCH, STREAMS_INVALID_TOPOLOGY,
    STREAMS_INVALID_TOPOLOGY_EPOCH, STREAMS_TOPOLOGY_FENCED, TELEMETRY_TOO_LARGE, THROTTLING_QUOTA_EXCEEDED,
    TOPIC_ALREADY_EXISTS, TOPIC_AUTHORIZATION_FAILED, TOPIC_DELETION_DISABLED, TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    TRANSACTIONAL_ID_NOT_FOUND, TRANSACTION_ABORTABLE, TRANSACTION_COORDINATOR_FENCED, UNACCEPTABLE_CREDENTIAL,
    UNKNOWN_CONTROLLER_ID, UNKNOWN_LEADER_EPOCH, UNKNOWN_MEMBER_ID, UNKNOWN_PRODUCER_ID, UNKNOWN_SERVER_ERROR,
    UNKNOWN_SUBSCRIPTION_ID, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, UNRELEASED_INSTANCE_ID,
    UNSTABLE_OFFSET_COMMIT, UNSUPPORTED_ASSIGNOR, UNSUPPORTED_COMPRESSION_TYPE, UNSUPPORTED_ENDPOINT_TYPE,
    UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_SASL_MECHANISM, UNSUPPORTED_VERSION, VOTER_NOT_FOUND,
);
paths!(kt_formats::wire::api::ApiKey:
    AddOffsetsToTxn, AddPartitionsToTxn, AddRaftVoter, AllocateProducerIds, AlterClientQuotas, AlterConfigs,
    AlterPartition, AlterPartitionReassignments, AlterReplicaLogDirs, AlterShareGroupOffsets, AlterUserScramCredentials,
    ApiVersions, AssignReplicasToDirs, BeginQuorumEpoch, BrokerHeartbeat, BrokerRegistration, ConsumerGroupDescribe,
    ConsumerGroupHeartbeat, ControllerRegistration, CreateAcls, CreateDelegationToken, CreatePartitions, CreateTopics,
    DeleteAcls, DeleteGroups, DeleteRecords, DeleteShareGroupOffsets, DeleteShareGroupState, DeleteTopics, DescribeAcls,
    DescribeClientQuotas, DescribeCluster, DescribeConfigs, DescribeDelegationToken, DescribeGroups, DescribeLogDirs,
    DescribeProducers, DescribeQuorum, DescribeShareGroupOffsets, DescribeTopicPartitions, DescribeTransactions,
    DescribeUserScramCredentials, ElectLeaders, EndQuorumEpoch, EndTxn, Envelope, ExpireDelegationToken, Fetch,
    FetchSnapshot, FindCoordinator, GetTelemetrySubscriptions, Heartbeat, IncrementalAlterConfigs, InitProducerId,
    InitializeShareGroupState, JoinGroup, LeaveGroup, ListConfigResources, ListGroups, ListOffsets,
    ListPartitionReassignments, ListTransactions, Metadata, OffsetCommit, OffsetDelete, OffsetFetch,
    OffsetForLeaderEpoch, Produce, PushTelemetry, ReadShareGroupState, ReadShareGroupStateSummary, RemoveRaftVoter,
    RenewDelegationToken, SaslAuthenticate, SaslHandshake, ShareAcknowledge, ShareFetch, ShareGroupDescribe,
    ShareGroupHeartbeat, StreamsGroupDescribe, StreamsGroupHeartbeat, SyncGroup, TxnOffsetCommit, UnregisterBroker,
    UpdateFeatures, UpdateRaftVoter, Vote, WriteShareGroupState, WriteTxnMarkers,
);
methods!(kt_formats::wire::error::ErrorCode:
    BROKER_ID_NOT_REGISTERED, BROKER_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED, CONCURRENT_TRANSACTIONS,
    COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CORRUPT_MESSAGE, DELEGATION_TOKEN_AUTHORIZATION_FAILED,
    DELEGATION_TOKEN_AUTH_DISABLED, DELEGATION_TOKEN_EXPIRED, DELEGATION_TOKEN_NOT_FOUND,
    DELEGATION_TOKEN_OWNER_MISMATCH, DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DUPLICATE_BROKER_REGISTRATION,
    DUPLICATE_RESOURCE, DUPLICATE_SEQUENCE_NUMBER, DUPLICATE_VOTER, ELECTION_NOT_NEEDED, ELIGIBLE_LEADERS_NOT_AVAILABLE,
    FEATURE_UPDATE_FAILED, FENCED_INSTANCE_ID, FENCED_LEADER_EPOCH, FENCED_MEMBER_EPOCH, FENCED_STATE_EPOCH,
    FETCH_SESSION_ID_NOT_FOUND, FETCH_SESSION_TOPIC_ID_ERROR, GROUP_AUTHORIZATION_FAILED, GROUP_ID_NOT_FOUND,
    GROUP_MAX_SIZE_REACHED, GROUP_SUBSCRIBED_TO_TOPIC, ILLEGAL_GENERATION, ILLEGAL_SASL_STATE, INCONSISTENT_CLUSTER_ID,
    INCONSISTENT_GROUP_PROTOCOL, INCONSISTENT_TOPIC_ID, INCONSISTENT_VOTER_SET, INELIGIBLE_REPLICA,
    INVALID_COMMIT_OFFSET_SIZE, INVALID_CONFIG, INVALID_FETCH_SESSION_EPOCH, INVALID_FETCH_SIZE, INVALID_GROUP_ID,
    INVALID_PARTITIONS, INVALID_PRINCIPAL_TYPE, INVALID_PRODUCER_EPOCH, INVALID_PRODUCER_ID_MAPPING, INVALID_RECORD,
    INVALID_RECORD_STATE, INVALID_REGISTRATION, INVALID_REGULAR_EXPRESSION, INVALID_REPLICATION_FACTOR,
    INVALID_REPLICA_ASSIGNMENT, INVALID_REQUEST, INVALID_REQUIRED_ACKS, INVALID_SESSION_TIMEOUT,
    INVALID_SHARE_SESSION_EPOCH, INVALID_TIMESTAMP, INVALID_TOPIC_EXCEPTION, INVALID_TRANSACTION_TIMEOUT,
    INVALID_TXN_STATE, INVALID_UPDATE_VERSION, INVALID_VOTER_KEY, KAFKA_STORAGE_ERROR, LEADER_NOT_AVAILABLE,
    LISTENER_NOT_FOUND, LOG_DIR_NOT_FOUND, MEMBER_ID_REQUIRED, MESSAGE_TOO_LARGE, MISMATCHED_ENDPOINT_TYPE,
    NETWORK_EXCEPTION, NEW_LEADER_ELECTED, NONE, NON_EMPTY_GROUP, NOT_CONTROLLER, NOT_COORDINATOR, NOT_ENOUGH_REPLICAS,
    NOT_ENOUGH_REPLICAS_AFTER_APPEND, NOT_LEADER_OR_FOLLOWER, NO_REASSIGNMENT_IN_PROGRESS, OFFSET_METADATA_TOO_LARGE,
    OFFSET_MOVED_TO_TIERED_STORAGE, OFFSET_NOT_AVAILABLE, OFFSET_OUT_OF_RANGE, OPERATION_NOT_ATTEMPTED,
    OUT_OF_ORDER_SEQUENCE_NUMBER, POLICY_VIOLATION, POSITION_OUT_OF_RANGE, PREFERRED_LEADER_NOT_AVAILABLE,
    PRINCIPAL_DESERIALIZATION_FAILURE, PRODUCER_FENCED, REASSIGNMENT_IN_PROGRESS, REBALANCE_IN_PROGRESS,
    REBOOTSTRAP_REQUIRED, RECORD_LIST_TOO_LARGE, REPLICA_NOT_AVAILABLE, REQUEST_TIMED_OUT, RESOURCE_NOT_FOUND,
    SASL_AUTHENTICATION_FAILED, SECURITY_DISABLED, SHARE_SESSION_LIMIT_REACHED, SHARE_SESSION_NOT_FOUND,
    SNAPSHOT_NOT_FOUND, STALE_BROKER_EPOCH, STALE_CONTROLLER_EPOCH, STALE_MEMBER_EPOCH, STREAMS_INVALID_TOPOLOGY,
    STREAMS_INVALID_TOPOLOGY_EPOCH, STREAMS_TOPOLOGY_FENCED, TELEMETRY_TOO_LARGE, THROTTLING_QUOTA_EXCEEDED,
    TOPIC_ALREADY_EXISTS, TOPIC_AUTHORIZATION_FAILED, TOPIC_DELETION_DISABLED, TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    TRANSACTIONAL_ID_NOT_FOUND, TRANSACTION_ABORTABLE, TRANSACTION_COORDINATOR_FENCED, UNACCEPTABLE_CREDENTIAL,
    UNKNOWN_CONTROLLER_ID, UNKNOWN_LEADER_EPOCH, UNKNOWN_MEMBER_ID, UNKNOWN_PRODUCER_ID, UNKNOWN_SERVER_ERROR,
    UNKNOWN_SUBSCRIPTION_ID, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, UNRELEASED_INSTANCE_ID,
    UNSTABLE_OFFSET_COMMIT, UNSUPPORTED_ASSIGNOR, UNSUPPORTED_COMPRESSION_TYPE, UNSUPPORTED_ENDPOINT_TYPE,
    UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_SASL_MECHANISM, UNSUPPORTED_VERSION, VOTER_NOT_FOUND, all, by_name,
    code, exception, exception_class, into_result, is_error, is_none, is_retriable, message, name,
);
paths!(kt_formats::wire::file_url: path);
methods!(kt_formats::wire::frame::FrameError: needs_other_version);
paths!(kt_formats::wire::http: agent_as_configured, config_for, proxy_for);
paths!(kt_formats::wire::http_guard: HttpGuard);
methods!(kt_formats::wire::http_guard::HttpGuard: check, new);
paths!(kt_formats::wire::jaas: file);
paths!(kt_formats::wire::jaas::file: PROPERTY, path, section);
paths!(kt_formats::wire::login: Conversation, Mechanism, Server, unblock);
paths!(kt_formats::wire::login::Credentials: Other);
paths!(kt_formats::wire::release: Release);
methods!(kt_formats::wire::release::Release: feature_level, first_with, versions);
paths!(kt_formats::wire::system_properties: SystemProperties);
methods!(kt_formats::wire::system_properties::SystemProperties: expand, from_env, get, parse);
paths!(kt_formats::wire::throttle: position, time);
paths!(kt_formats::wire::tls: Alternatives, Attribute, Name, private_key, server_config_choosing);
methods!(kt_formats::wire::tls::Attribute: text);
methods!(kt_formats::wire::tls::Name: parts, subject_of);
methods!(kt_formats::wire::tls::TlsMaterial: or_system_stores);
paths!(kt_schemas: kind);
methods!(kt_schemas::Schema: parse_lenient);
paths!(kt_schemas::avro: Datum, Resolution);
paths!(kt_schemas::avro::Datum: Bool, Bytes, Float, Integer, Json, Null, Text, Timestamp);
methods!(kt_schemas::avro::Resolution: decode, new);
methods!(kt_schemas::avro::Schema: decode, encode, field_names, parse_lenient);
methods!(kt_schemas::client::Client: from_properties, known_schema, schema_of, text_of, versions, warnings);
paths!(kt_schemas::json: Validator, referenced_files);
methods!(kt_schemas::json::Schema: parse_lenient);
methods!(kt_schemas::json::Validator: check, new);
paths!(kt_schemas::kind: Kind, MAX_DEPTH, MAX_PRECISION);
paths!(kt_schemas::kind::Kind:
    Any, Bool, Bytes, Date, Decimal, Double, Float, Int, List, Long, Map, Null, Struct, Text, Time, Timestamp,
);
methods!(kt_schemas::kind::Kind: merge, of);
paths!(kt_schemas::protobuf: Source, Sources, outline);
methods!(kt_schemas::protobuf::Schema: indexed_name, indexed_to_json, skipping, take_warning);
methods!(kt_schemas::protobuf::Source: name, references, registry_text);
methods!(kt_schemas::protobuf::Sources: check, load, references, root, schema);
paths!(kt_schemas::protobuf::outline: Content, Field, Message);
paths!(kt_schemas::protobuf::outline::Content: Enum, Message, Scalar);
methods!(kt_schemas::protobuf::outline::Message: at, fields, is_entry, name);
paths!(kt_schemas::record: Decoded, Dialect, decode);
paths!(kt_schemas::record::Dialect: Confluent, Exact, Readable);
methods!(kt_schemas::record::Encoder: encode_line, schema, validating, with_dialect);
methods!(kt_schemas::record::Framed: data, decode, indexes, is_in_header, resolve, to_json_as);
methods!(kt_schemas::registry::ConnectConfig: inside_client, of_client);
methods!(kt_schemas::registry::Properties: has_classic_protocol, observed_by, observer);
paths!(kt_schemas::schema::Direction: Backward, Forward);
methods!(kt_schemas::schema::Direction: reader, writer);
paths!(kt_schemas::schema::Schema: Avro, Json, Protobuf);
methods!(kt_schemas::schema::Schema: faults, formatted, normalized, parse, parse_lenient, schema_type, text);
paths!(kt_schemas::schema::SchemaType: Avro, Json, Protobuf);
paths!(kt_schemas::value: read_exact);
methods!(kt_schemas::value::Value: exact_text);
