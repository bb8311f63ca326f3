//! How long `kt TOOL` waits for a cluster that does not answer. A thread runs the [`Watch`] of each cluster, because
//! the command may be blocked inside a client.

use std::sync::Arc;
use std::time::Duration;

use kt_client::props::Properties;
use kt_client::reach::Observer;
pub use kt_common::connect_deadline::MAX_LIMIT;
use kt_common::connect_deadline::{GaveUp, Watch};
use tokio::sync::{Notify, oneshot};

use crate::args::opts::{self, Parsed};
use crate::args::time::parse_duration;
use crate::process::ending::{self, End};
use crate::process::{runtime, shutdown};
use crate::ui::{labels, progress};
use crate::{CliError, CliResult};

/// How long to wait without `--wait`.
const DEFAULT_LIMIT: Duration = Duration::from_secs(10);
/// How long the thread stays out of the way. Most commands end sooner, and waking it would slow them down.
const HEAD_START: Duration = Duration::from_millis(10);

/// Returns how long to wait: `--wait`, or the timeout in the client properties, or the default.
pub fn limit(options: &Parsed, props: &Properties) -> CliResult<Duration> {
    if let Some(limit) = given(options)? {
        return Ok(limit);
    }
    let timeout = |key| props.get(key)?.trim().parse().ok().map(Duration::from_millis);
    let set = timeout("default.api.timeout.ms").or_else(|| timeout("request.timeout.ms"));
    Ok(set.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT))
}

/// Returns the value of `--wait`.
pub fn given(options: &Parsed) -> CliResult<Option<Duration>> {
    let parse = |text| parse_duration(text).map_err(|e| CliError::usage(format!("--wait: {e}")));
    let given = options.value(opts::WAIT)?.map(parse).transpose()?;
    Ok(given.map(|limit| limit.min(MAX_LIMIT)))
}

/// The thread of one cluster. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Watching {
    _stop: oneshot::Sender<()>,
}

/// What follows when the cluster has not answered in time, and the user has been told why.
#[derive(Clone, Debug, Default)]
pub enum AfterGivingUp {
    /// The command has no work to save. It must not go on without the watch, and print errors of its own.
    #[default]
    Exit,
    /// The command has something to save first, and then fails by itself.
    Notify(Arc<Notify>),
}

impl AfterGivingUp {
    /// Ends a command that may have done a part of its work. It is called on another thread than the command's.
    pub fn give_up(self, why: &str) {
        // Several threads may have waited for the same cluster.
        if shutdown::has_given_up() {
            return;
        }
        tell_why(why);

        match self {
            Self::Exit => shutdown::give_up(),
            Self::Notify(command) => command.notify_one(),
        }
    }
}

fn tell_why(why: &str) {
    progress::hide();
    labels::tell_error(why);
}

/// Starts the thread. The observer's clients then wait for their cluster up to `limit`.
pub(crate) fn start(observer: &Observer, limit: Duration, after: AfterGivingUp) -> Option<Watching> {
    let mut watch = Watch::new(observer, limit)?;
    let (stop, stopped) = oneshot::channel();
    let run = move || {
        std::thread::sleep(HEAD_START);
        let end = runtime::block_on(async {
            tokio::select! {
                end = watch.run(&print_lines) => Some(end),
                _ = stopped => None,
            }
        });
        match (end, after) {
            (Ok(Some(GaveUp { lines, has_worked })), AfterGivingUp::Exit) if !has_worked => {
                tell_why(&lines.join("\n"));
                ending::end(End::Code(1));
            }
            (Ok(Some(GaveUp { lines, .. })), after) => after.give_up(&lines.join("\n")),
            (Ok(None) | Err(_), _) => {}
        }
    };
    // If there can be no thread, the clients fail by their own timeouts.
    let started = std::thread::Builder::new()
        .name("connect-deadline".to_owned())
        .spawn(run);
    started.ok().map(|_| Watching { _stop: stop })
}

fn print_lines(lines: &[String]) {
    if !lines.is_empty() {
        progress::tell(&lines.join("\n"));
    }
}
