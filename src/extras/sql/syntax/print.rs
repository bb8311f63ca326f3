//! `PRINT topic [FROM BEGINNING] [INTERVAL n] [LIMIT n]`

use std::num::NonZeroUsize;

use super::cursor::Cursor;
use super::query::Query;
use crate::error::Result;

#[derive(Clone, Debug)]
pub struct Print {
    pub topic: String,
    pub is_from_beginning: bool,
    /// One of so many records is shown.
    pub interval: NonZeroUsize,
    limit: Option<u32>,
}

impl Print {
    pub fn parse(at: &mut Cursor<'_>) -> Result<Self> {
        Ok(Self {
            topic: at.text("the name of a topic")?,
            is_from_beginning: at.eat("FROM BEGINNING"),
            interval: if at.eat("INTERVAL") || at.eat("SAMPLE") {
                at.number()?
            } else {
                NonZeroUsize::MIN
            },
            limit: at.eat("LIMIT").then(|| at.number()).transpose()?,
        })
    }

    /// Records without a schema are shown as they are.
    pub fn query(&self, has_schema: bool) -> Result<Query> {
        let topic = format!("\"{}\"", self.topic.replace('"', "\"\""));
        let table = if has_schema { topic } else { format!("raw({topic})") };
        let limit = self.limit.map(|rows| format!("LIMIT {rows}")).unwrap_or_default();
        Query::parse(Cursor(&super::tokens(&format!(
            "SELECT * FROM {table} EMIT CHANGES {limit}"
        ))?))
    }
}
