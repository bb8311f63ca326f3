//! Which registry a command talks to.

use crate::cluster::contexts_file::{Context, Contexts};
use crate::cluster::route::RouteArgs;
use crate::cluster::{Choice, ConnectionOptions};
use crate::{CliError, CliResult, Ui};
use kt_client::props::Properties;
use kt_schemas::client::Client;

/// The environment variable with the registry's URL. `kt dev` sets it, and other tools read it.
pub const URL_VARIABLE: &str = "SCHEMA_REGISTRY_URL";
const DEFAULT_URL: &str = "http://localhost:8081";
pub const URL: &str = "schema.registry.url";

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
    /// Show what would change, and change nothing.
    #[arg(long, global = true)]
    pub(super) dry_run: bool,
}

impl RegistryArgs {
    /// # Errors
    /// The context or the properties file cannot be read, or a setting is invalid.
    pub fn client(&self, ui: &Ui) -> CliResult<Client> {
        let given = ConnectionOptions {
            config_file: self.command_config.as_deref(),
            overrides: self.route.properties()?,
            ..ConnectionOptions::default()
        };
        let mut props = Choice::in_context(ui, self.context.as_deref(), given)?.props().clone();
        if let Some(url) = &self.schema_registry {
            props.set(URL, url);
        }
        let client = connect_or_default(&mut props)?;
        client.warnings().iter().try_for_each(|warning| ui.warn(warning))?;
        Ok(client)
    }

    /// Like [`RegistryArgs::client`], but refuses the registry of a protected context.
    ///
    /// # Errors
    /// See above.
    pub fn client_for_change(&self, ui: &Ui) -> CliResult<Client> {
        let client = self.client(ui)?;
        if !self.yes && !ui.common.has(crate::args::opts::YES) && !ui.is_rehearsing() {
            check_protection(client.url())?;
        }
        Ok(client)
    }
}

/// The URL in the properties or the environment. `None` if neither names a registry.
pub fn known_url(props: &Properties) -> Option<String> {
    let url = props.get(URL).map(str::to_owned);
    url.or_else(|| std::env::var(URL_VARIABLE).ok())
        .filter(|url| !url.trim().is_empty())
}

/// Connects to the registry named in the properties or the environment, or else to the default one.
///
/// # Errors
/// A setting is invalid.
pub fn connect_or_default(props: &mut Properties) -> CliResult<Client> {
    let url = known_url(props).unwrap_or_else(|| DEFAULT_URL.to_owned());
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

/// Refuses a change to the schema registry of a protected context.
///
/// # Errors
/// The registry is protected.
pub(crate) fn check_protection(url: &str) -> CliResult {
    let is_same = |c: &Context| {
        let props = c.client_properties().unwrap_or_default();
        let urls = props.get(URL).unwrap_or_default().split(',');
        urls.map(str::trim).any(|other| address(other) == address(url))
    };
    match Contexts::load()?
        .contexts
        .iter()
        .find(|(_, c)| c.protected && is_same(c))
    {
        Some((name, _)) => Err(CliError::failed(format!(
            "context '{name}' is protected, and this is its schema registry, so nothing was changed; add --yes to allow \
             changes"
        ))),
        None => Ok(()),
    }
}

/// The host, port and path of a URL, to compare registries.
fn address(url: &str) -> String {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let host_end = rest.find('/').unwrap_or(rest.len());
    let rest = rest[..host_end].rfind('@').map_or(rest, |at| &rest[at + 1..]);
    rest.trim_end_matches('/')
        .to_ascii_lowercase()
        .replace("127.0.0.1", "localhost")
}
