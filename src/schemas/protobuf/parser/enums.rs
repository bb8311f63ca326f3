//! Enums, and the ranges of numbers that are reserved or open to extensions.

use super::{Parser, Result};
use crate::protobuf::options;
use crate::protobuf::tree::{Enum, EnumValue, Extensions, Range};

impl Parser<'_> {
    pub(super) fn enumeration(&mut self) -> Result<Enum> {
        let name = self.lexer.name()?.to_owned();
        let mut one = Enum {
            name,
            ..Enum::default()
        };
        self.lexer.require('{')?;
        while !self.lexer.take('}')? {
            if self.lexer.take(';')? {
                continue;
            }
            match self.lexer.word()? {
                "option" => {
                    one.options.push(options::setting(&mut self.lexer)?);
                    self.lexer.require(';')?;
                }
                "reserved" => one.reserved.push(self.ranges()?),
                name => {
                    self.check_name(name)?;
                    self.lexer.require('=')?;
                    let number = self.lexer.integer()?;
                    let options = options::list(&mut self.lexer)?;
                    self.lexer.require(';')?;
                    self.lexer.end_of_declaration()?;
                    one.values.push(EnumValue {
                        name: name.to_owned(),
                        number,
                        options,
                    });
                }
            }
        }
        Ok(one)
    }

    pub(super) fn extensions(&mut self) -> Result<Extensions> {
        let ranges = self.range_list()?;
        let options = options::list(&mut self.lexer)?;
        self.lexer.require(';')?;
        Ok(Extensions { ranges, options })
    }

    pub(super) fn ranges(&mut self) -> Result<Vec<Range>> {
        let ranges = self.range_list()?;
        self.lexer.require(';')?;
        self.lexer.end_of_declaration()?;
        Ok(ranges)
    }

    pub(super) fn range_list(&mut self) -> Result<Vec<Range>> {
        let mut ranges = Vec::new();
        loop {
            ranges.push(match self.lexer.peek()? {
                '"' | '\'' => Range::Name(self.lexer.quoted()?),
                _ => self.range()?,
            });
            if !self.lexer.take(',')? {
                return Ok(ranges);
            }
        }
    }

    pub(super) fn range(&mut self) -> Result<Range> {
        let start = self.lexer.integer()?;
        if matches!(self.lexer.peek()?, ',' | ';' | '[') {
            return Ok(Range::One(start));
        }
        if self.lexer.word()? != "to" {
            return Err(self.lexer.error("expected ',', ';' or 'to'"));
        }
        let before_end = self.lexer.position();
        if self.lexer.word()? == "max" {
            return Ok(Range::Span(start, None));
        }
        self.lexer.go_back(before_end);
        Ok(Range::Span(start, Some(self.lexer.integer()?)))
    }
}
