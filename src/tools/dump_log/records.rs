//! Prints the records of segments with the printer of `kt consume`: as a table, or with `--format`.

use std::collections::HashSet;
use std::path::PathBuf;

use kt_client::props::Properties;
use kt_dump_log::{Error, Options, Remark, Shown};
use kt_frame::ui::count;
use kt_frame::{CliError, CliResult, Ui};
use kt_records::Record;

use crate::console_consumer::printer::{PrintError, Printer, Printing};

/// How to print records like a consumer.
#[derive(Debug)]
pub(crate) struct RecordStyle {
    pub printing: Printing,
    /// The client properties that name the schema registry.
    pub props: Properties,
}

pub(super) struct RecordPrinter {
    printer: Printer,
    /// A table labels the records that no consumer gets. A format string cannot, so it leaves them out.
    is_table: bool,
    shows_control_records: bool,
    printed: u64,
    uncommitted: usize,
    deleted: usize,
    damaged: usize,
}

impl RecordPrinter {
    /// Also sets the `options` to pass each record to this printer.
    pub fn new(ui: &mut Ui, style: RecordStyle, options: &mut Options, paths: &[PathBuf]) -> CliResult<Self> {
        let RecordStyle { mut printing, props } = style;
        let decoder = options.decoder.clone().map_err(CliError::failed)?;

        let topics: HashSet<_> = paths.iter().map(|path| kt_dump_log::partition_at(path).topic).collect();
        printing.shows_topic = topics.len() > 1;
        printing.suggests_registry = !decoder.changes_text();

        let is_table = printing.template.is_none();
        let mut printer = Printer::new(ui, printing, &props)?;
        if decoder.changes_text() {
            printer.selection.decoders.push(Box::new(decoder));
        }

        options.passes_records = true;
        options.deep = true;

        Ok(Self {
            printer,
            is_table,
            shows_control_records: is_table && !options.skip_record_metadata,
            printed: 0,
            uncommitted: 0,
            deleted: 0,
            damaged: 0,
        })
    }

    /// Returns whether the record was printed.
    pub fn print(&mut self, ui: &mut Ui, shown: &Shown) -> Result<bool, Error> {
        let printed = shown.record.with(|record| self.print_record(ui, &record, shown.remark));

        match printed {
            Ok(is_printed) => {
                self.printed += u64::from(is_printed);
                Ok(is_printed)
            }
            Err(PrintError::Data(why) | PrintError::Query(why)) => Err(Error::failed(why)),
            Err(PrintError::Fatal(CliError::Io(e))) => Err(Error::Output(e)),
            Err(PrintError::Fatal(e)) => Err(Error::failed(e.plain_text())),
        }
    }

    fn print_record(&mut self, ui: &mut Ui, record: &Record<'_>, remark: Option<Remark>) -> Result<bool, PrintError> {
        let (label, left_out) = match remark {
            None => return self.printer.print(ui, record),
            Some(Remark::Control { name, producer_id }) => return self.print_control(ui, record, name, producer_id),
            Some(Remark::BadChecksum) => ("bad checksum", &mut self.damaged),
            Some(Remark::Uncommitted) => ("uncommitted", &mut self.uncommitted),
            Some(Remark::Deleted) => ("deleted", &mut self.deleted),
        };

        if !self.is_table {
            *left_out += 1;
            return Ok(false);
        }

        self.printer.label_next(label);
        self.printer.print(ui, record)
    }

    fn print_control(
        &mut self,
        ui: &mut Ui,
        record: &Record<'_>,
        name: &str,
        producer_id: i64,
    ) -> Result<bool, PrintError> {
        if !self.shows_control_records {
            return Ok(false);
        }

        let label = match producer_id {
            0.. => format!("{name} of producer {producer_id}"),
            _ => name.to_owned(),
        };

        let printed = self.printer.print_label(ui, &record.received, &label);
        printed.map(|()| true).map_err(|e| PrintError::Fatal(e.into()))
    }

    pub fn has_printed(&self) -> bool {
        self.printed > 0
    }

    pub fn report_left_out(&self, ui: &mut Ui) -> CliResult {
        let kinds = [
            (self.uncommitted, "uncommitted record", "--salvage --uncommitted"),
            (self.deleted, "deleted record", "--salvage --deleted"),
            (self.damaged, "damaged record", "-o kafka, in place of --format,"),
        ];

        for (records, kind, options) in kinds {
            if records > 0 {
                ui.print_err(&format!("Left out {}. {options} prints them.", count(records, kind)))?;
            }
        }
        Ok(())
    }
}
