//! Kafka's scripts that need a JVM say so.

use crate::support::process::run_kt;

#[test]
fn scripts_that_need_a_jvm_name_an_alternative() {
    let run_class = run_kt(&["run-class", "com.example.Tool"], b"");
    assert_eq!((run_class.exit, run_class.out().as_str()), (1, ""));
    assert!(
        run_class.err().starts_with("kafka-run-class.sh: ") && run_class.err().contains("kt --help"),
        "{}",
        run_class.err()
    );
    let trogdor = run_kt(&["trogdor", "--help"], b"");
    assert_eq!(trogdor.exit, 1);
    assert!(trogdor.err().contains("kt perf-test"), "{}", trogdor.err());
}
