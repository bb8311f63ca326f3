//! Detects jq comparisons between values of different types, so that the user can be warned.
//!
//! jq sorts every string after every number, so `"-5" < 0` is false without an error. The builtins behind the operators
//! are replaced by ones that give the same result and record suspicious operands, which [`observe`] returns.

use std::cell::RefCell;
use std::mem::discriminant;

use kt_common::time::parse_instant;
use qj::jq::builtins::{CFn, CFunction, binops};
use qj::jq::value::{Value, parse_sized};

thread_local! {
    /// The mismatch of the current run. It is not raised as an error, which would change what `try` and `?` yield.
    static MISMATCH: RefCell<Option<Mismatch>> = const { RefCell::new(None) };
}

/// The operands of a comparison whose types do not match.
pub struct Mismatch {
    /// The operands, as JSON.
    pub left: String,
    pub right: String,
    /// Whether the mismatch only made an `==` false. Another test may still match, as in `.n == 5 or .n == "5"`.
    pub is_missed_match: bool,
}

impl Mismatch {
    pub(super) fn warning(&self) -> String {
        let is_union = |operand: &str| operand.starts_with('{');
        let remedy = if is_union(&self.left) || is_union(&self.right) {
            "for an optional Avro field, add --avro-json readable"
        } else {
            "convert one with tonumber or tostring"
        };

        let [left, right] = [&self.left, &self.right].map(|operand| super::shortened(operand));
        format!("the expression has compared {left} with {right}, which has another type; {remedy}")
    }
}

/// Runs expressions, and also returns a mismatch among their comparisons.
pub fn observe<T>(run: impl FnOnce() -> T) -> (T, Option<Mismatch>) {
    MISMATCH.take();
    (run(), MISMATCH.take())
}

/// Returns the builtin as it is, unless it is a comparison.
pub(super) fn observed(builtin: CFunction) -> CFunction {
    let f: CFn = match builtin.name {
        "_equal" => |host, input, operands| binops::f_equal(host, input, check_equality(operands, true)),
        "_notequal" => |host, input, operands| binops::f_notequal(host, input, check_equality(operands, false)),
        "_less" => |host, input, operands| binops::f_less(host, input, check_order(operands)),
        "_lesseq" => |host, input, operands| binops::f_lesseq(host, input, check_order(operands)),
        "_greater" => |host, input, operands| binops::f_greater(host, input, check_order(operands)),
        "_greatereq" => |host, input, operands| binops::f_greatereq(host, input, check_order(operands)),
        _ => return builtin,
    };

    // Under its own name, qj would inline the operator instead of calling this.
    CFunction {
        name: "_kt_compare",
        f,
        ..builtin
    }
}

/// Records a mismatch. It replaces an earlier one only if that was merely a missed match.
fn record_mismatch(left: &Value, right: &Value, is_missed_match: bool) {
    MISMATCH.with_borrow_mut(|recorded| {
        if recorded.as_ref().is_none_or(|earlier| earlier.is_missed_match) {
            *recorded = Some(Mismatch {
                left: left.to_json(),
                right: right.to_json(),
                is_missed_match,
            });
        }
    });
}

/// For `<`, `<=`, `>` and `>=`. Operands of different types are a mismatch, unless one is null, as a missing field is.
fn check_order(operands: &mut [Value]) -> &mut [Value] {
    if let [left, right] = &*operands
        && discriminant(left) != discriminant(right)
        && !left.is_null()
        && !right.is_null()
    {
        let is_missed_match = false;
        record_mismatch(left, right, is_missed_match);
    }
    operands
}

/// For `==`, or for `!=` if `tests_equality` is false. Operands of different types are a mismatch only if they may mean
/// the same, as `"5"` and `5` do.
fn check_equality(operands: &mut [Value], tests_equality: bool) -> &mut [Value] {
    if let [left, right] = &*operands
        && (may_represent(left, right) || may_represent(right, left))
    {
        let is_missed_match = tests_equality;
        record_mismatch(left, right, is_missed_match);
    }
    operands
}

/// Whether `representation` may be `value` in another type: `"5"` for `5`, any date for a number (a timestamp), or
/// `{"int": 5}` for `5`, as Avro writes the branch of a union.
fn may_represent(representation: &Value, value: &Value) -> bool {
    match (representation, value) {
        (Value::String(text), Value::Number(_) | Value::Bool(_)) => {
            parse_sized(text.as_bytes()).is_ok_and(|parsed| parsed == *value) || parse_instant(text.as_str()).is_some()
        }
        (Value::Object(fields), Value::String(_) | Value::Number(_) | Value::Bool(_)) => {
            fields.len() == 1 && fields.values().all(|inner| inner == value)
        }
        _ => false,
    }
}
