//! `kt consume`: prints records, with short options. Unless told otherwise, it prints what a topic has, and ends.

use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::Format;
use kt_frame::{CliResult, Ui};

use super::args::{ConsumingArgs, HEADING};
use super::client::{Client, ClientSettings};
use super::json_record::RECORD;
use super::position::Defaults;
use super::{Consume, Consumer};

pub(crate) static COMMAND: Command = Command {
    name: "consume",
    about: "Print a topic's records, with short options",
    purpose: Purpose::Records,
    shapes: &[&RECORD],
    examples: &[
        ("kt consume orders", "Print all records and exit"),
        (
            "kt consume orders -l 10 -K :",
            "Print the ten newest records with their keys",
        ),
        (
            "kt consume orders -p 1 -O 2 -n 1",
            "Print the record at offset 2 of partition 1",
        ),
        (
            "kt consume orders --key alice --latest",
            "Print the current value of a key",
        ),
        ("kt consume orders --jq .offset", "Print a field of each record"),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(mut_arg("from_beginning", |arg| {
    arg.help("Start at the oldest record. That is the default, unless a group has committed offsets.")
        .help_heading(HEADING)
}))]
#[command(mut_arg("from_time", |arg| arg.conflicts_with("from_beginning")))]
#[command(mut_arg("stop_at_end", |arg| arg.help("With --group: read up to the current end, commit, and exit.")))]
#[command(mut_arg("isolation_level", |arg| {
    arg.help("read_committed, or read_uncommitted to see open and aborted transactions too.")
}))]
#[command(mut_arg("formatter_property", |arg| arg.alias("property")))]
#[command(mut_arg("command_property", |arg| arg.value_parser(kt_frame::args::values::property)))]
struct Args {
    #[command(flatten)]
    consuming: ConsumingArgs,
}

impl Verb for Args {
    type Request = (ClientSettings, Consume);

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, ui: &Ui) -> CliResult<Self::Request> {
        let reading = self.consuming.reading(Defaults::ExistingRecords)?;
        let settings = self.consuming.client_settings(ui, Defaults::ExistingRecords, &reading);
        let printing = self.consuming.printing(ui, &reading.subscription, None, &[])?;

        Ok((settings, Consume { reading, printing }))
    }

    async fn run(ui: &mut Ui, session: &Session, (settings, request): Self::Request) -> CliResult {
        let client = Client::open(ui, session, session.choose(ui)?, &settings)?;

        Consumer::new(ui, client, request).await?.run(ui).await
    }
}
