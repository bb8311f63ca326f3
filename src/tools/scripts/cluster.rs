//! `kafka-cluster.sh` (Kafka: `ClusterTool`): shows a cluster's id, endpoints and API versions, and unregisters nodes.

use std::io::Write;

use kt_changes::plan;
use kt_changes::plan::actions::{Intervention, UnregisterController};
use kt_client::ApiError;
use kt_client::admin::{Admin, DescribeClusterOptions};
use kt_client::router::NodeInfo;
use kt_formats::wire::ErrorCode;
use kt_frame::args::argparse::{Command, Invoked, Number, Program, Spec};
use kt_frame::args::opts;
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::{Session, Target, report_request};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Tool, Ui};
use kt_health::restart::unregistration;
use kt_java::hash::hash_map_order;
use serde_json::json;

use super::broker_api_versions;

pub static TOOL: Tool = Tool {
    script: "kafka-cluster",
    names: &["cluster"],
    about: "The Kafka cluster tool.",
    commands: PROGRAM.commands,
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Show a cluster's id, endpoints and API versions, and unregister nodes",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt cluster list-endpoints", "Show where the brokers listen"),
        ("kt cluster cluster-id", "Show the cluster's id"),
    ],
    shapes: &[
        &CLUSTER_ID,
        &ENDPOINTS,
        &UNREGISTERED,
        &UNREGISTERED_CONTROLLER,
        &API_VERSIONS,
    ],
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "BOOTSTRAP_SERVER")
        .short('b')
        .help("Brokers to connect to: host:port, comma-separated."),
    BOOTSTRAP_CONTROLLER = Opt::value("bootstrap-controller", "BOOTSTRAP_CONTROLLER")
        .short('C')
        .help("Controllers to connect to: host:port, comma-separated."),
    CONFIG = Opt::value("config", "CONFIG").deprecated().help("Use --command-config instead."),
    COMMAND_CONFIG = Opt::value("command-config", "COMMAND_CONFIG").short('c').help("Client properties file."),
    ID = Opt::value("id", "ID").short('i').help("Id of the node."),
    INCLUDE_FENCED_BROKERS = Opt::flag("include-fenced-brokers").help("Also list brokers that are registered but do not serve clients."),
}

const PROG: &str = "kafka-cluster";
const CONNECTION: &[&Opt] = &[opt::BOOTSTRAP_SERVER, opt::BOOTSTRAP_CONTROLLER];
const COMMON: &[Opt] = &[
    *opt::BOOTSTRAP_SERVER,
    *opt::BOOTSTRAP_CONTROLLER,
    *opt::CONFIG,
    *opt::COMMAND_CONFIG,
];
const WITH_ID: &[Opt] = &[
    *opt::BOOTSTRAP_SERVER,
    *opt::BOOTSTRAP_CONTROLLER,
    *opt::CONFIG,
    *opt::COMMAND_CONFIG,
    *opt::ID,
    *kt_frame::args::opts::DRY_RUN,
];

static PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &[
            "kafka-cluster [-h]",
            "              {cluster-id,unregister,unregister-controller,list-endpoints,api-versions}",
            "              ...",
        ],
        ..Spec::DEFAULT
    },
    commands: &[
        Command {
            name: "cluster-id",
            about: "Show the id of the cluster.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "kafka-cluster cluster-id [-h] [--config CONFIG]",
                    "              [--command-config COMMAND_CONFIG]",
                    "              (--bootstrap-server BOOTSTRAP_SERVER |",
                    "              --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                ],
                opts: COMMON,
                one_of: CONNECTION,
                ..Spec::DEFAULT
            },
        },
        Command {
            name: "unregister",
            about: "Remove a broker that is gone for good from the cluster.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "kafka-cluster unregister [-h] [--config CONFIG]",
                    "              [--command-config COMMAND_CONFIG] --id ID",
                    "              (--bootstrap-server BOOTSTRAP_SERVER |",
                    "              --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                ],
                opts: WITH_ID,
                numbers: &[(opt::ID, Number::Integer)],
                required: &[opt::ID],
                one_of: CONNECTION,
                ..Spec::DEFAULT
            },
        },
        Command {
            name: "unregister-controller",
            about: "Remove a controller that is gone for good from the cluster.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "kafka-cluster unregister-controller [-h] [--config CONFIG]",
                    "              [--command-config COMMAND_CONFIG] --id ID",
                    "              (--bootstrap-server BOOTSTRAP_SERVER |",
                    "              --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                ],
                opts: WITH_ID,
                numbers: &[(opt::ID, Number::Integer)],
                required: &[opt::ID],
                one_of: CONNECTION,
                ..Spec::DEFAULT
            },
        },
        Command {
            name: "list-endpoints",
            about: "List the endpoints of all brokers or controllers.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "kafka-cluster list-endpoints [-h] [--config CONFIG]",
                    "              [--command-config COMMAND_CONFIG]",
                    "              [--include-fenced-brokers]",
                    "              (--bootstrap-server BOOTSTRAP_SERVER |",
                    "              --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                ],
                opts: &[
                    *opt::BOOTSTRAP_SERVER,
                    *opt::BOOTSTRAP_CONTROLLER,
                    *opt::CONFIG,
                    *opt::COMMAND_CONFIG,
                    *opt::INCLUDE_FENCED_BROKERS,
                ],
                one_of: CONNECTION,
                ..Spec::DEFAULT
            },
        },
        Command {
            name: "api-versions",
            about: "Show the API versions of all brokers or controllers.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "kafka-cluster api-versions [-h] [--config CONFIG]",
                    "              [--command-config COMMAND_CONFIG]",
                    "              (--bootstrap-server BOOTSTRAP_SERVER |",
                    "              --bootstrap-controller BOOTSTRAP_CONTROLLER)",
                ],
                opts: COMMON,
                one_of: CONNECTION,
                ..Spec::DEFAULT
            },
        },
    ],
    help_exit: 1,
    expand_files: false,
    terse_errors: false,
};

static CLUSTER_ID: Shape = Shape {
    action: "cluster-id",
    columns: &[table::text("cluster_id", "id of the cluster")],
};

static UNREGISTERED: Shape = Shape {
    action: "unregister",
    columns: &[table::number("broker", "id of the broker"), table::ERROR],
};

static UNREGISTERED_CONTROLLER: Shape = Shape {
    action: "unregister-controller",
    columns: &[table::number("controller", "id of the controller"), table::ERROR],
};

static API_VERSIONS: Shape = Shape {
    action: "api-versions",
    columns: broker_api_versions::VERSIONS.columns,
};

static ENDPOINTS: Shape = Shape {
    action: "list-endpoints",
    columns: &[
        table::number("id", "id of the node"),
        table::text("host", "where it listens"),
        table::number("port", "where it listens"),
        table::text("rack", "rack of a broker"),
        table::text("state", "fenced or unfenced; null for a controller"),
        table::text("endpoint_type", "broker or controller"),
    ],
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let mut invoked = PROGRAM.read(ui, &line)?;
    read_old_config(ui, &mut invoked)?;
    let access = session.begin_action(
        ui,
        invoked.command.starts_with("unregister"),
        invoked.options.has(kt_frame::args::opts::DRY_RUN),
    );
    let target = Target::open_over_controllers(ui, session, &invoked.connection, access)?;
    let admin = target.admin(ui).await?;
    let id = invoked.options.number(opt::ID).unwrap_or_default();
    let end = match invoked.command {
        "cluster-id" => cluster_id(ui, &admin).await,
        "unregister" => unregister(ui, &admin, id).await,
        "unregister-controller" => unregister_controller(ui, &admin, id).await,
        "api-versions" => api_versions(ui, &admin).await,
        _ => list_endpoints(ui, &admin, invoked.options.has(opt::INCLUDE_FENCED_BROKERS)).await,
    };
    report_request(ui, &target, end)
}

/// Treats `--config` as `--command-config`.
fn read_old_config(ui: &mut Ui, invoked: &mut Invoked) -> CliResult {
    let Some(file) = invoked.options.value(opt::CONFIG) else {
        return Ok(());
    };
    if invoked.options.has(opt::COMMAND_CONFIG) {
        return Err(CliError::failed(
            "--config and --command-config cannot be specified together.",
        ));
    }
    invoked.connection.set(opts::COMMAND_CONFIG, Some(file.to_owned()));
    if ui.format() == Format::Kafka {
        let text = "Option --config has been deprecated and will be removed in a future version. Use --command-config instead.";
        writeln!(ui.out(), "{text}")?;
    }
    Ok(())
}

async fn cluster_id(ui: &mut Ui, admin: &Admin) -> CliResult {
    let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&CLUSTER_ID);
        sheet.push(vec![json!(cluster.cluster_id)]);
        return sheet.print(ui);
    }
    match cluster.cluster_id {
        Some(id) => writeln!(ui.out(), "Cluster ID: {id}")?,
        None => writeln!(ui.out(), "No cluster ID found. The Kafka version is probably too old.")?,
    }
    Ok(())
}

async fn unregister(ui: &mut Ui, admin: &Admin, broker: i32) -> CliResult {
    if ui.dialect().has_safeguards() {
        let checked = unregistration::check(admin, broker, &ui.consent()).await;
        checked.map_err(|e| crate::front::failure(ui, e))?;

        if !admin.uses_controllers() {
            warn_of_replicas(ui, admin, broker).await?;
        }
    }

    let end = plan::apply(admin, Intervention::UnregisterBroker(broker)).await;
    if ui.format() != Format::Kafka {
        return table::print_change(ui, &UNREGISTERED, vec![json!(broker)], end);
    }
    print_unregistered(ui, "Broker", broker, end)
}

async fn warn_of_replicas(ui: &mut Ui, admin: &Admin, broker: i32) -> CliResult {
    // This is only advice, so it does not matter if the topics cannot be read.
    let topics: Vec<_> = admin
        .list_topics(true)
        .await
        .into_iter()
        .flatten()
        .map(|topic| topic.name)
        .collect();
    let assignment = kt_changes::reassign::replicas::assignment(admin, &topics)
        .await
        .unwrap_or_default();

    match assignment
        .values()
        .filter(|replicas| replicas.contains(&broker))
        .count()
    {
        0 => Ok(()),
        replicas => ui.print_err(&format!(
            "warning: broker {broker} still has {}; '{}' moves them",
            kt_frame::ui::count(replicas, "replica"),
            ui.suggestion(&format!("reassign-partitions plan --drain {broker}"))
        )),
    }
}

async fn unregister_controller(ui: &mut Ui, admin: &Admin, controller: i32) -> CliResult {
    let end = plan::apply(admin, UnregisterController(controller)).await;
    if ui.format() != Format::Kafka {
        return table::print_change(ui, &UNREGISTERED_CONTROLLER, vec![json!(controller)], end);
    }
    if let Err(e) = &end
        && e.code == ErrorCode::UNSUPPORTED_VERSION
    {
        ui.note(e.text())?;
    }
    print_unregistered(ui, "Controller", controller, end)
}

fn print_unregistered(ui: &mut Ui, role: &str, id: i32, end: Result<(), ApiError>) -> CliResult {
    match end {
        Ok(()) => Ok(writeln!(ui.out(), "{role} {id} is no longer registered.")?),
        Err(e) if e.code == ErrorCode::UNSUPPORTED_VERSION => {
            let role = role.to_lowercase();
            unsupported(
                ui,
                &format!("The target cluster does not support the {role} unregistration API."),
            )
        }
        Err(e) => Err(e.into()),
    }
}

/// Kafka's script says on stdout what the cluster cannot do, and exits 0.
fn unsupported(ui: &mut Ui, text: &str) -> CliResult {
    writeln!(ui.out(), "{text}")?;
    Err(CliError::reported_with_exit_zero())
}

async fn api_versions(ui: &mut Ui, admin: &Admin) -> CliResult {
    let mut found = admin.api_versions().await?;
    found.sort_by_key(|(node, _)| node.id);
    broker_api_versions::print(ui, &API_VERSIONS, found)
}

async fn list_endpoints(ui: &mut Ui, admin: &Admin, include_fenced_brokers: bool) -> CliResult {
    let of_controllers = admin.uses_controllers();
    if include_fenced_brokers && of_controllers {
        return Err(CliError::illegal_argument(
            "The option --include-fenced-brokers is only supported with --bootstrap-server option",
        ));
    }
    let options = DescribeClusterOptions {
        include_fenced_brokers,
        ..DescribeClusterOptions::default()
    };
    let nodes = match admin.describe_cluster(options).await {
        Ok(cluster) => hash_map_order(cluster.nodes, |n| &n.id),
        Err(e) if e.code == ErrorCode::UNSUPPORTED_VERSION && ui.format() == Format::Kafka => {
            return unsupported(ui, ApiError::text(&e));
        }
        Err(e) => return Err(e.into()),
    };
    if ui.format() == Format::Kafka {
        return Ok(print_endpoints(ui.out(), &nodes, of_controllers)?);
    }
    let mut sheet = Sheet::new(&ENDPOINTS);
    for n in &nodes {
        let state = (!of_controllers).then(|| state(n));
        let kind = if of_controllers { "controller" } else { "broker" };
        sheet.push(vec![
            json!(n.id),
            json!(n.host),
            json!(n.port),
            json!(n.rack),
            json!(state),
            json!(kind),
        ]);
    }
    sheet.print(ui)
}

fn state(node: &NodeInfo) -> &'static str {
    if node.is_fenced { "fenced" } else { "unfenced" }
}

fn print_endpoints(out: &mut dyn Write, nodes: &[NodeInfo], of_controllers: bool) -> std::io::Result<()> {
    let longest = |texts: &mut dyn Iterator<Item = &str>, default: usize| {
        texts.map(|text| text.encode_utf16().count()).max().unwrap_or(default)
    };
    let host_width = longest(&mut nodes.iter().map(|n| n.host.as_str()), 100);
    let rack_width = longest(&mut nodes.iter().filter_map(|n| n.rack.as_deref()), 10);
    let mut row = |id: &str, host: &str, port: &str, rack: &str, state: &str, kind: &str| {
        write!(out, "{id:10} {host:host_width$} {port:10} {rack:rack_width$} ")?;
        if !of_controllers {
            write!(out, "{state:10} ")?;
        }
        writeln!(out, "{kind:15}")
    };
    row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE")?;
    for n in nodes {
        let kind = if of_controllers { "controller" } else { "broker" };
        let rack = n.rack.as_deref().unwrap_or("null");
        row(&n.id.to_string(), &n.host, &n.port.to_string(), rack, state(n), kind)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(id: i32, rack: Option<&str>) -> NodeInfo {
        NodeInfo {
            id,
            host: "127.0.0.1".to_owned(),
            port: 19092,
            rack: rack.map(str::to_owned),
            is_fenced: id == 2,
        }
    }

    fn printed(nodes: &[NodeInfo], of_controllers: bool) -> String {
        let mut out = Vec::new();
        print_endpoints(&mut out, nodes, of_controllers).unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn hosts_and_racks_are_as_wide_as_the_longest() {
        assert_eq!(
            printed(&[node(1, Some("rack1")), node(2, None)], false),
            "ID         HOST      PORT       RACK  STATE      ENDPOINT_TYPE  \n\
             1          127.0.0.1 19092      rack1 unfenced   broker         \n\
             2          127.0.0.1 19092      null  fenced     broker         \n"
        );
        assert_eq!(
            printed(&[node(1, None)], true),
            "ID         HOST      PORT       RACK       ENDPOINT_TYPE  \n\
             1          127.0.0.1 19092      null       controller     \n"
        );
    }
}
