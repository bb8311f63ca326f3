//! Sends lines as records, for `kt produce`, `kt console-producer` and `kafka-console-producer.sh`.
//!
//! [`kt_lines::producer`] parses and sends the lines. This module sets it up from a [`Produce`], shows the progress, and
//! says what has failed.

pub(crate) mod args;
pub(crate) mod command;
pub(crate) mod csv_args;
mod editor;
mod input;
pub(crate) mod line_syntax;
pub mod produce;
pub(crate) mod receipts;
mod report;
pub mod script;
mod session;
mod stall_watch;
mod tombstones;
pub(crate) mod tuning;
pub(crate) mod tuning_args;

use std::io::IsTerminal;
use std::path::PathBuf;
use std::sync::Arc;

use kt_changes::writes::{self, WriteGate};
use kt_client::props::Properties;
use kt_common::harm::Harm;
use kt_frame::args::flags;
use kt_frame::cluster::{self, Access, Choice, Target};
use kt_frame::process::shutdown::ShutdownSignal;
use kt_frame::records::{formats, reading};
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::{self, Format, Formats, Setup, Writer};
use kt_lines::producer::{Csv, Fixed, Interrupt, LineReader, Parser, Sender, Settings, Splitting};
use tokio::sync::Notify;

use self::receipts::Receipts;
use self::report::Feedback;
use self::session::Session;
use self::tuning::{Profile, Tuning, Workload};

/// The class of Kafka's line reader.
pub const LINE_READER: &str = "org.apache.kafka.tools.LineMessageReader";

/// A request to send the lines of an input.
#[derive(Debug)]
pub(crate) struct Produce {
    pub topic: String,
    pub feed: Feed,
    /// The most records per second.
    pub rate: Option<f64>,
    pub syntax: Syntax,
    pub tuning: Tuning,
    pub delivery: Delivery,
    /// Whether each record is acknowledged before the next is sent.
    pub is_sync: bool,
    /// Whether to print where each record was written. A person who types the lines always sees that.
    pub prints_receipts: bool,
    pub behavior: Behavior,
}

/// Where the input comes from.
#[derive(Debug)]
pub(crate) enum Feed {
    Stdin,
    File(PathBuf),
    /// Each is one record.
    Files(Vec<PathBuf>),
    /// There is no input. The fixed key gets its tombstones.
    Tombstones {
        /// Whether it is a success if no record has the key.
        if_exists: bool,
    },
}

impl Feed {
    /// Whether people type the lines. Otherwise they come from a file or a pipe.
    pub fn is_typed(&self) -> bool {
        matches!(self, Self::Stdin) && std::io::stdin().is_terminal()
    }
}

/// How a line becomes a record.
#[derive(Debug)]
pub(crate) struct Syntax {
    reader: LineReader,
    pub reader_props: Properties,
    /// The format of the line reader, if that is one of Confluent's.
    confluent: Option<Format>,
    pub formats: Formats,
    pub splitting: Splitting,
    /// Whether each line is a whole record in JSON. The line reader is not used then.
    pub is_json: bool,
    /// Whether the producer chooses the partition even if a line of JSON names one.
    pub ignores_partitions: bool,
    pub fixed: Fixed,
    /// Whether the user has said that each line is a record, whatever the input looks like.
    pub confirms_lines: bool,
    /// What mistakes in the reader's properties would do.
    pub harms: Vec<Harm>,
}

/// What happens to the other records if one fails.
#[derive(Debug)]
pub(crate) enum Delivery {
    /// They are sent.
    Independent,
    /// None is visible, because all are in one transaction.
    Atomic,
    /// Its partition stops, and the lines that are left are saved in a file.
    SaveFailedLines {
        path: PathBuf,
        /// Is notified if the cluster cannot be reached at all. The lines are saved then, too.
        unreachable: Arc<Notify>,
    },
}

/// The ways in which Kafka's script and `kt` write differently.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Behavior {
    /// Whether lines end and are decoded as in Java, and a blank line that a schema refuses is an error.
    reads_like_java: bool,
    /// Whether failures are summarized by their cause, and an early end says how many records were sent. Kafka logs each
    /// failed record.
    accounts_for_records: bool,
    /// Whether the topic is checked, and `allow.auto.create.topics` is obeyed. Java's producer does neither.
    checks_target: bool,
}

impl Behavior {
    pub const KAFKA: Self = Self {
        reads_like_java: true,
        accounts_for_records: false,
        checks_target: false,
    };

    pub const KT: Self = Self {
        reads_like_java: false,
        accounts_for_records: true,
        checks_target: true,
    };
}

impl Syntax {
    /// Lines as a line reader with these properties splits them.
    pub fn new(ui: &Ui, reader_props: Properties, confluent: Option<Format>) -> CliResult<Self> {
        flags::check(ui, &reader_props)?;

        let reader = LineReader::new(&reader_props)
            .map_err(|why| report::exception(ui, "org.apache.kafka.common.KafkaException", why))?;

        Ok(Self {
            reader,
            reader_props,
            confluent,
            formats: Formats::default(),
            splitting: Splitting::Lines,
            is_json: false,
            ignores_partitions: false,
            fixed: Fixed::default(),
            confirms_lines: false,
            harms: Vec::new(),
        })
    }

    fn may_have_keys(&self) -> bool {
        let flag = self.reader_props.get("parse.key");
        let parses_keys = flag.is_some_and(|flag| flag.eq_ignore_ascii_case("true"));

        parses_keys || self.is_json || self.fixed.key.is_some() || self.fixed.key_field.is_some()
    }

    /// Prepares for the lines that the rows of CSV become. People write their values as Avro's readable JSON does.
    pub fn read_rows_of(&mut self, csv: &Csv) -> CliResult {
        csv.configure_reader(&mut self.reader_props);
        self.reader = LineReader::new(&self.reader_props).map_err(CliError::usage)?;

        self.formats.is_readable.get_or_insert(true);
        Ok(())
    }
}

pub(crate) async fn connect_and_run(
    ui: &mut Ui,
    session: &cluster::Session,
    mut choice: Choice,
    request: Produce,
) -> CliResult {
    if let Delivery::SaveFailedLines { unreachable, .. } = &request.delivery {
        choice = choice.notifying_if_unreachable(unreachable.clone());
    }

    let choice = choice.also_reading(|key| request.tuning.reads(key));
    let target = choice.limiting_all_waits().open(ui, session, Access::Change)?;
    run(ui, &target, request).await
}

pub(crate) async fn run(ui: &mut Ui, target: &Target, request: Produce) -> CliResult {
    let is_typed = request.feed.is_typed();
    let props = request.tuning.producer_props(target, &request.delivery, is_typed)?;

    if matches!(request.feed, Feed::Tombstones { .. }) {
        reading::ensure_exists(&props, &request.topic, request.syntax.fixed.partition).await?;
    } else if request.behavior.checks_target && !writes::may_create_topics(&props) {
        reading::ensure_exists(&props, &request.topic, None).await?;
    }

    let mut syntax = request.syntax;
    let setup = Setup {
        own: &syntax.reader_props,
        confluent: syntax.confluent,
        is_script: request.behavior.reads_like_java,
        is_for_people: is_typed && !syntax.is_json,
        ..formats::setup(&syntax.formats, &props)
    };

    let mut gate = None;
    if request.behavior.checks_target {
        let saves_failures = matches!(request.delivery, Delivery::SaveFailedLines { .. });
        let writer = writes::Writer {
            saves_failures,
            expects_keys: syntax.may_have_keys(),
            prefetches_producer_id: request.tuning.profile == Profile::RealNetworks && is_only_idempotent(&props),
            ..writes::Writer::default()
        };
        let gate = gate.insert(WriteGate::of_client(
            &props,
            target.gate(),
            &request.topic,
            writer,
            ui.consent(),
        ));

        format::look_for_subjects(setup, gate);
        gate.permit(line_syntax::misplaced_properties(target, &syntax))?;
        gate.permit(syntax.harms.iter().cloned())?;

        // A schema would be registered under the wrong name. On a terminal, the reader of lines would take the answer.
        let may_register = syntax.formats.has_files() || syntax.confluent.is_some();
        if (may_register || is_typed) && !saves_failures {
            gate.admit_topic().await?;
        }
    }

    let writer = if syntax.is_json {
        Writer::for_import(setup, &request.topic)?
    } else {
        Writer::new(setup, &request.topic)?
    };
    for warning in writer.warnings() {
        ui.print_err(warning)?;
    }

    if let Splitting::Csv(csv) = &mut syntax.splitting {
        csv.fields = writer.value_fields();
    }

    let settings = Settings {
        topic: request.topic.clone(),
        partition: syntax.fixed.partition,
        is_sync: request.is_sync,
        holds_back: matches!(request.delivery, Delivery::SaveFailedLines { .. }),
        remembers_failed_lookup: request.behavior.accounts_for_records,
        interrupt: Interrupt(ShutdownSignal::flag()),
    };

    let workload = Workload {
        is_typed,
        is_atomic: matches!(request.delivery, Delivery::Atomic),
        sets_timestamps: syntax.is_json || syntax.fixed.timestamp.is_some(),
    };
    let mut engine = request.tuning.engine(target, &props, &settings, workload)?;

    let mut erasure = None;
    if let Feed::Tombstones { if_exists } = request.feed
        && let Some(gate) = &mut gate
    {
        let planned = tombstones::plan(ui, gate, &request.topic, &syntax.fixed, &writer).await?;
        if let Some(miss) = planned.miss() {
            return tombstones::report_miss(ui, &miss, if_exists);
        }

        syntax.fixed.tombstone_partitions.clone_from(&planned.partitions);
        erasure = Some(planned);
    }

    let is_by_lines = syntax.splitting == Splitting::Lines;
    let is_interactive = is_typed && is_by_lines && ui.out_is_for_people() && !settings.holds_back;
    let prints_receipts = is_interactive || request.prints_receipts;
    if prints_receipts {
        engine.keep_receipts();
    }

    let checks_format = request.behavior.checks_target && !syntax.is_json && !syntax.confirms_lines && !is_typed;
    let session = Session {
        feed: request.feed,
        rate: request.rate,
        sender: Sender::new(engine, gate, &props, settings),
        props: &props,
        delivery: request.delivery,
        feedback: Feedback {
            behavior: request.behavior,
            is_interactive,
            receipts: Receipts::new(request.topic, prints_receipts),
        },
        splitting: syntax.splitting.clone(),
        dialogue: None,
        numbers_bad_lines: syntax.is_json || syntax.formats.has_any() || syntax.fixed.key_field.is_some(),
    };
    let parser = Parser {
        reader: syntax.reader,
        writer,
        fixed: syntax.fixed,
        is_json: syntax.is_json,
        ignores_partitions: syntax.ignores_partitions,
        checks_format,
        splitting: syntax.splitting,
        skips_blank_lines: !request.behavior.reads_like_java,
    };
    session.run(ui, parser).await?;

    match &erasure {
        Some(erasure) => tombstones::report(ui, erasure),
        None => Ok(()),
    }
}

/// Whether the producer needs a producer id, but none for transactions.
fn is_only_idempotent(props: &Properties) -> bool {
    let effective = kt_client::config_def::effective(props).unwrap_or_default();
    let flag = effective.get("enable.idempotence");

    flag.is_none_or(|flag| flag.eq_ignore_ascii_case("true"))
        && matches!(effective.get("acks"), None | Some("-1" | "all"))
        && !effective.contains_key("transactional.id")
}
