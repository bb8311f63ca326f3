//! Opens standard input, or the files of `--file` and `--files`.

use std::fs::File;
use std::io::{IsTerminal, Read};
use std::path::PathBuf;

use anyhow::Context as _;
use kt_client::props::Properties;
use kt_formats::text::stdin;
use kt_frame::CliResult;
use kt_frame::process::system;
use kt_lines::producer::{Input, Origin, Rereadable, Splitting};

use super::{Behavior, Feed};

pub(super) struct Opened {
    pub input: Input,
    pub origin: Origin,
    /// The size of the file.
    pub total_bytes: Option<u64>,
    pub rereadable: Option<Rereadable>,
}

pub(super) fn open(feed: &Feed, splitting: Splitting, props: &Properties, behavior: Behavior) -> CliResult<Opened> {
    let path = match feed {
        Feed::Stdin => None,
        Feed::File(path) => Some(path),
        Feed::Files(paths) => return open_files(paths, props),
        Feed::Tombstones { .. } => return Ok(open_nothing(props)),
    };

    let name = path.map_or_else(|| stdin::NAME.to_owned(), |path| path.display().to_string());
    let file = path.map(File::open).transpose().with_context(|| name.clone())?;
    let total_bytes = file.as_ref().and_then(|file| Some(file.metadata().ok()?.len()));

    let handle = file.as_ref().map_or_else(system::stdin_file, File::try_clone).ok();
    let origin = handle.as_ref().map_or(Origin::Pipe, origin_of);

    let mut bytes: Box<dyn Read + Send> = match file {
        Some(file) => Box::new(file),
        None => Box::new(stdin::take().context(stdin::NAME)?),
    };

    let mut rereadable = None;
    if origin == Origin::File
        && behavior.checks_target
        && let Some(file) = handle
        && let Ok((file, reader)) = Rereadable::of_file(file, name.clone(), splitting.clone(), props)
    {
        bytes = Box::new(reader);
        rereadable = Some(file);
    }

    Ok(Opened {
        input: Input::new(bytes, name, splitting, props, behavior.reads_like_java),
        origin,
        total_bytes,
        rereadable,
    })
}

/// An input with one empty value, in whose place the parser makes its records.
fn open_nothing(props: &Properties) -> Opened {
    let reads_like_java = false;
    let bytes = Box::new(std::io::empty());

    Opened {
        input: Input::new(bytes, String::new(), Splitting::Whole, props, reads_like_java),
        origin: Origin::Pipe,
        total_bytes: None,
        rereadable: None,
    }
}

fn open_files(paths: &[PathBuf], props: &Properties) -> CliResult<Opened> {
    let total_bytes: Option<u64> = paths.iter().map(|path| Some(path.metadata().ok()?.len())).sum();
    let are_on_disk = paths.iter().all(|path| path.is_file() && !stdin::is_named_by(path));

    let mut rereadable = None;
    if are_on_disk && let Some(bytes) = total_bytes {
        rereadable = Some(Rereadable::of_files(paths, bytes, props));
    }

    Ok(Opened {
        input: Input::of_files(paths.to_vec(), props)?,
        origin: Origin::File,
        total_bytes,
        rereadable,
    })
}

fn origin_of(file: &File) -> Origin {
    if system::is_on_disk(file) {
        Origin::File
    } else if file.is_terminal() {
        Origin::Terminal
    } else {
        Origin::Pipe
    }
}
