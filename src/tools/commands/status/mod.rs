//! `kt status`: what is wrong with a cluster, and what to do next. The first command in an incident.

mod report;
mod screen;

use std::sync::Arc;
use std::time::Duration;

use kt_common::liveness;
use kt_formats::check::Truth;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names::matching as names;
use kt_frame::args::time::parse_duration;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::workers::{self, Connect};
use kt_frame::cluster::{Access, Session, connect_deadline};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::{Format, edits, live};
use kt_frame::{CliError, CliResult, Ui};
use kt_health::findings::{self, Id, Ignored, Snapshot};
use kt_health::status::{self, Status};
pub use report::STATUS;

const SCREEN_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) static COMMAND: Command = Command {
    name: "status",
    about: "Check a cluster's health and suggest fixes",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt status", "Check the cluster's health"),
        ("kt status --jq .problems", "Print only the problems"),
    ],
    shapes: &[&STATUS],
    exit_codes: [
        "Nothing is wrong.",
        "Something is wrong with the cluster, or it does not respond.",
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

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
pub struct Args {
    /// Also report the failed tasks of these Connect workers. The default is connect.url in the properties file or the
    /// context, then `KAFKA_CONNECT_URL`.
    #[arg(long, value_name = "URL")]
    connect_url: Option<String>,
    /// Refresh at this interval. On a terminal, this is a live screen; q quits.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, default_missing_value = "2s", value_parser = parse_duration)]
    #[arg(add = OptionKind::Duration)]
    watch: Option<Duration>,
    /// Also exit with 1 if something could not be checked, for example for lack of permissions.
    #[arg(long, conflicts_with = "watch")]
    strict: bool,
    /// Leave out the findings with these ids, such as skewed-leaders. Comma-separated.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    ignore: Vec<Id>,
    /// Leave out the findings about topics whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    ignore_topics: Option<String>,
    /// Leave out the findings about groups whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    ignore_groups: Option<String>,
}

impl Args {
    fn ignore_options(&self) -> Vec<String> {
        let ids = self.ignore.iter().map(|id| format!("--ignore {}", id.name()));
        let topics = self
            .ignore_topics
            .iter()
            .map(|pattern| format!("--ignore-topics {pattern}"));
        let groups = self
            .ignore_groups
            .iter()
            .map(|pattern| format!("--ignore-groups {pattern}"));

        ids.chain(topics).chain(groups).collect()
    }
}

/// Prints the status.
///
/// # Errors
/// Something is wrong with the cluster, or it cannot be reached.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    if ui.format() == Format::Csv {
        return Err(CliError::usage("kt status does not support csv; use -o json"));
    }
    let ignored = Ignored {
        ids: args.ignore.clone(),
        topics: names("ignore-topics", args.ignore_topics.as_deref())?,
        groups: names("ignore-groups", args.ignore_groups.as_deref())?,
    };

    let choice = session.choose(ui)?.observing();
    let limit = connect_deadline::given(&ui.common)?;
    let mut workers = None;
    if args.connect_url.is_some() || workers::known_url(&choice).is_some() {
        let connect = Connect::choose(ui, &choice, args.connect_url.as_deref(), session.options().is_given())?;
        workers = Some(Arc::new(
            connect.workers.limited_to(liveness::ANSWER_LIMIT).telling(|_| {}),
        ));
    }
    let target = choice.open(ui, session, Access::Read)?;
    let mut admin = target.admin(ui).await?;

    // The screen keeps showing the last result, so it must soon notice a cluster that is gone.
    let is_live_screen = args.watch.is_some() && ui.out_is_terminal() && ui.format() == Format::Table;
    if is_live_screen {
        admin = admin.with_timeout(limit.unwrap_or(SCREEN_TIMEOUT));
    }

    let ask = async || {
        // Not a blocking task, which the runtime would wait for at its end.
        let (found, connect) = tokio::sync::oneshot::channel();
        let asking = workers
            .clone()
            .map(|workers| std::thread::spawn(move || found.send(workers.health())));
        let brokers = status::for_clients(&admin, &target.connect, limit).await?;
        let mut status = Status {
            connect: match asking {
                Some(_) => connect.await.ok(),
                None => None,
            },
            servers: target.bootstrap_servers().to_owned(),
            chosen_by: target.source().to_string(),
            ..brokers
        };

        // An ignored group must not keep the result from being known either.
        let covered = status.lags.iter().filter(|group| ignored.covers(group));
        status.evidence.ignored_groups = covered.map(|group| group.name.clone()).collect();
        status.evidence.ignore_options = args.ignore_options();

        let findings = findings::find(Snapshot::of(&status), &ignored);
        Ok((status, findings))
    };

    if is_live_screen && let Some(interval) = args.watch {
        let screen = screen::Screen::new(ui.out_has_colour());
        return live::watch(ui, screen, interval, ask).await;
    }
    loop {
        let (status, findings) = ui.waiting("asking the brokers", ask()).await?;
        report::print(ui, &status, &findings)?;

        if ui.shows_tables()
            && let Some(note) = report::stopped_groups(&status, &ui.suggestion("lag"))
        {
            ui.note(&note)?;
        }

        // The advice comes from a library that does not know how the cluster was chosen.
        if findings.iter().any(|finding| finding.command.is_some())
            && !ui.wants_data()
            && !ui.connection_options.is_empty()
        {
            ui.print_err(&format!("for this cluster, run: {}", ui.suggestion("COMMAND")))?;
        }

        let Some(interval) = args.watch else {
            return match status::report::is_healthy(&status, &status::report::problems_among(&findings)) {
                Truth::Unknown(reasons) if args.strict => edits::fail_with(reasons, "not everything could be checked"),
                Truth::Yes | Truth::Unknown(_) => Ok(()),
                Truth::No => Err(CliError::reported()),
            };
        };
        ui.stop_at_closed_pipe();
        ui.flush()?;
        tokio::time::sleep(interval).await;
    }
}
