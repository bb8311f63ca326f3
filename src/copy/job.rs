//! Plans a copy, and checks it before anything is written.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::path::PathBuf;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use kt_client::consumer::Scope;
use kt_formats::TopicPartition;
use kt_ops::records::Filter;

use kt_ops::plan::Edit;
use kt_ops::records::{Pattern, Selection, Span, Times};

use crate::error::{Error, Result, refused};
use crate::inventory::{Inventory, Topic};
use crate::mask::Mask;
use crate::pump::{Count, Pump, Watcher};
use crate::shape::{SchemaIds, Shaper};
use crate::sink::{Earlier, Sink, SourcePartition, Stretch};
use crate::source::{Cluster, Kind, Source, offsets_of};
use crate::{backup, cluster};

/// The size up to which records are joined into a batch.
pub(crate) const BATCH_BYTES: usize = 512 << 10;

#[derive(Clone, Copy, Debug)]
pub enum Start {
    First,
    Offset(i64),
    /// In ms since 1970.
    Time(i64),
    /// So many of the newest records of each topic.
    Last(usize),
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
pub struct Options {
    /// The name in the target for each topic of the inventory.
    pub names: Vec<String>,
    pub partition: Option<i32>,
    pub start: Start,
    /// In ms since 1970, exclusive.
    pub until: Option<i64>,
    pub selection: Selection,
    pub masks: Vec<Mask>,
    /// Describes the range, the filters and the masks. A copy goes on where one with the same text has stopped.
    pub settings: String,
    /// Whether to ignore earlier runs.
    pub restarts: bool,
    /// In bytes per second.
    pub rate: Option<u64>,
    pub follows: bool,
    pub is_dry_run: bool,
}

/// What a job that follows its source passes on to the next one, which takes over because the source has changed.
#[derive(Clone, Debug, Default)]
pub struct Sequel {
    /// The topics whose offsets in the ledger are those of a topic that was deleted.
    pub(crate) recreated: BTreeSet<String>,
}

impl Sequel {
    pub(crate) fn is_recreated(&self, topic: &str) -> bool {
        self.recreated.contains(topic)
    }
}

#[derive(Debug)]
pub enum Ending {
    Done,
    Stopped,
    /// The source has a new partition, a new topic or a recreated one. All that was read is written.
    Changed(Sequel),
    Failed(Error),
}

#[derive(Debug)]
pub struct Summary {
    /// For each topic.
    pub counts: Vec<Count>,
    /// What should have been copied and was not, in a sentence each.
    pub gaps: Vec<String>,
    pub ending: Ending,
}

#[derive(Debug)]
pub(crate) enum Prepared {
    Cluster(Box<cluster::Prepared>),
    Backup(backup::Prepared),
}

impl Prepared {
    pub fn earlier(&self, partition: SourcePartition) -> Option<Earlier> {
        match self {
            Self::Cluster(target) => target.earlier(partition),
            Self::Backup(target) => target.earlier(partition),
        }
    }
}

/// A copy that is ready to run.
#[derive(Debug)]
pub struct Job {
    pub(crate) source: Source,
    pub(crate) topics: Vec<Topic>,
    pub(crate) options: Options,
    pub(crate) target: Prepared,
    /// What to read.
    pub(crate) work: Vec<Stretch>,
    /// What cannot be read any more.
    lost: Vec<Stretch>,
    sequel: Option<Sequel>,
    gaps: Vec<String>,
    /// Holds the ledger of a copy that cannot be resumed.
    _scratch: Option<tempfile::TempDir>,
}

async fn check_apart(source: &Source, target: &Target, inventory: &Inventory, names: &[String]) -> Result {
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
        (Kind::Cluster(from), Target::Cluster { cluster: to, .. }) => {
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
        (Kind::Backup(from), Target::Backup(to)) if from.dir().canonicalize().ok() == to.canonicalize().ok() => {
            Err(refused("the source and the target are the same directory"))
        }
        _ => Ok(()),
    }
}

impl Job {
    /// `tell` gets what the user should know. A `sequel` goes on exactly where the job before it has stopped, reads what is
    /// new from its start, and gives the target the partitions that it lacks.
    ///
    /// # Errors
    /// The target cannot take the records, the source is damaged, or it does not fit an earlier run.
    #[doc(hidden)]
    pub fn prepare(
        source: Source,
        inventory: Inventory,
        target: Target,
        options: Options,
        sequel: Option<Sequel>,
        tell: &dyn Fn(&str),
    ) -> LocalBoxFuture<'_, Result<Self>> {
        Self::check(source, inventory, target, options, sequel, tell).boxed_local()
    }

    async fn check(
        source: Source,
        inventory: Inventory,
        target: Target,
        options: Options,
        sequel: Option<Sequel>,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        check_apart(&source, &target, &inventory, &options.names).await?;
        let gaps = match &source.0 {
            Kind::Backup(_) if options.follows => return Err(refused("a backup cannot be followed")),
            Kind::Backup(backup) => backup.verify(&inventory.topics).await?,
            Kind::Cluster(_) => Vec::new(),
        };
        let mut scratch = None;
        let target = match target {
            Target::Backup(_) if options.restarts => {
                return Err(refused("--restart does not delete a backup; choose another directory"));
            }
            Target::Backup(dir) => Prepared::Backup(backup::Prepared::new(
                &dir,
                &inventory,
                &options.names,
                &options.settings,
            )?),
            Target::Cluster { cluster, state } => {
                let state = match state {
                    Some(dir) => dir,
                    None => scratch
                        .insert(tempfile::tempdir().map_err(crate::error::about(&std::env::temp_dir()))?)
                        .path()
                        .to_owned(),
                };
                Prepared::Cluster(Box::new(
                    cluster::Prepared::new(cluster, &inventory, &options, sequel.as_ref(), &state, tell).await?,
                ))
            }
        };
        let mut job = Self {
            source,
            topics: inventory.topics,
            options,
            target,
            work: Vec::new(),
            lost: Vec::new(),
            sequel,
            gaps,
            _scratch: scratch,
        };
        job.choose_work(tell).await?;
        job.look_ahead(tell).await?;
        Ok(job)
    }

    async fn choose_work(&mut self, tell: &dyn Fn(&str)) -> Result {
        let options = &self.options;
        let first = if self.sequel.is_some() {
            Start::First
        } else {
            options.start
        };
        let starts = self.source.starts(&self.topics, first, &options.selection).await?;
        let mut goes_on = false;
        for (index, topic) in self.topics.iter().enumerate() {
            let count = topic.partitions.len();
            if let Some(n) = options
                .partition
                .filter(|n| usize::try_from(*n).map_or(true, |n| n >= count))
            {
                return Err(refused(format!(
                    "topic {} has no partition {n}; its last is {}",
                    topic.name,
                    count.saturating_sub(1)
                )));
            }
            for (partition, offsets) in
                offsets_of(topic).filter(|(tp, _)| options.partition.is_none_or(|n| n == tp.partition))
            {
                let own = SourcePartition {
                    topic: index,
                    number: partition.partition,
                };
                let mut start = starts.get(&partition).copied().unwrap_or(offsets.start);
                if start > offsets.end && matches!(options.start, Start::Offset(_)) {
                    return Err(refused(format!(
                        "there is no offset {start} in partition {partition}; it ends at {}",
                        offsets.end
                    )));
                }
                start = start.min(offsets.end);
                if let Some(earlier) = self.target.earlier(own) {
                    self.check_same(topic, &partition, &offsets, earlier)?;
                    // A range such as "the last 10 minutes" has moved on since.
                    let moves_on = earlier.next >= earlier.goal && matches!(first, Start::Time(_) | Start::Last(_));
                    (start, goes_on) = (
                        if moves_on {
                            start.max(earlier.next)
                        } else {
                            earlier.next
                        },
                        true,
                    );
                }
                if start < offsets.start {
                    self.lost.push(Stretch {
                        partition: own,
                        offsets: start..offsets.start,
                    });
                    self.gaps.push(format!(
                        "offsets {start} to {} of partition {partition} were deleted before they were copied",
                        offsets.start - 1
                    ));
                }
                self.work.push(Stretch {
                    partition: own,
                    offsets: start.max(offsets.start)..offsets.end,
                });
            }
        }
        if goes_on && self.sequel.is_none() {
            tell("going on where an earlier run has stopped");
        }
        Ok(())
    }

    fn check_same(&self, topic: &Topic, partition: &TopicPartition, offsets: &Range<i64>, earlier: Earlier) -> Result {
        let advice = match self.target {
            Prepared::Cluster(_) => "--restart copies all that it has now",
            Prepared::Backup(_) => "choose another directory",
        };
        let is_recreated = self
            .sequel
            .as_ref()
            .is_some_and(|sequel| sequel.is_recreated(&topic.name));
        if is_recreated || topic.differs_from(earlier.topic_id) {
            return Err(refused(format!(
                "topic {} of the source was deleted and created again since the last run; {advice}",
                topic.name
            )));
        }
        if offsets.end < earlier.next {
            let (end, next) = (offsets.end, earlier.next);
            return Err(refused(format!(
                "partition {partition} of the source was truncated: it ends at {end}, but was copied up to {next}; {advice}"
            )));
        }
        Ok(())
    }

    pub(crate) fn spans(&self, follows: bool, is_wanted: impl Fn(usize) -> bool) -> Vec<Span> {
        let span = |Stretch { partition, offsets }: &Stretch| Span {
            partition: TopicPartition::new(self.topics[partition.topic].name.as_str(), partition.number),
            start: offsets.start,
            end: (!follows).then_some(offsets.end),
        };
        let wanted = self.work.iter().filter(|stretch| is_wanted(stretch.partition.topic));
        wanted.map(span).collect()
    }

    pub fn topics(&self) -> &[Topic] {
        &self.topics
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
        &self.gaps
    }

    /// For each topic, the number of offsets to read. Not each has a record that is copied.
    pub fn offsets(&self) -> Vec<i64> {
        let mut offsets = vec![0; self.topics.len()];
        for stretch in &self.work {
            offsets[stretch.partition.topic] += stretch.offsets.end - stretch.offsets.start;
        }
        offsets
    }

    /// Copies until all is done, something fails, the source changes, or `stop` is ready. `ids` are for each topic, or
    /// empty. A job that follows its source also notices topics that come to match `pattern`.
    ///
    /// # Errors
    /// The target cannot be set up. Later errors are in the summary.
    #[doc(hidden)]
    pub fn execute<'a>(
        self,
        ids: Vec<SchemaIds>,
        pattern: Option<Pattern>,
        watcher: &'a dyn Watcher,
        stop: LocalBoxFuture<'a, ()>,
    ) -> LocalBoxFuture<'a, Result<Summary>> {
        async move {
            let spans = self.spans(self.options.follows, |_| true);
            let (sink, limits) = match self.target {
                Prepared::Cluster(target) => {
                    let limits = target.limits.clone();
                    let writer = target.start(&self.topics, &self.work).await?;
                    (Sink::Cluster(Box::new(writer)), Some(limits))
                }
                Prepared::Backup(target) => {
                    let writer = target.start(&self.topics, &self.work, &self.lost)?;
                    (Sink::Backup(Box::new(writer)), None)
                }
            };
            let scope = match (pattern, self.options.partition) {
                (Some(pattern), _) => Scope::Matching(pattern),
                (None, Some(_)) => Scope::Assigned,
                (None, None) => Scope::Topics,
            };
            let stream = self
                .source
                .read(spans, &self.topics, self.options.follows.then_some(scope))?;
            // A topic that is still missing is left for a later job.
            let mut sequel = self.sequel.unwrap_or_default();
            for topic in &self.topics {
                sequel.recreated.remove(&topic.name);
            }
            let pump = Pump {
                shapers: shapers(&self.options, limits.as_deref(), ids),
                counts: vec![Count::default(); self.topics.len()],
                gaps: self.gaps,
                sequel,
                source: &self.source,
                topics: self.topics,
                options: &self.options,
                watcher,
                sink,
            };
            let summary = pump.run(stream, &self.work, stop).await;
            Filter::unseen_fields(&self.options.selection.filters).for_each(|note| watcher.tell(&note));
            Ok(summary)
        }
        .boxed_local()
    }
}

pub(crate) fn shapers<'a>(options: &'a Options, limits: Option<&[usize]>, ids: Vec<SchemaIds>) -> Vec<Shaper<'a>> {
    let from = if let Start::Time(ms) = options.start {
        Some(ms)
    } else {
        None
    };
    let tenth = options.rate.and_then(|rate| usize::try_from(rate / 10).ok());
    let mut ids = ids.into_iter();
    let shaper = |index: usize| Shaper {
        selection: &options.selection,
        times: Times {
            from,
            until: options.until,
        },
        masks: &options.masks,
        ids: ids.next().unwrap_or_default(),
        limit: limits.map_or(usize::MAX, |limits| limits[index]),
        goal: tenth.unwrap_or(BATCH_BYTES).min(BATCH_BYTES),
        keeps_offsets: limits.is_none(),
        codec: None,
        joins_compressed: false,
    };
    (0..options.names.len()).map(shaper).collect()
}
