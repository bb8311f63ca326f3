//! Reads JSON token by token, for encoders that know from their schema what comes next.
//!
//! It reads only the usual spellings, and has no errors. For anything else, the caller takes a [`Value`] of that part or of the
//! whole, so what is accepted, and the words for what is not, exist once.

use std::ops::Range;

use super::reader::read_inner;
use super::{Value, find_byte};
use crate::varint;

/// All integers with so many digits fit an `i64`.
const INTEGER_DIGITS: usize = 18;
/// More than a double needs.
const NUMBER_BYTES: usize = 40;

/// A method that returns `None` or `false` has taken nothing but white space.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cursor<'a> {
    rest: &'a str,
    is_exact: bool,
}

impl<'a> Cursor<'a> {
    /// How deeply encoders go by themselves.
    pub const MAX_DEPTH: usize = 32;

    pub fn new(json: &'a str, is_exact: bool) -> Self {
        Self { rest: json, is_exact }
    }

    /// The next byte that is no white space.
    #[inline]
    pub fn peek(&mut self) -> Option<u8> {
        loop {
            match *self.rest.as_bytes().first()? {
                b' ' | b'\t' | b'\n' | b'\r' => self.rest = &self.rest[1..],
                byte => return Some(byte),
            }
        }
    }

    #[inline]
    pub fn takes(&mut self, token: &str) -> bool {
        self.peek();
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    #[inline]
    pub fn expect(&mut self, token: &str) -> Option<()> {
        self.takes(token).then_some(())
    }

    /// Calls `each` at every item of a list or an object. Returns their number. After `None`, the cursor is anywhere.
    #[inline]
    pub fn items(&mut self, [open, close]: [&str; 2], mut each: impl FnMut(&mut Self) -> Option<()>) -> Option<usize> {
        self.expect(open)?;
        let mut count = 0;
        while !self.takes(close) {
            if count > 0 {
                self.expect(",")?;
            }
            each(self)?;
            count += 1;
        }
        Some(count)
    }

    /// One without escape sequences.
    #[inline]
    pub fn string(&mut self) -> Option<&'a str> {
        self.peek();
        let inside = self.rest.strip_prefix('"')?;
        let (text, rest) = inside.split_at(find_byte(inside, |byte| {
            (byte < b' ') | (byte == b'"') | (byte == b'\\')
        })?);
        self.rest = rest.strip_prefix('"')?;
        Some(text)
    }

    /// With its colon. After `None`, the cursor is anywhere.
    #[inline]
    pub fn key(&mut self) -> Option<&'a str> {
        self.string().filter(|_| self.takes(":"))
    }

    pub fn boolean(&mut self) -> Option<bool> {
        self.takes("true")
            .then_some(true)
            .or_else(|| self.takes("false").then_some(false))
    }

    /// The length of the sign and the digits before a point. Dialects differ about `-0`.
    #[inline]
    fn whole_part(&mut self) -> Option<usize> {
        let sign = usize::from(self.peek()? == b'-');
        match &self.rest.as_bytes()[sign..] {
            [b'0', b'.', ..] => Some(sign + 1),
            [b'0', ..] => (sign == 0).then_some(1),
            _ => self.after_digits(sign),
        }
    }

    #[inline]
    fn after_digits(&self, start: usize) -> Option<usize> {
        let count = self.rest.as_bytes()[start..]
            .iter()
            .take_while(|byte| byte.is_ascii_digit())
            .count();
        (count > 0).then_some(start + count)
    }

    #[inline]
    fn take_number(&mut self, length: usize, limit: usize) -> Option<&'a str> {
        let (number, rest) = self.rest.split_at(length);
        if length > limit || matches!(rest.as_bytes().first(), Some(b'.' | b'e' | b'E')) {
            return None;
        }
        self.rest = rest;
        Some(number)
    }

    #[inline]
    pub fn integer(&mut self) -> Option<i64> {
        let length = self.whole_part()?;
        self.take_number(length, INTEGER_DIGITS)?.parse().ok()
    }

    /// The text of a number without an exponent.
    #[inline]
    pub fn decimal(&mut self) -> Option<&'a str> {
        let mut length = self.whole_part()?;
        if self.rest.as_bytes().get(length) == Some(&b'.') {
            length = self.after_digits(length + 1)?;
        }
        self.take_number(length, NUMBER_BYTES)
    }

    pub fn tree(&mut self) -> Option<Value> {
        let (value, end) = read_inner(self.rest, self.is_exact)?;
        self.rest = &self.rest[end..];
        Some(value)
    }
}

/// Puts a count or a length before what it counts.
pub(crate) fn insert_varint(out: &mut Vec<u8>, at: usize, number: u64) {
    let end = out.len();
    varint::push(out, number);
    let length = out.len() - end;
    out[at..].rotate_right(length);
}

/// The encoded fields of an object that has them in another order than its schema.
#[derive(Debug, Default)]
pub(crate) struct Pieces(Vec<(usize, Range<usize>)>);

impl Pieces {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn has(&self, field: usize) -> bool {
        self.0.iter().any(|(own, _)| *own == field)
    }

    /// Each begins where the one before has ended.
    pub fn add(&mut self, field: usize, bytes: Range<usize>) {
        self.0.push((field, bytes));
    }

    /// Puts them in the order of their fields. `None` if a field is there twice.
    pub fn sort(mut self, out: &mut Vec<u8>) -> Option<()> {
        let Some((_, first)) = self.0.first() else {
            return Some(());
        };
        let unsorted = first.start..out.len();
        self.0.sort_unstable_by_key(|(field, _)| *field);
        self.0.is_sorted_by(|a, b| a.0 < b.0).then_some(())?;
        self.0.into_iter().for_each(|(_, bytes)| out.extend_from_within(bytes));
        out.drain(unsorted);
        Some(())
    }
}
