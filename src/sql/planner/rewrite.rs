//! Changes to the syntax tree of a statement, before DataFusion plans it.

use std::collections::HashMap;
use std::ops::ControlFlow;

use datafusion::sql::parser::{CopyToSource, Statement};
use datafusion::sql::sqlparser::ast::{
    self, AccessExpr, Expr, FunctionArg, FunctionArgExpr, FunctionArguments, Ident, ObjectName, ObjectNamePart, Select,
    SelectItem, SetExpr, TableAlias, TableFactor, VisitMut, VisitorMut,
};
use datafusion::sql::sqlparser::dialect::GenericDialect;
use datafusion::sql::sqlparser::parser::Parser;

use super::functions;
use crate::error::{Error, Result};

pub fn walk(statement: &mut Statement, visitor: &mut impl VisitorMut<Break = Error>) -> Result {
    let flow = match statement {
        Statement::Statement(inner) => inner.visit(visitor),
        Statement::CopyTo(copy) => match &mut copy.source {
            CopyToSource::Query(query) => query.visit(visitor),
            CopyToSource::Relation(_) => ControlFlow::Continue(()),
        },
        Statement::Explain(explain) => return walk(&mut explain.statement, visitor),
        _ => ControlFlow::Continue(()),
    };
    flow.break_value().map_or(Ok(()), Err)
}

/// The outermost `SELECT`, if the statement is one, or explains one.
pub fn outermost(statement: &mut Statement) -> Option<&mut Select> {
    match statement {
        Statement::Explain(explain) => outermost(&mut explain.statement),
        Statement::Statement(inner) => match &mut **inner {
            ast::Statement::Query(query) => match &mut *query.body {
                SetExpr::Select(select) => Some(select),
                _ => None,
            },
            _ => None,
        },
        _ => None,
    }
}

/// Names each expression as it was typed. DataFusion would call `n + 1` `orders.n + Int64(1)`.
pub fn name_columns(select: &mut Select) {
    let mut names = Vec::new();
    for item in &mut select.projection {
        if let SelectItem::UnnamedExpr(expr) = item
            && !matches!(expr, Expr::Identifier(_) | Expr::CompoundIdentifier(_))
        {
            let mut name = expr.to_string();
            while names.contains(&name) {
                name.push('_');
            }
            *item = SelectItem::ExprWithAlias {
                expr: expr.clone(),
                alias: quoted(&name),
            };
            names.push(name);
        }
    }
}

pub fn expression(sql: &str) -> Result<Expr> {
    Ok(Parser::new(&GenericDialect).try_with_sql(sql)?.parse_expr()?)
}

pub fn quoted(name: &str) -> Ident {
    Ident::with_quote('"', name)
}

/// As DataFusion spells a name.
pub fn normal(name: &Ident) -> String {
    if name.quote_style.is_some() {
        name.value.clone()
    } else {
        name.value.to_lowercase()
    }
}

/// The only argument of a call.
pub fn only_argument(arguments: &[FunctionArg]) -> Option<&Expr> {
    match arguments {
        [FunctionArg::Unnamed(FunctionArgExpr::Expr(argument))] => Some(argument),
        _ => None,
    }
}

/// What a query reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Relation {
    /// A topic, or a name that a statement has made. As it was typed.
    Named(String),
    Latest(String),
    Raw(String),
    File(String),
}

/// Gives files and calls of `latest` and `raw` plain names, and notes what each name stands for.
#[derive(Debug, Default)]
pub struct Relations {
    pub all: HashMap<String, Relation>,
    pub has_wildcard: bool,
    /// The names that the query gives its columns.
    pub aliases: Vec<String>,
}

impl VisitorMut for Relations {
    type Break = Error;

    fn pre_visit_select(&mut self, select: &mut Select) -> ControlFlow<Error> {
        for item in &select.projection {
            match item {
                SelectItem::ExprWithAlias { alias, .. } => self.aliases.push(alias.value.clone()),
                other => {
                    self.has_wildcard |= matches!(other, SelectItem::Wildcard(_) | SelectItem::QualifiedWildcard(..))
                }
            }
        }
        ControlFlow::Continue(())
    }

    fn pre_visit_table_factor(&mut self, factor: &mut TableFactor) -> ControlFlow<Error> {
        let TableFactor::Table {
            name,
            alias,
            args,
            sample,
            version,
            partitions,
            ..
        } = factor
        else {
            return ControlFlow::Continue(());
        };
        // DataFusion would ignore these.
        if sample.is_some() || version.is_some() || !partitions.is_empty() {
            let text = "a table takes no SAMPLE, AS OF or PARTITION; use WHERE with random(), _timestamp or _partition";
            return ControlFlow::Break(Error::Other(text.to_owned()));
        }
        let [ObjectNamePart::Identifier(ident)] = &name.0[..] else {
            return ControlFlow::Continue(());
        };
        let (relation, key, short) = match (args.as_ref(), normal(ident).as_str()) {
            (Some(call), function @ ("latest" | "raw")) => {
                let topic = match only_argument(&call.args) {
                    Some(Expr::Identifier(topic)) => Some(topic.clone()),
                    Some(Expr::Value(value)) => value.value.clone().into_string().map(|topic| quoted(&topic)),
                    _ => None,
                };
                let Some(topic) = topic else {
                    return ControlFlow::Break(Error::Other(format!(
                        "{function} takes the name of a topic that exists: {function}(\"my-topic\")"
                    )));
                };
                let make = if function == "raw" {
                    Relation::Raw
                } else {
                    Relation::Latest
                };
                (
                    make(topic.value.clone()),
                    format!("{function}({})", topic.value),
                    Some(normal(&topic)),
                )
            }
            (Some(_), _) => return ControlFlow::Continue(()),
            (None, path) if ident.quote_style == Some('\'') => {
                let stem = std::path::Path::new(path)
                    .file_stem()
                    .map(|stem| stem.to_string_lossy().to_lowercase());
                (Relation::File(path.to_owned()), format!("'{path}'"), stem)
            }
            (None, own) => (Relation::Named(ident.value.clone()), own.to_owned(), None),
        };
        if let Some(short) = short {
            alias.get_or_insert(TableAlias {
                explicit: true,
                name: quoted(&short),
                columns: Vec::new(),
                at: None,
            });
            (*name, *args) = (ObjectName::from(vec![quoted(&key)]), None);
        }
        self.all.insert(key, relation);
        ControlFlow::Continue(())
    }
}

/// Lets names without quotes match in any case. DataFusion would only look for them in lower case, and the fields of
/// records seldom are.
#[derive(Debug, Default)]
pub struct Spelling(HashMap<String, Vec<String>>);

impl Spelling {
    pub fn add(&mut self, name: &str) {
        let spellings = self.0.entry(name.to_lowercase()).or_default();
        if !spellings.iter().any(|known| known == name) {
            spellings.push(name.to_owned());
        }
    }

    /// An alias keeps its case, unless a column has that name.
    pub fn add_alias(&mut self, name: &str) {
        self.0
            .entry(name.to_lowercase())
            .or_insert_with(|| vec![name.to_owned()]);
    }
}

impl VisitorMut for Spelling {
    type Break = Error;

    fn pre_visit_ident(&mut self, ident: &mut Ident) -> ControlFlow<Error> {
        let lower = ident.value.to_lowercase();
        if let Some(all) = self.0.get(&lower).filter(|_| ident.quote_style.is_none()) {
            let found = all
                .iter()
                .find(|name| **name == ident.value)
                .or(all.first().filter(|_| all.len() == 1));
            if let Some(name) = found.filter(|name| **name != lower) {
                (ident.value, ident.quote_style) = (name.clone(), Some('"'));
            }
        }
        ControlFlow::Continue(())
    }

    /// A column may be named like a function.
    fn post_visit_expr(&mut self, expr: &mut Expr) -> ControlFlow<Error> {
        if let Expr::Function(call) = expr
            && let [ObjectNamePart::Identifier(name)] = &mut call.name.0[..]
        {
            (name.value, name.quote_style) = (name.value.to_lowercase(), None);
        }
        ControlFlow::Continue(())
    }
}

/// Replaces calls of ksqlDB's functions, and `items[1].name`, which DataFusion lacks. True in a query that follows a topic.
#[derive(Debug)]
pub struct Calls(pub bool);

impl VisitorMut for Calls {
    type Break = Error;

    fn post_visit_expr(&mut self, expr: &mut Expr) -> ControlFlow<Error> {
        if let Expr::CompoundFieldAccess { access_chain, .. } = expr {
            for step in access_chain
                .iter_mut()
                .skip_while(|step| matches!(step, AccessExpr::Dot(_)))
            {
                if let AccessExpr::Dot(Expr::Identifier(field)) = step {
                    *step = AccessExpr::Dot(Expr::value(ast::Value::SingleQuotedString(normal(field))));
                }
            }
        }
        if let Expr::Function(call) = expr
            && let FunctionArguments::List(list) = &call.args
            && list.duplicate_treatment.is_none()
            && list.clauses.is_empty()
            && let Some(argument) = only_argument(&list.args)
            && let Some(sql) = functions::in_datafusion(&call.name.to_string(), self.0)
        {
            let mut new = match expression(&sql) {
                Ok(new) => new,
                Err(e) => return ControlFlow::Break(e),
            };
            let _ = ast::visit_expressions_mut(&mut new, |part| match part {
                Expr::Value(_) => {
                    *part = argument.clone();
                    ControlFlow::Break(())
                }
                _ => ControlFlow::Continue(()),
            });
            if let Expr::Function(new) = &mut new {
                (new.filter, new.over) = (call.filter.take(), call.over.take());
            }
            *expr = new;
        }
        ControlFlow::Continue(())
    }
}
