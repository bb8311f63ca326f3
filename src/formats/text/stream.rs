//! Reads a file or a pipe as UTF-8. `encoding_rs_io` converts UTF-16 that has a byte order mark, and passes all other
//! bytes on as they are.

use std::io::{self, BufRead, BufReader, Read};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use encoding_rs_io::{DecodeReaderBytes, DecodeReaderBytesBuilder};

pub(super) const CHUNK_BYTES: usize = 256 * 1024;

pub(super) struct Stream<R> {
    decoder: DecodeReaderBytes<Input<R>, Vec<u8>>,
    progress: Arc<Progress>,
}

/// What the decoder has read. It gives no access to its input.
#[derive(Default)]
struct Progress {
    bytes: AtomicU64,
    is_utf16: AtomicBool,
}

impl<R: Read> Stream<R> {
    /// With `is_raw`, a byte order mark is data like any other.
    pub fn new(input: R, is_raw: bool) -> Self {
        let progress = Arc::new(Progress::default());
        let input = Input {
            reader: BufReader::with_capacity(CHUNK_BYTES, input),
            progress: progress.clone(),
            is_raw,
            has_started: false,
            has_ended: false,
        };

        let mut builder = DecodeReaderBytesBuilder::new();
        let decoder = builder.utf8_passthru(true).strip_bom(true).build(input);
        Self { decoder, progress }
    }

    pub fn bytes_read(&self) -> u64 {
        self.progress.bytes.load(Relaxed)
    }

    /// Finds the first place in a chunk where the input was not UTF-16, although it has that mark. The decoder reports
    /// no errors: it writes U+FFFD for a broken character, and takes UTF-32 for UTF-16 with zeros.
    pub fn find_damage(&self, chunk: &[u8]) -> Option<usize> {
        if !self.progress.is_utf16.load(Relaxed) {
            return None;
        }

        str::from_utf8(chunk).ok()?.find([char::REPLACEMENT_CHARACTER, '\0'])
    }
}

impl<R: Read> Read for Stream<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.decoder.read(buffer)
    }
}

struct Input<R> {
    reader: BufReader<R>,
    progress: Arc<Progress>,
    is_raw: bool,
    has_started: bool,
    /// The decoder reads again after the end, which on a terminal would wait for another Ctrl-D.
    has_ended: bool,
}

impl<R: Read> Read for Input<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !self.has_started {
            let first = self.reader.fill_buf()?.first().copied();
            self.has_started = true;
            self.has_ended = first.is_none();

            // The decoder waits for the three bytes of a mark, and would hold back a short first line of a pipe. Input
            // that cannot have a mark gets that of UTF-8, which the decoder removes again.
            if self.is_raw || first.is_none_or(|byte| byte.is_ascii()) {
                return "\u{feff}".as_bytes().read(buffer);
            }

            // UTF-8 has neither of these bytes.
            self.progress
                .is_utf16
                .store(matches!(first, Some(0xfe | 0xff)), Relaxed);
        }
        if self.has_ended {
            return Ok(0);
        }

        let len = self.reader.read(buffer)?;
        self.has_ended = len == 0;
        self.progress.bytes.fetch_add(len as u64, Relaxed);
        Ok(len)
    }
}
