//! `kt brokers roll`

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::ArgGroup;
use kt_changes::plan::Gate;
use kt_client::admin::Admin;
use kt_common::words::count;
use kt_formats::Backoff;
use kt_formats::check::Truth;
use kt_frame::args::argv::quote_without_secrets;
use kt_frame::args::time::short_duration;
use kt_frame::cluster::{Session, connect_deadline};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::{shutdown, system};
use kt_frame::ui::changes;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_health::restart::roll::{self, Node, Return, Witness};
use kt_health::restart::{self, Assessment, Ignored};
use serde_json::{Value, json};

use super::can_restart::{self, IgnoredArgs};
use super::ids::{BrokerArgs, IDS};

pub(super) static COMMAND: Command = Command {
    name: "brokers roll",
    about: "Restart the nodes one by one, without an outage\n\n\
            For each node, kt waits until it can stop, runs your command, sees that the old process has ended, waits \
            until the node is in sync, and restores its leaders. It goes rack by rack, with the active controller last. \
            Without ids, it restarts all brokers and controllers.",
    examples: &[(
        "kt brokers roll --dry-run -- sh -c 'ssh $KT_NODE_HOST sudo systemctl restart kafka'",
        "Show the order, and whether each node could stop now",
    )],
    shapes: &[&NODES],
    exit_codes: [
        "Every node has restarted and is in sync. With --dry-run, every node could stop now.",
        "The restart has stopped before its end, or the command line is invalid.",
    ],
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

const DEFAULT_LIMIT: Duration = Duration::from_secs(15 * 60);
const WAIT_HELP: &str =
    "How long to wait for each node: until it can stop, has stopped, and is in sync. The default is 15m";

#[derive(clap::Args)]
#[command(group = ArgGroup::new(IDS).multiple(true))]
#[command(mut_arg("wait", |wait| wait.help(WAIT_HELP)))]
struct Args {
    #[command(flatten)]
    brokers: BrokerArgs,
    /// Only show the order, and whether each node could stop now.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    ignored: IgnoredArgs,
    /// The command that restarts one node. It gets KT_NODE_ID, KT_NODE_HOST, KT_NODE_PORT, KT_NODE_RACK and KT_NODE_ROLES.
    #[arg(last = true, required_unless_present = "dry_run", value_name = "COMMAND")]
    command: Vec<String>,
}

struct Request {
    /// Empty for all.
    ids: BTreeSet<i32>,
    is_dry_run: bool,
    ignored: Ignored,
    limit: Duration,
    command: Vec<String>,
    /// What follows the ids in the command line that resumes.
    options: Vec<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let limit = connect_deadline::given(&ui.common)?;

        let mut options = self.ignored.words();
        options.extend(limit.map(|limit| format!("--wait={}", humantime::format_duration(limit)).replace(' ', "")));
        options.extend(ui.connection_options.iter().cloned());
        if ui.has_yes() {
            options.push("--yes".to_owned());
        }

        Ok(Request {
            ids: self.brokers.into_ids(),
            is_dry_run: self.dry_run,
            ignored: self.ignored.read()?,
            limit: limit.unwrap_or(DEFAULT_LIMIT),
            command: self.command,
            options,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let access = session.begin_change_with_rows(ui, request.is_dry_run);
        let admin = session.admin(ui, access).await?;
        admin.cluster().await?;

        // The elections only put back what the restart has changed, so there is nothing to undo.
        let admin = Gate::bypass(&admin).with_timeout(changes::DETAILS_TIMEOUT);
        let nodes = chosen_nodes(&admin, &request.ids).await?;

        if request.is_dry_run {
            return dry_run(ui, &admin, &nodes, &request.ignored).await;
        }
        restart_all(ui, &admin, nodes, &request).await
    }
}

static NODES: Shape = Shape {
    action: "roll",
    columns: &[
        table::number("node", "id of the node"),
        table::text("roles", "broker, controller, or both"),
        table::text("host", "its host, null if the cluster does not report it"),
        table::text("rack", "its rack"),
        table::text(
            "result",
            "restarted, failed or pending; with --dry-run, safe or the reason why not",
        )
        .below_if_narrow(),
    ],
};

fn row(node: &Node, result: &str) -> Value {
    json!({
        "node": node.id,
        "roles": node.roles(),
        "host": node.address.as_ref().map(|address| &address.host),
        "rack": node.rack,
        "result": result,
    })
}

async fn chosen_nodes(admin: &Admin, ids: &BTreeSet<i32>) -> CliResult<Vec<Node>> {
    let mut nodes = roll::nodes(admin).await?;

    if let Some(id) = ids.iter().find(|id| nodes.iter().all(|node| node.id != **id)) {
        return Err(CliError::failed(format!(
            "the cluster has no running broker or controller with the id {id}; start it first, or see 'kt brokers list'"
        )));
    }

    nodes.retain(|node| ids.is_empty() || ids.contains(&node.id));
    Ok(nodes)
}

/// Why a node may not stop.
fn objection(assessment: &Assessment) -> Option<String> {
    match assessment.is_safe() {
        Truth::Yes => None,
        Truth::No => assessment.obstacles.first().map(can_restart::describe),
        Truth::Unknown(why) => Some(why),
    }
}

const BY_HAND: &str = "Restart it yourself, after 'kt brokers can-restart', and give the ids of the other nodes";

/// The restart is seen on a connection to the node, so kt must be able to open one.
#[derive(Debug, thiserror::Error)]
enum Unobservable {
    #[error("it is not running; start it first, or give the ids of the other nodes")]
    Down,
    #[error("the cluster reports no valid address for it, as for controllers before Kafka 3.9. {BY_HAND}")]
    NoAddress,
    #[error("kt cannot connect to {address} ({source}), so it cannot see it restart. {BY_HAND}")]
    Unreachable { address: String, source: std::io::Error },
}

async fn witness(admin: &Admin, node: &Node) -> Result<Witness, Unobservable> {
    if node.is_down {
        return Err(Unobservable::Down);
    }
    let address = node.address.as_ref().ok_or(Unobservable::NoAddress)?;

    let opened = Witness::open(admin, address).await;
    opened.map_err(|source| Unobservable::Unreachable {
        address: address.to_string(),
        source,
    })
}

async fn dry_run(ui: &mut Ui, admin: &Admin, nodes: &[Node], ignored: &Ignored) -> CliResult {
    let mut rows = Vec::new();
    let mut unsafe_nodes = 0;

    for node in nodes {
        let assessment = can_restart::await_safety(ui, admin, &[node.id].into(), ignored, Duration::ZERO).await?;
        let reason = match witness(admin, node).await {
            Ok(_) => objection(&assessment),
            Err(e) => Some(e.to_string()),
        };

        unsafe_nodes += usize::from(reason.is_some());
        rows.push(row(node, reason.as_deref().unwrap_or("safe")));
    }

    Sheet::of(&NODES, rows).print(ui)?;
    if unsafe_nodes > 0 {
        return Err(CliError::failed(format!(
            "{} could not restart now",
            count(unsafe_nodes, "node")
        )));
    }
    Ok(())
}

/// Why the rolling restart has stopped.
#[derive(Debug, thiserror::Error)]
enum Stop {
    #[error("it is not safe to restart: {0}")]
    Unsafe(String),
    #[error(transparent)]
    Unobservable(#[from] Unobservable),
    #[error("{program} cannot be run: {source}")]
    CannotRun { program: String, source: std::io::Error },
    #[error("{program} ended with exit code {code}")]
    CommandFailed { program: String, code: String },
    #[error("the command has not ended within --wait, and is still running")]
    CommandHangs,
    #[error("the command has ended, but the node's old process is still running")]
    NotRestarted,
    #[error("it has stopped, and is not back in time: {0}")]
    NotBack(roll::Absence),
    #[error("it is back, but its leaders cannot be restored: {0}")]
    NoLeaders(kt_client::ApiError),
    #[error(transparent)]
    Cli(#[from] CliError),
}

impl Stop {
    fn has_restarted(&self) -> bool {
        matches!(self, Self::NotBack(_) | Self::NoLeaders(_))
    }
}

async fn restart_all(ui: &mut Ui, admin: &Admin, mut pending: Vec<Node>, request: &Request) -> CliResult {
    // What would stop the restart halfway stops it before the first node.
    for node in &pending {
        if let Some(why) = lasting_obstacle(admin, node, &request.ignored).await {
            return Err(CliError::failed(format!(
                "nothing was restarted, because of node {}: {why}",
                node.id
            )));
        }
    }

    let total = pending.len();
    let mut rows = Vec::new();
    let mut end = Ok(());

    while !pending.is_empty() && end.is_ok() {
        let node = take_next(admin, &mut pending).await;
        let remaining: Vec<i32> = std::iter::once(&node).chain(&pending).map(|node| node.id).collect();
        let interrupted = format!(
            "node {} may be down, if its command was interrupted too. Make sure that it runs, and resume with: {}",
            node.id,
            resume_line(&remaining, request)
        );
        shutdown::report_progress(move || interrupted.clone());

        let position = format!("[{}/{total}] node {}", rows.len() + 1, node.id);
        let result = restart(ui, admin, &node, request, &position).await;
        rows.push(row(&node, if result.is_ok() { "restarted" } else { "failed" }));

        if let Err(stop) = result {
            let remaining = &remaining[usize::from(stop.has_restarted())..];
            if !remaining.is_empty() {
                ui.print_err(&format!(
                    "once that is solved, resume with: {}",
                    resume_line(remaining, request)
                ))?;
            }
            end = Err(CliError::failed(format!("stopped at node {}: {stop}", node.id)));
        }
    }

    if ui.wants_data() {
        rows.extend(pending.iter().map(|node| row(node, "pending")));
        Sheet::of(&NODES, rows).print(ui)?;
    } else if end.is_ok() {
        writeln!(ui.out(), "restarted {}", count(total, "node"))?;
    }
    end
}

/// An obstacle that no waiting removes, such as a topic with one replica.
async fn lasting_obstacle(admin: &Admin, node: &Node, ignored: &Ignored) -> Option<String> {
    if let Err(why) = witness(admin, node).await {
        return Some(why.to_string());
    }

    let assessment = restart::assess(admin, &[node.id].into(), ignored).await.ok()?;
    let mut obstacles = assessment.obstacles.iter();
    obstacles
        .find(|obstacle| !obstacle.is_temporary())
        .map(can_restart::describe)
}

/// The active controller can change while other nodes restart.
async fn take_next(admin: &Admin, pending: &mut Vec<Node>) -> Node {
    let nodes = roll::nodes(admin).await.unwrap_or_default();
    let active = nodes.iter().find(|node| node.is_active_controller).map(|node| node.id);

    let index = pending.iter().position(|node| Some(node.id) != active).unwrap_or(0);
    pending.remove(index)
}

fn resume_line(ids: &[i32], request: &Request) -> String {
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    let words = [&ids[..], &request.options, &["--".to_owned()], &request.command].concat();

    format!("kt brokers roll {}", quote_without_secrets(&words))
}

async fn restart(ui: &mut Ui, admin: &Admin, node: &Node, request: &Request, position: &str) -> Result<(), Stop> {
    let assessment = can_restart::await_safety(ui, admin, &[node.id].into(), &request.ignored, request.limit).await?;
    if let Some(why) = objection(&assessment) {
        return Err(Stop::Unsafe(why));
    }

    let started = Instant::now();
    let witness = witness(admin, node).await?;
    ui.print_err(&format!("{position}: restarting"))?;

    // The witness must renew its connection while the command runs.
    let mut ended = tokio::spawn(witness.ended());
    let result = async {
        // The command is left running, because a kill could leave the node stopped.
        let command = tokio::time::timeout(request.limit, run_command(node, &request.command));
        command.await.map_err(|_| Stop::CommandHangs)??;

        let waiting = tokio::time::timeout(request.limit, &mut ended);
        ui.waiting("waiting for the old process to end", waiting)
            .await
            .map_err(|_| Stop::NotRestarted)
    };
    let result = result.await;
    ended.abort();
    drop(result?);

    let returning = await_return(admin, node, &request.ignored, request.limit);
    ui.waiting("waiting until it is in sync", returning)
        .await
        .map_err(Stop::NotBack)?;

    let elected = roll::restore_leaders(admin, node.id).await.map_err(Stop::NoLeaders)?;
    let elapsed = short_duration(started.elapsed().as_secs().max(1) as i64 * 1000);
    let leaders = match elected {
        0 => String::new(),
        _ => format!(", and leads {} again", count(elected, "partition")),
    };
    Ok(ui.print_err(&format!("{position}: in sync after {elapsed}{leaders}"))?)
}

async fn run_command(node: &Node, words: &[String]) -> Result<(), Stop> {
    let program = words[0].clone();
    let address = node.address.as_ref();

    // Stdout is for the result.
    let mut command = tokio::process::Command::new(system::find_program(&program));
    command.args(&words[1..]).stdout(std::io::stderr());
    command.env("KT_NODE_ID", node.id.to_string());
    command.env("KT_NODE_HOST", address.map_or("", |address| &address.host));
    command.env(
        "KT_NODE_PORT",
        address.map(|address| address.port.to_string()).unwrap_or_default(),
    );
    command.env("KT_NODE_RACK", node.rack.as_deref().unwrap_or_default());
    command.env("KT_NODE_ROLES", node.roles());

    match command.status().await {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(Stop::CommandFailed {
            program,
            code: system::exit_code(status).to_string(),
        }),
        Err(source) => Err(Stop::CannotRun { program, source }),
    }
}

async fn await_return(admin: &Admin, node: &Node, ignored: &Ignored, limit: Duration) -> Result<(), roll::Absence> {
    let started = Instant::now();
    let mut returning = Return::of(node);
    let mut backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(2));

    loop {
        let result = returning.check(admin, ignored).await;
        if result.is_ok() || started.elapsed() >= limit {
            return result;
        }
        backoff.pause().await;
    }
}
