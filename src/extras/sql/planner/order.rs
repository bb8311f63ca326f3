//! Which fields a query puts in order. As text, 9 comes after 100.

use std::collections::HashSet;

use datafusion::common::tree_node::{TreeNode, TreeNodeRecursion};
use datafusion::logical_expr::{Expr, LogicalPlan, Operator};

/// The last name in the path of a field.
fn name(expr: &Expr) -> Option<String> {
    match expr {
        Expr::Column(column) => Some(column.name.clone()),
        Expr::ScalarFunction(call) if call.name() == "get_field" => Some(call.args.last()?.as_literal()?.to_string()),
        _ => None,
    }
}

/// Those that it sorts or compares without a cast, each by its last name.
pub fn ordered_fields(plan: &LogicalPlan) -> HashSet<String> {
    let mut names = HashSet::new();
    // The walk goes from the result to the tables, and cannot fail.
    let _ = plan.apply_with_subqueries(|node| {
        if let LogicalPlan::Sort(sort) = node {
            names.extend(sort.expr.iter().filter_map(|key| name(&key.expr)));
        }
        node.apply_expressions(|whole| {
            whole.apply(|expr| {
                let ordered: Vec<&Expr> = match expr {
                    Expr::Alias(alias) if names.contains(&alias.name) => vec![&alias.expr],
                    Expr::BinaryExpr(both)
                        if matches!(both.op, Operator::Lt | Operator::LtEq | Operator::Gt | Operator::GtEq) =>
                    {
                        vec![&both.left, &both.right]
                    }
                    Expr::Between(range) => vec![&range.expr],
                    Expr::AggregateFunction(call) if ["min", "max"].contains(&call.func.name()) => {
                        call.params.args.iter().collect()
                    }
                    Expr::WindowFunction(call) => call.params.order_by.iter().map(|key| &key.expr).collect(),
                    _ => Vec::new(),
                };
                names.extend(ordered.into_iter().filter_map(name));
                Ok(TreeNodeRecursion::Continue)
            })
        })
    });
    names
}
