//! The process's standard output. It counts its bytes, so that a consumer can tell which records its reader has taken.

use std::io::{self, BufWriter, Write};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use crate::process::system;

const BUFFER_BYTES: usize = 64 << 10;

static PRINTED: AtomicU64 = AtomicU64::new(0);
static WRITTEN: AtomicU64 = AtomicU64::new(0);

/// Including those that are still buffered.
pub fn printed_bytes() -> u64 {
    PRINTED.load(Relaxed)
}

/// Those that the system has accepted.
pub(crate) fn written_bytes() -> u64 {
    WRITTEN.load(Relaxed)
}

/// Those that the reader of a pipe has taken. `None` if the system does not tell.
pub fn taken_bytes() -> Option<u64> {
    Some(written_bytes().saturating_sub(system::unread_stdout()?))
}

/// One thread prints at a time, and an atomic addition for each record would be slower.
#[inline]
fn add(counter: &AtomicU64, bytes: usize) {
    counter.store(counter.load(Relaxed) + bytes as u64, Relaxed);
}

pub(super) struct Buffered(BufWriter<Unbuffered>);

impl Buffered {
    pub fn open() -> Self {
        // Rust's stdout has a buffer of its own, which would hide what is in the pipe.
        let out: Box<dyn Write + Send> = match system::unread_stdout().and_then(|_| system::stdout_file().ok()) {
            Some(pipe) => Box::new(pipe),
            None => Box::new(io::stdout()),
        };

        Self(BufWriter::with_capacity(BUFFER_BYTES, Unbuffered(out)))
    }
}

impl Write for Buffered {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes).inspect(|count| add(&PRINTED, *count))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

struct Unbuffered(Box<dyn Write + Send>);

fn unwritable(e: &io::Error) -> io::Error {
    io::Error::new(e.kind(), format!("cannot write to standard output: {e}"))
}

impl Write for Unbuffered {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.0.write(bytes).map_err(|e| unwritable(&e))?;

        add(&WRITTEN, written);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush().map_err(|e| unwritable(&e))
    }
}
