//! A pseudo terminal with a keyboard, which controls the command as a person's terminal does.

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use super::wait_until;

/// Far more than anything takes, even on a busy machine.
const LIMIT: Duration = Duration::from_secs(60);

/// The command is killed when this is dropped.
#[derive(Debug)]
pub struct Session {
    child: Child,
    keyboard: File,
    output: Receiver<Vec<u8>>,
    unread: String,
}

impl Session {
    pub fn start(mut command: Command) -> Self {
        let mut size = libc::winsize {
            ws_row: 30,
            ws_col: 120,
            ws_xpixel: 0,
            ws_ypixel: 0,
        };
        let (mut ours, mut theirs) = (-1, -1);
        let null = std::ptr::null_mut();
        // SAFETY: `openpty` writes both descriptors, and only reads the size. The other pointers may be null.
        let opened = unsafe { libc::openpty(&raw mut ours, &raw mut theirs, null, null.cast(), &raw mut size) };
        assert_eq!(opened, 0, "a pseudo terminal");
        // SAFETY: nothing else owns the new descriptors.
        let (ours, theirs) = unsafe { (File::from_raw_fd(ours), OwnedFd::from_raw_fd(theirs)) };
        // Unlike the originals, copies are not inherited.
        let (keyboard, mut screen) = (ours.try_clone().expect("a copy"), ours.try_clone().expect("a copy"));
        let copy = || theirs.try_clone().expect("a copy");
        command.stdin(copy()).stdout(copy()).stderr(copy());
        drop((ours, theirs));
        // SAFETY: between fork and exec, the closure makes only system calls.
        unsafe {
            command.pre_exec(|| {
                libc::setsid();
                libc::ioctl(0, libc::TIOCSCTTY as _, 0);
                // A test run in the background ignores it.
                libc::signal(libc::SIGINT, libc::SIG_DFL);
                Ok(())
            });
        }
        let child = command.spawn().expect("the command starts");
        let (send, output) = channel();
        std::thread::spawn(move || {
            let mut bytes = [0; 4096];
            while let Ok(count @ 1..) = screen.read(&mut bytes)
                && send.send(bytes[..count].to_vec()).is_ok()
            {}
        });
        Self {
            child,
            keyboard,
            output,
            unread: String::new(),
        }
    }

    pub fn press(&mut self, keys: &str) {
        self.keyboard.write_all(keys.as_bytes()).expect("the terminal is open");
    }

    /// Waits until the command has written this text. Returns what it wrote before.
    pub fn wait_for(&mut self, text: &str) -> String {
        // A command that redraws its screen never falls silent.
        let deadline = Instant::now() + LIMIT;

        loop {
            if let Some((before, after)) = self.unread.split_once(text) {
                let before = before.to_owned();
                self.unread = after.to_owned();
                return before;
            }

            let time_left = deadline.checked_duration_since(Instant::now());
            let bytes = time_left.and_then(|time_left| self.output.recv_timeout(time_left).ok());
            let bytes = bytes.unwrap_or_else(|| panic!("no {text:?} in {:?}", self.unread));
            self.unread += &String::from_utf8_lossy(&bytes);
        }
    }

    pub fn signal(&self, signal: i32) {
        // SAFETY: `kill` accepts any numbers, and the pid stays the child's until `self` waits for it.
        unsafe { libc::kill(i32::try_from(self.child.id()).expect("a pid fits i32"), signal) };
    }

    /// Whether the terminal reads whole lines and echoes them, as a shell expects.
    pub fn is_cooked(&self) -> bool {
        // SAFETY: all zeros are a valid `termios`, and `tcgetattr` only fills it.
        let mode = unsafe {
            let mut mode: libc::termios = std::mem::zeroed();
            libc::tcgetattr(self.keyboard.as_raw_fd(), &raw mut mode);
            mode
        };
        mode.c_lflag & (libc::ICANON | libc::ECHO) == libc::ICANON | libc::ECHO
    }

    /// Waits for the end. Returns the exit code, or `None` if a signal ended the command.
    pub fn finish(&mut self) -> Option<i32> {
        wait_until(LIMIT, "the command ends", || {
            self.child.try_wait().expect("a status").is_some()
        });
        self.child.wait().expect("a status").code()
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
