//! Prints rows of named fields as a table, JSON, JSON lines or CSV.

use std::io::{self, BufWriter, IntoInnerError, Write};
use std::sync::OnceLock;

use indexmap::{IndexMap, IndexSet};
use kt_client::ApiError;
use kt_client::wording::brief;
pub use kt_common::spreadsheet::csv_cell;
use kt_common::time::rough_duration;
use kt_java::lang::now_ms;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value};

use super::layout::{Field, Table};
use super::{Format, Ui};
use crate::args::time::short_duration;
use crate::args::units;
use crate::{CliError, CliResult};

/// What a command prints as JSON, JSON lines or CSV: one object per row. `docs/output.md` lists all shapes.
#[derive(Debug)]
pub struct Shape {
    /// The options that select it, such as `--describe --members`. Empty if the tool has only one shape.
    pub action: &'static str,
    pub columns: &'static [Column],
}

impl Shape {
    /// Checks that an object has only fields of this shape, with the right types.
    ///
    /// # Errors
    /// Describes the first field that does not fit.
    pub fn check(&self, object: &Value) -> Result<(), String> {
        let fields = object.as_object().ok_or("not an object")?;
        fields.iter().try_for_each(|(name, value)| {
            let column = self.columns.iter().find(|c| c.name == name);
            let column = column.ok_or_else(|| format!("{name} is not in the shape"))?;
            match column.kind.fits(value) {
                true => Ok(()),
                false => Err(format!("{name} is {:?}, not {value}", column.kind)),
            }
        })
    }
}

/// A field of every row. `null` where it does not apply.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// Stable, and in lower_snake_case.
    pub name: &'static str,
    pub kind: Kind,
    pub meaning: &'static str,
    /// The heading in tables. By default the name.
    heading: Option<&'static str>,
    place: Place,
    /// Whether a terminal shows it even if no row has a value.
    is_always_shown: bool,
}

/// Where tables show a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// In each row.
    Row,
    /// Once, above the rows that share its value.
    Above,
    /// In each row, or above if the table would be wider than the screen.
    AboveIfNarrow,
    /// In each row, or on a line below it if the table would be wider than the screen.
    BelowIfNarrow,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Text,
    Number,
    /// A number of milliseconds. Tables show it as `3m 20s`.
    Duration,
    /// A number of bytes. Tables show it as `1.5 GiB`.
    Size,
    /// Milliseconds since 1970. Tables show it as `3m 20s ago`.
    Time,
    Bool,
    List,
    Object,
    /// Any JSON value.
    Any,
    /// Why a change failed. Tables show `ok` if it did not.
    Error,
}

impl Column {
    const fn new(name: &'static str, kind: Kind, meaning: &'static str) -> Self {
        Self {
            name,
            kind,
            meaning,
            heading: None,
            place: Place::Row,
            is_always_shown: false,
        }
    }

    /// A terminal shows it even if no row has a value.
    #[must_use]
    pub const fn always_shown(mut self) -> Self {
        self.is_always_shown = true;
        self
    }

    /// Sets a shorter heading for tables.
    #[must_use]
    pub const fn headed(mut self, heading: &'static str) -> Self {
        self.heading = Some(heading);
        self
    }

    /// Tables show it once, above the rows that share its value.
    #[must_use]
    pub const fn above(mut self) -> Self {
        self.place = Place::Above;
        self
    }

    /// Tables that would be too wide show it above the rows that share its value.
    #[must_use]
    pub const fn above_if_narrow(mut self) -> Self {
        self.place = Place::AboveIfNarrow;
        self
    }

    /// Tables that would be too wide show it on a line below the row.
    #[must_use]
    pub const fn below_if_narrow(mut self) -> Self {
        self.place = Place::BelowIfNarrow;
        self
    }

    /// `current_offset` becomes `CURRENT-OFFSET`, and `lag_ms`, which is shown as a duration, `LAG-TIME`.
    fn heading(&self) -> String {
        if let Some(heading) = self.heading {
            return heading.to_owned();
        }
        let name = match (self.kind, self.name.strip_suffix("_ms")) {
            (Kind::Duration, Some(name)) => format!("{name}_time"),
            _ => self.name.to_owned(),
        };
        name.to_uppercase().replace('_', "-")
    }

    /// The value as tables show it. `None` if there is none.
    fn text(&self, value: &Value) -> Option<String> {
        let text = match (self.kind, value) {
            (Kind::Error, Value::Null) => OK.to_owned(),
            (_, Value::Null) => return None,
            (Kind::Duration, v) => v.as_i64().map_or_else(|| cell(v), short_duration),
            (Kind::Size, v) => v.as_i64().map_or_else(|| cell(v), kt_common::words::size),
            (Kind::Time, v) => v.as_i64().map_or_else(|| cell(v), |ms| age(ms, now_ms())),
            (_, Value::Array(items)) if items.iter().any(|item| !item.is_number()) => {
                items.iter().map(cell).collect::<Vec<_>>().join(", ")
            }
            (_, Value::Object(fields)) => {
                let pairs = fields.iter().map(|(name, value)| format!("{name}={}", cell(value)));
                pairs.collect::<Vec<_>>().join(", ")
            }
            (_, v) => cell(v),
        };
        // Names and values come from other clients. They must not control the terminal.
        let shown = |c: char| {
            if kt_formats::printable::is_control(c) && c != '\n' {
                ' '
            } else {
                c
            }
        };
        Some(text.chars().map(shown).collect())
    }
}

pub const fn text(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Text, meaning)
}

pub const fn number(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Number, meaning)
}

pub const fn duration(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Duration, meaning)
}

pub const fn size(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Size, meaning)
}

pub const fn time(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Time, meaning)
}

pub const fn boolean(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Bool, meaning)
}

pub const fn list(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::List, meaning)
}

pub const fn object(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Object, meaning)
}

pub const fn any(name: &'static str, meaning: &'static str) -> Column {
    Column::new(name, Kind::Any, meaning)
}

/// The last column of commands that change something: why it failed, or `null`.
pub const ERROR: Column = Column::new("error", Kind::Error, "why it failed").headed("RESULT");

/// The fields of a [`Receipt`] end a shape. Only JSON has them, because scripts read tables and CSV by position.
pub const CONFIRMED: Column = boolean(
    "confirmed",
    "whether the cluster was seen to have the change, null if none was read back; only in JSON",
);
pub const CHANGE_ID: Column = number("change_id", "its number for kt undo; only in JSON");

/// How the change in a row has ended, apart from its error.
#[derive(Clone, Copy, Debug, Default)]
pub struct Receipt {
    pub confirmed: Option<bool>,
    pub change_id: Option<u64>,
}

impl Kind {
    fn fits(self, value: &Value) -> bool {
        match value {
            Value::Null => true,
            _ if self == Self::Any => true,
            Value::String(_) => matches!(self, Self::Text | Self::Error),
            Value::Number(_) => matches!(self, Self::Number | Self::Duration | Self::Size | Self::Time),
            Value::Bool(_) => self == Self::Bool,
            Value::Array(_) => self == Self::List,
            Value::Object(_) => self == Self::Object,
        }
    }

    /// The name of the type in JSON.
    pub fn json_name(self) -> &'static str {
        match self {
            Self::Text | Self::Error => "string",
            Self::Number | Self::Duration | Self::Size | Self::Time => "number",
            Self::Bool => "boolean",
            Self::List => "array",
            Self::Object => "object",
            Self::Any => "any",
        }
    }
}

/// Tells whether a tool registers a shape. `kt` sets it, because only `kt` knows all tools.
pub static IS_REGISTERED: OnceLock<fn(&'static Shape) -> bool> = OnceLock::new();

/// A command's data.
#[derive(Debug)]
pub struct Sheet {
    columns: Vec<Column>,
    rows: Vec<Vec<Value>>,
    /// One for each row, if the shape has their fields.
    receipts: Option<Vec<Receipt>>,
    /// See [`Sheet::say_if_empty`].
    if_empty: Option<String>,
}

/// What tables show for a change without an error.
const OK: &str = "ok";

const WRITE_BYTES: usize = 64 << 10;

/// A row as a JSON object.
struct Object<'a, R> {
    columns: &'a [Column],
    values: R,
}

impl<R: AsRef<[Value]>> Serialize for Object<'_, R> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.columns.iter().map(|column| column.name).zip(self.values.as_ref()))
    }
}

impl Sheet {
    /// An empty sheet. Its shape must be one that the tool registers, so that `docs/output.md` describes it.
    pub fn new(shape: &'static Shape) -> Self {
        debug_assert!(
            IS_REGISTERED.get().is_none_or(|is_registered| is_registered(shape)),
            "register this shape in Tool::shapes or in native::SHAPES: {shape:?}"
        );

        let receipt_at = shape.columns.iter().position(|column| column.name == CONFIRMED.name);
        Self {
            columns: shape.columns[..receipt_at.unwrap_or(shape.columns.len())].to_vec(),
            receipts: receipt_at.map(|_| Vec::new()),
            rows: Vec::new(),
            if_empty: None,
        }
    }

    /// Sets the sentence that a terminal shows in place of a table without rows.
    pub fn say_if_empty(&mut self, sentence: impl Into<String>) {
        self.if_empty = Some(sentence.into());
    }

    /// On a terminal, sorts the rows by the names in their first column. Pipes keep Kafka's order.
    pub fn sort_for_people(&mut self, ui: &Ui) {
        if ui.shows_tables() {
            self.rows.sort_by(|a, b| a[0].as_str().cmp(&b[0].as_str()));
        }
    }

    /// Adds a row with one value per column.
    pub fn push(&mut self, row: Vec<Value>) {
        self.push_change(row, Receipt::default());
    }

    /// For rows that describe an earlier change.
    pub(crate) fn omit_receipts(&mut self) {
        self.receipts = None;
    }

    /// Adds a row that ends with its [`ERROR`].
    pub fn push_change(&mut self, row: Vec<Value>, mut receipt: Receipt) {
        if let Some(receipts) = &mut self.receipts {
            // The cluster can refuse one part of a change whose other parts hold.
            if failure(&row).is_some() {
                receipt.confirmed = Some(false);
            }
            receipts.push(receipt);
        }

        assert_eq!(row.len(), self.columns.len(), "a row needs one value per column");
        for (column, value) in self.columns.iter().zip(&row) {
            debug_assert!(
                column.kind.fits(value),
                "{} is {:?}, not {value}",
                column.name,
                column.kind
            );
        }
        self.rows.push(row);
    }

    /// A sheet of objects that have exactly the fields of the shape, such as those of [`kt_changes::rows`].
    pub fn of(shape: &'static Shape, objects: impl IntoIterator<Item = Value>) -> Self {
        let mut sheet = Self::new(shape);
        for mut object in objects {
            let names = shape.columns[..sheet.columns.len()].iter().map(|column| column.name);
            debug_assert!(
                object.as_object().is_some_and(|fields| fields.keys().eq(names.clone())),
                "{object}"
            );
            sheet.push(names.map(|name| object[name].take()).collect());
        }
        sheet
    }

    /// Adds a column that is not a part of the shape, for a table on a terminal. `value` gets each row as an object.
    pub fn add_column(&mut self, column: Column, value: impl Fn(&Value) -> Value) {
        for index in 0..self.rows.len() {
            let cell = value(&self.object(&self.rows[index]));
            self.rows[index].push(cell);
        }
        self.columns.push(column);
    }

    /// Shows a column once, above the rows that share its value.
    pub fn move_above(&mut self, name: &str) {
        for column in self.columns.iter_mut().filter(|column| column.name == name) {
            column.place = Place::Above;
        }
    }

    /// Makes a column the last one.
    pub fn move_last(&mut self, name: &str) {
        let Some(index) = self.columns.iter().position(|column| column.name == name) else {
            return;
        };

        self.columns[index..].rotate_left(1);
        for row in &mut self.rows {
            row[index..].rotate_left(1);
        }
    }

    /// Sorts the rows for a table on a terminal. `key` gets each row as an object.
    pub fn sort_by_key<K: Ord>(&mut self, key: impl Fn(&Value) -> K) {
        let mut rows = std::mem::take(&mut self.rows);

        rows.sort_by_cached_key(|row| key(&self.object(row)));
        self.rows = rows;
    }

    /// Each row as an object.
    pub fn objects(&self) -> impl Iterator<Item = Value> {
        self.rows.iter().map(|row| self.object(row))
    }

    /// Removes a column that a table does not need.
    pub fn remove_column(&mut self, name: &str) {
        let Some(index) = self.columns.iter().position(|column| column.name == name) else {
            return;
        };

        self.columns.remove(index);
        for row in &mut self.rows {
            row.remove(index);
        }
    }

    /// The table without colours, for a live screen.
    pub fn plain_text(&self, width: Option<usize>) -> String {
        self.table(self.rows.iter(), true).text(width, false)
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    fn object(&self, row: &[Value]) -> Value {
        Value::Object(
            self.columns
                .iter()
                .map(|c| c.name.to_string())
                .zip(row.iter().cloned())
                .collect::<Map<_, _>>(),
        )
    }

    /// Prints all rows in the chosen format. For [`Format::Kafka`], which tools print themselves, prints a table.
    pub fn print(&self, ui: &mut Ui) -> CliResult {
        if let (Some(receipts), Format::Json | Format::Jsonl) = (&self.receipts, ui.format()) {
            return self.with_columns_for(receipts).print(ui);
        }

        if let Some(held) = &mut ui.held_sheets {
            held.push(Self {
                columns: self.columns.clone(),
                rows: self.rows.clone(),
                receipts: None,
                if_empty: None,
            });
            return Ok(());
        }

        if self.rows.is_empty() && ui.shows_tables() {
            return self.print_emptiness(ui);
        }
        self.print_rows(ui, self.rows.iter())
    }

    fn print_emptiness(&self, ui: &mut Ui) -> CliResult {
        // A command that has changed nothing says why in a note or an error.
        let is_of_changes = self.columns.iter().any(|column| column.kind == Kind::Error);

        match &self.if_empty {
            Some(sentence) => Ok(writeln!(ui.out(), "{sentence}")?),
            None if is_of_changes => Ok(()),
            None => Ok(writeln!(ui.out(), "Nothing was found.")?),
        }
    }

    fn with_columns_for(&self, receipts: &[Receipt]) -> Self {
        let mut rows = self.rows.clone();
        for (row, receipt) in rows.iter_mut().zip(receipts) {
            row.extend([receipt.confirmed.into(), receipt.change_id.into()]);
        }

        Self {
            columns: [&self.columns[..], &[CONFIRMED, CHANGE_ID]].concat(),
            rows,
            receipts: None,
            if_empty: None,
        }
    }

    /// Prints these rows in place of the sheet's own. It keeps only their text, since there can be very many.
    pub fn print_rows(&self, ui: &mut Ui, rows: impl Iterator<Item = impl AsRef<[Value]>>) -> CliResult {
        ui.paged(|ui| match ui.format() {
            Format::Json => self.write_json(ui.out(), rows),
            Format::Jsonl => self.write_json_lines(ui.out(), rows),
            Format::Csv => Ok(ui.out().write_all(&self.csv(rows)?)?),
            Format::Table | Format::Kafka => {
                let mut table = self.table(rows, ui.out_is_terminal());
                if ui.shows_tables() && ui.is_dry_run.get() {
                    self.omit_successes(&mut table);
                }
                Ok(ui.write_styled(&table.text(ui.screen_width(), ui.out_has_colour()))?)
            }
        })
    }

    /// In a preview, nothing has succeeded yet.
    fn omit_successes(&self, table: &mut Table) {
        let Some(result) = self.columns.iter().position(|column| column.kind == Kind::Error) else {
            return;
        };

        for row in &mut table.rows {
            row[result].take_if(|text| text == OK);
        }
    }

    fn write_json(&self, out: &mut dyn Write, rows: impl Iterator<Item = impl AsRef<[Value]>>) -> CliResult {
        let mut out = BufWriter::with_capacity(WRITE_BYTES, out);
        let objects = rows.map(|values| Object {
            columns: &self.columns,
            values,
        });

        let mut serializer = serde_json::Serializer::pretty(&mut out);
        serializer.collect_seq(objects).map_err(io::Error::from)?;
        out.write_all(b"\n")?;
        out.into_inner().map_err(IntoInnerError::into_error)?;
        Ok(())
    }

    fn write_json_lines(&self, out: &mut dyn Write, rows: impl Iterator<Item = impl AsRef<[Value]>>) -> CliResult {
        let mut line = Vec::new();

        for values in rows {
            let object = Object {
                columns: &self.columns,
                values,
            };

            line.clear();
            serde_json::to_writer(&mut line, &object).map_err(io::Error::from)?;
            line.push(b'\n');
            out.write_all(&line)?;
        }
        Ok(())
    }

    /// Prints the results of changes, whose last column is [`ERROR`].
    ///
    /// # Errors
    /// Some changes failed.
    pub fn print_changes(&self, ui: &mut Ui) -> CliResult {
        self.print_and_end(ui, self.outcome())
    }

    /// Fails if any change failed, and names those that did.
    pub fn outcome(&self) -> CliResult {
        let failed: Vec<String> = self.rows.iter().filter_map(|row| failure(row)).collect();
        match failed.is_empty() {
            true => Ok(()),
            false => Err(CliError::failed(failed.join("\n"))),
        }
    }

    /// Prints the results of changes, then returns `end`. On a terminal, the table has only the changes that were made,
    /// and each of the others is an error below it.
    ///
    /// # Errors
    /// Those of `end`.
    pub fn print_and_end(&self, ui: &mut Ui, end: CliResult) -> CliResult {
        let (failed, made): (Vec<_>, Vec<_>) = self.rows.iter().partition(|row| failure(row).is_some());
        if end.is_ok() || failed.is_empty() || !ui.shows_tables() || ui.is_silent {
            self.print(ui)?;
            return end;
        }

        if !made.is_empty() {
            self.print_rows(ui, made.into_iter())?;
        }
        for error in self.errors(&failed) {
            ui.print_error(&error)?;
        }

        if let Err(CliError::Request(cause)) = &end {
            ui.advise(cause);
        }
        Err(CliError::reported())
    }

    /// A line for each distinct error, which names what has failed unless the error does that itself.
    fn errors(&self, failed: &[&Vec<Value>]) -> Vec<String> {
        let mut subjects_by_error = IndexMap::<String, IndexSet<String>>::new();
        for row in failed {
            let error = row.last().map(cell).unwrap_or_default();
            subjects_by_error.entry(error).or_default().insert(self.subject(row));
        }

        let mut lines = Vec::new();
        for (error, subjects) in subjects_by_error {
            let is_named = |subject: &String| subject.is_empty() || error.contains(&format!("'{subject}'"));

            if subjects.iter().all(is_named) {
                lines.push(error);
            } else {
                lines.push(format!("{}: {error}", brief(&Vec::from_iter(subjects))));
            }
        }
        lines
    }

    /// What a row is about, such as `orders` or `billing orders-0`.
    fn subject(&self, row: &[Value]) -> String {
        let mut subject = String::new();

        for (index, (column, value)) in self.columns.iter().zip(row).enumerate() {
            let is_first = index == 0 && column.kind != Kind::Error;
            let separator = match column.name {
                _ if value.is_null() => continue,
                "partition" => "-",
                "client_id" | "entity" | "group" | "ip" | "topic" | "user" => " ",
                _ if is_first => "",
                _ => continue,
            };
            subject += &format!("{separator}{}", cell(value));
        }
        subject.trim_start().to_owned()
    }

    fn csv(&self, rows: impl Iterator<Item = impl AsRef<[Value]>>) -> CliResult<Vec<u8>> {
        let mut w = csv::Writer::from_writer(Vec::new());
        let io = |e: csv::Error| CliError::Io(std::io::Error::other(e));
        w.write_record(self.columns.iter().map(|c| c.name)).map_err(io)?;
        for row in rows {
            w.write_record(row.as_ref().iter().map(|value| csv_cell(&cell(value)).into_owned()))
                .map_err(io)?;
        }
        w.into_inner()
            .map_err(|e| CliError::Io(std::io::Error::other(e.to_string())))
    }

    /// With `has_units`, durations, sizes and the values of configs and quotas are written for people.
    fn cells(&self, row: &[Value], has_units: bool) -> Vec<Option<String>> {
        let name = self
            .columns
            .iter()
            .position(|column| column.name == "name")
            .and_then(|index| row[index].as_str());

        let text = |(column, value): (&Column, &Value)| match (column.name, name) {
            _ if !has_units => column.text(value),
            _ if value.is_null() && column.is_always_shown => Some("-".to_owned()),
            _ if column.kind == Kind::Duration => value.as_i64().map(rough_duration),
            ("value" | "old_value", Some(name)) => column.text(value).map(|text| units::annotate(name, &text)),
            ("size_bytes", _) => column.text(value).map(|text| units::annotate(".bytes", &text)),
            ("configs", _) if value.is_object() => {
                let pairs = value.as_object().into_iter().flatten();
                column.text(
                    &pairs
                        .map(|(key, value)| (key, units::annotate(key, value.as_str().unwrap_or("(hidden)"))))
                        .collect(),
                )
            }
            _ => column.text(value),
        };
        self.columns.iter().zip(row).map(text).collect()
    }

    fn table(&self, rows: impl Iterator<Item = impl AsRef<[Value]>>, has_units: bool) -> Table {
        let field = |c: &Column| Field {
            heading: c.heading(),
            place: c.place,
            is_number: c.kind == Kind::Number,
        };
        Table {
            fields: self.columns.iter().map(field).collect(),
            rows: rows.map(|row| self.cells(row.as_ref(), has_units)).collect(),
        }
    }
}

impl Ui {
    /// Until [`Self::print_held_sheets`], keeps back the formats in which two documents cannot follow each other.
    pub fn hold_sheets(&mut self) {
        self.held_sheets = matches!(self.format(), Format::Json | Format::Csv).then(Vec::new);
    }

    /// For CSV, the sheets must have the same columns.
    pub fn print_held_sheets(&mut self) -> CliResult {
        let sheets = self.held_sheets.take().unwrap_or_default();
        let Some(first) = sheets.first() else { return Ok(()) };

        if self.format() == Format::Json {
            let all: Value = sheets
                .iter()
                .flat_map(|sheet| sheet.rows.iter().map(|row| sheet.object(row)))
                .collect();
            return self.paged(|ui| Ok(writeln!(ui.out(), "{all:#}")?));
        }

        let joined = Sheet {
            columns: first.columns.clone(),
            receipts: None,
            if_empty: None,
            rows: sheets.into_iter().flat_map(|sheet| sheet.rows).collect(),
        };
        joined.print(self)
    }
}

/// The values of an object, in their order.
pub fn values(object: Value) -> Vec<Value> {
    match object {
        Value::Object(fields) => fields.into_values().collect(),
        other => vec![other],
    }
}

/// Why the change in this row failed: `orders 0: Not authorized`.
fn failure(row: &[Value]) -> Option<String> {
    let (error, cells) = row.split_last()?;
    let subject: Vec<String> = cells.iter().filter(|v| !v.is_null()).map(cell).collect();
    Some(format!("{}: {}", subject.join(" "), error.as_str()?))
}

/// A producer's clock may be ahead, so a time can lie in the future.
fn age(time_ms: i64, now_ms: i64) -> String {
    match now_ms.saturating_sub(time_ms) {
        age_ms @ 1000.. => format!("{} ago", rough_duration(age_ms)),
        age_ms @ ..=-1000 => format!("in {}", rough_duration(age_ms.saturating_neg())),
        _ => "now".to_owned(),
    }
}

fn cell(v: &Value) -> String {
    match v {
        Value::Null => String::new(),
        Value::String(s) => s.clone(),
        Value::Array(items) => items.iter().map(cell).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

/// Prints the outcome of a single change: what was changed, and the error as the last column.
///
/// # Errors
/// The change failed. The error has been printed.
pub fn print_change(ui: &mut Ui, shape: &'static Shape, mut row: Vec<Value>, end: Result<(), ApiError>) -> CliResult {
    let mut sheet = Sheet::new(shape);
    row.push(end.as_ref().err().map(ApiError::text).into());
    sheet.push(row);
    sheet.print_and_end(ui, end.map_err(|_| CliError::reported()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn cells_are_readable_and_harmless() {
        let shown = |column: Column, value: Value| column.text(&value).unwrap_or_default();
        assert_eq!(shown(object("c", ""), json!({"a": "1", "b": null})), "a=1, b=");
        assert_eq!(shown(list("c", ""), json!([1, 2])), "1,2");
        assert_eq!(shown(list("c", ""), json!(["a", "b"])), "a, b");
        assert_eq!(shown(duration("lag_ms", ""), json!(61_000)), "1m 1s");
        assert_eq!(shown(ERROR, Value::Null), "ok");
        assert_eq!(shown(text("c", ""), json!("a\u{1b}[2Jb")), "a [2Jb");
        assert_eq!(text("c", "").text(&Value::Null), None);
    }

    #[test]
    fn a_time_is_shown_as_its_age() {
        let ages = [10_000, 71_500, 200_000].map(|time_ms| age(time_ms, 72_000));

        assert_eq!(ages, ["1m 2s ago", "now", "in 2m 8s"]);
    }

    #[test]
    fn headings_come_from_names() {
        assert_eq!(number("current_offset", "").heading(), "CURRENT-OFFSET");
        assert_eq!(duration("lag_ms", "").heading(), "LAG-TIME");
        assert_eq!(number("log_end_offset", "").headed("END").heading(), "END");
    }

    #[test]
    fn a_shape_rejects_other_fields_and_types() {
        static SHAPE: Shape = Shape {
            action: "",
            columns: &[text("topic", ""), number("partition", "")],
        };
        assert_eq!(SHAPE.check(&json!({"topic": null, "partition": 1})), Ok(()));
        assert_eq!(
            SHAPE.check(&json!({"offset": 1})),
            Err("offset is not in the shape".into())
        );
        assert_eq!(
            SHAPE.check(&json!({"partition": "1"})),
            Err("partition is Number, not \"1\"".into())
        );
    }

    #[test]
    fn csv_cells_are_no_formulas_and_numbers_stay_numbers() {
        for text in [
            "=SUM(1+1)",
            "+a",
            "-1+1",
            "@x",
            "\t1",
            "\r=1",
            " =1",
            "＝1",
            "-inf",
            "--",
        ] {
            assert_eq!(csv_cell(text), format!("'{text}"));
        }
        for text in ["", "-", "-1", "+5", "-1.5e-3", "-1,2", "a=b", "orders"] {
            assert_eq!(csv_cell(text), text);
        }
    }
}
