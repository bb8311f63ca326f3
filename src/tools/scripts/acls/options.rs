//! The options, and the checks that need no connection.

use kt_frame::{CliError, CliResult, Opt, Parsed};

kt_frame::options! {
    ADD = Opt::flag("add").help("Add ACLs."),
    ALLOW_HOST = Opt::value("allow-host", "String: allow-host")
        .help("Host from which the --allow-principal may connect. The default is '*': any host."),
    ALLOW_PRINCIPAL = Opt::value("allow-principal", "String: allow-principal")
        .help("Principal to allow, such as User:alice. User:'*' means everyone."),
    BOOTSTRAP_CONTROLLER = Opt::value("bootstrap-controller", "String: controller to connect to")
        .help("Controllers to connect to, instead of --bootstrap-server: host:port, comma-separated."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to")
        .help("Brokers to connect to: host:port, comma-separated."),
    CLUSTER = Opt::flag("cluster").help("The ACLs are for the cluster itself."),
    COMMAND_CONFIG = Opt::optional("command-config", "String: command-config").help("Client properties file."),
    CONSUMER = Opt::flag("consumer").help(
        "What a consumer needs: READ and DESCRIBE on the --topic, and READ on the --group.",
    ),
    DELEGATION_TOKEN = Opt::value("delegation-token", "String: delegation-token")
        .help("Id of a delegation token that the ACLs are for. '*' means all."),
    DENY_HOST = Opt::value("deny-host", "String: deny-host")
        .help("Host from which the --deny-principal is refused. The default is '*': any host."),
    DENY_PRINCIPAL = Opt::value("deny-principal", "String: deny-principal")
        .help("Principal to deny, such as User:mallory. Takes precedence over every ACL that allows."),
    FORCE = Opt::flag("force").help("Remove without asking."),
    GROUP = Opt::value("group", "String: group").help("Consumer group that the ACLs are for. '*' means all."),
    HELP = Opt::flag("help").help("Print this help."),
    IDEMPOTENT = Opt::flag("idempotent")
        .help("With --producer: also allow an idempotent producer without a transactional id."),
    LIST = Opt::flag("list").help("List ACLs, by default all."),
    OPERATION = Opt::value("operation", "String").default("All").help(
        "Operation to allow or deny: All, Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, \
         DescribeConfigs, DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit or Write.",
    ),
    PRINCIPAL = Opt::optional("principal", "String: principal").help("With --list: only ACLs of this principal."),
    PRODUCER = Opt::flag("producer").help(
        "What a producer needs: WRITE, DESCRIBE and CREATE on the --topic, and WRITE and DESCRIBE on the \
         --transactional-id if given.",
    ),
    REMOVE = Opt::flag("remove").help("Remove ACLs: those of the given principals, or else all of the given resource."),
    RESOURCE_PATTERN_TYPE = Opt::value("resource-pattern-type", "ANY|MATCH|LITERAL|PREFIXED").default("LITERAL").help(
        "How resource names are meant. 'literal' and 'prefixed' select ACLs of that kind. With --list and --remove, 'any' \
         selects both kinds with exactly this name, and 'match' all ACLs that apply to a resource of this name.",
    ),
    TOPIC = Opt::value("topic", "String: topic").help("Topic that the ACLs are for. '*' means all."),
    TRANSACTIONAL_ID = Opt::value("transactional-id", "String: transactional-id")
        .help("Transactional id that the ACLs are for. '*' means all."),
    USER_PRINCIPAL = Opt::value("user-principal", "String: user-principal")
        .help("User that the ACLs are for, such as User:bob, to allow CreateTokens or DescribeTokens on it."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Add,
    Remove,
    List,
}

/// Kafka's `checkArgs`.
///
/// # Errors
/// Options are missing or cannot be combined.
pub fn check(p: &Parsed) -> CliResult<Action> {
    let refuse = |why: &str| Err(CliError::usage_with_help(why));
    match (p.has(opt::BOOTSTRAP_SERVER), p.has(opt::BOOTSTRAP_CONTROLLER)) {
        (true, true) => return refuse("Only one of --bootstrap-server or --bootstrap-controller must be specified"),
        (false, false) if p.lacks(opt::BOOTSTRAP_SERVER) => {
            return refuse("One of --bootstrap-server or --bootstrap-controller must be specified");
        }
        _ => {}
    }
    let actions = [
        (opt::ADD, Action::Add),
        (opt::REMOVE, Action::Remove),
        (opt::LIST, Action::List),
    ];
    let given: Vec<Action> = actions.iter().filter(|(o, _)| p.has(o)).map(|(_, a)| *a).collect();
    let [action] = given[..] else {
        return refuse("Command must include exactly one action: --list, --add, --remove. ");
    };
    let hosts_and_principals = [
        opt::ALLOW_HOST,
        opt::ALLOW_PRINCIPAL,
        opt::DENY_HOST,
        opt::DENY_PRINCIPAL,
    ];
    p.forbid(
        opt::LIST,
        &[&[opt::PRODUCER, opt::CONSUMER], hosts_and_principals.as_slice()].concat(),
    )?;
    for role in [opt::PRODUCER, opt::CONSUMER] {
        p.forbid(role, &[opt::OPERATION, opt::DENY_PRINCIPAL, opt::DENY_HOST])?;
    }
    if p.has(opt::PRINCIPAL) && action != Action::List {
        return refuse("The --principal option is only available if --list is set");
    }
    let (producer, has_topic) = (p.has(opt::PRODUCER), p.has(opt::TOPIC));
    if producer && !has_topic {
        return refuse("With --producer you must specify a --topic");
    }
    if p.has(opt::IDEMPOTENT) && !producer {
        return refuse("The --idempotent option is only available if --producer is set");
    }
    let only_for_producers = p.has(opt::CLUSTER) || p.has(opt::TRANSACTIONAL_ID);
    if p.has(opt::CONSUMER) && (!has_topic || !p.has(opt::GROUP) || (!producer && only_for_producers)) {
        return refuse(
            "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option \
             should be specified.",
        );
    }
    Ok(action)
}
