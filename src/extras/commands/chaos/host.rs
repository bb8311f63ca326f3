//! Gives an experiment the clusters that the options describe, and shows its progress.

use std::ffi::OsStr;
use std::process::Stdio;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use kt_broker::{Cluster, ClusterBuilder};
use kt_chaos::{Host, HostError, InputFile, Outcome, Scenario};
use kt_client::props::Properties;
use kt_frame::records::reading;
use kt_frame::server;
use kt_frame::server::backup::Unpacked;
use kt_frame::server::sandbox::Sandbox;
use kt_frame::ui::progress::{Progress, Work};
use kt_frame::{CliError, Ui};
use kt_records::Selection;
use tokio::process::Command;

use super::report::Report;

pub struct CommandHost<'a, 'words> {
    ui: &'a mut Ui,
    broker: &'a server::options::Args,
    report: &'a mut Report<'words>,
    /// Every cluster has the same options, so the advice about them is logged only once.
    has_logged_advice: bool,
    /// It appears with the baseline, because loading the input may read from the terminal.
    progress: Option<Progress>,
    finished: u64,
    total: u64,
}

impl<'a, 'words> CommandHost<'a, 'words> {
    pub fn new(
        ui: &'a mut Ui,
        broker: &'a server::options::Args,
        report: &'a mut Report<'words>,
        scenarios: usize,
    ) -> Self {
        Self {
            ui,
            broker,
            report,
            has_logged_advice: false,
            progress: None,
            finished: 0,
            // The baseline is a step, too.
            total: scenarios as u64 + 1,
        }
    }
}

impl Host for CommandHost<'_, '_> {
    fn start_cluster(
        &mut self,
        min_nodes: u16,
        adjust: fn(ClusterBuilder) -> ClusterBuilder,
    ) -> LocalBoxFuture<'_, Result<Box<dyn kt_chaos::Sandbox>, HostError>> {
        Box::pin(async move {
            let nodes = self
                .broker
                .nodes()
                .or(self.broker.replicas())
                .unwrap_or(1)
                .max(min_nodes);
            let backup = self.broker.backup.unpack(self.ui).await?;
            let sandbox =
                Sandbox::start(self.broker, 0, backup.as_ref(), |builder| adjust(builder.nodes(nodes))).await?;

            if !self.has_logged_advice {
                sandbox.log_advice(self.broker);
                self.has_logged_advice = true;
            }

            let started: Box<dyn kt_chaos::Sandbox> = Box::new(RunningCluster {
                sandbox,
                _backup: backup,
            });
            Ok(started)
        })
    }

    fn decoding(&self, props: &Properties) -> Result<Selection, HostError> {
        // An empty URL hides the one in this process's variables, which belongs to another cluster.
        let mut props = props.clone();
        props.set_default("schema.registry.url", "");

        Ok(reading::selection(self.ui, &Default::default(), &props)?)
    }

    fn scenario_started(&mut self, scenario: Option<Scenario>) {
        let text = scenario.map_or("running without faults", Scenario::name);

        let progress = self
            .progress
            .get_or_insert_with(|| self.ui.progress(Work::Described(0)));
        progress.describe(self.finished, self.total, text.to_owned());
    }

    fn scenario_finished(
        &mut self,
        scenario: Option<Scenario>,
        outcome: Outcome,
        duration: Duration,
    ) -> Result<(), HostError> {
        self.finished += 1;
        Ok(self.report.add(self.ui, scenario, outcome, duration)?)
    }
}

struct RunningCluster {
    sandbox: Sandbox,
    /// Keeps the data directory.
    _backup: Option<Unpacked>,
}

impl kt_chaos::Sandbox for RunningCluster {
    fn cluster(&self) -> &Cluster {
        &self.sandbox.cluster
    }

    fn client_config(&self) -> &str {
        &self.sandbox.client_config
    }

    fn command(&self, program: &OsStr) -> Command {
        self.sandbox.command(program)
    }

    fn produce<'a>(&'a self, input: &'a InputFile) -> LocalBoxFuture<'a, Result<(), HostError>> {
        let InputFile { topic, file, encoding } = input;

        Box::pin(async move {
            let mut produce = self.sandbox.command(std::env::current_exe()?);
            produce.stdin(Stdio::inherit());
            produce
                .args(["produce", "--topic", topic, "--input-format", "jsonl", "--file"])
                .arg(file)
                .args(encoding);

            let produced = produce.output().await?;
            if produced.status.success() {
                return Ok(());
            }

            let problem = input_problem(&String::from_utf8_lossy(&produced.stderr));
            Err(CliError::failed(format!("--input {topic}={}: {problem}", file.display())).into())
        })
    }

    #[cfg_attr(not(feature = "schemas"), allow(unused_variables))]
    fn wait_for_schemas(&self, end: i64) -> LocalBoxFuture<'_, ()> {
        Box::pin(async move {
            #[cfg(feature = "schemas")]
            self.sandbox.cluster.wait_for_schemas(end).await;
        })
    }

    fn kill(self: Box<Self>) -> LocalBoxFuture<'static, ()> {
        Box::pin(async move { self.sandbox.kill().await })
    }
}

/// The error of `kt produce`, without what only applies to that command.
fn input_problem(stderr: &str) -> String {
    let message = stderr.trim().trim_end_matches("; no record was sent");
    let message = message.trim_end_matches(kt_lines::json_record::ADVICE_FOR_PLAIN_LINES);

    if message.starts_with("line ") {
        format!("{message}; each line must be like {{\"key\":\"k\",\"value\":...}}")
    } else {
        message.to_owned()
    }
}
