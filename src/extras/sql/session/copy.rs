//! `COPY ... TO`. DataFusion writes the file, but would keep it after a failure.

use std::path::Path;
use std::sync::Arc;

use datafusion::arrow::array::{AsArray, StringArray};
use datafusion::arrow::datatypes::{DataType, UInt64Type};
use datafusion::common::Column;
use datafusion::logical_expr::dml::CopyTo;
use datafusion::logical_expr::{ColumnarValue, Expr, LogicalPlan, LogicalPlanBuilder, Volatility, cast, create_udf};
use futures_util::TryStreamExt;
use kt_common::spreadsheet::csv_cell;
use kt_common::words::count;

use super::{Answer, Session};
use crate::error::{Error, Result};
use crate::ksql::json::to_json_string;
use crate::{files, rows};

impl Session {
    /// The file gets its name only once it is whole. That cannot be done for the directories of `PARTITIONED BY`.
    pub(super) async fn copy(&self, mut copy: CopyTo, needs_all_fields: bool, keeps_formulas: bool) -> Result<Answer> {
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
        if ending == "csv" && !keeps_formulas {
            copy.input = Arc::new(without_formulas(&copy.input, &copy.partition_by)?);
        }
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
            true => to_json_string().call(vec![column]).alias(name),
            false => column.alias(name),
        }
    });
    Ok(LogicalPlanBuilder::from(plan.clone()).project(columns)?.build()?)
}

/// Guards names and text as `-o csv` does. The columns of `directories` are in no cell.
fn without_formulas(plan: &LogicalPlan, directories: &[String]) -> Result<LogicalPlan> {
    let guard = |texts: &[ColumnarValue]| {
        let texts = ColumnarValue::values_to_arrays(texts)?.remove(0);
        let cells = texts.as_string::<i32>().iter().map(|text| text.map(csv_cell));
        Ok(ColumnarValue::Array(Arc::new(StringArray::from_iter(cells))))
    };
    let guard = create_udf(
        "csv_cell",
        vec![DataType::Utf8],
        DataType::Utf8,
        Volatility::Immutable,
        Arc::new(guard),
    );
    let columns = plan.schema().iter().map(|(table, field)| {
        let (column, name) = (Expr::Column(Column::from((table, field))), csv_cell(field.name()));
        match field.data_type() {
            _ if directories.contains(field.name()) => column,
            of if of.is_string() || matches!(of, DataType::Dictionary(..)) => {
                guard.call(vec![cast(column, DataType::Utf8)]).alias(name)
            }
            _ => column.alias(name),
        }
    });
    Ok(LogicalPlanBuilder::from(plan.clone()).project(columns)?.build()?)
}
