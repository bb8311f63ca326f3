//! Skims a file of JSON records, which is much faster than parsing it, for what could stop its import.

use std::io::{self, BufRead, BufReader, Read};
use std::sync::{Mutex, PoisonError};

use kt_changes::writes::Skimmed;
use memchr::memmem::Finder;
use serde::Deserialize;

const PARTITION: &[u8] = br#""partition":"#;
const TIMESTAMPS: [&[u8]; 2] = [br#""timestamp":"#, br#""ts":"#];
/// Numbers of another length may have another unit.
const MILLISECOND_DIGITS: usize = 13;
/// A chunk stays in the processor's cache while it is searched three times.
const CHUNK_BYTES: usize = 128 << 10;
/// More would only wait for their turn to read.
const MAX_THREADS: usize = 4;

#[derive(Deserialize)]
struct Placed {
    partition: i32,
}

fn merge(all: &mut Skimmed, other: &Skimmed) {
    all.highest_partition = all.highest_partition.max(other.highest_partition);
    all.oldest_ms = all.oldest_ms.into_iter().chain(other.oldest_ms).min();
}

/// No record is sent before this has ended, so it uses several threads.
///
/// # Errors
/// The file cannot be read.
pub fn skim(file: impl Read + Send) -> io::Result<Skimmed> {
    let reader = Mutex::new(BufReader::new(file));
    let threads = std::thread::available_parallelism().map_or(1, usize::from);

    std::thread::scope(|scope| {
        let helpers = Vec::from_iter((1..threads.min(MAX_THREADS)).map(|_| scope.spawn(|| skim_chunks(&reader))));
        let mut skimmed = skim_chunks(&reader)?;

        for helper in helpers {
            let part = helper.join().map_err(|_| io::Error::other("a thread has failed"))?;
            merge(&mut skimmed, &part?);
        }
        Ok(skimmed)
    })
}

fn skim_chunks(reader: &Mutex<impl BufRead>) -> io::Result<Skimmed> {
    let partitions = Finder::new(PARTITION);
    let timestamps = TIMESTAMPS.map(Finder::new);
    let mut chunk = Vec::with_capacity(2 * CHUNK_BYTES);
    let mut skimmed = Skimmed::default();

    while read_chunk(reader, &mut chunk)? {
        let mut parsed_to = 0;

        // The field may also be one of the value's. Parsing tells, but is too slow for every line.
        for at in partitions.find_iter(&chunk) {
            let named = number(digits(chunk[at + PARTITION.len()..].trim_ascii_start()));

            if at >= parsed_to && named > skimmed.highest_partition.map(i64::from) {
                let start = memchr::memrchr(b'\n', &chunk[..at]).map_or(0, |end| end + 1);
                parsed_to = memchr::memchr(b'\n', &chunk[at..]).map_or(chunk.len(), |length| at + length);

                let placed = serde_json::from_slice::<Placed>(&chunk[start..parsed_to]).ok();
                skimmed.highest_partition = skimmed.highest_partition.max(placed.map(|placed| placed.partition));
            }
        }

        let times = timestamps.iter().flat_map(|finder| texts_after(finder, &chunk));
        skimmed.oldest_ms = times.filter_map(earliest_ms).chain(skimmed.oldest_ms).min();
    }
    Ok(skimmed)
}

/// Reads whole lines, and returns false at the end. A line that is too long for a record comes in parts, which keeps
/// the memory bounded.
fn read_chunk(reader: &Mutex<impl BufRead>, chunk: &mut Vec<u8>) -> io::Result<bool> {
    let mut reader = reader.lock().unwrap_or_else(PoisonError::into_inner);
    let limit = kt_formats::text::MAX_LINE_BYTES as u64;

    chunk.clear();
    reader.by_ref().take(CHUNK_BYTES as u64).read_to_end(chunk)?;
    reader.by_ref().take(limit).read_until(b'\n', chunk)?;

    Ok(!chunk.is_empty())
}

fn texts_after<'a>(field: &'a Finder<'_>, lines: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
    let length = field.needle().len();

    field
        .find_iter(lines)
        .map(move |at| lines[at + length..].trim_ascii_start())
}

fn earliest_ms(text: &[u8]) -> Option<i64> {
    match digits(text) {
        _ if text.starts_with(b"null") => None,
        digits if digits.len() == MILLISECOND_DIGITS => number(digits),
        _ => Some(0),
    }
}

fn digits(text: &[u8]) -> &[u8] {
    &text[..text.iter().take_while(|byte| byte.is_ascii_digit()).count()]
}

fn number(digits: &[u8]) -> Option<i64> {
    let (first, others) = digits.split_first()?;

    others.iter().try_fold(i64::from(first - b'0'), |number, digit| {
        number.checked_mul(10)?.checked_add(i64::from(digit - b'0'))
    })
}
