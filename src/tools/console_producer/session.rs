//! One run of the producer: it sends the input until that ends or fails, and then accounts for the records.

use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use kt_client::backlog::Backlog;
use kt_client::producer::arrivals::Arrivals;
use kt_client::props::Properties;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::connect_deadline::AfterGivingUp;
use kt_frame::cluster::log_producer_error;
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::ui::count;
use kt_frame::ui::progress::{self, Progress, Work};
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::producer::{Blocks, Error, FailedLines, Interrupt, Parser, Sender, Splitting};

use super::editor::Dialogue;
use super::report::{self, Feedback};
use super::stall_watch::StallWatch;
use super::{Delivery, Feed, input};

/// By then, a producer that makes no progress has given up.
const SLOW_END: Duration = Duration::from_secs(3);
/// How long a producer that has failed for good waits to see whether its input has ended anyway.
const END_OF_INPUT_WAIT: Duration = Duration::from_millis(200);

pub(super) struct Session<'a> {
    pub feed: Feed,
    pub rate: Option<f64>,
    pub sender: Sender,
    pub props: &'a Properties,
    pub delivery: Delivery,
    pub feedback: Feedback,
    pub splitting: Splitting,
    pub dialogue: Option<Dialogue>,
    /// Whether an error begins with the number of its line. The messages of Kafka's line reader contain it already.
    pub numbers_bad_lines: bool,
}

/// Why the input was not sent to its end.
enum Stop {
    /// A signal, with its exit code.
    Signal(CliError),
    /// The input cannot be read.
    Unreadable(CliError),
    /// A line is invalid, or its record cannot be sent.
    Unsent(CliError),
    /// The next records would do harm.
    Refused(CliError),
    /// The cluster has never answered. The user has been told why.
    Unreachable,
}

impl Session<'_> {
    pub async fn run(mut self, ui: &mut Ui, parser: Parser) -> CliResult {
        self.prepare_for_signal();
        if self.is_atomic() {
            self.sender.begin_transaction();
        }

        let mut opened = input::open(&self.feed, self.splitting.clone(), self.props, self.feedback.behavior)?;
        if self.feedback.is_interactive {
            let (dialogue, typed_lines) = Dialogue::open()?;
            self.dialogue = Some(dialogue);
            opened.input = typed_lines;
        }

        self.sender.file = opened.rereadable;
        if let Some(rate) = self.rate {
            opened.input = opened.input.at_rate(rate);
        }

        let mut arrivals = None;
        if self.feedback.behavior.accounts_for_records && matches!(self.delivery, Delivery::Independent) {
            arrivals = Arrivals::start(self.props, &self.feedback.receipts.topic).await;
        }

        let mut signal = ShutdownSignal::listen()?;
        let (failed_lines, spool) = match &self.delivery {
            Delivery::SaveFailedLines { path, .. } => Some(FailedLines::create(
                path,
                opened.origin,
                Interrupt(ShutdownSignal::flag()),
            )?)
            .unzip(),
            Delivery::Independent | Delivery::Atomic => (None, None),
        };

        let is_typed = self.feed.is_typed();
        let progress = ui.progress_if(!is_typed, Work::Bytes(opened.total_bytes));
        let prompts = is_typed && ui.out_is_terminal();

        kt_client::allocator::keep_freed_memory();
        let blocks = opened.input.spawn(Arc::new(parser), spool);
        let unreachable = self.unreachable();
        let stall_watch = self.watch_for_stall()?;
        let slow_end = explain_slow_end(signal.clone(), self.sender.producer.backlog());
        let sent = async {
            let stop = self.send_all(ui, blocks, progress, prompts, &mut signal).await?;
            if let Some(watch) = &stall_watch
                && self.is_atomic()
            {
                watch.expect_end_of_transaction();
            }

            self.finish(ui, stop.is_none()).await?;
            CliResult::Ok(stop)
        };
        let stop = tokio::select! {
            stop = sent => stop?,
            () = unreachable => Some(Stop::Unreachable),
            never = slow_end => match never {},
        };

        drop(stall_watch);

        // The bootstrap servers may have answered, so there may be records that wait for their brokers.
        if matches!(stop, Some(Stop::Unreachable)) {
            self.sender.producer.backlog().discard();
            self.finish(ui, false).await?;
        }

        let mut shortfall = None;
        if let Some(arrivals) = arrivals
            && !shutdown::has_given_up()
        {
            shortfall = arrivals.wait_for(self.sender.producer.acknowledged()()).await;
        }

        let has_written = self.sender.producer.acknowledged()() > 0;
        let was_recreated =
            has_written && self.feedback.behavior.checks_target && self.sender.producer.was_topic_recreated().await;
        if was_recreated {
            ui.print_err(
                "the topic was deleted and created again meanwhile, so it lacks the records from before that",
            )?;
        }

        if stop.is_none() && !signal.is_requested() {
            self.sender.finish_checks(&mut self.feedback.to(ui)).await?;
        }

        let receipts = self.feedback.receipts.finish(ui);
        self.print_summary(ui, signal.is_requested())?;
        if let Some(file) = failed_lines {
            let has_ended_early = stop.is_some() || signal.is_requested();
            self.save_failed_lines(ui, file, has_ended_early, &mut signal).await?;
        }

        let end = self.conclude(stop);
        match (end, shortfall) {
            (Ok(()), None) if was_recreated => Err(CliError::reported()),
            (Ok(()), None) => receipts.map_err(|e| {
                CliError::failed(format!(
                    "the records were written, but their offsets cannot be printed: {e}"
                ))
            }),
            (failure, None) => failure,
            (Ok(()), Some(shortfall)) => Err(CliError::failed(format!("{shortfall}; with acks=all, kt can say why"))),
            (failure, Some(shortfall)) => ui.print_err(&shortfall.to_string()).and(failure),
        }
    }

    /// Never returns if giving up on the cluster ends the process.
    fn unreachable(&self) -> impl Future<Output = ()> + use<> {
        let notice = match &self.delivery {
            Delivery::SaveFailedLines { unreachable, .. } => unreachable.clone(),
            Delivery::Independent | Delivery::Atomic => Arc::default(),
        };

        async move { notice.notified().await }
    }

    /// Kafka's script reads on through an outage, and lets each buffer of records expire in turn.
    fn watch_for_stall(&self) -> CliResult<Option<StallWatch>> {
        if !self.feedback.behavior.accounts_for_records {
            return Ok(None);
        }

        let after = match &self.delivery {
            Delivery::SaveFailedLines { unreachable, .. } => AfterGivingUp::Notify(unreachable.clone()),
            Delivery::Independent | Delivery::Atomic => AfterGivingUp::Exit,
        };

        Ok(Some(StallWatch::start(self.props, &self.sender.producer, after)?))
    }

    /// Waits until each record that was sent has its outcome.
    async fn finish(&mut self, ui: &mut Ui, has_sent_all: bool) -> CliResult {
        if self.is_atomic() {
            return self.end_transaction(ui, has_sent_all).await;
        }

        let finished = self.sender.finish(&mut self.feedback.to(ui)).await;
        finished.map_err(|e| self.explain(ui, e))
    }

    fn is_atomic(&self) -> bool {
        matches!(self.delivery, Delivery::Atomic)
    }

    fn has_failures(&self) -> bool {
        !self.sender.failures.is_empty()
    }

    /// Sets what the command says if a signal ends it before it can print its summary.
    fn prepare_for_signal(&self) {
        let acknowledgements = self.acknowledgements();
        let missing_file = match &self.delivery {
            Delivery::SaveFailedLines { path, .. } => format!("; {} was not written", path.display()),
            Delivery::Independent | Delivery::Atomic => String::new(),
        };

        shutdown::watch_backlog(self.sender.producer.backlog());
        shutdown::report_progress(move || acknowledgements() + &missing_file);
    }

    /// Returns a function that tells any thread how many records are safe.
    fn acknowledgements(&self) -> impl Fn() -> String + Send + use<> {
        let sent = self.sender.sent.clone();
        let acknowledged = self.sender.producer.acknowledged();
        let is_atomic = self.is_atomic();
        let expects_acks = self.props.get("acks") != Some("0");

        move || {
            let acknowledged = acknowledged();
            if is_atomic {
                return format!("the transaction with {acknowledged} records was not committed");
            }

            let sent = sent.load(Ordering::Relaxed).max(acknowledged);
            if expects_acks {
                format!("the cluster has acknowledged {acknowledged} of {sent} records")
            } else {
                format!("{acknowledged} of {sent} records were sent; with acks=0, it is unknown which have arrived")
            }
        }
    }

    /// Returns `None` at the end of the input, and if the transaction is doomed.
    async fn send_all(
        &mut self,
        ui: &mut Ui,
        mut blocks: Blocks,
        progress: Progress,
        prompts: bool,
        signal: &mut ShutdownSignal,
    ) -> CliResult<Option<Stop>> {
        if prompts {
            self.prompt(ui).await?;
        }

        while !(self.sender.producer.is_doomed() || self.is_atomic() && self.has_failures()) {
            if let Some(cause) = &self.sender.fatal_error {
                let next = tokio::time::timeout(END_OF_INPUT_WAIT, blocks.next()).await;
                if matches!(next, Ok(None)) {
                    break;
                }

                let message = format!("the producer cannot write any more records: {}", cause.full_text());
                return Ok(Some(Stop::Unsent(CliError::failed(message))));
            }

            // For kt's own producer, the responses of brokers arrive on this thread.
            tokio::task::yield_now().await;

            let block = tokio::select! {
                biased;
                exit = signal.requested() => return Ok(Some(Stop::Signal(exit))),
                () = self.sender.producer.wait_for_failure() => {
                    self.sender.resume().await;

                    let reported = self.sender.report_failures(&mut self.feedback.to(ui));
                    reported.map_err(|e| self.explain(ui, e))?;
                    continue;
                }
                block = blocks.next() => block,
            };
            let (records, bytes_read) = match block {
                None => break,
                Some(Ok(block)) => block,
                Some(Err(Error::Io(e))) if e.kind() == ErrorKind::Interrupted => {
                    return Ok(Some(Stop::Signal(shutdown::exit_code(libc::SIGINT))));
                }
                Some(Err(e)) => return Ok(Some(Stop::Unreadable(e.into()))),
            };
            progress.set(bytes_read);

            let mut log = self.feedback.to(ui);
            let sent = tokio::select! {
                biased;
                sent = self.sender.send_records(&mut log, &mut blocks, records) => sent,
                exit = signal.requested() => return Ok(Some(Stop::Signal(exit))),
            };

            match (sent, &mut self.dialogue, &self.delivery) {
                (Ok(()), ..) => {}
                (Err(e @ Error::BadLine { .. }), Some(dialogue), Delivery::Independent) => {
                    dialogue.bad_lines += 1;
                    let why = self.explain(ui, e).plain_text();
                    ui.print_err(&format!("not sent: {why}"))?;
                }
                (Err(Error::Refused(e)), ..) => return Ok(Some(Stop::Refused(e.into()))),
                (Err(e), ..) => return Ok(Some(Stop::Unsent(self.explain(ui, e)))),
            }

            if prompts {
                self.prompt(ui).await?;
            }
        }

        Ok(None)
    }

    async fn prompt(&mut self, ui: &mut Ui) -> CliResult {
        let Some(dialogue) = &mut self.dialogue else {
            write!(ui.out(), ">")?;
            return ui.flush();
        };

        self.sender.flush(&mut self.feedback.to(ui)).await?;
        dialogue.prompt();
        Ok(())
    }

    /// Words an error of the sender, and logs what Kafka logs before it.
    fn explain(&self, ui: &mut Ui, error: Error) -> CliError {
        if let (Error::BadLine { number, why }, Feed::Files(paths)) = (&error, &self.feed)
            && let Some(path) = paths.get(*number as usize - 1)
        {
            return CliError::failed(format!("{}: {why}", path.display()));
        }

        match error {
            Error::BadLine { number, why } if matches!(self.splitting, Splitting::Csv(_)) => {
                CliError::failed(format!("line {number}: {why}"))
            }
            Error::BadLine { number, why } if self.splitting != Splitting::Lines => {
                CliError::failed(format!("record {number} of the input: {why}"))
            }
            // The JSON parser sees only one line, so its own line number would mislead.
            Error::BadLine { number, why } if self.numbers_bad_lines => {
                CliError::failed(format!("line {number}: {}", why.replace("line 1 column", "column")))
            }
            Error::BadLine { why, .. } => report::exception(ui, "org.apache.kafka.common.KafkaException", why),
            Error::NoTransaction { .. } => report::exception(ui, "java.lang.IllegalStateException", error.to_string()),
            Error::Record(record) => match log_producer_error(ui, self.props, &record.topic, &record.error) {
                Ok(()) => report::exception(ui, "java.util.concurrent.ExecutionException", record.error.to_string()),
                Err(e) => e,
            },
            other => other.into(),
        }
    }

    /// Commits if the input `is_whole` and all of it has arrived, and aborts otherwise.
    async fn end_transaction(&mut self, ui: &mut Ui, is_whole: bool) -> CliResult {
        let flushed = self.sender.flush(&mut self.feedback.to(ui)).await;
        flushed.map_err(|e| self.explain(ui, e))?;

        // A signal may have come during the flush.
        let is_interrupted = ShutdownSignal::flag().load(Ordering::Acquire);
        let is_doomed = self.sender.producer.is_doomed();
        let commits = is_whole && !is_doomed && !is_interrupted && !self.has_failures();

        if commits {
            shutdown::report_progress(|| "the transaction may or may not be committed".to_owned());
        }
        let ended = self.sender.producer.end_transaction(commits).await;

        if is_doomed {
            let cause = self.sender.report_abort(&mut self.feedback.to(ui));
            if cause.map_err(|e| self.explain(ui, e))? == Some(ErrorCode::MESSAGE_TOO_LARGE) && !is_interrupted {
                ui.print_err(
                    "raise the topic's max.message.bytes; if no single record exceeds it, a batch.size below it will do",
                )?;
            }
        }
        if let Err(e) = ended {
            report::explain_fencing(ui, self.props, &e)?;
            if commits && e.is_retriable() {
                ui.print_err(
                    "the transaction may have been committed; check the topic before you send its records again",
                )?;
            } else if !commits {
                ui.print_err("no record was committed")?;
            }
            return Err(e.into());
        }

        if commits {
            shutdown::report_progress(|| "the transaction was committed".to_owned());
            self.sender.report_receipts(&mut self.feedback.to(ui))?;
        }
        Ok(())
    }

    fn print_summary(&self, ui: &mut Ui, is_interrupted: bool) -> CliResult {
        let accounts = self.feedback.behavior.accounts_for_records;

        if is_interrupted && (accounts || self.has_failures()) {
            let summary = match self.delivery {
                Delivery::SaveFailedLines { .. } => {
                    format!("{}: {}", shutdown::cause_in_words(), self.acknowledgements()())
                }
                Delivery::Independent | Delivery::Atomic => shutdown::summary(),
            };
            ui.print_err(&summary)?;

            // Whoever sends the rest has to know which records may then be there twice.
            if accounts && !self.is_atomic() && self.sender.failures.has_unknown() {
                report::print_summary(ui, &self.sender)?;
            }
            Ok(())
        } else if self.has_failures() && self.is_atomic() {
            ui.print_err("the transaction was aborted, so no record was committed")
        } else if self.has_failures() && accounts {
            report::print_summary(ui, &self.sender)
        } else {
            Ok(())
        }
    }

    async fn save_failed_lines(
        &self,
        ui: &mut Ui,
        mut file: FailedLines,
        has_ended_early: bool,
        signal: &mut ShutdownSignal,
    ) -> CliResult {
        shutdown::report_progress(file.progress());

        let first_unsent = has_ended_early.then_some(self.sender.last_sent_line + 1);
        let interrupted = async { drop(signal.requested().await) };
        let path = file.path.display().to_string();
        let on_slow_pipe = || {
            progress::tell(&format!(
                "no more records are sent; reading the rest of the input for {path}, until it ends or Ctrl-C"
            ));
        };
        let saved = file
            .save(self.sender.failures.lines(), first_unsent, interrupted, on_slow_pipe)
            .await?;

        if saved.lines > 0 {
            ui.print_err(&format!("the failed lines are in {path}"))?;
        }
        if let Some(line) = saved.first_unread_line {
            ui.print_err(&format!(
                "the rest of the input was not read, so {path} lacks any lines from line {line} on; send those after it"
            ))?;
        }
        Ok(())
    }

    fn conclude(self, stop: Option<Stop>) -> CliResult {
        let bad_lines = self.dialogue.as_ref().map_or(0, |dialogue| dialogue.bad_lines);
        let end = match stop {
            Some(Stop::Unreadable(e) | Stop::Refused(e)) => Err(self.with_extent(e)),
            Some(Stop::Unsent(e)) if self.feedback.behavior.accounts_for_records => Err(self.with_extent(e)),
            Some(Stop::Unsent(e) | Stop::Signal(e)) => Err(e),
            Some(Stop::Unreachable) => Err(CliError::reported()),
            None if bad_lines > 0 => Err(CliError::failed(format!("{} not sent", count(bad_lines, "line")))),
            // Kafka's script exits with 0 here, and a pipeline would go on without its records.
            None if self.has_failures() => Err(CliError::reported()),
            None => Ok(()),
        };

        self.sender.producer.close()?;
        end
    }

    /// Adds to an error how much of the input was sent before it.
    fn with_extent(&self, error: CliError) -> CliError {
        let CliError::Failed { message, script_exit } = error else {
            return error;
        };

        // The later lines of a refusal say what to do.
        let (message, advice) = message.split_at(message.find('\n').unwrap_or(message.len()));
        let message = message.to_owned();

        let message = match (&self.delivery, self.sender.sent.load(Ordering::Relaxed)) {
            (Delivery::SaveFailedLines { .. }, _) if self.has_failures() => message,
            (Delivery::Independent, _) if self.has_failures() => {
                format!("{message}; the rest of the input was not read")
            }
            (_, 0) => format!("{message}; no record was sent"),
            // Consumers with `read_uncommitted` still get the aborted records.
            (Delivery::Atomic, _) => format!("{message}; no record was committed"),
            (_, 1) => format!("{message}; the record before it was sent"),
            (_, sent) => format!("{message}; the {sent} records before it were sent"),
        };

        let message = message + advice;
        CliError::Failed { message, script_exit }
    }
}

/// Without a word, a command that delivers its buffer after Ctrl-C would seem to hang.
async fn explain_slow_end(mut signal: ShutdownSignal, backlog: Backlog) -> ! {
    signal.requested().await;
    tokio::time::sleep(SLOW_END).await;

    if !shutdown::has_given_up() {
        progress::tell(&format!(
            "waiting for the {} already read; a second Ctrl-C ends at once, without saying which are written",
            count(backlog.records(), "record")
        ));
    }
    std::future::pending().await
}
