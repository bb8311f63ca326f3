//! `LATEST_BY_OFFSET`, `EARLIEST_BY_OFFSET` and `COLLECT_LIST`. As in `latest()`, the offset decides within a partition, and
//! the timestamp between partitions. So the order in which rows arrive does not matter.

use std::collections::BTreeMap;
use std::sync::Arc;

use datafusion::arrow::array::{Array, ArrayRef, AsArray};
use datafusion::arrow::compute::cast;
use datafusion::arrow::datatypes::{DataType, Field, FieldRef, Int64Type};
use datafusion::common::{ScalarValue, plan_err};
use datafusion::error::Result;
use datafusion::logical_expr::function::{AccumulatorArgs, StateFieldsArgs};
use datafusion::logical_expr::{Accumulator, AggregateUDF, AggregateUDFImpl, Signature, Volatility};
use datafusion::physical_expr::expressions::Literal;

/// Its arguments are the value, the partition, the offset, the timestamp, how many to keep, and whether to ignore nulls.
/// Its state has a list for each of the first four.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct ByOffset {
    name: &'static str,
    pub is_list: bool,
    signature: Signature,
}

pub fn all() -> [AggregateUDF; 4] {
    ["kt_latest", "kt_earliest", "kt_latest_list", "kt_earliest_list"].map(|name| {
        ByOffset {
            name,
            is_list: name.ends_with("list"),
            signature: Signature::any(6, Volatility::Immutable),
        }
        .into()
    })
}

impl AggregateUDFImpl for ByOffset {
    fn name(&self) -> &str {
        self.name
    }

    fn signature(&self) -> &Signature {
        &self.signature
    }

    fn return_type(&self, given: &[DataType]) -> Result<DataType> {
        Ok(if self.is_list {
            DataType::new_list(given[0].clone(), true)
        } else {
            given[0].clone()
        })
    }

    fn state_fields(&self, call: StateFieldsArgs<'_>) -> Result<Vec<FieldRef>> {
        let items = [
            call.input_fields[0].data_type().clone(),
            DataType::Int64,
            DataType::Int64,
            DataType::Int64,
        ];
        let field = |(n, item)| {
            Arc::new(Field::new(
                format!("{}[{n}]", call.name),
                DataType::new_list(item, true),
                true,
            ))
        };
        Ok(items.into_iter().enumerate().map(field).collect())
    }

    fn accumulator(&self, call: AccumulatorArgs<'_>) -> Result<Box<dyn Accumulator>> {
        let constant = |n: usize| call.exprs[n].downcast_ref::<Literal>().map(Literal::value);
        let (Some(ScalarValue::Int64(Some(count))), Some(ScalarValue::Boolean(Some(ignores_nulls)))) =
            (constant(4), constant(5))
        else {
            return plan_err!("the options of {} must be constants", self.name);
        };
        Ok(Box::new(Kept {
            item: call.expr_fields[0].data_type().clone(),
            is_latest: self.name.contains("latest"),
            is_list: self.is_list,
            count: usize::try_from(*count).unwrap_or(usize::MAX),
            ignores_nulls: *ignores_nulls,
            partitions: BTreeMap::new(),
            bytes: 0,
        }))
    }
}

#[derive(Debug)]
struct Entry {
    offset: i64,
    time: i64,
    value: ScalarValue,
}

#[derive(Debug)]
struct Kept {
    item: DataType,
    is_latest: bool,
    is_list: bool,
    count: usize,
    ignores_nulls: bool,
    /// Up to `count` for each, in the order of their offsets.
    partitions: BTreeMap<i64, Vec<Entry>>,
    bytes: usize,
}

fn list(values: &[ScalarValue], item: &DataType) -> ScalarValue {
    ScalarValue::List(ScalarValue::new_list_nullable(values, item))
}

impl Accumulator for Kept {
    fn update_batch(&mut self, columns: &[ArrayRef]) -> Result<()> {
        let numbers = |n: usize| cast(&columns[n], &DataType::Int64).map(|all| all.as_primitive::<Int64Type>().clone());
        let (partitions, offsets, times) = (numbers(1)?, numbers(2)?, numbers(3)?);
        let nulls = columns[0].logical_nulls().filter(|_| self.ignores_nulls);
        let mut rows =
            Vec::from_iter((0..offsets.len()).filter(|row| nulls.as_ref().is_none_or(|nulls| nulls.is_valid(*row))));
        rows.sort_by_key(|row| (partitions.value(*row), offsets.value(*row)));
        for rows in rows.chunk_by(|a, b| partitions.value(*a) == partitions.value(*b)) {
            let entries = self.partitions.entry(partitions.value(rows[0])).or_default();
            let passed = if self.is_latest {
                rows.len().saturating_sub(self.count)
            } else {
                0
            };
            for &row in rows[passed..].iter().take(self.count) {
                let (offset, value) = (
                    offsets.value(row),
                    ScalarValue::try_from_array(&columns[0], row)?.compacted(),
                );
                let time = if times.is_valid(row) { times.value(row) } else { -1 };
                self.bytes += value.size();
                entries.insert(
                    entries.partition_point(|own| own.offset <= offset),
                    Entry { offset, time, value },
                );
            }
            let extra = entries.len().saturating_sub(self.count);
            let dropped = if self.is_latest {
                0..extra
            } else {
                entries.len() - extra..entries.len()
            };
            self.bytes -= entries.drain(dropped).map(|entry| entry.value.size()).sum::<usize>();
        }
        Ok(())
    }

    fn merge_batch(&mut self, states: &[ArrayRef]) -> Result<()> {
        for row in (0..states[0].len()).filter(|row| states[0].is_valid(*row)) {
            self.update_batch(&Vec::from_iter(
                states.iter().map(|lists| lists.as_list::<i32>().value(row)),
            ))?;
        }
        Ok(())
    }

    fn state(&mut self) -> Result<Vec<ScalarValue>> {
        let (mut values, mut places) = (Vec::new(), [const { Vec::new() }; 3]);
        for (partition, entries) in &self.partitions {
            for entry in entries {
                values.push(entry.value.clone());
                places
                    .iter_mut()
                    .zip([*partition, entry.offset, entry.time])
                    .for_each(|(all, number)| all.push(number.into()));
            }
        }
        Ok([list(&values, &self.item)]
            .into_iter()
            .chain(places.map(|all| list(&all, &DataType::Int64)))
            .collect())
    }

    /// Merges the partitions by time, from the end that was asked for.
    fn evaluate(&mut self) -> Result<ScalarValue> {
        let (mut rests, mut values) = (Vec::from_iter(self.partitions.values().map(Vec::as_slice)), Vec::new());
        while values.len() < self.count {
            let open = rests.iter_mut().filter(|rest| !rest.is_empty());
            let next = match self.is_latest {
                true => open
                    .max_by_key(|rest| rest[rest.len() - 1].time)
                    .and_then(|rest| rest.split_off_last()),
                false => open
                    .min_by_key(|rest| rest[0].time)
                    .and_then(|rest| rest.split_off_first()),
            };
            let Some(entry) = next else { break };
            values.push(entry.value.clone());
        }
        if self.is_latest {
            values.reverse();
        }
        match self.is_list {
            true => Ok(list(&values, &self.item)),
            false => values.pop().map_or_else(|| ScalarValue::try_from(&self.item), Ok),
        }
    }

    fn size(&self) -> usize {
        /// A node of the map, and the spare room of a list.
        const PARTITION_BYTES: usize = 600;
        size_of_val(self) + self.bytes + self.partitions.len() * PARTITION_BYTES
    }
}
