//! Files, plans and times as people write them: read right, or refused before anything changes.

use std::process::Command;
use std::time::Duration;

use kt_formats::text::{MAX_FILE_BYTES, spellings};

use crate::support::broker::Broker;
use crate::support::process::{Process, kt_with};
use crate::support::{Outcome, kt};

/// 2024-03-05T09:00:00Z
const NINE: i64 = 1_709_629_200_000;

struct Setup {
    broker: Broker,
    home: tempfile::TempDir,
}

impl Setup {
    /// Starts a broker with the topic `t`. Each of its two partitions has records from 05:00 to 14:00.
    fn new() -> Self {
        let setup = Self {
            broker: Broker::with_args(&["--topic", "t:2", "--override", "log.retention.ms=-1"]),
            home: tempfile::tempdir().expect("a temp dir"),
        };
        let record = |n: i64| {
            let (partition, ms) = (n / 10, NINE + (n % 10 - 4) * 3_600_000);
            format!("{{\"partition\":{partition},\"timestamp\":{ms},\"value\":\"v\"}}\n")
        };
        setup.save((0..20).map(record).collect::<String>());
        setup.succeed("console-producer t --input-format jsonl --file FILE");
        setup
    }

    fn path(&self) -> String {
        self.home.path().join("file").display().to_string()
    }

    /// Writes what `FILE` stands for.
    fn save(&self, bytes: impl AsRef<[u8]>) {
        std::fs::write(self.path(), bytes).expect("a file");
    }

    fn run(&self, line: &str) -> Outcome {
        let words: Vec<String> = line.split(' ').map(|word| word.replace("FILE", &self.path())).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        kt_with(self.home.path(), Some(self.broker.bootstrap()), &words, b"")
    }

    #[track_caller]
    fn succeed(&self, line: &str) -> Outcome {
        let done = self.run(line);
        assert_eq!(done.exit, 0, "{line}: {}{}", done.out(), done.err());
        done
    }

    #[track_caller]
    fn refuse(&self, line: &str, why: &str) {
        let done = self.run(line);
        let said = done.out() + &done.err();
        assert!(
            done.exit == 1 && said.contains(why),
            "{line}: exit {}: {said}",
            done.exit
        );
    }

    fn reset(&self, how: &str) -> Outcome {
        self.succeed(&format!("consumer-groups --reset-offsets --execute {how}"))
    }

    /// The committed offsets of a group, by partition.
    fn offsets(&self, group: &str) -> String {
        let line = format!("consumer-groups --reset-offsets --group {group} --topic t --to-current --dry-run --export");
        let out = self.succeed(&line).out();
        let mut rows: Vec<&str> = out.split_whitespace().collect();
        rows.sort_unstable();
        rows.iter().map(|row| &row[4..]).collect::<Vec<_>>().join(" ")
    }
}

/// Commands that read `FILE`, each with a text for it and something that it then prints.
const READERS: &[(&str, &str, &str)] = &[
    (
        "consumer-groups --reset-offsets --group g --from-file FILE --dry-run --export",
        "g,t,0,3\ng,t,1,4\n",
        "t,0,3",
    ),
    (
        "streams-application-reset --application-id g --input-topics t --from-file FILE --dry-run",
        "t,0,3\nt,1,4\n",
        "Partition: 0 Offset: 3",
    ),
    (
        "delete-records --offset-json-file FILE --dry-run",
        "{\"partitions\":\n[{\"topic\":\"t\",\"partition\":0,\"offset\":3}]}\n",
        "low_watermark: 3",
    ),
    (
        "leader-election --election-type preferred --path-to-json-file FILE",
        "{\"partitions\":\n[{\"topic\":\"t\",\"partition\":1}]}\n",
        "t-1",
    ),
    (
        "reassign-partitions --verify --reassignment-json-file FILE",
        "{\"partitions\":\n[{\"topic\":\"t\",\"partition\":1,\"replicas\":[1]}]}\n",
        "t-1 is completed",
    ),
    (
        "reassign-partitions --generate --broker-list 1 --topics-to-move-json-file FILE",
        "{\"topics\":\n[{\"topic\":\"t\"}]}\n",
        "\"topic\":\"t\"",
    ),
    (
        "console-consumer t --partition 0 --offset 9 --stop-at-end --formatter-config FILE",
        "print.key=true\nkey.separator=ä\n",
        "nulläv",
    ),
    ("storage @FILE", "random-uuid\n--help\n", "random-uuid"),
];

#[test]
fn each_reader_gives_the_same_result_for_each_spelling() {
    let b = Setup::new();
    for (line, text, want) in READERS {
        let mut results = spellings::of(text).into_iter().map(|(name, bytes)| {
            b.save(bytes);
            (name, b.succeed(line).out())
        });
        let (_, first) = results.next().expect("a spelling");
        assert!(first.contains(want), "{line}: {first}");
        results.for_each(|(name, out)| assert_eq!(out, first, "{line} in {name}"));
    }
}

#[test]
fn records_are_the_same_in_each_spelling() {
    let b = Setup::new();
    b.succeed("topics create u");
    for (options, text) in [
        ("--reader-property parse.key=true", "ä\t1\nb\t2\n"),
        (
            "--input-format jsonl",
            "{\"key\":\"ä\",\"value\":\"1\"}\n\n{\"key\":\"b\",\"payload\":\"2\"}\n \n",
        ),
    ] {
        for (_, bytes) in spellings::of(text) {
            b.save(bytes);
            b.succeed(&format!("console-producer u --file FILE {options}"));
        }
    }
    b.save(b"\n{\"value\":\"\xe4\"}\n");
    b.refuse(
        "console-producer u --file FILE --input-format jsonl",
        "line 2 is not UTF-8",
    );
    b.save("a\0,\0b\0\n\0");
    b.refuse("console-producer u --file FILE --input-format csv", "it is not UTF-8");
    b.save("\n\n{\"key\":\"b\"}\n");
    b.refuse(
        "console-producer u --file FILE --input-format jsonl",
        "line 3: the field \"value\" is missing",
    );
    let read = b.succeed("console-consumer u --stop-at-end --formatter-property print.key=true");
    assert_eq!(read.out(), "ä\t1\nb\t2\n".repeat(24));
}

#[test]
fn binary_and_huge_files_are_refused() {
    let b = Setup::new();
    for (line, ..) in READERS {
        b.save(b"PK\x03\x04\x14\0");
        b.refuse(line, "line 1 has a zero byte");
        let huge = std::fs::File::create(b.path()).expect("a file");
        huge.set_len(MAX_FILE_BYTES as u64 + 1).expect("a file with a hole");
        b.refuse(line, "too large");
    }
    b.refuse("console-producer t --file FILE", "line 1 is too long");
    b.refuse("broker --port 0 --config FILE", "too large");
}

#[test]
fn a_mistake_in_json_is_named_with_its_line() {
    let b = Setup::new();
    for (line, text, _) in READERS.iter().filter(|(_, text, _)| text.starts_with('{')) {
        for (wrong, why) in [
            (text.replace("}]}", "},]}"), "a trailing comma"),
            (
                text.replace("\"topic\"", "\"Topic\""),
                "line 2, column 9: unknown field `Topic`",
            ),
            (text.replace("\"t\"", "“t”"), "line 2, column 11: curly quotes"),
            (text.repeat(2), "line 3, column 1: a second document"),
            ("[".repeat(100_000), "nested deeper"),
        ] {
            b.save(wrong);
            b.refuse(line, why);
        }
    }
}

#[test]
fn no_group_is_reset_until_the_whole_plan_is_read() {
    let b = Setup::new();
    b.reset("--group a --group b --topic t --to-offset 5");
    for (last, why) in [
        ("b,t,1,", "line 3: the offset is empty"),
        ("b,t,2,1", "line 3: topic 't' has no partition 2"),
        ("a,u,0,1", "line 3: topic 'u' does not exist"),
    ] {
        b.save(format!("a,t,0,1\nb,t,0,1\n{last}\n"));
        b.refuse(
            "consumer-groups --reset-offsets --execute --all-groups --from-file FILE",
            why,
        );
        assert_eq!([b.offsets("a"), b.offsets("b")], ["5 5", "5 5"]);
    }
}

#[test]
fn a_plan_is_read_once_for_all_groups() {
    let b = Setup::new();
    let mut command = Command::new(kt());
    command.env("KT_CONFIG", b.home.path().join("none.toml"));
    command.args("consumer-groups --reset-offsets --execute --group a --group b --from-file /dev/stdin".split(' '));
    command.args(["--bootstrap-server", b.broker.bootstrap()]);
    let done = Process::start(&mut command, b"a,t,0,1\na,t,1,2\nb,t,0,3\nb,t,1,4\n").wait(Duration::from_secs(60));
    assert_eq!(done.exit, 0, "{}", done.err());
    assert_eq!([b.offsets("a"), b.offsets("b")], ["1 2", "3 4"]);
}

#[test]
fn an_undo_file_restores_any_choice_of_groups() {
    let b = Setup::new();
    b.reset("--group a --topic t --to-offset 5");
    for groups in ["--all-groups", "--group a", "--group a --group a"] {
        std::fs::remove_file(b.path()).expect("the file before");
        b.reset(&format!("{groups} --all-topics --to-earliest --undo-file FILE"));
        assert_eq!(b.offsets("a"), "0 0");
        b.reset(&format!("{groups} --from-file FILE"));
        assert_eq!(b.offsets("a"), "5 5");
    }
    // Earlier releases left out the group if the cluster had only one.
    b.save("t,0,7\nt,1,8\n");
    b.reset("--all-groups --from-file FILE");
    assert_eq!(b.offsets("a"), "7 8");
}

#[test]
fn a_reset_names_its_time_and_a_group_that_does_not_exist() {
    let b = Setup::new();
    let nothing = "consumer-groups --reset-offsets --execute --group a --all-topics --to-earliest";
    b.refuse(nothing, "group 'a' does not exist; there is nothing to reset");
    let said = b.reset("--group a --topic t --to-datetime 1709629200").err();
    assert!(said.contains("--to-datetime is 2024-03-05T09:00:00Z"), "{said}");
    assert!(
        said.contains("group 'a' does not exist; the reset creates it"),
        "{said}"
    );
    assert_eq!(b.offsets("a"), "4 4");
}

#[test]
fn records_are_counted_before_they_are_deleted() {
    let b = Setup::new();
    let first = || b.succeed("get-offsets --topic t --time earliest").out();
    b.refuse("delete-records t --before-time 2024030509000000000000", "is not a time");
    b.refuse("delete-records t --before-offset 11 --dry-run", "which ends at 10");
    let said = b
        .succeed("delete-records t --before-time 20240305090000 --dry-run")
        .err();
    assert!(said.contains("--before-time is 2024-03-05T09:00:00Z"), "{said}");
    assert!(said.contains("would delete 8 records from 2 partitions"), "{said}");
    assert_eq!(first(), "t:0:0\nt:1:0\n");
    let said = b.succeed("delete-records t --before-time 20240305090000").err();
    assert!(said.contains("deleted 8 records from 2 partitions"), "{said}");
    assert_eq!(first(), "t:0:4\nt:1:4\n");
    assert_eq!(
        b.succeed("get-offsets --topic-partitions t:0 --time 1709632800").out(),
        "t:0:5\n"
    );
}

#[test]
fn the_name_of_a_topic_is_no_regular_expression() {
    let b = Setup::new();
    for topic in ["a.b", "a-b", "axb"] {
        b.succeed(&format!("topics create {topic}"));
    }
    b.succeed("topics delete a.b");
    b.refuse("topics delete a.b", "Topic 'a.b' does not exist");
    b.refuse("topics alter a.b --partitions 2", "Topic 'a.b' does not exist");
    assert_eq!(b.succeed("topics list").out(), "a-b\naxb\nt\n");
    let lost = ["a-b", "axb"].map(|topic| format!("the records and committed offsets of topic {topic}"));
    let told = format!("deleting a-b, axb\nkt undo cannot restore {}\n", lost.join(", "));
    assert_eq!(b.succeed("topics delete a.*").err_before_receipt(), told);
    assert_eq!(b.succeed("topics list").out(), "t\n");
}
