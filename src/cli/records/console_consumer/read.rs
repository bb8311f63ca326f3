//! Reads records and passes them to the printer (Kafka: `ConsoleConsumer.process`).

use std::collections::{HashMap, VecDeque};
use std::io;
use std::time::Duration;

use tokio::time::Instant;

use super::CLASS;
use super::filter::Filters;
use super::formatter::{FormatError, Received, Timestamp};
use super::last::{self, Search, Tail};
use super::options::{Start, opt};
use super::printer::Printer;
use super::range::{self, Bounds, Partitions, Range};
use crate::error::without_exceptions;
use crate::shutdown::{self, ShutdownSignal};
use crate::{CliError, CliResult, Invocation, Parsed, Ui};
use kt_client::ApiError;
use kt_client::admin::OffsetSpec;
use kt_client::consume::{Consumer, Event, Position, Record};
use kt_client::produce::wait_on_metadata;
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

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
    if ui.invocation == Invocation::Kt {
        return ui.print_err(without_exceptions(exception));
    }
    ui.log("ERROR", what, CLASS)?;
    ui.print_err(exception)
}

const TERMINATING: &str = "Error processing message, terminating consumer process: ";

pub struct ReadOptions<'a> {
    pub props: &'a Properties,
    /// Whether the group in `props` has never existed.
    pub is_new_group: bool,
    pub opts: &'a Parsed,
    pub partition: Option<i32>,
    pub start: Start,
    pub timeout: Option<Duration>,
    pub bounds: Bounds,
    /// `--last`
    pub last: Option<usize>,
}

pub async fn read(ui: &mut Ui, session: &mut Session, r: ReadOptions<'_>) -> End {
    let unknown = |ui: &mut Ui, e: &ApiError| fatal(unknown_error(ui, e.text(), &e.exception_class()));
    let (consumer, range) = match open(ui, session, &r).await {
        Ok(opened) => opened,
        Err(OpenError::Ended(end)) => return end,
        Err(OpenError::Client(e)) => return unknown(ui, &e),
    };
    let joins_group = r.partition.is_none() && r.last.is_none() && !r.bounds.any();
    let end = tokio::select! {
        end = receive_all(ui, session, &consumer, range, &r) => end,
        refusal = kt_client::too_old::member_refusal(r.props), if joins_group => terminate(ui, &refusal),
    };
    // Closing blocks while the coordinator is away. A closed pipe is reported by the next flush.
    let _ = ui.flush();
    let read = session.read;
    shutdown::report_progress(move || format!("{read} records were read, but their offsets may not be committed"));
    consumer.close();
    end
}

pub enum OpenError {
    /// The error was handled, or there is nothing left to do. Only the exit code is left to return.
    Ended(End),
    Client(ApiError),
}

impl From<ApiError> for OpenError {
    fn from(e: ApiError) -> Self {
        Self::Client(e)
    }
}

impl From<CliError> for OpenError {
    fn from(e: CliError) -> Self {
        Self::Ended(End::Fatal(e))
    }
}

fn fatal(e: CliResult<CliError>) -> End {
    End::Fatal(e.unwrap_or_else(|e| e))
}

/// Creates a consumer, which must get its partitions at once: if it is idle first, librdkafka may look for their
/// leaders only a second later.
fn consumer(r: &ReadOptions<'_>) -> Result<Consumer, ApiError> {
    let create = if r.opts.has(opt::INCLUDE) {
        Consumer::for_pattern
    } else {
        Consumer::new
    };
    create(r.props, r.bounds.stop_at_end || r.last.is_some())
}

/// Starts reading. Also returns the range to read, if it has an end.
async fn open(ui: &mut Ui, session: &mut Session, r: &ReadOptions<'_>) -> Result<(Consumer, Option<Range>), OpenError> {
    if let Some(count) = r.last {
        let (consumer, ends) = show_last(ui, session, r, count).await?;
        if !r.opts.has(opt::FOLLOW) || session.is_complete() {
            consumer.close();
            return Err(OpenError::Ended(End::Done));
        }
        consumer.assign(&ends)?;
        return Ok((consumer, None));
    }
    if r.bounds.any() {
        let mut partitions = Partitions::find(r.props, r.opts).await?;
        let spans = range::resolve(&mut partitions, r.bounds, r.start).await?;
        session.left_out = partitions.report_left_out(ui)?;
        let consumer = consumer(r)?;
        if r.bounds.stop_at_end {
            return Ok((consumer, Some(Range::new(spans, r.bounds.until_time))));
        }
        let starts = spans.into_iter().map(|s| (s.partition, Position::Offset(s.start)));
        consumer.assign(&starts.collect::<Vec<_>>())?;
        return Ok((consumer, None));
    }
    let consumer = consumer(r)?;
    let topic = r.opts.value(opt::TOPIC).ok().flatten();
    if let Some(topic) = topic
        && ui.invocation == Invocation::Script
    {
        // librdkafka ignores errors that stop Java's consumer: a wrong password, an unauthorized or invalid topic.
        if let Err(e) = wait_on_metadata(r.props, topic, METADATA_TIMEOUT).await
            && matches!(
                e.code,
                ErrorCode::SASL_AUTHENTICATION_FAILED
                    | ErrorCode::TOPIC_AUTHORIZATION_FAILED
                    | ErrorCode::INVALID_TOPIC_EXCEPTION
            )
        {
            return Err(OpenError::Ended(terminate(ui, &e)));
        }
    }
    match (topic, r.partition) {
        (Some(topic), Some(partition)) => {
            let position = match r.start {
                Start::Earliest => Position::Earliest,
                Start::Latest => Position::Latest,
                Start::Offset(n) => Position::Offset(n),
            };
            consumer.assign(&[(TopicPartition::new(topic, partition), position)])?;
        }
        (Some(topic), None) => subscribe(&consumer, r, topic)?,
        (None, _) => {
            let pattern = r.opts.value(opt::INCLUDE).ok().flatten().unwrap_or_default();
            subscribe(&consumer, r, &format!("^({pattern})$"))?;
        }
    }
    Ok((consumer, None))
}

fn subscribe(consumer: &Consumer, r: &ReadOptions<'_>, topic: &str) -> Result<(), ApiError> {
    match r.props.get("auto.offset.reset").filter(|_| r.is_new_group) {
        Some(reset) => consumer.subscribe_new_group(&[topic], reset),
        None => consumer.subscribe(&[topic]),
    }
}

/// Prints the last records. Returns the consumer, and the ends of the partitions.
async fn show_last(
    ui: &mut Ui,
    session: &mut Session,
    r: &ReadOptions<'_>,
    count: usize,
) -> Result<(Consumer, Vec<(TopicPartition, Position)>), OpenError> {
    let mut partitions = Partitions::find(r.props, r.opts).await?;
    let mut ends = partitions.offsets(OffsetSpec::Latest).await?;
    let firsts: HashMap<_, _> = partitions.offsets(OffsetSpec::Earliest).await?.into_iter().collect();
    ends.retain(|(partition, _)| firsts.contains_key(partition));
    session.left_out = partitions.report_left_out(ui)?;
    let tails = ends.iter().map(|(partition, end)| Tail {
        partition: partition.clone(),
        first: firsts.get(partition).copied().unwrap_or(0),
        read_from: *end,
        records: VecDeque::new(),
    });
    let search = Search {
        count,
        filters: &session.filters,
    };
    let consumer = consumer(r)?;
    for record in last::read(&consumer, tails.collect(), search).await? {
        if session.is_complete() {
            break;
        }
        session.show(ui, &record.received()).map_err(OpenError::Ended)?;
    }
    let position = |(partition, end)| (partition, Position::Offset(end));
    Ok((consumer, ends.into_iter().map(position).collect()))
}

/// Limit for checking the topic before librdkafka takes over.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// Logs a receive error like Kafka, which then exits with 0.
fn terminate(ui: &mut Ui, e: &ApiError) -> End {
    match log_exception(ui, TERMINATING, &e.to_string()) {
        Ok(()) => End::Failed,
        Err(e) => End::Fatal(e),
    }
}

async fn receive_all(
    ui: &mut Ui,
    session: &mut Session,
    consumer: &Consumer,
    mut range: Option<Range>,
    r: &ReadOptions<'_>,
) -> End {
    let mut signal = match ShutdownSignal::listen() {
        Ok(signal) => signal,
        Err(e) => return End::Fatal(e),
    };
    let stopped = signal.requested();
    tokio::pin!(stopped);
    let closed = ui.out_closed();
    tokio::pin!(closed);
    // Kafka's script notices a closed pipe at the next record.
    let ends_with_pipe = ui.invocation == Invocation::Kt;
    let mut last = Instant::now();
    while !session.is_complete() {
        if let Some(range) = range.as_mut().filter(|range| range.is_topic_finished()) {
            let starts = range.next_topic();
            if starts.is_empty() {
                return End::Done;
            }
            if let Err(e) = consumer.assign(&starts) {
                return terminate(ui, &e);
            }
        }
        let give_up = r.timeout.map(|t| last + t);
        let event = tokio::select! {
            biased;
            signal = &mut stopped => return End::Fatal(signal),
            event = consumer.recv() => event,
            () = &mut closed, if ends_with_pipe => return End::Fatal(io::Error::from(io::ErrorKind::BrokenPipe).into()),
            () = idle_until(ui, give_up) => return timed_out(ui),
        };
        let record = match event {
            Ok(Event::Record(record)) => record,
            Ok(Event::End(partition)) => {
                if let Some(range) = &mut range {
                    range.finish(partition);
                }
                continue;
            }
            Err(e) => return terminate(ui, &e),
        };
        last = Instant::now();
        let received = received(&record);
        let in_range = range
            .as_mut()
            .is_none_or(|range| range.includes(received.partition, received.offset, received.timestamp.ms()));
        if in_range && let Err(end) = session.show(ui, &received) {
            return end;
        }
    }
    End::Done
}

/// Waits until `at`, or forever. Flushes the output first, so that a terminal or pipe shows it.
async fn idle_until(ui: &mut Ui, at: Option<Instant>) {
    // A closed pipe is reported at the next record.
    let _ = ui.flush();
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
}

fn timed_out(ui: &mut Ui) -> End {
    let exception = match ui.invocation {
        Invocation::Script => "org.apache.kafka.common.errors.TimeoutException: null",
        Invocation::Kt => "no more records within the time of --timeout-ms",
    };
    match log_exception(ui, TERMINATING, exception) {
        Ok(()) => End::TimedOut,
        Err(e) => End::Fatal(e),
    }
}

pub struct Session {
    pub printer: Printer,
    pub filters: Filters,
    pub skip_errors: bool,
    /// How many records passed the filters.
    pub read: u64,
    pub max: Option<u64>,
    /// How many partitions of a range could not be read.
    pub left_out: usize,
}

impl Session {
    fn is_complete(&self) -> bool {
        self.max.is_some_and(|max| self.read >= max)
    }

    fn show(&mut self, ui: &mut Ui, r: &Received<'_>) -> Result<(), End> {
        let read = self.filters.reader.read(r);
        if let Some(warning) = self.filters.reader.take_warning() {
            ui.print_err(&warning).map_err(End::Fatal)?;
        }
        let printed = match read {
            Ok(texts) => {
                let r = texts.replace_in(r);
                if !self.filters.pass_read(&r) {
                    return Ok(());
                }
                self.printer.print(ui, &r)
            }
            Err(e) => Err(e),
        };
        self.read += 1;
        match printed {
            Ok(()) => Ok(()),
            Err(FormatError::Io(e)) => Err(End::Fatal(e.into())),
            Err(FormatError::Data(text)) => {
                const EXCEPTION: &str = "org.apache.kafka.common.errors.SerializationException";
                if !self.skip_errors {
                    return Err(fatal(unknown_error(ui, &text, EXCEPTION)));
                }
                let what = "Error processing message, skipping this message: ";
                log_exception(ui, what, &format!("{EXCEPTION}: {text}")).map_err(End::Fatal)
            }
        }
    }
}

pub fn received<'a>(record: &'a Record<'_>) -> Received<'a> {
    Received {
        topic: record.topic(),
        partition: record.partition(),
        offset: record.offset(),
        timestamp: match record.timestamp() {
            None => Timestamp::None,
            Some(Ok(ms)) => Timestamp::Create(ms),
            Some(Err(ms)) => Timestamp::LogAppend(ms),
        },
        key: record.key(),
        value: record.value(),
        headers: record.headers().collect(),
        ..Received::default()
    }
}
