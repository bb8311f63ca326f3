paths!(client:
    AdminError, ApiError, Bootstrap, ClientConfig, ConnectConfig, acked, admin, allocator, bulk, config, config_def,
    config_providers, conn, consume, error, fetch, librdkafka, oauth, probe, produce, props, reach, record_size, router,
    samples, security, share, topic_name, view,
);
paths!(client::Bootstrap: Controllers, FromProps, Servers);
paths!(client::acked: AckedProducer, Report, Reports);
paths!(client::admin:
    AbortTransactionSpec, AccessControlEntry, AclBinding, AclBindingFilter, Admin, AlterConfigOp, ClusterDescription,
    ConfigEntry, ConfigResource, ConfigSource, ConfigSynonym, CreateDelegationTokenOptions, CreatedTopic,
    DelegationToken, DescribeClusterOptions, DescribeConfigsOptions, ElectionType, FeatureMetadata, GroupDescription,
    GroupListing, GroupListings, GroupOffsets, IsolationLevel, Items, ListGroupsOptions, ListTransactionsOptions,
    LogDirDescription, MemberDescription, NewPartitions, NewTopic, NodeInfo, OffsetAndMetadata, OffsetInfo, OffsetSpec,
    OpType, PartitionReassignment, Principal, ProducerState, QuorumInfo, QuorumNode, QuotaAlteration, QuotaEntity,
    QuotaFilter, QuotaMatch, RaftVoterEndpoint, ReplicaInfo, ReplicaLogDirInfo, ReplicaState, ResourcePattern,
    ResourceType, ScramAlteration, ScramMechanism, ShareOffset, ShareOffsets, StreamsGroupDescription, StreamsMember,
    StreamsSubtopology, StreamsTasks, TaskIds, TopicDescription, TopicListing, TopicPartitionInfo,
    TopicPartitionReplica, TransactionDescription, TransactionListing, UpgradeType, format_topic_id, parse_topic_id,
);
paths!(client::admin::ConfigSource:
    DefaultConfig, DynamicBrokerConfig, DynamicBrokerLoggerConfig, DynamicClientMetricsConfig,
    DynamicDefaultBrokerConfig, DynamicGroupConfig, DynamicTopicConfig, StaticBrokerConfig, Unknown,
);
paths!(client::admin::ElectionType: Preferred, Unclean);
paths!(client::admin::IsolationLevel: ReadCommitted, ReadUncommitted);
paths!(client::admin::OffsetSpec:
    Earliest, EarliestLocal, EarliestPendingUpload, Latest, LatestTiered, MaxTimestamp, Timestamp,
);
paths!(client::admin::OpType: Append, Delete, Set, Subtract);
paths!(client::admin::QuotaMatch: Any, Default, Exact);
paths!(client::admin::ResourceType: Broker, BrokerLogger, ClientMetrics, Group, Topic);
paths!(client::admin::ScramAlteration: Delete, Upsert);
paths!(client::admin::ScramMechanism: Sha256, Sha512);
paths!(client::admin::UpgradeType: SafeDowngrade, UnsafeDowngrade, Upgrade);
paths!(client::allocator: keep_freed_memory);
paths!(client::bulk: BulkOptions, BulkProducer, Completions, Payloads);
paths!(client::bulk::Payloads: Copied, Static);
paths!(client::config: Address, Bootstrap, ClientConfig, ConnectConfig, parse_addresses);
paths!(client::config_def: Client, Type, invalid, is_password, list, unknown_keys, validate);
paths!(client::config_def::Type: Bool, Class, Double, Int, List, Long, Password, Short, Str);
paths!(client::config_providers: resolve);
paths!(client::conn: Conn, ConnSecurity, ConnSettings, NodeVersions, Stream);
paths!(client::consume: Consumer, Event, Position, Record);
paths!(client::consume::Event: End, Record);
paths!(client::consume::Position: Earliest, Latest, Offset);
paths!(client::error: AdminError, ApiError, ClientLog);
paths!(client::fetch: Aborted, FetchSettings, FetchStatistics, Fetched, Fetcher, Start, membership, replica);
paths!(client::fetch::Start: Earliest, Latest, Offset);
paths!(client::fetch::membership: Change, Member);
paths!(client::fetch::membership::Change: Assigned, Failed);
paths!(client::fetch::replica: BatchSummary, ReplicaBatches, ReplicaFetchLimits, ReplicaPosition, fetch_from_replica);
paths!(client::librdkafka: Callbacks, DataConfig, DataContext, Tunnelled, consumer, producer, statistics);
paths!(client::librdkafka::statistics: INTERVAL_MS, NodeStatistics, Statistics, TopicStatistics);
paths!(client::oauth: Token, TokenSource);
paths!(client::probe: FailedProbe, Finding, Refusal, Servers);
paths!(client::probe::Finding: BrokersUnreachable, Down, Up);
paths!(client::probe::Refusal:
    Expects, HungUp, InvalidName, Login, NoBrokers, NotKafka, Other, Refused, Silent, Tls, Unreachable, Unresolved,
);
paths!(client::produce: FailedRecord, OutgoingRecord, Producer, max_block, to_api_error, wait_on_metadata);
paths!(client::props: Properties);
paths!(client::reach: Report, is_awaited, listen, reached);
paths!(client::reach::Report: Failed, Reached, Started);
paths!(client::record_size: max_request_size, of_value, size_error, too_large, upper_bound);
paths!(client::router: ANY_VERSION, CallSpec, NodeInfo, Router, Target, Verdict, View);
paths!(client::router::Target: Any, Controller, Node);
paths!(client::router::Verdict: Done, Relocate, Retry);
paths!(client::samples: Samples);
paths!(client::security: Credentials, Security, SecurityProtocol);
paths!(client::security::SecurityProtocol: Plaintext, SaslPlaintext, SaslSsl, Ssl);
paths!(client::share: AcknowledgeType, Acknowledged, OffsetRange, ShareBatch, ShareConsumer, ShareSettings);
paths!(client::share::AcknowledgeType: Accept, Reject, Release);
paths!(client::topic_name: is_legal);
paths!(client::view: NodeInfo, View);

methods!(client::ApiError:
    cause, caused_by, chain, check, exception, exception_class, in_execution_exception, in_runtime_exception,
    is_authentication, is_refusal, is_retriable, logged, reasons, text,
);
methods!(client::ClientConfig: for_admin);
methods!(client::acked::AckedProducer: flush, new, send);
methods!(client::admin::Admin:
    abort_transaction, add_raft_voter, alter_client_quotas, alter_group_offsets, alter_partition_reassignments,
    alter_partition_reassignments_with, alter_replica_log_dirs, alter_share_group_offsets, alter_user_scram_credentials,
    api_versions, cluster, connect, create_acls, create_delegation_token, create_partitions, create_topics, delete_acls,
    delete_group_offsets, delete_groups, delete_records, delete_share_group_offsets, delete_share_groups, delete_topics,
    describe_acls, describe_classic_groups, describe_client_quotas, describe_cluster, describe_configs,
    describe_consumer_groups, describe_delegation_tokens, describe_features, describe_log_dirs,
    describe_metadata_quorum, describe_producers, describe_replica_log_dirs, describe_share_groups,
    describe_streams_groups, describe_topics, describe_topics_by_id, describe_topics_limited, describe_transactions,
    describe_user_scram_credentials, elect_leaders, expire_delegation_token, fence_producers, incremental_alter_configs,
    list_config_resources, list_group_offsets, list_groups, list_offsets, list_partition_reassignments,
    list_share_group_offsets, list_topics, list_transactions, record_times, remove_all_members, remove_raft_voter,
    renew_delegation_token, supports, timeout, unknown_keys, unregister_broker, update_features, uses_controllers,
    warnings, with_timeout, with_unknown_topic_limit,
);
methods!(client::admin::ConfigEntry: is_default);
methods!(client::admin::ConfigSource: name);
methods!(client::admin::ElectionType: name);
methods!(client::admin::GroupDescription: is_simple_consumer_group);
methods!(client::admin::GroupListing: is_simple_consumer_group);
methods!(client::admin::GroupListings: all);
methods!(client::admin::NodeInfo: address);
methods!(client::admin::OffsetAndMetadata: new);
methods!(client::admin::OffsetSpec: timestamp);
methods!(client::admin::QuotaEntity: name);
methods!(client::admin::ResourceType: ALL, name);
methods!(client::admin::ScramAlteration: user);
methods!(client::admin::ScramMechanism: by_code, by_name, code, name, salted_password);
methods!(client::bulk::BulkProducer: begin_transaction, commit_transaction, flush, init_transactions, statistics);
methods!(client::config_def::Client: ADMIN, CONSUMER, PRODUCER);
methods!(client::conn::Conn: close, is_closed, is_stale, open, versions);
methods!(client::conn::ConnSecurity: from_props, is_plaintext);
methods!(client::conn::ConnSettings: new);
methods!(client::consume::Consumer: assign, close, new, recv, subscribe, subscribe_new_group);
methods!(client::consume::Record: headers, key, offset, partition, timestamp, topic, value);
methods!(client::fetch::FetchSettings: from_props);
methods!(client::fetch::FetchStatistics: merge);
methods!(client::fetch::Fetched: size_in_bytes);
methods!(client::fetch::Fetcher: next, start, statistics);
methods!(client::fetch::membership::Member: changed, close, commit_sync, join, set_position);
methods!(client::librdkafka::DataConfig: context);
methods!(client::librdkafka::DataContext: fatal, start_at, take_warnings);
methods!(client::librdkafka::statistics::Statistics: all_nodes, connected);
methods!(client::oauth::TokenSource: new, token);
methods!(client::probe::Finding: is_final, lines);
methods!(client::probe::Refusal: is_final);
methods!(client::probe::Servers: from_connect, new, survey);
methods!(client::produce::Producer:
    abandon, begin_transaction, end_transaction, flush, in_flight, new, send, take_failed, wait_for_failure,
);
methods!(client::props::Properties: contains_key, get, is_empty, iter, len, new, override_with, parse, remove);
methods!(client::router::Router: config, connection_to, invalidate, new, view, wait_for_first_answer);
methods!(client::router::Verdict: of_code);
methods!(client::router::View: node_or_placeholder);
methods!(client::samples::Samples: add, largest, mean, merge);
methods!(client::security::Security: from_props);
methods!(client::security::SecurityProtocol: ALL, by_id, by_name, is_sasl, is_tls, name, new);
methods!(client::share::ShareBatch: partition);
methods!(client::share::ShareConsumer: acknowledge, acknowledge_range, close, commit, join, next, try_next);
methods!(client::share::ShareSettings: new);
