//! Which JVMs the command reads: the one at `--jmx-url`, or the brokers of a cluster.

use std::time::Duration;

use kt_client::admin::{Admin, NodeInfo};
use kt_client::props::Properties;
use kt_frame::args::opts;
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session};
use kt_frame::{CliError, CliResult, Parsed, Ui};
use kt_health::broker_load::{self, LoadError};
use kt_jmx::{BrokerPorts, Client, ServiceUrl, Settings, UrlError};
use tokio::sync::watch;

use super::{failed, is_enabled, opt};

/// How often a watch looks for new brokers.
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(2);

/// During a watch, the list follows the cluster.
pub type Jvms = watch::Receiver<Vec<Jvm>>;

#[derive(Clone)]
pub struct Jvm {
    pub broker: Option<i32>,
    pub is_fenced: bool,
    /// `None` for a broker that `kt.jmx.port` omits.
    url: Option<ServiceUrl>,
    settings: Settings,
}

struct Cluster {
    admin: Admin,
    nodes: Vec<NodeInfo>,
    /// The values of `--broker`.
    named: Vec<String>,
    ports: BrokerPorts,
    settings: Settings,
}

impl Jvm {
    pub fn url(&self) -> Result<&ServiceUrl, kt_jmx::Error> {
        self.url
            .as_ref()
            .ok_or(kt_jmx::Error::NoPort(self.broker.unwrap_or_default()))
    }

    pub async fn connect(&self) -> Result<Client, LoadError> {
        let url = self.url()?;
        match self.broker {
            Some(broker) => broker_load::connect(url, &self.settings, broker).await,
            None => Ok(Client::connect(url, &self.settings).await?),
        }
    }
}

pub async fn choose(ui: &mut Ui, session: &Session, options: &Parsed) -> CliResult<Jvms> {
    options.forbid(opt::URL, &[opt::BROKER, opt::BOOTSTRAP_SERVER])?;
    let url = url(ui, options)?;

    // An explicit address keeps the current context out, whose password must not go to another JVM.
    let address = url.address.to_string();
    let mut given = ConnectionOptions::of(options)?;
    if options.has(opt::URL) {
        given.servers = Some(&address);
    }

    let choice = session.choose_with(ui, given)?;
    let settings = settings(ui, options, choice.props())?;

    if !options.has(opt::URL) {
        if broker_load::is_configured(choice.props()) {
            return brokers(ui, session, options, choice, &settings).await;
        }

        let names_cluster = options.has(opt::BROKER) || options.has(opts::BOOTSTRAP_SERVER);
        if names_cluster || choice.props().context().is_some() {
            return Err(CliError::usage(
                "the brokers' JMX port is not known; use --jmx-url HOST:PORT, or set the property kt.jmx.port with -X \
                 or in the context",
            ));
        }
    }

    let jvm = Jvm {
        broker: None,
        is_fenced: false,
        url: Some(url),
        settings,
    };
    Ok(watch::channel(vec![jvm]).1)
}

fn url(ui: &mut Ui, options: &Parsed) -> CliResult<ServiceUrl> {
    let text = options.value(opt::URL)?.unwrap_or_default();

    // Every other error quotes the URL or its host.
    let has_credentials =
        text.contains('@') && !ServiceUrl::parse(text).is_ok_and(|url| !url.address.host.contains('@'));
    if has_credentials && !ui.dialect().keeps_quirks() {
        return Err(CliError::usage(
            "--jmx-url cannot contain credentials; use --jmx-auth-prop USERNAME=PASSWORD",
        ));
    }

    if ui.dialect().has_extensions()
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
        if !pair.contains('=') && !ui.dialect().keeps_quirks() {
            return Err(CliError::usage("--jmx-auth-prop must be USERNAME=PASSWORD"));
        }
        settings.credentials = Some(pair.splitn(2, '=').map(str::to_owned).collect());
    }
    if options.has(opt::SSL) {
        settings.registry_uses_tls = is_enabled(ui, options, opt::SSL);
        settings.requires_tls |= settings.registry_uses_tls;
    }

    // Java's client accepts a trusted certificate for any host, and a plaintext server behind a registry with TLS.
    if ui.dialect().keeps_quirks() {
        settings.verifies_hostname = false;
        settings.requires_tls = false;
    }
    Ok(settings)
}

async fn brokers(
    ui: &mut Ui,
    session: &Session,
    options: &Parsed,
    choice: Choice,
    settings: &Settings,
) -> CliResult<Jvms> {
    let ports = BrokerPorts::of(choice.props()).map_err(failed)?;
    let admin = choice.open(ui, session, Access::Read)?.admin(ui).await?;
    let nodes = broker_load::all_brokers(&admin, &[]).await?;

    let named: Vec<String> = options.values(opt::BROKER).map(str::to_owned).collect();
    if let Some(id) = named
        .iter()
        .find(|id| nodes.iter().all(|node| node.id.to_string() != **id))
    {
        return Err(CliError::failed(format!(
            "there is no live broker with the id '{id}'; see 'kt brokers list'"
        )));
    }

    let cluster = Cluster {
        admin,
        nodes,
        named,
        ports,
        settings: settings.clone(),
    };
    let (sender, jvms) = watch::channel(cluster.jvms());
    if options.has(opt::WATCH) || options.has(opt::INTERVAL) {
        tokio::spawn(cluster.follow(sender));
    }
    Ok(jvms)
}

impl Cluster {
    fn jvms(&self) -> Vec<Jvm> {
        let is_chosen = |node: &&NodeInfo| self.named.is_empty() || self.named.contains(&node.id.to_string());

        let jvms = self.nodes.iter().filter(is_chosen).map(|node| Jvm {
            broker: Some(node.id),
            is_fenced: node.is_fenced,
            url: self.ports.url(node).ok(),
            settings: self.settings.clone(),
        });
        jvms.collect()
    }

    /// Keeps the last list while Kafka does not respond, because JMX may still work.
    async fn follow(mut self, sender: watch::Sender<Vec<Jvm>>) {
        while sender.send(self.jvms()).is_ok() {
            tokio::time::sleep(DISCOVERY_INTERVAL).await;

            let listed = broker_load::all_brokers(&self.admin, &self.nodes).await;
            if let Ok(nodes) = listed {
                self.nodes = nodes;
            }
        }
    }
}
