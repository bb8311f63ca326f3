//! Finds the JSON documents in a stream, or the items of an array, with only one of them in memory.
//!
//! serde_json streams an array only from a blocking reader, which would hold back the documents that have arrived. So
//! this finds their ends, and serde_json checks each one.

use kt_formats::text::Block;
use kt_records::json::put_compact;
use serde::de::IgnoredAny;

use super::source::{SplitError, Splitter, as_text};

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    #[default]
    OutsideArray,
    AfterBracket,
    AfterItem,
    AfterComma,
}

#[derive(Default)]
pub(super) struct Documents {
    place: Place,
    open: Vec<u8>,
    compact: Vec<u8>,
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Documents {
    /// Returns whether a document begins with this byte.
    fn take_between(&mut self, byte: u8) -> Result<bool, SplitError> {
        self.place = match (self.place, byte) {
            (place, _) if byte.is_ascii_whitespace() => place,
            (Place::OutsideArray, b'[') => Place::AfterBracket,
            (Place::AfterBracket | Place::AfterItem, b']') => Place::OutsideArray,
            (Place::AfterItem, b',') => Place::AfterComma,
            (Place::AfterItem, _) | (_, b',' | b']' | b'}') => return Err(SplitError::Unexpected(byte)),
            _ => return Ok(true),
        };
        Ok(false)
    }

    /// Returns whether the document ends with this byte.
    fn take_inside(&mut self, byte: u8) -> bool {
        self.open.push(byte);

        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' => self.is_escaped = self.is_in_string,
            b'"' => self.is_in_string = !self.is_in_string,
            _ if self.is_in_string => {}
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
        !self.is_nested() && matches!(byte, b'"' | b'}' | b']')
    }

    fn is_nested(&self) -> bool {
        self.depth > 0 || self.is_in_string
    }

    fn close(&mut self, block: &mut Block) -> Result<(), SplitError> {
        let text = as_text(&self.open)?;
        serde_json::from_str::<IgnoredAny>(text)?;

        self.compact.clear();
        put_compact(&mut self.compact, text);
        block.push(as_text(&self.compact)?);

        self.open.clear();
        if self.place != Place::OutsideArray {
            self.place = Place::AfterItem;
        }
        Ok(())
    }
}

impl Splitter for Documents {
    fn feed(&mut self, bytes: &[u8], block: &mut Block) -> Result<(), SplitError> {
        for &byte in bytes {
            // A number or a literal has no closing byte of its own.
            if !self.is_nested() && !self.open.is_empty() && (byte.is_ascii_whitespace() || matches!(byte, b',' | b']'))
            {
                self.close(block)?;
            }

            let is_inside = !self.open.is_empty() || self.take_between(byte)?;
            if is_inside && self.take_inside(byte) {
                self.close(block)?;
            }
        }
        Ok(())
    }

    fn end(&mut self, block: &mut Block) -> Result<(), SplitError> {
        if self.place != Place::OutsideArray {
            return Err(SplitError::OpenArray);
        }

        if self.open.is_empty() {
            Ok(())
        } else {
            self.close(block)
        }
    }

    fn open_bytes(&self) -> usize {
        self.open.len()
    }
}
