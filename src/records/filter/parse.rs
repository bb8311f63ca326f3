//! Parses the text of a filter: `FIELD OPERATOR OPERAND`, or a condition in jq's language.
//!
//! The parser accepts the spellings that people know from other languages, such as `==`, `<>` and `=~`. It rejects
//! likely mistakes, such as `=>10` or two conditions joined by `and`, instead of treating them as literal text.

use std::cmp::Ordering;
use std::sync::LazyLock;

use fancy_regex::{Regex, RegexBuilder};
use kt_java::regex::MAX_REGEX_STEPS;

use super::sieve::Prefilter;
use super::{Condition, Field, Fields, Test};
use crate::jq::{Jq, Nesting};
use crate::path::{self, Part, Path, Step};

/// The characters that begin an operator, after an optional `!`.
const OPERATORS: &[u8] = b"=~<>";
/// Characters that show that a field is jq code, not a plain path.
const JQ_OPERATORS: [char; 9] = ['|', '(', '+', '*', '/', '%', ',', '?', ':'];

/// The field of a condition that either part of a record may meet.
const KEY_OR_VALUE: &str = "key|value";

/// Finds the start of another condition, such as ` and value=` in `key=a and value=b`.
static SECOND_CONDITION: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?i)(\s(and|or)\s|&&|\|\|)\s*(key|value|header)\b\S*\s*!?[=~<>]";
    Regex::new(pattern).expect("a valid pattern")
});

pub(super) fn condition(text: &str) -> Result<Condition, String> {
    if text.trim_start().starts_with(['.', '(']) {
        return jq_condition(text);
    }

    let is_path = ["key.", "key[", "value.", "value["]
        .iter()
        .any(|start| text.trim_start().starts_with(start));
    let operator_start = find_operator(text, is_path).ok_or("expected =, !=, ~ or !~")?;

    // In `key !~ a`, the `!` ends up before the split, so `head` becomes `key ` and `rest` is `~ a`.
    let (head, rest) = text.split_at(operator_start);
    let (head, has_not) = match head.strip_suffix('!') {
        Some(head) => (head, true),
        None => (head, false),
    };
    if SECOND_CONDITION.is_match(rest).unwrap_or(false) {
        return Err(
            "a filter has one condition; give several filters, or use jq's language: .a == 1 or .b == 2".to_owned(),
        );
    }

    let name = head.trim();
    let field = field(name, is_path)?;
    let has_blank_before = head.ends_with(' ');
    let test = test(rest, &field, has_not, has_blank_before)?;

    // The operator `<>` is a negation by itself.
    let is_negated = if rest.starts_with("<>") { !has_not } else { has_not };
    Ok(Condition {
        field,
        name: name.to_owned(),
        test,
        is_negated,
        includes_key: name == KEY_OR_VALUE,
    })
}

/// Returns the position of the first operator character. A path may have such characters inside its quotes and
/// brackets, as in `value."a=b"=1`, so there only those outside of them count.
fn find_operator(text: &str, is_path: bool) -> Option<usize> {
    let mut nesting = Nesting::default();

    text.bytes().position(|byte| {
        // `take` must see every byte of a path, and returns how many quotes and brackets are open after it.
        let is_nested = is_path && nesting.take(byte) > 0;
        !is_nested && OPERATORS.contains(&byte)
    })
}

/// Parses the text before the operator.
fn field(name: &str, is_path: bool) -> Result<Field, String> {
    match (name, name.strip_prefix("header.")) {
        ("key", _) => Ok(Field::Whole(Part::Key)),
        ("value" | KEY_OR_VALUE, _) => Ok(Field::Whole(Part::Value)),
        (_, Some(header)) if !header.is_empty() => Ok(Field::Header(header.to_owned())),
        _ if is_path => json_field(name),
        _ => Err(format!("expected key, value or header.NAME, not '{name}'")),
    }
}

/// Parses the operator and its operand. `has_not` says whether a `!` precedes the operator, and `has_blank_before`
/// whether a blank follows the field. The caller applies the negation, also that of `<>`.
fn test(text: &str, field: &Field, has_not: bool, has_blank_before: bool) -> Result<Test, String> {
    if let Some(operand) = text.strip_prefix("<>") {
        return Ok(equality_test(operand));
    }
    if let Some(pattern) = text.strip_prefix("=~").or(text.strip_prefix('~')) {
        return regex_test(pattern, has_blank_before, field);
    }

    if let Some(operand) = text.strip_prefix('=') {
        let is_reversed_operator = operand
            .strip_prefix(['<', '>'])
            .is_some_and(|bound| bound.trim().parse::<f64>().is_ok());
        if is_reversed_operator {
            return Err("write >= or <=, or put a text that begins with < or > in quotes".to_owned());
        }
        return Ok(equality_test(operand));
    }

    if has_not {
        return Err("write <= or >= instead of !> or !<".to_owned());
    }
    Ok(ordering_test(text))
}

fn jq_condition(text: &str) -> Result<Condition, String> {
    if has_assignment(text) {
        return Err("in jq's language, = sets a field; compare with ==".to_owned());
    }

    // The first field that the code names serves as the condition's field, for the notes about missing fields.
    let start = text.trim_start_matches([' ', '(']);
    let is_in_name = |c: char| c.is_alphanumeric() || "._".contains(c);
    let name = start.split(|c| !is_in_name(c)).next().unwrap_or_default();
    let field = match name.parse::<Path>() {
        Ok(path) => Field::Inside(Part::Value, fields_at(&path.steps)?),
        Err(_) => Field::Whole(Part::Value),
    };
    Ok(Condition {
        field,
        name: name.to_owned(),
        test: Test::Jq(Jq::compile(text)?),
        is_negated: false,
        includes_key: false,
    })
}

/// Whether jq code has an assignment, that is, a lone `=` outside of its strings. In `.a=-1`, the `=` and the sign of
/// the number look like one operator, so `=-` counts too.
fn has_assignment(code: &str) -> bool {
    // Escaped quotes are removed first, because `outside_quotes` would take them for the end of a string.
    let without_escapes = code.replace("\\\\", "").replace("\\\"", "");
    let is_in_operator = |c: char| "=!<>|+-*/%".contains(c);

    let mut operators = outside_quotes(&without_escapes).flat_map(|piece| piece.split(|c| !is_in_operator(c)));
    operators.any(|operator| operator == "=" || operator == "=-")
}

/// The pieces of a text that are not between double quotes. An escaped quote counts like any other.
fn outside_quotes(text: &str) -> impl Iterator<Item = &str> {
    text.split('"').step_by(2)
}

/// Parses a field inside a JSON key or value: a plain path, or a path that continues in jq's language, such as
/// `value.items|length`.
fn json_field(name: &str) -> Result<Field, String> {
    let (part, rest) = match name.strip_prefix("key") {
        Some(rest) => (Part::Key, rest),
        None => (Part::Value, name.trim_start_matches("value")),
    };
    let as_jq = || Jq::compile(&format!(".{}", rest.strip_prefix('.').unwrap_or(rest)));
    let has_operator = outside_quotes(rest).any(|outside| outside.contains(JQ_OPERATORS) || outside.contains(" - "));

    // Text that is valid both ways counts as a plain path, unless it has a jq operator.
    let fields = match (name.parse::<Path>(), as_jq()) {
        (Ok(path), Err(_)) => fields_at(&path.steps)?,
        (Ok(path), Ok(_)) if !has_operator => fields_at(&path.steps)?,
        (_, Ok(path)) => Fields {
            path,
            skipping_path: None,
            prefilter: None,
            steps: Vec::new(),
            is_jq: true,
        },
        (Err(e), Err(_)) => return Err(e.to_string()),
    };
    Ok(Field::Inside(part, fields))
}

/// Compiles a plain path.
fn fields_at(steps: &[Step]) -> Result<Fields, String> {
    let mut skipping_path = None;
    if steps.iter().any(|step| matches!(step, Step::Each)) {
        let optional_steps: Vec<_> = steps.chunks(1).map(|step| path::as_jq(step) + "?").collect();
        skipping_path = Some(Jq::compile(&optional_steps.join(" | "))?);
    }

    Ok(Fields {
        path: Jq::compile(&path::as_jq(steps))?,
        skipping_path,
        prefilter: Prefilter::new(steps).map(Box::new),
        steps: steps.to_vec(),
        is_jq: false,
    })
}

fn between_quotes(text: &str) -> Option<&str> {
    let pairs = [('"', '"'), ('\'', '\''), ('“', '”'), ('‘', '’')];
    pairs
        .iter()
        .find_map(|(open, close)| text.strip_prefix(*open)?.strip_suffix(*close))
}

/// Removes the blanks and the quotes around an operand.
fn unquoted(text: &str) -> String {
    let text = text.trim();
    serde_json::from_str(text).unwrap_or_else(|_| between_quotes(text).unwrap_or(text).to_owned())
}

/// `typed` is the text after the first `=`, or after `<>`. Further `=` may belong to the operator, as in `key==a`, and
/// blanks and quotes may or may not be meant literally. So the test accepts each of these readings: `key=="a"` matches
/// the keys `="a"`, `"a"` and `a`.
fn equality_test(typed: &str) -> Test {
    let operand = typed.strip_prefix("==").or(typed.strip_prefix('=')).unwrap_or(typed);
    let mut texts = vec![typed.to_owned(), operand.trim().to_owned(), unquoted(operand)];
    texts.dedup();
    Test::Equals {
        texts,
        or_null: operand.trim() == "null",
    }
}

fn regex_test(typed: &str, has_blank_before: bool, field: &Field) -> Result<Test, String> {
    // In `value ~ abc`, the blanks only surround the operator. In `value~ abc`, the blank is part of the pattern.
    let pattern = if has_blank_before { typed.trim() } else { typed };

    // A whole key or value may be JSON, so `value~"id"` searches for the quotes too. In `value ~ "id"` and in
    // `value.name~"id"`, the quotes only delimit the pattern.
    let keeps_quotes = matches!(field, Field::Whole(_)) && !has_blank_before;
    let pattern = if keeps_quotes {
        pattern
    } else {
        between_quotes(pattern).unwrap_or(pattern)
    };

    let regex = RegexBuilder::new(pattern).backtrack_limit(MAX_REGEX_STEPS).build();
    regex.map(Test::Matches).map_err(|e| e.to_string())
}

/// `text` begins with `<` or `>`.
fn ordering_test(text: &str) -> Test {
    let (operator, operand) = text.split_at(1);
    Test::Compares {
        wanted_order: if operator == "<" {
            Ordering::Less
        } else {
            Ordering::Greater
        },
        or_equal: operand.starts_with('='),
        text: unquoted(operand.strip_prefix('=').unwrap_or(operand)),
    }
}
