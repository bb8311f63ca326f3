//! The syntax of options. Values in braces are in Protobuf's text format.

use super::{Parser, Result};
use crate::protobuf::options::{MAX_DEPTH, merge_repeated};
use crate::protobuf::protoc::tokens::Kind;
use crate::protobuf::tree::{Setting, Value};

impl Parser<'_> {
    /// `option name = value;`
    pub(super) fn option(&mut self) -> Result<Setting> {
        self.require("option")?;
        let setting = self.setting()?;
        self.require(";")?;
        Ok(setting)
    }

    /// `[name = value, ...]`, if it is there.
    pub(super) fn options(&mut self) -> Result<Vec<Setting>> {
        if !self.take("[")? {
            return Ok(Vec::new());
        }
        let settings = self.separated(Self::setting)?;
        self.require("]")?;
        Ok(settings)
    }

    fn setting(&mut self) -> Result<Setting> {
        let mut parts = Vec::new();
        while parts.is_empty() || self.take(".")? {
            if self.take("(")? {
                parts.push(format!("({})", self.reference()?));
                self.require(")")?;
            } else {
                parts.push(self.name()?.to_owned());
            }
        }
        self.require("=")?;
        let value = if self.token.text == "{" {
            self.braces(0)?
        } else {
            self.scalar()?
        };
        Ok(Setting {
            name: parts.join("."),
            value,
        })
    }

    fn scalar(&mut self) -> Result<Value> {
        if self.is_at_string() {
            let is_unprintable = |c: char| c.is_control() && !('\u{7}'..='\r').contains(&c);
            return Ok(match String::from_utf8(self.bytes()?) {
                Ok(text) if !text.contains(is_unprintable) => Value::Text(text),
                Ok(text) => Value::Bytes(text.into_bytes()),
                Err(e) => Value::Bytes(e.into_bytes()),
            });
        }
        let sign = if self.take("-")? { "-" } else { "" };
        match self.token.kind {
            // Registries cannot read the plus of an exponent.
            Kind::Name | Kind::Integer | Kind::Float => {
                Ok(Value::Word(format!("{sign}{}", self.advance()?.replace('+', ""))))
            }
            _ => self.expected("a value"),
        }
    }

    /// The fields of a message, in braces or angle brackets.
    fn braces(&mut self, depth: usize) -> Result<Value> {
        if depth > MAX_DEPTH {
            return self.fail(format!("an option is nested more than {MAX_DEPTH} levels deep"));
        }
        let close = if self.advance()? == "{" { "}" } else { ">" };
        let mut entries = Vec::new();
        while !self.take(close)? {
            let name = self.field_name()?;
            let has_colon = self.take(":")?;
            let item = |parser: &mut Self| match parser.token.text {
                "{" | "<" => parser.braces(depth + 1),
                _ if has_colon => parser.scalar(),
                _ => parser.expected("':'"),
            };
            let value = if !self.take("[")? {
                item(self)?
            } else if self.take("]")? {
                Value::List(Vec::new())
            } else {
                let values = self.separated(item)?;
                self.require("]")?;
                Value::List(values)
            };
            entries.push((name, value));
            if !self.take(",")? {
                self.take(";")?;
            }
        }
        Ok(Value::Map(merge_repeated(entries)))
    }

    /// `name`, `[an.extension]` or `[host/type.of.Any]`.
    fn field_name(&mut self) -> Result<String> {
        if !self.take("[")? {
            return Ok(self.name()?.to_owned());
        }
        let mut name = self.dotted_name()?;
        if self.take("/")? {
            name = format!("{name}/{}", self.dotted_name()?);
        }
        self.require("]")?;
        Ok(format!("[{name}]"))
    }
}
