//! `--owner` and `--time-limit`: a detached broker ends with its job, even if the job is killed and cannot stop it.

use std::io;
use std::path::Path;
use std::time::Duration;

use kt_frame::args::kind::OptionKind;
use kt_frame::args::values;
use kt_frame::process::system;
use kt_frame::{CliError, CliResult};

/// Only a parent can wait for a process on every system.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// In the broker's temporary directory. It has the owner's process id.
const OWNER_FILE: &str = "owner";

#[derive(Debug, Default, clap::Args)]
pub struct Lifetime {
    /// With --detach, stop when this process has ended. In a shell script, $$ is the script.
    #[arg(long, value_name = "PID", requires = "detach", value_parser = clap::value_parser!(i32).range(1..))]
    owner: Option<i32>,
    /// With --detach, stop after this time, such as 2h.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, requires = "detach", value_parser = values::duration)]
    time_limit: Option<Duration>,
}

pub enum Ending {
    OwnerEnded,
    TimeLimit(Duration),
}

impl Lifetime {
    pub fn check(&self) -> CliResult {
        match self.owner {
            Some(pid) if !system::is_running(pid) => Err(CliError::failed(format!(
                "--owner {pid}: there is no such process; in Git Bash, give $(cat /proc/$$/winpid)"
            ))),
            _ => Ok(()),
        }
    }

    pub fn record(&self, dir: &Path) -> io::Result<()> {
        match self.owner {
            Some(pid) => std::fs::write(dir.join(OWNER_FILE), pid.to_string()),
            None => Ok(()),
        }
    }

    /// Never returns without one of the options.
    pub async fn wait(&self) -> Ending {
        let owner = async {
            let pid = self.owner?;
            while system::is_running(pid) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            Some(Ending::OwnerEnded)
        };
        let time_limit = async {
            let limit = self.time_limit?;
            tokio::time::sleep(limit).await;
            Some(Ending::TimeLimit(limit))
        };

        tokio::select! {
            Some(ending) = owner => ending,
            Some(ending) = time_limit => ending,
            else => std::future::pending().await,
        }
    }
}

/// Whether the broker with this temporary directory is about to stop, because its owner has ended.
pub fn has_lost_owner(dir: &Path) -> bool {
    let owner = std::fs::read_to_string(dir.join(OWNER_FILE)).unwrap_or_default();

    owner.parse().is_ok_and(|pid| !system::is_running(pid))
}
