//! Finds the parts of its input that an expression can see. The others need not be built, which takes longer than
//! parsing them, and than most expressions do.

use qj::jq::lang::ast::{BinOp, DictPairKind, Literal, Node, NodeKind, Pattern, PatternKind};

use super::syntax;

/// The search is recursive, and a longer expression may be too deep for it.
const MAX_NODES: usize = 200;

/// What is read of a value. A string or a number is always read as a whole.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Reads {
    Whole,
    /// These fields of an object, and no item of an array.
    Fields(Vec<(String, Reads)>),
    /// The same of each item of an array, or of each field of an object.
    Items(Box<Reads>),
}

/// What a condition needs.
const ONLY_TYPE: Reads = Reads::Fields(Vec::new());

impl Reads {
    pub fn of(tree: &Node) -> Self {
        if syntax::nodes(tree).nth(MAX_NODES).is_some() {
            return Self::Whole;
        }

        of_input(tree, &Self::Whole)
    }

    /// Returns `None` if the field is not read.
    pub fn of_field(&self, name: &str) -> Option<&Self> {
        match self {
            Self::Fields(fields) => fields.iter().find(|(field, _)| field == name).map(|(_, reads)| reads),
            _ => self.of_item(),
        }
    }

    /// Returns `None` if no item is read.
    pub fn of_item(&self) -> Option<&Self> {
        match self {
            Self::Whole => Some(self),
            Self::Fields(_) => None,
            Self::Items(reads) => Some(reads),
        }
    }

    fn field(name: String, reads: &Self) -> Self {
        Self::Fields(vec![(name, reads.clone())])
    }

    fn items(reads: Self) -> Self {
        Self::Items(Box::new(reads))
    }

    fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Fields(none), reads) | (reads, Self::Fields(none)) if none.is_empty() => reads,
            (Self::Items(left), Self::Items(right)) => Self::items(left.and(*right)),
            (Self::Fields(mut fields), Self::Fields(more)) => {
                for (name, reads) in more {
                    match fields.iter_mut().find(|(field, _)| *field == name) {
                        Some((_, earlier)) => *earlier = reads.and(earlier.clone()),
                        None => fields.push((name, reads)),
                    }
                }
                Self::Fields(fields)
            }
            _ => Self::Whole,
        }
    }
}

/// What a node reads of its input, if `of_result` is read of its results.
fn of_input(node: &Node, of_result: &Reads) -> Reads {
    let passed_on = |node: &Node| of_input(node, of_result);

    match &node.kind {
        NodeKind::Identity => of_result.clone(),
        NodeKind::Literal(_) | NodeKind::Var(_) | NodeKind::Array(None) => ONLY_TYPE,
        NodeKind::Pipe(left, right) => of_input(left, &passed_on(right)),
        NodeKind::Comma(left, right) => passed_on(left).and(passed_on(right)),

        NodeKind::Index { target, key, .. } => {
            let of_target = match (syntax::field_name(key), &key.kind) {
                (Some(name), _) => Reads::field(name, of_result),
                (None, NodeKind::Literal(Literal::Number(_))) => Reads::items(of_result.clone()),
                (None, _) => Reads::Whole,
            };

            // The key sees the same input as the target.
            match target {
                Some(target) => of_input(target, &of_target).and(of_operands([&**key])),
                None => of_target,
            }
        }
        NodeKind::Each { target, .. } => of_input(target, &Reads::items(of_result.clone())),

        // A handler sees only the error.
        NodeKind::Optional(body) | NodeKind::Try { body, .. } => passed_on(body),
        NodeKind::If { cond, then_, else_ } => {
            let otherwise = else_.as_deref().map_or_else(|| of_result.clone(), passed_on);
            of_input(cond, &ONLY_TYPE).and(passed_on(then_)).and(otherwise)
        }
        NodeKind::As { source, patterns, body } if is_variable(patterns) => {
            of_operands([&**source]).and(passed_on(body))
        }
        // The update sees only the state.
        NodeKind::Reduce {
            source, patterns, init, ..
        } if is_variable(patterns) => of_operands([&**source, init]),

        NodeKind::Array(Some(inner)) | NodeKind::Neg(inner) => of_operands([&**inner]),
        NodeKind::Str(string) => of_operands(syntax::interpolations(string)),
        NodeKind::Object(pairs) => pairs.iter().map(|pair| of_pair(&pair.kind)).fold(ONLY_TYPE, Reads::and),
        NodeKind::Binary { op, lhs, rhs } => of_operation(*op, lhs, rhs, of_result),

        // A definition makes everything after it read as a whole, so these names are those of builtins.
        NodeKind::Call { name, args, .. } => of_builtin(name, args, of_result),
        _ => Reads::Whole,
    }
}

/// What nodes read of their input, if their results are used as a whole.
fn of_operands<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> Reads {
    let reads = nodes.into_iter().map(|node| of_input(node, &Reads::Whole));

    reads.fold(ONLY_TYPE, Reads::and)
}

fn is_variable(patterns: &[Pattern]) -> bool {
    patterns
        .iter()
        .all(|pattern| matches!(pattern.kind, PatternKind::Var(_)))
}

fn of_pair(pair: &DictPairKind) -> Reads {
    match pair {
        DictPairKind::Named { value, .. } | DictPairKind::VarKey { value, .. } => of_operands([value]),
        DictPairKind::Str { key, value } => of_operands(syntax::interpolations(key).chain([value])),
        DictPairKind::Computed { key, value, .. } => of_operands([key, value]),
        DictPairKind::NameShorthand(name) => Reads::field(name.clone(), &Reads::Whole),
        DictPairKind::Var(_) => ONLY_TYPE,
        _ => Reads::Whole,
    }
}

fn of_operation(operator: BinOp, left: &Node, right: &Node, of_result: &Reads) -> Reads {
    use BinOp::{Add, Alt, And, Div, Eq, Ge, Gt, Le, Lt, Mod, Mul, Ne, Or, Sub};

    match operator {
        Alt => of_input(left, of_result).and(of_input(right, of_result)),
        And | Or => of_input(left, &ONLY_TYPE).and(of_input(right, &ONLY_TYPE)),
        Add | Sub | Mul | Div | Mod | Eq | Ne | Lt | Le | Gt | Ge => of_operands([left, right]),
        // An assignment passes on all of its input.
        _ => Reads::Whole,
    }
}

fn of_builtin(name: &str, arguments: &[Node], of_result: &Reads) -> Reads {
    match (name, arguments) {
        ("empty" | "not" | "type" | "now", []) => ONLY_TYPE,
        ("length" | "keys" | "keys_unsorted", []) => Reads::items(ONLY_TYPE),
        ("values", []) => of_result.clone(),
        ("first" | "last", []) => Reads::items(of_result.clone()),
        ("first", [generator]) => of_input(generator, of_result),
        ("has", [key]) => Reads::items(ONLY_TYPE).and(of_operands([key])),
        ("select", [condition]) => of_input(condition, &ONLY_TYPE).and(of_result.clone()),
        ("map", [function]) => Reads::items(of_operands([function])),
        ("any" | "all", [condition]) => Reads::items(of_input(condition, &ONLY_TYPE)),
        ("any" | "all", [generator, condition]) => of_input(generator, &of_input(condition, &ONLY_TYPE)),
        _ => Reads::Whole,
    }
}

#[cfg(test)]
mod tests {
    use qj::jq::value::parse_sized;

    use crate::jq::{Jq, Json};

    const INPUT: &[u8] = br#"{"a":1,"b":{"c":[5,6],"a":2},"l":[{"n":1,"m":2},{"n":3}],"k":"a","\u0065":4,"a":0}"#;

    #[test]
    fn only_what_is_read_is_built() {
        for (code, built) in [
            (".a", r#"{"a":0}"#),
            (".e, .missing", r#"{"e":4}"#),
            ("select(.b) | .k", r#"{"b":{},"k":"a"}"#),
            ("{a, c: .b.c}", r#"{"a":0,"b":{"c":[5,6]}}"#),
            ("[.l[] | .n * 2] | add", r#"{"l":[{"n":1},{"n":3}]}"#),
            (".l | length", r#"{"l":[{},{}]}"#),
            (r#".k as $k | "\($k) \(.e)""#, r#"{"k":"a","e":4}"#),
        ] {
            let input = Jq::compile(code).unwrap().parse_input(INPUT).unwrap();

            assert_eq!(input.0.to_json(), built, "{code}");
        }
    }

    /// Tries each term in each form.
    #[test]
    fn leaving_parts_out_changes_no_result() {
        let terms = [
            ".", ".a", ".b", ".b.c", ".l", ".l[]", ".l[0]", ".[]?", ".[.k]", ".b[.k]", ".x", "1", "length", "keys",
            "has(.k)", "values", "first", "not", "{a}",
        ];
        let forms = [
            "X | Y",
            "X, Y",
            "X // Y",
            "X == Y",
            "X and Y",
            "X = Y",
            "[X] | Y",
            "{(.k): (X)} | Y",
            "select(X) | Y",
            "if X then Y end",
            "try (X) catch . | Y",
            "X as $x | Y, $x",
            "reduce (X) as $x (Y; [., $x])",
            "X | map(Y)",
            "X | any(Y)",
            "all(X; Y)",
            "first(X) | Y",
            "def length: X; length | Y",
        ];

        for (index, form) in forms.iter().enumerate() {
            for (position, x) in terms.iter().enumerate() {
                let y = terms[(index * 7 + position * 3) % terms.len()];
                let ending = ["", " | .n?", " | length"][(index + position) % 3];
                let code = format!("({}){ending}", form.replace('X', x).replace('Y', y));

                let jq = Jq::compile(&code).unwrap();
                let results = |input| format!("{:?}", jq.run(input).collect::<Vec<_>>());
                let whole = Json(parse_sized(INPUT).unwrap());

                assert_eq!(results(jq.parse_input(INPUT).unwrap()), results(whole), "{code}");
            }
        }
    }
}
