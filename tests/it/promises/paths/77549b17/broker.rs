paths!(broker:
    Cluster, ClusterBuilder, Maintenance, MaintenanceResult, NewTopic, Node, Release, RequestContext, acl, api,
    api_faults, clock, cluster, config, connection, control, controller, coordinator, group, link, listener, metadata,
    node, quota, raft, release, replica, request, share, shutdown, token, txn,
);
paths!(broker::Maintenance: Compact, Retain);
paths!(broker::acl: Acl, AclFilter, AclsImage, Authorizer, authorizer, binding, image, manage);
paths!(broker::acl::authorizer: Authorizer, Requester, STANDARD_AUTHORIZER, resource_type_name);
paths!(broker::acl::binding:
    Acl, AclFilter, CLUSTER_NAME, WILDCARD, WILDCARD_PRINCIPAL, acl_resource, operation, pattern_type, permission,
);
paths!(broker::acl::binding::acl_resource: ANY, CLUSTER, DELEGATION_TOKEN, GROUP, TOPIC, TRANSACTIONAL_ID, USER);
paths!(broker::acl::binding::operation: ALL, ANY, LAST);
paths!(broker::acl::binding::pattern_type: ANY, LITERAL, MATCH, PREFIXED);
paths!(broker::acl::binding::permission: ALLOW, ANY, DENY);
paths!(broker::acl::image: AclsImage);
paths!(broker::acl::manage: create, delete, validate);
paths!(broker::api: Api, CONTROLLER_TABLE, Dispatch, TABLE, dispatch, shared);
paths!(broker::api::Dispatch: NoResponse, Response, Unsupported);
paths!(broker::api::shared:
    HIDDEN_TOPICS, TOPIC_IDS_IN_OFFSETS, altered_resource, broker_ids, check_acls_changeable, check_config_keys,
    check_topics_visible, describe_group, error_fields, fenced_error, forbids_auto_creation, may_describe_all,
    principal_parts, raw_ids, resolve_topic, text, topic_name,
);
paths!(broker::api_faults: ApiFault, ApiFaults, Effect);
paths!(broker::api_faults::Effect: Delay, Drop, Fail);
paths!(broker::clock: Clock);
paths!(broker::cluster: Cluster, ClusterBuilder);
paths!(broker::config:
    BROKER_CONFIGS, BrokerConfig, ConfigDef, ConfigError, ConfigKey, EMBEDDED_DEFAULTS, Endpoint, GROUP_CONFIGS, Key,
    Props, REPLICATED_DEFAULTS, SecurityProtocol, SharedConfig, TOPIC_CONFIGS, Value, def, describe, dynamic_keys,
    listeners, properties, topic,
);
paths!(broker::config::SecurityProtocol: Plaintext, SaslPlaintext, SaslSsl, Ssl);
paths!(broker::config::Value: Boolean, Double, List, Null, Number, Text);
paths!(broker::config::def:
    ConfigDef, ConfigError, ConfigKey, ConfigType, Importance, Valid, Value, java_double, split_list,
);
paths!(broker::config::def::ConfigType: Boolean, Class, Double, Int, List, Long, Password, Short, String);
paths!(broker::config::def::Importance: High, Low, Medium);
paths!(broker::config::def::Valid:
    Any, AtLeast, Between, BetweenOr, Fraction, ListOf, NonEmpty, OffsetReset, OneOf, OneOfAnyCase, ThrottledReplicas,
);
paths!(broker::config::describe:
    Entry, Source, Synonym, broker, client_metrics, default_broker, format_value, group, topic,
);
paths!(broker::config::describe::Source:
    Broker, BrokerLogger, ClientMetrics, Default, DefaultBroker, Group, StaticBroker, Topic,
);
paths!(broker::config::dynamic_keys: CLUSTER_WIDE, PER_BROKER, is_dynamic);
paths!(broker::config::listeners: Endpoint);
paths!(broker::config::properties: parse);
paths!(broker::config::topic: SYNONYMS, TopicConfig, TopicKey, synonyms);
paths!(broker::connection: ConnectionError, serve);
paths!(broker::connection::ConnectionError: Frame, Io, Protocol);
paths!(broker::control:
    Answer, CLIENT_ID, ClusterState, Command, Condition, ControlError, GroupState, Healed, Led, NodeState, OPTIONS,
    PartitionState, VOCABULARY, View, connect,
);
paths!(broker::control::Answer: Done, Faults, Groups, Logs, Nodes, Partitions);
paths!(broker::control::Command:
    Break, Cut, Heal, Isolate, Kill, Maintain, Move, Restart, Show, Slow, Step, Stop, Wait,
);
paths!(broker::control::Condition: Consumed, Empty, InSync, Leader, Stable);
paths!(broker::control::ControlError: Malformed, Refused, TimedOut);
paths!(broker::control::Healed: All, Api, Node);
paths!(broker::control::Led: Group, Partition, Transaction);
paths!(broker::control::View: Faults, Groups, Nodes, Partitions);
paths!(broker::controller: Controller, brokers, directories, elections, isr, reassign);
paths!(broker::controller::brokers: BrokerState, Heartbeat);
paths!(broker::controller::directories: ReplicaDirectory);
paths!(broker::controller::isr: ProposedIsr);
paths!(broker::controller::reassign: Target);
paths!(broker::coordinator:
    Clock, Commit, CoordinatorLog, CoordinatorShard, CoordinatorTopic, Entry, KeyValue, Malformed, Runtime, TurnOutcome,
    Writes, partition_for, runtime, shard, topic,
);
paths!(broker::coordinator::Entry: EndOfTransaction, Record);
paths!(broker::coordinator::runtime: Clock, Commit, Runtime, TurnOutcome);
paths!(broker::coordinator::shard: CoordinatorShard, Malformed, Writes);
paths!(broker::coordinator::topic: CoordinatorLog, CoordinatorTopic, Entry, EntryCallback, KeyValue, partition_for);
paths!(broker::group:
    ClusterSource, GroupCoordinator, GroupCoordinatorConfig, GroupError, classic, cluster_of, config, consumer,
    coordinator, offsets, records, shard, share, streams,
);
paths!(broker::group::classic:
    CONSUMER_PROTOCOL_TYPE, ClassicGroup, ClassicMember, JoinRequest, Protocol, State, SyncRequest,
);
paths!(broker::group::classic::State: CompletingRebalance, Dead, Empty, PreparingRebalance, Stable);
paths!(broker::group::config: GroupCoordinatorConfig);
paths!(broker::group::consumer:
    ALL_TOPICS, Assignment, Assignor, ClusterView, ConsumerGroup, ConsumerMember, Downgrade, EmptyCluster,
    EpochAssignment, FilteredCluster, HeartbeatReply, HeartbeatRequest, JOIN_EPOCH, LEAVE_EPOCH, LEAVE_STATIC_EPOCH,
    MemberState, State, TopicsVersion, VisibleTopics, records,
);
paths!(broker::group::consumer::Assignor: Range, Uniform);
paths!(broker::group::consumer::Downgrade: Rebalance, WithoutRebalance);
paths!(broker::group::consumer::MemberState: Stable, UnreleasedPartitions, UnrevokedPartitions);
paths!(broker::group::consumer::State: Assigning, Empty, Reconciling, Stable);
paths!(broker::group::consumer::records:
    ClassicMetadata, ConsumerRecord, CurrentAssignment, EpochPartitions, GroupEpoch, MemberMetadata, ResolvedRegex,
    TargetAssignmentEpoch, TopicIdPartitions,
);
paths!(broker::group::consumer::records::ConsumerRecord:
    CurrentAssignment, GroupMetadata, Member, PartitionMetadataTombstone, RegularExpression, TargetAssignmentMember,
    TargetAssignmentMetadata,
);
paths!(broker::group::coordinator: GroupCoordinator);
paths!(broker::group::offsets: OffsetCommit, Offsets, PartitionCommit, RetentionStart, TopicOffsets);
paths!(broker::group::offsets::RetentionStart: At, Commit);
paths!(broker::group::records: Encoded, GroupMetadataValue, MemberMetadata, OffsetAndMetadata, Record);
paths!(broker::group::records::Record: Consumer, GroupMetadata, OffsetCommit, Share, Streams);
paths!(broker::group::shard: Group, ListedGroup, Shard);
paths!(broker::group::shard::Group: Classic, Consumer, Share, Streams);
paths!(broker::group::share:
    ASSIGNOR_NAME, NamedAssignment, SHARE_PROTOCOL_TYPE, ShareGroup, ShareHeartbeat, ShareHeartbeatReply, ShareMember,
    offsets, records, service,
);
paths!(broker::group::share::records:
    NamedTopicPartitions, ShareCurrentAssignment, ShareGroupEpoch, ShareMemberMetadata, ShareRecord, StatePartitions,
);
paths!(broker::group::share::records::ShareRecord:
    CurrentAssignment, GroupMetadata, Member, StatePartitions, TargetAssignmentMember, TargetAssignmentMetadata,
);
paths!(broker::group::streams:
    STREAMS_PROTOCOL_TYPE, StreamsGroup, StreamsHeartbeat, StreamsHeartbeatReply, StreamsMember, records, service,
    tasks, topology,
);
paths!(broker::group::streams::records:
    StreamsGroupCurrentMemberAssignmentValue, StreamsGroupMemberMetadataValue, StreamsGroupMetadataValue,
    StreamsGroupTargetAssignmentMemberValue, StreamsRecord,
);
paths!(broker::group::streams::records::StreamsRecord:
    CurrentAssignment, GroupMetadata, Member, TargetAssignmentMember, TargetAssignmentMetadata, Topology,
);
paths!(broker::group::streams::tasks: TaskSet, Tasks, contains, count, from_wire, insert, iter_tasks, split, to_wire);
paths!(broker::group::streams::topology:
    ConfiguredTopology, INCORRECTLY_PARTITIONED_TOPICS, InternalTopic, MISSING_INTERNAL_TOPICS, MISSING_SOURCE_TOPICS,
    SHUTDOWN_APPLICATION, STALE_TOPOLOGY, configure,
);
paths!(broker::link: Dialer, Faults, Link, LinkError, Peer, faults);
paths!(broker::link::LinkError: Frame, Io, Login, Timeout, Unsupported);
paths!(broker::link::faults: Condition, Faults);
paths!(broker::listener: Connections, Listener, Permit);
paths!(broker::metadata:
    MetadataImage, MetadataRecord, PartitionImage, RequestError, TopicImage, bootstrap, config_rules, configs, image,
    names, quorum, record, topics,
);
paths!(broker::metadata::MetadataRecord:
    AbortTransaction, AccessControlEntry, BeginTransaction, BrokerRegistrationChange, ClientQuota, Config,
    DelegationToken, EndTransaction, FeatureLevel, NoOp, Other, Partition, PartitionChange, ProducerIds, RegisterBroker,
    RegisterController, RemoveAccessControlEntry, RemoveDelegationToken, RemoveTopic, RemoveUserScramCredential, Topic,
    UnregisterBroker, UserScramCredential,
);
paths!(broker::metadata::bootstrap: FEATURES, KRAFT_VERSION, write);
paths!(broker::metadata::config_rules:
    CLIENT_METRICS_CONFIGS, REPLICATION_QUOTAS, validate_broker, validate_client_metrics, validate_group,
    validate_topic,
);
paths!(broker::metadata::configs: Op, Resource, incremental, replace);
paths!(broker::metadata::configs::Op: Append, Delete, Set, Subtract);
paths!(broker::metadata::image:
    BrokerImage, MetadataImage, PartitionImage, QuotaEntity, ScramKey, TopicImage, config_resource, normalized,
);
paths!(broker::metadata::image::config_resource: BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP, TOPIC);
paths!(broker::metadata::names:
    CLUSTER_METADATA, GROUP_METADATA, SHARE_GROUP_STATE, TRANSACTION_STATE, check_collision, is_internal, validate,
);
paths!(broker::metadata::quorum: Quorum, Voter, VoterEndpoint);
paths!(broker::metadata::record:
    BrokerRegistrationChange, DelegationTokenRecord, EndPoint, MetadataRecord, MetadataRecordError, PartitionChange,
    PartitionRecord, RegisterBroker, RegisterController, ScramCredentialRecord,
);
paths!(broker::metadata::topics:
    NewTopic, PartitionIncrease, PlannedTopic, check_replicas, check_total, create, increase_partitions, new_topic_id,
);
paths!(broker::node: Node, NodeOptions, Roles);
paths!(broker::quota: Client, Kind, Quotas, entity, rate, throttle);
paths!(broker::quota::Kind: Fetch, Produce, Request);
paths!(broker::quota::entity: ClientQuotas, Limit, connection_limit, limit);
paths!(broker::quota::rate: SampledRate, TokenBucket, Windows);
paths!(broker::quota::throttle: Timed, position);
paths!(broker::raft: Election, LogEnd, Progress, Publisher, QuorumOptions, RaftNode, ReplicaKey, Timeouts, node, state);
paths!(broker::raft::node: Commit, Fetched, Publisher, QuorumOptions, RaftNode, Status);
paths!(broker::raft::state: Call, Election, LogEnd, Progress, Raft, ReplicaKey, Timeouts, VoteRequest, Voters);
paths!(broker::raft::state::Call: BeginEpoch, EndEpoch, Vote);
paths!(broker::release: Release);
paths!(broker::replica:
    Partition, ReplicaManager, TxnMarker, TxnProducer, Waiter, dir_health, fetch, fetch_session, manager, partition,
    preferred, replication, throttle, waiters,
);
paths!(broker::replica::dir_health: DirHealth, DiskFailure);
paths!(broker::replica::fetch: FetchParams, Isolation, PartitionData, PartitionFetch, fetch);
paths!(broker::replica::fetch::Isolation: Committed, HighWatermark, LogEnd);
paths!(broker::replica::fetch_session:
    FetchSessions, INVALID_SESSION_ID, ReportedState, SessionContext, SessionKey, SessionPartition, SessionRequest,
);
paths!(broker::replica::manager: CloseResult, LogDir, ReplicaManager);
paths!(broker::replica::partition: AppendError, FutureLog, FutureState, Leadership, Partition);
paths!(broker::replica::preferred: Reader);
paths!(broker::replica::replication: FollowerFetch, IsrOutcome, IsrState, LeaderData);
paths!(broker::replica::replication::IsrOutcome: Accepted, Refused, Unknown);
paths!(broker::replica::throttle: Throttle, Throttles);
paths!(broker::replica::waiters: Waiter);
paths!(broker::request: ANONYMOUS, ConnectionInfo, Operation, RequestContext, Resource);
paths!(broker::request::Operation:
    All, Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs, DescribeTokens,
    IdempotentWrite, Read, TwoPhaseCommit, Write,
);
paths!(broker::request::Resource: Cluster, DelegationToken, Group, Topic, TransactionalId, User);
paths!(broker::share:
    GroupSettings, SharePartitionManager, coordinator, fetch, latest_offsets, manager, partition, persister, session,
);
paths!(broker::share::coordinator:
    ByTopic, ShareCoordinator, ShareKey, ShareState, StateBatch, StateMessage, StateRequest, StateWrite, wire,
);
paths!(broker::share::coordinator::wire:
    DeletePartition, DeleteShareGroupStateRequest, DeleteShareGroupStateResponse, DeleteTopic, DeletedPartition,
    DeletedTopic, InitializePartition, InitializeShareGroupStateRequest, InitializeShareGroupStateResponse,
    InitializeTopic, InitializedPartition, InitializedTopic, ReadPartition, ReadPartitionResult,
    ReadShareGroupStateRequest, ReadShareGroupStateResponse, ReadShareGroupStateSummaryRequest,
    ReadShareGroupStateSummaryResponse, ReadTopic, ReadTopicResult, StateBatch, SummaryPartition,
    SummaryPartitionResult, SummaryTopic, SummaryTopicResult, WritePartition, WriteShareGroupStateRequest,
    WriteShareGroupStateResponse, WriteTopic, WrittenPartition, WrittenTopic,
);
paths!(broker::share::fetch: ShareFetch, ShareFetched);
paths!(broker::share::manager: SharePartitionManager, id_partitions);
paths!(broker::share::partition:
    AckBatch, AckError, AcquireRequest, Acquired, FetchedBatch, Limits, Plan, RecordState, SharePartition,
);
paths!(broker::share::partition::RecordState: Acknowledged, Acquired, Archived, Available);
paths!(broker::share::persister: Outcomes, Persister);
paths!(broker::share::session:
    FINAL_EPOCH, FetchSession, INITIAL_EPOCH, IdPartition, OpenedSession, SessionKey, ShareSessions,
);
paths!(broker::shutdown: Shutdown, ShutdownSignal);
paths!(broker::token: NewToken, Tokens, expire_tokens);
paths!(broker::txn:
    NodeServices, TransactionConfig, TransactionCoordinator, TransactionServices, Verification, begin_verification,
    config, coordinator, records, shard, state,
);
paths!(broker::txn::Verification: Add, Verify, VerifyAbortable);
paths!(broker::txn::config: TransactionConfig);
paths!(broker::txn::coordinator: TransactionCoordinator);
paths!(broker::txn::records: Record, TxnRecordError);
paths!(broker::txn::records::TxnRecordError: Malformed, UnknownState);
paths!(broker::txn::shard: DecidedTransaction, EndRequest, Filter, InitRequest, Shard, Turn);
paths!(broker::txn::state:
    EPOCH_BUMP_VERSION, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, ProducerIdAndEpoch, TransactionMetadata, TransactionState,
    TxnError,
);
paths!(broker::txn::state::TransactionState:
    CompleteAbort, CompleteCommit, Dead, Empty, Ongoing, PrepareAbort, PrepareCommit, PrepareEpochFence,
);
paths!(broker::txn::state::TxnError: Api, NeedsProducerId);

methods!(broker::Cluster:
    active_controller, api_faults, bootstrap_servers, builder, data_dir, faults, ignored_configs, kill, kill_node,
    maintain, node, nodes, restart_node, schema_registry_url, serve_control, state, stop, stop_node,
);
methods!(broker::ClusterBuilder:
    as_version, log_to_stderr, nodes, schema_registry, schema_registry_with, start, topic_with, verbose,
);
methods!(broker::Node:
    advertised, api_faults, as_version, authorizer, auto_create_topic, checkpoint_log_starts, clock, config,
    connections, controller, create_topic, fetch_sessions, groups, id, image, log, loggers, next_producer_id, now_ms,
    quorum, quotas, replicas, request_memory, roles, shares, shutdown_signal, tokens, transactions,
);
methods!(broker::Release: feature_level, versions);
methods!(broker::RequestContext:
    authorization_error, authorize, authorized_operations, check_feature, check_token_request, client_host, client_id,
    close_connection, cluster_authorized_operations, image, is_closing, is_response_suppressed, leader, may,
    may_write_any_topic, new, principal, quota_client, record_mutation, release_memory, replicas, suppress_response,
    throttle, throttle_ms, with_body_bytes, with_memory,
);
methods!(broker::acl::Acl: is_known);
methods!(broker::acl::AclFilter: is_known, matches);
methods!(broker::acl::AclsImage: add, contains, contains_id, is_empty, iter, matching, of_type, remove);
methods!(broker::acl::Authorizer: is_allowed, is_allowed_on_any, new);
methods!(broker::api_faults::ApiFault: new);
methods!(broker::api_faults::ApiFaults: add, all, clear);
methods!(broker::clock::Clock: now_ms, steady_ms, step);
methods!(broker::config::BrokerConfig:
    bool, controller_endpoint, controller_listener, controller_protocol, dynamic_broker, dynamic_default, endpoints,
    f64, find, i32, i64, inter_broker_listener, is_controller_listener, is_cordoned, is_set, list, log_dirs,
    log_flush_interval_ms, log_retention_ms, log_roll_jitter_ms, log_roll_ms, new, node_id, opt_i64, protocol_of,
    quorum_bootstrap_servers, quorum_voters, static_props, str, unknown_keys, value, with_dynamic, with_static,
);
methods!(broker::config::ConfigDef: defines, get, keys);
methods!(broker::config::ConfigKey: is_sensitive, parse);
methods!(broker::config::Key: checked, name);
methods!(broker::config::SecurityProtocol: ALL, by_id, by_name, is_sasl, is_tls, name, new);
methods!(broker::config::def::ConfigType: code);
methods!(broker::config::topic::TopicConfig: bool, i64, log_config, min_insync_replicas, text, value, value_of);
methods!(broker::config::topic::TopicKey: checked);
methods!(broker::connection::ConnectionError: is_disconnect);
methods!(broker::control::Answer: to_json);
methods!(broker::controller::Controller:
    alter_partition, assign_directories, balance_leaders, begin_term, elect_leader, fence_silent_brokers, heartbeat,
    new, quorum, reassign, register_broker, suspects, unregister_broker,
);
methods!(broker::coordinator::CoordinatorTopic: groups, share_states, transactions);
methods!(broker::group::GroupCoordinator:
    alter_share_group_offsets, begin_share_state_deletion, commit_offsets, commit_transactional_offsets,
    complete_transaction, config, consumer_group_heartbeat, delete_group, delete_offsets, end_share_state_deletion,
    expire_offsets, heartbeat, join_group, leave_group, led_partitions, list_groups, new, on_metadata_changed,
    partition_for, report_share_initialization, run, share_group_heartbeat, share_state_partitions,
    streams_group_heartbeat, sync_group,
);
methods!(broker::group::classic::ClassicGroup:
    from_record, generation_id, group_id, has_pending_members, heartbeat, is_empty, is_simple, is_subscribed_to, join,
    leave, members, new, next_deadline_ms, on_loaded, on_timeout, protocol_name, protocol_type, state, state_since_ms,
    subscribed_topics, sync, uses_consumer_protocol, validate_delete, validate_offset_commit, validate_offset_delete,
    validate_transactional_offset_commit,
);
methods!(broker::group::classic::ClassicMember: awaiting_join, awaiting_sync, metadata);
methods!(broker::group::classic::State: name);
methods!(broker::group::consumer::Assignor: assign, from_name, name);
methods!(broker::group::consumer::ConsumerGroup:
    assignor, downgrade, epoch, from_classic, group_id, heartbeat, heartbeat_classic, is_empty, is_subscribed_to,
    join_classic, leave_classic, members, new, next_deadline_ms, on_loaded, on_timeout, state, sync_classic, target,
    target_epoch, to_classic, validate_offset_fetch, validate_transactional_offset_commit,
);
methods!(broker::group::consumer::ConsumerMember: classic);
methods!(broker::group::consumer::HeartbeatRequest: validate);
methods!(broker::group::consumer::State: name);
methods!(broker::group::consumer::TopicsVersion: of);
methods!(broker::group::consumer::records::ConsumerRecord: decode, encode);
methods!(broker::group::offsets::Offsets: count, get, group_ids, of_group, replay);
methods!(broker::group::records::OffsetAndMetadata: is_expired);
methods!(broker::group::records::Record: decode, encode, group_id);
methods!(broker::group::shard::Group: protocol_type, state_name, type_name);
methods!(broker::group::shard::Shard:
    abandon, commit_offsets, commit_transactional_offsets, consumer_heartbeat, delete_group, delete_offsets,
    end_transaction, expire_offsets, group, groups, has_pending_offset, heartbeat, join, leave, list, next_deadline_ms,
    offsets, on_loaded, on_timeout, on_topics_deleted, replay, replay_with_producer, sync,
);
methods!(broker::group::share::ShareGroup:
    alter_offsets, begin_deletion, cancel_initializing, end_deletion, epoch, group_id, heartbeat,
    initialized_partitions, is_empty, is_subscribed_to, known_partitions, mark_initialized, members, new,
    next_deadline_ms, on_loaded, on_timeout, on_topics_deleted, state_name, target_epoch,
);
methods!(broker::group::share::ShareHeartbeat: validate);
methods!(broker::group::share::records::ShareRecord: decode, encode, is_tombstone);
methods!(broker::group::streams::StreamsGroup:
    epoch, group_id, heartbeat, is_empty, is_subscribed_to, members, new, next_deadline_ms, on_loaded, on_timeout,
    state_name, target, target_epoch, topology, validate_offset_commit, validate_offset_fetch,
    validate_transactional_offset_commit,
);
methods!(broker::group::streams::StreamsHeartbeat: validate);
methods!(broker::group::streams::records::StreamsRecord: decode, encode, is_tombstone);
methods!(broker::group::streams::tasks::TaskSet: all, from_wire, is_empty, roles);
methods!(broker::link::Dialer: with_security);
methods!(broker::link::Faults: all, get, heal, heal_node, set);
methods!(broker::link::Link: close, faults, is_gone, new);
methods!(broker::link::LinkError: is_connection_refused);
methods!(broker::link::Peer: controller);
methods!(broker::listener::Listener: bind, local_addr, run, secure);
methods!(broker::metadata::MetadataImage: apply, config, has_elr, live_brokers, partition, topic, topic_by_id);
methods!(broker::metadata::MetadataRecord: decode, encode);
methods!(broker::metadata::PartitionImage: is_reassigning);
methods!(broker::metadata::RequestError: text);
methods!(broker::metadata::configs::Op: from_wire);
methods!(broker::metadata::image::BrokerImage: accepts_partitions, is_active, listener, log_dir);
methods!(broker::metadata::quorum::Quorum: dynamic, write);
methods!(broker::metadata::quorum::Voter: endpoint, key, new, supports);
methods!(broker::metadata::record::BrokerRegistrationChange: to_wire, version);
methods!(broker::metadata::record::DelegationTokenRecord: involves, is_expired, to_wire);
methods!(broker::metadata::record::PartitionChange: to_wire);
methods!(broker::metadata::record::PartitionRecord: to_wire);
methods!(broker::metadata::record::RegisterBroker: to_wire);
methods!(broker::metadata::record::RegisterController: to_wire);
methods!(broker::metadata::record::ScramCredentialRecord: to_wire);
methods!(broker::node::Roles: of);
methods!(broker::quota::Quotas: admit, has_limit, max_fetch_bytes, new, record, record_mutations, undo_record);
methods!(broker::quota::rate::SampledRate: excess_ms, is_idle, rate, record, throttle_ms, window_ms);
methods!(broker::quota::rate::TokenBucket: take, throttle_ms);
methods!(broker::raft::RaftNode:
    add_voter, address, begin_adding, campaign, check_epoch, check_upgrade, close, cluster_id, dynamic_voters,
    has_failed, image, install_snapshot, is_active, is_ready, is_voter, is_voter_key, kraft_version, learn_address,
    local_voter, log_end, me, observe, on_begin_epoch, on_end_epoch, on_end_epoch_response, on_fetched,
    on_leader_unreachable, on_snapshot_part, on_vote_request, on_vote_response, open, prepare_metadata, progress,
    remove_voter, request_for, resign, serve_fetch, serve_snapshot, status, subscribe, successors, tick, timeouts,
    update_voter, upgrade, vote_request, voters, watch,
);
methods!(broker::raft::node::Status: has_caught_up);
methods!(broker::raft::state::Raft:
    advance_high_watermark, campaign, check_leader, deadline_ms, election, epoch, high_watermark, is_caught_up,
    is_leader, is_removed_leader, is_voter, is_voter_key, leader_id, new, observe, on_begin_epoch, on_end_epoch,
    on_end_epoch_response, on_fetch, on_fetched, on_leader_unreachable, on_vote_request, on_vote_response, progress,
    request_for, resign, set_voters, successors, tick, voters, voters_offset,
);
methods!(broker::replica::Partition:
    append_marker, begin_verification, check_isr, check_leader_epoch, committed, deleted, fetch_position, future,
    future_state, health, is_leader, is_replicated, leader, leader_epoch, leadership, log, maintenance_lock, new,
    on_follower_fetch, on_isr_outcome, promote, propose_isr, replicate, restart_at, set_leadership, set_rules, take_log,
    wake, watch, write_marker,
);
methods!(broker::replica::ReplicaManager:
    apply, can_open_files, check_open_files, close, dirs, dirs_changed, health, leader, move_to, new, partition,
    partitions, placement_changed, rename_stray_dirs, resume_moves, throttles,
);
methods!(broker::replica::Waiter: changed, new, wake);
methods!(broker::replica::dir_health::DirHealth: failure, path);
methods!(broker::replica::fetch::PartitionData: error, is_empty, len);
methods!(broker::replica::fetch_session::FetchSessions: close, forget, new, open);
methods!(broker::replica::preferred::Reader: new, redirect);
methods!(broker::replica::throttle::Throttle: pause, record);
methods!(broker::replica::throttle::Throttles: configure);
methods!(broker::share::GroupSettings: of, with_renewal);
methods!(broker::share::SharePartitionManager:
    acknowledge, close_session, coordinator, delete_states, ensure_state_topic, fetch, new, on_connection_closed,
    on_metadata_changed, persister, release, reset_states, run, sessions, unload,
);
methods!(broker::share::coordinator::ShareCoordinator:
    delete, delete_topics, initialize, new, on_leadership_changed, partition_for, partition_for_name, prune, read,
    snapshot_cold_partitions, summary, write,
);
methods!(broker::share::partition::AckBatch: validate_all);
methods!(broker::share::partition::Plan: frees_records, is_empty);
methods!(broker::share::partition::SharePartition:
    acknowledge, acquire, apply, can_acquire, end_offset, expire, move_start_to, new, next_deadline_ms,
    next_fetch_offset, release, start_offset, write_for,
);
methods!(broker::share::persister::Persister: coordinator, delete, initialize, new, read, summaries, write);
methods!(broker::share::session::ShareSessions: acknowledge, close, close_connection, has_group, new, open);
methods!(broker::shutdown::Shutdown: begin, signal);
methods!(broker::shutdown::ShutdownSignal: begun, has_begun);
methods!(broker::token::Tokens: create, expire, hmac, new, password, renew);
methods!(broker::txn::TransactionCoordinator:
    abort_timed_out, add_partitions, describe, end, expire_ids, init_producer_id, list, new, on_leadership_changed,
    partition_for, run, verify_partitions,
);
methods!(broker::txn::Verification: of_produce, of_txn_offset_commit, supports_epoch_bump);
methods!(broker::txn::records::Record: decode, encode);
methods!(broker::txn::shard::Shard:
    abort_timed_out, add_partitions, complete, end, expire, get, init_producer_id, list, on_loaded, replay, timed_out,
    verify_partitions,
);
methods!(broker::txn::shard::Turn: new);
methods!(broker::txn::state::TransactionMetadata:
    add_partitions, complete, increment_epoch, is_epoch_exhausted, matches_producer, new, prepare_v1, prepare_v2,
    producer, rotate_producer_id,
);
methods!(broker::txn::state::TransactionState: ALL, from_id, from_name, is_ending, may_expire, name);
