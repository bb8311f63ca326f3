//! The task that fetches records from one leader and sends it the acknowledgements (Kafka:
//! `ShareConsumeRequestManager`).
//!
//! A share consumer has one such task for each leader. Its *driver* task, which sends the heartbeats and looks up the
//! leaders, controls them with [`Command`]s.
//!
//! Acquired records are locked only for a limited time, so the task fetches only when the consumer has room for them.
//! [`Session`] decides what each request contains, and [`Results`] reports the outcome of the acknowledgements.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::wire::messages::share_fetch_response::PartitionData;
use kt_formats::wire::messages::{ShareAcknowledgeRequest, ShareFetchRequest, ShareFetchResponse};
use kt_formats::wire::protocol::StrBytes;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;

use super::batch::{ALL as ALL_OFFSETS, Acquired, ShareBatch};
use super::results::{self, Results};
use super::session::Session;
use super::stall::Stall;
use super::{Ack, AcquiredOffsets, ShareSettings, TopicIdPartition};
use crate::admin::Admin;
use crate::error::ApiError;
use crate::net::backoff::Backoff;
use crate::net::conn::Conn;
use crate::net::router::Reuse;
use kt_formats::wire::ErrorCode;

/// Commands to a fetcher from the driver.
pub(super) enum Command {
    /// Sets the complete list of partitions to read.
    SetPartitions(Vec<TopicIdPartition>),
    Acknowledge(AcquiredOffsets, Ack),
    /// Sends the acknowledgements without waiting for the next fetch.
    Commit,
    Stop,
}

/// The settings and shared state of a fetcher.
pub(super) struct Context {
    pub admin: Admin,
    pub settings: Arc<ShareSettings>,
    pub leader: i32,
    pub member_id: StrBytes,
    pub batches: mpsc::Sender<Result<ShareBatch, ApiError>>,
    /// Incremented when a partition turns out to have another leader.
    pub leader_changes: watch::Sender<u64>,
}

/// A handle to a leader's task.
pub(super) struct LeaderFetcher {
    commands: mpsc::UnboundedSender<Command>,
    task: JoinHandle<()>,
}

impl LeaderFetcher {
    pub fn start(context: Context) -> Self {
        let (commands, inbox) = mpsc::unbounded_channel();
        let worker = Worker {
            results: Results::new(context.settings.results.clone()),
            backoff: context.admin.backoff(),
            context,
            session: Session::new(),
            topic_partitions: Vec::new(),
            conn: None,
            unacknowledged: 0,
            should_commit: false,
            stopping: false,
            stall: Stall::default(),
            inbox,
        };
        let task = tokio::spawn(worker.run());
        Self { commands, task }
    }

    pub fn send(&self, command: Command) {
        // Fails only if the task has stopped after an error, which the consumer receives.
        let _ = self.commands.send(command);
    }

    /// Waits for the fetch in flight, then ends the session.
    pub async fn finish(self) {
        self.send(Command::Stop);
        // A panic has already been printed.
        let _ = self.task.await;
    }
}

/// The state of a leader's task.
struct Worker {
    context: Context,
    session: Session,
    topic_partitions: Vec<TopicIdPartition>,
    conn: Option<Arc<Conn>>,
    backoff: Backoff,
    results: Results,
    /// The number of offsets that the consumer has received but not acknowledged.
    unacknowledged: i64,
    should_commit: bool,
    stopping: bool,
    stall: Stall,
    inbox: mpsc::UnboundedReceiver<Command>,
}

impl Worker {
    async fn run(mut self) {
        if let Err(e) = self.fetch_loop().await {
            // Fails only if the consumer has been dropped.
            let _ = self.context.batches.send(Err(e)).await;
        }

        let context = &self.context;
        if let Some(request) = self.session.finish(&context.settings, &context.member_id) {
            // If this fails, the broker releases the records when their locks expire.
            let _ = self.acknowledge(&request).await;
        }
    }

    /// Sends a ShareAcknowledge request, and reports the result of its acknowledgements.
    async fn acknowledge(&mut self, request: &ShareAcknowledgeRequest) -> Result<(), ApiError> {
        let sent = self.results.take();
        let disconnected = || ApiError::disconnected("the connection to the leader is closed");
        let call = async {
            let conn = self.conn.as_ref().ok_or_else(disconnected)?;
            let version = conn.version_of::<ShareAcknowledgeRequest>()?;
            let timeout = self.context.admin.request_timeout();
            let response = conn.call(request, version, timeout).await?;
            ApiError::check(response.error_code, response.error_message.as_deref())?;
            Ok(response)
        };

        match call.await {
            Ok(response) => {
                self.results
                    .report_codes(sent, &results::codes_of_acknowledge(&response.responses));
                Ok(())
            }
            Err(e) => {
                self.results.fail(sent, &e);
                Err(e)
            }
        }
    }

    /// Sends the acknowledgements that are waiting for the next fetch.
    async fn commit(&mut self) -> Result<(), ApiError> {
        let context = &self.context;
        if let Some(request) = self.session.commit(&context.settings, &context.member_id) {
            self.acknowledge(&request).await?;
            self.session.advance_epoch();
        }
        Ok(())
    }

    /// Applies a command of the driver. `None` means that the driver is gone.
    fn apply(&mut self, command: Option<Command>) {
        match command {
            Some(Command::SetPartitions(topic_partitions)) => {
                self.session.set_partitions(&topic_partitions);
                if topic_partitions != self.topic_partitions {
                    self.stall.end();
                }
                self.topic_partitions = topic_partitions;
            }
            Some(Command::Acknowledge(offsets, kind)) => {
                if kind != Ack::Renew {
                    self.unacknowledged -= offsets.count();
                }
                self.results.add(&offsets);
                self.session
                    .acknowledge(&offsets.topic_partition, &offsets.ranges, kind);
            }
            Some(Command::Commit) => self.should_commit = true,
            Some(Command::Stop) | None => self.stopping = true,
        }
    }

    async fn fetch_loop(&mut self) -> Result<(), ApiError> {
        loop {
            while let Ok(command) = self.inbox.try_recv() {
                self.apply(Some(command));
            }
            if self.stopping {
                return Ok(());
            }

            if std::mem::take(&mut self.should_commit) {
                let sent = self.commit().await;
                self.reconnect_if_retriable(sent).await?;
                continue;
            }

            if self.session.is_new() && !self.session.has_work() {
                // Acknowledgements need an open session. There is none, and this broker leads no partition of the
                // member, so no fetch will open one either.
                let unsent = self.results.take();
                self.results.fail(unsent, &ErrorCode::NOT_LEADER_OR_FOLLOWER.into());
            }

            if !self.may_fetch() {
                let command = self.inbox.recv().await;
                self.apply(command);
                continue;
            }

            // Fetch only when there is room for the records. Otherwise their locks could expire while they wait.
            let batches = self.context.batches.clone();
            tokio::select! {
                biased;
                command = self.inbox.recv() => {
                    self.apply(command);
                    continue;
                }
                // The permit is not kept, because `deliver` sends one batch for each partition.
                room = batches.reserve() => drop(room),
            }

            let started = Instant::now();
            let fetched = self.fetch().await;
            match &fetched {
                Ok(Some(e)) | Err(e) if e.is_retriable() => self.note_failure(started, e)?,
                _ => self.stall.end(),
            }
            self.reconnect_if_retriable(fetched.map(drop)).await?;
        }
    }

    /// Fails once the leader's partitions have failed for as long as the command waits.
    fn note_failure(&mut self, started: Instant, cause: &ApiError) -> Result<(), ApiError> {
        let subject = || format!("broker {}", self.context.leader);

        self.stall
            .note_failure(self.context.admin.observer(), started, subject, cause)
    }

    /// Whether the task may send a ShareFetch now. If not, only a command can give it more to do.
    fn may_fetch(&self) -> bool {
        let awaits_acks = !self.context.settings.fetch_ahead && self.unacknowledged > 0;
        // A fetch carries all pending acknowledgements, but the protocol allows no lock renewal in a request that
        // fetches records. So renewals have to leave first, in the ShareAcknowledge of the next `Command::Commit`.
        let awaits_commit = self.session.has_renewals();
        // The session has partitions to fetch or to remove, or acknowledgements to send.
        let has_work = self.session.has_work();
        let is_consumer_open = !self.context.batches.is_closed();

        has_work && is_consumer_open && !awaits_acks && !awaits_commit
    }

    /// After an error that retrying can fix, starts a new session on a new connection.
    async fn reconnect_if_retriable(&mut self, result: Result<(), ApiError>) -> Result<(), ApiError> {
        match result {
            Err(e) if e.is_retriable() => {
                self.conn = None;
                self.session.reset();
                self.context.admin.invalidate_metadata();
                self.request_lookup();
                self.backoff.wait_after(&e).await;
                Ok(())
            }
            other => other,
        }
    }

    /// Tells the driver to look up the leaders of the partitions again.
    fn request_lookup(&self) {
        self.context.leader_changes.send_modify(|count| *count += 1);
    }

    /// Sends one ShareFetch with the pending acknowledgements, and delivers its records. Returns a retriable error of a
    /// partition, if there is one.
    async fn fetch(&mut self) -> Result<Option<ApiError>, ApiError> {
        let conn = match self.conn.take() {
            Some(conn) if !conn.is_stale() => conn,
            _ => {
                // The broker ties a share session to its connection, so a new connection needs a new session.
                self.session.reset();
                self.context
                    .admin
                    .exclusive_connection(self.context.leader, Reuse::Never)
                    .await?
            }
        };
        let version = conn.version_of::<ShareFetchRequest>()?;

        let pending_acks = self.results.take();
        let acks_in_request = if self.session.is_new() {
            // A new session cannot acknowledge anything: the leader has already released the records of the last one.
            self.results
                .fail(pending_acks, &ErrorCode::NOT_LEADER_OR_FOLLOWER.into());
            None
        } else {
            Some(pending_acks)
        };

        let request = self.session.fetch(&self.context.settings, &self.context.member_id);
        let response = self.send_fetch(conn, &request, version).await;
        if let Some(sent_acks) = acks_in_request {
            self.report_fetch_acks(sent_acks, &response);
        }

        let response = response?;
        match ErrorCode::from(response.error_code) {
            ErrorCode::NONE => {
                self.session.advance_epoch();
                self.backoff.reset();
            }
            ErrorCode::SHARE_SESSION_NOT_FOUND | ErrorCode::INVALID_SHARE_SESSION_EPOCH => {
                self.session.reset();
                return Ok(None);
            }
            ErrorCode::SHARE_SESSION_LIMIT_REACHED => {
                self.session.reset();
                self.backoff.wait().await;
                return Ok(Some(ErrorCode::SHARE_SESSION_LIMIT_REACHED.into()));
            }
            code => return Err(ApiError::new(code, response.error_message.map(|m| m.to_string()))),
        }

        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let failure = partitions
            .map(|partition| ErrorCode::from(partition.error_code))
            .find(|code| code.is_retriable());

        self.deliver(response).await?;
        Ok(failure.map(ApiError::from))
    }

    /// Reports the result of the acknowledgements that a ShareFetch has carried.
    fn report_fetch_acks(&self, sent_acks: results::Sent, response: &Result<ShareFetchResponse, ApiError>) {
        match response {
            Ok(response) if response.error_code == 0 => {
                self.results.report_codes(sent_acks, &results::codes_of_fetch(response));
            }
            Ok(response) => self
                .results
                .fail(sent_acks, &ErrorCode::from(response.error_code).into()),
            Err(e) => self.results.fail(sent_acks, e),
        }
    }

    /// Sends a fetch and keeps the connection for the next one. Applies commands while it waits.
    async fn send_fetch(
        &mut self,
        conn: Arc<Conn>,
        request: &ShareFetchRequest,
        version: i16,
    ) -> Result<ShareFetchResponse, ApiError> {
        let wait = Duration::from_millis(u64::try_from(self.context.settings.max_wait_ms).unwrap_or(0));
        let timeout = self.context.admin.fetch_timeout(wait);
        let response = {
            let call = conn.call(request, version, timeout);
            tokio::pin!(call);
            loop {
                tokio::select! {
                    response = &mut call => break response?,
                    command = self.inbox.recv(), if !self.stopping => self.apply(command),
                }
            }
        };
        let observer = self.context.admin.observer();
        observer.note_throttled_response(response.throttle_time_ms);

        self.conn = Some(conn);
        Ok(response)
    }

    /// Passes the acquired records of a response to the consumer.
    async fn deliver(&mut self, response: ShareFetchResponse) -> Result<(), ApiError> {
        let mut batches = VecDeque::new();
        for topic in response.responses {
            for data in topic.partitions {
                let is_same_partition = |known: &&TopicIdPartition| {
                    known.topic_id == topic.topic_id && known.partition.partition == data.partition_index
                };
                let Some(topic_partition) = self.topic_partitions.iter().find(is_same_partition).cloned() else {
                    // The driver has removed the partition, for example while the fetch was in flight.
                    continue;
                };
                batches.extend(self.to_batch(topic_partition, data)?);
            }
        }

        for batch in batches {
            self.unacknowledged += batch.acquired_within(&ALL_OFFSETS).count();
            // Fails only if the consumer is closing. The end of the session then releases the records.
            let _ = self.context.batches.send(Ok(batch)).await;
        }
        Ok(())
    }

    /// Returns `None` if no records were acquired in the partition. A retriable error of the partition also returns
    /// `None`, and asks the driver to look up the leaders again.
    fn to_batch(&self, topic_partition: TopicIdPartition, data: PartitionData) -> Result<Option<ShareBatch>, ApiError> {
        match ErrorCode::from(data.error_code) {
            ErrorCode::NONE => {}
            code @ ErrorCode::TOPIC_AUTHORIZATION_FAILED => {
                let text = format!("Not authorized to access topics: [{}]", topic_partition.partition.topic);
                return Err(ApiError::with_text(code, text));
            }
            code if code.is_retriable() => {
                self.request_lookup();
                return Ok(None);
            }
            code => return Err(ApiError::new(code, data.error_message.map(|m| m.to_string()))),
        }

        let acquired: Vec<Acquired> = (data.acquired_records.iter())
            .map(|range| Acquired {
                first: range.first_offset,
                last: range.last_offset,
                delivery_count: range.delivery_count,
            })
            .collect();
        if acquired.is_empty() {
            return Ok(None);
        }
        let records = data.records.unwrap_or_default();
        let check_crcs = self.context.settings.check_crcs;
        Ok(Some(ShareBatch::new(
            self.context.leader,
            topic_partition,
            records,
            acquired,
            check_crcs,
        )))
    }
}
