//! `kt broker --detach` and `--stop`: the cluster of `kt dev`, for a job that consists of several steps.

use std::convert::identity;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use kt_formats::files::ScratchDir;
use kt_frame::process::system;
use kt_frame::server::backup::Unpacked;
use kt_frame::server::sandbox::Sandbox;
use kt_frame::server::{Started, StopCondition};
use kt_frame::{CliError, CliResult, Ui};

use super::env_file::{self, DetachedBroker};
use super::{Args, DEFAULT_PORT, RunArgs, background};

const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs the same command line in the background, and returns when that broker is ready.
pub fn start(ui: &mut Ui, file: &Path) -> CliResult {
    check_unused(file)?;

    let mut command = Command::new(std::env::current_exe()?);
    command.args(&ui.typed_line).arg("--in-background");

    let log = env_file::log_of(file);
    let line = background::start(ui, command, &log)?;
    let mut started: Started = serde_json::from_str(&line).context("the broker's first line")?;
    started.log = Some(log.display().to_string());

    background::print_log(ui, &log)?;
    started.print(ui)
}

fn check_unused(file: &Path) -> CliResult {
    if env_file::read(file)?.is_some_and(|broker| broker.is_running()) {
        return Err(CliError::failed(format!(
            "the broker of {} is still running; stop it with --stop, or give this one another --env-file",
            file.display()
        )));
    }
    Ok(())
}

/// The process in the background.
pub async fn serve(ui: &mut Ui, args: &Args, how: &RunArgs, unpacked: Option<&Unpacked>, file: &Path) -> CliResult {
    args.log.install()?;
    let mut stop_condition = StopCondition::new(false)?;

    let mut sandbox = tokio::select! {
        started = start_sandbox(args, unpacked) => started?,
        () = stop_condition.wait() => return Ok(()),
    };
    sandbox.log_advice(args);

    let monitor = match how.metrics {
        Some(port) => Some(sandbox.start_metrics((args.host(), port)).await?),
        None => None,
    };

    // Another broker may have taken the file while this one started.
    check_unused(file)?;
    env_file::write(file, sandbox.variables())?;

    // If the caller has been killed meanwhile, this fails and ends the broker.
    writeln!(ui.out(), "{}", serde_json::json!(sandbox.started))?;
    ui.flush()?;

    stop_condition.wait().await;
    drop(monitor);
    sandbox.stop().await;
    Ok(())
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
pub fn stop(ui: &mut Ui, file: &Path) -> CliResult {
    let Some(broker) = env_file::read(file)? else {
        return Err(CliError::failed(format!(
            "{} is missing or empty; --stop needs the file that 'kt broker --detach' has written",
            file.display()
        )));
    };

    let log = env_file::log_of(file);
    if broker.is_running() {
        terminate(&broker)?;
        let _ = std::fs::remove_file(log);
    } else {
        ui.warn(&format!("the broker had already ended; its log is {}", log.display()))?;
    }

    if let Some(parent) = broker.scratch_dir.parent() {
        ScratchDir::remove_abandoned(parent);
    }
    Ok(std::fs::remove_file(file).with_context(|| file.display().to_string())?)
}

fn terminate(broker: &DetachedBroker) -> CliResult {
    let pid = broker.pid;
    system::send_signal(pid, libc::SIGTERM).with_context(|| format!("cannot stop process {pid}"))?;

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
