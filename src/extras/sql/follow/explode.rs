//! `EXPLODE`: a row for each item of a list. Several lists go side by side, and the shorter ones end in nulls.

use datafusion::arrow::array::{Array, AsArray, ListArray, UInt32Array};
use datafusion::arrow::compute::take;
use datafusion::arrow::datatypes::DataType;
use datafusion::logical_expr::Unnest;

use super::pipeline::Flow;
use crate::error::{Result, refuse};
use crate::rows::batch;

pub struct Explode {
    /// The input of each column of the result.
    columns: Vec<usize>,
    lists: Vec<usize>,
}

impl Explode {
    pub fn new(plan: &Unnest) -> Result<Self> {
        let is_list = |place: usize| matches!(plan.input.schema().field(place).data_type(), DataType::List(_));
        if !plan.struct_type_columns.is_empty()
            || plan
                .list_type_columns
                .iter()
                .any(|(place, list)| list.depth != 1 || !is_list(*place))
        {
            refuse!("in a query that follows a topic, EXPLODE takes an array, and no other EXPLODE");
        }
        Ok(Self {
            columns: plan.dependency_indices.clone(),
            lists: plan.list_type_columns.iter().map(|(place, _)| *place).collect(),
        })
    }

    pub fn apply(&self, flow: &Flow) -> Result<Flow> {
        let list = |place: usize| flow.rows.column(place).as_list::<i32>();
        let length = |list: &ListArray, row: usize| if list.is_valid(row) { list.value_length(row) } else { 0 };
        let mut items = Vec::new();
        for row in 0..flow.rows.num_rows() {
            let longest = self.lists.iter().map(|place| length(list(*place), row)).max();
            items.extend((0..longest.unwrap_or(0)).map(|item| (row, item)));
        }
        let rows = UInt32Array::from_iter_values(items.iter().map(|(row, _)| *row as u32));
        let column = |&place: &usize| {
            if !self.lists.contains(&place) {
                return Ok(take(flow.rows.column(place), &rows, None)?);
            }
            let own = list(place);
            let places = items.iter().map(|&(row, item)| {
                (item < length(own, row)).then(|| (own.value_offsets()[row] + item).cast_unsigned())
            });
            Ok(take(own.values(), &UInt32Array::from_iter(places), None)?)
        };
        Ok(Flow {
            rows: batch(self.columns.iter().map(column).collect::<Result<_>>()?, rows.len())?,
            origins: take(&flow.origins, &rows, None)?.as_primitive().clone(),
        })
    }
}
