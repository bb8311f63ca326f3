//! Which cluster a command means: by its options, a context, or the environment.

use std::fmt;
use std::sync::Arc;

use kt_changes::plan::Gate;
use kt_client::net::route::Route;
use kt_client::probe::Servers;
use kt_client::props::Properties;
use kt_client::reach::{Observer, OnOtherCluster};
use kt_client::{ApiError, Bootstrap, ConnectConfig, config_def, java_class, request_log};
use kt_common::origin::Origin;
use tokio::sync::Notify;

use super::connect_deadline::AfterGivingUp;
use super::provenance::Provenance;
use super::same_cluster::OverriddenContext;
use super::test_broker::{OUTER_CONFIG_VARIABLE, TestBroker};
use super::{Access, ConnectionOptions, Session, Target, servers_of, workers};
use crate::cluster::contexts_file::{CONTEXT_VARIABLE, Contexts};
use crate::cluster::{connect_deadline, kcat, properties_file, protection, route};
use crate::process::shutdown;
use crate::{CliError, CliResult, Dialect, Ui};

/// The server that `kt TOOL` connects to by default.
pub const DEFAULT_BOOTSTRAP_SERVER: &str = "localhost:9092";
/// The environment variable with the default servers of every `kt` tool.
pub const BOOTSTRAP_VARIABLE: &str = "KT_BOOTSTRAP_SERVER";
/// The environment variable with the default properties file of every `kt TOOL`.
pub const CONFIG_VARIABLE: &str = "KT_CLIENT_CONFIG";

const SERVERS: &str = "bootstrap.servers";
const CONTROLLERS: &str = "bootstrap.controllers";
/// What identifies one application. A context or `KT_CLIENT_CONFIG` often has that application's properties file, and a
/// command that used these would take its records, or fence it.
const APPLICATION_KEYS: [&str; 3] = ["group.id", "group.instance.id", "transactional.id"];

/// Where the servers come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// An option, or the properties that options name.
    CommandLine,
    Context(String),
    Variable(&'static str),
    Default,
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CommandLine => f.write_str("the command line"),
            Self::Context(name) => write!(f, "context '{name}'"),
            Self::Variable(name) => f.write_str(name),
            Self::Default => f.write_str("the default"),
        }
    }
}

/// Under `kt`, a file may have librdkafka's names for its properties.
fn read_properties(dialect: Dialect, path: &str) -> Result<Properties, ApiError> {
    let mut props = properties_file::read(dialect, path)?;
    if dialect.has_extensions() {
        kcat::rename_in_file(&mut props);
    }
    Ok(props)
}

/// The default cluster and properties in the environment.
struct Inherited {
    /// `KT_BOOTSTRAP_SERVER`.
    servers: Option<String>,
    /// The file in `KT_CLIENT_CONFIG`.
    defaults: Option<Properties>,
}

impl Inherited {
    /// `given` is the cluster that the command line names.
    fn read(dialect: Dialect, reads_file: bool, given: Option<&Bootstrap>) -> CliResult<Self> {
        let mut servers = variable(BOOTSTRAP_VARIABLE);
        let default_file = if reads_file { variable(CONFIG_VARIABLE) } else { None };
        let Some(mut file) = default_file else {
            return Ok(Self {
                servers,
                defaults: None,
            });
        };

        let broker = TestBroker::inherited();
        if let Some(broker) = &broker
            && broker.owns(&file)
        {
            let chosen = match given {
                Some(Bootstrap::Servers(list) | Bootstrap::Controllers(list)) => Some(list),
                _ => servers.as_ref(),
            };
            let is_meant = chosen.map_or(!broker.has_stopped(), |list| broker.listens_at(list));

            // Another broker may listen at the address by now. Only a command line can mean that one.
            if is_meant && broker.has_stopped() && given.is_none() {
                return Err(CliError::failed(format!(
                    "the test broker of {BOOTSTRAP_VARIABLE} has stopped; name a cluster with --bootstrap-server or --context"
                )));
            }
            if !is_meant || broker.has_stopped() {
                let Some(outer) = variable(OUTER_CONFIG_VARIABLE) else {
                    return Ok(Self {
                        servers,
                        defaults: None,
                    });
                };
                file = outer;
            }
        }

        let unreadable = |e: ApiError| CliError::failed(format!("{CONFIG_VARIABLE}: cannot read {}", e.text()));
        let defaults = properties_file::effective(read_properties(dialect, &file).map_err(unreadable)?);

        // The test broker has set both variables, so a file with other servers is a later choice.
        if let Some(broker) = &broker
            && broker.is_named_by(BOOTSTRAP_VARIABLE)
            && defaults.get(SERVERS).is_some_and(|list| !broker.listens_at(list))
        {
            servers = None;
        }

        Ok(Self {
            servers,
            defaults: Some(defaults),
        })
    }
}

/// Refuses variables that name two clusters. Either may have been set for this command, with the other one forgotten.
fn require_agreement_with_context(context: &str, servers: &str) -> CliResult {
    let inherited = Inherited::read(Dialect::Kt, true, None)?;
    let in_file = inherited.defaults.as_ref().and_then(|defaults| defaults.get(SERVERS));

    let (rival, rival_servers) = match (inherited.servers.as_deref(), in_file) {
        (Some(list), _) => (BOOTSTRAP_VARIABLE, list),
        (None, Some(list)) => (CONFIG_VARIABLE, list),
        (None, None) => return Ok(()),
    };
    if protection::share_a_server(servers, rival_servers) {
        return Ok(());
    }

    let mut variables = vec![BOOTSTRAP_VARIABLE, CONFIG_VARIABLE];
    variables.retain(|name| variable(name).is_some());
    Err(CliError::failed(format!(
        "{CONTEXT_VARIABLE} names context '{context}' at {servers}, but {rival} names {rival_servers}\n\
         run 'unset {}' to use the context, or else 'unset {CONTEXT_VARIABLE}'",
        variables.join(" ")
    )))
}

/// Returns a warning for each value that has swallowed another property, as in `group.id=a,auto.offset.reset=earliest`.
fn joined_properties(typed: &Properties) -> Vec<String> {
    let mut warnings = Vec::new();

    for (key, value) in typed.iter() {
        let mut later_keys = value
            .split(',')
            .skip(1)
            .filter_map(|pair| Some(pair.split_once('=')?.0.trim()));

        // The value is not shown, because it may be a secret.
        if let Some(later) = later_keys.find(|later| config_def::is_defined(later)) {
            warnings.push(format!(
                "warning: {later} is a part of the value of {key}; give each property its own option"
            ));
        }
    }
    warnings
}

/// The ids of a test broker's schemas mean nothing to another cluster, and its connectors do not run there.
fn ignore_foreign_services(connect: &mut ConnectConfig) {
    let Some(broker) = TestBroker::inherited() else { return };
    if broker.listens_at(servers_of(connect)) {
        return;
    }

    for name in [kt_lines::format::URL_VARIABLE, workers::URL_VARIABLE] {
        if broker.is_named_by(name) {
            connect.props.ignore_variable(name);
        }
    }
}

/// The properties of the command line, with the values that a client would use.
#[derive(Clone, Debug, Default)]
pub struct Typed(Properties);

impl Typed {
    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key)
    }

    /// Warns of each property to which the command has given another value in `used`.
    pub fn report_overridden(&self, ui: &Ui, used: &Properties) -> CliResult {
        for (key, value) in self.0.iter() {
            if let Some(other) = used
                .get(key)
                .filter(|other| !other.trim().eq_ignore_ascii_case(value.trim()))
            {
                ui.warn(&format!(
                    "warning: {key}={value} has no effect; this command uses {other}"
                ))?;
            }
        }
        Ok(())
    }
}

/// The cluster that a command means, and its client properties. Nothing has been connected yet.
#[derive(Clone, Debug)]
pub struct Choice {
    connect: ConnectConfig,
    source: Source,
    /// Whether `KT_CONTEXT` has chosen its context.
    has_context_of_shell: bool,
    /// Whether `KT_BOOTSTRAP_SERVER` is empty, and nothing but a default has chosen the cluster.
    passes_over_variable: bool,
    provenance: Provenance,
    /// The protected context that it comes from, if the id of its cluster is not known yet.
    unidentified_context: Option<String>,
    overridden_context: Option<Box<OverriddenContext>>,
    /// Whether the command has its own rules for how long it waits.
    waits_by_itself: bool,
    /// See [`Choice::limiting_all_waits`].
    limits_all_waits: bool,
    after_giving_up: AfterGivingUp,
    /// Where its properties come from, for the journal.
    context: Option<String>,
    config_file: Option<String>,
    /// What the command line's own file and options contribute to the properties.
    file_props: Option<Properties>,
    overrides: Properties,
    /// About its properties.
    warnings: Vec<String>,
    /// The properties of the command line that get a warning, because nothing reads them.
    unused_keys: Vec<String>,
}

impl Choice {
    /// Determines servers and properties. `kt TOOL` takes the servers from the first of: the option, the properties
    /// that options name, `--context`, `KT_CONTEXT`, `KT_BOOTSTRAP_SERVER`, the file in `KT_CLIENT_CONFIG`, the current
    /// context (unless there is a properties file), `localhost:9092`. Scripts have only the first two, like Kafka's.
    ///
    /// `name` is the value of `--context`. In a batch, its options stand in for missing ones.
    ///
    /// # Errors
    /// The properties file cannot be read, or the context does not exist.
    pub fn in_context(ui: &Ui, session: &Session, name: Option<&str>, given: ConnectionOptions<'_>) -> CliResult<Self> {
        // These two may come to borrow from the pool, so they are declared after it.
        let pool = session.pool();
        let mut name = name;
        let mut given = given;

        given.overrides.override_with(&route::properties(&ui.common)?);
        if let Some(pool) = &pool {
            pool.options.fill_in(&mut name, &mut given)?;
        }
        let mut choice = Self::find(ui.dialect(), name, given)?;

        if session.trial().is_none() {
            super::zookeeper::look_up(ui, &mut choice.connect)?;
        }
        Ok(choice)
    }

    /// Like [`Choice::in_context`], with the value of `--context`. It knows neither batches nor ZooKeeper.
    pub fn find(dialect: Dialect, name: Option<&str>, given: ConnectionOptions<'_>) -> CliResult<Self> {
        let load = |file: &str| read_properties(dialect, file);
        let file_props = given.config_file.map(load).transpose()?;
        let mut given_props = file_props.clone().unwrap_or_default();
        let mut typed = given.overrides;
        if dialect.has_extensions() {
            kcat::rename_typed(&mut typed);
        }
        given_props.override_with(&typed);
        let by_option = match (given.servers, given.controllers) {
            (Some(list), _) => Some(Bootstrap::Servers(list.to_owned())),
            (None, Some(list)) => Some(Bootstrap::Controllers(list.to_owned())),
            (None, None) => bootstrap_in(&given_props),
        };
        let mut warnings = Vec::new();
        if let (Some(servers), Some(unused)) = (given.servers, typed.get(SERVERS))
            && dialect.has_extensions()
            && servers != unused
        {
            warnings.push(format!(
                "warning: {SERVERS}={unused} has no effect; the cluster is {servers}"
            ));
        }

        if by_option.is_none() && !dialect.has_extensions() {
            let text = format!("Missing required configuration \"{SERVERS}\" which has no default value.");
            return Err(CliError::Exception(ApiError::config(text)));
        }
        warnings.extend(joined_properties(&typed));

        let mut found = by_option.map(|bootstrap| (bootstrap, Source::CommandLine));
        let has_file = given.config_file.is_some();

        // Unlike `--context`, the variable does not apply to servers on the command line, which must not get its login.
        let has_context_of_shell =
            dialect.has_extensions() && name.is_none() && found.is_none() && variable(CONTEXT_VARIABLE).is_some();
        let names_context = name.is_some() || has_context_of_shell;

        let reads_default_file = dialect.has_extensions() && !has_file && !names_context;
        let inherited = Inherited::read(dialect, reads_default_file, found.as_ref().map(|(chosen, _)| chosen))?;

        let by_variable = inherited
            .servers
            .map(|list| (Bootstrap::Servers(list), Source::Variable(BOOTSTRAP_VARIABLE)));
        let is_chosen = found.is_some() || by_variable.is_some() || has_file || inherited.defaults.is_some();
        let context = match dialect.has_extensions() && (names_context || !is_chosen) {
            true => Contexts::load()?.pick(name)?,
            false => None,
        };

        let context_name = context.as_ref().map(|(name, _)| name.clone());
        let (mut props, mut unidentified_context) = (Properties::new(), None);
        let mut overridden_context = None;
        if let Some((name, context)) = context {
            props = context.client_properties()?;
            let bootstrap = context.bootstrap_server.map(Bootstrap::Servers);
            let bootstrap = bootstrap.or_else(|| bootstrap_in(&props));

            // People do not see that a file or a property overrides the context, as they do with `--bootstrap-server`.
            if let (None, None, Some((chosen, _)), Some(own)) = (given.servers, given.controllers, &found, &bootstrap) {
                let mut all_props = props.clone();
                all_props.override_with(&given_props);
                let chosen = effective(chosen.clone(), all_props);
                let connect = effective(own.clone(), props.clone());

                if !protection::share_a_server(servers_of(&chosen), servers_of(&connect)) {
                    overridden_context = Some(Box::new(OverriddenContext {
                        name: name.clone(),
                        connect,
                        cluster_id: context.cluster_id.clone(),
                    }));
                }
            }

            if let (None, Some(bootstrap)) = (&found, bootstrap) {
                found = Some((bootstrap, Source::Context(name.clone())));

                // Another route may lead to another cluster, whose id must not be saved.
                let has_its_route = kt_client::net::route::KEYS
                    .iter()
                    .all(|key| !given_props.contains_key(key));
                unidentified_context =
                    (context.protected && context.cluster_id.is_none() && has_its_route).then_some(name);
            }
        }
        found = found.or(by_variable);

        let mut source_of_defaults = context_name.clone().map_or(Source::Default, Source::Context);
        if let Some(defaults) = inherited.defaults
            && found.as_ref().is_none_or(|(chosen, _)| is_meant_for(&defaults, chosen))
        {
            let source = Source::Variable(CONFIG_VARIABLE);
            found = found.or_else(|| Some((bootstrap_in(&defaults)?, source)));
            props = defaults;
            source_of_defaults = Source::Variable(CONFIG_VARIABLE);
        }
        for key in APPLICATION_KEYS {
            props.remove(key);
        }

        let mut provenance = Provenance::default();
        provenance.add(source_of_defaults.to_string(), &props);
        if let (Some(file), Some(file_props)) = (given.config_file, &file_props) {
            provenance.add(file, file_props);
        }
        provenance.add(Source::CommandLine.to_string(), &typed);

        props.override_with(&given_props);
        let mut unused_keys = Vec::new();
        if dialect.has_extensions() {
            kcat::combine(&mut props, &typed)?;
            unused_keys = kcat::unused(&props, &typed);
        }
        let falls_back = matches!(found, None | Some((_, Source::Context(_)))) && !names_context;
        let passes_over_variable = falls_back && std::env::var_os(BOOTSTRAP_VARIABLE).is_some();

        let default = || (Bootstrap::Servers(DEFAULT_BOOTSTRAP_SERVER.to_owned()), Source::Default);
        let (bootstrap, source) = found.unwrap_or_else(default);
        let observer = Observer::default();
        if dialect.has_safeguards() {
            observer.on_other_cluster(OnOtherCluster::Fail);
        }

        let mut connect = effective(bootstrap, props.observed_by(&observer));
        connect.props.set_context(context_name.clone());
        ignore_foreign_services(&mut connect);

        if has_context_of_shell && let Source::Context(name) = &source {
            require_agreement_with_context(name, servers_of(&connect))?;
        }

        Ok(Self {
            connect,
            source,
            has_context_of_shell,
            passes_over_variable,
            provenance,
            unidentified_context,
            overridden_context,
            waits_by_itself: false,
            limits_all_waits: false,
            after_giving_up: AfterGivingUp::Exit,
            context: context_name,
            config_file: given.config_file.map(str::to_owned),
            file_props,
            overrides: typed,
            warnings,
            unused_keys,
        })
    }

    /// See [`Target::open_over_controllers`].
    pub(super) fn over_controllers(ui: &Ui, session: &Session, given: ConnectionOptions<'_>) -> CliResult<Self> {
        let names_servers = given.servers.is_some();

        let mut choice = session.choose_with(ui, given)?;
        if names_servers {
            choice.connect.props.remove(CONTROLLERS);
        }
        Ok(choice)
    }

    /// Lets clients fail by their own timeouts if the cluster does not answer, for commands that must not be ended.
    #[must_use]
    pub fn waiting_by_itself(self) -> Self {
        Self {
            waits_by_itself: true,
            ..self
        }
    }

    /// Makes `--wait` also limit the waits after the cluster's first response. A command that only has plans gets this
    /// anyway. Others may be meant to outlast any outage.
    #[must_use]
    pub fn limiting_all_waits(self) -> Self {
        Self {
            limits_all_waits: true,
            ..self
        }
    }

    /// For a service that watches an address, and goes on if another cluster takes it.
    #[must_use]
    pub fn following_address(self) -> Self {
        self.props().observer().on_other_cluster(OnOtherCluster::Follow);
        self
    }

    /// For a command that obeys properties which Java's clients do not define.
    pub fn also_reading(mut self, is_read: impl Fn(&str) -> bool) -> Self {
        self.unused_keys.retain(|key| !is_read(key));
        self
    }

    /// Notifies the command if the cluster does not answer in time, instead of ending the process.
    pub fn notifying_if_unreachable(self, command: Arc<Notify>) -> Self {
        Self {
            after_giving_up: AfterGivingUp::Notify(command),
            ..self
        }
    }

    /// Lets the command connect. As `kt TOOL`, it then waits for the cluster as long as `--wait` says, and tells the
    /// user what it waits for.
    ///
    /// # Errors
    /// The command would change a protected cluster, and `--yes` is missing.
    pub fn open(mut self, ui: &Ui, session: &Session, access: Access) -> CliResult<Target> {
        self.refuse_empty_variable()?;

        let dialect = ui.dialect();
        if let Some(trial) = session.trial() {
            return Ok(Target {
                trial: Some(trial),
                pool: session.pool(),
                ..self.into_target(dialect, Access::Read)
            });
        }

        self.log_sources();
        self.print_warnings(ui)?;

        if dialect.has_safeguards() {
            let limit = connect_deadline::limit(&ui.common, self.props())?;
            let limit = (!self.waits_by_itself).then_some(limit);
            session.watch(&mut self.connect, limit, self.after_giving_up.clone());

            let limits_all_waits = self.limits_all_waits || session.has_only_plans();
            let wait_limit = if limits_all_waits && !self.waits_by_itself {
                connect_deadline::given(&ui.common)?
            } else {
                None
            };
            self.props().observer().limit_waits(wait_limit);

            shutdown::report_progress(|| "nothing was changed".to_owned());
            shutdown::catch_if_interruptible()?;
        }
        self.require_cluster_of_context(ui)?;

        let access = if session.is_dry_run() { Access::Read } else { access };
        let gate = match access {
            Access::Read if session.is_dry_run() => session.open_dry_run(ui, self.bootstrap_servers())?,
            Access::Read => None,
            Access::Change if dialect.has_safeguards() => Some(self.guard(ui, session)?),
            Access::Change => Some(session.changes().gate_of_script(self.bootstrap_servers())),
        };

        Ok(Target {
            gate,
            named: session.named.clone(),
            pool: session.pool(),
            ..self.into_target(dialect, access)
        })
    }

    /// A script that has meant to set the variable must not reach the default cluster instead.
    fn refuse_empty_variable(&self) -> Result<(), ApiError> {
        if self.passes_over_variable {
            return Err(ApiError::config(format!(
                "{BOOTSTRAP_VARIABLE} is empty; set it to HOST:PORT, or run 'unset {BOOTSTRAP_VARIABLE}' to use {}",
                self.bootstrap_servers()
            )));
        }
        Ok(())
    }

    /// Refuses properties whose servers are another cluster than that of `--context`. Opening the cluster includes this.
    pub fn require_cluster_of_context(&self, ui: &Ui) -> CliResult {
        match &self.overridden_context {
            Some(context) => context.require_same_cluster(&self.connect, &ui.consent()),
            None => Ok(()),
        }
    }

    pub fn shares_a_server_with(&self, other: &Self) -> bool {
        protection::share_a_server(self.bootstrap_servers(), other.bootstrap_servers())
    }

    /// For `-v`.
    fn log_sources(&self) {
        let source = match (&self.source, self.file_props(), &self.config_file) {
            (Source::Context(_), ..) if self.has_context_of_shell => format!("{} in {CONTEXT_VARIABLE}", self.source),
            (Source::CommandLine, Some(props), Some(file)) if props.get(SERVERS) == Some(self.bootstrap_servers()) => {
                file.clone()
            }
            _ => self.source.to_string(),
        };

        request_log::write(format_args!("cluster {}, from {source}", self.bootstrap_servers()));
        self.provenance.log();
    }

    fn print_warnings(&self, ui: &Ui) -> CliResult {
        let unused = Vec::from_iter(self.unused_keys.iter().map(|key| kcat::warning_of_unused(key)));
        let left_out = java_class::left_out(self.props());

        self.warnings
            .iter()
            .chain(&unused)
            .chain(&left_out)
            .try_for_each(|line| ui.warn(line))
    }

    /// Returns the gate that reviews the changes, and writes the journal.
    fn guard(&self, ui: &Ui, session: &Session) -> CliResult<Arc<Gate>> {
        let has_only_plans = session.has_only_plans();
        if has_only_plans {
            session.changes().begin_attempt(Some(self.bootstrap_servers()));
        }

        let reviewer = protection::reviewer(ui, &self.connect, has_only_plans)?;
        shutdown::report_progress(|| "some changes may have been made".to_owned());

        let gate = session.gate(self.origin());
        gate.set_reviewer(reviewer);
        Ok(gate)
    }

    /// For a command with which tests watch their application. It does not use up the faults of a `kt broker`.
    pub fn observing(mut self) -> Self {
        self.connect
            .props
            .set_default("client.id", kt_broker::control::OBSERVER_CLIENT_ID);
        self
    }

    /// Like [`Self::open`], for an administrative tool. As `kt TOOL`, it is [observing](Self::observing) if it only reads.
    pub fn open_for_admin(self, ui: &Ui, session: &Session, access: Access) -> CliResult<Target> {
        if ui.dialect().has_extensions() && (access == Access::Read || session.is_dry_run()) {
            return self.observing().open(ui, session, access);
        }
        self.open(ui, session, access)
    }

    pub fn origin(&self) -> Origin {
        Origin {
            servers: self.bootstrap_servers().to_owned(),
            context: self.context.clone(),
            command_config: self
                .config_file
                .as_ref()
                .filter(|file| file.as_str() != "-")
                .and_then(|file| std::path::absolute(file).ok()),
            ..Origin::default()
        }
    }

    /// The properties of the command line, for a command that sets some of them itself.
    pub fn typed(&self) -> Typed {
        let keys = self.overrides.iter().map(|(key, _)| key).filter(|key| *key != SERVERS);

        Typed(keys.filter_map(|key| Some((key, self.props().get(key)?))).collect())
    }

    pub(crate) fn into_target(self, dialect: Dialect, access: Access) -> Target {
        Target {
            typed: self.typed(),
            connect: self.connect,
            source: self.source,
            unidentified_context: self.unidentified_context,
            dialect,
            access,
            gate: None,
            named: None,
            pool: None,
            trial: None,
        }
    }

    pub fn props(&self) -> &Properties {
        &self.connect.props
    }

    /// The properties in the file of `--command-config`. It may be a pipe, so it cannot be read again.
    pub fn file_props(&self) -> Option<&Properties> {
        self.file_props.as_ref()
    }

    /// The properties that options have set.
    pub fn overrides(&self) -> &Properties {
        &self.overrides
    }

    pub fn source(&self) -> &Source {
        &self.source
    }

    /// The servers, comma-separated as in the client property.
    pub fn bootstrap_servers(&self) -> &str {
        servers_of(&self.connect)
    }

    /// The servers, to ask whether they are up.
    ///
    /// # Errors
    /// The properties are invalid.
    pub fn servers(&self) -> Result<Servers, ApiError> {
        self.refuse_empty_variable()?;
        Route::of(self.props())?;
        Servers::from_connect(&self.connect)
    }

    /// The configuration that a client would have, for messages about it.
    pub fn connect_config(&self) -> &ConnectConfig {
        &self.connect
    }
}

/// Resolves and trims the properties, and the servers as one of them.
fn effective(mut bootstrap: Bootstrap, props: Properties) -> ConnectConfig {
    if let Bootstrap::Servers(list) | Bootstrap::Controllers(list) = &mut bootstrap {
        let mut with_list = props.clone();
        with_list.set(SERVERS, list.as_str());
        *list = properties_file::effective(with_list)
            .remove(SERVERS)
            .unwrap_or_default();
    }
    let props = properties_file::effective(props);
    ConnectConfig { bootstrap, props }
}

/// An environment variable. An empty one counts as not set.
pub(super) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.trim().is_empty())
}

/// The servers or controllers that a command line names in its properties file, or with `-X`.
pub(super) fn servers_in_properties(given: &ConnectionOptions<'_>) -> CliResult<Option<String>> {
    let file = given.config_file.map(|file| read_properties(Dialect::Kt, file));
    let mut props = file.transpose()?.unwrap_or_default();

    let mut typed = given.overrides.clone();
    kcat::rename_typed(&mut typed);
    props.override_with(&typed);

    let props = properties_file::effective(props);
    Ok(props.get(SERVERS).or(props.get(CONTROLLERS)).map(str::to_owned))
}

fn bootstrap_in(props: &Properties) -> Option<Bootstrap> {
    let servers = props.get(SERVERS).map(|list| Bootstrap::Servers(list.to_owned()));
    servers.or_else(|| Some(Bootstrap::Controllers(props.get(CONTROLLERS)?.to_owned())))
}

/// Whether properties from the environment apply to the chosen servers. A login must not go to another cluster.
fn is_meant_for(defaults: &Properties, chosen: &Bootstrap) -> bool {
    match (defaults.get(SERVERS), chosen) {
        (Some(servers), Bootstrap::Servers(chosen)) => servers == chosen || protection::share_a_server(servers, chosen),
        (servers, _) => servers.is_none(),
    }
}
