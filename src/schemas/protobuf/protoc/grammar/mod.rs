//! The syntax of a file, of its enums and of its services.

mod messages;
mod values;

use std::fmt::Display;

use super::Lines;
use super::tokens::{Kind, Token, Tokens, integer};
use crate::protobuf::pool::{Scalar, joined};
use crate::protobuf::tree::{Enum, EnumValue, File, Method, Service, Setting, TypeName, Visibility};

/// Errors are `LINE:COLUMN: why`.
type Result<T> = std::result::Result<T, String>;

/// Looking up a type takes longer the longer the names around it are.
const MAX_NAME: usize = 1000;

pub fn parse(text: &str) -> Result<(File, Lines)> {
    let mut tokens = Tokens::new(text);
    let mut parser = Parser {
        token: tokens.read()?,
        tokens,
        proto3: false,
        edition: None,
        scope: String::new(),
        lines: Lines::new(),
    };
    Ok((parser.file()?, parser.lines))
}

struct Parser<'a> {
    /// The next token, and those after it.
    token: Token<'a>,
    tokens: Tokens<'a>,
    proto3: bool,
    edition: Option<u16>,
    /// The names of the open messages, with dots between them.
    scope: String,
    lines: Lines,
}

impl<'a> Parser<'a> {
    fn fail<T>(&self, why: impl Display) -> Result<T> {
        Err(self.tokens.error_at(self.token.at, why))
    }

    fn expected<T>(&self, what: impl Display) -> Result<T> {
        match self.token.kind {
            Kind::End => self.fail(format!("expected {what} but the file ends")),
            _ => self.fail(format!("expected {what} but found '{:.40}'", self.token.text)),
        }
    }

    fn advance(&mut self) -> Result<&'a str> {
        let text = self.token.text;
        self.token = self.tokens.read()?;
        Ok(text)
    }

    /// The token after the next one.
    fn second(&self) -> Result<&'a str> {
        let mut tokens = self.tokens;
        Ok(tokens.read()?.text)
    }

    /// Takes the next token if it is this one.
    fn take(&mut self, text: &str) -> Result<bool> {
        let is_there = self.token.text == text;
        if is_there {
            self.advance()?;
        }
        Ok(is_there)
    }

    fn require(&mut self, text: &str) -> Result<()> {
        if self.take(text)? {
            Ok(())
        } else {
            self.expected(format!("'{text}'"))
        }
    }

    /// Whether a block goes on. Takes its closing brace, and empty statements.
    fn is_in_block(&mut self) -> Result<bool> {
        while self.take(";")? {}
        match self.token.kind {
            Kind::End => self.expected("'}'"),
            _ => Ok(!self.take("}")?),
        }
    }

    fn name(&mut self) -> Result<&'a str> {
        match self.token.kind {
            Kind::Name if self.token.text.len() > MAX_NAME => {
                self.fail(format!("a name has at most {MAX_NAME} characters"))
            }
            Kind::Name => self.advance(),
            _ => self.expected("a name"),
        }
    }

    /// The name of what is being declared.
    fn declared_name(&mut self) -> Result<String> {
        let line = self.token.line;
        let name = self.name()?;
        if self.scope.len() + name.len() > MAX_NAME {
            return self.fail(format!(
                "a name has at most {MAX_NAME} characters, with the names around it"
            ));
        }
        self.lines.insert(joined(&self.scope, name), line);
        Ok(name.to_owned())
    }

    /// Reads the body of what has this name.
    fn inside<T>(&mut self, name: &str, read: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let inner = joined(&self.scope, name);
        let outer = std::mem::replace(&mut self.scope, inner);
        let found = read(self);
        self.scope = outer;
        found
    }

    fn dotted_name(&mut self) -> Result<String> {
        let mut name = self.name()?.to_owned();
        while self.take(".")? {
            name.extend([".", self.name()?]);
        }
        Ok(name)
    }

    /// A name that may begin with a dot.
    fn reference(&mut self) -> Result<String> {
        let dot = if self.take(".")? { "." } else { "" };
        Ok(format!("{dot}{}", self.dotted_name()?))
    }

    fn is_at_scalar(&self) -> bool {
        Scalar::from_name(self.token.text).is_some()
    }

    fn message_name(&mut self) -> Result<String> {
        match self.is_at_scalar() || self.token.text == "group" {
            true => self.expected("the name of a message"),
            false => self.reference(),
        }
    }

    fn number(&mut self, may_be_negative: bool) -> Result<i32> {
        let sign = if may_be_negative && self.take("-")? { -1 } else { 1 };
        if self.token.kind != Kind::Integer {
            return self.expected("a number");
        }
        match integer(self.token.text).and_then(|number| i32::try_from(sign * number).ok()) {
            Some(number) => self.advance().map(|_| number),
            None => self.fail("the number is too large"),
        }
    }

    fn is_at_string(&self) -> bool {
        matches!(self.token.kind, Kind::String(_))
    }

    /// Strings that follow each other are one.
    fn bytes(&mut self) -> Result<Vec<u8>> {
        if !self.is_at_string() {
            return self.expected("a string");
        }
        let mut all = Vec::new();
        while let Kind::String(bytes) = &self.token.kind {
            all.extend(bytes);
            self.advance()?;
        }
        Ok(all)
    }

    fn text(&mut self) -> Result<String> {
        String::from_utf8(self.bytes()?).or_else(|_| self.fail("the string before this is not UTF-8"))
    }

    fn file(&mut self) -> Result<File> {
        let mut file = File::default();
        self.syntax(&mut file)?;
        while self.token.kind != Kind::End {
            let visibility = self.visibility()?;
            match self.token.text {
                ";" => self.require(";")?,
                "package" if file.package.is_some() => return self.fail("a file has only one package"),
                "package" => {
                    self.advance()?;
                    file.package = Some(self.dotted_name()?);
                    if file.package().len() > 511 || file.package().matches('.').count() > 100 {
                        return self.fail("the name of the package is too long");
                    }
                    self.require(";")?;
                }
                "import" => self.import(&mut file)?,
                "option" => file.options.push(self.option()?),
                "message" => file.messages.push(self.message(visibility)?),
                "enum" => file.enums.push(self.enumeration(visibility)?),
                "extend" => file.extends.push(self.extend(&mut Vec::new())?),
                "service" => file.services.push(self.service()?),
                "syntax" | "edition" => return self.fail(format!("'{}' must be the first statement", self.token.text)),
                _ => return self.expected("a statement such as 'message'"),
            }
        }
        Ok(file)
    }

    fn syntax(&mut self, file: &mut File) -> Result<()> {
        if !matches!(self.token.text, "syntax" | "edition") {
            return Ok(());
        }
        let word = self.advance()?;
        self.require("=")?;
        let at = self.token.at;
        let text = self.text()?;
        match (word, text.as_str()) {
            ("syntax", "proto2" | "proto3") => file.syntax = Some(text),
            ("edition", "2023" | "2024") => file.edition = text.parse().ok(),
            _ => {
                let known = if word == "syntax" {
                    "proto2 or proto3"
                } else {
                    "2023 or 2024"
                };
                return Err(self
                    .tokens
                    .error_at(at, format!("unknown {word} {text:?}: use {known}")));
            }
        }
        (self.proto3, self.edition) = (file.is_proto3(), file.edition);
        self.require(";")
    }

    fn is_2024(&self) -> bool {
        self.edition.is_some_and(|year| year >= 2024)
    }

    /// `export` or `local`, before a message or an enum.
    fn visibility(&mut self) -> Result<Option<Visibility>> {
        let visibility = match self.token.text {
            "export" if self.is_2024() => Visibility::Export,
            "local" if self.is_2024() => Visibility::Local,
            _ => return Ok(None),
        };
        self.advance()?;
        match self.token.text {
            "message" | "enum" => Ok(Some(visibility)),
            _ => self.expected("'message' or 'enum'"),
        }
    }

    fn import(&mut self, file: &mut File) -> Result<()> {
        self.require("import")?;
        let names = match self.token.text {
            "option" if !self.is_2024() => return self.fail("'import option' needs edition 2024"),
            "option" => &mut file.option_imports,
            _ if !file.option_imports.is_empty() => {
                return self.fail("'import option' must come after the other imports");
            }
            "weak" if self.is_2024() => return self.fail("edition 2024 has no 'import weak'"),
            "weak" => &mut file.weak_imports,
            "public" => &mut file.public_imports,
            _ => &mut file.imports,
        };
        if matches!(self.token.text, "option" | "weak" | "public") {
            self.advance()?;
        }
        names.push(self.text()?);
        self.require(";")
    }

    fn enumeration(&mut self, visibility: Option<Visibility>) -> Result<Enum> {
        self.require("enum")?;
        let mut one = Enum {
            name: self.declared_name()?,
            visibility,
            ..Enum::default()
        };
        self.require("{")?;
        while self.is_in_block()? {
            match self.token.text {
                "option" => one.options.push(self.option()?),
                "reserved" => one.reserved.push(self.reserved(true)?),
                _ => {
                    // The values are in the scope around the enum.
                    let name = self.declared_name()?;
                    self.require("=")?;
                    let (number, options) = (self.number(true)?, self.options()?);
                    self.require(";")?;
                    one.values.push(EnumValue { name, number, options });
                }
            }
        }
        Ok(one)
    }

    fn service(&mut self) -> Result<Service> {
        self.require("service")?;
        let name = self.declared_name()?;
        let (mut options, mut methods) = (Vec::new(), Vec::new());
        self.require("{")?;
        while self.is_in_block()? {
            match self.token.text {
                "option" => options.push(self.option()?),
                _ => methods.push(self.inside(&name, Self::method)?),
            }
        }
        Ok(Service { name, options, methods })
    }

    fn method(&mut self) -> Result<Method> {
        self.require("rpc")?;
        let name = self.declared_name()?;
        let (request_is_stream, request) = self.message_of_method()?;
        self.require("returns")?;
        let (response_is_stream, response) = self.message_of_method()?;
        let mut options: Vec<Setting> = Vec::new();
        if self.take("{")? {
            while self.is_in_block()? {
                options.push(self.option()?);
            }
        } else {
            self.require(";")?;
        }
        Ok(Method {
            name,
            request,
            request_is_stream,
            response,
            response_is_stream,
            options,
        })
    }

    fn message_of_method(&mut self) -> Result<(bool, TypeName)> {
        self.require("(")?;
        let found = (self.take("stream")?, TypeName::Plain(self.message_name()?));
        self.require(")")?;
        Ok(found)
    }
}
