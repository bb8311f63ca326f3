//! The reports of Kafka's tool. Their columns are fixed by the first sample.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kt_frame::{CliError, CliResult, Parsed, Ui};
use kt_java::date_format::JavaDateFormat;
use kt_jmx::{Client, Error, ObjectName, Value};

use super::jvms::Jvm;
use super::query::{Declared, Matches, Query, Reading, not_found, undecodable};
use super::{is_enabled, opt, retry};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    Original,
    Properties,
    Csv,
    Tsv,
}

struct Report<'a> {
    options: &'a Parsed,
    layout: Layout,
    date_format: Option<JavaDateFormat>,
}

#[derive(Default)]
struct Sample {
    /// By `MBEAN:ATTRIBUTE`.
    values: BTreeMap<String, Value>,
    /// A message for each attribute that could not be decoded.
    failures: Vec<String>,
}

pub async fn run(ui: &mut Ui, options: &Parsed, jvm: &Jvm) -> CliResult {
    let report = Report::of(ui, options)?;

    let mut client = retry::connect(ui, jvm).await?;
    let result = report.poll(ui, &mut client).await;
    client.close().await;
    result
}

impl<'a> Report<'a> {
    fn of(ui: &Ui, options: &'a Parsed) -> CliResult<Self> {
        // Kafka's tool refuses a repeated --attributes before it connects, but a malformed name only afterwards.
        options.value(opt::ATTRIBUTES)?;

        let date_format = options.value(opt::DATE_FORMAT)?.map(JavaDateFormat::new);
        let layout = match options
            .value(opt::REPORT_FORMAT)?
            .unwrap_or_default()
            .to_lowercase()
            .as_str()
        {
            "properties" => Layout::Properties,
            "csv" => Layout::Csv,
            "tsv" => Layout::Tsv,
            "original" => Layout::Original,
            _ if ui.dialect().keeps_quirks() => Layout::Original,
            _ => {
                return Err(CliError::usage(
                    "--report-format must be original, properties, csv or tsv; for JSON, use -o json",
                ));
            }
        };

        Ok(Self {
            options,
            layout,
            date_format: date_format.transpose().map_err(CliError::failed)?,
        })
    }

    async fn poll(&self, ui: &mut Ui, client: &mut Client) -> CliResult {
        let query = Query::of(self.options)?;
        if self.options.has(opt::WAIT) && retry::can_wait(&query)? {
            retry::wait_for_mbeans(ui, client, &query).await?;
        }

        let Matches { mbeans, unmatched } = query.find(client).await.map_err(|e| failure(ui, &e))?;
        if ui.dialect().has_safeguards()
            && let Some(name) = unmatched.first()
        {
            return Err(CliError::failed(not_found(name)));
        }

        let mut declared = Declared::new();
        let mut started = Instant::now();
        let mut sample = Sample::read(client, &query, &mbeans, &mut declared)
            .await
            .map_err(|e| failure(ui, &e))?;
        let expected = expected_attributes(ui, &query, &mbeans, &sample)?;

        let columns: Vec<String> = sample.values.keys().cloned().collect();
        if self.layout == Layout::Original && sample.attributes() == expected {
            let headings: Vec<_> = columns.iter().map(|column| format!(",\"{column}\"")).collect();
            writeln!(ui.out(), "\"time\"{}", headings.concat())?;
        }

        loop {
            if sample.attributes() == expected {
                self.print(ui, &columns, &sample)?;
            } else {
                ui.note("a report was skipped, because the attributes of an MBean have changed")?;
            }
            for message in &sample.failures {
                ui.print_err(message)?;
            }
            ui.flush()?;

            let Some(interval) = interval(ui, self.options)? else {
                return if sample.failures.is_empty() {
                    Ok(())
                } else {
                    Err(CliError::reported())
                };
            };
            tokio::time::sleep(interval.saturating_sub(started.elapsed())).await;

            started = Instant::now();
            sample = Sample::read(client, &query, &mbeans, &mut declared)
                .await
                .map_err(|e| failure(ui, &e))?;
        }
    }

    fn print(&self, ui: &mut Ui, columns: &[String], sample: &Sample) -> CliResult {
        let now = chrono::Local::now();
        let time = match &self.date_format {
            Some(format) => Value::Text(format.format(&now)),
            None => Value::Integer(now.timestamp_millis()),
        };

        let cells = columns
            .iter()
            .map(|column| (column.as_str(), sample.values.get(column).unwrap_or(&Value::Null)));
        let mut row = Vec::new();

        for (column, value) in [("time", &time)].into_iter().chain(cells) {
            match self.layout {
                Layout::Properties => writeln!(ui.out(), "{column}={value}")?,
                Layout::Csv => writeln!(ui.out(), "{column},\"{value}\"")?,
                Layout::Tsv => writeln!(ui.out(), "{column}\t{value}")?,
                // Kafka's tool drops a null, which shifts the values after it to the wrong columns.
                Layout::Original if *value == Value::Null && ui.dialect().keeps_quirks() => {}
                Layout::Original => row.push(value.to_string()),
            }
        }

        if self.layout == Layout::Original {
            writeln!(ui.out(), "{}", row.join(","))?;
        }
        Ok(())
    }
}

impl Sample {
    async fn read(
        client: &mut Client,
        query: &Query,
        mbeans: &[ObjectName],
        declared: &mut Declared,
    ) -> Result<Self, Error> {
        let mut sample = Self::default();

        for Reading { mbean, attributes, .. } in query.read(client, mbeans, declared).await? {
            for attribute in attributes? {
                match attribute.value {
                    Ok(value) => drop(sample.values.insert(format!("{mbean}:{}", attribute.name), value)),
                    Err(e) => sample.failures.push(undecodable(&mbean, &attribute.name, &e)),
                }
            }
        }
        Ok(sample)
    }

    fn attributes(&self) -> usize {
        self.values.len() + self.failures.len()
    }
}

/// The time between reports, or `None` for only one.
pub fn interval(ui: &Ui, options: &Parsed) -> CliResult<Option<Duration>> {
    let millis = options.parsed::<i32>(opt::INTERVAL)?.unwrap_or_default();
    if is_enabled(ui, options, opt::ONE_TIME) {
        return Ok(None);
    }

    Ok(u64::try_from(millis).ok().map(Duration::from_millis))
}

/// How many attributes a sample must have to be printed. Without a pattern, every MBean must have all named ones.
fn expected_attributes(ui: &Ui, query: &Query, mbeans: &[ObjectName], first: &Sample) -> CliResult<usize> {
    let has_no_named_attribute = query.has_pattern() && query.attributes.is_some() && first.attributes() == 0;
    if mbeans.is_empty() || has_no_named_attribute {
        let names: Vec<_> = query.names.iter().map(ObjectName::as_str).collect();
        return Err(CliError::failed(format!(
            "No matched attributes for the queried objects [{}].",
            names.join(", ")
        )));
    }

    let expected = match &query.attributes {
        Some(attributes) if !query.has_pattern() => attributes.len() * mbeans.len(),
        _ => first.attributes(),
    };
    if expected != first.attributes() && !ui.dialect().keeps_quirks() {
        return Err(CliError::failed(
            "not every MBean has all of --attributes; -o table shows those that exist",
        ));
    }
    Ok(expected)
}

fn failure(ui: &Ui, error: &Error) -> CliError {
    let kafkas = match error {
        Error::Remote(e) | Error::Authentication(_, e) => format!("{}\n{}: {}", e.message, e.class, e.message),
        other => retry::java_message(other),
    };
    CliError::failed(ui.worded(kafkas, error.to_string()))
}
