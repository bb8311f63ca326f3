//! The broker's log directories: checks their owner and locks them while in use (Kafka: `MetaPropertiesEnsemble`,
//! `kafka-storage format`). New directories are formatted automatically.

use std::path::{Path, PathBuf};
use std::{fs, io};

use uuid::Uuid;

use crate::config::{BrokerConfig, key};
use crate::metadata::names::CLUSTER_METADATA;
use crate::metadata::topics::new_topic_id;
use crate::replica::manager::LogDir;
use kt_formats::log::log_dir::{
    DirLock, MetaProperties, PARTITION_METADATA_FILE, PartitionDir, mark_clean_shutdown, partition_dirs,
    take_clean_shutdown,
};

#[derive(Debug)]
pub(crate) struct Storage {
    node_id: i32,
    cluster_id: String,
    dirs: Vec<LogDir>,
    metadata_dir: PathBuf,
    metadata_directory_id: Uuid,
    _locks: Vec<DirLock>,
}

impl Storage {
    /// Locks the configured directories, formats new ones and removes leftovers of deleted partitions. An unusable
    /// directory goes offline as in Kafka (`LogManager.createAndValidateLogDirs`), unless it is the last one or holds
    /// the metadata. New directories belong to the cluster `new_cluster_id`, unless others already have one.
    ///
    /// # Errors
    /// Fails if a directory is in use or belongs to another cluster or node, or if none is usable.
    pub(crate) fn open(config: &BrokerConfig, new_cluster_id: &str) -> io::Result<Self> {
        let paths: Vec<PathBuf> = config.log_dirs().iter().map(PathBuf::from).collect();
        let metadata_dir = config
            .str(key!("metadata.log.dir"))
            .map_or_else(|| paths[0].clone(), PathBuf::from);
        let mut all = paths.clone();
        if !all.contains(&metadata_dir) {
            all.push(metadata_dir.clone());
        }
        let mut locks = Vec::new();
        let mut present = Vec::new();
        for path in &all {
            let opened = match lock_dir(path) {
                Ok((lock, meta)) => {
                    locks.push(lock);
                    Ok(meta)
                }
                Err(e) if e.kind() == io::ErrorKind::WouldBlock || *path == metadata_dir => return Err(e),
                Err(e) => Err(e.to_string()),
            };
            present.push(opened);
        }
        let known = present.iter().flatten().flatten().next();
        if known.is_none() && !metadata_dir.join(format!("{CLUSTER_METADATA}-0")).exists() {
            all.iter().try_for_each(|path| check_no_partitions(path))?;
        }
        let node_id = if config.is_set("node.id") || config.is_set("broker.id") {
            config.node_id()
        } else {
            known.map_or_else(|| config.node_id(), |m| m.node_id)
        };
        let cluster_id = known.map_or_else(|| new_cluster_id.to_owned(), |m| m.cluster_id.clone());
        let mut dirs = Vec::new();
        let mut metadata_directory_id = Uuid::nil();
        for (path, meta) in all.iter().zip(present) {
            let dir = match meta {
                Ok(meta) => prepare(path, meta, &cluster_id, node_id),
                Err(why) => Ok(LogDir::offline(path, why)),
            };
            let dir = match dir {
                Err(e) if e.kind() == io::ErrorKind::InvalidInput || *path == metadata_dir => return Err(e),
                Err(e) => LogDir::offline(path, e.to_string()),
                Ok(dir) => dir,
            };
            if *path == metadata_dir {
                metadata_directory_id = dir.id;
            }
            if paths.contains(path) {
                dirs.push(dir);
            }
        }
        if let Some(why) = dirs.iter().map(|dir| dir.failure.as_ref()).collect::<Option<Vec<_>>>() {
            return Err(io::Error::other(format!("no usable log directory: {why:?}")));
        }
        Ok(Self {
            node_id,
            cluster_id,
            dirs,
            metadata_dir,
            metadata_directory_id,
            _locks: locks,
        })
    }

    pub(crate) fn node_id(&self) -> i32 {
        self.node_id
    }

    pub(crate) fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    pub(crate) fn log_dirs(&self) -> &[LogDir] {
        &self.dirs
    }

    pub(crate) fn metadata_dir(&self) -> &Path {
        &self.metadata_dir
    }

    pub(crate) fn metadata_directory_id(&self) -> Uuid {
        self.metadata_directory_id
    }

    /// The epoch of the broker's last run, if that ended cleanly in all directories, and -1 otherwise.
    pub(crate) fn previous_epoch(&self) -> i64 {
        let mut epochs = self.dirs.iter().map(|d| d.previous_epoch);
        let first = epochs.next().flatten();
        first.filter(|_| epochs.all(|epoch| epoch == first)).unwrap_or(-1)
    }

    pub(crate) fn clean_shutdown(&self) -> bool {
        let mut online = self.dirs.iter().filter(|d| d.failure.is_none());
        online.all(|d| d.clean_shutdown)
    }

    /// Marks a clean shutdown, so that the next start need not check the logs of these directories.
    pub(crate) fn mark_clean(dirs: &[LogDir], broker_epoch: i64) -> io::Result<()> {
        dirs.iter().try_for_each(|d| mark_clean_shutdown(&d.path, broker_epoch))
    }
}

/// Locks a directory and reads its `meta.properties`, if it has one.
fn lock_dir(path: &Path) -> io::Result<(DirLock, Option<MetaProperties>)> {
    fs::create_dir_all(path).map_err(|e| with_path(path, &e))?;
    let lock = DirLock::acquire(path)?;
    Ok((lock, MetaProperties::read(path).map_err(io::Error::other)?))
}

/// Refuses a directory for a new cluster if it has partitions of another, which would count as those of deleted topics.
fn check_no_partitions(path: &Path) -> io::Result<()> {
    let found = partition_dirs(path).unwrap_or_default();
    let Some((_, first)) = found.iter().find(|(_, dir)| dir.join(PARTITION_METADATA_FILE).exists()) else {
        return Ok(());
    };
    let text = format!(
        "{} is a partition of another cluster, whose metadata is not here. Move it away, or use another directory",
        first.display()
    );
    Err(io::Error::new(io::ErrorKind::InvalidInput, text))
}

/// Formats a new directory or checks the owner of an old one, then removes leftovers.
fn prepare(path: &Path, meta: Option<MetaProperties>, cluster_id: &str, node_id: i32) -> io::Result<LogDir> {
    let meta = match meta {
        Some(meta) => meta,
        None => {
            let meta = MetaProperties {
                cluster_id: cluster_id.to_owned(),
                node_id,
                directory_id: new_topic_id(),
            };
            meta.write(path).map_err(|e| with_path(path, &e))?;
            meta
        }
    };
    check_owner(path, &meta, cluster_id, node_id)?;
    let previous_epoch = take_clean_shutdown(path).map_err(|e| with_path(path, &e))?;
    remove_leftovers(path).map_err(|e| with_path(path, &e))?;
    Ok(LogDir {
        path: path.to_owned(),
        id: meta.directory_id,
        clean_shutdown: previous_epoch.is_some(),
        previous_epoch,
        failure: None,
    })
}

fn check_owner(path: &Path, meta: &MetaProperties, cluster_id: &str, node_id: i32) -> io::Result<()> {
    let text = if meta.cluster_id != cluster_id {
        format!(
            "{} belongs to cluster {}, not {cluster_id}",
            path.display(),
            meta.cluster_id
        )
    } else if meta.node_id != node_id {
        format!("{} belongs to node {}, not {node_id}", path.display(), meta.node_id)
    } else {
        return Ok(());
    };
    Err(io::Error::new(io::ErrorKind::InvalidInput, text))
}

/// Adds the directory's path to an error.
fn with_path(path: &Path, e: &io::Error) -> io::Error {
    io::Error::new(
        e.kind(),
        format!("Error while using log directory {}: {e}", path.display()),
    )
}

fn remove_leftovers(path: &Path) -> io::Result<()> {
    for (kind, dir) in partition_dirs(path)? {
        if matches!(kind, PartitionDir::Delete(_)) {
            fs::remove_dir_all(dir)?;
        }
    }
    Ok(())
}
