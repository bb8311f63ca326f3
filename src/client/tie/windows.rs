//! Ties child processes to this process on Windows. A tied child survives Ctrl-C, and ends when this process does.

use std::io;
use std::os::windows::io::{AsHandle, AsRawHandle, HandleOrNull, OwnedHandle};
use std::os::windows::process::CommandExt;
use std::process::Command;
use std::ptr::null;

use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE,
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION, JobObjectExtendedLimitInformation, SetInformationJobObject,
};
use windows_sys::Win32::System::Threading::CREATE_NEW_PROCESS_GROUP;

/// Kills a child if this process ends first, or if the tie is dropped.
///
/// The tie is a job object. Windows closes its handle when this process ends. Closing it ends the child, and all that
/// the child has started.
#[derive(Debug)]
pub struct Tie {
    _job: OwnedHandle,
}

impl Tie {
    /// # Errors
    /// The child has ended, or is in a job that allows no other.
    pub fn of(child: &impl AsHandle) -> io::Result<Self> {
        // SAFETY: both arguments may be null. The result is null, or a handle that nobody else owns.
        let job = unsafe { HandleOrNull::from_raw_handle(CreateJobObjectW(null(), null())) };
        let job = OwnedHandle::try_from(job).map_err(|_| io::Error::last_os_error())?;

        let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION::default();
        limits.BasicLimitInformation.LimitFlags = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE;
        let handle = job.as_raw_handle();
        let size = size_of_val(&limits) as u32;

        // SAFETY: both handles are open, and `limits` has this kind and size.
        let is_tied = unsafe {
            SetInformationJobObject(
                handle,
                JobObjectExtendedLimitInformation,
                (&raw const limits).cast(),
                size,
            ) != 0
                && AssignProcessToJobObject(handle, child.as_handle().as_raw_handle()) != 0
        };
        if is_tied {
            Ok(Self { _job: job })
        } else {
            Err(io::Error::last_os_error())
        }
    }
}

/// Makes a child ignore Ctrl-C by starting it in a new process group, for which Windows disables Ctrl-C. The child
/// keeps the console, so that it can prompt for a password.
pub fn ignore_interrupts(command: &mut Command) {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP);
}

/// Keeps Ctrl-C from a child that installs its own signal handler. On Windows, this is the same as
/// [`ignore_interrupts`]. The two functions differ only on Unix.
pub fn leave_terminal(command: &mut Command) {
    ignore_interrupts(command);
}

/// Passes the line to cmd.exe as a raw argument, because cmd.exe does not understand the usual quoting of arguments.
pub fn shell(line: &str) -> Command {
    let mut command = Command::new("cmd.exe");
    command.args(["/D", "/S", "/C"]).raw_arg(format!("\"{line}\""));
    command
}
