//! Collects the values of a column. Unlike Arrow's builders, it can take back those of a record that turns out bad.

use std::collections::HashMap;
use std::fmt::Display;
use std::sync::Arc;

use chrono::{DateTime, Utc};
use datafusion::arrow::array::{
    ArrayRef, BinaryArray, BooleanArray, Decimal128Array, Float64Array, Int64Array, ListArray, MapArray, StringArray,
    StructArray,
};
use datafusion::arrow::buffer::{NullBuffer, OffsetBuffer};
use datafusion::arrow::compute::cast;
use datafusion::arrow::compute::kernels::cast_utils::{Parser, parse_decimal, string_to_datetime};
use datafusion::arrow::datatypes::{DataType, Date32Type, Decimal128Type, Time64MicrosecondType};
use datafusion::arrow::error::ArrowError;
use kt_schemas::avro::Evolved;
use kt_schemas::kind::Kind;

use super::WRONG_TYPE;
use super::number::{self, Number, Room};
use crate::types;

/// Why a value does not fit its column.
pub type Fit = Result<(), String>;

#[derive(Debug)]
pub struct Column<'k> {
    pub kind: &'k Kind,
    valid: Vec<bool>,
    pub values: Values<'k>,
    /// Whether a time had more digits than its type.
    was_cut: bool,
}

#[derive(Debug)]
pub enum Values<'k> {
    /// Also booleans, dates and times.
    Integers(Vec<i64>),
    Floats(Vec<f64>),
    Decimals(Vec<i128>),
    /// Where each value ends, after a 0.
    Bytes(Vec<i32>, Vec<u8>),
    List(Vec<i32>, Box<Column<'k>>),
    Map(Vec<i32>, Box<[Column<'k>; 2]>),
    Struct(Fields<'k>),
}

/// The fields of objects. Those that no query uses have no column.
#[derive(Debug)]
pub struct Fields<'k> {
    pub all: &'k [(String, Kind)],
    /// Whether JSON spells each name as it is.
    pub has_plain_names: bool,
    pub columns: Vec<Option<Column<'k>>>,
    /// The columns that have an alias or a default in Avro.
    pub evolved: Vec<(usize, &'k Evolved)>,
    /// Made when the first name comes out of order.
    places: HashMap<&'k str, usize>,
}

impl<'k> Fields<'k> {
    pub fn new(all: &'k [(String, Kind)], is_used: impl Fn(usize) -> bool) -> Self {
        let columns = all
            .iter()
            .enumerate()
            .map(|(n, (_, kind))| is_used(n).then(|| Column::new(kind)));
        Self {
            all,
            has_plain_names: all
                .iter()
                .all(|(name, _)| !name.contains(|c: char| c < ' ' || c == '"' || c == '\\')),
            columns: columns.collect(),
            evolved: Vec::new(),
            places: HashMap::new(),
        }
    }

    pub fn name(&self, place: usize) -> &'k str {
        &self.all[place].0
    }

    /// Most records have their fields in the same order, so `guess` is tried first.
    #[inline]
    pub fn find(&mut self, name: &str, guess: usize, ignores_case: bool) -> Option<usize> {
        if self.all.get(guess).is_some_and(|(own, _)| own == name) {
            return Some(guess);
        }
        if self.places.is_empty() {
            self.places
                .extend(self.all.iter().enumerate().map(|(n, (own, _))| (own.as_str(), n)));
        }
        let in_any_case = || self.all.iter().position(|(own, _)| own.eq_ignore_ascii_case(name));
        self.places
            .get(name)
            .copied()
            .or_else(|| ignores_case.then(in_any_case)?)
    }

    /// The column of the field that was once called `name`.
    pub fn renamed(&self, name: &str) -> Option<usize> {
        let found = self
            .evolved
            .iter()
            .find(|(_, field)| field.aliases.iter().any(|alias| alias == name));
        found.map(|(place, _)| *place)
    }

    /// Gives each column so many rows: takes values back, or adds nulls.
    #[inline]
    pub fn resize(&mut self, rows: usize) {
        self.columns.iter_mut().flatten().for_each(|column| column.resize(rows));
    }
}

fn excerpt(value: impl Display) -> String {
    let text = value.to_string();
    text.char_indices()
        .nth(40)
        .map_or_else(|| text.clone(), |(end, _)| format!("{}...", &text[..end]))
}

fn end_of(length: usize) -> Result<i32, String> {
    i32::try_from(length).map_err(|_| "a column has more than 2 GiB".to_owned())
}

impl<'k> Column<'k> {
    pub fn new(kind: &'k Kind) -> Self {
        let values = match kind {
            Kind::Bool | Kind::Int | Kind::Long | Kind::Date | Kind::Time | Kind::Timestamp { .. } => {
                Values::Integers(Vec::new())
            }
            Kind::Float | Kind::Double => Values::Floats(Vec::new()),
            Kind::Decimal { .. } => Values::Decimals(Vec::new()),
            Kind::Null | Kind::Text | Kind::Any | Kind::Bytes => Values::Bytes(vec![0], Vec::new()),
            Kind::List(item) => Values::List(vec![0], Box::new(Self::new(item))),
            Kind::Map(value) => Values::Map(vec![0], Box::new([Self::new(&Kind::Text), Self::new(value)])),
            Kind::Struct(all) => Values::Struct(Fields::new(all, |_| true)),
        };
        Self {
            kind,
            valid: Vec::new(),
            was_cut: false,
            values,
        }
    }

    pub fn len(&self) -> usize {
        self.valid.len()
    }

    pub fn is_text(&self) -> bool {
        matches!(self.kind, Kind::Null | Kind::Text | Kind::Any)
    }

    /// The last value, if it is a whole number or a time.
    pub fn last_integer(&self) -> Option<i64> {
        match &self.values {
            Values::Integers(all) => all.last().copied().filter(|_| self.valid.last() == Some(&true)),
            _ => None,
        }
    }

    pub fn last_text(&self) -> Option<&str> {
        match &self.values {
            Values::Bytes(ends, all) if self.valid.last() == Some(&true) => {
                str::from_utf8(&all[ends[ends.len() - 2].cast_unsigned() as usize..]).ok()
            }
            _ => None,
        }
    }

    /// Also names a type that holds the value.
    pub fn misfit(&self, value: impl Display) -> String {
        let text = value.to_string();
        let wider = match (Room::of(&text), self.kind) {
            (Some(room), Kind::Int | Kind::Long | Kind::Float | Kind::Null) => types::name(&room.kind()),
            (Some(room), Kind::Decimal { .. }) => types::name(&room.decimal()),
            (Some(_), Kind::Double) => "DECIMAL(38, 9) or VARCHAR".to_owned(),
            _ => "VARCHAR".to_owned(),
        };
        format!(
            "{} {WRONG_TYPE} {}; CREATE STREAM can declare it {wider}",
            excerpt(text),
            excerpt(types::name(self.kind))
        )
    }

    /// Lets its fields take the values of their aliases, and their defaults.
    pub fn evolve(&mut self, all: &'k [Evolved], ignores_case: bool) {
        match &mut self.values {
            Values::List(_, items) => items.evolve(all, ignores_case),
            Values::Map(_, both) => both[1].evolve(all, ignores_case),
            Values::Struct(fields) => {
                for field in all {
                    let Some(place) = fields.find(&field.name, 0, ignores_case) else {
                        continue;
                    };
                    fields.evolved.push((place, field));
                    if let Some(column) = &mut fields.columns[place] {
                        column.evolve(&field.inner, ignores_case);
                    }
                }
            }
            _ => {}
        }
    }

    /// The field in which a time had more digits than its type. `own` is the name of this column.
    pub fn cut_time(&self, own: &'k str) -> Option<&'k str> {
        match &self.values {
            Values::List(_, items) => items.cut_time(own),
            Values::Map(_, both) => both[1].cut_time(own),
            Values::Struct(fields) => fields
                .columns
                .iter()
                .zip(fields.all)
                .find_map(|(column, (name, _))| column.as_ref()?.cut_time(name)),
            _ => self.was_cut.then_some(own),
        }
    }

    /// Adds a number as it was written. Only with `may_round` does a fraction become the `nearest` float.
    #[inline]
    pub fn push_written_float(&mut self, text: &[u8], nearest: f64, may_round: bool) -> Fit {
        let is_same = match self.kind {
            Kind::Float => {
                !number::is_whole(text)
                    || f64::from(nearest as f32) == nearest
                    || (nearest as f32).to_string().as_bytes() == text
            }
            _ => number::is_double(text, nearest) || (may_round && nearest.is_normal() && !number::is_whole(text)),
        };
        if is_same {
            self.push_float(nearest)
        } else {
            Err(self.misfit(String::from_utf8_lossy(text)))
        }
    }

    /// Adds a number to a column of whole numbers or decimals, if that holds it.
    pub fn push_written(&mut self, text: &str) -> Fit {
        let is_whole = || Number::parse(text).is_some_and(|number| number.scale() == 0);
        let pushed = match self.kind {
            Kind::Decimal { .. } => self.push_parsed(text),
            Kind::Int | Kind::Long if is_whole() => {
                let wide = parse_decimal::<Decimal128Type>(text, 38, 0).ok();
                wide.and_then(|wide| self.push_integer(wide.try_into().ok()?).ok())
            }
            _ => None,
        };
        pushed.ok_or_else(|| self.misfit(text))
    }

    /// Takes back the values beyond so many rows, or adds nulls up to there.
    #[inline]
    pub fn resize(&mut self, rows: usize) {
        if rows != self.len() {
            self.force_size(rows);
        }
    }

    /// Like [`Column::resize`], but also takes back the parts of a value that was not finished.
    pub fn force_size(&mut self, rows: usize) {
        let keep = |ends: &mut Vec<i32>| {
            ends.truncate(rows + 1);
            let end = ends[ends.len() - 1];
            ends.resize(rows + 1, end);
            end.cast_unsigned() as usize
        };
        self.valid.resize(rows, false);
        match &mut self.values {
            Values::Integers(all) => all.resize(rows, 0),
            Values::Floats(all) => all.resize(rows, 0.0),
            Values::Decimals(all) => all.resize(rows, 0),
            Values::Bytes(ends, bytes) => bytes.truncate(keep(ends)),
            Values::List(ends, items) => items.force_size(keep(ends)),
            Values::Map(ends, both) => {
                let entries = keep(ends);
                both.iter_mut().for_each(|column| column.force_size(entries));
            }
            Values::Struct(fields) => fields
                .columns
                .iter_mut()
                .flatten()
                .for_each(|column| column.force_size(rows)),
        }
    }

    pub fn push_null(&mut self) {
        self.force_size(self.len() + 1);
    }

    /// Ends a list, a map or a struct whose parts have been added.
    pub fn close(&mut self) -> Fit {
        self.valid.push(true);
        match &mut self.values {
            Values::List(ends, items) => ends.push(end_of(items.len())?),
            Values::Map(ends, both) => ends.push(end_of(both[0].len())?),
            Values::Struct(fields) => fields.resize(self.valid.len()),
            _ => {}
        }
        Ok(())
    }

    /// Adds what the column stores, without a check.
    #[inline]
    pub fn push_stored(&mut self, number: i64) {
        if let Values::Integers(all) = &mut self.values {
            all.push(number);
            self.valid.push(true);
        }
    }

    pub fn push_bool(&mut self, value: bool) -> Fit {
        match self.kind {
            Kind::Bool => self.push_stored(value.into()),
            _ if self.is_text() => return self.push_text(&value.to_string()),
            _ => return Err(self.misfit(value)),
        }
        Ok(())
    }

    /// As a time, it counts milliseconds, and as a date days.
    #[inline]
    pub fn push_integer(&mut self, number: i64) -> Fit {
        match self.kind {
            Kind::Long => self.push_stored(number),
            Kind::Int | Kind::Date if i32::try_from(number).is_ok() => self.push_stored(number),
            Kind::Time if (0..86_400_000).contains(&number) => self.push_stored(number * 1000),
            Kind::Timestamp { .. } => return self.push_timestamp(number, 3),
            Kind::Float | Kind::Double => {
                return self.push_written_float(number.to_string().as_bytes(), number as f64, false);
            }
            Kind::Decimal { .. } => return self.push_text(&number.to_string()),
            _ if self.is_text() => return self.push_text(&number.to_string()),
            _ => return Err(self.misfit(number)),
        }
        Ok(())
    }

    #[inline]
    pub fn push_float(&mut self, number: f64) -> Fit {
        /// Beyond this, a float does not tell which whole number it stands for.
        const MAX_EXACT: f64 = 9e15;
        match (&mut self.values, self.kind) {
            (_, Kind::Float) if number.is_finite() && (number as f32).is_infinite() => return Err(self.misfit(number)),
            (Values::Floats(all), _) => all.push(number),
            (_, Kind::Int | Kind::Long) if number.fract() == 0.0 && number.abs() < MAX_EXACT => {
                return self.push_integer(number as i64);
            }
            (_, Kind::Decimal { .. } | Kind::Text | Kind::Any | Kind::Null) => {
                return self.push_text(&number.to_string());
            }
            _ => return Err(self.misfit(number)),
        }
        self.valid.push(true);
        Ok(())
    }

    /// `units` since 1970, each with so many digits after the second.
    pub fn push_timestamp(&mut self, units: i64, digits: u32) -> Fit {
        match self.kind {
            Kind::Timestamp { digits: own, .. } => {
                let scaled = match own.checked_sub(digits) {
                    Some(more) => units.checked_mul(10_i64.pow(more)),
                    None => {
                        let unit = 10_i64.pow(digits - own);
                        self.was_cut |= units % unit != 0;
                        Some(units.div_euclid(unit))
                    }
                };
                self.push_stored(scaled.ok_or_else(|| self.misfit(units))?);
                Ok(())
            }
            _ if self.is_text() => {
                let unit = 10_i64.pow(digits);
                let nanos = u32::try_from(units.rem_euclid(unit) * 10_i64.pow(9 - digits)).unwrap_or(0);
                let time = DateTime::from_timestamp(units.div_euclid(unit), nanos).ok_or_else(|| self.misfit(units))?;
                self.push_text(&time.to_rfc3339_opts(chrono::SecondsFormat::AutoSi, true))
            }
            _ => self.push_integer(units),
        }
    }

    /// Text that spells a number, a boolean or a time counts as one.
    #[inline]
    pub fn push_text(&mut self, text: &str) -> Fit {
        match self.values {
            Values::Bytes(..) => self.push_checked(text.as_bytes()),
            _ => self
                .push_parsed(text.trim())
                .ok_or_else(|| self.misfit(format_args!("{text:?}"))),
        }
    }

    fn push_parsed(&mut self, text: &str) -> Option<()> {
        match (self.kind, &mut self.values) {
            (Kind::Bool, _) => self.push_stored(text.to_ascii_lowercase().parse::<bool>().ok()?.into()),
            (Kind::Int | Kind::Long, _) => self.push_integer(text.parse().ok()?).ok()?,
            (Kind::Float | Kind::Double, _) => self
                .push_written_float(text.as_bytes(), text.parse().ok()?, true)
                .ok()?,
            (Kind::Date, _) => {
                self.was_cut |= text.contains(':');
                self.push_stored(Date32Type::parse(text)?.into());
            }
            (Kind::Time, _) => self.push_stored(Time64MicrosecondType::parse(text)?),
            (Kind::Timestamp { digits, .. }, _) => match (text.parse(), string_to_datetime(&Utc, text)) {
                (Ok(ms), _) => self.push_timestamp(ms, 3).ok()?,
                (_, time) if *digits > 6 => self.push_timestamp(time.ok()?.timestamp_nanos_opt()?, 9).ok()?,
                (_, time) => self.push_timestamp(time.ok()?.timestamp_micros(), 6).ok()?,
            },
            (Kind::Decimal { precision, scale }, Values::Decimals(all)) => {
                Number::parse(text).filter(|number| number.scale() <= (*scale).into())?;
                all.push(parse_decimal::<Decimal128Type>(text, *precision, scale.cast_signed()).ok()?);
                self.valid.push(true);
            }
            _ => return None,
        }
        Some(())
    }

    pub fn push_bytes(&mut self, bytes: &[u8]) -> Fit {
        match self.kind {
            Kind::Bytes => self.push_checked(bytes),
            _ => self.push_text(str::from_utf8(bytes).map_err(|_| "it is not UTF-8")?),
        }
    }

    #[inline]
    fn push_checked(&mut self, bytes: &[u8]) -> Fit {
        if let Values::Bytes(ends, all) = &mut self.values {
            ends.push(end_of(all.len() + bytes.len())?);
            all.extend_from_slice(bytes);
            self.valid.push(true);
        }
        Ok(())
    }

    pub fn finish(self) -> Result<ArrayRef, ArrowError> {
        let (to, rows) = (types::arrow(self.kind), self.len());
        let nulls = self.valid.contains(&false).then(|| NullBuffer::from(self.valid));
        let offsets = |ends: Vec<i32>| OffsetBuffer::new(ends.into());
        Ok(match (self.values, to, self.kind) {
            (Values::Integers(all), DataType::Boolean, _) => {
                Arc::new(BooleanArray::new(all.iter().map(|n| *n != 0).collect(), nulls))
            }
            (Values::Integers(all), to, _) => cast(&Int64Array::new(all.into(), nulls), &to)?,
            (Values::Floats(all), to, _) => cast(&Float64Array::new(all.into(), nulls), &to)?,
            (Values::Decimals(all), to, _) => Arc::new(Decimal128Array::new(all.into(), nulls).with_data_type(to)),
            (Values::Bytes(ends, all), DataType::Binary, _) => {
                Arc::new(BinaryArray::try_new(offsets(ends), all.into(), nulls)?)
            }
            (Values::Bytes(ends, all), ..) => Arc::new(StringArray::try_new(offsets(ends), all.into(), nulls)?),
            (Values::List(ends, items), DataType::List(item), _) => {
                Arc::new(ListArray::try_new(item, offsets(ends), items.finish()?, nulls)?)
            }
            (Values::Map(ends, both), _, Kind::Map(value)) => {
                let columns = (*both).into_iter().map(Column::finish).collect::<Result<_, _>>()?;
                let entries = StructArray::try_new(types::entry_fields(value), columns, None)?;
                Arc::new(MapArray::try_new(
                    types::entries(value),
                    offsets(ends),
                    entries,
                    nulls,
                    false,
                )?)
            }
            (Values::Struct(fields), DataType::Struct(names), _) => {
                let columns = fields
                    .columns
                    .into_iter()
                    .flatten()
                    .map(Column::finish)
                    .collect::<Result<_, _>>()?;
                Arc::new(StructArray::try_new_with_length(names, columns, nulls, rows)?)
            }
            (_, to, _) => return Err(ArrowError::CastError(format!("a column cannot become {to}"))),
        })
    }
}
