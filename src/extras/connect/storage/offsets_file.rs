//! The offsets of a standalone worker: a `HashMap<byte[], byte[]>` in Java's serialization.

use std::io::{self, Write};
use std::path::Path;

use kt_client::ApiError;
use kt_formats::files::{Access, replace_file};
use kt_formats::text;

use super::offsets::Entries;

const MAX_FILE_BYTES: usize = 64 << 20;

/// The stream's header, and an object of the class with its two fields.
const HASH_MAP: &[u8] = b"\xac\xed\0\x05sr\0\x11java.util.HashMap\x05\x07\xda\xc1\xc3\x16\x60\xd1\x03\0\x02\
                          F\0\x0aloadFactorI\0\x09thresholdxp";
/// What precedes the map's capacity and size.
const BLOCK: &[u8] = b"w\x08";
const FIRST_ARRAY: &[u8] = b"ur\0\x02[B\xac\xf3\x17\xf8\x06\x08\x54\xe0\x02\0\0xp";
/// An array whose class is the third thing in the stream.
const LATER_ARRAY: &[u8] = b"uq\0\x7e\0\x02";
const NULL: &[u8] = b"p";
const END: &[u8] = b"x";

/// A file that is missing or empty has no offsets.
pub(super) fn load(path: &Path) -> Result<Entries, ApiError> {
    let fail = |why: &str| ApiError::kafka(format!("cannot read the offsets in {}: {why}", path.display()));
    match text::read_bytes(path, MAX_FILE_BYTES) {
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(Entries::new()),
        Err(e) => Err(fail(&e.to_string())),
        Ok(bytes) if bytes.is_empty() => Ok(Entries::new()),
        Ok(bytes) => decode(&bytes).ok_or_else(|| {
            fail("it is damaged, or not a worker's; correct offset.storage.file.filename, or delete it to start over")
        }),
    }
}

/// Replaces the file, so that a crash leaves the old one or the new one.
pub(super) fn save(path: &Path, entries: &Entries) -> Result<(), ApiError> {
    // Offsets can name hosts and files, so a new file is private.
    let access = if path.exists() {
        Access::Unchanged
    } else {
        Access::Private
    };
    let replaced = replace_file(path, access, |file| file.write_all(&encode(entries)));

    let fail = |e: io::Error| ApiError::kafka(format!("cannot write the offsets to {}: {e}", path.display()));
    replaced.map(drop).map_err(fail)
}

fn encode(entries: &Entries) -> Vec<u8> {
    let pairs = Vec::from_iter(entries.iter().filter_map(|(key, value)| Some([key, value.as_ref()?])));
    let int = |number: usize| (number as u32).to_be_bytes();
    let capacity = (pairs.len() * 2).next_power_of_two().max(16);
    let fields = [0.75f32.to_be_bytes(), int(capacity / 4 * 3)].concat();
    let mut out = [HASH_MAP, &fields, BLOCK, &int(capacity), &int(pairs.len())].concat();
    for (n, array) in pairs.into_iter().flatten().enumerate() {
        out.extend([if n == 0 { FIRST_ARRAY } else { LATER_ARRAY }, &int(array.len()), array].concat());
    }
    [&out, END].concat()
}

fn decode(bytes: &[u8]) -> Option<Entries> {
    fn int(rest: &mut &[u8]) -> Option<usize> {
        Some(u32::from_be_bytes(rest.split_off(..4)?.try_into().ok()?) as usize)
    }
    fn array(rest: &mut &[u8]) -> Option<Option<Vec<u8>>> {
        if let Some(after) = rest.strip_prefix(NULL) {
            *rest = after;
            return Some(None);
        }
        *rest = rest
            .strip_prefix(FIRST_ARRAY)
            .or_else(|| rest.strip_prefix(LATER_ARRAY))?;
        let length = int(rest)?;
        Some(Some(rest.split_off(..length)?.to_vec()))
    }
    let mut rest = bytes.strip_prefix(HASH_MAP)?.get(8..)?.strip_prefix(BLOCK)?.get(4..)?;
    let entries = (0..int(&mut rest)?).map(|_| Some((array(&mut rest)?.unwrap_or_default(), array(&mut rest)?)));
    entries.collect::<Option<_>>().filter(|_| rest == END)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_come_back_and_a_cut_file_is_refused() {
        let entries = Entries::from([(b"a".to_vec(), Some(b"1".to_vec())), (b"b".to_vec(), Some(Vec::new()))]);
        let bytes = encode(&entries);
        assert_eq!(decode(&bytes), Some(entries));
        assert!((0..bytes.len()).all(|length| decode(&bytes[..length]).is_none()));
    }
}
