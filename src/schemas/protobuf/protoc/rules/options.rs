//! The rules for options. Each is a field or an extension of a message in `descriptor.proto`, and has its type.

use std::collections::HashSet;

use super::{Checked, Checker, Defined, Fault, Strictness, Symbol, Symbols, refuse};
use crate::protobuf::features;
use crate::protobuf::pool::Scalar;
use crate::protobuf::protoc::symbols::outer;
use crate::protobuf::protoc::tokens::integer;
use crate::protobuf::tree::{Enum, Field, Label, Message, Setting, TypeName, Value, option};

/// What has options.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Target {
    File,
    Message,
    Field,
    Oneof,
    ExtensionRange,
    Enum,
    EnumValue,
    Service,
    Method,
}

impl Target {
    /// The message with its options, and what `targets` calls it.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Self::File => ("FileOptions", "TARGET_TYPE_FILE"),
            Self::Message => ("MessageOptions", "TARGET_TYPE_MESSAGE"),
            Self::Field => ("FieldOptions", "TARGET_TYPE_FIELD"),
            Self::Oneof => ("OneofOptions", "TARGET_TYPE_ONEOF"),
            Self::ExtensionRange => ("ExtensionRangeOptions", "TARGET_TYPE_EXTENSION_RANGE"),
            Self::Enum => ("EnumOptions", "TARGET_TYPE_ENUM"),
            Self::EnumValue => ("EnumValueOptions", "TARGET_TYPE_ENUM_ENTRY"),
            Self::Service => ("ServiceOptions", "TARGET_TYPE_SERVICE"),
            Self::Method => ("MethodOptions", "TARGET_TYPE_METHOD"),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub enum Type<'a> {
    Scalar(Scalar),
    Enum { declared: &'a Enum, is_closed: bool },
    Message(Holder<'a>),
}

/// A message, with the symbols that the types of its fields are among.
#[derive(Debug, Clone, Copy)]
pub struct Holder<'a> {
    symbols: &'a Symbols<'a>,
    name: &'a str,
    message: &'a Message,
}

impl<'a> Type<'a> {
    pub fn of(symbols: &'a Symbols<'a>, defined: &'a Defined<'a>) -> Option<Self> {
        match defined.symbol {
            Symbol::Message(message) => Some(Self::Message(Holder {
                symbols,
                name: &defined.name,
                message,
            })),
            Symbol::Enum { declared, is_closed } => Some(Self::Enum { declared, is_closed }),
            _ => None,
        }
    }

    /// `None` for a map.
    fn named(symbols: &'a Symbols<'a>, scope: &str, kind: &TypeName) -> Option<Self> {
        let TypeName::Plain(name) = kind else { return None };
        let scalar = Scalar::from_name(name).map(Self::Scalar);
        scalar.or_else(|| Self::of(symbols, symbols.find(scope, name, None, true)?))
    }
}

/// Checks a value that is not a message. The error says what it should be. The text format, which is used in braces,
/// has more spellings.
pub fn fits(kind: Type<'_>, value: &Value, is_in_braces: bool) -> Result<(), String> {
    let word = if let Value::Word(word) = value {
        word.as_str()
    } else {
        ""
    };
    let whole = |least: i128, most: i128| {
        let fits = integer(word).is_some_and(|number| (least..=most).contains(&number));
        (
            fits && (least < 0 || !word.starts_with('-')),
            format!("an integer from {least} to {most}"),
        )
    };
    let (fits, wanted) = match kind {
        Type::Message(holder) => (false, format!("the fields of {} in braces", holder.name)),
        Type::Enum { declared, is_closed } => {
            let number = integer(word)
                .filter(|_| is_in_braces)
                .and_then(|number| i32::try_from(number).ok());
            let is_known = declared
                .values
                .iter()
                .any(|value| value.name == word || Some(value.number) == number);
            (
                is_known || number.is_some() && !is_closed,
                format!("a value of {}", declared.name),
            )
        }
        Type::Scalar(Scalar::String | Scalar::Bytes) => {
            (matches!(value, Value::Text(_) | Value::Bytes(_)), "a string".to_owned())
        }
        Type::Scalar(Scalar::Bool) => {
            let is_short = is_in_braces && matches!(word, "True" | "False" | "t" | "f" | "1" | "0");
            (is_short || matches!(word, "true" | "false"), "true or false".to_owned())
        }
        Type::Scalar(Scalar::Float | Scalar::Double) => {
            let word = word.strip_prefix('-').unwrap_or(word);
            let is_long = is_in_braces && matches!(word.to_lowercase().as_str(), "inf" | "infinity" | "nan");
            let is_number = word.starts_with(|c: char| c.is_ascii_digit() || c == '.');
            (
                is_number || is_long || matches!(word, "inf" | "nan"),
                "a number".to_owned(),
            )
        }
        Type::Scalar(Scalar::Int32 | Scalar::Sint32 | Scalar::Sfixed32) => whole(i32::MIN.into(), i32::MAX.into()),
        Type::Scalar(Scalar::Int64 | Scalar::Sint64 | Scalar::Sfixed64) => whole(i64::MIN.into(), i64::MAX.into()),
        Type::Scalar(Scalar::Uint32 | Scalar::Fixed32) => whole(0, u32::MAX.into()),
        Type::Scalar(Scalar::Uint64 | Scalar::Fixed64) => whole(0, u64::MAX.into()),
    };
    if fits { Ok(()) } else { Err(wanted) }
}

/// The field that an option or a part of one sets, and its type unless it is a map.
type Part<'a> = (&'a Field, Option<Type<'a>>);

impl<'a> Checker<'a> {
    /// Checks the options of `owner`, which is declared in `scope`.
    pub(super) fn options(&self, owner: &str, scope: &str, target: Target, options: &[Setting]) -> Checked {
        let mut seen = HashSet::new();
        for Setting { name, value } in options {
            let is_custom = name.contains('(');
            let is_repeated = match name.as_str() {
                // These depend on the field's type.
                "default" | "json_name" if target == Target::Field => false,
                _ if is_custom && self.strictness == Strictness::Records => continue,
                _ => {
                    let checked = self.option(scope, target, name, value);
                    checked.map_err(|why| Fault::new(owner, format!("option {name}: {why}")))?
                }
            };
            if !is_repeated {
                refuse(seen.contains(name), owner, &format!("option {name} is set twice"))?;
            }
            mark_as_set(name, value, &mut seen);
        }
        let mut seen = HashSet::new();
        for (feature, value) in features::given(options)
            .into_iter()
            .filter(|(name, _)| !name.contains(['(', '[']))
        {
            refuse(
                !seen.insert(feature),
                owner,
                &format!("the feature {feature} is set twice"),
            )?;
            refuse(
                value.ends_with("_UNKNOWN") || value == "0",
                owner,
                &format!("the feature {feature} cannot be {value}"),
            )?;
        }
        Ok(())
    }

    /// Returns whether the option may be repeated.
    fn option(&self, scope: &str, target: Target, name: &str, value: &Value) -> Result<bool, String> {
        let parts = parts(name);
        match parts[0] {
            "features" if self.file.edition.is_none() => return Err("only editions have features".to_owned()),
            "uninterpreted_option" => return Err("the name is reserved".to_owned()),
            _ => {}
        }
        let options = self.standard.get(&format!("google.protobuf.{}", target.names().0));
        let mut kind = options.and_then(|defined| Type::of(self.standard, defined));
        let mut last: Option<&Field> = None;
        for part in parts {
            let Some(Type::Message(holder)) = kind.filter(|_| !last.is_some_and(Field::is_repeated)) else {
                return Err(format!("what comes before {part} is not a single message"));
            };
            let (field, inner) = self.part(scope, target, holder, part)?;
            (last, kind) = (Some(field), inner);
        }
        self.value(target, kind, value, false)?;
        Ok(last.is_some_and(Field::is_repeated))
    }

    /// A field of a message, or in parentheses or brackets an extension of it.
    fn part(&self, scope: &str, target: Target, holder: Holder<'a>, name: &str) -> Result<Part<'a>, String> {
        let (field, kind) = if name.starts_with(['(', '[']) {
            let name = &name[1..name.len() - 1];
            let found = self.symbols.find(scope, name, Some(&self.for_options), false);
            let found = found.ok_or_else(|| format!("{name} is not defined; import the file that declares it"))?;
            let scope = outer(&found.name);
            let is_extended = |name: &str| {
                self.symbols
                    .find(scope, name, None, true)
                    .is_some_and(|found| found.name == holder.name)
            };
            match found.symbol {
                Symbol::Extension(extend, field) if is_extended(&extend.name) => {
                    (field, Type::named(self.symbols, scope, &field.kind))
                }
                _ => return Err(format!("{name} is not an extension of {}", holder.name)),
            }
        } else {
            let is_meant = |field: &&Field| field.name == name || field.is_group && field.kind.to_string() == name;
            let field = holder.message.all_fields().find(is_meant);
            let field = field.ok_or_else(|| format!("{} has no field {name}", holder.name))?;
            (field, Type::named(holder.symbols, holder.name, &field.kind))
        };
        self.check_use(target, field)?;
        Ok((field, kind))
    }

    /// An option can be limited to some targets and editions.
    fn check_use(&self, target: Target, field: &Field) -> Result<(), String> {
        let here = Value::Word(target.names().1.to_owned());
        let mut targets = field
            .options
            .iter()
            .filter(|option| option.name == "targets")
            .peekable();
        if targets.peek().is_some() && !targets.any(|option| option.value == here) {
            return Err(format!("{} cannot be set here", field.name));
        }
        let (Some(edition), Some(Value::Map(support))) = (self.file.edition, option(&field.options, "feature_support"))
        else {
            return Ok(());
        };
        for (key, value) in support {
            let Value::Word(value) = value else { continue };
            match (
                key.as_str(),
                value.strip_prefix("EDITION_").and_then(|year| year.parse::<u16>().ok()),
            ) {
                ("edition_introduced", Some(year)) if edition < year => {
                    return Err(format!("{} needs edition {year}", field.name));
                }
                ("edition_removed", Some(year)) if edition >= year => {
                    return Err(format!("{} was removed in edition {year}", field.name));
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn value(&self, target: Target, kind: Option<Type<'a>>, value: &Value, is_in_braces: bool) -> Result<(), String> {
        match (kind, value) {
            (Some(Type::Message(holder)), Value::Map(entries)) => self.entries(target, holder, entries),
            (Some(kind), value) => fits(kind, value, is_in_braces).map_err(|wanted| format!("expected {wanted}")),
            (None, Value::Map(entries)) if entries.iter().all(|(name, _)| name == "key" || name == "value") => Ok(()),
            (None, _) => Err("expected a key and a value in braces".to_owned()),
        }
    }

    fn entries(&self, target: Target, holder: Holder<'a>, entries: &[(String, Value)]) -> Result<(), String> {
        let mut given = HashSet::new();
        // A name with a slash is the type of what an `Any` holds.
        for (name, value) in entries.iter().filter(|(name, _)| !name.contains('/')) {
            let (field, kind) = self.part(holder.name, target, holder, name)?;
            given.insert(&field.name);
            let values = match value {
                Value::List(values) if field.is_repeated() => values.as_slice(),
                Value::List(_) => return Err(format!("{name} takes one value")),
                value => std::slice::from_ref(value),
            };
            for value in values {
                self.value(target, kind, value, true)
                    .map_err(|why| format!("{name}: {why}"))?;
            }
        }
        let is_given = |field: &&Field| given.contains(&field.name);
        if let Some(oneof) = holder
            .message
            .oneofs
            .iter()
            .find(|oneof| oneof.fields.iter().filter(is_given).count() > 1)
        {
            return Err(format!("only one field of {} can be set", oneof.name));
        }
        match holder
            .message
            .fields
            .iter()
            .find(|field| field.label == Some(Label::Required) && !is_given(field))
        {
            Some(field) => Err(format!("{} is required", field.name)),
            None => Ok(()),
        }
    }
}

/// Adds the name of an option, those of the messages around it and those of the fields in its value.
fn mark_as_set(name: &str, value: &Value, seen: &mut HashSet<String>) {
    let parts = parts(name);
    seen.extend((1..=parts.len()).map(|count| parts[..count].join(".")));
    if let Value::Map(entries) = value {
        seen.extend(entries.iter().map(|(field, _)| format!("{name}.{field}")));
    }
}

/// Splits `(a.b).c` into `(a.b)` and `c`.
fn parts(name: &str) -> Vec<&str> {
    let mut is_inside = false;
    let is_between = |c: char| {
        is_inside = c == '(' || is_inside && c != ')';
        c == '.' && !is_inside
    };
    name.split(is_between).collect()
}
