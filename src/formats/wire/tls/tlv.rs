//! Reads and writes the tags, lengths and values of key stores. These are in BER, whose lengths and tags the crate `der`
//! refuses.

/// A sequence of DER values. Lengths are checked against the remaining bytes.
#[derive(Clone, Copy, Debug)]
pub struct Der<'a>(pub &'a [u8]);

impl<'a> Der<'a> {
    /// Returns the next value's tag and content, and the rest.
    pub fn next(self) -> Option<(u8, Der<'a>, Der<'a>)> {
        let (&tag, rest) = self.0.split_first()?;
        let (&first, mut rest) = rest.split_first()?;
        let len = match first {
            0..=0x7f => usize::from(first),
            0x81..=0x84 => {
                let n = usize::from(first & 0x7f);
                let bytes = rest.get(..n)?;
                rest = &rest[n..];
                bytes.iter().fold(0, |len, b| (len << 8) | usize::from(*b))
            }
            _ => return None,
        };
        let content = rest.get(..len)?;
        Some((tag, Der(content), Der(&rest[len..])))
    }

    /// Returns the next value's content, and the rest, if it has this tag.
    pub fn expect(self, tag: u8) -> Option<(Der<'a>, Der<'a>)> {
        let (found, content, rest) = self.next()?;
        (found == tag).then_some((content, rest))
    }

    /// Splits the next value, a sequence that starts with an object identifier, such as an `AlgorithmIdentifier`. Returns
    /// the identifier, the other values of the sequence, and the rest.
    pub fn expect_oid_sequence(self) -> Option<(Der<'a>, Der<'a>, Der<'a>)> {
        let (content, rest) = self.expect(SEQUENCE)?;
        let (oid, values) = content.expect(OID)?;
        Some((oid, values, rest))
    }

    /// Iterates over the values, up to the first malformed one.
    pub fn values(self) -> impl Iterator<Item = (u8, Der<'a>)> {
        let mut rest = self;
        std::iter::from_fn(move || {
            let (tag, content, next) = rest.next()?;
            rest = next;
            Some((tag, content))
        })
    }
}

/// Returns a value with this tag.
#[cfg(feature = "keystores")]
pub fn encode(tag: u8, content: &[u8]) -> Vec<u8> {
    let len = content.len().to_be_bytes();
    let len = &len[len.iter().take_while(|b| **b == 0).count()..];
    let mut value = vec![tag];
    match len {
        [] => value.push(0),
        [short @ ..=0x7f] => value.push(*short),
        long => {
            value.push(0x80 | long.len() as u8);
            value.extend(long);
        }
    }
    value.extend(content);
    value
}

#[cfg(feature = "keystores")]
pub fn sequence(values: &[&[u8]]) -> Vec<u8> {
    encode(SEQUENCE, &values.concat())
}

pub const OID: u8 = 0x06;
pub const SEQUENCE: u8 = 0x30;
#[cfg(feature = "keystores")]
pub const INTEGER: u8 = 0x02;
#[cfg(feature = "keystores")]
pub const OCTET_STRING: u8 = 0x04;
#[cfg(feature = "keystores")]
pub const SET: u8 = 0x31;

/// Formats an object identifier, such as `2.5.4.3`.
pub fn dotted(oid: &[u8]) -> String {
    let mut numbers: Vec<u64> = Vec::new();
    let mut number = 0_u64;
    for byte in oid {
        number = number.wrapping_shl(7) | u64::from(byte & 0x7f);
        if byte & 0x80 == 0 {
            match numbers.is_empty() {
                true => numbers.extend([(number / 40).min(2), number - 40 * (number / 40).min(2)]),
                false => numbers.push(number),
            }
            number = 0;
        }
    }
    let texts: Vec<String> = numbers.iter().map(u64::to_string).collect();
    texts.join(".")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_beyond_the_end_are_rejected() {
        assert!(Der(&[0x30, 0x84, 0xff, 0xff, 0xff, 0xff, 0]).next().is_none());
        assert!(Der(&[0x30, 0x05, 1]).next().is_none());
        assert!(Der(&[0x30, 0x85, 0, 0, 0, 0, 1, 1]).next().is_none());
    }
}
