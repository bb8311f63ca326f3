//! The rows of an answer.

use std::fmt;
use std::sync::Arc;

use datafusion::arrow::array::{ArrayRef, RecordBatch, RecordBatchOptions};
use datafusion::arrow::datatypes::{Field, Schema};
use datafusion::common::DFSchema;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use kt_formats::boxed;

use crate::encode::{self, Bytes};
use crate::error::Result;
use crate::run::Run;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heading {
    /// No two are the same.
    pub name: String,
    pub is_number: bool,
}

/// Dropping it cancels the query.
pub struct Rows {
    headings: Arc<[Heading]>,
    batches: BoxStream<'static, Result<RecordBatch>>,
    run: Option<Arc<Run>>,
    /// Whether more rows may come at any time.
    pub follows: bool,
}

impl fmt::Debug for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rows")
            .field("headings", &self.headings)
            .finish_non_exhaustive()
    }
}

/// Unique names for the columns of a result. DataFusion calls the field `b` of a struct `t.a[b]`.
pub fn names(schema: &DFSchema) -> Vec<String> {
    let short = |name: &str| match name.strip_suffix(']').and_then(|rest| rest.rsplit_once('[')) {
        Some((path, last)) if path.contains('.') && !name.contains(['(', ' ']) => last.to_owned(),
        _ => name.to_owned(),
    };
    let (all, mut names) = (
        Vec::from_iter(schema.fields().iter().map(|field| short(field.name()))),
        Vec::new(),
    );
    for ((table, _), own) in schema.iter().zip(&all) {
        let mut name = match table.filter(|_| all.iter().filter(|other| *other == own).count() > 1) {
            Some(table) => format!("{}_{own}", table.table()),
            None => own.clone(),
        };
        while names.contains(&name) {
            name.push('_');
        }
        names.push(name);
    }
    names
}

/// A batch whose columns need no names.
pub fn batch(columns: Vec<ArrayRef>, rows: usize) -> Result<RecordBatch> {
    let fields = Vec::from_iter(
        columns
            .iter()
            .map(|column| Field::new("", column.data_type().clone(), true)),
    );
    let options = RecordBatchOptions::new().with_row_count(Some(rows));
    Ok(RecordBatch::try_new_with_options(
        Arc::new(Schema::new(fields)),
        columns,
        &options,
    )?)
}

impl Rows {
    pub(crate) fn new(schema: &DFSchema, batches: BoxStream<'static, Result<RecordBatch>>, run: Arc<Run>) -> Self {
        let heading = |(name, field): (String, &Arc<Field>)| Heading {
            name,
            is_number: field.data_type().is_numeric(),
        };
        let headings = names(schema).into_iter().zip(schema.fields()).map(heading).collect();
        Self {
            headings,
            batches,
            run: Some(run),
            follows: false,
        }
    }

    /// What kt itself knows.
    pub(crate) fn of<const N: usize>(columns: [(&str, ArrayRef); N]) -> Self {
        let heading = |(name, array): &(&str, ArrayRef)| Heading {
            name: (*name).to_owned(),
            is_number: array.data_type().is_numeric(),
        };
        let (headings, rows) = (columns.iter().map(heading).collect(), columns[0].1.len());
        let all = batch(columns.into_iter().map(|(_, array)| array).collect(), rows);
        Self {
            headings,
            batches: stream::iter([all]).boxed(),
            run: None,
            follows: false,
        }
    }

    pub fn headings(&self) -> &[Heading] {
        &self.headings
    }

    /// Waits for the next rows. Cancel safe.
    ///
    /// # Errors
    /// The query has failed. The rows before that are not all.
    #[boxed]
    pub async fn next(&mut self) -> Result<Option<Page>> {
        while let Some(batch) = self.batches.next().await.transpose()? {
            if batch.num_rows() > 0 {
                return Ok(Some(Page {
                    headings: self.headings.clone(),
                    batch,
                }));
            }
        }
        Ok(None)
    }
}

impl Drop for Rows {
    fn drop(&mut self) {
        self.run.iter().for_each(|run| run.sum_up());
    }
}

/// At least one row.
#[derive(Debug)]
pub struct Page {
    headings: Arc<[Heading]>,
    batch: RecordBatch,
}

impl Page {
    /// The first rows only.
    #[must_use]
    pub fn first(self, rows: usize) -> Self {
        Self {
            batch: self.batch.slice(0, rows.min(self.batch.num_rows())),
            ..self
        }
    }

    /// An object for each row. Bytes are Base64, and times ISO 8601.
    ///
    /// # Errors
    /// A value has no form in JSON.
    pub fn json(&self) -> Result<Vec<String>> {
        let columns = self
            .headings
            .iter()
            .map(|heading| &heading.name)
            .zip(self.batch.columns().iter().cloned());
        let objects = encode::objects(columns, self.batch.num_rows())?;
        Ok(encode::json(&objects, Bytes::Base64)?.into_iter().flatten().collect())
    }

    /// The text of each value of each row. Lists and objects are JSON, and bytes are hexadecimal.
    ///
    /// # Errors
    /// A time is beyond the calendar.
    pub fn cells(&self) -> Result<Vec<Vec<Option<String>>>> {
        let mut rows = vec![Vec::new(); self.batch.num_rows()];
        for column in self.batch.columns() {
            rows.iter_mut()
                .zip(encode::texts(column)?)
                .for_each(|(row, text)| row.push(text));
        }
        Ok(rows)
    }
}
