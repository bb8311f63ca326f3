//! Chooses how to print records.

use std::io::{self, Write};

use super::coordinator::Coordinator;
use super::formatter::{DefaultFormatter, FormatError, Received};
use super::options::{self, opt};
use super::safe_text;
use super::template::Template;
use super::terminal::{Screen, TerminalFormatter};
use crate::json_record;
use crate::record_format;
use crate::ui::Format;
use crate::{CliError, CliResult, Invocation, Parsed, Ui};
use kt_client::java_class;
use kt_client::props::Properties;

enum Layout {
    Default(DefaultFormatter),
    Coordinator(Coordinator),
    NoOp,
    Terminal(TerminalFormatter),
    Template(Template),
    Json,
    JsonLines,
    Csv,
}

/// Prints records in the chosen layout.
pub struct Printer {
    layout: Layout,
    /// Whether to escape what could control a terminal. Layouts made for terminals do it themselves.
    escapes: bool,
    started: bool,
}

impl Printer {
    /// `props` are the formatter's.
    ///
    /// # Errors
    /// Invalid options, or an unknown formatter.
    pub fn new(ui: &mut Ui, opts: &Parsed, props: &Properties) -> CliResult<Self> {
        let layout = Layout::choose(ui, opts, props)?;
        let is_terminal = ui.invocation == Invocation::Kt && ui.out_is_terminal();
        Ok(Self {
            escapes: is_terminal && !matches!(layout, Layout::Terminal(_) | Layout::Template(_)),
            layout,
            started: false,
        })
    }

    /// # Errors
    /// Data that cannot be printed, or a failed write.
    pub fn print(&mut self, ui: &mut Ui, r: &Received<'_>) -> Result<(), FormatError> {
        let first = !std::mem::replace(&mut self.started, true);
        if !self.escapes {
            return self.layout.write(r, first, ui.out());
        }
        let mut bytes = Vec::new();
        let written = self.layout.write(r, first, &mut bytes);
        ui.out().write_all(safe_text::escape(&bytes).as_bytes())?;
        written
    }

    /// Ends the JSON array.
    pub fn finish(&mut self, ui: &mut Ui) -> CliResult {
        match (&self.layout, self.started) {
            (Layout::Json, true) => writeln!(ui.out(), "\n]")?,
            (Layout::Json, false) => writeln!(ui.out(), "[]")?,
            _ => {}
        }
        Ok(())
    }
}

impl Layout {
    fn choose(ui: &mut Ui, opts: &Parsed, props: &Properties) -> CliResult<Self> {
        if let Some(text) = opts.value(opt::FORMAT)? {
            let template = Template::new(text, default_formatter(ui, props)?, ui.out_is_terminal());
            return Ok(Self::Template(
                template.map_err(|e| CliError::usage(format!("--format: {e}")))?,
            ));
        }
        match ui.format() {
            Format::Json => return Ok(Self::Json),
            Format::Jsonl => return Ok(Self::JsonLines),
            Format::Csv => return Ok(Self::Csv),
            Format::Table if !chooses_columns(opts, props) => {
                let screen = Screen {
                    colour: ui.out_has_colour(),
                    width: ui.screen_width(),
                    topics: !opts.has(opt::TOPIC),
                };
                return Ok(Self::Terminal(TerminalFormatter::new(
                    default_formatter(ui, props)?,
                    screen,
                )));
            }
            Format::Kafka | Format::Table => {}
        }
        let class = opts.value(opt::FORMATTER)?.unwrap_or_default();
        match class.strip_prefix("org.apache.kafka.tools.consumer.") {
            Some("DefaultMessageFormatter" | "LoggingMessageFormatter") => {
                Ok(Self::Default(default_formatter(ui, props)?))
            }
            None if record_format::options::format_of_formatter(class).is_some() => {
                Ok(Self::Default(default_formatter(ui, props)?))
            }
            Some("NoOpMessageFormatter") => Ok(Self::NoOp),
            _ => match Coordinator::by_class(class) {
                Some(c) => Ok(Self::Coordinator(c)),
                None => {
                    let advice = "Print records with --formatter-property, --format or -o jsonl.";
                    Err(CliError::usage_with_help(class).with_plain_message(java_class::cannot_run(class, advice)))
                }
            },
        }
    }

    fn write(&mut self, r: &Received<'_>, first: bool, out: &mut dyn Write) -> Result<(), FormatError> {
        match self {
            Self::Default(f) => f.write(r, out),
            Self::Coordinator(c) => c.write(r, out),
            Self::NoOp => Ok(()),
            Self::Terminal(t) => t.write(r, out),
            Self::Template(t) => t.write(r, out),
            Self::Json => {
                let before = if first { "[\n" } else { ",\n" };
                Ok(write!(out, "{before}{}", json_record::to_json(r))?)
            }
            Self::JsonLines => Ok(writeln!(out, "{}", json_record::to_json(r))?),
            Self::Csv => Ok(write_csv(r, first, out)?),
        }
    }
}

/// Whether the options say what Kafka's formatter is to print, and not only how to read keys and values.
fn chooses_columns(opts: &Parsed, props: &Properties) -> bool {
    let mut keys = props.iter().map(|(key, _)| key);
    let says_how_to_read = |key: &str| {
        matches!(key, "key.deserializer" | "value.deserializer")
            || key.starts_with("schema.registry.")
            || key.starts_with("basic.auth.")
            || key.starts_with("bearer.auth.")
    };
    opts.has(opt::FORMATTER) || keys.any(|key| !says_how_to_read(key))
}

fn default_formatter(ui: &mut Ui, props: &Properties) -> CliResult<DefaultFormatter> {
    let formatter = DefaultFormatter::new(props);
    for unknown in &formatter.unknown_classes {
        let text = format!("Unable to instantiate a deserializer from {unknown}");
        if ui.invocation == Invocation::Kt {
            let advice =
                "Use a deserializer of org.apache.kafka.common.serialization, or --key-format and --value-format.";
            return Err(CliError::failed(java_class::cannot_run(unknown, advice)));
        }
        ui.log("ERROR", &text, options::DEFAULT_FORMATTER)?;
        ui.print_err(&format!("java.lang.ClassNotFoundException: {unknown}"))?;
    }
    Ok(formatter)
}

/// Writes a record as CSV. Bytes that are not UTF-8 are replaced.
fn write_csv(r: &Received<'_>, header: bool, out: &mut dyn Write) -> io::Result<()> {
    let mut w = csv::Writer::from_writer(Vec::new());
    if header {
        w.write_record(["topic", "partition", "offset", "timestamp", "key", "value"])?;
    }
    let text = |b: Option<&[u8]>| b.map(|b| String::from_utf8_lossy(b).into_owned()).unwrap_or_default();
    w.write_record([
        r.topic,
        &r.partition.to_string(),
        &r.offset.to_string(),
        &r.timestamp.ms().map(|ms| ms.to_string()).unwrap_or_default(),
        &text(r.key),
        &text(r.value),
    ])?;
    let bytes = w.into_inner().map_err(|e| io::Error::other(e.to_string()))?;
    out.write_all(&bytes)
}
