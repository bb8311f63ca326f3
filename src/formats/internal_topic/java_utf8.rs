//! Decodes UTF-8 as Java does. What runs for every record of a log is here, because this package is optimized for speed.

pub use kt_messages::java_utf8::decode;

/// Decodes `bytes` and appends the text to `out` as UTF-8.
pub fn append(bytes: &[u8], out: &mut Vec<u8>) {
    // Several times faster than `is_ascii` for short values, because it cannot stop early.
    match bytes.iter().fold(0, |all, byte| all | byte).is_ascii() {
        true => out.extend_from_slice(bytes),
        false => out.extend_from_slice(decode(bytes).as_bytes()),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_malformed_byte_is_replaced_wherever_it_is() {
        for at in 0..100 {
            let (mut bytes, mut out) = ([b'a'; 100], Vec::new());
            bytes[at] = 0x80;
            super::append(&bytes, &mut out);
            assert_eq!(
                out,
                format!("{}\u{fffd}{}", "a".repeat(at), "a".repeat(99 - at)).as_bytes()
            );
        }
    }
}
