//! `kt backup`. `create` and `restore` are forms of `kt copy`. The other verbs look after a backup, and need no cluster.

use std::time::Duration;

use chrono::{DateTime, SecondsFormat};
use kt_changes::plan::Reviewer;
use kt_client::wording;
use kt_copy::backup::{Backup, Keys, PartitionSummary, Place};
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Noun, Verb};
use kt_frame::server::backup::KeyArgs;
use kt_frame::ui::edits;
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_java::lang::now_ms;
use serde_json::{Value, json};

use crate::copy::forms;
use crate::errors::copy_failed;

pub(crate) static NOUN: Noun = Noun {
    name: "backup",
    about: "Create, restore, list, verify or prune a backup",
    purpose: Purpose::Records,
    aliases: &["backups"],
    verbs: &[&forms::CREATE, &forms::RESTORE, &LIST, &VERIFY, &PRUNE],
};

static LIST: Command = Command {
    name: "backup list",
    is_listed_alone: true,
    about: "Show a backup's contents, time range and gaps",
    examples: &[(
        "kt backup list PLACE",
        "Show the offsets, times and gaps of each partition",
    )],
    shapes: &[&HOLDINGS],
    effect: Effect::Other,
    ..Command::of::<Which>()
};

static VERIFY: Command = Command {
    name: "backup verify",
    is_listed_alone: true,
    about: "Read every file, and fail if a restore would lack records\n\n\
        Without --identity, encrypted files are only compared with their checksums.",
    examples: &[("kt backup verify PLACE", "Check for corruption")],
    shapes: &[&CHECKED],
    exit_codes: [
        "The backup is intact.",
        "It has gaps or damaged files, may have missed tombstones, or cannot be read.",
    ],
    effect: Effect::Other,
    ..Command::of::<VerifyArgs>()
};

static PRUNE: Command = Command {
    name: "backup prune",
    is_listed_alone: true,
    about: "Delete the files whose records are all older than an age\n\n\
        The records that a compacted topic still has are never pruned, because an old record may be the current one of \
        its key.",
    examples: &[(
        "kt backup prune PLACE --older-than 30d --dry-run",
        "Show what is older than a month",
    )],
    shapes: &[&PRUNED],
    effect: Effect::Other,
    ..Command::of::<PruneArgs>()
};

#[derive(Debug, clap::Args)]
struct VerifyArgs {
    #[command(flatten)]
    which: Which,
    #[command(flatten)]
    keys: KeyArgs,
}

#[derive(Debug, clap::Args)]
struct PruneArgs {
    #[command(flatten)]
    which: Which,
    /// The age, such as 30d.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_age)]
    older_than: Duration,
    /// Only show what would be deleted.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
}

#[derive(Debug, clap::Args)]
struct Which {
    /// A directory, or a bucket: s3://BUCKET/PATH, gs://... or az://...
    #[arg(value_hint = clap::ValueHint::DirPath)]
    place: String,
    /// Only this topic. May be repeated.
    #[arg(long, value_name = "TOPIC", value_parser = kt_frame::args::names::parse, value_delimiter = ',')]
    topic: Vec<String>,
}

/// Parses an age from which records are deleted. A bare number means milliseconds, as everywhere. It is refused if it is
/// more likely a number of days, runs or seconds.
pub(super) fn parse_age(text: &str) -> anyhow::Result<Duration> {
    const MINUTE_MS: u64 = 60_000;
    const DAY_MS: u64 = 86_400_000;
    const DAY_SECONDS: u64 = 86_400;

    if let Ok(number @ 1..DAY_MS) = text.parse::<u64>()
        && (number % MINUTE_MS != 0 || number % DAY_SECONDS == 0)
    {
        anyhow::bail!(
            "that is {number} milliseconds, and would delete nearly everything; add a unit, as in 30d, 12h or {number}s"
        );
    }
    time::parse_duration(text).map_err(anyhow::Error::msg)
}

/// In other backup tools, a bare 0 means for ever.
pub(super) fn parse_keep(text: &str) -> anyhow::Result<Duration> {
    anyhow::ensure!(
        text.parse() != Ok(0),
        "that would delete everything; to keep all records, omit --keep"
    );
    parse_age(text)
}

/// # Errors
/// A file has no key, or the place no backup.
pub(super) async fn open(place: Place, keys: &KeyArgs) -> CliResult<Backup> {
    Backup::open(place, Keys::read(&keys.identity).map_err(copy_failed)?)
        .await
        .map_err(copy_failed)
}

pub static HOLDINGS: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic in the backup"),
        table::number("partition", "number of the partition"),
        table::number("start", "its first offset"),
        table::number("end", "the offset after its last"),
        table::number("records", "how many it has, null for files of version 1"),
        table::text("oldest", "the earliest timestamp, null if unknown"),
        table::text("newest", "the latest one"),
        table::number("bytes", "the size of its files"),
        table::list(
            "holes",
            "offsets that were lost, are known to be damaged, or were not reached, as `FIRST-LAST`",
        ),
        table::text(
            "complete_at",
            "all that the source had at this time is accounted for; null if unknown",
        )
        .above_if_narrow(),
        table::list("with", "what was backed up in addition to the records").above_if_narrow(),
        table::boolean("encrypted", "whether all its files are").above_if_narrow(),
    ],
};

pub static CHECKED: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic in the backup"),
        table::number("partition", "number of the partition"),
        table::number("files", "how many it has"),
        table::number(
            "records",
            "those that can be read, null if they are encrypted and there is no key",
        ),
        table::list("damaged", "the files that are missing or not as they were written"),
    ],
};

pub static PRUNED: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic in the backup"),
        table::number("partition", "number of the partition"),
        table::number("files", "how many are deleted"),
        table::number("records", "the records in them"),
        table::number("bytes", "their size"),
        table::number("start", "the first offset that is left"),
    ],
};

impl Which {
    async fn open(&self, ui: &mut Ui, keys: &KeyArgs) -> CliResult<Backup> {
        ui.waiting("opening the backup", open(Place::of(&self.place), keys))
            .await
    }

    fn holdings(&self, backup: &Backup) -> CliResult<Vec<PartitionSummary>> {
        let topics = if self.topic.is_empty() {
            backup.topics()
        } else {
            self.topic.clone()
        };
        backup.holdings(&topics).map_err(copy_failed)
    }
}

impl Verb for Which {
    type Request = Self;

    const CONNECTS: bool = false;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, which: Self) -> CliResult {
        list(ui, &which).await
    }
}

impl Verb for VerifyArgs {
    type Request = Self;

    const CONNECTS: bool = false;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        verify(ui, &args.which, &args.keys).await
    }
}

impl Verb for PruneArgs {
    type Request = Self;

    const CONNECTS: bool = false;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        prune(ui, session, args.which, args.older_than, args.dry_run, args.yes).await
    }
}

fn time_of(ms: Option<i64>) -> Value {
    json!(
        ms.and_then(DateTime::from_timestamp_millis)
            .map(|time| time.to_rfc3339_opts(SecondsFormat::Secs, true))
    )
}

async fn list(ui: &mut Ui, which: &Which) -> CliResult {
    let mut sheet = Sheet::new(&HOLDINGS);
    for item in which.holdings(&which.open(ui, &KeyArgs::default()).await?)? {
        sheet.push(vec![
            json!(*item.partition.topic),
            json!(item.partition.partition),
            json!(item.offsets.start),
            json!(item.offsets.end),
            json!(item.records),
            time_of(item.oldest_ms),
            time_of(item.newest_ms),
            json!(item.bytes),
            item.holes
                .iter()
                .map(|hole| format!("{}-{}", hole.start, hole.end - 1))
                .collect(),
            time_of(item.complete_ms),
            json!(item.with),
            json!(item.is_encrypted),
        ]);
    }
    sheet.print(ui)
}

async fn verify(ui: &mut Ui, which: &Which, keys: &KeyArgs) -> CliResult {
    let backup = which.open(ui, keys).await?;
    let holdings = which.holdings(&backup)?;
    let bar = ui.progress(Work::Items(
        "files",
        Some(holdings.iter().map(|item| item.files as u64).sum()),
    ));
    let checked = backup
        .check(holdings.into_iter().map(|item| item.partition).collect(), &bar)
        .await
        .map_err(copy_failed)?;
    drop(bar);
    let mut sheet = Sheet::new(&CHECKED);
    for item in &checked {
        sheet.push(vec![
            json!(*item.partition.topic),
            json!(item.partition.partition),
            json!(item.files),
            json!(item.records),
            json!(item.damaged),
        ]);
    }
    ui.announce(|ui| sheet.print(ui))?;
    if checked.iter().any(|item| item.records.is_none()) {
        ui.print_err(
            "encrypted files were only compared with their checksums; --identity also proves that the key fits",
        )?;
    }
    edits::fail_with(
        checked
            .into_iter()
            .flat_map(|partition| partition.gaps)
            .map(|gap| gap.to_string())
            .collect(),
        "a restore would be incomplete",
    )
}

async fn prune(
    ui: &mut Ui,
    session: &Session,
    which: Which,
    age: Duration,
    is_dry_run: bool,
    is_agreed: bool,
) -> CliResult {
    session.begin_change_with_rows(ui, is_dry_run);

    let before_ms = now_ms().saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX));
    let backup = which.open(ui, &KeyArgs::default()).await?;
    let plan = ui
        .waiting("looking for old files", backup.plan_pruning(which.topic, before_ms))
        .await
        .map_err(copy_failed)?;
    let mut sheet = Sheet::new(&PRUNED);
    for item in &plan.partitions {
        sheet.push(vec![
            json!(*item.partition.topic),
            json!(item.partition.partition),
            json!(item.files.len()),
            json!(item.records),
            json!(item.bytes),
            json!(item.start),
        ]);
    }
    ui.announce(|ui| sheet.print(ui))?;
    if !plan.spared.is_empty() {
        let topics = wording::list("topic", &plan.spared);
        ui.print_err(&format!(
            "skipping {topics}, whose old records may be the current ones of their keys"
        ))?;
    }
    if is_dry_run {
        return Ok(());
    }

    let reviewer = Reviewer {
        ask: if is_agreed { None } else { ui.person() },
        ..Reviewer::default()
    };
    ui.out().flush()?;
    ui.waiting("deleting", plan.apply(&reviewer)).await.map_err(copy_failed)
}
