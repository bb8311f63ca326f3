//! The options and sub-commands.

use kt_frame::Opt;
use kt_frame::args::argparse::{Command, Number, Program, Spec};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "BOOTSTRAP_SERVER")
        .help("Brokers to connect to: host:port, comma-separated."),
    BOOTSTRAP_CONTROLLER = Opt::value("bootstrap-controller", "BOOTSTRAP_CONTROLLER")
        .help("Controllers to connect to: host:port, comma-separated."),
    COMMAND_CONFIG = Opt::value("command-config", "COMMAND_CONFIG")
        .help("Client properties file. For add-controller, the configuration of the controller."),
}

pub mod describe {
    use super::Opt;
    kt_frame::options! {
        STATUS = Opt::flag("status").help("Show the leader, the voters and the observers."),
        REPLICATION = Opt::flag("replication").help("Show how far each node is behind the leader."),
        HUMAN_READABLE = Opt::flag("human-readable").help("With --replication: show times as milliseconds ago."),
    }
}

pub mod remove {
    use super::Opt;
    kt_frame::options! {
        CONTROLLER_ID = Opt::value("controller-id", "CONTROLLER_ID").short('i').help("Id of the controller."),
        CONTROLLER_DIRECTORY_ID = Opt::value("controller-directory-id", "CONTROLLER_DIRECTORY_ID")
            .short('d')
            .help("Id of its metadata directory, as describe --status shows it."),
        UNREGISTER = Opt::flag("unregister").help("Then also remove it from the metadata, because it is gone for good."),
    }
}

pub const DRY_RUN: &Opt = &Opt::flag("dry-run").help("Only show what would be done.");

const PROG: &str = "kafka-metadata-quorum";

pub const PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &[
            "kafka-metadata-quorum [-h] [--command-config COMMAND_CONFIG]",
            "                      (--bootstrap-server BOOTSTRAP_SERVER |",
            "                      --bootstrap-controller BOOTSTRAP_CONTROLLER)",
            "                      {describe,add-controller,remove-controller}",
            "                      ...",
        ],
        opts: opt::TABLE,
        one_of: &[opt::BOOTSTRAP_SERVER, opt::BOOTSTRAP_CONTROLLER],
        ..Spec::DEFAULT
    },
    commands: COMMANDS,
    help_exit: 0,
    expand_files: false,
    terse_errors: false,
};

pub const COMMANDS: &[Command] = &[
    Command {
        name: "describe",
        about: "Show the state of the quorum.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-metadata-quorum (--bootstrap-server BOOTSTRAP_SERVER |",
                "                      --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                "                      describe [-h] [--status] [--replication]",
                "                      [--human-readable]",
            ],
            opts: describe::opt::TABLE,
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "add-controller",
        about: "Add a running controller to the voters.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-metadata-quorum (--bootstrap-server BOOTSTRAP_SERVER |",
                "                      --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                "                      add-controller [-h] [--dry-run]",
            ],
            opts: &[*DRY_RUN],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "remove-controller",
        about: "Remove a controller from the voters.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-metadata-quorum (--bootstrap-server BOOTSTRAP_SERVER |",
                "                      --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                "                      remove-controller [-h]",
                "                      --controller-id CONTROLLER_ID",
                "                      --controller-directory-id CONTROLLER_DIRECTORY_ID",
                "                      [--dry-run] [--unregister]",
            ],
            opts: &[
                *remove::opt::CONTROLLER_ID,
                *remove::opt::CONTROLLER_DIRECTORY_ID,
                *DRY_RUN,
                *remove::opt::UNREGISTER,
            ],
            numbers: &[(remove::opt::CONTROLLER_ID, Number::Integer)],
            required: &[remove::opt::CONTROLLER_DIRECTORY_ID, remove::opt::CONTROLLER_ID],
            ..Spec::DEFAULT
        },
    },
];
