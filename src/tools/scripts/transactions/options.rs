//! The options and sub-commands.

use kt_frame::Opt;
use kt_frame::args::argparse::{Command, Number, Program, Spec};

kt_frame::options! {
    VERSION = Opt::flag("version").short('v').help("Print Kafka's version."),
    COMMAND_CONFIG = Opt::value("command-config", "FILE").help("Client properties file."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "host:port").help("Brokers to connect to, comma-separated."),
}

/// The options of all sub-commands.
pub mod command {
    use super::Opt;
    kt_frame::options! {
        DURATION_FILTER = Opt::value("duration-filter", "DURATION_FILTER")
            .help("Only transactions that have been running for longer, in ms. Negative: all."),
        TRANSACTIONAL_ID_PATTERN = Opt::value("transactional-id-pattern", "TRANSACTIONAL_ID_PATTERN")
            .help("Only transactional ids that match this regular expression."),
        TRANSACTIONAL_ID = Opt::value("transactional-id", "TRANSACTIONAL_ID").help("The transactional id."),
        BROKER_ID = Opt::value("broker-id", "BROKER_ID").help("Ask this broker instead of the partition's leader."),
        SEARCHED_BROKER_ID = Opt::value("broker-id", "BROKER_ID").help("Search the partitions of this broker."),
        TOPIC = Opt::value("topic", "TOPIC").help("Name of the topic."),
        PARTITION = Opt::value("partition", "PARTITION").help("Number of the partition."),
        START_OFFSET = Opt::value("start-offset", "START_OFFSET").help("First offset of the transaction."),
        PRODUCER_ID = Opt::value("producer-id", "PRODUCER_ID")
            .help("Id of the producer, for brokers before 3.0. Requires --producer-epoch and --coordinator-epoch."),
        PRODUCER_EPOCH = Opt::value("producer-epoch", "PRODUCER_EPOCH").help("Epoch of the producer."),
        COORDINATOR_EPOCH = Opt::value("coordinator-epoch", "COORDINATOR_EPOCH").help("Epoch of the transaction coordinator."),
        MAX_TRANSACTION_TIMEOUT = Opt::value("max-transaction-timeout", "MAX_TRANSACTION_TIMEOUT")
            .default("15")
            .help("Longest time that a transaction may take, in minutes."),
        TERMINATED_ID = Opt::value("transactionalId", "TRANSACTIONALID").help("The transactional id."),
    }
}
use command::opt as of;

const PROG: &str = "kafka-transactions.sh";

pub const PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &[
            "kafka-transactions.sh [-h] [-v] [--command-config FILE]",
            "                      --bootstrap-server host:port COMMAND ...",
        ],
        opts: opt::TABLE,
        required: &[opt::BOOTSTRAP_SERVER],
        ..Spec::DEFAULT
    },
    commands: COMMANDS,
    help_exit: 1,
    expand_files: false,
    terse_errors: false,
};

pub const COMMANDS: &[Command] = &[
    Command {
        name: "list",
        about: "List transactional ids and their states.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-transactions.sh --bootstrap-server host:port list [-h]",
                "                      [--duration-filter DURATION_FILTER]",
                "                      [--transactional-id-pattern TRANSACTIONAL_ID_PATTERN]",
            ],
            opts: &[*of::DURATION_FILTER, *of::TRANSACTIONAL_ID_PATTERN],
            numbers: &[(of::DURATION_FILTER, Number::Long)],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "describe",
        about: "Show the transaction of a transactional id.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-transactions.sh --bootstrap-server host:port describe [-h]",
                "                      --transactional-id TRANSACTIONAL_ID",
            ],
            opts: &[*of::TRANSACTIONAL_ID],
            required: &[of::TRANSACTIONAL_ID],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "describe-producers",
        about: "Show the active producers of a partition.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-transactions.sh --bootstrap-server host:port",
                "                      describe-producers [-h]",
                "                      [--broker-id BROKER_ID] --topic TOPIC",
                "                      --partition PARTITION",
            ],
            opts: &[*of::BROKER_ID, *of::TOPIC, *of::PARTITION],
            numbers: &[(of::BROKER_ID, Number::Integer), (of::PARTITION, Number::Integer)],
            required: &[of::PARTITION, of::TOPIC],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "abort",
        about: "Abort a transaction that hangs in a partition.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-transactions.sh --bootstrap-server host:port abort [-h]",
                "                      --topic TOPIC --partition PARTITION",
                "                      [--start-offset START_OFFSET]",
                "                      [--producer-id PRODUCER_ID]",
                "                      [--producer-epoch PRODUCER_EPOCH]",
                "                      [--coordinator-epoch COORDINATOR_EPOCH]",
            ],
            opts: &[
                *of::TOPIC,
                *of::PARTITION,
                *of::START_OFFSET,
                *of::PRODUCER_ID,
                *of::PRODUCER_EPOCH,
                *of::COORDINATOR_EPOCH,
                *kt_frame::args::opts::DRY_RUN,
            ],
            numbers: &[
                (of::PARTITION, Number::Integer),
                (of::START_OFFSET, Number::Long),
                (of::PRODUCER_ID, Number::Long),
                (of::PRODUCER_EPOCH, Number::Short),
                (of::COORDINATOR_EPOCH, Number::Integer),
            ],
            required: &[of::PARTITION, of::TOPIC],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "find-hanging",
        about: "Find transactions that hang in partitions.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-transactions.sh --bootstrap-server host:port find-hanging [-h]",
                "                      [--broker-id BROKER_ID]",
                "                      [--max-transaction-timeout MAX_TRANSACTION_TIMEOUT]",
                "                      [--topic TOPIC] [--partition PARTITION]",
            ],
            opts: &[
                *of::SEARCHED_BROKER_ID,
                *of::MAX_TRANSACTION_TIMEOUT,
                *of::TOPIC,
                *of::PARTITION,
            ],
            numbers: &[
                (of::BROKER_ID, Number::Integer),
                (of::MAX_TRANSACTION_TIMEOUT, Number::Integer),
                (of::PARTITION, Number::Integer),
            ],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "forceTerminateTransaction",
        about: "Abort the ongoing transaction of a transactional id.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-transactions.sh --bootstrap-server host:port",
                "                      forceTerminateTransaction [-h]",
                "                      --transactionalId TRANSACTIONALID",
            ],
            opts: &[*of::TERMINATED_ID, *kt_frame::args::opts::DRY_RUN],
            required: &[of::TERMINATED_ID],
            ..Spec::DEFAULT
        },
    },
];
