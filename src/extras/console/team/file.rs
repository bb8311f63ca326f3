//! The keys of the configuration file, as docs/operate/team.md explains them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_spanned::Spanned;

use super::rights::Right;

pub type Text = Spanned<String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    pub version: Option<Spanned<u32>>,
    pub listen: Option<Text>,
    pub public_url: Option<Text>,
    pub base_path: Option<Text>,
    pub state_dir: Option<Text>,
    #[serde(default)]
    pub trusted_proxies: Vec<Text>,
    pub tls: Option<Tls>,
    pub oidc: Option<Oidc>,
    pub proxy: Option<Proxy>,
    pub audit: Option<Spanned<Audit>>,
    #[serde(default)]
    pub cluster: Vec<Cluster>,
    #[serde(default)]
    pub role: Vec<Role>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    pub certificate: Text,
    pub key: Text,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Oidc {
    pub issuer: Text,
    pub client_id: String,
    pub client_secret: Option<Text>,
    pub client_secret_file: Option<Text>,
    pub ca_file: Option<Text>,
    pub scopes: Option<Vec<String>>,
    pub user_claim: Option<String>,
    pub groups_claim: Option<String>,
    pub session: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Proxy {
    pub trusted: Spanned<Vec<Text>>,
    pub user_header: Text,
    pub groups_header: Option<Text>,
    pub logout_url: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Audit {
    pub file: Option<Text>,
    pub topic: Option<Text>,
    pub cluster: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cluster {
    pub name: Text,
    pub context: Option<String>,
    pub bootstrap_servers: Option<String>,
    pub command_config: Option<Text>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Role {
    pub name: Text,
    #[serde(default)]
    pub users: Vec<String>,
    #[serde(default)]
    pub groups: Vec<String>,
    pub clusters: Vec<Text>,
    pub names: Vec<Text>,
    pub rights: Vec<Right>,
    #[serde(default)]
    pub mask: BTreeMap<Text, Vec<Text>>,
}

/// What is wrong with a configuration, and where.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ConfigError(String);

/// `console.toml: line 7`
#[derive(Clone, Debug)]
pub struct Line(String);

impl Line {
    pub fn error(&self, why: impl std::fmt::Display) -> ConfigError {
        ConfigError(format!("{}: {why}", self.0))
    }
}

pub struct Source {
    path: PathBuf,
    text: String,
}

impl Source {
    pub fn read(path: &Path) -> Result<(Self, File), ConfigError> {
        let text =
            kt_formats::text::read_settings(path).map_err(|e| ConfigError(format!("{}: {e}", path.display())))?;
        let source = Self {
            path: path.to_owned(),
            text,
        };
        // The library's own text would quote the line, which may have a secret.
        let file = toml_edit::de::from_str(&source.text)
            .map_err(|e| source.line_at(e.span().unwrap_or_default().start).error(e.message()))?;
        Ok((source, file))
    }

    pub fn line_at(&self, offset: usize) -> Line {
        Line(format!(
            "{}: line {}",
            self.path.display(),
            1 + self.text.bytes().take(offset).filter(|byte| *byte == b'\n').count()
        ))
    }

    pub fn line<T>(&self, of: &Spanned<T>) -> Line {
        self.line_at(of.span().start)
    }

    pub fn parse<T, E: std::fmt::Display>(
        &self,
        text: &Text,
        parse: impl FnOnce(&str) -> Result<T, E>,
    ) -> Result<T, ConfigError> {
        parse(text.get_ref()).map_err(|why| self.line(text).error(format_args!("'{}': {why}", text.get_ref())))
    }

    /// Names of files are relative to this one.
    pub fn beside(&self, name: &str) -> PathBuf {
        self.path.parent().unwrap_or(Path::new("")).join(name)
    }

    pub fn content(&self, name: &Text) -> Result<String, ConfigError> {
        self.parse(name, |name| kt_formats::text::read_settings(self.beside(name)))
    }
}
