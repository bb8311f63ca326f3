//! A consumer that is a member of a consumer group.

use std::collections::HashMap;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use kt_formats::TopicPartition;

use super::background::Background;
use super::catalog::Catalog;
use super::chunk::Chunk;
use super::event::{Assignment, Event};
use super::ledger::{Coverage, Position};
use super::polling::Consumer;
use super::settings::{LOOK_INTERVAL, Policy, Settings};
use super::topics::Topics;
use crate::error::ApiError;
use crate::librdkafka::membership::{self, Member, Rules};
use crate::props::Properties;

#[derive(Clone, Copy, Debug)]
pub struct GroupSettings {
    /// Nobody else reads in the group, so positions outlast rebalances without commits.
    pub is_private: bool,
    /// Whether a partition without a committed offset gets one even if nothing is read, as with Java's consumer.
    pub commits_starts: bool,
}

impl Default for GroupSettings {
    fn default() -> Self {
        Self {
            is_private: false,
            commits_starts: true,
        }
    }
}

/// The records that a caller has passed on, but that have not reached their reader yet.
#[doc(hidden)]
pub trait Unprocessed: std::fmt::Debug + Send + Sync {
    fn first_offsets(&self) -> HashMap<TopicPartition, i64>;
}

/// Has librdkafka notice new partitions as soon as a consumer does.
pub(super) fn look_often(props: &mut Properties) {
    props.set_default("metadata.max.age.ms", LOOK_INTERVAL.as_millis().to_string());
}

/// The caller's turn with a consumer's records. Rebalances wait until it is dropped, so they commit all that it has
/// processed. Without a group, it does nothing.
#[derive(Debug)]
pub struct Turn<'a> {
    consumer: &'a Consumer,
    held: Option<membership::Turn<'a>>,
}

impl Turn<'_> {
    /// Whether a rebalance is waiting. The caller should then note how far it has come, and drop this.
    pub fn is_over(&self) -> bool {
        self.held.as_ref().is_some_and(membership::Turn::is_over)
    }

    /// Notes that the records of a chunk have been processed up to an offset, which is then committed in due time. It is
    /// never committed for a later topic of the same name.
    pub fn advance(&self, chunk: &Chunk, next: i64) {
        if let Some(member) = &self.consumer.member {
            let position = membership::Position {
                offset: next,
                leader_epoch: chunk.fetched.leader_epoch_at(next - 1),
                incarnation: chunk.incarnation,
            };
            member.advance(chunk.partition(), position);
        }
    }

    /// Like [`Turn::advance`], for an offset of the topic as it is now.
    pub fn set_position(&self, partition: &TopicPartition, offset: i64) {
        if let Some(member) = &self.consumer.member {
            let catalog = || self.consumer.background.shared.catalog();
            let incarnation = catalog().incarnation(&partition.topic);
            member.advance(partition, membership::Position::at(offset, incarnation));
        }
    }
}

impl Consumer {
    /// Joins the group `group.id`, and reads what that assigns of some topics.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting or a topic's name.
    pub fn in_group(settings: Settings, topics: &[Topics], group: GroupSettings) -> Result<Self, ApiError> {
        let (mut props, mut catalog) = (settings.connect.props.clone(), Catalog::default());
        let (mut names, mut pattern) = (Vec::new(), None);
        for topics in topics {
            match topics {
                Topics::Named(name) => {
                    catalog.incarnation(&name.as_str().into());
                    names.push(name.as_str());
                }
                Topics::Matching(matching) => pattern = Some(matching.clone()),
            }
        }
        if pattern.is_some() {
            // Otherwise a topic that is deleted would come back.
            props.set("allow.auto.create.topics", "false");
        }
        if settings.policy == Policy::SkipNothing {
            look_often(&mut props);
        }
        let (fallback, policy) = (settings.fetch.reset, settings.policy);
        let background = Background::start(settings, catalog, pattern)?;
        let rules = Rules {
            fallback,
            policy,
            group,
            consumer: Some(background.shared.clone()),
        };
        let member = Member::join_with(&props, &names, rules)?;
        // librdkafka's own patterns have another syntax than Java's.
        let subscribe = member.subscriber();
        let subscriber = move |names: &[Arc<str>]| subscribe(&Vec::from_iter(names.iter().map(|name| &**name)));
        let _ = background.shared.subscriber.set(Box::new(subscriber));

        let mut consumer = Self::new(background, Coverage::Group);
        consumer.watch = Some(consumer.background.watch(true));
        consumer.member = Some(member);
        Ok(consumer)
    }

    pub(super) fn poll_group(&mut self, context: &mut Context<'_>) -> Poll<Result<Event, ApiError>> {
        let Some(member) = &mut self.member else {
            return Poll::Pending;
        };
        let stopped = || Err(ApiError::kafka("The group's thread has stopped."));
        let assigned = ready!(member.poll_assignment(context)).unwrap_or_else(stopped);
        self.reading = None;
        self.ledger.positions.clear();
        let mut assignments = Vec::new();
        for own in assigned? {
            let position = Position {
                incarnation: own.incarnation,
                next: own.start,
                leader_epoch: own.leader_epoch,
                end: None,
            };
            self.ledger.positions.insert(own.partition.clone(), position);
            assignments.push(Assignment::new(own.partition, own.start));
        }
        Poll::Ready(Ok(Event::Assigned(assignments)))
    }

    /// Whether this is a member of a group that can go on. After an error of the group, it has to be replaced.
    pub fn is_member(&self) -> bool {
        self.member.as_ref().is_some_and(Member::is_alive)
    }

    /// Whether positions are committed without being asked (`enable.auto.commit`).
    pub fn commits(&self) -> bool {
        self.member.as_ref().is_some_and(Member::commits)
    }

    /// Keeps the periodic commits before these records. A rebalance still commits them, or the next owner would repeat
    /// them.
    #[doc(hidden)]
    pub fn hold_back(&self, unprocessed: Arc<dyn Unprocessed>) {
        if let Some(member) = &self.member {
            member.hold_back(unprocessed);
        }
    }

    /// Begins the caller's turn. Returns `None` if the last assignment is outdated, so that its records may belong to
    /// another member by now.
    pub fn turn(&self) -> Option<Turn<'_>> {
        let held = match &self.member {
            Some(member) => Some(member.turn()?),
            None => None,
        };
        Some(Turn { consumer: self, held })
    }

    /// Commits these offsets for the group, and blocks until the coordinator has them.
    ///
    /// # Errors
    /// The coordinator refuses them, or does not answer in time.
    pub fn commit(&self, offsets: &[(TopicPartition, i64)]) -> Result<(), ApiError> {
        self.member
            .as_ref()
            .map_or(Ok(()), |member| member.commit_sync(offsets))
    }

    /// Like [`Consumer::commit`].
    #[doc(hidden)]
    pub fn commit_with_metadata(
        &self,
        offsets: &[(TopicPartition, crate::admin::OffsetAndMetadata)],
    ) -> Result<(), ApiError> {
        self.member
            .as_ref()
            .map_or(Ok(()), |member| member.commit_with_metadata(offsets))
    }

    /// Commits the positions if it [`Consumer::commits`], and leaves the group. Blocks while the coordinator is away.
    ///
    /// # Errors
    /// The commit failed. The member has left regardless.
    pub fn close(self) -> Result<(), ApiError> {
        self.leave(Member::close)
    }

    /// Like [`Consumer::close`], but quicker, for a process that is about to exit.
    ///
    /// # Errors
    /// The commit failed.
    pub fn close_at_exit(self) -> Result<(), ApiError> {
        self.leave(Member::close_at_exit)
    }

    fn leave(mut self, close: fn(Member) -> Result<(), ApiError>) -> Result<(), ApiError> {
        (self.reading, self.watch) = (None, None);
        self.member.take().map_or(Ok(()), close)
    }
}
