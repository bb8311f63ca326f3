//! Runs statements one after the other, and keeps the names and the jobs that they make.

mod ask;
mod copy;
mod define;
mod joins;
mod settings;
mod show;
mod topics;
mod write;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use datafusion::execution::SessionState;
use datafusion::execution::memory_pool::FairSpillPool;
use datafusion::execution::runtime_env::RuntimeEnvBuilder;
use datafusion::logical_expr::LogicalPlan;
use datafusion::prelude::{SessionConfig, SessionContext};
use indexmap::IndexMap;
use kt_client::props::Properties;
use kt_common::harm::Consent;
use kt_formats::boxed;
use kt_records::Decoder;

pub use self::write::Writing;
use crate::cluster::Cluster;
use crate::error::{Error, Result, refuse};
use crate::follow::jobs::Jobs;
use crate::ksql;
use crate::planner::{iso_times, order, overflow};
use crate::rows::Rows;
use crate::run::{Progress, Run};
use crate::syntax::query::{Query, WindowKind};
use crate::syntax::{Parsed, Statement};
use crate::topic::layout::Layout;
use crate::types::UTC;

#[derive(Clone)]
pub struct Options {
    /// Those of a consumer, with `bootstrap.servers`. They may also name a schema registry.
    pub props: Properties,
    /// For sorting, grouping and joining, and for the state of each job.
    pub memory_bytes: usize,
    /// From how many records of a topic its columns are inferred. `None` reads all.
    pub sample: Option<usize>,
    /// Whether records that cannot be decoded are counted, and do not fail the statement.
    pub skips_bad: bool,
    /// Whether jobs and `EMIT CHANGES` end with the records that are there when they start.
    pub stops_at_end: bool,
    /// Whether statements may read and write the files of this machine.
    pub uses_files: bool,
    /// Gets each record first, to hide what nobody may see.
    pub mask: Option<Arc<dyn Decoder>>,
    /// Jobs ask it on their own threads, at any time.
    pub consent: Consent,
    /// Takes warnings, and the news of jobs.
    pub tell: Arc<dyn Fn(&str) + Send + Sync>,
}

impl Options {
    pub const DEFAULT_SAMPLE: usize = 1000;

    pub fn new(props: Properties, tell: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Self {
            props,
            memory_bytes: 512 << 20,
            sample: Some(Self::DEFAULT_SAMPLE),
            skips_bad: false,
            stops_at_end: false,
            uses_files: true,
            mask: None,
            consent: Consent::default(),
            tell: Arc::new(tell),
        }
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options").finish_non_exhaustive()
    }
}

#[derive(Debug)]
pub enum Answer {
    Rows(Rows),
    /// With what was done, if that is worth telling.
    Done(Option<String>),
}

/// Dropping it stops its jobs.
pub struct Session {
    pub(crate) options: Options,
    pub(crate) context: SessionContext,
    pub(crate) cluster: Arc<Cluster>,
    /// The streams and tables, by their names in lower case.
    definitions: IndexMap<String, (String, Layout)>,
    /// Of the tables and columns that statements have used.
    pub(crate) names: BTreeSet<String>,
    /// Of files in other encodings. A view may still read them.
    pub(crate) copies: Vec<tempfile::TempPath>,
    /// The tables whose definitions have been printed for Flink.
    pub(crate) in_flink: BTreeSet<String>,
    jobs: Jobs,
    /// The statements of the script that come after the one that runs.
    later: Vec<Statement>,
    /// Whether aggregates emit a row for each record, and not for each batch.
    emits_each_update: bool,
    progress: Progress,
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session").finish_non_exhaustive()
    }
}

impl Session {
    /// Connects to nothing yet.
    ///
    /// # Errors
    /// The settings for the registry are invalid.
    pub fn new(options: Options) -> Result<Self> {
        let mut config = SessionConfig::new().with_information_schema(true);
        config.options_mut().set("datafusion.execution.time_zone", UTC)?;
        config.options_mut().sql_parser.map_string_types_to_utf8view = false;
        // Only with two can a join be made by sorting, which spills.
        let config = config
            .clone()
            .with_target_partitions(config.target_partitions().clamp(2, (options.memory_bytes >> 25).max(2)));
        let runtime = RuntimeEnvBuilder::new().with_memory_pool(Arc::new(FairSpillPool::new(options.memory_bytes)));
        let mut context = SessionContext::new_with_config_rt(config, runtime.build_arc()?);
        overflow::forbid(&mut context)?;
        iso_times::register(&mut context)?;
        ksql::register(&mut context)?;
        Ok(Self {
            cluster: Cluster::new(options.props.clone(), options.mask.clone())?,
            options,
            context,
            definitions: IndexMap::new(),
            names: BTreeSet::new(),
            copies: Vec::new(),
            in_flink: BTreeSet::new(),
            jobs: Jobs::default(),
            later: Vec::new(),
            emits_each_update: false,
            progress: Progress::default(),
        })
    }

    /// Hides topics for good.
    pub fn restrict(&self, access: Arc<dyn crate::Access>) {
        self.cluster.access.get_or_init(|| access);
    }

    /// Takes the rest of a script, beginning with the statement that runs next. A job's join can then see whether a
    /// later statement fills its table.
    pub fn look_ahead(&mut self, rest: &[Statement]) {
        self.later = match rest {
            [next, later @ ..] if next.starts_job() => later.to_vec(),
            _ => Vec::new(),
        };
    }

    /// That of the statement that runs, or whose rows are being read.
    pub fn progress(&self) -> Progress {
        self.progress.clone()
    }

    /// Runs a statement, or starts it if it has rows or is a job. Dropping the future cancels it.
    ///
    /// # Errors
    /// The statement is wrong, or the cluster does not do what it needs.
    #[boxed(?Send)]
    pub async fn run(&mut self, statement: Statement) -> Result<Answer> {
        self.progress.reset();
        if let Parsed::Query(query) | Parsed::Derive(_, query) | Parsed::Insert(crate::syntax::Insert { query, .. }) =
            &statement.parsed
        {
            check_reach(query)?;
            if query.window.is_some_and(|window| window.has_retention) {
                self.warn("RETENTION has no effect: closed windows stay in a job's topic, unless WITH (RETENTION_MS=...) limits that");
            }
        }
        let answer = match statement.parsed {
            Parsed::Query(query) if query.emit.is_some() => self.follow(&query, None).await?,
            Parsed::Print(print) => self.print(&print).await?,
            Parsed::Query(query) => self.ask(&query).await?,
            Parsed::Describe(query) => Answer::Rows(self.describe(&query).await?),
            Parsed::Show(listing) => Answer::Rows(self.show(listing).await?),
            Parsed::Define(head, columns) => Answer::Done(self.define(head, columns, true).await?),
            Parsed::Derive(head, query) => match self.derive(&head, &query).await? {
                Some(writing) => self.start(writing, Some(head.name)).await?,
                None => Answer::Done(None),
            },
            Parsed::Insert(insert) if insert.has_values => self.insert_values(&insert).await?,
            Parsed::Insert(insert) => {
                let writing = self.insert(&insert).await?;
                self.start(writing, None).await?
            }
            Parsed::Drop {
                name,
                if_exists,
                otherwise,
            } => match (self.definitions.shift_remove(&name.to_lowercase()), otherwise) {
                (None, Some(query)) => self.ask(&query).await?,
                (None, None) if !if_exists => refuse!("there is no stream {name}; SHOW STREAMS lists them"),
                _ => Answer::Done(None),
            },
            Parsed::Terminate(id) => self.jobs.terminate(id.as_deref()).await.map(|()| Answer::Done(None))?,
            Parsed::Set(key, value) => self.set(&key, &value).map(|()| Answer::Done(None))?,
        };
        if self.options.stops_at_end {
            self.wait().await?;
        }
        Ok(answer)
    }

    /// Waits until no job runs. Cancel safe.
    ///
    /// # Errors
    /// A job has failed. The others go on.
    #[boxed]
    pub async fn wait(&mut self) -> Result {
        self.jobs.wait().await
    }

    /// Lets each job finish its transaction, and leave its group.
    ///
    /// # Errors
    /// A job has failed.
    #[boxed]
    pub async fn stop(&mut self) -> Result {
        self.jobs.terminate(None).await
    }

    /// What a prompt can complete: the topics if the cluster answers, functions, and what statements have used.
    #[boxed]
    pub async fn words(&self, limit: std::time::Duration) -> Vec<String> {
        let topics = tokio::time::timeout(limit, self.cluster.topics())
            .await
            .ok()
            .and_then(Result::ok);
        let state = self.context.state();
        let functions = state
            .scalar_functions()
            .keys()
            .chain(state.aggregate_functions().keys())
            .map(String::as_str)
            .filter(|name| !name.starts_with(ksql::PREFIX))
            .chain(ksql::names())
            .map(|name| format!("{name}("));
        let own = self
            .definitions
            .values()
            .map(|(name, _)| name)
            .chain(&self.names)
            .filter(|name| !name.contains(['(', '\'']));
        topics
            .into_iter()
            .flatten()
            .chain(own.cloned())
            .chain(functions)
            .collect()
    }

    pub(crate) fn warn(&self, text: &str) {
        (self.options.tell)(&format!("warning: {text}"));
    }

    pub(crate) fn defined(&self, name: &str) -> Option<&Layout> {
        self.definitions.get(&name.to_lowercase()).map(|(_, layout)| layout)
    }

    pub(crate) fn new_run(&self, needs_all_fields: bool) -> Arc<Run> {
        Run::new(
            self.options.tell.clone(),
            self.progress(),
            self.options.skips_bad,
            needs_all_fields,
        )
    }

    fn state_for(&self, run: &Arc<Run>, plan: &LogicalPlan) -> SessionState {
        run.ordered.get_or_init(|| order::ordered_fields(plan));
        let mut state = self.context.state();
        state.config_mut().set_extension(run.clone());
        state
    }
}

/// Refuses what kt does not run.
fn check_reach(query: &Query) -> Result {
    Err(Error::for_flink(match query.window.map(|window| window.kind) {
        Some(WindowKind::Session) => "kt has no session windows",
        _ if !query.within.is_empty() => "kt does not join two streams",
        _ => return Ok(()),
    }))
}
