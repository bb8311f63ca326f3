//! The options that `kt produce` and `kt console-producer` share.

use std::path::PathBuf;

use clap::ValueEnum;
use kt_lines::format::Format;
use kt_lines::producer::Splitting;

use super::formats::{FormatArgs, HEADING};
use crate::args::escapes;
use crate::args::values::InvalidValue;
use crate::tools::console_producer::Syntax;
use crate::{CliError, CliResult, Ui};

const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];

#[derive(Debug, clap::Args)]
pub(crate) struct InputArgs {
    /// Read this file instead of standard input, with a progress bar on a terminal.
    #[arg(long, value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// lines; jsonl for records printed by 'kt consume -o jsonl' or 'kcat -J'; documents for a stream or an array of JSON
    /// values; whole for one record.
    #[arg(long, value_name = "FORMAT", ignore_case = true, hide_possible_values = true)]
    input_format: Option<InputFormat>,
    /// Records end with this text instead of a line end. \n, \t and \xHH are escapes.
    #[arg(
        short = 'D',
        long,
        value_name = "TEXT",
        allow_hyphen_values = true,
        conflicts_with = "input_format"
    )]
    record_delimiter: Option<String>,
    /// With jsonl: ignore partitions in the input and let the producer choose.
    #[arg(long)]
    pub ignore_partitions: bool,
    /// Send all records or, if anything fails, none: in a transaction.
    #[arg(long)]
    pub atomic: bool,
    /// Write values with this schema of the registry.
    #[arg(long, value_name = "ID", conflicts_with_all = ["avsc", "proto", "json_schema", "schema_version"], help_heading = HEADING)]
    schema_id: Option<u32>,
    /// Write values with this version of the topic's subject.
    #[arg(long, value_name = "N|latest", conflicts_with_all = ["avsc", "proto", "json_schema"], help_heading = HEADING)]
    schema_version: Option<String>,
    /// Like --schema-id, for keys.
    #[arg(long, value_name = "ID", conflicts_with_all = ["key_schema", "key_schema_version"], help_heading = HEADING)]
    key_schema_id: Option<u32>,
    /// Like --schema-version, for keys.
    #[arg(long, value_name = "N|latest", conflicts_with = "key_schema", help_heading = HEADING)]
    key_schema_version: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum InputFormat {
    Lines,
    #[value(alias = "json")]
    Jsonl,
    Documents,
    Whole,
}

impl InputArgs {
    pub fn is_json(&self) -> bool {
        self.input_format == Some(InputFormat::Jsonl)
    }

    pub fn configure(&self, syntax: &mut Syntax, formats: FormatArgs) -> CliResult {
        syntax.formats = formats.read()?;
        syntax.is_json = self.is_json();
        syntax.ignores_partitions = self.ignore_partitions;

        syntax.splitting = match (&self.record_delimiter, self.input_format) {
            (Some(text), _) if text.is_empty() => {
                return Err(CliError::usage(
                    "--record-delimiter is empty; '--input-format whole' sends one record",
                ));
            }
            (Some(text), _) => Splitting::Delimiter(escapes::separator(text, "record-delimiter")?),
            (None, Some(InputFormat::Documents)) => Splitting::Documents,
            (None, Some(InputFormat::Whole)) => Splitting::Whole,
            (None, _) => Splitting::Lines,
        };

        let splits_lines = ["parse.key", "parse.headers"]
            .iter()
            .any(|name| syntax.reader_props.contains_key(name));
        if splits_lines && matches!(syntax.splitting, Splitting::Documents | Splitting::Whole) {
            return Err(CliError::usage(
                "this input format has only values, and no separators; 'kt produce --key KEY' sets a key",
            ));
        }
        self.pin_schemas(syntax)
    }

    /// These options are short for properties of the line reader.
    fn pin_schemas(&self, syntax: &mut Syntax) -> CliResult {
        let parts = [
            (
                "key",
                &mut syntax.formats.key,
                self.key_schema_id,
                &self.key_schema_version,
            ),
            ("value", &mut syntax.formats.value, self.schema_id, &self.schema_version),
        ];

        for (part, format, id, version) in parts {
            match (id, version) {
                (Some(id), _) => syntax.reader_props.set(format!("{part}.schema.id"), id.to_string()),
                (_, Some(version)) => syntax.reader_props.set(format!("{part}.schema.version"), version),
                (None, None) => continue,
            }

            if let Format::Text | Format::Primitive(_) = format.get_or_insert(Format::Auto) {
                return Err(CliError::usage(format!(
                    "--{part}-format contradicts the schema; omit one of them"
                )));
            }
        }
        Ok(())
    }

    pub fn warn_of_unused(&self, ui: &Ui) -> CliResult {
        if self.ignore_partitions && !self.is_json() {
            ui.warn("warning: --ignore-partitions has no effect without --input-format jsonl")?;
        }

        Ok(())
    }
}

/// The value parser of `--compression-codec`. As in Kafka, an empty value means gzip.
pub(crate) fn codec(text: &str) -> Result<String, InvalidValue> {
    let name = if text.is_empty() { "gzip" } else { text }.to_ascii_lowercase();

    if !CODECS.contains(&name.as_str()) {
        return Err(InvalidValue::Expected("none, gzip, snappy, lz4 or zstd"));
    }
    Ok(name)
}
