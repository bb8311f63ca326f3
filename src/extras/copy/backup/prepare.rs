//! Checks a backup before a run adds to it, and then starts the run. A *run* is one execution of a copy into the
//! backup.
//!
//! A backup consists of files of record batches (*segments*), and a manifest that lists them. [`Prepared::new`] reads
//! both, and changes nothing. [`Prepared::start`] keeps other writers out, stores each partition's *goal* in the
//! manifest, and returns the [`Writer`]. The goal is the end offset that the run intends to reach, so a backup that
//! ends before its goal is known to be incomplete.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use kt_common::harm::{Harm, HarmId};
use kt_formats::TopicPartition;

use super::care::{self, Pruned};
use super::claim::Claim;
use super::manifest::{Manifest, Partition, PartitionView, StoredTopic};
use super::packing::{Keys, Recipient};
use super::read::{Backup, Damage};
use super::segment::{Flaw, Segment};
use super::store::{Listing, Place, Revision, Store, run_blocking};
use super::unlisted;
use super::write::Writer;
use crate::Watcher;
use crate::catalog::Catalog;
use crate::error::{Error, Result, refused};
use crate::inventory::{Groups, Inventory, Topic, TopicDetails};
use crate::options::Options;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{ResumePoint, SourcePartition};
use crate::transfer::source::{Kind, Source};

/// The options for writing to a backup. Without `compresses` or `recipients`, the settings of the last run apply.
#[derive(Clone, Debug)]
pub struct BackupOptions {
    pub place: Place,
    pub compresses: Option<bool>,
    pub recipients: Vec<Recipient>,
    /// Writing needs no secret keys. With them, a run can look for deleted keys in an encrypted backup.
    pub keys: Keys,
    /// If set, the run prunes the files of its topics that are older than this.
    pub keep: Option<Duration>,
}

/// A backup that has been checked, but not changed.
#[derive(Debug)]
pub(crate) struct Prepared {
    backup_options: BackupOptions,
    store: Arc<dyn Store>,
    pub(super) manifest: Manifest,
    /// The revision of the stored manifest, or `None` for a new backup.
    revision: Option<Revision>,
    /// The names that this run's topics have in the backup, in the order of the inventory.
    pub(super) names: Vec<String>,
    /// The names and sizes of the files that are in the store.
    listing: Listing,
    /// The files that the check has found damaged.
    pub damage: Vec<Damage>,
}

impl Prepared {
    /// Opens the backup, and checks that the topics in `inventory` fit it. `notify` shows a line to the user.
    pub async fn new(
        backup_options: BackupOptions,
        source: &Source,
        inventory: &Inventory,
        options: &Options,
        notify: &dyn Fn(&str),
    ) -> Result<Self> {
        if options.restarts {
            return Err(refused("--restart does not delete a backup; choose another directory"));
        }

        let empty_manifest = Manifest {
            origin: inventory.origin.clone(),
            settings: options.settings.clone(),
            ..Manifest::default()
        };
        let names = options.names.clone();
        let topics = inventory.topics.clone();
        let mut prepared = run_blocking(move || Self::open(backup_options, empty_manifest, &topics, &names)).await?;

        for (topic, name) in inventory.topics.iter().zip(&prepared.names) {
            prepared.check_topic(topic, name, notify)?;
        }
        prepared.keep_encryption(source, options, notify)?;
        prepared.choose_packing(notify)?;
        Ok(prepared)
    }

    /// Reads the manifest, which must have the origin and the settings of `empty_manifest`, and checks the files.
    fn open(
        backup_options: BackupOptions,
        empty_manifest: Manifest,
        topics: &[Topic],
        names: &[String],
    ) -> Result<Self> {
        let place = &backup_options.place;
        let store = place.open()?;
        store.check_writable()?;

        let (manifest, revision) = match Manifest::read(&*store)? {
            Some((found, _)) if found.origin != empty_manifest.origin => {
                let why = format!(
                    "is a backup of cluster {}, not of {}",
                    found.origin, empty_manifest.origin
                );
                return Err(unsuitable_location(place, &why));
            }
            Some((found, _)) if found.settings != empty_manifest.settings => {
                let why = match found.settings.as_str() {
                    "" => "was made with other options: it has no range, filter or mask".to_owned(),
                    settings => format!("was made with other options: '{settings}'"),
                };
                return Err(unsuitable_location(place, &why));
            }
            Some((found, revision)) => (found, Some(revision)),
            None if store.is_empty()? => (empty_manifest, None),
            None => return Err(unsuitable_location(place, "is neither empty nor a backup")),
        };

        let names = topics
            .iter()
            .zip(names)
            .map(|(topic, name)| manifest.name_to_continue(topic, name))
            .collect();
        let mut prepared = Self {
            backup_options,
            store,
            manifest,
            revision,
            names,
            listing: Listing::new(),
            damage: Vec::new(),
        };
        prepared.check_case_collisions()?;
        prepared.check_files()?;
        Ok(prepared)
    }

    /// Checks that a source topic fits what the backup already has under `name`.
    fn check_topic(&self, topic: &Topic, name: &str, notify: &dyn Fn(&str)) -> Result {
        let Some(stored) = self.manifest.topics.get(name) else {
            return Ok(());
        };
        if stored.source.name != topic.name {
            let why = format!("has topic {} under the name {name}", stored.source.name);
            return Err(unsuitable_location(&self.backup_options.place, &why));
        }

        let mut stored_catalog = Catalog::of(&stored.source, &stored.details);
        if topic.schemas.is_none() && !stored_catalog.schemas.is_empty() {
            notify(&format!(
                "warning: the backup has schemas of topic {name}, but gets no new ones without --from-registry"
            ));
        }

        // This merge is only a trial. It fails if the registry now has a different schema under a stored id.
        stored_catalog.merge(Catalog::of(topic, &TopicDetails::default()))
    }

    /// The usual file systems of macOS and Windows ignore case, so two topics could overwrite each other's files.
    fn check_case_collisions(&self) -> Result {
        let is_directory = matches!(self.backup_options.place, Place::Directory(_));
        let ignores_case = cfg!(any(windows, target_os = "macos")) && is_directory;
        if !ignores_case {
            return Ok(());
        }

        let mut by_lowercase = HashMap::new();
        for name in self.manifest.topics.keys().chain(&self.names) {
            if let Some(other) = by_lowercase.insert(name.to_ascii_lowercase(), name)
                && other != name
            {
                return Err(refused(format!(
                    "the topics {other} and {name} differ only in case; on this system, each needs a backup of its own"
                )));
            }
        }
        Ok(())
    }

    /// Checks the files of this run's topics, and marks the damaged ones in the manifest.
    fn check_files(&mut self) -> Result {
        self.listing = self.store.list()?;

        for name in &self.names {
            // The views borrow the manifest, so the files can be marked only after all of them have been checked.
            let mut damage_flags = Vec::new();
            for view in self.manifest.views(name) {
                for (segment, offsets) in view.files() {
                    let flaw = self.find_flaw(&view, segment)?;
                    damage_flags.push(flaw.is_some());

                    if let Some(flaw) = flaw {
                        self.damage.push(Damage {
                            partition: view.name.clone(),
                            offsets,
                            path: self.store.path(&segment.name(&view.directory)),
                            flaw,
                        });
                    }
                }
            }

            if let Some(stored) = self.manifest.topics.get_mut(name) {
                mark_damaged_files(stored, damage_flags);
            }
        }
        Ok(())
    }

    /// Checks the size of a file, and for some files also the checksum.
    ///
    /// Reading every file in every run would cost more than the run itself. So this only reads suspicious files, and
    /// the last file of each partition, whose records the source is most likely to still have.
    fn find_flaw(&self, view: &PartitionView<'_>, segment: &Segment) -> Result<Option<Flaw>> {
        let listed_size = self.listing.get(&segment.name(&view.directory)).copied();
        let size_flaw = segment.check_size(listed_size).err();

        let last_segment = view.partition.segments.last();
        let is_last = last_segment.is_some_and(|last| last.base_offset == segment.base_offset);
        let is_suspicious = size_flaw.is_some() || segment.is_damaged;
        if !is_suspicious && !is_last {
            return Ok(None);
        }

        match segment.open(&*self.store, &view.directory) {
            // The file could be read. The inner error is the flaw that the check has found in it, if any.
            Ok(checked) => Ok(checked.err()),
            // A file in archive storage cannot be read, so only its size is checked.
            Err(Error::Archived(_)) => Ok(size_flaw),
            Err(e) => Err(e),
        }
    }

    /// Encrypts a new copy of an encrypted backup to the same keys, unless the user has chosen others.
    fn keep_encryption(&mut self, source: &Source, options: &Options, notify: &dyn Fn(&str)) -> Result {
        let Kind::Backup(source) = &source.0 else {
            return Ok(());
        };
        let has_recipients = self.is_encrypted() || !self.backup_options.recipients.is_empty();
        if source.recipients().is_empty() || has_recipients || !options.checks(HarmId::UNENCRYPTED_COPY) {
            return Ok(());
        }

        if self.revision.is_none() {
            notify("the copy is encrypted to the same keys as its source");
            self.backup_options.recipients = source.recipients().to_vec();
            return Ok(());
        }

        options.permit(Harm::new(
            HarmId::UNENCRYPTED_COPY,
            format!(
                "{} is encrypted, and {} would get its records in the clear",
                source.place, self.backup_options.place
            ),
            "copy it to a new directory, or add --encrypt-to",
        ))
    }

    /// Decides how this run compresses and encrypts its files.
    fn choose_packing(&mut self, notify: &dyn Fn(&str)) -> Result {
        let is_new_backup = self.revision.is_none();
        let packing = &mut self.manifest.packing;

        // A new backup in a bucket is compressed by default, because uploading is slower than compressing, and storage
        // costs money.
        let is_new_in_bucket = is_new_backup && matches!(self.backup_options.place, Place::Bucket(_));
        packing.is_compressed = self
            .backup_options
            .compresses
            .unwrap_or(packing.is_compressed || is_new_in_bucket);

        let recipients = &self.backup_options.recipients;
        if !recipients.is_empty() && *recipients != packing.recipients {
            if !is_new_backup {
                if packing.recipients.is_empty() {
                    notify("warning: the backup's existing files stay unencrypted");
                } else {
                    notify("the backup's existing files still need the earlier keys");
                }
            }
            packing.recipients.clone_from(recipients);
        }

        // Packing empty data shows whether the encryption keys are valid, before anything is written.
        packing
            .pack(Vec::new())
            .map_err(|e| refused(format!("--encrypt-to: {e}")))?;
        Ok(())
    }

    /// Returns how far earlier runs have backed up a partition, if the backup has it.
    pub fn earlier(&self, partition: SourcePartition) -> Option<ResumePoint> {
        let name = &self.names[partition.topic];
        let view = self
            .manifest
            .view(TopicPartition::new(name.as_str(), partition.number))?;
        Some(ResumePoint {
            topic_id: self.manifest.topics[name].source.id,
            next: view.offsets.end,
            account: view.account(),
        })
    }

    fn is_encrypted(&self) -> bool {
        self.manifest.packing.encoding().is_encrypted()
    }

    /// Whether earlier runs have stored any record.
    pub fn has_records(&self) -> bool {
        let mut views = self.manifest.topics.keys().flat_map(|topic| self.manifest.views(topic));

        views.any(|view| !view.partition.segments.is_empty())
    }

    /// Opens what earlier runs have stored, and describes this run's topics as they are there. Returns `None` if
    /// the backup is new, or is encrypted and there is no key.
    pub fn stored(&self) -> Option<(Source, Vec<Topic>)> {
        if self.is_encrypted() && self.backup_options.keys.is_empty() {
            return None;
        }

        let backup = Backup {
            place: self.backup_options.place.clone(),
            store: self.store.clone(),
            manifest: Arc::new(self.manifest.clone()),
            revision: self.revision.clone()?,
            keys: self.backup_options.keys.clone(),
        };
        let topics = self.names.iter().map(|name| backup.topic(name).unwrap_or_default());
        let topics = topics.collect();

        Some((backup.into(), topics))
    }

    /// The names that this run's topics have in the backup.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// The names that the backup's topics have in the source.
    pub fn source_names(&self) -> BTreeSet<String> {
        let topics = self.manifest.topics.values();
        let names = topics.map(|stored| stored.source.name.clone());

        // A topic that this run begins has no name yet.
        names.filter(|name| !name.is_empty()).collect()
    }

    /// The time before which `--keep` prunes records.
    pub fn keeps_from_ms(&self) -> Option<i64> {
        self.backup_options.keep.map(care::age_limit_ms)
    }

    /// Returns the existing files that `--keep` will delete. It changes nothing.
    pub fn expiring(&self, read_plan: &ReadPlan) -> Vec<Pruned> {
        let Some(keep) = self.backup_options.keep else {
            return Vec::new();
        };
        let mut pruned = Vec::new();

        for ((name, topic), details) in self.names.iter().zip(&read_plan.topics).zip(&read_plan.facts) {
            if let Some(mut stored) = self.manifest.topics.get(name).cloned() {
                stored.set_cleanup(topic, details);
                pruned.extend(stored.expire(name, keep));
            }
        }
        pruned
    }

    /// Claims the backup, stores the plan in its manifest, and clears expired files and those of interrupted runs.
    pub async fn start(self, read_plan: &ReadPlan, watcher: &dyn Watcher) -> Result<Writer> {
        let Self {
            backup_options,
            store,
            mut manifest,
            revision,
            names,
            listing,
            ..
        } = self;

        // `unlisted::clear` deletes leftover files only in the partitions that the backup had before this run, so those
        // are collected before the manifest changes.
        let known_partitions: HashSet<_> = manifest
            .topics
            .keys()
            .flat_map(|topic| manifest.views(topic))
            .map(|view| view.name)
            .collect();
        record_plan(&mut manifest, &names, read_plan)?;

        // Leftover files are cleared only in the partitions that this run backs up.
        let run_partitions: HashSet<_> = read_plan
            .to_read
            .accounts
            .keys()
            .map(|partition| TopicPartition::new(names[partition.topic].as_str(), partition.number))
            .collect();
        let mut unlisted_files = unlisted::find(&manifest, listing);
        unlisted_files.retain(|file| run_partitions.contains(&file.partition));

        // Pruning comes first, because a full disk has no room for anything else.
        let pruned = manifest.expire(&names, backup_options.keep);
        let expired_files = Pruned::all_files(&pruned);

        let (writer, warning) = run_blocking(move || {
            let claim = Claim::take(store, &mut manifest, revision.as_ref(), &expired_files)?;
            let warning = unlisted::clear(&claim, &manifest, &known_partitions, unlisted_files)?;
            Ok::<_, Error>((Writer::new(claim, manifest, names, backup_options), warning))
        })
        .await?;

        Pruned::report(&pruned, watcher);
        if let Some(warning) = warning {
            watcher.tell(&warning);
        }
        Ok(writer)
    }
}

/// `damage_flags` has one flag for each file of the topic, in the order of the manifest.
fn mark_damaged_files(stored: &mut StoredTopic, damage_flags: Vec<bool>) {
    let segments = stored
        .partitions
        .iter_mut()
        .flat_map(|partition| &mut partition.segments);

    for (segment, is_damaged) in segments.zip(damage_flags) {
        segment.is_damaged = is_damaged;
    }
}

/// Enters the run's topics into the manifest, with the offsets at which each partition resumes and should end.
fn record_plan(manifest: &mut Manifest, names: &[String], read_plan: &ReadPlan) -> Result {
    let topics = &read_plan.topics;
    for ((topic, details), name) in topics.iter().zip(&read_plan.facts).zip(names) {
        manifest
            .topics
            .entry(name.clone())
            .or_default()
            .update(topic, details)?;
    }

    if let Some(acls) = &read_plan.acls {
        if read_plan.source.admin().is_some() {
            manifest.update_acls_of_others(acls, names);
        }
        manifest.set_client_acls(acls, topics, &read_plan.facts);
    }

    for range in &read_plan.to_read.ranges {
        let stored = manifest.topics.entry(names[range.partition.topic].clone()).or_default();
        let index = range.partition.number as usize;
        let stored_offsets = &mut stored.source.partitions[index];
        let partition = &mut stored.partitions[index];

        // The stored offsets are those that are backed up already, so they end where this run begins to read. The
        // writer moves that end towards the goal.
        if partition.segments.is_empty() {
            stored_offsets.start = range.offsets.start;
        }
        stored_offsets.end = range.offsets.start;
        partition.goal = range.offsets.end;
        partition.account = read_plan.to_read.accounts[&range.partition].clone();
    }

    // An offline partition that has never been read must not look empty. A goal above 0 marks it as incomplete.
    let is_offline = |partition: &SourcePartition| read_plan.options.offline.contains(&partition.named(topics));
    for offline in SourcePartition::all(topics).filter(is_offline) {
        let stored = manifest.topics.entry(names[offline.topic].clone()).or_default();
        let partition = &mut stored.partitions[offline.number as usize];
        let was_never_read = partition.account.began_ms.is_none();
        if was_never_read {
            partition.goal = partition.goal.max(1);
        }
    }
    Ok(())
}

fn unsuitable_location(place: &Place, why: &str) -> crate::Error {
    refused(format!("{place} {why}; choose another directory"))
}

impl StoredTopic {
    /// Stores the current state of the source topic. If this run does not copy configs, ACLs or schemas, the stored
    /// ones stay.
    fn update(&mut self, topic: &Topic, details: &TopicDetails) -> Result {
        let old = std::mem::take(&mut self.source);
        let new = topic.clone();

        // The offsets stay as they are, because they describe the backup. So do the groups, whose new offsets are
        // stored only after their records. Schemas are merged below.
        self.source = Topic {
            partitions: old.partitions,
            configs: new.configs.or(old.configs),
            acls: new.acls.or(old.acls),
            groups: old.groups.or(new.groups.map(|_| Groups::new())),
            schemas: old.schemas,
            max_message_bytes: new.max_message_bytes.max(old.max_message_bytes),
            ..new
        };
        self.details.replication_factor = details.replication_factor.or(self.details.replication_factor);
        if topic.configs.is_some() {
            self.details.inherited_configs.clone_from(&details.inherited_configs);
        }
        if topic.groups.is_some() {
            self.details.may_lack_groups = details.may_lack_groups;
        }
        self.details.access = details.access.or(self.details.access);

        let partition_count = topic.partitions.len().max(self.partitions.len());
        self.source.partitions.resize(partition_count, 0..0);
        self.partitions.resize(partition_count, Partition::default());
        self.set_cleanup(topic, details);

        if topic.schemas.is_some() {
            self.add_schemas(Catalog::of(topic, details))?;
        }
        Ok(())
    }

    /// Stores the cleanup policy and its limits, if the source has told them.
    pub fn note_cleanup(&mut self, details: &TopicDetails) {
        if details.cleanup.is_some() {
            self.details.cleanup = details.cleanup;
            self.details.cleanup_configs.clone_from(&details.cleanup_configs);
        }
    }

    /// Stores what decides which files may be pruned.
    fn set_cleanup(&mut self, topic: &Topic, details: &TopicDetails) {
        self.note_cleanup(details);

        let needs_starts = self.details.expires() && self.details.tombstone_ms().is_some();
        for (partition, offsets) in self.partitions.iter_mut().zip(&topic.partitions) {
            partition.source_start = needs_starts.then_some(offsets.start);
        }
    }

    /// Merges the source's current group offsets into the stored ones.
    pub fn set_groups(&mut self, topic: &Topic, details: &TopicDetails) {
        let Some(current) = &topic.groups else { return };

        let partitions = &self.source.partitions;
        let groups = self.source.groups.get_or_insert_default();
        merge_groups(groups, current, partitions);
        merge_groups(&mut self.details.share_groups, &details.share_groups, partitions);

        // Old metadata only stays for the groups that are in the backup, but no longer in the source.
        let metadata = &mut self.details.offset_metadata;
        metadata.retain(|group, _| groups.contains_key(group) && !current.contains_key(group));
        metadata.extend(details.offset_metadata.clone());
    }

    pub fn add_schemas(&mut self, new: Catalog) -> Result {
        let mut merged = Catalog::of(&self.source, &self.details);
        merged.merge(new)?;

        self.source.schemas = Some(merged.schemas);
        self.details.usage = merged.usage;
        Ok(())
    }
}

/// A group that was deleted or has expired in the source stays in the backup, until pruning has passed all its offsets.
/// `partitions` has the offsets that the backup holds of each partition.
fn merge_groups(stored: &mut Groups, current: &Groups, partitions: &[Range<i64>]) {
    stored.retain(|_, committed| {
        committed.iter().any(|(partition, offset)| {
            let backed_up = partitions.get(*partition as usize);
            backed_up.is_some_and(|backed_up| *offset >= backed_up.start)
        })
    });

    for (group, offsets) in current {
        stored.entry(group.clone()).or_default().extend(offsets);
    }
}
