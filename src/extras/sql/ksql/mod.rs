//! ksqlDB's functions. [`catalog`] says what each name means, and [`calls`] puts that into a statement.

pub mod by_offset;
pub mod calls;
mod catalog;
pub mod json;
mod millis;
mod numbers;
pub mod pattern;
mod scalar;
mod text;
mod time;
mod typed;

use std::sync::Arc;

use datafusion::execution::FunctionRegistry;
use datafusion::prelude::SessionContext;

use crate::error::Result;

/// Before the names of the functions that the catalog refers to.
pub const PREFIX: &str = "kt_";

pub fn register(context: &mut SessionContext) -> Result {
    let own = [text::ALL, time::ALL, numbers::ALL]
        .into_iter()
        .flatten()
        .map(scalar::Scalar::udf);
    for function in own.chain(json::all()).chain(typed::all()) {
        SessionContext::register_udf(context, function);
    }
    for function in by_offset::all() {
        SessionContext::register_udaf(context, function);
    }
    context.register_expr_planner(Arc::new(typed::PlusOfTexts))?;
    Ok(context.register_expr_planner(Arc::new(millis::BesideNumbers))?)
}

pub fn names<'a>() -> impl Iterator<Item = &'a str> {
    catalog::ONLY_KSQL.iter().map(|(name, ..)| *name)
}
