//! The methods of a [`Consumer`] that is a member of a consumer group.
//!
//! librdkafka joins the group and commits, on a thread of its own, while the consumer fetches the records itself. The
//! caller processes records while it holds a [`Turn`], and rebalances wait for the turn to end. So a position is only
//! committed after its records have been processed.
//!
//! Each position records its topic's *incarnation*, which identifies a topic from its creation to its deletion. The
//! consumer's *catalog* tracks the topics and their incarnations, so no offset of a deleted topic is committed.

use std::collections::HashMap;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use kt_formats::TopicPartition;

use super::Start;
use super::background::Background;
use super::catalog::Catalog;
use super::chunk::Chunk;
use super::event::{Assignment, Event};
use super::ledger::{Coverage, Position};
use super::polling::Consumer;
use super::settings::{Policy, REFRESH_INTERVAL, Settings};
use super::topics::Topics;
use crate::error::ApiError;
use crate::librdkafka::membership::{self, Member, MemberSettings};
use crate::props::Properties;

#[derive(Clone, Copy, Debug)]
pub struct GroupSettings {
    /// Whether this is the group's only member. It then keeps its positions across rebalances, even without commits.
    pub is_private: bool,
    /// Whether to commit the start offset of a partition even if no record is read, as Java's consumer does.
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

/// Records that the caller has passed on, but that have not arrived yet, for example at the other end of a pipe.
#[doc(hidden)]
pub trait Unprocessed: std::fmt::Debug + Send + Sync {
    /// The offset of the first such record in each partition.
    fn first_offsets(&self) -> HashMap<TopicPartition, i64>;

    /// The same for the commit of a rebalance. The partition's next owner delivers these records a second time, so this
    /// may block to let them arrive.
    fn first_offsets_at_rebalance(&self) -> HashMap<TopicPartition, i64> {
        self.first_offsets()
    }
}

/// Makes librdkafka refresh metadata as often as the consumer, so that the group notices new partitions as early.
pub(super) fn refresh_metadata_often(props: &mut Properties) {
    props.set_default("metadata.max.age.ms", REFRESH_INTERVAL.as_millis().to_string());
}

/// A guard that the caller holds while it processes records. Rebalances wait until it is dropped, so their commit
/// covers all processed records. Without a group, it does nothing.
#[derive(Debug)]
pub struct Turn<'a> {
    consumer: &'a Consumer,
    member_turn: Option<membership::Turn<'a>>,
}

impl Turn<'_> {
    /// Whether a rebalance is waiting. The caller should then call [`Turn::advance`] and drop the turn.
    pub fn is_over(&self) -> bool {
        self.member_turn.as_ref().is_some_and(membership::Turn::is_over)
    }

    /// Notes that the records of a chunk before offset `next` have been processed. The next commit includes that
    /// offset, unless the topic has been deleted or created again by then.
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

    /// Like [`Turn::advance`], for an offset in the topic's current incarnation.
    pub fn set_position(&self, partition: &TopicPartition, offset: i64) {
        if let Some(member) = &self.consumer.member {
            let incarnation = self.consumer.background.shared.catalog().incarnation(&partition.topic);
            member.advance(partition, membership::Position::at(offset, incarnation));
        }
    }
}

impl Consumer {
    /// Joins the group `group.id`, subscribes to `topics`, and reads the partitions that the group assigns.
    ///
    /// # Errors
    /// Kafka's `ConfigException`, or librdkafka's error for a setting or a topic's name.
    pub fn in_group(settings: Settings, topics: &[Topics], group: GroupSettings) -> Result<Self, ApiError> {
        let mut catalog = Catalog::default();
        let mut names = Vec::new();
        let mut pattern = None;
        for selection in topics {
            match selection {
                Topics::Named(name) => {
                    // This adds the topic to the catalog, so that its metadata is refreshed.
                    catalog.incarnation(&name.as_str().into());
                    names.push(name.as_str());
                }
                Topics::Matching(matching) => pattern = Some(matching.clone()),
            }
        }

        let mut props = settings.connect.props.clone();
        if pattern.is_some() {
            // Otherwise librdkafka's Metadata requests would create a deleted topic again.
            props.set("allow.auto.create.topics", "false");
        }
        if settings.policy == Policy::SkipNothing {
            refresh_metadata_often(&mut props);
        }

        let fallback = settings.fetch.reset;
        let policy = settings.policy;

        // A group without a commit starts at the end. One whose commit has left the log must not jump there.
        let mut settings = settings;
        if policy == Policy::SkipNothing && !props.contains_key("auto.offset.reset") {
            settings.fetch.reset = Some(Start::Earliest);
        }
        let background = Background::start(settings, catalog, pattern)?;
        let member_settings = MemberSettings {
            fallback,
            policy,
            group,
            reader: Some(background.shared.clone()),
        };
        let member = Member::join_with(&props, &names, member_settings)?;

        // librdkafka's regular expressions have another syntax than Java's. So the background thread matches the
        // pattern, and subscribes the member to the names that it finds.
        let subscribe = member.subscriber();
        let _ = background.shared.subscriber.set(Box::new(move |names: &[Arc<str>]| {
            let names: Vec<&str> = names.iter().map(|name| &**name).collect();
            subscribe(&names)
        }));

        let mut consumer = Self::new(background, Coverage::Group);
        let refresh_immediately = true;
        consumer.refresh_task = Some(consumer.background.spawn_refresh_loop(refresh_immediately));
        consumer.member = Some(member);
        Ok(consumer)
    }

    /// Ready when the group has rebalanced. The new assignment replaces all positions.
    pub(super) fn poll_group(&mut self, context: &mut Context<'_>) -> Poll<Result<Event, ApiError>> {
        let Some(member) = &mut self.member else {
            // A consumer without a group never rebalances.
            return Poll::Pending;
        };
        let new_assignment = match ready!(member.poll_assignment(context)) {
            Some(assignment) => assignment,
            None => Err(ApiError::kafka("The group's thread has stopped.")),
        };

        // The old partitions must not be read any further, even if the member has failed.
        self.fetches = None;
        self.ledger.positions.clear();

        let mut assignments = Vec::new();
        for assigned in new_assignment? {
            let position = Position {
                incarnation: assigned.incarnation,
                next: assigned.start,
                leader_epoch: assigned.leader_epoch,
                end: None,
            };
            self.ledger.positions.insert(assigned.partition.clone(), position);
            assignments.push(Assignment::new(assigned.partition, assigned.start));
        }
        Poll::Ready(Ok(Event::Assigned(assignments)))
    }

    /// Whether the consumer is a working member of a group. After a fatal group error, it must be replaced.
    pub fn is_member(&self) -> bool {
        self.member.as_ref().is_some_and(Member::is_alive)
    }

    /// Whether positions are committed automatically (`enable.auto.commit`).
    pub fn commits(&self) -> bool {
        self.member.as_ref().is_some_and(Member::commits)
    }

    /// Keeps all commits from passing the unprocessed records.
    #[doc(hidden)]
    pub fn hold_back(&self, unprocessed: Arc<dyn Unprocessed>) {
        if let Some(member) = &self.member {
            member.hold_back(unprocessed);
        }
    }

    /// Begins the caller's turn. Returns `None` if the last assignment is outdated, so that its records may belong to
    /// another member by now.
    pub fn turn(&self) -> Option<Turn<'_>> {
        let member_turn = match &self.member {
            Some(member) => Some(member.turn()?),
            None => None,
        };
        Some(Turn {
            consumer: self,
            member_turn,
        })
    }

    /// Commits these offsets for the group, and blocks until the coordinator has them.
    ///
    /// # Errors
    /// The coordinator refuses them, or does not respond in time.
    pub fn commit(&self, offsets: &[(TopicPartition, i64)]) -> Result<(), ApiError> {
        match &self.member {
            Some(member) => member.commit_sync(offsets),
            None => Ok(()),
        }
    }

    /// Like [`Consumer::commit`], with a metadata string for each offset.
    #[doc(hidden)]
    pub fn commit_with_metadata(
        &self,
        offsets: &[(TopicPartition, crate::admin::OffsetAndMetadata)],
    ) -> Result<(), ApiError> {
        match &self.member {
            Some(member) => member.commit_with_metadata(offsets),
            None => Ok(()),
        }
    }

    /// Commits the positions if [`Consumer::commits`], and leaves the group. Blocks for up to 30 seconds while the
    /// coordinator is unreachable.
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

    /// Like [`Consumer::close_at_exit`], for a caller that has waited for the cluster already.
    ///
    /// # Errors
    /// The commit failed, or took longer than `limit`.
    pub fn close_at_exit_within(self, limit: Duration) -> Result<(), ApiError> {
        self.leave(|member| member.close_at_exit_within(limit))
    }

    fn leave(mut self, close: impl FnOnce(Member) -> Result<(), ApiError>) -> Result<(), ApiError> {
        self.fetches = None;
        self.refresh_task = None;

        match self.member.take() {
            Some(member) => close(member),
            None => Ok(()),
        }
    }
}
