//! Decodes, filters and prints records.

use std::io::Write;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use kt_client::java_class;
use kt_client::props::Properties;
use kt_common::harm::Harm;
use kt_common::words::count;
use kt_frame::args::flags;
use kt_frame::records::formats;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::{self, Formats, Setup, Unspecified};
use kt_records::decode::windowed::Unusable;
use kt_records::decode::{Deserializers, plausible_schema_id};
use kt_records::jq::records::Failure;
use kt_records::jq::{Applied, Query};
use kt_records::{Decoder, FieldNames, Filter, OwnedRecord, Record, Selection, SelectionError, json};

use super::coordinator::Coordinator;
use super::drafts::{self, Draft, Drafts, Text};
use super::formatter::{FormatError, Received};
use super::json_text::Json;
use super::layout::Layout;
use super::template::Template;

/// How records are decoded, filtered and printed. `-o` is in the [`Ui`].
#[derive(Debug, Default)]
pub(crate) struct Printing {
    /// `None` if the user has not named one. A terminal then gets a table instead of Kafka's text.
    pub formatter: Option<Formatter>,
    /// The formatter's properties.
    pub props: Properties,
    /// It replaces the formatter's layout.
    pub template: Option<Template>,
    pub formats: Formats,
    pub filters: Vec<Filter>,
    /// Whether a table has a column for the topic.
    pub shows_topic: bool,
    /// Whether deserializers run inside Kafka's formatter. That one also deserializes the literal for null, and prints
    /// raw bytes if it cannot load a class.
    pub deserializes_like_kafka: bool,
    /// Whether to point out values that begin with a schema id, and are printed without being decoded.
    pub suggests_registry: bool,
    /// Whether JSON output embeds the values that are JSON themselves.
    pub embeds_json: bool,
}

/// A class that formats records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Formatter {
    Default,
    Logging,
    Confluent(format::Format),
    Coordinator(Coordinator),
    NoOp,
}

/// Why a record was not printed.
#[derive(Debug)]
pub enum PrintError {
    /// It cannot be decoded. Holds the message of Kafka's `SerializationException`.
    Data(String),
    /// The expression of `--jq` has failed on it.
    Query(String),
    /// A filter gave up, or writing failed.
    Fatal(CliError),
}

/// Prints records in the chosen layout.
pub struct Printer {
    pub selection: Selection,
    layout: Layout,
    started: bool,
    /// For the record that is being printed.
    buffer: Vec<u8>,
    /// For the records that come next.
    drafts: Drafts,
    /// Whether the user knows that CSV does not have all bytes as they are.
    has_warned: bool,
    has_warned_of_query: bool,
    /// How many records have had no result of `--jq`.
    without_result: usize,
    /// How many records were skipped because `--jq` has failed on them.
    skipped: usize,
    /// Whether `--jq` has run without an error on a record that has a value.
    has_query_judged: AtomicBool,
    /// The fields by which `--jq` selects records. Only a consumer that commits looks for them.
    selected_by: FieldNames,
    is_finished: bool,
    /// Whether to point out the next value that begins with a schema id.
    suggests_registry: bool,
    is_script: bool,
    embeds_json: bool,
}

impl Printing {
    /// Parses the value of `--format`.
    pub fn template(ui: &Ui, text: &str) -> CliResult<Template> {
        if ["json", "jsonl", "csv", "table"].contains(&text.to_ascii_lowercase().as_str()) {
            return Err(CliError::usage(format!(
                r"--format takes a template such as '%k %s\n'; write -o {text} instead"
            )));
        }

        Template::new(text, ui.out_is_terminal()).map_err(|why| CliError::usage(format!("--format: {why}")))
    }

    /// Drops the properties that Confluent's formatters do not have, or that only repeat their format.
    fn keep_confluents_props(&mut self) {
        for name in ["key.deserializer", "value.deserializer"] {
            if self
                .props
                .get(name)
                .is_some_and(|class| class.starts_with("io.confluent."))
            {
                self.props.remove(name);
            }
        }

        if self.deserializes_like_kafka {
            for name in ["value.deserializer", "print.value", "print.epoch", "print.delivery"] {
                self.props.remove(name);
            }
        }
    }

    /// The properties of a formatter: those of its file, then the deserializers, then `overrides`.
    pub fn formatter_props(file: Properties, deserializers: [Option<&str>; 2], overrides: &Properties) -> Properties {
        let mut props = file;

        for (key, class) in ["key.deserializer", "value.deserializer"]
            .into_iter()
            .zip(deserializers)
        {
            if let Some(class) = class.filter(|class| !class.is_empty()) {
                props.set(key, class);
            }
        }

        props.override_with(overrides);
        props
    }
}

impl Printer {
    /// `client` are the consumer's properties.
    ///
    /// # Errors
    /// A deserializer, a schema or a setting of the registry is unusable.
    pub fn new(ui: &mut Ui, mut printing: Printing, client: &Properties) -> CliResult<Self> {
        flags::check(ui, &printing.props)?;

        let formatter = printing.formatter.unwrap_or(Formatter::Default);
        if let Formatter::Confluent(_) = formatter {
            printing.keep_confluents_props();
        }

        let mut layout_props = printing.props.clone();
        let deserializers = if formatter.has_default_layout() && !printing.deserializes_like_kafka {
            Deserializers::take_from(&mut layout_props).map_err(unusable)?
        } else {
            None
        };
        let layout = match printing.template.take() {
            Some(template) => Layout::Template(template),
            None => Layout::choose(ui, &printing, &layout_props)?,
        };

        let mut decoders = Vec::from_iter(schema_decoder(ui, &printing, client)?);
        if let Some(deserializers) = deserializers {
            decoders.push(Box::new(deserializers));
        }
        // On its own, Kafka's layout also counts the records that it does not show.
        if let Formatter::Coordinator(coordinator) = formatter
            && !(matches!(layout, Layout::Coordinator(_)) && printing.filters.is_empty())
        {
            decoders.push(Box::new(coordinator));
        }

        // These two escape records themselves, and may add colours.
        if matches!(layout, Layout::Terminal(_) | Layout::Template(_)) {
            ui.allow_styles();
        }

        let is_undecoded = formatter.has_default_layout() && decoders.is_empty();
        Ok(Self {
            suggests_registry: is_undecoded && printing.suggests_registry,
            selection: Selection {
                decoders,
                filters: printing.filters,
            },
            layout,
            started: false,
            buffer: Vec::new(),
            drafts: Drafts::default(),
            has_warned: false,
            has_warned_of_query: false,
            without_result: 0,
            skipped: 0,
            has_query_judged: AtomicBool::new(false),
            selected_by: FieldNames::default(),
            is_finished: false,
            is_script: printing.deserializes_like_kafka,
            embeds_json: printing.embeds_json,
        })
    }

    /// Whether drafts save more time than they take.
    pub fn wants_drafts(&self, ui: &Ui) -> bool {
        match ui.query() {
            _ if !self.selection.always_ends() => false,
            Some(query) => query.always_ends() && matches!(self.layout, Layout::JsonLines),
            None if self.layout.has_state() || *drafts::THREADS == 1 => false,
            None => self.selection.is_costly() || self.embeds_json,
        }
    }

    /// Whether `--jq` skips so many records that drafts pay also beyond the last record that `-n` allows. A decoder or a
    /// filter could warn of those.
    pub fn drafts_beyond_limit(&self) -> bool {
        let Selection { decoders, filters } = &self.selection;

        self.without_result >= drafts::MIN_RECORDS && decoders.is_empty() && filters.is_empty()
    }

    /// Formats the records that [`Self::print`] gets next.
    pub fn look_ahead(&mut self, ui: &Ui, records: &[OwnedRecord]) {
        let query = ui.query().map(AsRef::as_ref);
        let printer = &*self;
        let mut line = Vec::new();

        let drafter = move |record: &Record<'_>, text: &mut Text| {
            let mut is_shown = Some(false);

            let is_usual = printer.selection.apply_ahead(&record.received, &mut |r| {
                is_shown = printer.draft(record, r, query, &mut line, text);
            });
            if is_usual { is_shown } else { None }
        };
        self.drafts = Drafts::of(records, drafter);
    }

    /// Like [`Self::write`], and applies `--jq`. Returns whether there is output, or `None` if there is an error or a
    /// warning. `line` is a buffer.
    fn draft(
        &self,
        raw: &Record<'_>,
        r: &Received<'_>,
        query: Option<&Query>,
        line: &mut Vec<u8>,
        text: &mut Text,
    ) -> Option<bool> {
        if !self.has_warned && self.layout.loses_bytes(r) {
            return None;
        }
        if let Some(query) = query {
            let applied = self.apply_query(raw, r, query, line, text).ok()?;
            return (self.has_warned_of_query || applied.warning.is_none()).then_some(applied.has_result);
        }

        line.clear();
        self.write(raw, r, false, line).ok()?;
        text.write_all(line).ok().map(|()| true)
    }

    /// Writes the results of `--jq` for `r`, which is `raw` after decoding. `line` is a buffer.
    fn apply_query(
        &self,
        raw: &Record<'_>,
        r: &Received<'_>,
        query: &Query,
        line: &mut Vec<u8>,
        out: &mut dyn Write,
    ) -> Result<Applied, Failure> {
        let embedded = self.embeds_json.then(|| with_embedded_value(r));
        let r = embedded.as_ref().unwrap_or(r);

        self.look_for_selected_fields(raw, r, line);

        let applied = query.apply_to_fields(r, out).unwrap_or_else(|| {
            line.clear();
            self.selection.export(raw, r, line);
            query.apply(line, out)
        })?;

        // Any field of a tombstone is null, so a wrong expression works on it.
        if r.value.is_some() && !self.has_query_judged.load(Relaxed) {
            self.has_query_judged.store(true, Relaxed);
        }
        Ok(applied)
    }

    /// Makes [`Self::unmatched_field`] check the fields of `--jq` too.
    pub fn watch_query(&mut self, query: &Query) {
        self.selected_by = FieldNames::of_selections(query.expression());
    }

    /// `r` is `raw` after decoding, and `line` is a buffer.
    fn look_for_selected_fields(&self, raw: &Record<'_>, r: &Received<'_>, line: &mut Vec<u8>) {
        if self.selected_by.first_unseen().is_some() {
            line.clear();
            self.selection.export(raw, r, line);
            self.selected_by.look_in(line);
        }
    }

    /// Shows a record to the filters and to `--jq`, without printing it.
    pub fn look_for_fields(&self, record: &Record<'_>) {
        let mut look = |r: &Received<'_>| self.look_for_selected_fields(record, r, &mut Vec::new());

        // Only their knowledge of the fields matters.
        let _ = self.selection.evaluate(&record.received);
        self.selection.apply_ahead(&record.received, &mut look);
    }

    /// The harm of committing by a filter or a `select()` with a field that was in none of the records so far.
    pub fn unmatched_field(&self) -> Option<Harm> {
        let of_filters = Filter::unmatched_field(&self.selection.filters);

        if of_filters.is_none() && self.has_query_judged.load(Relaxed) {
            return self.selected_by.unmatched_field();
        }
        of_filters
    }

    /// Fails if `--jq` has failed on every record so far. The mistake is then more likely in the expression.
    pub fn ensure_query_judged(&self) -> CliResult {
        if self.skipped > 0 && !self.has_query_judged.load(Relaxed) {
            return Err(CliError::failed(
                "--jq has failed on every record, so none of them counts as read; correct the expression",
            ));
        }
        Ok(())
    }

    /// Writes `r`, which is `raw` after decoding.
    fn write(&self, raw: &Record<'_>, r: &Received<'_>, first: bool, out: &mut Vec<u8>) -> Result<(), FormatError> {
        let embedded = self.embeds_json.then(|| with_embedded_value(r));
        let r = embedded.as_ref().unwrap_or(r);

        self.layout.write(raw, r, &self.selection, first, out)
    }

    /// Prints a record if it passes the filters. Returns whether it did.
    ///
    /// # Errors
    /// See [`PrintError`].
    pub fn print(&mut self, ui: &mut Ui, record: &Record<'_>) -> Result<bool, PrintError> {
        if self.suggests_registry
            && let Some(id) = record.received.value.and_then(plausible_schema_id)
        {
            self.suggests_registry = false;
            ui.print_err(&format!(
                "these records seem to carry the schema id {id}; to decode them, add --value-format auto, and \
                 --schema-registry URL if no registry is set"
            ))
            .map_err(PrintError::Fatal)?;
        }

        self.warn_of_query(ui).map_err(PrintError::Fatal)?;

        match self.drafts.next() {
            Draft::Hidden => {
                self.without_result += 1;
                return print_warnings(ui, &self.selection)
                    .map(|()| false)
                    .map_err(PrintError::Fatal);
            }
            // The first record may have a heading.
            Draft::Shown(text) if self.started => {
                print_warnings(ui, &self.selection).map_err(PrintError::Fatal)?;

                let written = ui.out_after_query().write_all(text);
                return written.map(|()| true).map_err(|e| PrintError::Fatal(e.into()));
            }
            Draft::Shown(_) | Draft::Missing => {}
        }

        if ui.query().is_some() && matches!(self.layout, Layout::JsonLines) {
            return self.print_results(ui, record);
        }

        let mut buffer = std::mem::take(&mut self.buffer);
        buffer.clear();

        let mut written = None;
        let mut has_binary_cell = false;
        let selected = self.selection.apply(&record.received, &mut |r| {
            has_binary_cell = self.layout.loses_bytes(r);
            written = Some(self.write(record, r, !self.started, &mut buffer));
        });
        self.buffer = buffer;
        self.started |= written.is_some();

        self.show(ui, has_binary_cell).map_err(PrintError::Fatal)?;
        selected.map_err(|e| self.unselected(e))?;

        match written {
            Some(Err(FormatError::Data(why))) => Err(PrintError::Data(why)),
            Some(Err(FormatError::Io(e))) => Err(PrintError::Fatal(e.into())),
            written => Ok(written.is_some()),
        }
    }

    /// Prints the results of `--jq` for a record, as they come. Returns whether there was one.
    fn print_results(&mut self, ui: &mut Ui, record: &Record<'_>) -> Result<bool, PrintError> {
        let mut line = std::mem::take(&mut self.buffer);
        let mut warned = Ok(());
        let mut applied = Ok(Applied::default());

        let selected = self.selection.apply(&record.received, &mut |r| {
            warned = print_warnings(ui, &self.selection);

            if let Some((query, out)) = ui.query_with_out() {
                applied = self
                    .apply_query(record, r, query, &mut line, out)
                    .inspect(|applied| query.keep(applied));
            }
        });
        self.buffer = line;
        self.started = true;

        warned.map_err(PrintError::Fatal)?;
        print_warnings(ui, &self.selection).map_err(PrintError::Fatal)?;
        selected.map_err(|e| self.unselected(e))?;

        match applied {
            Ok(Applied { has_result, .. }) => {
                self.without_result += usize::from(!has_result);
                Ok(has_result)
            }
            Err(Failure::Output(e)) => Err(PrintError::Fatal(e.into())),
            Err(failure) => Err(PrintError::Query(explain_jq(&failure.to_string(), &record.received))),
        }
    }

    /// Counts a record on which `--jq` has failed. Only the first error is shown, because they tend to be alike.
    pub fn count_skipped(&mut self, ui: &mut Ui, error: &str) -> CliResult {
        self.skipped += 1;

        if self.skipped == 1 {
            ui.print_err(&format!("warning: {error}"))?;
        }
        Ok(())
    }

    fn unselected(&self, error: SelectionError) -> PrintError {
        match error {
            SelectionError::Undecodable(why) if !self.has_lost_registry() => PrintError::Data(why),
            SelectionError::Undecodable(why) | SelectionError::Undecided(why) => {
                PrintError::Fatal(CliError::failed(why))
            }
        }
    }

    /// In a table, puts a label before the value of the next record.
    pub fn label_next(&mut self, label: &'static str) {
        if let Layout::Terminal(table) = &mut self.layout {
            table.get_mut().label_next(label);
        }
    }

    /// In a table, prints the row of a record with a label in place of its key and value.
    ///
    /// # Errors
    /// A failed write.
    pub fn print_label(&mut self, ui: &mut Ui, record: &Received<'_>, label: &str) -> std::io::Result<()> {
        match &mut self.layout {
            Layout::Terminal(table) => table.get_mut().write_label(record, label, ui.out()),
            _ => Ok(()),
        }
    }

    fn has_lost_registry(&self) -> bool {
        !self.is_script
            && self
                .selection
                .decoders
                .iter()
                .any(|decoder| decoder.has_lost_registry())
    }

    /// Writes the buffer, after the warnings about it.
    fn show(&mut self, ui: &mut Ui, has_binary_cell: bool) -> CliResult {
        print_warnings(ui, &self.selection)?;
        if has_binary_cell && !std::mem::replace(&mut self.has_warned, true) {
            ui.print_err(r"bytes that are not UTF-8 are written as \xHH; '-o jsonl' keeps records exactly")?;
        }

        Ok(ui.out().write_all(&self.buffer)?)
    }

    /// Whether nothing is printed before [`Self::finish`], because `--jq` gets all records as one array.
    pub fn holds_output(&self, ui: &Ui) -> bool {
        matches!(self.layout, Layout::Json) && ui.query().is_some()
    }

    fn warn_of_query(&mut self, ui: &mut Ui) -> CliResult {
        let warning = ui
            .query()
            .and_then(|query| query.warning())
            .filter(|_| !self.has_warned_of_query);
        let Some(warning) = warning.map(|warning| format!("warning: --jq: {warning}")) else {
            return Ok(());
        };

        self.has_warned_of_query = true;
        ui.print_err(&warning)
    }

    /// Ends the JSON array.
    pub fn finish(&mut self, ui: &mut Ui) -> CliResult {
        if std::mem::replace(&mut self.is_finished, true) {
            return Ok(());
        }

        match (&self.layout, self.started) {
            (Layout::Json, true) => writeln!(ui.out(), "\n]")?,
            (Layout::Json, false) => writeln!(ui.out(), "[]")?,
            _ => {}
        }

        self.warn_of_query(ui)?;
        if self.skipped > 0 {
            ui.print_err(&format!(
                "skipped {} on which --jq failed",
                count(self.skipped, "record")
            ))?;
        }

        Filter::notes(&self.selection.filters).try_for_each(|note| ui.print_err(&note))
    }
}

fn print_warnings(ui: &mut Ui, selection: &Selection) -> CliResult {
    let mut warnings = selection.decoders.iter().filter_map(|decoder| decoder.take_warning());

    warnings.try_for_each(|warning| ui.print_err(&warning))
}

fn with_embedded_value<'a>(record: &Received<'a>) -> Received<'a> {
    let mut embedded = record.clone();

    embedded.value_decoded.is_json |= record.value.is_some_and(json::is_embeddable);
    embedded
}

/// Adds the record to an error of `--jq`, and advice for the usual mistakes.
fn explain_jq(error: &str, record: &Received<'_>) -> String {
    const FIELD: &str = "--jq '.value | select(. != null) | fromjson | .FIELD'";

    let takes_string_for_json = ["Cannot index string", "Cannot iterate over string"]
        .iter()
        .any(|start| error.starts_with(start));

    let advice = match record.value {
        None if error.ends_with("only strings can be parsed") => {
            format!("\nit is a tombstone; leave those out with {FIELD}")
        }
        Some(value) if takes_string_for_json && Json::read(value).is_some() => {
            format!("\nwithout a schema or --embed-json, the value is a string; reach its fields with {FIELD}")
        }
        _ => String::new(),
    };

    let Received {
        topic,
        partition,
        offset,
        ..
    } = record;
    format!("--jq: {error} (at offset {offset} of {topic}-{partition}){advice}")
}

fn unusable(why: Unusable) -> CliError {
    const ADVICE: &str =
        "Use a deserializer of org.apache.kafka.common.serialization, or --key-format and --value-format.";
    CliError::failed(match why {
        Unusable::UnknownClass(class) => java_class::cannot_run(&class, ADVICE),
        Unusable::Setting(text) => format!("{text}, with --formatter-property"),
    })
}

fn schema_decoder(ui: &Ui, printing: &Printing, client: &Properties) -> CliResult<Option<Box<dyn Decoder>>> {
    let confluent = match printing.formatter {
        Some(Formatter::Confluent(format)) => Some(format),
        _ => None,
    };
    let setup = Setup {
        own: &printing.props,
        confluent,
        is_script: printing.deserializes_like_kafka,
        is_for_people: ui.out_is_for_people() && !ui.wants_data(),
        ..formats::setup(&printing.formats, client)
    };

    // A pipe gets the bytes as they are, because another program may expect them so.
    let unspecified = match printing.formatter {
        None | Some(Formatter::Default) if ui.out_is_for_people() => Unspecified::Detect,
        _ => Unspecified::AsIs,
    };
    formats::decoder(ui, setup, unspecified)
}

impl Formatter {
    /// Finds a formatter by its full Java class name.
    pub fn by_class(class: &str) -> CliResult<Self> {
        let formatter = match class.strip_prefix("org.apache.kafka.tools.consumer.") {
            Some("DefaultMessageFormatter") => Some(Self::Default),
            Some("LoggingMessageFormatter") => Some(Self::Logging),
            Some("NoOpMessageFormatter") => Some(Self::NoOp),
            Some(_) => Coordinator::by_class(class).map(Self::Coordinator),
            None => format::Format::of_formatter(class).map(Self::Confluent),
        };

        formatter.ok_or_else(|| {
            let advice = "Print records with --formatter-property, --format or -o jsonl.";
            CliError::usage_with_help(class).with_plain_message(java_class::cannot_run(class, advice))
        })
    }

    fn has_default_layout(self) -> bool {
        matches!(self, Self::Default | Self::Logging | Self::Confluent(_))
    }
}
