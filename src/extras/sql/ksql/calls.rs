//! Replaces ksqlDB's functions in the syntax tree of a statement, and `items[1].name`, which DataFusion lacks.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use datafusion::sql::sqlparser::ast::{
    self, AccessExpr, CastKind, CeilFloorKind, DataType, DateTimeField, Expr, FunctionArg, FunctionArgExpr,
    FunctionArguments, Ident, Select, TableFactor, Value, VisitorMut,
};

use super::catalog::{DIFFERENCES, Meaning, ONLY_KSQL, REFUSED, SHARED};
use crate::error::{Error, Result, refuse};
use crate::planner::rewrite::{expression, normal};
use crate::topic::layout::{WINDOW_END, WINDOW_START};

/// Of an argument that a meaning has twice. Nested calls would double the statement each time.
const MAX_REPEATED_BYTES: usize = 10_000;

#[derive(Debug)]
pub struct Calls {
    is_ksql: bool,
    follows: bool,
    topics: Vec<String>,
    /// For each open `SELECT`, the name of its first table if that is a topic.
    tables: Vec<Option<Ident>>,
    pub warnings: BTreeSet<String>,
}

/// Puts the arguments in the place of `$1`, `$2` and so on.
fn fill(sql: &str, arguments: &[Expr]) -> Result<Expr> {
    let mut whole = expression(sql)?;
    let _ = ast::visit_expressions_mut(&mut whole, |part| {
        if let Expr::Value(value) = part
            && let Value::Placeholder(name) = &value.value
            && let Ok(number) = name[1..].parse::<usize>()
        {
            *part = arguments[number - 1].clone();
        }
        ControlFlow::<()>::Continue(())
    });
    Ok(whole)
}

/// `None` if it takes another number of arguments.
fn apply((name, defaults, sql): &Meaning, given: &[&Expr]) -> Result<Option<Expr>> {
    let wanted = (1..).take_while(|n| sql.contains(&format!("${n}"))).count();
    let Some(missing) = wanted
        .checked_sub(given.len())
        .filter(|missing| *missing <= defaults.len())
    else {
        return Ok(None);
    };
    let mut arguments = Vec::from_iter(given.iter().copied().cloned());
    for default in &defaults[defaults.len() - missing..] {
        arguments.push(expression(default)?);
    }
    // A unit of time is a bare word.
    if sql.contains("kt_add_time")
        && let Expr::Identifier(unit) = &arguments[0]
    {
        arguments[0] = Expr::value(Value::SingleQuotedString(unit.value.clone()));
    }
    for (n, argument) in (1..).zip(&arguments) {
        if sql.matches(&format!("${n}")).count() > 1 && argument.to_string().len() > MAX_REPEATED_BYTES {
            refuse!(
                "argument {n} of {} is too long; compute it in a subquery",
                name.to_uppercase()
            );
        }
    }
    fill(sql, &arguments).map(Some)
}

/// The name and the arguments of a plain call.
fn as_call(expr: &Expr) -> Option<(String, Vec<&Expr>)> {
    match expr {
        Expr::Function(call)
            if let FunctionArguments::List(list) = &call.args
                && list.duplicate_treatment.is_none()
                && list.clauses.is_empty() =>
        {
            let arguments = list.args.iter().map(|argument| match argument {
                FunctionArg::Unnamed(FunctionArgExpr::Expr(own)) => Some(own),
                _ => None,
            });
            Some((call.name.to_string(), arguments.collect::<Option<_>>()?))
        }
        Expr::Substring {
            expr,
            substring_from: Some(from),
            substring_for,
            special: true,
            shorthand: false,
        } => Some((
            "substring".to_owned(),
            [&**expr, from].into_iter().chain(substring_for.as_deref()).collect(),
        )),
        Expr::Trim {
            expr,
            trim_where: None,
            trim_what: None,
            trim_characters: None,
        } => Some(("trim".to_owned(), vec![expr])),
        Expr::Ceil {
            expr,
            field: CeilFloorKind::DateTimeField(DateTimeField::NoDateTime),
        } => Some(("ceil".to_owned(), vec![expr])),
        Expr::Floor {
            expr,
            field: CeilFloorKind::DateTimeField(DateTimeField::NoDateTime),
        } => Some(("floor".to_owned(), vec![expr])),
        _ => None,
    }
}

fn is_row_time(expr: &Expr) -> bool {
    let name = match expr {
        Expr::Identifier(name) => Some(name),
        Expr::CompoundIdentifier(names) => names.last(),
        _ => None,
    };
    name.is_some_and(|name| ["rowtime", WINDOW_START, WINDOW_END].contains(&normal(name).as_str()))
}

impl Calls {
    /// `topics` are the tables that have the columns of records.
    pub fn new(is_ksql: bool, follows: bool, topics: Vec<String>) -> Self {
        Self {
            is_ksql,
            follows,
            topics,
            tables: Vec::new(),
            warnings: BTreeSet::new(),
        }
    }

    fn first_topic(&self, select: &Select) -> Option<Ident> {
        let TableFactor::Table { name, alias, .. } = &select.from.first()?.relation else {
            return None;
        };
        let name = name
            .0
            .last()?
            .as_ident()
            .filter(|name| self.topics.contains(&normal(name)))?;
        Some(alias.as_ref().map_or(name, |alias| &alias.name).clone())
    }

    fn replacement(&mut self, expr: &Expr) -> Result<Option<Expr>> {
        if let Expr::Function(call) = expr {
            let name = call.name.to_string();
            let is_it = |own: &str| own == name || (own.ends_with('_') && name.starts_with(own));
            if let Some((_, other)) = REFUSED.iter().find(|(names, _)| names.split(' ').any(is_it)) {
                refuse!("kt does not have ksqlDB's {}; use {other}", name.to_uppercase());
            }
        }
        // Only operators take a time beside a number.
        if let Expr::Between {
            expr,
            negated,
            low,
            high,
        } = expr
            && is_row_time(expr)
        {
            let sql = if *negated {
                "($1 < $2 OR $1 > $3)"
            } else {
                "($1 >= $2 AND $1 <= $3)"
            };
            return fill(sql, &[expr, low, high].map(|part| (**part).clone())).map(Some);
        }
        if self.is_ksql
            && let Expr::Cast {
                kind: CastKind::Cast,
                data_type: DataType::Boolean,
                expr,
                ..
            } = expr
        {
            return fill("kt_boolean($1)", std::slice::from_ref(expr)).map(Some);
        }
        let Some((name, arguments)) = as_call(expr) else {
            return Ok(None);
        };
        let (find, upper) = (
            |all: &'static [Meaning]| all.iter().find(|(own, ..)| *own == name),
            name.to_uppercase(),
        );
        if ["latest_by_offset", "earliest_by_offset", "collect_list"].contains(&name.as_str()) {
            return self.by_offset(&name, &arguments).map(Some);
        }
        if let Some(meaning) = find(ONLY_KSQL) {
            let wrong = || {
                Error::Other(format!(
                    "{upper} does not take {}",
                    kt_common::words::count(arguments.len(), "argument")
                ))
            };
            return apply(meaning, &arguments)?.ok_or_else(wrong).map(Some);
        }
        if self.is_ksql && name == "stddev_samp" {
            self.warnings.insert("STDDEV_SAMP is the standard deviation, like STDDEV_SAMPLE; for the square that ksqlDB gives, use var_samp".to_owned());
        }
        if self.is_ksql && name == "log" && arguments.len() == 1 {
            self.warnings
                .insert("LOG(x) has the base 10; to leave no doubt, write LOG(10, x) or LN(x)".to_owned());
        }
        let Some(new) = find(SHARED).map_or(Ok(None), |meaning| apply(meaning, &arguments))? else {
            return Ok(None);
        };
        if let Some((_, in_ksql, in_plain)) = DIFFERENCES.iter().find(|(own, ..)| *own == name) {
            self.warnings.insert(match self.is_ksql {
                true => format!("{upper} {in_ksql} here, as in ksqlDB; in a plain query it {in_plain}"),
                false => format!("{upper} {in_plain} here; in ksqlDB's statements it {in_ksql}"),
            });
        }
        Ok(self.is_ksql.then_some(new))
    }

    fn by_offset(&mut self, name: &str, arguments: &[&Expr]) -> Result<Expr> {
        let options = Vec::from_iter(arguments.iter().skip(1).map(|option| option.to_string().to_lowercase()));
        let count = options
            .first()
            .and_then(|text| text.parse::<u32>().ok())
            .filter(|count| *count > 0);
        let ignores_nulls = options.last().and_then(|text| text.parse::<bool>().ok());
        let is_list = name == "collect_list";
        let understood = if is_list {
            0
        } else {
            count.iter().len() + ignores_nulls.iter().len()
        };
        if arguments.len() != 1 + understood {
            refuse!(
                "{} takes a value; LATEST_BY_OFFSET and EARLIEST_BY_OFFSET also take how many, and whether to ignore nulls",
                name.to_uppercase()
            );
        }
        let value = [arguments[0].clone()];
        let table = self.tables.last().cloned().flatten();
        if table.is_none() && options.is_empty() {
            self.warnings.insert(format!(
                "{} does not know the partitions of a subquery or a view; name the topic after FROM",
                name.to_uppercase()
            ));
            let order = if self.follows { "" } else { " ORDER BY _offset" };
            let sql = match name {
                "collect_list" => format!("array_agg($1{order})"),
                "latest_by_offset" => format!("last_value($1{order}) IGNORE NULLS"),
                _ => format!("first_value($1{order}) IGNORE NULLS"),
            };
            return fill(&sql, &value);
        }
        let of = table.map(|table| format!("{table}.")).unwrap_or_default();
        let end = if name == "latest_by_offset" {
            "latest"
        } else {
            "earliest"
        };
        let (shape, count) = if is_list || count.is_some() {
            ("_list", count.unwrap_or(u32::MAX))
        } else {
            ("", 1)
        };
        let ignores_nulls = ignores_nulls.unwrap_or(!is_list);
        fill(
            &format!("kt_{end}{shape}($1, {of}_partition, {of}_offset, {of}_timestamp, {count}, {ignores_nulls})"),
            &value,
        )
    }
}

impl VisitorMut for Calls {
    type Break = Error;

    fn pre_visit_select(&mut self, select: &mut Select) -> ControlFlow<Error> {
        self.tables.push(self.first_topic(select));
        ControlFlow::Continue(())
    }

    fn post_visit_select(&mut self, _: &mut Select) -> ControlFlow<Error> {
        self.tables.pop();
        ControlFlow::Continue(())
    }

    /// `ORDER BY` is outside of its `SELECT`.
    fn pre_visit_query(&mut self, query: &mut ast::Query) -> ControlFlow<Error> {
        self.tables
            .push(query.body.as_select().and_then(|select| self.first_topic(select)));
        ControlFlow::Continue(())
    }

    fn post_visit_query(&mut self, _: &mut ast::Query) -> ControlFlow<Error> {
        self.tables.pop();
        ControlFlow::Continue(())
    }

    fn post_visit_expr(&mut self, expr: &mut Expr) -> ControlFlow<Error> {
        if let Expr::CompoundFieldAccess { root, access_chain } = expr {
            let is_named = matches!(**root, Expr::Identifier(_) | Expr::CompoundIdentifier(_));
            for step in access_chain
                .iter_mut()
                .skip_while(|step| is_named && matches!(step, AccessExpr::Dot(_)))
            {
                if let AccessExpr::Dot(Expr::Identifier(field)) = step {
                    *step = AccessExpr::Dot(Expr::value(Value::SingleQuotedString(normal(field))));
                }
            }
        }
        match self.replacement(expr) {
            Err(e) => return ControlFlow::Break(e),
            Ok(None) => {}
            Ok(Some(mut new)) => {
                if let (Expr::Function(new), Expr::Function(old)) = (&mut new, &mut *expr) {
                    (new.filter, new.over) = (old.filter.take(), old.over.take());
                }
                *expr = new;
            }
        }
        ControlFlow::Continue(())
    }
}
