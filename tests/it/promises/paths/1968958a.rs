methods!(kt_broker::config::def::ConfigType: from_code);
paths!(kt_cli::args: tool);
paths!(kt_cli::cluster: connect_deadline);
paths!(kt_cli::cluster::connect_deadline: MAX_LIMIT, given, limit);
paths!(kt_cli::scripts::console_consumer::formatter: DEFAULT_FORMATTER);
paths!(kt_cli::scripts::dump_log: opt);
paths!(kt_cli::scripts::dump_log::opt:
    CLUSTER_METADATA_DECODER, DEEP_ITERATION, FILES, INDEX_SANITY_CHECK, KEY_DECODER_CLASS, MAX_BYTES, MAX_MESSAGE_SIZE,
    OFFSETS_DECODER, PRINT_DATA_LOG, REMOTE_LOG_METADATA_DECODER, SHARE_GROUP_STATE_DECODER, SKIP_RECORD_METADATA,
    TRANSACTION_LOG_DECODER, VALUE_DECODER_CLASS, VERIFY_INDEX_ONLY,
);
paths!(kt_cli::scripts::perf_test::consumer_extensions: opt);
paths!(kt_cli::scripts::perf_test::producer_extensions: opt);
methods!(kt_cli::scripts::perf_test::producer_options::Payload: mean_bytes);
methods!(kt_connect_plugins::config::Type: from_code);
paths!(kt_copy::mirror: dry_run);
methods!(kt_formats::log::PartitionLog:
    clean_tier, first_pending_upload_offset, highest_tiered_offset, local_log_start_offset, next_upload, refresh_tier,
    set_tier,
);
methods!(kt_formats::wire::api::ApiKey: request_header_version, response_header_version, versions);
paths!(kt_formats::wire::api::ApiKey: StreamsGroupTopologyDescriptionUpdate, UnregisterController);
methods!(kt_java::config_def::ConfigType: from_code);
paths!(kt_jmx:
    Attribute, BrokerPorts, Client, DecodeError, Error, Exception, NameError, ObjectName, ServiceUrl, Settings,
    StreamError, UrlError, Value,
);
methods!(kt_jmx::BrokerPorts: are_in, of, url);
methods!(kt_jmx::Client: attribute_names, attributes, close, connect, query_names);
paths!(kt_jmx::DecodeError: Expected, MissingField, Stream, TooDeep, TooLarge, UnknownClass);
methods!(kt_jmx::Error: is_instance_not_found);
paths!(kt_jmx::Error:
    Authentication, Certificates, Connect, Handshake, Name, NoPort, NotBound, NotRmi, Plaintext, Redirect, Registry,
    Remote, Response, Route, Setting, SocketFactory, Stores, Stream, Timeout, UnknownSetting, Url,
);
paths!(kt_jmx::NameError:
    AfterQuote, AfterWildcard, Character, DuplicateKey, EmptyKey, Escape, NoDomain, NoProperties, SeveralWildcards,
    TrailingComma, Unterminated,
);
methods!(kt_jmx::ObjectName: as_str, canonical, is_pattern, parse);
methods!(kt_jmx::ServiceUrl: at, from_host_and_port, parse);
methods!(kt_jmx::Settings: of);
paths!(kt_jmx::StreamError: Aborted, Io, Malformed, TooDeep, TooLarge);
paths!(kt_jmx::UrlError: Authority, Path, Prefix, Protocol, Separator);
methods!(kt_jmx::Value: to_json);
paths!(kt_jmx::Value: Composite, Float, Integer, Table);
paths!(kt_ops: connect_deadline);
paths!(kt_ops::apply: desired_state);
paths!(kt_ops::apply::desired_state: Credential, DesiredState, Quotas, Subject);
methods!(kt_ops::apply::desired_state::DesiredState: has_only_connectors, is_empty, place_of);
paths!(kt_ops::connect_deadline: GaveUp, MAX_LIMIT, Tell, Watch);
paths!(kt_ops::plan: Resource);
methods!(kt_ops::plan::Gate: take_dry_run_outcomes);
methods!(kt_ops::plan::Plans: dry_run);
methods!(kt_ops::plan::Resource: key, kind, owner, within_topic);
paths!(kt_ops::plan::Resource: Acl, Config, Connector, Credential, Offset, Other, Partitions, Quota, Records, Replicas);
paths!(kt_ops::records: LeaderTimeouts);
