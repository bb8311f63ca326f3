//! From records to batches of rows. Only the columns that a query uses are decoded.

mod cases;
mod column;
pub mod delimited;
pub mod json;
pub mod number;
mod part;

use std::ops::ControlFlow;
use std::sync::Arc;

use datafusion::arrow::array::{Array, ArrayRef, AsArray, RecordBatch, RecordBatchOptions, TimestampMillisecondArray};
use datafusion::arrow::datatypes::{SchemaRef, TimestampMillisecondType};
use kt_records::{Chunk, Received};
use kt_schemas::kind::Kind;

use self::column::{Column, Values};
pub use self::part::Side;
use self::part::{Fault, PartReader};
use crate::cluster::Cluster;
use crate::error::Result;
use crate::run::Run;
use crate::topic::bounds::Bounds;
use crate::topic::layout::{Layout, Source, WINDOW_START};

/// Part of each message about a value of an unexpected type. A larger sample may prevent those.
const WRONG_TYPE: &str = "is not of type";

/// A compressed chunk can hold far more than a batch should.
pub const BATCH_ROWS: usize = 8192;
const MAX_BATCH_BYTES: usize = 4 << 20;

/// What to make of the records of a topic.
#[derive(Debug)]
pub struct Decoding {
    pub cluster: Arc<Cluster>,
    pub run: Arc<Run>,
    pub layout: Arc<Layout>,
    pub sources: Vec<Source>,
    pub schema: SchemaRef,
    pub bounds: Bounds,
    pub batch_rows: usize,
}

impl Decoding {
    /// It may ask the registry, so it blocks.
    pub fn batches(&self, chunk: &Chunk) -> Result<Vec<RecordBatch>> {
        let (mut rows, mut batches, mut end) = (Rows::new(self), Vec::new(), Ok(()));
        let mut add = |record: &Received<'_>| {
            match rows.add(record) {
                Ok(()) => {}
                Err(Fault::Record(why)) => self.run.bad(chunk.partition(), record.offset, &why)?,
                Err(Fault::Statement(e)) => return Err(e),
            }
            if rows.count == self.batch_rows || rows.bytes > MAX_BATCH_BYTES {
                batches.push(std::mem::replace(&mut rows, Rows::new(self)).finish()?);
            }
            Ok(())
        };
        chunk.visit(&mut |record| {
            let record = &record.received;
            match &self.cluster.mask {
                _ if !self.bounds.has_time(record.timestamp.ms()) => {}
                None => end = add(record),
                Some(mask) => {
                    if let Err(why) = mask.decode(record, &mut |masked| end = add(masked)) {
                        end = self.run.bad(chunk.partition(), record.offset, &why);
                    }
                }
            }
            if end.is_ok() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;
        end?;
        if rows.count > 0 {
            batches.push(rows.finish()?);
        }
        Ok(batches)
    }
}

/// One batch in the making.
struct Rows<'k> {
    of: &'k Decoding,
    key: Option<PartReader<'k>>,
    value: Option<PartReader<'k>>,
    /// The columns that come from neither.
    others: Vec<(Source, Column<'k>)>,
    /// The field with the time of a row, if the query uses that.
    time_field: Option<usize>,
    count: usize,
    bytes: usize,
}

impl<'k> Rows<'k> {
    fn new(of: &'k Decoding) -> Self {
        let (layout, uses) = (&*of.layout, |source| of.sources.contains(&source));
        let time_field = layout.time_field.filter(|_| uses(Source::RowTime));
        let is_used = |field| uses(Source::Field(field)) || time_field == Some(field);
        let has_value = time_field.is_some()
            || of
                .sources
                .iter()
                .any(|source| matches!(source, Source::Field(_) | Source::Value));
        let is_in_key = |source: &Source| matches!(source, Source::Key | Source::WindowOfKey(_));
        let has_key = of.sources.iter().any(is_in_key);
        let others = of
            .sources
            .iter()
            .filter(|source| !is_in_key(source) && !matches!(source, Source::Value | Source::Field(_)));

        Self {
            of,
            key: has_key.then(|| PartReader::new(&of.cluster, layout, Side::Key, |_| true)),
            value: has_value.then(|| PartReader::new(&of.cluster, layout, Side::Value, is_used)),
            others: others
                .map(|source| (*source, Column::new(layout.kind(*source))))
                .collect(),
            time_field,
            count: 0,
            bytes: 0,
        }
    }

    /// Adds a row, or nothing.
    fn add(&mut self, record: &Received<'_>) -> std::result::Result<(), Fault> {
        let added = self.try_add(record);
        match added {
            Ok(()) => self.count += 1,
            Err(_) => {
                let parts = self.key.iter_mut().chain(&mut self.value).map(|part| &mut part.column);
                parts
                    .chain(self.others.iter_mut().map(|(_, column)| column))
                    .for_each(|column| column.force_size(self.count));
            }
        }
        self.bytes += record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        added
    }

    fn try_add(&mut self, record: &Received<'_>) -> std::result::Result<(), Fault> {
        let (run, layout) = (&self.of.run, &self.of.layout);
        for (part, own, name) in [
            (&mut self.key, &layout.key, "its key: "),
            (&mut self.value, &layout.value, ""),
        ] {
            let Some(part) = part else { continue };
            part.read(record).map_err(|fault| match fault {
                Fault::Record(why) if own.is_sampled && why.contains(WRONG_TYPE) => Fault::Record(format!(
                    "{name}{why} (the types are those of a sample; try --sample all)"
                )),
                Fault::Record(why) => Fault::Record(format!("{name}{why}")),
                other => other,
            })?;
            for field in &part.reading.mixed {
                run.mixed(record, field).map_err(Fault::Statement)?;
            }
            for field in &part.reading.missed {
                let text =
                    || format!("the field {field}, which the sample lacks, so it has no column; try --sample all");
                if run.needs_all_fields {
                    return Err(format!("it has {}", text()).into());
                }
                run.warn(&format!("field {} {field}", record.topic), || {
                    format!(
                        "offset {} of partition {}-{} has {}",
                        record.offset,
                        record.topic,
                        record.partition,
                        text()
                    )
                });
            }
        }
        if layout.is_table && record.key.is_none() {
            run.warn(&format!("no key {}", record.topic), || {
                format!("{} has records without a key, which a table skips", record.topic)
            });
        }
        let timestamp = record.timestamp.ms().filter(|ms| *ms != -1);
        let row_time = self
            .time_column()
            .map_or(Ok(timestamp), |column| time_in(column, layout))?;
        for (source, column) in &mut self.others {
            let number = match *source {
                Source::Partition => Some(record.partition.into()),
                Source::Offset => Some(record.offset),
                Source::Timestamp => timestamp,
                Source::RowTime => row_time,
                Source::IsTombstone => Some(record.value.is_none().into()),
                Source::KeyBytes | Source::ValueBytes => {
                    if let Some(bytes) = if *source == Source::KeyBytes {
                        record.key
                    } else {
                        record.value
                    } {
                        column.push_bytes(bytes)?;
                    }
                    None
                }
                Source::Headers | Source::HeaderBytes => add_headers(record, column).map(|()| None)?,
                Source::Key | Source::Value | Source::Field(_) => None,
                Source::WindowStart | Source::WindowEnd | Source::WindowOfKey(_) => None,
            };
            number.into_iter().for_each(|number| column.push_stored(number));
            column.resize(self.count + 1);
        }
        Ok(())
    }

    fn time_column(&self) -> Option<&Column<'k>> {
        match &self.value.as_ref()?.column.values {
            Values::Struct(fields) => fields.columns[self.time_field?].as_ref(),
            _ => None,
        }
    }

    fn finish(self) -> Result<RecordBatch> {
        for warning in self.key.iter().chain(&self.value).flat_map(PartReader::warnings) {
            self.of.run.warn(&warning, || warning.clone());
        }
        let mut arrays: Vec<(Source, ArrayRef)> = Vec::new();
        let (mut columns, key) = (self.others, self.key.map(|key| (Source::Key, key.column)));
        columns.extend(key);
        match self.value.map(|value| value.column) {
            Some(Column {
                values: Values::Struct(fields),
                ..
            }) => {
                columns.extend(
                    (0..)
                        .zip(fields.columns)
                        .filter_map(|(n, column)| Some((Source::Field(n), column?))),
                );
            }
            value => columns.extend(value.map(|column| (Source::Value, column))),
        }
        for (source, column) in columns {
            arrays.push((source, column.finish()?));
        }

        let find = |source| arrays.iter().find(|(other, _)| *other == source);
        let mut ordered = Vec::new();
        for &source in &self.of.sources {
            match (source, find(Source::Key)) {
                (Source::WindowOfKey(after_ms), Some((_, keys))) => ordered.push(window_bounds(keys, after_ms)),
                _ => ordered.extend(find(source).map(|(_, array)| array.clone())),
            }
        }

        let options = RecordBatchOptions::new().with_row_count(Some(self.count));
        Ok(RecordBatch::try_new_with_options(
            self.of.schema.clone(),
            ordered,
            &options,
        )?)
    }
}

/// The key of a windowed table is an object with the start of its window, or only that time.
fn window_bounds(keys: &ArrayRef, after_ms: i64) -> ArrayRef {
    let field = keys.as_struct_opt().and_then(|key| key.column_by_name(WINDOW_START));
    let starts = field.unwrap_or(keys).as_primitive_opt::<TimestampMillisecondType>();

    let bounds = match starts {
        Some(starts) => starts.unary(|start| start.saturating_add(after_ms)),
        None => TimestampMillisecondArray::new_null(keys.len()),
    };
    Arc::new(bounds.with_timezone(crate::types::UTC))
}

/// The milliseconds in the last value of a column.
fn time_in(column: &Column<'_>, layout: &Layout) -> std::result::Result<Option<i64>, String> {
    match (column.kind, &layout.time_pattern) {
        (_, Some(pattern)) => column
            .last_text()
            .map(|text| pattern.parse(text, crate::types::UTC))
            .transpose(),
        (Kind::Timestamp { digits, .. }, _) => Ok(column
            .last_integer()
            .map(|units| units.div_euclid(10_i64.pow(digits - 3)))),
        _ => Ok(column.last_integer()),
    }
}

/// To a map of text, in which the last of a name counts, or to a list of all with their bytes.
fn add_headers(record: &Received<'_>, column: &mut Column<'_>) -> column::Fit {
    for (n, (name, value)) in record.headers.iter().enumerate() {
        match &mut column.values {
            Values::Map(_, both) if !record.headers[n + 1..].iter().any(|(later, _)| later == name) => {
                both[0].push_text(name)?;
                value.iter().try_for_each(|value| both[1].push_text(&as_text(value)))?;
                let entries = both[0].len();
                both[1].resize(entries);
            }
            Values::List(_, items) => {
                if let Values::Struct(fields) = &mut items.values
                    && let [Some(names), Some(values)] = &mut fields.columns[..]
                {
                    names.push_text(name)?;
                    value.iter().try_for_each(|value| values.push_bytes(value))?;
                }
                items.close()?;
            }
            _ => {}
        }
    }
    column.close()
}

/// Bytes that are not UTF-8 become `\xNN`.
fn as_text(bytes: &[u8]) -> String {
    bytes
        .utf8_chunks()
        .map(|chunk| format!("{}{}", chunk.valid(), chunk.invalid().escape_ascii()))
        .collect()
}
