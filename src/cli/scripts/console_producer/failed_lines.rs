//! `--failed-lines`: saves the input lines whose records were not acknowledged.
//!
//! A pipe cannot be read twice, and a record may fail minutes after its line was read. So the input is copied to a
//! temporary file, from which the lines are picked at the end.

use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use kt_formats::text::Block;

use crate::{CliError, CliResult};

/// Writes the copy of the input.
pub(super) struct Spool(BufWriter<File>);

impl Spool {
    pub fn append(&mut self, block: &Block) -> CliResult {
        let written = block.lines().try_for_each(|line| writeln!(self.0, "{line}"));
        let flushed = written.and_then(|()| self.0.flush());
        flushed.map_err(|e| CliError::failed(format!("--failed-lines: cannot keep a copy of the input: {e}")))
    }
}

pub(super) struct FailedLines {
    pub path: PathBuf,
    spooled: File,
}

impl FailedLines {
    pub fn create(path: &Path) -> CliResult<(Self, Spool)> {
        // The file may be the input of a retry, or hold the only copy of an earlier run's lines.
        if path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0) {
            return Err(CliError::failed(format!(
                "--failed-lines: {} is not empty; name another file, or delete it",
                path.display()
            )));
        }

        // This only tests the path. If the command is cut short, an empty file would claim that nothing has failed.
        if !path.exists() {
            let tested = File::create_new(path)
                .map(drop)
                .and_then(|()| std::fs::remove_file(path));
            tested.with_context(|| path.display().to_string())?;
        }

        let spool = tempfile::NamedTempFile::new().context("--failed-lines: cannot create a temporary file")?;
        let failed_lines = Self {
            path: path.to_owned(),
            spooled: spool.reopen()?,
        };

        // This deletes the file's name, so that nothing is left behind after a signal.
        Ok((failed_lines, Spool(BufWriter::new(spool.into_file()))))
    }

    /// Saves the lines with these numbers, which are in ascending order.
    pub fn save(&self, numbers: impl Iterator<Item = u64>) -> CliResult {
        Ok(self.copy(numbers).with_context(|| self.path.display().to_string())?)
    }

    fn copy(&self, numbers: impl Iterator<Item = u64>) -> io::Result<()> {
        let mut input = BufReader::new(&self.spooled);
        let mut output = BufWriter::new(File::create(&self.path)?);
        let mut line = Vec::new();
        let mut lines_read = 0;

        for number in numbers {
            while lines_read < number {
                line.clear();
                input.read_until(b'\n', &mut line)?;
                lines_read += 1;
            }
            output.write_all(&line)?;
        }

        output.flush()
    }
}
