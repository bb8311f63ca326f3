//! Checks a configuration file. Whatever is wrong, or would leave the console open, is an error with its line.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kt_http::Protection;
use openidconnect::url::Url;
use rustls::ServerConfig;

use super::audit::Sink;
use super::check::{Finding, lint};
use super::file::{self, ConfigError, File, Line, Source, Text};
use super::mask::Mask;
use super::oidc::Oidc;
use super::proxy::{Proxy, TrustedProxies};
use super::rights::{Pattern, Role};
use super::sessions::Sessions;
use crate::login::{Login, Token};

type Result<T> = std::result::Result<T, ConfigError>;

/// A cluster, as the options of a command would name it.
#[derive(Debug)]
pub struct Named {
    pub name: String,
    pub context: Option<String>,
    pub servers: Option<String>,
    pub command_config: Option<String>,
    pub line: Line,
}

#[derive(Debug)]
pub struct Config {
    pub host: String,
    pub port: u16,
    /// Where those are set.
    pub line: Line,
    pub clusters: Vec<Named>,
    pub state_dir: PathBuf,
    pub(crate) site: Site,
    pub(crate) tls: Option<Arc<ServerConfig>>,
    pub(crate) login: Login,
    pub(crate) roles: Vec<Arc<Role>>,
    pub(crate) audit: Option<(Sink, Line)>,
    /// Likely mistakes that do not prevent a start.
    pub(crate) warnings: Vec<Finding>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Serve,
    Check,
}

/// Where browsers find the console.
#[derive(Clone, Debug, Default)]
pub struct Site {
    /// `https://kafka.example.com`
    pub origin: Option<String>,
    /// Empty, or like `/console`.
    pub base: String,
    pub is_secure: bool,
    /// The proxies whose `X-Forwarded-For` counts.
    pub proxies: TrustedProxies,
}

pub fn is_loopback(host: &str) -> bool {
    host == "localhost"
        || host.ends_with(".localhost")
        || host
            .trim_matches(['[', ']'])
            .parse()
            .is_ok_and(|ip: IpAddr| ip.is_loopback())
}

impl Config {
    /// Creates the directory for the state, and asks the OpenID provider, which blocks.
    ///
    /// # Errors
    /// See the module.
    pub fn read(path: &Path) -> Result<Self> {
        Self::read_for(path, Purpose::Serve)
    }

    /// Like [`Config::read`], but creates no files. The result is only for [`Config::inspect`].
    ///
    /// # Errors
    /// See the module.
    pub fn read_without_state(path: &Path) -> Result<Self> {
        Self::read_for(path, Purpose::Check)
    }

    fn read_for(path: &Path, purpose: Purpose) -> Result<Self> {
        let (source, file) = Source::read(path)?;
        if let Some(version) = file.version.as_ref().filter(|version| *version.get_ref() != 1) {
            return Err(source.line(version).error("this kt knows only version 1"));
        }
        let listen = file
            .listen
            .clone()
            .unwrap_or_else(|| Text::new(0..0, "127.0.0.1:8080".to_owned()));
        let (host, port) = source.parse(&listen, |text| {
            let address = text
                .rsplit_once(':')
                .and_then(|(host, port)| Some((host.trim_matches(['[', ']']).to_owned(), port.parse().ok()?)));
            address
                .filter(|(host, _)| !host.is_empty())
                .ok_or("write HOST:PORT, such as 0.0.0.0:8080")
        })?;
        if !has_login(&file) && !is_loopback(&host) {
            return Err(source.line(&listen).error(NEEDS_LOGIN));
        }
        let (site, clusters) = (site(&source, &file)?, clusters(&source, &file)?);
        let roles = file
            .role
            .iter()
            .map(|own| role(&source, own, &clusters).map(Arc::new))
            .collect::<Result<_>>()?;
        let tls = file.tls.as_ref().map(|own| tls(&source, own)).transpose()?.flatten();
        let audit = audit(&source, &file, &clusters)?;
        let state = file
            .state_dir
            .clone()
            .unwrap_or_else(|| Text::new(0..0, "console-state".to_owned()));
        let login = login(&source, &file, &site, &state, purpose)?;
        Ok(Self {
            host,
            port,
            line: source.line(&listen),
            clusters,
            state_dir: source.beside(state.get_ref()),
            site,
            tls,
            login,
            roles,
            audit,
            warnings: file.role.iter().flat_map(|role| lint::masks(&source, role)).collect(),
        })
    }
}

const NEEDS_LOGIN: &str = "others can reach this address, so the console needs authentication; add [oidc] or [proxy]";

fn has_login(file: &File) -> bool {
    file.oidc.is_some() || file.proxy.is_some()
}

fn base_path(text: &str) -> std::result::Result<String, &'static str> {
    let steps = Vec::from_iter(text.split('/').filter(|step| !step.is_empty()));
    if steps
        .first()
        .is_some_and(|first| ["c", "assets", "login", "logout", "health"].contains(first))
    {
        return Err("the console needs this path itself; choose another");
    }
    match steps
        .iter()
        .all(|step| !step.starts_with('.') && step.chars().all(|c| c.is_ascii_alphanumeric() || "-_.~".contains(c)))
    {
        true => Ok(steps.iter().flat_map(|step| ["/", step]).collect()),
        false => Err("a path may have letters, digits, dashes, dots and underscores"),
    }
}

fn site(source: &Source, file: &File) -> Result<Site> {
    let authenticating = file.proxy.iter().flat_map(|proxy| proxy.trusted.get_ref());
    let proxies = TrustedProxies::parse(source, authenticating.chain(&file.trusted_proxies))?;

    let base = file
        .base_path
        .as_ref()
        .map(|text| source.parse(text, base_path))
        .transpose()?;
    let Some(public) = &file.public_url else {
        return Ok(Site {
            origin: None,
            base: base.unwrap_or_default(),
            is_secure: file.tls.is_some(),
            proxies,
        });
    };
    source.parse(public, |text| {
        let is_plain =
            |url: &Url| ["http", "https"].contains(&url.scheme()) && url.query().is_none() && url.fragment().is_none();
        let url = Url::parse(text)
            .ok()
            .filter(is_plain)
            .ok_or("write a URL such as https://kafka.example.com/console")?;
        if !has_login(file) && !url.host_str().is_some_and(is_loopback) {
            return Err(NEEDS_LOGIN);
        }
        let own = base_path(url.path())?;
        if !own.is_empty() && base.as_ref().is_some_and(|base| *base != own) {
            return Err("its path differs from base_path; remove base_path");
        }
        Ok(Site {
            origin: Some(url.origin().ascii_serialization()),
            base: base.unwrap_or(own),
            is_secure: url.scheme() == "https",
            proxies,
        })
    })
}

fn clusters(source: &Source, file: &File) -> Result<Vec<Named>> {
    let mut all: Vec<Named> = Vec::new();
    for own in &file.cluster {
        let (name, line) = (own.name.get_ref().clone(), source.line(&own.name));
        if name.trim_matches(['.', ' ']).is_empty() || name.contains('/') || all.iter().any(|other| other.name == name)
        {
            return Err(line.error("each cluster needs a name of its own, without a slash"));
        }
        if own.context.is_some() == (own.bootstrap_servers.is_some() || own.command_config.is_some()) {
            return Err(line.error("a cluster has either a context, or bootstrap_servers and command_config"));
        }
        let command_config = own
            .command_config
            .as_ref()
            .map(|name| source.beside(name.get_ref()).display().to_string());
        all.push(Named {
            name,
            context: own.context.clone(),
            servers: own.bootstrap_servers.clone(),
            command_config,
            line,
        });
    }
    if all.is_empty() {
        return Err(source
            .line_at(0)
            .error("there is no [[cluster]]; add one with a name and bootstrap_servers"));
    }
    Ok(all)
}

fn role(source: &Source, own: &file::Role, clusters: &[Named]) -> Result<Role> {
    if own.users.len() + own.groups.len() == 0
        || own.rights.is_empty()
        || own.names.is_empty()
        || own.clusters.is_empty()
    {
        return Err(source
            .line(&own.name)
            .error("a role needs users or groups, and clusters, names and rights"));
    }
    let of_clusters = |text: &str| {
        Some(Pattern::new(text))
            .filter(|pattern| clusters.iter().any(|cluster| pattern.matches(&cluster.name)))
            .ok_or("there is no such [[cluster]]")
    };
    let mut masks = Vec::new();
    for (topics, fields) in &own.mask {
        for field in fields {
            masks.push(Mask {
                topics: source.parse(topics, Pattern::of_topics)?,
                field: source.parse(field, str::parse)?,
                line: source.line(field),
            });
        }
    }
    Ok(Role {
        name: own.name.get_ref().clone(),
        users: own.users.iter().map(|user| Pattern::new(user)).collect(),
        groups: own.groups.clone(),
        clusters: own
            .clusters
            .iter()
            .map(|text| source.parse(text, of_clusters))
            .collect::<Result<_>>()?,
        names: own.names.iter().map(|text| Pattern::new(text.get_ref())).collect(),
        rights: own.rights.clone(),
        masks,
        line: source.line(&own.name),
    })
}

fn tls(source: &Source, own: &file::Tls) -> Result<Option<Arc<ServerConfig>>> {
    let (chain, key) = (source.content(&own.certificate)?, source.content(&own.key)?);
    let settings = [
        ("ssl.keystore.type", "PEM"),
        ("ssl.keystore.certificate.chain", &chain),
        ("ssl.keystore.key", &key),
    ];
    Ok(Protection::read(&settings, "")
        .map_err(|why| source.line(&own.certificate).error(why))?
        .tls)
}

fn audit(source: &Source, file: &File, clusters: &[Named]) -> Result<Option<(Sink, Line)>> {
    let Some(table) = &file.audit else { return Ok(None) };
    let place = |name: &str| {
        clusters
            .iter()
            .position(|cluster| cluster.name == name)
            .ok_or("there is no such [[cluster]]")
    };
    Ok(Some(match table.get_ref() {
        file::Audit {
            file: Some(name),
            topic: None,
            cluster: None,
        } => (Sink::File(source.beside(name.get_ref())), source.line(name)),
        file::Audit {
            file: None,
            topic: Some(topic),
            cluster,
        } => {
            let cluster = cluster.as_ref().map_or(Ok(0), |name| source.parse(name, place))?;
            (
                Sink::Topic {
                    cluster,
                    topic: topic.get_ref().as_str().into(),
                },
                source.line(topic),
            )
        }
        _ => {
            return Err(source
                .line(table)
                .error("[audit] has either a file, or a topic and its cluster"));
        }
    }))
}

fn login(source: &Source, file: &File, site: &Site, state: &Text, purpose: Purpose) -> Result<Login> {
    const NEEDS_ROLE: &str = "no user would have any permission; add a [[role]]";
    let dir = || {
        source.parse(state, |name| {
            kt_changes::journal::create_private_dir(&source.beside(name)).map(|()| source.beside(name))
        })
    };
    match (&file.oidc, &file.proxy, file.role.first()) {
        (Some(_), Some(proxy), _) => Err(source.line(&proxy.trusted).error("choose between [oidc] and [proxy]")),
        (None, None, Some(role)) => Err(source
            .line(&role.name)
            .error("roles need authentication; add [oidc] or [proxy]")),
        (Some(oidc), _, None) => Err(source.line(&oidc.issuer).error(NEEDS_ROLE)),
        (_, Some(proxy), None) => Err(source.line(&proxy.trusted).error(NEEDS_ROLE)),
        (oidc, proxy, _) if purpose == Purpose::Check => {
            if let Some(oidc) = oidc {
                Oidc::new(source, oidc, site)?;
            }
            if let Some(proxy) = proxy {
                Proxy::new(source, proxy)?;
            }
            Ok(Login::Token(Token::random()))
        }
        (_, Some(proxy), _) => dir().and(Proxy::new(source, proxy)).map(Login::Proxy),
        (Some(own), ..) => {
            let (oidc, dir) = (Oidc::new(source, own, site)?, dir()?);
            let sessions = source.parse(state, |_| Sessions::new(dir.join("sessions"), oidc.realm()))?;
            Ok(Login::Oidc(Box::new(oidc), sessions))
        }
        (None, None, None) => {
            let dir = dir()?;
            source
                .parse(state, |_| Token::kept_in(&dir.join("token")))
                .map(Login::Token)
        }
    }
}
