paths!(kt: TopicPartition, broker, cli, client, internal_topic, log, record, wire);
#[cfg(feature = "schemas")]
paths!(kt: schemas);
paths!(kt::cli:
    CliError, CliResult, Invocation, Opt, Parsed, Tool, Ui, acls, argv, broker, broker_api_versions, broker_ctl,
    client_metrics, cluster, commands, compat, completions, configs, connect, console_consumer, console_producer,
    console_share_consumer, consumer_groups, container, context, contexts_file, delegation_tokens, delete_records, dev,
    dump_log, error, extensions, feature_levels, features, files, generate, get_offsets, group_tools, groups,
    install_links, jvm_scripts, lag, layout, leader_election, log_dirs, main, metadata_quorum, metadata_shell,
    multicall, native, overview, patience, perf_test, protection, ready, reassign_partitions, reference,
    replica_verification, run_class, runtime, schema_console, server_start, server_stop, share_groups, shutdown,
    spelling, status, storage, streams_application_reset, streams_groups, system, table, tool, topics, tour,
    transactions, ui, verifiable_consumer, verifiable_events, verifiable_producer, verifiable_share_consumer,
);
#[cfg(feature = "schemas")]
paths!(kt::cli: schema, schema_registry);
paths!(kt::cli::CliError: Exception, Exit, Failed, Io, Reported, Request, Usage);
paths!(kt::cli::Invocation: Kt, Script);
paths!(kt::cli::acls: TOOL);
paths!(kt::cli::argv: SecretAt, client_secret_at, hide_secrets);
paths!(kt::cli::broker:
    Args, ClientConfigFile, ClusterArgs, RunArgs, STARTED, Service, StopCondition, parse_overrides, read_properties,
    run, schema_registry_url, serve, serve_control, start, start_cluster,
);
paths!(kt::cli::broker_api_versions: TOOL);
paths!(kt::cli::broker_ctl: Args, CONTROL_VARIABLE, DONE, FAULTS, GROUPS, LOGS, NODES, PARTITIONS, commands_help, run);
paths!(kt::cli::client_metrics: TOOL);
paths!(kt::cli::cluster: TOOL);
paths!(kt::cli::commands: Command, find);
paths!(kt::cli::commands::Command: Help, HelpJson, Native, Tool, Version);
paths!(kt::cli::compat:
    argparse, common, date_format, deserialize, help, jackson, java, java_hash, java_pattern, java_regex, json_value,
    key_values, opts, re2, tabbed, time,
);
paths!(kt::cli::compat::argparse: Command, Invoked, Namespace, Number, Program, Spec, UsageError);
paths!(kt::cli::compat::argparse::Number: Double, Integer, Long, Short);
paths!(kt::cli::compat::common: take);
paths!(kt::cli::compat::date_format: JavaDateFormat);
paths!(kt::cli::compat::deserialize: Deserializer, java_double, java_float);
paths!(kt::cli::compat::deserialize::Deserializer:
    Boolean, ByteArray, ByteBuffer, Bytes, Double, Float, Integer, Long, Short, String, Uuid, Void,
);
paths!(kt::cli::compat::help: command, options, plain_value_name, program, write);
paths!(kt::cli::compat::jackson: JsonError, parse);
paths!(kt::cli::compat::java: base64_decode, base64_url_decode, parse_double, parse_int, parse_uuid, split, trim);
paths!(kt::cli::compat::java_hash: JavaHash, duplicates, hash_map_order, hash_map_order_with_capacity);
paths!(kt::cli::compat::java_pattern: translate);
paths!(kt::cli::compat::java_regex: JavaRegex, JavaSplit, TopicFilter, is_internal);
paths!(kt::cli::compat::json_value: array, field, integer, list, missing, object, string);
paths!(kt::cli::compat::key_values: merge, parse);
paths!(kt::cli::compat::opts:
    Arity, BOOTSTRAP_CONTROLLER, BOOTSTRAP_SERVER, COMMAND_CONFIG, COMMON, CONTEXT, HELP, NO_PAGER, OUTPUT, Opt,
    OptError, Parsed, VERSION, WAIT, YES, choose, choose_one, parse,
);
paths!(kt::cli::compat::opts::Arity: Flag, Optional, Required);
paths!(kt::cli::compat::opts::OptError:
    Ambiguous, CannotParse, MissingArgument, MissingRequired, Multiple, Unavailable, Unrecognized,
);
paths!(kt::cli::compat::re2: check);
paths!(kt::cli::compat::tabbed: print);
paths!(kt::cli::compat::time: java_date_time, java_duration_ms, parse_duration, parse_time, short_duration);
paths!(kt::cli::completions: Args, answer, of_control_commands, of_option, of_words, run, script);
paths!(kt::cli::configs: EntityType, TOOL, names_for);
paths!(kt::cli::configs::EntityType: BrokerLoggers, Brokers, ClientMetrics, Clients, Groups, Ips, Topics, Users);
paths!(kt::cli::connect:
    BOOTSTRAP_VARIABLE, ConnectionOptions, DEFAULT_BOOTSTRAP_SERVER, ServerArgs, Target, log_client_error,
    log_failed_login, log_invalid_topic, log_producer_error, report_request, warn_unused,
);
paths!(kt::cli::console_consumer: TOOL, coordinator, filter, formatter, options);
paths!(kt::cli::console_consumer::coordinator: Coordinator);
paths!(kt::cli::console_consumer::coordinator::Coordinator:
    GroupMetadata, Offsets, ShareGroup, ShareGroupState, TransactionLog,
);
paths!(kt::cli::console_consumer::filter: Filter, Filters);
paths!(kt::cli::console_consumer::formatter: Decoded, DefaultFormatter, FormatError, Received, Timestamp);
paths!(kt::cli::console_consumer::formatter::FormatError: Data, Io);
paths!(kt::cli::console_consumer::formatter::Timestamp: Create, LogAppend, None);
paths!(kt::cli::console_consumer::options:
    DEFAULT_FORMATTER, Start, check, consumer_props, formatter_props, given_props, start,
);
paths!(kt::cli::console_consumer::options::Start: Earliest, Latest, Offset);
paths!(kt::cli::console_producer: TOOL, lines, options, reader);
paths!(kt::cli::console_producer::lines: JavaLines);
paths!(kt::cli::console_producer::options: LINE_READER, check, producer_props, reader_props, validate_bootstrap);
paths!(kt::cli::console_producer::reader: Headers, LineReader, Record);
paths!(kt::cli::console_share_consumer: TOOL);
paths!(kt::cli::consumer_groups: TOOL, print);
paths!(kt::cli::consumer_groups::print: new_offsets);
paths!(kt::cli::container: Args, run);
paths!(kt::cli::context: CHANGED, CONTEXT, CONTEXTS, Command, Settings, run);
paths!(kt::cli::context::Command: Add, Edit, List, Remove, Show, Use);
paths!(kt::cli::contexts_file: Context, Contexts, contexts_table, edit, set, set_cluster_id, table);
paths!(kt::cli::delegation_tokens: TOOL);
paths!(kt::cli::delete_records: TOOL);
paths!(kt::cli::dev: Args, run);
paths!(kt::cli::dump_log: TOOL);
paths!(kt::cli::error: CliError, CliResult, without_exceptions);
paths!(kt::cli::extensions: take_value);
paths!(kt::cli::feature_levels: DEPENDENCIES, LEVELS, dependencies, version_mapping);
paths!(kt::cli::features: TOOL);
paths!(kt::cli::files: write_atomically);
paths!(kt::cli::generate: add_tool, run);
paths!(kt::cli::get_offsets: TOOL);
paths!(kt::cli::group_tools:
    Service, committed_offsets, csv, deletion, first_error, future_failed, groups, lag, options, or_dash, partitions,
    print_error, print_failure, reset, runtime_exception, scenario, undo, wait, widest,
);
paths!(kt::cli::group_tools::csv: PlanLine, line, parse_line);
paths!(kt::cli::group_tools::deletion: DELETED_OFFSETS, Selection, delete_offsets);
paths!(kt::cli::group_tools::groups: GroupStates, Kind);
paths!(kt::cli::group_tools::groups::Kind: Consumer, Share, Streams);
paths!(kt::cli::group_tools::lag: Position, time_lags);
paths!(kt::cli::group_tools::options:
    SCENARIOS, check_available, check_describe, check_extensions, check_scenarios, parse_names,
);
paths!(kt::cli::group_tools::partitions: check_partitions, partitions_of_topics, topic_with_partitions);
paths!(kt::cli::group_tools::reset: NewOffsets, RESET, failed_commit, finish, old_offsets, print_all);
paths!(kt::cli::group_tools::scenario: Scope, age_ms, new_offsets);
paths!(kt::cli::group_tools::undo: UndoFile);
paths!(kt::cli::groups: TOOL);
paths!(kt::cli::install_links: Args, LINKS, run);
paths!(kt::cli::jvm_scripts: RUN_CLASS, SCRIPTS);
paths!(kt::cli::lag: record_ages);
paths!(kt::cli::layout: Field, Table);
paths!(kt::cli::leader_election: TOOL);
paths!(kt::cli::log_dirs: TOOL);
paths!(kt::cli::metadata_quorum: TOOL);
paths!(kt::cli::metadata_shell: TOOL);
paths!(kt::cli::multicall: TOOLS, all_scripts, find_script, main, print_help);
paths!(kt::cli::native: Kt, SHAPES, command, is_command, purpose, run);
paths!(kt::cli::overview: print, print_json);
paths!(kt::cli::patience: MAX_LIMIT, limit, watch);
paths!(kt::cli::perf_test:
    compare, construction_error, consumer, consumer_extensions, e2e_latency, keys, producer, producer_extensions,
    producer_options, recorder, report, share_consumer, stats, summary,
);
paths!(kt::cli::perf_test::compare: Args, COMPARISON, run);
paths!(kt::cli::perf_test::consumer: TOOL);
paths!(kt::cli::perf_test::consumer_extensions: CLIENTS_OPT, DURATION_OPT, ExtensionOptions);
paths!(kt::cli::perf_test::e2e_latency: TOOL);
paths!(kt::cli::perf_test::keys: Keys);
paths!(kt::cli::perf_test::keys::Keys: None, Uniform, Zipf);
paths!(kt::cli::perf_test::producer: TOOL);
paths!(kt::cli::perf_test::producer_extensions:
    CLIENTS_OPT, DURATION_OPT, ExtensionOptions, KEYS_OPT, LATENCY_OPT, run, take,
);
paths!(kt::cli::perf_test::producer_options: Payload, Plan, SPEC, plan);
paths!(kt::cli::perf_test::producer_options::Payload: Chosen, Monotonic, Random);
paths!(kt::cli::perf_test::recorder: REPORT_OPT, Recorder, float, kafka_text, megabytes);
paths!(kt::cli::perf_test::report: page);
paths!(kt::cli::perf_test::share_consumer: TOOL);
paths!(kt::cli::perf_test::stats: Stats, java_fixed);
paths!(kt::cli::perf_test::summary: FIGURES, Latency, Percentile, RESULT, SHAPES, Summary, Window);
paths!(kt::cli::protection: check);
paths!(kt::cli::ready: Args, READY, run);
paths!(kt::cli::reassign_partitions: TOOL, generate, options, plan);
paths!(kt::cli::reassign_partitions::generate: Broker, place_replicas);
paths!(kt::cli::reassign_partitions::options: Action, action);
paths!(kt::cli::reassign_partitions::options::Action: Cancel, Execute, Generate, List, Verify);
paths!(kt::cli::reassign_partitions::plan:
    ANY, Move, Plan, ReplicaKey, format, joined, moves, parse_brokers, parse_topics, replica, topic_throttles,
);
paths!(kt::cli::reference: is_registered, page, shapes);
paths!(kt::cli::replica_verification: TOOL);
paths!(kt::cli::run_class: resolve);
paths!(kt::cli::runtime: block_on, block_on_all);
#[cfg(feature = "schemas")]
paths!(kt::cli::schema: CONTEXTS, Command, DELETED, FAULTS, REGISTERED, SCHEMA, SETTING, SUBJECTS, file, registry, run);
#[cfg(feature = "schemas")]
paths!(kt::cli::schema::Command: Check, Config, Contexts, Delete, Get, List, Mode, Register);
#[cfg(feature = "schemas")]
paths!(kt::cli::schema::file: SchemaArgs, kind_by_name, kind_of, parse, read, reference);
#[cfg(feature = "schemas")]
paths!(kt::cli::schema::registry: RegistryArgs, URL, URL_VARIABLE, connect, connect_or_default, known_url);
paths!(kt::cli::schema_console:
    AVRO_CONSUMER, AVRO_PRODUCER, JSON_SCHEMA_CONSUMER, JSON_SCHEMA_PRODUCER, PROTOBUF_CONSUMER, PROTOBUF_PRODUCER,
);
#[cfg(feature = "schemas")]
paths!(kt::cli::schema_registry: Args, DEFAULT_PORT, run);
paths!(kt::cli::server_start: TOOL, log_start);
paths!(kt::cli::server_stop: TOOL);
paths!(kt::cli::share_groups: TOOL);
paths!(kt::cli::shutdown: ShutdownSignal);
paths!(kt::cli::spelling: closest);
paths!(kt::cli::status: Args, STATUS, run);
paths!(kt::cli::storage: TOOL);
paths!(kt::cli::streams_application_reset: TOOL);
paths!(kt::cli::streams_groups: TOOL, internal_topics);
paths!(kt::cli::streams_groups::internal_topics: is_inferred);
paths!(kt::cli::system:
    IgnoredInterrupts, Interrupt, SIGNALS, TerminalMode, Terminate, create_private_dir, detach, exit_code, interrupt,
    is_append_mode, is_run_by_script, link, private_file, raise_open_files_limit, run_as, send_signal, stdout_closed,
    stdout_file, terminal_size, terminate, terminate_with_parent,
);
paths!(kt::cli::table:
    Column, ERROR, IS_REGISTERED, Kind, Place, Shape, Sheet, any, boolean, duration, list, number, object, print_change,
    text,
);
paths!(kt::cli::table::Kind: Any, Bool, Duration, Error, List, Number, Object, Text);
paths!(kt::cli::table::Place: Above, AboveIfNarrow, BelowIfNarrow, Row);
paths!(kt::cli::tool: Grammar, KAFKA_COMMIT, KAFKA_VERSION, Line, Purpose, Running, Tool);
paths!(kt::cli::tool::Grammar: JoptSimple, JoptSimpleRewritten, JoptSimpleWithPrefix, Own);
paths!(kt::cli::tool::Purpose: Broker, Cluster, Files, Groups, Performance, Records, Schemas, Security, Setup, Topics);
paths!(kt::cli::topics: TOOL);
paths!(kt::cli::tour: Args, run);
paths!(kt::cli::transactions: TOOL);
paths!(kt::cli::ui: Format, Invocation, OutputArgs, Screen, Ui, count, progress_bytes);
paths!(kt::cli::ui::Format: Csv, Json, Jsonl, Kafka, Table);
paths!(kt::cli::verifiable_consumer: TOOL);
paths!(kt::cli::verifiable_events: partitions, print, print_bare);
paths!(kt::cli::verifiable_producer: TOOL);
paths!(kt::cli::verifiable_share_consumer: TOOL);
paths!(kt_formats:
    TopicPartition, features, files, fuzz_rounds, internal_topic, java_hash, join_all, log, record, spawn, wire,
);
paths!(kt_formats::features:
    ELR_VERSION, FEATURES, Feature, GROUP_VERSION, KRAFT_VERSION, METADATA_VERSION, MetadataVersion, SHARE_VERSION,
    STREAMS_VERSION,
);
paths!(kt_formats::files: FileAt, NULL, is_out_of_files, lock, read_spare, sync_dir, volume_bytes);

methods!(kt::cli::CliError: exit_code, into_exception, plain_text, reported, reported_with_exit_zero, without_causes);
methods!(kt::cli::Opt: default, deprecated, extension, flag, help, optional, required, short, value);
methods!(kt::cli::Parsed: forbid, given, has, has_value, rename, require, set, value, values);
methods!(kt::cli::Tool: DEFAULT);
methods!(kt::cli::Ui:
    confirm, disable_pager, err, err_is_terminal, flush, format, log, log_exception, log_to_stdout, out, out_closed,
    out_file, out_has_colour, out_is_terminal, print_err, print_notice, screen_width, set_format, set_screen, stdio,
    wait_for_enter, wants_data, with_streams,
);
methods!(kt::cli::broker::Args: control, prepare);
methods!(kt::cli::broker::ClientConfigFile: text);
methods!(kt::cli::broker::ClusterArgs: in_dir, with_nodes);
methods!(kt::cli::broker::Service: as_server);
methods!(kt::cli::broker::StopCondition: new, wait);
methods!(kt::cli::compat::argparse::Namespace: all, has, value, values);
methods!(kt::cli::compat::argparse::Program: read, refuse);
methods!(kt::cli::compat::argparse::Spec: DEFAULT, error, parse);
methods!(kt::cli::compat::date_format::JavaDateFormat: format, new);
methods!(kt::cli::compat::deserialize::Deserializer: by_class, text);
methods!(kt::cli::compat::java_regex::JavaRegex: matches, new);
methods!(kt::cli::compat::java_regex::JavaSplit: new, scan, split);
methods!(kt::cli::compat::java_regex::TopicFilter: allows, include);
methods!(kt::cli::compat::opts::OptError: exception);
methods!(kt::cli::configs::EntityType: ALL, name, selected_by, singular);
methods!(kt::cli::connect::ServerArgs: is_given, target, target_without_wait);
methods!(kt::cli::connect::Target:
    admin, bootstrap_servers, check_protection, check_protection_unless, from_options, from_options_over_controllers,
    resolve, resolve_named, resolve_without_wait,
);
methods!(kt::cli::console_consumer::coordinator::Coordinator: by_class, write);
methods!(kt::cli::console_consumer::filter::Filter: parse, passes);
methods!(kt::cli::console_consumer::filter::Filters: pass, pass_read);
methods!(kt::cli::console_consumer::formatter::DefaultFormatter: key, new, value, write);
methods!(kt::cli::console_consumer::formatter::Timestamp: ms);
methods!(kt::cli::console_producer::reader::LineReader: new, read);
methods!(kt::cli::contexts_file::Context: addresses, client_properties);
methods!(kt::cli::contexts_file::Contexts: load, path, pick);
methods!(kt::cli::group_tools::Service:
    all_groups, check_protection, connect, group_states, groups, groups_in_states, list_groups, named_groups,
    wait_until_inactive,
);
methods!(kt::cli::group_tools::groups::Kind: name);
methods!(kt::cli::group_tools::reset::NewOffsets: refused);
methods!(kt::cli::group_tools::undo::UndoFile: new, save);
methods!(kt::cli::layout::Table: text);
methods!(kt::cli::perf_test::consumer_extensions::ExtensionOptions: of);
methods!(kt::cli::perf_test::keys::Keys: parse);
methods!(kt::cli::perf_test::recorder::Recorder: add, add_latency, finish, new, with_latencies);
methods!(kt::cli::perf_test::stats::Stats: new, record, records, total_line, window_line);
methods!(kt::cli::perf_test::summary::Summary: figure, write_output);
methods!(kt::cli::reassign_partitions::plan::Plan: brokers, check, parse, replicas, topics);
#[cfg(feature = "schemas")]
methods!(kt::cli::schema::file::SchemaArgs: path, read);
#[cfg(feature = "schemas")]
methods!(kt::cli::schema::registry::RegistryArgs: client, client_for_change);
methods!(kt::cli::shutdown::ShutdownSignal: listen, requested);
methods!(kt::cli::table::Column: above, above_if_narrow, below_if_narrow, headed);
methods!(kt::cli::table::Kind: json_name);
methods!(kt::cli::table::Shape: check);
methods!(kt::cli::table::Sheet: is_empty, new, outcome, print, print_and_end, print_changes, push);
methods!(kt::cli::tool::Purpose: ALL, heading);
methods!(kt::cli::ui::OutputArgs: apply);
methods!(kt::cli::ui::Screen: of_stdout);
methods!(kt_formats::features::Feature: by_name, default_level, requirement);
methods!(kt_formats::features::MetadataVersion:
    NEWEST, NEWEST_STABLE, OLDEST, WITH_SCRAM, from_level, is_stable, level, name, parse,
);
