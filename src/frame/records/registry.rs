//! Which registry a command talks to.

use std::cell::LazyCell;

use crate::cluster::contexts_file::{Context, Contexts};
use crate::cluster::route::RouteArgs;
use crate::cluster::{Choice, ConnectionOptions, Session, properties_file, protection};
use crate::records::formats;
use crate::{CliError, CliResult, Ui};
use kt_client::props::Properties;
use kt_client::rest;
use kt_schemas::client::Client;

pub use kt_lines::format::{URL, URL_VARIABLE, known_url};

/// The options of `kt schema` that choose a registry.
#[derive(Debug, clap::Args)]
pub struct RegistryArgs {
    /// The registry's URL. The default is schema.registry.url in the properties file or the context, then
    /// `SCHEMA_REGISTRY_URL`, then port 8081 of this machine.
    #[arg(long, value_name = "URL", global = true)]
    schema_registry: Option<String>,
    /// Client properties file, for basic.auth.* and schema.registry.ssl.*.
    #[arg(long, value_name = "FILE", global = true, value_hint = clap::ValueHint::FilePath)]
    command_config: Option<String>,
    /// Context to use.
    #[arg(long, value_name = "NAME", global = true)]
    context: Option<String>,
    #[command(flatten)]
    route: RouteArgs,
    /// Allow changes to the registry of a protected context.
    #[arg(long, global = true)]
    yes: bool,
    /// Only validate, and preview what would change.
    #[arg(long, global = true)]
    pub dry_run: bool,
}

impl RegistryArgs {
    /// # Errors
    /// The context or the properties file cannot be read, or a setting is invalid.
    pub fn client(&self, ui: &Ui, session: &Session) -> CliResult<Client> {
        Ok(self.connect(ui, session)?.0)
    }

    fn connect(&self, ui: &Ui, session: &Session) -> CliResult<(Client, Properties)> {
        let given = ConnectionOptions {
            config_file: self.command_config.as_deref(),
            overrides: self.route.properties()?,
            ..ConnectionOptions::default()
        };
        let choice = Choice::in_context(ui, session, self.context.as_deref(), given)?;
        choice.require_cluster_of_context(ui)?;

        let mut props = choice.props().clone();
        if let Some(url) = &self.schema_registry {
            props.set(URL, url);
        }
        let client = connect_or_default(&mut props)?;
        client.warnings().iter().try_for_each(|warning| ui.warn(warning))?;
        Ok((client, props))
    }

    /// Like [`RegistryArgs::client`], but refuses the registry of a protected context.
    ///
    /// # Errors
    /// See above.
    pub fn client_for_change(&self, ui: &Ui, session: &Session) -> CliResult<Client> {
        let (client, props) = self.connect(ui, session)?;
        if !self.yes && !ui.has_yes() && !session.is_dry_run() {
            check_protection(&props)?;
        }
        Ok(client)
    }
}

/// Connects to the registry named in the properties or the environment, or else to the default one.
///
/// # Errors
/// A setting is invalid.
pub fn connect_or_default(props: &mut Properties) -> CliResult<Client> {
    let url = known_url(props).map_or_else(formats::default_registry, Ok)?;
    props.set(URL, url);
    connect(props)
}

/// Connects to the registry that the properties describe.
///
/// # Errors
/// A setting is invalid.
pub fn connect(props: &Properties) -> CliResult<Client> {
    Ok(Client::from_properties(props)?)
}

/// Refuses a change to the schema registry of a protected context. `props` name the registry, and the route to it.
///
/// # Errors
/// The registry is protected.
pub fn check_protection(props: &Properties) -> CliResult {
    let Some(urls) = props.get(URL) else { return Ok(()) };
    let contexts = Contexts::load()?.contexts;

    let properties_of = |context: &Context| properties_file::effective(context.client_properties().unwrap_or_default());
    let cluster_id = LazyCell::new(|| connect(props).ok()?.kafka_cluster_id());

    // Behind two tunnels, one URL can be two registries. A context that has its own way there says that it is.
    let chosen = props.context().and_then(|name| contexts.get(name));
    let is_of_open_context =
        chosen.is_some_and(|context| !context.protected && is_same_registry(props, &properties_of(context)));

    let protects = |context: &Context| {
        let theirs = properties_of(context);
        let Some(their_urls) = theirs.get(URL) else {
            return false;
        };

        is_same_registry(props, &theirs)
            || (rest::share_a_server(urls, their_urls) && !is_of_open_context)
            || (context.cluster_id.is_some() && context.cluster_id == *cluster_id)
    };

    match contexts
        .iter()
        .find(|(_, context)| context.protected && protects(context))
    {
        Some((name, _)) => Err(CliError::failed(format!(
            "context '{name}' is protected, and this is its schema registry, so nothing was changed; add --yes to allow \
             changes"
        ))),
        None => Ok(()),
    }
}

fn is_same_registry(ours: &Properties, theirs: &Properties) -> bool {
    let endpoints = |props: &Properties| rest::endpoints(props.get(URL).unwrap_or_default());

    endpoints(ours).iter().any(|(our_address, our_path)| {
        endpoints(theirs).iter().any(|(address, path)| {
            path == our_path && protection::is_same_server((ours, our_address), (theirs, address))
        })
    })
}
