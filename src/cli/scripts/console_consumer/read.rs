//! Reads records and passes them to the printer (Kafka: `ConsoleConsumer.process`).

use std::collections::HashSet;
use std::io;
use std::time::Duration;

use kt_client::consumer::{Event, Follower};
use tokio::time::Instant;

use super::CLASS;
use super::options::opt;
use super::printer::{PrintError, Printer};
use super::source::{self, Wanted};
use crate::process::shutdown::{self, ShutdownSignal};
use crate::process::system;
use crate::ui::progress::Work;
use crate::{CliError, CliResult, Parsed, Ui};
use kt_client::{ApiError, librdkafka};
use kt_formats::TopicPartition;
use kt_ops::records::{Delivery, Gap, Range, Record, Sink, Taken, Times, Topics, last};

/// Why the consumer stopped. Determines the exit code.
pub enum End {
    /// All requested records were read.
    Done,
    TimedOut,
    /// An error that Kafka logs before it exits with 0.
    Failed,
    /// An error for which Kafka exits with 1, or a signal.
    Fatal(CliError),
}

/// Logs an unexpected error like Kafka, which then exits with 1.
pub fn unknown_error(ui: &mut Ui, message: &str, class: &str) -> CliResult<CliError> {
    log_exception(
        ui,
        "Unknown error when running consumer: ",
        &format!("{class}: {message}"),
    )?;
    Ok(CliError::reported())
}

/// Logs an exception like Kafka. `kt console-consumer` prints only its message.
fn log_exception(ui: &mut Ui, what: &str, exception: &str) -> CliResult {
    ui.log_again(what, CLASS)?;
    ui.print_err(exception)
}

const TERMINATING: &str = "Error processing message, terminating consumer process: ";

pub struct Session<'a> {
    pub ui: &'a mut Ui,
    pub printer: Printer,
    /// How many records passed the filters.
    pub read: u64,
    pub max: Option<u64>,
    /// The partitions of a range that could not be read completely.
    pub incomplete: HashSet<TopicPartition>,
    options: &'a Parsed,
    wanted: &'a Wanted,
    timeout: Option<Duration>,
    signal: Option<ShutdownSignal>,
    /// Why it takes no more records, other than `max`.
    end: Option<End>,
}

impl<'a> Session<'a> {
    pub fn new(
        ui: &'a mut Ui,
        printer: Printer,
        options: &'a Parsed,
        wanted: &'a Wanted,
        timeout: Option<Duration>,
    ) -> Self {
        Self {
            ui,
            printer,
            read: 0,
            max: None,
            incomplete: HashSet::new(),
            options,
            wanted,
            timeout,
            signal: None,
            end: None,
        }
    }

    pub async fn run(&mut self) -> End {
        let mut source = match self.open().await {
            Ok(source) => source,
            Err(end) => return end,
        };
        let end = self.receive_all(&mut source).await;
        if !source.is_member() {
            return end;
        }
        // Closing blocks while the coordinator is away. A closed pipe is reported by the next flush.
        let _ = self.ui.flush();
        let read = self.read;
        shutdown::report_progress(move || format!("{read} records were read, but their offsets may not be committed"));
        match (source.close_at_exit(), end) {
            (Err(e), End::Done | End::TimedOut) if self.ui.rules().accounts_for_records => {
                End::Fatal(CliError::failed(format!(
                    "the offsets were not committed, so the group will get these records again: {}",
                    e.text()
                )))
            }
            (_, end) => end,
        }
    }

    async fn open(&mut self) -> Result<Follower, End> {
        let wanted = self.wanted;
        // Only members of a group use librdkafka, but this also checks the properties as Java does.
        librdkafka::consumer(&wanted.props).map_err(|e| self.unknown(&e))?;
        let topics = source::topics(self.options).map_err(|e| self.unknown(&e))?;
        if !wanted.is_range() {
            if let Topics::Named(topic) = &topics
                && !self.ui.rules().checks_first
                && let Some(e) = source::refusal(&wanted.props, topic).await
            {
                return Err(terminate(self.ui, &e));
            }
            return wanted
                .follower(topics, self.ui.rules().reading_policy())
                .map_err(|e| self.unknown(&e));
        }
        system::enlarge_stdout_pipe();
        let failed = |e: ApiError| End::Fatal(CliError::failed(e.text()));
        let mut partitions = wanted.partitions(&topics).await.map_err(failed)?;
        if partitions.has_no_topic() {
            self.ui.print_err("no topic matches --include").map_err(End::Fatal)?;
        }
        let Some(count) = wanted.last else {
            let range = wanted.range.unwrap_or(Range::ALL);
            let (spans, gaps) = range.spans(&mut partitions).await.map_err(failed)?;
            for gap in &gaps {
                self.report(gap).map_err(End::Fatal)?;
            }
            self.note(partitions.open_transactions())?;
            return partitions.follow(spans, range.stop_at_end).map_err(failed);
        };
        let search = last::find(partitions, count, &self.printer.selection);
        let found = self
            .ui
            .waiting("looking for the last records", search)
            .await
            .map_err(failed)?;
        for gap in &found.gaps {
            self.report(gap).map_err(End::Fatal)?;
        }
        self.note(found.open_transactions())?;
        for record in &found.records {
            if self.is_complete() || record.with(|r| self.take(&r)) != Taken::Yes {
                return Err(self.end.take().unwrap_or(End::Done));
            }
        }
        if !self.options.has(opt::FOLLOW) {
            return Err(End::Done);
        }
        found.follower().map_err(failed)
    }

    fn note(&mut self, line: Option<String>) -> Result<(), End> {
        line.map_or(Ok(()), |line| self.ui.note(&line)).map_err(End::Fatal)
    }

    async fn receive_all(&mut self, source: &mut Follower) -> End {
        let mut signal = match ShutdownSignal::listen() {
            Ok(signal) => signal,
            Err(e) => return End::Fatal(e),
        };
        self.signal = Some(signal.clone());
        let stopped = signal.requested();
        tokio::pin!(stopped);
        let closed = self.ui.out_closed();
        tokio::pin!(closed);
        // The reader of a pipe may print to the same terminal.
        let is_saved = self.ui.out_file().is_ok_and(|file| file.is_some());
        let progress = self.ui.progress_if(is_saved, Work::Items("records", self.max));
        let (delivery, mut last) = (Delivery::new(&self.wanted.props), Instant::now());
        let times = self
            .wanted
            .range
            .filter(|_| self.wanted.last.is_none())
            .map_or(Times::ALL, |range| range.times);
        while !self.is_complete() {
            progress.set(self.read);
            let give_up = self.timeout.map(|t| last + t);
            let event = tokio::select! {
                biased;
                signal = &mut stopped => return End::Fatal(signal),
                event = source.next() => Some(event),
                () = &mut closed => return End::Fatal(io::Error::from(io::ErrorKind::BrokenPipe).into()),
                idle = idle_until(self.ui, give_up) => match idle {
                    Ok(()) => None,
                    Err(e) => return End::Fatal(e),
                },
            };
            let handled = match event {
                None => {
                    let gaps = source.give_up("no record came within --timeout-ms");
                    let reported = gaps.iter().try_for_each(|gap| self.report(gap));
                    return reported.map_or_else(End::Fatal, |()| timed_out(self.ui));
                }
                Some(Ok(Event::End)) => break,
                Some(Ok(Event::Gap(gap))) => {
                    self.end = self.report(&gap).err().map(End::Fatal);
                    Ok(())
                }
                Some(Ok(
                    Event::NewPartition(change)
                    | Event::NewTopic(change)
                    | Event::Recreated(change)
                    | Event::Deleted(change),
                )) => {
                    self.end = self.tell(&change.to_string()).err().map(End::Fatal);
                    Ok(())
                }
                Some(Ok(Event::Assigned(_))) => Ok(()),
                Some(Ok(Event::Records(mut chunk))) => {
                    chunk.keep_times(times);
                    let delivered = delivery.deliver(source, &chunk, self);
                    if !chunk.is_empty() {
                        last = Instant::now();
                    }
                    delivered
                }
                Some(Err(e)) => Err(e),
            };
            match (self.end.take(), handled) {
                (Some(end), _) => return end,
                (None, Err(e)) => return terminate(self.ui, &e),
                (None, Ok(())) => {}
            }
        }
        End::Done
    }

    fn is_complete(&self) -> bool {
        self.max.is_some_and(|max| self.read >= max)
    }

    fn unknown(&mut self, e: &ApiError) -> End {
        fatal(unknown_error(self.ui, e.text(), &e.exception_class()))
    }

    /// Kafka's script says nothing, because its consumer logs these things below the level that is printed. But they are
    /// about records that are left out, so even the script tells them.
    fn tell(&mut self, note: &str) -> CliResult {
        self.ui.print_err(note)
    }

    fn report(&mut self, gap: &Gap) -> CliResult {
        if self.wanted.is_range() {
            self.incomplete.extend(gap.partitions().iter().cloned());
        }
        self.tell(&gap.to_string())
    }

    /// Reports a record that cannot be decoded. Returns the end that follows, if any.
    fn refuse(&mut self, text: &str) -> Option<End> {
        const EXCEPTION: &str = "org.apache.kafka.common.errors.SerializationException";
        if !self.options.has(opt::SKIP_MESSAGE_ON_ERROR) {
            return Some(fatal(unknown_error(self.ui, text, EXCEPTION)));
        }
        let what = "Error processing message, skipping this message: ";
        log_exception(self.ui, what, &format!("{EXCEPTION}: {text}"))
            .err()
            .map(End::Fatal)
    }
}

impl Sink for Session<'_> {
    fn take(&mut self, record: &Record<'_>) -> Taken {
        if self.signal.as_ref().is_some_and(ShutdownSignal::is_requested) {
            return Taken::No;
        }
        match self.printer.print(self.ui, record) {
            Ok(is_printed) => self.read += u64::from(is_printed),
            Err(PrintError::Fatal(e)) => {
                self.end = Some(End::Fatal(e));
                return Taken::No;
            }
            Err(PrintError::Data(text)) => {
                self.read += 1;
                self.end = self.refuse(&text);
                // Kafka commits the record that ends it, so the next run goes on after it.
                if self.end.is_some() {
                    return if self.ui.rules().accounts_for_records {
                        Taken::No
                    } else {
                        Taken::Last
                    };
                }
            }
        }
        if self.is_complete() { Taken::Last } else { Taken::Yes }
    }

    fn flush(&mut self) -> bool {
        let failure = self.ui.flush().err();
        let is_flushed = failure.is_none();
        self.end = self.end.take().or(failure.map(End::Fatal));
        is_flushed
    }
}

fn fatal(e: CliResult<CliError>) -> End {
    End::Fatal(e.unwrap_or_else(|e| e))
}

/// Logs a receive error like Kafka, which then exits with 0.
fn terminate(ui: &mut Ui, e: &ApiError) -> End {
    match log_exception(ui, TERMINATING, &e.to_string()) {
        Ok(()) => End::Failed,
        Err(e) => End::Fatal(e),
    }
}

/// Waits until `at`, or forever. Flushes the output first, so that a terminal or pipe shows it.
async fn idle_until(ui: &mut Ui, at: Option<Instant>) -> CliResult {
    ui.flush()?;
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
    Ok(())
}

fn timed_out(ui: &mut Ui) -> End {
    let exception = ui.worded(
        "org.apache.kafka.common.errors.TimeoutException: null",
        "no more records within --timeout-ms",
    );
    match log_exception(ui, TERMINATING, exception) {
        Ok(()) => End::TimedOut,
        Err(e) => End::Fatal(e),
    }
}
