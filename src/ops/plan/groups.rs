//! Offsets of groups, and the groups themselves.

use kt_client::admin::{Admin, Items, OffsetAndMetadata};
use kt_formats::TopicPartition;

use super::{Change, Each, WayBack, one_by_one, results};
use crate::groups::{Committed, Kind, committed};

/// Sets where a group without members goes on.
#[derive(Clone, Debug)]
pub struct SetOffsets {
    pub kind: Kind,
    pub group: String,
    pub offsets: Vec<(TopicPartition, i64)>,
}

/// Deletes offsets of a consumer group or streams group.
#[derive(Clone, Debug)]
pub struct DeleteOffsets {
    pub group: String,
    pub partitions: Vec<TopicPartition>,
}

/// Deletes offsets of a share group, which is possible only for whole topics.
#[derive(Clone, Debug)]
pub struct DeleteShareOffsets {
    pub group: String,
    pub topics: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct DeleteGroup {
    pub kind: Kind,
    pub group: String,
}

impl WayBack<SetOffsets> {
    fn restore(&mut self, kind: Kind, group: &str, present: &Committed, is_touched: impl Fn(&TopicPartition) -> bool) {
        let touched = present.iter().filter(|(tp, offset)| is_touched(tp) && **offset >= 0);
        let mut offsets: Vec<_> = touched.map(|(tp, offset)| (tp.clone(), *offset)).collect();
        offsets.sort();
        if !offsets.is_empty() {
            let group = group.to_owned();
            self.add(SetOffsets { kind, group, offsets });
        }
    }
}

impl Change for SetOffsets {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;
    type Back = Self;

    fn subject(&self) -> String {
        format!("the offsets of group '{}'", self.group)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        one_by_one(changes, |change| committed(admin, change.kind, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        one_by_one(changes, |change| async {
            if change.kind == Kind::Share {
                return admin.alter_share_group_offsets(&change.group, &change.offsets).await;
            }
            let offsets = change.offsets.iter();
            let offsets: Vec<_> = offsets
                .map(|(tp, o)| (tp.clone(), OffsetAndMetadata::new(*o)))
                .collect();
            admin.alter_group_offsets(&change.group, &offsets).await
        })
        .await
    }

    fn add_way_back(&self, present: &Committed, back: &mut WayBack<Self>) {
        let mut old = Committed::new();
        for (tp, _) in &self.offsets {
            match present.get(tp).filter(|offset| **offset >= 0) {
                Some(offset) => drop(old.insert(tp.clone(), *offset)),
                None => back
                    .lost
                    .push(format!("that group '{}' had no offset for {tp}", self.group)),
            }
        }
        back.restore(self.kind, &self.group, &old, |_| true);
    }
}

impl Change for DeleteOffsets {
    type Present = Committed;
    type Done = Items<TopicPartition, ()>;
    type Back = SetOffsets;

    fn subject(&self) -> String {
        format!("the offsets of group '{}'", self.group)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        one_by_one(changes, |change| committed(admin, Kind::Consumer, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        one_by_one(changes, |c| admin.delete_group_offsets(&c.group, &c.partitions)).await
    }

    fn add_way_back(&self, present: &Committed, back: &mut WayBack<SetOffsets>) {
        let deleted: std::collections::HashSet<_> = self.partitions.iter().collect();
        back.restore(Kind::Consumer, &self.group, present, |tp| deleted.contains(tp));
    }
}

impl Change for DeleteShareOffsets {
    type Present = Committed;
    type Done = Items<String, ()>;
    type Back = SetOffsets;

    fn subject(&self) -> String {
        format!("the offsets of group '{}'", self.group)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        one_by_one(changes, |change| committed(admin, Kind::Share, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<Self::Done> {
        one_by_one(changes, |c| admin.delete_share_group_offsets(&c.group, &c.topics)).await
    }

    fn add_way_back(&self, present: &Committed, back: &mut WayBack<SetOffsets>) {
        let is_deleted = |tp: &TopicPartition| self.topics.iter().any(|topic| **topic == *tp.topic);
        back.restore(Kind::Share, &self.group, present, is_deleted);
    }
}

impl Change for DeleteGroup {
    type Present = Committed;
    type Done = ();
    type Back = SetOffsets;

    fn subject(&self) -> String {
        format!("{} group '{}'", self.kind.name(), self.group)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<Committed> {
        one_by_one(changes, |change| committed(admin, change.kind, &change.group)).await
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let mut done = Vec::new();
        for alike in changes.chunk_by(|a, b| a.kind == b.kind) {
            let groups: Vec<String> = alike.iter().map(|change| change.group.clone()).collect();
            done.extend(results(match alike[0].kind {
                Kind::Share => admin.delete_share_groups(&groups).await,
                Kind::Consumer | Kind::Streams => admin.delete_groups(&groups).await,
            }));
        }
        done
    }

    fn add_way_back(&self, present: &Committed, back: &mut WayBack<SetOffsets>) {
        back.restore(self.kind, &self.group, present, |_| true);
    }
}
