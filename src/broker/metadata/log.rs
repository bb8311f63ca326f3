//! `__cluster_metadata-0`: the log of the quorum and its snapshots (Kafka: `KafkaRaftLog`, `FileQuorumStateStore`,
//! KIP-595, KIP-630).

use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use bytes::Bytes;
use serde_json::{Value, json};
use uuid::Uuid;

use super::image::MetadataImage;
use super::names::CLUSTER_METADATA;
use super::quorum::{ControlRecord, Quorum};
use super::record::MetadataRecord;
use super::snapshot::{self, Snapshot};
use crate::config::{BrokerConfig, Key, key};
use crate::raft::{Election, LogEnd, ReplicaKey};
use crate::replica::truncation;
use kt_formats::TopicPartition;
use kt_formats::internal_topic::control::{ControlType, write_value};
use kt_formats::internal_topic::uuid_text;
use kt_formats::log::checkpoint::replace_file;
use kt_formats::log::log_dir::uuid_from_text;
use kt_formats::log::{AppendOrigin, LogConfig, OpenOptions, PartitionLog};
use kt_formats::record::{BatchOptions, Batches, RecordBatchBuilder};

/// The id of the metadata topic (Kafka: `Uuid.METADATA_TOPIC_ID`).
pub(crate) const TOPIC_ID: Uuid = Uuid::from_u128(1);

/// How much to read at a time during replay.
const REPLAY_BYTES: usize = 1 << 20;

const QUORUM_STATE: &str = "quorum-state";

/// Settings of the metadata log (Kafka: `MetadataLogConfig`).
#[derive(Debug, Clone, Copy)]
pub struct MetadataLogConfig {
    pub segment_bytes: u64,
    pub segment_ms: i64,
    /// A new snapshot is due after this many bytes of records.
    pub bytes_between_snapshots: u64,
    /// Limits the size of the log and its snapshots. Only records covered by a snapshot are deleted. -1 means no limit.
    pub retention_bytes: i64,
}

impl From<&BrokerConfig> for MetadataLogConfig {
    fn from(config: &BrokerConfig) -> Self {
        let bytes = |key: Key| u64::try_from(config.i64(key)).unwrap_or(u64::MAX);
        Self {
            segment_bytes: bytes(key!("metadata.log.segment.bytes")),
            segment_ms: config.i64(key!("metadata.log.segment.ms")),
            bytes_between_snapshots: bytes(key!("metadata.log.max.record.bytes.between.snapshots")),
            retention_bytes: config.i64(key!("metadata.max.retention.bytes")),
        }
    }
}

/// A batch of the log.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Entry {
    /// The offset after the last record.
    pub end_offset: i64,
    pub epoch: i32,
    /// Without control records.
    pub records: Vec<MetadataRecord>,
}

/// What the log contained when it was opened.
#[derive(Debug)]
pub(crate) struct Contents {
    /// The records of the newest snapshot.
    pub snapshot: Vec<MetadataRecord>,
    /// Where that snapshot ends.
    pub snapshot_end: LogEnd,
    /// The batches after it.
    pub entries: Vec<Entry>,
    pub election: Election,
}

/// How a follower may continue to copy the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Continuation {
    /// From its own end.
    Valid,
    /// From this point, after it has removed what comes later.
    Diverging(LogEnd),
    /// From the end of this snapshot.
    Snapshot(LogEnd),
}

#[derive(Debug)]
pub(crate) struct MetadataLog {
    log: PartitionLog,
    config: MetadataLogConfig,
    /// Newest first.
    snapshots: Vec<Snapshot>,
    /// The quorum after the record at each offset. Never empty. The first may come from a snapshot.
    quorums: Vec<(i64, Quorum)>,
    bytes_since_snapshot: u64,
    /// Whether the election state or a snapshot could not be written.
    has_failed: bool,
}

impl MetadataLog {
    /// Opens or creates the log below `log_dir`.
    pub(crate) fn open(
        log_dir: &Path,
        config: MetadataLogConfig,
        clean_shutdown: bool,
        now_ms: i64,
    ) -> io::Result<(Self, Contents)> {
        let tp = TopicPartition::new(CLUSTER_METADATA, 0);
        let dir = log_dir.join(tp.to_string());
        // The metadata has credentials, and passwords among the configs.
        kt_formats::files::create_dir_for_owner(&dir)?;
        let open = OpenOptions {
            clean_shutdown,
            recovery_point: 0,
            log_start_offset: 0,
            now_ms,
            ..OpenOptions::default()
        };
        let log_config = LogConfig {
            segment_bytes: config.segment_bytes,
            segment_ms: config.segment_ms,
            ..LogConfig::default()
        };
        let log = PartitionLog::open(&dir, tp, TOPIC_ID, Arc::new(log_config), open).map_err(io::Error::other)?;
        let mut opened = Self {
            log,
            config,
            snapshots: snapshot::list(&dir)?,
            quorums: vec![(-1, Quorum::default())],
            bytes_since_snapshot: 0,
            has_failed: false,
        };
        let (snapshot_end, snapshot) = opened.restore(now_ms)?;
        let entries = opened.replay(snapshot_end.offset)?;
        let stored = read_election(&dir);
        let contents = Contents {
            snapshot,
            snapshot_end,
            entries,
            election: if stored.epoch >= opened.end().epoch {
                stored
            } else {
                Election {
                    epoch: opened.end().epoch,
                    ..Election::default()
                }
            },
        };
        Ok((opened, contents))
    }

    /// Loads the newest readable snapshot. Returns its end, where replay starts, and its records.
    fn restore(&mut self, now_ms: i64) -> io::Result<(LogEnd, Vec<MetadataRecord>)> {
        for snapshot in &self.snapshots {
            // A snapshot that ends before the log starts leaves a gap. Without a snapshot the log must be complete.
            if snapshot.end_offset < self.log.log_start_offset() {
                break;
            }
            let Ok(content) = snapshot::read(&snapshot.path) else {
                continue;
            };
            if snapshot.end_offset > self.log.log_end_offset() {
                self.log
                    .truncate_fully_and_start_at(snapshot.end_offset, now_ms)
                    .map_err(io::Error::other)?;
            }
            self.quorums = vec![(snapshot.end_offset - 1, content.quorum)];
            let end = LogEnd {
                epoch: snapshot.epoch,
                offset: snapshot.end_offset,
            };
            // Those at offset 0 are only what the first leader will write to the log.
            let records = if end.offset == 0 { Vec::new() } else { content.records };
            return Ok((end, records));
        }
        match self.log.log_start_offset() {
            0 => Ok((LogEnd::default(), Vec::new())),
            start => Err(io::Error::other(format!(
                "{CLUSTER_METADATA} starts at offset {start}, but no snapshot of the records before it can be read"
            ))),
        }
    }

    /// Reads the batches from `offset` on.
    fn replay(&mut self, mut offset: i64) -> io::Result<Vec<Entry>> {
        let end = self.log.log_end_offset();
        let mut entries = Vec::new();
        while offset < end {
            let data = self
                .log
                .read(offset, REPLAY_BYTES, end, true)
                .map_err(io::Error::other)?;
            let found = self.decode(&data.records()?, offset)?;
            match found.last() {
                Some(last) => offset = last.end_offset,
                None => {
                    let text = format!("{CLUSTER_METADATA} has no batch at offset {offset}");
                    return Err(io::Error::other(text));
                }
            }
            entries.extend(found);
        }
        Ok(entries)
    }

    /// Decodes batches, without the records before `from`. Their control records take effect immediately.
    fn decode(&mut self, bytes: &[u8], from: i64) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        for batch in Batches::new(bytes) {
            let batch = batch.map_err(io::Error::other)?;
            self.bytes_since_snapshot += batch.bytes().len() as u64;
            let mut entry = Entry {
                end_offset: batch.header.last_offset() + 1,
                epoch: batch.header.partition_leader_epoch,
                records: Vec::new(),
            };
            let mut records = batch.records().map_err(io::Error::other)?;
            while let Some(record) = records.next() {
                let record = record.map_err(io::Error::other)?;
                if batch.header.is_control() {
                    let kind = ControlType::from_key(record.key.unwrap_or_default());
                    self.apply_control(record.offset, kind, record.value.unwrap_or_default());
                } else if let Some(value) = record.value
                    && record.offset >= from
                {
                    entry
                        .records
                        .push(MetadataRecord::decode(value).map_err(io::Error::other)?);
                }
            }
            entries.push(entry);
        }
        Ok(entries)
    }

    fn apply_control(&mut self, offset: i64, kind: ControlType, value: &[u8]) {
        if matches!(kind, ControlType::KRaftVersion | ControlType::KRaftVoters) {
            let mut quorum = self.quorum().clone();
            quorum.apply(kind, value);
            self.quorums.push((offset, quorum));
        }
    }

    /// The quorum as of the last record, committed or not.
    pub(crate) fn quorum(&self) -> &Quorum {
        &self.quorums[self.quorums.len() - 1].1
    }

    /// The offset of the record that last changed the quorum, -1 if there is none in the log.
    pub(crate) fn quorum_offset(&self) -> i64 {
        self.quorums[self.quorums.len() - 1].0
    }

    pub(crate) fn end(&self) -> LogEnd {
        let epoch = self.log.latest_epoch().or(self.snapshots.first().map(|s| s.epoch));
        LogEnd {
            epoch: epoch.unwrap_or(0),
            offset: self.log.log_end_offset(),
        }
    }

    /// Appends records as one batch. After a crash either all of them exist or none.
    pub(crate) fn append(&mut self, records: &[MetadataRecord], epoch: i32, now_ms: i64) -> io::Result<()> {
        let mut batch = self.batch(epoch, false);
        for record in records {
            batch.append(now_ms, None, Some(&record.encode().map_err(io::Error::other)?));
        }
        self.append_batch(batch.build(), epoch, now_ms)
    }

    /// Appends control records as one batch.
    pub(crate) fn append_control(&mut self, records: &[ControlRecord], epoch: i32, now_ms: i64) -> io::Result<()> {
        let mut batch = self.batch(epoch, true);
        let first = self.log.log_end_offset();
        let mut values = Vec::with_capacity(records.len());
        for (kind, record) in records {
            let value = write_value(&**record).map_err(io::Error::other)?;
            batch.append(now_ms, Some(&kind.key()), Some(&value));
            values.push((*kind, value));
        }
        self.append_batch(batch.build(), epoch, now_ms)?;
        for (offset, (kind, value)) in (first..).zip(values) {
            self.apply_control(offset, kind, &value);
        }
        Ok(())
    }

    /// Starts a batch at the end of the log. In a Raft log the leader sets the offsets and the epoch itself.
    fn batch(&self, epoch: i32, control: bool) -> RecordBatchBuilder {
        RecordBatchBuilder::new(BatchOptions {
            base_offset: self.log.log_end_offset(),
            partition_leader_epoch: epoch,
            control,
            ..BatchOptions::default()
        })
    }

    fn append_batch(&mut self, batch: Bytes, epoch: i32, now_ms: i64) -> io::Result<()> {
        let appended = self
            .log
            .append_as_leader(batch, epoch, AppendOrigin::RaftLeader, now_ms)
            .map_err(io::Error::other)?;
        self.bytes_since_snapshot += appended.bytes as u64;
        Ok(())
    }

    /// Appends batches from the leader and returns them decoded.
    pub(crate) fn append_as_follower(&mut self, records: &Bytes, now_ms: i64) -> io::Result<Vec<Entry>> {
        let from = self.log.log_end_offset();
        self.log.append_as_follower(records, now_ms).map_err(io::Error::other)?;
        let end = self.log.log_end_offset();
        // The leader may have sent only part of the last batch, which the log then leaves out.
        let mut complete = 0;
        for batch in Batches::new(records) {
            match batch {
                Ok(batch) if batch.header.last_offset() < end => complete += batch.bytes().len(),
                _ => break,
            }
        }
        self.decode(&records[..complete], from)
    }

    /// Removes what the leader does not have. Returns the new end offset.
    pub(crate) fn truncate(&mut self, leader_end: LogEnd, now_ms: i64) -> io::Result<i64> {
        let offset = truncation::offset(&self.log, leader_end.epoch, leader_end.offset);
        self.log.truncate_to(offset, now_ms).map_err(io::Error::other)?;
        while self.quorums.len() > 1 && self.quorums.last().is_some_and(|(at, _)| *at >= offset) {
            self.quorums.pop();
        }
        Ok(offset)
    }

    pub(crate) fn set_high_watermark(&mut self, offset: i64) {
        self.log.set_high_watermark(offset);
    }

    /// Returns batches for a follower.
    pub(crate) fn read(&self, offset: i64, max_bytes: usize) -> io::Result<Bytes> {
        let end = self.log.log_end_offset();
        if offset >= end {
            return Ok(Bytes::new());
        }
        let data = self.log.read(offset, max_bytes, end, true).map_err(io::Error::other)?;
        data.records()
    }

    /// Decides how a follower whose log ends at `follower` continues (Kafka: `ReplicatedLog.validateOffsetAndEpoch`).
    pub(crate) fn continuation(&self, follower: LogEnd) -> Continuation {
        let start = self.log.log_start_offset();
        let newest = self.snapshots.first().filter(|s| s.end_offset > 0);
        // Snapshots from before the start of the log do not count.
        let oldest = self
            .snapshots
            .iter()
            .rfind(|s| s.end_offset > 0 && s.end_offset >= start);
        let id = |s: &Snapshot| LogEnd {
            epoch: s.epoch,
            offset: s.end_offset,
        };
        if let (Some(newest), 0) = (newest, follower.offset) {
            return Continuation::Snapshot(id(newest));
        }
        if follower == LogEnd::default() && start == 0 {
            return Continuation::Valid;
        }
        if let (Some(newest), Some(oldest)) = (newest, oldest)
            && (follower.offset < start
                || follower.offset == start && follower.epoch != oldest.epoch
                // The log no longer shows where earlier epochs ended.
                || follower.epoch < oldest.epoch)
        {
            return Continuation::Snapshot(id(newest));
        }
        if let Some(snapshot) = self.snapshots.iter().find(|s| id(s) == follower)
            && snapshot.end_offset >= start
        {
            return Continuation::Valid;
        }
        let (epoch, offset) = self.log.epoch_end_offset(follower.epoch);
        if epoch == follower.epoch && offset >= follower.offset {
            return Continuation::Valid;
        }
        Continuation::Diverging(LogEnd {
            epoch: epoch.max(0),
            offset: offset.max(start),
        })
    }

    #[cfg(test)]
    pub(crate) fn start_offset(&self) -> i64 {
        self.log.log_start_offset()
    }

    /// Whether enough has been written since the last snapshot.
    pub(crate) fn is_snapshot_due(&self) -> bool {
        self.bytes_since_snapshot >= self.config.bytes_between_snapshots
    }

    /// Makes a snapshot of `image`, which must include exactly the records before `end`. Then deletes old snapshots and
    /// the part of the log they cover.
    pub(crate) fn snapshot(&mut self, image: &MetadataImage, end: LogEnd, now_ms: i64) -> io::Result<()> {
        // The log must be on disk before a snapshot claims to cover it.
        self.log.flush(now_ms).map_err(io::Error::other)?;
        let quorum = self.quorums.iter().rev().find(|(at, _)| *at < end.offset);
        let quorum = quorum.map_or_else(|| self.quorums[0].1.clone(), |(_, quorum)| quorum.clone());
        let records = snapshot::records(image);
        let new_snapshot = snapshot::write(self.log.dir(), (end.offset, end.epoch), &quorum, &records, now_ms)?;
        self.snapshots.insert(0, new_snapshot);
        self.bytes_since_snapshot = 0;
        self.clean(now_ms)
    }

    /// Applies `metadata.max.retention.bytes`: deletes the oldest snapshots, but never the last one, and the log
    /// segments before the oldest remaining one.
    fn clean(&mut self, now_ms: i64) -> io::Result<()> {
        let Ok(limit) = u64::try_from(self.config.retention_bytes) else {
            return Ok(());
        };
        let size_of = |s: &Snapshot| fs::metadata(&s.path).map_or(0, |m| m.len());
        let mut size = self.log.size_bytes() + self.snapshots.iter().map(size_of).sum::<u64>();
        while size > limit && self.snapshots.len() > 1 {
            let Some(oldest) = self.snapshots.pop() else { break };
            size -= size_of(&oldest);
            fs::remove_file(&oldest.path)?;
            if let Some(next) = self.snapshots.last() {
                let before = self.log.size_bytes();
                self.log.advance_log_start(next.end_offset).map_err(io::Error::other)?;
                self.log.delete_old_segments(now_ms).map_err(io::Error::other)?;
                size -= before - self.log.size_bytes();
            }
        }
        Ok(())
    }

    /// Returns a part of a snapshot and the snapshot's size, or `None` if there is no such snapshot.
    pub(crate) fn read_snapshot(
        &self,
        id: LogEnd,
        position: u64,
        max_bytes: usize,
    ) -> io::Result<Option<(Bytes, u64)>> {
        let is_wanted = |s: &&Snapshot| (s.end_offset, s.epoch) == (id.offset, id.epoch) && id.offset > 0;
        let Some(snapshot) = self.snapshots.iter().find(is_wanted) else {
            return Ok(None);
        };
        snapshot::read_part(&snapshot.path, position, max_bytes).map(Some)
    }

    /// Replaces the log with a snapshot from the leader. Returns the snapshot's records.
    pub(crate) fn install_snapshot(
        &mut self,
        id: LogEnd,
        bytes: &[u8],
        now_ms: i64,
    ) -> io::Result<Vec<MetadataRecord>> {
        let installed = snapshot::install(self.log.dir(), (id.offset, id.epoch), bytes);
        self.has_failed |= installed.is_err();
        let installed = installed?;
        let content = snapshot::read(&installed.path)?;
        self.log
            .truncate_fully_and_start_at(id.offset, now_ms)
            .map_err(io::Error::other)?;
        self.snapshots.retain(|s| s.end_offset < id.offset);
        self.snapshots.insert(0, installed);
        self.quorums = vec![(id.offset - 1, content.quorum)];
        self.bytes_since_snapshot = 0;
        Ok(content.records)
    }

    /// Stores who leads and whom this node voted for. A static quorum also lists its voters.
    pub(crate) fn store_election(&mut self, election: &Election, voters: &[i32]) -> io::Result<()> {
        let leader_id = election.leader_id.unwrap_or(-1);
        let voted_id = election.voted.map_or(-1, |voted| voted.id);
        let dir = self.log.dir();
        let state = if self.quorum().version() > 0 || read_state(dir)["data_version"] == 1 {
            let voted = election.voted.map_or(Uuid::nil(), |voted| voted.directory_id);
            json!({"leaderId": leader_id, "leaderEpoch": election.epoch, "votedId": voted_id,
                "votedDirectoryId": uuid_text(voted.as_bytes()), "data_version": 1})
        } else {
            let voters: Vec<_> = voters.iter().map(|id| json!({"voterId": id})).collect();
            json!({"clusterId": "", "leaderId": leader_id, "leaderEpoch": election.epoch, "votedId": voted_id,
                "appliedOffset": 0, "currentVoters": voters, "data_version": 0})
        };
        let stored = replace_file(&dir.join(QUORUM_STATE), state.to_string().as_bytes(), true);
        self.has_failed |= stored.is_err();
        stored
    }

    /// Whether a write that the quorum relies on has failed.
    pub(crate) fn has_failed(&self) -> bool {
        self.has_failed || self.log.failure().is_some()
    }

    pub(crate) fn close(self) -> io::Result<()> {
        self.log.close(true).map_err(io::Error::other)
    }
}

fn read_state(dir: &Path) -> Value {
    let text = fs::read(dir.join(QUORUM_STATE)).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

/// The ids of the voters in the last run of the node in `log_dir`. Empty unless its quorum is static.
pub(crate) fn stored_voters(log_dir: &Path) -> Vec<i64> {
    let state = read_state(&log_dir.join(format!("{CLUSTER_METADATA}-0")));
    let voters = state["currentVoters"].as_array().into_iter().flatten();
    voters.filter_map(|voter| voter["voterId"].as_i64()).collect()
}

/// Reads the `quorum-state` of the last run.
fn read_election(dir: &Path) -> Election {
    let state = read_state(dir);
    let id = |name: &str| {
        let id = state[name].as_i64().and_then(|id| i32::try_from(id).ok());
        id.filter(|id| *id >= 0)
    };
    let directory_id = state["votedDirectoryId"].as_str().and_then(uuid_from_text);
    Election {
        epoch: id("leaderEpoch").unwrap_or(0),
        leader_id: id("leaderId"),
        voted: id("votedId").map(|id| ReplicaKey {
            id,
            directory_id: directory_id.unwrap_or_default(),
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn followers_continue_after_the_snapshot_that_their_leader_was_restarted_with() {
        let config = MetadataLogConfig {
            segment_bytes: 1 << 20,
            segment_ms: i64::MAX,
            bytes_between_snapshots: u64::MAX,
            retention_bytes: -1,
        };
        let dir = tempfile::tempdir().unwrap();
        let (mut log, _) = MetadataLog::open(dir.path(), config, false, 0).unwrap();
        let record = MetadataRecord::Topic {
            name: "t".to_owned(),
            topic_id: Uuid::from_u128(7),
        };
        log.append(&[record], 1, 0).unwrap();
        let image = MetadataImage::default();
        log.snapshot(&image, LogEnd { epoch: 1, offset: 1 }, 0).unwrap();

        let end = LogEnd { epoch: 4, offset: 34 };
        let bytes = snapshot::bytes(end.epoch, &Quorum::default(), &snapshot::records(&image), 0).unwrap();
        log.install_snapshot(end, &bytes, 0).unwrap();
        assert_eq!(log.continuation(end), Continuation::Valid);
    }
}
