//! `kt produce`: writes a record for each line, with short options.

use std::path::PathBuf;
use std::sync::Arc;

use clap::ArgGroup;
use kt_client::props::Properties;
use kt_lines::producer::{Fixed, Splitting};

use super::definition::{Command, Effect, Verb};
use crate::args::tool::Purpose;
use crate::args::values::{self, InvalidValue};
use crate::args::{escapes, names};
use crate::cluster::{Access, Session};
use crate::records::formats::FormatArgs;
use crate::records::producing::{self, InputArgs};
#[doc(hidden)]
pub use crate::released::console_producer::produce::{TOOL, opt};
use crate::tools::console_producer::tuning::{Profile, Tuning};
use crate::tools::console_producer::{self, Behavior, Delivery, Produce, Syntax};
use crate::ui::Format;
use crate::{CliError, CliResult, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "produce",
    about: "Write a record for each line, with short options",
    purpose: Purpose::Records,
    examples: &[
        ("echo hello | kt produce orders", "Write a record"),
        ("echo alice:hello | kt produce orders -K :", "Write a record with a key"),
        (
            "echo hello | kt produce orders -k alice -H source=shop -p 0",
            "Set the key, a header and the partition",
        ),
    ],
    shapes: &[&console_producer::receipts::WRITTEN],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

/// Kafka's script waits a second for more lines, which looks like a loss to somebody who types them.
const LINGER_MS: i64 = 20;

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).multiple(true).args(["names", "topic"])))]
struct Args {
    /// Topic to write to.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    names: Vec<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Vec<String>,
    /// Each line is a key, this text, and a value. \t is a tab.
    #[arg(short = 'K', long, value_name = "TEXT", allow_hyphen_values = true)]
    key_separator: Option<String>,
    /// The key of every record.
    #[arg(
        short,
        long,
        value_name = "KEY",
        allow_hyphen_values = true,
        conflicts_with = "key_separator"
    )]
    key: Option<String>,
    /// A header of every record. Repeatable.
    #[arg(short = 'H', long, value_name = "NAME=VALUE", value_parser = parse_header)]
    header: Vec<Header>,
    /// Write to this partition. By default the key chooses one.
    #[arg(short, long, value_name = "N", value_parser = values::whole_number::<i32>, allow_negative_numbers = true)]
    partition: Option<i32>,
    /// A key or value that is this text is null. '' makes empty values tombstones.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    null: Option<String>,
    /// none, gzip, snappy, lz4 or zstd.
    #[arg(short = 'z', long, value_name = "CODEC", value_parser = producing::codec)]
    compression_codec: Option<String>,
    #[command(flatten)]
    input: InputArgs,
    /// Stop a partition at its first failure, and save the lines that are left in this file.
    #[arg(long, value_name = "FILE", conflicts_with = "atomic")]
    failed_lines: Option<PathBuf>,
    #[command(flatten)]
    formats: FormatArgs,
}

type Header = (String, Option<Vec<u8>>);

fn parse_header(text: &str) -> Result<Header, InvalidValue> {
    let (name, value) = text.split_once('=').ok_or(InvalidValue::Expected("NAME=VALUE"))?;

    Ok((name.to_owned(), Some(value.into())))
}

impl Verb for Args {
    type Request = Produce;

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, ui: &Ui) -> CliResult<Produce> {
        let reader_props = self.reader_props()?;
        let Ok([topic]) = <[String; 1]>::try_from([self.names, self.topic].concat()) else {
            return Err(CliError::usage(
                "name one topic; the records come from standard input, or from --file",
            ));
        };
        self.input.warn_of_unused(ui)?;

        let mut syntax = Syntax::new(ui, reader_props, None)?;
        self.input.configure(&mut syntax, self.formats)?;
        if self.failed_lines.is_some() && syntax.splitting != Splitting::Lines {
            return Err(CliError::usage(
                "--failed-lines needs an input with one record on each line; --atomic sends all records or none",
            ));
        }

        syntax.fixed = Fixed {
            key: self.key,
            partition: self.partition,
            headers: self.header,
            forgives_blank_lines: true,
        };

        Ok(Produce {
            topic,
            syntax,
            tuning: Tuning {
                profile: Profile::RealNetworks,
                compression_type: self.compression_codec,
                ..Tuning::default()
            },
            delivery: match self.failed_lines {
                Some(path) => Delivery::SaveFailedLines {
                    path,
                    unreachable: Arc::default(),
                },
                None if self.input.atomic => Delivery::Atomic,
                None => Delivery::Independent,
            },
            file: self.input.file,
            is_sync: false,
            prints_receipts: ui.wants_data(),
            behavior: Behavior::KT,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Produce) -> CliResult {
        let mut choice = session.choose(ui)?;
        if let Delivery::SaveFailedLines { unreachable, .. } = &request.delivery {
            choice = choice.notifying_if_unreachable(unreachable.clone());
        }

        if choice.file_props().is_none() && !choice.overrides().contains_key("linger.ms") {
            request.tuning.linger_ms = Some(LINGER_MS);
        }

        let target = choice.open_in(ui, session, Access::Change)?;
        console_producer::run(ui, &target, request).await
    }
}

impl Args {
    /// `-K` and `--null` are settings of Kafka's line reader.
    fn reader_props(&self) -> CliResult<Properties> {
        if self.input.is_json() && (self.key_separator.is_some() || self.null.is_some()) {
            let option = if self.key_separator.is_some() {
                "--key-separator"
            } else {
                "--null"
            };
            return Err(CliError::usage(format!("--input-format cannot be used with {option}")));
        }

        let mut props = Properties::new();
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
