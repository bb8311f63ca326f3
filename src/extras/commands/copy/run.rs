//! Runs a copy: one job, and another one each time that its plan no longer fits.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::PathBuf;
use std::time::Duration;

use chrono::{DateTime, Utc};
use kt_changes::plan::Reviewer;
use kt_copy::backup::{BackupOptions, Keys};
use kt_copy::meter::Gauge;
use kt_copy::{Ending, Handover, Job, Options, SCHEMAS_TOPIC, SchemaTranslator, Shortfall, Source, Summary, Target};
use kt_frame::cluster::{Session, changes, connect_deadline};
use kt_frame::process::shutdown::{self, ShutdownSignal};
use kt_frame::ui::edits;
use kt_frame::ui::progress::{self, Progress, Work};
use kt_frame::ui::table::Sheet;
use kt_frame::{CliError, CliResult, Ui};
use kt_records::Pattern;
use serde_json::json;

use super::{Args, COPIED, Registries, Side};
use crate::errors::copy_failed;

/// How long a backup waits for the leader of a partition before it continues without it, unless `--wait` is given.
const LEADER_LIMIT: Duration = Duration::from_secs(8);

fn texts(gaps: &[Shortfall]) -> Vec<String> {
    gaps.iter().map(ToString::to_string).collect()
}

pub(super) struct Run<'a> {
    args: &'a Args,
    /// What times such as `2h ago` are relative to.
    started: DateTime<Utc>,
    /// The parsed `--config`.
    configs: BTreeMap<String, String>,
    from: Side,
    to: Side,
    registries: &'a Registries,
    gauge: Gauge,
    reviewer: Reviewer,
    /// By the topics' names in the source.
    rows: BTreeMap<String, Row>,
    /// The topics that the copy continues without, and why.
    skipped: BTreeMap<String, String>,
    /// The notes and warnings that earlier jobs have shown.
    told: RefCell<HashSet<String>>,
}

struct Row {
    target: String,
    records: i64,
    /// `None` in a dry run.
    bytes: Option<u64>,
}

/// A job, and what it takes to run it.
struct Planned<'a> {
    job: Job,
    names: Vec<String>,
    translator: Option<Box<dyn SchemaTranslator + 'a>>,
}

/// Where copies note how far they have come. Without it, they work all the same.
fn state_dir(ui: &mut Ui, target: &kt_client::admin::Admin, is_dry_run: bool) -> CliResult<Option<PathBuf>> {
    let create = |dir: PathBuf| match is_dry_run {
        true => Ok(dir),
        false => kt_formats::files::create_dir_for_owner(&dir)
            .and_then(|()| tempfile::tempfile_in(&dir))
            .map(|_| dir.clone())
            .map_err(|e| format!("{}: {e}", dir.display())),
    };
    let journal = changes::journal_of_admin(target).map_err(|e| e.to_string());
    let journal = journal.and_then(|journal| journal.ok_or_else(|| format!("{} is off", changes::JOURNAL_VARIABLE)));
    match journal.and_then(|journal| create(journal.dir().join("copies"))) {
        Ok(dir) => Ok(Some(dir)),
        Err(why) => ui
            .print_err(&format!("warning: this copy cannot be resumed: {why}"))
            .map(|()| None),
    }
}

impl<'a> Run<'a> {
    pub fn new(
        args: &'a Args,
        started: DateTime<Utc>,
        configs: BTreeMap<String, String>,
        from: Side,
        to: Side,
        registries: &'a Registries,
    ) -> Self {
        Self {
            args,
            started,
            configs,
            from,
            to,
            registries,
            gauge: Gauge::default(),
            reviewer: Reviewer::default(),
            rows: BTreeMap::new(),
            skipped: BTreeMap::new(),
            told: RefCell::default(),
        }
    }

    pub async fn run(mut self, ui: &mut Ui, session: &Session) -> CliResult {
        let mut state = match &self.to {
            Side::Cluster(target) => state_dir(ui, &target.admin, self.args.dry_run)?,
            Side::Backup(_) => None,
        };
        // Even if no later run can go on from it, the next job of this one has to.
        let scratch = (state.is_none() && !self.to.is_backup())
            .then(tempfile::tempdir)
            .transpose()?;
        state = state.or_else(|| Some(scratch.as_ref()?.path().to_owned()));

        session.begin_change_with_rows(ui, self.args.dry_run);
        self.reviewer = Reviewer {
            consent: ui.consent(),
            ask: ui.person(),
            tell: Some(progress::tell),
            protection: None,
        };

        if let Some(groups) = &self.args.groups_only {
            return self.restore_groups(groups, state).await;
        }

        let flow = [&self.args.from, &self.args.to]
            .map(|side| side.as_deref().unwrap_or("cluster"))
            .join("->");
        let _meter = match &self.args.metrics {
            Some(listener) => Some(listener.serve(ui, vec![(flow, self.gauge.clone())]).await?),
            None => None,
        };
        let mut planned = self.plan(ui, state.clone(), None).await?;
        let offsets = planned.job.offsets();
        if self.args.dry_run {
            let dry_run = planned.job.dry_run(planned.translator.as_deref(), &progress::tell);
            let dry_run = ui.waiting("reading the records", dry_run).await.map_err(copy_failed)?;
            for (row, records) in self.rows.values_mut().zip(dry_run.records) {
                (row.records, row.bytes) = (records, None);
            }

            self.print(ui)?;
            return edits::fail_with(self.problems(&dry_run.gaps), "dry run: the copy would be incomplete");
        }

        let mut signal = ShutdownSignal::listen()?;
        let total = (!self.args.follow).then(|| offsets.iter().sum::<i64>().unsigned_abs());
        let (bar, mut gaps, mut is_first) = (ui.progress(Work::Items("records", total)), Vec::new(), true);
        let failure = loop {
            let summary = match self.execute(planned, &bar, signal.clone()).await {
                Ok(summary) => summary,
                Err(e) if is_first => return Err(e),
                Err(e) => break Some(e),
            };
            // Each job reports the partitions that are still offline, and the deleted keys that the target still has.
            gaps.retain(|gap| !matches!(gap, Shortfall::Offline(_) | Shortfall::MissedTombstones { .. }));
            gaps.extend(summary.gaps);

            let handover = match summary.ending {
                Ending::Done | Ending::Stopped => break None,
                Ending::Failed(e) => break Some(copy_failed(e)),
                Ending::Changed(handover) => handover,
            };
            is_first = false;
            self.skipped.extend(handover.abandoned.clone());
            planned = tokio::select! {
                biased;
                _ = signal.requested() => break None,
                next = self.plan(ui, state.clone(), Some(handover)) => match next {
                    Ok(next) => next,
                    Err(e) => break Some(e),
                },
            };
        };
        drop(bar);
        self.print(ui)?;
        let records: i64 = self.rows.values().map(|row| row.records).sum();
        let copied = if records == 1 { "record was" } else { "records were" };
        let progress = format!("{records} {copied} copied; the same command resumes from there");
        shutdown::report_progress({
            let progress = progress.clone();
            move || progress.clone()
        });
        match failure {
            Some(e) => edits::fail_with([self.problems(&gaps), vec![e.plain_text()]].concat(), &progress),
            None => edits::fail_with(self.problems(&gaps), "the copy is incomplete"),
        }
    }

    fn problems(&self, gaps: &[Shortfall]) -> Vec<String> {
        // A job that takes over finds some of them again.
        let mut seen = HashSet::new();
        let problems = self.skipped.values().cloned().chain(texts(gaps));
        problems.filter(|problem| seen.insert(problem.clone())).collect()
    }

    fn tell_once(&self, line: &str) {
        if self.told.borrow_mut().insert(line.to_owned()) {
            progress::tell(line);
        }
    }

    async fn restore_groups(&self, groups: &[String], state: Option<PathBuf>) -> CliResult {
        let (Side::Cluster(target), Some(state)) = (&self.to, state) else {
            return Err(CliError::usage("--groups-only needs a cluster as the target"));
        };

        let source = self.from.source(&self.args.keys).await?;
        let names = self.choose_topics(&source, true).await?;
        let options = self.options(&names, None)?;
        let inventory = source
            .survey(&names, options.with, &progress::tell)
            .await
            .map_err(copy_failed)?;

        let gaps = kt_copy::restore_groups(&source, inventory, groups, target, &options, &state, &progress::tell)
            .await
            .map_err(copy_failed)?;
        edits::fail_with(texts(&gaps), "not all offsets were set")
    }

    async fn choose_topics(&self, source: &Source, is_first: bool) -> CliResult<Vec<String>> {
        let mut names = match &self.from {
            _ if !is_first && !self.args.follow => self.rows.keys().cloned().collect(),
            Side::Cluster(cluster) if !is_first => self.pattern().await?.find(&cluster.admin, &cluster.props).await?,
            side => {
                self.args
                    .topics
                    .choose(source, side.is_backup(), self.registries.is_in_target)
                    .await?
            }
        };

        names.retain(|name| !self.skipped.contains_key(name));
        Ok(names)
    }

    fn options(&self, names: &[String], handover: Option<Handover>) -> CliResult<Options> {
        let args = self.args;
        let is_first = handover.is_none();

        let mut options = args.options(self.started)?;
        options.restarts &= is_first;
        options.names = args.topics.rename(names, is_first && self.skipped.is_empty())?;
        if !options.selection.filters.is_empty() {
            options.selection.decoders.extend(self.registries.decoder()?);
        }

        Ok(Options {
            with: args.with(&self.to),
            reviewer: self.reviewer.clone(),
            handover,
            translates: self.registries.translates(),
            gauge: self.gauge.clone(),
            configs: self.configs.clone(),
            ..options
        })
    }

    fn target(&self, state: Option<PathBuf>) -> CliResult<Target> {
        Ok(match self.to.clone() {
            Side::Cluster(cluster) => Target::Cluster { cluster, state },
            Side::Backup(place) => Target::Backup(BackupOptions {
                place,
                compresses: self.args.compress.as_ref().map(|codec| codec != "none"),
                recipients: self.args.recipients()?,
                keys: Keys::read(&self.args.keys.identity).map_err(copy_failed)?,
                keep: self.args.keep,
            }),
        })
    }

    /// Chooses the topics, and checks both sides. A backup continues without the topics that it cannot take.
    async fn prepare(&mut self, ui: &mut Ui, state: Option<PathBuf>, handover: Option<Handover>) -> CliResult<Job> {
        loop {
            let source = ui
                .waiting("opening the source", self.from.source(&self.args.keys))
                .await?;
            let names = self.choose_topics(&source, handover.is_none()).await?;

            let mut options = self.options(&names, handover.clone())?;
            if self.to.is_backup() {
                let limit = connect_deadline::given(&ui.common)?.unwrap_or(LEADER_LIMIT);
                options.offline = ui
                    .waiting("asking the source", source.offline_partitions(&names, limit))
                    .await;
                options
                    .offline
                    .retain(|offline| self.args.partition.is_none_or(|only| only == offline.partition));
            }

            let tell = |line: &str| self.tell_once(line);
            let snapshot = source.snapshot(&names, &options, &tell);
            let job = match ui.waiting("asking the source", snapshot).await {
                Ok(mut snapshot) => {
                    self.registries.read(&source, &mut snapshot.inventory.topics).await?;
                    let target = self.target(state.clone())?;
                    ui.waiting("checking", Job::prepare(source, snapshot, target, options, &tell))
                        .await
                }
                Err(e) => Err(e),
            };

            match job {
                Err(kt_copy::Error::Topics(unfit)) if self.to.is_backup() && unfit.len() < names.len() => {
                    self.skip(unfit)
                }
                job => return job.map_err(copy_failed),
            }
        }
    }

    /// Names the topics that the backup has, and that the pattern should have found in the source.
    async fn check_absent_topics(&mut self, job: &Job) -> CliResult {
        let mut absent = self.args.topics.matching(job.other_topics(), self.from.is_backup())?;
        absent.retain(|name| !self.skipped.contains_key(name));

        let hidden = job.source().hidden_among(&absent, &progress::tell).await;
        self.skip(hidden);
        Ok(())
    }

    fn skip(&mut self, topics: BTreeMap<String, String>) {
        self.gauge.count_errors(topics.len());

        if self.args.follow {
            for (topic, why) in &topics {
                progress::tell(&format!("warning: continuing without topic {topic}: {why}"));
            }
        }
        self.skipped.extend(topics);
    }

    /// Prepares a job, shows what it changes and destroys, and registers the schemas.
    async fn plan(
        &mut self,
        ui: &mut Ui,
        state: Option<PathBuf>,
        handover: Option<Handover>,
    ) -> CliResult<Planned<'a>> {
        let is_first = handover.is_none();

        let mut job = self.prepare(ui, state, handover).await?;
        ui.waiting("checking", self.registries.check_ids(&job)).await?;
        if is_first {
            self.check_absent_topics(&job).await?;
        }

        ui.announce(|ui| job.edits().iter().try_for_each(|edit| ui.print_err(&edits::line(edit))))?;
        job.review().await.map_err(copy_failed)?;

        let names: Vec<String> = job.topics().iter().map(|topic| topic.name.clone()).collect();
        let targets = job.names().to_vec();
        let translator = self
            .registries
            .translator(self.args, ui.consent(), job.source(), job.topics(), &targets)?;

        for (name, target) in names.iter().zip(targets) {
            self.rows.entry(name.clone()).or_insert(Row {
                target,
                records: 0,
                bytes: Some(0),
            });
        }
        Ok(Planned { job, names, translator })
    }

    /// Within one cluster, the copies may match `--include` as well, and would be copied again and again.
    async fn pattern(&self) -> CliResult<Pattern> {
        let mut copies = BTreeSet::from_iter(self.registries.is_in_target.then(|| SCHEMAS_TOPIC.to_owned()));
        if let (Side::Cluster(from), Side::Cluster(to)) = (&self.from, &self.to)
            && from.admin.cluster().await?.cluster_id == to.admin.cluster().await?.cluster_id
        {
            let targets = self.rows.values().map(|row| row.target.clone());
            copies.extend(targets.filter(|target| !self.rows.contains_key(target)));
        }
        self.args.topics.pattern(copies, self.skipped.keys().cloned().collect())
    }

    async fn execute(
        &mut self,
        planned: Planned<'_>,
        bar: &Progress,
        mut signal: ShutdownSignal,
    ) -> CliResult<Summary> {
        let Planned { job, names, translator } = planned;
        let pattern = match self.args.follow && self.args.topics.may_grow(&names) {
            true => Some(self.pattern().await?),
            false => None,
        };
        let stop = Box::pin(async move { drop(signal.requested().await) });
        let summary = job
            .execute(translator.as_deref(), pattern, bar, stop)
            .await
            .map_err(copy_failed)?;
        for (name, count) in names.iter().zip(&summary.counts) {
            if let Some(row) = self.rows.get_mut(name) {
                row.records += count.records;
                row.bytes = row.bytes.map(|bytes| bytes + count.bytes);
            }
        }
        Ok(summary)
    }

    fn print(&self, ui: &mut Ui) -> CliResult {
        let mut sheet = Sheet::new(&COPIED);
        for (name, row) in &self.rows {
            sheet.push(vec![
                json!(name),
                json!(row.target),
                json!(row.records),
                json!(row.bytes),
            ]);
        }
        ui.announce(|ui| sheet.print(ui))
    }
}
