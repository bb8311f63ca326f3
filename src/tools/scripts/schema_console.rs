//! Confluent's `kafka-avro-console-consumer`, `kafka-protobuf-console-consumer`, `kafka-json-schema-console-consumer` and
//! the matching producers: Kafka's console tools with Confluent's formatters and line readers.
//!
//! They take the registry and the schemas as properties, such as `--property schema.registry.url=...`.

use kt_frame::args::tool::{Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::{CliResult, Ui};
use kt_lines::format::Format;

use crate::{console_consumer, console_producer};

pub static AVRO_CONSUMER: Tool = consumer(
    "kafka-avro-console-consumer",
    &["avro-console-consumer"],
    "Read Avro records as Confluent's tool does",
);
pub static AVRO_PRODUCER: Tool = producer(
    "kafka-avro-console-producer",
    &["avro-console-producer"],
    "Write Avro records as Confluent's tool does",
);
pub static JSON_SCHEMA_CONSUMER: Tool = consumer(
    "kafka-json-schema-console-consumer",
    &["json-schema-console-consumer"],
    "Read JSON Schema records as Confluent's tool does",
);
pub static JSON_SCHEMA_PRODUCER: Tool = producer(
    "kafka-json-schema-console-producer",
    &["json-schema-console-producer"],
    "Write JSON Schema records as Confluent's tool does",
);
pub static PROTOBUF_CONSUMER: Tool = consumer(
    "kafka-protobuf-console-consumer",
    &["protobuf-console-consumer"],
    "Read Protobuf records as Confluent's tool does",
);
pub static PROTOBUF_PRODUCER: Tool = producer(
    "kafka-protobuf-console-producer",
    &["protobuf-console-producer"],
    "Write Protobuf records as Confluent's tool does",
);

const fn consumer(script: &'static str, names: &'static [&'static str], summary: &'static str) -> Tool {
    use crate::console_consumer::script::options::opt;
    Tool {
        script,
        names,
        about: "This tool helps to read data from Kafka topics and outputs it to standard output.",
        opts: opt::TABLE,
        help_after_error: true,
        run: kt_frame::runs!(consume),
        summary,
        purpose: Purpose::Schemas,
        subjects: &[opt::TOPIC],
        ..Tool::DEFAULT
    }
}

const fn producer(script: &'static str, names: &'static [&'static str], summary: &'static str) -> Tool {
    use crate::console_producer::script::options::opt;
    Tool {
        script,
        names,
        about: "This tool helps to read data from standard input and publish it to Kafka.",
        opts: opt::TABLE,
        help_after_error: true,
        run: kt_frame::runs!(produce),
        summary,
        purpose: Purpose::Schemas,
        subjects: &[opt::TOPIC],
        ..Tool::DEFAULT
    }
}

async fn consume(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    console_consumer::script::consume(ui, session, &line.options, Some(format_of(line.tool))).await
}

async fn produce(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    console_producer::script::produce(ui, session, &line.options, Some(format_of(line.tool))).await
}

fn format_of(tool: &Tool) -> Format {
    match tool.names[0] {
        name if name.starts_with("avro") => Format::Avro,
        name if name.starts_with("protobuf") => Format::Protobuf,
        _ => Format::JsonSchema,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tool_has_its_format() {
        for (tools, format) in [
            ([&AVRO_CONSUMER, &AVRO_PRODUCER], Format::Avro),
            ([&PROTOBUF_CONSUMER, &PROTOBUF_PRODUCER], Format::Protobuf),
            ([&JSON_SCHEMA_CONSUMER, &JSON_SCHEMA_PRODUCER], Format::JsonSchema),
        ] {
            assert_eq!(tools.map(format_of), [format; 2]);
        }
    }
}
