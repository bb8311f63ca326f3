//! Decides which offsets a run reads, and accounts for those that it cannot.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use kt_client::wording;

use crate::accounting::account::{Account, Ids};
use crate::accounting::lineage::{self, Lineage};
use crate::accounting::ranges::{Ranges, in_words};
use crate::accounting::shortfall::{Shortfall, restart_advice};
use crate::error::{Error, Result, refused};
use crate::options::Start;
use crate::planning::job::{Job, Prepared};
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{Earlier, OffsetRange, SourcePartition};
use crate::transfer::source::Kind;

type Earliers = BTreeMap<SourcePartition, Earlier>;

impl Job {
    pub(crate) async fn choose_work(&mut self, tell: &dyn Fn(&str)) -> Result {
        let chosen = self.read_plan.partitions()?;
        let mut earliers =
            Earliers::from_iter(chosen.iter().filter_map(|own| Some((*own, self.target.earlier(*own)?))));
        self.check_earlier_runs(&mut earliers, tell).await?;
        let read_plan = &mut self.read_plan;
        let first = if read_plan.order.sequel.is_some() {
            Start::First
        } else {
            read_plan.order.options.start
        };
        // A range only chooses where a topic begins. Its later partitions are read from their start.
        let resumed = HashMap::<_, _>::from_iter(earliers.iter().map(|(own, earlier)| (own.topic, &earlier.account)));
        let new = read_plan
            .topics
            .iter()
            .enumerate()
            .filter(|(index, _)| !resumed.contains_key(index));
        let new = Vec::from_iter(new.map(|(_, topic)| topic.clone()));
        let starts = read_plan
            .source
            .starts(&new, first, &read_plan.order.options.selection)
            .await?;

        // A copy of selected records does not continue another one.
        let options = &read_plan.order.options;
        let is_selective = options.until.is_some() || !options.selection.filters.is_empty();

        for own in chosen {
            let (partition, offsets) = (own.named(&read_plan.topics), own.offsets(&read_plan.topics));
            let (start, mut account) = match (earliers.get(&own), starts.get(&partition)) {
                (Some(earlier), _) => (earlier.next, earlier.account.clone()),
                (None, Some(start)) if *start > offsets.end && matches!(first, Start::Offset(_)) => {
                    return Err(refused(format!(
                        "there is no offset {start} in partition {partition}; it ends at {}",
                        offsets.end
                    )));
                }
                (None, start) => {
                    let usual = if resumed.contains_key(&own.topic) {
                        0
                    } else if is_selective {
                        offsets.start
                    } else {
                        // What lies between another copy, such as a restore, and the start of the source is lost.
                        let read_end = read_plan.to_read.present.get(&own).and_then(|present| present.read_end);
                        offsets.start.min(read_end.unwrap_or(i64::MAX))
                    };
                    (
                        start.copied().unwrap_or(usual).min(offsets.end),
                        Account {
                            began_ms: Some(read_plan.began_ms),
                            ..Account::default()
                        },
                    )
                }
            };
            account.from_ms = match resumed.get(&own.topic) {
                Some(earlier) if read_plan.order.start_moves => earlier.from_ms,
                _ => read_plan.order.options.start.time(),
            };
            read_plan.add(own, start, account);
        }
        read_plan.to_read.is_resumed = !earliers.is_empty();
        if read_plan.order.sequel.is_none() {
            read_plan.tell_history(&earliers, tell);
        }
        Ok(())
    }

    /// Refuses to go on in what is not the same log. Of one that was truncated, a cluster gets the records that have taken
    /// the place of the lost ones.
    async fn check_earlier_runs(&mut self, earliers: &mut Earliers, tell: &dyn Fn(&str)) -> Result {
        let mut unfit = BTreeMap::new();
        for (partition, earlier) in &*earliers {
            match self.check_topic(*partition, earlier) {
                Err(Error::Topics(reasons)) => unfit.extend(reasons),
                checked => checked?,
            }
        }
        if !unfit.is_empty() {
            return Err(Error::Topics(unfit));
        }

        let accounts = Vec::from_iter(earliers.iter().map(|(own, earlier)| (*own, earlier.account.clone())));
        let lineages = lineage::trace(&self.read_plan.source, &self.read_plan.topics, &accounts).await?;
        let (mut doubtful, mut untraced) = (Vec::new(), Vec::new());
        for (own, earlier) in earliers {
            let (partition, offsets) = (own.named(&self.read_plan.topics), own.offsets(&self.read_plan.topics));
            let has_id = !earlier.topic_id.is_nil();
            let what = if has_id {
                "truncated"
            } else {
                "truncated, or deleted and created again"
            };
            let what = format!("partition {partition} of the source was {what}");
            // A leader forgets the epochs before the start of its log.
            if lineages[own] == Lineage::SameBefore(offsets.start) && offsets.start > 0 && !offsets.is_empty() {
                untraced.push(partition.clone());
            }
            match lineages[own] {
                Lineage::SameBefore(end) if end < earlier.next => self.rewind(*own, earlier, end)?,
                Lineage::Other => {
                    return Err(self.unfit(
                        *own,
                        &format!("{what}: it has other records than the last run has read"),
                    ));
                }
                Lineage::Unknown if !has_id && (1..offsets.end).contains(&earlier.next) => doubtful.push(partition),
                Lineage::SameBefore(_) | Lineage::Unknown => {}
            }
            if offsets.end < earlier.next {
                return Err(self.unfit(
                    *own,
                    &format!(
                        "{what}: it ends at {}, but was copied up to {}",
                        offsets.end, earlier.next
                    ),
                ));
            }
        }
        if !untraced.is_empty() {
            let partitions = wording::list("partition", &untraced);
            tell(&format!(
                "warning: the source has changed leaders and deleted records, so a truncation before its start would go unnoticed in {partitions}"
            ));
        }
        if !doubtful.is_empty() {
            tell(&format!(
                "warning: the source has no topic ids, and no record that is known from the last run, so a topic that was created \
                 again would go unnoticed in {}",
                wording::list("partition", &doubtful)
            ));
        }
        Ok(())
    }

    fn check_topic(&self, own: SourcePartition, earlier: &Earlier) -> Result {
        let (topic, order) = (&self.read_plan.topics[own.topic], &self.read_plan.order);
        let name = &topic.name;
        if order.sequel.as_ref().is_some_and(|sequel| sequel.is_recreated(name)) || topic.differs_from(earlier.topic_id)
        {
            return Err(self.unfit(
                own,
                &format!("topic {name} of the source was deleted and created again since the last run"),
            ));
        }
        if earlier.account.ids == Some(Ids::Translated) && !order.translates {
            return Err(refused(format!(
                "the last run has translated the schema ids of topic {name}, and this one would mix in those of the \
                 source; name both registries, and omit --keep-schema-ids"
            )));
        }
        Ok(())
    }

    fn rewind(&mut self, own: SourcePartition, earlier: &mut Earlier, mut end: i64) -> Result {
        let (partition, offsets) = (own.named(&self.read_plan.topics), own.offsets(&self.read_plan.topics));
        match earlier.account.end().filter(|read| end < *read) {
            Some(read) => {
                let what = format!(
                    "partition {partition} of the source was truncated: it has lost the records at {}",
                    in_words(&(end..read))
                );
                if matches!(self.target, Prepared::Backup(_)) {
                    return Err(self.unfit(own, &format!("{what}, which the backup has")));
                }
                self.read_plan.to_read.gaps.push(Shortfall::Truncated {
                    partition,
                    offsets: end..read,
                });
            }
            // No record was found there, so reading it again cannot double one.
            None => end = end.max(offsets.start).min(earlier.next),
        }
        earlier.next = end;
        earlier.account.rewind(end);
        match &mut self.target {
            Prepared::Cluster(target) => target.history.rewind(own, end),
            Prepared::Backup(_) => Ok(()),
        }
    }

    fn unfit(&self, own: SourcePartition, why: &str) -> Error {
        let name = &self.read_plan.topics[own.topic].name;
        match self.target {
            Prepared::Cluster(_) => refused(format!("{why}; {}", restart_advice(name))),
            Prepared::Backup(_) => Error::of_topic(
                name,
                format!("{why}; choose another directory, or keep both with --rename {name}=NEW"),
            ),
        }
    }
}

impl ReadPlan {
    fn partitions(&self) -> Result<Vec<SourcePartition>> {
        let wanted = self.order.options.partition;
        self.topics.iter().try_for_each(|topic| topic.check_partition(wanted))?;
        Ok(SourcePartition::all(&self.topics)
            .filter(|own| wanted.is_none_or(|n| n == own.number))
            .filter(|partition| !self.order.offline.contains(&partition.named(&self.topics)))
            .collect())
    }

    /// What other copies have not brought to the target.
    fn absent(&self, own: SourcePartition, offsets: &Range<i64>) -> Ranges {
        self.to_read
            .present
            .get(&own)
            .map_or(&Ranges::default(), |present| &present.offsets)
            .absent(offsets)
    }

    fn add(&mut self, own: SourcePartition, wanted: i64, mut account: Account) {
        let (partition, offsets) = (own.named(&self.topics), own.offsets(&self.topics));
        for lost in self.absent(own, &(wanted..offsets.start)).iter() {
            self.to_read.gaps.push(Shortfall::Deleted {
                partition: partition.clone(),
                offsets: lost.clone(),
            });
            account.lost.insert(lost);
        }
        if let Kind::Backup(backup) = &self.source.0 {
            let from = if let Start::Offset(offset) = self.order.options.start {
                offset
            } else {
                0
            };
            self.to_read.gaps.extend(backup.gaps(&partition, from));
            let stored = backup.account(partition);
            stored
                .lost
                .within(&(from..i64::MAX))
                .iter()
                .for_each(|lost| account.lost.insert(lost));
            account.may_lack_tombstones |= stored.may_lack_tombstones;
        }
        let mut start = wanted.max(offsets.start);
        if let Some(present) = self.to_read.present.get(&own) {
            // The last of them is read, so that the next run knows the log by it.
            start = start.max(present.offsets.first_absent(start).min(offsets.end) - 1);
        }
        self.to_read.accounts.insert(own, account);
        self.to_read.ranges.push(OffsetRange {
            partition: own,
            offsets: start..offsets.end,
        });
    }

    fn tell_history(&self, earliers: &Earliers, tell: &dyn Fn(&str)) {
        if self.to_read.is_resumed {
            let is_relative = self.order.start_moves || matches!(self.order.options.start, Start::Last(_));
            let more = if is_relative {
                ", so that nothing in between is skipped"
            } else {
                ""
            };
            tell(&format!("resuming where an earlier run stopped{more}"));
        }
        let mut lost = Vec::new();
        for (own, earlier) in earliers {
            for offsets in earlier.account.lost.iter() {
                let partition = own.named(&self.topics);
                lost.extend(
                    self.absent(*own, &offsets)
                        .iter()
                        .map(|part| format!("{} of {partition}", in_words(&part))),
                );
            }
        }
        if !lost.is_empty() {
            tell(&format!(
                "warning: earlier runs could not copy {}",
                wording::brief(&lost)
            ));
        }
        let doubtful = self
            .to_read
            .accounts
            .iter()
            .filter(|(_, account)| account.may_lack_tombstones);
        let doubtful = Vec::from_iter(doubtful.map(|(own, _)| own.named(&self.topics)));
        if !doubtful.is_empty() {
            tell(&format!(
                "warning: an earlier run may have missed tombstones of {}",
                wording::list("partition", &doubtful)
            ));
        }
    }
}
