//! The values that expressions read and give, and their parser.

use std::cell::RefCell;

use qj::io::simd::SimdParser;
use qj::io::tape::{Doc, Node, NodeKind};
use qj::jq::value::print::dump_to_vec;
use qj::jq::value::{Array, DumpOptions, Error, Object, Value, parse_sized};

use super::reads::Reads;

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// JSON may be nested 1,024 levels deep, so `build` gets a further stack if less than this is left.
const STACK_RESERVE_BYTES: usize = 64 << 10;
const FURTHER_STACK_BYTES: usize = 1 << 20;

thread_local! {
    static PARSER: RefCell<SimdParser> = RefCell::default();
}

/// The input or a result of an expression.
#[derive(Clone, Debug)]
pub struct Json(pub(super) Value);

impl Json {
    pub fn is_null(&self) -> bool {
        self.0.is_null()
    }

    pub fn is_number(&self) -> bool {
        matches!(self.0, Value::Number(_))
    }

    pub(crate) fn is_container(&self) -> bool {
        matches!(self.0, Value::Array(_) | Value::Object(_))
    }

    /// Whether jq's `select` would keep its input.
    pub fn is_true(&self) -> bool {
        self.0.is_truthy()
    }

    /// Appends a string without quotes, and anything else as JSON.
    pub fn write(&self, is_indented: bool, out: &mut Vec<u8>) {
        match &self.0 {
            Value::String(text) => out.extend_from_slice(text.as_bytes()),
            other if is_indented => dump_to_vec(other, &DumpOptions::pretty(), out),
            other => dump_to_vec(other, &DumpOptions::compact(), out),
        }
    }
}

/// Parses what jq parses. That is more than simdjson does, such as `NaN` and integers beyond 64 bits.
pub(super) fn parse(bytes: &[u8], reads: &Reads) -> Result<Value, Error> {
    match parse_strict(bytes, reads) {
        Some(value) => Ok(value),
        None => parse_sized(bytes),
    }
}

/// Returns `None` if the bytes are not UTF-8 and strict JSON, or beyond simdjson's limits.
pub(super) fn parse_strict(bytes: &[u8], reads: &Reads) -> Option<Value> {
    if bytes.starts_with(BYTE_ORDER_MARK) {
        return None;
    }

    let parsed = PARSER.with_borrow_mut(|parser| {
        parser.parse_with(bytes, 0, bytes.len(), |parsed| match reads {
            Reads::Whole => parsed.value().ok(),
            _ => {
                let document = parsed.doc();
                Some(build(&document, document.root(), reads))
            }
        })
    });
    parsed.ok()?
}

/// Builds the part of a parsed value that an expression reads.
fn build(document: &Doc<'_>, node: Node, reads: &Reads) -> Value {
    match document.kind(node) {
        NodeKind::Null => Value::Null,
        NodeKind::False => Value::Bool(false),
        NodeKind::True => Value::Bool(true),
        NodeKind::Number => Value::Number(document.number(node)),
        NodeKind::String => Value::from(document.str(node)),
        NodeKind::Array => on_enough_stack(|| Value::Array(build_array(document, node, reads))),
        NodeKind::Object => on_enough_stack(|| Value::Object(build_object(document, node, reads))),
    }
}

fn on_enough_stack(build: impl FnOnce() -> Value) -> Value {
    stacker::maybe_grow(STACK_RESERVE_BYTES, FURTHER_STACK_BYTES, build)
}

fn build_array(document: &Doc<'_>, node: Node, reads: &Reads) -> Array {
    let mut array = Array::new();
    let Some(of_item) = reads.of_item() else {
        return array;
    };

    let Ok(()) = document.for_each_element(node, |item| {
        array.push(build(document, item, of_item));
        Ok::<(), !>(())
    });
    array
}

fn build_object(document: &Doc<'_>, node: Node, reads: &Reads) -> Object {
    let mut object = Object::new();

    let Ok(()) = document.for_each_entry(node, |name, value| {
        let name = document.str(name);

        if let Some(of_field) = reads.of_field(name) {
            object.insert(name.into(), build(document, value, of_field));
        }
        Ok::<(), !>(())
    });
    object
}

/// Tracks the nesting depth of JSON, one byte at a time.
#[derive(Debug, Default)]
pub struct Nesting {
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl Nesting {
    /// Returns the depth after this byte. An open string counts as one level.
    pub fn take(&mut self, byte: u8) -> usize {
        let follows_backslash = std::mem::take(&mut self.is_escaped);

        match byte {
            // An escaped byte, such as the quote of `\"`, neither opens nor closes anything.
            _ if follows_backslash => {}
            b'"' => self.is_in_string = !self.is_in_string,
            b'\\' => self.is_escaped = self.is_in_string,
            b'[' | b'{' if !self.is_in_string => self.depth += 1,
            b']' | b'}' if !self.is_in_string => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
        self.depth + usize::from(self.is_in_string)
    }
}
