//! All parts that follow a topic or write to one. In their lines, `$IN` is the source topic, and `$OUT` the target.

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It skips nothing.
    Follows,
    /// The same, but only in the partitions that it was given.
    FollowsAssigned,
    /// It keeps the behaviour of Kafka's consumer, and adds a note.
    FollowsAsKafka,
    Writes,
}

#[derive(Clone, Copy)]
pub enum Input {
    Topic,
    Stdin,
    /// Lines that are appended to the file `in`.
    File,
    Rest,
    Console,
    /// An INSERT for each batch.
    Sql,
}

#[derive(Clone, Copy)]
pub enum Output {
    Stdout,
    Topic,
    /// What this line prints.
    Printed(&'static str),
    /// A consumer of the REST proxy, with the route and the body that tell it what to read.
    Rest(&'static str, &'static str),
    /// The console's tail.
    Tail,
}

pub struct Row {
    /// Also that of its topics and its group.
    pub name: &'static str,
    pub role: Role,
    /// Where it starts its consumer or producer, below src/.
    pub files: &'static [&'static str],
    /// The process that runs all the time.
    pub command: &'static str,
    pub input: Input,
    pub output: Output,
    /// Otherwise it must stop, and say why.
    pub outlasts_recreation: bool,
    /// Only tests/extended runs it.
    pub is_extra: bool,
}

impl Row {
    pub fn follows(&self) -> bool {
        self.role != Role::Writes
    }

    /// tests/extended is the run that builds with SQL.
    pub fn runs(&self) -> bool {
        !self.is_extra || cfg!(feature = "sql")
    }
}

const FOLLOWER: Row = Row {
    name: "",
    role: Role::Follows,
    files: &[],
    command: "",
    input: Input::Topic,
    output: Output::Stdout,
    outlasts_recreation: true,
    is_extra: false,
};

const WRITER: Row = Row {
    role: Role::Writes,
    output: Output::Topic,
    ..FOLLOWER
};

const PROXY: &str = "kt rest-proxy --port 0";
const CONSOLE: &str = "kt ui --port 0";
const COPY: &str = "kt copy --to $SERVERS --topic $IN --rename $OUT --follow";
const MIRROR: &str = "kt mirror mirror.properties";
const JOB: &str = "kt sql -f job.sql";

pub const ROWS: &[Row] = &[
    Row {
        name: "consume",
        files: &["tools/console_consumer/read.rs", "records/partitions.rs"],
        command: "kt consume $IN --follow",
        ..FOLLOWER
    },
    Row {
        name: "consume-last",
        files: &["records/last.rs"],
        command: "kt consume $IN --last 5 --follow",
        ..FOLLOWER
    },
    Row {
        name: "consume-group",
        files: &["tools/console_consumer/source.rs"],
        command: "kt consume $IN --group $IN -X auto.offset.reset=earliest",
        ..FOLLOWER
    },
    Row {
        name: "consume-pattern",
        command: "kt consume --include $IN --follow",
        ..FOLLOWER
    },
    Row {
        name: "script",
        role: Role::FollowsAsKafka,
        command: "./kafka-console-consumer.sh --bootstrap-server $SERVERS --topic $IN --from-beginning \
                  --command-property metadata.max.age.ms=500",
        ..FOLLOWER
    },
    Row {
        name: "verifiable",
        files: &["tools/scripts/verifiable_consumer.rs"],
        command: "kt verifiable-consumer --topic $IN --group-id $IN --verbose",
        ..FOLLOWER
    },
    Row {
        name: "tail",
        files: &["extras/console/views/records/tail.rs"],
        command: CONSOLE,
        output: Output::Tail,
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "rest-group",
        files: &["extras/rest/consumer/instance.rs"],
        command: PROXY,
        output: Output::Rest("subscription", r#"{"topics": ["$IN"]}"#),
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "rest-assigned",
        role: Role::FollowsAssigned,
        command: PROXY,
        output: Output::Rest("assignments", r#"{"partitions": [{"topic": "$IN", "partition": 0}]}"#),
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "sink",
        files: &["extras/connect/task/sink.rs"],
        command: "kt connect-standalone worker.properties sink.properties",
        output: Output::Printed("cat sunk"),
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "copy-from",
        files: &["extras/copy/transfer/source.rs"],
        command: COPY,
        output: Output::Topic,
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "mirror-from",
        files: &["extras/copy/mirror/shift.rs", "extras/copy/mirror/flow.rs"],
        command: MIRROR,
        output: Output::Topic,
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "query",
        files: &["extras/sql/follow/feed.rs"],
        command: "kt sql -f query.sql -o jsonl",
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "job-from",
        command: JOB,
        output: Output::Topic,
        is_extra: true,
        ..FOLLOWER
    },
    Row {
        name: "produce",
        command: "kt produce $OUT",
        input: Input::Stdin,
        ..WRITER
    },
    Row {
        name: "rest-to",
        files: &["extras/rest/producer.rs"],
        command: PROXY,
        input: Input::Rest,
        is_extra: true,
        ..WRITER
    },
    Row {
        name: "form",
        files: &["changes/writes/single.rs"],
        command: CONSOLE,
        input: Input::Console,
        is_extra: true,
        ..WRITER
    },
    Row {
        name: "source",
        files: &["extras/connect/output.rs"],
        command: "kt connect-standalone worker.properties source.properties",
        input: Input::File,
        is_extra: true,
        ..WRITER
    },
    Row {
        name: "copy-to",
        files: &["extras/copy/cluster/prepare.rs"],
        command: COPY,
        outlasts_recreation: false,
        is_extra: true,
        ..WRITER
    },
    Row {
        name: "mirror-to",
        files: &["extras/copy/mirror/internal.rs"],
        command: MIRROR,
        is_extra: true,
        ..WRITER
    },
    Row {
        name: "job-to",
        files: &["extras/sql/follow/job.rs", "extras/sql/follow/state/mod.rs"],
        command: JOB,
        is_extra: true,
        ..WRITER
    },
    Row {
        name: "insert",
        files: &["extras/sql/session/write.rs"],
        input: Input::Sql,
        is_extra: true,
        ..WRITER
    },
];

macro_rules! streams {
    () => {
        "CREATE STREAM s (id STRING, pad STRING) WITH (KAFKA_TOPIC='$IN', VALUE_FORMAT='JSON');
         CREATE STREAM t (id STRING, pad STRING) WITH (KAFKA_TOPIC='$OUT', VALUE_FORMAT='JSON');"
    };
}

/// What each row has in its directory.
pub const FILES: &[(&str, &str)] = &[
    ("streams.sql", streams!()),
    ("query.sql", concat!(streams!(), "SELECT id FROM s EMIT CHANGES")),
    (
        "job.sql",
        concat!(streams!(), "INSERT INTO t SELECT * FROM s EMIT CHANGES"),
    ),
    (
        "worker.properties",
        "bootstrap.servers=$SERVERS
         listeners=http://127.0.0.1:0
         key.converter=org.apache.kafka.connect.storage.StringConverter
         value.converter=org.apache.kafka.connect.storage.StringConverter
         offset.storage.file.filename=offsets
         offset.flush.interval.ms=100",
    ),
    (
        "sink.properties",
        "name=$IN
         connector.class=FileStreamSink
         topics=$IN
         file=sunk",
    ),
    (
        "source.properties",
        "name=$IN
         connector.class=FileStreamSource
         topic=$OUT
         file=in",
    ),
    (
        "mirror.properties",
        "clusters=$IN, to-$IN
         $IN.bootstrap.servers=$SERVERS
         to-$IN.bootstrap.servers=$SERVERS
         $IN->to-$IN.enabled=true
         topics=$IN
         refresh.topics.interval.seconds=1
         emit.heartbeats.enabled=false
         sync.topic.configs.enabled=false
         offset.storage.replication.factor=$REPLICAS
         offset-syncs.topic.replication.factor=$REPLICAS
         checkpoints.topic.replication.factor=$REPLICAS
         sync.topic.acls.enabled=false",
    ),
];
