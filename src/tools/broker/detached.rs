//! `kt broker --detach` and `--stop`: the cluster of `kt dev`, for a job that consists of several steps.

use std::collections::HashSet;
use std::convert::identity;
use std::fs::File;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use kt_formats::files::ScratchDir;
use kt_frame::process::system;
use kt_frame::server::backup::Unpacked;
use kt_frame::server::sandbox::Sandbox;
use kt_frame::server::services::RunningService;
use kt_frame::server::{Started, StopCondition, advice, environment, log};
use kt_frame::{CliError, CliResult, Ui};

use super::env_file::{self, DetachedBroker};
use super::lifetime::{self, Ending, Lifetime};
use super::{Args, DEFAULT_METRICS_PORT, DEFAULT_PORT, RunArgs, background};

const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// `--stop` prints this many different warnings.
const MAX_WARNINGS: usize = 50;

/// Runs the same command line in the background, and returns when that broker is ready.
pub fn start(ui: &mut Ui, file: &Path, lifetime: &Lifetime) -> CliResult {
    lifetime.check()?;
    let _claim = env_file::Claim::of(file)?;

    // The broker of a job that was killed a moment ago still has the file and the ports.
    if let Some(earlier) = env_file::read(file)?.filter(DetachedBroker::is_running)
        && lifetime::has_lost_owner(&earlier.scratch_dir)
    {
        wait_until_stopped(&earlier)?;
        ScratchDir::clean_up_after(&earlier.scratch_dir);
    }
    check_unused(file)?;

    let mut command = Command::new(std::env::current_exe()?);
    command.args(&ui.typed_line).arg("--in-background");

    let log = env_file::log_of(file);
    let line = background::start(ui, command, &log)?;
    let mut started: Started = serde_json::from_str(&line).context("the broker's first line")?;
    started.log = Some(log.display().to_string());

    background::print_log(ui, &log)?;

    let replaced = environment::replaced(&started);
    if !replaced.is_empty() {
        ui.warn(&format!(
            "warning: the test broker replaces {}; later steps reach the earlier cluster only if they name it",
            replaced.join(", ")
        ))?;
    }
    started.print(ui)
}

fn check_unused(file: &Path) -> CliResult {
    let problem = match env_file::read(file)? {
        Some(broker) if broker.is_of_other_user() => "belongs to another user's broker; give this one another --dotenv",
        Some(broker) if broker.is_running() => {
            "describes a broker that is still running; stop it with --stop, or give this one another --dotenv"
        }
        Some(broker) if broker.is_edited => "has been edited; delete it, or give --dotenv a file of its own",
        _ => return Ok(()),
    };

    Err(CliError::failed(format!("{} {problem}", file.display())))
}

/// The process in the background.
pub async fn serve(
    ui: &mut Ui,
    args: &Args,
    how: &RunArgs,
    unpacked: Option<&Unpacked>,
    file: &Path,
    inherited: Vec<File>,
) -> CliResult {
    args.log.install()?;
    let mut stop_condition = StopCondition::new(false)?;

    let mut sandbox = tokio::select! {
        started = start_sandbox(args, unpacked) => started?,
        () = stop_condition.wait() => return Ok(()),
    };
    let monitor = match how.metrics {
        Some(port) => Some(start_metrics(&mut sandbox, args.host(), port).await?),
        None => None,
    };
    sandbox.log_advice(args);
    drop(inherited);

    // Another broker may have taken the file while this one started.
    check_unused(file)?;
    how.lifetime.record(sandbox.dir())?;
    env_file::write(file, sandbox.variables())?;

    // The caller prints the log up to here.
    let warnings = env_file::warnings_of(file);
    log::copy_warnings_to(File::create(&warnings).with_context(|| warnings.display().to_string())?);

    // If the caller has been killed meanwhile, this fails and ends the broker.
    writeln!(ui.out(), "{}", serde_json::json!(sandbox.started))?;
    ui.flush()?;

    tokio::select! {
        () = stop_condition.wait() => {}
        ending = how.lifetime.wait() => match ending {
            Ending::OwnerEnded => {
                // The job is over, and may never run `--stop`. The warnings stay.
                let _ = std::fs::remove_file(env_file::log_of(file));
            }
            Ending::TimeLimit(limit) => {
                tracing::warn!("warning: the broker stopped after its --time-limit of {}", humantime::format_duration(limit));
            }
        },
    }

    advice::log_instant_topics(&sandbox.cluster);
    drop(monitor);
    sandbox.stop().await;
    Ok(())
}

/// Without a `port`, it prefers the usual one.
async fn start_metrics(sandbox: &mut Sandbox, host: &str, port: Option<u16>) -> CliResult<Box<dyn RunningService>> {
    let error = match sandbox
        .start_metrics((host, port.unwrap_or(DEFAULT_METRICS_PORT)))
        .await
    {
        Err(error) if port.is_none() => error.plain_text(),
        started => return started,
    };

    let monitor = sandbox.start_metrics((host, 0)).await?;
    let cause = error.trim_end_matches("; choose another port");
    tracing::warn!("warning: {cause}; the metrics are on a free port instead, which KT_METRICS_URL names");
    Ok(monitor)
}

/// Prefers the usual ports, which many jobs have in their scripts. Another job on the host may have taken them. If the
/// first attempt fails for any other reason, so does the second.
async fn start_sandbox(args: &Args, unpacked: Option<&Unpacked>) -> CliResult<Sandbox> {
    let error = match Sandbox::start(args, DEFAULT_PORT, unpacked, identity).await {
        Ok(sandbox) => return Ok(sandbox),
        Err(error) => error.plain_text(),
    };

    let sandbox = Sandbox::start(args, 0, unpacked, identity).await?;
    tracing::warn!("warning: {error}; using free ports instead, so clients must take the addresses from the variables");
    Ok(sandbox)
}

/// Returns when the ports are free, and the temporary files are gone.
pub fn stop(ui: &mut Ui, given: Option<&Path>) -> CliResult {
    let file = &env_file::locate(given)?;
    let Some(broker) = env_file::read(file)? else {
        // A job may stop its broker early, and again in a trap.
        if !file.exists() && env_file::is_inherited(file) {
            return Ok(());
        }
        return Err(CliError::failed(format!(
            "{} is missing or empty; --stop needs the file that 'kt broker --detach' has written",
            file.display()
        )));
    };
    if broker.is_of_other_user() {
        return Err(CliError::failed(format!(
            "the broker of {} belongs to another user; stop it as that user",
            file.display()
        )));
    }

    let log = env_file::log_of(file);
    let was_running = broker.is_running();
    if was_running {
        terminate(&broker)?;
    }

    let has_printed_all = print_warnings(ui, &env_file::warnings_of(file))?;
    if was_running && has_printed_all {
        let _ = std::fs::remove_file(log);
    } else if was_running {
        ui.warn(&format!("there are more warnings in {}", log.display()))?;
    } else if log.exists() {
        ui.warn(&format!("the broker had already ended; its log is {}", log.display()))?;
    }

    ScratchDir::clean_up_after(&broker.scratch_dir);
    if broker.is_edited {
        return ui.warn(&format!("{} has been edited, so it stays", file.display()));
    }
    Ok(std::fs::remove_file(file).with_context(|| file.display().to_string())?)
}

/// Prints each warning once, and deletes the file. Returns whether that was all of them.
fn print_warnings(ui: &mut Ui, file: &Path) -> CliResult<bool> {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    let _ = std::fs::remove_file(file);

    let mut seen = HashSet::new();
    let mut lines: Vec<_> = text.lines().filter(|line| seen.insert(*line)).collect();

    // The last ones are nearest to the failure of a job, and end with the broker's summary.
    let surplus = lines.len().saturating_sub(MAX_WARNINGS);
    lines.drain(surplus..).try_for_each(|line| ui.warn(line))?;
    Ok(surplus == 0)
}

fn terminate(broker: &DetachedBroker) -> CliResult {
    let pid = broker.pid;

    // It may have stopped by itself meanwhile.
    if let Err(e) = system::send_signal(pid, libc::SIGTERM)
        && broker.is_running()
    {
        return Err(CliError::failed(format!("cannot stop process {pid}: {e}")));
    }
    wait_until_stopped(broker)
}

fn wait_until_stopped(broker: &DetachedBroker) -> CliResult {
    let pid = broker.pid;

    // Neither a lock nor another parent's process can be awaited with a time limit.
    let deadline = Instant::now() + STOP_TIMEOUT;
    while broker.is_running() {
        if Instant::now() > deadline {
            return Err(CliError::failed(format!(
                "process {pid} has not stopped within a minute; kill it, and run this again"
            )));
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    Ok(())
}
