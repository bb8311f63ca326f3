//! `kt broker-ctl`: observes, breaks and repairs a cluster of `kt broker`. Asks the brokers for their log directories,
//! then connects to a socket in one of them, so it must run on the same machine. With `--control`, it uses the
//! cluster's HTTP endpoint.

use std::collections::HashSet;
use std::fmt::Write as _;
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::path::Path;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use kt_client::net::route::Route;
use serde_json::{Value, json};

use kt_broker::control::{self, CLIENT_ID, Instruction, OPTIONS, VOCABULARY};
use kt_client::admin::DescribeClusterOptions;
use kt_client::config::parse_addresses;
use kt_client::config_def;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};

pub(crate) static COMMAND: Command = Command {
    name: "broker-ctl",
    about: "Inspect a kt broker or cluster, and inject faults",
    purpose: Purpose::Broker,
    examples: &[
        (
            "kt broker-ctl show partitions orders",
            "Show leaders and in-sync replicas",
        ),
        ("kt broker-ctl delay Produce 10ms", "Delay every response to a producer"),
        ("kt broker-ctl heal", "Clear all injected faults"),
    ],
    shapes: &[&DONE, &LOGS, &NODES, &PARTITIONS, &GROUPS, &FAULTS, &FIRED],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

/// The address of `--control`, in the environment of `kt dev`.
pub const CONTROL_VARIABLE: &str = kt_frame::server::environment::CONTROL_VARIABLE;

#[derive(Debug, clap::Args)]
#[command(after_help = commands_help())]
pub struct Args {
    /// What to do, see below.
    #[arg(required = true, value_name = "COMMAND")]
    command: Vec<String>,
    /// Use the address of 'kt broker --control' instead, which also works from other machines and if no broker runs.
    /// By default $KT_CONTROL, which 'kt dev --control' sets.
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["bootstrap_server", "command_config", "context"])]
    control: Option<String>,
}

/// The part of the help that explains the commands.
pub fn commands_help() -> String {
    let width = VOCABULARY.iter().map(|(form, _)| form.len()).max().unwrap_or(0);
    let mut text = String::new();
    for (heading, rows) in [("Commands", VOCABULARY), ("Options of commands", OPTIONS)] {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{heading}:");
        for (form, what) in rows {
            let _ = writeln!(text, "  {form:width$}  {what}");
        }
        text.push('\n');
    }
    text + "Examples:
  kt broker-ctl kill 2                   (then 'restart 2', and 'wait in-sync')
  kt broker-ctl fail Produce NOT_ENOUGH_REPLICAS times=3 client=billing
  kt broker-ctl slow 1 3 200ms
  kt broker-ctl wait consumed billing orders timeout=5s"
}

pub static DONE: Shape = Shape {
    action: "all other commands",
    columns: &[table::text("command", "what was done"), table::ERROR],
};

pub static LOGS: Shape = Shape {
    action: "compact or retain",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number(
            "partition",
            "number of the partition, null if the topic failed as a whole",
        ),
        table::number("node", "id of the node with this replica"),
        table::number("bytes_before", "size before the command"),
        table::number("bytes_after", "size after it"),
        table::number("segments_before", "number of segments before it"),
        table::number("segments_after", "number of segments after it"),
        table::number("log_start_offset", "first offset that is left"),
        table::ERROR,
    ],
};

pub static NODES: Shape = Shape {
    action: "show nodes",
    columns: &[
        table::number("node", "id of the node"),
        table::boolean("running", "whether it runs"),
        table::boolean("controller", "whether it is the active controller"),
        table::number("leaders", "number of partitions that it leads"),
        table::text("address", "where clients reach it"),
    ],
};

pub static PARTITIONS: Shape = Shape {
    action: "show partitions",
    columns: &[
        table::text("topic", "name of the topic").above(),
        table::number("partition", "number of the partition"),
        table::number("leader", "id of the leader"),
        table::number("leader_epoch", "number of changes of the leader").headed("EPOCH"),
        table::list("replicas", "ids of the nodes with a replica"),
        table::list("isr", "ids of those in sync"),
        table::number("log_start_offset", "first offset").headed("START"),
        table::number("high_watermark", "offset after the last committed record").headed("END"),
    ],
};

pub static GROUPS: Shape = Shape {
    action: "show groups",
    columns: &[
        table::text("group", "name of the group"),
        table::text("type", "classic, consumer, share or streams"),
        table::text("state", "Kafka's name for its state"),
        table::number("coordinator", "id of the node that coordinates it"),
        table::number("members", "number of members"),
        table::number("lag", "number of committed records that it has not consumed"),
    ],
};

pub static FAULTS: Shape = Shape {
    action: "show faults",
    columns: &[table::text("command", "the command that sets the fault")],
};

pub(crate) static FIRED: Shape = Shape {
    action: "show fired",
    columns: &[
        table::text("command", "the command that set the fault"),
        table::number("fired", "number of requests that it has affected"),
        table::number("held", "number of requests that it holds now"),
    ],
};

/// The fields of answers, and what is in them.
const RESPONSE_FIELDS: &[(&str, &Shape)] = &[
    ("logs", &LOGS),
    ("nodes", &NODES),
    ("partitions", &PARTITIONS),
    ("groups", &GROUPS),
    ("faults", &FAULTS),
    ("fired", &FIRED),
];

/// Sends the command, and prints the answer.
///
/// # Errors
/// The address is not that of a `kt broker` on this machine, or the broker rejects the command.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    let command = match args.command.as_slice() {
        // As in the body of an HTTP request.
        [line] => line.parse(),
        words => Instruction::from_words(words.iter().cloned()),
    };
    let command = command.map_err(|e| CliError::usage(e.to_string()))?;
    let default = || {
        std::env::var(CONTROL_VARIABLE)
            .ok()
            .filter(|_| !session.options().is_given())
    };
    let answer = match args.control.clone().or_else(default) {
        Some(address) => send_by_http(&address, &command)?,
        None => send_to_cluster(ui, session, &command).await?,
    };
    print(ui, &command, &answer)
}

async fn send_to_cluster(ui: &mut Ui, session: &Session, command: &Instruction) -> CliResult<Value> {
    let access = Access::change_if(command.is_change());
    let choice = session.choose(ui)?;
    // Through a tunnel, the addresses are those of another machine.
    let is_direct = Route::of(choice.props())?.is_direct();
    // The faults of a proxy change nothing in its cluster, however protected that is.
    if is_direct && let Some(answer) = send_to_proxy(choice.bootstrap_servers(), command) {
        return answer;
    }
    let mut target = choice.open(ui, session, access)?;
    // Faults do not affect this client.
    target.connect.props.set("client.id", CLIENT_ID);
    if is_direct && let Some(answer) = send_to_stand_in(target.bootstrap_servers(), command) {
        return answer;
    }
    let admin = target.admin_without_warnings().await?;
    let nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;
    // Whoever answers first will do: a broker that was just killed does not answer at all.
    let ask = |id: i32| {
        let admin = &admin;
        async move { admin.describe_log_dirs(&[id]).await }
    };
    let mut asked: FuturesUnordered<_> = nodes.iter().map(|node| ask(node.id)).collect();
    let mut failure = CliError::failed("the brokers report no log directory");
    let mut logs = Vec::new();
    while let Some(answer) = asked.next().await {
        let Some((_, dirs)) = answer.into_iter().next() else {
            continue;
        };
        let dir = match dirs {
            Ok(dirs) => dirs.into_iter().next(),
            Err(e) => {
                failure = e.into();
                continue;
            }
        };
        let Some(dir) = dir else { continue };
        let dir = Path::new(&dir.log_dir);
        let socket = match control::connect(dir) {
            Ok(socket) => socket,
            Err(e) => {
                failure = socket_error(dir, &e);
                continue;
            }
        };

        if command.is_wait() {
            // Nothing would read their responses during the wait, so the other brokers would be reported as silent.
            asked.clear();
        }

        match exchange(socket, command) {
            // Brokers that run in processes of their own compact their own logs.
            Ok(answer) if command.maintained_topic().is_some() => logs.push(answer),
            Ok(answer) => return Ok(answer),
            Err(e) => failure = socket_error(dir, &e),
        }
    }
    merge(&logs).ok_or(failure)
}

/// Joins the answers of all brokers. Brokers in one process give the same answer.
fn merge(answers: &[Value]) -> Option<Value> {
    let mut seen = HashSet::new();
    let rows = answers.iter().filter_map(|answer| answer["logs"].as_array()).flatten();
    let is_new = |row: &&Value| seen.insert((row["node"].to_string(), row["partition"].to_string()));
    let rows: Vec<&Value> = rows.filter(is_new).collect();
    match rows.is_empty() {
        true => answers.first().cloned(),
        false => Some(json!({"logs": rows})),
    }
}

fn socket_error(dir: &Path, error: &std::io::Error) -> CliError {
    CliError::failed(format!(
        "{}: {error} (kt broker-ctl needs a kt broker on this machine)",
        dir.display()
    ))
}

/// Returns `None` unless one of the servers is a `kt proxy` on this machine.
fn send_to_proxy(servers: &str, command: &Instruction) -> Option<CliResult<Value>> {
    let addresses = parse_addresses(&config_def::list(servers)).ok()?;
    let socket = addresses
        .iter()
        .find_map(|address| control::connect_to_proxy(&address.host, address.port).ok())?;
    Some(exchange(socket, command).map_err(|e| CliError::failed(format!("the proxy at {servers}: {e}"))))
}

/// Sends the command to the cluster that has one of the servers as a node that is down. Returns `None` if there is no
/// such cluster on this machine.
fn send_to_stand_in(servers: &str, command: &Instruction) -> Option<CliResult<Value>> {
    let addresses = parse_addresses(&config_def::list(servers)).ok()?;
    addresses.iter().find_map(|address| {
        let socket = control::connect_to_stand_in(&address.host, address.port).ok()?;
        // Another cluster may have taken the free port.
        let is_taken = TcpStream::connect((address.host.as_str(), address.port)).is_ok();
        let failed = |e| CliError::failed(format!("the cluster of {address}: {e}"));
        (!is_taken).then(|| exchange(socket, command).map_err(failed))
    })
}

/// Longer answers come from some other program. A partition takes about 200 bytes.
const MAX_ANSWER_BYTES: u64 = 64 << 20;

fn exchange(mut socket: impl Read + Write, command: &Instruction) -> std::io::Result<Value> {
    socket.write_all(format!("{command}\n").as_bytes())?;
    let mut line = String::new();
    BufReader::new(socket.take(MAX_ANSWER_BYTES)).read_line(&mut line)?;
    Ok(serde_json::from_str(&line)?)
}

fn send_by_http(address: &str, command: &Instruction) -> CliResult<Value> {
    let address = address.strip_prefix("http://").unwrap_or(address).trim_end_matches('/');

    // Without a port, the command would go to port 80.
    if address
        .rsplit_once(':')
        .is_none_or(|(_, port)| port.parse::<u16>().is_err())
    {
        return Err(CliError::failed(format!(
            "{address}: expected the HOST:PORT of 'kt broker --control'"
        )));
    }

    let not_control = || CliError::failed(format!("{address} is not the address of 'kt broker --control'"));
    let failed = |e| match e {
        // Kafka's port hangs up on HTTP.
        ureq::Error::Io(e) if matches!(e.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset) => {
            not_control()
        }
        ureq::Error::Io(e) => CliError::failed(format!("{address}: {e}")),
        ureq::Error::Protocol(_) => not_control(),
        e => CliError::failed(format!("{address}: {e}")),
    };

    // The response to a refused command is JSON, too.
    let config = ureq::Agent::config_builder()
        .proxy(None)
        .http_status_as_error(false)
        .max_redirects(0);
    let agent = config.build().new_agent();

    let response = agent
        .post(format!("http://{address}/"))
        .send(command.to_string())
        .map_err(failed)?;
    let body = response.into_body().into_with_config().limit(MAX_ANSWER_BYTES);
    let answer = body.read_to_vec().map_err(failed)?;

    serde_json::from_slice(&answer).map_err(|_| not_control())
}

fn print(ui: &mut Ui, command: &Instruction, answer: &Value) -> CliResult {
    let error = answer["error"].as_str();
    for (field, shape) in RESPONSE_FIELDS {
        let Some(rows) = answer[*field].as_array() else {
            continue;
        };
        let mut sheet = Sheet::new(shape);
        for row in rows {
            sheet.push(shape.columns.iter().map(|c| row[c.name].clone()).collect());
        }
        return sheet.print(ui);
    }
    match (command.maintained_topic(), error) {
        (Some(topic), Some(error)) => {
            let mut row = vec![json!(topic)];
            row.resize(LOGS.columns.len() - 1, Value::Null);
            row.push(json!(error));
            let mut sheet = Sheet::new(&LOGS);
            sheet.push(row);
            sheet.print_changes(ui)
        }
        (_, Some(error)) if !ui.wants_data() => Err(CliError::failed(error)),
        (_, None) if !ui.wants_data() => Ok(()),
        _ => {
            let mut sheet = Sheet::new(&DONE);
            sheet.push(vec![json!(command.to_string()), json!(error)]);
            sheet.print_changes(ui)
        }
    }
}
