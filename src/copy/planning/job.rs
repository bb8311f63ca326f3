//! Plans a copy, and checks it before anything is written.

use std::collections::HashMap;
use std::path::PathBuf;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_client::consumer::Scope;
use kt_ops::plan::Edit;
use kt_ops::records::{Filter, Pattern};

use crate::accounting::shortfall::Shortfall;
use crate::catalog::Carrier;
use crate::error::{Result, refused};
use crate::hazards::{self, Hazard};
use crate::inventory::{Inventory, Topic};
use crate::options::Order;
use crate::planning::read_plan::{OffsetsToRead, ReadPlan};
use crate::transfer::read_loop::{ReadLoop, Summary, Watcher};
use crate::transfer::sink::{Earlier, Sink, SourcePartition};
use crate::transfer::source::{Cluster, Kind, Source};
use crate::{backup, cluster};

/// A [`Target`], with all that a backup can be.
#[derive(Debug)]
pub enum Destination {
    Cluster {
        cluster: Box<Cluster>,
        state: Option<PathBuf>,
    },
    Backup(backup::Storing),
}

#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "a copy has one, and its fields are released")]
pub enum Target {
    Cluster {
        cluster: Cluster,
        /// Where to note how far the copy has come. With `None`, it cannot be resumed.
        state: Option<PathBuf>,
    },
    Backup(PathBuf),
}

#[derive(Debug)]
pub(crate) enum Prepared {
    Cluster(Box<cluster::Prepared>),
    Backup(Box<backup::Prepared>),
}

impl Prepared {
    pub fn earlier(&self, partition: SourcePartition) -> Option<Earlier> {
        match self {
            Self::Cluster(target) => target.history.earlier(partition),
            Self::Backup(target) => target.earlier(partition),
        }
    }
}

/// A copy that is ready to run.
#[derive(Debug)]
pub struct Job {
    pub(crate) read_plan: ReadPlan,
    pub(crate) target: Prepared,
    hazards: Vec<Hazard>,
    /// For [`Job::gaps`].
    gap_texts: Vec<String>,
    /// Holds the ledger of a copy that cannot be resumed.
    _scratch: Option<tempfile::TempDir>,
}

async fn check_apart(source: &Source, target: &Destination, inventory: &Inventory, names: &[String]) -> Result {
    let mut seen = HashMap::new();
    for (topic, name) in inventory.topics.iter().zip(names) {
        kt_formats::topic_name::validate(name).map_err(refused)?;
        if let Some(other) = seen.insert(name, &topic.name) {
            return Err(refused(format!("both {other} and {} would become {name}", topic.name)));
        }
        if kt_formats::topic_name::is_internal(name) {
            return Err(refused(format!(
                "only Kafka writes to {name}; '--with groups' copies the offsets of groups"
            )));
        }
    }
    match (&source.0, target) {
        (Kind::Cluster(from), Destination::Cluster { cluster: to, .. }) => {
            if from.admin.cluster().await?.cluster_id != to.admin.cluster().await?.cluster_id {
                return Ok(());
            }
            // Clusters that were set up from the same example have the same id, but their topics have not.
            for topic in inventory.topics.iter().filter(|topic| seen.contains_key(&topic.name)) {
                let there = to.admin.describe_topics(std::slice::from_ref(&topic.name), false).await;
                if matches!(&there[..], [(_, Ok(there))] if !topic.differs_from(there.topic_id)) {
                    let name = &topic.name;
                    return Err(refused(format!(
                        "topic {name} would be both read and written; choose another target, or --rename"
                    )));
                }
            }
            Ok(())
        }
        (Kind::Backup(from), Destination::Backup(to)) if from.place.is_same(&to.place) => {
            Err(refused("the source and the target are the same directory"))
        }
        _ => Ok(()),
    }
}

impl Job {
    /// `tell` gets what the user should know.
    ///
    /// # Errors
    /// The target cannot take the records, or the source does not fit an earlier run.
    #[doc(hidden)]
    pub fn prepare(
        source: Source,
        inventory: Inventory,
        target: Destination,
        order: Order,
        tell: &dyn Fn(&str),
    ) -> LocalBoxFuture<'_, Result<Self>> {
        Self::check(source, inventory, target, order, tell).boxed_local()
    }

    async fn check(
        source: Source,
        inventory: Inventory,
        target: Destination,
        order: Order,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        let (began_ms, options) = (kt_java::lang::now_ms(), &order.options);
        check_apart(&source, &target, &inventory, &options.names).await?;
        if options.follows && source.admin().is_none() {
            return Err(refused("a backup cannot be followed"));
        }
        if let Some(reason) = cluster::survey::hidden_groups(&source, &inventory.topics).await? {
            tell(&format!("warning: {reason}"));
        }

        let facts = source.facts(&inventory.topics).await?;
        let (mut work, mut limits, mut scratch) = (OffsetsToRead::default(), None, None);
        let target = match target {
            Destination::Backup(storing) => {
                let target = backup::Prepared::new(storing, &inventory, options, tell).await?;
                work.gaps
                    .extend(target.damage.iter().cloned().map(Shortfall::DamagedTarget));
                work.gaps.extend(order.offline.iter().cloned().map(Shortfall::Offline));
                Prepared::Backup(Box::new(target))
            }
            Destination::Cluster { cluster, state } => {
                let state = match state {
                    Some(dir) => dir,
                    None => scratch
                        .insert(tempfile::tempdir().map_err(crate::error::about(&std::env::temp_dir()))?)
                        .path()
                        .to_owned(),
                };
                let mut target = cluster::Prepared::new(*cluster, &source, &inventory, &order, &state, tell).await?;
                (work.present, limits) = (target.history.present()?, Some(target.limits.clone()));
                Prepared::Cluster(Box::new(target))
            }
        };
        let read_plan = ReadPlan {
            source,
            topics: inventory.topics,
            facts,
            order,
            to_read: work,
            limits,
            began_ms,
        };
        let mut job = Self {
            read_plan,
            target,
            hazards: Vec::new(),
            gap_texts: Vec::new(),
            _scratch: scratch,
        };
        job.choose_work(tell).await?;
        job.read_plan.stop_at_horizon(tell).await?;
        job.look_ahead(tell).await?;

        job.hazards = match &mut job.target {
            Prepared::Cluster(target) => hazards::of_cluster(&mut job.read_plan, target, tell).await?,
            Prepared::Backup(target) => hazards::of_backup(&job.read_plan, target),
        };
        job.gap_texts = job.read_plan.to_read.gaps.iter().map(ToString::to_string).collect();
        Ok(job)
    }

    /// What the user should see before the job runs.
    #[doc(hidden)]
    pub fn hazards(&self) -> &[Hazard] {
        &self.hazards
    }

    #[doc(hidden)]
    pub fn source(&self) -> &Source {
        &self.read_plan.source
    }

    pub fn topics(&self) -> &[Topic] {
        &self.read_plan.topics
    }

    /// What changes in the target before the records are written.
    pub fn edits(&self) -> Vec<Edit> {
        match &self.target {
            Prepared::Cluster(target) => target.edits(),
            Prepared::Backup(_) => Vec::new(),
        }
    }

    /// What is known to be missing already.
    pub fn gaps(&self) -> &[String] {
        &self.gap_texts
    }

    /// For each topic, the number of offsets to read. Not each has a record that is copied.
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
    #[doc(hidden)]
    pub fn execute<'a>(
        self,
        carrier: Option<&'a dyn Carrier>,
        pattern: Option<Pattern>,
        watcher: &'a dyn Watcher,
        stop: LocalBoxFuture<'a, ()>,
    ) -> LocalBoxFuture<'a, Result<Summary>> {
        async move {
            let Self {
                read_plan,
                target,
                _scratch,
                ..
            } = self;
            let ReadPlan {
                source,
                topics,
                to_read: work,
                order: Order { options, .. },
                ..
            } = &read_plan;
            let sink = match target {
                Prepared::Cluster(target) => Sink::Cluster(Box::new(target.start(topics, work).await?)),
                Prepared::Backup(target) => Sink::Backup(Box::new(target.start(&read_plan, watcher).await?)),
            };
            let scope = match (pattern, options.partition) {
                (Some(pattern), _) => Scope::Matching(pattern),
                (None, Some(_)) => Scope::Assigned,
                (None, None) => Scope::Topics,
            };
            let scan = source.read(&work.ranges, topics, options.follows.then_some(scope))?;
            let summary = ReadLoop::new(&read_plan, sink, carrier, watcher).run(scan, stop).await;
            Filter::unseen_fields(&options.selection.filters).for_each(|note| watcher.tell(&note));
            Ok(summary)
        }
        .boxed_local()
    }
}
