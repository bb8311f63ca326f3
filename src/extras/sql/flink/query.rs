//! A query in Flink's dialect. Functions other than ksqlDB's keep their names, so Flink may not know them.

use std::ops::ControlFlow;

use datafusion::sql::sqlparser::ast::{
    BinaryOperator, CastKind, DataType, Expr, FunctionArguments, GroupByExpr, Ident, JoinConstraint, JoinOperator,
    ObjectName, Select, SelectItem, TableFactor, Value, VisitorMut,
};
use kt_schemas::kind::Kind;

use super::quoted;
use super::table::{ROW_TIME, type_name};
use crate::error::{Error, Result, refuse};
use crate::follow::mapping::{From, Mapping};
use crate::planner::Planned;
use crate::planner::rewrite::{normal, only_argument, outermost, walk};
use crate::syntax::query::{Query, Window, WindowKind};
use crate::topic::layout::{Layout, WINDOW_END, WINDOW_START};

pub fn interval(ms: i64) -> String {
    let units = [
        ("DAY", 86_400_000),
        ("HOUR", 3_600_000),
        ("MINUTE", 60_000),
        ("SECOND", 1000),
    ];
    match units.into_iter().find(|(_, size)| ms % size == 0 && ms >= *size) {
        Some((unit, size)) if ms / size < 100 => format!("INTERVAL '{}' {unit}", ms / size),
        Some((unit, size)) if unit != "SECOND" => format!("INTERVAL '{}' {unit}(9)", ms / size),
        _ if ms < 100_000 => format!("INTERVAL '{}.{:03}' SECOND", ms / 1000, ms % 1000),
        _ => format!("INTERVAL '{}.{:03}' SECOND(9, 3)", ms / 1000, ms % 1000),
    }
}

/// Text that is printed as it is.
fn verbatim(sql: String) -> Expr {
    Expr::value(Value::Placeholder(sql))
}

/// The name that columns of a table are qualified with.
fn qualifier(table: &TableFactor) -> Option<String> {
    let TableFactor::Table { name, alias, .. } = table else {
        return None;
    };
    Some(quoted(&normal(
        alias.as_ref().map(|alias| &alias.name).or(name.0.last()?.as_ident())?,
    )))
}

/// With `sink`, the columns are those of the table that it is inserted into, with these types.
pub fn translate(planned: &mut Planned, query: &Query, sink: Option<(&Mapping, &Layout, &[Kind])>) -> Result<String> {
    let source = crate::follow::source(&planned.plan).ok();
    let mut window = None;
    if let Some(select) = outermost(&mut planned.tree) {
        let first = select
            .from
            .first()
            .and_then(|from| qualifier(&from.relation))
            .unwrap_or_default();
        spell_out_groups(select);
        if let (Some((mapping, target, kinds)), Some(source)) = (sink, &source) {
            let own = |name: &str| verbatim(format!("{first}.{}", quoted(name)));
            fit(select, (mapping, target, kinds), own(&source.layout.key_name), own)?;
        }
        add_ranges(select, query, &first)?;
        window = query.window.map(|window| add_window(select, window, &first));
    }
    walk(&mut planned.tree, &mut Dialect { window })?;
    Ok(planned.tree.to_string())
}

fn selected(item: &SelectItem) -> Option<&Expr> {
    match item {
        SelectItem::UnnamedExpr(expr) | SelectItem::ExprWithAlias { expr, .. } => Some(expr),
        _ => None,
    }
}

/// Flink groups neither by the number of a column nor by its alias.
fn spell_out_groups(select: &mut Select) {
    let GroupByExpr::Expressions(groups, _) = &mut select.group_by else {
        return;
    };
    for group in groups {
        let is_it = |(n, item): &(usize, &SelectItem)| match (&*group, item) {
            (Expr::Identifier(name), SelectItem::ExprWithAlias { alias, .. }) => normal(name) == normal(alias),
            (number, _) => number.to_string() == n.to_string(),
        };
        if let Some(expr) = (1..)
            .zip(&select.projection)
            .find(is_it)
            .and_then(|(_, item)| selected(item))
        {
            *group = expr.clone();
        }
    }
}

/// Selects the key, and then the fields of the value.
fn fit(
    select: &mut Select,
    (mapping, target, kinds): (&Mapping, &Layout, &[Kind]),
    key: Expr,
    own: impl Fn(&str) -> Expr,
) -> Result {
    let columns = select
        .projection
        .iter()
        .map(|item| selected(item).cloned())
        .collect::<Option<Vec<_>>>();
    let Some(columns) = columns else {
        refuse!("for Flink, name the columns in place of *")
    };
    let keys = match &select.group_by {
        GroupByExpr::Expressions(groups, _) if target.is_table || !groups.is_empty() => groups,
        _ => &columns,
    };
    let pick = |from: &From, of: &[Expr]| match from {
        From::Source => vec![key.clone()],
        From::Column(n) => vec![of[*n].clone()],
        From::Fields(all) => all
            .iter()
            .map(|(_, n)| n.map_or_else(|| Expr::value(Value::Null), |n| of[n].clone()))
            .collect(),
        From::Bytes(_) if target.fields().is_empty() => vec![own("_value")],
        From::Bytes(_) => target.fields().iter().map(|(name, _)| own(name)).collect(),
    };
    let cast = |(expr, kind): (Expr, &Kind)| {
        let data_type = DataType::Custom(
            ObjectName::from(vec![Ident::with_quote('[', type_name(kind))]),
            Vec::new(),
        );
        SelectItem::UnnamedExpr(Expr::Cast {
            kind: CastKind::Cast,
            expr: Box::new(expr),
            data_type,
            format: None,
        })
    };
    select.projection = [pick(&mapping.key, keys), pick(&mapping.value, &columns)]
        .concat()
        .into_iter()
        .zip(kinds)
        .map(cast)
        .collect();
    Ok(())
}

/// `WITHIN` becomes the condition of an interval join.
fn add_ranges(select: &mut Select, query: &Query, first: &str) -> Result {
    let joins = select.from.iter_mut().flat_map(|from| &mut from.joins);
    let joins = Vec::from_iter(joins);
    if !query.within.is_empty() && query.within.len() != joins.len() {
        refuse!("for Flink, either every join has WITHIN, or none");
    }
    for (join, (before, after)) in joins.into_iter().zip(&query.within) {
        use JoinOperator::{FullOuter, Inner, Join, Left, LeftOuter, Right, RightOuter};
        let (Join(on) | Inner(on) | Left(on) | LeftOuter(on) | Right(on) | RightOuter(on) | FullOuter(on)) =
            &mut join.join_operator
        else {
            continue;
        };
        let (JoinConstraint::On(condition), Some(other)) = (on, qualifier(&join.relation)) else {
            refuse!("WITHIN needs a stream and ON")
        };
        let (time, before, after) = (format!("{first}.`{ROW_TIME}`"), interval(*before), interval(*after));
        let range = verbatim(format!(
            "{other}.`{ROW_TIME}` BETWEEN {time} - {before} AND {time} + {after}"
        ));
        *condition = Expr::BinaryOp {
            left: Box::new(Expr::Nested(Box::new(condition.clone()))),
            op: BinaryOperator::And,
            right: Box::new(range),
        };
    }
    Ok(())
}

/// Groups by the window. Returns the name and the arguments of its functions.
fn add_window(select: &mut Select, window: Window, first: &str) -> (&'static str, String) {
    let (time, size) = (format!("{first}.`{ROW_TIME}`"), interval(window.size_ms));
    let (name, arguments) = match window.kind {
        WindowKind::Tumbling => ("TUMBLE", format!("{time}, {size}")),
        WindowKind::Hopping(step) => ("HOP", format!("{time}, {}, {size}", interval(step))),
        WindowKind::Session => ("SESSION", format!("{time}, {size}")),
    };
    let is_bound = |expr: &Expr| matches!(expr, Expr::Identifier(name) if [WINDOW_START, WINDOW_END].contains(&normal(name).as_str()));
    if let GroupByExpr::Expressions(groups, _) = &mut select.group_by {
        groups.retain(|group| !is_bound(group));
        groups.push(verbatim(format!("{name}({arguments})")));
    }
    for item in &mut select.projection {
        if let SelectItem::UnnamedExpr(expr @ Expr::Identifier(alias)) = &*item
            && is_bound(expr)
        {
            *item = SelectItem::ExprWithAlias {
                expr: expr.clone(),
                alias: alias.clone(),
            };
        }
    }
    (name, arguments)
}

struct Dialect {
    window: Option<(&'static str, String)>,
}

impl Dialect {
    /// Its parts have been translated.
    fn translate(&self, expr: &mut Expr) -> Option<String> {
        match expr {
            Expr::Identifier(name) => match (&self.window, name.value.as_str()) {
                (Some((function, arguments)), WINDOW_START) => Some(format!("{function}_START({arguments})")),
                (Some((function, arguments)), WINDOW_END) => Some(format!("{function}_END({arguments})")),
                _ => None,
            },
            Expr::Interval(own) if own.leading_field.is_none() => {
                let text = own.value.to_string().trim_matches('\'').to_uppercase();
                text.split_once(' ')
                    .map(|(count, unit)| format!("INTERVAL '{count}' {}", unit.trim().trim_end_matches('S')))
            }
            Expr::Cast {
                kind, expr, data_type, ..
            } => {
                let name = match data_type {
                    DataType::Custom(name, _) => name
                        .0
                        .iter()
                        .filter_map(|part| Some(part.as_ident()?.value.clone()))
                        .collect(),
                    DataType::Varchar(None) | DataType::Text => "STRING".to_owned(),
                    other => other.to_string(),
                };
                Some(format!(
                    "{}CAST({expr} AS {name})",
                    if *kind == CastKind::TryCast { "TRY_" } else { "" }
                ))
            }
            Expr::BinaryOp {
                left,
                op: BinaryOperator::NotEq,
                right,
            } => Some(format!("{left} <> {right}")),
            Expr::Function(call) => {
                let name = String::from_iter(
                    call.name
                        .0
                        .iter()
                        .filter_map(|part| Some(part.as_ident()?.value.to_lowercase())),
                );
                let FunctionArguments::List(list) = &call.args else {
                    return Some(name.to_uppercase());
                };
                let own = match (name.as_str(), only_argument(&list.args)) {
                    ("count_distinct", Some(argument)) => return Some(format!("COUNT(DISTINCT {argument})")),
                    ("from_unixtime", Some(argument)) => return Some(format!("TO_TIMESTAMP_LTZ({argument}, 3)")),
                    ("as_value", Some(argument)) => return Some(format!("({argument})")),
                    ("collect_set", Some(argument)) => return Some(format!("ARRAY_AGG(DISTINCT {argument})")),
                    // Flink's average of whole numbers is a whole number.
                    ("avg", Some(argument)) if list.duplicate_treatment.is_none() => {
                        let rest = call
                            .filter
                            .iter()
                            .map(|condition| format!(" FILTER (WHERE {condition})"));
                        let rest = String::from_iter(rest.chain(call.over.iter().map(|over| format!(" OVER {over}"))));
                        return Some(format!("AVG(CAST({argument} AS DOUBLE)){rest}"));
                    }
                    ("latest_by_offset", _) => "last_value",
                    ("earliest_by_offset", _) => "first_value",
                    ("collect_list", _) => "array_agg",
                    // Flink's has the base e.
                    ("log", Some(_)) => "log10",
                    ("ucase", _) => "upper",
                    ("lcase", _) => "lower",
                    ("len" | "length", _) => "char_length",
                    ("extractjsonfield", _) => "json_value",
                    (other, _) => other,
                };
                call.name = ObjectName::from(vec![Ident::new(own.to_uppercase())]);
                None
            }
            _ => None,
        }
    }
}

impl VisitorMut for Dialect {
    type Break = Error;

    fn pre_visit_table_factor(&mut self, table: &mut TableFactor) -> ControlFlow<Error> {
        match table {
            TableFactor::Table { name, .. } if name.to_string().starts_with("\"'") => ControlFlow::Break(Error::Other(
                "Flink does not see the files of this machine; write the file to a topic first".to_owned(),
            )),
            _ => ControlFlow::Continue(()),
        }
    }

    fn post_visit_ident(&mut self, ident: &mut Ident) -> ControlFlow<Error> {
        (ident.value, ident.quote_style) = (normal(ident), Some('`'));
        ControlFlow::Continue(())
    }

    fn post_visit_expr(&mut self, expr: &mut Expr) -> ControlFlow<Error> {
        if let Expr::Function(call) = expr
            && [
                "`regexp_extract`",
                "`regexp_extract_all`",
                "`unix_timestamp`",
                "`convert_tz`",
            ]
            .contains(&call.name.to_string().as_str())
        {
            return ControlFlow::Break(Error::Other(format!(
                "{} means something else in Flink; remove it, and add Flink's own to the result",
                call.name
            )));
        }
        if let Some(sql) = self.translate(expr) {
            *expr = verbatim(sql);
        }
        ControlFlow::Continue(())
    }
}
