//! Fields, groups, and their types.

use super::{MAX_DEPTH, Member, Parser, Result};
use crate::protobuf::options;
use crate::protobuf::tree::{Field, Group, Label, Message, TypeName};

impl Parser<'_> {
    /// A field with a label, or without one in proto3. `word` is its first word, at `start`.
    pub(super) fn member(&mut self, start: usize, word: &str) -> Result<Member> {
        let label = match word {
            "required" if self.proto3 => {
                return Err(self
                    .lexer
                    .error_at(start, "'required' label forbidden in proto3 field declarations"));
            }
            "required" => Label::Required,
            "optional" => Label::Optional,
            "repeated" => Label::Repeated,
            "group" if self.proto3 => return self.group(None).map(Member::Group),
            _ if self.proto3 || word == "map" => return self.field(None, word).map(Member::Field),
            _ => return Err(self.lexer.error_at(start, format!("unexpected label: {word}"))),
        };
        match self.lexer.word()? {
            "group" => self.group(Some(label)).map(Member::Group),
            "map" => Err(self.lexer.error_at(start, "'map' type cannot have label")),
            word => self.field(Some(label), word).map(Member::Field),
        }
    }

    pub(super) fn field(&mut self, label: Option<Label>, word: &str) -> Result<Field> {
        let kind = self.type_starting_with(word, 0)?;
        let name = self.lexer.name()?.to_owned();
        self.check_name(&name)?;
        self.lexer.require('=')?;
        let number = self.lexer.integer()?;
        let options = options::of_field(options::list(&mut self.lexer)?);
        self.lexer.require(';')?;
        self.lexer.end_of_declaration()?;
        Ok(Field {
            label,
            kind,
            name,
            number,
            options,
            is_group: false,
        })
    }

    pub(super) fn check_name(&self, name: &str) -> Result<()> {
        if name.starts_with(|c: char| c.is_ascii_digit()) {
            return Err(self.lexer.error("field and constant names cannot start with a digit"));
        }
        Ok(())
    }

    pub(super) fn group(&mut self, label: Option<Label>) -> Result<Group> {
        let name = self.lexer.word()?.to_owned();
        self.lexer.require('=')?;
        let number = self.lexer.integer()?;
        self.lexer.require('{')?;
        let mut fields = Vec::new();
        while !self.lexer.take('}')? {
            let start = self.lexer.position();
            let word = self.lexer.word()?;
            match self.member(start, word)? {
                Member::Field(field) => fields.push(field),
                Member::Group(_) => return Err(self.lexer.error_at(start, "expected field declaration, was a group")),
            }
        }
        Ok(Group {
            label,
            number,
            options: Vec::new(),
            body: Message {
                name,
                fields,
                ..Message::default()
            },
        })
    }

    pub(super) fn type_name(&mut self, depth: usize) -> Result<TypeName> {
        let word = self.lexer.word()?;
        self.type_starting_with(word, depth)
    }

    pub(super) fn type_starting_with(&mut self, word: &str, depth: usize) -> Result<TypeName> {
        if depth > MAX_DEPTH {
            return Err(self.lexer.error("a type is nested too deeply"));
        }
        if word != "map" {
            return Ok(TypeName::Plain(word.to_owned()));
        }
        if !self.lexer.take('<')? {
            return Err(self.lexer.error("expected '<'"));
        }
        let key = self.type_name(depth + 1)?;
        if !self.lexer.take(',')? {
            return Err(self.lexer.error("expected ','"));
        }
        let value = self.type_name(depth + 1)?;
        self.lexer.require('>')?;
        Ok(TypeName::Map(Box::new(key), Box::new(value)))
    }
}
