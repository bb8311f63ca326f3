//! Limits the size of the values that an expression builds. In jq, one large number in a record can take all memory,
//! as an index to assign to, a count of repetitions, or the end of a range.

use qj::jq::builtins::{CFunction, CResult, Host, binops, general};
use qj::jq::lang::ast::{BinOp, Node, NodeKind};
use qj::jq::value::{Error, Value};

use super::syntax::{self, Insertions};

const MAX_ITEMS: usize = 4_000_000;
const MAX_STRING_BYTES: usize = 256 << 20;

/// Rewrites the parts of an expression whose builtins cannot be replaced. Returns `None` if there is none.
pub(super) fn limited(code: &str, tree: &Node) -> Option<String> {
    let mut insertions = Insertions::default();
    let too_long = format!("error(\"{}\")", too_many_items());

    // qj's assignments do not call `setpath`, so their paths are checked beforehand.
    if syntax::nodes(tree).any(may_assign_to_index) {
        let check = format!("(path(p)[] | numbers | select(. >= {MAX_ITEMS}) | {too_long})");

        insertions.insert(
            0,
            format!(
                "def _kt_assign(p; $v): _assign(p; $v); def _assign(p; $v): {check}, _kt_assign(p; $v); \
                 def _kt_modify(p; f): _modify(p; f); def _modify(p; f): {check}, _kt_modify(p; f); "
            ),
        );
    }

    // Without a loop, no number in the input decides how long a list gets.
    let has_loop = super::may_not_end(code);
    for node in syntax::nodes(tree) {
        if has_loop && matches!(node.kind, NodeKind::Array(Some(_))) {
            let count = format!(") as $_kt_item (0; . + 1; if . > {MAX_ITEMS} then {too_long} else $_kt_item end)");

            insertions.insert(node.loc.start + 1, "foreach (".to_owned());
            insertions.insert(node.loc.end - 1, count);
        }
    }

    insertions.apply_to(code)
}

fn may_assign_to_index(node: &Node) -> bool {
    use BinOp::{AddAssign, AltAssign, Assign, DivAssign, ModAssign, MulAssign, SubAssign, Update};

    let NodeKind::Binary {
        op: Assign | Update | AltAssign | AddAssign | SubAssign | MulAssign | DivAssign | ModAssign,
        lhs,
        ..
    } = &node.kind
    else {
        return false;
    };

    syntax::nodes(lhs).any(|part| match &part.kind {
        NodeKind::Index { key, .. } => syntax::field_name(key).is_none(),
        NodeKind::Call { .. } => true,
        _ => false,
    })
}

/// Returns the builtin with a check of its result's size, if it needs one. `has_loop` is about the expression.
pub(super) fn checked(builtin: CFunction, has_loop: bool) -> CFunction {
    let f = match builtin.name {
        "setpath" => set_path,
        "_multiply" => multiply,
        "_plus" if has_loop => add,
        _ => return builtin,
    };

    // Under its own name, qj would inline an operator instead of calling this.
    CFunction {
        name: "_kt_checked",
        f,
        ..builtin
    }
}

fn set_path(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    let steps = args.first().and_then(Value::as_array);
    let is_too_far = |step: &Value| step.as_f64().is_some_and(|index| index >= MAX_ITEMS as f64);

    if steps.is_some_and(|steps| steps.iter().any(is_too_far)) {
        return Err(Error::msg(too_many_items()));
    }
    general::f_setpath(host, input, args)
}

fn multiply(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    let text = args.iter().find_map(Value::as_str);
    let times = args.iter().find_map(Value::as_f64);

    if let Some((text, times)) = text.zip(times)
        && text.len() as f64 * times > MAX_STRING_BYTES as f64
    {
        return Err(Error::msg(too_many_bytes()));
    }
    binops::f_multiply(host, input, args)
}

fn add(host: &mut dyn Host, input: Value, args: &mut [Value]) -> CResult {
    let items: usize = args.iter().filter_map(Value::as_array).map(|list| list.len()).sum();
    if items > MAX_ITEMS {
        return Err(Error::msg(too_many_items()));
    }

    let bytes: usize = args.iter().filter_map(Value::as_str).map(str::len).sum();
    if bytes > MAX_STRING_BYTES {
        return Err(Error::msg(too_many_bytes()));
    }
    binops::f_plus(host, input, args)
}

fn too_many_items() -> String {
    format!("an array would have more than {MAX_ITEMS} items")
}

fn too_many_bytes() -> String {
    format!("a string would have more than {} MiB", MAX_STRING_BYTES >> 20)
}
