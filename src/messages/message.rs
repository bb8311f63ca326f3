//! What all messages have in common.

use bytes::{Buf, Bytes, BytesMut};

use crate::schema::Schema;
use crate::{MessageError, Reader, Value, VersionRange, Writer};

/// A message, or a struct inside one.
pub trait Message: Value {
    const SCHEMA: Schema;
    const VERSIONS: VersionRange = Self::SCHEMA.versions;
}

pub trait Encodable {
    /// Appends the message to `out`. After an error, `out` has part of it.
    ///
    /// # Errors
    /// If a field is set that `version` cannot carry.
    fn encode(&self, out: &mut BytesMut, version: i16) -> Result<(), MessageError>;
}

impl<T: Message> Encodable for T {
    fn encode(&self, out: &mut BytesMut, version: i16) -> Result<(), MessageError> {
        let mut writer = Writer::new(out, version, is_flexible::<Self>(version)?);
        self.write(&mut writer);
        writer.finish()
    }
}

pub trait Decodable: Sized {
    /// Takes a message from the start of `buffer`. Its text and bytes share the memory of `buffer`.
    ///
    /// # Errors
    /// Malformed bytes. They stay in `buffer`.
    fn decode(buffer: &mut Bytes, version: i16) -> Result<Self, MessageError>;
}

impl<T: Message> Decodable for T {
    fn decode(buffer: &mut Bytes, version: i16) -> Result<Self, MessageError> {
        let mut reader = Reader::new(buffer, version, is_flexible::<Self>(version)?);
        let message = Self::read(&mut reader);
        let length = reader.finish()?;
        buffer.advance(length);
        Ok(message)
    }
}

/// Fails if the message does not have this version.
fn is_flexible<T: Message>(version: i16) -> Result<bool, MessageError> {
    // A `const` block, so that binaries contain only the field tables that something reads.
    let (name, versions, since) = const { (T::SCHEMA.name, T::SCHEMA.versions, T::SCHEMA.flexible_since) };
    match versions.contains(version) {
        true => Ok(since.is_some_and(|since| version >= since)),
        false => Err(MessageError::UnknownVersion(name, version)),
    }
}

/// Says which version the header of a request or response has.
pub trait HeaderVersion {
    fn header_version(version: i16) -> i16;
}

pub trait Request: Message + Encodable + Decodable + HeaderVersion + Send + Sync {
    const KEY: i16;
    type Response: Message + Encodable + Decodable + HeaderVersion + Send;
}
