//! Writes to a cluster or a backup in the same way.

use std::ops::Range;

use crate::inventory::Topic;
use crate::shape::Piece;
use crate::{Result, backup, cluster};

/// A partition to copy: the index of its topic, and its number.
pub(crate) type Lane = (usize, i32);

/// How far an earlier run has come in a partition of the source.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Earlier {
    pub topic_id: uuid::Uuid,
    pub next: i64,
    /// The end that it set out for.
    pub goal: i64,
}

/// Records that the target has now.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Written {
    pub lane: Lane,
    pub records: i64,
    pub bytes: usize,
    pub next: i64,
}

pub(crate) enum Sink {
    Cluster(Box<cluster::Writer>),
    Backup(Box<backup::Writer>),
}

impl Sink {
    pub fn has_room(&self) -> bool {
        match self {
            Self::Cluster(writer) => writer.has_room(),
            Self::Backup(_) => true,
        }
    }

    pub fn is_busy(&self) -> bool {
        matches!(self, Self::Cluster(writer) if writer.is_busy())
    }

    /// Returns what is written at once.
    pub fn push(&mut self, lane: Lane, piece: Piece) -> Result<Option<Written>> {
        match self {
            Self::Cluster(writer) => {
                writer.push(lane, piece);
                Ok(None)
            }
            Self::Backup(writer) => writer.append(lane, &piece).map(Some),
        }
    }

    /// Notes offsets that the source has deleted. Only a backup has a place for that.
    pub fn lose(&mut self, lane: Lane, offsets: Range<i64>) {
        if let Self::Backup(writer) = self {
            writer.lose(lane, offsets);
        }
    }

    /// Works on what was pushed. Cancel safe.
    pub async fn step(&mut self) -> Result<Vec<Written>> {
        match self {
            Self::Cluster(writer) => writer.step().await,
            Self::Backup(_) => Ok(Vec::new()),
        }
    }

    /// Forgets what has not been sent yet.
    pub fn drop_queued(&mut self) {
        if let Self::Cluster(writer) = self {
            writer.drop_queued();
        }
    }

    /// Nothing is pushed after this.
    pub fn close(&mut self) -> Result {
        match self {
            Self::Cluster(writer) => writer.close(),
            Self::Backup(_) => Ok(()),
        }
    }

    /// Stores how far the copy has come, and the groups of `topics`. Returns the groups that had to be left out.
    pub async fn checkpoint(&mut self, topics: &[Topic]) -> Result<Vec<String>> {
        match self {
            Self::Cluster(writer) => writer.checkpoint(topics).await,
            Self::Backup(writer) => writer.checkpoint(topics).map(|()| Vec::new()),
        }
    }
}
