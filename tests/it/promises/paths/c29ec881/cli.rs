paths!(kt::cli: Manner, old_options, properties_file, terminal);
paths!(kt_cli:
    CliError, CliResult, Invocation, Opt, Parsed, Rules, Tool, Ui, args, commands, connect, dispatch, main, process,
    records, scripts, shared, ui,
);
paths!(kt_cli::CliError: Exception, Exit, Failed, Io, Reported, Request, Usage);
methods!(kt_cli::CliError: exit_code, into_exception, plain_text, reported, reported_with_exit_zero, without_causes);
paths!(kt_cli::Invocation: Kt, Script);
methods!(kt_cli::Invocation: rules);
methods!(kt_cli::Opt: default, deprecated, extension, flag, help, optional, required, short, value);
methods!(kt_cli::Parsed:
    forbid, given, has, has_as_script, has_value, lacks, remove, rename, require, set, value, values,
);
methods!(kt_cli::Rules: KT, SCRIPT);
methods!(kt_cli::Tool: DEFAULT);
methods!(kt_cli::Ui:
    access, allow_styles, confirm, disable_pager, end_with_exception, err, err_is_terminal, exit_code, flush, format,
    is_rehearsing, log, log_again, log_exception, log_to_stdout, note, out, out_closed, out_file, out_has_colour,
    out_is_for_people, out_is_terminal, print_err, print_notice, print_problem, print_trace, progress, progress_if,
    rules, screen_width, set_format, set_jq, set_screen, stdio, takes_notes, wait_for_enter, wants_data, warn,
    with_streams, write_styled,
);
paths!(kt_cli::args: argparse, argv, common, extensions, help, key_values, opts, spelling, time);
paths!(kt_cli::args::argparse: Command, Invoked, Namespace, Number, Program, Spec, UsageError);
methods!(kt_cli::args::argparse::Namespace: all, has, lacks, value, values);
paths!(kt_cli::args::argparse::Number: Double, Integer, Long, Short);
methods!(kt_cli::args::argparse::Program: read, refuse);
methods!(kt_cli::args::argparse::Spec: DEFAULT, error, parse, read);
paths!(kt_cli::args::argv: SecretAt, client_secret_at, hide_secrets);
paths!(kt_cli::args::common: add, take);
paths!(kt_cli::args::extensions: take_value);
paths!(kt_cli::args::help: command, options, plain_value_name, program, write);
paths!(kt_cli::args::key_values: merge, parse);
paths!(kt_cli::args::opts:
    Arity, BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMON, CONNECTION, CONTEXT, DRY_RUN, HELP, JQ,
    NO_PAGER, OUTPUT, Opt, OptError, Parsed, VERSION, WAIT, YES, choose, choose_one, parse, with_common,
);
paths!(kt_cli::args::opts::Arity: Flag, Optional, Required);
methods!(kt_cli::args::opts::Opt: default, deprecated, extension, flag, help, optional, required, short, value);
paths!(kt_cli::args::opts::OptError:
    Ambiguous, CannotParse, MissingArgument, MissingRequired, Multiple, Unavailable, Unrecognized,
);
methods!(kt_cli::args::opts::OptError: exception);
methods!(kt_cli::args::opts::Parsed:
    forbid, given, has, has_as_script, has_value, lacks, remove, rename, require, set, value, values,
);
paths!(kt_cli::args::spelling: closest);
paths!(kt_cli::args::time:
    age_ms, describe_time, java_date_time, java_duration_ms, parse_duration, parse_time, record_timestamp,
    short_duration,
);
paths!(kt_cli::commands:
    apply, batch, broker, broker_ctl, connect, console, consume, container, context, copy, dev, export, install_links,
    lag, log, monitor, plan_moves, produce, ready, rest_proxy, schema, schema_registry, status, tour, undo,
);
paths!(kt_cli::commands::apply: Args, run);
paths!(kt_cli::commands::batch: Args, run);
paths!(kt_cli::commands::broker:
    Args, ClientConfigFile, ClusterArgs, LogArgs, RunArgs, STARTED, Service, StopCondition, parse_overrides,
    read_properties, run, schema_registry_url, serve, serve_control, start, start_cluster,
);
methods!(kt_cli::commands::broker::Args: control, prepare);
methods!(kt_cli::commands::broker::ClientConfigFile: text);
methods!(kt_cli::commands::broker::ClusterArgs: in_dir, with_nodes);
methods!(kt_cli::commands::broker::LogArgs: install);
methods!(kt_cli::commands::broker::Service: as_server);
methods!(kt_cli::commands::broker::StopCondition: new, wait);
paths!(kt_cli::commands::broker_ctl:
    Args, CONTROL_VARIABLE, DONE, FAULTS, GROUPS, LOGS, NODES, PARTITIONS, commands_help, run,
);
paths!(kt_cli::commands::connect: Args, CONNECTOR, CONNECTORS, MISTAKES, OFFSETS, PLUGINS, SETTINGS, run);
paths!(kt_cli::commands::console: Args, DEFAULT_PORT, of_embedded, run);
paths!(kt_cli::commands::consume: TOOL, opt);
paths!(kt_cli::commands::consume::opt:
    AVRO_JSON, AVSC, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMAND_PROPERTY, COUNT, FILTER, FOLLOW, FORMAT, FRAMING,
    FROM_TIME, GROUP, HEADERS, HELP, INCLUDE, ISOLATION_LEVEL, JSON_SCHEMA, KEY_FORMAT, KEY_SCHEMA, KEY_SEPARATOR, LAST,
    MESSAGE, OFFSET, PARTITION, PROTO, PROTO_PATH, SCHEMA_REGISTRY, SKIP_MESSAGE_ON_ERROR, TABLE, TIMEOUT_MS, TOPIC,
    UNTIL_TIME, VALUE_FORMAT,
);
paths!(kt_cli::commands::container: Args, run);
paths!(kt_cli::commands::context: CHANGED, CONTEXT, CONTEXTS, Command, Settings, run);
paths!(kt_cli::commands::context::Command: Add, Edit, List, Remove, Show, Use);
paths!(kt_cli::commands::copy: Args, COPIED, run);
paths!(kt_cli::commands::dev: Args, run);
paths!(kt_cli::commands::export: Args, run);
paths!(kt_cli::commands::install_links: Args, LINKS, run);
paths!(kt_cli::commands::lag: Args, GROUPS, PARTITIONS, run);
paths!(kt_cli::commands::log: Args, ENTRIES, run);
paths!(kt_cli::commands::monitor: Args, run);
paths!(kt_cli::commands::plan_moves: TOOL, opt);
paths!(kt_cli::commands::plan_moves::opt:
    ADD, BALANCE, BOOTSTRAP_SERVER, COMMAND_CONFIG, DISABLE_RACK_AWARE, DRAIN, DRY_RUN, EXECUTE, HELP, PHASE_SIZE,
    REPLICATION_FACTOR, SAVE_SNAPSHOT, SNAPSHOT, TABLE, THROTTLE, TOPICS, WAIT,
);
paths!(kt_cli::commands::produce: TOOL, opt);
paths!(kt_cli::commands::produce::opt:
    ATOMIC, AVRO_JSON, AVSC, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMAND_PROPERTY, COMPRESSION_CODEC, FILE, FRAMING,
    HEADER, HELP, IGNORE_PARTITIONS, INPUT_FORMAT, JSON_SCHEMA, KEY, KEY_FORMAT, KEY_SCHEMA, KEY_SEPARATOR, MESSAGE,
    NULL, PARTITION, PROTO, PROTO_PATH, SCHEMA_REGISTRY, TABLE, TOPIC, VALUE_FORMAT,
);
paths!(kt_cli::commands::ready: Args, READY, run);
paths!(kt_cli::commands::rest_proxy: Args, DEFAULT_PORT, SETTINGS_HELP, run);
paths!(kt_cli::commands::schema:
    CONTEXTS, Command, DELETED, FAULTS, REGISTERED, SCHEMA, SETTING, SUBJECTS, file, registry, run,
);
paths!(kt_cli::commands::schema::Command: Check, Config, Contexts, Delete, Get, List, Mode, Register);
paths!(kt_cli::commands::schema::file: SchemaArgs, kind_by_name, kind_of, parse, read, reference);
methods!(kt_cli::commands::schema::file::SchemaArgs: path, read);
paths!(kt_cli::commands::schema::registry: RegistryArgs, URL, URL_VARIABLE, connect, connect_or_default, known_url);
methods!(kt_cli::commands::schema::registry::RegistryArgs: client, client_for_change);
paths!(kt_cli::commands::schema_registry: Args, DEFAULT_PORT, run);
paths!(kt_cli::commands::status: Args, STATUS, run);
paths!(kt_cli::commands::tour: Args, run);
paths!(kt_cli::commands::undo: Args, run);
paths!(kt_cli::connect:
    Access, BOOTSTRAP_VARIABLE, CONFIG_VARIABLE, Choice, ConnectionOptions, DEFAULT_BOOTSTRAP_SERVER, ServerArgs,
    Source, Target, changes, contexts_file, log_client_error, log_failed_login, log_invalid_topic, log_producer_error,
    patience, properties_file, protection, report_request, warn_unused, workers,
);
paths!(kt_cli::connect::Access: Change, Read);
methods!(kt_cli::connect::Access: change_if, of_consumer);
methods!(kt_cli::connect::Choice:
    bootstrap_servers, connect_config, new, open, props, servers, source, waiting_by_itself, with_context,
);
methods!(kt_cli::connect::ConnectionOptions: of);
methods!(kt_cli::connect::ServerArgs: choose, is_given, target, target_without_wait);
paths!(kt_cli::connect::Source: CommandLine, Context, Default, Variable);
methods!(kt_cli::connect::Target:
    admin, admin_without_warnings, bootstrap_servers, check_protection, check_protection_unless, from_options,
    from_options_over_controllers, open, open_over_controllers, resolve, resolve_named, resolve_without_wait, source,
);
paths!(kt_cli::connect::changes: JOURNAL_VARIABLE, journal);
paths!(kt_cli::connect::contexts_file: Context, Contexts, contexts_table, edit, set, set_cluster_id, table);
methods!(kt_cli::connect::contexts_file::Context: addresses, client_properties);
methods!(kt_cli::connect::contexts_file::Contexts: load, path, pick);
paths!(kt_cli::connect::patience: MAX_LIMIT, given, limit, watch);
paths!(kt_cli::connect::properties_file: effective, load);
paths!(kt_cli::connect::protection: check);
paths!(kt_cli::connect::workers: Connect, URL_VARIABLE, check_protection, known_url);
methods!(kt_cli::connect::workers::Connect: apply, check_protection, choose, gate);
paths!(kt_cli::dispatch: completions, generate, lookup, multicall, native, old_options, overview, reference, tool);
paths!(kt_cli::dispatch::completions: Args, answer, of_contexts, of_control_commands, of_option, of_words, run, script);
paths!(kt_cli::dispatch::generate: add_tool, run);
paths!(kt_cli::dispatch::lookup: Command, find);
paths!(kt_cli::dispatch::lookup::Command: Help, HelpJson, Native, Tool, Version);
paths!(kt_cli::dispatch::multicall: SHORT_FORMS, TOOLS, all_scripts, find_script, main, print_help);
paths!(kt_cli::dispatch::native: Kt, SHAPES, command, is_command, purpose, run);
paths!(kt_cli::dispatch::old_options: update);
paths!(kt_cli::dispatch::overview: print, print_json);
paths!(kt_cli::dispatch::reference: is_registered, page, shapes);
paths!(kt_cli::dispatch::tool: Grammar, KAFKA_COMMIT, KAFKA_VERSION, Line, Purpose, Running, Tool);
paths!(kt_cli::dispatch::tool::Grammar: JoptSimple, JoptSimpleRewritten, JoptSimpleWithPrefix, Own);
paths!(kt_cli::dispatch::tool::Purpose:
    Broker, Cluster, Files, Groups, Performance, Records, Schemas, Security, Setup, Topics,
);
methods!(kt_cli::dispatch::tool::Purpose: ALL, heading);
methods!(kt_cli::dispatch::tool::Tool: DEFAULT);
paths!(kt_cli::process: ending, files, runtime, shutdown, system);
paths!(kt_cli::process::ending: End, end, supervise);
paths!(kt_cli::process::ending::End: Code, Signal);
paths!(kt_cli::process::files: write_atomically);
paths!(kt_cli::process::runtime: block_on, block_on_all, sharing);
paths!(kt_cli::process::shutdown:
    ShutdownSignal, end_if_dropped, interruptible, report_progress, summary, watch_backlog,
);
methods!(kt_cli::process::shutdown::ShutdownSignal: is_requested, listen, listen_for_result, requested);
paths!(kt_cli::process::system:
    IgnoredInterrupts, Interrupt, SIGNALS, TerminalMode, Terminate, create_private_dir, detach, end_by_signal,
    enlarge_stdout_pipe, exit_code, interrupt, is_append_mode, is_run_by_script, link, private_file,
    raise_open_files_limit, run_as, send_signal, stdout_closed, stdout_file, terminal_size, terminate,
    terminate_with_parent,
);
methods!(kt_cli::process::system::IgnoredInterrupts: begin);
methods!(kt_cli::process::system::TerminalMode: keep);
paths!(kt_cli::records: json_record, record_format, windowed);
paths!(kt_cli::records::json_record: ByteHeaders, JsonRecord, RECORD, parse, parse_line, write);
paths!(kt_cli::records::record_format: Reader, Target, Writer, options, reader, writer);
methods!(kt_cli::records::record_format::Reader: automatic, is_passthrough, new, read, take_warning);
methods!(kt_cli::records::record_format::Writer: new, takes_json, warnings, write);
paths!(kt_cli::records::record_format::options:
    AVRO_JSON, AVSC, Choice, FRAMING, Format, Framing, JSON_SCHEMA, KEY_FORMAT, KEY_SCHEMA, MESSAGE, PROTO, PROTO_PATH,
    SCHEMA_REGISTRY, VALUE_FORMAT, format_of_formatter, format_of_line_reader, has_format, wants_readable,
);
methods!(kt_cli::records::record_format::options::Choice: parse);
paths!(kt_cli::records::record_format::options::Format: Auto, Avro, JsonSchema, Protobuf);
methods!(kt_cli::records::record_format::options::Format: parse);
paths!(kt_cli::records::record_format::options::Framing: None, Registry);
methods!(kt_cli::records::record_format::options::Framing: of);
paths!(kt_cli::records::record_format::reader: Reader, Texts);
methods!(kt_cli::records::record_format::reader::Reader: automatic, is_passthrough, new, read, take_warning);
methods!(kt_cli::records::record_format::reader::Texts: replace_in);
paths!(kt_cli::records::record_format::writer: Writer);
methods!(kt_cli::records::record_format::writer::Writer: new, takes_json, warnings, write);
paths!(kt_cli::records::windowed: Configured, Unusable);
methods!(kt_cli::records::windowed::Configured: of, plain, text);
paths!(kt_cli::records::windowed::Unusable: Setting, UnknownClass);
paths!(kt_cli::scripts:
    acls, broker_api_versions, client_metrics, cluster, configs, connect_plugin_path, connect_worker, console_consumer,
    console_producer, console_share_consumer, consumer_groups, delegation_tokens, delete_records, dump_log, features,
    get_offsets, groups, jvm_scripts, leader_election, log_dirs, metadata_quorum, metadata_shell, mirror_maker,
    perf_test, reassign_partitions, replica_verification, run_class, schema_console, server_start, server_stop,
    share_groups, storage, streams_application_reset, streams_groups, topics, transactions, verifiable_consumer,
    verifiable_producer, verifiable_share_consumer,
);
paths!(kt_cli::scripts::acls: TOOL);
paths!(kt_cli::scripts::broker_api_versions: TOOL, opt);
paths!(kt_cli::scripts::broker_api_versions::opt: BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, TABLE, VERSION);
paths!(kt_cli::scripts::client_metrics: TOOL, opt);
paths!(kt_cli::scripts::client_metrics::opt:
    ALTER, BOOTSTRAP_SERVER, COMMAND_CONFIG, DELETE, DESCRIBE, DRY_RUN, GENERATE_NAME, HELP, INTERVAL, LIST, MATCH,
    METRICS, NAME, TABLE, VERSION,
);
paths!(kt_cli::scripts::cluster: TOOL, opt);
paths!(kt_cli::scripts::cluster::opt:
    BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, COMMAND_CONFIG, CONFIG, ID, INCLUDE_FENCED_BROKERS, TABLE,
);
paths!(kt_cli::scripts::configs: EntityType, TOOL, names_for);
paths!(kt_cli::scripts::configs::EntityType:
    BrokerLoggers, Brokers, ClientMetrics, Clients, Groups, Ips, Topics, Users,
);
methods!(kt_cli::scripts::configs::EntityType: ALL, name, selected_by, singular);
paths!(kt_cli::scripts::connect_plugin_path: TOOL, opt);
paths!(kt_cli::scripts::connect_plugin_path::opt:
    DRY_RUN, KEEP_NOT_FOUND, PLUGIN_LOCATION, PLUGIN_PATH, TABLE, WORKER_CONFIG,
);
paths!(kt_cli::scripts::connect_worker: DISTRIBUTED, STANDALONE);
paths!(kt_cli::scripts::console_consumer: TOOL, coordinator, filter, formatter, options);
paths!(kt_cli::scripts::console_consumer::coordinator: Coordinator);
paths!(kt_cli::scripts::console_consumer::coordinator::Coordinator:
    GroupMetadata, Offsets, ShareGroup, ShareGroupState, TransactionLog,
);
methods!(kt_cli::scripts::console_consumer::coordinator::Coordinator: by_class, write);
paths!(kt_cli::scripts::console_consumer::filter: Filter, Filters);
methods!(kt_cli::scripts::console_consumer::filter::Filter: parse, passes, test, test_all);
methods!(kt_cli::scripts::console_consumer::filter::Filters: pass, pass_read, test);
paths!(kt_cli::scripts::console_consumer::formatter: Decoded, DefaultFormatter, FormatError, Received, Timestamp);
methods!(kt_cli::scripts::console_consumer::formatter::DefaultFormatter: key, new, value, write);
paths!(kt_cli::scripts::console_consumer::formatter::FormatError: Data, Io);
paths!(kt_cli::scripts::console_consumer::formatter::Timestamp: Create, LogAppend, None);
methods!(kt_cli::scripts::console_consumer::formatter::Timestamp: ms);
paths!(kt_cli::scripts::console_consumer::options:
    DEFAULT_FORMATTER, Start, check, consumer_props, formatter_props, given_props, opt, start,
);
paths!(kt_cli::scripts::console_consumer::options::Start: Earliest, Latest, Offset);
paths!(kt_cli::scripts::console_consumer::options::opt:
    AVRO_JSON, AVSC, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMAND_PROPERTY, CONSUMER_CONFIG, CONSUMER_PROPERTY,
    ENABLE_SYSTEST_EVENTS, FILTER, FOLLOW, FORMAT, FORMATTER, FORMATTER_CONFIG, FORMATTER_PROPERTY, FRAMING,
    FROM_BEGINNING, FROM_TIME, GROUP, HELP, INCLUDE, ISOLATION_LEVEL, JSON_SCHEMA, KEY_DESERIALIZER, KEY_FORMAT,
    KEY_SCHEMA, LAST, MAX_MESSAGES, MESSAGE, OFFSET, PARTITION, PROPERTY, PROTO, PROTO_PATH, SCHEMA_REGISTRY,
    SKIP_MESSAGE_ON_ERROR, STOP_AT_END, TABLE, TIMEOUT_MS, TOPIC, UNTIL_TIME, VALUE_DESERIALIZER, VALUE_FORMAT, VERSION,
);
paths!(kt_cli::scripts::console_producer: TOOL, lines, options, reader);
paths!(kt_cli::scripts::console_producer::lines: JavaLines);
paths!(kt_cli::scripts::console_producer::options:
    LINE_READER, check, opt, producer_props, reader_props, validate_bootstrap,
);
paths!(kt_cli::scripts::console_producer::options::opt:
    ATOMIC, AVRO_JSON, AVSC, BATCH_SIZE, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMAND_PROPERTY, COMPRESSION_CODEC, FILE,
    FRAMING, HELP, IGNORE_PARTITIONS, INPUT_FORMAT, JSON_SCHEMA, KEY_FORMAT, KEY_SCHEMA, LINE_READER, MAX_BLOCK_MS,
    MAX_MEMORY_BYTES, MAX_PARTITION_MEMORY_BYTES, MESSAGE, MESSAGE_SEND_MAX_RETRIES, METADATA_EXPIRY_MS,
    PRODUCER_CONFIG, PRODUCER_PROPERTY, PROPERTY, PROTO, PROTO_PATH, READER_CONFIG, READER_PROPERTY,
    REQUEST_REQUIRED_ACKS, REQUEST_TIMEOUT_MS, RETRY_BACKOFF_MS, SCHEMA_REGISTRY, SOCKET_BUFFER_SIZE, SYNC, TABLE,
    TIMEOUT, TOPIC, VALUE_FORMAT, VERSION,
);
paths!(kt_cli::scripts::console_producer::reader: Headers, LineReader, Record);
methods!(kt_cli::scripts::console_producer::reader::LineReader: new, read);
paths!(kt_cli::scripts::console_share_consumer: TOOL, opt);
paths!(kt_cli::scripts::console_share_consumer::opt:
    BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMAND_PROPERTY, CONSUMER_CONFIG, CONSUMER_PROPERTY, ENABLE_SYSTEST_EVENTS,
    FORMATTER, FORMATTER_CONFIG, FORMATTER_PROPERTY, GROUP, HELP, KEY_DESERIALIZER, MAX_MESSAGES, PROPERTY, REJECT,
    REJECT_MESSAGE_ON_ERROR, RELEASE, TABLE, TIMEOUT_MS, TOPIC, VALUE_DESERIALIZER, VERSION,
);
paths!(kt_cli::scripts::consumer_groups: TOOL, print);
paths!(kt_cli::scripts::consumer_groups::print: new_offsets);
paths!(kt_cli::scripts::delegation_tokens: TOOL, opt);
paths!(kt_cli::scripts::delegation_tokens::opt:
    BOOTSTRAP_SERVER, COMMAND_CONFIG, CREATE, DESCRIBE, DRY_RUN, EXPIRE, EXPIRY_TIME_PERIOD, HELP, HMAC,
    MAX_LIFE_TIME_PERIOD, OWNER_PRINCIPAL, RENEW, RENEWER_PRINCIPAL, RENEW_TIME_PERIOD, TABLE, VERSION,
);
paths!(kt_cli::scripts::delete_records: TOOL, opt);
paths!(kt_cli::scripts::delete_records::opt:
    BEFORE_OFFSET, BEFORE_TIME, BOOTSTRAP_SERVER, COMMAND_CONFIG, DRY_RUN, HELP, OFFSET_JSON_FILE, PARTITION, TABLE,
    TOPIC, VERSION,
);
paths!(kt_cli::scripts::dump_log: TOOL);
paths!(kt_cli::scripts::features: TOOL);
paths!(kt_cli::scripts::get_offsets: TOOL, opt);
paths!(kt_cli::scripts::get_offsets::opt:
    BOOTSTRAP_SERVER, COMMAND_CONFIG, EXCLUDE_INTERNAL_TOPICS, HELP, PARTITIONS, TABLE, TIME, TOPIC, TOPIC_PARTITIONS,
    VERSION,
);
paths!(kt_cli::scripts::groups: TOOL, opt);
paths!(kt_cli::scripts::groups::opt:
    BOOTSTRAP_SERVER, COMMAND_CONFIG, CONSUMER, GROUP_TYPE, HELP, LIST, PROTOCOL, SHARE, STREAMS, TABLE, VERSION,
);
paths!(kt_cli::scripts::jvm_scripts: RUN_CLASS, SCRIPTS);
paths!(kt_cli::scripts::leader_election: TOOL, opt);
paths!(kt_cli::scripts::leader_election::opt:
    ADMIN_CONFIG, ALL_TOPIC_PARTITIONS, BOOTSTRAP_SERVER, COMMAND_CONFIG, DRY_RUN, ELECTION_TYPE, HELP, PARTITION,
    PATH_TO_JSON_FILE, TABLE, TOPIC, VERSION,
);
paths!(kt_cli::scripts::log_dirs: TOOL, opt);
paths!(kt_cli::scripts::log_dirs::opt:
    BOOTSTRAP_SERVER, BROKER_LIST, COMMAND_CONFIG, DESCRIBE, HELP, TABLE, TOPIC_LIST, VERSION,
);
paths!(kt_cli::scripts::metadata_quorum: TOOL);
paths!(kt_cli::scripts::metadata_shell: TOOL, opt);
paths!(kt_cli::scripts::metadata_shell::opt: SNAPSHOT, TABLE);
paths!(kt_cli::scripts::mirror_maker: TOOL, opt);
paths!(kt_cli::scripts::mirror_maker::opt: CLUSTERS, DRY_RUN, TABLE);
paths!(kt_cli::scripts::perf_test:
    DEBUG_BUILD, compare, construction_error, consumer, consumer_extensions, e2e_latency, keys, producer,
    producer_extensions, producer_options, recorder, report, share_consumer, stats, summary,
);
paths!(kt_cli::scripts::perf_test::compare: Args, COMPARISON, run);
paths!(kt_cli::scripts::perf_test::consumer: TOOL, opt);
paths!(kt_cli::scripts::perf_test::consumer::opt:
    BOOTSTRAP_SERVER, CLIENTS, COMMAND_CONFIG, COMMAND_PROPERTY, CONSUMER_CONFIG, DATE_FORMAT, DURATION, FETCH_SIZE,
    FROM_LATEST, GROUP, HELP, HIDE_HEADER, INCLUDE, MESSAGES, NUM_RECORDS, PRINT_METRICS, REPORT, REPORTING_INTERVAL,
    SHOW_DETAILED_STATS, SOCKET_BUFFER_SIZE, TABLE, TIMEOUT, TOPIC, VERSION,
);
paths!(kt_cli::scripts::perf_test::consumer_extensions: CLIENTS_OPT, DURATION_OPT, ExtensionOptions);
methods!(kt_cli::scripts::perf_test::consumer_extensions::ExtensionOptions: of);
paths!(kt_cli::scripts::perf_test::e2e_latency: TOOL, opt);
paths!(kt_cli::scripts::perf_test::e2e_latency::opt:
    BOOTSTRAP_SERVER, COMMAND_CONFIG, HELP, NUM_HEADERS, NUM_RECORDS, PRODUCER_ACKS, RECORD_HEADER_KEY_SIZE,
    RECORD_HEADER_SIZE, RECORD_KEY_SIZE, RECORD_SIZE, REPORT, TABLE, TOPIC, VERSION,
);
paths!(kt_cli::scripts::perf_test::keys: Keys);
paths!(kt_cli::scripts::perf_test::keys::Keys: None, Uniform, Zipf);
methods!(kt_cli::scripts::perf_test::keys::Keys: parse);
paths!(kt_cli::scripts::perf_test::producer: TOOL);
paths!(kt_cli::scripts::perf_test::producer_extensions:
    CLIENTS_OPT, DURATION_OPT, ExtensionOptions, KEYS_OPT, LATENCY_OPT, run, take,
);
paths!(kt_cli::scripts::perf_test::producer_options: Payload, Plan, SPEC, opt, plan);
paths!(kt_cli::scripts::perf_test::producer_options::Payload: Chosen, Monotonic, Random);
paths!(kt_cli::scripts::perf_test::producer_options::opt:
    BOOTSTRAP_SERVER, CLIENTS, COMMAND_CONFIG, COMMAND_PROPERTY, DURATION, KEYS, LATENCY, NUM_RECORDS,
    PAYLOAD_DELIMITER, PAYLOAD_FILE, PAYLOAD_MONOTONIC, PRINT_METRICS, PRODUCER_CONFIG, PRODUCER_PROPS, RECORD_SIZE,
    REPORT, REPORTING_INTERVAL, TABLE, THROUGHPUT, TOPIC, TRANSACTIONAL_ID, TRANSACTION_DURATION_MS, WARMUP_RECORDS,
);
paths!(kt_cli::scripts::perf_test::recorder: REPORT_OPT, Recorder, float, kafka_text, megabytes);
methods!(kt_cli::scripts::perf_test::recorder::Recorder: add, add_latency, finish, new, records, with_latencies);
paths!(kt_cli::scripts::perf_test::report: page);
paths!(kt_cli::scripts::perf_test::share_consumer: TOOL, opt);
paths!(kt_cli::scripts::perf_test::share_consumer::opt:
    BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMAND_PROPERTY, CONSUMER_CONFIG, DATE_FORMAT, FETCH_SIZE, GROUP, HELP,
    HIDE_HEADER, MESSAGES, NUM_RECORDS, PRINT_METRICS, REPORT, REPORTING_INTERVAL, SHOW_CONSUMER_STATS,
    SHOW_DETAILED_STATS, SOCKET_BUFFER_SIZE, TABLE, THREADS, TIMEOUT, TOPIC, VERSION,
);
paths!(kt_cli::scripts::perf_test::stats: Stats, java_fixed);
methods!(kt_cli::scripts::perf_test::stats::Stats: new, record, records, total_line, window_line);
paths!(kt_cli::scripts::perf_test::summary: FIGURES, Latency, Percentile, RESULT, SHAPES, Summary, Window);
methods!(kt_cli::scripts::perf_test::summary::Summary: figure, write_output);
paths!(kt_cli::scripts::reassign_partitions: TOOL, generate, options, plan);
paths!(kt_cli::scripts::reassign_partitions::generate: Broker, place_replicas);
paths!(kt_cli::scripts::reassign_partitions::options: Action, action, opt);
paths!(kt_cli::scripts::reassign_partitions::options::Action: Cancel, Execute, Generate, List, Verify);
paths!(kt_cli::scripts::reassign_partitions::options::opt:
    ADDITIONAL, BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, BROKER_LIST, CANCEL, COMMAND_CONFIG, DISABLE_RACK_AWARE,
    DISALLOW_REPLICATION_FACTOR_CHANGE, DRY_RUN, EXECUTE, GENERATE, HELP, LIST, PRESERVE_THROTTLES,
    REASSIGNMENT_JSON_FILE, REPLICA_ALTER_LOG_DIRS_THROTTLE, TABLE, THROTTLE, TIMEOUT, TOPICS_TO_MOVE_JSON_FILE, VERIFY,
    VERSION, WAIT,
);
paths!(kt_cli::scripts::reassign_partitions::plan:
    ANY, Move, Plan, ReplicaKey, format, joined, moves, parse_brokers, parse_topics, replica, topic_throttles,
);
methods!(kt_cli::scripts::reassign_partitions::plan::Plan: brokers, check, parse, replicas, topics);
paths!(kt_cli::scripts::replica_verification: TOOL, opt);
paths!(kt_cli::scripts::replica_verification::opt:
    BOOTSTRAP_SERVER, BROKER_LIST, COMMAND_CONFIG, FETCH_SIZE, HELP, MAX_WAIT_MS, REPORT_INTERVAL_MS, STOP_AT_END,
    TABLE, TIME, TOPICS_INCLUDE, VERSION,
);
paths!(kt_cli::scripts::run_class: resolve);
paths!(kt_cli::scripts::schema_console:
    AVRO_CONSUMER, AVRO_PRODUCER, JSON_SCHEMA_CONSUMER, JSON_SCHEMA_PRODUCER, PROTOBUF_CONSUMER, PROTOBUF_PRODUCER,
);
paths!(kt_cli::scripts::server_start: TOOL, log_start);
paths!(kt_cli::scripts::server_stop: TOOL, opt);
paths!(kt_cli::scripts::server_stop::opt: DRY_RUN, HELP, NODE_ID, PROCESS_ROLE, TABLE, VERSION);
paths!(kt_cli::scripts::share_groups: TOOL);
paths!(kt_cli::scripts::storage: TOOL, opt);
paths!(kt_cli::scripts::storage::opt:
    ADD_SCRAM, CLUSTER_ID, CONFIG, FEATURE, IGNORE_FORMATTED, INITIAL_CONTROLLERS, NO_INITIAL_CONTROLLERS,
    RELEASE_VERSION, STANDALONE, TABLE,
);
paths!(kt_cli::scripts::streams_application_reset: TOOL);
paths!(kt_cli::scripts::streams_groups: TOOL, internal_topics);
paths!(kt_cli::scripts::streams_groups::internal_topics: is_inferred);
paths!(kt_cli::scripts::topics: TOOL);
paths!(kt_cli::scripts::transactions: TOOL);
paths!(kt_cli::scripts::verifiable_consumer: TOOL, opt);
paths!(kt_cli::scripts::verifiable_consumer::opt:
    ASSIGNMENT_STRATEGY, BOOTSTRAP_SERVER, COMMAND_CONFIG, CONSUMER_CONFIG, ENABLE_AUTOCOMMIT, GROUP_ID,
    GROUP_INSTANCE_ID, GROUP_PROTOCOL, GROUP_REMOTE_ASSIGNOR, MAX_MESSAGES, RESET_POLICY, SESSION_TIMEOUT, TABLE, TOPIC,
    VERBOSE,
);
paths!(kt_cli::scripts::verifiable_producer: TOOL, opt);
paths!(kt_cli::scripts::verifiable_producer::opt:
    ACKS, BOOTSTRAP_SERVER, COMMAND_CONFIG, MAX_MESSAGES, MESSAGE_CREATE_TIME, PRODUCER_CONFIG, REPEATING_KEYS, TABLE,
    THROUGHPUT, TOPIC, VALUE_PREFIX,
);
paths!(kt_cli::scripts::verifiable_share_consumer: TOOL, opt);
paths!(kt_cli::scripts::verifiable_share_consumer::opt:
    ACKNOWLEDGEMENT_MODE, BOOTSTRAP_SERVER, COMMAND_CONFIG, GROUP_ID, MAX_MESSAGES, OFFSET_RESET_STRATEGY, TABLE, TOPIC,
    VERBOSE,
);
paths!(kt_cli::shared: feature_levels, group_tools, json_value, moving, plan_file, topic_filter, verifiable_events);
paths!(kt_cli::shared::feature_levels: DEPENDENCIES, LEVELS, dependencies, version_mapping);
paths!(kt_cli::shared::group_tools:
    Service, committed_offsets, csv, deletion, first_error, future_failed, groups, lag, options, or_dash, partitions,
    print_error, print_failure, reset, runtime_exception, scenario, undo, wait, widest,
);
methods!(kt_cli::shared::group_tools::Service:
    all_groups, check_protection, connect, group_states, groups, groups_in_states, list_groups, named_groups,
    wait_until_inactive,
);
paths!(kt_cli::shared::group_tools::csv: PlanLine, line, parse_line);
paths!(kt_cli::shared::group_tools::deletion: DELETED_OFFSETS, Selection, delete_offsets);
paths!(kt_cli::shared::group_tools::groups: GroupStates, Kind);
paths!(kt_cli::shared::group_tools::groups::Kind: Consumer, Share, Streams);
methods!(kt_cli::shared::group_tools::groups::Kind: name, types);
paths!(kt_cli::shared::group_tools::lag: Position, time_lags);
paths!(kt_cli::shared::group_tools::options:
    Action, SCENARIOS, check_available, check_describe, check_extensions, check_scenarios, opt, parse_names,
);
paths!(kt_cli::shared::group_tools::options::Action: Delete, DeleteOffsets, Describe, List, Reset);
paths!(kt_cli::shared::group_tools::options::opt:
    ALL_GROUPS, BY_DURATION, COMMAND_CONFIG, DELETE, DELETE_OFFSETS, DESCRIBE, DRY_RUN, EXECUTE, EXPORT, FROM_FILE,
    GROUP, HELP, LIST, MEMBERS, OFFSETS, RESET_OFFSETS, SHIFT_BY, STATE, TABLE, TIMEOUT, TO_CURRENT, TO_DATETIME,
    TO_EARLIEST, TO_LATEST, TO_OFFSET, TYPE, UNDO_FILE, VERBOSE, VERSION, WAIT_INACTIVE,
);
paths!(kt_cli::shared::group_tools::partitions: check_partitions, partitions_of_topics, topic_with_partitions);
paths!(kt_cli::shared::group_tools::reset: NewOffsets, RESET, failed_commit, finish, old_offsets, print_all);
methods!(kt_cli::shared::group_tools::reset::NewOffsets: refused);
paths!(kt_cli::shared::group_tools::scenario: Scope, age_ms, new_offsets);
paths!(kt_cli::shared::group_tools::undo: UndoFile);
methods!(kt_cli::shared::group_tools::undo::UndoFile: new, save);
paths!(kt_cli::shared::json_value: array, field, integer, list, missing, object, string);
paths!(kt_cli::shared::moving:
    BYTES_LEFT, PERCENT, PHASE_SIZE, THROTTLE, WAIT, cells, copied, pace, parse_rate, run, size, time, waits,
);
paths!(kt_cli::shared::plan_file: read_as_in_java, read_json);
paths!(kt_cli::shared::topic_filter: TopicFilter);
methods!(kt_cli::shared::topic_filter::TopicFilter: allows, include, try_allows);
paths!(kt_cli::shared::verifiable_events: partitions, print, print_bare);
paths!(kt_cli::ui:
    Format, Invocation, OutputArgs, Screen, Ui, count, edits, error, layout, live, progress, progress_bytes, tabbed,
    table, terminal,
);
paths!(kt_cli::ui::Format: Csv, Json, Jsonl, Kafka, Table);
paths!(kt_cli::ui::Invocation: Kt, Script);
methods!(kt_cli::ui::Invocation: rules);
methods!(kt_cli::ui::OutputArgs: apply);
methods!(kt_cli::ui::Screen: of_stdout);
methods!(kt_cli::ui::Ui:
    access, allow_styles, confirm, disable_pager, end_with_exception, err, err_is_terminal, exit_code, flush, format,
    is_rehearsing, log, log_again, log_exception, log_to_stdout, note, out, out_closed, out_file, out_has_colour,
    out_is_for_people, out_is_terminal, print_err, print_notice, print_problem, print_trace, progress, progress_if,
    rules, screen_width, set_format, set_jq, set_screen, stdio, takes_notes, wait_for_enter, wants_data, warn,
    with_streams, write_styled,
);
paths!(kt_cli::ui::edits: EDITS, fail_with, failures, line, planned, print);
paths!(kt_cli::ui::error: CliError, CliResult, plain, without_exceptions);
paths!(kt_cli::ui::error::CliError: Exception, Exit, Failed, Io, Reported, Request, Usage);
methods!(kt_cli::ui::error::CliError:
    exit_code, into_exception, plain_text, reported, reported_with_exit_zero, without_causes,
);
paths!(kt_cli::ui::layout: Field, Table);
methods!(kt_cli::ui::layout::Table: text);
paths!(kt_cli::ui::live: Key, Live, Rounds, watch);
paths!(kt_cli::ui::live::Key: Quit, Scroll);
methods!(kt_cli::ui::live::Live: clear, next_key, open);
paths!(kt_cli::ui::progress: Progress, Work, hide, suspend, tell);
methods!(kt_cli::ui::progress::Progress: advance, describe, hide, set);
paths!(kt_cli::ui::progress::Work: Bytes, Described, Items, Waiting);
paths!(kt_cli::ui::tabbed: print);
paths!(kt_cli::ui::table:
    Column, ERROR, IS_REGISTERED, Kind, Place, Shape, Sheet, any, boolean, csv_cell, duration, list, number, object,
    print_change, text, values,
);
methods!(kt_cli::ui::table::Column: above, above_if_narrow, below_if_narrow, headed);
paths!(kt_cli::ui::table::Kind: Any, Bool, Duration, Error, List, Number, Object, Text);
methods!(kt_cli::ui::table::Kind: json_name);
paths!(kt_cli::ui::table::Place: Above, AboveIfNarrow, BelowIfNarrow, Row);
methods!(kt_cli::ui::table::Shape: check);
methods!(kt_cli::ui::table::Sheet: is_empty, new, outcome, print, print_and_end, print_changes, push);
paths!(kt_cli::ui::terminal: Escaping, escape, escape_invalid, shell_word, stderr);
