//! The one way from a command to its cluster.
//!
//! A [`Choice`] says which cluster is meant. Opening it, with the [`Access`] that the command needs, gives the
//! [`Target`] that clients connect to. `--context`, `--yes` and `--wait` are read here, from [`Ui::common`], so no
//! command has to know them. The `Session` keeps what was opened, with the journal and the dry run.

pub mod changes;
pub(crate) mod choice;
mod client_log;
pub mod connect_deadline;
pub mod contexts_file;
mod dry_run;
pub mod kcat;
pub mod nearest;
pub(crate) mod opened;
pub mod properties_file;
pub mod protection;
pub mod provenance;
pub mod route;
mod same_cluster;
mod session;
pub(crate) mod test_broker;
pub mod workers;
pub mod zookeeper;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

pub use choice::Typed;
pub use choice::{BOOTSTRAP_VARIABLE, CONFIG_VARIABLE, Choice, DEFAULT_BOOTSTRAP_SERVER, Source};
pub use client_log::{
    log_client_error, log_failed_login, log_invalid_topic, log_producer_error, report_request, warn_unused,
};
pub use contexts_file::CONTEXT_VARIABLE;
use kt_changes::plan::Gate;
use kt_client::admin::Admin;
use kt_client::changes::Changes;
use kt_client::net::metadata::{Named, Prefetch};
use kt_client::props::Properties;
use kt_client::{AdminError, Bootstrap, ConnectConfig};
use kt_formats::boxed;
use opened::Pool;
pub use session::Session;
use test_broker::TestBroker;

use super::ui::count;
use super::{CliResult, Dialect, Ui};
use crate::args::kind::OptionKind;
use crate::args::opts::{self, Parsed};
use crate::process::shutdown;

/// How long `kt TOOL` waits for a topic that the cluster does not know.
const UNKNOWN_TOPIC_LIMIT: Duration = Duration::from_secs(1);

/// What a command will do to its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Nothing changes. As `kt TOOL`, the Admin client refuses requests that would change anything.
    Read,
    /// Anything else, also writing records, committing offsets and acknowledging records. A protected cluster needs
    /// `--yes`.
    Change,
}

impl Access {
    pub fn change_if(is_change: bool) -> Self {
        if is_change { Self::Change } else { Self::Read }
    }

    /// What a consumer with these properties does: unless told otherwise, it commits its group's offsets.
    pub fn of_consumer(props: &Properties) -> Self {
        let commits = props.get("enable.auto.commit");
        Self::change_if(!commits.is_some_and(|value| value.trim().eq_ignore_ascii_case("false")))
    }
}

/// A cluster that the command may connect to.
#[derive(Clone, Debug)]
pub struct Target {
    pub typed: choice::Typed,
    pub connect: ConnectConfig,
    source: Source,
    /// The protected context that it comes from, if the id of its cluster is not known yet.
    unidentified_context: Option<String>,
    pub(crate) dialect: Dialect,
    access: Access,
    gate: Option<Arc<Gate>>,
    /// See [`Session::reading_once`].
    named: Option<Named>,
    /// The clients that the commands of a batch share.
    pool: Option<Arc<Pool>>,
    /// See [`Admin::offline`].
    trial: Option<Arc<AtomicBool>>,
}

/// A tool's connection options. Each tool sets those it has.
#[derive(Clone, Debug, Default)]
pub struct ConnectionOptions<'a> {
    /// `--bootstrap-server`
    pub servers: Option<&'a str>,
    /// `--bootstrap-controller`
    pub controllers: Option<&'a str>,
    /// `--command-config`, or an older name of that option.
    pub config_file: Option<&'a str>,
    /// `--command-property`, or an older name of that option: `key=value`, overriding the file.
    pub overrides: Properties,
}

impl<'a> ConnectionOptions<'a> {
    /// Reads `--bootstrap-server`, `--bootstrap-controller` and `--command-config`.
    ///
    /// # Errors
    /// An option was given twice.
    pub fn of(options: &'a Parsed) -> CliResult<Self> {
        Ok(Self {
            servers: options.value(opts::BOOTSTRAP_SERVER)?,
            controllers: options.value(opts::BOOTSTRAP_CONTROLLER)?,
            config_file: options.value(opts::COMMAND_CONFIG)?,
            overrides: Properties::new(),
        })
    }
}

/// The connection options of `kt`'s own commands.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct ServerArgs {
    /// Brokers to connect to, HOST:PORT, comma-separated.
    #[arg(short, long, value_name = "SERVERS", value_parser = crate::args::names::parse)]
    bootstrap_server: Option<String>,
    /// Client properties file.
    #[arg(long, value_name = "FILE", value_parser = crate::args::names::parse, value_hint = clap::ValueHint::FilePath)]
    command_config: Option<String>,
    /// Context to use.
    #[arg(long, value_name = "NAME", value_parser = crate::args::names::parse)]
    pub(crate) context: Option<String>,
    /// Do not ask for confirmation, and allow changes to a protected context.
    #[arg(short, long)]
    yes: bool,
    /// How long to wait for a cluster that does not respond, e.g. 60s or 5m.
    #[arg(long, value_name = "DURATION", add = OptionKind::Duration, action = clap::ArgAction::Set)]
    wait: Vec<String>,
    #[command(flatten)]
    route: route::RouteArgs,
}

/// What clap stores for `--wait` without a value. No argument of a process can contain it.
const BARE_WAIT: &str = "\0";

impl ServerArgs {
    /// Lets a command take `--wait` without a value, which waits for the end of its work. A second `--wait` can then
    /// still limit the wait for the cluster.
    pub fn allow_bare_wait(wait: clap::Arg) -> clap::Arg {
        wait.num_args(0..=1)
            .default_missing_value(BARE_WAIT)
            .action(clap::ArgAction::Append)
    }

    /// See [`Self::allow_bare_wait`].
    pub fn has_bare_wait(&self) -> bool {
        self.wait.iter().any(|value| value == BARE_WAIT)
    }

    pub fn wait_limits(&self) -> impl Iterator<Item = &String> {
        self.wait.iter().filter(|value| *value != BARE_WAIT)
    }

    /// Whether the command line names a cluster.
    pub fn is_given(&self) -> bool {
        self.bootstrap_server.is_some() || self.command_config.is_some() || self.context.is_some()
    }

    /// Makes these the common options of the command, and chooses the cluster.
    ///
    /// # Errors
    /// See [`Choice::in_context`].
    pub fn choose(&self, ui: &mut Ui, session: &Session) -> CliResult<Choice> {
        self.apply(ui);
        session.choose_with(ui, self.given())
    }

    /// Makes these the common options of the command.
    pub(crate) fn apply(&self, ui: &mut Ui) {
        if self.context.is_some() {
            ui.common.remove(opts::CONTEXT);
            ui.common.set(opts::CONTEXT, self.context.clone());
        }
        if self.wait_limits().next().is_some() {
            ui.common.remove(opts::WAIT);
        }
        for limit in self.wait_limits() {
            ui.common.set(opts::WAIT, Some(limit.clone()));
        }
        if self.yes {
            ui.common.set(opts::YES, None);
        }
        self.route.add_to(&mut ui.common);
    }

    /// Takes the place of a journal's entry, unless the command line names a cluster.
    pub fn default_to(&mut self, origin: &kt_common::origin::Origin) {
        if !self.is_given() {
            self.context.clone_from(&origin.context);
            // Workers and registries are no brokers.
            self.bootstrap_server = Some(origin.servers.clone())
                .filter(|servers| !servers.starts_with("http:") && !servers.starts_with("https:"));
            self.command_config = origin.command_config.as_ref().map(|path| path.display().to_string());
        }
    }

    pub fn has_yes(&self) -> bool {
        self.yes
    }

    /// Lets these stand in for the options that a command of a batch lacks.
    pub(crate) fn fill_in<'a>(&'a self, context: &mut Option<&'a str>, given: &mut ConnectionOptions<'a>) -> CliResult {
        // A login must not go to another cluster.
        if context.is_some() || given.servers.is_some() || given.controllers.is_some() {
            return Ok(());
        }

        let mut shared = self.route.properties()?;
        let of_batch = || Choice::find(Dialect::Kt, self.context.as_deref(), self.given());
        match choice::servers_in_properties(given)? {
            Some(servers)
                if self.is_given() && !protection::share_a_server(&servers, of_batch()?.bootstrap_servers()) =>
            {
                return Ok(());
            }
            // The line's file replaces the batch's file, which may be all that names the cluster.
            None if given.config_file.is_some() && self.bootstrap_server.is_none() => {
                if let Some(servers) = choice::servers_in_properties(&self.given())? {
                    given.overrides.set("bootstrap.servers", servers);
                }
            }
            None => given.servers = self.bootstrap_server.as_deref(),
            Some(_) => drop(shared.remove("bootstrap.servers")),
        }

        *context = self.context.as_deref();
        given.config_file = given.config_file.or(self.command_config.as_deref());
        for (key, value) in shared.iter() {
            given.overrides.set_default(key, value);
        }
        Ok(())
    }

    /// The common options that a command of a batch starts with.
    pub(crate) fn hand_down(&self, words: &[String], common: &mut Parsed) {
        if self.yes {
            common.set(opts::YES, None);
        }
        if let Some(limit) = self.wait_limits().next()
            && !words.iter().any(|word| word.starts_with("--wait"))
        {
            common.set(opts::WAIT, Some(limit.clone()));
        }
    }

    /// For [`Choice::in_context`], after `ServerArgs::apply`.
    pub fn given(&self) -> ConnectionOptions<'_> {
        ConnectionOptions {
            servers: self.bootstrap_server.as_deref(),
            config_file: self.command_config.as_deref(),
            ..ConnectionOptions::default()
        }
    }
}

impl Target {
    /// Chooses and opens the cluster of a tool whose connection options have the usual names.
    ///
    /// # Errors
    /// See [`ConnectionOptions::of`], [`Choice::in_context`] and [`Choice::open`].
    pub fn open(ui: &Ui, session: &Session, options: &Parsed, access: Access) -> CliResult<Self> {
        session
            .choose_with(ui, ConnectionOptions::of(options)?)?
            .open_for_admin(ui, session, access)
    }

    /// Like [`Target::open`], for tools whose `--bootstrap-server` also replaces `bootstrap.controllers` in the
    /// properties (Kafka: `CommandLineUtils.initializeBootstrapProperties`). Others refuse such properties.
    ///
    /// # Errors
    /// See [`Target::open`].
    pub fn open_over_controllers(ui: &Ui, session: &Session, options: &Parsed, access: Access) -> CliResult<Self> {
        Choice::over_controllers(ui, session, ConnectionOptions::of(options)?)?.open_for_admin(ui, session, access)
    }

    /// Creates an Admin client, and logs the warnings that Java's client logs.
    ///
    /// # Errors
    /// The properties are invalid.
    pub async fn admin(&self, ui: &mut Ui) -> CliResult<Admin> {
        shutdown::report_progress(|| describe(&Changes::default()));
        let mut admin = self.admin_without_warnings().await?;
        let changes = admin.changes();
        shutdown::report_progress(move || describe(&changes));
        if ui.dialect().has_safeguards() {
            admin = admin.with_unknown_topic_limit(UNKNOWN_TOPIC_LIMIT);
        }
        for warning in admin.warnings() {
            ui.log("WARN", warning, "org.apache.kafka.clients.ClientUtils")?;
        }
        warn_unused(
            ui,
            admin.unknown_keys(),
            "org.apache.kafka.clients.admin.AdminClientConfig",
        )?;
        Ok(admin)
    }

    /// Creates an Admin client for a command that has none in Kafka.
    ///
    /// # Errors
    /// The properties are invalid.
    #[boxed]
    pub async fn admin_without_warnings(&self) -> Result<Admin, AdminError> {
        if let Some(named) = &self.named {
            let makes_plans = self.dialect.has_safeguards() && self.gate.is_some();
            let named = named.clone().with_offsets_topic_if(makes_plans);

            self.connect.props.observer().prefetch(Prefetch::Named(named));
        }

        let mut admin = match &self.pool {
            Some(pool) => pool.admin(&self.connect).await?,
            None => Admin::connect(&self.connect).await?,
        };
        if let Some(is_asked) = &self.trial {
            return Ok(admin.offline(is_asked.clone()));
        }
        if self.named.is_some() {
            admin = admin.reading_once();
        }
        if let Some(gate) = &self.gate {
            admin = gate.guard(&admin);
        }
        if let Some(context) = &self.unidentified_context
            && let Some(id) = &admin.cluster().await?.cluster_id
        {
            // If the file cannot be written, the context's addresses are still protected.
            let _ = contexts_file::set_cluster_id(context, id);
        }
        Ok(match (self.dialect.has_safeguards(), self.access) {
            (true, Access::Read) => admin.read_only(),
            _ => admin,
        })
    }

    /// The gate that the command's plans pass.
    pub fn gate(&self) -> Option<Arc<Gate>> {
        self.gate.clone()
    }

    /// The servers, comma-separated as in the client property.
    pub fn bootstrap_servers(&self) -> &str {
        servers_of(&self.connect)
    }

    /// What chose this cluster.
    pub fn source(&self) -> &Source {
        &self.source
    }
}

/// Says what an Admin client has changed so far.
fn describe(changes: &Changes) -> String {
    let requests = |n: u64| count(usize::try_from(n).unwrap_or(usize::MAX), "request");
    match (changes.answered(), changes.unanswered()) {
        (0, 0) => "nothing was changed".to_owned(),
        (done, 0) => format!("the cluster has responded to {} for changes", requests(done)),
        (done, open) => format!(
            "the cluster has responded to {} for changes; {} without a response may still take effect",
            requests(done),
            requests(open)
        ),
    }
}

/// The servers or controllers, comma-separated.
pub(crate) fn servers_of(connect: &ConnectConfig) -> &str {
    match &connect.bootstrap {
        Bootstrap::Servers(list) | Bootstrap::Controllers(list) => list,
        Bootstrap::FromProps => connect.props.get("bootstrap.servers").unwrap_or_default(),
    }
}

/// The address of a service that nothing names. A test kit sets the variable to nothing if its cluster lacks the service:
/// what listens at the default address is then the developer's.
pub(crate) fn default_url(variable: &str, default: &str) -> CliResult<String> {
    let is_cleared = std::env::var_os(variable).is_some_and(|url| url.is_empty());
    if is_cleared && std::env::var_os(CONFIG_VARIABLE).is_some() {
        return Err(crate::CliError::failed(format!(
            "{variable} is empty, so this cluster has no such service; start one with it, or give its URL"
        )));
    }

    // The caller has passed over the variable, so its cluster is another one.
    if TestBroker::inherited().is_some_and(|broker| broker.is_named_by(variable)) {
        return Err(crate::CliError::failed(format!(
            "{variable} belongs to the test broker, and this is another cluster; give the URL of that cluster's service"
        )));
    }
    Ok(default.to_owned())
}
