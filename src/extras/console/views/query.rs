//! A query in SQL, and its first rows. It only reads, and sees no file of this machine.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_apply::connect::stored::HideSecrets;
use kt_common::command::Command;
use kt_common::words::count;
use kt_records::path::Part;
use kt_records::{Decoder, Received, Selection};
use kt_schemas::framing::{KEY_HEADER, VALUE_HEADER};
use kt_sql::{Access, Answer, Heading, Options, Session};
use maud::{Html, html};
use parking_lot::Mutex;

use crate::page::{Failure, Page};
use crate::parts::{self, Tone, bytes, form};
use crate::team::mask::steps_below;
use crate::team::quotes::{HideTraces, is_error_name};
use crate::team::rights::{Right, Rights};
use crate::visit::Visit;

const MAX_ROWS: usize = 1000;
const MAX_JSON_BYTES: usize = 32 << 20;
const MEMORY_BYTES: usize = 64 << 20;
/// A query goes on if the browser leaves.
const TIME_LIMIT: Duration = Duration::from_secs(30);
const EXAMPLE: &str = "select * from orders where _timestamp > now() - interval '1 hour' limit 20";

#[derive(Debug, Default)]
struct Found {
    headings: Vec<Heading>,
    rows: Vec<Html>,
    json: Vec<String>,
    has_more: bool,
    warnings: Vec<String>,
}

/// What a query sees. A key or value with masks comes as masked JSON, whatever its format.
#[derive(Debug)]
struct Sight {
    rights: Rights,
    without_secrets: Selection,
    as_on_pages: Selection,
}

impl Access for Sight {
    fn may_read(&self, topic: &str) -> bool {
        self.rights.allow(Right::Read, topic)
    }

    fn is_masked(&self, topic: &str, part: Part) -> bool {
        self.rights
            .masks(topic)
            .iter()
            .any(|field| field.path_in(part).is_some())
    }

    fn hides(&self, topic: &str, part: Part, path: &[&str]) -> bool {
        if self.is_masked(topic, part) && path.iter().copied().any(is_error_name) {
            return true;
        }

        let mut masks = self
            .rights
            .masks(topic)
            .into_iter()
            .filter_map(|field| field.path_in(part));
        masks.any(|steps| path.iter().copied().fold(steps, steps_below).is_empty())
    }
}

impl Sight {
    /// Restores the bytes and the schema header of a part without masks, so that SQL decodes it as usual.
    fn restore_unmasked<'a>(&self, original: &Received<'a>, mut masked: Received<'a>) -> Received<'a> {
        for (part, header) in [(Part::Key, KEY_HEADER), (Part::Value, VALUE_HEADER)] {
            masked.headers.retain(|(name, _)| *name != header);
            if self.is_masked(original.topic, part) {
                continue;
            }

            masked
                .headers
                .extend(original.headers.iter().filter(|(name, _)| *name == header));
            match part {
                Part::Key => masked.key = original.key,
                Part::Value => masked.value = original.value,
            }
        }
        masked
    }
}

impl Decoder for Sight {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        let mut masking = Ok(());
        let hiding = self.without_secrets.apply(record, &mut |record| {
            if self.rights.masks(record.topic).is_empty() {
                return then(record);
            }
            masking = self.as_on_pages.apply(record, &mut |masked| {
                then(&self.restore_unmasked(record, masked.clone()))
            });
        });

        hiding.and(masking).map_err(|_| "it cannot be decoded".to_owned())
    }
}

impl From<kt_sql::Error> for Failure {
    fn from(e: kt_sql::Error) -> Self {
        // Not as a cluster that is away, because that page would run the query again each second.
        Self::invalid(e.to_string())
    }
}

/// `SHOW TABLES` lists what `CREATE TABLE` has defined. This page cannot define any, so its tables are the topics.
fn with_topics_as_tables(sql: &str) -> &str {
    let words = sql.trim_end().trim_end_matches(';').split_whitespace();

    if words.map(str::to_lowercase).eq(["show", "tables"]) {
        "show topics"
    } else {
        sql
    }
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let sql = visit.params.get("sql").map(with_topics_as_tables);
    let began = Instant::now();
    let too_long = |_| {
        Err(Failure::invalid(format!(
            "The query has not ended within {TIME_LIMIT:?}. The command below has no limit."
        )))
    };
    let found = match sql {
        Some(sql) => Some(
            tokio::time::timeout(TIME_LIMIT, ask(visit, sql))
                .await
                .unwrap_or_else(too_long),
        ),
        None => None,
    };
    if visit.wants_json() {
        let found = found.ok_or_else(|| Failure::invalid("The address lacks the field 'sql'."))??;
        return Ok(Page {
            json: Some(format!("[{}]", found.json.join(","))),
            ..Page::new("Query", html! {})
        });
    }
    let body = html! {
        form.query data-submit-keys {
            (form::area("sql", "SQL", "Every topic is a table. Ctrl and Enter runs it.", visit.params.exact("sql")))
            div.actions {
                button.primary data-busy="Running" { "Run" }
                (form::check(visit, "skip_bad", "Skip records that cannot be decoded"))
            }
        }
        @match &found {
            None => (parts::empty("Query a topic", html! {
                a href=(visit.url("query", &[("sql", &"show topics")])) { "List the topics" } ", or try " code { (EXAMPLE) } "."
            })),
            Some(Err(failure)) => (parts::notice(Tone::Bad, &failure.text)),
            Some(Ok(found)) => (table(found, began.elapsed())),
        }
    };
    let mut page = Page::new("Query", body);
    if let (Some(sql), Some(found)) = (sql, found) {
        // Browsers send every line break as CR LF.
        let sql = sql.replace("\r\n", "\n");
        let command = Command::new(if visit.params.get("skip_bad").is_some() {
            "sql --skip-bad"
        } else {
            "sql"
        });
        page = page.command(visit.here(visit.with_registry(command.word(sql))));
        (page.status, page.has_json) = (
            found.as_ref().map_or_else(|failure| failure.status, |_| page.status),
            found.is_ok(),
        );
    }
    Ok(page)
}

async fn ask(visit: &Visit, sql: &str) -> Result<Found, Failure> {
    let Ok([statement]) = <[_; 1]>::try_from(kt_sql::parse(sql)?) else {
        return Err(Failure::invalid("This page takes one statement."));
    };
    if !statement.only_asks() {
        return Err(Failure::invalid(
            "This page runs only read-only queries that end. The command below also follows topics, and writes topics and files.",
        ));
    }
    let _turn = super::records::turn(visit).await?;
    let (mut props, told) = (visit.cluster.consumer_props(), Arc::new(Mutex::new(Vec::new())));
    props.set_default("fetch.max.bytes", "4194304");
    let warnings = told.clone();
    let sight = Arc::new(Sight {
        rights: visit.rights.clone(),
        without_secrets: Selection {
            decoders: vec![Box::new(HideSecrets), Box::new(HideTraces(visit.rights.clone()))],
            filters: Vec::new(),
        },
        as_on_pages: Selection {
            decoders: super::records::decoders::of(visit)?,
            filters: Vec::new(),
        },
    });
    let mut session = Session::new(Options {
        memory_bytes: MEMORY_BYTES,
        skips_bad: visit.params.get("skip_bad").is_some(),
        uses_files: false,
        mask: Some(sight.clone()),
        ..Options::new(props, move |line| {
            warnings.lock().push(line.trim_start_matches("warning: ").to_owned())
        })
    })?;
    session.restrict(sight);
    let mut found = Found::default();
    if let Answer::Rows(mut rows) = session.run(statement).await? {
        found.headings = rows.headings().to_vec();
        while !found.has_more
            && let Some(page) = rows.next().await?
        {
            found.add(page, visit.wants_json())?;
        }
    }
    found.warnings = std::mem::take(&mut told.lock());
    Ok(found)
}

impl Found {
    /// The page shows the first rows, but JSON is whole or fails.
    fn add(&mut self, page: kt_sql::Page, as_json: bool) -> Result<(), Failure> {
        if as_json {
            self.json.extend(page.json()?);
            let fits = self.json.iter().map(String::len).sum::<usize>() <= MAX_JSON_BYTES;
            return fits.then_some(()).ok_or_else(|| {
                Failure::invalid("these rows are too large for one response; add a LIMIT, or use kt sql")
            });
        }
        for row in page.first(MAX_ROWS + 1 - self.rows.len()).cells()? {
            self.has_more = self.rows.len() == MAX_ROWS;
            let cells = row.iter().zip(&self.headings);
            self.rows.extend((!self.has_more).then(|| html! {
                tr { @for (text, heading) in cells {
                    td.number[heading.is_number] {
                        @if let Some(text) = text { (bytes::brief(Some(text.as_bytes()))) } @else { span.dim { "NULL" } }
                    }
                } }
            }));
        }
        Ok(())
    }
}

fn table(found: &Found, took: Duration) -> Html {
    let headings =
        html! { @for heading in &found.headings { th.number[heading.is_number] scope="col" { (heading.name) } } };
    html! {
        @for warning in &found.warnings { (parts::notice(Tone::Warn, warning)) }
        @if found.rows.is_empty() { (parts::empty("No rows", "The query has found nothing.")) } @else {
            p.hint role="status" {
                @if found.has_more { "The first " (parts::amount(MAX_ROWS)) " rows. The command below prints all." }
                @else { (count(found.rows.len(), "row")) " in " (took.as_millis()) " ms" }
            }
            div.result { (parts::table_with("Rows", headings, html! { @for row in &found.rows { (row) } })) }
        }
    }
}
