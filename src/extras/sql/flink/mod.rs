//! Statements in Flink SQL, for what has outgrown one machine.

mod avro;
mod query;
mod table;
use kt_formats::boxed;

use crate::error::{Result, refuse};
use crate::follow::mapping::From;
use crate::planner::{Mode, Planned, Planner};
use crate::session::{Session, Writing};
use crate::syntax::query::Query;
use crate::syntax::{Parsed, Statement};

fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

fn text(value: &str) -> String {
    format!("'{}'", value.replace('\'', "''"))
}

impl Session {
    /// What Flink needs to run a statement: the tables that it has not got yet, and the query. Changes nothing in the cluster.
    ///
    /// # Errors
    /// The statement is wrong, or has no counterpart.
    #[boxed(?Send)]
    pub async fn to_flink(&mut self, statement: Statement) -> Result<String> {
        let only_asks = statement.only_asks();
        let writing = match statement.parsed {
            Parsed::Define(head, columns) => return self.define(head, columns, false).await.map(|_| String::new()),
            Parsed::Set(..) => return self.run(statement).await.map(|_| String::new()),
            Parsed::Query(query) if only_asks || query.emit.is_some() => {
                let mut planned = Planner::new(self).plan(&query, Mode::Follow).await?;
                let tables = self.tables(&planned, &query, query.emit.is_none())?;
                return Ok(format!("{tables}{};\n", query::translate(&mut planned, &query, None)?));
            }
            Parsed::Derive(head, query) => {
                let Some(writing) = self.derive(&head, &query).await? else {
                    return Ok(String::new());
                };
                self.name(head.name, writing.target.clone());
                writing
            }
            Parsed::Insert(insert) if !insert.has_values => self.insert(&insert).await?,
            _ => {
                refuse!("only queries, CREATE STREAM, CREATE TABLE and INSERT INTO ... SELECT can be printed for Flink")
            }
        };
        let Writing {
            mut planned,
            query,
            target,
            mapping,
            ..
        } = writing;
        let tables = self.tables(&planned, &query, false)?;
        let name = (1..)
            .map(|n| format!("{}_sink{}", target.topic, "_".repeat(n - 1)))
            .find(|name| self.in_flink.insert(name.clone()));
        let name = name.unwrap_or_default();
        let (definition, columns) = table::sink(self, &name, &target, mapping.key == From::Source)?;
        let select = query::translate(&mut planned, &query, Some((&mapping, &target, &columns)))?;
        Ok(format!(
            "{tables}{definition}INSERT INTO {}\n{select};\n",
            quoted(&name)
        ))
    }

    fn tables(&mut self, planned: &Planned, query: &Query, is_bounded: bool) -> Result<String> {
        let mut all = String::new();
        if self.in_flink.insert(String::new()) {
            all += "-- Flink needs flink-sql-connector-kafka in its lib directory, and for Avro flink-sql-avro-confluent-registry.\n";
            all += "SET 'table.local-time-zone' = 'UTC';\n\n";
        }
        // Flink reads the changes of a table only as a stream.
        let is_batch = is_bounded && planned.topics.values().all(|table| !table.layout.is_table);
        for (name, table) in &planned.topics {
            if !self.in_flink.insert(name.clone()) {
                all += &format!("DROP TEMPORARY TABLE {};\n", quoted(name));
            }
            all += &table::source(self, name, table, query, is_bounded)?;
        }
        Ok(all
            + &format!(
                "SET 'execution.runtime-mode' = '{}';\n",
                if is_batch { "batch" } else { "streaming" }
            ))
    }
}
