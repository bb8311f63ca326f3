//! The rules for a field: its type, its default and its other options.

use super::options::{Target, Type, fits};
use super::style::{self, Case};
use super::{Checked, Checker, Fault, Symbol, refuse};
use crate::protobuf::features::{self, Features, Presence};
use crate::protobuf::pool::{Scalar, camel_case, joined};
use crate::protobuf::tree::{Field, Label, TypeName, Value, is_set, option};

/// How a field belongs to its message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Plain,
    InOneof,
    Extension,
    /// An extension of a message with `message_set_wire_format`.
    InMessageSet,
}

impl Role {
    fn is_extension(self) -> bool {
        matches!(self, Self::Extension | Self::InMessageSet)
    }
}

/// A field whose type is known.
struct Typed<'a> {
    /// With the package.
    name: String,
    field: &'a Field,
    role: Role,
    /// Of a map, that of its values.
    kind: Type<'a>,
    features: Features,
}

impl<'a> Checker<'a> {
    pub(super) fn field(&mut self, scope: &str, field: &Field, role: Role, features: Features) -> Checked {
        let name = joined(scope, &field.name);
        self.options(&name, scope, Target::Field, &field.options)?;
        let features = features.with(&field.options);
        style::check(features, &name, Case::LowerSnake)?;
        let kind = self.type_of(&name, scope, &field.kind)?;
        let typed = Typed {
            name,
            field,
            role,
            kind,
            features,
        };
        typed.check_type(self.file.is_proto3())?;
        typed.check_default(self.file.is_proto3())?;
        typed.check_options(self.file.edition)?;
        typed.check_features()
    }

    fn type_of(&mut self, user: &str, scope: &str, kind: &TypeName) -> Checked<Type<'a>> {
        let name = match kind {
            TypeName::Plain(name) => name,
            TypeName::Map(key, value) => {
                let key = self.type_of(user, scope, key)?;
                let is_key = matches!(key, Type::Scalar(scalar) if !matches!(scalar, Scalar::Float | Scalar::Double | Scalar::Bytes));
                refuse(!is_key, user, "the key of a map must be an integer, a bool or a string")?;
                return self.type_of(user, scope, value);
            }
        };
        if let Some(scalar) = Scalar::from_name(name) {
            return Ok(Type::Scalar(scalar));
        }
        let found = self.find(user, scope, name, true)?;
        Type::of(self.symbols, found).ok_or_else(|| match found.symbol {
            Symbol::Entry => Fault::new(user, format!("{name} holds the entries of a map, and cannot be named")),
            _ => Fault::new(user, format!("{name} is not a type")),
        })
    }
}

impl Typed<'_> {
    fn refuse(&self, is_wrong: bool, why: &str) -> Checked {
        refuse(is_wrong, &self.name, why)
    }

    fn is_message(&self) -> bool {
        self.field.is_map() || matches!(self.kind, Type::Message(_))
    }

    fn is_text(&self) -> bool {
        matches!(self.kind, Type::Scalar(Scalar::String | Scalar::Bytes))
    }

    fn can_pack(&self) -> bool {
        self.field.is_repeated() && !self.is_message() && !self.is_text()
    }

    fn is_implicit(&self) -> bool {
        self.features.presence == Presence::Implicit && self.role == Role::Plain && self.field.label.is_none()
    }

    fn check_type(&self, proto3: bool) -> Checked {
        let is_required = self.field.label == Some(Label::Required) || self.features.presence == Presence::Required;
        self.refuse(
            is_required && self.role.is_extension(),
            "an extension cannot be required",
        )?;
        let is_item = self.is_message() && !self.field.is_repeated() && !self.field.is_group;
        self.refuse(
            self.role == Role::InMessageSet && !is_item,
            "a message set holds only optional messages",
        )?;
        if let Type::Enum { declared, is_closed } = self.kind {
            self.refuse(
                is_closed && proto3,
                "proto3 cannot use a closed enum, such as one of proto2",
            )?;
            self.refuse(
                is_closed && self.is_implicit(),
                "a field with implicit presence needs an open enum",
            )?;
            let begins_with_zero = declared.values.first().is_none_or(|value| value.number == 0);
            self.refuse(
                self.field.is_map() && !begins_with_zero,
                "the first value of an enum in a map must be 0",
            )?;
        }
        Ok(())
    }

    fn check_default(&self, proto3: bool) -> Checked {
        let Some(value) = option(&self.field.options, "default") else {
            return Ok(());
        };
        self.refuse(proto3, "proto3 has no defaults")?;
        self.refuse(self.field.is_repeated(), "a repeated field has no default")?;
        self.refuse(self.is_message(), "a message has no default")?;
        self.refuse(self.is_implicit(), "a field with implicit presence has no default")?;
        fits(self.kind, value, false).map_err(|wanted| Fault::new(&self.name, format!("the default must be {wanted}")))
    }

    fn check_options(&self, edition: Option<u16>) -> Checked {
        let options = &self.field.options;
        match option(options, "json_name") {
            None => {}
            Some(Value::Text(name)) => {
                self.refuse(
                    self.role.is_extension() && *name != camel_case(&self.field.name),
                    "an extension has no json_name",
                )?;
            }
            Some(_) => return self.refuse(true, "json_name must be printable text in quotes"),
        }
        let has_packed = option(options, "packed").is_some();
        self.refuse(
            has_packed && edition.is_some(),
            "editions have features.repeated_field_encoding for packed",
        )?;
        self.refuse(
            is_set(options, "packed") && !self.can_pack(),
            "only repeated numbers can be packed",
        )?;
        let is_lazy = is_set(options, "lazy") || is_set(options, "unverified_lazy");
        self.refuse(
            is_lazy && (!self.is_message() || self.field.is_group),
            "only a message can be lazy",
        )?;
        let has_ctype = option(options, "ctype").is_some();
        self.refuse(
            has_ctype && edition >= Some(2024),
            "edition 2024 has features.(pb.cpp).string_type for ctype",
        )?;
        let is_long = matches!(
            self.kind,
            Type::Scalar(Scalar::Int64 | Scalar::Uint64 | Scalar::Sint64 | Scalar::Fixed64 | Scalar::Sfixed64)
        );
        let has_jstype = matches!(option(options, "jstype"), Some(Value::Word(kind)) if kind != "JS_NORMAL");
        self.refuse(
            has_jstype && (!is_long || self.field.is_map()),
            "jstype is only for integers of 64 bits",
        )
    }

    fn check_features(&self) -> Checked {
        let field = self.field;
        for (feature, value) in features::given(&field.options) {
            let applies = match feature {
                "field_presence" => {
                    let may_choose = self.role == Role::Plain && !field.is_repeated();
                    may_choose && !(self.is_message() && value == "IMPLICIT")
                }
                "repeated_field_encoding" => self.can_pack() || field.is_repeated() && value != "PACKED",
                "utf8_validation" => {
                    let has_text_key = matches!(&field.kind, TypeName::Map(key, _) if key.to_string() == "string");
                    has_text_key || matches!(self.kind, Type::Scalar(Scalar::String))
                }
                "message_encoding" => self.is_message() && !field.is_map(),
                _ => true,
            };
            self.refuse(!applies, &format!("{feature} = {value} cannot be set for such a field"))?;
        }
        Ok(())
    }
}
