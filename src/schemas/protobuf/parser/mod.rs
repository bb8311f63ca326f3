//! Reads a `.proto` file as the registry does, which checks less than `protoc`, but is stricter in some places.

mod enums;
mod fields;
mod services;

use std::collections::HashMap;

use super::lexer::Lexer;
use super::options;
use super::tree::{Extend, Field, File, Group, Message, Oneof};
use crate::InvalidSchema;

/// How deeply messages and types may be nested. `protoc` has the same limit.
const MAX_DEPTH: usize = 32;

type Result<T> = std::result::Result<T, InvalidSchema>;

/// A field or a group.
#[expect(clippy::large_enum_variant, reason = "it is only returned, never stored")]
enum Member {
    Field(Field),
    Group(Group),
}

struct Parser<'a> {
    lexer: Lexer<'a>,
    proto3: bool,
}

/// Reads a file as strictly as the registry does.
pub fn parse(text: &str) -> Result<File> {
    Parser {
        lexer: Lexer::new(text),
        proto3: false,
    }
    .file()
}

impl<'a> Parser<'a> {
    fn file(&mut self) -> Result<File> {
        let mut file = File::default();
        // Where each name is defined, for the error about a duplicate. A service may have the name of a type.
        let mut names = HashMap::new();
        let mut is_first = true;
        while !self.lexer.at_end()? {
            let was_first = std::mem::take(&mut is_first);
            if self.lexer.take(';')? {
                continue;
            }
            let start = self.lexer.position();
            let word = self.lexer.word()?;
            match word {
                "syntax" => self.syntax(&mut file, start, was_first)?,
                "package" => {
                    file.package = Some(self.lexer.name()?.to_owned());
                    self.lexer.require(';')?;
                }
                "import" => self.import(&mut file)?,
                "option" => {
                    file.options.push(options::setting(&mut self.lexer)?);
                    self.lexer.require(';')?;
                }
                "reserved" => drop(self.ranges()?),
                "extend" => file.extends.push(self.extend()?),
                "message" => file.messages.push(self.message(0)?),
                "enum" => file.enums.push(self.enumeration()?),
                "service" => file.services.push(self.service()?),
                _ => return Err(self.lexer.error_at(start, format!("unexpected label: {word}"))),
            }
            let name = match word {
                "message" => file.messages.last().map(|message| &message.name),
                "enum" => file.enums.last().map(|one| &one.name),
                "service" => file.services.last().map(|service| &service.name),
                _ => None,
            };
            if let Some(name) = name
                && let Some(first) = names.insert((word == "service", name.clone()), start)
            {
                let (start, first) = (self.lexer.line_and_column(start), self.lexer.line_and_column(first));
                let why = format!("Could not parse Protobuf - {name} ({start}) is already defined at {first}");
                return Err(InvalidSchema(why));
            }
        }
        Ok(file)
    }

    fn syntax(&mut self, file: &mut File, start: usize, is_first: bool) -> Result<()> {
        if file.syntax.is_some() {
            return Err(self.lexer.error_at(start, "too many syntax definitions"));
        }
        self.lexer.require('=')?;
        if !is_first {
            return Err(self
                .lexer
                .error_at(start, "'syntax' element must be the first declaration in a file"));
        }
        let syntax = self.lexer.quoted()?;
        if syntax != "proto2" && syntax != "proto3" {
            return Err(self.lexer.error_at(start, format!("unexpected syntax: {syntax}")));
        }
        self.proto3 = syntax == "proto3";
        file.syntax = Some(syntax);
        self.lexer.require(';')
    }

    fn import(&mut self, file: &mut File) -> Result<()> {
        let is_quoted = matches!(self.lexer.peek()?, '"' | '\'');
        let name = self.lexer.string()?;
        match name.as_str() {
            "public" if !is_quoted => file.public_imports.push(self.lexer.string()?),
            "weak" if !is_quoted => file.weak_imports.push(self.lexer.string()?),
            _ => file.imports.push(name),
        }
        self.lexer.require(';')
    }

    fn message(&mut self, depth: usize) -> Result<Message> {
        if depth > MAX_DEPTH {
            return Err(self.lexer.error("a message is nested too deeply"));
        }
        let mut message = Message {
            name: self.lexer.name()?.to_owned(),
            ..Message::default()
        };
        self.lexer.require('{')?;
        while !self.lexer.take('}')? {
            if self.lexer.take(';')? {
                continue;
            }
            let start = self.lexer.position();
            match self.lexer.word()? {
                "option" => {
                    message.options.push(options::setting(&mut self.lexer)?);
                    self.lexer.require(';')?;
                }
                "reserved" => message.reserved.push(self.ranges()?),
                "message" => message.messages.push(self.message(depth + 1)?),
                "enum" => message.enums.push(self.enumeration()?),
                "extend" => message.extends.push(self.extend()?),
                "extensions" => message.extensions.push(self.extensions()?),
                "oneof" => message.oneofs.push(self.oneof()?),
                word => match self.member(start, word)? {
                    Member::Field(field) => message.fields.push(field),
                    Member::Group(group) => message.groups.push(group),
                },
            }
        }
        Ok(message)
    }

    fn extend(&mut self) -> Result<Extend> {
        let mut extend = Extend {
            name: self.lexer.name()?.to_owned(),
            fields: Vec::new(),
            groups: Vec::new(),
        };
        self.lexer.require('{')?;
        while !self.lexer.take('}')? {
            if self.lexer.take(';')? {
                continue;
            }
            let start = self.lexer.position();
            match self.lexer.word()? {
                // The registry drops these options.
                "option" => {
                    options::setting(&mut self.lexer)?;
                    self.lexer.require(';')?;
                }
                "reserved" => drop(self.ranges()?),
                word => match self.member(start, word)? {
                    Member::Field(field) => extend.fields.push(field),
                    Member::Group(group) => extend.groups.push(group),
                },
            }
        }
        Ok(extend)
    }

    fn oneof(&mut self) -> Result<Oneof> {
        let name = self.lexer.name()?.to_owned();
        let mut oneof = Oneof {
            name,
            options: Vec::new(),
            fields: Vec::new(),
            groups: Vec::new(),
        };
        self.lexer.require('{')?;
        while !self.lexer.take('}')? {
            match self.lexer.word()? {
                "option" => {
                    oneof.options.push(options::setting(&mut self.lexer)?);
                    self.lexer.require(';')?;
                }
                "group" => oneof.groups.push(self.group(None)?),
                word => oneof.fields.push(self.field(None, word)?),
            }
        }
        Ok(oneof)
    }
}
