//! Chooses the log directories of replicas (Kafka: `LogManager.getOrCreateLog`, `nextLogDirs`, KIP-858).

use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_formats::files;
use uuid::Uuid;

use super::{Partition, ReplicaManager};
use crate::config::BrokerConfig;
use crate::metadata::MetadataImage;
use crate::metadata::RequestError;
use kt_formats::TopicPartition;
use kt_formats::log::{PartitionLog, log_dir};
use kt_formats::wire::ErrorCode;

/// Chooses directories for the replicas of one metadata change.
#[derive(Debug)]
pub(super) struct Placement<'a> {
    manager: &'a ReplicaManager,
    config: &'a BrokerConfig,
    /// Number of partitions in each directory, including those placed by this change. Counted when the first new
    /// replica is placed.
    counts: Option<Vec<usize>>,
}

impl<'a> Placement<'a> {
    pub fn new(manager: &'a ReplicaManager, config: &'a BrokerConfig) -> Self {
        Self {
            manager,
            config,
            counts: None,
        }
    }

    /// Returns the index in the manager's `dirs` of the directory that has the files, else of the one in the metadata,
    /// else of the one with the fewest partitions. The files come first because a broker may stop after moving a
    /// replica and before reporting the move.
    pub fn choose_dir(&mut self, tp: &TopicPartition, topic_id: Uuid, assigned: Option<usize>) -> usize {
        let dirs = self.manager.dirs();
        if dirs.len() == 1 {
            return 0;
        }
        let path = |at: usize| dirs[at].path.join(tp.to_string());
        let has_files = |at: &usize| {
            let id = log_dir::read_partition_metadata(&path(*at));
            let is_own = path(*at).is_dir() && !log_dir::is_foreign(&path(*at));
            is_own && id.is_ok_and(|id| id.is_none_or(|id| id == topic_id))
        };
        let found: Vec<usize> = (0..dirs.len())
            .filter(|at| self.manager.is_online(*at))
            .filter(has_files)
            .collect();
        let kept = assigned.filter(|at| found.contains(at)).or(found.first().copied());
        // If two directories have it, the broker stopped while one copy was replacing the other.
        for at in found.iter().filter(|at| Some(**at) != kept) {
            discard_dir(path(*at), tp);
        }
        let at = kept.or(assigned).unwrap_or_else(|| self.emptiest());
        if let Some(counts) = &mut self.counts {
            counts[at] += 1;
        }
        at
    }

    fn emptiest(&mut self) -> usize {
        let manager = self.manager;
        let count = || manager.health().iter().map(|dir| dir.partition_count()).collect();
        let counts = self.counts.get_or_insert_with(count);
        let is_online = |at: &usize| manager.is_online(*at);
        let accepts_more = |at: &usize| is_online(at) && !self.config.is_cordoned(&manager.dirs()[*at].path);
        let all = 0..counts.len();
        let pick = all.clone().filter(accepts_more).min_by_key(|at| counts[*at]);
        pick.or_else(|| all.filter(is_online).min_by_key(|at| counts[*at]))
            .unwrap_or(0)
    }
}

/// Refuses to use a directory with other people's files for a partition, because deleting the topic would delete them.
pub(super) fn check_not_foreign(path: &Path, code: ErrorCode) -> Result<(), RequestError> {
    if !log_dir::is_foreign(path) {
        return Ok(());
    }
    let why = "contains files that are not those of a partition. Move it, or choose another name for the topic.";
    Err(RequestError::new(
        code,
        format!("The directory {} {why}", path.display()),
    ))
}

fn is_device(name: &str) -> bool {
    matches!(
        name.to_ascii_lowercase().as_bytes(),
        b"aux" | b"con" | b"nul" | b"prn" | [b'c', b'o', b'm', b'1'..=b'9'] | [b'l', b'p', b't', b'1'..=b'9']
    )
}

/// Refuses a directory that is there under a name in another case. It would be taken for a stray one, and its topic would lose it.
pub(super) fn check_spelling(path: &Path) -> Result<(), RequestError> {
    let real = path
        .exists()
        .then(|| path.canonicalize().ok())
        .flatten()
        .unwrap_or_default();
    match real.file_name().zip(path.file_name()) {
        Some((real, wanted)) if real != wanted && real.eq_ignore_ascii_case(wanted) => Err(RequestError::new(
            ErrorCode::KAFKA_STORAGE_ERROR,
            format!(
                "This file system ignores case, and takes {} for {}.",
                path.display(),
                real.display()
            ),
        )),
        _ => Ok(()),
    }
}

/// Renames a directory to mark it as belonging to no topic (Kafka: stray partitions), and returns the new path.
pub(super) fn rename_to_stray(path: &Path, tp: &TopicPartition) -> io::Result<PathBuf> {
    let renamed = path.with_file_name(log_dir::stray_dir_name(tp));
    std::fs::rename(path, &renamed)?;
    Ok(renamed)
}

/// Renames a directory to mark it as deleted, and removes it in the background or at the next start.
pub(super) fn discard_dir(path: PathBuf, tp: &TopicPartition) {
    let renamed = path.with_file_name(log_dir::delete_dir_name(tp));
    if std::fs::rename(&path, &renamed).is_ok() {
        std::thread::spawn(move || std::fs::remove_dir_all(renamed));
    }
}

impl ReplicaManager {
    /// Refuses a topic whose directories the file system would take for those of another topic, or for a device.
    pub(crate) fn check_topic_name(&self, image: &MetadataImage, topic: &str) -> Result<(), RequestError> {
        let refuse = |why: String| {
            Err(RequestError::new(
                ErrorCode::INVALID_TOPIC_EXCEPTION,
                format!("Topic '{topic}' {why}"),
            ))
        };
        if cfg!(windows) && topic.split_once('.').is_some_and(|(start, _)| is_device(start)) {
            return refuse("begins with a reserved Windows device name.".to_owned());
        }
        if self
            .dirs()
            .iter()
            .any(|dir| files::ignores_case(&dir.path, "meta.properties"))
            && let Some(other) = image.topics.keys().find(|other| other.eq_ignore_ascii_case(topic))
        {
            return refuse(format!(
                "collides with existing topic: {other}, because this file system ignores case."
            ));
        }
        Ok(())
    }

    /// Refuses new partitions whose directories here would be other people's.
    pub(crate) fn check_dir_names(&self, topic: &str, partitions: Range<i32>) -> Result<(), RequestError> {
        for partition in partitions {
            for dir in self.dirs() {
                check_not_foreign(
                    &dir.path.join(format!("{topic}-{partition}")),
                    ErrorCode::POLICY_VIOLATION,
                )?;
            }
        }
        Ok(())
    }

    /// Returns the index in `dirs` of a partition's directory.
    pub(super) fn dir_index(&self, partition: &Partition) -> Option<usize> {
        let health = partition.health();
        self.health().iter().position(|other| Arc::ptr_eq(other, &health))
    }

    /// Returns all partitions here, with the ids of their directories.
    pub(crate) fn placements(&self) -> Vec<(Arc<Partition>, Uuid)> {
        let placed = |partition: Arc<Partition>| {
            let dir = self.dirs()[self.dir_index(&partition)?].id;
            Some((partition, dir))
        };
        self.partitions().into_iter().filter_map(placed).collect()
    }
}

/// Deletes a log in the background, or at the next start if the broker stops before that.
pub(super) fn discard(log: PartitionLog) {
    if let Ok(dir) = log.mark_deleted() {
        std::thread::spawn(move || std::fs::remove_dir_all(dir));
    }
}
