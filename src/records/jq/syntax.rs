//! Walks the syntax tree of an expression, and inserts code at its nodes.

use qj::jq::lang::ast::{BinOp, DictPairKind, Literal, Node, NodeKind, ProgramBody, StrPart, StringLit};
use qj::jq::lang::parse_program;

/// The results of these functions have fields whose names are neither in the input nor in the expression's paths.
const MAKERS_OF_FIELDS: [&str; 5] = ["capture", "from_entries", "match", "setpath", "with_entries"];

/// Returns `None` if the code has a syntax error or no expression. The compiler says which.
///
/// # Errors
/// The code imports a module.
pub(super) fn parse(code: &str) -> Result<Option<Node>, String> {
    let Ok(program) = parse_program(code) else {
        return Ok(None);
    };
    if !program.imports.is_empty() {
        return Err("modules are not supported".to_owned());
    }

    match program.body {
        ProgramBody::Main(tree) => Ok(Some(tree)),
        ProgramBody::Library(_) => Ok(None),
    }
}

/// All nodes, each before those inside it. It does not recurse, because a list is as deep as it is long.
pub(super) fn nodes(tree: &Node) -> impl Iterator<Item = &Node> {
    let mut pending = vec![tree];

    std::iter::from_fn(move || {
        let node = pending.pop()?;
        add_children(node, &mut pending);
        Some(node)
    })
}

/// Leaves out the computed keys of patterns.
fn add_children<'a>(node: &'a Node, children: &mut Vec<&'a Node>) {
    match &node.kind {
        NodeKind::FuncDef { def, rest } => children.extend([&def.body, rest]),
        NodeKind::Call { args, .. } => children.extend(args),
        NodeKind::Str(string) => children.extend(interpolations(string)),
        NodeKind::Array(items) => children.extend(items.as_deref()),

        NodeKind::Label { body: inner, .. }
        | NodeKind::Each { target: inner, .. }
        | NodeKind::Optional(inner)
        | NodeKind::Neg(inner) => children.push(inner),

        NodeKind::Pipe(left, right)
        | NodeKind::Comma(left, right)
        | NodeKind::Binary {
            lhs: left, rhs: right, ..
        }
        | NodeKind::As {
            source: left,
            body: right,
            ..
        } => children.extend([&**left, right]),

        NodeKind::Index { target, key, .. } => children.extend(target.as_deref().into_iter().chain([&**key])),
        NodeKind::Slice { target, from, to, .. } => {
            children.push(target);
            children.extend(from.as_deref());
            children.extend(to.as_deref());
        }
        NodeKind::If { cond, then_, else_ } => {
            children.extend([&**cond, then_]);
            children.extend(else_.as_deref());
        }
        NodeKind::Try { body, handler } => {
            children.push(body);
            children.extend(handler.as_deref());
        }
        NodeKind::Reduce {
            source, init, update, ..
        } => children.extend([&**source, init, update]),
        NodeKind::Foreach {
            source,
            init,
            update,
            extract,
            ..
        } => {
            children.extend([&**source, init, update]);
            children.extend(extract.as_deref());
        }
        NodeKind::Object(pairs) => {
            for pair in pairs {
                add_parts_of_pair(&pair.kind, children);
            }
        }

        NodeKind::Identity
        | NodeKind::Recurse
        | NodeKind::Break(_)
        | NodeKind::Literal(_)
        | NodeKind::Format(_)
        | NodeKind::VarTake(_)
        | NodeKind::Var(_)
        | NodeKind::LocObject
        | NodeKind::Error => {}
    }
}

fn add_parts_of_pair<'a>(pair: &'a DictPairKind, parts: &mut Vec<&'a Node>) {
    match pair {
        DictPairKind::Named { value, .. } | DictPairKind::VarKey { value, .. } | DictPairKind::Error(value) => {
            parts.push(value);
        }
        DictPairKind::Str { key, value } => parts.extend(interpolations(key).chain([value])),
        DictPairKind::StrShorthand(key) => parts.extend(interpolations(key)),
        DictPairKind::Computed { key, value, .. } => parts.extend([key, value]),
        DictPairKind::Var(_) | DictPairKind::NameShorthand(_) | DictPairKind::LocObject => {}
    }
}

pub(super) fn interpolations(string: &StringLit) -> impl Iterator<Item = &Node> {
    string.parts.iter().filter_map(|part| match part {
        StrPart::Interp(node) => Some(node),
        StrPart::Text(_) => None,
    })
}

/// The name of the field that the key of an index stands for, as in `.a`, `."a"` and `.["a"]`.
pub(super) fn field_name(key: &Node) -> Option<String> {
    match &key.kind {
        NodeKind::Literal(Literal::String(name)) => Some(name.clone()),
        NodeKind::Str(string) => string.constant_value(),
        _ => None,
    }
}

/// The fields that an expression names, as in `.a`, `."a"` and `.["a"]`.
#[derive(Debug, Default)]
pub struct NamedFields {
    pub all: Vec<String>,
    /// Those with which a path ends: `b` in `.a.b`.
    pub last: Vec<String>,
}

impl NamedFields {
    pub fn of(code: &str) -> Self {
        match parse(code) {
            Ok(Some(tree)) => Self::in_tree(&tree, code),
            Ok(None) | Err(_) => Self::default(),
        }
    }

    /// The fields that the conditions of `select` test, without those that the expression may have made itself.
    pub fn of_selections(code: &str) -> Vec<String> {
        let Ok(Some(tree)) = parse(code) else {
            return Vec::new();
        };
        let mut tested = Vec::new();
        let mut made = Vec::new();

        for node in nodes(&tree) {
            match &node.kind {
                NodeKind::Call { name, args, .. } if name == "select" => {
                    tested.extend(args.iter().flat_map(|condition| Self::in_tree(condition, code).last));
                }
                NodeKind::Call { name, .. } if MAKERS_OF_FIELDS.contains(&name.as_str()) => return Vec::new(),
                NodeKind::Binary {
                    op: BinOp::Assign | BinOp::Update | BinOp::AltAssign | BinOp::AddAssign,
                    lhs,
                    ..
                } => made.extend(Self::in_tree(lhs, code).all),
                NodeKind::Object(pairs) => made.extend(pairs.iter().filter_map(|pair| new_key(&pair.kind))),
                _ => {}
            }
        }

        tested.retain(|name| !made.contains(name));
        tested
    }

    fn in_tree(tree: &Node, code: &str) -> Self {
        let mut named = Self::default();
        let mut outer_steps = Vec::new();

        for node in nodes(tree) {
            let NodeKind::Index { target, key, .. } = &node.kind else {
                continue;
            };
            let Some(name) = field_name(key) else { continue };

            // `to_entries` makes these two.
            if code.contains("entries") && ["key", "value"].contains(&name.as_str()) {
                continue;
            }

            if !outer_steps.contains(&std::ptr::from_ref(node)) {
                named.last.push(name.clone());
            }
            outer_steps.extend(target.as_deref().map(std::ptr::from_ref));
            named.all.push(name);
        }
        named
    }
}

/// The key that a pair gives to a new object, unless it only repeats a field of the input, as `{a}` and `{a: .a}` do.
fn new_key(pair: &DictPairKind) -> Option<String> {
    let (key, value) = match pair {
        DictPairKind::Var(name) => return Some(name.clone()),
        DictPairKind::Named { key, value } => (key.clone(), value),
        DictPairKind::Str { key, value } => (key.constant_value()?, value),
        _ => return None,
    };

    match &value.kind {
        NodeKind::Index { key: field, .. } if field_name(field).as_ref() == Some(&key) => None,
        _ => Some(key),
    }
}

/// Texts to be inserted into an expression, each with its position.
#[derive(Debug, Default)]
pub(super) struct Insertions(Vec<(u32, String)>);

impl Insertions {
    pub fn insert(&mut self, position: u32, text: String) {
        self.0.push((position, text));
    }

    pub fn surround(&mut self, node: &Node, before: String, after: String) {
        self.insert(node.loc.start, before);
        self.insert(node.loc.end, after);
    }

    /// Texts at the same position keep their order. Returns `None` if there are none.
    pub fn apply_to(mut self, code: &str) -> Option<String> {
        if self.0.is_empty() {
            return None;
        }
        self.0.sort_by_key(|(position, _)| *position);

        let mut result = String::new();
        let mut copied = 0;
        for (position, text) in self.0 {
            result.extend([&code[copied..position as usize], &text]);
            copied = position as usize;
        }
        Some(result + &code[copied..])
    }
}
