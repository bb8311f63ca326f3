//! Plans a copy, and checks it before anything is written.

use std::collections::HashMap;
use std::ops::Range;
use std::path::PathBuf;

use kt_formats::TopicPartition;
use kt_formats::record::Batch;
use kt_java::lang::now_ms;
use kt_ops::plan::Edit;
use kt_ops::records::{Selection, Span, Times};

use crate::inventory::{Inventory, Topic};
use crate::mask::Mask;
use crate::pump::{Count, Pump, Watcher};
use crate::shape::{SchemaIds, Shaper};
use crate::sink::{Earlier, Lane, Sink};
use crate::source::{Cluster, Kind, Source, Step, offsets_of};
use crate::{Result, backup, cluster, error};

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

#[derive(Debug, Default)]
pub struct Report {
    /// For each topic.
    pub counts: Vec<Count>,
    /// What should have been copied and was not, in a sentence each.
    pub gaps: Vec<String>,
    /// Why the copy ended early.
    pub failure: Option<kt_client::ApiError>,
}

#[derive(Debug)]
enum Prepared {
    Cluster(Box<cluster::Prepared>),
    Backup(backup::Prepared),
}

impl Prepared {
    fn earlier(&self, lane: Lane) -> Option<Earlier> {
        match self {
            Self::Cluster(target) => target.earlier(lane),
            Self::Backup(target) => target.earlier(lane),
        }
    }
}

/// A copy that is ready to run.
#[derive(Debug)]
pub struct Job {
    source: Source,
    topics: Vec<Topic>,
    options: Options,
    target: Prepared,
    /// What to read.
    lanes: Vec<(Lane, Range<i64>)>,
    /// What cannot be read any more.
    lost: Vec<(Lane, Range<i64>)>,
    gaps: Vec<String>,
    /// Holds the ledger of a copy that cannot be resumed.
    _scratch: Option<tempfile::TempDir>,
}

async fn check_apart(source: &Source, target: &Target, inventory: &Inventory, names: &[String]) -> Result {
    let mut seen = HashMap::new();
    for (topic, name) in inventory.topics.iter().zip(names) {
        kt_formats::topic_name::validate(name).map_err(error)?;
        if let Some(other) = seen.insert(name, &topic.name) {
            return Err(error(format!("both {other} and {} would become {name}", topic.name)));
        }
        if kt_formats::topic_name::is_internal(name) {
            return Err(error(format!(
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
                    return Err(error(format!(
                        "topic {name} would be both read and written; choose another target, or --rename"
                    )));
                }
            }
            Ok(())
        }
        (Kind::Backup(from), Target::Backup(to)) if from.dir().canonicalize().ok() == to.canonicalize().ok() => {
            Err(error("the source and the target are the same directory"))
        }
        _ => Ok(()),
    }
}

impl Job {
    /// `tell` gets what the user should know.
    ///
    /// # Errors
    /// The target cannot take the records, the source is damaged, or it does not fit an earlier run.
    pub async fn plan(
        source: Source,
        inventory: Inventory,
        target: Target,
        options: Options,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        check_apart(&source, &target, &inventory, &options.names).await?;
        let gaps = match &source.0 {
            Kind::Backup(_) if options.follows => return Err(error("a backup cannot be followed")),
            Kind::Backup(backup) => backup.verify(&inventory.topics).await?,
            Kind::Cluster(_) => Vec::new(),
        };
        let mut scratch = None;
        let target = match target {
            Target::Backup(_) if options.restarts => {
                return Err(error("--restart does not delete a backup; choose another directory"));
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
                        .insert(tempfile::tempdir().map_err(crate::about(&std::env::temp_dir()))?)
                        .path()
                        .to_owned(),
                };
                Prepared::Cluster(Box::new(
                    cluster::Prepared::new(cluster, &inventory, &options, &state, tell).await?,
                ))
            }
        };
        let mut job = Self {
            source,
            topics: inventory.topics,
            options,
            target,
            lanes: Vec::new(),
            lost: Vec::new(),
            gaps,
            _scratch: scratch,
        };
        job.choose_lanes(tell).await?;
        job.look_ahead(tell).await?;
        Ok(job)
    }

    async fn choose_lanes(&mut self, tell: &dyn Fn(&str)) -> Result {
        let options = &self.options;
        let starts = self
            .source
            .starts(&self.topics, options.start, &options.selection)
            .await?;
        let mut goes_on = false;
        for (index, topic) in self.topics.iter().enumerate() {
            let count = topic.partitions.len();
            if let Some(n) = options
                .partition
                .filter(|n| usize::try_from(*n).map_or(true, |n| n >= count))
            {
                return Err(error(format!(
                    "topic {} has no partition {n}; its last is {}",
                    topic.name,
                    count.saturating_sub(1)
                )));
            }
            for (partition, offsets) in
                offsets_of(topic).filter(|(tp, _)| options.partition.is_none_or(|n| n == tp.partition))
            {
                let lane = (index, partition.partition);
                let mut start = starts.get(&partition).copied().unwrap_or(offsets.start);
                if start > offsets.end && matches!(options.start, Start::Offset(_)) {
                    return Err(error(format!(
                        "there is no offset {start} in partition {partition}; it ends at {}",
                        offsets.end
                    )));
                }
                start = start.min(offsets.end);
                if let Some(earlier) = self.target.earlier(lane) {
                    self.check_same(topic, &partition, &offsets, earlier)?;
                    // A range such as "the last 10 minutes" has moved on since.
                    let moves_on =
                        earlier.next >= earlier.goal && matches!(options.start, Start::Time(_) | Start::Last(_));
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
                    self.lost.push((lane, start..offsets.start));
                    self.gaps.push(format!(
                        "offsets {start} to {} of partition {partition} were deleted before they were copied",
                        offsets.start - 1
                    ));
                }
                self.lanes.push((lane, start.max(offsets.start)..offsets.end));
            }
        }
        if goes_on {
            tell("going on where an earlier run has stopped");
        }
        Ok(())
    }

    fn check_same(&self, topic: &Topic, partition: &TopicPartition, offsets: &Range<i64>, earlier: Earlier) -> Result {
        let advice = match self.target {
            Prepared::Cluster(_) => "--restart copies all that it has now",
            Prepared::Backup(_) => "choose another directory",
        };
        if topic.differs_from(earlier.topic_id) {
            return Err(error(format!(
                "topic {} of the source was deleted and created again since the last run; {advice}",
                topic.name
            )));
        }
        if offsets.end < earlier.next {
            let (end, next) = (offsets.end, earlier.next);
            return Err(error(format!(
                "partition {partition} of the source was truncated: it ends at {end}, but was copied up to {next}; {advice}"
            )));
        }
        Ok(())
    }

    fn shapers<'a>(options: &'a Options, limits: Option<&[usize]>, ids: Vec<SchemaIds>) -> Vec<Shaper<'a>> {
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

    fn spans(&self, follows: bool, is_wanted: impl Fn(usize) -> bool) -> Vec<Span> {
        let span = |((topic, n), offsets): &(Lane, Range<i64>)| Span {
            partition: TopicPartition::new(self.topics[*topic].name.as_str(), *n),
            start: offsets.start,
            end: (!follows).then_some(offsets.end),
        };
        self.lanes
            .iter()
            .filter(|((topic, _), _)| is_wanted(*topic))
            .map(span)
            .collect()
    }

    /// Reads without writing: all records that might be too large for the target, and the others until each mask has
    /// found its field. A mistyped mask would give away what it should hide.
    async fn look_ahead(&self, tell: &dyn Fn(&str)) -> Result {
        let target = if let Prepared::Cluster(target) = &self.target {
            Some(target)
        } else {
            None
        };
        let shapers = Self::shapers(&self.options, target.map(|target| &target.limits[..]), Vec::new());
        let is_tight = |topic: usize| {
            self.topics[topic]
                .max_message_bytes
                .is_some_and(|bytes| bytes > shapers[topic].limit)
        };
        let reads_all = (0..self.topics.len()).any(is_tight);
        let indexes: HashMap<&str, usize> = self.topics.iter().map(|topic| topic.name.as_str()).zip(0..).collect();
        let (mut hits, mut has_records) = (vec![false; self.options.masks.len()], false);
        let mut retentions = target.map_or_else(Vec::new, |target| target.retentions.clone());
        let now_ms = now_ms();
        let mut stream = self
            .source
            .read(self.spans(false, |topic| !reads_all || !hits.is_empty() || is_tight(topic)))
            .await?;
        while reads_all || !has_records || hits.contains(&false) {
            let load = match stream.next().await? {
                Step::Load(load) => load,
                Step::Missing(_) => continue,
                Step::End => break,
            };
            let topic = indexes[&*load.partition.topic];
            let pieces = shapers[topic].shape(&load, &mut hits)?;
            let Some(first) = pieces
                .iter()
                .find_map(|piece| Batch::parse(piece.batch.as_ref()?).ok()?)
            else {
                continue;
            };
            has_records = true;
            let retention = retentions.get_mut(topic).and_then(Option::take);
            if retention.is_some_and(|ms| (0..now_ms - ms).contains(&first.header.max_timestamp)) {
                let name = &self.options.names[topic];
                tell(&format!(
                    "warning: records are older than the retention.ms of topic {name} in the target, which will delete them soon"
                ));
            }
        }
        // What an earlier run has checked holds for the few records that have come since.
        let is_new = |(lane, _): &(Lane, Range<i64>)| self.target.earlier(*lane).is_none();
        match self.options.masks.iter().zip(hits).find(|(_, hit)| !hit) {
            Some((mask, _)) if has_records && self.lanes.iter().all(is_new) => {
                Err(error(format!("--mask {mask}: no record has this field")))
            }
            _ => Ok(()),
        }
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
        self.lanes
            .iter()
            .for_each(|((topic, _), span)| offsets[*topic] += span.end - span.start);
        offsets
    }

    /// Copies until all is done, something fails, or `stop` is ready. `ids` are for each topic, or empty.
    ///
    /// # Errors
    /// The target cannot be set up. Later errors are in the report.
    pub async fn run(
        self,
        ids: Vec<SchemaIds>,
        watcher: &dyn Watcher,
        stop: impl Future<Output = ()>,
    ) -> Result<Report> {
        let spans = self.spans(self.options.follows, |_| true);
        let (sink, limits) = match self.target {
            Prepared::Cluster(target) => {
                let limits = target.limits.clone();
                (
                    Sink::Cluster(Box::new(target.start(&self.topics, &self.lanes).await?)),
                    Some(limits),
                )
            }
            Prepared::Backup(target) => (
                Sink::Backup(Box::new(target.start(&self.topics, &self.lanes, &self.lost)?)),
                None,
            ),
        };
        let stream = self.source.read(spans).await?;
        let pump = Pump {
            shapers: Self::shapers(&self.options, limits.as_deref(), ids),
            report: Report {
                counts: vec![Count::default(); self.topics.len()],
                gaps: self.gaps,
                failure: None,
            },
            source: &self.source,
            topics: self.topics,
            options: &self.options,
            watcher,
            sink,
        };
        Ok(pump.run(stream, &self.lanes, stop).await)
    }
}
