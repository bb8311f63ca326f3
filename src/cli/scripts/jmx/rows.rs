//! The tables and JSON of `kt jmx`: a row for each attribute. Each round finds the MBeans again.

use std::time::Duration;

use futures_util::future::join_all;
use kt_formats::printable;
use kt_jmx::{Client, ObjectName};
use kt_ops::broker_load::LoadError;
use serde_json::{Value, json};

use super::jvms::Jvm;
use super::query::{Query, undecodable};
use super::screen::Screen;
use super::{failed, opt, report, retry};
use crate::args::time::parse_duration;
use crate::ui::table::{self, Column, Shape, Sheet};
use crate::ui::{Format, live};
use crate::{CliError, CliResult, Parsed, Ui};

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

/// A JVM, and the session that the rounds share.
struct Source {
    jvm: Jvm,
    client: Option<Client>,
}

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
    query: Query,
    only_names: bool,
    is_table: bool,
}

pub async fn run(ui: &mut Ui, options: &Parsed, jvms: Vec<Jvm>) -> CliResult {
    options.forbid(opt::LIST, &[opt::ATTRIBUTES])?;
    let interval = interval(ui, options)?;
    if interval.is_some() && ui.format() == Format::Csv {
        return Err(CliError::usage("repeated reads do not support csv; use -o jsonl"));
    }

    let listing = Listing {
        query: Query::of(options)?,
        only_names: options.has(opt::LIST),
        is_table: matches!(ui.format(), Format::Table | Format::Kafka),
    };

    let mut sources: Vec<_> = jvms.into_iter().map(|jvm| Source { jvm, client: None }).collect();
    if options.has(opt::WAIT) {
        for source in &mut sources {
            let client = source.client().await.map_err(failed)?;
            retry::wait_for_mbeans(ui, client, &listing.query).await?;
        }
    }

    let result = listing.show(ui, &mut sources, interval).await;
    join_all(
        sources
            .into_iter()
            .filter_map(|source| source.client)
            .map(Client::close),
    )
    .await;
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

impl Source {
    async fn client(&mut self) -> Result<&mut Client, LoadError> {
        let client = match self.client.take() {
            Some(client) => client,
            None => self.jvm.connect().await?,
        };
        Ok(self.client.insert(client))
    }
}

impl Listing {
    async fn show(&self, ui: &mut Ui, sources: &mut [Source], interval: Option<Duration>) -> CliResult {
        let Some(interval) = interval else {
            let round = self.round(sources).await;
            self.print(ui, &round)?;
            return if round.problems.is_empty() {
                Ok(())
            } else {
                Err(CliError::reported())
            };
        };

        if self.is_table && ui.out_is_terminal() {
            let screen = Screen::new(ui.screen_width());
            return live::watch(ui, screen, interval, async || self.round(sources).await).await;
        }

        ui.disable_pager();
        loop {
            self.print(ui, &self.round(sources).await)?;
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

    async fn round(&self, sources: &mut [Source]) -> Round {
        let results = join_all(sources.iter_mut().map(|source| self.read(source))).await;
        let mut rows = Vec::new();
        let mut problems = Vec::new();

        for (source, result) in sources.iter().zip(results) {
            let found = result.unwrap_or_else(|e| Found {
                rows: Vec::new(),
                problems: vec![e.to_string()],
            });
            let prefix = source.jvm.broker.map(|id| format!("broker {id}: ")).unwrap_or_default();

            rows.extend(found.rows);
            problems.extend(
                found
                    .problems
                    .iter()
                    .map(|problem| format!("{prefix}{}", printable::line(problem))),
            );
        }
        if problems.is_empty() {
            problems = self.unmatched(&rows);
        }

        // The sort is stable, so that the brokers of one MBean follow each other in order.
        rows.sort_by(|a, b| a["mbean"].as_str().cmp(&b["mbean"].as_str()));
        let mut sheet = Sheet::of(if self.only_names { &NAMES } else { &ATTRIBUTES }, rows);

        if self.is_table {
            sheet.remove_column("timestamp");
            sheet.remove_column("error");
            if sources.iter().all(|source| source.jvm.broker.is_none()) {
                sheet.remove_column("broker");
            }
        }
        Round { sheet, problems }
    }

    /// What the command line names, but no JVM has. It is normal that only some brokers have an MBean.
    fn unmatched(&self, rows: &[Value]) -> Vec<String> {
        if rows.is_empty() {
            return vec!["no MBean or attribute matches; 'kt jmx --list' shows the MBeans".to_owned()];
        }

        let mut names: Vec<_> = rows.iter().filter_map(|row| row["mbean"].as_str()).collect();
        names.dedup();
        let found: Vec<_> = names
            .into_iter()
            .filter_map(|name| ObjectName::parse(name).ok())
            .collect();
        let mut problems: Vec<_> = self
            .query
            .missing(&found)
            .iter()
            .map(|name| format!("nothing was found for {name}"))
            .collect();

        for name in self.query.attributes.iter().flatten() {
            if rows.iter().all(|row| row["attribute"] != *name) {
                problems.push(format!("no MBean has a readable attribute {name}"));
            }
        }
        problems
    }

    async fn read(&self, source: &mut Source) -> Result<Found, LoadError> {
        let broker = source.jvm.broker;
        let client = source.client().await?;
        let timestamp = kt_java::lang::now_ms();
        let mut found = Found::default();

        for mbean in self.query.find(client).await? {
            if self.only_names {
                found.rows.push(json!({"broker": broker, "mbean": mbean.as_str()}));
                continue;
            }

            let attributes = match self.query.read(client, &mbean).await {
                // MBeans come and go with topics and connections.
                Err(e) if e.is_instance_not_found() => continue,
                Err(kt_jmx::Error::Remote(e)) => {
                    found.problems.push(format!("cannot read {mbean}: {e}"));
                    continue;
                }
                attributes => attributes?,
            };

            for attribute in attributes {
                let error = attribute.value.as_ref().err();
                found
                    .problems
                    .extend(error.map(|e| undecodable(&mbean, &attribute.name, e)));
                found.rows.push(json!({
                    "timestamp": timestamp,
                    "broker": broker,
                    "mbean": mbean.as_str(),
                    "attribute": attribute.name,
                    "value": attribute.value.as_ref().ok().map(kt_jmx::Value::to_json),
                    "error": error.map(ToString::to_string),
                }));
            }
        }
        Ok(found)
    }
}
