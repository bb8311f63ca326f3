//! `kafka-groups.sh`: lists groups of all types (Kafka: `GroupsCommand`, KIP-1043).

use kt_client::admin::GroupType;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::{CliError, CliResult, Opt, Parsed, Tool, Ui};

use crate::consumer_groups::list_all::{self, ListAllGroups};

pub static TOOL: Tool = Tool {
    script: "kafka-groups",
    names: &["groups"],
    about: "This tool helps to list groups of all types.",
    opts: opt::TABLE,
    help_after_error: true,
    run: kt_frame::runs!(run),
    summary: "List, describe, reset and delete groups of all types",
    purpose: Purpose::Groups,
    verbs: &[opt::LIST],
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server to connect to")
        .required()
        .help("REQUIRED: Brokers to connect to."),
    COMMAND_CONFIG = Opt::value("command-config", "String: command config property file").help("Client properties file."),
    CONSUMER = Opt::flag("consumer").help(
        "Only consumer groups: those of type 'consumer', and classic ones whose protocol type is 'consumer' or empty.",
    ),
    GROUP_TYPE = Opt::value("group-type", "String: type")
        .help("Only groups of this type: 'classic', 'consumer', 'share' or 'streams'."),
    HELP = Opt::flag("help").help("Print this help."),
    LIST = Opt::flag("list").help("List the groups."),
    PROTOCOL = Opt::value("protocol", "String: protocol").help("Only groups of this protocol type."),
    SHARE = Opt::flag("share").help("Only share groups."),
    STREAMS = Opt::flag("streams").help("Only streams groups."),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    let request = check(p)?;
    let target = Target::open(ui, session, p, Access::Read)?;

    let end = list(ui, p, &target, request).await;
    if let Err(CliError::Request(e)) = &end {
        log_client_error(ui, &target.connect, e)?;
    }
    ui.end_with_exception(end, "groups", "org.apache.kafka.tools.GroupsCommand")
}

async fn list(ui: &mut Ui, p: &Parsed, target: &Target, mut request: ListAllGroups) -> CliResult {
    let admin = target.admin(ui).await?;
    let groups = list_all::fetch(ui, &admin, &request).await?;

    request.protocol = p.value(opt::PROTOCOL)?.map(str::to_owned);
    list_all::print(ui, &request, groups)
}

/// Kafka's `checkArgs`. Like Kafka, leaves `--protocol` for later.
fn check(p: &Parsed) -> CliResult<ListAllGroups> {
    if !p.has(opt::LIST) {
        return Err(CliError::usage_with_help(
            "Command must include exactly one action: --list.",
        ));
    }
    let mut group_type = None;
    if let Some(name) = p.value(opt::GROUP_TYPE)? {
        group_type = name.parse().ok().filter(|t| *t != GroupType::Unknown);
        if group_type.is_none() {
            return Err(CliError::usage("--group-type must be a valid group type."));
        }
    }
    const KINDS: [&Opt; 3] = [opt::CONSUMER, opt::SHARE, opt::STREAMS];
    for kind in KINDS {
        let others: Vec<&Opt> = KINDS.into_iter().filter(|k| *k != kind).collect();
        p.forbid(kind, &[&[opt::GROUP_TYPE, opt::PROTOCOL], others.as_slice()].concat())?;
    }
    if p.has(opt::SHARE) {
        group_type = Some(GroupType::Share);
    } else if p.has(opt::STREAMS) {
        group_type = Some(GroupType::Streams);
    }

    Ok(ListAllGroups {
        only_consumer_groups: p.has(opt::CONSUMER),
        group_type,
        ..ListAllGroups::default()
    })
}
