//! How Ctrl-C, SIGTERM and SIGHUP end a command.
//!
//! The first signal ends it in an orderly way, and it says how much was done. The second Ctrl-C ends it at once. A
//! thread of its own receives the signals, because a command may be blocked inside a client:
//!
//! - A command with a [`ShutdownSignal`] finishes its work. If it makes no progress, its producers give up their
//!   records, and a little later the process ends.
//! - Any other command is dropped, and the process ends by the signal, so that a shell's loop ends with it.
//!
//! A command whose cluster is gone is ended in the same way, by [`give_up`], with exit code 1.

use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::ending::{self, End};
use super::{runtime, system};
use crate::ui::stdout;
use crate::{CliError, CliResult, Ui};
use kt_client::backlog::Backlog;

/// How long producers may be without progress after a signal.
const DELIVERY_LIMIT: Duration = Duration::from_secs(2);
/// How long a command may be without progress after a signal.
const FINISH_LIMIT: Duration = Duration::from_secs(4);
/// How long a command that is dropped has to flush its output.
const DROP_LIMIT: Duration = Duration::from_millis(300);
/// How often progress is looked at. Signals within the first interval count as one: `timeout` sends each twice.
const INTERVAL: Duration = Duration::from_millis(100);

/// Why a command is cut short.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Signal(i32),
    GaveUp,
}

impl Cause {
    fn error(self) -> CliError {
        match self {
            Self::Signal(signal) => exit_code(signal),
            Self::GaveUp => CliError::Exit(1),
        }
    }
}

#[derive(Default)]
struct State {
    /// The first cause.
    signal: watch::Sender<Option<Cause>>,
    /// Whether the command runs in [`interruptible`].
    is_interruptible: AtomicBool,
    is_caught: AtomicBool,
    /// Whether the command has a [`ShutdownSignal`].
    is_handled: AtomicBool,
    prints_records: AtomicBool,
    progress: Mutex<Option<Box<dyn Fn() -> String + Send>>>,
    backlogs: Mutex<Vec<Backlog>>,
    /// Held by the thread that ends the process.
    ending: Mutex<()>,
}

static IS_SIGNALLED: AtomicBool = AtomicBool::new(false);
static STATE: LazyLock<State> = LazyLock::new(State::default);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// SIGINT, SIGTERM and SIGHUP, the signals that trigger Java's shutdown hooks.
#[derive(Clone, Debug)]
pub struct ShutdownSignal(watch::Receiver<Option<Cause>>);

impl ShutdownSignal {
    /// Starts listening for the signals. From now on, the command has to end by itself after one.
    ///
    /// # Errors
    /// The signal handlers cannot be installed.
    pub fn listen() -> CliResult<Self> {
        STATE.is_handled.store(true, Ordering::Release);
        catch()?;
        Ok(Self(STATE.signal.subscribe()))
    }

    /// Waits for a signal and returns the exit code for it. The future can be dropped while it waits.
    pub async fn requested(&mut self) -> CliError {
        let received = self.0.wait_for(Option::is_some).await.map(|signal| *signal);
        received.ok().flatten().unwrap_or(Cause::Signal(libc::SIGTERM)).error()
    }

    pub fn is_requested(&self) -> bool {
        // Asked for every record, which is too often for the lock of the channel.
        IS_SIGNALLED.load(Ordering::Acquire)
    }

    /// The flag behind [`ShutdownSignal::is_requested`], for an engine in another package.
    pub fn flag() -> &'static AtomicBool {
        &IS_SIGNALLED
    }
}

pub fn exit_code(signal: i32) -> CliError {
    CliError::Exit(u8::try_from(128 + signal).unwrap_or(1))
}

/// Sets what is said about the command's work if a signal ends it before it can say so itself.
pub fn report_progress(progress: impl Fn() -> String + Send + 'static) {
    *lock(&STATE.progress) = Some(Box::new(progress));
}

/// Gives a command the time to finish its output after a signal, for as long as its reader takes any.
pub fn watch_stdout() {
    STATE.prints_records.store(true, Ordering::Release);
}

/// Lets a producer give up its records if it cannot deliver them after a signal.
pub fn watch_backlog(backlog: Backlog) {
    lock(&STATE.backlogs).push(backlog);
}

/// `interrupted` or `gave up`, and how much was done.
pub fn summary() -> String {
    match lock(&STATE.progress).as_ref() {
        Some(progress) => format!("{}: {}", cause_in_words(), progress()),
        None => cause_in_words().to_owned(),
    }
}

pub fn cause_in_words() -> &'static str {
    if has_given_up() { "gave up" } else { "interrupted" }
}

/// Ends a command that cannot reach its cluster any more. The caller has told the user why, and is blocked from now on.
pub fn give_up() -> ! {
    let cause = request_end(Cause::GaveUp);

    // Without a runtime, the process ends at once.
    let _ = runtime::block_on(wait_until_stuck(Duration::ZERO));
    end(cause)
}

pub fn has_given_up() -> bool {
    *STATE.signal.borrow() == Some(Cause::GaveUp)
}

/// Returns the cause that counts, which is the first.
fn request_end(mut cause: Cause) -> Cause {
    IS_SIGNALLED.store(true, Ordering::Release);
    STATE.signal.send_modify(|first| cause = *first.get_or_insert(cause));

    cause
}

/// Runs a command. Once it has opened a cluster, a signal drops it, unless it listens for signals itself. A command that
/// was cut short never succeeds.
pub async fn interruptible(command: impl Future<Output = CliResult>) -> CliResult {
    STATE.is_interruptible.store(true, Ordering::Release);
    let unhandled = async {
        let end = ShutdownSignal(STATE.signal.subscribe()).requested().await;
        match STATE.is_handled.load(Ordering::Acquire) {
            true => std::future::pending().await,
            false => end,
        }
    };
    let end = tokio::select! {
        biased;
        end = unhandled => Err(end),
        end = command => end,
    };
    match (end, *STATE.signal.borrow()) {
        (Ok(()) | Err(CliError::Reported { .. }), Some(cause)) => Err(cause.error()),
        (end, _) => end,
    }
}

/// Ends the process if a signal has dropped its command.
pub fn end_if_dropped(ui: &mut Ui) {
    let signal = *STATE.signal.borrow();
    if let Some(signal) = signal.filter(|_| !STATE.is_handled.load(Ordering::Acquire)) {
        // The reader of a pipe has got the same Ctrl-C.
        let _ = ui.flush();
        end(signal);
    }
}

/// Catches the signals for a command in [`interruptible`].
pub fn catch_if_interruptible() -> CliResult {
    match STATE.is_interruptible.load(Ordering::Acquire) {
        true => catch(),
        false => Ok(()),
    }
}

fn catch() -> CliResult {
    if STATE.is_caught.swap(true, Ordering::AcqRel) {
        return Ok(());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (interrupt, terminate, hangup) = {
        let _entered = runtime.enter();
        (system::interrupt()?, system::terminate()?, system::Hangup::catch()?)
    };
    let thread = std::thread::Builder::new().name("signals".to_owned());
    thread.spawn(move || runtime.block_on(supervise(interrupt, terminate, hangup)))?;
    Ok(())
}

async fn supervise(mut interrupt: system::Interrupt, mut terminate: system::Terminate, mut hangup: system::Hangup) {
    let signal = tokio::select! {
        _ = interrupt.recv() => libc::SIGINT,
        _ = terminate.recv() => libc::SIGTERM,
        () = hangup.recv() => system::Hangup::NUMBER,
    };
    let cause = request_end(Cause::Signal(signal));

    let prints_records = STATE.prints_records.load(Ordering::Acquire);
    if prints_records {
        system::make_room_in_stdout_pipe();
    }

    let first = Instant::now();
    let second_terminate = async { while terminate.recv().await.is_none() || first.elapsed() < INTERVAL {} };
    let second = async { while interrupt.recv().await.is_none() || first.elapsed() < INTERVAL {} };
    tokio::select! {
        () = second => {}
        () = second_terminate, if prints_records => {}
        () = wait_until_stuck(DELIVERY_LIMIT) => {}
    }
    end(cause);
}

/// Producers discard their records after `delivery_limit` without progress.
async fn wait_until_stuck(delivery_limit: Duration) {
    let progress = || {
        (
            summary(),
            STATE
                .prints_records
                .load(Ordering::Acquire)
                .then(|| (stdout::written_bytes(), system::unread_stdout())),
            lock(&STATE.backlogs).iter().map(Backlog::records).sum::<usize>(),
        )
    };
    let (mut seen, mut seen_at, mut has_given_up) = (progress(), Instant::now(), false);
    loop {
        sleep(INTERVAL).await;
        let now = progress();
        if now != seen {
            (seen, seen_at) = (now, Instant::now());
        }
        let limit = match STATE.is_handled.load(Ordering::Acquire) {
            true => FINISH_LIMIT,
            false => DROP_LIMIT,
        };
        if seen_at.elapsed() >= limit {
            return;
        }
        // Again and again, because a producer that was blocked adds the record that it held.
        has_given_up |= seen_at.elapsed() >= delivery_limit;
        if has_given_up {
            lock(&STATE.backlogs).iter().for_each(Backlog::discard);
        }
    }
}

/// Says how much was done, and ends the process.
fn end(cause: Cause) -> ! {
    let _only_one = lock(&STATE.ending);
    let (done, printed) = mpsc::channel();
    // On a thread, because nobody may be reading stderr. Failures cannot be reported anywhere.
    let _ = std::thread::Builder::new().spawn(move || {
        crate::ui::progress::hide();
        done.send(writeln!(crate::ui::terminal::stderr(), "{}", summary()).is_ok())
    });
    let _ = printed.recv_timeout(DROP_LIMIT);
    ending::end(match cause {
        Cause::Signal(signal) => End::Signal(signal),
        Cause::GaveUp => End::Code(1),
    })
}
