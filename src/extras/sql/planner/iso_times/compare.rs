//! Comparisons, `BETWEEN` and `IN`.

use std::sync::LazyLock;

use datafusion::arrow::datatypes::DataType;
use datafusion::common::DFSchema;
use datafusion::common::tree_node::Transformed;
use datafusion::config::ConfigOptions;
use datafusion::error::Result;
use datafusion::logical_expr::expr::InList;
use datafusion::logical_expr::expr_rewriter::FunctionRewrite;
use datafusion::logical_expr::{
    Between, BinaryExpr, Expr, ExprSchemable, Operator, ScalarUDF, binary_expr, cast, when,
};
use kt_common::time::parse_instant;

use super::sort_key::{text_function, time_keys};

static TIME_KEY: LazyLock<ScalarUDF> = LazyLock::new(|| text_function("time_key", time_keys));

#[derive(Debug)]
pub struct CompareAsTimes;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operand {
    /// Text that may hold a time.
    Text,
    /// A date, or a literal that spells a date or a time.
    Time,
    Other,
}

fn instant(expr: &Expr) -> Expr {
    TIME_KEY.call(vec![cast(expr.clone(), DataType::Utf8)])
}

fn classify(expr: &Expr, schema: &DFSchema) -> Operand {
    match (expr.get_type(schema), expr) {
        (Ok(DataType::Date32), _) => Operand::Time,
        (Ok(DataType::Utf8 | DataType::Utf8View | DataType::LargeUtf8), expr) => match expr {
            Expr::Literal(text, _) if text.try_as_str().flatten().and_then(parse_instant).is_some() => Operand::Time,
            Expr::Literal(..) => Operand::Other,
            _ => Operand::Text,
        },
        _ => Operand::Other,
    }
}

/// The same condition on instants, if its operands may be times.
fn on_instants(expr: &Expr, schema: &DFSchema) -> Option<Expr> {
    use Operator::{Eq, Gt, GtEq, IsDistinctFrom, IsNotDistinctFrom, Lt, LtEq, NotEq};

    // The equality of two columns stays as it is, because joins and lookups hash them.
    let may_be_times =
        |left: &Expr, right: &Expr, is_order: bool| match [left, right].map(|side| classify(side, schema)) {
            [Operand::Text, Operand::Time] => is_order || !right.any_column_refs(),
            [Operand::Time, Operand::Text] => is_order || !left.any_column_refs(),
            [Operand::Text, Operand::Text] => is_order,
            _ => false,
        };

    match expr {
        Expr::BinaryExpr(BinaryExpr {
            left,
            op: op @ (IsDistinctFrom | IsNotDistinctFrom | Eq | NotEq | Lt | LtEq | Gt | GtEq),
            right,
        }) => may_be_times(left, right, matches!(op, Lt | LtEq | Gt | GtEq))
            .then(|| binary_expr(instant(left), *op, instant(right))),
        Expr::Between(Between {
            expr,
            negated,
            low,
            high,
        }) => (may_be_times(expr, low, true) && may_be_times(expr, high, true)).then(|| {
            Expr::Between(Between::new(
                instant(expr).into(),
                *negated,
                instant(low).into(),
                instant(high).into(),
            ))
        }),
        Expr::InList(InList { expr, list, negated }) => list
            .iter()
            .any(|item| may_be_times(expr, item, false))
            .then(|| instant(expr).in_list(list.iter().map(instant).collect(), *negated)),
        _ => None,
    }
}

impl FunctionRewrite for CompareAsTimes {
    fn name(&self) -> &'static str {
        "compare_as_times"
    }

    fn rewrite(&self, expr: Expr, schema: &DFSchema, _: &ConfigOptions) -> Result<Transformed<Expr>> {
        let Some(as_times) = on_instants(&expr, schema) else {
            return Ok(Transformed::no(expr));
        };

        // Text that is no time is compared as it is.
        when(as_times.clone().is_not_null(), as_times)
            .otherwise(expr)
            .map(Transformed::yes)
    }
}
