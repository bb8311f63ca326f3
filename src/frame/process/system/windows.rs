//! The same functions as in `unix.rs`, which explains them.

use std::fs::File;
use std::io;
use std::os::windows::io::{AsHandle, AsRawHandle};
use std::os::windows::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitStatus};

use sysinfo::{Pid, ProcessesToUpdate, System};
use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};
use windows_sys::Win32::Foundation::{HANDLE_FLAG_INHERIT, SetHandleInformation};
use windows_sys::Win32::Storage::FileSystem::{FILE_TYPE_DISK, GetFileType};
use windows_sys::Win32::System::Threading::{CREATE_NEW_PROCESS_GROUP, DETACHED_PROCESS};

pub type Interrupt = CtrlC;
pub type Terminate = CtrlBreak;

pub fn interrupt() -> io::Result<Interrupt> {
    ctrl_c()
}

/// Windows has no SIGTERM. Supervisors send Ctrl-Break.
pub fn terminate() -> io::Result<Terminate> {
    ctrl_break()
}

#[derive(Debug)]
pub struct Hangup(CtrlClose);

impl Hangup {
    /// Windows has no SIGHUP.
    pub const NUMBER: i32 = libc::SIGTERM;

    pub fn catch() -> io::Result<Self> {
        ctrl_close().map(Self)
    }

    pub async fn recv(&mut self) {
        self.0.recv().await;
    }
}

pub const SIGNALS: &[(&str, i32)] = &[("TERM", libc::SIGTERM)];

/// A process of another console can only be ended without a chance to shut down. Kafka's script does the same.
pub fn send_signal(pid: i32, _: i32) -> io::Result<()> {
    let pid = Pid::from_u32(pid.cast_unsigned());
    let mut system = System::new().map_err(io::Error::other)?;

    system.refresh_processes(ProcessesToUpdate::Some(&[pid]), false);
    match system.process(pid).ok_or(io::ErrorKind::NotFound)?.kill() {
        true => Ok(()),
        false => Err(io::ErrorKind::PermissionDenied.into()),
    }
}

pub fn is_running(pid: i32) -> bool {
    let pid = Pid::from_u32(pid.cast_unsigned());
    let Ok(mut system) = System::new() else { return false };

    system.refresh_processes(ProcessesToUpdate::Some(&[pid]), false);
    system.process(pid).is_some()
}

/// Windows cannot list them.
pub fn inherited_files() -> Vec<File> {
    Vec::new()
}

#[allow(clippy::exit, reason = "`ending` calls it")]
pub fn end_by_signal(signal: i32) -> ! {
    std::process::exit(128 + signal)
}

/// Does nothing, because there is no pager.
#[derive(Debug)]
pub struct IgnoredInterrupts;

impl IgnoredInterrupts {
    pub fn begin() -> Self {
        Self
    }
}

/// Does nothing: on Windows, reading a key does not change the terminal's mode.
#[derive(Debug)]
pub struct TerminalMode;

impl TerminalMode {
    pub fn keep() -> Self {
        Self
    }
}

/// Always true, so that no pager is started. Windows has none that everybody likes.
pub fn is_run_by_script() -> bool {
    true
}

/// Windows has no such request. `run_job` ties a child once it runs.
pub fn terminate_with_parent(_: &mut tokio::process::Command) {}

pub fn detach(command: &mut Command) {
    // The child would keep our own streams open, and whoever reads them would wait for its end.
    for stream in [
        io::stdin().as_raw_handle(),
        io::stdout().as_raw_handle(),
        io::stderr().as_raw_handle(),
    ] {
        // SAFETY: the call only changes a flag, and fails for a stream that is closed.
        unsafe { SetHandleInformation(stream, HANDLE_FLAG_INHERIT, 0) };
    }
    command.creation_flags(CREATE_NEW_PROCESS_GROUP | DETACHED_PROCESS);
}

pub fn run_as(command: &mut Command, script: &str) {
    command.arg(script.trim_start_matches("kafka-"));
}

pub fn exit_code(status: ExitStatus) -> u8 {
    status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1)
}

/// There is no such limit.
pub fn raise_open_files_limit() {}

/// Load tests do without it here.
pub fn cpu_time() -> Option<std::time::Duration> {
    None
}

pub fn terminal_size() -> Option<(u16, u16)> {
    let (rows, columns) = console::Term::stdout().size_checked()?;
    Some((columns, rows))
}

/// The user's terminal, for an answer while stdin has other input.
pub fn keyboard() -> io::Result<File> {
    File::open("CONIN$")
}

pub fn stdin_file() -> io::Result<File> {
    Ok(File::from(io::stdin().as_handle().try_clone_to_owned()?))
}

pub fn stdout_file() -> io::Result<File> {
    Ok(File::from(io::stdout().as_handle().try_clone_to_owned()?))
}

/// Never returns. The next write reports a closed pipe.
pub async fn stdout_closed() {
    std::future::pending().await
}

/// A shell that appends has moved to the end of the file.
pub fn is_append_mode(_: &File) -> io::Result<bool> {
    Ok(false)
}

/// A hard link, because symbolic links need administrator rights.
pub fn link(binary: &Path, link: &Path) -> io::Result<()> {
    if link.extension().is_some_and(|extension| extension == "bat") {
        // It runs the link with its own name, beside it.
        return std::fs::write(link, "@\"%~dpn0.exe\" %*\r\n@exit /b %errorlevel%\r\n");
    }
    std::fs::hard_link(binary, link)
        .map_err(|e| io::Error::new(e.kind(), format!("{e}; links need NTFS, and kt.exe on their own drive")))
}

/// Files inherit their permissions from the directory.
pub fn private_file(path: &Path) -> io::Result<File> {
    File::create(path)
}

/// A pipe has the size that its creator chose.
pub fn enlarge_stdout_pipe() {}

pub fn make_room_in_stdout_pipe() {}

pub fn unread_stdout() -> Option<u64> {
    None
}

/// The console queues keys, and not lines.
pub fn unbuffer_terminal() {}

pub fn prepare_terminal() {
    for terminal in [console::Term::stdout(), console::Term::stderr()] {
        // Asking turns them on.
        terminal.features().colors_supported();
    }
}

/// Windows itself finds only `.exe`, but `npm` and `mvn` are batch files.
pub fn find_program(name: &str) -> std::path::PathBuf {
    which::which(name).unwrap_or_else(|_| name.into())
}

/// The console has no metadata, and those of a pipe call it a file.
pub fn is_on_disk(file: &File) -> bool {
    // SAFETY: the handle is open.
    unsafe { GetFileType(file.as_raw_handle()) == FILE_TYPE_DISK }
}
