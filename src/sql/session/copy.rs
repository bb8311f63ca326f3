//! `COPY ... TO`. DataFusion writes the file, but would keep it after a failure.

use std::path::Path;
use std::sync::Arc;

use datafusion::arrow::array::AsArray;
use datafusion::arrow::datatypes::UInt64Type;
use datafusion::common::Column;
use datafusion::logical_expr::dml::CopyTo;
use datafusion::logical_expr::{Expr, LogicalPlan, LogicalPlanBuilder};
use futures_util::TryStreamExt;
use kt_ops::words::count;

use super::{Answer, Session};
use crate::error::{Error, Result};
use crate::planner::functions;
use crate::{files, rows};

impl Session {
    /// The file gets its name only once it is whole. That cannot be done for the directories of `PARTITIONED BY`.
    pub(super) async fn copy(&self, mut copy: CopyTo, needs_all_fields: bool) -> Result<Answer> {
        let (target, ending) = (copy.output_url.clone(), copy.file_type.get_ext());
        let failed = |e: std::io::Error| Error::Other(format!("cannot write {target}: {}", e.kind()));
        let draft = match copy.partition_by.is_empty() && !target.ends_with('/') {
            true => {
                let dir = std::path::absolute(Path::new(&target))
                    .map_err(failed)?
                    .with_file_name("");
                let draft = tempfile::Builder::new()
                    .prefix(".kt-sql-")
                    .suffix(&format!(".{ending}"))
                    .tempfile_in(dir);
                let draft = draft.map_err(failed)?.into_temp_path();
                copy.output_url = files::url(&draft)?;
                Some(draft)
            }
            false => None,
        };
        copy.input = Arc::new(named(&copy.input, ending == "csv")?);
        let run = self.new_run(needs_all_fields);
        let counts: Vec<_> = self.batches(LogicalPlan::Copy(copy), &run).try_collect().await?;
        draft.map_or(Ok(()), |draft| draft.persist(&target).map_err(|e| failed(e.error)))?;
        run.sum_up();
        let written: u64 = counts
            .iter()
            .flat_map(|batch| batch.column(0).as_primitive::<UInt64Type>().values())
            .sum();
        Ok(Answer::Done(Some(format!(
            "wrote {} to {target}",
            count(usize::try_from(written).unwrap_or(usize::MAX), "row")
        ))))
    }
}

/// With the names that the rows of a query have. If it `is_flat`, lists and objects become JSON.
fn named(plan: &LogicalPlan, is_flat: bool) -> Result<LogicalPlan> {
    let columns = plan.schema().iter().zip(rows::names(plan.schema())).map(|(own, name)| {
        let column = Expr::Column(Column::from(own));
        match is_flat && own.1.data_type().is_nested() {
            true => functions::to_json_string().call(vec![column]).alias(name),
            false => column.alias(name),
        }
    });
    Ok(LogicalPlanBuilder::from(plan.clone()).project(columns)?.build()?)
}
