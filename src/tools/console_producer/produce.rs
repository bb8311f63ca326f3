//! `kt produce`: writes a record for each line, with short options.

use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::Format;
use kt_frame::{CliResult, Ui};

use super::Produce;
use super::args::ProducingArgs;
use super::tuning::Profile;
use crate::console_producer;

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
        (
            "kt produce TOPIC -k alice --tombstone",
            "Erase a key from a compacted topic",
        ),
    ],
    shapes: &[&console_producer::receipts::WRITTEN],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

/// Kafka's script waits a second for more lines, which looks like a loss to somebody who types them.
const LINGER_MS: i64 = 20;

#[derive(Debug, clap::Args)]
#[command(mut_arg("reader_property", |arg| arg.alias("property")))]
#[command(mut_arg("command_property", |arg| arg.value_parser(kt_frame::args::values::property)))]
struct Args {
    #[command(flatten)]
    producing: ProducingArgs,
}

impl Verb for Args {
    type Request = Produce;

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, ui: &Ui) -> CliResult<Produce> {
        let mut request = self.producing.request(ui, Profile::RealNetworks, None, &[])?;
        request.syntax.fixed.forgives_blank_lines = true;
        request.prints_receipts = ui.wants_data();

        Ok(request)
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Produce) -> CliResult {
        let choice = session.choose(ui)?;
        if choice.file_props().is_none() && !choice.overrides().contains_key("linger.ms") {
            request.tuning.linger_ms.get_or_insert(LINGER_MS);
        }

        console_producer::connect_and_run(ui, session, choice, request).await
    }
}
