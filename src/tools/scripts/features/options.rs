//! The options and sub-commands.

use kt_frame::Opt;
use kt_frame::args::argparse::{Command, Number, Program, Spec};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "BOOTSTRAP_SERVER")
        .help("Brokers to connect to: host:port, comma-separated."),
    BOOTSTRAP_CONTROLLER = Opt::value("bootstrap-controller", "BOOTSTRAP_CONTROLLER")
        .help("Controllers to connect to: host:port, comma-separated."),
    COMMAND_CONFIG = Opt::value("command-config", "COMMAND_CONFIG").help("Client properties file."),
}

pub mod describe {
    use super::Opt;
    kt_frame::options! {
        NODE_ID = Opt::value("node-id", "NODE_ID").help("Id of the node to ask, instead of any."),
    }
}

pub mod update {
    use super::Opt;
    kt_frame::options! {
        METADATA = Opt::value("metadata", "METADATA").deprecated().help("Level of metadata.version, such as 3.9-IV0."),
        RELEASE_VERSION = Opt::value("release-version", "RELEASE_VERSION")
            .help("Set all features to the levels of this release, such as 4.1. version-mapping lists them."),
        FEATURE = Opt::value("feature", "FEATURE").help("A feature and its new level: share.version=1. May be repeated."),
        UNSAFE = Opt::flag("unsafe").help("Lower the level even if metadata is lost."),
        DRY_RUN = Opt::flag("dry-run").help("Only check whether the change is possible."),
    }
}

pub mod disable {
    use super::Opt;
    kt_frame::options! {
        FEATURE = Opt::value("feature", "FEATURE").help("A feature to turn off. May be repeated."),
        UNSAFE = Opt::flag("unsafe").help("Turn it off even if metadata is lost."),
        DRY_RUN = Opt::flag("dry-run").help("Only check whether the change is possible."),
    }
}

pub mod mapping {
    use super::Opt;
    kt_frame::options! {
        RELEASE_VERSION = Opt::value("release-version", "RELEASE_VERSION")
            .help("A release from 3.3-IV3 on, such as 4.1. By default the newest."),
    }
}

pub mod dependencies {
    use super::Opt;
    kt_frame::options! {
        FEATURE = Opt::value("feature", "FEATURE").help("A feature and a level: group.version=1. May be repeated."),
    }
}

const PROG: &str = "kafka-features";

pub const PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &[
            "kafka-features [-h] [--command-config COMMAND_CONFIG]",
            "               [--bootstrap-server BOOTSTRAP_SERVER |",
            "               --bootstrap-controller BOOTSTRAP_CONTROLLER]",
            "               {describe,upgrade,downgrade,disable,version-mapping,feature-dependencies}",
            "               ...",
        ],
        opts: opt::TABLE,
        at_most_one: &[opt::BOOTSTRAP_SERVER, opt::BOOTSTRAP_CONTROLLER],
        ..Spec::DEFAULT
    },
    commands: COMMANDS,
    help_exit: 0,
    expand_files: false,
    terse_errors: true,
};

pub const COMMANDS: &[Command] = &[
    Command {
        name: "describe",
        about: "Show the features and their levels.",
        spec: Spec {
            prog: PROG,
            usage: &["kafka-features describe [-h] [--node-id NODE_ID]"],
            opts: describe::opt::TABLE,
            numbers: &[(describe::opt::NODE_ID, Number::Integer)],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "upgrade",
        about: "Raise the levels of features.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-features upgrade [-h] [--metadata METADATA]",
                "               [--release-version RELEASE_VERSION]",
                "               [--feature FEATURE] [--dry-run]",
            ],
            opts: &[
                *update::opt::METADATA,
                *update::opt::RELEASE_VERSION,
                *update::opt::FEATURE,
                *update::opt::DRY_RUN,
            ],
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "downgrade",
        about: "Lower the levels of features.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-features downgrade [-h] [--metadata METADATA]",
                "               [--release-version RELEASE_VERSION]",
                "               [--feature FEATURE] [--unsafe] [--dry-run]",
            ],
            opts: update::opt::TABLE,
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "disable",
        about: "Turn features off, which sets their level to 0.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-features disable [-h] [--feature FEATURE] [--unsafe]",
                "               [--dry-run]",
            ],
            opts: disable::opt::TABLE,
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "version-mapping",
        about: "Show the levels of all features in a release.",
        spec: Spec {
            prog: PROG,
            usage: &[
                "kafka-features version-mapping [-h]",
                "               [--release-version RELEASE_VERSION]",
            ],
            opts: mapping::opt::TABLE,
            ..Spec::DEFAULT
        },
    },
    Command {
        name: "feature-dependencies",
        about: "Show which metadata.version the level of a feature needs.",
        spec: Spec {
            prog: PROG,
            usage: &["kafka-features feature-dependencies [-h] --feature FEATURE"],
            opts: dependencies::opt::TABLE,
            required: &[dependencies::opt::FEATURE],
            ..Spec::DEFAULT
        },
    },
];
