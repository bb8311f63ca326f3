#[cfg(feature = "schemas")]
paths!(schemas:
    Dependency, Direction, InvalidData, InvalidSchema, Schema, SchemaType, avro, client, framing, json, protobuf,
    record, registry, schema, value,
);
#[cfg(feature = "schemas")]
paths!(schemas::Direction: Backward, Forward);
#[cfg(feature = "schemas")]
paths!(schemas::Schema: Avro, Json, Protobuf);
#[cfg(feature = "schemas")]
paths!(schemas::SchemaType: Avro, Json, Protobuf);
#[cfg(feature = "schemas")]
paths!(schemas::avro: Schema);
#[cfg(feature = "schemas")]
paths!(schemas::client: Client, ClientError, Reference, SchemaText, Setting, Settings, Version);
#[cfg(feature = "schemas")]
paths!(schemas::client::ClientError: Credentials, Refused, Schema, Settings, Unexpected, Unreachable);
#[cfg(feature = "schemas")]
paths!(schemas::client::Setting: Compatibility, Mode);
#[cfg(feature = "schemas")]
paths!(schemas::framing: KEY_HEADER, SchemaId, VALUE_HEADER, read_indexes, write_indexes);
#[cfg(feature = "schemas")]
paths!(schemas::framing::SchemaId: Guid, Id);
#[cfg(feature = "schemas")]
paths!(schemas::json: Schema);
#[cfg(feature = "schemas")]
paths!(schemas::protobuf: Schema, Style, is_descriptor);
#[cfg(feature = "schemas")]
paths!(schemas::record: Encoder, Framed, message, name, to_json);
#[cfg(feature = "schemas")]
paths!(schemas::registry:
    Bootstrap, ConnectConfig, Level, Properties, Registry, RegistryOptions, StartError, Tls, User,
);
#[cfg(feature = "schemas")]
paths!(schemas::registry::Bootstrap: Controllers, FromProps, Servers);
#[cfg(feature = "schemas")]
paths!(schemas::registry::Level: Backward, BackwardTransitive, Forward, ForwardTransitive, Full, FullTransitive, None);
#[cfg(feature = "schemas")]
paths!(schemas::registry::StartError: Io, Kafka, NotCompacted, SeveralPartitions);
#[cfg(feature = "schemas")]
paths!(schemas::schema: Dependency, Direction, InvalidData, InvalidSchema, Schema, SchemaType);
#[cfg(feature = "schemas")]
paths!(schemas::value:
    Comments, MAX_DEPTH, Number, Numbers, Object, Value, push_f32, push_f64, push_string, read, read_first,
);
#[cfg(feature = "schemas")]
paths!(schemas::value::Comments: Allowed, Refused);
#[cfg(feature = "schemas")]
paths!(schemas::value::Numbers: Decimals, Doubles);
#[cfg(feature = "schemas")]
paths!(schemas::value::Value: Array, Bool, Null, Number, Object, String);

#[cfg(feature = "schemas")]
methods!(schemas::Direction: reader, writer);
#[cfg(feature = "schemas")]
methods!(schemas::Schema: faults, formatted, normalized, parse, schema_type, text);
#[cfg(feature = "schemas")]
methods!(schemas::avro::Schema: faults, formatted, from_json, normalized, parse, text, to_json);
#[cfg(feature = "schemas")]
methods!(schemas::client::Client:
    contexts, delete, incompatibilities, latest, look_up, new, parse, register, schema, set, setting, text, unset, url,
    version,
);
#[cfg(feature = "schemas")]
methods!(schemas::client::ClientError: is_not_found);
#[cfg(feature = "schemas")]
methods!(schemas::client::Reference: read_all);
#[cfg(feature = "schemas")]
methods!(schemas::framing::SchemaId: read, write);
#[cfg(feature = "schemas")]
methods!(schemas::json::Schema: faults, formatted, normalized, parse, text);
#[cfg(feature = "schemas")]
methods!(schemas::protobuf::Schema:
    faults, find_message, formatted, from_json, message_name, normalized, parse, read, text, to_json,
);
#[cfg(feature = "schemas")]
methods!(schemas::protobuf::Style: CONSOLE);
#[cfg(feature = "schemas")]
methods!(schemas::record::Encoder: encode, new);
#[cfg(feature = "schemas")]
methods!(schemas::record::Framed: read, to_json);
#[cfg(feature = "schemas")]
methods!(schemas::registry::Level: faults, is_backward, is_forward, is_transitive, name);
#[cfg(feature = "schemas")]
methods!(schemas::registry::Properties: contains_key, get, is_empty, iter, len, new, override_with, parse, remove);
#[cfg(feature = "schemas")]
methods!(schemas::registry::Registry: start, url);
#[cfg(feature = "schemas")]
methods!(schemas::registry::RegistryOptions: new);
#[cfg(feature = "schemas")]
methods!(schemas::registry::Tls: new);
#[cfg(feature = "schemas")]
methods!(schemas::value::Number: as_f64, as_i64, integer);
#[cfg(feature = "schemas")]
methods!(schemas::value::Object: contains, get, is_empty, iter, len, values);
#[cfg(feature = "schemas")]
methods!(schemas::value::Value: as_array, as_bool, as_number, as_object, as_str, kind, push, sorted, text);
