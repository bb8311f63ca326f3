//! Runs the statements of a script, or of the prompt.

use std::io::{self, IsTerminal};
use std::time::Duration;

use kt_client::ConnectConfig;
use kt_formats::text;
use kt_frame::cluster::{Access, Session, protection};
use kt_frame::process::runtime;
use kt_frame::process::shutdown::{self, ShutdownSignal, interruptible};
use kt_frame::records::registry;
use kt_frame::ui::progress::{self, Work};
use kt_frame::{CliError, CliResult, Ui};
use kt_sql::{Answer, Options, Statement};

use super::{Args, print, prompt};

pub struct Shell {
    pub session: kt_sql::Session,
    connect: ConnectConfig,
    to_flink: bool,
}

/// # Errors
/// A statement or a job fails. The statements after it do not run.
pub fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    ui.stop_at_closed_pipe();

    let script = match (&args.statements, &args.file) {
        (Some(statements), _) => Some(statements.clone()),
        (_, Some(file)) if file.as_os_str() != "-" => Some(text::read_file(file)?),
        (_, None) if io::stdin().is_terminal() => None,
        _ => Some(text::read_stdin()?),
    };
    match script {
        Some(script) => runtime::block_on_all(interruptible(run_script(ui, session, &args, &script)))?,
        None => runtime::block_on_all(async { prompt::run(Shell::open(ui, session, &args, true)?, ui).await })?,
    }
}

async fn run_script(ui: &mut Ui, session: &Session, args: &Args, script: &str) -> CliResult {
    let statements = kt_sql::parse(script)?;
    if statements.is_empty() {
        return Err(CliError::usage("there is no statement; try 'kt sql \"SHOW TOPICS\"'"));
    }
    let (mut shell, mut signal) = (Shell::open(ui, session, args, false)?, ShutdownSignal::listen()?);
    // Before the first one runs.
    shell.check_protection(ui, &statements)?;
    if statements.iter().any(Statement::writes) {
        shutdown::report_progress(|| "each job resumes from its last commit when it runs again".to_owned());
    }
    let has_several = statements.len() > 1;
    let mut end = Ok(());
    for (index, statement) in statements.iter().cloned().enumerate() {
        let number = index + 1;
        let line = statement.line;
        shell.session.look_ahead(&statements[index..]);

        end = shell.run(ui, statement, signal.requested()).await.map_err(|e| match e {
            CliError::Failed { message, .. } if has_several => {
                CliError::failed(format!("statement {number}, in line {line}: {message}"))
            }
            other => other,
        });
        if end.is_err() {
            break;
        }
    }
    if end.is_ok() {
        end = tokio::select! {
            ended = shell.session.wait() => ended.map_err(Into::into),
            stopped = signal.requested() => Err(stopped),
        };
    }
    let stopped = shell.session.stop().await;
    end.and(stopped.map_err(Into::into))
}

impl Shell {
    fn open(ui: &mut Ui, session: &Session, args: &Args, is_prompt: bool) -> CliResult<Self> {
        let mut choice = session.choose(ui)?.also_reading(|key| key == "partitioner");
        if is_prompt {
            // A cluster that is away fails a statement, and not the session.
            choice = choice.waiting_by_itself();
        }
        let target = choice.open(ui, session, Access::Read)?;
        let mut props = target.connect.props.clone();
        props.set("bootstrap.servers", target.bootstrap_servers());
        if let Some(url) = args.schema_registry.clone().or_else(|| registry::known_url(&props)) {
            props.set(registry::URL, url);
        }
        if is_prompt && !props.contains_key("request.timeout.ms") {
            props.set("request.timeout.ms", "10000");
            props.set_default("default.api.timeout.ms", "10000");
        }
        let options = Options {
            memory_bytes: args.memory,
            sample: args.sample.map(usize::from),
            skips_bad: args.skip_bad,
            stops_at_end: args.stop_at_end,
            // A job's question would compete with the prompt, and with the questions of other jobs.
            consent: ui.consent().asking(None),
            ..Options::new(props.clone(), progress::tell)
        };
        Ok(Self {
            session: kt_sql::Session::new(options)?,
            connect: ConnectConfig {
                props,
                ..target.connect
            },
            to_flink: args.to_flink,
        })
    }

    pub fn check_protection(&self, ui: &Ui, statements: &[Statement]) -> CliResult {
        if self.to_flink || ui.has_yes() || !statements.iter().any(Statement::writes) {
            return Ok(());
        }
        protection::check(&self.connect)?;
        registry::check_protection(&self.connect.props)
    }

    /// Runs a statement and prints its answer, unless it is cancelled first.
    pub async fn run(
        &mut self,
        ui: &mut Ui,
        statement: Statement,
        cancel: impl Future<Output = CliError>,
    ) -> CliResult {
        let (bar, counted, closed) = (
            ui.progress(Work::Described(1)),
            self.session.progress(),
            ui.out_closed(),
        );
        let update = async {
            loop {
                match counted.get() {
                    (_, 0) => bar.describe(0, 1, "inspecting the topics".to_owned()),
                    (read, total) => bar.describe(read, total, format!("{read} of {total} offsets")),
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        };
        let mut stop = std::pin::pin!(async {
            tokio::select! {
                stopped = cancel => stopped,
                never = update => never,
            }
        });
        if self.to_flink {
            let text = tokio::select! {
                text = self.session.to_flink(statement) => text?,
                stopped = stop => return Err(stopped),
            };
            bar.hide();
            return Ok(ui.out().write_all(text.as_bytes())?);
        }
        let answer = tokio::select! {
            answer = self.session.run(statement) => answer?,
            stopped = &mut stop => return Err(stopped),
        };
        match answer {
            Answer::Done(line) => line.iter().try_for_each(|line| ui.print_err(line)),
            Answer::Rows(rows) => {
                let stop = async {
                    tokio::select! {
                        stopped = stop => stopped,
                        () = closed => io::Error::from(io::ErrorKind::BrokenPipe).into(),
                    }
                };
                print::rows(ui, rows, stop, &bar).await
            }
        }
    }
}
