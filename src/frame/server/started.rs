//! What a broker prints once it is ready.

use kt_broker::Cluster;
use serde::{Deserialize, Serialize};

use crate::ui::table::{self, Shape, Sheet};
use crate::{CliResult, Ui};

pub static STARTED: Shape = Shape {
    action: "",
    columns: &[
        table::text("bootstrap_servers", "address of the broker"),
        table::text("tls_dir", "directory of the certificates that --tls creates"),
        table::text("client_config", "properties file for clients"),
        table::text("control", "address of the HTTP endpoint of --control"),
        table::text("schema_registry", "URL of the registry of --schema-registry"),
        table::text("log", "file with the log of a --shared broker"),
        table::text("metrics", "URL of --metrics"),
        table::text("rest_proxy", "URL of --rest-proxy"),
        table::text("connect", "URL of the worker of --connect"),
        table::text("ui", "URL of the console of --ui, with its token"),
    ],
};

/// Everything that clients need to know about a running broker.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Started {
    pub bootstrap_servers: String,
    pub tls_dir: Option<String>,
    pub client_config: Option<String>,
    pub control: Option<String>,
    pub schema_registry: Option<String>,
    pub log: Option<String>,
    pub metrics: Option<String>,
    pub rest_proxy: Option<String>,
    pub connect: Option<String>,
    pub ui: Option<String>,
}

impl Started {
    /// The addresses that the cluster itself knows.
    pub fn of(cluster: &Cluster) -> Self {
        Self {
            bootstrap_servers: cluster.bootstrap_servers().to_owned(),
            schema_registry: super::schema_registry_url(cluster).map(str::to_owned),
            ..Self::default()
        }
    }

    /// Prints it, as lines of `key=value` unless `-o` asks for another format.
    pub fn print(&self, ui: &mut Ui) -> CliResult {
        let Self {
            bootstrap_servers: servers,
            tls_dir,
            client_config,
            control,
            schema_registry,
            log,
            metrics,
            rest_proxy,
            connect,
            ui: console,
        } = self.clone();
        if ui.wants_data() {
            let mut sheet = Sheet::new(&STARTED);
            sheet.push(vec![
                servers.into(),
                tls_dir.into(),
                client_config.into(),
                control.into(),
                schema_registry.into(),
                log.into(),
                metrics.into(),
                rest_proxy.into(),
                connect.into(),
                console.into(),
            ]);
            return sheet.print(ui);
        }
        let lines = [
            ("bootstrap.servers", Some(servers)),
            ("tls.dir", tls_dir),
            ("client.config", client_config),
            ("control", control),
            ("schema.registry.url", schema_registry),
            ("log", log),
            ("metrics", metrics),
            ("rest.proxy.url", rest_proxy),
            ("connect.url", connect),
            ("ui.url", console),
        ];
        for (key, value) in lines {
            if let Some(value) = value {
                writeln!(ui.out(), "{key}={value}")?;
            }
        }
        Ok(())
    }
}
