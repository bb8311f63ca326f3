//! The rows of a table, by their groups. A new record takes an old row back, which few aggregates can do, so a group that
//! changes is computed again from these. They are not stored: after a restart, the table's topic gives them again.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use datafusion::arrow::array::{ArrayRef, AsArray, BooleanArray, RecordBatch};
use datafusion::arrow::datatypes::{DataType, Schema, TimestampMillisecondType};
use datafusion::arrow::row::RowConverter;

use super::MAX_ROWS;
use crate::error::{Error, Result};
use crate::follow::lookup::{ROW_OVERHEAD, converter};
use crate::follow::pipeline::{Carried, Flow};
use crate::rows::batch;

type Key = Arc<[u8]>;
type Name = Arc<str>;

/// The record that counts for a key.
struct Last {
    time: Option<i64>,
    partition: i32,
    group: Option<Name>,
}

pub struct Members {
    /// Of the columns, and one more, so that there is always one.
    format: RowConverter,
    rows: BTreeMap<(Name, Key), Box<[u8]>>,
    last: HashMap<Key, Last>,
    changed: BTreeSet<Name>,
    is_new: bool,
    bytes: usize,
    max_bytes: usize,
}

impl Members {
    pub fn new(input: &Schema, max_bytes: usize) -> Result<Self> {
        let types = input.fields().iter().map(|field| field.data_type().clone());
        Ok(Self {
            format: converter(types.chain([DataType::Boolean]))?,
            rows: BTreeMap::new(),
            last: HashMap::new(),
            changed: BTreeSet::new(),
            is_new: true,
            bytes: 0,
            max_bytes,
        })
    }

    /// `names` has the group of each row.
    pub fn replace(&mut self, partition: i32, carried: &Carried, flow: &Flow, names: Vec<String>) -> Result {
        let mark: ArrayRef = Arc::new(BooleanArray::new_null(flow.rows.num_rows()));
        let rows = self.format.convert_columns(&[flow.rows.columns(), &[mark]].concat())?;
        let mut new = flow
            .origins
            .values()
            .iter()
            .zip(names.into_iter().zip(&rows))
            .peekable();
        let times = carried.times.as_primitive::<TimestampMillisecondType>();
        for (place, (key, time)) in carried.keys.as_binary::<i32>().iter().zip(times).enumerate() {
            let own = new
                .next_if(|(origin, _)| **origin as usize == place)
                .filter(|_| !carried.tombstones.value(place));
            let Some(key) = key.map(Key::from) else { continue };
            match self.last.get(&key) {
                // As in `latest()`.
                Some(last) if last.partition != partition && (last.time, last.partition) > (time, partition) => {
                    continue;
                }
                Some(Last { group: Some(name), .. }) => {
                    self.bytes -= self
                        .rows
                        .remove(&(name.clone(), key.clone()))
                        .map_or(0, |row| row.len() + name.len());
                    self.changed.insert(name.clone());
                }
                Some(_) => {}
                None => self.bytes += 2 * key.len() + ROW_OVERHEAD,
            }
            let mut group = None;
            if let Some((_, (name, row))) = own {
                let name = group.insert(Name::from(name));
                self.bytes += row.data().len() + name.len();
                self.rows.insert((name.clone(), key.clone()), row.data().into());
                self.changed.insert(name.clone());
            }
            self.last.insert(key, Last { time, partition, group });
        }
        match self.bytes > self.max_bytes {
            true => Err(Error::for_flink(
                "the table needs more than --memory; raise that, or if no machine has enough",
            )),
            false => Ok(()),
        }
    }

    /// The groups that have changed, and all their rows. The first time, each `stored` one may have.
    pub fn take_changed<'n>(
        &mut self,
        stored: impl Iterator<Item = &'n Name>,
    ) -> Result<(Vec<Name>, Vec<RecordBatch>)> {
        if std::mem::take(&mut self.is_new) {
            self.changed.extend(stored.cloned());
        }
        let (names, parser) = (Vec::from_iter(std::mem::take(&mut self.changed)), self.format.parser());
        let mut rows = Vec::new();
        for name in &names {
            let own = self
                .rows
                .range((name.clone(), Key::default())..)
                .take_while(|((group, _), _)| group == name);
            rows.extend(own.map(|(_, row)| parser.parse(row)));
        }
        let mut batches = Vec::new();
        for some in rows.chunks(MAX_ROWS) {
            let mut columns = self.format.convert_rows(some.iter().copied())?;
            columns.pop();
            batches.push(batch(columns, some.len())?);
        }
        Ok((names, batches))
    }
}
