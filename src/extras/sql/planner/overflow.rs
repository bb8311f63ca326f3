//! Makes a result that does not fit its type an error. DataFusion lets integers and sums wrap around.

use std::sync::Arc;

use datafusion::arrow::array::{ArrayRef, Datum};
use datafusion::arrow::compute::cast_with_options;
use datafusion::arrow::compute::kernels::numeric;
use datafusion::arrow::datatypes::{DataType, Field, FieldRef};
use datafusion::arrow::error::ArrowError;
use datafusion::common::format::DEFAULT_CAST_OPTIONS;
use datafusion::common::tree_node::{Transformed, TransformedResult, TreeNode};
use datafusion::common::{DFSchema, ScalarValue, internal_err};
use datafusion::config::ConfigOptions;
use datafusion::error::{DataFusionError, Result};
use datafusion::execution::FunctionRegistry;
use datafusion::logical_expr::expr_rewriter::FunctionRewrite;
use datafusion::logical_expr::type_coercion::binary::BinaryTypeCoercer;
use datafusion::logical_expr::{
    BinaryExpr, ColumnarValue, Expr, ExprSchemable, LogicalPlan, LogicalPlanBuilder, Operator, ReturnFieldArgs,
    ScalarFunctionArgs, ScalarUDF, ScalarUDFImpl, Signature, Volatility, cast, create_udf,
};
use datafusion::optimizer::AnalyzerRule;
use datafusion::physical_expr_common::datum::apply;
use datafusion::prelude::SessionContext;

use crate::error::Error;
use crate::types;

pub fn forbid(context: &mut SessionContext) -> Result<()> {
    context.add_analyzer_rule(Arc::new(WideSums));
    context.register_function_rewrite(Arc::new(CheckedIntegers))
}

fn does_not_fit(what: &str, of: &DataType) -> DataFusionError {
    let name = types::name(&types::kind(of));
    let wider = if of.is_integer() {
        "DECIMAL(38, 0) or DOUBLE"
    } else {
        "DOUBLE"
    };
    Error::Other(format!("{what} does not fit {name}; cast the numbers to {wider} first")).into()
}

/// Replaces `+`, `-` and `*` of integers. Arrow checks division and decimals itself.
#[derive(Debug)]
struct CheckedIntegers;

impl FunctionRewrite for CheckedIntegers {
    fn name(&self) -> &'static str {
        "checked_integers"
    }

    fn rewrite(&self, expr: Expr, schema: &DFSchema, _: &ConfigOptions) -> Result<Transformed<Expr>> {
        let integer = |part: &Expr| part.get_type(schema).ok().filter(DataType::is_integer);
        let (op, arguments) = match &expr {
            Expr::Negative(only) if integer(only).is_some_and(|of| of.is_signed_integer()) => {
                (Operator::Minus, vec![(**only).clone()])
            }
            Expr::BinaryExpr(BinaryExpr {
                left,
                op: op @ (Operator::Plus | Operator::Minus | Operator::Multiply),
                right,
            }) if let Some((one, other)) = integer(left).zip(integer(right))
                && let Ok((common, _)) = BinaryTypeCoercer::new(&one, op, &other).get_input_types()
                && common.is_integer() =>
            {
                // Row numbers and lengths have no sign, but their differences do.
                let is_unsigned = *op == Operator::Minus && common.is_unsigned_integer();
                let common = if is_unsigned { DataType::Int64 } else { common };
                let widen = |part: &Expr| part.clone().cast_to(&common, schema);
                (*op, vec![widen(left)?, widen(right)?])
            }
            _ => return Ok(Transformed::no(expr)),
        };
        let signature = Signature::any(arguments.len(), Volatility::Immutable);
        Ok(Transformed::yes(
            ScalarUDF::from(Checked {
                op,
                column: expr.schema_name().to_string(),
                signature,
            })
            .call(arguments),
        ))
    }
}

/// With one argument, it negates.
#[derive(Debug, PartialEq, Eq, Hash)]
struct Checked {
    op: Operator,
    /// That of the expression which it replaces, because other steps of the plan know it by that.
    column: String,
    signature: Signature,
}

impl ScalarUDFImpl for Checked {
    fn name(&self) -> &'static str {
        match self.op {
            Operator::Plus => "add",
            Operator::Minus => "subtract",
            _ => "multiply",
        }
    }

    fn schema_name(&self, _: &[Expr]) -> Result<String> {
        Ok(self.column.clone())
    }

    fn signature(&self) -> &Signature {
        &self.signature
    }

    fn return_type(&self, _: &[DataType]) -> Result<DataType> {
        internal_err!("DataFusion asks for the field")
    }

    fn return_field_from_args(&self, call: ReturnFieldArgs<'_>) -> Result<FieldRef> {
        let is_nullable = call.arg_fields.iter().any(|field| field.is_nullable());
        Ok(Arc::new(Field::new(
            self.name(),
            call.arg_fields[0].data_type().clone(),
            is_nullable,
        )))
    }

    fn invoke_with_args(&self, call: ScalarFunctionArgs) -> Result<ColumnarValue> {
        let kernel: fn(&dyn Datum, &dyn Datum) -> std::result::Result<ArrayRef, ArrowError> = match self.op {
            Operator::Plus => numeric::add,
            Operator::Minus => numeric::sub,
            _ => numeric::mul,
        };
        let zero = ColumnarValue::Scalar(ScalarValue::new_zero(call.return_type())?);
        let result = match &call.args[..] {
            [left, right] => apply(left, right, kernel),
            _ => apply(&zero, &call.args[0], kernel),
        };
        result.map_err(|e| match &e {
            DataFusionError::ArrowError(inner, _) if let ArrowError::ArithmeticOverflow(text) = &**inner => {
                does_not_fit(text.trim_start_matches("Overflow happened on: "), call.return_type())
            }
            _ => e,
        })
    }
}

/// Adds up in a type that has room for any number of rows, and then goes back to that of the sum. So only the result has
/// to fit, whatever the order of the rows.
#[derive(Debug)]
struct WideSums;

impl AnalyzerRule for WideSums {
    fn name(&self) -> &'static str {
        "wide_sums"
    }

    fn analyze(&self, plan: LogicalPlan, _: &ConfigOptions) -> Result<LogicalPlan> {
        plan.transform_up_with_subqueries(|node| {
            let input = match &node {
                LogicalPlan::Aggregate(own) => own.input.schema().clone(),
                LogicalPlan::Window(own) => own.input.schema().clone(),
                _ => return Ok(Transformed::no(node)),
            };
            let before = node.schema().clone();
            node.map_expressions(|expr| expr.transform_up(|part| widen(part, &input)))
                .and_then(|node| match node.transformed {
                    true => node.map_data(|wide| narrow(wide.recompute_schema()?, &before)),
                    false => Ok(node),
                })
        })
        .data()
    }
}

fn widen(mut expr: Expr, input: &DFSchema) -> Result<Transformed<Expr>> {
    let arguments = match &mut expr {
        Expr::AggregateFunction(call) if call.func.name() == "sum" => &mut call.params.args,
        Expr::WindowFunction(call) if call.fun.name() == "sum" => &mut call.params.args,
        _ => return Ok(Transformed::no(expr)),
    };
    let wide = match arguments[0].get_type(input)? {
        of if of.is_integer() => DataType::Decimal128(20, 0),
        // DataFusion gives a sum 10 more digits, if there are that many.
        DataType::Decimal128(precision @ 29.., scale) => DataType::Decimal256(precision, scale),
        _ => return Ok(Transformed::no(expr)),
    };
    arguments[0] = cast(arguments[0].clone(), wide);
    Ok(Transformed::yes(expr))
}

/// Gives the columns of a plan the types that they had.
fn narrow(wide: LogicalPlan, before: &DFSchema) -> Result<LogicalPlan> {
    let columns = wide
        .schema()
        .iter()
        .zip(before.iter())
        .map(|((table, field), (old_table, old))| {
            let (column, of) = (Expr::Column((table, field).into()), old.data_type().clone());
            if *field.data_type() == of {
                return column;
            }
            let types = (vec![field.data_type().clone()], of.clone());
            let back = move |sums: &[ColumnarValue]| {
                let narrow = cast_with_options(&ColumnarValue::values_to_arrays(sums)?[0], &of, &DEFAULT_CAST_OPTIONS);
                Ok(ColumnarValue::Array(narrow.map_err(|_| does_not_fit("a sum", &of))?))
            };
            create_udf("narrow", types.0, types.1, Volatility::Immutable, Arc::new(back))
                .call(vec![column])
                .alias_qualified(old_table.cloned(), old.name())
        });
    let columns = Vec::from_iter(columns);
    LogicalPlanBuilder::from(wide).project(columns)?.build()
}
