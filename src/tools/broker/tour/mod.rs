//! `kt tour`: runs commands against a temporary broker or cluster, and shows each before its output.

mod replication;
mod tools;

use std::path::Path;
use std::process::Stdio;

use kt_broker::Cluster;
use kt_broker::control::{Answer, Command as Control, View};
use kt_formats::files::ScratchDir;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{BOOTSTRAP_VARIABLE, CONFIG_VARIABLE, Session};
use kt_frame::definition::{self, Effect, Runtime, Verb};
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::process::system;
use kt_frame::{CliError, CliResult, Ui};
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::ctl::CONTROL_VARIABLE;
use super::{ClusterArgs, start};

pub(crate) static COMMAND: definition::Command = definition::Command {
    name: "tour",
    about: "Take a guided tour of the everyday tools, or of broker failover",
    purpose: Purpose::Broker,
    examples: &[
        ("kt tour", "Tour the everyday tools"),
        ("kt tour replication", "See a cluster replace a dead broker"),
    ],
    effect: Effect::Exclusive,
    ..definition::Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::AllThreads;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, args).await
    }
}

/// One step of the tour: a description, the command's arguments, and its standard input.
struct Step {
    description: &'static str,
    /// The words after `kt`. None of them has a space.
    line: &'static str,
    stdin: &'static str,
}

const fn step(description: &'static str, line: &'static str) -> Step {
    Step {
        description,
        line,
        stdin: "",
    }
}

/// What a tour is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Subject {
    /// Topics, records, groups, settings, performance and files.
    Tools,
    /// Three brokers, one of which dies and comes back.
    Replication,
}

impl Subject {
    /// The steps, and the number of brokers for them.
    fn plan(self) -> (&'static [Step], u16) {
        match self {
            Self::Tools => (tools::STEPS, 1),
            Self::Replication => (replication::STEPS, 3),
        }
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The tour to run.
    #[arg(value_enum, default_value_t = Subject::Tools)]
    subject: Subject,
    /// Do not wait for Enter after each step.
    #[arg(long)]
    all: bool,
}

/// Runs all steps. Stops at the first command that fails.
///
/// # Errors
/// The broker does not start, or a command exits non-zero.
pub async fn run(ui: &mut Ui, args: Args) -> CliResult {
    let (steps, nodes) = args.subject.plan();
    let mut shutdown = ShutdownSignal::listen()?;
    let data = ScratchDir::new("tour")?;
    let cluster = start(&ClusterArgs::in_dir(data.path()).with_nodes(nodes)).await?;
    let servers = cluster.bootstrap_servers().to_owned();
    let what = match nodes {
        1 => "an embedded Kafka broker",
        _ => "embedded Kafka brokers",
    };
    writeln!(ui.out(), "# Started {what} at {servers}.")?;
    let stops = !args.all && ui.out_is_terminal();
    let journal = ScratchDir::new("tour")?;
    let mut tour = Tour {
        journal: journal.path(),
        cluster,
        data: data.path(),
        leader: None,
    };
    let ran = tokio::select! {
        biased;
        end = shutdown.requested() => Err(end),
        ran = tour.run_steps(ui, steps, stops) => ran,
    };
    tour.cluster.stop().await;
    let commands = kt_frame::ui::count(ran?, "command");
    writeln!(
        ui.out(),
        "\n# Ran {commands}. 'kt TOOL --help' lists all options of a tool."
    )?;
    Ok(())
}

/// Waits for Enter. Returns false if the user wants to stop, or at the end of stdin.
async fn goes_on(ui: &mut Ui) -> CliResult<bool> {
    write!(ui.err(), "\nPress Enter to continue, or q and Enter to stop. ")?;
    ui.flush()?;
    let (send, line) = tokio::sync::oneshot::channel();
    // After Ctrl-C, the runtime would wait for one of its own threads, and thus for input.
    std::thread::spawn(move || send.send(std::io::stdin().lines().next()));
    let answer = line.await.ok().flatten().transpose()?;
    Ok(answer.is_some_and(|answer| !answer.trim().eq_ignore_ascii_case("q")))
}

/// Where a tour takes place.
struct Tour<'a> {
    cluster: Cluster,
    data: &'a Path,
    /// `kt undo` must not see the user's own changes.
    journal: &'a Path,
    /// The first leader of the topic `orders`, once a step has mentioned it.
    leader: Option<i32>,
}

impl Tour<'_> {
    /// Returns how many steps the user has seen.
    async fn run_steps(&mut self, ui: &mut Ui, steps: &[Step], stops: bool) -> CliResult<usize> {
        for (done, step) in steps.iter().enumerate() {
            if stops && done > 0 && !goes_on(ui).await? {
                return Ok(done);
            }
            self.run_step(ui, step).await?;
        }
        Ok(steps.len())
    }

    /// Fills in `{data}` and `{leader}`.
    async fn words(&mut self, step: &Step) -> CliResult<Vec<String>> {
        if self.leader.is_none() && step.line.contains("{leader}") {
            let view = Control::Show(View::Partitions(Some("orders".to_owned())));
            let shown = self.cluster.run(view).await;
            if let Answer::Partitions(partitions) = shown.map_err(|e| CliError::failed(e.to_string()))? {
                self.leader = partitions.first().and_then(|p| p.leader);
            }
        }
        let (data, leader) = (self.data.to_string_lossy(), self.leader.unwrap_or(-1).to_string());
        let fill = |word: &str| word.replace("{data}", &data).replace("{leader}", &leader);
        Ok(step.line.split(' ').map(fill).collect())
    }

    async fn run_step(&mut self, ui: &mut Ui, step: &Step) -> CliResult {
        let words = self.words(step).await?;
        writeln!(ui.out(), "\n# {}", step.description)?;
        for line in step.stdin.lines() {
            writeln!(ui.out(), "#   < {line}")?;
        }
        writeln!(ui.out(), "$ kt {}", words.join(" "))?;
        ui.flush()?;
        let mut child = Command::new(std::env::current_exe()?)
            .args(&words)
            .env(BOOTSTRAP_VARIABLE, self.cluster.bootstrap_servers())
            // These belong to another cluster, whose nodes the tour must not kill.
            .env_remove(CONFIG_VARIABLE)
            .env_remove(CONTROL_VARIABLE)
            .env("KT_PAGER", "")
            .env(kt_frame::cluster::changes::JOURNAL_VARIABLE, self.journal)
            .stdin(Stdio::piped())
            // Commands print tables if they write to a terminal themselves.
            .stdout(if ui.out_is_terminal() {
                Stdio::inherit()
            } else {
                Stdio::piped()
            })
            .kill_on_drop(true)
            .spawn()?;
        if let Some(mut stdin) = child.stdin.take() {
            stdin.write_all(step.stdin.as_bytes()).await?;
        }
        let done = child.wait_with_output().await?;
        ui.out().write_all(&done.stdout)?;
        ui.flush()?;
        match system::exit_code(done.status) {
            0 => Ok(()),
            // These report what they find, such as a stopped group or a full disk.
            1 if matches!(step.line, "lag" | "status") => Ok(()),
            // Ctrl-C has reached the command first.
            130 => Err(CliError::Exit(130)),
            _ => Err(CliError::failed(format!(
                "kt {} failed: {}",
                words.join(" "),
                done.status
            ))),
        }
    }
}
