paths!(kt_connect: Mode, Worker, plugin_path);
paths!(kt_connect::Mode: Distributed, Standalone);
methods!(kt_connect::Worker: create_connector, start, start_with_users, stop, url);
paths!(kt_connect::plugin_path: Change, Declared, Location, locations);
methods!(kt_connect::plugin_path::Change: added, apply, removed);
methods!(kt_connect::plugin_path::Location: changes, plugins, read);
paths!(kt_connect_plugins:
    Config, ConfigDef, Converter, Data, Decimal, Error, Field, Header, Kind, Logical, Map, Predicate, Props, Record,
    Result, STACK_SIZE, Schema, SchemaRef, Struct, Transform, Value, catalog, class, config,
);
methods!(kt_connect_plugins::Config: flag, get, list, number, text);
methods!(kt_connect_plugins::ConfigDef: embed, get, groups, parse, validate);
methods!(kt_connect_plugins::Data: NULL);
methods!(kt_connect_plugins::Decimal: parse, scale);
methods!(kt_connect_plugins::Error: caused_by, is_retriable, trace);
paths!(kt_connect_plugins::Kind:
    Array, Boolean, Bytes, Float32, Float64, Int16, Int32, Int64, Int8, Map, String, Struct,
);
paths!(kt_connect_plugins::Logical: Date, Decimal, Time, Timestamp);
methods!(kt_connect_plugins::Logical: schema);
methods!(kt_connect_plugins::Map: get, is_empty, iter, len, linked);
methods!(kt_connect_plugins::Record: new);
methods!(kt_connect_plugins::Schema:
    add_field, collection, decimal, fields, logical, new, of, optional, optional_if, position,
);
methods!(kt_connect_plugins::Struct: new, schema, values);
paths!(kt_connect_plugins::Value:
    Array, Boolean, Bytes, Date, Decimal, Float32, Float64, Int16, Int32, Int64, Int8, Map, Null, String, Struct,
);
methods!(kt_connect_plugins::Value: as_str, class, is_null, kind);
paths!(kt_connect_plugins::catalog: Part, Plugin, Role, VERSION, find, list);
paths!(kt_connect_plugins::catalog::Part: Header, Key, Value);
methods!(kt_connect_plugins::catalog::Plugin: aliases, config_def, converter, is, predicate, transform);
paths!(kt_connect_plugins::catalog::Role: Converter, HeaderConverter, Predicate, Transformation);
methods!(kt_connect_plugins::catalog::Role: name);
paths!(kt_connect_plugins::class:
    CLASS_CAST, CONFIG, CONNECT, DATA, ILLEGAL_ARGUMENT, INDEX_OUT_OF_BOUNDS, NULL_POINTER, NUMBER_FORMAT, RETRIABLE,
    SCHEMA_BUILDER, SERIALIZATION,
);
paths!(kt_connect_plugins::config:
    Config, ConfigDef, ConfigError, Importance, Key, Props, Setting, Type, Valid, Validated, Width, rest_name, show,
    with_prefix,
);
methods!(kt_connect_plugins::config::Config: flag, get, list, number, text);
methods!(kt_connect_plugins::config::ConfigDef: embed, get, groups, parse, validate);
methods!(kt_connect_plugins::config::ConfigError: invalid_mode);
paths!(kt_connect_plugins::config::Importance: High, Low, Medium);
methods!(kt_connect_plugins::config::Key: default, distinct, group, new, required, valid);
paths!(kt_connect_plugins::config::Setting: Boolean, Double, List, Null, Number, Text);
paths!(kt_connect_plugins::config::Type: Boolean, Class, Double, Int, List, Long, Password, Short, String);
methods!(kt_connect_plugins::config::Type: code);
paths!(kt_connect_plugins::config::Valid:
    Any, AtLeast, Between, BetweenOr, Fraction, ListOf, NonEmpty, OffsetReset, OneOf, OneOfAnyCase, ThrottledReplicas,
);
paths!(kt_connect_plugins::config::Width: Long, Medium, None, Short);
paths!(kt_console: Cluster, Console, Host, Nodes, Options);
methods!(kt_console::Console: start, stop, url, url_for_one_visit);
paths!(kt_copy:
    Cluster, Count, Inventory, Job, Mask, Options, Report, Result, Schema, SchemaIds, Source, Start, Target, Topic,
    Watcher, With, mirror, registry,
);
methods!(kt_copy::Job: edits, gaps, offsets, plan, topics);
methods!(kt_copy::Source: backup, cluster, inventory, topics);
paths!(kt_copy::Start: First, Last, Offset, Time);
paths!(kt_copy::Target: Backup, Cluster);
paths!(kt_copy::mirror: Config, Flow, Hooks, Host, Listed, Rewritten, Role, rehearse, run, run_connector);
methods!(kt_copy::mirror::Config: new);
methods!(kt_copy::mirror::Rewritten: batch_for);
paths!(kt_copy::mirror::Role: Checkpoint, Heartbeat, Source);
paths!(kt_copy::registry: read, write);
paths!(kt_http: Limits, Refusal, Server, User, read_body);
paths!(kt_http::Refusal: Forbidden, Incomplete, TooLarge, Unauthorized);
methods!(kt_http::Refusal: status);
methods!(kt_http::Server: limits, logins, new, one_shot, streams, tls);
paths!(kt_java:
    config_def, date_format, deserialize, duration, hash, jackson, json, lang, number, pattern, properties, re2, regex,
);
paths!(kt_java::config_def:
    ConfigDef, ConfigError, ConfigKey, ConfigType, Importance, Valid, Value, by_duration_ms, parse, split_list,
);
methods!(kt_java::config_def::ConfigDef: defines, get, keys);
methods!(kt_java::config_def::ConfigError: invalid_mode);
methods!(kt_java::config_def::ConfigKey: is_sensitive, parse);
paths!(kt_java::config_def::ConfigType: Boolean, Class, Double, Int, List, Long, Password, Short, String);
methods!(kt_java::config_def::ConfigType: code);
paths!(kt_java::config_def::Importance: High, Low, Medium);
paths!(kt_java::config_def::Valid:
    Any, AtLeast, Between, BetweenOr, Fraction, ListOf, NonEmpty, OffsetReset, OneOf, OneOfAnyCase, ThrottledReplicas,
);
paths!(kt_java::config_def::Value: Boolean, Double, List, Null, Number, Text);
paths!(kt_java::date_format: DAY, JavaDateFormat);
methods!(kt_java::date_format::JavaDateFormat: format, format_utc, new, parse_utc);
paths!(kt_java::deserialize: Deserializer);
paths!(kt_java::deserialize::Deserializer:
    Boolean, ByteArray, ByteBuffer, Bytes, Double, Float, Integer, Long, Short, String, Uuid, Void,
);
methods!(kt_java::deserialize::Deserializer: by_class, text);
paths!(kt_java::duration: java_duration_ms);
paths!(kt_java::hash: JavaHash, duplicates, hash_map_order, hash_map_order_with_capacity, java_hash);
paths!(kt_java::jackson: JsonError, MAX_VALUES, parse);
paths!(kt_java::json: Builder, CONTAINER_VALUES, Error, Fault, MAX_NUMBER, Rules, parse, parse_first, repeated_key);
methods!(kt_java::json::Error: is_in_object);
paths!(kt_java::json::Fault:
    AfterNumber, ControlCharacter, ExpectedColon, ExpectedComma, ExpectedDigit, ExpectedEnd, ExpectedHexDigits,
    ExpectedKey, ExpectedValue, HalfOfPair, LeadingZero, LongNumber, OpenComment, OpenString, RepeatedKey, TooDeep,
    TooManyValues, UnknownEscape,
);
paths!(kt_java::lang: base64_decode, base64_url_decode, now_ms, parse_double, parse_int, parse_uuid, split, trim);
paths!(kt_java::number: java_double, java_float, push);
paths!(kt_java::pattern: translate);
paths!(kt_java::properties: Entries, PropertiesError, line, parse, parse_lossy, to_ascii, written_keys);
paths!(kt_java::properties::PropertiesError: MalformedEscape, NotText);
paths!(kt_java::re2: check);
paths!(kt_java::regex: JavaRegex, JavaSplit, MAX_REGEX_STEPS);
methods!(kt_java::regex::JavaRegex: matches, new, try_matches);
methods!(kt_java::regex::JavaSplit: new, scan, split, try_scan, try_split);
paths!(kt_monitor: Cluster, DEFAULT_INTERVAL, DEFAULT_PORT, Monitor, Webhook, burrow_config);
methods!(kt_monitor::Monitor: address, start);
methods!(kt_monitor::Webhook: new);
paths!(kt_monitor::burrow_config: Cluster, Config, read);
paths!(kt_rest: Limits, PREFIX, ProxyOptions, RestProxy, User);
methods!(kt_rest::ProxyOptions: new);
methods!(kt_rest::RestProxy: start, stop, url);
