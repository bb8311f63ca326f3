//! The share session with one leader: decides what each request contains (Kafka: `ShareSessionHandler`). Does no I/O.
//!
//! A session starts with epoch 0 and all partitions. Later requests name only partitions that are new, have
//! acknowledgements, or are *forgotten*, which is the protocol's word for removed from the session. Epoch -1 ends the
//! session. The first request cannot acknowledge anything.

use std::collections::{BTreeMap, BTreeSet};

use kt_formats::wire::messages::share_fetch_request::{
    AcknowledgementBatch, FetchPartition, FetchTopic, ForgottenTopic,
};
use kt_formats::wire::messages::{GroupId, ShareAcknowledgeRequest, ShareFetchRequest};
use kt_formats::wire::protocol::StrBytes;
use uuid::Uuid;

use super::{Ack, OffsetRange, ShareSettings, TopicIdPartition};

const INITIAL_EPOCH: i32 = 0;
const FINAL_EPOCH: i32 = -1;

/// A topic id and a partition.
type PartitionKey = (Uuid, i32);

/// The acknowledgement of an inclusive range of offsets.
#[derive(Debug)]
struct Acknowledgement {
    first_offset: i64,
    last_offset: i64,
    kind: Ack,
}

/// The session with one leader.
#[derive(Debug)]
pub(super) struct Session {
    epoch: i32,
    /// The partitions that the member should read from this leader.
    assigned: BTreeSet<PartitionKey>,
    /// The partitions that the leader has in this session.
    in_session: BTreeSet<PartitionKey>,
    /// The acknowledgements that have not been sent yet.
    pending: BTreeMap<PartitionKey, Vec<Acknowledgement>>,
}

impl Session {
    pub fn new() -> Self {
        Self {
            epoch: INITIAL_EPOCH,
            assigned: BTreeSet::new(),
            in_session: BTreeSet::new(),
            pending: BTreeMap::new(),
        }
    }

    /// Sets the complete list of partitions to read.
    pub fn set_partitions(&mut self, topic_partitions: &[TopicIdPartition]) {
        self.assigned = topic_partitions
            .iter()
            .map(|assigned| (assigned.topic_id, assigned.partition.partition))
            .collect();
    }

    pub fn acknowledge(&mut self, topic_partition: &TopicIdPartition, ranges: &[OffsetRange], kind: Ack) {
        let acks = self
            .pending
            .entry((topic_partition.topic_id, topic_partition.partition.partition))
            .or_default();
        for &(first_offset, last_offset) in ranges {
            acks.push(Acknowledgement {
                first_offset,
                last_offset,
                kind,
            });
        }
    }

    /// Whether there is anything to fetch, forget or acknowledge. Only an open session can forget or acknowledge.
    pub fn has_work(&self) -> bool {
        if !self.assigned.is_empty() {
            return true;
        }

        // Nothing is assigned, so every partition that is still in the session has to be forgotten.
        let must_forget_or_acknowledge = !self.in_session.is_empty() || !self.pending.is_empty();
        must_forget_or_acknowledge && !self.is_new()
    }

    /// Whether a lock renewal is pending. A request that fetches records cannot carry one.
    pub fn has_renewals(&self) -> bool {
        !self.is_new() && self.pending.values().flatten().any(|ack| ack.kind == Ack::Renew)
    }

    /// Whether the next request starts a session. It cannot acknowledge anything.
    pub fn is_new(&self) -> bool {
        self.epoch == INITIAL_EPOCH
    }

    /// Returns the next ShareFetch, with all pending acknowledgements.
    pub fn fetch(&mut self, settings: &ShareSettings, member_id: &StrBytes) -> ShareFetchRequest {
        if self.is_new() {
            // A new session cannot acknowledge records of an older one: the leader has already released them.
            self.pending.clear();
            self.in_session.clear();
        }

        let added = self.assigned.difference(&self.in_session);
        let mut partitions_to_send: BTreeMap<PartitionKey, Vec<Acknowledgement>> =
            added.map(|key| (*key, Vec::new())).collect();
        partitions_to_send.append(&mut self.pending);

        let forgotten: Vec<PartitionKey> = self.in_session.difference(&self.assigned).copied().collect();
        self.in_session.clone_from(&self.assigned);

        ShareFetchRequest {
            group_id: Some(GroupId(StrBytes::from_string(settings.group.clone()))),
            member_id: Some(member_id.clone()),
            share_session_epoch: self.epoch,
            max_wait_ms: settings.max_wait_ms,
            min_bytes: settings.min_bytes,
            max_bytes: settings.max_bytes,
            max_records: settings.max_records,
            batch_size: settings.max_records,
            share_acquire_mode: i8::from(settings.strict_limit),
            topics: topics_of(partitions_to_send),
            forgotten_topics_data: forgotten_topics(&forgotten),
            ..ShareFetchRequest::default()
        }
    }

    /// Advances the epoch after a successful response.
    pub fn advance_epoch(&mut self) {
        self.epoch = if self.epoch == i32::MAX { 1 } else { self.epoch + 1 };
    }

    /// Starts a new session with the next request, because the leader does not know this one.
    pub fn reset(&mut self) {
        self.epoch = INITIAL_EPOCH;
    }

    /// Returns a request with all pending acknowledgements, or `None` if there are none that the leader would accept.
    pub fn commit(&mut self, settings: &ShareSettings, member_id: &StrBytes) -> Option<ShareAcknowledgeRequest> {
        if self.is_new() || self.pending.is_empty() {
            return None;
        }

        Some(self.acknowledge_request(self.epoch, settings, member_id))
    }

    /// Returns the request that ends the session, with all pending acknowledgements, or `None` if there is no session.
    /// The leader releases all other records of the session.
    pub fn finish(&mut self, settings: &ShareSettings, member_id: &StrBytes) -> Option<ShareAcknowledgeRequest> {
        if self.is_new() {
            return None;
        }

        Some(self.acknowledge_request(FINAL_EPOCH, settings, member_id))
    }

    fn acknowledge_request(
        &mut self,
        epoch: i32,
        settings: &ShareSettings,
        member_id: &StrBytes,
    ) -> ShareAcknowledgeRequest {
        let is_renew_ack = self.has_renewals();
        let topics = topics_of(std::mem::take(&mut self.pending));
        ShareAcknowledgeRequest {
            group_id: Some(GroupId(StrBytes::from_string(settings.group.clone()))),
            member_id: Some(member_id.clone()),
            share_session_epoch: epoch,
            is_renew_ack,
            topics: topics.into_iter().map(Into::into).collect(),
        }
    }
}

/// Groups the partitions by topic. They are sorted, so those of one topic are adjacent.
fn topics_of(partitions_to_send: BTreeMap<PartitionKey, Vec<Acknowledgement>>) -> Vec<FetchTopic> {
    let mut topics: Vec<FetchTopic> = Vec::new();
    for ((topic_id, partition_index), mut acks) in partitions_to_send {
        acks.sort_by_key(|ack| ack.first_offset);
        let batch = |ack: Acknowledgement| AcknowledgementBatch {
            first_offset: ack.first_offset,
            last_offset: ack.last_offset,
            acknowledge_types: vec![ack.kind.number()],
        };
        let partition = FetchPartition {
            partition_index,
            acknowledgement_batches: acks.into_iter().map(batch).collect(),
        };

        match topics.last_mut().filter(|t| t.topic_id == topic_id) {
            Some(topic) => topic.partitions.push(partition),
            None => topics.push(FetchTopic {
                topic_id,
                partitions: vec![partition],
            }),
        }
    }
    topics
}

fn forgotten_topics(keys: &[PartitionKey]) -> Vec<ForgottenTopic> {
    let mut topics: Vec<ForgottenTopic> = Vec::new();
    for (topic_id, partition) in keys {
        match topics.last_mut().filter(|t| t.topic_id == *topic_id) {
            Some(topic) => topic.partitions.push(*partition),
            None => topics.push(
                ForgottenTopic::default()
                    .with_topic_id(*topic_id)
                    .with_partitions(vec![*partition]),
            ),
        }
    }
    topics
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Bootstrap, ConnectConfig};
    use crate::share::AcknowledgeType;
    use kt_formats::TopicPartition;

    fn topic_partition(partition: i32) -> TopicIdPartition {
        let topic = "t".into();
        TopicIdPartition {
            topic_id: Uuid::from_u128(7),
            partition: TopicPartition { topic, partition },
        }
    }

    fn settings() -> ShareSettings {
        let connect = ConnectConfig {
            bootstrap: Bootstrap::Servers("a:1".to_owned()),
            props: [("group.id", "g")].into_iter().collect(),
        };
        ShareSettings::new(&connect).expect("valid properties")
    }

    fn next_fetch(session: &mut Session) -> ShareFetchRequest {
        session.fetch(&settings(), &StrBytes::from_static_str("m"))
    }

    /// The partitions in a request, with their numbers of acknowledgement batches.
    fn named(request: &ShareFetchRequest) -> Vec<(i32, usize)> {
        let partitions = request.topics.iter().flat_map(|t| &t.partitions);
        partitions
            .map(|p| (p.partition_index, p.acknowledgement_batches.len()))
            .collect()
    }

    #[test]
    fn requests_name_only_new_acknowledged_and_forgotten_partitions() {
        let mut session = Session::new();
        session.set_partitions(&[topic_partition(0), topic_partition(1)]);
        let first = next_fetch(&mut session);
        assert_eq!((first.share_session_epoch, named(&first)), (0, vec![(0, 0), (1, 0)]));
        session.advance_epoch();
        assert!(named(&next_fetch(&mut session)).is_empty());
        session.advance_epoch();
        session.acknowledge(
            &topic_partition(1),
            &[(3, 5), (8, 8)],
            Ack::Final(AcknowledgeType::Accept),
        );
        session.set_partitions(&[topic_partition(0), topic_partition(2)]);
        let third = next_fetch(&mut session);
        assert_eq!((third.share_session_epoch, named(&third)), (2, vec![(1, 2), (2, 0)]));
        assert_eq!(third.forgotten_topics_data[0].partitions, [1]);
        session.advance_epoch();
        assert!(named(&next_fetch(&mut session)).is_empty(), "acknowledged only once");
    }

    #[test]
    fn a_new_session_names_all_partitions_and_acknowledges_nothing() {
        let settings = settings();
        let member = StrBytes::from_static_str("m");
        let mut session = Session::new();
        session.set_partitions(&[topic_partition(0)]);
        session.acknowledge(&topic_partition(0), &[(0, 9)], Ack::Final(AcknowledgeType::Accept));
        assert!(session.commit(&settings, &member).is_none(), "there is no session yet");
        assert!(session.finish(&settings, &member).is_none());
        next_fetch(&mut session);
        session.advance_epoch();
        session.acknowledge(&topic_partition(0), &[(0, 9)], Ack::Final(AcknowledgeType::Release));
        session.reset();
        let again = next_fetch(&mut session);
        assert_eq!((again.share_session_epoch, named(&again)), (0, vec![(0, 0)]));
        session.advance_epoch();
        session.acknowledge(&topic_partition(0), &[(0, 9)], Ack::Final(AcknowledgeType::Release));
        let last = session.finish(&settings, &member).expect("a session");
        assert_eq!(last.share_session_epoch, -1);
        assert_eq!(
            last.topics[0].partitions[0].acknowledgement_batches[0].acknowledge_types,
            [2]
        );
    }

    #[test]
    fn acknowledgements_can_be_sent_without_a_fetch() {
        let (settings, member) = (settings(), StrBytes::from_static_str("m"));
        let mut session = Session::new();
        session.set_partitions(&[topic_partition(0)]);
        next_fetch(&mut session);
        session.advance_epoch();
        assert!(
            session.commit(&settings, &member).is_none(),
            "there is nothing to acknowledge"
        );
        session.acknowledge(&topic_partition(0), &[(0, 9)], Ack::Final(AcknowledgeType::Reject));
        let commit = session.commit(&settings, &member).expect("an acknowledgement");
        assert_eq!((commit.share_session_epoch, commit.topics.len()), (1, 1));
        session.advance_epoch();
        assert_eq!(next_fetch(&mut session).share_session_epoch, 2);
    }
}
