//! The options that encode the input with a schema. They are those of `kt produce`, each with an optional topic.

const HEADING: &str = "Schemas of the input";

// Each option names its heading, because `next_help_heading` would also apply to the options that follow this group.
#[derive(Debug, clap::Args)]
pub(super) struct SchemaArgs {
    /// The Avro schema of the values. Without a topic, each of these options applies to every --input.
    #[arg(long, value_name = "[TOPIC=]FILE", help_heading = HEADING)]
    avsc: Vec<String>,
    /// The Protobuf schema of the values.
    #[arg(long, value_name = "[TOPIC=]FILE", help_heading = HEADING)]
    proto: Vec<String>,
    /// Directory with files that a .proto file imports. Repeatable.
    #[arg(long, value_name = "[TOPIC=]DIR", value_hint = clap::ValueHint::DirPath, help_heading = HEADING)]
    proto_path: Vec<String>,
    /// The values' message type in the Protobuf schema. The default is the first.
    #[arg(long, value_name = "[TOPIC=]NAME", help_heading = HEADING)]
    message: Vec<String>,
    /// The JSON Schema of the values.
    #[arg(long, value_name = "[TOPIC=]FILE", help_heading = HEADING)]
    json_schema: Vec<String>,
    /// The schema of the keys.
    #[arg(long, value_name = "[TOPIC=]FILE", help_heading = HEADING)]
    key_schema: Vec<String>,
    /// registry, the default, starts each record with a schema id, and gives each run a registry. none does neither.
    #[arg(long, value_name = "[TOPIC=]FRAMING", help_heading = HEADING)]
    framing: Vec<String>,
    /// How the input writes Avro's types as JSON: readable or standard.
    #[arg(long, value_name = "[TOPIC=]STYLE", help_heading = HEADING)]
    avro_json: Vec<String>,
}

impl SchemaArgs {
    /// The options of `kt produce` for one of the `inputs`.
    pub fn encoding(&self, topic: &str, inputs: &[&str]) -> Vec<String> {
        let options = [
            ("--avsc", &self.avsc),
            ("--proto", &self.proto),
            ("--proto-path", &self.proto_path),
            ("--message", &self.message),
            ("--json-schema", &self.json_schema),
            ("--key-schema", &self.key_schema),
            ("--framing", &self.framing),
            ("--avro-json", &self.avro_json),
        ];

        let mut words = Vec::new();
        for (option, values) in options {
            for value in values {
                match value.split_once('=') {
                    Some((named, value)) if named == topic => words.push(format!("{option}={value}")),
                    Some((named, _)) if inputs.contains(&named) => {}
                    _ => words.push(format!("{option}={value}")),
                }
            }
        }
        words
    }
}

/// Whether records with this [`SchemaArgs::encoding`] refer to a registry.
pub(super) fn needs_registry(encoding: &[String]) -> bool {
    !encoding.is_empty() && !encoding.iter().any(|word| word.eq_ignore_ascii_case("--framing=none"))
}
