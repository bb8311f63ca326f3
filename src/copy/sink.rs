//! Writes to a cluster or a backup in the same way.

use std::ops::Range;

use crate::error::Result;
use crate::inventory::Topic;
use crate::shape::{Piece, count};
use crate::{backup, cluster};

/// A partition to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct SourcePartition {
    /// The index of its topic in the inventory.
    pub topic: usize,
    pub number: i32,
}

/// Offsets of such a partition.
#[derive(Clone, Debug)]
pub(crate) struct Stretch {
    pub partition: SourcePartition,
    pub offsets: Range<i64>,
}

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
    pub from: SourcePartition,
    pub records: i64,
    pub bytes: usize,
    pub next: i64,
}

impl Written {
    pub fn of(from: SourcePartition, piece: &Piece) -> Self {
        Self {
            from,
            records: count(&piece.runs),
            bytes: piece.size(),
            next: piece.next,
        }
    }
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
    pub fn push(&mut self, from: SourcePartition, piece: Piece) -> Result<Vec<Written>> {
        match self {
            Self::Cluster(writer) => writer.push(from, piece),
            Self::Backup(writer) => writer.append(from, &piece).map(|written| vec![written]),
        }
    }

    /// Notes offsets that the source has deleted. Only a backup has a place for that.
    pub fn lose(&mut self, from: SourcePartition, offsets: Range<i64>) {
        if let Self::Backup(writer) = self {
            writer.lose(from, offsets);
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
