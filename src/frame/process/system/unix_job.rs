//! Runs a command as a shell runs a job: in a process group of its own, so that all its processes can be ended. Only one
//! group can read a terminal and gets its Ctrl-C, so the job borrows the terminal from `kt`'s group.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::process::ExitStatusExt;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use libc::{SIGCONT, SIGINT, SIGKILL, SIGTERM, SIGTSTP, SIGTTIN, SIGTTOU};
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{sleep, timeout};

use super::{Hangup, interrupt, send_signal, terminate, terminate_with_parent};

/// How long the processes that a command leaves behind have to end after SIGTERM, before they are killed.
const GRACE: Duration = Duration::from_secs(2);

/// How often they are looked for.
const INTERVAL: Duration = Duration::from_millis(10);

/// Runs a command, passes signals on to its process group, and ends that group when the command has ended.
pub async fn run_job(command: &mut Command) -> io::Result<ExitStatus> {
    let (mut interrupt, mut terminate) = (interrupt()?, terminate()?);
    let (mut suspend, mut changed) = (signal(SignalKind::from_raw(SIGTSTP))?, signal(SignalKind::child())?);
    let mut hangup = Hangup::catch()?;
    let mut terminal = Terminal::open();
    if let Some(terminal) = &mut terminal {
        terminal.lend_at_start(command);
    }
    terminate_with_parent(command);
    let mut child = command.process_group(0).spawn()?;
    let group = Group::of(&child)?;
    let guard = group.guard();
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            _ = interrupt.recv() => group.signal_awake(SIGINT),
            _ = terminate.recv() => group.signal_awake(SIGTERM),
            () = hangup.recv() => group.signal_awake(Hangup::NUMBER),
            _ = suspend.recv(), if terminal.is_some() => group.signal(SIGTSTP),
            _ = changed.recv() => if let (Some(terminal), Some(signal)) = (&mut terminal, group.stopped_by()) {
                terminal.follow_stop(group, signal).await;
            },
        }
    };
    if status.signal() == Some(SIGINT) && terminal.as_ref().is_some_and(|terminal| terminal.is_lent) {
        // That Ctrl-C was also meant for the script that started `kt`.
        let _ = send_signal(0, SIGINT);
    }
    if let Ok(mut guard) = guard {
        let _ = guard.kill().await;
    }
    group.end().await;
    Ok(status)
}

/// A process group, by the id of its first process.
#[derive(Clone, Copy)]
struct Group(i32);

impl Group {
    fn of(child: &Child) -> io::Result<Self> {
        let id = child.id().and_then(|id| i32::try_from(id).ok());
        id.map(Self).ok_or_else(|| io::Error::other("the process has no id"))
    }

    fn signal(self, signal: i32) {
        // Fails only if all have ended.
        let _ = send_signal(-self.0, signal);
    }

    /// Sends a signal that stopped processes get, too.
    fn signal_awake(self, signal: i32) {
        self.signal(signal);
        self.signal(SIGCONT);
    }

    /// Starts a process that ends the group if `kt` is killed, which closes its input. Fails on a system without a shell.
    fn guard(self) -> io::Result<Child> {
        let script = "trap '' HUP INT QUIT TERM TSTP TTIN TTOU; read -r line; kill -TERM 0";
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]).process_group(self.0);
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
    }

    /// The signal with which the terminal has stopped the first process, if it has.
    fn stopped_by(self) -> Option<i32> {
        let id = libc::id_t::try_from(self.0).ok()?;
        // SAFETY: all zeros are a valid `siginfo_t`, which stays so if nothing has happened. The call reaps no process.
        let signal = unsafe {
            let mut info: libc::siginfo_t = std::mem::zeroed();
            libc::waitid(libc::P_PID, id, &raw mut info, libc::WSTOPPED | libc::WNOHANG);
            info.si_status()
        };
        [SIGTSTP, SIGTTIN, SIGTTOU].contains(&signal).then_some(signal)
    }

    async fn end(self) {
        self.signal_awake(SIGTERM);
        let ended = async {
            while self.exists() {
                sleep(INTERVAL).await;
            }
        };
        if timeout(GRACE, ended).await.is_err() {
            self.signal(SIGKILL);
        }
    }

    fn exists(self) -> bool {
        // As the first process of a container, `kt` inherits the orphans, and they exist until it reaps them.
        // SAFETY: `waitpid` accepts a null pointer for the status.
        while unsafe { libc::waitpid(-self.0, std::ptr::null_mut(), libc::WNOHANG) } > 0 {}
        send_signal(-self.0, 0).is_ok()
    }
}

/// The controlling terminal. `kt`'s group gets it back when this is dropped.
struct Terminal {
    file: File,
    is_lent: bool,
}

impl Terminal {
    fn open() -> Option<Self> {
        let file = File::open("/dev/tty").ok()?;
        Some(Self { file, is_lent: false })
    }

    fn is_ours(&self) -> bool {
        // SAFETY: both calls take only numbers.
        unsafe { libc::tcgetpgrp(self.file.as_raw_fd()) == libc::getpgrp() }
    }

    /// In a pipeline, another program may need the terminal, such as a pager. The job then gets it once it asks.
    fn lend_at_start(&mut self, command: &mut Command) {
        self.is_lent = self.is_ours() && io::stdin().is_terminal() && io::stdout().is_terminal();
        if self.is_lent {
            let terminal = self.file.as_raw_fd();
            // SAFETY: between fork and exec, the closure makes only system calls and allocates nothing.
            unsafe {
                command.pre_exec(move || {
                    set_foreground(terminal, libc::getpgrp());
                    Ok(())
                });
            }
        }
    }

    fn take_back(&mut self) {
        if std::mem::take(&mut self.is_lent) {
            // SAFETY: `getpgrp` takes no arguments and cannot fail.
            set_foreground(self.file.as_raw_fd(), unsafe { libc::getpgrp() });
        }
    }

    /// Gives a stopped job the terminal that it asks for. After Ctrl-Z, or in the background, `kt` stops as well, so that
    /// the user's shell can go on, and the job continues when `kt` does.
    async fn follow_stop(&mut self, job: Group, signal: i32) {
        let wants_terminal = self.is_lent || signal != SIGTSTP;
        self.take_back();
        if signal == SIGTSTP || !self.is_ours() {
            with_action(signal, libc::SIG_DFL, || drop(send_signal(0, signal)));
            // Without a shell, the system ignores that, and the job would ask again at once.
            sleep(INTERVAL).await;
        }
        self.is_lent = wants_terminal && self.is_ours();
        if self.is_lent {
            set_foreground(self.file.as_raw_fd(), job.0);
        }
        job.signal(SIGCONT);
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.take_back();
    }
}

/// Gives the terminal to a process group. That would stop a caller in the background, unless it ignores SIGTTOU.
fn set_foreground(terminal: RawFd, group: i32) {
    with_action(SIGTTOU, libc::SIG_IGN, || {
        // SAFETY: `tcsetpgrp` takes only numbers. If it fails, the terminal or the group is gone.
        unsafe { libc::tcsetpgrp(terminal, group) };
    });
}

/// Runs `work` while a signal is ignored, or has its default action.
fn with_action(signal: i32, action: libc::sighandler_t, work: impl FnOnce()) {
    // SAFETY: all zeros are a valid action, which the first call overwrites and the last restores. Neither `SIG_IGN` nor
    // `SIG_DFL` runs a handler.
    unsafe {
        let mut before = std::mem::zeroed();
        libc::sigaction(signal, std::ptr::null(), &raw mut before);
        libc::signal(signal, action);
        work();
        libc::sigaction(signal, &raw const before, std::ptr::null_mut());
    }
}
