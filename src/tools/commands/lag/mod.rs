//! `kt lag`: how far groups are behind, and whether that is a problem.

mod screen;

use std::time::Duration;

use kt_client::wording::brief;
use kt_common::visibility::Visibility;
use kt_formats::check::Truth;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::lag::{PolicyArgs, parse_interval};
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session, connect_deadline};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, live};
use kt_frame::{CliError, CliResult, Ui};
use kt_health::findings::Sampling;
use kt_health::lag::{self, Group, Report, Tracker};

use crate::front::expand_groups;

pub(crate) static COMMAND: Command = Command {
    name: "lag",
    about: "Show consumer lag, and whether it is a problem\n\n\
        The verdicts need no threshold: STOP if a group has stopped committing, \
        STALL if its offset does not advance, REWIND if it has moved backwards, and WARN if its lag never falls.",
    purpose: Purpose::Groups,
    examples: &[
        ("kt lag GROUP --partitions", "Evaluate each partition of a group"),
        (
            "kt lag --allowed-lag 1000",
            "Fail if any group is in trouble, and more than a little behind",
        ),
    ],
    shapes: &[&GROUPS, &PARTITIONS],
    exit_codes: [
        "No group is in error.",
        "A group is in error, does not exist, or cannot be evaluated.",
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    fn request(mut self, _: &Ui) -> CliResult<Self> {
        self.groups.append(&mut self.group);

        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Names, or regular expressions. By default all groups.
    #[arg(value_name = "GROUP", value_parser = kt_frame::args::names::parse)]
    groups: Vec<String>,
    /// The same as GROUP.
    #[arg(short, long, value_name = "GROUP", value_parser = kt_frame::args::names::parse, hide = true)]
    group: Vec<String>,
    /// A row for each partition.
    #[arg(long)]
    partitions: bool,
    /// Refresh continuously. On a terminal, this is a live screen; q quits.
    #[arg(long)]
    watch: bool,
    /// The time between polls of --watch (2s), and between samples where commits cannot be read (6s).
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, value_parser = parse_interval)]
    interval: Option<Duration>,
    #[command(flatten)]
    policy: PolicyArgs,
}

const GROUP: table::Column = table::text("group", "id of the group");
const LAG: table::Column = table::number("lag", "unread records, null if not known").always_shown();
const KNOWN_LAG: table::Column = table::number(
    "known_lag",
    "unread records, without the partitions whose lag is unknown",
);
const LOST: table::Column = table::number("lost", "how many of the unread records have been deleted");
const LAG_MS: table::Column = table::duration("lag_ms", "age of the oldest unread record");
const RATE: table::Column = table::number("rate", "records read in a second");
const CATCH_UP: table::Column =
    table::duration("catch_up_ms", "time until the lag is gone, null if it does not fall").headed("CATCH-UP");

pub static GROUPS: Shape = Shape {
    action: "",
    columns: &[
        GROUP,
        table::text("verdict", "OK, WARN, ERR, or UNKNOWN if the lag cannot be determined"),
        table::number("members", "number of members"),
        LAG,
        LAG_MS,
        RATE,
        CATCH_UP,
        table::text("reason", "what is wrong with its worst partition").below_if_narrow(),
        LOST,
        table::text("type", "consumer, share or streams"),
        KNOWN_LAG,
    ],
};

pub static PARTITIONS: Shape = Shape {
    action: "--partitions",
    columns: &[
        GROUP.above(),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::text("verdict", "OK, WARN, STOP, STALL, REWIND, ERR or UNKNOWN"),
        table::number("offset", "committed offset, null if there is none"),
        LAG,
        LAG_MS,
        RATE,
        CATCH_UP,
        LOST,
        table::text("reason", "what is wrong with it").below_if_narrow(),
    ],
};

/// Consumers commit every five seconds by default.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(6);
const WATCH_INTERVAL: Duration = Duration::from_secs(2);

/// # Errors
/// A group is in error, does not exist, or cannot be judged.
pub async fn run(ui: &mut Ui, session: &Session, mut args: Args) -> CliResult {
    let policy = args.policy.policy()?;
    let target = session.choose(ui)?.observing().open(ui, session, Access::Read)?;
    let admin = target.admin(ui).await?;
    args.groups = expand_groups(ui, &admin, args.groups).await?;

    let defaults = lag::Options::default();
    let options = lag::Options {
        groups: (!args.groups.is_empty()).then(|| args.groups.iter().cloned().collect()),
        limit: connect_deadline::given(&ui.common)?.unwrap_or(defaults.limit + admin.time_to_connect()),
        ..defaults
    };
    let sampling = match args.interval {
        Some(_) if !args.watch => Sampling::ExceedsCommitInterval,
        _ => Sampling::MayMissCommits,
    };
    let mut tracker = Tracker::new(&admin, &target.connect, options)
        .with_policy(policy)
        .with_sampling(sampling);
    let mut round = async || tracker.round().await;

    let watch_interval = args.interval.unwrap_or(WATCH_INTERVAL);
    if args.watch && ui.out_is_terminal() && ui.format() == Format::Table {
        let screen = screen::Screen::new(ui.out_has_colour());
        return live::watch(ui, screen, watch_interval, round).await;
    }
    let mut report = ui.waiting("asking the brokers", round()).await?;
    if report.needs_sample {
        let interval = args.interval.unwrap_or(SAMPLE_INTERVAL);
        let why = match report.is_sampled {
            true => "__consumer_offsets cannot be read",
            false => "__consumer_offsets does not show the progress of every group",
        };
        ui.print_err(&format!(
            "{why}, so kt polls again in {}",
            humantime::format_duration(interval)
        ))?;
        tokio::time::sleep(interval).await;
        report = round().await?;
    }
    let mut visibility = report.survey.visibility;
    visibility.lacks_groups &= args.groups.is_empty();
    visibility.caveat().map(|caveat| ui.print_err(caveat)).transpose()?;
    if let Some(skipped) = lag::skipped_ages(&report.groups) {
        ui.print_err(&format!("not checked: {skipped}; --max-lag-time reads all ages"))?;
    }

    if args.watch {
        ui.stop_at_closed_pipe();
        loop {
            sheet(ui, &report, args.partitions).print(ui)?;
            report.survey.gaps.iter().try_for_each(|gap| ui.print_err(gap))?;
            ui.flush()?;
            tokio::time::sleep(watch_interval).await;
            report = round().await?;
        }
    }
    ui.announce(|ui| sheet(ui, &report, args.partitions).print(ui))?;
    if ui.shows_tables() && report.groups.iter().any(|group| group.is_healthy() == Truth::No) {
        let status = ui.suggestion("status");
        ui.add_hints([format!(
            "This judges the consumers. '{status}' checks the cluster, which may be healthy."
        )]);
    }

    let mut problems = problems(&report, &args);

    // Brokers omit the groups that a user may not describe, so an empty list does not prove that all is well.
    let may_all_be_hidden = report.groups.is_empty() && args.groups.is_empty() && visibility.lacks_groups;
    if may_all_be_hidden && !matches!(Visibility::lists_all_groups(&admin).await, Truth::Yes) {
        problems.push("no group is visible, and this user is not authorized to describe all groups".to_owned());
    }

    if problems.is_empty() {
        Ok(())
    } else {
        Err(CliError::failed(problems.join("\n")))
    }
}

/// Why the exit code is 1, in a line each.
fn problems(report: &Report, args: &Args) -> Vec<String> {
    let mut problems = report.survey.gaps.clone();
    let mut add = |what: &str, names: Vec<&String>| {
        problems.extend((!names.is_empty()).then(|| format!("{what}: {}", brief(&names))));
    };
    let groups = |is_meant: fn(&Group) -> bool| {
        Vec::from_iter(
            report
                .groups
                .iter()
                .filter(|group| is_meant(group))
                .map(|group| &group.name),
        )
    };
    let missing = args.groups.iter().filter(|name| report.group(name).is_none());
    add("no such group", missing.collect());
    add("groups in error", groups(|group| group.is_healthy() == Truth::No));
    add(
        "not known",
        groups(|group| matches!(group.is_healthy(), Truth::Unknown(_))),
    );
    add(
        "records were deleted before they were read by",
        groups(|group| group.certainly_lost() > 0),
    );
    // A misspelled filter must not pass for a cluster in which all is well.
    if report.groups.is_empty() && args.groups.is_empty() && args.policy.chooses() {
        problems.push("no group matches --groups and --topics".to_owned());
    }
    problems
}

fn sheet(ui: &Ui, report: &Report, by_partition: bool) -> Sheet {
    let groups = report.by_urgency().into_iter();
    let now_ms = report.time_ms;
    if by_partition {
        return Sheet::of(
            &PARTITIONS,
            groups.flat_map(|group| lag::rows::partition_lags(group, now_ms)),
        );
    }

    let mut sheet = Sheet::of(&GROUPS, groups.map(|group| lag::rows::group_lag(group, now_ms)));

    let repeats_lag = report.groups.iter().all(|group| group.known_lag() == group.lag());
    if repeats_lag && matches!(ui.format(), Format::Table | Format::Kafka) {
        sheet.remove_column(KNOWN_LAG.name);
    }
    sheet
}
