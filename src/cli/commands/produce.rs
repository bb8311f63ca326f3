//! `kt produce`: writes a record for each line, with short options.

use std::path::PathBuf;
use std::sync::Arc;

use clap::ArgGroup;
use kt_lines::producer::Splitting;

use super::definition::{Command, Effect, Verb};
use crate::args::names;
use crate::args::tool::Purpose;
use crate::cluster::{Access, Session};
use crate::records::producing::{self, ProducingArgs};
pub use crate::released::console_producer::produce::{TOOL, opt};
use crate::tools::console_producer::tuning::{Profile, Tuning};
use crate::tools::console_producer::{self, Behavior, Delivery, Produce};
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
    /// none, gzip, snappy, lz4 or zstd.
    #[arg(short = 'z', long, value_name = "CODEC", value_parser = producing::codec)]
    compression_codec: Option<String>,
    #[command(flatten)]
    producing: ProducingArgs,
    /// Stop a partition at its first failure, and save the lines that are left in this file.
    #[arg(long, value_name = "FILE", conflicts_with = "atomic")]
    failed_lines: Option<PathBuf>,
}

impl Verb for Args {
    type Request = Produce;

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, ui: &Ui) -> CliResult<Produce> {
        let Ok([topic]) = <[String; 1]>::try_from([self.names, self.topic].concat()) else {
            return Err(CliError::usage(
                "name one topic; the records come from standard input, or from --file",
            ));
        };

        let file = self.producing.file();
        let usual_delivery = self.producing.delivery();
        let mut syntax = self.producing.into_syntax(ui, None, &[])?;
        syntax.fixed.forgives_blank_lines = true;

        if self.failed_lines.is_some() && syntax.splitting != Splitting::Lines {
            return Err(CliError::usage(
                "--failed-lines needs an input with one record on each line; --atomic sends all records or none",
            ));
        }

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
                None => usual_delivery,
            },
            file,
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
