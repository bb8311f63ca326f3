paths!(kt: TopicPartition, broker, cli, client, internal_topic, log, record, wire);
paths!(kt::broker:
    Cluster, ClusterBuilder, Maintained, Maintenance, NewTopic, Node, Release, RequestContext, acl, api, cluster,
    config, connection, group, listener, metadata, node, quota, release, replica, request, share, token, txn,
);
paths!(kt::broker::Maintenance: Compact, Retain);
paths!(kt::broker::acl: Acl, AclFilter, AclsImage, Authorizer, authorizer, binding, image, manage);
paths!(kt::broker::acl::authorizer: Authorizer, Requester, STANDARD_AUTHORIZER, resource_type_name);
paths!(kt::broker::acl::binding:
    Acl, AclFilter, CLUSTER_NAME, WILDCARD, WILDCARD_PRINCIPAL, operation, pattern_type, permission, resource_type,
);
paths!(kt::broker::acl::binding::operation: ALL, ANY, LAST);
paths!(kt::broker::acl::binding::pattern_type: ANY, LITERAL, MATCH, PREFIXED);
paths!(kt::broker::acl::binding::permission: ALLOW, ANY, DENY);
paths!(kt::broker::acl::binding::resource_type: ANY, CLUSTER, DELEGATION_TOKEN, GROUP, TOPIC, TRANSACTIONAL_ID, USER);
paths!(kt::broker::acl::image: AclsImage);
paths!(kt::broker::acl::manage: create, delete, validate);
paths!(kt::broker::api: Api, Dispatch, TABLE, dispatch, shared);
paths!(kt::broker::api::Dispatch: Response, Unsupported);
paths!(kt::broker::api::shared:
    TOPIC_IDS_IN_OFFSETS, altered_resource, broker_ids, check_acls_changeable, describe_group, error_fields,
    fenced_since, may_describe_all, principal_parts, raw_ids, resolve_topic, text, topic_name,
);
paths!(kt::broker::cluster: Cluster, ClusterBuilder);
paths!(kt::broker::config:
    BROKER_CONFIGS, BrokerConfig, ConfigDef, ConfigError, ConfigKey, EMBEDDED_DEFAULTS, Endpoint, GROUP_CONFIGS, Props,
    SecurityProtocol, TOPIC_CONFIGS, Value, def, describe, dynamic_keys, listeners, properties, topic,
);
paths!(kt::broker::config::SecurityProtocol: Plaintext, SaslPlaintext, SaslSsl, Ssl);
paths!(kt::broker::config::Value: Boolean, Double, List, Null, Number, Text);
paths!(kt::broker::config::def:
    ConfigDef, ConfigError, ConfigKey, ConfigType, Importance, Valid, Value, java_double, split_list,
);
paths!(kt::broker::config::def::ConfigType: Boolean, Class, Double, Int, List, Long, Password, Short, String);
paths!(kt::broker::config::def::Importance: High, Low, Medium);
paths!(kt::broker::config::def::Valid:
    Any, AtLeast, Between, BetweenOr, Fraction, ListOf, NonEmpty, OffsetReset, OneOf, OneOfAnyCase, ThrottledReplicas,
);
paths!(kt::broker::config::describe:
    Entry, Source, Synonym, broker, client_metrics, default_broker, group, shown, topic,
);
paths!(kt::broker::config::describe::Source:
    Broker, BrokerLogger, ClientMetrics, Default, DefaultBroker, Group, StaticBroker, Topic,
);
paths!(kt::broker::config::dynamic_keys: CLUSTER_WIDE, PER_BROKER, is_dynamic);
paths!(kt::broker::config::listeners: Endpoint, SecurityProtocol);
paths!(kt::broker::config::properties: parse);
paths!(kt::broker::config::topic: SYNONYMS, TopicConfig, synonyms);
paths!(kt::broker::connection: ConnectionError, serve);
paths!(kt::broker::connection::ConnectionError: Frame, Io, Protocol);
paths!(kt::broker::group:
    GroupCoordinator, GroupCoordinatorConfig, GroupError, classic, config, consumer, coordinator, offsets, records,
    shard, share, streams,
);
paths!(kt::broker::group::classic:
    CONSUMER_PROTOCOL_TYPE, ClassicGroup, ClassicMember, JoinRequest, Protocol, State, SyncRequest,
);
paths!(kt::broker::group::classic::State: CompletingRebalance, Dead, Empty, PreparingRebalance, Stable);
paths!(kt::broker::group::config: GroupCoordinatorConfig);
paths!(kt::broker::group::consumer:
    ALL_TOPICS, Assignment, Assignor, ClusterView, ConsumerGroup, ConsumerMember, Downgrade, EmptyCluster,
    EpochAssignment, HeartbeatAnswer, HeartbeatRequest, JOIN_EPOCH, LEAVE_EPOCH, LEAVE_STATIC_EPOCH, MemberState, State,
    TopicsMark, records,
);
paths!(kt::broker::group::consumer::Assignor: Range, Uniform);
paths!(kt::broker::group::consumer::Downgrade: Rebalance);
paths!(kt::broker::group::consumer::MemberState: Stable, UnreleasedPartitions, UnrevokedPartitions);
paths!(kt::broker::group::consumer::State: Assigning, Empty, Reconciling, Stable);
paths!(kt::broker::group::consumer::records:
    ClassicMetadata, ConsumerRecord, CurrentAssignment, EpochPartitions, GroupEpoch, MemberMetadata, ResolvedRegex,
    TargetAssignmentEpoch, TopicIdPartitions,
);
paths!(kt::broker::group::consumer::records::ConsumerRecord:
    CurrentAssignment, GroupMetadata, Member, PartitionMetadataTombstone, RegularExpression, TargetAssignmentMember,
    TargetAssignmentMetadata,
);
paths!(kt::broker::group::coordinator: Clock, Entry, GroupCoordinator, KeyValue, partition_for);
paths!(kt::broker::group::coordinator::Entry: EndOfTransaction, Record);
paths!(kt::broker::group::offsets: OffsetCommit, Offsets, PartitionCommit, RetentionStart, TopicOffsets);
paths!(kt::broker::group::offsets::RetentionStart: At, Commit);
paths!(kt::broker::group::records: GroupMetadataValue, MemberMetadata, OffsetAndMetadata, Record);
paths!(kt::broker::group::records::Record: Consumer, GroupMetadata, OffsetCommit, Share, Streams);
paths!(kt::broker::group::shard: Group, ListedGroup, Shard);
paths!(kt::broker::group::shard::Group: Classic, Consumer, Share, Streams);
paths!(kt::broker::group::share:
    ASSIGNOR_NAME, NamedAssignment, SHARE_PROTOCOL_TYPE, ShareGroup, ShareHeartbeat, ShareHeartbeatAnswer, ShareMember,
    offsets, records, service,
);
paths!(kt::broker::group::share::records:
    NamedPartitions, ShareCurrentAssignment, ShareGroupEpoch, ShareMemberMetadata, ShareRecord, StatePartitions,
);
paths!(kt::broker::group::share::records::ShareRecord:
    CurrentAssignment, GroupMetadata, Member, StatePartitions, TargetAssignmentMember, TargetAssignmentMetadata,
);
paths!(kt::broker::group::streams:
    STREAMS_PROTOCOL_TYPE, StreamsGroup, StreamsHeartbeat, StreamsHeartbeatAnswer, StreamsMember, records, service,
    tasks, topology,
);
paths!(kt::broker::group::streams::records: StreamsRecord);
paths!(kt::broker::group::streams::records::StreamsRecord:
    CurrentAssignment, GroupMetadata, Member, TargetAssignmentMember, TargetAssignmentMetadata, Topology,
);
paths!(kt::broker::group::streams::tasks: TaskSet, Tasks, contains, count, each, from_wire, insert, split, to_wire);
paths!(kt::broker::group::streams::topology:
    Configured, INCORRECTLY_PARTITIONED_TOPICS, InternalTopic, MISSING_INTERNAL_TOPICS, MISSING_SOURCE_TOPICS,
    SHUTDOWN_APPLICATION, STALE_TOPOLOGY, configure,
);
paths!(kt::broker::listener: Connections, Listener, Permit);
paths!(kt::broker::metadata:
    ApiError, MetadataImage, MetadataRecord, PartitionImage, TopicImage, bootstrap, config_rules, configs, controller,
    image, names, reassign, record, topics,
);
paths!(kt::broker::metadata::MetadataRecord:
    AbortTransaction, AccessControlEntry, BeginTransaction, BrokerRegistrationChange, ClientQuota, Config,
    DelegationToken, EndTransaction, FeatureLevel, NoOp, Other, Partition, PartitionChange, ProducerIds, RegisterBroker,
    RemoveAccessControlEntry, RemoveDelegationToken, RemoveTopic, RemoveUserScramCredential, Topic, UnregisterBroker,
    UserScramCredential,
);
paths!(kt::broker::metadata::bootstrap: FEATURES, KRAFT_VERSION);
paths!(kt::broker::metadata::config_rules:
    CLIENT_METRICS_CONFIGS, REPLICATION_QUOTAS, validate_broker, validate_client_metrics, validate_group,
    validate_topic,
);
paths!(kt::broker::metadata::configs: Op, Resource, incremental, replace);
paths!(kt::broker::metadata::configs::Op: Append, Delete, Set, Subtract);
paths!(kt::broker::metadata::controller: ApiError);
paths!(kt::broker::metadata::image:
    BrokerImage, MetadataImage, PartitionImage, QuotaEntity, ScramKey, TopicImage, normalized, resource_type,
);
paths!(kt::broker::metadata::image::resource_type: BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP, TOPIC);
paths!(kt::broker::metadata::names:
    CLUSTER_METADATA, GROUP_METADATA, SHARE_GROUP_STATE, TRANSACTION_STATE, check_collision, is_internal, validate,
);
paths!(kt::broker::metadata::reassign: Target);
paths!(kt::broker::metadata::record:
    DelegationTokenRecord, EndPoint, MetadataRecord, MetadataRecordError, PartitionChange, PartitionRecord,
    RegisterBroker, ScramCredentialRecord,
);
paths!(kt::broker::metadata::topics: Growth, NewTopic, PlannedTopic, check_replicas, check_total, create, new_topic_id);
paths!(kt::broker::node: Node, NodeOptions);
paths!(kt::broker::quota: Client, Kind, Quotas, entity, rate, throttle);
paths!(kt::broker::quota::Kind: Fetch, Produce, Request);
paths!(kt::broker::quota::entity: ClientQuotas, Limit, connection_limit, limit);
paths!(kt::broker::quota::rate: SampledRate, TokenBucket, Windows);
paths!(kt::broker::quota::throttle: Timed, position);
paths!(kt::broker::release: Release);
paths!(kt::broker::replica:
    Partition, ReplicaManager, TxnMarker, TxnProducer, Waiter, dir_health, fetch, fetch_session, manager, partition,
    waiters,
);
paths!(kt::broker::replica::dir_health: DirHealth, DiskFailure);
paths!(kt::broker::replica::fetch: FetchParams, Isolation, PartitionData, PartitionFetch, fetch);
paths!(kt::broker::replica::fetch::Isolation: Committed, HighWatermark, LogEnd);
paths!(kt::broker::replica::fetch_session:
    FetchSessions, INVALID_SESSION_ID, SessionContext, SessionKey, SessionPartition, SessionRequest,
);
paths!(kt::broker::replica::manager: Closed, LogDir, ReplicaManager);
paths!(kt::broker::replica::partition: AppendError, FutureLog, FutureState, Leadership, Partition);
paths!(kt::broker::replica::waiters: Waiter);
paths!(kt::broker::request: ANONYMOUS, ConnectionInfo, Operation, RequestContext, Resource);
paths!(kt::broker::request::Operation:
    All, Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs, DescribeTokens,
    IdempotentWrite, Read, TwoPhaseCommit, Write,
);
paths!(kt::broker::request::Resource: Cluster, DelegationToken, Group, Topic, TransactionalId, User);
paths!(kt::broker::share: GroupSettings, SharePartitionManager, coordinator, fetch, manager, partition, session);
paths!(kt::broker::share::coordinator: ShareCoordinator, ShareKey, ShareState, StateBatch, StateWrite);
paths!(kt::broker::share::fetch: ShareFetch, ShareFetched);
paths!(kt::broker::share::manager: SharePartitionManager);
paths!(kt::broker::share::partition:
    AckBatch, AckError, Acquire, Acquired, FetchedBatch, Limits, Plan, RecordState, SharePartition,
);
paths!(kt::broker::share::partition::RecordState: Acknowledged, Acquired, Archived, Available);
paths!(kt::broker::share::session:
    FINAL_EPOCH, FetchSession, INITIAL_EPOCH, IdPartition, Opened, SessionKey, ShareSessions,
);
paths!(kt::broker::token: NewToken, Tokens, sweep);
paths!(kt::broker::txn:
    TransactionConfig, TransactionCoordinator, Verification, begin_verification, config, coordinator, records, shard,
    state,
);
paths!(kt::broker::txn::Verification: Add, Verify, VerifyAbortable);
paths!(kt::broker::txn::config: TransactionConfig);
paths!(kt::broker::txn::coordinator: TransactionCoordinator);
paths!(kt::broker::txn::records: Record);
paths!(kt::broker::txn::shard: EndRequest, Ending, Filter, InitRequest, Shard, Turn);
paths!(kt::broker::txn::state:
    EPOCH_BUMP_VERSION, NO_PRODUCER_EPOCH, NO_PRODUCER_ID, ProducerIdAndEpoch, TransactionMetadata, TransactionState,
    TxnError,
);
paths!(kt::broker::txn::state::TransactionState:
    CompleteAbort, CompleteCommit, Dead, Empty, Ongoing, PrepareAbort, PrepareCommit, PrepareEpochFence,
);
paths!(kt::broker::txn::state::TxnError: Api, NeedsProducerId);
paths!(kt::cli:
    CliError, CliResult, Manner, Opt, Parsed, Tool, Ui, argv, broker, broker_api_versions, broker_ctl, compat, configs,
    connect, console_consumer, console_producer, consumer_groups, context, delete_records, dev, dump_log, error,
    generate, get_offsets, groups, install_links, log_dirs, main, multicall, native, perf_test, ready,
    reassign_partitions, server_start, table, tool, topics, tour, ui, verifiable_consumer, verifiable_events,
    verifiable_producer,
);
paths!(kt::cli::CliError: Exit, Failed, Io, Usage);
paths!(kt::cli::Manner: Kt, Script);
paths!(kt::cli::argv: SecretAt, hide_secrets, of_clients);
paths!(kt::cli::broker: Args, ClusterArgs, parse_overrides, read_properties, run, serve, start);
paths!(kt::cli::broker_api_versions: TOOL);
paths!(kt::cli::broker_ctl: Args, run);
paths!(kt::cli::compat:
    argparse, date_format, deserialize, help, jackson, java, java_hash, java_pattern, java_regex, key_values, opts, re2,
    time,
);
paths!(kt::cli::compat::argparse: Namespace, Spec);
paths!(kt::cli::compat::date_format: JavaDateFormat);
paths!(kt::cli::compat::deserialize: Deserializer, java_double, java_float);
paths!(kt::cli::compat::deserialize::Deserializer:
    Boolean, ByteArray, ByteBuffer, Bytes, Double, Float, Integer, Long, Short, String, Uuid, Void,
);
paths!(kt::cli::compat::help: options, write);
paths!(kt::cli::compat::jackson: JsonError, parse);
paths!(kt::cli::compat::java: base64_url_decode, parse_double, parse_int, parse_uuid, split);
paths!(kt::cli::compat::java_hash: JavaHash, hash_map_order, hash_map_order_from);
paths!(kt::cli::compat::java_pattern: translate);
paths!(kt::cli::compat::java_regex: JavaRegex, JavaSplit, TopicFilter, is_internal);
paths!(kt::cli::compat::key_values: merge, parse);
paths!(kt::cli::compat::opts: Arity, COMMON, Opt, OptError, Parsed, parse);
paths!(kt::cli::compat::opts::Arity: Flag, Optional, Required);
paths!(kt::cli::compat::opts::OptError:
    Ambiguous, CannotParse, MissingArgument, MissingRequired, Multiple, Unavailable, Unrecognized,
);
paths!(kt::cli::compat::re2: check);
paths!(kt::cli::compat::time: java_date_time, java_duration_ms, parse_duration, parse_time, short_duration);
paths!(kt::cli::configs: TOOL);
paths!(kt::cli::connect: BOOTSTRAP_VARIABLE, DEFAULT_BOOTSTRAP_SERVER, Given, Target, log_authentication, warn_unused);
paths!(kt::cli::console_consumer: TOOL, coordinator, filter, formatter, options);
paths!(kt::cli::console_consumer::coordinator: Coordinator);
paths!(kt::cli::console_consumer::coordinator::Coordinator:
    GroupMetadata, Offsets, ShareGroup, ShareGroupState, TransactionLog,
);
paths!(kt::cli::console_consumer::filter: Filter);
paths!(kt::cli::console_consumer::formatter: DefaultFormatter, FormatError, Received, Timestamp);
paths!(kt::cli::console_consumer::formatter::FormatError: Data, Io);
paths!(kt::cli::console_consumer::formatter::Timestamp: Create, LogAppend, None);
paths!(kt::cli::console_consumer::options: DEFAULT_FORMATTER, Start, check, consumer_props, formatter_props, start);
paths!(kt::cli::console_consumer::options::Start: Earliest, Latest, Offset);
paths!(kt::cli::console_producer: TOOL, lines, options, reader);
paths!(kt::cli::console_producer::lines: JavaLines);
paths!(kt::cli::console_producer::options: LINE_READER, check, producer_props, reader_props, validate_bootstrap);
paths!(kt::cli::console_producer::reader: Headers, LineReader, Record);
paths!(kt::cli::consumer_groups: TOOL);
paths!(kt::cli::context: Command, Context, Contexts, run);
paths!(kt::cli::context::Command: List, Show, Use);
paths!(kt::cli::delete_records: TOOL);
paths!(kt::cli::dev: Args, run);
paths!(kt::cli::dump_log: TOOL);
paths!(kt::cli::error: CliError, CliResult);
paths!(kt::cli::generate: add_tool, run);
paths!(kt::cli::get_offsets: TOOL);
paths!(kt::cli::groups: TOOL);
paths!(kt::cli::install_links: Args, run);
paths!(kt::cli::log_dirs: TOOL);
paths!(kt::cli::multicall: KAFKA_VERSION, TOOLS, main, print_help);
paths!(kt::cli::native: command, run);
paths!(kt::cli::perf_test:
    compare, consumer, consumer_beyond, e2e_latency, keys, producer, producer_beyond, producer_options, recorder,
    report, share_consumer, stats, summary,
);
paths!(kt::cli::perf_test::compare: Args, run);
paths!(kt::cli::perf_test::consumer: TOOL);
paths!(kt::cli::perf_test::consumer_beyond: Beyond, CLIENTS_OPT, DURATION_OPT);
paths!(kt::cli::perf_test::e2e_latency: TOOL);
paths!(kt::cli::perf_test::keys: Keys);
paths!(kt::cli::perf_test::keys::Keys: None, Uniform, Zipf);
paths!(kt::cli::perf_test::producer: TOOL);
paths!(kt::cli::perf_test::producer_beyond: Beyond, CLIENTS_OPT, DURATION_OPT, KEYS_OPT, LATENCY_OPT, run, take);
paths!(kt::cli::perf_test::producer_options: Payload, Plan, SPEC, plan);
paths!(kt::cli::perf_test::producer_options::Payload: Chosen, Monotonic, Random);
paths!(kt::cli::perf_test::recorder: REPORT_OPT, Recorder, float, kafka_text, megabytes);
paths!(kt::cli::perf_test::report: page);
paths!(kt::cli::perf_test::share_consumer: TOOL);
paths!(kt::cli::perf_test::stats: Stats, java_fixed);
paths!(kt::cli::perf_test::summary: FIGURES, Latency, Percentile, Summary, Window);
paths!(kt::cli::ready: Args, run);
paths!(kt::cli::reassign_partitions: TOOL, generate, options, plan);
paths!(kt::cli::reassign_partitions::generate: Broker);
paths!(kt::cli::reassign_partitions::options: Action, action);
paths!(kt::cli::reassign_partitions::options::Action: Cancel, Execute, Generate, List, Verify);
paths!(kt::cli::reassign_partitions::plan:
    ANY, Move, Plan, ReplicaKey, duplicates, format, joined, moves, parse_brokers, parse_topics, replica,
    topic_throttles,
);
paths!(kt::cli::server_start: TOOL);
paths!(kt::cli::table: Sheet);
paths!(kt::cli::tool: Grammar, Line, Running, Tool);
paths!(kt::cli::tool::Grammar: JoptSimple, Own);
paths!(kt::cli::topics: TOOL);
paths!(kt::cli::tour: Args, run);
paths!(kt::cli::ui: Format, Manner, Ui, progress_bytes);
paths!(kt::cli::ui::Format: Csv, Json, Jsonl, Kafka, Table);
paths!(kt::cli::verifiable_consumer: TOOL);
paths!(kt::cli::verifiable_events: Stop, partitions, print, print_bare);
paths!(kt::cli::verifiable_producer: TOOL);
paths!(kt::client:
    AdminError, ApiError, Bootstrap, ClientConfig, ConnectConfig, acked, admin, bulk, cluster, config, config_def,
    config_providers, conn, consume, error, fetch, jaas, librdkafka, oauth, produce, props, record_size, samples,
    security, share, tls, topic_name,
);
paths!(kt::client::Bootstrap: Controllers, FromProps, Servers);
paths!(kt::client::acked: AckedProducer, Report, Reports);
paths!(kt::client::admin:
    AbortTransactionSpec, AclBinding, AclBindingFilter, Admin, AlterConfigOp, ClusterDescription, ConfigEntry,
    ConfigResource, ConfigSource, ConfigSynonym, CreatedTopic, DescribeClusterOptions, DescribeConfigsOptions,
    ElectionType, FeatureMetadata, GroupDescription, GroupListing, GroupListings, GroupOffsets, IsolationLevel, Items,
    ListGroupsOptions, ListTransactionsOptions, LogDirDescription, MemberDescription, NewPartitions, NewTopic, Node,
    OffsetAndMetadata, OffsetInfo, OffsetSpec, OpType, PartitionReassignment, ProducerState, QuorumInfo, QuorumNode,
    QuotaAlteration, QuotaEntity, QuotaFilter, QuotaMatch, RaftVoterEndpoint, ReplicaInfo, ReplicaLogDirInfo,
    ReplicaState, ResourceType, ScramAlteration, ScramMechanism, TopicDescription, TopicListing, TopicPartitionInfo,
    TopicPartitionReplica, TransactionDescription, TransactionListing, UpgradeType, parse_topic_id, topic_id_text,
);
paths!(kt::client::admin::ConfigSource:
    DefaultConfig, DynamicBrokerConfig, DynamicBrokerLoggerConfig, DynamicClientMetricsConfig,
    DynamicDefaultBrokerConfig, DynamicGroupConfig, DynamicTopicConfig, StaticBrokerConfig, Unknown,
);
paths!(kt::client::admin::ElectionType: Preferred, Unclean);
paths!(kt::client::admin::IsolationLevel: ReadCommitted, ReadUncommitted);
paths!(kt::client::admin::OffsetSpec:
    Earliest, EarliestLocal, EarliestPendingUpload, Latest, LatestTiered, MaxTimestamp, Timestamp,
);
paths!(kt::client::admin::OpType: Append, Delete, Set, Subtract);
paths!(kt::client::admin::QuotaMatch: Any, Default, Exact);
paths!(kt::client::admin::ResourceType: Broker, BrokerLogger, ClientMetrics, Group, Topic);
paths!(kt::client::admin::ScramAlteration: Delete, Upsert);
paths!(kt::client::admin::ScramMechanism: Sha256, Sha512);
paths!(kt::client::admin::UpgradeType: SafeDowngrade, UnsafeDowngrade, Upgrade);
paths!(kt::client::bulk: BulkOptions, BulkProducer, Completions, Payloads);
paths!(kt::client::cluster: ANY_VERSION, CallSpec, Cluster, Node, Target, Verdict, View);
paths!(kt::client::cluster::Target: Any, Controller, Node);
paths!(kt::client::cluster::Verdict: Done, Relocate, Retry);
paths!(kt::client::config: Address, Bootstrap, ClientConfig, ConnectConfig, parse_addresses);
paths!(kt::client::config_def: Client, Type, invalid, is_password, list, unknown_keys, validate);
paths!(kt::client::config_def::Type: Bool, Class, Double, Int, List, Long, Password, Short, Str);
paths!(kt::client::config_providers: resolve);
paths!(kt::client::conn: Conn, ConnSecurity, ConnSettings, NodeVersions, Stream);
paths!(kt::client::consume: Consumer, Event, Position, Record);
paths!(kt::client::consume::Event: End, Record);
paths!(kt::client::consume::Position: Earliest, Latest, Offset);
paths!(kt::client::error: AdminError, ApiError);
paths!(kt::client::fetch: Aborted, FetchSettings, FetchStatistics, Fetched, Fetcher, Start, membership);
paths!(kt::client::fetch::Start: Earliest, Latest, Offset);
paths!(kt::client::fetch::membership: Change, Member);
paths!(kt::client::fetch::membership::Change: Assigned, Failed);
paths!(kt::client::jaas: JaasEntry);
paths!(kt::client::librdkafka: Callbacks, DataConfig, DataContext, consumer, producer, statistics);
paths!(kt::client::librdkafka::statistics: INTERVAL_MS, NodeStatistics, Statistics, TopicStatistics);
paths!(kt::client::oauth: Token, TokenSource);
paths!(kt::client::produce: Failed, Outgoing, Producer, error_of, max_block, wait_on_metadata);
paths!(kt::client::props: Properties);
paths!(kt::client::record_size: most, of_value, refusal, too_large, upper_bound);
paths!(kt::client::samples: Samples);
paths!(kt::client::security: Credentials, Security, SecurityProtocol);
paths!(kt::client::security::SecurityProtocol: Plaintext, SaslPlaintext, SaslSsl, Ssl);
paths!(kt::client::share: AcknowledgeType, ShareBatch, ShareConsumer, ShareSettings);
paths!(kt::client::share::AcknowledgeType: Accept, Reject, Release);
paths!(kt::client::tls: TlsMaterial);
paths!(kt::client::topic_name: is_legal);
paths!(kt::internal_topic:
    DecodeError, KeyedError, Schema, control, decode, group, java_utf8, json, keyed, metadata, parse_uuid, remote_log,
    schema, share, txn, uuid_text,
);
paths!(kt::internal_topic::DecodeError: Malformed, Underflow);
paths!(kt::internal_topic::KeyedError: Frame, Message, TooShort, UnknownType);
paths!(kt::internal_topic::control: ControlType, decode_value, end_txn_marker);
paths!(kt::internal_topic::control::ControlType:
    Abort, Commit, KRaftVersion, KRaftVoters, LeaderChange, SnapshotFooter, SnapshotHeader, Unknown,
);
paths!(kt::internal_topic::group: decode_key, decode_value_as_printed, record_type, schemas);
paths!(kt::internal_topic::group::record_type:
    CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT, CONSUMER_GROUP_MEMBER_METADATA, CONSUMER_GROUP_METADATA,
    CONSUMER_GROUP_PARTITION_METADATA, CONSUMER_GROUP_REGULAR_EXPRESSION, CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER,
    CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA, GROUP_METADATA, LEGACY_OFFSET_COMMIT, OFFSET_COMMIT,
    SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT, SHARE_GROUP_MEMBER_METADATA, SHARE_GROUP_METADATA,
    SHARE_GROUP_STATE_PARTITION_METADATA, SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER, SHARE_GROUP_TARGET_ASSIGNMENT_METADATA,
    STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT, STREAMS_GROUP_MEMBER_METADATA, STREAMS_GROUP_METADATA,
    STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER, STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA, STREAMS_GROUP_TOPOLOGY,
);
paths!(kt::internal_topic::java_utf8: append, decode);
paths!(kt::internal_topic::json: java_double, to_text, write, write_string);
paths!(kt::internal_topic::keyed: Key, KeyedError, Versioned, split_version);
paths!(kt::internal_topic::metadata: Record, decode_value, decode_value_as_printed, record_type, schema);
paths!(kt::internal_topic::metadata::record_type:
    ABORT_TRANSACTION, ACCESS_CONTROL_ENTRY, BEGIN_TRANSACTION, BROKER_REGISTRATION_CHANGE, CLEAR_ELR, CLIENT_QUOTA,
    CONFIG, DELEGATION_TOKEN, END_TRANSACTION, FEATURE_LEVEL, FENCE_BROKER, NO_OP, PARTITION, PARTITION_CHANGE,
    PRODUCER_IDS, REGISTER_BROKER, REGISTER_CONTROLLER, REMOVE_ACCESS_CONTROL_ENTRY, REMOVE_DELEGATION_TOKEN,
    REMOVE_TOPIC, REMOVE_USER_SCRAM_CREDENTIAL, TOPIC, UNFENCE_BROKER, UNREGISTER_BROKER, USER_SCRAM_CREDENTIAL,
    ZK_MIGRATION_STATE,
);
paths!(kt::internal_topic::remote_log: decode_value, record_type);
paths!(kt::internal_topic::remote_log::record_type:
    REMOTE_LOG_SEGMENT_METADATA, REMOTE_LOG_SEGMENT_METADATA_SNAPSHOT, REMOTE_LOG_SEGMENT_METADATA_UPDATE,
    REMOTE_PARTITION_DELETE_METADATA,
);
paths!(kt::internal_topic::schema: Schema, control, group, metadata, remote_log, share, txn);
paths!(kt::internal_topic::schema::control:
    END_TXN_MARKER, KRAFT_VERSION_RECORD, LEADER_CHANGE_MESSAGE, SNAPSHOT_FOOTER_RECORD, SNAPSHOT_HEADER_RECORD,
    VOTERS_RECORD,
);
paths!(kt::internal_topic::schema::group:
    CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT_KEY, CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT_VALUE,
    CONSUMER_GROUP_MEMBER_METADATA_KEY, CONSUMER_GROUP_MEMBER_METADATA_VALUE, CONSUMER_GROUP_METADATA_KEY,
    CONSUMER_GROUP_METADATA_VALUE, CONSUMER_GROUP_PARTITION_METADATA_KEY, CONSUMER_GROUP_PARTITION_METADATA_VALUE,
    CONSUMER_GROUP_REGULAR_EXPRESSION_KEY, CONSUMER_GROUP_REGULAR_EXPRESSION_VALUE,
    CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER_KEY, CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER_VALUE,
    CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA_KEY, CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA_VALUE, GROUP_METADATA_KEY,
    GROUP_METADATA_VALUE, LEGACY_OFFSET_COMMIT_KEY, LEGACY_OFFSET_COMMIT_VALUE, OFFSET_COMMIT_KEY, OFFSET_COMMIT_VALUE,
    SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT_KEY, SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT_VALUE,
    SHARE_GROUP_MEMBER_METADATA_KEY, SHARE_GROUP_MEMBER_METADATA_VALUE, SHARE_GROUP_METADATA_KEY,
    SHARE_GROUP_METADATA_VALUE, SHARE_GROUP_STATE_PARTITION_METADATA_KEY, SHARE_GROUP_STATE_PARTITION_METADATA_VALUE,
    SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER_KEY, SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER_VALUE,
    SHARE_GROUP_TARGET_ASSIGNMENT_METADATA_KEY, SHARE_GROUP_TARGET_ASSIGNMENT_METADATA_VALUE,
    STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT_KEY, STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT_VALUE,
    STREAMS_GROUP_MEMBER_METADATA_KEY, STREAMS_GROUP_MEMBER_METADATA_VALUE, STREAMS_GROUP_METADATA_KEY,
    STREAMS_GROUP_METADATA_VALUE, STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER_KEY,
    STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER_VALUE, STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA_KEY,
    STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA_VALUE, STREAMS_GROUP_TOPOLOGY_KEY, STREAMS_GROUP_TOPOLOGY_VALUE,
    record_type,
);
paths!(kt::internal_topic::schema::group::record_type:
    CONSUMER_GROUP_CURRENT_MEMBER_ASSIGNMENT, CONSUMER_GROUP_MEMBER_METADATA, CONSUMER_GROUP_METADATA,
    CONSUMER_GROUP_PARTITION_METADATA, CONSUMER_GROUP_REGULAR_EXPRESSION, CONSUMER_GROUP_TARGET_ASSIGNMENT_MEMBER,
    CONSUMER_GROUP_TARGET_ASSIGNMENT_METADATA, GROUP_METADATA, LEGACY_OFFSET_COMMIT, OFFSET_COMMIT,
    SHARE_GROUP_CURRENT_MEMBER_ASSIGNMENT, SHARE_GROUP_MEMBER_METADATA, SHARE_GROUP_METADATA,
    SHARE_GROUP_STATE_PARTITION_METADATA, SHARE_GROUP_TARGET_ASSIGNMENT_MEMBER, SHARE_GROUP_TARGET_ASSIGNMENT_METADATA,
    STREAMS_GROUP_CURRENT_MEMBER_ASSIGNMENT, STREAMS_GROUP_MEMBER_METADATA, STREAMS_GROUP_METADATA,
    STREAMS_GROUP_TARGET_ASSIGNMENT_MEMBER, STREAMS_GROUP_TARGET_ASSIGNMENT_METADATA, STREAMS_GROUP_TOPOLOGY,
);
paths!(kt::internal_topic::schema::metadata:
    ABORT_TRANSACTION_RECORD, ACCESS_CONTROL_ENTRY_RECORD, BEGIN_TRANSACTION_RECORD, BROKER_REGISTRATION_CHANGE_RECORD,
    CLEAR_ELR_RECORD, CLIENT_QUOTA_RECORD, CONFIG_RECORD, DELEGATION_TOKEN_RECORD, END_TRANSACTION_RECORD,
    FEATURE_LEVEL_RECORD, FENCE_BROKER_RECORD, NO_OP_RECORD, PARTITION_CHANGE_RECORD, PARTITION_RECORD,
    PRODUCER_IDS_RECORD, REGISTER_BROKER_RECORD, REGISTER_CONTROLLER_RECORD, REMOVE_ACCESS_CONTROL_ENTRY_RECORD,
    REMOVE_DELEGATION_TOKEN_RECORD, REMOVE_TOPIC_RECORD, REMOVE_USER_SCRAM_CREDENTIAL_RECORD, TOPIC_RECORD,
    UNFENCE_BROKER_RECORD, UNREGISTER_BROKER_RECORD, USER_SCRAM_CREDENTIAL_RECORD, ZK_MIGRATION_STATE_RECORD,
    record_type,
);
paths!(kt::internal_topic::schema::metadata::record_type:
    ABORT_TRANSACTION, ACCESS_CONTROL_ENTRY, BEGIN_TRANSACTION, BROKER_REGISTRATION_CHANGE, CLEAR_ELR, CLIENT_QUOTA,
    CONFIG, DELEGATION_TOKEN, END_TRANSACTION, FEATURE_LEVEL, FENCE_BROKER, NO_OP, PARTITION, PARTITION_CHANGE,
    PRODUCER_IDS, REGISTER_BROKER, REGISTER_CONTROLLER, REMOVE_ACCESS_CONTROL_ENTRY, REMOVE_DELEGATION_TOKEN,
    REMOVE_TOPIC, REMOVE_USER_SCRAM_CREDENTIAL, TOPIC, UNFENCE_BROKER, UNREGISTER_BROKER, USER_SCRAM_CREDENTIAL,
    ZK_MIGRATION_STATE,
);
paths!(kt::internal_topic::schema::remote_log:
    REMOTE_LOG_SEGMENT_METADATA_RECORD, REMOTE_LOG_SEGMENT_METADATA_SNAPSHOT_RECORD,
    REMOTE_LOG_SEGMENT_METADATA_UPDATE_RECORD, REMOTE_PARTITION_DELETE_METADATA_RECORD, record_type,
);
paths!(kt::internal_topic::schema::remote_log::record_type:
    REMOTE_LOG_SEGMENT_METADATA, REMOTE_LOG_SEGMENT_METADATA_SNAPSHOT, REMOTE_LOG_SEGMENT_METADATA_UPDATE,
    REMOTE_PARTITION_DELETE_METADATA,
);
paths!(kt::internal_topic::schema::share:
    SHARE_SNAPSHOT_KEY, SHARE_SNAPSHOT_VALUE, SHARE_UPDATE_KEY, SHARE_UPDATE_VALUE, record_type,
);
paths!(kt::internal_topic::schema::share::record_type: SHARE_SNAPSHOT, SHARE_UPDATE);
paths!(kt::internal_topic::schema::txn: TRANSACTION_LOG_KEY, TRANSACTION_LOG_VALUE, record_type);
paths!(kt::internal_topic::schema::txn::record_type: TRANSACTION_LOG);
paths!(kt::internal_topic::share: decode_key, decode_value_as_printed, record_type, schemas);
paths!(kt::internal_topic::share::record_type: SHARE_SNAPSHOT, SHARE_UPDATE);
paths!(kt::internal_topic::txn: decode_key, decode_value_as_printed, record_type, schemas);
paths!(kt::internal_topic::txn::record_type: TRANSACTION_LOG);
paths!(kt::log:
    AbortedTxn, ActiveProducer, AppendInfo, AppendOrigin, AppendTerms, Cleaned, CleanerStats, CleaningPlan, EpochEntry,
    FetchData, FileSlice, FirstBatch, FlushJob, LogConfig, LogError, OpenOptions, PartitionLog, TimestampMatch,
    TimestampOffset, VerificationGuard, checkpoint, file_offset, inspect, log_dir, offset_file, producer_snapshot,
);
paths!(kt::log::AppendOrigin: Client, Coordinator, RaftLeader, Replication);
paths!(kt::log::LogError: Api, Corrupt, Io);
paths!(kt::log::checkpoint:
    CLEANER_OFFSET_FILE, LEADER_EPOCH_FILE, LOG_START_OFFSET_FILE, RECOVERY_POINT_FILE, REPLICATION_OFFSET_FILE,
    read_epochs, read_offsets, replace_file, write_epochs, write_offsets,
);
paths!(kt::log::inspect:
    AbortedTxn, BatchCursor, BatchHead, Chunk, FileBatch, Format, IndexEntry, InspectError, LogFile, OffsetIndexFile,
    ProducerEntry, TimeIndexEntry, TimeIndexFile, read_producer_snapshot, read_txn_index,
);
paths!(kt::log::inspect::Format: Default, Legacy);
paths!(kt::log::inspect::InspectError: Corrupt, Io);
paths!(kt::log::log_dir:
    CLEAN_SHUTDOWN_FILE, DELETE_DIR_SUFFIX, DirLock, FUTURE_DIR_SUFFIX, LOCK_FILE, META_PROPERTIES_FILE, MetaProperties,
    PARTITION_METADATA_FILE, PartitionDir, STRAY_DIR_SUFFIX, delete_dir_name, future_dir_name, mark_clean_shutdown,
    partition_dirs, read_partition_metadata, stray_dir_name, take_clean_shutdown, uuid_from_text, uuid_to_text,
    write_partition_metadata,
);
paths!(kt::log::log_dir::PartitionDir: Delete, Future, Live, Stray);
paths!(kt::log::producer_snapshot: SnapshotEntry, read);
paths!(kt::record:
    Batch, BatchHeader, BatchOptions, Batches, Compression, Header, Headers, NO_PARTITION_LEADER_EPOCH,
    NO_PRODUCER_EPOCH, NO_PRODUCER_ID, NO_SEQUENCE, NO_TIMESTAMP, Record, RecordBatchBuilder, RecordError, RecordMeta,
    RecordReader, TimestampType, batch, builder, codec, control, legacy, reader, validate, varint,
);
paths!(kt::record::Compression: Gzip, Lz4, None, Snappy, Zstd);
paths!(kt::record::RecordError: Corrupt, Invalid, UnknownCompression);
paths!(kt::record::TimestampType: CreateTime, LogAppendTime);
paths!(kt::record::batch:
    ATTRIBUTES_OFFSET, Batch, BatchHeader, Batches, LEGACY_OVERHEAD, LOG_OVERHEAD, MAGIC_OFFSET, MIN_RECORD_SIZE,
    RECORD_BATCH_OVERHEAD, TimestampType, batch_size, decrement_sequence, increment_sequence,
);
paths!(kt::record::builder: BatchOptions, RecordBatchBuilder);
paths!(kt::record::codec: Compression);
paths!(kt::record::control: ControlRecordType, EndTxnMarker);
paths!(kt::record::control::ControlRecordType:
    Abort, Commit, KRaftVersion, KRaftVoters, LeaderChange, SnapshotFooter, SnapshotHeader, Unknown,
);
paths!(kt::record::legacy: LegacyBatch, LegacyRecord, LegacyRecords);
paths!(kt::record::legacy::LegacyRecords: Inner, One);
paths!(kt::record::reader: Header, Headers, Record, RecordMeta, RecordReader);
paths!(kt::record::validate: Rejection, Rules, Validated, validate);
paths!(kt::record::varint: read, read_long, read_unsigned, size_of, size_of_long, write, write_long, write_unsigned);
paths!(kt::wire: ErrorCode, api, error, frame, sasl, tls);
paths!(kt::wire::api:
    VersionRange, api_key, client_range, constant_name, layout_version, request_header_version, response_header_version,
    supported_range,
);
paths!(kt::wire::error: ErrorCode);
paths!(kt::wire::frame:
    FrameError, MAX_RESPONSE_BYTES, correlation_id, decode, decode_request_header, decode_response, encode,
    encode_request, encode_response, read_content, read_frame, read_length,
);
paths!(kt::wire::frame::FrameError: Decode, Encode, Io, NegativeLength, TooLarge, UnknownApi);
paths!(kt::wire::sasl:
    MAX_ITERATIONS, MIN_ITERATIONS, OAUTHBEARER_GIVE_UP, SaslError, ScramClient, ScramCredential, ScramMechanism,
    ScramServer, oauthbearer_message, parse_oauthbearer, parse_plain, plain_message, random_text,
);
paths!(kt::wire::tls: ClientAuth, Der, Identity, TlsError, common_name, has_dns_names, server_config, store, subject);
paths!(kt::wire::tls::ClientAuth: None, Requested, Required);
paths!(kt::wire::tls::store: Contents, read);

methods!(kt::broker::Cluster: bootstrap_servers, builder, data_dir, ignored_configs, kill, maintain, node, stop);
methods!(kt::broker::ClusterBuilder: as_version, log_to_stderr, start, topic_with);
methods!(kt::broker::Node:
    advertised, as_version, authorizer, auto_create_topic, checkpoint_log_starts, config, connections, controller,
    fetch_sessions, groups, id, image, log, loggers, next_producer_id, now_ms, quotas, replicas, request_memory, shares,
    shutdown_signal, tokens, transactions,
);
methods!(kt::broker::Release: feature_level, versions);
methods!(kt::broker::RequestContext:
    authorize, authorized_operations, check_token_request, client_host, client_id, close_connection,
    cluster_authorized_operations, image, is_closing, is_response_suppressed, leader, may, new, principal, quota_client,
    record_mutation, release_memory, replicas, suppress_response, throttle, throttle_ms,
);
methods!(kt::broker::acl::Acl: is_known);
methods!(kt::broker::acl::AclFilter: is_known, matches);
methods!(kt::broker::acl::AclsImage: add, contains, contains_id, is_empty, iter, matching, of_type, remove);
methods!(kt::broker::acl::Authorizer: is_allowed, new);
methods!(kt::broker::config::BrokerConfig:
    bool, dynamic_broker, dynamic_default, endpoints, f64, i32, i64, inter_broker_listener, is_cordoned, is_set, list,
    log_dirs, log_flush_interval_ms, log_retention_ms, log_roll_jitter_ms, log_roll_ms, new, node_id, opt_i64, str,
    unknown_keys, value, with_dynamic, with_static,
);
methods!(kt::broker::config::ConfigDef: get, keys);
methods!(kt::broker::config::ConfigKey: is_sensitive, parse);
methods!(kt::broker::config::SecurityProtocol: is_sasl, is_tls);
methods!(kt::broker::config::def::ConfigType: code);
methods!(kt::broker::config::topic::TopicConfig: bool, i64, log_config, text, value);
methods!(kt::broker::connection::ConnectionError: is_disconnect);
methods!(kt::broker::group::GroupCoordinator:
    alter_share_group_offsets, begin_share_state_deletion, commit_offsets, commit_transactional_offsets,
    complete_transaction, config, consumer_group_heartbeat, delete_group, delete_offsets, end_share_state_deletion,
    expire_offsets, heartbeat, join_group, leave_group, led_partitions, list_groups, new, on_metadata_changed,
    partition_for, run, share_group_heartbeat, streams_group_heartbeat, sync_group,
);
methods!(kt::broker::group::classic::ClassicGroup:
    from_record, generation_id, group_id, has_pending_members, heartbeat, is_empty, is_simple, is_subscribed_to, join,
    leave, members, new, next_deadline_ms, on_loaded, protocol_name, protocol_type, state, state_since_ms,
    subscribed_topics, sync, uses_consumer_protocol, validate_delete, validate_offset_commit, validate_offset_delete,
    validate_transactional_offset_commit,
);
methods!(kt::broker::group::classic::ClassicMember: awaiting_join, awaiting_sync, metadata);
methods!(kt::broker::group::classic::State: name);
methods!(kt::broker::group::consumer::Assignor: assign, from_name, name);
methods!(kt::broker::group::consumer::ConsumerGroup:
    assignor, downgrade, epoch, from_classic, group_id, heartbeat, heartbeat_classic, is_empty, is_subscribed_to,
    join_classic, leave_classic, members, new, next_deadline_ms, on_loaded, state, sync_classic, target, target_epoch,
    to_classic, validate_offset_fetch, validate_transactional_offset_commit,
);
methods!(kt::broker::group::consumer::ConsumerMember: classic);
methods!(kt::broker::group::consumer::HeartbeatRequest: validate);
methods!(kt::broker::group::consumer::State: name);
methods!(kt::broker::group::consumer::TopicsMark: of);
methods!(kt::broker::group::consumer::records::ConsumerRecord: decode, encode);
methods!(kt::broker::group::offsets::Offsets: count, get, group_ids, of_group, replay);
methods!(kt::broker::group::records::OffsetAndMetadata: is_expired);
methods!(kt::broker::group::records::Record: decode, encode, group_id);
methods!(kt::broker::group::shard::Group: protocol_type, state_name, type_name);
methods!(kt::broker::group::shard::Shard:
    abandon, commit_offsets, commit_transactional_offsets, consumer_heartbeat, delete_group, delete_offsets,
    end_transaction, expire_offsets, group, groups, has_pending_offset, heartbeat, join, leave, list, next_deadline_ms,
    offsets, on_loaded, on_topics_deleted, replay, sync,
);
methods!(kt::broker::group::share::ShareGroup:
    alter_offsets, begin_deletion, end_deletion, epoch, group_id, heartbeat, initialized_partitions, is_empty,
    is_subscribed_to, known_partitions, members, new, next_deadline_ms, on_loaded, on_topics_deleted, state_name,
    target_epoch,
);
methods!(kt::broker::group::share::ShareHeartbeat: validate);
methods!(kt::broker::group::share::records::ShareRecord: decode, encode, is_tombstone);
methods!(kt::broker::group::streams::StreamsGroup:
    epoch, group_id, heartbeat, is_empty, is_subscribed_to, members, new, next_deadline_ms, on_loaded, state_name,
    target, target_epoch, topology, validate_offset_commit, validate_offset_fetch, validate_transactional_offset_commit,
);
methods!(kt::broker::group::streams::StreamsHeartbeat: validate);
methods!(kt::broker::group::streams::records::StreamsRecord: decode, encode, is_tombstone);
methods!(kt::broker::group::streams::tasks::TaskSet: all, from_wire, is_empty, roles);
methods!(kt::broker::listener::Listener: bind, local_addr, run, secure);
methods!(kt::broker::metadata::ApiError: text);
methods!(kt::broker::metadata::MetadataImage: apply, config, live_brokers, partition, topic, topic_by_id);
methods!(kt::broker::metadata::MetadataRecord: decode, encode);
methods!(kt::broker::metadata::PartitionImage: is_reassigning);
methods!(kt::broker::metadata::configs::Op: from_wire);
methods!(kt::broker::metadata::image::BrokerImage: listener, log_dir);
methods!(kt::broker::metadata::record::DelegationTokenRecord: is_expired);
methods!(kt::broker::quota::Quotas: has_limit, max_fetch_bytes, new, record);
methods!(kt::broker::quota::rate::SampledRate: is_idle, rate, record, throttle_ms, window_ms);
methods!(kt::broker::quota::rate::TokenBucket: take, throttle_ms);
methods!(kt::broker::replica::Partition:
    append_marker, begin_verification, check_leader_epoch, committed, future, future_state, health, is_leader,
    leader_epoch, leadership, log, new, promote, set_leadership, take_log, wake, watch,
);
methods!(kt::broker::replica::ReplicaManager:
    apply, close, dirs, health, leader, move_to, new, partition, partitions, resume_moves,
);
methods!(kt::broker::replica::Waiter: changed, new, wake);
methods!(kt::broker::replica::dir_health::DirHealth: failure, path);
methods!(kt::broker::replica::fetch::PartitionData: error, is_empty, len);
methods!(kt::broker::replica::fetch_session::FetchSessions: close, forget, new, open);
methods!(kt::broker::share::GroupSettings: of, with_renewal);
methods!(kt::broker::share::SharePartitionManager:
    acknowledge, close_session, coordinator, delete_states, fetch, new, on_connection_closed, on_metadata_changed,
    release, run, sessions,
);
methods!(kt::broker::share::coordinator::ShareCoordinator:
    delete, delete_topics, initialize, new, partition_for, partition_for_name, prune, read, snapshot_cold_partitions,
    summary, write,
);
methods!(kt::broker::share::partition::AckBatch: validate_all);
methods!(kt::broker::share::partition::Plan: frees_records, is_empty);
methods!(kt::broker::share::partition::SharePartition:
    acknowledge, acquire, apply, can_acquire, end_offset, expire, new, next_deadline_ms, next_fetch_offset, release,
    start_offset,
);
methods!(kt::broker::share::session::ShareSessions: acknowledge, close, close_connection, has_group, new, open);
methods!(kt::broker::token::Tokens: create, expire, hmac, new, password, renew);
methods!(kt::broker::txn::TransactionCoordinator:
    abort_timed_out, add_partitions, describe, end, expire_ids, init_producer_id, list, new, on_leadership_changed,
    partition_for, run, verify_partitions,
);
methods!(kt::broker::txn::Verification: of_produce, of_txn_offset_commit, supports_epoch_bump);
methods!(kt::broker::txn::records::Record: decode, encode);
methods!(kt::broker::txn::shard::Shard:
    abort_timed_out, add_partitions, complete, end, expire, get, init_producer_id, list, on_loaded, replay, timed_out,
    verify_partitions,
);
methods!(kt::broker::txn::shard::Turn: new);
methods!(kt::broker::txn::state::TransactionMetadata:
    add_partitions, complete, increment_epoch, is_epoch_exhausted, new, prepare_v1, prepare_v2, producer,
);
methods!(kt::broker::txn::state::TransactionState: ALL, from_id, from_name, is_ending, may_expire, name);
methods!(kt::cli::CliError: exit_code);
methods!(kt::cli::Opt: default, deprecated, flag, help, optional, required, short, value);
methods!(kt::cli::Parsed: forbid, given, has, has_value, require, value, values);
methods!(kt::cli::Ui:
    err, err_is_terminal, flush, format, log, out, out_file, out_is_terminal, set_format, stdio, with_streams,
);
methods!(kt::cli::broker::ClusterArgs: in_dir);
methods!(kt::cli::compat::argparse::Namespace: has, value, values);
methods!(kt::cli::compat::argparse::Spec: error, parse);
methods!(kt::cli::compat::date_format::JavaDateFormat: new);
methods!(kt::cli::compat::deserialize::Deserializer: by_class, text);
methods!(kt::cli::compat::java_regex::JavaRegex: matches, new);
methods!(kt::cli::compat::java_regex::JavaSplit: new, scan, split);
methods!(kt::cli::compat::java_regex::TopicFilter: allows, include);
methods!(kt::cli::compat::opts::OptError: exception);
methods!(kt::cli::connect::Target: bootstrap_servers, resolve, resolve_named);
methods!(kt::cli::console_consumer::coordinator::Coordinator: by_class, write);
methods!(kt::cli::console_consumer::filter::Filter: parse, passes);
methods!(kt::cli::console_consumer::formatter::DefaultFormatter: new, write);
methods!(kt::cli::console_producer::reader::LineReader: new, read);
methods!(kt::cli::context::Contexts: load, path, pick);
methods!(kt::cli::perf_test::consumer_beyond::Beyond: of);
methods!(kt::cli::perf_test::keys::Keys: parse);
methods!(kt::cli::perf_test::recorder::Recorder: add, add_latency, finish, new, with_latencies);
methods!(kt::cli::perf_test::stats::Stats: new, record, records, total_line, window_line);
methods!(kt::cli::perf_test::summary::Summary: figure);
methods!(kt::cli::reassign_partitions::plan::Plan: brokers, check, parse, replicas, topics);
methods!(kt::cli::table::Sheet: is_empty, new, print, push);
methods!(kt::cli::verifiable_events::Stop: listen, requested);
methods!(kt::client::ApiError:
    cause, caused_by, chain, check, exception, exception_class, is_authentication, is_retriable, text,
);
methods!(kt::client::ClientConfig: for_admin);
methods!(kt::client::acked::AckedProducer: flush, new, send);
methods!(kt::client::admin::Admin:
    abort_transaction, add_raft_voter, alter_client_quotas, alter_group_offsets, alter_partition_reassignments,
    alter_partition_reassignments_with, alter_replica_log_dirs, alter_user_scram_credentials, api_versions, connect,
    create_acls, create_partitions, create_topics, delete_acls, delete_group_offsets, delete_groups, delete_records,
    delete_topics, describe_acls, describe_classic_groups, describe_client_quotas, describe_cluster, describe_configs,
    describe_consumer_groups, describe_features, describe_log_dirs, describe_metadata_quorum, describe_producers,
    describe_replica_log_dirs, describe_topics, describe_topics_by_id, describe_topics_limited, describe_transactions,
    describe_user_scram_credentials, elect_leaders, fence_producers, incremental_alter_configs, list_config_resources,
    list_group_offsets, list_groups, list_offsets, list_partition_reassignments, list_topics, list_transactions,
    record_times, remove_all_members, remove_raft_voter, supports, timeout, unknown_keys, unregister_broker,
    update_features, uses_controllers, warnings, with_timeout,
);
methods!(kt::client::admin::ConfigEntry: is_default);
methods!(kt::client::admin::ConfigSource: name);
methods!(kt::client::admin::GroupDescription: is_simple_consumer_group);
methods!(kt::client::admin::GroupListing: is_simple_consumer_group);
methods!(kt::client::admin::GroupListings: all);
methods!(kt::client::admin::OffsetAndMetadata: new);
methods!(kt::client::admin::OffsetSpec: timestamp);
methods!(kt::client::admin::QuotaEntity: name);
methods!(kt::client::admin::ResourceType: ALL, name);
methods!(kt::client::admin::ScramAlteration: user);
methods!(kt::client::admin::ScramMechanism: by_code, by_name, code, name, salted_password);
methods!(kt::client::bulk::BulkProducer: begin_transaction, commit_transaction, flush, init_transactions, statistics);
methods!(kt::client::cluster::Cluster: config, connection_to, invalidate, new, view);
methods!(kt::client::cluster::Verdict: of_code);
methods!(kt::client::cluster::View: node_or_placeholder);
methods!(kt::client::config_def::Client: ADMIN, CONSUMER, PRODUCER);
methods!(kt::client::conn::Conn: close, is_closed, is_stale, open, versions);
methods!(kt::client::conn::ConnSecurity: from_props);
methods!(kt::client::consume::Consumer: assign, close, new, recv, subscribe);
methods!(kt::client::consume::Record: headers, key, offset, partition, timestamp, topic, value);
methods!(kt::client::fetch::FetchSettings: from_props);
methods!(kt::client::fetch::FetchStatistics: merge);
methods!(kt::client::fetch::Fetched: size_in_bytes);
methods!(kt::client::fetch::Fetcher: next, start, statistics);
methods!(kt::client::fetch::membership::Member: changed, close, commit_sync, join, set_position);
methods!(kt::client::jaas::JaasEntry: option, parse);
methods!(kt::client::librdkafka::DataConfig: context);
methods!(kt::client::librdkafka::DataContext: fatal, take_warnings);
methods!(kt::client::librdkafka::statistics::Statistics: all_nodes, connected);
methods!(kt::client::oauth::TokenSource: new, token);
methods!(kt::client::produce::Producer: flush, in_flight, new, send, take_failed);
methods!(kt::client::props::Properties: contains_key, get, is_empty, iter, len, new, override_with, parse, remove);
methods!(kt::client::samples::Samples: add, largest, mean, merge);
methods!(kt::client::security::Security: from_props);
methods!(kt::client::security::SecurityProtocol: by_name, name);
methods!(kt::client::share::ShareBatch: partition);
methods!(kt::client::share::ShareConsumer: acknowledge, close, join, next, try_next);
methods!(kt::client::tls::TlsMaterial: client_config, from_props, identity_pem, trusted_pem, verifies_hostname);
methods!(kt::internal_topic::Schema: is_flexible);
methods!(kt::internal_topic::control::ControlType: from_id, id, key, name, schema);
methods!(kt::log::AbortedTxn: parse);
methods!(kt::log::CleaningPlan: run);
methods!(kt::log::FetchData: is_empty, len, records);
methods!(kt::log::FileSlice: read);
methods!(kt::log::FlushJob: run);
methods!(kt::log::LogError: code);
methods!(kt::log::PartitionLog:
    aborted_in, aborted_transactions, active_base_offset, active_producers, advance_log_start, append_as_follower,
    append_copied, begin_epoch, begin_verification, cleaner_offset, close, compact, config, delete_old_segments, dir,
    epoch_end_offset, epoch_entries, epoch_for_offset, failure, finish_cleaning, finish_flush, flush, flush_due,
    high_watermark, last_stable_offset, latest_epoch, log_end_offset, log_start_offset, mark_deleted,
    max_timestamp_offset, offset_for_timestamp, open, open_files, open_future, plan_cleaning, plan_flush, read,
    recovery_point, release_files, remove_deleted_files, remove_expired_producers, rename_dir, roll_active,
    segment_count, set_cleaner_offset, set_config, set_high_watermark, set_producer_rules, size_bytes, topic_id,
    topic_partition, truncate_fully_and_start_at, truncate_to,
);
methods!(kt::log::inspect::BatchCursor: next, next_chunk, next_head, position, rewind_to);
methods!(kt::log::inspect::Chunk: batches, is_empty);
methods!(kt::log::inspect::FileBatch: as_default, is_valid, new);
methods!(kt::log::inspect::LogFile: batches, head_at, open, path, size, slice_end);
methods!(kt::log::inspect::OffsetIndexFile: entry, is_empty, len, lookup, open, sanity_check, used);
methods!(kt::log::inspect::TimeIndexFile: entry, is_empty, len, open, sanity_check, used);
methods!(kt::log::log_dir::DirLock: acquire);
methods!(kt::log::log_dir::MetaProperties: read, write);
methods!(kt::log::log_dir::PartitionDir: parse);
methods!(kt::record::Batch: body, bytes, computed_crc, ensure_valid, is_valid, of_any_magic, parse, records, stored);
methods!(kt::record::BatchHeader:
    compression, delete_horizon_ms, has_producer_id, is_control, is_legacy, is_transactional, last_offset,
    last_sequence, legacy, next_offset, parse, set_max_timestamp, size_in_bytes, timestamp_type, update_crc, write,
);
methods!(kt::record::Batches: new, remaining);
methods!(kt::record::Compression: ALL, compress, decoder, decompress, from_id, from_name, id, name, valid_level);
methods!(kt::record::Headers: is_empty, len);
methods!(kt::record::RecordBatchBuilder:
    append, append_record, append_record_with_offset, append_with_headers, build, build_ending_at, estimated_size, new,
    record_count,
);
methods!(kt::record::RecordError: code);
methods!(kt::record::RecordReader: new, next, next_meta);
methods!(kt::record::TimestampType: name);
methods!(kt::record::control::ControlRecordType: from_id, id, key, parse);
methods!(kt::record::control::EndTxnMarker: parse, to_batch);
methods!(kt::record::legacy::LegacyBatch:
    check_magic, compression, crc, is_valid, last_offset, magic, new, records, size_in_bytes, timestamp, timestamp_type,
);
methods!(kt::record::legacy::LegacyRecord: key, value);
methods!(kt::wire::ErrorCode:
    all, by_name, code, exception, exception_class, into_result, is_error, is_none, is_retriable, message, name,
);
methods!(kt::wire::sasl::ScramClient: finish, first, last, new);
methods!(kt::wire::sasl::ScramCredential: from_salted, new);
methods!(kt::wire::sasl::ScramServer: challenge, extensions, new, username, verify);
methods!(kt::wire::tls::Der: expect, next, values);
