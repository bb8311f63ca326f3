//! The on-call engineer's questions. `every_check` has their blind spots.

mod can_restart;
mod diff;
mod explain;

use serde_json::Value;

use crate::support::user::User;

/// The rows of a check, which must fail exactly if there are any.
#[track_caller]
fn findings(user: &User, line: &str) -> Vec<Value> {
    let done = user.run(&format!("{line} --json"));
    let rows: Vec<Value> = serde_json::from_str(&done.out()).unwrap_or_else(|_| panic!("{line}: {}", done.err()));

    assert_eq!(done.exit, i32::from(!rows.is_empty()), "{line}: {}", done.err());
    rows
}
