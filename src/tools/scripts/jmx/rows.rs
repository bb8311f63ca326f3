//! The tables and JSON of `kt jmx`: a row for each attribute. Each round finds the MBeans again.

use std::sync::Arc;
use std::time::{Duration, Instant};

use kt_formats::printable;
use kt_frame::args::time::parse_duration;
use kt_frame::ui::table::{self, Column, Shape, Sheet};
use kt_frame::ui::{Format, live};
use kt_frame::{CliError, CliResult, Parsed, Ui};
use serde_json::{Value, json};

use super::jvms::Jvms;
use super::query::{Query, Reading, not_found, undecodable};
use super::screen::Screen;
use super::sessions::{Response, Sessions, Snapshot};
use super::{opt, report, retry};

const BROKER: Column = table::number("broker", "id of the broker, null with --jmx-url");
const MBEAN: Column = table::text("mbean", "name of the MBean");

pub static ATTRIBUTES: Shape = Shape {
    action: "without --list",
    columns: &[
        table::number("timestamp", "when it was read, in milliseconds since 1970"),
        BROKER,
        MBEAN.above_if_narrow(),
        table::text("attribute", "name of the attribute"),
        table::any("value", "its value; composite data is an object, and NaN is a string"),
        table::text("error", "why the value could not be decoded"),
    ],
};

pub static NAMES: Shape = Shape {
    action: "--list",
    columns: &[BROKER, MBEAN],
};

#[derive(Default)]
struct Found {
    rows: Vec<Value>,
    problems: Vec<String>,
}

pub struct Round {
    pub sheet: Sheet,
    pub problems: Vec<String>,
}

struct Listing {
    query: Arc<Query>,
    waits: bool,
    is_table: bool,
}

pub async fn run(ui: &mut Ui, options: &Parsed, jvms: Jvms) -> CliResult {
    options.forbid(opt::LIST, &[opt::ATTRIBUTES])?;
    let interval = interval(ui, options)?;
    if interval.is_some() && ui.format() == Format::Csv {
        return Err(CliError::usage("repeated reads do not support csv; use -o jsonl"));
    }

    let query = Arc::new(Query::of(options)?);
    let listing = Listing {
        query: query.clone(),
        waits: options.has(opt::WAIT) && retry::can_wait(&query)?,
        is_table: matches!(ui.format(), Format::Table | Format::Kafka),
    };

    let mut sessions = Sessions::new(jvms, query, interval.is_some());
    let result = listing.show(ui, &mut sessions, interval).await;
    sessions.close().await;
    result
}

fn interval(ui: &Ui, options: &Parsed) -> CliResult<Option<Duration>> {
    options.forbid(opt::WATCH, &[opt::INTERVAL, opt::ONE_TIME])?;

    match options.value(opt::WATCH)? {
        Some(text) => parse_duration(text)
            .map(Some)
            .map_err(|e| CliError::usage(format!("--watch: {e}"))),
        None if options.has(opt::WATCH) || options.has(opt::INTERVAL) => report::interval(ui, options),
        None => Ok(None),
    }
}

impl Listing {
    async fn show(&self, ui: &mut Ui, sessions: &mut Sessions, interval: Option<Duration>) -> CliResult {
        if self.waits {
            self.wait_for_mbeans(ui, sessions).await?;
        }

        let Some(interval) = interval else {
            let round = self.round(sessions).await;
            self.print(ui, &round)?;
            return if round.problems.is_empty() {
                Ok(())
            } else {
                Err(CliError::reported())
            };
        };

        if self.is_table && ui.out_is_terminal() {
            let screen = Screen::new(ui.screen_width());
            return live::watch(ui, screen, interval, async || self.round(sessions).await).await;
        }

        ui.disable_pager();
        loop {
            self.print(ui, &self.round(sessions).await)?;
            ui.flush()?;
            tokio::time::sleep(interval).await;
        }
    }

    fn print(&self, ui: &mut Ui, round: &Round) -> CliResult {
        if !round.sheet.is_empty() || !self.is_table {
            round.sheet.print(ui)?;
        }
        round.problems.iter().try_for_each(|problem| ui.print_err(problem))
    }

    /// Waits until each name is in at least one JVM. For example, only controllers have a controller's MBeans.
    async fn wait_for_mbeans(&self, ui: &mut Ui, sessions: &mut Sessions) -> CliResult {
        let started = Instant::now();
        loop {
            let responses = sessions.round().await;
            if self.missing(&responses).is_empty() {
                return Ok(());
            }

            let have_all_failed = responses.iter().all(|response| matches!(response.result, Some(Err(_))));
            if have_all_failed || started.elapsed() >= retry::LIMIT {
                self.print(ui, &self.tabulate(&responses))?;
                return Err(CliError::reported());
            }
            tokio::time::sleep(retry::PAUSE).await;
        }
    }

    async fn round(&self, sessions: &mut Sessions) -> Round {
        self.tabulate(&sessions.round().await)
    }

    fn tabulate(&self, responses: &[Response]) -> Round {
        let mut rows = Vec::new();
        let mut problems = Vec::new();

        for Response { jvm, result } in responses {
            let state = if jvm.is_fenced { " (down)" } else { "" };
            let prefix = jvm.broker.map(|id| format!("broker {id}{state}: ")).unwrap_or_default();
            let mut report = |problem: &str| problems.push(format!("{prefix}{}", printable::line(problem)));

            match result {
                None => report("no response yet"),
                Some(Err(e)) => report(&e.to_string()),
                Some(Ok(snapshot)) => {
                    let found = self.rows_of(jvm.broker, snapshot);
                    rows.extend(found.rows);
                    found.problems.iter().for_each(|problem| report(problem));
                }
            }
        }
        if problems.is_empty() {
            problems = self.unmatched(responses, &rows);
        }

        // The sort is stable, so that the brokers of one MBean follow each other in order.
        rows.sort_by(|a, b| a["mbean"].as_str().cmp(&b["mbean"].as_str()));
        let mut sheet = Sheet::of(if self.query.only_names { &NAMES } else { &ATTRIBUTES }, rows);

        if self.is_table {
            sheet.remove_column("timestamp");
            sheet.remove_column("error");
            if responses.iter().all(|response| response.jvm.broker.is_none()) {
                sheet.remove_column("broker");
            }
        }
        Round { sheet, problems }
    }

    /// The names and patterns that match in no JVM. It is normal that only some brokers have an MBean.
    fn missing(&self, responses: &[Response]) -> Vec<String> {
        let mut names: Vec<_> = self.query.names.iter().map(ToString::to_string).collect();

        for response in responses {
            if let Some(Ok(snapshot)) = &response.result {
                names.retain(|name| snapshot.matches.unmatched.contains(name));
            }
        }
        names
    }

    /// What the command line names, but no JVM has.
    fn unmatched(&self, responses: &[Response], rows: &[Value]) -> Vec<String> {
        let mut problems: Vec<_> = self.missing(responses).iter().map(|name| not_found(name)).collect();
        if rows.is_empty() && !problems.is_empty() {
            return problems;
        }

        for name in self.query.attributes.iter().flatten() {
            if rows.iter().all(|row| row["attribute"] != *name) {
                problems.push(format!(
                    "no MBean has a readable attribute {name}; omit --attributes to see all"
                ));
            }
        }

        if rows.is_empty() && problems.is_empty() {
            problems.push("no MBean has a readable attribute".to_owned());
        }
        problems
    }

    fn rows_of(&self, broker: Option<i32>, snapshot: &Snapshot) -> Found {
        let mut found = Found::default();
        if self.query.only_names {
            for mbean in &snapshot.matches.mbeans {
                found.rows.push(json!({"broker": broker, "mbean": mbean.as_str()}));
            }
        }

        for Reading { mbean, attributes, .. } in &snapshot.readings {
            let attributes = match attributes {
                Ok(attributes) => attributes,
                // MBeans come and go with topics and connections.
                Err(e) if e.is_instance_not_found() => continue,
                Err(e) => {
                    found.problems.push(format!("cannot read {mbean}: {e}"));
                    continue;
                }
            };

            for attribute in attributes {
                let error = attribute.value.as_ref().err();
                found
                    .problems
                    .extend(error.map(|e| undecodable(mbean, &attribute.name, e)));
                found.rows.push(json!({
                    "timestamp": snapshot.timestamp,
                    "broker": broker,
                    "mbean": mbean.as_str(),
                    "attribute": attribute.name,
                    "value": attribute.value.as_ref().ok().map(kt_jmx::Value::to_json),
                    "error": error.map(ToString::to_string),
                }));
            }
        }
        found
    }
}
