//! Reads a file a second time, so that it can be judged as a whole before its first record is sent.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use kt_changes::writes::Skimmed;
use kt_client::props::Properties;

use super::preview::skim;
use super::{Error, Input, Splitting};

/// An input that is on disk, and so can be read ahead of the run.
#[derive(Debug)]
pub struct Rereadable {
    content: Content,
    bytes: u64,
    props: Properties,
}

#[derive(Debug)]
enum Content {
    File {
        start: Cursor,
        name: String,
        splitting: Splitting,
    },
    Files(Vec<PathBuf>),
}

/// A position of its own in an open file. Standard input has no path by which it could be opened again.
#[derive(Clone, Debug)]
struct Cursor {
    file: Arc<Mutex<File>>,
    position: u64,
}

impl Read for Cursor {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        file.seek(SeekFrom::Start(self.position))?;

        let count = file.read(buffer)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Rereadable {
    /// The rest of an open file. The run has to use the returned reader, because all readers move the file's position.
    pub fn of_file(
        mut file: File,
        name: String,
        splitting: Splitting,
        props: &Properties,
    ) -> io::Result<(Self, impl Read + Send + use<>)> {
        let position = file.stream_position()?;
        let bytes = file.metadata()?.len().saturating_sub(position);
        let start = Cursor {
            file: Arc::new(Mutex::new(file)),
            position,
        };

        let reader = start.clone();
        let rereadable = Self {
            content: Content::File { start, name, splitting },
            bytes,
            props: props.clone(),
        };
        Ok((rereadable, reader))
    }

    /// Files that are one record each, and have so many `bytes` in all.
    pub fn of_files(paths: &[PathBuf], bytes: u64, props: &Properties) -> Self {
        Self {
            content: Content::Files(paths.to_vec()),
            bytes,
            props: props.clone(),
        }
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn open(&self) -> Result<Input, Error> {
        match &self.content {
            Content::Files(paths) => Input::of_files(paths.clone(), &self.props),
            Content::File { start, name, splitting } => {
                let reads_like_java = false;
                let bytes = Box::new(start.clone());

                Ok(Input::new(
                    bytes,
                    name.clone(),
                    splitting.clone(),
                    &self.props,
                    reads_like_java,
                ))
            }
        }
    }

    pub(super) async fn skim(&self) -> Result<Skimmed, Error> {
        let Content::File { start, name, .. } = &self.content else {
            return Ok(Skimmed::default());
        };

        let start = start.clone();
        let skimmed = tokio::task::spawn_blocking(move || skim(start)).await;
        let skimmed = skimmed.map_err(io::Error::other)?;

        skimmed.map_err(|error| Error::File {
            path: name.into(),
            error,
        })
    }
}
