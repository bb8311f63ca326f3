//! Reads the primitive values of Kafka's protocol.

use bytes::Bytes;

use crate::{MessageError, StrBytes, Value};

/// Reads one message.
///
/// After the first error, it returns zeros and empty values, and whoever asked for the message gets the error at the
/// end. So the code that reads a struct needs no branches, which makes it several times smaller.
#[derive(Debug)]
pub struct Reader<'a> {
    /// Text and bytes in the message are slices of this buffer.
    buffer: &'a Bytes,
    rest: &'a [u8],
    version: i16,
    flexible: bool,
    error: Option<MessageError>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(buffer: &'a Bytes, version: i16, flexible: bool) -> Self {
        Self {
            buffer,
            rest: buffer,
            version,
            flexible,
            error: None,
        }
    }

    /// Returns the length of the message.
    pub(crate) fn finish(self) -> Result<usize, MessageError> {
        let length = self.position();
        self.error.map_or(Ok(length), Err)
    }

    #[inline]
    pub fn version(&self) -> i16 {
        self.version
    }

    fn position(&self) -> usize {
        self.buffer.len() - self.rest.len()
    }

    #[cold]
    #[inline(never)]
    fn fail(&mut self, what: &'static str) {
        let at = self.position();
        self.error.get_or_insert(MessageError::Malformed { what, at });
        self.rest = &[];
    }

    #[cold]
    #[inline(never)]
    fn fail_truncated(&mut self) {
        self.fail("message is truncated");
    }

    #[cold]
    #[inline(never)]
    pub(crate) fn fail_null(&mut self) {
        self.fail("null in a field that cannot be null");
    }

    #[inline]
    pub(crate) fn array<const N: usize>(&mut self) -> [u8; N] {
        match self.rest.split_first_chunk() {
            Some((head, rest)) => {
                self.rest = rest;
                *head
            }
            None => {
                self.fail_truncated();
                [0; N]
            }
        }
    }

    #[inline]
    fn varint(&mut self) -> u32 {
        match self.rest {
            [byte, rest @ ..] if *byte < 0x80 => {
                self.rest = rest;
                (*byte).into()
            }
            _ => self.long_varint(),
        }
    }

    #[inline(never)]
    fn long_varint(&mut self) -> u32 {
        let mut value = 0;
        for shift in (0..35).step_by(7) {
            let [byte] = self.array();
            value |= u32::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return value;
            }
        }
        self.fail("varint longer than five bytes");
        0
    }

    /// Reads the length of text, which is at most 32,767 even where it has more bits.
    fn text_length(&mut self) -> Option<usize> {
        let length = match self.flexible {
            true => i64::from(self.varint()) - 1,
            false => i16::from_be_bytes(self.array()).into(),
        };
        if length > i16::MAX.into() {
            self.fail("text is too long");
            return None;
        }
        self.checked_length(length)
    }

    /// Reads the length of bytes, or of an array.
    #[inline(never)]
    pub(crate) fn length(&mut self) -> Option<usize> {
        let length = match self.flexible {
            true => i64::from(self.varint()) - 1,
            false => i32::from_be_bytes(self.array()).into(),
        };
        self.checked_length(length)
    }

    /// Returns `None` for null. No item takes less than a byte, so nothing is longer than the rest of the message.
    #[inline]
    fn checked_length(&mut self, length: i64) -> Option<usize> {
        match usize::try_from(length) {
            Ok(length) if length <= self.rest.len() => Some(length),
            Err(_) if length == -1 => None,
            Err(_) => {
                self.fail("negative length");
                None
            }
            Ok(_) => {
                self.fail("length exceeds the message");
                None
            }
        }
    }

    #[inline]
    fn slice(&mut self, length: usize) -> Bytes {
        let start = self.position();
        self.rest = &self.rest[length..];
        self.buffer.slice(start..start + length)
    }

    #[inline(never)]
    pub(crate) fn bytes(&mut self) -> Option<Bytes> {
        self.length().map(|length| self.slice(length))
    }

    #[inline(never)]
    pub(crate) fn text(&mut self) -> Option<StrBytes> {
        let length = self.text_length()?;
        Some(StrBytes::from_java(self.slice(length)))
    }

    /// Reads the items of an array. Reserves no more memory than the message has bytes left, because `count` cannot be
    /// trusted.
    #[inline(never)]
    pub(crate) fn items<T: Value>(&mut self, count: usize) -> Vec<T> {
        let room = self.rest.len() / size_of::<T>().max(1);
        let mut items = Vec::with_capacity(count.min(room.max(4)));
        for _ in 0..count {
            if self.error.is_some() {
                break;
            }
            items.push(T::read(self));
        }
        items
    }

    /// Reads one value as in an inflexible version.
    pub fn inflexible<T: Value>(&mut self) -> T {
        let flexible = std::mem::replace(&mut self.flexible, false);
        let value = T::read(self);
        self.flexible = flexible;
        value
    }

    /// Skips the tagged fields at the end of a struct that has none itself.
    #[inline(never)]
    pub fn skip_tagged(&mut self) {
        let mut left = self.tagged();
        while let Some(field) = self.next_tagged(&mut left) {
            self.skip(field);
        }
    }

    /// Reads the number of tagged fields at the end of a struct.
    #[inline]
    pub fn tagged(&mut self) -> u32 {
        match self.flexible {
            true => self.varint(),
            false => 0,
        }
    }

    /// Reads the tag and size of the next of `left` tagged fields.
    #[inline]
    pub fn next_tagged(&mut self, left: &mut u32) -> Option<Tagged> {
        match left {
            0 => None,
            _ => self.read_tag(left),
        }
    }

    #[inline(never)]
    fn read_tag(&mut self, left: &mut u32) -> Option<Tagged> {
        *left -= 1;
        let (tag, size) = (self.varint(), self.varint() as usize);
        let end = self.rest.len().checked_sub(size);
        if end.is_none() {
            self.fail("tagged field exceeds the message");
        }
        // After an error, `left` may be anything.
        end.filter(|_| self.error.is_none()).map(|end| Tagged { tag, end })
    }

    /// Skips the value of a tagged field.
    #[inline(never)]
    pub fn skip(&mut self, field: Tagged) {
        self.rest = &self.rest[self.rest.len().saturating_sub(field.end)..];
    }

    /// Ends a tagged field whose value was read.
    #[inline(never)]
    pub fn end_tagged(&mut self, field: Tagged) {
        if self.rest.len() != field.end && self.error.is_none() {
            self.fail("tagged field does not have its declared size");
        }
    }
}

/// A tagged field whose value comes next.
#[derive(Debug, Clone, Copy)]
pub struct Tagged {
    pub tag: u32,
    /// The number of bytes after the field.
    end: usize,
}
