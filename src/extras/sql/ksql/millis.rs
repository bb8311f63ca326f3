//! Beside a number, a time counts milliseconds, as `ROWTIME` does in ksqlDB.

use datafusion::arrow::datatypes::{DataType, TimeUnit};
use datafusion::common::DFSchema;
use datafusion::error::Result;
use datafusion::logical_expr::planner::{ExprPlanner, PlannerResult, RawBinaryExpr};
use datafusion::logical_expr::{ExprSchemable, cast};
use datafusion::sql::sqlparser::ast::BinaryOperator::{
    Divide, Eq, Gt, GtEq, Lt, LtEq, Minus, Modulo, Multiply, NotEq, Plus,
};

use crate::types::{self, TIMESTAMP};

#[derive(Debug)]
pub struct BesideNumbers;

impl ExprPlanner for BesideNumbers {
    fn plan_binary_op(&self, mut both: RawBinaryExpr, schema: &DFSchema) -> Result<PlannerResult<RawBinaryExpr>> {
        let compares = matches!(both.op, Eq | NotEq | Lt | LtEq | Gt | GtEq);
        if (compares || matches!(both.op, Plus | Minus | Multiply | Divide | Modulo))
            && let (Ok(left), Ok(right)) = (both.left.get_type(schema), both.right.get_type(schema))
        {
            let mut sides = [(&mut both.left, left), (&mut both.right, right)];
            sides.sort_by_key(|(_, of)| of.is_numeric());
            let [(time, time_type), (number, number_type)] = sides;
            let in_millis = |of| cast(cast(time.clone(), of), DataType::Int64);
            match time_type {
                _ if !number_type.is_numeric() => {}
                // In this form, the condition narrows what is fetched.
                DataType::Timestamp(..) if compares && number_type.is_integer() => {
                    *number = cast(number.clone(), types::arrow(&TIMESTAMP))
                }
                DataType::Timestamp(..) => *time = in_millis(types::arrow(&TIMESTAMP)),
                DataType::Duration(_) => *time = in_millis(DataType::Duration(TimeUnit::Millisecond)),
                _ => {}
            }
        }
        Ok(PlannerResult::Original(both))
    }
}
