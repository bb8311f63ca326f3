//! The options of `kafka-reassign-partitions.sh`, and the actions they can be used with.

use kt_frame::{CliError, CliResult, Opt, Parsed, Ui};

kt_frame::options! {
    ADDITIONAL = Opt::flag("additional").help("With --execute: allow this while other reassignments are in progress. Can also change their throttle."),
    BOOTSTRAP_CONTROLLER = Opt::optional("bootstrap-controller", "String: bootstrap controller to connect to").help("Controllers to connect to, for --list and --cancel."),
    BOOTSTRAP_SERVER = Opt::optional("bootstrap-server", "String: Server(s) to use for bootstrapping").help("Brokers to connect to, HOST:PORT, comma-separated."),
    BROKER_LIST = Opt::value("broker-list", "String: brokerlist").help("With --generate: ids of the brokers to move to, comma-separated."),
    CANCEL = Opt::flag("cancel").help("Cancel the reassignment of the partitions in --reassignment-json-file."),
    COMMAND_CONFIG = Opt::value("command-config", "String: Admin client property file").help("Client properties file."),
    DISABLE_RACK_AWARE = Opt::flag("disable-rack-aware").help("With --generate: ignore racks."),
    DISALLOW_REPLICATION_FACTOR_CHANGE = Opt::flag("disallow-replication-factor-change").help("With --execute: refuse to change a partition's replication factor."),
    EXECUTE = Opt::flag("execute").help("Start the reassignment in --reassignment-json-file."),
    GENERATE = Opt::flag("generate").help("Propose a plan that moves the topics in --topics-to-move-json-file to the brokers in --broker-list."),
    HELP = Opt::flag("help").help("Print this help."),
    LIST = Opt::flag("list").help("List ongoing reassignments."),
    PRESERVE_THROTTLES = Opt::flag("preserve-throttles").help("Do not change throttles."),
    REASSIGNMENT_JSON_FILE = Opt::value("reassignment-json-file", "String: manual assignment json file path").help(
        "The plan: {\"partitions\": [{\"topic\": \"foo\", \"partition\": 1, \"replicas\": [1,2,3], \"log_dirs\": [\"dir1\",\"any\",\"any\"]}], \
         \"version\": 1}. log_dirs is optional.",
    ),
    REPLICA_ALTER_LOG_DIRS_THROTTLE = Opt::value("replica-alter-log-dirs-throttle", "Long: replicaAlterLogDirsThrottle").default("-1").help("Limit for moves between log directories of a broker, in bytes per second."),
    THROTTLE = Opt::value("throttle", "Long: throttle").default("-1").help("Limit for moves between brokers, in bytes per second."),
    TIMEOUT = Opt::value("timeout", "Long: timeout").default("10000").help("How long to wait for moves between log directories to start, in ms."),
    TOPICS_TO_MOVE_JSON_FILE = Opt::value("topics-to-move-json-file", "String: topics to reassign json file path")
        .help("The topics: {\"topics\": [{\"topic\": \"foo\"}], \"version\": 1}."),
    VERIFY = Opt::flag("verify").help("Show the progress of the reassignment. Removes throttles once it is complete."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

/// The action to perform.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Generate,
    Execute,
    Verify,
    Cancel,
    List,
}

struct Rule {
    action: Action,
    name: &'static Opt,
    required: &'static [&'static Opt],
    permitted: &'static [&'static Opt],
    controllers: bool,
}

/// In Kafka's order of actions.
const RULES: &[Rule] = &[
    Rule {
        action: Action::Generate,
        name: opt::GENERATE,
        required: &[opt::TOPICS_TO_MOVE_JSON_FILE, opt::BROKER_LIST],
        permitted: &[opt::COMMAND_CONFIG, opt::DISABLE_RACK_AWARE],
        controllers: false,
    },
    Rule {
        action: Action::Execute,
        name: opt::EXECUTE,
        required: &[opt::REASSIGNMENT_JSON_FILE],
        permitted: &[
            opt::ADDITIONAL,
            opt::COMMAND_CONFIG,
            opt::THROTTLE,
            opt::REPLICA_ALTER_LOG_DIRS_THROTTLE,
            opt::TIMEOUT,
            opt::DISALLOW_REPLICATION_FACTOR_CHANGE,
        ],
        controllers: false,
    },
    Rule {
        action: Action::Verify,
        name: opt::VERIFY,
        required: &[opt::REASSIGNMENT_JSON_FILE],
        permitted: &[opt::COMMAND_CONFIG, opt::PRESERVE_THROTTLES],
        controllers: false,
    },
    Rule {
        action: Action::Cancel,
        name: opt::CANCEL,
        required: &[opt::REASSIGNMENT_JSON_FILE],
        permitted: &[opt::COMMAND_CONFIG, opt::PRESERVE_THROTTLES, opt::TIMEOUT],
        controllers: true,
    },
    Rule {
        action: Action::List,
        name: opt::LIST,
        required: &[],
        permitted: &[opt::COMMAND_CONFIG],
        controllers: true,
    },
];

/// Kafka's `validateAndParseArgs`.
///
/// # Errors
/// Not exactly one action, missing or conflicting servers, a missing option, or one that does not fit the action.
pub fn action(_ui: &Ui, options: &Parsed) -> CliResult<Action> {
    let refuse = |text: String| Err(CliError::usage_with_help(text));
    let given: Vec<&Rule> = RULES.iter().filter(|r| options.has(r.name)).collect();
    let [rule] = given.as_slice() else {
        let all: Vec<String> = RULES.iter().map(|r| format!("--{}", r.name)).collect();
        return refuse(format!("Command must include exactly one action: {}", all.join(", ")));
    };
    match (
        options.has(opt::BOOTSTRAP_SERVER),
        options.has(opt::BOOTSTRAP_CONTROLLER),
    ) {
        (true, true) => {
            return refuse("Please don't specify both --bootstrap-server and --bootstrap-controller".into());
        }
        (false, false) if options.lacks(opt::BOOTSTRAP_SERVER) => {
            return refuse("Please specify either --bootstrap-server or --bootstrap-controller".into());
        }
        _ => {}
    }
    options.require(rule.required)?;
    for (name, _) in options.given() {
        let server = name == opt::BOOTSTRAP_SERVER || (name == opt::BOOTSTRAP_CONTROLLER && rule.controllers);
        let fits = name == rule.name || rule.required.contains(&name) || rule.permitted.contains(&name) || server;
        if !fits {
            return refuse(format!(
                "Option \"[{name}]\" can't be used with action \"[{}]\"",
                rule.name
            ));
        }
    }
    Ok(rule.action)
}
