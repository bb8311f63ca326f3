//! Reads the JSON files in a jar, which is a zip file.

use std::io::Read as _;

use flate2::read::DeflateDecoder;

const END_OF_DIRECTORY: &[u8] = b"PK\x05\x06";
const ENTRY: &[u8] = b"PK\x01\x02";
const DEFLATED: u16 = 8;

/// Returns the text of every JSON file. A damaged jar panics.
pub fn json_files(jar: &[u8]) -> Vec<String> {
    let end = jar.windows(4).rposition(|window| window == END_OF_DIRECTORY);
    let end = end.expect("a zip file has a directory");
    let mut entry = u32_at(jar, end + 16);
    let mut files = Vec::new();
    for _ in 0..u16_at(jar, end + 10) {
        assert_eq!(&jar[entry..entry + 4], ENTRY);
        let name_end = entry + 46 + usize::from(u16_at(jar, entry + 28));
        if jar[entry + 46..name_end].ends_with(b".json") {
            files.push(content(jar, entry));
        }
        entry = name_end + usize::from(u16_at(jar, entry + 30)) + usize::from(u16_at(jar, entry + 32));
    }
    files
}

/// Returns the content of a file. Its size is in the jar's directory, and its start follows from its own header.
fn content(jar: &[u8], entry: usize) -> String {
    let header = u32_at(jar, entry + 42);
    let start = header + 30 + usize::from(u16_at(jar, header + 26)) + usize::from(u16_at(jar, header + 28));
    let packed = &jar[start..start + u32_at(jar, entry + 20)];
    if u16_at(jar, entry + 10) != DEFLATED {
        return String::from_utf8(packed.to_vec()).expect("JSON is UTF-8");
    }
    let mut text = String::new();
    let read = DeflateDecoder::new(packed).read_to_string(&mut text);
    read.expect("JSON is UTF-8, and the jar is intact");
    text
}

fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes([bytes[at], bytes[at + 1]])
}

fn u32_at(bytes: &[u8], at: usize) -> usize {
    usize::from(u16_at(bytes, at)) | usize::from(u16_at(bytes, at + 2)) << 16
}
