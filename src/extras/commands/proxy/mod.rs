//! `kt proxy`: a cluster on local ports, for the user's own programs.

mod log;

use std::net::SocketAddr;
use std::sync::Arc;

use kt_broker::api::faults::Effect;
use kt_broker::control::ProxyFaults;
use kt_client::config::Address;
use kt_formats::wire::api::ApiKey;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session, protection};
use kt_frame::definition::{self, Command, Runtime, Verb};
use kt_frame::process::system;
use kt_frame::server::{LogArgs, StopCondition};
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Ui};
use kt_proxy::{Fault, Operator, Options};
use tokio::sync::mpsc;

pub use self::log::ENTRIES;

pub(crate) static COMMAND: Command = Command {
    name: "proxy",
    about: "Serve a cluster on local ports, handling TLS, authentication and tunnels\n\n\
        Each broker gets a port, and the addresses in all responses point to the proxy. Anyone who can reach \
        these ports acts with the proxy's credentials. 'kt broker-ctl fail', 'drop' and 'delay' work on the \
        proxy, and affect only its clients.",
    purpose: Purpose::Cluster,
    examples: &[
        (
            "kt proxy --context NAME --read-only",
            "Let local programs read a cluster at localhost:9092",
        ),
        ("kt proxy --port PORT --log", "See what a client sends"),
    ],
    shapes: &[&ENTRIES],
    exit_codes: definition::SERVER_EXIT_CODES,
    effect: definition::Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const RUNTIME: Runtime = Runtime::AllThreads;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

/// How many entries of the log may wait for stdout.
const QUEUED_ENTRIES: usize = 64;

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The port for bootstrap.servers, or 0 for any free one. The brokers get the next ones.
    #[arg(long, default_value_t = 9092)]
    port: u16,
    /// The address to listen on.
    #[arg(long, default_value = "127.0.0.1")]
    host: String,
    /// The name under which clients reach this machine, such as host.docker.internal. By default, the address that each has used.
    #[arg(long, value_name = "HOST")]
    advertise: Option<String>,
    /// Refuse records, commits and changes. The default for a protected context, unless --yes is given.
    #[arg(long)]
    read_only: bool,
    /// Print each request and response on one line, without records and secrets. '-o jsonl' has all fields.
    #[arg(long)]
    log: bool,
    /// Also accept 'kt broker-ctl fail', 'drop' and 'delay' over HTTP, at this address.
    #[arg(long, value_name = "HOST:PORT")]
    control: Option<String>,
}

#[derive(Debug, Default)]
struct Faults(ProxyFaults);

impl Operator for Faults {
    fn fault(&self, api: ApiKey, client_id: &str) -> Option<Fault> {
        Some(match self.0.trigger(api, client_id)? {
            Effect::Fail(code) => Fault::Fail(code),
            Effect::Drop => Fault::Drop,
            Effect::Delay(time) => Fault::Delay(time),
        })
    }

    fn opened(&self, address: SocketAddr, broker: Option<(i32, &Address)>) {
        if let Some((id, real)) = broker {
            tracing::info!("{address} is broker {id}, {real}");
        }
        if let Err(e) = self.0.offer_at(address) {
            tracing::warn!("kt broker-ctl will not find {address}, and needs --control: {e}");
        }
    }
}

/// Runs the proxy until SIGINT or SIGTERM.
pub async fn run(ui: &mut Ui, session: &Session, args: Args) -> CliResult {
    if ui.format() == Format::Csv {
        return Err(CliError::usage("requests do not fit into CSV; use -o jsonl"));
    }
    system::raise_open_files_limit();
    LogArgs::default().install()?;
    let mut stop_condition = StopCondition::new(false)?;
    let (log, mut entries) = mpsc::channel(QUEUED_ENTRIES);
    tokio::select! {
        started = start(ui, session, &args, args.log.then_some(log)) => started?,
        () = stop_condition.wait() => return Ok(()),
    }
    loop {
        tokio::select! {
            Some(entry) = entries.recv() => log::print(ui, entry)?,
            () = stop_condition.wait() => break,
        }
        if entries.is_empty() {
            ui.flush()?;
        }
    }
    entries.close();
    while let Ok(entry) = entries.try_recv() {
        log::print(ui, entry)?;
    }
    Ok(())
}

async fn start(ui: &mut Ui, session: &Session, args: &Args, log: Option<mpsc::Sender<kt_proxy::Entry>>) -> CliResult {
    let target = session.choose(ui)?.open(ui, session, Access::Read)?;
    let protector = match args.read_only || session.options().has_yes() {
        true => None,
        false => protection::protector(&target.connect)?,
    };
    let (faults, is_read_only) = (Arc::new(Faults::default()), args.read_only || protector.is_some());
    let started = kt_proxy::start(Options {
        connect: target.connect.inside_client(),
        listen: Address {
            host: args.host.clone(),
            port: args.port,
        },
        advertised_host: args.advertise.clone(),
        is_read_only,
        operator: faults.clone(),
        log,
    });
    let address = started.await.map_err(|e| CliError::failed(e.to_string()))?;
    if let Some(name) = protector {
        ui.print_err(&format!(
            "context '{name}' is protected, so the proxy is read-only; add --yes to allow changes"
        ))?;
    }
    let who = if address.ip().is_loopback() {
        "every user of this machine"
    } else {
        "everybody who reaches this machine"
    };
    let what = if is_read_only { "read" } else { "read and change" };
    ui.print_err(&format!(
        "warning: {who} can {what} the cluster with your permissions, without authentication"
    ))?;
    let mut lines = format!("bootstrap.servers={address}");
    if let Some(control) = &args.control {
        lines = format!("control={}\n{lines}", faults.0.serve(control).await?);
    }
    match ui.wants_data() {
        true => ui.print_err(&lines)?,
        false => writeln!(ui.out(), "{lines}")?,
    }
    ui.flush()
}
