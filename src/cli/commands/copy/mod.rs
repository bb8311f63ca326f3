//! `kt copy`: copies topics between clusters and backup directories.

#[cfg_attr(not(feature = "schemas"), path = "no_registry.rs")]
mod registry;
mod run;
mod side;
mod topics;

use chrono::{DateTime, Utc};
use kt_copy::{Mask, Options, Start, With};
use kt_ops::records::{Filter, Selection};

use self::registry::Registries;
use self::side::Side;
use crate::args::time;
use crate::cluster::{Access, ServerArgs};

use crate::shared::moving;

use crate::ui::OutputArgs;
use crate::ui::table::{self, Shape};
use crate::{CliError, CliResult, Ui};

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("sides").args(["from", "to"]).required(true).multiple(true))]
pub struct Args {
    /// A context, servers such as host:9092, or a directory such as ./backup. By default the current cluster.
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
    #[arg(long, value_name = "TIME", group = "start", allow_hyphen_values = true)]
    from_time: Option<String>,
    /// Only records before this time.
    #[arg(long, value_name = "TIME", conflicts_with = "follow", allow_hyphen_values = true)]
    until_time: Option<String>,
    /// Only records that pass, as in 'kt consume'. May be repeated.
    #[arg(long, value_name = "CONDITION")]
    filter: Vec<String>,
    /// Hide a field of JSON, such as value.customer.email. May be repeated.
    #[arg(long, value_name = "PATH")]
    mask: Vec<Mask>,
    /// What goes along with the records, comma-separated.
    #[arg(long, value_name = "PARTS", value_delimiter = ',', value_parser = ["configs", "acls", "groups", "schemas"])]
    with: Vec<String>,
    /// Leave the schema ids in records as they are, even if the registries differ.
    #[arg(long)]
    keep_schema_ids: bool,
    /// The bytes per second, such as 10MB.
    #[arg(long, value_name = "RATE", value_parser = moving::parse_rate)]
    rate: Option<i64>,
    /// Do not end, but copy new records, too.
    #[arg(long)]
    follow: bool,
    /// Copy everything again, instead of going on where the same copy has stopped.
    #[arg(long)]
    restart: bool,
    /// Check everything, and show what would be done.
    #[arg(long)]
    dry_run: bool,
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
    #[command(flatten)]
    server: ServerArgs,
    #[command(flatten)]
    output: OutputArgs,
}

pub static COPIED: Shape = Shape {
    action: "",
    columns: &[
        table::text("topic", "name of the topic in the source"),
        table::text("target", "its name in the target"),
        table::number(
            "records",
            "records that this run has written; in a dry run, the offsets to read",
        ),
        table::number("bytes", "their size as written, null in a dry run"),
    ],
};

impl Args {
    fn with(&self) -> With {
        let has = |part: &str| self.with.iter().any(|given| given == part);
        With {
            configs: has("configs"),
            acls: has("acls"),
            groups: has("groups"),
            schemas: has("schemas"),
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

    /// Without the names and the decoders, which need the source.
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
                "--last N counts from the end, so it does not go with --until-time",
            ));
        }
        let filters = self
            .filter
            .iter()
            .map(|filter| Filter::parse(filter).map_err(CliError::usage));
        Ok(Options {
            names: Vec::new(),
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
        })
    }
}

/// # Errors
/// A check fails, or not everything has arrived.
pub async fn run(ui: &mut Ui, args: Args) -> CliResult {
    args.output.apply(ui)?;
    let started = Utc::now();
    args.options(started)?;
    if args.server.is_given() && args.from.is_some() && args.to.is_some() {
        return Err(CliError::usage(
            "--from and --to name both sides; give properties with --from-config and --to-config",
        ));
    }
    let current = args.server.choose(ui)?;
    let from = Side::open(
        ui,
        args.from.as_deref(),
        args.from_config.as_deref(),
        &current,
        Access::Read,
    )
    .await?;
    let access = Access::change_if(!args.dry_run);
    let to = Side::open(ui, args.to.as_deref(), args.to_config.as_deref(), &current, access).await?;
    let registries = Registries::new(&args, &from, &to)?;
    run::Run::new(&args, started, from, to, registries).run(ui).await
}
