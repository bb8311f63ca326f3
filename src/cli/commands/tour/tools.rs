//! `kt tour`: the everyday tools, once each.

use super::{Step, step};

pub(super) const STEPS: &[Step] = &[
    step(
        "Create a topic with three partitions.",
        &["topics", "--create", "--topic", "orders", "--partitions", "3"],
    ),
    step(
        "Show its partitions and replicas.",
        &["topics", "--describe", "--topic", "orders"],
    ),
    Step {
        description: "Produce records with keys. Records with the same key go to the same partition.",
        words: &[
            "console-producer",
            "--topic",
            "orders",
            "--reader-property",
            "parse.key=true",
            "--reader-property",
            "key.separator=:",
        ],
        stdin: "alice:apples\nbob:bread\nalice:avocado\ncarol:cheese\ndave:dates\n",
    },
    step(
        "Read them back as a member of a consumer group.",
        &[
            "console-consumer",
            "--topic",
            "orders",
            "--group",
            "tour",
            "--from-beginning",
            "--max-messages",
            "5",
            "--formatter-property",
            "print.key=true",
            "--formatter-property",
            "print.partition=true",
        ],
    ),
    step(
        "Show the group's committed offsets and lag.",
        &["consumer-groups", "--describe", "--group", "tour"],
    ),
    step(
        "Reset the group to the earliest offsets.",
        &[
            "consumer-groups",
            "--reset-offsets",
            "--group",
            "tour",
            "--topic",
            "orders",
            "--to-earliest",
            "--execute",
        ],
    ),
    step("List all groups.", &["groups", "--list"]),
    step(
        "Show the end offset of each partition.",
        &["get-offsets", "--topic", "orders"],
    ),
    step(
        "Set the retention time to one day.",
        &[
            "configs",
            "--alter",
            "--entity-type",
            "topics",
            "--entity-name",
            "orders",
            "--add-config",
            "retention.ms=86400000",
        ],
    ),
    step(
        "Show the topic's configuration and where each value comes from.",
        &[
            "configs",
            "--describe",
            "--entity-type",
            "topics",
            "--entity-name",
            "orders",
        ],
    ),
    step(
        "Delete the records before an offset.",
        &[
            "delete-records",
            "--topic",
            "orders",
            "--partition",
            "0",
            "--before-offset",
            "1",
        ],
    ),
    step(
        "Create a topic for benchmarks.",
        &["topics", "--create", "--topic", "speed", "--partitions", "2"],
    ),
    step(
        "Measure producer throughput.",
        &[
            "perf-test",
            "producer",
            "--topic",
            "speed",
            "--num-records",
            "200000",
            "--record-size",
            "100",
            "--throughput",
            "-1",
        ],
    ),
    step(
        "Measure consumer throughput.",
        &["perf-test", "consumer", "--topic", "speed", "--num-records", "200000"],
    ),
    step(
        "Show the replicas on disk and their sizes.",
        &["log-dirs", "--describe", "--topic-list", "orders"],
    ),
    step(
        "Dump a log segment, record by record.",
        &[
            "dump-log",
            "--print-data-log",
            "--files",
            "{data}/orders-2/00000000000000000000.log",
        ],
    ),
    step(
        "Describe the topic as JSON, for scripts.",
        &["topics", "--describe", "--topic", "orders", "-o", "json"],
    ),
    step(
        "Check that the cluster is up (exit code 0 or 1).",
        &["ready", "--timeout", "10s", "--round-trip"],
    ),
    step("Delete the topic.", &["topics", "--delete", "--topic", "orders"]),
];
