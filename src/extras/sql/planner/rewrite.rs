//! Changes to the syntax tree of a statement, before DataFusion plans it.

use std::collections::{BTreeSet, HashMap};
use std::ops::ControlFlow;

use datafusion::arrow::datatypes::{DataType, FieldRef};
use datafusion::sql::parser::{CopyToSource, Statement};
use datafusion::sql::sqlparser::ast::{
    self, Expr, FunctionArg, FunctionArgExpr, Ident, ObjectName, ObjectNamePart, Select, SelectItem, SetExpr,
    TableAlias, TableFactor, VisitMut, VisitorMut,
};
use datafusion::sql::sqlparser::dialect::GenericDialect;
use datafusion::sql::sqlparser::parser::Parser;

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

fn counting_set_operator(body: &SetExpr) -> Option<ast::SetOperator> {
    let SetExpr::SetOperation {
        op,
        set_quantifier,
        left,
        right,
    } = body
    else {
        return None;
    };

    if *op != ast::SetOperator::Union
        && matches!(set_quantifier, ast::SetQuantifier::All | ast::SetQuantifier::AllByName)
    {
        return Some(*op);
    }
    counting_set_operator(left).or_else(|| counting_set_operator(right))
}

impl VisitorMut for Relations {
    type Break = Error;

    fn pre_visit_query(&mut self, query: &mut ast::Query) -> ControlFlow<Error> {
        // DataFusion plans these as joins, which keep or drop all equal rows instead of counting them.
        match counting_set_operator(&query.body) {
            Some(operator) => ControlFlow::Break(Error::Other(format!(
                "{operator} ALL is not supported; for the same rows, add row_number() OVER (PARTITION BY all columns) to \
                 both sides, and use {operator}"
            ))),
            None => ControlFlow::Continue(()),
        }
    }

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
pub struct Spelling {
    /// By the name in lower case.
    all: HashMap<String, Vec<String>>,
    /// In lower case, the names that several fields of one object have.
    twins: BTreeSet<String>,
    pub warnings: BTreeSet<String>,
}

impl Spelling {
    pub fn add(&mut self, name: &str) {
        let spellings = self.all.entry(name.to_lowercase()).or_default();
        if !spellings.iter().any(|known| known == name) {
            spellings.push(name.to_owned());
        }
    }

    pub fn add_twins(&mut self, fields: &[FieldRef]) {
        let mut seen = BTreeSet::new();
        for field in fields {
            self.twins.extend(seen.replace(field.name().to_lowercase()));
            match field.data_type() {
                DataType::Struct(inner) => self.add_twins(inner),
                DataType::List(item) | DataType::Map(item, _) => self.add_twins(std::slice::from_ref(item)),
                _ => {}
            }
        }
    }

    /// An alias keeps its case, unless a column has that name.
    pub fn add_alias(&mut self, name: &str) {
        self.all
            .entry(name.to_lowercase())
            .or_insert_with(|| vec![name.to_owned()]);
    }
}

impl VisitorMut for Spelling {
    type Break = Error;

    fn pre_visit_ident(&mut self, ident: &mut Ident) -> ControlFlow<Error> {
        let lower = ident.value.to_lowercase();
        if let Some(all) = self.all.get(&lower).filter(|_| ident.quote_style.is_none()) {
            let found = all
                .iter()
                .find(|name| **name == ident.value)
                .or(all.first().filter(|_| all.len() == 1));
            if self.twins.contains(&lower) {
                let both = all.join(" and ");
                let advice = format!(
                    "the fields {both} differ only in case; double quotes choose one, and a column of CREATE STREAM takes either"
                );
                if found.is_none() {
                    return ControlFlow::Break(Error::Other(advice));
                }
                self.warnings.insert(format!("only {} is read: {advice}", ident.value));
            }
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
