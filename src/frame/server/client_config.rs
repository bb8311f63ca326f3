//! What clients need to connect to a test cluster.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use kt_broker::Cluster;
use kt_formats::properties;

use super::security::Security;
use super::services::{Kind, Services};
use super::{Started, schema_registry_url};
use crate::process::files::write_atomically;
use crate::{CliError, CliResult};

/// The client.properties file to write.
#[derive(Default)]
pub struct ClientConfigFile<'a> {
    pub path: Option<&'a Path>,
    pub(crate) security: Security,
    /// The name of `--advertise`, if the services listen on all interfaces.
    pub(crate) advertised_host: Option<String>,
}

impl std::fmt::Debug for ClientConfigFile<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The rest contains passwords.
        f.debug_struct("ClientConfigFile")
            .field("path", &self.path)
            .finish_non_exhaustive()
    }
}

impl ClientConfigFile<'_> {
    /// The contents of the file, for this cluster.
    pub fn text(&self, cluster: &Cluster) -> String {
        let servers = properties::line("bootstrap.servers", cluster.bootstrap_servers());
        let registry =
            schema_registry_url(cluster).map(|url| properties::line("schema.registry.url", &self.advertised(url)));
        let lines = std::iter::once(&servers)
            .chain(&registry)
            .chain(&self.security.client_lines);
        lines.map(|line| format!("{line}\n")).collect()
    }

    /// The URL under which clients reach a service. `url` has a port, and no path.
    fn advertised(&self, url: &str) -> String {
        match (&self.advertised_host, url.split_once("://"), url.rsplit_once(':')) {
            (Some(host), Some((scheme, _)), Some((_, port))) => format!("{scheme}://{host}:{port}"),
            _ => url.to_owned(),
        }
    }

    /// Writes the file to the requested path, or else next to the certificates, if any. Returns its path.
    fn write(&self, cluster: &Cluster) -> CliResult<Option<PathBuf>> {
        let default_path = || Some(self.security.certificates_dir()?.join("client.properties"));
        let Some(path) = self.path.map(Path::to_owned).or_else(default_path) else {
            return Ok(None);
        };
        write_atomically(&path, &self.text(cluster))
            .map_err(|e| CliError::failed(format!("{}: {e}", path.display())))?;
        Ok(Some(path))
    }

    /// Writes the file. Returns what clients need to know.
    pub fn started(&self, cluster: &Cluster, control: Option<SocketAddr>, services: &Services) -> CliResult<Started> {
        let text = |path: &Path| path.display().to_string();
        Ok(Started {
            client_config: self.write(cluster)?.as_deref().map(text),
            tls_dir: self.security.certificates_dir().map(text),
            control: control.map(|address| address.to_string()),
            schema_registry: schema_registry_url(cluster).map(|url| self.advertised(url)),
            rest_proxy: services.url(Kind::RestProxy).map(|url| self.advertised(&url)),
            connect: services.url(Kind::Connect).map(|url| self.advertised(&url)),
            ui: services.url(Kind::Console),
            ..Started::of(cluster)
        })
    }
}
