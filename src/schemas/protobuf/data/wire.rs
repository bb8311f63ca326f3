//! Protobuf's encoding of fields.

use super::{Fault, Result};
use crate::varint;

/// A field's value before its type is known.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Raw<'a> {
    Varint(u64),
    Fixed64(u64),
    Fixed32(u32),
    Bytes(&'a [u8]),
    Group(&'a [u8]),
}

#[derive(Debug, Clone, Copy)]
pub struct Reader<'a>(pub &'a [u8]);

#[cold]
fn cut_off() -> Fault {
    Fault::new("the record ends in the middle of a field")
}

impl<'a> Reader<'a> {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub fn varint(&mut self) -> Result<u64> {
        let Some((value, rest)) = varint::read(self.0) else {
            return Err(match self.0.len() < 10 {
                true => cut_off(),
                false => Fault::new("a number is longer than 10 bytes"),
            });
        };
        self.0 = rest;
        Ok(value)
    }

    pub fn fixed32(&mut self) -> Result<u32> {
        let (bytes, rest) = self.0.split_first_chunk().ok_or_else(cut_off)?;
        self.0 = rest;
        Ok(u32::from_le_bytes(*bytes))
    }

    pub fn fixed64(&mut self) -> Result<u64> {
        let (bytes, rest) = self.0.split_first_chunk().ok_or_else(cut_off)?;
        self.0 = rest;
        Ok(u64::from_le_bytes(*bytes))
    }

    #[inline]
    fn bytes(&mut self) -> Result<&'a [u8]> {
        let length = usize::try_from(self.varint()?).map_err(|_| cut_off())?;
        let (bytes, rest) = self.0.split_at_checked(length).ok_or_else(cut_off)?;
        self.0 = rest;
        Ok(bytes)
    }

    /// The next field's number and value.
    #[inline]
    pub fn field(&mut self) -> Result<(i32, Raw<'a>)> {
        let (number, kind) = self.tag()?;
        let value = match kind {
            3 => Raw::Group(self.group(number)?),
            4 => return Err(Fault::new("the end of a group has no matching start")),
            _ => self.value(kind)?,
        };
        Ok((number, value))
    }

    #[inline]
    fn tag(&mut self) -> Result<(i32, u8)> {
        let tag = self.varint()?;
        match i32::try_from(tag >> 3) {
            Ok(number) if number > 0 => Ok((number, (tag & 7) as u8)),
            _ => Err(Fault::new(format!("{} is not a valid field number", tag >> 3))),
        }
    }

    #[inline]
    fn value(&mut self, kind: u8) -> Result<Raw<'a>> {
        Ok(match kind {
            0 => Raw::Varint(self.varint()?),
            1 => Raw::Fixed64(self.fixed64()?),
            2 => Raw::Bytes(self.bytes()?),
            5 => Raw::Fixed32(self.fixed32()?),
            _ => return Err(Fault::new(format!("unknown wire type {kind}"))),
        })
    }

    /// The content of a group, including the groups inside it.
    fn group(&mut self, number: i32) -> Result<&'a [u8]> {
        let start = self.0;
        let mut open = vec![number];
        loop {
            let inside = start.len() - self.0.len();
            let (number, kind) = self.tag()?;
            match kind {
                3 => open.push(number),
                4 if open.pop() != Some(number) => return Err(Fault::new("the end of a group has no matching start")),
                4 if open.is_empty() => return Ok(&start[..inside]),
                4 => {}
                _ => drop(self.value(kind)?),
            }
        }
    }
}

pub fn push_tag(bytes: &mut Vec<u8>, number: i32, kind: u8) {
    varint::push(bytes, u64::from(number as u32) << 3 | u64::from(kind));
}

pub fn push_bytes(bytes: &mut Vec<u8>, number: i32, value: &[u8]) {
    push_tag(bytes, number, 2);
    varint::push(bytes, value.len() as u64);
    bytes.extend_from_slice(value);
}
