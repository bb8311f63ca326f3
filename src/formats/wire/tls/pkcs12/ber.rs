//! Converts BER to DER. Bouncy Castle, NSS and macOS write stores with indefinite lengths and with strings in pieces.

use crate::wire::tls::tlv::{Der, OCTET_STRING, encode};

const CONSTRUCTED: u8 = 0x20;
const MAX_DEPTH: usize = 32;

/// Converts the first value. Returns `None` if it is malformed or truncated.
pub(super) fn to_der(ber: &[u8]) -> Option<Vec<u8>> {
    Some(convert(ber, 0)?.0)
}

/// Returns the first value as DER, and the rest.
fn convert(ber: &[u8], depth: usize) -> Option<(Vec<u8>, &[u8])> {
    let (&tag, after_tag) = ber.split_first()?;
    if tag & CONSTRUCTED == 0 {
        let (_, content, rest) = Der(ber).next()?;
        return Some((encode(tag, content.0), rest.0));
    }
    if depth == MAX_DEPTH {
        return None;
    }
    let mut values = Vec::new();
    let rest = if let Some(mut rest) = after_tag.strip_prefix(&[0x80]) {
        loop {
            if let Some(rest) = rest.strip_prefix(&[0, 0]) {
                break rest;
            }
            let (value, next) = convert(rest, depth + 1)?;
            values.extend(value);
            rest = next;
        }
    } else {
        let (_, Der(mut content), rest) = Der(ber).next()?;
        while !content.is_empty() {
            let (value, next) = convert(content, depth + 1)?;
            values.extend(value);
            content = next;
        }
        rest.0
    };
    let value = match tag ^ CONSTRUCTED {
        OCTET_STRING => encode(OCTET_STRING, &joined(Der(&values))),
        _ => encode(tag, &values),
    };
    Some((value, rest))
}

/// Joins the pieces of a string.
pub(super) fn joined(pieces: Der<'_>) -> Vec<u8> {
    pieces.values().flat_map(|(_, piece)| piece.0.iter().copied()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indefinite_lengths_and_pieces_become_der() {
        let ber = [
            0x30, 0x80, 0x24, 0x80, 0x04, 1, 7, 0x04, 0x81, 1, 8, 0, 0, 0x02, 1, 3, 0, 0, 9,
        ];
        assert_eq!(to_der(&ber).unwrap(), [0x30, 7, 0x04, 2, 7, 8, 0x02, 1, 3]);
        for cut in 0..ber.len() - 1 {
            assert!(to_der(&ber[..cut]).is_none(), "{cut}");
        }
        assert!(to_der(&[0x30, 0x80].repeat(100_000)).is_none());
    }
}
