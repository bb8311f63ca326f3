//! The options of `kt produce` and `kt console-producer` that say how the input becomes records.

use std::path::PathBuf;

use clap::ValueEnum;
use kt_client::props::Properties;
use kt_common::harm::{Harm, HarmId};
use kt_common::{spelling, time};
use kt_frame::args::values::{self, InvalidValue};
use kt_frame::args::{escapes, key_values};
use kt_frame::cluster::{Target, properties_file};
use kt_frame::records::formats::{FormatArgs, HEADING};
use kt_frame::{CliError, CliResult, Dialect, Ui};
use kt_lines::format::Format;
use kt_lines::producer::{Fixed, KeyField, Splitting};

use super::csv_args::CsvArgs;
use super::{Feed, Syntax};

const READER_PROPERTIES: &[&str] = &[
    "headers.delimiter",
    "headers.key.separator",
    "headers.separator",
    "ignore.error",
    "key.separator",
    "null.marker",
    "parse.headers",
    "parse.key",
];

/// Each separator, and the property that turns it on.
const SEPARATORS: [(&str, &str); 4] = [
    ("key.separator", "parse.key"),
    ("headers.delimiter", "parse.headers"),
    ("headers.separator", "parse.headers"),
    ("headers.key.separator", "parse.headers"),
];

#[derive(Debug, clap::Args)]
pub(super) struct SyntaxArgs {
    /// Each line is a key, this text, and a value. \t is a tab.
    #[arg(short = 'K', long, value_name = "TEXT")]
    key_separator: Option<String>,
    /// The key of every record.
    #[arg(short, long, value_name = "KEY", conflicts_with = "key_separator")]
    key: Option<String>,
    /// Take each key from this field of the JSON value, such as id or customer.id.
    #[arg(long, value_name = "PATH", conflicts_with_all = ["key", "key_separator", "key_column"])]
    key_field: Option<KeyField>,
    /// Erase the key of --key: search the topic, and write a tombstone to each partition that has it. Reads no input.
    #[arg(
        long,
        requires = "key",
        conflicts_with_all = ["file", "files", "input_format", "record_delimiter", "failed_lines", "key_separator", "key_field", "key_column"]
    )]
    tombstone: bool,
    /// With --tombstone, succeed also if no record has the key.
    #[arg(long, requires = "tombstone")]
    if_exists: bool,
    /// The timestamp of every record, such as 2026-11-21T09:00:00Z, '2h ago' or milliseconds since 1970.
    #[arg(long, value_name = "TIME", value_parser = parse_timestamp)]
    timestamp: Option<i64>,
    /// A header of every record. Repeatable.
    #[arg(short = 'H', long, value_name = "NAME=VALUE", value_parser = parse_header)]
    header: Vec<Header>,
    /// Write to this partition. By default the key chooses one.
    #[arg(short, long, value_name = "N", value_parser = values::whole_number::<i32>, allow_negative_numbers = true)]
    partition: Option<i32>,
    /// A key or value that is this text is null. '' makes empty values tombstones.
    #[arg(long, value_name = "TEXT")]
    null: Option<String>,
    #[command(flatten)]
    input: InputArgs,
    /// How to parse lines: parse.key, parse.headers, ignore.error (true or false), key.separator, headers.delimiter,
    /// headers.separator, headers.key.separator, null.marker. With headers and a key, a line is
    /// 'h1:v1,h2:v2\tkey\tvalue'. Repeatable.
    #[arg(long, value_name = "KEY=VALUE")]
    reader_property: Vec<String>,
    /// File with reader properties. --reader-property overrides it.
    #[arg(long, value_name = "FILE")]
    reader_config: Option<String>,
    #[command(flatten)]
    formats: FormatArgs,
}

type Header = (String, Option<Vec<u8>>);

fn parse_header(text: &str) -> Result<Header, InvalidValue> {
    let (name, value) = text.split_once('=').ok_or(InvalidValue::Expected("NAME=VALUE"))?;

    Ok((name.to_owned(), Some(value.into())))
}

/// A number is read like the timestamp of a JSON line.
fn parse_timestamp(text: &str) -> Result<i64, String> {
    let now = chrono::Utc::now();

    match text.trim().parse() {
        Ok(number) => time::record_timestamp(number, now),
        Err(_) => time::parse_time(text, now),
    }
}

impl SyntaxArgs {
    pub fn feed(&self) -> Feed {
        if self.tombstone {
            return Feed::Tombstones {
                if_exists: self.if_exists,
            };
        }

        match (&self.input.file, &self.input.files[..]) {
            (Some(path), _) if kt_formats::text::stdin::is_named_by(path) => Feed::Stdin,
            (Some(path), _) => Feed::File(path.clone()),
            (None, []) => Feed::Stdin,
            (None, paths) => Feed::Files(paths.to_vec()),
        }
    }

    pub fn is_atomic(&self) -> bool {
        self.input.atomic
    }

    /// `confluent` is the format of the line reader, if that is one of Confluent's. `old_pairs` are the values of the
    /// deprecated `--property`.
    pub fn into_syntax(self, ui: &Ui, confluent: Option<Format>, old_pairs: &[String]) -> CliResult<Syntax> {
        let reader_props = self.reader_props(old_pairs)?;
        if self.key.is_some() && parses_key(&reader_props) {
            return Err(CliError::usage("--key cannot be used with parse.key=true"));
        }

        if self.key_field.is_some() && parses_key(&reader_props) {
            return Err(CliError::usage("--key-field cannot be used with parse.key=true"));
        }

        self.input.warn_of_unused(ui)?;

        let mut syntax = Syntax::new(ui, reader_props, confluent)?;
        syntax.harms = misread_properties(&syntax.reader_props);
        self.input.configure(&mut syntax, self.formats)?;
        syntax.fixed = Fixed {
            key: self.key,
            key_field: self.key_field,
            partition: self.partition,
            timestamp: self.timestamp,
            tombstone_partitions: Vec::new(),
            headers: self.header,
            // With Kafka's `parse.key=true`, a blank line stays an error.
            forgives_blank_lines: self.key_separator.is_some(),
        };
        Ok(syntax)
    }

    /// `-K` and `--null` are short for properties of Kafka's line reader, and override them.
    fn reader_props(&self, old_pairs: &[String]) -> CliResult<Properties> {
        if self.input.is_json() && self.key_separator.is_some() {
            return Err(CliError::usage("--input-format cannot be used with --key-separator"));
        }
        if self.input.is_json() && self.null.is_some() {
            return Err(CliError::usage("--input-format cannot be used with --null"));
        }

        let mut props = match &self.reader_config {
            Some(path) => properties_file::read(Dialect::Kt, path).map_err(|e| CliError::failed(e.text()))?,
            None => Properties::new(),
        };
        let pairs = old_pairs.iter().chain(&self.reader_property);
        props.override_with(&key_values::parse(pairs.map(String::as_str)));

        if let Some(separator) = &self.key_separator {
            props.set("parse.key", "true");
            props.set("key.separator", escapes::separator(separator, "key-separator")?);
        }
        if let Some(marker) = &self.null {
            props.set("null.marker", marker);
        }
        Ok(props)
    }
}

/// As in Kafka, any other value than `true` is false.
fn parses_key(props: &Properties) -> bool {
    props
        .get("parse.key")
        .is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Kafka's line reader ignores these mistakes, and leaves keys or headers in the values.
fn misread_properties(props: &Properties) -> Vec<Harm> {
    let mut harms = Vec::new();

    for (name, _) in props.iter().filter(|(name, _)| !READER_PROPERTIES.contains(name)) {
        if let Some(meant) = spelling::corrected(name, READER_PROPERTIES.iter().copied()) {
            harms.push(Harm::new(
                HarmId::WRONG_FORMAT,
                format!("the property {name} has no effect, so the lines would be read without it"),
                format!("did you mean {meant}?"),
            ));
        }
    }

    for (separator, flag) in SEPARATORS {
        if props.contains_key(separator) && !props.contains_key(flag) {
            harms.push(Harm::new(
                HarmId::WRONG_FORMAT,
                format!("{separator} has no effect without {flag}=true, so the lines would not be split there"),
                format!("add '--reader-property {flag}=true'"),
            ));
        }
    }
    harms
}

/// Finds the reader's properties among those that the command line gives to the client, which ignores them.
pub(super) fn misplaced_properties(target: &Target, syntax: &Syntax) -> Vec<Harm> {
    let harm = |name: &&str| {
        let value = target.typed.get(name)?;
        let is_moot = syntax.is_json || syntax.reader_props.get(name).unwrap_or("false") == value;

        (!is_moot).then(|| {
            Harm::new(
                HarmId::WRONG_FORMAT,
                format!("{name} is no property of the client, so the lines would be read without it"),
                format!("pass it with '--reader-property {name}={value}'"),
            )
        })
    };

    READER_PROPERTIES.iter().filter_map(harm).collect()
}

#[derive(Debug, clap::Args)]
struct InputArgs {
    /// Read this file instead of standard input, with a progress bar on a terminal.
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Send each of these files as one record.
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["file", "input_format", "record_delimiter"])]
    files: Vec<PathBuf>,
    /// lines; jsonl for records printed by 'kt consume -o jsonl' or 'kcat -J'; csv for rows below their column names;
    /// documents for a stream or an array of JSON values; whole for one record.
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
    ignore_partitions: bool,
    /// Send all records or, if anything fails, none: in a transaction.
    #[arg(long)]
    atomic: bool,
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
    #[command(flatten)]
    csv: CsvArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum InputFormat {
    Lines,
    #[value(alias = "json")]
    Jsonl,
    Csv,
    Documents,
    Whole,
}

impl InputArgs {
    fn is_json(&self) -> bool {
        self.input_format == Some(InputFormat::Jsonl)
    }

    fn configure(&self, syntax: &mut Syntax, formats: FormatArgs) -> CliResult {
        syntax.formats = formats.read()?;
        syntax.is_json = self.is_json();
        syntax.confirms_lines = self.input_format == Some(InputFormat::Lines);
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
            (None, Some(InputFormat::Csv)) => Splitting::Csv(self.csv.csv()?),
            (None, _) if !self.files.is_empty() => Splitting::Whole,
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

        match syntax.splitting.clone() {
            Splitting::Csv(_) if splits_lines || syntax.reader_props.contains_key("null.marker") => {
                return Err(CliError::usage(
                    "CSV has columns instead of separators and null markers; '--key-column NAME' chooses the key",
                ));
            }
            Splitting::Csv(csv) => syntax.read_rows_of(&csv)?,
            _ if self.csv.has_any() => return Err(CliError::usage("the options for CSV need '--input-format csv'")),
            _ => {}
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

    fn warn_of_unused(&self, ui: &Ui) -> CliResult {
        if self.ignore_partitions && !self.is_json() {
            ui.warn("warning: --ignore-partitions has no effect without --input-format jsonl")?;
        }

        Ok(())
    }
}
