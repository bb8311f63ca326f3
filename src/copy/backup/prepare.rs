//! Checks a backup before a run adds to it.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::TopicPartition;

use super::care::Pruned;
use super::claim::Claim;
use super::manifest::{Manifest, Partition, Stored};
use super::packing::{Packing, Recipient};
use super::read::Damage;
use super::store::{Listing, Place, Revision, Store, aside};
use super::unlisted;
use super::write::Writer;
use crate::catalog::Catalog;
use crate::error::{Error, Result, refused};
use crate::inventory::{Facts, Groups, Inventory, Topic};
use crate::options::Options;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::read_loop::Watcher;
use crate::transfer::sink::{Earlier, SourcePartition};

/// A backup as a target. Where nothing is said, files are packed as in its last run.
#[derive(Clone, Debug)]
pub struct Storing {
    pub place: Place,
    pub compresses: Option<bool>,
    pub recipients: Vec<Recipient>,
    /// The age from which the run prunes its topics.
    pub keep: Option<Duration>,
}

/// A backup that has been checked, but not changed.
#[derive(Debug)]
pub(crate) struct Prepared {
    storing: Storing,
    store: Arc<dyn Store>,
    manifest: Manifest,
    revision: Option<Revision>,
    /// The names in the backup, in the order of the inventory.
    names: Vec<String>,
    listing: Listing,
    pub damage: Vec<Damage>,
}

impl Prepared {
    pub async fn new(storing: Storing, inventory: &Inventory, options: &Options, tell: &dyn Fn(&str)) -> Result<Self> {
        if options.restarts {
            return Err(refused("--restart does not delete a backup; choose another directory"));
        }
        let fresh = Manifest {
            origin: inventory.origin.clone(),
            settings: options.settings.clone(),
            ..Manifest::default()
        };
        let names = options.names.clone();
        let mut prepared = aside(move || Self::open(storing, fresh, names)).await?;
        for (topic, name) in inventory.topics.iter().zip(&options.names) {
            let Some(stored) = prepared.manifest.topics.get(name) else {
                continue;
            };
            if stored.source.name != topic.name {
                return Err(unfit(
                    &prepared.storing.place,
                    &format!("has topic {} under the name {name}", stored.source.name),
                ));
            }
            let mut known = Catalog::of(&stored.source, &stored.facts);
            if topic.schemas.is_none() && !known.schemas.is_empty() {
                tell(&format!(
                    "warning: the backup has schemas of topic {name}, but gets no new ones without --from-registry"
                ));
            }
            known.merge(Catalog::of(topic, &Facts::default()))?;
        }
        prepared.choose_packing(tell)?;
        Ok(prepared)
    }

    fn open(storing: Storing, fresh: Manifest, names: Vec<String>) -> Result<Self> {
        let (place, store) = (&storing.place, storing.place.open()?);
        store.check_writable()?;
        let (manifest, revision) = match Manifest::read(&*store)? {
            Some((found, _)) if found.origin != fresh.origin => {
                return Err(unfit(
                    place,
                    &format!("is a backup of cluster {}, not of {}", found.origin, fresh.origin),
                ));
            }
            Some((found, _)) if found.settings != fresh.settings => {
                return Err(unfit(
                    place,
                    &format!("was made with other options: '{}'", found.settings),
                ));
            }
            Some((found, revision)) => (found, Some(revision)),
            None if store.is_empty()? => (fresh, None),
            None => return Err(unfit(place, "is neither empty nor a backup")),
        };
        let mut prepared = Self {
            storing,
            store,
            manifest,
            revision,
            names,
            listing: Listing::new(),
            damage: Vec::new(),
        };
        prepared.check_names()?;
        prepared.check_files()?;
        Ok(prepared)
    }

    /// The usual file systems of macOS and Windows ignore case, so two topics could overwrite each other's files.
    fn check_names(&self) -> Result {
        if !(cfg!(any(windows, target_os = "macos")) && matches!(self.storing.place, Place::Directory(_))) {
            return Ok(());
        }
        let mut seen = std::collections::HashMap::new();
        for name in self.manifest.topics.keys().chain(&self.names) {
            if let Some(other) = seen
                .insert(name.to_ascii_lowercase(), name)
                .filter(|other| *other != name)
            {
                return Err(refused(format!(
                    "the topics {other} and {name} differ only in case; on this system, each needs a backup of its own"
                )));
            }
        }
        Ok(())
    }

    /// Reading all files each night would cost more than the run. So it compares their sizes, and reads the last of each
    /// partition, whose records the source is most likely to have still.
    fn check_files(&mut self) -> Result {
        let listing = self.store.list()?;
        for name in &self.names {
            let mut flags = Vec::new();
            for view in self.manifest.views(name) {
                let last = view.partition.segments.last().map(|last| last.base_offset);
                for (segment, offsets) in view.files() {
                    let file = segment.name(&view.name);
                    let mut flaw = segment.check_size(listing.get(&file).copied()).err();
                    if flaw.is_some() || segment.is_damaged || Some(segment.base_offset) == last {
                        match segment.open(&*self.store, &view.name) {
                            // Only its size can be checked.
                            Err(Error::Archived(_)) => {}
                            opened => flaw = opened?.err(),
                        }
                    }
                    flags.push(flaw.is_some());
                    if let Some(flaw) = flaw {
                        self.damage.push(Damage {
                            partition: view.name.clone(),
                            offsets,
                            path: self.store.path(&file),
                            flaw,
                        });
                    }
                }
            }
            let Some(stored) = self.manifest.topics.get_mut(name) else {
                continue;
            };
            for (segment, flag) in stored
                .partitions
                .iter_mut()
                .flat_map(|own| &mut own.segments)
                .zip(flags)
            {
                segment.is_damaged = flag;
            }
        }
        self.listing = listing;
        Ok(())
    }

    fn choose_packing(&mut self, tell: &dyn Fn(&str)) -> Result {
        // There, each byte costs more time than compressing it, and money.
        let is_new_in_bucket = self.revision.is_none() && matches!(self.storing.place, Place::Bucket(_));
        let Packing {
            is_compressed,
            recipients,
        } = &mut self.manifest.packing;
        *is_compressed = self.storing.compresses.unwrap_or(*is_compressed || is_new_in_bucket);
        if !self.storing.recipients.is_empty() && self.storing.recipients != *recipients {
            match (&self.revision, recipients.is_empty()) {
                (Some(_), true) => tell("warning: the backup's existing files stay unencrypted"),
                (Some(_), false) => tell("the backup's existing files still need the earlier keys"),
                (None, _) => {}
            }
            recipients.clone_from(&self.storing.recipients);
        }
        let tried = self.manifest.packing.pack(Vec::new());
        tried.map(drop).map_err(|e| refused(format!("--encrypt-to: {e}")))
    }

    pub fn earlier(&self, own: SourcePartition) -> Option<Earlier> {
        let name = &self.names[own.topic];
        let view = self.manifest.view(TopicPartition::new(name.as_str(), own.number))?;
        Some(Earlier {
            topic_id: self.manifest.topics[name].source.id,
            next: view.offsets.end,
            account: view.partition.account.clone(),
        })
    }

    pub fn is_encrypted(&self) -> bool {
        self.manifest.packing.encoding().is_encrypted()
    }

    /// What `--keep` is going to delete of the files that are there.
    pub fn expiring(&self, facts: &[Facts]) -> Vec<Pruned> {
        let Some(keep) = self.storing.keep else {
            return Vec::new();
        };
        let mut pruned = Vec::new();

        for (name, facts) in self.names.iter().zip(facts) {
            if let Some(mut stored) = self.manifest.topics.get(name).cloned() {
                stored.facts.cleanup = facts.cleanup.or(stored.facts.cleanup);
                pruned.extend(stored.expire(name, keep));
            }
        }
        pruned
    }

    pub async fn start(self, read_plan: &ReadPlan, watcher: &dyn Watcher) -> Result<Writer> {
        let ReadPlan {
            topics,
            facts,
            to_read: work,
            ..
        } = read_plan;
        let Self {
            storing,
            store,
            mut manifest,
            revision,
            names,
            listing,
            ..
        } = self;
        let known: HashSet<_> = manifest
            .topics
            .keys()
            .flat_map(|topic| manifest.views(topic))
            .map(|view| view.name)
            .collect();

        for ((topic, facts), name) in topics.iter().zip(facts).zip(&names) {
            manifest.topics.entry(name.clone()).or_default().update(topic, facts)?;
        }
        for range in &work.ranges {
            let source = range.partition;
            let span = &range.offsets;
            let stored = manifest.topics.entry(names[source.topic].clone()).or_default();
            let (offsets, partition) = (
                &mut stored.source.partitions[source.number as usize],
                &mut stored.partitions[source.number as usize],
            );
            if partition.segments.is_empty() {
                offsets.start = span.start;
            }
            (offsets.end, partition.goal) = (span.start, span.end);
            partition.account = work.accounts[&source].clone();
        }

        // A partition that has never been read must not pass for an empty one.
        for skipped in
            SourcePartition::all(topics).filter(|partition| read_plan.order.offline.contains(&partition.named(topics)))
        {
            let stored = manifest.topics.entry(names[skipped.topic].clone()).or_default();
            let partition = &mut stored.partitions[skipped.number as usize];
            if partition.account.began_ms.is_none() {
                partition.goal = partition.goal.max(1);
            }
        }

        let written: HashSet<_> = work
            .accounts
            .keys()
            .map(|partition| TopicPartition::new(names[partition.topic].as_str(), partition.number))
            .collect();
        let mut files = unlisted::find(&manifest, listing);
        files.retain(|file| written.contains(&file.partition));

        let (writer, warning) = aside(move || {
            let claim = Claim::take(store, &mut manifest, revision.as_ref())?;
            let warning = unlisted::clear(&claim, &manifest, &known, files)?;
            Ok::<_, Error>((Writer::new(claim, manifest, names, storing.keep), warning))
        })
        .await?;

        if let Some(warning) = warning {
            watcher.tell(&warning);
        }
        Ok(writer)
    }
}

fn unfit(place: &Place, why: &str) -> crate::Error {
    refused(format!("{place} {why}; choose another directory"))
}

impl Stored {
    /// Takes what the source has now, and keeps what this run was not asked for.
    fn update(&mut self, topic: &Topic, facts: &Facts) -> Result {
        let (old, new) = (std::mem::take(&mut self.source), topic.clone());
        self.source = Topic {
            partitions: old.partitions,
            configs: new.configs.or(old.configs),
            acls: new.acls.or(old.acls),
            groups: old.groups,
            schemas: old.schemas,
            max_message_bytes: new.max_message_bytes.max(old.max_message_bytes),
            ..new
        };
        self.facts.cleanup = facts.cleanup.or(self.facts.cleanup);
        self.set_groups(topic, facts);
        let count = topic.partitions.len().max(self.partitions.len());
        self.source.partitions.resize(count, 0..0);
        self.partitions.resize(count, Partition::default());
        match topic.schemas {
            Some(_) => self.add_schemas(Catalog::of(topic, facts)),
            None => Ok(()),
        }
    }

    /// A group that was deleted or has expired stays, until pruning has passed all its offsets.
    pub fn set_groups(&mut self, topic: &Topic, facts: &Facts) {
        let Some(current) = &topic.groups else { return };

        let logs = &self.source.partitions;
        let merge = |stored: &mut Groups, current: &Groups| {
            stored.retain(|_, offsets| {
                offsets
                    .iter()
                    .any(|(number, offset)| logs.get(*number as usize).is_some_and(|log| *offset >= log.start))
            });
            for (group, offsets) in current {
                stored.entry(group.clone()).or_default().extend(offsets);
            }
        };

        let groups = self.source.groups.get_or_insert_default();
        merge(groups, current);
        merge(&mut self.facts.share_groups, &facts.share_groups);

        self.facts
            .offset_metadata
            .retain(|group, _| groups.contains_key(group) && !current.contains_key(group));
        self.facts.offset_metadata.extend(facts.offset_metadata.clone());
    }

    pub fn add_schemas(&mut self, new: Catalog) -> Result {
        let mut all = Catalog::of(&self.source, &self.facts);
        all.merge(new)?;
        (self.source.schemas, self.facts.usage) = (Some(all.schemas), all.usage);
        Ok(())
    }
}
