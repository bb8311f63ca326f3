//! The text of a `.proto` file, laid out as the registry stores it.

mod values;

use std::fmt::{Display, Write};

use values::{Ranges, quoted};

use super::tree::{Enum, Extend, Extensions, Field, File, Group, Message, Method, Oneof, Range, Service, Visibility};

pub fn print(file: &File) -> String {
    let mut printer = Printer {
        has_edition: file.edition.is_some(),
        ..Printer::default()
    };
    printer.file(file);
    printer.out
}

#[derive(Debug, Default)]
struct Printer {
    out: String,
    /// How many blocks are open.
    depth: usize,
    has_edition: bool,
}

fn visibility(visibility: Option<Visibility>) -> &'static str {
    match visibility {
        None => "",
        Some(Visibility::Export) => "export ",
        Some(Visibility::Local) => "local ",
    }
}

impl Printer {
    fn file(&mut self, file: &File) {
        if let Some(syntax) = &file.syntax {
            self.line(format_args!("syntax = {};", quoted(syntax)));
        }
        if let Some(edition) = file.edition {
            self.line(format_args!("edition = \"{edition}\";"));
        }
        if let Some(package) = &file.package {
            self.line(format_args!("package {package};"));
        }
        if file.all_imports().next().is_some() {
            self.out.push('\n');
        }
        for (kind, names) in [
            ("", &file.imports),
            ("public ", &file.public_imports),
            ("weak ", &file.weak_imports),
            ("option ", &file.option_imports),
        ] {
            for name in names {
                self.line(format_args!("import {kind}{};", quoted(name)));
            }
        }
        self.part(&file.options, Self::option);
        if !file.messages.is_empty() || !file.enums.is_empty() {
            self.out.push('\n');
        }
        file.messages.iter().for_each(|message| self.message(message));
        file.enums.iter().for_each(|one| self.enumeration(one));
        self.part(&file.extends, Self::extend);
        self.part(&file.services, Self::service);
    }

    fn part<T>(&mut self, items: &[T], print: fn(&mut Self, &T)) {
        if !items.is_empty() {
            self.out.push('\n');
        }
        items.iter().for_each(|item| print(self, item));
    }

    fn indent(&mut self, depth: usize) {
        self.out.extend(std::iter::repeat_n("  ", depth));
    }

    fn line(&mut self, text: impl Display) {
        self.indent(self.depth);
        let _ = writeln!(self.out, "{text}");
    }

    /// `header { ... }`, on one line if there is nothing inside.
    fn block(&mut self, header: impl Display, end: &str, body: impl FnOnce(&mut Self)) {
        self.indent(self.depth);
        let _ = write!(self.out, "{header}");
        self.braces(end, body);
    }

    fn braces(&mut self, end: &str, body: impl FnOnce(&mut Self)) {
        self.out.push_str(" {");
        let empty = self.out.len();
        self.out.push('\n');
        self.depth += 1;
        body(self);
        self.depth -= 1;
        if self.out.len() == empty + 1 {
            self.out.truncate(empty);
        } else {
            self.indent(self.depth);
        }
        let _ = writeln!(self.out, "}}{end}");
    }

    /// Parts of one kind, with an empty line before the first unless it begins the block. In nested blocks the registry
    /// indents that line.
    fn parts<T>(&mut self, items: &[T], print: fn(&mut Self, &T)) {
        if !items.is_empty() {
            self.gap();
        }
        items.iter().for_each(|item| print(self, item));
    }

    fn gap(&mut self) {
        if !self.out.ends_with("{\n") {
            self.indent(self.depth - 1);
            self.out.push('\n');
        }
    }

    fn message(&mut self, message: &Message) {
        self.indent(self.depth);
        let _ = write!(self.out, "{}message {}", visibility(message.visibility), message.name);
        self.body(message);
    }

    fn body(&mut self, message: &Message) {
        self.braces("", |p| {
            p.parts(&message.reserved, |p, ranges| p.reserved(ranges));
            p.parts(&message.options, Self::option);
            p.parts(&message.fields, Self::field);
            if message.oneofs.iter().any(|oneof| !oneof.is_empty()) {
                p.gap();
            }
            message
                .oneofs
                .iter()
                .filter(|oneof| !oneof.is_empty())
                .for_each(|oneof| p.oneof(oneof));
            p.parts(&message.groups, Self::group);
            p.parts(&message.extends, Self::extend);
            p.parts(&message.extensions, Self::extensions);
            if !message.messages.is_empty() || !message.enums.is_empty() {
                p.gap();
            }
            message.messages.iter().for_each(|message| p.message(message));
            message.enums.iter().for_each(|one| p.enumeration(one));
        });
    }

    fn reserved(&mut self, ranges: &[Range]) {
        let text = Ranges(ranges).to_string();
        // Editions have no quotes around names.
        let text = if self.has_edition { text.replace('"', "") } else { text };
        self.line(format_args!("reserved {text};"));
    }

    fn extensions(&mut self, extensions: &Extensions) {
        self.indent(self.depth);
        let _ = write!(self.out, "extensions {}", Ranges(&extensions.ranges));
        self.settings(&extensions.options);
        self.out.push_str(";\n");
    }

    fn oneof(&mut self, oneof: &Oneof) {
        self.block(format_args!("oneof {}", oneof.name), "", |p| {
            p.parts(&oneof.options, Self::option);
            p.parts(&oneof.fields, Self::field);
            p.parts(&oneof.groups, Self::group);
        });
    }

    fn group(&mut self, group: &Group) {
        let label = group
            .label
            .map(|label| format!("{} ", label.as_str()))
            .unwrap_or_default();
        self.indent(self.depth);
        let _ = write!(self.out, "{label}group {} = {}", group.body.name, group.number);
        self.settings(&group.options);
        self.body(&group.body);
    }

    fn extend(&mut self, extend: &Extend) {
        self.block(format_args!("extend {}", extend.name), "", |p| {
            p.parts(&extend.fields, Self::field);
            p.parts(&extend.groups, Self::group);
        });
    }

    fn field(&mut self, field: &Field) {
        self.indent(self.depth);
        if let Some(label) = field.label {
            self.out.push_str(label.as_str());
            self.out.push(' ');
        }
        let _ = write!(self.out, "{} {} = {}", field.kind, field.name, field.number);
        self.settings(&field.options);
        self.out.push_str(";\n");
    }

    fn enumeration(&mut self, one: &Enum) {
        self.block(
            format_args!("{}enum {}", visibility(one.visibility), one.name),
            "",
            |p| {
                one.reserved.iter().for_each(|ranges| p.reserved(ranges));
                one.options.iter().for_each(|option| p.option(option));
                for value in &one.values {
                    p.indent(p.depth);
                    let _ = write!(p.out, "{} = {}", value.name, value.number);
                    p.settings(&value.options);
                    p.out.push_str(";\n");
                }
            },
        );
    }

    fn service(&mut self, service: &Service) {
        self.block(format_args!("service {}", service.name), "", |p| {
            p.parts(&service.options, Self::option);
            p.parts(&service.methods, Self::method);
        });
    }

    fn method(&mut self, method: &Method) {
        let stream = |is_stream| if is_stream { "stream " } else { "" };
        let header = format!(
            "rpc {} ({}{}) returns ({}{})",
            method.name,
            stream(method.request_is_stream),
            method.request,
            stream(method.response_is_stream),
            method.response
        );
        if method.options.is_empty() {
            self.line(format_args!("{header};"));
        } else {
            self.block(header, ";", |p| {
                method.options.iter().for_each(|option| p.option(option))
            });
        }
    }
}
