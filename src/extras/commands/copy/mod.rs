//! `kt copy`: copies topics between clusters and backups.

pub(crate) mod forms;
#[cfg_attr(not(feature = "schemas"), path = "no_registry.rs")]
mod registry;
mod run;
mod side;
mod topics;
mod verify;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chrono::{DateTime, TimeDelta, Utc};
use kt_changes::plan::Reviewer;
use kt_copy::backup::Recipient;
use kt_copy::meter::Gauge;
use kt_copy::{Mask, NewerKeys, Options, Start, With};
use kt_frame::args::configs::pairs;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::time;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::server::backup::KeyArgs;
use kt_frame::ui::table::{self, Shape};
use kt_frame::{CliError, CliResult, Ui};
use kt_records::{Filter, Selection};

use self::registry::Registries;
use self::side::Side;
pub use self::verify::COMPARED;
use crate::backup::parse_keep;
use crate::copy_metrics::Listener;

pub(crate) static COMMAND: Command = Command {
    name: "copy",
    about: "Copy topics to another cluster, back them up, or restore them\n\n\
        Keys, values, headers, timestamps and partitions arrive unchanged, and aborted records are skipped. \
        Running the same command again resumes the copy without writing duplicates.",
    purpose: Purpose::Records,
    examples: &[
        (
            "kt copy --from SOURCE --to TARGET --topic orders --last 10m",
            "Get some real records",
        ),
        ("kt copy --to ./backup --topic orders", "Back up a topic"),
        ("kt copy --from ./backup --rename NAME", "Restore it under another name"),
        (
            "kt copy --from SOURCE --to TARGET --topic orders --verify",
            "Verify that both sides have the same records",
        ),
    ],
    shapes: &[&COPIED, &COMPARED],
    exit_codes: EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

const EXIT_CODES: [&str; 2] = [
    "All records have arrived, or would after a dry run.",
    "A check failed, records or the offsets of a group are missing, or --verify has found a difference.",
];

impl Verb for Args {
    type Request = Self;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("sides").args(["from", "to"]).required(true).multiple(true))]
pub struct Args {
    /// A context, servers such as host:9092, a directory such as ./backup, or a bucket: s3://BUCKET/PATH, gs://...
    /// or az://... By default the current cluster.
    #[arg(long, value_name = "SOURCE")]
    from: Option<String>,
    /// The same for the target.
    #[arg(long, value_name = "TARGET")]
    to: Option<String>,
    #[command(flatten)]
    topics: topics::TopicArgs,
    /// Copy only this partition.
    #[arg(long, value_name = "N")]
    partition: Option<i32>,
    /// Start at this offset of the partition.
    #[arg(long, value_name = "N", requires = "partition", value_parser = clap::value_parser!(i64).range(0..), group = "start")]
    offset: Option<i64>,
    /// Only the records of the last 10m, or the 100 newest of each topic.
    #[arg(long, value_name = "DURATION|N", group = "start")]
    last: Option<String>,
    /// Only records from this time on.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, group = "start", allow_hyphen_values = true)]
    from_time: Option<String>,
    /// Only records before this time.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, conflicts_with = "follow", allow_hyphen_values = true)]
    until_time: Option<String>,
    /// Only records that match this filter, as in 'kt consume'. May be repeated.
    #[arg(long, value_name = "CONDITION")]
    filter: Vec<String>,
    /// Hide a field of JSON, such as value.customer.email. May be repeated.
    #[arg(long, value_name = "PATH")]
    mask: Vec<Mask>,
    /// What to copy in addition to the records, comma-separated. 'all' is whatever the source has and you may read. It
    /// always applies to a backup as the target, unless 'nothing' turns it off.
    #[arg(long, value_name = "PARTS", value_delimiter = ',', value_parser = ["configs", "acls", "groups", "schemas", "all", "nothing"])]
    with: Vec<String>,
    /// A config for the topics in the target, in place of the source's, such as retention.ms=-1. May be repeated.
    #[arg(long, value_name = "KEY=VALUE", conflicts_with = "groups_only")]
    config: Vec<String>,
    /// The replication factor of new topics. By default that of the source if configs are copied, or else the target's.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i16).range(1..), conflicts_with = "groups_only")]
    replication_factor: Option<i16>,
    /// Leave the schema ids in records as they are, even if the registries differ.
    #[arg(long)]
    keep_schema_ids: bool,
    /// Copy a record as it is if the source has no schema for its id. All other ids are translated.
    #[arg(long, conflicts_with = "keep_schema_ids")]
    keep_unknown_ids: bool,
    /// Compress the new files of a backup. Later runs do the same. A new backup in a bucket has zstd by default.
    #[arg(long, value_name = "CODEC", value_parser = ["zstd", "none"], num_args = 0..=1, default_missing_value = "zstd")]
    compress: Option<String>,
    /// Encrypt the new files of a backup to this public key of age. Later runs do the same. May be repeated.
    #[arg(long, value_name = "RECIPIENT")]
    encrypt_to: Vec<String>,
    #[command(flatten)]
    keys: KeyArgs,
    /// Prune the backup as it is written: keep records for this long, such as 30d.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_keep)]
    keep: Option<Duration>,
    /// Rate limit in bytes per second, such as 10MB.
    #[arg(long, value_name = "RATE", value_parser = kt_common::words::parse_rate)]
    rate: Option<i64>,
    /// Keep running and copy new records as they arrive.
    #[arg(long)]
    follow: bool,
    /// Copy everything again, instead of resuming an earlier run.
    #[arg(long)]
    restart: bool,
    /// What to do if a compacted target has newer values for keys of the source. By default the copy is refused.
    #[arg(long, value_name = "ACTION", value_parser = ["keep", "overwrite"])]
    newer_keys: Option<String>,
    /// Copy no records, and only move these groups, or all, forward to their offsets in the source.
    #[arg(long, value_name = "GROUPS", value_delimiter = ',', num_args = 0..=1)]
    #[arg(conflicts_with_all = ["follow", "restart", "verify", "with", "partition"])]
    groups_only: Option<Vec<String>>,
    /// Check everything, and show what would be done.
    #[arg(long)]
    dry_run: bool,
    /// Copy nothing, but compare the two sides record by record, and exit with 1 if they differ. Without --with, also
    /// compare configs, groups and schemas.
    #[arg(long, conflicts_with_all = ["follow", "restart", "dry_run", "metrics"])]
    verify: bool,
    /// With --verify, compare only these groups, for a user who may not see all. May be repeated.
    #[arg(long, value_name = "GROUPS", value_delimiter = ',', requires = "verify")]
    group: Vec<String>,
    /// Serve lag, rates and errors to Prometheus. The host is 127.0.0.1 by default.
    #[arg(long, value_name = "[HOST:]PORT", value_parser = Listener::parse)]
    metrics: Option<Listener>,
    /// Client properties file for the source.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, requires = "from")]
    from_config: Option<String>,
    /// Client properties file for the target.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath, requires = "to")]
    to_config: Option<String>,
    /// The source's schema registry, if not that of its context or properties.
    #[arg(long, value_name = "URL")]
    from_registry: Option<String>,
    /// The same for the target.
    #[arg(long, value_name = "URL")]
    to_registry: Option<String>,
}

pub static COPIED: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic in the source"),
        table::text("target", "its name in the target"),
        table::number(
            "records",
            "records that this run has written; in a dry run, those to write, or the offsets if it reads only a sample",
        ),
        table::number("bytes", "their size as written, null in a dry run"),
    ],
};

impl Args {
    fn changes_target(&self) -> bool {
        !self.dry_run && !self.verify
    }

    /// The message does not repeat a wrong one, which may be the secret key.
    fn recipients(&self) -> CliResult<Vec<Recipient>> {
        let parse = |text: &String| {
            text.parse()
                .map_err(|why| CliError::usage(format!("--encrypt-to: {why}")))
        };
        self.encrypt_to.iter().map(parse).collect()
    }

    fn with(&self, target: &Side) -> With {
        let has = |part: &str| self.with.iter().any(|given| given == part);
        With {
            configs: has("configs"),
            acls: has("acls"),
            groups: has("groups") || self.groups_only.is_some() || !self.group.is_empty(),
            schemas: has("schemas"),
            all: (has("all") || (target.is_backup() && !self.verify)) && !has("nothing"),
        }
    }

    /// The options that decide which records arrive, as they were typed.
    fn settings(&self) -> String {
        let single = [
            ("partition", self.partition.map(|n| n.to_string())),
            ("offset", self.offset.map(|n| n.to_string())),
            ("last", self.last.clone()),
            ("from-time", self.from_time.clone()),
            ("until-time", self.until_time.clone()),
        ];
        let single = single
            .into_iter()
            .filter_map(|(name, value)| Some(format!("--{name} {}", value?)));
        let mut repeated = Vec::from_iter(self.filter.iter().map(|filter| format!("--filter {filter}")));
        repeated.extend(self.mask.iter().map(|mask| format!("--mask {mask}")));
        repeated.sort();
        Vec::from_iter(single.chain(repeated)).join(" ")
    }

    /// Without what needs the two sides, such as the names and the decoders.
    fn options(&self, now: DateTime<Utc>) -> CliResult<Options> {
        let at = |option: &str, text: &str| {
            time::parse_time(text, now).map_err(|why| CliError::usage(format!("--{option}: {why}")))
        };
        let start = match (self.offset, &self.last, &self.from_time) {
            (Some(offset), ..) => Start::Offset(offset),
            (_, Some(last), _) => last.parse().map(Start::Last).or_else(|_| {
                let age = time::parse_duration(last).map_err(|why| CliError::usage(format!("--last: {why}")))?;
                CliResult::Ok(Start::Time(
                    now.timestamp_millis()
                        .saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX)),
                ))
            })?,
            (.., Some(text)) => Start::Time(at("from-time", text)?),
            _ => Start::First,
        };
        let until = self
            .until_time
            .as_deref()
            .map(|text| at("until-time", text))
            .transpose()?;
        if matches!((start, until), (Start::Time(from), Some(until)) if from >= until) {
            return Err(CliError::usage("--until-time must be after the start"));
        }
        if matches!(start, Start::Last(_)) && until.is_some() {
            return Err(CliError::usage(
                "--last N counts from the end, so it cannot be used with --until-time",
            ));
        }
        let filters = self
            .filter
            .iter()
            .map(|filter| Filter::parse(filter).map_err(CliError::usage));
        Ok(Options {
            names: Vec::new(),
            exclusions: self.topics.exclude.clone(),
            with: With::default(),
            reviewer: Reviewer::default(),
            partition: self.partition,
            start,
            until,
            selection: Selection {
                decoders: Vec::new(),
                filters: filters.collect::<CliResult<_>>()?,
            },
            masks: self.mask.clone(),
            settings: self.settings(),
            restarts: self.restart,
            rate: self.rate.map(i64::unsigned_abs),
            follows: self.follow,
            is_dry_run: self.dry_run,
            handover: None,
            start_moves: self.last.is_some() || is_relative(self.from_time.as_deref(), now),
            until_moves: is_relative(self.until_time.as_deref(), now),
            translates: false,
            gauge: Gauge::default(),
            newer_keys: match self.newer_keys.as_deref() {
                Some("keep") => NewerKeys::Keep,
                Some(_) => NewerKeys::Overwrite,
                None => NewerKeys::Refuse,
            },
            offline: BTreeSet::new(),
            replication_factor: self.replication_factor,
            configs: BTreeMap::new(),
        })
    }
}

/// Whether a time, such as `1h ago` or `yesterday`, is another one in a later run.
fn is_relative(text: Option<&str>, now: DateTime<Utc>) -> bool {
    text.is_some_and(|text| time::parse_time(text, now).ok() != time::parse_time(text, now + TimeDelta::days(400)).ok())
}

/// # Errors
/// A check fails, or not everything has arrived.
pub async fn run(ui: &mut Ui, session: &Session, mut args: Args) -> CliResult {
    args.topics.take_words();
    let started = Utc::now();
    args.options(started)?;
    if session.options().is_given() && args.from.is_some() && args.to.is_some() {
        return Err(CliError::usage(
            "--from and --to name both sides; give properties with --from-config and --to-config",
        ));
    }
    let current = session.choose(ui)?;
    side::limit_route(ui, [args.from.as_deref(), args.to.as_deref()])?;
    let from = Side::open(
        ui,
        session,
        args.from.as_deref(),
        args.from_config.as_deref(),
        &current,
        Access::Read,
    )
    .await?;
    let access = Access::change_if(args.changes_target());
    let to = Side::open(
        ui,
        session,
        args.to.as_deref(),
        args.to_config.as_deref(),
        &current,
        access,
    )
    .await?;
    if !to.is_backup() && (args.compress.is_some() || !args.encrypt_to.is_empty() || args.keep.is_some()) {
        return Err(CliError::usage(
            "--compress, --encrypt-to and --keep need a backup as the target, such as --to ./backup",
        ));
    }
    if to.is_backup() && (!args.config.is_empty() || args.replication_factor.is_some()) {
        return Err(CliError::usage(
            "--config and --replication-factor need a cluster as the target; a client's properties go in --command-config",
        ));
    }

    let configs = pairs::parse(ui, &args.config)?.into_iter().collect();
    let registries = Registries::new(ui, &args, &from, &to)?;
    if args.verify {
        let options = Options {
            configs,
            ..args.options(started)?
        };
        return verify::run(ui, &args, options, [&from, &to], &registries).await;
    }
    run::Run::new(&args, started, configs, from, to, &registries)
        .run(ui, session)
        .await
}
