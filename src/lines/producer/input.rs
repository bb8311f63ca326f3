//! Reads blocks of lines, and has them parsed side by side.

use std::collections::VecDeque;
use std::fmt;
use std::io::Read;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_client::props::Properties;
use kt_formats::text::MAX_LINE_BYTES;
use tokio::sync::mpsc;

use super::Result;
use super::failed_lines::Spool;
use super::files::Files;
use super::paced::Paced;
use super::parser::{Parser, Records};
use super::source::{Piece, Source, Splitting};

/// How many blocks of lines may wait, and so be parsed side by side.
const QUEUED_BLOCKS: std::ops::RangeInclusive<usize> = 3..=12;

/// The records of a block, and the number of bytes read so far.
type Parsing = BoxFuture<'static, Result<(Records, u64)>>;

/// The blocks of the input, in their order.
pub struct Blocks {
    queue: mpsc::Receiver<Parsing>,
    first: Option<Parsing>,
    /// Those that [`Blocks::read_ahead`] has taken from the queue.
    ahead: VecDeque<Result<(Records, u64)>>,
    parser: Arc<Parser>,
}

impl fmt::Debug for Blocks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Blocks").finish_non_exhaustive()
    }
}

impl Blocks {
    pub fn is_empty(&self) -> bool {
        self.ahead.is_empty() && self.first.is_none() && self.queue.is_empty()
    }

    pub fn parser(&self) -> Arc<Parser> {
        self.parser.clone()
    }

    /// Cancel safe.
    pub async fn next(&mut self) -> Option<Result<(Records, u64)>> {
        match self.ahead.pop_front() {
            Some(block) => Some(block),
            None => self.receive().await,
        }
    }

    /// Returns a further block with each call, which [`Self::next`] still returns in its turn. `None` at the end, and
    /// at an error. Cancel safe.
    pub async fn read_ahead(&mut self) -> Option<&mut Records> {
        let block = self.receive().await?;
        self.ahead.push_back(block);

        let (records, _) = self.ahead.back_mut()?.as_mut().ok()?;
        Some(records)
    }

    async fn receive(&mut self) -> Option<Result<(Records, u64)>> {
        if self.first.is_none() {
            self.first = self.queue.recv().await;
        }
        let parsed = self.first.as_mut()?.await;
        self.first = None;
        Some(parsed)
    }
}

pub struct Input {
    source: Box<dyn Source>,
}

impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Input").finish_non_exhaustive()
    }
}

impl Input {
    /// `name` appears in errors. The producer's properties decide how long a line may be.
    pub fn new(
        bytes: Box<dyn Read + Send>,
        name: String,
        splitting: Splitting,
        props: &Properties,
        reads_like_java: bool,
    ) -> Self {
        Self::of(splitting.source(bytes, name, line_limit(props), reads_like_java))
    }

    pub fn of(source: Box<dyn Source>) -> Self {
        Self { source }
    }

    /// Each file is one record.
    pub fn of_files(paths: Vec<PathBuf>, props: &Properties) -> Result<Self> {
        Ok(Self::of(Box::new(Files::new(paths, line_limit(props))?)))
    }

    #[must_use]
    pub fn at_rate(self, records_per_second: f64) -> Self {
        Self::of(Box::new(Paced::new(self.source, records_per_second)))
    }

    /// Reads on a separate thread, because reading from a terminal cannot be interrupted. Sends the lines that have
    /// arrived together, and never holds one back to wait for more.
    pub fn spawn(mut self, parser: Arc<Parser>, mut spool: Option<Spool>) -> Blocks {
        let threads = if parser.needs_threads() {
            std::thread::available_parallelism().map_or(1, usize::from)
        } else {
            1
        };
        if threads > 1 {
            self.source.leave_rows_unread();
        }

        let (sender, queue) = mpsc::channel(threads.clamp(*QUEUED_BLOCKS.start(), *QUEUED_BLOCKS.end()));
        let blocks = Blocks {
            queue,
            first: None,
            ahead: VecDeque::new(),
            parser: parser.clone(),
        };
        let runtime = tokio::runtime::Handle::current();

        std::thread::spawn(move || {
            let mut next_line = 1;
            loop {
                let (piece, error) = self.source.next();
                if let (Some(spool), Piece::Lines(block)) = (&mut spool, &piece)
                    && let Err(e) = spool.append(block)
                {
                    let _ = sender.blocking_send(std::future::ready(Err(e)).boxed());
                    return;
                }

                let first = next_line;
                next_line += match &piece {
                    Piece::Lines(block) => block.lines().len() as u64,
                    Piece::Value(_) => 1,
                };

                let parser = parser.clone();
                let bytes_read = self.source.bytes_read();
                let notes = self.source.take_notes();
                let has_notes = !notes.warnings.is_empty() || notes.header_doubt.is_some();
                let parse = move || Ok((parser.parse_with_notes(first, piece, notes), bytes_read));
                let parsing = || match threads {
                    1 => std::future::ready(parse()).boxed(),
                    _ => runtime
                        .spawn_blocking(parse)
                        .map(|done| done.map_err(std::io::Error::other)?)
                        .boxed(),
                };
                // Sending fails if the command has already ended, which is fine.
                let is_sent = (next_line > first || has_notes) && sender.blocking_send(parsing()).is_ok();
                if let Some(error) = error {
                    let _ = sender.blocking_send(std::future::ready(Err(error)).boxed());
                    break;
                }
                if !is_sent {
                    break;
                }
            }

            drop(sender);
            if let Some(spool) = spool {
                self.source.finish(spool);
            }
        });
        blocks
    }
}

/// In JSON, a byte of a record can take six.
fn line_limit(props: &Properties) -> usize {
    let record_bytes = props.get("max.request.size").and_then(|size| size.trim().parse().ok());
    MAX_LINE_BYTES.max(record_bytes.map_or(0, |bytes: usize| bytes.saturating_mul(6)))
}
