//! Refuses a job whose join would run before its table is filled. A job looks each record up only once.

use std::collections::HashMap;

use kt_common::harm::{Harm, HarmId};

use super::Session;
use crate::error::Result;
use crate::follow::Following;
use crate::syntax::{Parsed, Statement};

impl Session {
    pub(super) async fn check_joins(&self, job: &Following) -> Result {
        let consent = &self.options.consent;
        if !consent.checks(HarmId::UNFILLED_TABLE) {
            return Ok(());
        }

        for table in job.tables() {
            if let Some(harm) = self.unfilled(job, &table).await? {
                consent.permit(harm)?;
            }
        }
        Ok(())
    }

    async fn unfilled(&self, job: &Following, table: &str) -> Result<Option<Harm>> {
        let source = &job.source.layout.topic;
        let harm = |why: String, safe_way| {
            let effect = format!("{why}, so the job would join the records of {source} without the table's rows");
            Some(Harm::new(HarmId::UNFILLED_TABLE, effect, safe_way))
        };
        let filled_later = |writer: &Statement| {
            harm(
                format!("the statement in line {} fills {table} only later", writer.line),
                "put the statement that fills a table before those that join it",
            )
        };

        let writers = self.later_writers(table);
        if let Some(writer) = writers.iter().find(|writer| writer.starts_job()) {
            return Ok(filled_later(writer));
        }

        // An empty table is the right one for a LEFT JOIN that looks for exceptions, and also if a job has left it so.
        let needs_rows = !writers.is_empty() || job.inner_tables().iter().any(|inner| inner == table);
        if !needs_rows || job.starts_at_end || self.jobs.has_written(table) {
            return Ok(None);
        }
        if self.has_records(table).await? || !self.has_records(source).await? {
            return Ok(None);
        }

        Ok(match writers.first() {
            Some(writer) => filled_later(writer),
            None => harm(format!("table {table} is empty"), "fill the table first"),
        })
    }

    /// The later statements of the script that write to a topic.
    fn later_writers(&self, topic: &str) -> Vec<&Statement> {
        // The names that these statements define, in lower case, with their topics.
        let mut topics = HashMap::new();
        let mut writers = Vec::new();

        for statement in &self.later {
            let target = match &statement.parsed {
                Parsed::Define(head, _) | Parsed::Derive(head, _) => {
                    let target = head.with.topic.as_ref().unwrap_or(&head.name);
                    topics.insert(head.name.to_lowercase(), target);

                    let is_skipped = head.if_not_exists && self.defined(&head.name).is_some();
                    if is_skipped || matches!(statement.parsed, Parsed::Define(..)) {
                        continue;
                    }
                    target
                }
                Parsed::Insert(insert) => {
                    let defined_later = topics.get(&insert.target.to_lowercase()).copied();
                    let defined = self.defined(&insert.target).map(|layout| &layout.topic);

                    defined_later.or(defined).unwrap_or(&insert.target)
                }
                _ => continue,
            };

            if target == topic {
                writers.push(statement);
            }
        }
        writers
    }

    async fn has_records(&self, topic: &str) -> Result<bool> {
        let (_, spans, gaps) = self.cluster.answering(topic, None, |_| true).await?;

        // A job waits for a partition that does not respond.
        Ok(!gaps.is_empty() || spans.iter().any(|span| span.end > Some(span.start)))
    }
}
