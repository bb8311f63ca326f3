//! `FileStreamSinkConnector`: appends each value to a file as a line, as Java would print it.

use std::fs::File;
use std::io::{self, BufWriter, Write};

use kt_connect_plugins::config::{Importance, Key, Type};
use kt_connect_plugins::{ConfigDef, Error, Props, Record, Result};

use super::{Connector, Division, Kind, SinkTask};
use crate::error::io_error;

pub(super) static CONNECTOR: Connector = Connector {
    class: "org.apache.kafka.connect.file.FileStreamSinkConnector",
    task_class: "org.apache.kafka.connect.file.FileStreamSinkTask",
    definition,
    kind: Kind::Sink(start),
    division: Division::Fixed(|_, tasks_max| tasks_max),
    faults: |_| Vec::new(),
    is_exact: |_| None,
    check_offsets: |_, _| Ok(()),
};

/// Lines are written once there are this many bytes.
const WRITE_BYTES: usize = 256 << 10;

fn definition() -> ConfigDef {
    let about = "The file to append to. Without one, lines go to the worker's standard output.";
    ConfigDef::new([Key::new("file", Type::String, Importance::High, about)])
}

struct Task {
    name: String,
    out: Box<dyn Write>,
    lines: Vec<u8>,
}

fn start(props: &Props) -> Result<Box<dyn SinkTask>> {
    let config = definition().parse(props)?;
    let out: Box<dyn Write> = match config.text("file") {
        None => Box::new(BufWriter::new(io::stdout())),
        Some(name) => Box::new(File::options().create(true).append(true).open(name).map_err(|e| {
            let text = format!("Couldn't find or create file '{name}' for FileStreamSinkTask");
            Error::connect(text).caused_by(io_error(name, &e))
        })?),
    };
    let name = config.text("file").unwrap_or("standard output").to_owned();
    Ok(Box::new(Task {
        name,
        out,
        lines: Vec::new(),
    }))
}

impl Task {
    /// Writes only whole lines, so that those of several tasks do not mix.
    fn append(&mut self, records: &[Record]) -> io::Result<()> {
        for (n, record) in records.iter().enumerate() {
            writeln!(self.lines, "{}", record.value.value)?;
            if self.lines.len() >= WRITE_BYTES || n + 1 == records.len() {
                self.out.write_all(&self.lines)?;
                self.lines.clear();
            }
        }
        self.out.flush()
    }
}

impl SinkTask for Task {
    fn put(&mut self, records: &[Record]) -> Result<()> {
        self.append(records)
            .map_err(|e| Error::connect(format!("Cannot write to {}: {e}", self.name)))
    }
}
