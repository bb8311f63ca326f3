//! How `kt dump-log` reads its options.

use std::fs;

use crate::support::root;
use crate::support::user::User;

const SEGMENT: &str = "00000000000000000000.log";

/// A user with a segment in the working directory. The command needs no cluster.
fn user_with_segment() -> User {
    let user = User::of("");
    let fixture = root().join("tests/fixtures/dump-log/many-0").join(SEGMENT);
    user.write(SEGMENT, fs::read(fixture).expect("a fixture"));

    user
}

#[test]
fn a_size_may_have_a_unit() {
    let user = user_with_segment();

    let limited = user.succeed(&format!("kt dump-log {SEGMENT} --max-bytes 0.5kB"));
    assert_eq!(limited, user.succeed(&format!("kt dump-log {SEGMENT} --max-bytes 500")));
    assert_ne!(limited, user.succeed(&format!("kt dump-log {SEGMENT}")));
}

#[test]
fn errors_have_no_java_text() {
    let user = user_with_segment();

    let renamed = user.fail(&format!("cp {SEGMENT} copy.log && kt dump-log copy.log"), "base offset");
    assert!(!renamed.contains("For input string"), "{renamed}");

    let class = user.fail(&format!("kt dump-log {SEGMENT} --value-decoder-class a.B"), "a.B");
    assert!(!class.contains("Exception"), "{class}");
}

#[test]
fn an_option_without_effect_gets_a_warning() {
    let user = user_with_segment();

    user.warn(
        &format!("kt dump-log --verify --print-data-log {SEGMENT}"),
        "no effect with --verify",
    );
    user.warn(
        "touch 0.log && kt dump-log --offsets-decoder --transaction-log-decoder 0.log",
        "--transaction-log-decoder has no effect with --offsets-decoder",
    );
}
