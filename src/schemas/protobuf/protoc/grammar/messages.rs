//! The syntax of messages and their fields.

use super::{Parser, Result};
use crate::protobuf::options;
use crate::protobuf::pool::entry_name;
use crate::protobuf::protoc::tokens::Kind;
use crate::protobuf::tree::{Extend, Extensions, Field, Group, Label, Message, Oneof, Range, TypeName, Visibility};

/// How deeply messages may be nested. `protoc` has the same limit.
const MAX_DEPTH: usize = 31;

/// What a field is declared in.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Around {
    Message,
    Oneof,
    Extend,
}

/// Where a field, a group and the name of a nested type go.
type Members<'m> = (&'m mut Vec<Field>, &'m mut Vec<Group>, &'m mut Vec<String>);

impl Parser<'_> {
    pub(super) fn message(&mut self, visibility: Option<Visibility>) -> Result<Message> {
        self.require("message")?;
        let name = self.declared_name()?;
        Ok(Message {
            visibility,
            ..self.body(name)?
        })
    }

    fn body(&mut self, name: String) -> Result<Message> {
        if self.scope.split('.').count() >= MAX_DEPTH {
            return self.fail(format!("messages are nested more than {MAX_DEPTH} levels deep"));
        }
        let mut message = Message::default();
        self.require("{")?;
        self.inside(&name, |parser| {
            while parser.is_in_block()? {
                parser.statement(&mut message)?;
            }
            Ok(())
        })?;
        Ok(Message { name, ..message })
    }

    fn statement(&mut self, message: &mut Message) -> Result<()> {
        let visibility = self.visibility()?;
        match self.token.text {
            "message" => {
                let nested = self.message(visibility)?;
                message.order.push(nested.name.clone());
                message.messages.push(nested);
            }
            "enum" => message.enums.push(self.enumeration(visibility)?),
            "option" => message.options.push(self.option()?),
            "reserved" => message.reserved.push(self.reserved(false)?),
            "extend" => message.extends.push(self.extend(&mut message.order)?),
            "oneof" => message.oneofs.push(self.oneof(&mut message.order)?),
            "extensions" => {
                self.advance()?;
                let (ranges, options) = (self.separated(|parser| parser.range(false))?, self.options()?);
                self.require(";")?;
                message.extensions.push(Extensions { ranges, options });
            }
            _ => self.member(
                Around::Message,
                (&mut message.fields, &mut message.groups, &mut message.order),
            )?,
        }
        Ok(())
    }

    /// `order` gets the names of the groups.
    pub(super) fn extend(&mut self, order: &mut Vec<String>) -> Result<Extend> {
        self.require("extend")?;
        let name = self.message_name()?;
        let (mut fields, mut groups) = (Vec::new(), Vec::new());
        self.require("{")?;
        loop {
            self.member(Around::Extend, (&mut fields, &mut groups, order))?;
            if self.take("}")? {
                return Ok(Extend { name, fields, groups });
            }
        }
    }

    fn oneof(&mut self, order: &mut Vec<String>) -> Result<Oneof> {
        self.require("oneof")?;
        let name = self.declared_name()?;
        let (mut options, mut fields, mut groups) = (Vec::new(), Vec::new(), Vec::new());
        self.require("{")?;
        loop {
            match self.token.text {
                "option" => options.push(self.option()?),
                _ => self.member(Around::Oneof, (&mut fields, &mut groups, order))?,
            }
            if self.take("}")? {
                return Ok(Oneof {
                    name,
                    options,
                    fields,
                    groups,
                });
            }
        }
    }

    fn label(&mut self, around: Around) -> Result<Option<Label>> {
        let label = match self.token.text {
            "optional" => Label::Optional,
            "required" => Label::Required,
            "repeated" => Label::Repeated,
            _ => return Ok(None),
        };
        match label {
            _ if around == Around::Oneof => self.fail("the fields of a oneof have no label"),
            Label::Required if self.proto3 => self.fail("proto3 has no required fields"),
            Label::Optional | Label::Required if self.edition.is_some() => self.fail(format!(
                "editions have no label '{}': set features.field_presence",
                label.as_str()
            )),
            _ => self.advance().map(|_| Some(label)),
        }
    }

    /// A field or a group.
    fn member(&mut self, around: Around, (fields, groups, order): Members<'_>) -> Result<()> {
        let label = self.label(around)?;
        let is_proto2 = !self.proto3 && self.edition.is_none();
        let is_map = self.token.text == "map" && self.second()? == "<";
        let kind = match self.token.text {
            _ if is_map && around != Around::Message => return self.fail("a map cannot be in a oneof or an extension"),
            _ if is_map && label.is_some() => return self.fail("a map has no label"),
            _ if is_map => Some(self.map()?),
            _ if is_proto2 && label.is_none() && around != Around::Oneof => {
                return self.expected("'required', 'optional' or 'repeated' (the syntax is proto2)");
            }
            "group" if !is_proto2 => return self.fail("only proto2 has groups"),
            "group" => self.advance().map(|_| None)?,
            _ => Some(self.type_name()?),
        };
        if kind.is_none() && !self.token.text.starts_with(|c: char| c.is_ascii_uppercase()) {
            return self.expected("a name that begins with a capital letter");
        }
        let name = self.declared_name()?;
        self.require("=")?;
        let (number, options) = (self.number(false)?, options::of_field(self.options()?));
        let Some(kind) = kind else {
            order.push(name.clone());
            groups.push(Group {
                label,
                number,
                options,
                body: self.body(name)?,
            });
            return Ok(());
        };
        order.extend(is_map.then(|| entry_name(&name)));
        fields.push(Field {
            label,
            kind,
            name,
            number,
            options,
            is_group: false,
        });
        self.require(";")
    }

    fn map(&mut self) -> Result<TypeName> {
        self.require("map")?;
        self.require("<")?;
        let key = self.type_name()?;
        self.require(",")?;
        let value = self.type_name()?;
        self.require(">")?;
        Ok(TypeName::Map(Box::new(key), Box::new(value)))
    }

    fn type_name(&mut self) -> Result<TypeName> {
        Ok(TypeName::Plain(match self.is_at_scalar() {
            true => self.advance()?.to_owned(),
            false => self.message_name()?,
        }))
    }

    /// One or more, with commas between them.
    pub(super) fn separated<T>(&mut self, read: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut all = vec![read(self)?];
        while self.take(",")? {
            all.push(read(self)?);
        }
        Ok(all)
    }

    pub(super) fn reserved(&mut self, may_be_negative: bool) -> Result<Vec<Range>> {
        self.require("reserved")?;
        let ranges = match (&self.token.kind, self.edition) {
            (Kind::String(_), None) => self.separated(|parser| parser.text().map(Range::Name))?,
            (Kind::Name, Some(_)) => self.separated(|parser| Ok(Range::Name(parser.name()?.to_owned())))?,
            (Kind::String(_), Some(_)) => return self.fail("in editions, reserved names have no quotes"),
            (Kind::Name, None) => return self.fail("reserved names need quotes"),
            _ => self.separated(|parser| parser.range(may_be_negative))?,
        };
        self.require(";")?;
        Ok(ranges)
    }

    fn range(&mut self, may_be_negative: bool) -> Result<Range> {
        let start = self.number(may_be_negative)?;
        Ok(if !self.take("to")? {
            Range::One(start)
        } else if self.take("max")? {
            Range::Span(start, None)
        } else {
            Range::Span(start, Some(self.number(may_be_negative)?))
        })
    }
}
