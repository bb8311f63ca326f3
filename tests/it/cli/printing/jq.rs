//! `--jq` works with every kind of parser and of output.

use crate::support::broker::Broker;
use crate::support::process::run_line;

#[test]
fn every_kind_of_output_passes_through_the_expression() {
    let broker = Broker::with_args(&["--topic", "orders:1"]);
    let run = |line: &str, stdin| run_line(broker.bootstrap(), line, stdin);
    assert_eq!(run("produce orders", "{\"total\":3}\n{\"total\":4}\n").exit, 0);
    let segment = broker.data_dir().join("orders-0/00000000000000000000.log");
    for (line, wanted) in [
        ("topics list --jq .[].topic", "orders\n"),
        ("--jq .topic topics list -o jsonl", "orders\n"),
        (
            "topics describe orders --jq .[0]|{leader,isr}",
            "{\"leader\":1,\"isr\":[1]}\n",
        ),
        ("consume orders --jq .value|fromjson|.total", "3\n4\n"),
        (
            "console-consumer orders --stop-at-end -o json --jq map(.offset)",
            "[0,1]\n",
        ),
        (
            &format!("dump-log {} --print-data-log --jq .offset", segment.display()),
            "0\n1\n",
        ),
        ("transactions list --jq length", "0\n"),
        ("transactions list --jq length", "0\n"),
        ("get-offsets --topic orders --jq .[0].offset", "2\n"),
        ("status --jq .problems", "[]\n"),
        ("ready --jq .[0].brokers", "1\n"),
        ("context list --jq length", "0\n"),
        ("help --json --jq .name", "kt\n"),
        ("perf-test producer orders --num-records 5 --jq .records", "5\n"),
        (
            "verifiable-producer --topic orders --max-messages 2 --jq .acked//empty",
            "2\n",
        ),
    ] {
        let done = run(line, "");
        assert_eq!((done.exit, done.out().as_str()), (0, wanted), "{line}: {}", done.err());
    }
}

#[test]
fn a_mistake_is_found_before_anything_changes() {
    let broker = Broker::with_args(&["--topic", "orders:1"]);
    let run = |line: &str| run_line(broker.bootstrap(), line, "a\n");
    for (line, why) in [
        ("topics delete orders --jq .[", "--jq '.[': syntax error"),
        ("topics delete orders --jq lenght", "lenght/0 is not defined"),
        ("topics delete orders --jq . -o csv", "--jq reads JSON"),
        (
            "console-producer orders --jq .",
            "which 'kt console-producer' does not print",
        ),
        ("consume orders --jq . -f %s", "--jq cannot be used with --format"),
        ("topics list --jq .topic", "--jq: Cannot index"),
    ] {
        let done = run(line);
        assert!(done.exit == 1 && done.err().contains(why), "{line}: {}", done.err());
    }
    assert_eq!(run("get-offsets --topic orders").out(), "orders:0:0\n");
}
