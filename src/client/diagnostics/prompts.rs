//! Shows what a helper program has printed while kt waits for it, such as a sign-on link or a device code.
//!
//! The output of a program that ends promptly is not shown, unless it becomes part of an error.

use std::io::{ErrorKind, Read};
use std::sync::OnceLock;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

/// A program that takes longer may be waiting for a person.
const DELAY: Duration = Duration::from_secs(1);
/// How much of a program's output is kept.
const KEPT_BYTES: usize = 16 << 10;

/// The function that shows a line to the user. It is process-wide because a process has one terminal. If it is not set,
/// lines are logged as warnings.
static SHOW: OnceLock<fn(&str)> = OnceLock::new();

/// Sets the function that shows prompts. Only the first call has an effect.
pub fn show_with(show: fn(&str)) {
    SHOW.get_or_init(|| show);
}

/// A pipe from a program. It is read to its end, so that the program never blocks on it.
pub(crate) struct Output {
    chunks: Receiver<Vec<u8>>,
    kept: Vec<u8>,
    /// How much of `kept` has been shown.
    shown_bytes: usize,
    show_at: Instant,
}

impl Output {
    /// Starts a thread that reads the pipe. It goes on after the returned value has been dropped.
    pub fn follow(mut pipe: impl Read + Send + 'static) -> Self {
        let (sender, chunks) = mpsc::channel();

        // The thread reads chunks and not lines, because a prompt need not end with a line break.
        std::thread::spawn(move || {
            let mut buffer = [0; 4096];
            loop {
                match pipe.read(&mut buffer) {
                    Err(e) if e.kind() == ErrorKind::Interrupted => {}
                    Ok(0) | Err(_) => return,
                    Ok(length) => {
                        let _ = sender.send(buffer[..length].to_vec());
                    }
                }
            }
        });

        Self {
            chunks,
            kept: Vec::new(),
            shown_bytes: 0,
            show_at: Instant::now() + DELAY,
        }
    }

    /// Waits up to a second for more output, and shows the new output to the user once a second. Returns `false` at the
    /// end of the pipe, or if the program has exited.
    pub fn wait(&mut self, has_ended: impl FnOnce() -> bool) -> bool {
        match self
            .chunks
            .recv_timeout(self.show_at.saturating_duration_since(Instant::now()))
        {
            Ok(chunk) => {
                self.kept.extend(chunk);
                let excess = self.kept.len().saturating_sub(KEPT_BYTES);
                self.kept.drain(..excess);
                self.shown_bytes = self.shown_bytes.saturating_sub(excess);
            }
            Err(RecvTimeoutError::Timeout) => {
                if has_ended() {
                    return false;
                }
                self.show();
            }
            Err(RecvTimeoutError::Disconnected) => return false,
        }
        true
    }

    fn show(&mut self) {
        let text = String::from_utf8_lossy(&self.kept[self.shown_bytes..]);
        for line in text.lines().map(str::trim_end).filter(|line| !line.is_empty()) {
            match SHOW.get() {
                Some(show) => show(line),
                None => tracing::warn!("{line}"),
            }
        }

        self.shown_bytes = self.kept.len();
        self.show_at = Instant::now() + DELAY;
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.kept).replace("\r\n", "\n")
    }
}
