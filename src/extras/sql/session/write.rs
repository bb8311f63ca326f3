//! The statements that write to a topic: `CREATE ... AS SELECT` and `INSERT INTO`.

use std::sync::Arc;

use datafusion::logical_expr::LogicalPlan;
use futures_util::TryStreamExt;
use kt_changes::writes::{Block, Writer};
use kt_client::producer;
use kt_common::words::count;
use kt_schemas::kind::Kind;

use super::{Answer, Session};
use crate::cluster::blocking;
use crate::error::{Error, Result, refuse};
use crate::follow::checkpoint::{self, Checkpoint, JobId};
use crate::follow::job::Job;
use crate::follow::mapping::{Mapping, Selected};
use crate::follow::pipeline::{Origin, Output};
use crate::follow::sink::{Records, Sink};
use crate::follow::{self, Following};
use crate::planner::{Mode, Planned, Planner};
use crate::run::{Progress, Run};
use crate::syntax::create::With;
use crate::syntax::query::Query;
use crate::syntax::{Head, Insert};
use crate::topic::layout::{Format, Layout};

/// A job that has been planned. Nothing has been created yet.
#[derive(Debug)]
pub struct Writing {
    id: JobId,
    pub planned: Planned,
    pub query: Query,
    pub target: Layout,
    pub mapping: Mapping,
    pub(super) with: With,
}

impl Session {
    /// `None` if the name exists, and the statement allows for that.
    pub(crate) async fn derive(&mut self, head: &Head, query: &Query) -> Result<Option<Writing>> {
        if !self.claims(head)? {
            return Ok(None);
        }
        let with = head.with.clone();
        let mode = Mode::Job {
            may_copy: with.value_format.is_none(),
        };
        let id = JobId::Given(with.query_id.clone().unwrap_or_else(|| head.name.to_lowercase()));

        let mut planner = Planner::new(self);
        planner.job = Some(id.clone());
        let planned = planner.plan(query, mode).await?;

        let (source, selected) = (follow::source(&planned.plan)?, Selected::of(&planned, None)?);
        match (head.is_table, selected.has_groups() || source.layout.is_table) {
            (true, false) => refuse!(
                "CREATE TABLE ... AS needs GROUP BY or a table; use CREATE STREAM ... AS for a topic, or CREATE VIEW for a name"
            ),
            (false, true) => refuse!("the result of GROUP BY or of a table is a table; use CREATE TABLE ... AS"),
            _ => {}
        }
        let mut target = Layout {
            is_table: head.is_table,
            window_ms: query.window.map(|window| window.size_ms),
            ..Layout::of_text(with.topic.clone().unwrap_or_else(|| head.name.clone()))
        };
        let keeps_undeclared_keys = selected.keeps_keys() && source.layout.lacks_key_column();
        let key_format = match with.has_one_format && keeps_undeclared_keys {
            true => None,
            false => with.key_format,
        };
        let mapping = selected.shape(&mut target, Some(&source.layout), key_format, with.value_format)?;

        Ok(Some(Writing {
            id,
            planned,
            query: query.clone(),
            target,
            mapping,
            with,
        }))
    }

    pub(crate) async fn insert(&mut self, insert: &Insert) -> Result<Writing> {
        let is_defined = self.defined(&insert.target).is_some();
        let mut planner = Planner::new(self);
        let mut target = planner.layout(&insert.target).await?;
        let id = match &insert.query_id {
            Some(id) => JobId::Given(id.clone()),
            None => JobId::Derived {
                target: target.topic.clone(),
            },
        };

        planner.job = Some(id.clone());
        let planned = planner
            .plan(
                &insert.query,
                Mode::Job {
                    may_copy: !is_defined && insert.columns.is_none(),
                },
            )
            .await?;
        let source = follow::source(&planned.plan)?;
        let mapping = fit(
            Selected::of(&planned, insert.columns.as_deref())?,
            &mut target,
            Some(&source.layout),
            is_defined,
        )?;
        Ok(Writing {
            id,
            planned,
            query: insert.query.clone(),
            target,
            mapping,
            with: With::default(),
        })
    }

    /// `name` is that of the job's result.
    pub(super) async fn start(&mut self, writing: Writing, name: Option<String>) -> Result<Answer> {
        let following = self.following_as_job(&writing)?;
        let source = following.source.layout.topic.clone();
        let target = &writing.target;
        let id = writing.id.for_source(&source);

        if source == target.topic {
            refuse!("the job would read what it writes to {source}, and never end");
        }
        if id.is_empty() || !id.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b)) {
            refuse!(
                "'{id}' cannot be the id of a job; give it one of letters, digits, '.', '_' and '-' with QUERY_ID='...'"
            );
        }
        self.jobs.check_free(&id)?;

        // What is wrong with the query shows before anything is created.
        let pipeline = following.pipeline().await?;
        let has_aggregates = pipeline.aggregate.is_some();
        self.check_joins(&following).await?;

        let group = checkpoint::group_of(&id);
        let sink = self.sink(target, writing.mapping.clone()).await?;
        let (is_target_new, replicas) = self.ensure_target(&writing, &source).await?;
        let saved = Checkpoint::peek(&self.cluster, &id).await?;
        let has_state_topic = self.ensure_state_topic(&group, replicas, has_aggregates).await?;

        let writer = Writer {
            has_new_topic: is_target_new,
            expects_expiry: self.expects_expiry(&writing, &source).await?,
            is_job: true,
            ..Writer::default()
        };
        let mut gate = self.gate(&target.topic, writer).await?;
        let admission = gate.admit(&mut Block::default()).await?;

        let line = format!("job {id} reads {source} and writes {}, as group {group}", target.topic);
        let job = Job {
            id,
            group,
            following,
            sink,
            gate: gate.into(),
            admission,
            has_aggregates,
            has_state_topic,
            fingerprint: fingerprint(&writing.query, has_aggregates),
            is_target_new: is_target_new.into(),
            partition_count: Default::default(),
            first_pipeline: Some(pipeline).into(),
            has_begun: Default::default(),
        };
        if has_state_topic && !has_aggregates {
            saved.claim(&job, &writing.id).await?;
        }
        job.mark_start(saved).await?;

        (self.options.tell)(&line);
        self.jobs.start(job);
        if let Some(name) = name {
            self.name(name, writing.target);
        }
        Ok(Answer::Done(None))
    }

    fn following_as_job(&self, writing: &Writing) -> Result<Following> {
        let planned = &writing.planned;
        let run = Run::new(
            self.options.tell.clone(),
            Progress::default(),
            self.options.skips_bad,
            planned.has_wildcard,
        );

        let mut following = self.following(&planned.plan, &writing.query, run)?;
        following.become_job(&planned.plan, &writing.mapping)?;
        Ok(following)
    }

    async fn sink(&self, target: &Layout, mapping: Mapping) -> Result<Sink> {
        let (cluster, target) = (self.cluster.clone(), Arc::new(target.clone()));
        blocking(move || Sink::new(&cluster, &target, mapping)).await
    }

    pub(super) async fn insert_values(&mut self, insert: &Insert) -> Result<Answer> {
        let is_defined = self.defined(&insert.target).is_some();
        let mut planner = Planner::new(self);
        let mut target = planner.layout(&insert.target).await?;
        let planned = planner.plan(&insert.query, Mode::Values).await?;
        let LogicalPlan::Values(_) = planned.plan else {
            refuse!("INSERT ... VALUES takes only rows of values")
        };
        let own = || {
            let key = (target.key_name != crate::topic::layout::KEY).then(|| target.key_name.clone());
            is_defined.then(|| {
                Vec::from_iter(
                    key.into_iter()
                        .chain(target.fields().iter().map(|(name, _)| name.clone())),
                )
            })
        };
        let names = insert.columns.clone().or_else(own);
        let names = names.ok_or_else(|| {
            Error::Other(format!(
                "name the columns: INSERT INTO {} (_key, ...) VALUES ...",
                insert.target
            ))
        })?;
        let mapping = fit(Selected::of(&planned, Some(&names))?, &mut target, None, is_defined)?;

        let (admin, sink) = (self.cluster.admin().await?, self.sink(&target, mapping).await?);
        let batches: Vec<_> = self.batches(planned.plan, &self.new_run(false)).try_collect().await?;
        let written = batches.iter().map(|rows| rows.num_rows()).sum();

        let mut encoded = Vec::new();
        for rows in batches {
            let origin = Origin::Values;
            encoded.push(sink.encode(Output { rows, origin })?);
        }

        // Rows of values have no timestamps, so it does not matter in which partition those without a key are counted.
        let mut gate = self.gate(&sink.topic, Writer::default()).await?;
        let admission = gate.admit(&mut Records::block(&encoded, 1)).await?;

        let mut producer = admission.start_producer(admin, producer::Options::default()).await?;
        let to = producer.destination(&sink.topic, None).await?;
        let mut outbox = producer.outbox();
        for records in &encoded {
            sink.add(records, &to, &mut outbox)?;
        }
        producer.write_all(outbox).await?;
        Ok(Answer::Done(Some(format!(
            "wrote {} to {}",
            count(written, "record"),
            target.topic
        ))))
    }
}

/// What tells a job's query from another.
fn fingerprint(query: &Query, has_aggregates: bool) -> String {
    let mut fingerprint = query.fingerprint();

    if !has_aggregates && let Some(key) = &query.partition_by {
        fingerprint += " partition by";
        fingerprint.extend(key.iter().map(|token| format!(" {token}")));
    }
    fingerprint
}

/// A stream or table has its columns. A topic has only a format, unless it has no records that tell it.
fn fit(selected: Selected, target: &mut Layout, source: Option<&Layout>, is_defined: bool) -> Result<Mapping> {
    if is_defined {
        return selected.fit(target, source.is_none());
    }
    let is_told = |format: Format| (format != Format::Kafka).then_some(format);
    let (key, value) = (is_told(target.key.format), is_told(target.value.format));
    if let (Some(Format::Delimited(_)), Kind::Struct(cells)) = (value, &target.value.kind) {
        refuse!(
            "{} has {} cells of CSV, whose order must be declared with CREATE STREAM",
            target.topic,
            cells.len()
        );
    }
    selected.shape(target, source, key, value)
}
