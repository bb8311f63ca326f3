//! `.log` segments and `.checkpoint` snapshots: one thread reads, several render, and the output is put back in order.
//! A small file needs no threads.

use std::ops::Range;
use std::path::Path;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use crate::{Error, Result};
use kt_client::allocator::keep_freed_memory;
use kt_formats::log::inspect::{BatchCursor, Chunk, InspectError, LogFile};
use kt_java::output::Older;

use super::blocks::Blocks;
use super::marks::Marker;
use super::render::{Offsets, Piece, Renderer, Sink, View};
use super::salvage::{self, Transactions};
use super::scan::Run;
use super::search::is_preallocated_from;
use super::{Dump, base_offset, partition_at};

/// Digits of the offset and epoch in a KRaft snapshot's file name.
const OFFSET_WIDTH: usize = 20;
const EPOCH_WIDTH: usize = 10;
/// How many pieces a worker can be ahead of the output.
const PIECES_AHEAD: usize = 8;
const MAX_WORKERS: usize = 8;
/// Up to this size, starting threads takes longer than they save.
const SMALL_FILE_BYTES: u64 = 128 * 1024;

/// An entry of the output queue, which is in file order.
enum Queued {
    /// The output of a chunk, and the file position after it.
    Pieces { pieces: Receiver<Piece>, read: u64 },
    /// The last entry: how many trailing bytes are not a batch, or why reading stopped.
    End(Result<u64, InspectError>),
}

type Work = (Chunk, SyncSender<Piece>);

impl Dump<'_> {
    /// With `bytes`, prints only the batches at these positions.
    pub(super) fn log(&mut self, file: &str, file_name: &str, bytes: Option<Range<u64>>) -> Result {
        let view = View {
            marker: self.marker(Path::new(file)),
            ..self.view(file)?
        };
        let max_bytes = self.options.max_bytes.clone().map_err(Error::Failed)?;
        if file_name.ends_with(".log") {
            let start = base_offset(file_name)?;
            let label = if Older::StartingOffset.applies() {
                "Starting"
            } else {
                "Log starting"
            };
            self.print_line(format_args!("{label} offset: {start}"));
        } else if file_name == "bootstrap.checkpoint" {
            self.print_line(format_args!("KRaft bootstrap snapshot"));
        } else {
            let (offset, epoch) = snapshot_id(file_name)?;
            self.print_line(format_args!("Snapshot end offset: {offset}, epoch: {epoch}"));
        }
        let log = LogFile::open(Path::new(file))?;
        let bytes = bytes.unwrap_or(0..u64::MAX);
        let end = log.slice_end(0, max_bytes)?.min(bytes.end);

        let mut bad_checksums = 0;
        let rendered = self.render(log.batches(bytes.start.min(end), end), end, &view, &mut bad_checksums);
        let ends_early = match &rendered {
            Ok(trailing) => *trailing > 0 && max_bytes == i32::MAX,
            Err(e) => matches!(e, Error::File(InspectError::Corrupt(_))),
        };
        if bad_checksums > 0 || ends_early {
            self.report.note_failure();
            self.terminal.warn_of_damage(file, bad_checksums)?;
        }

        if view.json && matches!(rendered, Ok(_) | Err(Error::LimitReached)) {
            for note in view.marker.iter().flat_map(Marker::notes) {
                self.print_err(&note)?;
            }
        }

        let trailing = rendered?;
        if trailing > 0 && max_bytes == i32::MAX {
            let line = format!("Found {trailing} invalid bytes at the end of {file_name}");

            if self.prints_text() {
                self.print_line(format_args!("{line}"));
            } else {
                self.print_err(&line)?;
            }
        }
        Ok(())
    }

    /// `None` if the output has no marks.
    fn marker(&mut self, file: &Path) -> Option<Marker> {
        let name = file.to_string_lossy();
        if self.prints_text() || !self.options.deep || name.ends_with(".checkpoint") {
            return None;
        }

        // Whoever names such a file wants its deleted records.
        if name.ends_with(".deleted") {
            return Some(Marker::new(file, None));
        }

        let dir = file.parent()?;
        let start = match &self.log_start {
            Some((known_dir, start)) if known_dir == dir => *start,
            _ => salvage::log_start_offset(dir),
        };
        self.log_start = Some((dir.to_owned(), start));
        Some(Marker::new(file, start))
    }

    /// Prints the intact records of a segment from `first_offset` on, except those that `transactions` hides.
    pub(super) fn runs(
        &mut self,
        path: &Path,
        runs: &[Run],
        transactions: &Arc<Transactions>,
        first_offset: i64,
    ) -> Result {
        let file = path.display().to_string();
        let view = View {
            salvaged: Some(transactions.clone()),
            first_offset,
            ..self.view(&file)?
        };
        self.print_line(format_args!("Dumping {file}"));

        let log = LogFile::open(path)?;
        for run in runs {
            let mut bad_checksums = 0;
            let trailing = self.render(
                log.batches(run.bytes.start, run.bytes.end),
                run.bytes.end,
                &view,
                &mut bad_checksums,
            )?;
            if trailing > 0 || bad_checksums > 0 {
                return Err(Error::failed(format!(
                    "{file} changed while kt read it. Stop its broker first"
                )));
            }
        }
        Ok(())
    }

    fn view(&self, file: &str) -> Result<View> {
        Ok(View {
            is_like_kafka: self.options.is_like_kafka,
            deep: self.options.deep,
            print_data: self.options.print_data,
            skip_record_metadata: self.options.skip_record_metadata,
            selection: self.options.selection.clone(),
            decoder: self.options.decoder.clone().map_err(Error::Failed)?,
            json: self.json.is_some(),
            query: self.terminal.query().filter(|_| self.options.deep),
            passed_as: self.options.passes_records.then(|| partition_at(Path::new(file))),
            notes_record_ends: self.records_left.is_some(),
            file: file.to_owned(),
            salvaged: None,
            first_offset: i64::MIN,
            marker: None,
        })
    }

    /// Prints all batches. Returns how many bytes before `end` are not a whole batch.
    fn render(&mut self, batches: BatchCursor<'_>, end: u64, view: &View, bad_checksums: &mut u64) -> Result<u64> {
        self.ensure_below_limit()?;
        self.flush()?;
        self.terminal.out().flush()?;
        if end.saturating_sub(batches.position()) <= SMALL_FILE_BYTES {
            return self.render_without_threads(batches, end, view, bad_checksums);
        }

        keep_freed_memory();
        let workers = thread::available_parallelism().map_or(1, usize::from).min(MAX_WORKERS);
        thread::scope(|scope| {
            let (to_queue, queue) = sync_channel(workers * 2);
            let (to_workers, work) = sync_channel::<Work>(workers);
            let work = Arc::new(Mutex::new(work));
            for _ in 0..workers {
                let work = work.clone();
                scope.spawn(move || render_chunks(&work, view));
            }
            // Only the workers hold the receiving end, so the reader stops once they are gone.
            drop(work);
            scope.spawn(move || read_chunks(batches, end, view, &to_workers, &to_queue));
            self.collect(queue, end, view, bad_checksums)
        })
    }

    fn render_without_threads(
        &mut self,
        mut batches: BatchCursor<'_>,
        end: u64,
        view: &View,
        bad_checksums: &mut u64,
    ) -> Result<u64> {
        let mut last_offset = -1;

        loop {
            let mut chunk = Chunk::default();
            let read = batches.next_chunk(&mut chunk);

            let mut written = Ok(());
            render_chunk(&chunk, view, &mut |piece| {
                if written.is_ok() {
                    *bad_checksums += piece.bad_checksums;
                    written = self.piece(piece, view, None, &mut last_offset);
                }
                written.is_ok()
            });
            written?;

            if let Some(trailing) = trailing_bytes(read, batches.position(), end, view) {
                return Ok(trailing?);
            }
        }
    }

    /// Writes the pieces in file order.
    fn collect(&mut self, queue: Receiver<Queued>, size: u64, view: &View, bad_checksums: &mut u64) -> Result<u64> {
        let show_progress = self.terminal.progress(size, true);
        let mut blocks = self
            .terminal
            .out_file()?
            .filter(|_| view.passed_as.is_none())
            .map(Blocks::new);
        let mut last_offset = -1;
        let end = queue.into_iter().find_map(|next| match next {
            Queued::End(end) => Some(end.map_err(Error::from)),
            Queued::Pieces { pieces, read } => {
                let written = pieces.into_iter().try_for_each(|piece| {
                    *bad_checksums += piece.bad_checksums;
                    self.piece(piece, view, blocks.as_mut(), &mut last_offset)
                });
                show_progress(read);
                written.err().map(Err)
            }
        });
        drop(show_progress);
        // Keep the output from before a failure.
        let written = blocks.map_or(Ok(()), Blocks::finish);
        let end = end.unwrap_or_else(|| Err(Error::failed("the log reader stopped unexpectedly")));
        if matches!(end, Ok(_) | Err(Error::LimitReached)) {
            written?;
        }
        end
    }

    fn piece(&mut self, mut piece: Piece, view: &View, blocks: Option<&mut Blocks>, last_offset: &mut i64) -> Result {
        for shown in &piece.records {
            if self.terminal.record(shown)? {
                self.records_left = self.records_left.map(|left| left - 1);
                self.ensure_below_limit()?;
            }
        }

        if let Some(left) = &mut self.records_left {
            *left -= piece.keep_records(*left);
        }

        let text = match &mut self.json {
            Some(json) if view.query.is_none() => {
                json.append_lines(&piece.text, &mut self.buffer);
                std::mem::take(&mut self.buffer)
            }
            Some(_) | None => piece.text,
        };
        match blocks {
            Some(blocks) => blocks.push(text)?,
            None if view.query.is_some() => self.terminal.out_after_query().write_all(&text)?,
            None => self.terminal.out().write_all(&text)?,
        }
        if view.salvaged.is_none() {
            self.note_gaps(&piece.offsets, view, last_offset);
        }

        self.ensure_below_limit()?;
        piece.failure.map_or(Ok(()), Err)
    }

    fn note_gaps(&mut self, offsets: &Offsets, view: &View, last_offset: &mut i64) {
        let (Some(first), Some(last)) = (offsets.first, offsets.last) else {
            return;
        };
        let before = (*last_offset, first);
        let gaps = std::iter::once(before).filter(|(last, first)| last.wrapping_add(1) != *first);
        for (last, first) in gaps.chain(offsets.gaps.iter().copied()) {
            if view.is_like_kafka || first <= last {
                self.report.non_consecutive(&view.file, last, first);
            }
        }
        *last_offset = last;
    }
}

/// Cuts the file into chunks and queues their outputs in file order. Stops at the end of the file, or when a receiver
/// is gone.
fn read_chunks(
    mut batches: BatchCursor<'_>,
    end: u64,
    view: &View,
    to_workers: &SyncSender<Work>,
    to_queue: &SyncSender<Queued>,
) {
    loop {
        let mut chunk = Chunk::default();
        let read = batches.next_chunk(&mut chunk);
        if !chunk.is_empty() {
            let (out, pieces) = sync_channel(PIECES_AHEAD);
            if to_queue
                .send(Queued::Pieces {
                    pieces,
                    read: batches.position(),
                })
                .is_err()
                || to_workers.send((chunk, out)).is_err()
            {
                return;
            }
        }
        if let Some(trailing) = trailing_bytes(read, batches.position(), end, view) {
            // A send error means that the output has stopped.
            let _ = to_queue.send(Queued::End(trailing));
            return;
        }
    }
}

/// How many bytes before `end` are not a batch, or why reading has stopped. `None` while there are more chunks.
fn trailing_bytes(
    has_more: Result<bool, InspectError>,
    position: u64,
    end: u64,
    view: &View,
) -> Option<Result<u64, InspectError>> {
    let is_preallocated = || !view.is_like_kafka && is_preallocated_from(view.file.as_ref(), position).unwrap_or(false);

    match has_more {
        Ok(true) => None,
        Ok(false) => Some(Ok(end - position)),
        Err(InspectError::Corrupt(_)) if is_preallocated() => Some(Ok(0)),
        Err(e) => Some(Err(e)),
    }
}

/// Returns false if the output has stopped.
fn render_chunk(chunk: &Chunk, view: &View, to: Sink<'_>) -> bool {
    let mut renderer = Renderer::new(view, to);
    let is_whole = chunk.batches().all(|batch| renderer.batch(&batch));

    !is_whole || renderer.flush().is_ok()
}

/// A worker: renders chunks until there are no more, or until one fails.
fn render_chunks(work: &Mutex<Receiver<Work>>, view: &View) {
    loop {
        let next = work.lock().unwrap_or_else(PoisonError::into_inner).recv();
        let Ok((chunk, out)) = next else {
            return;
        };
        if !render_chunk(&chunk, view, &mut |piece| out.send(piece).is_ok()) {
            return;
        }
    }
}

/// `Snapshots.parse`: end offset and epoch of `00000000000000002715-0000000001.checkpoint`.
pub(crate) fn snapshot_id(file_name: &str) -> Result<(i64, i32)> {
    let offset = file_name.get(..OFFSET_WIDTH).and_then(|digits| digits.parse().ok());
    let epoch = file_name
        .get(OFFSET_WIDTH + 1..OFFSET_WIDTH + 1 + EPOCH_WIDTH)
        .and_then(|digits| digits.parse().ok());
    offset.zip(epoch).ok_or_else(|| {
        Error::failed(format!(
            "{file_name} is not the name of a snapshot: expected OFFSET-EPOCH.checkpoint"
        ))
    })
}
