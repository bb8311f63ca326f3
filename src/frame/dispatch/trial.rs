//! Finds what is wrong with a command line without doing what it says.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;

use super::line;
use crate::cluster::Session;
use crate::cluster::opened::Pool;
use crate::{CliError, CliResult, Invocation, Ui};

/// What a command has written to stderr.
#[derive(Clone, Default)]
struct Said(Arc<Mutex<Vec<u8>>>);

impl Write for Said {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Reads the words after `kt`, in silence. A command that only makes plans runs up to its first request, which is not sent.
/// The clients in `pool` are of no use to other commands.
///
/// # Errors
/// What the command would fail with by then.
pub fn read(pool: &Arc<Pool>, words: &[String]) -> CliResult {
    let said = Said::default();
    let mut silent = Ui::with_streams(Invocation::Kt, Box::new(io::sink()), Box::new(said.clone()));

    let session = &Session::default();
    session.share_clients(pool.clone());
    let is_asked = session.begin_trial(&mut silent);

    match line::run_silently(&mut silent, session, words).result {
        Err(usage @ CliError::Usage { .. }) => Err(usage),
        Err(CliError::Exit(0)) => Ok(()),
        Err(_) if is_asked.load(Ordering::Relaxed) => Ok(()),
        Err(CliError::Reported { .. } | CliError::Exit(_)) => {
            silent.flush()?;
            Err(CliError::failed(String::from_utf8_lossy(&said.0.lock()).trim()))
        }
        end => end,
    }
}
