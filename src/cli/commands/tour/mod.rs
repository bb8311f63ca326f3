//! `kt tour`: runs commands against a temporary broker or cluster, and shows each before its output.

mod replication;
mod tools;

use std::path::Path;
use std::process::Stdio;

use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::broker::{ClusterArgs, start};
use super::broker_ctl::CONTROL_VARIABLE;
use crate::connect::{BOOTSTRAP_VARIABLE, CONFIG_VARIABLE};
use crate::{CliError, CliResult, Ui};
use kt_broker::Cluster;
use kt_broker::control::{Answer, Command as Control, View};

/// One step of the tour: a description, the command's arguments, and its standard input.
struct Step {
    description: &'static str,
    words: &'static [&'static str],
    stdin: &'static str,
}

const fn step(description: &'static str, words: &'static [&'static str]) -> Step {
    Step {
        description,
        words,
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
    /// What to see.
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
    let data = kt_formats::files::temp_dir("kt-tour-")?;
    let cluster = start(&ClusterArgs::in_dir(data.path()).with_nodes(nodes)).await?;
    let servers = cluster.bootstrap_servers().to_owned();
    let what = match nodes {
        1 => "an embedded Kafka broker",
        _ => "embedded Kafka brokers",
    };
    writeln!(ui.out(), "# Started {what} at {servers}.")?;
    let stops = !args.all && ui.out_is_terminal();
    let mut tour = Tour {
        cluster,
        data: data.path(),
        leader: None,
    };
    let mut result = Ok(());
    for (i, s) in steps.iter().enumerate() {
        result = tour.run_step(ui, s).await;
        let is_last = i + 1 == steps.len();
        if result.is_err() || (stops && !is_last && !ui.wait_for_enter()?) {
            break;
        }
    }
    tour.cluster.stop().await;
    result?;
    writeln!(
        ui.out(),
        "\n# Ran {} commands. 'kt TOOL --help' lists all options of a tool.",
        steps.len()
    )?;
    Ok(())
}

/// Where a tour takes place.
struct Tour<'a> {
    cluster: Cluster,
    data: &'a Path,
    /// The first leader of the topic `orders`, once a step has mentioned it.
    leader: Option<i32>,
}

impl Tour<'_> {
    /// Fills in `{data}` and `{leader}`.
    async fn words(&mut self, step: &Step) -> CliResult<Vec<String>> {
        if self.leader.is_none() && step.words.contains(&"{leader}") {
            let view = Control::Show(View::Partitions(Some("orders".to_owned())));
            let shown = self.cluster.run(view).await;
            if let Answer::Partitions(partitions) = shown.map_err(|e| CliError::failed(e.to_string()))? {
                self.leader = partitions.first().and_then(|p| p.leader);
            }
        }
        let (data, leader) = (self.data.to_string_lossy(), self.leader.unwrap_or(-1).to_string());
        let fill = |word: &&str| word.replace("{data}", &data).replace("{leader}", &leader);
        Ok(step.words.iter().map(fill).collect())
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
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()?;
        if let Some(mut stdin) = child.stdin.take() {
            stdin.write_all(step.stdin.as_bytes()).await?;
        }
        let done = child.wait_with_output().await?;
        ui.out().write_all(&done.stdout)?;
        ui.flush()?;
        if done.status.success() {
            Ok(())
        } else {
            Err(CliError::failed(format!(
                "kt {} failed: {}",
                words.join(" "),
                done.status
            )))
        }
    }
}
