//! Splits a script into statements, and parses those that DataFusion does not know: ksqlDB's.

pub mod create;
pub mod cursor;
mod depth;
pub mod print;
pub mod query;

use self::print::Print;
use datafusion::sql::sqlparser::dialect::GenericDialect;
use datafusion::sql::sqlparser::parser::ParserError;
use datafusion::sql::sqlparser::tokenizer::{Token, Tokenizer};

use self::create::{Columns, With};
use self::cursor::{Cursor, Tokens, is_word, words};
use self::query::Query;
use crate::error::{Result, refuse};

/// One statement of a script.
#[derive(Clone, Debug)]
pub struct Statement {
    pub(crate) parsed: Parsed,
    /// Where it begins in its script.
    pub line: u64,
}

#[derive(Clone, Debug)]
pub enum Parsed {
    /// Also `COPY`, `EXPLAIN`, `CREATE VIEW` and whatever else is DataFusion's.
    Query(Query),
    Describe(Query),
    Show(Listing),
    Print(Print),
    Define(Head, Columns),
    /// `CREATE ... AS SELECT`
    Derive(Head, Query),
    Insert(Insert),
    /// The query drops what DataFusion has under that name.
    Drop {
        name: String,
        if_exists: bool,
        otherwise: Option<Query>,
    },
    /// A job, or all.
    Terminate(Option<String>),
    /// A property of the clients.
    Set(String, String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listing {
    Topics { with_internal: bool },
    Defined { are_tables: bool },
    Queries,
}

#[derive(Clone, Debug)]
pub struct Head {
    pub name: String,
    pub is_table: bool,
    pub replaces: bool,
    pub if_not_exists: bool,
    pub with: With,
}

#[derive(Clone, Debug)]
pub struct Insert {
    pub target: String,
    pub columns: Option<Vec<String>>,
    pub query_id: Option<String>,
    pub has_values: bool,
    pub query: Query,
}

impl Statement {
    /// Whether it may change the cluster or its registry.
    pub fn writes(&self) -> bool {
        match &self.parsed {
            Parsed::Define(head, _) => head.with.partitions.is_some(),
            parsed => matches!(parsed, Parsed::Derive(..) | Parsed::Insert(_)),
        }
    }

    pub(crate) fn starts_job(&self) -> bool {
        match &self.parsed {
            Parsed::Insert(insert) => !insert.has_values,
            parsed => matches!(parsed, Parsed::Derive(..)),
        }
    }

    /// Whether it only asks, and ends by itself.
    pub fn only_asks(&self) -> bool {
        match &self.parsed {
            Parsed::Query(query) => {
                let first = Cursor(&query.tokens).peek().clone();
                let asks = ["SELECT", "WITH", "VALUES", "FROM", "EXPLAIN", "SHOW"]
                    .iter()
                    .any(|word| is_word(&first, word));
                query.emit.is_none() && (asks || first == Token::LParen)
            }
            parsed => matches!(parsed, Parsed::Describe(_) | Parsed::Show(_)),
        }
    }
}

fn tokens(script: &str) -> Result<Tokens> {
    let mut all = Tokenizer::new(&GenericDialect, script)
        .tokenize_with_location()
        .map_err(ParserError::from)?;
    all.retain(|next| !matches!(next.token, Token::Whitespace(_)));
    Ok(all)
}

/// Whether a text ends with the `;` of a statement, or has none.
pub fn is_complete(script: &str) -> bool {
    tokens(script).is_ok_and(|all| all.last().is_none_or(|last| last.token == Token::SemiColon))
}

/// The statements of a script. Mistakes within a query show only when it runs.
///
/// # Errors
/// A text or a comment does not end, or one of ksqlDB's statements is malformed.
pub fn parse(script: &str) -> Result<Vec<Statement>> {
    let all = tokens(script)?;
    let is_curly = |token: &Token| matches!(token, Token::Char(c) if kt_formats::text::CURLY_QUOTES.contains(c));
    if let Some(curly) = all.iter().find(|next| is_curly(&next.token)) {
        refuse!(
            "syntax error: {} is a typographic quote{}; text takes ' and names take \"",
            curly.token,
            curly.span.start
        );
    }
    let each = all
        .split(|next| next.token == Token::SemiColon)
        .filter(|tokens| !tokens.is_empty());
    each.map(|tokens| {
        Ok(Statement {
            parsed: statement(Cursor(tokens))?,
            line: tokens[0].span.start.line,
        })
    })
    .collect()
}

fn statement(whole: Cursor<'_>) -> Result<Parsed> {
    depth::check(whole.0)?;
    let (mut at, mut shown) = (whole, whole);
    let parsed = if (shown.eat("SHOW") || shown.eat("LIST"))
        && let Some(listing) = listing(&mut shown)
    {
        at = shown;
        Parsed::Show(listing)
    } else if at.eat("DESCRIBE") || at.eat("DESC") {
        let rest = at.0.iter().filter(|next| !is_word(&next.token, "EXTENDED")).cloned();
        let is_query = is_word(at.peek(), "SELECT") || is_word(at.peek(), "WITH");
        let tokens = Vec::from_iter(words("SELECT * FROM").into_iter().filter(|_| !is_query).chain(rest));
        return Query::parse(Cursor(&tokens)).map(Parsed::Describe);
    } else if at.eat("CREATE") {
        return create(at)
            .transpose()
            .unwrap_or_else(|| Query::parse(whole).map(Parsed::Query));
    } else if at.eat("INSERT INTO") {
        return insert(at).map(Parsed::Insert);
    } else if at.eat("DROP STREAM") || at.eat("DROP TABLE") {
        let (if_exists, name) = (at.eat("IF EXISTS"), at.text("a name")?);
        if at.eat("DELETE TOPIC") {
            refuse!("DROP only removes a definition; 'kt topics delete' deletes a topic");
        }
        let otherwise = is_word(&whole.0[1].token, "TABLE")
            .then(|| Query::parse(whole))
            .transpose()?;
        Parsed::Drop {
            name,
            if_exists,
            otherwise,
        }
    } else if at.eat("TERMINATE") {
        Parsed::Terminate((!at.eat("ALL")).then(|| at.text("the id of a job")).transpose()?)
    } else if at.eat("SET") && matches!(at.peek(), Token::SingleQuotedString(_)) {
        let key = at.text("a property")?;
        at.expect_token(&Token::Eq)?;
        Parsed::Set(key, at.text("a value")?)
    } else if at.eat("PRINT") {
        Parsed::Print(Print::parse(&mut at)?)
    } else {
        return Query::parse(Cursor(&with_copied_query(whole))).map(Parsed::Query);
    };
    at.expect_end().map(|()| parsed)
}

fn listing(at: &mut Cursor<'_>) -> Option<Listing> {
    let all = [
        ("TOPICS", Listing::Topics { with_internal: false }),
        ("ALL TOPICS", Listing::Topics { with_internal: true }),
        ("STREAMS", Listing::Defined { are_tables: false }),
        ("TABLES", Listing::Defined { are_tables: true }),
        ("QUERIES", Listing::Queries),
    ];
    all.into_iter()
        .find(|(words, _)| at.eat(words))
        .map(|(_, listing)| listing)
}

/// `COPY orders TO` is `COPY (SELECT * FROM orders) TO`.
fn with_copied_query(whole: Cursor<'_>) -> Tokens {
    let mut at = whole;
    match (
        at.eat("COPY") && *at.peek() != Token::LParen,
        at.0.iter().position(|next| is_word(&next.token, "TO")),
    ) {
        (true, Some(to)) => [&words("COPY ( SELECT * FROM"), &at.0[..to], &words(")"), &at.0[to..]].concat(),
        _ => whole.0.to_vec(),
    }
}

/// `None` if it creates neither a stream nor a table.
fn create(mut at: Cursor<'_>) -> Result<Option<Parsed>> {
    let replaces = at.eat("OR REPLACE");
    if at.eat("SOURCE CONNECTOR") || at.eat("SINK CONNECTOR") {
        refuse!("SQL does not manage connectors; use 'kt connect create'");
    }
    at.eat("SOURCE");
    let is_table = at.eat("TABLE");
    if !is_table && !at.eat("STREAM") {
        return Ok(None);
    }
    let (if_not_exists, name) = (at.eat("IF NOT EXISTS"), at.text("a name")?);
    let columns = (*at.peek() == Token::LParen)
        .then(|| Columns::parse(&mut at))
        .transpose()?;
    let is_derived = columns.is_none() && at.0.iter().any(|next| is_word(&next.token, "AS"));
    let own: &[&str] = if is_derived {
        &["QUERY_ID"]
    } else {
        &["TIMESTAMP", "TIMESTAMP_FORMAT"]
    };
    let with = With::parse(&mut at, &[create::OF_TOPICS, own].concat())?;
    let head = Head {
        name,
        is_table,
        replaces,
        if_not_exists,
        with,
    };
    if is_derived {
        at.expect("AS")?;
        return Ok(Some(Parsed::Derive(head, Query::parse(at)?)));
    }
    at.expect_end()?;
    if head.with.topic.is_none() {
        refuse!("{} needs its topic: WITH (KAFKA_TOPIC='...')", head.name);
    }
    Ok(Some(Parsed::Define(head, columns.unwrap_or_default())))
}

fn insert(mut at: Cursor<'_>) -> Result<Insert> {
    let target = at.text("the name of a stream or a topic")?;
    let has_columns =
        matches!(at.0, [open, next, ..] if open.token == Token::LParen && !is_word(&next.token, "SELECT"));
    let columns = has_columns
        .then(|| at.enclosed(|at| at.text("the name of a column")))
        .transpose()?;
    let query_id = With::parse(&mut at, &["QUERY_ID"])?.query_id;
    Ok(Insert {
        target,
        columns,
        query_id,
        has_values: is_word(at.peek(), "VALUES"),
        query: Query::parse(at)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types;

    fn one(text: &str) -> Parsed {
        parse(text).unwrap().remove(0).parsed
    }

    #[test]
    fn nested_types_may_end_together() {
        let text = "create stream s (k string key, a struct<b array<map<string, int>>, c array<array<array<date>>>>, d int) with (kafka_topic='t')";
        let Parsed::Define(_, columns) = one(text) else {
            panic!()
        };
        let names = Vec::from_iter(columns.value.iter().map(|(_, kind)| types::name(kind)));
        assert_eq!(
            names,
            ["STRUCT<b ARRAY<MAP<VARCHAR, INT>>, c ARRAY<ARRAY<ARRAY<DATE>>>>", "INT"]
        );
    }

    #[test]
    fn only_the_outermost_clauses_are_taken() {
        let text = "select rank() over (partition by a), b->c from t WINDOW TUMBLING (SIZE 2 SECONDS) partition by x EMIT CHANGES limit 3";
        let Parsed::Query(query) = one(text) else { panic!() };
        assert_eq!(
            query.fingerprint(),
            "select rank ( ) over ( partition by a ) , b . c from t limit 3 window 2000 ms"
        );
        assert_eq!(
            (query.partition_by.unwrap().len(), query.emit),
            (1, Some(query::Emit::Changes))
        );
    }

    #[test]
    fn a_semicolon_in_a_text_or_a_comment_ends_nothing() {
        assert_eq!(
            ["select ';", "select 1 -- ;", "select 1; -- x", " "].map(is_complete),
            [false, false, true, true]
        );
        assert_eq!(
            Vec::from_iter(parse("select ';';;\n\nshow topics").unwrap().iter().map(|s| s.line)),
            [1, 3]
        );
    }

    #[test]
    fn no_beginning_of_a_statement_panics() {
        let text = "create or replace table if not exists t ( a decimal ( 4 , 2 ) primary key , b map < string , int > ) with ( kafka_topic = 'x' ) ; \
            insert into t ( a ) with ( query_id = 'q' ) select * from a join b within ( 1 hour , 2 hours ) on x window hopping ( size 1 day , advance by 1 hour ) ; \
            copy t to 'f' ; drop table if exists t ; set 'a' = 'b' ; terminate all";
        let words = Vec::from_iter(text.split_whitespace());
        let are_valid = Vec::from_iter((0..=words.len()).map(|end| parse(&words[..end].join(" ")).is_ok()));
        assert!(are_valid[words.len()] && are_valid.contains(&false));
    }
}
