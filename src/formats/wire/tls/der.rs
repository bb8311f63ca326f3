//! Reads and writes DER, as far as certificates, keys and key stores need it.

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

pub fn sequence(values: &[&[u8]]) -> Vec<u8> {
    encode(SEQUENCE, &values.concat())
}

pub const BOOLEAN: u8 = 0x01;
pub const INTEGER: u8 = 0x02;
pub const BIT_STRING: u8 = 0x03;
pub const OCTET_STRING: u8 = 0x04;
pub const OID: u8 = 0x06;
pub const SEQUENCE: u8 = 0x30;
pub const SET: u8 = 0x31;
const COMMON_NAME: &[u8] = &[0x55, 0x04, 0x03];
const SUBJECT_ALT_NAME: &[u8] = &[0x55, 0x1d, 0x11];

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

/// Returns the values of a certificate's `tbsCertificate` from the serial number on.
fn to_be_signed(certificate: &[u8]) -> Option<Vec<(u8, Der<'_>)>> {
    let (certificate, _) = Der(certificate).expect(SEQUENCE)?;
    let (tbs, _) = certificate.expect(SEQUENCE)?;
    let mut values: Vec<_> = tbs.values().collect();
    // An explicit version comes first, except in version 1.
    if values.first()?.0 == 0xa0 {
        values.remove(0);
    }
    Some(values)
}

/// Returns the content of a certificate's issuer: its relative distinguished names.
pub fn issuer(certificate: &[u8]) -> Option<Der<'_>> {
    // serial, signature, issuer, validity, subject, public key
    to_be_signed(certificate)?.get(2).map(|(_, issuer)| *issuer)
}

/// Returns the content of a certificate's subject: its relative distinguished names.
pub fn subject(certificate: &[u8]) -> Option<Der<'_>> {
    to_be_signed(certificate)?.get(4).map(|(_, subject)| *subject)
}

/// Returns the content of a certificate's `SubjectPublicKeyInfo`.
pub fn public_key(certificate: &[u8]) -> Option<Der<'_>> {
    to_be_signed(certificate)?.get(5).map(|(_, key)| *key)
}

/// Returns the last common name of a certificate's subject.
pub fn common_name(certificate: &[u8]) -> Option<String> {
    let subject = subject(certificate)?;
    let mut found = None;
    for (_, set) in subject.values().filter(|(tag, _)| *tag == SET) {
        for (_, pair) in set.values() {
            let (oid, value) = pair.expect(OID)?;
            if oid.0 == COMMON_NAME {
                found = String::from_utf8(value.next()?.1.0.to_vec()).ok();
            }
        }
    }
    found
}

/// Returns the value of a certificate's extension.
pub fn extension<'a>(certificate: &'a [u8], id: &[u8]) -> Option<Der<'a>> {
    let values = to_be_signed(certificate)?;
    let (_, extensions) = values.iter().find(|(tag, _)| *tag == 0xa3)?;
    let (extensions, _) = extensions.expect(SEQUENCE)?;
    extensions.values().find_map(|(_, extension)| {
        let (oid, rest) = extension.expect(OID)?;
        let (_, value) = rest.values().find(|(tag, _)| *tag == OCTET_STRING)?;
        (oid.0 == id).then_some(value)
    })
}

/// Whether a certificate has DNS names among its subject alternative names.
pub fn has_dns_names(certificate: &[u8]) -> bool {
    dns_names(certificate).next().is_some()
}

/// Returns the DNS names among a certificate's subject alternative names.
pub fn dns_names(certificate: &[u8]) -> impl Iterator<Item = &[u8]> {
    let names = extension(certificate, SUBJECT_ALT_NAME).and_then(|value| value.expect(SEQUENCE));
    let names = names.into_iter().flat_map(|(names, _)| names.values());
    names.filter(|(tag, _)| *tag == 0x82).map(|(_, name)| name.0)
}

/// Returns the attributes of a name without the types of their strings, which Java ignores as well.
pub fn comparable(name: Der<'_>) -> Vec<(Vec<u8>, Vec<u8>)> {
    let pairs = name.values().flat_map(|(_, set)| set.values());
    let pairs = pairs.filter_map(|(_, pair)| {
        let (oid, value) = pair.expect(OID)?;
        Some((oid.0.to_vec(), value.next()?.1.0.to_ascii_lowercase()))
    });
    pairs.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_name_and_dns_names_are_found() {
        let certificate = |sans: Vec<String>| {
            let mut params = rcgen::CertificateParams::new(sans).unwrap();
            params
                .distinguished_name
                .push(rcgen::DnType::CommonName, "broker.example");
            let key = rcgen::KeyPair::generate().unwrap();
            params.self_signed(&key).unwrap().der().to_vec()
        };
        let plain = certificate(Vec::new());
        assert_eq!(common_name(&plain).as_deref(), Some("broker.example"));
        assert!(!has_dns_names(&plain));
        assert!(has_dns_names(&certificate(vec!["a.example".into()])));
        for cut in 0..plain.len() {
            let _ = (common_name(&plain[..cut]), has_dns_names(&plain[..cut]));
        }
    }

    #[test]
    fn lengths_beyond_the_end_are_rejected() {
        assert!(Der(&[0x30, 0x84, 0xff, 0xff, 0xff, 0xff, 0]).next().is_none());
        assert!(Der(&[0x30, 0x05, 1]).next().is_none());
        assert!(Der(&[0x30, 0x85, 0, 0, 0, 0, 1, 1]).next().is_none());
    }
}
