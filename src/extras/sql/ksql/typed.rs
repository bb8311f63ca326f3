//! ksqlDB's functions and operators whose meaning depends on the type of an argument.

use std::sync::{Arc, LazyLock};

use datafusion::arrow::array::{Array, ArrayRef, AsArray, BooleanArray, Int32Array};
use datafusion::arrow::compute::kernels::length::length;
use datafusion::arrow::datatypes::{DataType, Int64Type};
use datafusion::common::DFSchema;
use datafusion::error::Result;
use datafusion::logical_expr::planner::{ExprPlanner, PlannerResult, RawBinaryExpr};
use datafusion::logical_expr::{
    ColumnarValue, Expr, ExprSchemable, ScalarFunctionArgs, ScalarUDF, ScalarUDFImpl, Signature, Volatility,
};
use datafusion::sql::sqlparser::ast::BinaryOperator;

use super::scalar::{cast, no_bytes};
use crate::error::Error;

#[derive(Debug, PartialEq, Eq, Hash)]
enum Typed {
    /// Of all texts, only `true` is true.
    Boolean,
    /// Characters or bytes.
    Size,
    /// Makes a `DOUBLE` of a whole number, if that keeps its value.
    Fractional,
    NoBytes,
}

pub fn all() -> [ScalarUDF; 4] {
    [Typed::Boolean, Typed::Size, Typed::Fractional, Typed::NoBytes].map(ScalarUDF::from)
}

impl ScalarUDFImpl for Typed {
    fn name(&self) -> &'static str {
        match self {
            Self::Boolean => "kt_boolean",
            Self::Size => "kt_size",
            Self::Fractional => "kt_fractional",
            Self::NoBytes => "kt_no_bytes",
        }
    }

    fn signature(&self) -> &Signature {
        static ONE: LazyLock<Signature> = LazyLock::new(|| Signature::any(1, Volatility::Immutable));
        &ONE
    }

    fn return_type(&self, given: &[DataType]) -> Result<DataType> {
        match self {
            Self::Boolean => Ok(DataType::Boolean),
            Self::Size => Ok(DataType::Int32),
            Self::Fractional if given[0].is_integer() => Ok(DataType::Float64),
            Self::NoBytes if given[0].is_binary() => Err(no_bytes().into()),
            Self::Fractional | Self::NoBytes => Ok(given[0].clone()),
        }
    }

    fn invoke_with_args(&self, call: ScalarFunctionArgs) -> Result<ColumnarValue> {
        let given = call.args[0].to_array(call.number_rows)?;
        let result = match self {
            Self::Boolean if given.data_type().is_string() => {
                map_texts::<BooleanArray, _>(&given, |text| Some(text.eq_ignore_ascii_case("true")))?
            }
            Self::Size if given.data_type().is_binary() => length(&given)?,
            Self::Size => map_texts::<Int32Array, _>(&given, |text| i32::try_from(text.chars().count()).ok())?,
            Self::Fractional if given.data_type().is_integer() => {
                check_doubles(&given)?;
                given
            }
            _ => given,
        };
        cast(&result, call.return_type()).map(ColumnarValue::Array)
    }
}

fn map_texts<A, T>(given: &ArrayRef, each: fn(&str) -> Option<T>) -> Result<ArrayRef>
where
    A: Array + FromIterator<Option<T>> + 'static,
{
    let texts = cast(given, &DataType::Utf8)?;
    Ok(Arc::new(A::from_iter(
        texts.as_string::<i32>().iter().map(|text| each(text?)),
    )))
}

fn check_doubles(wholes: &ArrayRef) -> Result<()> {
    for number in cast(wholes, &DataType::Int64)?
        .as_primitive::<Int64Type>()
        .iter()
        .flatten()
    {
        if number as f64 as i128 != i128::from(number) {
            let why = format!("{number} would lose digits in CEIL, FLOOR or TRUNC; cast it to DECIMAL(38, 0) first");
            return Err(Error::Other(why).into());
        }
    }
    Ok(())
}

/// `+` joins two texts.
#[derive(Debug)]
pub struct PlusOfTexts;

impl ExprPlanner for PlusOfTexts {
    fn plan_binary_op(&self, mut both: RawBinaryExpr, schema: &DFSchema) -> Result<PlannerResult<RawBinaryExpr>> {
        let is_text = |side: &Expr| side.get_type(schema).is_ok_and(|of| of.is_string());
        if both.op == BinaryOperator::Plus && is_text(&both.right) && is_text(&both.left) {
            both.op = BinaryOperator::StringConcat;
        }
        Ok(PlannerResult::Original(both))
    }
}
