//! Options, ranges, names of types, and strings.

use std::fmt::{Display, Write};

use super::Printer;
use crate::protobuf::tree::{Range, Setting, TypeName, Value};

impl Printer {
    pub(super) fn option(&mut self, option: &Setting) {
        self.indent(self.depth);
        self.out.push_str("option ");
        self.setting(option);
        self.out.push_str(";\n");
    }

    pub(super) fn setting(&mut self, setting: &Setting) {
        let _ = write!(self.out, "{} = ", setting.name);
        self.value(&setting.value);
    }

    /// Options in brackets. A single one stays on the same line.
    pub(super) fn settings(&mut self, settings: &[Setting]) {
        match settings {
            [] => {}
            [only] => {
                self.out.push_str(" [");
                self.setting(only);
                self.out.push(']');
            }
            several => {
                self.out.push(' ');
                self.items('[', several, ']', Self::setting);
            }
        }
    }

    pub(super) fn value(&mut self, value: &Value) {
        match value {
            Value::Word(word) => self.out.push_str(word),
            Value::Text(text) => self.out.push_str(&quoted(text)),
            Value::Bytes(bytes) => {
                self.out.push('"');
                for byte in bytes {
                    let _ = write!(self.out, "\\{byte:03o}");
                }
                self.out.push('"');
            }
            Value::List(values) => self.items('[', values, ']', Self::value),
            Value::Map(entries) => self.items('{', entries, '}', |p, (name, value)| {
                let _ = write!(p.out, "{name}: ");
                p.value(value);
            }),
        }
    }

    pub(super) fn items<T>(&mut self, open: char, items: &[T], close: char, print: fn(&mut Self, &T)) {
        self.out.push(open);
        self.depth += 1;
        for (number, item) in items.iter().enumerate() {
            self.out.push_str(if number == 0 { "\n" } else { ",\n" });
            self.indent(self.depth);
            print(self, item);
        }
        self.depth -= 1;
        self.out.push('\n');
        self.indent(self.depth);
        self.out.push(close);
    }
}

impl Display for TypeName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Plain(name) => f.write_str(name),
            Self::Map(key, value) => write!(f, "map<{key}, {value}>"),
        }
    }
}

pub struct Ranges<'a>(pub &'a [Range]);

impl Display for Ranges<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (number, range) in self.0.iter().enumerate() {
            if number > 0 {
                f.write_str(", ")?;
            }
            match range {
                Range::One(number) => write!(f, "{number}")?,
                Range::Span(start, Some(end)) => write!(f, "{start} to {end}")?,
                Range::Span(start, None) => write!(f, "{start} to max")?,
                Range::Name(name) => f.write_str(&quoted(name))?,
            }
        }
        Ok(())
    }
}

pub fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '\\' | '"' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\t' => quoted.push_str("\\t"),
            '\u{7}' => quoted.push_str("\\a"),
            '\u{8}' => quoted.push_str("\\b"),
            '\u{b}' => quoted.push_str("\\v"),
            '\u{c}' => quoted.push_str("\\f"),
            other => quoted.push(other),
        }
    }
    quoted.push('"');
    quoted
}
