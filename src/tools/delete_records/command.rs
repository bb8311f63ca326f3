//! `kt delete-records`

use std::collections::BTreeSet;
use std::num::ParseIntError;

use clap::ArgGroup;
use kt_changes::groups::partitions::topic_with_partitions;
use kt_changes::topics::Usage;
use kt_client::net::metadata::Named;
use kt_frame::args::json_layouts::{self, Partitions};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::plan_file;
use kt_frame::args::time::describe_time;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Verb};
use kt_frame::{CliError, CliResult, Dialect, Ui};

use super::{Before, DELETED, Deletion, Offsets, offsets_file};
use crate::consumer_groups::args::parse_topic;
use crate::delete_records;
use crate::front::expand_topics;

pub(crate) static COMMAND: Command = Command {
    name: "delete-records",
    about: "Delete old records up to an offset or a time\n\n\
            If the cluster would refuse one partition, nothing is deleted. On a terminal, kt asks first.",
    purpose: Purpose::Topics,
    examples: &[
        (
            "kt delete-records orders:0 --before-offset 1",
            "Delete the first record of a partition",
        ),
        (
            "kt delete-records orders --before-time '7d ago' --dry-run",
            "Count the records that are older than a week",
        ),
    ],
    shapes: &[&DELETED],
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("source").required(true).args(["name", "topic", "offset_json_file"])))]
#[command(group(ArgGroup::new("before").args(["before_offset", "before_time"]).conflicts_with("offset_json_file")))]
pub(crate) struct Args {
    /// A topic, a regular expression, or some partitions: orders:0,1.
    #[arg(value_name = "TOPIC", value_parser = parse_topic, requires = "before")]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = parse_topic, requires = "before")]
    #[arg(aliases = ["include", "regex"])]
    topic: Option<String>,
    /// Delete the records before this offset, or all records with -1.
    #[arg(long, value_name = "OFFSET", allow_negative_numbers = true)]
    before_offset: Option<i64>,
    /// Delete what is older than this time, up to the first record that is not: 2026-11-21T09:00:00Z, '2h ago'.
    #[arg(long, value_name = "TIME", add = OptionKind::Time)]
    before_time: Option<String>,
    /// Only these partitions, instead of all.
    #[arg(short, long, value_name = "N,...", value_delimiter = ',', value_parser = parse_partition)]
    #[arg(conflicts_with = "offset_json_file")]
    partition: Vec<i32>,
    /// Read the offsets from a file: {"partitions": [{"topic": "orders", "partition": 0, "offset": 1}]}.
    #[arg(long, value_name = "FILE")]
    offset_json_file: Option<String>,
    /// Show how many records would be deleted, and delete none.
    #[arg(long)]
    dry_run: bool,
}

impl Verb for Args {
    type Request = Deletion;

    fn request(self, ui: &Ui) -> CliResult<Deletion> {
        let offsets = match &self.offset_json_file {
            Some(path) => read_offsets(path)?,
            None => self.of_topic(ui)?,
        };

        Ok(Deletion {
            offsets,
            checks_names: true,
            counts_records: true,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut deletion: Deletion) -> CliResult {
        let named = match &deletion.offsets {
            Offsets::OfTopics { topics, .. } => Named::topics(topics),
            Offsets::Listed(listed) => Named::topics(listed.iter().map(|deletion| &deletion.partition.topic)),
        };
        let session = &session.reading_once(named.with_configs_if(true));

        let access = session.begin_change_with_rows(ui, deletion.is_dry_run);
        let admin = session.admin(ui, access).await?;

        if let Offsets::OfTopics { topics, .. } = &mut deletion.offsets {
            expand_topics(ui, &admin, topics, Usage::Change).await?;
        }
        delete_records::run(ui, &admin, deletion).await
    }
}

impl Args {
    fn of_topic(&self, ui: &Ui) -> CliResult<Offsets> {
        let argument = self.name.as_ref().or(self.topic.as_ref()).map_or("", String::as_str);
        let topic = argument.split(':').next().unwrap_or_default();

        let after_colon = topic_with_partitions(argument).unwrap_or_default();
        if !after_colon.is_empty() && !self.partition.is_empty() {
            return Err(CliError::usage(format!(
                "'{argument}' names the partitions already; omit --partition"
            )));
        }

        let mut partitions: BTreeSet<_> = after_colon.iter().map(|named| named.partition).collect();
        partitions.extend(&self.partition);

        Ok(Offsets::OfTopics {
            topics: vec![topic.to_owned()],
            partitions: (!partitions.is_empty()).then_some(partitions),
            before: self.before(ui)?,
        })
    }

    fn before(&self, ui: &Ui) -> CliResult<Before> {
        if let Some(offset) = self.before_offset {
            return Ok(Before::Offset(offset));
        }

        let now = chrono::Local::now();
        let text = self.before_time.as_deref().unwrap_or_default();
        let before = Before::time(text, &now).map_err(CliError::usage)?;

        // A number can be meant as seconds, milliseconds or a date, and the deletion cannot be undone.
        if let Before::Time(time_ms) = before {
            let time = describe_time(time_ms, now.timestamp_millis());
            ui.warn(&format!("--before-time is {time}"))?;
        }
        Ok(before)
    }
}

fn read_offsets(path: &str) -> CliResult<Offsets> {
    let text = plan_file::read_plan::<Partitions<json_layouts::Deletion>>(Dialect::Kt, path, CliError::failed)?;

    Ok(Offsets::Listed(offsets_file::parse(&text)?))
}

/// A list may have spaces after its commas.
fn parse_partition(text: &str) -> Result<i32, ParseIntError> {
    text.trim().parse()
}
