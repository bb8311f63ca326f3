//! The lines of standard input or of `--file`.

use std::fs::File;
use std::io::Read;

use tokio::sync::mpsc;

use super::options::opt;
use crate::{CliError, CliResult, Parsed, Rules};
use anyhow::Context as _;
use kt_client::props::Properties;
use kt_formats::text::{Block, Lines, MAX_LINE_BYTES, Problem};

/// Maximum blocks of lines in the queue.
const QUEUED_BLOCKS: usize = 4;

pub(super) struct Input {
    lines: Lines<Box<dyn Read + Send>>,
    name: String,
    /// The size of the file.
    pub total_bytes: Option<u64>,
}

impl Input {
    /// Opens the input. A script reads it as Java does.
    pub fn open(rules: &Rules, opts: &Parsed, props: &Properties) -> CliResult<Self> {
        let (input, name, total_bytes): (Box<dyn Read + Send>, _, _) = match opts.value(opt::FILE)? {
            None => (Box::new(std::io::stdin()), "standard input", None),
            Some(path) => {
                let file = File::open(path).with_context(|| path.to_owned())?;
                let size = file.metadata().with_context(|| path.to_owned())?.len();
                (Box::new(file), path, Some(size))
            }
        };
        let lines = match rules.reads_like_java {
            true => Lines::as_in_java(input),
            false => Lines::new(input),
        };
        Ok(Self {
            lines: lines.with_limit(line_limit(props)),
            name: name.to_owned(),
            total_bytes,
        })
    }

    /// Reads on a separate thread, because reading from a terminal cannot be interrupted. Sends the lines that have
    /// arrived together, with the number of bytes read so far, and never holds one back to wait for more.
    pub fn spawn(mut self) -> mpsc::Receiver<CliResult<(Block, u64)>> {
        let (sender, receiver) = mpsc::channel(QUEUED_BLOCKS);
        std::thread::spawn(move || {
            loop {
                let (block, problem) = self.lines.next_block();
                let has_lines = block.lines().len() > 0;
                // Sending fails if the command has already ended, which is fine.
                let is_sent = has_lines && sender.blocking_send(Ok((block, self.lines.bytes_read()))).is_ok();
                if let Some(problem) = problem {
                    let _ = sender.blocking_send(Err(self.failed(&problem)));
                }
                if !is_sent {
                    return;
                }
            }
        });
        receiver
    }

    fn failed(&self, problem: &Problem) -> CliError {
        let advice = match problem {
            Problem::LongLine { .. } => ", unless max.request.size allows larger records",
            Problem::NotUtf8 { .. } => ", or send bytes as value_base64 with --input-format jsonl",
            _ => "",
        };
        CliError::failed(format!("{}: {problem}{advice}", self.name))
    }
}

/// In JSON, a byte of a record can take six.
fn line_limit(props: &Properties) -> usize {
    let record_bytes = props.get("max.request.size").and_then(|size| size.trim().parse().ok());
    MAX_LINE_BYTES.max(record_bytes.map_or(0, |bytes: usize| bytes.saturating_mul(6)))
}
