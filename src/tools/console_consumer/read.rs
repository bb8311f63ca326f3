//! Reads records and passes them to the printer (Kafka: `ConsoleConsumer.process`).

mod latest;
mod timeout;
mod unjudged;

use std::collections::HashSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use kt_client::consumer::{self, Assignment, Chunk, Consumer, Event};
use kt_client::{ApiError, librdkafka, wording};
use kt_common::harm::HarmId;
use kt_formats::TopicPartition;
use kt_frame::cluster::connect_deadline;
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::process::system;
use kt_frame::ui::count;
use kt_frame::ui::progress::Work;
use kt_frame::{CliError, CliResult, Ui};
use kt_records::key::RawKey;
use kt_records::last::{self, Wanted};
use kt_records::open_transactions::{HeldBack, Hidden, Released};
use kt_records::{
    Cause, Delivery, Filter, Gap, OwnedRecord, Partitions, Range, Record, Sink, Span, Taken, Times, Topics, committed,
};
use tokio::time::Instant;

use self::timeout::CatchUp;
use self::unjudged::{Decoding, HeldPositions};
use super::backlog::Backlog;
use super::printer::{PrintError, Printer};
use super::source::{self, Source};
use super::unread::{self, Reader, Unread};
use super::{Extent, Start, no_records};

const CLASS: &str = "org.apache.kafka.tools.consumer.ConsoleConsumer";

/// How long the look for open transactions may delay the end at `--timeout-ms`.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a member that has given up on a broker still tries to commit. Its coordinator may be another one.
const LAST_COMMIT_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Outcome {
    pub end: End,
    /// How many records passed the filters.
    pub records: u64,
    /// How many partitions of a range could not be read completely.
    pub incomplete_partitions: usize,
    /// Whether that is only because their records have been deleted.
    pub lacks_only_deleted: bool,
    /// Whether the user has been told why there may be no record.
    pub has_explained_emptiness: bool,
}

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
    ui: &'a mut Ui,
    printer: &'a mut Printer,
    source: &'a Source,
    /// How many records passed the filters.
    read: u64,
    max: Option<u64>,
    /// The partitions of a range that could not be read completely.
    incomplete: HashSet<TopicPartition>,
    lacks_only_deleted: bool,
    has_explained_emptiness: bool,
    /// Whether it has waited for a broker in vain.
    has_given_up: bool,
    signal: Option<ShutdownSignal>,
    /// Why it takes no more records, other than `max`.
    end: Option<End>,
    assigned: HashSet<TopicPartition>,
    backlog: Option<Backlog>,
    unread: Option<Arc<Unread>>,
    held_positions: HeldPositions,
    decoding: Decoding,
    /// Whether the user lets the group commit records that nothing has judged.
    accepts_unjudged: bool,
    /// Set from `--timeout-ms` until the next record.
    catch_up: Option<CatchUp>,
    /// The rest of a range, which is read after the records before its open transactions.
    hidden: Option<(Partitions, Hidden)>,
    held_back: Option<HeldBack>,
}

impl<'a> Session<'a> {
    pub fn new(ui: &'a mut Ui, printer: &'a mut Printer, source: &'a Source) -> Self {
        Self {
            decoding: Decoding::default(),
            accepts_unjudged: !ui.consent().checks(HarmId::UNMATCHED_GUARD),
            ui,
            printer,
            source,
            read: 0,
            max: source.reading.max_messages,
            incomplete: HashSet::new(),
            lacks_only_deleted: true,
            has_explained_emptiness: false,
            has_given_up: false,
            signal: None,
            end: None,
            assigned: HashSet::new(),
            backlog: None,
            unread: None,
            held_positions: HeldPositions::default(),
            catch_up: None,
            hidden: None,
            held_back: None,
        }
    }

    pub async fn run(mut self) -> Outcome {
        let end = self.read().await;

        Outcome {
            end: self.check_completeness(end),
            records: self.read,
            incomplete_partitions: self.incomplete.len(),
            lacks_only_deleted: self.lacks_only_deleted,
            has_explained_emptiness: self.has_explained_emptiness,
        }
    }

    async fn read(&mut self) -> End {
        match self.open().await {
            Ok(mut consumer) => {
                if let Some(query) = self.ui.query()
                    && consumer.commits()
                {
                    self.printer.watch_query(query);
                }

                let is_deferred = consumer.commits() && self.printer.holds_output(self.ui);
                if is_deferred {
                    self.unread = Some(Unread::watch_deferred(&consumer));
                } else if consumer.commits() && self.source.reading.behavior.commits_exactly {
                    self.unread = Unread::watch(&consumer);
                }

                let mut end = self.receive_all(&mut consumer).await;
                if shutdown::has_given_up() && self.source.reading.extent.has_end() {
                    self.report_unread(&mut consumer);
                }
                if matches!(end, End::Done) {
                    end = self.receive_hidden(&mut consumer).await.unwrap_or_else(|end| end);
                } else if matches!(end, End::TimedOut) {
                    self.look_behind_transactions(consumer.is_member()).await;
                }

                if is_deferred {
                    end = self.print_deferred(end);
                }
                end = self.settle_held_positions(&consumer, end).await;
                end = self.give_back_unread(end).await;
                self.leave_group(consumer, end)
            }
            Err(end) => end,
        }
    }

    /// Names the offsets of a range that are missing, because its cluster was given up.
    fn report_unread(&mut self, consumer: &mut Consumer) {
        for gap in consumer.give_up("the cluster does not respond") {
            // The command fails anyway.
            let _ = self.report(&gap);
        }
    }

    fn raw_key(&self) -> Option<&'a RawKey> {
        self.source.reading.key.as_ref()?.raw()
    }

    /// Turns a regular end into a failure if the output may lack records.
    fn check_completeness(&self, end: End) -> End {
        if !matches!(end, End::Done | End::TimedOut) {
            return end;
        }

        if let Err(e) = self.ensure_judged() {
            return End::Fatal(e);
        }

        // `--last` would have begun with other records.
        let has_enough = self.is_complete() && !matches!(self.source.reading.extent, Extent::Last { .. });
        match &self.held_back {
            Some(held_back) if !has_enough => self.fail_for(held_back),
            _ => end,
        }
    }

    fn fail_for(&self, held_back: &HeldBack) -> End {
        End::Fatal(CliError::failed(format!(
            "{held_back}; try again when it has ended, or see '{}'",
            self.ui.suggestion("transactions list")
        )))
    }

    /// Fails if the key, a filter or `--jq` could not be applied to any record.
    fn ensure_judged(&self) -> CliResult {
        if let Some(key) = &self.source.reading.key {
            key.ensure_judged()?;
        }
        self.printer.ensure_query_judged()?;

        Filter::ensure_judged(&self.printer.selection.filters).map_err(|e| CliError::failed(e.to_string()))
    }

    /// Prints the output of all records while the consumer is still a member. If that fails, none of them is committed.
    fn print_deferred(&mut self, end: End) -> End {
        let printed = self.printer.finish(self.ui).and_then(|()| self.ui.flush());

        if printed.is_ok() {
            self.unread.iter().for_each(|unread| unread.mark_as_printed());
        } else if let Some(unread) = self.unread.take() {
            unread.give_back();
            // Stderr may be as full as stdout.
            let _ = self.ui.warn("the group commits none of these records");
        }
        printed.map_or_else(End::Fatal, |()| end)
    }

    async fn give_back_unread(&mut self, end: End) -> End {
        let Some(unread) = self.unread.take() else { return end };
        let is_signalled = || self.signal.as_ref().is_some_and(ShutdownSignal::is_requested);
        shutdown::report_progress(|| "the group will get the records after its last commit again".to_owned());

        let is_closed = matches!(&end, End::Fatal(CliError::Io(e)) if e.kind() == io::ErrorKind::BrokenPipe);
        let reader = if is_closed || self.ui.flush().is_err() {
            Reader::Closed
        } else {
            if is_signalled() && unread.count() > 0 && self.ui.err_is_terminal() {
                let _ = self
                    .ui
                    .warn("waiting for the reader of the pipe; a second Ctrl-C ends at once");
            }

            let given_limit = connect_deadline::given(&self.ui.common).ok().flatten();
            unread::await_reader(self.ui, given_limit.unwrap_or(unread::STALL_LIMIT), is_signalled).await
        };

        let note = match reader {
            Reader::TookAll => return end,
            // The reader may still take these records, and the next run prints them again.
            Reader::Stalled if !is_signalled() && matches!(end, End::Done | End::TimedOut) => {
                return End::Fatal(CliError::failed(unread.give_back() + "; --wait 5m waits longer for it"));
            }
            Reader::Closed if !is_signalled() && self.max.is_none() => {
                unread.give_back() + "; a reader such as head takes more than it prints, and -n N takes exactly N"
            }
            Reader::Stalled | Reader::Closed => unread.give_back(),
        };

        // Stderr may be the same pipe.
        let _ = self.ui.warn(&note);
        end
    }

    fn leave_group(&mut self, consumer: Consumer, end: End) -> End {
        if !consumer.is_member() {
            return end;
        }

        // Closing blocks while the coordinator is away. A closed pipe is reported by the next flush.
        let _ = self.ui.flush();
        let read = self.read;
        shutdown::report_progress(move || format!("{read} records were read, but their offsets may not be committed"));

        let closed = if self.has_given_up || shutdown::has_given_up() {
            let time_to_connect = self.source.client.props.observer().time_to_connect();
            consumer.close_at_exit_within(LAST_COMMIT_TIMEOUT + time_to_connect)
        } else {
            consumer.close_at_exit()
        };

        match (closed, end) {
            (Err(e), End::Done | End::TimedOut) if self.source.reading.behavior.commits_exactly => {
                End::Fatal(CliError::failed(format!(
                    "the offsets were not committed, so the group will get these records again: {}",
                    e.text()
                )))
            }
            (_, end) => end,
        }
    }

    async fn open(&mut self) -> Result<Consumer, End> {
        let source = self.source;

        // Only members of a group use librdkafka, but this also checks the properties as Java does.
        librdkafka::consumer(&source.client.props).map_err(|e| self.unknown(&e))?;
        let topics = source.topics().map_err(|e| self.unknown(&e))?;

        match source.reading.extent {
            Extent::Live(start) => self.open_live(&topics, start).await,
            Extent::Range { range, until_offset } => self.open_range(&topics, range, until_offset).await,
            Extent::Latest { range, until_offset } => {
                self.print_latest(&topics, range, until_offset).await?;
                Err(End::Done)
            }
            Extent::Backlog => self.open_backlog(&topics).await,
            Extent::Last { count, times, follows } => self.print_last(&topics, count, times, follows).await,
        }
    }

    async fn open_live(&mut self, topics: &[Topics], start: Start) -> Result<Consumer, End> {
        let source = self.source;

        if let [Topics::Named(topic)] = topics
            && !source.reading.behavior.requires_topic
            && let Some(e) = source::refusal(&source.client.props, topic).await
        {
            return Err(terminate(self.ui, &e));
        }

        // Kafka's consumer starts as `auto.offset.reset` says if the offset is beyond the end.
        let names_offset = start.offset().is_some() && !source.reading.partitions.is_empty();
        if source.reading.behavior.requires_topic && names_offset && !source.client.has_own_reset {
            let range = Range {
                offset: start.offset(),
                ..Range::ALL
            };
            range
                .spans(&mut self.find_partitions(topics).await?)
                .await
                .map_err(failed)?;
        }

        source.consumer(topics, start).map_err(|e| self.unknown(&e))
    }

    async fn open_range(
        &mut self,
        topics: &[Topics],
        range: Range,
        until_offset: Option<i64>,
    ) -> Result<Consumer, End> {
        let (partitions, mut spans) = self.find_spans(topics, range).await?;
        end_spans_at(&mut spans, until_offset);

        if range.stop_at_end {
            self.hidden = Hidden::of(&partitions, range.times, until_offset).map(|hidden| (partitions.clone(), hidden));
        } else {
            self.note(partitions.open_transactions())?;
        }
        partitions.follow(spans, range.stop_at_end).map_err(failed)
    }

    async fn open_backlog(&mut self, topics: &[Topics]) -> Result<Consumer, End> {
        let (partitions, mut spans) = self.find_spans(topics, Range::ALL).await?;
        self.extend_past_transactions(&partitions, &mut spans).await?;
        self.backlog = Some(Backlog::new(spans));

        self.open_live(topics, Start::Earliest).await
    }

    async fn extend_past_transactions(&mut self, partitions: &Partitions, spans: &mut [Span]) -> Result<(), End> {
        if let Some(hidden) = Hidden::of(partitions, Times::ALL, None) {
            self.await_transactions(hidden).await?.extend(spans);
        }
        Ok(())
    }

    /// Reads the rest of a range in place of the consumer that has reached the open transactions.
    async fn receive_hidden(&mut self, consumer: &mut Consumer) -> Result<End, End> {
        let Some((partitions, hidden)) = self.hidden.take().filter(|_| !self.is_complete()) else {
            return Ok(End::Done);
        };

        self.ui.flush().map_err(End::Fatal)?;
        let mut signal = self.listen().map_err(End::Fatal)?;
        let closed = self.ui.out_closed();
        let released = tokio::select! {
            released = self.await_transactions(hidden) => released?,
            signal = signal.requested() => return Err(End::Fatal(signal)),
            () = closed => return Err(closed_pipe()),
        };

        if released.spans.is_empty() {
            return Ok(End::Done);
        }

        let has_end = true;
        *consumer = partitions.follow(released.spans, has_end).map_err(failed)?;
        Ok(self.receive_all(consumer).await)
    }

    async fn await_transactions(&mut self, hidden: Hidden) -> Result<Released, End> {
        let source = self.source;
        let limit = source.reading.timeout.unwrap_or(source.leader_timeouts.silent);

        let waiting = self.ui.waiting("waiting for an open transaction", hidden.wait(limit));
        let mut released = waiting.await.map_err(failed)?;

        self.held_back = released.held_back.take();
        self.note(released.note.take())?;
        Ok(released)
    }

    /// A consumer without an end also times out if an open transaction keeps it from the next records.
    async fn look_behind_transactions(&mut self, is_member: bool) {
        let source = self.source;
        if !source.client.expects_committed || !self.incomplete.is_empty() {
            return;
        }

        let lookup = async {
            let mut partitions = source.partitions(&source.topics().ok()?).await.ok()?;
            Range::ALL.spans(&mut partitions).await.ok()?;

            Hidden::of(&partitions, Times::ALL, None)
        };
        let Ok(Some(mut hidden)) = tokio::time::timeout(LOOKUP_TIMEOUT, lookup).await else {
            return;
        };

        hidden.retain(|partition| !is_member || self.assigned.contains(partition));
        if let Ok(released) = hidden.wait(Duration::ZERO).await {
            self.held_back = released.held_back;
        }
    }

    async fn find_spans(&mut self, topics: &[Topics], range: Range) -> Result<(Partitions, Vec<Span>), End> {
        let mut partitions = self.find_partitions(topics).await?;
        if !range.stop_at_end {
            partitions.defer_offline();
        }

        let source = self.source;
        let (spans, gaps) = match &source.reading.from_group {
            Some(group) => self.find_unconsumed(&mut partitions, range, group).await?,
            None => range.spans(&mut partitions).await.map_err(failed)?,
        };

        let has_limit = source.client.props.observer().wait_limit().is_some();
        let is_last = matches!(source.reading.extent, Extent::Last { .. });
        let follows = !source.reading.extent.has_end();

        if follows && !is_last && !gaps.is_empty() {
            // Nothing is skipped. The records before a start time are dropped as they arrive.
            let start = range.offset.map_or(consumer::Start::Earliest, consumer::Start::Offset);
            partitions.follow_when_available(&gaps, |_| start);
            return Ok((partitions, spans));
        }

        for gap in &gaps {
            self.incomplete.extend(gap.partitions().iter().cloned());
            self.report(gap).map_err(End::Fatal)?;
        }

        // The wait for the last records has used up the limit.
        if follows && has_limit && !gaps.is_empty() {
            self.has_explained_emptiness = true;
            return Err(End::Done);
        }
        if follows {
            partitions.follow_when_available(&gaps, |_| consumer::Start::Latest);
        }

        if partitions.lacks_records_since_time() && gaps.is_empty() && partitions.open_transactions().is_none() {
            self.explain_emptiness(no_records::because_of_time(range))
                .map_err(End::Fatal)?;
        }
        Ok((partitions, spans))
    }

    async fn find_unconsumed(
        &mut self,
        partitions: &mut Partitions,
        range: Range,
        group: &str,
    ) -> Result<(Vec<Span>, Vec<Gap>), End> {
        let found = committed::spans(range, partitions, group).await.map_err(failed)?;

        if !found.without_commit.is_empty() {
            let place = if found.resets_to_latest { "end" } else { "oldest record" };
            let listed = wording::list("partition", &found.without_commit);

            self.note(Some(format!(
                "note: group '{group}' has no committed offset in {listed}, so reading starts at the {place} there"
            )))?;
        }
        Ok((found.spans, found.gaps))
    }

    /// Returns a consumer for the records after the last ones, or the end if none are wanted.
    async fn print_last(
        &mut self,
        topics: &[Topics],
        count: usize,
        times: Times,
        follows: bool,
    ) -> Result<Consumer, End> {
        let (partitions, mut spans) = self.find_spans(topics, Range { times, ..Range::ALL }).await?;
        if follows || count == 0 {
            self.note(partitions.open_transactions())?;
        } else {
            self.extend_past_transactions(&partitions, &mut spans).await?;
        }

        let wanted = if self.source.reading.counts_last_per_partition {
            Wanted::PerPartition(count)
        } else {
            Wanted::InTotal(count)
        };
        let search = last::find_by_key(
            partitions,
            spans,
            wanted,
            times,
            self.raw_key(),
            &self.printer.selection,
        );
        let found = self
            .ui
            .waiting("looking for the last records", search)
            .await
            .map_err(failed)?;

        for gap in &found.gaps {
            self.report(gap).map_err(End::Fatal)?;
        }

        self.listen().map_err(End::Fatal)?;
        for record in &found.records {
            if self.is_complete() || record.with(|r| self.take(&r)) != Taken::Yes {
                return Err(self.end.take().unwrap_or(End::Done));
            }
        }

        if !follows {
            return Err(End::Done);
        }
        found.consumer().map_err(failed)
    }

    async fn find_partitions(&mut self, topics: &[Topics]) -> Result<Partitions, End> {
        system::enlarge_stdout_pipe();

        let partitions = self.source.partitions(topics).await.map_err(failed)?;
        if partitions.has_no_topic() {
            const NO_TOPIC: &str = "no topic matches --include, which has to match a whole name";

            // An empty export would look like a complete one. A reader without an end waits for such a topic.
            if self.source.reading.extent.has_end() {
                return Err(End::Fatal(CliError::failed(NO_TOPIC)));
            }
            self.ui.print_err(NO_TOPIC).map_err(End::Fatal)?;
        }
        Ok(partitions)
    }

    fn note(&mut self, line: Option<String>) -> Result<(), End> {
        line.map_or(Ok(()), |line| self.ui.note(&line)).map_err(End::Fatal)
    }

    /// Only a person is told, and only once.
    fn explain_emptiness(&mut self, reason: Option<String>) -> CliResult {
        let Some(reason) = reason.filter(|_| self.ui.out_is_for_people() && !self.has_explained_emptiness) else {
            return Ok(());
        };

        self.has_explained_emptiness = true;
        self.ui.note(&reason)
    }

    /// From now on, a signal ends the output after a whole record.
    fn listen(&mut self) -> CliResult<ShutdownSignal> {
        shutdown::watch_stdout();

        Ok(self.signal.insert(ShutdownSignal::listen()?).clone())
    }

    async fn receive_all(&mut self, consumer: &mut Consumer) -> End {
        let mut signal = match self.listen() {
            Ok(signal) => signal,
            Err(e) => return End::Fatal(e),
        };
        let stopped = signal.requested();
        tokio::pin!(stopped);
        let closed = self.ui.out_closed();
        tokio::pin!(closed);
        // The reader of a pipe may print to the same terminal.
        let is_saved = self.ui.out_file().is_ok_and(|file| file.is_some());
        let progress = self.ui.progress_if(is_saved, Work::Items("records", self.max));

        let delivery = Delivery::new(&self.source.client.props);
        let mut last = Instant::now();
        let times = match self.source.reading.extent {
            Extent::Range { range, .. } | Extent::Latest { range, .. } => range.times,
            Extent::Last { times, .. } => times,
            Extent::Live(_) | Extent::Backlog => Times::ALL,
        };

        while !self.is_complete() {
            if let Some(end) = self.end_of_backlog(consumer) {
                return end;
            }

            progress.set(self.read);
            let give_up = match &self.catch_up {
                Some(catch_up) => Some(catch_up.next_check(consumer)),
                None => self.timeout(consumer).map(|t| last + t),
            };
            let event = tokio::select! {
                biased;
                signal = &mut stopped => return End::Fatal(signal),
                event = consumer.next() => Some(event),
                () = &mut closed => return closed_pipe(),
                idle = idle_until(self.ui, give_up) => match idle {
                    Ok(()) => None,
                    Err(e) => return End::Fatal(e),
                },
            };
            let handled = match event {
                None => {
                    self.end = tokio::select! {
                        end = self.time_out(consumer) => end,
                        signal = &mut stopped => Some(End::Fatal(signal)),
                    };
                    Ok(())
                }
                Some(Ok(Event::End)) => break,
                Some(Ok(Event::Gap(gap))) => {
                    self.end = self.report(&gap).err().map(End::Fatal);
                    self.pass_deleted(consumer, &gap);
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
                Some(Ok(Event::Assigned(assignments))) => {
                    let gains_or_loses_all = self.assigned.is_empty() != assignments.is_empty();
                    if self.source.reading.behavior.awaits_assignment && gains_or_loses_all {
                        last = Instant::now();
                    }
                    self.end = self.assign(consumer, &assignments).await.err().map(End::Fatal);
                    Ok(())
                }
                Some(Ok(Event::Records(mut chunk))) => {
                    if !self.admit(&mut chunk) {
                        continue;
                    }

                    chunk.keep_times(times);
                    let delivered = delivery.deliver(consumer, &chunk, self);
                    if !self.held_positions.is_empty() && self.may_commit() {
                        self.held_positions.release(consumer);
                    }
                    if !chunk.is_empty() {
                        last = Instant::now();
                        self.catch_up = None;
                    }
                    delivered
                }
                Some(Err(e)) => Err(e),
            };
            match (self.end.take(), handled) {
                (Some(end), _) => return end,
                (None, Err(e)) => {
                    self.has_given_up = e.is_retriable() || e.is_other_cluster();
                    return terminate(self.ui, &e);
                }
                (None, Ok(())) => {}
            }
        }
        End::Done
    }

    /// Commits the position after deleted records. Each later run would otherwise reset again, and skip what is new.
    fn pass_deleted(&mut self, consumer: &Consumer, gap: &Gap) {
        let Gap::Offsets {
            partition,
            offsets,
            cause: Cause::Deleted,
        } = gap
        else {
            return;
        };

        if let Some(turn) = consumer.turn() {
            turn.set_position(partition, offsets.end);
        }
        if let Some(backlog) = &mut self.backlog {
            backlog.reach(partition, offsets.end);
        }
    }

    async fn assign(&mut self, consumer: &Consumer, assignments: &[Assignment]) -> CliResult {
        self.assigned = assignments.iter().map(|assigned| assigned.partition.clone()).collect();
        self.held_positions.forget_all();
        self.catch_up = None;

        // After a rebalance, the commits may be this member's own.
        if self.read == 0 {
            let reason = no_records::because_of_commits(self.ui, &self.source.client, assignments).await;
            self.explain_emptiness(reason)?;
        }

        if let Some(unread) = &self.unread {
            unread.keep(assignments);
        }
        if let Some(backlog) = &mut self.backlog {
            backlog.check_commits(&self.source.client.props, assignments).await?;
            backlog.assign(assignments);

            // Such a partition counts as drained at once, so no fetch would notice what it has lost.
            for gap in backlog.emptied(assignments) {
                self.report(&gap)?;
                self.pass_deleted(consumer, &gap);
            }
        }
        Ok(())
    }

    fn admit(&mut self, chunk: &mut Chunk) -> bool {
        let is_wanted = self.backlog.as_mut().is_none_or(|backlog| backlog.admit(chunk));

        if let Some(unread) = &self.unread
            && is_wanted
        {
            unread.begin_chunk(chunk.partition());
        }
        is_wanted
    }

    fn end_of_backlog(&mut self, consumer: &Consumer) -> Option<End> {
        // A rebalance may have cut the last chunk short.
        let backlog = self
            .backlog
            .as_ref()
            .filter(|backlog| backlog.is_drained() && consumer.turn().is_some())?;

        let others = backlog.of_others();
        let note = (others > 0).then(|| format!("{} left to other members of the group", count(others, "partition")));
        Some(self.note(note).err().unwrap_or(End::Done))
    }

    fn records_left(&self) -> u64 {
        self.max.map_or(u64::MAX, |max| max.saturating_sub(self.read))
    }

    fn is_complete(&self) -> bool {
        self.records_left() == 0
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
        if self.source.reading.extent.is_range() {
            self.incomplete.extend(gap.partitions().iter().cloned());
        }
        self.lacks_only_deleted &= matches!(
            gap,
            Gap::Offsets {
                cause: Cause::Deleted,
                ..
            }
        );

        self.tell(&gap.to_string())
    }

    /// Fails unless a record on which `--jq` has failed is to be skipped.
    fn skip_failed_query(&mut self, text: &str) -> CliResult {
        if !self.source.reading.skips_undecodable {
            return Err(CliError::failed(text));
        }

        self.printer.count_skipped(self.ui, text)
    }

    /// Reports a record that cannot be decoded. Returns the end that follows, if any.
    fn refuse(&mut self, text: &str) -> Option<End> {
        const EXCEPTION: &str = "org.apache.kafka.common.errors.SerializationException";
        if !self.source.reading.skips_undecodable {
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

        let printed = self.printer.print(self.ui, record);
        self.decoding.note(record, &printed);

        match printed {
            Ok(false) => {}
            Ok(true) => {
                self.read += 1;
                if let Some(unread) = &self.unread {
                    unread.add(record.received.offset);
                }
            }
            Err(PrintError::Fatal(e)) => {
                self.end = Some(End::Fatal(e));
                return Taken::No;
            }
            Err(PrintError::Query(text)) => {
                self.end = self.skip_failed_query(&text).err().map(End::Fatal);
                if self.end.is_some() {
                    return Taken::No;
                }
            }
            Err(PrintError::Data(text)) => {
                // Kafka counts a record that it skips.
                if self.ui.query().is_none() || !self.source.reading.skips_undecodable {
                    self.read += 1;
                }

                self.end = self.refuse(&text);
                // Kafka commits the record that ends it, so the next run goes on after it.
                if self.end.is_some() {
                    return if self.source.reading.behavior.commits_exactly {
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

    fn holds_position(&mut self, partition: &TopicPartition, offset: i64) -> bool {
        let is_held = !self.may_commit();

        if is_held {
            self.held_positions.hold(partition, offset);
        } else {
            self.held_positions.forget(partition);
        }
        is_held
    }

    fn skips(&self, record: &Record<'_>) -> bool {
        self.raw_key().is_some_and(|key| !key.matches(&record.received))
    }

    fn looks_ahead(&self) -> bool {
        let has_many_left = self.records_left() >= super::drafts::MIN_RECORDS as u64;

        (has_many_left || self.printer.drafts_beyond_limit()) && self.printer.wants_drafts(self.ui)
    }

    fn look_ahead(&mut self, records: &[OwnedRecord]) {
        // A record after the last one must not cause a warning.
        let mut wanted = records.len() as u64;
        if !self.printer.drafts_beyond_limit() {
            wanted = wanted.min(self.records_left());
        }

        self.printer.look_ahead(self.ui, &records[..wanted as usize]);
    }
}

fn end_spans_at(spans: &mut [Span], until_offset: Option<i64>) {
    let Some(until) = until_offset else { return };

    for span in spans {
        span.end = span.end.map(|end| end.min(until));
    }
}

fn failed(e: ApiError) -> End {
    End::Fatal(CliError::failed(e.text()))
}

fn closed_pipe() -> End {
    End::Fatal(io::Error::from(io::ErrorKind::BrokenPipe).into())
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
