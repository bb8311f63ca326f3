//! `kt datagen`: records that fit a schema, for a topic or as JSON lines.

mod args;
mod inputs;
pub(crate) mod perf_values;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use kt_changes::writes::{self, Block, Outline, Test, TopicState, WriteGate, Writer};
use kt_client::producer::{self, Producer};
use kt_datagen::{Clock, Generator, Model, Options, Pace, Rule};
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Choice, Session, connect_deadline};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::shutdown;
use kt_frame::records::formats;
use kt_frame::records::reading::{self, Clients};
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, count};
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::{self, Formats};
use kt_schemas::record::Dialect;
use kt_schemas::value::Value;
use serde_json::json;

use self::args::Args;
use self::inputs::{Inputs, Models};
use crate::errors::failed;

pub(crate) static COMMAND: Command = Command {
    name: "datagen",
    about: "Generate test data from a schema or a sample",
    purpose: Purpose::Records,
    shapes: &[&RECORDS, &WRITTEN],
    examples: &[
        (
            r#"kt datagen --sample '{"id":1,"email":"a@b.org","total":9.99}' -n 3"#,
            "Print records that resemble a sample",
        ),
        (
            r#"kt datagen payments --sample '{"order":1}' --set order=keys:orders -n 100"#,
            "Write records that join with another topic",
        ),
        (
            "kt datagen TOPIC --rate 100 --keys 1000 --skew 1",
            "Keep writing records of the topic's schema, with hot keys",
        ),
        (
            "kt datagen TOPIC --avsc FILE -n 1000 --seed 7 --late 5%",
            "Write the same records each time, some of them late",
        ),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

static RECORDS: Shape = Shape {
    action: "--print",
    columns: &[
        table::any("key", "the key, null with --keys 0"),
        table::any("value", "the value, null for a tombstone"),
        table::number("timestamp", "in ms since 1970; only with --start-time or --late"),
        table::list("headers", "key and value of each header; only with --header"),
    ],
};

static WRITTEN: Shape = Shape {
    action: "--topic",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("records", "how many were written"),
        table::duration("time_ms", "how long that took"),
    ],
};

struct Request {
    /// The topic whose schemas are the default. It gets the records unless they are printed.
    topic: Option<String>,
    prints: bool,
    /// Whether printed records have their timestamps.
    prints_timestamps: bool,
    sample: Option<Value>,
    formats: Formats,
    options: Options,
    /// Records per second.
    rate: Option<f64>,
}

impl Request {
    /// Whether the records have other timestamps than the time at which they are written.
    fn is_history(&self) -> bool {
        matches!(
            self.options.clock,
            Clock::Steps {
                sets_timestamps: true,
                ..
            }
        )
    }
}

impl Verb for Args {
    type Request = Request;

    const JQ_FORMAT: Format = Format::Jsonl;

    fn request(self, _: &Ui) -> CliResult<Request> {
        self.into_request()
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let choice = session.choose(ui)?.also_reading(|key| key == "partitioner");
        let inputs = Inputs::find(&request, choice.props())?;
        let models = inputs.models(false)?;

        let mut options = request.options.clone();
        let clients = open_cluster(ui, session, &choice, &request, &mut options).await?;

        let mut generator =
            Generator::new(models.key.clone(), models.value.clone(), options.clone()).map_err(failed)?;
        generator.notes().try_for_each(|note| ui.print_err(note))?;

        let target = request.topic.as_deref().filter(|_| !request.prints);
        let Some((topic, clients)) = target.map(Arc::<str>::from).zip(clients) else {
            return print(ui, &request, &models, generator).await;
        };

        if !writes::may_create_topics(choice.props()) {
            reading::ensure_exists(&clients.props, &topic, None).await?;
        }

        let creation_timeout = Some(connect_deadline::limit(&ui.common, &clients.props)?);
        let writer = Writer {
            creation_timeout,
            test: Some(Test {
                is_own: kt_perf::payloads::is_generated,
                is_unstructured: false,
                has_keys: options.keys != Some(0),
            }),
            ..Writer::default()
        };
        let mut gate = WriteGate::new(&clients.admin, &topic, writer, ui.consent());
        if request.sample.is_some() {
            format::look_for_subjects(formats::setup(&request.formats, choice.props()), &mut gate);
        }

        let mut first = first_records(&request, generator.clone())?;
        let admission = gate.admit(&mut first).await?;

        let settings = producer::Options {
            creates_topics: creation_timeout,
            follows_recreated: options.count.is_none(),
            ..producer::Options::default()
        };
        let producer = admission
            .start_producer(&clients.admin, settings)
            .await
            .map_err(kt_datagen::Error::from)
            .map_err(failed)?;
        producer
            .destination(&topic, None)
            .await
            .map_err(kt_datagen::Error::from)
            .map_err(failed)?;

        if gate.is_topic_missing() {
            gate.after_sending(first, TopicState::Created);
        }
        for note in gate.take_notes() {
            ui.print_err(&note.line())?;
        }

        // Schemas are registered only now that everything else has been checked.
        if request.formats.has_files() {
            let Models { key, value } = inputs.models(true)?;
            generator = Generator::new(key, value, options).map_err(failed)?;
        }
        write(ui, producer, &topic, generator, request.options.count, request.rate).await
    }
}

/// The records that a copy of the generator makes first.
fn first_records(request: &Request, mut generator: Generator) -> CliResult<Block> {
    const CHECKED_RECORDS: u64 = 200;

    let mut block = Block::default();
    for _ in 0..request.options.count.unwrap_or(u64::MAX).min(CHECKED_RECORDS) {
        let made = generator.make().map_err(failed)?;

        block.push_placed(Outline {
            key: made.key,
            value: made.value.unwrap_or_default(),
            timestamp: request.is_history().then_some(made.timestamp),
            ..Outline::default()
        });
    }
    Ok(block)
}

/// Connects if the records go to a topic, or if a rule takes its values from one. Replaces such rules with the values.
async fn open_cluster(
    ui: &Ui,
    session: &Session,
    choice: &Choice,
    request: &Request,
    options: &mut Options,
) -> CliResult<Option<Clients>> {
    let of_headers = options.headers.iter_mut().map(|header| &mut header.setting);
    let settings: Vec<_> = options.settings.iter_mut().chain(of_headers).collect();

    let reads_keys = settings.iter().any(|setting| matches!(setting.rule, Rule::KeysOf(_)));
    if request.prints && !reads_keys {
        return Ok(None);
    }
    let clients = Clients::open(ui, session, choice.clone(), Access::change_if(!request.prints)).await?;

    for setting in settings {
        if let Rule::KeysOf(topic) = &setting.rule {
            let keys = inputs::keys_of(ui, &request.formats, &clients, topic).await;
            setting.rule = Rule::Choice(keys.map_err(|e| setting.error(e.plain_text())).map_err(failed)?);
        }
    }
    Ok(Some(clients))
}

async fn write(
    ui: &mut Ui,
    mut producer: Producer,
    topic: &Arc<str>,
    generator: Generator,
    total: Option<u64>,
    rate: Option<f64>,
) -> CliResult {
    let start = Instant::now();
    let bar = ui.progress(Work::Items("records", total));

    let written = Arc::new(AtomicU64::new(0));
    let counter = written.clone();
    let so_far = move || {
        format!(
            "the cluster has acknowledged {} records",
            counter.load(Ordering::Relaxed)
        )
    };
    shutdown::report_progress(so_far.clone());

    let note = |records| bar.set(written.fetch_add(records, Ordering::Relaxed) + records);
    let end = kt_datagen::write(generator, &mut producer, topic, Pace::new(total, rate), note).await;
    drop(bar);
    end.map_err(|e| CliError::failed(format!("{e}; {}", so_far())))?;

    let records = written.load(Ordering::Relaxed);
    if !ui.wants_data() {
        return Ok(writeln!(
            ui.out(),
            "wrote {} to {topic}",
            count(records as usize, "record")
        )?);
    }

    let row = json!({"topic": &**topic, "records": records, "time_ms": start.elapsed().as_millis() as u64});
    Sheet::of(&WRITTEN, [row]).print(ui)
}

async fn print(ui: &mut Ui, request: &Request, models: &Models, mut generator: Generator) -> CliResult {
    ui.stop_at_closed_pipe();

    if ui.format() == Format::Csv {
        return Err(CliError::usage("records are printed as json or jsonl"));
    }

    let is_readable = request
        .formats
        .is_readable
        .unwrap_or(ui.out_is_for_people() && !ui.wants_data());
    let dialect = if is_readable { Dialect::Readable } else { Dialect::Exact };
    let is_array = ui.format() == Format::Json;
    let json = |model: &Model, bytes: Option<&[u8]>| {
        bytes.map_or_else(|| Ok("null".to_owned()), |bytes| model.json(bytes, dialect))
    };

    let mut pace = Pace::new(request.options.count, request.rate);
    let mut line = String::new();
    while let due @ 1.. = pace.due().await {
        for _ in 0..due {
            let made = generator.make().map_err(failed)?;
            line.clear();
            if is_array {
                line.push_str(if pace.made == 0 { "[\n" } else { ",\n" });
            }
            line.extend([
                r#"{"key":"#,
                &json(&models.key, made.key).map_err(failed)?,
                r#","value":"#,
                &json(&models.value, made.value).map_err(failed)?,
            ]);
            if request.prints_timestamps {
                line += &format!(r#","timestamp":{}"#, made.time_ms);
            }
            if made.headers().next().is_some() {
                let headers = made
                    .headers()
                    .map(|(name, value)| json!({"key": name, "value": String::from_utf8_lossy(value)}));
                line += &format!(r#","headers":{}"#, headers.collect::<serde_json::Value>());
            }
            line.push_str(if is_array { "}" } else { "}\n" });
            ui.out().write_all(line.as_bytes())?;
            pace.made += 1;
        }
        ui.flush()?;
        tokio::task::yield_now().await;
    }
    if is_array {
        writeln!(ui.out(), "{}", if pace.made == 0 { "[]" } else { "\n]" })?;
    }
    Ok(())
}
