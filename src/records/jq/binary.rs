//! Notices an expression that reads a key or a value that is not text.
//!
//! A record's line has such a part as `value_base64`. To jq, `.value` is then null, which looks like a tombstone. So for
//! these lines, a check is inserted wherever the expression reads such a field. It halts, because `try`, `?` and `//`
//! would hide an error.

use qj::jq::lang::ast::{DictPair, DictPairKind, Node, NodeKind, ObjPatKind, Pattern, PatternKind};
use qj::jq::value::Value;

use super::syntax::{self, Insertions};

/// The names of the parts of a record or a header.
const PARTS: [&str; 2] = ["key", "value"];

const CHECK: &str = r#"
def _kt_text($part):
  if type == "object" and has($part + "_base64") and (has($part) | not)
  then {_kt_binary: $part, offset} | halt_error
  end;"#;

/// An expression has read a binary part as null.
#[derive(Debug)]
pub struct Miss {
    /// `key` or `value`.
    pub part: String,
    /// `None` for a header.
    pub offset: Option<String>,
}

impl Miss {
    /// Returns `None` if the expression has halted for another reason.
    pub(super) fn of(halt_message: &Value) -> Option<Self> {
        let fields = halt_message.as_object()?;
        let offset = fields.get("offset").filter(|offset| !offset.is_null());

        Some(Self {
            part: fields.get("_kt_binary")?.as_str()?.to_owned(),
            offset: offset.map(Value::to_json),
        })
    }
}

/// Whether JSON may have a binary part.
pub(super) fn may_be_in(json: &[u8]) -> bool {
    memchr::memmem::find(json, b"_base64\"").is_some()
}

/// Returns the code with its checks, or `None` if it needs none. Code that names `value_base64` expects `.value` to be
/// missing.
pub(super) fn checked(code: &str, tree: &Node) -> Option<String> {
    let mut insertions = Insertions::default();

    for node in syntax::nodes(tree) {
        for part in PARTS {
            if !code.contains(&format!("{part}_base64")) {
                add_checks(node, part, &mut insertions);
            }
        }
    }

    // On one line, it changes no line number.
    insertions.apply_to(code).map(|code| CHECK.replace('\n', " ") + &code)
}

fn add_checks(node: &Node, part: &str, insertions: &mut Insertions) {
    let check = format!(r#"_kt_text("{part}")"#);

    match &node.kind {
        NodeKind::Index { target, key, .. } if syntax::field_name(key).as_deref() == Some(part) => match target {
            Some(target) => insertions.surround(target, "(".to_owned(), format!(" | {check})")),
            None => insertions.insert(node.loc.start, format!(" {check}")),
        },
        NodeKind::Object(pairs) => {
            for pair in pairs.iter().filter(|pair| is_shorthand_for(pair, part)) {
                insertions.insert(pair.loc.end, format!(": {check}.{part}"));
            }
        }
        NodeKind::As { source, patterns, .. }
        | NodeKind::Reduce { source, patterns, .. }
        | NodeKind::Foreach { source, patterns, .. }
            if patterns.iter().any(|pattern| binds(pattern, part)) =>
        {
            insertions.surround(source, "(".to_owned(), format!(" | {check})"));
        }
        NodeKind::Call { name, .. } if name == "from_entries" => {
            insertions.surround(node, format!("(map({check}) | "), ")".to_owned());
        }
        _ => {}
    }
}

/// Whether it is written like the pairs of `{key, value}`.
fn is_shorthand_for(pair: &DictPair, part: &str) -> bool {
    match &pair.kind {
        DictPairKind::NameShorthand(name) => name == part,
        DictPairKind::StrShorthand(name) => name.constant_value().as_deref() == Some(part),
        _ => false,
    }
}

/// Whether it is a pattern like `{$value}` or `{value: $text}`.
fn binds(pattern: &Pattern, part: &str) -> bool {
    let PatternKind::Object(entries) = &pattern.kind else {
        return false;
    };

    entries.iter().any(|entry| match &entry.kind {
        ObjPatKind::Var(name) | ObjPatKind::VarPattern(name, _) | ObjPatKind::Named(name, _) => name == part,
        ObjPatKind::Str(name, _) => name.constant_value().as_deref() == Some(part),
        ObjPatKind::Computed { .. } | ObjPatKind::Error(_) => false,
    })
}
