//! A [`Job`] is one run of a copy, and the entry point of this crate.
//!
//! [`Job::prepare`] plans the run, and makes every check that is possible without changing the target. The caller can
//! then show the planned edits, before [`Job::execute`] sets up the target and copies the records.
//!
//! An *inventory* lists the source's topics to copy. A *gap*, or `Shortfall`, is something that should be copied but is missing. A *ledger* is the local file in
//! which a copy to a cluster records its progress.

use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_changes::plan::Edit;
use kt_client::consumer::Scope;
use kt_formats::boxed;
use kt_records::{Filter, Pattern};

use crate::Watcher;
use crate::accounting::shortfall::Shortfall;
use crate::catalog::SchemaTranslator;
use crate::error::{Error, Result, about, refused};
use crate::hazards;
use crate::inventory::{Inventory, Snapshot, Topic};
use crate::options::Options;
use crate::planning::read_plan::{OffsetsToRead, ReadPlan};
use crate::transfer::read_loop::{ReadLoop, Summary};
use crate::transfer::sink::{ResumePoint, Sink, SourcePartition};
use crate::transfer::source::{Cluster, Kind, Source};
use crate::{backup, cluster};

/// Where a job copies to.
#[derive(Debug)]
pub enum Target {
    Cluster {
        cluster: Box<Cluster>,
        /// The directory for the ledgers. With `None`, the copy cannot be resumed.
        state: Option<PathBuf>,
    },
    Backup(backup::BackupOptions),
}

/// A target that has been checked, but not changed.
#[derive(Debug)]
pub(crate) enum Prepared {
    Cluster(Box<cluster::Prepared>),
    Backup(Box<backup::Prepared>),
}

impl Prepared {
    /// Returns how far earlier runs have come in a partition.
    pub fn resume_point(&self, partition: SourcePartition) -> Option<ResumePoint> {
        match self {
            Self::Cluster(target) => target.history.earlier(partition),
            Self::Backup(target) => target.earlier(partition),
        }
    }

    /// The target and its topics, to read what they had before this run. `None` for a backup that is new, or that
    /// cannot be decrypted.
    pub fn contents(&self) -> Option<(Source, Vec<Topic>)> {
        match self {
            Self::Cluster(target) => Some(target.contents()),
            Self::Backup(target) => target.stored(),
        }
    }

    /// Whether the target has got any record through earlier runs.
    pub fn has_copies(&mut self) -> Result<bool> {
        Ok(match self {
            Self::Cluster(target) => !target.history.first_copied()?.is_empty(),
            Self::Backup(target) => target.has_records(),
        })
    }
}

/// A copy that is ready to run.
#[derive(Debug)]
pub struct Job {
    pub(crate) read_plan: ReadPlan,
    pub(crate) target: Prepared,
    /// The losses that the options ask for, apart from those of changed configs.
    losses: Vec<String>,
    is_reviewed: bool,
    /// Holds the ledger of a copy that cannot be resumed.
    _temporary_ledger_dir: Option<tempfile::TempDir>,
}

/// Checks that the names in the target are valid and distinct, and that nothing would be both read and written.
async fn check_no_collisions(source: &Source, target: &Target, inventory: &Inventory, names: &[String]) -> Result {
    let mut sources_by_target = HashMap::new();
    for (topic, name) in inventory.topics.iter().zip(names) {
        kt_formats::topic_name::validate(name).map_err(refused)?;
        if let Some(other) = sources_by_target.insert(name, &topic.name) {
            return Err(refused(format!("both {other} and {} would become {name}", topic.name)));
        }
        if kt_formats::topic_name::is_internal(name) {
            return Err(refused(format!(
                "only Kafka writes to {name}; '--with groups' copies the offsets of groups"
            )));
        }
    }

    match (&source.0, target) {
        (Kind::Cluster(from), Target::Cluster { cluster: to, .. }) => {
            if from.admin.cluster().await?.cluster_id != to.admin.cluster().await?.cluster_id {
                return Ok(());
            }

            for topic in &inventory.topics {
                let name = &topic.name;
                let is_also_written = sources_by_target.contains_key(name);
                if is_also_written && may_have_same_topic(to, topic).await {
                    return Err(refused(format!(
                        "topic {name} would be both read and written; choose another target, or --rename"
                    )));
                }
            }
            Ok(())
        }
        (Kind::Backup(from), Target::Backup(to)) if from.place.is_same(&to.place) => {
            Err(refused("the source and the target are the same directory"))
        }
        _ => Ok(()),
    }
}

/// Whether the target may have this very topic of the source. Clusters that were set up from the same example share a
/// cluster id, so only the topic ids can tell their topics apart.
async fn may_have_same_topic(target: &Cluster, topic: &Topic) -> bool {
    let names = std::slice::from_ref(&topic.name);
    let described = target.admin.describe_topics(names, false).await;

    match &described[..] {
        [(_name, Ok(in_target))] => !topic.differs_from(in_target.topic_id),
        // The target lacks the topic, or cannot describe it.
        _ => false,
    }
}

/// Fails for the topics that the user cannot read, and notes whether there may be groups that the user cannot see.
async fn check_permissions(source: &Source, snapshot: &mut Snapshot, tell: &dyn Fn(&str)) -> Result {
    let topics = &snapshot.inventory.topics;

    let Some(admin) = source.admin() else {
        let mut pairs = topics.iter().zip(&snapshot.details);
        if pairs.any(|(topic, details)| topic.groups.is_some() && details.may_lack_groups) {
            tell("the backup has only the groups that its user was allowed to describe");
        }
        return Ok(());
    };

    let names: Vec<_> = topics.iter().map(|topic| topic.name.clone()).collect();
    let (unreadable, hidden_groups) = tokio::join!(
        cluster::survey::unreadable(admin, &names),
        cluster::survey::hidden_groups(source, topics)
    );
    if !unreadable.is_empty() {
        return Err(Error::Topics(unreadable));
    }

    let hidden_groups = hidden_groups?;
    if let Some(reason) = hidden_groups {
        tell(&format!("warning: {reason}"));
    }
    for details in &mut snapshot.details {
        details.may_lack_groups = hidden_groups.is_some() || !snapshot.denied_groups.is_empty();
    }
    Ok(())
}

/// A live group would seem to lag in a renamed topic that it never reads, so it gets offsets there only on request.
fn drop_groups_of_renamed(topics: &mut [Topic], options: &Options) {
    for (topic, name) in topics.iter_mut().zip(&options.names) {
        if topic.name != *name && !options.with.groups {
            topic.groups = None;
        }
    }
}

impl Job {
    /// Plans a copy, and checks it without changing the target. `tell` receives notes and warnings for the user.
    ///
    /// # Errors
    /// The target cannot take the records, or the source does not fit an earlier run.
    pub fn prepare(
        source: Source,
        snapshot: Snapshot,
        target: Target,
        options: Options,
        tell: &dyn Fn(&str),
    ) -> LocalBoxFuture<'_, Result<Self>> {
        Self::plan_and_check(source, snapshot, target, options, tell).boxed_local()
    }

    async fn plan_and_check(
        source: Source,
        mut snapshot: Snapshot,
        target: Target,
        mut options: Options,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        let began_ms = kt_java::lang::now_ms();

        check_no_collisions(&source, &target, &snapshot.inventory, &options.names).await?;
        hazards::exclusions::check(&source, &snapshot.inventory.topics, &options).await?;

        let is_from_backup = source.admin().is_none();
        if options.follows && is_from_backup {
            return Err(refused("a backup cannot be followed"));
        }
        if matches!(target, Target::Cluster { .. }) {
            drop_groups_of_renamed(&mut snapshot.inventory.topics, &options);
        }
        check_permissions(&source, &mut snapshot, tell).await?;
        let inventory = &snapshot.inventory;

        let mut to_read = OffsetsToRead::default();
        let mut limits = None;
        let mut temporary_ledger_dir = None;

        let target = match target {
            Target::Backup(backup_options) => {
                let mut target = backup::Prepared::new(backup_options, &source, inventory, &options, tell).await?;
                target
                    .set_aside_replaced_topics(&source, &inventory.topics, tell)
                    .await?;
                options.names = target.names().to_vec();

                for damage in &target.damage {
                    to_read.gaps.push(Shortfall::DamagedTarget(damage.clone()));
                }
                for partition in &options.offline {
                    to_read.gaps.push(Shortfall::Offline(partition.clone()));
                }
                Prepared::Backup(Box::new(target))
            }
            Target::Cluster { cluster, state } => {
                let ledger_dir = match state {
                    Some(dir) => dir,
                    None => {
                        let dir = tempfile::tempdir().map_err(about(&std::env::temp_dir()))?;
                        temporary_ledger_dir.insert(dir).path().to_owned()
                    }
                };

                let mut target =
                    cluster::Prepared::new(*cluster, &source, &snapshot, &options, &ledger_dir, tell).await?;
                to_read.present = target.history.present()?;
                limits = Some(target.limits.clone());
                Prepared::Cluster(Box::new(target))
            }
        };

        if !snapshot.denied_groups.is_empty() {
            to_read.gaps.push(Shortfall::DeniedGroups(snapshot.denied_groups));
        }
        if !snapshot.held_back.is_empty() {
            to_read.gaps.push(Shortfall::HeldBack(snapshot.held_back.clone()));
        }

        let read_plan = ReadPlan {
            source,
            topics: snapshot.inventory.topics,
            facts: snapshot.details,
            acls: snapshot.acls,
            held_back: snapshot.held_back,
            options,
            to_read,
            limits,
            began_ms,
        };
        let mut job = Self {
            read_plan,
            target,
            losses: Vec::new(),
            is_reviewed: false,
            _temporary_ledger_dir: temporary_ledger_dir,
        };

        // These steps choose the ranges to read, cut them at a relative end time, and read ahead to find problems.
        job.choose_offsets(tell).await?;
        job.read_plan.stop_at_horizon(tell).await?;
        job.look_ahead().await?;
        job.look_for_missed_tombstones(tell).await?;

        job.losses = match &mut job.target {
            Prepared::Cluster(target) => hazards::of_cluster(&mut job.read_plan, target, tell).await?,
            Prepared::Backup(target) => hazards::of_backup(&mut job.read_plan, target, tell).await?,
        };
        Ok(job)
    }

    /// Passes the planned changes through the gate, which asks before a loss. Running the job does that, too, so this
    /// is for a caller that makes changes of its own first.
    ///
    /// # Errors
    /// A change would do harm, or the user declines.
    #[boxed(?Send)]
    pub async fn review(&mut self) -> Result {
        if self.is_reviewed {
            return Ok(());
        }

        let options = &self.read_plan.options;
        if let Prepared::Cluster(target) = &self.target {
            target.review(options).await?;
        }

        // A job that takes over from another job has the same options, and so the same losses.
        if options.handover.is_none() {
            options.reviewer.confirm_losses(&self.losses)?;
        }
        self.is_reviewed = true;
        Ok(())
    }

    /// What earlier copies have written to a target cluster.
    pub(super) fn history(&self) -> Option<&cluster::History> {
        match &self.target {
            Prepared::Cluster(target) => Some(&target.history),
            Prepared::Backup(_) => None,
        }
    }

    pub fn source(&self) -> &Source {
        &self.read_plan.source
    }

    pub fn topics(&self) -> &[Topic] {
        &self.read_plan.topics
    }

    /// The name in the target for each topic.
    pub fn names(&self) -> &[String] {
        &self.read_plan.options.names
    }

    /// The source's names of the topics that the target backup has, and that this job does not copy.
    pub fn other_topics(&self) -> BTreeSet<String> {
        let Prepared::Backup(target) = &self.target else {
            return BTreeSet::new();
        };

        let mut names = target.source_names();
        for topic in self.topics() {
            names.remove(&topic.name);
        }
        names
    }

    /// What changes in the target before the records are written.
    pub fn edits(&self) -> Vec<Edit> {
        match &self.target {
            Prepared::Cluster(target) => target.edits(),
            Prepared::Backup(_) => Vec::new(),
        }
    }

    /// For each topic, the number of offsets to read. Fewer records may be copied, for example because of filters or
    /// compaction.
    pub fn offsets(&self) -> Vec<i64> {
        let mut offsets = vec![0; self.read_plan.topics.len()];
        for range in &self.read_plan.to_read.ranges {
            offsets[range.partition.topic] += range.offsets.end - range.offsets.start;
        }
        offsets
    }

    /// Copies until all is done, something fails, the source changes, or `stop` is ready. A job that follows its source
    /// also notices topics that come to match `pattern`.
    ///
    /// # Errors
    /// The target cannot be set up. Later errors are in the summary.
    pub fn execute<'a>(
        mut self,
        translator: Option<&'a dyn SchemaTranslator>,
        pattern: Option<Pattern>,
        watcher: &'a dyn Watcher,
        stop: LocalBoxFuture<'a, ()>,
    ) -> LocalBoxFuture<'a, Result<Summary>> {
        async move {
            self.review().await?;

            // The temporary directory is bound to a name, so that it lasts until the copy has ended.
            let Self {
                mut read_plan,
                target,
                _temporary_ledger_dir,
                ..
            } = self;
            let key_tables = std::mem::take(&mut read_plan.to_read.key_tables);
            let topics = &read_plan.topics;
            let to_read = &read_plan.to_read;
            let options = &read_plan.options;

            let sink = match target {
                Prepared::Cluster(target) => Sink::Cluster(Box::new(target.start(topics, to_read).await?)),
                Prepared::Backup(target) => Sink::Backup(Box::new(target.start(&read_plan, watcher).await?)),
            };

            // The scope determines which new topics and partitions a job notices while it follows its source.
            let scope = match (pattern, options.partition) {
                (Some(pattern), _) => Scope::Matching(pattern),
                (None, Some(_)) => Scope::Assigned,
                (None, None) => Scope::Topics,
            };
            let scope = if options.follows { Some(scope) } else { None };
            let scan = read_plan.source.read(&to_read.ranges, topics, scope)?;

            let summary = ReadLoop::new(&read_plan, key_tables, sink, translator, watcher)
                .run(scan, stop)
                .await;

            for note in Filter::unseen_fields(&options.selection.filters) {
                watcher.tell(&note);
            }
            Ok(summary)
        }
        .boxed_local()
    }
}
