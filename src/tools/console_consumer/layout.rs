//! Chooses how records look, and writes them so.

use std::borrow::Cow;

use kt_client::props::Properties;
use kt_frame::ui::Format;
use kt_frame::ui::table::csv_cell;
use kt_frame::{CliResult, Ui};
use kt_records::decode::windowed::{Configured, Unusable};
use kt_records::{Record, Selection};
use parking_lot::Mutex;

use super::coordinator::Coordinator;
use super::formatter::{DEFAULT_FORMATTER, DefaultFormatter, FormatError, Received};
use super::printer::{Formatter, Printing};
use super::safe_text;
use super::template::Template;
use super::terminal::{Screen, TerminalFormatter};

pub(super) enum Layout {
    Default(DefaultFormatter),
    Coordinator(Coordinator),
    NoOp,
    Terminal(Mutex<TerminalFormatter>),
    Template(Template),
    Json,
    JsonLines,
    Csv,
}

impl Layout {
    pub fn choose(ui: &mut Ui, printing: &Printing, props: &Properties) -> CliResult<Self> {
        Ok(match (ui.format(), printing.formatter) {
            (_, Some(Formatter::NoOp)) => Self::NoOp,
            (Format::Json, _) => Self::Json,
            (Format::Jsonl, _) => Self::JsonLines,
            (Format::Csv, _) => Self::Csv,
            (Format::Table, _) if !chooses_columns(ui, printing, props) => {
                Self::Terminal(Mutex::new(TerminalFormatter::new(Screen {
                    colour: ui.out_has_colour(),
                    width: ui.screen_width(),
                    topics: printing.shows_topic,
                })))
            }
            (Format::Kafka | Format::Table, Some(Formatter::Coordinator(c))) => Self::Coordinator(c),
            (Format::Kafka | Format::Table, class) => {
                let mut formatter = default_formatter(ui, props)?;
                formatter.is_confluent =
                    printing.deserializes_like_kafka && matches!(class, Some(Formatter::Confluent(_)));
                Self::Default(formatter)
            }
        })
    }

    /// Whether the text of a record depends on those before it, and not only on being the first.
    pub fn has_state(&self) -> bool {
        matches!(self, Self::Terminal(_))
    }

    /// Whether the text has not all bytes of the record as they are.
    pub fn loses_bytes(&self, r: &Received<'_>) -> bool {
        let is_binary = |bytes| std::str::from_utf8(bytes).is_err();

        matches!(self, Self::Csv) && [r.key, r.value].into_iter().flatten().any(is_binary)
    }

    /// Writes `r`, which is `raw` after decoding.
    pub fn write(
        &self,
        raw: &Record<'_>,
        r: &Received<'_>,
        selection: &Selection,
        first: bool,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        match self {
            Self::Default(f) => f.write(r, out)?,
            Self::Coordinator(c) => c.write(&raw.received, out)?,
            Self::NoOp => {}
            Self::Terminal(t) => t.lock().write(r, out)?,
            Self::Template(t) => t.write(raw, r, out)?,
            Self::Json => {
                out.extend_from_slice(if first { b"[\n" } else { b",\n" });
                selection.export(raw, r, out);
            }
            Self::JsonLines => {
                selection.export(raw, r, out);
                out.push(b'\n');
            }
            Self::Csv => write_csv(r, first, out),
        }
        Ok(())
    }
}

/// Whether the options say what Kafka's formatter is to print, and not only how to read keys and values.
fn chooses_columns(ui: &Ui, printing: &Printing, props: &Properties) -> bool {
    const HOW_TO_READ: [&str; 6] = [
        "key.deserializer",
        "value.deserializer",
        "headers.deserializer",
        "schema.registry.",
        "basic.auth.",
        "bearer.auth.",
    ];
    let mut keys = props.iter().map(|(key, _)| key);
    (printing.formatter.is_some() && !ui.wants_data())
        || keys.any(|key| !HOW_TO_READ.iter().any(|start| key.starts_with(start)))
}

fn default_formatter(ui: &mut Ui, props: &Properties) -> CliResult<DefaultFormatter> {
    for name in ["key.deserializer", "value.deserializer", "headers.deserializer"] {
        let exception = match Configured::of(props, name) {
            Ok(_) => continue,
            Err(Unusable::UnknownClass(class)) => format!("java.lang.ClassNotFoundException: {class}"),
            Err(Unusable::Setting(text)) => format!("java.lang.IllegalArgumentException: {text}"),
        };
        let class = props.get(name).unwrap_or_default();
        let text = format!("Unable to instantiate a deserializer from {class}");
        ui.log_again(&text, DEFAULT_FORMATTER)?;
        ui.print_err(&ui.worded(exception.clone(), format!("{text}: {exception}")))?;
    }
    Ok(DefaultFormatter::new(props))
}

fn write_csv(r: &Received<'_>, header: bool, out: &mut Vec<u8>) {
    if header {
        out.extend_from_slice(b"topic,partition,offset,timestamp,key,value\n");
    }

    put_cell(out, Some(r.topic.as_bytes()));
    for number in [Some(r.partition.into()), Some(r.offset), r.timestamp.ms()] {
        out.push(b',');
        if let Some(number) = number {
            out.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
        }
    }
    for data in [r.key, r.value] {
        out.push(b',');
        put_cell(out, data);
    }
    out.push(b'\n');
}

/// A `csv::Writer` for each record would take longer than all the rest.
fn put_cell(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    let bytes = bytes.unwrap_or_default();
    let text = std::str::from_utf8(bytes).map_or_else(|_| safe_text::escape_invalid(bytes).into(), Cow::Borrowed);
    let cell = csv_cell(&text);

    if !cell.bytes().any(|byte| matches!(byte, b',' | b'"' | b'\r' | b'\n')) {
        return out.extend_from_slice(cell.as_bytes());
    }

    out.push(b'"');
    for byte in cell.bytes() {
        if byte == b'"' {
            out.push(b'"');
        }
        out.push(byte);
    }
    out.push(b'"');
}
