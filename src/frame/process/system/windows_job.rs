//! The same as `unix_job.rs`, with a job object in place of the process group.

use std::io;
use std::os::windows::io::BorrowedHandle;
use std::process::ExitStatus;

use kt_client::tie::Tie;
use tokio::process::Command;

/// Runs a command to its end. Ctrl-C and Ctrl-Break reach all processes of a console.
pub async fn run_job(command: &mut Command) -> io::Result<ExitStatus> {
    let _caught = (super::interrupt()?, super::terminate()?);
    let mut child = command.spawn()?;
    // SAFETY: the handle is open until the child has been waited for.
    let _tie = child
        .raw_handle()
        .map(|handle| Tie::of(&unsafe { BorrowedHandle::borrow_raw(handle) }));
    child.wait().await
}
