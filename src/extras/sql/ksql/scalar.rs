//! Makes a function of DataFusion from one that takes a row at a time.

use std::hash::{Hash, Hasher};
use std::sync::{Arc, LazyLock};

use datafusion::arrow::array::{Array, ArrayRef, AsArray, new_empty_array};
use datafusion::arrow::compute::cast_with_options;
use datafusion::arrow::datatypes::{DataType, Float64Type, Int64Type, TimeUnit};
use datafusion::common::ScalarValue;
use datafusion::common::format::DEFAULT_CAST_OPTIONS;
use datafusion::error::Result;
use datafusion::logical_expr::{ColumnarValue, ScalarFunctionArgs, ScalarUDF, ScalarUDFImpl, Signature, Volatility};
use fancy_regex::{Regex, RegexBuilder};

use super::pattern::Pattern;
use crate::error::Error;
use crate::types::{self, TIMESTAMP};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    Text,
    /// A null in any other argument makes the result null.
    TextOrNull,
    Whole,
    Float,
    /// Milliseconds. As an argument, also a timestamp, a date or a time of day.
    Time,
    Texts,
    Wholes,
    /// Any number, as its text. As a result, of the first argument's type.
    Digits,
}

impl Type {
    /// What a function sees and returns.
    fn plain(self) -> DataType {
        match self {
            Self::Text | Self::TextOrNull | Self::Digits => DataType::Utf8,
            Self::Whole | Self::Time => DataType::Int64,
            Self::Float => DataType::Float64,
            Self::Texts => DataType::new_list(DataType::Utf8, true),
            Self::Wholes => DataType::new_list(DataType::Int64, true),
        }
    }

    fn read(self, given: ArrayRef) -> Result<ArrayRef> {
        let given = match (self, given.data_type()) {
            (Self::Time, DataType::Time64(_)) => cast(
                &cast(&given, &DataType::Time32(TimeUnit::Millisecond))?,
                &DataType::Int32,
            )?,
            (Self::Time, _) => cast(&given, &types::arrow(&TIMESTAMP))?,
            (Self::Text, of) if of.is_binary() => return Err(no_bytes().into()),
            _ => given,
        };
        cast(&given, &self.plain())
    }
}

pub fn no_bytes() -> Error {
    Error::Other("ksqlDB's functions take only text here, and no BYTES; CAST them to VARCHAR".to_owned())
}

pub fn cast(array: &ArrayRef, to: &DataType) -> Result<ArrayRef> {
    Ok(cast_with_options(array, to, &DEFAULT_CAST_OPTIONS)?)
}

/// A value, or what is wrong with the arguments.
pub type Outcome<T = ScalarValue> = std::result::Result<T, String>;

/// The arguments in one row.
pub struct Row<'a> {
    columns: &'a [ArrayRef],
    place: usize,
    /// The last ones, with their texts. Most calls have the same in each row.
    regex: Option<(&'a str, Arc<Regex>)>,
    pattern: Option<(&'a str, Arc<Pattern>)>,
}

fn cached<'a, T>(
    last: &mut Option<(&'a str, Arc<T>)>,
    text: &'a str,
    compile: impl Fn(&str) -> Outcome<T>,
) -> Outcome<Arc<T>> {
    match last {
        Some((own, compiled)) if *own == text => Ok(compiled.clone()),
        _ => Ok(last.insert((text, Arc::new(compile(text)?))).1.clone()),
    }
}

impl<'a> Row<'a> {
    /// Empty for null.
    pub fn text(&self, n: usize) -> &'a str {
        let texts = self.columns[n].as_string::<i32>();
        if texts.is_valid(self.place) {
            texts.value(self.place)
        } else {
            ""
        }
    }

    pub fn whole(&self, n: usize) -> i64 {
        self.columns[n].as_primitive::<Int64Type>().value(self.place)
    }

    pub fn float(&self, n: usize) -> f64 {
        self.columns[n].as_primitive::<Float64Type>().value(self.place)
    }

    /// In Java's syntax.
    pub fn regex(&mut self, n: usize) -> Outcome<Arc<Regex>> {
        let text = self.text(n);
        let compile = |text: &str| {
            let built = RegexBuilder::new(&kt_java::pattern::translate(text)?)
                .backtrack_limit(kt_java::regex::MAX_REGEX_STEPS)
                .build();
            built.map_err(|e| e.to_string())
        };
        cached(&mut self.regex, text, compile).map_err(|why| format!("'{text}' is not a regular expression: {why}"))
    }

    pub fn pattern(&mut self, n: usize) -> Outcome<Arc<Pattern>> {
        let text = self.text(n);
        cached(&mut self.pattern, text, Pattern::new)
    }
}

#[derive(Clone, Debug)]
pub struct Scalar {
    name: &'static str,
    takes: &'static [Type],
    gives: Type,
    body: fn(&mut Row<'_>) -> Outcome,
}

impl Scalar {
    pub const fn new(
        name: &'static str,
        takes: &'static [Type],
        gives: Type,
        body: fn(&mut Row<'_>) -> Outcome,
    ) -> Self {
        Self {
            name,
            takes,
            gives,
            body,
        }
    }

    pub fn udf(&self) -> ScalarUDF {
        self.clone().into()
    }
}

impl PartialEq for Scalar {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Scalar {}

impl Hash for Scalar {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.name.hash(state);
    }
}

impl ScalarUDFImpl for Scalar {
    fn name(&self) -> &str {
        self.name
    }

    fn signature(&self) -> &Signature {
        static ANY: LazyLock<Signature> = LazyLock::new(|| Signature::variadic_any(Volatility::Immutable));
        &ANY
    }

    fn return_type(&self, given: &[DataType]) -> Result<DataType> {
        match self.gives {
            _ if given.len() != self.takes.len() => {
                Err(Error::Other(format!("{} takes {} arguments", self.name, self.takes.len())).into())
            }
            Type::Time => Ok(types::arrow(&TIMESTAMP)),
            Type::Digits if given[0].is_numeric() => Ok(given[0].clone()),
            Type::Digits => Ok(DataType::Float64),
            other => Ok(other.plain()),
        }
    }

    fn invoke_with_args(&self, call: ScalarFunctionArgs) -> Result<ColumnarValue> {
        if call.number_rows == 0 {
            return Ok(ColumnarValue::Array(new_empty_array(call.return_type())));
        }
        let columns = self
            .takes
            .iter()
            .zip(&call.args)
            .map(|(of, given)| of.read(given.to_array(call.number_rows)?));
        let columns = columns.collect::<Result<Vec<_>>>()?;
        let mut row = Row {
            columns: &columns,
            place: 0,
            regex: None,
            pattern: None,
        };
        let (null, mut values) = (ScalarValue::try_from(self.gives.plain())?, Vec::new());
        for place in 0..call.number_rows {
            row.place = place;
            let has_null = self
                .takes
                .iter()
                .zip(&columns)
                .any(|(of, column)| *of != Type::TextOrNull && column.is_null(place));
            values.push(if has_null {
                null.clone()
            } else {
                (self.body)(&mut row).map_err(Error::Other)?
            });
        }
        cast(&ScalarValue::iter_to_array(values)?, call.return_type()).map(ColumnarValue::Array)
    }
}

pub fn list<T: Into<ScalarValue>>(of: Type, items: impl IntoIterator<Item = T>) -> ScalarValue {
    ScalarValue::List(ScalarValue::new_list_nullable(
        &Vec::from_iter(items.into_iter().map(Into::into)),
        &of.plain(),
    ))
}
