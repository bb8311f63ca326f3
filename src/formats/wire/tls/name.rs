//! Distinguished names, with their attributes in the order and the encoding of the certificate.

use der::asn1::{AnyRef, SequenceRef};
use der::oid::db::rfc4519::COMMON_NAME;
use der::{Decode, Length, Reader, SliceReader, Tag, Tagged};

use super::certificate::Certificate;

/// The content of an `RDNSequence`.
#[derive(Clone, Copy, Debug)]
pub struct Name<'a>(pub(super) &'a [u8]);

/// An `AttributeTypeAndValue`, such as `CN=kafka`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Attribute<'a> {
    /// The content of its object identifier.
    pub id: &'a [u8],
    /// Its value, with tag and length.
    pub encoded: &'a [u8],
    /// The content of its value.
    pub content: &'a [u8],
}

/// The identifiers and values of a relative distinguished name, in a fixed order.
type Part<'a> = Vec<(&'a [u8], Vec<u8>)>;

impl<'a> Name<'a> {
    pub fn subject_of(certificate: &'a [u8]) -> Option<Self> {
        Some(Certificate::parse(certificate)?.subject())
    }

    /// Reads a name with its tag and length.
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        Some(Self(<&SequenceRef>::from_der(bytes).ok()?.as_bytes()))
    }

    /// The relative distinguished names, each with its attributes. `None` if one is malformed.
    pub fn parts(self) -> Option<Vec<Vec<Attribute<'a>>>> {
        let part = |set| values(set, Tag::Sequence)?.into_iter().map(Attribute::parse).collect();
        let sets = values(self.0, Tag::Set).ok()?;
        sets.into_iter().map(part).collect::<der::Result<_>>().ok()
    }

    /// The last common name.
    pub(super) fn common_name(self) -> Option<String> {
        let attributes = self.parts()?.concat();
        let last = attributes.iter().rfind(|a| a.id == COMMON_NAME.as_bytes())?;
        String::from_utf8(last.content.to_vec()).ok()
    }

    /// What counts if two names are compared: not the case, the spaces or the type of their strings (RFC 5280, 7.1).
    pub(super) fn canonical(self) -> Option<Vec<Part<'a>>> {
        let mut parts = Vec::new();

        for part in self.parts()? {
            let mut attributes: Vec<_> = part.iter().map(Attribute::canonical).collect();
            attributes.sort();
            parts.push(attributes);
        }
        Some(parts)
    }

    /// The attributes without the types of their strings, which Java ignores as well.
    pub(super) fn comparable(self) -> Option<Vec<(Vec<u8>, Vec<u8>)>> {
        let attributes = self.parts()?.into_iter().flatten();
        Some(
            attributes
                .map(|a| (a.id.to_vec(), a.content.to_ascii_lowercase()))
                .collect(),
        )
    }
}

impl<'a> Attribute<'a> {
    /// What counts if two attributes are compared (Java: `X500Principal.CANONICAL`).
    fn canonical(&self) -> (&'a [u8], Vec<u8>) {
        let is_text = matches!(
            Tag::from_der_partial(self.encoded),
            Ok((Tag::Utf8String | Tag::PrintableString, _))
        );

        if is_text && let Some(text) = self.text() {
            let lowercase = text.to_lowercase();
            let words: Vec<_> = lowercase.split_whitespace().collect();

            return (self.id, words.join(" ").into_bytes());
        }

        (self.id, self.encoded.to_vec())
    }

    fn parse(pair: &'a [u8]) -> der::Result<Self> {
        let (id, encoded) = AnyRef::from_der_partial(pair)?;
        id.tag().assert_eq(Tag::ObjectIdentifier)?;
        let mut value = SliceReader::new(encoded)?;
        // `der` does not know the tags of all strings.
        value.read_byte()?;
        let length = Length::decode(&mut value)?;
        Ok(Self {
            id: id.value(),
            encoded,
            content: value.read_slice(length)?,
        })
    }

    /// The value, if it is a string of a type that Java prints.
    pub fn text(&self) -> Option<String> {
        match AnyRef::from_der_partial(self.encoded).ok()?.0.tag() {
            Tag::BmpString => {
                let units: Vec<u16> = self
                    .content
                    .as_chunks()
                    .0
                    .iter()
                    .map(|unit| u16::from_be_bytes(*unit))
                    .collect();
                String::from_utf16(&units).ok()
            }
            Tag::Utf8String | Tag::PrintableString | Tag::TeletexString | Tag::Ia5String => {
                String::from_utf8(self.content.to_vec()).ok()
            }
            _ => None,
        }
    }
}

/// The contents of consecutive values, which must all have this tag.
fn values(bytes: &[u8], tag: Tag) -> der::Result<Vec<&[u8]>> {
    let mut reader = SliceReader::new(bytes)?;
    let mut all = Vec::new();
    while !reader.is_finished() {
        let value = AnyRef::decode(&mut reader)?;
        value.tag().assert_eq(tag)?;
        all.push(value.value());
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_keep_their_order_and_may_have_any_string() {
        // OU=b+CN=a in one set, which DER would sort. The second value is a UniversalString.
        let bytes = b"\x31\x17\x30\x08\x06\x03\x55\x04\x0b\x0c\x01b\x30\x0b\x06\x03\x55\x04\x03\x1c\x04\0\0\0a";
        let parts = Name(bytes).parts().unwrap();
        let seen: Vec<_> = parts[0].iter().map(|a| (a.id[2], a.content, a.text())).collect();
        assert_eq!(
            seen,
            [(11, &b"b"[..], Some("b".to_owned())), (3, &b"\0\0\0a"[..], None)]
        );
        for cut in 1..bytes.len() {
            assert!(Name(&bytes[..cut]).parts().is_none());
        }
    }
}
