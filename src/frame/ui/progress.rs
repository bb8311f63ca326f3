//! Bars and spinners for long work, on stderr.
//!
//! Only `kt TOOL` shows them, on a terminal, and only once the work has taken a second. They leave nothing behind.

use std::borrow::Cow;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::Mutex;

use super::Ui;

/// Most commands end sooner.
const DELAY: Duration = Duration::from_secs(1);
const TICK: Duration = Duration::from_millis(100);

/// What is on the screen. The process has one stderr.
static SHOWN: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);

/// Takes the bars off the screen while lines are printed.
pub fn suspend<T>(print: impl FnOnce() -> T) -> T {
    SHOWN.suspend(print)
}

/// Takes the bars off the screen for good, because the process is ending.
pub fn hide() {
    // If the terminal is gone, so are they.
    let _ = SHOWN.clear();
    SHOWN.set_draw_target(ProgressDrawTarget::hidden());
}

/// Prints a line to stderr from anywhere. There is no better place to report that stderr is closed.
pub fn tell(line: &str) {
    let _ = super::labels::write_to_stderr(line);
}

/// What is counted.
#[derive(Clone, Copy, Debug)]
pub enum Work<'a> {
    /// With their total, if it is known.
    Bytes(Option<u64>),
    /// A name in the plural, and their total if it is known.
    Items(&'a str, Option<u64>),
    /// What the command is doing.
    Waiting(&'a str),
    /// A total, with the text of [`Progress::describe`].
    Described(u64),
}

/// A bar, which disappears when this is dropped.
#[derive(Debug)]
pub struct Progress {
    bar: ProgressBar,
    /// The timer's thread ends when this is dropped.
    timer: Arc<Mutex<Option<mpsc::Sender<()>>>>,
}

impl kt_common::progress::Watcher for Progress {
    fn advance(&self, offsets: u64) {
        Progress::advance(self, offsets);
    }

    fn tell(&self, line: &str) {
        tell(line);
    }
}

impl Progress {
    pub fn advance(&self, amount: u64) {
        self.bar.inc(amount);
    }

    pub fn set(&self, done: u64) {
        self.bar.set_position(done);
    }

    pub fn describe(&self, done: u64, total: u64, text: String) {
        self.bar.set_length(total);
        self.bar.set_position(done);
        self.bar.set_message(text);
    }

    /// Takes the bar off the screen for good.
    pub fn hide(&self) {
        let mut timer = self.timer.lock();
        if timer.take().is_some() {
            self.bar.finish_and_clear();
        }
    }

    fn show_later(&self) {
        let (stop, stopped) = mpsc::channel();
        *self.timer.lock() = Some(stop);
        let (bar, timer) = (self.bar.clone(), self.timer.clone());
        // Without the thread, there is just no bar.
        let _ = std::thread::Builder::new().name("progress".to_owned()).spawn(move || {
            let mut wait = DELAY;
            while stopped.recv_timeout(wait) == Err(RecvTimeoutError::Timeout) {
                let timer = timer.lock();
                if timer.is_some() && std::mem::replace(&mut wait, TICK) == DELAY {
                    SHOWN.add(bar.clone());
                }
                bar.tick();
            }
        });
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.hide();
    }
}

impl Ui {
    /// Shows how far some work is, unless `is_shown` is false. The command must not write to a terminal on stdout in
    /// the meantime, but it may call [`Ui::print_err`].
    pub fn progress_if(&self, is_shown: bool, work: Work<'_>) -> Progress {
        let (template, message, total): (_, Cow<'_, str>, _) = match work {
            Work::Bytes(None) => ("{spinner} {bytes} {bytes_per_sec}", "".into(), None),
            Work::Bytes(total) => ("{bar:40} {bytes}/{total_bytes} {bytes_per_sec} {eta}", "".into(), total),
            Work::Items(what, None) => ("{spinner} {human_pos} {msg} {elapsed}", what.into(), None),
            Work::Items(what, total) => ("{bar:40} {human_pos}/{human_len} {msg} {eta}", what.into(), total),
            Work::Described(total) => ("{bar:40} {wide_msg}", "".into(), Some(total)),
            Work::Waiting(what) => (
                "{spinner} {wide_msg} {elapsed}",
                kt_formats::printable::text(what),
                None,
            ),
        };
        let progress = Progress {
            bar: ProgressBar::with_draw_target(total, ProgressDrawTarget::hidden()),
            timer: Arc::default(),
        };
        if is_shown && self.takes_notes() && self.err_is_terminal() {
            let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
            progress.bar.set_style(style);
            progress.bar.set_message(message.into_owned());
            progress.show_later();
        }
        progress
    }

    /// See [`Ui::progress_if`].
    pub fn progress(&self, work: Work<'_>) -> Progress {
        self.progress_if(true, work)
    }

    /// Shows a spinner until `work` is done.
    pub fn waiting<F: Future>(&self, what: &str, work: F) -> impl Future<Output = F::Output> + use<F> {
        let spinner = self.progress(Work::Waiting(what));
        async move {
            let _until_done = spinner;
            work.await
        }
    }
}
