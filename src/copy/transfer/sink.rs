//! Writes to a cluster or a backup in the same way.

use std::ops::Range;

use kt_formats::TopicPartition;

use crate::accounting::account::Account;
use crate::error::Result;
use crate::inventory::Topic;
use crate::transfer::shape::{Piece, count};
use crate::{backup, cluster};

/// A partition to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct SourcePartition {
    /// The index of its topic in the inventory.
    pub topic: usize,
    pub number: i32,
}

impl SourcePartition {
    pub fn all(topics: &[Topic]) -> impl Iterator<Item = Self> + use<'_> {
        (0..topics.len()).flat_map(|topic| Self::of_topic(topics, topic))
    }

    pub fn of_topic(topics: &[Topic], topic: usize) -> impl Iterator<Item = Self> + use<> {
        (0..)
            .take(topics[topic].partitions.len())
            .map(move |number| Self { topic, number })
    }

    /// `topics` are those of the source, or their copies in the same order.
    pub fn named(self, topics: &[Topic]) -> TopicPartition {
        TopicPartition::new(topics[self.topic].name.as_str(), self.number)
    }

    /// Empty if that side lacks the partition.
    pub fn offsets(self, topics: &[Topic]) -> Range<i64> {
        topics[self.topic]
            .partitions
            .get(self.number as usize)
            .cloned()
            .unwrap_or_default()
    }
}

/// Offsets of such a partition.
#[derive(Clone, Debug)]
pub(crate) struct OffsetRange {
    pub partition: SourcePartition,
    pub offsets: Range<i64>,
}

/// How far an earlier run has come in a partition of the source.
#[derive(Clone, Debug)]
pub(crate) struct Earlier {
    pub topic_id: uuid::Uuid,
    pub next: i64,
    pub account: Account,
}

/// Records that the target has now.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Written {
    pub from: SourcePartition,
    pub records: i64,
    pub bytes: usize,
    /// The newest among them.
    pub timestamp: Option<i64>,
    pub next: i64,
}

impl Written {
    pub fn of(from: SourcePartition, piece: &Piece) -> Self {
        Self {
            from,
            records: count(&piece.runs),
            bytes: piece.size(),
            timestamp: piece.timestamp(),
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
            Self::Backup(writer) => writer.has_room(),
        }
    }

    pub fn is_busy(&self) -> bool {
        match self {
            Self::Cluster(writer) => writer.is_busy(),
            Self::Backup(writer) => writer.is_busy(),
        }
    }

    /// Returns what is written at once. In a backup, that counts from the next checkpoint on.
    pub fn push(&mut self, from: SourcePartition, piece: Piece) -> Result<Vec<Written>> {
        match self {
            Self::Cluster(writer) => writer.push(from, piece),
            Self::Backup(writer) => writer.append(from, &piece).map(|written| vec![written]),
        }
    }

    pub fn note(&mut self, from: SourcePartition, account: Account) -> Result {
        match self {
            Self::Cluster(writer) => writer.note(from, account)?,
            Self::Backup(writer) => writer.note(from, account),
        }
        Ok(())
    }

    /// Works on what was pushed. Cancel safe.
    pub async fn step(&mut self) -> Result<Vec<Written>> {
        match self {
            Self::Cluster(writer) => writer.step().await,
            Self::Backup(writer) => writer.step().await.map(|()| Vec::new()),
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
}
