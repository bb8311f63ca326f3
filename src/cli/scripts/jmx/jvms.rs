//! Which JVMs the command reads: the one at `--jmx-url`, or the brokers of a cluster.

use kt_client::admin::DescribeClusterOptions;
use kt_client::props::Properties;
use kt_jmx::{BrokerPorts, Client, ServiceUrl, Settings, UrlError};
use kt_ops::broker_load::{self, LoadError};

use super::{failed, is_enabled, opt};
use crate::args::opts;
use crate::cluster::{Access, Choice, ConnectionOptions};
use crate::{CliError, CliResult, Parsed, Ui};

pub struct Jvm {
    pub broker: Option<i32>,
    pub url: ServiceUrl,
    settings: Settings,
}

impl Jvm {
    pub async fn connect(&self) -> Result<Client, LoadError> {
        match self.broker {
            Some(broker) => broker_load::connect(&self.url, &self.settings, broker).await,
            None => Ok(Client::connect(&self.url, &self.settings).await?),
        }
    }
}

pub async fn choose(ui: &mut Ui, options: &Parsed) -> CliResult<Vec<Jvm>> {
    options.forbid(opt::URL, &[opt::BROKER, opt::BOOTSTRAP_SERVER])?;
    let url = url(ui, options)?;

    // An explicit address keeps the current context out, whose password must not go to another JVM.
    let address = url.address.to_string();
    let mut given = ConnectionOptions::of(options)?;
    if options.has(opt::URL) {
        given.servers = Some(&address);
    }

    let choice = Choice::new(ui, given)?;
    let settings = settings(ui, options, choice.props())?;

    if !options.has(opt::URL) {
        if broker_load::is_configured(choice.props()) {
            return brokers(ui, options, choice, &settings).await;
        }

        let names_cluster = options.has(opt::BROKER) || options.has(opts::BOOTSTRAP_SERVER);
        if names_cluster || choice.props().context().is_some() {
            return Err(CliError::usage(
                "the brokers' JMX port is not known; use --jmx-url HOST:PORT, or set the property kt.jmx.port with -X \
                 or in the context",
            ));
        }
    }
    Ok(vec![Jvm {
        broker: None,
        url,
        settings,
    }])
}

fn url(ui: &mut Ui, options: &Parsed) -> CliResult<ServiceUrl> {
    let text = options.value(opt::URL)?.unwrap_or_default();
    if ui.rules().has_extensions
        && let Some(url) = ServiceUrl::from_host_and_port(text)
    {
        return Ok(url);
    }

    match ServiceUrl::parse(text) {
        Ok(url) => Ok(url),
        Err(e @ (UrlError::Prefix | UrlError::Separator)) => Err(CliError::usage(e.to_string())
            .with_plain_message("--jmx-url must be HOST:PORT or service:jmx:rmi:///jndi/rmi://HOST:PORT/jmxrmi")),
        Err(e) => {
            // Kafka's tool notices these only when it connects.
            ui.as_in_kafka(|ui| ui.print_err(&format!("Trying to connect to JMX url: {text}")))?;
            let kafkas = format!("Could not connect to JMX url: {text}. Exception: {e}.");
            Err(CliError::usage(kafkas).with_plain_message(format!("--jmx-url: {e}")))
        }
    }
}

fn settings(ui: &Ui, options: &Parsed, props: &Properties) -> CliResult<Settings> {
    let mut settings = Settings::of(props).map_err(failed)?;

    if let Some(pair) = options.value(opt::AUTH)? {
        settings.credentials = Some(pair.splitn(2, '=').map(str::to_owned).collect());
    }
    if options.has(opt::SSL) {
        settings.registry_uses_tls = is_enabled(ui, options, opt::SSL);
        settings.requires_tls |= settings.registry_uses_tls;
    }

    // Java's client accepts a trusted certificate for any host, and a plaintext server behind a registry with TLS.
    if ui.rules().keeps_faults {
        settings.verifies_hostname = false;
        settings.requires_tls = false;
    }
    Ok(settings)
}

async fn brokers(ui: &mut Ui, options: &Parsed, choice: Choice, settings: &Settings) -> CliResult<Vec<Jvm>> {
    let ports = BrokerPorts::of(choice.props()).map_err(failed)?;
    let admin = choice.open(ui, Access::Read)?.admin(ui).await?;
    let mut nodes = admin.describe_cluster(DescribeClusterOptions::default()).await?.nodes;

    let named: Vec<&str> = options.values(opt::BROKER).collect();
    if let Some(id) = named
        .iter()
        .find(|id| nodes.iter().all(|node| node.id.to_string() != **id))
    {
        return Err(CliError::failed(format!(
            "there is no live broker with the id '{id}'; see 'kt brokers list'"
        )));
    }
    nodes.retain(|node| named.is_empty() || named.contains(&node.id.to_string().as_str()));
    nodes.sort_by_key(|node| node.id);

    let jvms = nodes.iter().map(|node| {
        Ok(Jvm {
            broker: Some(node.id),
            url: ports.url(node).map_err(failed)?,
            settings: settings.clone(),
        })
    });
    jvms.collect()
}
