//! Local files as tables. DataFusion reads them, but only UTF-8, and it does not guess how a CSV file was saved.

mod json;

use std::io::{Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use datafusion::arrow::datatypes::Schema;
use datafusion::catalog::TableProvider;
use datafusion::prelude::{CsvReadOptions, JsonReadOptions, ParquetReadOptions, SessionContext};
use kt_formats::text;
use kt_lines::producer::{CsvError, CsvLayout};
use kt_schemas::kind::Kind;
use serde_json::value::RawValue;
use tempfile::TempPath;

use crate::cluster::blocking;
use crate::decode::delimited;
use crate::decode::number::Room;
use crate::error::{Error, Result, refuse};
use crate::types;

const DELIMITERS: [u8; 4] = *b"|\t;,";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileFormat {
    Parquet,
    Csv,
    Json,
}

impl FileFormat {
    pub fn of(path: &str) -> Option<Self> {
        match Path::new(path).extension()?.to_str()?.to_ascii_lowercase().as_str() {
            "parquet" => Some(Self::Parquet),
            "csv" | "tsv" | "txt" => Some(Self::Csv),
            "json" | "jsonl" | "ndjson" => Some(Self::Json),
            _ => None,
        }
    }
}

/// With the copy in UTF-8 that it reads, if it needs one.
pub async fn open(context: &SessionContext, path: &str) -> Result<(Arc<dyn TableProvider>, Option<TempPath>)> {
    let about = |e: Error| Error::Other(format!("{path}: {e}"));
    read(context, path).await.map_err(about)
}

fn failed(e: impl ToString) -> Error {
    Error::Other(e.to_string())
}

/// DataFusion would take the brackets in a path for a pattern.
pub fn url(path: &Path) -> Result<String> {
    let url = url::Url::from_file_path(std::path::absolute(path).map_err(failed)?);
    Ok(url.map_err(|()| failed("it is not a path"))?.into())
}

async fn read(context: &SessionContext, path: &str) -> Result<(Arc<dyn TableProvider>, Option<TempPath>)> {
    let Some(format) = FileFormat::of(path) else {
        refuse!(
            "a file's name must end in .parquet, .csv, .tsv, .json or .jsonl; the name of a topic takes double quotes"
        );
    };
    if format == FileFormat::Parquet {
        let is_pattern = path.contains('*');
        let place = if is_pattern {
            path.to_owned()
        } else {
            std::fs::metadata(path)
                .map_err(failed)
                .and_then(|_| url(path.as_ref()))?
        };
        let options = ParquetReadOptions::new().file_extension("");
        return Ok((context.read_parquet(place, options).await?.into_view(), None));
    }
    let own = PathBuf::from(path);
    let file = blocking(move || TextFile::open(own, format)).await?;
    let (place, start) = (url(&file.path)?, file.start.trim_ascii_start());
    let frame = if format == FileFormat::Json {
        let (is_array, own) = (start.starts_with(b"["), file.path.clone());
        let options = JsonReadOptions::default()
            .file_extension("")
            .schema_infer_max_records(usize::MAX)
            .newline_delimited(!is_array);
        let inferred = context
            .read_json(&place, options.clone())
            .await?
            .schema()
            .inner()
            .clone();
        let schema = blocking(move || json::exact_schema(&own, is_array, &inferred)).await?;
        context.read_json(place, options.schema(&schema)).await?
    } else {
        let delimiter = file.delimiter;
        let own = file.path.clone();
        let schema = blocking(move || csv_schema(&own, delimiter)).await?;
        let options = CsvReadOptions::new()
            .file_extension("")
            .delimiter(delimiter)
            .newlines_in_values(true)
            .schema(&schema);
        context.read_csv(place, options).await?
    };
    Ok((frame.into_view(), file.copy))
}

struct TextFile {
    path: PathBuf,
    copy: Option<TempPath>,
    start: Vec<u8>,
    /// Only for CSV.
    delimiter: u8,
}

impl TextFile {
    /// A file beyond [`text::MAX_FILE_BYTES`] has to be UTF-8.
    fn open(path: PathBuf, format: FileFormat) -> Result<Self> {
        const START_BYTES: usize = 64 << 10;
        let file = std::fs::File::open(&path).map_err(failed)?;
        let (about, mut bytes) = (file.metadata().map_err(failed)?, Vec::new());
        if about.len() > text::MAX_FILE_BYTES as u64 {
            file.take(START_BYTES as u64).read_to_end(&mut bytes).map_err(failed)?;

            let (header, delimiter) = find_table(&bytes, format)?;
            if header > 0 {
                refuse!("a file of this size must begin with the names of its columns; remove the lines above them");
            }
            return Ok(Self {
                path,
                copy: None,
                start: bytes,
                delimiter,
            });
        }
        let bytes = text::read_to_limit(file, text::MAX_FILE_BYTES).map_err(failed)?;
        let mut decoded = text::decode_detected(&bytes).map_err(failed)?;
        if format == FileFormat::Json {
            decoded = json_lines(&decoded).map_err(failed)?;
        }
        let (header, delimiter) = find_table(decoded.as_bytes(), format)?;
        let whole = &decoded.as_bytes()[header..];

        // Blank lines, and a spreadsheet's rows of empty cells.
        let is_blank = |line: &[u8]| line.iter().all(|b| b.is_ascii_whitespace() || DELIMITERS.contains(b));
        let lines = || whole.split_inclusive(|b| matches!(b, b'\n' | b'\r'));
        let before: usize = lines().take_while(|line| is_blank(line)).map(<[u8]>::len).sum();
        let after: usize = lines().rev().take_while(|line| is_blank(line)).map(<[u8]>::len).sum();
        let Some(whole) = whole.get(before..whole.len() - after).filter(|whole| !whole.is_empty()) else {
            refuse!("it is empty");
        };
        let start = whole[..whole.len().min(START_BYTES)].to_vec();
        if about.is_file() && whole.trim_ascii_end() == bytes.trim_ascii_end() && after < 2 {
            return Ok(Self {
                path,
                copy: None,
                start,
                delimiter,
            });
        }
        let mut copy = tempfile::Builder::new().prefix("kt-sql-").tempfile().map_err(failed)?;
        copy.write_all(whole).map_err(failed)?;
        Ok(Self {
            path: copy.path().to_owned(),
            copy: Some(copy.into_temp_path()),
            start,
            delimiter,
        })
    }
}

/// DataFusion needs each object on one line, also in an array.
fn json_lines(text: &str) -> serde_json::Result<String> {
    let mut lines = String::with_capacity(text.len());
    for value in serde_json::Deserializer::from_str(text).into_iter::<&RawValue>() {
        let value = value?;
        let rows = if value.get().starts_with('[') {
            serde_json::from_str(value.get())?
        } else {
            vec![value]
        };
        lines.extend(rows.iter().map(|row| row.get().replace(['\r', '\n'], " ") + "\n"));
    }
    Ok(lines)
}

/// Returns where the header of CSV begins, below any title, and its delimiter. A comma wins a tie.
fn find_table(start: &[u8], format: FileFormat) -> Result<(usize, u8)> {
    let found = match format {
        FileFormat::Csv => match CsvLayout::find(start, None) {
            Err(CsvError::UnclearSeparator(_)) => CsvLayout::find(start, Some(b',')),
            found => found,
        },
        FileFormat::Json | FileFormat::Parquet => Ok(None),
    };

    match found {
        Ok(layout) => Ok(layout.map_or((0, b','), |layout| (layout.start, layout.separator))),
        Err(CsvError::UnclearTitle { first, second }) => refuse!(
            "it is unclear whether '{first}' is the header, or a title above the header '{second}'; remove a title, or \
             name the columns with single words"
        ),
        Err(e) => Err(failed(e)),
    }
}

/// From all lines, so that a late cell cannot fail a query. The first has the names.
fn csv_schema(path: &Path, delimiter: u8) -> Result<Schema> {
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(delimiter)
        .from_path(path)
        .map_err(failed)?;
    let mut names = Vec::<String>::new();
    for (n, heading) in (1..).zip(reader.headers().map_err(failed)?) {
        let mut name = Some(heading.trim())
            .filter(|name| !name.is_empty())
            .map_or_else(|| format!("c{n}"), str::to_owned);
        while names.contains(&name) {
            name.push('_');
        }
        names.push(name);
    }
    let (mut kinds, mut line) = (vec![Kind::Null; names.len()], csv::ByteRecord::new());
    let mut rooms = vec![None::<Room>; names.len()];
    while reader.read_byte_record(&mut line).map_err(failed)? {
        for ((kind, room), cell) in kinds.iter_mut().zip(&mut rooms).zip(&line) {
            *room = str::from_utf8(cell)
                .ok()
                .and_then(Room::of)
                .into_iter()
                .chain(*room)
                .reduce(Room::merge);
            // Where semicolons separate cells, 4.000 is usually four thousand.
            let is_ambiguous = delimiter == b';' && matches!(cell, [.., b'.', _, _, _]);
            *kind = std::mem::replace(kind, Kind::Null).merge(if is_ambiguous {
                Kind::Text
            } else {
                delimited::kind_of(cell)
            });
        }
    }
    for (kind, room) in kinds.iter_mut().zip(rooms) {
        if let (Kind::Double, Some(room)) = (&kind, room) {
            *kind = room.kind();
        }
    }
    Ok(Schema::new(Vec::from_iter(
        names.iter().zip(&kinds).map(|(name, kind)| types::field(name, kind)),
    )))
}
