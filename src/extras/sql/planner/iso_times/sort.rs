//! `ORDER BY` in queries, windows and aggregates, and the functions that pick the least or the greatest value.

use std::sync::{Arc, LazyLock};

use datafusion::arrow::datatypes::DataType;
use datafusion::common::DFSchema;
use datafusion::common::tree_node::{Transformed, TransformedResult, TreeNode};
use datafusion::config::ConfigOptions;
use datafusion::error::Result;
use datafusion::logical_expr::expr_rewriter::NamePreserver;
use datafusion::logical_expr::utils::merge_schema;
use datafusion::logical_expr::{
    AggregateUDF, Distinct, Expr, ExprSchemable, LogicalPlan, ScalarUDF, SortExpr, WindowFunctionDefinition,
};
use datafusion::optimizer::AnalyzerRule;

use super::min_max::TextMinMax;
use super::sort_key::{self, text_function};

static KEY: LazyLock<ScalarUDF> = LazyLock::new(|| text_function("sort_key", sort_key::keys));
static REVERSIBLE_KEY: LazyLock<ScalarUDF> =
    LazyLock::new(|| text_function("reversible_sort_key", sort_key::reversible_keys));
static TEXT_OF_KEY: LazyLock<ScalarUDF> = LazyLock::new(|| text_function("text_of_sort_key", sort_key::texts));

#[derive(Debug)]
pub struct SortAsTimes;

impl AnalyzerRule for SortAsTimes {
    fn name(&self) -> &'static str {
        "sort_as_times"
    }

    fn analyze(&self, plan: LogicalPlan, _: &ConfigOptions) -> Result<LogicalPlan> {
        plan.transform_up_with_subqueries(rewrite_node).data()
    }
}

fn rewrite_node(mut node: LogicalPlan) -> Result<Transformed<LogicalPlan>> {
    let input = merge_schema(&node.inputs());

    match &mut node {
        LogicalPlan::Sort(sort) => sort_by_keys(&mut sort.expr, &input),
        // Its order has to begin with the distinct columns as they are.
        LogicalPlan::Distinct(Distinct::On(distinct)) => {
            if let Some(order) = distinct
                .sort_expr
                .as_mut()
                .and_then(|order| order.get_mut(distinct.on_expr.len()..))
            {
                sort_by_keys(order, &input);
            }
        }
        _ => {}
    }

    let names = NamePreserver::new(&node);
    let rewritten = node.map_expressions(|expr| {
        let name = names.save(&expr);
        let rewritten = expr.transform_up(|part| Ok(Transformed::yes(rewrite_call(part, &input))))?;
        Ok(rewritten.update_data(|expr| name.restore(expr)))
    })?;
    Ok(Transformed::yes(rewritten.data))
}

fn is_text(expr: &Expr, input: &DFSchema) -> bool {
    matches!(expr.get_type(input), Ok(DataType::Utf8))
}

fn sort_by_keys(order: &mut [SortExpr], input: &DFSchema) {
    for sort in order.iter_mut().filter(|sort| is_text(&sort.expr, input)) {
        sort.expr = KEY.call(vec![sort.expr.clone()]);
    }
}

fn replace_min_max(function: &mut Arc<AggregateUDF>, arguments: &[Expr], input: &DFSchema) {
    if matches!(function.name(), "min" | "max") && is_text(&arguments[0], input) {
        *function = Arc::new(TextMinMax::new(function.clone()).into());
    }
}

fn rewrite_call(mut expr: Expr, input: &DFSchema) -> Expr {
    match &mut expr {
        Expr::AggregateFunction(call) => {
            replace_min_max(&mut call.func, &call.params.args, input);

            // With DISTINCT, DataFusion can order only by the argument itself.
            if !call.params.distinct {
                sort_by_keys(&mut call.params.order_by, input);
            }
        }
        Expr::WindowFunction(call) => {
            if let WindowFunctionDefinition::AggregateUDF(function) = &mut call.fun {
                replace_min_max(function, &call.params.args, input);
            }
            sort_by_keys(&mut call.params.order_by, input);
        }
        Expr::ScalarFunction(call)
            if matches!(call.name(), "least" | "greatest")
                && call.args.iter().all(|argument| is_text(argument, input)) =>
        {
            let keys = call
                .args
                .drain(..)
                .map(|argument| REVERSIBLE_KEY.call(vec![argument]))
                .collect();
            return TEXT_OF_KEY.call(vec![call.func.call(keys)]);
        }
        _ => {}
    }
    expr
}
