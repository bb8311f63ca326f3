//! Limits the depth of the user's own recursive functions. In jq, an endless one takes all memory.

use qj::jq::lang::ast::{FuncDef, Node, NodeKind, ParamKind};

use super::syntax::{self, Insertions};

const MAX_DEPTH: usize = 100_000;

/// Rewrites each recursive function so that it counts its depth. Returns `None` if there is none.
///
/// `def f: BODY;` becomes `def f: def _kt_at($_kt_depth): def f: _kt_at($_kt_depth + 1); BODY; _kt_at(0);`, with a check
/// before `BODY`.
pub(super) fn limited(code: &str, tree: &Node) -> Option<String> {
    let mut insertions = Insertions::default();

    for node in syntax::nodes(tree) {
        let NodeKind::FuncDef { def, .. } = &node.kind else {
            continue;
        };
        if !calls_itself(def) {
            continue;
        }

        let name = &def.name;
        let parameters: Vec<_> = def
            .params
            .iter()
            .map(|param| declared(&param.name, param.kind))
            .collect();
        let own_parameters = if parameters.is_empty() {
            String::new()
        } else {
            format!("({})", parameters.join("; "))
        };
        let passed_on: String = parameters.iter().flat_map(|parameter| ["; ", parameter]).collect();

        let before = format!(
            " def _kt_at($_kt_depth{passed_on}): \
             def {name}{own_parameters}: _kt_at($_kt_depth + 1{passed_on}); \
             if $_kt_depth > {MAX_DEPTH} then error(\"the recursion of {name} is too deep\") else "
        );
        insertions.surround(&def.body, before, format!(" end; _kt_at(0{passed_on})"));
    }

    insertions.apply_to(code)
}

fn calls_itself(function: &FuncDef) -> bool {
    syntax::nodes(&function.body).any(|node| match &node.kind {
        NodeKind::Call { name, args, .. } => *name == function.name && args.len() == function.params.len(),
        _ => false,
    })
}

fn declared(name: &str, kind: ParamKind) -> String {
    match kind {
        ParamKind::Filter => name.to_owned(),
        ParamKind::Value => format!("${name}"),
    }
}
